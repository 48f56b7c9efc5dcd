package tenant

import (
	"cmp"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// A checkout by a weight is subject to the seat rules of the pool's product, and to those of its own. The latter's
// reservations are converted to units. Its limits count seats of the product, also those that share the units of another.

// component is the rules of a product with a weight.
type component struct {
	*productRules
	units int64 // its lowest weight
}

// The rules of a pool's nth component have the indexes from n times componentRules on.
const componentRules = 1 << 16

// ofComponent reports whether a limit is one of a product with a weight.
func (k tallyKey) ofComponent() bool { return k.rule >= componentRules }

// sharedLimit is a limit of a component within a set of leases that share.
type sharedLimit struct {
	shareKey string
	limit    tallyKey
}

// withComponents returns the rules of a pool's product, with those of the products that have a weight in it.
func (p *pool) withComponents(own *productRules) *productRules {
	var components []component
	var seen []license.Weights
	for _, l := range p.force {
		if l.weights == nil || slices.Contains(seen, l.Seats.Weights) {
			continue
		}
		seen = append(seen, l.Seats.Weights)
		for _, w := range l.weights {
			if rules := p.tenant.seats.rules[w.ProductID]; rules != nil && w.ProductID != l.ProductID {
				components = append(components, component{rules, w.Units})
			}
		}
	}
	if components == nil {
		return own
	}
	if len(seen) > 1 {
		slices.SortFunc(components, func(a, b component) int {
			return cmp.Or(cmp.Compare(a.ProductID, b.ProductID), cmp.Compare(a.units, b.units))
		})
		components = slices.CompactFunc(components, func(a, b component) bool { return a.productRules == b.productRules })
	}
	all := *own
	all.components, all.costliest = components, noRules
	for _, c := range components {
		all.counts, all.reservedSeats = all.counts || c.counts, txn.AddUp(all.reservedSeats, c.reservedSeats*c.units)
		if len(c.tried) > len(all.costliest.tried) {
			all.costliest = c.productRules
		}
	}
	return &all
}

// findComponent returns the index of a product among the components, and whether it is one.
func (p *productRules) findComponent(product core.ProductID) (int, bool) {
	return slices.BinarySearchFunc(p.components, product, func(c component, id core.ProductID) int { return cmp.Compare(c.ProductID, id) })
}

// rule returns one of a pool's rules by its index.
func (p *productRules) rule(index uint32) license.SeatRule {
	if index < componentRules {
		return p.Rules[index]
	}
	c := p.components[index/componentRules-1]
	r := c.Rules[index%componentRules]
	if r.Kind == license.RuleReserve {
		r.Number *= c.units
	}
	return r
}

// componentsCountLike is countsLike for the components.
func (p *productRules) componentsCountLike(other *productRules) bool {
	at := func(p *productRules, i int) *productRules {
		if i < len(p.components) && p.components[i].counts {
			return p.components[i].productRules
		}
		return noRules
	}
	for i := range max(len(p.components), len(other.components)) {
		if mine, theirs := at(p, i), at(other, i); mine != theirs && (mine.ProductID != theirs.ProductID || !mine.countsLike(theirs)) {
			return false
		}
	}
	return true
}

// fitComponent adds what the rules of an asker's own product say.
func (p *productRules) fitComponent(in *pool, a *asker, f *fit) {
	w, _, _ := in.weigh(a)
	if w == nil {
		return
	}
	at, found := p.findComponent(w.ProductID)
	if !found {
		return
	}
	own, offset := p.components[at].fit(in, a), uint32(at+1)*componentRules
	f.refusal, f.priority, f.units = cmp.Or(own.refusal, f.refusal), lowestSet(own.priority, f.priority), w.Units
	for _, rule := range own.reserves {
		f.reserves = append(f.reserves, offset+rule)
	}
	for _, limit := range own.limits {
		f.limits = append(f.limits, tallyKey{offset + limit.rule, limit.name})
	}
}

// need returns how much room under a limit somebody needs who takes so many seats of the pool.
func (st *seating) need(f *fit, limit tallyKey, seats int64) int64 {
	if !limit.ofComponent() {
		return seats
	}
	return max(0, cmp.Or(f.count, (seats+f.units-1)/f.units)-st.sharedFor[sharedLimit{f.shareKey, limit}])
}

// counted returns a fit without the limits that somebody needs no room under, because they share their seats.
func (st *seating) counted(f fit, seats int64) fit {
	if f.shareKey != "" || seats == 0 {
		f.limits = slices.DeleteFunc(slices.Clone(f.limits), func(limit tallyKey) bool { return st.need(&f, limit, seats) == 0 })
	}
	return f
}

// needUnder returns the most room under a limit that a ticket needs.
func (h *hold) needUnder(p *pool, limit tallyKey) int64 {
	if limit.ofComponent() {
		return h.Count
	}
	return h.seatsIn(p)
}

// passLimits lets the largest lease of the same product that shares with an untracked one count for its limits.
func (m *Machine) passLimits(l *lease) {
	set := l.pool.seating.shares[l.extra.ShareKey]
	if set == nil || !slices.ContainsFunc(l.extra.Tallies, func(t tally) bool { return !t.Reserved && t.Rule >= componentRules }) {
		return
	}
	var heir *lease
	for other := range set.leases { // in any order: the result is the same
		if other.product() == l.product() && (heir == nil || cmp.Or(cmp.Compare(heir.count(), other.count()), oldestFirst(other, heir)) < 0) {
			heir = other
		}
	}
	if heir != nil {
		m.recountLeases(heir)
	}
}

// lowestSet returns the lower of two priorities, of which 0 is none.
func lowestSet(a, b int64) int64 { return min(cmp.Or(a, b), cmp.Or(b, a)) }

// namesGroup reports whether a rule names a group, or with "" any.
func (p *productRules) namesGroup(group string) bool {
	for _, c := range p.components {
		if c.namesGroup(group) {
			return true
		}
	}
	return slices.ContainsFunc(p.tried, func(s ruleSubject) bool { return s.by == license.TraitGroup && (group == "" || s.name == group) })
}

// idleMillis returns how long a lease must have been idle to lose its seats.
func (p *productRules) idleMillis(l *lease) int64 {
	if at, found := p.findComponent(l.product()); found {
		return max(p.IdleMillis, p.components[at].IdleMillis)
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
