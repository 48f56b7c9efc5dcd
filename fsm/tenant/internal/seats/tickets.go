package seats

import (
	"cmp"
	"math"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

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
func (a *attempt) rank(p *Pool) int64 {
	switch {
	case !a.options.Waits:
		return math.MinInt64
	case a.part.Parts > 0:
		return a.priority
	case !p.Merged():
		p = a.pools[0]
	}
	return a.matchIn(p).Priority
}

// position returns where an attempt stands in a pool's queue. With an offer it stands last, since only the offered seats are its own.
func (a *attempt) position(p *Pool) position {
	switch h := a.ticket; {
	case h == nil:
		return position{a.rank(p), math.MaxUint64}
	case h.waits() && !h.inJob():
		return h.positionIn(p)
	case h.waits():
		return h.jobPosition()
	}
	return behindAll
}

// continueTicket answers the checkout of a ticket. h is nil if the ticket has ended.
func (e *Engine) continueTicket(r request, h *Hold) {
	switch {
	case h == nil:
		e.refuseEarlierTries(r)
		e.result = license.LeaseResult{Code: core.TicketExpired}
	case h.BodyHash != r.BodyHash, h.inJob() != IsJob(r.Checkout), h.inJob() && int(h.Job.Parts) != len(r.Options.With)+1:
		e.refuseCheckout(r, nil, core.IdempotencyKeyReused, core.LayerNone, "")
	case h.inJob():
		e.continueJob(r, h)
	default:
		a := e.newAttempt(r, h)
		if a.recounting() {
			e.refuseRecounting(r)
			return
		}
		granted := e.claim(a)
		if !granted {
			e.wait(a)
		}
	}
}

// claim grants the seats that are offered to a ticket, unless something has changed since that forbids it.
func (e *Engine) claim(a *attempt) bool {
	h := a.ticket
	if h.waits() || !slices.Contains(a.pools, h.pool(h.License)) {
		return false
	}
	p := h.pool(h.License)
	a = e.asOffered(a)
	q := e.Decider.quote(p, &a.want, e.queue.aheadOf(p, math.MinInt64))
	if q.code == core.OK {
		e.seat(p, a, &q)
	}
	return q.code == core.OK
}

// wait gives a checkout a ticket, or renews its ticket, in the queues in which waiting can help.
func (e *Engine) wait(a *attempt) {
	licenses := e.Decider.worthWaitingFor(a)
	if len(licenses) == 0 {
		e.refuseWaiting(a)
		return
	}
	e.queue.renewTicket(a, licenses)
	e.Pools.SettleDirty()
	if h := a.ticket; h.tenant.holdersPass() && h.waits() {
		e.queue.serveHolder(h)
	}
	granted := e.claim(a)
	if !granted {
		e.answerWithTicket(a)
	}
}

// refuseWaiting refuses an attempt for which waiting can't help, and ends its ticket.
func (e *Engine) refuseWaiting(a *attempt) {
	if a.ticket != nil {
		for _, h := range a.ticket.parts() {
			e.auditHold(actionLeave, h)
		}
		e.Ledger.dropHold(a.ticket)
	}
	e.refuseAttempt(a)
}

// renewTicket lets an attempt wait in the queues of some licenses' pools, with a new ticket unless it has one.
func (qu *queue) renewTicket(a *attempt, licenses []uint32) {
	h := a.ticket
	if h == nil {
		h = qu.ledger.newHold(a.checkout.tenant, a.Requester)
		h.Count, h.AllowOverage, h.Priority, h.Licenses, h.Job = a.count, a.checkout.AllowOverage, a.rank(a.pools[0]), licenses, a.part
		h.Intent, h.BodyHash, a.ticket = a.checkout.Intent, a.checkout.BodyHash, h
		if a.replaced != nil {
			h.Replaces = a.replaced.id
		}
		qu.auditHold(actionJoin, h)
	}
	priority := h.Priority
	if h.inJob() {
		priority = a.priority
	}
	h.requester, h.User, h.Person, h.Hostname, h.Project, h.Version, h.Products = a.Requester, a.Sent, a.OtherPerson(), a.SentHost, a.SentProject, a.Version, a.Products
	h.UntilMillis = qu.Now + ticketLife
	qu.requeue(h, licenses, priority)
}

func (e *Engine) answerWithTicket(a *attempt) {
	e.refuseEarlierTries(a.checkout)
	ticket := e.Decider.PublicTicket(a.ticket)
	e.result = license.LeaseResult{Ticket: &ticket}
}

// requeue lets a ticket wait in the queues of some licenses' pools, without an offer.
func (qu *queue) requeue(h *Hold, licenses []uint32, priority int64) {
	before, places := h.Licenses, h.Places
	same := h.isInLine() && priority == h.Priority && slices.Equal(before, licenses)
	qu.ledger.changeHold(h, func() {
		if !h.waits() {
			qu.ledger.freeRoom(h.pool(h.License), h.RuleUses, h.Generation)
		}
		h.Licenses, h.License, h.Commit, h.Overage, h.Paid, h.RuleUses, h.Allocations, h.Generation, h.Places = licenses, 0, 0, 0, 0, nil, nil, 0, nil
		h.Priority, h.Units = priority, 0
		if qu.Pooling {
			h.leaveRepeated()
			h.takePlaces(before, places)
		}
	})
	for _, number := range slices.Concat(h.Licenses, before) {
		if p := h.pool(number); !same || p.index.ready.At(0) == h { // the first ticket triggers a pass, since time alone may have freed seats
			qu.ledger.markDirty(p)
		}
	}
}

// isInLine reports whether a ticket waits in all of its queues, and is parked in none.
func (h *Hold) isInLine() bool {
	return h.tracked && h.waits() && !slices.ContainsFunc(h.Places, func(at stored.QueuePlace) bool { return at.Parked })
}

// worthWaitingFor returns the numbers of the pools that may serve a checkout later. If there are none, a.quote holds the refusal.
func (d Decider) worthWaitingFor(a *attempt) (licenses []uint32) {
	for _, p := range a.pools {
		q := d.quote(p, &a.want, &ahead{allCommit: true, allOverage: true})
		switch {
		case q.code != core.OK && !noSeat(q.code):
		case q.code != core.OK && !d.withinReach(p, &a.want, &q, 0):
			if !q.limited() && !p.ByReservation(q.code, q.detail) {
				q = q.refused(core.LicenseUnavailable, core.WhyNeverEnough.Text())
			} else if !q.limited() {
				q.code = core.LicenseUnavailable
			}
		case a.ticket == nil && p.index.waiting.Size >= core.MaxWaiting:
			q = q.refused(core.LicenseUnavailable, core.WhyQueueFull.Text())
		default:
			licenses = append(licenses, p.Number())
			continue
		}
		if a.by != nil && p == PoolOf(a.by) {
			a.quote = q
		}
	}
	return licenses
}

// LeaveQueue ends a ticket at its caller's request.
func (e *Engine) LeaveQueue(t *Tenant, p *license.LeaveQueue) (*license.LeaseResult, error) {
	k, layer, code := t.Keys.Admit(&p.Caller, core.ScopeCheckout, e.Now, e.Format)
	ticket := ticketKey{key: k}
	copy(ticket.intent[:], p.Intent)
	if h := t.seats.tickets[ticket]; h != nil && code == core.OK {
		e.Ledger.giveUp(actionLeave, h)
	}
	return &license.LeaseResult{Code: code, Layer: layer, Detail: k.Refusal(code, &p.Caller, e.Now)}, nil
}

// RemoveHold ends a ticket or lingering seats against their user's will.
func (lg *Ledger) RemoveHold(h *Hold, actor string, by *license.By) {
	action := actionLingerRelease
	if h.IsTicket() {
		action = actionRemove
		if lg.Has(removalLasts) {
			h.requester.Key.NoteRemoval(h.parts()[0].Intent, lg.Now)
			lg.Host.TouchKey(h.requester.Key)
		}
	}
	for _, part := range h.parts() {
		lg.describeHold(action, part)
		lg.entry.Actor, lg.entry.Address = actor, by.Address
		lg.recordAudit(h.tenant)
	}
	lg.dropHold(h)
}

// giveUp ends a ticket that was not served. Like a refusal, it counts as unmet demand.
func (lg *Ledger) giveUp(action string, h *Hold) {
	for _, part := range h.parts() {
		if lic := part.pool(part.Licenses[0]).Lead(); !h.inJob() || part.lacks() {
			lg.countRefusal(lic, core.LicenseUnavailable)
			lic.Usage.CountTurnedAway(cmp.Or(h.Person, h.User))
		}
		lg.auditHold(action, part)
	}
	lg.dropHold(h)
}

// EndHold ends the ticket or the lingering seats that an administrator names.
func (lg *Ledger) EndHold(t *Tenant, p *license.EndHold, actor string) {
	var found []*Hold
	if h := t.seats.holds[p.Number]; h != nil && !h.IsTicket() {
		found = append(found, h)
	}
	for _, k := range t.Keys.ByNumber { // two keys can choose the same intent
		if h := t.seats.tickets[ticketKey{k, p.Intent}]; h != nil && p.Number == 0 {
			found = append(found, h)
		}
	}
	for _, h := range found {
		lg.RemoveHold(h, actor, &p.By)
	}
}

// asOffered returns an attempt for the products that its ticket had when it got its offer. A renewal may have added an earlier one since.
func (e *Engine) asOffered(a *attempt) *attempt {
	claim := *a
	if e.Has(firmOffers) {
		who := *a.Requester
		who.Products, claim.Requester, claim.matched = a.ticket.Products, &who, nil
	}
	return &claim
}
