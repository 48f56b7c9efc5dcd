package tenant

import (
	"bytes"
	"cmp"
	"maps"
	"net/netip"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/audit"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func init() {
	handle(license.OpTouchKey, (*Machine).applyTouchKey)
	handle(license.OpKey, (*Machine).applyKey)
	handle(license.OpRestrictKey, (*Machine).applyRestrictKey)
	handle(license.OpRotateKey, (*Machine).applyRotateKey)
	handle(license.OpRevokeKey, (*Machine).applyRevokeKey)
	answer(license.QueryKey, (*question).key)
}

// Actions in audit records about keys. Actor is who made the change.
const (
	actionKeyGenerate = "key.generate"
	actionKeyRestrict = "key.restrict"
	actionKeyRotate   = "key.rotate"
	actionKeyRevoke   = "key.revoke"

	// actorRevocation is the actor in the audit log for leases released along with their key.
	actorRevocation = "key revocation"
)

var (
	maxKeyOverlap = core.MaxKeyOverlap.Milliseconds()
	keyUseTouch   = core.KeyUseTouch.Milliseconds()
)

func refusedKey(code core.Code, detail string) *license.KeyResult {
	return &license.KeyResult{Code: code, Detail: detail}
}

func (k *key) result() *license.KeyResult { return &license.KeyResult{Key: k.state()} }

func (k *key) state() license.KeyState {
	return license.KeyState{Key: k.Key, LastUsedMillis: k.lastUsed}
}

// ended reports whether a key is revoked or has expired.
func (k *key) ended(now int64) bool {
	return k.RevokedMillis != 0 || k.ExpiresMillis != 0 && now >= k.ExpiresMillis
}

// applyKey creates a key. An existing one is left unchanged.
func (m *Machine) applyKey(t *tenant, p *license.PutKey) (*license.KeyResult, error) {
	_, actor, code := m.asker(t, &p.By, core.ActManageKeys)
	maker := m.keyOf(t, &p.By)
	if maker != nil {
		maker.inherit(&p.Key)
	}
	networks, detail := checkRestrictions(&p.Key.Restrictions)
	if detail == "" {
		detail = maker.exceeded(p.Key.ExpiresMillis, &p.Key.Restrictions, networks)
	}
	same := t.keyByID[p.Key.ID]
	switch {
	case code != core.OK:
		return refusedKey(code, ""), nil
	case same != nil && same.Origin == p.Key.Hash: // a repeated command
		return same.result(), nil
	case same != nil:
		return refusedKey(core.AlreadyExists, core.WhyKeyExists.Text(same.ID)), nil
	case t.keyByHash[p.Key.Hash] != nil:
		return refusedKey(core.AlreadyExists, core.WhyHashTaken.Text()), nil
	case p.Key.ID == "":
		return refusedKey(core.InvalidField, core.WhyMissing.In("key_id")), nil
	case detail != "":
		return refusedKey(core.InvalidField, detail), nil
	case t.keysInForce(m.state.clock) >= m.state.limit(t, core.SizeKeys):
		return refusedKey(core.PlanLimitExceeded, core.WhyKeysFull.Text()), nil
	}
	k := &key{Key: p.Key, number: uint32(len(t.keyByNumber)) + 1, tenant: t, networks: networks}
	k.Metadata = bytes.Clone(k.Metadata)
	k.Origin, k.Earlier, k.RotatedMillis, k.Keeper = k.Hash, nil, 0, ""
	if m.store.Format() >= 3 {
		k.CreatedBy, k.Keeper = actor, t.users.Behind(actor)
	}
	m.admission.Lock()
	t.admitKey(k)
	m.admission.Unlock()
	m.storeKey(k)
	m.state.touchTenant(t)
	m.auditKey(actionKeyGenerate, k, actor, &p.By)
	return k.result(), nil
}

// checkRestrictions parses the networks and returns the Reason why the restrictions are not valid,
// or "".
func checkRestrictions(r *license.Restrictions) (networks []netip.Prefix, detail string) {
	switch {
	case len(r.Hostnames) > core.MaxKeyHostnames:
		return nil, core.WhyTooMany.In("allowed_hostnames", core.MaxKeyHostnames)
	case len(r.Networks) > core.MaxKeyNetworks:
		return nil, core.WhyTooMany.In("allowed_ip_ranges", core.MaxKeyNetworks)
	case r.CertName != "" && !r.CertRequired:
		return nil, core.WhyNeedsField.In("client_cert_cn", "require_mtls")
	case r.CertSAN != "" && !r.CertRequired:
		return nil, core.WhyNeedsField.In("client_cert_san", "require_mtls")
	case r.CheckoutsPerMinute < 0 || r.CheckoutsPerMinute > core.MaxRateLimit:
		return nil, core.WhyOutOfRange.In("checkouts_per_minute", 0, core.MaxRateLimit)
	case r.RequestsPerHour < 0 || r.RequestsPerHour > core.MaxRateLimit:
		return nil, core.WhyOutOfRange.In("requests_per_hour", 0, core.MaxRateLimit)
	}
	for _, text := range r.Networks {
		network, err := netip.ParsePrefix(text)
		if err != nil {
			return nil, core.WhyNotANetwork.In("allowed_ip_ranges", text)
		}
		networks = append(networks, network)
	}
	return networks, ""
}

// keysInForce counts the keys that are neither revoked nor expired.
func (t *tenant) keysInForce(now int64) int {
	return t.unrevoked.Size - t.unrevoked.Search(func(k *key) int { return container.TrueFirst(k.ended(now), false) })
}

func byExpiry(a, b *key) int {
	return cmp.Or(cmp.Compare(cmp.Or(a.ExpiresMillis, calendar.Never), cmp.Or(b.ExpiresMillis, calendar.Never)), cmp.Compare(a.number, b.number))
}

// revoke revokes a key that isn't yet.
func (m *Machine) revoke(k *key) {
	k.tenant.unrevoked.Place(k, -1, byExpiry)
	k.RevokedMillis = m.state.clock
	m.storeKey(k)
}

// admitKey adds a key to the tables.
func (t *tenant) admitKey(k *key) {
	t.keyByNumber = append(t.keyByNumber, k)
	t.keyOrder.Place(k, 1, func(a, b *key) int { return cmp.Compare(a.ID, b.ID) })
	if k.RevokedMillis == 0 {
		t.unrevoked.Place(k, 1, byExpiry)
	}
	t.keyByID[k.ID] = k
	t.keyByHash[k.Hash] = k
	for i := range k.Earlier {
		t.keyByHash[k.Earlier[i].Hash] = k
	}
}

func (m *Machine) storeKey(k *key) {
	m.keyBytes = layout.Key44(m.keyBytes, layout.PrefixKey, k.tenant.number, k.number)
	m.put(m.keyBytes, &k.Key)
}

// auditKey records an action on a key in the audit log.
func (m *Machine) auditKey(action string, k *key, actor string, by *license.By) {
	m.entry = license.Audit{Action: action, Result: audit.Success, KeyID: k.ID, Actor: actor, Address: by.Address}
	m.recordAudit(k.tenant)
}

// applyRestrictKey replaces some of a key's restrictions, effective from now on.
func (m *Machine) applyRestrictKey(t *tenant, p *license.RestrictKey) (*license.KeyResult, error) {
	_, actor, code := m.asker(t, &p.By, core.ActManageKeys)
	k := t.keyByID[p.ID]
	switch {
	case code != core.OK:
		return refusedKey(code, ""), nil
	case k == nil:
		return refusedKey(core.NotFound, core.WhyKeyMissing.Text()), nil
	}
	next := k.Restrictions
	if p.Set&license.RestrictHostnames != 0 {
		next.Hostnames = p.Restrictions.Hostnames
	}
	if p.Set&license.RestrictNetworks != 0 {
		next.Networks = p.Restrictions.Networks
	}
	if p.Set&license.RestrictCertificate != 0 {
		next.CertRequired, next.CertName, next.CertSAN = p.Restrictions.CertRequired, p.Restrictions.CertName, p.Restrictions.CertSAN
	}
	if p.Set&license.RestrictMinute != 0 {
		next.CheckoutsPerMinute = p.Restrictions.CheckoutsPerMinute
	}
	if p.Set&license.RestrictHour != 0 {
		next.RequestsPerHour = p.Restrictions.RequestsPerHour
	}
	if p.Set&license.RestrictChanging != 0 {
		next.Changing = p.Restrictions.Changing
	}
	networks, detail := checkRestrictions(&next)
	if detail == "" {
		detail = m.keyOf(t, &p.By).exceeded(k.ExpiresMillis, &next, networks)
	}
	if detail != "" {
		return refusedKey(core.InvalidField, detail), nil
	}
	if m.store.Format() >= 3 && m.wider(t, &p.By, k) { // it would lock the key's users out, and could then rotate it
		return refusedKey(core.MissingScope, core.WhyLessThanOtherKey.Text()), nil
	}
	if p.Set&(license.RestrictMinute|license.RestrictHour) != 0 {
		k.refused = limitRefusals{} // by the earlier limit
	}
	k.Restrictions, k.networks = next, networks
	m.storeKey(k)
	m.auditKey(actionKeyRestrict, k, actor, &p.By)
	return k.result(), nil
}

// applyRotateKey gives a key a new secret.
func (m *Machine) applyRotateKey(t *tenant, p *license.RotateKey) (*license.KeyResult, error) {
	now := m.state.clock
	_, actor, code := m.asker(t, &p.By, core.ActManageKeys)
	k := t.keyByID[p.ID]
	switch {
	case code != core.OK:
		return refusedKey(code, ""), nil
	case k == nil:
		return refusedKey(core.NotFound, core.WhyKeyMissing.Text()), nil
	case k.Hash == p.Hash: // a repeated command
		return k.result(), nil
	case t.keyByHash[p.Hash] != nil:
		return refusedKey(core.AlreadyExists, core.WhyHashTaken.Text()), nil
	case k.ended(now):
		return refusedKey(core.InvalidField, core.WhyKeyEnded.Text()), nil
	case m.wider(t, &p.By, k):
		return refusedKey(core.MissingScope, core.WhyLessThanOtherKey.Text()), nil
	case p.OverlapMillis < 0 || p.OverlapMillis > maxKeyOverlap:
		return refusedKey(core.InvalidField, core.WhyOutOfRange.In("overlap_seconds", 0, maxKeyOverlap/1000)), nil
	}
	m.admission.Lock()
	for _, forgotten := range k.Rotate(p.Hash, now, p.OverlapMillis) {
		delete(t.keyByHash, forgotten.Hash)
	}
	t.keyByHash[k.Hash] = k
	m.admission.Unlock()
	if m.store.Format() >= 3 {
		k.Keeper = cmp.Or(t.users.Behind(actor), actor)
	}
	m.storeKey(k)
	m.auditKey(actionKeyRotate, k, actor, &p.By)
	return k.result(), nil
}

// applyRevokeKey permanently revokes a key and, if requested, releases its leases in the order
// in which they were granted, except for borrowed ones.
func (m *Machine) applyRevokeKey(t *tenant, r *license.RevokeKey) (*license.KeyResult, error) {
	_, actor, code := m.asker(t, &r.By, core.ActManageKeys)
	k := t.keyByID[r.ID]
	switch {
	case code != core.OK:
		return refusedKey(code, ""), nil
	case k == nil:
		return refusedKey(core.NotFound, core.WhyKeyMissing.Text()), nil
	case m.store.Format() >= 3 && m.wider(t, &r.By, k):
		return refusedKey(core.MissingScope, core.WhyLessThanOtherKey.Text()), nil
	}
	if k.RevokedMillis == 0 {
		m.revoke(k)
		m.auditKey(actionKeyRevoke, k, actor, &r.By)
		m.on(t).alerts().KeyRevoked(k.ID, actor)
	}
	if r.ReleaseLeases {
		k.releasing = 1
		m.releaseSome(k)
	}
	return k.result(), nil
}

// releaseSome goes on releasing a revoked key's leases, and then its lingering seats, while there is effort left.
func (m *Machine) releaseSome(k *key) {
	t := k.tenant
	spent := func(effort int) bool {
		m.effort -= effort
		return m.effort <= 0 && m.state.pooling
	}
	defer func() {
		if m.state.timeKey(k); m.state.pooling {
			m.state.touchKey(k)
		}
	}()
	for at := t.leases.after(k.releasing - 1); at < len(t.leases.order); at++ {
		l, effort := t.leases.order[at].lease, 1
		if l == nil {
			continue
		}
		if k.releasing = l.id + 1; l.key == k && !l.borrowed() {
			m.release(l, actorRevocation)
			at, effort = t.leases.after(l.id)-1, changeCost // the table may have been compacted
		}
		if spent(effort) {
			return
		}
	}
	holds := slices.DeleteFunc(slices.Collect(maps.Values(t.seats.holds)), func(h *hold) bool { return h.asker.key != k || h.isTicket() })
	slices.SortFunc(holds, byNumber)
	for _, h := range holds {
		if m.endLingering(h); spent(changeCost) {
			return
		}
	}
	k.releasing = 0
}

func (s *state) timeKey(k *key) {
	at := calendar.Never
	if k.releasing != 0 {
		at = k.RevokedMillis
	}
	s.timers.Set(k.timerID(), at)
}

// use records the use of a key, with a resolution of one minute, so that a busy key is not
// written every time.
func (m *Machine) use(k *key) {
	if m.state.clock-k.lastUsed >= keyUseTouch || k.lastUsed == 0 {
		k.lastUsed = m.state.clock
		m.state.touchKey(k)
	}
}

// refusal returns the Reason for a refusal whose code leaves something open: what is wrong with the
// client certificate, or that only the secret that was sent has expired, not the key itself.
// Otherwise it returns "".
func (k *key) refusal(code core.Code, c *license.Caller, now int64) string {
	if k != nil && code == core.ClientCertificateMismatch {
		_, why := k.checkCertificate(c)
		return why
	}
	if k == nil || code != core.KeyExpired || k.ended(now) {
		return ""
	}
	for i := range k.Earlier {
		if s := &k.Earlier[i]; s.Hash == c.KeyHash {
			return core.WhySecretRotated.Text(k.ID, calendar.FormatTime(s.RotatedMillis), calendar.FormatTime(s.UntilMillis))
		}
	}
	return ""
}

// key answers QueryKey.
func (q *question) key(ask *license.FindKey) (*license.KeyFacts, error) {
	facts := &license.KeyFacts{}
	code, err := q.read(func(v view) error {
		var k *key
		now := max(v.state.clock, ask.NowMillis)
		if k, facts.Layer, facts.Code = v.tenant.admitted(&ask.Caller, 0, now, v.store.Format()); facts.Code == core.OK {
			facts.Key = k.state()
		}
		facts.Detail = k.refusal(facts.Code, &ask.Caller, now)
		return nil
	})
	if code != core.OK {
		facts.Code = code
	}
	return facts, err
}

// applyTouchKey records the use of a key.
func (m *Machine) applyTouchKey(t *tenant, p *license.TouchKey) (*license.Ack, error) {
	k := t.keyByHash[p.Hash]
	if k == nil {
		return m.acked(core.NotFound, core.WhyKeyMissing.Text()), nil
	}
	m.use(k)
	return m.acked(core.OK, ""), nil
}
