package licenseclient

import (
	"cmp"
	"crypto/tls"
	"fmt"
	"net/http"
	"net/url"
	"sync"
	"sync/atomic"
	"time"
)

// Client talks to one tenant's license server with one API key. It is safe for concurrent use;
// create one per process.
type Client struct {
	options Options
	key     *apiKey
	home    *url.URL // ServerURL, parsed
	http    *http.Client
	lines   reconnector
	routes  router
	// seen is the newest state that this client knows of: that of its last write, refused or
	// not, or of a later read. Reads must be at least as recent, so that a caller sees its own
	// writes and the cause of a refusal, and never goes back in time. It is nil until the
	// first answer.
	seen    atomic.Pointer[sighting]
	notes   *leaseNotes
	lost    lostLeases
	lapsed  sync.Map  // see returnOf
	swept   sync.Once // see endLeft
	gather  gatherer
	sleep   sleepWatch
	packing packing
	listed  atomic.Pointer[time.Time] // the Date of the last read's reply; nil: there was none

	root    *root  // nil: replies are not verified
	machine string // X-Machine-Id
	loans   *loanFolder
}

// sighting is the X-Applied-Index of an answer. Two of them cannot be compared: which is later
// is known only if their calls did not overlap.
type sighting struct {
	index string
	// contested: another answer arrived while this call was in flight, so either may be the
	// later one. Only the leader is then certain to have applied both.
	contested bool
}

// FromEnv returns a client configured from the environment variables EnvServerURL, EnvAPIKey and, if
// the key requires a client certificate, EnvClientCert and EnvClientKey, or from a file: see OptionsFromEnv.
// Errors wrap ErrConfig.
func FromEnv() (*Client, error) {
	options, err := OptionsFromEnv()
	if err != nil {
		return nil, err
	}
	return New(options)
}

// New returns a client. It sends nothing: a wrong URL or key only shows on the first call.
// Errors wrap ErrConfig.
func New(options Options) (*Client, error) {
	key, err := newAPIKey(&options)
	if err != nil {
		return nil, err
	}
	if options, err = options.withDefaults(); err != nil {
		return nil, err
	}
	home, err := parseBase("ServerURL", options.ServerURL)
	if err != nil {
		return nil, err
	}
	given, err := withSystemDefaults(&options, home)
	if err != nil {
		return nil, err
	}
	httpClient, direct := ownHTTPClient(given, home)
	if err := presentCertificate(httpClient, options.ClientCert, options.ClientKey); err != nil {
		return nil, err
	}
	if !direct && len(options.Endpoints) > 0 {
		return nil, fmt.Errorf("%w: Endpoints need a direct connection: not through a proxy, nor a RoundTripper of one's own", ErrConfig)
	}
	homes := []*url.URL{home}
	for i, endpoint := range options.Endpoints {
		u, err := parseBase(fmt.Sprintf("Endpoints[%d]", i), endpoint)
		if err != nil {
			return nil, err
		}
		if u.Scheme != home.Scheme {
			return nil, fmt.Errorf("%w: Endpoints[%d] is %s, ServerURL is %s", ErrConfig, i, u.Scheme, home.Scheme)
		}
		homes = append(homes, u)
	}
	c := &Client{options: options, key: key, home: home, http: httpClient, notes: newLeaseNotes(&options, home.String())}
	if c.root, err = newRoot(&options); err != nil {
		return nil, err
	}
	c.machine, c.lost.notes = machineHeader(), c.notes
	c.loans = newLoanFolder(options.LeaseDir, c.notes.dir, home.Hostname(), c.machine)
	c.lines.send, c.lines.closeIdle = httpClient.Do, httpClient.CloseIdleConnections
	c.routes.homes, c.routes.follow = homes, direct
	c.routes.sparing.Store(options.ShortLived)
	c.routes.avoid = make(map[string]time.Time)
	c.gather.born, c.gather.off = time.Now(), options.Separate
	c.packing.on = options.SignedBatches
	return c, nil
}

// withSystemDefaults returns a copy of Options.HTTPClient, with DefaultTransport if it has none. That transport's
// proxy is then the server's for all of its nodes, whose addresses are in no list of exceptions.
func withSystemDefaults(o *Options, home *url.URL) (*http.Client, error) {
	given := *cmp.Or(o.HTTPClient, &http.Client{})
	if _, plain := http.DefaultTransport.(*http.Transport); plain && given.Transport == nil {
		given.Transport = DefaultTransport()
	}
	transport, ok := given.Transport.(*http.Transport)
	if !ok || !sameFunction(transport.Proxy, systemProxy) {
		return &given, nil
	}
	setting := userProxySetting
	if len(o.Endpoints) > 0 { // the program asks for a direct connection
		setting = func() proxySetting { return proxySetting{} }
	}
	transport = transport.Clone()
	transport.Proxy = func(*http.Request) (*url.URL, error) { return chooseProxy(home, setting) }
	given.Transport = transport
	_, err := chooseProxy(home, setting)
	return &given, err
}

// ownHTTPClient returns a copy of given (nil: the defaults of net/http) set up for calls to
// home. direct reports whether nodes other than home may be asked under its name.
func ownHTTPClient(given *http.Client, home *url.URL) (own *http.Client, direct bool) {
	own = &http.Client{}
	if given != nil {
		*own = *given
	}
	// The API never redirects, and the key must not follow a redirect to another host.
	own.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	own.Jar = nil

	base := own.Transport
	if base == nil {
		base = http.DefaultTransport
	}
	transport, ok := base.(*http.Transport)
	if !ok {
		return own, false
	}
	direct = proxyOf(newTransport(transport, ""), home) == nil
	serverName := ""
	if direct && home.Scheme == "https" {
		serverName = home.Hostname()
	}
	own.Transport = newTransport(transport, serverName)
	return own, direct
}

// presentCertificate makes a client present a certificate to whoever asks for one, whichever CAs the
// server names: it says best what is wrong with another one.
func presentCertificate(own *http.Client, certFile, keyFile string) error {
	if certFile == "" && keyFile == "" {
		return nil
	}
	load := func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
		cert, err := readTextFile(certFile)
		if err != nil {
			return nil, err
		}
		key, err := readTextFile(keyFile)
		if err != nil {
			return nil, err
		}
		pair, err := tls.X509KeyPair(cert, key)
		return &pair, err
	}
	transport, ok := own.Transport.(*http.Transport)
	if !ok {
		return fmt.Errorf("%w: ClientCert needs an HTTPClient whose Transport is nil or an *http.Transport", ErrConfig)
	}
	if _, err := load(nil); err != nil {
		return fmt.Errorf("%w: ClientCert and ClientKey: %w", ErrConfig, err)
	}
	if transport.TLSClientConfig == nil {
		transport.TLSClientConfig = &tls.Config{MinVersion: tls.VersionTLS12}
	}
	transport.TLSClientConfig.GetClientCertificate = load
	return nil
}

// Close closes idle connections, and leaves lost leases to other clients. It does not return leases: do that first.
func (c *Client) Close() {
	c.http.CloseIdleConnections()
	c.lost.release()
}

// ServerURL returns the URL that the client was made for, without a trailing slash.
func (c *Client) ServerURL() string { return c.home.String() }
