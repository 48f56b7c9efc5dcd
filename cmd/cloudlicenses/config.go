package main

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"net/url"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/go-viper/mapstructure/v2"
	"github.com/knadh/koanf/parsers/yaml"
	"github.com/knadh/koanf/providers/env/v2"
	"github.com/knadh/koanf/providers/file"
	"github.com/knadh/koanf/providers/posflag"
	"github.com/knadh/koanf/v2"
	"github.com/spf13/pflag"

	"github.com/cloudlicenses/cloudlicenses"
	"github.com/cloudlicenses/cloudlicenses/cluster"
)

// envPrefix is the prefix of the server's environment variables; the key in capitals follows.
const envPrefix = "CLOUDLICENSES_"

// maxElectionTimeout leaves requests time for an election.
const maxElectionTimeout = 2 * time.Second

// serverConfig is the configuration of `server`. A key is written node_id in the YAML file,
// --node-id as a flag and CLOUDLICENSES_NODE_ID in the environment. Flags take precedence over
// the environment, then the file, then the defaults.
type serverConfig struct {
	NodeID  string `koanf:"node_id"`
	DataDir string `koanf:"data_dir"`

	HTTP   string `koanf:"http"`
	Admin  string `koanf:"admin"`
	Raft   string `koanf:"raft"`
	Gossip string `koanf:"gossip"`

	AdvertiseHTTP  string `koanf:"advertise_http"`
	AdvertiseAdmin string `koanf:"advertise_admin"`

	BootstrapExpect int      `koanf:"bootstrap_expect"`
	Join            []string `koanf:"join"`
	JoinToken       string   `koanf:"join_token"`
	JoinTokenFile   string   `koanf:"join_token_file"`
	Groups          int      `koanf:"groups"`
	Replicas        int      `koanf:"replicas"`
	Region          string   `koanf:"region"`
	Zone            string   `koanf:"zone"`
	Domain          string   `koanf:"domain"`

	CertDir  string `koanf:"cert_dir"`
	HTTPCert string `koanf:"http_cert"`
	HTTPKey  string `koanf:"http_key"`
	KEKFile  string `koanf:"kek_file"`
	Insecure bool   `koanf:"insecure"`

	acmeConfig  `koanf:",squash"`
	traceConfig `koanf:",squash"`

	ReadyFile      string        `koanf:"ready_file"`
	AdminTokenFile string        `koanf:"admin_token_file"`
	TrustedProxies []string      `koanf:"trusted_proxies"`
	ProxyCerts     bool          `koanf:"proxy_client_certs"`
	IdleTimeout    time.Duration `koanf:"idle_timeout"`
	MaxAnonymous   int           `koanf:"max_anonymous"`
	MaxPerClient   int           `koanf:"max_anonymous_per_client"`
	LogLevel       string        `koanf:"log_level"`
	DNSResolver    string        `koanf:"dns_resolver"`

	SMTPAddr            string        `koanf:"smtp_addr"`
	SMTPUser            string        `koanf:"smtp_user"`
	SMTPPasswordFile    string        `koanf:"smtp_password_file"`
	SMTPTLS             string        `koanf:"smtp_tls"`
	SMTPCAFile          string        `koanf:"smtp_ca_file"`
	SMTPHello           string        `koanf:"smtp_hello"`
	MailFrom            string        `koanf:"mail_from"`
	OperatorsMail       string        `koanf:"operators_mail"`
	MailDir             string        `koanf:"mail_dir"`
	WebhookAllowPrivate bool          `koanf:"webhook_allow_private"`
	DeletionGrace       time.Duration `koanf:"deletion_grace"`
	MinFreeDisk         uint64        `koanf:"min_free_disk"`
	ElectionTimeout     time.Duration `koanf:"election_timeout"`

	OpenIDIssuer     string `koanf:"openid_issuer"`
	OpenIDClientID   string `koanf:"openid_client_id"`
	OpenIDSecretFile string `koanf:"openid_secret_file"`
	OpenIDTrustEmail bool   `koanf:"openid_trust_email"`

	// ClockOffset shifts the node's clock; for tests of clock skew.
	ClockOffset time.Duration `koanf:"clock_offset"`
	// ClockOffsetFile contains an additional offset, which may change while the node runs; for
	// tests of clocks that jump.
	ClockOffsetFile string `koanf:"clock_offset_file"`
	// SnapshotEntries bounds the log between two snapshots; for tests of snapshots and
	// compaction. 0 means the engine's default.
	SnapshotEntries int64 `koanf:"snapshot_entries"`

	// origins says where the value of a key comes from, unless it was set by a flag.
	origins origins
	// remarks are written to the log at start.
	remarks []string
	// shown are the values of all keys but secrets, for operators.
	shown map[string]any
}

// addServerFlags declares all keys with their defaults. A flag has its key's name with
// hyphens.
func addServerFlags(fs *pflag.FlagSet) {
	fs.String("config", "", "YAML file with these settings; its keys have underscores (node_id: n1)")

	fs.String("node-id", "", "permanent name of this node in the cluster (required)")
	fs.String("data-dir", "", "folder for this node's data; created if missing (required)")
	fs.String("http", "127.0.0.1:8080", "listen address of the public API")
	fs.String("admin", "127.0.0.1:8081", "listen address for operators, metrics and health checks")
	fs.String("raft", "127.0.0.1:7000", "address for Raft and forwarded requests; other nodes must be able to reach it")
	fs.String("gossip", "127.0.0.1:7001", "address for cluster membership (TCP and UDP); other nodes must be able to reach it")
	fs.String("advertise-http", "", "base URL at which clients reach this node's public API (default: derived from --http)")
	fs.String("advertise-admin", "", "base URL of this node's admin address (default: derived from --admin)")
	fs.Int("bootstrap-expect", 0, "number of nodes to wait for before forming a new cluster; 0: join an existing one")
	fs.StringSlice("join", nil, "gossip addresses of nodes to join; can include this node's own")
	fs.String("join-token", "", "token that nodes show each other; must be the same on every node")
	fs.String("join-token-file", "", "file with the join token; of several, one a line, the first is shown and all are accepted")
	fs.Int("groups", 3, "number of license groups in a new cluster, not counting the directory")
	fs.Int("replicas", 3, "number of replicas of each license group")
	fs.String("region", "eu-central", "region of this node, where its groups' data is stored")
	fs.String("zone", "", "failure zone of this node within its region")
	fs.String("domain", "localhost", "domain of the platform; each tenant has the host name <tenant>.<domain>")
	fs.String("cert-dir", "", "folder with ca.crt, node.crt, node.key and gossip.key, created by 'cloudlicenses cert'")
	fs.String("http-cert", "", "certificate of the public API, if it is not the node's own (PEM)")
	fs.String("http-key", "", "private key of --http-cert (PEM)")
	fs.String("kek-file", "", "file with the key that protects the cluster's secrets: 32 bytes in hex, the same on every node; see 'cluster rewrap'")
	addACMEFlags(fs)
	fs.Bool("insecure", false, "run without TLS and certificates; loopback addresses only")
	fs.String("ready-file", "", "JSON file to write when the node is ready")
	fs.String("admin-token-file", "", "file to store the admin token in (default: admin.token in the data folder)")
	fs.StringSlice("trusted-proxies", nil, "networks (CIDR) of proxies whose X-Forwarded-For header is trusted")
	fs.Bool("proxy-client-certs", false, "trust the Client-Cert header of --trusted-proxies, which must replace what clients send")
	fs.Duration("idle-timeout", cloudlicenses.IdleTimeout, "how long an idle connection stays open; longer than load balancers keep theirs")
	fs.Int("max-anonymous", cloudlicenses.MaxAnonymous, "number of connections that may have shown neither a valid API key nor a session; one more closes the oldest that is idle")
	fs.Int("max-anonymous-per-client", cloudlicenses.MaxAnonymousPerClient, "the same per client address, except for --trusted-proxies")
	fs.String("dns-resolver", "", "DNS resolver (host:port) used to verify the domains of sign-ups (default: the first in /etc/resolv.conf)")
	addMailFlags(fs)
	addOpenIDFlags(fs)
	fs.Duration("deletion-grace", cloudlicenses.DeletionGrace, "how long the deletion of a tenant can be canceled")
	fs.Uint64("min-free-disk", cloudlicenses.MinFreeDisk, "bytes to keep free on the disk of the data folder; below that, new writes are refused (503 storage_full); 0: no limit")
	fs.Duration("election-timeout", cluster.ElectionTimeout, "how long a group waits for its leader before it elects another; longer on machines that are slow or throttled, the same on every node")
	fs.String("log-level", "info", "log level: debug, info, warn or error")
	addTraceFlags(fs, new(traceConfig), 0.01) // loadServerConfig reads the values
	fs.Duration("clock-offset", 0, "shift this node's clock")
	fs.String("clock-offset-file", "", "file with an additional clock shift, reread while the node runs")
	fs.Int64("snapshot-entries", 0, "number of log entries between two snapshots")
	for _, name := range []string{"clock-offset", "clock-offset-file", "snapshot-entries"} {
		if err := fs.MarkHidden(name); err != nil {
			panic(err)
		}
	}
}

// loadServerConfig merges the four sources. Errors are usage errors, and name the source and
// the key.
func loadServerConfig(fs *pflag.FlagSet, environ []string) (serverConfig, error) {
	var cfg serverConfig
	keys := map[string]bool{}
	fs.VisitAll(func(f *pflag.Flag) {
		if f.Name != "help" {
			keys[flagKey(f.Name)] = true
		}
	})
	cfg.origins = origins{}
	k := koanf.New(".")
	if path := configPath(fs, environ); path != "" {
		if err := loadConfigFile(k, path, keys, cfg.origins); err != nil {
			return cfg, usageError{err}
		}
	}
	variables, remarks, err := serverVariables(environ, keys)
	if err != nil {
		return cfg, usageError{err}
	}
	cfg.remarks = remarks
	fromEnv := env.Provider(".", env.Opt{
		Prefix:      envPrefix,
		EnvironFunc: func() []string { return variables },
		TransformFunc: func(name, value string) (string, any) {
			key := strings.ToLower(strings.TrimPrefix(name, envPrefix))
			cfg.origins[key] = "set by " + name
			return key, value
		},
	})
	if err := k.Load(fromEnv, nil); err != nil {
		return cfg, usagef("environment: %w", err)
	}
	flags := posflag.ProviderWithFlag(fs, ".", k, func(f *pflag.Flag) (string, any) {
		if f.Name == "help" {
			return "", nil
		}
		return flagKey(f.Name), posflag.FlagVal(fs, f)
	})
	if err := k.Load(flags, nil); err != nil {
		return cfg, usagef("flags: %w", err)
	}
	fs.Visit(func(f *pflag.Flag) { delete(cfg.origins, flagKey(f.Name)) })
	k.Delete("config")
	err = k.UnmarshalWithConf("", &cfg, koanf.UnmarshalConf{
		DecoderConfig: &mapstructure.DecoderConfig{
			DecodeHook: mapstructure.ComposeDecodeHookFunc(
				mapstructure.StringToTimeDurationHookFunc(), mapstructure.StringToSliceHookFunc(",")),
			WeaklyTypedInput: true, ErrorUnused: true, TagName: "koanf",
		},
	})
	if err != nil {
		return cfg, usagef("configuration: %w%s", err, cfg.origins.quoted(err.Error()))
	}
	cfg.trim()
	cfg.shown = withoutSecrets(k.All())
	return cfg, nil
}

// secretKeys are the keys whose values are secrets. All others of that kind name files.
var secretKeys = []string{"join_token"}

// withoutSecrets returns settings as operators and their support may see them.
func withoutSecrets(settings map[string]any) map[string]any {
	for key, value := range settings {
		switch v := value.(type) {
		case time.Duration:
			settings[key] = v.String()
		case string:
			if u, err := url.Parse(v); err == nil && u.User != nil {
				settings[key] = u.Redacted()
			}
		}
	}
	for _, key := range secretKeys {
		delete(settings, key)
	}
	return settings
}

func (c *serverConfig) trim() {
	for _, list := range []*[]string{&c.Join, &c.TrustedProxies} {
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

// loadConfigFile loads the YAML file. Unknown keys are errors: if a misspelled key were
// ignored, its default would silently stay in force.
func loadConfigFile(k *koanf.Koanf, path string, keys map[string]bool, from origins) error {
	own := koanf.New(".")
	if err := own.Load(file.Provider(path), yaml.Parser()); err != nil {
		if errors.Is(err, os.ErrNotExist) {
			return fmt.Errorf("config file %s does not exist", path)
		}
		return fmt.Errorf("config file %s: %w", path, err)
	}
	var known []string
	for key := range keys {
		if key != "config" {
			known = append(known, key)
		}
	}
	for _, key := range own.Keys() {
		if slices.Contains(known, key) {
			from[key] = "set in " + path
			continue
		}
		if near := nearest(flagKey(key), known); near != "" {
			return fmt.Errorf("config file %s: unknown key %q; did you mean %q?", path, key, near)
		}
		return fmt.Errorf("config file %s: unknown key %q ('cloudlicenses server --help' lists the flags; a key is a flag with underscores)", path, key)
	}
	return k.Merge(own)
}

// validate checks everything that can be checked before a socket or file is opened. Errors are
// usage errors. They name the flag and, if it was set elsewhere, the origin of its value.
func (c *serverConfig) validate() error { return c.origins.explain(c.check()) }

func (c *serverConfig) check() error {
	switch {
	case c.NodeID == "":
		return usagef("--node-id is missing: set this node's name, for example --node-id n1")
	case !validNodeID(c.NodeID):
		return usagef("--node-id %q: want 1–63 letters, digits, '.', '_' and '-'", c.NodeID)
	case c.DataDir == "":
		return usagef("--data-dir is missing: set this node's data folder")
	case c.BootstrapExpect < 0:
		return usagef("--bootstrap-expect %d: want 0 or more", c.BootstrapExpect)
	case c.BootstrapExpect == 0 && len(c.Join) == 0 && !exists(c.DataDir):
		return usagef("neither --bootstrap-expect nor --join: start a new cluster with --bootstrap-expect N, or join one with --join ADDR")
	case c.Groups < 1 || c.Groups > cluster.MaxGroups:
		return usagef("--groups %d: want 1–%d", c.Groups, cluster.MaxGroups)
	case c.Replicas < 1 || c.Replicas > cluster.MaxReplicas:
		return usagef("--replicas %d: want 1–%d", c.Replicas, cluster.MaxReplicas)
	case c.SnapshotEntries < 0:
		return usagef("--snapshot-entries %d: want 0 or more", c.SnapshotEntries)
	case c.JoinToken != "" && c.JoinTokenFile != "":
		return usagef("--join-token and --join-token-file can't be set together")
	case c.Domain == "":
		return usagef("--domain is empty")
	case c.Region == "":
		return usagef("--region is empty")
	case (c.HTTPCert == "") != (c.HTTPKey == ""):
		return usagef("--http-cert and --http-key must be set together")
	}
	if _, err := parseLogLevel(c.LogLevel); err != nil {
		return err
	}
	if _, err := c.proxies(); err != nil {
		return err
	}
	if c.DeletionGrace <= 0 || c.DeletionGrace > cloudlicenses.MaxDeletionGrace {
		return usagef("--deletion-grace %s: want more than 0, at most a year", c.DeletionGrace)
	}
	if c.ElectionTimeout < cluster.ElectionTimeout || c.ElectionTimeout > maxElectionTimeout {
		return usagef("--election-timeout %s: want %s to %s", c.ElectionTimeout, cluster.ElectionTimeout, maxElectionTimeout)
	}
	if c.IdleTimeout < time.Second || c.IdleTimeout > cloudlicenses.MaxIdleTimeout {
		return usagef("--idle-timeout %s: want 1s to %s", c.IdleTimeout, cloudlicenses.MaxIdleTimeout)
	}
	if c.MaxAnonymous < 1 {
		return usagef("--max-anonymous %d: want 1 or more", c.MaxAnonymous)
	}
	if c.MaxPerClient < 1 {
		return usagef("--max-anonymous-per-client %d: want 1 or more", c.MaxPerClient)
	}
	if _, _, err := net.SplitHostPort(c.DNSResolver); c.DNSResolver != "" && err != nil {
		return usagef("--dns-resolver %q: want host:port, such as 127.0.0.1:53", c.DNSResolver)
	}
	if err := errors.Join(c.checkMail(), c.checkACME(), c.checkOpenID(), c.checkTraces()); err != nil {
		return err
	}
	if err := c.validateAddresses(); err != nil {
		return err
	}
	return c.validateSecurity()
}

func validNodeID(id string) bool {
	if len(id) < 1 || len(id) > 63 || id[0] == '.' {
		return false
	}
	return !strings.ContainsFunc(id, func(r rune) bool {
		return (r < 'a' || r > 'z') && (r < 'A' || r > 'Z') && (r < '0' || r > '9') && !strings.ContainsRune("._-", r)
	})
}

// proxies parses --trusted-proxies; a single address counts as a network.
func (c *serverConfig) proxies() ([]netip.Prefix, error) {
	prefixes := make([]netip.Prefix, 0, len(c.TrustedProxies))
	for _, s := range c.TrustedProxies {
		if addr, err := netip.ParseAddr(s); err == nil {
			prefixes = append(prefixes, netip.PrefixFrom(addr, addr.BitLen()))
			continue
		}
		p, err := netip.ParsePrefix(s)
		if err != nil {
			return nil, usagef("--trusted-proxies %q: want a network such as 10.0.0.0/8", s)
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
			return usagef(`no certificates: a cluster is secured unless --insecure is set. Create them with
  cloudlicenses cert create-ca --cert-dir certs
  cloudlicenses cert create-node --cert-dir certs --node-id %s --host <this node's names and addresses>
and start with --cert-dir certs/%s --kek-file certs/kek.key`, c.NodeID, c.NodeID)
		}
		if c.KEKFile == "" {
			return usagef("--kek-file is missing: set the key that protects the cluster's secrets, which is the same on every node; 'cloudlicenses cert create-ca' creates one (kek.key)")
		}
		return nil
	}
	if c.CertDir != "" || c.HTTPCert != "" {
		return usagef("--insecure can't be used with --cert-dir, --http-cert or --http-key")
	}
	for _, a := range c.addresses() {
		if !isLoopback(a.value, lookupHost) {
			return usagef("%s %s is not a loopback address, and --insecure works only on loopback (127.0.0.0/8 or [::1]); to listen elsewhere, omit --insecure and create certificates with 'cloudlicenses cert'", a.flag, a.value)
		}
	}
	return nil
}
