package keys

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Key is an API key with its charges and its use.
type Key struct {
	license.Key
	Number   uint32
	table    *Table
	networks []netip.Prefix // Restrictions.Networks
	Spent    SpendRecord
	LastUsed int64 // Unix ms, to the minute

	Releasing uint64 // see UseRecord
	removed   []RemovedTicket

	minute, hour *Window // checkouts, counted while there is a limit; nil: none counted

	// local to this replica, not part of the state
	reads   readCount
	refused limitRefusals
	InRuns  bool // the tenant's refusalRuns may have entries for this key

	Dirty bool
}

// Result returns the result of a successful command on the key.
func (k *Key) Result() *license.KeyResult { return &license.KeyResult{Key: k.State()} }

// State returns the key with the time of its last use.
func (k *Key) State() license.KeyState {
	return license.KeyState{Key: k.Key, LastUsedMillis: k.LastUsed}
}

// Ended reports whether a key is revoked or has expired.
func (k *Key) Ended(now int64) bool {
	return k.RevokedMillis != 0 || k.ExpiresMillis != 0 && now >= k.ExpiresMillis
}

// Refusal returns the Reason for a refusal whose code leaves something open: what is wrong with the
// client certificate, or that only the secret that was sent has expired, not the key itself.
// Otherwise it returns "".
func (k *Key) Refusal(code core.Code, c *license.Caller, now int64) string {
	if k != nil && code == core.ClientCertificateMismatch {
		_, why := k.checkCertificate(c)
		return why
	}
	if k == nil || code != core.KeyExpired || k.Ended(now) {
		return ""
	}
	for i := range k.Earlier {
		if s := &k.Earlier[i]; s.Hash == c.KeyHash {
			return core.WhySecretRotated.Text(k.ID, calendar.FormatTime(s.RotatedMillis), calendar.FormatTime(s.UntilMillis))
		}
	}
	return ""
}

// KeptBy returns who is responsible for the key: its keeper, or else its creator.
func (k *Key) KeptBy() string { return cmp.Or(k.Keeper, k.CreatedBy) }

// SpentIn returns the key's overage in a month: the uses in all currencies, and the amount
// charged in one currency.
func (k *Key) SpentIn(month uint32, currency core.Currency) (uses, minor int64) {
	if k.Spent.Month != month {
		return 0, 0
	}
	for _, sum := range k.Spent.Sums {
		uses += sum.Uses
		if sum.Currency == currency {
			minor = sum.Minor
		}
	}
	return uses, minor
}

// Spend adds to the key's charges. Reversed charges are negative.
func (k *Key) Spend(month uint32, currency core.Currency, uses, minor int64) {
	if k.Spent.Month != month {
		k.Spent = SpendRecord{Month: month}
	}
	for i := range k.Spent.Sums {
		if sum := &k.Spent.Sums[i]; sum.Currency == currency {
			sum.Uses += uses
			sum.Minor = txn.AddUp(sum.Minor, minor)
			return
		}
	}
	k.Spent.Sums = append(k.Spent.Sums, Sum{currency, uses, minor})
}

// UseRecord returns the key's use, which is stored apart from the key itself.
func (k *Key) UseRecord() *UseRecord {
	return &UseRecord{LastUsedMillis: k.LastUsed, Minute: k.minute.Record(), Hour: k.hour.Record(), Releasing: k.Releasing, Removed: k.removed}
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

// TenantNumber returns the number of the key's tenant.
func (k *Key) TenantNumber() uint32 { return k.table.tenantNumber }

// Use records the time of use to the minute, so that a busy key is not written every time. It reports whether the key has changed.
func (k *Key) Use(now int64) bool {
	if now-k.LastUsed < keyUseTouch && k.LastUsed != 0 {
		return false
	}
	k.LastUsed = now
	k.removed = slices.DeleteFunc(k.removed, func(r RemovedTicket) bool { return r.UntilMillis <= now })
	return true
}

// NoteRemoval remembers a removed ticket for as long as the intent of an ended lease. A key remembers as many as one queue holds.
func (k *Key) NoteRemoval(intent [16]byte, now int64) {
	k.removed = append(k.removed, RemovedTicket{intent, now + core.IdempotencyAfterEnd.Milliseconds()})
	k.removed = k.removed[max(0, len(k.removed)-core.MaxWaiting):]
}

// WasRemoved reports whether a checkout would bring a removed ticket back into the queue.
func (k *Key) WasRemoved(c *license.Checkout, now int64) bool {
	return c.Options != nil && c.Options.Waits &&
		slices.ContainsFunc(k.removed, func(r RemovedTicket) bool { return r.Intent == c.Intent && now < r.UntilMillis })
}

// RefuseSecret returns the refusal for a revoked or expired key or an expired secret, and core.OK otherwise.
func (k *Key) RefuseSecret(hash [32]byte, now int64) core.Code {
	a := asking{key: k, caller: &license.Caller{KeyHash: hash}, now: now}
	return cmp.Or(refuseExpiredKey(a), refuseRevokedKey(a))
}

// LoadUse restores the key's use from an encoded UseRecord.
func (k *Key) LoadUse(value []byte) error {
	var r UseRecord
	if err := txn.Decode(&r, value); err != nil {
		return err
	}
	if len(r.Minute.Counts) > WindowSlots || len(r.Hour.Counts) > WindowSlots {
		return fmt.Errorf("its windows are too long")
	}
	k.Releasing, k.removed = r.Releasing, r.Removed
	k.LastUsed, k.minute, k.hour = r.LastUsedMillis, NewWindow(r.Minute), NewWindow(r.Hour)
	return nil
}
