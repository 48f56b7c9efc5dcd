package api

import (
	"context"
	"crypto/x509"
	"errors"
	"io"
	"log"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/valyala/fasthttp"
	"go.opentelemetry.io/otel/trace"

	"github.com/cloudlicenses/cloudlicenses/api/guard"
	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/internal/billing/invoicing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/notify"
	"github.com/cloudlicenses/cloudlicenses/internal/security/dnstxt"
	"github.com/cloudlicenses/cloudlicenses/internal/telemetry/tracing"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"
	"github.com/cloudlicenses/cloudlicenses/portal"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// Config configures a node's API server.
type Config struct {
	Shard *shard.Shard
	// Node answers requests for members and groups on the admin address, and lets nodes join.
	Node   *cluster.Node
	NodeID string
	// Domain is the platform's domain, such as "cloudlicenses.com"; tenants are at
	// <tenant>.<Domain>.
	Domain string
	// Scheme and Port are used for URLs in replies. Empty means "https", and 0 the scheme's
	// default port.
	Scheme string
	Port   int
	// TrustedProxies are the networks whose X-Forwarded-For is trusted, and whose Client-Cert if
	// ProxyClientCerts is set: only a proxy that replaces this field may be trusted with it.
	TrustedProxies   []netip.Prefix
	ProxyClientCerts bool
	// ClientCAs returns the cluster's CAs of client certificates, which count for tenants that have
	// none of their own; nil: there are none.
	ClientCAs func() *x509.CertPool
	// IdleTimeout is after how long an idle connection is closed; 0 means
	// core.IdleTimeout.
	IdleTimeout time.Duration
	// MaxAnonymous and MaxAnonymousPerClient bound the connections without a valid key or
	// session; 0 means the constants of these names.
	MaxAnonymous, MaxAnonymousPerClient int
	// Logger receives 5xx responses and slow requests, and at level debug all others; nil means
	// slog.Default.
	Logger *slog.Logger
	// Tracer records the requests that Sampler takes; both nil: none is traced.
	Tracer  trace.Tracer
	Sampler *tracing.Sampler
	// Metrics is where the server registers its metrics, and what /metrics serves; nil means a
	// new registry.
	Metrics *prometheus.Registry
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
	Operators OperatorsOpenID
	// DevDNS is the DNS server of the dev command, whose records PUT /v1/dev/dns sets. If it
	// is nil, that path is not served.
	DevDNS *dnstxt.Server
	// OneProcess means that all nodes run in this process, so that none can be removed.
	OneProcess bool
	// Warnings returns what else /readyz has to warn of; nil: nothing.
	Warnings func() []string
	About    About
	// Portal is the web application served to browsers; nil means the embedded one.
	Portal *portal.App
}

// Server is the API server of one node. It is safe for concurrent use.
type Server struct {
	waiters waiters
	cfg     Config
	shard   *shard.Shard
	hosts   *platform.Hosts
	costs   *invoicing.Costs
	logger  *slog.Logger
	router  *router // for every host but the vendors'
	vendors *router // for the vendors' host
	metrics *metrics
	portal  *portal.App
	refused refusals
	traffic traffic
	replies replies
	lines   *lines
	loads   sync.Map // *load by cluster.GroupID
	proxies proxies
	signers signers
	openID  *providers // of the tenants
	trusts  *trusts

	operatorsID *providers

	backupFailed   atomic.Pointer[failedBackup] // nil: the last one worked here
	backedUpMillis atomic.Int64                 // when one last did; 0: none since the start

	registrations registrations
	contactMails  contactMails
	invitations   window[core.VendorID] // to sign up
	proofs        proofs
	events        *hub

	http  *fasthttp.Server
	admin *http.Server
	h2    *h2

	domain      string // lower case, no port
	portSuffix  string // ":8080", or empty
	problemType problemURLs
	everywhere  []*route // the routes that are served on every host
	portalRoute *route   // under which requests for the portal are counted and logged
	calls       sync.Pool

	// ctx ends when Shutdown is done, or gives up waiting.
	ctx    context.Context
	cancel context.CancelFunc
}

// New returns the API server of a node; call Serve and ServeAdmin to open its addresses.
func New(cfg Config) *Server {
	if cfg.Scheme == "" {
		cfg.Scheme = "https"
	}
	if cfg.Logger == nil {
		cfg.Logger = slog.Default()
	}
	if cfg.Metrics == nil {
		cfg.Metrics = prometheus.NewRegistry()
	}
	if cfg.DeletionGrace == 0 {
		cfg.DeletionGrace = core.DeletionGrace
	}
	if cfg.IdleTimeout == 0 {
		cfg.IdleTimeout = core.IdleTimeout
	}
	if cfg.Portal == nil {
		cfg.Portal = portal.Embedded()
	}
	table := routeTable()
	s := &Server{
		cfg:     cfg,
		shard:   cfg.Shard,
		hosts:   platform.NewHosts(cfg.Shard),
		costs:   invoicing.NewCosts(cfg.Shard),
		logger:  cfg.Logger,
		portal:  cfg.Portal,
		proxies: proxies(cfg.TrustedProxies),
		openID:  newProviders(cfg.Providers),
		trusts:  newTrusts(cfg.Shard, cfg.ClientCAs),
		lines:   newLines(cfg.Logger),
		domain:  strings.ToLower(strings.TrimSuffix(cfg.Domain, ".")),
	}
	s.operatorsID = newProviders(cfg.Operators.Network)
	s.vendors, s.router = newRouters(table)
	s.portalRoute = &route{name: "portal", index: len(table)}
	s.metrics = newMetrics(cfg.Metrics, table, s.portalRoute)
	if cfg.Port != 0 {
		s.portSuffix = ":" + strconv.Itoa(cfg.Port)
	}
	s.problemType = problemURLs{prefix: s.BaseURL() + "/problems/", tenant: s.TenantURL("{tenant}")}
	for i := range table {
		if table[i].on == everywhere {
			s.everywhere = append(s.everywhere, &table[i])
		}
	}
	s.events = newHub(s)
	s.metrics.streams(cfg.Metrics, s.events)
	s.calls.New = func() any { return &call{server: s} }
	s.ctx, s.cancel = context.WithCancel(context.Background())
	s.http = newHTTP(s.front)
	s.http.ErrorHandler = s.handleError
	s.h2 = s.newH2()
	s.http.NextProto("h2", s.h2.serve)
	s.admin = s.newAdmin()
	return s
}

// newHTTP returns the public HTTP server. It has no timeouts of its own: fasthttp has only one
// for header and body together, so the guard sets them all.
func newHTTP(handler fasthttp.RequestHandler) *fasthttp.Server {
	return &fasthttp.Server{
		Handler: handler,
		// Large enough for any header that the guard accepts.
		ReadBufferSize:               core.MaxHeaderBytes + 512,
		MaxRequestBodySize:           core.MaxBodyBytes,
		DisablePreParseMultipartForm: true,
		NoDefaultServerHeader:        true,
		NoDefaultContentType:         true,
		CloseOnShutdown:              true,
		SecureErrorLogMessage:        true,
		TCPKeepalive:                 true,
		Logger:                       quiet{},
	}
}

// quiet drops fasthttp's own log lines: all of them are about connections broken by clients.
type quiet struct{}

// Printf drops a line.
func (quiet) Printf(string, ...any) {}

// discardLog drops net/http's log lines about broken connections.
var discardLog = log.New(io.Discard, "", 0)

// Serve serves the public address until Shutdown. ln may be a TLS listener; if its ALPN offers
// h2 besides http/1.1, both are served.
func (s *Server) Serve(ln net.Listener) error {
	places := connections()
	port := guard.NewPort(ln, places, s.logger)
	// fasthttp's shutdown closes only the listeners that it serves by then.
	defer context.AfterFunc(s.ctx, func() { _ = port.Close() })()
	return s.http.Serve(&guard.Listener{
		Port: port, Refuse: s.refuseRaw, ByHead: s.byHead, IdleTimeout: s.cfg.IdleTimeout,
		Anonymous: s.anonymous(places),
	})
}

// connections returns the maximum number of open connections on the public address: half of
// the files that the process may open. The rest is for the node's own files, its peers and its
// operators. It stays below fasthttp's own limit.
func connections() int {
	const most = fasthttp.DefaultConcurrency / 2
	files, err := openFiles()
	if err != nil {
		return most
	}
	return int(min(files/2, most))
}

// adminShare: the admin address may have 1/adminShare as many connections.
const adminShare = 8

// ServeAdmin serves the admin address until Shutdown.
func (s *Server) ServeAdmin(ln net.Listener) error {
	port := guard.NewPort(ln, max(connections()/adminShare, 1), s.logger)
	s.admin.ConnState = func(_ net.Conn, state http.ConnState) {
		if state == http.StateClosed || state == http.StateHijacked {
			port.Left()
		}
	}
	if err := s.admin.Serve(port); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}

// Shutdown stops accepting connections, finishes requests in flight with "Connection: close",
// and returns when all connections are closed, or with ctx's error.
func (s *Server) Shutdown(ctx context.Context) error {
	defer s.cancel()
	defer context.AfterFunc(ctx, s.cancel)()
	defer s.lines.sum()
	s.events.close() // event streams never end by themselves
	s.waiters.close()
	// HTTP/2 first, since fasthttp waits for the connections that it handed over.
	err := s.h2.shutdown(ctx)
	return errors.Join(err, s.http.ShutdownWithContext(ctx), s.admin.Shutdown(ctx))
}

// BaseURL returns the base URL of the platform itself.
func (s *Server) BaseURL() string { return s.cfg.Scheme + "://" + s.domain + s.portSuffix }

// TenantURL returns the base URL of a tenant, as used in replies and tokens.
func (s *Server) TenantURL(tenant core.TenantID) string {
	return s.cfg.Scheme + "://" + string(tenant) + "." + s.domain + s.portSuffix
}

// VendorsURL returns the base URL of the vendors' host.
func (s *Server) VendorsURL() string {
	return s.cfg.Scheme + "://" + vendorsLabel + "." + s.domain + s.portSuffix
}

// handleError answers a request that fasthttp could not read.
func (s *Server) handleError(ctx *fasthttp.RequestCtx, err error) {
	defer s.recoverRequest(ctx)
	p := problem{code: core.MalformedRequest, detail: "the request could not be read"}
	var timeout net.Error
	switch {
	case errors.Is(err, fasthttp.ErrBodyTooLarge):
		p.code, p.detail = core.BodyTooLarge, bodyTooLarge
	case errors.As(err, &timeout) && timeout.Timeout():
		p.status, p.detail = fasthttp.StatusRequestTimeout, "the request did not arrive in time"
	case errors.Is(err, io.ErrUnexpectedEOF):
		p.detail = "the connection ended before the body did"
	}
	if g := guard.Of(ctx.Conn()); g != nil {
		g.Linger()
	}
	c := s.acquire(ctx)
	defer s.release(c)
	c.refuse(&p)
	s.countUnread(p.code)
}

// refuseRaw encodes a refusal by the guard as a complete HTTP response.
func (s *Server) refuseRaw(r *guard.Refusal) []byte {
	var id requestID
	id.next()
	body := appendProblem(nil, s.problemType, &problem{code: r.Code, status: r.Status, detail: r.Detail}, id.text[:], "")
	b := make([]byte, 0, 256+len(body))
	b = append(b, "HTTP/1.1 "...)
	b = strconv.AppendInt(b, int64(r.Status), 10)
	b = append(append(b, ' '), http.StatusText(r.Status)...)
	b = append(b, "\r\nDate: "...)
	b = time.Now().UTC().AppendFormat(b, http.TimeFormat)
	b = append(b, "\r\nContent-Type: application/problem+json\r\nConnection: close\r\nX-Request-Id: "...)
	b = append(b, id.text[:]...)
	b = append(b, "\r\nContent-Length: "...)
	b = strconv.AppendInt(b, int64(len(body)), 10)
	b = append(b, "\r\n\r\n"...)
	s.countUnread(r.Code)
	return append(b, body...)
}
