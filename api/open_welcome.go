package api

import (
	"time"

	"github.com/valyala/fasthttp"
)

// front serves the routes that exist for every Host, such as a node's bare address, and passes
// all other requests to handle.
func (s *Server) front(ctx *fasthttp.RequestCtx) {
	defer s.recoverRequest(ctx)
	path := ctx.Path()
	for _, row := range s.everywhere {
		if row.path == string(path) {
			if s.serveStranger(ctx, row) {
				return
			}
			break
		}
	}
	s.handle(ctx)
}

// serveStranger serves row if the Host does not belong to the platform. It returns false if
// the request must be handled normally.
func (s *Server) serveStranger(ctx *fasthttp.RequestCtx, row *route) bool {
	start := time.Now()
	c := s.acquire(ctx)
	defer s.release(c)
	asked := row.path == "/" && string(ctx.Method()) == fasthttp.MethodOptions
	if !asked && choose([]*route{row}, ctx.Method()) == nil || !validQuery(ctx.URI().QueryString()) {
		return false
	}
	// Health is the same for every host, and must not wait for a lookup.
	if row.path != "/healthz" && !asked && !c.byAddress() {
		if _, p := c.host(); p != problemNoTenant {
			return false
		}
	}
	c.route, c.site = row, site{stranger: true}
	if asked {
		c.serveOptions()
	} else {
		row.handle(c)
	}
	s.metrics.observe(c.routeIndex(), problemIndexOrOK(c.code), time.Since(start))
	return true
}

// byAddress reports whether the request names no host, or a bare address, as the health checks of
// load balancers do.
func (c *call) byAddress() bool {
	name, ok := hostName(c.ctx.Host())
	if !ok || name[0] == '[' {
		return true
	}
	last := name[len(name)-1] // no top-level domain ends in a digit (RFC 3696, 2)
	return last >= '0' && last <= '9'
}

// serveOptions handles OPTIONS /, with which HAProxy asks for a node's health by default.
func (c *call) serveOptions() {
	if reasons := c.server.unfit(); len(reasons) > 0 {
		c.sendHealth(reasons)
		return
	}
	h := &c.ctx.Response.Header
	h.SetBytesV(headerRequestID, c.id.text[:])
	h.Set("Allow", allowed([]*route{c.route})+", "+fasthttp.MethodOptions)
	c.ctx.SetStatusCode(fasthttp.StatusNoContent)
}

// serveWelcome handles GET /: it points to what is served; browsers get the portal. Whoever asks
// by address is told if the node can't serve: load balancers ask here unless they are told where.
func (c *call) serveWelcome() {
	if c.servePage(c.site, c.portalRequest()) {
		return
	}
	if c.site.stranger && c.byAddress() {
		if reasons := c.server.unfit(); len(reasons) > 0 {
			c.sendHealth(reasons)
			return
		}
	}
	c.out = append(c.out[:0], `{"service":"cloudlicenses"`...)
	c.out = appendMember(c.out, `,"tenants":`, c.server.problemType.tenant)
	c.out = appendMember(c.out, `,"openapi":`, c.server.BaseURL()+"/openapi.yaml")
	c.out = append(c.out, "}\n"...)
	c.ctx.Response.Header.Set("Cache-Control", "public, max-age=300")
	c.ctx.Response.Header.Set("Vary", acceptVaries)
	c.reply(fasthttp.StatusOK)
}
