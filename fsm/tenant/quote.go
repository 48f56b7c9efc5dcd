package tenant

import (
	"cmp"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/rules"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// want is a checkout or a ticket, as far as seats are concerned. It lasts no longer than a command.
type want struct {
	*rules.Requester
	count        int64
	overage      bool  // it may have overage seats
	borrowMillis int64 // 0: it doesn't borrow
	ticket       *hold // its own; nil: it has none
	preview      bool  // no lease is moved for it
	moves        bool  // it is a lease of another pool

	earlier []placing // the parts of its job that have their seats on trial

	fitted *pool // whose rules fit is by
	fit    rules.Match
}

func (w *want) borrows() bool { return w.borrowMillis > 0 }

// seatsIn returns how many seats of a pool a want takes.
func (w *want) seatsIn(p *pool) int64 { return p.seatsOf(w.Requester, w.count) }

func (w *want) fitIn(p *pool) rules.Match {
	if w.fitted != p {
		w.fitted, w.fit = p, p.fit(w.Requester)
	}
	return w.fit
}

// ahead says which free seats of a pool are kept for tickets that come earlier.
type ahead struct {
	commit, overage     bool      // all of that type
	commitOf, overageOf []*supply // those of some licenses
	stakes              []stake   // those that a job could have already
	seats               core.Pool // their sum, without reserved ones
	reserves            []uint32
	room                map[rules.Limit]int64   // under limits
	overhung            map[core.ProductID]bool // all that these products could have beside their overhang
	behind              *position               // of whom they are ahead; nil: parked tickets don't count
	searches            int                     // for leases that could move over, in this pass through the queue
}

// leaves returns the free seats of a license that are not kept, with those of one's own holds.
func (a *ahead) leaves(l *supply, own []*hold) core.Pool {
	room, mine := l.room(own), l.heldBy(own)
	for _, s := range a.stakes {
		if s.License == l.number {
			room.Commit, room.Overage = max(room.Commit-s.Commit, min(room.Commit, mine.Commit)), max(room.Overage-s.Overage, min(room.Overage, mine.Overage))
		}
	}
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
	uses            int64 // of overage: what caps count
	kept            int64 // of overage: for lack of committed seats that are kept for others

	weight   *weight // nil: it is of the pool's own product
	fit      rules.Match
	licenses []*supply      // that may serve it
	over     rules.Limit    // the limit that refuses it
	overhung core.ProductID // whose overhang refuses it
	code     core.Code
	detail   string
}

func (q quote) refused(code core.Code, detail string) quote {
	return quote{fit: q.fit, licenses: q.licenses, over: q.over, code: code, detail: detail}
}

// product returns what a quote of a pool is for.
func (q *quote) product(p *pool) core.ProductID {
	if q.weight != nil {
		return q.weight.ProductID
	}
	return p.lead.ProductID
}

func (q *quote) limited() bool { return q.code == core.SeatLimitReached }

// noSeat reports whether a refusal may end when others return their seats.
func noSeat(code core.Code) bool {
	return code.NoSeat() || code == core.OverageDeclined || code == core.OverageCapReached || code == core.SeatLimitReached
}

// ownHolds returns the holds in a pool whose seats are a want's.
func (p *pool) ownHolds(w *want, f *rules.Match) []*hold {
	if h := w.ticket; h != nil && !h.waits() && h.pool(h.License) == p { // its offer has taken what lingered
		return []*hold{h}
	}
	return p.seating.lingeringFor(w.User, f)
}

// serving returns the licenses of a pool whose terms allow a want, or else the refusal of the one that comes closest.
func (m *Machine) serving(p *pool, w *want) (licenses []*supply, code core.Code, detail string) {
	if _, code, detail = p.weigh(w.Requester); code != core.OK {
		return nil, code, detail
	}
	code = core.LicenseNotActive
	version := p.versionFor(w.Requester)
	for i, l := range p.force {
		c, d := core.OK, ""
		if p.pooled {
			if c, d = l.acceptsVersion(version, m.store.Format()); c == core.OK && w.borrows() {
				c, d = l.lends(w.borrowMillis)
			}
		}
		if c == core.OK && !l.admits(w.User) {
			c, d = core.SeatNotAllowed, core.WhyNotNamed.Text(p.places())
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
	if until := m.state.Now + w.borrowMillis; w.borrows() { // those that last first
		slices.SortStableFunc(licenses, func(a, b *supply) int { return container.TrueFirst(a.placeEnds() >= until, b.placeEnds() >= until) })
	}
	return p.sparingNames(licenses, w.User), core.OK, ""
}

// quote decides a want without changing anything. The pool has a seating.
func (m *Machine) quote(p *pool, w *want, before *ahead) quote {
	st := p.seating
	q := quote{fit: w.fitIn(p)}
	own, seats := p.ownHolds(w, &q.fit), w.seatsIn(p)
	q.weight, _, _ = p.weigh(w.Requester)
	if q.fit.Refusal != "" {
		return q.refused(core.SeatNotAllowed, q.fit.Refusal)
	}
	switch q.licenses, q.code, q.detail = m.serving(p, w); {
	case q.code != core.OK:
		return q
	case q.weight != nil && w.count*q.weight.Units > core.MaxSeatsPerCheckout:
		return q.refused(core.InvalidField, core.WhyOutOfRange.In("count", 1, core.MaxSeatsPerCheckout/q.weight.Units))
	case w.borrows() && st.rules.BorrowLowWater > 0 && st.borrowed+seats > p.borrowable():
		return q.refused(core.BorrowNotAllowed, core.WhyBorrowFloor.Text(p.borrowable()))
	}
	n := seats - p.joinShare(w, &q)
	if q.weight != nil {
		q.fit.Count, q.fit.ShareKey = w.count, q.shareKey
		if n == 0 && len(own) == 1 && own[0] == w.ticket { // an offer of shared seats has left what lingers
			own = append(own, st.lingeringFor(w.User, &q.fit)...)
		}
	}
	counted := st.counted(q.fit, n)
	if q.over, q.detail = p.overLimit(&counted, own, n, before); q.detail != "" {
		return q.refused(core.SeatLimitReached, q.detail)
	} else if n == 0 {
		return p.besideOverhang(w, q, own, before)
	}
	if len(before.commitOf) > 0 && slices.ContainsFunc(q.fit.Reserves, func(rule uint32) bool { return st.unused(rule) > 0 && !slices.Contains(before.reserves, rule) }) {
		reserved := *before // its reserved seats may be of those licenses
		reserved.commitOf = nil
		before = &reserved
	}
	allow := w.overage && !p.tenant.settings.DenyOverage
	taken, e := p.open(q.licenses, &q.fit, own, before)
	if q.commit, q.overage, q.code = taken.Grant(e, n, allow); q.code != core.OK {
		if q.detail = p.whoHas(&q, own, n, allow); w.borrows() {
			q.code, q.detail = core.LicenseUnavailable, cmp.Or(q.detail, core.WhyNoneToBorrow.Text())
		}
		return q.refused(q.code, q.detail)
	}
	if q = p.besideOverhang(w, q, own, before); q.code != core.OK {
		return q
	}
	q.stakes = m.state.stakesFor(q.licenses, core.Pool{Commit: q.commit, Overage: q.overage}, own, before)
	p.beginShare(w, &q)
	return m.priced(p, w, own, q)
}

// priced works out which of a quote's overage is charged, and refuses it if the tenant's rules or caps do.
func (m *Machine) priced(p *pool, w *want, own []*hold, q quote) quote {
	if q.overage == 0 || w.moves && !p.timed() { // that is no new use
		return q
	}
	var paid, offered int64
	for _, h := range own {
		paid, offered = paid+h.Paid, offered+h.Uses
	}
	q.paid = min(q.overage, paid)
	q.credited = min(q.overage-q.paid, m.credit(holder{p, w.Key, w.Sent}, w.SentHost)-w.creditedBefore(p))
	if p.pooled {
		q.kept = min(q.overage-q.paid-q.credited, max(0, p.notInUse(q.licenses).Commit-q.commit))
	}
	if q.kept > 0 && p.tenant.settings.DenyKept {
		return q.refused(core.OverageDeclined, core.WhyOverageWhileKept.Text())
	}
	uses := p.usesFor(w.Requester, &q, m.state.Now)
	if uses > 0 && m.state.capPassed(w.Key, p, q.stakes, uses-offered) {
		return q.refused(core.OverageCapReached, "")
	}
	if p.pooled {
		q.uses = max(0, min(uses, q.overage))
	}
	return q
}

// whoHas returns the Reason why seats are refused although they are not in use; "": they are in use.
func (p *pool) whoHas(q *quote, own []*hold, n int64, allowOverage bool) string {
	enough := func(taken core.Pool, e core.Entitlement) bool {
		_, _, code := taken.Grant(e, n, allowOverage)
		return code == core.OK
	}
	switch st := p.seating; {
	case !enough(p.narrowed(p.inUse(), q.licenses, func(l *supply) core.Pool { return l.roomBeside(l.seats) })):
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

// overLimit returns a limit that so many more seats would pass, and the Reason; "": none. The seats of one's own
// holds don't count, as the new ones replace them, and who has enough of those needs no room from earlier tickets.
func (p *pool) overLimit(f *rules.Match, own []*hold, n int64, before *ahead) (rules.Limit, string) {
	st, owned := p.seating, int64(0)
	for _, h := range own {
		owned += h.Commit + h.Overage
	}
	for _, limit := range f.Limits {
		need, ownRoom := st.need(f, limit, n), int64(0)
		for _, h := range own {
			for _, t := range h.Tallies {
				if (rules.Limit{Rule: t.Rule, Name: t.Name}) == limit && h.Generation == p.Generation {
					ownRoom += t.Seats
				}
			}
		}
		room := st.roomUnder(limit) + ownRoom
		forJob := int64(0) // beyond what is kept anyway
		if owned < n || n == 0 && f.ShareKey != "" && ownRoom < need {
			kept := before.room[limit] + p.parkedBefore(limit, before.behind, room)
			room, forJob = room-kept, max(0, p.keptForJob(limit, before.behind)-kept)
		}
		if need <= room && need > room-forJob {
			return limit, core.WhySeatsKept.Text()
		}
		if r := st.rules.Rule(limit.Rule); need > room {
			whom := string(r.By) + " " + r.Name
			if r.Per != "" {
				whom = string(r.Per) + " " + cmp.Or(limit.Name, "unknown")
			}
			return limit, core.WhyOverLimit.Text(r.Number, whom)
		}
	}
	return rules.Limit{}, ""
}

// mayHaveOverage reports whether a want could have so many overage seats of some licenses, if they were free.
func (m *Machine) mayHaveOverage(p *pool, licenses []*supply, w *want, seats int64) bool {
	if !w.overage || p.tenant.settings.DenyOverage || seats > entitlementOf(licenses).MaxOverage {
		return false
	}
	if len(p.tenant.settings.Caps) == 0 {
		return true
	}
	stakes, _ := m.state.spread(licenses, core.Pool{Overage: seats}, func(l *supply) core.Pool { return core.Pool{Overage: l.entitlement().OverageCapacity()} })
	return !m.state.capPassed(w.Key, p, stakes, seats)
}

// withinReach reports whether a want could be served if everybody who is online returned their seats, apart
// from so many committed ones.
func (m *Machine) withinReach(p *pool, w *want, q *quote, gone int64) bool {
	st, f, seats := p.seating, &q.fit, w.seatsIn(p)
	for _, limit := range f.Limits {
		wanted := seats
		if limit.OfComponent() {
			wanted = w.count
		}
		if wanted > st.rules.Rule(limit.Rule).Number-st.borrowedFor[limit] {
			return false
		}
	}
	others := st.rules.ReservedSeats - st.borrowedReserved // reserved, and not borrowed
	for _, rule := range f.Reserves {
		others -= st.rules.Rule(rule).Number - st.borrowedFor[rules.Limit{Rule: rule}]
	}
	online, fitting := max(0, p.limit.CommitQty-st.borrowed-gone), int64(0)
	for _, l := range q.licenses {
		fitting += max(0, l.CommitQty-l.borrowed)
	}
	lacks := seats - min(fitting, max(online-others, min(online, st.unusedOf(f.Reserves))))
	return lacks <= 0 || m.mayHaveOverage(p, q.licenses, w, lacks)
}
