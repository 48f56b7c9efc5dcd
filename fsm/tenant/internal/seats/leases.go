package seats

import (
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/audit"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// extend renews a lease that is not borrowed for one TTL.
func (ls *Leases) extend(l *Lease, idle bool) {
	ls.ledger.extendTo(l, ls.Now+int64(l.ttl))
	ls.setIdle(l, idle)
	if l.tracked || l.overage > 0 && l.pool.index != nil {
		ls.meters.meterLease(l, ls.Now)
	}
}

// setIdle records whether a lease's program is idle.
func (ls *Leases) setIdle(l *Lease, idle bool) {
	if idle == (l.extra != nil && l.extra.IdleMillis != 0) {
		return
	}
	ls.ledger.changeLease(l, func(x *stored.Extra) {
		x.IdleMillis = 0
		if idle {
			x.IdleMillis = ls.Now
			ls.ledger.freeRoom(l.pool, x.RuleUses, x.Generation)
			ls.ledger.markDirty(l.pool)
		}
	})
}

// reallocate replaces a live lease's allocations, keeping its number of seats.
func (ls *Leases) reallocate(l *Lease, allocations []stored.Allocation) {
	if retyped := stored.Sum(allocations).Commit != int64(l.commit); l.tracked && (retyped || !l.pool.Merged()) {
		ls.meters.stopCounting(l, ls.Now)
	}
	ls.ledger.reallocate(l, allocations)
	if l.pool.index != nil {
		ls.meters.meterLease(l, ls.Now)
		ls.refunds.changed(l, leaseChange{kind: reallocated})
		ls.ledger.markHomeOf(l) // it may have lost its overage
	}
}

// retypeAs is reallocate for a lease that may get its first overage. The free minutes count from when the lease was issued.
func (ls *Leases) retypeAs(l *Lease, allocations []stored.Allocation) {
	if until := l.issued + l.pool.freeMillis(); l.overage == 0 && until > ls.Now {
		ls.ledger.changeLease(l, func(x *stored.Extra) { x.FreeUntilMillis = until })
	}
	ls.reallocate(l, allocations)
}

// giveBackJob ends a lease for its holder, after the other leases of its job.
func (ls *Leases) giveBackJob(l *Lease, r *license.Return) error {
	others, _ := l.pool.tenant.others(l.id, l.extra.InJob())
	for _, other := range others {
		if err := ls.giveBackLease(other, r); err != nil {
			return err
		}
	}
	return ls.giveBackLease(l, r)
}

func (ls *Leases) giveBackLease(l *Lease, r *license.Return) error {
	if r.Crashed {
		return ls.expire(l, &r.Caller)
	}
	ls.endLease(l, core.EndReturned)
	if l.lingers() {
		ls.queue.linger(l, core.Pool{Commit: int64(l.commit), Overage: int64(l.overage) - l.orPlain().Uncounted})
	}
	ls.describeLease(audit.ActionReturn, audit.Success, l)
	ls.entry.Address, ls.entry.LibVersion = r.Caller.Address, r.Caller.LibVersion
	ls.recordAudit(l.pool.tenant)
	return nil
}

// Release forcibly ends a live lease and records the actor.
func (ls *Leases) Release(l *Lease, actor string) {
	ls.endLease(l, core.EndReleased)
	ls.auditRelease(l, actor)
}

func (ls *Leases) auditRelease(l *Lease, actor string) {
	ls.describeLease(audit.ActionRelease, audit.Success, l)
	ls.entry.Actor = actor
	ls.recordAudit(l.pool.tenant)
}

// reclaimLease ends a lease because it is idle.
func (ls *Leases) reclaimLease(l *Lease) {
	ls.unseat(l)
	ls.ledger.annotate(l, func(x *stored.Extra) { x.Reclaimed = true })
	ls.endLease(l, core.EndReleased)
	ls.describeLease(audit.ActionReclaim, audit.Success, l)
	ls.recordAudit(l.pool.tenant)
}

// expireOverdue ends a pool's overdue leases and returns how many. In a merged pool, ExpireBatch and the work budget limit their number.
func (ls *Leases) expireOverdue(p *Pool, now int64) (ended int, err error) {
	for len(p.leases) > 0 && p.leases[0].bound <= now {
		if spent := ended >= ExpireBatch || ended > 0 && ls.Budget <= 0; spent && p.Merged() {
			break
		}
		stale := ls.ledger.raise(p)
		if !stale {
			if err := ls.expire(p.leases[0], nil); err != nil {
				return ended, err
			}
			ended++
		}
	}
	return ended, nil
}

// expire ends a lease that was not extended in time, or whose program is said to have crashed.
func (ls *Leases) expire(l *Lease, by *license.Caller) error {
	continued := ls.queue.continuedSeats(l)
	if err := ls.refunds.died(l, core.EndExpired); err != nil {
		return err
	}
	ls.queue.linger(l, core.Pool{Commit: max(0, int64(l.commit)-continued)})
	ls.describeLease(audit.ActionExpire, audit.Success, l)
	if by != nil {
		ls.entry.Address, ls.entry.LibVersion = by.Address, by.LibVersion
	}
	ls.recordAudit(l.pool.tenant)
	return nil
}

// endLease frees a live lease's seats and moves its record to the ended leases.
func (ls *Leases) endLease(l *Lease, reason core.EndReason) {
	ls.giveSeatsUp(l)
	ls.refunds.ended(l)
	ls.ledger.closeLease(l, reason)
}

// giveSeatsUp frees a live lease's seats.
func (ls *Leases) giveSeatsUp(l *Lease) {
	ls.ledger.markSiblings(l)
	ls.unseat(l)
	ls.ledger.vacateSeats(l)
	ls.ledger.markHomesAround(l)
	if l.shares() {
		ls.queue.completeOffers(l)
		if rest := l.pool.index.shares[l.extra.ShareKey]; rest != nil && len(rest.leases) == 1 {
			ls.ledger.markHomeOf(rest.oldest())
		}
	}
}

// unseat begins the end of a lease: it passes on the seats that others share, and stops its meter. Calling
// it again does nothing.
func (ls *Leases) unseat(l *Lease) {
	if !l.tracked {
		return
	}
	ls.ledger.accrue(l.license)
	counted := l.extra.FreeUntilMillis == 0
	ls.meters.stopCounting(l, ls.Now)
	ls.ledger.withdrawLease(l)
	if l.Borrowed() {
		ls.passSeats(l, counted, true)
	}
	ls.passSeats(l, counted, false)
	ls.ledger.passLimits(l)
}
