package admin

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster"
)

// TestWhyLeaderless: which replicas a group lacks, and what became of their nodes.
func TestWhyLeaderless(t *testing.T) {
	states := map[string]string{"n1": "alive", "n2": "left", "n4": "failed"}
	for silent, want := range map[string]string{
		"":      "3 of 3 replicas answer, and none leads yet (where that lasts, compare their clocks)",
		"n2":    "2 of 3 replicas answer, and none leads yet (where that lasts, compare their clocks)",
		"n2 n3": "it has 1 of 3 replicas and needs 2; n2 was stopped; n3 has not been seen since this node started",
		"n1 n4": "it has 1 of 3 replicas and needs 2; n1 runs, but its replica does not answer (it is still starting, or: an empty data folder, a certificate, the network; see its log); n4 is failed",
	} {
		var replicas []cluster.ReplicaStatus
		for node := range strings.FieldsSeq(silent) {
			replicas = append(replicas, cluster.ReplicaStatus{Node: node, Role: roleUnknown})
		}
		for len(replicas) < 3 {
			replicas = append(replicas, cluster.ReplicaStatus{Node: "other", Role: "follower"})
		}
		require.Equal(t, want, whyLeaderless(replicas, states))
	}
}
