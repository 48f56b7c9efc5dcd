package seats

import (
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/rules"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/supply"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/plant"
)

// Each seat of a lease or a hold is allocated from one license, which sets its price and terms. Lists of allocations are never
// changed in place, since records refer to them.

func (l *Lease) allocations() []stored.Allocation {
	if l.extra != nil && l.extra.Allocations != nil {
		return l.extra.Allocations
	}
	return []stored.Allocation{{License: l.license.Number(), Commit: int64(l.commit), Overage: int64(l.overage)}}
}

func (h *Hold) allocations() []stored.Allocation {
	if h.Allocations != nil {
		return h.Allocations
	}
	return []stored.Allocation{{License: h.License, Commit: h.Commit, Overage: h.Overage}}
}

// assign replaces the seats of an untracked hold. A hold without seats keeps its license.
func (h *Hold) assign(allocations []stored.Allocation) {
	sum := stored.Sum(allocations)
	h.Commit, h.Overage, h.Allocations = sum.Commit, sum.Overage, stored.Several(allocations)
	if len(allocations) > 0 {
		h.License = allocations[0].License
	}
}

func plus(a, b core.Pool, sign int64) core.Pool {
	return core.Pool{Commit: a.Commit + sign*b.Commit, Overage: a.Overage + sign*b.Overage}
}

// takenBut returns the license's seats that are in use or set aside, excluding those of the given holds.
func takenBut(l *supply.License, own []*Hold) core.Pool {
	return plus(plus(l.InUse, l.Aside, 1), heldBy(l, own), -1)
}

// roomOf returns the license's free seats, counting those of the given holds as free.
func roomOf(l *supply.License, own []*Hold) core.Pool { return l.RoomBeside(takenBut(l, own)) }

// heldBy returns the seats of a license that are set aside for some holds.
func heldBy(l *supply.License, holds []*Hold) (seats core.Pool) {
	for _, h := range holds {
		for _, s := range h.allocations() {
			if s.License == l.Number() {
				seats.Commit, seats.Overage = seats.Commit+s.Commit, seats.Overage+s.Overage
			}
		}
	}
	return seats
}

// allocationsFor distributes seats that a pool has room for over the licenses that may serve them.
func (d Decider) allocationsFor(licenses []*supply.License, seats core.Pool, own []*Hold, before *ahead) []stored.Allocation {
	if len(licenses) == 1 {
		return []stored.Allocation{{License: licenses[0].Number(), Commit: seats.Commit, Overage: seats.Overage}}
	}
	allocations, left := d.Spread(licenses, seats, func(l *supply.License) core.Pool { return before.leaves(l, own) })
	return stored.Joined(allocations, stored.Allocation{License: licenses[0].Number(), Commit: left.Commit, Overage: left.Overage})
}

// assignUses assigns the uses numbered [from, to) round-robin to the cheapest overage seats of allocations, and returns the uses per license.
// seats is the length of a round. Uses without a seat go to the license of l.
func (d Decider) assignUses(l *Lease, allocations []stored.Allocation, seats, from, to int64) (uses []supply.Tier) {
	left, begin := to-from, int64(0)
	if len(l.pool.Licenses()) == 1 {
		allocations = nil
	}
	for _, t := range d.TiersOf(&l.pool.tenant.Table, allocations) {
		width := min(t.Seats, seats-begin)
		if width <= 0 {
			break
		}
		below := func(n int64) int64 { return n/seats*width + min(width, max(0, n%seats-begin)) }
		if n := below(to) - below(from); n > 0 {
			uses, left = append(uses, supply.Tier{License: t.License, Seats: n}), left-n
		}
		begin += width
	}
	if left > 0 {
		uses = append(uses, supply.Tier{License: l.license, Seats: left})
	}
	return uses
}

// A seat is free only if both its license and its pool have room. The pool also counts the seats in use under ended licenses.

// taken returns the seats that are in use or set aside, excluding those of the given holds.
func (p *Pool) taken(but ...*Hold) core.Pool {
	seats := p.seats
	if p.index != nil {
		seats = plus(seats, p.index.aside, 1)
	}
	for _, h := range but {
		seats = plus(seats, core.Pool{Commit: h.Commit, Overage: h.Overage}, -1)
	}
	return p.CapacityTaken(seats, func(l *supply.License) core.Pool { return takenBut(l, but) })
}

func (p *Pool) inUse() core.Pool {
	return p.CapacityTaken(p.seats, func(l *supply.License) core.Pool { return l.InUse })
}

// takenFrom returns the seats that are unavailable to a requester: those in use, and those set aside, reserved or kept for others.
func (p *Pool) takenFrom(f *rules.Match, own []*Hold, before *ahead) core.Pool {
	ix, taken := p.index, p.taken()
	if ix == nil {
		return taken
	}
	if plant.On(plant.OfferNotKept) && len(own) == 0 && len(ix.lingering) == 0 {
		taken = p.seats
	}
	mine := plus(p.taken(), p.taken(own...), -1)
	free, open := max(0, p.Limit().CommitQty-taken.Commit), int64(0)
	if !before.allCommit {
		open = max(0, free-ix.unusedInAll()-before.seats.Commit)
	}
	for _, rule := range f.Reserves {
		if !slices.Contains(before.reserves, rule) {
			open += ix.unused(rule)
		}
	}
	taken.Commit += free - min(free, open)
	if before.allOverage {
		taken.Overage = max(taken.Overage, p.Limit().MaxOverage)
	}
	taken.Overage += min(before.seats.Overage, max(0, p.Limit().MaxOverage-taken.Overage))
	return plus(taken, mine, -1)
}

// notInUse returns the seats of the given licenses that no lease holds.
func (p *Pool) notInUse(licenses []*supply.License) core.Pool {
	return p.Within(p.inUse(), licenses, func(l *supply.License) core.Pool { return l.RoomBeside(l.InUse) })
}

// open returns the seats of the given licenses that are available to a requester, as inputs for core.Pool.Grant.
func (p *Pool) open(licenses []*supply.License, f *rules.Match, own []*Hold, before *ahead) (core.Pool, core.Entitlement) {
	return p.Narrowed(p.takenFrom(f, own, before), licenses, func(l *supply.License) core.Pool { return before.leaves(l, own) })
}
