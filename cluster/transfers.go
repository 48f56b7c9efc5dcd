package cluster

import (
	"io"
	"sync/atomic"

	"github.com/hashicorp/raft"
)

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

// InstallSnapshot implements raft.Transport.
func (t *patientTransport) InstallSnapshot(id raft.ServerID, target raft.ServerAddress, args *raft.InstallSnapshotRequest, resp *raft.InstallSnapshotResponse, data io.Reader) error {
	if needless, err := t.overtookSnapshot(id, target, args); needless || err != nil {
		*resp = raft.InstallSnapshotResponse{Term: args.Term, Success: needless}
		return err
	}
	t.transfers.running.Add(1)
	defer t.transfers.running.Add(-1)
	if r, ok := data.(*snapshotReader); ok {
		if err := t.maySend(string(id), r); err != nil {
			return err
		}
	}
	err := t.cappedTransport.InstallSnapshot(id, target, args, resp, data)
	if err == nil && resp.Success {
		t.transfers.arrived.Store(true)
	}
	return err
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
