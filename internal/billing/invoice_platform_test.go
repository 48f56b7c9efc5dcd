package billing

import (
	"crypto/sha256"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func TestInvoiceOfPlanFees(t *testing.T) {
	november := month(t, "2025-11")
	statement, err := PlanFees("mercedes", november, []PlanSpan{{From: november.First(), Plan: core.PlanFree}, {From: day(t, "2025-11-16"), Plan: core.PlanStartup}}, 0)
	require.NoError(t, err)
	want := Invoice{
		Kind: KindInvoice, State: InvoiceIssued, Vendor: core.OperatorVendor, Tenant: "mercedes", CustomerName: "Mercedes-Benz AG", Period: november,
		Currency: core.PlanCurrency, Total: 24_50, Lines: []LineItem{{
			License: "plan:mercedes", Description: "Startup plan, 2025-11-16 to 2025-11-30", Amount: 24_50, Quantity: 1, Kind: LinePlan, Name: "Startup",
			Days: period(t, "2025-11-16", "2025-11-30"),
		}},
	}.WithPart(1)
	for mark, want := range map[Mark][]Invoice{0: {want}, MarkAgain: {want}, MarkBilled: nil} {
		got, err := statement.Invoices("Mercedes-Benz AG", &Books{Overage: map[core.LicenseID]Mark{"plan:mercedes": mark}})
		require.NoError(t, err)
		require.Equal(t, want, got, mark)
	}

	statement, err = PlanFees("mercedes", november, []PlanSpan{{From: november.First(), Plan: core.PlanStartup}, {From: day(t, "2025-11-16"), Plan: core.PlanProfessional}}, 0)
	require.NoError(t, err)
	got, err := statement.Invoices("", &Books{})
	require.NoError(t, err)
	require.Equal(t, []string{"Startup plan, 2025-11-01 to 2025-11-15: 24.50", "Professional plan, 2025-11-16 to 2025-11-30: 99.50", "124.00"}, shortly(t, got[0]))
}

func TestInvoiceOfAShare(t *testing.T) {
	november := month(t, "2025-11")
	share := shareOf("vector-de", november, "EUR", 22_000_00, 250, 550_00)
	id := core.LicenseID(fmt.Sprintf("share:EUR:%x", sha256.Sum256([]byte("vector-de")))) // as the books have it
	want := Invoice{
		Kind: KindInvoice, State: InvoiceIssued, Vendor: core.OperatorVendor, Tenant: "@vector-de", CustomerName: "Vector", Period: november,
		Currency: "EUR", Total: 550_00, Lines: []LineItem{{
			License: id, Description: "Revenue share (2.5% of 22000.00 EUR)", Amount: 550_00, Quantity: 1, Kind: LineShare, Days: november.Days(),
			Revenue: 22_000_00, Rate: 250, Of: november,
		}},
	}.WithPart(1)
	for mark, want := range map[Mark][]Invoice{0: {want}, MarkAgain: {want}, MarkBilled: nil} {
		got, err := share.Invoices("Vector", &Books{Overage: map[core.LicenseID]Mark{id: mark}})
		require.NoError(t, err)
		require.Equal(t, want, got, mark)
	}
	share = shareOf("vector-de", november, "EUR", 1, 250, 0)
	got, err := share.Invoices("Vector", &Books{})
	require.NoError(t, err)
	require.Empty(t, got)
}
