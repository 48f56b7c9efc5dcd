package cluster

import "sync/atomic"

// maxLogHolds is through how many snapshots in a row a leader keeps its whole log for followers.
const maxLogHolds = 8

// transfers tracks the snapshots that a leader sends. A follower goes on with the log where its snapshot ends.
// If that part were gone by then, it would need the next snapshot, and under load never catch up.
type transfers struct {
	running atomic.Int32
	arrived atomic.Bool // one has, since the leader's last snapshot
	holds   int         // only used by holdLog
}

// holdLog reports whether the snapshot that is about to be taken is to leave the log as it is.
func (t *transfers) holdLog() bool {
	running := t.running.Load() > 0 // before arrived, which a transfer sets while it still runs
	if needed := t.arrived.Swap(false) || running; !needed || t.holds == maxLogHolds {
		t.holds = 0
		return false
	}
	t.holds++
	return true
}

// maySend returns an error if a node has no space for a snapshot, or one of its files is damaged.
func (g *group) maySend(to string, r *snapshotReader) error {
	if g.node.damage.of(g.id) != "" {
		return ErrDamaged
	}
	if err := g.offerSnapshot(to, r.size); err != nil {
		return err
	}
	return g.node.damage.noted(g.id, g.node.checkSnapshot(r.store.dataDir(r.id)))
}
