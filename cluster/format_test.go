package cluster_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster"
)

// A cluster may use a format once every node knows it, unless one holds it back. From then on a
// node that does not know it is refused.
func TestFormatsOfARollingUpgrade(t *testing.T) {
	t.Parallel()
	r := newRig(t, 3)
	known := map[string]uint8{"n1": 2, "n2": 2, "n3": 1}
	r.change = func(cfg *cluster.Config) { cfg.Format = known[cfg.NodeID] }
	r.start(r.names...)
	r.ready(r.names...)
	common := func(want uint8, names ...string) {
		t.Helper()
		for _, name := range names {
			require.Eventually(t, func() bool { return r.nodes[name].CommonFormat() == want }, 20*time.Second, 10*time.Millisecond, name)
		}
	}
	common(1, "n1", "n2", "n3")
	require.Equal(t, uint8(1), r.nodes["n1"].PresentFormat())

	r.stop("n3")
	require.Equal(t, uint8(1), r.nodes["n1"].CommonFormat(), "n3 may come back as it was")
	require.Eventually(t, func() bool { return r.nodes["n1"].PresentFormat() == 2 }, 20*time.Second, 10*time.Millisecond)
	known["n3"] = 2
	r.start("n3")
	common(2, "n1", "n2", "n3")

	r.stop("n3")
	common(1, "n1", "n2")
	r.start("n3")
	common(2, "n1", "n2", "n3")

	require.NoError(t, r.nodes["n2"].HoldFormat(true))
	common(1, "n1", "n2", "n3")
	r.stop("n2")
	r.start("n2")
	common(1, "n1", "n2", "n3")
	require.Equal(t, uint8(2), r.nodes["n1"].PresentFormat())
	require.NoError(t, r.nodes["n2"].HoldFormat(false))
	common(2, "n1", "n2", "n3")

	r.propose("n1", 0, []byte("format 2"))
	for _, name := range r.names {
		require.Eventually(t, func() bool { return r.nodes[name].Format() == 2 }, 20*time.Second, 10*time.Millisecond)
	}
	r.stop("n3")
	known["n3"] = 1
	r.start("n3")
	require.Eventually(t, func() bool {
		r.mu.Lock()
		defer r.mu.Unlock()
		return r.fatal["n3"] != nil
	}, 20*time.Second, 10*time.Millisecond)
	require.ErrorContains(t, r.fatal["n3"], "the cluster uses format 2, and this release knows formats up to 1")
}
