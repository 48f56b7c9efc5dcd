package tenant_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// TestRotatedSecretSaysWhenItEnded, unless the key itself has. Every secret is known after a restart.
func TestRotatedSecretSaysWhenItEnded(t *testing.T) {
	d := memoryDesk(t, "acme")
	carryOut(d, license.OpKey, &license.PutKey{By: platform, Key: license.Key{
		ID: "k2", Hash: keyHash("a"), Scopes: core.ScopeCheckout, ExpiresMillis: d.now + day, Restrictions: license.Restrictions{Networks: []string{"10.0.0.0/24"}},
	}})
	rotate := func(secret string, overlap int64) string {
		return do(d.rig, "acme", license.OpRotateKey, &license.RotateKey{By: operator, ID: "k2", Hash: keyHash(secret), OverlapMillis: overlap})
	}
	for _, overlap := range []int64{-1, 30*day + 1} {
		require.Equal(t, "invalid_field: "+core.WhyOutOfRange.In("overlap_seconds", 0, 30*24*3600), rotate("b", overlap))
	}
	d.skip()
	require.Empty(t, rotate("b", 30*day))
	d.requireLogged(license.Audit{Action: "key.rotate", Result: succeeded, KeyID: "k2", Actor: "platform", Address: "10.0.0.9"})
	d.now += hour
	require.Empty(t, rotate("c", hour))
	d.reopen()
	told := func(secret, address string, now int64) string {
		facts := inquire(d.of("acme"), license.QueryKey, &license.FindKey{Caller: license.Caller{KeyHash: keyHash(secret), Address: address}, NowMillis: now})
		return strings.TrimSpace(string(facts.Code) + " " + facts.Detail)
	}
	rotated := core.WhySecretRotated.Text("k2", "2026-11-20T11:00:00Z", "2026-11-20T12:00:00Z")
	require.Empty(t, told("b", "10.0.0.1", d.now+hour-1))
	require.Equal(t, "ip_not_allowed", told("b", "10.0.1.1", d.now))
	require.Equal(t, "key_expired "+rotated, told("b", "10.0.0.1", d.now+hour))
	require.Equal(t, "key_expired", told("b", "10.0.0.1", epochStart+day))
	require.Equal(t, "unauthenticated", told("d", "10.0.0.1", d.now))
	d.now += hour
	require.Equal(t, license.LeaseResult{Code: core.KeyExpired, Layer: core.LayerKey, Detail: rotated},
		submit(d, license.OpHeartbeat, &license.Heartbeat{Caller: workstation("b"), LeaseID: 1}))
	d.now = epochStart + day
	require.Equal(t, "invalid_field: "+core.WhyKeyEnded.Text(), rotate("d", 0))
}

// TestKeysUseIsNotedOnceAMinute, by checkouts and by what follows them.
func TestKeysUseIsNotedOnceAMinute(t *testing.T) {
	d := memoryDesk(t, "acme")
	d.provideAll(floating("cad", 1, 1))
	lease := d.hourSeat("cad", "alice", 1)
	for _, c := range [][2]int64{{minute - 1, 0}, {minute, minute}} {
		d.now = epochStart + c[0]
		carryOut(d, license.OpHeartbeat, &license.Heartbeat{Caller: workstation("k1"), LeaseID: lease.ID})
		d.reopen()
		require.Equal(t, epochStart+c[1], inquire(d.of("acme"), license.QueryKey, &license.FindKey{Caller: workstation("k1")}).Key.LastUsedMillis)
	}
}

// TestMostLimitedKeysAreListed, until their limit changes.
func TestMostLimitedKeysAreListed(t *testing.T) {
	d := memoryDesk(t, "acme")
	for i := range 101 {
		id := fmt.Sprintf("key-%03d", 100-i)
		d.restrictedKey(core.KeyID(id), license.Restrictions{CheckoutsPerMinute: 1})
		for range 2 + i%2 {
			c := d.wanted("cad", "alice", 1)
			c.Caller = workstation(id)
			submit(d, license.OpCheckout, c)
		}
	}
	listed := func() []any {
		keys := inquire(d.of("acme"), license.QueryLimited, &license.ListLimited{}).Items
		return []any{len(keys), string(keys[0].ID), string(keys[len(keys)-1].ID)}
	}
	restrict := func(set license.Restricted) license.Restrictions {
		return carryOut(d, license.OpRestrictKey, &license.RestrictKey{By: platform, ID: "key-001", Set: set, Restrictions: license.Restrictions{RequestsPerHour: 9}}).Key.Key.Restrictions
	}
	restrict(license.RestrictHostnames)
	require.Equal(t, []any{100, "key-001", "key-098"}, listed())
	require.Equal(t, license.Restrictions{CheckoutsPerMinute: 1, RequestsPerHour: 9}, restrict(license.RestrictHour))
	require.Equal(t, []any{100, "key-003", "key-100"}, listed())
}

func TestRevokedKeyStaysRevoked(t *testing.T) {
	d := memoryDesk(t, "acme")
	d.reopen()
	carryOut(d, license.OpRevokeKey, &license.RevokeKey{By: operator, ID: "k1"})
	d.reopen()
	d.requireLogged(license.Audit{Action: "key.revoke", Result: succeeded, KeyID: "k1", Actor: "platform", Address: "10.0.0.9"})
	require.Equal(t, core.KeyRevoked, submit(d, license.OpCheckout, d.wanted("cad", "alice", 1)).Code)
}

// TestNewKeyHasNoPast, whatever its command says.
func TestNewKeyHasNoPast(t *testing.T) {
	d := newDesk(t, "acme")
	made := carryOut(d, license.OpKey, &license.PutKey{By: platform, Key: license.Key{
		ID: "k2", Hash: keyHash("k2"), Origin: keyHash("old"), RotatedMillis: 1, Earlier: []license.Secret{{Hash: keyHash("old"), UntilMillis: d.now + hour}},
	}}).Key.Key
	require.Equal(t, []any{keyHash("k2"), int64(0), 0}, []any{made.Origin, made.RotatedMillis, len(made.Earlier)})
}
