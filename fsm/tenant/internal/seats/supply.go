package seats

import (
	"cmp"
	"iter"
	"maps"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/rules"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// A product can have its own license, and weights in other pools. From format 4 on these pools are one supply: the product's
// limits count all of them, and each reserved seat is kept in only one.

// unified reports whether the rules of format 4 apply.
func (t *Tenant) unified() bool { return *t.Rules.Format >= 4 }

// spansPools reports whether any of a tenant's products may have one supply in several pools.
func (t *Tenant) spansPools() bool { return len(t.Weighing) > 0 && t.unified() }

// siblings returns the other pools of the same vendor that have or had a product.
func (p *Pool) siblings(product core.ProductID) (others []*Pool) {
	t := p.tenant
	if t.Weighing[product] == nil && product == p.lead.ProductID {
		return nil
	}
	for _, licenses := range [...][]*License{t.Products[product], t.Weighing[product]} {
		for _, l := range licenses {
			if l.pool != p && l.VendorID == p.lead.VendorID && !slices.Contains(others, l.pool) {
				others = append(others, l.pool)
			}
		}
	}
	return others
}

// unitsOf returns how many of the pool's seats one seat of a product takes, or 0 if the product has no weight in force.
func (p *Pool) unitsOf(product core.ProductID) int64 {
	if product == p.lead.ProductID {
		return 1
	}
	if w, _, _ := p.WeightOf(product, ""); w != nil {
		return w.Units
	}
	return 0
}

// poolsFor returns the pools that a product's rules are for.
func (t *Tenant) poolsFor(product core.ProductID) []*Pool {
	pools := slices.Collect(poolsOf(t.Products[product]))
	for _, l := range t.Weighing[product] {
		if !slices.Contains(pools, l.pool) {
			pools = append(pools, l.pool)
		}
	}
	return pools
}

// unitsAt is unitsOf for a lease's product and version at a later time.
func (p *Pool) unitsAt(l *Lease, at int64) (units int64) {
	for _, lic := range p.licenses {
		switch w := lic.WeightOf(l.Product()); {
		case !lic.InForce(at):
		case lic.ProductID == l.Product():
			return 1
		case w != nil && !lic.defers(license.AmendWeights):
			if code, _ := w.accepts(l.version()); code == core.OK {
				units = min(cmp.Or(units, w.Units), w.Units)
			}
		}
	}
	return units
}

// related returns the siblings for all products of a pool's licenses and rules, oldest first.
func (p *Pool) related() []*Pool {
	all := p.siblings(p.lead.ProductID)
	for _, c := range p.rules().Components {
		all = append(all, p.siblings(c.ProductID)...)
	}
	for i, l := range p.licenses {
		for j := 0; j < len(l.weights) && (i == 0 || l.Seats.Weights != p.licenses[i-1].Seats.Weights); j++ {
			all = append(all, p.siblings(l.weights[j].ProductID)...)
		}
	}
	slices.SortFunc(all, olderPool)
	return slices.DeleteFunc(slices.Compact(all), func(other *Pool) bool { return !other.pooled })
}

func olderPool(a, b *Pool) int { return cmp.Compare(a.licenses[0].number, b.licenses[0].number) }

// servesFirst orders the pools of a product: its own, and then the oldest. A renewal doesn't change that order.
func servesFirst(product core.ProductID, a, b *Pool) int {
	return cmp.Or(container.TrueFirst(a.lead.ProductID == product, b.lead.ProductID == product), olderPool(a, b))
}

// share returns a product's rules with the reserved seats that the pool keeps: those that its earlier pools are too small for.
func (p *Pool) share(set *rules.Set) *rules.Set {
	if !p.Unified || set.ReservedSeats == 0 {
		return set
	}
	skipped, most := int64(0), set.ReservedSeats
	for _, other := range p.siblings(set.ProductID) {
		if seats := other.committedFor(set.ProductID); servesFirst(set.ProductID, other, p) < 0 {
			skipped += seats
		} else if seats > 0 {
			most = p.committedFor(set.ProductID)
		}
	}
	return set.Reserving(skipped, most)
}

// committedFor returns how many seats of a product the pool's commitment is enough for.
func (p *Pool) committedFor(product core.ProductID) int64 {
	if units := p.unitsOf(product); units > 0 && p.pooled {
		return p.limit.CommitQty / units
	}
	return 0
}

// Committed returns a product's committed seats in the pool and its siblings.
func (p *Pool) Committed(product core.ProductID) (seats int64) {
	for _, one := range append(p.siblings(product), p) {
		seats += one.committedFor(product)
	}
	return seats
}

// elsewhere yields the other pools that count for one of a pool's limits, each with its own name for the limit.
func (p *Pool) elsewhere(limit rules.Limit) iter.Seq2[*Pool, rules.Limit] {
	return func(yield func(*Pool, rules.Limit) bool) {
		if !p.tenant.spansPools() {
			return
		}
		product := p.rules().ProductOf(limit)
		for _, other := range p.siblings(product) {
			if its, has := other.rules().LimitLike(limit, product); has && !yield(other, its) {
				return
			}
		}
	}
}

// roomUnder returns how many more seats a limit allows.
func (p *Pool) roomUnder(limit rules.Limit) int64 {
	room := p.rules().Rule(limit.Rule).Number - p.index.ruleUses[limit]
	for other, its := range p.elsewhere(limit) {
		room -= other.index.ruleUses[its]
	}
	return room
}

// cheaper reports whether a placing costs less than another of the same product. Pools may meter differently, so it compares the first charge.
func (d Decider) cheaper(a, b placing) bool {
	cost := func(one placing) int64 {
		return d.priciest(one.pool.tenant, one.allocations, max(0, one.uses-one.pool.IncludedLeft(d.Month())))
	}
	return d.Format >= 4 && a.product(a.pool) == b.product(b.pool) && a.pool.lead.Currency == b.pool.lead.Currency && cost(a) < cost(b)
}

// followChange brings pools in line with a change of the licenses of a related one.
func (ps *Pools) followChange(related []*Pool) {
	for _, p := range related {
		ps.Budget -= ChangeCost + len(p.lead.weights)
		if !p.Unified && p.boundary > ps.Now {
			ps.refresh(p, nil)
		}
		before := p.rules()
		p.adoptTerms()
		named := p.boundary > ps.Now && ps.inheritNames(p)
		if named || before.ReservedSeats+p.rules().ReservedSeats > 0 || p.strands() {
			ps.ledger.unsettle(p)
		}
	}
}

// strands reports whether a pool may have leases that it no longer has a license or a weight for.
func (p *Pool) strands() bool {
	return p.hasOrphaned() || p.index != nil && slices.ContainsFunc(slices.Collect(maps.Keys(p.index.running)), func(product core.ProductID) bool {
		w, _, _ := p.WeightOf(product, "")
		return w == nil || w.constraint != nil
	})
}
