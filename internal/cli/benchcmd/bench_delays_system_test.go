//go:build system && linux

package benchcmd

import (
	"encoding/json"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/bench"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/slow"
)

func TestBenchDelaysTheSyncsOfEverySystem(t *testing.T) {
	const sync = 10 * time.Millisecond
	args := strings.Fields("bench --scenario hot --callers 2 --groups 1 --floor --rounds 1 --duration 200ms --warmup 0s -o json --sync " + sync.String())
	out, err := exec.Command(os.Args[0], args...).Output()
	require.NoError(t, err)
	var report bench.Report
	require.NoError(t, json.Unmarshal(out, &report))
	require.Equal(t, slow.Delays{Sync: sync}, report.Delays)
	require.Len(t, report.Results, 3, "the cluster, the floor, and the floor's lone caller")
	for _, r := range report.Results {
		require.GreaterOrEqual(t, r.Latency.P50, 0.99*float64(sync.Microseconds()), r.Name())
	}
	require.Positive(t, report.Ratios[0].Limits)
}
