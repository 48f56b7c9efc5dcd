package platform_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// TestUpgradeEntersLicensesOfRemovedTenants, which only the operator's account still knows: without
// them their last month would never be billed. There are more records than fit on a page.
func TestUpgradeEntersLicensesOfRemovedTenants(t *testing.T) {
	t.Parallel()
	c := shardtest.New(t)
	c.Unentered = true
	c.Start(0, 1, 2)
	ctx := t.Context()
	_, err := platform.CreateTenant(ctx, c.Shards[0], platform.CreateTenantRequest{ID: "acme", Licenses: []platform.LicenseSpec{{ProductID: "cad", CommitQty: 1}}})
	require.NoError(t, err)
	const removed = 1_750_000_000_000
	own := license.License{ID: "lic-own", VendorID: core.OperatorVendor, ProductID: "cad", Total: 2, CommitQty: 2, CommitFeeMinor: 700, Currency: "EUR"}
	keep := &license.KeepOverage{Items: []license.Kept{{TenantID: "gone", LicenseID: own.ID, Company: "Gone GmbH", Own: own, EndMillis: removed}}}
	for i := range core.MaxListLimit { // the marks of tenants without licenses, which are listed first
		keep.Items = append(keep.Items, license.Kept{TenantID: core.TenantID(fmt.Sprint("empty-", i)), EndMillis: removed})
	}
	_, _, err = shard.Do(ctx, c.Shards[0], core.OperatorVendor.Account(), license.OpKeepOverage, keep)
	require.NoError(t, err)
	c.Upgrade()
	require.NoError(t, platform.EnterAll(ctx, c.Shards[0], map[core.TenantID]bool{}))

	of := func(tenant core.TenantID) []directory.License {
		page, _, err := shard.ReadDirectory(ctx, c.Shards[0], directory.QueryLicenses, &directory.ListLicenses{TenantID: tenant}, shard.ReadOptions{Linearizable: true})
		require.NoError(t, err)
		return page.Items
	}
	require.Equal(t, []directory.License{{
		ID: "lic-own", VendorID: core.OperatorVendor, TenantID: "gone", OpportunityID: "lic-own", ProductID: "cad", Company: "Gone GmbH",
		Terms: license.Contract{Terms: own.Terms, Cycle: core.BillingMonthly}, Prices: []directory.Price{{CommitFeeMinor: 700, CommitQty: 2}},
		Status: core.LicenseRevoked, RevokedMillis: removed, Revision: 1, Synced: 1,
	}}, of("gone"))
	require.Empty(t, of("empty-0"))
}
