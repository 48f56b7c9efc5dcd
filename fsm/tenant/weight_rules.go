package tenant

import (
	"cmp"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/rules"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// A checkout by a weight is subject to the seat rules of the pool's product, and to those of its own. The latter's
// reservations are converted to units. Its limits count seats of the product, also those that share the units of another.

// sharedLimit is a limit of a component within a set of leases that share.
type sharedLimit struct {
	shareKey string
	limit    rules.Limit
}

// withComponents returns the rules of a pool's product, with those of the products that have a weight in it.
func (p *pool) withComponents(own *rules.Set) *rules.Set {
	var components []rules.Component
	var seen []license.Weights
	for _, l := range p.force {
		if l.weights == nil || slices.Contains(seen, l.Seats.Weights) {
			continue
		}
		seen = append(seen, l.Seats.Weights)
		for _, w := range l.weights {
			if set := p.tenant.rules.ByProduct[w.ProductID]; set != nil && w.ProductID != l.ProductID {
				components = append(components, rules.Component{Set: set, Units: w.Units})
			}
		}
	}
	if components == nil {
		return own
	}
	if len(seen) > 1 {
		slices.SortFunc(components, func(a, b rules.Component) int {
			return cmp.Or(cmp.Compare(a.ProductID, b.ProductID), cmp.Compare(a.Units, b.Units))
		})
		components = slices.CompactFunc(components, func(a, b rules.Component) bool { return a.Set == b.Set })
	}
	return own.With(components)
}

// need returns how much room under a limit somebody needs who takes so many seats of the pool.
func (st *seating) need(f *rules.Match, limit rules.Limit, seats int64) int64 {
	if !limit.OfComponent() {
		return seats
	}
	return max(0, cmp.Or(f.Count, (seats+f.Units-1)/f.Units)-st.sharedFor[sharedLimit{f.ShareKey, limit}])
}

// counted returns a fit without the limits that somebody needs no room under, because they share their seats.
func (st *seating) counted(f rules.Match, seats int64) rules.Match {
	if f.ShareKey != "" || seats == 0 {
		f.Limits = slices.DeleteFunc(slices.Clone(f.Limits), func(limit rules.Limit) bool { return st.need(&f, limit, seats) == 0 })
	}
	return f
}

// needUnder returns the most room under a limit that a ticket needs.
func (h *hold) needUnder(p *pool, limit rules.Limit) int64 {
	if limit.OfComponent() {
		return h.Count
	}
	return h.seatsIn(p)
}

// passLimits lets the largest lease of the same product that shares with an untracked one count for its limits.
func (m *Machine) passLimits(l *lease) {
	set := l.pool.seating.shares[l.extra.ShareKey]
	if set == nil || !slices.ContainsFunc(l.extra.Tallies, func(t tally) bool { return !t.Reserved && t.Rule >= rules.PerComponent }) {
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

func (p *pool) scope() rules.Scope { return rules.Scope{Book: &p.tenant.rules, Pooled: p.pooled} }

// ruleCost returns the work that one call of fit takes.
func (p *pool) ruleCost() int { return p.rules().Cost(&p.tenant.rules) }

// fit returns what the rules of a pool, and of the product that it would serve an asker with, say about the asker.
func (p *pool) fit(a *rules.Requester) rules.Match {
	set := p.rules()
	f := set.Match(p.scope(), a)
	if set.Components != nil {
		if w, _, _ := p.weigh(a); w != nil {
			set.MatchComponent(p.scope(), a, &w.Weight, &f)
		}
	}
	return f
}
