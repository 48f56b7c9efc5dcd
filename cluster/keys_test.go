package cluster_test

import (
	"bytes"
	"context"
	"fmt"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster"
)

// TestKeysAreReplaced: node by node, the new join token and gossip key are accepted, then used, then alone.
func TestKeysAreReplaced(t *testing.T) {
	t.Parallel()
	keys := func(names ...string) (k cluster.Keys) {
		for _, name := range names {
			k.JoinTokens = append(k.JoinTokens, name)
			k.Gossip = append(k.Gossip, bytes.Repeat([]byte(name[:1]), 32))
		}
		return k
	}
	r := newRig(t, 3)
	r.change = func(c *cluster.Config) { c.Keys = keys("old") }
	r.start(r.names...)
	r.ready(r.names...)
	require.ErrorContains(t, r.nodes["n1"].UseKeys(keys("new")), "the join token in use")
	require.ErrorContains(t, r.nodes["n1"].UseKeys(keys("new")), "the gossip key in use")

	for i, step := range []cluster.Keys{keys("old", "new"), keys("new", "old"), keys("new")} {
		for _, name := range r.names {
			require.NoError(t, r.nodes[name].UseKeys(step))
			r.propose(name, 1, add(fmt.Sprintf("%s-%d", name, i), 1))
		}
	}
	r.stop("n3") // its connections are made anew
	r.change = func(c *cluster.Config) { c.Keys = keys("new") }
	r.start("n3")
	r.ready("n3")
	require.Equal(t, int64(10), r.propose("n3", 1, add("last", 1)))
	require.EventuallyWithT(t, func(c *assert.CollectT) { // gossip may be slower than the log
		for _, m := range r.nodes["n1"].Members() {
			assert.Equal(c, "alive", m.State, m.ID)
		}
	}, time.Minute, 10*time.Millisecond)

	cfg := r.config("n1")
	cfg.NodeID, cfg.DataDir, cfg.BootstrapExpect = "n4", filepath.Join(t.TempDir(), "n4"), 0
	cfg.RaftAddr, cfg.GossipAddr = freeAddr(t), freeAddr(t)
	cfg.Keys.JoinTokens = []string{"old"}
	refused := make(chan error, 1)
	cfg.Fatal = func(err error) { refused <- err }
	n, err := cluster.Start(cfg)
	require.NoError(t, err)
	defer func() { require.NoError(t, n.Shutdown(context.Background())) }()
	select {
	case err := <-refused:
		require.ErrorContains(t, err, "the join token is not the cluster's")
	case <-time.After(time.Minute):
		t.Fatal("the old join token is still accepted")
	}
	cfg.Keys = keys("old")
	cfg.NodeID, cfg.DataDir, cfg.RaftAddr, cfg.GossipAddr = "n5", filepath.Join(t.TempDir(), "n5"), freeAddr(t), freeAddr(t)
	stranger, err := cluster.Start(cfg)
	require.NoError(t, err)
	defer func() { require.NoError(t, stranger.Shutdown(context.Background())) }()
	_, err = stranger.JoinPeers([]string{r.gossip["n1"]})
	require.Error(t, err, "the old gossip key")
}
