package tenant

import (
	"cmp"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// What a group has of a tenant while it moves. Only the directory decides where it goes on.
//
//	source:  here ─Fence→ fenced ─Settle→ left, or here again
//	target:  (left) ─Expect→ arriving ─last page→ arrived ─Settle→ here, or left
//
// Each attempt has a higher epoch than the one before, so commands of earlier ones have no effect.

func init() {
	handleGroup(license.OpFence, (*Machine).applyFence)
	handleGroup(license.OpSettle, (*Machine).applySettle).small = true
}

// presence says whether a tenant is in this group.
type presence uint8

const (
	placeHere     presence = iota
	placeFenced            // it has all its state and its old epoch, and does nothing
	placeArriving          // it has the attempt's epoch; its records are stored, but not loaded
	placeArrived           // the same, with all of its records
	placeLeft              // a tombstone, with the epoch from which it is elsewhere
)

func (m *Machine) applyFence(a *license.Attempt) (*license.Ack, error) {
	s := m.state
	t := s.leaving(a)
	if t == nil {
		return m.acked(core.NotFound, ""), nil
	}
	m.withdraw(t)
	t.place, s.away[t.name] = placeFenced, t
	s.touchTenant(t)
	return m.acked(core.OK, ""), nil
}

// anywhere returns a tenant whatever its presence; nil: it has never been here, or was removed.
func (s *state) anywhere(name core.TenantID) *tenant {
	return cmp.Or(s.tenants[name], s.away[name])
}

// leaving returns the tenant that an attempt is to move out of this group; nil: it is not here, or the
// attempt is over.
func (s *state) leaving(a *license.Attempt) *tenant {
	t := s.anywhere(a.TenantID)
	if t == nil || t.place > placeFenced || t.epoch+1 != a.Epoch {
		return nil
	}
	return t
}

func (m *Machine) applySettle(p *license.Settle) (*license.Ack, error) {
	s, name, epoch := m.state, p.Attempt.TenantID, p.Attempt.Epoch
	m.endExport(&p.Attempt)
	t := s.anywhere(name)
	var err error
	switch {
	case s.removed[name], t != nil && (t.epoch > epoch || t.epoch == epoch && t.arrival == nil): // settled before
	case !p.Here && (t == nil || t.place != placeHere):
		_, err = m.vacate(name, epoch) // also if it has nothing: an Expect may still be on its way
	case !p.Here || t == nil:
		return m.acked(core.NotFound, ""), nil
	case t.place == placeHere:
		m.admission.Lock()
		t.epoch = epoch
		m.admission.Unlock()
		s.touchTenant(t)
	case t.place == placeFenced:
		t.epoch = epoch
		m.resume(t)
	case t.place == placeArrived && t.epoch == epoch:
		err = m.moveIn(t)
	default:
		return m.acked(core.NotFound, ""), nil
	}
	return m.acked(core.OK, ""), err
}

// vacate deletes what the group has of a tenant that is out of service, and returns its tombstone. A tenant
// keeps its number, in case it comes back.
func (m *Machine) vacate(name core.TenantID, epoch uint32) (*tenant, error) {
	s := m.state
	left := s.newTenant(name, uint32(len(s.byNumber))+1)
	left.epoch, left.place = epoch, placeLeft
	before := s.away[name]
	s.away[name] = left
	if before == nil {
		s.byNumber = append(s.byNumber, left)
		s.touchTenant(left)
		return left, nil
	}
	left.Number = before.Number
	return left, m.erase(before, left)
}

// resume puts a tenant into service, as the reverse of withdraw.
func (m *Machine) resume(t *tenant) {
	s := m.state
	t.place = placeHere
	delete(s.away, t.name)
	m.admission.Lock()
	s.tenants[t.name] = t
	m.admission.Unlock()

	m.catchUpRestore(t)
	s.timeTenant(t)
	s.noteIntents(t)
	if t.alerts.Unreviewed(&t.audit) {
		s.noteUnreviewed(t)
	}
	s.LeadSince = s.Now // as after a time without a leader: its leases could not be extended
	s.touchTenant(t)
	m.outboxHead.Add(1)
}
