package seats

import (
	"cmp"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/supply"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/usage"
)

// Any change to a pool's licenses, rules, leases or holds marks the pool dirty, and the command ends by settling it.
//
// Settling can take long, so it counts against a work budget that is the same on every replica. When the budget is spent, the pool's
// record stores what is left, and its timer continues the work in later entries.

// markDirty notes that a pool may have to be settled, or its watchers told. That happens at the end of the command.
func (lg *Ledger) markDirty(p *Pool) {
	if p.watched > 0 {
		lg.watched = append(lg.watched, p)
	}
	if !p.dirty && p.needsSettling() {
		p.dirty = true
		lg.dirtyPools = append(lg.dirtyPools, p)
	}
}

// needsSettling reports whether a change can leave a pool with anything to settle. For most pools it can't.
func (p *Pool) needsSettling() bool {
	switch {
	case p.Work != stored.WorkNone, p.Timed(), p.mayAttract(), p.mayRecall():
		return true
	case p.hasTickets(), p.Kept > 0:
		return true
	}
	return p.index != nil && len(p.index.freed)+p.index.orphaned.Size > 0
}

// SettleDirty settles all pools that are marked dirty.
func (ps *Pools) SettleDirty() {
	for i := 0; i < len(ps.ledger.dirtyPools); i++ { // an offer marks its ticket's other pools dirty
		if p := ps.ledger.dirtyPools[i]; p.Merged() {
			p.dirty = false
			ps.settle(p)
		} else {
			ps.queue.serve(p)
			p.dirty = false
		}
	}
	ps.ledger.dirtyPools = container.Reuse(ps.ledger.dirtyPools)
}

// settle makes a pool settled, as doc.go defines it, or gets as far as the work budget allows. Free seats go to whoever would lose
// most without them: first programs that would have to stop, then those that wait to start, then those that only pay more.
func (ps *Pools) settle(p *Pool) {
	// 1. Find the licenses in force, since every later step counts their seats.
	supplyChanged := ps.followClock(p)

	// 2. If licenses or rules have changed, review each lease and hold. Only then is it known which seats are free.
	neededReview, wasRecounting := supplyChanged || !p.isReviewed(ps.Now), p.Recounting
	ps.review(p)
	if wasRecounting && !p.Recounting && p.tenant.spansPools() { // it could take no transfers meanwhile, so the other pools try again
		ps.followChange(p.related())
		supplyChanged = true
	}
	if p.index == nil && !p.mayAttract() && !p.mayRecall() { // it has only plain leases, and nobody wants its seats
		ps.storeProgress(p)
		return
	}
	p.indexed()

	// 3. Give free seats to leases whose license has ended. A review that is still under way does that itself.
	done := true
	if p.Work == stored.WorkNone {
		done = ps.reassignOrphaned(p)
	}

	// 4. Pass on the room that has come free under seat rules. That puts parked tickets back in line, before the line is served.
	ps.queue.reuseFreedRoom(p)

	// 5. After a review, trade leases with the other pools, since that changes what the next step can give away.
	postponed := false
	if neededReview {
		postponed = ps.tradeLeases(p, supplyChanged)
	}

	// 6. Give out the seats that are still free. Not during a recount, when the rules would let too much through.
	// An unfinished review has spent the budget, so no ticket gets ahead of it.
	if done && !postponed && !p.Recounting {
		done = ps.giveOutFreeSeats(p)
	}
	if !done && p.Work == stored.WorkNone {
		p.Work = stored.WorkOffers
	}

	// 7. Transfer the overage that the review has made to committed seats of other pools.
	if neededReview {
		ps.shedOverage(p)
	}

	// 8. Update the meters last, so that they don't charge overage that the steps above have ended.
	ps.meters.balanceMeters(p)
	ps.storeProgress(p)
}

// tradeLeases lets in the leases that other pools leave behind, and lets the pool's own go home. For that it reviews the vendor's other pools,
// whose licenses may have changed at the same time. If its own supply has changed, a pool with tickets is also marked dirty again, and
// gives out no seats before that next turn: the change has marked other pools dirty, whose leases may still need the seats.
func (ps *Pools) tradeLeases(p *Pool, supplyChanged bool) (postponed bool) {
	postponed = supplyChanged && p.hasTickets() && len(p.tenant.Weighing) > 0
	homes := p.homes()
	contested := p.hasTickets() || p.mayRecall() || len(homes) > 0
	if contested && p.tenant.spansPools() && ps.Budget > 0 {
		ps.reviewOtherPools(p)
	}
	for _, home := range homes {
		ps.crossBoundary(home) // a pool without leases has not been reviewed
		ps.recall(home)
		if ps.Budget <= 0 && home.mayRecall() && home.Work == stored.WorkNone { // its timer goes on
			home.Work = stored.WorkOffers
			ps.storeProgress(home)
		}
	}
	if postponed {
		ps.ledger.markDirty(p)
	}
	return postponed
}

// giveOutFreeSeats serves a pool's tickets, then its own metered overage, then that of other pools, and last the leases that can come home.
// It reports whether the work budget was enough.
func (ps *Pools) giveOutFreeSeats(p *Pool) (done bool) {
	done = ps.queue.serve(p)
	if done {
		done = ps.promote(p)
	}
	if done {
		done = ps.attract(p)
	}
	if done {
		done = ps.recall(p)
	}
	return done
}

// storeProgress stores a pool, with the times from which due tells when to settle it again.
func (ps *Pools) storeProgress(p *Pool) {
	if p.Work != stored.WorkNone {
		p.SettledMillis = ps.Now
	}
	p.CapsRenew = 0
	if p.hasTickets() && len(p.tenant.Settings.Caps) > 0 {
		p.CapsRenew = ps.Periods[usage.Month].End
	}
	ps.ledger.storePool(p)
}

// followClock is crossBoundary, and also notes the end of a license's grace.
func (ps *Pools) followClock(p *Pool) (crossed bool) {
	crossed = ps.crossBoundary(p)
	if !crossed && p.GraceEnd <= ps.Now {
		p.SettledMillis, p.GraceEnd = ps.Now, p.GraceEndAfter(ps.Now)
	}
	return crossed
}

// crossBoundary refreshes a pool if one of its licenses has begun or ended, and reports whether it did.
func (ps *Pools) crossBoundary(p *Pool) bool {
	if p.Boundary > ps.Now {
		return false
	}
	ps.leases.endBorrowings(p)
	ps.refresh(p, p.EffectiveTerms())
	return true
}

// catchUp settles a license's pool before a command uses it, if its timer has not got to that.
func (ps *Pools) catchUp(l *supply.License) {
	switch p := PoolOf(l); {
	case p.awaitsUnifying(ps.Now):
		ps.refresh(p, nil)
	case !ps.Pooling, p.Merged() && p.due() > ps.Now:
		return
	case !p.Merged():
		ps.merge(l)
	}
	ps.settle(PoolOf(l))
	ps.SettleDirty()
}

// due returns when a pool has to be settled although nothing else happens.
func (p *Pool) due() int64 {
	if p.Work != stored.WorkNone {
		return p.SettledMillis
	}
	return min(p.Boundary, p.GraceEnd, cmp.Or(p.CapsRenew, calendar.Never))
}

// refresh makes a pool serve from the licenses in force. It schedules a review if its effective terms differ from was, or was is nil.
func (ps *Pools) refresh(p *Pool, was []supply.EffectiveTerms) {
	committed, rules := p.Limit().CommitQty, p.rules()
	var related []*Pool // an amendment may take a product away
	if ps.Has(oneSupply) {
		related = p.related()
		if !p.Unified {
			p.Unified, p.Naming.UntilMillis = true, p.SettledMillis
			was = nil // the terms of format 3 can't be compared
		}
	}
	p.SettledMillis = ps.Now
	p.Survey()
	p.adoptTerms()
	if p.Limit().CommitQty < committed {
		p.ShrunkMillis = ps.Now
	}
	if rules != p.rules() && !p.rules().CountsLike(rules) { // products with rules have got or lost their weights
		ps.ledger.dropRuleUses(p)
		was = nil
	}
	if len(p.InForce()) > 0 && p.Lead().Seats.Metering != p.Metering {
		if p.Lead().Seats.Metering.Unit != p.Metering.Unit {
			ps.meters.closeMeters(p)
		}
		p.Metering = p.Lead().Seats.Metering
		p.GraceEnd = p.GraceEndAfter(p.SettledMillis)
	}
	ps.noteSuccessions(p)
	if mt := p.meter(); mt != nil {
		ps.Timers.Set(mt.timerID(), mt.due())
	}
	named := ps.inheritNames(p)
	switch {
	case named || was == nil || !slices.Equal(was, p.EffectiveTerms()):
		p.Recounting = p.Recounting || p.mayReweigh() && !slices.Equal(supply.WeightsIn(was), supply.WeightsIn(p.EffectiveTerms()))
		ps.ledger.scheduleReview(p)
		ps.ledger.markAllSiblings(p)
		ps.followChange(related)
	case !slices.ContainsFunc(p.Licenses(), (*supply.License).HasSeatsToPass):
		ps.ledger.markOrStore(p)
	case p.Work == stored.WorkNone || p.SuccessorsOnly:
		p.Work, p.Cursor, p.SuccessorsOnly = stored.WorkSuccessors, 0, true
		ps.ledger.markOrStore(p)
	default:
		ps.ledger.scheduleReview(p)
	}
}

// markOrStore marks a pool dirty after a change to its record, or stores it if it needs no settling.
func (lg *Ledger) markOrStore(p *Pool) {
	lg.markDirty(p)
	if !p.dirty {
		lg.storePool(p)
	}
}

// noteSuccessions keeps successors that have begun in their places, whatever is sold or amended later.
func (ps *Pools) noteSuccessions(p *Pool) {
	for _, l := range p.Licenses() {
		if l.Succeeded() != l && l.Successor().Follows != l.Number() {
			l.Successor().Follows = l.Number()
			ps.ledger.storeLicense(l.Successor())
		}
	}
}
