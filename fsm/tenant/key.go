package tenant

import (
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/keys"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/seats"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/timers"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func init() {
	handle(license.OpTouchKey, (*Machine).applyTouchKey)
	handle(license.OpRevokeKey, (*Machine).applyRevokeKey)
	answer(license.QueryClientCAs, (*question).clientCAs)
	answer(license.QueryKey, (*question).key)
}

// applyRevokeKey permanently revokes a key and, if requested, releases its leases in the order
// in which they were granted, except for borrowed ones.
func (m *Machine) applyRevokeKey(t *tenant, r *license.RevokeKey) (*license.KeyResult, error) {
	_, actor, code := m.asker(t, &r.By, core.ActManageKeys)
	k := t.Keys.ByID[r.ID]
	switch {
	case code != core.OK:
		return keys.Refused(code, ""), nil
	case k == nil:
		return keys.Refused(core.NotFound, core.WhyKeyMissing.Text()), nil
	case m.store.Format() >= 3 && m.on(t).keys().Wider(&r.By, k):
		return keys.Refused(core.MissingScope, core.WhyLessThanOtherKey.Text()), nil
	}
	if k.RevokedMillis == 0 {
		m.on(t).keys().Revoke(k)
		m.on(t).keys().AuditKey(keys.ActionKeyRevoke, k, actor, &r.By)
		m.on(t).alerts().KeyRevoked(k.ID, actor)
	}
	if r.ReleaseLeases {
		k.Releasing = 1
		m.releaseSome(t, k)
	}
	return k.Result(), nil
}

// releaseSome goes on releasing a revoked key's leases, and then its lingering seats, while the work budget lasts.
func (m *Machine) releaseSome(t *tenant, k *keys.Key) {
	spent := func() bool { return m.state.Budget <= 0 && m.state.Pooling }
	defer func() {
		if m.state.timeKey(k); m.state.Pooling {
			m.state.touchKey(k)
		}
	}()
	for l := range t.LeasesAfter(k.Releasing - 1) {
		cost := 1
		if k.Releasing = l.ID() + 1; l.Key() == k && !l.Borrowed() {
			m.state.engine.Leases.Release(l, keys.ActorRevocation)
			cost = seats.ChangeCost
		}
		m.state.Budget -= cost
		if spent() {
			return
		}
	}
	for _, h := range t.HoldsWhere(func(h *seats.Hold) bool { return h.Requester().Key == k && !h.IsTicket() }) {
		m.state.engine.Ledger.EndLingering(h)
		m.state.Budget -= seats.ChangeCost
		if spent() {
			return
		}
	}
	k.Releasing = 0
}

func (s *state) timeKey(k *keys.Key) {
	at := calendar.Never
	if k.Releasing != 0 {
		at = k.RevokedMillis
	}
	s.Timers.Set(timers.ID{Kind: timers.Key, Tenant: k.TenantNumber(), Number: uint64(k.Number)}, at)
}

// key answers QueryKey.
func (q *question) key(ask *license.FindKey) (*license.KeyFacts, error) {
	facts := &license.KeyFacts{}
	code, err := q.read(func(v view) error {
		var k *keys.Key
		now := max(v.state.Now, ask.NowMillis)
		if k, facts.Layer, facts.Code = v.tenant.Keys.Admit(&ask.Caller, 0, now, v.store.Format()); facts.Code == core.OK {
			facts.Key = k.State()
		}
		facts.Detail = k.Refusal(facts.Code, &ask.Caller, now)
		return nil
	})
	if code != core.OK {
		facts.Code = code
	}
	return facts, err
}

// applyTouchKey records the use of a key.
func (m *Machine) applyTouchKey(t *tenant, p *license.TouchKey) (*license.Ack, error) {
	k := t.Keys.ByHash[p.Hash]
	if k == nil {
		return m.acked(core.NotFound, core.WhyKeyMissing.Text()), nil
	}
	m.state.engine.UseKey(k)
	return m.acked(core.OK, ""), nil
}

// clientCAs answers QueryClientCAs.
func (q *question) clientCAs(*license.ListClientCAs) (*license.ClientCAs, error) {
	r := &license.ClientCAs{}
	code, err := q.read(func(v view) error {
		r = v.tenant.Keys.ClientCAs()
		return nil
	})
	r.Code = code
	return r, err
}
