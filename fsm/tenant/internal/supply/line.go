package supply

import (
	"cmp"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/usage"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Line is the licenses of a vendor's product, which together make one pool of seats.
type Line struct {
	stored.Pool
	Owner    any // the engine's side of the pool
	table    *Table
	number   uint32     // the number of one of its licenses
	licenses []*License // in order of creation
	pooled   bool       // false: it has one license and the rules of earlier formats

	// These fields are derived from the licenses as of SettledMillis.
	force    []*License       // those in force, in the order in which their committed seats are taken
	lead     *License         // stands for the pool: one in force, or else the latest
	limit    core.Entitlement // the sum of force
	named    int              // how many named users there may be
	stated   int              // the same before addOnsShareNames
	Boundary int64            // when the next license begins or ends
	GraceEnd int64            // when a meter of hours next stops for a license whose grace is over
	Last     *License         // the license after whose end none is in force; nil: no such end is ahead
}

// Take moves a license to the line, ahead of Unite.
func (p *Line) Take(l *License) { l.line = p }

// Unite makes p the line of all licenses of its product.
func (p *Line) Unite(licenses []*License) {
	for _, l := range licenses {
		p.Take(l)
	}
	p.licenses, p.pooled = licenses, true
}

// Survey works out what the pool's licenses add up to.
func (p *Line) Survey() {
	at := p.SettledMillis
	p.findSuccessors()
	p.force, p.lead, p.limit, p.stated, p.Boundary = p.force[:0], nil, core.Entitlement{}, 0, calendar.Never
	for _, l := range p.licenses {
		l.serving = !p.pooled || l.InForce(at) && !l.Superseded(at)
		if l.serving {
			p.force = append(p.force, l)
			p.limit.Total += l.Total
			p.limit.CommitQty += l.CommitQty
			p.limit.MaxOverage += l.Entitlement().OverageCapacity()
			p.stated += int(l.Seats.NamedUsers)
		}
		if p.lead == nil || l.leads(p.lead, at) {
			p.lead = l
		}
	}
	p.named = p.countPlaces()
	// The most restricted seats are taken first.
	slices.SortStableFunc(p.force, func(a, b *License) int {
		return cmp.Or(container.TrueFirst(a.Seats.NamedUsers > 0, b.Seats.NamedUsers > 0), container.TrueFirst(a.Versions != nil, b.Versions != nil),
			container.TrueFirst(a.Seats.BorrowDays == 0, b.Seats.BorrowDays == 0), cmp.Compare(a.origin(), b.origin()))
	})
	p.GraceEnd = p.GraceEndAfter(at)
	if p.pooled {
		p.Boundary, p.Last = p.BoundaryAfter(at), p.lastAfter(at)
	} else {
		p.Metering = p.lead.Seats.Metering
	}

}

// Superseded reports whether a later license has taken the place of one that is in force. They overlap only until the
// directory's revision arrives that ends the earlier one, and must not add up meanwhile.
func (l *License) Superseded(at int64) bool {
	return !l.AddOn && slices.ContainsFunc(l.line.licenses, func(o *License) bool {
		return !o.AddOn && o.InForce(at) && cmp.Or(cmp.Compare(o.StartMillis, l.StartMillis), cmp.Compare(o.number, l.number)) > 0
	})
}

// leads reports whether l stands for its pool rather than an older license.
func (l *License) leads(older *License, at int64) bool {
	begun := func(l *License) bool { return l.StartMillis <= at && l.Status != core.LicenseRevoked }
	return cmp.Or(container.TrueFirst(l.serving, older.serving), container.TrueFirst(begun(l), begun(older)),
		container.TrueFirst(!l.Over(at), !older.Over(at)), container.TrueFirst(!l.AddOn, !older.AddOn), cmp.Compare(older.StartMillis, l.StartMillis)) < 0
}

// SameProduct returns the licenses with the same vendor and product as l.
func (l *License) SameProduct() []*License {
	return slices.DeleteFunc(slices.Clone(l.line.table.Products[l.ProductID]), func(o *License) bool { return o.VendorID != l.VendorID })
}

// LeadFor returns the license that represents the pool to a requester of the given version.
func (p *Line) LeadFor(version string) *License {
	if at := slices.IndexFunc(p.force, func(l *License) bool { return l.Covers(version) }); at >= 0 && !p.lead.Covers(version) {
		return p.force[at]
	}
	return p.lead
}

// BoundaryAfter returns when one of the pool's licenses next begins or ends.
func (p *Line) BoundaryAfter(at int64) int64 {
	next := calendar.Never
	for _, l := range p.licenses {
		switch {
		case l.Status == core.LicenseRevoked:
		case l.StartMillis > at:
			next = min(next, l.StartMillis)
		case l.EndMillis > at && !l.AutoRenew:
			next = min(next, l.EndMillis)
		}
	}
	return next
}

// lastAfter follows the licenses that are in force one after the other from a time on, and returns the last; nil: there
// is none, or it has no end.
func (p *Line) lastAfter(at int64) (last *License) {
	for more := true; more; {
		more = false
		for _, l := range p.licenses {
			switch {
			case !l.InForce(at):
			case l.EndMillis == 0 || l.AutoRenew:
				return nil
			default:
				last, at, more = l, l.EndMillis, true
			}
		}
	}
	return last
}

// Timed reports whether a meter of time counts the pool's use above its commitment.
func (p *Line) Timed() bool { return p.pooled && p.Metering.Unit != core.UnitUse }

// LingerSeconds returns the longest time for which seats of the pool linger.
func (p *Line) LingerSeconds() (seconds int32) {
	for _, l := range p.force {
		seconds = max(seconds, l.Seats.LingerSeconds)
	}
	return seconds
}

// PeriodEnd returns the end of a metering period that begins at the given time.
func (p *Line) PeriodEnd(at int64) int64 {
	g := usage.Month
	switch p.Metering.Unit {
	case core.UnitPersonHour:
		return at + calendar.Hour
	case core.UnitPersonDay:
		return at + calendar.Day
	case core.UnitPeakDay:
		g = usage.Day
	default:
	}
	_, end := g.Bounds(g.Number(at))
	return end
}

// TooSmallFor reports whether the pool could not grant the seats even if it were empty. It is always false in formats 1 and 2.
func (p *Line) TooSmallFor(seats int64) bool {
	return p.pooled && seats-p.limit.CommitQty > p.limit.OverageCapacity()
}

// HasOrphaned reports whether some of a pool's seats in use are of licenses that are not in force.
func (p *Line) HasOrphaned() bool {
	return slices.ContainsFunc(p.licenses, func(l *License) bool { return !l.serving && l.InUse.InUse() > 0 })
}

// Within returns the free seats of the given licenses, limited to the room that taken leaves in the pool.
func (p *Line) Within(taken core.Pool, licenses []*License, roomOf func(*License) core.Pool) (free core.Pool) {
	for _, l := range licenses {
		room := roomOf(l)
		free.Commit, free.Overage = free.Commit+room.Commit, free.Overage+room.Overage
	}
	all := taken.Available(p.limit)
	free.Commit = min(all, free.Commit, max(0, p.limit.CommitQty-taken.Commit))
	free.Overage = min(all-free.Commit, free.Overage, max(0, p.limit.MaxOverage-taken.Overage))
	return free
}

// Narrowed returns the seats of some of the licenses in force, as inputs for core.Pool.Grant.
func (p *Line) Narrowed(taken core.Pool, licenses []*License, roomOf func(*License) core.Pool) (core.Pool, core.Entitlement) {
	if len(p.force) < 2 {
		return taken, p.limit
	}
	free, capacity := p.Within(taken, licenses, roomOf), EntitlementOf(licenses).MaxOverage
	return core.Pool{Overage: max(0, capacity-free.Overage)}, core.Entitlement{Total: free.Commit + capacity, CommitQty: free.Commit, MaxOverage: capacity}
}

// CapacityTaken returns the committed and overage capacity that seats take up; of returns each license's part of them. Seats that exceed
// their license's capacity of one type, for example after an amendment, take up capacity of the other type.
func (p *Line) CapacityTaken(seats core.Pool, of func(*License) core.Pool) core.Pool {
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

// NamedLicense returns a license in force that has named users. The pool must have one.
func (p *Line) NamedLicense() *License { return p.force[0] }

// Number returns the pool's number, which is that of one of its licenses.
func (p *Line) Number() uint32 { return p.number }

// Licenses returns all licenses of the pool, in order of creation.
func (p *Line) Licenses() []*License { return p.licenses }

// InForce returns the licenses from which the pool grants seats.
func (p *Line) InForce() []*License { return p.force }

// Lead returns the license that represents the pool.
func (p *Line) Lead() *License { return p.lead }

// Limit returns the sum of the licenses in force.
func (p *Line) Limit() core.Entitlement { return p.limit }

// Merged reports whether the pool has all licenses of its product, as pools do from format 3 on.
func (p *Line) Merged() bool { return p.pooled }

// EntitlementOf returns the sum of some licenses.
func EntitlementOf(licenses []*License) (sum core.Entitlement) {
	for _, l := range licenses {
		sum.Total, sum.CommitQty, sum.MaxOverage = sum.Total+l.Total, sum.CommitQty+l.CommitQty, sum.MaxOverage+l.Entitlement().OverageCapacity()
	}
	return sum
}
