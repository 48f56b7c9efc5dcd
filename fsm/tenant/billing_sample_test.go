package tenant_test

import (
	"fmt"
	"strings"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// billingQuerySamples has one row per query about billing. Append only.
func billingQuerySamples() []sample {
	return []sample{
		{"QueryOverageSums", license.QueryOverageSums.Op, true, &license.SumOverage{
			VendorID: "vector", FromMillis: epochStart, ToMillis: epochStart + hour, Cursor: "24322-7", Limit: 5,
		}},
		{"QueryRules", license.QueryRules.Op, true, &license.GetRules{}},
		{"QueryInvoices", license.QueryInvoices.Op, true, &license.ListInvoices{Month: 24322, Cursor: "inv-2026-11-0a", Limit: 2}},
		{"QueryInvoiced", license.QueryInvoiced.Op, true, &license.GetInvoiced{}},
		{"QuerySeries", license.QuerySeries.Op, true, &license.GetSeries{VendorID: "vector", LicenseID: "lic-1", Grain: license.ByDay, From: 20000, To: 20031}},
		{"QueryTail", license.QueryTail.Op, true, &license.TailAudit{AfterMillis: epochStart, After: 7, Limit: 100}},
		{"QueryOverageDays", license.QueryOverageDays.Op, true, &license.SumOverage{VendorID: "vector", ToMillis: epochStart, Cursor: "24322-7", Limit: 5}},
		{"QueryKept", license.QueryKept.Op, true, &license.ListKept{From: 24322, To: 24323, Cursor: "00005f02", Limit: 2}},
		{"QueryBilled", license.QueryBilled.Op, true, &license.ListBilled{Cursor: "lic-1", Limit: 2}},
		{"QueryHeatmap", license.QueryHeatmap.Op, true, &license.SumHeatmap{VendorID: "vector", LicenseID: "lic-1", From: 490000, To: 490100}},
		{"QueryInvoiceTerms", license.QueryInvoiceTerms.Op, true, &license.GetInvoiceTerms{Customer: "ACC-98765", ID: sampleInvoice().ID}},
		{"QueryInvoicesLike", license.QueryInvoicesLike.Op, true, &license.FindInvoices{IDs: []string{sampleInvoice().ID}}},
	}
}

func sampleInvoice() license.Invoice {
	return license.Invoice{
		ID: "inv-2026-10-8a51f0c94be2d0137f66", Revision: 1, CRMAccount: "ACC-98765", CustomerName: "Mercedes-Benz AG", Month: 2026*12 + 9, Currency: "EUR",
		Lines: []license.InvoiceLine{{LicenseID: "lic-1", Description: "CAD - Overage (44 checkouts)", Amount: 2_200_000, Quantity: 44, UnitPrice: 50_000, PerUnit: true}},
		Total: 2_200_000,
	}
}

// invoiceSamples has one row per command about invoices. Append only.
func invoiceSamples() []sample {
	by, mirror := license.By{Platform: true, Session: sum("s"), Address: "10.0.0.1"}, sampleInvoice()
	mirror.ID, mirror.Voids, mirror.CreditNote, mirror.Total = "void-"+mirror.ID, mirror.ID, true, -mirror.Total
	mirror.Lines[0].Amount, mirror.Lines[0].Quantity = mirror.Total, -44
	party := license.Party{
		ID: "1", Name: "Acme", Street: "Weg 1", PostalCode: "70499", City: "Ulm", Country: "DE", VATID: "DE123456789", TaxNumber: "1/2", Contact: "Ann", Email: "a@acme.example", Phone: "123",
	}
	tax, payment := license.Tax{Category: "S", Rate: 19_00, Note: "n"}, license.PaymentTerms{Stated: true, Days: 30}
	return []sample{
		{"OpVoidInvoice", license.OpVoidInvoice.Op, true, &license.VoidInvoice{By: by, ID: mirror.Voids, Mirror: mirror, Body: []byte(`{"total":-22000.00}`)}},
		{"OpInvoiced", license.OpInvoiced.Op, true, &license.Invoiced{Month: 2026*12 + 9}},
		{"OpTick", license.OpTick.Op, false, &license.Tick{}},
		{"OpIssueInvoice", license.OpIssueInvoice.Op, true, &license.IssueInvoice{
			By: by, Invoice: sampleInvoice(), Body: []byte(`{"total":22000.00}`),
			Shares: []license.Share{{LicenseID: "lic-1", Overage: true, First: 2026*12 + 9, Last: 2026*12 + 9}, {LicenseID: "lic-1", First: 2026*12 + 7, Last: 2026*12 + 9}},
		}},
		{"OpResendInvoice", license.OpResendInvoice.Op, true, &license.ResendInvoice{By: by, ID: mirror.Voids, Body: []byte(`{"total":22000.00}`)}},
		{"OpInvoiceSettings", license.OpInvoiceSettings.Op, true, &license.SetInvoiceSettings{By: by, Prefix: "RE-", First: 1001, Settings: license.InvoiceSettings{
			Seller: party, IBAN: "DE89370400440532013000", BIC: "COBADEFF", Note: "HRB 1", Tax: tax, Payment: payment, DraftDays: 5, InAdvance: true,
			Series: []license.NumberSeries{{Prefix: "INV-", First: 1, Issued: 2}},
		}}},
		{"OpBuyer", license.OpBuyer.Op, true, &license.SetBuyer{By: by, Customer: "ACC-98765", Buyer: license.Buyer{
			Party: party, Reference: "04011000-12345-03", Language: "de", PurchaseOrder: "PO-1", Payment: payment, Tax: tax,
			Orders: []license.LicenseOrder{{LicenseID: "lic-1", PurchaseOrder: "PO-2"}},
		}}},
		{"OpCorrections", license.OpCorrections.Op, true, &license.SetCorrections{By: by, ID: mirror.Voids, Items: []license.Correction{{Description: "Goodwill", Amount: -100}}}},
		{"OpInvoicePaid", license.OpInvoicePaid.Op, true, &license.SetInvoicePaid{By: by, ID: mirror.Voids, Day: 20_780}},
		{"OpResumeInvoicing", license.OpResumeInvoicing.Op, true, &license.ResumeInvoicing{By: by, RestoredMillis: epochStart, Next: 2000}},
	}
}

// sums shows the sums over [from, to), by default the session's month.
func (s *session) sums(a arguments) string {
	var out strings.Builder
	start := time.UnixMilli(epochStart).UTC()
	month := time.Date(start.Year(), start.Month(), 1, 0, 0, 0, 0, time.UTC)
	q := license.SumOverage{
		VendorID:   core.VendorID(a.text("vendor", "")),
		FromMillis: a.time("from", month.UnixMilli()), ToMillis: a.time("to", month.AddDate(0, 1, 0).UnixMilli()),
	}
	for range 1000 {
		var page license.OverageSums
		askAt(s.r.t, s.r.m, s.tenant, s.epoch, license.QueryOverageSums.Op, &q, &page)
		require.Equal(s.r.t, core.OK, page.Code)
		for _, o := range page.Items {
			fmt.Fprintf(&out, "%s %d-%02d: %d × %s = %s %s\n", o.LicenseID, o.Month/12, o.Month%12+1, o.Uses,
				core.Money{Minor: o.PriceMinor, Currency: o.Currency}, core.Money{Minor: o.Minor, Currency: o.Currency}, o.Currency)
		}
		if q.Cursor = page.Next; q.Cursor == "" {
			break
		}
	}
	if out.Len() == 0 {
		return "none\n"
	}
	return out.String()
}

func (s *session) rulesNow(arguments) string {
	var out strings.Builder
	var r license.RulesResult
	askAt(s.r.t, s.r.m, s.tenant, s.epoch, license.QueryRules.Op, &license.GetRules{}, &r)
	fmt.Fprintf(&out, "deny overage: %v\n", r.Rules.DenyOverage)
	for _, c := range r.Rules.Caps {
		fmt.Fprintf(&out, "%s%s: uses %d, amount %d %s\n", c.LicenseID, c.KeyID, c.MaxUses, c.MaxMinor, c.Currency)
	}
	return out.String()
}
