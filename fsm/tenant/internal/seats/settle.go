package seats

import (
	"cmp"
	"iter"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/rules"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/supply"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/timers"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/usage"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Any change to a pool's licenses, rules or holders marks the pool dirty, and the command ends by settling it.
//
// Settling can take long, so it counts against a work budget that is the same on every replica. When the budget is spent, the pool's
// record stores what is left, and its timer continues the work in later entries.

// markDirty notes that a pool may have to be settled, or its watchers told. That happens at the end of the command.
func (lg *Ledger) markDirty(p *Pool) {
	if p.watched > 0 {
		lg.watched = append(lg.watched, p)
	}
	ix := p.index
	if !p.dirty && (p.Work != stored.WorkNone || p.Timed() || p.Kept > 0 || p.mayAttract() || ix != nil && ix.waiting.Size+len(ix.freed)+ix.orphaned.Size > 0) {
		p.dirty = true
		lg.dirtyPools = append(lg.dirtyPools, p)
	}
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

// settle decides which license serves each lease, what lingers, what reservations still lack, who gets an offer,
// who is committed, and what the meters count.
func (ps *Pools) settle(p *Pool) {
	crossed := ps.crossBoundary(p)
	if !crossed && p.GraceEnd <= ps.Now {
		p.SettledMillis, p.GraceEnd = ps.Now, p.GraceEndAfter(ps.Now)
	}
	recounting, reviews := p.Recounting, crossed || !p.settled(ps.Now)
	ps.reviewHolders(p)
	if recounting && !p.Recounting && p.tenant.spansPools() { // no lease could pass to it meanwhile
		ps.followChange(p.related())
		crossed = true
	}
	if p.mayAttract() {
		p.indexed()
	}
	if p.index != nil {
		done := p.Work != stored.WorkNone || ps.reassignOrphaned(p)
		ps.queue.passFreed(p)
		later := crossed && len(p.tenant.Weighing) > 0 && p.index.waiting.Size > 0
		if reviews && p.index.waiting.Size > 0 && p.tenant.spansPools() && ps.Budget > 0 {
			ps.reviewOtherPools(p)
		}
		if later { // leases of other pools that end at this time come before tickets
			ps.ledger.markDirty(p)
		}
		done = done && (later || p.Recounting || ps.queue.serve(p) && ps.promote(p) && ps.attract(p))
		if !done && p.Work == stored.WorkNone {
			p.Work = stored.WorkOffers
		}
		if reviews {
			ps.offerOverage(p)
		}
		ps.meters.balanceMeters(p)
	}
	if p.Work != stored.WorkNone {
		p.SettledMillis = ps.Now
	}
	p.CapsRenew = 0
	if p.index != nil && p.index.waiting.Size > 0 && len(p.tenant.Settings.Caps) > 0 {
		p.CapsRenew = ps.Periods[usage.Month].End
	}
	ps.ledger.keepPool(p)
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
	case !p.Unified && p.Merged() && p.Boundary > ps.Now && (p.tenant.spansPools() || ps.Format >= 4 && p.index != nil && p.index.waiting.Size > 0):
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

// refresh makes a pool serve from the licenses in force. Its holders are reviewed if its effective terms differ from was.
func (ps *Pools) refresh(p *Pool, was []supply.EffectiveTerms) {
	committed, rules := p.Limit().CommitQty, p.rules()
	var related []*Pool // an amendment may take a product away
	if ps.Format >= 4 {
		related = p.related()
		if !p.Unified {
			p.Unified, p.Naming.UntilMillis, was = true, p.SettledMillis, nil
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
		ps.ledger.unsettle(p)
		ps.ledger.markAllSiblings(p)
		ps.followChange(related)
	case !slices.ContainsFunc(p.Licenses(), (*supply.License).HasSeatsToPass):
		ps.ledger.markOrStore(p)
	case p.Work == stored.WorkNone || p.SuccessorsOnly:
		p.Work, p.Cursor, p.SuccessorsOnly = stored.WorkSuccessors, 0, true
		ps.ledger.markOrStore(p)
	default:
		ps.ledger.unsettle(p)
	}
}

// unsettle schedules a review of all leases and holds of a pool.
func (lg *Ledger) unsettle(p *Pool) {
	p.Work, p.Cursor, p.SuccessorsOnly = stored.WorkLeases, 0, false
	if p.HasOrphaned() || p.hasSurplus() || p.Recounting && p.mayReweigh() {
		p.Work = stored.WorkSuccessors
	}
	if len(p.leases) == 0 && p.Naming.Pool == 0 && (p.index == nil || p.index.holds.Size == 0) {
		p.Work, p.Recounting = stored.WorkNone, false
	}
	lg.markOrStore(p)
}

// markOrStore marks a pool dirty after a change to its record, or stores it if it needs no settling.
func (lg *Ledger) markOrStore(p *Pool) {
	lg.markDirty(p)
	if !p.dirty {
		lg.keepPool(p)
	}
}

// reviewHolders goes on with the review of a pool's leases, and then of its holds, oldest first.
func (ps *Pools) reviewHolders(p *Pool) {
	if p.Work == stored.WorkNone || ps.Budget <= 0 {
		return
	}
	if p.Naming.Pool != 0 {
		ps.inheritNames(p)
	}
	done := p.Naming.Pool == 0 && ps.reviewLeases(p) && ps.reviewHolds(p)
	if done {
		p.Work, p.Cursor, p.Recounting, p.SuccessorsOnly = stored.WorkNone, 0, false, false
	}
}

// reviewLeases first passes leases to successors and gives them their weights, before others take the room there. It then reassigns borrowed leases, which can't be ended, then those
// that decline overage, and then the rest. All orphaned leases are reassigned before another lease is demoted for them.
func (ps *Pools) reviewLeases(p *Pool) (done bool) {
	cost := ChangeCost + p.ruleCost()
	for ; p.Work < stored.WorkHoldSuccessors; p.Work, p.Cursor = p.Work+1, 0 {
		if p.skips() {
			continue
		}
		for l := range ps.ledger.leasesAfter(p, p.Cursor) {
			p.Cursor = l.id
			if l.pool == p && !p.SuccessorsOnly && l.dropped(ps.Now) { // before it takes the room of those that stay
				ps.transfer(l)
			} else if l.pool == p && p.Work == stored.WorkBorrowed {
				ps.transferSurplus(l)
			}
			switch {
			case l.pool != p:
			case p.Work == stored.WorkSuccessors:
				ps.ledger.passToSuccessors(l)
				ps.leases.reweigh(l)
				ps.Budget -= ChangeCost
			case p.Work == stored.WorkBorrowed && !l.Borrowed(), p.Work == stored.WorkDeclining && !l.declinesOverage():
			case p.Work < stored.WorkLeases:
				ps.reassign(l)
				if p.Work == stored.WorkOrphaned && l.overage == 0 || l.Borrowed() { // before the leases that accept overage
					ps.transfer(l)
				}
				ps.Budget -= cost
			default:
				ps.reviewLease(l)
				ps.Budget -= cost
			}
			ps.Budget--
			if ps.Budget <= 0 {
				return false
			}
		}
	}
	return true
}

func (ps *Pools) reviewHolds(p *Pool) (done bool) {
	cost, awaited := ChangeCost+p.ruleCost(), false
	for ix := p.index; p.Work < stored.WorkOffers && ix != nil; p.Work, p.Cursor = p.Work+1, 0 {
		for !p.skips() {
			at := ix.holds.Search(func(h *Hold) int { return cmp.Compare(h.number, p.Cursor+1) })
			if at == ix.holds.Size {
				break
			}
			h := ix.holds.At(at)
			if !awaited && p.leavesBehind(h) {
				awaited = ps.reviewOtherPools(p)
				if !awaited {
					return false
				}
				continue
			}
			p.Cursor = h.number
			if p.Work == stored.WorkHoldSuccessors {
				ps.ledger.passHoldToSuccessors(h)
				ps.Budget -= ChangeCost
			} else {
				ps.reviewHold(p, h)
				ps.Budget -= cost
			}
			if ps.Budget <= 0 {
				return false
			}
		}
	}
	return true
}

// skips reports whether a pool's next step of reviewing its holders would change nothing.
func (p *Pool) skips() bool {
	if p.Work == stored.WorkHoldSuccessors {
		return !slices.ContainsFunc(p.Licenses(), (*supply.License).HasSeatsToPass)
	}
	if p.Work == stored.WorkSuccessors && p.mayReweigh() || p.Work == stored.WorkBorrowed && p.hasSurplus() {
		return false
	}
	return p.Work < stored.WorkLeases && !p.HasOrphaned() || p.Work > stored.WorkSuccessors && p.SuccessorsOnly ||
		p.Work == stored.WorkBorrowed && (p.index == nil || p.index.borrowed == 0) ||
		p.Work == stored.WorkDeclining && (!p.Timed() || p.Limit().MaxOverage == 0)
}

// sortedAtOnce is the number of leases up to which sorting a pool's leases is cheaper than scanning its tenant's.
const sortedAtOnce = 2048

// leasesAfter returns a pool's leases with larger ids, in order. It may include leases of other pools.
func (lg *Ledger) leasesAfter(p *Pool, id uint64) iter.Seq[*Lease] {
	if len(p.leases) <= sortedAtOnce {
		lg.Budget -= len(p.leases)
		return slices.Values(slices.SortedFunc(slices.Values(slices.DeleteFunc(slices.Clone(p.leases), func(l *Lease) bool { return l.id <= id })), oldestFirst))
	}
	return p.tenant.LeasesAfter(id)
}

func (ps *Pools) reviewLease(l *Lease) {
	p := l.pool
	ps.reassign(l)
	ps.transfer(l)
	if l.pool != p {
		return
	}
	if x := l.extra; x != nil && x.ShareKey != "" {
		ps.ledger.rekeyShare(l)
	}
	if p.rules().Counts || l.extra != nil && len(l.extra.RuleUses)+len(l.extra.Standby) > 0 {
		ps.ledger.recountLeases(l)
	}
	if p.Timed() && l.overage > 0 {
		ps.meters.meterLease(l, ps.Now)
		if mt := p.index.meters[l.extra.Person]; l.extra.Person != "" && mt.needs(l, true) > mt.Paid { // its license was not in force
			ps.meters.reconsider([]*Lease{l}, ps.Now, nil)
		}
	}
}

func (ps *Pools) reviewHold(p *Pool, h *Hold) {
	switch {
	case h.waits():
		ps.ledger.changeHold(h, func() { h.takePlace(p) })
		ps.queue.wakeJob(h)
		ps.queue.markPoolsOfJob(h)
	case h.inJob():
		ps.queue.withdrawOffer(h)
	case h.IsTicket():
		stands := len(p.InForce()) == 0
		if !stands {
			stands = ps.queue.reoffer(p, h)
		}
		if !stands {
			ps.queue.requeue(h, h.Licenses, h.Priority)
		}
	default:
		ps.queue.trimLingering(p, h)
	}
	if p.leavesBehind(h) {
		ps.transferTicket(p, h)
	}
}

// free notes that seats no longer count for some rules, so that others can have them.
func (lg *Ledger) free(p *Pool, ruleUses []stored.RuleUse, generation uint32) {
	if p.Merged() && len(ruleUses) > 0 && generation == p.Generation {
		p.index.freed = append(p.index.freed, ruleUses...)
		lg.markDirty(p)
	}
}

// passFreed lets a reservation count the other seats of those it names, and wakes the tickets that wait for a limit.
// It leaves nothing for a later entry, since the list is not stored.
func (qu *queue) passFreed(p *Pool) {
	ix := p.index
	for i := 0; i < len(ix.freed) && !p.Recounting; i++ {
		t := ix.freed[i]
		if !t.Reserved {
			limit := rules.Limit{Rule: t.Rule, Name: t.Name}
			qu.wakeUnder(p, limit)
			for other, its := range p.elsewhere(limit) {
				if first := other.index.parked[its]; first.Size > 0 && !other.Recounting && first.At(0).needUnder(other, its) <= other.roomUnder(its) {
					qu.wakeUnder(other, its)
					qu.ledger.markDirty(other)
				}
			}
		}
		for t.Reserved && ix.standby[t.Rule].Size > 0 && ix.unused(t.Rule) > 0 {
			l := ix.standby[t.Rule].At(0)
			qu.ledger.recountLeases(l)
		}
	}
	ix.freed = nil
}

// FollowRules applies a product's rules to its pools. Rule usage is dropped unless the new rules count like the old.
func (ps *Pools) FollowRules(t *Tenant, product core.ProductID) {
	for _, p := range t.poolsFor(product) {
		before := p.rules()
		p.adoptTerms()
		if !ps.Pooling {
			ps.ledger.recountAtOnce(p)
			ps.queue.limitLingering(p)
			ps.ledger.markDirty(p)
		} else if p.Merged() { // the others are reviewed when they are merged
			if !p.rules().CountsLike(before) {
				ps.ledger.dropRuleUses(p)
			}
			ps.ledger.unsettle(p)
		}
	}
}

// regroup schedules a review of the pools whose rules name a group, or any group for "". It starts at license number from, and
// returns the number at which the work budget ran out, or 0 if it is done.
func (ps *Pools) regroup(t *Tenant, from uint32, group string) (next uint32) {
	for _, l := range t.LicenseByNumber[from-1:] {
		if ps.Budget <= 0 {
			return l.Number()
		}
		p := PoolOf(l)
		ps.Budget -= 1 + len(p.rules().Components) + len(p.rules().Tried)/ScanShare
		if p.Number() == l.Number() && p.Merged() && p.rules().NamesGroup(group) {
			ps.ledger.unsettle(p)
			ps.Budget -= ChangeCost
		}
	}
	return 0
}

// regroupLater sets a timer to continue regroup for all groups at license number next. 0 cancels the timer.
func (ps *Pools) regroupLater(t *Tenant, next uint32) {
	t.Regrouping = stored.Regrouping{}
	if next != 0 {
		t.Regrouping = stored.Regrouping{License: next, DueMillis: ps.Now}
	}
	ps.Host.TouchTenant(t)
	ps.timeRegrouping(t)
}

func (ps *Pools) timeRegrouping(t *Tenant) {
	at := calendar.Never
	if t.Regrouping.License != 0 {
		at = t.Regrouping.DueMillis
	}
	ps.Timers.Set(timers.ID{Kind: timers.Regroup, Tenant: t.Number, Number: 0}, at)
}

// FollowGroup schedules a review of the pools whose rules name a group.
func (ps *Pools) FollowGroup(t *Tenant, name string) {
	next := ps.regroup(t, 1, name)
	if next != 0 {
		ps.regroupLater(t, min(next, cmp.Or(t.Regrouping.License, next)))
	}
}

// FollowSettings revisits a tenant's pools after a change of its settings, which may allow overage or free seats for tickets and watchers.
func (ps *Pools) FollowSettings(t *Tenant) {
	for p := range t.Pools() {
		if p.Timed() && p.seats.Commit > p.Limit().CommitQty {
			ps.ledger.unsettle(p)
		} else if p.Merged() && p.index != nil && p.index.ready.Size > 0 {
			ps.ledger.markDirty(p)
		} else if p.watched > 0 {
			ps.ledger.watched = append(ps.ledger.watched, p)
		}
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
