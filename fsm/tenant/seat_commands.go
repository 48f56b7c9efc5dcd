package tenant

import (
	"cmp"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/audit"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/seats"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// The commands of the seat engine. The machine decodes them and authorizes administrators; the engine does the rest.

func init() {
	checkout := func(m *Machine) (*license.Checkout, *license.Caller) { return &m.checkout, &m.checkout.Caller }
	beat := func(m *Machine) (*license.Heartbeat, *license.Caller) { return &m.heartbeat, &m.heartbeat.Caller }
	back := func(m *Machine) (*license.Return, *license.Caller) { return &m.giveBack, &m.giveBack.Caller }
	handleByKey(license.OpCheckout, checkout, byEngine((*seats.Engine).Checkout))
	handleByKey(license.OpHeartbeat, beat, byEngine((*seats.Engine).Heartbeat)).small = true
	handleByKey(license.OpReturn, back, byEngine((*seats.Engine).Return)).small = true
	handle(license.OpPreview, applyPreview).byKey = true
	handle(license.OpRelease, byEngine((*seats.Engine).Release)).small = true
	leave := handle(license.OpLeaveQueue, byEngine((*seats.Engine).LeaveQueue))
	leave.byKey, leave.small = true, true
	handle(license.OpEndHold, (*Machine).applyEndHold).small = true
	handle(license.OpNamedUsers, (*Machine).applyNamedUsers)
	handle(license.OpChangeNamedUsers, (*Machine).applyChangeNamedUsers)
	handle(license.OpAdjust, (*Machine).applyAdjust)
	handle(license.OpReprice, (*Machine).applyReprice)
	answer(license.QueryNamedUsers, (*question).namedUsers)
}

// applyPreview records a preview if names are hidden from keys: its answer can tell that somebody holds a seat, is excluded or has
// left, and nothing shows whether the name is the caller's own.
func applyPreview(m *Machine, t *tenant, c *license.Checkout) (*license.LeaseResult, error) {
	r, err := m.state.engine.Preview(&t.Tenant, c)
	admitted := r.Layer == core.LayerNone || r.Layer == core.LayerRate
	if k := t.Keys.ByHash[c.Caller.KeyHash]; k != nil && admitted && m.store.Format() >= 4 && t.privacy().Names != core.CircleEveryone {
		m.audit(t, &license.Audit{
			Action: "preview", Result: cmp.Or(string(r.Code), audit.Success), KeyID: k.ID, ProductID: c.ProductID, Count: c.Count,
			User: c.User, Hostname: c.Caller.Hostname, Address: c.Caller.Address, Fingerprint: c.Caller.Fingerprint,
		})
	}
	return r, err
}

// applyEndHold ends a ticket or lingering seats at an administrator's request.
func (m *Machine) applyEndHold(t *tenant, p *license.EndHold) (*license.Ack, error) {
	_, actor, code := m.asker(t, &p.By, core.ActReleaseLease)
	if code != core.OK {
		return m.acked(code, ""), nil
	}
	m.state.engine.Ledger.EndHold(&t.Tenant, p, actor)
	return m.acked(core.OK, ""), nil
}

// namedUsers answers QueryNamedUsers; the name is a license's id.
func (q *question) namedUsers(ask *license.ListByName) (*license.NamedUsers, error) {
	var users []license.NamedUser
	var placeless []string
	var pool *seats.Pool
	search, shown := fsm.ParseSearch(ask.Search), &license.NamedUsers{Code: core.NotFound, Detail: core.WhyLicenseMissing.Text()}
	list := sortedList[*seats.NamedUser]{
		name:  func(u *seats.NamedUser) string { return u.User },
		finds: func(u *seats.NamedUser) bool { return search.Finds(u.User) },
		take: func(u *seats.NamedUser) {
			users = append(users, u.Shown())
			if pool.MaxNamed() > 0 && !pool.HasPlace(u) {
				placeless = append(placeless, u.User)
			}
		},
	}
	next, code, err := list.page(q, ask.Cursor, cmp.Or(ask.Limit, core.MaxNamedUsers), func(v view) (named container.Sorted[*seats.NamedUser]) {
		if l := v.tenant.Licenses[core.LicenseID(ask.Name)]; l != nil {
			shown, named = seats.NamedUsersOf(l)
			pool = seats.PoolOf(l)
		}
		return named
	})
	shown.SetPlaceless(placeless)
	if shown.Users, shown.Next = users, next; code != core.OK {
		shown = &license.NamedUsers{Code: code}
	}
	return shown, err
}

func (m *Machine) applyNamedUsers(t *tenant, p *license.PutNamedUsers) (*license.NamedUsers, error) {
	_, actor, code := m.asker(t, &p.By, core.ActManageSettings)
	if code != core.OK {
		return &license.NamedUsers{Code: code}, nil
	}
	return m.state.engine.Pools.SetNamedUsers(&t.Tenant, p, actor), nil
}

func (m *Machine) applyChangeNamedUsers(t *tenant, p *license.ChangeNamedUsers) (*license.Ack, error) {
	_, actor, code := m.asker(t, &p.By, core.ActManageSettings)
	if code != core.OK {
		return &license.Ack{Code: code}, nil
	}
	return m.state.engine.Pools.ChangeNamedUsers(&t.Tenant, p, actor), nil
}

// byEngine returns a handler that hands its command to the engine.
func byEngine[P, R any](do func(*seats.Engine, *seats.Tenant, P) (R, error)) func(*Machine, *tenant, P) (R, error) {
	return func(m *Machine, t *tenant, p P) (R, error) { return do(m.state.engine, &t.Tenant, p) }
}

func (m *Machine) applyAdjust(t *tenant, p *license.Adjust) (*license.AdjustResult, error) {
	return m.state.engine.Adjust(&t.Tenant, p)
}

func (m *Machine) applyReprice(t *tenant, p *license.Reprice) (*license.Ack, error) {
	return m.state.engine.Charges.Of(&t.Tenant).Reprice(p)
}
