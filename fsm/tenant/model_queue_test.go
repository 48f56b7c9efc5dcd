package tenant_test

import (
	"cmp"
	"math"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

const (
	ticketLife = 60 * second
	offerLife  = 30 * second
)

// modelHold is a ticket, or seats that linger.
type modelHold struct {
	modelAsker
	since, until int64

	// The seats that are set aside for it.
	at *modelLicense // nil: it waits
	core.Pool
	paid     int64 // of Overage
	reserved map[int]int64

	// Of a ticket.
	count    int64 // 0: it is none
	overage  bool
	priority int64
	queues   []*modelLicense
	intent   [16]byte
	bodyHash uint64
}

func (h *modelHold) want() modelWant {
	return modelWant{modelAsker: h.modelAsker, count: h.count, overage: h.overage, ticket: h}
}

func (t *modelTenant) ticket(key core.KeyID, intent [16]byte) *modelHold {
	for _, h := range t.holds {
		if h.count > 0 && h.key == key && h.intent == intent {
			return h
		}
	}
	return nil
}

// queue returns the tickets that wait for a license: higher priorities first, and then as they came.
func (t *modelTenant) queue(l *modelLicense) (queue []*modelHold) {
	for _, h := range t.holds {
		if h.at == nil && slices.Contains(h.queues, l) {
			queue = append(queue, h)
		}
	}
	slices.SortStableFunc(queue, func(a, b *modelHold) int { return cmp.Compare(b.priority, a.priority) })
	return queue
}

// stir has queues served at the end of the command. What time alone changes, the first ticket finds at its next request.
func (t *modelTenant) stir(licenses ...*modelLicense) {
	for _, l := range licenses {
		if l != nil && t.queue(l) != nil && !slices.Contains(t.stirred, l) {
			t.stirred = append(t.stirred, l)
		}
	}
}

func (t *modelTenant) drop(h *modelHold) {
	t.holds = slices.DeleteFunc(t.holds, func(o *modelHold) bool { return o == h })
	t.stir(h.queues...)
	t.stir(h.at)
}

// rank is a checkout's priority. One that doesn't wait comes after every ticket.
func (m *model) rank(t *modelTenant, a *modelAttempt) int64 {
	if !a.options.Waits {
		return math.MinInt64
	}
	return m.priority(t, a.licenses[0], a.modelAsker)
}

// heard reports whether a ticket's key may still come for its seats.
func (m *model) heard(t *modelTenant, h *modelHold) bool {
	k := t.key(h.key)
	return k.RevokedMillis == 0 && (k.ExpiresMillis == 0 || m.clock < k.ExpiresMillis)
}

func (m *model) mayHaveOverage(t *modelTenant, l *modelLicense, w modelWant, seats int64) bool {
	return w.overage && !t.rules.DenyOverage && seats <= l.capacity() && !m.capPassed(t, l, w.key, seats)
}

// waitingHelps reports whether a want is within its limits, and within the seats that are neither borrowed, gone nor
// reserved for others.
func (m *model) waitingHelps(t *modelTenant, l *modelLicense, w modelWant, gone int64) bool {
	online, unused := max(0, l.CommitQty-t.borrowed(l)-gone), t.unused(l)
	seats, own := online, int64(0)
	for i := range unused {
		if m.names(t, t.rulesOf(l)[i], w.modelAsker) {
			own += unused[i]
			continue
		}
		seats -= t.rulesOf(l)[i].Number
		for _, o := range t.takers(l) {
			if o.borrowed {
				seats += o.reserved[i] // they are not online either
			}
		}
	}
	seats = max(seats, min(online, own)) // more may be reserved than there is
	borrowers := slices.DeleteFunc(t.takers(l), func(o modelTaker) bool { return !o.borrowed })
	return (w.count <= seats || m.mayHaveOverage(t, l, w, w.count-seats)) && !m.overLimit(t, l, w.modelAsker, borrowers, w.count)
}

// keep adds the free seats that a ticket can use to those that are kept, unless it waits for something else.
func (m *model) keep(t *modelTenant, l *modelLicense, h *modelHold, kept modelKept) modelKept {
	q := m.quote(t, l, h.want(), kept)
	gone := seatsOf(t.takers(l), func(o modelTaker) bool {
		return l.Seats.LingerSeconds > 3600 && o.hold != nil && o.hold.count == 0 && !o.same(h.modelAsker, license.TraitUser)
	})
	switch {
	case !m.heard(t, h) || q.code == core.SeatNotAllowed || !m.waitingHelps(t, l, h.want(), gone.Commit):
	case !m.reach(q.code == core.SeatLimitReached, "waits for its limit"):
		kept.commit, kept.overage = true, kept.overage || m.mayHaveOverage(t, l, h.want(), 1)
		kept.reserves = append(kept.reserves, m.fitting(t, l, license.RuleReserve, h.modelAsker)...)
	case !kept.commit:
		kept.room = append(kept.room, modelRoom{q.over, h})
	}
	return kept
}

// keptFrom returns what is kept from a newcomer of a priority.
func (m *model) keptFrom(t *modelTenant, l *modelLicense, priority int64) (kept modelKept) {
	for _, h := range t.queue(l) {
		if !m.reach(h.priority < priority, "ahead by priority") {
			kept = m.keep(t, l, h, kept)
		}
	}
	return kept
}

func (m *model) serveQueues(t *modelTenant) {
	for ; len(t.stirred) > 0; t.stirred = t.stirred[1:] {
		l, kept := t.stirred[0], modelKept{}
		for _, h := range t.queue(l) {
			if !m.inForce(l) || !m.heard(t, h) {
				continue
			}
			if code := m.quote(t, l, h.want(), kept).code; !kept.commit && mayPass(code) && code != core.SeatLimitReached {
				m.reclaim(t, l, h.want(), kept)
			}
			q := m.quote(t, l, h.want(), kept)
			if q.code != core.OK {
				kept = m.keep(t, l, h, kept)
				continue
			}
			m.takeLingering(t, l, h.modelAsker, q.Pool)
			h.at, h.Pool, h.paid, h.until = l, q.Pool, q.lingered, m.clock+offerLife
			m.useReserved(t, l, h.modelAsker, q.Commit, &h.reserved)
			m.reach(l != h.queues[0], "offer of a fallback")
			m.reach(q.Overage > 0, "offer of overage")
			t.stir(h.queues...)
		}
	}
}

// goOn answers the checkout of a ticket.
func (m *model) goOn(t *modelTenant, h *modelHold, c *license.Checkout) license.LeaseResult {
	if h.bodyHash != c.BodyHash {
		return license.LeaseResult{Code: core.IdempotencyKeyReused}
	}
	a := m.attempt(t, h.key, c)
	a.ticket = h
	if r, granted := m.claim(t, a); granted {
		return r
	}
	m.reach(h.at != nil, "offer taken back")
	return m.wait(t, a)
}

// claim grants an offer, unless something forbids it by now.
func (m *model) claim(t *modelTenant, a *modelAttempt) (r license.LeaseResult, granted bool) {
	l := a.ticket.at
	if !slices.Contains(a.licenses, l) {
		return r, false
	}
	q := m.quote(t, l, a.modelWant, m.keptFrom(t, l, math.MinInt64))
	if !m.reach(q.code == core.OK, "offer claimed") {
		return r, false
	}
	return m.grant(t, l, a, q), true
}

// wait puts a checkout into the queues in which waiting can help, or keeps its place in them.
func (m *model) wait(t *modelTenant, a *modelAttempt) license.LeaseResult {
	var queues []*modelLicense
	for _, l := range a.licenses {
		code := m.quote(t, l, a.modelWant, modelKept{commit: true, overage: true}).code
		switch {
		case code == core.OK || mayPass(code) && m.waitingHelps(t, l, a.modelWant, 0):
			queues = append(queues, l)
		case l == a.refuser && m.reach(mayPass(code) && code != core.SeatLimitReached, "waiting can't help"):
			a.code = core.LicenseUnavailable
		case l == a.refuser:
			a.code = code
		}
	}
	if queues == nil {
		if a.ticket != nil {
			t.drop(a.ticket)
		}
		return m.refuse(a)
	}
	same := a.ticket != nil && a.ticket.at == nil && slices.Equal(a.ticket.queues, queues)
	if a.ticket == nil {
		a.ticket = &modelHold{since: m.clock, count: a.count, overage: a.overage, priority: m.rank(t, a), intent: a.checkout.Intent, bodyHash: a.checkout.BodyHash}
		t.holds = append(t.holds, a.ticket)
	}
	h, before := a.ticket, a.ticket.queues
	h.modelAsker, h.queues, h.at, h.until = a.modelAsker, queues, nil, m.clock+ticketLife
	for _, l := range slices.Concat(queues, before) {
		if !same || t.queue(l)[0] == h {
			t.stir(l)
		}
	}
	m.serveQueues(t)
	if r, granted := m.claim(t, a); granted {
		return r
	}
	shown := m.showTicket(t, h)
	return license.LeaseResult{Ticket: &shown}
}

// ticketEnds is when a ticket may end: a new leader leaves it the time of an offer.
func (m *model) ticketEnds(h *modelHold) int64 { return max(h.until, m.leadSince+offerLife) }

// showTicket leaves out the estimate.
func (m *model) showTicket(t *modelTenant, h *modelHold) license.Ticket {
	l, place := h.at, 0
	if l == nil {
		l = slices.MinFunc(h.queues, func(a, b *modelLicense) int { return slices.Index(t.queue(a), h) - slices.Index(t.queue(b), h) })
		place = 1 + slices.Index(t.queue(l), h)
	}
	return license.Ticket{
		Intent: h.intent, LicenseID: l.ID, ProductID: l.ProductID, KeyID: h.key, User: h.user, Hostname: h.host, Project: h.project,
		Count: h.count, Priority: h.priority, Place: int64(place), QueuedMillis: h.since, ExpiresMillis: m.ticketEnds(h),
	}
}

// giveUp ends a ticket without a lease, which counts as a refusal.
func (m *model) giveUp(t *modelTenant, h *modelHold) {
	m.refuse(&modelAttempt{modelWant: h.want(), refuser: h.queues[0], code: core.LicenseUnavailable})
	t.drop(h)
}

func (m *model) expireTickets(t *modelTenant) {
	for _, h := range slices.SortedStableFunc(slices.Values(t.holds), func(a, b *modelHold) int { return cmp.Compare(a.until, b.until) }) {
		if h.count > 0 && h.until <= m.clock && !m.reach(m.clock < m.ticketEnds(h), "ticket saved by a new leader") {
			m.reach(h.at == nil, "ticket expired")
			m.reach(h.at != nil, "offer expired")
			m.giveUp(t, h)
		}
	}
}

// linger sets the committed seats of a lease that has ended aside, and so many overage seats, as far as its user
// could have them now.
func (m *model) linger(t *modelTenant, l *modelLease, overage int64) {
	of := l.license
	closed := m.closedTo(t, of, l.asker(), modelKept{})
	seats := core.Pool{Commit: max(0, min(l.commit(), of.CommitQty-closed.Commit)), Overage: max(0, min(overage, of.capacity()-closed.Overage))}
	if of.Seats.LingerSeconds == 0 || l.extra.Borrowed || seats.InUse() == 0 {
		return
	}
	h := &modelHold{modelAsker: l.asker(), since: m.clock, until: m.clock + int64(of.Seats.LingerSeconds)*second, at: of, Pool: seats, paid: seats.Overage}
	t.holds = append(t.holds, h)
	m.useReserved(t, of, h.modelAsker, h.Commit, &h.reserved)
	m.reach(l.End == core.EndExpired, "lingers after an expiry")
}

// takeLingering takes as many lingering seats from a user as they get: of the same type first, and the oldest first.
func (m *model) takeLingering(t *modelTenant, l *modelLicense, a modelAsker, got core.Pool) {
	var holds []*modelHold
	changed := map[*modelHold]bool{}
	take := func(h *modelHold, from, wanted *int64) {
		if n := min(*from, *wanted); n > 0 {
			*from, *wanted, changed[h], h.reserved = *from-n, *wanted-n, true, nil
		}
	}
	for _, o := range t.takers(l) {
		if m.owns(t, l, modelWant{modelAsker: a}, o) {
			m.reach(got.Overage > 0 && o.Overage > 0, "lingering overage goes on")
			m.reach(got.InUse() > 0 && t.queue(l) != nil, "back ahead of the queue")
			take(o.hold, &o.hold.Commit, &got.Commit)
			take(o.hold, &o.hold.Overage, &got.Overage)
			holds = append(holds, o.hold)
		}
	}
	for _, h := range holds {
		take(h, &h.Commit, &got.Overage)
		take(h, &h.Overage, &got.Commit)
	}
	for _, h := range slices.DeleteFunc(holds, func(h *modelHold) bool { return !changed[h] }) {
		m.useReserved(t, l, h.modelAsker, h.Commit, &h.reserved)
		if h.paid = h.Overage; h.InUse() == 0 {
			t.drop(h)
		}
	}
}

// reclaim releases idle leases if that serves a want: the longest idle first, and none that it can do without.
func (m *model) reclaim(t *modelTenant, l *modelLicense, w modelWant, kept modelKept) {
	servedWithout := func(sets [][]*modelLease) bool {
		for _, lease := range slices.Concat(sets...) {
			lease.End = core.EndReleased
			defer func() { lease.End = core.EndNone }()
		}
		return m.quote(t, l, w, kept).code == core.OK
	}
	idle := m.idle(t, l, w)
	for n := range idle {
		needed := idle[:n+1]
		if !servedWithout(needed) {
			continue
		}
		for i := n; i >= 0; i-- {
			if fewer := slices.Delete(slices.Clone(needed), i, i+1); servedWithout(fewer) {
				needed = fewer
			}
		}
		for _, lease := range slices.Concat(needed...) {
			m.reach(true, "reclaimed")
			m.end(t, lease, core.EndReleased)
		}
		return
	}
}

// idle returns the leases that have been idle for long enough, the longest first. Those that share go together
// or not at all, and not for one who would share with them.
func (m *model) idle(t *modelTenant, l *modelLicense, w modelWant) (sets [][]*modelLease) {
	busy := func(lease *modelLease) bool {
		return lease.extra.IdleMillis == 0 || m.reach(m.clock < lease.extra.IdleMillis+t.seatRules[l.ProductID].IdleMillis, "not idle for long enough")
	}
	idle := slices.DeleteFunc(t.live(l), busy)
	slices.SortStableFunc(idle, func(a, b *modelLease) int { return cmp.Compare(a.extra.IdleMillis, b.extra.IdleMillis) })
	for _, lease := range idle {
		switch set := t.sharing(l, lease.shareKey); {
		case len(set) == 0:
			sets = append(sets, []*modelLease{lease})
		case lease.shareKey != m.shareKey(t, l, w) && !slices.ContainsFunc(set, busy) && !slices.Contains(slices.Concat(sets...), lease):
			sets = append(sets, set)
		}
	}
	return sets
}
