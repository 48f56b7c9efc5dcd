package licenseclient

import (
	"context"
	"crypto/sha256"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/cookiejar"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestOptions(t *testing.T) {
	good := Options{ServerURL: "https://mercedes.example.com", APIKey: testKey}
	if c, err := New(good); err != nil || c.ServerURL() != good.ServerURL {
		t.Fatal(err)
	}
	for name, change := range map[string]func(*Options){
		"no URL":             func(o *Options) { o.ServerURL = "" },
		"no scheme":          func(o *Options) { o.ServerURL = "mercedes.example.com" },
		"another scheme":     func(o *Options) { o.ServerURL = "ftp://mercedes.example.com" },
		"no host":            func(o *Options) { o.ServerURL = "https://:8080" },
		"a path":             func(o *Options) { o.ServerURL += "/api/v1" },
		"a query":            func(o *Options) { o.ServerURL += "?a=b" },
		"a fragment":         func(o *Options) { o.ServerURL += "#a" },
		"a password":         func(o *Options) { o.ServerURL = "https://me:secret@mercedes.example.com" },
		"no URL at all":      func(o *Options) { o.ServerURL = "https://[::1" },
		"no key":             func(o *Options) { o.APIKey = "" },
		"a key with a break": func(o *Options) { o.APIKey = testKey + "\n" },
		"a hostname broken":  func(o *Options) { o.Hostname = "a\r\nX-Evil: 1" },
		"a negative timeout": func(o *Options) { o.Timeout = -1 },
		"mixed schemes":      func(o *Options) { o.Endpoints = []string{"http://10.0.0.1"} },
		"a bad endpoint":     func(o *Options) { o.Endpoints = []string{"10.0.0.1:8080"} },
		"only a certificate": func(o *Options) { o.ClientCert = "ws.crt" },
		"only its key":       func(o *Options) { o.ClientKey = "ws.key" },
	} {
		o := good
		change(&o)
		_, err := New(o)
		if !errors.Is(err, ErrConfig) {
			t.Errorf("%s: %v", name, err)
		}
		if err != nil && (strings.Contains(err.Error(), "secret") || strings.Contains(err.Error(), testKey)) {
			t.Errorf("%s: the message tells a secret: %v", name, err)
		}
	}
}

func TestRequestsNameTheirSender(t *testing.T) {
	s := newTestServer(t, 1)
	for given, want := range map[string]string{"": "cloudlicenses-go/" + Version, "plotter/2.1": "plotter/2.1 cloudlicenses-go/" + Version} {
		mustCheckout(t, s.client(func(o *Options) { o.UserAgent = given }), ask("alice"))
		seen := s.seen()
		header := seen[len(seen)-1].Header
		if got := header.Get("User-Agent"); got != want {
			t.Errorf("user agent %q, want %q", got, want)
		}
		if got := header.Get("X-Lib-Version"); got != Version {
			t.Errorf("library version %q", got)
		}
		if got := header.Get("Accept"); got != "application/json" {
			t.Errorf("accepts %q", got)
		}
	}
}

// The key must not follow a redirect.
func TestRedirectIsNotFollowed(t *testing.T) {
	s := newTestServer(t, 1)
	elsewhere := httptest.NewServer(http.RedirectHandler(s.url(0)+"/api/v1/licenses/checkout", http.StatusTemporaryRedirect))
	t.Cleanup(elsewhere.Close)
	_, err := s.client(func(o *Options) { o.ServerURL = elsewhere.URL }).Checkout(t.Context(), ask("alice"))
	var refusal *Error
	if !errors.As(err, &refusal) || refusal.Status != http.StatusTemporaryRedirect {
		t.Error(err)
	}
	if seen := s.seen(); len(seen) > 0 {
		t.Errorf("%d requests were sent on", len(seen))
	}
}

func TestFromEnv(t *testing.T) {
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	for _, test := range []struct{ url, key, want string }{
		{"", "", EnvServerURL + " and " + EnvAPIKey + " are not set"},
		{"", testKey, EnvServerURL + " is not set"},
		{"https://mercedes.example.com/", "", EnvAPIKey + " is not set"},
		{"mercedes.example.com:8080", testKey, "want https://mercedes.example.com:8080, or http://mercedes.example.com:8080"},
	} {
		t.Setenv(EnvServerURL, test.url)
		t.Setenv(EnvAPIKey, test.key)
		if _, err := FromEnv(); !errors.Is(err, ErrConfig) || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%q, %q: %v", test.url, test.key, err)
		}
	}
	t.Setenv(EnvServerURL, "https://mercedes.example.com/")
	t.Setenv(EnvAPIKey, testKey)
	if c, err := FromEnv(); err != nil || c.ServerURL() != "https://mercedes.example.com" {
		t.Error(err)
	}
}

func TestFingerprint(t *testing.T) {
	one, err := ExecutableFingerprint("1.2.3")
	if err != nil {
		t.Fatal(err)
	}
	again, err := ExecutableFingerprint("1.2.3")
	if err != nil || one != again || !strings.HasPrefix(one, "sha256:") || len(one) != len("sha256:")+64 {
		t.Errorf("%q and %q, %v", one, again, err)
	}
	if other, err := ExecutableFingerprint("1.2.4"); err != nil || other == one {
		t.Errorf("another version has the same fingerprint, %v", err)
	}
	path, err := os.Executable()
	wantError(t, err, nil)
	want, err := fingerprint(path, machineID(), "1.2.3")
	wantEqual(t, []any{one, err}, []any{want, nil})
}

func TestExecutableHash(t *testing.T) {
	path, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if hash, err := ExecutableHash(); err != nil || hash != fmt.Sprintf("sha256:%x", sha256.Sum256(content)) {
		t.Errorf("%q, %v", hash, err)
	}
}

// With a custom RoundTripper no leader hints are followed; everything else works.
func TestOwnRoundTripper(t *testing.T) {
	s := newTestServer(t, 2)
	s.leader = 1
	via := roundTripper{newTransport(&http.Transport{}, "")}
	t.Cleanup(via.inner.CloseIdleConnections)
	c := s.client(func(o *Options) { o.HTTPClient = &http.Client{Transport: via} })
	for range 2 {
		mustCheckout(t, c, ask("alice"))
	}
	for _, r := range s.seen() {
		if r.Node != 0 {
			t.Errorf("node %d was asked", r.Node)
		}
	}
	_, err := c.Checkout(canceled(), ask("alice"))
	if !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
}

func canceled() context.Context {
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	return ctx
}

type roundTripper struct{ inner *http.Transport }

func (r roundTripper) RoundTrip(req *http.Request) (*http.Response, error) {
	return r.inner.RoundTrip(req)
}

// A certificate can't be presented through a RoundTripper that the client doesn't know.
func TestCertificateNeedsATransport(t *testing.T) {
	_, err := New(Options{
		ServerURL: "https://mercedes.example.com", APIKey: testKey, ClientCert: "ws.crt", HTTPClient: &http.Client{Transport: roundTripper{}},
	})
	if !errors.Is(err, ErrConfig) || !strings.Contains(err.Error(), "ClientCert needs an HTTPClient") {
		t.Error(err)
	}
}

func TestTransport(t *testing.T) {
	wantEqual(t, DefaultTransport().IdleConnTimeout, 110*time.Second)
	for _, given := range []*http.Transport{{}, {DialContext: new(net.Dialer).DialContext}, {MaxIdleConnsPerHost: 100, MaxIdleConns: 1000, IdleConnTimeout: time.Second}, {MaxIdleConns: 10, IdleConnTimeout: time.Hour}, {IdleConnTimeout: 90 * time.Second}} {
		got := newTransport(given, "mercedes.example.com")
		if got.MaxIdleConnsPerHost != max(given.MaxIdleConnsPerHost, 64) || got.Proxy != nil || got.TLSClientConfig.ServerName != "mercedes.example.com" {
			t.Errorf("%+v", got)
		}
		if want := map[int]int{0: 0, 10: 256, 1000: 1000}[given.MaxIdleConns]; got.MaxIdleConns != want {
			t.Errorf("%d idle connections, want %d", got.MaxIdleConns, want)
		}
		if want := map[time.Duration]time.Duration{0: 110 * time.Second, time.Second: time.Second, 90 * time.Second: 110 * time.Second, time.Hour: 110 * time.Second}[given.IdleConnTimeout]; got.IdleConnTimeout != want {
			t.Errorf("closes idle connections after %v, want %v", got.IdleConnTimeout, want)
		}
	}
}

// Names under .localhost are this machine, by either version of IP.
func TestLoopbackAddresses(t *testing.T) {
	for address, want := range map[string][]string{
		"mercedes.localhost:80": {"127.0.0.1:80", "[::1]:80"}, "LOCALHOST.:80": {"127.0.0.1:80", "[::1]:80"}, "localhost.example.com:80": {"localhost.example.com:80"}, "nonsense": {"nonsense"},
	} {
		var dialed []string
		dial := dialLoopbackNames(func(_ context.Context, _, address string) (net.Conn, error) {
			dialed = append(dialed, address)
			if strings.HasPrefix(address, "[::1]") {
				return &net.TCPConn{}, nil
			}
			return nil, errors.New("refused")
		})
		conn, err := dial(t.Context(), "tcp", address)
		if !slices.Equal(dialed, want) || (conn == nil) != (len(want) == 1) || (err == nil) != (conn != nil) {
			t.Errorf("%s: dialed %q, %v", address, dialed, err)
		}
	}
	refusing := dialLoopbackNames(func(_ context.Context, _, address string) (net.Conn, error) { return nil, errors.New(address) })
	wantEqual(t, errorOf(refusing(t.Context(), "tcp", "a.localhost:80")).Error(), "127.0.0.1:80")
}

func TestFingerprintHasFourParts(t *testing.T) {
	path := t.TempDir() + "/cad"
	if _, err := fingerprint(path, "m", "1"); !errors.Is(err, os.ErrNotExist) {
		t.Error(err)
	}
	seen := map[string]bool{}
	for _, parts := range [][3]string{{"a", "m", "1"}, {"b", "m", "1"}, {"a", "m1", ""}, {"a", "", "m1"}} {
		if err := os.WriteFile(path, []byte(parts[0]), 0o600); err != nil {
			t.Fatal(err)
		}
		one, err := fingerprint(path, parts[1], parts[2])
		if err != nil || seen[one] {
			t.Errorf("%q: %s again, %v", parts, one, err)
		}
		seen[one] = true
	}
	// Tenants allow fingerprints, so these must stay the same in later releases.
	content := sha256.Sum256([]byte("a"))
	got, err := fingerprint(path, "m", "1.2")
	wantError(t, err, nil)
	wantEqual(t, got, fmt.Sprintf("sha256:%x", sha256.Sum256(fmt.Appendf(nil, "32:%s%d:%s1:m3:1.2", content, len(path), path))))
	if _, err := fingerprint(filepath.Dir(path), "m", "1"); err == nil {
		t.Error("a folder has a fingerprint")
	}
}

// Behind a proxy, whose own certificate has another name, TLS verifies whom it talks to.
func TestServerNameBehindAProxy(t *testing.T) {
	proxy := &url.URL{Scheme: "https", Host: "proxy.example.com"}
	for _, given := range []*http.Transport{{}, {Proxy: http.ProxyURL(proxy)}} {
		c := clientOf(t, Options{ServerURL: "https://mercedes.example.com", APIKey: testKey, HTTPClient: &http.Client{Transport: given}})
		own, direct := c.http, c.routes.follow
		config := own.Transport.(*http.Transport).TLSClientConfig
		if direct != (given.Proxy == nil) || (config != nil && config.ServerName != "") != direct {
			t.Errorf("direct %v: %+v", direct, config)
		}
	}
}

// The same application has another fingerprint on another machine.
func TestFingerprintOfAMachine(t *testing.T) {
	defer func(files []string) { machineIDFiles = files }(machineIDFiles)
	dir := t.TempDir()
	machineIDFiles = []string{dir + "/none", dir + "/one", dir + "/two"}
	seen := map[string]bool{}
	for _, id := range []string{"", "a\n", "b\n"} {
		for _, name := range []string{"/one", "/two"} {
			if err := os.WriteFile(dir+name, []byte(id), 0o600); err != nil {
				t.Fatal(err)
			}
			id = "the second file does not count"
		}
		print, err := ExecutableFingerprint("1")
		if err != nil || seen[print] {
			t.Errorf("%s again, %v", print, err)
		}
		seen[print] = true
	}
}

func TestWhyOptionsAreRefused(t *testing.T) {
	for want, change := range map[string]func(*Options){
		"APIKey has a character that is not ASCII": func(o *Options) { o.APIKey += "\u0080" },
		"APIKey has white space":                   func(o *Options) { o.APIKey += "\x7f" },
		"Fingerprint has white space":              func(o *Options) { o.Fingerprint = "a " },
		"BinaryHash has white space":               func(o *Options) { o.BinaryHash = "a\x1fb" },
		"LibVersion has white space":               func(o *Options) { o.LibVersion = " 1" },
		"UserAgent has white space":                func(o *Options) { o.UserAgent = "a\nb" },
		"Endpoints[1] is http, ServerURL is https": func(o *Options) { o.Endpoints = []string{"https://n1.test", "http://n2.test"} },
		`Endpoints[1] is "n2.test"`:                func(o *Options) { o.Endpoints = []string{"https://n1.test", "n2.test"} },
		"Hostname has white space":                 func(o *Options) { o.Hostname = "a " },
		"a timeout is negative":                    func(o *Options) { o.AttemptTimeout = -1 },
		"Grace is negative":                        func(o *Options) { o.Grace = -1 },
		"ServerURL has an API key in it":           func(o *Options) { o.ServerURL = testKey },
		`ServerURL is "": want https://<tenant>`:   func(o *Options) { o.ServerURL = "" },
		"Endpoints need a direct connection": func(o *Options) {
			o.Endpoints, o.HTTPClient = []string{"https://n1.test"}, &http.Client{Transport: roundTripper{}}
		},
	} {
		o := Options{ServerURL: "https://a.test", APIKey: testKey}
		change(&o)
		if _, err := New(o); !errors.Is(err, ErrConfig) || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), testKey) {
			t.Errorf("%v, want %s", err, want)
		}
	}
	t.Setenv("LICENSE_SERVER_URL", "https://a.test")
	t.Setenv("LICENSE_API_KEY", testKey)
	t.Setenv("LICENSE_CLIENT_CERT", "ws.crt")
	t.Setenv("LICENSE_CLIENT_KEY", "ws.key")
	o, err := OptionsFromEnv()
	wantError(t, err, nil)
	wantEqual(t, o, Options{ServerURL: "https://a.test", APIKey: testKey, ClientCert: "ws.crt", ClientKey: "ws.key"})
}

func TestDefaultsOfTheMachine(t *testing.T) {
	c := clientOf(t, Options{ServerURL: "https://a.test", APIKey: testKey})
	name, err := os.Hostname()
	wantError(t, err, nil)
	wantEqual(t, c.options.Hostname, name)
	if cache, err := os.UserCacheDir(); err == nil {
		wantEqual(t, c.notes.dir, filepath.Join(cache, "cloudlicenses", "leases"))
	}

	// Borrowed seats are bound to this, so it must stay the same in later releases.
	defer func(files []string) { machineIDFiles = files }(machineIDFiles)
	machineIDFiles = []string{t.TempDir() + "/machine-id"}
	wantEqual(t, MachineFingerprint("cad"), fmt.Sprintf("sha256:%x", sha256.Sum256([]byte(name+"\ncad"))))
	wantError(t, os.WriteFile(machineIDFiles[0], []byte("m1\n"), 0o600), nil)
	wantEqual(t, MachineFingerprint("cad"), fmt.Sprintf("sha256:%x", sha256.Sum256([]byte("m1\ncad"))))
	tenant, product := sha256.Sum256([]byte("a.test\nm1")), sha256.Sum256([]byte("cad"))
	released := clientOf(t, c.options).loans.file("cad").released
	wantEqual(t, filepath.Base(released), fmt.Sprintf("borrowed-%x-%x.go.json", tenant[:8], product[:8]))
	notes := sha256.Sum256([]byte("https://a.test\n" + testKey + "\n" + name))
	wantEqual(t, c.notes.prefix, fmt.Sprintf("%x-", notes[:8]))
}

func TestOwnHTTPClient(t *testing.T) {
	proxy := &http.Transport{Proxy: http.ProxyURL(&url.URL{Scheme: "http", Host: "proxy.test"})}
	named := &http.Transport{TLSClientConfig: &tls.Config{ServerName: "own.test"}}
	for _, c := range []struct {
		given      *http.Transport
		home, name string
		direct     bool
	}{
		{proxy, "https://a.test", "", false}, {proxy, "https://a.localhost", "a.localhost", true}, {proxy, "http://a.localhost", "", true}, {named, "https://a.test", "own.test", true},
	} {
		client := clientOf(t, Options{ServerURL: c.home, APIKey: testKey, HTTPClient: &http.Client{Transport: c.given, Timeout: time.Minute, Jar: new(cookiejar.Jar)}})
		own, direct := client.http, client.routes.follow
		transport, name := own.Transport.(*http.Transport), ""
		if transport.TLSClientConfig != nil {
			name = transport.TLSClientConfig.ServerName
		}
		wantEqual(t, []any{name, direct, own.Timeout, own.Jar, transport.ForceAttemptHTTP2}, []any{c.name, c.direct, time.Minute, nil, true})
	}
}
