package api

import (
	"errors"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// do runs a command in the account's group. If it returns false, the refusal has been sent.
func do[P, R any, PM fsm.Message[P], RM fsm.Result[R]](c *call, op license.Command[P, R], payload PM) (RM, bool) {
	result, w, err := shard.Do[P, R, PM, RM](c.context(), c.server.shard, c.tenant, op, payload)
	return result, c.changed(w, err)
}

// read answers a query from the account's group, and sets the headers that say how fresh the
// answer is. If it returns false, the refusal has been sent.
func read[P, R any, PM fsm.Message[P], RM fsm.Message[R]](c *call, q license.Query[P, R], query PM, o listOptions) (RM, bool) {
	answer, fresh, err := shard.Read[P, R, PM, RM](c.context(), c.server.shard, c.tenant, q, query, o.read)
	return answer, c.answered(&fresh, err)
}

// readDirectory is like read, for queries of the directory.
func readDirectory[P, R any, PM fsm.Message[P], RM fsm.Message[R]](c *call, q directory.Query[P, R], query PM, o listOptions) (RM, bool) {
	answer, fresh, err := shard.ReadDirectory[P, R, PM, RM](c.context(), c.server.shard, q, query, o.read)
	return answer, c.answered(&fresh, err)
}

// changed handles the outcome of a command: it returns true on success; otherwise it sends the
// error or refusal.
func (c *call) changed(w shard.Written, err error) bool {
	if w.Applied != "" {
		c.written(w)
	}
	if err == nil {
		return true
	}
	var r *shard.Refusal
	if !errors.As(err, &r) {
		c.fail(err)
		return false
	}
	p := refusalProblem(r, "")
	if c.vendor != "" && p.use != nil { // a customer's plan, and its seats from other vendors, are no vendor's business
		p.use, p.detail = nil, "the customer's plan has no room for this: the customer needs a larger one"
	}
	if r.Detail == "" && r.Code == core.Unauthenticated && c.key == nil {
		p = problemNoSession
	} else if r.Detail == "" && r.Code == core.ForbiddenRole {
		p = problemRole
	}
	c.refuse(p)
	return false
}

// answered handles the outcome of a query: it returns true on success; otherwise it sends the
// error or refusal.
func (c *call) answered(fresh *shard.Freshness, err error) bool {
	if fresh.Applied != "" {
		c.fresh(fresh)
	}
	if err == nil {
		return true
	}
	var r *shard.Refusal
	if errors.As(err, &r) {
		c.refuse(queryProblem(r))
	} else {
		c.fail(err)
	}
	return false
}

// queryProblem converts the refusal of a query. A field that a machine refuses without naming it is taken for the
// cursor, so handlers must check all other parameters themselves.
func queryProblem(r *shard.Refusal) *problem {
	if r.Code == core.InvalidField && r.Detail == "" {
		return badParameter("cursor", words[core.WhyNotACursor])
	}
	return refusalProblem(r, inQuery)
}

// refusalProblem converts a refusal by a state machine; for where see decided.
func refusalProblem(r *shard.Refusal, where string) *problem {
	p := decided(r.Code, core.LayerNone, r.Detail, where)
	p.licenseID = r.LicenseID
	if r.Use.Plan != "" {
		p.use = &r.Use
	}
	if !r.RetryAt.IsZero() {
		p.retryIn = secondsUntil(r.RetryAt.UnixMilli())
	}
	return p
}
