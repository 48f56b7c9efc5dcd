// Package api assembles the HTTP API of a node from the packages below it. Each of seats, account, tenants, vendors,
// invoices, public, scim and admin serves one audience, and imports none of the others. They share edge, problem and wire.
//
// A handler decodes a request, makes a call into package shard and encodes the answer. It must not depend on how a
// checkout is decided, nor on which group decides it.
package api

import (
	"cmp"
	"context"
	_ "embed"
	"errors"
	"time"

	"github.com/cloudlicenses/cloudlicenses"
	"github.com/cloudlicenses/cloudlicenses/api/account"
	"github.com/cloudlicenses/cloudlicenses/api/admin"
	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/invoices"
	"github.com/cloudlicenses/cloudlicenses/api/openid"
	"github.com/cloudlicenses/cloudlicenses/api/public"
	"github.com/cloudlicenses/cloudlicenses/api/scim"
	"github.com/cloudlicenses/cloudlicenses/api/seats"
	"github.com/cloudlicenses/cloudlicenses/api/tenants"
	"github.com/cloudlicenses/cloudlicenses/api/vendors"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/notify"
	"github.com/cloudlicenses/cloudlicenses/internal/security/dnstxt"
	"github.com/cloudlicenses/cloudlicenses/internal/telemetry/monitor"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/accounts"
	"github.com/cloudlicenses/cloudlicenses/portal"
	"github.com/cloudlicenses/cloudlicenses/portal/manual"
)

// openAPI is the OpenAPI description of every route. A test checks it against the routes and real replies.
//
//go:embed openapi.yaml
var openAPI []byte

// Config configures a node's API server.
type Config struct {
	// New sets Demo and Docs.
	edge.Config

	// Resolver is the "host:port" of the DNS resolver that finds the records of sign-ups and
	// white-label hosts; if it is empty, none can be verified.
	Resolver string
	// DeletionGrace is how long a tenant's deletion can be undone; 0 means
	// core.DeletionGrace.
	DeletionGrace time.Duration
	// Webhooks is the configuration they are delivered with: a URL that deliveries could not
	// reach is refused when it is set.
	Webhooks notify.WebhookConfig
	// Providers restricts where tenants' OpenID providers may be; its Timeout is ignored.
	Providers notify.WebhookConfig
	// Operators is where operators can log in to their portal without a token.
	Operators accounts.OperatorsOpenID
	// DevDNS is the DNS server of the dev command, whose records PUT /v1/dev/dns sets. If it
	// is nil, that path is not served.
	DevDNS *dnstxt.Server
	// OneProcess means that all nodes run in this process, so that none can be removed.
	OneProcess bool
	// NoMail means that this node has no way to send mail.
	NoMail bool
	// Warnings returns what else /readyz has to warn of; nil: nothing.
	Warnings func() []string
	About    monitor.About
	// DataDir is the node's data folder; empty: every backup reads all files.
	DataDir string
}

// Server is the API of one node. The embedded server is that of the public address.
type Server struct {
	*edge.Server
	Admin   *admin.Server
	Seats   *seats.Service
	Account *account.Service
	Tenants *tenants.Service
	Vendors *vendors.Service
	Public  *public.Service

	// TenantsOpenID and OperatorsOpenID ask the providers, and remember what they have said.
	TenantsOpenID, OperatorsOpenID *openid.Providers
}

// New returns the API of a node. Serve and Admin.Serve open its addresses.
func New(cfg Config) *Server {
	cfg.Demo, cfg.Docs = cfg.DevDNS != nil, new(portal.Docs)
	cfg.Config = cfg.WithDefaults()
	grace := cmp.Or(cfg.DeletionGrace, core.DeletionGrace)
	s := &Server{
		Server:        edge.New(cfg.Config),
		TenantsOpenID: openid.NewProviders(cfg.Providers), OperatorsOpenID: openid.NewProviders(cfg.Operators.Network),
	}
	s.Admin = admin.New(s.Server, admin.Config{
		Shard: cfg.Shard, Node: cfg.Node, NodeID: cfg.NodeID, DataDir: cfg.DataDir, Logger: cfg.Logger, Metrics: cfg.Metrics,
		IdleTimeout: cfg.IdleTimeout, DeletionGrace: grace, Operators: cfg.Operators, OpenID: s.OperatorsOpenID,
		DevDNS: cfg.DevDNS, OneProcess: cfg.OneProcess, NoMail: cfg.NoMail, Warnings: cfg.Warnings, About: cfg.About, Routes: platformInvoiceRoutes(cfg.Shard),
	})
	s.Seats = seats.New(s.Signers)
	s.Account = account.New(account.Config{
		Shard: cfg.Shard, Node: cfg.Node, URLs: s.URLs, Signers: s.Signers, OpenID: s.TenantsOpenID, Providers: cfg.Providers,
		Webhooks: cfg.Webhooks, Remembered: s.Admin.Remembered,
	})
	s.Tenants = tenants.New(s.Context(), tenants.Config{
		Shard: cfg.Shard, Node: cfg.Node, Logger: cfg.Logger, Metrics: cfg.Metrics, DeletionGrace: grace,
	})
	s.Vendors = vendors.New(vendors.Config{Signers: s.Signers, Resolver: cfg.Resolver, Webhooks: cfg.Webhooks})
	s.Public = public.New(public.Config{Signers: s.Signers, Resolver: cfg.Resolver, OpenAPI: openAPI})
	s.Route(scim.Routes(), s.Seats.Routes(), s.Public.Routes(), s.Account.Routes(), s.Tenants.Routes(), s.Vendors.Routes(), invoices.Routes())
	cfg.Docs.Manual = manual.New(manual.Sources{Files: cloudlicenses.Manual, OpenAPI: openAPI, Readers: s.readersOf, Now: cfg.Shard.Now})
	if cfg.Node != nil {
		cfg.Metrics.MustRegister(s.Account.NodeMetrics(s.Context()))
	}
	return s
}

// Shutdown stops accepting connections, finishes requests in flight with "Connection: close",
// and returns when all connections are closed, or with ctx's error.
func (s *Server) Shutdown(ctx context.Context) error {
	s.Tenants.Close()
	s.Seats.Close()
	return errors.Join(s.Server.Shutdown(ctx), s.Admin.Shutdown(ctx))
}
