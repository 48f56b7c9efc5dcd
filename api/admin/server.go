// Package admin serves the admin address, on net/http: the API for operators, health checks, metrics and profiles.
package admin

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/pprof"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/guard"
	"github.com/cloudlicenses/cloudlicenses/api/openid"
	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/dnstxt"
	"github.com/cloudlicenses/cloudlicenses/internal/telemetry/monitor"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/accounts"
	"github.com/cloudlicenses/cloudlicenses/internal/transfer/backup"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// Config configures the admin address of a node.
type Config struct {
	Shard *shard.Shard
	// Node answers requests for members and groups, and lets nodes join.
	Node    *cluster.Node
	NodeID  string
	Logger  *slog.Logger
	Metrics *prometheus.Registry
	// DataDir is the node's data folder; empty: every backup reads all files.
	DataDir string
	// IdleTimeout is after how long an idle connection is closed.
	IdleTimeout time.Duration
	// DeletionGrace is how long a tenant's deletion can be undone.
	DeletionGrace time.Duration
	// Operators is where operators can log in to their portal without a token, and OpenID asks that provider.
	Operators accounts.OperatorsOpenID
	OpenID    *openid.Providers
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
	// Routes are served besides the package's own.
	Routes []Route
}

// Server serves the admin address of one node. It is safe for concurrent use.
type Server struct {
	cfg    Config
	edge   *edge.Server
	shard  *shard.Shard
	logger *slog.Logger
	lines  *edge.Lines
	http   *http.Server
	proofs edge.Proofs
	reads  *readLog

	started time.Time
	unready atomic.Pointer[string] // see notReady; nil: this node reaches all others

	sender         *backup.Sender
	backups        *prometheus.GaugeVec
	backupFailed   atomic.Pointer[failedBackup] // nil: the last one worked here
	backedUpMillis atomic.Int64                 // when one last did; 0: none since the start
}

// New returns the server for the node that has this public address.
func New(public *edge.Server, cfg Config) *Server {
	s := &Server{cfg: cfg, edge: public, shard: cfg.Shard, logger: cfg.Logger, lines: edge.NewLines(cfg.Logger), reads: newReadLog(), started: time.Now()}
	s.sender = newSender(&cfg)
	s.http = s.newHTTP()
	return s
}

// Routes returns every route that is served, but for the welcome, metrics and profiles.
func (s *Server) Routes() []Route {
	return slices.Concat(clusterRoutes(), accountRoutes(), s.cfg.Routes, operatorRoutes())
}

// ServeHTTP answers a request.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) { s.http.Handler.ServeHTTP(w, r) }

// Shutdown stops accepting connections, and returns when all are closed, or with ctx's error.
func (s *Server) Shutdown(ctx context.Context) error {
	defer s.lines.Sum()
	return s.http.Shutdown(ctx)
}

// newHTTP returns the HTTP server. It sets no limit on how long an answer
// may take: profiles, and tenants with a million licenses, take a while.
func (s *Server) newHTTP() *http.Server {
	mux := http.NewServeMux()
	for _, row := range s.Routes() {
		mux.Handle(row.Pattern, s.adminHandler(row))
	}
	mux.HandleFunc("GET /{$}", s.adminWelcome)
	mux.Handle("GET /metrics", s.nodeMetrics())
	mux.Handle("/debug/pprof/", s.forOperators(http.HandlerFunc(pprof.Index)))
	mux.Handle("/debug/pprof/cmdline", s.forOperators(http.HandlerFunc(pprof.Cmdline)))
	mux.Handle("/debug/pprof/mutex", s.forOperators(http.HandlerFunc(profileMutex)))
	mux.Handle("/debug/pprof/profile", s.forOperators(http.HandlerFunc(pprof.Profile)))
	mux.Handle("/debug/pprof/symbol", s.forOperators(http.HandlerFunc(pprof.Symbol)))
	mux.Handle("/debug/pprof/trace", s.forOperators(http.HandlerFunc(pprof.Trace)))
	return &http.Server{
		Handler:           s.edge.Recovering(s.problems(mux)),
		ReadHeaderTimeout: core.HeaderTimeout,
		ReadTimeout:       core.HeaderTimeout + core.BodyTimeout,
		IdleTimeout:       s.cfg.IdleTimeout,
		MaxHeaderBytes:    core.MaxHeaderBytes,
		ErrorLog:          slog.NewLogLogger(s.logger.Handler(), slog.LevelDebug),
	}
}

// adminWelcome handles GET /: it lists what is served; browsers get the operators' portal.
func (s *Server) adminWelcome(w http.ResponseWriter, r *http.Request) {
	if s.newCall(w, r).ServePortal() {
		return
	}
	w.Header().Set("Vary", edge.AcceptVaries)
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	_, _ = io.WriteString(w, "The admin address of a cloudlicenses node: /healthz, /readyz and /metrics are open, the rest takes the admin token.\n")
}

// mutexFraction: one in so many contention events is sampled.
const mutexFraction = 20

// profileMutex handles /debug/pprof/mutex. Contention is only sampled during the request
// (?seconds=), since sampling has a cost.
func profileMutex(w http.ResponseWriter, r *http.Request) {
	defer runtime.SetMutexProfileFraction(runtime.SetMutexProfileFraction(mutexFraction))
	pprof.Handler("mutex").ServeHTTP(w, r)
}

// problems answers requests that match no route: with the portal, or with a problem like any
// other refusal.
func (s *Server) problems(mux *http.ServeMux) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if _, pattern := mux.Handler(r); pattern != "" {
			mux.ServeHTTP(w, r)
			return
		}
		var methods []string
		for _, method := range [...]string{http.MethodGet, http.MethodPost, http.MethodPut, http.MethodPatch, http.MethodDelete} {
			probe := r.Clone(r.Context())
			probe.Method = method
			if _, pattern := mux.Handler(probe); pattern != "" {
				methods = append(methods, method)
			}
		}
		c := s.newCall(w, r)
		if len(methods) == 0 && c.ServePortal() {
			return
		}
		if len(methods) == 0 {
			c.Refuse(&problem.Problem{Code: core.NotFound, Detail: "nothing is served at this path of the admin address"})
			return
		}
		allow := strings.Join(methods, ", ")
		w.Header().Set("Allow", allow)
		c.Refuse(&problem.Problem{Code: core.MethodNotAllowed, Detail: "this path takes %s", Args: []any{allow}})
	})
}

func (s *Server) adminHandler(row Route) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		c := s.newCall(w, r)
		if !row.Open {
			if p := c.admitted(row); p != nil {
				c.Refuse(p)
				return
			}
		}
		if p := c.checkQuery(row); p != nil {
			c.Refuse(p)
			return
		}
		start := time.Now()
		if err := row.Handle(c); err != nil {
			p := c.problemOf(err)
			c.Refuse(p)
			if problem.Types[problem.TypeOf(p.Code)].Status >= http.StatusInternalServerError && s.lines.Whole(row.Pattern, p.Code, err) {
				s.logger.Warn("admin request failed", "path", r.URL.Path, "request_id", string(c.ID.Text[:]),
					"code", string(p.Code), "took_ms", time.Since(start).Milliseconds(), "error", err.Error())
			}
		}
	})
}

// nodeMetrics returns the handler of /metrics on the admin address. That needs no token, so it has no prices.
func (s *Server) nodeMetrics() http.Handler {
	s.cfg.Metrics.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "cloudlicenses_build_info", Help: "Always 1; the labels name this node and its release.",
		ConstLabels: prometheus.Labels{"node": s.cfg.NodeID, "version": s.cfg.About.Version, "goversion": runtime.Version()},
	}, func() float64 { return 1 }))
	s.backups = prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "cloudlicenses_backup_timestamp_seconds",
		Help: "When this node last sent a group's state to a backup, if it has since its start.",
	}, []string{"group"})
	s.cfg.Metrics.MustRegister(s.backups)
	if s.cfg.Node != nil {
		s.cfg.Metrics.MustRegister(s.cfg.Node.StateMetrics())
	}
	return promhttp.HandlerFor(s.cfg.Metrics, promhttp.HandlerOpts{})
}

// adminShare: the admin address may have 1/adminShare as many connections.
const adminShare = 8

// Serve serves the admin address until Shutdown.
func (s *Server) Serve(ln net.Listener) error {
	port := guard.NewPort(ln, max(edge.Connections()/adminShare, 1), s.logger)
	s.http.ConnState = func(_ net.Conn, state http.ConnState) {
		if state == http.StateClosed || state == http.StateHijacked {
			port.Left()
		}
	}
	if err := s.http.Serve(port); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}
