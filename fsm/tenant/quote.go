package tenant

import (
	"cmp"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/plant"
)

// want is a checkout or a ticket, as far as seats are concerned. It lasts no longer than a command.
type want struct {
	*asker
	count        int64
	overage      bool  // it may have overage seats
	borrowMillis int64 // 0: it doesn't borrow
	ticket       *hold // its own; nil: it has none

	fitted *pool // whose rules fit is by
	fit    fit
}

func (w *want) borrows() bool { return w.borrowMillis > 0 }

func (w *want) fitIn(p *pool) fit {
	if w.fitted != p {
		w.fitted, w.fit = p, p.rules().fit(p.tenant, w.asker)
	}
	return w.fit
}

// ahead says which free seats of a pool are kept for tickets that come earlier.
type ahead struct {
	commit, overage     bool      // all of that type
	commitOf, overageOf []*supply // those of some licenses
	reserves            []uint32
	room                map[tallyKey]int64 // under limits
	behind              *position          // of whom they are ahead; nil: parked tickets don't count
}

// leaves returns the free seats of a license that are not kept, with those of one's own holds.
func (a *ahead) leaves(l *supply, own []*hold) core.Pool {
	room, mine := l.room(own), l.heldBy(own)
	if slices.Contains(a.commitOf, l) {
		room.Commit = min(room.Commit, mine.Commit)
	}
	if slices.Contains(a.overageOf, l) {
		room.Overage = min(room.Overage, mine.Overage)
	}
	return room
}

// quote is what a pool would give to a want, or why it would not.
type quote struct {
	commit, overage int64
	stakes          []stake // at least one
	shared          int64   // seats of other leases
	shareKey        string
	paid            int64 // of overage: uses that have lingered
	credited        int64 // of overage: uses whose leases have expired
	kept            int64 // of overage: for lack of committed seats that are kept for others

	fit      fit
	licenses []*supply // that may serve it
	over     tallyKey  // the limit that refuses it
	code     core.Code
	detail   string
}

func (q quote) refused(code core.Code, detail string) quote {
	return quote{fit: q.fit, licenses: q.licenses, over: q.over, code: code, detail: detail}
}

func (q *quote) limited() bool { return q.code == core.SeatLimitReached }

// noSeat reports whether a refusal may end when others return their seats.
func noSeat(code core.Code) bool {
	return code.NoSeat() || code == core.OverageDeclined || code == core.OverageCapReached || code == core.SeatLimitReached
}

// ownHolds returns the holds in a pool whose seats are a want's.
func (p *pool) ownHolds(w *want, f *fit) []*hold {
	if h := w.ticket; h != nil && !h.waits() && h.pool(h.License) == p { // its offer has taken what lingered
		return []*hold{h}
	}
	return p.seating.lingeringFor(w.user, f)
}

// serving returns the licenses of a pool whose terms allow a want, or else the refusal of the one that comes closest.
func (m *Machine) serving(p *pool, w *want) (licenses []*supply, code core.Code, detail string) {
	code = core.LicenseNotActive
	for i, l := range p.force {
		c, d := core.OK, ""
		if p.pooled {
			if c, d = l.acceptsVersion(w.version, m.store.Format()); c == core.OK && w.borrows() {
				c, d = l.lends(w.borrowMillis)
			}
		}
		if c == core.OK && !l.admits(w.user) {
			c, d = core.SeatNotAllowed, core.WhyNotNamed.Text(p.named)
		}
		switch {
		case c == core.OK && len(p.force) == 1:
			return p.force, core.OK, ""
		case c == core.OK:
			licenses = append(licenses, l)
		case i == 0 || c == core.SeatNotAllowed:
			code, detail = c, d
		}
	}
	if len(licenses) == 0 {
		return nil, code, detail
	}
	return p.sparingNames(licenses, w.user), core.OK, ""
}

// quote decides a want without changing anything. The pool has a seating.
func (m *Machine) quote(p *pool, w *want, before *ahead) quote {
	st := p.seating
	q := quote{fit: w.fitIn(p)}
	own := p.ownHolds(w, &q.fit)
	if q.fit.refusal != "" {
		return q.refused(core.SeatNotAllowed, q.fit.refusal)
	}
	switch q.licenses, q.code, q.detail = m.serving(p, w); {
	case q.code != core.OK:
		return q
	case w.borrows() && st.rules.BorrowLowWater > 0 && st.borrowed+w.count > p.borrowable():
		return q.refused(core.BorrowNotAllowed, core.WhyBorrowFloor.Text(p.borrowable()))
	}
	n := w.count - p.joinShare(w, &q)
	if n == 0 {
		return q
	}
	if q.over, q.detail = p.overLimit(&q.fit, own, n, before); q.detail != "" {
		return q.refused(core.SeatLimitReached, q.detail)
	}
	allow := w.overage && !p.tenant.rules.DenyOverage
	taken, e := p.open(q.licenses, &q.fit, own, before)
	if q.commit, q.overage, q.code = taken.Grant(e, n, allow); q.code != core.OK {
		if q.detail = p.whoHas(&q, own, n, allow); w.borrows() {
			q.code, q.detail = core.LicenseUnavailable, cmp.Or(q.detail, core.WhyNoneToBorrow.Text())
		}
		return q.refused(q.code, q.detail)
	}
	q.stakes = m.state.stakesFor(q.licenses, core.Pool{Commit: q.commit, Overage: q.overage}, own, before)
	p.beginShare(w, &q)
	return m.priced(p, w, own, q)
}

// priced works out which of a quote's overage is charged, and refuses it if the tenant's rules or caps do.
func (m *Machine) priced(p *pool, w *want, own []*hold, q quote) quote {
	if q.overage == 0 {
		return q
	}
	for _, h := range own {
		q.paid = min(q.overage, q.paid+h.Paid)
	}
	q.credited = min(q.overage-q.paid, m.credit(holder{p, w.key, w.sent}, w.sentHost))
	if p.pooled {
		q.kept = min(q.overage-q.paid-q.credited, max(0, p.notInUse(q.licenses).Commit-q.commit))
	}
	if q.kept > 0 && p.tenant.rules.DenyKept {
		return q.refused(core.OverageDeclined, core.WhyOverageWhileKept.Text())
	}
	if uses := p.usesFor(w, &q); uses > 0 && m.state.capPassed(w.key, p, q.stakes, uses) {
		return q.refused(core.OverageCapReached, "")
	}
	return q
}

// notInUse returns the seats of some licenses that no lease has.
func (p *pool) notInUse(licenses []*supply) core.Pool {
	return p.within(p.occupied(p.seats, false), licenses, func(l *supply) core.Pool { return l.roomBeside(l.seats) })
}

// within returns how many seats of some licenses are free, and free in the pool beside those that are taken.
func (p *pool) within(taken core.Pool, licenses []*supply, roomOf func(*supply) core.Pool) (free core.Pool) {
	for _, l := range licenses {
		room := roomOf(l)
		free.Commit, free.Overage = free.Commit+room.Commit, free.Overage+room.Overage
	}
	all := taken.Available(p.limit)
	free.Commit = min(all, free.Commit, max(0, p.limit.CommitQty-taken.Commit))
	free.Overage = min(all-free.Commit, free.Overage, max(0, p.limit.MaxOverage-taken.Overage))
	return free
}

// open returns the seats of some licenses that somebody can have, in the form that core.Pool.Grant decides by.
func (p *pool) open(licenses []*supply, f *fit, own []*hold, before *ahead) (core.Pool, core.Entitlement) {
	return p.narrowed(p.takenFrom(f, own, before), licenses, func(l *supply) core.Pool { return before.leaves(l, own) })
}

func (p *pool) narrowed(taken core.Pool, licenses []*supply, roomOf func(*supply) core.Pool) (core.Pool, core.Entitlement) {
	if len(p.force) < 2 {
		return taken, p.limit
	}
	free, capacity := p.within(taken, licenses, roomOf), entitlementOf(licenses).MaxOverage
	return core.Pool{Overage: max(0, capacity-free.Overage)}, core.Entitlement{Total: free.Commit + capacity, CommitQty: free.Commit, MaxOverage: capacity}
}

func entitlementOf(licenses []*supply) (sum core.Entitlement) {
	for _, l := range licenses {
		sum.Total, sum.CommitQty, sum.MaxOverage = sum.Total+l.Total, sum.CommitQty+l.CommitQty, sum.MaxOverage+l.entitlement().OverageCapacity()
	}
	return sum
}

// whoHas returns the Reason why seats are refused although they are not in use; "": they are in use.
func (p *pool) whoHas(q *quote, own []*hold, n int64, allowOverage bool) string {
	enough := func(taken core.Pool, e core.Entitlement) bool {
		_, _, code := taken.Grant(e, n, allowOverage)
		return code == core.OK
	}
	switch st := p.seating; {
	case !enough(p.narrowed(p.occupied(p.seats, false), q.licenses, func(l *supply) core.Pool { return l.roomBeside(l.seats) })):
		return ""
	case enough(p.open(q.licenses, &q.fit, own, &ahead{})):
		return core.WhySeatsKept.Text()
	case enough(p.narrowed(p.taken(), q.licenses, func(l *supply) core.Pool { return l.room(nil) })):
		return core.WhySeatsReserved.Text()
	case len(st.lingering) > 0:
		return core.WhySeatsLinger.Text(p.lingerSeconds())
	}
	return core.WhySeatsKept.Text()
}

// taken returns the seats that are in use or set aside.
func (p *pool) taken() core.Pool {
	if p.seating == nil {
		return p.occupied(p.seats, false)
	}
	return p.occupied(core.Pool{Commit: p.seats.Commit + p.seating.aside.Commit, Overage: p.seats.Overage + p.seating.aside.Overage}, true)
}

// occupied returns which seats the pool's leases, or also its holds, take the place of. Those of a type beyond what their
// license has of it, such as after an amendment, take seats of the other type.
func (p *pool) occupied(seats core.Pool, withHolds bool) core.Pool {
	if !p.pooled {
		return seats
	}
	fit := func(has core.Pool, e core.Entitlement) {
		commit, overage := has.Commit-e.CommitQty, has.Overage-e.OverageCapacity() // beyond
		n := max(0, min(commit, -overage)) - max(0, min(overage, -commit))
		seats.Commit, seats.Overage = seats.Commit-n, seats.Overage+n
	}
	for _, l := range p.force {
		has := l.seats
		if withHolds {
			has = core.Pool{Commit: has.Commit + l.aside.Commit, Overage: has.Overage + l.aside.Overage}
		}
		fit(has, l.entitlement())
	}
	fit(seats, p.limit)
	return seats
}

// takenFrom returns the seats that somebody can't have: those in use, and those that are set aside, reserved
// or kept for others.
func (p *pool) takenFrom(f *fit, own []*hold, before *ahead) core.Pool {
	st, taken := p.seating, p.taken()
	if st == nil {
		return taken
	}
	if plant.On(plant.OfferNotKept) && len(own) == 0 && len(st.lingering) == 0 {
		taken = p.seats
	}
	var mine core.Pool
	for _, h := range own {
		mine.Commit, mine.Overage = mine.Commit+h.Commit, mine.Overage+h.Overage
	}
	free, open := max(0, p.limit.CommitQty-taken.Commit), int64(0)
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
		taken.Overage = max(taken.Overage, p.limit.MaxOverage)
	}
	return core.Pool{Commit: taken.Commit - mine.Commit, Overage: taken.Overage - mine.Overage}
}

// overLimit returns a limit that so many more seats would pass, and the Reason; "": none. The seats of one's own
// holds don't count, as the new ones replace them, and who has enough of those needs no room from earlier tickets.
func (p *pool) overLimit(f *fit, own []*hold, n int64, before *ahead) (tallyKey, string) {
	st, owned := p.seating, int64(0)
	for _, h := range own {
		owned += h.Commit + h.Overage
	}
	for _, limit := range f.limits {
		room := st.roomUnder(limit)
		for _, h := range own {
			for _, t := range h.Tallies {
				if (tallyKey{t.Rule, t.Name}) == limit && h.Generation == p.Generation {
					room += t.Seats
				}
			}
		}
		if owned < n {
			room -= before.room[limit] + p.parkedBefore(limit, before.behind, room)
		}
		if r := &st.rules.Rules[limit.rule]; n > room {
			whom := string(r.By) + " " + r.Name
			if r.Per != "" {
				whom = string(r.Per) + " " + cmp.Or(limit.name, "unknown")
			}
			return limit, core.WhyOverLimit.Text(r.Number, whom)
		}
	}
	return tallyKey{}, ""
}

// mayHaveOverage reports whether a want could have so many overage seats of some licenses, if they were free.
func (m *Machine) mayHaveOverage(p *pool, licenses []*supply, w *want, seats int64) bool {
	if !w.overage || p.tenant.rules.DenyOverage || seats > entitlementOf(licenses).MaxOverage {
		return false
	}
	if len(p.tenant.rules.Caps) == 0 {
		return true
	}
	stakes, _ := m.state.spread(licenses, core.Pool{Overage: seats}, func(l *supply) core.Pool { return core.Pool{Overage: l.entitlement().OverageCapacity()} })
	return !m.state.capPassed(w.key, p, stakes, seats)
}

// withinReach reports whether a want could be served if everybody who is online returned their seats, apart
// from so many committed ones.
func (m *Machine) withinReach(p *pool, w *want, q *quote, gone int64) bool {
	st, f := p.seating, &q.fit
	for _, limit := range f.limits {
		if w.count > st.rules.Rules[limit.rule].Number-st.borrowedFor[limit] {
			return false
		}
	}
	others := st.rules.reservedSeats - st.borrowedReserved // reserved, and not borrowed
	for _, rule := range f.reserves {
		others -= st.rules.Rules[rule].Number - st.borrowedFor[tallyKey{rule: rule}]
	}
	online, fitting := max(0, p.limit.CommitQty-st.borrowed-gone), int64(0)
	for _, l := range q.licenses {
		fitting += max(0, l.CommitQty-l.borrowed)
	}
	lacks := w.count - min(fitting, max(online-others, min(online, st.unusedOf(f.reserves))))
	return lacks <= 0 || m.mayHaveOverage(p, q.licenses, w, lacks)
}
