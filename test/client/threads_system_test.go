//go:build system

package client

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// A node raises the timer slack of the runtime's monitor, but not of the threads that run goroutines. Reading it needs CAP_SYS_NICE.
func TestTimerSlack(t *testing.T) {
	t.Setenv("GOMAXPROCS", "8")
	node := start(t, "dev", "--nodes", "1", "--data-dir", t.TempDir(), "--http", "127.0.0.1:"+strconv.Itoa(freePorts(t, 2)))
	node.await()
	threads, err := os.ReadDir(fmt.Sprintf("/proc/%d/task", node.cmd.Process.Pid))
	require.NoError(t, err)
	raised := 0
	for _, thread := range threads {
		slack, err := os.ReadFile("/proc/" + thread.Name() + "/timerslack_ns")
		require.NoError(t, err)
		if strings.TrimSpace(string(slack)) == "1000000" {
			raised++
		}
	}
	require.GreaterOrEqual(t, raised, 2, "the monitor, and the runtime's template for new threads")
	require.LessOrEqual(t, raised, 4, "besides those, at most a few that were in system calls")
}
