package cluster

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sort"
	"strconv"

	"github.com/hashicorp/raft"

	"github.com/cloudlicenses/cloudlicenses/cluster/raftlog"
)

// Placement is which nodes hold the groups, and which data folders may be used, after an operator has
// changed it. The nodes that lead the groups bring them there: they add replicas, let them vote once they
// have caught up, and only then remove others.
type Placement struct {
	Revision uint64
	// Groups lists the nodes whose replicas vote. Groups that are missing stay as they are.
	Groups map[GroupID][]string
	// Founders has the first voters of groups that were added, with the incarnations of their data folders.
	Founders map[GroupID]map[string]uint32
	// Folders has the newest data folder of nodes that got another one, or were removed.
	Folders map[string]Folder
}

// Folder is what the cluster knows of a node's data folder.
type Folder struct {
	Incarnation uint32 `json:"incarnation"`
	Leaves      bool   `json:"leaves,omitempty"` // the node is being removed
	Gone        bool   `json:"gone,omitempty"`   // the node was removed
}

// void reports whether a folder may not be used any more.
func (p *placement) void(node string, incarnation uint32) bool {
	f, known := p.Folders[node]
	return known && (incarnation < f.Incarnation || f.Gone && incarnation == f.Incarnation)
}

// voters returns the nodes whose replicas of a group vote.
func (p *placement) voters(id GroupID) []string {
	for _, g := range p.Groups {
		if g.ID == id {
			return g.Nodes
		}
	}
	return nil
}

// Place makes the cluster's nodes hold the groups as a later placement says. Every node has to be told.
func (n *Node) Place(to Placement) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.placed == nil || to.Revision <= n.placed.Revision {
		return nil
	}
	next := *n.placed
	next.Revision, next.Folders = to.Revision, to.Folders
	next.Groups = slices.Clone(next.Groups)
	for i, g := range next.Groups {
		if nodes := to.Groups[g.ID]; len(nodes) > 0 {
			next.Groups[i].Nodes = nodes
		}
		if !next.Groups[i].isAt(n.cfg.NodeID) && n.groups[g.ID] == nil {
			next.Groups[i].Founders = nil // it has gone on without this node
		}
	}
	for _, id := range slices.Sorted(maps.Keys(to.Groups)) {
		if id > next.Groups[len(next.Groups)-1].ID {
			next.Groups = append(next.Groups, n.added(id, &to))
		}
	}
	next.Nodes = map[string]string{}
	for id, addr := range n.placed.Nodes {
		if !next.Folders[id].Gone {
			next.Nodes[id] = addr
		}
	}
	if err := n.storePlacement(&next); err != nil {
		return err
	}
	n.placed = &next
	for id, m := range n.members {
		if !n.refuseVoid(id, &m.meta) && m.gone && next.void(id, m.meta.Incarnation) {
			delete(n.members, id) // it never had a group
		}
	}
	if next.void(n.cfg.NodeID, n.identity.Incarnation) {
		n.fail(errVoid(n.cfg.NodeID, n.cfg.DataDir))
	}
	return nil
}

// added returns a group that this node hears of for the first time. The node founds it only with the data
// folder that was chosen for that: in a later one it may have forgotten what it has acknowledged. The caller
// holds n.mu.
func (n *Node) added(id GroupID, to *Placement) placedGroup {
	g := placedGroup{ID: id, Nodes: to.Groups[id]}
	if incarnation, founds := to.Founders[id][n.cfg.NodeID]; founds && incarnation == n.identity.Incarnation && g.isAt(n.cfg.NodeID) {
		g.Founders = slices.Sorted(maps.Keys(to.Founders[id]))
	}
	return g
}

// first returns the configuration with which this node founds an added group; nil: it doesn't.
func (g *placedGroup) first() (servers []raft.Server) {
	for _, node := range g.Founders {
		servers = append(servers, raft.Server{Suffrage: raft.Voter, ID: raft.ServerID(node), Address: raft.ServerAddress(node)})
	}
	return servers
}

// withoutFounders returns the groups as a node has them that does not found those for which ends is true.
func withoutFounders(groups []placedGroup, ends func(GroupID) bool) []placedGroup {
	groups = slices.Clone(groups)
	for i := range groups {
		if ends(groups[i].ID) {
			groups[i].Founders = nil
		}
	}
	return groups
}

// Revision returns that of the placement in use.
func (n *Node) Revision() uint64 {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.placed == nil {
		return 0
	}
	return n.placed.Revision
}

// Replicas returns how many replicas a license group is to have.
func (n *Node) Replicas() int { return n.cfg.Replicas }

// Voters returns the nodes whose replicas of a group vote, or will.
func (n *Node) Voters(id GroupID) []string {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.placed == nil {
		return nil
	}
	return slices.Clone(n.placed.voters(id))
}

func (n *Node) storePlacement(p *placement) error {
	b, err := json.Marshal(p)
	if err != nil {
		return err
	}
	return raftlog.WriteFile(n.placementPath(), b)
}

// ErrRemoved means that this node does not belong to the cluster any more. It still answers, so it can be
// drained.
var ErrRemoved = errors.New("does not belong to the cluster any more")

func errVoid(node, dir string) error {
	return fmt.Errorf("node %s %w: it was removed, or another machine took its place; to add this one, empty the data folder %s and start it again",
		node, ErrRemoved, dir)
}

// refuseVoid forgets a node whose data folder may not be used, and tells it. It reports whether that is so.
// The caller holds n.mu.
func (n *Node) refuseVoid(id string, m *meta) bool {
	if n.placed == nil || id == n.cfg.NodeID || !m.Formed || !n.placed.void(id, m.Incarnation) {
		return false // one that has no groups yet is about to be admitted
	}
	if known := n.members[id]; known != nil && known.meta.Incarnation == m.Incarnation {
		if known.peer != nil {
			go known.peer.close()
		}
		delete(n.members, id)
	}
	p := &peer{addr: m.Raft, port: n.port}
	go func() {
		defer p.close()
		ctx, cancel := context.WithTimeout(n.ctx, callTimeout)
		defer cancel()
		if _, err := p.call(ctx, methodVoid, 0, []byte(strconv.FormatUint(uint64(m.Incarnation), 10))); err != nil {
			n.log.Debug("tell a node that its folder is void", "member", id, "err", err)
		}
	}()
	return true
}

// isVoid ends this node if its folder is the one that another node calls void. A folder that hasn't joined is never meant,
// although it has no incarnation yet, like the first one that it replaces.
func (n *Node) isVoid(incarnation string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.placed != nil && incarnation == strconv.FormatUint(uint64(n.identity.Incarnation), 10) {
		n.fail(errVoid(n.cfg.NodeID, n.cfg.DataDir))
	}
}

func find(c raft.Configuration, node string) (raft.Server, bool) {
	i := slices.IndexFunc(c.Servers, func(s raft.Server) bool { return string(s.ID) == node })
	if i < 0 {
		return raft.Server{}, false
	}
	return c.Servers[i], true
}

// settle brings a group that this node leads one step closer to its placement. It reports whether there may
// be another step.
func (g *group) settle(ctx context.Context, placed *placement) (more bool, err error) {
	future := g.raft.GetConfiguration()
	if err := future.Error(); err != nil {
		return false, err
	}
	voters, complete, alive := placed.voters(g.id), true, 0
	for _, node := range voters {
		s, has := find(future.Configuration(), node)
		switch {
		case has && s.Suffrage == raft.Voter:
			if node == g.node.cfg.NodeID || g.node.present(node) {
				alive++
			}
			continue
		case has:
			more = g.promote(ctx, s) || more
		case placed.Revision > 0 && g.node.present(node):
			if err := g.understands(node); err != nil {
				return false, err
			}
			g.node.log.Info("group gets another replica", "group", g.id, "member", node)
			return true, g.addLearner(node, "")
		}
		complete = false
	}
	if g.id == 0 {
		if node := g.node.outside(future.Configuration()); node != "" { // every node has a replica of the directory
			if err := g.understands(node); err != nil {
				return false, err
			}
			return true, g.addLearner(node, "")
		}
	}
	if placed.Revision == 0 || !complete || alive <= len(voters)/2 {
		return more, nil
	}
	for _, s := range future.Configuration().Servers {
		if slices.Contains(voters, string(s.ID)) {
			continue
		}
		if done, err := g.takeFrom(s, placed); done {
			return true, err
		}
	}
	return false, nil
}

// takeFrom takes the vote or the replica from a node that is to have none. It reports whether there was
// something to do.
func (g *group) takeFrom(s raft.Server, placed *placement) (done bool, err error) {
	node, votes := string(s.ID), s.Suffrage == raft.Voter
	gone := placed.Folders[node].Gone && !g.node.present(node)
	switch {
	case g.id == 0 && !votes && !gone:
		return false, nil // every node has a replica of the directory
	case node == g.node.cfg.NodeID:
		to := slices.DeleteFunc(g.successors(stuckDisk), func(s raft.Server) bool { return !slices.Contains(placed.voters(g.id), string(s.ID)) })
		return true, g.handOver(to, current, "the group moves to other nodes")
	case g.id == 0 && !gone:
		return true, g.raft.DemoteVoter(s.ID, 0, callTimeout).Error()
	}
	g.node.log.Info("group gives up a replica", "group", g.id, "member", node)
	return true, g.raft.RemoveServer(s.ID, 0, callTimeout).Error()
}

// outside returns a present node of the cluster that a configuration lacks; empty: there is none.
func (n *Node) outside(c raft.Configuration) string {
	n.mu.Lock()
	defer n.mu.Unlock()
	for id, m := range n.members {
		if _, has := find(c, id); !has && !m.gone && m.meta.Formed {
			return id
		}
	}
	return ""
}

// present reports whether a node is there now.
func (n *Node) present(id string) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	m := n.members[id]
	return m != nil && !m.gone
}

// stays reports whether this replica belongs where it is.
func (g *group) stays() bool {
	return g.id == 0 || slices.Contains(g.node.Voters(g.id), g.node.cfg.NodeID)
}

// placement is which nodes hold each group: as the cluster was formed, or as it was changed since.
type placement struct {
	ID     string            `json:"id"` // of this formation: its coordinator and time
	Nodes  map[string]string `json:"nodes"`
	Groups []placedGroup     `json:"groups"` // in order of id, the directory first
	// Late is set by the node itself if it joined after the formation, or rejoined without its
	// data folder, or has deleted a replica. It must not vote based on the formation's configuration.
	Late bool `json:"late,omitempty"`
	// Format is the newest that all founders knew, and so the one that the cluster began with.
	Format uint8 `json:"format,omitempty"`

	// Predecessor is the id of the cluster that this one was restored or recovered from.
	Predecessor string `json:"predecessor,omitempty"`

	// Revision and Folders are from the latest Placement.
	Revision uint64            `json:"revision,omitempty"`
	Folders  map[string]Folder `json:"folders,omitempty"`
	// Dropping lists groups whose replicas this node is removing from its disk.
	Dropping []GroupID `json:"dropping,omitempty"`
	// Gossip has the gossip addresses of the other nodes: those in Join may all have been replaced.
	Gossip map[string]string `json:"gossip,omitempty"`
}

type placedGroup struct {
	ID    GroupID  `json:"id"`
	Nodes []string `json:"nodes"`
	// Founders are the first voters of an added group, while this node may found it.
	Founders []string `json:"founders,omitempty"`
}

// isAt reports whether a node has a replica of the group, or is to have one. Every node has one of the directory.
func (g *placedGroup) isAt(node string) bool { return g.ID == 0 || slices.Contains(g.Nodes, node) }

func (p *placement) servers(id GroupID) []raft.Server {
	for _, g := range p.Groups {
		if g.ID != id {
			continue
		}
		servers := make([]raft.Server, 0, len(g.Nodes))
		for _, node := range g.Nodes {
			servers = append(servers, raft.Server{Suffrage: raft.Voter, ID: raft.ServerID(node), Address: raft.ServerAddress(p.Nodes[node])})
		}
		return servers
	}
	return nil
}

// maxDirectoryVoters bounds the directory's voters; further nodes are learners.
const maxDirectoryVoters = 5

// place spreads groups over nodes. Consecutive groups start at consecutive nodes, which
// distributes the replicas evenly.
func place(formation string, nodes map[string]string, groups, replicas int) *placement {
	ids := make([]string, 0, len(nodes))
	for id := range nodes {
		ids = append(ids, id)
	}
	sort.Strings(ids)
	p := &placement{ID: formation, Nodes: nodes}
	p.Groups = append(p.Groups, placedGroup{ID: 0, Nodes: ids[:min(len(ids), maxDirectoryVoters)]})
	for g := range groups {
		holders := make([]string, 0, replicas)
		for r := range min(replicas, len(ids)) {
			holders = append(holders, ids[(g+r)%len(ids)])
		}
		sort.Strings(holders)
		p.Groups = append(p.Groups, placedGroup{ID: GroupID(g + 1), Nodes: holders})
	}
	return p
}

// Placement returns the nodes that hold each license group, or will; nil before the cluster is formed.
func (n *Node) Placement() map[GroupID][]string {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.placed == nil {
		return nil
	}
	groups := make(map[GroupID][]string, len(n.placed.Groups))
	for _, g := range n.placed.Groups {
		if g.ID != 0 {
			groups[g.ID] = slices.Clone(g.Nodes)
		}
	}
	return groups
}

func (n *Node) placementJSON() ([]byte, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.placed == nil || n.identity.Succeeds != "" {
		return nil, nil
	}
	shown := *n.placed
	shown.Late, shown.Dropping, shown.Gossip = false, nil, nil // its own business
	shown.Groups = withoutFounders(shown.Groups, func(GroupID) bool { return true })
	return json.Marshal(&shown)
}
