package seats

import (
	"cmp"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/rules"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/plant"
)

// Each seat of a lease or a hold is allocated from one license, which sets its price and terms. Lists of allocations are never
// changed in place, since records refer to them.

func (l *Lease) allocations() []stored.Allocation {
	if l.extra != nil && l.extra.Allocations != nil {
		return l.extra.Allocations
	}
	return []stored.Allocation{{License: l.license.number, Commit: int64(l.commit), Overage: int64(l.overage)}}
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
func (l *License) takenBut(own []*Hold) core.Pool {
	return plus(plus(l.seats, l.aside, 1), l.heldBy(own), -1)
}

// room returns the license's free seats, counting those of the given holds as free.
func (l *License) room(own []*Hold) core.Pool { return l.roomBeside(l.takenBut(own)) }

func (l *License) roomBeside(taken core.Pool) core.Pool {
	free := taken.Available(l.Entitlement())
	commit := min(free, max(0, l.CommitQty-taken.Commit))
	return core.Pool{Commit: commit, Overage: free - commit}
}

// heldBy returns the seats of a license that are set aside for some holds.
func (l *License) heldBy(holds []*Hold) (seats core.Pool) {
	for _, h := range holds {
		for _, s := range h.allocations() {
			if s.License == l.number {
				seats.Commit, seats.Overage = seats.Commit+s.Commit, seats.Overage+s.Overage
			}
		}
	}
	return seats
}

// cheapestFirst orders licenses by their current overage price.
func (d Decider) cheapestFirst(licenses []*License) []*License {
	if len(licenses) < 2 {
		return licenses
	}
	return slices.SortedStableFunc(slices.Values(licenses), func(a, b *License) int { return cmp.Compare(a.OverageFee(d.Now), b.OverageFee(d.Now)) })
}

// spread distributes seats over licenses. Committed seats go to the first license with room for all of them, or else fill the licenses in order.
// Overage goes to the cheapest first. Seats without room of their own type use room of the other type. left holds the seats that do not fit.
func (d Decider) spread(licenses []*License, seats core.Pool, roomOf func(*License) core.Pool) (allocations []stored.Allocation, left core.Pool) {
	rooms := make(map[*License]*core.Pool, len(licenses))
	for _, l := range licenses {
		room := roomOf(l)
		rooms[l] = &room
	}
	take := func(wanted, room *int64) int64 {
		n := min(*wanted, *room)
		*wanted, *room = *wanted-n, *room-n
		return n
	}
	if at := slices.IndexFunc(licenses, func(l *License) bool { return rooms[l].Commit >= seats.Commit }); at >= 0 {
		allocations = append(allocations, stored.Allocation{License: licenses[at].number, Commit: take(&seats.Commit, &rooms[licenses[at]].Commit)})
	}
	for _, l := range licenses {
		allocations = append(allocations, stored.Allocation{License: l.number, Commit: take(&seats.Commit, &rooms[l].Commit)})
	}
	cheapest := d.cheapestFirst(licenses)
	for _, l := range cheapest {
		allocations = append(allocations, stored.Allocation{License: l.number, Overage: take(&seats.Overage, &rooms[l].Overage)})
	}
	for _, l := range cheapest {
		allocations = append(allocations, stored.Allocation{License: l.number, Commit: take(&seats.Commit, &rooms[l].Overage), Overage: take(&seats.Overage, &rooms[l].Commit)})
	}
	return stored.Joined(allocations), seats
}

// allocationsFor distributes seats that a pool has room for over the licenses that may serve them.
func (d Decider) allocationsFor(licenses []*License, seats core.Pool, own []*Hold, before *ahead) []stored.Allocation {
	if len(licenses) == 1 {
		return []stored.Allocation{{License: licenses[0].number, Commit: seats.Commit, Overage: seats.Overage}}
	}
	allocations, left := d.spread(licenses, seats, func(l *License) core.Pool { return before.leaves(l, own) })
	return stored.Joined(allocations, stored.Allocation{License: licenses[0].number, Commit: left.Commit, Overage: left.Overage})
}

// tier is the overage seats of one license. Lists of tiers are sorted cheapest first.
type tier struct {
	license *License
	seats   int64
}

func (d Decider) tiersOf(t *Tenant, allocations []stored.Allocation) (tiers []tier) {
	for _, one := range allocations {
		if one.Overage > 0 {
			tiers = append(tiers, tier{t.License(one.License), one.Overage})
		}
	}
	slices.SortStableFunc(tiers, func(a, b tier) int { return cmp.Compare(a.license.OverageFee(d.Now), b.license.OverageFee(d.Now)) })
	return tiers
}

// price returns what one use of each seat costs.
func (d Decider) price(tiers []tier) (minor int64) {
	for _, t := range tiers {
		minor = txn.AddUp(minor, license.Price(t.license.OverageFee(d.Now), t.seats))
	}
	return minor
}

// deal assigns the uses numbered [from, to) round-robin to the cheapest overage seats of allocations, and returns the uses per license.
// seats is the length of a round. Uses without a seat go to the license of l.
func (d Decider) deal(l *Lease, allocations []stored.Allocation, seats, from, to int64) (uses []tier) {
	left, begin := to-from, int64(0)
	if len(l.pool.licenses) == 1 {
		allocations = nil
	}
	for _, t := range d.tiersOf(l.pool.tenant, allocations) {
		width := min(t.seats, seats-begin)
		if width <= 0 {
			break
		}
		below := func(n int64) int64 { return n/seats*width + min(width, max(0, n%seats-begin)) }
		if n := below(to) - below(from); n > 0 {
			uses, left = append(uses, tier{t.license, n}), left-n
		}
		begin += width
	}
	if left > 0 {
		uses = append(uses, tier{l.license, left})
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
	return p.occupied(seats, func(l *License) core.Pool { return l.takenBut(but) })
}

func (p *Pool) inUse() core.Pool {
	return p.occupied(p.seats, func(l *License) core.Pool { return l.seats })
}

// occupied returns the committed and overage capacity that seats take up; of returns each license's part of them. Seats that exceed
// their license's capacity of one type, for example after an amendment, take up capacity of the other type.
func (p *Pool) occupied(seats core.Pool, of func(*License) core.Pool) core.Pool {
	if !p.pooled {
		return seats
	}
	fit := func(has core.Pool, e core.Entitlement) {
		commit, overage := has.Commit-e.CommitQty, has.Overage-e.OverageCapacity() // seats beyond the entitlement
		n := max(0, min(commit, -overage)) - max(0, min(overage, -commit))
		seats.Commit, seats.Overage = seats.Commit-n, seats.Overage+n
	}
	for _, l := range p.force {
		fit(of(l), l.Entitlement())
	}
	fit(seats, p.limit)
	return seats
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
	free, open := max(0, p.limit.CommitQty-taken.Commit), int64(0)
	if !before.commit {
		open = max(0, free-ix.unusedInAll()-before.seats.Commit)
	}
	for _, rule := range f.Reserves {
		if !slices.Contains(before.reserves, rule) {
			open += ix.unused(rule)
		}
	}
	taken.Commit += free - min(free, open)
	if before.overage {
		taken.Overage = max(taken.Overage, p.limit.MaxOverage)
	}
	taken.Overage += min(before.seats.Overage, max(0, p.limit.MaxOverage-taken.Overage))
	return plus(taken, mine, -1)
}

// notInUse returns the seats of the given licenses that no lease holds.
func (p *Pool) notInUse(licenses []*License) core.Pool {
	return p.within(p.inUse(), licenses, func(l *License) core.Pool { return l.roomBeside(l.seats) })
}

// within returns the free seats of the given licenses, limited to the room that taken leaves in the pool.
func (p *Pool) within(taken core.Pool, licenses []*License, roomOf func(*License) core.Pool) (free core.Pool) {
	for _, l := range licenses {
		room := roomOf(l)
		free.Commit, free.Overage = free.Commit+room.Commit, free.Overage+room.Overage
	}
	all := taken.Available(p.limit)
	free.Commit = min(all, free.Commit, max(0, p.limit.CommitQty-taken.Commit))
	free.Overage = min(all-free.Commit, free.Overage, max(0, p.limit.MaxOverage-taken.Overage))
	return free
}

// open returns the seats of the given licenses that are available to a requester, as inputs for core.Pool.Grant.
func (p *Pool) open(licenses []*License, f *rules.Match, own []*Hold, before *ahead) (core.Pool, core.Entitlement) {
	return p.narrowed(p.takenFrom(f, own, before), licenses, func(l *License) core.Pool { return before.leaves(l, own) })
}

func (p *Pool) narrowed(taken core.Pool, licenses []*License, roomOf func(*License) core.Pool) (core.Pool, core.Entitlement) {
	if len(p.force) < 2 {
		return taken, p.limit
	}
	free, capacity := p.within(taken, licenses, roomOf), entitlementOf(licenses).MaxOverage
	return core.Pool{Overage: max(0, capacity-free.Overage)}, core.Entitlement{Total: free.Commit + capacity, CommitQty: free.Commit, MaxOverage: capacity}
}

func entitlementOf(licenses []*License) (sum core.Entitlement) {
	for _, l := range licenses {
		sum.Total, sum.CommitQty, sum.MaxOverage = sum.Total+l.Total, sum.CommitQty+l.CommitQty, sum.MaxOverage+l.Entitlement().OverageCapacity()
	}
	return sum
}
