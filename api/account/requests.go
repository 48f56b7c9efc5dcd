package account

import (
	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// serveRequest handles GET /api/v1/requests/{id}: one of the account's that any node has answered with a problem.
func (s *Service) serveRequest(c *edge.Call) {
	switch r, _, err := s.cfg.Remembered(c.Context(), string(c.PathID)); {
	case err != nil:
		c.Fail(err)
	case r == nil || r.Tenant != c.Tenant:
		c.Refuse(&problem.Problem{Code: core.NotFound})
	default:
		c.Send(fasthttp.StatusOK, wire.ShowRefused(r))
	}
}
