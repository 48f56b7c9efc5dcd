package seats

import (
	"math"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/rules"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/supply"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// A waiting job holds no seats, and is offered all of them at once. It has the same priority and number in the queues of all its products, so jobs are in
// the same order everywhere. Room is kept for it under every limit that it has waited for. For free seats, see queue_keep.go.

// mostJobsTried bounds the jobs that one pass through a queue tries in vain. Jobs further back are tried when they ask again.
const mostJobsTried = 16

// stalled is where the parts of a job are parked while another part is in none of its queues.
var stalled = rules.Limit{Rule: math.MaxUint32 - 1}

func (h *Hold) inJob() bool { return h.Job.Parts > 0 }

// head returns the number of a job's first part, or else the hold's own.
func (h *Hold) head() uint64 { return h.number - uint64(h.Job.Part) }

// parts returns the tracked parts of a job, or else the hold itself.
func (h *Hold) parts() []*Hold {
	if !h.inJob() {
		return []*Hold{h}
	}
	holds, parts := h.tenant.seats.holds, make([]*Hold, 0, h.Job.Parts)
	for i := range uint64(h.Job.Parts) {
		if part := holds[h.head()+i]; part != nil {
			parts = append(parts, part)
		}
	}
	return parts
}

// continueJob answers the checkout of a job that has a ticket.
func (e *Engine) continueJob(r request, ticket *Hold) {
	job := e.newJob(r, ticket)
	if slices.ContainsFunc(job, (*attempt).recounting) {
		e.refuseRecounting(r)
		return
	}
	granted := e.claimAsJob(job)
	if !granted {
		e.waitAsJob(job)
	}
}

// claimAsJob grants a job the seats that it is offered, or that are free at its place in the queues.
func (e *Engine) claimAsJob(job []*attempt) bool {
	claims := make([]*attempt, len(job))
	for i, a := range job {
		claim, h := *a, a.ticket
		claims[i] = &claim
		if !h.waits() {
			claim = *e.asOffered(a)
			claim.pools = slices.DeleteFunc(slices.Clone(a.pools), func(p *Pool) bool { return p != h.pool(h.License) })
		}
	}
	plan, lacking := e.queue.plan(claims)
	if lacking == nil {
		e.seatJob(claims, plan)
	}
	return lacking == nil
}

// waitAsJob is wait for all parts of a job.
func (e *Engine) waitAsJob(job []*attempt) {
	queues := make([][]uint32, len(job))
	for i, a := range job {
		a.earlier = nil
		queues[i] = e.Decider.worthWaitingFor(a)
		if len(queues[i]) == 0 {
			e.refuseWaiting(a)
			return
		}
		if !e.Decider.fitTogether(job[:i+1], queues) || e.Has(jobsMustFit) && !e.Decider.fitSomehow(job[:i+1], queues, 0, new(mostChoices)) {
			a.quote = quote{code: core.LicenseUnavailable, detail: core.WhyNeverEnough.Text()}
			e.refuseWaiting(a)
			return
		}
	}
	for i, a := range job {
		e.queue.renewTicket(a, queues[i])
	}
	e.Pools.SettleDirty()
	if h := job[0].ticket; e.Has(stepwiseJobs) && h.waits() {
		e.queue.reviewJob(h)
		e.Pools.SettleDirty()
	}
	granted := e.claimAsJob(job)
	if !granted {
		e.answerWithTicket(job[0])
	}
}

// mostChoices bounds the choices of pools that fitSomehow tries. A job with more is assumed to fit.
const mostChoices = 64

// fitSomehow reports whether the parts from the given one on can choose pools so that all fit together.
func (d Decider) fitSomehow(parts []*attempt, queues [][]uint32, from int, tries *int) bool {
	if from == len(parts) || *tries <= 0 {
		return true
	}
	choices := queues[from]
	defer func() { queues[from] = choices }()
	return slices.ContainsFunc(choices, func(number uint32) bool {
		queues[from], *tries = []uint32{number}, *tries-1
		return d.fitTogether(parts[:from+1], queues) && d.fitSomehow(parts, queues, from+1, tries)
	})
}

// fitTogether reports whether the last part's pool can ever serve all parts that have no other pool. It is true if the last part has several.
func (d Decider) fitTogether(parts []*attempt, queues [][]uint32) bool {
	last, only := parts[len(parts)-1], queues[len(parts)-1]
	p := PoolOf(last.checkout.tenant.License(only[0]))
	if len(only) > 1 {
		return true
	}
	all, q := want{Requester: rules.NewRequester(last.Key, "", "", "", ""), overage: last.overage}, quote{licenses: p.InForce()}
	shares := slices.ContainsFunc(p.InForce(), func(l *supply.License) bool { return sharersUnder(l, &last.want) != "" })
	var usable []*supply.License
	for i, a := range parts {
		if slices.Equal(queues[i], only) && !shares {
			its, _, _ := d.serving(p, &a.want)
			all.count, usable = all.count+a.seatsIn(p), append(usable, its...)
			q.match.Reserves = append(q.match.Reserves, a.matchIn(p).Reserves...)
		}
	}
	if d.Has(jobsMustFit) {
		q.licenses = slices.DeleteFunc(slices.Clone(q.licenses), func(l *supply.License) bool { return !slices.Contains(usable, l) })
	}
	slices.Sort(q.match.Reserves)
	q.match.Reserves, q.match.Limits = slices.Compact(q.match.Reserves), slices.DeleteFunc(slices.Clone(last.matchIn(p).Limits), rules.Limit.OfComponent)
	return all.count <= last.seatsIn(p) || d.withinReach(p, &all, &q, 0)
}

// asTicket returns the attempt of a job's part that waits, in the pools that can decide it now.
func (h *Hold) asTicket() *attempt {
	a := &attempt{want: *h.want(), options: license.CheckoutOptions{Waits: true}, part: h.Job}
	for _, number := range h.Licenses {
		if p := h.pool(number); !p.Recounting {
			a.pools = append(a.pools, p)
		}
	}
	return a
}

// offerToJob offers a job all of its seats if they are free, and reports whether it did.
func (qu *queue) offerToJob(parts []*Hold) bool {
	plan, lacking := qu.plan(qu.attemptsOf(parts, false))
	if lacking != nil {
		return false
	}
	for i, h := range parts {
		qu.offer(plan[i].pool, h, &plan[i].quote)
		qu.Budget -= 2 * ChangeCost
	}
	return true
}

// parkPart parks a part in each pool where it waits for a limit, and stalls its job if it is parked in all. It reports whether it did either.
func (qu *queue) parkPart(h *Hold) (changed bool) {
	for _, p := range h.asTicket().pools {
		if at := h.jobPosition(); !h.placeIn(p).Parked { // at the job's position, its other parts are not ahead of it
			qu.Budget -= 2*quoteCost + p.ruleCost()
			w, kept := h.want(), &ahead{behind: &at}
			q := qu.decider.quote(p, w, kept)
			if q.limited() && h.leads(p) {
				qu.requoteFromIdle(p, w, &q, kept)
			}
			changed = q.code != core.OK && qu.park(p, h, &q) || changed
		}
	}
	if slices.ContainsFunc(h.Places, func(at stored.QueuePlace) bool { return !at.Parked }) {
		return changed
	}
	for _, part := range h.parts() {
		for i := range part.Places {
			if at := &part.Places[i]; !at.Parked {
				qu.ledger.changeHold(part, func() { at.Parked, at.Rule, changed = true, stalled.Rule, true })
				qu.Budget -= ChangeCost
				qu.ledger.markDirty(part.pool(part.Licenses[i]))
			}
		}
	}
	return changed
}

// keptForJob returns the room under a limit that is kept for the first job that has waited for it, if that job is before a
// position. Two limits might otherwise never have room at once.
func (p *Pool) keptForJob(limit rules.Limit, behind *position) (seats int64) {
	parts := p.index.awaited[limit]
	for h := range parts.All() {
		if behind == nil || h.head() != parts.At(0).head() || h.positionIn(p).compare(*behind) >= 0 {
			break
		}
		seats += h.needUnder(p, limit)
	}
	return seats
}

// wakeJob unparks the parts of a job that were stalled for one that is back in a queue.
func (qu *queue) wakeJob(h *Hold) {
	for _, part := range h.parts() {
		for i := range part.Places {
			if at := &part.Places[i]; at.Parked && at.Rule == stalled.Rule {
				qu.ledger.changeHold(part, func() { at.Parked, at.Rule = false, 0 })
				qu.Budget -= ChangeCost
				qu.ledger.markDirty(part.pool(part.Licenses[i]))
			}
		}
	}
}

// markPoolsOfJob marks dirty the pools that may keep seats for a job, since one of its parts may no longer be worth waiting for.
func (qu *queue) markPoolsOfJob(h *Hold) {
	if !h.inJob() {
		return
	}
	for _, part := range h.parts() {
		for _, number := range part.Licenses {
			if p := part.pool(number); h.isFirstIn(p) || part.keeps() {
				qu.ledger.markDirty(p)
			}
		}
	}
	qu.Budget -= int(h.Job.Parts)
}

// keep keeps the seats of a quote.
func (a *ahead) keep(p *Pool, q *quote) {
	a.allocations, a.seats = stored.Joined(a.allocations, q.allocations...), plus(a.seats, core.Pool{Commit: q.commit, Overage: q.overage}, 1)
	for _, t := range p.index.ruleUsesFor(&q.match, q.commit, q.overage) {
		switch {
		case t.Reserved && slices.Contains(a.reserves, t.Rule) && p.tenant.has(reservedKeptOnce): // that is kept already, so the quote has open seats
		case t.Reserved:
			a.reserves, a.seats.Commit = append(a.reserves, t.Rule), a.seats.Commit-t.Seats
		default:
			container.Set(&a.room, rules.Limit{Rule: t.Rule, Name: t.Name}, a.room[rules.Limit{Rule: t.Rule, Name: t.Name}]+t.Seats)
		}
	}
}

// lacks reports whether a part of a waiting job has too few free committed seats. If no part has too few, it is true for the first.
func (h *Hold) lacks() bool {
	if h.tenant.has(stepwiseJobs) {
		return h.Progress.Lacks
	}
	short := func(h *Hold) bool {
		return !slices.ContainsFunc(h.Licenses, func(number uint32) bool {
			p := h.pool(number)
			return p.Limit().CommitQty-p.taken().Commit >= h.seatsIn(p)
		})
	}
	return short(h) || h.Job.Part == 0 && !slices.ContainsFunc(h.parts(), short)
}

// jobPosition returns the position of a ticket's first part, at which none of its parts is ahead of it.
func (h *Hold) jobPosition() position { return position{h.Priority, h.head()} }

// attemptsOf returns the attempts of a waiting job. With preview, deciding them changes nothing.
func (qu *queue) attemptsOf(parts []*Hold, preview bool) []*attempt {
	job := make([]*attempt, len(parts))
	for i, h := range parts {
		job[i] = h.asTicket()
		job[i].preview = preview
		for _, p := range job[i].pools {
			ahead := p.index.keeping.Size
			if qu.Has(boundedQueue) {
				ahead = 4 * min(ahead, mostWoken)
			}
			qu.Budget -= 4*quoteCost + ahead
		}
	}
	return job
}
