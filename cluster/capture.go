package cluster

import (
	"context"
	"errors"
	"time"

	"github.com/hashicorp/raft"
)

// Capture is the state of a group in a folder of plain files.
type Capture struct {
	Dir     string
	Index   uint64 // of the last entry in it
	Term    uint64
	Applied uint64 // index of the last command in it; 0: unknown
	// Release lets the files go.
	Release func()
}

// wholeLog keeps the log as it is: a node that comes back needs it, not the whole state.
const wholeLog = 1 << 62

// Holds reports whether this node has a replica of a group.
func (n *Node) Holds(id GroupID) bool { return n.group(id) != nil }

// Capture stores the state of this node's replica of a group, which holds everything up to minIndex. Its
// files stay as they are until they are released.
func (n *Node) Capture(ctx context.Context, id GroupID, minIndex uint64) (*Capture, error) {
	g := n.group(id)
	if g == nil || g.halted() != nil || g.arriving.Load() && g.apply.applied.Load() == 0 {
		return nil, ErrNoGroup
	}
	if n.damage.of(id) != "" && len(n.Voters(id)) > 1 { // left to a healthy replica
		return nil, ErrNoGroup
	}
	pause := time.NewTicker(TickInterval)
	defer pause.Stop()
	for {
		err := g.store(wholeLog)
		if err == nil || errors.Is(err, raft.ErrNothingNewToSnapshot) {
			var held *snapshotMeta
			if held, err = g.snaps.hold(); err == nil && held.Index >= minIndex {
				return &Capture{
					Dir: g.snaps.dataDir(held.ID), Index: held.Index, Term: held.Term, Applied: held.MachineIndex,
					Release: func() { g.snaps.release(held.ID) },
				}, nil
			}
			if err == nil {
				g.snaps.release(held.ID)
			}
		}
		if errors.Is(err, raft.ErrRaftShutdown) {
			return nil, ErrClosed
		}
		select { // another snapshot is being taken, or the replica has just started
		case <-pause.C:
		case <-ctx.Done():
			return nil, errors.Join(ErrNotCaughtUp, err)
		}
	}
}
