//go:build system && linux

package slow

import (
	"os/exec"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestSyncsWait(t *testing.T) {
	d, err := NewDisk()
	require.NoError(t, err)
	defer d.Close()
	sync := func() <-chan error {
		cmd, done := exec.Command("sync", t.TempDir()), make(chan error, 1)
		require.NoError(t, d.Start(cmd.Start))
		go func() { done <- cmd.Wait() }()
		return done
	}
	require.NoError(t, <-sync())
	require.Zero(t, d.Delayed())

	resume := d.Pause()
	done := sync()
	require.Eventually(t, func() bool { return d.Delayed() == 1 }, time.Minute, time.Millisecond)
	require.Empty(t, done)
	resume()
	require.NoError(t, <-done)

	const delay = 50 * time.Millisecond
	d.SetDelay(delay)
	began := time.Now()
	require.NoError(t, <-sync())
	require.GreaterOrEqual(t, time.Since(began), delay)
}
