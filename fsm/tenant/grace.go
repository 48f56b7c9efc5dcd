package tenant

import (
	"cmp"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// A lease that no license in force takes over is extended, and metered, until the grace of its own is over.

// noteEnd sets when a license has ended that has just been revised.
func (l *supply) noteEnd(clock int64, before *license.License) {
	switch {
	case !l.over(clock):
		l.EndedMillis = 0
	case l.Status == core.LicenseRevoked && before.Status != core.LicenseRevoked, before.AutoRenew && before.Status != core.LicenseRevoked:
		l.EndedMillis = clock
	default:
		l.EndedMillis = before.EndedMillis
	}
}

// graceEnd returns when a license's grace is over, if it is revoked or runs to its end.
func (l *supply) graceEnd() int64 {
	if l.Status == core.LicenseRevoked {
		return l.EndedMillis + l.Seats.RevocationGrace.Or(core.RevocationGrace).Milliseconds()
	}
	return max(l.EndMillis, l.EndedMillis) + l.Seats.ExpiryGrace.Or(core.ExpiryGrace).Milliseconds()
}

// graceEndAfter returns when the grace of one of the pool's ended licenses is next over, if the pool counts hours.
func (p *pool) graceEndAfter(at int64) int64 {
	next := calendar.Never
	for _, l := range p.supplies {
		if p.pooled && p.Metering.Unit == core.UnitSeatHour && l.over(at) && l.graceEnd() > at {
			next = min(next, l.graceEnd())
		}
	}
	return next
}

// endMillis returns when a license that is over has ended.
func (l *supply) endMillis() int64 {
	if l.Status == core.LicenseRevoked && !l.ended(l.EndedMillis) {
		return l.EndedMillis
	}
	return l.EndMillis
}

// sellsOverage reports whether a license has overage, with a price for what its pool counts.
func (l *supply) sellsOverage() bool {
	return l.Total > l.CommitQty && l.Seats.Metering.Unit == l.pool.Metering.Unit
}

// meters reports whether a meter of time charges a license's overage at a time.
func (l *supply) meters(at int64) bool {
	if !l.pool.pooled {
		return l.inForce(at)
	}
	return l.sellsOverage() && (l.inForce(at) || l.Status != core.LicenseSuspended && l.over(at) && at < l.graceEnd())
}

// ending returns the license that has ended under a lease, or of several the one whose grace is over first; nil: none has.
func (l *lease) ending(clock int64) (first *supply) {
	for _, s := range l.stakes() {
		if lic := l.pool.tenant.supply(s.License); !lic.serving && lic.over(clock) && (first == nil || lic.graceEnd() < first.graceEnd()) {
			first = lic
		}
	}
	return first
}

// sharedEnding is ending for the seats that a lease needs of others. They become its own when those end, and
// go on if a license has room for them.
func (l *lease) sharedEnding(clock int64) *supply {
	if !l.tracked || l.extra.Shared == 0 {
		return nil
	}
	hasRoom := func(lic *supply) bool { return lic.roomBeside(lic.seats).Commit >= l.extra.Shared }
	st, key := l.pool.seating, l.extra.ShareKey
	if owners := st.lapsing[key]; owners != nil && st.shares[key].seats-owners.seats < l.seats() && !slices.ContainsFunc(l.pool.force, hasRoom) {
		return owners.oldest().ending(clock)
	}
	return nil
}

// noteSurplus gives a lease a grace while a meter can't count its seats beyond a commitment that has shrunk, as under a
// smaller successor: it has declined overage, or there is none for it. So it does when its pool has no weight for its product any more.
func (m *Machine) noteSurplus(l *lease) {
	p, was := l.pool, l.extra != nil && l.extra.Surplus != 0
	dropped := l.dropped(m.state.Now)
	if !p.timed() && !was && !dropped || p.Work != workNone || l.borrowed() {
		return
	}
	beyond := dropped || slices.ContainsFunc(l.stakes(), func(s stake) bool {
		lic := p.tenant.supply(s.License)
		staying := lic.seats.Commit - lic.surplus
		if was {
			staying += s.Commit
		}
		return p.timed() && (lic.serving || was && lic.Status == core.LicenseSuspended) && s.Commit > 0 && staying > lic.CommitQty
	})
	if beyond != was {
		m.changeLease(l, func(x *leaseExtra) {
			if x.Surplus, x.SurplusEnd = 0, 0; beyond {
				x.Surplus, x.SurplusEnd = m.state.Now, m.state.Now+l.supply.Seats.ExpiryGrace.Or(core.ExpiryGrace).Milliseconds()
			}
		})
	}
}

// surplusEnd returns when the grace is over that noteSurplus has given.
func (l *lease) surplusEnd() int64 {
	if l.extra == nil || l.extra.Surplus == 0 {
		return calendar.Never
	}
	return l.extra.SurplusEnd
}

// pastGrace returns the Reason why a lease is no longer extended, or "".
func (l *lease) pastGrace(clock int64) string {
	if lic := cmp.Or(l.ending(clock), l.sharedEnding(clock)); lic != nil && clock >= lic.graceEnd() {
		return lic.whyInactive(clock)
	} else if clock >= l.surplusEnd() && l.dropped(clock) {
		return core.WhyNoWeight.Text(l.product())
	} else if clock >= l.surplusEnd() {
		return core.WhyCommitmentShrunk.Text()
	}
	return ""
}

// leftBehindBy returns the first of a lease's licenses, or of their last heirs, that ends by a time and may leave it behind.
func (l *lease) leftBehindBy(at int64) (first *supply) {
	if !l.pool.pooled || l.borrowed() {
		return nil
	}
	for _, s := range l.stakes() {
		if lic := l.pool.tenant.supply(s.License).lastHeir(); lic.placeEnds() <= at && !l.roomAfter(lic) {
			first, at = lic, lic.EndMillis
		}
	}
	return first
}

// roomAfter reports whether the licenses that fit a lease have room, when one ends, for all seats in use that pass on then.
func (l *lease) roomAfter(lic *supply) bool {
	var room, overageRoom, overage int64 // for any seat; for overage alone, and how much of that passes on
	p, forDecliners := l.pool, int64(0)
	declines, capped := p.timed() && l.declinesOverage(), len(p.tenant.settings.Caps) > 0
	for _, next := range p.supplies {
		switch forDecliners -= next.declining + next.borrowed; {
		case !next.inForce(lic.EndMillis):
			room, overage = room-next.seats.InUse(), overage+next.seats.Overage
		case !next.covers(l.licensedVersion()):
		case next.Seats.NamedUsers > 0 && !lic.namesPassTo(next) && next.wouldName(l.asker().User):
		case declines && (capped || p.tenant.settings.DenyOverage):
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

// warnOfEnd adds to the public view of a live lease when its licenses end, if that is near or past.
func (s *state) warnOfEnd(l *lease, to *license.Lease) {
	lic := cmp.Or(l.ending(s.Now), l.sharedEnding(s.Now))
	if lic == nil {
		lic = l.leftBehindBy(s.Now + core.EndWarning.Milliseconds())
	}
	if last := l.pool.last; lic == nil && last != nil && last.EndMillis-s.Now <= core.EndWarning.Milliseconds() {
		lic = last
	}
	var ends int64
	grace := l.surplusEnd()
	switch {
	case lic != nil && lic.graceEnd() <= grace:
		ends, grace = lic.endMillis(), lic.graceEnd()
	case grace != calendar.Never:
		ends = l.extra.Surplus
	default:
		return
	}
	if to.Extra == nil {
		to.Extra = &license.LeaseExtra{}
	}
	to.Extra.EndsMillis, to.Extra.GraceMillis = ends, grace
}
