package tenant

import (
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/rules"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/plant"
)

// A seat is free if its license has it free, and so has the pool, in which the seats of ended licenses count too.

// taken returns the seats that are in use or set aside, but for some holds.
func (p *pool) taken(but ...*hold) core.Pool {
	seats := p.seats
	if p.seating != nil {
		seats = plus(seats, p.seating.aside, 1)
	}
	for _, h := range but {
		seats = plus(seats, core.Pool{Commit: h.Commit, Overage: h.Overage}, -1)
	}
	return p.occupied(seats, func(l *supply) core.Pool { return l.takenBut(but) })
}

func (p *pool) inUse() core.Pool {
	return p.occupied(p.seats, func(l *supply) core.Pool { return l.seats })
}

// occupied returns which of the pool's seats some take, given how many of them each license has. Those of a type beyond what their
// license has of it, such as after an amendment, take seats of the other type.
func (p *pool) occupied(seats core.Pool, of func(*supply) core.Pool) core.Pool {
	if !p.pooled {
		return seats
	}
	fit := func(has core.Pool, e core.Entitlement) {
		commit, overage := has.Commit-e.CommitQty, has.Overage-e.OverageCapacity() // beyond
		n := max(0, min(commit, -overage)) - max(0, min(overage, -commit))
		seats.Commit, seats.Overage = seats.Commit-n, seats.Overage+n
	}
	for _, l := range p.force {
		fit(of(l), l.entitlement())
	}
	fit(seats, p.limit)
	return seats
}

// takenFrom returns the seats that somebody can't have: those in use, and those that are set aside, reserved
// or kept for others.
func (p *pool) takenFrom(f *rules.Match, own []*hold, before *ahead) core.Pool {
	st, taken := p.seating, p.taken()
	if st == nil {
		return taken
	}
	if plant.On(plant.OfferNotKept) && len(own) == 0 && len(st.lingering) == 0 {
		taken = p.seats
	}
	mine := plus(p.taken(), p.taken(own...), -1)
	free, open := max(0, p.limit.CommitQty-taken.Commit), int64(0)
	if !before.commit {
		open = max(0, free-st.unusedInAll()-before.seats.Commit)
	}
	for _, rule := range f.Reserves {
		if !slices.Contains(before.reserves, rule) {
			open += st.unused(rule)
		}
	}
	taken.Commit += free - min(free, open)
	if before.overage {
		taken.Overage = max(taken.Overage, p.limit.MaxOverage)
	}
	taken.Overage += min(before.seats.Overage, max(0, p.limit.MaxOverage-taken.Overage))
	return plus(taken, mine, -1)
}

// notInUse returns the seats of some licenses that no lease has.
func (p *pool) notInUse(licenses []*supply) core.Pool {
	return p.within(p.inUse(), licenses, func(l *supply) core.Pool { return l.roomBeside(l.seats) })
}

// within returns how many seats of some licenses are free, and free in the pool beside those that are taken.
func (p *pool) within(taken core.Pool, licenses []*supply, roomOf func(*supply) core.Pool) (free core.Pool) {
	for _, l := range licenses {
		room := roomOf(l)
		free.Commit, free.Overage = free.Commit+room.Commit, free.Overage+room.Overage
	}
	all := taken.Available(p.limit)
	free.Commit = min(all, free.Commit, max(0, p.limit.CommitQty-taken.Commit))
	free.Overage = min(all-free.Commit, free.Overage, max(0, p.limit.MaxOverage-taken.Overage))
	return free
}

// open returns the seats of some licenses that somebody can have, in the form that core.Pool.Grant decides by.
func (p *pool) open(licenses []*supply, f *rules.Match, own []*hold, before *ahead) (core.Pool, core.Entitlement) {
	return p.narrowed(p.takenFrom(f, own, before), licenses, func(l *supply) core.Pool { return before.leaves(l, own) })
}

func (p *pool) narrowed(taken core.Pool, licenses []*supply, roomOf func(*supply) core.Pool) (core.Pool, core.Entitlement) {
	if len(p.force) < 2 {
		return taken, p.limit
	}
	free, capacity := p.within(taken, licenses, roomOf), entitlementOf(licenses).MaxOverage
	return core.Pool{Overage: max(0, capacity-free.Overage)}, core.Entitlement{Total: free.Commit + capacity, CommitQty: free.Commit, MaxOverage: capacity}
}

func entitlementOf(licenses []*supply) (sum core.Entitlement) {
	for _, l := range licenses {
		sum.Total, sum.CommitQty, sum.MaxOverage = sum.Total+l.Total, sum.CommitQty+l.CommitQty, sum.MaxOverage+l.entitlement().OverageCapacity()
	}
	return sum
}
