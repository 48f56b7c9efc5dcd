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
	handicaps := map[raft.ServerID]handicap{}
	for _, server := range future.Configuration().Servers {
		id := string(server.ID)
		if server.Suffrage != raft.Voter || id == g.node.cfg.NodeID || !g.node.present(id) {
			continue
		}
		if h := g.node.fit.ofPeer(id); h < below {
			found, handicaps[server.ID] = append(found, server), h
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

// awaitSuccessor returns errUnfit, or ErrNotCaughtUp if another replica doesn't soon get to where this one is now.
func (g *group) awaitSuccessor(node string) error {
	ctx, cancel := context.WithTimeout(g.node.ctx, statusPatience)
	defer cancel()
	want := excess(g.apply.applied.Load(), mostBehind)
	for {
		switch r, answers := g.statusAt(ctx, node); {
		case r.Damage != "" || r.Halt != nil || r.Stopping:
			return errUnfit
		case answers && r.Applied >= want:
			return nil
		}
		select {
		case <-ctx.Done():
			return ErrNotCaughtUp
		case <-time.After(TickInterval):
		}
	}
}

// handOver hands leadership to the first of these replicas that can take it. Until that one leads, this one
// continues with what it can still do.
func (g *group) handOver(successors []raft.Server, why string) error {
	err := ErrNoLeader
	for _, to := range successors {
		if err = g.awaitSuccessor(string(to.ID)); err == nil {
			return g.transfer(to, why)
		}
	}
	return err
}

// makeWay is handOver for a leader with a handicap. One that can't go on also accepts a replica that lags.
func (g *group) makeWay(successors []raft.Server, h handicap) error {
	err := g.handOver(successors, h.String())
	if h >= wrongClock && errors.Is(err, ErrNotCaughtUp) {
		return g.transfer(successors[len(successors)-1], h.String()) // the one that the error is about
	}
	return err
}

func (g *group) transfer(to raft.Server, why string) error {
	g.node.log.Warn("handing leadership over", "group", g.id, "to", to.ID, "why", why)
	return g.raft.LeadershipTransferToServer(to.ID, to.Address).Error()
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
			if err := g.makeWay(g.successors(stoppingNode), stoppingNode); err != nil {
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

// office remembers who leads the license groups, and since when all of them do.
type office struct {
	leaders map[GroupID]string
	since   time.Time
}

// lasts notes who leads each license group, and returns for how long that has been so.
func (o *office) lasts(leaders map[GroupID]string) time.Duration {
	if !maps.Equal(o.leaders, leaders) {
		o.leaders, o.since = leaders, time.Now()
	}
	return time.Since(o.since)
}

// spreadLeaders hands a group over to a node that leads at least two fewer than this one.
func (n *Node) spreadLeaders() {
	leaders, leads := map[GroupID]string{}, map[string]int{}
	for id := range n.Placement() {
		leaders[id] = n.LeaderOf(id)
		leads[leaders[id]]++
	}
	if n.office.lasts(leaders) < n.cfg.Tuning.LeaderRest || leads[""] > 0 {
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
		err := g.handOver(to, "it leads fewer groups")
		if err != nil {
			n.log.Debug("hand leadership over", "group", g.id, "err", err)
		}
		if !errors.Is(err, errUnfit) { // one that lags would make each further group wait too
			return
		}
	}
}
