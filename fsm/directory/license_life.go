package directory

import (
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func init() {
	handle(OpLicenseStatus, (*state).setStatusAsVendor)
	handle(OpLicensesEnd, (*state).endLicenses)
}

const (
	// MaxEndings bounds how many licenses one EndLicenses handles.
	MaxEndings = 1024
	// maxPrices bounds how often a license's price can change.
	maxPrices = core.MaxPrices
)

// setLicenseStatus suspends, resumes or revokes a license. Since format 4 only a tenant's leaving revokes through it.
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
			s.events.queueAbout(core.EventLicenseSuspended, l)
		case core.LicenseRevoked:
			l.RevokedMillis, l.Deal.Annulled = s.meta.ClockMillis, c.Annul
			s.hold(l, c.Paid)
			s.events.queueAbout(core.EventLicenseRevoked, l)
		default:
			s.events.queueAbout(core.EventLicenseResumed, l)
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
				l.Leave(s.lives.byID[id].LeftMillis, atMillis, s.out.Format())
				l.Status, l.RevokedMillis = core.LicenseRevoked, atMillis
				s.events.queueAbout(core.EventLicenseRevoked, l)
			}
			l.SuspendedMillis, l.Before, l.Fresh = 0, nil, false
			l.Notice, l.Synced = NoticeNowhere, l.Revision
		})
	}
	return true
}

// Due returns an EndLicenses to propose if a contract has ended, or a change or an offer has waited long enough, else nil.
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
			offer := l.IsOffer()
			s.changeLicense(l, func() {
				l.StopWaiting()
				l.revise()
			})
			if offer {
				s.deliver([]*License{l})
			}
			continue
		}
		if s.removedBefore(l.TenantID, end) {
			break // that may have ended MaxEndings licenses
		}
		if s.hasOutlooks() {
			s.endTerm(l)
		} else {
			s.endTermByFlag(l)
		}
	}
	return &Ack{}
}

// ShortTerm is the number of days below which terms are too many to renew one by one, or to begin a billing cycle each.
const ShortTerm = 28

// endTerm renews a license for one term, or expires it. So terms that are long past end in the order of their days.
func (s *state) endTerm(l *License) {
	end, now := l.Terms.EndMillis, s.meta.ClockMillis
	after := end
	if l.TermMonths == 0 && l.TermDays < ShortTerm {
		after = now
	}
	outlook, next := s.licenses.beside(l).mains().outlook(l, s.leaves(l.TenantID), after)
	if outlook.Lapse != "" || next.EndMillis <= end {
		s.setOutlook(l, outlook)
		s.expire(l)
		return
	}
	s.changeLicense(l, func() {
		if next.TermMonths > 0 || next.TermDays >= ShortTerm {
			l.BeginCycle(end)
		}
		if s.renew(l, next); next.EndMillis > now { // or else the next step tells
			s.events.queueAbout(core.EventLicenseRenewed, l)
			l.revise()
		}
	})
}

// renew begins a license's next term. The caller stores it.
func (s *state) renew(l *License, next Renewal) {
	s.renewDeal(l)
	l.Terms.EndMillis, l.TermMonths, l.TermDays = next.EndMillis, next.TermMonths, next.TermDays
}

func (s *state) expire(l *License) {
	s.changeLicense(l, func() {
		l.Status = core.LicenseExpired
		s.events.queueAbout(core.EventLicenseExpired, l)
	})
	s.releaseCustomer(l.VendorID, l.Account())
}
