// Package server has the commands `server` and `dev`, which turn flags, variables and files into a node.Config.
package server

import (
	"cmp"
	"context"
	"errors"
	"io"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/node"
	"github.com/cloudlicenses/cloudlicenses/internal/telemetry/panics"
)

// NewCommand returns the command `server`.
func NewCommand() *cobra.Command {
	var cfg serverConfig
	cmd := &cobra.Command{
		Use:   "server",
		Short: "Run one node of a cluster",
		Long: `Runs one node of a cluster.

You can also put each setting in a YAML file (--config) or an environment variable:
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
		Args:    cmdutil.NoArgs,
		PreRunE: needsNodeSystem,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := cfg.load(cmd.Flags(), os.Environ()); err != nil {
				return err
			}
			if err := cfg.validate(); err != nil {
				return err
			}
			if cfg.BootstrapExpect > 0 && storedNodeID(cfg.DataDir) == "" && !cmd.Flags().Changed("region") && cfg.origins["region"] == "" {
				cfg.remarks = append(cfg.remarks, "--region is not set, so a new cluster tells its customers that their data is in "+cfg.Region+"; 'cluster rename-region' changes that")
			}
			if cfg.checkOnly {
				return cfg.explainPermission(checkServer(&cfg, cmd.OutOrStdout(), cmd.ErrOrStderr()))
			}
			return cfg.explainPermission(runServer(cmd.Context(), &cfg, cmd.ErrOrStderr()))
		},
	}
	cmd.Flags().SortFlags = false
	cmd.Flags().BoolVar(&cfg.checkOnly, "check", false, "check the settings, keys, certificates and that the data folder belongs to this node, and exit; opens no port and writes nothing")
	addServerFlags(cmd.Flags(), &cfg)
	return cmd
}

// runServer runs a node until a signal drains it or it can't continue.
func runServer(ctx context.Context, cfg *serverConfig, stderr io.Writer) error {
	level, err := cmdutil.ParseLogLevel(cfg.LogLevel)
	if err != nil {
		return err
	}
	unnamed, tail := node.OpenLog(stderr, level)
	defer node.FlushLog(unnamed)
	logger := unnamed.With("node", cfg.NodeID)
	prepareProcess(logger)
	for _, remark := range cfg.remarks {
		logger.Warn(remark)
	}
	ctx, stop := cmdutil.DrainContext(ctx, logger, syscall.SIGTERM, syscall.SIGINT)
	defer stop()
	hangups := make(chan os.Signal, 1)
	signal.Notify(hangups, syscall.SIGHUP)
	defer func() { signal.Stop(hangups); close(hangups) }()

	wiring, err := cfg.wire(time.Now())
	if err != nil {
		return err
	}
	wiring.Logger, wiring.Settings, wiring.Log, wiring.Explain = unnamed, cfg.shown, tail, cfg.explainPermission
	if cfg.certificates != nil {
		cfg.certificates.warnOfHosts(logger)
	}
	looks := time.NewTicker(certificateChecks)
	defer looks.Stop()
	go panics.Restart(ctx, logger, "certificates", func(context.Context) { cfg.certificates.follow(hangups, looks.C, logger) })
	var remark string
	if wiring.KEKs, remark, err = loadKEKs(cfg); err != nil {
		wiring.CloseListeners()
		return err
	}
	if remark != "" {
		logger.Warn(remark)
	}
	n, err := node.Start(wiring)
	if err != nil {
		wiring.CloseListeners()
		return err
	}
	if cfg.certificates != nil {
		cfg.certificates.node.Store(n)
	}
	// Only now is it certain that no other process uses the folder: an accidental second start
	// must not remove the running node's file.
	if err := cmdutil.RemoveReadyFile(cfg.ReadyFile); err != nil {
		return errors.Join(err, n.Drain())
	}
	ready := func() error {
		file := cmdutil.ReadyFile{
			Domain:     cfg.Domain,
			Nodes:      []cmdutil.ReadyNode{readyNodeOf(n)},
			AdminToken: n.Shard.Secrets().AdminToken,
		}
		logger.Info("node is ready", "http", wiring.EdgeURL, "admin", wiring.AdminURL)
		return file.Write(cfg.ReadyFile)
	}
	err = node.Run(ctx, []*node.Node{n}, node.Lifecycle{
		Ready:    ready,
		Draining: func() { logger.Info("draining") },
		Drain:    n.Drain,
	})
	if err != nil {
		return err
	}
	logger.Info("stopped")
	return cmdutil.RemoveReadyFile(cfg.ReadyFile)
}

// read returns what the settings' files contribute to a node's configuration.
func (c *serverConfig) read(now time.Time) (w node.Config, err error) {
	if !c.Insecure {
		if c.certificates, err = loadCertificates(c, now); err != nil {
			return w, err
		}
		w.Certificates, w.Security = c.certificates, c.certificates.security().Security
	} else if w.Security.Shared.JoinTokens, err = c.joinTokens(); err != nil {
		return w, err
	}
	w.DeletionGrace, w.IdleTimeout = c.DeletionGrace, c.IdleTimeout
	w.ProxyCerts, w.Legal, w.NoSignUps = c.ProxyCerts, c.legal, c.NoSignUps
	w.MaxAnonymous, w.MaxPerClient = c.MaxAnonymous, c.MaxPerClient
	w.Resolver = resolverOf(c.DNSResolver, "/etc/resolv.conf")
	if err := errors.Join(c.wireMail(&w), c.wireACME(&w), c.wireOpenID(&w), c.outbound.wire(&w)); err != nil {
		return w, err
	}
	if w.PublicURL, err = c.publicURL(); err != nil {
		return w, err
	}
	err = c.wireProxies(&w)
	return w, err
}

// wire reads the certificates and opens the listeners: everything that can fail without
// touching the data folder.
func (c *serverConfig) wire(now time.Time) (node.Config, error) {
	w, err := c.read(now)
	if err != nil {
		return w, err
	}
	scheme := "https"
	if c.Insecure {
		scheme = "http"
	}
	if err := errors.Join(checkFree("--raft", c.Raft), checkFree("--gossip", c.Gossip)); err != nil {
		return w, err
	}
	if w.Edge, err = claim("--http", c.HTTP); err != nil {
		return w, err
	}
	if w.Admin, err = listen("--admin", c.Admin); err != nil {
		_ = w.Edge.Close()
		return w, err
	}
	w.Version = cmdutil.NodeVersion()
	w.ID, w.DataDir, w.CertDir = c.NodeID, c.DataDir, c.CertDir
	w.EdgeURL = cmp.Or(c.AdvertiseHTTP, baseURL(scheme, w.Edge, cmp.Or(c.AdvertiseRaft, c.Raft)))
	w.AdminURL = cmp.Or(c.AdvertiseAdmin, baseURL(scheme, w.Admin, cmp.Or(c.AdvertiseRaft, c.Raft)))
	w.RaftAddr, w.GossipAddr = c.Raft, c.Gossip
	if strings.HasPrefix(c.Gossip, ":") { // memberlist needs a host
		w.GossipAddr = "0.0.0.0" + c.Gossip
	}
	w.AdvertiseRaft, w.AdvertiseGossip = c.AdvertiseRaft, c.AdvertiseGossip
	w.Join, w.BootstrapExpect = c.Join, c.BootstrapExpect
	w.Groups, w.Replicas = c.Groups, c.Replicas
	w.Region, w.Zone, w.Domain = c.Region, c.Zone, c.Domain
	w.AdminTokenFile = c.AdminTokenFile
	w.Now = shiftedClock(c.ClockOffset, c.ClockOffsetFile)
	w.Tuning.SnapshotEntries, w.Tuning.ElectionTimeout = c.SnapshotEntries, c.ElectionTimeout
	w.MinFreeDisk, w.Traces = c.MinFreeDisk, c.TraceConfig
	return w, nil
}

func readyNodeOf(n *node.Node) cmdutil.ReadyNode {
	cfg := n.Config()
	return cmdutil.ReadyNode{ID: cfg.ID, HTTP: cfg.EdgeURL, Admin: cfg.AdminURL}
}
