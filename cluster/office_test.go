package cluster_test

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// Voters that hear their leader but answer slowly, as on a machine short of CPU time, don't
// cost it its leadership: an election would add to the load.
func TestLateAnswersCostNoOffice(t *testing.T) {
	t.Parallel()
	r := newRig(t, 3)
	net := newNetwork()
	net.between(r)
	r.candidate = "n1"
	r.start(r.names...)
	r.ready(r.names...)
	leader := r.leader(1)
	r.propose(leader, 1, add("before", 1))
	const late = steadyTimeout + 250*time.Millisecond
	for start := time.Now(); time.Since(start) < 10*time.Second; time.Sleep(10 * time.Millisecond) {
		net.mu.Lock()
		for _, name := range r.names {
			if name != leader {
				net.late[[2]string{name, leader}] = min(time.Since(start), late)
			}
		}
		net.mu.Unlock()
		require.True(t, r.nodes[leader].Leads(1), "after %s", time.Since(start))
	}
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	_, err := r.nodes[leader].Propose(ctx, 1, add("meanwhile", 1))
	require.NoError(t, err)
	net.heal()
}
