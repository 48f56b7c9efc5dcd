package seats

import (
	"cmp"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/body"
	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// serveCheckout handles POST /api/v1/licenses/checkout.
func (c *call) serveCheckout() {
	c.Decoder.DecodeOperation(c.HTTP.Request.Body(), body.Checkout, &c.Op)
	if !c.Decoded() {
		return
	}
	intent, byClient, ok := c.Intent()
	if !ok {
		return
	}
	c.fillCheckout(&c.checkout, &c.Op)
	noteReplacement(&c.checkout, c.HTTP.Request.Header.Peek(wire.HeaderIdempotency))
	identify(&c.checkout, &c.Op, intent, byClient)
	c.checkout.Request = c.ID.Raw
	if c.lacksFingerprint(&c.Op) {
		c.Refuse(problemNoFingerprint)
		return
	}
	if !commit(c, license.OpCheckout, &c.checkout) || c.lease.Ticket != nil && !c.awaitSeat() {
		return
	}
	// Not if only this node retried, to resolve an unknown outcome.
	if c.lease.Replayed && (byClient || c.Op.Seats.Continues()) {
		c.HTTP.Response.Header.Set(wire.HeaderReplayed, "true")
	}
	c.Granted++
	c.Out = wire.AppendGrant(append(c.Out[:0], '{'), &c.lease)
	c.finishLease(fasthttp.StatusCreated)
}

// serveHeartbeat handles POST /api/v1/licenses/heartbeat.
func (c *call) serveHeartbeat() {
	c.Decoder.DecodeOperation(c.HTTP.Request.Body(), body.Heartbeat, &c.Op)
	if !c.Decoded() {
		return
	}
	c.heartbeat = c.heartbeatOf(&c.Op)
	if !commit(c, license.OpHeartbeat, &c.heartbeat) {
		return
	}
	c.Out = wire.AppendBeat(append(c.Out[:0], '{'), &c.lease)
	c.finishLease(fasthttp.StatusOK)
}

// serveReturn handles POST /api/v1/licenses/return.
func (c *call) serveReturn() {
	c.Decoder.DecodeOperation(c.HTTP.Request.Body(), body.Return, &c.Op)
	if !c.Decoded() {
		return
	}
	c.giveBack = license.Return{Caller: c.Caller, LeaseID: c.Op.Lease, Crashed: c.Op.Crashed}
	if s := c.Op.Seats; s != nil {
		if c.giveBack.Settled = c.settled(s.Settlement); !c.giveBack.Settled {
			return
		}
	}
	w, err := send(c, license.OpReturn, &c.giveBack)
	// The machine goes along only if it may help, since it would double the size of every return in the log.
	if err == nil && c.lease.Code == core.LeaseNotFound && !c.giveBack.Crashed && c.machine() != "" {
		c.giveBack.Machine = c.machine()
		w, err = send(c, license.OpReturn, &c.giveBack)
	}
	if !c.decided(w, err) {
		return
	}
	c.Out = wire.AppendReturned(append(c.Out[:0], '{'), &c.lease.Lease)
	c.finishLease(fasthttp.StatusOK)
}

// commit runs a command about a lease in the tenant's group, and stores the result in c.lease.
// If it returns false, the refusal has been sent.
func commit[P any, PM fsm.Message[P]](c *call, op license.Command[P, license.LeaseResult], command PM) bool {
	return c.decided(send(c, op, command))
}

func send[P any, PM fsm.Message[P]](c *call, op license.Command[P, license.LeaseResult], command PM) (shard.Written, error) {
	c.lease = license.LeaseResult{}
	return c.Shard.Commit(c.Context(), c.Tenant, shard.CommandOf(op, command, &c.lease))
}

// decided is accepted for a command that may have failed.
func (c *call) decided(w shard.Written, err error) bool {
	if err != nil {
		c.Fail(err)
		return false
	}
	return c.accepted(w)
}

// accepted sets the headers for the result in c.lease. If it returns false, the refusal has been sent.
func (c *call) accepted(w shard.Written) bool {
	c.Written(w)
	c.Rate(&c.lease.Rate)
	if c.lease.Code != core.OK {
		c.Refuse(c.refusalOf(&c.lease, &c.Op, ""))
		return false
	}
	return true
}

// finishLease adds the token if there is to be one, closes the object and sends the reply.
func (c *call) finishLease(status int) {
	if hasToken(&c.Op, &c.lease.Lease) {
		c.Out = c.appendToken(append(c.Out, `,"token":"`...), &c.lease, &c.Op, c.HTTP.Request.Header.Peek(wire.HeaderIdempotency))
		c.Out = append(c.Out, '"')
	}
	c.Out = append(c.Out, '}')
	c.Reply(status)
}

// heartbeatOf converts a decoded body into a command.
func (c *call) heartbeatOf(o *body.Operation) license.Heartbeat {
	h := license.Heartbeat{Caller: c.Caller, LeaseID: o.Lease}
	if s := o.Seats; s != nil {
		h.Idle, h.BorrowMillis = s.Idle, s.BorrowSeconds*1000
		h.Machine = c.borrowsOn(s)
	}
	return h
}

// borrowsOn returns the machine that an operation borrows for; empty: it doesn't borrow, or for its fingerprint alone.
func (c *call) borrowsOn(s *body.SeatOptions) string {
	if s.BorrowSeconds == 0 {
		return ""
	}
	return c.machine()
}

// machine returns the caller's.
func (c *call) machine() string { return string(c.HTTP.Request.Header.Peek(wire.HeaderMachine)) }

// noteReplacement adds the lease that a checkout replaces, if its Idempotency-Key names one.
func noteReplacement(to *license.Checkout, key []byte) {
	if r, ok := core.ParseReplacement(key); ok {
		to.Options = cmp.Or(to.Options, &license.CheckoutOptions{})
		to.Options.Replaces, to.Options.ReplacedTTLMillis = r.Lease, r.TTL.Milliseconds()
	}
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

var problemNoFingerprint = &problem.Problem{
	Code: core.InvalidField, Detail: "a borrowed seat is bound to " + wire.HeaderFingerprint + ", and the request has none",
	Invalid: []body.FieldError{{Header: wire.HeaderFingerprint, Detail: "is required with borrow_seconds"}},
}

// lacksFingerprint reports whether a checkout borrows without saying for which machine.
func (c *call) lacksFingerprint(o *body.Operation) bool {
	return o.Kind == body.Checkout && o.Seats != nil && o.Seats.BorrowSeconds > 0 && c.Caller.Fingerprint == ""
}

// fillCheckout converts a decoded body into a command, without its intent. It copies
// everything from the request, since the command may outlive the handler in an abandoned
// proposal.
func (c *call) fillCheckout(to *license.Checkout, o *body.Operation) {
	*to = license.Checkout{
		Caller:       c.Caller,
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
			Machine: c.borrowsOn(s), With: s.With,
		}
	}
	if o.Regain {
		to.Options = cmp.Or(to.Options, &license.CheckoutOptions{})
		to.Options.Regains = true
	}
}

// serveRelease handles POST /api/v1/leases/{id}/release.
func (c *call) serveRelease() {
	id, err := core.ParseLeaseID(string(c.PathID))
	if err != nil {
		c.Refuse(&problem.Problem{Code: core.LeaseNotFound, Detail: "the tenant has no such lease"})
		return
	}
	if !commit(c, license.OpRelease, &license.Release{Actor: c.User.User.Email, LeaseID: id}) {
		return
	}
	l := &c.lease.Lease
	c.Out = wire.AppendLeaseID(append(c.Out[:0], `{"lease_id":`...), l.ID)
	c.Out = wire.AppendMember(c.Out, `,"license_id":`, string(l.LicenseID))
	c.Out = wire.AppendMember(c.Out, `,"type":`, string(l.Type()))
	c.Out = wire.AppendTime(append(c.Out, `,"released_at":`...), l.EndedMillis)
	c.Out = append(c.Out, `,"reason":"released"}`...)
	c.Reply(fasthttp.StatusOK)
}
