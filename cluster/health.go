package cluster

import (
	"context"
	"errors"
	"fmt"
	"time"
)

var errNoneLed = errors.New("no license group has a leader that this node reaches")

// CheckRoutes returns why clients should use another node; nil: their commands get to the leaders.
// A group that has no leader at all does not count against this node while another group has one,
// since no node could serve its tenants. The error is ErrStorageFull if all leaders are short of
// disk space. Other nodes are asked only while a leader is missing or out of reach.
func (n *Node) CheckRoutes() error {
	led, roomy, doubtful := false, false, false
	for id := range n.Placement() {
		leader := n.LeaderOf(id)
		if leader == "" || n.outOfReach(leader) {
			doubtful = true
			continue
		}
		led, roomy = true, roomy || !n.shortOfSpace(leader)
	}
	if !led || n.guard.undecided() {
		return errNoneLed
	}
	if doubtful {
		if _, err, _ := n.checking.Do("", func() (any, error) { return nil, n.findCutRoute(n.ctx) }); err != nil {
			return err
		}
	}
	if !roomy {
		return fmt.Errorf("every leader refuses checkouts: its %w", ErrStorageFull)
	}
	return nil
}

// findCutRoute returns an error if a license group has a leader that this node can't forward to.
func (n *Node) findCutRoute(ctx context.Context) error {
	for _, g := range n.Groups(ctx) {
		if g.ID != 0 && g.Leader != "" && n.outOfReach(g.Leader) {
			return fmt.Errorf("this node can't forward requests to %s, which leads group %d", g.Leader, g.ID)
		}
	}
	return nil
}

// outOfReach reports whether calls to a node have failed for so long that its followers would
// have given it up, too, if it were down.
func (n *Node) outOfReach(node string) bool {
	p := n.peerByID(node)
	return p != nil && p.failingFor() > leaderPatience*n.cfg.Tuning.ElectionTimeout
}

func (n *Node) shortOfSpace(node string) bool {
	if node == n.cfg.NodeID {
		return n.space.low.Load()
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	m := n.members[node]
	return m != nil && m.meta.Low
}

// CatchingUp returns the groups whose replicas here have been behind their leaders ever since this
// node started. Until there are none, stopping another node can stop those groups.
func (n *Node) CatchingUp() (groups []GroupID) {
	for _, g := range n.localGroups() {
		if g.behind() && !g.arriving.Load() && g.stays() && g.fresh.stalenessMillis(time.Now(), g.apply.applied.Load()) < 0 {
			groups = append(groups, g.id)
		}
	}
	return groups
}

// behind reports whether a replica that has a leader has lacked committed entries for maxLag, or
// since its start.
func (g *group) behind() bool {
	if g.halted() != nil || g.isLeader() || g.node.LeaderOf(g.id) == "" {
		return false
	}
	stale := g.fresh.stalenessMillis(time.Now(), g.apply.applied.Load())
	return (stale < 0 || stale > maxLag.Milliseconds()) && g.fresh.pending()
}
