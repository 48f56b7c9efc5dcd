package invoices

import (
	"encoding/json"
	"strconv"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/audit"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func init() {
	txn.Handle(&Part, license.OpVoidInvoice, (*Txn).applyVoidInvoice)
	txn.Answer(&Part, license.QueryInvoices, queryInvoices)
}

// Actions in audit records about invoices. User is the invoice's id, followed by a colon and
// the reason if it was voided.
const (
	actionInvoiceIssue   = "invoice.issue"
	actionInvoiceVoid    = "invoice.void"
	actionInvoiceDismiss = "invoice.dismiss"
)

// invoiceMonth extracts the month from an invoice's id, such as
// "inv-2025-11-8a51f0c94be2d0137f66" or "void-inv-2025-11-…".
func invoiceMonth(id string) (uint32, bool) {
	rest, ok := strings.CutPrefix(strings.TrimPrefix(id, "void-"), "inv-")
	if !ok || len(rest) < len("2025-11-x") || rest[7] != '-' || len(id) > core.MaxIDLength {
		return 0, false
	}
	return calendar.ParseMonth(rest[:7])
}

func invoiceKey(account uint32, month uint32, id string) []byte {
	return append(layout.Key44(nil, layout.PrefixInvoice, account, ^month), id...)
}

// invoice reads an invoice, or returns nil if there is none.
func invoice(t txn.View, id string) (*license.Invoice, error) {
	month, ok := invoiceMonth(id)
	if !ok {
		return nil, nil
	}
	value, err := t.Store.Get(invoiceKey(t.Number, month, id))
	if err != nil || value == nil {
		return nil, err
	}
	inv := &license.Invoice{}
	return inv, txn.Decode(inv, value)
}

func (t *Txn) storeInvoice(inv *license.Invoice) {
	t.Put(invoiceKey(t.Number, inv.Month, inv.ID), inv)
	if t.Format() >= 3 {
		t.Book.ledger.Changes++
		t.StoreBook()
	}
}

func refusedInvoice(code core.Code, detail string) *license.InvoiceResult {
	return &license.InvoiceResult{Code: code, Detail: detail}
}

// invalidInvoice returns the Reason why a new invoice is not valid, or "".
func invalidInvoice(v *license.Invoice) string {
	month, ok := invoiceMonth(v.ID)
	_, revision, numbered := strings.Cut(v.ID, "-r")
	total := int64(0)
	for i := range v.Lines {
		total += v.Lines[i].Amount
	}
	switch {
	case !ok || month != v.Month || v.Revision < 1 || numbered != (v.Revision > 1) || numbered && revision != strconv.FormatInt(v.Revision, 10):
		return core.WhyNotOfItsMonth.In("id")
	case total != v.Total || len(v.Lines) == 0:
		return core.WhyNotOfItsLines.In("total")
	case (v.CRMAccount == "") == (v.TenantID == ""):
		return core.WhyInvoiceCustomer.In("customer")
	}
	return ""
}

// invoiceBefore returns the id of the previous revision of an invoice, or "" for the first
// one.
func invoiceBefore(v *license.Invoice) string {
	base, _, _ := strings.Cut(v.ID, "-r")
	switch v.Revision {
	case 1:
		return ""
	case 2:
		return base
	}
	return base + "-r" + strconv.FormatInt(v.Revision-1, 10)
}

// issuable makes the checks of a new invoice that don't depend on other invoices.
func (t *Txn) issuable(by *license.By, v *license.Invoice) (actor string, refusal *license.InvoiceResult) {
	actor, code := t.Authorize(by, core.ActManageBilling)
	_, isVendor := t.Name.Vendor()
	detail := invalidInvoice(v)
	switch {
	case code != core.OK:
		return "", refusedInvoice(code, "")
	case !isVendor:
		return "", refusedInvoice(core.InvalidField, core.WhyVendorsOnly.Text())
	case detail != "":
		return "", refusedInvoice(core.InvalidField, detail)
	}
	return actor, nil
}

// refuseUnlessVoided refuses a revision if the previous one is not void.
func (t *Txn) refuseUnlessVoided(v *license.Invoice) (refusal *license.InvoiceResult, err error) {
	id := invoiceBefore(v)
	if id == "" {
		return nil, nil
	}
	earlier, err := invoice(t.View, id)
	if err == nil && (earlier == nil || !earlier.Void) {
		refusal = refusedInvoice(core.InvalidField, core.WhyEarlierNotVoid.In("revision"))
	}
	return refusal, err
}

// invoiceData is the payload of events about invoices. For a voided invoice it describes the
// credit note that cancels it.
type invoiceData struct {
	InvoiceID    string        `json:"invoice_id"`
	Number       string        `json:"number,omitempty"`
	Voids        *string       `json:"voids"` // the invoice it cancels
	Corrects     string        `json:"corrects,omitempty"`
	VoidReason   *string       `json:"void_reason"`
	Period       string        `json:"period"`
	CRMAccount   string        `json:"crm_account_id"`
	TenantID     core.TenantID `json:"tenant_id"`
	CustomerName string        `json:"customer_name"`
	Total        json.Number   `json:"total"`
	Currency     core.Currency `json:"currency"`
}

func dataOf(v *license.Invoice) *invoiceData {
	d := &invoiceData{
		InvoiceID: v.ID, Number: v.Details.Number, Period: calendar.FormatMonth(v.Month), CRMAccount: v.CRMAccount, TenantID: v.TenantID, CustomerName: v.CustomerName,
		Total: txn.Amount(v.Total, v.Currency), Currency: v.Currency, Corrects: v.Details.Corrects.ID,
	}
	if v.Voids != "" {
		d.Voids = &v.Voids
	}
	if v.VoidReason != "" {
		d.VoidReason = &v.VoidReason
	}
	return d
}

// issue numbers and stores a new invoice, sends it unless body is empty, and records it in the audit log.
func (t *Txn) issue(v *license.Invoice, body []byte, action, actor string, by *license.By) error {
	if v.Details.Seller.Name != "" && !v.Details.Statement {
		if err := t.assignNumber(v); err != nil {
			return err
		}
	}
	v.CreatedMillis, v.Sent = t.Now, license.InvoiceDelivery{}
	t.sendInvoice(v, body)
	t.storeInvoice(v)
	t.noteIssued(v)
	about := v.ID
	if v.VoidReason != "" {
		about += ": " + v.VoidReason
	}
	t.Audit(&license.Audit{Action: action, Result: audit.Success, User: about, Actor: actor, Address: by.Address})
	return t.mailInvoice(v)
}

// sendInvoice adds an invoice to the outbox if the vendor has set up where invoices go.
func (t *Txn) sendInvoice(v *license.Invoice, body []byte) bool {
	if hook := &t.Book.hook; hook.URL == "" || hook.Token == "" || !json.Valid(body) || v.Total == 0 {
		return false
	}
	if t.Format() >= 3 {
		body = withDetails(body, v)
	}
	t.Delivery.SendInvoice(&license.InvoiceMessage{ID: v.ID, Body: body})
	v.Sent = license.InvoiceDelivery{State: core.DeliveryPending, NextMillis: t.Now}
	return true
}

// Tried stores the outcome of a delivery attempt with the invoice.
func (t *Txn) Tried(o *license.Outgoing) error {
	var about license.InvoiceMessage
	if err := json.Unmarshal(o.Payload, &about); err != nil {
		return nil //nolint:nilerr // not one of ours: nothing to keep
	}
	v, err := invoice(t.View, about.ID)
	if err != nil || v == nil {
		return err
	}
	v.Sent = license.InvoiceDelivery{
		State: o.State, Attempts: o.Attempts, Status: o.Status, Error: o.Error, TriedMillis: o.TriedMillis, NextMillis: o.NextMillis,
	}
	t.storeInvoice(v)
	return nil
}

// applyVoidInvoice voids an invoice.
func (t *Txn) applyVoidInvoice(p *license.VoidInvoice) (*license.InvoiceResult, error) {
	actor, code := t.Authorize(&p.By, core.ActManageBilling)
	if code != core.OK {
		return refusedInvoice(code, ""), nil
	}
	v, err := invoice(t.View, p.ID)
	if err != nil {
		return nil, err
	}
	mirror := &p.Mirror
	switch {
	case v == nil:
		return refusedInvoice(core.NotFound, core.WhyInvoiceMissing.Text()), nil
	case v.Void:
		return &license.InvoiceResult{Invoice: *v}, nil
	case v.Dismissed():
		v.Void, v.VoidedMillis, v.Later.Along = true, t.Now, p.Along
		t.storeInvoice(v)
		return &license.InvoiceResult{Invoice: *v, Fresh: true}, t.unbill(v)
	case v.Voids != "":
		return refusedInvoice(core.InvalidField, core.WhyCreditNote.In("id")), nil
	case invalidInvoice(mirror) != "" || mirror.ID != "void-"+v.ID || mirror.Voids != v.ID || mirror.Total != -v.Total ||
		mirror.Details.TaxMinor != -v.Details.TaxMinor || mirror.Month != v.Month:
		return refusedInvoice(core.InvalidField, core.WhyDoesNotCancel.In("mirror")), nil
	}
	if refusal, err := t.uncorrect(v); refusal != nil || err != nil {
		return refusal, err
	}
	if err := t.unbill(v); err != nil {
		return nil, err
	}
	v.Void, v.VoidedMillis, v.VoidReason, v.Later.Along = true, t.Now, mirror.VoidReason, p.Along
	if t.Format() >= 3 && v.Sent.State == "" { // the billing system gets both or neither
		p.Body = nil
	}
	if t.Format() >= 3 && awaitsReplacement(v) {
		t.Book.ledger.Month(v.Month).Void++
		t.StoreBook()
	}
	t.storeInvoice(v)
	if err := t.issue(mirror, p.Body, actionInvoiceVoid, actor, &p.By); err != nil {
		return nil, err
	}
	t.Emit(core.EventInvoiceVoided, dataOf(mirror), 0)
	return &license.InvoiceResult{Invoice: *v, Fresh: true}, nil
}

// queryInvoices answers QueryInvoices.
func queryInvoices(read txn.Reader[View], ask *license.ListInvoices) (*license.InvoicePage, error) {
	page := &license.InvoicePage{}
	after, ok := uint32(0), true
	if ask.Cursor != "" {
		after, ok = invoiceMonth(ask.Cursor)
	}
	if !ok {
		return &license.InvoicePage{Code: core.InvalidField}, nil
	}
	var scan *fsm.Scan
	code, err := read(func(v View) (err error) {
		if ask.ID != "" {
			one, err := invoice(v.View, ask.ID)
			if one != nil {
				page.Items = []license.Invoice{*one}
			} else if err == nil {
				page.Code = core.NotFound
			}
			return err
		}
		number := v.Number
		lo, hi := layout.Key4(layout.PrefixInvoice, number), layout.Successor(layout.Key4(layout.PrefixInvoice, number))
		if ask.Month != 0 {
			lo = layout.Key44(nil, layout.PrefixInvoice, number, ^ask.Month)
			hi = layout.Successor(lo)
		}
		if ask.Cursor != "" {
			lo = append(invoiceKey(v.Number, after, ask.Cursor), 0)
		}
		scan, err = v.Store.Scan(lo, hi)
		return err
	})
	if err != nil || code != core.OK {
		return &license.InvoicePage{Code: code}, err
	}
	if scan == nil {
		return page, nil
	}
	for size := txn.PageSize(ask.Limit); scan.Next(); {
		if len(page.Items) == size {
			page.Next = page.Items[size-1].ID
			break
		}
		var v license.Invoice
		if err = txn.Decode(&v, scan.Value()); err != nil {
			break
		}
		page.Items = append(page.Items, v)
	}
	if closeErr := scan.Close(); err == nil {
		err = closeErr
	}
	return page, err
}
