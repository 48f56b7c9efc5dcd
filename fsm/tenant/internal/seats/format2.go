package seats

import (
	"cmp"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/supply"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/timers"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// This file supports entries of formats 1 and 2, which must apply bit for bit as their releases applied them.
// In those formats each license has its own pool, whether or not it is in force, and no work is left for a later entry.

// limitLingering ends the lingering holds of users whom the rules refuse, and shortens those that last longer than the license allows.
func (qu *queue) limitLingering(p *Pool) {
	if p.index == nil {
		return
	}
	for _, h := range p.index.holds.Copied() {
		switch {
		case h.IsTicket():
		case h.lingersUntil() <= qu.Now || p.match(h.requester).Refusal != "":
			qu.ledger.EndLingering(h)
		case h.lingersUntil() < h.UntilMillis:
			qu.ledger.changeHold(h, func() { h.UntilMillis = h.lingersUntil() })
		}
	}
}

// recountAtOnce recomputes the rule usage of a pool's leases and holds, oldest first, and reorders its tickets.
func (lg *Ledger) recountAtOnce(p *Pool) {
	ix := p.indexed()
	leases := slices.SortedFunc(slices.Values(p.leases), oldestFirst)
	for _, l := range leases {
		l.untrack()
	}
	own := slices.DeleteFunc(ix.holds.Copied(), func(h *Hold) bool { return h.waits() && h.Licenses[0] != p.Number() })
	for _, h := range own {
		h.untrack()
	}
	rekeyShares(leases)
	for _, l := range leases {
		lg.retrack(l)
	}
	for _, h := range own {
		if f := p.match(h.requester); h.waits() {
			h.Priority = f.Priority
		} else {
			h.countRules(p, &f)
		}
		lg.storeHold(h)
	}
}

// rekeyShares is rekeyShare for all of a pool's leases, which are untracked.
func rekeyShares(leases []*Lease) {
	var keys []string
	sets := make(map[string][]*Lease)
	for _, one := range leases {
		if x := one.extra; x != nil && x.ShareKey != "" {
			if sets[x.ShareKey] == nil {
				keys = append(keys, x.ShareKey)
			}
			sets[x.ShareKey] = append(sets[x.ShareKey], one)
		}
	}
	for _, old := range keys {
		set := sets[old]
		key := set[0].shareKeyNow()
		if sets[key] != nil || slices.ContainsFunc(set, func(one *Lease) bool { return one.shareKeyNow() != key }) {
			continue
		}
		sets[key], sets[old] = set, nil
		for _, one := range set {
			one.extra.ShareKey = key
		}
	}
}

// absorbHolders moves the leases and holds of a license's own pool into another.
func (lg *Ledger) absorbHolders(p *Pool, l *supply.License) {
	from := PoolOf(l)
	ix := from.indexed()
	holds, leases := ix.holds.Copied(), slices.SortedFunc(slices.Values(from.leases), oldestFirst)
	for _, h := range holds {
		h.untrack()
	}
	if len(holds)+len(leases) > 0 {
		lg.dropRuleUses(p)
	}
	for _, one := range leases {
		one.untrack()
		lg.unschedule(one)
		one.pool = p
		one.track()
		lg.schedule(one)
	}
	if from.heapPos >= 0 {
		lg.dropIdle(from)
	}
	p.seats.Commit, p.seats.Overage, p.watched = p.seats.Commit+from.seats.Commit, p.seats.Overage+from.seats.Overage, p.watched+from.watched
	p.Take(l)
	for _, h := range holds {
		h.leaveRepeated()
		lg.storeHold(h)
	}
	lg.Budget -= (len(holds) + len(leases)) * ChangeCost
}

// TimeMerging sets the timer that merges a tenant's per-license pools in steps. A command that needs a pool merges it at once.
func (ps *Pools) TimeMerging(t *Tenant) {
	at := calendar.Never
	if ps.Pooling && t.unpooled > 0 {
		at = 0
	}
	ps.Timers.Set(timers.ID{Kind: timers.Merge, Tenant: t.Number, Number: 0}, at)
}

// mergeSome merges pools of a tenant while there is work budget left.
func (ps *Pools) mergeSome(t *Tenant) {
	for _, l := range t.LicenseByNumber {
		if !PoolOf(l).Merged() {
			ps.merge(l)
			ps.Budget -= ChangeCost
			if ps.Budget <= 0 {
				break
			}
		}
	}
}

// merge puts the licenses of a vendor's product in one pool: their merged pool if there is one, or else that of the license in force.
// A stored pool record marks the pool as merged.
func (ps *Pools) merge(l *supply.License) {
	line := l.SameProduct()
	main := slices.MinFunc(line, func(a, b *supply.License) int {
		return cmp.Or(container.TrueFirst(PoolOf(a).Merged(), PoolOf(b).Merged()), container.TrueFirst(a.InForce(ps.Now), b.InForce(ps.Now)),
			container.TrueFirst(a.StartMillis <= ps.Now, b.StartMillis <= ps.Now), container.TrueFirst(!a.Over(ps.Now), !b.Over(ps.Now)), cmp.Compare(b.StartMillis, a.StartMillis))
	})
	p := PoolOf(main)
	var was []supply.EffectiveTerms
	if p.Merged() {
		was = p.EffectiveTerms()
	} else if mt := p.meter(); mt != nil {
		mt.run(ps.Now)
		mt.Seats = p.countedSeats("")
	}
	loose := slices.DeleteFunc(slices.Clone(line), func(one *supply.License) bool { return PoolOf(one).Merged() })
	for _, one := range loose {
		if PoolOf(one) != p {
			ps.absorb(p, one)
		}
		if one.Over(ps.Now) { // its grace starts at the merge
			one.EndedMillis = ps.Now
			ps.ledger.storeLicense(one)
		}
	}
	p.Unite(line)
	p.tenant.unpooled -= len(loose)
	if mt := p.meter(); mt != nil {
		ps.meters.storeMeter(mt)
	}
	ps.refresh(p, was)
	ps.ledger.storePool(p)
	ps.TimeMerging(TenantOf(l))
}

// absorb moves the contents of the pool of l, which is not in force, into p.
func (ps *Pools) absorb(p *Pool, l *supply.License) {
	from := PoolOf(l)
	if ix := from.index; l.Usage.Recent == nil && (ix == nil || ix.holds.Size+len(ix.named) == 0) { // it has never been used
		p.watched += from.watched
		return
	}
	for _, mt := range ps.meters.closeMeters(from) {
		if from.Metering.Unit == p.Metering.Unit && p.indexed().meters[mt.Person] == nil { // its period goes on
			mt.pool, mt.License = p, p.Number()
			mt.register()
			ps.meters.storeMeter(mt)
		}
	}
	ps.ledger.absorbHolders(p, l)
	ps.absorbNames(p, from, l.Over(ps.Now))
	TenantOf(l).rekeyHolders(from, p)
	ps.Budget -= len(TenantOf(l).credits) + len(TenantOf(l).openCharges)
}

// leaveRepeated takes an untracked ticket out of all but one of its places in the same pool.
func (h *Hold) leaveRepeated() {
	for i := len(h.Licenses) - 1; i > 0; i-- {
		if slices.ContainsFunc(h.Licenses[:i], func(number uint32) bool { return h.pool(number) == h.pool(h.Licenses[i]) }) {
			h.Licenses = slices.Delete(slices.Clone(h.Licenses), i, i+1)
			if len(h.Places) > 0 {
				h.Places = slices.Delete(h.Places, i, i+1)
			}
		}
	}
}

// absorbNames appends the named users of from to those of p. If their license is over, they are kept only if p has none.
func (ps *Pools) absorbNames(p, from *Pool, over bool) {
	passes := !over || p.index == nil || len(p.index.named) == 0
	for _, u := range from.index.namedOrder.Copied() {
		ps.ledger.unname(from, u)
		if passes {
			ps.ledger.name(p, u.User, u.SinceMillis)
		}
	}
}

// rekeyHolders moves the credits and open charges of a pool to another.
func (t *Tenant) rekeyHolders(from, to *Pool) {
	for h, credits := range t.credits { // in any order: each list is sorted
		if h.pool != from {
			continue
		}
		delete(t.credits, h)
		h.pool = to
		for _, c := range credits {
			c.holder = h
		}
		t.credits[h] = slices.SortedFunc(slices.Values(slices.Concat(credits, t.credits[h])), func(a, b *credit) int { return cmp.Compare(a.sequence, b.sequence) })
	}
	for _, charges := range t.openCharges {
		for _, c := range charges {
			if c.holder.pool == from {
				c.holder.pool = to
			}
		}
	}
}

// MergeProduct merges the pools of a product, before its rules change.
func (ps *Pools) MergeProduct(t *Tenant, product core.ProductID) {
	for _, l := range t.Products[product] {
		if ps.Pooling && !PoolOf(l).Merged() {
			ps.merge(l)
		}
	}
}
