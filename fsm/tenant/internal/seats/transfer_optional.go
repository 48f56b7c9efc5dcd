package seats

import (
	"cmp"
	"math"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// A lease that its pool still serves is transferred only to save seats or money. It takes no seat that a ticket waits for, keeps its
// attributes, and goes together with the leases that share its seats.
//
//   - Under a meter of time, overage goes to committed seats of another pool: when they come free (attract), or else at the next
//     heartbeat (avoidOverage). A person who has been charged stays until the period is over.
//   - When a user gets a seat of a suite, their other leases join it (gather).
//   - A lease on tokens or a suite goes back to its product's own license (transfer_home.go).

// mayAttract reports whether another pool may have overage that could use a pool's committed seats.
func (p *Pool) mayAttract() bool {
	t := p.tenant
	othersPay := slices.ContainsFunc(t.paying, func(other *Pool) bool { return other != p })
	if !othersPay || !t.spansPools() || !p.Merged() {
		return false
	}
	mayHaveSiblings := p.HasWeights() || t.Weighing[p.Lead().ProductID] != nil
	return p.belowCommitment() && mayHaveSiblings
}

// attract moves the oldest overage of other pools to a pool's committed seats, and reports whether it is done.
func (ps *Pools) attract(p *Pool) (done bool) {
	if !p.mayAttract() {
		return true
	}
	for _, from := range slices.Clone(p.tenant.paying) {
		for _, lic := range from.InForce() {
			for missed := 0; from != p && p.mayAttract() && missed < min(mostMisses, from.index.overage[lic.Number()].Size); {
				moved := ps.transferToCommitted(from.index.overage[lic.Number()].At(missed), p)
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

// shedOverage lets other pools attract the overage of one that has just been reviewed, before its meter charges that.
func (ps *Pools) shedOverage(p *Pool) {
	if len(p.index.overage) == 0 || !p.tenant.spansPools() || !p.isReviewed(ps.Now) {
		return
	}
	for _, other := range p.related() {
		if ps.Budget > 0 {
			ps.attract(other)
		}
		ps.ledger.markDirty(other)
	}
}

// wouldAvoidOverage reports whether a meter would count less if a lease went to another pool.
func (l *Lease) wouldAvoidOverage() bool {
	p, x := l.pool, l.orPlain()
	metered := p.Timed() && len(p.index.overage) > 0 && p.tenant.spansPools()
	periodPaid := x.Person != "" && x.Exempt <= 0
	return metered && l.ownSeats() > 0 && !periodPaid
}

// avoidOverage moves a lease to committed seats of another pool, if it has overage or its seats could replace some.
func (ps *Pools) avoidOverage(l *Lease) {
	for _, to := range l.pool.siblings(l.Product()) {
		moved := ps.transferToCommitted(l, to)
		if moved {
			return
		}
	}
}

// transferToCommitted moves a lease, and those that share with it, to committed seats that no ticket waits for. It reports whether it did.
func (ps *Pools) transferToCommitted(l *Lease, to *Pool) bool {
	mayHaveRoom := to.belowCommitment() || to.Lead().Seats.Share != core.ShareNone
	if !l.pool.Timed() || to.UnitsOf(l.Product()) == 0 || !mayHaveRoom {
		return false
	}
	if !l.mayLeaveFor(to, ps.Now) {
		return false
	}
	to.indexed()
	return ps.transferTogether(l.sharers(), to, false, ps.queue.aheadOf(to, math.MinInt64))
}

// mayLeaveFor reports whether a lease and those that share with it are free to leave a pool that still serves them.
func (l *Lease) mayLeaveFor(to *Pool, now int64) bool {
	stays := func(one *Lease) bool {
		return one.Borrowed() || one.orphaned() || one.inPossibleRestart(countsTwice)
	}
	return l.pool.isReviewed(now) && to.isReviewed(now) && !slices.ContainsFunc(l.sharers(), stays)
}

// transferTogether moves all of some leases to another pool with the same attributes, or none. It reports whether it did.
func (ps *Pools) transferTogether(leases []*Lease, to *Pool, overage bool, kept *ahead) bool {
	var scope trial
	var quotes []quote
	slices.SortStableFunc(leases, func(a, b *Lease) int { return cmp.Compare(a.ownSeats(), b.ownSeats()) }) // so that no seats are passed on
	for _, l := range leases {
		w := l.transferWant(overage)
		q := ps.decider.quote(to, w, kept)
		ps.Budget -= quoteCost + to.ruleCost()
		fits := to.Lead().VendorID == l.license.VendorID && q.allowsTransfer(to, w) && q.hasAttributesOf(l)
		sharesOverage := q.shared > to.index.shares[q.shareKey].committed()
		if !fits || sharesOverage && !overage {
			break
		}
		scope.grant(to, w, &q)
		quotes = append(quotes, q)
	}
	scope.rollback()
	if len(quotes) < len(leases) {
		return false
	}
	for i, l := range leases {
		ps.enterPool(l, to, l.transferWant(overage), &quotes[i])
	}
	return true
}

// gather moves a user's leases up to an id from other pools to the committed seats of a new lease, if they can share those.
func (ps *Pools) gather(l *Lease, upTo uint64) {
	if !l.shares() || l.commit == 0 {
		return
	}
	stays := func(one *Lease) bool { return one.id > upTo || one.Count()*l.pool.UnitsOf(one.Product()) > l.seats() }
	for n, o := 0, l.older; o != nil && n < fewLooks; n, o = n+1, o.older {
		couldShare := o.pool != l.pool && l.pool.UnitsOf(o.Product()) > 0 && l.pool.mayShare(o.transferWant(false))
		if couldShare && o.mayLeaveFor(l.pool, ps.Now) && !slices.ContainsFunc(o.sharers(), stays) {
			ps.transferTogether(o.sharers(), l.pool, false, &ahead{allCommit: true})
		}
	}
}
