package cluster

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster/raftlog"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/logtest"
)

func TestWhatAnApplierAsksAndTells(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var told []string
		tell := func(format string, args ...any) { told = append(told, fmt.Sprintf(format, args...)) }
		m, start := new(echoMachine), time.Now()
		a := newApplier(1, m, 99, func(err error) { tell("%v", err) })
		a.durable = func(index uint64) error {
			tell("await %d", index)
			time.Sleep(time.Second)
			return map[uint64]error{8: raftlog.ErrClosed}[index]
		}
		a.passed = func(from, to uint64) error { tell("passed %d to %d", from, to); return nil }
		a.answer = func(data []byte, results [][]byte, index uint64, began time.Time) {
			tell("%s at %d, %d bytes, after %s", results, index, len(data), began.Sub(start))
		}
		a.ApplyBatch([]*raft.Log{command(1, 99, "a", "b"), command(2, 98, "c"), {Index: 3, Type: raft.LogConfiguration}, command(7, 99, "d"), command(8, 99, "e")})
		require.Equal(t, []string{
			"await 1", "[a b] at 1, 31 bytes, after 1s", "await 2", "passed 4 to 6", "await 7", "[d] at 7, 26 bytes, after 3s", "await 8", "group 1, log entry 8: the log is closed",
		}, told)
		require.Equal(t, history{{From: 1, To: 1, Origin: 99}, {From: 2, To: 2, Origin: 98}, {From: 3, To: 7, Origin: 99}}, a.chronicle.history())

		a = newApplier(1, m, 99, func(err error) { t.Error(err) })
		a.Apply(command(8, 99, "the next after a start"))
		a.stop()
		require.Nil(t, a.Apply(command(9, 99, "too late")))
		require.Equal(t, []uint64{1, 2, 7, 8}, m.entries)
	})
}

func TestReadsWaitForTheirIndexes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newApplier(1, new(echoMachine), 99, func(err error) { t.Error(err) })
		impatient, cancel := context.WithCancel(t.Context())
		ended := make(chan string, 4)
		for i, ctx := range []context.Context{t.Context(), t.Context(), impatient, t.Context()} {
			go func() { ended <- fmt.Sprint(i+2, a.wait(ctx, uint64(i+2))) }()
			synctest.Wait()
		}
		ends := func(want ...string) {
			t.Helper()
			synctest.Wait()
			var got []string
			for range len(ended) {
				got = append(got, <-ended)
			}
			require.ElementsMatch(t, want, got)
		}
		a.Apply(command(1, 99))
		ends()
		cancel()
		ends("4 replica has not caught up")
		a.ApplyBatch([]*raft.Log{command(2, 99), command(3, 99), command(4, 99)})
		ends("2 <nil>", "3 <nil>")
		a.Apply(command(5, 99))
		ends("5 <nil>")
		require.Empty(t, a.waiters)
		require.Zero(t, a.waiting.Load())
	})
}

// released is a snapshot that can't be stored.
type released struct{ times int }

func (*released) Persist(string) error { return io.ErrShortWrite }
func (r *released) Release()           { r.times++ }

func TestStateGoesThroughASnapshot(t *testing.T) {
	a := newApplier(1, new(journal), 99, func(err error) { t.Error(err) })
	a.ApplyBatch([]*raft.Log{command(1, 7, "a"), command(2, 7, "b"), {Index: 3, Type: raft.LogConfiguration}})
	s := failureless(openSnapshotStore(t.TempDir()))
	sink := failureless(s.Create(1, 3, 1, raft.Configuration{}, 3, nil))
	require.NoError(t, errors.Join(failureless(a.Snapshot()).Persist(sink), sink.Close()))
	own := failureless(s.describe(sink.ID()))
	require.Equal(t, []any{uint64(2), history{{From: 1, To: 2, Origin: 7}}}, []any{s.machineIndex(&own.SnapshotMeta), own.History})

	// At a start, only a machine that lacks one of its commands is restored.
	logs := restingLog(t, vfs.NewMem())
	defer logs.Close()
	for applied, want := range [][]string{{"a", "b"}, {"a", "b"}, nil} {
		m := &journal{state: journalState{Applied: uint64(applied)}}
		g := &group{log: logs.Group(1), snaps: s, machine: m, apply: newApplier(1, m, 99, nil)}
		require.NoError(t, g.log.StoreLogs(logtest.Entries(1, 2, 1)))
		require.True(t, failureless(g.reconcile()))
		require.Equal(t, want, m.now().Commands)
		logtest.RequireLog(t, g.log, 0, 0, 0)
		require.Empty(t, s.inUse)
		if want != nil {
			require.NoError(t, failureOf(g.apply.Snapshot()), "Raft goes on where the snapshot ends")
		}
	}

	_, stream, err := s.Open(sink.ID())
	require.NoError(t, errors.Join(err, a.Restore(stream)))
	require.Empty(t, s.inUse)
	broken := &restored{echoMachine{broken: true}}
	require.ErrorContains(t, failureOf((&group{log: logs.Group(1), snaps: s, machine: broken, apply: newApplier(1, broken, 99, nil)}).reconcile()), "restore its newest snapshot: broken")
	require.Empty(t, s.inUse)

	require.NoError(t, os.Remove(s.dir+"/"+sink.ID()+"/data/state"))
	require.ErrorContains(t, failureOf((&group{log: logs.Group(1), snaps: s, machine: broken}).reconcile()), "open its newest snapshot")

	require.EqualError(t, failureOf(newApplier(1, new(echoMachine), 99, nil).Snapshot()), "no")
	state := new(released)
	taken := &machineSnapshot{snapshot: state}
	require.ErrorIs(t, taken.Persist(sink), io.ErrShortWrite)
	require.ErrorContains(t, taken.Persist(new(raft.DiscardSnapshotSink)), "unknown snapshot sink")
	taken.Release()
	require.Equal(t, 1, state.times)
}
