package public

import (
	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// serveOpenAPI handles GET /openapi.yaml.
func (s *Service) serveOpenAPI(c *edge.Call) {
	h := &c.HTTP.Response.Header
	h.Set("Cache-Control", "public, max-age=300")
	h.SetContentType("application/yaml")
	h.SetBytesV(wire.HeaderRequestID, c.ID.Text[:])
	c.HTTP.SetStatusCode(fasthttp.StatusOK)
	c.HTTP.Response.SetBodyRaw(s.cfg.OpenAPI)
}

// serveJWKS handles GET /.well-known/jwks.json. The key that signs now comes first, for clients that
// look no further.
func (s *Service) serveJWKS(c *edge.Call) {
	current := s.cfg.Signers.Current()
	if current == nil {
		c.Refuse(edge.ErrNotReady)
		return
	}
	c.HTTP.Response.Header.Set("Cache-Control", "public, max-age=300")
	c.Out = append(append(c.Out[:0], `{"keys":[`...), current.JWK...)
	for _, other := range s.cfg.Signers.All() {
		if other.ID != current.ID {
			c.Out = append(append(c.Out, ','), other.JWK...)
		}
	}
	c.Out = append(wire.AppendMember(c.Out, `],"root_key":`, current.Root), '}')
	c.Reply(fasthttp.StatusOK)
}

// serveProblem handles GET /problems/{id}: it explains a code; browsers get a page.
func serveProblem(c *edge.Call) {
	if c.ServePage(c.Site, c.PortalRequest()) {
		return
	}
	told, p := problem.Explain(core.Code(c.PathID))
	if p != nil {
		c.Refuse(p)
		return
	}
	if c.NoSignUps() {
		told.WithoutSignUps()
	}
	sendPublic(c, told)
}

// servePlans handles GET /api/v1/plans.
func servePlans(c *edge.Call) {
	plans := wire.ShowPlans()
	if c.NoSignUps() {
		plans.Items = plans.Items[:0]
	}
	sendPublic(c, plans)
}

// sendPublic replies with v as JSON. It must be the same for everyone and only change with a
// new release or setting, since it may be cached.
func sendPublic(c *edge.Call, v any) {
	var err error
	if c.Out, err = wire.AppendJSON(c.Out[:0], v); err != nil {
		c.Fail(err)
		return
	}
	h := &c.HTTP.Response.Header
	h.Set("Cache-Control", "public, max-age=300")
	h.Set("Vary", edge.AcceptVaries)
	c.Reply(fasthttp.StatusOK)
}

// serveRegions handles GET /api/v1/regions.
func serveRegions(c *edge.Call) {
	c.Send(fasthttp.StatusOK, struct {
		Items []string `json:"items"`
	}{c.Shard.Regions()})
}
