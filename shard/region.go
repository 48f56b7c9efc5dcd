package shard

import (
	"context"
	"maps"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
)

// GroupsWithin returns, in order, the license groups of a region whose replicas are all in it. A
// replica whose region is unknown counts as outside.
func (s *Shard) GroupsWithin(region string) []uint32 {
	within := groupsWithin(region, s.node.Placement(), s.nodes())
	for _, g := range s.groups() {
		if g.Region != region { // it is away from home
			within = slices.DeleteFunc(within, func(id uint32) bool { return id == g.ID })
		}
	}
	return within
}

// groups returns the license groups with their regions, as of a second ago.
func (s *Shard) groups() []directory.Group {
	if r := s.record.Load(); r != nil {
		return r.Groups
	}
	return nil
}

// elsewhere reports whether one of some nodes is known to be in another region.
func elsewhere(region string, nodes []string, members []cluster.Member) bool {
	return slices.ContainsFunc(members, func(m cluster.Member) bool {
		return m.Region != "" && m.Region != region && slices.Contains(nodes, m.ID)
	})
}

// stretched reports whether a group spans regions because its own has too few nodes for its replicas, as in a cluster that was
// formed with a node in each of three. Such a group is bound to no region.
func stretched(g *directory.Group, members []cluster.Member) bool {
	inside := 0
	for _, m := range members {
		if m.Region == g.Region {
			inside++
		}
	}
	return len(g.Nodes) > max(1, inside) && elsewhere(g.Region, g.Nodes, members)
}

// Outside returns the groups of a region that take no new accounts, because they have a replica in another one, or still have.
// If the region has no other group they do, except those that a restore has left elsewhere.
func (s *Shard) Outside(ctx context.Context, region string) (outside []uint32) {
	groups := slices.DeleteFunc(slices.Clone(s.groups()), func(g directory.Group) bool { return g.Region != region })
	if len(groups) == 0 {
		return nil
	}
	members := s.nodes()
	if !slices.ContainsFunc(members, func(m cluster.Member) bool { return m.Region != region }) {
		return nil
	}
	holders := s.node.Placement()
	for _, g := range s.node.Groups(ctx) {
		for _, r := range g.Replicas {
			holders[g.ID] = append(holders[g.ID], r.Node)
		}
	}
	var away []uint32
	for _, g := range groups {
		if !elsewhere(region, holders[cluster.GroupID(g.ID)], members) {
			continue
		}
		outside = append(outside, g.ID)
		if spans := len(g.Nodes) > 1 && elsewhere(region, g.Nodes, members); !spans && s.Restored().AtMillis != 0 {
			away = append(away, g.ID)
		}
	}
	if len(outside) == len(groups) {
		return away
	}
	return outside
}

// Guests returns the groups of other regions that this node has on its disk, except for stretched ones
// that are not wholly in this region.
func (s *Shard) Guests() (guests []directory.Group) {
	own := s.Region()
	for _, g := range s.groups() {
		if own == "" || g.Region == own || !s.node.Stores(cluster.GroupID(g.ID)) {
			continue
		}
		if !stretched(&g, s.nodes()) || slices.Contains(groupsWithin(own, s.node.Placement(), s.nodes()), g.ID) {
			guests = append(guests, g)
		}
	}
	return guests
}

// Regions returns the regions in which accounts can sign up: this node's first, then by name.
func (s *Shard) Regions() []string {
	regions := []string{}
	for _, m := range s.nodes() {
		if m.Region != "" && !slices.Contains(regions, m.Region) && len(s.GroupsWithin(m.Region)) > 0 {
			regions = append(regions, m.Region)
		}
	}
	slices.Sort(regions)
	if at := slices.Index(regions, s.Region()); at > 0 {
		regions = slices.Insert(slices.Delete(regions, at, at+1), 0, s.Region())
	}
	return regions
}

func groupsWithin(region string, placement map[cluster.GroupID][]string, members []cluster.Member) []uint32 {
	inside := make(map[string]bool, len(members))
	for _, m := range members {
		inside[m.ID] = m.Region == region
	}
	within := []uint32{}
	for id, nodes := range placement {
		outside := slices.ContainsFunc(nodes, func(node string) bool { return !inside[node] })
		if id != DirectoryGroup && len(nodes) > 0 && !outside {
			within = append(within, uint32(id))
		}
	}
	slices.Sort(within)
	return within
}

// Within reports whether a license group is among GroupsWithin, and has no replica elsewhere that is still
// to move away.
func (s *Shard) Within(ctx context.Context, group uint32, region string) bool {
	members := s.nodes()
	outside := func(r cluster.ReplicaStatus) bool {
		return !slices.ContainsFunc(members, func(m cluster.Member) bool { return m.ID == r.Node && m.Region == region })
	}
	return slices.Contains(s.GroupsWithin(region), group) && !slices.ContainsFunc(s.node.Groups(ctx), func(g cluster.GroupStatus) bool {
		return uint32(g.ID) == group && slices.ContainsFunc(g.Replicas, outside)
	})
}

// Spans reports whether a license group is known to have a replica outside a region.
func (s *Shard) Spans(group uint32, region string) bool {
	nodes := s.node.Placement()[cluster.GroupID(group)]
	return slices.ContainsFunc(s.nodes(), func(m cluster.Member) bool { return m.Region != region && slices.Contains(nodes, m.ID) })
}

// LicenseGroups returns all groups but the directory, in order.
func (s *Shard) LicenseGroups() []cluster.GroupID {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(s.node.Placement())), func(g cluster.GroupID) bool { return g == DirectoryGroup })
}
