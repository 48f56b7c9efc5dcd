package seats

import (
	"math"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/supply"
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
	return slices.ContainsFunc(l.allocations(), func(s stored.Allocation) bool { return !l.pool.tenant.License(s.License).Serving() })
}

// candidates returns the licenses in force that can serve a lease.
func (d Decider) candidates(l *Lease) (candidates []*supply.License) {
	for _, lic := range l.pool.InForce() {
		if d.suitsProgram(lic, l) && suitsUser(lic, l) {
			candidates = append(candidates, lic)
		}
	}
	return candidates
}

// suitsProgram reports whether a running program can go on under a license. It always can if that has the terms of its own.
func (d Decider) suitsProgram(lic *supply.License, l *Lease) bool {
	code, _ := lic.AcceptsVersion(l.licensedVersion(), d.Format)
	version := code == core.OK || lic.Constraint == l.license.Constraint
	sharing := l.orPlain().Shared == 0 || lic.Seats.Share == l.license.Seats.Share
	attributes := !l.license.Serving() || lic.Attributes() == l.license.Attributes() // it relies on those that it was granted
	return version && sharing && attributes
}

// suitsUser is the same for a lease's user. Reassignment never names a user, since a name may have to stay for months.
func suitsUser(lic *supply.License, l *Lease) bool {
	who := l.requester()
	named := l.license.NamesPassTo(lic) || !wouldName(lic, who.Person) && hasPlaceFor(lic, who.Person)
	included := includeList(lic) == includeList(l.license) || includes(lic, who)
	return named && included
}

// declinesOverage reports whether a lease's checkout or its tenant rules out that its seats become overage.
func (l *Lease) declinesOverage() bool {
	return l.Borrowed() || l.extra != nil && l.extra.Declines || l.pool.tenant.Settings.DenyOverage
}

// mayPay reports whether a given number of committed seats of a lease may become overage of a license, which a meter of time then counts.
func (d Decider) mayPay(l *Lease, lic *supply.License, seats int64) bool {
	p := l.pool
	paid := func(lic *supply.License) bool { return lic.PaidMillis > d.Now }
	if !p.Timed() || l.declinesOverage() || slices.ContainsFunc(p.Licenses(), paid) {
		return false
	}
	q := quote{overage: seats}
	if l.extra != nil {
		q.shareKey = l.extra.ShareKey
	}
	uses := p.usesFor(l.requester(), &q, d.Now)
	return uses <= 0 || !d.capPassed(l.key, p, l.Product(), []stored.Allocation{{License: lic.Number(), Overage: seats}}, uses)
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
	if !l.license.Serving() || l.extra != nil && (l.extra.Allocations != nil || l.extra.Orphaned) {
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
	if p.Timed() {
		ps.retype(l)
		if len(p.InForce()) > 1 {
			ps.spill(l)
		}
	}
}

// spill moves the seats that a lease has beyond a license's commitment, and that could not become its overage, to other
// licenses that have room.
func (ps *Pools) spill(l *Lease) {
	for i, s := range l.allocations() {
		from := l.pool.tenant.License(s.License)
		beyond := min(s.Commit, from.InUse.Commit-from.CommitQty)
		if beyond <= 0 || !from.Serving() || l.Borrowed() {
			continue
		}
		candidates := slices.DeleteFunc(ps.decider.candidates(l), func(lic *supply.License) bool { return lic == from })
		moved, left := ps.decider.Spread(candidates, core.Pool{Commit: beyond}, func(lic *supply.License) core.Pool {
			room := roomOf(lic, nil)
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
	if len(l.pool.InForce()) == 0 {
		return false
	}
	candidates := ps.decider.candidates(l)
	kept := slices.DeleteFunc(slices.Clone(l.allocations()), func(s stored.Allocation) bool { return !t.License(s.License).Serving() })
	moving := plus(stored.Sum(l.allocations()), stored.Sum(kept), -1)
	allocations, left := ps.decider.Spread(candidates, moving, func(lic *supply.License) core.Pool {
		room := lic.RoomBeside(lic.InUse)
		succeeds := !lic.AddOn && !l.license.AddOn && !l.Borrowed() && !l.pool.Timed()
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
		allocations = []stored.Allocation{{License: candidates[0].Number()}}
	}
	ps.leases.reallocate(l, allocations)
	if p := l.pool; slices.ContainsFunc(candidates, (*supply.License).Overbooked) { // offers and lingering seats yield to live leases
		p.SuccessorsOnly = false
		if p.Work == stored.WorkNone || p.Work >= stored.WorkHolds {
			p.Work, p.Cursor = stored.WorkHolds, 0
		}
		ps.ledger.markDirty(p)
	}
	return true
}

// reassignOrphaned gives seats that have come free to the oldest orphaned leases, and reports whether it is done. Those that
// it leaves out try at their heartbeats.
func (ps *Pools) reassignOrphaned(p *Pool) (done bool) {
	ix := p.index
	room := func(l *supply.License) bool { return l.InUse.InUse() < l.Total }
	for missed := 0; missed < min(mostMisses, ix.orphaned.Size) && slices.ContainsFunc(p.InForce(), room); {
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
		if p.Timed() && l.license.InUse.Commit > l.license.CommitQty { // another lease may be demoted in its place
			ps.ledger.scheduleReview(p)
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
		commit, overage := lic.CommitQty-lic.InUse.Commit, lic.Entitlement().OverageCapacity()-lic.InUse.Overage // room
		n := -max(0, min(s.Overage, -overage, commit))
		if beyond := min(s.Commit, -commit, overage); beyond > 0 && ps.decider.mayPay(l, lic, beyond) {
			n = beyond
		}
		if n != 0 && lic.Serving() {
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
	if !p.Timed() || len(ix.overage) == 0 {
		return true
	}
	var kept *ahead
	advanced := !ps.Has(boundedQueue) // the queue may spend every command's budget in vain
	for _, lic := range slices.Backward(ps.decider.CheapestFirst(p.InForce())) {
		for missed := 0; missed < min(mostMisses, ix.overage[lic.Number()].Size); {
			l := ix.overage[lic.Number()].At(missed)
			if !ps.decider.mayImprove(l, lic) {
				missed++
				continue
			}
			if ps.Budget <= 0 && advanced {
				return false
			}
			if kept == nil {
				kept = ps.queue.aheadOf(p, math.MinInt64)
			}
			improved := ps.improve(l, kept, int64(l.overage))
			if !improved {
				missed++
			} else {
				ps.Budget, advanced = ps.Budget-2*ChangeCost-p.ruleCost(), true
			}
		}
	}
	return true
}

// mayImprove reports whether there is a seat that may be better than the overage that a lease has of a license.
func (d Decider) mayImprove(l *Lease, of *supply.License) bool {
	p, ix, now := l.pool, l.pool.index, d.Now
	free := p.Limit().CommitQty - p.seats.Commit - ix.aside.Commit
	return free > ix.unusedInAll() || free > 0 && len(l.extra.Standby) > 0 ||
		slices.ContainsFunc(p.InForce(), func(lic *supply.License) bool {
			return lic.OverageFee(now) < of.OverageFee(now) && roomOf(lic, nil).Overage > 0
		})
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
	better, left := ps.decider.Spread(candidates, seats, func(lic *supply.License) core.Pool { return kept.leaves(lic, nil) })
	scope.rollback()
	if seats.Commit == 0 && (left.InUse() > 0 || ps.decider.Price(ps.decider.TiersOf(&p.tenant.Table, better)) >= ps.decider.Price(ps.decider.TiersOf(&p.tenant.Table, overage))) {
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
	if !l.orPlain().Declines || l.Borrowed() || !p.mayDemote() {
		return
	}
	losing := l.losing(ps.Now)
	if len(losing) == 0 {
		return
	}
	candidates := slices.DeleteFunc(ps.decider.candidates(l), func(lic *supply.License) bool {
		return slices.ContainsFunc(losing, func(s stored.Allocation) bool { return s.License == lic.Number() })
	})
	lacks := stored.Sum(losing).Commit
	for _, lic := range candidates {
		lacks -= roomOf(lic, nil).Commit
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

// mayDemote reports whether leases of one of a pool's licenses can now become overage, to make room for those of another.
func (p *Pool) mayDemote() bool {
	metered := p.Timed() && !p.tenant.Settings.DenyOverage
	return metered && len(p.Licenses()) > 1 && p.Work == stored.WorkNone
}

// canBeDemoted reports whether a lease accepts overage, and has committed seats of a single license.
func (l *Lease) canBeDemoted() bool {
	return l.commit > 0 && !l.declinesOverage() && len(l.allocations()) == 1
}

// losing returns the committed seats of a lease that are beyond their license's commitment, or of one that has ended.
func (l *Lease) losing(clock int64) (allocations []stored.Allocation) {
	for _, s := range l.allocations() {
		lic, seats := l.pool.tenant.License(s.License), s.Commit
		if lic.Serving() {
			seats = min(seats, lic.InUse.Commit-lic.CommitQty)
		}
		if seats > 0 && (lic.Serving() || lic.Over(clock)) {
			allocations = append(allocations, stored.Allocation{License: s.License, Commit: seats})
		}
	}
	return allocations
}

// shiftsToOverage looks for leases to demote, to free up to the given number of committed seats of some licenses. In a large pool it
// stops early, and the next search resumes from there.
func (ps *Pools) shiftsToOverage(p *Pool, of []*supply.License, seats int64) (shifts []shift, found int64) {
	canDemote := func(lic *supply.License) bool { return lic.InUse.Commit > lic.Declining+lic.Borrowed }
	hasOverage := func(lic *supply.License) bool { return roomOf(lic, nil).Overage > 0 }
	if seats <= 0 || !slices.ContainsFunc(of, canDemote) || !slices.ContainsFunc(p.InForce(), hasOverage) {
		return nil, 0
	}
	from, looked, missed := p.LastDemoted, 0, 0
	if len(p.leases) <= mostShifted {
		from = 0
	}
	var scope trial
	p.LastDemoted = 0
	for l := range ps.ledger.leasesAfter(p, from) {
		if l.pool == p && l.canBeDemoted() && slices.Contains(of, l.license) {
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
	overage, left := d.Spread(d.candidates(l), core.Pool{Overage: seats}, func(lic *supply.License) core.Pool {
		if !d.mayPay(l, lic, seats) {
			return core.Pool{}
		}
		return core.Pool{Overage: roomOf(lic, nil).Overage}
	})
	seats -= left.InUse()
	rest, _ := stored.Divided(l.allocations(), seats, 0)
	return stored.Joined(rest, overage...), seats
}
