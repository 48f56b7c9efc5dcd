package directory

import (
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func init() {
	handle(OpLicenseAmend, (*state).amendLicense)
	handle(OpLicenseStatus, (*state).setLicenseStatus)
	handle(OpLicensesEnd, (*state).endLicenses)
}

const (
	// MaxEndings bounds how many licenses one EndLicenses handles.
	MaxEndings = 1024
	// maxPrices bounds how often a license's price can change.
	maxPrices = core.MaxPrices
)

// amendLicense changes a license's terms from now on. Repeating it changes nothing.
func (s *state) amendLicense(c *AmendLicense) *LicenseResult {
	l := s.licenses.byID[c.ID]
	if l == nil || l.VendorID != c.VendorID {
		return refuseLicense(core.NotFound, core.WhyLicenseMissing.Text())
	}
	if l.over() {
		return refuseLicense(core.LicenseNotActive, core.WhyLicenseOver.Text(l.Status))
	}
	terms := l.Terms.Amended(c.Fields, &c.Terms)
	if c.Fields&license.AmendFormer != 0 {
		if refusal := refusePrice(&c.Terms.Terms, &l.Terms.Terms); refusal != nil {
			return refusal
		}
	} else if s.out.Format() >= 2 {
		s.delayRaise(l, &terms)
	}
	if terms != l.Terms {
		if c.Revision != 0 && c.Revision != l.Revision {
			return refuseLicense(core.InvalidField, core.WhyLicenseChanged.In("license_revision"))
		}
		if refusal := s.refuseAmendment(l, &terms); refusal != nil {
			return refusal
		}
	}
	if c.Fields&license.AmendAutoRenew != 0 && !c.Terms.AutoRenew {
		s.keepEnded(l)
	}
	if terms == l.Terms {
		return s.licensed(l, false)
	}
	if !l.refused() {
		s.supersede(l, &terms)
	}
	s.changeLicense(l, func() {
		if l.Revision > 0 { // else its group has no say
			l.Before = &Amended{l.Revision + 1, l.Terms, slices.Clone(l.Prices), l.TermMonths, l.TermDays}
		} else {
			s.licenseEvent(core.EventLicenseAmended, l)
		}
		s.reprice(l, &terms)
		if terms.StartMillis != l.Terms.StartMillis || terms.EndMillis != l.Terms.EndMillis {
			l.TermMonths, l.TermDays = term(terms.StartMillis, terms.EndMillis)
		}
		l.Terms = terms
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

// refusePrice refuses fees that a tenant accepts, but that are no longer those of the license.
func refusePrice(accepted, now *license.Terms) *LicenseResult {
	switch {
	case accepted.CommitFeeMinor != now.CommitFeeMinor:
		return refuseLicense(core.InvalidField, core.WhyPriceChanged.In("commit_fee_monthly"))
	case accepted.OverageFeeMinor != now.OverageFeeMinor:
		return refuseLicense(core.InvalidField, core.WhyPriceChanged.In("overage_per_use"))
	}
	return nil
}

// delayRaise keeps the fees that count today until the end of the month, if the new terms raise one
// of them. A tenant that doesn't know the license yet has no say.
func (s *state) delayRaise(l *License, terms *license.Contract) {
	now := s.meta.ClockMillis
	if l.Terms.Former.UntilMillis <= now && terms.Terms == l.Terms.Terms {
		return
	}
	today, next := l.Terms.Former.At(now, l.Terms.Terms), addMonths(monthOf(now), 1)
	raised := terms.CommitFeeMinor > today.CommitFeeMinor || terms.OverageFeeMinor > today.OverageFeeMinor
	terms.Former = license.FormerFees{}
	if raised && l.Revision > 0 {
		terms.Former = license.FormerFees{
			UntilMillis:    next,
			CommitFeeMinor: min(today.CommitFeeMinor, terms.CommitFeeMinor), OverageFeeMinor: min(today.OverageFeeMinor, terms.OverageFeeMinor),
		}
	}
}

// reprice records from when the new fees count.
func (s *state) reprice(l *License, terms *license.Contract) {
	from := s.meta.ClockMillis
	if terms.StartMillis >= from {
		from, l.Prices = terms.StartMillis, nil
	} else {
		l.Prices[0].FromMillis = min(l.Prices[0].FromMillis, terms.StartMillis)
		l.Prices = slices.DeleteFunc(l.Prices, func(p Price) bool { return p.FromMillis > from })
	}
	l.addPrice(from, terms)
	if terms.Former.UntilMillis > from {
		l.addPrice(terms.Former.UntilMillis, terms)
	}
}

// addPrice records the fees that count from a time on, if they differ from those before.
func (l *License) addPrice(from int64, terms *license.Contract) {
	t := terms.Former.At(from, terms.Terms)
	price := Price{FromMillis: from, CommitFeeMinor: t.CommitFeeMinor, OverageFeeMinor: t.OverageFeeMinor, CommitQty: t.CommitQty}
	if n := len(l.Prices); n > 0 {
		last := l.Prices[n-1]
		if last.FromMillis == from { // changed twice at the same time
			l.Prices[n-1] = price
			return
		}
		if last.FromMillis = from; last == price {
			return
		}
	}
	l.Prices = append(l.Prices, price)
}

// setLicenseStatus suspends, resumes or revokes a license. Waiting licenses can also be
// revoked.
func (s *state) setLicenseStatus(c *SetLicenseStatus) *LicenseResult {
	l := s.licenses.byID[c.ID]
	if l == nil || l.VendorID != c.VendorID {
		return refuseLicense(core.NotFound, core.WhyLicenseMissing.Text())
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
			l.RevokedMillis = s.meta.ClockMillis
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
				l.Status, l.RevokedMillis = core.LicenseRevoked, atMillis
				s.licenseEvent(core.EventLicenseRevoked, l)
			}
			l.SuspendedMillis, l.Before, l.Fresh = 0, nil, false
			l.Notice, l.Synced = NoticeNowhere, l.Revision
		})
	}
	return true
}

// Due returns an EndLicenses to propose if a contract has ended, else nil.
func (m *Machine) Due(nowMillis int64) []byte {
	m.mu.RLock()
	defer m.mu.RUnlock()
	ending := m.state.licenses.ending
	if len(ending) == 0 || ending[0].Terms.EndMillis > max(nowMillis, m.state.meta.ClockMillis) {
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
		if len(ending) == 0 || ending[0].Terms.EndMillis > now {
			break
		}
		l := ending[0]
		end := l.Terms.EndMillis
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
			l.Terms.EndMillis = end
			l.revise()
		})
		if l.over() {
			s.releaseCustomer(l.VendorID, l.Account())
		}
	}
	return &Ack{}
}
