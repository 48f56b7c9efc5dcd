package seats

import (
	"math"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// A live lease passes to another license when its own ends. Under a meter of time its seats also change type, so that those beyond
// the commitment are overage. In a pool that charges by use they keep their type, because the use has been paid for.

// demoted returns how many committed seats of a lease have become overage since its last sign of life.
func (l *Lease) demoted() int64 {
	if l.extra.DemotedMillis <= l.lastSign() {
		return 0
	}
	return l.extra.Demoted
}

// orphaned reports whether a lease has seats of a license that is not in force.
func (l *Lease) orphaned() bool {
	return slices.ContainsFunc(l.allocations(), func(s stored.Allocation) bool { return !l.pool.tenant.License(s.License).serving })
}

// hasOrphaned reports whether some of a pool's seats in use are of licenses that are not in force.
func (p *Pool) hasOrphaned() bool {
	return slices.ContainsFunc(p.licenses, func(l *License) bool { return !l.serving && l.seats.InUse() > 0 })
}

// candidates returns the licenses in force that can serve a lease. One with the same terms as the lease's license always can.
// Reassignment never names a user, since a name may have to stay for months.
func (d Decider) candidates(l *Lease) (candidates []*License) {
	user := l.requester().User
	for _, lic := range l.pool.force {
		code, _ := lic.acceptsVersion(l.licensedVersion(), d.Format)
		named := l.license.namesPassTo(lic) || !lic.wouldName(user) && lic.admits(user)
		shares := l.extra == nil || l.extra.Shared == 0 || lic.Seats.Share == l.license.Seats.Share
		alike := !l.license.serving || lic.attributes() == l.license.attributes() // a running program relies on the attributes it was granted
		if (code == core.OK || lic.Constraint == l.license.Constraint) && named && shares && alike && (lic.list() == l.license.list() || lic.includes(l.requester())) {
			candidates = append(candidates, lic)
		}
	}
	return candidates
}

// declinesOverage reports whether a lease's checkout or its tenant rules out that its seats become overage.
func (l *Lease) declinesOverage() bool {
	return l.Borrowed() || l.extra != nil && l.extra.Declines || l.pool.tenant.Settings.DenyOverage
}

// mayPay reports whether a given number of committed seats of a lease may become overage of a license, which a meter of time then counts.
func (d Decider) mayPay(l *Lease, lic *License, seats int64) bool {
	p := l.pool
	paid := func(lic *License) bool { return lic.PaidMillis > d.Now }
	if !p.timed() || l.declinesOverage() || slices.ContainsFunc(p.licenses, paid) {
		return false
	}
	q := quote{overage: seats}
	if l.extra != nil {
		q.shareKey = l.extra.ShareKey
	}
	uses := p.usesFor(l.requester(), &q, d.Now)
	return uses <= 0 || !d.capPassed(l.key, p, l.Product(), []stored.Allocation{{License: lic.number, Overage: seats}}, uses)
}

// reassign lets a lease pass from licenses that have ended to those in force, if these have room for it; its seats
// count against the pool either way. Then its seats get the types that their licenses have.
func (ps *Pools) reassign(l *Lease) {
	p := l.pool
	if p.Work == stored.WorkSuccessors && p.Recounting && p.mayReweigh() { // its pool's seats don't add up yet
		ps.ledger.passToSuccessors(l)
		ps.leases.reweigh(l)
		if l.pastGrace(ps.Now) == "" {
			return
		}
	}
	if !l.license.serving || l.extra != nil && (l.extra.Allocations != nil || l.extra.Orphaned) {
		ps.ledger.passToSuccessors(l)
		orphaned := l.orphaned()
		if orphaned {
			orphaned = !ps.passOn(l)
		}
		if orphaned != l.orPlain().Orphaned {
			ps.ledger.changeLease(l, func(x *stored.Extra) {
				x.Orphaned, x.OrphanedMillis = orphaned, 0
				if orphaned {
					x.OrphanedMillis = ps.Now
				}
			})
		}
	}
	if p.timed() {
		ps.retype(l)
		if len(p.force) > 1 {
			ps.spill(l)
		}
	}
}

// spill moves the seats that a lease has beyond a license's commitment, and that could not become its overage, to other
// licenses that have room.
func (ps *Pools) spill(l *Lease) {
	for i, s := range l.allocations() {
		from := l.pool.tenant.License(s.License)
		beyond := min(s.Commit, from.seats.Commit-from.CommitQty)
		if beyond <= 0 || !from.serving || l.Borrowed() {
			continue
		}
		candidates := slices.DeleteFunc(ps.decider.candidates(l), func(lic *License) bool { return lic == from })
		moved, left := ps.decider.spread(candidates, core.Pool{Commit: beyond}, func(lic *License) core.Pool {
			room := lic.room(nil)
			if !ps.decider.mayPay(l, lic, max(1, beyond-room.Commit)) {
				room.Overage = 0
			}
			return room
		})
		if left.Commit < beyond {
			allocations := slices.Clone(l.allocations())
			allocations[i].Commit -= beyond - left.Commit
			ps.leases.reallocate(l, stored.Joined(allocations, moved...))
			ps.retype(l)
			return
		}
	}
}

// passOn gives an orphaned lease seats of licenses in force, and reports whether they had room. Committed seats take overage capacity only if they will be
// metered, or if the pool charges by use and the license is a successor, which is treated like an amendment.
func (ps *Pools) passOn(l *Lease) bool {
	t := l.pool.tenant
	if len(l.pool.force) == 0 {
		return false
	}
	candidates := ps.decider.candidates(l)
	kept := slices.DeleteFunc(slices.Clone(l.allocations()), func(s stored.Allocation) bool { return !t.License(s.License).serving })
	moving := plus(stored.Sum(l.allocations()), stored.Sum(kept), -1)
	allocations, left := ps.decider.spread(candidates, moving, func(lic *License) core.Pool {
		room := lic.roomBeside(lic.seats)
		succeeds := !lic.AddOn && !l.license.AddOn && !l.Borrowed() && !l.pool.timed()
		if !succeeds && (!l.license.Over(ps.Now) || !ps.decider.mayPay(l, lic, max(1, moving.Commit-room.Commit))) {
			room.Overage = min(room.Overage, moving.Overage)
		}
		return room
	})
	if len(candidates) == 0 || left.InUse() > 0 {
		return false
	}
	allocations = stored.Joined(kept, allocations...)
	if len(allocations) == 0 {
		allocations = []stored.Allocation{{License: candidates[0].number}}
	}
	ps.leases.reallocate(l, allocations)
	if p := l.pool; slices.ContainsFunc(candidates, (*License).overbooked) { // offers and lingering seats yield to live leases
		p.SuccessorsOnly = false
		if p.Work == stored.WorkNone || p.Work >= stored.WorkHolds {
			p.Work, p.Cursor = stored.WorkHolds, 0
		}
		ps.ledger.markDirty(p)
	}
	return true
}

// overbooked reports whether a license has more seats set aside than are left beside those in use.
func (l *License) overbooked() bool {
	room := l.roomBeside(l.seats)
	return l.aside.Commit > room.Commit || l.aside.InUse() > room.InUse()
}

// reassignOrphaned gives seats that have come free to the oldest orphaned leases, and reports whether it is done. Those that
// it leaves out try at their heartbeats.
func (ps *Pools) reassignOrphaned(p *Pool) (done bool) {
	ix := p.index
	room := func(l *License) bool { return l.seats.InUse() < l.Total }
	for missed := 0; missed < min(mostMisses, ix.orphaned.Size) && slices.ContainsFunc(p.force, room); {
		if ps.Budget <= 0 {
			return false
		}
		l := ix.orphaned.At(missed)
		ps.reassign(l)
		if l.extra.Orphaned {
			missed++
			continue
		}
		ps.Budget -= ChangeCost + p.ruleCost()
		if p.timed() && l.license.seats.Commit > l.license.CommitQty { // another lease may be demoted in its place
			ps.ledger.unsettle(p)
		}
	}
	return true
}

// retype switches a lease's seats between committed and overage where their license has too many of one type and room for the other.
func (ps *Pools) retype(l *Lease) {
	p, changed := l.pool, false
	allocations := slices.Clone(l.allocations())
	for i := range allocations {
		s, lic := &allocations[i], p.tenant.License(allocations[i].License)
		commit, overage := lic.CommitQty-lic.seats.Commit, lic.Entitlement().OverageCapacity()-lic.seats.Overage // room
		n := -max(0, min(s.Overage, -overage, commit))
		if beyond := min(s.Commit, -commit, overage); beyond > 0 && ps.decider.mayPay(l, lic, beyond) {
			n = beyond
		}
		if n != 0 && lic.serving {
			s.Commit, s.Overage, changed = s.Commit-n, s.Overage+n, true
		}
	}
	if changed {
		ps.leases.retypeAs(l, allocations)
	}
}

// mostMisses bounds the leases that a search for better seats tries in vain. Meters deduct unused committed seats even if the search stops early.
const mostMisses = 16

// promote gives free committed seats, and cheaper overage, to leases that have overage: the priciest first, and of those
// the oldest. It reports whether it is done.
func (ps *Pools) promote(p *Pool) (done bool) {
	ix := p.index
	if !p.timed() || len(ix.overage) == 0 {
		return true
	}
	var kept *ahead
	for _, lic := range slices.Backward(ps.decider.cheapestFirst(p.force)) {
		for missed := 0; missed < min(mostMisses, ix.overage[lic.number].Size); {
			l := ix.overage[lic.number].At(missed)
			if !ps.decider.mayImprove(l, lic) {
				missed++
				continue
			}
			if ps.Budget <= 0 {
				return false
			}
			if kept == nil {
				kept = ps.queue.aheadOf(p, math.MinInt64)
			}
			improved := ps.improve(l, kept, int64(l.overage))
			if !improved {
				missed++
			} else {
				ps.Budget -= 2*ChangeCost + p.ruleCost()
			}
		}
	}
	return true
}

// mayImprove reports whether there is a seat that may be better than the overage that a lease has of a license.
func (d Decider) mayImprove(l *Lease, of *License) bool {
	p, ix, now := l.pool, l.pool.index, d.Now
	free := p.limit.CommitQty - p.seats.Commit - ix.aside.Commit
	return free > ix.unusedInAll() || free > 0 && len(l.extra.Standby) > 0 ||
		slices.ContainsFunc(p.force, func(lic *License) bool { return lic.OverageFee(now) < of.OverageFee(now) && lic.room(nil).Overage > 0 })
}

// improve replaces a lease's overage with committed seats, up to most, or with cheaper overage. It reports whether it did.
func (ps *Pools) improve(l *Lease, kept *ahead, most int64) bool {
	p, candidates := l.pool, ps.decider.candidates(l)
	if len(candidates) == 0 || p.Recounting || l.orphaned() {
		return false
	}
	f := p.match(l.requester())
	committed, overage := stored.Divided(l.allocations(), 0, int64(l.overage))
	var scope trial
	scope.addSeats(p, overage, -1)
	taken, e := p.open(candidates, &f, nil, kept)
	seats := core.Pool{Commit: min(most, int64(l.overage), max(0, e.CommitQty-taken.Commit))}
	seats.Overage = int64(l.overage) - seats.Commit
	better, left := ps.decider.spread(candidates, seats, func(lic *License) core.Pool { return kept.leaves(lic, nil) })
	scope.rollback()
	if seats.Commit == 0 && (left.InUse() > 0 || ps.decider.price(ps.decider.tiersOf(p.tenant, better)) >= ps.decider.price(ps.decider.tiersOf(p.tenant, overage))) {
		return false
	}
	ps.leases.reallocate(l, stored.Joined(committed, append(better, stored.Allocation{License: overage[0].License, Commit: left.Commit, Overage: left.Overage})...))
	return true
}

// improveAfterTickets is improve, with the seats that no ticket waits for.
func (ps *Pools) improveAfterTickets(l *Lease, most int64) {
	ps.improve(l, ps.queue.aheadOf(l.pool, math.MinInt64), most)
}

// When a commitment shrinks under a meter of time, leases that accept overage are demoted to it. If the leases of the license that shrinks or ends decline
// overage, leases of the pool's other licenses are demoted instead, to free committed seats for them.

// demoteOthers gives a lease that would lose its committed seats those of other leases, which become overage. It changes nothing
// unless it finds enough.
func (ps *Pools) demoteOthers(l *Lease) {
	p := l.pool
	if !p.timed() || len(p.licenses) == 1 || p.Work != stored.WorkNone || l.extra == nil || !l.extra.Declines || l.Borrowed() || p.tenant.Settings.DenyOverage {
		return
	}
	losing := l.losing(ps.Now)
	if len(losing) == 0 {
		return
	}
	candidates := slices.DeleteFunc(ps.decider.candidates(l), func(lic *License) bool {
		return slices.ContainsFunc(losing, func(s stored.Allocation) bool { return s.License == lic.number })
	})
	lacks := stored.Sum(losing).Commit
	for _, lic := range candidates {
		lacks -= lic.room(nil).Commit
	}
	var scope trial
	scope.addSeats(p, losing, -1) // a lease to demote may take their place
	shifts, found := ps.shiftsToOverage(p, candidates, lacks)
	scope.rollback()
	if found == 0 || found < lacks {
		return
	}
	for _, s := range shifts {
		ps.leases.retypeAs(s.lease, s.to)
		ps.Budget -= ChangeCost
	}
	ps.reassign(l)
}

// losing returns the committed seats of a lease that are beyond their license's commitment, or of one that has ended.
func (l *Lease) losing(clock int64) (allocations []stored.Allocation) {
	for _, s := range l.allocations() {
		lic, seats := l.pool.tenant.License(s.License), s.Commit
		if lic.serving {
			seats = min(seats, lic.seats.Commit-lic.CommitQty)
		}
		if seats > 0 && (lic.serving || lic.Over(clock)) {
			allocations = append(allocations, stored.Allocation{License: s.License, Commit: seats})
		}
	}
	return allocations
}

// shiftsToOverage looks for leases to demote, to free up to the given number of committed seats of some licenses. In a large pool it
// stops early, and the next search resumes from there.
func (ps *Pools) shiftsToOverage(p *Pool, of []*License, seats int64) (shifts []shift, found int64) {
	canDemote := func(lic *License) bool { return lic.seats.Commit > lic.declining+lic.borrowed }
	hasOverage := func(lic *License) bool { return lic.room(nil).Overage > 0 }
	if seats <= 0 || !slices.ContainsFunc(of, canDemote) || !slices.ContainsFunc(p.force, hasOverage) {
		return nil, 0
	}
	from, looked, missed := p.LastDemoted, 0, 0
	if len(p.leases) <= mostShifted {
		from = 0
	}
	var scope trial
	p.LastDemoted = 0
	for l := range ps.ledger.leasesAfter(p, from) {
		if l.pool == p && l.commit > 0 && !l.declinesOverage() && len(l.allocations()) == 1 && slices.Contains(of, l.license) {
			if to, n := ps.decider.asOverage(l, seats-found); n > 0 {
				shifts, found = append(shifts, shift{l, to}), found+n
				scope.shift(shifts[len(shifts)-1])
			} else {
				missed++
			}
			ps.Budget -= quoteCost
		}
		looked++
		if found == seats || missed == mostMisses || looked > mostShifted {
			p.LastDemoted = l.id
			break
		}
	}
	scope.rollback()
	ps.Budget -= looked / ScanShare
	ps.ledger.markDirty(p)
	return shifts, found
}

// asOverage returns the allocations that a lease would have with up to most committed seats demoted, and how many can be demoted.
func (d Decider) asOverage(l *Lease, most int64) (allocations []stored.Allocation, seats int64) {
	seats = min(most, int64(l.commit))
	overage, left := d.spread(d.candidates(l), core.Pool{Overage: seats}, func(lic *License) core.Pool {
		if !d.mayPay(l, lic, seats) {
			return core.Pool{}
		}
		return core.Pool{Overage: lic.room(nil).Overage}
	})
	seats -= left.InUse()
	rest, _ := stored.Divided(l.allocations(), seats, 0)
	return stored.Joined(rest, overage...), seats
}
