package supply

import (
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// NoteEnd updates EndedMillis after the license has been revised.
func (l *License) NoteEnd(clock int64, before *license.License) {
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

// EndedAt returns the end time of a license that is over.
func (l *License) EndedAt() int64 {
	if l.Status == core.LicenseRevoked && !l.Ended(l.EndedMillis) {
		return l.EndedMillis
	}
	return l.EndMillis
}

// SellsOverage reports whether a license has overage that is priced in its pool's metering unit.
func (l *License) SellsOverage() bool {
	return l.Total > l.CommitQty && l.Seats.Metering.Unit == l.line.Metering.Unit
}

// Meters reports whether a meter of time charges a license's overage at a time.
func (l *License) Meters(at int64) bool {
	if !l.line.pooled {
		return l.InForce(at)
	}
	return l.SellsOverage() && (l.InForce(at) || l.Status != core.LicenseSuspended && l.Over(at) && at < l.GraceEnd())
}

// StopsTheClock reports whether a meter of hours leaves a license's seats out, as it charges nothing for them.
func (l *License) StopsTheClock() bool {
	return l.line.pooled && l.line.Metering.Unit == core.UnitSeatHour && !l.Meters(l.line.SettledMillis)
}

// GraceEndAfter returns when the grace of one of the pool's ended licenses is next over, if the pool counts hours.
func (p *Line) GraceEndAfter(at int64) int64 {
	next := calendar.Never
	for _, l := range p.licenses {
		if p.pooled && p.Metering.Unit == core.UnitSeatHour && l.Over(at) && l.GraceEnd() > at {
			next = min(next, l.GraceEnd())
		}
	}
	return next
}
