package tenant

import (
	"slices"

	"github.com/tinylib/msgp/msgp"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/keys"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/seats"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Admit refuses commands that must not fill the log before they are proposed: from unknown
// keys, for tenants that are not in this group, and undecodable ones. Refusals of a known key
// are left to Apply, which records them.
func (m *Machine) Admit(_ int64, command []byte) []byte {
	h, name, payload, err := fsm.SplitHeader(command)
	if err != nil {
		return txn.Append(nil, &license.Ack{Code: core.Internal, Detail: err.Error()}, fsm.FirstFormat)
	}
	o := operations[h.Op]
	if o == nil || h.Format.Check() != nil {
		return txn.Append(nil, &license.Ack{Code: core.Internal, Detail: errUnknownOp.Error()}, h.Format)
	}
	if len(payload) > license.MaxLength && exceedsFormat5(h, payload) {
		return txn.Append(nil, o.tooLong(), h.Format)
	}
	if !o.byKey {
		return nil
	}
	hash, err := callerHash(payload)
	if err != nil {
		return txn.Append(nil, &license.LeaseResult{Code: core.Internal, Detail: err.Error()}, h.Format)
	}
	m.admission.RLock()
	t := m.state.tenants[core.TenantID(name)]
	here := t != nil && t.epoch == h.Epoch
	known := here && t.Keys.ByHash[hash] != nil
	m.admission.RUnlock()
	switch {
	case !here:
		return txn.Append(nil, &license.LeaseResult{Code: core.StalePlacement}, h.Format)
	case !known:
		return txn.Append(nil, &license.LeaseResult{Code: core.Unauthenticated, Layer: core.LayerKey}, h.Format)
	}
	return nil
}

// AllowedWhenDiskLow reports whether a command creates nothing new (see cluster.Machine).
func (m *Machine) AllowedWhenDiskLow(command []byte) bool {
	h, _, _, err := fsm.SplitHeader(command)
	return err == nil && operations[h.Op] != nil && operations[h.Op].small
}

// MayWait reports whether a command is in no hurry: a heartbeat comes long before its lease expires.
func MayWait(command []byte) bool {
	return len(command) > 0 && fsm.Op(command[0]) == license.OpHeartbeat.Op
}

// callerHash reads the key hash of a payload whose first field is a Caller.
func callerHash(payload []byte) (hash [32]byte, err error) {
	_, rest, err := msgp.ReadArrayHeaderBytes(payload)
	if err == nil {
		_, rest, err = msgp.ReadArrayHeaderBytes(rest)
	}
	if err == nil {
		_, err = msgp.ReadExactBytes(rest, hash[:])
	}
	return hash, err
}

// guardsFingerprints reports whether the fingerprint of a checkout matters at all.
func (t *tenant) guardsFingerprints() bool {
	return t.alerts.BlocksAny() || t.Settings.Fingerprints == core.FingerprintsEnforce
}

// refusesFingerprint reports whether the fingerprint of a checkout is refused: a blocked one always,
// and one that isn't allowed if the tenant enforces that. The program of a registered release counts
// as allowed.
func (s *state) refusesFingerprint(t *tenant, k *keys.Key, c *license.Checkout) bool {
	if seats.IsJob(c) && slices.ContainsFunc(seats.PartsOf(c)[1:], func(part *license.Checkout) bool {
		return t.alerts.FingerprintStatus(c.Caller.Fingerprint, k.ID, s.engine.Decider.Known(&t.Table, part.ProductID)) == core.StatusBlocked
	}) {
		return true
	}
	switch status := t.alerts.FingerprintStatus(c.Caller.Fingerprint, k.ID, s.engine.Decider.Known(&t.Table, c.ProductID)); {
	case status == core.StatusBlocked:
		return true
	case t.Settings.Fingerprints != core.FingerprintsEnforce, status == core.StatusAllowed:
		return false
	}
	lic := s.engine.Decider.LicenseOf(&t.Table, c)
	return c.Caller.Fingerprint == "" || lic == nil || lic.MinClient().ReleaseOf(c.Caller.Binary) == ""
}
