package directory

import (
	"slices"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// The commands that change which nodes the cluster has, and what they hold.
var (
	// OpPlaceGroups places the groups anew. Nodes follow it step by step.
	OpPlaceGroups = Command[PlaceGroups, Ack]{Op: 121, Since: 2}
	// OpAdmitNode lets a node with a new data folder in.
	OpAdmitNode = Command[AdmitNode, Admitted]{Op: 122, Since: 2}
	// OpDismissNode ends the membership of a node that leaves.
	OpDismissNode = Command[DismissNode, Ack]{Op: 123, Since: 2}
	// OpAddGroup adds a license group. It can be repeated.
	OpAddGroup = Command[AddGroup, Ack]{Op: 124, Since: 2}
)

// NodeState is whether a node belongs to the cluster.
type NodeState uint8

// The states of a node.
const (
	NodeStays  NodeState = iota
	NodeLeaves           // its replicas move to others
	NodeGone
)

// Node is what the directory knows of a node. Those that have been there since the cluster was formed may
// have no record.
//
//msgp:tuple Node
type Node struct {
	ID string
	// Incarnation numbers the node's data folders. Only the newest may be used; once the node is gone,
	// none may.
	Incarnation uint32
	State       NodeState
}

// PlaceGroups replaces the placement of that revision.
//
//msgp:tuple PlaceGroups
type PlaceGroups struct {
	Revision  uint64
	Groups    []Group  // all license groups
	Directory []string // the directory's voters
	Leaving   []string // every node that leaves
}

// AddGroup adds a group, with the next id, to the placement of that revision.
//
//msgp:tuple AddGroup
type AddGroup struct {
	Revision uint64
	Group    Group // its Founders are ignored
}

// AdmitNode gives a node's new data folder its incarnation.
//
//msgp:tuple AdmitNode
type AdmitNode struct {
	ID string
}

// Admitted is the result of AdmitNode.
//
//msgp:tuple Admitted
type Admitted struct {
	Code        core.Code
	Detail      string
	Incarnation uint32
}

// Refusal implements fsm.Result.
func (r *Admitted) Refusal() (core.Code, string) { return r.Code, r.Detail }

// DismissNode makes a node that leaves one that is gone.
//
//msgp:tuple DismissNode
type DismissNode struct {
	ID string
}

func init() {
	handle(OpPlaceGroups, (*state).placeGroups)
	handle(OpAddGroup, (*state).addGroup)
	handle(OpAdmitNode, (*state).admitNode)
	handle(OpDismissNode, (*state).dismissNode)
}

// Node returns the record of a node.
func (c *Init) Node(id string) Node {
	if i := slices.IndexFunc(c.Nodes, func(n Node) bool { return n.ID == id }); i >= 0 {
		return c.Nodes[i]
	}
	return Node{ID: id}
}

func (s *state) placeGroups(c *PlaceGroups) *Ack {
	if s.cluster == nil {
		return &Ack{Code: core.NotFound}
	}
	sameID := func(a, b Group) bool { return a.ID == b.ID }
	if c.Revision != s.cluster.Revision || !slices.EqualFunc(c.Groups, s.cluster.Groups, sameID) {
		return &Ack{Code: core.AlreadyExists, Detail: core.WhyPlacementChanged.Text()}
	}
	next := *s.cluster
	next.Groups, next.Directory, next.Nodes = c.Groups, c.Directory, slices.Clone(next.Nodes)
	for _, id := range c.Leaving {
		if !slices.ContainsFunc(next.Nodes, func(n Node) bool { return n.ID == id }) {
			next.Nodes = append(next.Nodes, Node{ID: id})
		}
	}
	for i, n := range next.Nodes {
		switch leaves := slices.Contains(c.Leaving, n.ID); {
		case n.State == NodeGone:
		case leaves:
			next.Nodes[i].State = NodeLeaves
		default:
			next.Nodes[i].State = NodeStays
		}
	}
	s.replaceCluster(&next)
	return &Ack{}
}

// Group returns a license group; nil: there is none with that id.
func (c *Init) Group(id uint32) *Group {
	if i := slices.IndexFunc(c.Groups, func(g Group) bool { return g.ID == id }); i >= 0 {
		return &c.Groups[i]
	}
	return nil
}

// NextGroup returns the id that the next license group gets.
func (c *Init) NextGroup() uint32 { return c.Groups[len(c.Groups)-1].ID + 1 }

func (s *state) addGroup(c *AddGroup) *Ack {
	if s.cluster == nil {
		return &Ack{Code: core.NotFound}
	}
	g := c.Group
	switch known := s.cluster.Group(g.ID); {
	case known != nil && known.Region == g.Region:
		return &Ack{}
	case c.Revision != s.cluster.Revision || g.ID != s.cluster.NextGroup():
		return &Ack{Code: core.AlreadyExists, Detail: core.WhyPlacementChanged.Text()}
	case len(g.Nodes) == 0:
		return &Ack{Code: core.InvalidField, Detail: core.WhyMissing.In("nodes")}
	}
	g.Founders = nil
	for _, id := range g.Nodes {
		g.Founders = append(g.Founders, s.cluster.Node(id))
	}
	next := *s.cluster
	next.Groups = append(slices.Clone(next.Groups), g)
	s.replaceCluster(&next)
	return &Ack{}
}

func (s *state) admitNode(c *AdmitNode) *Admitted {
	if s.cluster == nil {
		return &Admitted{Code: core.NotFound}
	}
	admitted := s.cluster.Node(c.ID)
	admitted.Incarnation++
	if admitted.State == NodeGone {
		admitted.State = NodeStays
	}
	s.exemptFromRenames(c.ID)
	s.putNode(admitted)
	return &Admitted{Incarnation: admitted.Incarnation}
}

func (s *state) dismissNode(c *DismissNode) *Ack {
	if s.cluster == nil {
		return &Ack{Code: core.NotFound}
	}
	if n := s.cluster.Node(c.ID); n.State == NodeLeaves {
		n.State = NodeGone
		s.putNode(n)
	}
	return &Ack{}
}

func (s *state) putNode(n Node) {
	next := *s.cluster
	next.Nodes = slices.DeleteFunc(slices.Clone(next.Nodes), func(other Node) bool { return other.ID == n.ID })
	next.Nodes = append(next.Nodes, n)
	s.replaceCluster(&next)
}

// replaceCluster stores the cluster's record with a new revision.
func (s *state) replaceCluster(next *Init) {
	next.Revision++
	s.cluster = next
	s.put([]byte{kindCluster}, next)
}
