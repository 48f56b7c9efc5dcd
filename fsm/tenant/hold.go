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
//   - a ticket that waits, in the queues of all its licenses;
//   - a ticket to which seats of one license are offered;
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

const actionLingerEnd = "linger.end"

func (h *hold) isTicket() bool  { return h.Count > 0 }
func (h *hold) waits() bool     { return h.License == 0 }
func (h *hold) tenant() *tenant { return h.asker.key.tenant }

// seats returns those that a ticket wants, or that linger.
func (h *hold) seats() int64 { return max(h.Count, h.Commit+h.Overage) }

func (h *hold) pool(number uint32) *pool { return h.tenant().licenseByNumber[number-1] }

func (h *hold) want() *want {
	return &want{asker: h.asker, count: h.Count, overage: h.AllowOverage, ticket: h}
}

func (s *seatTables) sortedHolds() []*hold {
	return slices.SortedFunc(maps.Values(s.holds), byNumber)
}

func byNumber(a, b *hold) int { return cmp.Compare(a.number, b.number) }

// inQueue is the order of a queue.
func inQueue(a, b *hold) int { return cmp.Or(cmp.Compare(b.Priority, a.Priority), byNumber(a, b)) }

func (m *Machine) newHold(a *asker) *hold {
	return &hold{
		holdRecord{Key: a.key.number, User: a.sent, Hostname: a.sentHost, Project: a.sentProject, SinceMillis: m.state.clock},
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
	if h.isTicket() {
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
	if h.isTicket() {
		delete(tables.tickets, ticketKey{h.asker.key, h.Intent})
	}
	h.count(-1)
}

// count adds a hold to its pools, or with the sign −1 removes it.
func (h *hold) count(sign int64) {
	placed := func(list []*hold, order func(a, b *hold) int) []*hold {
		at, _ := slices.BinarySearchFunc(list, h, order)
		if sign < 0 {
			return slices.Delete(list, at, at+1)
		}
		return slices.Insert(list, at, h)
	}
	if h.waits() {
		for _, number := range h.Licenses {
			st := h.pool(number).seated()
			st.waiting = placed(st.waiting, inQueue)
		}
		return
	}
	st := h.pool(h.License).seated()
	st.aside.Commit += sign * h.Commit
	st.aside.Overage += sign * h.Overage
	st.addTallies(h.Tallies, sign)
	if !h.isTicket() {
		st.lingered += sign * h.Commit
		setList(st.lingering, h.asker.user, placed(st.lingering[h.asker.user], byNumber))
	}
}

// keepHold tracks and stores a hold that is new or has changed.
func (m *Machine) keepHold(h *hold) {
	h.track()
	m.state.time(h)
	m.keyBytes = layout.Key48(m.keyBytes, layout.PrefixHold, h.tenant().number, h.number)
	m.put(m.keyBytes, &h.holdRecord)
}

// dropHold ends a hold. Its seats, and those that were kept for it, go to the next in the queue.
func (m *Machine) dropHold(h *hold) {
	h.untrack()
	m.state.timersOf(h).set(h.timerID(), never)
	m.keyBytes = layout.Key48(m.keyBytes, layout.PrefixHold, h.tenant().number, h.number)
	m.store.Delete(m.keyBytes)
	for _, number := range h.Licenses {
		m.stir(h.pool(number))
	}
	if !h.waits() {
		m.stir(h.pool(h.License))
	}
}

// auditHold records what has happened to a hold.
func (m *Machine) auditHold(action string, h *hold) {
	number := h.License
	if h.waits() {
		number = h.Licenses[0]
	}
	lic := h.pool(number)
	m.entry = license.Audit{
		Action: action, Result: audit.Success, KeyID: h.asker.key.ID, LicenseID: lic.ID, ProductID: lic.ProductID,
		User: h.User, Hostname: h.Hostname, Count: h.seats(), OverageCount: h.Overage,
	}
	m.recordAudit(lic.tenant)
}

// linger sets the seats of a lease that has just ended aside for its user, as far as they are free.
func (m *Machine) linger(l *lease, overage int64) {
	lic := l.pool
	if lic.Seats.LingerSeconds == 0 || l.borrowed() {
		return
	}
	st, a := lic.seating, l.asker()
	f := st.rules.fit(lic.tenant, a)
	taken := lic.takenFrom(&f, nil, &ahead{})
	commit := min(int64(l.commit), max(0, lic.CommitQty-taken.Commit))
	overage = min(overage, max(0, lic.entitlement().OverageCapacity()-taken.Overage))
	if commit+overage == 0 {
		return
	}
	h := m.newHold(a)
	h.UntilMillis = m.state.clock + int64(lic.Seats.LingerSeconds)*1000
	h.License, h.Commit, h.Overage, h.Paid = lic.number, commit, overage, overage
	h.Tallies = st.talliesFor(&f, commit, overage)
	m.keepHold(h)
}

// lingeringFor returns the lingering seats that a user can come back to. Reserved ones are there only for a checkout
// that the reservation names: it may be for a host, a project or a key.
func (st *seating) lingeringFor(user string, f *fit) []*hold {
	return slices.DeleteFunc(slices.Clone(st.lingering[user]), func(h *hold) bool {
		return slices.ContainsFunc(h.Tallies, func(t tally) bool {
			return t.Reserved && !slices.Contains(f.reserves, t.Rule)
		})
	})
}

// stopLingering takes as many lingering seats from a user as are granted or offered to them: those of the same
// type first, and the oldest first.
func (m *Machine) stopLingering(lic *pool, user string, q *quote) {
	holds, commit, overage := lic.seating.lingeringFor(user, &q.fit), q.commit, q.overage
	take := func(h *hold, from, wanted *int64) {
		if seats := min(*from, *wanted); seats > 0 {
			h.untrack()
			*from, *wanted = *from-seats, *wanted-seats
		}
	}
	for _, h := range holds {
		take(h, &h.Commit, &commit)
		take(h, &h.Overage, &overage)
	}
	for _, h := range holds {
		take(h, &h.Commit, &overage)
		take(h, &h.Overage, &commit)
	}
	for _, h := range holds {
		if h.tracked {
			continue
		}
		if h.Commit+h.Overage == 0 {
			m.dropHold(h)
			continue
		}
		f := lic.seating.rules.fit(lic.tenant, h.asker)
		h.Paid, h.Tallies = h.Overage, lic.seating.talliesFor(&f, h.Commit, h.Overage)
		m.keepHold(h)
	}
}

// endLingering ends a hold of lingering seats.
func (m *Machine) endLingering(h *hold) {
	m.auditHold(actionLingerEnd, h)
	m.dropHold(h)
}

// limitLingering ends what lingers for users who may no longer come back to it, and what would for longer than
// the license now says.
func (m *Machine) limitLingering(lic *pool) {
	if lic.seating == nil || len(lic.seating.lingering) == 0 {
		return
	}
	for _, h := range lic.tenant.seats.sortedHolds() {
		if h.isTicket() || h.License != lic.number {
			continue
		}
		switch until := h.SinceMillis + int64(lic.Seats.LingerSeconds)*1000; {
		case until <= m.state.clock || lic.seating.rules.fit(lic.tenant, h.asker).refusal != "":
			m.endLingering(h)
		case until < h.UntilMillis:
			h.UntilMillis = until
			m.keepHold(h)
		}
	}
}
