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
	Start         string         `json:"period_start"`
	End           string         `json:"period_end"`
	PurchaseOrder string         `json:"purchase_order,omitempty"`
	Unit          string         `json:"overage_unit,omitempty"`
	Revenue       json.Number    `json:"revenue,omitempty"`
	Rate          json.Number    `json:"rate,omitempty"`
}

type shownInvoiceTax struct {
	Category string      `json:"category"`
	Rate     json.Number `json:"rate"`
	Amount   json.Number `json:"amount"`
	Note     string      `json:"note"`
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

// taxCategories has the API's name of each.
var taxCategories = map[billing.TaxCategory]string{
	billing.TaxStandard: "standard", billing.TaxReverseCharge: "reverse_charge", billing.TaxOutsideScope: "outside_scope", billing.TaxExempt: "exempt",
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
		shown.Tax = &shownInvoiceTax{taxCategories[tax.Category], json.Number(tax.Rate.Percent()), wire.MoneyText(tax.Amount, v.Currency), tax.Reason}
	}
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
		shown.Seats = &f.Seats
	}
	if f.Unit != core.UnitUse {
		shown.Unit = f.Unit.Noun()
	}
	if printed.Kind == billing.LineShare {
		shown.Revenue, shown.Rate = wire.MoneyText(f.Revenue, v.Currency), json.Number(printed.Rate.Percent())
	}
	return shown
}

func showInvoiceSum(s *billing.InvoiceSum) shownInvoiceSum {
	return shownInvoiceSum{s.Currency, s.Count, wire.MoneyText(s.Net, s.Currency), wire.MoneyText(s.Tax, s.Currency), wire.MoneyText(s.Gross, s.Currency)}
}
