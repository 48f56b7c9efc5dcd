package cluster

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster/raftlog"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/logtest"
)

func TestCapturedStateIsRestored(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		old := s.form(1)[0]
		index := s.propose(old, "a").Index
		require.NoError(t, old.group(1).raft.Barrier(0).Error())
		var groups []RestoredGroup
		for id := range GroupID(2) {
			c, err := old.Capture(t.Context(), id, 3)
			require.NoError(t, err)
			defer c.Release()
			groups = append(groups, RestoredGroup{id, c.Index, c.Term, c.Applied, func(dir string) error {
				require.NoDirExists(t, dir)
				return os.CopyFS(dir, os.DirFS(c.Dir))
			}})
		}
		require.Equal(t, []uint64{index + 1, 2, index}, []uint64{groups[1].Index, groups[1].Term, groups[1].Applied})
		first, _ := old.LogRange(1)
		require.EqualValues(t, 1, first, "followers may need the log")
		require.NoError(t, old.Forget(1, s.propose(old, "later").Index))

		folder := &RestoredFolder{Dir: filepath.Join(s.dir, "m3"), NodeID: "m3", Origin: Origin{7, []string{"m1", "m2", "m3"}, 2}, ClusterID: "new", Succeeds: "old", AcrossRegions: true}
		require.NoError(t, Restore(folder, groups))
		require.ErrorContains(t, Restore(folder, groups), "is not empty")
		require.NoFileExists(t, folder.Dir+"/unfinished-restore")
		s.stop(old)
		n := s.start("m3")
		s.pass(0)
		require.Equal(t, identity{NodeID: "m3", ClusterID: "new", Succeeds: "old", Origin: &folder.Origin}, n.identity)
		require.Equal(t, &placement{ID: "new", Predecessor: "old", Nodes: map[string]string{"m3": ""}, Groups: []placedGroup{{ID: 0, Nodes: []string{"m1", "m2", "m3"}}, {ID: 1, Nodes: []string{"m2", "m3"}}}}, n.placed)
		require.Equal(t, index+1, failureless(n.group(1).snaps.List())[0].ConfigurationIndex)
		require.EqualValues(t, 2, n.term(1))
		require.ErrorIs(t, n.Forget(1, index), ErrNotCaughtUp, "nothing has happened since the start")
		again, err := n.Capture(t.Context(), 1, index+1)
		require.NoError(t, err)
		require.Equal(t, []uint64{index + 1, 2, index}, []uint64{again.Index, again.Term, again.Applied})
		again.Release()
		s.until("it is ready", n.isReady)
		s.propose(n, "b")
		require.Equal(t, []string{"a", "b"}, n.journal(1).now().Commands)

		require.Empty(t, failureless(n.placementJSON()), "nobody may join yet")
		require.NoError(t, n.Succeeded())
		require.NotEmpty(t, failureless(n.placementJSON()))
		s.stop(n)
		require.Empty(t, s.open("m3").Succeeds())
	})
}

func TestNoNodeStartsOnAnUnfinishedRestore(t *testing.T) {
	dir := t.TempDir()
	err := Restore(&RestoredFolder{Dir: dir, NodeID: "n1"}, []RestoredGroup{{Fill: func(string) error { return errors.New("no such object") }}})
	require.EqualError(t, err, "group 0: no such object; empty "+dir+" before you try again")
	require.Empty(t, failureless(os.ReadDir(dir+"/snapshots/0")))
	require.ErrorContains(t, (&Node{cfg: Config{DataDir: dir}}).loadIdentity(), "has an unfinished restore")

	require.ErrorContains(t, Restore(&RestoredFolder{Dir: dir + "/snapshots"}, nil), "is not empty")
	require.ErrorIs(t, Restore(&RestoredFolder{Dir: dir + "/stable.db"}, nil), syscall.ENOTDIR)
	err = Restore(&RestoredFolder{Dir: t.TempDir()}, []RestoredGroup{{Fill: func(dir string) error { return os.MkdirAll(dir+"/folder", 0o700) }}})
	require.ErrorContains(t, err, "no plain file")
}

func TestForgottenStateLeavesTheDisk(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		n := s.form(1)[0]
		snapshots := func() int { return len(failureless(n.group(1).snaps.List())) }
		held, err := n.Capture(t.Context(), 1, s.propose(n, "a").Index)
		require.NoError(t, err)
		index := s.propose(n, "b").Index
		s.propose(n, "c")
		require.NoError(t, n.Forget(1, index))
		first, last := n.LogRange(1)
		require.Equal(t, []any{index + 1, index + 1, int32(1), 2}, []any{first, last, n.journal(1).purges.Load(), snapshots()})

		ctx, cancel := context.WithTimeout(t.Context(), 150*time.Millisecond)
		defer cancel()
		require.ErrorIs(t, failureOf(n.Capture(ctx, 1, last+1)), ErrNotCaughtUp)
		held.Release()
		require.NoError(t, n.Forget(1, s.propose(n, "d").Index))
		require.Equal(t, 1, snapshots())

		require.ErrorIs(t, n.Forget(2, 1), ErrNoGroup)
		require.ErrorIs(t, failureOf(n.Capture(ctx, 2, 1)), ErrNoGroup)
		s.stop(n)
		require.ErrorIs(t, failureOf(n.Capture(ctx, 1, 1)), ErrClosed)
	})
}

func TestHowMuchOfTheLogStays(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		s.change = func(c *Config) { c.Tuning.SnapshotBytes, c.Tuning.SnapshotEntries = 4000, 30 }
		n := s.form(1)[0]
		g := n.group(1)
		for _, c := range []struct {
			bytes, entries int64
			sends, low     bool
			stay           uint64
		}{
			{bytes: 4000, entries: 29, stay: 16}, // at least
			{bytes: 3999, entries: 29, stay: 16 + 35},
			{bytes: 1500, entries: 30, stay: 20}, // a quarter of SnapshotBytes
			{bytes: 1000, entries: 35, stay: 30}, // at most
			{bytes: 1500, entries: 30, sends: true, stay: 30 + 35},
			{bytes: 1500, entries: 30, sends: true, low: true, stay: 20},
		} {
			for range 35 {
				s.propose(n, "small")
			}
			g.log.Appended.Store(c.bytes)
			g.log.Entries.Store(c.entries)
			g.sending.arrived.Store(c.sends)
			if c.low {
				n.free.Store(999)
				n.lookAtSpace()
			}
			s.pass(TickInterval)
			first, last := n.LogRange(1)
			require.Equal(t, c.stay, last-first+1, c)
			require.Equal(t, c.bytes == 3999, g.log.Appended.Load() != 0 || g.log.Entries.Load() != 0, "they count from the last snapshot")
		}
	})
}

func TestLogIsNotHeldForEver(t *testing.T) {
	var sending transfers
	sending.running.Add(1)
	for i := range 20 {
		require.Equal(t, i%9 != 8, sending.holdLog(), i)
	}
}

func TestReplicaThatHasLostAPartOfItsLog(t *testing.T) {
	for name, c := range map[string]struct {
		first, last, snapshot, applied uint64
		lost                           string
	}{
		"nothing yet":          {},
		"a log":                {first: 1, last: 5, applied: 5},
		"a snapshot":           {snapshot: 5, applied: 5},
		"both":                 {first: 6, last: 7, snapshot: 5, applied: 7},
		"the end is missing":   {first: 1, last: 5, applied: 6, lost: "its log ends at 5 but its state is from 6"},
		"a gap between them":   {first: 7, last: 7, snapshot: 5, applied: 5, lost: "its log begins at 7 but its newest snapshot ends at 5"},
		"only a state is left": {applied: 1, lost: "its log ends at 0 but its state is from 1"},
	} {
		logs := testLogStore(t, vfs.NewMem())
		g := &group{node: new(Node), log: logs.Group(1), snaps: failureless(openSnapshotStore(t.TempDir())), machine: &echoMachine{applied: c.applied}}
		if c.first > 0 {
			require.NoError(t, g.log.StoreLogs(logtest.Entries(c.first, c.last, 1)))
		}
		if c.snapshot > 0 {
			takeSnapshot(t, g.snaps, c.snapshot, nil)
		}
		there, err := g.reconcile()
		if c.lost == "" {
			require.NoError(t, err, name)
			require.Equal(t, c.applied > 0, there, name)
		} else {
			require.ErrorContains(t, err, c.lost, name)
		}
		require.NoError(t, logs.Close())
	}
}

func TestHowFarAStoppedNodeHasCome(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(dir+"/node.json", []byte(`{"node_id":"n1","cluster_id":"old","hold_format":1,"incarnation":2}`), 0o600))
	require.NoError(t, os.WriteFile(dir+"/placement.json", []byte(`{"id":"f","revision":3,"nodes":{"n1":"a","n2":"b"},"groups":[`+
		`{"id":0,"nodes":["n1","n2"]},{"id":1,"nodes":["n2","n3"]},{"id":2,"nodes":["n1"]},{"id":3,"nodes":["n1"]},{"id":4,"nodes":["n2"]}]}`), 0o600))
	logs := failureless(raftlog.Open(dir+"/log", vfs.Default, testSegmentBytes, func(error) {}))
	logs.Encrypt(logtest.LogKey(t, 1))
	stamped := func(index, term uint64, at int64) *raft.Log {
		return &raft.Log{Index: index, Term: term, Data: appendEntry(nil, entryVersion, 1, at, nil)}
	}
	require.NoError(t, logs.Group(0).StoreLogs([]*raft.Log{stamped(4, 2, 1000), stamped(5, 2, 2000), {Index: 6, Term: 3, Type: raft.LogNoop}}))
	require.NoError(t, logs.Group(1).StoreLog(&raft.Log{Index: 7, Term: 2, Type: raft.LogNoop}))
	require.NoError(t, logs.Group(2).StoreLog(stamped(8, 1, 3000)))
	require.NoError(t, logs.Close())
	takeSnapshot(t, failureless(openSnapshotStore(dir+"/snapshots/2")), 8, nil)
	takeSnapshot(t, failureless(openSnapshotStore(dir+"/snapshots/3")), 9, nil)

	require.ErrorContains(t, failureOf(OpenStopped(dir, logtest.LogKey(t, 2), slog.Default())), "does not open under the node's log key")
	require.NoError(t, os.WriteFile(dir+"/log/notes", nil, 0o600))
	require.ErrorContains(t, failureOf(OpenStopped(dir, logtest.LogKey(t, 1), slog.Default())), "notes is no file of this log")
	require.NoError(t, os.Remove(dir+"/log/notes"))
	stopped, err := OpenStopped(dir, logtest.LogKey(t, 1), slog.Default())
	require.NoError(t, err)
	defer func() { require.NoError(t, stopped.Close()) }()
	require.Equal(t, []any{"n1", "old", []GroupID{4}}, []any{stopped.NodeID, stopped.ClusterID, stopped.Missing})
	require.Equal(t, []StoppedGroup{
		{ID: 0, Index: 6, At: time.UnixMilli(2000), term: 3}, {ID: 1, Index: 7, term: 2}, {ID: 2, Index: 8, At: time.UnixMilli(3000), term: 1},
		{ID: 3, Index: 9, term: 1, snapshot: stopped.Groups[3].snapshot},
	}, stopped.Groups)
	require.NoDirExists(t, dir+"/snapshots/4")
	require.EqualValues(t, 6, stopped.logs.Group(0).Durable.Load())
	require.ErrorContains(t, stopped.Succeed("new"), "has nothing of group [4]")

	stopped.Missing, stopped.placed.Groups = nil, stopped.placed.Groups[:2]
	for id, term := range []uint64{2, 5} {
		stable := failureless(stopped.stable.Group(GroupID(id)))
		require.NoError(t, errors.Join(stable.SetUint64(raftlog.KeyCurrentTerm, term), stable.Sync()))
	}
	require.NoError(t, stopped.logs.Group(3).StoreLogs(logtest.Entries(2, 3, 1))) // below its snapshot
	require.NoError(t, stopped.Succeed("new"))
	for id, want := range [][2]uint64{{7, 3}, {8, 5}, {9, 1}, {10, 1}} {
		var l raft.Log
		require.NoError(t, stopped.logs.Group(GroupID(id)).GetLog(want[0], &l))
		require.Equal(t, []any{want[1], raft.LogConfiguration, onlyVoter("n1")}, []any{l.Term, l.Type, raft.DecodeConfiguration(l.Data)})
	}
	require.JSONEq(t, `{"node_id":"n1","cluster_id":"new","succeeds":"old","origin":{"as_of":3000}}`, string(failureless(os.ReadFile(dir+"/node.json"))))
	require.JSONEq(t, `{"id":"new","predecessor":"old","nodes":{"n1":""},"groups":[{"id":0,"nodes":["n1","n2"]},{"id":1,"nodes":["n3","n1"]}]}`, string(failureless(os.ReadFile(dir+"/placement.json"))))
}
