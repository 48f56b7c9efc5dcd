package server

import (
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/clitest"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/notify"
	"github.com/cloudlicenses/cloudlicenses/internal/node"
	"github.com/cloudlicenses/cloudlicenses/internal/security/pki"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/accounts"
	"github.com/cloudlicenses/cloudlicenses/portal"
)

// TestSecretSettings: whoever adds a setting that may be a secret decides whether operators see it.
func TestSecretSettings(t *testing.T) {
	var unclear []string
	NewCommand().Flags().VisitAll(func(f *pflag.Flag) {
		if regexp.MustCompile("token|secret|password|key|kek").MatchString(f.Name) && !strings.HasSuffix(f.Name, "-file") {
			unclear = append(unclear, flagKey(f.Name))
		}
	})
	require.ElementsMatch(t, append([]string{"http_key", "acme_eab_key_id"}, secretKeys...), unclear, "a path, a name, and secrets")
}

// parseServer loads a configuration from flags, environment and file content.
func parseServer(t *testing.T, yaml string, environ []string, args ...string) (serverConfig, error) {
	t.Helper()
	var cfg serverConfig
	cmd := new(cobra.Command)
	fs := cmd.Flags()
	addServerFlags(fs, &cfg)
	cmdutil.ApplyFlagRules(cmd)
	if yaml != "" {
		path := filepath.Join(t.TempDir(), "server.yaml")
		require.NoError(t, os.WriteFile(path, []byte(yaml), 0o600))
		args = append(args, "--config", path)
	}
	err := fs.Parse(args)
	if err == nil {
		err = cfg.load(fs, environ)
	}
	return cfg, err
}

func TestServerConfigPrecedence(t *testing.T) {
	const yaml = "node_id: file\nregion: file\nzone: file\njoin: [a:1, b:2]\nclock_offset: 2s\ninsecure: true\n"
	cfg, err := parseServer(t, yaml,
		[]string{"CLOUDLICENSES_REGION=env", "CLOUDLICENSES_ZONE=env", "CLOUDLICENSES_GROUPS=5",
			"CLOUDLICENSES_TRUSTED_PROXIES=10.0.0.0/8, 192.0.2.7", "CLOUDLICENSES_ADMIN_TOKEN=other", "HOME=/"},
		"--zone", "flag")
	require.NoError(t, err)
	require.Equal(t, "file", cfg.NodeID)
	require.Equal(t, "env", cfg.Region)
	require.Equal(t, "flag", cfg.Zone)
	require.Equal(t, 5, cfg.Groups)
	require.Equal(t, 3, cfg.Replicas, "the default")
	require.Equal(t, []string{"a:1", "b:2"}, cfg.Join)
	require.Equal(t, "2s", cfg.ClockOffset.String())
	require.True(t, cfg.Insecure)
	proxies, err := parseNetworks("", cfg.TrustedProxies)
	require.NoError(t, err)
	require.Equal(t, "[10.0.0.0/8 192.0.2.7/32]", fmt.Sprint(proxies))
}

func TestServerConfigFromEnvironmentNamesFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "server.yaml")
	require.NoError(t, os.WriteFile(path, []byte("node_id: n7\n"), 0o600))
	cfg, err := parseServer(t, "", []string{"CLOUDLICENSES_CONFIG=" + path})
	require.NoError(t, err)
	require.Equal(t, "n7", cfg.NodeID)
	cfg, err = parseServer(t, "node_id: n8\n", []string{"CLOUDLICENSES_CONFIG=" + path})
	require.NoError(t, err)
	require.Equal(t, "n8", cfg.NodeID, "the flag comes first")
}

// TestServerConfigOrigins: errors say where a value came from unless it was set by a flag.
func TestServerConfigOrigins(t *testing.T) {
	const good = "node_id: n1\ndata_dir: /tmp/none\nbootstrap_expect: 1\ninsecure: true\n"
	for name, c := range map[string]struct {
		yaml    string
		environ []string
		args    []string
		want    string
	}{
		"variable":           {good, []string{"CLOUDLICENSES_HTTP=8080"}, nil, `^--http "8080": want host:port \(set by CLOUDLICENSES_HTTP\)$`},
		"file":               {good + "replicas: 77\n", nil, nil, `^--replicas 77: want 1–9 \(set in .*server.yaml\)$`},
		"over the file":      {good + "replicas: 77\n", []string{"CLOUDLICENSES_REPLICAS=78"}, nil, `^--replicas 78: .*\(set by CLOUDLICENSES_REPLICAS\)$`},
		"flag":               {good + "replicas: 77\n", []string{"CLOUDLICENSES_REPLICAS=78"}, []string{"--replicas", "79"}, `^--replicas 79: want 1–9$`},
		"before a colon":     {good, []string{"CLOUDLICENSES_OTLP_ENDPOINT=a"}, nil, `^--otlp-endpoint: .*\(set by CLOUDLICENSES_OTLP_ENDPOINT\)$`},
		"only the wrong one": {good + "max_anonymous: 1\n", []string{"CLOUDLICENSES_MAX_ANONYMOUS_PER_CLIENT=a"}, nil, ` \(max_anonymous_per_client is set by \w+\)$`},
		"wrong type":         {good, []string{"CLOUDLICENSES_GROUPS=many"}, nil, `groups is set by CLOUDLICENSES_GROUPS`},
		"wrong types":        {good, []string{"CLOUDLICENSES_GROUPS=a", "CLOUDLICENSES_REPLICAS=a", "CLOUDLICENSES_MAX_ANONYMOUS=a", "CLOUDLICENSES_INSECURE=a"}, nil, `(?s)\(groups is set by CLOUDLICENSES_GROUPS.*insecure is .*max_anonymous is .*replicas is set by CLOUDLICENSES_REPLICAS\)$`},
		"misspelled":         {good, []string{"CLOUDLICENSES_NODEID=n7"}, nil, `^unknown variable CLOUDLICENSES_NODEID; did you mean CLOUDLICENSES_NODE_ID\?$`},
	} {
		t.Run(name, func(t *testing.T) {
			cfg, err := parseServer(t, c.yaml, c.environ, c.args...)
			if err == nil {
				err = cfg.validate()
			}
			require.Error(t, err)
			require.Regexp(t, c.want, err.Error())
			var usage cmdutil.UsageError
			require.ErrorAs(t, err, &usage)
		})
	}
}

// TestForeignVariables: a node starts with the variables of operators and
// workstations, of Kubernetes, and with the URL that commands ask.
func TestForeignVariables(t *testing.T) {
	cfg, err := parseServer(t, "node_id: n1\n", []string{
		"CLOUDLICENSES_ADMIN_URL=https://10.0.0.1:8081", "CLOUDLICENSES_ADMIN_TOKEN=secret", "CLOUDLICENSES_LEASE_ID=lease-1", "CLOUDLICENSES_PLANT=none",
		"CLOUDLICENSES_PORT=tcp://10.0.0.1:443", "CLOUDLICENSES_HTTP_SERVICE_HOST=10.0.0.1", "CLOUDLICENSES_SERVICE_PORT_HTTPS=443",
		"CLOUDLICENSES_HTTP_PORT_443_TCP_ADDR=10.0.0.1", "CLOUDLICENSES_HTTP_PORT=tcp://10.0.0.1:443", "LICENSE_SERVER_URL=http://a.localhost",
	})
	require.NoError(t, err)
	require.Empty(t, cfg.remarks)
	cfg, err = parseServer(t, "node_id: n1\n", []string{"CLOUDLICENSES_ADMIN=https://10.0.0.1:8081", "CLOUDLICENSES_FAVORITE_COLOR=blue"})
	require.NoError(t, err)
	require.Equal(t, "127.0.0.1:8081", cfg.Admin, "the default")
	require.Len(t, cfg.remarks, 2)
	require.Contains(t, cfg.remarks[0], cmdutil.AdminURLEnv)
	require.Contains(t, cfg.remarks[1], "CLOUDLICENSES_FAVORITE_COLOR")
	cfg, err = parseServer(t, "node_id: n1\n", []string{"CLOUDLICENSES_ADMIN=http://10.0.0.1:8081"})
	require.NoError(t, err)
	require.Len(t, cfg.remarks, 1)
	_, err = parseServer(t, "node_id: n1\n", []string{"CLOUDLICENSES_RAFT_PORT=7000"})
	require.NoError(t, err)
}

func TestServerConfigRefusals(t *testing.T) {
	const good = "node_id: n1\ndata_dir: /tmp/none\nbootstrap_expect: 1\ninsecure: true\n"
	for name, c := range map[string]struct {
		yaml string
		args []string
		want string
	}{
		"unknown key":                  {good + "bootstrap_expct: 3\n", nil, `unknown key "bootstrap_expct"; did you mean "bootstrap_expect"`},
		"hyphenated key":               {good + "raft-port: 3\n", nil, `unknown key "raft-port"`},
		"nested key":                   {good + "cluster:\n  nodes: 3\n", nil, `unknown key "cluster"`},
		"a file in the file":           {good + "config: a\n", nil, `unknown key "config"`},
		"a flag's name":                {good + "max-anonymous-per-client: 3\n", nil, `did you mean "max_anonymous_per_client"`},
		"bad second join":              {good, []string{"--join", "a:1,nowhere"}, `--join "nowhere"`},
		"bad second proxy":             {good, []string{"--trusted-proxies", "10.0.0.1,many"}, `--trusted-proxies "many"`},
		"insecure Raft":                {good, []string{"--raft", "192.0.2.1:7000"}, "--raft 192.0.2.1:7000 is not a loopback address"},
		"insecure gossip":              {good, []string{"--gossip", "192.0.2.1:7001"}, "--gossip 192.0.2.1:7001 is not a loopback address"},
		"port by name":                 {good, []string{"--admin", "127.0.0.1:http"}, `--admin "127.0.0.1:http": want host:port`},
		"brief idling":                 {good, []string{"--idle-timeout", "999ms"}, "--idle-timeout"},
		"operators without an address": {good, []string{"--operators-mail", "ops"}, `--operators-mail "ops"`},
		"receiver by FTP":              {good, []string{"--otlp-endpoint", "ftp://127.0.0.1"}, "--otlp-endpoint"},
		"broken YAML":                  {"a: [", nil, "config file"},
		"wrong type":                   {good + "groups: many\n", nil, "groups"},
		"missing file":                 {"", []string{"--config", "/does/not/exist.yaml"}, "does not exist"},
		"no node id":                   {"insecure: true\n", nil, "--node-id is missing"},
		"bad node id":                  {good, []string{"--node-id", "a/b"}, "--node-id"},
		"no data dir":                  {"node_id: n1\n", nil, "--data-dir is missing"},
		"insecure everywhere":          {good, []string{"--http", "0.0.0.0:8080"}, "loopback"},
		"insecure beyond":              {good, []string{"--admin", "192.0.2.1:8081"}, "loopback"},
		"raft on every address":        {good, []string{"--raft", ":7000"}, "--raft"},
		"bad address":                  {good, []string{"--http", "8080"}, "want host:port"},
		"bad join":                     {good, []string{"--join", "nowhere"}, "--join"},
		"no certificates":              {good, []string{"--insecure=false"}, "cloudlicenses cert create-ca"},
		"no key":                       {good, []string{"--insecure=false", "--cert-dir", "x"}, "--kek-file is missing"},
		"both":                         {good, []string{"--cert-dir", "x"}, "--insecure can't be used with"},
		"bad level":                    {good, []string{"--log-level", "loud"}, "--log-level"},
		"receiver without URL":         {good, []string{"--otlp-endpoint", "127.0.0.1:4318"}, "--otlp-endpoint"},
		"receiver without host":        {good, []string{"--otlp-endpoint", "http://:4318"}, "--otlp-endpoint"},
		"more than all":                {good + "trace_sample: 1.5\n", nil, "--trace-sample 1.5"},
		"no share":                     {good, []string{"--trace-sample", "NaN"}, "--trace-sample"},
		"no traces":                    {good, []string{"--trace-limit", "0"}, "--trace-limit 0"},
		"bad balancers":                {good, []string{"--proxy-protocol-from", "true"}, `--proxy-protocol-from "true": want a network`},
		"bad proxies":                  {good, []string{"--trusted-proxies", "many"}, "--trusted-proxies"},
		"no idle time":                 {good, []string{"--idle-timeout", "0"}, "--idle-timeout"},
		"nobody without a key":         {good, []string{"--max-anonymous", "0"}, "--max-anonymous"},
		"no client without one":        {good, []string{"--max-anonymous-per-client", "0"}, "--max-anonymous-per-client"},
		"half an OpenID client":        {good, []string{"--openid-issuer", "https://id.example.com"}, "requires --openid-client-id"},
		"a client of nobody":           {good, []string{"--openid-client-id", "x"}, "require --openid-issuer"},
		"no issuer's URL":              {good, []string{"--openid-issuer", "id.example.com"}, "--openid-issuer"},
		"long node id":                 {good, []string{"--node-id", strings.Repeat("n", 64)}, "--node-id"},
		"hidden node id":               {good, []string{"--node-id", ".n"}, "--node-id"},
		"negative nodes":               {good, []string{"--bootstrap-expect", "-1"}, "--bootstrap-expect -1"},
		"no groups":                    {good, []string{"--groups", "0"}, "--groups 0"},
		"too many groups":              {good, []string{"--groups", "1025"}, "--groups 1025"},
		"no replicas":                  {good, []string{"--replicas", "0"}, "--replicas 0"},
		"too many replicas":            {good, []string{"--replicas", "10"}, "--replicas 10"},
		"negative snapshots":           {good, []string{"--snapshot-entries", "-1"}, "--snapshot-entries -1"},
		"no domain":                    {good, []string{"--domain", ""}, "--domain is empty"},
		"no region":                    {good, []string{"--region", ""}, "--region is empty"},
		"half a certificate":           {good, []string{"--http-cert", "x"}, "must be set together"},
		"the other half":               {good, []string{"--http-key", "x"}, "must be set together"},
		"a certificate":                {good, []string{"--http-cert", "x", "--http-key", "x"}, "--insecure can't be used with"},
		"no grace":                     {good, []string{"--deletion-grace", "0"}, "--deletion-grace 0s"},
		"years of grace":               {good, []string{"--deletion-grace", "8761h"}, "--deletion-grace"},
		"hasty elections":              {good, []string{"--election-timeout", "199ms"}, "--election-timeout"},
		"slow elections":               {good, []string{"--election-timeout", "2001ms"}, "--election-timeout"},
		"days of idling":               {good, []string{"--idle-timeout", "25h"}, "--idle-timeout"},
		"resolver without port":        {good, []string{"--dns-resolver", "127.0.0.1"}, "--dns-resolver"},
		"gossip everywhere":            {good, []string{"--gossip", "0.0.0.0:7001"}, "--gossip"},
		"beyond the last port":         {good, []string{"--http", "127.0.0.1:65536"}, "want host:port"},
		"negative port":                {good, []string{"--http", "127.0.0.1:-1"}, "want host:port"},
		"advertised host":              {good, []string{"--advertise-http", "n1:8080"}, "--advertise-http"},
		"advertised path":              {good, []string{"--advertise-admin", "http:///a"}, "--advertise-admin"},
		"advertised scheme":            {good, []string{"--advertise-admin", "ftp://n1"}, "--advertise-admin"},
		"secret of nobody":             {good, []string{"--openid-secret-file", "x"}, "require --openid-issuer"},
		"trust in nobody":              {good, []string{"--openid-trust-email"}, "require --openid-issuer"},
		"no client secret":             {good, []string{"--openid-issuer", "https://id", "--openid-client-id", "x"}, "requires --openid-client-id"},
		"no client id":                 {good, []string{"--openid-issuer", "https://id", "--openid-secret-file", "x"}, "requires --openid-client-id"},
		"issuer with a query":          {good, []string{"--openid-issuer", "https://id?a"}, "--openid-issuer"},
		"issuer's fragment":            {good, []string{"--openid-issuer", "https://id#a"}, "--openid-issuer"},
		"issuer without host":          {good, []string{"--openid-issuer", "https:///a"}, "--openid-issuer"},
		"issuer by FTP":                {good, []string{"--openid-issuer", "ftp://id"}, "--openid-issuer"},
		"plain issuer":                 {good, []string{"--openid-issuer", "http://id", "--insecure=false"}, "--openid-issuer"},
		"no way to a cluster":          {good, []string{"--bootstrap-expect", "0"}, "neither --bootstrap-expect nor --join"},
	} {
		t.Run(name, func(t *testing.T) {
			cfg, err := parseServer(t, c.yaml, nil, c.args...)
			if err == nil {
				err = cfg.validate()
			}
			require.ErrorContains(t, err, c.want)
			var usage cmdutil.UsageError
			require.ErrorAs(t, err, &usage)
		})
	}
	for _, allowed := range []string{
		"", "--groups 1 --replicas 1 --idle-timeout 1s --max-anonymous 1 --max-anonymous-per-client 1 --deletion-grace 1ns --node-id " + strings.Repeat("n", 63),
		"--groups 1024 --replicas 9 --idle-timeout 24h --deletion-grace 8760h --dns-resolver 127.0.0.1:53 --node-id Az09-._",
		"--bootstrap-expect 0 --join 127.0.0.1:7001", "--bootstrap-expect 0 --data-dir .", "--advertise-http http://n1 --advertise-admin https://n1:8081",
		"--openid-issuer http://127.0.0.1:1/a --openid-client-id x --openid-secret-file y",
	} {
		cfg, err := parseServer(t, good, nil, strings.Fields(allowed)...)
		require.NoError(t, err)
		require.NoError(t, cfg.validate(), allowed)
	}
}

// TestServerWiring: each setting reaches the node.
func TestServerWiring(t *testing.T) {
	dir := t.TempDir()
	secret := filepath.Join(dir, "secret")
	require.NoError(t, os.WriteFile(secret, []byte("s\n"), 0o600))
	cfg, err := parseServer(t, "", nil, strings.Fields(`--node-id n1 --insecure --http 127.0.0.1:0 --admin 127.0.0.1:0 --raft 127.0.0.1:0 --gossip localhost:0
		--join 127.0.0.1:1 --bootstrap-expect 2 --groups 4 --replicas 5 --region eu --zone a --domain example.com --join-token j --admin-token-file f
		--trusted-proxies ::1,10.0.0.9/8,192.0.2.0/24 --proxy-protocol-from 192.0.2.9 --proxy-client-certs --idle-timeout 7s --max-anonymous 8 --max-anonymous-per-client 9 --dns-resolver 127.0.0.1:53
		--deletion-grace 11h --min-free-disk 12 --election-timeout 900ms --clock-offset 13h --snapshot-entries 14
		--otlp-endpoint http://127.0.0.1:1 --trace-sample 0.5 --trace-limit 15 --operators-mail ops@example.com
		--contact-url mailto:c@example.com --terms-url https://t --privacy-url https://p --imprint-url https://i --no-sign-ups
		--openid-issuer http://id --openid-client-id id --openid-trust-email --openid-secret-file `+secret+" --data-dir "+dir+" --clock-offset-file "+clitest.FileWith(t, "1h"))...)
	require.NoError(t, err)
	require.NoError(t, cfg.validate())
	w, err := cfg.wire(time.Now())
	require.NoError(t, err)
	defer w.CloseListeners()
	require.Equal(t, "http://"+w.Edge.Addr().String(), w.EdgeURL)
	require.Equal(t, "http://"+w.Admin.Addr().String(), w.AdminURL)
	require.WithinDuration(t, time.Now().Add(14*time.Hour), w.Now(), time.Minute)
	w.Now = nil // functions can't be compared
	require.Equal(t, node.Config{
		ID: "n1", Version: cmdutil.Version + "+unknown", DataDir: dir, Edge: w.Edge, Admin: w.Admin, EdgeURL: w.EdgeURL, AdminURL: w.AdminURL, RaftAddr: "127.0.0.1:0", GossipAddr: "localhost:0",
		Join: []string{"127.0.0.1:1"}, BootstrapExpect: 2, Groups: 4, Replicas: 5, Region: "eu", Zone: "a", Domain: "example.com", AdminTokenFile: "f", Security: node.Security{Shared: cluster.Keys{JoinTokens: withUndecoded([]string{"j"})}},
		ProxyProtocolFrom: []netip.Prefix{netip.MustParsePrefix("192.0.2.9/32")},
		TrustedProxies:    []netip.Prefix{netip.MustParsePrefix("::1/128"), netip.MustParsePrefix("10.0.0.0/8"), netip.MustParsePrefix("192.0.2.0/24")},
		ProxyCerts:        true, IdleTimeout: 7 * time.Second, MaxAnonymous: 8, MaxPerClient: 9,
		Resolver: "127.0.0.1:53", DeletionGrace: 11 * time.Hour, MinFreeDisk: 12,
		Tuning: cluster.Tuning{SnapshotEntries: 14, ElectionTimeout: 900 * time.Millisecond}, MailFrom: notify.Address{Email: "no-reply@example.com"},
		Operators: accounts.OperatorsOpenID{Issuer: "http://id", ClientID: "id", ClientSecret: "s", TrustEmail: true, Network: privateWebhooks()},
		Traces:    node.TraceConfig{OTLPEndpoint: "http://127.0.0.1:1", TraceSample: 0.5, TraceLimit: 15}, OperatorsMail: "ops@example.com",
		Legal: portal.Legal{Contact: "mailto:c@example.com", Terms: "https://t", Privacy: "https://p", Imprint: "https://i"}, NoSignUps: true,
	}, w)
	cfg.AdvertiseHTTP, cfg.AdvertiseAdmin = "https://a", "https://b"
	cfg.AdvertiseRaft, cfg.AdvertiseGossip = "n1:1", "n1:2"
	advertised, err := cfg.wire(time.Now())
	require.Equal(t, []string{"n1:1", "n1:2"}, []string{advertised.AdvertiseRaft, advertised.AdvertiseGossip})
	require.NoError(t, err)
	defer advertised.CloseListeners()
	require.Equal(t, "https://a https://b", advertised.EdgeURL+" "+advertised.AdminURL)

	none := filepath.Join(dir, "none")
	for flag, path := range map[string]*string{"--join-token-file": &cfg.JoinTokenFile, "--openid-secret-file": &cfg.OpenIDSecretFile} {
		before := *path
		*path = none
		_, err = cfg.wire(time.Now())
		require.ErrorContains(t, err, flag)
		require.Equal(t, cmdutil.ExitUsage, clitest.ProcessExitCode(err))
		*path = before
	}
}

// A name counts as what it resolves to on this machine, "localhost" included.
func TestResolver(t *testing.T) {
	path := filepath.Join(t.TempDir(), "resolv.conf")
	require.Empty(t, resolverOf("", path))
	require.NoError(t, os.WriteFile(path, []byte("# DNS\nnameserver\nsearch example.com\nnameserver 10.0.0.53\nnameserver ::1\n"), 0o600))
	require.Equal(t, "10.0.0.53:53", resolverOf("", path))
	require.Equal(t, "10.0.0.9:54", resolverOf("10.0.0.9:54", path))
}

func TestHelpBeginsWithWhatIsRequired(t *testing.T) {
	usage := NewCommand().Flags().FlagUsages()
	require.Less(t, strings.Index(usage, "--node-id"), strings.Index(usage, "--admin"))
}

func TestIsLoopback(t *testing.T) {
	names := map[string][]netip.Addr{
		"localhost": {netip.MustParseAddr("127.0.0.1"), netip.MustParseAddr("::1")},
		"both":      {netip.MustParseAddr("127.0.0.1"), netip.MustParseAddr("192.0.2.1")},
		"outside":   {netip.MustParseAddr("192.0.2.1")},
		"own":       {netip.MustParseAddr("127.0.1.1")},
		"empty":     {},
	}
	lookup := func(name string) ([]netip.Addr, error) {
		if ips, ok := names[name]; ok {
			return ips, nil
		}
		return nil, errors.New("no such host")
	}
	for address, want := range map[string]bool{
		"localhost:1": true, "own:1": true, "127.0.0.2:1": true, "[::1]:1": true, "[::ffff:127.0.0.1]:1": true,
		"both:1": false, "outside:1": false, "empty:1": false, "unknown:1": false, ":1": false, "0.0.0.0:1": false, "192.0.2.1:1": false, "localhost": false,
	} {
		require.Equal(t, want, isLoopback(address, lookup), address)
	}
	names["localhost"] = names["outside"]
	require.False(t, isLoopback("localhost:1", lookup))
}

func TestServerConfigLimits(t *testing.T) {
	const (
		good   = "node_id: n1\ndata_dir: /tmp/none\nbootstrap_expect: 1\ncert_dir: certs\nkek_file: kek.key\n"
		client = " --openid-client-id x --openid-secret-file y"
	)
	for flags, want := range map[string]string{
		"--election-timeout 2s --http 127.0.0.1:65535 --node-id Z --trace-sample 0 --trace-limit 1": "",
		"--trace-sample 1 --trace-limit 1000 --join-token-file f --domain a_b":                      "",
		"--acme-accept-terms --acme-url https://ca.example":                                         "",
		"--webhook-allow-private --openid-issuer http://id" + client:                                "",
		"--webhook-allow-private --openid-issuer ftp://id" + client:                                 "want the https:// URL",
		"--openid-issuer http://id" + client:                                                        "want the https:// URL",
		"--openid-issuer https://id#a" + client:                                                     "want the https:// URL",
		"--openid-issuer https://id?a" + client:                                                     "want the https:// URL",
		"--openid-issuer https:///a" + client:                                                       "want the https:// URL",
		"--join-token t --join-token-file f":                                                        "can't be set together",
		"--raft :7000":                                                                              "not a wildcard address",
		"--gossip 0.0.0.0:7001":                                                                     "not a wildcard address",
		"--raft :7000 --gossip 0.0.0.0:7001 --advertise-raft n1:1 --advertise-gossip [::1]:2":       "",
		"--gossip :7001 --advertise-raft n1:1":                                                      "add --advertise-gossip",
		"--advertise-raft n1":                                                                       "want the host:port",
		"--advertise-raft n1:0":                                                                     "want the host:port",
		"--advertise-gossip 0.0.0.0:1":                                                              "want the host:port",
		"--node-id n{":                                                                              "--node-id",
		"--node-id n[":                                                                              "--node-id",
		"--node-id n:":                                                                              "--node-id",
		"--trace-sample -0.1":                                                                       "--trace-sample",
		"--trace-limit 1001":                                                                        "want 1–1000",
		"--otlp-endpoint http://127.0.0.1:1#a":                                                      "without user, query and fragment",
		"--smtp-password-file f":                                                                    "require --smtp-addr",
		"--smtp-addr a/b:25 --mail-from a@example.com":                                              "want host:port",
		"--domain Lic.Example.":                                                                     "",
		"--domain https://lic.example":                                                              "want a host name",
		"--domain lic.example:443":                                                                  "want a host name",
		"--domain *.lic.example":                                                                    "want a host name",
		"--smtp-addr a:25 --domain 192.0.2.1":                                                       "--mail-from is missing",
		"--mail-from nobody":                                                                        `--mail-from "nobody"`,
	} {
		cfg, err := parseServer(t, good, nil, strings.Fields(flags)...)
		require.NoError(t, err)
		if want == "" {
			require.NoError(t, cfg.validate(), flags)
		} else {
			require.ErrorContains(t, cfg.validate(), want, flags)
		}
	}
}

func TestServerConfigFromVariables(t *testing.T) {
	cfg, err := parseServer(t, "", []string{"CLOUDLICENSES_JOIN=a:1, ,b:2,", "CLOUDLICENSES_ADMIN=127.0.0.1:9", "CLOUDLICENSES_ADVERTISE_HTTP=https://n1", "CLOUDLICENSES_IDLE_TIMEOUT=90s"})
	require.NoError(t, err)
	require.Equal(t, []string{"a:1", "b:2"}, cfg.Join)
	require.Equal(t, []string{"127.0.0.1:9", "https://n1"}, []string{cfg.Admin, cfg.AdvertiseHTTP})
	require.Empty(t, cfg.remarks)
	require.Equal(t, "1m30s", cfg.shown["idle_timeout"])
}

func TestFilesWithoutTheirSecret(t *testing.T) {
	empty := clitest.FileWith(t, "\n")
	_, err := (&serverConfig{JoinTokenFile: empty}).joinTokens()
	require.ErrorContains(t, err, "is empty")
	require.ErrorContains(t, (&serverConfig{OpenIDIssuer: "https://id", OpenIDSecretFile: empty}).wireOpenID(&node.Config{}), "is empty")
	require.ErrorContains(t, (&serverConfig{AcceptTerms: true, KeyFile: empty}).wireACME(&node.Config{}), "want a key in base64url")
	_, err = cmdutil.ReadSecrets(clitest.FileWith(t, strings.Repeat("ab", 31)), "")
	require.ErrorIs(t, err, cmdutil.ErrNoKey)
	_, err = cmdutil.ReadSecrets(empty, "")
	require.ErrorIs(t, err, cmdutil.ErrNoKey)
	first, err := cmdutil.ReadSecret(clitest.FileWith(t, strings.Repeat("61", 32)+"\n\n"+strings.Repeat("62", 32)), "")
	require.NoError(t, err)
	require.Equal(t, strings.Repeat("a", 32), string(first))
	_, err = cmdutil.NewHTTPTransport(empty)
	require.ErrorContains(t, err, "contains no PEM certificate")
	_, err = pki.ReadCRLs(empty, nil)
	require.ErrorContains(t, err, "contains no PEM revocation list")
}

func TestDevConfigLimits(t *testing.T) {
	check := func(address string, nodes int, dataDir string) error {
		return (&devConfig{http: address, nodes: nodes, dataDir: dataDir, logLevel: "info", traces: node.TraceConfig{TraceLimit: 1}}).validate()
	}
	require.NoError(t, check("127.0.0.1:65527", 9, "d"))
	require.ErrorContains(t, check("127.0.0.1:65528", 9, "d"), "would need port 65536")
	require.ErrorContains(t, check("127.0.0.1:0", 10, "d"), "want 1–9")
	require.ErrorContains(t, check("127.0.0.1:0", 1, ""), "--data-dir is empty")
	require.ErrorContains(t, check("8080", 1, "d"), "want host:port")
	err := (&devConfig{http: "127.0.0.1:0", nodes: 1, dataDir: "d", logLevel: "loud"}).validate()
	require.ErrorContains(t, err, "--log-level")
	require.ErrorContains(t, err, "--trace-limit")
}

func TestOTELVariablesSetNoEndpoint(t *testing.T) {
	t.Setenv("OTEL_EXPORTER_OTLP_ENDPOINT", "http://127.0.0.1:1")
	cfg, err := parseServer(t, "", []string{"CLOUDLICENSES_TRACE_SAMPLE=1"})
	require.NoError(t, err)
	require.Equal(t, node.TraceConfig{TraceSample: 1, TraceLimit: 20}, cfg.TraceConfig)
}
