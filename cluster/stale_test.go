package cluster_test

import (
	"context"
	"encoding/binary"
	"fmt"
	net2 "net"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster"
)

// A follower's answers get later and later, so the leader keeps its office. Then the leader is
// cut off. Answers still in transit must not confirm its leadership, since the others have
// elected a new leader by then.
func TestLateAnswersConfirmNoLeader(t *testing.T) {
	r := newRig(t, 3)
	net := newNetwork()
	net.between(r)
	r.start(r.names...)
	r.ready(r.names...)
	const late = 1500 * time.Millisecond
	var stale atomic.Int64
	for round, cuts := 0, 0; cuts < 3; round++ {
		require.Less(t, round, 12, "the leader keeps its office until it is cut off")
		old := r.leader(1)
		rest := slices.DeleteFunc(slices.Clone(r.names), func(name string) bool { return name == old })
		sum := new(atomic.Int64) // last acknowledged
		writing, stopWriting := context.WithCancel(context.Background())
		var work sync.WaitGroup
		work.Go(func() {
			for i := 0; writing.Err() == nil; i++ {
				time.Sleep(20 * time.Millisecond) // paced, so that answers don't queue up
				if reply, err := r.nodes[old].Propose(writing, 1, add(fmt.Sprintf("a%d-%d", round, i), 1)); err == nil {
					sum.Store(int64(binary.BigEndian.Uint64(reply.Value)))
				}
			}
		})
		for step := range 60 {
			net.mu.Lock()
			net.late[[2]string{rest[0], old}] = late * time.Duration(step+1) / 60
			net.mu.Unlock()
			time.Sleep(25 * time.Millisecond)
		}
		if !r.nodes[old].Leads(1) {
			stopWriting()
			work.Wait()
			net.heal()
			continue
		}
		cuts++
		net.mu.Lock()
		for _, link := range [][2]string{{old, rest[0]}, {old, rest[1]}, {rest[1], old}} {
			net.cut[link] = true
		}
		net.delay[[2]string{rest[0], old}] = late // its own calls are as late as its answers
		net.mu.Unlock()
		stopWriting()
		work.Wait()

		reading, stopReading := context.WithTimeout(context.Background(), late+late/2)
		for range 8 {
			work.Go(func() {
				for reading.Err() == nil {
					before := sum.Load()
					reply, err := r.nodes[old].Query(reading, 1, nil, cluster.ReadOptions{Linearizable: true})
					if err != nil {
						time.Sleep(time.Millisecond)
					} else if int64(binary.BigEndian.Uint64(reply.Value)) < before {
						stale.Add(1)
						stopReading()
					}
				}
			})
		}
		for i, pace := 0, time.Tick(2*time.Millisecond); reading.Err() == nil; i++ {
			<-pace
			ctx, cancel := context.WithTimeout(reading, 200*time.Millisecond)
			if reply, err := r.nodes[rest[1]].Propose(ctx, 1, add(fmt.Sprintf("b%d-%d", round, i), 1)); err == nil {
				sum.Store(int64(binary.BigEndian.Uint64(reply.Value)))
			}
			cancel()
		}
		work.Wait()
		stopReading()
		net.heal()
		r.propose(rest[1], 1, add(fmt.Sprint("c", round), 1)) // the nodes are connected again
	}
	require.Zero(t, stale.Load(), "linearizable reads of a leader that had a successor")
}

// A learner knows nothing of a successor that it did not vote for.
func TestLearnersConfirmNoLeader(t *testing.T) {
	t.Parallel()
	r := newRig(t, 4)
	r.candidate = "n1" // a successor would answer the learner
	net := newNetwork()
	net.between(r)
	dial := r.change
	r.change = func(c *cluster.Config) {
		dial(c)
		if c.BootstrapExpect = 3; c.NodeID == "n4" {
			c.BootstrapExpect = 0
		}
	}
	r.start("n1", "n2", "n3")
	r.ready("n1", "n2", "n3")
	r.start("n4")
	r.ready("n4")
	r.propose("n4", 0, add("a", 1))
	leader := r.leader(0)
	read := func(name string, patience time.Duration) error {
		ctx, cancel := context.WithTimeout(context.Background(), patience)
		defer cancel()
		_, err := r.nodes[name].Query(ctx, 0, nil, cluster.ReadOptions{Linearizable: true})
		return err
	}
	require.NoError(t, read(leader, 5*time.Second))
	require.NoError(t, read("n4", 5*time.Second))
	net.mu.Lock()
	for _, name := range []string{"n1", "n2", "n3"} {
		if name != leader {
			net.cut[[2]string{name, leader}], net.cut[[2]string{leader, name}] = true, true
		}
	}
	net.mu.Unlock()
	time.Sleep(20 * time.Millisecond) // everything in transit has arrived
	require.Error(t, read(leader, 300*time.Millisecond))
	require.Error(t, read("n4", 300*time.Millisecond), "nor if the learner asks it")
	net.heal()
}

// A voter that does not answer gets only a few calls, however many reads there are.
func TestSilentVoterIsNotFlooded(t *testing.T) {
	t.Parallel()
	r := newRig(t, 3)
	r.candidate = "n1"
	net := newNetwork()
	net.between(r)
	var dials atomic.Int64
	change := r.change
	r.change = func(c *cluster.Config) {
		change(c)
		dial := c.Tuning.Dial
		c.Tuning.Dial = func(addr string, patience time.Duration) (net2.Conn, error) {
			dials.Add(1)
			return dial(addr, patience)
		}
	}
	r.start(r.names...)
	r.ready(r.names...)
	leader := r.leader(1)
	r.propose(leader, 1, add("a", 1))
	silent := r.names[0]
	if silent == leader {
		silent = r.names[1]
	}
	net.mu.Lock()
	net.late[[2]string{silent, leader}] = time.Minute // a node that stops may have to wait for such an answer
	net.mu.Unlock()
	before := dials.Load()
	for range 300 {
		_, err := r.nodes[leader].Query(t.Context(), 1, nil, cluster.ReadOptions{Linearizable: true})
		require.NoError(t, err)
	}
	require.Less(t, dials.Load()-before, int64(100))
	net.heal()
}
