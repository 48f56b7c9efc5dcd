package api

import (
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/base64"
	"encoding/json"
	"math/big"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

// edgeWithTLS serves the live node over TLS, with a CA of the cluster.
func edgeWithTLS(t *testing.T, cfg apitest.Config) (address string, cluster *apitest.TestCA, roots *x509.CertPool) {
	t.Helper()
	cluster = apitest.NewTestCA(t, "Cluster", nil, nil)
	clients := x509.NewCertPool()
	clients.AddCert(cluster.Cert)
	cfg.ClientCAs = func() *x509.CertPool { return clients }
	certificate, roots := apitest.SelfSigned(t, "*.localhost")
	return apitest.ServeAlso(t, cfg, &tls.Config{
		Certificates: []tls.Certificate{certificate}, MinVersion: tls.VersionTLS12,
		ClientAuth: tls.RequestClientCert, ClientCAs: clients, NextProtos: []string{"h2", "http/1.1"},
	}), cluster, roots
}

// TestClientCertificates: which certificates satisfy require_mtls at a tenant with CAs of its own, over
// real connections.
func TestClientCertificates(t *testing.T) {
	p, other, none := apitest.NewPool(t, 200, 0), apitest.NewPool(t, 5, 0), apitest.NewPool(t, 50, 0)
	root := apitest.NewTestCA(t, "Acme Root", nil, nil)
	issuing := apitest.NewTestCA(t, "Acme Issuing", root, nil)
	old := apitest.NewTestCA(t, "Acme Old", nil, nil)
	theirs := apitest.NewTestCA(t, "Other Root", nil, nil)
	session := p.Trusting(root, old)
	other.Trusting(theirs)
	address, cluster, roots := edgeWithTLS(t, apitest.Config{})
	host := string(p.Tenant) + ".localhost"
	any, _ := p.Generate(session, `,"require_mtls":true`)
	named, _ := p.Generate(session, `,"require_mtls":true,"client_cert_cn":"ws-042"`)
	machine, _ := p.Generate(session, `,"require_mtls":true,"client_cert_san":"WS-042.acme.com"`)
	person, _ := p.Generate(session, `,"require_mtls":true,"client_cert_san":"Ann.Lee@ACME.com"`)
	workload, _ := p.Generate(session, `,"require_mtls":true,"client_cert_san":"SPIFFE://Acme.com/ci/Build"`)
	free, _ := p.Generate(session, "")

	sans := func(names ...string) func(*x509.Certificate) {
		return func(cert *x509.Certificate) {
			for _, name := range names {
				switch {
				case strings.Contains(name, "://"):
					uri, err := url.Parse(name)
					require.NoError(t, err)
					cert.URIs = append(cert.URIs, uri)
				case strings.Contains(name, "@"):
					cert.EmailAddresses = append(cert.EmailAddresses, name)
				default:
					cert.DNSNames = append(cert.DNSNames, name)
				}
			}
		}
	}
	alone := issuing.Client("ws-042", nil)
	alone.Certificate = alone.Certificate[:1]
	const required, mismatch = "client_certificate_required", "client_certificate_mismatch"
	for _, c := range []struct {
		name   string
		key    string
		shown  *tls.Certificate
		code   string // empty: a seat
		detail string // a part of it
	}{
		{"none", any, nil, required, "none was shown"},
		{"none is needed", free, nil, "", ""},
		{"another's is no harm", free, new(theirs.Client("ws-042", nil)), "", ""},
		{"the right one", any, new(root.Client("ws-042", nil)), "", ""},
		{"of the second CA", any, new(old.Client("ws-042", nil)), "", ""},
		{"without a common name", any, new(root.Client("", sans("ws-042.acme.com"))), "", ""},
		{"of an intermediate CA", any, new(issuing.Client("ws-042", nil)), "", ""},
		{"without the intermediate one", any, &alone, mismatch, "not from a trusted CA"},
		{"of another tenant's CA", any, new(theirs.Client("ws-042", nil)), mismatch, "not from a trusted CA"},
		{"of the cluster's CA", any, new(cluster.Client("ws-042", nil)), mismatch, "not from a trusted CA"},
		{"expired", any, new(root.Client("ws-042", func(cert *x509.Certificate) { cert.NotAfter = time.Now().Add(-time.Hour) })), mismatch, "the certificate of ws-042 expired at 20"},
		{"not valid yet", any, new(root.Client("ws-042", func(cert *x509.Certificate) { cert.NotBefore = time.Now().Add(time.Hour) })), mismatch, "the certificate of ws-042 is not valid before 20"},
		{"for servers", any, new(root.Client("ws-042", func(cert *x509.Certificate) { cert.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth} })), mismatch, "must include clientAuth"},
		{"the name", named, new(root.Client("ws-042", nil)), "", ""},
		{"another name", named, new(root.Client("ws-043", sans("ws-042"))), mismatch, "another common name"},
		{"DNS name", machine, new(root.Client("x", sans("a.acme.com", "ws-042.ACME.com"))), "", ""},
		{"another DNS name", machine, new(root.Client("ws-042.acme.com", sans("ws-043.acme.com"))), mismatch, "client_cert_san"},
		{"a wildcard", machine, new(root.Client("x", sans("*.acme.com"))), mismatch, "client_cert_san"},
		{"e-mail address", person, new(root.Client("x", sans("Ann.Lee@acme.COM"))), "", ""},
		{"the local part has case", person, new(root.Client("x", sans("ann.lee@acme.com"))), mismatch, "client_cert_san"},
		{"URI", workload, new(root.Client("x", sans("spiffe://acme.com/ci/Build"))), "", ""},
		{"the path has case", workload, new(root.Client("x", sans("spiffe://acme.com/ci/build"))), mismatch, "client_cert_san"},
	} {
		for _, h2 := range []bool{false, true} {
			got := apitest.CheckoutBy(t, apitest.MachineOf(t, host, roots, h2, c.shown), address, host, c.key)
			require.Equal(t, c.code, got.Code, "%s: %s", c.name, got.Detail)
			require.Contains(t, got.Detail, c.detail, c.name)
			if c.code != "" {
				require.Equal(t, 403, got.Status)
				require.Equal(t, "certificate", got.Layer)
			}
		}
	}

	// A tenant without CAs takes those of the cluster's.
	bound, _ := none.Generate(none.Admin(), `,"require_mtls":true,"client_cert_san":"ws-042.acme.com"`)
	host = string(none.Tenant) + ".localhost"
	require.Equal(t, 201, apitest.CheckoutBy(t, apitest.MachineOf(t, host, roots, true, new(cluster.Client("ws", sans("ws-042.acme.com")))), address, host, bound).Status)
	require.Equal(t, 201, apitest.CheckoutBy(t, apitest.MachineOf(t, host, roots, true, new(cluster.Client("", sans("ws-042.acme.com")))), address, host, bound).Status, "without a common name")
	require.Equal(t, mismatch, apitest.CheckoutBy(t, apitest.MachineOf(t, host, roots, true, new(root.Client("ws", sans("ws-042.acme.com")))), address, host, bound).Code)
}

// TestCertificatesEndWithinConnections: a certificate that is revoked, or expires, stops counting for
// connections that are open.
func TestCertificatesEndWithinConnections(t *testing.T) {
	p := apitest.NewPool(t, 500, 0)
	root := apitest.NewTestCA(t, "Acme Root", nil, nil)
	issuing := apitest.NewTestCA(t, "Acme Issuing", root, nil)
	session := p.Trusting(root)
	address, _, roots := edgeWithTLS(t, apitest.Config{})
	host := string(p.Tenant) + ".localhost"
	key, _ := p.Generate(session, `,"require_mtls":true`)
	for number, h2 := range []bool{false, true} {
		lost, kept, under := root.Client("lost", nil), root.Client("kept", nil), issuing.Client("under", nil)
		owner, colleague, third := apitest.MachineOf(t, host, roots, h2, &lost), apitest.MachineOf(t, host, roots, h2, &kept), apitest.MachineOf(t, host, roots, h2, &under)
		for _, client := range []*http.Client{owner, colleague, third} {
			require.Equal(t, 201, apitest.CheckoutBy(t, client, address, host, key).Status)
		}
		revoked := tls.Certificate{Leaf: issuing.Cert}
		p.As(session, "POST", apitest.PathCRL, apitest.Member("crl", apitest.PEMOf(edge.PEMCRL, root.CRL(int64(10*number+1), time.Now().Add(time.Hour), lost)))).Wants(t, 200, "")
		got := apitest.CheckoutBy(t, owner, address, host, key)
		require.Equal(t, apitest.Outcome{Status: 403, Code: "client_certificate_mismatch", Layer: "certificate", Detail: "the client certificate is revoked", Reused: true}, got)
		require.False(t, apitest.CheckoutBy(t, owner, address, host, key).Reused, "the next connection can have another certificate")
		got = apitest.CheckoutBy(t, colleague, address, host, key)
		require.Equal(t, apitest.Outcome{Status: 201, Reused: true}, got)
		p.As(session, "POST", apitest.PathCRL, apitest.Member("crl", apitest.PEMOf(edge.PEMCRL, root.CRL(int64(10*number+2), time.Now().Add(time.Hour), revoked)))).Wants(t, 200, "")
		require.Contains(t, apitest.CheckoutBy(t, third, address, host, key).Detail, "an intermediate CA that is revoked")
		got = apitest.CheckoutBy(t, owner, address, host, key)
		require.Equal(t, 201, got.Status, "the later list revokes it no more: %s", got.Detail)

		p.As(session, "POST", apitest.PathCRL, apitest.Member("crl", apitest.PEMOf(edge.PEMCRL, root.CRL(int64(10*number+3), time.Now().Add(time.Hour))))).Wants(t, 200, "")
	}

	// It must outlast two handshakes and a write, and its end is rounded down to a second.
	short := root.Client("short", func(cert *x509.Certificate) { cert.NotAfter = time.Now().Add(6 * time.Second) })
	visitors := []*http.Client{apitest.MachineOf(t, host, roots, false, &short), apitest.MachineOf(t, host, roots, true, &short)}
	for _, visitor := range visitors {
		require.Equal(t, 201, apitest.CheckoutBy(t, visitor, address, host, key).Status)
	}
	for _, visitor := range visitors {
		var got apitest.Outcome
		require.Eventually(t, func() bool {
			got = apitest.CheckoutBy(t, visitor, address, host, key)
			return got.Status == 403
		}, 20*time.Second, 250*time.Millisecond)
		require.True(t, got.Reused)
		require.Contains(t, got.Detail, "the certificate of short expired at")
	}
}

// TestClientCAsCountAtOnce: a node that has just turned a certificate down learns of its CA, and every
// node of its end.
func TestClientCAsCountAtOnce(t *testing.T) {
	p := apitest.NewPool(t, 50, 0)
	first, second := apitest.NewTestCA(t, "First", nil, nil), apitest.NewTestCA(t, "Second", nil, nil)
	address, cluster, roots := edgeWithTLS(t, apitest.Config{})
	host := string(p.Tenant) + ".localhost"
	session := p.Admin()
	key, _ := p.Generate(session, `,"require_mtls":true`)
	by := func(ca *apitest.TestCA) int {
		return apitest.CheckoutBy(t, apitest.MachineOf(t, host, roots, false, new(ca.Client("ws", nil))), address, host, key).Status
	}
	require.Equal(t, []int{201, 403, 403}, []int{by(cluster), by(first), by(second)})
	p.As(session, "POST", apitest.PathCAs, apitest.Member("certificates", first.PEM())).Wants(t, 201, "")
	require.Equal(t, []int{403, 201, 403}, []int{by(cluster), by(first), by(second)})
	list := p.As(session, "POST", apitest.PathCAs, apitest.Member("certificates", second.PEM())).Wants(t, 201, "")
	require.Equal(t, []int{403, 201, 201}, []int{by(cluster), by(first), by(second)})
	items := list.Body["items"].([]any)
	require.Len(t, items, 2)
	p.As(session, "DELETE", apitest.PathCAs+"/"+items[0].(map[string]any)["ca_id"].(string), "").Wants(t, 204, "")
	require.Equal(t, []int{403, 403, 201}, []int{by(cluster), by(first), by(second)})
	p.As(session, "DELETE", apitest.PathCAs+"/"+items[1].(map[string]any)["ca_id"].(string), "").Wants(t, 204, "")
	require.Equal(t, []int{201, 403, 403}, []int{by(cluster), by(first), by(second)})
}

// TestWhomHandshakesAsk: clients are asked for a certificate of the CAs that count at the host. Browsers
// show a choice of certificates only if they have one of those.
func TestWhomHandshakesAsk(t *testing.T) {
	p, none := apitest.NewPool(t, 5, 0), apitest.NewPool(t, 5, 0)
	root := apitest.NewTestCA(t, "Acme Root", nil, nil)
	p.Trusting(root)
	address, cluster, roots := edgeWithTLS(t, apitest.Config{})
	asked := func(host string) (names [][]byte) {
		conn, err := tls.Dial("tcp", address, &tls.Config{ServerName: host, RootCAs: roots, GetClientCertificate: func(info *tls.CertificateRequestInfo) (*tls.Certificate, error) {
			names = info.AcceptableCAs
			return &tls.Certificate{}, nil
		}})
		require.NoError(t, err)
		require.NoError(t, conn.Close())
		return names
	}
	require.Equal(t, [][]byte{root.Cert.RawSubject}, asked(string(p.Tenant)+".localhost"))
	for _, host := range []string{string(none.Tenant) + ".localhost", "vendors.localhost", "nobody.localhost"} {
		require.Equal(t, [][]byte{cluster.Cert.RawSubject}, asked(host), host)
	}
}

// TestRevocationLists: what a list must be, and what is shown of it.
func TestRevocationLists(t *testing.T) {
	p := apitest.NewPool(t, 5, 0)
	root, stranger := apitest.NewTestCA(t, "Acme Root", nil, nil), apitest.NewTestCA(t, "Stranger", nil, nil)
	session := p.Trusting(root)
	revoke := func(text string) *apitest.Reply {
		return p.As(session, "POST", apitest.PathCRL, apitest.Member("crl", text))
	}
	soon := time.Now().Add(time.Hour)
	shown := func(r *apitest.Reply) map[string]any {
		return r.Body["items"].([]any)[0].(map[string]any)["crl"].(map[string]any)
	}
	one := root.Client("one", nil)

	first := shown(revoke(apitest.PEMOf(edge.PEMCRL, root.CRL(9, time.Now().Add(-time.Minute), one, one))).Wants(t, 200, ""))
	require.Equal(t, []any{"9", "1", true}, []any{first["number"], first["revoked"].(json.Number).String(), first["overdue"]})
	require.Equal(t, false, shown(revoke(base64.StdEncoding.EncodeToString(root.CRL(10, soon, one))).Wants(t, 200, ""))["overdue"])
	require.Contains(t, revoke(apitest.PEMOf(edge.PEMCRL, root.CRL(9, soon))).Wants(t, 422, "invalid_field").Text("detail"), "is older than the list in force")
	require.Contains(t, revoke(apitest.PEMOf(edge.PEMCRL, stranger.CRL(11, soon))).Wants(t, 422, "invalid_field").Text("detail"), "is of none of the tenant's CAs: it was issued by CN=Stranger")
	forged := root.CRL(12, soon)
	forged[len(forged)-1] ^= 1
	revoke(apitest.PEMOf(edge.PEMCRL, forged)).Wants(t, 422, "invalid_field")
	require.Contains(t, revoke(root.PEM()).Wants(t, 422, "invalid_field").Text("detail"), "is a certificate, not a revocation list")
	require.Contains(t, revoke(apitest.PEMOf(edge.PEMCRL, root.CRL(13, soon))+apitest.PEMOf(edge.PEMCRL, root.CRL(14, soon))).Wants(t, 422, "invalid_field").Text("detail"), "has several revocation lists")
	delta, err := x509.CreateRevocationList(rand.Reader, &x509.RevocationList{
		Number: big.NewInt(15), ThisUpdate: time.Now(), NextUpdate: soon,
		ExtraExtensions: []pkix.Extension{{Id: []int{2, 5, 29, 27}, Critical: true, Value: []byte{2, 1, 14}}},
	}, root.Cert, root.Key)
	require.NoError(t, err)
	require.Contains(t, revoke(apitest.PEMOf(edge.PEMCRL, delta)).Wants(t, 422, "invalid_field").Text("detail"), "is a part of a revocation list")
	long := tls.Certificate{Leaf: &x509.Certificate{SerialNumber: new(big.Int).Lsh(big.NewInt(1), 160)}}
	require.Contains(t, revoke(apitest.PEMOf(edge.PEMCRL, root.CRL(16, soon, long))).Wants(t, 422, "invalid_field").Text("detail"), "longer than 20 bytes")
	list := p.As(session, "GET", apitest.PathCAs+"?consistency=linearizable", "").Wants(t, 200, "")
	require.Equal(t, "10", shown(list)["number"])

	audit := p.As(session, "GET", "/api/v1/audit?consistency=linearizable&order=desc&limit=3", "").Wants(t, 200, "")
	var actions []string
	for _, item := range audit.Body["items"].([]any) {
		actions = append(actions, item.(map[string]any)["action"].(string))
	}
	require.Equal(t, 2, len(slices.DeleteFunc(actions, func(a string) bool { return a != "client_ca.revocations" })))
}

// TestRenewedCAInFile: of several certificates of a CA, the one that lasts longest counts.
func TestRenewedCAInFile(t *testing.T) {
	old := apitest.NewTestCA(t, "Acme Root", nil, nil)
	renewed := old.Renewed("Acme Root", 30)
	for _, file := range []string{old.PEM() + renewed.PEM(), renewed.PEM() + old.PEM()} {
		p := apitest.NewPool(t, 5, 0)
		items := p.As(p.Admin(), "POST", apitest.PathCAs, apitest.Member("certificates", file)).Wants(t, 201, "").Body["items"].([]any)
		require.Len(t, items, 1)
		require.Equal(t, *wire.TimeText(renewed.Cert.NotAfter.UnixMilli()), items[0].(map[string]any)["expires_at"])
	}
}

// TestRevocationListOfSharedKey: of two CAs with one key, a list belongs to the one whose name it has.
func TestRevocationListOfSharedKey(t *testing.T) {
	p := apitest.NewPool(t, 5, 0)
	first := apitest.NewTestCA(t, "Acme Old Name", nil, nil)
	second := first.Renewed("Acme New Name", 0)
	session := p.Trusting(first, second)
	for number, ca := range []*apitest.TestCA{first, second} {
		items := p.As(session, "POST", apitest.PathCRL, apitest.Member("crl", apitest.PEMOf(edge.PEMCRL, ca.CRL(int64(number+1), time.Now().Add(time.Hour))))).Wants(t, 200, "").Body["items"].([]any)
		require.Equal(t, strconv.Itoa(number+1), items[number].(map[string]any)["crl"].(map[string]any)["number"])
		if number == 0 {
			require.Nil(t, items[1].(map[string]any)["crl"])
		}
	}
}
