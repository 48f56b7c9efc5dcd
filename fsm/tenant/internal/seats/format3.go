package seats

import (
	"slices"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// isRoughPreview reports whether a request is a preview of format 3. Such a preview ignores people who have left and fallbacks within
// one pool, and does not report that a pool is too small.
func (d Decider) isRoughPreview(preview bool) bool { return preview && !d.Has(exactPreview) }

// awaitsUnifying reports whether a pool of format 3 has to be converted before it is used. One that is past a boundary is converted as it crosses that.
func (p *Pool) awaitsUnifying(now int64) bool {
	if p.Unified || !p.Merged() || p.Boundary <= now {
		return false
	}
	return p.tenant.spansPools() || p.tenant.has(stepwiseJobs) && p.hasTickets()
}

// In format 3, all the seats that a job needs are kept for it while it is first in all of its queues, and otherwise none.

// serveLeadingJob is a step of serve. It reports whether the job has got an offer, or is parked.
func (qu *queue) serveLeadingJob(p *Pool, h *Hold, kept *ahead) (changed bool) {
	parts := h.parts()
	hopeless := slices.ContainsFunc(parts, func(part *Hold) bool {
		return !slices.ContainsFunc(part.Licenses, func(number uint32) bool {
			its := part.pool(number)
			return !its.Recounting && qu.decider.hasChance(its, part, &ahead{})
		})
	})
	if hopeless && p.index.ready.At(0) != h { // true of most jobs in a long queue
		return false
	}
	offered := !hopeless && qu.offerToJob(parts)
	if offered {
		return true
	}
	for _, part := range parts {
		changed = qu.parkPart(part) || changed
	}
	if !h.leads(p) {
		return changed
	}
	for _, part := range fewestPoolsFirst(parts) {
		idle := p.index.idle.Size
		qu.keepForPart(p, part, kept, true)
		if p.index.idle.Size < idle { // the reclaimed seats may be all that the job lacked
			offered = qu.offerToJob(parts)
		}
		if offered {
			*kept = ahead{behind: kept.behind}
			return true
		}
	}
	return changed
}

func (h *Hold) isFirstIn(p *Pool) bool {
	return p.index.ready.Size > 0 && p.index.ready.At(0).head() == h.head()
}

// leads reports whether a job is first in a pool's queue, and each of its parts is first in at least one queue.
func (h *Hold) leads(p *Pool) bool {
	return !p.tenant.has(stepwiseJobs) && h.isFirstIn(p) && !slices.ContainsFunc(h.parts(), func(part *Hold) bool {
		return !slices.ContainsFunc(part.Licenses, func(number uint32) bool { return h.isFirstIn(part.pool(number)) })
	})
}

// fewestPoolsFirst returns parts in the order in which planPools gives them seats.
func fewestPoolsFirst(parts []*Hold) []*Hold {
	return slices.SortedStableFunc(slices.Values(parts), func(a, b *Hold) int { return len(a.Licenses) - len(b.Licenses) })
}

// leadingParts returns the parts of the job that leads in a pool, if one does.
func (p *Pool) leadingParts() []*Hold {
	if ready := &p.index.ready; ready.Size > 0 && ready.At(0).inJob() && ready.At(0).leads(p) {
		return fewestPoolsFirst(ready.At(0).parts())
	}
	return nil
}

// keepForPart is keepFor for a part of a job that leads. If its seats are free, no more than those are kept.
func (qu *queue) keepForPart(p *Pool, h *Hold, kept *ahead, reclaims bool) {
	if at := h.placeIn(p); at == nil || at.Parked || !qu.decider.hasChance(p, h, kept) || qu.decider.keptElsewhere(p, h) {
		return
	}
	w := h.want()
	q := qu.decider.quote(p, w, kept)
	if reclaims {
		qu.requoteFromIdle(p, w, &q, kept)
	}
	if q.code != core.OK {
		qu.decider.keepFor(p, w, &q, kept)
		return
	}
	kept.keep(p, &q)
}

// keptElsewhere reports whether a part leaves p to the rest of its job, because a pool in which no other part waits has seats for it.
func (d Decider) keptElsewhere(p *Pool, h *Hold) bool {
	alone := func(p *Pool) bool {
		return !slices.ContainsFunc(h.parts(), func(part *Hold) bool { return part != h && part.placeIn(p) != nil })
	}
	return len(h.Licenses) > 1 && !alone(p) && slices.ContainsFunc(h.asTicket().pools, func(other *Pool) bool {
		return h.leads(other) && alone(other) && d.quote(other, h.want(), &ahead{}).code == core.OK
	})
}
