package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api"
	"github.com/cloudlicenses/cloudlicenses/shard"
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

// startCommand runs a command line and waits for its ready file.
func startCommand(t *testing.T, ready string, args ...string) (*running, readyFile) {
	t.Helper()
	require.NoError(t, os.RemoveAll(ready))
	ctx, cancel := context.WithCancel(t.Context())
	r := &running{stop: cancel, done: make(chan int, 1), stdout: &lockedBuffer{}, stderr: &lockedBuffer{}}
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		r.done <- execute(ctx, append(args, "--ready-file", ready), nil, r.stdout, r.stderr)
	}()
	t.Cleanup(func() { // a node whose folder goes before it has ended ends the process
		cancel()
		<-ended
	})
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
	require.Regexp(t, `(?m)^curl `, dev.stdout.String())
	for _, n := range []string{"", "n1", "n2", "n3"} {
		token, err := os.ReadFile(filepath.Join(data, n, "admin.token"))
		require.NoError(t, err)
		require.Equal(t, file.AdminToken, strings.TrimSpace(string(token)), n)
	}
	info, err := os.Stat(ready)
	require.NoError(t, err)
	require.Equal(t, modeSecret, info.Mode().Perm(), "it holds keys")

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

	dev, again := startCommand(t, ready, args...)
	require.Equal(t, file.Demo.APIKey, again.Demo.APIKey, "a key in somebody's shell outlives a restart")
	require.Equal(t, file.Demo.VendorAPIKey, again.Demo.VendorAPIKey)
	require.Equal(t, me, asVendor(t, again, again.Nodes[2], http.MethodGet, "/api/v1/me"))
	require.Equal(t, file.Demo.LicenseID, again.Demo.LicenseID)
	require.Equal(t, file.AdminToken, again.AdminToken)
	t.Setenv("LICENSE_SERVER_URL", again.Demo.TenantURL)
	require.Contains(t, mustRun(t, "leases"), reply["lease_id"], "leases outlive a restart")
	dev.drain(t)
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
	code := m.Run()
	_ = os.RemoveAll(cache)
	os.Exit(code)
}

// TestRunPassesSignalsOn uses a separate process, since signals are per process.
func TestRunPassesSignalsOn(t *testing.T) {
	binary, err := os.Executable()
	require.NoError(t, err)
	dir := t.TempDir()
	dev, file := startCommand(t, filepath.Join(dir, "ready.json"), "dev", "--data-dir", filepath.Join(dir, "data"), "--http", "127.0.0.1:0", "--nodes", "1")
	defer dev.drain(t)
	t.Setenv("LICENSE_SERVER_URL", file.Demo.TenantURL)
	t.Setenv("LICENSE_API_KEY", file.Demo.APIKey)

	run := exec.CommandContext(t.Context(), binary, "run", "--product", file.Demo.ProductID, "--",
		"sh", "-c", `trap 'echo stopping; exit 9' TERM; echo started; while :; do sleep 0.05; done`)
	run.Env = append(os.Environ(), asBinary+"=1")
	printed := &lockedBuffer{}
	run.Stdout, run.Stderr = printed, printed
	require.NoError(t, run.Start())
	require.Eventually(t, func() bool { return strings.Contains(printed.String(), "started") }, time.Minute, 10*time.Millisecond)
	require.Contains(t, mustRun(t, "leases"), file.Demo.ProductID)
	require.NoError(t, run.Process.Signal(syscall.SIGTERM))
	err = run.Wait()
	var exit *exec.ExitError
	require.ErrorAs(t, err, &exit, printed.String())
	require.Equal(t, 9, exit.ExitCode(), "the program's own")
	require.Contains(t, printed.String(), "stopping")
	require.JSONEq(t, `[]`, mustRun(t, "leases", "-o", "json"), "the lease was returned")

	code, _, errs := runCommand(t, "run", "--product", "unknown", "--", "true")
	require.Equal(t, exitForbidden, code)
	require.Contains(t, errs, "product_not_found")
	code, _, _ = runCommand(t, "run", "--product", file.Demo.ProductID, "--", "/does/not/exist")
	require.Equal(t, exitNotFound, code)
}

// TestRunKeepsTheLicenseOfWhatRuns: a program has its license for as long as it runs, although its launcher
// has ended, or `run` was killed.
func TestRunKeepsTheLicenseOfWhatRuns(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("only Linux tells what a program leaves running")
	}
	dir := t.TempDir()
	dev, file := startCommand(t, filepath.Join(dir, "ready.json"), "dev", "--data-dir", filepath.Join(dir, "data"), "--http", "127.0.0.1:0", "--nodes", "1")
	defer dev.drain(t)
	t.Setenv("LICENSE_SERVER_URL", file.Demo.TenantURL)
	t.Setenv("LICENSE_API_KEY", file.Demo.APIKey)
	users := func() (names []string) {
		var leases []struct{ User string }
		require.NoError(t, json.Unmarshal([]byte(mustRun(t, "leases", "-o", "json")), &leases))
		for _, l := range leases {
			names = append(names, l.User)
		}
		return names
	}
	// Each program runs until its file is there.
	until := func(name string) string {
		return "while [ ! -e " + filepath.Join(dir, name) + " ]; do sleep 0.02; done"
	}
	end := func(name string) { require.NoError(t, os.WriteFile(filepath.Join(dir, name), nil, 0o600)) }

	code, _, errs := runCommand(t, "run", "--product", file.Demo.ProductID, "--user", "launched", "--", "sh", "-c", "("+until("launched")+") & echo launched; exit 3")
	require.Equal(t, 3, code, errs)
	require.Equal(t, []string{"launched"}, users())

	binary, err := os.Executable()
	require.NoError(t, err)
	killed := exec.CommandContext(t.Context(), binary, "run", "--product", file.Demo.ProductID, "--user", "killed", "--", "sh", "-c", until("killed"))
	require.NoError(t, killed.Start())
	require.Eventually(t, func() bool { return len(users()) == 2 }, time.Minute, 10*time.Millisecond)
	require.NoError(t, killed.Process.Kill())
	require.Error(t, killed.Wait())
	mustRun(t, "run", "--product", file.Demo.ProductID, "--user", "next", "--", "true") // it ends what crashed programs left
	require.Equal(t, []string{"launched", "killed"}, users())

	// Who ends the program means what it started, too.
	ended := exec.CommandContext(t.Context(), binary, "run", "--product", file.Demo.ProductID, "--user", "ended", "--", "sh", "-c", "("+until("never")+") & wait")
	require.NoError(t, ended.Start())
	require.Eventually(t, func() bool { return len(users()) == 3 }, time.Minute, 10*time.Millisecond)
	require.NoError(t, ended.Process.Signal(syscall.SIGTERM))
	require.Error(t, ended.Wait())
	require.Equal(t, []string{"launched", "killed"}, users())

	// A signal that doesn't ask it to end means the program alone.
	reloaded := exec.CommandContext(t.Context(), binary, "run", "--product", file.Demo.ProductID, "--user", "reloaded", "--", "sh", "-c",
		"trap 'exit 0' HUP; ("+until("launched")+") & touch "+filepath.Join(dir, "trapped")+"; while :; do sleep 0.02; done")
	require.NoError(t, reloaded.Start())
	require.Eventually(t, func() bool { _, err := os.Stat(filepath.Join(dir, "trapped")); return err == nil }, time.Minute, 10*time.Millisecond)
	require.NoError(t, reloaded.Process.Signal(syscall.SIGHUP))
	require.NoError(t, reloaded.Wait())
	require.Equal(t, []string{"launched", "killed", "reloaded"}, users())

	end("launched")
	end("killed")
	require.Eventually(t, func() bool { return len(users()) == 0 }, time.Minute, 10*time.Millisecond)

	code, _, errs = runCommand(t, "run", "--product", file.Demo.ProductID, "--return-at-exit", "--", "sh", "-c", "("+until("daemon")+") >/dev/null 2>&1 &")
	require.Equal(t, exitOK, code, errs)
	require.Empty(t, users())
	end("daemon")
}

// TestRunWaitsForASeat: without --wait a script can tell "no seat free" from a failure; with it,
// the program starts as soon as a seat comes free.
func TestRunWaitsForASeat(t *testing.T) {
	dir := t.TempDir()
	dev, file := startCommand(t, filepath.Join(dir, "ready.json"), "dev", "--data-dir", filepath.Join(dir, "data"), "--http", "127.0.0.1:0", "--nodes", "1")
	defer dev.drain(t)
	t.Setenv("LICENSE_SERVER_URL", file.Demo.TenantURL)
	t.Setenv("LICENSE_API_KEY", file.Demo.APIKey)
	var all struct {
		ID string `json:"lease_id"`
	}
	require.NoError(t, json.Unmarshal([]byte(mustRun(t, "checkout", "--product", file.Demo.ProductID, "--count", "20", "-o", "json")), &all))
	for _, args := range [][]string{{"checkout", "--product", file.Demo.ProductID}, {"run", "--product", file.Demo.ProductID, "--wait", "100ms", "--", "true"}} {
		code, _, errs := runCommand(t, args...)
		require.Equal(t, exitNoSeat, code, errs)
	}
	stdout, stderr := &lockedBuffer{}, &lockedBuffer{}
	ended := make(chan int, 1)
	go func() {
		ended <- execute(t.Context(), []string{"run", "--product", file.Demo.ProductID, "--wait", "1m", "--", "echo", "started"}, nil, stdout, stderr)
	}()
	require.Eventually(t, func() bool { return strings.Contains(stderr.String(), "waiting for one for up to 1m") }, 20*time.Second, 10*time.Millisecond)
	require.Empty(t, stdout.String())
	mustRun(t, "return", all.ID)
	require.Equal(t, exitOK, <-ended, stderr.String())
	require.Equal(t, "started\n", stdout.String())
}

// TestRunTellsWhyNoServerAnswers: for an unknown authority the error names the missing flag,
// and for a closed port it says that nothing is listening.
func TestRunTellsWhyNoServerAnswers(t *testing.T) {
	server := httptest.NewUnstartedServer(http.NotFoundHandler())
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.StartTLS()
	defer server.Close()
	gone := httptest.NewServer(http.NotFoundHandler())
	gone.Close()
	t.Setenv("LICENSE_API_KEY", "clsk_acme_x")
	for _, args := range [][]string{
		{"run", "--product", "p", "--timeout", "2s", "--", "true"}, {"checkout", "--product", "p", "--timeout", "2s"},
		{"return", "lease-1", "--timeout", "2s"}, {"leases", "--timeout", "2s"},
	} {
		t.Setenv("LICENSE_SERVER_URL", server.URL)
		want := exitNoServer
		if args[0] == "return" { // as if one of several can't be returned
			want = exitFailed
		}
		code, _, errs := runCommand(t, args...)
		require.Equal(t, want, code)
		require.Contains(t, errs, "--ca-file", args)
		t.Setenv("LICENSE_SERVER_URL", gone.URL)
		code, _, errs = runCommand(t, args...)
		require.Equal(t, want, code)
		require.Contains(t, errs, "connection refused: nothing listens at "+strings.TrimPrefix(gone.URL, "http://"), args)
		require.Equal(t, 1, strings.Count(errs, "connection refused"), errs)
		require.NotContains(t, errs, "/api/v1", "the URL is named once")
	}
}

// TestRunTellsOfHTTPS: http:// to an HTTPS port, of a node or a proxy, is reported at once.
func TestRunTellsOfHTTPS(t *testing.T) {
	sec, err := securityOf(newCerts(t), "n1")
	require.NoError(t, err)
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	node := api.New(api.Config{Domain: "localhost", Shard: shard.New(shard.Config{Domain: "localhost"})})
	served := make(chan error, 1)
	go func() { served <- node.Serve(secured(ln, sec.edge)) }()
	defer func() { require.NoError(t, node.Shutdown(context.Background())); require.NoError(t, <-served) }()
	proxy := httptest.NewUnstartedServer(http.NotFoundHandler())
	proxy.Config.ErrorLog = log.New(io.Discard, "", 0)
	proxy.StartTLS()
	defer proxy.Close()
	t.Setenv("LICENSE_API_KEY", "clsk_acme_x")
	for address, want := range map[string]string{
		ln.Addr().String():             "checkout of p: license server: this port speaks HTTPS",
		proxy.Listener.Addr().String(): "after 1 attempt: license server: Client sent an HTTP request to an HTTPS server.",
	} {
		t.Setenv("LICENSE_SERVER_URL", "http://"+address)
		code, _, errs := runCommand(t, "run", "--product", "p", "--", "true")
		require.Contains(t, []int{exitForbidden, exitNoServer}, code)
		require.Contains(t, errs, want)
	}
}

// TestRunTellsOfACrash: a program that a signal ends is returned as crashed, so that starting it again is
// no second use; one that somebody ends, or that fails, is not.
func TestRunTellsOfACrash(t *testing.T) {
	var returned atomic.Value
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		now := time.Now().UTC()
		if strings.HasSuffix(r.URL.Path, "/checkout") {
			w.WriteHeader(http.StatusCreated)
			_ = json.NewEncoder(w).Encode(map[string]any{
				"lease_id": "lease-1", "license_id": "l", "product_id": "p", "user": "u", "type": "commit", "count": 1,
				"issued_at": now, "expires_at": now.Add(5 * time.Minute), "heartbeat_seconds": 100,
			})
			return
		}
		body, _ := io.ReadAll(r.Body)
		returned.Store(string(body))
		_ = json.NewEncoder(w).Encode(map[string]any{"lease_id": "lease-1", "type": "commit", "returned_at": now, "reason": "returned"})
	}))
	defer server.Close()
	t.Setenv("LICENSE_SERVER_URL", server.URL)
	t.Setenv("LICENSE_API_KEY", "clsk_acme_x")
	for program, want := range map[string]struct {
		code    int
		crashed bool
	}{
		"kill -SEGV $$": {139, true}, "kill -9 $$": {137, true}, "exit 139": {139, true}, // as a shell says of its program
		"kill -TERM $$": {143, false}, "exit 1": {1, false}, "true": {0, false},
	} {
		code, _, errs := runCommand(t, "run", "--product", "p", "--", "sh", "-c", program)
		require.Equal(t, want.code, code, errs)
		require.Equal(t, want.crashed, strings.Contains(returned.Load().(string), `"crashed":true`), program)
	}
}

// TestRunRegainsItsSeat: if the lease expires while the program runs, as after the machine's sleep, the
// program goes on with a new one. One that an administrator has released is not replaced.
func TestRunRegainsItsSeat(t *testing.T) {
	for ended, want := range map[string]string{"lease_expired": "lease-2", "lease_released": ""} {
		var mu sync.Mutex
		var leases int
		var returned string
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			mu.Lock()
			defer mu.Unlock()
			now := time.Now().UTC()
			var sent struct {
				ID string `json:"lease_id"`
			}
			_ = json.NewDecoder(r.Body).Decode(&sent)
			switch {
			case strings.HasSuffix(r.URL.Path, "/checkout"):
				leases++
				w.WriteHeader(http.StatusCreated)
				_ = json.NewEncoder(w).Encode(map[string]any{
					"lease_id": fmt.Sprintf("lease-%d", leases), "license_id": "l", "product_id": "p", "user": "u", "type": "commit", "count": 1,
					"issued_at": now, "expires_at": now.Add(3 * time.Second), "heartbeat_seconds": 0.2,
				})
			case strings.HasSuffix(r.URL.Path, "/heartbeat") && sent.ID == "lease-1":
				w.WriteHeader(http.StatusGone)
				_, _ = fmt.Fprintf(w, `{"code":%q,"status":410}`, ended)
			case strings.HasSuffix(r.URL.Path, "/heartbeat"):
				_ = json.NewEncoder(w).Encode(map[string]any{"lease_id": sent.ID, "expires_at": now.Add(3 * time.Second)})
			default:
				returned = sent.ID
				_ = json.NewEncoder(w).Encode(map[string]any{"lease_id": sent.ID, "type": "commit", "returned_at": now, "reason": "returned"})
			}
		}))
		t.Setenv("LICENSE_SERVER_URL", server.URL)
		t.Setenv("LICENSE_API_KEY", "clsk_acme_x")
		stdin, program := io.Pipe()
		stdout, stderr := &lockedBuffer{}, &lockedBuffer{}
		exited := make(chan int, 1)
		go func() {
			exited <- execute(t.Context(), []string{"run", "--product", "p", "--", "cat"}, stdin, stdout, stderr)
		}()
		told := "the program goes on with lease-2"
		if want == "" {
			told = "lease-1 is lost"
		}
		require.Eventually(t, func() bool { return strings.Contains(stderr.String(), told) }, time.Minute, 10*time.Millisecond)
		require.NoError(t, program.Close())
		require.Equal(t, exitOK, <-exited, stderr.String())
		server.Close()
		require.Equal(t, want, returned, stderr.String())
	}
}

// TestRunTellsOfAReturnThatWaits: if the server is gone when the program ends, the user is
// told.
func TestRunTellsOfAReturnThatWaits(t *testing.T) {
	stdout, stderr := &lockedBuffer{}, &lockedBuffer{}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		now := time.Now().UTC()
		switch {
		case strings.HasSuffix(r.URL.Path, "/checkout"):
			w.WriteHeader(http.StatusCreated)
			_ = json.NewEncoder(w).Encode(map[string]any{
				"lease_id": "lease-1", "license_id": "l", "product_id": "p", "user": "u", "type": "commit", "count": 1,
				"issued_at": now, "expires_at": now.Add(5 * time.Minute), "heartbeat_seconds": 100,
			})
		case !strings.Contains(stderr.String(), "lease-1 can't be returned yet"):
			w.WriteHeader(http.StatusServiceUnavailable)
			_, _ = io.WriteString(w, `{"code":"no_leader","status":503,"retryable":true}`)
		default:
			_ = json.NewEncoder(w).Encode(map[string]any{"lease_id": "lease-1", "type": "commit", "returned_at": now, "reason": "returned"})
		}
	}))
	defer server.Close()
	t.Setenv("LICENSE_SERVER_URL", server.URL)
	t.Setenv("LICENSE_API_KEY", "clsk_acme_x")
	code := execute(t.Context(), []string{"run", "--product", "p", "--", "true"}, nil, stdout, stderr)
	require.Equal(t, exitOK, code, stderr.String())
	require.Contains(t, stderr.String(), "lease-1 is returned")
}
