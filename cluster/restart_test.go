package cluster_test

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster"
)

// sum does a linearizable read.
func (r *rig) sum(name string, id cluster.GroupID) int64 {
	var sum int64
	require.Eventually(r.t, func() bool {
		ctx, cancel := context.WithTimeout(context.Background(), 2*time.Second)
		defer cancel()
		reply, err := r.nodes[name].Query(ctx, id, nil, cluster.ReadOptions{Linearizable: true})
		if err != nil {
			return false
		}
		sum = int64(binary.BigEndian.Uint64(reply.Value))
		return true
	}, 20*time.Second, 5*time.Millisecond)
	return sum
}

// state returns a replica's whole state once it has applied everything that the leader has.
func (r *rig) state(name string, id cluster.GroupID) toyState {
	leader := r.leader(id)
	at, err := r.nodes[leader].Query(context.Background(), id, nil, cluster.ReadOptions{})
	require.NoError(r.t, err)
	var s toyState
	require.Eventually(r.t, func() bool {
		reply, err := r.nodes[name].Query(context.Background(), id, []byte("state"), cluster.ReadOptions{MinIndex: at.Index})
		return err == nil && json.Unmarshal(reply.Value, &s) == nil
	}, 20*time.Second, 10*time.Millisecond)
	return s
}

func TestFullRestartKeepsWhatWasAcknowledged(t *testing.T) {
	t.Parallel()
	r := newRig(t, 3)
	r.start(r.names...)
	r.ready(r.names...)
	var total int64
	for round := range 3 {
		for i := range 120 { // enough for more than two snapshots
			total++
			require.Equal(t, total, r.propose(r.names[i%3], 1, add(fmt.Sprintf("r%d-%d", round, i), 1)))
		}
		for _, name := range r.names {
			r.stop(name)
		}
		r.start(r.names...)
		r.ready(r.names...)
		for _, name := range r.names {
			require.Equal(t, total, r.sum(name, 1))
			require.Len(t, r.state(name, 1).Seen, int(total))
		}
	}
	require.Empty(t, r.fatal)
}

// startIdle starts all nodes, and returns the leader of group 1 once every node has applied
// its only write, a sum of 7.
func (r *rig) startIdle() (leader string) {
	r.start(r.names...)
	r.ready(r.names...)
	r.propose("n1", 1, add("a", 7))
	for _, name := range r.names {
		require.Equal(r.t, int64(7), r.state(name, 1).Sum)
	}
	return r.leader(1)
}

// After its start a follower does not know what is committed, and here nobody writes anything
// that would tell it.
func TestFollowerThatComesBackToAnIdleGroupIsTold(t *testing.T) {
	t.Parallel()
	r := newRig(t, 3)
	leader := r.startIdle()
	for _, name := range r.names {
		if name == leader {
			continue
		}
		r.stop(name)
		r.start(name)
		require.Equal(t, int64(7), r.state(name, 1).Sum)
	}
}

// A follower in a later term refuses its leader's heartbeats, and may be too far away to be
// heard before the other follower has confirmed the leader. It must follow again even though
// nobody writes.
func TestFollowerInALaterTermOfAnIdleGroupIsFound(t *testing.T) {
	r, net := newRig(t, 3), newNetwork()
	r.tuning.ElectionTimeout = steadyTimeout
	net.between(r)
	leader := r.startIdle()
	others := slices.DeleteFunc(slices.Clone(r.names), func(name string) bool { return name == leader })
	far := others[0]
	net.mu.Lock()
	net.delay[[2]string{leader, far}] = 15 * time.Millisecond
	net.mu.Unlock()
	term := r.nodes[leader].Term(1)
	require.NoError(t, r.nodes[leader].AskForVote(1, far, r.raft[far], others[1]))
	require.Greater(t, r.nodes[far].Term(1), term, "it has left its leader")
	require.Eventually(t, func() bool {
		next := r.nodes[far].LeaderOf(1)
		return next != "" && r.nodes[next].Term(1) > term
	}, 20*time.Second, 5*time.Millisecond)
}

func TestNodeThatLostItsFolderLearnsBeforeItVotes(t *testing.T) {
	t.Parallel()
	r := newRig(t, 3)
	r.start(r.names...)
	r.ready(r.names...)
	for i := range 200 {
		r.propose("n1", 1, add(fmt.Sprint("a", i), 1))
	}
	r.stop("n3")
	for i := range 200 {
		r.propose("n1", 1, add(fmt.Sprint("b", i), 1))
	}
	require.NoError(t, os.RemoveAll(filepath.Join(r.dir, "n3")))
	r.start("n3")
	r.ready("n3")
	require.Equal(t, int64(400), r.state("n3", 1).Sum)

	// It becomes a voter again: the group survives the loss of another node.
	require.Eventually(t, func() bool {
		for _, g := range r.nodes["n1"].Groups(context.Background()) {
			for _, replica := range g.Replicas {
				if (replica.Role != "leader" && replica.Role != "follower") || len(g.Replicas) != 3 {
					return false
				}
			}
		}
		return true
	}, 20*time.Second, 50*time.Millisecond)
	r.stop("n1")
	require.Equal(t, int64(401), r.propose("n3", 1, add("last", 1)))
}

func TestLateNodeLearnsTheDirectory(t *testing.T) {
	t.Parallel()
	r := newRig(t, 3)
	r.start(r.names...)
	r.ready(r.names...)
	r.propose("n1", 0, add("x", 7))
	r.propose("n1", 1, add("y", 5))

	r.raft["n4"], r.gossip["n4"] = freeAddr(t), freeAddr(t)
	r.names = append(r.names, "n4")
	r.change = func(c *cluster.Config) { c.BootstrapExpect = 0 }
	r.start("n4")
	r.ready("n4")
	require.Equal(t, int64(7), r.state("n4", 0).Sum)
	// It has no replica of group 1, but is served anyway.
	require.Equal(t, int64(6), r.propose("n4", 1, add("z", 1)))
	require.Equal(t, int64(6), r.sum("n4", 1))
}

func TestNodeOfAnotherClusterIsRefused(t *testing.T) {
	r := newRig(t, 1)
	r.start("n1")
	r.ready("n1")
	require.NoError(t, r.nodes["n1"].AdoptClusterID("one"))
	require.Error(t, r.nodes["n1"].AdoptClusterID("two"))

	for name, change := range map[string]func(*cluster.Config){
		"the join token is not the cluster's": func(c *cluster.Config) { c.Keys.JoinTokens = []string{"other"} },
		"belongs to":                          func(c *cluster.Config) { c.DataDir = foreignFolder(t, r) },
	} {
		t.Run(name, func(t *testing.T) {
			cfg := r.config("n1")
			cfg.NodeID, cfg.DataDir = "n2", filepath.Join(t.TempDir(), "n2")
			cfg.RaftAddr, cfg.GossipAddr = freeAddr(t), freeAddr(t)
			cfg.BootstrapExpect = 0
			fatal := make(chan error, 1)
			cfg.Fatal = func(err error) { fatal <- err }
			change(&cfg)
			n, err := cluster.Start(cfg)
			require.NoError(t, err)
			defer func() { require.NoError(t, n.Shutdown(context.Background())) }()
			select {
			case err := <-fatal:
				require.ErrorContains(t, err, name)
			case <-time.After(10 * time.Second):
				t.Fatal("node was not refused")
			}
		})
	}
}

// foreignFolder returns the folder of a node n2 of another cluster.
func foreignFolder(t *testing.T, r *rig) string {
	dir := filepath.Join(t.TempDir(), "n2")
	require.NoError(t, os.MkdirAll(dir, 0o700))
	require.NoError(t, os.WriteFile(filepath.Join(dir, "node.json"), []byte(`{"node_id":"n2","cluster_id":"other"}`), 0o600))
	return dir
}

func TestNodeIDTakenIsRefused(t *testing.T) {
	r := newRig(t, 1)
	r.start("n1")
	r.ready("n1")
	cfg := r.config("n1")
	cfg.DataDir = filepath.Join(t.TempDir(), "again")
	cfg.RaftAddr, cfg.GossipAddr = freeAddr(t), freeAddr(t)
	fatal := make(chan error, 1)
	cfg.Fatal = func(err error) { fatal <- err }
	cfg.BootstrapExpect = 0
	n, err := cluster.Start(cfg)
	require.NoError(t, err)
	defer func() { require.NoError(t, n.Shutdown(context.Background())) }()
	select {
	case err := <-fatal:
		require.ErrorContains(t, err, "is taken")
	case <-time.After(10 * time.Second):
		t.Fatal("node was not refused")
	}
}

func TestFolderInUseAndFolderOfAnotherNode(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	r.start("n1")
	cfg := r.config("n1")
	cfg.RaftAddr, cfg.GossipAddr = freeAddr(t), freeAddr(t)
	_, err := cluster.Start(cfg)
	require.ErrorContains(t, err, "another process uses this data folder")
	r.stop("n1")
	cfg.NodeID = "n9"
	_, err = cluster.Start(cfg)
	require.ErrorContains(t, err, `belongs to node "n1"`)
}

// A leader whose process was stopped for a while begins anew, since nobody could renew a lease
// meanwhile.
func TestPausedLeaderBeginsAnew(t *testing.T) {
	r := newRig(t, 1)
	registry := prometheus.NewRegistry()
	r.tuning = cluster.Tuning{SegmentBytes: 64 << 10} // otherwise as in production
	r.change = func(c *cluster.Config) { c.Metrics = registry }
	r.start("n1")
	r.ready("n1")
	r.leader(1)
	before := r.state("n1", 1).Leads
	require.Equal(t, int64(1), before)
	require.Eventually(t, func() bool {
		r.nodes["n1"].Pause()
		return r.state("n1", 1).Leads > before
	}, 10*time.Second, 20*time.Millisecond)
	require.Zero(t, cluster.Gathered(registry)["snapshot_seconds 1"], "a few entries are no reason for a snapshot")
}

// A log is bounded by its size and by its number of entries, whichever is reached first. With
// large entries, the default number alone would let it grow to a gigabyte per group.
func TestLogIsCompacted(t *testing.T) {
	t.Parallel()
	for by, c := range map[string]struct {
		bytes, entries   int64
		padding, entered int
	}{
		"bytes":   {256 << 10, 1 << 40, 60_000, 40}, // 2.4 MB are written, 256 kB may stay
		"entries": {1 << 40, 50, 1, 120},
	} {
		t.Run(by, func(t *testing.T) {
			r := newRig(t, 1)
			r.tuning.SnapshotBytes, r.tuning.SnapshotEntries = c.bytes, c.entries
			r.start("n1")
			r.ready("n1")
			id := strings.Repeat("x", c.padding) // part of every command
			for i := range c.entered {
				r.propose("n1", 1, add(fmt.Sprint(i, id), 1))
			}
			require.Eventually(t, func() bool {
				first, last := r.nodes["n1"].LogRange(1)
				return first > 10 && last > uint64(c.entered)
			}, 10*time.Second, 10*time.Millisecond)
			r.stop("n1")
			r.start("n1")
			r.ready("n1")
			require.Equal(t, int64(c.entered), r.sum("n1", 1))
		})
	}
}

// A process was killed between the two writes with which Raft begins a group.
func TestGroupWhoseFormationWasCutShort(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	r.start("n1")
	r.ready("n1")
	r.stop("n1")
	dir := filepath.Join(r.dir, "n1")
	for _, name := range []string{"stable.db", "stable.sum", "log", "groups", "snapshots"} {
		require.NoError(t, os.RemoveAll(filepath.Join(dir, name)))
	}
	store, err := raftboltdb.New(raftboltdb.Options{Path: filepath.Join(dir, "stable.db")})
	require.NoError(t, err)
	require.NoError(t, store.SetUint64([]byte("g1/CurrentTerm"), 1))
	require.NoError(t, store.Close())
	r.start("n1")
	r.ready("n1")
	require.Equal(t, int64(1), r.propose("n1", 1, add("a", 1)))

	// But a group that has voted and lost its log is not new.
	r.stop("n1")
	for _, name := range []string{"log", "groups", "snapshots"} {
		require.NoError(t, os.RemoveAll(filepath.Join(dir, name)))
	}
	r.start("n1")
	require.Eventually(t, func() bool {
		r.mu.Lock()
		defer r.mu.Unlock()
		return r.fatal["n1"] != nil
	}, 20*time.Second, 10*time.Millisecond)
	require.ErrorContains(t, r.fatal["n1"], "keep the data folder")
}

// A folder whose log begins after its state is refused with a message that says what to
// remove.
func TestLogWithoutItsSnapshotIsRefused(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	r.start("n1")
	r.ready("n1")
	for i := range 200 {
		r.propose("n1", 1, add(fmt.Sprint(i), 1))
	}
	require.Eventually(t, func() bool { first, _ := r.nodes["n1"].LogRange(1); return first > 1 }, 20*time.Second, 10*time.Millisecond)
	r.stop("n1")
	require.NoError(t, os.RemoveAll(filepath.Join(r.dir, "n1", "snapshots", "1")))
	require.NoError(t, os.RemoveAll(filepath.Join(r.dir, "n1", "groups", "1")))
	r.start("n1")
	require.Eventually(t, func() bool {
		r.mu.Lock()
		defer r.mu.Unlock()
		return r.fatal["n1"] != nil
	}, 20*time.Second, 10*time.Millisecond)
	require.ErrorContains(t, r.fatal["n1"], "its log begins at")
}
