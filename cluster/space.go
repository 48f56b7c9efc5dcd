package cluster

import (
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"
)

// Disk tracks whether the data folder's disk has room for new writes. If it does not, a
// leader refuses commands that create something new and hands its groups to replicas with
// room: a log or a machine that could not write would end the node, and with it reads. Other
// commands are accepted down to a quarter of the reserve. What remains is for the engine's own
// writes (expiries, the log of other leaders, snapshots).
type Disk struct {
	cfg     *Config
	log     *slog.Logger
	reserve uint64 // bytes to keep free; 0: not watched
	free    atomic.Uint64
	low     atomic.Bool // less than reserve
	out     atomic.Bool // less than reserve / smallShare

	// For background work, see claim.go.
	spare   atomic.Uint64 // as in meta
	mu      sync.Mutex
	claimed uint64
	waits   map[waiter]Wait
}

// Disk returns the disk of the node's data folder.
func (n *Node) Disk() *Disk { return &n.space }

// takes reports whether there is room for commands; grows: some of them create something new.
func (s *Disk) takes(grows bool) bool {
	return !s.low.Load() || !grows && !s.out.Load()
}

// watchSpace checks the disk's free space every spaceInterval.
func (n *Node) watchSpace() {
	defer n.background.Done()
	ticker := time.NewTicker(spaceInterval)
	defer ticker.Stop()
	for {
		select {
		case <-n.ctx.Done():
			return
		case <-ticker.C:
			n.lookAtSpace()
		}
	}
}

// measure asks the disk, if it is watched.
func (s *Disk) measure() (free uint64, known bool) {
	if s.reserve == 0 {
		return 0, false
	}
	usage, err := s.cfg.Tuning.FS.GetDiskUsage(s.cfg.DataDir)
	if err != nil {
		s.log.Debug("how much room the data folder has is not known", "err", err)
	}
	return usage.AvailBytes, err == nil
}

func (n *Node) lookAtSpace() {
	free, known := n.space.measure()
	if !known {
		return // keep the previous state
	}
	n.space.free.Store(free)
	low := free < n.space.reserve
	n.metrics.room(free, low)
	out := free < n.space.reserve/smallShare
	if !n.space.out.Swap(out) && out {
		n.log.Error("the data folder is nearly full: heartbeats and returns are refused, too", "free", free)
	}
	above := excess(free, n.space.reserve)
	if spare := 1 + (above-above%grain(above))/spareStep; n.space.spare.Swap(spare) != spare {
		n.tellMetaWithin(time.Nanosecond)
	}
	switch was := n.space.low.Swap(low); {
	case low && !was:
		n.log.Warn("the data folder has little room: new writes are refused", "free", free, "reserve", n.space.reserve)
		n.tellMeta()
	case was && !low:
		n.log.Info("the data folder has room again: writes are taken", "free", free)
		n.tellMeta()
	}
}

// Space reports how many bytes are free on the data folder's disk, how many must stay free,
// and whether new writes are refused because of that. All are zero if free space is not
// watched.
func (n *Node) Space() (free, reserve uint64, low bool) {
	return n.space.free.Load(), n.space.reserve, n.space.low.Load()
}

// removeLeftovers frees the space of copies that were interrupted. Only releases up to 0.3 made restore-<group>.
func (s *Disk) removeLeftovers() {
	for _, pattern := range []string{"restore-[0-9]*", "snapshots/*/*.tmp"} {
		names, _ := fs.Glob(os.DirFS(s.cfg.DataDir), pattern)
		for _, name := range names {
			if err := os.RemoveAll(filepath.Join(s.cfg.DataDir, name)); err != nil {
				s.log.Warn("remove an interrupted copy", "err", err)
			}
		}
	}
}
