package tenant

import "github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/timers"

func (l *lease) timerID() timers.ID {
	return timers.ID{Kind: timers.Lease, Tenant: l.pool.tenant.number, Number: l.id}
}
func (p *pool) timerID() timers.ID {
	return timers.ID{Kind: timers.Pool, Tenant: p.tenant.number, Number: uint64(p.number)}
}
func (mt *meter) timerID() timers.ID {
	return timers.ID{Kind: timers.Meter, Tenant: mt.pool.tenant.number, Number: mt.number}
}
func (h *hold) timerID() timers.ID {
	return timers.ID{Kind: timers.Hold, Tenant: h.tenant.number, Number: h.number}
}

// timersOf returns where a hold's end is timed.
func (s *state) timersOf(h *hold) *timers.Heap {
	if h.isTicket() {
		return &s.tickets
	}
	return &s.timers
}

func (s *state) time(h *hold) { s.timersOf(h).Set(h.timerID(), h.UntilMillis) }

// timeTenant sets the timers of a tenant that comes into service.
func (s *state) timeTenant(t *tenant) {
	for _, h := range t.seats.holds { // in any order, as all of these: a heap's order is total
		s.time(h)
	}
	for _, mt := range t.seats.meters {
		s.timers.Set(mt.timerID(), mt.due())
	}
	for number, b := range t.seats.backlogs {
		s.timers.Set(timers.ID{Kind: timers.Backlog, Tenant: t.number, Number: number}, b.DueMillis)
	}
	for _, k := range t.keys.ByNumber {
		if k.Releasing != 0 {
			s.timeKey(k)
		}
	}
	s.timeMerging(t)
	s.timeRetention(t)
	s.timeErasures(t)
	s.timeRegrouping(t)
	for p := range t.pools() {
		if s.timers.Set(p.timerID(), p.due()); p.seating == nil {
			continue
		}
		for _, leases := range p.seating.metered {
			for l := range leases {
				s.timers.Set(l.timerID(), l.meterDue())
			}
		}
	}
}

// ticketsDue returns when the next ticket ends. Under a new leader none does before its caller had time to ask again.
func (s *state) ticketsDue() int64 { return max(s.tickets.Next(), s.leadSince+offerLife) }

// advance brings the machine to the time of an entry. What falls due on the way happens at its own time, so it is
// charged in its own month and at that day's price. If that is more than one entry's work, the next ones go on.
func (m *Machine) advance(stampMillis int64) {
	s := m.state
	if !s.pooling {
		s.Advance(stampMillis)
		m.forget()
		m.runTimersLate()
		return
	}
	m.effort = m.cfg.WorkBudget
	for s.timers.Next() <= max(stampMillis, s.Now) && m.effort > 0 {
		m.moveClock(s.timers.Next())
		for s.timers.Next() <= s.Now && m.effort > 0 {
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
	if to > m.state.Now {
		m.sealAudit()
		m.state.Advance(to)
	}
}

// runTimer does what is due first.
func (m *Machine) runTimer() {
	due := m.state.timers.First()
	t := m.state.byNumber[due.Tenant-1]
	switch due.Kind {
	case timers.Lease:
		m.meterLease(t.leases.get(due.Number), due.At)
	case timers.Pool:
		m.settle(t.supply(uint32(due.Number)).pool)
	case timers.Meter:
		m.turnMeter(t.seats.meters[due.Number], due.At)
	case timers.Hold:
		m.endLingering(t.seats.holds[due.Number])
	case timers.Key:
		m.releaseSome(t, t.keys.ByNumber[due.Number-1])
	case timers.Merge:
		m.mergeSome(t)
	case timers.Retention:
		m.expireAudit(t)
	case timers.Regroup:
		m.state.regroupLater(t, m.regroup(t, t.seats.regrouping.License, ""))
	case timers.Backlog:
		if err := m.workOff(t, due.Number); err != nil {
			_ = m.store.Fail(err) // the next entry returns it
		}
	}
}

// expireTickets ends up to so many tickets that are due. Unlike other timers, these wait for an Expire, which comes
// after a new leader's first command.
func (m *Machine) expireTickets(most int64) {
	s := m.state
	for ; most > 0 && s.ticketsDue() <= s.Now; most-- {
		due := s.tickets.First()
		m.giveUp(actionTicketEnded, s.byNumber[due.Tenant-1].seats.holds[due.Number])
		if m.effort -= 2 * changeCost; m.effort <= 0 && s.pooling {
			return
		}
	}
}
