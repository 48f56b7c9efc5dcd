// Package node assembles a node: its engine, the public API and admin address, and the background jobs.
package node

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"

	"github.com/cloudlicenses/cloudlicenses/api"
	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/internal/billing/invoicing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/notify"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/outbox"
	"github.com/cloudlicenses/cloudlicenses/internal/node/engine"
	"github.com/cloudlicenses/cloudlicenses/internal/security/acme"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/internal/socket"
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
	// BootPatience is how long a starting node retries through elections, of which there may
	// be several on a busy machine. patiencePause is the pause between attempts.
	BootPatience  = time.Minute
	patiencePause = 200 * time.Millisecond
	// edgePatience is how long the public port refuses connections while a node starts. After
	// that it opens even if the node is not ready, so that people and load balancers can see
	// why.
	edgePatience = 10 * time.Second
)

// Node is a running node.
type Node struct {
	*engine.Engine
	cfg    Config
	KEKs   *secrets.Keys
	API    *api.Server
	outbox *outbox.Drainer
	acme   *acme.Certificates // nil: only files

	traces traces
	jobs   *panics.Jobs

	started  atomic.Bool // all fields above are set
	openOnce sync.Once   // opens the public port, unless a drain comes first
	draining atomic.Bool
	// listening keeps the public port from being resized while it is closed.
	listening sync.Mutex
}

// Start starts a node and returns immediately. The admin address is available at once. The
// public port refuses connections until open has returned; after edgePatience it answers with
// 503.
func Start(cfg Config) (*Node, error) {
	engineLogger := cfg.Logger // the engine adds its id itself
	cfg.Logger = cfg.Logger.With("node", cfg.ID)
	if cfg.Certificates == nil {
		cfg.Certificates = noCertificates{}
	}
	n := &Node{cfg: cfg}
	registry := prometheus.NewRegistry()
	registry.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}), panics.Total)
	keys, err := secrets.NewKeys(cfg.KEKs...)
	if err != nil {
		return nil, err
	}
	n.KEKs = keys
	if n.traces, err = startTraces(&cfg); err != nil {
		return nil, err
	}
	n.outbox = n.newOutbox(registry)
	n.Engine, err = engine.Start(engine.Config{
		NodeID: cfg.ID, DataDir: cfg.DataDir, MinFreeDisk: cfg.MinFreeDisk,
		RaftAddr: cfg.RaftAddr, GossipAddr: cfg.GossipAddr, AdvertiseRaft: cfg.AdvertiseRaft, AdvertiseGossip: cfg.AdvertiseGossip,
		Join: cfg.Join, BootstrapExpect: cfg.BootstrapExpect,
		Groups: cfg.Groups, Replicas: cfg.Replicas,
		Region: cfg.Region, Zone: cfg.Zone, Version: cfg.Version,
		HTTPURL: cfg.EdgeURL, AdminURL: cfg.AdminURL,
		TLSServer: cfg.Security.RaftServer, TLSClient: cfg.Security.RaftClient, Keys: cfg.Security.Shared,
		Now: cfg.Now, Fatal: n.Fail,
		Logger: engineLogger, Metrics: registry, Tracer: n.traces.tracer, Tuning: cfg.Tuning,
		KEKs: keys, Domain: cfg.Domain, AdminTokenFile: cfg.AdminTokenFile, Pulse: n.outbox.Pulse,
		TenantURL:  func(id core.TenantID) string { return n.API.TenantURL(id) },
		VendorsURL: func() string { return n.API.VendorsURL() },
	})
	if err != nil {
		n.traces.stop()
		return nil, ExplainStart(cfg.DataDir, err)
	}
	n.API = n.newEdge(registry)
	cfg.Certificates.Measure(registry)
	n.useACME(keys, registry)
	n.startJobs()
	if n.Node.Succeeds() == "" { // else see Open
		n.outbox.Start(n.Shard)
	}
	n.started.Store(true)
	go n.serve("admin address", n.API.Admin.Serve, secured(cfg.Admin, cfg.Security.Admin))
	return n, nil
}

// Config returns the configuration that the node runs with.
func (n *Node) Config() Config { return n.cfg }

// newOutbox returns what sends the mails and webhooks of the groups that the node leads.
func (n *Node) newOutbox(registry *prometheus.Registry) *outbox.Drainer {
	cfg := &n.cfg
	sending := outbox.Config{
		Sender: &notify.Sender{Mail: cfg.Mailer, Webhooks: notify.NewWebhookClient(cfg.Webhooks)}, From: cfg.MailFrom,
		Operators: cfg.OperatorsMail, Invoice: n.invoiceForMail, Spent: n.spentForMail, NoSignUps: cfg.NoSignUps, Logger: cfg.Logger, Metrics: registry,
	}
	if cfg.PublicURL != "" {
		sending.URLs = func(account core.TenantID) (own, base string) { return n.Shard.AccountURL(account), n.API.BaseURL() }
	}
	return outbox.New(sending)
}

// newEdge returns the server of the public API and the admin address.
func (n *Node) newEdge(registry *prometheus.Registry) *api.Server {
	cfg := &n.cfg
	scheme, port := cfg.publicURL()
	return api.New(api.Config{
		Shard: n.Shard, Node: n.Node, NodeID: cfg.ID,
		Domain: cfg.Domain, Scheme: scheme, Port: port,
		TrustedProxies: cfg.TrustedProxies, ProxyClientCerts: cfg.ProxyCerts, ClientCAs: cfg.Certificates.ClientCAs, Logger: cfg.Logger, Metrics: registry, DevDNS: cfg.DNS, OneProcess: cfg.DNS != nil,
		Resolver: cfg.Resolver, DeletionGrace: cfg.DeletionGrace, IdleTimeout: cfg.IdleTimeout,
		MaxAnonymous: cfg.MaxAnonymous, MaxAnonymousPerClient: cfg.MaxPerClient,
		Webhooks: cfg.Webhooks, Providers: cfg.Webhooks, NoMail: cfg.Mailer == nil, Warnings: n.warnings, Operators: cfg.Operators, About: cfg.about(),
		Tracer: n.traces.tracer, Sampler: n.traces.sampler, DataDir: cfg.DataDir, Legal: cfg.Legal, NoSignUps: cfg.NoSignUps,
	})
}

// startJobs starts the background work. Most jobs act only while this node leads their group.
func (n *Node) startJobs() {
	n.jobs = panics.NewJobs(n.cfg.Logger)
	for name, job := range map[string]func(context.Context, *shard.Shard){
		"sign-ups":       platform.ResumeSignUps,
		"licenses":       platform.ResumeLicenses,
		"renewals":       platform.AnnounceRenewals,
		"license index":  platform.EnterLicenses,
		"vendor events":  platform.TellVendors,
		"tenant changes": platform.ResumeLives,
		"moves":          platform.MoveTenants,
		"invoices":       invoicing.RunInvoicesMonthly,
		"budgets":        invoicing.WatchBudgets,
		"weekly mail":    today.MailWeekly,
		"expiry mail":    today.MailExpiring,
	} {
		n.jobs.Go(name, func(ctx context.Context) { job(ctx, n.Shard) })
	}
	if !n.cfg.NoSignUps {
		n.jobs.Go("domain checks", func(ctx context.Context) { platform.WatchSignUps(ctx, n.Shard, n.cfg.Resolver) })
	}
	n.jobs.Go("crowding", n.API.TellCrowded)
	n.jobs.Go("monitor", n.API.Admin.Observe)
	n.jobs.Go("operators' reads", n.API.Admin.RecordReads)
	if n.cfg.OperatorsMail != "" {
		n.jobs.Go("operators' mail", func(ctx context.Context) { n.API.Admin.MailOperators(ctx, n.cfg.OperatorsMail, n.cfg.AdminURL) })
	}
	n.jobs.Go("format", n.Shard.RaiseFormats)
	n.jobs.Go("placement", n.Shard.KeepPlaced)
	n.jobs.Go("audit review", func(ctx context.Context) { n.Shard.ReviewLogs(ctx, n.API.Account.SignHead) })
}

// ExplainStart adds a remedy to the error for a data folder in use.
func ExplainStart(dataDir string, err error) error {
	if strings.Contains(err.Error(), "is locked: another process uses this data folder") {
		return fmt.Errorf("a node runs on the data folder %s already; stop it first, or choose another folder with --data-dir", dataDir)
	}
	return err
}

// Open waits until the cluster has formed and the node may serve requests. Errors are final.
func (n *Node) Open(ctx context.Context) error {
	ctx, giveUp := context.WithCancelCause(ctx)
	defer giveUp(nil)
	go panics.Restart(ctx, n.cfg.Logger, "cluster forming", func(ctx context.Context) { n.watchForming(ctx, giveUp) })
	defer time.AfterFunc(edgePatience, n.openEdge).Stop()
	from := n.Node.Succeeds()
	err := Patiently(ctx, BootPatience, func() error { return n.Boot(ctx) })
	if err == nil && from != "" {
		n.outbox.Start(n.Shard)
		if err := platform.Succeed(ctx, n.Shard, from); err != nil {
			n.cfg.Logger.Warn("vendors that were created during the backup may have to be created again", "error", err)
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
func (n *Node) openEdge() {
	n.openOnce.Do(func() {
		if err := TakeConnections(n.cfg.Edge); err != nil {
			n.Fail(fmt.Errorf("open the public API on %s: %w", n.cfg.Edge.Addr(), err))
			return
		}
		var ln net.Listener = n.cfg.Edge
		if n.cfg.Security.Edge != nil { // without TLS, a connection costs little
			ln = n.API.Paced(ln, n.resizeQueue)
		}
		ln = n.API.Relay(socket.Listener(ln), n.cfg.ProxyProtocolFrom)
		go n.serve("public API", n.API.Serve, secured(ln, n.API.TLS(n.cfg.Security.Edge)))
	})
}

// resizeQueue sets how many connections may wait for the public port. That would open it again during a drain.
func (n *Node) resizeQueue(length int) {
	n.listening.Lock()
	defer n.listening.Unlock()
	if n.draining.Load() {
		return
	}
	if err := listen(n.cfg.Edge, length); err != nil {
		n.cfg.Logger.Debug("resize the queue of connections", "error", err)
	}
}

// closeEdge refuses new connections on the public port and keeps existing ones.
func (n *Node) closeEdge() {
	n.openOnce.Do(func() {}) // prevents it from being opened later
	n.listening.Lock()
	defer n.listening.Unlock()
	if err := RefuseConnections(n.cfg.Edge); err != nil {
		n.cfg.Logger.Debug("refuse connections", "error", err)
	}
}

// Patiently retries try if it fails because of elections or overload, for up to patience after its
// first failure. try must be safe to repeat.
func Patiently(ctx context.Context, patience time.Duration, try func() error) error {
	err := try()
	giveUp := time.Now().Add(patience)
	pause := time.NewTicker(patiencePause)
	defer pause.Stop()
	for passing(err) && !time.Now().After(giveUp) {
		select {
		case <-ctx.Done():
			return err
		case <-pause.C:
			err = try()
		}
	}
	return err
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
func (n *Node) serve(what string, serve func(net.Listener) error, ln net.Listener) {
	if err := serve(ln); err != nil && !n.draining.Load() {
		n.Fail(fmt.Errorf("%s on %s: %w", what, ln.Addr(), err))
	}
}

// Drain finishes requests in flight, hands over leadership and closes the node.
func (n *Node) Drain() error {
	n.draining.Store(true)
	defer n.traces.stop()
	n.closeEdge()
	defer func() { _ = n.cfg.Edge.Close() }() // in case it was never served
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
	if e := n.API.Shutdown(ctx); e != nil {
		err = errors.Join(err, fmt.Errorf("drain of the public API: %w", e))
	}
	<-sent
	select {
	case <-stopped:
	case <-time.After(jobsTimeout):
		n.cfg.Logger.Warn("a background job has not stopped in time")
	}
	if e := n.closeACME(ctx); e != nil {
		n.cfg.Logger.Debug("leave the certificates to other nodes", "error", e)
	}
	if e := n.Node.Shutdown(ctx); e != nil {
		err = errors.Join(err, fmt.Errorf("drain of the engine: %w", e))
	}
	return err
}

// Fail ends the process. A node that can't continue must neither write nor answer anything
// more, so that its data stays as it is on disk.
func (n *Node) Fail(err error) {
	if n.cfg.Explain != nil {
		err = n.cfg.Explain(err)
	}
	n.cfg.Logger.Error("the node can't continue", "error", err)
	if errors.Is(err, cluster.ErrRemoved) && n.started.Load() {
		if err := n.Drain(); err != nil {
			n.cfg.Logger.Warn("drain the node", "error", err)
		}
	}
	FlushLog(n.cfg.Logger)
	if n.cfg.Fatal != nil {
		n.cfg.Fatal(err)
		return
	}
	_, _ = fmt.Fprintf(os.Stderr, "cloudlicenses: node %s can't continue: %v\n", n.cfg.ID, err)
	os.Exit(1)
}

// secured wraps a listener in TLS if cfg is not nil.
func secured(ln net.Listener, cfg *tls.Config) net.Listener {
	if cfg == nil {
		return ln
	}
	return tls.NewListener(ln, cfg)
}
