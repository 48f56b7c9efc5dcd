package seats

import (
	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// prices returns a license's prices if the caller is a user who may see costs, else nil.
func (c *call) prices(l *license.License) *wire.ShownPricing {
	if c.User == nil || !c.User.May(core.ActViewCosts) {
		return nil
	}
	return wire.ShowPricing(&l.Terms, &l.Former, c.Shard.Now().UnixMilli()).With(l.Raise)
}

// serveLicenses handles GET /api/v1/licenses.
func (c *call) serveLicenses() {
	o, ok := c.Options()
	if !ok {
		return
	}
	query := &license.ListLicenses{Access: c.Access(), Cursor: o.Cursor, Limit: o.Limit, ProductID: core.ProductID(c.HTTP.QueryArgs().Peek("product_id"))}
	page, ok := c.licenses(query, o)
	if !ok {
		return
	}
	c.Out = append(c.Out[:0], `{"items":[`...)
	for i := range page.Items {
		if i > 0 {
			c.Out = append(c.Out, ',')
		}
		c.Out = wire.AppendLicense(c.Out, &page.Items[i], c.prices(&page.Items[i].License))
	}
	c.finishPage(page.Next)
}

// licenses reads a page of licenses. If it returns false, the refusal has been sent.
func (c *call) licenses(query *license.ListLicenses, o edge.ListOptions) (*license.LicensePage, bool) {
	page, fresh, err := shard.Read(c.Context(), c.Shard, c.Tenant, license.QueryLicenses, query, o.Read)
	return page, c.Admitted(&fresh, err, page.Layer, &page.Rate)
}

// serveLicense handles GET /api/v1/licenses/{id}.
func (c *call) serveLicense() {
	if o, ok := c.Options(); ok {
		c.sendLicense(o)
	}
}

func (c *call) sendLicense(o edge.ListOptions) {
	page, ok := c.licenses(&license.ListLicenses{Access: c.Access(), ID: core.LicenseID(c.PathID), Limit: 1}, o)
	if !ok {
		return
	}
	if len(page.Items) == 0 {
		c.Refuse(&problem.Problem{Code: core.NotFound})
		return
	}
	c.Out = wire.AppendLicense(c.Out[:0], &page.Items[0], c.prices(&page.Items[0].License))
	c.Reply(fasthttp.StatusOK)
}

// onlooker returns the user who reads a list.
func (c *call) onlooker() license.Onlooker {
	if c.User == nil {
		return license.Onlooker{}
	}
	return license.Onlooker{Email: c.User.User.Email, Role: c.User.User.Role}
}

// serveLeases handles GET /api/v1/leases: the key's own live leases; for users, all of the
// tenant's.
func (c *call) serveLeases() {
	o, ok := c.Options()
	if !ok {
		return
	}
	search, ok := c.Search()
	if !ok {
		return
	}
	args := c.HTTP.QueryArgs()
	query := &license.ListLeases{
		Access:    c.Access(),
		LicenseID: core.LicenseID(args.Peek("license_id")),
		ProductID: core.ProductID(args.Peek("product_id")),
		Hostname:  string(args.Peek("hostname")),
		User:      string(args.Peek("user")),
		Cursor:    o.Cursor,
		Limit:     o.Limit,
		Search:    search,
		Onlooker:  c.onlooker(),
	}
	page, fresh, err := shard.Read(c.Context(), c.Shard, c.Tenant, license.QueryLeases, query, o.Read)
	if !c.Admitted(&fresh, err, page.Layer, &page.Rate) {
		return
	}
	c.Out = append(c.Out[:0], `{"items":[`...)
	for i := range page.Items {
		if i > 0 {
			c.Out = append(c.Out, ',')
		}
		c.Out = wire.AppendLease(c.Out, &page.Items[i])
	}
	c.finishPage(page.Next)
}

// finishPage closes the list and sends the reply.
func (c *call) finishPage(next string) {
	if c.Out = append(c.Out, `],"next_cursor":`...); next == "" {
		c.Out = append(c.Out, "null"...)
	} else {
		c.Out = wire.AppendString(c.Out, next)
	}
	c.Out = append(c.Out, '}')
	c.Reply(fasthttp.StatusOK)
}
