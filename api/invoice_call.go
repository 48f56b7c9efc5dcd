package api

import (
	"context"
	"errors"
	"net/http"
	"strings"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing/invoicing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// invoiceCall is a request about invoices, whichever address it came to: vendors and operators have the
// same handlers.
type invoiceCall struct {
	shard   *shard.Shard
	seller  core.VendorID // empty on a tenant's host
	account core.TenantID // of the caller; empty on the admin address
	by      license.By
	id      string // the path's
	query   func(name string) (value string, given bool)
	list    listOptions
	body    []byte

	asBuyer bool // the reply leaves out what only the seller may see
	fresh   shard.Freshness
	written shard.Written
}

// invoiceHandler returns an *attachment, or what is sent as JSON. Its error may be a *problem.
type invoiceHandler func(*invoiceCall, context.Context) (any, error)

func (c *invoiceCall) decode(v any) error {
	if p := strictly(c.body, v); p != nil {
		return p
	}
	return nil
}

// err returns the problem of a body with these errors, or nil.
func (w fieldErrors) err() error {
	if len(w) == 0 {
		return nil
	}
	return &problem{code: core.InvalidField, detail: "the body has invalid fields", invalid: w}
}

// call calls the handler, and turns the errors that are about parameters into problems.
func (handle invoiceHandler) call(ctx context.Context, c *invoiceCall) (any, error) {
	reply, err := handle(c, ctx)
	var refusal *shard.Refusal
	switch {
	case errors.Is(err, invoicing.ErrMonthRuns):
		return nil, badParameter("period", invoicing.ErrMonthRuns.Error())
	case errors.As(err, &refusal) && refusal.Code == core.InvalidField && refusal.Detail == "":
		return nil, badParameter("cursor", words[core.WhyNotACursor])
	}
	return reply, err
}

// serve answers on the public address.
func (handle invoiceHandler) serve(c *call) {
	o, ok := c.options()
	if !ok {
		return
	}
	args := c.ctx.QueryArgs()
	in := &invoiceCall{
		shard: c.server.shard, seller: c.vendor, account: c.tenant, by: c.by(), id: string(c.pathID), list: o, body: c.ctx.Request.Body(),
		query: func(name string) (string, bool) { return string(args.Peek(name)), args.Has(name) },
	}
	reply, err := handle.call(c.context(), in)
	if in.fresh.Applied != "" {
		c.fresh(&in.fresh)
	}
	if p := (*problem)(nil); errors.As(err, &p) {
		c.refuse(p)
		return
	}
	if !c.changed(in.written, err) {
		return
	}
	file, isFile := reply.(*attachment)
	if !isFile {
		c.send(fasthttp.StatusOK, reply)
		return
	}
	file.setHeaders(c.ctx.Response.Header.Set)
	c.ctx.Response.Header.SetBytesV(headerRequestID, c.id.text[:])
	c.ctx.SetStatusCode(fasthttp.StatusOK)
	c.ctx.Response.SetBody(file.content.Bytes())
}

// platformInvoiceRoutes returns the routes for the platform's own invoices, which are those of the
// operator's vendor.
func platformInvoiceRoutes() (routes []adminRoute) {
	for _, r := range sellerRoutes() {
		routes = append(routes, adminRoute{pattern: r.method + " /v1/billing" + r.path, handle: r.serveAdmin})
	}
	return routes
}

// serveAdmin answers on the admin address.
func (r sellerRoute) serveAdmin(c *adminCall) (err error) {
	ctx, args := c.r.Context(), c.r.URL.Query()
	in := &invoiceCall{
		shard: c.server.shard, seller: core.OperatorVendor, by: license.By{Platform: true, Address: c.address()}, id: c.r.PathValue("id"),
		query: func(name string) (string, bool) { return args.Get(name), args.Has(name) },
	}
	in.list.read = c.readOptions()
	if in.list.limit, in.list.cursor, err = c.listed(); err != nil {
		return err
	}
	var reply any
	if r.method == http.MethodGet {
		reply, err = r.handle.call(ctx, in)
	} else {
		var p *problem
		if in.body, p = c.body(); p != nil {
			return p
		}
		subject := strings.Join(strings.Fields(in.id+" "+args.Get("customer")+" "+args.Get("period")), " ")
		err = c.logged("billing."+r.name, subject, func() (err error) {
			if err = platform.EnsureOperatorVendor(ctx, in.shard); err == nil {
				reply, err = r.handle.call(ctx, in)
			}
			return err
		})
	}
	if err != nil {
		return err
	}
	if in.written.Applied != "" {
		c.w.Header().Set(headerApplied, in.written.Applied)
	} else {
		c.fresh(in.fresh)
	}
	file, isFile := reply.(*attachment)
	if !isFile {
		return c.reply(http.StatusOK, reply)
	}
	file.setHeaders(c.w.Header().Set)
	_, _ = file.content.WriteTo(c.w) // fails only if the client is gone
	return nil
}
