package cluster

import (
	"fmt"
	"maps"
	"slices"
)

// Nodes of two releases can be in a cluster, and a new release may add to what machines put into
// the log. So each node announces the newest format that it knows, and the machines use one that
// all nodes know. The directory's machine has the cluster's format: every node has a replica.

// Format returns the format that the cluster uses, as far as this node has heard.
func (n *Node) Format() uint8 {
	g := n.directory.Load()
	switch {
	case g == nil && n.damage.of(0) == "":
		return 1
	case g == nil:
		return max(1, uint8(n.heardFormat.Load()))
	case g.arriving.Load():
		return max(g.machine.Format(), uint8(n.heardFormat.Load()))
	}
	return g.machine.Format()
}

// CommonFormat returns the newest format that every node knows. It is the present one while a node
// is away or starting, since it may go back to its earlier release, or holds it.
func (n *Node) CommonFormat() uint8 {
	used := n.Format()
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.identity.HoldFormat == used {
		return used
	}
	common := n.cfg.Format
	for id, m := range n.members {
		switch {
		case id == n.cfg.NodeID:
		case m.gone, m.meta.Hold == used, m.meta.Format > used && !m.meta.Ready:
			return used
		default:
			common = min(common, m.meta.Format)
		}
	}
	if len(n.missingNodes()) > 0 {
		return used
	}
	return common
}

// PresentFormat returns the newest format that every node knows which is not away. Holds don't
// count.
func (n *Node) PresentFormat() uint8 {
	n.mu.Lock()
	defer n.mu.Unlock()
	common := n.cfg.Format
	for id, m := range n.members {
		if id != n.cfg.NodeID && !m.gone {
			common = min(common, m.meta.Format)
		}
	}
	return common
}

// missingNodes returns those that are away, of the nodes that the cluster was formed with or that have joined it
// since. The caller holds n.mu.
func (n *Node) missingNodes() []string {
	var ids []string
	if n.placed != nil {
		ids = slices.Collect(maps.Keys(n.placed.Nodes))
	}
	if g := n.directory.Load(); g != nil {
		if f := g.raft.GetConfiguration(); f.Error() == nil {
			for _, s := range f.Configuration().Servers {
				ids = append(ids, string(s.ID))
			}
		}
	}
	slices.Sort(ids)
	return slices.DeleteFunc(slices.Compact(ids), func(id string) bool {
		m := n.members[id]
		return id == n.cfg.NodeID || m != nil && !m.gone
	})
}

// HoldFormat makes this node hold the cluster's present format, or no longer. One node is enough,
// and it does so across restarts.
func (n *Node) HoldFormat(hold bool) error {
	used := n.Format()
	n.mu.Lock()
	next := n.identity
	next.HoldFormat = 0
	if hold {
		next.HoldFormat = used
	}
	err := n.storeIdentity(next)
	if err == nil {
		n.identity = next
	}
	n.mu.Unlock()
	if err != nil {
		return fmt.Errorf("keep the cluster's format: %w", err)
	}
	n.tellMeta()
	return nil
}

// understands returns an error if a node does not know the format of a group's log.
func (g *group) understands(node string) error {
	used := g.machine.Format()
	g.node.mu.Lock()
	defer g.node.mu.Unlock()
	known := uint8(1)
	if m := g.node.members[node]; m != nil {
		known = m.meta.Format
	}
	if known < used {
		return fmt.Errorf("node %s knows formats up to %d, and group %d uses %d: start it with the release of the other nodes", node, known, g.id, used)
	}
	return nil
}
