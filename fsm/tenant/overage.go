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
	included := min(uses, l.pool.includedLeft(s.now[grainMonth].number))
	if included > 0 {
		l.takenIn(s.now[grainMonth].number).Included += included
		m.book(l, lease, cause, included, 0)
	}
	if uses > included {
		m.book(l, lease, cause, uses-included, l.overageFee(s.clock))
	}
}

// book writes an immutable overage record.
func (m *Machine) book(l *supply, lease *lease, cause license.Cause, uses, fee int64) {
	s, t, k, p := m.state, l.tenant, lease.key, l.pool
	minor := license.Price(fee, uses)
	l.usage.charged(uses, minor)
	r := s.recentOf(l)
	r.day.charged(uses, minor)
	r.hour.charged(uses, minor)
	s.touchLicense(l)
	k.Spend(s.now[grainMonth].number, l.Currency, uses, minor)
	s.touchKey(k)
	t.overageSequence++
	s.touchTenant(t)
	masked := m.store.Format() >= 3
	m.overage = license.Overage{
		Sequence: t.overageSequence, LicenseID: l.ID, LeaseID: core.LeaseID(lease.id), KeyID: k.ID,
		Uses: uses, PriceMinor: fee, Currency: l.Currency, AtMillis: s.clock, Cause: m.causeNumber(t, cause),
		Masked: masked, ChargeMasked: masked,
	}
	if x := lease.extra; x != nil && (x.Kept > 0 || x.Waited) {
		m.noteAvoidable(l, lease)
	}
	if p.pooled {
		m.listCharge(l, l.charges, &chargeRecord{AtMillis: s.clock, Sequence: t.overageSequence})
		l.charges++
	}
	m.keyBytes = layout.Key448(m.keyBytes, layout.PrefixOverage, t.number, s.now[grainMonth].number, t.overageSequence)
	m.put(m.keyBytes, &m.overage)
	m.changed(lease, leaseChange{charged, uses})
	m.warnCaps(t, k, l, uses, minor)
}

// noteAvoidable says in m.overage how much of it was for seats that were kept, and adds up what the tenant's rules could have declined.
func (m *Machine) noteAvoidable(l *supply, lease *lease) {
	o, x, month := &m.overage, lease.extra, l.takenIn(m.state.now[grainMonth].number)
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
	s.intents.Forget(s.clock)
	s.staleAttempts.Forget(m.store, s.clock)
	m.expireSignUps()
	m.expireGathered()
	m.forgetIntended()
	for c, ok := s.credits.Front(); ok && (c.seats == 0 || s.clock-c.ended >= creditMemory); c, ok = s.credits.Front() {
		if c.seats > 0 { // it is its holder's oldest credit
			container.SetList(c.tenant.credits, c.holder, c.tenant.credits[c.holder][1:])
			c.seats = 0
			m.storeCredit(c)
		}
		s.credits.Pop()
	}
	floor := s.clock/calendar.Hour - endedBuckets
	if floor > s.endedFloor {
		m.store.DeleteRange(endedKey(nil, 0, 0, 0), endedKey(nil, floor, 0, 0))
		s.endedFloor = floor
	}
}
