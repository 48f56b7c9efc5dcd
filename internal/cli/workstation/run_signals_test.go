//go:build unix

package workstation

import (
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/clitest"
)

// TestRunForwardsSignals checks those that TestWorkstation does not send.
func TestRunForwardsSignals(t *testing.T) {
	clitest.PlayLicenses(t, clitest.Script{clitest.Checkouts: {granted(1)}, clitest.Returns: {clitest.Receipt}})
	for name, sent := range map[string]syscall.Signal{"USR1": syscall.SIGUSR1, "USR2": syscall.SIGUSR2, "QUIT": syscall.SIGQUIT} {
		program := inBackground(t, "run", "--product", "cad", "--", "sh", "-c", "trap 'exit 9' "+name+"; echo started >&2; for i in $(seq 3000); do sleep 0.02; done")
		program.says(t, "started")
		require.NoError(t, program.Process.Signal(sent))
		require.EqualError(t, program.Wait(), "exit status 9", name)
	}
}
