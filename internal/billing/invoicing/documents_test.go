package invoicing_test

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/billing/invoicing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// seen returns the documents that an account has received.
func (y *year) seen(t *testing.T, account core.TenantID) (lines []string) {
	t.Helper()
	page, _, err := invoicing.Received(t.Context(), y.s, account, invoicing.Filter{Limit: 100}, latest)
	require.NoError(t, err)
	for _, v := range page.Items {
		d := &v.Details
		lines = append(lines, fmt.Sprintf("%s %s %d+%d %s%s", d.Number, d.Buyer.Country, v.Total, d.TaxMinor, d.Corrects.Number, d.VoidsNumber))
		require.Equal(t, d.Number == "", d.Statement)
	}
	return lines
}

// TestIncompleteInvoiceIsAStatement to its buyer if a billing system has got it, and so is whatever corrects it.
func TestIncompleteInvoiceIsAStatement(t *testing.T) {
	t.Parallel()
	y := newYear(t)
	y.enter(t, "mercedes", license.Party{})
	y.generate(t, "cad", nil)
	y.on(time.February, 1)
	y.byHand(t, time.January)
	y.hook(t)
	y.runs(t, time.February, time.February)
	require.Contains(t, y.sent(t)[y.numbered(t, "INV-0002").ID], `"number":"INV-0002"`)
	y.enter(t, "mercedes", party("Mercedes", "DE"))
	y.runs(t, time.March, time.March)
	for _, number := range []string{"INV-0002", "INV-0003"} {
		_, err := y.credit(t, number, 100_00)
		require.NoError(t, err)
	}
	y.voidNumber(t, "INV-0004")
	require.ElementsMatch(t, []string{
		"INV-0001  500000+95000 ", "  500000+0 ", "  -10000+0 ", "  10000+0 ", "INV-0003 DE 500000+95000 ", "INV-0005 DE -10000+-1900 INV-0003",
	}, y.seen(t, "mercedes"))
}

// TestCompleteRunLeavesHeldDrafts is for a British seller, whose invoice in dollars lacks its VAT in sterling.
func TestCompleteRunLeavesHeldDrafts(t *testing.T) {
	t.Parallel()
	y := newYear(t)
	settings := license.InvoiceSettings{Seller: party("Vector", "GB"), Tax: vat(20)}
	y.settings(t, "vector-de", "INV-", settings)
	y.enter(t, "mercedes", party("Mercedes", "GB"))
	y.generate(t, "cad", func(g *directory.GenerateLicense) { g.Terms.Currency = "USD" })
	y.generate(t, "ide", func(g *directory.GenerateLicense) { g.Terms.Currency = "GBP" })
	y.on(time.February, 1)
	for _, issued := range []int{1, 0} {
		run, err := invoicing.RunComplete(t.Context(), y.s, "vector-de", ofYear(time.January), byPlatform)
		require.NoError(t, err)
		require.Len(t, run.Issued, issued)
		require.EqualValues(t, 1, run.Held)
		y.hook(t) // which takes nothing that was held before it
	}
	standing, _, err := invoicing.ReadStanding(t.Context(), y.s, "vector-de", latest)
	require.NoError(t, err)
	require.Equal(t, []string{"exchange_rate"}, slices.DeleteFunc(standing.Ledger.Months[0].Gaps, func(gap string) bool { return strings.HasPrefix(gap, "known:") }))

	settings.Rates = []license.ExchangeRate{{Currency: "USD", Month: uint32(ofYear(time.January)), Rate: billing.RateOne * 8 / 10}}
	_, _, err = shard.Do(t.Context(), y.s, vectorAccount, license.OpInvoiceSettings, &license.SetInvoiceSettings{By: byPlatform, Prefix: "INV-", Settings: settings, SetRates: true})
	require.NoError(t, err)
	y.runs(t, time.January, time.January)
	require.Equal(t, license.National{Currency: "GBP", Rate: billing.RateOne * 8 / 10, TaxMinor: 800_00}, y.numbered(t, "INV-0002").Details.National)
}

// restore has the cluster take over its own state of 30 January on 3 February.
func (y *year) restore(t *testing.T) {
	y.on(time.February, 3)
	was, err := shard.FromDirectory(t.Context(), y.s.NewReader(latest), directory.QueryCluster, nil)
	require.NoError(t, err)
	_, _, err = shard.DoDirectory(t.Context(), y.s, directory.OpSucceed, &directory.SucceedCluster{
		From: was.Init.ClusterID, ClusterID: "restored", Secrets: was.Init.Secrets, Groups: was.Init.Groups,
		RestoredMillis: y.s.Now().UnixMilli(), AsOfMillis: (ofYear(time.January).Last() - 1).UnixMillis(),
	})
	require.NoError(t, err)
}

func (y *year) resume(t *testing.T, prefix string, next int64) {
	_, err := invoicing.Resume(t.Context(), y.s, "vector-de", invoicing.Resumption{Prefix: prefix, Next: next, Through: ofYear(time.January)}, byPlatform)
	require.NoError(t, err)
}

func (y *year) missing(t *testing.T, m time.Month) (numbers []string) {
	j, _, err := invoicing.ReadJournal(t.Context(), y.s, "vector-de", ofYear(m).Days(), latest)
	require.NoError(t, err)
	for _, l := range j.Missing {
		numbers = append(numbers, l.First+".."+l.Next)
	}
	return numbers
}

// TestLostInvoicesKeepTheirNumbers loses a change of the prefix, and two invoices under it.
func TestLostInvoicesKeepTheirNumbers(t *testing.T) {
	t.Parallel()
	y := newYear(t)
	y.generate(t, "cad", nil)
	l := y.generate(t, "ide", func(g *directory.GenerateLicense) { g.Terms.Currency, g.Terms.CommitFeeMinor = "USD", 100_00 })
	y.settings(t, "vector-de", "OLD-", license.InvoiceSettings{})
	y.hook(t)
	y.restore(t)
	require.Equal(t, []string{".."}, y.missing(t, time.February))
	y.resume(t, "NEW-", 3)
	y.settings(t, "vector-de", "NEW-", license.InvoiceSettings{})
	require.Equal(t, []string{"OLD-0001..NEW-0003"}, y.missing(t, time.February))
	require.Empty(t, y.missing(t, time.March))

	_, _, err := platform.SetLicenseStatus(t.Context(), y.s, directory.SetLicenseStatus{VendorID: "vector-de", ID: l.ID, Status: core.LicenseRevoked, Annul: true})
	require.NoError(t, err)
	y.runs(t, time.February, time.February)
	require.Equal(t, []string{"NEW-0003 DE S 5000.00+950.00", "NEW-0004 DE S -100.00+-19.00 NEW-0002"}, y.journal(t, time.March))
}

// TestPrefixAfterARestoreIsConfirmed resumes in the backup's series, and then repeats a lost change of the prefix.
func TestPrefixAfterARestoreIsConfirmed(t *testing.T) {
	t.Parallel()
	y := newYear(t)
	l := y.generate(t, "cad", nil)
	y.restore(t)
	y.resume(t, "", 1)
	require.Empty(t, y.missing(t, time.February))
	y.settings(t, "vector-de", "NEW-", license.InvoiceSettings{})
	_, _, err := platform.SetLicenseStatus(t.Context(), y.s, directory.SetLicenseStatus{VendorID: "vector-de", ID: l.ID, Status: core.LicenseRevoked, Annul: true})
	require.NoError(t, err)
	y.runs(t, time.February, time.February)
	require.Empty(t, y.journal(t, time.March), "invoicing is paused again")
	y.resume(t, "", 2)
	y.runs(t, time.February, time.February)
	require.Equal(t, []string{"NEW-0001..NEW-0002"}, y.missing(t, time.February))
	var xml bytes.Buffer
	require.NoError(t, (&invoicing.Invoice{Invoice: y.numbered(t, "NEW-0002")}).Document("en").WriteXRechnung(&xml))
	require.Contains(t, xml.String(), fmt.Sprintf(">Corrects the invoice for Jan 1, %d – Jan 31, %[1]d.<", nextYear), "its number was in doubt")

	y.on(time.April, 10)
	y.settings(t, "vector-de", "LATER-", license.InvoiceSettings{})
	standing, _, err := invoicing.ReadStanding(t.Context(), y.s, "vector-de", latest)
	require.NoError(t, err)
	require.False(t, standing.Paused)
}

// TestShareIsCreditedAsItWasBilled changes the rate and the vendor's country before January's overage is credited.
func TestShareIsCreditedAsItWasBilled(t *testing.T) {
	t.Parallel()
	y, ctx := newYear(t), t.Context()
	_, err := platform.CreateTenant(ctx, y.s, platform.CreateTenantRequest{ID: "bmw", Licenses: []platform.LicenseSpec{{ProductID: "own", CommitQty: 1}}})
	require.NoError(t, err)
	y.settings(t, core.OperatorVendor, "CL-", license.InvoiceSettings{Seller: party("Platform", "DE")})
	l := y.generate(t, "cad", func(g *directory.GenerateLicense) {
		g.Terms.CommitQty, g.Terms.MaxOverage, g.Terms.OverageFeeMinor = 0, 20, 5000_00
	})
	y.c.Checkout(0, y.key, "cad", 1)
	y.runs(t, time.January, time.January)
	_, _, err = shard.DoDirectory(ctx, y.s, directory.OpVendorShare, &directory.SetVendorShare{ID: "vector-de", Rate: 500})
	require.NoError(t, err)
	y.settings(t, "vector-de", "INV-", license.InvoiceSettings{Seller: party("Vector", "FR")})
	y.c.Checkout(0, y.key, "cad", 2)
	_, _, err = shard.Do(ctx, y.s, "mercedes", license.OpAdjust, &license.Adjust{VendorID: "vector-de", LicenseID: l.ID, Month: uint32(ofYear(time.January)), Sequence: 1, Uses: 1})
	require.NoError(t, err)
	y.runs(t, time.February, time.February)
	want := []string{"CL-0001 DE 12500+2375 ", "CL-0002 DE -12500+-2375 CL-0001", "CL-0003 FR 25000+0 "}
	require.ElementsMatch(t, want, y.seen(t, vectorAccount))
	statement, _, err := invoicing.RevenueShare(ctx, y.s, ofYear(time.February), latest)
	require.NoError(t, err)
	require.Equal(t, []billing.CurrencyTotal{{Currency: "EUR", Minor: 125_00}}, statement.Totals)

	page, _, err := invoicing.Received(ctx, y.s, vectorAccount, invoicing.Filter{Month: ofYear(time.January), Limit: 1}, latest)
	require.NoError(t, err)
	_, _, _, err = invoicing.VoidInvoice(ctx, y.s, core.OperatorVendor, page.Items[0].ID, byPlatform, "")
	require.NoError(t, err)
	for _, m := range []time.Month{time.January, time.February} {
		_, err = invoicing.RunInvoices(ctx, y.s, core.OperatorVendor, ofYear(m), byPlatform, true)
		require.NoError(t, err)
		require.ElementsMatch(t, append(want, "CL-0004 DE 12500+2375 CL-0002", "CL-0005 DE -12500+-2375 CL-0001", "CL-0006 FR 12500+0 ", "CL-0007 FR -12500+0 CL-0006"), y.seen(t, vectorAccount))
	}
}

// TestRefusedPeopleCountOnceADay refuses one person in two hours of one day, and on another day.
func TestRefusedPeopleCountOnceADay(t *testing.T) {
	t.Parallel()
	y, ctx, january := newYear(t), t.Context(), ofYear(time.January)
	l := y.generate(t, "cad", func(g *directory.GenerateLicense) { g.Terms.Total, g.Terms.CommitQty, g.Terms.MaxOverage = 1, 1, 0 })
	for i, hour := range []int64{30, 32, 54} {
		y.at(january.First().UnixMillis() + hour*time.Hour.Milliseconds())
		y.c.Checkout(0, y.key, "cad", byte(i))
		refused, _ := y.c.Checkout(0, y.key, "cad", 100)
		require.True(t, refused.Code.NoSeat(), refused.Code)
	}
	for _, grain := range []uint8{license.ByHour, license.ByDay, license.ByMonth} {
		in := invoicing.Periods{Grain: grain, From: license.PeriodAt(grain, january.First().UnixMillis()), To: license.PeriodAt(grain, (january + 1).First().UnixMillis())}
		u, _, _, err := invoicing.LicenseHistory(ctx, y.s, "mercedes", l.ID, in, latest)
		require.NoError(t, err)
		require.EqualValues(t, 2, u.TurnedAway, grain)
	}
	month, _, err := invoicing.ReadVendorMonth(ctx, y.s, "vector-de", january, latest)
	require.NoError(t, err)
	demand, _, err := invoicing.VendorDemand(ctx, y.s, "vector-de", january, latest)
	require.NoError(t, err)
	require.Equal(t, []int64{2, 2}, []int64{month.TurnedAway, demand[0].TurnedAway})
}
