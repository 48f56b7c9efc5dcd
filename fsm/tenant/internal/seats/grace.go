package seats

import (
	"cmp"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// A lease that no license in force takes over is extended and metered until the grace of its own license is over.

// noteEnd updates EndedMillis after the license has been revised.
func (l *License) noteEnd(clock int64, before *license.License) {
	switch {
	case !l.Over(clock):
		l.EndedMillis = 0
	case l.Status == core.LicenseRevoked && before.Status != core.LicenseRevoked, before.AutoRenew && before.Status != core.LicenseRevoked:
		l.EndedMillis = clock
	default:
		l.EndedMillis = before.EndedMillis
	}
}

// GraceEnd returns when a license's grace is over, if it is revoked or runs to its end.
func (l *License) GraceEnd() int64 {
	if l.Status == core.LicenseRevoked {
		return l.EndedMillis + l.Seats.RevocationGrace.Or(core.RevocationGrace).Milliseconds()
	}
	return max(l.EndMillis, l.EndedMillis) + l.Seats.ExpiryGrace.Or(core.ExpiryGrace).Milliseconds()
}

// graceEndAfter returns when the grace of one of the pool's ended licenses is next over, if the pool counts hours.
func (p *Pool) graceEndAfter(at int64) int64 {
	next := calendar.Never
	for _, l := range p.licenses {
		if p.pooled && p.Metering.Unit == core.UnitSeatHour && l.Over(at) && l.GraceEnd() > at {
			next = min(next, l.GraceEnd())
		}
	}
	return next
}

// EndedAt returns the end time of a license that is over.
func (l *License) EndedAt() int64 {
	if l.Status == core.LicenseRevoked && !l.Ended(l.EndedMillis) {
		return l.EndedMillis
	}
	return l.EndMillis
}

// sellsOverage reports whether a license has overage that is priced in its pool's metering unit.
func (l *License) sellsOverage() bool {
	return l.Total > l.CommitQty && l.Seats.Metering.Unit == l.pool.Metering.Unit
}

// meters reports whether a meter of time charges a license's overage at a time.
func (l *License) meters(at int64) bool {
	if !l.pool.pooled {
		return l.InForce(at)
	}
	return l.sellsOverage() && (l.InForce(at) || l.Status != core.LicenseSuspended && l.Over(at) && at < l.GraceEnd())
}

// ending returns the lease's ended license whose grace is over first, or nil if none has ended.
func (l *Lease) ending(clock int64) (first *License) {
	for _, s := range l.allocations() {
		if lic := l.pool.tenant.License(s.License); !lic.serving && lic.Over(clock) && (first == nil || lic.GraceEnd() < first.GraceEnd()) {
			first = lic
		}
	}
	return first
}

// sharedEnding is like ending, for the seats that l shares from other leases. Those seats pass to l when the other leases end,
// and stay usable if a license has room for them.
func (l *Lease) sharedEnding(clock int64) *License {
	if !l.tracked || l.extra.Shared == 0 {
		return nil
	}
	hasRoom := func(lic *License) bool { return lic.roomBeside(lic.seats).Commit >= l.extra.Shared }
	ix, key := l.pool.index, l.extra.ShareKey
	if owners := ix.lapsing[key]; owners != nil && ix.shares[key].seats-owners.seats < l.seats() && !slices.ContainsFunc(l.pool.force, hasRoom) {
		return owners.oldest().ending(clock)
	}
	return nil
}

// noteSurplus starts or clears a lease's grace. A lease gets one if its seats exceed a reduced commitment, as under a smaller successor, and cannot
// be metered because it declined overage or none is available. It also gets one if its pool no longer has a weight for its product.
func (lg *Ledger) noteSurplus(l *Lease) {
	p, was := l.pool, l.extra != nil && l.extra.Surplus != 0
	dropped := l.dropped(lg.Now)
	if !p.timed() && !was && !dropped || p.Work != stored.WorkNone || l.Borrowed() {
		return
	}
	beyond := dropped || slices.ContainsFunc(l.allocations(), func(s stored.Allocation) bool {
		lic := p.tenant.License(s.License)
		staying := lic.seats.Commit - lic.surplus
		if was {
			staying += s.Commit
		}
		return p.timed() && (lic.serving || was && lic.Status == core.LicenseSuspended) && s.Commit > 0 && staying > lic.CommitQty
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
	} else if clock >= l.surplusEnd() && l.dropped(clock) {
		return core.WhyNoWeight.Text(l.Product())
	} else if clock >= l.surplusEnd() {
		return core.WhyCommitmentShrunk.Text()
	}
	return ""
}

// leftBehindBy returns the first of a lease's licenses, or of their last successors, that ends by the given time and may leave it orphaned.
func (l *Lease) leftBehindBy(at int64) (first *License) {
	if !l.pool.pooled || l.Borrowed() {
		return nil
	}
	for _, s := range l.allocations() {
		if lic := l.pool.tenant.License(s.License).lastSuccessor(); lic.placeEnds() <= at && !l.roomAfter(lic) {
			first, at = lic, lic.EndMillis
		}
	}
	return first
}

// roomAfter reports whether the licenses that fit the lease have room for all seats that must be reassigned when lic ends.
func (l *Lease) roomAfter(lic *License) bool {
	var room, overageRoom, overage int64 // room for any seat; room for overage only; overage seats to reassign
	p, forDecliners := l.pool, int64(0)
	declines, capped := p.timed() && l.declinesOverage(), len(p.tenant.Settings.Caps) > 0
	for _, next := range p.licenses {
		forDecliners -= next.declining + next.borrowed
		switch {
		case !next.InForce(lic.EndMillis):
			room, overage = room-next.seats.InUse(), overage+next.seats.Overage
		case !next.covers(l.licensedVersion()), next.list() != lic.list() && !next.includes(l.requester()):
		case next.Seats.NamedUsers > 0 && !lic.namesPassTo(next) && next.wouldName(l.requester().User):
		case declines && (capped || p.tenant.Settings.DenyOverage):
			room, forDecliners = room+max(0, next.CommitQty-next.seats.InUse()), forDecliners+next.CommitQty
		case (lic.AddOn || next.AddOn) && (!p.timed() || capped):
			committed := max(0, next.CommitQty-next.seats.InUse())
			room, overageRoom = room+committed, overageRoom+max(0, next.Total-next.seats.InUse()-committed)
		default:
			room, forDecliners = room+max(0, next.Total-next.seats.InUse()), forDecliners+next.CommitQty
		}
	}
	return room+min(overageRoom, overage) >= 0 && (!declines || forDecliners >= 0)
}

// goesOnAt reports whether a renewal that changes the weight or the pool of a lease's product has room for all of the product's leases.
func (l *Lease) goesOnAt(at int64) bool {
	p, product, room := l.pool, l.Product(), int64(0)
	if p.unitsAt(l, at) == l.units() {
		return false
	}
	for _, one := range append(p.siblings(product), p) {
		var seats int64
		for _, lic := range one.licenses {
			if lic.InForce(at) && lic.covers(l.licensedVersion()) && (lic.Seats.NamedUsers == 0 || l.license.namesPassTo(lic)) {
				seats += min(lic.Total, lic.CommitQty+p.seats.Overage*one.unitsAt(l, at)/l.units())
			}
		}
		if units := one.unitsAt(l, at); units > 0 && one == p {
			room += seats / units
		} else if units > 0 {
			room += max(0, seats-one.seats.InUse()) / units
		}
	}
	return room >= p.running(product)
}
