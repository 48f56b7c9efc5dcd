package cluster

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// A leader hands its group over when another replica has a smaller handicap (fitness.go), and to spread the work.

// successors returns the group's other voters that are alive and have less than a handicap, the fittest
// first. Groups prefer different ones among equals.
func (g *group) successors(below handicap) []raft.Server {
	future := g.raft.GetConfiguration()
	if future.Error() != nil {
		return nil // Raft is ending
	}
	var found []raft.Server
	placed, handicaps := g.node.Voters(g.id), map[raft.ServerID]handicap{}
	for _, server := range future.Configuration().Servers {
		id := string(server.ID)
		if server.Suffrage != raft.Voter || id == g.node.cfg.NodeID || !g.node.present(id) {
			continue
		}
		// One that is moving out would have to hand the group over again, which mere speed isn't worth.
		h, leaves := g.node.fit.ofPeer(id), !slices.Contains(placed, id)
		if h < below && (!leaves || below > slowDisk) {
			found, handicaps[server.ID] = append(found, server), h|drainedNode.when(leaves)
		}
	}
	if len(found) > 0 {
		first := int(g.id) % len(found)
		found = slices.Concat(found[first:], found[:first])
	}
	slices.SortStableFunc(found, func(a, b raft.Server) int { return cmp.Compare(handicaps[a.ID], handicaps[b.ID]) })
	return found
}

// mostBehind is how many entries a successor may have left to apply. As a leader it answers nothing before that.
const mostBehind = 16

var errUnfit = errors.New("the successor is damaged, halted or stopping")

// standing is how well a replica could take its group over now, from best to worst.
type standing uint8

const (
	current standing = iota
	lagging
	damaged
	silent
	ending // halted or stopping
)

// awaitSuccessor gives another replica a moment to get to where this one is now.
func (g *group) awaitSuccessor(node string) standing {
	ctx, cancel := context.WithTimeout(g.node.ctx, statusPatience)
	defer cancel()
	want, found := excess(g.apply.applied.Load(), mostBehind), silent
	for {
		switch r, answers := g.statusAt(ctx, node); {
		case r.Halt != nil || r.Stopping:
			return ending
		case r.Damage != "" || r.Yields:
			return damaged
		case answers && r.Applied >= want:
			return current
		case answers:
			found = lagging
		}
		select {
		case <-ctx.Done():
			return found
		case <-time.After(TickInterval):
		}
	}
}

// bestOf returns the first of these replicas that has the best standing.
func (g *group) bestOf(successors []raft.Server) (best raft.Server, its standing) {
	its = ending
	for _, to := range successors {
		if s := g.awaitSuccessor(string(to.ID)); s < its {
			best, its = to, s
		}
		if its == current {
			break
		}
	}
	return best, its
}

// handOver hands leadership to the best of these replicas, if that is at least as good as worst. Until that one leads,
// this one continues with what it can still do. If no handover begins, the error is ErrNotCaughtUp or errUnfit.
func (g *group) handOver(successors []raft.Server, worst standing, why string) error {
	if len(successors) == 0 {
		return ErrNoLeader
	}
	to, its := g.bestOf(successors)
	switch {
	case its <= worst:
		g.node.log.Warn("handing leadership over", "group", g.id, "to", to.ID, "why", why)
		g.handedOver.Store(g.raft.CurrentTerm())
		return g.raft.LeadershipTransferToServer(to.ID, to.Address).Error()
	case its == lagging || its == silent:
		return ErrNotCaughtUp
	}
	return errUnfit
}

// makeWay is handOver for a leader with a handicap. For one that can't go on, any replica that works is better.
func (g *group) makeWay(successors []raft.Server, h handicap) error {
	if h >= wrongClock {
		return g.handOver(successors, damaged, h.String())
	}
	return g.handOver(successors, current, h.String())
}

// handoverPause spaces a leader's attempts to hand over, since proposals wait during each.
type handoverPause struct {
	tried   time.Time
	forRoom bool // the last attempt was only for want of disk space
}

// over reports whether a leader with a handicap may try now, and notes that it does.
func (p *handoverPause) over(h handicap) bool {
	pause := clockPause
	if p.forRoom && h == lowSpace {
		pause = roomPause
	}
	if time.Since(p.tried) <= pause {
		return false
	}
	p.tried, p.forRoom = time.Now(), h == lowSpace
	return true
}

// leaveOffice hands over the groups that this node leads, before it stops. It returns early if ctx ends.
func (n *Node) leaveOffice(ctx context.Context) {
	n.fit.stopping.Store(true)
	var handovers sync.WaitGroup
	for _, g := range n.localGroups() {
		if g.raft.State() != raft.Leader {
			continue
		}
		handovers.Go(func() {
			to := g.successors(wrongClock)
			if len(to) == 0 {
				to = g.successors(stoppingNode)
			}
			if err := g.makeWay(to, stoppingNode); err != nil {
				n.log.Debug("hand leadership over", "group", g.id, "err", err)
				return
			}
			// The successor may still need this replica's vote.
			for began := time.Now(); g.raft.Leader() == "" && ctx.Err() == nil && time.Since(began) < raftTimeout; {
				time.Sleep(TickInterval / 20)
			}
		})
	}
	done := make(chan struct{})
	go func() { handovers.Wait(); close(done) }()
	select {
	case <-done:
	case <-ctx.Done():
	}
}

// lastLeaders remembers who leads the license groups, and since when all of them do.
type lastLeaders struct {
	leaders map[GroupID]string
	since   time.Time
}

// lasts notes who leads each license group, and returns for how long that has been so.
func (l *lastLeaders) lasts(leaders map[GroupID]string) time.Duration {
	if !maps.Equal(l.leaders, leaders) {
		l.leaders, l.since = leaders, time.Now()
	}
	return time.Since(l.since)
}

// spreadLeaders hands a group over to a node that leads at least two fewer than this one. While a node is starved, that
// waits longer: the handover would stop the group for seconds, and may fail. But leading too many may be what starves it.
func (n *Node) spreadLeaders() {
	leaders, leads := map[GroupID]string{}, map[string]int{}
	for id := range n.Placement() {
		leaders[id] = n.LeaderOf(id)
		leads[leaders[id]]++
	}
	rest := n.cfg.Tuning.LeaderRest
	if n.starved.timeout() > 0 {
		rest *= starvedRests
	}
	if n.lastLeaders.lasts(leaders) < rest || leads[""] > 0 {
		return
	}
	for _, g := range n.localGroups() {
		if g.id == 0 || !g.isLeader() {
			continue
		}
		to := slices.DeleteFunc(g.successors(slowDisk), func(s raft.Server) bool {
			id := string(s.ID)
			// A disk that is slow now and then would get groups and give them back each time.
			return leads[id] >= leads[n.cfg.NodeID]-1 || !n.metaOf(id).Ready || n.fit.wasSlow(id, n.cfg.Tuning.LeaderRest)
		})
		if len(to) == 0 {
			continue
		}
		err := g.handOver(to, current, "it leads fewer groups")
		if err != nil {
			n.log.Debug("hand leadership over", "group", g.id, "err", err)
		}
		if !errors.Is(err, errUnfit) { // one that lags would make each further group wait too
			return
		}
	}
}
