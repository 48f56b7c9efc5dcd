package edge

import (
	"errors"
	"net/http"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/portal"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// Browsers get the portal on paths without an API route. On paths that both have, the Accept
// header decides, so that API clients never get a page.

// AcceptVaries is the Vary header of replies for which browsers get a page instead.
const AcceptVaries = "Accept"

// PortalRequest returns the parts of the request that the portal needs.
func (c *Call) PortalRequest() *portal.Request {
	h := &c.HTTP.Request.Header
	return &portal.Request{
		Method: string(c.HTTP.Method()), Path: string(c.HTTP.URI().Path()),
		Accept: string(h.Peek("Accept")), AcceptEncoding: string(h.Peek("Accept-Encoding")), IfNoneMatch: string(h.Peek("If-None-Match")),
	}
}

// servePortal answers with a file of the portal or the manual, or with a page if a browser navigates here.
// It returns false if none applies.
func (c *Call) servePortal(at site) bool {
	r := c.PortalRequest()
	if file := c.server.portal.File(r); file != nil {
		c.sendPortal(file)
		return true
	}
	// Unlike a page of the portal, the manual needs no look-up of the tenant, which an outage would hold up.
	of := portal.Unknown
	if !at.stranger && !at.Vendors && at.tenant == "" {
		of = portal.Apex
	}
	if page := c.server.cfg.Docs.Answer(c.server.portalPlace(of), r); page != nil {
		c.sendPortal(page)
		return true
	}
	return c.ServePage(at, r)
}

// ServePage answers with a page if a browser navigates here; otherwise it returns false.
func (c *Call) ServePage(at site, r *portal.Request) bool {
	if !r.Navigates() {
		return false
	}
	c.sendPortal(c.server.portal.Page(c.place(at), r))
	return true
}

// place returns what a page needs to know about its host.
func (c *Call) place(at site) *portal.Place {
	place := c.server.portalPlace(portal.Apex)
	switch {
	case at.stranger:
		place.Site = portal.Unknown
	case at.Vendors:
		place.Site = portal.Vendors
	case at.tenant != "":
		// If it is currently unknown whether the tenant exists, serve its page anyway: it will
		// query the API again.
		if _, err := c.Shard.Tenant(c.Context(), at.tenant); errors.Is(err, shard.ErrTenantNotFound) {
			place.Site = portal.Unknown
			break
		}
		place.Site, place.Tenant = portal.Tenant, string(at.tenant)
	}
	return place
}

func (s *Server) portalPlace(of portal.Site) *portal.Place {
	return &portal.Place{Site: of, Domain: s.Domain, Secure: s.cfg.Scheme == "https", Legal: s.cfg.Legal, NoSignUps: s.cfg.NoSignUps, Demo: s.cfg.Demo}
}

// NoSignUps reports whether only operators create accounts and choose plans.
func (c *Call) NoSignUps() bool { return c.server.cfg.NoSignUps }

// sendPortal sends the portal's answer.
func (c *Call) sendPortal(a *portal.Answer) {
	c.Route = c.server.portalRoute
	h := &c.HTTP.Response.Header
	h.SetBytesV(wire.HeaderRequestID, c.ID.Text[:])
	for _, field := range a.Headers {
		h.Set(field.Name, field.Value)
	}
	c.HTTP.SetStatusCode(a.Status)
	if a.Status != fasthttp.StatusNotModified {
		c.HTTP.Response.SetBodyRaw(a.Body)
	}
}

// ServePortal does the same on the admin address, for the operators' portal.
func (c *NetCall) ServePortal() bool {
	h := c.R.Header
	r := &portal.Request{
		Method: c.R.Method, Path: c.R.URL.Path,
		Accept: h.Get("Accept"), AcceptEncoding: h.Get("Accept-Encoding"), IfNoneMatch: h.Get("If-None-Match"),
	}
	app, place := c.edge.portal, c.edge.portalPlace(portal.Admin)
	answer := app.File(r)
	if answer == nil {
		answer = c.edge.cfg.Docs.Answer(place, r)
	}
	if answer == nil && r.Navigates() {
		answer = app.Page(place, r)
	}
	if answer == nil {
		return false
	}
	for _, field := range answer.Headers {
		c.W.Header().Set(field.Name, field.Value)
	}
	c.W.WriteHeader(answer.Status)
	if c.R.Method != http.MethodHead {
		_, _ = c.W.Write(answer.Body)
	}
	return true
}
