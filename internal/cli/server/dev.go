package server

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/notify"
	"github.com/cloudlicenses/cloudlicenses/internal/files"
	"github.com/cloudlicenses/cloudlicenses/internal/files/atomicfile"
	"github.com/cloudlicenses/cloudlicenses/internal/node"
	"github.com/cloudlicenses/cloudlicenses/internal/security/dnstxt"
	"github.com/cloudlicenses/cloudlicenses/internal/security/pki"
)

// Files that `dev` keeps in its folder, in addition to one folder per node.
const (
	devLogFile  = "dev.log"
	devInfoFile = "dev.json"
	devMailDir  = "mail"
)

const (
	devDomain   = "localhost"
	devRegion   = "eu-central"
	devGroups   = 3
	devMaxNodes = 9
)

// devConfig is the configuration of `dev`.
type devConfig struct {
	dataDir   string
	http      string
	nodes     int
	demo      bool
	liveDemo  bool
	readyFile string
	logLevel  string
	traces    node.TraceConfig
	// clockOffset shifts the clocks of all nodes, for tests.
	clockOffset time.Duration
}

// devInfo records how a data folder of `dev` was created.
type devInfo struct {
	Nodes int `json:"nodes"`
	// Paused is the cluster's time when --live-demo stopped. It is zero once the cluster has run again.
	Paused time.Time `json:"paused,omitzero"`
}

// NewDevCommand returns the command `dev`.
func NewDevCommand() *cobra.Command {
	var cfg devConfig
	cmd := &cobra.Command{
		Use:   "dev",
		Short: "Run a three-node cluster with demo data on this machine",
		Long: `Runs a cluster for development and testing: all nodes run in one process on loopback,
with real Raft, disks and HTTP, but without certificates. The first node's public API
listens on --http, and those of the other nodes on the ports that follow. The nodes'
admin addresses are on the next ports, where these are free. The system chooses all
other ports.

The demo data includes a vendor, and a tenant with an API key and a license for 5
committed and 15 overage seats. dev prints a command that checks out a seat.

--live-demo adds two vendors and two customers, 90 days of use with invoices, and light
traffic, which leaves those 20 seats free. It prints links that log in to the portals,
and writes passwords and keys to access.txt in the data folder. Only a new data folder
gets the history and the traffic.

Differences from a production cluster:
  - Sign-ups are verified by a built-in DNS server. To set its records, use PUT
    /v1/dev/dns on the admin address.
  - Mails are not sent, but written as .eml files to the folder "mail" in the data folder.
  - Webhooks can use http:// URLs and addresses on this machine, such as
    http://127.0.0.1:9000/hook. 'server' allows this only with --webhook-allow-private.
  - The key that protects the cluster's secrets (kek.key) is stored in the data folder,
    so it protects nothing.

The data folder keeps all data, including the demo's API keys. To continue where you
stopped, start dev again with the same folder.

To stop the cluster, press Ctrl-C, close the terminal or send SIGTERM. The nodes finish
requests in progress before they stop.`,
		Example: `  cloudlicenses dev
  cloudlicenses dev --live-demo
  cloudlicenses dev --http 127.0.0.1:9000 --data-dir /tmp/cluster --ready-file /tmp/ready.json`,
		Args:    cmdutil.NoArgs,
		PreRunE: needsNodeSystem,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := cfg.validate(); err != nil {
				return err
			}
			return runDev(cmd.Context(), &cfg, cmd.OutOrStdout())
		},
	}
	fs := cmd.Flags()
	fs.SortFlags = false
	fs.StringVar(&cfg.dataDir, "data-dir", "./data/dev", "folder for the cluster's data; created if missing")
	fs.StringVar(&cfg.http, "http", "127.0.0.1:8080", "address of the first node's public API; the other nodes use the ports that follow")
	fs.IntVar(&cfg.nodes, "nodes", 3, "number of nodes")
	fs.BoolVar(&cfg.demo, "demo", true, "create demo data: a vendor, a tenant, a license and API keys")
	fs.BoolVar(&cfg.liveDemo, "live-demo", false, "add more companies, 90 days of history and live traffic, and print links that log in")
	fs.StringVar(&cfg.readyFile, "ready-file", "", "JSON file to write when the cluster is ready")
	fs.StringVar(&cfg.logLevel, "log-level", "info", "log level: debug, info, warn or error")
	addTraceFlags(fs, &cfg.traces, 1)
	fs.DurationVar(&cfg.clockOffset, "clock-offset", 0, "shift the cluster's clock")
	_ = fs.MarkHidden("clock-offset") // it is there
	return cmd
}

func (c *devConfig) validate() error {
	host, port, err := cmdutil.SplitAddress(c.http)
	switch {
	case err != nil:
		return cmdutil.Usagef("--http %q: %w", c.http, err)
	case !isLoopback(c.http, lookupHost):
		return cmdutil.Usagef("--http %s is not a loopback address: dev has no certificates, so it is available only on this machine (127.0.0.1:%d); for other machines, use 'cloudlicenses server'", c.http, port)
	case c.nodes < 1 || c.nodes > devMaxNodes:
		return cmdutil.Usagef("--nodes %d: want 1–%d", c.nodes, devMaxNodes)
	case port != 0 && port+c.nodes-1 > 65535:
		return cmdutil.Usagef("--http %s: node %d would need port %d", net.JoinHostPort(host, strconv.Itoa(port)), c.nodes-1, port+c.nodes-1)
	case c.liveDemo && !c.demo:
		return cmdutil.Usagef("--live-demo builds on the demo data: leave out --demo=false")
	case c.dataDir == "":
		return cmdutil.Usagef("--data-dir is empty")
	}
	_, err = cmdutil.ParseLogLevel(c.logLevel)
	return errors.Join(err, checkTraces(c.traces))
}

// devCluster is a running cluster of `dev`.
type devCluster struct {
	cfg   *devConfig
	info  devInfo   // as it was before this start
	live  *liveDemo // nil without --live-demo
	kek   []byte
	nodes []*node.Node
	dns   *dnstxt.Server
	mail  *notify.Folder
	log   *slog.Logger
	tail  *node.LogTail // of all nodes
}

// runDev runs the cluster until ctx is done or a signal arrives.
func runDev(ctx context.Context, cfg *devConfig, stdout io.Writer) error {
	if err := os.MkdirAll(cfg.dataDir, files.ModeFolder); err != nil {
		return fmt.Errorf("--data-dir: %w", err)
	}
	logFile, err := os.OpenFile(filepath.Join(cfg.dataDir, devLogFile), os.O_CREATE|os.O_APPEND|os.O_WRONLY, files.ModeSecret)
	if err != nil {
		return fmt.Errorf("--data-dir: %w", err)
	}
	defer func() { _ = logFile.Close() }()
	level, err := cmdutil.ParseLogLevel(cfg.logLevel)
	if err != nil {
		return err
	}
	d := &devCluster{cfg: cfg}
	d.log, d.tail = node.OpenLog(logFile, level)
	defer node.FlushLog(d.log)
	prepareProcess(d.log)
	ctx, stop := cmdutil.DrainContext(ctx, d.log, cmdutil.TerminalEndings()...)
	defer stop()
	if err := d.prepare(); err != nil {
		return err
	}
	drain := d.stop
	if cfg.liveDemo {
		drain = d.stopLive
		if err := d.prepareLive(); err != nil {
			return err
		}
	}
	began := time.Now()
	if err := d.start(); err != nil {
		return errors.Join(err, d.stop())
	}
	// Only now is it certain that no other process uses the folder.
	if err := errors.Join(cmdutil.RemoveReadyFile(cfg.readyFile), d.writeInfo(time.Time{})); err != nil {
		return errors.Join(err, d.stop())
	}
	go d.elect(ctx)
	p := &printer{w: stdout}
	err = node.Run(ctx, d.nodes, node.Lifecycle{
		Ready: func() error {
			if err := d.ready(ctx, stdout, began); ctx.Err() == nil {
				return err
			}
			return nil // a signal has interrupted it
		},
		Draining: func() { p.printf("\ncloudlicenses: draining%s\n", cmdutil.DrainReason(ctx)) },
		Drain:    drain,
	})
	if err != nil {
		return err
	}
	p.printf("cloudlicenses: stopped; the data stays in %s\n", cfg.dataDir)
	return errors.Join(p.err, cmdutil.RemoveReadyFile(cfg.readyFile))
}

// prepare checks that the folder belongs to a cluster of this size, and creates its key.
func (d *devCluster) prepare() error {
	path := filepath.Join(d.cfg.dataDir, devInfoFile)
	info := &d.info
	if err := files.ReadJSON(path, info); err == nil {
		if info.Nodes != d.cfg.nodes {
			return fmt.Errorf("data folder %s belongs to a cluster of %d nodes: start with --nodes %d, or use another --data-dir", d.cfg.dataDir, info.Nodes, info.Nodes)
		}
	} else if !errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("data folder %s is damaged: %w; remove it to start over", d.cfg.dataDir, err)
	} else if err := d.writeInfo(time.Time{}); err != nil {
		return err
	}
	keyPath := filepath.Join(d.cfg.dataDir, pki.KEKFile)
	if !files.Exists(keyPath) {
		if err := pki.WriteSecret(keyPath, pki.NewSecret()); err != nil {
			return err
		}
	}
	var err error
	d.kek, err = cmdutil.ReadSecret(keyPath, "")
	return err
}

func (d *devCluster) writeInfo(paused time.Time) error {
	return files.WriteJSON(filepath.Join(d.cfg.dataDir, devInfoFile), devInfo{d.cfg.nodes, paused}, files.ModePublic)
}

// nodeDir returns the data folder of node i, which is named after it.
func (d *devCluster) nodeDir(i int) string {
	return filepath.Join(d.cfg.dataDir, fmt.Sprintf("n%d", i+1))
}

// start opens all listeners first, so that a port in use is detected before anything runs.
// Then it starts the nodes, each of which joins the first.
func (d *devCluster) start() error {
	var err error
	if d.dns, err = dnstxt.Listen("127.0.0.1:0"); err != nil {
		return err
	}
	if d.mail, err = notify.NewFolder(d.mailDir()); err != nil {
		return err
	}
	wirings := make([]node.Config, d.cfg.nodes)
	for i := range wirings {
		if err := d.wire(&wirings[i], i); err != nil {
			for _, w := range wirings[:i] {
				w.CloseListeners()
			}
			return err
		}
	}
	for i := range wirings {
		wirings[i].PublicURL = wirings[0].EdgeURL // a tenant has only one URL
		if i > 0 {
			wirings[i].Join = []string{d.nodes[0].Node.GossipAddr()}
		}
		n, err := node.Start(wirings[i])
		if err != nil {
			for _, w := range wirings[i:] {
				w.CloseListeners()
			}
			return fmt.Errorf("node %s: %w", wirings[i].ID, err)
		}
		d.nodes = append(d.nodes, n)
	}
	return nil
}

func (d *devCluster) elect(ctx context.Context) {
	nodes := make([]*cluster.Node, len(d.nodes))
	for i, n := range d.nodes {
		nodes[i] = n.Node
	}
	cluster.Elect(ctx, nodes)
}

// wire configures node i and opens its listeners.
func (d *devCluster) wire(w *node.Config, i int) error {
	host, port, err := cmdutil.SplitAddress(d.cfg.http)
	if err != nil {
		return err
	}
	adminPort := 0
	if port != 0 {
		port, adminPort = port+i, port+d.cfg.nodes+i
	}
	w.DataDir = d.nodeDir(i)
	w.ID = filepath.Base(w.DataDir)
	w.Version = cmdutil.NodeVersion()
	if w.Edge, err = claim("--http", net.JoinHostPort(host, strconv.Itoa(port))); err != nil {
		return err
	}
	if w.Admin, err = listenNear("admin address", host, adminPort); err != nil {
		_ = w.Edge.Close()
		return err
	}
	w.EdgeURL = baseURL("http", w.Edge, "")
	w.AdminURL = baseURL("http", w.Admin, "")
	w.RaftAddr, w.GossipAddr = net.JoinHostPort("127.0.0.1", "0"), net.JoinHostPort("127.0.0.1", "0")
	w.BootstrapExpect = d.cfg.nodes
	w.Groups, w.Replicas = devGroups, min(3, d.cfg.nodes)
	w.Region, w.Domain = devRegion, devDomain
	w.KEKs = [][]byte{d.kek}
	w.Resolver, w.DNS = d.dns.Addr(), d.dns
	w.Mailer, w.MailFrom = d.mail, notify.Address{Name: "cloudlicenses", Email: "no-reply@" + devDomain}
	w.Webhooks = privateWebhooks() // webhook receivers under development run on this machine
	w.Now = shiftedClock(d.cfg.clockOffset, "")
	w.Logger, w.Log, w.Traces = d.log, d.tail, d.cfg.traces
	w.MinFreeDisk = core.MinFreeDisk
	w.Tuning.ElectionTimeout = cluster.LocalElectionTimeout
	if d.live != nil {
		d.live.wire(w)
	}
	return nil
}

// mailDir returns the absolute path of the folder that mails are written to.
func (d *devCluster) mailDir() string {
	dir := filepath.Join(d.cfg.dataDir, devMailDir)
	if absolute, err := filepath.Abs(dir); err == nil {
		return absolute
	}
	return dir
}

// stop drains the nodes concurrently, since there is no node left to take over leadership.
func (d *devCluster) stop() error {
	errs := make(chan error, len(d.nodes))
	for _, n := range d.nodes {
		n.Node.SkipHandover()
		go func() { errs <- n.Drain() }()
	}
	var err error
	for range d.nodes {
		err = errors.Join(err, <-errs)
	}
	if d.dns != nil {
		err = errors.Join(err, d.dns.Close())
	}
	return err
}

// ready creates the demo data, prints the welcome message and writes the ready file.
func (d *devCluster) ready(ctx context.Context, stdout io.Writer, began time.Time) error {
	file := &cmdutil.ReadyFile{Domain: devDomain, AdminToken: d.nodes[0].Shard.Secrets().AdminToken, DNSAddr: d.dns.Addr(), MailDir: d.mailDir()}
	for _, n := range d.nodes {
		file.Nodes = append(file.Nodes, readyNodeOf(n))
	}
	if d.live != nil {
		if err := d.beginLive(ctx, stdout); err != nil {
			return fmt.Errorf("demo: %w", err)
		}
	}
	if d.cfg.demo {
		demo, err := makeDemo(ctx, d.nodes[0].Shard, d.cfg.dataDir)
		if err == nil && d.live != nil {
			err = d.runLive(ctx, demo)
		}
		if err != nil {
			return fmt.Errorf("demo: %w", err)
		}
		demo.TenantURL = d.nodes[0].API.TenantURL(demoTenant)
		demo.VendorURL = d.nodes[0].API.VendorsURL()
		file.Demo = demo
	}
	if err := atomicfile.Write(filepath.Join(d.cfg.dataDir, "admin.token"), []byte(file.AdminToken+"\n"), files.ModeSecret); err != nil {
		return err
	}
	if err := d.welcome(stdout, file, time.Since(began)); err != nil {
		return err
	}
	if err := file.Write(d.cfg.readyFile); err != nil {
		return fmt.Errorf("--ready-file: %w", err)
	}
	return nil
}

// welcome prints what to do next.
func (d *devCluster) welcome(w io.Writer, file *cmdutil.ReadyFile, took time.Duration) error {
	if d.live == nil {
		return d.describe(w, file, took)
	}
	var all bytes.Buffer
	if err := d.describe(&all, file, took); err != nil {
		return err
	}
	if err := atomicfile.Write(filepath.Join(d.cfg.dataDir, accessFile), all.Bytes(), files.ModeSecret); err != nil {
		return err
	}
	return d.welcomeLive(w, file.Demo, took)
}

// describe prints where everything is, and the keys and passwords.
func (d *devCluster) describe(w io.Writer, file *cmdutil.ReadyFile, took time.Duration) error {
	p := &printer{w: w}
	p.printf("cloudlicenses: a cluster of %d nodes is up after %.1f s, in %s (log: %s)\n\n",
		len(file.Nodes), took.Seconds(), d.cfg.dataDir, filepath.Join(d.cfg.dataDir, devLogFile))
	for _, n := range file.Nodes {
		p.printf("  %s  %s  admin %s\n", n.ID, n.HTTP, n.Admin)
	}
	d.portals(p, file)
	p.printf("\n  admin token  %s\n  mails        %s (one .eml file each)\n", file.AdminToken, file.MailDir)
	p.printf("  DNS          %s; to verify a domain, set its record:\n", file.DNSAddr)
	p.printf("               curl -X PUT %s/v1/dev/dns -H 'Authorization: Bearer %s' -d '{\"name\":\"_cloudlicenses.acme.example\",\"type\":\"TXT\",\"value\":\"…\"}'\n", file.Nodes[0].Admin, file.AdminToken)
	p.printf("  For development only: the key that encrypts the data is stored beside it (%s).\n", filepath.Join(d.cfg.dataDir, pki.KEKFile))
	if demo := file.Demo; demo != nil {
		p.printf("\n  tenant       %s\n  API key      %s\n  license      %s: 5 committed seats, 15 more as overage\n", demo.TenantURL, demo.APIKey, demo.LicenseID)
		p.printf("  owner        %s, password %s\n", demo.AdminEmail, demo.AdminPassword)
		p.printf("\n  vendor       %s at %s\n  vendor key   %s\n", demo.VendorID, demo.VendorURL, demo.VendorAPIKey)
		p.printf("  owner        %s, password %s\n", demo.VendorEmail, demo.VendorPassword)
		p.printf("\nCheck a seat out (the 21st is refused):\n\n%s\n", curlLine(demo))
		p.printf("\nOr with the command line:\n\n  export LICENSE_SERVER_URL=%s LICENSE_API_KEY=%s\n", demo.TenantURL, demo.APIKey)
		p.printf("  %s run --product %s -- sleep 10\n  %s leases\n", os.Args[0], demo.ProductID, os.Args[0])
	}
	p.printf("\nLook at the cluster:\n\n  %s cluster status --admin %s --admin-token-file %s\n",
		os.Args[0], file.Nodes[0].Admin, filepath.Join(d.cfg.dataDir, "admin.token"))
	p.printf("\nCtrl-C stops it; the data stays.\n")
	return p.err
}

// portals prints the portals' URLs and whose login they need. The logins of the tenant and
// vendor are printed with them, further below.
func (d *devCluster) portals(p *printer, file *cmdutil.ReadyFile) {
	edge := d.nodes[0].API
	p.printf("\nPortals, for a browser on this machine:\n\n")
	if demo := file.Demo; demo != nil {
		p.printf("  customer     %s  (log in as the tenant's owner)\n", demo.TenantURL)
		p.printf("  vendors      %s  (vendor %s, log in as its owner)\n", demo.VendorURL, demo.VendorID)
	} else {
		p.printf("  vendors      %s\n", edge.VendorsURL())
	}
	p.printf("  sign-up      %s\n  operators    %s  (the admin token)\n", edge.BaseURL(), file.Nodes[0].Admin)
}

// printer prints text and keeps the first error.
type printer struct {
	w   io.Writer
	err error
}

func (p *printer) printf(format string, args ...any) {
	if p.err == nil {
		_, p.err = fmt.Fprintf(p.w, format, args...)
	}
}
