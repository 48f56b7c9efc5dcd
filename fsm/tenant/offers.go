package tenant

import (
	"math"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// aheadOf returns which free seats are kept for the tickets of a priority or a higher one.
func (m *Machine) aheadOf(p *pool, priority int64) *ahead {
	return m.aheadOfPosition(p, position{priority, math.MaxUint64})
}

// aheadOfPosition returns which free seats are kept for the tickets before a position.
func (m *Machine) aheadOfPosition(p *pool, own position) *ahead {
	var at position
	kept := &ahead{behind: &at}
	for _, h := range p.leadingParts() {
		if at = h.positionIn(p); at.compare(own) < 0 {
			m.keepForPart(p, h, kept, false)
		}
	}
	for h := range p.seating.alone.All() {
		if at = h.positionIn(p); at.compare(own) >= 0 || p.exhausted(kept) {
			break
		}
		if m.hasChance(p, h, kept) {
			w := h.want()
			q := m.quote(p, w, kept)
			m.keepFor(p, w, &q, kept)
		}
	}
	at = own
	return kept
}

// exhausted reports whether no seat of a pool is left that any further ticket could have.
func (p *pool) exhausted(kept *ahead) bool {
	st := p.seating
	if len(st.lingering)+len(st.shares) > 0 {
		return false
	}
	return p.full() || kept.commit && !p.hasReservedFree() && (kept.overage || st.willing == 0 || p.limit.MaxOverage == 0)
}

// full reports whether a pool has neither free seats nor idle ones.
func (p *pool) full() bool {
	return p.pooled && p.seating.idle.Size == 0 && p.taken().Available(p.limit) == 0
}

func (p *pool) hasReservedFree() bool {
	return p.seating.unusedInAll() > 0 && p.taken().Commit < p.limit.CommitQty
}

// hasChance reports whether any free seat of a pool could be a ticket's. In a long queue, few have to be
// looked at more closely.
func (m *Machine) hasChance(p *pool, h *hold, kept *ahead) bool {
	st, w := p.seating, h.want()
	switch {
	case h.asker.Key.Ended(m.state.Now):
		return false
	case len(st.lingering) > 0 && st.lingering[h.asker.User] != nil, len(st.shares) > 0 && p.mayShare(w):
		return true
	case p.full(), kept.behindOverhang(p, w):
		return false
	case !kept.commit && !m.allKept(p, w, kept.commitOf),
		w.overage && !kept.overage && m.mayHaveOverage(p, p.force, w, 1) && !m.allKept(p, w, kept.overageOf):
		return true
	case !p.hasReservedFree():
		return false
	}
	var reserves []uint32
	if at := h.placeIn(p); at != nil {
		reserves = at.Reserves
	} else {
		reserves = w.fitIn(p).Reserves
	}
	return slices.ContainsFunc(reserves, func(rule uint32) bool { return st.unused(rule) > 0 && !slices.Contains(kept.reserves, rule) })
}

// allKept reports whether a want can use no license but some whose seats are kept.
func (m *Machine) allKept(p *pool, w *want, kept []*supply) bool {
	if len(kept) == 0 {
		return false
	}
	licenses, _, _ := m.serving(p, w)
	return !slices.ContainsFunc(licenses, func(l *supply) bool { return !slices.Contains(kept, l) })
}

// keepFor keeps for a ticket what it waits for: room under a limit, or the free seats that it can use. Nothing is kept
// while it depends on seats that linger for hours.
func (m *Machine) keepFor(p *pool, w *want, q *quote, kept *ahead) {
	gone := int64(0)
	if int64(p.lingerSeconds()) > int64(core.MaxWait.Seconds()) {
		gone = p.seating.lingered
		for _, own := range p.seating.lingering[w.User] {
			gone -= own.Commit
		}
	}
	if len(q.licenses) == 0 || !m.withinReach(p, w, q, gone) {
		return
	}
	if q.overhung != "" {
		container.Set(&kept.overhung, q.overhung, true)
		return
	}
	if q.limited() {
		if !kept.commit {
			container.Set(&kept.room, q.over, kept.room[q.over]+p.seating.need(&q.fit, q.over, w.seatsIn(p)))
		}
		return
	}
	keep := func(all *bool, some *[]*supply) {
		for _, l := range q.licenses {
			if !*all && !slices.Contains(*some, l) {
				*some = append(*some, l)
			}
		}
		if len(*some) == len(p.force) {
			*all, *some = true, nil
		}
	}
	if keep(&kept.commit, &kept.commitOf); m.mayHaveOverage(p, q.licenses, w, 1) {
		keep(&kept.overage, &kept.overageOf)
	}
	for _, rule := range q.fit.Reserves {
		if !slices.Contains(kept.reserves, rule) {
			kept.reserves = append(kept.reserves, rule)
		}
	}
}

// serve goes through a queue, and offers seats to each ticket that can have all that it wants. It reports whether
// it is done.
func (m *Machine) serve(p *pool) (done bool) {
	st := p.seating
	if code, _ := p.tenant.refuseStanding(); code != core.OK || !p.lead.inForce(m.state.Now) {
		return true
	}
	if !p.pooled {
		m.state.accrue(m.store, p.lead)
	} else if m.effort <= 0 {
		return st.ready.Size == 0
	}
	var at position
	kept, queue, cost, jobs := &ahead{behind: &at}, &st.ready, 0, 0
	for i := 0; i < queue.Size && !p.exhausted(kept); {
		h := queue.At(i)
		if at = h.positionIn(p); h.inJob() {
			changed, next := m.serveJob(p, h, kept), position{at.priority, h.head() + uint64(h.Job.Parts)}
			if !changed {
				if jobs++; jobs == mostJobsTried || m.effort <= 0 {
					queue = &st.alone
				}
			}
			if i = queue.Search(func(other *hold) int { return other.positionIn(p).compare(next) }); !changed {
				continue
			}
		} else if !m.hasChance(p, h, kept) || !m.serveTicket(p, h, kept) {
			i++
			continue
		}
		if cost == 0 {
			cost = 2*changeCost + p.ruleCost()
		}
		if m.effort -= cost; m.effort <= 0 && p.pooled {
			return false
		}
	}
	return true
}

// serveTicket offers a ticket its seats, parks it, or keeps seats for it. It reports whether the ticket has left the queue.
func (m *Machine) serveTicket(p *pool, h *hold, kept *ahead) (left bool) {
	w := h.want()
	q := m.quote(p, w, kept)
	m.requoteAfterShifting(p, w, &q, kept)
	if m.requoteFromIdle(p, w, &q, kept); q.code == core.OK {
		m.offer(p, h, &q)
	} else if !m.park(p, h, &q) {
		m.keepFor(p, w, &q, kept)
		return false
	}
	return true
}

// offer sets seats aside for a ticket, which leaves its queues.
func (m *Machine) offer(p *pool, h *hold, q *quote) {
	m.changeHold(h, func() {
		m.makeWay(h)
		m.stopLingering(p, h.asker.User, q)
		h.Places, h.UntilMillis = nil, m.state.Now+offerLife
		h.setAside(p, q)
	})
	m.auditHold(actionOffer, h)
	for _, number := range h.Licenses {
		m.stir(h.pool(number))
	}
}

// setAside gives an untracked ticket the seats of a quote.
func (h *hold) setAside(p *pool, q *quote) {
	h.assign(q.stakes)
	if h.Paid, h.Uses, h.Units = q.paid, q.uses, 0; q.weight != nil {
		h.Units = h.Count * q.weight.Units
	}
	h.tally(p, &q.fit)
}

// reoffer decides an offer again, and reports whether the ticket can still have its seats.
func (m *Machine) reoffer(p *pool, h *hold) bool {
	q := m.quote(p, h.want(), &ahead{})
	if q.code == core.OK {
		m.changeHold(h, func() {
			m.free(p, h.Tallies, h.Generation)
			h.setAside(p, &q)
		})
	}
	return q.code == core.OK
}

// completeOffers gives the seats of a lease that has ended to the offers that counted on sharing them.
func (m *Machine) completeOffers(l *lease) {
	p := l.pool
	for _, h := range slices.Clone(p.seating.leaning) {
		if !p.Recounting && !h.inJob() && l.supply.sharers(h.want()) == sharersOf(l.extra.ShareKey) {
			m.reoffer(p, h)
		}
	}
}
