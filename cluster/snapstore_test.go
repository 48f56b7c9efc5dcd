package cluster

import (
	"errors"
	"io"
	"os"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"
)

func TestSnapshotThatIsCanceled(t *testing.T) {
	s := failureless(openSnapshotStore(t.TempDir()))
	require.Error(t, failureOf(s.Create(2, 1, 1, raft.Configuration{}, 1, nil)))
	sink := failureless(s.Create(1, 1, 1, raft.Configuration{}, 1, nil))
	require.NoError(t, failureOf(io.WriteString(sink, streamMagic)))
	require.Empty(t, failureless(s.List()))
	require.NoError(t, sink.Cancel())
	require.Error(t, failureOf(sink.Write([]byte{0})), "nobody unpacks it any more")
	require.NoError(t, sink.Close())
	require.Empty(t, failureless(os.ReadDir(s.dir)))
	require.ErrorContains(t, failureOf(s.hold()), "no snapshot yet")

	sink = failureless(s.Create(1, 1, 1, raft.Configuration{}, 1, nil))
	require.NoError(t, os.Mkdir(sink.(*snapshotSink).dataDir()+"/folder", 0o700))
	require.ErrorContains(t, sink.Close(), "no plain file")
	require.Empty(t, failureless(os.ReadDir(s.dir)))
}

func TestNewestSnapshotComesFirst(t *testing.T) {
	s := failureless(openSnapshotStore(t.TempDir()))
	servers := onlyVoter("n1")
	for _, at := range [][2]uint64{{9, 1}, {9, 2}, {8, 3}, {9, 2}} {
		sink := failureless(s.Create(1, at[0], at[1], servers, 4, nil))
		s.inUse[sink.ID()]++
		require.NoError(t, sink.Close())
	}
	metas := failureless(s.List())
	require.Len(t, metas, 3)
	require.Len(t, failureless(os.ReadDir(s.dir)), 3, "the same one is kept once")
	require.EqualValues(t, 8, s.machineIndex(metas[2]), "it is not known where its commands end")
	require.Equal(t, &raft.SnapshotMeta{Version: 1, ID: "00000000000000000002-00000000000000000009", Index: 9, Term: 2, Configuration: servers, ConfigurationIndex: 4, Size: 14}, metas[0])
	require.Equal(t, []uint64{1, 3}, []uint64{metas[1].Term, metas[2].Term})
	require.NoError(t, os.WriteFile(s.dir+"/"+metas[0].ID+"/data/more", nil, 0o600))
	_, _, err := s.Open(metas[0].ID)
	require.ErrorContains(t, err, "its description says 14")
	require.Equal(t, 2, s.inUse[metas[0].ID], "it is not held for that")
}

func TestStaleSnapshotIsReplacedAtTheSameIndex(t *testing.T) {
	s := failureless(openSnapshotStore(t.TempDir()))
	newest := takeSnapshot(t, s, 1, nil)
	for range 2 {
		s.stale.Store(true)
		next := takeSnapshot(t, s, 1, nil)
		require.NotEqual(t, newest, next)
		newest = next
		takeSnapshot(t, s, 1, nil)
		require.Equal(t, []string{newest}, failureless(vfs.Default.List(s.dir)))
	}
}

// A snapshot under a lower index than its state would have entries applied twice.
func TestNoSnapshotWhileTheLogIsReadAgain(t *testing.T) {
	a := newApplier(1, &journal{state: journalState{Applied: 2}}, 99, func(err error) { t.Error(err) })
	a.ApplyBatch([]*raft.Log{command(1, 99, "a")})
	require.ErrorContains(t, failureOf(a.Snapshot()), "still reading the log")
	a.ApplyBatch([]*raft.Log{command(2, 99, "b")})
	require.NoError(t, failureOf(a.Snapshot()))
}

// mute is a machine that gives no results.
type mute struct{ echoMachine }

func (*mute) Apply(Entry) ([][]byte, error) { return nil, nil }

func TestWhatEndsAnApplier(t *testing.T) {
	for want, fail := range map[string]func(a *applier){
		"group 1: restore snapshot: broken": func(a *applier) {
			a.machine = &restored{echoMachine{broken: true}}
			unread, _ := io.Pipe()
			require.Error(t, a.Restore(&snapshotReader{PipeReader: unread, store: failureless(openSnapshotStore(t.TempDir()))}))
		},
		"group 1, log entry 1: machine gave 0 results for 1 commands": func(a *applier) { a.Apply(command(1, 99, "a")) },
		"group 1, log entry 3: entries 1 to 2 are missing":            func(a *applier) { a.Apply(command(3, 98, "a")) },
	} {
		var failures []string
		a := newApplier(1, new(mute), 99, func(err error) { failures = append(failures, err.Error()) })
		fail(a)
		require.Equal(t, errMachineFailed, a.Apply(command(5, 98, "b")))
		require.Equal(t, []string{want}, failures)
	}
}

func TestSnapshotStaysUntilItsLastReaderIsDone(t *testing.T) {
	s := failureless(openSnapshotStore(t.TempDir()))
	first := takeSnapshot(t, s, 1, nil)
	_, reader, err := s.Open(first)
	require.NoError(t, err)
	require.Equal(t, first, failureless(s.hold()).ID)
	second := takeSnapshot(t, s, 2, nil)
	require.Equal(t, second, failureless(s.hold()).ID)
	newest := takeSnapshot(t, s, 3, nil)
	left := func() []string {
		require.NoError(t, s.prune())
		return failureless(vfs.Default.List(s.dir))
	}
	require.NoError(t, errors.Join(reader.Close(), reader.Close()))
	require.ErrorIs(t, failureOf(reader.Read(make([]byte, 1))), io.ErrClosedPipe)
	require.ElementsMatch(t, []string{first, second, newest}, left())
	s.release(first)
	require.ElementsMatch(t, []string{second, newest}, left())
}
