package cluster

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/hashicorp/raft"
	"golang.org/x/sync/errgroup"

	"github.com/cloudlicenses/cloudlicenses/cluster/raftlog"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/plant"
)

// form brings this node into a cluster: with the placement on its disk, with that of an
// existing cluster, or by forming a new cluster with the nodes it was told to expect. It
// returns when the node's groups are open.
func (n *Node) form(ctx context.Context) error {
	ticker := time.NewTicker(100 * time.Millisecond)
	defer ticker.Stop()
	warned := time.Now()
	for {
		n.mu.Lock()
		placed := n.placed
		n.mu.Unlock()
		if placed != nil {
			return n.openGroups(placed)
		}
		err := n.learnPlacement(ctx)
		if err == nil && !n.mayBeMissed() {
			err = n.coordinate(ctx)
		}
		var unfit *UnfitError
		if errors.Is(err, errOtherCluster) || errors.Is(err, errJoinToken) || errors.As(err, &unfit) {
			return err
		}
		if errors.Is(err, errUnswitched) && time.Since(warned) > lonelyWarning {
			warned = time.Now()
			n.log.Warn("this node can't join yet", "err", err)
		} else if err != nil {
			n.log.Debug("form or join the cluster", "err", err)
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-ticker.C:
		}
	}
}

// mayBeMissed reports whether a cluster may be looking for this node, which has then lost its data folder. Leaders call
// a missing replica all the time, and gossip finds it within rejoinInterval. Until then the node founds nothing.
func (n *Node) mayBeMissed() bool {
	return n.cfg.BootstrapExpect == 1 && time.Since(n.began) < listenFirst || n.Sought()
}

// Sought reports whether a cluster has just called this node by its id, while it belongs to none.
func (n *Node) Sought() bool {
	at := n.port.sought.Load()
	return at != nil && time.Since(*at) < callTimeout
}

// UnfitError is returned by BeforeJoin for a problem that waiting does not solve.
type UnfitError struct{ Err error }

func (e *UnfitError) Error() string { return e.Err.Error() }

// Unwrap returns the reason.
func (e *UnfitError) Unwrap() error { return e.Err }

// learnPlacement asks the nodes that announce a placement for it. A node that promised to join
// that very formation is one of its founders. Any other has no memory of what it may have
// acknowledged under its id, so each group's leader must add it as a learner before it may
// vote.
func (n *Node) learnPlacement(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, commitsTimeout)
	defer cancel()
	var errs []error
	for _, p := range n.formedPeers() {
		b, err := p.call(ctx, methodPlacement, 0)
		if err != nil || len(b) == 0 {
			errs = append(errs, err)
			continue
		}
		var learned placement
		if err := json.Unmarshal(b, &learned); err != nil {
			return err
		}
		n.mu.Lock()
		founder := n.promised == learned.ID
		n.mu.Unlock()
		if !founder {
			if n.cfg.BeforeJoin != nil {
				if err := n.cfg.BeforeJoin(ctx); err != nil {
					return err
				}
			}
			if err := n.admitted(ctx, &learned); err != nil {
				return err
			}
			if err := n.rejoin(ctx, &learned); err != nil {
				return err
			}
			learned.Late = true
		}
		return n.keepPlacement(&learned)
	}
	return errors.Join(errs...)
}

// admitted gets this node's new data folder its incarnation, once. It waits for the switch of old data, which its command would force.
func (n *Node) admitted(ctx context.Context, joins *placement) error {
	n.mu.Lock()
	next, used := n.identity, n.announcedFormat(joins)
	n.mu.Unlock()
	if n.cfg.Admit == nil || next.Incarnation > 0 {
		return nil
	}
	if used < n.cfg.OldestFormat {
		return errUnswitched
	}
	incarnation, err := n.cfg.Admit(ctx)
	if err != nil {
		return err
	}
	next.Incarnation = incarnation
	n.mu.Lock()
	defer n.mu.Unlock()
	if err := n.storeIdentity(next); err != nil {
		return err
	}
	n.identity = next
	return nil
}

// rejoin has the leaders of this node's groups add it as a learner.
func (n *Node) rejoin(ctx context.Context, p *placement) error {
	request, err := json.Marshal(rejoinRequest{n.cfg.NodeID, n.RaftAddr()})
	if err != nil {
		return err
	}
	var asked errgroup.Group // at once, so that the groups share their syncs
	for _, g := range p.Groups {
		if _, done := n.rejoined.Load(g.ID); done || !g.isAt(n.cfg.NodeID) {
			continue
		}
		asked.Go(func() error {
			if _, _, err := n.toLeader(ctx, g.ID, methodRejoin, request); err != nil {
				return fmt.Errorf("group %d: %w", g.ID, err)
			}
			n.rejoined.Store(g.ID, nil)
			return nil
		})
	}
	return asked.Wait()
}

type rejoinRequest struct {
	Node string `json:"node"`
	Addr string `json:"addr"`
}

// takeIn makes a node with a new data folder a learner of a group that this node leads.
// promote makes it a voter again once it has caught up.
func (g *group) takeIn(payload []byte) error {
	var r rejoinRequest
	if err := json.Unmarshal(payload, &r); err != nil || r.Node == "" {
		return errShortFrame
	}
	if !g.isLeader() {
		return ErrNoLeader
	}
	if err := g.understands(r.Node); err != nil {
		if now := time.Now().Unix(); now-g.refused.Load() > int64(lonelyWarning/time.Second) { // it asks again and again
			g.refused.Store(now)
			g.node.log.Warn("a node can't learn a group", "group", g.id, "err", err)
		}
		return err
	}
	future := g.raft.GetConfiguration()
	if err := future.Error(); err != nil {
		return err
	}
	for _, s := range future.Configuration().Servers {
		if string(s.ID) == r.Node {
			g.node.log.Warn("node comes back with an empty folder: it learns before it votes", "member", r.Node, "group", g.id)
			if err := g.raft.RemoveServer(s.ID, 0, callTimeout).Error(); err != nil {
				return err
			}
		}
	}
	err := g.addLearner(r.Node, r.Addr)
	g.node.log.Info("node learns a group", "member", r.Node, "group", g.id, "err", err)
	return err
}

// addLearner adds a node to the group's configuration. Raft refuses an address that another
// server already has, and addresses change hands. Since nodes are reached at the address that
// gossip reports (ServerAddr), the node's id is used in place of its address.
func (g *group) addLearner(node, addr string) error {
	address := raft.ServerAddress(node)
	if plant.On(plant.WrongNode) {
		address = raft.ServerAddress(addr)
		if err := g.expel(node, address); err != nil {
			return err
		}
	}
	return g.raft.AddNonvoter(raft.ServerID(node), address, 0, callTimeout).Error()
}

// expel belongs to the planted bug WrongNode: it removes the server that had the address
// before.
func (g *group) expel(newcomer string, addr raft.ServerAddress) error {
	future := g.raft.GetConfiguration()
	if err := future.Error(); err != nil {
		return err
	}
	for _, s := range future.Configuration().Servers {
		if s.Address == addr && string(s.ID) != newcomer {
			return g.raft.RemoveServer(s.ID, 0, callTimeout).Error()
		}
	}
	return nil
}

func (n *Node) formedPeers() []*peer {
	n.mu.Lock()
	defer n.mu.Unlock()
	var peers []*peer
	for id, m := range n.members {
		if id != n.cfg.NodeID && !m.gone && m.meta.Formed {
			peers = append(peers, n.peerOf(m))
		}
	}
	return peers
}

// coordinate forms the cluster if this node has the lowest id of at least BootstrapExpect
// nodes that expect to form one. Each of them must first promise to join.
func (n *Node) coordinate(ctx context.Context) error {
	if len(n.cfg.Join) > 0 && !n.joined.Load() {
		return nil // one of those addresses may belong to a cluster that exists
	}
	n.mu.Lock()
	if n.cfg.BootstrapExpect == 0 || n.placed != nil || len(n.meetings.older) > 0 { // an older node may have a cluster
		n.mu.Unlock()
		return nil
	}
	nodes := map[string]string{n.cfg.NodeID: n.RaftAddr()}
	peers := map[string]*peer{}
	lowest := true
	for id, m := range n.members {
		if id == n.cfg.NodeID || m.gone {
			continue
		}
		if m.meta.Formed {
			n.mu.Unlock()
			return nil // learn its placement instead
		}
		if m.meta.Expect == 0 {
			continue // it is waiting to be added later
		}
		nodes[id] = m.meta.Raft
		peers[id] = n.peerOf(m)
		lowest = lowest && n.cfg.NodeID < id
	}
	n.mu.Unlock()
	if !lowest || len(nodes) < n.cfg.BootstrapExpect {
		return nil
	}
	formation := fmt.Sprintf("%s-%d", n.cfg.NodeID, n.clock.now().UnixMilli())
	placed := place(formation, nodes, n.cfg.Groups, n.cfg.Replicas)
	placed.Format = n.PresentFormat()
	b, err := json.Marshal(placed)
	if err != nil {
		return err
	}
	if err := n.promise(b); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	for id, p := range peers {
		if _, err := p.call(ctx, methodPromise, 0, b); err != nil {
			return fmt.Errorf("node %s: %w", id, err)
		}
	}
	n.mu.Lock()
	late := n.promised != formation || !time.Now().Before(n.promisedUntil)
	n.mu.Unlock()
	if late {
		return errors.New("the promises have lapsed")
	}
	// From here on the cluster is formed. Nodes that miss the message learn of it by gossip.
	n.port.founded.Store(len(nodes) == 1)
	if err := n.formed(b); err != nil {
		return err
	}
	for id, p := range peers {
		if _, err := p.call(ctx, methodForm, 0, b); err != nil {
			n.log.Warn("tell a node that the cluster is formed", "member", id, "err", err)
		}
	}
	return nil
}

// promise reserves this node for one formation for a while.
func (n *Node) promise(b []byte) error {
	var p placement
	if err := json.Unmarshal(b, &p); err != nil {
		return err
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	now := time.Now()
	switch {
	case n.placed != nil:
		return errors.New("already in a cluster")
	case n.promised != "" && n.promised != p.ID && now.Before(n.promisedUntil):
		return errors.New("promised to another coordinator")
	case p.Nodes[n.cfg.NodeID] != n.RaftAddr():
		return errors.New("known by another address")
	}
	// The promise must be durable before it counts: a founder that restarts must remember it.
	if err := raftlog.WriteFile(n.promisePath(), []byte(p.ID)); err != nil {
		return err
	}
	n.promised, n.promisedUntil = p.ID, now.Add(formPromise)
	return nil
}

// formed handles the coordinator's message that the cluster is formed.
func (n *Node) formed(b []byte) error {
	var p placement
	if err := json.Unmarshal(b, &p); err != nil {
		return err
	}
	n.mu.Lock()
	promised := n.promised
	n.mu.Unlock()
	if promised != p.ID {
		return errors.New("formed without this node's promise")
	}
	return n.keepPlacement(&p)
}

// keepPlacement stores a placement permanently.
func (n *Node) keepPlacement(p *placement) error {
	n.mu.Lock()
	if n.placed != nil {
		defer n.mu.Unlock()
		if n.placed.ID != p.ID {
			return errors.New("already in a cluster")
		}
		return nil
	}
	if err := n.storePlacement(p); err != nil {
		n.mu.Unlock()
		return err
	}
	n.setPlaced(p)
	n.mu.Unlock()
	n.tellMeta()
	return nil
}

// tellMeta spreads this node's changed metadata. Nodes that do not receive it in time get it
// with their next exchange of state.
func (n *Node) tellMeta() { n.tellMetaWithin(leaveTimeout) }

// tellMetaWithin is tellMeta, and waits so long for the broadcast, which goes on afterwards. memberlist reads the
// metadata before it numbers the update, so of two at a time the older one could win.
func (n *Node) tellMetaWithin(wait time.Duration) {
	n.telling.Lock()
	defer n.telling.Unlock()
	if err := n.gossip.UpdateNode(wait); err != nil {
		n.log.Debug("tell the changed description", "err", err)
	}
}

func (n *Node) promisePath() string { return filepath.Join(n.cfg.DataDir, "promise") }

func (n *Node) placementPath() string { return filepath.Join(n.cfg.DataDir, "placement.json") }

// loadPlacement reads the promise and the placement of an earlier run, if any.
func (n *Node) loadPlacement() error {
	if b, err := os.ReadFile(n.promisePath()); err == nil {
		n.promised = string(b)
	}
	b, err := os.ReadFile(n.placementPath())
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	var p placement
	if err := json.Unmarshal(b, &p); err != nil || len(p.Groups) == 0 {
		return fmt.Errorf("%s is damaged: %s", n.placementPath(), raftlog.Advice(n.cfg.DataDir))
	}
	n.setPlaced(&p)
	return nil
}

// openGroups opens this node's replicas, also those that are to move away: until they have, their votes may be
// needed. A node that is not in the placement only opens the directory, whose leader adds it as a learner.
func (n *Node) openGroups(p *placement) error {
	n.changing.Lock()
	defer n.changing.Unlock()
	if p.Format >= n.cfg.OldestFormat {
		n.stable.Share()
	}
	for _, id := range p.Dropping {
		if err := n.finishDrop(id); err != nil {
			return err
		}
	}
	open := func(g placedGroup) error {
		if !g.isAt(n.cfg.NodeID) && !n.Stores(g.ID) {
			return nil
		}
		form := g.first()
		if slices.Contains(g.Nodes, n.cfg.NodeID) && !p.Late && p.Revision == 0 {
			form = p.servers(g.ID)
		}
		return n.host(g.ID, form, false)
	}
	if err := open(p.Groups[0]); err != nil { // the others go by the directory's format
		return err
	}
	var opening errgroup.Group
	opening.SetLimit(openedAtOnce)
	for _, g := range p.Groups[1:] {
		opening.Go(func() error { return open(g) })
	}
	return opening.Wait()
}

// tend brings the groups that this node leads to their placement, and its own replicas. It reports whether
// there is more to do soon.
func (n *Node) tend(ctx context.Context) (more bool) {
	n.followPlacement(ctx)
	n.rememberAddresses()
	n.spreadLeaders()
	n.mu.Lock()
	placed := n.placed
	n.mu.Unlock()
	for _, g := range n.localGroups() {
		if !g.isLeader() {
			continue
		}
		moves, err := g.settle(ctx, placed)
		if err != nil {
			n.log.Warn("a group can't change its replicas yet", "group", g.id, "err", err)
		}
		more = more || moves && err == nil
	}
	return more
}

// promote makes a learner a voter once it has caught up, and reports whether it does. Replication to its former
// self may, before it was stopped, have sent a snapshot that set the learner back behind the commit
// index. Raft does not send it those entries again until the commit index moves, so a barrier
// moves it. The barrier also tells it the commit index, which otherwise comes with the next command: under a
// steady load the learner is always behind, by several syncs if its disk is slow, so it gets time to reach the same index.
func (g *group) promote(ctx context.Context, learner raft.Server) bool {
	if !g.node.present(string(learner.ID)) {
		return false
	}
	asked := time.Now()
	if want := g.apply.applied.Load(); !g.caughtUp(ctx, string(learner.ID), want) {
		if err := g.raft.Barrier(callTimeout).Error(); err != nil {
			g.node.log.Debug("barrier for a learner", "group", g.id, "err", err)
		}
		for !g.caughtUp(ctx, string(learner.ID), want) {
			if ctx.Err() != nil || !g.isLeader() || time.Since(asked) >= min(learnerWrites*g.node.fit.writeOf(string(learner.ID)), maxLag) {
				return false
			}
			time.Sleep(TickInterval)
		}
	}
	if !g.source.changing.TryLock() {
		return false
	}
	defer g.source.changing.Unlock()
	if asked.Sub(g.source.demoted) < demotedRest { // the answer may be from a replica that is being deleted
		return false
	}
	err := g.raft.AddVoter(learner.ID, learner.Address, 0, callTimeout).Error()
	g.node.log.Info("node votes", "member", learner.ID, "group", g.id, "err", err)
	return err == nil
}

// caughtUp asks a learner whether it has applied an index.
func (g *group) caughtUp(ctx context.Context, node string, want uint64) bool {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	s, answers := g.statusAt(ctx, node)
	return answers && s.Applied >= want && s.Halt == nil
}
