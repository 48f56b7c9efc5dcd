package seats

import (
	"iter"
	"maps"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/rules"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/supply"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// A product can have its own license, and weights in other pools. From format 4 on these pools are one supply: the product's
// limits count all of them, and each reserved seat is kept in only one.

// spansPools reports whether any of a tenant's products may have one supply in several pools.
func (t *Tenant) spansPools() bool { return len(t.Weighing)+len(t.running) > 0 && t.has(oneSupply) }

// siblings returns the other pools of the same vendor that have or had a product.
func (p *Pool) siblings(product core.ProductID) (others []*Pool) {
	for _, line := range p.Siblings(product) {
		others = append(others, whole(line))
	}
	if !p.tenant.spansPools() {
		return others
	}
	for _, other := range p.tenant.running[product] { // an amendment may have taken its weight away
		if other != p && other.Lead().VendorID == p.Lead().VendorID && !slices.Contains(others, other) {
			others = append(others, other)
		}
	}
	slices.SortFunc(others, func(a, b *Pool) int { return supply.ServesFirst(product, &a.Line, &b.Line) })
	return others
}

// poolsFor returns the pools that a product's rules are for.
func (t *Tenant) poolsFor(product core.ProductID) []*Pool {
	pools := slices.Collect(poolsOf(t.Products[product]))
	for _, l := range t.Weighing[product] {
		if !slices.Contains(pools, PoolOf(l)) {
			pools = append(pools, PoolOf(l))
		}
	}
	return pools
}

// related returns the siblings for all products of a pool's licenses and rules, in order of number.
func (p *Pool) related() []*Pool {
	all := p.siblings(p.Lead().ProductID)
	for _, c := range p.rules().Components {
		all = append(all, p.siblings(c.ProductID)...)
	}
	for i, l := range p.Licenses() {
		for j := 0; j < len(l.Weights()) && (i == 0 || l.Seats.Weights != p.Licenses()[i-1].Seats.Weights); j++ {
			all = append(all, p.siblings(l.Weights()[j].ProductID)...)
		}
	}
	slices.SortFunc(all, byPoolNumber)
	return slices.DeleteFunc(slices.Compact(all), func(other *Pool) bool { return !other.Merged() })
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
		return d.Priciest(&one.pool.tenant.Table, one.allocations, max(0, one.uses-one.pool.IncludedLeft(d.Month())))
	}
	return d.Has(oneSupply) && a.product(a.pool) == b.product(b.pool) && a.pool.Lead().Currency == b.pool.Lead().Currency && cost(a) < cost(b)
}

// followChange brings pools in line with a change of the licenses of a related one.
func (ps *Pools) followChange(related []*Pool) {
	for _, p := range related {
		ps.Budget -= ChangeCost + ReadCost*len(p.Lead().Weights())
		before := p.rules()
		p.adoptTerms()
		named := p.Unified && p.Boundary > ps.Now && ps.inheritNames(p)
		if named || before.ReservedSeats+p.rules().ReservedSeats > 0 || p.strands() {
			ps.ledger.scheduleReview(p)
		}
	}
}

// strands reports whether a pool may have leases that it no longer has a license or a weight for.
func (p *Pool) strands() bool {
	return p.HasOrphaned() || p.index != nil && slices.ContainsFunc(slices.Collect(maps.Keys(p.index.running)), func(product core.ProductID) bool {
		w, _, _ := p.WeightOf(product, "")
		return w == nil || w.Range != nil
	})
}
