package cluster

import (
	"context"
	"errors"
	"maps"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// A leader hands its group over when another replica is better placed to lead: when its node
// is stopping or about to, its disk is short of space, its clock is off, or its replica is damaged.

// Drain makes this node hand over the groups that it leads, or comes to lead, until it is restarted or
// Drain(false).
func (n *Node) Drain(on bool) {
	n.drained.Store(on)
	n.tellMeta()
}

// handAllOver hands over leadership of all groups to successors that Raft chooses, or returns
// when ctx ends.
func (n *Node) handAllOver(ctx context.Context, groups []*group) {
	var wg sync.WaitGroup
	for _, g := range groups {
		if g.raft.State() != raft.Leader {
			continue
		}
		wg.Add(1)
		go func() {
			defer wg.Done()
			if err := g.raft.LeadershipTransfer().Error(); err != nil {
				n.log.Debug("hand leadership over", "group", g.id, "err", err)
			}
		}()
	}
	done := make(chan struct{})
	go func() { wg.Wait(); close(done) }()
	select {
	case <-done:
	case <-ctx.Done():
	}
}

// successor returns a voter of the group that is alive and fit, a different one each turn;
// nil: there is none. fit is called with the node's mu held.
func (g *group) successor(turn uint64, fit func(node string) bool) *raft.Server {
	future := g.raft.GetConfiguration()
	if future.Error() != nil {
		return nil // Raft is ending
	}
	n := g.node
	n.mu.Lock()
	defer n.mu.Unlock()
	var found []raft.Server
	for _, server := range future.Configuration().Servers {
		id := string(server.ID)
		if m := n.members[id]; server.Suffrage == raft.Voter && id != n.cfg.NodeID && m != nil && !m.gone && fit(id) {
			found = append(found, server)
		}
	}
	if len(found) == 0 {
		return nil
	}
	return &found[(uint64(g.id)+turn)%uint64(len(found))]
}

// mayLead reports whether another node would keep a leadership instead of handing it back. The caller holds n.mu.
func (n *Node) mayLead(node string) bool {
	m := n.members[node].meta
	return !m.Drained && (!m.Low || n.space.low.Load())
}

// unfit says why this replica is to leave leading to another; empty: there is no reason.
func (g *group) unfit() string {
	switch {
	case g.node.drained.Load():
		return "this node is drained"
	case g.node.damage.of(g.id) != "":
		return "this replica is damaged"
	case g.yielding.Load():
		return "this replica is to be rebuilt"
	}
	return ""
}

// mostBehind is how many entries a successor may have left to apply. As a leader it answers nothing before that.
const mostBehind = 16

var errUnfit = errors.New("the successor is damaged or halted")

// awaitSuccessor returns errUnfit, or ErrNotCaughtUp if another replica doesn't soon get to where this one is now.
func (g *group) awaitSuccessor(node string) error {
	ctx, cancel := context.WithTimeout(g.node.ctx, statusPatience)
	defer cancel()
	want := excess(g.apply.applied.Load(), mostBehind)
	for {
		switch r, answers := g.statusAt(ctx, node); {
		case r.Damage != "" || r.Halt != nil:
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

// handOver hands leadership to another replica that can take it. Until that one leads, this one continues with
// what it can still do.
func (g *group) handOver(to *raft.Server, why string) error {
	if g.node.guard.ok() { // with a wrong clock it can do nothing, so any successor is better
		if err := g.awaitSuccessor(string(to.ID)); err != nil {
			return err
		}
	}
	g.node.log.Warn("handing leadership over", "group", g.id, "to", to.ID, "why", why)
	return g.raft.LeadershipTransferToServer(to.ID, to.Address).Error()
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
		to := g.successor(0, func(id string) bool {
			m := &n.members[id].meta
			return leads[id] < leads[n.cfg.NodeID]-1 && m.Ready && !m.Low && !m.Drained && n.guard.right(id)
		})
		if to == nil {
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
