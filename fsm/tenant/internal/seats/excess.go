package seats

import (
	"maps"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// A product with a weight can run in several pools. Its excess in a pool is the seats that its leases hold beyond the licenses in force,
// because they could not be transferred. The product's other pools keep room for the excess.

// instance identifies the leases that run a product on the same shared seats.
type instance struct {
	shareKey string
	product  core.ProductID
	count    int64
}

// running returns how many seats of a product are in use in a pool.
func (p *Pool) running(product core.ProductID) int64 {
	var running, weighed int64
	if ix := p.index; ix != nil {
		running, weighed = ix.running[product], ix.weighed
	}
	if product == p.Lead().ProductID {
		return p.seats.InUse() - weighed
	}
	return running
}

// excess returns how many seats of a product are in use in a pool beyond what its licenses in force allow.
func (p *Pool) excess(product core.ProductID) int64 {
	switch units, excess := p.UnitsOf(product), p.seats.InUse()-p.Limit().Total; {
	case units == 0:
		return p.running(product)
	case excess > 0:
		return min(p.running(product), (excess+units-1)/units)
	}
	return 0
}

// roomFor returns how many more seats of a product fit in the pool, given the number of pool seats taken. In a suite, the seats of
// other products may be shared.
func (p *Pool) roomFor(product core.ProductID, taken int64) int64 {
	units := p.UnitsOf(product)
	if units == 0 {
		return 0
	}
	if p.Lead().Seats.Share != core.ShareNone {
		taken -= max(0, p.seats.InUse()-p.running(product)*units)
	}
	return max(0, p.Limit().Total-taken) / units
}

// besideExcess refuses a quote whose seats are needed for its product's excess, or for an earlier ticket that waits for the excess to end.
func (p *Pool) besideExcess(w *want, q quote, own []*Hold, before *ahead) quote {
	if w.transfers {
		return q
	}
	product := q.product(p)
	siblings, lacking := p.siblings(product), int64(0)
	for _, other := range siblings {
		lacking += other.excess(product)
	}
	if lacking == 0 {
		return q
	}
	seats := w.seatsIn(p)
	if q.weight == nil || p.index.instances[instance{q.shareKey, product, w.count}] > 0 {
		seats -= q.shared
	}
	for _, other := range siblings {
		lacking -= other.roomFor(product, other.taken().InUse())
	}
	taken := p.taken(own...).InUse()
	if p.taken().InUse()-taken >= seats { // its own holds cover the seats, whatever is set aside for others
		taken = p.seats.InUse()
	}
	switch {
	case seats == 0:
	case lacking > p.roomFor(product, taken+seats):
		q = q.refused(core.LicenseUnavailable, core.WhyOverhang.Text(product))
		q.behindExcess = product
	case before.behindExcess[product] && len(own) == 0:
		q = q.refused(core.LicenseUnavailable, core.WhySeatsKept.Text())
		q.behindExcess = product
	}
	return q
}

// waitsForExcess reports whether an earlier ticket waits for the excess of the product that a want would get.
func (a *ahead) waitsForExcess(p *Pool, w *want) bool {
	return a.behindExcess != nil && a.behindExcess[p.ProductFor(w.Requester)]
}

// markSiblings marks dirty the pools that may have kept room for a lease that is about to end.
func (lg *Ledger) markSiblings(l *Lease) {
	if p := l.pool; p.seats.InUse() > p.Limit().Total || p.UnitsOf(l.Product()) == 0 {
		for _, other := range p.siblings(l.Product()) {
			lg.markDirty(other)
		}
	}
}

// markAllSiblings marks dirty the sibling pools for every product that runs in a pool whose licenses have changed.
func (lg *Ledger) markAllSiblings(p *Pool) {
	products := []core.ProductID{p.Lead().ProductID}
	if p.index != nil {
		products = append(products, slices.Sorted(maps.Keys(p.index.running))...)
	}
	for _, product := range products {
		for _, other := range p.siblings(product) {
			lg.markDirty(other)
		}
	}
}
