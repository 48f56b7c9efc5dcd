package seats

import (
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/timers"
)

func (l *Lease) timerID() timers.ID {
	return timers.ID{Kind: timers.Lease, Tenant: l.pool.tenant.Number, Number: l.id}
}

func (p *Pool) timerID() timers.ID {
	return timers.ID{Kind: timers.Pool, Tenant: p.tenant.Number, Number: uint64(p.Number())}
}

func (mt *meter) timerID() timers.ID {
	return timers.ID{Kind: timers.Meter, Tenant: mt.pool.tenant.Number, Number: mt.number}
}

func (h *Hold) timerID() timers.ID {
	return timers.ID{Kind: timers.Hold, Tenant: h.tenant.Number, Number: h.number}
}

// timersOf returns the heap that has a hold's timer.
func (lg *Ledger) timersOf(h *Hold) *timers.Heap {
	if h.IsTicket() {
		return &lg.Tickets
	}
	return &lg.Timers
}

func (lg *Ledger) time(h *Hold) { lg.timersOf(h).Set(h.timerID(), h.UntilMillis) }

// TicketsDue returns when the next ticket ends. Under a new leader none does before its caller had time to ask again.
func (e *Engine) TicketsDue() int64 { return max(e.Tickets.Next(), e.LeadSince+offerLife) }

// expireTickets ends up to a given number of tickets that are due. Unlike other timers, these wait for an Expire, which comes
// after a new leader's first command.
func (e *Engine) expireTickets(most int64) {
	for ; most > 0 && e.TicketsDue() <= e.Now; most-- {
		e.Ledger.giveUp(actionTicketEnded, e.firstTicket())
		e.Budget -= 2 * ChangeCost
		if e.Budget <= 0 && e.Pooling {
			return
		}
	}
}

func (e *Engine) firstTicket() *Hold {
	due := e.Tickets.First()
	return e.Host.Tenant(due.Tenant).seats.holds[due.Number]
}

// ExpireDue ends up to a given number of overdue leases, and as many tickets.
func (e *Engine) ExpireDue(most int64) error {
	for left := most; left > 0 && e.Ledger.NextExpiry() <= e.Now && (e.Budget > 0 || !e.Pooling); {
		p := e.Ledger.due[0]
		stale := e.Ledger.raise(p)
		if stale {
			continue
		}
		if err := e.Leases.expire(p.leases[0], nil); err != nil {
			return err
		}
		left--
	}
	e.expireTickets(most)
	return nil
}

// ForgetOld drops intents, credits and ended leases that have become too old.
func (e *Engine) ForgetOld() {
	e.Ledger.Intents.Forget(e.Now)
	e.StaleAttempts.Forget(e.Store, e.Now)
	e.refunds.forgetCredits()
	floor := e.Now/calendar.Hour - stored.EndedBuckets
	if floor > e.Ledger.EndedFloor {
		e.Store.DeleteRange(stored.EndedKey(nil, 0, 0, 0), stored.EndedKey(nil, floor, 0, 0))
		e.Ledger.EndedFloor = floor
	}
}

// RunDue handles one of the engine's timers that is due.
func (e *Engine) RunDue(t *Tenant, due timers.Timer) error {
	switch due.Kind {
	case timers.Lease:
		e.meters.meterLease(t.leases.get(due.Number), due.At)
	case timers.Pool:
		e.Pools.settle(PoolOf(t.License(uint32(due.Number))))
	case timers.Meter:
		e.meters.turnMeter(t.seats.meters[due.Number], due.At)
	case timers.Hold:
		e.Ledger.EndLingering(t.seats.holds[due.Number])
	case timers.Merge:
		e.Pools.mergeSome(t)
	case timers.Regroup:
		e.Pools.regroupLater(t, e.Pools.regroup(t, t.Regrouping.License, ""))
	case timers.Backlog:
		return e.refunds.workOff(t, due.Number)
	case timers.Key, timers.Retention: // the host handles these
	}
	return nil
}

// Resume sets the timers and expiries of a tenant that comes into service.
func (e *Engine) Resume(t *Tenant) {
	for _, h := range t.seats.holds { // map order doesn't matter here or below: a heap's order is total
		e.Ledger.time(h)
	}
	for _, mt := range t.seats.meters {
		e.Timers.Set(mt.timerID(), mt.due())
	}
	for number, b := range t.seats.backlogs {
		e.Timers.Set(timers.ID{Kind: timers.Backlog, Tenant: t.Number, Number: number}, b.DueMillis)
	}
	e.Ledger.schedulePools(t)
	e.Pools.TimeMerging(t)
	e.Pools.timeRegrouping(t)
	for p := range t.Pools() {
		e.Timers.Set(p.timerID(), p.due())
		if p.index == nil {
			continue
		}
		for _, leases := range p.index.metered {
			for l := range leases {
				e.Timers.Set(l.timerID(), l.meterDue())
			}
		}
	}
}

// SettleAll ends a command: it settles the dirty pools, and then calls tell for each changed pool that has watchers.
func (e *Engine) SettleAll(tell func(*Pool)) {
	if len(e.Ledger.dirtyPools)+len(e.Ledger.watched) == 0 {
		return
	}
	e.Pools.SettleDirty()
	for _, p := range e.Ledger.watched {
		tell(p)
	}
	e.Ledger.watched = container.Reuse(e.Ledger.watched)
}
