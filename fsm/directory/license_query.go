package directory

import (
	"cmp"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

const (
	// maxScanned bounds how many records are scanned for one page of a filtered list. The page
	// then ends early, and its cursor continues from there.
	maxScanned = 10_000
	// maxSearched is the same for a search for words, which takes longer for each record.
	maxSearched = 2_000
	// maxUntold bounds the links in an Unprovisioned.
	maxUntold = 100
)

func pageSize(limit int64) int {
	if limit < 1 || limit > core.MaxListLimit {
		return core.DefaultListLimit
	}
	return int(limit)
}

func init() {
	answer(QueryLicense, (*state).oneLicense)
	answer(QueryLicenses, (*state).licensePage)
	answer(QueryCustomers, (*state).customerPage)
	answer(QueryLinks, (*state).linkPage)
	answer(QueryUnprovisioned, (*state).unprovisioned)
}

func (s *state) oneLicense(q *GetLicense) *LicenseResult {
	l := s.licenses.byID[q.ID]
	if l == nil || (q.VendorID != "" && l.VendorID != q.VendorID) {
		return refuseLicense(core.NotFound, core.WhyLicenseMissing.Text())
	}
	return s.licensed(l, false)
}

// licensePage answers QueryLicenses.
func (s *state) licensePage(q *ListLicenses) *LicensePage {
	page := &LicensePage{}
	of := s.licenses.byVendor[q.VendorID]
	if q.TenantID != "" { // which has fewer
		of = s.licenses.byTenant[q.TenantID]
	}
	from, found := slices.BinarySearchFunc(of, q.Cursor, func(l *License, cursor string) int { return cmp.Compare(string(l.ID), cursor) })
	if found {
		from++
	}
	search := fsm.ParseSearch(q.Search)
	for n, l := range of[from:] {
		if len(page.Items) == pageSize(q.Limit) || n == maxScanned || n == maxSearched && len(search) > 0 {
			page.Next = string(of[from+n-1].ID)
			break
		}
		if (q.VendorID == "" || l.VendorID == q.VendorID) && (q.Status == "" || l.Status == q.Status) &&
			(q.ProductID == "" || l.ProductID == q.ProductID) && (q.CRMAccount == "" || core.SameCRMID(l.Account(), q.CRMAccount)) &&
			(q.OpenMillis == 0 || l.openSince(q.OpenMillis)) && (q.RefusedMillis == 0 || l.refusedSince(q.RefusedMillis)) &&
			search.Finds(string(l.ID), l.OpportunityID, l.Company, l.Account(), string(l.TenantID), string(l.ProductID), l.ProductName) {
			page.Items = append(page.Items, *l)
		}
	}
	return page
}

// unprovisioned answers QueryUnprovisioned. Work for a suspended tenant waits until the tenant
// is resumed. One that is being deleted still has leases, so it learns of changes to the licenses that it has.
func (s *state) unprovisioned(q *List) *Unprovisioned {
	u := &Unprovisioned{}
	active := func(id core.TenantID) bool {
		t := s.tenants[id]
		return t != nil && t.Status == core.TenantActive
	}
	of := s.licenses.unfinished
	from, found := slices.BinarySearchFunc(of, q.Cursor, func(l *License, cursor string) int { return cmp.Compare(string(l.ID), cursor) })
	if found {
		from++
	}
	for n, l := range of[from:] {
		if len(u.Licenses) == pageSize(q.Limit) || n == maxScanned {
			u.Next = string(of[from+n-1].ID)
			break
		}
		if active(l.TenantID) || s.leaves(l.TenantID) && l.Synced > 0 && s.hasOutlooks() {
			u.Licenses = append(u.Licenses, *s.licensed(l, true))
		}
	}
	for _, l := range s.customers.untold {
		if q.Cursor == "" && len(u.Links) < maxUntold && active(l.TenantID) {
			u.Links = append(u.Links, s.linked(l))
		}
	}
	return u
}

// licensed returns a license as a result, with the data that its saga needs.
func (s *state) licensed(l *License, replayed bool) *LicenseResult {
	r := &LicenseResult{License: *l, Replayed: replayed}
	if v := s.vendors[l.VendorID]; v != nil {
		r.VendorName = v.Name
	}
	if link := s.customers.link(l.TenantID, l.VendorID); link != nil {
		r.Untold = !link.Told
		r.Asked, r.VendorDomain = link.AskedMillis != 0, s.linked(link).Domain
	}
	if of := s.registrations.byID[l.TenantID]; of != nil {
		r.TenantDomain = of.Domain
	}
	return r
}
