package admin

import (
	"bytes"
	"errors"
	"io"
	"net/http"
	"net/url"

	"github.com/cloudlicenses/cloudlicenses/api/body"
	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/params"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// Call is one request on the admin address.
type Call struct {
	*edge.NetCall
	server *Server

	operator *directory.AdminToken   // whose token it came with; nil on open routes
	session  *directory.AdminSession // nil: it came with the token itself
	person   string                  // the address of who has opened the session by OpenID; empty: nobody has
}

func (s *Server) newCall(w http.ResponseWriter, r *http.Request) *Call {
	return &Call{NetCall: s.edge.NewNetCall(w, r), server: s}
}

// admitted checks the token, and again once the body is there: the token may have been revoked while
// that was on its way.
func (c *Call) admitted(row Route) *problem.Problem {
	check := func() *problem.Problem {
		p := c.identified()
		if p == nil && !ownSession(row.Pattern) {
			p = c.authorized(narrowestScopes(c.R.Method, row.Pattern))
		}
		return p
	}
	if p := check(); p != nil || c.R.ContentLength == 0 {
		return p
	}
	text, p := edge.ReadBody(c.R, c.maxBody())
	if p != nil {
		return p
	}
	c.R.Body = io.NopCloser(bytes.NewReader(text))
	return check()
}

// checkQuery refuses the parameters that a route doesn't take, and those that URL.Query would drop.
func (c *Call) checkQuery(row Route) *problem.Problem {
	if c.R.URL.RawQuery == "" {
		return nil
	}
	takes := params.Of(row.Pattern)
	query, err := url.ParseQuery(c.R.URL.RawQuery)
	if err != nil && takes != params.Any {
		return edge.ErrQuery
	}
	if f := takes.Check(query); f != nil {
		return problem.BadParameter(f.Name, f.Detail, f.Args...)
	}
	return nil
}

// problemOf converts a handler's error into the problem to send.
func (c *Call) problemOf(err error) *problem.Problem {
	var p *problem.Problem
	if errors.As(err, &p) {
		return p
	}
	if refusal, ok := errors.AsType[*shard.Refusal](err); ok {
		if c.R.Method == http.MethodGet {
			return problem.OfQuery(refusal)
		}
		return problem.OfRefusal(refusal, "")
	}
	code := problem.CodeOf(err)
	p = &problem.Problem{Code: code}
	if code == core.InvalidField {
		p.Invalid = []body.FieldError{{Header: wire.HeaderMinIndex, Detail: shard.ErrAppliedIndex.Error()}}
	}
	return p
}

// Reply sends v as JSON.
func (c *Call) Reply(status int, v any) error {
	b, err := wire.AppendJSON(nil, v)
	if err != nil {
		return err
	}
	h := c.W.Header()
	h.Set("Content-Type", wire.TypeJSON)
	h.Set("Cache-Control", "no-store")
	c.W.WriteHeader(status)
	_, _ = c.W.Write(append(b, '\n'))
	return nil
}

// Body reads the body, and unpacks it.
func (c *Call) Body() ([]byte, *problem.Problem) {
	text, p := edge.ReadBody(c.R, c.maxBody())
	if p == nil && len(text) > 0 {
		text, p = edge.Unpacked(c.R.Header.Get("Content-Encoding"), text, c.maxBody())
	}
	if p == edge.ErrCoding {
		c.W.Header().Set("Accept-Encoding", "gzip") // RFC 9110, 15.5.16
	}
	return text, p
}

// decode reads the body into v, as strictly as the public API does.
func (c *Call) decode(v any) error {
	text, p := c.Body()
	if p != nil {
		return p
	}
	if p := edge.Strictly(text, v); p != nil {
		return p
	}
	return nil
}

// problem does the same on the admin address.
func (c *Call) problem() error {
	if c.ServePortal() {
		return nil
	}
	told, p := problem.Explain(core.Code(c.R.PathValue("id")))
	if p != nil {
		return p
	}
	c.W.Header().Set("Vary", edge.AcceptVaries)
	return c.Reply(http.StatusOK, told)
}
