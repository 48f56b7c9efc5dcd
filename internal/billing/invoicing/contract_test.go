package invoicing

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func dayOf(t *testing.T, text string) billing.Day {
	d, err := billing.ParseDay(text)
	require.NoError(t, err)
	return d
}

// TestContractOfALicense checks what billing learns of a license, and that of the prices agreed on one
// day only the last one counts.
func TestContractOfALicense(t *testing.T) {
	at := func(text string) int64 { return dayOf(t, text).UnixMillis() }
	const noon = 12 * 60 * 60 * 1000
	l := directory.License{
		ID: "lic-1", VendorID: "vector-de", TenantID: "mercedes", CRMAccount: "ACC-1", Company: "Mercedes-Benz AG", ProductID: "cad",
		Terms: license.Contract{Terms: license.Terms{Currency: "EUR", StartMillis: at("2025-02-01"), EndMillis: at("2026-01-01")}, Cycle: core.BillingYearly},
		Prices: []directory.Price{
			{FromMillis: at("2025-03-01"), CommitFeeMinor: 1, OverageFeeMinor: 2, CommitQty: 3}, {FromMillis: at("2025-04-01"), CommitFeeMinor: 4},
			{FromMillis: at("2025-04-01") + noon, CommitFeeMinor: 5}, {FromMillis: at("2025-04-02"), CommitFeeMinor: 6},
		},
	}
	want := billing.ContractLine{
		License: "lic-1", Vendor: "vector-de", VendorName: "Vector GmbH", Tenant: "mercedes", CRMAccount: "ACC-1", CustomerName: "Mercedes-Benz AG", Product: "cad",
		ProductName: "cad", Currency: "EUR", Start: dayOf(t, "2025-02-01"), End: dayOf(t, "2025-12-31"), Cycle: billing.CycleYearly,
		Prices: []billing.Price{
			{From: dayOf(t, "2025-02-01"), CommitFeeMonthly: 1, OveragePerUse: 2, CommitQty: 3}, {From: dayOf(t, "2025-04-01"), CommitFeeMonthly: 5},
			{From: dayOf(t, "2025-04-02"), CommitFeeMonthly: 6},
		},
	}
	require.Equal(t, want, contractOf(&l, "Vector GmbH"))
	require.NoError(t, want.Validate())

	l.ProductName, l.Terms.EndMillis, l.RevokedMillis, l.SuspendedMillis = "CAD", 0, at("2025-06-01")+noon, at("2025-05-01")
	want.ProductName, want.End, want.RevokedOn, want.SuspendedOn = "CAD", billing.LastDay, dayOf(t, "2025-06-01"), dayOf(t, "2025-05-01")
	l.Terms.AddOn, l.CreatedMillis, want.AddOn, want.MadeMillis, want.KnownMillis, want.RevokedMillis = true, 7, true, 7, 7, l.RevokedMillis
	require.Equal(t, want, contractOf(&l, "Vector GmbH"))

	l.Prices = []directory.Price{{FromMillis: at("2025-02-01"), CommitFeeMinor: 1}, {FromMillis: at("2025-02-01") + noon, CommitFeeMinor: 2}}
	require.Equal(t, []billing.Price{{From: dayOf(t, "2025-02-01"), CommitFeeMonthly: 2}}, contractOf(&l, "").Prices)

	for name, c := range map[string]struct {
		filter UsageFilter
		fits   bool
	}{
		"none":            {UsageFilter{}, true},
		"all":             {UsageFilter{"ACC-1", "mercedes", "cad", "lic-1"}, true},
		"another account": {UsageFilter{CRMAccount: "ACC-2"}, false},
		"another tenant":  {UsageFilter{Tenant: "bmw"}, false},
		"another product": {UsageFilter{Product: "cam"}, false},
		"another license": {UsageFilter{License: "lic-2"}, false},
	} {
		require.Equal(t, c.fits, c.filter.fits(&want), name)
	}
}

// TestNothingIsChargedBeforeTheVendorIsAccepted, on 20 March. What the vendor has billed itself still counts as costs.
func TestNothingIsChargedBeforeTheVendorIsAccepted(t *testing.T) {
	at := func(text string) int64 { return dayOf(t, text).UnixMillis() }
	for billed, want := range map[int64]int64{0: 387_10, at("2027-02-01"): 1387_10} {
		l := directory.License{
			ID: "lic-1", VendorID: "vector-de", TenantID: "mercedes", ProductID: "cad", Deal: directory.Deal{AcceptedMillis: at("2027-03-20") + 5},
			Terms:  license.Contract{Terms: license.Terms{Currency: "EUR", StartMillis: at("2027-01-01")}, Cycle: core.BillingMonthly, BilledMillis: billed},
			Prices: []directory.Price{{CommitFeeMinor: 1000_00}},
		}
		fee, err := billing.CommitFeeTotal(new(contractOf(&l, "")), billing.Range{Start: dayOf(t, "2027-01-01"), End: dayOf(t, "2027-03-31")})
		require.NoError(t, err)
		require.Equal(t, want, fee)
	}
}

// TestPlansOfADay checks that the last plan of a day counts, and that tenants without one have the
// default.
func TestPlansOfADay(t *testing.T) {
	first := dayOf(t, "2025-02-01")
	require.Equal(t, []billing.PlanSpan{{From: first, Plan: core.PlanStartup}, {From: first + 1, Plan: core.DefaultPlan}}, planSpans([]directory.PlanSpan{
		{Plan: core.PlanFree, FromMillis: first.UnixMillis()}, {Plan: core.PlanStartup, FromMillis: first.UnixMillis() + 5}, {FromMillis: (first + 1).UnixMillis()},
	}, nil))
	require.Empty(t, planSpans(nil, nil))
}

// TestSharesOfAnInvoice checks that each month's fee is a share with its amount, and overage one for each month of its charges.
func TestSharesOfAnInvoice(t *testing.T) {
	const m = uint32(march)
	v := &billing.Invoice{Period: march, Lines: []billing.LineItem{
		{License: "lic-1", Fee: february, Amount: -1, Before: 8}, {License: "lic-1", Fee: april, Amount: 2}, {License: "lic-1", Fee: april, Amount: 4},
		{License: "lic-1", Of: march, Amount: 16}, {License: "lic-1", Of: january, Amount: -32}, {License: "lic-1", Of: march, Amount: -64}, {License: "lic-2", Of: march},
	}}
	require.Equal(t, []license.Share{
		{LicenseID: "lic-1", Prepaid: true, First: m - 1, Last: m - 1, Minor: -1, Before: 8}, {LicenseID: "lic-1", Prepaid: true, First: m + 1, Last: m + 1, Minor: 6},
		{LicenseID: "lic-1", Overage: true, First: m, Last: m, Of: m}, {LicenseID: "lic-1", Overage: true, First: m, Last: m, Of: m - 2},
		{LicenseID: "lic-2", Overage: true, First: m, Last: m, Of: m},
	}, sharesOf(v))
}

func TestLicenseCostsNothingUntilItIsDelivered(t *testing.T) {
	for name, c := range map[string]struct {
		refused, synced  uint64
		provisioned, fee int64
	}{
		"on its way":                      {},
		"tried again":                     {refused: 1},
		"ended by a deletion, never held": {refused: 1, synced: 2},
		"delivered at last":               {refused: 1, synced: 2, provisioned: 1, fee: 1000_00},
	} {
		m := newMarket(t)
		l := &m.licenses[3]
		l.Revision, l.Refused, l.Synced, l.ProvisionedMillis = 2, c.refused, c.synced, c.provisioned
		l.Terms.AutoRenew, l.Terms.EndMillis = true, april.First().UnixMillis()
		contracts, err := newReader(m.Shard, anyReplica).contracts(t.Context(), directory.ListLicenses{VendorID: l.VendorID})
		require.NoError(t, err)
		fee, err := billing.CommitFeeTotal(&contracts[0], billing.Range{Start: march.First(), End: march.Last()})
		require.NoError(t, err)
		require.EqualValues(t, c.fee, fee, name)
		require.Equal(t, c.fee > 0, contracts[0].Renews, name)
	}
}
