package tenant

import (
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/rules"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// A renewal can move a product from its own license into tokens or a suite, or out of them. A lease that its pool leaves
// behind then passes to another pool of its product, with its id. It is decided like a checkout that comes before all
// tickets, and is no new use.

// transfer moves a lease that would be in its grace to a pool that has room for it, and reports whether it did. Only a lease
// that was granted overage gets any: its own license may be about to be replaced, and it would not come back.
func (m *Machine) transfer(l *lease) bool {
	now := m.state.Now
	if len(l.pool.tenant.weighing) == 0 && l.weighed() == nil || !l.pool.pooled || l.borrowed() || l.ending(now) == nil && !l.dropped(now) {
		return false
	}
	siblings := l.pool.siblings(l.product())
	if siblings == nil || l.mayBeTwice() && l.pastGrace(now) == "" {
		return false
	}
	w := &want{Requester: l.asker(), count: l.count(), overage: l.overage > 0 && (l.extra == nil || l.extra.Demoted == 0), moves: true}
	w.Products = []string{string(l.product())}
	var to *pool
	var best quote
	for _, p := range siblings {
		if m.crossBoundary(p); !p.pooled || p.Recounting {
			continue
		}
		q := m.quoteTransfer(l, p, w)
		// Nobody becomes a named user by this, since a name may have to stay for months.
		if q.code != core.OK || slices.ContainsFunc(q.stakes, func(s stake) bool { return p.tenant.supply(s.License).wouldName(w.User) }) {
			continue
		}
		if to == nil || q.overage == 0 && (best.overage > 0 || q.shared > best.shared) {
			to, best = p, q
		}
	}
	if to != nil {
		m.giveSeatsUp(l)
		m.changed(l, leaseChange{kind: leftPool})
		m.enterPool(l, to, w, &best)
		m.effort -= 2 * changeCost
	}
	return to != nil
}

// mayBeTwice reports whether a lease may be that of a crashed program, or of its restart. They stay until that is known, since only
// their own pool can take back what it has charged.
func (l *lease) mayBeTwice() bool {
	restarts := func(dead, later *lease) bool {
		return dead.holder() == later.holder() && dead.product() == later.product() && dead.lastSign() < later.issued && !dead.borrowed() && later.overage > 0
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

// quoteTransfer decides the want of a lease in another pool.
func (m *Machine) quoteTransfer(l *lease, p *pool, w *want) quote {
	st := p.seated()
	m.effort -= quoteCost + len(p.supplies) + p.ruleCost()
	for _, lic := range p.force { // seats can be shared only under a license in force
		if set := st.shares[lic.shareKey(w)]; set != nil && p.Work == workHeirs {
			m.effort -= len(set.leases)
			for _, other := range byID(set.leases) {
				m.passToHeirs(other)
			}
		}
	}
	var bequests []stake
	for _, lic := range p.supplies {
		if lic.hasBequest() {
			taken := lic.takenBut(nil)
			bequests = append(bequests, stake{lic.succeeded().number, taken.Commit, taken.Overage})
		}
	}
	if w.overage && l.commit == 0 && !l.pool.timed() && !p.timed() { // the use has been paid for, and keeps its type
		if q := m.quote(p, w, &ahead{commit: true, stakes: bequests}); q.code == core.OK {
			return q
		}
	}
	return m.quote(p, w, &ahead{stakes: bequests})
}

// enterPool gives a lease that has left its pool the seats that another has quoted.
func (m *Machine) enterPool(l *lease, p *pool, w *want, q *quote) {
	s, was := m.state, l.orPlain()
	m.stopLingering(p, w.User, q)
	x := q.extra(p)
	x.Project, x.IdleMillis, x.Spelled, x.Job, x.LastMillis = was.Project, was.IdleMillis, was.Spelled, was.Job, was.LastMillis
	if p.timed() {
		x.Declines = was.Declines || !l.pool.timed() && !w.overage // its checkout may have
		if until := l.issued + int64(p.Metering.FreeMinutes)*60_000; q.overage > 0 && until > s.Now {
			x.FreeUntilMillis = until
		}
	} else if was.Uncounted > 0 && q.overage > 0 { // its use is yet to be charged
		owed := (was.Uncounted*w.seatsIn(p) + l.seats() - 1) / l.seats() // in this pool's units
		x.FreeUntilMillis, x.Uncounted = was.FreeUntilMillis, min(owed, q.overage)
	}
	m.changePool(l, p, x, q.stakes)
	m.granted(l, 0)
	m.meterLease(l, s.Now)
	m.changed(l, leaseChange{kind: metered})
	m.wakeSharers(p, w, q)
	p.LongestTTL = max(p.LongestTTL, l.ttl)
	m.stirOrKeep(p)
}

// lease returns a live lease that has been of a pool; nil: it has ended, or passed to another.
func (p *pool) lease(id uint64) *lease {
	if l := p.tenant.leases.get(id); l != nil && l.supply.ProductID == p.lead.ProductID {
		return l
	}
	return nil
}

// leavesBehind reports whether a hold is a ticket that a pool can no longer serve, while another might.
func (p *pool) leavesBehind(h *hold) bool {
	return h.isTicket() && (len(p.tenant.weighing) > 0 || h.Products != nil) && !p.mayServe(h.asker)
}

// reviewOtherPools lets the leases of a vendor's other pools move, before the tickets of one can take their room.
func (m *Machine) reviewOtherPools(p *pool) (done bool) {
	all := p.tenant.licenseByNumber
	defer func() { m.effort -= len(all) / scanShare }() // afterwards, so that each step makes progress
	underReview := func(p *pool) bool { return p.Work != workNone && p.Work <= workLeases }
	for other := range poolsOf(all) {
		if !other.pooled || len(other.leases) == 0 || other.lead.VendorID != p.lead.VendorID || other.boundary > m.state.Now && !underReview(other) {
			continue
		}
		if m.crossBoundary(other); underReview(other) {
			m.reviewLeases(other)
			m.stir(other)
		}
		if m.effort -= 4*changeCost + len(other.supplies); m.effort <= 0 {
			return false
		}
	}
	return true
}

// transferTicket moves a ticket that a pool leaves behind to the other pools of its products. Its next request would
// do that too, but others could take its seats before.
func (m *Machine) transferTicket(p *pool, h *hold) {
	who := *h.asker
	if who.Products == nil {
		for _, number := range h.Licenses {
			who.Products = append(who.Products, string(h.pool(number).lead.ProductID))
		}
	}
	a := &attempt{want: *h.want()}
	a.Requester = &who
	for _, product := range who.Products {
		for _, other := range p.siblings(core.ProductID(product)) {
			m.effort -= 2*quoteCost + len(other.supplies) + other.ruleCost()
			if m.crossBoundary(other); other.pooled && other.mayServe(&who) && !slices.Contains(a.pools, other) {
				other.seated()
				a.pools = append(a.pools, other)
			}
		}
	}
	licenses := m.worthWaitingFor(a)
	if licenses == nil {
		return
	}
	at := slices.IndexFunc(h.Licenses, func(number uint32) bool { return h.pool(number) == p })
	h.asker, h.Products = &who, who.Products
	m.requeue(h, slices.Concat(h.Licenses[:max(at, 0)], licenses, h.Licenses[at+1:]), h.Priority)
	m.wakeJob(h)
	m.effort -= changeCost
}

// mayServe reports whether a pool has a license in force for one of an asker's products.
func (p *pool) mayServe(a *rules.Requester) bool {
	_, code, _ := p.weigh(a)
	return len(p.force) > 0 && code == core.OK
}
