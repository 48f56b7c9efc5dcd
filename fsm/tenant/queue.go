package tenant

import (
	"math"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func init() {
	leave := handle(license.OpLeaveQueue, (*Machine).applyLeaveQueue)
	leave.byKey, leave.small = true, true
}

// Actions in audit records.
const (
	actionJoin        = "queue.join"
	actionOffer       = "queue.offer"
	actionLeave       = "queue.leave"
	actionTicketEnded = "queue.expire"
)

var (
	ticketLife = core.TicketLife.Milliseconds()
	offerLife  = core.OfferLife.Milliseconds()
)

// rank returns the priority of a checkout in the queue. One that doesn't wait comes after all that do.
func (m *Machine) rank(a *attempt) int64 {
	if !a.options.Waits {
		return math.MinInt64
	}
	first := a.pools[0]
	return first.seating.rules.fit(first.tenant, a.asker).priority
}

// aheadOf returns which free seats are kept for the tickets of a priority or a higher one.
func (m *Machine) aheadOf(lic *pool, priority int64) *ahead {
	kept := &ahead{}
	for _, h := range lic.seating.waiting {
		if h.Priority < priority {
			break
		}
		if m.hasChance(lic, h, kept) {
			q := m.quote(lic, h.want(), kept)
			m.keepFor(lic, h, &q, kept)
		}
	}
	return kept
}

// hasChance reports whether any free seat of a pool could be a ticket's. In a long queue, few have to be
// looked at more closely.
func (m *Machine) hasChance(lic *pool, h *hold, kept *ahead) bool {
	st := lic.seating
	switch {
	case h.asker.key.ended(m.state.clock):
		return false
	case !kept.commit, h.AllowOverage && !kept.overage && m.mayHaveOverage(lic, h.want(), 1),
		len(st.lingering) > 0 && st.lingering[h.asker.user] != nil, len(st.shares) > 0 && st.shares[lic.shareKey(h.want())] != nil:
		return true
	case st.unusedInAll() == 0 || lic.seats.Commit+st.aside.Commit >= lic.CommitQty:
		return false
	}
	return slices.ContainsFunc(st.rules.fit(lic.tenant, h.asker).reserves, func(rule uint32) bool {
		return st.unused(rule) > 0 && !slices.Contains(kept.reserves, rule)
	})
}

// keepFor keeps for a ticket what it waits for: room under a limit, or the free seats that it can use. Nothing is kept
// while it depends on seats that linger for hours.
func (m *Machine) keepFor(lic *pool, h *hold, q *quote, kept *ahead) {
	w, gone := h.want(), int64(0)
	if int64(lic.Seats.LingerSeconds) > int64(core.MaxWait.Seconds()) {
		gone = lic.seating.lingered
		for _, own := range lic.seating.lingering[h.asker.user] {
			gone -= own.Commit
		}
	}
	if q.code == core.SeatNotAllowed || !m.withinReach(lic, w, &q.fit, gone) {
		return
	}
	if q.code == core.SeatLimitReached {
		if !kept.commit {
			setIn(&kept.room, q.over, kept.room[q.over]+h.Count)
		}
		return
	}
	kept.commit, kept.overage = true, kept.overage || m.mayHaveOverage(lic, w, 1)
	for _, rule := range q.fit.reserves {
		if !slices.Contains(kept.reserves, rule) {
			kept.reserves = append(kept.reserves, rule)
		}
	}
}

// stir notes that tickets of a pool may be served now, or its watchers told. That happens at the end of the
// command.
func (m *Machine) stir(lic *pool) {
	if lic.watchers != nil {
		m.watched = append(m.watched, lic)
	}
	if st := lic.seating; st != nil && len(st.waiting) > 0 && !st.stirred {
		st.stirred = true
		m.stirred = append(m.stirred, lic)
	}
}

// serveQueues makes the offers that have become possible.
func (m *Machine) serveQueues() {
	for i := 0; i < len(m.stirred); i++ { // an offer stirs the other queues of its ticket
		lic := m.stirred[i]
		if code, _ := lic.tenant.refuseStanding(); code == core.OK && lic.inForce(m.state.clock) {
			m.serve(lic)
		}
		lic.seating.stirred = false
	}
	m.stirred = reuse(m.stirred)
}

// serve goes through a queue, and offers seats to each ticket that can have all that it wants.
func (m *Machine) serve(lic *pool) {
	m.state.accrue(m.store, lic)
	st, kept := lic.seating, &ahead{}
	for i := 0; i < len(st.waiting); {
		h := st.waiting[i]
		if !m.hasChance(lic, h, kept) {
			i++
			continue
		}
		q := m.quote(lic, h.want(), kept)
		if !kept.commit && noSeat(q.code) && q.code != core.SeatLimitReached && m.reclaim(lic, h.want(), kept) {
			q = m.quote(lic, h.want(), kept)
		}
		if q.code == core.OK {
			m.offer(lic, h, &q)
			continue
		}
		m.keepFor(lic, h, &q, kept)
		i++
	}
}

// offer sets seats aside for a ticket, which leaves its queues.
func (m *Machine) offer(lic *pool, h *hold, q *quote) {
	h.untrack()
	m.stopLingering(lic, h.asker.user, q)
	h.License, h.Commit, h.Overage, h.Paid = lic.number, q.commit, q.overage, q.paid
	h.Tallies, h.UntilMillis = lic.seating.talliesFor(&q.fit, q.commit, q.overage), m.state.clock+offerLife
	m.keepHold(h)
	m.auditHold(actionOffer, h)
	for _, number := range h.Licenses {
		m.stir(h.pool(number))
	}
}

// continueTicket answers the checkout of a ticket. It reports whether there is one, or should have been.
func (m *Machine) continueTicket(t *tenant, k *key, c *license.Checkout) bool {
	h := t.seats.tickets[ticketKey{k, c.Intent}]
	switch {
	case h == nil && (c.Options == nil || !c.Options.Continues):
		return false
	case h == nil:
		m.refuseEarlierAttempts(k, c)
		m.result = license.LeaseResult{Code: core.TicketExpired}
	case h.BodyHash != c.BodyHash:
		m.refuseCheckout(t, k, nil, core.IdempotencyKeyReused, core.LayerNone, "")
	default:
		if a := m.newAttempt(t, k, c, h); !m.claim(a) {
			m.wait(a)
		}
	}
	return true
}

// claim grants the seats that are offered to a ticket, unless something has changed since that forbids it.
func (m *Machine) claim(a *attempt) bool {
	h := a.ticket
	if h.waits() || !slices.Contains(a.pools, h.pool(h.License)) {
		return false
	}
	lic := h.pool(h.License)
	q := m.quote(lic, &a.want, m.aheadOf(lic, math.MinInt64))
	if q.code == core.OK {
		m.seat(lic, a, &q)
	}
	return q.code == core.OK
}

// wait gives a checkout a ticket, or renews its ticket, in the queues in which waiting can help.
func (m *Machine) wait(a *attempt) {
	h, licenses := a.ticket, m.worthWaitingFor(a)
	if len(licenses) == 0 {
		if h != nil {
			m.auditHold(actionLeave, h)
			m.dropHold(h)
		}
		m.refuseAttempt(a)
		return
	}
	same := h != nil && h.waits() && slices.Equal(h.Licenses, licenses)
	if h == nil {
		h = m.newHold(a.asker)
		h.Count, h.AllowOverage, h.Priority, h.Licenses = a.count, a.overage, m.rank(a), licenses
		h.Intent, h.BodyHash, a.ticket = a.checkout.Intent, a.checkout.BodyHash, h
		m.auditHold(actionJoin, h)
	}
	before := h.Licenses
	h.untrack()
	h.asker, h.User, h.Hostname, h.Project = a.asker, a.sent, a.sentHost, a.sentProject
	h.Licenses, h.License, h.Commit, h.Overage, h.Paid, h.Tallies = licenses, 0, 0, 0, 0, nil
	h.UntilMillis = m.state.clock + ticketLife
	m.keepHold(h)
	for _, number := range slices.Concat(licenses, before) {
		if lic := h.pool(number); !same || lic.seating.waiting[0] == h { // the first looks whether time has made a difference
			m.stir(lic)
		}
	}
	if m.serveQueues(); !m.claim(a) {
		m.refuseEarlierAttempts(a.key, a.checkout)
		ticket := m.state.publicTicket(h)
		m.result = license.LeaseResult{Ticket: &ticket}
	}
}

// worthWaitingFor returns the numbers of the licenses that may serve a checkout later. If there are none, it
// has its refusal.
func (m *Machine) worthWaitingFor(a *attempt) (licenses []uint32) {
	for _, lic := range a.pools {
		q := m.quote(lic, &a.want, &ahead{commit: true, overage: true})
		switch {
		case q.code != core.OK && !noSeat(q.code):
		case q.code != core.OK && !m.withinReach(lic, &a.want, &q.fit, 0):
			if q.code != core.SeatLimitReached {
				q = q.refused(core.LicenseUnavailable, core.WhyNeverEnough.Text())
			}
		case a.ticket == nil && len(lic.seating.waiting) >= core.MaxWaiting:
			q = q.refused(core.LicenseUnavailable, core.WhyQueueFull.Text())
		default:
			licenses = append(licenses, lic.number)
			continue
		}
		if lic == a.by {
			a.quote = q
		}
	}
	return licenses
}

// applyLeaveQueue ends a ticket at its caller's request.
func (m *Machine) applyLeaveQueue(t *tenant, p *license.LeaveQueue) (*license.LeaseResult, error) {
	k, layer, code := t.admitted(&p.Caller, core.ScopeCheckout, m.state.clock, m.store.Format())
	ticket := ticketKey{key: k}
	copy(ticket.intent[:], p.Intent)
	if h := t.seats.tickets[ticket]; h != nil && code == core.OK {
		m.giveUp(actionLeave, h)
	}
	return &license.LeaseResult{Code: code, Layer: layer, Detail: k.refusal(code, &p.Caller, m.state.clock)}, nil
}

// giveUp ends a ticket that was not served. It is demand that found no seat, as a refusal is.
func (m *Machine) giveUp(action string, h *hold) {
	lic := h.pool(h.Licenses[0])
	m.countRefusal(lic, core.LicenseUnavailable)
	lic.recent.of(turnedAway).count(h.User)
	m.auditHold(action, h)
	m.dropHold(h)
}
