package api

import (
	"github.com/google/uuid"
	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses"
)

// refusedRequest is what an account is told about one of its requests.
type refusedRequest struct {
	ID      uuid.UUID          `json:"request_id"`
	At      *string            `json:"at"`
	Route   string             `json:"route"`
	Status  int                `json:"status"`
	Code    cloudlicenses.Code `json:"code"`
	Address string             `json:"ip_address"`
}

// serveRequest handles GET /api/v1/requests/{id}: one of the account's that any node has answered with a problem.
func (c *call) serveRequest() {
	if id, err := uuid.ParseBytes(c.pathID); err == nil {
		answers, err := c.server.askNodes(c.context(), &nodeQuestion{Request: id})
		if err != nil {
			c.fail(err)
			return
		}
		for _, a := range answers {
			if r := a.Request; r != nil && r.Tenant == c.tenant {
				c.send(fasthttp.StatusOK, refusedRequest{id, timeText(r.At.UnixMilli()), r.Route, r.Status, r.Code, r.Address})
				return
			}
		}
	}
	c.refuse(&problem{code: cloudlicenses.NotFound})
}
