package invoices

import (
	"cmp"
	"encoding/json"

	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/billing/invoicing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// shownInvoice is an invoice, credit note or draft in replies.
type shownInvoice struct {
	ID           string               `json:"invoice_id"`
	Number       *string              `json:"number"`
	Kind         billing.InvoiceKind  `json:"kind"`
	State        billing.InvoiceState `json:"state"`
	Draft        bool                 `json:"draft"`
	Held         bool                 `json:"held,omitempty"`
	HeldFor      invoicing.HeldFor    `json:"held_for,omitempty"`
	Statement    bool                 `json:"statement,omitempty"`
	Voids        *string              `json:"voids"`
	VoidsNumber  *string              `json:"voids_number"`
	VoidReason   *string              `json:"void_reason"`
	VendorID     core.VendorID        `json:"vendor_id"`
	CustomerName string               `json:"customer_name"`
	Period       string               `json:"period"`
	CRMAccount   *string              `json:"crm_account_id"`
	TenantID     core.TenantID        `json:"tenant_id,omitempty"`
	Lines        []shownInvoiceLine   `json:"line_items"`
	Total        json.Number          `json:"total"`
	Currency     core.Currency        `json:"currency"`
	Tax          *shownInvoiceTax     `json:"tax"`
	TotalWithTax json.Number          `json:"total_with_tax"`

	IssueDate     string        `json:"issue_date"`
	DueDate       *string       `json:"due_date"`
	Seller        invoiceParty  `json:"seller"`
	Buyer         invoiceParty  `json:"buyer"`
	OwnEntry      bool          `json:"buyer_entered_by_customer,omitempty"`
	IBAN          string        `json:"iban"`
	BIC           string        `json:"bic"`
	Reference     string        `json:"buyer_reference"`
	PurchaseOrder string        `json:"purchase_order"`
	Gaps          []billing.Gap `json:"gaps"`

	Corrects       string            `json:"corrects,omitempty"`
	CorrectsNumber string            `json:"corrects_number,omitempty"`
	Reason         string            `json:"reason,omitempty"`
	CorrectedBy    []string          `json:"corrected_by,omitempty"`
	Corrected      json.Number       `json:"corrected_total,omitempty"`
	Replaces       string            `json:"replaces,omitempty"`
	PaidOn         string            `json:"paid_on,omitempty"`
	Payment        invoicing.Payment `json:"payment_state,omitempty"` // for the seller
	MailedTo       string            `json:"mailed_to,omitempty"`

	Revision int64                 `json:"revision"`
	IssuedAt *string               `json:"issued_at,omitempty"` // not of a draft
	VoidedAt *string               `json:"voided_at"`
	Delivery *shownInvoiceDelivery `json:"delivery,omitempty"` // for the seller
}

type shownInvoiceLine struct {
	Description   string         `json:"description"`
	Amount        json.Number    `json:"amount"`
	UnitPrice     json.Number    `json:"unit_price,omitempty"`
	Quantity      int64          `json:"quantity"`
	Kind          string         `json:"kind"`
	LicenseID     core.LicenseID `json:"license_id,omitempty"`
	ProductID     core.ProductID `json:"product_id,omitempty"`
	ProductName   string         `json:"product_name,omitempty"`
	Seats         *int64         `json:"seats,omitempty"`
	Added         int64          `json:"added_seats,omitempty"`
	Units         bool           `json:"units,omitempty"`
	Start         string         `json:"period_start"`
	End           string         `json:"period_end"`
	PurchaseOrder string         `json:"purchase_order,omitempty"`
	Unit          string         `json:"overage_unit,omitempty"`
	Revenue       json.Number    `json:"revenue,omitempty"`
	Rate          json.Number    `json:"rate,omitempty"`
	Before        json.Number    `json:"billed_before,omitempty"`
}

type shownInvoiceTax struct {
	Category string      `json:"category"`
	Rate     json.Number `json:"rate"`
	Amount   json.Number `json:"amount"`
	Note     string      `json:"note"`

	National       core.Currency `json:"national_currency,omitempty"`
	NationalAmount json.Number   `json:"national_amount,omitempty"`
	ExchangeRate   json.Number   `json:"exchange_rate,omitempty"`
}

type shownInvoiceDelivery struct {
	State    core.DeliveryState `json:"state"`
	Attempts int64              `json:"attempts"`
	Status   *int64             `json:"status_code"`
	Error    *string            `json:"error"`
	Tried    *string            `json:"last_attempt_at"`
	Next     *string            `json:"next_attempt_at"`
}

type shownInvoiceSum struct {
	Currency     core.Currency `json:"currency"`
	Count        int64         `json:"count"`
	Total        json.Number   `json:"total"`
	Tax          json.Number   `json:"tax"`
	TotalWithTax json.Number   `json:"total_with_tax"`
}

// wholeList is a list that has no pages.
type wholeList[T any] struct {
	Items []T `json:"items"`
}

func allItems[S, T any](items []S, show func(*S) T) wholeList[T] {
	return wholeList[T]{wire.NewPage(items, "", show).Items}
}

// unlessZero returns nil, which is sent as null, for a zero value.
func unlessZero[T comparable](v T) *T {
	if v == *new(T) {
		return nil
	}
	return &v
}

func (c *Request) show(v *invoicing.Invoice) shownInvoice {
	d, doc := &v.Details, v.Document("")
	shown := shownInvoice{
		ID: v.ID, Number: unlessZero(d.Number), Kind: doc.Kind, State: billing.InvoiceIssued, Draft: v.Draft,
		Voids: unlessZero(v.Voids), VoidsNumber: unlessZero(d.VoidsNumber), VoidReason: unlessZero(v.VoidReason),
		VendorID: v.Vendor, CustomerName: v.CustomerName, Period: billing.Month(v.Month).String(), CRMAccount: unlessZero(v.CRMAccount), TenantID: v.TenantID,
		Total: wire.MoneyText(v.Total, v.Currency), Currency: v.Currency, TotalWithTax: wire.MoneyText(doc.Total, v.Currency),
		IssueDate: doc.Issued.String(), Seller: invoiceParty(d.Seller), Buyer: invoiceParty(d.Buyer), OwnEntry: d.OwnEntry, IBAN: d.IBAN, BIC: d.BIC,
		Reference: d.Reference, PurchaseOrder: doc.PurchaseOrder, Gaps: doc.Gaps(), Revision: v.Revision, VoidedAt: wire.TimeText(v.VoidedMillis),
	}
	for i := range v.Lines {
		shown.Lines = append(shown.Lines, showInvoiceLine(&v.Invoice, &v.Lines[i], &doc.Lines[i]))
	}
	if v.Void {
		shown.State = billing.InvoiceVoid
	}
	if doc.Due != 0 {
		shown.DueDate = unlessZero(doc.Due.String())
	}
	if tax := &doc.Tax; tax.Category != billing.TaxUnstated {
		shown.Tax = &shownInvoiceTax{
			Category: license.TaxCategories[d.Tax.Category], Rate: json.Number(tax.Rate.Percent()), Amount: wire.MoneyText(tax.Amount, v.Currency), Note: tax.Reason,
		}
	}
	if n := &d.National; n.Currency != "" && shown.Tax != nil {
		shown.Tax.National, shown.Tax.NationalAmount, shown.Tax.ExchangeRate = n.Currency, wire.MoneyText(n.TaxMinor, n.Currency), json.Number(billing.RateText(n.Rate))
	}
	c.showSequel(&shown, v)
	if !v.Draft {
		shown.IssuedAt = wire.TimeText(v.CreatedMillis)
	}
	if sent := &v.Sent; !v.Draft && !c.asBuyer {
		shown.Delivery = &shownInvoiceDelivery{
			cmp.Or(sent.State, "not_sent"), sent.Attempts, unlessZero(sent.Status), unlessZero(sent.Error), wire.TimeText(sent.TriedMillis), wire.TimeText(sent.NextMillis),
		}
	}
	return shown
}

// showSequel adds how a document relates to others, and whether it is paid.
func (c *Request) showSequel(shown *shownInvoice, v *invoicing.Invoice) {
	d, later := &v.Details, &v.Later
	shown.Held, shown.HeldFor, shown.Statement, shown.Replaces = v.HeldFor != "", v.HeldFor, d.Statement, d.Replaces
	shown.Corrects, shown.CorrectsNumber, shown.Reason, shown.CorrectedBy = d.Corrects.ID, d.Corrects.Number, d.Reason, later.CorrectedBy
	if later.Corrected != 0 {
		shown.Corrected = wire.MoneyText(later.Corrected, v.Currency)
	}
	if !v.Draft {
		shown.MailedTo = d.MailTo
	}
	if later.PaidDay != 0 {
		shown.PaidOn = showDay(later.PaidDay)
	}
	if !c.asBuyer {
		shown.Payment = v.PaymentOn(c.today())
	}
}

func showInvoiceLine(v *license.Invoice, l *license.InvoiceLine, printed *billing.DocumentLine) shownInvoiceLine {
	f := &l.Facts
	shown := shownInvoiceLine{
		Description: l.Description, Amount: wire.MoneyText(l.Amount, v.Currency), Quantity: l.Quantity, Kind: cmp.Or(f.Kind, "other"),
		LicenseID: printed.License, ProductID: f.ProductID, ProductName: f.Name, Start: printed.Period.Start.String(), End: printed.Period.End.String(),
	}
	if l.PerUnit {
		shown.UnitPrice = wire.MoneyText(l.UnitPrice, v.Currency)
	}
	if l.LicenseID != "" {
		shown.PurchaseOrder = cmp.Or(f.PurchaseOrder, v.Details.PurchaseOrder)
	}
	if f.ProductID != "" {
		shown.Seats, shown.Added, shown.Units = &f.Seats, f.Added, f.Units
	}
	if f.Before != 0 {
		shown.Before = wire.MoneyText(f.Before, v.Currency)
	}
	if printed.Kind == billing.LineOffset {
		shown.Kind = license.LineCorrection
	}
	if f.Unit != core.UnitUse {
		shown.Unit = f.Unit.NounOf(f.Units)
	}
	if printed.Kind == billing.LineShare {
		shown.Revenue, shown.Rate = wire.MoneyText(f.Revenue, v.Currency), json.Number(printed.Rate.Percent())
	}
	return shown
}

func showInvoiceSum(s *billing.InvoiceSum) shownInvoiceSum {
	return shownInvoiceSum{s.Currency, s.Count, wire.MoneyText(s.Net, s.Currency), wire.MoneyText(s.Tax, s.Currency), wire.MoneyText(s.Gross, s.Currency)}
}
