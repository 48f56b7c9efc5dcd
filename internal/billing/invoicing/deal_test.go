package invoicing_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing/invoicing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"
)

// TestInvoicesFollowTheDeal checks what is billed in advance for yearly contracts at 5,000.00 a month that are
// corrected, annulled, raised, renewed and ended by the customer.
func TestInvoicesFollowTheDeal(t *testing.T) {
	t.Parallel()
	y := newYear(t)
	y.settings(t, "vector-de", "INV-", license.InvoiceSettings{InAdvance: true})
	yearly := func(g *directory.GenerateLicense) { g.Terms.Cycle, g.Terms.AutoRenew = core.BillingYearly, false }
	wrong, annulled, raised := y.generate(t, "wrong", yearly), y.generate(t, "annulled", yearly), y.generate(t, "raised", yearly)
	y.generate(t, "renewed", func(g *directory.GenerateLicense) { // for a quarter from 15 February
		g.Terms.Cycle, g.Terms.AutoRenew, g.Terms.CycleFromDay = core.BillingQuarterly, true, true
		g.Terms.StartMillis, g.Terms.EndMillis = (ofYear(time.February).First() + 14).UnixMillis(), (ofYear(time.May).First() + 14).UnixMillis()
	})
	y.runs(t, time.January, time.January)
	want := euros{"wrong": 60_000, "annulled": 60_000, "raised": 60_000, "renewed": 15_000}
	y.sums(t, want)

	y.on(time.February, 10)
	_, _, err := platform.AmendLicense(t.Context(), y.s, directory.AmendLicense{
		VendorID: "vector-de", ID: wrong.ID, Fields: license.AmendCommitFee, FromMillis: wrong.Terms.StartMillis,
		Terms: license.Contract{Terms: license.Terms{CommitFeeMinor: 500_00}},
	})
	require.NoError(t, err)
	_, _, err = platform.SetLicenseStatus(t.Context(), y.s, directory.SetLicenseStatus{VendorID: "vector-de", ID: annulled.ID, Status: core.LicenseRevoked, Annul: true})
	require.NoError(t, err)
	y.amend(t, &raised, license.AmendCommitFee, license.Contract{CommitFeeMinor: 10_000_00})
	y.runs(t, time.February, time.April)
	want["wrong"], want["annulled"] = 6000, 0
	y.sums(t, want)
	y.runs(t, time.May, time.May)
	want["renewed"] = 30_000
	y.sums(t, want)

	y.on(time.June, 10)
	documents := len(y.kept(t))
	_, _, err = platform.BlockVendor(t.Context(), y.s, "mercedes", "vector-de", true)
	require.NoError(t, err)
	y.runs(t, time.June, time.September)
	require.Len(t, y.kept(t), documents, "nothing is credited, and nothing renews")
}

// TestCreditNamesTheInvoiceThatBilledIt has seats that are invoiced later than their license and refused. Then the license is annulled.
func TestCreditNamesTheInvoiceThatBilledIt(t *testing.T) {
	t.Parallel()
	y := newYear(t)
	y.settings(t, "vector-de", "INV-", license.InvoiceSettings{InAdvance: true})
	l := y.generate(t, "cad", func(g *directory.GenerateLicense) { g.Terms.Cycle, g.Terms.AutoRenew = core.BillingYearly, false })
	y.runs(t, time.January, time.January)
	more := l.Terms
	more.CommitQty, more.Total, more.CommitFeeMinor = 2*more.CommitQty, more.Total+more.CommitQty, 2*more.CommitFeeMinor
	y.amend(t, &l, license.AmendCommitQty|license.AmendTotal|license.AmendCommitFee, more)
	y.runs(t, time.February, time.February)
	_, _, err := platform.RefuseItem(t.Context(), y.s, l.ID, "seats-"+ofYear(time.February).First().String())
	require.NoError(t, err)
	y.runs(t, time.March, time.March)
	_, _, err = platform.SetLicenseStatus(t.Context(), y.s, directory.SetLicenseStatus{VendorID: "vector-de", ID: l.ID, Status: core.LicenseRevoked, Annul: true})
	require.NoError(t, err)
	y.runs(t, time.April, time.April)

	billed, credited := map[string]int64{}, map[string]int64{}
	for _, v := range y.kept(t) {
		for _, line := range v.Lines {
			if v.CreditNote {
				credited[v.Details.Corrects.ID] -= line.Amount
			} else {
				billed[v.ID] += line.Amount
			}
		}
	}
	require.Len(t, billed, 2)
	require.Equal(t, billed, credited)
}

// TestCommitmentsAreWhatAnEndingLeavesOwed has a license and two add-ons at 5,000.00 a month each, ended after June.
func TestCommitmentsAreWhatAnEndingLeavesOwed(t *testing.T) {
	t.Parallel()
	y := newYear(t)
	y.generate(t, "cad", nil)
	for _, opportunity := range []string{"more", "still-more"} {
		y.generate(t, "cad", func(g *directory.GenerateLicense) { g.OpportunityID, g.Terms.AddOn = opportunity, true })
	}
	owed := func() (minor []int64) {
		all, _, err := invoicing.ReadCommitments(t.Context(), y.s, "mercedes", "vector-de", latest)
		require.NoError(t, err)
		for _, c := range all {
			minor = append(minor, c.Minor)
		}
		return minor
	}
	y.on(time.June, 30)
	want := []int64{30_000_00, 30_000_00, 30_000_00}
	require.Equal(t, want, owed())
	_, _, err := platform.BlockVendor(t.Context(), y.s, "mercedes", "vector-de", true)
	require.NoError(t, err)
	require.Equal(t, want, owed())
}
