package api

import (
	"encoding/json"
	"errors"
	"strconv"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/body"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// listOptions are the common parameters of lists and reads.
type listOptions struct {
	limit  int64
	cursor string
	read   shard.ReadOptions
}

const (
	paramConsistency = "consistency"
	linearizable     = "linearizable"
)

var (
	problemConsistency = &problem{code: core.InvalidField, detail: "the query has invalid parameters", invalid: []body.FieldError{{
		Parameter: paramConsistency, Detail: `may only be "linearizable"`,
	}}}
	problemVendorID = &problem{code: core.InvalidField, detail: "a header is not valid", invalid: []body.FieldError{{
		Header: headerVendorID, Detail: "must be at most " + strconv.Itoa(core.MaxIDLength) + " bytes",
	}}}
)

func validConsistency(value string) bool { return value == "" || value == linearizable }

// common checks what any call may have, whether it uses it or not, and unpacks the body.
func (c *call) common() *problem {
	if len(c.ctx.URI().QueryString()) > 0 && !validConsistency(string(c.ctx.QueryArgs().Peek(paramConsistency))) {
		return problemConsistency
	}
	if len(c.ctx.Request.Header.Peek(headerVendorID)) > core.MaxIDLength {
		return problemVendorID
	}
	return c.unpack()
}

// options reads limit, cursor, consistency and X-Min-Index. If it returns false, the refusal
// has been sent.
func (c *call) options() (o listOptions, ok bool) {
	args := c.ctx.QueryArgs()
	var invalid []body.FieldError
	o.limit = core.DefaultListLimit
	if args.Has("limit") {
		n, err := strconv.ParseInt(string(args.Peek("limit")), 10, 64)
		if o.limit = n; err != nil || n < 1 || n > core.MaxListLimit {
			invalid = append(invalid, body.FieldError{Parameter: "limit", Detail: "must be 1 to " + strconv.Itoa(core.MaxListLimit)})
		}
	}
	if o.cursor = string(args.Peek("cursor")); len(o.cursor) > core.MaxIDLength {
		invalid = append(invalid, body.FieldError{Parameter: "cursor", Detail: words[core.WhyNotACursor]})
	}
	o.read.Linearizable = string(args.Peek(paramConsistency)) == linearizable
	o.read.MinIndex = string(c.ctx.Request.Header.Peek(headerMinIndex))
	if len(invalid) > 0 {
		c.refuseParameters(invalid)
		return o, false
	}
	return o, true
}

// fresh sets the headers that say how fresh an answer is. If it combines several groups, it
// lists all their indexes and the greatest staleness.
func (c *call) fresh(fresh *shard.Freshness) {
	f, h := *fresh, &c.ctx.Response.Header
	if before := h.Peek(headerApplied); len(before) > 0 && string(before) != f.Applied {
		f.Applied = shard.JoinAppliedIndexes(string(before), f.Applied)
		if stale, err := strconv.ParseInt(string(h.Peek(headerStaleness)), 10, 64); err == nil {
			f.StalenessMillis = shard.Staler(f.StalenessMillis, stale)
		}
	}
	h.Set(headerApplied, f.Applied)
	h.Set(headerStaleness, strconv.FormatInt(f.StalenessMillis, 10))
	h.Set("Cache-Control", "no-store")
	if f.LeaderURL != "" {
		h.Set(headerLeader, f.LeaderURL)
	}
}

func (c *call) access() license.Access {
	return license.Access{Caller: c.caller, ByKey: c.user == nil, NowMillis: c.server.shard.Now().UnixMilli()}
}

// may reports whether the caller may do something, on a route that only users and vendors' keys reach.
func (c *call) may(a core.Action) bool {
	if c.user == nil {
		return core.VendorKeyMay(a)
	}
	return c.user.User.Role.May(a)
}

// prices returns a license's prices if the caller is a user who may see costs, else nil.
func (c *call) prices(l *license.License) *shownPricing {
	if c.user == nil || !c.user.User.Role.May(core.ActViewCosts) {
		return nil
	}
	return showPricing(&l.Terms, &l.Former, c.server.shard.Now().UnixMilli())
}

// serveLicenses handles GET /api/v1/licenses.
func (c *call) serveLicenses() {
	o, ok := c.options()
	if !ok {
		return
	}
	page, ok := c.licenses(&license.ListLicenses{Access: c.access(), Cursor: o.cursor, Limit: o.limit}, o)
	if !ok {
		return
	}
	c.out = append(c.out[:0], `{"items":[`...)
	for i := range page.Items {
		if i > 0 {
			c.out = append(c.out, ',')
		}
		c.out = appendLicense(c.out, &page.Items[i], c.prices(&page.Items[i].License))
	}
	c.finishPage(page.Next)
}

// licenses reads a page of licenses. If it returns false, the refusal has been sent.
func (c *call) licenses(query *license.ListLicenses, o listOptions) (*license.LicensePage, bool) {
	page, fresh, err := shard.Read(c.context(), c.server.shard, c.tenant, license.QueryLicenses, query, o.read)
	return page, c.admitted(&fresh, err, page.Layer, &page.Rate)
}

// admitted is like answered, for reads that are subject to access control and the key's rate
// limit.
func (c *call) admitted(fresh *shard.Freshness, err error, layer core.Layer, rate *license.Rate) bool {
	var r *shard.Refusal
	if !errors.As(err, &r) {
		return c.answered(fresh, err)
	}
	c.fresh(fresh)
	c.rate(rate)
	c.refuse(decided(r.Code, layer, r.Detail, inQuery).after(rate))
	return false
}

// serveLicense handles GET /api/v1/licenses/{id}.
func (c *call) serveLicense() {
	if o, ok := c.options(); ok {
		c.sendLicense(o)
	}
}

func (c *call) sendLicense(o listOptions) {
	page, ok := c.licenses(&license.ListLicenses{Access: c.access(), ID: core.LicenseID(c.pathID), Limit: 1}, o)
	if !ok {
		return
	}
	if len(page.Items) == 0 {
		c.refuse(&problem{code: core.NotFound})
		return
	}
	c.out = appendLicense(c.out[:0], &page.Items[0], c.prices(&page.Items[0].License))
	c.reply(fasthttp.StatusOK)
}

// serveAcceptPrice handles POST /api/v1/licenses/{id}/accept-price.
func (c *call) serveAcceptPrice() {
	var in struct {
		CommitFee  *json.RawMessage `json:"commit_fee_monthly"`
		OverageFee *json.RawMessage `json:"overage_per_use"`
	}
	if !c.decode(&in) {
		return
	}
	now := listOptions{read: shard.ReadOptions{Linearizable: true}}
	page, ok := c.licenses(&license.ListLicenses{Access: c.access(), ID: core.LicenseID(c.pathID), Limit: 1}, now)
	if !ok {
		return
	}
	if len(page.Items) == 0 {
		c.refuse(&problem{code: core.NotFound})
		return
	}
	l := &page.Items[0].License
	var w fieldErrors
	fees := license.Terms{
		CommitFeeMinor: w.money(in.CommitFee, l.Currency, "commit_fee_monthly"), OverageFeeMinor: w.money(in.OverageFee, l.Currency, "overage_per_use"),
	}
	if !c.valid(w) {
		return
	}
	if l.Former.UntilMillis > c.server.shard.Now().UnixMilli() {
		action := license.ExternalAction{Action: "license.accept_price", LicenseID: l.ID, ProductID: l.ProductID}
		_, ok = audited(c, action, func() (struct{}, shard.Written, error) {
			_, written, err := platform.AcceptPrice(c.context(), c.server.shard, l, fees)
			return struct{}{}, written, err
		})
	}
	if ok {
		c.sendLicense(now)
	}
}

// serveLeases handles GET /api/v1/leases: the key's own live leases; for users, all of the
// tenant's.
func (c *call) serveLeases() {
	o, ok := c.options()
	if !ok {
		return
	}
	search, ok := c.search()
	if !ok {
		return
	}
	args := c.ctx.QueryArgs()
	query := &license.ListLeases{
		Access:    c.access(),
		LicenseID: core.LicenseID(args.Peek("license_id")),
		User:      string(args.Peek("user")),
		Cursor:    o.cursor,
		Limit:     o.limit,
		Search:    search,
	}
	page, fresh, err := shard.Read(c.context(), c.server.shard, c.tenant, license.QueryLeases, query, o.read)
	if !c.admitted(&fresh, err, page.Layer, &page.Rate) {
		return
	}
	c.out = append(c.out[:0], `{"items":[`...)
	for i := range page.Items {
		if i > 0 {
			c.out = append(c.out, ',')
		}
		c.out = appendLease(c.out, &page.Items[i])
	}
	c.finishPage(page.Next)
}

// finishPage closes the list and sends the reply.
func (c *call) finishPage(next string) {
	if c.out = append(c.out, `],"next_cursor":`...); next == "" {
		c.out = append(c.out, "null"...)
	} else {
		c.out = appendString(c.out, next)
	}
	c.out = append(c.out, '}')
	c.reply(fasthttp.StatusOK)
}
