package tenant

import (
	"cmp"
	"math"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/rules"
)

// A ticket that waits for room under a limit is parked there, and costs other checkouts nothing. It is looked at again
// when seats under that limit come free, when its user gets seats that it may use, when it asks again, and after a change
// of rules or licenses.

// barred is where tickets are parked that the pool can't serve at all.
var barred = rules.Limit{Rule: math.MaxUint32}

// position is where somebody stands in a queue, or would.
type position struct {
	priority int64
	number   uint64
}

func (a position) compare(b position) int {
	return cmp.Or(cmp.Compare(b.priority, a.priority), cmp.Compare(a.number, b.number))
}

// placeIn returns a ticket's place in a pool; nil: it joined in an earlier format, and has not been reviewed.
func (h *hold) placeIn(p *pool) *queuePlace {
	for i := range h.Places {
		if h.pool(h.Licenses[i]) == p {
			return &h.Places[i]
		}
	}
	return nil
}

func (h *hold) positionIn(p *pool) position {
	if !h.inJob() {
		if at := h.placeIn(p); at != nil {
			return position{at.Priority, h.number}
		}
	}
	return position{h.Priority, h.number}
}

// inQueue is the order of a pool's queue.
func (p *pool) inQueue(a, b *hold) int { return a.positionIn(p).compare(b.positionIn(p)) }

// takePlace gives an untracked ticket its place by a pool's rules, and unparks it there.
func (h *hold) takePlace(p *pool) {
	if len(h.Places) == 0 {
		h.takePlaces(nil, nil)
		return
	}
	at := h.placeIn(p)
	if *at = h.newPlace(p, at.Awaited); !h.inJob() {
		h.Priority = h.Places[0].Priority
	}
}

// takePlaces gives an untracked ticket its places anew. Before, it had some in the pools of some licenses.
func (h *hold) takePlaces(licenses []uint32, had []queuePlace) {
	for _, number := range h.Licenses {
		var awaited []tally
		for i := range had {
			if h.pool(licenses[i]) == h.pool(number) {
				awaited = had[i].Awaited
			}
		}
		h.Places = append(h.Places, h.newPlace(h.pool(number), awaited))
	}
	if !h.inJob() {
		h.Priority = h.Places[0].Priority
	}
}

func (h *hold) newPlace(p *pool, awaited []tally) queuePlace {
	f := p.fit(h.asker)
	at := queuePlace{Priority: f.Priority, Reserves: f.Reserves}
	for _, limit := range awaited {
		if slices.Contains(f.Limits, rules.Limit{Rule: limit.Rule, Name: limit.Name}) {
			at.Awaited = append(at.Awaited, limit)
		}
	}
	return at
}

// park parks a ticket that a quote refuses for a limit or for good, and reports whether it did.
func (m *Machine) park(p *pool, h *hold, q *quote) bool {
	at, under := h.placeIn(p), q.over
	switch {
	case !p.pooled || at == nil || noSeat(q.code) && !q.limited():
		return false
	case !q.limited() || h.needUnder(p, under) > p.rules().Rule(under.Rule).Number:
		under = barred
	}
	m.changeHold(h, func() {
		at.Parked, at.Rule, at.Name = true, under.Rule, under.Name
		if limit := (tally{Rule: under.Rule, Name: under.Name}); under == barred {
			at.Awaited = nil
		} else if h.inJob() && !slices.Contains(at.Awaited, limit) {
			at.Awaited = append(at.Awaited, limit)
		}
	})
	for _, limit := range q.fit.Limits { // it may have been woken in place of a later one
		first := p.seating.parked[limit]
		if limit != under && first.Size > 0 && p.inQueue(h, first.At(0)) < 0 && first.At(0).needUnder(p, limit) <= p.seating.roomUnder(limit) {
			m.free(p, []tally{{Rule: limit.Rule, Name: limit.Name}}, p.Generation)
		}
	}
	return true
}

func (m *Machine) unpark(p *pool, h *hold) {
	m.changeHold(h, func() {
		at := h.placeIn(p)
		at.Parked, at.Rule, at.Name = false, 0, ""
	})
	m.wakeJob(h)
}

func (st *seating) roomUnder(limit rules.Limit) int64 {
	return st.rules.Rule(limit.Rule).Number - st.tallies[limit]
}

// wakeUnder unparks the first ticket under a limit, which may be served from idle leases, and as many more as there is room for.
func (m *Machine) wakeUnder(p *pool, limit rules.Limit) {
	st := p.seating
	if st.parked[limit].Size == 0 {
		return
	}
	for room, woken := st.roomUnder(limit), 0; st.parked[limit].Size > 0 && woken < mostWoken; woken++ {
		h := st.parked[limit].At(0)
		if room -= h.needUnder(p, limit); room < 0 && woken > 0 {
			return
		}
		m.unpark(p, h)
	}
}

// mostWoken bounds the tickets that are unparked at once. Each that leaves the queue wakes the next.
const mostWoken = 64

// wakeLike unparks the tickets of somebody's user or host, whose seats they may have now.
func (m *Machine) wakeLike(p *pool, a *rules.Requester, byHost bool) {
	st := p.seating
	if st.ready.Size == st.waiting.Size {
		return
	}
	var woken []*hold
	for h := range st.waiting.All() {
		if (byHost && h.asker.Host == a.Host || !byHost && h.asker.User == a.User) && h.placeIn(p) != nil && h.placeIn(p).Parked {
			if woken = append(woken, h); len(woken) == mostWoken {
				break
			}
		}
	}
	for _, h := range woken {
		m.unpark(p, h)
	}
	m.stir(p)
}

// parkedBefore returns how many seats under a limit are kept for the tickets that are parked before a position. It stops
// counting once that is more than most.
func (p *pool) parkedBefore(limit rules.Limit, behind *position, most int64) (seats int64) {
	for h := range p.seating.parked[limit].All() {
		if behind == nil || seats > most || h.positionIn(p).compare(*behind) >= 0 {
			break
		}
		seats += h.needUnder(p, limit)
	}
	return seats
}
