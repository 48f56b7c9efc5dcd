package seats

import (
	"cmp"
	"iter"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/supply"
)

// After a change of its licenses or rules, a pool reviews each of its leases and holds. Pool.Work is the stage that the review has
// reached, and Pool.Cursor its place in that stage, so that a later entry can go on from there.

// scheduleReview schedules a review of all leases and holds of a pool.
func (lg *Ledger) scheduleReview(p *Pool) {
	p.Work, p.Cursor, p.SuccessorsOnly = stored.WorkLeases, 0, false
	if p.HasOrphaned() || p.hasSurplus() || p.Recounting && p.mayReweigh() {
		p.Work = stored.WorkSuccessors
	}
	noHolds := p.index == nil || p.index.holds.Size == 0
	if len(p.leases) == 0 && noHolds && p.Naming.Pool == 0 {
		p.Work, p.Recounting = stored.WorkNone, false
	}
	lg.markOrStore(p)
}

// isReviewed reports whether a pool's leases and holds are in line with the licenses and rules in force.
func (p *Pool) isReviewed(now int64) bool {
	finished := p.Work == stored.WorkNone || p.Work == stored.WorkOffers
	return p.Merged() && p.Boundary > now && finished
}

// leasesAreReviewed is isReviewed without the holds. The meters charge from then on.
func (p *Pool) leasesAreReviewed(now int64) bool {
	finished := p.Work == stored.WorkNone || p.Work > stored.WorkLeases
	return p.Merged() && p.Boundary > now && finished
}

// review goes on with the review of a pool's leases, and then of its holds, oldest first.
func (ps *Pools) review(p *Pool) {
	if p.Work == stored.WorkNone || ps.Budget <= 0 {
		return
	}
	if p.Naming.Pool != 0 {
		ps.inheritNames(p)
	}
	done := p.Naming.Pool == 0 // leases need their named places
	if done {
		done = ps.reviewLeases(p)
	}
	if done {
		done = ps.reviewHolds(p)
	}
	if done {
		p.Work, p.Cursor, p.Recounting, p.SuccessorsOnly = stored.WorkNone, 0, false, false
	}
}

// reviewLeases goes through a pool's leases once for each of these stages. Those that have the least choice get the room first.
//
//	WorkSuccessors  passes leases to the successors of their licenses, and gives them the weights in force
//	WorkBorrowed    reassigns borrowed leases, which can't be ended, and transfers a surplus before it becomes overage
//	WorkDeclining   reassigns leases that decline overage
//	WorkOrphaned    reassigns the other orphaned leases
//	WorkLeases      demotes what exceeds the commitment, transfers what has found no room, and counts each lease for rules and meters
func (ps *Pools) reviewLeases(p *Pool) (done bool) {
	cost := ChangeCost + p.ruleCost()
	for ; p.Work < stored.WorkHoldSuccessors; p.Work, p.Cursor = p.Work+1, 0 {
		if p.skips() {
			continue
		}
		for l := range ps.ledger.leasesAfter(p, p.Cursor) {
			p.Cursor = l.id
			if l.pool == p {
				ps.reviewInStage(l, cost)
			}
			ps.Budget--
			if ps.Budget <= 0 {
				return false
			}
		}
	}
	return true
}

// reviewInStage does to a lease what the stage of its pool's review is for. cost is the work of one change under the pool's rules.
func (ps *Pools) reviewInStage(l *Lease, cost int) {
	p := l.pool
	if !p.SuccessorsOnly && l.lostWeight(ps.Now) { // in any stage, before it takes the room of those that stay
		if ps.Has(successorsFirst) {
			ps.ledger.passToSuccessors(l)
		}
		ps.transferIfLeftBehind(l)
	} else if p.Work == stored.WorkBorrowed {
		ps.transferSurplus(l)
	}
	if l.pool != p {
		return
	}
	switch {
	case p.Work == stored.WorkSuccessors:
		ps.ledger.passToSuccessors(l)
		ps.leases.reweigh(l)
		ps.Budget -= ChangeCost
	case p.Work >= stored.WorkLeases:
		ps.reviewLease(l)
		ps.Budget -= cost
	case l.isReassignedIn(p.Work):
		ps.reassign(l)
		needsCommitted := l.Borrowed() || p.Work == stored.WorkOrphaned && l.overage == 0
		if needsCommitted { // so it transfers before the leases that accept overage
			ps.transferIfLeftBehind(l)
		}
		ps.Budget -= cost
	}
}

// isReassignedIn reports whether it is a lease's turn in one of the stages that reassign.
func (l *Lease) isReassignedIn(stage stored.Work) bool {
	switch stage {
	case stored.WorkBorrowed:
		return l.Borrowed()
	case stored.WorkDeclining:
		return l.declinesOverage()
	default:
		return true
	}
}

// reviewHolds passes holds to successors (WorkHoldSuccessors), and then decides each of them again (WorkHolds).
func (ps *Pools) reviewHolds(p *Pool) (done bool) {
	cost, othersReviewed := ChangeCost+p.ruleCost(), false
	for ix := p.index; p.Work < stored.WorkOffers && ix != nil; p.Work, p.Cursor = p.Work+1, 0 {
		for !p.skips() {
			at := ix.holds.Search(func(h *Hold) int { return cmp.Compare(h.number, p.Cursor+1) })
			if at == ix.holds.Size {
				break
			}
			h := ix.holds.At(at)
			if !othersReviewed && p.leavesBehind(h) {
				othersReviewed = ps.reviewOtherPools(p)
				if !othersReviewed {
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

// skips reports whether the stage that a pool's review has reached would change nothing.
func (p *Pool) skips() bool {
	reassigns := func() bool { return p.HasOrphaned() && !p.SuccessorsOnly }
	switch p.Work {
	case stored.WorkNone:
		return !p.HasOrphaned()
	case stored.WorkSuccessors:
		return !p.HasOrphaned() && !p.mayReweigh()
	case stored.WorkBorrowed:
		borrowed := p.index != nil && p.index.borrowed != 0
		return !p.hasSurplus() && (!borrowed || !reassigns())
	case stored.WorkDeclining:
		demotes := p.Timed() && p.Limit().MaxOverage != 0
		return !demotes || !reassigns()
	case stored.WorkOrphaned:
		return !reassigns()
	case stored.WorkHoldSuccessors:
		return !slices.ContainsFunc(p.Licenses(), (*supply.License).HasSeatsToPass)
	default:
		return p.SuccessorsOnly
	}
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
	ps.transferIfLeftBehind(l)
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
	case h.inJob(): // with an offer, which is made again as a whole
		ps.queue.withdrawOffer(h)
	case h.IsTicket(): // with an offer
		stands := len(p.InForce()) == 0 // nobody else could have the seats, and the license may only be suspended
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

// reviewOtherPools lets the leases of a vendor's other pools move, before the tickets of one can take their room.
func (ps *Pools) reviewOtherPools(p *Pool) (done bool) {
	all := p.tenant.LicenseByNumber
	defer func() { ps.Budget -= len(all) / ScanShare }() // afterwards, so that each step makes progress
	underReview := func(p *Pool) bool { return p.Work != stored.WorkNone && p.Work <= stored.WorkLeases }
	for other := range poolsOf(all) {
		concerned := other.Merged() && len(other.leases) > 0 && other.Lead().VendorID == p.Lead().VendorID
		upToDate := other.Boundary > ps.Now && !underReview(other)
		if !concerned || upToDate {
			continue
		}
		ps.crossBoundary(other)
		if underReview(other) {
			ps.reviewLeases(other)
			ps.ledger.markDirty(other)
		}
		ps.Budget -= 4*ChangeCost + len(other.Licenses())
		if ps.Budget <= 0 {
			return false
		}
	}
	return true
}
