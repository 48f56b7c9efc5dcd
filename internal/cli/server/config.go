package server

import (
	"errors"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/files"
	"github.com/cloudlicenses/cloudlicenses/internal/node"
	"github.com/cloudlicenses/cloudlicenses/portal"
)

// envPrefix is the prefix of the server's environment variables; the key in capitals follows.
const envPrefix = "CLOUDLICENSES_"

// maxElectionTimeout leaves requests time for an election.
const maxElectionTimeout = 2 * time.Second

// serverConfig is the configuration of `server`. A key is written node_id in the YAML file,
// --node-id as a flag and CLOUDLICENSES_NODE_ID in the environment. Flags take precedence over
// the environment, then the file, then the defaults.
type serverConfig struct {
	NodeID  string
	DataDir string

	HTTP   string
	Admin  string
	Raft   string
	Gossip string

	AdvertiseHTTP   string
	AdvertiseAdmin  string
	AdvertiseRaft   string
	AdvertiseGossip string

	BootstrapExpect int
	Join            []string
	JoinToken       string
	JoinTokenFile   string
	Groups          int
	Replicas        int
	Region          string
	Zone            string
	Domain          string
	PublicURL       string

	CertDir  string
	HTTPCert string
	HTTPKey  string
	KEKFile  string
	Insecure bool

	acmeConfig
	node.TraceConfig
	outbound outboundConfig
	legal    portal.Legal

	ReadyFile         string
	AdminTokenFile    string
	TrustedProxies    []string
	ProxyProtocolFrom []string
	ProxyCerts        bool
	IdleTimeout       time.Duration
	MaxAnonymous      int
	MaxPerClient      int
	LogLevel          string
	DNSResolver       string
	NoSignUps         bool

	SMTPAddr            string
	SMTPUser            string
	SMTPPasswordFile    string
	SMTPTLS             string
	SMTPCAFile          string
	SMTPHello           string
	MailFrom            string
	OperatorsMail       string
	MailDir             string
	WebhookAllowPrivate bool
	DeletionGrace       time.Duration
	MinFreeDisk         uint64
	ElectionTimeout     time.Duration

	OpenIDIssuer     string
	OpenIDClientID   string
	OpenIDSecretFile string
	OpenIDTrustEmail bool

	// ClockOffset shifts the node's clock; for tests of clock skew.
	ClockOffset time.Duration
	// ClockOffsetFile contains an additional offset, which may change while the node runs; for
	// tests of clocks that jump.
	ClockOffsetFile string
	// SnapshotEntries bounds the log between two snapshots; for tests of snapshots and
	// compaction. 0 means the engine's default.
	SnapshotEntries int64

	// checkOnly is --check. It is no setting: in a file it would keep the node from ever starting.
	checkOnly bool
	// certificates are set by read; nil with --insecure.
	certificates *certificates
	// origins says where the value of a key comes from, unless it was set by a flag.
	origins origins
	// remarks are written to the log at start.
	remarks []string
	// shown are the values of all keys but secrets, for operators.
	shown map[string]any
}

// addServerFlags declares all keys with their defaults. A flag has its key's name with
// hyphens.
func addServerFlags(fs *pflag.FlagSet, c *serverConfig) {
	fs.String("config", "", "YAML file with these settings; its keys have underscores (node_id: n1)")
	file := fs.Lookup("config")
	file.Value = cmdutil.CheckedValue{Value: file.Value, Check: func(path string) (string, error) {
		if earlier := file.Value.String(); earlier != "" && earlier != path {
			c.remarks = append(c.remarks, fmt.Sprintf("--config %s is ignored: only the last --config is read, and files are not merged", earlier))
		}
		return path, nil
	}}

	fs.StringVar(&c.NodeID, "node-id", "", "permanent name of this node in the cluster (required)")
	fs.StringVar(&c.DataDir, "data-dir", "", "folder for this node's data; created if missing (required)")
	fs.StringVar(&c.HTTP, "http", "127.0.0.1:8080", "listen address of the public API")
	fs.StringVar(&c.Admin, "admin", "127.0.0.1:8081", "listen address for operators, metrics and health checks")
	fs.StringVar(&c.Raft, "raft", "127.0.0.1:7000", "listen address for Raft and forwarded requests")
	fs.StringVar(&c.Gossip, "gossip", "127.0.0.1:7001", "listen address for cluster membership (TCP and UDP)")
	fs.StringVar(&c.AdvertiseHTTP, "advertise-http", "", "base URL at which clients reach this node's public API (default: derived from --http)")
	fs.StringVar(&c.AdvertiseAdmin, "advertise-admin", "", "base URL of this node's admin address (default: derived from --admin)")
	fs.StringVar(&c.AdvertiseRaft, "advertise-raft", "", "host:port at which other nodes reach --raft (default: the same address)")
	fs.StringVar(&c.AdvertiseGossip, "advertise-gossip", "", "host:port at which other nodes reach --gossip (default: the same address)")
	fs.IntVar(&c.BootstrapExpect, "bootstrap-expect", 0, "number of nodes to wait for before forming a new cluster; 0: join an existing one")
	fs.StringSliceVar(&c.Join, "join", nil, "gossip addresses of nodes to join; can include this node's own")
	fs.StringVar(&c.JoinToken, "join-token", "", "token that nodes show each other; must be the same on every node")
	fs.StringVar(&c.JoinTokenFile, "join-token-file", "", "file with the join token; if it has several, one per line, the node sends the first and accepts all")
	fs.IntVar(&c.Groups, "groups", 3, "number of license groups in a new cluster, not counting the directory")
	fs.IntVar(&c.Replicas, "replicas", 3, "number of replicas of each license group")
	fs.StringVar(&c.Region, "region", "eu-central", "region of this node, where its groups' data is stored")
	fs.StringVar(&c.Zone, "zone", "", "failure zone of this node within its region")
	fs.StringVar(&c.Domain, "domain", "localhost", "domain of the platform; each tenant has the host name <tenant>.<domain>")
	fs.StringVar(&c.PublicURL, "public-url", "", "URL at which customers reach --domain, such as https://licenses.example.com; all tenants' URLs get its scheme and port; the same on every node (default: those of --advertise-http)")
	fs.StringVar(&c.CertDir, "cert-dir", "", "folder with ca.crt, node.crt, node.key and gossip.key, created by 'cloudlicenses cert'")
	fs.StringVar(&c.HTTPCert, "http-cert", "", "certificate of the public API, if it is not the node's own (PEM)")
	fs.StringVar(&c.HTTPKey, "http-key", "", "private key of --http-cert (PEM)")
	fs.StringVar(&c.KEKFile, "kek-file", "", "file with the key that protects the cluster's secrets: 32 bytes in hex, the same on every node; see 'cluster rewrap'")
	addACMEFlags(fs, c)
	fs.BoolVar(&c.Insecure, "insecure", false, "run without TLS and certificates; loopback addresses only")
	fs.StringVar(&c.ReadyFile, "ready-file", "", "JSON file to write when the node is ready")
	fs.StringVar(&c.AdminTokenFile, "admin-token-file", "", "file to store the admin token in (default: admin.token in the data folder)")
	fs.StringSliceVar(&c.TrustedProxies, "trusted-proxies", nil, "networks (CIDR) of proxies whose X-Forwarded-For header is trusted")
	fs.StringSliceVar(&c.ProxyProtocolFrom, "proxy-protocol-from", nil, "networks (CIDR) of load balancers that pass TLS through, and must name each client in a PROXY header (version 1 or 2)")
	fs.BoolVar(&c.ProxyCerts, "proxy-client-certs", false, "trust the Client-Cert header of --trusted-proxies, which must replace what clients send")
	fs.DurationVar(&c.IdleTimeout, "idle-timeout", core.IdleTimeout, "how long an idle connection stays open; longer than load balancers keep theirs")
	fs.IntVar(&c.MaxAnonymous, "max-anonymous", core.MaxAnonymous, "maximum number of connections without a valid API key or session; beyond it, the oldest idle one is closed")
	fs.IntVar(&c.MaxPerClient, "max-anonymous-per-client", core.MaxAnonymousPerClient, "the same per client address, except for --trusted-proxies")
	fs.BoolVar(&c.NoSignUps, "no-sign-ups", false, "only operators create tenants and vendors, and choose plans; the front page is a login; the same on every node")
	fs.StringVar(&c.DNSResolver, "dns-resolver", "", "DNS resolver (host:port) used to verify the domains of sign-ups (default: the first in /etc/resolv.conf)")
	addMailFlags(fs, c)
	addOpenIDFlags(fs, c)
	addOutboundFlags(fs, &c.outbound)
	addLegalFlags(fs, &c.legal)
	fs.DurationVar(&c.DeletionGrace, "deletion-grace", core.DeletionGrace, "how long the deletion of a tenant can be canceled")
	fs.Uint64Var(&c.MinFreeDisk, "min-free-disk", core.MinFreeDisk, "bytes to keep free on the disk of the data folder; below that, new writes are refused (503 storage_full); 0: no limit")
	fs.DurationVar(&c.ElectionTimeout, "election-timeout", cluster.ElectionTimeout, "how long a group waits for its leader before it elects another; longer on machines that are slow or throttled, the same on every node")
	fs.StringVar(&c.LogLevel, "log-level", "info", "log level: debug, info, warn or error")
	addTraceFlags(fs, &c.TraceConfig, 0.01)
	fs.DurationVar(&c.ClockOffset, "clock-offset", 0, "shift this node's clock")
	fs.StringVar(&c.ClockOffsetFile, "clock-offset-file", "", "file with an additional clock shift, reread while the node runs")
	fs.Int64Var(&c.SnapshotEntries, "snapshot-entries", 0, "number of log entries between two snapshots")
	for _, name := range []string{"clock-offset", "clock-offset-file", "snapshot-entries"} {
		if err := fs.MarkHidden(name); err != nil {
			panic(err)
		}
	}
}

// load sets the flags that the command line has left out, from the environment or the file. So a value has
// one parser wherever it is written. Errors are usage errors, and name the source and the key.
func (c *serverConfig) load(fs *pflag.FlagSet, environ []string) (err error) {
	flags := map[string]*pflag.Flag{}
	fs.VisitAll(func(f *pflag.Flag) { flags[flagKey(f.Name)] = f })
	delete(flags, "help")
	delete(flags, "check")
	settings := map[string]setting{}
	if path := configPath(fs, environ); path != "" {
		if settings, err = readConfigFile(path, flags); err != nil {
			return cmdutil.Usagef("config file %s: %w", path, err)
		}
	}
	variables, remarks, err := serverVariables(environ, flags)
	if err != nil {
		return cmdutil.UsageError{Err: err}
	}
	fs.Visit(func(f *pflag.Flag) {
		delete(settings, flagKey(f.Name))
		delete(variables, flagKey(f.Name))
	})
	c.remarks, c.origins = append(c.remarks, remarks...), origins{}
	for _, key := range slices.Sorted(maps.Keys(variables)) {
		if variables[key].text == "" && settings[key].text != "" {
			c.remarks = append(c.remarks, fmt.Sprintf("%s%s is empty, and overrides %s, which is %s", envPrefix, strings.ToUpper(key), key, settings[key].origin))
		}
		settings[key] = variables[key]
	}
	for _, key := range slices.Sorted(maps.Keys(settings)) {
		c.origins[key] = settings[key].origin
		err = errors.Join(err, settings[key].applyTo(flags[key]))
	}
	if err != nil {
		return err
	}
	if err := c.refuseAmbiguous(settings); err != nil {
		return err
	}
	c.trim()
	c.shown = withoutSecrets(flags)
	return nil
}

func (s setting) applyTo(f *pflag.Flag) error {
	// Templates leave empty what is not in use. That has one meaning only if it is off by default.
	if s.text == "" && slices.Contains([]string{"", "0", "false"}, f.DefValue) {
		return nil
	}
	err := f.Value.Set(s.text)
	if err == nil {
		return nil
	}
	if f.Value.Type() == "bool" {
		err = errors.New("want true or false")
	}
	return cmdutil.Usagef("--%s %q: %w (%s is %s)", f.Name, s.text, err, flagKey(f.Name), s.origin)
}

// secretKeys are the keys whose values are secrets. All others of that kind name files.
var secretKeys = []string{"join_token"}

// withoutSecrets returns the settings as operators and their support may see them.
func withoutSecrets(flags map[string]*pflag.Flag) map[string]any {
	shown := map[string]any{}
	for key, f := range flags {
		switch text := f.Value.String(); f.Value.Type() {
		case "stringSlice":
			shown[key] = append([]string{}, f.Value.(pflag.SliceValue).GetSlice()...)
		case "bool":
			shown[key] = text == "true"
		case "int", "int64", "uint64", "float64":
			shown[key], _ = strconv.ParseFloat(text, 64) // pflag has formatted it
		default:
			if u, err := url.Parse(text); err == nil && u.User != nil {
				text = u.Redacted()
			}
			shown[key] = text
		}
	}
	delete(shown, "config")
	for _, key := range secretKeys {
		delete(shown, key)
	}
	return shown
}

func (c *serverConfig) trim() {
	for _, list := range []*[]string{&c.Join, &c.TrustedProxies, &c.ProxyProtocolFrom, &c.outbound.Skips, &c.outbound.Resolves} {
		for i := range *list {
			(*list)[i] = strings.TrimSpace((*list)[i])
		}
		*list = slices.DeleteFunc(*list, func(s string) bool { return s == "" })
	}
}

func flagKey(flag string) string { return strings.ReplaceAll(flag, "-", "_") }

// configPath returns the value of --config, or of its environment variable.
func configPath(fs *pflag.FlagSet, environ []string) string {
	if f := fs.Lookup("config"); f.Changed {
		return f.Value.String()
	}
	for _, e := range environ {
		if path, ok := strings.CutPrefix(e, envPrefix+"CONFIG="); ok {
			return path
		}
	}
	return ""
}

// validate checks everything that can be checked before a socket or file is opened. Errors are
// usage errors. They name the flag and, if it was set elsewhere, the origin of its value.
func (c *serverConfig) validate() error { return c.origins.explain(c.check()) }

func (c *serverConfig) check() error {
	switch {
	case c.NodeID == "":
		return cmdutil.Usagef("--node-id is missing: set this node's name, for example --node-id n1")
	case !cmdutil.ValidNodeID(c.NodeID):
		return cmdutil.Usagef("--node-id %q: want 1–63 letters, digits, '.', '_' and '-'", c.NodeID)
	case c.DataDir == "":
		return cmdutil.Usagef("--data-dir is missing: set this node's data folder")
	case c.BootstrapExpect < 0:
		return cmdutil.Usagef("--bootstrap-expect %d: want 0 or more", c.BootstrapExpect)
	case c.BootstrapExpect == 0 && len(c.Join) == 0 && !files.Exists(c.DataDir):
		return cmdutil.Usagef("neither --bootstrap-expect nor --join: start a new cluster with --bootstrap-expect N, or join one with --join ADDR")
	case c.Groups < 1 || c.Groups > cluster.MaxGroups:
		return cmdutil.Usagef("--groups %d: want 1–%d", c.Groups, cluster.MaxGroups)
	case c.Replicas < 1 || c.Replicas > cluster.MaxReplicas:
		return cmdutil.Usagef("--replicas %d: want 1–%d", c.Replicas, cluster.MaxReplicas)
	case c.SnapshotEntries < 0:
		return cmdutil.Usagef("--snapshot-entries %d: want 0 or more", c.SnapshotEntries)
	case c.JoinToken != "" && c.JoinTokenFile != "":
		return cmdutil.Usagef("--join-token and --join-token-file can't be set together")
	case c.Domain == "":
		return cmdutil.Usagef("--domain is empty")
	case !validDomain(c.Domain):
		return cmdutil.Usagef("--domain %q: want a host name such as licenses.example.com, without scheme, port or path", c.Domain)
	case c.Region == "":
		return cmdutil.Usagef("--region is empty")
	case (c.HTTPCert == "") != (c.HTTPKey == ""):
		return cmdutil.Usagef("--http-cert and --http-key must be set together")
	}
	if _, err := cmdutil.ParseLogLevel(c.LogLevel); err != nil {
		return err
	}
	if err := c.wireProxies(new(node.Config)); err != nil {
		return err
	}
	if c.DeletionGrace <= 0 || c.DeletionGrace > core.MaxDeletionGrace {
		return cmdutil.Usagef("--deletion-grace %s: want more than 0, at most a year", c.DeletionGrace)
	}
	if c.ElectionTimeout < cluster.ElectionTimeout || c.ElectionTimeout > maxElectionTimeout {
		return cmdutil.Usagef("--election-timeout %s: want %s to %s", c.ElectionTimeout, cluster.ElectionTimeout, maxElectionTimeout)
	}
	if c.IdleTimeout < time.Second || c.IdleTimeout > core.MaxIdleTimeout {
		return cmdutil.Usagef("--idle-timeout %s: want 1s to %s", c.IdleTimeout, core.MaxIdleTimeout)
	}
	if c.MaxAnonymous < 1 {
		return cmdutil.Usagef("--max-anonymous %d: want 1 or more", c.MaxAnonymous)
	}
	if c.MaxPerClient < 1 {
		return cmdutil.Usagef("--max-anonymous-per-client %d: want 1 or more", c.MaxPerClient)
	}
	if _, _, err := net.SplitHostPort(c.DNSResolver); c.DNSResolver != "" && err != nil {
		return cmdutil.Usagef("--dns-resolver %q: want host:port, such as 127.0.0.1:53", c.DNSResolver)
	}
	_, ofProxy := c.outbound.proxy()
	if err := errors.Join(c.checkMail(), c.checkACME(), c.checkOpenID(), checkTraces(c.TraceConfig), checkLegal(c.legal), ofProxy); err != nil {
		return err
	}
	if err := c.validateAddresses(); err != nil {
		return err
	}
	return c.validateSecurity()
}

// wireProxies sets who may name clients' addresses.
func (c *serverConfig) wireProxies(w *node.Config) (err error) {
	if w.TrustedProxies, err = parseNetworks("--trusted-proxies", c.TrustedProxies); err != nil {
		return err
	}
	w.ProxyProtocolFrom, err = parseNetworks("--proxy-protocol-from", c.ProxyProtocolFrom)
	return err
}

// parseNetworks parses a flag's list; a single address counts as a network.
func parseNetworks(flag string, list []string) (prefixes []netip.Prefix, _ error) {
	for _, s := range list {
		if addr, err := netip.ParseAddr(s); err == nil {
			prefixes = append(prefixes, netip.PrefixFrom(addr, addr.BitLen()))
			continue
		}
		p, err := netip.ParsePrefix(s)
		if err != nil {
			return nil, cmdutil.Usagef("%s %q: want a network such as 10.0.0.0/8", flag, s)
		}
		prefixes = append(prefixes, p.Masked())
	}
	return prefixes, nil
}

// validateSecurity: a server must be secured unless --insecure is given, and may then only
// listen on loopback.
func (c *serverConfig) validateSecurity() error {
	if !c.Insecure {
		if c.CertDir == "" {
			return cmdutil.Usagef(`no certificates: a cluster is secured unless --insecure is set. Create them with
  cloudlicenses cert create-ca --cert-dir certs
  cloudlicenses cert create-node --cert-dir certs --node-id %s --host <this node's names and addresses>
and start with --cert-dir certs/%s --kek-file certs/kek.key`, c.NodeID, c.NodeID)
		}
		if c.KEKFile == "" {
			return cmdutil.Usagef("--kek-file is missing: set the key that protects the cluster's secrets, which is the same on every node; 'cloudlicenses cert create-ca' creates one (kek.key)")
		}
		return nil
	}
	if c.CertDir != "" || c.HTTPCert != "" {
		return cmdutil.Usagef("--insecure can't be used with --cert-dir, --http-cert or --http-key")
	}
	for _, a := range c.addresses() {
		if !isLoopback(a.value, lookupHost) {
			return cmdutil.Usagef("%s %s is not a loopback address, and --insecure works only on loopback (127.0.0.0/8 or [::1]); to listen elsewhere, omit --insecure and create certificates with 'cloudlicenses cert'", a.flag, a.value)
		}
	}
	return nil
}
