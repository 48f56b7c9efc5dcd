package tenant

import (
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/audit"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// A borrowed lease is one that expires days later, whatever its TTL. Its token proves it on a machine that
// nobody can reach, so nothing but its holder ends it before then.

const actionBorrow = "borrow" // an extension; the first borrowing is a checkout

func (l *lease) borrowed() bool { return l.extra != nil && l.extra.Borrowed }

// lends checks a license's terms for borrowing so long.
func (l *pool) lends(millis int64) (core.Code, string) {
	switch days := int64(l.Seats.BorrowDays); {
	case days == 0:
		return core.BorrowNotAllowed, core.WhyNoBorrowing.Text()
	case millis > days*millisPerDay:
		return core.BorrowNotAllowed, core.WhyBorrowTooLong.Text(days)
	}
	return core.OK, ""
}

// borrowable returns how many seats can be borrowed at a time.
func (l *pool) borrowable() int64 { return max(0, l.CommitQty-l.seating.rules.BorrowLowWater) }

// lentUntil returns when a borrowing ends that begins now. A contract that renews itself can still be canceled,
// so its end counts too.
func (s *state) lentUntil(l *pool, millis int64) int64 {
	if l.EndMillis > s.clock {
		return min(s.clock+millis, l.EndMillis)
	}
	return s.clock + millis
}

// refuseExtension returns why a lease can't be borrowed for longer, or OK.
func (m *Machine) refuseExtension(l *lease, h *license.Heartbeat) (core.Code, string) {
	lic, clock := l.pool, m.state.clock
	switch {
	case !l.borrowed():
		return core.BorrowNotAllowed, core.WhyNotBorrowed.Text()
	case h.Caller.Fingerprint != l.fingerprint:
		return core.BorrowNotAllowed, core.WhyOtherFingerprint.Text()
	case !lic.inForce(clock):
		return core.LicenseNotActive, lic.whyInactive(clock)
	}
	if code, detail := lic.tenant.refuseStanding(); code != core.OK {
		return code, detail
	}
	if code, detail := lic.lends(h.BorrowMillis); code != core.OK {
		return code, detail
	}
	a := l.asker()
	switch f := lic.seating.rules.fit(lic.tenant, a); {
	case f.refusal != "":
		return core.SeatNotAllowed, f.refusal
	case !lic.hasRoomFor(a.user):
		return core.SeatNotAllowed, core.WhyNotNamed.Text(lic.Seats.NamedUsers)
	case lic.seating.borrowed > lic.borrowable():
		return core.BorrowNotAllowed, core.WhyBorrowFloor.Text(lic.borrowable())
	}
	return lic.refuseKeeping(l)
}

// refuseKeeping refuses more time to a borrowed lease that is over a limit, or has seats that a reservation lacks.
func (l *pool) refuseKeeping(borrowed *lease) (core.Code, string) {
	st := l.seating
	f := st.rules.fit(l.tenant, borrowed.asker())
	if _, detail := st.overLimit(&f, nil, 0, &ahead{}); detail != "" {
		return core.SeatLimitReached, detail
	}
	unreserved := int64(borrowed.commit)
	for _, t := range borrowed.extra.Tallies {
		if t.Reserved {
			unreserved -= t.Seats
		}
	}
	if lacking := st.unusedInAll(); unreserved > 0 && lacking > max(0, l.CommitQty-l.seats.Commit-st.aside.Commit) {
		return core.BorrowNotAllowed, core.WhyReservationLacks.Text()
	}
	return core.OK, ""
}

// extendBorrowing answers a heartbeat that asks to borrow for longer. It never shortens a lease, as the earlier
// token stays valid.
func (m *Machine) extendBorrowing(l *lease, h *license.Heartbeat) {
	s, t := m.state, l.pool.tenant
	if code, detail := m.refuseExtension(l, h); code != core.OK {
		m.refuseLease(t, actionBorrow, l.key, &h.Caller, h.LeaseID, l.pool, code, core.LayerNone)
		m.result.Detail = detail
		return
	}
	m.name(l.pool, l.asker().user)
	l.expires = max(l.expires, s.lentUntil(l.pool, h.BorrowMillis))
	s.touchLease(l)
	m.describeLease(actionBorrow, audit.Success, l)
	m.entry.Address = h.Caller.Address
	m.recordAudit(t)
	m.result = license.LeaseResult{Lease: s.public(l)}
}
