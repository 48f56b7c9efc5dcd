package api

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"unicode/utf8"

	"github.com/cloudlicenses/cloudlicenses/api/body"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/billing/invoicing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// The handlers of a seller's invoices: a vendor's, or on the admin address the platform's.

// sellerRoute is a route below /api/v1/billing on the vendors' host, and below /v1/billing on the admin address.
type sellerRoute struct {
	method, path, name string
	handle             invoiceHandler
}

func sellerRoutes() []sellerRoute {
	return []sellerRoute{
		{"GET", "/invoices", "invoices", (*invoiceCall).issued},
		{"GET", "/invoices/sums", "invoice_sums", (*invoiceCall).sums},
		{"GET", "/invoices/{id}", "invoice", asJSON((*invoiceCall).invoice)},
		{"GET", "/invoices/{id}/document", "invoice_document", asDocument((*invoiceCall).invoice)},
		{"POST", "/invoices/{id}/void", "invoice_void", (*invoiceCall).void},
		{"POST", "/invoices/run", "invoice_run", (*invoiceCall).run},
		{"GET", "/drafts", "drafts", (*invoiceCall).drafts},
		{"GET", "/drafts/{id}", "draft", asJSON((*invoiceCall).draft)},
		{"GET", "/drafts/{id}/document", "draft_document", asDocument((*invoiceCall).draft)},
		{"PUT", "/drafts/{id}/corrections", "draft_correct", (*invoiceCall).correct},
		{"POST", "/drafts/{id}/issue", "draft_issue", (*invoiceCall).issue},
		{"GET", "/settings", "invoice_settings", (*invoiceCall).settings},
		{"PUT", "/settings", "invoice_settings_update", (*invoiceCall).setSettings},
		{"GET", "/buyer", "buyer", (*invoiceCall).buyer},
		{"PUT", "/buyer", "buyer_update", (*invoiceCall).setBuyer},
	}
}

// invoiceRoutes returns the routes for a vendor's invoices, and for those that tenants and vendors receive.
func invoiceRoutes() (routes []route) {
	add := func(on audience, method, path, name string, handle invoiceHandler) {
		action := core.ActManageBilling
		if method == http.MethodGet {
			action = core.ActViewCosts
		}
		routes = append(routes, route{method: method, path: "/api/v1" + path, name: name, on: on, action: action, handle: handle.serve})
	}
	for _, r := range sellerRoutes() {
		add(onVendors, r.method, "/billing"+r.path, r.name, r.handle)
	}
	for _, on := range []audience{forUsers, onVendors} {
		add(on, "GET", "/invoices", "received_invoices", (*invoiceCall).received)
		add(on, "GET", "/invoices/{id}", "received_invoice", asJSON((*invoiceCall).receivedInvoice))
		add(on, "GET", "/invoices/{id}/document", "received_document", asDocument((*invoiceCall).receivedInvoice))
	}
	add(forUsers, "GET", "/billing-details", "billing_details", (*invoiceCall).ownEntry)
	add(forUsers, "PUT", "/billing-details", "billing_details_update", (*invoiceCall).setOwnEntry)
	return routes
}

// period reads ?period=YYYY-MM; 0 if there is none.
func (c *invoiceCall) period() (billing.Month, error) {
	text, given := c.query("period")
	if !given {
		return 0, nil
	}
	month, err := billing.ParseMonth(text)
	if err != nil {
		return 0, badParameter("period", "must be a month such as 2025-11")
	}
	return month, nil
}

// customer reads ?customer=; "" if there is none.
func (c *invoiceCall) customer() (string, error) {
	customer, _ := c.query("customer")
	if _, isVendor := core.TenantID(customer).Vendor(); customer != "" && !isVendor && core.ValidateCRMAccount(customer) != nil {
		return "", badParameter("customer", core.ErrCRMAccount.Error())
	}
	return customer, nil
}

// filter reads the parameters of a list.
func (c *invoiceCall) filter() (f invoicing.Filter, err error) {
	f.Cursor, f.Limit = c.list.cursor, c.list.limit
	if f.Month, err = c.period(); err == nil {
		f.Customer, err = c.customer()
	}
	return f, err
}

// issued handles GET /billing/invoices, newest month first.
func (c *invoiceCall) issued(ctx context.Context) (any, error) {
	f, err := c.filter()
	if err != nil {
		return nil, err
	}
	var page invoicing.Page
	page, c.fresh, err = invoicing.Issued(ctx, c.shard, c.seller, f, c.list.read)
	return newPage(page.Items, page.Next, c.show), err
}

// sums handles GET /billing/invoices/sums.
func (c *invoiceCall) sums(ctx context.Context) (any, error) {
	f, err := c.filter()
	if err != nil {
		return nil, err
	}
	var sums []billing.InvoiceSum
	sums, c.fresh, err = invoicing.Sums(ctx, c.shard, c.seller, f, c.list.read)
	return allItems(sums, showInvoiceSum), err
}

// invoice reads the invoice of GET /billing/invoices/{id}.
func (c *invoiceCall) invoice(ctx context.Context) (v invoicing.Invoice, err error) {
	v, c.fresh, err = invoicing.ReadInvoice(ctx, c.shard, c.seller, c.id, c.list.read)
	return v, err
}

// received handles GET /api/v1/invoices.
func (c *invoiceCall) received(ctx context.Context) (any, error) {
	f, err := c.filter()
	if err != nil {
		return nil, err
	}
	var page invoicing.Page
	page, c.fresh, err = invoicing.Received(ctx, c.shard, c.account, f, c.list.read)
	c.asBuyer = true
	return newPage(page.Items, page.Next, c.show), err
}

// receivedInvoice reads the invoice of GET /api/v1/invoices/{id}.
func (c *invoiceCall) receivedInvoice(ctx context.Context) (v invoicing.Invoice, err error) {
	v, c.fresh, err = invoicing.ReadReceived(ctx, c.shard, c.account, c.id, c.list.read)
	c.asBuyer = true
	return v, err
}

// void handles POST /billing/invoices/{id}/void.
func (c *invoiceCall) void(ctx context.Context) (any, error) {
	var in struct {
		Reason string `json:"reason"`
	}
	if len(c.body) > 0 {
		if err := c.decode(&in); err != nil {
			return nil, err
		}
	}
	if utf8.RuneCountInString(in.Reason) > core.MaxVoidReason {
		return nil, invalid("/reason", "has at most 200 characters: it is printed on the credit note")
	}
	void, mirror, written, err := invoicing.VoidInvoice(ctx, c.shard, c.seller, c.id, c.by, in.Reason)
	if c.written = written; err != nil {
		return nil, err
	}
	return struct {
		Invoice    shownInvoice `json:"invoice"`
		CreditNote shownInvoice `json:"credit_note"`
	}{c.show(&void), c.show(&mirror)}, nil
}

// run handles POST /billing/invoices/run?period=YYYY-MM.
func (c *invoiceCall) run(ctx context.Context) (any, error) {
	month, err := c.period()
	if err != nil {
		return nil, err
	}
	if month == 0 {
		return nil, badParameter("period", "is missing: name a month that is over, such as 2025-11")
	}
	run, err := invoicing.RunInvoices(ctx, c.shard, c.seller, month, c.by, true)
	if err != nil {
		return nil, err
	}
	return c.showRun(ctx, &run)
}

func (c *invoiceCall) showRun(ctx context.Context, run *invoicing.InvoiceRun) (any, error) {
	c.written = run.Written
	issued, err := run.Named(ctx, c.shard, c.seller)
	return struct {
		Period string         `json:"period"`
		Known  int            `json:"known"`
		Issued []shownInvoice `json:"issued"`
	}{run.Month.String(), run.Known, allItems(issued, c.show).Items}, err
}

// invoiceReader reads the invoice that a path names.
type invoiceReader func(*invoiceCall, context.Context) (invoicing.Invoice, error)

// asJSON returns the handler that replies with an invoice.
func asJSON(read invoiceReader) invoiceHandler {
	return func(c *invoiceCall, ctx context.Context) (any, error) {
		v, err := read(c, ctx)
		if err != nil {
			return nil, err
		}
		return c.show(&v), nil
	}
}

// asDocument returns the handler that replies with an invoice as a file.
func asDocument(read invoiceReader) invoiceHandler {
	return func(c *invoiceCall, ctx context.Context) (any, error) {
		format, _ := c.query("format")
		if format != "" && format != "pdf" && format != "xrechnung" {
			return nil, badParameter("format", "must be pdf or xrechnung")
		}
		language, _ := c.query("language")
		if !validInvoiceLanguage(language) {
			return nil, badParameter("language", wrongInvoiceLanguage)
		}
		v, err := read(c, ctx)
		if err != nil {
			return nil, err
		}
		doc := v.Document(language)
		file, write := &attachment{name: doc.FileName("pdf"), contentType: "application/pdf"}, doc.WritePDF
		if format == "xrechnung" {
			file, write = &attachment{name: doc.FileName("xml"), contentType: "application/xml"}, doc.WriteXRechnung
		}
		if err = write(&file.content); errors.Is(err, billing.ErrNoEInvoice) {
			return nil, noEInvoice(doc)
		}
		return file, err
	}
}

// attachment is a reply that browsers save.
type attachment struct {
	name, contentType string
	content           bytes.Buffer
}

func (a *attachment) setHeaders(set func(name, value string)) {
	set("Content-Type", a.contentType)
	set("Content-Disposition", fmt.Sprintf("attachment; filename=%q", a.name))
	set("Cache-Control", "no-store")
}

func noEInvoice(doc *billing.Document) *problem {
	detail := "must be pdf for a draft"
	if !doc.Draft {
		var gaps []string
		for _, gap := range doc.Gaps() {
			gaps = append(gaps, string(gap))
		}
		detail = "must be pdf, since the invoice lacks: " + strings.Join(gaps, ", ")
	}
	return &problem{code: core.InvalidField, detail: billing.ErrNoEInvoice.Error(), invalid: []body.FieldError{{Parameter: "format", Detail: detail}}}
}
