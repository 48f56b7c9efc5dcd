package invoicing_test

import (
	"bytes"
	"fmt"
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

// party returns one that lacks nothing.
func party(name, country string) license.Party {
	return license.Party{
		Name: name, Street: "Weg 1", PostalCode: "1", City: "Ort", Country: country, VATID: country + "123456789", Email: "books@" + strings.ToLower(name) + ".example", Phone: "123",
	}
}

func vat(percent int64) license.Tax { return license.Tax{Category: "S", Rate: percent * 100} }

// enter sets a tenant's own entry.
func (y *year) enter(t *testing.T, tenant core.TenantID, p license.Party) {
	_, _, err := shard.Do(t.Context(), y.s, tenant, license.OpBuyer, &license.SetBuyer{By: byPlatform, Buyer: license.Buyer{Party: p}})
	require.NoError(t, err)
}

// journal returns the documents that were issued in a month.
func (y *year) journal(t *testing.T, m time.Month) (lines []string) {
	t.Helper()
	j, _, err := invoicing.ReadJournal(t.Context(), y.s, "vector-de", ofYear(m).Days(), latest)
	require.NoError(t, err)
	for _, v := range j.Documents {
		d := v.Document("")
		line := fmt.Sprintf("%s %s %s %s+%s %s %s", d.Number, d.Buyer.Country, d.Tax.Category, core.Money{Minor: d.Net, Currency: d.Currency},
			core.Money{Minor: d.Tax.Amount, Currency: d.Currency}, d.Cancels, d.PurchaseOrder)
		lines = append(lines, strings.Join(strings.Fields(line), " "))
	}
	return lines
}

func (y *year) numbered(t *testing.T, number string) license.Invoice {
	t.Helper()
	for _, v := range y.kept(t) {
		if v.Details.Number == number {
			return v
		}
	}
	require.FailNow(t, "no invoice "+number)
	return license.Invoice{}
}

func (y *year) voidNumber(t *testing.T, number string) {
	_, _, _, err := invoicing.VoidInvoice(t.Context(), y.s, "vector-de", y.numbered(t, number).ID, byPlatform, "")
	require.NoError(t, err)
}

func (y *year) credit(t *testing.T, number string, minor int64) (invoicing.Invoice, error) {
	v, _, err := invoicing.Credit(t.Context(), y.s, "vector-de", y.numbered(t, number).ID, byPlatform, "outage", func(core.Currency) ([]license.Correction, error) {
		return []license.Correction{{Description: "Goodwill", Amount: -minor}}, nil
	})
	return v, err
}

// discount adds one to January's draft.
func (y *year) discount(t *testing.T, minor int64) {
	y.on(time.February, 1)
	drafts, _, err := invoicing.Drafts(t.Context(), y.s, "vector-de", ofYear(time.January), true)
	require.NoError(t, err)
	_, _, err = invoicing.CorrectDraft(t.Context(), y.s, "vector-de", drafts[0].ID, byPlatform, func(core.Currency) ([]license.Correction, error) {
		return []license.Correction{{Description: "Discount", Amount: -minor}}, nil
	})
	require.NoError(t, err)
}

func (y *year) endWith(t *testing.T, l *directory.License, m time.Month) {
	y.amend(t, l, license.AmendEnd, license.Contract{EndMillis: ofYear(m + 1).First().UnixMillis()})
}

// differences returns what the vendor's overview says of a month, which the tenant's costs must say too.
func (y *year) differences(t *testing.T, m time.Month) billing.Difference {
	t.Helper()
	overview, _, err := invoicing.ReadVendorMonth(t.Context(), y.s, "vector-de", ofYear(m), latest)
	require.NoError(t, err)
	costs, _, err := invoicing.NewCosts(y.s).Tenant(t.Context(), "mercedes", ofYear(m), latest)
	require.NoError(t, err)
	require.Equal(t, overview.Differences, costs.Differences)
	return overview.Differences["EUR"]
}

func yearly(g *directory.GenerateLicense) {
	g.Terms.Cycle, g.Terms.AutoRenew = core.BillingYearly, false
}

// TestCorrectionMirrorsItsInvoice changes the buyer's country and the rate between an invoice and its corrections.
func TestCorrectionMirrorsItsInvoice(t *testing.T) {
	t.Parallel()
	y := newYear(t)
	y.settings(t, "vector-de", "INV-", license.InvoiceSettings{InAdvance: true})
	y.enter(t, "mercedes", party("Mercedes", "EE"))
	l := y.generate(t, "cad", yearly)
	y.runs(t, time.January, time.January)
	require.Equal(t, []string{"INV-0001 EE AE 60000.00+0.00"}, y.journal(t, time.February))

	y.enter(t, "mercedes", party("Mercedes", "DE"))
	y.generate(t, "ide", nil)
	y.endWith(t, &l, time.June)
	require.Zero(t, y.differences(t, time.July), "one is to be credited, one to be billed")
	y.runs(t, time.February, time.February)
	require.ElementsMatch(t, []string{"INV-0002 EE AE -30000.00+0.00 INV-0001", "INV-0003 DE S 15000.00+2850.00"}, y.journal(t, time.March))
	note := y.numbered(t, "INV-0002")
	require.EqualValues(t, 5000_00, note.Lines[0].Facts.Before)

	_, err := y.credit(t, "INV-0001", 30_000_01)
	require.True(t, shard.RefusedWith(err, core.InvalidField), "more than is left: %v", err)
	for range 2 {
		v, err := y.credit(t, "INV-0001", 25_000_00)
		require.NoError(t, err)
		require.Equal(t, "INV-0004", v.Details.Number, "however often it is asked for")
	}
	_, _, err = platform.SetLicenseStatus(t.Context(), y.s, directory.SetLicenseStatus{VendorID: "vector-de", ID: l.ID, Status: core.LicenseRevoked})
	require.NoError(t, err)
	y.runs(t, time.March, time.March)
	_, err = invoicing.IssueWaiting(t.Context(), y.s, "vector-de", invoicing.HeldForCredit, byPlatform)
	require.NoError(t, err)
	require.ElementsMatch(t, []string{"INV-0005 DE S 5000.00+950.00", "INV-0006 EE AE -5000.00+0.00 INV-0001"}, y.journal(t, time.April), "no more is credited than was billed")
	received, _, err := invoicing.Received(t.Context(), y.s, "mercedes", invoicing.Filter{Limit: 100}, latest)
	require.NoError(t, err)
	require.Len(t, received.Items, 6)
}

// TestReplacementKeepsLinesAndRate voids January's invoice in April, after the rate has risen.
func TestReplacementKeepsLinesAndRate(t *testing.T) {
	t.Parallel()
	y := newYear(t)
	y.generate(t, "cad", nil)
	y.discount(t, 200_00)
	y.runs(t, time.January, time.March)
	_, err := y.credit(t, "INV-0001", 100_00)
	require.NoError(t, err)
	require.Equal(t, billing.Difference{Corrections: -300_00}, y.differences(t, time.January))

	y.on(time.April, 10)
	y.settings(t, "vector-de", "INV-", license.InvoiceSettings{Tax: vat(21)})
	y.voidNumber(t, "INV-0001")
	require.Equal(t, billing.Difference{NotInvoiced: 5000_00}, y.differences(t, time.January))
	y.byHand(t, time.January)
	require.Equal(t, billing.Difference{Corrections: -300_00}, y.differences(t, time.January))
	require.Equal(t, []string{"INV-0001 DE S 4800.00+912.00"}, y.journal(t, time.February), "a past month's journal doesn't change")
	require.Equal(t, []string{
		"INV-0003 DE S 5000.00+950.00", "INV-0004 DE S -100.00+-19.00 INV-0001",
		"INV-0005 DE S 100.00+19.00 INV-0004", "INV-0006 DE S -4800.00+-912.00 INV-0001", "INV-0007 DE S 4700.00+893.00",
	}, y.journal(t, time.April))
	y.runs(t, time.April, time.April)
	require.Equal(t, []string{"INV-0008 DE S 5000.00+1050.00"}, y.journal(t, time.May))
}

// TestInvoiceForEachOrderAndRate bills a quarter in which the rate changes, for two orders.
func TestInvoiceForEachOrderAndRate(t *testing.T) {
	t.Parallel()
	y := newYear(t)
	quarterly := func(g *directory.GenerateLicense) { g.Terms.Cycle = core.BillingQuarterly }
	l := y.generate(t, "cad", quarterly)
	y.generate(t, "ide", quarterly)
	_, _, err := invoicing.SetCustomer(t.Context(), y.s, "vector-de", l.CRMAccount,
		&license.Buyer{PurchaseOrder: "PO-1", Orders: []license.LicenseOrder{{LicenseID: l.ID, PurchaseOrder: "PO-2"}}}, byPlatform)
	require.NoError(t, err)
	y.on(time.March, 1)
	y.settings(t, "vector-de", "INV-", license.InvoiceSettings{Tax: vat(12)})
	y.settings(t, "vector-de", "INV-", license.InvoiceSettings{Tax: vat(21)})
	y.runs(t, time.March, time.March)
	require.Equal(t, []string{
		"INV-0001 DE S 10000.00+1900.00 PO-2", "INV-0002 DE S 5000.00+1050.00 PO-2", "INV-0003 DE S 10000.00+1900.00 PO-1", "INV-0004 DE S 5000.00+1050.00 PO-1",
	}, y.journal(t, time.April))
}

// TestDraftsWithGapsAreHeld lets two months pass before the customer enters its address.
func TestDraftsWithGapsAreHeld(t *testing.T) {
	t.Parallel()
	y := newYear(t)
	y.settings(t, "vector-de", "INV-", license.InvoiceSettings{InAdvance: true})
	y.enter(t, "mercedes", license.Party{})
	y.generate(t, "cad", nil)
	_, err := platform.CreateTenant(t.Context(), y.s, platform.CreateTenantRequest{ID: "hella"})
	require.NoError(t, err)
	y.generate(t, "ide", func(g *directory.GenerateLicense) {
		g.TenantID, g.CRMAccount, g.Terms.StartMillis = "hella", "ACC-hella", ofYear(time.June).First().UnixMillis()
	})
	y.runs(t, time.January, time.February)
	require.Empty(t, y.kept(t))
	waiting, _, err := invoicing.WaitingDrafts(t.Context(), y.s, "vector-de", invoicing.HeldForDetails, latest)
	require.NoError(t, err)
	drafts := waiting.Items
	require.Len(t, drafts, 2)
	require.Equal(t, []int64{10_000_00, 5000_00}, []int64{drafts[0].Total, drafts[1].Total}, "no fee is on both")
	wanted, err := invoicing.DetailsWanted(t.Context(), y.s, "mercedes", []core.VendorID{"vector-de"}, latest)
	require.NoError(t, err)
	require.True(t, wanted)
	wanted, err = invoicing.DetailsWanted(t.Context(), y.s, "hella", []core.VendorID{"vector-de"}, latest)
	require.NoError(t, err)
	require.False(t, wanted, "the drafts are another customer's")

	y.enter(t, "mercedes", party("Mercedes", "DE"))
	y.runs(t, time.February, time.February)
	require.Equal(t, []string{"INV-0001 DE S 10000.00+1900.00", "INV-0002 DE S 5000.00+950.00"}, y.journal(t, time.March))
	require.Equal(t, "books@mercedes.example", y.numbered(t, "INV-0001").Details.MailTo)
	standing, _, err := invoicing.ReadStanding(t.Context(), y.s, "vector-de", latest)
	require.NoError(t, err)
	require.Empty(t, standing.HeldMonths())

	y.enter(t, "mercedes", license.Party{})
	y.settings(t, "vector-de", "INV-", license.InvoiceSettings{InAdvance: true, Issuer: license.IssuerVendor})
	y.runs(t, time.March, time.March)
	d := y.kept(t)[0].Details
	require.Equal(t, []any{true, "", license.Tax{}, ""}, []any{d.Statement, d.Number, d.Tax, d.MailTo}, "a statement needs no details")
	require.Empty(t, y.journal(t, time.April))
}

// TestUsesTakenBackCorrectTheirInvoice takes January's uses back in February, and then replaces January's invoice.
func TestUsesTakenBackCorrectTheirInvoice(t *testing.T) {
	t.Parallel()
	y := newYear(t)
	l := y.generate(t, "cad", func(g *directory.GenerateLicense) { g.Terms.CommitQty, g.Terms.MaxOverage = 0, 20 })
	lease, _ := y.c.Checkout(0, y.key, "cad", 1)
	require.Equal(t, core.OK, lease.Code, lease.Detail)
	y.runs(t, time.January, time.January)
	y.enter(t, "mercedes", party("Mercedes", "EE"))
	_, _, err := shard.Do(t.Context(), y.s, "mercedes", license.OpAdjust, &license.Adjust{
		ID: [16]byte{1}, VendorID: "vector-de", LicenseID: l.ID, Month: uint32(ofYear(time.January)), Sequence: 1, Uses: 1, Reason: "by mistake",
	})
	require.NoError(t, err)
	y.runs(t, time.February, time.February)
	require.Equal(t, []string{"INV-0002 EE AE 5000.00+0.00", "INV-0003 DE S -500.00+-95.00 INV-0001"}, y.journal(t, time.March))

	y.voidNumber(t, "INV-0001")
	require.Equal(t, billing.Difference{NotInvoiced: -500_00}, y.differences(t, time.February))
	y.byHand(t, time.January)
	require.Equal(t, []string{"INV-0006 EE AE 5500.00+0.00", "INV-0007 EE AE -500.00+0.00 INV-0006"}, y.journal(t, time.March)[4:])
	require.Zero(t, y.differences(t, time.January))
	require.Zero(t, y.differences(t, time.February))
}

// TestUsesOfAVoidInvoiceAreNotCredited takes them back while January is not replaced.
func TestUsesOfAVoidInvoiceAreNotCredited(t *testing.T) {
	t.Parallel()
	y := newYear(t)
	l := y.generate(t, "cad", func(g *directory.GenerateLicense) {
		g.Terms.CommitQty, g.Terms.MaxOverage, g.Terms.CommitFeeMinor = 0, 20, 0
	})
	y.c.Checkout(0, y.key, "cad", 1)
	y.runs(t, time.January, time.January)
	y.voidNumber(t, "INV-0001")
	_, _, err := shard.Do(t.Context(), y.s, "mercedes", license.OpAdjust, &license.Adjust{
		ID: [16]byte{1}, VendorID: "vector-de", LicenseID: l.ID, Month: uint32(ofYear(time.January)), Sequence: 1, Uses: 1, Reason: "by mistake",
	})
	require.NoError(t, err)
	y.runs(t, time.February, time.February)
	require.Empty(t, y.journal(t, time.March))
	y.byHand(t, time.January)
	require.Equal(t, []string{"INV-0003 DE S 500.00+95.00", "INV-0004 DE S -500.00+-95.00 INV-0003"}, y.journal(t, time.March))
}

// TestDiscountIsNeverRefunded ends a prepaid year that was free, and replaces its invoice.
func TestDiscountIsNeverRefunded(t *testing.T) {
	t.Parallel()
	y := newYear(t)
	y.settings(t, "vector-de", "INV-", license.InvoiceSettings{InAdvance: true})
	l := y.generate(t, "cad", yearly)
	y.discount(t, 60_000_00)
	y.runs(t, time.January, time.January)
	require.Equal(t, billing.Difference{Corrections: -60_000_00}, y.differences(t, time.January))
	y.endWith(t, &l, time.June)
	y.runs(t, time.February, time.February)
	y.voidNumber(t, "INV-0001")
	y.byHand(t, time.January)
	require.Len(t, y.kept(t), 5, "an invoice, its correction, their mirrors and the replacement")
	for _, v := range y.kept(t) {
		require.Zero(t, v.Total, v.ID)
	}
}

// TestHeldDraftHurriesNothing checks what must not leave while one customer's January is held.
func TestHeldDraftHurriesNothing(t *testing.T) {
	t.Parallel()
	y := newYear(t)
	y.settings(t, "vector-de", "INV-", license.InvoiceSettings{InAdvance: true})
	y.enter(t, "mercedes", license.Party{})
	y.generate(t, "cad", nil)
	y.runs(t, time.January, time.January)
	y.on(time.February, 10)
	y.generate(t, "ide", yearly)
	y.hook(t)
	look := func() {
		require.NoError(t, invoicing.InvoiceVendors(t.Context(), y.s, ofYear(time.January), make(invoicing.InvoicedThrough)))
	}
	look()
	require.Empty(t, y.kept(t), "the billing system is newer than the draft")
	y.enter(t, "mercedes", party("Mercedes", "DE"))
	look()
	require.Equal(t, []string{"INV-0001 DE S 10000.00+1900.00"}, y.journal(t, time.February), "the new license waits for the month's end")
	y.runs(t, time.February, time.February)
	require.Equal(t, []string{"INV-0002 DE S 65000.00+12350.00"}, y.journal(t, time.March))
}

// TestRemovedTenantKeepsItsTax bills the debt of a tenant that is gone before its first invoice.
func TestRemovedTenantKeepsItsTax(t *testing.T) {
	t.Parallel()
	y := newYear(t)
	y.enter(t, "mercedes", party("Mercedes", "EE"))
	y.generate(t, "cad", nil)
	used, _ := y.c.Checkout(0, y.key, "cad", 1) // or the deletion would refuse the license
	require.Equal(t, core.OK, used.Code)
	_, _, err := platform.ChangeTenant(t.Context(), y.s, "mercedes", platform.TenantChange{Status: core.TenantDeleting, Actor: "operator"})
	require.NoError(t, err)
	for _, door := range y.c.Shards {
		go platform.ResumeLives(t.Context(), door)
	}
	require.Eventually(t, func() bool {
		_, _, err := platform.Life(t.Context(), y.s, "mercedes")
		return shard.RefusedWith(err, core.TenantNotFound)
	}, 30*time.Second, 20*time.Millisecond)
	y.on(time.February, 1)
	y.byHand(t, time.January)
	require.Equal(t, []string{"INV-0001 EE AE 5000.00+0.00"}, y.journal(t, time.February))
	require.Empty(t, y.kept(t)[0].Details.Buyer.Email)
}

// TestReplacementOfAPaidYear voids a prepaid year for its address, after the rate has risen.
func TestReplacementOfAPaidYear(t *testing.T) {
	t.Parallel()
	y := newYear(t)
	y.settings(t, "vector-de", "INV-", license.InvoiceSettings{InAdvance: true, Payment: license.PaymentTerms{Stated: true, Days: 30}})
	y.generate(t, "cad", yearly)
	y.runs(t, time.January, time.January)
	_, _, err := shard.Do(t.Context(), y.s, vectorAccount, license.OpInvoicePaid, &license.SetInvoicePaid{By: byPlatform, ID: y.kept(t)[0].ID, Day: 1})
	require.NoError(t, err)
	y.on(time.March, 10)
	y.settings(t, "vector-de", "INV-", license.InvoiceSettings{InAdvance: true, Tax: vat(21)})
	y.voidNumber(t, "INV-0001")
	y.byHand(t, time.January)
	require.Equal(t, []string{"INV-0002 DE S -60000.00+-11400.00 INV-0001", "INV-0003 DE S 60000.00+11400.00"}, y.journal(t, time.March))
	var xml bytes.Buffer
	require.NoError(t, (&invoicing.Invoice{Invoice: y.numbered(t, "INV-0003")}).Document("en").WriteXRechnung(&xml))
	require.Contains(t, xml.String(), ">Replaces INV-0001.<")
	require.Contains(t, xml.String(), "<ram:DuePayableAmount>0.00<")

	y.on(time.April, 10)
	y.voidNumber(t, "INV-0003")
	y.byHand(t, time.January)
	require.Equal(t, []string{"INV-0004 DE S -60000.00+-11400.00 INV-0003", "INV-0005 DE S 60000.00+11400.00"}, y.journal(t, time.April))
	require.True(t, y.numbered(t, "INV-0005").Details.Settled)
}

// TestFeeWithoutAnAmountIsNotCorrected checks the refusal for a month that an earlier release has billed in arrears.
func TestFeeWithoutAnAmountIsNotCorrected(t *testing.T) {
	t.Parallel()
	y := newYear(t)
	l, month := y.generate(t, "cad", nil), uint32(ofYear(time.January))
	y.on(time.February, 2)
	old := license.Invoice{
		ID: "inv-" + ofYear(time.January).String() + "-a", Revision: 1, CRMAccount: l.CRMAccount, Month: month, Currency: "EUR", Total: 5000_00,
		Lines: []license.InvoiceLine{{LicenseID: l.ID, Amount: 5000_00, Quantity: 1}},
	}
	_, _, err := shard.Do(t.Context(), y.s, vectorAccount, license.OpIssueInvoice,
		&license.IssueInvoice{By: byPlatform, Invoice: old, Shares: []license.Share{{LicenseID: l.ID, First: month, Last: month}}})
	require.NoError(t, err)
	annul := func() error {
		_, _, err := platform.SetLicenseStatus(t.Context(), y.s, directory.SetLicenseStatus{VendorID: "vector-de", ID: l.ID, Status: core.LicenseRevoked, Annul: true})
		return err
	}
	require.True(t, shard.RefusedWith(annul(), core.InvalidField))
	y.void(t, time.January)
	require.NoError(t, annul())
}

// TestHeldDraftsCanCountAsBilled is for a vendor that has invoiced a month itself.
func TestHeldDraftsCanCountAsBilled(t *testing.T) {
	t.Parallel()
	y := newYear(t)
	y.enter(t, "mercedes", license.Party{})
	l := y.generate(t, "cad", nil)
	y.runs(t, time.January, time.February)
	_, err := invoicing.Resume(t.Context(), y.s, "vector-de", invoicing.Resumption{Through: ofYear(time.January), Held: true}, byPlatform)
	require.NoError(t, err)
	y.enter(t, "mercedes", party("Mercedes", "DE"))
	y.runs(t, time.February, time.February)
	require.Equal(t, []string{"INV-0001 DE S 5000.00+950.00"}, y.journal(t, time.March))
	require.Zero(t, y.differences(t, time.January))

	y.enter(t, "mercedes", party("Mercedes", "EE"))
	_, _, err = platform.SetLicenseStatus(t.Context(), y.s, directory.SetLicenseStatus{VendorID: "vector-de", ID: l.ID, Status: core.LicenseRevoked, Annul: true})
	require.NoError(t, err)
	y.runs(t, time.March, time.March)
	lost := billing.Invoice{Vendor: "vector-de", CRMAccount: l.CRMAccount, Currency: "EUR", Period: ofYear(time.January)}.WithPart(1).ID
	require.Equal(t, []string{"INV-0002 EE AE -5000.00+0.00 " + string(lost), "INV-0003 DE S -5000.00+-950.00 INV-0001"}, y.journal(t, time.April), "the draft had gaps, and the invoice keeps its tax")
}

// TestLostDraftHasTheIDOfItsTime counts a held draft as billed only after invoicing has been resumed.
func TestLostDraftHasTheIDOfItsTime(t *testing.T) {
	t.Parallel()
	y := newYear(t)
	y.enter(t, "mercedes", license.Party{})
	l := y.generate(t, "cad", nil)
	y.runs(t, time.January, time.January)
	was, err := shard.FromDirectory(t.Context(), y.s.NewReader(shard.ReadOptions{Linearizable: true}), directory.QueryCluster, nil)
	require.NoError(t, err)
	_, _, err = shard.DoDirectory(t.Context(), y.s, directory.OpSucceed, &directory.SucceedCluster{
		From: was.Init.ClusterID, ClusterID: "restored", Secrets: was.Init.Secrets, Groups: was.Init.Groups, RestoredMillis: y.s.Now().UnixMilli(),
	})
	require.NoError(t, err)
	for _, held := range []bool{false, true} {
		_, err = invoicing.Resume(t.Context(), y.s, "vector-de", invoicing.Resumption{Next: 2, Through: ofYear(time.January), Held: held}, byPlatform)
		require.NoError(t, err)
	}
	_, _, err = platform.SetLicenseStatus(t.Context(), y.s, directory.SetLicenseStatus{VendorID: "vector-de", ID: l.ID, Status: core.LicenseRevoked, Annul: true})
	require.NoError(t, err)
	y.runs(t, time.February, time.February)
	lost := billing.Invoice{Vendor: "vector-de", CRMAccount: l.CRMAccount, Currency: "EUR", Period: ofYear(time.January)}.WithPart(1).ID
	require.Equal(t, string(lost), y.numbered(t, "INV-0002").Details.Corrects.ID)
}

// TestPlatformBillsNoPastPlansUnasked names the platform's seller while a draft of its own license is held.
func TestPlatformBillsNoPastPlansUnasked(t *testing.T) {
	t.Parallel()
	y := newYear(t)
	_, err := platform.CreateTenant(t.Context(), y.s, platform.CreateTenantRequest{ID: "bmw", Plan: "professional", Licenses: []platform.LicenseSpec{
		{ProductID: "own", CommitFeeMinor: 100_00, CommitQty: 1, StartMillis: ofYear(time.January).First().UnixMillis()},
	}})
	require.NoError(t, err)
	y.runs(t, time.January, time.January)
	y.settings(t, core.OperatorVendor, "CL-", license.InvoiceSettings{Seller: party("Platform", "US")})
	y.runs(t, time.January, time.January)
	y.enter(t, "bmw", party("BMW", "DE"))
	y.runs(t, time.January, time.January)
	received, _, err := invoicing.Received(t.Context(), y.s, "bmw", invoicing.Filter{Limit: 100}, latest)
	require.NoError(t, err)
	require.Len(t, received.Items, 1)
	require.EqualValues(t, 100_00, received.Items[0].Total)
}
