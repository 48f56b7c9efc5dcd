package cluster_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster"
)

// grow adds nodes to the rig. They join as members, and the placement gives them groups.
func (r *rig) grow(names ...string) {
	for _, name := range names {
		r.raft[name], r.gossip[name] = freeAddr(r.t), freeAddr(r.t)
		r.names = append(r.names, name)
	}
	before := r.change
	r.change = func(c *cluster.Config) {
		if before != nil {
			before(c)
		}
		if slices.Contains(names, c.NodeID) {
			c.BootstrapExpect = 0
		}
	}
	r.start(names...)
	r.ready(names...)
}

// place gives every node a placement, and waits until the cluster has it.
func (r *rig) place(to cluster.Placement) {
	r.t.Helper()
	r.mu.Lock()
	nodes := make([]*cluster.Node, 0, len(r.nodes))
	for _, n := range r.nodes {
		nodes = append(nodes, n)
	}
	r.mu.Unlock()
	for _, n := range nodes {
		require.NoError(r.t, n.Place(to))
	}
	r.placed(nodes[0], to.Groups)
}

func (r *rig) placed(seen *cluster.Node, groups map[cluster.GroupID][]string) {
	r.t.Helper()
	require.Eventually(r.t, func() bool {
		for _, g := range seen.Groups(context.Background()) {
			var voters []string
			for _, replica := range g.Replicas {
				switch replica.Role {
				case "leader", "follower":
					voters = append(voters, replica.Node)
				case "learner":
					if g.ID != 0 {
						return false
					}
				default:
					return false
				}
			}
			if want := groups[g.ID]; want != nil && !slices.Equal(want, voters) {
				return false
			}
		}
		return true
	}, 60*time.Second, 20*time.Millisecond, "%v", groups)
}

// keepAdding counts in a group through a node that stays, until stop is called. Each addition succeeds.
func (r *rig) keepAdding(name string, id cluster.GroupID) (stop func() int64) {
	var sum atomic.Int64
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error, 1)
	node := r.nodes[name]
	go func() {
		for i := 0; ctx.Err() == nil; i++ {
			giveUp := time.Now().Add(20 * time.Second)
			for {
				_, err := node.Propose(context.Background(), id, add(fmt.Sprint("load", i), 1))
				if err == nil {
					break
				}
				if time.Now().After(giveUp) {
					done <- err
					return
				}
				time.Sleep(time.Millisecond) // a client's pause before it tries again
			}
			sum.Add(1)
		}
		done <- nil
	}()
	return func() int64 {
		cancel()
		require.NoError(r.t, <-done)
		return sum.Load()
	}
}

// TestClusterGrowsAndShrinks: from one node to three to five and back to one, while commands go on.
func TestClusterGrowsAndShrinks(t *testing.T) {
	r := newRig(t, 1)
	r.start("n1")
	r.ready("n1")
	stop := r.keepAdding("n1", 1)
	r.grow("n2", "n3")
	r.place(cluster.Placement{Revision: 1, Groups: map[cluster.GroupID][]string{
		0: {"n1", "n2", "n3"}, 1: {"n1", "n2", "n3"}, 2: {"n1", "n2", "n3"},
	}})
	r.grow("n4", "n5")
	r.place(cluster.Placement{Revision: 2, Groups: map[cluster.GroupID][]string{
		0: {"n1", "n2", "n3", "n4", "n5"}, 1: {"n3", "n4", "n5"}, 2: {"n1", "n2", "n4"},
	}})
	gone := func(node string, id int) bool {
		_, err := os.Stat(filepath.Join(r.dir, node, "groups", fmt.Sprint(id)))
		return errors.Is(err, os.ErrNotExist)
	}
	require.Eventually(t, func() bool { return gone("n1", 1) && gone("n2", 1) && gone("n3", 2) && gone("n5", 2) }, 20*time.Second, 10*time.Millisecond)
	r.stop("n3") // it begins again with what it has now
	r.start("n3")
	r.ready("n3")
	r.place(cluster.Placement{Revision: 3, Groups: map[cluster.GroupID][]string{0: {"n1"}, 1: {"n1"}, 2: {"n1"}}})
	for _, name := range []string{"n2", "n3", "n4", "n5"} {
		require.Eventually(t, func() bool { return gone(name, 1) && gone(name, 2) }, 20*time.Second, 10*time.Millisecond)
		r.stop(name)
	}
	sum := stop()
	require.Positive(t, sum)
	require.Equal(t, sum, r.sum("n1", 1))
	require.Empty(t, r.fatal)
}

// TestRemovedNode: a node that is removed ends, cannot come back with its folder, and is admitted with an
// empty one. So is a machine that takes another one's place.
func TestRemovedNode(t *testing.T) {
	t.Parallel()
	r := newRig(t, 3)
	var admitted atomic.Uint32
	r.change = func(c *cluster.Config) {
		c.Admit = func(context.Context) (uint32, error) { return admitted.Add(1), nil }
	}
	r.start(r.names...)
	r.ready(r.names...)
	fails := func(name string) {
		require.Eventually(t, func() bool {
			r.mu.Lock()
			defer r.mu.Unlock()
			return errors.Is(r.fatal[name], cluster.ErrRemoved)
		}, 20*time.Second, 5*time.Millisecond)
		r.stop(name)
		r.mu.Lock()
		delete(r.fatal, name)
		r.mu.Unlock()
	}
	members := func() (ids []string) {
		for _, m := range r.nodes["n1"].Members() {
			ids = append(ids, m.ID)
		}
		return ids
	}
	two := map[cluster.GroupID][]string{0: {"n1", "n2"}, 1: {"n1", "n2"}, 2: {"n1", "n2"}}
	r.place(cluster.Placement{Revision: 1, Groups: two})
	gone := cluster.Placement{Revision: 2, Groups: two, Folders: map[string]cluster.Folder{"n3": {Gone: true}}}
	for _, name := range r.names {
		require.NoError(t, r.nodes[name].Place(gone))
	}
	fails("n3")
	require.Equal(t, []string{"n1", "n2"}, members())
	require.Eventually(t, func() bool { return len(r.nodes["n1"].Groups(t.Context())[0].Replicas) == 2 }, 20*time.Second, 10*time.Millisecond)

	r.start("n3")
	fails("n3")
	old := filepath.Join(r.dir, "n3")
	require.NoError(t, os.Rename(old, old+".old"))
	r.start("n3")
	r.ready("n3")
	require.Equal(t, r.names, members())
	require.Equal(t, int64(1), r.propose("n3", 1, add("a", 1)))

	back := cluster.Placement{Revision: 3, Groups: two, Folders: map[string]cluster.Folder{"n3": {Incarnation: 1}}}
	for _, name := range r.names {
		require.NoError(t, r.nodes[name].Place(back))
	}
	r.stop("n3")
	require.NoError(t, os.Rename(old, old+".new"))
	require.NoError(t, os.Rename(old+".old", old))
	r.start("n3") // the old machine, while the new one is away
	fails("n3")
	require.Empty(t, r.fatal)
}

// TestLeadersSpread: one node leads all groups after the others were away, and gives some back.
func TestLeadersSpread(t *testing.T) {
	r := newRig(t, 3)
	r.tuning.LeaderRest, r.tuning.ElectionTimeout = 200*time.Millisecond, time.Second // also where processors are shared
	r.change = func(c *cluster.Config) { c.Groups = 6 }
	r.start(r.names...)
	r.ready(r.names...)
	require.Eventually(t, func() bool {
		leads := map[string]int{}
		for id := range r.nodes["n1"].Placement() {
			leads[r.nodes["n1"].LeaderOf(id)]++
		}
		return leads["n1"] == 2 && leads["n2"] == 2 && leads["n3"] == 2
	}, 60*time.Second, 20*time.Millisecond)
}

// TestSixNodesForm: the directory's votes are bounded, and a node without one still gets a replica.
func TestSixNodesForm(t *testing.T) {
	r := newRig(t, 6)
	r.start(r.names...)
	r.ready(r.names...)
	r.propose("n1", 0, add("a", 3))
	require.Eventually(t, func() bool { return r.state("n6", 0).Sum == 3 }, 20*time.Second, 5*time.Millisecond)
}

// TestRestartInTheMiddleOfAMove: until a group has moved, the nodes that it leaves have to serve it, also after a
// restart.
func TestRestartInTheMiddleOfAMove(t *testing.T) {
	t.Parallel()
	r := newRig(t, 3)
	r.start(r.names...)
	r.ready(r.names...)
	r.propose("n1", 1, add("a", 1))
	for _, name := range r.names { // n4 and n5 are not there yet
		require.NoError(t, r.nodes[name].Place(cluster.Placement{Revision: 1, Groups: map[cluster.GroupID][]string{1: {"n3", "n4", "n5"}}}))
	}
	r.stop("n1")
	r.stop("n2")
	r.start("n1", "n2")
	require.Equal(t, int64(2), r.propose("n3", 1, add("b", 1)))
}

// TestReplicaStaysUntilItsRemovalIsCommitted: the disk of one of three nodes hangs, so that the others can't commit
// that a group leaves one of them. Its replica may be needed.
func TestReplicaStaysUntilItsRemovalIsCommitted(t *testing.T) {
	r := newRig(t, 3)
	disk, stuck := &diskFault{}, make(chan struct{})
	r.change = func(c *cluster.Config) {
		if c.NodeID == "n2" {
			c.Tuning.FS = errorfs.Wrap(vfs.Default, hangingDisk{disk, stuck})
		}
	}
	r.start(r.names...)
	r.ready(r.names...)
	require.Eventually(t, func() bool {
		leader := r.leader(1)
		if leader != "n1" {
			_ = r.nodes[leader].HandOver(1)
		}
		return leader == "n1"
	}, 20*time.Second, 50*time.Millisecond)
	r.propose("n1", 1, add("a", 1))
	disk.set(true) // n2 answers heartbeats, but writes nothing
	for _, name := range []string{"n1", "n3"} {
		require.NoError(t, r.nodes[name].Place(cluster.Placement{Revision: 1, Groups: map[cluster.GroupID][]string{1: {"n1", "n2"}}}))
	}
	folder := filepath.Join(r.dir, "n3", "groups", "1")
	require.Never(t, func() bool {
		_, err := os.Stat(folder)
		return err != nil
	}, 4*time.Second, 50*time.Millisecond)
	disk.set(false)
	close(stuck)
	require.Eventually(t, func() bool {
		_, err := os.Stat(folder)
		return errors.Is(err, os.ErrNotExist)
	}, 30*time.Second, 50*time.Millisecond)
}

// TestGroupIsAdded founds a group while one of its founders is away, and another has a later data folder.
func TestGroupIsAdded(t *testing.T) {
	t.Parallel()
	r := newRig(t, 3)
	r.start("n1", "n2", "n3")
	r.ready("n1", "n2", "n3")
	r.stop("n3")
	all := []string{"n1", "n2", "n3"}
	added := cluster.Placement{
		Revision: 1, Groups: map[cluster.GroupID][]string{3: all, 4: {"n2"}},
		Founders: map[cluster.GroupID]map[string]uint32{3: {"n1": 0, "n2": 0, "n3": 0}, 4: {"n2": 7}},
	}
	for _, name := range all[:2] {
		require.NoError(t, r.nodes[name].Place(added))
	}
	r.leader(3)
	require.EqualValues(t, 5, r.propose("n1", 3, add("a", 5)))
	r.stop("n1")
	r.start("n1", "n3")
	require.NoError(t, r.nodes["n3"].Place(added))
	require.Eventually(t, func() bool { return r.nodes["n3"].Holds(3) }, time.Minute, 20*time.Millisecond)
	require.Empty(t, r.nodes["n2"].LeaderOf(4), "n2 may have forgotten what its earlier folder had acknowledged")
	r.stop("n2")
	r.leader(3)
	require.EqualValues(t, 6, r.propose("n3", 3, add("b", 1)))
}

// TestRemovedNodeIsNotSoughtAtItsFirstAddress: Raft's configuration has the address with which a node founded
// the cluster. The leader has that address by now, and would depose itself by calling it.
func TestRemovedNodeIsNotSoughtAtItsFirstAddress(t *testing.T) {
	r := newRig(t, 3)
	r.start(r.names...)
	r.ready(r.names...)
	alone := map[cluster.GroupID][]string{0: {"n1"}, 1: {"n1"}, 2: {"n1"}}
	r.place(cluster.Placement{Revision: 1, Groups: alone})
	r.stop("n3")
	r.stop("n1")
	r.raft["n1"] = r.raft["n3"]
	r.start("n1")
	r.ready("n1")
	n1 := r.nodes["n1"]
	require.Eventually(t, func() bool { return n1.Leads(0) }, 20*time.Second, 10*time.Millisecond)
	term := n1.Groups(t.Context())[0].Term

	// It is still placed, so that it stays in the configuration while the leader sends heartbeats.
	gone := map[string]cluster.Folder{"n3": {Gone: true}}
	require.NoError(t, n1.Place(cluster.Placement{Revision: 2, Groups: map[cluster.GroupID][]string{0: {"n1", "n3"}}, Folders: gone}))
	require.Never(t, func() bool { return !n1.Leads(0) }, 2*time.Second, time.Millisecond)
	require.NoError(t, n1.Place(cluster.Placement{Revision: 3, Groups: alone, Folders: gone}))
	require.Eventually(t, func() bool { return len(n1.Groups(t.Context())[0].Replicas) == 2 }, 20*time.Second, 10*time.Millisecond)
	require.Equal(t, term, n1.Groups(t.Context())[0].Term)
}
