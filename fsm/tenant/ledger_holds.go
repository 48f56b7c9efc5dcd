package tenant

import (
	"cmp"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/rules"
)

// changeHold changes a hold, or adds a new one, and stores it. The hold is not counted meanwhile.
func (m *Machine) changeHold(h *hold, change func()) {
	h.untrack()
	change()
	m.keepHold(h)
}

func (m *Machine) newHold(t *tenant, a *rules.Requester) *hold {
	return &hold{
		holdRecord{Key: a.Key.Number, User: a.Sent, Hostname: a.SentHost, Project: a.SentProject, SinceMillis: m.state.Now, Version: a.Version, Products: a.Products},
		m.nextNumber(t), t, a, false,
	}
}

// keepHold tracks and stores a hold that is new or has changed.
func (m *Machine) keepHold(h *hold) {
	h.track()
	m.state.time(h)
	m.keyBytes = layout.Key48(m.keyBytes, layout.PrefixHold, h.tenant.number, h.number)
	m.put(m.keyBytes, &h.holdRecord)
}

// dropHold ends a hold, and the rest of its job. Its seats, and those that were kept for it, go to the next in the queue.
func (m *Machine) dropHold(h *hold) {
	for i, part := range h.parts() {
		if m.dropPart(part); i > 0 {
			m.effort -= 2 * changeCost
		}
	}
}

func (m *Machine) dropPart(h *hold) {
	h.untrack()
	m.state.timersOf(h).Set(h.timerID(), calendar.Never)
	m.keyBytes = layout.Key48(m.keyBytes, layout.PrefixHold, h.tenant.number, h.number)
	m.store.Delete(m.keyBytes)
	if h.waits() {
		m.makeWay(h)
	} else {
		m.free(h.pool(h.License), h.Tallies, h.Generation)
	}
	for _, number := range h.Licenses {
		m.stir(h.pool(number))
	}
	if !h.waits() {
		m.stir(h.pool(h.License))
	}
}

// makeWay wakes those who are parked under the limits of a ticket that leaves its queues.
func (m *Machine) makeWay(h *hold) {
	for _, number := range h.Licenses {
		if p := h.pool(number); len(p.seated().parked) > 0 {
			m.effort -= p.ruleCost()
			for _, limit := range p.fit(h.asker).Limits {
				m.free(p, []tally{{Rule: limit.Rule, Name: limit.Name}}, p.Generation)
			}
		}
	}
}

// stopLingering takes as many lingering seats from a user as are granted or offered to them.
func (m *Machine) stopLingering(p *pool, user string, q *quote) {
	holds := p.seating.lingeringFor(user, &q.fit)
	takeLingering(holds, q)
	for _, h := range holds {
		if h.tracked {
			continue
		}
		if h.Commit+h.Overage == 0 {
			m.dropHold(h)
			continue
		}
		m.free(p, h.Tallies, h.Generation)
		h.lingerOn(p)
		m.keepHold(h)
	}
}

// takeLingering takes the seats of a quote from holds: first those of the same license and type, then of the same
// license, and the oldest first. It leaves those that it changes untracked.
func takeLingering(holds []*hold, q *quote) {
	wanted := slices.Clone(q.stakes)
	for pass := range 4 {
		crossed, anywhere := pass%2 == 1, pass >= 2
		for _, h := range holds {
			if stakes, changed := without(h.stakes(), wanted, crossed, anywhere); changed {
				h.untrack()
				h.assign(stakes)
			}
		}
	}
}

// lingerOn says what the remaining seats of an untracked hold count for.
func (h *hold) lingerOn(p *pool) {
	f := p.fit(h.asker)
	h.Paid = h.Overage
	h.tally(p, &f)
}

// without takes seats off both lists, of which it changes wanted in place: seats of the same license or of any, and of
// the same type or, if crossed, of the other.
func without(stakes, wanted []stake, crossed, anywhere bool) (rest []stake, changed bool) {
	if sumOfStakes(wanted).InUse() == 0 {
		return nil, false
	}
	rest = slices.Clone(stakes)
	take := func(from, wanted *int64) {
		seats := min(*from, *wanted)
		*from, *wanted, changed = *from-seats, *wanted-seats, changed || seats > 0
	}
	for i := range rest {
		for j := range wanted {
			switch s, w := &rest[i], &wanted[j]; {
			case s.License != w.License && !anywhere:
			case crossed:
				take(&s.Commit, &w.Overage)
				take(&s.Overage, &w.Commit)
			default:
				take(&s.Commit, &w.Commit)
				take(&s.Overage, &w.Overage)
			}
		}
	}
	return joined(rest), changed
}

// track adds a hold to the tables of its tenant and its pools.
func (h *hold) track() {
	if h.tracked {
		return
	}
	h.tracked = true
	tables := &h.tenant.seats
	container.Set(&tables.holds, h.number, h)
	if h.isTicket() && h.Job.Part == 0 {
		container.Set(&tables.tickets, ticketKey{h.asker.Key, h.Intent}, h)
	}
	h.count(1)
}

// untrack is the reverse of track. It comes before any change of the hold's seats, licenses or priority.
func (h *hold) untrack() {
	if !h.tracked {
		return
	}
	h.tracked = false
	tables := &h.tenant.seats
	delete(tables.holds, h.number)
	if h.isTicket() && h.Job.Part == 0 {
		delete(tables.tickets, ticketKey{h.asker.Key, h.Intent})
	}
	h.count(-1)
}

// count adds a hold to its pools, or with the sign −1 removes it.
func (h *hold) count(sign int64) {
	if h.waits() {
		for _, number := range h.Licenses {
			h.countInQueue(h.pool(number), sign)
		}
		return
	}
	p := h.pool(h.License)
	st := p.seated()
	st.holds.Place(h, sign, byNumber)
	st.aside.Commit += sign * h.Commit
	st.aside.Overage += sign * h.Overage
	for _, s := range h.stakes() {
		l := p.tenant.supply(s.License)
		l.aside.Commit, l.aside.Overage = l.aside.Commit+sign*s.Commit, l.aside.Overage+sign*s.Overage
	}
	if h.Generation == p.Generation {
		st.addTallies(h.Tallies, sign)
	}
	if h.isTicket() {
		st.offers += int(sign)
		st.countUses(h.asker.Key, sign*h.Uses)
	}
	switch {
	case !h.isTicket():
		st.lingered += sign * h.Commit
		container.SetList(st.lingering, h.asker.User, container.Placed(st.lingering[h.asker.User], h, sign, byNumber))
	case h.Commit+h.Overage < cmp.Or(h.Units, h.Count):
		st.leaning = container.Placed(st.leaning, h, sign, byNumber)
	}
}

func (h *hold) countInQueue(p *pool, sign int64) {
	st := p.seated()
	st.holds.Place(h, sign, byNumber)
	st.waiting.Place(h, sign, p.inQueue)
	container.Count(st.waiters, h.head(), sign)
	if at := h.placeIn(p); at != nil {
		for _, limit := range at.Awaited {
			container.PlaceUnder(st.awaited, rules.Limit{Rule: limit.Rule, Name: limit.Name}, h, sign, p.inQueue)
		}
		if at.Parked {
			container.PlaceUnder(st.parked, rules.Limit{Rule: at.Rule, Name: at.Name}, h, sign, p.inQueue)
			return
		}
	}
	if !h.inJob() {
		st.alone.Place(h, sign, p.inQueue)
	}
	if st.ready.Place(h, sign, p.inQueue); h.AllowOverage {
		st.willing += sign
	}
}
