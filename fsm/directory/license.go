package directory

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func init() {
	handle(OpLicenseGenerate, (*state).generateLicense)
	handle(OpLicenseProvision, (*state).provisionLicense)
	handle(OpLicenseSynced, (*state).licenseSynced)
	handle(OpLicenseFailed, (*state).licenseFailed)
}

func refuseLicense(code core.Code, detail string) *LicenseResult {
	return &LicenseResult{Code: code, Detail: detail}
}

// checkGeneration returns the result of a generation that makes no new license, or else whether the
// new one is to be provisioned immediately. It completes c from a known customer and its licenses.
func (s *state) checkGeneration(c *GenerateLicense) (settled *LicenseResult, provision bool) {
	vendor := s.vendors[c.VendorID]
	if vendor == nil {
		return refuseLicense(core.NotFound, core.WhyVendorMissing.Text()), false
	}
	if known := s.ofOpportunity(c); known != nil {
		if known.RequestHash != c.RequestHash {
			return &LicenseResult{Code: core.OpportunityConflict, Other: known.ID, Detail: core.WhyOpportunityUsed.Text()}, false
		}
		return s.licensed(known, true), false
	}
	customer := s.customer(c.VendorID, c.CRMAccount)
	if customer != nil {
		c.CRMAccount = customer.CRMAccount
		c.TenantID = customer.tenantFor(c.TenantID)
	}
	switch {
	case c.Decision == nil:
		s.inherit(c)
	case c.Decision.Revision != s.licenses.ofProduct(c.TenantID, c.VendorID, c.ProductID).revision(s.out.Format()):
		return refuseStale(), false
	}
	if refusal := s.refuseGeneration(c, customer); refusal != nil {
		return refusal, false
	}
	provision = c.AutoProvision && s.provisionsAlone(vendor, customer)
	if s.licenses.waiting[c.VendorID] >= core.MaxWaitingLicenses && !(provision && s.takesLicenses(c.TenantID, c.VendorID)) {
		return refuseLicense(core.PlanLimitExceeded, core.WhyLicensesWait.Text(core.MaxWaitingLicenses)), false
	}
	return nil, provision
}

// generateLicense creates a license and, if it is to be provisioned immediately, the intent of
// the saga that does so.
func (s *state) generateLicense(c *GenerateLicense) *LicenseResult {
	settled, provision := s.checkGeneration(c)
	if settled != nil {
		return settled
	}
	l := s.newLicense(s.vendors[c.VendorID], c)
	s.supersede(l, &l.Terms)
	l.Terms.AutoRenew = l.Terms.AutoRenew && !s.superseded(l, &l.Terms)
	s.licenses.add(l)
	s.touch(l)
	s.admitCustomer(c.VendorID, c.CRMAccount, c.Company, c.TenantID)
	s.changeLicense(l, func() {
		if provision {
			s.want(l)
		}
	})
	return s.licensed(l, false)
}

// ofOpportunity returns the license that the same request has generated, or else the one that holds its opportunity, or nil.
// Since format 5 an annulled license holds none.
func (s *state) ofOpportunity(c *GenerateLicense) (holder *License) {
	key := opportunityKey{c.VendorID, c.ProductID, c.OpportunityID}
	known := s.licenses.byOpportunity[key]
	if key.opportunity = core.OtherCRMForm(key.opportunity); key.opportunity != "" && s.out.Format() >= 2 {
		known = slices.Concat(known, s.licenses.byOpportunity[key])
	}
	if len(known) > 0 && s.out.Format() < 5 {
		return known[0]
	}
	for _, l := range known {
		if l.RequestHash == c.RequestHash {
			return l
		}
		if holder == nil && !l.Deal.Annulled {
			holder = l
		}
	}
	return holder
}

// refuseGeneration validates a generation; nil: it is accepted.
func (s *state) refuseGeneration(c *GenerateLicense, customer *Customer) *LicenseResult {
	switch {
	case !s.foreignID(c.OpportunityID):
		return refuseLicense(core.InvalidField, core.WhyNotAForeignID.In("crm_opportunity_id"))
	case !s.foreignID(c.CRMAccount), strings.Contains(c.CRMAccount, "/"):
		return refuseLicense(core.InvalidField, core.WhyNotAForeignID.In("customer/crm_account_id"))
	case core.ValidateID(string(c.ProductID)) != nil:
		return refuseLicense(core.InvalidField, core.WhyNotAnID.In("product/id"))
	case s.tooLong(c.ProductName):
		return refuseLicense(core.InvalidField, core.WhyTooLong.In("product/name"))
	case s.tooLong(c.Company):
		return refuseLicense(core.InvalidField, core.WhyTooLong.In("customer/name"))
	case c.TenantID == "":
		return refuseLicense(core.InvalidField, core.WhyCustomerNotLinked.In("customer/tenant_id"))
	case c.TenantID.Validate() != nil:
		return refuseLicense(core.InvalidField, core.WhyNotATenantID.In("customer/tenant_id"))
	case customer != nil && customer.TenantID != c.TenantID:
		return refuseLicense(core.AlreadyExists, core.WhyCRMAccountTaken.In("customer/crm_account_id", customer.TenantID))
	}
	if refusal := s.refuseTenantOf(c.TenantID, c.VendorID); refusal != nil {
		return refusal
	}
	if code, detail := c.Terms.Check(s.out.Format()); code != core.OK {
		return refuseLicense(code, detail)
	}
	if other := s.licenses.inTheWay(c.TenantID, c.VendorID, c.ProductID, &c.Terms); other != nil {
		return refuseOverlap(other)
	}
	others := s.licenses.ofProduct(c.TenantID, c.VendorID, c.ProductID)
	if c.Decision == nil {
		return s.refuseBeside(others, nil, &c.Terms)
	}
	return others.Mismatch(nil, &c.Terms, s.meta.ClockMillis)
}

func refuseOverlap(other *License) *LicenseResult {
	return &LicenseResult{Code: core.AlreadyExists, Other: other.ID, Detail: core.WhyLicenseOverlaps.Text()}
}

// refuseTenantOf returns why a tenant does not accept a vendor's licenses, or nil. A tenant
// that does not exist yet accepts everything.
func (s *state) refuseTenantOf(id core.TenantID, vendor core.VendorID) *LicenseResult {
	if t := s.tenants[id]; t != nil && s.accepts(id, vendor) { // others learn nothing of it: their licenses wait
		switch t.Status {
		case core.TenantActive, core.TenantPending:
		case core.TenantSuspended:
			return refuseLicense(core.LicenseNotActive, core.WhyTenantSuspended.Text())
		default:
			return refuseLicense(core.LicenseNotActive, core.WhyTenantDeleting.Text())
		}
	}
	if s.buried(id) {
		return refuseLicense(core.LicenseNotActive, core.WhyTenantDeleted.Text())
	}
	if s.blocked(id, vendor) {
		return refuseLicense(core.LicenseNotActive, core.WhyVendorBlocked.Text())
	}
	return nil
}

// newLicense creates a license with the next id of its vendor, tenant and year.
func (s *state) newLicense(v *Vendor, c *GenerateLicense) *License {
	year := int64(time.UnixMilli(c.Terms.StartMillis).UTC().Year())
	prefix, number := s.draw(v, c.TenantID, year, 1)
	l := c.License(s.meta.ClockMillis, s.out.Format())
	l.ID = core.LicenseID(fmt.Sprintf("%s%03d", prefix, number))
	return l
}

// License returns the license that the command makes at a time, without an id.
func (c *GenerateLicense) License(now int64, f fsm.Format) *License {
	l := &License{
		VendorID: c.VendorID, TenantID: c.TenantID, OpportunityID: c.OpportunityID, ProductID: c.ProductID, ProductName: c.ProductName,
		CRMAccount: c.CRMAccount, Company: c.Company, RequestHash: c.RequestHash, Terms: c.Terms,
		Status: core.LicenseGenerated, Fresh: true, Notice: c.Notice, NoticeKey: c.NoticeKey, CreatedMillis: now,
	}
	l.SetPrice(c.Terms.StartMillis, PriceOf(&c.Terms.Terms))
	l.SetLengthFrom(c.Terms.StartMillis, f)
	if c.Decision != nil {
		l.Deal = c.Decision.Deal
	}
	l.Deal.WholeMonths = f >= OutlookFormat
	return l
}

// revise creates a new revision, if the license's group already knows the license or is about
// to.
func (l *License) revise() {
	if l.Revision > 0 {
		l.Revision++
	}
}

// want starts provisioning a license, or makes it wait for its tenant.
func (s *state) want(l *License) {
	if l.Unfit && l.Revision == 0 && s.hasDeals() { // the days on which it waited for room cost nothing
		l.Deal.AcceptedMillis = max(l.Deal.AcceptedMillis, s.meta.ClockMillis)
	}
	l.Unfit = false
	s.supersede(l, &l.Terms)
	if s.takesLicenses(l.TenantID, l.VendorID) && l.Deal.OfferMillis == 0 {
		switch link := s.customers.link(l.TenantID, l.VendorID); {
		case l.Revision > 0 || !s.hasDeals():
		case !l.Deal.OwnPrice:
			s.beginDeal(l)
		case link != nil:
			l.Deal.AcceptedMillis = max(l.Deal.AcceptedMillis, link.AcceptedMillis)
		}
		s.waiveBridged(l)
		l.Status, l.Revision = core.LicenseGenerated, max(l.Revision, l.Refused+1)
		return
	}
	l.Status, l.Fresh = core.LicenseWaitingForTenant, false
}

// takesLicenses reports whether a vendor's licenses can be provisioned to a tenant: it is active, and
// has accepted the vendor.
func (s *state) takesLicenses(id core.TenantID, vendor core.VendorID) bool {
	t := s.tenants[id]
	return t != nil && t.Status == core.TenantActive && s.accepts(id, vendor)
}

// tryUnfit retries the licenses that did not fit a tenant's plan, after the plan or the
// tenant's status has changed.
func (s *state) tryUnfit(id core.TenantID) {
	for _, l := range s.licenses.byTenant[id] {
		switch {
		case l.over():
		case l.Unfit && s.refuseTenantOf(id, l.VendorID) == nil && s.licenses.beside(l).Holder(l, &l.Terms, s.out.Format()) == nil:
			s.changeLicense(l, func() { s.want(l) })
		case l.lags() && (!l.Fresh || s.out.Format() >= 4): // in progress; may have been refused for good
			s.changeLicense(l, l.revise)
		}
	}
}

// deliver provisions the licenses among these that waited for their tenant, which has appeared or
// accepted their vendor, and links the vendors.
func (s *state) deliver(licenses []*License) {
	for _, l := range licenses {
		if l.over() || s.blocked(l.TenantID, l.VendorID) || s.tenants[l.TenantID] == nil {
			continue
		}
		if c := s.customers.find(l.VendorID, l.Account()); c != nil && c.LinkedMillis == 0 && c.TenantID == l.TenantID {
			s.meet(c)
		}
		if l.Status == core.LicenseWaitingForTenant && s.takesLicenses(l.TenantID, l.VendorID) {
			s.changeLicense(l, func() { s.want(l) })
		}
	}
}

// provisionLicense provisions a license that was only generated. If the license has already
// been provisioned, a new notice to its contact is still sent, once.
func (s *state) provisionLicense(c *ProvisionLicense) *LicenseResult {
	l := s.licenses.byID[c.ID]
	switch {
	case l == nil || l.VendorID != c.VendorID:
		return refuseLicense(core.NotFound, core.WhyLicenseMissing.Text())
	case l.Account() != c.CRMAccount && (s.out.Format() < 2 || !core.SameCRMID(l.Account(), c.CRMAccount)):
		return refuseLicense(core.InvalidField, core.WhyOtherCustomer.In("customer/crm_account_id"))
	case l.over() || l.Status == core.LicenseSuspended:
		return refuseLicense(core.LicenseNotActive, core.WhyLicenseIs.Text(l.Status))
	case l.Revision > 0 && (c.Notice == NoticeNowhere || l.Notice != NoticeNowhere || l.NoticeKey == c.NoticeKey ||
		s.refuseTenantOf(l.TenantID, l.VendorID) != nil):
		return s.licensed(l, true)
	case l.Revision > 0:
		s.changeLicense(l, func() {
			l.Notice, l.NoticeKey = c.Notice, c.NoticeKey
			l.revise()
		})
		return s.licensed(l, true)
	}
	if refusal := s.refuseTenantOf(l.TenantID, l.VendorID); refusal != nil {
		return refusal
	}
	// It was refused, and another has been extended since.
	if other := s.licenses.beside(l).Holder(l, &l.Terms, s.out.Format()); other != nil {
		return refuseOverlap(other)
	}
	s.changeLicense(l, func() {
		l.Fresh = false
		if c.Notice != NoticeNowhere {
			l.Notice, l.NoticeKey = c.Notice, c.NoticeKey
		}
		s.want(l)
	})
	return s.licensed(l, false)
}

// licenseSynced ends the saga for a revision. Repeating it changes nothing.
func (s *state) licenseSynced(c *LicenseSynced) *LicenseResult {
	l := s.licenses.byID[c.ID]
	if l == nil || c.Revision > l.Revision {
		return refuseLicense(core.NotFound, core.WhyLicenseMissing.Text())
	}
	if c.Revision == 0 && l.IsOffer() {
		s.changeLicense(l, func() { l.Deal.OfferTold = true })
	}
	if c.Revision <= l.Synced {
		return s.licensed(l, false)
	}
	if l.Synced == 0 && !l.over() && s.hasOutlooks() {
		if l.Refused > 0 && !lastsUntil(&l.Terms, s.meta.ClockMillis) { // it fits only because it has ended, and must end no other
			s.licenseFailed(&LicenseFailed{ID: l.ID, Revision: c.Revision, Code: core.PlanLimitExceeded})
			return s.licensed(l, false)
		}
		if l.Refused > 0 { // it has waited until now, however long ago this attempt began
			s.changeLicense(l, func() { l.Deal.AcceptedMillis = max(l.Deal.AcceptedMillis, s.meta.ClockMillis) })
		}
		s.endBridges(l)
	}
	s.changeLicense(l, func() {
		l.Synced, l.Fresh = c.Revision, false
		if b := l.Before; b != nil && b.Revision <= c.Revision {
			l.Before = nil
			s.events.queueAbout(core.EventLicenseAmended, l)
		}
		if l.Before == nil {
			l.Ended = nil
		}
		if l.ProvisionedMillis == 0 && l.Status != core.LicenseRevoked {
			s.events.queueAbout(core.EventLicenseProvisioned, l)
			l.ProvisionedMillis = s.meta.ClockMillis
			l.Notified = c.Notified
			l.Notice = NoticeNowhere
		}
		if c.Revision == l.Revision && l.Notice != NoticeNowhere {
			l.Notified, l.Notice = c.Notified, NoticeNowhere
		}
		if l.Status == core.LicenseGenerated {
			l.Status = core.LicenseProvisioned
		}
	})
	return s.licensed(l, false)
}

// licenseFailed undoes a revision that the license's group refused, but no later one.
func (s *state) licenseFailed(c *LicenseFailed) *Ack {
	l := s.licenses.byID[c.ID]
	switch {
	case l == nil || l.Revision == 0 || c.Revision > l.Revision || c.Revision <= l.Synced:
	case l.Synced > 0:
		s.takeBack(l, c.Revision)
	case c.Revision != l.Revision: // revised since
	case l.Fresh && (c.Code != core.PlanLimitExceeded || s.out.Format() < 4):
		s.licenses.remove(l)
		s.touch(l)
		s.out.Delete(keyLicense(l.ID))
		s.restoreRenewal(l)
		s.releaseCustomer(l.VendorID, l.Account())
	default:
		ended := *l
		s.changeLicense(l, func() {
			l.Refused, l.Revision, l.Before, l.Ended = l.Revision, 0, nil, nil
			l.Unfit, l.Fresh = c.Code == core.PlanLimitExceeded, false
		})
		s.restoreRenewal(&ended)
	}
	return &Ack{}
}

// takeBack undoes an amendment that is part of a refused revision. It creates a new revision
// rather than reusing the old number, which may still be on its way to the group.
func (s *state) takeBack(l *License, refused uint64) {
	b := l.Before
	if b == nil || b.Revision > refused {
		return
	}
	ended := *l
	s.changeLicense(l, func() {
		l.Terms, l.Prices, l.TermMonths, l.TermDays, l.Before = b.Terms, b.Prices, b.TermMonths, b.TermDays, nil
		l.Deal.Agreed = b.Agreed
		if b.Deal != nil && !l.over() {
			tookOver := l.Deal.TookOverMillis
			l.Deal, l.Deal.TookOverMillis = *b.Deal, tookOver
		}
		// Another license may follow by now.
		l.Terms.AutoRenew = l.Terms.AutoRenew && !s.superseded(l, &l.Terms)
		l.Ended = nil
		l.revise()
	})
	s.restoreRenewal(&ended)
}
