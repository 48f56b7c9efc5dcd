package api

import (
	"github.com/google/uuid"
	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/telemetry/monitor"
)

// refusedRequest is what an account is told about one of its requests.
type refusedRequest struct {
	ID      uuid.UUID `json:"request_id"`
	At      *string   `json:"at"`
	Route   string    `json:"route"`
	Status  int       `json:"status"`
	Code    core.Code `json:"code"`
	Address string    `json:"ip_address"`
}

func showRefused(r *monitor.Request) refusedRequest {
	return refusedRequest{r.ID, timeText(r.At.UnixMilli()), r.Route, r.Status, r.Code, r.Address}
}

// serveRequest handles GET /api/v1/requests/{id}: one of the account's that any node has answered with a problem.
func (c *call) serveRequest() {
	switch r, _, err := c.server.remembered(c.context(), string(c.pathID)); {
	case err != nil:
		c.fail(err)
	case r == nil || r.Tenant != c.tenant:
		c.refuse(&problem{code: core.NotFound})
	default:
		c.send(fasthttp.StatusOK, showRefused(r))
	}
}
