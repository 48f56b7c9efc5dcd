package tenant

import (
	"cmp"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/plant"
)

// want is a checkout or a ticket, as far as seats are concerned.
type want struct {
	*asker
	count   int64
	overage bool // it may have overage seats
	borrows bool
	ticket  *hold // its own; nil: it has none
}

// ahead says which free seats of a pool are kept for tickets that come earlier.
type ahead struct {
	commit, overage bool
	reserves        []uint32
	room            map[tallyKey]int64 // under limits
}

// quote is what a pool would give to a want, or why it would not.
type quote struct {
	commit, overage int64
	shared          int64 // seats of other leases
	paid            int64 // of overage: uses that have lingered
	credited        int64 // of overage: uses whose leases have expired
	fit             fit

	over   tallyKey // the limit that refuses it
	code   core.Code
	detail string
}

func (q quote) refused(code core.Code, detail string) quote {
	return quote{fit: q.fit, over: q.over, code: code, detail: detail}
}

// noSeat reports whether a refusal may end when others return their seats.
func noSeat(code core.Code) bool {
	return code.NoSeat() || code == core.OverageDeclined || code == core.OverageCapReached || code == core.SeatLimitReached
}

// ownHolds returns the holds in a pool whose seats are a want's.
func (l *pool) ownHolds(w *want, f *fit) []*hold {
	if w.ticket != nil && w.ticket.License == l.number { // its offer has taken what lingered
		return []*hold{w.ticket}
	}
	return l.seating.lingeringFor(w.user, f)
}

// quote decides a want without changing anything. The pool has a seating, and its counters are up to date.
func (m *Machine) quote(l *pool, w *want, before *ahead) quote {
	st := l.seating
	q := quote{fit: st.rules.fit(l.tenant, w.asker)}
	own := l.ownHolds(w, &q.fit)
	switch {
	case q.fit.refusal != "":
		return q.refused(core.SeatNotAllowed, q.fit.refusal)
	case !l.hasRoomFor(w.user):
		return q.refused(core.SeatNotAllowed, core.WhyNotNamed.Text(l.Seats.NamedUsers))
	case w.borrows && st.rules.BorrowLowWater > 0 && st.borrowed+w.count > l.borrowable():
		return q.refused(core.BorrowNotAllowed, core.WhyBorrowFloor.Text(l.borrowable()))
	}
	if set := st.shares[l.shareKey(w)]; set != nil {
		q.shared = min(w.count, set.seats)
	}
	n := w.count - q.shared
	if n == 0 {
		return q
	}
	if q.over, q.detail = st.overLimit(&q.fit, own, n, before); q.detail != "" {
		return q.refused(core.SeatLimitReached, q.detail)
	}
	e, allow := l.entitlement(), w.overage && !l.tenant.rules.DenyOverage
	if q.commit, q.overage, q.code = l.takenFrom(&q.fit, own, before).Grant(e, n, allow); q.code != core.OK {
		if q.detail = l.whoHas(&q.fit, own, n, allow); w.borrows {
			q.code, q.detail = core.LicenseUnavailable, cmp.Or(q.detail, core.WhyNoneToBorrow.Text())
		}
		return q.refused(q.code, q.detail)
	}
	for _, h := range own {
		q.paid = min(q.overage, q.paid+h.Paid)
	}
	q.credited = min(q.overage-q.paid, m.credit(holder{l, w.key, w.sent}, w.sentHost))
	if uses := l.usesFor(w, &q); uses > 0 && m.state.capPassed(l.tenant, w.key, l, uses) {
		return q.refused(core.OverageCapReached, "")
	}
	return q
}

// whoHas returns the Reason why seats are refused although they are not in use; "": they are in use.
func (l *pool) whoHas(f *fit, own []*hold, n int64, allowOverage bool) string {
	enough := func(taken core.Pool) bool {
		_, _, code := taken.Grant(l.entitlement(), n, allowOverage)
		return code == core.OK
	}
	switch st := l.seating; {
	case !enough(l.seats):
		return ""
	case enough(l.takenFrom(f, own, &ahead{})):
		return core.WhySeatsKept.Text()
	case enough(core.Pool{Commit: l.seats.Commit + st.aside.Commit, Overage: l.seats.Overage + st.aside.Overage}):
		return core.WhySeatsReserved.Text()
	case len(st.lingering) > 0:
		return core.WhySeatsLinger.Text(l.Seats.LingerSeconds)
	}
	return core.WhySeatsKept.Text()
}

// takenFrom returns the seats that somebody can't have: those in use, and those that are set aside, reserved
// or kept for others.
func (l *pool) takenFrom(f *fit, own []*hold, before *ahead) core.Pool {
	st := l.seating
	taken := core.Pool{Commit: l.seats.Commit + st.aside.Commit, Overage: l.seats.Overage + st.aside.Overage}
	if plant.On(plant.OfferNotKept) && len(own) == 0 && len(st.lingering) == 0 {
		taken = l.seats
	}
	free, open := max(0, l.CommitQty-taken.Commit), int64(0)
	if !before.commit {
		open = max(0, free-st.unusedInAll())
	}
	for _, rule := range f.reserves {
		if !slices.Contains(before.reserves, rule) {
			open += st.unused(rule)
		}
	}
	taken.Commit += free - min(free, open)
	if before.overage {
		taken.Overage = max(taken.Overage, l.entitlement().OverageCapacity())
	}
	for _, h := range own {
		taken.Commit, taken.Overage = taken.Commit-h.Commit, taken.Overage-h.Overage
	}
	return taken
}

// overLimit returns a limit that so many more seats would pass, and the Reason; "": none. The seats of one's own
// holds don't count, as the new ones replace them, and who has enough of those needs no room from earlier tickets.
func (st *seating) overLimit(f *fit, own []*hold, n int64, before *ahead) (tallyKey, string) {
	owned := int64(0)
	for _, h := range own {
		owned += h.Commit + h.Overage
	}
	for _, limit := range f.limits {
		has := st.tallies[limit]
		if owned < n {
			has += before.room[limit]
		}
		for _, h := range own {
			for _, t := range h.Tallies {
				if (tallyKey{t.Rule, t.Name}) == limit {
					has -= t.Seats
				}
			}
		}
		if r := &st.rules.Rules[limit.rule]; has+n > r.Number {
			whom := string(r.By) + " " + r.Name
			if r.Per != "" {
				whom = string(r.Per) + " " + cmp.Or(limit.name, "unknown")
			}
			return limit, core.WhyOverLimit.Text(r.Number, whom)
		}
	}
	return tallyKey{}, ""
}

// mayHaveOverage reports whether a want could have so many overage seats of a pool, if they were free.
func (m *Machine) mayHaveOverage(l *pool, w *want, seats int64) bool {
	return w.overage && !l.tenant.rules.DenyOverage && seats <= l.entitlement().OverageCapacity() && !m.state.capPassed(l.tenant, w.key, l, seats)
}

// withinReach reports whether a want could be served if everybody who is online returned their seats, apart
// from so many committed ones.
func (m *Machine) withinReach(l *pool, w *want, f *fit, gone int64) bool {
	st := l.seating
	for _, limit := range f.limits {
		if w.count > st.rules.Rules[limit.rule].Number-st.borrowedFor[limit] {
			return false
		}
	}
	others := st.rules.reservedSeats - st.borrowedReserved // reserved, and not borrowed
	for _, rule := range f.reserves {
		others -= st.rules.Rules[rule].Number - st.borrowedFor[tallyKey{rule: rule}]
	}
	online := max(0, l.CommitQty-st.borrowed-gone)
	lacks := w.count - max(online-others, min(online, st.unusedOf(f.reserves)))
	return lacks <= 0 || m.mayHaveOverage(l, w, lacks)
}
