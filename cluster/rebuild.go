package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// A rebuild replaces a replica with a copy of its leader's. The leader checks its own files and takes the replica's vote. Only then does
// the node delete the replica and open an empty one, which is promoted like any learner. A crash leaves the old replica or the empty one.

// Rebuild is the outcome of an attempt to rebuild a replica. If it is empty, the copy has begun.
type Rebuild struct {
	// WaitsFor is what has to happen before another attempt can succeed.
	WaitsFor string `json:"waits_for,omitempty"`
	// Refused says why the group can't do without the replica.
	Refused string `json:"refused,omitempty"`
}

var awaitsLeader = Rebuild{WaitsFor: "a healthy replica on another node to lead"}

// Rebuild makes one attempt to rebuild a node's replica of a group. The error is ErrNoGroup if there is none.
func (n *Node) Rebuild(ctx context.Context, node string, id GroupID) (r Rebuild, err error) {
	if node == n.cfg.NodeID {
		return n.rebuild(ctx, id)
	}
	p := n.alivePeers()[node]
	if p == nil {
		return Rebuild{Refused: node + " doesn't run: start it first"}, nil
	}
	return rebuildOf(p.call(ctx, methodRebuild, id))
}

// rebuildOf decodes another node's answer.
func rebuildOf(reply []byte, failure error) (r Rebuild, err error) {
	switch {
	case errors.Is(failure, errUnsent), errors.Is(failure, ErrOutcomeUnknown):
		return Rebuild{WaitsFor: "the nodes to reach each other"}, nil
	case failure != nil:
		return r, failure
	}
	err = Unmarshal(reply, &r)
	return r, err
}

func answerRebuild(r Rebuild, err error) ([]byte, error) {
	if err != nil {
		return nil, err
	}
	return Marshal(r)
}

func (n *Node) rebuild(ctx context.Context, id GroupID) (Rebuild, error) {
	if !n.changing.TryLock() {
		return Rebuild{WaitsFor: "another change of the node's replicas"}, nil
	}
	defer n.changing.Unlock()
	g := n.group(id)
	switch {
	case n.ending.Load():
		return Rebuild{}, ErrClosed
	case g == nil && n.damage.of(id) == "":
		return Rebuild{}, ErrNoGroup
	}
	if r := spares(n.cfg.NodeID, n.Voters(id), replicasOf(n.askStatus(ctx), id)); r != (Rebuild{}) {
		return r, nil
	}
	if g != nil && g.raft.State() == raft.Leader {
		g.yielded.Store(new(time.Now()))
		return awaitsLeader, nil
	}
	leader := n.peerByID(n.LeaderOf(id))
	if leader == nil {
		return awaitsLeader, nil
	}
	demoted := func() (Rebuild, error) {
		reply, err := leader.call(ctx, methodDemote, id, []byte(n.cfg.NodeID))
		if errors.Is(err, ErrNoGroup) {
			return awaitsLeader, nil
		}
		return rebuildOf(reply, err)
	}
	r, err := demoted()
	if err != nil || r != (Rebuild{}) {
		return r, err
	}
	if g != nil {
		if err := n.closeGroup(g); err != nil {
			n.log.Warn("close a replica for its rebuild", "group", id, "err", err)
		}
		r, err = demoted() // until it was closed, the leader could have promoted it again
	}
	if failed := n.reopen(id, err == nil && r == Rebuild{}); failed != nil {
		n.fail(fmt.Errorf("rebuild the replica of group %d: %w", id, failed))
		return r, failed
	}
	return r, err
}

// yields reports whether a rebuild needs another replica to lead. That outlasts the handover, or a slow successor would hand the group back.
func (g *group) yields() bool {
	at := g.yielded.Load()
	return at != nil && time.Since(*at) < roomPause
}

// reopen opens a closed replica again, as it was or empty.
func (n *Node) reopen(id GroupID, empty bool) error {
	if empty {
		n.log.Warn("deleting a replica to rebuild it", "group", id)
		if err := n.remove(id); err != nil {
			return err
		}
	}
	return n.host(id, nil, true)
}

// spares says whether a group can do without a node's replica, from what its replicas say: another one must be healthy, most of the other
// voters must work, and none may be waiting for its vote.
func spares(node string, placed []string, replicas map[string]ownStatus) Rebuild {
	var best ownStatus
	for _, r := range replicas {
		if knowsBetter(r, best) {
			best = r
		}
	}
	var voters, working, healthy int
	var learner string
	for other, votes := range best.Servers {
		r, answers := replicas[other]
		works := answers && r.Halt == nil
		switch {
		case other == node:
		case votes:
			if voters++; works {
				working++
			}
			if works && r.Damage == "" {
				healthy++
			}
		case slices.Contains(placed, other): // also if it is away: two empty replicas could elect a leader that lacks entries
			learner = other
		}
	}
	switch {
	case healthy == 0:
		return Rebuild{Refused: "no other replica is there and healthy: see 'cluster status'"}
	case working <= voters/2:
		return Rebuild{Refused: "the group would lose its majority: start the nodes that are missing first"}
	case learner != "" && best.Servers[node]:
		return Rebuild{WaitsFor: learner + " to catch up"}
	}
	return Rebuild{}
}

// source is a leader's part in rebuilds.
type source struct {
	// changing is held while a vote is given or taken, and guards the other fields.
	changing sync.Mutex
	checking chan checkResult // nil: no check is under way
	checked  time.Time        // when all files were found whole
	demoted  time.Time
}

// checkResult is the end of a check.
type checkResult struct {
	err error
	at  time.Time
}

const (
	// checkLife is how long a check of the leader's files counts.
	checkLife = time.Minute
	// demotedRest leaves a node the time to close its replica before that is promoted again.
	demotedRest = time.Second
)

// demote takes a replica's vote, if this node leads the group and can replace it.
func (g *group) demote(ctx context.Context, node string) (Rebuild, error) {
	s := &g.source
	if !g.isLeader() || g.node.damage.of(g.id) != "" {
		return awaitsLeader, nil
	}
	if !s.changing.TryLock() {
		return Rebuild{WaitsFor: "another change of the group's replicas"}, nil
	}
	defer s.changing.Unlock()
	if r := g.checkAsSource(); r != (Rebuild{}) {
		return r, nil
	}
	if r := spares(node, g.node.Voters(g.id), replicasOf(g.node.askStatus(ctx), g.id)); r != (Rebuild{}) {
		return r, nil
	}
	if g.raft.DemoteVoter(raft.ServerID(node), 0, callTimeout).Error() != nil {
		return awaitsLeader, nil
	}
	s.demoted, s.checked = time.Now(), time.Now() // the node asks once more
	return Rebuild{}, nil
}

// checkAsSource checks all files at full speed. That may take longer than a request, so it goes on between attempts.
func (g *group) checkAsSource() Rebuild {
	s := &g.source
	if time.Since(s.checked) < checkLife {
		return Rebuild{}
	}
	if s.checking == nil {
		s.checking = make(chan checkResult, 1)
		atOnce := func(int64) time.Duration { return 0 }
		go func(done chan<- checkResult) { done <- checkResult{g.checkFiles(atOnce), time.Now()} }(s.checking)
	}
	select {
	case v := <-s.checking:
		switch s.checking = nil; {
		case errors.Is(v.err, ErrDamaged), errors.Is(v.err, ErrClosed):
			return awaitsLeader
		case v.err != nil:
			return Rebuild{Refused: g.node.cfg.NodeID + " can't check its files: " + v.err.Error()}
		}
		s.checked = v.at
		return g.checkAsSource()
	case <-time.After(time.Second):
		return Rebuild{WaitsFor: g.node.cfg.NodeID + " to check its files"}
	}
}
