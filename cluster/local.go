package cluster

import (
	"context"
	"slices"
	"time"
)

// LocalElectionTimeout is for a cluster whose nodes share a process. None of them fails alone, so a leader is silent
// only because the machine is busy, and an election would fail requests for nothing.
const LocalElectionTimeout = 2 * time.Second

// Elect spares the nodes of one process the election timeout after their start. Once all have opened their groups and know
// each other, it has one replica of each leaderless group stand. If that one loses, the timeout applies.
func Elect(ctx context.Context, nodes []*Node) {
	poll := time.NewTicker(10 * time.Millisecond)
	defer poll.Stop()
	for slices.ContainsFunc(nodes, func(n *Node) bool { return !n.opened.Load() || n.gossip.NumMembers() < len(nodes) }) {
		select {
		case <-ctx.Done():
			return
		case <-poll.C:
		}
	}
	replicas := map[GroupID][]*group{}
	for _, n := range nodes {
		for _, g := range n.localGroups() {
			replicas[g.id] = append(replicas[g.id], g)
		}
	}
	for id, all := range replicas {
		if slices.ContainsFunc(all, func(g *group) bool { return g.raft.Leader() != "" }) {
			continue
		}
		best := all[int(id)%len(all)] // spreads the leaders
		for _, g := range all {
			if g.raft.LastIndex() > best.raft.LastIndex() {
				best = g
			}
		}
		best.paceNow() // a follower then checks whether it has heard from a leader
	}
}

// SkipHandover is for a node that leaves no majority behind. Shutdown would wait an election timeout for a successor.
func (n *Node) SkipHandover() { n.lastOut.Store(true) }
