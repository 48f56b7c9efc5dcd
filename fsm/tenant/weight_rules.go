package tenant

import (
	"cmp"
	"maps"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// A checkout by a weight is subject to the seat rules of the pool's product, and to those of its own. So the pool has one
// list with both, in which the seats of the latter are converted to units.

// component is the rules of a product with a weight, and where they begin in its pool's list.
type component struct {
	*productRules
	offset uint32
}

// withComponents returns the rules of a pool's product, followed by those of the products that have a weight in it.
func (p *pool) withComponents(own *productRules) *productRules {
	var units map[core.ProductID]int64
	for _, l := range p.force {
		for _, w := range l.weights {
			if p.tenant.seats.rules[w.ProductID] != nil && w.ProductID != l.ProductID {
				setIn(&units, w.ProductID, min(w.Units, cmp.Or(units[w.ProductID], w.Units)))
			}
		}
	}
	if units == nil {
		return own
	}
	all := *own
	all.Rules, all.reserves, all.scopes = slices.Clone(own.Rules), slices.Clone(own.reserves), make([]core.ProductID, len(own.Rules))
	for _, product := range slices.Sorted(maps.Keys(units)) {
		c := component{p.tenant.seats.rules[product], uint32(len(all.Rules))}
		setIn(&all.components, product, c)
		for _, r := range c.Rules {
			if countsSeats(&r) {
				r.Number *= units[product]
			}
			all.Rules, all.scopes = append(all.Rules, r), append(all.scopes, product)
		}
		for _, rule := range c.reserves {
			all.reserves = append(all.reserves, c.offset+rule)
		}
		all.counts, all.reservedSeats = all.counts || c.counts, all.reservedSeats+c.reservedSeats*units[product]
	}
	return &all
}

// fitComponent adds what the rules of an asker's own product say.
func (p *productRules) fitComponent(in *pool, a *asker, f *fit) {
	w, _, _ := in.weigh(a)
	if w == nil || p.components[w.ProductID].productRules == nil {
		return
	}
	c := p.components[w.ProductID]
	own := c.fit(in, a)
	f.refusal, f.priority = cmp.Or(own.refusal, f.refusal), lowestSet(own.priority, f.priority)
	for _, rule := range own.reserves {
		f.reserves = append(f.reserves, c.offset+rule)
	}
	for _, limit := range own.limits {
		f.limits = append(f.limits, tallyKey{c.offset + limit.rule, limit.name})
	}
}

// lowestSet returns the lower of two priorities, of which 0 is none.
func lowestSet(a, b int64) int64 { return min(cmp.Or(a, b), cmp.Or(b, a)) }

// scope returns the product with a weight that a rule is of; "": it is the pool's.
func (p *productRules) scope(rule int) core.ProductID {
	if p.scopes == nil {
		return ""
	}
	return p.scopes[rule]
}

// namesGroup reports whether a rule names a group, or with "" any.
func (p *productRules) namesGroup(group string) bool {
	for _, c := range p.components { // in any order: the result is the same
		if c.namesGroup(group) {
			return true
		}
	}
	return slices.ContainsFunc(p.tried, func(s ruleSubject) bool { return s.by == license.TraitGroup && (group == "" || s.name == group) })
}

// idleMillis returns how long a lease must have been idle to lose its seats.
func (p *productRules) idleMillis(l *lease) int64 {
	if c := p.components[l.product()]; c.productRules != nil {
		return max(p.IdleMillis, c.IdleMillis)
	}
	return p.IdleMillis
}

// poolsFor returns the pools that a product's rules are for.
func (t *tenant) poolsFor(product core.ProductID) []*pool {
	pools := slices.Collect(poolsOf(t.products[product]))
	for _, l := range t.weighing[product] {
		if !slices.Contains(pools, l.pool) {
			pools = append(pools, l.pool)
		}
	}
	return pools
}
