package api

import (
	"encoding/json"
	"fmt"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
)

// TestTraffic: operators see who asks how much, and who is refused for what.
func TestTraffic(t *testing.T) {
	p := newPool(t, 1, 0)
	p.checkout("u").wants(t, 201, "")
	p.checkout("v").wants(t, 409, "license_unavailable")
	p.with(secrets.NewAPIKey(p.tenant)).wants(t, 401, "unauthenticated")
	p.do("GET", "/nothing", "").wants(t, 404, "not_found")
	made := "made-up-" + string(p.tenant)
	send(t, live.edge, made+".localhost", "GET", "/api/v1/licenses", "").wants(t, 401, "unauthenticated")
	rows := map[string]map[string]any{}
	r := adminDo(t, "GET", "/v1/traffic", "").wants(t, 200, "")
	for _, item := range r.body["items"].([]any) {
		row := item.(map[string]any)
		tenant, _ := row["tenant_id"].(string)
		rows[tenant] = row
	}
	row := rows[string(p.tenant)]
	require.EqualValues(t, "4", row["requests"], r.raw)
	require.Equal(t, map[string]any{"license_unavailable": json.Number("1"), "unauthenticated": json.Number("1"), "not_found": json.Number("1")}, row["refused"])
	require.Equal(t, "127.0.0.1", row["refused_ip_address"])
	require.NotContains(t, rows, made)
	require.Contains(t, rows[""]["refused"], "unauthenticated")
}

// TestTrafficIsBounded: only tenants that exist have rows, and these live for seconds.
func TestTrafficIsBounded(t *testing.T) {
	var all traffic
	at := time.Unix(1_800_000_000, 0)
	exists := func(tenant core.TenantID) bool { return tenant == "acme" }
	for i := range 100_000 {
		all.at(at).current.of(core.TenantID(fmt.Sprint("t", i)), exists).count(0, time.Millisecond)
	}
	all.at(at).current.of("acme", exists).count(okIndex, 3*time.Second)
	later := at.Add(trafficPeriod)
	all.at(later).current.of("acme", exists).count(okIndex, time.Second)
	rows, covered := all.rows(later.Add(time.Second))
	require.Equal(t, trafficPeriod+time.Second, covered)
	require.Equal(t, []*trafficRow{
		{Requests: 100_000, Refused: map[core.Code]int64{problemTypes[0].code: 100_000}, Mean: 1, Slowest: 1},
		{Tenant: "acme", Requests: 2, Refused: map[core.Code]int64{}, Mean: 2000, Slowest: 3000},
	}, rows)
	rows, _ = all.rows(later.Add(2 * trafficPeriod))
	require.Empty(t, rows)
}

// TestTrafficOfTwoPeriods is added up by tenant. Who has asked most comes first.
func TestTrafficOfTwoPeriods(t *testing.T) {
	var all traffic
	at, limited := time.Unix(1_800_000_000, 0), problemTypeOf(core.RateLimited)
	count := func(since time.Duration, tenant core.TenantID, address string, micros ...int) {
		counts := all.at(at.Add(since)).current.of(tenant, func(core.TenantID) bool { return true })
		for _, took := range micros {
			if address == "" {
				counts.count(okIndex, time.Duration(took)*time.Microsecond)
			} else {
				counts.count(limited, time.Duration(took)*time.Microsecond)
				counts.refused.Store(&address)
			}
		}
	}
	count(0, "c", "first", 1000, 4500, 2000)
	count(4999*time.Millisecond, "b", "only", 250)
	count(9999*time.Millisecond, "c", "last", 500, 2000)
	count(9999*time.Millisecond, "b", "", 750)
	count(9999*time.Millisecond, "a", "", 0, 0)
	rows, covered := all.rows(at.Add(14998 * time.Millisecond))
	require.Equal(t, 14998*time.Millisecond, covered)
	require.Equal(t, []*trafficRow{
		{Tenant: "c", Requests: 5, Refused: map[core.Code]int64{core.RateLimited: 5}, Address: "last", Mean: 2, Slowest: 4.5},
		{Tenant: "a", Requests: 2, Refused: map[core.Code]int64{}},
		{Tenant: "b", Requests: 2, Refused: map[core.Code]int64{core.RateLimited: 1}, Address: "only", Mean: 0.5, Slowest: 0.75},
	}, rows)
}

// TestTrafficOfANewNode covers five seconds. It has the requests that could not be read, and how long others took.
func TestTrafficOfANewNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newHandlerScript(t)
		c := s.ofTenant("", "", "")
		c.count(time.Now(), 4*time.Millisecond)
		s.server.countUnread(core.MalformedRequest)
		time.Sleep(250 * time.Millisecond)
		recorded := httptest.NewRecorder()
		require.NoError(t, (&adminCall{server: s.server, w: recorded, r: httptest.NewRequest("GET", "/v1/traffic", nil)}).listTraffic())
		require.JSONEq(t, `{"seconds":5.25,"items":[{"requests":2,"refused":{"malformed_request":1},"mean_ms":2,"slowest_ms":4}]}`, recorded.Body.String())
	})
}

// BenchmarkTraffic is what a request costs to be counted, with 10,000 tenants.
func BenchmarkTraffic(b *testing.B) {
	var all traffic
	tenants := make([]core.TenantID, 10_000)
	for i := range tenants {
		tenants[i] = core.TenantID(fmt.Sprint("tenant-", i))
	}
	exists := func(core.TenantID) bool { return true }
	now := time.Now()
	b.ReportAllocs()
	b.RunParallel(func(pb *testing.PB) {
		for i := 0; pb.Next(); i++ {
			all.at(now).current.of(tenants[i%len(tenants)], exists).count(okIndex, time.Millisecond)
		}
	})
}
