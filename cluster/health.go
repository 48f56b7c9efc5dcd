package cluster

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync/atomic"
	"time"
)

var errNoneLed = errors.New("no license group has a leader that this node reaches")

// ErrDisksPaused is the error of CheckRoutes during a long pause of all disks.
var ErrDisksPaused = errors.New("this node's disk doesn't answer, and neither do those of the nodes that could take over")

// CheckRoutes returns why clients should use another node; nil: their commands get to the leaders.
// A group that has no leader, or is stalled, does not count against this node while another serves,
// since no node could serve its tenants. The error is ErrStorageFull if all leaders are short of
// disk space. Other nodes are asked only while a leader is missing or out of reach.
func (n *Node) CheckRoutes() error {
	if disk := &n.fit.disk; disk.waiting() > longPause && !disk.stuck() { // a stuck one forwards to leaders that can write
		return ErrDisksPaused
	}
	led, roomy, doubtful := false, false, false
	none := errNoneLed
	for id := range n.Placement() {
		leader := n.LeaderOf(id)
		if leader == "" || n.outOfReach(leader) {
			doubtful = true
			continue
		}
		if g := n.group(id); g != nil && g.leaderStall.lasts.Load() {
			none = fmt.Errorf("group %d has been applying one log entry for more than %s", id, maxApply)
			continue
		}
		led, roomy = true, roomy || !n.shortOfSpace(leader)
	}
	if clock := n.fit.Clock(); !led || clock.Tied && clock.Off {
		return none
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

// findCutRoute returns an error if a license group has a leader that this node can't forward to. A
// leader in another region does not count: a bad link to it would make this whole region unhealthy.
func (n *Node) findCutRoute(ctx context.Context) error {
	answers := n.askStatus(ctx)
	for _, g := range n.mergeStatus(answers) {
		if g.ID == 0 || g.Leader == "" || g.Leader == n.cfg.NodeID || n.metaOf(g.Leader).Region != n.Region() {
			continue
		}
		unheard := n.LeaderOf(g.ID) == "" && replicasOf(answers, g.ID)[g.Leader].Leader == g.Leader
		if unheard || n.outOfReach(g.Leader) {
			return fmt.Errorf("this node can't forward requests to %s, which leads group %d", g.Leader, g.ID)
		}
	}
	return nil
}

// outOfReach reports whether calls to a node have failed for so long that its followers would
// have given it up, too, if it were down.
func (n *Node) outOfReach(node string) bool {
	p := n.peerByID(node)
	return p != nil && p.failingFor() > leaderStretch*max(n.cfg.Tuning.ElectionTimeout, n.starved.timeout())
}

// Unreached returns the last error in calling a node that runs, as far as gossip knows; nil: all of them answer. It
// prefers the directory's leader, without which a node can't start.
func (n *Node) Unreached() error {
	peers := n.alivePeers()
	for _, id := range append([]string{n.LeaderOf(0)}, slices.Sorted(maps.Keys(peers))...) {
		if p := peers[id]; p != nil && p.failingSince.Load() != nil {
			return fmt.Errorf("this node can't reach %s: %w", id, *p.failure.Load())
		}
	}
	return nil
}

func (n *Node) shortOfSpace(node string) bool {
	if node == n.cfg.NodeID {
		return n.space.low.Load()
	}
	return n.metaOf(node).Low
}

// metaOf returns what a node says of itself by gossip; nothing if it is unknown.
func (n *Node) metaOf(node string) meta {
	n.mu.Lock()
	defer n.mu.Unlock()
	if m := n.members[node]; m != nil {
		return m.meta
	}
	return meta{}
}

// CheckReplicas returns an error while a group serves without this node's replica, because that has
// halted or has not caught up since the start. Stopping another node could then stop the group.
func (n *Node) CheckReplicas() error {
	for id := range n.unopened() {
		if n.ledSince(id, time.Time{}) {
			return fmt.Errorf("the replica of group %d has halted", id)
		}
	}
	for _, g := range n.localGroups() {
		switch {
		case g.arriving.Load() || !g.stays():
		case g.halted() != nil && n.ledSince(g.id, g.halted().at):
			return fmt.Errorf("the replica of group %d has halted", g.id)
		case g.reportedHalt() != nil: // a replica waits for a skip only while its group serves nobody
		case g.behind() && g.fresh.stalenessMillis(time.Now(), g.apply.applied.Load()) < 0:
			return fmt.Errorf("the replica of group %d has not caught up since the node started", g.id)
		}
	}
	return nil
}

// ledSince reports whether a group's leader has announced itself lately, and after a given time.
func (n *Node) ledSince(id GroupID, since time.Time) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	at := n.leaders[id].at
	return at.After(since) && time.Since(at) < leaderSilence
}

// behind reports whether a replica that has a leader has lacked committed entries for maxLag, or
// since its start, or is stalled.
func (g *group) behind() bool {
	if g.stall.lasts.Load() {
		return true
	}
	if g.halted() != nil || g.isLeader() || g.node.LeaderOf(g.id) == "" {
		return false
	}
	stale := g.fresh.stalenessMillis(time.Now(), g.apply.applied.Load())
	return (stale < 0 || stale > maxLag.Milliseconds()) && g.fresh.pending()
}

// noteStalls looks for progress of this replica's machine, and of the leader's. A follower sees that
// the leader is stalled when it keeps announcing an index below the follower's own.
func (g *group) noteStalls() {
	applying, announced := g.apply.applying.Load(), g.leaderApplied.Load()
	g.stall.note(applying)
	switch {
	case g.isLeader():
		g.leaderStall.note(applying)
	case applying > announced, g.apply.applied.Load() > announced && g.node.ledSince(g.id, time.Time{}):
		g.leaderStall.note(announced + 1)
	default:
		g.leaderStall.note(0)
	}
}

// stall notices a machine that takes longer than maxApply for one entry.
type stall struct {
	entry uint64 // only used by the pulse, like since
	since time.Time
	lasts atomic.Bool
}

// note is told which entry the machine is applying; 0: none.
func (s *stall) note(entry uint64) {
	if entry != s.entry {
		s.entry, s.since = entry, time.Now()
	}
	s.lasts.Store(entry != 0 && time.Since(s.since) > maxApply)
}
