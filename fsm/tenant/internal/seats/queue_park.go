package seats

import (
	"cmp"
	"math"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/rules"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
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
func (h *Hold) placeIn(p *Pool) *stored.QueuePlace {
	for i := range h.Places {
		if h.pool(h.Licenses[i]) == p {
			return &h.Places[i]
		}
	}
	return nil
}

func (h *Hold) positionIn(p *Pool) position {
	if !h.inJob() {
		if at := h.placeIn(p); at != nil {
			return position{at.Priority, h.number}
		}
	}
	return position{h.Priority, h.number}
}

// inQueue is the order of a pool's queue.
func (p *Pool) inQueue(a, b *Hold) int { return a.positionIn(p).compare(b.positionIn(p)) }

// takePlace gives an untracked ticket its place by a pool's rules, and unparks it there.
func (h *Hold) takePlace(p *Pool) {
	if len(h.Places) == 0 {
		h.takePlaces(nil, nil)
		return
	}
	at := h.placeIn(p)
	*at = h.newPlace(p, at.Awaited)
	if !h.inJob() {
		h.Priority = h.Places[0].Priority
	}
}

// takePlaces gives an untracked ticket new places. It keeps the awaited limits of had, its earlier places in the pools of licenses.
func (h *Hold) takePlaces(licenses []uint32, had []stored.QueuePlace) {
	for _, number := range h.Licenses {
		var awaited []stored.RuleUse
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

func (h *Hold) newPlace(p *Pool, awaited []stored.RuleUse) stored.QueuePlace {
	f := p.match(h.requester)
	at := stored.QueuePlace{Priority: f.Priority, Reserves: f.Reserves}
	for _, limit := range awaited {
		if slices.Contains(f.Limits, rules.Limit{Rule: limit.Rule, Name: limit.Name}) {
			at.Awaited = append(at.Awaited, limit)
		}
	}
	return at
}

// park parks a ticket that a quote refuses for a limit or for good, and reports whether it did.
func (qu *queue) park(p *Pool, h *Hold, q *quote) bool {
	at, under := h.placeIn(p), q.over
	switch {
	case !p.Merged() || at == nil || q.lacksSeats():
		return false
	case !q.limited() || h.needUnder(p, under) > p.rules().Rule(under.Rule).Number:
		under = barred
	}
	qu.ledger.changeHold(h, func() {
		at.Parked, at.Rule, at.Name = true, under.Rule, under.Name
		if limit := (stored.RuleUse{Rule: under.Rule, Name: under.Name}); under == barred {
			at.Awaited = nil
		} else if h.inJob() && !slices.Contains(at.Awaited, limit) {
			at.Awaited = append(at.Awaited, limit)
		}
	})
	for _, limit := range q.match.Limits { // it may have been woken in place of a later one
		first := p.index.parked[limit]
		if limit != under && first.Size > 0 && p.inQueue(h, first.At(0)) < 0 && first.At(0).needUnder(p, limit) <= p.roomUnder(limit) {
			qu.ledger.freeRoom(p, []stored.RuleUse{{Rule: limit.Rule, Name: limit.Name}}, p.Generation)
		}
	}
	return true
}

func (qu *queue) unpark(p *Pool, h *Hold) {
	qu.ledger.changeHold(h, func() {
		at := h.placeIn(p)
		at.Parked, at.Rule, at.Name = false, 0, ""
	})
	qu.wakeJob(h)
}

// wakeUnder unparks the first ticket under a limit, which may be served from idle leases, and as many more as there is room for.
func (qu *queue) wakeUnder(p *Pool, limit rules.Limit) {
	ix := p.index
	if ix.parked[limit].Size == 0 {
		return
	}
	for room, woken := p.roomUnder(limit), 0; ix.parked[limit].Size > 0 && woken < mostWoken; woken++ {
		h := ix.parked[limit].At(0)
		room -= h.needUnder(p, limit)
		if room < 0 && woken > 0 {
			return
		}
		qu.unpark(p, h)
	}
}

// mostWoken bounds the tickets that are unparked at once. Each that leaves the queue wakes the next.
const mostWoken = 64

// wakeLike unparks the tickets with a requester's user or host, since they may be able to use its seats.
func (qu *queue) wakeLike(p *Pool, a *rules.Requester, byHost bool) {
	ix := p.index
	if ix.ready.Size == ix.waiting.Size {
		return
	}
	var woken []*Hold
	for h := range ix.waiting.All() {
		alike := h.requester.Person == a.Person
		if byHost {
			alike = h.requester.Host == a.Host
		}
		if alike && h.placeIn(p) != nil && h.placeIn(p).Parked {
			woken = append(woken, h)
			if len(woken) == mostWoken {
				break
			}
		}
	}
	for _, h := range woken {
		qu.unpark(p, h)
	}
	qu.ledger.markDirty(p)
}

// parkedBefore returns how many seats under a limit are kept for the tickets that are parked before a position. It stops
// counting once that is more than most.
func (p *Pool) parkedBefore(limit rules.Limit, behind *position, most int64) (seats int64) {
	for h := range p.index.parked[limit].All() {
		if behind == nil || seats > most || h.positionIn(p).compare(*behind) >= 0 {
			break
		}
		seats += h.needUnder(p, limit)
	}
	return seats
}
