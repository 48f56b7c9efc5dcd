//go:build amd64 || arm64

package workstation

import (
	"os"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/clitest"
)

func TestASignalEndsAWaitForTheSettings(t *testing.T) {
	clitest.PlayLicenses(t, clitest.Script{})
	for _, flag := range []string{"--return-at-exit=false", "--return-at-exit"} {
		fifo := t.TempDir() + "/ca.pem"
		require.NoError(t, syscall.Mkfifo(fifo, 0o600))
		run := inBackground(t, "run", "--product", "cad", "--ca-file", fifo, flag, "true")
		writer, err := os.OpenFile(fifo, os.O_WRONLY, 0) // once run reads
		require.NoError(t, err)
		release := time.AfterFunc(time.Minute, func() { _ = writer.Close() })
		require.NoError(t, run.Process.Signal(syscall.SIGTERM))
		require.EqualError(t, run.Wait(), "signal: terminated")
		require.True(t, release.Stop())
		require.NoError(t, writer.Close())
	}
}

// TestASignalEndsAWaitForASeat, unless it would leave a program alone.
func TestASignalEndsAWaitForASeat(t *testing.T) {
	clitest.PlayLicenses(t, clitest.Script{clitest.Checkouts: {`202 {"ticket_id":"t","place":1}`}})
	for _, flag := range []string{"--return-at-exit=false", "--return-at-exit"} {
		for _, ending := range []syscall.Signal{syscall.SIGTERM, syscall.SIGABRT, syscall.SIGXCPU, 40} {
			run := inBackground(t, "run", "--product", "cad", "--wait", "1h", flag, "echo", "started")
			run.says(t, "place 1")
			require.NoError(t, run.Process.Signal(syscall.SIGWINCH))
			require.NoError(t, run.Process.Signal(ending))
			require.EqualError(t, run.Wait(), "signal: "+ending.String(), "and no core")
			require.Regexp(t, "queue\ncloudlicenses: stopped by "+ending.String()+"\n$", run.stderr.String())
			require.Empty(t, run.stdout.String())
		}
	}
}
