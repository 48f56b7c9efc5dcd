package seats

import (
	"cmp"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// A lease that no license in force takes over is extended, and metered, until the grace of its own is over.

// noteEnd sets when a license has ended that has just been revised.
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

// EndedAt returns when a license that is over has ended.
func (l *License) EndedAt() int64 {
	if l.Status == core.LicenseRevoked && !l.Ended(l.EndedMillis) {
		return l.EndedMillis
	}
	return l.EndMillis
}

// sellsOverage reports whether a license has overage, with a price for what its pool counts.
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

// ending returns the license that has ended under a lease, or of several the one whose grace is over first; nil: none has.
func (l *Lease) ending(clock int64) (first *License) {
	for _, s := range l.allocations() {
		if lic := l.pool.tenant.License(s.License); !lic.serving && lic.Over(clock) && (first == nil || lic.GraceEnd() < first.GraceEnd()) {
			first = lic
		}
	}
	return first
}

// sharedEnding is ending for the seats that a lease needs of others. They become its own when those end, and
// go on if a license has room for them.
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

// noteSurplus gives a lease a grace while a meter can't count its seats beyond a commitment that has shrunk, as under a
// smaller successor: it has declined overage, or there is none for it. So it does when its pool has no weight for its product any more.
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

// surplusEnd returns when the grace is over that noteSurplus has given.
func (l *Lease) surplusEnd() int64 {
	if l.extra == nil || l.extra.Surplus == 0 {
		return calendar.Never
	}
	return l.extra.SurplusEnd
}

// pastGrace returns the Reason why a lease is no longer extended, or "".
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

// leftBehindBy returns the first of a lease's licenses, or of their last successors, that ends by a time and may leave it behind.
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

// roomAfter reports whether the licenses that fit a lease have room, when one ends, for all seats in use that pass on then.
func (l *Lease) roomAfter(lic *License) bool {
	var room, overageRoom, overage int64 // for any seat; for overage alone, and how much of that passes on
	p, forDecliners := l.pool, int64(0)
	declines, capped := p.timed() && l.declinesOverage(), len(p.tenant.Settings.Caps) > 0
	for _, next := range p.licenses {
		forDecliners -= next.declining + next.borrowed
		switch {
		case !next.InForce(lic.EndMillis):
			room, overage = room-next.seats.InUse(), overage+next.seats.Overage
		case !next.covers(l.licensedVersion()):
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
