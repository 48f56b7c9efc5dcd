package edge

import (
	"errors"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/body"
	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// LinkNext adds a Link header for the next page of a CSV (RFC 8288).
func (c *Call) LinkNext(cursor string) {
	var next fasthttp.Args
	c.HTTP.QueryArgs().CopyTo(&next)
	next.Set("cursor", cursor)
	c.HTTP.Response.Header.Set("Link", "<"+(&url.URL{Path: c.Route.Path, RawQuery: next.String()}).String()+`>; rel="next"`)
}

// Preferred returns the one of these media types that the Accept header lists before JSON, or "".
func (c *Call) Preferred(types ...string) string {
	for accepted := range strings.SplitSeq(string(c.HTTP.Request.Header.Peek("Accept")), ",") {
		kind, _, _ := strings.Cut(accepted, ";")
		kind = strings.ToLower(strings.TrimSpace(kind))
		if kind == "application/x-ndjson" { // older name
			kind = wire.TypeLines
		}
		switch {
		case slices.Contains(types, kind):
			return kind
		case kind == wire.TypeJSON, kind == "application/*", kind == "*/*":
			return ""
		}
	}
	return ""
}

// RefuseQuery refuses the request because of one query parameter.
func (c *Call) RefuseQuery(name, detail string, args ...any) {
	c.RefuseParameters([]body.FieldError{{Parameter: name, Detail: detail, Args: args}})
}

// RefuseParameters refuses the request because of several query parameters.
func (c *Call) RefuseParameters(invalid []body.FieldError) {
	c.Refuse(&problem.Problem{Code: core.InvalidField, Detail: "the query has invalid parameters", Invalid: invalid})
}

// Fresh sets the headers that say how fresh an answer is. If it combines several groups, it
// lists all their indexes and the greatest staleness.
func (c *Call) Fresh(fresh *shard.Freshness) {
	f, h := *fresh, &c.HTTP.Response.Header
	if before := h.Peek(wire.HeaderApplied); len(before) > 0 && string(before) != f.Applied {
		f.Applied = shard.JoinAppliedIndexes(string(before), f.Applied)
		if stale, err := strconv.ParseInt(string(h.Peek(wire.HeaderStaleness)), 10, 64); err == nil {
			f.StalenessMillis = shard.Staler(f.StalenessMillis, stale)
		}
	}
	h.Set(wire.HeaderApplied, f.Applied)
	h.Set(wire.HeaderStaleness, strconv.FormatInt(f.StalenessMillis, 10))
	h.Set("Cache-Control", "no-store")
	c.nameLeader(f.LeaderURL)
}

// Admitted is like answered, for reads that are subject to access control and the key's rate
// limit.
func (c *Call) Admitted(fresh *shard.Freshness, err error, layer core.Layer, rate *license.Rate) bool {
	var r *shard.Refusal
	if !errors.As(err, &r) {
		return c.Answered(fresh, err)
	}
	c.Fresh(fresh)
	c.Rate(rate)
	c.Refuse(problem.OfDecision(r.Code, layer, r.Detail, problem.InQuery).After(rate))
	return false
}

// Send replies with v as JSON that must not be cached.
func (c *Call) Send(status int, v any) {
	var err error
	if c.Out, err = wire.AppendJSON(c.Out[:0], v); err != nil {
		c.Fail(err)
		return
	}
	c.HTTP.Response.Header.Set("Cache-Control", "no-store")
	c.Reply(status)
}

// Done sends a successful reply without a body.
func (c *Call) Done() {
	c.HTTP.Response.Header.SetBytesV(wire.HeaderRequestID, c.ID.Text[:])
	c.HTTP.SetStatusCode(fasthttp.StatusNoContent)
}

// Valid returns true if there are no errors; otherwise it sends the refusal.
func (c *Call) Valid(w problem.Fields) bool {
	if len(w) > 0 {
		c.Refuse(&problem.Problem{Code: core.InvalidField, Detail: "the body has invalid fields", Invalid: w})
	}
	return len(w) == 0
}

// RefuseVendor sends the refusal for an error about the vendor's own account.
func (c *Call) RefuseVendor(err error) {
	switch {
	case errors.Is(err, platform.ErrResolver):
		c.Err = err
		c.Refuse(&problem.Problem{Code: core.Overloaded, Detail: "DNS does not answer at the moment; nothing was done, try again"})
	default:
		c.Changed(shard.Written{}, err)
	}
}

// For binds a view that depends on the call, such as on its time or host, so that it can show the items of a list.
func For[S, T any](c *Call, show func(*Call, *S) T) func(*S) T {
	return func(item *S) T { return show(c, item) }
}
