package edge

import (
	"errors"

	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// Do runs a command in the account's group. If it returns false, the refusal has been sent.
func Do[P, R any, PM fsm.Message[P], RM fsm.Result[R]](c *Call, op license.Command[P, R], payload PM) (RM, bool) {
	result, w, err := shard.Do[P, R, PM, RM](c.Context(), c.Shard, c.Tenant, op, payload)
	return result, c.Changed(w, err)
}

// Read answers a query from the account's group, and sets the headers that say how fresh the
// answer is. If it returns false, the refusal has been sent.
func Read[P, R any, PM fsm.Message[P], RM fsm.Message[R]](c *Call, q license.Query[P, R], query PM, o ListOptions) (RM, bool) {
	answer, fresh, err := shard.Read[P, R, PM, RM](c.Context(), c.Shard, c.Tenant, q, query, o.Read)
	return answer, c.Answered(&fresh, err)
}

// ReadDirectory is like read, for queries of the directory.
func ReadDirectory[P, R any, PM fsm.Message[P], RM fsm.Message[R]](c *Call, q directory.Query[P, R], query PM, o ListOptions) (RM, bool) {
	answer, fresh, err := shard.ReadDirectory[P, R, PM, RM](c.Context(), c.Shard, q, query, o.Read)
	return answer, c.Answered(&fresh, err)
}

// Changed handles the outcome of a command: it returns true on success; otherwise it sends the
// error or refusal.
func (c *Call) Changed(w shard.Written, err error) bool {
	if w.Applied != "" {
		c.Written(w)
	}
	if err == nil {
		return true
	}
	var r *shard.Refusal
	if !errors.As(err, &r) {
		c.Fail(err)
		return false
	}
	p := problem.OfRefusal(r, "")
	if c.Vendor != "" && p.Use != nil { // a customer's plan, and its seats from other vendors, are no vendor's business
		p.Use, p.Args, p.Detail = nil, nil, "the customer's plan has no room for this: the customer needs a larger one"
	}
	switch {
	case r.Detail == core.WhyProofMissing.Text() && c.ByService():
		p = ErrPersonOnly
	case r.Detail == "" && r.Code == core.Unauthenticated && c.Key == nil:
		p = problemNoSession
	case r.Detail == "" && r.Code == core.ForbiddenRole:
		p = problemRole
	}
	c.Refuse(p)
	return false
}

// Answered handles the outcome of a query: it returns true on success; otherwise it sends the
// error or refusal.
func (c *Call) Answered(fresh *shard.Freshness, err error) bool {
	if fresh.Applied != "" {
		c.Fresh(fresh)
	}
	if err == nil {
		return true
	}
	if r, ok := errors.AsType[*shard.Refusal](err); ok {
		c.Refuse(problem.OfQuery(r))
	} else {
		c.Fail(err)
	}
	return false
}
