package seats

import (
	"cmp"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/rules"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/supply"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// want is a checkout or a ticket, as far as seats are concerned. It lasts no longer than a command.
type want struct {
	*rules.Requester
	count        int64
	overage      bool  // it may have overage seats
	regains      bool  // but only those that continue a use
	borrowMillis int64 // 0: it doesn't borrow
	ticket       *Hold // its own; nil: it has none
	preview      bool  // no lease is moved for it
	site         bool  // it is for an air-gapped site, whose seats serve many people
	inTurn       bool  // it passes no ticket, even in format 4
	transfers    bool  // it is a lease in transfer from another pool

	earlier  []placing // the parts of its job that have their seats on trial
	replaced *former   // nil: it replaces no lease

	matched *Pool // the pool for which match is cached
	match   rules.Match
}

func (w *want) borrows() bool { return w.borrowMillis > 0 }

// seatsIn returns how many seats of a pool a want takes.
func (w *want) seatsIn(p *Pool) int64 { return p.SeatsOf(w.Requester, w.count) }

func (w *want) matchIn(p *Pool) rules.Match {
	if w.matched != p {
		w.matched, w.match = p, p.match(w.Requester)
	}
	return w.match
}

// ahead says which free seats of a pool are kept for tickets that come earlier.
type ahead struct {
	allCommit, allOverage bool                // all of that type
	commitOf, overageOf   []*supply.License   // those of some licenses
	allocations           []stored.Allocation // those that a job could have already
	seats                 core.Pool           // their sum, without reserved ones
	reserves              []uint32
	room                  map[rules.Limit]int64   // under limits
	behindExcess          map[core.ProductID]bool // products for which all seats beside their excess are kept
	behind                *position               // the requester's position; nil: parked tickets don't count
	jobs                  int                     // that this pass through the queue has tried in vain
	servable              int                     // tickets that are about to get their seats
	searches              int                     // searches for leases to shift, in this pass through the queue
}

// leaves returns the free seats of a license that are not kept, including those of the requester's own holds.
func (a *ahead) leaves(l *supply.License, own []*Hold) core.Pool {
	room, mine := roomOf(l, own), heldBy(l, own)
	for _, s := range a.allocations {
		if s.License == l.Number() {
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

// leavesReserved reports whether one of some reservations has an unused seat that is not kept.
func (a *ahead) leavesReserved(p *Pool, reserves []uint32) bool {
	return slices.ContainsFunc(reserves, func(rule uint32) bool { return p.index.unused(rule) > 0 && !slices.Contains(a.reserves, rule) })
}

// quote is what a pool would give to a want, or why it would not.
type quote struct {
	commit, overage int64
	allocations     []stored.Allocation // at least one
	shared          int64               // seats of other leases
	shareKey        string
	paid            int64 // of overage: uses that have lingered
	credited        int64 // of overage: uses whose leases have expired
	uses            int64 // of overage: what caps count
	kept            int64 // of overage: for lack of committed seats that are kept for others
	resumed         int64 // of overage: credit that it takes under a meter of time
	counted         bool  // that is all of its overage, and was past its free minutes

	weight       *supply.Weight // nil: it is of the pool's own product
	match        rules.Match
	licenses     []*supply.License // that may serve it
	over         rules.Limit       // the limit that refuses it
	behindExcess core.ProductID    // the product whose excess refuses it
	code         core.Code
	detail       string
}

func (q quote) refused(code core.Code, detail string) quote {
	return quote{match: q.match, licenses: q.licenses, over: q.over, code: code, detail: detail}
}

// product returns what a quote of a pool is for.
func (q *quote) product(p *Pool) core.ProductID {
	if q.weight != nil {
		return q.weight.ProductID
	}
	return p.Lead().ProductID
}

// limited reports whether a max rule refuses a quote.
func (q *quote) limited() bool { return q.code == core.SeatLimitReached }

// lacksSeats reports whether a quote is refused because its pool has too few free seats for it.
func (q *quote) lacksSeats() bool { return noSeat(q.code) && !q.limited() }

func (q *quote) grantsOverage() bool { return q.code == core.OK && q.overage > 0 }

// noSeat reports whether a refusal may end when others return their seats.
func noSeat(code core.Code) bool {
	return code.NoSeat() || code == core.OverageDeclined || code == core.OverageCapReached || code == core.SeatLimitReached
}

// ownHolds returns the holds in a pool whose seats a want may take.
func (p *Pool) ownHolds(w *want, f *rules.Match) []*Hold {
	if h := w.ticket; h != nil && !h.waits() && h.pool(h.License) == p { // its offer has taken what lingered
		return []*Hold{h}
	}
	return p.index.lingeringFor(w.Person, f)
}

// serving returns the licenses of a pool whose terms allow a want, or else the refusal of the one that comes closest.
func (d Decider) serving(p *Pool, w *want) (licenses []*supply.License, code core.Code, detail string) {
	_, code, detail = p.Weigh(w.Requester)
	if code != core.OK {
		return nil, code, detail
	}
	code = core.LicenseNotActive
	version := p.VersionFor(w.Requester)
	for i, l := range p.InForce() {
		c, why := core.OK, ""
		if p.Merged() {
			c, why = l.AcceptsVersion(version, d.Format)
			if c == core.OK && w.borrows() {
				c, why = l.Lends(w.borrowMillis)
			}
		}
		if c == core.OK && !hasPlaceFor(l, w.Person) {
			c, why = core.SeatNotAllowed, core.WhyNotNamed.Text(p.places())
		}
		if c == core.OK && !includes(l, w.Requester) {
			c, why = core.SeatNotAllowed, core.WhyNotOnLicense.Text(l.ID)
		}
		switch {
		case c == core.OK && len(p.InForce()) == 1:
			return p.InForce(), core.OK, ""
		case c == core.OK:
			licenses = append(licenses, l)
		case i == 0 || c == core.SeatNotAllowed:
			code, detail = c, why
		}
	}
	if len(licenses) == 0 {
		return nil, code, detail
	}
	if until := d.Now + w.borrowMillis; w.borrows() { // prefer licenses that outlast the borrowing
		slices.SortStableFunc(licenses, func(a, b *supply.License) int {
			return container.TrueFirst(a.PlaceEnds() >= until, b.PlaceEnds() >= until)
		})
	}
	licenses = p.sparingNames(licenses, w.Person)
	slices.SortStableFunc(licenses, func(a, b *supply.License) int {
		return container.TrueFirst(includeList(a) != nil, includeList(b) != nil)
	}) // spare the seats that anybody can use
	return licenses, core.OK, ""
}

// quote decides a want without changing anything. The pool has an index.
func (d Decider) quote(p *Pool, w *want, before *ahead) quote {
	ix := p.index
	q := quote{match: w.matchIn(p)}
	own, seats := p.ownHolds(w, &q.match), w.seatsIn(p)
	q.weight, _, _ = p.Weigh(w.Requester)
	if q.match.Refusal != "" {
		return q.refused(core.SeatNotAllowed, q.match.Refusal)
	}
	q.licenses, q.code, q.detail = d.serving(p, w)
	switch {
	case q.code != core.OK:
		return q
	case q.weight != nil && w.count*q.weight.Units > core.MaxSeatsPerCheckout:
		return q.refused(core.InvalidField, core.WhyOutOfRange.In("count", 1, core.MaxSeatsPerCheckout/q.weight.Units))
	}
	n := seats - p.joinShare(w, &q)
	if w.borrows() && !w.transfers {
		if detail := p.belowFloor(q.product(p), seats-ix.shares[q.shareKey].borrowed()); detail != "" {
			return q.refused(core.BorrowNotAllowed, detail)
		}
	}
	if q.weight != nil {
		q.match.Count, q.match.ShareKey = w.count, q.shareKey
		if n == 0 && len(own) == 1 && own[0] == w.ticket { // an offer of shared seats has not taken the lingering ones
			own = append(own, ix.lingeringFor(w.Person, &q.match)...)
		}
	}
	counted := ix.counted(q.match, n)
	if w.transfers && d.Has(oneSupply) { // its product's limits have counted it all along
		counted.Limits = slices.DeleteFunc(slices.Clone(counted.Limits), func(limit rules.Limit) bool { return ix.rules.ProductOf(limit) == q.product(p) })
	}
	q.over, q.detail = p.overLimit(&counted, own, n, before)
	if q.detail != "" {
		return q.refused(core.SeatLimitReached, q.detail)
	} else if n == 0 {
		return p.besideExcess(w, q, own, before)
	}
	if len(before.commitOf) > 0 && before.leavesReserved(p, q.match.Reserves) {
		reserved := *before // its reserved seats may be of those licenses
		reserved.commitOf = nil
		before = &reserved
	}
	if p.tenant.spansPools() && !(w.transfers && w.borrows()) {
		before = d.besideArriving(p, before)
	}
	allow := w.overage && !p.tenant.Settings.DenyOverage
	taken, e := p.open(q.licenses, &q.match, own, before)
	q.commit, q.overage, q.code = taken.Grant(e, n, allow)
	if q.code != core.OK {
		q.detail = p.whoHas(&q, own, n, allow)
		if w.borrows() {
			q.code, q.detail = core.LicenseUnavailable, cmp.Or(q.detail, core.WhyNoneToBorrow.Text())
		}
		return q.refused(q.code, q.detail)
	}
	q = p.besideExcess(w, q, own, before)
	if q.code != core.OK {
		return q
	}
	usual := d.allocated(p, w, own, before, q)
	q.commit, q.overage = overageFirst(taken, e, q.commit, q.overage, d.paidOverageOf(p, w))
	if q.overage > usual.overage && usual.code == core.OK {
		if again := d.allocated(p, w, own, before, q); again.code == core.OK && again.uses <= usual.uses { // a person's period may be over
			return again
		}
	}
	return usual
}

// paidOverageOf is paidOverage for a want. A ticket or a transfer has none.
func (d Decider) paidOverageOf(p *Pool, w *want) int64 {
	if len(p.tenant.creditOf) == 0 || !w.overage || p.tenant.Settings.DenyOverage || w.ticket != nil || w.transfers {
		return 0
	}
	return d.paidOverage(holder{p, w.Key, w.Sent}, p.ProductFor(w.Requester), w.seatsIn(p)/w.count, w.replaced) - w.creditedBefore(p)
}

// allocated completes a quote that has its numbers of seats.
func (d Decider) allocated(p *Pool, w *want, own []*Hold, before *ahead, q quote) quote {
	q.allocations = d.allocationsFor(q.licenses, core.Pool{Commit: q.commit, Overage: q.overage}, own, before)
	p.beginShare(w, &q)
	return d.priced(p, w, own, q)
}

// priced works out which of a quote's overage is charged, and refuses it if the tenant's rules or caps do.
func (d Decider) priced(p *Pool, w *want, own []*Hold, q quote) quote {
	if q.overage == 0 || w.transfers && !p.Timed() { // a transfer is not a new use
		return q
	}
	var paid, offered int64
	for _, h := range own {
		paid, offered = paid+h.Paid, offered+h.Uses
	}
	q.paid = min(q.overage, paid)
	here, elsewhere := d.creditsFor(holder{p, w.Key, w.Sent}, w.SentHost, q.product(p), w.replaced)
	credit := max(0, seatsOf(here)-w.creditedBefore(p))
	for _, c := range elsewhere {
		credit += c.seats * (w.seatsIn(p) / w.count) / c.weight().Units
	}
	q.credited = min(q.overage-q.paid, credit)
	if w.regains && !w.regainable(p, &q, d.Now) {
		return q.refused(core.OverageDeclined, core.WhyNotContinued.Text())
	}
	if p.Timed() && !w.transfers && d.Has(replacementContinues) {
		q.resumed, q.counted = q.credited, q.credited == q.overage && !here[0].free
	}
	if !w.regains && p.Timed() && d.Has(meteredRegain) {
		q.credited = 0
	}
	if p.Merged() {
		q.kept = min(q.overage-q.paid-max(q.credited, q.resumed), max(0, p.notInUse(q.licenses).Commit-q.commit))
	}
	if q.kept > 0 && p.tenant.Settings.DenyKept {
		return q.refused(core.OverageDeclined, core.WhyOverageWhileKept.Text())
	}
	uses := p.usesFor(w.Requester, &q, d.Now)
	capped := !w.transfers || !d.Has(oneSupply) // a cap doesn't stop a lease that is running
	if uses > 0 && capped && d.capPassed(w.Key, p, q.product(p), q.allocations, uses-offered) {
		return q.refused(core.OverageCapReached, "")
	}
	if p.Merged() {
		q.uses = max(0, min(uses, q.overage))
	}
	return q
}

// whoHas returns the Reason why seats are refused although they are not in use; "": they are in use.
func (p *Pool) whoHas(q *quote, own []*Hold, n int64, allowOverage bool) string {
	enough := func(taken core.Pool, e core.Entitlement) bool {
		_, _, code := taken.Grant(e, n, allowOverage)
		return code == core.OK
	}
	switch ix := p.index; {
	case !enough(p.Narrowed(p.inUse(), q.licenses, func(l *supply.License) core.Pool { return l.RoomBeside(l.InUse) })):
		return ""
	case enough(p.open(q.licenses, &q.match, own, &ahead{})):
		return core.WhySeatsKept.Text()
	case enough(p.Narrowed(p.taken(), q.licenses, func(l *supply.License) core.Pool { return roomOf(l, nil) })):
		return core.WhySeatsReserved.Text()
	case len(ix.lingering) > 0:
		return core.WhySeatsLinger.Text(p.LingerSeconds())
	}
	return core.WhySeatsKept.Text()
}

// overLimit returns a limit that n more seats would exceed and the Reason, which is "" if there is none. The requester's own holds don't count, since the
// new seats replace them. If those holds cover the request, the room kept for earlier tickets is ignored.
func (p *Pool) overLimit(f *rules.Match, own []*Hold, n int64, before *ahead) (rules.Limit, string) {
	ix, owned := p.index, int64(0)
	for _, h := range own {
		owned += h.Commit + h.Overage
	}
	for _, limit := range f.Limits {
		need, ownRoom := ix.need(f, limit, n), int64(0)
		for _, h := range own {
			for _, t := range h.RuleUses {
				if (rules.Limit{Rule: t.Rule, Name: t.Name}) == limit && h.Generation == p.Generation {
					ownRoom += t.Seats
				}
			}
		}
		room := p.roomUnder(limit) + ownRoom
		forJob := int64(0) // room kept for a job, in addition to that kept for earlier tickets
		sharesWithoutRoom := n == 0 && f.ShareKey != "" && ownRoom < need
		if owned < n || sharesWithoutRoom {
			kept := before.room[limit] + p.parkedBefore(limit, before.behind, room)
			room, forJob = room-kept, max(0, p.keptForJob(limit, before.behind)-kept)
		}
		if need <= room && need > room-forJob {
			return limit, core.WhySeatsKept.Text()
		}
		if r := ix.rules.Rule(limit.Rule); need > room {
			whom := string(r.By) + " " + r.Name
			if r.Per != "" {
				whom = string(r.Per) + " " + cmp.Or(limit.Name, "unknown")
			}
			return limit, core.WhyOverLimit.Text(r.Number, whom)
		}
	}
	return rules.Limit{}, ""
}

// mayHaveOverage reports whether a want could have a given number of overage seats of some licenses, if they were free.
func (d Decider) mayHaveOverage(p *Pool, licenses []*supply.License, w *want, seats int64) bool {
	if !w.overage || p.tenant.Settings.DenyOverage || seats > supply.EntitlementOf(licenses).MaxOverage {
		return false
	}
	if len(p.tenant.Settings.Caps) == 0 {
		return true
	}
	allocations, _ := d.Spread(licenses, core.Pool{Overage: seats}, func(l *supply.License) core.Pool { return core.Pool{Overage: l.Entitlement().OverageCapacity()} })
	return !d.capPassed(w.Key, p, p.ProductFor(w.Requester), allocations, seats)
}

// withinReach reports whether a want could be served if all seats were returned, except for borrowed seats and the committed seats counted in gone.
func (d Decider) withinReach(p *Pool, w *want, q *quote, gone int64) bool {
	ix, f, seats := p.index, &q.match, w.seatsIn(p)
	for _, limit := range f.Limits {
		wanted := seats
		if limit.OfComponent() {
			wanted = w.count
		}
		if wanted > ix.rules.Rule(limit.Rule).Number-ix.borrowedFor[limit] {
			return false
		}
	}
	others := ix.reservedBeside(f.Reserves)
	online, fitting := max(0, p.Limit().CommitQty-ix.borrowed-gone), int64(0)
	for _, l := range q.licenses {
		fitting += max(0, l.CommitQty-l.Borrowed)
	}
	lacks := seats - min(fitting, max(online-others, min(online, ix.unusedOf(f.Reserves))))
	return lacks <= 0 || d.mayHaveOverage(p, q.licenses, w, lacks)
}

// reservedBeside returns the seats of all reservations but the given ones, except for borrowed seats.
func (ix *poolIndex) reservedBeside(own []uint32) int64 {
	others := ix.rules.ReservedSeats - ix.borrowedReserved
	for _, rule := range own {
		others -= ix.rules.Rule(rule).Number - ix.borrowedFor[rules.Limit{Rule: rule}]
	}
	return others
}
