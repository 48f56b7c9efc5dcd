package tenant

import (
	"maps"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/keys"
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
	k := t.keys.ByID[r.ID]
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

// releaseSome goes on releasing a revoked key's leases, and then its lingering seats, while there is effort left.
func (m *Machine) releaseSome(t *tenant, k *keys.Key) {
	spent := func(effort int) bool {
		m.effort -= effort
		return m.effort <= 0 && m.state.pooling
	}
	defer func() {
		if m.state.timeKey(k); m.state.pooling {
			m.state.touchKey(k)
		}
	}()
	for at := t.leases.after(k.Releasing - 1); at < len(t.leases.order); at++ {
		l, effort := t.leases.order[at].lease, 1
		if l == nil {
			continue
		}
		if k.Releasing = l.id + 1; l.key == k && !l.borrowed() {
			m.release(l, keys.ActorRevocation)
			at, effort = t.leases.after(l.id)-1, changeCost // the table may have been compacted
		}
		if spent(effort) {
			return
		}
	}
	holds := slices.DeleteFunc(slices.Collect(maps.Values(t.seats.holds)), func(h *hold) bool { return h.asker.Key != k || h.isTicket() })
	slices.SortFunc(holds, byNumber)
	for _, h := range holds {
		if m.endLingering(h); spent(changeCost) {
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
	s.timers.Set(timers.ID{Kind: timers.Key, Tenant: k.TenantNumber(), Number: uint64(k.Number)}, at)
}

// use records the use of a key.
func (m *Machine) use(k *keys.Key) {
	changed := k.Use(m.state.Now)
	if changed {
		m.state.touchKey(k)
	}
}

// key answers QueryKey.
func (q *question) key(ask *license.FindKey) (*license.KeyFacts, error) {
	facts := &license.KeyFacts{}
	code, err := q.read(func(v view) error {
		var k *keys.Key
		now := max(v.state.Now, ask.NowMillis)
		if k, facts.Layer, facts.Code = v.tenant.keys.Admit(&ask.Caller, 0, now, v.store.Format()); facts.Code == core.OK {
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
	k := t.keys.ByHash[p.Hash]
	if k == nil {
		return m.acked(core.NotFound, core.WhyKeyMissing.Text()), nil
	}
	m.use(k)
	return m.acked(core.OK, ""), nil
}

// ClientCAs answers QueryClientCAs.
func (q *question) clientCAs(*license.ListClientCAs) (*license.ClientCAs, error) {
	r := &license.ClientCAs{}
	code, err := q.read(func(v view) error {
		r = v.tenant.keys.ClientCAs()
		return nil
	})
	r.Code = code
	return r, err
}
