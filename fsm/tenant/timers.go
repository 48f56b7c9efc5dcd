package tenant

import (
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/seats"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/timers"
)

// timeTenant sets the timers of a tenant that comes into service.
func (s *state) timeTenant(t *tenant) {
	for _, k := range t.Keys.ByNumber {
		if k.Releasing != 0 {
			s.timeKey(k)
		}
	}
	s.timeRetention(t)
	s.timeErasures(t)
	s.engine.Resume(&t.Tenant)
}

// advance brings the machine to the time of an entry. What falls due on the way happens at its own time, so it is
// charged in its own month and at that day's price. If that is more than one entry's work, the next ones go on.
func (m *Machine) advance(stampMillis int64) {
	s := m.state
	if !s.Pooling {
		s.Advance(stampMillis)
		m.forget()
		m.runTimersLate()
		return
	}
	m.state.Budget = m.cfg.WorkBudget
	for s.Timers.Next() <= max(stampMillis, s.Now) && m.state.Budget > 0 {
		m.moveClock(s.Timers.Next())
		for s.Timers.Next() <= s.Now && m.state.Budget > 0 {
			m.runTimer()
			m.state.Budget -= seats.ChangeCost
		}
		m.state.engine.Pools.SettleDirty()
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
	due := m.state.Timers.First()
	t := m.state.byNumber[due.Tenant-1]
	switch due.Kind {
	case timers.Key:
		m.releaseSome(t, t.Keys.ByNumber[due.Number-1])
	case timers.Retention:
		m.expireAudit(t)
	default:
		if err := m.state.engine.RunDue(&t.Tenant, due); err != nil {
			_ = m.store.Fail(err) // the next entry returns it
		}
	}
}

// runTimersLate does all that has fallen due at the entry's time, however long ago that was, as formats 1 and 2 did.
func (m *Machine) runTimersLate() {
	for m.state.Timers.Next() <= m.state.Now {
		m.runTimer()
	}
	m.state.engine.Pools.SettleDirty()
}

// beginPooling is called when the format has risen.
func (s *state) beginPooling() {
	s.Pooling = true
	for _, t := range s.tenants { // in any order: a heap's order is total
		s.engine.Pools.TimeMerging(&t.Tenant)
	}
}
