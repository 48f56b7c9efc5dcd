package tenant

import (
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/seats"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/plant"
)

func init() {
	handleGroup(license.OpTick, (*Machine).applyTick)
	handleGroup(license.OpLead, (*Machine).applyLead)
	handleGroup(license.OpExpire, (*Machine).applyExpire)
}

// Lead returns the command that opens node's term as leader.
func (m *Machine) Lead(node string) []byte {
	return m.command(license.OpLead.Op, &license.Lead{Node: node})
}

// applyLead gives every live lease at least one more heartbeat interval, as leases could not
// be extended while there was no leader.
func (m *Machine) applyLead(*license.Lead) (*license.Ack, error) {
	m.state.LeadSince = m.state.Now
	if plant.On(plant.TicketsLost) {
		m.state.engine.LoseTickets()
	}
	return m.acked(core.OK, ""), nil
}

func (m *Machine) applyTick(*license.Tick) (*license.Ack, error) {
	return m.acked(core.OK, ""), nil
}

// bound returns a lower bound of the time when anything is next due.
func (s *state) bound() int64 {
	return min(s.engine.Ledger.NextExpiry(), s.othersDue(), s.erasures.Next())
}

// othersDue returns when something other than a lease or an erasure is next due.
func (s *state) othersDue() int64 {
	return min(s.intentsDue(), s.Timers.Next(), s.engine.TicketsDue())
}

// Due returns an Expire command to propose if anything is due, or nil. (Every entry starts by
// running the timers, and writing overdue intents to the audit log.)
func (m *Machine) Due(nowMillis int64) []byte {
	at := max(nowMillis, m.clock.Load())
	if m.nextDue.Load() > at {
		return nil
	}
	var erasing bool
	m.reading(func() { erasing = m.state.erasures.Next() <= at })
	wait := erasing && (m.cfg.MayErase != nil && !m.cfg.MayErase() || m.current().Backlogged())
	if (wait || !erasing) && !m.someDue(at) {
		return nil
	}
	return m.command(license.OpExpire.Op, &license.Expire{Limit: seats.ExpireBatch, ErasuresWait: wait})
}

// someDue skips leases that were extended since they were scheduled. This corrects bounds
// only, never computed or stored state.
func (m *Machine) someDue(at int64) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	s := m.state
	defer func() { m.nextDue.Store(s.bound()) }()
	return s.othersDue() <= at || s.engine.Ledger.AnyOverdue(at)
}

func (m *Machine) applyExpire(e *license.Expire) (*license.Ack, error) {
	if err := m.state.engine.ExpireDue(e.Limit); err != nil {
		return nil, err
	}
	if e.ErasuresWait {
		return m.acked(core.OK, ""), nil
	}
	err := m.eraseSome()
	return m.acked(core.OK, ""), err
}

// forget drops whatever has become too old. It runs at the start of every entry.
func (m *Machine) forget() {
	m.state.signUps.Expire(m.store, m.state.Now)
	m.expireGathered()
	m.forgetIntended()
	m.state.engine.ForgetOld()
}
