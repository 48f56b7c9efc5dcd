//go:build plant

package tenant_test

import (
	"os"
	"os/exec"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/testing/plant"
)

// TestPlantedBugsAreCaught runs the checks of this package in a process with a
// bug planted: each of them must fail, and pass without it.
//
//	go test -tags plant -run Planted ./fsm/...
func TestPlantedBugsAreCaught(t *testing.T) {
	passes := map[string]bool{}
	for _, c := range []struct{ bug, check, says string }{
		{plant.TornCut, "TestCrashAnywhere", "disk at|log below is gone"},
		{plant.TornCut, "TestTornCutWouldChargeTwice", "charged"},
		{plant.NoDedup, "TestFrozenLogs", "a released format must not change"},
		{plant.NoDedup, "TestRepeatedRequestChangesNothing", "Replayed"},
		{plant.NoDedup, "TestSessions", "replayed"},
		{plant.LateRevocation, "TestSessions", "key_revoked"},
		{plant.LocalExpiry, "TestExpiryNeverByOwnClock", "overage_max_exceeded"},
	} {
		t.Run(c.bug+" by "+c.check, func(t *testing.T) {
			if !passes[c.check] {
				out, err := checkWith("", c.check)
				require.NoError(t, err, out)
				passes[c.check] = true
			}
			out, err := checkWith(c.bug, c.check)
			require.Error(t, err, "%s did not notice %s", c.check, c.bug)
			require.Regexp(t, c.says, out)
		})
	}
}

func checkWith(bug, check string) (string, error) {
	cmd := exec.Command(os.Args[0], "-test.run=^"+check+"$", "-test.v", "-test.failfast", "-rapid.nofailfile", "-rapid.shrinktime=1ms")
	cmd.Env = append(os.Environ(), "CLOUDLICENSES_PLANT="+bug)
	out, err := cmd.CombinedOutput()
	return string(out), err
}
