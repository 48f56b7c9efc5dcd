package shard

import (
	"context"
	"maps"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/cluster"
)

// GroupsWithin returns, in order, the license groups whose replicas are all in a region. A
// replica whose region is unknown counts as outside.
func (s *Shard) GroupsWithin(region string) []uint32 {
	return groupsWithin(region, s.node.Placement(), s.node.Members())
}

// Regions returns the regions in which accounts can sign up: this node's first, then by name.
func (s *Shard) Regions() []string {
	regions := []string{}
	placement, members := s.node.Placement(), s.node.Members()
	for _, m := range members {
		if m.Region != "" && !slices.Contains(regions, m.Region) && len(groupsWithin(m.Region, placement, members)) > 0 {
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
	members := s.node.Members()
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
	return slices.ContainsFunc(s.node.Members(), func(m cluster.Member) bool { return m.Region != region && slices.Contains(nodes, m.ID) })
}

// LicenseGroups returns all groups but the directory, in order.
func (s *Shard) LicenseGroups() []cluster.GroupID {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(s.node.Placement())), func(g cluster.GroupID) bool { return g == DirectoryGroup })
}
