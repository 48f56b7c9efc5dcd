package directory

import (
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// OpInvitationAccept gives a vendor's customer to the tenant that holds its invitation.
var OpInvitationAccept = Command[AcceptInvitation, LinkResult]{Op: 46, Since: 4}

// AcceptInvitation gives a tenant a license that waits, with everything else of that vendor that waits for the same
// tenant ID, and accepts the vendor. The sender has checked the invitation's token. Idempotent.
// Refusals: not_found (it waits no longer), license_not_active, and those of a generation for the tenant.
//
//msgp:tuple AcceptInvitation
type AcceptInvitation struct {
	LicenseID core.LicenseID
	TenantID  core.TenantID
}

func init() { handle(OpInvitationAccept, acceptInvitation) }

func acceptInvitation(s *state, c *AcceptInvitation) *LinkResult {
	l, t := s.licenses.byID[c.LicenseID], s.tenants[c.TenantID]
	switch {
	case l == nil || l.over() || t == nil:
		return &LinkResult{Code: core.NotFound, Detail: core.WhyInvitationMissing.Text()}
	case t.Status == core.TenantDeleting:
		return &LinkResult{Code: core.LicenseNotActive, Detail: core.WhyTenantDeleting.Text()}
	case t.Status != core.TenantActive:
		return &LinkResult{Code: core.LicenseNotActive, Detail: core.WhyTenantSuspended.Text()}
	}
	if l.TenantID != t.ID {
		if r := refuseHandOver(s, l.link(), t.ID); r != nil {
			return &LinkResult{Code: r.Code, Detail: r.Detail}
		}
		handOver(s, l.link(), t.ID)
	}
	if s.customers.link(t.ID, l.VendorID) == nil { // accepting stores it
		s.customers.addLink(&Link{TenantID: t.ID, VendorID: l.VendorID, AskedMillis: s.meta.ClockMillis})
	}
	return s.acceptVendor(&AcceptVendor{TenantID: t.ID, VendorID: l.VendorID})
}

// refuseHandOver returns why a vendor's licenses for one tenant ID can't go to another, or nil.
func refuseHandOver(s *state, from linkKey, to core.TenantID) *LicenseResult {
	link := s.customers.link(from.tenant, from.vendor)
	for _, l := range s.licenses.of(from.tenant, from.vendor) {
		if l.Revision > 0 || link != nil && link.LinkedMillis != 0 { // they have their tenant
			return refuseLicense(core.NotFound, core.WhyInvitationMissing.Text())
		}
		if l.over() {
			continue
		}
		if other := s.licenses.inTheWay(to, l.VendorID, l.ProductID, &l.Terms); other != nil {
			return refuseOverlap(other)
		}
		if refusal := s.licenses.ofProduct(to, l.VendorID, l.ProductID).Mismatch(nil, &l.Terms, s.meta.ClockMillis); refusal != nil {
			return refusal
		}
	}
	return nil
}

// handOver moves a vendor's customers and licenses from one tenant ID to another. No group knows these licenses, and they keep their ids.
func handOver(s *state, from linkKey, to core.TenantID) {
	for _, c := range s.customers.byVendor[from.vendor] {
		if c.TenantID != from.tenant {
			continue
		}
		c.TenantID = to
		if !from.tenant.IsPlaceholder() {
			c.InvitedAs = from.tenant
		}
		s.put(keyCustomer(c), c)
	}
	t := &s.licenses
	moved, leaves := slices.Clone(t.of(from.tenant, from.vendor)), func(l *License) bool { return l.link() == from }
	t.products, t.byTenant[from.tenant] = slices.DeleteFunc(t.products, leaves), slices.DeleteFunc(t.byTenant[from.tenant], leaves)
	for _, l := range moved {
		l.TenantID = to
	}
	t.products = fsm.Merge(t.products, moved, (*License).compareProduct)
	slices.SortFunc(moved, (*License).compare)
	t.byTenant[to] = fsm.Merge(t.byTenant[to], moved, (*License).compare)
	for _, l := range moved {
		l.Terms.AutoRenew = l.Terms.AutoRenew && !s.superseded(l, &l.Terms)
		s.put(keyLicense(l.ID), l)
	}
	s.touch(moved...)
	s.withdraw(from.tenant, from.vendor)
}

// tenantFor returns the tenant that a request for the customer means by an ID, which may be empty.
func (c *Customer) tenantFor(named core.TenantID) core.TenantID {
	if named == "" || named == c.InvitedAs {
		return c.TenantID
	}
	return named
}
