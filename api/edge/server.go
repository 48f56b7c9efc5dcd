package edge

import (
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"io"
	"log"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"runtime/debug"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/valyala/fasthttp"
	"go.opentelemetry.io/otel/trace"

	"github.com/cloudlicenses/cloudlicenses/api/guard"
	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/api/signing"
	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/telemetry/tracing"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"
	"github.com/cloudlicenses/cloudlicenses/portal"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// Config configures the public address of a node.
type Config struct {
	Shard *shard.Shard
	// Node tells whether this one can serve, and answers for members and groups on the admin address.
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
	// Places bounds the open connections; 0 means Connections.
	Places int
	// Logger receives 5xx responses and slow requests, and at level debug all others; nil means
	// slog.Default.
	Logger *slog.Logger
	// Tracer records the requests that Sampler takes; both nil: none is traced.
	Tracer  trace.Tracer
	Sampler *tracing.Sampler
	// Metrics is where the server registers its metrics, and what /metrics serves; nil means a new registry.
	Metrics *prometheus.Registry
	// Portal is the web application served to browsers; nil means the embedded one.
	Portal *portal.App
	Legal  portal.Legal
	// NoSignUps means that only operators create accounts and choose plans.
	NoSignUps bool
	// Demo means that this is the dev command, whose front page may picture the demo's companies.
	Demo bool
	// Docs is served at /docs; nil: nothing is.
	Docs *portal.Docs
}

// WithDefaults returns the configuration with a value for all that has a default.
func (cfg Config) WithDefaults() Config {
	cfg.Scheme = cmp.Or(cfg.Scheme, "https")
	cfg.Logger = cmp.Or(cfg.Logger, slog.Default())
	cfg.IdleTimeout = cmp.Or(cfg.IdleTimeout, core.IdleTimeout)
	cfg.Places = cmp.Or(cfg.Places, Connections())
	if cfg.Metrics == nil {
		cfg.Metrics = prometheus.NewRegistry()
	}
	if cfg.Portal == nil {
		cfg.Portal = portal.Embedded()
	}
	return cfg
}

// Server serves the public address of one node. It is safe for concurrent use.
type Server struct {
	*URLs
	// Signers sign with the cluster's keys.
	Signers *signing.Keys
	// Replies is what the node remembers of its replies, for operators.
	Replies replies

	cfg       Config
	shard     *shard.Shard
	hosts     *platform.Hosts
	logger    *slog.Logger
	router    *router // for every host but the vendors'
	vendors   *router // for the vendors' host
	metrics   *metrics
	portal    *portal.App
	refused   refusals
	undecided undecided
	traffic   traffic
	lines     *Lines
	loads     sync.Map // *load by cluster.GroupID
	proxies   proxies
	notices   proxyNotices
	trusts    *trusts
	room      *guard.Room
	pace      guard.Pace

	http *fasthttp.Server
	h2   *h2

	routes      []Route
	described   int      // so many of them come before those of SCIM
	everywhere  []*Route // the routes that are served on every host
	portalRoute *Route   // under which requests for the portal are counted and logged
	calls       sync.Pool

	stopping atomic.Bool
	// ctx ends when Shutdown is done, or gives up waiting.
	ctx    context.Context
	cancel context.CancelFunc
}

// New returns a server. Give it its routes with Route, and then call Serve.
func New(cfg Config) *Server {
	cfg = cfg.WithDefaults()
	s := &Server{
		URLs:    newURLs(cfg.Scheme, cfg.Domain, cfg.Port),
		Signers: signing.NewKeys(cfg.Shard),
		cfg:     cfg,
		shard:   cfg.Shard,
		hosts:   platform.NewHosts(cfg.Shard),
		logger:  cfg.Logger,
		portal:  cfg.Portal,
		proxies: proxies(cfg.TrustedProxies),
		trusts:  newTrusts(cfg.Shard, cfg.ClientCAs),
		lines:   NewLines(cfg.Logger),
	}
	s.room = s.newRoom(cfg.Places, debug.SetMemoryLimit(-1))
	s.calls.New = func() any { return &Call{server: s, Shard: s.shard, URLs: s.URLs} }
	s.ctx, s.cancel = context.WithCancel(context.Background())
	s.http = newHTTP(s.Handle)
	s.http.ErrorHandler = s.handleError
	s.h2 = s.newH2()
	s.http.NextProto("h2", s.h2.serve)
	return s
}

// Route sets the routes that are served besides the server's own. Call it once.
func (s *Server) Route(routes ...[]Route) {
	all := append(slices.Concat(routes...),
		Route{Method: "GET", Path: "/healthz", Name: "health", On: Everywhere, Handle: (*Call).serveHealth},
		Route{Method: "GET", Path: "/", Name: "welcome", On: Everywhere, Handle: (*Call).serveWelcome})
	s.routes = slices.DeleteFunc(slices.Clone(all), Route.ofSCIM)
	s.described = len(s.routes)
	s.routes = append(s.routes, slices.DeleteFunc(all, func(r Route) bool { return !r.ofSCIM() })...)
	s.vendors, s.router = newRouters(s.routes)
	s.portalRoute = &Route{Name: "portal", index: len(s.routes)}
	s.metrics = newMetrics(s.cfg.Metrics, s.routes, s.portalRoute)
	s.measureRoom()
	s.measurePace()
	for i := range s.routes {
		if s.routes[i].On == Everywhere {
			s.everywhere = append(s.everywhere, &s.routes[i])
		}
	}
}

// Routes returns the routes that openapi.yaml describes. Those of SCIM describe themselves.
func (s *Server) Routes() []Route { return s.routes[:s.described] }

// Context returns a context for work that outlasts a call. It ends when Shutdown is done, or gives up waiting.
func (s *Server) Context() context.Context { return s.ctx }

// newHTTP returns the public HTTP server. It has no timeouts of its own: fasthttp has only one
// for header and body together, so the guard sets them all.
func newHTTP(handler fasthttp.RequestHandler) *fasthttp.Server {
	return &fasthttp.Server{
		Handler: handler,
		// Large enough for any header that the guard accepts.
		ReadBufferSize:               core.MaxHeaderBytes + 512,
		MaxRequestBodySize:           core.MaxListBodyBytes, // the guard knows each route's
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
	port := guard.NewPort(ln, s.cfg.Places, s.logger)
	port.Pace = &s.pace
	// fasthttp's shutdown closes only the listeners that it serves by then.
	defer context.AfterFunc(s.ctx, func() { _ = port.Close() })()
	return s.http.Serve(&guard.Listener{
		Port: port, Refuse: s.refuseRaw, ByHead: s.byHead, IdleTimeout: s.cfg.IdleTimeout,
		Anonymous: s.anonymous(s.cfg.Places), Room: s.room, Exempt: s.isProxy, Unlisted: &s.notices.unlisted,
	})
}

// Connections returns the maximum number of open connections on the public address: half of
// the files that the process may open. The rest is for the node's own files, its peers and its
// operators. It stays below fasthttp's own limit.
func Connections() int {
	const most = fasthttp.DefaultConcurrency / 2
	files, err := openFiles()
	if err != nil {
		return most
	}
	return int(min(files/2, most))
}

// Shutdown stops accepting connections, finishes requests in flight with "Connection: close",
// and returns when all connections are closed, or with ctx's error.
func (s *Server) Shutdown(ctx context.Context) error {
	defer s.cancel()
	defer context.AfterFunc(ctx, s.cancel)()
	defer s.lines.Sum()
	s.stopping.Store(true)
	// HTTP/2 first, since fasthttp waits for the connections that it handed over.
	err := s.h2.shutdown(ctx)
	return errors.Join(err, s.http.ShutdownWithContext(ctx))
}

// handleError answers a request that fasthttp could not read.
func (s *Server) handleError(ctx *fasthttp.RequestCtx, err error) {
	defer s.recoverRequest(ctx)
	p := problem.Problem{Code: core.MalformedRequest, Detail: "the request could not be read"}
	var timeout net.Error
	switch {
	case errors.Is(err, fasthttp.ErrBodyTooLarge):
		p.Code, p.Detail = core.BodyTooLarge, problem.BodyTooLarge
	case errors.As(err, &timeout) && timeout.Timeout():
		p.Status, p.Detail = fasthttp.StatusRequestTimeout, "the request did not arrive in time"
	case errors.Is(err, io.ErrUnexpectedEOF):
		p.Detail = "the connection ended before the body did"
	}
	if g := guard.Of(ctx.Conn()); g != nil {
		g.Linger()
	}
	c := s.Acquire(ctx)
	defer s.Release(c)
	c.Refuse(&p)
	s.countUnread(p.Code)
}

// refuseRaw encodes a refusal by the guard as a complete HTTP response.
func (s *Server) refuseRaw(r *guard.Refusal) []byte {
	var id RequestID
	id.next()
	body := problem.Append(nil, s.Problems, &problem.Problem{Code: r.Code, Status: r.Status, Detail: r.Detail}, id.Text[:], "")
	b := make([]byte, 0, 256+len(body))
	b = append(b, "HTTP/1.1 "...)
	b = strconv.AppendInt(b, int64(r.Status), 10)
	b = append(append(b, ' '), http.StatusText(r.Status)...)
	b = append(b, "\r\nDate: "...)
	b = time.Now().UTC().AppendFormat(b, http.TimeFormat)
	b = append(b, "\r\nContent-Type: application/problem+json\r\nConnection: close\r\nX-Request-Id: "...)
	b = append(b, id.Text[:]...)
	b = append(b, "\r\nContent-Length: "...)
	b = strconv.AppendInt(b, int64(len(body)), 10)
	b = append(b, "\r\n\r\n"...)
	s.countUnread(r.Code)
	return append(b, body...)
}
