package invoicing

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

func TestWhatAnInvoicePrints(t *testing.T) {
	days := billing.Range{Start: march.First() + 1, End: march.Last()}
	kept := keptInvoice(&billing.Invoice{ID: "inv-1", Period: march, Currency: "EUR", Total: 100_00, Lines: []billing.LineItem{
		{License: "lic-1", Kind: billing.LineOverage, Product: "cad", Name: "CAD", Seats: 5, Days: days, Unit: core.UnitSeatHour, Quantity: 2, UnitPrice: 3, Amount: 6},
		{License: "lic-2", Description: "as in format 1"}, {License: "lic-3", Kind: billing.LineCommit, Days: days},
		{Kind: license.LineCorrection, Description: "Goodwill", Days: days},
		{License: "plan:x", Kind: billing.LinePlan, Days: days}, {License: "share:x", Kind: billing.LineShare, Days: days, Revenue: 7, Rate: 250},
	}})
	require.EqualValues(t, "cad", kept.Lines[0].Facts.ProductID)
	require.Zero(t, kept.Lines[1].Facts)
	kept.CreatedMillis, kept.Lines[0].Facts.PurchaseOrder = april.First().UnixMillis(), "PO-1"
	kept.Details = license.InvoiceDetails{
		Number: "RE-2", Seller: license.Party{Name: "Vector"}, Buyer: license.Party{Name: "BMW", Country: "AT"}, IBAN: "DE89", BIC: "COBA", Note: "HRB 1", Reference: "KST-1",
		PurchaseOrder: "PO-2", Payment: license.PaymentTerms{Stated: true, Days: 30}, Tax: license.Tax{Category: "S", Rate: 19_00, Note: "why"}, TaxMinor: 19_00,
	}
	require.Equal(t, &billing.Document{
		Number: "RE-2", Kind: billing.KindInvoice, Language: "de", Issued: april.First(), Due: april.Last() + 1,
		Seller: billing.Party{Name: "Vector"}, Buyer: billing.Party{Name: "BMW", Country: "AT"}, Bank: billing.BankAccount{IBAN: "DE89", BIC: "COBA"},
		BuyerReference: "KST-1", PurchaseOrder: "PO-1, PO-2", Note: "HRB 1", Currency: "EUR", Net: 100_00, Total: 119_00,
		Tax: billing.DocumentTax{Category: billing.TaxStandard, Rate: 19_00, Amount: 19_00, Reason: "why"},
		Lines: []billing.DocumentLine{
			{Kind: billing.LineOverage, Name: "CAD", License: "lic-1", Period: days, Seats: 5, Unit: core.UnitSeatHour, Quantity: 2, UnitPrice: 3, Amount: 6},
			{Name: "as in format 1", License: "lic-2", Period: march.Days()}, {Kind: billing.LineCommit, License: "lic-3", Period: days},
			{Name: "Goodwill", Period: days}, {Kind: billing.LinePlan, Period: days}, {Kind: billing.LineShare, Period: days, Revenue: 7, Rate: 250},
		},
	}, (&Invoice{Invoice: kept}).Document(""))

	require.Equal(t, &billing.Document{Kind: billing.KindInvoice, Draft: true, Issued: unixDay(0)},
		(&Invoice{ID: "inv-1", VoidReason: "of another", Draft: true}).Document(""))
	note := Invoice{ID: "void-inv-1", CreditNote: true, Voids: "inv-1", VoidReason: "wrong"}
	want := &billing.Document{Number: "void-inv-1", Kind: billing.KindCreditNote, Issued: unixDay(0), Cancels: "inv-1", CancelReason: "wrong"}
	require.Equal(t, want, note.Document(""))
	note.Details.VoidsNumber, note.Details.VoidsMillis, want.Cancels, want.CancelsIssued = "RE-1", april.First().UnixMillis(), "RE-1", april.First()
	require.Equal(t, want, note.Document(""))

	for _, c := range [][4]string{ // asked for, the buyer's, its country; printed in
		{"en", "de", "DE", "en"}, {"", "en", "DE", "en"}, {"", "", "DE", "de"}, {"", "", "CH", "de"}, {"", "", "LI", "de"}, {"", "", "FR", ""},
	} {
		note.Details.Language, note.Details.Buyer.Country = c[1], c[2]
		require.Equal(t, c[3], note.Document(c[0]).Language, c)
	}
}

func TestTaxOfABuyer(t *testing.T) {
	home, exempt := license.Tax{Category: "S", Rate: 19_00}, license.Tax{Category: "E", Note: "§ 4"}
	for name, c := range map[string]struct {
		seller, buyer license.Tax
		country       string
		want          license.Tax
	}{
		"at home": {home, license.Tax{}, "DE", home}, "abroad": {home, license.Tax{}, "US", license.Tax{Category: "O"}},
		"the buyer's own": {home, exempt, "US", exempt}, "a seller without tax": {license.Tax{}, license.Tax{}, "US", license.Tax{}},
	} {
		settings := license.InvoiceSettings{Seller: license.Party{Country: "DE"}, Tax: c.seller}
		require.Equal(t, c.want, (&Standing{Settings: settings}).taxOf(&buyer{Party: license.Party{Country: c.country}, Tax: c.buyer}, march.Last()), name)
	}
}

// TestVoidCancelsWhatWasIssued checks that a credit note has the parties and tax of its invoice.
func TestVoidCancelsWhatWasIssued(t *testing.T) {
	m := newMarket(t)
	details := license.InvoiceDetails{Number: "RE-1", Seller: license.Party{Name: "Then"}, Buyer: license.Party{ID: "ACC-1", Name: "B"}, TaxMinor: 19, Payment: license.PaymentTerms{Stated: true}}
	issued := license.Invoice{
		ID: "inv-1", Revision: 1, CRMAccount: "ACC-1", Month: uint32(march), Currency: "EUR", Total: 100, CreatedMillis: 5, Details: details,
		Lines: []license.InvoiceLine{{LicenseID: "lic-1", Amount: 100, Quantity: 1, Facts: license.LineFacts{Kind: "share", Revenue: 4000}}},
	}
	details.Number, details.VoidsNumber, details.VoidsMillis, details.TaxMinor, details.Payment = "", "RE-1", 5, -19, license.PaymentTerms{}
	note := license.Invoice{
		ID: "void-inv-1", CreditNote: true, Revision: 1, Voids: "inv-1", VoidReason: "wrong", CRMAccount: "ACC-1", Month: uint32(march), Currency: "EUR", Total: -100, Details: details,
		Lines: []license.InvoiceLine{{LicenseID: "lic-1", Amount: -100, Quantity: -1, Facts: license.LineFacts{Kind: "share", Revenue: -4000}}},
	}
	m.invoices["@vector"] = []license.Invoice{issued, note}
	shardtest.Command(m.Script, license.OpVoidInvoice, func(core.TenantID, *license.VoidInvoice) license.InvoiceResult {
		return license.InvoiceResult{Invoice: license.Invoice{ID: "inv-1", Void: true, VoidedMillis: 9, VoidReason: "the first reason"}, Fresh: true}
	})
	var void, mirror Invoice
	work := func() (err error) {
		void, mirror, _, err = VoidInvoice(t.Context(), m.Shard, "vector", "inv-1", operator, "wrong")
		return err
	}
	body := []byte(`{"source":"example.test","voids":"inv-1","void_reason":"wrong","period":"2026-03","crm_account_id":"ACC-1",` +
		`"line_items":[{"description":"","amount":-1.00,"quantity":-1}],"total":-1.00,"currency":"EUR"}`)
	require.Equal(t, []any{shardtest.To("@vector", &license.VoidInvoice{By: operator, ID: "inv-1", Mirror: note, Body: body})}, m.EachFailure(work))
	issued.Void, issued.VoidedMillis, issued.VoidReason = true, 9, "the first reason"
	require.Equal(t, []Invoice{{Invoice: issued, Vendor: "vector"}, {Invoice: note, Vendor: "vector"}}, []Invoice{void, mirror})
	require.Empty(t, m.Lagging())

	for id, code := range map[string]core.Code{"void-inv-1": core.InvalidField, "inv-2": core.NotFound} {
		_, _, _, err := VoidInvoice(t.Context(), m.Shard, "vector", id, operator, "")
		requireRefusal(t, code, err)
	}
}

// TestCustomerAsABuyer checks that a vendor sees what a customer has entered only once it is accepted.
func TestCustomerAsABuyer(t *testing.T) {
	const short, long = "001A000000abcde", "001A000000abcdeIAA"
	m := newMarket(t)
	m.licenses[0].CRMAccount, m.licenses[0].Synced, m.licenses[2].CRMAccount = short, 0, long
	own, entered := license.Party{Name: "Own"}, license.Buyer{Reference: "KST-1"}
	m.terms["mercedes"], m.terms["audi"] = license.InvoiceTerms{Buyer: license.Buyer{Party: own}}, license.InvoiceTerms{Buyer: license.Buyer{Party: own}}
	m.terms["@vector "+short], m.terms["@vector"] = license.InvoiceTerms{Buyer: entered}, license.InvoiceTerms{Settings: license.InvoiceSettings{Seller: license.Party{Name: "Seller"}}}
	for of, want := range map[[2]string]Customer{
		{"vector", short}: {entered, own}, {"vector", long}: {entered, own}, {"vector", "ACC-audi"}: {},
		{string(core.OperatorVendor), "audi"}: {Own: own}, {string(core.OperatorVendor), "@vector"}: {Own: license.Party{Name: "Seller"}},
	} {
		require.Equal(t, want, report(m, func(ctx context.Context, s *shard.Shard) (Customer, shard.Freshness, error) {
			return ReadCustomer(ctx, s, core.VendorID(of[0]), of[1], anyReplica)
		}), of)
	}
	m.Tenants["nobody"] = directory.Tenant{}
	for _, of := range [][2]string{{"vector", ""}, {"vector", "audi"}, {"rival", "ACC-bmw"}, {string(core.OperatorVendor), "nobody"}} {
		_, _, err := ReadCustomer(t.Context(), m.Shard, core.VendorID(of[0]), of[1], anyReplica)
		requireRefusal(t, core.NotFound, err)
	}

	shardtest.Command(m.Script, license.OpBuyer, func(_ core.TenantID, c *license.SetBuyer) license.InvoiceTerms {
		return license.InvoiceTerms{Buyer: c.Buyer}
	})
	m.behind = "lic-3"
	var got Customer
	require.Equal(t, []any{shardtest.To("@vector", &license.SetBuyer{By: operator, Customer: short, Buyer: entered})}, m.EachFailure(func() (err error) {
		got, _, err = SetCustomer(t.Context(), m.Shard, "vector", long, &entered, operator)
		return err
	}))
	require.Equal(t, Customer{entered, own}, got)

	require.Equal(t, m.terms["@vector"].Settings, report(m, func(ctx context.Context, s *shard.Shard) (license.InvoiceSettings, shard.Freshness, error) {
		v, fresh, err := ReadStanding(ctx, s, "vector", anyReplica)
		return v.Settings, fresh, err
	}))
}
