package cluster_test

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster"
)

// diskFault makes a node's log writes fail once armed.
type diskFault struct {
	mu    sync.Mutex
	armed bool
}

func (d *diskFault) set(armed bool) {
	d.mu.Lock()
	d.armed = armed
	d.mu.Unlock()
}

// MaybeError implements errorfs.Injector.
func (d *diskFault) MaybeError(op errorfs.Op) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.armed && op.Kind.ReadOrWrite() == errorfs.OpIsWrite {
		return errorfs.ErrInjected
	}
	return nil
}

// String implements errorfs.Injector.
func (d *diskFault) String() string { return "armed disk" }

// A log write that fails ends the node: hashicorp/raft would continue as if it had been written.
func TestNodeWhoseLogCannotBeWrittenEnds(t *testing.T) {
	r := newRig(t, 1)
	disk := &diskFault{}
	r.change = func(c *cluster.Config) { c.Tuning.FS = errorfs.Wrap(vfs.Default, disk) }
	r.start("n1")
	r.ready("n1")
	r.propose("n1", 1, add("a", 1))
	disk.set(true)
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	_, err := r.nodes["n1"].Propose(ctx, 1, add("b", 1))
	require.ErrorIs(t, err, cluster.ErrOutcomeUnknown)
	require.Eventually(t, func() bool { return r.ended("n1") != nil }, 20*time.Second, 10*time.Millisecond)
	delete(r.nodes, "n1") // the process would have exited; here the node is left behind
}

func (r *rig) ended(name string) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.fatal[name]
}

// startOnSlowDisks starts a rig, and returns a function that holds the syncs of some nodes' logs.
func (r *rig) startOnSlowDisks() (hold func(names ...string) (release func())) {
	disks := map[string]*slowDisk{}
	for _, name := range r.names {
		disks[name] = &slowDisk{}
	}
	r.tuning.LogWriteLimit = time.Second
	r.change = func(c *cluster.Config) { c.Tuning.FS = errorfs.Wrap(vfs.Default, disks[c.NodeID]) }
	r.start(r.names...)
	r.ready(r.names...)
	r.propose("n1", 1, add("a", 1))
	return func(names ...string) func() {
		for _, name := range names {
			disks[name].gate.Lock()
		}
		release := sync.OnceFunc(func() {
			for _, name := range names {
				disks[name].gate.Unlock()
			}
		})
		r.t.Cleanup(release)
		return release
	}
}

func TestNodeWithAStuckDiskMakesWayAndEnds(t *testing.T) {
	t.Parallel()
	r := newRig(t, 3)
	hold := r.startOnSlowDisks()
	stuck := r.leader(1)
	hold(stuck)
	require.EqualValues(t, 2, r.propose(stuck, 1, add("b", 1)), "it forwards to its successor")
	require.True(t, r.nodes[stuck].Fitness().Disk().Overdue)
	require.EqualValues(t, 2, r.state(stuck, 1).Sum, "and reads from it")
	require.Eventually(t, func() bool { return r.ended(stuck) != nil }, time.Minute, 10*time.Millisecond)
	require.ErrorContains(t, r.ended(stuck), "the disk is stuck")
}

// A pause of all disks, or of the only one, ends no node. Nobody could renew a lease meanwhile, so they get a fresh start.
func TestPauseOfAllDisks(t *testing.T) {
	t.Parallel()
	for _, size := range []int{1, 3} {
		t.Run(fmt.Sprint(size), func(t *testing.T) {
			t.Parallel()
			r := newRig(t, size)
			r.tuning.ElectionTimeout = steadyTimeout
			hold := r.startOnSlowDisks()
			leader := r.nodes[r.leader(1)]
			term, leads := leader.Term(1), r.state("n1", 1).Leads
			release := hold(r.names...)
			answers := make(chan error)
			for i := range cluster.EntriesInFlight + 1 {
				go func() {
					_, err := leader.Propose(t.Context(), 1, add(fmt.Sprint("b", i), 1))
					answers <- err
				}()
				require.Eventually(t, func() bool { return i == cluster.EntriesInFlight || cluster.OnWay(leader, 1) == i+1 }, time.Minute, time.Millisecond)
			}
			require.ErrorIs(t, <-answers, cluster.ErrNoLeader, "the last would be stamped after the pause, before the fresh start")
			require.Empty(t, leader.Groups(t.Context())[1].Leader)
			for _, n := range r.nodes {
				require.Eventually(t, func() bool { return errors.Is(n.CheckRoutes(), cluster.ErrDisksPaused) }, time.Minute, 10*time.Millisecond)
			}
			release()
			for range cluster.EntriesInFlight {
				require.NoError(t, <-answers)
			}
			require.EqualValues(t, cluster.EntriesInFlight+2, r.propose("n1", 1, add("c", 1)))
			require.Equal(t, term, leader.Term(1))
			require.Equal(t, leads+1, r.state("n1", 1).Leads)
			for _, name := range r.names {
				require.NoError(t, r.ended(name))
			}
		})
	}
}

// hangingDisk blocks a write instead of failing it.
type hangingDisk struct {
	*diskFault
	stuck chan struct{}
}

// MaybeError implements errorfs.Injector.
func (d hangingDisk) MaybeError(op errorfs.Op) error {
	if d.diskFault.MaybeError(op) != nil {
		<-d.stuck
	}
	return nil
}
