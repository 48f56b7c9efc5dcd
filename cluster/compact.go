package cluster

import (
	"errors"
	"math"
	"path/filepath"
	"time"

	"github.com/hashicorp/raft"
)

// shrinker is a machine that says when it has deleted files, which the last snapshot still links.
type shrinker interface{ Shrunk() <-chan struct{} }

// shrinkRetry is the pause after a snapshot for that has failed.
const shrinkRetry = 10 * time.Second

// tightEvery is how often a node with little space looks for snapshots that keep files alive.
const tightEvery = 2 * time.Second

// snapshotKeeps returns how many bytes of the newest snapshot are tables that the machine has deleted.
func (g *group) snapshotKeeps() (bytes int64) {
	m, ok := g.machine.(tabled)
	snapshots, _ := g.snaps.List()
	if !ok || len(snapshots) == 0 {
		return 0
	}
	live := map[string]bool{}
	for _, path := range m.Tables() {
		live[filepath.Base(path)] = true
	}
	files, _, _ := streamFiles(g.snaps.dataDir(snapshots[0].ID))
	for _, f := range files {
		if filepath.Ext(f.name) == ".sst" && !live[f.name] {
			bytes += f.size
		}
	}
	return bytes
}

// compact takes a snapshot whenever the log has grown by SnapshotBytes or SnapshotEntries, and
// keeps about a quarter of that for followers that lag.
func (g *group) compact() {
	defer g.stopped.Done()
	var shrunk <-chan struct{}
	var again <-chan time.Time
	had := g.raft.LastIndex() // at the start of this LogPeriod
	if s, ok := g.machine.(shrinker); ok {
		shrunk = s.Shrunk()
	}
	for {
		var err error
		select {
		case <-g.stop:
			return
		case <-g.grown:
			err = g.snapshot()
		case <-g.skipped:
			err = g.store(0)
		case <-g.aged:
			err, had = g.removeThrough(had), g.raft.LastIndex()
		case <-g.tight:
			if kept := g.snapshotKeeps(); again == nil && (kept > spareStep || kept > 1<<20 && len(g.node.space.Waits()) > 0) {
				again = time.After(0)
			}
		case <-shrunk:
			again = time.After(0)
		case <-again:
			g.snaps.stale.Store(true)
			if again, err = nil, g.store(wholeLog); err != nil { // as just after a start
				again = time.After(shrinkRetry)
			}
		}
		if err != nil && !errors.Is(err, raft.ErrNothingNewToSnapshot) && !errors.Is(err, raft.ErrRaftShutdown) {
			g.node.log.Warn("snapshot", "group", g.id, "err", err)
		}
	}
}

// snapshot stores the group's state, and removes the part of the log that is no longer needed.
func (g *group) snapshot() error {
	size, entries := g.log.Appended.Load(), g.log.Entries.Load()
	trailing := uint64(entries)
	if keep := g.node.cfg.Tuning.SnapshotBytes / trailingShare; size > keep {
		trailing = uint64(float64(entries) * float64(keep) / float64(size))
	}
	trailing = min(max(trailing, 16), uint64(g.node.cfg.Tuning.SnapshotEntries))
	if g.sending.holdLog() && !g.node.space.low.Load() {
		trailing = math.MaxUint32
	}
	if err := g.store(trailing); err != nil {
		return err
	}
	g.log.Appended.Add(-size)
	g.log.Entries.Add(-entries)
	return nil
}

// store takes a snapshot, and keeps as many entries of the log as trailing says.
func (g *group) store(trailing uint64) error {
	g.storing.Lock()
	defer g.storing.Unlock()
	g.tune(func(rc *raft.ReloadableConfig) { rc.TrailingLogs = trailing })
	start := time.Now()
	if err := g.raft.Snapshot().Error(); err != nil {
		return err
	}
	g.metrics.snapshot(time.Since(start))
	return nil
}
