package platform_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/billing/invoicing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// TestLicensesOfTenantCreate checks that the operator can amend and revoke the licenses made with a
// tenant like any other, also those of a cluster from before the directory knew them; and that
// leases and charges stay as they were.
func TestLicensesOfTenantCreate(t *testing.T) {
	for name, unentered := range map[string]bool{"new cluster": false, "upgraded cluster": true} {
		t.Run(name, func(t *testing.T) { licensesOfTenantCreate(t, unentered) })
	}
}

func licensesOfTenantCreate(t *testing.T, unentered bool) {
	c := shardtest.New(t)
	c.Unentered = unentered
	c.Start(0, 1, 2)
	ctx := t.Context()
	created, err := platform.CreateTenant(ctx, c.Shards[0], platform.CreateTenantRequest{ID: "acme", Company: "Acme GmbH", Licenses: []platform.LicenseSpec{
		{ProductID: "cad", CommitQty: 1, MaxOverage: 1, OverageFeeMinor: 700, Count: 1203},
	}})
	require.NoError(t, err)
	seat, _ := c.Checkout(0, created.APIKey, "cad-0000", 1)
	paid, _ := c.Checkout(0, created.APIKey, "cad-0000", 2)
	require.Equal(t, core.LeaseOverage, paid.Lease.Type())
	before := charges(c)
	born, _, err := shard.ReadDirectory(ctx, c.Shards[0], directory.QueryCluster, nil, shard.ReadOptions{Linearizable: true})
	require.NoError(t, err)
	require.Equal(t, !unentered, born.Init.AllLicenses, "a new cluster has none to enter")
	if unentered {
		c.Upgrade()
		require.Equal(t, before, charges(c), "before the upgrade is over")
	}
	entering, stop := context.WithCancel(ctx)
	defer stop()
	for _, s := range c.Shards {
		go platform.EnterLicenses(entering, s)
	}
	require.Eventually(t, func() bool {
		known, _, err := shard.ReadDirectory(ctx, c.Shards[0], directory.QueryCluster, nil, shard.ReadOptions{Linearizable: true})
		return err == nil && known.Init.AllLicenses
	}, 30*time.Second, 20*time.Millisecond)
	require.Equal(t, before, charges(c))

	get := &directory.GetLicense{VendorID: core.OperatorVendor, ID: created.LicenseID}
	found, _, err := shard.ReadDirectory(ctx, c.Shards[0], directory.QueryLicense, get, shard.ReadOptions{Linearizable: true})
	require.NoError(t, err)
	require.Equal(t, "acme", found.License.Account())
	list := directory.ListLicenses{VendorID: core.OperatorVendor, CRMAccount: "acme", Limit: core.MaxListLimit}
	count := 0
	for more := true; more; {
		page, _, err := shard.ReadDirectory(ctx, c.Shards[0], directory.QueryLicenses, &list, shard.ReadOptions{Linearizable: true})
		require.NoError(t, err)
		count += len(page.Items)
		list.Cursor, more = page.Next, page.Next != ""
	}
	require.Equal(t, 1203, count)
	_, _, err = platform.AmendLicense(ctx, c.Shards[1], directory.AmendLicense{
		VendorID: core.OperatorVendor, ID: created.LicenseID, Fields: license.AmendTotal | license.AmendMaxOverage,
		Terms: license.Contract{Terms: license.Terms{Total: 3, MaxOverage: 2}},
	})
	require.NoError(t, err)
	r, _ := c.Checkout(2, created.APIKey, "cad-0000", 3)
	require.Equal(t, core.LeaseOverage, r.Lease.Type())
	r, _ = c.Checkout(2, created.APIKey, "cad-0000", 4)
	require.Equal(t, core.OverageMaxExceeded, r.Code)
	r, _ = c.Checkout(1, created.APIKey, "cad-0000", 1)
	require.Equal(t, seat.Lease.ID, r.Lease.ID, "the lease from before")
	_, _, err = platform.SetLicenseStatus(ctx, c.Shards[0], directory.SetLicenseStatus{
		VendorID: core.OperatorVendor, ID: created.LicenseID, Status: core.LicenseRevoked,
	})
	require.NoError(t, err)
	r, _ = c.Checkout(1, created.APIKey, "cad-0000", 5)
	require.Equal(t, core.LicenseNotActive, r.Code)
	r, _ = c.Checkout(1, created.APIKey, "cad-1202", 6)
	require.Equal(t, core.OK, r.Code)
}

// charges returns what the operator bills for this month, with the contracts that it is for.
func charges(c *shardtest.Trio) []billing.Charge {
	c.T.Helper()
	month := billing.DayAt(time.Now().UnixMilli()).Month()
	found, _, err := invoicing.ReadVendorCharges(c.T.Context(), c.Shards[0], core.OperatorVendor, "", month.Days(), shard.ReadOptions{Linearizable: true})
	require.NoError(c.T, err)
	require.Len(c.T, found.Charges, 1203)
	for i := range found.Contracts {
		found.Contracts[i].MadeMillis, found.Contracts[i].KnownMillis = 0, 0 // only the directory knows them
	}
	return found.Charges
}

// TestInterruptedTenantCreate checks that a license of a tenant whose creation was interrupted at
// any step, and then repeated without licenses, is billed if it can be checked out.
func TestInterruptedTenantCreate(t *testing.T) {
	t.Parallel()
	c := shardtest.New(t)
	c.Start(0, 1, 2)
	ctx := t.Context()
	_, err := platform.CreateTenant(ctx, c.Shards[1], platform.CreateTenantRequest{ID: "first", Licenses: []platform.LicenseSpec{{ProductID: "cad", CommitQty: 1}}})
	require.NoError(t, err)
	granted := 0
	for steps := 0; err != nil || steps == 0; steps++ {
		id := core.TenantID(fmt.Sprint("acme-", steps))
		mortal := c.Mortal(steps, false)
		require.NoError(t, mortal.Boot(ctx, c.Boot(0)))
		_, err = platform.CreateTenant(ctx, mortal, platform.CreateTenantRequest{ID: id, Licenses: []platform.LicenseSpec{{ProductID: "cad", MaxOverage: 5, OverageFeeMinor: 700}}})
		if err == nil {
			break
		}
		created, err := platform.CreateTenant(ctx, c.Shards[1], platform.CreateTenantRequest{ID: id})
		require.NoError(t, err)
		if r, _ := c.Checkout(1, created.APIKey, "cad", 1); r.Code == core.OK {
			granted++
			found, _, err := invoicing.ReadVendorCharges(ctx, c.Shards[1], core.OperatorVendor, string(id), billing.DayAt(time.Now().UnixMilli()).Month().Days(), shard.ReadOptions{Linearizable: true})
			require.NoError(t, err)
			require.Len(t, found.Charges, 1, "after %d steps", steps)
			require.EqualValues(t, 700, found.Charges[0].Sum.Minor)
		}
	}
	require.Positive(t, granted, "some calls were interrupted after the license was there")
}

// silentGroup is a node that gets no answer from one group.
type silentGroup struct {
	shard.Engine
	group cluster.GroupID
}

func (s *silentGroup) Query(ctx context.Context, group cluster.GroupID, query []byte, opt cluster.ReadOptions) (cluster.Reply, error) {
	if group == s.group {
		return cluster.Reply{}, cluster.ErrNoLeader
	}
	return s.Engine.Query(ctx, group, query, opt)
}

// TestSilentGroupIsNotSkipped checks that the directory is not said to know all licenses while a
// group could not be asked for its own: they would never be billed.
func TestSilentGroupIsNotSkipped(t *testing.T) {
	t.Parallel()
	c := shardtest.New(t)
	c.Unentered = true
	c.Start(0, 1, 2)
	ctx := t.Context()
	_, err := platform.CreateTenant(ctx, c.Shards[0], platform.CreateTenantRequest{ID: "acme"})
	require.NoError(t, err)
	c.Upgrade()
	all := func() bool {
		known, _, err := shard.ReadDirectory(ctx, c.Shards[0], directory.QueryCluster, nil, shard.ReadOptions{Linearizable: true})
		require.NoError(t, err)
		return known.Init.AllLicenses
	}
	placed, _, err := shard.ReadDirectory(ctx, c.Shards[0], directory.QueryTenant, &directory.GetTenant{ID: "acme"}, shard.ReadOptions{Linearizable: true})
	require.NoError(t, err)
	hard := shard.New(shard.Config{Node: c.Nodes[0], Engine: &silentGroup{c.Nodes[0], cluster.GroupID(placed.Tenant.Group)}, Domain: "example.test", Now: c.Now})
	entered := map[core.TenantID]bool{}
	require.Error(t, platform.EnterAll(ctx, hard, entered))
	require.False(t, all())
	require.NoError(t, platform.EnterAll(ctx, c.Shards[0], entered))
	require.True(t, all())
}
