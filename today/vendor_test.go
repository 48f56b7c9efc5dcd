package today

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses"
	"github.com/cloudlicenses/cloudlicenses/billing"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/shardtest"
	"github.com/cloudlicenses/cloudlicenses/invoicing"
	"github.com/cloudlicenses/cloudlicenses/platform"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// TestInvoices: a month's drafts are an item until they are issued, and so is an invoice that can't be
// delivered. Viewers see neither.
func TestInvoices(t *testing.T) {
	c := shardtest.New(t)
	var ahead atomic.Int64
	c.Now = func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) }
	c.Start(0, 1, 2)
	ctx, s, by := t.Context(), c.Shards[0], license.By{Platform: true}
	const vendor cloudlicenses.VendorID = "vector-de"
	_, _, err := platform.CreateVendor(ctx, s, platform.CreateVendorRequest{ID: vendor, Name: "Vector", LicensePrefix: "vector"})
	require.NoError(t, err)
	_, err = platform.CreateTenant(ctx, s, platform.CreateTenantRequest{ID: "mercedes"})
	require.NoError(t, err)
	wish, notice := shardtest.Wish("mercedes", "canoe")
	wish.Terms.EndMillis, wish.Terms.AutoRenew = 0, false
	_, _, err = platform.GenerateLicense(ctx, s, wish, notice)
	require.NoError(t, err)
	_, _, err = shard.Do(ctx, s, vendor.Account(), license.OpInvoiceSettings, &license.SetInvoiceSettings{By: by, Prefix: "INV-", Settings: license.InvoiceSettings{DraftDays: 5}})
	require.NoError(t, err)
	_, _, err = shard.Do(ctx, s, vendor.Account(), license.OpVendorSettings, &license.VendorSettings{
		By: by, Set: license.ChangedURL | license.ChangedToken, Invoice: license.InvoiceHook{URL: "https://vector.example/bills", Token: "token"},
	})
	require.NoError(t, err)
	items := func(role cloudlicenses.Role) []item {
		all, _, err := OfVendor(ctx, s, vendor, role.May, shard.ReadOptions{Linearizable: true})
		require.NoError(t, err)
		return all.Items
	}
	require.Empty(t, items(cloudlicenses.RoleBilling))

	month := billing.DayAt(time.Now().UnixMilli()).Month()
	ahead.Store(int64(time.Until(time.UnixMilli((month + 1).First().UnixMillis()).Add(day))))
	require.Equal(t, []item{{Kind: "drafts_open", Severity: "warning", Date: month.First().String()}}, items(cloudlicenses.RoleBilling))
	require.Empty(t, items(cloudlicenses.RoleViewer))
	run, err := invoicing.RunInvoices(ctx, s, vendor, month, by, true)
	require.NoError(t, err)
	require.Len(t, run.Issued, 1)
	require.Empty(t, items(cloudlicenses.RoleBilling))

	for _, group := range s.LicenseGroups() {
		for _, o := range shardtest.Outbox(t, s, group) {
			require.NoError(t, s.Tried(ctx, group, &license.OutboxTried{Sequence: o.Sequence, Attempt: 1, Result: license.TriedFailed, Status: 400}))
		}
	}
	require.Equal(t, []item{{Kind: "invoices_failed", Severity: "warning", Count: 1}}, items(cloudlicenses.RoleBilling))
	require.Empty(t, items(cloudlicenses.RoleViewer))
}
