package cluster_test

import (
	"context"
	"encoding/binary"
	"maps"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster"
)

// slowDisk blocks syncs while gate is locked, and counts completed ones.
type slowDisk struct {
	gate  sync.RWMutex
	syncs atomic.Int64
}

// MaybeError implements errorfs.Injector.
func (d *slowDisk) MaybeError(op errorfs.Op) error {
	if op.Kind == errorfs.OpFileSync || op.Kind == errorfs.OpFileSyncData || op.Kind == errorfs.OpFileSyncTo {
		d.gate.RLock()
		defer d.gate.RUnlock()
		d.syncs.Add(1)
	}
	return nil
}

// String implements errorfs.Injector.
func (d *slowDisk) String() string { return "slow disk" }

// rigWithSlowDisks starts three nodes, of which n1 leads. Their sum is 1.
func rigWithSlowDisks(t *testing.T) (*rig, map[string]*slowDisk) {
	r := newRig(t, 3)
	r.candidate = "n1"
	disks := map[string]*slowDisk{}
	for _, name := range r.names {
		disks[name] = &slowDisk{}
	}
	r.change = func(c *cluster.Config) {
		c.Tuning.FS = errorfs.Wrap(vfs.Default, disks[c.NodeID])
	}
	r.start(r.names...)
	r.ready(r.names...)
	r.propose("n1", 1, add("a", 1))
	for _, name := range r.names {
		require.Equal(t, int64(1), r.state(name, 1).Sum)
	}
	return r, disks
}

func proposeTen(t *testing.T, leader *cluster.Node) <-chan error {
	answers := make(chan error, 1)
	go func() {
		ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
		defer cancel()
		reply, err := leader.Propose(ctx, 1, add("b", 10))
		if err == nil && binary.BigEndian.Uint64(reply.Value) != 11 {
			t.Errorf("the answer is %x", reply.Value)
		}
		answers <- err
	}()
	return answers
}

func showsTen(n *cluster.Node) bool {
	reply, err := n.Query(context.Background(), 1, nil, cluster.ReadOptions{})
	return err == nil && binary.BigEndian.Uint64(reply.Value) != 1
}

// A leader's own write overlaps with its followers' writes: they have the entry while the
// leader's disk is still writing. Until that is done, nobody is answered and nobody applies
// the entry.
func TestNothingShowsBeforeTheLeadersOwnDiskHasIt(t *testing.T) {
	t.Parallel()
	r, disks := rigWithSlowDisks(t)
	leader := r.leader(1)
	disks[leader].gate.Lock()
	release := sync.OnceFunc(disks[leader].gate.Unlock)
	defer release()
	before := map[string]int64{}
	for _, name := range r.names {
		before[name] = disks[name].syncs.Load()
	}
	answers := proposeTen(t, r.nodes[leader])
	for _, name := range r.names {
		if name != leader {
			require.Eventually(t, func() bool { return disks[name].syncs.Load() > before[name] }, 10*time.Second, time.Millisecond,
				"%s writes while the leader's disk does", name)
		}
	}
	// Long enough for several commit indexes to be sent.
	nodes := maps.Clone(r.nodes) // the last call of the condition may outlast Never
	require.Never(t, func() bool {
		for _, name := range r.names {
			if showsTen(nodes[name]) {
				return true
			}
		}
		return len(answers) > 0
	}, time.Second, 10*time.Millisecond)

	release()
	require.NoError(t, <-answers)
	for _, name := range r.names {
		require.Equal(t, int64(11), r.state(name, 1).Sum)
	}
}

// Followers take entries while their disks are writing. Until one of them is done, the leader has no majority. A follower that is
// not done applies nothing, even when it knows that the entry is committed.
func TestNothingShowsBeforeAFollowersOwnDiskHasIt(t *testing.T) {
	t.Parallel()
	r, disks := rigWithSlowDisks(t)
	releases := map[string]func(){}
	for _, name := range []string{"n2", "n3"} {
		disks[name].gate.Lock()
		releases[name] = sync.OnceFunc(disks[name].gate.Unlock)
		defer releases[name]()
	}
	answers := proposeTen(t, r.nodes["n1"])
	require.Never(t, func() bool { return len(answers) > 0 }, time.Second, 10*time.Millisecond, "acknowledged with one disk")

	releases["n2"]()
	require.NoError(t, <-answers)
	slow := r.nodes["n3"]
	require.Never(t, func() bool { return showsTen(slow) }, time.Second, 10*time.Millisecond, "applied ahead of the disk")
	releases["n3"]()
	require.Equal(t, int64(11), r.state("n3", 1).Sum)
}

// A voter repeats its vote in a term without comparing logs. A candidate that named an entry, lost it in a crash and
// asked again could win without it, and with five voters overwrite it after its commit.
func TestCandidateNamesOnlyADurableLog(t *testing.T) {
	t.Parallel()
	r, disks := rigWithSlowDisks(t)
	leader, candidate := r.nodes["n1"], r.nodes["n2"]
	disks["n2"].gate.Lock()
	release := sync.OnceFunc(disks["n2"].gate.Unlock)
	defer release()
	require.NoError(t, <-proposeTen(t, leader))
	_, committed := leader.LogRange(1)
	require.Eventually(t, func() bool { _, last := candidate.LogRange(1); return last >= committed }, 10*time.Second, time.Millisecond)
	require.Less(t, candidate.Durable(1), committed)

	type request struct{ named, durable uint64 }
	requests := make(chan request, 100)
	r.nodes["n3"].OnRequestVote(1, func(from string, lastIndex uint64) {
		if from == "n2" {
			requests <- request{lastIndex, candidate.Durable(1)}
		}
	})
	term := candidate.Term(1)
	require.NoError(t, leader.TellToCampaign(1, "n2"))
	require.Eventually(t, func() bool { return candidate.Term(1) > term }, 10*time.Second, time.Millisecond)
	require.Never(t, func() bool { return len(requests) > 0 }, 500*time.Millisecond, 10*time.Millisecond, "it asks with an entry that is only in memory")

	release()
	require.Eventually(t, func() bool { return len(requests) > 0 }, 10*time.Second, time.Millisecond)
	asked := <-requests
	require.GreaterOrEqual(t, asked.named, committed)
	require.GreaterOrEqual(t, asked.durable, asked.named)
}

func TestCallersOfAStuckLeaderAreToldToRepeat(t *testing.T) {
	t.Parallel()
	r, disks := rigWithSlowDisks(t)
	disks["n1"].gate.Lock()
	defer disks["n1"].gate.Unlock()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	_, err := r.nodes["n1"].Propose(ctx, 1, add("b", 10))
	require.ErrorIs(t, err, cluster.ErrOutcomeUnknown)
	require.NoError(t, ctx.Err(), "they waited until they gave up")
}
