package main

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/cloudlicenses/cloudlicenses/internal/telemetry/panics"
)

func newServerCommand() *cobra.Command {
	var cfg serverConfig
	cmd := &cobra.Command{
		Use:   "server",
		Short: "Run one node of a cluster",
		Long: `Runs one node of a cluster.

You can also set each flag in a YAML file (--config) or as an environment variable:
--node-id is node_id in the file and CLOUDLICENSES_NODE_ID in the environment. Flags
take precedence over environment variables, which take precedence over the file.
Durations need a unit, such as 90s, 1h30m or 30d.

Clusters are secured by default: nodes authenticate each other with certificates (TLS
1.3), gossip is encrypted, and the API uses HTTPS. Create the certificates and keys
with 'cloudlicenses cert'.

--insecure turns all of this off and works only on loopback addresses. Without
--kek-file, it encrypts the cluster's secrets with a development key that is derived
from --join-token. This key is stored in the data folder, so it protects nothing.

On SIGTERM or Ctrl-C, the node shuts down gracefully: it refuses new requests, finishes
those in progress, hands over leadership and exits with code 0. A second signal ends it
immediately.

The node reloads its certificates, including those of the CA, its gossip keys, and the
files of --join-token-file and --kek-file, on SIGHUP and within 30 seconds of a change.
If they are not valid, it keeps using the old ones and logs the reason. With --insecure,
SIGHUP has no effect.`,
		Example: `  # One node of a secured three-node cluster:
  cloudlicenses server --node-id n1 --data-dir /var/lib/cloudlicenses \
    --cert-dir /etc/cloudlicenses/certs --kek-file /etc/cloudlicenses/kek.key \
    --http 0.0.0.0:443 --admin 10.0.0.1:8081 --raft 10.0.0.1:7000 --gossip 10.0.0.1:7001 \
    --bootstrap-expect 3 --join 10.0.0.1:7001,10.0.0.2:7001,10.0.0.3:7001 --domain example.com

  # A single node on this machine, without certificates:
  cloudlicenses server --node-id n1 --data-dir data/n1 --bootstrap-expect 1 --insecure

  # With a configuration file:
  cloudlicenses server --config n1.yaml`,
		Args:    noArgs,
		PreRunE: needsNodeSystem,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := cfg.load(cmd.Flags(), os.Environ()); err != nil {
				return err
			}
			if err := cfg.validate(); err != nil {
				return err
			}
			return runServer(cmd.Context(), &cfg, cmd.ErrOrStderr())
		},
	}
	cmd.Flags().SortFlags = false
	addServerFlags(cmd.Flags(), &cfg)
	return cmd
}

// runServer runs a node until a signal drains it or it can't continue.
func runServer(ctx context.Context, cfg *serverConfig, stderr io.Writer) error {
	level, err := parseLogLevel(cfg.LogLevel)
	if err != nil {
		return err
	}
	unnamed, tail := openLog(stderr, level)
	defer flushLog(unnamed)
	logger := unnamed.With("node", cfg.NodeID)
	prepareProcess(logger)
	for _, remark := range cfg.remarks {
		logger.Warn(remark)
	}
	ctx, stop := drainContext(ctx, logger, syscall.SIGTERM, syscall.SIGINT)
	defer stop()
	hangups := make(chan os.Signal, 1)
	signal.Notify(hangups, syscall.SIGHUP)
	defer func() { signal.Stop(hangups); close(hangups) }()

	wiring, err := cfg.wire(time.Now())
	if err != nil {
		return err
	}
	wiring.logger, wiring.settings, wiring.log = unnamed, cfg.shown, tail
	if wiring.certificates != nil {
		wiring.certificates.warnOfHosts(logger)
	}
	looks := time.NewTicker(certificateChecks)
	defer looks.Stop()
	go panics.Restart(ctx, logger, "certificates", func(context.Context) { wiring.certificates.follow(hangups, looks.C, logger) })
	var remark string
	if wiring.keks, remark, err = loadKEKs(cfg); err != nil {
		wiring.closeListeners()
		return err
	}
	if remark != "" {
		logger.Warn(remark)
	}
	n, err := startNode(wiring)
	if err != nil {
		return err
	}
	// Only now is it certain that no other process uses the folder: an accidental second start
	// must not remove the running node's file.
	if err := removeReadyFile(cfg.ReadyFile); err != nil {
		return errors.Join(err, n.drain())
	}
	ready := func() error {
		file := readyFile{
			Domain:     cfg.Domain,
			Nodes:      []readyNode{{cfg.NodeID, wiring.edgeURL, wiring.adminURL}},
			AdminToken: n.door.Secrets().AdminToken,
		}
		logger.Info("node is ready", "http", wiring.edgeURL, "admin", wiring.adminURL)
		return file.write(cfg.ReadyFile)
	}
	err = runNodes(ctx, []*node{n}, lifecycle{
		ready:    ready,
		draining: func() { logger.Info("draining") },
		drain:    n.drain,
	})
	if err != nil {
		return err
	}
	logger.Info("stopped")
	return removeReadyFile(cfg.ReadyFile)
}

// wire opens the listeners and reads the certificates: everything that can fail without
// touching the data folder.
func (c *serverConfig) wire(now time.Time) (nodeConfig, error) {
	var w nodeConfig
	var err error
	scheme := "http"
	if !c.Insecure {
		scheme = "https"
		if w.certificates, err = loadCertificates(c, now); err != nil {
			return w, err
		}
		w.security = w.certificates.security()
	} else if w.security.shared.JoinTokens, err = c.joinTokens(); err != nil {
		return w, err
	}
	w.deletionGrace, w.idleTimeout = c.DeletionGrace, c.IdleTimeout
	w.proxyCerts = c.ProxyCerts
	w.maxAnonymous, w.maxPerClient = c.MaxAnonymous, c.MaxPerClient
	w.resolver = resolverOf(c.DNSResolver, "/etc/resolv.conf")
	if err := errors.Join(c.wireMail(&w), c.wireACME(&w), c.wireOpenID(&w)); err != nil {
		return w, err
	}
	if w.trustedProxies, err = c.proxies(); err != nil {
		return w, err
	}
	if err := errors.Join(checkFree("--raft", c.Raft), checkFree("--gossip", c.Gossip)); err != nil {
		return w, err
	}
	if w.edge, err = claim("--http", c.HTTP); err != nil {
		return w, err
	}
	if w.admin, err = listen("--admin", c.Admin); err != nil {
		_ = w.edge.Close()
		return w, err
	}
	w.id, w.dataDir, w.certDir = c.NodeID, c.DataDir, c.CertDir
	w.edgeURL = orElse(c.AdvertiseHTTP, baseURL(scheme, w.edge, c.Raft))
	w.adminURL = orElse(c.AdvertiseAdmin, baseURL(scheme, w.admin, c.Raft))
	w.raftAddr, w.gossipAddr = c.Raft, c.Gossip
	w.join, w.bootstrapExpect = c.Join, c.BootstrapExpect
	w.groups, w.replicas = c.Groups, c.Replicas
	w.region, w.zone, w.domain = c.Region, c.Zone, c.Domain
	w.adminTokenFile = c.AdminTokenFile
	w.clockOffset, w.clockOffsetFile = c.ClockOffset, c.ClockOffsetFile
	w.tuning.SnapshotEntries, w.tuning.ElectionTimeout = c.SnapshotEntries, c.ElectionTimeout
	w.minFreeDisk, w.traces = c.MinFreeDisk, c.traceConfig
	return w, nil
}

func (c *nodeConfig) closeListeners() {
	for _, ln := range []net.Listener{c.edge, c.admin} {
		_ = ln.Close()
	}
}

// lifecycle holds a command's actions for when its nodes are ready and when they stop.
type lifecycle struct {
	ready    func() error
	draining func() // announces the drain
	drain    func() error
}

// runNodes opens nodes that have been started, waits until ctx is done and drains them.
func runNodes(ctx context.Context, nodes []*node, life lifecycle) error {
	opened := make(chan error, 1)
	openCtx, cancel := context.WithCancel(ctx)
	defer cancel()
	go func() { opened <- openAll(openCtx, nodes) }()

	var err error
	select {
	case err = <-opened:
		if err == nil {
			err = life.ready()
		}
		if err == nil {
			<-ctx.Done()
		}
	case <-ctx.Done(): // stopped before the cluster had formed
		cancel()
		if e := <-opened; !errors.Is(e, context.Canceled) {
			err = e
		}
	}
	life.draining()
	return errors.Join(err, life.drain())
}

// openAll opens nodes concurrently, since they form their cluster together.
func openAll(ctx context.Context, nodes []*node) error {
	errs := make(chan error, len(nodes))
	for _, n := range nodes {
		go func() { errs <- n.open(ctx) }()
	}
	var err error
	for range nodes {
		err = errors.Join(err, <-errs)
	}
	return err
}
