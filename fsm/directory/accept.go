package directory

import (
	"slices"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func init() {
	handle(OpVendorAccept, (*state).acceptVendor)
}

// Anybody can sign up as a vendor. Such a vendor's licenses count at a tenant only once the tenant has
// accepted the vendor. Until then they wait, as if the tenant did not exist yet, and the vendor
// learns nothing of it. Vendors that an operator made, or vouches for, need no acceptance.

// accepts reports whether a tenant has accepted a vendor, or need not.
func (s *state) accepts(tenant core.TenantID, vendor core.VendorID) bool {
	if v := s.vendors[vendor]; s.out.Format() < 2 || v == nil || v.Trusted || s.registrations.byID[vendor.Account()] == nil {
		return true
	}
	l := s.customers.link(tenant, vendor)
	return l != nil && l.AskedMillis == 0
}

// meet links a customer with its tenant, which is active, or asks the tenant to accept the vendor first.
func (s *state) meet(c *Customer) {
	l := s.customers.link(c.TenantID, c.VendorID)
	if s.accepts(c.TenantID, c.VendorID) {
		if l != nil && l.AskedMillis != 0 { // an operator has come to vouch for it
			s.admitVendor(l)
			s.put(keyLink(l), l)
		}
		s.linkCustomer(c)
		return
	}
	if l == nil {
		l := &Link{TenantID: c.TenantID, VendorID: c.VendorID, AskedMillis: s.meta.ClockMillis}
		s.customers.addLink(l)
		s.put(keyLink(l), l)
	}
}

// admitVendor ends a vendor's asking. The caller stores the link.
func (s *state) admitVendor(l *Link) {
	l.AskedMillis, l.LinkedMillis = 0, s.meta.ClockMillis
	if s.hasDeals() {
		l.AcceptedMillis = s.meta.ClockMillis
	}
}

// withdraw forgets that a vendor asks a tenant, if it has no license left that waits. That a tenant
// blocked the vendor is remembered.
func (s *state) withdraw(tenant core.TenantID, vendor core.VendorID) {
	l := s.customers.link(tenant, vendor)
	if l == nil || l.AskedMillis == 0 || l.BlockedMillis != 0 {
		return
	}
	if !slices.ContainsFunc(s.licenses.of(tenant, vendor), func(l *License) bool { return !l.over() }) {
		s.customers.removeLink(l)
		s.out.Delete(keyLink(l))
	}
}

// acceptVendor accepts a vendor, and unblocks it.
func (s *state) acceptVendor(p *AcceptVendor) *LinkResult {
	l := s.customers.link(p.TenantID, p.VendorID)
	if l == nil {
		return &LinkResult{Code: core.NotFound, Detail: core.WhyLinkMissing.Text()}
	}
	if p.ByRule && l.BlockedMillis != 0 {
		return &LinkResult{Link: s.linked(l)}
	}
	if l.AskedMillis != 0 {
		s.admitVendor(l)
	}
	l.BlockedMillis = 0
	s.put(keyLink(l), l)
	s.deliver(slices.Clone(s.licenses.of(p.TenantID, p.VendorID)))
	return &LinkResult{Link: s.linked(l)}
}

// unaccepted returns a vendor's licenses that wait for tenants that have not accepted it, or have not signed
// up yet.
func (s *state) unaccepted(vendor core.VendorID) (waiting []*License) {
	for _, l := range s.licenses.byVendor[vendor] {
		if l.waits() && !s.accepts(l.TenantID, vendor) {
			waiting = append(waiting, l)
		}
	}
	return waiting
}

// revokeAll revokes licenses without their vendor, at most MaxEndings in one go, and reports whether all are over.
func (s *state) revokeAll(licenses []*License) bool {
	ended := 0
	for _, l := range slices.Clone(licenses) {
		if l.over() {
			continue
		}
		if ended++; ended > MaxEndings {
			return false
		}
		if s.hasDeals() {
			s.changeLicense(l, func() { l.Leave(s.meta.ClockMillis, s.meta.ClockMillis, s.out.Format()) })
		}
		s.setLicenseStatus(&SetLicenseStatus{VendorID: l.VendorID, ID: l.ID, Status: core.LicenseRevoked})
	}
	return true
}
