package tenant

import (
	"cmp"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Each seat of a lease or a hold is of one license, which has its price and its terms. Lists of stakes are never
// changed in place, since records refer to them.

func (l *lease) stakes() []stake {
	if l.extra != nil && l.extra.Stakes != nil {
		return l.extra.Stakes
	}
	return []stake{{l.supply.number, int64(l.commit), int64(l.overage)}}
}

func (h *hold) stakes() []stake {
	if h.Stakes != nil {
		return h.Stakes
	}
	return []stake{{h.License, h.Commit, h.Overage}}
}

// assign replaces the seats of an untracked hold likewise.
func (h *hold) assign(stakes []stake) {
	sum := sumOfStakes(stakes)
	h.Commit, h.Overage, h.Stakes = sum.Commit, sum.Overage, several(stakes)
	if len(stakes) > 0 {
		h.License = stakes[0].License
	}
}

func several(stakes []stake) []stake {
	if len(stakes) < 2 {
		return nil
	}
	return stakes
}

func sumOfStakes(stakes []stake) (sum core.Pool) {
	for _, s := range stakes {
		sum.Commit, sum.Overage = sum.Commit+s.Commit, sum.Overage+s.Overage
	}
	return sum
}

// joined adds stakes up by license, and leaves out the empty ones.
func joined(stakes []stake, more ...stake) (all []stake) {
	for _, s := range slices.Concat(stakes, more) {
		switch at := slices.IndexFunc(all, func(o stake) bool { return o.License == s.License }); {
		case at >= 0:
			all[at].Commit, all[at].Overage = all[at].Commit+s.Commit, all[at].Overage+s.Overage
		case s.Commit+s.Overage > 0:
			all = append(all, s)
		}
	}
	return all
}

// divided takes so many seats off the end of stakes.
func divided(stakes []stake, commit, overage int64) (rest, taken []stake) {
	rest = slices.Clone(stakes)
	for i := len(rest) - 1; i >= 0; i-- {
		s := &rest[i]
		part := stake{s.License, min(commit, s.Commit), min(overage, s.Overage)}
		s.Commit, s.Overage, commit, overage = s.Commit-part.Commit, s.Overage-part.Overage, commit-part.Commit, overage-part.Overage
		taken = append(taken, part)
	}
	return joined(rest), joined(taken)
}

func plus(a, b core.Pool, sign int64) core.Pool {
	return core.Pool{Commit: a.Commit + sign*b.Commit, Overage: a.Overage + sign*b.Overage}
}

// takenBut returns the seats of a license that are in use or set aside, but for some holds.
func (l *supply) takenBut(own []*hold) core.Pool {
	return plus(plus(l.seats, l.aside, 1), l.heldBy(own), -1)
}

// room returns the free seats of a license, if those of some holds were free too.
func (l *supply) room(own []*hold) core.Pool { return l.roomBeside(l.takenBut(own)) }

func (l *supply) roomBeside(taken core.Pool) core.Pool {
	free := taken.Available(l.entitlement())
	commit := min(free, max(0, l.CommitQty-taken.Commit))
	return core.Pool{Commit: commit, Overage: free - commit}
}

// heldBy returns the seats of a license that are set aside for some holds.
func (l *supply) heldBy(holds []*hold) (seats core.Pool) {
	for _, h := range holds {
		for _, s := range h.stakes() {
			if s.License == l.number {
				seats.Commit, seats.Overage = seats.Commit+s.Commit, seats.Overage+s.Overage
			}
		}
	}
	return seats
}

// cheapestFirst orders licenses by what their overage costs now.
func (s *state) cheapestFirst(licenses []*supply) []*supply {
	if len(licenses) < 2 {
		return licenses
	}
	return slices.SortedStableFunc(slices.Values(licenses), func(a, b *supply) int { return cmp.Compare(a.overageFee(s.Now), b.overageFee(s.Now)) })
}

// spread distributes seats over licenses: committed ones in their order, or all to the first that has enough, and
// overage to the cheapest. Seats that find no room of their type take what there is. left has those that find none.
func (s *state) spread(licenses []*supply, seats core.Pool, roomOf func(*supply) core.Pool) (stakes []stake, left core.Pool) {
	rooms := make(map[*supply]*core.Pool, len(licenses))
	for _, l := range licenses {
		room := roomOf(l)
		rooms[l] = &room
	}
	take := func(wanted, room *int64) int64 {
		n := min(*wanted, *room)
		*wanted, *room = *wanted-n, *room-n
		return n
	}
	if at := slices.IndexFunc(licenses, func(l *supply) bool { return rooms[l].Commit >= seats.Commit }); at >= 0 {
		stakes = append(stakes, stake{License: licenses[at].number, Commit: take(&seats.Commit, &rooms[licenses[at]].Commit)})
	}
	for _, l := range licenses {
		stakes = append(stakes, stake{License: l.number, Commit: take(&seats.Commit, &rooms[l].Commit)})
	}
	cheapest := s.cheapestFirst(licenses)
	for _, l := range cheapest {
		stakes = append(stakes, stake{License: l.number, Overage: take(&seats.Overage, &rooms[l].Overage)})
	}
	for _, l := range cheapest {
		stakes = append(stakes, stake{l.number, take(&seats.Commit, &rooms[l].Overage), take(&seats.Overage, &rooms[l].Commit)})
	}
	return joined(stakes), seats
}

// stakesFor distributes seats that a pool has room for over the licenses that may serve them.
func (s *state) stakesFor(licenses []*supply, seats core.Pool, own []*hold, before *ahead) []stake {
	if len(licenses) == 1 {
		return []stake{{licenses[0].number, seats.Commit, seats.Overage}}
	}
	stakes, left := s.spread(licenses, seats, func(l *supply) core.Pool { return before.leaves(l, own) })
	return joined(stakes, stake{licenses[0].number, left.Commit, left.Overage})
}

// tier is the overage seats of one license. Lists of them have the cheapest first.
type tier struct {
	license *supply
	seats   int64
}

func (s *state) tiersOf(t *tenant, stakes []stake) (tiers []tier) {
	for _, one := range stakes {
		if one.Overage > 0 {
			tiers = append(tiers, tier{t.supply(one.License), one.Overage})
		}
	}
	slices.SortStableFunc(tiers, func(a, b tier) int { return cmp.Compare(a.license.overageFee(s.Now), b.license.overageFee(s.Now)) })
	return tiers
}

// price returns what one use of each seat costs.
func (s *state) price(tiers []tier) (minor int64) {
	for _, t := range tiers {
		minor = txn.AddUp(minor, license.Price(t.license.overageFee(s.Now), t.seats))
	}
	return minor
}

// deal returns to which licenses the uses numbered [from, to) go, if they are dealt in turn to the so many cheapest overage
// seats of stakes. Those that there is no seat for go to the license of a lease.
func (s *state) deal(l *lease, stakes []stake, seats, from, to int64) (uses []tier) {
	left, begin := to-from, int64(0)
	if len(l.pool.supplies) == 1 {
		stakes = nil
	}
	for _, t := range s.tiersOf(l.pool.tenant, stakes) {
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
		uses = append(uses, tier{l.supply, left})
	}
	return uses
}
