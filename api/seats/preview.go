package seats

import (
	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/body"
	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

var problemPreviewWaits = &problem.Problem{
	Code: core.InvalidField, Detail: "a preview can't wait",
	Invalid: []body.FieldError{{Pointer: "/wait_seconds", Detail: "must be left out, and so must ticket_id"}},
}

// servePreview handles POST /api/v1/licenses/preview. That a checkout would be refused is an answer, and no
// refusal of this request, so that it doesn't count among a tenant's troubles.
func (c *call) servePreview() {
	c.Decoder.DecodeOperation(c.HTTP.Request.Body(), body.Checkout, &c.Op)
	switch {
	case !c.Decoded():
		return
	case c.Op.Seats.Waits():
		c.Refuse(problemPreviewWaits)
		return
	case c.lacksFingerprint(&c.Op):
		c.Refuse(problemNoFingerprint)
		return
	}
	// A read comes first, which counts against the key's limit of lists, so that polling can't fill the log.
	if _, ok := c.licenses(&license.ListLicenses{Access: c.Access(), Limit: 1}, edge.ListOptions{Read: shard.ReadOptions{Linearizable: true}}); !ok {
		return
	}
	c.fillCheckout(&c.checkout, &c.Op)
	c.checkout.Metadata, c.lease = nil, license.LeaseResult{}
	w, err := c.Shard.Commit(c.Context(), c.Tenant, shard.CommandOf(license.OpPreview, &c.checkout, &c.lease))
	if err != nil {
		c.Fail(err)
		return
	}
	r := &c.lease
	decided := r.Layer == core.LayerNone && r.Code != core.InvalidField && !problem.Types[problem.TypeOf(r.Code)].Retryable()
	if r.Code != core.OK && r.Code != core.RateLimited && !decided {
		c.accepted(w)
		return
	}
	if c.Written(w); r.Code == core.OK {
		c.Out = wire.AppendMember(append(c.Out[:0], `{"granted":true`...), `,"product_id":`, string(r.Lease.ProductID))
	} else {
		c.Out = wire.AppendMember(append(c.Out[:0], `{"granted":false`...), `,"reason":`, string(r.Code))
		p := c.refusalOf(r, &c.Op, "")
		if c.Out = wire.AppendMember(c.Out, `,"detail":`, p.Message().Error()); p.ProductID != "" {
			c.Out = wire.AppendMember(c.Out, `,"product_id":`, string(p.ProductID))
		}
	}
	c.Out = wire.AppendNumber(c.Out, `,"count":`, c.checkout.Count)
	c.Out = append(wire.AppendNumber(c.Out, `,"overage_count":`, r.Lease.OverageCount), '}')
	c.Reply(fasthttp.StatusOK)
}
