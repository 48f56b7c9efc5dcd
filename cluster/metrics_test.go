package cluster_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster"
)

// TestMetrics checks what a node that leads reports of its work and of its disk.
func TestMetrics(t *testing.T) {
	r := newRig(t, 1)
	registry := prometheus.NewRegistry()
	r.change = func(c *cluster.Config) { c.Metrics, c.MinFreeDisk = registry, 1 }
	r.start("n1")
	r.ready("n1")
	const commands = 60 // more than are between two snapshots
	for i := range commands {
		r.propose("n1", 1, add(fmt.Sprint(i), 1))
	}
	require.Eventually(t, func() bool { return cluster.Gathered(registry)["snapshot_seconds 1"] > 0 }, 10*time.Second, 10*time.Millisecond)
	got := cluster.Gathered(registry)
	for name, least := range map[string]float64{
		"commands_total 1": commands, "log_entries_total 1": 2, "log_write_seconds": 2, "tick_late_seconds": 1, "disk_free_bytes": 1 << 10,
	} {
		require.GreaterOrEqual(t, got[name], least, "%s of %v", name, got)
	}
	require.LessOrEqual(t, got["log_entries_total 1"], got["commands_total 1"])
	require.Less(t, got["commands_total 2"], float64(commands), "each group counts its own")
	for name, want := range map[string]float64{"elections_won_total 1": 1, "leads 0": 1, "leads 1": 1, "leads 2": 1, "storage_full": 0} {
		require.Contains(t, got, name)
		require.Equal(t, want, got[name], name)
	}
}
