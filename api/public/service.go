// Package public is the API for anybody: sign-ups, and what the platform says of itself.
package public

import (
	"slices"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/signing"
)

// Config is what the public routes need besides their calls.
type Config struct {
	// Signers are published for whoever verifies tokens.
	Signers *signing.Keys
	// Resolver is the "host:port" of the DNS resolver that finds the records of sign-ups.
	Resolver string
	// OpenAPI is the description of the API.
	OpenAPI []byte
}

// Service serves the routes that need neither a key nor a session.
type Service struct {
	cfg           Config
	registrations registrations
	searches      registrations // for a login
}

// New returns a service.
func New(cfg Config) *Service { return &Service{cfg: cfg} }

// Routes returns the service's routes.
func (s *Service) Routes() []edge.Route {
	return slices.Concat([]edge.Route{
		{Method: "POST", Path: "/api/v1/tenants/register", Name: "register", On: edge.OnApex, Handle: unlessClosed(s.serveRegister)},
		{Method: "POST", Path: "/api/v1/tenants/verify", Name: "verify", On: edge.OnApex, Handle: unlessClosed(s.serveVerify)},
		{Method: "POST", Path: "/api/v1/login/find", Name: "login_find", On: edge.OnApex, Handle: s.serveFindLogin},
		{Method: "POST", Path: "/api/v1/login/find", Name: "login_find", On: edge.OnVendorsOpen, Handle: s.serveFindLogin},
		{Method: "GET", Path: "/.well-known/jwks.json", Name: "jwks", On: edge.OnAnywhere, Handle: s.serveJWKS},
		{Method: "GET", Path: "/openapi.yaml", Name: "openapi", On: edge.Everywhere, Handle: s.serveOpenAPI},
		{Method: "GET", Path: "/api/v1/plans", Name: "plans", On: edge.OnAnywhere, Handle: servePlans},
		{Method: "GET", Path: "/api/v1/regions", Name: "regions", On: edge.OnAnywhere, Handle: serveRegions},
		{Method: "GET", Path: "/problems/{id}", Name: "problem", On: edge.OnAnywhere, Handle: serveProblem},
	}, s.vendorSignUpRoutes(edge.OnVendorsOpen), s.vendorSignUpRoutes(edge.OnApex))
}
