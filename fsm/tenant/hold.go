package tenant

import (
	"cmp"
	"maps"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/audit"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
)

// hold is a claim on seats that is no lease yet:
//
//   - a ticket that waits, in the queues of all its pools;
//   - a ticket to which seats of one pool are offered;
//   - seats that linger for the user who had them.
//
// The seats of the last two are set aside: they are not in use, and nobody else can have them.
type hold struct {
	holdRecord
	number  uint64
	asker   *asker
	tracked bool
}

// ticketKey identifies a ticket.
type ticketKey struct {
	key    *key
	intent intentKey
}

func (h *hold) isTicket() bool  { return h.Count > 0 }
func (h *hold) waits() bool     { return h.License == 0 }
func (h *hold) tenant() *tenant { return h.asker.key.tenant }

// seats returns those that a ticket wants, or that linger.
func (h *hold) seats() int64 { return max(h.Count, h.Commit+h.Overage) }

// seatsIn returns how many seats of a pool a ticket wants.
func (h *hold) seatsIn(p *pool) int64 { return p.seatsOf(h.asker, h.Count) }

// pool returns that of one of the tenant's licenses.
func (h *hold) pool(number uint32) *pool { return h.tenant().supply(number).pool }

func (h *hold) want() *want {
	return &want{asker: h.asker, count: h.Count, overage: h.AllowOverage && !h.tenant().rules.DenyWaiting, ticket: h}
}

func (s *seatTables) sortedHolds() []*hold {
	return slices.SortedFunc(maps.Values(s.holds), byNumber)
}

func byNumber(a, b *hold) int { return cmp.Compare(a.number, b.number) }

func (m *Machine) newHold(a *asker) *hold {
	return &hold{
		holdRecord{Key: a.key.number, User: a.sent, Hostname: a.sentHost, Project: a.sentProject, SinceMillis: m.state.clock, Version: a.version, Products: a.products},
		m.nextNumber(a.key.tenant), a, false,
	}
}

// track adds a hold to the tables of its tenant and its pools.
func (h *hold) track() {
	if h.tracked {
		return
	}
	h.tracked = true
	tables := &h.tenant().seats
	setIn(&tables.holds, h.number, h)
	if h.isTicket() && h.Job.Part == 0 {
		setIn(&tables.tickets, ticketKey{h.asker.key, h.Intent}, h)
	}
	h.count(1)
}

// untrack is the reverse of track. It comes before any change of the hold's seats, licenses or priority.
func (h *hold) untrack() {
	if !h.tracked {
		return
	}
	h.tracked = false
	tables := &h.tenant().seats
	delete(tables.holds, h.number)
	if h.isTicket() && h.Job.Part == 0 {
		delete(tables.tickets, ticketKey{h.asker.key, h.Intent})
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
	st.holds.place(h, sign, byNumber)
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
		st.countUses(h.asker.key, sign*h.Uses)
	}
	switch {
	case !h.isTicket():
		st.lingered += sign * h.Commit
		setList(st.lingering, h.asker.user, placed(st.lingering[h.asker.user], h, sign, byNumber))
	case h.Commit+h.Overage < cmp.Or(h.Units, h.Count):
		st.leaning = placed(st.leaning, h, sign, byNumber)
	}
}

func (h *hold) countInQueue(p *pool, sign int64) {
	st := p.seated()
	st.holds.place(h, sign, byNumber)
	st.waiting.place(h, sign, p.inQueue)
	addTo(st.waiters, h.head(), sign)
	if at := h.placeIn(p); at != nil {
		for _, limit := range at.Awaited {
			placeUnder(st.awaited, tallyKey{limit.Rule, limit.Name}, h, sign, p.inQueue)
		}
		if at.Parked {
			placeUnder(st.parked, tallyKey{at.Rule, at.Name}, h, sign, p.inQueue)
			return
		}
	}
	if !h.inJob() {
		st.alone.place(h, sign, p.inQueue)
	}
	if st.ready.place(h, sign, p.inQueue); h.AllowOverage {
		st.willing += sign
	}
}

// tally says what the seats of an untracked hold count for.
func (h *hold) tally(p *pool, f *fit) {
	h.Tallies, h.Generation = p.seating.talliesFor(f, h.Commit, h.Overage), p.Generation
}

// keepHold tracks and stores a hold that is new or has changed.
func (m *Machine) keepHold(h *hold) {
	h.track()
	m.state.time(h)
	m.keyBytes = layout.Key48(m.keyBytes, layout.PrefixHold, h.tenant().number, h.number)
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
	m.state.timersOf(h).set(h.timerID(), never)
	m.keyBytes = layout.Key48(m.keyBytes, layout.PrefixHold, h.tenant().number, h.number)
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

// auditHold records what has happened to a hold.
func (m *Machine) auditHold(action string, h *hold) {
	m.describeHold(action, h)
	m.recordAudit(h.tenant())
}

// describeHold initializes m.entry from a hold.
func (m *Machine) describeHold(action string, h *hold) {
	var lic *supply
	if h.waits() {
		p := h.pool(h.Licenses[0])
		lic = p.leadFor(p.versionFor(h.asker))
	} else {
		lic = h.tenant().supply(h.License)
	}
	m.entry = license.Audit{
		Action: action, Result: audit.Success, KeyID: h.asker.key.ID, LicenseID: lic.ID, ProductID: lic.ProductID,
		User: h.User, Hostname: h.Hostname, Count: h.seats(), OverageCount: h.Overage, Version: h.Version,
	}
	if w, _, _ := lic.pool.weigh(h.asker); w != nil && h.isTicket() {
		m.entry.ProductID, m.entry.Count, m.entry.Units = w.ProductID, h.Count, h.Count*w.Units
	}
}
