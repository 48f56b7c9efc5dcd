package cluster

import (
	"errors"
	"fmt"
	"syscall"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster/raftlog"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/logtest"
)

// A leader's commands are read for its followers while they are being written.
func TestEntriesThatWentAhead(t *testing.T) {
	s, err := raftlog.Open("log", vfs.NewMem(), testSegmentBytes, func(error) {}) // nobody writes them
	require.NoError(t, err)
	defer s.Close()
	g, leads := s.Group(1), true
	own := ownLog{failureless(raft.NewLogCache(8, g)), g, func() bool { return leads }}
	require.NoError(t, errors.Join(own.StoreLogs(logtest.Entries(5, 6, 1)), own.StoreLogs(logtest.Entries(7, 7, 1))))
	logtest.RequireLog(t, g, 5, 7, 1)
	require.NoError(t, errors.Join(own.GetLog(7, new(raft.Log)), g.Await(4)))
	require.Zero(t, g.Durable.Load())
	require.Zero(t, g.Synced(6))
	require.NoError(t, g.Await(5))
	require.EqualValues(t, 6, g.Synced(6))
	require.EqualValues(t, 7, g.Durable.Load())

	require.NoError(t, own.StoreLogs(logtest.Entries(8, 8, 1)))
	require.NoError(t, own.StoreLogs(append(logtest.Entries(9, 9, 1), &raft.Log{Index: 10, Type: raft.LogConfiguration})))
	require.EqualValues(t, 10, g.Durable.Load())
	require.NoError(t, own.DeleteRange(9, 10))
	require.Equal(t, []any{uint64(8), int64(6)}, []any{g.Durable.Load(), g.Entries.Load()})

	leads = false
	require.NoError(t, trimLog(own, &raft.SnapshotMeta{Index: 5, Term: 2}))
	logtest.RequireLog(t, g, 6, 8, 1)
	var l raft.Log
	require.NoError(t, own.GetLog(5, &l))
	require.Equal(t, raft.Log{Index: 5, Term: 2, Type: noEntry}, l)
	require.ErrorIs(t, own.GetLog(4, &l), raft.ErrLogNotFound)
	require.False(t, failureless(holds(own, &raft.SnapshotMeta{Index: 5, Term: 2})), "only its term is known")
	require.NoError(t, errors.Join(trimLog(own, &raft.SnapshotMeta{Index: 7, Term: 1}), own.GetLog(7, &l)))
	require.Equal(t, *logtest.Entries(7, 7, 1)[0], l)

}

func TestWhatIsAHeartbeat(t *testing.T) {
	for i, args := range []raft.AppendEntriesRequest{{Term: 2}, {PrevLogEntry: 1}, {PrevLogTerm: 1}, {Entries: logtest.Entries(1, 1, 1)}, {LeaderCommitIndex: 1}} {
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

// Commands are not waited for, but none is taken by a log that has failed.
func TestLogThatHasFailed(t *testing.T) {
	var broken error
	s, err := raftlog.Open("log", logtest.TracedDisk(vfs.NewMem(), func(string) error { return broken }), testSegmentBytes, func(error) {})
	require.NoError(t, err)
	g := s.Group(1)
	require.NoError(t, g.StoreLogs(logtest.Entries(1, 2, 1)))
	require.NoError(t, g.Await(2))
	require.NoError(t, g.StoreLogs(logtest.Entries(3, 3, 1)))
	broken = syscall.EIO
	failures := []error{g.Passed(1, 1), trimLog(g, &raft.SnapshotMeta{Index: 1}), g.DeleteRange(1, 1), g.StoreLogs(logtest.Entries(4, 4, 1))}
	for i, err := range append(failures, g.Await(3), new(chronicle).reread(g, 0, 3), s.Close()) {
		require.ErrorIs(t, err, syscall.EIO, i)
	}
}
