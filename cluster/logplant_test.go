//go:build plant

package cluster

import (
	"os"
	"os/exec"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/testing/plant"
)

// TestPlantedTrustedTailIsCaught runs the test of restarts after a failed write-back in a
// process with the bug planted: it must fail, and for the reason that the bug causes.
func TestPlantedTrustedTailIsCaught(t *testing.T) {
	run := func(bug string) (string, error) {
		cmd := exec.Command(os.Args[0], "-test.run=^TestRestartAfterAFailedWriteBack$", "-test.v")
		cmd.Env = append(os.Environ(), "CLOUDLICENSES_PLANT="+bug)
		out, err := cmd.CombinedOutput()
		return string(out), err
	}
	out, err := run("")
	require.NoError(t, err, out)
	out, err = run(plant.TrustedTail)
	require.Error(t, err, "a log that its disk lacks went unnoticed")
	require.Regexp(t, "was on disk before", out)
}
