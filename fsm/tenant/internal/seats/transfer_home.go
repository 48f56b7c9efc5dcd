package seats

import (
	"cmp"
	"math"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/supply"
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
	if set := l.pool.index.shares[l.extra.ShareKey]; set != nil && len(set.leases) > 1 {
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

// markHomesAround is markHomeOf for the other leases of a user, once one has ended or proved to be alive. They may have stayed as its possible restarts, or crashes.
func (lg *Ledger) markHomesAround(l *Lease) {
	if len(l.pool.tenant.running) == 0 {
		return
	}
	for n, o := 0, l.older; o != nil && n < fewLooks; n, o = n+1, o.older {
		lg.markHomeOf(o)
	}
	for n, o := 0, l.newer; o != nil && n < fewLooks; n, o = n+1, o.newer {
		lg.markHomeOf(o)
	}
}

// homes returns the pools that a pool's leases want to go to, in order of number.
func (p *Pool) homes() (homes []*Pool) {
	for _, leases := range p.index.away { // in any order: the list is sorted
		if home := leases.At(0).home(); home != nil && home.Merged() {
			homes = append(homes, home)
		}
	}
	slices.SortFunc(homes, byPoolNumber)
	return homes
}

// mayRecall reports whether a pool has seats to spare while its product runs in other pools.
func (p *Pool) mayRecall() bool {
	t := p.tenant
	if len(t.running) == 0 || !t.has(leasesGoHome) {
		return false
	}
	return p.Merged() && p.spareSeats() > 0 && t.running[p.Lead().ProductID] != nil
}

// spareSeats returns the committed seats of a pool that are neither in use nor kept for tickets.
func (p *Pool) spareSeats() int64 { return p.Limit().CommitQty - p.seats.Commit - p.Kept }

// recall brings leases home to a pool, the oldest of each other pool first. It is not done if it has spent the work budget.
// If that was spent before, the leases come with their heartbeats: a long queue can spend every budget, and a timer would never rest.
func (ps *Pools) recall(home *Pool) (done bool) {
	if !home.mayRecall() || ps.Budget <= 0 {
		return true
	}
	product := home.Lead().ProductID
	for _, from := range slices.Clone(home.tenant.running[product]) {
		for missed := 0; home.spareSeats() > 0 && missed < min(mostMisses, from.index.away[product].Size); {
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
	if home == nil || !home.mayTakeBack(l) {
		return false
	}
	holdsCounted := !home.Recounting || home.indexed().holds.Size == 0
	ready := l.pool.leasesAreReviewed(ps.Now) && home.leasesAreReviewed(ps.Now) && holdsCounted
	if !ready || l.orphaned() || l.inPossibleRestart(mayBeRefunded) {
		return false
	}
	home.indexed()
	return ps.transferTogether([]*Lease{l}, home, false, ps.queue.aheadOf(home, math.MinInt64))
}

// mayTakeBack reports whether a pool has committed seats to spare with a lease's attributes. It has none while a meter sets them off against overage.
func (p *Pool) mayTakeBack(l *Lease) bool {
	metered := p.Timed() && len(p.index.overage) > 0
	alike := func(lic *supply.License) bool { return lic.Attributes() == l.license.Attributes() }
	return !metered && p.spareSeats() >= l.Count() && slices.ContainsFunc(p.InForce(), alike)
}

// mayBeRefunded is countsTwice, if the restart's pool may have charged anything since. A user who starts many short runs always
// looks as if some had crashed.
func mayBeRefunded(dead, restart *Lease) bool {
	p := restart.pool
	metered := p.Timed() && (p.seats.Overage > 0 || len(p.index.meters) > 0)
	return countsTwice(dead, restart) && (metered || p.LastOverage >= restart.id)
}
