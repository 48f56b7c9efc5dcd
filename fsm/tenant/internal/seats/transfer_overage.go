package seats

import (
	"cmp"
	"math"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Under a meter of time, overage moves to committed seats that are free in another pool of its product. That happens when they come
// free, and otherwise at the next heartbeat. A person who has been charged moves only when the period is over.

// mayAttract reports whether another pool may have overage that could use a pool's committed seats.
func (p *Pool) mayAttract() bool {
	t := p.tenant
	return len(t.paying) > 0 && t.spansPools() && (len(t.paying) > 1 || t.paying[0] != p) && p.Merged() && p.seats.Commit < p.Limit().CommitQty &&
		(p.HasWeights() || t.Weighing[p.Lead().ProductID] != nil)
}

// attract moves the oldest overage of other pools to a pool's committed seats, and reports whether it is done.
func (ps *Pools) attract(p *Pool) (done bool) {
	if !p.mayAttract() {
		return true
	}
	for _, from := range slices.Clone(p.tenant.paying) {
		for _, lic := range from.InForce() {
			for missed := 0; from != p && p.mayAttract() && missed < min(mostMisses, from.index.overage[lic.Number()].Size); {
				moved := ps.moveToCommitted(from.index.overage[lic.Number()].At(missed), p)
				if !moved {
					missed++
				} else if ps.Budget <= 0 {
					return false
				}
			}
		}
	}
	return true
}

// offerOverage lets other pools attract the overage of one that has just been reviewed, before its meter charges that.
func (ps *Pools) offerOverage(p *Pool) {
	if len(p.index.overage) == 0 || !p.tenant.spansPools() || !p.settled(ps.Now) {
		return
	}
	for _, other := range p.related() {
		if ps.Budget > 0 {
			ps.attract(other)
		}
		ps.ledger.markDirty(other)
	}
}

// relieve moves a lease to committed seats of another pool, if it has overage or its seats could replace some.
func (ps *Pools) relieve(l *Lease) {
	for _, to := range l.pool.siblings(l.Product()) {
		moved := ps.moveToCommitted(l, to)
		if moved {
			return
		}
	}
}

// moveToCommitted moves a lease, and those that share with it, to committed seats that no ticket waits for. It reports whether it did.
func (ps *Pools) moveToCommitted(l *Lease, to *Pool) bool {
	if !l.pool.Timed() || to.UnitsOf(l.Product()) == 0 || to.seats.Commit >= to.Limit().CommitQty && to.Lead().Seats.Share == core.ShareNone {
		return false
	}
	if !l.mayMoveTo(to, ps.Now) {
		return false
	}
	to.indexed()
	return ps.move(l.sharers(), to, false, ps.queue.aheadOf(to, math.MinInt64))
}

// mayMoveTo reports whether a lease and those that share with it are free to leave a pool that still serves them.
func (l *Lease) mayMoveTo(to *Pool, now int64) bool {
	stays := func(one *Lease) bool { return one.Borrowed() || one.orphaned() || one.mayBeTwice(true) }
	return l.pool.settled(now) && to.settled(now) && !slices.ContainsFunc(l.sharers(), stays)
}

// settled reports whether a pool's holders are in line with its licenses.
func (p *Pool) settled(now int64) bool {
	return p.Merged() && p.Boundary > now && (p.Work == stored.WorkNone || p.Work == stored.WorkOffers)
}

// move moves all of some leases to another pool with the same attributes, or none. It reports whether it did.
func (ps *Pools) move(leases []*Lease, to *Pool, overage bool, kept *ahead) bool {
	var scope trial
	var quotes []quote
	slices.SortStableFunc(leases, func(a, b *Lease) int { return cmp.Compare(a.ownSeats(), b.ownSeats()) }) // so that no seats are passed on
	for _, l := range leases {
		w := l.moving(overage)
		q := ps.decider.quote(to, w, kept)
		ps.Budget -= quoteCost + to.ruleCost()
		if to.Lead().VendorID != l.license.VendorID || !q.takesIn(to, w) || !q.keepsAttributes(l) ||
			!overage && q.shared > to.index.shares[q.shareKey].committed() {
			break
		}
		scope.grant(to, w, &q)
		quotes = append(quotes, q)
	}
	scope.rollback()
	for i := 0; i < len(quotes) && len(quotes) == len(leases); i++ {
		ps.enterPool(leases[i], to, leases[i].moving(overage), &quotes[i])
	}
	return len(quotes) == len(leases)
}
