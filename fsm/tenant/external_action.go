package tenant

import (
	"cmp"
	"slices"
	"time"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Changes that an account's users and API keys make to licenses, customers and vendors are
// carried out by the directory, or in another tenant's group, but the account's audit log is
// kept here. So the account is told first who is about to do what, and afterwards what came of
// it. If a node is lost in between, the log neither misses an action nor claims one that
// didn't happen, and the directory never sees personal data or client addresses.

func init() {
	handle(license.OpLogAction, (*Machine).applyLogAction)
	handle(license.OpLogIntent, (*Machine).applyLogIntent)
	handle(license.OpDropIntent, (*Machine).applyDropIntent)
}

// noteMemory is how long an intent waits for its outcome.
const noteMemory = int64(time.Minute / time.Millisecond)

// applyLogIntent stores who is about to do what elsewhere. If the outcome is never reported,
// because a node was lost, the intent still ends up in the audit log (see forgetIntended).
func (m *Machine) applyLogIntent(t *tenant, p *license.ExternalAction) (*license.Ack, error) {
	_, actor, code := m.asker(t, &p.By, core.ActViewLicenses)
	switch {
	case code != core.OK:
		return m.acked(code, ""), nil
	case p.ID == [16]byte{}:
		return m.acked(core.InvalidField, core.WhyMissing.In("id")), nil
	case t.intended(p.ID) >= 0:
		return m.acked(core.OK, ""), nil
	case len(t.notes) >= core.MaxIntended:
		return m.acked(core.Overloaded, core.WhyActionsWait.Text()), nil
	}
	if p.By.Platform && p.Operator != "" {
		actor = p.Operator
	}
	s := m.state
	if len(t.notes) == 0 {
		s.noting = append(s.noting, t)
	}
	t.notes = append(t.notes, intentRecord{
		ID: p.ID, AtMillis: s.clock, Action: p.Action, LicenseID: p.LicenseID, ProductID: p.ProductID, Subject: p.Subject, Actor: actor, Address: p.By.Address,
	})
	s.touchTenant(t)
	return m.acked(core.OK, ""), nil
}

// intended returns the index of an intent, or -1 if it is unknown or has been dropped.
func (t *tenant) intended(id [16]byte) int {
	return slices.IndexFunc(t.notes, func(n intentRecord) bool { return n.ID == id })
}

// takeIntended removes an intent and returns it.
func (m *Machine) takeIntended(t *tenant, at int) intentRecord {
	n := t.notes[at]
	t.notes = slices.Delete(t.notes, at, at+1)
	if len(t.notes) == 0 {
		m.state.noting = slices.DeleteFunc(m.state.noting, func(other *tenant) bool { return other == t })
	}
	m.state.touchTenant(t)
	return n
}

// applyLogAction records in the audit log what was done elsewhere. If the intent was logged
// before, the actor is known from it; otherwise the sender must identify one.
func (m *Machine) applyLogAction(t *tenant, p *license.ExternalAction) (*license.Ack, error) {
	if p.ID != [16]byte{} {
		if at := t.intended(p.ID); at >= 0 {
			n := m.takeIntended(t, at)
			n.LicenseID, n.ProductID, n.Subject = p.LicenseID, p.ProductID, p.Subject
			n.AtMillis = 0
			m.recordAction(t, &n, cmp.Or(string(p.Outcome), resultSuccess))
		}
		return m.acked(core.OK, ""), nil // if it is repeated, the record already exists
	}
	_, actor, code := m.asker(t, &p.By, core.ActViewLicenses)
	if code == core.OK {
		m.recordAction(t, &intentRecord{
			Action: p.Action, LicenseID: p.LicenseID, ProductID: p.ProductID, Subject: p.Subject, Actor: actor, Address: p.By.Address,
		}, resultSuccess)
	}
	return m.acked(code, ""), nil
}

// applyDropIntent drops the intent of an action that was refused, so had no effect.
func (m *Machine) applyDropIntent(t *tenant, p *license.DropIntent) (*license.Ack, error) {
	if at := t.intended(p.ID); at >= 0 {
		m.takeIntended(t, at)
	}
	return m.acked(core.OK, ""), nil
}

// recordAction writes an intent to the audit log, with its own time if it has one.
func (m *Machine) recordAction(t *tenant, n *intentRecord, result string) {
	m.entry = license.Audit{
		AtMillis: n.AtMillis, Action: n.Action, Result: result, LicenseID: n.LicenseID, ProductID: n.ProductID, User: n.Subject, Actor: n.Actor, Address: n.Address,
	}
	m.recordAudit(t)
}

// intentsDue returns when the next intent has to be written to the audit log, or never if
// there is none.
func (s *state) intentsDue() int64 {
	due := never
	for _, t := range s.noting {
		due = min(due, t.notes[0].AtMillis+noteMemory)
	}
	return due
}

// forgetIntended writes intents whose outcome was never reported to the audit log, with the
// time at which they were logged. It runs at the start of every entry.
func (m *Machine) forgetIntended() {
	for _, t := range slices.Clone(m.state.noting) {
		for len(t.notes) > 0 && m.state.clock-t.notes[0].AtMillis >= noteMemory {
			n := m.takeIntended(t, 0)
			m.recordAction(t, &n, string(core.OutcomeUnknown))
		}
	}
}
