package tenant

import (
	"slices"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// A product with a weight can run in several pools, and a renewal can move it from one to another. Its leases stay where they
// are for their grace. What they have there beyond the licenses in force is the product's overhang, for which its other pools keep room.

// siblings returns the other pools of the same vendor that have or had a product.
func (p *pool) siblings(product core.ProductID) (others []*pool) {
	t := p.tenant
	if t.weighing[product] == nil {
		return nil
	}
	for _, licenses := range [...][]*supply{t.products[product], t.weighing[product]} {
		for _, l := range licenses {
			if l.pool != p && l.VendorID == p.lead.VendorID && !slices.Contains(others, l.pool) {
				others = append(others, l.pool)
			}
		}
	}
	return others
}

// unitsOf returns how many seats of a pool one of a product takes; 0: it has no weight in force.
func (p *pool) unitsOf(product core.ProductID) int64 {
	if product == p.lead.ProductID {
		return 1
	}
	if w, _, _ := p.weightOf(product, ""); w != nil {
		return w.Units
	}
	return 0
}

// running returns how many seats of a product are in use in a pool.
func (p *pool) running(product core.ProductID) (seats int64) {
	var units, others int64
	for _, l := range p.supplies {
		for i := range l.usage.Runs {
			if r := &l.usage.Runs[i]; r.Product == string(product) {
				seats, units = seats+r.Seats, units+r.Units
			} else {
				others += r.Units
			}
		}
	}
	switch inUse := p.seats.InUse(); {
	case product == p.lead.ProductID:
		return max(0, inUse-others)
	case units > inUse: // runs count shared seats for each lease
		return inUse / (units / seats)
	}
	return seats
}

// overhang returns how many seats of a product are in use in a pool beyond what its licenses in force allow.
func (p *pool) overhang(product core.ProductID) int64 {
	if p.seats.InUse() == 0 {
		return 0
	}
	switch units, excess := p.unitsOf(product), p.seats.InUse()-p.limit.Total; {
	case units == 0:
		return p.running(product)
	case excess > 0:
		return min(p.running(product), (excess+units-1)/units)
	}
	return 0
}

// roomFor returns how many more seats of a product a pool could hold if so many of its own were taken. In a suite, the seats of
// other products may be shared.
func (p *pool) roomFor(product core.ProductID, taken int64) int64 {
	units := p.unitsOf(product)
	if units == 0 {
		return 0
	}
	if p.lead.Seats.Share != core.ShareNone {
		taken -= max(0, p.seats.InUse()-p.running(product)*units)
	}
	return max(0, p.limit.Total-taken) / units
}

// keepsForOverhang reports whether a product's overhang would lack room if it got n more seats of a pool, in place of some holds.
func (p *pool) keepsForOverhang(product core.ProductID, n int64, own []*hold) bool {
	siblings, lacking := p.siblings(product), int64(0)
	for _, other := range siblings {
		lacking += other.overhang(product)
	}
	if lacking == 0 {
		return false
	}
	for _, other := range siblings {
		lacking -= other.roomFor(product, other.taken().InUse())
	}
	return lacking > p.roomFor(product, p.taken(own...).InUse()+n)
}

// stirSiblings serves the queues of the pools that have kept room for a lease that is about to end.
func (m *Machine) stirSiblings(l *lease) {
	if siblings := l.pool.siblings(l.product()); siblings != nil && l.pool.overhang(l.product()) > 0 {
		for _, p := range siblings {
			m.stir(p)
		}
	}
}
