package main

import (
	"context"
	"crypto/cipher"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"net/url"
	"os"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"

	"github.com/cloudlicenses/cloudlicenses/api"
	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/internal/billing/invoicing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/notify"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/outbox"
	"github.com/cloudlicenses/cloudlicenses/internal/security/acme"
	"github.com/cloudlicenses/cloudlicenses/internal/security/dnstxt"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/internal/telemetry/panics"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/today"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

const (
	// drainTimeout bounds a drain: finishing requests in flight, and handing over leadership.
	drainTimeout = 2 * core.RequestTimeout
	// sendingTimeout is how long a drain waits for mails and webhooks that are being sent.
	// Interrupted ones are delivered by another leader, possibly a second time.
	sendingTimeout = 3 * time.Second
	// jobsTimeout is how long a drain waits for background jobs, which the next leader resumes.
	jobsTimeout = 2 * time.Second
	// bootPatience is how long a starting node retries through elections, of which there may
	// be several on a busy machine. patiencePause is the pause between attempts.
	bootPatience  = time.Minute
	patiencePause = 200 * time.Millisecond
	// edgePatience is how long the public port refuses connections while a node starts. After
	// that it opens even if the node is not ready, so that people and load balancers can see
	// why.
	edgePatience = 10 * time.Second
)

// nodeConfig is the configuration for startNode, filled in by `dev` and `server`.
type nodeConfig struct {
	id      string
	dataDir string

	// Listeners are opened by the caller, so that a port in use is reported before anything
	// else starts. startNode takes ownership of them.
	edge              *net.TCPListener // bound, but still refusing connections
	admin             net.Listener
	edgeURL, adminURL string
	// replyURL is the base for URLs in replies and for the issuer of tokens. It must be the
	// same on all nodes; empty means edgeURL.
	replyURL             string
	raftAddr, gossipAddr string
	join                 []string
	bootstrapExpect      int
	groups, replicas     int
	region, zone, domain string
	adminTokenFile       string
	keks                 [][]byte      // of --kek-file
	certDir              string        // for error messages
	certificates         *certificates // that security is based on; nil: none
	security             nodeSecurity
	acme                 *acme.Config // for the public API's certificates; nil: only files
	trustedProxies       []netip.Prefix
	proxyCerts           bool
	resolver             string         // host:port of the DNS resolver
	dns                  *dnstxt.Server // of the dev command; nil: none
	mailer               notify.Mailer  // nil: mails stay in the outbox
	operatorsMail        string         // empty: they get no weekly mail
	mailFrom             notify.Address
	webhooks             notify.WebhookConfig
	operators            api.OperatorsOpenID // where they log in; empty: by tokens alone
	deletionGrace        time.Duration       // 0: the default
	idleTimeout          time.Duration       // 0: the default
	maxAnonymous         int                 // connections without key or session; 0: the default
	maxPerClient         int                 // those of one client; 0: the default
	clockOffset          time.Duration
	clockOffsetFile      string // empty: none
	tuning               cluster.Tuning
	minFreeDisk          uint64         // bytes; 0: no limit
	logger               *slog.Logger   // without the node's id, which startNode adds
	log                  *logTail       // what logger has written; nil: not kept
	settings             map[string]any // for operators, without secrets
	traces               traceConfig
	// fatal is called with the reason if the node can't continue. If it is nil, the process
	// exits.
	fatal func(error)
}

// node is a running node.
type node struct {
	cfg    nodeConfig
	engine *cluster.Node
	door   *shard.Shard
	keys   *secrets.Keys
	edge   *api.Server
	outbox *outbox.Drainer
	acme   *acme.Certificates // nil: only files

	traces traces
	jobs   *panics.Jobs

	started  atomic.Bool // all fields above are set
	openOnce sync.Once   // opens the public port, unless a drain comes first
	draining atomic.Bool
}

// startNode starts a node and returns immediately. The admin address is available at once. The
// public port refuses connections until open has returned; after edgePatience it answers with
// 503.
func startNode(cfg nodeConfig) (*node, error) {
	engineLogger := cfg.logger // the engine adds its id itself
	cfg.logger = cfg.logger.With("node", cfg.id)
	n := &node{cfg: cfg}
	registry := prometheus.NewRegistry()
	registry.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}), panics.Total)
	v, _ := buildVersion()
	keys, logKey, err := openKeys(cfg.keks, cfg.dataDir)
	if err != nil {
		return nil, err
	}
	n.keys = keys
	if n.traces, err = startTraces(&cfg, v); err != nil {
		return nil, err
	}
	n.outbox = outbox.New(outbox.Config{
		Sender: &notify.Sender{Mail: cfg.mailer, Webhooks: notify.NewWebhookClient(cfg.webhooks)}, From: cfg.mailFrom,
		Logger: cfg.logger, Metrics: registry,
	})
	clock := cfg.clock()
	wired := make(chan struct{}) // closed once n.door is set
	engine, err := cluster.Start(cluster.Config{
		Format: uint8(fsm.LatestFormat),
		NodeID: cfg.id, DataDir: cfg.dataDir, MinFreeDisk: cfg.minFreeDisk,
		RaftAddr: cfg.raftAddr, GossipAddr: cfg.gossipAddr,
		Join: cfg.join, BootstrapExpect: cfg.bootstrapExpect,
		Groups: cfg.groups, Replicas: cfg.replicas,
		Region: cfg.region, Zone: cfg.zone, Version: v,
		HTTPURL: cfg.edgeURL, AdminURL: cfg.adminURL,
		TLSServer: cfg.security.raftServer, TLSClient: cfg.security.raftClient,
		Keys: cfg.security.shared,
		BeforeJoin: func(ctx context.Context) error {
			select {
			case <-wired:
				return n.door.Fits(ctx, keys)
			case <-ctx.Done():
				return ctx.Err()
			}
		},
		Admit: func(ctx context.Context, format uint8) (uint32, error) {
			return n.door.Admit(ctx, cfg.id, format) // BeforeJoin has waited for the door
		},
		LogKey:     logKey,
		NewMachine: machineOpener(fsm.Options{Fatal: n.fail}, keys, n.outbox, cfg.logger),
		Now:        clock, Fatal: n.fail,
		Logger: engineLogger, Metrics: registry, Tracer: n.traces.tracer, Tuning: cfg.tuning,
	})
	if err != nil {
		n.traces.stop()
		return nil, explainStart(cfg.dataDir, err)
	}
	n.engine = engine
	n.door = shard.New(shard.Config{
		Node: engine, Domain: cfg.domain, Logger: cfg.logger, Now: clock,
		TenantURL:  func(id core.TenantID) string { return n.edge.TenantURL(id) },
		VendorsURL: func() string { return n.edge.VendorsURL() },
	})
	n.edge = n.newEdge(registry, v)
	cfg.certificates.measure(registry)
	cfg.certificates.tell(n)
	n.useACME(keys, registry)
	n.startJobs()
	n.outbox.Start(n.door)
	close(wired)
	n.started.Store(true)
	go n.serve("admin address", n.edge.ServeAdmin, secured(cfg.admin, cfg.security.admin))
	return n, nil
}

// newEdge returns the server of the public API and the admin address.
func (n *node) newEdge(registry *prometheus.Registry, version string) *api.Server {
	cfg := &n.cfg
	scheme, port := cfg.publicURL()
	return api.New(api.Config{
		Shard: n.door, Node: n.engine, NodeID: cfg.id,
		Domain: cfg.domain, Scheme: scheme, Port: port,
		TrustedProxies: cfg.trustedProxies, ProxyClientCerts: cfg.proxyCerts, ClientCAs: cfg.certificates.clientCAs, Logger: cfg.logger, Metrics: registry, DevDNS: cfg.dns, OneProcess: cfg.dns != nil,
		Resolver: cfg.resolver, DeletionGrace: cfg.deletionGrace, IdleTimeout: cfg.idleTimeout,
		MaxAnonymous: cfg.maxAnonymous, MaxAnonymousPerClient: cfg.maxPerClient,
		Webhooks: cfg.webhooks, Providers: cfg.webhooks, Warnings: n.warnings, Operators: cfg.operators, About: cfg.about(version),
		Tracer: n.traces.tracer, Sampler: n.traces.sampler,
	})
}

// about returns what operators may know of the node.
func (c *nodeConfig) about(version string) api.About {
	about := api.About{Version: version, Settings: c.settings, Certificates: c.certificates.expiries}
	if c.log != nil {
		about.Log = c.log.lines
	}
	return about
}

// openKeys unwraps the keys protected by those in --kek-file: those that encrypt records,
// and the one for the node's log.
func openKeys(keks [][]byte, dataDir string) (*secrets.Keys, cipher.AEAD, error) {
	keys, err := secrets.NewKeys(keks...)
	if err != nil {
		return nil, nil, err
	}
	if err := keys.Fit(dataDir); err != nil {
		return nil, nil, err
	}
	logKey, err := keys.LogKey(dataDir)
	return keys, logKey, err
}

// startJobs starts the background work. Most jobs act only while this node leads their group.
func (n *node) startJobs() {
	n.jobs = panics.NewJobs(n.cfg.logger)
	for name, job := range map[string]func(context.Context, *shard.Shard){
		"sign-ups":       platform.ResumeSignUps,
		"licenses":       platform.ResumeLicenses,
		"license index":  platform.EnterLicenses,
		"vendor events":  platform.TellVendors,
		"tenant changes": platform.ResumeLives,
		"moves":          platform.MoveTenants,
		"invoices":       invoicing.RunInvoicesMonthly,
		"budgets":        invoicing.WatchBudgets,
		"weekly mail":    today.MailWeekly,
	} {
		n.jobs.Go(name, func(ctx context.Context) { job(ctx, n.door) })
	}
	n.jobs.Go("domain checks", func(ctx context.Context) { platform.WatchSignUps(ctx, n.door, n.cfg.resolver) })
	n.jobs.Go("monitor", n.edge.Observe)
	if n.cfg.operatorsMail != "" {
		n.jobs.Go("operators' mail", func(ctx context.Context) { n.edge.MailOperators(ctx, n.cfg.operatorsMail, n.cfg.adminURL) })
	}
	n.jobs.Go("format", n.door.RaiseFormats)
	n.jobs.Go("placement", n.door.KeepPlaced)
	n.jobs.Go("audit review", func(ctx context.Context) { n.door.ReviewLogs(ctx, n.edge.SignHead) })
}

// explainStart adds a remedy to the error for a data folder in use.
func explainStart(dataDir string, err error) error {
	if strings.Contains(err.Error(), "is locked: another process uses this data folder") {
		return fmt.Errorf("a node runs on the data folder %s already; stop it first, or choose another folder with --data-dir", dataDir)
	}
	return err
}

// open waits until the cluster has formed and the node may serve requests. Errors are final.
func (n *node) open(ctx context.Context) error {
	ctx, giveUp := context.WithCancelCause(ctx)
	defer giveUp(nil)
	go panics.Restart(ctx, n.cfg.logger, "cluster forming", func(ctx context.Context) { n.watchForming(ctx, giveUp) })
	defer time.AfterFunc(edgePatience, n.openEdge).Stop()
	from := n.engine.Succeeds()
	err := patiently(ctx, bootPatience, func() error {
		return n.door.Boot(ctx, shard.BootConfig{
			Keys: n.keys, Region: n.cfg.region, Domain: n.cfg.domain,
			DataDir: n.cfg.dataDir, AdminTokenFile: n.cfg.adminTokenFile,
		})
	})
	if err == nil && from != "" {
		if err := platform.Succeed(ctx, n.door, from); err != nil {
			n.cfg.logger.Warn("vendors that were created during the backup may have to be created again", "error", err)
		}
	}
	if err == nil {
		n.openEdge()
		if n.acme != nil {
			n.acme.Start()
		}
	}
	return err
}

// openEdge opens the public port, once.
func (n *node) openEdge() {
	n.openOnce.Do(func() {
		if err := takeConnections(n.cfg.edge); err != nil {
			n.fail(fmt.Errorf("open the public API on %s: %w", n.cfg.edge.Addr(), err))
			return
		}
		go n.serve("public API", n.edge.Serve, secured(n.cfg.edge, n.edge.TLS(n.cfg.security.edge)))
	})
}

// closeEdge refuses new connections on the public port and keeps existing ones.
func (n *node) closeEdge() {
	n.openOnce.Do(func() {}) // prevents it from being opened later
	if err := refuseConnections(n.cfg.edge); err != nil {
		n.cfg.logger.Debug("refuse connections", "error", err)
	}
}

// patiently retries try for up to patience if it fails because of elections or overload. try
// must be safe to repeat.
func patiently(ctx context.Context, patience time.Duration, try func() error) error {
	giveUp := time.Now().Add(patience)
	pause := time.NewTicker(patiencePause)
	defer pause.Stop()
	for {
		err := try()
		if !passing(err) || time.Now().After(giveUp) {
			return err
		}
		select {
		case <-ctx.Done():
			return err
		case <-pause.C:
		}
	}
}

// passing reports whether an error may be due to an election or a temporary overload.
func passing(err error) bool {
	for _, e := range []error{cluster.ErrNoLeader, cluster.ErrOutcomeUnknown, cluster.ErrOverloaded, cluster.ErrNotCaughtUp, context.DeadlineExceeded} {
		if errors.Is(err, e) {
			return true
		}
	}
	return false
}

// serve runs a server until a drain closes it.
func (n *node) serve(what string, serve func(net.Listener) error, ln net.Listener) {
	if err := serve(ln); err != nil && !n.draining.Load() {
		n.fail(fmt.Errorf("%s on %s: %w", what, ln.Addr(), err))
	}
}

// drain finishes requests in flight, hands over leadership and closes the node.
func (n *node) drain() error {
	n.draining.Store(true)
	defer n.traces.stop()
	n.closeEdge()
	defer func() { _ = n.cfg.edge.Close() }() // in case it was never served
	stopped := n.jobs.Stop()
	ctx, cancel := context.WithTimeout(context.Background(), drainTimeout)
	defer cancel()
	sent := make(chan struct{})
	go func() {
		defer close(sent)
		deliveries, done := context.WithTimeout(ctx, sendingTimeout)
		defer done()
		n.outbox.Close(deliveries)
	}()
	var err error
	if e := n.edge.Shutdown(ctx); e != nil {
		err = errors.Join(err, fmt.Errorf("drain of the public API: %w", e))
	}
	<-sent
	select {
	case <-stopped:
	case <-time.After(jobsTimeout):
		n.cfg.logger.Warn("a background job has not stopped in time")
	}
	if e := n.closeACME(ctx); e != nil {
		n.cfg.logger.Debug("leave the certificates to other nodes", "error", e)
	}
	if e := n.engine.Shutdown(ctx); e != nil {
		err = errors.Join(err, fmt.Errorf("drain of the engine: %w", e))
	}
	return err
}

// fail ends the process. A node that can't continue must neither write nor answer anything
// more, so that its data stays as it is on disk.
func (n *node) fail(err error) {
	if errors.Is(err, fsm.ErrDamaged) {
		err = fmt.Errorf("%w; remove the node's whole data folder %s (a part may not help, since snapshots share its files) and start the node again: it is rebuilt from the others, most of which must be up",
			err, n.cfg.dataDir)
	}
	n.cfg.logger.Error("the node can't continue", "error", err)
	if errors.Is(err, cluster.ErrRemoved) && n.started.Load() {
		if err := n.drain(); err != nil {
			n.cfg.logger.Warn("drain the node", "error", err)
		}
	}
	flushLog(n.cfg.logger)
	if n.cfg.fatal != nil {
		n.cfg.fatal(err)
		return
	}
	_, _ = fmt.Fprintf(os.Stderr, "cloudlicenses: node %s can't continue: %v\n", n.cfg.id, err)
	os.Exit(exitFailed)
}

// clock returns the node's clock; nil means the system's.
func (c *nodeConfig) clock() func() time.Time {
	if c.clockOffsetFile != "" {
		moved := &movedClock{path: c.clockOffsetFile}
		return func() time.Time { return moved.now().Add(c.clockOffset) }
	}
	if c.clockOffset == 0 {
		return nil
	}
	return func() time.Time { return time.Now().Add(c.clockOffset) }
}

// publicURL returns the scheme and port for URLs in replies (0: the scheme's default port).
// Clients reach this node under them.
func (c *nodeConfig) publicURL() (scheme string, port int) {
	u, err := url.Parse(orElse(c.replyURL, c.edgeURL))
	if err != nil {
		return "https", 0
	}
	port, _ = strconv.Atoi(u.Port()) // 0 if there is no port
	return u.Scheme, port
}

// secured wraps a listener in TLS if cfg is not nil.
func secured(ln net.Listener, cfg *tls.Config) net.Listener {
	if cfg == nil {
		return ln
	}
	return tls.NewListener(ln, cfg)
}
