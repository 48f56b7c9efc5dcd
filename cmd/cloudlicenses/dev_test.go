package main

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/notify"
	"github.com/cloudlicenses/cloudlicenses/internal/security/dnstxt"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/freeport"
)

// running is a command that runs in the test's process until it is stopped.
type running struct {
	stop   context.CancelFunc
	done   chan int
	stdout *lockedBuffer
	stderr *lockedBuffer
}

// lockedBuffer is a buffer that a command writes while the test reads.
type lockedBuffer struct {
	mu  sync.Mutex
	buf bytes.Buffer
}

func (b *lockedBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.buf.Write(p)
}

func (b *lockedBuffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.buf.String()
}

// start runs a command line until it is drained, or the test is over.
func start(t *testing.T, args ...string) *running {
	ctx, cancel := context.WithCancel(context.Background())
	r := &running{stop: cancel, done: make(chan int, 1), stdout: &lockedBuffer{}, stderr: &lockedBuffer{}}
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		r.done <- execute(ctx, args, nil, r.stdout, r.stderr)
	}()
	t.Cleanup(func() { // a node whose folder goes before it has ended ends the process
		cancel()
		select {
		case <-ended:
		case <-time.After(time.Minute):
		}
	})
	return r
}

// startCommand runs a command line and waits for its ready file.
func startCommand(t *testing.T, ready string, args ...string) (*running, readyFile) {
	t.Helper()
	require.NoError(t, os.RemoveAll(ready))
	r := start(t, append(args, "--ready-file", ready)...)
	var file readyFile
	require.Eventually(t, func() bool { return readJSONFile(ready, &file) == nil || len(r.done) > 0 }, time.Minute, 10*time.Millisecond)
	require.NotEmpty(t, file.Nodes, r.stderr.String())
	return r, file
}

// drain stops the command as SIGTERM would and demands exit code 0.
func (r *running) drain(t *testing.T) {
	t.Helper()
	r.stop()
	select {
	case code := <-r.done:
		require.Equal(t, exitOK, code, r.stderr.String())
	case <-time.After(time.Minute):
		t.Fatal("not drained after a minute")
	}
}

// TestDev starts the cluster that `make run` starts, uses it as a newcomer
// would, and starts it again on the same folder.
func TestDev(t *testing.T) {
	dir := t.TempDir()
	ready, data := filepath.Join(dir, "ready.json"), filepath.Join(dir, "data")
	args := []string{"dev", "--data-dir", data, "--http", "127.0.0.1:0"}
	dev, file := startCommand(t, ready, args...)

	require.Equal(t, "localhost", file.Domain)
	require.Len(t, file.Nodes, 3)
	require.Equal(t, "n1", file.Nodes[0].ID)
	require.Equal(t, "vector-de", file.Demo.VendorID)
	require.Equal(t, "mercedes", file.Demo.TenantID)
	require.Equal(t, "davinci-configurator-se", file.Demo.ProductID)
	require.True(t, strings.HasPrefix(file.Demo.TenantURL, "http://mercedes.localhost:"), file.Demo.TenantURL)
	require.Contains(t, dev.stdout.String(), "\ncurl -sS "+file.Demo.TenantURL+"/api/v1/licenses/checkout -H 'Authorization: Bearer "+file.Demo.APIKey+
		`' -d '{"product_id":"davinci-configurator-se","user":"alice@mercedes.com"}'`+"\n")
	for _, n := range []string{"", "n1", "n2", "n3"} {
		token, err := os.ReadFile(filepath.Join(data, n, "admin.token"))
		require.NoError(t, err)
		require.Equal(t, file.AdminToken, strings.TrimSpace(string(token)), n)
	}
	requireMode(t, 0o600, ready, filepath.Join(data, "demo.json"), filepath.Join(data, "admin.token"), filepath.Join(data, "dev.log"))
	require.Regexp(t, `^\S{20} \S{20}$`, file.Demo.AdminPassword+" "+file.Demo.VendorPassword)
	require.NotEqual(t, file.Demo.AdminPassword, file.Demo.VendorPassword)

	t.Setenv("LICENSE_SERVER_URL", file.Demo.TenantURL)
	t.Setenv("LICENSE_API_KEY", file.Demo.APIKey)
	require.JSONEq(t, `[]`, mustRun(t, "leases", "-o", "json"), "nothing is checked out at the start")
	reply := pasteCurl(t, file)
	require.Equal(t, "commit", reply["type"])
	code, out, errs := runCommand(t, "run", "--product", file.Demo.ProductID, "--", "sh", "-c", "echo $CLOUDLICENSES_LEASE_ID; exit 7")
	require.Equal(t, 7, code, errs)
	require.Regexp(t, `^lease-\d+\n$`, out)
	var more [2]struct {
		ID string `json:"lease_id"`
	}
	for i := range more {
		require.NoError(t, json.Unmarshal([]byte(mustRun(t, "checkout", "--product", file.Demo.ProductID, "-o", "json")), &more[i]))
	}
	code, returned, errs := runCommand(t, "return", more[0].ID, "lease-999999", more[1].ID)
	require.Equal(t, exitFailed, code)
	require.Contains(t, errs, "return of lease-999999: ")
	require.Equal(t, 1, strings.Count(errs, "return of "), errs)
	require.Contains(t, returned, more[0].ID)
	require.Contains(t, returned, more[1].ID)
	require.Contains(t, mustRun(t, "return", strings.TrimSpace(out), "-o", "json"), `"lease_id": "`+strings.TrimSpace(out)+`"`)
	require.Contains(t, mustRun(t, "leases"), reply["lease_id"])
	require.NotContains(t, mustRun(t, "leases"), strings.TrimSpace(out)+" ")

	me := asVendor(t, file, file.Nodes[1], http.MethodGet, "/api/v1/me")
	require.Equal(t, file.Demo.VendorID, me["vendor_id"])
	require.Contains(t, dev.stdout.String(), file.Demo.VendorAPIKey)
	require.Contains(t, dev.stdout.String(), file.Demo.VendorEmail+", password "+file.Demo.VendorPassword)
	logInAsVendor(t, file)
	for _, told := range []string{
		"a cluster of 3 nodes is up after ", "  n3  " + file.Nodes[2].HTTP + "  admin " + file.Nodes[2].Admin + "\n", "  customer     " + file.Demo.TenantURL, "  vendors      " + file.Demo.VendorURL,
		"  sign-up      http://", "  operators    " + file.Nodes[0].Admin, "  admin token  " + file.AdminToken, "  mails        " + file.MailDir, "  DNS          " + file.DNSAddr,
		"/v1/dev/dns -H ", "is stored beside it (" + filepath.Join(data, kekFile) + ")", file.Demo.AdminEmail + ", password " + file.Demo.AdminPassword,
		"LICENSE_API_KEY=" + file.Demo.APIKey + "\n", " run --product " + file.Demo.ProductID, "--admin-token-file " + filepath.Join(data, "admin.token"), "Ctrl-C stops it",
		"s, in " + data + " (log: " + filepath.Join(data, "dev.log") + ")", "  tenant       " + file.Demo.TenantURL + "\n  API key      " + file.Demo.APIKey + "\n  license      lic-vector-mercedes-",
		"  vendor       vector-de at " + file.Demo.VendorURL, "export LICENSE_SERVER_URL=" + file.Demo.TenantURL, "cluster status --admin " + file.Nodes[0].Admin,
		"PUT " + file.Nodes[0].Admin + "/v1/dev/dns -H 'Authorization: Bearer " + file.AdminToken + "'",
	} {
		require.Contains(t, dev.stdout.String(), told)
	}

	t.Setenv(adminTokenEnv, file.AdminToken)
	t.Setenv(adminURLEnv, file.Nodes[2].Admin)
	require.Regexp(t, `(?m)^mercedes +CUST-00001 .* active `, mustRun(t, "tenant", "list"))
	require.Regexp(t, `(?m)^vector-de `, mustRun(t, "vendor", "list"))
	require.Regexp(t, `(?m)^3 +license +n\d `, mustRun(t, "cluster", "status"))
	code, _, errs = runCommand(t, "cluster", "remove", "n3")
	require.Equal(t, exitFailed, code)
	require.Contains(t, errs, "all nodes of 'cloudlicenses dev' are one process")
	require.Regexp(t, `(?m)^The cluster uses format \d+, the newest that its nodes know\.$`, mustRun(t, "cluster", "upgrade", "--finish"))

	code, _, errs = runCommand(t, "checkout", "--product", file.Demo.ProductID, "--app-version", "zzz")
	require.Equal(t, exitForbidden, code)
	require.Regexp(t, `^cloudlicenses: checkout of \S+: --app-version zzz: [^;]+ \(invalid_field\)\n$`, errs)
	apex := strings.Replace(file.Demo.TenantURL, "mercedes.", "", 1)
	t.Setenv("LICENSE_SERVER_URL", apex)
	_, _, errs = runCommand(t, "leases")
	require.Contains(t, errs, "LICENSE_SERVER_URL is "+apex+": use "+strings.Replace(apex, "://", "://<tenant>.", 1))
	t.Setenv("LICENSE_SERVER_URL", file.Nodes[0].HTTP)
	_, _, errs = runCommand(t, "leases")
	require.Contains(t, errs, "use "+strings.Replace(apex, "://", "://{tenant}.", 1))
	t.Setenv("LICENSE_SERVER_URL", strings.Replace(file.Demo.TenantURL, "http:", "https:", 1))
	_, _, errs = runCommand(t, "leases")
	require.Contains(t, errs, "use "+file.Demo.TenantURL)
	for _, url := range []string{file.Nodes[2].HTTP, file.Nodes[2].HTTP + "/openapi.yaml", file.Demo.TenantURL, file.Nodes[2].Admin} {
		opens(t, url)
	}

	code, _, errs = runCommand(t, "dev", "--data-dir", data, "--http", "127.0.0.1:0", "--ready-file", ready)
	require.Equal(t, exitFailed, code)
	require.Contains(t, errs, "a node runs on the data folder "+filepath.Join(data, "n1")+" already")
	require.FileExists(t, ready, "it is that of the cluster that runs")
	code, _, errs = runCommand(t, "dev", "--data-dir", data, "--http", "127.0.0.1:0", "--nodes", "5")
	require.Equal(t, exitFailed, code)
	require.Contains(t, errs, "--nodes 3")
	code, _, errs = runCommand(t, "dev", "--data-dir", filepath.Join(dir, "other"), "--http", strings.TrimPrefix(file.Nodes[0].HTTP, "http://"))
	require.Equal(t, exitFailed, code)
	require.Contains(t, errs, "is in use: --http")
	require.NotContains(t, dev.stdout.String(), "draining")
	dev.drain(t)
	require.Regexp(t, `(?s)draining\n.*stopped`, dev.stdout.String())
	require.NoFileExists(t, ready)

	logged := readText(t, filepath.Join(data, "dev.log"))
	require.Contains(t, logged, `"node":"n3"`)
	dev, again := startCommand(t, ready, args...)
	require.Equal(t, file.Demo.APIKey, again.Demo.APIKey, "a key in somebody's shell outlives a restart")
	require.Equal(t, file.Demo.VendorAPIKey, again.Demo.VendorAPIKey)
	require.Equal(t, me, asVendor(t, again, again.Nodes[2], http.MethodGet, "/api/v1/me"))
	require.Equal(t, file.Demo.LicenseID, again.Demo.LicenseID)
	require.Equal(t, file.AdminToken, again.AdminToken)
	require.Equal(t, []string{file.Demo.AdminPassword, file.Demo.VendorPassword}, []string{again.Demo.AdminPassword, again.Demo.VendorPassword})
	require.True(t, strings.HasPrefix(readText(t, filepath.Join(data, "dev.log")), logged), "the log goes on")
	t.Setenv("LICENSE_SERVER_URL", again.Demo.TenantURL)
	require.Contains(t, mustRun(t, "leases"), reply["lease_id"], "leases outlive a restart")
	dev.drain(t)
}

// TestDevWiring: the nodes' public ports follow each other, and then their admin ports.
func TestDevWiring(t *testing.T) {
	port, err := freeport.Ports(8)
	require.NoError(t, err)
	d := &devCluster{
		cfg: &devConfig{dataDir: "d", http: freeport.Loopback(port), nodes: 4, clockOffset: time.Hour, traces: traceConfig{TraceLimit: 7}},
		kek: []byte("key"), mail: &notify.Folder{}, log: slog.New(slog.DiscardHandler), tail: &logTail{},
	}
	d.dns, err = dnstxt.Listen("127.0.0.1:0")
	require.NoError(t, err)
	defer d.dns.Close()
	var w nodeConfig
	require.NoError(t, d.wire(&w, 1))
	defer w.closeListeners()
	require.Equal(t, nodeConfig{
		id: "n2", dataDir: filepath.Join("d", "n2"), edge: w.edge, admin: w.admin, edgeURL: "http://" + freeport.Loopback(port+1), adminURL: "http://" + freeport.Loopback(port+5),
		raftAddr: "127.0.0.1:0", gossipAddr: "127.0.0.1:0", bootstrapExpect: 4, groups: 3, replicas: 3, region: "eu-central", domain: "localhost",
		keks: [][]byte{d.kek}, resolver: d.dns.Addr(), dns: d.dns, mailer: d.mail, mailFrom: notify.Address{Name: "cloudlicenses", Email: "no-reply@localhost"},
		webhooks: privateWebhooks(), clockOffset: time.Hour, logger: d.log, log: d.tail, traces: d.cfg.traces,
		tuning: cluster.Tuning{LogWriteLimit: 15 * time.Second}, minFreeDisk: 256 << 20,
	}, w)
	require.True(t, filepath.IsAbs(d.mailDir()))
}

func TestDevNamesDamagedFiles(t *testing.T) {
	dir := t.TempDir()
	writeText(t, filepath.Join(dir, "dev.json"), "{")
	require.Regexp(t, "^1 .* is damaged: .*dev.json: .*remove it to start over", said(t, "dev --http 127.0.0.1:0 --data-dir "+dir))
	writeText(t, filepath.Join(dir, "demo.json"), "{")
	_, err := makeDemo(t.Context(), nil, dir)
	require.ErrorContains(t, err, "remove the file for a new key")
	require.ErrorContains(t, removeReadyFile(dir), "--ready-file: ")
}

// opens demands that a URL that dev prints answers a browser with something.
func opens(t *testing.T, url string) {
	t.Helper()
	transport, err := newHTTPTransport("")
	require.NoError(t, err)
	transport.DialContext = func(ctx context.Context, network, address string) (net.Conn, error) {
		_, port, err := net.SplitHostPort(address)
		require.NoError(t, err)
		return new(net.Dialer).DialContext(ctx, network, net.JoinHostPort("127.0.0.1", port))
	}
	defer transport.CloseIdleConnections()
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, url, nil)
	require.NoError(t, err)
	resp, err := transport.RoundTrip(req)
	require.NoError(t, err)
	require.NoError(t, resp.Body.Close())
	require.Equal(t, http.StatusOK, resp.StatusCode, url)
}

// pasteCurl sends the checkout that dev prints to its last node, with the
// tenant as Host.
func pasteCurl(t *testing.T, file readyFile) map[string]any {
	t.Helper()
	body := `{"product_id":"` + file.Demo.ProductID + `","user":"alice@mercedes.com"}`
	req, err := http.NewRequestWithContext(t.Context(), http.MethodPost, file.Nodes[2].HTTP+"/api/v1/licenses/checkout", strings.NewReader(body))
	require.NoError(t, err)
	req.Host = strings.TrimPrefix(file.Demo.TenantURL, "http://")
	req.Header.Set("Authorization", "Bearer "+file.Demo.APIKey)
	resp, err := http.DefaultClient.Do(req)
	require.NoError(t, err)
	defer func() { _ = resp.Body.Close() }()
	data, err := io.ReadAll(resp.Body)
	require.NoError(t, err)
	require.Equal(t, http.StatusCreated, resp.StatusCode, string(data))
	var reply map[string]any
	require.NoError(t, json.Unmarshal(data, &reply))
	return reply
}

// asVendor asks a node's vendors' host with the demo's vendor key.
func asVendor(t *testing.T, file readyFile, node readyNode, method, path string) map[string]any {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), method, node.HTTP+path, nil)
	require.NoError(t, err)
	req.Host = "vendors.localhost"
	req.Header.Set("Authorization", "Bearer "+file.Demo.VendorAPIKey)
	req.Header.Set("X-Vendor-ID", file.Demo.VendorID)
	resp, err := http.DefaultClient.Do(req)
	require.NoError(t, err)
	defer func() { _ = resp.Body.Close() }()
	var reply map[string]any
	require.NoError(t, json.NewDecoder(resp.Body).Decode(&reply))
	require.Equal(t, http.StatusOK, resp.StatusCode, reply)
	return reply
}

// logInAsVendor demands that the demo's vendor has an owner who can log in.
func logInAsVendor(t *testing.T, file readyFile) {
	t.Helper()
	require.True(t, strings.HasPrefix(file.Demo.VendorURL, "http://vendors.localhost:"), file.Demo.VendorURL)
	credentials, err := json.Marshal(map[string]string{
		"vendor_id": file.Demo.VendorID, "email": file.Demo.VendorEmail, "password": file.Demo.VendorPassword,
	})
	require.NoError(t, err)
	req, err := http.NewRequestWithContext(t.Context(), http.MethodPost, file.Nodes[1].HTTP+"/api/v1/login", bytes.NewReader(credentials))
	require.NoError(t, err)
	req.Host = "vendors.localhost"
	resp, err := http.DefaultClient.Do(req)
	require.NoError(t, err)
	require.NoError(t, resp.Body.Close())
	require.Equal(t, http.StatusOK, resp.StatusCode)
}

// TestServerSecured runs one secured node and speaks to it over TLS; the same
// folder then refuses another node, another key and no key at all.
func TestServerSecured(t *testing.T) {
	certs, data := newCerts(t), filepath.Join(t.TempDir(), "n1")
	caFile := filepath.Join(certs, caCertFile)
	args := []string{"server", "--node-id", "n1", "--data-dir", data, "--bootstrap-expect", "1", "--groups", "1",
		"--http", "127.0.0.1:0", "--admin", "127.0.0.1:0", "--raft", "127.0.0.1:0", "--gossip", "127.0.0.1:0",
		"--cert-dir", filepath.Join(certs, "n1")}
	ready := filepath.Join(data, "..", "ready.json")
	withKey := append(args[:len(args):len(args)], "--kek-file", filepath.Join(certs, kekFile))
	server, file := startCommand(t, ready, withKey...)
	require.Nil(t, file.Demo)
	require.Len(t, file.Nodes, 1)
	require.Equal(t, "localhost n1", file.Domain+" "+file.Nodes[0].ID)
	require.True(t, strings.HasPrefix(file.Nodes[0].HTTP, "https://"), file.Nodes[0].HTTP)

	t.Setenv(adminTokenEnv, file.AdminToken)
	t.Setenv(adminURLEnv, file.Nodes[0].Admin)
	var made createdTenant
	out := mustRun(t, "tenant", "create", "--ca-file", caFile, "--id", "acme", "--license", "cad", "--commit", "1", "--max-overage", "0", "-o", "json")
	require.NoError(t, json.Unmarshal([]byte(out), &made))
	_, port, err := net.SplitHostPort(strings.TrimPrefix(file.Nodes[0].HTTP, "https://"))
	require.NoError(t, err)
	t.Setenv("LICENSE_SERVER_URL", "https://acme.localhost:"+port)
	t.Setenv("LICENSE_API_KEY", made.APIKey)
	require.Contains(t, mustRun(t, "checkout", "--ca-file", caFile, "--product", "cad"), made.LicenseID)
	code, _, errs := runCommand(t, "checkout", "--ca-file", caFile, "--product", "cad")
	require.Equal(t, exitNoSeat, code)
	require.Contains(t, errs, "license_unavailable")
	code, _, errs = runCommand(t, "tenant", "list")
	require.Equal(t, exitFailed, code, "without the CA")
	require.Contains(t, errs, "certificate")

	code, _, errs = runCommand(t, append(withKey, "--ready-file", ready)...)
	require.Equal(t, exitFailed, code)
	require.Contains(t, errs, "a node runs on the data folder "+data+" already; stop it first")
	require.FileExists(t, ready, "it is that of the node that runs")
	server.drain(t)
	require.Regexp(t, `(?s)"msg":"draining".*"msg":"stopped"`, server.stderr.String())
	require.NoFileExists(t, ready)
	dumps(t, data, filepath.Join(certs, kekFile))

	code, _, errs = runCommand(t, args...)
	require.Equal(t, exitUsage, code)
	require.Contains(t, errs, "--kek-file is missing")
	code, _, errs = runCommand(t, append(args, "--kek-file", filepath.Join(data, "none"))...)
	require.Equal(t, exitUsage, code)
	require.Contains(t, errs, "key missing")
	code, _, errs = runCommand(t, append(withKey, "--cert-dir", filepath.Join(data, "none"))...)
	require.Equal(t, exitUsage, code)
	require.Contains(t, errs, "certificate missing")
	code, _, errs = runCommand(t, append(args, "--kek-file", filepath.Join(newCerts(t), kekFile))...)
	require.Equal(t, exitFailed, code)
	require.Contains(t, errs, "does not open the cluster's secrets")
	code, _, errs = runCommand(t, append(withKey, "--node-id", "n2", "--cert-dir", filepath.Join(certs, "n2"))...)
	require.Equal(t, exitFailed, code)
	require.Contains(t, errs, `belongs to node "n1"`)
}

// dumps demands that the log and records of one group or of all can be read in a node's data folder.
func dumps(t *testing.T, data, kek string) {
	t.Helper()
	dump := func(args ...string) string {
		return mustRun(t, append([]string{"debug", "dump", "--data-dir", data, "--kek-file", kek}, args...)...)
	}
	at := `"type":"command","at":"` + time.Now().UTC().Format("2006-") + `[^"]+Z","commands":\[.*`
	account, checkout := `(?m)^{"group":0,.*`+at+`"name":"CreateTenant","format":\d+,"payload":\[`, `(?m)^{"group":1,.*`+at+`"name":"Checkout","format":\d+,"tenant":"acme","epoch":1,"payload":\[`
	require.Regexp(t, account, dump("log"))
	require.Regexp(t, checkout, dump("log"))
	require.Regexp(t, `(?m)^{"group":0,"index":\d+,"term":\d+,"type":"configuration"}$`, dump("log"))
	require.Regexp(t, account, dump("log", "--group", "0"))
	require.NotContains(t, dump("log", "--group", "0"), `{"group":1,`)
	require.Regexp(t, checkout, dump("log", "--group", "1"))
	require.NotContains(t, dump("log", "--group", "1"), `{"group":0,`)
	require.Regexp(t, `(?s)^{"group":0,"kind":"[^"]+","key":"[0-9a-f]*","value":.*\n{"group":1,`, dump("records"))
	require.NotContains(t, dump("records", "--group", "0"), `{"group":1,`)
	require.NotContains(t, dump("records", "--group", "1"), `{"group":0,`)
}

// TestServerNamesThePortInUse: the error names the port, and the flag to change it.
func TestServerNamesThePortInUse(t *testing.T) {
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer func() { _ = taken.Close() }()
	for _, flag := range []string{"--http", "--admin", "--raft", "--gossip"} {
		data := filepath.Join(t.TempDir(), "n1")
		args := []string{"server", "--node-id", "n1", "--data-dir", data, "--bootstrap-expect", "1", "--insecure"}
		for _, other := range []string{"--http", "--admin", "--raft", "--gossip"} {
			if other == flag {
				args = append(args, other, taken.Addr().String())
			} else {
				args = append(args, other, "127.0.0.1:0")
			}
		}
		code, _, errs := runCommand(t, args...)
		require.Equal(t, exitFailed, code)
		require.Contains(t, errs, "is in use: "+flag)
		require.NoDirExists(t, data, "nothing was made")
	}
}

// asBinary makes the test's own binary behave as cloudlicenses.
const asBinary = "TEST_AS_CLOUDLICENSES"

func TestMain(m *testing.M) {
	if os.Getenv(asBinary) != "" {
		main()
	}
	cache, err := os.MkdirTemp("", "cloudlicenses-test-")
	if err != nil {
		panic(err)
	}
	_ = os.Setenv("XDG_CACHE_HOME", cache) // clients note their leases there
	_ = os.Setenv(asBinary, "1")           // run starts itself again
	// Under the race detector, each process that a test starts would sleep for a second at its end.
	_ = os.Setenv("GORACE", os.Getenv("GORACE")+" atexit_sleep_ms=0")
	code := m.Run()
	_ = os.RemoveAll(cache)
	os.Exit(code)
}
