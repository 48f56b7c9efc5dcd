// Package vendors is the API for software vendors and their CRMs: products, licenses, customers, usage and sales.
package vendors

import (
	"slices"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/signing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/notify"
)

// Config is what the vendors' routes need besides their calls.
type Config struct {
	// Signers sign license packages.
	Signers *signing.Keys
	// Resolver is the "host:port" of the DNS resolver that finds the records of white-label hosts.
	Resolver string
	// Webhooks is the configuration that invoices are delivered with.
	Webhooks notify.WebhookConfig
}

// Service serves the routes of vendors.
type Service struct {
	cfg          Config
	contactMails contactMails
	invitations  edge.Window[core.VendorID] // to sign up
}

// New returns a service.
func New(cfg Config) *Service { return &Service{cfg: cfg} }

// Routes returns the service's routes.
func (s *Service) Routes() []edge.Route {
	return slices.Concat(s.vendorSettingsRoutes(), vendorProductRoutes(), s.salesRoutes(), s.vendorLicenseRoutes(),
		customerRoutes(), analyticsRoutes(), recordRoutes())
}
