package server

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/clitest"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/notify"
	"github.com/cloudlicenses/cloudlicenses/internal/node"
	"github.com/cloudlicenses/cloudlicenses/internal/security/dnstxt"
	"github.com/cloudlicenses/cloudlicenses/internal/security/pki"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/freeport"
)

// TestDev starts the cluster of plain `dev`, uses it as a newcomer
// would, and starts it again on the same folder.
func TestDev(t *testing.T) {
	dir := t.TempDir()
	ready, data := filepath.Join(dir, "ready.json"), filepath.Join(dir, "data")
	args := []string{"dev", "--data-dir", data, "--http", "127.0.0.1:0"}
	dev, file := clitest.StartCommand(t, ready, args...)

	require.Equal(t, "localhost", file.Domain)
	require.Len(t, file.Nodes, 3)
	require.Equal(t, "n1", file.Nodes[0].ID)
	require.Equal(t, "vector-de", file.Demo.VendorID)
	require.Equal(t, "mercedes", file.Demo.TenantID)
	require.Equal(t, "davinci-configurator-se", file.Demo.ProductID)
	require.True(t, strings.HasPrefix(file.Demo.TenantURL, "http://mercedes.localhost:"), file.Demo.TenantURL)
	require.Contains(t, dev.Stdout.String(), "\ncurl -sS "+file.Demo.TenantURL+"/api/v1/licenses/checkout -H 'Authorization: Bearer "+file.Demo.APIKey+
		`' -d '{"product_id":"davinci-configurator-se","user":"user'$(sh -c 'echo $$')'@mercedes.com"}'`+"\n")
	for _, n := range []string{"", "n1", "n2", "n3"} {
		token, err := os.ReadFile(filepath.Join(data, n, "admin.token"))
		require.NoError(t, err)
		require.Equal(t, file.AdminToken, strings.TrimSpace(string(token)), n)
	}
	clitest.RequireMode(t, 0o600, ready, filepath.Join(data, "demo.json"), filepath.Join(data, "admin.token"), filepath.Join(data, "dev.log"))
	require.Regexp(t, `^\S{20} \S{20}$`, file.Demo.AdminPassword+" "+file.Demo.VendorPassword)
	require.NotEqual(t, file.Demo.AdminPassword, file.Demo.VendorPassword)

	t.Setenv("LICENSE_SERVER_URL", file.Demo.TenantURL)
	t.Setenv("LICENSE_API_KEY", file.Demo.APIKey)
	require.JSONEq(t, `[]`, clitest.MustRun(t, "leases", "-o", "json"), "nothing is checked out at the start")
	reply := pasteCurl(t, file)
	require.Equal(t, "commit", reply["type"])
	code, out, errs := clitest.RunCommand(t, "run", "--product", file.Demo.ProductID, "--", "sh", "-c", "echo $CLOUDLICENSES_LEASE_ID; exit 7")
	require.Equal(t, 7, code, errs)
	require.Regexp(t, `^lease-\d+\n$`, out)
	var more [2]struct {
		ID string `json:"lease_id"`
	}
	for i := range more {
		require.NoError(t, json.Unmarshal([]byte(clitest.MustRun(t, "checkout", "--product", file.Demo.ProductID, "-o", "json")), &more[i]))
	}
	code, returned, errs := clitest.RunCommand(t, "return", more[0].ID, "lease-999999", more[1].ID)
	require.Equal(t, cmdutil.ExitFailed, code)
	require.Contains(t, errs, "return of lease-999999: ")
	require.Equal(t, 1, strings.Count(errs, "return of "), errs)
	require.Contains(t, returned, more[0].ID)
	require.Contains(t, returned, more[1].ID)
	require.Contains(t, clitest.MustRun(t, "return", strings.TrimSpace(out), "-o", "json"), `"lease_id": "`+strings.TrimSpace(out)+`"`)
	require.Contains(t, clitest.MustRun(t, "leases"), reply["lease_id"])
	require.NotContains(t, clitest.MustRun(t, "leases"), strings.TrimSpace(out)+" ")

	me := asVendor(t, file, file.Nodes[1], http.MethodGet, "/api/v1/me")
	require.Equal(t, file.Demo.VendorID, me["vendor_id"])
	require.Contains(t, dev.Stdout.String(), file.Demo.VendorAPIKey)
	require.Contains(t, dev.Stdout.String(), file.Demo.VendorEmail+", password "+file.Demo.VendorPassword)
	logInAsVendor(t, file)
	for _, told := range []string{
		"a cluster of 3 nodes is up after ", "  n3  " + file.Nodes[2].HTTP + "  admin " + file.Nodes[2].Admin + "\n", "  customer     " + file.Demo.TenantURL, "  vendors      " + file.Demo.VendorURL,
		"  sign-up      http://", "  operators    " + file.Nodes[0].Admin, "  admin token  " + file.AdminToken, "  mails        " + file.MailDir, "  DNS          " + file.DNSAddr,
		"/v1/dev/dns -H ", "is stored beside it (" + filepath.Join(data, pki.KEKFile) + ")", file.Demo.AdminEmail + ", password " + file.Demo.AdminPassword,
		"LICENSE_API_KEY=" + file.Demo.APIKey + "\n", " run --product " + file.Demo.ProductID, "--admin-token-file " + filepath.Join(data, "admin.token"), "Ctrl-C stops it",
		"s, in " + data + " (log: " + filepath.Join(data, "dev.log") + ")", "  tenant       " + file.Demo.TenantURL + "\n  API key      " + file.Demo.APIKey + "\n  license      lic-vector-mercedes-",
		"  vendor       vector-de at " + file.Demo.VendorURL, "export LICENSE_SERVER_URL=" + file.Demo.TenantURL, "cluster status --admin " + file.Nodes[0].Admin,
		"PUT " + file.Nodes[0].Admin + "/v1/dev/dns -H 'Authorization: Bearer " + file.AdminToken + "'",
	} {
		require.Contains(t, dev.Stdout.String(), told)
	}

	t.Setenv(cmdutil.AdminTokenEnv, file.AdminToken)
	t.Setenv(cmdutil.AdminURLEnv, file.Nodes[2].Admin)
	require.Regexp(t, `(?m)^mercedes +CUST-00001 .* active `, clitest.MustRun(t, "tenant", "list"))
	require.Regexp(t, `(?m)^vector-de `, clitest.MustRun(t, "vendor", "list"))
	require.Regexp(t, `(?m)^3 +license +n\d `, clitest.MustRun(t, "cluster", "status"))
	code, _, errs = clitest.RunCommand(t, "cluster", "remove", "n3")
	require.Equal(t, cmdutil.ExitFailed, code)
	require.Contains(t, errs, "all nodes of 'cloudlicenses dev' are one process")
	require.Regexp(t, `(?m)^The cluster uses format \d+, the newest that its nodes know\.$`, clitest.MustRun(t, "cluster", "upgrade", "--finish"))

	code, _, errs = clitest.RunCommand(t, "checkout", "--product", file.Demo.ProductID, "--app-version", "zzz")
	require.Equal(t, cmdutil.ExitForbidden, code)
	require.Regexp(t, `^cloudlicenses: checkout of \S+: --app-version zzz: [^;]+ \(invalid_field\)\n$`, errs)
	apex := strings.Replace(file.Demo.TenantURL, "mercedes.", "", 1)
	t.Setenv("LICENSE_SERVER_URL", apex)
	_, _, errs = clitest.RunCommand(t, "leases")
	require.Contains(t, errs, "LICENSE_SERVER_URL is "+apex+": use "+strings.Replace(apex, "://", "://<tenant>.", 1))
	t.Setenv("LICENSE_SERVER_URL", file.Nodes[0].HTTP)
	_, _, errs = clitest.RunCommand(t, "leases")
	require.Contains(t, errs, "use "+strings.Replace(apex, "://", "://{tenant}.", 1))
	t.Setenv("LICENSE_SERVER_URL", strings.Replace(file.Demo.TenantURL, "http:", "https:", 1))
	_, _, errs = clitest.RunCommand(t, "leases")
	require.Contains(t, errs, "use "+file.Demo.TenantURL)
	for _, url := range []string{file.Nodes[2].HTTP, file.Nodes[2].HTTP + "/openapi.yaml", file.Demo.TenantURL, file.Nodes[2].Admin} {
		opens(t, url)
	}

	code, _, errs = clitest.RunCommand(t, "dev", "--data-dir", data, "--http", "127.0.0.1:0", "--ready-file", ready)
	require.Equal(t, cmdutil.ExitFailed, code)
	require.Contains(t, errs, "a node runs on the data folder "+filepath.Join(data, "n1")+" already")
	require.FileExists(t, ready, "it is that of the cluster that runs")
	code, _, errs = clitest.RunCommand(t, "dev", "--data-dir", data, "--http", "127.0.0.1:0", "--nodes", "5")
	require.Equal(t, cmdutil.ExitFailed, code)
	require.Contains(t, errs, "--nodes 3")
	code, _, errs = clitest.RunCommand(t, "dev", "--data-dir", filepath.Join(dir, "other"), "--http", strings.TrimPrefix(file.Nodes[0].HTTP, "http://"))
	require.Equal(t, cmdutil.ExitFailed, code)
	require.Contains(t, errs, "is in use: --http")
	require.NotContains(t, dev.Stdout.String(), "draining")
	dev.Drain(t)
	require.Regexp(t, `(?s)draining\n.*stopped`, dev.Stdout.String())
	require.NoFileExists(t, ready)

	logged := clitest.ReadText(t, filepath.Join(data, "dev.log"))
	require.Contains(t, logged, `"node":"n3"`)
	dev, again := clitest.StartCommand(t, ready, args...)
	require.Equal(t, file.Demo.APIKey, again.Demo.APIKey, "a key in somebody's shell outlives a restart")
	require.Equal(t, file.Demo.VendorAPIKey, again.Demo.VendorAPIKey)
	require.Equal(t, me, asVendor(t, again, again.Nodes[2], http.MethodGet, "/api/v1/me"))
	require.Equal(t, file.Demo.LicenseID, again.Demo.LicenseID)
	require.Equal(t, file.AdminToken, again.AdminToken)
	require.Equal(t, []string{file.Demo.AdminPassword, file.Demo.VendorPassword}, []string{again.Demo.AdminPassword, again.Demo.VendorPassword})
	require.True(t, strings.HasPrefix(clitest.ReadText(t, filepath.Join(data, "dev.log")), logged), "the log goes on")
	t.Setenv("LICENSE_SERVER_URL", again.Demo.TenantURL)
	require.Contains(t, clitest.MustRun(t, "leases"), reply["lease_id"], "leases outlive a restart")
	dev.Drain(t)
}

// TestDevWiring: the nodes' public ports follow each other, and then their admin ports.
func TestDevWiring(t *testing.T) {
	port, err := freeport.Ports(8)
	require.NoError(t, err)
	d := &devCluster{
		cfg: &devConfig{dataDir: "d", http: freeport.Loopback(port), nodes: 4, clockOffset: time.Hour, traces: node.TraceConfig{TraceLimit: 7}},
		kek: []byte("key"), mail: &notify.Folder{}, log: slog.New(slog.DiscardHandler), tail: &node.LogTail{},
	}
	d.dns, err = dnstxt.Listen("127.0.0.1:0")
	require.NoError(t, err)
	defer d.dns.Close()
	var w node.Config
	require.NoError(t, d.wire(&w, 1))
	defer w.CloseListeners()
	require.WithinDuration(t, time.Now().Add(time.Hour), w.Now(), time.Minute)
	w.Now = nil // functions can't be compared
	require.Equal(t, node.Config{
		ID: "n2", Version: cmdutil.Version + "+unknown", DataDir: filepath.Join("d", "n2"), Edge: w.Edge, Admin: w.Admin, EdgeURL: "http://" + freeport.Loopback(port+1), AdminURL: "http://" + freeport.Loopback(port+5),
		RaftAddr: "127.0.0.1:0", GossipAddr: "127.0.0.1:0", BootstrapExpect: 4, Groups: 3, Replicas: 3, Region: "eu-central", Domain: "localhost",
		KEKs: [][]byte{d.kek}, Resolver: d.dns.Addr(), DNS: d.dns, Mailer: d.mail, MailFrom: notify.Address{Name: "cloudlicenses", Email: "no-reply@localhost"},
		Webhooks: privateWebhooks(), Logger: d.log, Log: d.tail, Traces: d.cfg.traces,
		Tuning: cluster.Tuning{ElectionTimeout: 2 * time.Second}, MinFreeDisk: 256 << 20,
	}, w)
	require.True(t, filepath.IsAbs(d.mailDir()))
}

func TestDevNamesDamagedFiles(t *testing.T) {
	dir := t.TempDir()
	clitest.WriteText(t, filepath.Join(dir, "dev.json"), "{")
	require.Regexp(t, "^1 .* is damaged: .*dev.json: .*remove it to start over", clitest.Said(t, "dev --http 127.0.0.1:0 --data-dir "+dir))
	clitest.WriteText(t, filepath.Join(dir, "demo.json"), "{")
	_, err := makeDemo(t.Context(), nil, dir)
	require.ErrorContains(t, err, "remove the file for a new key")
	require.ErrorContains(t, cmdutil.RemoveReadyFile(dir), "--ready-file: ")
}

// opens demands that a URL that dev prints answers a browser with something.
func opens(t *testing.T, url string) {
	t.Helper()
	transport, err := cmdutil.NewHTTPTransport("")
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

// pasteCurl sends the checkout that dev prints, with the body that a shell makes of it.
func pasteCurl(t *testing.T, file cmdutil.ReadyFile) map[string]any {
	t.Helper()
	body, err := exec.CommandContext(t.Context(), "sh", "-c", `curl() { printf %s "$6"; }; `+curlLine(file.Demo)).Output()
	require.NoError(t, err)
	return postAsApplication(t, file, "checkout", body, http.StatusCreated)
}

// postAsApplication sends an operation to dev's last node, with the tenant as Host.
func postAsApplication(t *testing.T, file cmdutil.ReadyFile, operation string, body []byte, status int) map[string]any {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), http.MethodPost, file.Nodes[2].HTTP+"/api/v1/licenses/"+operation, bytes.NewReader(body))
	require.NoError(t, err)
	req.Host = strings.TrimPrefix(file.Demo.TenantURL, "http://")
	req.Header.Set("Authorization", "Bearer "+file.Demo.APIKey)
	resp, err := http.DefaultClient.Do(req)
	require.NoError(t, err)
	defer func() { _ = resp.Body.Close() }()
	data, err := io.ReadAll(resp.Body)
	require.NoError(t, err)
	require.Equal(t, status, resp.StatusCode, string(data))
	var reply map[string]any
	require.NoError(t, json.Unmarshal(data, &reply))
	return reply
}

// asVendor asks a node's vendors' host with the demo's vendor key.
func asVendor(t *testing.T, file cmdutil.ReadyFile, node cmdutil.ReadyNode, method, path string) map[string]any {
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
func logInAsVendor(t *testing.T, file cmdutil.ReadyFile) {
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
		code, _, errs := clitest.RunCommand(t, args...)
		require.Equal(t, cmdutil.ExitFailed, code)
		require.Contains(t, errs, "is in use: "+flag)
		require.NoDirExists(t, data, "nothing was made")
	}
}
