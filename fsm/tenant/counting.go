package tenant

import (
	"cmp"
	"math"

	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// A lease's overage counts from the end of its free minutes until it ends or is overdue. So nobody pays for a time in
// which the group was away and could expire nothing.

// countedSeats returns the overage seats of a lease that counts, less those that are spared.
func (l *lease) countedSeats() int64 { return int64(l.overage) - l.extra.Spared }

// beginUse charges a new lease, now or after its free minutes. By use, that is so many seats.
func (m *Machine) beginUse(l *lease, uses int64) {
	terms := &l.pool.Metering
	if terms.Unit != core.UnitUse {
		uses = int64(l.overage)
	}
	if uses == 0 {
		return
	}
	m.changeLease(l, func(x *leaseExtra) {
		if x.Uncounted = uses; terms.FreeMinutes > 0 {
			x.FreeUntilMillis = m.state.Now + int64(terms.FreeMinutes)*60_000
		}
	})
	m.meterLease(l, m.state.Now)
}

// meterLease brings a lease up to a time: it begins to count, or goes on, unless it is still free or
// overdue.
func (m *Machine) meterLease(l *lease, at int64) {
	if !l.tracked { // it has been a plain one
		m.changeLease(l, func(*leaseExtra) {})
	}
	x := l.extra
	switch {
	case at >= l.expires:
		m.stopCounting(l, at)
	case at < x.FreeUntilMillis || x.Counting:
	default:
		uses := x.Uncounted
		m.changeLease(l, func(x *leaseExtra) { x.FreeUntilMillis, x.Uncounted = 0, 0 })
		if l.pool.Metering.Unit != core.UnitUse {
			m.startCounting(l, at)
		} else if uses > 0 {
			seats := max(uses, int64(l.overage))
			for _, part := range m.state.deal(l, l.stakes(), seats, seats-uses, seats) {
				if part.license.sellsOverage() || !l.pool.pooled {
					m.charge(part.license, l, l.cause(), part.seats)
				}
			}
		}
	}
	m.state.timers.Set(l.timerID(), l.meterDue())
}

// meterDue returns when a lease begins or ceases to count unless something else happens.
func (l *lease) meterDue() int64 {
	switch x := l.extra; {
	case x.Counting:
		return l.expires
	case x.FreeUntilMillis != 0 && x.FreeUntilMillis < l.expires:
		return x.FreeUntilMillis
	}
	return calendar.Never
}

func (m *Machine) startCounting(l *lease, at int64) {
	if l.overage == 0 {
		return
	}
	p, x := l.pool, l.extra
	st, person := p.seating, p.personOf(l.asker(), x.ShareKey)
	mt := st.meters[person]
	if mt == nil {
		mt = &meter{meterRecord{License: p.number, Person: person, UntilMillis: p.periodEnd(at), ChangedMillis: at}, m.nextNumber(p.tenant), p}
		mt.admit()
	}
	mt.run(at)
	m.changeLease(l, func(x *leaseExtra) { x.Counting, x.Person, x.Spared = true, person, 0 })
	switch {
	case !p.pooled:
		m.topUp(mt, l, at, true)
	case person == "": // the command may not have made all of its changes yet
		st.raiser = l
		m.storeMeter(mt)
		m.stir(p)
	default:
		unpaid := min(int64(l.overage), mt.needs(l, true)-mt.Paid)
		m.changeLease(l, func(x *leaseExtra) { x.Spared = max(0, min(unpaid, p.unusedCommitted()-st.spared)) })
		m.topUpPerson(mt, l, at)
	}
}

// topUpPerson charges a person, whose period begins with its first charge.
func (m *Machine) topUpPerson(mt *meter, l *lease, at int64) {
	if mt.Paid == 0 && l.countedSeats() > 0 {
		mt.UntilMillis = mt.pool.periodEnd(at)
	}
	m.topUp(mt, l, at, at < mt.UntilMillis) // else its timer is about to begin the next period
}

func (m *Machine) stopCounting(l *lease, at int64) {
	x := l.extra
	if !x.Counting {
		return
	}
	mt := l.pool.seating.meters[x.Person]
	mt.run(at)
	m.changeLease(l, func(x *leaseExtra) {
		if x.Counting, x.Person = false, ""; at < l.expires { // else asMetered needs to know
			x.Spared = 0
		}
	})
	if m.topUp(mt, l, at, false); l.pool.pooled {
		m.stir(l.pool)
	}
}

// reconsider lets the leases of a person take committed seats before the person is charged again: as many as most says, or all.
func (m *Machine) reconsider(leases []*lease, at int64, most map[*lease]int64) {
	for _, l := range leases {
		m.stopCounting(l, at)
	}
	for _, l := range leases {
		if p := l.pool; l.overage > 0 && !p.Recounting && m.mayImprove(l, l.supply) {
			m.improve(l, m.aheadOf(p, math.MinInt64), cmp.Or(most[l], int64(l.overage)))
		}
		m.meterLease(l, at)
	}
}
