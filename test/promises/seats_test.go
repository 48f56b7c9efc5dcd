package promises

import (
	"maps"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// use is seats in use.
type use struct{ all, overage int64 }

func (u use) committed() int64 { return u.all - u.overage }

func useByLicense(leases []license.Lease) map[core.LicenseID]use {
	by := map[core.LicenseID]use{}
	for i := range leases {
		for _, part := range parts(&leases[i]) {
			u := by[part.LicenseID]
			u.all, u.overage = u.all+part.Count, u.overage+part.OverageCount
			by[part.LicenseID] = u
		}
	}
	return by
}

// person is whom a seat rule can name.
type person struct{ user, project string }

func (p *program) person() person { return person{p.wish.User, p.wish.Options.Project} }

func (w *world) names(r license.SeatRule, who person) bool {
	return r.By == "" || r.By == license.TraitUser && r.Name == who.user || r.By == license.TraitProject && r.Name == who.project ||
		r.By == license.TraitGroup && slices.Contains(w.team, who.user)
}

// rulesFor returns a product's rules of a kind that name somebody.
func (w *world) rulesFor(product core.ProductID, kind license.RuleKind, who person) (rules []license.SeatRule) {
	for _, r := range w.rules[product].Rules {
		if r.Kind == kind && w.names(r, who) {
			rules = append(rules, r)
		}
	}
	if slices.ContainsFunc(rules, func(r license.SeatRule) bool { return r.Overrides }) {
		rules = slices.DeleteFunc(rules, func(r license.SeatRule) bool { return r.Per != "" })
	}
	return rules
}

func (w *world) shutOut(product core.ProductID, who person) bool {
	return len(w.rulesFor(product, license.RuleExclude, who)) > 0 ||
		len(w.rulesFor(product, license.RuleInclude, who)) == 0 &&
			slices.ContainsFunc(w.rules[product].Rules, func(r license.SeatRule) bool { return r.Kind == license.RuleInclude })
}

// under returns the seats that count against a rule together with somebody's: in use, and held.
func (w *world) under(r license.SeatRule, who person, product core.ProductID, leases []license.Lease, holds []license.Ticket) (u use, held int64) {
	counts := func(o person) bool { return w.names(r, o) && (r.Per == "" || o.user == who.user) }
	for i := range leases {
		if l := &leases[i]; l.ProductID == product && counts(w.byLease[l.ID].person()) {
			u.all, u.overage = u.all+own(l), u.overage+l.OverageCount
		}
	}
	for _, t := range holds {
		if counts(person{t.User, t.Project}) {
			held += t.Count
		}
	}
	return u, held
}

// reserved returns the free seats of a product that are reserved, but not for somebody.
func (w *world) reserved(product core.ProductID, leases []license.Lease, who person) (seats int64) {
	seats = w.reservedByWeights(product)
	for _, r := range w.rules[product].Rules {
		if r.Kind == license.RuleReserve && !w.names(r, who) {
			u, _ := w.under(r, who, product, leases, nil)
			seats += max(0, r.Number-u.committed())
		}
	}
	return seats
}

// named reports whether a license is open to a user as it is, and whether it would take the user beside those
// tickets that have an offer.
func (w *world) named(l *sold, user string, tickets ...license.Ticket) (is, canBe bool) {
	if l.Seats.NamedUsers == 0 {
		return true, true
	}
	list := ask(w, license.QueryNamedUsers, &license.ListByName{Name: string(l.ID)})
	is = slices.ContainsFunc(list.Users, func(n license.NamedUser) bool { return n.User == user })
	places := int(max(list.Max, int64(l.Seats.NamedUsers))) - len(list.Users) // the pool's licenses share the list
	for _, t := range tickets {
		if !is && t.Place == 0 && t.User != user && (t.With != nil || w.licenses[t.LicenseID].Seats.NamedUsers > 0) {
			places--
		}
	}
	return is, places > 0 || is && places == 0
}

// The histories have the versions 1.0.0 and 2.0.0, and the ranges <2.0.0 and >=2.0.0.
func inRange(versions, version string) bool {
	return versions == "" || version == "" || (versions[0] == '<') == (version[0] == '1')
}

func (w *world) fits(l *sold, p *program) bool {
	if !w.hasVersion(l, p, true) || int64(l.Seats.BorrowDays)*day < p.wish.Options.BorrowMillis {
		return false
	}
	_, canBe := w.named(l, p.wish.User, w.seen.tickets...)
	return canBe
}

// room is how many seats a program can surely have. It may get more.
type room struct {
	open           bool           // its rules and weights let it have any
	product        core.ProductID // that it would get
	committed, all int64
	unused         int64 // committed seats, with those that are kept for others
	kept           int64 // seats that are reserved, linger or may be kept for tickets
}

func (w *world) rooms(p *program) map[core.ProductID]room {
	rooms := map[core.ProductID]room{}
	for _, pool := range products {
		its := w.takes(p, pool)
		if its.Units > 0 && !w.shutOut(pool, p.person()) && !w.shutOut(its.ProductID, p.person()) &&
			(p.wish.Options.BorrowMillis == 0 || w.rules[pool].BorrowLowWater+w.rules[its.ProductID].BorrowLowWater == 0) {
			rooms[pool] = w.room(p, pool)
		}
	}
	return rooms
}

func (w *world) roomsOfParts(p *program) (all []map[core.ProductID]room) {
	for _, part := range p.job {
		all = append(all, w.rooms(part))
	}
	return all
}

func (w *world) room(p *program, product core.ProductID) (r room) {
	holds, first := w.holdsAgainst(p, product)
	leases := w.seen.leases
	if first && p.wish.Options.Waits && (!p.inJob() || len(w.seen.tickets) == 0) {
		leases = w.withoutIdle(product)
	}
	r.open, r.product = w.withinLimits(p, product), w.takes(p, product).ProductID
	by := useByLicense(leases)
	for _, l := range w.pools[product] {
		u := by[l.ID]
		committed, all := min(l.CommitQty-u.committed(), l.Total-u.all), l.Total-u.all
		switch {
		case !l.inForce(w.now):
			committed, all = -u.all, -u.all
		case !w.fits(l, p):
			committed, all = min(0, committed), min(0, all)
		}
		r.unused, r.all = r.unused+committed, r.all+all
	}
	r.kept = sum(holds) + w.reserved(product, leases, p.person())
	r.committed, r.all = r.unused-r.kept, r.all-r.kept
	if beyond := w.beyondOtherPools(r.product, product); beyond > 0 {
		r.all -= beyond * w.takes(p, product).Units
		r.committed = min(r.committed, r.all)
	}
	for _, rule := range w.rulesFor(product, license.RuleMax, p.person()) {
		u, held := w.under(rule, p.person(), product, leases, holds)
		left := rule.Number - u.all - held
		r.committed, r.all = min(r.committed, left), min(r.all, left)
	}
	return r
}

// holdsAgainst returns the tickets and lingering seats that may come before a program, and whether no ticket does.
func (w *world) holdsAgainst(p *program, product core.ProductID) (holds []license.Ticket, first bool) {
	mine := w.seen.ticket(p)
	leads := mine != nil && mine.Place == 1 && w.licenses[mine.LicenseID].ProductID == product && !p.inJob()
	for _, t := range w.seen.tickets {
		o := w.byIntent[t.Intent]
		if t.Count = w.mayKeep(o, product); o.fate != p.fate && t.Count > 0 && (t.Place == 0 || !leads) {
			holds = append(holds, t)
		}
	}
	first = len(holds) == 0
	var back int64
	var others []license.Ticket
	for _, t := range w.seen.lingering {
		l := w.licenses[t.LicenseID]
		switch {
		case l.ProductID != product:
		case (person{t.User, t.Project}) == p.person() && t.Hostname == p.wish.Caller.Hostname && l.inForce(w.now) && w.fits(l, p) &&
			p.wish.Options.BorrowMillis == 0 && (w.mayPay(p) || !w.hasOverage(product)) && !p.inJob() && !(w.weighed && w.ruled()):
			back += t.Count
		default:
			others = append(others, t)
		}
	}
	if back >= w.wants(p, product) { // the seats are its own, whoever else has some
		return holds, first
	}
	return append(holds, others...), first
}

func (w *world) hasOverage(product core.ProductID) bool {
	return slices.ContainsFunc(w.pools[product], func(l *sold) bool { return l.MaxOverage > 0 })
}

// withoutIdle returns the leases but those that surely yield to a ticket.
func (w *world) withoutIdle(product core.ProductID) []license.Lease {
	if slices.ContainsFunc(w.seen.leases, func(l license.Lease) bool { return own(&l) < l.Count }) {
		return w.seen.leases
	}
	return slices.DeleteFunc(slices.Clone(w.seen.leases), func(l license.Lease) bool {
		since, timeout := extra(&l).IdleMillis, max(w.rules[product].IdleMillis, w.rules[w.byLease[l.ID].product].IdleMillis)
		if timeout > 0 {
			timeout += pollEvery // it may be noticed with the ticket's next request
		}
		return l.ProductID == product && since != 0 && since+timeout <= w.now && l.OverageCount == 0
	})
}

// mayPay reports whether nothing speaks against overage for a program.
func (w *world) mayPay(p *program) bool {
	s := &w.settings
	return p.wish.AllowOverage && !p.job[0].wish.Options.Regains && p.wish.Options.BorrowMillis == 0 && !s.DenyOverage && !s.DenyKept && len(s.Caps) == 0 &&
		!(s.DenyWaiting && p.wish.Options.Waits)
}

// couldEver reports whether waiting can surely help a program.
func (w *world) couldEver(p *program) bool {
	seen := w.seen
	defer func() { w.seen = seen }()
	w.seen = &view{leases: seen.borrowed()}
	rooms := w.roomsOfParts(p)
	for _, byPool := range rooms {
		for pool, r := range byPool {
			r.all, r.open = 0, r.open && (r.product == p.wish.ProductID || p.inJob())
			byPool[pool] = r
		}
	}
	return !p.dead && w.fitsAll(p, rooms)
}

// judgeWant judges that a program has got no seat.
func (w *world) judgeWant(p *program, rooms []map[core.ProductID]room, what string) {
	if rooms != nil && w.fitsAll(p, rooms) {
		w.broken("S4", what, "%s wants %d, and there is for it %+v\n%s", p.name, p.wish.Count, rooms, w.seen)
	}
}

// judgeLists judges what is so between commands.
func (w *world) judgeLists() {
	v := w.seen
	held, by := sum(v.lingering), useByLicense(v.leases)
	for _, t := range v.tickets {
		if p := w.byIntent[t.Intent]; t.Place == 0 {
			held += t.Count
		} else if !p.dead && (p.polled >= w.sold || !w.weighed && !p.inJob()) { // pools that were closed to it count from its next request
			rooms := w.roomsOfParts(p)
			for i, part := range p.job {
				maps.DeleteFunc(rooms[i], func(pool core.ProductID, _ room) bool {
					return i == 0 && pool != w.licenses[t.LicenseID].ProductID || i > 0 && w.wants(part, "cad") > 0 && w.wants(part, "sim") > 0
				})
			}
			w.judgeWant(p, rooms, "a ticket waits beside a free seat")
		}
	}
	reserved := map[core.ProductID]int64{}
	for _, l := range v.licenses {
		held -= l.Held
		reserved[l.License.ProductID] += l.Reserved
		if u := by[l.License.ID]; u.committed() != l.CommitInUse || u.overage != l.OverageInUse {
			w.broken("S4", "a license counts other seats than its leases have", "%s: %d+%d, and the leases %+v", l.License.ID, l.CommitInUse, l.OverageInUse, u)
		}
	}
	if held < 0 && !slices.ContainsFunc(v.tickets, func(t license.Ticket) bool { return t.Place > 0 }) {
		w.broken("S4", "seats are held that no list shows", "%d", -held)
	}
	w.judgeReservedOnce(reserved)
	for _, product := range products {
		if most := w.reserved(product, v.leases, person{}); reserved[product] > most {
			w.broken("S4", "seats are reserved for those who have theirs", "%s: %d, not %d", product, reserved[product], most)
		}
	}
	for _, t := range v.lingering {
		l := w.licenses[t.LicenseID]
		if is, canBe := w.named(l, t.User); l.inForce(w.now) && (!is && !canBe || w.shutOut(l.ProductID, person{t.User, t.Project})) {
			w.broken("S4", "a seat lingers for somebody who is shut out", "%s for %s", l.ID, t.User)
		}
	}
	for i := range v.leases {
		l, others := &v.leases[i], int64(0)
		for j := 0; j < len(v.leases) && own(l) < l.Count; j++ {
			if o := &v.leases[j]; j != i && o.ProductID == l.ProductID && (o.User == l.User || o.Hostname == l.Hostname) {
				others += own(o)
			}
		}
		if l.Count-own(l) > others {
			w.broken("S1", "a lease shares seats that nobody holds", "%s", w.byLease[l.ID].name)
		}
	}
}

// judgeGrant judges the lists after a grant.
func (w *world) judgeGrant(p *program, adds bool) {
	lease, product, by := &p.lease, p.lease.ProductID, useByLicense(w.seen.leases)
	w.judgeWeight(p, adds)
	if w.shutOut(product, p.person()) || lease.OverageCount > 0 && (!p.wish.AllowOverage || lease.Borrowed()) {
		w.broken("S1", "a grant is against a rule or the caller's wish", "%s", p.name)
	}
	for _, part := range parts(lease) {
		l := w.licenses[part.LicenseID]
		if is, _ := w.named(l, p.wish.User); !l.inForce(w.now) || !w.hasVersion(l, p, false) || !is {
			w.broken("S1", "a grant is of a license that is closed to the caller", "%s gets %s", p.name, l)
		}
		if u := by[l.ID]; adds && (part.Count > 0 && u.all > l.Total || part.Count > part.OverageCount && u.committed() > l.CommitQty) {
			w.broken("S1", "a grant exceeds its license", "%+v of %s", u, l)
		}
	}
	live, bought := int64(0), w.bought(product)
	for _, l := range w.pools[product] {
		live += by[l.ID].all
	}
	if adds && live > bought {
		w.broken("S1", "a grant exceeds what was bought", "%d seats of %s are in use, and %d are licensed", live, product, bought)
	}
	if adds {
		w.judgeAllPools(p)
	}
	for _, rule := range w.rulesFor(product, license.RuleMax, p.person()) {
		if u, _ := w.under(rule, p.person(), product, w.seen.leases, nil); adds && u.all > rule.Number {
			w.broken("S1", "a grant exceeds a max", "%d seats under %+v", u.all, rule)
		}
	}
	if lease.Borrowed() {
		w.judgeBorrowing(p, w.now)
	}
}

// judgeBorrowing judges the time from which on a program has newly borrowed its seats.
func (w *world) judgeBorrowing(p *program, from int64) {
	now := w.now
	defer func() { w.now = now }()
	for _, ending := range slices.Concat(w.pools["cad"], w.pools["sim"]) {
		if w.now = max(from, ending.end()); w.now >= p.lease.ExpiresMillis || !w.judged() || ending.ProductID != p.lease.ProductID && w.poolOf(p) == p.lease.ProductID {
			continue
		}
		pool, left, largest := w.poolOf(p), int64(0), map[string]int64{}
		for _, l := range w.pools[pool] {
			if l.runs(w.now) {
				left += l.CommitQty
			}
		}
		for _, l := range w.seen.leases {
			if o := w.byLease[l.ID]; l.Borrowed() && l.ExpiresMillis > w.now && w.poolOf(o) == pool && (l.ProductID == pool || pool != p.lease.ProductID) {
				holder := o.name
				if w.shares(pool) {
					holder = "" // by user or by host, any may share
				}
				largest[holder] = max(largest[holder], w.wants(o, pool))
			}
		}
		if left -= total(largest); left < 0 || w.wants(p, pool) == 0 || w.bought(pool) == 0 {
			w.broken("S1", "more is borrowed than was bought for that time", "%s: %d too many at %s", p.name, -left, clock(w.now))
		}
	}
}

// unmetered reports whether a lease has committed seats of a license with a meter of time, and that has more of them in use than it has.
func (w *world) unmetered(lease *license.Lease) bool {
	by := useByLicense(w.seen.leases)
	return slices.ContainsFunc(parts(lease), func(part license.LeasePart) bool {
		l := w.licenses[part.LicenseID]
		return l.Seats.Metering.Unit != core.UnitUse && part.Count > part.OverageCount && by[l.ID].committed() > l.CommitQty
	})
}

// judgeHeartbeat judges a reply by the licenses that the lease is of.
func (w *world) judgeHeartbeat(p *program, r *license.LeaseResult) {
	lease := w.seen.lease(p.lease.ID)
	if lease == nil || !w.judged() {
		return
	}
	w.judgeDropped(p, r)
	pastGrace := func(l *license.Lease) bool {
		return slices.ContainsFunc(parts(l), func(part license.LeasePart) bool { return w.now >= w.graceEnd(w.licenses[part.LicenseID]) })
	}
	endedOwner := func(o license.Lease) bool {
		return o.ProductID == lease.ProductID && (o.User == lease.User || o.Hostname == lease.Hostname) && own(&o) > 0 && pastGrace(&o)
	}
	over := pastGrace(lease)
	switch {
	case over && r.Code == core.OK:
		w.broken("S3", "a lease is extended after its grace", "%s has %+v", p.name, parts(lease))
	case !over && r.Code != core.OK && (w.unmetered(lease) || p.dropped != 0) && (w.now >= p.warned && p.warned != 0 || w.licenses[lease.LicenseID].Seats.ExpiryGrace == license.NoGrace):
	case r.Code == core.OK:
		p.warned = extra(&r.Lease).GraceMillis
	case !over && !(own(lease) < lease.Count && slices.ContainsFunc(w.seen.leases, endedOwner)):
		if was := w.beforeBeats.lease(lease.ID); was == nil || !pastGrace(was) { // a later heartbeat may have made room for it
			w.broken("S2", "a heartbeat is refused before the grace is over", "%s has %+v", p.name, parts(lease))
		}
	case !w.dropped(p):
		by, free := useByLicense(w.seen.leases), own(lease)
		for _, l := range w.pools[lease.ProductID] {
			if free -= by[l.ID].all; l.inForce(w.now) && w.serves(l, p) && (!w.shares(l.ProductID) || l.Seats.Share == w.licenses[lease.LicenseID].Seats.Share) {
				free += l.CommitQty
			}
		}
		if free-sum(w.seen.lingering)-sum(w.seen.tickets)-w.reserved(lease.ProductID, w.seen.leases, p.person()) >= lease.Count {
			w.broken("S2", "a lease ends although a license in force has room for it", "%s", p.name)
		}
	}
}
