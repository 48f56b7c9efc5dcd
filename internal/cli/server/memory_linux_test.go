package server

import (
	"fmt"
	"log/slog"
	"runtime/debug"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/clitest"
)

// TestMemoryLimit: the runtime gets four fifths of what there is, unless GOMEMLIMIT says otherwise.
func TestMemoryLimit(t *testing.T) {
	var kilobytes int64
	_, err := fmt.Sscanf(clitest.ReadText(t, "/proc/meminfo"), "MemTotal: %d", &kilobytes)
	require.NoError(t, err)
	require.Greater(t, availableMemory(), int64(100<<20))
	require.LessOrEqual(t, availableMemory(), kilobytes<<10)
	require.Regexp(t, `(?m)^/sys/fs/cgroup/(memory\.max|memory/memory\.limit_in_bytes)$`, strings.Join(cgroupLimitFiles(), "\n"))

	defer debug.SetMemoryLimit(debug.SetMemoryLimit(-1))
	for variable, want := range map[string]int64{"": availableMemory() / 5 * 4, "1TiB": 1 << 40} {
		debug.SetMemoryLimit(1 << 40)
		t.Setenv("GOMEMLIMIT", variable)
		prepareProcess(slog.New(slog.DiscardHandler))
		require.InDelta(t, want, debug.SetMemoryLimit(-1), 10)
	}
	require.Regexp(t, `Max core file size +0 +0 `, clitest.ReadText(t, "/proc/self/limits"))
}
