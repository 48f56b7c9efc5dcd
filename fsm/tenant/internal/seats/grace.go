package seats

import (
	"cmp"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/supply"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// A lease that no license in force takes over is extended and metered until the grace of its own license is over.

// ending returns the lease's ended license whose grace is over first, or nil if none has ended.
func (l *Lease) ending(clock int64) (first *supply.License) {
	for _, s := range l.allocations() {
		if lic := l.pool.tenant.License(s.License); !lic.Serving() && lic.Over(clock) && (first == nil || lic.GraceEnd() < first.GraceEnd()) {
			first = lic
		}
	}
	return first
}

// sharedEnding is like ending, for the seats that l shares from other leases. Those seats pass to l when the other leases end,
// and stay usable if a license has room for them.
func (l *Lease) sharedEnding(clock int64) *supply.License {
	if !l.tracked || l.extra.Shared == 0 {
		return nil
	}
	hasRoom := func(lic *supply.License) bool { return lic.RoomBeside(lic.InUse).Commit >= l.extra.Shared }
	ix, key := l.pool.index, l.extra.ShareKey
	if owners := ix.lapsing[key]; owners != nil && ix.shares[key].seats-owners.seats < l.seats() && !slices.ContainsFunc(l.pool.InForce(), hasRoom) {
		return owners.oldest().ending(clock)
	}
	return nil
}

// noteSurplus starts or clears a lease's grace. A lease gets one if its seats exceed a reduced commitment, as under a smaller successor, and cannot
// be metered because it declined overage or none is available. It also gets one if its pool no longer has a weight for its product.
func (lg *Ledger) noteSurplus(l *Lease) {
	p, was := l.pool, l.extra != nil && l.extra.Surplus != 0
	lostWeight := l.lostWeight(lg.Now)
	concerned := p.Timed() || was || lostWeight
	if !concerned || p.Work != stored.WorkNone || l.Borrowed() {
		return
	}
	beyond := lostWeight || slices.ContainsFunc(l.allocations(), func(s stored.Allocation) bool {
		lic := p.tenant.License(s.License)
		staying := lic.InUse.Commit - lic.Surplus
		if was {
			staying += s.Commit
		}
		binding := lic.Serving() || was && lic.Status == core.LicenseSuspended // a suspension doesn't clear the grace
		exceeds := s.Commit > 0 && staying > lic.CommitQty
		return p.Timed() && binding && exceeds
	})
	if beyond != was {
		lg.changeLease(l, func(x *stored.Extra) {
			x.Surplus, x.SurplusEnd = 0, 0
			if beyond {
				x.Surplus, x.SurplusEnd = lg.Now, lg.Now+l.license.Seats.ExpiryGrace.Or(core.ExpiryGrace).Milliseconds()
			}
		})
	}
}

// surplusEnd returns the end of the grace that noteSurplus started, or calendar.Never.
func (l *Lease) surplusEnd() int64 {
	if l.extra == nil || l.extra.Surplus == 0 {
		return calendar.Never
	}
	return l.extra.SurplusEnd
}

// pastGrace returns the reason why a lease is no longer extended, or "".
func (l *Lease) pastGrace(clock int64) string {
	if lic := cmp.Or(l.ending(clock), l.sharedEnding(clock)); lic != nil && clock >= lic.GraceEnd() {
		return lic.WhyInactive(clock)
	} else if clock >= l.surplusEnd() && l.lostWeight(clock) {
		return core.WhyNoWeight.Text(l.Product())
	} else if clock >= l.surplusEnd() {
		return core.WhyCommitmentShrunk.Text()
	}
	return ""
}

// leftBehindBy returns the first of a lease's licenses, or of their last successors, that ends by the given time and may leave it orphaned.
func (l *Lease) leftBehindBy(at int64) (first *supply.License) {
	if !l.pool.Merged() || l.Borrowed() {
		return nil
	}
	for _, s := range l.allocations() {
		if lic := l.pool.tenant.License(s.License).LastSuccessor(); lic.PlaceEnds() <= at && !l.roomAfter(lic) {
			first, at = lic, lic.EndMillis
		}
	}
	return first
}

// roomAfter reports whether the licenses that fit the lease have room for all seats that must be reassigned when lic ends.
func (l *Lease) roomAfter(lic *supply.License) bool {
	var room, overageRoom, overage int64 // room for any seat; room for overage only; overage seats to reassign
	p, forDecliners := l.pool, int64(0)
	declines, capped := p.Timed() && l.declinesOverage(), len(p.tenant.Settings.Caps) > 0
	for _, next := range p.Licenses() {
		forDecliners -= next.Declining + next.Borrowed
		switch {
		case !next.InForce(lic.EndMillis):
			room, overage = room-next.InUse.InUse(), overage+next.InUse.Overage
		case !next.Covers(l.licensedVersion()), includeList(next) != includeList(lic) && !includes(next, l.requester()):
		case next.Seats.NamedUsers > 0 && !lic.NamesPassTo(next) && wouldName(next, l.requester().Person):
		case declines && (capped || p.tenant.Settings.DenyOverage):
			room, forDecliners = room+max(0, next.CommitQty-next.InUse.InUse()), forDecliners+next.CommitQty
		case (lic.AddOn || next.AddOn) && (!p.Timed() || capped):
			committed := max(0, next.CommitQty-next.InUse.InUse())
			room, overageRoom = room+committed, overageRoom+max(0, next.Total-next.InUse.InUse()-committed)
		default:
			room, forDecliners = room+max(0, next.Total-next.InUse.InUse()), forDecliners+next.CommitQty
		}
	}
	return room+min(overageRoom, overage) >= 0 && (!declines || forDecliners >= 0)
}

// goesOnAt reports whether a renewal that changes the weight or the pool of a lease's product has room for all of the product's leases.
func (l *Lease) goesOnAt(at int64) bool {
	p, product, room := l.pool, l.Product(), int64(0)
	if p.UnitsAt(l.Product(), l.version(), at) == l.units() {
		return false
	}
	for _, one := range append(p.siblings(product), p) {
		var seats int64
		for _, lic := range one.Licenses() {
			if lic.InForce(at) && lic.Covers(l.licensedVersion()) && (lic.Seats.NamedUsers == 0 || l.license.NamesPassTo(lic)) {
				seats += min(lic.Total, lic.CommitQty+p.seats.Overage*one.UnitsAt(l.Product(), l.version(), at)/l.units())
			}
		}
		if units := one.UnitsAt(l.Product(), l.version(), at); units > 0 && one == p {
			room += seats / units
		} else if units > 0 {
			room += max(0, seats-one.seats.InUse()) / units
		}
	}
	return room >= p.running(product)
}
