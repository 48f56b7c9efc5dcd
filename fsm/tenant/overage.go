package tenant

import (
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// charge charges uses of a license to a lease. Those that the pool includes have the price 0.
func (m *Machine) charge(l *supply, lease *lease, cause license.Cause, uses int64) {
	s := m.state
	s.accrue(m.store, l)
	included := min(uses, l.pool.includedLeft(s.Month()))
	if included > 0 {
		l.usage.TakenIn(s.Month()).Included += included
		m.book(l, lease, cause, included, 0)
	}
	if uses > included {
		m.book(l, lease, cause, uses-included, l.overageFee(s.Now))
	}
}

// book writes an immutable overage record.
func (m *Machine) book(l *supply, lease *lease, cause license.Cause, uses, fee int64) {
	s, t, k, p := m.state, l.tenant, lease.key, l.pool
	minor := license.Price(fee, uses)
	s.seriesOf(l).CountCharge(uses, minor)
	s.touchLicense(l)
	k.Spend(s.Month(), l.Currency, uses, minor)
	s.touchKey(k)
	t.overageSequence++
	s.touchTenant(t)
	masked := m.store.Format() >= 3
	m.overage = license.Overage{
		Sequence: t.overageSequence, LicenseID: l.ID, LeaseID: core.LeaseID(lease.id), KeyID: k.ID,
		Uses: uses, PriceMinor: fee, Currency: l.Currency, AtMillis: s.Now, Cause: m.causeNumber(t, cause),
		Masked: masked, ChargeMasked: masked,
	}
	if x := lease.extra; x != nil && (x.Kept > 0 || x.Waited) {
		m.noteAvoidable(l, lease)
	}
	if p.pooled {
		m.listCharge(l, l.usage.Charges, &chargeRecord{AtMillis: s.Now, Sequence: t.overageSequence})
		l.usage.Charges++
	}
	m.keyBytes = layout.Key448(m.keyBytes, layout.PrefixOverage, t.number, s.Month(), t.overageSequence)
	m.put(m.keyBytes, &m.overage)
	m.changed(lease, leaseChange{charged, uses})
	m.warnCaps(t, k, l, uses, minor)
}

// noteAvoidable says in m.overage how much of it was for seats that were kept, and adds up what the tenant's rules could have declined.
func (m *Machine) noteAvoidable(l *supply, lease *lease) {
	o, x, month := &m.overage, lease.extra, l.usage.TakenIn(m.state.Month())
	o.Kept = min(o.Uses, x.Kept)
	m.annotate(lease, func(x *leaseExtra) { x.Kept -= o.Kept })
	month.KeptMinor = txn.AddUp(month.KeptMinor, license.Price(o.PriceMinor, o.Kept))
	if x.Waited {
		month.WaitingMinor = txn.AddUp(month.WaitingMinor, o.Cost())
	}
}

// forget drops whatever has become too old. It runs at the start of every entry.
func (m *Machine) forget() {
	s := m.state
	s.intents.Forget(s.Now)
	s.staleAttempts.Forget(m.store, s.Now)
	m.expireSignUps()
	m.expireGathered()
	m.forgetIntended()
	for c, ok := s.credits.Front(); ok && (c.seats == 0 || s.Now-c.ended >= creditMemory); c, ok = s.credits.Front() {
		if c.seats > 0 { // it is its holder's oldest credit
			container.SetList(c.tenant.credits, c.holder, c.tenant.credits[c.holder][1:])
			c.seats = 0
			m.storeCredit(c)
		}
		s.credits.Pop()
	}
	floor := s.Now/calendar.Hour - endedBuckets
	if floor > s.endedFloor {
		m.store.DeleteRange(endedKey(nil, 0, 0, 0), endedKey(nil, floor, 0, 0))
		s.endedFloor = floor
	}
}
