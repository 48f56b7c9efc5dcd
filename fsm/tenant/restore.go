package tenant

import (
	"math"
	"time"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/audit"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/mails"
)

func init() { handleGroup(license.OpTellRestore, (*Machine).applyTellRestore).small = true }

// toldRecords is about how many records one TellRestore writes.
const toldRecords = 500

// LeadRestored is Lead in a cluster that was restored.
func (m *Machine) LeadRestored(node string, r license.Restore) []byte {
	f := max(fsm.Format(m.Format()), license.OpTellRestore.Since)
	return txn.Append(fsm.Header{Op: license.OpLead.Op, Format: f}.Append(nil), &license.Lead{Node: node, Restore: r}, f)
}

// noteRestore begins a new era if an entry's first command is a Lead with a later restore. That comes before the entry's
// timers: they catch up with the lost period, and would use its ids again.
func (m *Machine) noteRestore(commands [][]byte) {
	if len(commands) == 0 || len(commands[0]) == 0 || fsm.Op(commands[0][0]) != license.OpLead.Op {
		return
	}
	var lead license.Lead
	s := m.state
	if _, _, payload, err := fsm.SplitHeader(commands[0]); err != nil || txn.Decode(&lead, payload) != nil || lead.Restore.AtMillis <= s.restore.AtMillis {
		return // applying the command reports an error
	}
	s.restore, s.outbox.Sequence = lead.Restore, max(s.outbox.Sequence, license.Era(lead.Restore.AtMillis))
	for _, t := range s.byNumber {
		if t.place == placeHere && !t.removed { // the others: see catchUpRestore
			s.enterEra(t)
			t.untold = t.name != core.OperatorsAccount
		}
	}
}

// enterEra lets a tenant's ids go on in the era of the latest restore. The parts and the audit log follow at their next id.
func (s *state) enterEra(t *tenant) {
	t.restored = s.restore.AtMillis
	era := license.Era(t.restored)
	t.LeaseSequence, t.OverageSequence, t.Sequence = max(t.LeaseSequence, era), max(t.OverageSequence, era), max(t.Sequence, era)
	s.touchTenant(t)
}

// catchUpRestore is for a tenant that comes into service, and may have been between two groups at the restore.
func (m *Machine) catchUpRestore(t *tenant) {
	if t.restored < m.state.restore.AtMillis {
		m.state.enterEra(t)
		m.tellRestore(t, math.MaxInt)
	}
}

func (m *Machine) applyTellRestore(*license.TellRestore) (*license.RestoreTold, error) {
	left := toldRecords
	for _, t := range m.state.byNumber {
		if !t.untold || t.place != placeHere {
			continue
		}
		if left -= m.tellRestore(t, left); left <= 0 {
			return &license.RestoreTold{More: true}, nil
		}
	}
	return &license.RestoreTold{}, nil
}

// tellRestore ends the sessions of so many users at most. Once none is left it tells the account's log and its owners.
// It returns how many records it has written.
func (m *Machine) tellRestore(t *tenant, most int) (records int) {
	c, r := m.on(t), m.state.restore
	if records = c.users().LogOutAll(most); records == most {
		return records
	}
	t.untold = false
	asOf := mails.Time(r.AsOfMillis)
	c.Audit(&license.Audit{Action: audit.ActionRestore + " " + asOf.UTC().Format(time.RFC3339), Result: audit.Success, Actor: audit.ActorPlatform})
	vendor, _ := t.name.Vendor()
	owners := t.users.Recipients(func(u *license.User) bool { return u.Role == core.RoleOwner && u.Leads() })
	for _, u := range owners {
		c.Mail(mails.KindRestored, &mails.Restored{
			TenantID: t.name, TenantURL: t.url, UserID: u.ID, Email: u.Email, Name: u.Name, VendorID: vendor, AsOf: asOf, At: mails.Time(r.AtMillis),
		}, 0)
	}
	return records + 1 + len(owners)
}
