package server

import (
	"runtime"
	"runtime/debug"
	"runtime/metrics"
)

// By default Go lets a heap grow to twice what is live before it collects. Most of a large node's heap is leases that stay for hours,
// so there it may grow by headroom, but by leastPercent at least.
const (
	headroom     = 160 << 20
	leastPercent = 30
)

func gcPercent(live uint64) int {
	const step = 10 // each change stops the process for a moment
	return int(min(max(100*headroom/max(1, live), leastPercent), 100)) / step * step
}

// paceCollector sets the collector's percentage after each collection. was is the present one.
func paceCollector(was int) {
	runtime.AddCleanup(new([64]byte), func(percent int) {
		live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
		metrics.Read(live)
		if now := gcPercent(live[0].Value.Uint64()); now != percent {
			percent = now
			debug.SetGCPercent(percent)
		}
		paceCollector(percent)
	}, was)
}
