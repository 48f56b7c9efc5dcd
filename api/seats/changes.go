package seats

import (
	"encoding/json"
	"strconv"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing/deal"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// What a customer's people answer to a vendor's changes of contract.

var fromLeaders = edge.ListOptions{Read: shard.ReadOptions{Linearizable: true}}

// ownLicense reads the license in the path, which the tenant must have or have been offered. If it returns false, the refusal has been sent.
func (c *call) ownLicense() (*directory.License, bool) {
	r, _, err := shard.ReadDirectory(c.Context(), c.Shard, directory.QueryLicense, &directory.GetLicense{ID: core.LicenseID(c.PathID)}, fromLeaders.Read)
	if err != nil && !shard.IsRefusal(err) {
		c.Fail(err)
		return nil, false
	}
	if l := &r.License; err == nil && l.TenantID == c.Tenant && (l.Revision > 0 || l.IsOffer() || l.Unfit || l.Deal.CutMillis != 0) {
		return l, true
	}
	c.Refuse(&problem.Problem{Code: core.NotFound})
	return nil, false
}

// serveAcceptPrice handles POST /api/v1/licenses/{id}/accept-price.
func (c *call) serveAcceptPrice() {
	var in struct {
		CommitFee   *json.RawMessage `json:"commit_fee_monthly"`
		OverageFee  *json.RawMessage `json:"overage_per_use"`
		CommitQty   *int64           `json:"commit_qty"`
		CorrectFrom *string          `json:"correct_from"`
		ChangeID    string           `json:"change_id"`
	}
	if !c.Decode(&in) {
		return
	}
	l, ok := c.ownLicense()
	if !ok {
		return
	}
	var w problem.Fields
	a := directory.AmendLicense{VendorID: l.VendorID, ID: l.ID, Fields: license.AmendFormer}
	a.Terms.CommitFeeMinor = w.Money(in.CommitFee, l.Terms.Currency, "commit_fee_monthly")
	a.Terms.OverageFeeMinor = w.Money(in.OverageFee, l.Terms.Currency, "overage_per_use")
	a.FromMillis, _ = w.Day(in.CorrectFrom, "correct_from")
	if in.CommitQty != nil {
		a.Asked, a.AskedQty = true, *in.CommitQty
	}
	if !c.Valid(w) {
		return
	}
	if l.IsOffer() || deal.Waits(l, c.Shard.Now().UnixMilli()) {
		action := license.ExternalAction{Action: "license.accept_price", LicenseID: l.ID, ProductID: l.ProductID}
		_, ok = edge.Audited(c.Call, action, func() (struct{}, shard.Written, error) {
			_, written, err := platform.AcceptChange(c.Context(), c.Shard, a, in.ChangeID)
			return struct{}{}, written, err
		})
	}
	if ok {
		c.sendLicense(fromLeaders)
	}
}

// serveRefuse handles POST /api/v1/licenses/{id}/refuse.
func (c *call) serveRefuse() {
	var in struct {
		Item string `json:"item"`
	}
	if !c.Decode(&in) {
		return
	}
	var w problem.Fields
	w.Check(core.ValidateID(in.Item) != nil, "item", problem.Words[core.WhyNotRefusable])
	l, ok := c.ownLicense()
	if !ok || !c.Valid(w) {
		return
	}
	var quote *core.Quote
	action := license.ExternalAction{Action: "license.refuse", LicenseID: l.ID, ProductID: l.ProductID, Subject: in.Item}
	if _, ok = edge.Audited(c.Call, action, func() (edge.Repeated, shard.Written, error) {
		r, written, err := platform.RefuseItem(c.Context(), c.Shard, l.ID, in.Item)
		quote = r.Quote
		return edge.Repeated(r.Replayed), written, err
	}); ok {
		c.Send(fasthttp.StatusOK, quote)
	}
}

// serveQuoteSeats handles GET /api/v1/licenses/{id}/quote.
func (c *call) serveQuoteSeats() {
	if _, ok := c.Options(); !ok { // the leaders answer anyway
		return
	}
	seats, err := strconv.ParseInt(string(c.HTTP.QueryArgs().Peek("commit_qty")), 10, 64)
	if err != nil || seats < 0 || seats > core.MaxSeats {
		c.RefuseQuery("commit_qty", "must be 0 to %d", core.MaxSeats)
		return
	}
	l, ok := c.ownLicense()
	if !ok {
		return
	}
	if q, err := platform.QuoteSeats(c.Context(), c.Shard, l.ID, seats); c.Changed(shard.Written{}, err) {
		c.Send(fasthttp.StatusOK, q)
	}
}

// serveChanges handles GET /api/v1/changes.
func (c *call) serveChanges() {
	o, ok := c.Options()
	if !ok {
		return
	}
	r, list := c.Shard.NewReader(o.Read), directory.ListLicenses{TenantID: c.Tenant, Cursor: o.Cursor, Limit: o.Limit}
	all, next, err := platform.OpenChanges(c.Context(), c.Shard, r, list, core.LicenseID(c.HTTP.QueryArgs().Peek("license_id")))
	if fresh := r.Freshness(); c.Answered(&fresh, err) {
		c.Send(fasthttp.StatusOK, wire.NewPage(all, next, func(one *platform.OpenChange) platform.OpenChange { return *one }))
	}
}
