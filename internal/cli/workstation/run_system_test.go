//go:build system && linux

package workstation

import (
	"os"
	"os/exec"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/clitest"
)

// TestRunAsAContainersFirstProcess: the container ends with the program, and its seat is back by then.
func TestRunAsAContainersFirstProcess(t *testing.T) {
	binary, err := os.Executable()
	require.NoError(t, err)
	for script, code := range map[string]int{
		"sleep 600 & exit 3":           3,
		"kill -INT $$":                 130,
		"kill -TERM 1; exec sleep 600": 143,
		"trap 'exit 4' USR1; kill -USR1 1; sleep 600 & wait": 4,
		// An orphan can be signaled until it is reaped.
		"orphan=$(true & echo $!); for i in $(seq 6000); do kill -0 $orphan || exit 5; sleep 0.01; done": 5,
	} {
		for _, flag := range []string{"--return-at-exit=false", "--return-at-exit"} {
			s := clitest.PlayLicenses(t, clitest.Script{clitest.Checkouts: {granted(1)}, clitest.Returns: {clitest.Receipt}})
			run := exec.CommandContext(t.Context(), binary, "run", "--product", "cad", flag, "sh", "-c", script)
			run.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWPID, Setsid: true}
			said, _ := run.CombinedOutput()
			require.Equal(t, code, run.ProcessState.ExitCode(), "%s: %s", script, said)
			require.Equal(t, []string{clitest.Returns + ` {"lease_id":"lease-1"}`}, s.Changed()[1:], script)
		}
	}
}
