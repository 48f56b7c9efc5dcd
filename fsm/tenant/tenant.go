package tenant

import (
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/audit"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/keys"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/seats"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/users"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func init() {
	handleNamed(license.OpTenant, (*Machine).applyTenant)
}

// applyTenant creates a tenant or raises its epoch. Idempotent.
func (m *Machine) applyTenant(name core.TenantID, p *license.PutTenant) (*license.Ack, error) {
	s := m.state
	t := s.tenants[name]
	switch {
	case s.removed[name]:
		return m.refuseRemoved(), nil
	case s.away[name] != nil:
		return m.acked(core.StalePlacement, ""), nil
	case t == nil:
		t = s.newTenant(name, uint32(len(s.byNumber))+1)
		t.epoch, t.url, t.checkoutsPerMinute = p.Epoch, p.URL, p.CheckoutsPerMinute
		t.plan = p.Plan
		s.enterEra(t) // the lost period may have had one of that name
		t.audit.Retain(t.plan, m.store.Format())
		t.users = users.NewTable(users.DefaultRules(m.store.Format()), t.Rules.Format)
		if len(p.DataKey) > 0 {
			m.store.Set(layout.Key4(layout.PrefixDataKey, t.Number), p.DataKey)
		}
		m.admission.Lock()
		s.tenants[name] = t
		m.admission.Unlock()
		s.byNumber = append(s.byNumber, t)
	case p.Epoch <= t.epoch:
		return m.acked(core.OK, ""), nil
	default:
		m.admission.Lock()
		t.epoch = p.Epoch
		m.admission.Unlock()
	}
	s.touchTenant(t)
	return m.acked(core.OK, ""), nil
}

func (s *state) newTenant(name core.TenantID, number uint32) *tenant {
	t := &tenant{name: name}
	t.Tenant = seats.NewTenant(t, number, &t.users)
	t.Rules.Format, t.Format = &s.Format, &s.Format
	return t
}

func (t *tenant) record() *tenantRecord {
	log := t.audit.State()
	r := &tenantRecord{
		Name: t.name, Epoch: t.epoch, URL: t.url, Rules: t.Settings,
		Licenses: uint32(len(t.LicenseByNumber)), Keys: uint32(len(t.Keys.ByNumber)),
		LeaseSequence: t.LeaseSequence, OverageSequence: t.OverageSequence, CreditSequence: t.CreditSequence,
		AuditSequence: log.Sequence, AuditHead: log.Head,
		CheckoutsPerMinute: t.checkoutsPerMinute, RateSet: t.rateSet, Minute: t.Keys.Minute.Record(),
		Plan: t.plan, Status: t.Status, Revision: t.revision, Country: t.country, TaxID: t.taxID, Removed: t.removed,
		Notes: log.Intents, AuditDays: log.Days, AuditFrom: log.From, AuditMarks: log.Marks, Logins: t.users.Rules(),
		Place: uint8(t.place), SeatSequence: t.Sequence, AuditRuns: log.Runs, Regrouping: t.Regrouping,
		RestoredMillis: t.restored, Untold: t.untold, Sizes: t.sizes,
	}
	if t.arrival != nil {
		r.Pages = t.arrival.pages
	}
	return r
}

// tenantOf is the reverse of record. The tenant has none of its other records yet.
func (s *state) tenantOf(r *tenantRecord, number uint32) *tenant {
	t := s.newTenant(r.Name, number)
	t.epoch, t.url, t.Settings, t.users = r.Epoch, r.URL, r.Rules, users.NewTable(r.Logins, t.Rules.Format)
	t.LeaseSequence, t.OverageSequence, t.CreditSequence = r.LeaseSequence, r.OverageSequence, r.CreditSequence
	t.Sequence, t.Regrouping = r.SeatSequence, r.Regrouping
	t.restored, t.untold = r.RestoredMillis, r.Untold
	t.audit = audit.Open(audit.State{Sequence: r.AuditSequence, Head: r.AuditHead, Days: r.AuditDays, From: r.AuditFrom, Marks: r.AuditMarks, Intents: r.Notes, Runs: r.AuditRuns})
	t.checkoutsPerMinute, t.Keys.Minute, t.sizes = r.CheckoutsPerMinute, keys.NewWindow(r.Minute), r.Sizes
	t.rateSet = r.RateSet
	t.plan, t.Status, t.revision, t.country, t.taxID, t.removed = r.Plan, r.Status, r.Revision, r.Country, r.TaxID, r.Removed
	if t.place = presence(r.Place); t.place == placeArriving || t.place == placeArrived {
		t.arrival = newArrival(r.Pages)
	}
	return t
}
