package tenant

import (
	"cmp"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/keys"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/notices"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/seats"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/supply"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// host implements seats.Host.
type host struct{ m *Machine }

// connect gives the engine of a state that has been loaded its host.
func (m *Machine) connect() {
	m.state.Host, m.state.Store, m.state.FullBudget = host{m}, m.store, m.cfg.WorkBudget
}

// whole returns the tenant of which the engine has a part.
func whole(t *seats.Tenant) *tenant {
	owner, _ := t.Owner.(*tenant) // see newTenant
	return owner
}

func (h host) Tenant(number uint32) *seats.Tenant      { return &h.m.state.byNumber[number-1].Tenant }
func (h host) Audit(t *seats.Tenant, r *license.Audit) { h.m.audit(whole(t), r) }
func (h host) TouchTenant(t *seats.Tenant)             { h.m.state.touchTenant(whole(t)) }
func (h host) TouchKey(k *keys.Key)                    { h.m.state.touchKey(k) }
func (h host) CheckoutLimit(t *seats.Tenant) int64     { return h.m.state.checkoutLimit(whole(t)) }

func (h host) RefusesFingerprint(t *seats.Tenant, k *keys.Key, c *license.Checkout) bool {
	return whole(t).guardsFingerprints() && h.m.state.refusesFingerprint(whole(t), k, c)
}

func (h host) CauseNumber(t *seats.Tenant, c license.Cause) uint64 {
	return h.m.causeNumber(whole(t), c)
}

func (h host) Refused(t *seats.Tenant, k *keys.Key, c *license.Checkout, l *supply.License, r *license.LeaseResult) {
	whole(t).noteRefusal(k, c, l, r.Code, r.Layer, r.Detail, h.m.state.Now)
}

func (h host) Granted(t *seats.Tenant, k *keys.Key, c *license.Checkout) {
	whole(t).endRuns(k, c, h.m.state.Now)
}

func (h host) Charged(k *keys.Key, l *supply.License, product core.ProductID, uses, minor int64) {
	for _, w := range notices.CapWarnings(h.m.state.engine.Decider, k, l, product, uses, minor) {
		h.m.on(whole(seats.TenantOf(l))).notices().Warn(l, w)
	}
}

func (h host) OverageGranted(l *supply.License) {
	about, w := notices.RaisePeak(l, h.m.store.Format())
	if w != nil {
		h.m.on(whole(seats.TenantOf(l))).notices().Warn(about, w)
	}
}

func (h host) Person(t *seats.Tenant, name string) string {
	charged := func(other string) bool {
		return whole(t).causes[license.Cause{User: other, Month: h.m.state.Month()}] != 0
	}
	inUse := func(other string) bool { return t.HasLeases(other) || charged(other) }
	if whole(t).keysByAnyUse() {
		return whole(t).users.Names.Key(name, inUse)
	}
	return whole(t).users.Names.Key(name, inUse, charged)
}

func (h host) Meet(t *seats.Tenant, name, key string) {
	if p, _ := whole(t).users.Names.Who(name); p != nil && p.Key == "" && p.RemovedMillis == 0 {
		h.m.on(whole(t)).users().SetKey(p.ID, cmp.Or(key, core.LowerName(name)))
	}
}
