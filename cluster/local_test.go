package cluster_test

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster"
)

func TestElectNeedsNoTimeout(t *testing.T) {
	t.Parallel()
	r := newRig(t, 3)
	r.tuning.ElectionTimeout = time.Hour
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	for _, restarted := range []bool{false, true} {
		r.start(r.names...)
		nodes := []*cluster.Node{r.nodes["n1"], r.nodes["n2"], r.nodes["n3"]}
		cluster.Elect(ctx, nodes)
		r.ready(r.names...)
		leaders := []string{r.leader(0), r.leader(1), r.leader(2)}
		if !restarted { // later the longest log decides
			require.Equal(t, r.names, leaders)
		}
		for i, n := range nodes {
			n.SkipHandover()
			r.stop(r.names[i])
		}
	}
}
