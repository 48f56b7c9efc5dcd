package directory

import (
	"cmp"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func init() {
	answer(QueryProduct, readProduct)
	handle(OpLicensesChange, changeLicenses)
}

// refuseStale refuses a decision whose product has changed since it was read.
func refuseStale() *LicenseResult {
	return refuseLicense(core.Overloaded, core.WhyProductChanged.Text())
}

// Stale reports whether a command was refused because its product has changed. It is to be decided anew.
func (r *LicenseResult) Stale() bool { return r.Detail == core.WhyProductChanged.Text() }

func readProduct(s *state, q *GetProduct) *ProductResult {
	if q.ID != "" {
		l := s.licenses.byID[q.ID]
		if l == nil || q.VendorID != "" && l.VendorID != q.VendorID {
			return &ProductResult{Code: core.NotFound, Detail: core.WhyLicenseMissing.Text()}
		}
		q.VendorID, q.TenantID, q.ProductID = l.VendorID, l.TenantID, l.ProductID
	} else if c := s.customer(q.VendorID, q.CRMAccount); c != nil {
		q.TenantID = c.tenantFor(q.TenantID)
	}
	product := s.licenses.ofProduct(q.TenantID, q.VendorID, q.ProductID)
	r := &ProductResult{Revision: product.revision(s.out.Format())}
	for _, l := range product {
		r.Licenses = append(r.Licenses, *l)
	}
	if refusal := s.refuseTenantOf(q.TenantID, q.VendorID); refusal != nil {
		r.Closed = refusal.Detail
	}
	return r
}

// changeLicenses stores what has been decided. It checks only what the indexes rely on.
func changeLicenses(s *state, c *ChangeLicenses) *LicenseResult {
	var first *License
	for i := range c.Changes {
		next := &c.Changes[i].License
		l := s.licenses.byID[next.ID]
		first = cmp.Or(first, l)
		if l == nil || l.opportunity() != next.opportunity() || l.link() != next.link() || l.CRMAccount != next.CRMAccount || len(next.Prices) == 0 {
			return refuseStale()
		}
	}
	if first == nil || s.licenses.beside(first).revision(s.out.Format()) != c.Revision {
		return refuseStale()
	}
	if refusal := s.refuseTenantOf(first.TenantID, first.VendorID); refusal != nil && c.Amends {
		return refusal
	}
	for i := range c.Changes {
		change := &c.Changes[i]
		l := s.licenses.byID[change.License.ID]
		was := *l
		s.changeLicense(l, func() {
			*l = change.License
			if c.Amends && !l.over() && !l.refused() {
				s.supersede(l, &l.Terms)
			}
		})
		for _, kind := range change.Events {
			s.events.queueAbout(kind, l)
		}
		switch {
		case l.over() && !was.over():
			if l.Synced == 0 { // it never took another license's place
				s.restoreRenewal(l)
			}
			s.releaseCustomer(l.VendorID, l.Account())
		case was.IsOffer() && !l.IsOffer():
			s.deliver([]*License{l})
		}
	}
	return s.licensed(first, false)
}

// openSince reports whether the license is an offer, or has a change, an item or an announced renewal that is of a time or later.
func (l *License) openSince(at int64) bool {
	ahead := max(l.Terms.Former.UntilMillis, l.Deal.AnnouncedMillis) >= at
	return ahead || l.IsOffer() || l.Unfit && !l.over() || slices.ContainsFunc(l.Deal.Items, func(item Item) bool {
		return item.RefusedMillis == 0 && max(item.NotedMillis, item.FromMillis, l.ProvisionedMillis) >= at
	})
}

// LeftSince reports whether the tenant has ended the license at a time or later, and owes the rest of its term.
func (l *License) LeftSince(at int64) bool {
	return l.RevokedMillis >= at && l.Deal.OwedMillis != 0 && l.Deal.CutMillis == 0
}

func (l *License) refusedSince(at int64) bool {
	return l.LeftSince(at) || slices.ContainsFunc(l.Deal.Items, func(item Item) bool { return item.RefusedMillis >= at })
}
