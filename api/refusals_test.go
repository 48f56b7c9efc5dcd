package api

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses"
)

// TestWhichRefusalsAreCounted: those that no tenant's audit log has.
func TestWhichRefusalsAreCounted(t *testing.T) {
	c := tenantsCall()
	for _, p := range []*problem{
		problemOverloaded, {code: cloudlicenses.RateLimited}, problemWrongTenant, problemBadKey,
		{code: cloudlicenses.Overloaded}, {code: cloudlicenses.KeyRevoked, layer: cloudlicenses.LayerKey}, {code: cloudlicenses.Unauthenticated}, problemRole,
	} {
		c.countRefusal(p)
	}
	var got []string
	for _, r := range c.server.refused.rows(time.Now()) {
		got = append(got, fmt.Sprintf("%s %s %s %s %d", r.Layer, r.Address, r.Code, r.Tenant, r.Count))
	}
	require.ElementsMatch(t, []string{"rate 0.0.0.0 overloaded acme 1", "rate 0.0.0.0 rate_limited acme 1", "host 0.0.0.0   1", "key 0.0.0.0   1"}, got)
}

// TestKnownRefusalsKeepTheirRows: however full a minute gets.
func TestKnownRefusalsKeepTheirRows(t *testing.T) {
	var r refusals
	at := time.Unix(1_800_000_000, 0)
	key := func(address string, tenant int) refusalKey {
		return refusalKey{cloudlicenses.LayerRate, address, cloudlicenses.RateLimited, cloudlicenses.TenantID(fmt.Sprint("t", tenant))}
	}
	r.count(refusalKey{layer: cloudlicenses.LayerKey, address: "a"}, at)
	for i := range 2 * cloudlicenses.RefusalTenants {
		r.count(key("a", i/2), at)
	}
	for i := range 3 * cloudlicenses.RefusalRows {
		r.count(key(fmt.Sprint(i), i), at)
	}
	r.count(key("late", 1500), at)
	counts := map[refusalKey]int64{}
	for _, row := range r.rows(at) {
		require.Equal(t, "2027-01-15T08:00:00Z", *row.Minute)
		counts[refusalKey{row.Layer, row.Address, row.Code, row.Tenant}] = row.Count
	}
	require.Equal(t, []int64{2, 2}, []int64{counts[key("a", cloudlicenses.RefusalTenants-1)], counts[key(otherAddresses, 1500)]})

	at = at.Add(cloudlicenses.RefusalMinutes * time.Minute)
	r.count(key("a", 99), at)
	require.Equal(t, []refusalRow{{new("2027-01-15T08:15:00Z"), cloudlicenses.LayerRate, "a", cloudlicenses.RateLimited, "t99", 1, at.Unix() / 60}}, r.rows(at))
}
