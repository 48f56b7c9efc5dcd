package directory

import (
	"slices"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// OpRenameRegion gives a region another name. It can be repeated.
var OpRenameRegion = Command[RenameRegion, Ack]{Op: 127, Since: 4}

// RenameRegion renames the region of groups, tenants, vendors and sign-ups. Nodes follow by themselves.
//
//msgp:tuple RenameRegion
type RenameRegion struct {
	From string
	To   string
}

// Rename is a RenameRegion that has been applied.
//
//msgp:tuple Rename
type Rename struct {
	From string
	To   string
	// Exempt are the nodes that have joined since. They can open a new region under the former name.
	Exempt []string
}

func init() { handle(OpRenameRegion, (*state).renameRegion) }

// RegionOf returns the present name of a node's region, given any name that the node has had for it.
func (c *Init) RegionOf(node, region string) string {
	for _, r := range c.Renames {
		if r.From == region && !slices.Contains(r.Exempt, node) {
			region = r.To
		}
	}
	return region
}

// HasGroupIn reports whether a license group belongs to a region.
func (c *Init) HasGroupIn(region string) bool {
	return slices.ContainsFunc(c.Groups, func(g Group) bool { return g.Region == region })
}

func (s *state) renameRegion(c *RenameRegion) *Ack {
	if s.cluster == nil {
		return &Ack{Code: core.NotFound}
	}
	next := *s.cluster
	switch owner := next.RegionOf("", c.To); {
	case c.From == c.To:
		return &Ack{}
	case next.HasGroupIn(c.From) && next.HasGroupIn(c.To):
		return &Ack{Code: core.AlreadyExists, Detail: core.WhyRegionsHaveGroups.Text(c.From, c.To)}
	case owner != c.To && owner != c.From: // RegionOf could not tell the nodes of the two apart
		return &Ack{Code: core.AlreadyExists, Detail: core.WhyRegionNameTaken.Text(c.To, owner)}
	}
	next.Groups, next.Renames = slices.Clone(next.Groups), append(slices.Clone(next.Renames), Rename{From: c.From, To: c.To})
	for i, g := range next.Groups {
		if g.Region == c.From {
			next.Groups[i].Region = c.To
		}
	}
	s.replaceCluster(&next)
	for _, id := range s.tenantIDs {
		if t := s.tenants[id]; t.Region == c.From {
			t.Region = c.To
			s.put(keyTenant(id), t)
		}
	}
	for _, id := range s.vendorIDs {
		if v := s.vendors[id]; v.Region == c.From {
			v.Region = c.To
			s.put(keyVendor(id), v)
		}
	}
	for _, id := range s.registrations.ids {
		if r := s.registrations.byID[id]; r.Region == c.From {
			r.Region = c.To
			s.put(keyRegistration(id), r)
		}
	}
	return &Ack{}
}

// exemptFromRenames takes a new data folder's region at its word, unless the folder replaces one with license groups.
// The caller stores the cluster's record.
func (s *state) exemptFromRenames(node string) {
	if slices.ContainsFunc(s.cluster.Groups, func(g Group) bool { return slices.Contains(g.Nodes, node) }) {
		return
	}
	for i, r := range s.cluster.Renames {
		if !slices.Contains(r.Exempt, node) {
			s.cluster.Renames[i].Exempt = append(r.Exempt, node)
		}
	}
}
