package account

import (
	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// auditRoutes returns the routes for a tenant's audit log.
func (s *Service) auditRoutes() []edge.Route {
	return []edge.Route{
		{Method: "GET", Path: "/api/v1/audit", Name: "audit", On: edge.ForUsers, Action: core.ActViewAudit, Handle: serveAudit},
		{Method: "GET", Path: "/api/v1/audit/head", Name: "audit_head", On: edge.ForUsers, Action: core.ActViewAudit, Handle: s.serveAuditHead},
		{Method: "GET", Path: "/api/v1/audit/verify", Name: "audit_verify", On: edge.ForUsers, Action: core.ActViewAudit, Handle: s.serveVerifyAudit},
		{Method: "GET", Path: "/api/v1/audit/archive", Name: "audit_archive", On: edge.ForUsers, Action: core.ActViewAudit, Handle: s.serveAuditArchive},
		{Method: "GET", Path: "/api/v1/audit/retention", Name: "audit_retention", On: edge.ForUsers, Action: core.ActViewAudit, Handle: serveRetention},
		{Method: "PUT", Path: "/api/v1/audit/retention", Name: "audit_retention_set", On: edge.ForUsers, Action: core.ActDeleteTenant, Handle: serveSetRetention},
		{Method: "GET", Path: "/api/v1/requests/{id}", Name: "request", On: edge.ForUsers, Action: core.ActViewAudit, Handle: s.serveRequest},
	}
}

// serveAudit handles GET /api/v1/audit: one page as JSON, or all matching records as CSV or
// JSON Lines.
func serveAudit(c *edge.Call) {
	o, ok := c.Options()
	if !ok {
		return
	}
	args := c.HTTP.QueryArgs()
	query, invalid := edge.ParseAuditQuery(func(name string) string { return string(args.Peek(name)) })
	if len(invalid) > 0 {
		c.RefuseParameters(invalid)
		return
	}
	if query.Search, ok = c.Search(); !ok {
		return
	}
	query.Cursor, query.Limit = o.Cursor, o.Limit
	c.HTTP.Response.Header.Set("Vary", "Accept")
	if kind := c.Preferred(wire.TypeCSV, wire.TypeLines); kind != "" {
		exportAudit(c, kind, &query, o)
		return
	}
	if list, ok := auditPage(c, &query, o); ok {
		c.Send(fasthttp.StatusOK, wire.NewPage(list.Items, list.Next, wire.ShowAudit(c.Tenant)))
	}
}

// auditPage reads one page. If it returns false, the refusal has been sent.
func auditPage(c *edge.Call, query *license.ListAudit, o edge.ListOptions) (*license.AuditPage, bool) {
	if query.Search != "" {
		return c.SearchAudit(*query, o)
	}
	return edge.Read(c, license.QueryAudit, query, o)
}
