package directory

import (
	"fmt"
	"slices"

	"github.com/tinylib/msgp/msgp"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func init() {
	answer(QueryCluster, (*state).birth)
	answer(QueryTenant, (*state).oneTenant)
	answer(QueryTenants, (*state).tenantPage)
	answer(QueryVendor, (*state).vendor)
	answer(QueryVendors, (*state).vendorPage)
	answer(QueryHash, (*state).stateHash)
}

// query answers one query, and returns the format in which its sender expects the answer. An
// error means that the query can't be decoded.
func (s *state) query(query []byte) (msgp.Marshaler, fsm.Format, error) {
	h, _, payload, err := fsm.SplitHeader(query)
	if err == nil {
		err = h.Format.Check()
	}
	if err != nil {
		return nil, 0, err
	}
	known := queries[h.Op]
	if known == nil {
		return nil, 0, fmt.Errorf("query %d: unknown", h.Op)
	}
	answer, err := known(s, payload)
	return answer, h.Format, err
}

func (s *state) birth(*fsm.Nothing) *ClusterResult {
	if s.cluster == nil {
		return &ClusterResult{Code: core.NotFound}
	}
	return &ClusterResult{Init: *s.cluster}
}

func (s *state) stateHash(*fsm.Nothing) *StateHash {
	return &StateHash{AppliedIndex: s.out.Applied(), Hash: s.hash()}
}

func (s *state) oneTenant(q *GetTenant) *TenantResult {
	if q.ID == core.OperatorsAccount && s.cluster != nil && len(s.cluster.Groups) > 0 {
		first := &s.cluster.Groups[0]
		return &TenantResult{Tenant: Tenant{ID: q.ID, Region: first.Region, Status: core.TenantActive, Group: first.ID, Epoch: firstEpoch}}
	}
	if t := s.account(q.ID); t != nil {
		return &TenantResult{Tenant: *t}
	}
	return refuseTenant(core.TenantNotFound, "")
}

func (s *state) tenantPage(q *List) *TenantPage {
	page := &TenantPage{}
	ids, more := after(s.tenantIDs, q)
	for _, id := range ids {
		page.Items = append(page.Items, *s.tenants[id])
	}
	if more {
		page.Next = string(ids[len(ids)-1])
	}
	return page
}

func (s *state) vendorPage(q *List) *VendorPage {
	page := &VendorPage{}
	ids, more := after(s.vendorIDs, q)
	for _, id := range ids {
		page.Items = append(page.Items, *s.vendors[id])
	}
	if more {
		page.Next = string(ids[len(ids)-1])
	}
	return page
}

// pageLimit returns the maximum number of items on a page.
func pageLimit(q *List) int {
	if q.Limit < 1 || q.Limit > core.MaxListLimit {
		return core.DefaultListLimit
	}
	return int(q.Limit)
}

// after returns a page of sorted ids, and whether more follow.
func after[T ~string](sorted []T, q *List) (page []T, more bool) {
	limit := pageLimit(q)
	from, found := slices.BinarySearch(sorted, T(q.Cursor))
	if found {
		from++
	}
	rest := sorted[from:]
	if len(rest) <= limit {
		return rest, false
	}
	return rest[:limit], true
}
