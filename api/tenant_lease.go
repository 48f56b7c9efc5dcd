package api

import (
	"crypto/sha256"
	"strconv"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/body"
	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// serveCheckout handles POST /api/v1/licenses/checkout.
func (c *call) serveCheckout() {
	c.dec.DecodeOperation(c.ctx.Request.Body(), body.Checkout, &c.op)
	if !c.decoded() {
		return
	}
	intent, byClient, ok := c.intent()
	if !ok {
		return
	}
	c.fillCheckout(&c.checkout, &c.op)
	identify(&c.checkout, &c.op, intent, byClient)
	c.checkout.Request = c.id.raw
	if c.lacksFingerprint(&c.op) {
		c.refuse(problemNoFingerprint)
		return
	}
	if !commit(c, license.OpCheckout, &c.checkout) || c.lease.Ticket != nil && !c.awaitSeat() {
		return
	}
	// Not if only this node retried, to resolve an unknown outcome.
	if c.lease.Replayed && (byClient || c.op.Seats.Continues()) {
		c.ctx.Response.Header.Set(headerReplayed, "true")
	}
	c.granted++
	c.out = appendGrant(append(c.out[:0], '{'), &c.lease.Lease)
	c.finishLease(fasthttp.StatusCreated)
}

// serveHeartbeat handles POST /api/v1/licenses/heartbeat.
func (c *call) serveHeartbeat() {
	c.dec.DecodeOperation(c.ctx.Request.Body(), body.Heartbeat, &c.op)
	if !c.decoded() {
		return
	}
	c.heartbeat = c.heartbeatOf(&c.op)
	if !commit(c, license.OpHeartbeat, &c.heartbeat) {
		return
	}
	c.out = appendBeat(append(c.out[:0], '{'), &c.lease.Lease)
	c.finishLease(fasthttp.StatusOK)
}

// serveReturn handles POST /api/v1/licenses/return.
func (c *call) serveReturn() {
	c.dec.DecodeOperation(c.ctx.Request.Body(), body.Return, &c.op)
	if !c.decoded() {
		return
	}
	c.giveBack = license.Return{Caller: c.caller, LeaseID: c.op.Lease, Crashed: c.op.Crashed}
	if !commit(c, license.OpReturn, &c.giveBack) {
		return
	}
	c.out = appendReturned(append(c.out[:0], '{'), &c.lease.Lease)
	c.finishLease(fasthttp.StatusOK)
}

// commit runs a command about a lease in the tenant's group, and stores the result in c.lease.
// If it returns false, the refusal has been sent.
func commit[P any, PM fsm.Message[P]](c *call, op license.Command[P, license.LeaseResult], command PM) bool {
	c.lease = license.LeaseResult{}
	w, err := c.server.shard.Commit(c.context(), c.tenant, shard.CommandOf(op, command, &c.lease))
	if err != nil {
		c.fail(err)
		return false
	}
	return c.accepted(w)
}

// accepted sets the headers for the result in c.lease. If it returns false, the refusal has been sent.
func (c *call) accepted(w shard.Written) bool {
	c.written(w)
	c.rate(&c.lease.Rate)
	if c.lease.Code != core.OK {
		c.refuse(decided(c.lease.Code, c.lease.Layer, c.lease.Detail, "").after(&c.lease.Rate))
		return false
	}
	return true
}

// finishLease adds the token if there is to be one, closes the object and sends the reply.
func (c *call) finishLease(status int) {
	if hasToken(&c.op, &c.lease.Lease) {
		c.out = c.appendToken(append(c.out, `,"token":"`...), &c.lease.Lease)
		c.out = append(c.out, '"')
	}
	c.out = append(c.out, '}')
	c.reply(status)
}

// hasToken reports whether the reply to an operation has the lease's token.
func hasToken(o *body.Operation, l *license.Lease) bool {
	return (o.Token || l.Borrowed()) && l.End == core.EndNone
}

// heartbeatOf converts a decoded body into a command.
func (c *call) heartbeatOf(o *body.Operation) license.Heartbeat {
	h := license.Heartbeat{Caller: c.caller, LeaseID: o.Lease}
	if s := o.Seats; s != nil {
		// A cluster that can't note yet that a lease is idle must still extend it.
		h.Idle, h.BorrowMillis = s.Idle && c.server.shard.Format() > fsm.FirstFormat, s.BorrowSeconds*1000
	}
	return h
}

// identify gives a checkout its intent. That of one that waits is also its ticket, which its caller gets to know.
func identify(c *license.Checkout, o *body.Operation, intent [16]byte, byClient bool) {
	if o.Seats.Continues() {
		intent = o.Seats.Ticket
	}
	if c.Intent, c.IntentByClient = intent, byClient || o.Seats.Waits(); c.IntentByClient {
		c.BodyHash = o.Hash()
	}
}

var problemNoFingerprint = &problem{
	code: core.InvalidField, detail: "a borrowed seat is bound to " + headerFingerprint + ", and the request has none",
	invalid: []body.FieldError{{Header: headerFingerprint, Detail: "is required with borrow_seconds"}},
}

// lacksFingerprint reports whether a checkout borrows without saying for which machine.
func (c *call) lacksFingerprint(o *body.Operation) bool {
	return o.Kind == body.Checkout && o.Seats != nil && o.Seats.BorrowSeconds > 0 && c.caller.Fingerprint == ""
}

// fillCheckout converts a decoded body into a command, without its intent. It copies
// everything from the request, since the command may outlive the handler in an abandoned
// proposal.
func (c *call) fillCheckout(to *license.Checkout, o *body.Operation) {
	*to = license.Checkout{
		Caller:       c.caller,
		VendorID:     core.VendorID(o.Vendor),
		ProductID:    core.ProductID(o.Product),
		User:         string(o.User),
		Count:        o.Count,
		AppVersion:   string(o.Version),
		TTLMillis:    o.TTLSeconds * 1000,
		AllowOverage: o.AllowOverage,
	}
	if o.Metadata != nil {
		to.Metadata = append([]byte(nil), o.Metadata...)
	}
	if s := o.Seats; s != nil {
		to.Options = &license.CheckoutOptions{
			Project: string(s.Project), Fallbacks: s.Fallbacks, BorrowMillis: s.BorrowSeconds * 1000, Waits: s.Waits(), Continues: s.Continues(),
		}
	}
}

var problemIdempotencyKey = &problem{
	code: core.InvalidField, detail: "a header is not valid",
	invalid: []body.FieldError{{
		Header: headerIdempotency,
		Detail: "must be 1 to " + strconv.Itoa(core.MaxIdempotencyKeyLength) + " bytes without control characters",
	}},
}

// validIdempotencyKey accepts a missing header (nil), or one of valid length and content.
func validIdempotencyKey(key []byte) bool {
	return key == nil || (len(key) > 0 && len(key) <= core.MaxIdempotencyKeyLength && printable(key))
}

// intent returns the id derived from the Idempotency-Key, or the request's own id if there is
// none. If ok is false, the refusal has been sent.
func (c *call) intent() (id [16]byte, byClient, ok bool) {
	key := c.ctx.Request.Header.Peek(headerIdempotency)
	switch {
	case !validIdempotencyKey(key):
		c.refuse(problemIdempotencyKey)
		return id, false, false
	case len(key) > 0:
		return intentOf(key), true, true
	}
	return c.id.raw, false, true
}

// intentOf derives the id from an Idempotency-Key.
func intentOf(key []byte) [16]byte {
	sum := sha256.Sum256(key)
	return [16]byte(sum[:16])
}
