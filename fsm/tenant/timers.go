package tenant

import (
	"cmp"
	"container/heap"
	"slices"
)

// timerID names something that falls due. Of those that do so at the same time, the least comes first.
type timerID struct {
	kind   timerKind
	tenant uint32
	number uint64
}

type timerKind uint8

// A lease that ceases to count at the end of a period is not charged for the next, and a license that begins with a
// period has its charges.
const (
	timerLease timerKind = iota
	timerPool
	timerMeter
	timerHold
	timerKey
	timerMerge
	timerRetention
	timerBacklog
	timerRegroup
)

func (l *lease) timerID() timerID  { return timerID{timerLease, l.pool.tenant.number, l.id} }
func (p *pool) timerID() timerID   { return timerID{timerPool, p.tenant.number, uint64(p.number)} }
func (k *key) timerID() timerID    { return timerID{timerKey, k.tenant.number, uint64(k.number)} }
func (mt *meter) timerID() timerID { return timerID{timerMeter, mt.pool.tenant.number, mt.number} }
func (h *hold) timerID() timerID   { return timerID{timerHold, h.tenant().number, h.number} }

type timer struct {
	at int64 // Unix ms
	timerID
}

// timers is a heap of what falls due, apart from leases' expiries. It follows from the state.
type timers struct {
	heap   []timer
	places map[timerID]int
}

func (t *timers) Len() int { return len(t.heap) }

func (t *timers) Less(i, j int) bool {
	a, b := &t.heap[i], &t.heap[j]
	return cmp.Or(cmp.Compare(a.at, b.at), cmp.Compare(a.kind, b.kind), cmp.Compare(a.tenant, b.tenant), cmp.Compare(a.number, b.number)) < 0
}

func (t *timers) Swap(i, j int) {
	t.heap[i], t.heap[j] = t.heap[j], t.heap[i]
	t.places[t.heap[i].timerID], t.places[t.heap[j].timerID] = i, j
}

func (t *timers) Push(x any) {
	added, _ := x.(timer) // set pushes nothing else
	setIn(&t.places, added.timerID, len(t.heap))
	t.heap = append(t.heap, added)
}

func (t *timers) Pop() any {
	last := len(t.heap) - 1
	delete(t.places, t.heap[last].timerID)
	t.heap = t.heap[:last]
	return nil
}

// set adds or moves a timer, or with never removes it.
func (t *timers) set(id timerID, at int64) {
	switch i, there := t.places[id]; {
	case there && at == never:
		heap.Remove(t, i)
	case there:
		t.heap[i].at = at
		heap.Fix(t, i)
	case at != never:
		heap.Push(t, timer{at, id})
	}
}

// next returns when the first timer is due.
func (t *timers) next() int64 {
	if len(t.heap) == 0 {
		return never
	}
	return t.heap[0].at
}

// dropTenant removes a tenant's timers.
func (t *timers) dropTenant(number uint32) {
	for _, one := range slices.Clone(t.heap) {
		if one.tenant == number {
			t.set(one.timerID, never)
		}
	}
}

// timersOf returns where a hold's end is timed.
func (s *state) timersOf(h *hold) *timers {
	if h.isTicket() {
		return &s.tickets
	}
	return &s.timers
}

func (s *state) time(h *hold) { s.timersOf(h).set(h.timerID(), h.UntilMillis) }

// timeTenant sets the timers of a tenant that comes into service.
func (s *state) timeTenant(t *tenant) {
	for _, h := range t.seats.holds { // in any order, as all of these: a heap's order is total
		s.time(h)
	}
	for _, mt := range t.seats.meters {
		s.timers.set(mt.timerID(), mt.due())
	}
	for number, b := range t.seats.backlogs {
		s.timers.set(timerID{timerBacklog, t.number, number}, b.DueMillis)
	}
	for _, k := range t.keyByNumber {
		if k.releasing != 0 {
			s.timeKey(k)
		}
	}
	s.timeMerging(t)
	s.timeRetention(t)
	s.timeErasures(t)
	s.timeRegrouping(t)
	for p := range t.pools() {
		if s.timers.set(p.timerID(), p.due()); p.seating == nil {
			continue
		}
		for _, leases := range p.seating.metered {
			for l := range leases {
				s.timers.set(l.timerID(), l.meterDue())
			}
		}
	}
}

// ticketsDue returns when the next ticket ends. Under a new leader none does before its caller had time to ask again.
func (s *state) ticketsDue() int64 { return max(s.tickets.next(), s.leadSince+offerLife) }

// advance brings the machine to the time of an entry. What falls due on the way happens at its own time, so it is
// charged in its own month and at that day's price. If that is more than one entry's work, the next ones go on.
func (m *Machine) advance(stampMillis int64) {
	s := m.state
	if !s.pooling {
		s.setClock(stampMillis)
		m.forget()
		m.runTimersLate()
		return
	}
	m.effort = m.cfg.WorkBudget
	for s.timers.next() <= max(stampMillis, s.clock) && m.effort > 0 {
		m.moveClock(s.timers.next())
		for s.timers.next() <= s.clock && m.effort > 0 {
			m.runTimer()
			m.effort -= changeCost
		}
		m.settleStirred()
	}
	m.moveClock(stampMillis)
	m.forget()
}

// moveClock advances the clock within an entry. A block of an audit log has one time.
func (m *Machine) moveClock(to int64) {
	if to > m.state.clock {
		m.sealAudit()
		m.state.setClock(to)
	}
}

// runTimer does what is due first.
func (m *Machine) runTimer() {
	due := m.state.timers.heap[0]
	t := m.state.byNumber[due.tenant-1]
	switch due.kind {
	case timerLease:
		m.meterLease(t.leases.get(due.number), due.at)
	case timerPool:
		m.settle(t.supply(uint32(due.number)).pool)
	case timerMeter:
		m.turnMeter(t.seats.meters[due.number], due.at)
	case timerHold:
		m.endLingering(t.seats.holds[due.number])
	case timerKey:
		m.releaseSome(t.keyByNumber[due.number-1])
	case timerMerge:
		m.mergeSome(t)
	case timerRetention:
		m.expireAudit(t)
	case timerRegroup:
		m.state.regroupLater(t, m.regroup(t, t.seats.regrouping.License, ""))
	case timerBacklog:
		if err := m.workOff(t, due.number); err != nil {
			_ = m.store.Fail(err) // the next entry returns it
		}
	}
}

// expireTickets ends up to so many tickets that are due. Unlike other timers, these wait for an Expire, which comes
// after a new leader's first command.
func (m *Machine) expireTickets(most int64) {
	s := m.state
	for ; most > 0 && s.ticketsDue() <= s.clock; most-- {
		due := s.tickets.heap[0]
		m.giveUp(actionTicketEnded, s.byNumber[due.tenant-1].seats.holds[due.number])
		if m.effort -= 2 * changeCost; m.effort <= 0 && s.pooling {
			return
		}
	}
}
