package keys

import (
	"bytes"
	"cmp"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/audit"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Actions in audit records about keys. Actor is who made the change.
const (
	actionKeyGenerate = "key.generate"
	actionKeyRestrict = "key.restrict"
	actionKeyRotate   = "key.rotate"
	// ActionKeyRevoke is the audit action for revoking a key.
	ActionKeyRevoke = "key.revoke"

	// ActorRevocation is the actor in the audit log for leases released along with their key.
	ActorRevocation = "key revocation"
)

var (
	maxKeyOverlap = core.MaxKeyOverlap.Milliseconds()
	keyUseTouch   = core.KeyUseTouch.Milliseconds()
)

// Refused returns the result of a refused key command.
func Refused(code core.Code, detail string) *license.KeyResult {
	return &license.KeyResult{Code: code, Detail: detail}
}

// applyKey creates a key. An existing one is left unchanged.
func (t *Txn) applyKey(p *license.PutKey) (*license.KeyResult, error) {
	actor, code := t.Authorize(&p.By, core.ActManageKeys)
	maker := t.KeyOf(&p.By)
	if maker != nil {
		maker.inherit(&p.Key)
	}
	networks, detail := checkRestrictions(&p.Key.Restrictions)
	if detail == "" {
		detail = maker.exceeded(p.Key.ExpiresMillis, &p.Key.Restrictions, networks)
	}
	same := t.Keys.ByID[p.Key.ID]
	switch {
	case code != core.OK:
		return Refused(code, ""), nil
	case same != nil && same.Origin == p.Key.Hash: // a repeated command
		return same.Result(), nil
	case same != nil:
		return Refused(core.AlreadyExists, core.WhyKeyExists.Text(same.ID)), nil
	case t.Keys.ByHash[p.Key.Hash] != nil:
		return Refused(core.AlreadyExists, core.WhyHashTaken.Text()), nil
	case p.Key.ID == "":
		return Refused(core.InvalidField, core.WhyMissing.In("key_id")), nil
	case detail != "":
		return Refused(core.InvalidField, detail), nil
	case t.Keys.InForce(t.Now) >= t.Most:
		return Refused(core.PlanLimitExceeded, core.WhyKeysFull.Text()), nil
	}
	k := &Key{Key: p.Key, Number: uint32(len(t.Keys.ByNumber)) + 1, table: t.Keys, networks: networks}
	k.Metadata = bytes.Clone(k.Metadata)
	k.Origin, k.Earlier, k.RotatedMillis, k.Keeper = k.Hash, nil, 0, ""
	if t.Format() >= 3 {
		k.CreatedBy, k.Keeper = actor, t.Behind(actor)
	}
	t.Admission.Lock()
	t.Keys.admitKey(k)
	t.Admission.Unlock()
	t.StoreKey(k)
	t.Touch()
	t.AuditKey(actionKeyGenerate, k, actor, &p.By)
	return k.Result(), nil
}

// applyRestrictKey replaces some of a key's restrictions, with immediate effect.
func (t *Txn) applyRestrictKey(p *license.RestrictKey) (*license.KeyResult, error) {
	actor, code := t.Authorize(&p.By, core.ActManageKeys)
	k := t.Keys.ByID[p.ID]
	switch {
	case code != core.OK:
		return Refused(code, ""), nil
	case k == nil:
		return Refused(core.NotFound, core.WhyKeyMissing.Text()), nil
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
		detail = t.KeyOf(&p.By).exceeded(k.ExpiresMillis, &next, networks)
	}
	if detail != "" {
		return Refused(core.InvalidField, detail), nil
	}
	if t.Format() >= 3 && t.Wider(&p.By, k) { // the caller could lock the key's users out, and then rotate it
		return Refused(core.MissingScope, core.WhyLessThanOtherKey.Text()), nil
	}
	if p.Set&(license.RestrictMinute|license.RestrictHour) != 0 {
		k.ForgetRefusals() // they were caused by the previous limit
	}
	k.Restrictions, k.networks = next, networks
	t.StoreKey(k)
	t.AuditKey(actionKeyRestrict, k, actor, &p.By)
	return k.Result(), nil
}

// applyRotateKey gives a key a new secret.
func (t *Txn) applyRotateKey(p *license.RotateKey) (*license.KeyResult, error) {
	now := t.Now
	actor, code := t.Authorize(&p.By, core.ActManageKeys)
	k := t.Keys.ByID[p.ID]
	switch {
	case code != core.OK:
		return Refused(code, ""), nil
	case k == nil:
		return Refused(core.NotFound, core.WhyKeyMissing.Text()), nil
	case k.Hash == p.Hash: // a repeated command
		return k.Result(), nil
	case t.Keys.ByHash[p.Hash] != nil:
		return Refused(core.AlreadyExists, core.WhyHashTaken.Text()), nil
	case k.Ended(now):
		return Refused(core.InvalidField, core.WhyKeyEnded.Text()), nil
	case t.Wider(&p.By, k):
		return Refused(core.MissingScope, core.WhyLessThanOtherKey.Text()), nil
	case p.OverlapMillis < 0 || p.OverlapMillis > maxKeyOverlap:
		return Refused(core.InvalidField, core.WhyOutOfRange.In("overlap_seconds", 0, maxKeyOverlap/1000)), nil
	}
	t.Admission.Lock()
	for _, forgotten := range k.Rotate(p.Hash, now, p.OverlapMillis) {
		delete(t.Keys.ByHash, forgotten.Hash)
	}
	t.Keys.ByHash[k.Hash] = k
	t.Admission.Unlock()
	if t.Format() >= 3 {
		k.Keeper = cmp.Or(t.Behind(actor), actor)
	}
	t.StoreKey(k)
	t.AuditKey(actionKeyRotate, k, actor, &p.By)
	return k.Result(), nil
}

// Revoke revokes a key, which must not be revoked already.
func (t *Txn) Revoke(k *Key) {
	k.table.Unrevoked.Place(k, -1, byExpiry)
	k.RevokedMillis = t.Now
	t.StoreKey(k)
}

// StoreKey writes the record of a key.
func (t *Txn) StoreKey(k *Key) {
	t.Put(layout.Key44(nil, layout.PrefixKey, t.Number, k.Number), &k.Key)
}

// AuditKey records an action on a key in the audit log.
func (t *Txn) AuditKey(action string, k *Key, actor string, by *license.By) {
	t.Audit(&license.Audit{Action: action, Result: audit.Success, KeyID: k.ID, Actor: actor, Address: by.Address})
}
