package seats

import (
	"cmp"

	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// A lease's overage counts from the end of its free minutes until the lease ends or is overdue. Nothing is therefore charged for time in
// which the group was unavailable and could not expire the lease.

// countedSeats returns the overage seats of a lease that counts, less those that are exempt.
func (l *Lease) countedSeats() int64 { return int64(l.overage) - l.extra.Exempt }

// freeMillis returns a pool's free minutes.
func (p *Pool) freeMillis() int64 { return int64(p.Metering.FreeMinutes) * 60_000 }

// beginUse charges a new lease, at once or after it has been free for a while. uses applies only if the pool counts overage by use.
func (ms *meters) beginUse(l *Lease, uses, freeMillis int64) {
	if l.pool.Metering.Unit != core.UnitUse {
		uses = int64(l.overage)
	}
	if uses == 0 {
		return
	}
	ms.ledger.changeLease(l, func(x *stored.Extra) {
		x.Uncounted = uses
		if freeMillis > 0 {
			x.FreeUntilMillis = ms.Now + freeMillis
		}
	})
	ms.meterLease(l, ms.Now)
}

// meterLease starts or continues metering a lease at the given time, unless the lease is in its free minutes or overdue.
func (ms *meters) meterLease(l *Lease, at int64) {
	if !l.tracked { // a plain lease has no extras yet
		ms.ledger.changeLease(l, func(*stored.Extra) {})
	}
	x := l.extra
	switch {
	case at >= l.expires:
		ms.stopCounting(l, at)
	case at < x.FreeUntilMillis || x.Counting:
	default:
		uses := x.Uncounted
		ms.ledger.changeLease(l, func(x *stored.Extra) { x.FreeUntilMillis, x.Uncounted = 0, 0 })
		if l.pool.Metering.Unit != core.UnitUse {
			ms.startCounting(l, at)
		} else if uses > 0 {
			seats := max(uses, int64(l.overage))
			for _, part := range ms.decider.assignUses(l, l.allocations(), seats, seats-uses, seats) {
				if part.License.SellsOverage() || !l.pool.Merged() {
					ms.charges.charge(part.License, l, l.cause(), part.Seats)
				}
			}
		}
	}
	ms.Timers.Set(l.timerID(), l.meterDue())
}

// meterDue returns when a lease begins or ceases to count unless something else happens.
func (l *Lease) meterDue() int64 {
	switch x := l.extra; {
	case x.Counting:
		return l.expires
	case x.FreeUntilMillis != 0 && x.FreeUntilMillis < l.expires:
		return x.FreeUntilMillis
	}
	return calendar.Never
}

func (ms *meters) startCounting(l *Lease, at int64) {
	if l.overage == 0 {
		return
	}
	p, x := l.pool, l.extra
	ix, person := p.index, p.personOf(l.requester(), x.ShareKey)
	mt := ix.meters[person]
	if mt == nil {
		mt = &meter{stored.Meter{License: p.Number(), Person: person, UntilMillis: p.PeriodEnd(at), ChangedMillis: at}, ms.NextNumber(p.tenant), p}
		mt.register()
	}
	mt.run(at)
	ms.ledger.changeLease(l, func(x *stored.Extra) { x.Counting, x.Person, x.Exempt = true, person, 0 })
	switch {
	case !p.Merged():
		ms.topUp(mt, l, at, true)
	case person == "": // the command may not have made all of its changes yet
		ix.raiser = l
		ms.storeMeter(mt)
		ms.ledger.markDirty(p)
	default:
		unpaid := min(int64(l.overage), mt.needs(l, true)-mt.Paid)
		ms.ledger.changeLease(l, func(x *stored.Extra) { x.Exempt = max(0, min(unpaid, p.unusedCommitted()-ix.exempt)) })
		ms.topUpPerson(mt, l, at)
	}
}

// topUpPerson charges a person, whose period begins with its first charge.
func (ms *meters) topUpPerson(mt *meter, l *Lease, at int64) {
	if mt.Paid == 0 && l.countedSeats() > 0 {
		mt.UntilMillis = mt.pool.PeriodEnd(at)
	}
	ms.topUp(mt, l, at, at < mt.UntilMillis) // else its timer is about to begin the next period
}

func (ms *meters) stopCounting(l *Lease, at int64) {
	x := l.extra
	if !x.Counting {
		return
	}
	mt := l.pool.index.meters[x.Person]
	mt.run(at)
	ms.ledger.changeLease(l, func(x *stored.Extra) {
		x.Counting, x.Person = false, ""
		if at < l.expires { // an overdue lease keeps Exempt for asMetered
			x.Exempt = 0
		}
	})
	ms.topUp(mt, l, at, false)
	if l.pool.Merged() {
		ms.ledger.markDirty(l.pool)
	}
}

// reconsider lets a person's leases take committed seats before the person is charged again. A nonzero entry in most limits how many a lease takes.
func (ms *meters) reconsider(leases []*Lease, at int64, most map[*Lease]int64) {
	for _, l := range leases {
		ms.stopCounting(l, at)
	}
	for _, l := range leases {
		if p := l.pool; l.overage > 0 && !p.Recounting && ms.decider.mayImprove(l, l.license) {
			ms.pools.improveAfterTickets(l, cmp.Or(most[l], int64(l.overage)))
		}
		ms.meterLease(l, at)
	}
}
