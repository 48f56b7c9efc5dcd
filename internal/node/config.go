package node

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"log/slog"
	"net"
	"net/netip"
	"net/url"
	"strconv"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/notify"
	"github.com/cloudlicenses/cloudlicenses/internal/security/acme"
	"github.com/cloudlicenses/cloudlicenses/internal/security/dnstxt"
	"github.com/cloudlicenses/cloudlicenses/internal/telemetry/monitor"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/accounts"
	"github.com/cloudlicenses/cloudlicenses/portal"
)

// Config is the configuration for Start, filled in by `dev` and `server`.
type Config struct {
	ID      string
	Version string // of the program
	DataDir string

	// Listeners are opened by the caller, so that a port in use is reported before anything
	// else starts. Start takes ownership of them.
	Edge              *net.TCPListener // bound, but still refusing connections
	Admin             net.Listener
	EdgeURL, AdminURL string
	// PublicURL has the scheme and port of the URLs in replies, tokens and mails, and is the same on all nodes.
	// If it is empty, replies and tokens have those of EdgeURL, and mails the URL that their tenant was created with.
	PublicURL            string
	RaftAddr, GossipAddr string
	AdvertiseRaft        string // empty: RaftAddr
	AdvertiseGossip      string // empty: GossipAddr
	Join                 []string
	BootstrapExpect      int
	Groups, Replicas     int
	Region, Zone, Domain string
	AdminTokenFile       string
	KEKs                 [][]byte     // of --kek-file
	CertDir              string       // for error messages
	Certificates         Certificates // that Security is based on; nil: none
	Security             Security
	ACME                 *acme.Config // for the public API's certificates; nil: only files
	TrustedProxies       []netip.Prefix
	ProxyProtocolFrom    []netip.Prefix // balancers that must send a PROXY header
	ProxyCerts           bool
	Legal                portal.Legal
	NoSignUps            bool
	Resolver             string         // host:port of the DNS resolver
	DNS                  *dnstxt.Server // of the dev command; nil: none
	Mailer               notify.Mailer  // nil: mails stay in the outbox
	OperatorsMail        string         // empty: they get no weekly mail
	MailFrom             notify.Address
	Webhooks             notify.WebhookConfig
	Operators            accounts.OperatorsOpenID // where they log in; empty: by tokens alone
	DeletionGrace        time.Duration            // 0: the default
	IdleTimeout          time.Duration            // 0: the default
	MaxAnonymous         int                      // connections without key or session; 0: the default
	MaxPerClient         int                      // those of one client; 0: the default
	Now                  func() time.Time         // nil: the system's clock
	Tuning               cluster.Tuning
	MinFreeDisk          uint64         // bytes; 0: no limit
	Logger               *slog.Logger   // without the node's id, which Start adds
	Log                  *LogTail       // what Logger has written; nil: not kept
	Settings             map[string]any // for operators, without secrets
	Traces               TraceConfig
	// Fatal is called with the reason if the node can't continue. If it is nil, the process
	// exits.
	Fatal func(error)
	// Explain may add a remedy to that reason; nil: it stays as it is.
	Explain func(error) error
}

// about returns what operators may know of the node.
func (c *Config) about() monitor.About {
	about := monitor.About{Version: c.Version, Settings: c.Settings, Certificates: c.Certificates.Expiries}
	if c.Log != nil {
		about.Log = c.Log.lines
	}
	return about
}

// publicURL returns the scheme and port for URLs in replies (0: they name no port).
func (c *Config) publicURL() (scheme string, port int) {
	u, err := url.Parse(cmp.Or(c.PublicURL, c.EdgeURL))
	if err != nil {
		return "https", 0
	}
	port, _ = strconv.Atoi(u.Port()) // 0 if there is no port
	return u.Scheme, port
}

// Certificates has the certificates that a node has read from files, which may be replaced while it runs.
type Certificates interface {
	// ClientCAs returns the cluster's CAs, which issue client certificates as well.
	ClientCAs() *x509.CertPool
	// Expiries returns when the certificates expire, by path.
	Expiries() map[string]time.Time
	// Warnings returns one for each certificate that expires soon, and for files that were refused.
	Warnings(now time.Time) []string
	// Measure registers the certificates' metrics.
	Measure(prometheus.Registerer)
}

type noCertificates struct{}

func (noCertificates) ClientCAs() *x509.CertPool      { return nil }
func (noCertificates) Expiries() map[string]time.Time { return map[string]time.Time{} }
func (noCertificates) Warnings(time.Time) []string    { return nil }
func (noCertificates) Measure(prometheus.Registerer)  {}

// Security holds a node's TLS configurations and the secrets that all nodes share. Without
// certificates it has only join tokens.
type Security struct {
	// RaftServer and RaftClient secure the connections between nodes.
	RaftServer, RaftClient *tls.Config
	// Edge secures the public API, admin the admin address.
	Edge, Admin *tls.Config
	// Shared are the join tokens and gossip keys.
	Shared cluster.Keys
}

// CloseListeners closes the listeners of a node that is not going to start.
func (c *Config) CloseListeners() {
	for _, ln := range []net.Listener{c.Edge, c.Admin} {
		_ = ln.Close()
	}
}
