package cluster

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"
)

func TestLogHasNoHoles(t *testing.T) {
	for want, change := range map[string]func(g *groupLog) error{
		"entry 11 after 9":                     func(g *groupLog) error { return g.StoreLogs(entries(11, 11, 1)) },
		"entry 9 after 9":                      func(g *groupLog) error { return g.StoreLogs(entries(9, 9, 2)) },
		"entries 6 to 8 are cut out of 5 to 9": func(g *groupLog) error { return g.DeleteRange(6, 8) },
	} {
		var failures []error
		s, err := openLogStore("log", vfs.NewMem(), testSegmentBytes, time.Hour, func(err error) { failures = append(failures, err) })
		require.NoError(t, err)
		g := s.group(1)
		require.NoError(t, errors.Join(g.StoreLogs(entries(5, 9, 1)), g.StoreLogs(nil), g.DeleteRange(1, 4), g.DeleteRange(1, 2), g.DeleteRange(12, 20)))
		err = change(g)
		require.ErrorContains(t, err, want)
		requireLog(t, g, 5, 9, 1)
		require.ErrorIs(t, g.StoreLogs(entries(10, 10, 1)), err, "nothing is acknowledged any more")
		require.ErrorIs(t, s.close(), err)
		require.Equal(t, []error{err}, failures)
	}
	s := &logStore{groups: map[GroupID]*groupLog{}}
	require.EqualError(t, s.recoverGroups(map[GroupID]map[uint64]logPlace{1: {4: {}, 6: {}}}), "entry 5 of group 1 is missing")
}

func TestRecordOfAnotherEntryIsNotTaken(t *testing.T) {
	s := testLogStore(t, vfs.NewMem())
	defer s.close()
	one, two := s.group(1), s.group(2)
	require.NoError(t, errors.Join(one.StoreLogs(entries(1, 2, 1)), two.StoreLogs(entries(1, 1, 1))))
	for _, wrong := range []logPlace{one.places[1], two.places[0]} {
		s.mu.Lock()
		one.places[0] = wrong
		s.mu.Unlock()
		require.ErrorContains(t, one.GetLog(1, new(raft.Log)), "is another's")
	}
	require.ErrorIs(t, s.read(logPlace{at: s.position(), size: recordHeader}, nil), errMoved)
	require.NoError(t, two.passed(2, 5), "what is not in the log is in a snapshot")
}

// Logs of earlier releases hold records like this.
func TestEntryOnDisk(t *testing.T) {
	entry := raft.Log{Index: 7, Term: 3, Type: raft.LogBarrier, AppendedAt: time.Unix(0, 258), Extensions: []byte("x"), Data: []byte("ab")}
	const kept = "\x01\x04" + "\x00\x00\x00\x00\x00\x00\x00\x03" + "\x00\x00\x00\x00\x00\x00\x01\x02" + "\x00\x00\x00\x01" + "x" + "ab"
	require.Equal(t, kept, string(logSeal{}.append(nil, 1, &entry)))
	var got raft.Log
	require.NoError(t, decodeLog(7, []byte(kept), &got))
	require.Equal(t, entry, got)
	for size := range len(kept) - 1 {
		require.Equal(t, size == len(kept)-2, decodeLog(7, []byte(kept[:size]), &got) == nil, size)
	}
	require.Error(t, decodeLog(7, []byte("\x03"+kept[1:]), &got))
	require.NoError(t, decodeLog(1, logSeal{}.append(nil, 1, entries(1, 1, 1)[0]), &got))
	require.Equal(t, *entries(1, 1, 1)[0], got, "nothing is left of the entry before")

	key := logKey(t, 1)
	sealed := logSeal{key}.append(nil, 5, &entry)
	plain, err := key.Open(nil, sealed[22:46], sealed[46:], []byte("\x00\x00\x00\x05"+"\x00\x00\x00\x00\x00\x00\x00\x07"+"\x02"+kept[1:22]))
	require.NoError(t, err)
	require.Equal(t, "\x02"+kept[1:], string(sealed[:22])+string(plain))
}

// A leader's commands are read for its followers while they are being written.
func TestEntriesThatWentAhead(t *testing.T) {
	s, err := readLogStore("log", vfs.NewMem(), testSegmentBytes, func(error) {}) // nobody writes them
	require.NoError(t, err)
	defer s.close()
	g, leads := s.group(1), true
	leading := func() bool { return leads }
	g.leading.Store(&leading)
	own := ownLog{failureless(raft.NewLogCache(8, g)), g}
	require.NoError(t, errors.Join(own.StoreLogs(entries(5, 6, 1)), own.StoreLogs(entries(7, 7, 1))))
	requireLog(t, g, 5, 7, 1)
	require.NoError(t, errors.Join(own.GetLog(7, new(raft.Log)), g.await(4)))
	require.Zero(t, g.durable.Load())
	require.NotZero(t, s.since.Load(), "the watchdog knows of them")
	require.NoError(t, g.await(5))
	require.Equal(t, []any{uint64(7), int64(0)}, []any{g.durable.Load(), s.since.Load()})

	require.NoError(t, own.StoreLogs(entries(8, 8, 1)))
	leads = false
	require.NoError(t, own.GetLog(8, new(raft.Log)))
	require.EqualValues(t, 8, g.durable.Load(), "it vouches only for what its disk has")
	leads = true
	require.NoError(t, own.StoreLogs(append(entries(9, 9, 1), &raft.Log{Index: 10, Type: raft.LogConfiguration})))
	require.EqualValues(t, 10, g.durable.Load())
	require.NoError(t, own.DeleteRange(9, 10))
	require.Equal(t, []any{uint64(8), int64(6)}, []any{g.durable.Load(), g.entries.Load()})

	leads = false
	require.NoError(t, trimLog(own, &raft.SnapshotMeta{Index: 5, Term: 2}))
	requireLog(t, g, 6, 8, 1)
	var l raft.Log
	require.NoError(t, own.GetLog(5, &l))
	require.Equal(t, raft.Log{Index: 5, Term: 2, Type: noEntry}, l)
	require.ErrorIs(t, own.GetLog(4, &l), raft.ErrLogNotFound)
	require.False(t, failureless(holds(own, &raft.SnapshotMeta{Index: 5, Term: 2})), "only its term is known")
	require.NoError(t, errors.Join(trimLog(own, &raft.SnapshotMeta{Index: 7, Term: 1}), own.GetLog(7, &l)))
	require.Equal(t, *entries(7, 7, 1)[0], l)

	leads = true
	require.False(t, g.mayGoAhead([]*raft.Log{{Type: raft.LogNoop}, {Type: raft.LogCommand}}))
}

func TestWhatIsAHeartbeat(t *testing.T) {
	for i, args := range []raft.AppendEntriesRequest{{Term: 2}, {PrevLogEntry: 1}, {PrevLogTerm: 1}, {Entries: entries(1, 1, 1)}, {LeaderCommitIndex: 1}} {
		require.Equal(t, i == 0, isHeartbeat(&args), i)
	}
	for _, err := range []error{errNoReplica, errNoAddress, errOtherNode, errOtherTime, errJoinToken} {
		require.Equal(t, !errors.Is(err, errJoinToken), unreached(fmt.Errorf("greet: %w", err)), err)
	}
}

func TestReignsThatExcludeEachOther(t *testing.T) {
	own := reign{From: 5, To: 8, Term: 2, Origin: 1}
	for _, c := range []struct {
		other              reign
		overlaps, excludes bool
	}{
		{reign{1, 4, 1, 9}, false, false}, {reign{1, 5, 1, 9}, true, true}, {reign{9, 9, 1, 9}, false, true},
		{reign{1, 4, 2, 9}, false, false}, {reign{8, 9, 2, 9}, true, true}, {reign{8, 9, 2, 1}, true, false}, {reign{9, 9, 2, 9}, false, false},
	} {
		require.Equal(t, []bool{c.overlaps, c.overlaps, c.excludes, c.excludes}, []bool{own.overlaps(c.other), c.other.overlaps(own), own.excludes(c.other), c.other.excludes(own)}, c.other)
	}
}

func TestClosedLogTakesNothing(t *testing.T) {
	s := testLogStore(t, vfs.NewMem())
	require.NoError(t, s.close())
	require.ErrorIs(t, s.group(1).StoreLogs(entries(1, 1, 1)), errLogClosed)
}
