package licenseclient

import (
	"fmt"
	"net/http"
	"net/url"
	"os"
	"strings"
	"time"
	"unicode"
)

// Version is the version of this package, sent as X-Lib-Version.
const Version = "1.2.0"

// Environment variables that FromEnv reads.
const (
	EnvServerURL = "LICENSE_SERVER_URL"
	EnvAPIKey    = "LICENSE_API_KEY"
	// EnvConfigFile names a file with both; see OptionsFromEnv.
	EnvConfigFile = "LICENSE_CONFIG_FILE"

	EnvClientCert = "LICENSE_CLIENT_CERT"
	EnvClientKey  = "LICENSE_CLIENT_KEY"
)

// Defaults of Options.
const (
	DefaultTimeout        = 30 * time.Second
	DefaultAttemptTimeout = 7 * time.Second // above the server's own 5 s limit
)

// Options configure a Client. ServerURL and APIKey are required, unless ConfigFile has them.
type Options struct {
	// ServerURL is the tenant's own URL, such as https://mercedes.cloudlicenses.com. Names
	// under .localhost always resolve to loopback, without a DNS lookup.
	ServerURL string
	// APIKey is an API key of that tenant, "clsk_…".
	APIKey string
	// ConfigFile is the JSON file that comes with a new key: {"license_server": {"url": …, "api_key": …}}. It
	// supplies ServerURL and APIKey where those are empty. When the server refuses the key, the file is read
	// again, so a program keeps its leases through a rotation.
	ConfigFile string

	// RootKey and VendorID make sure that the program runs only on seats that its vendor has sold. Build both into the
	// program, as the vendors' portal shows them, and never read them from a setting. Every grant and heartbeat is then
	// verified, whatever this machine's clock says, or fails with ErrToken. VendorID is also that of all checkouts.
	RootKey, VendorID string
	// Version is the application's, for checkouts that name none. Without one, a license's range of versions is not checked.
	Version string
	// SignedBatches, with RootKey, verifies one signature for each batch instead of a token for each lease. It proves the same,
	// and is several times faster with many concurrent callers. A lease then has no token unless it is requested.
	// An agent still signs each lease.
	SignedBatches bool

	// Endpoints are base URLs of single nodes, tried in turn when ServerURL does not answer.
	// Requests to them carry ServerURL's host name. They let a client survive the loss of any
	// node without a load balancer.
	Endpoints []string
	// HTTPClient supplies the transport, certificates and timeout. It is copied, not modified.
	// Leader hints and Endpoints work only if its Transport is nil or an *http.Transport that
	// uses no proxy for ServerURL: only then can TLS verify other nodes under the server's
	// name.
	HTTPClient *http.Client
	// ClientCert and ClientKey are PEM files with a client certificate, followed by intermediate
	// ones if there are any, and its key, for API keys that require one. They are read for each
	// connection, so they can be renewed at any time. A key in a TPM or smart card needs an
	// HTTPClient with a GetClientCertificate of its own.
	ClientCert, ClientKey string
	// Hostname is sent as X-Hostname. Empty means os.Hostname.
	Hostname string
	// Fingerprint is sent as X-App-Fingerprint unless it is empty. See ExecutableFingerprint.
	Fingerprint string
	// BinaryHash is sent as X-App-Binary unless it is empty. See ExecutableHash.
	BinaryHash string
	// LibVersion is sent as X-Lib-Version. A vendor's own library built on this package sets
	// its own version. Empty means Version.
	LibVersion string
	// UserAgent is prepended to this package's own User-Agent.
	UserAgent string

	// LeaseDir is the folder for a small file with the leases that KeepAlive keeps. If this
	// process crashes, the next one on this machine ends them, so that their seats are free at
	// once and nobody pays for starting again, nor after a lease has lapsed. Empty means cloudlicenses/leases in the user's
	// cache folder, os.DevNull no file. Borrowed seats are kept there too, but by default in
	// cloudlicenses/borrowed in the user's state folder, where the programs of all languages find them.
	LeaseDir string
	// BorrowTrust pins the issuer and the keys of borrowed seats. Without Keys or RootKey, those count that were saved
	// with the seat, which whoever owns the machine can replace. Its Leeway is not used.
	BorrowTrust VerifierOptions

	// Grace is how much longer than its TTL a lease that KeepAlive keeps is not lost while the server is
	// unreachable. With a grace period, a lease that has expired takes new overage if nothing else is left,
	// which is charged as any checkout. 0 means none.
	Grace time.Duration

	// Separate sends each call in a request of its own. Otherwise the checkouts, heartbeats and
	// returns that concurrent callers want while a request is on its way go together, as the next one:
	// many callers get more than twice as much done. A lone call always goes at once. If the server is
	// 10 ms or more away, calls usually wait at most a quarter of a round trip for the request before them.
	Separate bool

	// ShortLived is for a process that often takes one seat and returns it before the first heartbeat. That return goes
	// to the node that granted the seat, whose connection is open, and not over a new one to the tenant's leader.
	ShortLived bool

	// Timeout bounds a call including all retries if its context has no deadline. 0 means
	// DefaultTimeout.
	Timeout time.Duration
	// AttemptTimeout bounds one attempt. 0 means DefaultAttemptTimeout.
	AttemptTimeout time.Duration
}

// withDefaults validates o and fills in defaults for empty fields.
func (o Options) withDefaults() (Options, error) {
	if o.APIKey == "" {
		return o, fmt.Errorf("%w: APIKey is empty", ErrConfig)
	}
	if strings.ContainsFunc(o.APIKey, func(r rune) bool { return r > unicode.MaxASCII }) {
		return o, fmt.Errorf("%w: APIKey has a character that is not ASCII, as no key has: copy it again", ErrConfig)
	}
	if o.Hostname == "" {
		// Without a hostname the server decides by the other facts it has.
		o.Hostname, _ = os.Hostname()
	}
	if o.LibVersion == "" {
		o.LibVersion = Version
	}
	agent := "cloudlicenses-go/" + Version
	if o.UserAgent != "" {
		agent = o.UserAgent + " " + agent
	}
	o.UserAgent = agent
	for name, value := range map[string]string{
		"APIKey": o.APIKey, "Hostname": o.Hostname, "Fingerprint": o.Fingerprint, "BinaryHash": o.BinaryHash,
		"LibVersion": o.LibVersion, "UserAgent": o.UserAgent,
	} {
		// Never print the value: it may be the key.
		if strings.ContainsFunc(value, func(r rune) bool { return r < ' ' || r == 0x7f }) || value != strings.TrimSpace(value) {
			return o, fmt.Errorf("%w: %s has white space around it or control characters in it", ErrConfig, name)
		}
	}
	if o.Timeout < 0 || o.AttemptTimeout < 0 {
		return o, fmt.Errorf("%w: a timeout is negative", ErrConfig)
	}
	if o.Grace < 0 {
		return o, fmt.Errorf("%w: Grace is negative", ErrConfig)
	}
	if o.Timeout == 0 {
		o.Timeout = DefaultTimeout
	}
	if o.AttemptTimeout == 0 {
		o.AttemptTimeout = DefaultAttemptTimeout
	}
	return o, nil
}

// parseBase parses the URL of a server: only a scheme, a host and a port.
func parseBase(name, text string) (*url.URL, error) {
	if strings.Contains(text, "clsk_") { // the messages below would show it
		return nil, fmt.Errorf("%w: %s has an API key in it: want https://<tenant>.<domain>", ErrConfig, name)
	}
	if text != "" && !strings.Contains(text, "://") {
		if _, err := parseBase(name, "https://"+text); err != nil { // such as FlexNet's 27000@host
			return nil, fmt.Errorf("%w: %s is no URL: want https://<tenant>.<domain>", ErrConfig, name)
		}
		return nil, fmt.Errorf("%w: %s is %q: want https://%s, or http://%s of a server without TLS", ErrConfig, name, text, text, text)
	}
	u, err := url.Parse(text)
	if err != nil {
		return nil, fmt.Errorf("%w: %s: %w", ErrConfig, name, err)
	}
	if (u.Scheme != "http" && u.Scheme != "https") || u.Hostname() == "" {
		return nil, fmt.Errorf("%w: %s is %q: want https://<tenant>.<domain>", ErrConfig, name, u.Redacted())
	}
	if u.User != nil || u.RawQuery != "" || u.Fragment != "" || (u.Path != "" && u.Path != "/") {
		return nil, fmt.Errorf("%w: %s is %q: want a scheme, a host and a port, nothing after it", ErrConfig, name, u.Redacted())
	}
	return &url.URL{Scheme: u.Scheme, Host: u.Host}, nil
}
