package edge

import (
	"time"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/wire"
)

// Handle answers a request. It serves the routes that exist for every Host, such as a node's bare address, and
// passes all other requests to serve.
func (s *Server) Handle(ctx *fasthttp.RequestCtx) {
	defer s.recoverRequest(ctx)
	path := ctx.Path()
	for _, row := range s.everywhere {
		if row.Path == string(path) {
			if s.serveStranger(ctx, row) {
				return
			}
			break
		}
	}
	s.serve(ctx)
}

// serveStranger serves row if the Host does not belong to the platform. It returns false if
// the request must be handled normally.
func (s *Server) serveStranger(ctx *fasthttp.RequestCtx, row *Route) bool {
	start := time.Now()
	c := s.Acquire(ctx)
	defer s.Release(c)
	asked := row.Path == "/" && string(ctx.Method()) == fasthttp.MethodOptions
	if !asked && choose([]*Route{row}, ctx.Method()) == nil || !validQuery(ctx.URI().QueryString()) {
		return false
	}
	// Health is the same for every host, and must not wait for a lookup.
	if row.Path != "/healthz" && !asked && !c.byAddress() {
		if _, p := c.host(); p != problemNoTenant {
			return false
		}
	}
	c.Route, c.Site = row, site{stranger: true}
	if asked {
		c.serveOptions()
	} else {
		row.Handle(c)
	}
	s.metrics.observe(c.routeIndex(), problemIndexOrOK(c.code), time.Since(start))
	return true
}

// byAddress reports whether the request names no host, or a bare address, as the health checks of
// load balancers do.
func (c *Call) byAddress() bool {
	name, ok := HostName(c.HTTP.Host())
	if !ok || name[0] == '[' {
		return true
	}
	last := name[len(name)-1] // no top-level domain ends in a digit (RFC 3696, 2)
	return last >= '0' && last <= '9'
}

// serveOptions handles OPTIONS /, with which HAProxy asks for a node's health by default.
func (c *Call) serveOptions() {
	if reasons := c.server.Unfit(); len(reasons) > 0 {
		c.sendHealth(reasons)
		return
	}
	h := &c.HTTP.Response.Header
	h.SetBytesV(wire.HeaderRequestID, c.ID.Text[:])
	h.Set("Allow", allowed([]*Route{c.Route})+", "+fasthttp.MethodOptions)
	c.HTTP.SetStatusCode(fasthttp.StatusNoContent)
}

// serveWelcome handles GET /: it points to what is served; browsers get the portal. Whoever asks
// by address is told if the node can't serve: load balancers ask here unless they are told where.
func (c *Call) serveWelcome() {
	if c.ServePage(c.Site, c.PortalRequest()) {
		return
	}
	if c.Site.stranger && c.byAddress() {
		if reasons := c.server.Unfit(); len(reasons) > 0 {
			c.sendHealth(reasons)
			return
		}
	}
	c.Out = append(c.Out[:0], `{"service":"cloudlicenses"`...)
	c.Out = wire.AppendMember(c.Out, `,"tenants":`, c.URLs.Problems.Tenant)
	c.Out = wire.AppendMember(c.Out, `,"openapi":`, c.URLs.BaseURL()+"/openapi.yaml")
	c.Out = append(c.Out, "}\n"...)
	c.HTTP.Response.Header.Set("Cache-Control", "public, max-age=300")
	c.HTTP.Response.Header.Set("Vary", AcceptVaries)
	c.Reply(fasthttp.StatusOK)
}
