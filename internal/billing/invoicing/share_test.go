package invoicing_test

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/billing/invoicing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// TestShareOfClosedMonthStays checks that a vendor's new rate holds from the running month on.
func TestShareOfClosedMonthStays(t *testing.T) {
	t.Parallel()
	c := shardtest.New(t)
	var ahead atomic.Int64
	c.Now = func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) }
	c.Start(0, 1, 2)
	s, ctx := c.Shards[0], t.Context()
	_, _, err := platform.CreateVendor(ctx, s, platform.CreateVendorRequest{ID: "vector-de", Name: "Vector GmbH", LicensePrefix: "vector"})
	require.NoError(t, err)
	made, err := platform.CreateTenant(ctx, s, platform.CreateTenantRequest{ID: "mercedes"})
	require.NoError(t, err)
	g, contact := shardtest.Wish("mercedes", "cad")
	g.Terms.Total, g.Terms.CommitQty, g.Terms.MaxOverage, g.Terms.OverageFeeMinor = 90, 0, 90, 100_00
	g.Terms.StartMillis, g.Terms.EndMillis, g.Terms.AutoRenew = billing.DayAt(c.Now().UnixMilli()).UnixMillis(), 0, false
	_, _, err = platform.GenerateLicense(ctx, s, g, contact)
	require.NoError(t, err)
	idle, contact := shardtest.Wish("mercedes", "ide") // has no line in the statement
	idle.Terms.Currency = "USD"
	_, _, err = platform.GenerateLicense(ctx, s, idle, contact)
	require.NoError(t, err)
	intent := byte(0)
	use := func(times int) {
		for range times {
			intent++
			lease, _ := c.Checkout(0, made.APIKey, "cad", intent)
			require.Equal(t, core.OK, lease.Code, lease.Detail)
		}
	}
	share := func(month billing.Month) int64 {
		statement, _, err := invoicing.RevenueShare(ctx, s, month, shard.ReadOptions{Linearizable: true})
		require.NoError(t, err)
		require.Len(t, statement.Totals, 1)
		return statement.Totals[0].Minor
	}
	set := func(rate int64) {
		_, _, err := shard.DoDirectory(ctx, s, directory.OpVendorShare, &directory.SetVendorShare{ID: "vector-de", Rate: rate})
		require.NoError(t, err)
	}
	month := billing.DayAt(c.Now().UnixMilli()).Month()
	use(10)
	require.Equal(t, int64(25_00), share(month))
	set(500)
	require.Equal(t, int64(50_00), share(month), "the month runs")
	set(0)

	ahead.Store(((month+1).First().UnixMillis()-time.Now().UnixMilli())*int64(time.Millisecond) + int64(time.Hour))
	set(300)
	set(500)
	use(2)
	require.Equal(t, int64(25_00), share(month))
	require.Equal(t, int64(10_00), share(month+1))
	ahead.Add(int64(32 * 24 * time.Hour))
	set(200)
	require.Equal(t, int64(25_00), share(month))
	require.Equal(t, int64(10_00), share(month+1))
}
