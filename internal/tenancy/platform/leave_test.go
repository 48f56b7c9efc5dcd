package platform

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/billing/invoicing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// TestDeletionEndsThePlanButNotTheDebt checks that a tenant that leaves owes plan fees up to the day on which its
// deletion becomes final, although its overage keeps it until the month is invoiced, and commit fees until they are waived. It refuses a new
// license that nobody has used.
func TestDeletionEndsThePlanButNotTheDebt(t *testing.T) {
	t.Parallel()
	c := shardtest.New(t)
	var ahead atomic.Int64
	c.Now = func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) }
	goTo := func(month time.Month, day int) {
		ahead.Store(int64(time.Until(time.Date(2030, month, day, 12, 0, 0, 0, time.UTC))))
	}
	goTo(time.December, 18)
	c.Start(0, 1, 2)
	s, ctx := c.Shards[c.Leader(shard.DirectoryGroup)], t.Context()
	_, _, err := CreateVendor(ctx, s, CreateVendorRequest{ID: "vector-de", Name: "Vector GmbH", LicensePrefix: "vector"})
	require.NoError(t, err)
	for id, seats := range map[core.TenantID]byte{"unused": 0, "idle": 1, "busy": 2} {
		made, err := CreateTenant(ctx, s, CreateTenantRequest{ID: id, Plan: string(core.PlanProfessional)})
		require.NoError(t, err)
		g, contact := shardtest.Wish(id, "cad")
		g.OpportunityID += "-" + string(id)
		g.Terms.Total, g.Terms.CommitQty, g.Terms.MaxOverage, g.Terms.CommitFeeMinor, g.Terms.OverageFeeMinor = 10, 1, 9, 3100_00, 1_00
		g.Terms.StartMillis = billing.NewDay(2030, time.December, 1).UnixMillis()
		g.Terms.EndMillis, g.Terms.Cycle = billing.NewDay(2031, time.December, 1).UnixMillis(), core.BillingMonthly
		_, _, err = GenerateLicense(ctx, s, g, contact)
		require.NoError(t, err)
		for intent := range seats {
			lease, _ := c.Checkout(0, made.APIKey, "cad", intent+1)
			require.Equal(t, core.OK, lease.Code, lease.Detail)
		}
		r := beginChange(t, s, directory.ChangeTenant{ID: id, Status: core.TenantDeleting, Actor: "operator"})
		_, _, err = settleTenant(ctx, s, r)
		require.NoError(t, err)
	}
	resuming := &lives{shard: s}
	require.NoError(t, resuming.resume(ctx))
	_, _, err = Life(ctx, s, "busy")
	require.NoError(t, err, "it waits for its invoice")

	goTo(time.January+12, 1)
	month := billing.NewMonth(2030, time.December)
	owed := func(month billing.Month) map[string]int64 {
		run, err := invoicing.RunInvoices(ctx, s, "vector-de", month, license.By{Platform: true}, true)
		require.NoError(t, err)
		totals := make(map[string]int64)
		for i := range run.Issued {
			totals[run.Issued[i].CRMAccount] += run.Issued[i].Total
		}
		plans, _, _, err := invoicing.PlanFees(ctx, s, month, "", 100, shard.ReadOptions{Linearizable: true})
		require.NoError(t, err)
		for i := range plans {
			totals[string(plans[i].Tenant)] = plans[i].Total
		}
		return totals
	}
	require.Equal(t, map[string]int64{"ACC-idle": 3100_00, "ACC-busy": 3101_00, "unused": 6_42, "idle": 6_42, "busy": 6_42}, owed(month))
	require.NoError(t, resuming.resume(ctx))
	_, _, err = Life(ctx, s, "busy")
	require.True(t, shard.RefusedWith(err, core.TenantNotFound))
	goTo(time.February+12, 1)
	require.Equal(t, map[string]int64{"ACC-idle": 3100_00, "ACC-busy": 3100_00}, owed(month+1))
	_, _, err = SetLicenseStatus(ctx, s, directory.SetLicenseStatus{VendorID: "vector-de", ID: "lic-vector-idle-2030-001", Status: core.LicenseRevoked, WaiveMillis: 1})
	require.NoError(t, err)
	goTo(time.March+12, 1)
	require.Equal(t, map[string]int64{"ACC-idle": -1300_00 - 3100_00, "ACC-busy": 3100_00}, owed(month+2), "all after 18 December")
}
