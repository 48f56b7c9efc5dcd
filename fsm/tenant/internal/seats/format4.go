package seats

import (
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
)

// In format 4, a user who holds seats that a ticket waits for can take the seats that are kept for it, in order to finish.
// So that a user who always has some lease can't starve a ticket, only a pool's first few grants past that ticket make new holders.

const mostPasses = 8

func (t *Tenant) holdersPass() bool { return t.has(stepwiseJobs) && !t.has(strictOrder) }

// notePassing counts a new lease against its pool's first ticket. The pool is about to be settled, and so stored.
func (p *Pool) notePassing(l *Lease) {
	if p.index.keeping.Size == 0 || !p.tenant.holdersPass() {
		return
	}
	if first := p.index.keeping.At(0).head(); first != p.Passing.Ticket {
		p.Passing = stored.Passing{Ticket: first}
	}
	if p.Passing.Grants < mostPasses {
		p.Passing.Grants, p.Passing.LastLease = p.Passing.Grants+1, l.id
	}
}

// lastHolder returns the newest lease whose user counts as a holder of a pool that has tickets.
func (p *Pool) lastHolder() uint64 {
	if p.Passing.Grants < mostPasses || p.Passing.Ticket != p.index.keeping.At(0).head() {
		return p.tenant.LeaseSequence
	}
	return p.Passing.LastLease
}

// blocks returns the pools whose first ticket waits for seats of a user.
func (t *Tenant) blocks(user string) (pools []*Pool) {
	var seen []*Pool
	for n, l := 0, t.held[user]; l != nil && n < fewRemembered; n, l = n+1, l.older {
		if slices.Contains(seen, l.pool) || l.Borrowed() {
			continue
		}
		if first := l.pool.firstLacking(); first == nil || l.id <= l.pool.lastHolder() {
			seen = append(seen, l.pool)
			if first != nil && !first.fitsBesideHolders(l.pool) {
				pools = append(pools, l.pool)
			}
		}
	}
	return pools
}

// fitsBesideHolders reports whether a pool has room for what a ticket lacks once the leases after lastHolder have ended.
func (h *Hold) fitsBesideHolders(p *Pool) bool {
	room := p.Limit().CommitQty - p.taken().InUse() - p.index.unusedInAll()
	for _, part := range h.parts() {
		if part == h || part.Progress.Lacks && part.placeIn(p) != nil {
			room -= part.seatsIn(p)
		}
	}
	looked := 0
	for l := range p.tenant.LeasesAfter(p.lastHolder()) {
		looked++
		if room >= 0 || looked > mostShifted {
			break
		} else if l.pool == p {
			room += l.ownSeats()
		}
	}
	return room >= 0
}

// blockedBy returns the pools that a want's user blocks. If the want waits, it adds those that are blocked by users who wait in these.
func (t *Tenant) blockedBy(w *want) []*Pool {
	pools, seen := t.blocks(w.Sent), []string{w.Sent}
	for i := 0; i < len(pools) && w.ticket != nil; i++ {
		line := &pools[i].index.keeping
		for j := 0; j < min(line.Size, mostWoken) && len(seen) < mostMisses; j++ {
			if user := line.At(j).User; t.held[user] != nil && !slices.Contains(seen, user) {
				seen, pools = append(seen, user), append(pools, slices.DeleteFunc(t.blocks(user), func(p *Pool) bool { return slices.Contains(pools, p) })...)
			}
		}
	}
	return pools
}

// asHolder returns the position of a want after it has passed the jobs that wait for its limits, and the pools that it blocks. w may be nil.
func (p *Pool) asHolder(w *want, own position) (position, []*Pool) {
	if !p.tenant.holdersPass() {
		return own, nil
	}
	ix := p.index
	keeps := ix.keeping.Size > 0 && !p.full() || len(ix.awaited) > 0
	if w == nil || w.inTurn || !keeps {
		return own, nil
	}
	blocked := p.tenant.blockedBy(w)
	if blocked == nil || len(ix.awaited) == 0 {
		return own, blocked
	}
	for _, limit := range w.matchIn(p).Limits {
		if jobs := ix.awaited[limit]; jobs.Size > 0 && jobs.At(0).positionIn(p).compare(own) < 0 && jobs.At(0).yieldsTo(w, blocked) {
			own = jobs.At(0).jobPosition()
		}
	}
	return own, blocked
}

// yieldsTo reports whether a want goes before a ticket, because it blocks a pool that the ticket waits for. Only a job yields to one that doesn't wait.
func (h *Hold) yieldsTo(w *want, blocked []*Pool) bool {
	return len(blocked) > 0 && (h.inJob() || w.ticket != nil) && slices.ContainsFunc(h.parts(), func(part *Hold) bool {
		return (!h.inJob() || part.Progress.Lacks) && slices.ContainsFunc(blocked, func(p *Pool) bool { return part.placeIn(p) != nil })
	})
}

// serveHolders offers kept seats to holders who wait. Those far back in the queue are served when they ask again.
func (qu *queue) serveHolders(p *Pool) {
	for i := 1; i < min(mostWoken, p.index.keeping.Size) && qu.Budget > 0; i++ {
		if h := p.index.keeping.At(i); h.seatsIn(p) <= p.taken().Available(p.Limit()) {
			qu.serveHolder(h)
		}
	}
}

func (qu *queue) serveHolder(h *Hold) {
	qu.Budget -= quoteCost
	if h.tenant.blocks(h.User) != nil {
		qu.offerToJob(h.parts())
	}
}
