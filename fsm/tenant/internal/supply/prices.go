package supply

import (
	"cmp"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Tier is the overage seats of one license. Lists of tiers are sorted cheapest first.
type Tier struct {
	License *License
	Seats   int64
}

// CheapestFirst orders licenses by their current overage price.
func (d *Moment) CheapestFirst(licenses []*License) []*License {
	if len(licenses) < 2 {
		return licenses
	}
	return slices.SortedStableFunc(slices.Values(licenses), func(a, b *License) int { return cmp.Compare(a.OverageFee(d.Now), b.OverageFee(d.Now)) })
}

// Spread distributes seats over licenses. Committed seats go to the first license with room for all of them, or else fill the licenses in order.
// Overage goes to the cheapest first. Seats without room of their own type use room of the other type. left holds the seats that do not fit.
func (d *Moment) Spread(licenses []*License, seats core.Pool, roomOf func(*License) core.Pool) (allocations []stored.Allocation, left core.Pool) {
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
	cheapest := d.CheapestFirst(licenses)
	for _, l := range cheapest {
		allocations = append(allocations, stored.Allocation{License: l.number, Overage: take(&seats.Overage, &rooms[l].Overage)})
	}
	for _, l := range cheapest {
		allocations = append(allocations, stored.Allocation{License: l.number, Commit: take(&seats.Commit, &rooms[l].Overage), Overage: take(&seats.Overage, &rooms[l].Commit)})
	}
	return stored.Joined(allocations), seats
}

// TiersOf returns the overage of some allocations, cheapest first.
func (d *Moment) TiersOf(t *Table, allocations []stored.Allocation) (tiers []Tier) {
	for _, one := range allocations {
		if one.Overage > 0 {
			tiers = append(tiers, Tier{t.License(one.License), one.Overage})
		}
	}
	slices.SortStableFunc(tiers, func(a, b Tier) int { return cmp.Compare(a.License.OverageFee(d.Now), b.License.OverageFee(d.Now)) })
	return tiers
}

// Price returns what one use of each seat costs.
func (d *Moment) Price(tiers []Tier) (minor int64) {
	for _, t := range tiers {
		minor = txn.AddUp(minor, license.Price(t.License.OverageFee(d.Now), t.Seats))
	}
	return minor
}

// Priciest returns the highest possible cost of the given uses of the overage in allocations.
func (d *Moment) Priciest(t *Table, allocations []stored.Allocation, uses int64) int64 {
	tiers := d.TiersOf(t, allocations)
	for i := len(tiers) - 1; i >= 0; i-- {
		tiers[i].Seats = min(uses, tiers[i].Seats)
		uses -= tiers[i].Seats
	}
	if len(tiers) > 0 {
		tiers[len(tiers)-1].Seats += uses
	}
	return d.Price(tiers)
}

// IncludedLeft returns how many uses of a month are still free.
func (p *Line) IncludedLeft(month uint32) int64 {
	left := int64(p.Metering.IncludedUses)
	for _, l := range p.licenses {
		if left > 0 && l.Usage.Taken.Month == month {
			left -= l.Usage.Taken.Included
		}
	}
	return max(0, left)
}
