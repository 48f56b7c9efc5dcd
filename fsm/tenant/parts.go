package tenant

import (
	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/alerts"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/audit"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/delivery"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/invoices"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/keys"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/notices"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/rules"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/users"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/vendors"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// The parts of the machine are the packages in internal. Each owns its state, records and handlers, and
// sees the rest of the machine only through what this file hands it.

func init() {
	mount(&users.Part, change.users, view.users)
	mount(&keys.Part, change.keys, view.base)
	mount(&rules.Part, change.rules, view.base)
	mount(&notices.Part, change.notices, view.notices)
	mount(&audit.Part, change.audit, view.audit)
	mount(&delivery.Part, change.delivery, view.delivery)
	mount(&invoices.Part, change.invoices, view.invoices)
	mount(&vendors.Part, change.vendors, view.vendors)
	mount(&alerts.Part, change.alerts, view.alerts)
	mountAs(subjectGroup, &delivery.GroupPart, func(c change) *delivery.Group { return c.m.outbox() }, (*question).outbox)
}

// change is a tenant while a command is applied to it. It implements txn.Machine.
type change struct {
	m *Machine
	t *tenant
}

func (m *Machine) on(t *tenant) change { return change{m, t} }

func (c change) view() view { return view{c.m.state, c.t, c.m.store} }

func (c change) txn() txn.Txn { return txn.Txn{View: c.view().base(), Machine: c} }

func (v view) base() txn.View {
	return txn.View{Number: v.tenant.Number, Name: v.tenant.name, URL: v.tenant.url, Now: v.state.Now, Era: license.Era(v.tenant.restored), Store: v.store}
}

func (c change) Authorize(by *license.By, action core.Action) (actor string, code core.Code) {
	_, actor, code = c.m.asker(c.t, by, action)
	return actor, code
}

func (c change) Narrow(by *license.By) bool {
	k := c.m.keyOf(c.t, by)
	return k != nil && k.Scopes.Narrow()
}

func (c change) Stale(by *license.By) bool { return c.t.users.Stale(by.Session, c.m.state.Now) }

func (c change) Audit(record *license.Audit) { c.m.audit(c.t, record) }

func (c change) Recipients(wanted func(*license.User) bool, viewers ...string) []*license.User {
	return c.t.users.Recipients(wanted, viewers...)
}

func (c change) Mail(kind string, payload any, notBefore int64) {
	c.delivery().Send(kind, payload, notBefore)
}

func (c change) Emit(kind core.EventKind, data any, peopleNotBefore int64) {
	c.delivery().Publish(kind, data, peopleNotBefore)
}

func (c change) Touch() { c.m.state.touchTenant(c.t) }

func (c change) users() *users.Txn {
	return &users.Txn{Txn: c.txn(), Users: &c.t.users, MaxUsers: c.m.state.limit(c.t, core.SizeUsers), NamedGroups: c.t.Rules.NamedGroups,
		Entries: c.t.Rules.EntriesFor, Demoted: func(u *license.User) error { return c.m.withdrawProvisioned(c.t, u) }}
}

func (v view) users() users.View {
	return users.View{View: v.base(), Users: &v.tenant.users, UsesGroups: v.tenant.Rules.UsesSSOGroups}
}

func (c change) audit() *audit.Txn {
	return &audit.Txn{Txn: c.txn(), Log: &c.t.audit, IntentsChanged: func() {
		c.m.state.noteIntents(c.t)
		c.Touch()
	}, DueChanged: func() {
		c.m.state.timeRetention(c.t)
		c.Touch()
	}}
}

func (v view) audit() audit.View { return audit.View{View: v.base(), Log: &v.tenant.audit} }

func (c change) delivery() *delivery.Txn {
	return &delivery.Txn{Txn: c.txn(), Endpoints: &c.t.endpoints, Group: c.m.outbox(), Invoices: c, Users: &c.t.users}
}

func (v view) delivery() delivery.View {
	return delivery.View{View: v.base(), Endpoints: &v.tenant.endpoints}
}

func (c change) InvoiceEndpointChanged() { c.invoices().StoreBook() }

func (c change) InvoiceTried(o *license.Outgoing) error { return c.invoices().Tried(o) }

func (c change) InvoiceMailFailed(o *license.Outgoing) { c.invoices().MailFailed(o) }

func (m *Machine) outbox() *delivery.Group {
	s := m.state
	return &delivery.Group{Outbox: &s.outbox, Store: m.store, Now: s.Now, Head: &m.outboxHead, Tenant: func(name core.TenantID) (*delivery.Txn, bool) {
		if t := s.tenants[name]; t != nil {
			return m.on(t).delivery(), false
		}
		return nil, s.away[name] != nil
	}}
}

func (q *question) outbox(look func(delivery.GroupView) error) (core.Code, error) {
	m := q.m
	m.mu.RLock()
	defer m.mu.RUnlock()
	if m.closed {
		return "", fsm.ErrClosed
	}
	s := m.state
	return core.OK, look(delivery.GroupView{Outbox: &s.outbox, Store: m.store, Now: s.Now, Dir: m.cfg.Dir, Tenant: func(name core.TenantID) (*delivery.Receiver, bool) {
		if t := s.tenants[name]; t != nil {
			return &delivery.Receiver{Number: t.Number, Endpoints: &t.endpoints, InvoiceHook: t.book.Hook(), Language: t.users.Language}, false
		}
		return nil, s.away[name] != nil
	}})
}

func (c change) invoices() *invoices.Txn {
	return &invoices.Txn{Txn: c.txn(), Book: &c.t.book, Delivery: c.delivery()}
}

func (v view) invoices() invoices.View {
	return invoices.View{View: v.base(), Book: &v.tenant.book, Endpoints: &v.tenant.endpoints, SignUp: v.signUp}
}

// signUp returns what the account has said of itself without being asked about invoices.
func (v view) signUp() license.Party {
	p := license.Party{Country: v.tenant.country, TaxNumber: v.tenant.taxID}
	for _, role := range []core.Role{core.RoleBilling, core.RoleOwner} {
		if all := v.tenant.users.Recipients(func(u *license.User) bool { return u.Role == role && u.Status == core.UserActive }); len(all) > 0 {
			p.Email = all[0].Email
			break
		}
	}
	return p
}

func (c change) vendors() *vendors.Txn { return &vendors.Txn{Txn: c.txn(), Catalog: &c.t.catalog} }

func (v view) vendors() vendors.View { return vendors.View{View: v.base(), Catalog: &v.tenant.catalog} }

func (c change) alerts() *alerts.Txn {
	return &alerts.Txn{Txn: c.txn(), Tenant: c.view().alerts().Tenant}
}

func (v view) alerts() alerts.View {
	t := v.tenant
	return alerts.View{View: v.base(), Inventory: inventory{v.state, t, v.store}, State: &t.alerts, Log: &t.audit}
}

func (c change) keys() *keys.Txn {
	return &keys.Txn{Txn: c.txn(), Keys: &c.t.Keys, Most: c.m.state.limit(c.t, core.SizeKeys), Admission: &c.m.admission, Behind: c.t.users.Behind,
		KeyOf: func(by *license.By) *keys.Key { return c.m.keyOf(c.t, by) }}
}

func (c change) rules() *rules.Txn {
	return &rules.Txn{Txn: c.txn(), Pools: c, Book: &c.t.Rules, MostEntries: c.t.Limit(core.SizeGroupEntries)}
}

func (c change) NextNumber() uint64 { return c.m.state.NextNumber(&c.t.Tenant) }
func (c change) FollowRules(product core.ProductID) {
	c.m.state.engine.Pools.FollowRules(&c.t.Tenant, product)
}
func (c change) FollowGroup(name string) { c.m.state.engine.Pools.FollowGroup(&c.t.Tenant, name) }
func (c change) Spend(work int)          { c.m.state.Budget -= work }

func (c change) notices() *notices.Txn {
	return &notices.Txn{Txn: c.txn(), State: &c.t.notices, Seats: &c.t.Tenant, Decider: c.m.state.engine.Decider, Users: &c.t.users, NextNumber: c.NextNumber}
}

func (v view) notices() notices.View {
	return notices.View{View: v.base(), State: &v.tenant.notices, Seats: &v.tenant.Tenant}
}
