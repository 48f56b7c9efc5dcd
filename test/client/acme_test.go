package client

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cloudlicenses/cloudlicenses/internal/testing/acmetest"
)

// acmeCluster is a secured cluster of three processes that get their certificates from an ACME server.
// Their public ports have one number, at 127.0.0.1 to 127.0.0.3.
type acmeCluster struct {
	*servers
	dns     *acmetest.DNS
	acme    *acmetest.Server
	port    int
	ca      string         // file of the cluster's own CA
	private *x509.CertPool // the same
}

// With DNS-01, they have a wildcard.
func startACME(t *testing.T, dns01 bool) *acmeCluster {
	t.Helper()
	if runtime.GOOS != "linux" {
		t.Skip("only Linux has 127.0.0.2")
	}
	c := &acmeCluster{port: freePorts(t, 1), dns: acmetest.NewDNS(t, "example.test", "127.0.0.2"), private: x509.NewCertPool()}
	c.acme = acmetest.New(t, c.dns, c.port, 24*time.Hour)
	certs := t.TempDir()
	run(t, nil, "cert", "create-ca", "--cert-dir", certs)
	for i := range nodes {
		run(t, nil, "cert", "create-node", "--cert-dir", certs, "--node-id", fmt.Sprintf("n%d", i+1), "--host", "127.0.0.1", "--domain", "example.test")
	}
	c.ca = filepath.Join(certs, "ca.crt")
	authority, err := os.ReadFile(c.ca)
	if err != nil || !c.private.AppendCertsFromPEM(authority) {
		t.Fatal("no CA", err)
	}
	var flags []string
	if dns01 {
		key := filepath.Join(certs, "tsig.key")
		if err := os.WriteFile(key, []byte(acmetest.TSIGKey), 0o600); err != nil {
			t.Fatal(err)
		}
		flags = []string{"--acme-dns-server", c.dns.Addr, "--acme-dns-key-file", key, "--acme-dns-wait", "0s"}
	}
	c.servers = startServers(t, func(i int) []string {
		return append([]string{
			"--cert-dir", filepath.Join(certs, fmt.Sprintf("n%d", i+1)), "--kek-file", filepath.Join(certs, "kek.key"),
			"--http", c.public(i), "--domain", "example.test", "--dns-resolver", c.dns.Addr, "--log-level", "debug",
			"--acme-accept-terms", "--acme-email", "ops@example.test", "--acme-url", c.acme.URL, "--acme-ca-file", c.acme.CAFile,
		}, flags...)
	})
	return c
}

func (c *acmeCluster) public(i int) string { return fmt.Sprintf("127.0.0.%d:%d", i+1, c.port) }

// shows returns the serial number of the certificate with which node i serves a host, and whether the
// ACME server issued it. Clients are asked for a certificate of their own, as ever.
func (c *acmeCluster) shows(i int, host string) (serial string, issued bool) {
	c.t.Helper()
	asked := false
	conn, err := tls.Dial("tcp", c.public(i), &tls.Config{
		ServerName: host, InsecureSkipVerify: true,
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			asked = true
			return new(tls.Certificate), nil
		},
	})
	if err != nil {
		c.t.Fatal(err)
	}
	defer conn.Close()
	if !asked {
		c.t.Errorf("%s does not ask for a client's certificate", host)
	}
	chain := conn.ConnectionState().PeerCertificates
	between := x509.NewCertPool()
	for _, cert := range chain[1:] {
		between.AddCert(cert)
	}
	_, err = chain[0].Verify(x509.VerifyOptions{Roots: c.acme.Roots, Intermediates: between, DNSName: host})
	return chain[0].SerialNumber.String(), err == nil
}

// ask sends a request to node i, or to its admin address if there is no host.
func (c *acmeCluster) ask(i int, method, host, path, token, body string) (status int, protocol, reply string) {
	c.t.Helper()
	base, roots := c.ready[i].Nodes[0].Admin, c.private
	if host != "" {
		base, roots = "https://"+host, c.acme.Roots
	}
	client := http.Client{Timeout: 20 * time.Second, Transport: &http.Transport{
		TLSClientConfig: &tls.Config{RootCAs: roots}, ForceAttemptHTTP2: true, DisableKeepAlives: true,
		DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
			if host != "" {
				address = c.public(i)
			}
			return new(net.Dialer).DialContext(ctx, network, address)
		},
	}}
	r, err := http.NewRequestWithContext(c.t.Context(), method, base+path, strings.NewReader(body))
	if err != nil {
		c.t.Fatal(err)
	}
	r.Header.Set("Authorization", "Bearer "+token)
	answer, err := client.Do(r)
	if err != nil {
		c.t.Fatal(err)
	}
	defer answer.Body.Close()
	raw, err := io.ReadAll(answer.Body)
	if err != nil {
		c.t.Fatal(err)
	}
	return answer.StatusCode, answer.Proto, string(raw)
}

// orders demands the names that were ordered so far.
func (c *acmeCluster) orders(names ...string) {
	c.t.Helper()
	if got := c.acme.Ordered(); !slices.Equal(got, names) {
		c.t.Errorf("ordered %q, want %q", got, names)
	}
}

// TestACMEForHosts: the first visit of a host orders its certificate by TLS-ALPN-01, which another node
// answers, and all nodes serve it. Only hosts that exist are ordered: a white-label host counts once it
// is verified.
func TestACMEForHosts(t *testing.T) {
	c := startACME(t, false)
	const vendors, own = "vendors.example.test", "licenses.vector.test"
	for _, stranger := range []string{"nobody.example.test", own, "a.b.example.test", "other.test"} {
		if _, issued := c.shows(0, stranger); issued {
			t.Errorf("%s has a certificate", stranger)
		}
	}
	c.orders()
	first, issued := c.shows(0, vendors)
	if !issued {
		t.Fatal("the vendors' host has no certificate")
	}
	for i := range nodes {
		if serial, _ := c.shows(i, vendors); serial != first {
			t.Errorf("node %d serves another certificate", i+1)
		}
	}
	c.orders(vendors)

	_, _, reply := c.ask(0, "POST", "", "/v1/vendors", c.ready[0].AdminToken, `{"id":"vector-de","name":"Vector","with_key":true}`)
	var vendor struct {
		APIKey string `json:"api_key"`
	}
	if err := json.Unmarshal([]byte(reply), &vendor); err != nil || vendor.APIKey == "" {
		t.Fatal(err, reply)
	}
	status, protocol, reply := c.ask(1, "PATCH", vendors, "/api/v1/settings", vendor.APIKey, `{"white_label":{"host":"`+own+`"}}`)
	var settings struct {
		WhiteLabel struct {
			Record struct{ Name, Value string } `json:"dns_record"`
		} `json:"white_label"`
	}
	if err := json.Unmarshal([]byte(reply), &settings); err != nil || status != 200 || protocol != "HTTP/2.0" {
		t.Fatal(err, status, protocol, reply)
	}
	if _, issued := c.shows(2, own); issued {
		t.Error("a host that is not verified has a certificate")
	}
	c.dns.SetText(settings.WhiteLabel.Record.Name, settings.WhiteLabel.Record.Value)
	if status, _, reply = c.ask(1, "POST", vendors, "/api/v1/settings/white-label/verify", vendor.APIKey, ""); status != 200 {
		t.Fatal(status, reply)
	}
	waitFor(t, 30*time.Second, "the certificate of "+own, func() bool { _, issued := c.shows(2, own); return issued })
	if status, _, reply = c.ask(2, "GET", own, "/api/v1/settings", vendor.APIKey, ""); status != 200 {
		t.Fatal(status, reply)
	}
	c.orders(vendors, own)

	const tenant = "mercedes.example.test"
	c.tenant("mercedes", 1, 0, "--ca-file", c.ca)
	waitFor(t, 30*time.Second, "the certificate of "+tenant, func() bool { _, issued := c.shows(1, tenant); return issued })
	c.orders(vendors, own, tenant)

	c.processes[0].kill()
	c.start(0)
	c.ready[0] = c.processes[0].await()
	if serial, _ := c.shows(0, vendors); serial != first {
		t.Error("a node that starts again serves another certificate")
	}
	c.orders(vendors, own, tenant)
	if _, _, metrics := c.ask(0, "GET", "", "/metrics", "", ""); !strings.Contains(metrics, "\ncloudlicenses_certificate_expiry_timestamp_seconds 1") {
		t.Error("no metric of the expiry")
	}
}

// TestACMEForDomain: with DNS-01, one wildcard serves all tenants from the start.
func TestACMEForDomain(t *testing.T) {
	c := startACME(t, true)
	waitFor(t, 30*time.Second, "the wildcard", func() bool { _, issued := c.shows(0, "mercedes.example.test"); return issued })
	first, _ := c.shows(0, "mercedes.example.test")
	for i := range nodes {
		waitFor(t, 30*time.Second, fmt.Sprintf("the certificates at node %d", i+1), func() bool {
			serial, _ := c.shows(i, "bmw.example.test")
			_, issued := c.shows(i, "example.test")
			return serial == first && issued
		})
	}
	if names := c.acme.Ordered(); len(names) != 2 || !slices.Contains(names, "example.test") || !slices.Contains(names, "*.example.test") {
		t.Errorf("ordered %q", names)
	}
}
