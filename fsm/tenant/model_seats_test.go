package tenant_test

import (
	"reflect"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// The model has one way through a checkout, so the machine's short way for plain ones is held to the same rules.

// modelTaker is a lease or a hold, as far as it keeps seats from others.
type modelTaker struct {
	modelAsker
	core.Pool
	reserved map[int]int64 // of Commit, by the index of the rule
	borrowed bool
	hold     *modelHold // nil: a lease
}

func (t *modelTenant) takers(of *modelLicense) (all []modelTaker) {
	for _, l := range t.live(of) {
		all = append(all, modelTaker{l.asker(), core.Pool{Commit: l.commit(), Overage: l.OverageCount}, l.reserved, l.extra.Borrowed, nil})
	}
	for _, h := range t.holds {
		if h.at == of {
			all = append(all, modelTaker{h.modelAsker, h.Pool, h.reserved, false, h})
		}
	}
	return all
}

// seatsOf adds up the seats of the takers that count; with nil, all do.
func seatsOf(takers []modelTaker, counts func(modelTaker) bool) (p core.Pool) {
	for _, o := range takers {
		if counts == nil || counts(o) {
			p.Commit, p.Overage = p.Commit+o.Commit, p.Overage+o.Overage
		}
	}
	return p
}

func (t *modelTenant) live(of *modelLicense) (live []*modelLease) {
	for _, l := range t.leases {
		if l.license == of && l.End == core.EndNone {
			live = append(live, l)
		}
	}
	return live
}

func (t *modelTenant) borrowed(l *modelLicense) int64 {
	return seatsOf(t.takers(l), func(o modelTaker) bool { return o.borrowed }).Commit
}

func (t *modelTenant) borrowable(l *modelLicense) int64 {
	return max(0, l.CommitQty-t.seatRules[l.ProductID].BorrowLowWater)
}

func (l *modelLicense) capacity() int64 { return min(l.MaxOverage, l.Total-l.CommitQty) }

func (l *modelLease) asker() modelAsker {
	return modelAsker{l.KeyID, l.User, l.Hostname, l.extra.Project}
}

func (l *modelLease) commit() int64 { return l.Count - l.OverageCount - l.extra.SharedCount }

// shown is the lease as callers see it.
func (l *modelLease) shown() license.Lease {
	shown, extra := l.Lease, l.extra
	if !reflect.ValueOf(extra).IsZero() {
		shown.Extra = &extra
	}
	return shown
}

// modelWant is what a checkout or a ticket asks for.
type modelWant struct {
	modelAsker
	count            int64
	overage, borrows bool
	ticket           *modelHold
}

// modelKept says which free seats are kept for tickets further ahead.
type modelKept struct {
	commit, overage bool
	reserves        []int
	room            []modelRoom
}

// modelRoom is kept under a limit for a ticket.
type modelRoom struct {
	rule   int
	ticket *modelHold
}

// modelQuote is what a license gives to a want.
type modelQuote struct {
	core.Pool
	shared   int64
	lingered int64 // of Overage: uses that go on after a return
	credit   int64 // of Overage: uses that go on after an expiry
	over     int   // the limit that refuses
	code     core.Code
}

// owns reports whether the seats of a taker are there for a want: those that are offered to it, or else those
// that linger for its user, unless they are of a reservation that doesn't name it.
func (m *model) owns(t *modelTenant, l *modelLicense, w modelWant, o modelTaker) bool {
	if w.ticket != nil && w.ticket.at == l {
		return o.hold == w.ticket
	}
	if o.hold == nil || o.hold.count > 0 || !o.same(w.modelAsker, license.TraitUser) {
		return false
	}
	for i, seats := range o.reserved {
		if m.reach(seats > 0 && !m.names(t, t.rulesOf(l)[i], w.modelAsker), "lingering seat is reserved") {
			return false
		}
	}
	return true
}

// closedTo returns the seats that somebody can't have unless they are their own already.
func (m *model) closedTo(t *modelTenant, l *modelLicense, a modelAsker, kept modelKept) core.Pool {
	taken, unused := seatsOf(t.takers(l), nil), t.unused(l)
	free, open := max(0, l.CommitQty-taken.Commit), int64(0)
	if !kept.commit {
		open = max(0, free-seatsIn(unused))
	}
	for _, i := range m.fitting(t, l, license.RuleReserve, a) {
		if !slices.Contains(kept.reserves, i) {
			open += unused[i]
		}
	}
	if taken.Commit += max(0, free-open); kept.overage {
		taken.Overage = max(taken.Overage, l.capacity())
	}
	return taken
}

// quote asks the rules, the seat table and the caps.
func (m *model) quote(t *modelTenant, l *modelLicense, w modelWant, kept modelKept) (q modelQuote) {
	switch {
	case !m.allowed(t, l, w.modelAsker):
		return modelQuote{code: core.SeatNotAllowed}
	case w.borrows && m.reach(t.seatRules[l.ProductID].BorrowLowWater > 0 && t.borrowed(l)+w.count > t.borrowable(l), "borrowing below the floor"):
		return modelQuote{code: core.BorrowNotAllowed}
	}
	for _, o := range t.sharing(l, m.shareKey(t, l, w)) {
		q.shared = max(q.shared, min(w.count, o.Count))
	}
	if q.shared == w.count {
		return q
	}
	owned := func(o modelTaker) bool { return m.owns(t, l, w, o) }
	if seatsOf(t.takers(l), owned).InUse() >= w.count-q.shared {
		kept.room = nil
	}
	if over := m.limitPassed(t, l, w.modelAsker, slices.DeleteFunc(t.takers(l), owned), w.count-q.shared, kept.room); over >= 0 {
		return modelQuote{code: core.SeatLimitReached, over: over}
	}
	closed, own := m.closedTo(t, l, w.modelAsker, kept), seatsOf(t.takers(l), owned)
	closed.Commit, closed.Overage = closed.Commit-own.Commit, closed.Overage-own.Overage
	e := core.Entitlement{Total: l.Total, CommitQty: l.CommitQty, MaxOverage: l.MaxOverage}
	if q.Commit, q.Overage, q.code = grantByTable(e, closed, w.count-q.shared, w.overage && !t.rules.DenyOverage); q.code != core.OK {
		if w.borrows {
			q.code = core.LicenseUnavailable
		}
		return modelQuote{code: q.code}
	}
	for _, o := range t.takers(l) {
		if owned(o) {
			q.lingered = min(q.Overage, q.lingered+o.hold.paid)
		}
	}
	q.credit = min(q.Overage-q.lingered, m.credit(t, l, w.modelAsker))
	if uses := m.usesAtOnce(t, l, w, q); uses > 0 && m.capPassed(t, l, w.key, uses) {
		return modelQuote{code: core.OverageCapReached}
	}
	return q
}

// modelAttempt is a checkout with the licenses that may serve it, and what it is told if none does.
type modelAttempt struct {
	modelWant
	checkout *license.Checkout
	options  license.CheckoutOptions
	licenses []*modelLicense
	refuser  *modelLicense // may be nil
	code     core.Code
}

func (m *model) attempt(t *modelTenant, key core.KeyID, c *license.Checkout) *modelAttempt {
	a := &modelAttempt{checkout: c}
	if c.Options != nil {
		a.options = *c.Options
	}
	borrows := a.options.BorrowMillis > 0
	a.modelWant = modelWant{modelAsker{key, c.User, c.Caller.Hostname, a.options.Project}, c.Count, c.AllowOverage && !borrows, borrows, nil}
	for i, name := range append([]string{string(c.ProductID)}, a.options.Fallbacks...) {
		l, code := m.licenseFor(t, &license.Checkout{VendorID: c.VendorID, ProductID: core.ProductID(name)})
		if byID := t.license(core.LicenseID(name)); i > 0 && byID != nil && m.inForce(byID) && (c.VendorID == "" || c.VendorID == byID.VendorID) {
			l, code = byID, core.OK
		}
		if code == core.OK && m.reach(!l.lends(a.options.BorrowMillis), "borrowing against the terms") {
			code = core.BorrowNotAllowed
		}
		if i == 0 {
			a.refuser, a.code = l, code
		}
		if a.code != core.InvalidField && code == core.OK && !slices.Contains(a.licenses, l) {
			a.licenses = append(a.licenses, l)
		}
	}
	return a
}

// mayPass reports whether a refusal may end when others return seats.
func mayPass(code core.Code) bool {
	return slices.Contains([]core.Code{core.LicenseUnavailable, core.OverageMaxExceeded, core.OverageDeclined, core.OverageCapReached, core.SeatLimitReached}, code)
}

// place grants a checkout that has no ticket, queues it or refuses it.
func (m *model) place(t *modelTenant, a *modelAttempt) license.LeaseResult {
	if r, granted := m.try(t, a); granted {
		return r
	}
	freed := false
	for _, l := range a.licenses {
		freed = m.collect(t, l) || freed
	}
	if m.serveQueues(t); freed {
		if r, granted := m.try(t, a); granted {
			return r
		}
	}
	if a.options.Waits {
		return m.wait(t, a)
	}
	return m.refuse(a)
}

// try takes the first license that needs no overage, or else the first.
func (m *model) try(t *modelTenant, a *modelAttempt) (r license.LeaseResult, granted bool) {
	quotes := make([]modelQuote, len(a.licenses))
	for i, l := range a.licenses {
		quotes[i] = m.quote(t, l, a.modelWant, m.keptFrom(t, l, m.rank(t, a)))
		code := quotes[i].code
		if code != core.OK && (l == a.refuser || mayPass(code) && !mayPass(a.code)) {
			a.refuser, a.code = l, code
		}
		m.reach(code != core.OK && m.quote(t, l, a.modelWant, modelKept{}).code == core.OK, "seats kept for a ticket")
	}
	first := slices.IndexFunc(quotes, func(q modelQuote) bool { return q.code == core.OK })
	if first < 0 {
		return r, false
	}
	i := max(first, slices.IndexFunc(quotes, func(q modelQuote) bool { return q.code == core.OK && q.Overage == 0 }))
	m.reach(a.licenses[i].ProductID != a.checkout.ProductID, "fallback")
	m.reach(i > first, "fallback before overage")
	m.reach(t.queue(a.licenses[i]) != nil, "ticket passed by right")
	return m.grant(t, a.licenses[i], a, quotes[i]), true
}

func (m *model) refuse(a *modelAttempt) license.LeaseResult {
	if a.refuser != nil {
		a.refuser.hour(m.clock).refuse(a.code)
	}
	if a.code == core.LicenseUnavailable || a.code == core.OverageMaxExceeded {
		a.refuser.hour(m.clock).turnedAway[a.user] = true
	}
	m.reach(a.code == core.SeatLimitReached, "over a limit")
	return license.LeaseResult{Code: a.code}
}

func (m *model) grant(t *modelTenant, l *modelLicense, a *modelAttempt, q modelQuote) license.LeaseResult {
	if a.ticket != nil {
		t.drop(a.ticket)
	} else {
		m.takeLingering(t, l, a.modelAsker, q.Pool)
	}
	m.name(l, a.user)
	c := a.checkout
	lease := &modelLease{license: l, shareKey: m.shareKey(t, l, a.modelWant), Lease: license.Lease{
		ID: core.LeaseID(len(t.leases) + 1), LicenseID: l.ID, VendorID: l.VendorID, ProductID: l.ProductID, KeyID: a.key,
		User: c.User, Hostname: c.Caller.Hostname, Fingerprint: c.Caller.Fingerprint, Count: c.Count, OverageCount: q.Overage,
		TTLMillis: c.TTLMillis, IssuedMillis: m.clock, ExpiresMillis: m.clock + c.TTLMillis,
	}, extra: license.LeaseExtra{Project: a.project, SharedCount: q.shared, Borrowed: a.borrows}}
	if m.reach(a.borrows, "borrowed") {
		lease.ExpiresMillis = m.lentUntil(l, a.options.BorrowMillis)
	}
	m.spend(t, lease, q.credit)
	t.leases = append(t.leases, lease)
	m.useReserved(t, l, a.modelAsker, q.Commit, &lease.reserved)
	t.intents = append(t.intents, modelIntent{a.key, c.Intent, c.IntentByClient, c.BodyHash, lease.Lease})
	u := l.hour(m.clock)
	if q.Overage == 0 {
		u.CommitCheckouts++
	} else {
		u.OverageCheckouts++
	}
	u.peaks(t.pool(l))
	u.users[c.User] = true
	m.warnSeats(t, l, q.Overage)
	m.beginUse(t, lease, q)
	t.stir(l)
	m.reach(seatsIn(lease.reserved) > 0, "reserved seat")
	m.reach(q.shared > 0, "shared by "+core.ShareNames[l.Seats.Share])
	m.checkLimits(t, lease)
	return license.LeaseResult{Lease: lease.shown()}
}

func (l *modelLicense) lends(millis int64) bool { return millis <= int64(l.Seats.BorrowDays)*24*hour }

func (m *model) lentUntil(l *modelLicense, millis int64) int64 {
	if m.reach(m.clock < l.EndMillis && l.EndMillis < m.clock+millis, "borrowed until the contract ends") {
		return l.EndMillis
	}
	return m.clock + millis
}

// beat is a heartbeat of a live lease.
func (m *model) beat(t *modelTenant, l *modelLease, b *license.Heartbeat) license.LeaseResult {
	switch {
	case b.BorrowMillis > 0:
		if code := m.refuseExtension(t, l, b); m.reach(code != core.OK, "extension refused") {
			l.license.hour(m.clock).refuse(code)
			return license.LeaseResult{Code: code}
		}
		m.name(l.license, l.User)
		m.reach(true, "extended")
		l.ExpiresMillis = max(l.ExpiresMillis, m.lentUntil(l.license, b.BorrowMillis)) // the earlier token stays valid
	case !l.extra.Borrowed:
		l.ExpiresMillis = m.clock + l.TTLMillis
		if !b.Idle {
			l.extra.IdleMillis = 0
		} else if l.extra.IdleMillis == 0 {
			l.extra.IdleMillis = m.clock
			t.stir(l.license)
		}
		if l.OverageCount > 0 {
			m.meter(t, l, m.clock)
		}
	}
	shown := l.shown()
	shown.ExpiresMillis = m.effective(l)
	return license.LeaseResult{Lease: shown}
}

func (m *model) refuseExtension(t *modelTenant, l *modelLease, b *license.Heartbeat) core.Code {
	switch {
	case !l.extra.Borrowed || b.Caller.Fingerprint != l.Fingerprint:
		return core.BorrowNotAllowed
	case !m.inForce(l.license):
		return core.LicenseNotActive
	case !l.license.lends(b.BorrowMillis):
		return core.BorrowNotAllowed
	case !m.allowed(t, l.license, l.asker()):
		return core.SeatNotAllowed
	case t.borrowed(l.license) > t.borrowable(l.license):
		return core.BorrowNotAllowed
	case m.overLimit(t, l.license, l.asker(), t.takers(l.license), 0):
		return core.SeatLimitReached
	case seatsIn(l.reserved) < l.Count && seatsIn(t.unused(l.license)) > max(0, l.license.CommitQty-seatsOf(t.takers(l.license), nil).Commit):
		return core.BorrowNotAllowed
	}
	return core.OK
}
