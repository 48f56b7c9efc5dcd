package tenant

import (
	"encoding/json"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func init() {
	grows(license.OpVoidInvoice, handle(license.OpVoidInvoice, (*Machine).applyVoidInvoice))
	handle(license.OpInvoiced, (*Machine).applyInvoiced)
	handleGroup(license.OpTick, (*Machine).applyTick)
	answer(license.QueryInvoices, (*question).invoices)
	answer(license.QueryInvoiced, (*question).invoiced)
}

// kindInvoice is the kind of an invoice's delivery.
const kindInvoice = "invoice.issued"

// Actions in audit records about invoices. User is the invoice's id, followed by a colon and
// the reason if it was voided.
const (
	actionInvoiceIssue = "invoice.issue"
	actionInvoiceVoid  = "invoice.void"
)

// book is the state of an account's invoicing.
type book struct {
	month    uint32
	endpoint *endpoint // nil before the first delivery
}

func (m *Machine) storeBook(t *tenant) {
	r := &bookRecord{Month: t.vendor.book.month}
	if e := t.vendor.book.endpoint; e != nil {
		r.Endpoint = e.endpointRecord
	}
	m.put(key4(prefixBook, t.number), r)
}

func (l *loader) book(key, value []byte) error {
	t, _, err := l.keyNumbers(key, 5)
	if err != nil {
		return err
	}
	var r bookRecord
	if err := decode(&r, value); err != nil {
		return err
	}
	t.vendor.book.month = r.Month
	if r.Endpoint.Endpoint.ID != "" {
		t.vendor.book.endpoint = &endpoint{endpointRecord: r.Endpoint}
	}
	return nil
}

// invoiceMonth extracts the month from an invoice's id, such as
// "inv-2025-11-8a51f0c94be2d0137f66" or "void-inv-2025-11-…".
func invoiceMonth(id string) (uint32, bool) {
	rest, ok := strings.CutPrefix(strings.TrimPrefix(id, "void-"), "inv-")
	if !ok || len(rest) < len("2025-11-x") || rest[7] != '-' || len(id) > core.MaxIDLength {
		return 0, false
	}
	return parseMonth(rest[:7])
}

func invoiceKey(t *tenant, month uint32, id string) []byte {
	return append(key44(nil, prefixInvoice, t.number, ^month), id...)
}

// invoice reads an invoice, or returns nil if there is none.
func invoice(store *fsm.Store, t *tenant, id string) (*license.Invoice, error) {
	month, ok := invoiceMonth(id)
	if !ok {
		return nil, nil
	}
	value, err := store.Get(invoiceKey(t, month, id))
	if err != nil || value == nil {
		return nil, err
	}
	inv := &license.Invoice{}
	return inv, decode(inv, value)
}

func (m *Machine) storeInvoice(t *tenant, inv *license.Invoice) {
	m.put(invoiceKey(t, inv.Month, inv.ID), inv)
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
	case !ok || month != v.Month || v.Revision < 1 || numbered != (v.Revision > 1) || numbered && revision != count(v.Revision).String():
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
	return base + "-r" + count(v.Revision-1).String()
}

// issuable makes the checks of a new invoice that don't depend on other invoices.
func (m *Machine) issuable(t *tenant, by *license.By, v *license.Invoice) (actor string, refusal *license.InvoiceResult) {
	_, actor, code := m.asker(t, by, core.ActManageBilling)
	_, isVendor := t.name.Vendor()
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
func (m *Machine) refuseUnlessVoided(t *tenant, v *license.Invoice) (refusal *license.InvoiceResult, err error) {
	id := invoiceBefore(v)
	if id == "" {
		return nil, nil
	}
	earlier, err := invoice(m.store, t, id)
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
		InvoiceID: v.ID, Number: v.Details.Number, Period: monthText(v.Month), CRMAccount: v.CRMAccount, TenantID: v.TenantID, CustomerName: v.CustomerName,
		Total: amount(v.Total, v.Currency), Currency: v.Currency,
	}
	if v.Voids != "" {
		d.Voids = &v.Voids
	}
	if v.VoidReason != "" {
		d.VoidReason = &v.VoidReason
	}
	return d
}

// issue numbers and stores a new invoice, sends it and records it in the audit log.
func (m *Machine) issue(t *tenant, v *license.Invoice, body []byte, action, actor string, by *license.By) error {
	if v.Details.Seller.Name != "" {
		if err := m.number(t, v); err != nil {
			return err
		}
	}
	v.CreatedMillis, v.Sent = m.state.clock, license.InvoiceDelivery{}
	m.sendInvoice(t, v, body)
	m.storeInvoice(t, v)
	about := v.ID
	if v.VoidReason != "" {
		about += ": " + v.VoidReason
	}
	m.entry = license.Audit{Action: action, Result: resultSuccess, User: about, Actor: actor, Address: by.Address}
	m.recordAudit(t)
	return nil
}

// sendInvoice adds an invoice to the outbox if the vendor has set up where invoices go.
func (m *Machine) sendInvoice(t *tenant, v *license.Invoice, body []byte) bool {
	if hook := &t.vendor.invoice; hook.URL == "" || hook.Token == "" || !json.Valid(body) {
		return false
	}
	e := t.vendor.book.endpoint
	if e == nil {
		e = &endpoint{endpointRecord: endpointRecord{Endpoint: license.Endpoint{ID: license.InvoiceEndpoint, CreatedMillis: m.state.clock}}}
		t.vendor.book.endpoint = e
	}
	e.Deliveries++
	m.enqueue(t, e, &license.Outgoing{
		TenantID: t.name, Kind: kindInvoice, AtMillis: m.state.clock, EndpointID: license.InvoiceEndpoint, Number: e.Deliveries,
		Payload: mustJSON(&license.InvoiceMessage{ID: v.ID, Body: body}),
	})
	v.Sent = license.InvoiceDelivery{State: core.DeliveryPending, NextMillis: m.state.clock}
	return true
}

// invoiceTried stores the outcome of a delivery attempt with the invoice.
func (m *Machine) invoiceTried(t *tenant, o *license.Outgoing) error {
	var about license.InvoiceMessage
	if err := json.Unmarshal(o.Payload, &about); err != nil {
		return nil //nolint:nilerr // not one of ours: nothing to keep
	}
	v, err := invoice(m.store, t, about.ID)
	if err != nil || v == nil {
		return err
	}
	v.Sent = license.InvoiceDelivery{
		State: o.State, Attempts: o.Attempts, Status: o.Status, Error: o.Error, TriedMillis: o.TriedMillis, NextMillis: o.NextMillis,
	}
	m.storeInvoice(t, v)
	return nil
}

// applyVoidInvoice voids an invoice.
func (m *Machine) applyVoidInvoice(t *tenant, p *license.VoidInvoice) (*license.InvoiceResult, error) {
	_, actor, code := m.asker(t, &p.By, core.ActManageBilling)
	if code != core.OK {
		return refusedInvoice(code, ""), nil
	}
	v, err := invoice(m.store, t, p.ID)
	if err != nil {
		return nil, err
	}
	mirror := &p.Mirror
	switch {
	case v == nil:
		return refusedInvoice(core.NotFound, core.WhyInvoiceMissing.Text()), nil
	case v.Void:
		return &license.InvoiceResult{Invoice: *v}, nil
	case v.Voids != "":
		return refusedInvoice(core.InvalidField, core.WhyCreditNote.In("id")), nil
	case invalidInvoice(mirror) != "" || mirror.ID != "void-"+v.ID || mirror.Voids != v.ID || mirror.Total != -v.Total ||
		mirror.Details.TaxMinor != -v.Details.TaxMinor || mirror.Month != v.Month:
		return refusedInvoice(core.InvalidField, core.WhyDoesNotCancel.In("mirror")), nil
	}
	if err := m.unbill(t, v); err != nil {
		return nil, err
	}
	v.Void, v.VoidedMillis, v.VoidReason = true, m.state.clock, mirror.VoidReason
	m.storeInvoice(t, v)
	if err := m.issue(t, mirror, p.Body, actionInvoiceVoid, actor, &p.By); err != nil {
		return nil, err
	}
	m.emit(t, core.EventInvoiceVoided, dataOf(mirror))
	return &license.InvoiceResult{Invoice: *v, Fresh: true}, nil
}

// applyInvoiced records that all invoices of a month have been issued.
func (m *Machine) applyInvoiced(t *tenant, p *license.Invoiced) (*license.Ack, error) {
	if b := &t.vendor.book; p.Month > b.month && p.Month < m.state.now[grainMonth].number {
		b.month = p.Month
		m.storeBook(t)
	}
	return m.acked(core.OK, ""), nil
}

func (m *Machine) applyTick(*license.Tick) (*license.Ack, error) {
	return m.acked(core.OK, ""), nil
}

// invoices answers QueryInvoices.
func (q *question) invoices(ask *license.ListInvoices) (*license.InvoicePage, error) {
	page := &license.InvoicePage{}
	after, ok := uint32(0), true
	if ask.Cursor != "" {
		after, ok = invoiceMonth(ask.Cursor)
	}
	if !ok {
		return &license.InvoicePage{Code: core.InvalidField}, nil
	}
	var scan *fsm.Scan
	code, err := q.read(func(v view) (err error) {
		if ask.ID != "" {
			one, err := invoice(v.store, v.tenant, ask.ID)
			if one != nil {
				page.Items = []license.Invoice{*one}
			} else if err == nil {
				page.Code = core.NotFound
			}
			return err
		}
		number := v.tenant.number
		lo, hi := key4(prefixInvoice, number), successor(key4(prefixInvoice, number))
		if ask.Month != 0 {
			lo = key44(nil, prefixInvoice, number, ^ask.Month)
			hi = successor(lo)
		}
		if ask.Cursor != "" {
			lo = append(invoiceKey(v.tenant, after, ask.Cursor), 0)
		}
		scan, err = v.store.Scan(lo, hi)
		return err
	})
	if err != nil || code != core.OK {
		return &license.InvoicePage{Code: code}, err
	}
	if scan == nil {
		return page, nil
	}
	for size := pageSize(ask.Limit); scan.Next(); {
		if len(page.Items) == size {
			page.Next = page.Items[size-1].ID
			break
		}
		var v license.Invoice
		if err = decode(&v, scan.Value()); err != nil {
			break
		}
		page.Items = append(page.Items, v)
	}
	if closeErr := scan.Close(); err == nil {
		err = closeErr
	}
	return page, err
}

// invoiced answers QueryInvoiced.
func (q *question) invoiced(*license.GetInvoiced) (*license.InvoicedResult, error) {
	result := &license.InvoicedResult{}
	code, err := q.read(func(v view) error {
		result.Month = v.tenant.vendor.book.month
		return nil
	})
	result.Code = code
	return result, err
}
