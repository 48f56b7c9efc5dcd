package seats

import (
	"math"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/supply"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// A queue is served by priority, and then by arrival. The free seats that a ticket can use are kept for it until it has enough.

// aheadOf returns which free seats are kept for the tickets of a priority or a higher one.
func (qu *queue) aheadOf(p *Pool, priority int64) *ahead {
	return qu.aheadOfPosition(p, position{priority, math.MaxUint64}, nil)
}

// aheadOfPosition returns which free seats are kept for the tickets before a position. w is who stands there, or nil.
// It matters only where holders pass (format4.go).
func (qu *queue) aheadOfPosition(p *Pool, own position, w *want) *ahead {
	var at position
	kept := &ahead{behind: &at}
	own, blocked := p.asHolder(w, own)
	for _, h := range p.leadingParts() {
		at = h.positionIn(p)
		if at.compare(own) < 0 {
			qu.keepForPart(p, h, kept, false)
		}
	}
	looked := 0
	for h := range p.index.keeping.All() {
		looked++
		at = h.positionIn(p)
		if at.compare(own) >= 0 || p.exhausted(kept) || qu.tooFarBack(p, looked, kept) {
			break
		}
		if !qu.decider.hasChance(p, h, kept) {
			continue
		}
		if h.yieldsTo(w, blocked) && (h.inJob() || qu.decider.quote(p, h.want(), kept).code != core.OK) {
			return qu.aheadOfPosition(p, position{at.priority, h.head()}, nil)
		}
		qu.decider.keepForTicket(p, h, kept)
	}
	at = own
	return kept
}

// tooFarBack reports whether a pass through a queue has looked at so many tickets that it leaves out the next, for which no committed
// seat is left. Such a ticket is tried when it asks again.
func (qu *queue) tooFarBack(p *Pool, looked int, kept *ahead) bool {
	noneLeft := looked > mostWoken && (kept.allCommit || p.full())
	return noneLeft && qu.Has(boundedQueue)
}

// exhausted reports whether no seat of a pool is left that any further ticket could have.
func (p *Pool) exhausted(kept *ahead) bool {
	ix := p.index
	if len(ix.lingering)+len(ix.shares) > 0 {
		return false
	}
	noCommitted := kept.allCommit && !p.hasReservedFree()
	noOverage := kept.allOverage || ix.willing == 0 || p.Limit().MaxOverage == 0
	return p.full() || noCommitted && noOverage
}

// full reports whether a pool has neither free seats nor idle ones.
func (p *Pool) full() bool {
	return p.Merged() && p.index.idle.Size == 0 && p.taken().Available(p.Limit()) == 0
}

func (p *Pool) hasReservedFree() bool {
	return p.index.unusedInAll() > 0 && p.taken().Commit < p.Limit().CommitQty
}

// hasChance reports whether a ticket could have any free seat of a pool. This cheap check avoids a quote for most tickets of a long queue.
func (d Decider) hasChance(p *Pool, h *Hold, kept *ahead) bool {
	ix, w := p.index, h.want()
	switch {
	case h.requester.Key.Ended(d.Now):
		return false
	case len(ix.lingering) > 0 && ix.lingering[h.requester.Person] != nil, len(ix.shares) > 0 && p.mayShare(w):
		return true
	case p.full(), kept.waitsForExcess(p, w):
		return false
	case !kept.allCommit && !d.allKept(p, w, kept.commitOf),
		w.overage && !kept.allOverage && d.mayHaveOverage(p, p.InForce(), w, 1) && !d.allKept(p, w, kept.overageOf):
		return true
	case !p.hasReservedFree():
		return false
	}
	var reserves []uint32
	if at := h.placeIn(p); at != nil {
		reserves = at.Reserves
	} else {
		reserves = w.matchIn(p).Reserves
	}
	return kept.leavesReserved(p, reserves)
}

// allKept reports whether every license that can serve a want is in kept.
func (d Decider) allKept(p *Pool, w *want, kept []*supply.License) bool {
	if len(kept) == 0 {
		return false
	}
	licenses, _, _ := d.serving(p, w)
	return !slices.ContainsFunc(licenses, func(l *supply.License) bool { return !slices.Contains(kept, l) })
}

// keepFor keeps for a ticket what it waits for: room under a limit, or the free seats that it can use. Nothing is kept
// while it depends on seats that linger for hours.
func (d Decider) keepFor(p *Pool, w *want, q *quote, kept *ahead) {
	gone := int64(0)
	if int64(p.LingerSeconds()) > int64(core.MaxWait.Seconds()) {
		gone = p.index.lingered
		for _, own := range p.index.lingering[w.Person] {
			gone -= own.Commit
		}
	}
	if len(q.licenses) == 0 || !d.withinReach(p, w, q, gone) {
		return
	}
	if q.behindExcess != "" {
		container.Set(&kept.behindExcess, q.behindExcess, true)
		return
	}
	if q.limited() {
		if !kept.allCommit {
			container.Set(&kept.room, q.over, kept.room[q.over]+p.index.need(&q.match, q.over, w.seatsIn(p)))
		}
		return
	}
	keep := func(all *bool, some *[]*supply.License) {
		for _, l := range q.licenses {
			if !*all && !slices.Contains(*some, l) {
				*some = append(*some, l)
			}
		}
		if len(*some) == len(p.InForce()) {
			*all, *some = true, nil
		}
	}
	keep(&kept.allCommit, &kept.commitOf)
	if d.mayHaveOverage(p, q.licenses, w, 1) {
		keep(&kept.allOverage, &kept.overageOf)
	}
	for _, rule := range q.match.Reserves {
		if !slices.Contains(kept.reserves, rule) {
			kept.reserves = append(kept.reserves, rule)
		}
	}
}

// serve goes through a queue, and offers seats to each ticket that can have all that it wants. It reports whether
// it is done.
func (qu *queue) serve(p *Pool) (done bool) {
	ix := p.index
	if code, _ := p.tenant.RefuseStanding(); code != core.OK || !p.Lead().InForce(qu.Now) {
		p.Kept = 0
		return true
	}
	if !p.Merged() {
		qu.ledger.accrue(p.Lead())
	} else if qu.Budget <= 0 {
		return ix.ready.Size == 0 && p.Kept == 0
	}
	var at position
	kept, queue, cost, jobs := &ahead{behind: &at}, &ix.ready, 0, 0
	if qu.Has(stepwiseJobs) {
		qu.serveFirstJobs(p)
		queue = &ix.keeping
		defer func() { p.Kept = kept.committed(p) }()
	}
	for i := 0; i < queue.Size && !p.exhausted(kept); {
		h := queue.At(i)
		at = h.positionIn(p)
		left := false // the queue, with an offer or to be parked
		switch {
		case h.inJob() && qu.tooFarBack(p, jobs, kept):
			i++
		case h.inJob():
			left = qu.serveJob(p, h, kept)
			if !left {
				jobs++
				if jobs == mostJobsTried || qu.Budget <= 0 {
					queue = &ix.keeping
				}
			}
			afterJob := position{at.priority, h.head() + uint64(h.Job.Parts)}
			i = queue.Search(func(other *Hold) int { return other.positionIn(p).compare(afterJob) })
		case !qu.decider.hasChance(p, h, kept):
			i++
		default:
			left = qu.serveTicket(p, h, kept)
			if !left {
				i++
			}
		}
		if !left {
			continue
		}
		if cost == 0 {
			cost = 2*ChangeCost + p.ruleCost()
		}
		qu.Budget -= cost
		if qu.Budget <= 0 && p.Merged() {
			return false
		}
	}
	if p.tenant.holdersPass() && !p.full() {
		qu.serveHolders(p)
	}
	return true
}

// serveTicket offers a ticket its seats, parks it, or keeps seats for it. It reports whether the ticket has left the queue.
func (qu *queue) serveTicket(p *Pool, h *Hold, kept *ahead) (left bool) {
	w := h.want()
	q := qu.decider.quote(p, w, kept)
	qu.requoteAfterShifting(p, w, &q, kept)
	qu.requoteFromIdle(p, w, &q, kept)
	if q.grantsOverage() && len(h.Licenses) > 1 && qu.Has(oneSupply) { // another pool may have better seats
		qu.Budget -= len(h.Licenses) * quoteCost
		if better, its := qu.choose(h.asTicket()); better != nil {
			p, q = better, its
		}
	}
	if q.code == core.OK {
		qu.offer(p, h, &q)
		return true
	}
	parked := qu.park(p, h, &q)
	if !parked {
		qu.decider.keepFor(p, w, &q, kept)
	}
	return parked
}

// offer sets seats aside for a ticket, which leaves its queues.
func (qu *queue) offer(p *Pool, h *Hold, q *quote) {
	qu.ledger.changeHold(h, func() {
		qu.ledger.makeWay(h)
		qu.ledger.stopLingering(p, h.requester.Person, q)
		h.Places, h.UntilMillis = nil, qu.Now+offerLife
		h.setAside(p, q)
	})
	qu.auditHold(actionOffer, h)
	for _, number := range h.Licenses {
		qu.ledger.markDirty(h.pool(number))
	}
}

// setAside gives an untracked ticket the seats of a quote.
func (h *Hold) setAside(p *Pool, q *quote) {
	h.assign(q.allocations)
	h.Paid, h.Uses, h.Units = q.paid, q.uses, 0
	if q.weight != nil {
		h.Units = h.Count * q.weight.Units
	}
	h.countRules(p, &q.match)
}

// reoffer decides an offer again, and reports whether the ticket can still have its seats.
func (qu *queue) reoffer(p *Pool, h *Hold) bool {
	q := qu.decider.quote(p, h.want(), &ahead{})
	if q.code == core.OK {
		qu.ledger.changeHold(h, func() {
			qu.ledger.freeRoom(p, h.RuleUses, h.Generation)
			h.setAside(p, &q)
		})
	}
	return q.code == core.OK
}

// completeOffers gives the seats of a lease that has ended to the offers that counted on sharing them.
func (qu *queue) completeOffers(l *Lease) {
	p := l.pool
	for _, h := range slices.Clone(p.index.leaning) {
		if p.Recounting || h.waits() || sharersUnder(l.license, h.want()) != sharersOf(l.extra.ShareKey) {
			continue
		}
		stands := !h.inJob() && qu.reoffer(p, h)
		if !stands && qu.Has(firmOffers) {
			qu.withdrawOffer(h)
		}
	}
}

// withdrawOffer lets a ticket wait again. It has kept its place, and gets a new offer if it can.
func (qu *queue) withdrawOffer(h *Hold) {
	for _, part := range h.parts() {
		qu.requeue(part, part.Licenses, part.Priority)
		qu.Budget -= ChangeCost
	}
}
