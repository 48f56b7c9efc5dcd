package api

import (
	"bytes"
	"slices"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// audience says on which hosts a route is served, and to whom.
type audience uint8

const (
	onTenant     audience = iota // <tenant>.<domain>, with a key of that tenant
	onApex                       // <domain> itself, without a key
	onAnywhere                   // every host of the platform and its vendors, without a key
	forUsers                     // <tenant>.<domain>, with the session of a user
	onTenantOpen                 // <tenant>.<domain>, without key or session
	everywhere                   // any Host, without a key

	onVendors      // vendors.<domain>, with a vendor's key or user session
	forVendorUsers // vendors.<domain>, with a user session
	onVendorsOpen  // vendors.<domain>, without key or session
)

// ofTenant reports whether a route is served only on tenants' hosts.
func (a audience) ofTenant() bool { return a == onTenant || a == forUsers || a == onTenantOpen }

// ofVendors reports whether a route is served only on the vendors' host.
func (a audience) ofVendors() bool {
	return a == onVendors || a == forVendorUsers || a == onVendorsOpen
}

// open reports whether a route needs neither a key nor a session.
func (a audience) open() bool {
	switch a {
	case onApex, onAnywhere, onTenantOpen, everywhere, onVendorsOpen:
		return true
	case onTenant, forUsers, onVendors, forVendorUsers:
	}
	return false
}

// route is one row of the routing table, which the tests compare with openapi.yaml and the
// access rules.
type route struct {
	method string
	path   string // as in openapi.yaml, with at most one {id}
	name   string // in metrics and logs
	on     audience
	// scope that a key needs. For a tenant's key, its group checks it; here it is only documentation.
	scope  core.Scope
	handle func(*call)
	index  int // its place in the table, set by newRouters
	// action that the user's role must permit; on a tenant's or the vendors' host 0 means that
	// only keys are accepted.
	action core.Action
}

// routeTable returns all routes of the public address. A route that is missing here is not
// served, and one that is missing in the access test fails it.
func routeTable() []route {
	return slices.Concat(todayRoutes(), []route{
		{"POST", "/api/v1/licenses/checkout", "checkout", onTenant, core.ScopeCheckout, (*call).serveCheckout, 0, 0},
		{"POST", "/api/v1/licenses/heartbeat", "heartbeat", onTenant, core.ScopeCheckout, (*call).serveHeartbeat, 0, 0},
		{"POST", "/api/v1/licenses/return", "return", onTenant, core.ScopeReturn, (*call).serveReturn, 0, 0},
		{"POST", "/api/v1/licenses/batch", "batch", onTenant, core.ScopeCheckout, (*call).serveBatch, 0, 0},
		{"GET", "/api/v1/licenses", "licenses", onTenant, core.ScopeCheckout, (*call).serveLicenses, 0, core.ActViewLicenses},
		{"GET", "/api/v1/licenses/{id}", "license", onTenant, core.ScopeCheckout, (*call).serveLicense, 0, core.ActViewLicenses},
		{"GET", "/api/v1/leases", "leases", onTenant, core.ScopeCheckout, (*call).serveLeases, 0, core.ActViewLeases},
		{"POST", "/api/v1/tenants/register", "register", onApex, 0, (*call).serveRegister, 0, 0},
		{"POST", "/api/v1/tenants/verify", "verify", onApex, 0, (*call).serveVerify, 0, 0},
		{"GET", "/.well-known/jwks.json", "jwks", onAnywhere, 0, (*call).serveJWKS, 0, 0},
		{"GET", "/openapi.yaml", "openapi", everywhere, 0, (*call).serveOpenAPI, 0, 0},
		{"GET", "/api/v1/plans", "plans", onAnywhere, 0, (*call).servePlans, 0, 0},
		{"GET", "/api/v1/regions", "regions", onAnywhere, 0, (*call).serveRegions, 0, 0},
		{"GET", "/problems/{id}", "problem", onAnywhere, 0, (*call).serveProblem, 0, 0},
		{"GET", "/healthz", "health", everywhere, 0, (*call).serveHealth, 0, 0},
		{"GET", "/", "welcome", everywhere, 0, (*call).serveWelcome, 0, 0},
	}, userRoutes(), lifeRoutes(), keyRoutes(), clientCARoutes(), auditRoutes(), webhookRoutes(), ssoRoutes(), vendorRoutes(), vendorLicenseRoutes(), customerRoutes(), linkedVendorRoutes(),
		costRoutes(), billingRoutes(), invoiceRoutes(), analyticsRoutes(), eventRoutes(), fingerprintRoutes(), alertRoutes(), recordRoutes(), vendorMonthRoutes(), metricsRoutes(),
		queueRoutes(), seatRequestRoutes(), freeSeatRoutes(), rightSizeRoutes(), seatRuleRoutes())
}

// router finds routes by path.
type router struct {
	exact    map[string][]*route
	prefixed []prefixed
}

// prefixed holds the routes of a path that contains {id}.
type prefixed struct {
	prefix, suffix string // before and after the {id}
	routes         []*route
}

// newRouters returns the router for the vendors' host and the one for all others.
func newRouters(table []route) (vendors, others *router) {
	for i := range table {
		table[i].index = i
	}
	vendors = newRouter(table, func(a audience) bool { return a.ofVendors() || a == onAnywhere || a == everywhere })
	others = newRouter(table, func(a audience) bool { return !a.ofVendors() })
	return vendors, others
}

func newRouter(table []route, serves func(audience) bool) *router {
	r := &router{exact: make(map[string][]*route)}
	for i := range table {
		row := &table[i]
		if !serves(row.on) {
			continue
		}
		prefix, suffix, isPrefixed := strings.Cut(row.path, "{id}")
		if !isPrefixed {
			r.exact[row.path] = append(r.exact[row.path], row)
			continue
		}
		at := -1
		for j := range r.prefixed {
			if r.prefixed[j].prefix == prefix && r.prefixed[j].suffix == suffix {
				at = j
			}
		}
		if at < 0 {
			at, r.prefixed = len(r.prefixed), append(r.prefixed, prefixed{prefix: prefix, suffix: suffix})
		}
		r.prefixed[at].routes = append(r.prefixed[at].routes, row)
	}
	return r
}

// find returns the routes for a path, and its {id} if it has one. An exact match takes
// precedence.
func (r *router) find(path []byte) (rows []*route, id []byte) {
	if rows = r.exact[string(path)]; rows != nil {
		return rows, nil
	}
	for i := range r.prefixed {
		p := &r.prefixed[i]
		if len(path) <= len(p.prefix)+len(p.suffix) || string(path[:len(p.prefix)]) != p.prefix ||
			string(path[len(path)-len(p.suffix):]) != p.suffix {
			continue
		}
		id = path[len(p.prefix) : len(path)-len(p.suffix)]
		if bytes.IndexByte(id, '/') < 0 {
			return p.routes, id
		}
	}
	return nil, nil
}

// choose returns the route for a method; GET routes also answer HEAD.
func choose(rows []*route, method []byte) *route {
	for _, row := range rows {
		if row.method == string(method) || (row.method == "GET" && string(method) == "HEAD") {
			return row
		}
	}
	return nil
}

// allowed returns the value of the Allow header for rows.
func allowed(rows []*route) string {
	var methods []string
	for _, row := range rows {
		methods = append(methods, row.method)
		if row.method == "GET" {
			methods = append(methods, "HEAD")
		}
	}
	return strings.Join(methods, ", ")
}
