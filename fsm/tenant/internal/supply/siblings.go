package supply

import (
	"cmp"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/rules"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Siblings returns the other pools of the same vendor that have or had a product.
func (p *Line) Siblings(product core.ProductID) (others []*Line) {
	t := p.table
	if t.Weighing[product] == nil && product == p.lead.ProductID {
		return nil
	}
	for _, licenses := range [...][]*License{t.Products[product], t.Weighing[product]} {
		for _, l := range licenses {
			if l.line != p && l.VendorID == p.lead.VendorID && !slices.Contains(others, l.line) {
				others = append(others, l.line)
			}
		}
	}
	return others
}

// ServesFirst orders the pools of a product: its own, and then the oldest. A renewal doesn't change that order.
func ServesFirst(product core.ProductID, a, b *Line) int {
	return cmp.Or(container.TrueFirst(a.lead.ProductID == product, b.lead.ProductID == product), cmp.Compare(a.licenses[0].number, b.licenses[0].number))
}

// ShareOf returns a product's rules with the reserved seats that the pool keeps: those that its earlier pools are too small for.
func (p *Line) ShareOf(set *rules.Set) *rules.Set {
	if !p.Unified || set.ReservedSeats == 0 {
		return set
	}
	skipped, most := int64(0), set.ReservedSeats
	for _, other := range p.Siblings(set.ProductID) {
		if seats := other.committedFor(set.ProductID); ServesFirst(set.ProductID, other, p) < 0 {
			skipped += seats
		} else if seats > 0 {
			most = p.committedFor(set.ProductID)
		}
	}
	return set.Reserving(skipped, most)
}

// committedFor returns how many seats of a product the pool's commitment is enough for.
func (p *Line) committedFor(product core.ProductID) int64 {
	if units := p.UnitsOf(product); units > 0 && p.pooled {
		return p.limit.CommitQty / units
	}
	return 0
}

// Committed returns a product's committed seats in the pool and its siblings.
func (p *Line) Committed(product core.ProductID) (seats int64) {
	for _, one := range append(p.Siblings(product), p) {
		seats += one.committedFor(product)
	}
	return seats
}

// Succeeds reports whether a pool has a product whose last license in another pool had named users, and has ended between two times.
// If the other pool goes on, a license of this one must have just begun with that end.
func (p *Line) Succeeds(from *Line, after, now int64) bool {
	return slices.ContainsFunc(from.licenses, func(l *License) bool {
		later := func(o *License) bool { return o.StartMillis <= now && (!o.Over(now) || o.EndedAt() > l.EndedAt()) }
		begins := func(o *License) bool {
			return o.StartMillis == l.EndMillis && now < l.EndMillis+calendar.Day && (o.predecessor == nil || o.Seats != o.predecessor.Seats)
		}
		left := func(product core.ProductID) bool {
			return p.UnitsOf(product) > 0 && !slices.ContainsFunc(from.licenses, func(o *License) bool { return later(o) && (o.ProductID == product || o.WeightOf(product) != nil) })
		}
		return l.Seats.NamedUsers > 0 && l.Over(now) && l.EndedAt() > after && (!slices.ContainsFunc(from.licenses, later) || slices.ContainsFunc(p.force, begins)) &&
			(left(l.ProductID) || slices.ContainsFunc(l.weights, func(w Weight) bool { return left(w.ProductID) }))
	})
}
