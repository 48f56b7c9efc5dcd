package edge

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/openid"
	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// TestWhichRefusalsAreCounted: those that no tenant's audit log has.
func TestWhichRefusalsAreCounted(t *testing.T) {
	c := tenantsCall()
	for _, p := range []*problem.Problem{
		problemOverloaded, {Code: core.RateLimited}, problemWrongTenant, problemBadKey,
		{Code: core.Overloaded}, {Code: core.KeyRevoked, Layer: core.LayerKey}, {Code: core.Unauthenticated}, problemRole,
	} {
		c.CountRefusal(p)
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
		return refusalKey{core.LayerRate, address, core.RateLimited, core.TenantID(fmt.Sprint("t", tenant))}
	}
	r.count(refusalKey{layer: core.LayerKey, address: "a"}, at)
	for i := range 2 * core.RefusalTenants {
		r.count(key("a", i/2), at)
	}
	for i := range 3 * core.RefusalRows {
		r.count(key(fmt.Sprint(i), i), at)
	}
	r.count(key("late", 1500), at)
	counts := map[refusalKey]int64{}
	for _, row := range r.rows(at) {
		require.Equal(t, "2027-01-15T08:00:00Z", *row.Minute)
		counts[refusalKey{row.Layer, row.Address, row.Code, row.Tenant}] = row.Count
	}
	require.Equal(t, []int64{2, 2}, []int64{counts[key("a", core.RefusalTenants-1)], counts[key(otherAddresses, 1500)]})

	at = at.Add(core.RefusalMinutes * time.Minute)
	r.count(key("a", 99), at)
	require.Equal(t, []RefusalRow{{new("2027-01-15T08:15:00Z"), core.LayerRate, "a", core.RateLimited, "t99", 1, at.Unix() / 60}}, r.rows(at))
}

// TestRefusalsAreBounded: the table has a fixed maximum size per minute, whatever strangers
// send.
func TestRefusalsAreBounded(t *testing.T) {
	var r refusals
	at := time.Unix(1_800_000_000, 0)
	for i := range 2 * core.RefusalRows {
		r.count(refusalKey{layer: core.LayerKey, address: fmt.Sprint("10.0.", i/256, ".", i%256)}, at)
	}
	r.count(refusalKey{layer: core.LayerKey, address: "10.0.0.7"}, at)
	rows := r.rows(at)
	require.Len(t, rows, core.RefusalRows+1)
	require.Equal(t, otherAddresses, rows[0].Address)
	require.EqualValues(t, core.RefusalRows, rows[0].Count)
	require.Equal(t, "10.0.0.7", rows[1].Address)
	require.EqualValues(t, 2, rows[1].Count)
	r.count(refusalKey{layer: core.LayerHost, address: "10.9.9.9"}, at.Add(time.Minute))
	require.Equal(t, "10.9.9.9", r.rows(at.Add(time.Minute))[0].Address)
	require.Len(t, r.rows(at.Add((core.RefusalMinutes-1)*time.Minute)), core.RefusalRows+2)
	require.Len(t, r.rows(at.Add(core.RefusalMinutes*time.Minute)), 1)

	// Made-up hosts do not enlarge it either, from one address or from many.
	for addresses, rows := range map[int]int{1: core.RefusalTenants + 1, 256: 2*core.RefusalRows + 1} {
		var loud refusals
		for i := range 4 * core.RefusalRows {
			tenant := core.TenantID(fmt.Sprint("t", i))
			loud.count(refusalKey{core.LayerRate, fmt.Sprint("10.0.0.", i%addresses), core.Overloaded, tenant}, at)
		}
		require.Len(t, loud.rows(at), rows)
	}
}

// TestOverloadIsTheNodes: only refusals for the node's own load are listed as such.
func TestOverloadIsTheNodes(t *testing.T) {
	s := &Server{metrics: &metrics{}}
	for _, p := range []*problem.Problem{problemOverloaded, {Code: core.Overloaded, Detail: openid.ErrProviderBusy.Error()}} {
		(&Call{server: s, HTTP: &fasthttp.RequestCtx{}, Site: site{tenant: "acme"}, Tenant: "acme"}).CountRefusal(p)
	}
	rows := s.refused.rows(time.Now())
	require.Len(t, rows, 1)
	require.EqualValues(t, 1, rows[0].Count)
}

// TestOrderOfRefusals: the latest minute and the highest count first, and then by their names.
func TestOrderOfRefusals(t *testing.T) {
	var r refusals
	at := time.Unix(1_800_000_000, 0)
	want := []refusalKey{{"z", "z", "z", "z"}, {"y", "z", "z", "z"}, {"a", "z", "z", "z"}, {"b", "a", "z", "z"}, {"b", "b", "a", "z"}, {"b", "b", "b", "a"}, {"b", "b", "b", "b"}}
	r.count(want[0], at.Add(time.Minute))
	for _, key := range append(want[1:], want[1]) {
		r.count(key, at.Add(59*time.Second))
	}
	for range 20 { // the counts are in a map
		var got []refusalKey
		for _, row := range r.rows(at.Add(time.Minute)) {
			got = append(got, refusalKey{row.Layer, row.Address, row.Code, row.Tenant})
		}
		require.Equal(t, want, got)
	}
}
