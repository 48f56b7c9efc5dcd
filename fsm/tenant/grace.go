package tenant

import (
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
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

// pastGrace returns the Reason why a lease is no longer extended, or "".
func (l *lease) pastGrace(clock int64) string {
	if lic := l.ending(clock); lic != nil && clock >= lic.graceEnd() {
		return lic.whyInactive(clock)
	}
	return ""
}

// leftBehindBy returns a lease's license, or the last heir of that, if it ends by a time and the licenses that fit the lease
// then have no room for all seats in use that pass on.
func (l *lease) leftBehindBy(at int64) *supply {
	lic := l.supply
	for lic.heir != nil {
		lic = lic.heir
	}
	if !l.pool.pooled || l.borrowed() || lic.EndMillis == 0 || lic.EndMillis > at || lic.AutoRenew || lic.Status == core.LicenseRevoked {
		return nil
	}
	var room int64
	for _, next := range l.pool.supplies {
		if !next.inForce(lic.EndMillis) {
			room -= next.seats.InUse()
			continue
		}
		if next.constraint != nil && l.version != "" && next.constraint.Check(l.version, pooledFormat) != core.OK {
			continue
		}
		seats := next.Total
		if lic.AddOn || next.AddOn {
			seats = next.CommitQty
		}
		room += max(0, seats-next.seats.InUse())
	}
	if room >= 0 {
		return nil
	}
	return lic
}

// warnOfEnd adds to the public view of a live lease when its licenses end, if that is near or past.
func (s *state) warnOfEnd(l *lease, to *license.Lease) {
	lic := l.ending(s.clock)
	if lic == nil {
		lic = l.leftBehindBy(s.clock + core.EndWarning.Milliseconds())
	}
	if lic == nil {
		if lic = l.pool.last; lic == nil || lic.EndMillis-s.clock > core.EndWarning.Milliseconds() {
			return
		}
	}
	if to.Extra == nil {
		to.Extra = &license.LeaseExtra{}
	}
	to.Extra.EndsMillis, to.Extra.GraceMillis = lic.endMillis(), lic.graceEnd()
}
