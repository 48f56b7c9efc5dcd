package seats

import (
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/audit"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/supply"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// lendable returns until when a lease can be borrowed, up to a time: as long as the licenses of any of its product's pools will cover its seats.
func (d Decider) lendable(l *Lease, until int64) int64 {
	p, at := l.pool, l.pool.Boundary
	for ; at < until; at = p.BoundaryAfter(at) {
		days := d.daysLentAt(l, p, at)
		for _, other := range p.siblings(l.Product()) {
			if days == 0 && d.Has(borrowedTransfer) && l.leavesBy(at) != 0 {
				p, days = other, d.daysLentAt(l, other, at)
			}
		}
		until = min(until, at+days*calendar.Day)
	}
	return until
}

// leavesBy returns when a lease's pool ceases to have its product, if it doesn't have it at a time. Otherwise it returns 0.
func (l *Lease) leavesBy(at int64) (ends int64) {
	if l.pool.UnitsAt(l.Product(), l.version(), at) > 0 {
		return 0
	}
	for _, lic := range l.pool.Licenses() {
		if lic.Over(at) && (lic.ProductID == l.Product() || lic.WeightOf(l.Product()) != nil) {
			ends = max(ends, lic.EndedAt())
		}
	}
	return ends
}

// daysLentAt returns the longest borrowing, in days, that a pool's licenses in force at a later time allow. It returns 0 if they have no room for l
// beside the other borrowed leases that last until then. After its own license ends, l needs newly added seats, because it is
// unknown who will hold the existing ones.
func (d Decider) daysLentAt(l *Lease, p *Pool, at int64) (days int64) {
	mine, since := l.lentAt(p, at, nil)
	if mine.all == 0 || p == l.pool && !l.includedIn(func(lic *supply.License) bool { return lic.InForce(at) }) {
		return 0
	}
	left, shares := lending{all: -p.rules().BorrowLowWater}, true
	var apart []*supply.License // in force, but not for this lease
	for _, lic := range p.Licenses() {
		if !lic.InForce(at) || lic.Superseded(at) {
			continue
		}
		left.all, shares = left.all+lic.CommitQty, shares && lic.Seats.Share == l.license.Seats.Share
		if code, _ := lic.AcceptsVersion(l.licensedVersion(), d.Format); code == core.OK && lic.Seats.BorrowDays > 0 && (lic.Seats.NamedUsers == 0 || l.license.Seats.NamedUsers > 0) {
			left.usable, left.fresh, days = left.usable+lic.CommitQty, left.fresh+lic.NewSeatsSince(since), max(days, int64(lic.Seats.BorrowDays))
		} else {
			apart = append(apart, lic)
		}
	}
	largest := map[string]lending{} // of those that will share
	take := func(one *Lease, its lending) {
		had := largest[one.extra.ShareKey]
		its = lending{max(its.all, had.all), max(its.usable, had.usable), max(its.fresh, had.fresh)}
		left = lending{left.all - its.all + had.all, left.usable - its.usable + had.usable, left.fresh - its.fresh + had.fresh}
		if one.shares() && (shares || one.pool == p && one.license.PlaceEnds() > at) { // a successor shares alike
			largest[one.extra.ShareKey] = its
		}
	}
	take(l, mine)
	pools, others := []*Pool{p}, p.indexed().borrowed
	if d.Has(borrowedTransfer) {
		pools = slices.DeleteFunc(slices.Clone(p.tenant.lending), func(one *Pool) bool { return one != p && one.lentInto(p, at) == 0 })
		for _, one := range pools {
			others += one.lentInto(p, at)
		}
		others -= min(p.index.borrowed, p.lentInto(p, at))
	}
	if min(left.all, left.usable) >= others && (mine.fresh == 0 || left.fresh >= others) {
		return days
	}
	for _, one := range pools {
		for other := range one.borrowedLeases() {
			if other != l && other.expires > at {
				its, _ := other.lentAt(p, at, apart)
				take(other, its)
			}
		}
	}
	if min(left.all, left.usable) < 0 || mine.fresh > 0 && left.fresh < 0 {
		return 0
	}
	return days
}

// lending counts committed seats of a pool: all, those of the licenses that a borrowing can use, and those of them that are newly added.
type lending struct{ all, usable, fresh int64 }

// lentAt returns the seats that a borrowed lease will need of a pool at a later time, and since when it will need new ones.
func (l *Lease) lentAt(p *Pool, at int64, apart []*supply.License) (seats lending, since int64) {
	seats.all = l.seats()
	if units := p.UnitsAt(l.Product(), l.version(), at); p != l.pool {
		since = l.leavesBy(at)
		n := l.Count() * units * min(1, since)
		return lending{n, n, n}, since
	} else if units > 0 && p.tenant.has(weightInForce) {
		seats.all = l.Count() * units
	}
	for _, s := range stored.Scaled(stored.Joined(l.allocations(), stored.Allocation{License: l.license.Number(), Commit: l.extra.Shared}), seats.all) {
		lic := p.tenant.License(s.License)
		if !slices.Contains(apart, lic.SuccessorAt(at)) {
			seats.usable += s.Commit
		}
		if lic.PlaceEnds() <= at {
			seats.fresh, since = seats.fresh+s.Commit, max(since, lic.PlaceEnds())
		}
	}
	return seats, since
}

// endBorrowings ends the borrowed leases that expire with their license at the pool's boundary. It does not wait for the next Expire,
// because they would block the leases that are reassigned at that boundary.
func (ls *Leases) endBorrowings(p *Pool) {
	if p.index == nil || p.index.borrowed == 0 {
		return
	}
	over := slices.DeleteFunc(p.index.lent.Copied(), func(l *Lease) bool {
		if l.expires != p.Boundary {
			return true
		}
		seats, _ := l.lentAt(p, p.Boundary, nil)
		return seats.fresh == 0 && !l.extra.Shortened
	})
	for _, l := range over[:min(len(over), ExpireBatch)] {
		ls.endLease(l, core.EndExpired)
		ls.describeLease(audit.ActionExpire, audit.Success, l)
		ls.recordAudit(p.tenant)
	}
}

// lentInto returns the most seats that a pool's borrowed leases need of another pool, or of itself, at a time.
func (p *Pool) lentInto(to *Pool, at int64) (seats int64) {
	for product, count := range p.index.lentOf { // in any order
		if p == to || p.Lead().VendorID == to.Lead().VendorID && p.UnitsAt(product, "", at) == 0 {
			seats += count * to.UnitsAt(product, "", at)
		}
	}
	return seats
}

// besideArriving adds the seats of the borrowed leases that are about to pass to a pool to those that are kept.
func (d Decider) besideArriving(p *Pool, kept *ahead) *ahead {
	for _, from := range p.tenant.lending {
		if from != p && !from.isReviewed(d.Now) {
			more := *kept
			more.seats.Commit += from.lentInto(p, d.Now)
			kept = &more
		}
	}
	return kept
}
