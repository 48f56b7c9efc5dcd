package seats

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
)

// A product's own seats serve only that product, while tokens and suites serve others too. So a lease that has its units to itself
// goes home as soon as a committed seat is free there, whatever the meter.
//
// Overage that has been charged is no reason to go: the lease would give up a seat that is paid for, and the next checkout would pay again.

// wantsHome reports whether a tracked lease should go home, unless it shares its seats.
func (l *Lease) wantsHome() bool {
	return l.weighed() != nil && !l.Borrowed() && int64(l.overage) <= l.extra.Uncounted
}

// countAway keeps poolIndex.away up to date as a lease is added, or with the sign −1 removed. Its set of sharers must already reflect that.
func (ix *poolIndex) countAway(l *Lease, sign int64) {
	place := func(l *Lease, sign int64) {
		if l.wantsHome() {
			container.PlaceUnder(ix.away, l.Product(), l, sign, oldestFirst)
		}
	}
	sharers := cmp.Or(ix.shares[l.extra.ShareKey], &leaseSet{}).leases
	others := len(sharers)
	if _, among := sharers[l]; among {
		others--
	}
	switch others {
	case 0:
		place(l, sign)
	case 1: // the other lease begins or ceases to share
		for other := range sharers {
			if other != l {
				place(other, -sign)
			}
		}
	}
}

// home returns the pool that a lease should go to if it has a seat, or nil.
func (l *Lease) home() *Pool {
	t := l.pool.tenant
	if !l.wantsHome() || !t.has(leasesGoHome) {
		return nil
	}
	if l.shares() && len(l.pool.index.shares[l.extra.ShareKey].leases) > 1 {
		return nil
	}
	for _, lic := range t.Products[l.Product()] {
		if lic.VendorID == l.license.VendorID {
			return PoolOf(lic)
		}
	}
	return nil
}

// markHomeOf lets a lease go home at the end of the command, if it can.
func (lg *Ledger) markHomeOf(l *Lease) {
	if home := l.home(); home != nil && home.mayRecall() {
		lg.markDirty(home)
	}
}

// sendHome has the homes of a pool's leases recall them, once the pool's review is over.
func (ps *Pools) sendHome(p *Pool) {
	if !p.isReviewed(ps.Now) {
		return
	}
	for _, product := range slices.Sorted(maps.Keys(p.index.away)) {
		if home := p.index.away[product].At(0).home(); home != nil {
			ps.recall(home)
		}
	}
}

// mayRecall reports whether a pool has committed seats to spare while its product runs in other pools.
func (p *Pool) mayRecall() bool {
	t := p.tenant
	if len(t.running) == 0 || !t.has(leasesGoHome) {
		return false
	}
	return p.Merged() && p.belowCommitment() && t.running[p.Lead().ProductID] != nil
}

// recall brings leases home to a pool, the oldest of each other pool first. It is not done if it has spent the work budget.
// If that was spent before, the leases come with their heartbeats: a long queue can spend every budget, and a timer would never rest.
func (ps *Pools) recall(home *Pool) (done bool) {
	if !home.mayRecall() || ps.Budget <= 0 {
		return true
	}
	product := home.Lead().ProductID
	for _, from := range slices.Clone(home.tenant.running[product]) {
		for missed := 0; home.belowCommitment() && missed < min(mostMisses, from.index.away[product].Size); {
			went := ps.goHome(from.index.away[product].At(missed))
			if !went {
				missed++
			} else if ps.Budget <= 0 {
				return false
			}
		}
	}
	return true
}

// goHome transfers a lease to committed seats of its own license that no ticket waits for, and reports whether it did.
func (ps *Pools) goHome(l *Lease) bool {
	home := l.home()
	if home == nil || home.unusedCommitted() < l.Count() {
		return false
	}
	if !l.mayLeaveFor(home, ps.Now, mayBeRefunded) {
		return false
	}
	home.indexed()
	return ps.transferTogether([]*Lease{l}, home, false, ps.queue.aheadOf(home, math.MinInt64))
}

// mayBeRefunded is countsTwice, if the restart's pool may have charged anything since. A user who starts many short runs always
// looks as if some had crashed.
func mayBeRefunded(dead, restart *Lease) bool {
	p := restart.pool
	metered := p.Timed() && (p.seats.Overage > 0 || len(p.index.meters) > 0)
	return countsTwice(dead, restart) && (metered || p.LastOverage >= restart.id)
}
