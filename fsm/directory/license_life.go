package directory

import (
	"cmp"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func init() {
	handle(OpLicenseAmend, (*state).amendLicense)
	handle(OpLicenseStatus, (*state).setStatusAsVendor)
	handle(OpLicensesEnd, (*state).endLicenses)
}

const (
	// MaxEndings bounds how many licenses one EndLicenses handles.
	MaxEndings = 1024
	// maxPrices bounds how often a license's price can change.
	maxPrices = core.MaxPrices
)

// amendLicense changes a license's terms. Repeating it changes nothing.
func (s *state) amendLicense(c *AmendLicense) *LicenseResult {
	l := s.licenses.byID[c.ID]
	if l == nil || l.VendorID != c.VendorID {
		return refuseLicense(core.NotFound, core.WhyLicenseMissing.Text())
	}
	if c.FromMillis > s.meta.ClockMillis {
		return refuseLicense(core.InvalidField, core.WhyNotPast.In("correct_from"))
	}
	if l.over() {
		return s.correctEnded(l, c)
	}
	if refusal := refusePrice(c, &l.Terms); refusal != nil {
		return refusal
	}
	next := *l
	next.Terms, next.Prices = l.Terms.Amended(c.Fields, &c.Terms), slices.Clone(l.Prices)
	if s.hasDeals() {
		s.amendPrices(l, &next, c)
		s.amendDates(l, &next, c)
	} else {
		s.amendEarlier(l, &next, c)
	}
	changed := next.Terms != l.Terms || !slices.Equal(next.Prices, l.Prices)
	if changed {
		if c.Revision != 0 && c.Revision != l.Revision {
			return refuseLicense(core.InvalidField, core.WhyLicenseChanged.In("license_revision"))
		}
		if refusal := s.refuseAmendment(l, &next.Terms); refusal != nil {
			return refusal
		}
	}
	if c.Fields&license.AmendAutoRenew != 0 && !c.Terms.AutoRenew {
		s.keepEnded(l)
	}
	if !changed {
		return s.licensed(l, false)
	}
	if !l.refused() {
		s.supersede(l, &next.Terms)
	}
	s.changeLicense(l, func() {
		if l.Revision > 0 { // else its group has no say
			l.Before = &Amended{l.Revision + 1, l.Terms, l.Prices, l.TermMonths, l.TermDays, l.Deal.Agreed}
		} else {
			s.licenseEvent(core.EventLicenseAmended, l)
		}
		l.Terms, l.Prices, l.TermMonths, l.TermDays, l.Deal = next.Terms, next.Prices, next.TermMonths, next.TermDays, next.Deal
		l.revise()
	})
	return s.licensed(l, false)
}

// refuseAmendment validates an amendment of l to these terms; nil: it is accepted.
func (s *state) refuseAmendment(l *License, terms *license.Contract) *LicenseResult {
	if refusal := s.refuseTenantOf(l.TenantID, l.VendorID); refusal != nil {
		return refusal
	}
	if code, detail := terms.Check(s.out.Format()); code != core.OK {
		return refuseLicense(code, detail)
	}
	if terms.StartMillis != l.Terms.StartMillis && l.Terms.StartMillis < s.meta.ClockMillis {
		return refuseLicense(core.InvalidField, core.WhyHasBegun.In("contract/start_date"))
	}
	unused := l.Terms.StartMillis >= s.meta.ClockMillis || l.Status == core.LicenseGenerated || l.Status == core.LicenseWaitingForTenant
	if terms.Seats.Metering != l.Terms.Seats.Metering && !unused { // it would be a new price, at once and unannounced
		return refuseLicense(core.InvalidField, core.WhyMeteringFixed.In("entitlement/metering"))
	}
	if heavier, missing := terms.Seats.Weights.Above(l.Terms.Seats.Weights); heavier+missing != "" && !unused && l.priced() {
		return refuseLicense(core.InvalidField, core.WhyWeightsFixed.In("entitlement/weights", cmp.Or(heavier, missing)))
	}
	weighs := func(o *License) bool { return o.Terms.Seats.Weights != "" && (o == l || l.Terms.AddOn && !o.over()) }
	if !terms.Seats.Share.Covers(l.Terms.Seats.Share) && !unused && l.priced() && slices.ContainsFunc(s.licenses.beside(l), weighs) {
		return refuseLicense(core.InvalidField, core.WhySharingFixed.In("entitlement/seat_terms/share"))
	}
	ends := terms.EndMillis != 0 && terms.EndMillis != l.Terms.EndMillis
	if ends && terms.EndMillis <= s.meta.ClockMillis && s.out.Format() >= 2 { // those days may be invoiced
		return refuseLicense(core.InvalidField, core.WhyEndPassed.In("contract/end_date"))
	}
	if other := s.licenses.holder(l, terms); other != nil {
		return refuseOverlap(other)
	}
	if refusal := s.refuseBeside(s.licenses.beside(l), l, terms); refusal != nil {
		return refusal
	}
	if terms.AutoRenew && s.superseded(l, terms) {
		return refuseLicense(core.InvalidField, core.WhyLicenseFollows.In("contract/auto_renew"))
	}
	if len(l.Prices) >= maxPrices {
		return refuseLicense(core.Overloaded, core.WhyAmendedTooOften.Text())
	}
	if l.Before != nil {
		return refuseLicense(core.Overloaded, core.WhyAmendmentUnderWay.Text())
	}
	return nil
}

// superseded reports whether another license of the same product, other than a refused one,
// begins after terms end.
func (s *state) superseded(l *License, terms *license.Contract) bool {
	for _, o := range s.licenses.beside(l) {
		if o != l && !o.over() && !o.refused() && follows(&o.Terms, terms) {
			return true
		}
	}
	return false
}

// refusePrice refuses a raise that a tenant accepts, but that is no longer the license's.
func refusePrice(c *AmendLicense, now *license.Contract) *LicenseResult {
	switch {
	case c.Fields&license.AmendFormer == 0:
	case c.Terms.CommitFeeMinor != now.CommitFeeMinor:
		return refuseLicense(core.InvalidField, core.WhyPriceChanged.In("commit_fee_monthly"))
	case c.Terms.OverageFeeMinor != now.OverageFeeMinor:
		return refuseLicense(core.InvalidField, core.WhyPriceChanged.In("overage_per_use"))
	case c.Asked && c.AskedQty != now.CommitQty:
		return refuseLicense(core.InvalidField, core.WhyPriceChanged.In("commit_qty"))
	case c.FromMillis != 0 && c.FromMillis != now.Raise.FromMillis:
		return refuseLicense(core.InvalidField, core.WhyPriceChanged.In("correct_from"))
	}
	return nil
}

// setLicenseStatus suspends, resumes or revokes a license. Waiting licenses can also be
// revoked.
func (s *state) setLicenseStatus(c *SetLicenseStatus) *LicenseResult {
	l := s.licenses.byID[c.ID]
	if l == nil || l.VendorID != c.VendorID {
		return refuseLicense(core.NotFound, core.WhyLicenseMissing.Text())
	}
	if c.WaiveMillis != 0 || c.Annul && l.over() {
		return s.waive(l, c)
	}
	if l.Status == c.Status {
		return s.licensed(l, false)
	}
	inForce := l.Revision > 0 && !l.over()
	switch c.Status {
	case core.LicenseSuspended, core.LicenseProvisioned:
		if !inForce {
			return refuseLicense(core.LicenseNotActive, core.WhyLicenseIs.Text(l.Status))
		}
	case core.LicenseRevoked:
		if l.over() {
			return refuseLicense(core.LicenseNotActive, core.WhyLicenseIs.Text(l.Status))
		}
	default:
		return refuseLicense(core.InvalidField,
			core.WhyNotOneOf.In("status", core.LicenseSuspended, core.LicenseProvisioned, core.LicenseRevoked))
	}
	if c.Status == core.LicenseProvisioned && l.Status == core.LicenseGenerated {
		return s.licensed(l, false) // being provisioned
	}
	if c.Status == core.LicenseProvisioned {
		if refusal := s.refuseTenantOf(l.TenantID, l.VendorID); refusal != nil {
			return refusal
		}
	}
	s.changeLicense(l, func() {
		l.Status, l.SuspendedMillis = c.Status, 0
		switch c.Status {
		case core.LicenseSuspended:
			l.SuspendedMillis = s.meta.ClockMillis
			s.licenseEvent(core.EventLicenseSuspended, l)
		case core.LicenseRevoked:
			l.RevokedMillis, l.Deal.Annulled = s.meta.ClockMillis, c.Annul
			s.hold(l, c.Paid)
			s.licenseEvent(core.EventLicenseRevoked, l)
		default:
			s.licenseEvent(core.EventLicenseResumed, l)
		}
		l.Fresh = false
		l.revise()
	})
	// It never took another license's place.
	if l.Status == core.LicenseRevoked && l.Synced == 0 {
		s.restoreRenewal(l)
	}
	s.releaseCustomer(l.VendorID, l.Account())
	return s.licensed(l, false)
}

// endLicensesOf revokes the licenses of a tenant that is being removed, as of a certain time. It
// revokes at most MaxEndings in one go, and reports whether all are over. The tenant's group need
// not be told, since it grants nothing any more. The agreed terms are kept for the vendors' bills.
func (s *state) endLicensesOf(id core.TenantID, atMillis int64) bool {
	ended := 0
	for _, l := range s.licenses.byTenant[id] {
		if l.over() && !l.lags() {
			continue
		}
		if ended == MaxEndings && s.out.Format() >= 2 {
			return false
		}
		ended++
		s.changeLicense(l, func() {
			if !l.over() {
				l.Leave(s.lives.byID[id].LeftMillis, atMillis)
				l.Status, l.RevokedMillis = core.LicenseRevoked, atMillis
				s.licenseEvent(core.EventLicenseRevoked, l)
			}
			l.SuspendedMillis, l.Before, l.Fresh = 0, nil, false
			l.Notice, l.Synced = NoticeNowhere, l.Revision
		})
	}
	return true
}

// Due returns an EndLicenses to propose if a contract has ended or loses seats, else nil.
func (m *Machine) Due(nowMillis int64) []byte {
	m.mu.RLock()
	defer m.mu.RUnlock()
	ending := m.state.licenses.ending
	if len(ending) == 0 || ending[0].dueMillis() > max(nowMillis, m.state.meta.ClockMillis) {
		return nil
	}
	return m.command(OpLicensesEnd.Op, &EndLicenses{Limit: MaxEndings})
}

// endLicenses renews or expires licenses whose contracts have ended. A license's group need
// not be told about an expiry, since it has the dates. It does need the new end of a renewal;
// until that arrives, a license with automatic renewal stays valid there.
func (s *state) endLicenses(c *EndLicenses) *Ack {
	now := s.meta.ClockMillis
	for range min(c.Limit, MaxEndings) {
		ending := s.licenses.ending
		if len(ending) == 0 || ending[0].dueMillis() > now {
			break
		}
		l := ending[0]
		end := l.Terms.EndMillis
		if l.dueMillis() != end {
			s.changeLicense(l, func() {
				l.Terms.Former, l.Terms.Raise = license.FormerFees{}, license.Raise{}
				l.revise()
			})
			continue
		}
		if s.removedBefore(l.TenantID, end) {
			break // that may have ended MaxEndings licenses
		}
		if l.Terms.AutoRenew {
			end = renewed(l.Terms.StartMillis, end, l.TermMonths, l.TermDays, now)
		}
		longer := l.Terms
		if longer.EndMillis = end; s.licenses.holder(l, &longer) != nil {
			end = now // the license in the way has taken its place
		}
		s.changeLicense(l, func() {
			if end <= now {
				l.Status = core.LicenseExpired
				s.licenseEvent(core.EventLicenseExpired, l)
				return
			}
			s.licenseEvent(core.EventLicenseRenewed, l)
			s.renewDeal(l)
			l.Terms.EndMillis = end
			l.revise()
		})
		if l.over() {
			s.releaseCustomer(l.VendorID, l.Account())
		}
	}
	return &Ack{}
}
