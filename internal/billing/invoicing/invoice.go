package invoicing

import (
	"cmp"
	"slices"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// An invoice has three forms: as it is computed (billing.Invoice), stored (license.Invoice) and printed
// (billing.Document).

// Invoice is an invoice, credit note or draft for people to read: its parties have names, even if it was
// stored without. A draft's CreatedMillis is when it is to be issued.
type Invoice struct {
	license.Invoice
	Vendor  core.VendorID
	Draft   bool
	HeldFor HeldFor // of a draft that the automatic run doesn't issue
	added   int64   // the part of Later.Corrected that is invoices of their own, if it also has credit notes
}

// keptInvoice converts an invoice to the form that the vendor's account stores.
func keptInvoice(v *billing.Invoice) license.Invoice {
	kept := license.Invoice{
		ID: string(v.ID), CreditNote: v.Kind == billing.KindCreditNote, Void: v.State == billing.InvoiceVoid, Revision: int64(v.Revision),
		Voids: string(v.Voids), VoidReason: v.VoidReason, CRMAccount: v.CRMAccount, TenantID: v.Tenant, CustomerName: v.CustomerName, Month: uint32(v.Period),
		Currency: v.Currency, Total: v.Total,
	}
	for i := range v.Lines {
		l := &v.Lines[i]
		line := license.InvoiceLine{
			LicenseID: l.License, Description: l.Description, Amount: l.Amount, Quantity: l.Quantity, UnitPrice: l.UnitPrice, PerUnit: l.PerUnit,
		}
		if l.Kind == billing.LineCommit { // only months with a unit price are printed as one line
			line.UnitPrice = l.Amount
		}
		if l.Kind != billing.LineText {
			line.Facts = license.LineFacts{
				Kind: string(l.Kind), ProductID: l.Product, Name: l.Name, Seats: l.Seats, Unit: l.Unit, Revenue: l.Revenue, Rate: int64(l.Rate),
				FirstDay: uint32(l.Days.Start - unixDay(0)), LastDay: uint32(l.Days.End - unixDay(0)), Before: l.Before - l.OtherDays, Units: l.Units, Added: l.Added,
			}
		}
		kept.Lines = append(kept.Lines, line)
	}
	return kept
}

// BilledInvoice is the reverse, as far as the amounts go: it converts a stored invoice to package billing's form.
func BilledInvoice(vendor core.VendorID, kept *license.Invoice) billing.Invoice {
	v := billing.Invoice{
		ID: billing.InvoiceID(kept.ID), Kind: billing.KindInvoice, State: billing.InvoiceIssued, Revision: int(kept.Revision),
		Voids: billing.InvoiceID(kept.Voids), VoidReason: kept.VoidReason, Vendor: vendor, CRMAccount: kept.CRMAccount, Tenant: kept.TenantID, CustomerName: kept.CustomerName,
		Period: billing.Month(kept.Month), Currency: kept.Currency, Total: kept.Total,
	}
	if kept.CreditNote {
		v.Kind = billing.KindCreditNote
	}
	if kept.Void {
		v.State = billing.InvoiceVoid
	}
	for i := range kept.Lines {
		l := &kept.Lines[i]
		v.Lines = append(v.Lines, billing.LineItem{
			License: l.LicenseID, Description: l.Description, Amount: l.Amount, Quantity: l.Quantity, UnitPrice: l.UnitPrice, PerUnit: l.PerUnit,
		})
	}
	return v
}

// Document returns what is printed. Without a language it is in the buyer's.
func (v *Invoice) Document(language string) *billing.Document {
	d := &v.Details
	doc := &billing.Document{
		Number: d.Number, Kind: billing.KindInvoice, Draft: v.Draft, Language: cmp.Or(language, d.Language), Issued: billing.DayAt(v.CreatedMillis),
		Seller: billing.Party(d.Seller), Buyer: billing.Party(d.Buyer), Bank: billing.BankAccount{IBAN: d.IBAN, BIC: d.BIC},
		BuyerReference: d.Reference, Note: d.Note, Currency: v.Currency, Net: v.Total, Total: v.Total + d.TaxMinor,
		Statement: d.Statement, Replaces: d.ReplacesNumber, Settled: d.Settled, Tax: billing.DocumentTax{
			Category: billing.TaxCategory(d.Tax.Category), Rate: billing.BasisPoints(d.Tax.Rate), Amount: d.TaxMinor, Reason: d.Tax.Note,
			National: d.National.Currency, NationalAmount: d.National.TaxMinor, ExchangeRate: d.National.Rate,
		},
	}
	if doc.Number == "" && !v.Draft {
		doc.Number = v.ID
	}
	if v.CreditNote {
		doc.Kind = billing.KindCreditNote
	}
	if doc.Language == "" && slices.Contains([]string{"DE", "AT", "CH", "LI"}, d.Buyer.Country) {
		doc.Language = "de"
	}
	if d.Payment.Stated {
		doc.Due = doc.Issued + billing.Day(d.Payment.Days)
	}
	if v.Voids != "" {
		doc.Cancels, doc.CancelReason = cmp.Or(d.VoidsNumber, v.Voids), v.VoidReason
	}
	if d.VoidsMillis != 0 {
		doc.CancelsIssued = billing.DayAt(d.VoidsMillis)
	}
	if of := &d.Corrects; of.ID != "" {
		doc.Cancels, doc.CancelReason, doc.Partly = cmp.Or(of.Number, of.ID), d.Reason, true
		doc.CancelsMonth = billing.Month(d.CorrectsMonth)
	}
	if d.Corrects.Millis != 0 {
		doc.CancelsIssued = billing.DayAt(d.Corrects.Millis)
	}
	var orders []string
	for i := range v.Lines {
		l := &v.Lines[i]
		doc.Lines = append(doc.Lines, documentLine(l, billing.Month(v.Month)))
		order := cmp.Or(l.Facts.PurchaseOrder, d.PurchaseOrder)
		if order != "" && (l.LicenseID != "" || l.Facts.PurchaseOrder != "") && !slices.Contains(orders, order) {
			orders = append(orders, order)
		}
	}
	doc.PurchaseOrder = strings.Join(orders, ", ")
	return doc
}

func documentLine(l *license.InvoiceLine, month billing.Month) billing.DocumentLine {
	f := &l.Facts
	line := billing.DocumentLine{
		Kind: billing.LineKind(f.Kind), Name: f.Name, License: l.LicenseID, Period: billing.Range{Start: unixDay(f.FirstDay), End: unixDay(f.LastDay)},
		Seats: f.Seats, Unit: f.Unit, Revenue: f.Revenue, Rate: billing.BasisPoints(f.Rate), Quantity: l.Quantity, UnitPrice: l.UnitPrice, Amount: l.Amount,
		Before: f.Before, Units: f.Units, Added: f.Added,
	}
	switch f.Kind {
	case "":
		line.Kind, line.Name, line.Period = billing.LineText, l.Description, month.Days()
	case license.LineCorrection:
		line.Kind, line.Name = billing.LineText, l.Description
	case string(billing.LinePlan), string(billing.LineShare):
		line.License = "" // only the books know that id
	}
	return line
}
