package invoices

import (
	"testing"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/billing/invoicing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
)

func TestViews(t *testing.T) {
	invoice := func(v *invoicing.Invoice) {
		v.Month, v.Total, v.Details.TaxMinor, v.Details.Payment.Days, v.Details.Language = 2025*12+10, 100_00, 19_00, 30, "en"
		v.CreatedMillis, v.Details.Tax = 1764547200_000, license.Tax{Category: string(billing.TaxStandard), Rate: 1900, Note: "Note"} // 2025-12-01
		v.Later.PaidDay = 20_430
		f := &v.Lines[0].Facts
		f.Kind, f.Unit, f.FirstDay, f.LastDay, v.CreditNote, v.Draft = string(billing.LineShare), core.UnitSeatHour, 739_000, 739_009, false, false
	}
	apitest.Views(t, map[string]func(*testing.T) string{
		"invoice": apitest.ViewOf((&Request{Shard: shardtest.NewScript(t).Shard}).show, invoice),
		"invoice-line": apitest.ViewOf(func(v *license.Invoice) shownInvoiceLine {
			v.Lines = append(v.Lines, license.InvoiceLine{})
			v.Lines[0].Facts.PurchaseOrder = ""
			return showInvoiceLine(v, &v.Lines[0], &billing.DocumentLine{License: "lic-1"})
		}),
		"invoice-sum": apitest.ViewOf(showInvoiceSum),
		"invoice-settings": apitest.ViewOf(showInvoiceSettings, func(v *invoicing.Standing) {
			v.Settings.Series, v.Through, v.Settings.Rates[0].Month, v.Settings.PastTaxes[0].UntilDay = nil, 2025*12+10, 2025*12+10, 20_000
		}),
		"buyer": apitest.ViewOf(showBuyer, func(c *invoicing.Customer) { c.Buyer.Tax.Category = string(billing.TaxReverseCharge) }),
	})
}
