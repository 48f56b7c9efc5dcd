package platform

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// TestVendorsAreTold checks that a vendor's endpoint gets each event about its licenses
// and customers once, wherever the reporting node dies, and that the events of a
// suspended vendor wait.
func TestVendorsAreTold(t *testing.T) {
	t.Parallel()
	c := shardtest.New(t)
	c.Start(0, 1, 2)
	ctx := t.Context()
	s := c.Shards[0]
	_, _, err := CreateVendor(ctx, s, CreateVendorRequest{ID: "vector-de", Name: "Vector", LicensePrefix: "vector"})
	require.NoError(t, err)
	_, err = CreateTenant(ctx, s, CreateTenantRequest{ID: "mercedes"})
	require.NoError(t, err)
	account := core.VendorID("vector-de").Account()
	_, _, err = shard.Do(ctx, s, account, license.OpPutEndpoint, &license.PutEndpoint{
		By: license.By{Platform: true}, ID: "wh-1", URL: "https://vector.example/hook", Secret: "whsec_x",
	})
	require.NoError(t, err)
	told := func() (kinds []core.EventKind) {
		page, _, err := shard.Read(ctx, s, account, license.QueryDeliveries, &license.ListDeliveries{Limit: 100}, shard.ReadOptions{Linearizable: true})
		require.NoError(t, err)
		for _, v := range slices.Backward(page.Items) {
			kinds = append(kinds, core.EventKind(v.Kind))
		}
		return kinds
	}
	waiting := func() int {
		page, _, err := shard.ReadDirectory(ctx, s, directory.QueryVendorEvents, &directory.ListVendorEvents{Limit: 100}, shard.ReadOptions{Linearizable: true})
		require.NoError(t, err)
		return len(page.Items)
	}
	tell := func(door *shard.Shard) error {
		require.NoError(t, s.CatchUp(ctx)) // a pass reads this node's replica, which may be a follower
		return tellVendors(ctx, door)
	}

	g, contact := shardtest.Wish("mercedes", "cad")
	done, _, err := GenerateLicense(ctx, s, g, contact)
	require.NoError(t, err)
	require.Equal(t, 2, waiting())
	for left := 0; waiting() > 0; left++ {
		require.Less(t, left, 10)
		for _, late := range []bool{false, true} {
			_ = tell(c.Mortal(left, late)) // it may die or finish
		}
	}
	require.Equal(t, []core.EventKind{core.EventCustomerLinked, core.EventLicenseProvisioned}, told())

	_, _, err = SetVendor(ctx, s, "vector-de", "", core.TenantSuspended, nil)
	require.NoError(t, err)
	_, _, err = shard.DoDirectory(ctx, s, directory.OpVendorBlock, &directory.BlockVendor{TenantID: "mercedes", VendorID: "vector-de", Blocked: true})
	require.NoError(t, err)
	require.NoError(t, tell(s), "nobody is to be warned of a suspension")
	require.Zero(t, waiting(), "it is not gone through at each pass")
	_, _, err = SetVendor(ctx, s, "vector-de", "", core.TenantActive, nil)
	require.NoError(t, err)
	require.Equal(t, 1, waiting())
	_, _, err = SetLicenseStatus(ctx, s, directory.SetLicenseStatus{VendorID: "vector-de", ID: done.License.ID, Status: core.LicenseRevoked})
	require.NoError(t, err)
	require.NoError(t, tell(s))
	require.Zero(t, waiting())
	require.Equal(t, []core.EventKind{
		core.EventCustomerLinked, core.EventLicenseProvisioned, core.EventCustomerBlocked, core.EventLicenseRevoked,
	}, told())
}

// TestEventsKeepTheirOrder checks that a vendor whose account refuses some is told of no later ones, and others are.
func TestEventsKeepTheirOrder(t *testing.T) {
	s := shardtest.NewScript(t)
	s.Tenants["@away"] = directory.Tenant{}
	events := []directory.VendorEvent{
		{VendorID: "away", Sequence: 1}, {VendorID: "rival", Sequence: 2}, {VendorID: "rival", Sequence: 3}, {VendorID: "rival", Sequence: 4},
		{VendorID: "vector", Sequence: 5, AtMillis: 9, Kind: "kind", TenantID: "bmw", CRMAccount: "ACC-1", LicenseID: "lic-1", ProductID: "cad"}, {VendorID: "vector", Sequence: 6},
	}
	pages := map[directory.ListVendorEvents][]directory.VendorEvent{{}: events[:3], {VendorID: "rival", After: 3}: events[3:]}
	shardtest.DirectoryQuery(s, directory.QueryVendorEvents, func(q *directory.ListVendorEvents) directory.VendorEvents {
		q.Limit = 0
		return directory.VendorEvents{Items: pages[*q]}
	})
	shardtest.Command(s, license.OpTellVendor, func(account core.TenantID, _ *license.TellVendor) license.Ack {
		return license.Ack{Code: map[core.TenantID]core.Code{"@rival": core.Overloaded}[account]}
	})
	shardtest.DirectoryCommand(s, directory.OpVendorTold, nil)
	require.EqualError(t, tellVendors(t.Context(), s.Shard), "tell rival of events: overloaded")
	require.Equal(t, []any{
		shardtest.To("@rival", &license.TellVendor{Events: []license.VendorEvent{{Sequence: 2}, {Sequence: 3}}}),
		shardtest.To("@vector", &license.TellVendor{Events: []license.VendorEvent{
			{Sequence: 5, AtMillis: 9, Kind: "kind", TenantID: "bmw", CRMAccount: "ACC-1", LicenseID: "lic-1", ProductID: "cad"}, {Sequence: 6},
		}}), &directory.VendorTold{VendorID: "vector", UpTo: 6},
	}, s.Commands())
}
