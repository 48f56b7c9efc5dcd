package seats

import (
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// mayReweigh reports whether a pool has leases whose units follow a change of weights.
func (p *Pool) mayReweigh() bool { return p.Unified && p.index != nil && len(p.index.running) > 0 }

// unitsInForce returns the weight that a lease should have. It keeps its own if there is none, or if it would have too many units.
func (l *Lease) unitsInForce() int64 {
	if l.weighed() == nil {
		return 1
	}
	if w, code, _ := l.pool.WeightOf(l.Product(), l.version()); code == core.OK && w.Units*l.Count() <= core.MaxSeatsPerCheckout {
		return w.Units
	}
	return l.weighed().Units
}

// reweigh gives a lease, and those that share with it, the weight in force. That is no new use: committed seats and overage keep their proportion.
func (ls *Leases) reweigh(l *Lease) {
	if !l.pool.Unified || l.weighed() == nil || l.weighed().Units == l.unitsInForce() {
		return
	}
	var own []stored.Allocation
	var seats, uncounted, freeUntil, given int64
	leases := l.sharers()
	for _, one := range leases {
		ls.ledger.passToSuccessors(one)
		ls.meters.stopCounting(one, ls.Now)
		own, seats = stored.Joined(own, one.allocations()...), max(seats, one.Count()*one.unitsInForce())
		uncounted, freeUntil = uncounted+one.extra.Uncounted, max(freeUntil, one.extra.FreeUntilMillis)
	}
	uncounted, own = uncounted*seats/max(1, stored.Sum(own).InUse()), stored.Scaled(own, seats)
	for _, one := range leases {
		var its []stored.Allocation
		lacks := max(0, one.Count()*one.unitsInForce()-given)
		commit := min(lacks, stored.Sum(own).Commit)
		own, its = stored.Divided(own, commit, lacks-commit)
		slices.Reverse(its)
		ls.ledger.reweigh(one, its, min(uncounted, lacks-commit), freeUntil)
		given, uncounted = given+lacks, uncounted-one.extra.Uncounted
	}
	for _, one := range leases {
		ls.Budget -= ChangeCost + one.pool.ruleCost()
		if !one.pool.Metering.Unit.ByPerson() { // a person is charged at once, and so waits for reviewLease
			ls.meters.meterLease(one, ls.Now)
		}
	}
}

// reweigh gives a lease the weight in force, with its own seats and those of them that are yet to be charged.
func (lg *Ledger) reweigh(l *Lease, own []stored.Allocation, uncounted, freeUntil int64) {
	x, count, units := l.extra, l.Count(), l.unitsInForce()
	for i := 0; x.Borrowed && i < len(own); i++ {
		own[i].Commit, own[i].Overage = own[i].Commit+own[i].Overage, 0
	}
	l.untrack()
	lg.occupy(l, -1)
	l.assign(own)
	if x.Weighed != nil {
		x.Weighed.Units = units
	}
	x.Shared, x.Uncounted, l.takenOver = count*units-l.ownSeats(), min(uncounted, int64(l.overage)), min(l.takenOver, l.commit)
	if x.Uncounted > 0 {
		x.FreeUntilMillis = freeUntil
	}
	lg.occupy(l, 1)
	lg.retrack(l)
	if !l.orphaned() {
		lg.countPeaks(l, false)
	}
}
