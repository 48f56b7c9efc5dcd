//go:build clients

package client

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"os"
	"os/signal"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v3"

	licenseclient "github.com/cloudlicenses/cloudlicenses/clients/go"
)

// drivers are the programs that the scenarios run, under clients/.
var drivers = map[string]string{
	"go":           "go/build/driver",
	"python":       "python/build/driver",
	"python-async": "python/build/driver-async",
	"cpp":          "cpp/build/driver",
	"cpp-oldest":   "cpp/build/driver-oldest",
	"rust":         "rust/build/driver",
	"rust-async":   "rust/build/driver-async",
	"typescript":   "typescript/build/driver",
	"java":         "java/build/driver",
	"dotnet":       "dotnet/build/driver",
	"run":          "go/build/driver", // see runs
	"agent":        "go/build/driver", // behind a machine's agent

	"windows-go":         "go/build/driver-windows",
	"windows-python":     "python/build/driver-windows",
	"windows-cpp":        "cpp/build/driver-windows",
	"windows-rust":       "rust/build/driver-windows",
	"windows-typescript": "typescript/build/driver-windows",
	"windows-java":       "java/build/driver-windows",
}

// scenario is an entry of a file in clients/conformance.
type scenario struct {
	// Commit and Overage are the seats of the product "cad".
	Commit, Overage int
	// Licenses makes so many products instead, from "cad-0000" on, each with these seats.
	Licenses int
	// BorrowDays is how long seats may be borrowed.
	BorrowDays int `json:"borrow_days"`
	// Weights, Attributes and Versions are those of the license of "cad".
	Weights    []object
	Attributes object
	Versions   string
	// TTLMillis and HeartbeatMillis replace those of every lease.
	TTLMillis       int `json:"ttl_ms"`
	HeartbeatMillis int `json:"heartbeat_ms"`
	// TLS makes the proxies speak it, and ask for a client certificate.
	TLS bool
	// HTTP2 makes them offer that too, as a node does.
	HTTP2 bool
	// Named gives the tenant a name whose addresses the steps choose.
	Named bool
	// Direct gives the scenario a cluster of its own, without proxies.
	Direct bool
	// Company gives the tenant a name that only a company's proxy knows, and with TLS a certificate of that proxy's CA.
	Company bool
	// Agent is "relay", "site", or "both" in a row.
	Agent string
	// Windows says that it is for the drivers under Wine alone.
	Windows bool
	// Packed lets batches in MessagePack through the proxies. Only the Go client sends them.
	Packed bool
	// Only names the one driver that plays it.
	Only string
	// Case is the row of docs/reference/lease-life.md that it shows.
	Case   string
	Except exceptions
	Steps  []object
}

// TestConformance plays every scenario with every client.
func TestConformance(t *testing.T) {
	scenarios := readScenarios(t)
	requireAllCases(t, scenarios)
	if signal.Ignored(os.Interrupt) { // as in a script's background job, and the drivers would inherit that
		signal.Notify(make(chan os.Signal, 1), os.Interrupt)
	}
	// The proxies make the faults: a busy machine must not add elections to them.
	shared := startServers(t, func(int) []string { return []string{"--insecure", "--election-timeout", "2s"} })
	vendorKey := shared.vendorKey()
	var certs string
	fitForWine(t, func() ([]byte, error) {
		certs = t.TempDir()
		run(t, nil, "cert", "create-ca", "--cert-dir", certs)
		ca, err := tls.LoadX509KeyPair(filepath.Join(certs, "ca.crt"), filepath.Join(certs, "ca.key"))
		if err != nil {
			return nil, err
		}
		return ca.Leaf.Raw, nil
	})
	run(t, nil, "cert", "create-client", "--cert-dir", certs, "--name", "ws-042")
	for _, language := range slices.Sorted(maps.Keys(drivers)) {
		t.Run(language, func(t *testing.T) {
			program := driverOf(t, language)
			if !underWine(language) && language != "run" && language != "agent" { // those two have Go's
				t.Run("a node is past its room", func(t *testing.T) { pastTheRoom(t, program) })
			}
			for name, s := range scenariosOf(t, language, scenarios) {
				t.Run(name, func(t *testing.T) {
					t.Parallel()
					p := newPlay(t, s, shared, program, certs)
					if underWine(language) {
						p.moveToWindows()
					}
					p.driver, p.vendorKey = language, vendorKey
					p.sell(s)
					if s.Agent != "" {
						p.startAgent(s.Agent)
					}
					p.steps(s.Steps)
				})
			}
		})
	}
}

func driverOf(t *testing.T, language string) string {
	program, err := filepath.Abs("../../clients/" + drivers[language])
	if err == nil {
		_, err = os.Stat(program)
	}
	if err != nil {
		t.Fatalf("%v: `make driver` or `make driver-windows` in the client's folder builds it", err)
	}
	return program
}

func readYAML(t *testing.T, file string) object {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	var parsed map[string]any
	if err := yaml.Unmarshal(text, &parsed); err != nil {
		t.Fatalf("%s: %v", file, err)
	}
	return parsed
}

// convert fills a struct from parsed YAML, whose every member it must have.
func convert(t *testing.T, from, to any) {
	t.Helper()
	decoder := json.NewDecoder(bytes.NewReader(jsonOf(from)))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(to); err != nil {
		t.Fatalf("%s: %v", jsonOf(from), err)
	}
}

func readScenarios(t *testing.T) (all map[string]*scenario) {
	files, _ := filepath.Glob("../../clients/conformance/*.yaml")
	for _, file := range files {
		convert(t, readYAML(t, file), &all)
	}
	if len(all) == 0 {
		t.Fatal("no scenarios")
	}
	return all
}

// play is one scenario with one client.
type play struct {
	t       *testing.T
	driver  string
	program string
	cluster *servers
	living  int // the node that the runner itself asks
	proxies *proxies
	apps    map[string]*driver
	calls   map[string]*calls
	values  map[string]string // what $names stand for
	company *company
	name    *name    // nil: the applications have this machine's hosts file
	windows *windows // nil: the applications run on Linux

	vendorKey string
}

const companyDomain = "licenses.test"

var tenants atomic.Int64

func newPlay(t *testing.T, s *scenario, shared *servers, program, certs string) *play {
	cluster := *shared
	if cluster.t = t; s.Direct {
		cluster = *startServers(t, func(int) []string { return []string{"--insecure"} })
	}
	tenant := fmt.Sprintf("tenant-%d", tenants.Add(1))
	host, scheme := tenant+".localhost", "http"
	p := &play{
		t: t, program: program, cluster: &cluster, apps: map[string]*driver{}, calls: map[string]*calls{},
		proxies: &proxies{t: t, upstream: cluster.address(0, 0), scenario: s, agents: map[string]string{}},
		values: map[string]string{
			"tenant": tenant, "host": host, "key": cluster.tenantFor(tenant, s), "lease_dir": t.TempDir(),
			"public_key": publicKeyNamed("k1"), "root": publicKeyNamed("root"), "machine": machineHeader(machineID()), "vendor": "operator",
			"cache_dir": t.TempDir(), "config_dir": t.TempDir(), "state_dir": t.TempDir(), "closed.port": strconv.Itoa(freePorts(t, 1)),
			"login": licenseclient.LoginName(), "machine_id": machineID(), "version": licenseclient.Version,
			"ca_file": filepath.Join(certs, "ca.crt"), "client_cert": filepath.Join(certs, "ws-042.crt"), "client_key": filepath.Join(certs, "ws-042.key"),
		},
	}
	p.values["next_key"] = p.values["key"] + "2"
	_, _, keys := p.request(0, http.MethodGet, host, "", "/.well-known/jwks.json", nil)
	p.values["cluster_root"], _ = keys["root_key"].(string)
	public := host
	if s.Company || s.Named {
		public = tenant + "." + companyDomain
	}
	if s.Company {
		certs = companyCA(t)
		p.values["company.ca"] = filepath.Join(certs, "ca.crt")
	}
	var secure, stranger *tls.Config
	if s.TLS {
		scheme, secure, stranger = "https", serverTLS(t, certs, public), serverTLS(t, certs, "stranger.localhost")
	}
	for name, config := range map[string]*tls.Config{"front": secure, "other": secure, "stranger": stranger} {
		p.values[name+".port"] = p.proxies.listen(name, config)
	}
	for i := range nodes {
		_, p.values[fmt.Sprintf("n%d.port", i+1)], _ = strings.Cut(cluster.address(i, 0), ":")
	}
	for _, name := range []string{"front", "other", "stranger", "closed", "n1", "n2", "n3"} {
		p.values[name] = scheme + "://" + public + ":" + p.values[name+".port"]
		p.values[name+".address"] = scheme + "://127.0.0.1:" + p.values[name+".port"]
	}
	if s.Company {
		p.company, p.values["company"] = startCompany(t, "127.0.0.1:"+p.values["front.port"])
		p.values["company.name"] = strings.Replace(p.values["company"], "127.0.0.1", "proxy."+companyDomain, 1)
	}
	return p
}

// serverTLS makes a certificate for a host name alone, not for its address.
func serverTLS(t *testing.T, certs, host string) *tls.Config {
	ca, err := tls.LoadX509KeyPair(filepath.Join(certs, "ca.crt"), filepath.Join(certs, "ca.key"))
	if err != nil {
		t.Fatal(err)
	}
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	der := fitForWine(t, func() ([]byte, error) {
		return x509.CreateCertificate(rand.Reader, &x509.Certificate{
			Subject: pkix.Name{CommonName: host}, DNSNames: []string{host}, NotBefore: ca.Leaf.NotBefore, NotAfter: time.Now().Add(time.Hour),
			KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
		}, ca.Leaf, key.Public(), ca.PrivateKey)
	})
	return &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: key}}, ClientAuth: tls.RequestClientCert}
}

// exceptions are the drivers that leave a scenario or a step out, each with the reason.
type exceptions map[string]string

// cover takes "windows" for all drivers under Wine, and "rust" for "rust-async" too. "rust-blocking" is "rust" alone.
func (e exceptions) cover(driver string) bool {
	family, _, _ := strings.Cut(driver, "-")
	return e[driver] != "" || e[family] != "" || e[driver+"-blocking"] != ""
}

// requireAllCases checks that the scenarios show exactly the rows of the table of a lease's life.
func requireAllCases(t *testing.T, scenarios map[string]*scenario) {
	page, err := os.ReadFile("../../docs/reference/lease-life.md")
	require.NoError(t, err)
	rows, shown := map[string]bool{"": true}, map[string]bool{}
	for _, row := range regexp.MustCompile(`(?m)^\| ([^|]+) \|(?:[^|\n]+\|){3}$`).FindAllSubmatch(page, -1)[1:] {
		rows[string(row[1])] = true
	}
	for _, s := range scenarios {
		shown[s.Case] = true
	}
	require.Equal(t, rows, shown)
}
