package cluster_test

import (
	"bytes"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/memberlist"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster"
)

// split cuts gossip between the nodes on one side and all others.
type split struct {
	mu   sync.Mutex
	side map[string]bool // by gossip address
}

func (s *split) set(addrs ...string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.side = map[string]bool{}
	for _, a := range addrs {
		s.side[a] = true
	}
}

func (s *split) cuts(a, b string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.side[a] != s.side[b]
}

// splitTransport is memberlist's own transport, restricted by the split.
type splitTransport struct {
	*memberlist.NetTransport
	own   string
	split *split
}

func (t splitTransport) WriteToAddress(b []byte, to memberlist.Address) (time.Time, error) {
	if t.split.cuts(t.own, to.Addr) {
		return time.Now(), nil
	}
	return t.NetTransport.WriteToAddress(b, to)
}

func (t splitTransport) DialAddressTimeout(to memberlist.Address, within time.Duration) (net.Conn, error) {
	if t.split.cuts(t.own, to.Addr) {
		return nil, errors.New("no route")
	}
	return t.NetTransport.DialAddressTimeout(to, within)
}

// After a partition with two nodes on each side, each side considers the other dead and
// forgets it. They must find each other again anyway.
func TestGossipHealsAfterACut(t *testing.T) {
	t.Parallel()
	r := newRig(t, 4)
	var s split
	s.set()
	r.change = func(c *cluster.Config) {
		c.Tuning.Gossip = func(cfg *memberlist.Config) {
			cfg.GossipToTheDeadTime = time.Second
			own, err := memberlist.NewNetTransport(&memberlist.NetTransportConfig{BindAddrs: []string{cfg.BindAddr}, BindPort: cfg.BindPort, Logger: cfg.Logger})
			require.NoError(t, err)
			cfg.Transport = splitTransport{own, fmt.Sprintf("%s:%d", cfg.BindAddr, cfg.BindPort), &s}
		}
	}
	r.start(r.names...)
	r.ready(r.names...)
	alive := func(at string) (ids []string) {
		for _, m := range r.nodes[at].Members() {
			if m.State == "alive" {
				ids = append(ids, m.ID)
			}
		}
		return ids
	}
	see := func(want ...string) func() bool {
		return func() bool {
			for _, name := range want {
				if !slices.Equal(alive(name), want) {
					return false
				}
			}
			return true
		}
	}
	require.Eventually(t, see(r.names...), 20*time.Second, 20*time.Millisecond)
	s.set(r.gossip["n1"], r.gossip["n2"])
	require.Eventually(t, see("n1", "n2"), 40*time.Second, 20*time.Millisecond)
	require.Eventually(t, see("n3", "n4"), 40*time.Second, 20*time.Millisecond)
	time.Sleep(2 * time.Second) // past the time in which memberlist still contacts dead nodes
	s.set()
	require.Eventually(t, see(r.names...), 40*time.Second, 20*time.Millisecond)
	r.propose("n4", 1, add("a", 1)) // n4 has no replica of the group
	require.Eventually(t, func() bool {
		replies, err := r.nodes["n4"].ProposeAll(t.Context(), 1, [][]byte{add("b", 1), add("c", 1)})
		return err == nil && len(replies) == 2
	}, 20*time.Second, 20*time.Millisecond)
}

// Gossip is answered only to those who have its key.
func TestGossipTakesItsKey(t *testing.T) {
	r := newRig(t, 2)
	keys := map[string][]byte{"n1": bytes.Repeat([]byte{1}, 32), "n2": bytes.Repeat([]byte{2}, 32)}
	r.change = func(c *cluster.Config) { c.Keys.Gossip, c.BootstrapExpect, c.Join = [][]byte{keys[c.NodeID]}, 0, nil }
	r.start("n1", "n2")
	_, err := r.nodes["n2"].JoinPeers([]string{r.gossip["n1"]})
	require.Error(t, err)
	require.Len(t, r.nodes["n1"].Members(), 1)
	r.stop("n2")
	keys["n2"] = keys["n1"]
	r.start("n2")
	_, err = r.nodes["n2"].JoinPeers([]string{r.gossip["n1"]})
	require.NoError(t, err)
	// n1 answers the newcomer first, and adds it afterwards.
	require.Eventually(t, func() bool { return len(r.nodes["n1"].Members()) == 2 }, 20*time.Second, 5*time.Millisecond)
}

func TestShutdownEndsTheWaitForAHangingPeer(t *testing.T) {
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer silent.Close()
	r := newRig(t, 1)
	r.start("n1")
	node, joined := r.nodes["n1"], make(chan error, 1)
	go func() {
		_, err := node.JoinPeers(slices.Repeat([]string{silent.Addr().String()}, 10))
		joined <- err
	}()
	conn, err := silent.Accept()
	require.NoError(t, err)
	defer conn.Close()
	r.stop("n1")
	require.ErrorIs(t, <-joined, cluster.ErrClosed)
}

// Changes of a node's description may come from several goroutines at once. The last one stands.
func TestDescriptionChangesFromSeveralGoroutines(t *testing.T) {
	r := newRig(t, 1)
	r.start("n1")
	node := r.nodes["n1"]
	for round := range 200 {
		drained := round%2 == 0
		var changes sync.WaitGroup
		for range 4 {
			changes.Go(func() { assert.NoError(t, node.AdoptClusterID("c-1")) })
		}
		changes.Go(func() { node.Fitness().Drain(drained) })
		changes.Wait()
		require.Equal(t, drained, node.Members()[0].Drained, "round %d", round)
	}
}
