package tenant

import (
	"math"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// A job that waits holds no seat, and is offered all of them at once. It stands in the queues of all its products with one
// priority and number, so jobs come in the same order everywhere. Free seats are kept for it only while it is first in
// all of them. The first job of all always is, so none starves; until then others may use what it can't yet.

// mostJobsTried is for how many jobs of a queue one pass looks whether all of their seats are free. Those further
// back find out when they ask again.
const mostJobsTried = 16

// stalled is where the parts of a job are parked while another part is in none of its queues.
var stalled = tallyKey{rule: math.MaxUint32 - 1}

func (h *hold) inJob() bool { return h.Job.Parts > 0 }

// head returns the number of a job's first part, or else the hold's own.
func (h *hold) head() uint64 { return h.number - uint64(h.Job.Part) }

// parts returns the tracked parts of a job, or else the hold itself.
func (h *hold) parts() (parts []*hold) {
	if !h.inJob() {
		return []*hold{h}
	}
	for i := range uint64(h.Job.Parts) {
		if part := h.tenant().seats.holds[h.head()+i]; part != nil {
			parts = append(parts, part)
		}
	}
	return parts
}

// continueJob answers the checkout of a job that has a ticket.
func (m *Machine) continueJob(c *license.Checkout, ticket *hold) {
	if job := m.newJob(ticket.asker.key, c, ticket); !slices.ContainsFunc(job, m.refuseRecounting) && !m.claimAsJob(job) {
		m.waitAsJob(job)
	}
}

// claimAsJob grants a job the seats that it is offered, or that are free at its place in the queues.
func (m *Machine) claimAsJob(job []*attempt) bool {
	claims := make([]*attempt, len(job))
	for i, a := range job {
		claim, h := *a, a.ticket
		if claims[i] = &claim; !h.waits() {
			claim.pools = slices.DeleteFunc(slices.Clone(a.pools), func(p *pool) bool { return p != h.pool(h.License) })
		}
	}
	plan, lacking := m.plan(claims)
	if lacking == nil {
		m.seatJob(claims, plan)
	}
	return lacking == nil
}

// waitAsJob is wait for all parts of a job.
func (m *Machine) waitAsJob(job []*attempt) {
	queues, needs := make([][]uint32, len(job)), map[*pool]int64{}
	for i, a := range job {
		if a.earlier = nil; len(a.pools) == 1 && a.pools[0].lead.sharers(&a.want) == "" { // the pool must have enough for all of these
			a.beside = needs[a.pools[0]]
			needs[a.pools[0]] = a.seatsIn(a.pools[0])
		}
		queues[i], a.beside = m.worthWaitingFor(a), 0
		if len(queues[i]) == 0 {
			m.refuseWaiting(a)
			return
		}
	}
	for i, a := range job {
		m.renewTicket(a, queues[i])
	}
	if m.settleStirred(); !m.claimAsJob(job) {
		m.answerWithTicket(job[0])
	}
}

// asTicket returns the attempt of a job's part that waits, in the pools that can decide it now.
func (h *hold) asTicket() *attempt {
	a := &attempt{want: *h.want(), options: license.CheckoutOptions{Waits: true}, part: h.Job}
	for _, number := range h.Licenses {
		if p := h.pool(number); !p.Recounting {
			a.pools = append(a.pools, p)
		}
	}
	return a
}

// offerToJob offers a job all of its seats if they are free, and reports whether it did.
func (m *Machine) offerToJob(parts []*hold) bool {
	job := make([]*attempt, len(parts))
	for i, h := range parts {
		job[i] = h.asTicket()
	}
	m.effort -= len(job) * quoteCost
	plan, lacking := m.plan(job)
	if lacking != nil {
		return false
	}
	for i, h := range parts {
		m.offer(plan[i].pool, h, &plan[i].quote)
	}
	return true
}

// serveJob is a step of serve. It reports whether the job has got an offer, or is parked.
func (m *Machine) serveJob(p *pool, h *hold, kept *ahead) (changed bool) {
	parts := h.parts()
	if m.offerToJob(parts) {
		return true
	}
	for _, part := range parts {
		changed = m.parkPart(part) || changed
	}
	if h.leads(p) {
		for _, part := range parts {
			m.keepForPart(p, part, kept, true)
		}
	}
	return changed
}

// parkPart parks a part where it waits for a limit, and stalls its job if that is everywhere. It reports whether it did either.
func (m *Machine) parkPart(h *hold) (changed bool) {
	for _, p := range h.asTicket().pools {
		if at := h.positionIn(p); !h.placeIn(p).Parked {
			q := m.quote(p, h.want(), &ahead{behind: &at})
			changed = q.code != core.OK && m.park(p, h, &q) || changed
		}
	}
	if slices.ContainsFunc(h.Places, func(at queuePlace) bool { return !at.Parked }) {
		return changed
	}
	for _, part := range h.parts() {
		for i := range part.Places {
			if at := &part.Places[i]; !at.Parked {
				part.untrack()
				at.Parked, at.Rule, changed = true, stalled.rule, true
				m.keepHold(part)
				m.stir(part.pool(part.Licenses[i]))
			}
		}
	}
	return changed
}

// wakeJob unparks the parts of a job that were stalled for one that is back in a queue.
func (m *Machine) wakeJob(h *hold) {
	for _, part := range h.parts() {
		for i := range part.Places {
			if at := &part.Places[i]; at.Parked && at.Rule == stalled.rule {
				part.untrack()
				at.Parked, at.Rule = false, 0
				m.keepHold(part)
				m.stir(part.pool(part.Licenses[i]))
			}
		}
	}
}

// leads reports whether a job is first in a pool's queue, and each of its parts in one of its own.
func (h *hold) leads(p *pool) bool {
	first := func(p *pool) bool { return p.seating.ready.size > 0 && p.seating.ready.at(0).head() == h.head() }
	return first(p) && !slices.ContainsFunc(h.parts(), func(part *hold) bool {
		return !slices.ContainsFunc(part.Licenses, func(number uint32) bool { return first(part.pool(number)) })
	})
}

// keepForPart is keepFor for a part of a job that leads. If its seats are free, no more than those are kept.
func (m *Machine) keepForPart(p *pool, h *hold, kept *ahead, reclaims bool) {
	if at := h.placeIn(p); at == nil || at.Parked || !m.hasChance(p, h, kept) {
		return
	}
	w := h.want()
	q := m.quote(p, w, kept)
	if reclaims {
		m.requoteFromIdle(p, w, &q, kept)
	}
	if q.code != core.OK {
		m.keepFor(p, w, &q, kept)
		return
	}
	kept.stakes, kept.seats = joined(kept.stakes, q.stakes...), plus(kept.seats, core.Pool{Commit: q.commit, Overage: q.overage}, 1)
	for _, t := range p.seating.talliesFor(&q.fit, q.commit, q.overage) {
		if t.Reserved {
			kept.reserves, kept.seats.Commit = append(kept.reserves, t.Rule), kept.seats.Commit-t.Seats
		} else {
			setIn(&kept.room, tallyKey{t.Rule, t.Name}, kept.room[tallyKey{t.Rule, t.Name}]+t.Seats)
		}
	}
}

// lacks reports whether a part of a job that waits has fewer free seats than it wants, or that is true of no part.
func (h *hold) lacks() bool {
	short := func(h *hold) bool {
		return !slices.ContainsFunc(h.Licenses, func(number uint32) bool {
			p := h.pool(number)
			return p.limit.CommitQty-p.taken().Commit >= h.seatsIn(p)
		})
	}
	return short(h) || h.Job.Part == 0 && !slices.ContainsFunc(h.parts(), short)
}
