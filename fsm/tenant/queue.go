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
	handle(license.OpEndHold, (*Machine).applyEndHold).small = true
}

// Actions in audit records.
const (
	actionJoin        = "queue.join"
	actionOffer       = "queue.offer"
	actionLeave       = "queue.leave"
	actionRemove      = "queue.remove"
	actionTicketEnded = "queue.expire"
)

var (
	ticketLife = core.TicketLife.Milliseconds()
	offerLife  = core.OfferLife.Milliseconds()
)

// rank returns the priority of a checkout in a pool's queue. One that doesn't wait comes after all that do.
func (a *attempt) rank(p *pool) int64 {
	switch {
	case !a.options.Waits:
		return math.MinInt64
	case a.part.Parts > 0:
		return a.priority
	case !p.pooled:
		p = a.pools[0]
	}
	return a.fitIn(p).Priority
}

// position returns where an attempt stands in a pool's queue. Seats that are offered to it are its own, and all others kept.
func (a *attempt) position(p *pool) position {
	switch h := a.ticket; {
	case h == nil:
		return position{a.rank(p), math.MaxUint64}
	case h.waits():
		return position{h.Priority, h.head()}
	}
	return behindAll
}

// continueTicket answers the checkout of a ticket. With nil, that has ended.
func (m *Machine) continueTicket(r request, h *hold) {
	switch {
	case h == nil:
		m.refuseEarlierAttempts(r)
		m.result = license.LeaseResult{Code: core.TicketExpired}
	case h.BodyHash != r.BodyHash, h.inJob() != isJob(r.Checkout), h.inJob() && int(h.Job.Parts) != len(r.Options.With)+1:
		m.refuseCheckout(r, nil, core.IdempotencyKeyReused, core.LayerNone, "")
	case h.inJob():
		m.continueJob(r, h)
	default:
		a := m.newAttempt(r, h)
		if a.recounting() {
			m.refuseRecounting(r)
			return
		}
		granted := m.claim(a)
		if !granted {
			m.wait(a)
		}
	}
}

// claim grants the seats that are offered to a ticket, unless something has changed since that forbids it.
func (m *Machine) claim(a *attempt) bool {
	h := a.ticket
	if h.waits() || !slices.Contains(a.pools, h.pool(h.License)) {
		return false
	}
	p := h.pool(h.License)
	q := m.quote(p, &a.want, m.aheadOf(p, math.MinInt64))
	if q.code == core.OK {
		m.seat(p, a, &q)
	}
	return q.code == core.OK
}

// wait gives a checkout a ticket, or renews its ticket, in the queues in which waiting can help.
func (m *Machine) wait(a *attempt) {
	licenses := m.worthWaitingFor(a)
	if len(licenses) == 0 {
		m.refuseWaiting(a)
		return
	}
	m.renewTicket(a, licenses)
	if m.settleStirred(); !m.claim(a) {
		m.answerWithTicket(a)
	}
}

// refuseWaiting refuses an attempt for which waiting can't help, and ends its ticket.
func (m *Machine) refuseWaiting(a *attempt) {
	if a.ticket != nil {
		for _, h := range a.ticket.parts() {
			m.auditHold(actionLeave, h)
		}
		m.dropHold(a.ticket)
	}
	m.refuseAttempt(a)
}

// renewTicket lets an attempt wait in the queues of some licenses' pools, with a new ticket unless it has one.
func (m *Machine) renewTicket(a *attempt, licenses []uint32) {
	h := a.ticket
	if h == nil {
		h = m.newHold(a.checkout.tenant, a.Requester)
		h.Count, h.AllowOverage, h.Priority, h.Licenses, h.Job = a.count, a.checkout.AllowOverage, a.rank(a.pools[0]), licenses, a.part
		h.Intent, h.BodyHash, a.ticket = a.checkout.Intent, a.checkout.BodyHash, h
		m.auditHold(actionJoin, h)
	}
	priority := h.Priority
	if h.inJob() {
		priority = a.priority
	}
	h.asker, h.User, h.Hostname, h.Project, h.Version, h.Products = a.Requester, a.Sent, a.SentHost, a.SentProject, a.Version, a.Products
	h.UntilMillis = m.state.Now + ticketLife
	m.requeue(h, licenses, priority)
}

func (m *Machine) answerWithTicket(a *attempt) {
	m.refuseEarlierAttempts(a.checkout)
	ticket := m.state.publicTicket(a.ticket)
	m.result = license.LeaseResult{Ticket: &ticket}
}

// requeue lets a ticket wait in the queues of some licenses' pools, without an offer.
func (m *Machine) requeue(h *hold, licenses []uint32, priority int64) {
	before, places := h.Licenses, h.Places
	same := h.tracked && h.waits() && priority == h.Priority && slices.Equal(before, licenses) && !slices.ContainsFunc(h.Places, func(at queuePlace) bool { return at.Parked })
	m.changeHold(h, func() {
		if !h.waits() {
			m.free(h.pool(h.License), h.Tallies, h.Generation)
		}
		h.Licenses, h.License, h.Commit, h.Overage, h.Paid, h.Tallies, h.Stakes, h.Generation, h.Places = licenses, 0, 0, 0, 0, nil, nil, 0, nil
		if h.Priority, h.Units = priority, 0; m.state.pooling {
			h.leaveRepeated()
			h.takePlaces(before, places)
		}
	})
	for _, number := range slices.Concat(h.Licenses, before) {
		if p := h.pool(number); !same || p.seating.ready.At(0) == h { // the first looks whether time has made a difference
			m.stir(p)
		}
	}
}

// worthWaitingFor returns the numbers of the pools that may serve a checkout later. If there are none, it
// has its refusal.
func (m *Machine) worthWaitingFor(a *attempt) (licenses []uint32) {
	for _, p := range a.pools {
		q := m.quote(p, &a.want, &ahead{commit: true, overage: true})
		switch {
		case q.code != core.OK && !noSeat(q.code):
		case q.code != core.OK && !m.withinReach(p, &a.want, &q, 0):
			if !q.limited() && !p.byReservation(q.code, q.detail) {
				q = q.refused(core.LicenseUnavailable, core.WhyNeverEnough.Text())
			} else if !q.limited() {
				q.code = core.LicenseUnavailable
			}
		case a.ticket == nil && p.seating.waiting.Size >= core.MaxWaiting:
			q = q.refused(core.LicenseUnavailable, core.WhyQueueFull.Text())
		default:
			licenses = append(licenses, p.number)
			continue
		}
		if a.by != nil && p == a.by.pool {
			a.quote = q
		}
	}
	return licenses
}

// applyLeaveQueue ends a ticket at its caller's request.
func (m *Machine) applyLeaveQueue(t *tenant, p *license.LeaveQueue) (*license.LeaseResult, error) {
	k, layer, code := t.keys.Admit(&p.Caller, core.ScopeCheckout, m.state.Now, m.store.Format())
	ticket := ticketKey{key: k}
	copy(ticket.intent[:], p.Intent)
	if h := t.seats.tickets[ticket]; h != nil && code == core.OK {
		m.giveUp(actionLeave, h)
	}
	return &license.LeaseResult{Code: code, Layer: layer, Detail: k.Refusal(code, &p.Caller, m.state.Now)}, nil
}

// applyEndHold ends a ticket or lingering seats at an administrator's request.
func (m *Machine) applyEndHold(t *tenant, p *license.EndHold) (*license.Ack, error) {
	_, actor, code := m.asker(t, &p.By, core.ActReleaseLease)
	if code != core.OK {
		return m.acked(code, ""), nil
	}
	var found []*hold
	if h := t.seats.holds[p.Number]; h != nil && !h.isTicket() {
		found = append(found, h)
	}
	for _, k := range t.keys.ByNumber { // two keys can choose the same intent
		if h := t.seats.tickets[ticketKey{k, p.Intent}]; h != nil && p.Number == 0 {
			found = append(found, h)
		}
	}
	for _, h := range found {
		m.removeHold(h, actor, &p.By)
	}
	return m.acked(core.OK, ""), nil
}

// removeHold ends a ticket or lingering seats against their user's will.
func (m *Machine) removeHold(h *hold, actor string, by *license.By) {
	action := actionLingerRelease
	if h.isTicket() {
		action = actionRemove
	}
	for _, part := range h.parts() {
		m.describeHold(action, part)
		m.entry.Actor, m.entry.Address = actor, by.Address
		m.recordAudit(h.tenant)
	}
	m.dropHold(h)
}

// giveUp ends a ticket that was not served. It is demand that found no seat, as a refusal is.
func (m *Machine) giveUp(action string, h *hold) {
	for _, part := range h.parts() {
		if lic := part.pool(part.Licenses[0]).lead; !h.inJob() || part.lacks() {
			m.countRefusal(lic, core.LicenseUnavailable)
			lic.usage.CountTurnedAway(h.User)
		}
		m.auditHold(action, part)
	}
	m.dropHold(h)
}
