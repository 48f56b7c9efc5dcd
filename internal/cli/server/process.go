package server

import (
	"log/slog"
	"os"
	"runtime/debug"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
)

// memoryShare is the part of the machine's (or cgroup's) memory that the Go runtime may use
// before it collects garbage more aggressively. The rest is for Pebble and the page cache.
const memoryShare = 0.8

// prepareProcess sets a memory limit, unless GOMEMLIMIT does, and disables core dumps, which
// would write keys and users to disk.
func prepareProcess(logger *slog.Logger) {
	if err := cmdutil.DisableCoreDumps(); err != nil {
		logger.Warn("core dumps stay on", "error", err)
	}
	total := availableMemory()
	preferHugePages(total)
	if os.Getenv("GOMEMLIMIT") == "" && total > 0 {
		limit := int64(float64(total) * memoryShare)
		debug.SetMemoryLimit(limit)
		logger.Debug("memory limit set", "bytes", limit)
	}
}
