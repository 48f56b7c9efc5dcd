package invoices

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"unicode/utf8"

	"github.com/cloudlicenses/cloudlicenses/api/body"
	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/billing/invoicing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// The handlers of a seller's invoices: a vendor's, or on the admin address the platform's.

// SellerRoute is a route below /api/v1/billing on the vendors' host, and below /v1/billing on the admin address.
type SellerRoute struct {
	Method, Path, Name string
	Handle             invoiceHandler
}

// SellerRoutes returns the routes that a vendor has under /api/v1/billing, and the operators under /v1/billing.
func SellerRoutes() []SellerRoute {
	return []SellerRoute{
		{"GET", "/invoices", "invoices", (*Request).issued},
		{"GET", "/invoices/sums", "invoice_sums", (*Request).sums},
		{"GET", "/invoices/{id}", "invoice", asJSON((*Request).invoice)},
		{"GET", "/invoices/{id}/document", "invoice_document", asDocument((*Request).invoice)},
		{"POST", "/invoices/{id}/void", "invoice_void", (*Request).void},
		{"POST", "/invoices/{id}/credit", "invoice_credit", (*Request).credit},
		{"PUT", "/invoices/{id}/payment", "invoice_payment", (*Request).payment},
		{"POST", "/invoices/run", "invoice_run", (*Request).run},
		{"GET", "/journal", "journal", (*Request).journal},
		{"POST", "/resume", "invoicing_resume", (*Request).resume},
		{"GET", "/drafts", "drafts", (*Request).drafts},
		{"GET", "/drafts/{id}", "draft", asJSON((*Request).draft)},
		{"GET", "/drafts/{id}/document", "draft_document", asDocument((*Request).draft)},
		{"PUT", "/drafts/{id}/corrections", "draft_correct", (*Request).correct},
		{"POST", "/drafts/{id}/issue", "draft_issue", (*Request).issue},
		{"POST", "/drafts/{id}/dismiss", "draft_dismiss", (*Request).dismiss},
		{"POST", "/drafts/issue", "drafts_issue", forAll(invoicing.IssueWaiting)},
		{"POST", "/drafts/dismiss", "drafts_dismiss", forAll(invoicing.DismissWaiting)},
		{"GET", "/settings", "invoice_settings", (*Request).settings},
		{"PUT", "/settings", "invoice_settings_update", (*Request).setSettings},
		{"GET", "/buyer", "buyer", (*Request).buyer},
		{"PUT", "/buyer", "buyer_update", (*Request).setBuyer},
	}
}

// invoiceRoutes returns the routes for a vendor's invoices, and for those that tenants and vendors receive.
func invoiceRoutes() (routes []edge.Route) {
	add := func(on edge.Audience, method, path, name string, handle invoiceHandler) {
		action := core.ActManageBilling
		if method == http.MethodGet {
			action = core.ActViewCosts
		}
		routes = append(routes, edge.Route{Method: method, Path: "/api/v1" + path, Name: name, On: on, Action: action, Handle: handle.serve})
	}
	for _, r := range SellerRoutes() {
		add(edge.OnVendors, r.Method, "/billing"+r.Path, r.Name, r.Handle)
	}
	for _, on := range []edge.Audience{edge.ForUsers, edge.OnVendors} {
		add(on, "GET", "/invoices", "received_invoices", (*Request).received)
		add(on, "GET", "/invoices/{id}", "received_invoice", asJSON((*Request).receivedInvoice))
		add(on, "GET", "/invoices/{id}/document", "received_document", asDocument((*Request).receivedInvoice))
	}
	add(edge.ForUsers, "GET", "/billing-details", "billing_details", (*Request).ownEntry)
	add(edge.ForUsers, "PUT", "/billing-details", "billing_details_update", (*Request).setOwnEntry)
	return routes
}

// period reads ?period=YYYY-MM; 0 if there is none.
func (c *Request) period() (billing.Month, error) {
	text, given := c.Query("period")
	if !given {
		return 0, nil
	}
	month, err := billing.ParseMonth(text)
	if err != nil {
		return 0, problem.BadParameter("period", "must be a month such as 2025-11")
	}
	return month, nil
}

// customer reads ?customer=; "" if there is none.
func (c *Request) customer() (string, error) {
	customer, _ := c.Query("customer")
	if _, isVendor := core.TenantID(customer).Vendor(); customer != "" && !isVendor && core.ValidateCRMAccount(customer) != nil {
		return "", problem.BadParameter("customer", core.ErrCRMAccount.Error())
	}
	return customer, nil
}

// filter reads the parameters of a list.
func (c *Request) filter() (f invoicing.Filter, err error) {
	f.Cursor, f.Limit = c.List.Cursor, c.List.Limit
	state, given := c.Query("payment_state")
	if f.Payment = invoicing.Payment(state); given && f.Payment != invoicing.PaymentOpen && f.Payment != invoicing.PaymentOverdue && f.Payment != invoicing.PaymentPaid {
		return f, problem.BadParameter("payment_state", "must be open, overdue or paid")
	}
	if f.Month, err = c.period(); err == nil {
		f.Customer, err = c.customer()
	}
	return f, err
}

// issued handles GET /billing/invoices, newest month first.
func (c *Request) issued(ctx context.Context) (any, error) {
	f, err := c.filter()
	if err != nil {
		return nil, err
	}
	var page invoicing.Page
	page, c.Fresh, err = invoicing.Issued(ctx, c.Shard, c.Seller, f, c.List.Read)
	return wire.NewPage(page.Items, page.Next, c.show), err
}

// sums handles GET /billing/invoices/sums.
func (c *Request) sums(ctx context.Context) (any, error) {
	f, err := c.filter()
	if err != nil {
		return nil, err
	}
	var sums []billing.InvoiceSum
	sums, c.Fresh, err = invoicing.Sums(ctx, c.Shard, c.Seller, f, c.List.Read)
	return allItems(sums, showInvoiceSum), err
}

// invoice reads the invoice of GET /billing/invoices/{id}.
func (c *Request) invoice(ctx context.Context) (v invoicing.Invoice, err error) {
	v, c.Fresh, err = invoicing.ReadInvoice(ctx, c.Shard, c.Seller, c.ID, c.List.Read)
	return v, err
}

// received handles GET /api/v1/invoices.
func (c *Request) received(ctx context.Context) (any, error) {
	f, err := c.filter()
	if err != nil {
		return nil, err
	}
	var page invoicing.Page
	page, c.Fresh, err = invoicing.Received(ctx, c.Shard, c.account, f, c.List.Read)
	c.asBuyer = true
	return wire.NewPage(page.Items, page.Next, c.show), err
}

// receivedInvoice reads the invoice of GET /api/v1/invoices/{id}.
func (c *Request) receivedInvoice(ctx context.Context) (v invoicing.Invoice, err error) {
	v, c.Fresh, err = invoicing.ReadReceived(ctx, c.Shard, c.account, c.ID, c.List.Read)
	c.asBuyer = true
	return v, err
}

// void handles POST /billing/invoices/{id}/void.
func (c *Request) void(ctx context.Context) (any, error) {
	var in struct {
		Reason string `json:"reason"`
	}
	if len(c.Body) > 0 {
		if err := c.decode(&in); err != nil {
			return nil, err
		}
	}
	if err := checkReason(in.Reason); err != nil {
		return nil, err
	}
	void, mirror, written, err := invoicing.VoidInvoice(ctx, c.Shard, c.Seller, c.ID, c.By, in.Reason)
	if c.Written = written; err != nil {
		return nil, err
	}
	return struct {
		Invoice    shownInvoice `json:"invoice"`
		CreditNote shownInvoice `json:"credit_note"`
	}{c.show(&void), c.show(&mirror)}, nil
}

func checkReason(reason string) error {
	if utf8.RuneCountInString(reason) > core.MaxVoidReason {
		return problem.InvalidMember("/reason", "has at most 200 characters: it is printed on the credit note")
	}
	return nil
}

// run handles POST /billing/invoices/run?period=YYYY-MM.
func (c *Request) run(ctx context.Context) (any, error) {
	month, err := c.period()
	if err != nil {
		return nil, err
	}
	if month == 0 {
		return nil, problem.BadParameter("period", "is missing: name a month that is over, such as 2025-11")
	}
	var run invoicing.InvoiceRun
	switch held, given := c.Query("including_held"); {
	case !given || held == "true":
		run, err = invoicing.RunInvoices(ctx, c.Shard, c.Seller, month, c.By, true)
	case held == "false":
		run, err = invoicing.RunComplete(ctx, c.Shard, c.Seller, month, c.By)
	default:
		err = problem.BadParameter("including_held", "must be true or false")
	}
	if err != nil {
		return nil, err
	}
	return c.showRun(ctx, &run)
}

func (c *Request) showRun(ctx context.Context, run *invoicing.InvoiceRun) (any, error) {
	c.Written = run.Written
	issued, err := run.Named(ctx, c.Shard, c.Seller)
	return struct {
		Period string         `json:"period"`
		Known  int            `json:"known"`
		Issued []shownInvoice `json:"issued"`
		Held   int64          `json:"held,omitempty"`
	}{run.Month.String(), run.Known, allItems(issued, c.show).Items, run.Held}, err
}

// invoiceReader reads the invoice that a path names.
type invoiceReader func(*Request, context.Context) (invoicing.Invoice, error)

// asJSON returns the handler that replies with an invoice.
func asJSON(read invoiceReader) invoiceHandler {
	return func(c *Request, ctx context.Context) (any, error) {
		v, err := read(c, ctx)
		if err != nil {
			return nil, err
		}
		return c.show(&v), nil
	}
}

// asDocument returns the handler that replies with an invoice as a file.
func asDocument(read invoiceReader) invoiceHandler {
	return func(c *Request, ctx context.Context) (any, error) {
		format, _ := c.Query("format")
		if format != "" && format != "pdf" && format != "xrechnung" {
			return nil, problem.BadParameter("format", "must be pdf or xrechnung")
		}
		language, _ := c.Query("language")
		if !validInvoiceLanguage(language) {
			return nil, problem.BadParameter("language", wrongInvoiceLanguage)
		}
		v, err := read(c, ctx)
		if err != nil {
			return nil, err
		}
		doc := v.Document(language)
		file, write := &Attachment{name: doc.FileName("pdf"), contentType: "application/pdf"}, doc.WritePDF
		if format == "xrechnung" {
			file, write = &Attachment{name: doc.FileName("xml"), contentType: "application/xml"}, doc.WriteXRechnung
		}
		if err = write(&file.Content); errors.Is(err, billing.ErrNoEInvoice) {
			return nil, noEInvoice(doc)
		}
		return file, err
	}
}

// Attachment is a reply that browsers save.
type Attachment struct {
	name, contentType string
	Content           bytes.Buffer
	Stream            func(io.Writer) error // if set, it writes the content
}

// SetHeaders sets the headers with which the file is sent.
func (a *Attachment) SetHeaders(set func(name, value string)) {
	set("Content-Type", a.contentType)
	set("Content-Disposition", fmt.Sprintf("attachment; filename=%q", a.name))
	set("Cache-Control", "no-store")
}

func noEInvoice(doc *billing.Document) *problem.Problem {
	detail := "must be pdf for a draft"
	if doc.Statement {
		detail = "must be pdf for a statement"
	} else if !doc.Draft {
		var gaps []string
		for _, gap := range doc.Gaps() {
			gaps = append(gaps, string(gap))
		}
		detail = "must be pdf, since the invoice lacks: " + strings.Join(gaps, ", ")
	}
	return &problem.Problem{Code: core.InvalidField, Detail: billing.ErrNoEInvoice.Error(), Invalid: []body.FieldError{{Parameter: "format", Detail: detail}}}
}
