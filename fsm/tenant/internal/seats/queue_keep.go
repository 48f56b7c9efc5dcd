package seats

import (
	"cmp"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/rules"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// A job waits for one product at a time: of those that it lacks, the one of which it wants the fewest seats. For that product it stands in line
// like any ticket. Seats that it has waited for stay kept while it is first in line for the next product. Nothing else is kept for it.
//
// The foremost job is first in every line and never gives up what it has found, so it can't starve.
// A program that holds seats and waits for more can block itself: the queue can't tell its next step from its user's next run.

// keeps reports whether seats are kept for a part of a job.
func (h *Hold) keeps() bool { return h.Progress != stored.Progress{} }

// keepForTicket keeps seats for a ticket that has a chance. If its seats are free, no more than those are kept.
func (d Decider) keepForTicket(p *Pool, h *Hold, kept *ahead) {
	if h.inJob() && !h.Progress.Lacks && h.Progress.Found != p.Number() {
		return
	}
	w := h.want()
	exact := h.inJob() || d.Has(exactKeeping) && kept.servable < mostJobsTried
	if q := d.quote(p, w, kept); q.code == core.OK && exact {
		kept.servable++
		kept.keep(p, &q)
	} else {
		d.keepFor(p, w, &q, kept)
	}
}

// committed returns how many free committed seats of a pool are kept, other than reserved ones.
func (a *ahead) committed(p *Pool) int64 {
	free := func(kept *ahead) int64 {
		taken, e := p.open(p.InForce(), &rules.Match{}, nil, kept)
		return max(0, e.CommitQty-taken.Commit)
	}
	if p.index.keeping.Size == 0 {
		return 0
	}
	return free(&ahead{}) - free(a)
}

// serveJob is a step of serve. It reports whether the job has got an offer, or is parked.
func (qu *queue) serveJob(p *Pool, h *Hold, kept *ahead) (left bool) {
	if !qu.Has(stepwiseJobs) {
		return qu.serveLeadingJob(p, h, kept)
	}
	here := func(part *Hold) bool {
		return part.keeps() && part.placeIn(p) != nil && !part.placeIn(p).Parked && qu.decider.hasChance(p, part, kept)
	}
	if kept.jobs < mostJobsTried && slices.ContainsFunc(h.parts(), here) {
		left = qu.reviewJob(h)
		if !left {
			kept.jobs++
		}
	}
	for _, part := range h.parts() {
		if here(part) {
			qu.decider.keepForTicket(p, part, kept)
		}
	}
	return left
}

// serveFirstJobs reviews the first jobs of a queue for which other pools have seats. This pool may have gained or lost what else they need.
func (qu *queue) serveFirstJobs(p *Pool) {
	hopeless := func(part *Hold) bool {
		return part.Progress.Lacks && part.placeIn(p) != nil || part.lacksInFullPools()
	}
	for i := 0; i < min(mostJobsTried, p.index.ready.Size) && qu.Budget > 0; i++ {
		if h := p.index.ready.At(i); h.inJob() && !slices.ContainsFunc(h.parts(), hopeless) {
			qu.reviewJob(h)
		}
	}
}

// reviewJob offers a job its seats or parks a part of it, and reports whether it did. Otherwise it notes what the job lacks.
func (qu *queue) reviewJob(h *Hold) (left bool) {
	parts := h.parts()
	if !h.canBeDecided() {
		return false // it is reviewed when its pools have recounted
	}
	offered := qu.offerInTurn(h)
	if !offered {
		reclaimed := qu.reclaimForJob(parts)
		if reclaimed {
			offered = qu.offerInTurn(h)
		}
	}
	if offered {
		return true
	}
	for _, part := range parts {
		left = qu.parkPart(part) || left
	}
	slices.SortStableFunc(parts, func(a, b *Hold) int { return cmp.Compare(a.Count, b.Count) })
	for i, now := range qu.progressOf(qu.attemptsOf(parts, true)) {
		part := parts[i]
		if now != part.Progress {
			qu.ledger.changeHold(part, func() { part.Progress = now })
			qu.Budget -= ChangeCost
			for _, number := range part.Licenses {
				qu.ledger.markDirty(part.pool(number))
			}
		}
	}
	return left
}

// offerInTurn is offerToJob, unless earlier jobs take the seats.
func (qu *queue) offerInTurn(h *Hold) bool {
	if qu.Has(strictOrder) {
		if _, lacking := qu.planPools(qu.attemptsOf(h.parts(), false)); lacking != nil {
			return false
		}
		qu.serveJobsBefore(h)
	}
	return qu.offerToJob(h.parts())
}

// serveJobsBefore offers seats to the first jobs that are ahead of a job in its queues, if they can start. Only some of their seats
// are kept for them, and the pool that they wait for may not have been settled yet.
func (qu *queue) serveJobsBefore(h *Hold) {
	var earlier []*Hold
	for _, part := range h.parts() {
		for _, p := range part.asTicket().pools {
			for i := range min(mostJobsTried, p.index.ready.Size) {
				if other := p.index.ready.At(i); other.inJob() && other.jobPosition().compare(h.jobPosition()) < 0 {
					earlier = append(earlier, other.parts()[0])
				}
			}
		}
	}
	slices.SortFunc(earlier, func(a, b *Hold) int { return a.jobPosition().compare(b.jobPosition()) })
	earlier = slices.Compact(earlier)
	for _, other := range earlier[:min(mostJobsTried, len(earlier))] {
		hopeless := other.requester.Key.Ended(qu.Now) || slices.ContainsFunc(other.parts(), (*Hold).lacksInFullPools)
		if !hopeless && other.canBeDecided() {
			qu.offerToJob(other.parts())
		}
	}
}

// canBeDecided reports whether all parts of a job wait, and none of their pools is recounting.
func (h *Hold) canBeDecided() bool {
	return !slices.ContainsFunc(h.parts(), func(part *Hold) bool { return !part.waits() || len(part.asTicket().pools) < len(part.Licenses) })
}

// lacksInFullPools reports whether a job waits for this part, and none of its pools has a seat.
func (h *Hold) lacksInFullPools() bool {
	return h.Progress.Lacks && !slices.ContainsFunc(h.Licenses, func(number uint32) bool { return !h.pool(number).full() })
}

// progressOf decides the parts of a job in order, up to the first that lacks seats and has never found them.
// The result depends on earlier tickets alone, so reviews come to an end.
func (qu *queue) progressOf(job []*attempt) []stored.Progress {
	all, first := make([]stored.Progress, len(job)), true
	var served []*attempt
	var placed []placing
	for i, a := range job {
		a.part.Part, a.inTurn = uint8(len(served)), true
		qu.Budget -= i * quoteCost
		if plan, lacking := qu.planPools(append(served, a)); lacking == nil {
			served, placed = append(served, a), plan
			if a.ticket.keeps() {
				all[i].Found = plan[a.part.Part].pool.Number()
			}
			continue
		}
		a.earlier = nil
		all[i], first = stored.Progress{Lacks: true, Found: a.ticket.Progress.Found}, qu.decider.firstInLine(a)
		for j, earlier := range job[:i] { // if they compete for a pool, seats for either may help
			if first && slices.Contains(served, earlier) && slices.Contains(a.pools, placed[earlier.part.Part].pool) {
				all[j] = stored.Progress{Lacks: true}
			}
		}
		if all[i].Found == 0 || !first {
			break
		}
	}
	for i := 0; i < len(all) && !first; i++ {
		all[i].Found = 0
	}
	return all
}

// firstInLine reports whether a part would get the next seats that come free in one of its pools, and they can be enough.
func (d Decider) firstInLine(a *attempt) bool {
	return slices.ContainsFunc(a.pools, func(p *Pool) bool {
		if h := p.firstLacking(); h != nil && h.positionIn(p).compare(a.position(p)) < 0 {
			return false
		}
		kept := &ahead{}
		q := d.quote(p, &a.want, kept)
		d.keepFor(p, &a.want, &q, kept)
		return kept.allCommit || kept.commitOf != nil
	})
}

// firstLacking returns the first ticket that waits because the pool has too few seats, or nil.
func (p *Pool) firstLacking() *Hold {
	if p.index != nil {
		for h := range p.index.keeping.All() {
			if !h.inJob() || h.Progress.Lacks {
				return h
			}
		}
	}
	return nil
}
