package invoicing

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// TestBothFormsOfAnAccountAreOneCustomer checks that a CRM account stored in both forms is billed
// once, and that one in the long form alone keeps it.
func TestBothFormsOfAnAccountAreOneCustomer(t *testing.T) {
	const short, long, other = "0015g00000AbCdE", "0015g00000AbCdEAAV", "001500000000001AAA"
	var v VendorCharges
	for i, account := range []string{"", long, other, short} {
		tenant := core.TenantID("t-" + account)
		v.Contracts = append(v.Contracts, billing.ContractLine{License: core.LicenseID("lic-" + account), Tenant: tenant, CRMAccount: account})
		v.Charges = append(v.Charges, billing.Charge{Sum: billing.OverageSum{License: v.Contracts[i].License, Uses: 1}})
	}
	for i := range v.Charges {
		v.Charges[i].Contract = &v.Contracts[i]
	}
	var accounts [][]string
	for _, b := range billsOf(&v) {
		require.Len(t, b.sums, len(b.contracts))
		var of []string
		for _, c := range b.contracts {
			of = append(of, c.CRMAccount)
		}
		accounts = append(accounts, of)
	}
	require.Equal(t, [][]string{{""}, {other}, {short, short}}, accounts)
}

func TestTenantsWithoutAnAccountHaveTheirOwnBills(t *testing.T) {
	var v VendorCharges
	for _, tenant := range []core.TenantID{"e", "d", "c", "b", "a"} {
		v.Contracts = append(v.Contracts, billing.ContractLine{Tenant: tenant})
	}
	order := ""
	for _, b := range billsOf(&v) {
		order += string(b.contracts[0].Tenant)
	}
	require.Equal(t, "abcde", order)
}

func TestPartsOfAnInvoiceFollowThoseThatAreThere(t *testing.T) {
	v := billing.Invoice{Period: march}.WithPart(1)
	void := license.Invoice{ID: string(v.ID) + "-p2", Void: true, Revision: 1}
	for restored, want := range map[int64][]string{0: {"-p2-r2", "-p3", "-p4"}, april.First().UnixMillis(): {"-xmnfa4g00-p3", "-xmnfa4g00", "-xmnfa4g00-p2"}} {
		p := plan{
			seller: &seller{RestoredMillis: restored},
			there:  []license.Invoice{{ID: string(v.ID)}, void}, earlier: map[billing.InvoiceID]*license.Invoice{v.ID + "-p2": &void},
			due: []document{{Invoice: v, replaces: v.ID + "-p2"}, {Invoice: v}, {Invoice: v}},
		}
		p.identify(p.era())
		for i := range p.due {
			require.EqualValues(t, string(v.ID)+want[i], p.due[i].ID)
		}
	}
}

// TestInvoicesAreKeptWhole checks that an invoice reads from its vendor's account as it was billed.
func TestInvoicesAreKeptWhole(t *testing.T) {
	issued := billing.Invoice{
		ID: "inv-2026-11-1", Kind: billing.KindInvoice, State: billing.InvoiceIssued, Revision: 2, Vendor: "vector-de", CRMAccount: "ACC-1", Tenant: "mercedes",
		CustomerName: "Mercedes-Benz AG", Period: billing.NewMonth(2026, time.November), Currency: "EUR", Total: 12_00,
		Lines: []billing.LineItem{
			{License: "lic-1", Description: "CAD - Commit (1 license)", Amount: 2_00, Quantity: 1},
			{License: "lic-2", Description: "IDE - Overage (2 checkouts)", Amount: 10_00, Quantity: 2, UnitPrice: 5_00, PerUnit: true},
		},
	}
	issued.VoidReason = "a wrong price"
	void, mirror, err := issued.Void()
	require.NoError(t, err)
	for _, v := range []billing.Invoice{issued, void, mirror} {
		kept := keptInvoice(&v)
		require.Equal(t, v, BilledInvoice("vector-de", &kept))
	}
}
