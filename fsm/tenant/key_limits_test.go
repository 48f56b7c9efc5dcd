package tenant_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// TestKeyMakesNoWiderKey checks each limit of a vendor's key against those of the keys that it
// creates: what sets no limit inherits it, and none may exceed it.
func TestKeyMakesNoWiderKey(t *testing.T) {
	const account = "@vector-de"
	r := newRig(t, smallStore())
	mine := license.Restrictions{
		Hostnames: []string{"ci-1", "ci-2"}, Networks: []string{"10.1.0.0/16", "fd00::/64"}, CertRequired: true, CertName: "ci",
	}
	day := 24 * hour
	r.apply(
		encode(license.OpTenant.Op, account, 1, &license.PutTenant{Epoch: 1}),
		encode(license.OpKey.Op, account, 1, &license.PutKey{By: platform, Key: license.Key{ID: "mine", Hash: keyHash("mine"), ExpiresMillis: r.now + day, Restrictions: mine}}),
	)
	made := 0
	makes := func(expires int64, restrict license.Restrictions) license.KeyResult {
		made++
		id := fmt.Sprint("key-", made)
		return decodeKey(t, r.apply(encode(license.OpKey.Op, account, 1, &license.PutKey{
			By: license.By{Session: keyHash("mine")}, Key: license.Key{ID: core.KeyID(id), Hash: keyHash(id), ExpiresMillis: expires, Restrictions: restrict},
		}))[0])
	}
	inherited := makes(0, license.Restrictions{})
	require.Equal(t, core.OK, inherited.Code, inherited.Detail)
	require.Equal(t, mine, inherited.Key.Key.Restrictions)
	require.Equal(t, r.now+day, inherited.Key.Key.ExpiresMillis)

	for _, c := range []struct {
		expires  int64
		restrict license.Restrictions
		field    string // that allows too much; empty: none
	}{
		{expires: r.now + day},
		{expires: r.now + day + 1, field: "expires_in_days"},
		{restrict: license.Restrictions{Hostnames: []string{"ci-2"}}},
		{restrict: license.Restrictions{Hostnames: []string{"ci-2", "ci-3"}}, field: "allowed_hostnames"},
		{restrict: license.Restrictions{Networks: []string{"10.1.0.0/16"}}},
		{restrict: license.Restrictions{Networks: []string{"10.1.2.0/24", "fd00::1/128"}}},
		{restrict: license.Restrictions{Networks: []string{"10.1.0.0/15"}}, field: "allowed_ip_ranges"},
		{restrict: license.Restrictions{Networks: []string{"fd00::/63"}}, field: "allowed_ip_ranges"},
		{restrict: license.Restrictions{Networks: []string{"10.1.2.0/24", "10.2.0.0/24"}}, field: "allowed_ip_ranges"},
		{restrict: license.Restrictions{CertRequired: true, CertName: "other"}, field: "client_cert_cn"},
	} {
		got := makes(c.expires, c.restrict)
		if c.field == "" {
			require.Equal(t, core.OK, got.Code, "%+v: %s", c, got.Detail)
			continue
		}
		require.Equal(t, core.InvalidField, got.Code, "%+v", c)
		require.Equal(t, core.WhyMoreThanOwnKey.In(c.field), got.Detail, "%+v", c)
	}

	// Keys that others made: one that allows more in any way is neither changed nor taken over.
	for i, c := range []struct {
		widen func(*license.Key)
		field string
	}{
		{func(*license.Key) {}, ""},
		{func(k *license.Key) { k.ExpiresMillis = 0 }, "expires_in_days"},
		{func(k *license.Key) { k.ExpiresMillis++ }, "expires_in_days"},
		{func(k *license.Key) { k.Restrictions.Hostnames = nil }, "allowed_hostnames"},
		{func(k *license.Key) { k.Restrictions.Networks = nil }, "allowed_ip_ranges"},
		{func(k *license.Key) { k.Restrictions.CertRequired, k.Restrictions.CertName = false, "" }, "require_mtls"},
		{func(k *license.Key) { k.Restrictions.CertName = "" }, "client_cert_cn"},
	} {
		id := fmt.Sprint("other-", i)
		other := license.Key{ID: core.KeyID(id), Hash: keyHash(id), ExpiresMillis: r.now + day, Restrictions: mine}
		c.widen(&other)
		by := license.By{Session: keyHash("mine")}
		results := r.apply(
			encode(license.OpKey.Op, account, 1, &license.PutKey{By: platform, Key: other}),
			encode(license.OpRestrictKey.Op, account, 1, &license.RestrictKey{By: by, ID: other.ID, Set: license.RestrictMinute, Restrictions: license.Restrictions{CheckoutsPerMinute: 5}}),
			encode(license.OpRotateKey.Op, account, 1, &license.RotateKey{By: by, ID: other.ID, Hash: keyHash(id + "-next")}),
			encode(license.OpRevokeKey.Op, account, 1, &license.RevokeKey{By: by, ID: other.ID}),
		)
		restricted, rotated, revoked := decodeKey(t, results[1]), decodeKey(t, results[2]), decodeKey(t, results[3])
		require.Equal(t, rotated.Code, revoked.Code, c.field)
		if c.field == "" {
			require.Equal(t, core.OK, restricted.Code, restricted.Detail)
			require.Equal(t, core.OK, rotated.Code, rotated.Detail)
			continue
		}
		require.Equal(t, core.WhyMoreThanOwnKey.In(c.field), restricted.Detail)
		require.Equal(t, []any{core.MissingScope, core.WhyLessThanOtherKey.Text()}, []any{rotated.Code, rotated.Detail}, c.field)
	}
}

// TestKeyPassesOnOnlyTheLimitsThatItHas: one without any makes whatever keys it likes.
func TestKeyPassesOnOnlyTheLimitsThatItHas(t *testing.T) {
	d := memoryDesk(t, "@vector")
	d.restrictedKey("san", license.Restrictions{CertRequired: true, CertSAN: "ci.example"})
	makes := func(maker string, expires int64, r license.Restrictions) license.KeyResult {
		id := fmt.Sprint("key-", d.index)
		return submit(d, license.OpKey, &license.PutKey{
			By: license.By{Session: keyHash(maker)}, Key: license.Key{ID: core.KeyID(id), Hash: keyHash(id), ExpiresMillis: expires, Restrictions: r},
		})
	}
	narrow := license.Restrictions{Hostnames: []string{"ci"}, Networks: []string{"10.0.0.0/8"}, CertRequired: true, CertName: "ci", CertSAN: "other.example"}
	require.Equal(t, core.OK, makes("k1", 0, license.Restrictions{}).Code)
	require.Equal(t, narrow, makes("k1", d.now+hour, narrow).Key.Key.Restrictions)
	require.Equal(t, license.Restrictions{CertRequired: true, CertSAN: "ci.example"}, makes("san", 0, license.Restrictions{}).Key.Key.Restrictions)
	require.Equal(t, core.WhyMoreThanOwnKey.In("client_cert_san"), makes("san", 0, narrow).Detail)
}

// TestKeyLocksNoWiderKeyOut: binding another key to its own network would end that key, or hand it over.
func TestKeyLocksNoWiderKeyOut(t *testing.T) {
	for format, want := range map[fsm.Format]core.Code{2: core.OK, 3: core.MissingScope} {
		d := memoryDeskIn(t, format, "@vector")
		office := license.Restrictions{Networks: []string{"10.0.0.0/8"}}
		d.restrictedKey("bound", office)
		d.restrictedKey("free", license.Restrictions{})
		by := license.By{Session: keyHash("bound")}
		require.Equal(t, want, submit(d, license.OpRestrictKey, &license.RestrictKey{By: by, ID: "k1", Set: license.RestrictNetworks, Restrictions: office}).Code)
		require.Equal(t, want, submit(d, license.OpRevokeKey, &license.RevokeKey{By: by, ID: "free"}).Code)
		carryOut(d, license.OpRevokeKey, &license.RevokeKey{By: by, ID: "bound"})
	}
}
