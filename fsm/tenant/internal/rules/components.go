package rules

import (
	"cmp"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// With returns a pool's own rules together with those of its components, which are in order of product.
func (p *Set) With(components []Component) *Set {
	all := *p
	all.Components, all.costliest = components, None
	for _, c := range components {
		all.Counts, all.ReservedSeats = all.Counts || c.Counts, txn.AddUp(all.ReservedSeats, c.ReservedSeats*c.Units)
		if len(c.Tried) > len(all.costliest.Tried) {
			all.costliest = c.Set
		}
	}
	return &all
}

// Component is the rules of a product with a weight.
type Component struct {
	*Set
	Units int64 // its lowest weight
}

// PerComponent is the number of rule indexes for each component. Those of a pool's nth component start at n × PerComponent.
const PerComponent = 1 << 16

// OfComponent reports whether a limit belongs to a product with a weight.
func (k Limit) OfComponent() bool { return k.Rule >= PerComponent }

// findComponent returns the index of a product among the components, and whether it is one.
func (p *Set) findComponent(product core.ProductID) (int, bool) {
	return slices.BinarySearchFunc(p.Components, product, func(c Component, id core.ProductID) int { return cmp.Compare(c.ProductID, id) })
}

// Rule returns one of a pool's rules by its index.
func (p *Set) Rule(index uint32) license.SeatRule {
	if index < PerComponent {
		return p.Rules[index]
	}
	c := p.Components[index/PerComponent-1]
	r := c.Rules[index%PerComponent]
	if r.Kind == license.RuleReserve {
		r.Number *= c.Units
	}
	return r
}

// componentsCountLike is CountsLike for the components.
func (p *Set) componentsCountLike(other *Set) bool {
	at := func(p *Set, i int) *Set {
		if i < len(p.Components) && p.Components[i].Counts {
			return p.Components[i].Set
		}
		return None
	}
	for i := range max(len(p.Components), len(other.Components)) {
		if mine, theirs := at(p, i), at(other, i); mine != theirs && (mine.ProductID != theirs.ProductID || !mine.CountsLike(theirs)) {
			return false
		}
	}
	return true
}

// MatchComponent applies the rules of the requested product with a weight, and merges the result into f.
func (p *Set) MatchComponent(in Scope, a *Requester, w *license.Weight, f *Match) {
	at, found := p.findComponent(w.ProductID)
	if !found {
		return
	}
	own, offset := p.Components[at].Match(in, a), uint32(at+1)*PerComponent
	f.Refusal, f.Priority, f.Units = cmp.Or(own.Refusal, f.Refusal), LowestSet(own.Priority, f.Priority), w.Units
	for _, rule := range own.Reserves {
		f.Reserves = append(f.Reserves, offset+rule)
	}
	for _, limit := range own.Limits {
		f.Limits = append(f.Limits, Limit{offset + limit.Rule, limit.Name})
	}
}

// LowestSet returns the lower of two priorities, treating 0 as unset.
func LowestSet(a, b int64) int64 { return min(cmp.Or(a, b), cmp.Or(b, a)) }

// NamesGroup reports whether a rule names the group, or any group if group is "".
func (p *Set) NamesGroup(group string) bool {
	for _, c := range p.Components {
		if c.NamesGroup(group) {
			return true
		}
	}
	return slices.ContainsFunc(p.Tried, func(s Subject) bool { return s.By == license.TraitGroup && (group == "" || s.Name == group) })
}

// IdleMillisOf returns how long a lease of a product must have been idle to lose its seats.
func (p *Set) IdleMillisOf(product core.ProductID) int64 {
	if at, found := p.findComponent(product); found {
		return max(p.IdleMillis, p.Components[at].IdleMillis)
	}
	return p.IdleMillis
}

// Reserving returns a product's rules for a pool that keeps only some of its reserved seats: up to most, after the first skipped.
func (p *Set) Reserving(skipped, most int64) *Set {
	if skipped == 0 && most >= p.ReservedSeats {
		return p
	}
	part := *p
	part.Rules, part.ReservedSeats = slices.Clone(p.Rules), 0
	for _, i := range p.Reserves {
		r := &part.Rules[i]
		before := min(skipped, r.Number)
		r.Number, skipped = min(r.Number-before, most-part.ReservedSeats), skipped-before
		part.ReservedSeats += r.Number
	}
	return &part
}

// ProductOf returns the product that one of a pool's limits was set for.
func (p *Set) ProductOf(k Limit) core.ProductID {
	if k.OfComponent() {
		return p.Components[k.Rule/PerComponent-1].ProductID
	}
	return p.ProductID
}

// LimitLike returns the limit of this pool that is the same as another pool's limit of a product, if it has the product's rules.
func (p *Set) LimitLike(k Limit, product core.ProductID) (Limit, bool) {
	k.Rule %= PerComponent
	at, found := p.findComponent(product)
	if found {
		k.Rule += uint32(at+1) * PerComponent
	}
	return k, found || p.ProductID == product
}
