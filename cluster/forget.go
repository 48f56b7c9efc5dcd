package cluster

import (
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/raft"
)

// purger is a machine that can rewrite its files without what has been deleted or replaced.
type purger interface{ Purge() error }

// Forget removes everything older than the state at an index from this node's replica of a group: what the
// machine has deleted or replaced, earlier snapshots, and the log up to the index. The machine must have
// applied the index. It returns ErrNotCaughtUp if that has to wait for the group's next entry.
func (n *Node) Forget(id GroupID, index uint64) error {
	g := n.group(id)
	if g == nil {
		return ErrNoGroup
	}
	if p, ok := g.machine.(purger); ok {
		if err := p.Purge(); err != nil {
			return fmt.Errorf("group %d: %w", id, err)
		}
	}
	err := g.store(g.raft.LastIndex() - index)
	if errors.Is(err, raft.ErrNothingNewToSnapshot) { // it has just been started
		return ErrNotCaughtUp
	}
	if err != nil {
		return fmt.Errorf("group %d: %w", id, err)
	}
	return nil
}

// Entries have personal data, and a quiet group would keep them for years. An entry is removed within two logPeriods,
// and the file that had it within another.
const logPeriod = 6 * time.Hour

func (n *Node) ageLogs() {
	defer n.background.Done()
	ticker := time.NewTicker(n.cfg.Tuning.LogPeriod)
	defer ticker.Stop()
	for {
		select {
		case <-n.ctx.Done():
			return
		case <-ticker.C:
		}
		n.logs.Renew()
		for _, g := range n.localGroups() {
			poke(g.aged)
		}
	}
}

// removeThrough removes the log up to an index, unless a node is copying the state.
func (g *group) removeThrough(index uint64) error {
	if first, _ := g.log.FirstIndex(); first == 0 || first > index || g.sending.running.Load() > 0 {
		return nil
	}
	err := g.store(max(g.raft.LastIndex(), index) - index)
	if !errors.Is(err, raft.ErrNothingNewToSnapshot) {
		return err
	}
	// Nothing was applied since the node's start, and then Raft removes nothing.
	g.storing.Lock()
	defer g.storing.Unlock()
	snapshots, err := g.snaps.List()
	if err != nil || len(snapshots) == 0 {
		return err
	}
	return g.log.DeleteRange(0, min(index, snapshots[0].Index))
}
