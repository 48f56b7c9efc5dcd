package today

import (
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/billing/invoicing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// TestInvoices: a month's drafts are an item until they are issued, and so is an invoice that can't be
// delivered. Viewers see neither.
func TestInvoices(t *testing.T) {
	t.Parallel()
	c := shardtest.New(t)
	var ahead atomic.Int64
	c.Now = func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) }
	c.Start(0, 1, 2)
	ctx, s, by := t.Context(), c.Shards[0], license.By{Platform: true}
	const vendor core.VendorID = "vector-de"
	_, _, err := platform.CreateVendor(ctx, s, platform.CreateVendorRequest{ID: vendor, Name: "Vector", LicensePrefix: "vector"})
	require.NoError(t, err)
	_, err = platform.CreateTenant(ctx, s, platform.CreateTenantRequest{ID: "mercedes"})
	require.NoError(t, err)
	wish, notice := shardtest.Wish("mercedes", "canoe")
	wish.Terms.StartMillis, wish.Terms.EndMillis, wish.Terms.AutoRenew = billing.DayAt(time.Now().UnixMilli()).Month().First().UnixMillis(), 0, false
	_, _, err = platform.GenerateLicense(ctx, s, wish, notice)
	require.NoError(t, err)
	_, _, err = shard.Do(ctx, s, vendor.Account(), license.OpInvoiceSettings, &license.SetInvoiceSettings{By: by, Prefix: "INV-", Settings: license.InvoiceSettings{DraftDays: 5}})
	require.NoError(t, err)
	_, _, err = shard.Do(ctx, s, vendor.Account(), license.OpVendorSettings, &license.VendorSettings{
		By: by, Set: license.ChangedURL | license.ChangedToken, Invoice: license.InvoiceHook{URL: "https://vector.example/bills", Token: "token"},
	})
	require.NoError(t, err)
	items := func(role core.Role) []item {
		all, _, err := OfVendor(ctx, s, vendor, role.May, shard.ReadOptions{Linearizable: true})
		require.NoError(t, err)
		return all.Items
	}
	require.Equal(t, []item{{Kind: "invoicing_setup", Severity: "info"}}, items(core.RoleBilling))
	_, _, err = shard.Do(ctx, s, vendor.Account(), license.OpInvoiceSettings, &license.SetInvoiceSettings{
		By: by, Prefix: "INV-", Settings: license.InvoiceSettings{DraftDays: core.MaxDraftDays, Issuer: license.IssuerVendor},
	})
	require.NoError(t, err)
	require.Empty(t, items(core.RoleBilling))

	month := billing.DayAt(time.Now().UnixMilli()).Month()
	ahead.Store(int64(time.Until(time.UnixMilli((month + 1).First().UnixMillis()).Add(day))))
	require.Equal(t, []item{{Kind: "drafts_open", Severity: "warning", Date: month.First().String()}}, items(core.RoleBilling))
	require.Empty(t, items(core.RoleViewer))
	all, _, err := OfVendor(ctx, s, vendor, func(a core.Action) bool { return a != core.ActManageBilling }, shard.ReadOptions{Linearizable: true})
	require.NoError(t, err)
	require.Empty(t, all.Items, "they are for those who can issue them")
	run, err := invoicing.RunInvoices(ctx, s, vendor, month, by, true)
	require.NoError(t, err)
	require.Len(t, run.Issued, 1)
	require.Empty(t, items(core.RoleBilling))

	for _, group := range s.LicenseGroups() {
		for _, o := range shardtest.Outbox(t, s, group) {
			require.NoError(t, s.Tried(ctx, group, &license.OutboxTried{Sequence: o.Sequence, Attempt: 1, Result: license.TriedFailed, Status: 400}))
		}
	}
	require.Equal(t, []item{{Kind: "invoices_failed", Severity: "warning", Count: 1}}, items(core.RoleBilling))
	all, _, err = OfVendor(ctx, s, vendor, func(a core.Action) bool { return a == core.ActViewCosts }, shard.ReadOptions{Linearizable: true})
	require.NoError(t, err)
	require.Len(t, all.Items, 1, "it is for those who see costs")
	require.Empty(t, items(core.RoleViewer))

	_, _, _, err = invoicing.VoidInvoice(ctx, s, vendor, run.Issued[0].ID, by, "")
	require.NoError(t, err)
	require.Equal(t, []item{{Kind: "invoices_void", Severity: "warning", Count: 1, Date: month.First().String()}}, items(core.RoleBilling))
	_, err = invoicing.RunInvoices(ctx, s, vendor, month, by, true)
	require.NoError(t, err)
	require.Empty(t, items(core.RoleBilling))
}

func TestWhatNeedsAVendor(t *testing.T) {
	t.Parallel()
	s := shardtest.NewScript(t).Join()
	asked := 0
	shardtest.Query(s, license.QueryConcerns, func(_ core.TenantID, q *license.ListConcerns) license.Concerns {
		require.Equal(t, &license.ListConcerns{VendorID: "vector", NowMillis: s.Now.UnixMilli()}, q)
		asked++
		return license.Concerns{Licenses: [][]license.Concern{{ // one list for each group
			{LicenseID: "a", Request: license.RequestOpen, RequestMillis: 9000, Missing: 1},
			{LicenseID: "b", TenantID: "bmw", Product: "CAD", Request: license.RequestOpen, RequestMillis: 5000, CommitQty: 5, WantedQty: 8, LostPeople: 2, LostDays: 3},
			{LicenseID: "c", TenantID: "bmw", Missing: 2, LostDays: 2, EndMillis: afterApril(20), Renews: true},
		}, {
			{LicenseID: "d", TenantID: "audi", Request: license.RequestDeclined, Missing: 1, LostDays: 5, EndMillis: afterApril(20), Renews: true},
			{LicenseID: "e", TenantID: "audi", Full: true},
		}}[asked%2]}
	})
	shardtest.DirectoryQuery(s, directory.QueryLicenses, func(q *directory.ListLicenses) (page directory.LicensePage) {
		if q.Status == core.LicenseGenerated || q.RefusedMillis != 0 || q.OpenMillis != 0 || q.Status == "" {
			return page
		}
		require.Equal(t, []any{core.VendorID("vector"), core.LicenseWaitingForTenant}, []any{q.VendorID, q.Status})
		page.Items, page.Next = shardtest.Page([]directory.License{
			{ID: "f", TenantID: "opel", ProductID: "ide", CreatedMillis: 7000}, {ID: "g", TenantID: "opel"},
			{ID: "h", TenantID: "seat", ProductID: "cad", ProductName: "CAD", CreatedMillis: 6000}, {ID: "i", TenantID: "fiat"},
		}, q.Cursor)
		return page
	})
	shardtest.DirectoryQuery(s, directory.QueryLicense, func(q *directory.GetLicense) directory.LicenseResult {
		require.EqualValues(t, "vector", q.VendorID)
		require.NotEmpty(t, q.ID)
		return map[core.LicenseID]directory.LicenseResult{
			"b": {License: directory.License{CRMAccount: "ACC-1", Company: "BMW AG"}, Asked: true},
			"d": {Code: core.NotFound}, "i": {License: directory.License{TenantID: "fiat"}, Asked: true},
		}[q.ID]
	})
	shardtest.Query(s, license.QueryInvoices, func(_ core.TenantID, q *license.ListInvoices) (page license.InvoicePage) {
		january, failed := uint32(billing.NewMonth(2026, time.January)), license.InvoiceDelivery{State: core.DeliveryFailed}
		page.Items, page.Next = shardtest.Page([]license.Invoice{
			{Month: january + 2, Sent: failed}, {Month: january + 2}, {Month: january + 1, Sent: failed, Void: true}, {Month: january, Sent: failed},
			{Month: january - 1, Sent: failed}, {Month: january - 2, Sent: failed},
		}, q.Cursor)
		return page
	})
	shardtest.DirectoryQuery(s, directory.QueryVendor, nil)
	shardtest.Query(s, license.QueryServiceAccounts, nil)
	shardtest.Query(s, license.QueryExpiring, nil)
	shardtest.Query(s, license.QueryClientCAs, nil)
	shardtest.Query(s, license.QueryInvoiceTerms, func(core.TenantID, *license.GetInvoiceTerms) license.InvoiceTerms {
		return license.InvoiceTerms{Settings: license.InvoiceSettings{Issuer: license.IssuerVendor}}
	})
	shardtest.Query(s, license.QueryInvoiced, func(core.TenantID, *license.GetInvoiced) license.InvoicedResult {
		const january = 2026 * 12
		return license.InvoicedResult{Ledger: license.Ledger{Months: []license.LedgerMonth{{Month: january, Held: 2, Void: 1}, {Month: january + 1, Held: 1}}}}
	})
	var all core.Today
	var fresh shard.Freshness
	s.EachFailure(func() (err error) {
		all, fresh, err = OfVendor(t.Context(), s.Shard, "vector", core.RoleAdmin.May, shard.ReadOptions{Linearizable: true})
		return err
	})
	require.Equal(t, "g1:7,g2:7,d:7", fresh.Applied)
	require.Empty(t, s.Lagging())
	require.Equal(t, []item{
		{Kind: "seats_requested", Severity: "warning", LicenseID: "b", Product: "CAD", CRMAccount: "ACC-1", Customer: "BMW AG", Since: time.Unix(5, 0).UTC(), Seats: 5, Wanted: 8, People: 2, Days: 3},
		{Kind: "seats_requested", Severity: "warning", LicenseID: "a", Since: time.Unix(9, 0).UTC()},
		{Kind: "invoices_failed", Severity: "warning", Count: 2},
		{Kind: "drafts_held", Severity: "warning", Count: 3, Date: "2026-01-01"},
		{Kind: "demand_lost", Severity: "warning", LicenseID: "d", Customer: "audi", Seats: 1, Days: 5},
		{Kind: "demand_lost", Severity: "warning", LicenseID: "c", Customer: "bmw", Seats: 2, Days: 2},
		{Kind: "not_accepted", Severity: "info", LicenseID: "i", CRMAccount: "fiat", Customer: "fiat", Count: 1},
		{Kind: "not_signed_up", Severity: "info", LicenseID: "h", Product: "CAD", Customer: "seat", Count: 1, Since: time.Unix(6, 0).UTC()},
		{Kind: "not_signed_up", Severity: "info", LicenseID: "f", Product: "ide", Customer: "opel", Count: 2, Since: time.Unix(7, 0).UTC()},
		{Kind: "contract_renews", Severity: "info", LicenseID: "c", Customer: "bmw", Count: 1, Days: 10, Date: "2026-04-20"},
		{Kind: "contract_renews", Severity: "info", LicenseID: "d", Customer: "audi", Count: 1, Days: 10, Date: "2026-04-20"},
	}, all.Items)
}

func TestEachRefusalAndEndingIsShown(t *testing.T) {
	t.Parallel()
	s := shardtest.NewScript(t).Join()
	ago := func(days int) int64 { return s.Now.AddDate(0, 0, -days).UnixMilli() }
	shardtest.DirectoryQuery(s, directory.QueryLicenses, func(*directory.ListLicenses) directory.LicensePage {
		return directory.LicensePage{Items: []directory.License{
			{ID: "a", RevokedMillis: ago(1), Deal: directory.Deal{OwedMillis: ago(-90), Items: []directory.Item{
				{Kind: core.ItemPrice, RefusedMillis: ago(15)}, {Kind: core.ItemSeats, RefusedMillis: ago(4)}, {Kind: core.ItemSeats, RefusedMillis: ago(4)},
				{Kind: core.ItemSeats, RefusedMillis: ago(3)}, {Kind: core.ItemRenewal, RefusedMillis: ago(2)}, {Kind: core.ItemEnd},
			}}},
			{ID: "b", RevokedMillis: ago(1), Deal: directory.Deal{OwedMillis: ago(-90)}},
			{ID: "revoked by the vendor", RevokedMillis: ago(1)},
		}}
	})
	v := &vendorList{now: s.Now, shard: s.Shard, reader: s.Shard.NewReader(shard.ReadOptions{}), id: "vector"}
	require.NoError(t, v.addRefusals(t.Context()))
	var shown []string
	for _, it := range v.ordered().Items {
		shown = append(shown, fmt.Sprint(it.Date, " ", it.What, " ", it.Count))
	}
	require.Equal(t, []string{"2026-04-09 ended 2", "2026-04-08 renewal 1", "2026-04-07 seats 1", "2026-04-06 seats 1"}, shown)
}
