package server

import (
	"log/slog"
	"os"
	"runtime/debug"
	"sync"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
)

// memoryShare is the part of the machine's (or cgroup's) memory that the Go runtime may use
// before it collects garbage more aggressively. The rest is for Pebble and the page cache.
const memoryShare = 0.8

// tuned is for processes that start several nodes.
var tuned sync.Once

// prepareProcess tunes the runtime, as far as GOMEMLIMIT and GOGC don't, and disables core dumps, which
// would write keys and users to disk.
func prepareProcess(logger *slog.Logger) {
	if err := cmdutil.DisableCoreDumps(); err != nil {
		logger.Warn("core dumps stay on", "error", err)
	}
	total := availableMemory()
	tuned.Do(func() {
		relaxSysmon()
		if preferHugePages(min(total, debug.SetMemoryLimit(-1))); os.Getenv("GOGC") == "" {
			paceCollector(100)
		}
	})
	if os.Getenv("GOMEMLIMIT") == "" && total > 0 {
		limit := int64(float64(total) * memoryShare)
		debug.SetMemoryLimit(limit)
		logger.Debug("memory limit set", "bytes", limit)
	}
}
