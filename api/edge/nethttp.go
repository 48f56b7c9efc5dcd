package edge

import (
	"cmp"
	"net/http"
	"strconv"

	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/telemetry/panics"
)

// NetCall is a request on net/http: on the admin address, or an HTTP/2 request that is refused before it
// becomes a call.
type NetCall struct {
	edge *Server
	W    http.ResponseWriter
	R    *http.Request
	ID   RequestID
}

// NewNetCall starts a NetCall.
func (s *Server) NewNetCall(w http.ResponseWriter, r *http.Request) *NetCall {
	c := &NetCall{edge: s, W: w, R: r}
	c.ID.next()
	w.Header().Set(wire.HeaderRequestID, string(c.ID.Text[:]))
	return c
}

// Refuse sends a problem.
func (c *NetCall) Refuse(p *problem.Problem) {
	m := &problem.Types[problem.TypeOf(p.Code)]
	status := p.Status
	if status == 0 {
		status = m.Status
	}
	h := c.W.Header()
	h.Set("Content-Type", wire.TypeProblem)
	if retry := cmp.Or(p.RetryIn, m.RetryAfter); retry > 0 {
		h.Set("Retry-After", strconv.Itoa(retry))
	}
	if status == http.StatusUnauthorized {
		h.Set("WWW-Authenticate", `Bearer realm="admin"`)
	}
	c.W.WriteHeader(status)
	_, _ = c.W.Write(problem.Append(nil, c.edge.Problems, p, c.ID.Text[:], core.Language(c.R.Header.Get(wire.HeaderLanguage))))
}

// Recovering answers the panics of a handler on net/http.
func (s *Server) Recovering(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		defer func() {
			recovered := recover()
			if recovered == nil {
				return
			}
			if recovered == any(http.ErrAbortHandler) {
				panic(recovered)
			}
			begun := w.Header().Get("Content-Type") != "" // handlers set it just before they write
			c := s.NewNetCall(w, r)
			_ = panics.Report(s.logger, panics.Handler, recovered, "request_id", string(c.ID.Text[:]), "path", r.URL.Path)
			if begun {
				panic(http.ErrAbortHandler)
			}
			c.Refuse(&problem.Problem{Code: core.Internal})
		}()
		next.ServeHTTP(w, r)
	})
}
