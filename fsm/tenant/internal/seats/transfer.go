package seats

import (
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// A transfer moves a live lease to another pool of its product. The lease keeps its id and expiry, and it is no new use.
// The other pool quotes it like a checkout, and enterPool carries the quote out.
//
// This file has the transfers that a change of licenses forces, such as a renewal that turns a product's license into tokens.
// They come before all tickets. For those that only save seats or money, see transfer_optional.go.

// transferIfLeftBehind transfers a lease that its pool no longer serves. If no pool has room, the lease stays in its grace period,
// and each heartbeat tries again. A lease that was granted committed seats gets no overage, since nobody has agreed to that charge.
func (ps *Pools) transferIfLeftBehind(l *Lease) {
	if !l.isTransferable() || !l.isLeftBehind(ps.Now) {
		return
	}
	if l.inPossibleRestart(paysTwice) && l.pastGrace(ps.Now) == "" { // it can wait until that is known
		return
	}
	grantedOverage := l.overage > 0 && l.orPlain().Demoted == 0
	ps.transferToBest(l, l.transferWant(grantedOverage))
}

// isTransferable reports whether a lease's product may have another pool, and the format lets the lease go there.
func (l *Lease) isTransferable() bool {
	t := l.pool.tenant
	if len(t.Weighing) == 0 && l.weighed() == nil {
		return false
	}
	return l.pool.Merged() && (!l.Borrowed() || t.has(borrowedTransfer))
}

// isLeftBehind reports whether a lease's license has ended, or its pool goes on without its product.
func (l *Lease) isLeftBehind(now int64) bool { return l.ending(now) != nil || l.lostWeight(now) }

// transferSurplus moves a lease to committed seats of another pool, if a smaller commitment would make it metered overage.
func (ps *Pools) transferSurplus(l *Lease) {
	demotable := l.commit > 0 && !l.Borrowed()
	if l.pool.hasSurplus() && demotable && !l.inPossibleRestart(countsTwice) {
		ps.transferToBest(l, l.transferWant(false))
	}
}

// hasSurplus reports whether a pool's commitment has shrunk below its committed seats in use, which a meter would count unless another pool takes them.
func (p *Pool) hasSurplus() bool {
	shrunk := len(p.InForce()) > 0 && p.seats.Commit > p.Limit().CommitQty && !p.SuccessorsOnly
	return shrunk && p.Timed() && p.tenant.spansPools()
}

// transferToBest transfers a lease to the best pool that has room for its want. Only a lease that is left behind accepts other attributes.
func (ps *Pools) transferToBest(l *Lease, w *want) {
	leftBehind := l.isLeftBehind(ps.Now)
	var best placing
	for _, p := range l.pool.siblings(l.Product()) {
		ps.crossBoundary(p)
		if !p.Merged() || p.Recounting {
			continue
		}
		next := placing{p, ps.quoteTransfer(l, p, w)}
		fits := next.allowsTransfer(p, w) && (leftBehind || next.hasAttributesOf(l))
		if fits && (best.pool == nil || ps.decider.isBetterTransfer(next, best)) {
			best = next
		}
	}
	if best.pool != nil {
		ps.enterPool(l, best.pool, w, &best.quote)
	}
}

// isBetterTransfer prefers no overage, with as many shared seats as possible, and otherwise the cheapest overage.
func (d Decider) isBetterTransfer(a, than placing) bool {
	if a.overage == 0 && (than.overage > 0 || a.shared > than.shared) {
		return true
	}
	return d.cheaper(a, than)
}

// transferWant returns the want of a lease that looks for seats in another pool.
func (l *Lease) transferWant(overage bool) *want {
	w := &want{Requester: l.requester(), count: l.Count(), overage: overage, transfers: true, site: isSite(l.fingerprint)}
	w.Products = []string{string(l.Product())}
	if l.Borrowed() {
		w.borrowMillis = 1 // any license that lends at all will do: the lease keeps its end
	}
	return w
}

// allowsTransfer reports whether a lease can move to a quote's seats. A transfer never takes a named user's place, since that may be locked for months.
func (q *quote) allowsTransfer(p *Pool, w *want) bool {
	return q.code == core.OK && !slices.ContainsFunc(q.allocations, func(s stored.Allocation) bool { return wouldName(p.tenant.License(s.License), w.Person) })
}

// hasAttributesOf reports whether a quote has the attributes that a lease's program relies on.
func (q *quote) hasAttributesOf(l *Lease) bool {
	return l.pool.tenant.License(q.allocations[0].License).Attributes() == l.license.Attributes()
}

// inPossibleRestart reports whether a lease and another of its user may be a crashed program and its restart, in a way that matters.
// That is possible until the older one sends a heartbeat. A transfer waits for that, since only the pool that has charged for a crash can refund it.
func (l *Lease) inPossibleRestart(matters func(dead, restart *Lease) bool) bool {
	restarts := func(dead, restart *Lease) bool {
		return dead.lastSign() < restart.issued && !dead.Borrowed() && matters(dead, restart)
	}
	for n, o := 0, l.older; o != nil && n < fewLooks; n, o = n+1, o.older {
		if restarts(o, l) {
			return true
		}
	}
	for n, o := 0, l.newer; o != nil && n < fewLooks; n, o = n+1, o.newer {
		if restarts(l, o) {
			return true
		}
	}
	return false
}

// paysTwice reports whether a restart itself has overage, in the pool and for the product of its dead lease.
func paysTwice(dead, restart *Lease) bool {
	return dead.holder() == restart.holder() && dead.runsLike(restart) && restart.overage > 0
}

// countsTwice reports whether anybody could be refunded for a restart: it has the same holder as its dead lease, or runs like it in another pool.
func countsTwice(dead, restart *Lease) bool {
	return dead.holder() == restart.holder() || dead.runsLike(restart)
}

// quoteTransfer decides the want of a lease in another pool. That pool may be in the middle of a renewal, and its own leases come first.
// So only the seats that the lease could share, or that linger for its user, pass to their successors now. The rest count as taken.
func (ps *Pools) quoteTransfer(l *Lease, p *Pool, w *want) quote {
	ix := p.indexed()
	ps.Budget -= quoteCost + len(p.Licenses()) + p.ruleCost()
	for _, lic := range p.InForce() { // seats can be shared only under a license in force
		if set := ix.shares[shareKey(lic, w)]; set != nil && p.Work == stored.WorkSuccessors {
			ps.Budget -= len(set.leases)
			for _, other := range byID(set.leases) {
				ps.ledger.passToSuccessors(other)
			}
		}
	}
	if ps.Has(ownLingeringFirst) && p.Work != stored.WorkNone {
		ps.Budget -= len(ix.lingering[w.Person])
		for _, h := range slices.Clone(ix.lingering[w.Person]) {
			ps.ledger.passHoldToSuccessors(h)
		}
	}
	var passing []stored.Allocation
	for _, lic := range p.Licenses() {
		if lic.HasSeatsToPass() {
			taken := takenBut(lic, nil)
			passing = append(passing, stored.Allocation{License: lic.Succeeded().Number(), Commit: taken.Commit, Overage: taken.Overage})
		}
	}
	staysOverage := ps.Has(transferAsOverage) || !l.pool.Timed() && !p.Timed()
	if w.overage && l.commit == 0 && staysOverage { // it leaves the committed seats to leases that can't take overage
		if q := ps.decider.quote(p, w, &ahead{allCommit: true, allocations: passing}); q.code == core.OK {
			return q
		}
	}
	return ps.decider.quote(p, w, &ahead{allocations: passing})
}

// enterPool moves a lease to the seats that another pool has quoted.
func (ps *Pools) enterPool(l *Lease, p *Pool, w *want, q *quote) {
	// 1. Free its seats in the old pool. They don't linger.
	ps.leases.giveSeatsUp(l)
	ps.refunds.changed(l, leaseChange{kind: leftPool})

	// 2. Take the quoted seats, with what its checkout asked for and the rest of its free minutes.
	was := l.orPlain()
	ps.ledger.stopLingering(p, w.Person, q)
	ps.ledger.takeShared(p, w, q)
	x := q.extra(p)
	x.Borrowed, x.Machine, x.Shortened = was.Borrowed, was.Machine, was.Shortened
	x.Project, x.IdleMillis, x.Spelled, x.Job, x.LastMillis = was.Project, was.IdleMillis, was.Spelled, was.Job, was.LastMillis
	if p.Timed() {
		x.Declines = was.Declines || !l.pool.Timed() && !w.overage // its checkout may have declined overage
		if until := l.issued + int64(p.Metering.FreeMinutes)*60_000; q.overage > 0 && until > ps.Now {
			x.FreeUntilMillis = until
		}
	} else if was.Uncounted > 0 && q.overage > 0 { // its use is yet to be charged
		owed := (was.Uncounted*w.seatsIn(p) + l.seats() - 1) / l.seats() // in this pool's units
		x.FreeUntilMillis, x.Uncounted = was.FreeUntilMillis, min(owed, q.overage)
	}
	ps.ledger.changePool(l, p, x, q.allocations)

	// 3. Count it in the new pool. A meter of time runs from now on, and a use is not charged again.
	ps.refunds.granted(l, 0, nil)
	ps.meters.meterLease(l, ps.Now)
	ps.refunds.changed(l, leaseChange{kind: metered})
	ps.queue.wakeSharers(p, w, q)
	p.LongestTTL = max(p.LongestTTL, l.ttl)
	ps.ledger.markOrStore(p)
	ps.Budget -= 2 * ChangeCost
}

// lease returns a lease that is still in the pool, or nil if it has ended or was transferred.
func (p *Pool) lease(id uint64) *Lease {
	if l := p.tenant.leases.get(id); l != nil && l.license.ProductID == p.Lead().ProductID {
		return l
	}
	return nil
}

// leavesBehind reports whether a hold is a ticket that a pool can no longer serve, while another might.
func (p *Pool) leavesBehind(h *Hold) bool {
	return h.IsTicket() && (len(p.tenant.Weighing) > 0 || h.Products != nil) && !p.MayServe(h.requester)
}

// transferTicket moves a ticket that a pool leaves behind to the other pools of its products. Its next request would
// do that too, but others could take its seats before.
func (ps *Pools) transferTicket(p *Pool, h *Hold) {
	who := *h.requester
	if who.Products == nil {
		for _, number := range h.Licenses {
			who.Products = append(who.Products, string(h.pool(number).Lead().ProductID))
		}
	}
	a := &attempt{want: *h.want()}
	a.Requester = &who
	for _, product := range who.Products {
		for _, other := range p.siblings(core.ProductID(product)) {
			ps.Budget -= 2*quoteCost + len(other.Licenses()) + other.ruleCost()
			ps.crossBoundary(other)
			if other.Merged() && other.MayServe(&who) && !slices.Contains(a.pools, other) {
				other.indexed()
				a.pools = append(a.pools, other)
			}
		}
	}
	licenses := ps.decider.worthWaitingFor(a)
	if licenses == nil {
		return
	}
	at := slices.IndexFunc(h.Licenses, func(number uint32) bool { return h.pool(number) == p })
	h.requester, h.Products = &who, who.Products
	ps.queue.requeue(h, slices.Concat(h.Licenses[:max(at, 0)], licenses, h.Licenses[at+1:]), h.Priority)
	ps.queue.wakeJob(h)
	ps.Budget -= ChangeCost
}
