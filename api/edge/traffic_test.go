package edge

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

// TestTrafficIsBounded: only tenants that exist have rows, and these live for seconds.
func TestTrafficIsBounded(t *testing.T) {
	var all traffic
	at := time.Unix(1_800_000_000, 0)
	exists := func(tenant core.TenantID) bool { return tenant == "acme" }
	for i := range 100_000 {
		all.count(at, core.TenantID(fmt.Sprint("t", i)), exists, 0, time.Millisecond, "")
	}
	all.count(at, "acme", exists, okIndex, 3*time.Second, "")
	later := at.Add(trafficPeriod)
	all.count(later, "acme", exists, okIndex, time.Second, "")
	rows, covered := all.rows(later.Add(time.Second))
	require.Equal(t, trafficPeriod+time.Second, covered)
	require.Equal(t, []*TrafficRow{
		{Requests: 100_000, Refused: map[core.Code]int64{problem.Types[0].Code: 100_000}, Mean: 1, Slowest: 1},
		{Tenant: "acme", Requests: 2, Refused: map[core.Code]int64{}, Mean: 2000, Slowest: 3000},
	}, rows)
	rows, _ = all.rows(later.Add(2 * trafficPeriod))
	require.Empty(t, rows)
}

// TestTrafficOfTwoPeriods is added up by tenant. Who has asked most comes first.
func TestTrafficOfTwoPeriods(t *testing.T) {
	var all traffic
	at, limited := time.Unix(1_800_000_000, 0), problem.TypeOf(core.RateLimited)
	count := func(since time.Duration, tenant core.TenantID, address string, micros ...int) {
		reply := limited
		if address == "" {
			reply = okIndex
		}
		for _, took := range micros {
			all.count(at.Add(since), tenant, func(core.TenantID) bool { return true }, reply, time.Duration(took)*time.Microsecond, address)
		}
	}
	count(0, "c", "first", 1000, 4500, 2000)
	count(4999*time.Millisecond, "b", "only", 250)
	count(9999*time.Millisecond, "c", "last", 500, 2000)
	count(9999*time.Millisecond, "b", "", 750)
	count(9999*time.Millisecond, "a", "", 0, 0)
	rows, covered := all.rows(at.Add(14998 * time.Millisecond))
	require.Equal(t, 14998*time.Millisecond, covered)
	require.Equal(t, []*TrafficRow{
		{Tenant: "c", Requests: 5, Refused: map[core.Code]int64{core.RateLimited: 5}, Address: "last", Mean: 2, Slowest: 4.5},
		{Tenant: "a", Requests: 2, Refused: map[core.Code]int64{}},
		{Tenant: "b", Requests: 2, Refused: map[core.Code]int64{core.RateLimited: 1}, Address: "only", Mean: 0.5, Slowest: 0.75},
	}, rows)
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
			all.count(now, tenants[i%len(tenants)], exists, okIndex, time.Millisecond, "")
		}
	})
}

func TestTrafficOfANewNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := tenantsCall()
		c.count(time.Now(), 4*time.Millisecond)
		c.server.countUnread(core.MalformedRequest)
		time.Sleep(250 * time.Millisecond)
		rows, covered := c.server.Traffic()
		require.Equal(t, 5250*time.Millisecond, covered)
		text, err := json.Marshal(rows)
		require.NoError(t, err)
		require.JSONEq(t, `[{"requests":2,"refused":{"malformed_request":1},"mean_ms":2,"slowest_ms":4}]`, string(text))
	})
}

// TestFailuresBeginWithStatus500, in a node's memory and in its log.
func TestFailuresBeginWithStatus500(t *testing.T) {
	for status, failure := range map[int]bool{499: false, 500: true} {
		var log apitest.LockedBuffer
		c, now := tenantsCall(), time.Now()
		c.server.logger = slog.New(slog.NewTextHandler(&log, nil))
		c.HTTP.SetStatusCode(status)
		c.rememberProblem(now, time.Millisecond, "192.0.2.7")
		c.log(time.Millisecond)
		r := &c.server.Replies
		require.Equal(t, []bool{failure, !failure, failure, failure},
			[]bool{r.Failures.Find(c.ID.Raw) != nil, r.Refusals.Find(c.ID.Raw) != nil, len(r.Meter.Failures(now)) == 1, log.String() != ""}, status)
	}
}
