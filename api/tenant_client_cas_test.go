package api

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"math/big"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// testCA is a CA of a customer.
type testCA struct {
	t    testing.TB
	cert *x509.Certificate
	key  *ecdsa.PrivateKey
	over *testCA // nil: a root
}

var testSerial int64

// newTestCA makes a CA; change adapts its certificate.
func newTestCA(t testing.TB, name string, over *testCA, change func(*x509.Certificate)) *testCA {
	t.Helper()
	ca := &testCA{t: t, over: over}
	template := &x509.Certificate{
		Subject: pkix.Name{CommonName: name}, NotBefore: time.Now().Add(-48 * time.Hour), NotAfter: time.Now().Add(48 * time.Hour),
		IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign | x509.KeyUsageCRLSign,
	}
	if change != nil {
		change(template)
	}
	ca.cert, ca.key = over.sign(t, template)
	return ca
}

func (ca *testCA) sign(t testing.TB, template *x509.Certificate) (*x509.Certificate, *ecdsa.PrivateKey) {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	require.NoError(t, err)
	testSerial++
	template.SerialNumber = big.NewInt(testSerial)
	parent, signer := template, key
	if ca != nil {
		parent, signer = ca.cert, ca.key
	}
	der, err := x509.CreateCertificate(rand.Reader, template, parent, key.Public(), signer)
	require.NoError(t, err)
	cert, err := x509.ParseCertificate(der)
	require.NoError(t, err)
	return cert, key
}

// client issues a client certificate, with the intermediate ones up to the root.
func (ca *testCA) client(name string, change func(*x509.Certificate)) tls.Certificate {
	ca.t.Helper()
	template := &x509.Certificate{
		Subject: pkix.Name{CommonName: name}, NotBefore: time.Now().Add(-24 * time.Hour), NotAfter: time.Now().Add(24 * time.Hour),
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
	}
	if change != nil {
		change(template)
	}
	cert, key := ca.sign(ca.t, template)
	shown := tls.Certificate{Certificate: [][]byte{cert.Raw}, PrivateKey: key, Leaf: cert}
	for above := ca; above.over != nil; above = above.over {
		shown.Certificate = append(shown.Certificate, above.cert.Raw)
	}
	return shown
}

func (ca *testCA) pem() string { return pemOf(pemCertificate, ca.cert.Raw) }

func pemOf(kind string, der []byte) string {
	return string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}))
}

// crl revokes certificates.
func (ca *testCA) crl(number int64, next time.Time, revoked ...tls.Certificate) []byte {
	ca.t.Helper()
	template := &x509.RevocationList{Number: big.NewInt(number), ThisUpdate: time.Now().Add(-time.Hour), NextUpdate: next}
	for _, cert := range revoked {
		template.RevokedCertificateEntries = append(template.RevokedCertificateEntries, x509.RevocationListEntry{SerialNumber: cert.Leaf.SerialNumber, RevocationTime: time.Now()})
	}
	der, err := x509.CreateRevocationList(rand.Reader, template, ca.cert, ca.key)
	require.NoError(ca.t, err)
	return der
}

// member returns a JSON object with one text.
func member(name, text string) string {
	b, err := json.Marshal(map[string]string{name: text})
	if err != nil {
		panic(err)
	}
	return string(b)
}

// trusting gives a tenant the CAs, and returns the session of its owner.
func (p *pool) trusting(cas ...*testCA) (session string) {
	p.t.Helper()
	session = p.admin()
	for _, ca := range cas {
		p.as(session, "POST", pathClientCAs, member("certificates", ca.pem())).wants(p.t, 201, "")
	}
	return session
}

// putCA adds a CA without a user.
func (p *pool) putCA(ca *testCA) core.ClientCAID {
	p.t.Helper()
	id := clientCAID(ca.cert)
	committed(p, license.OpPutClientCAs, &license.PutClientCAs{By: license.By{Platform: true}, CAs: []license.ClientCA{{ID: id, Subject: "CA", Certificate: ca.cert.Raw}}})
	return id
}

// edgeWithTLS serves the live node over TLS, with a CA of the cluster.
func edgeWithTLS(t *testing.T, cfg Config) (address string, cluster *testCA, roots *x509.CertPool) {
	t.Helper()
	cluster = newTestCA(t, "Cluster", nil, nil)
	clients := x509.NewCertPool()
	clients.AddCert(cluster.cert)
	cfg.ClientCAs = func() *x509.CertPool { return clients }
	certificate, roots := selfSigned(t, "*.localhost")
	return serveAlso(t, cfg, &tls.Config{
		Certificates: []tls.Certificate{certificate}, MinVersion: tls.VersionTLS12,
		ClientAuth: tls.RequestClientCert, ClientCAs: clients, NextProtos: []string{"h2", "http/1.1"},
	}), cluster, roots
}

// machineOf is a customer's computer, which presents a certificate whoever asks; nil: none.
func machineOf(t *testing.T, host string, roots *x509.CertPool, h2 bool, shown *tls.Certificate) *http.Client {
	t.Helper()
	transport := &http.Transport{ForceAttemptHTTP2: h2, TLSClientConfig: &tls.Config{
		ServerName: host, RootCAs: roots, MinVersion: tls.VersionTLS12,
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			if shown == nil {
				return &tls.Certificate{}, nil
			}
			return shown, nil
		},
	}}
	if !h2 {
		transport.TLSClientConfig.NextProtos = []string{"http/1.1"}
	}
	t.Cleanup(transport.CloseIdleConnections)
	return &http.Client{Transport: transport, Timeout: 20 * time.Second}
}

// outcome is what came of a checkout.
type outcome struct {
	status              int
	code, layer, detail string
	reused              bool // the connection
}

// checkoutBy checks a seat out at an address of https.
func checkoutBy(t *testing.T, client *http.Client, address, host, key string, headers ...header) (got outcome) {
	t.Helper()
	request, err := http.NewRequest(http.MethodPost, "https://"+address+pathCheckout, strings.NewReader(`{"product_id":"cad","user":"u"}`))
	require.NoError(t, err)
	request.Host = host
	request.Header.Set("Authorization", "Bearer "+key)
	for _, h := range headers {
		request.Header.Add(h.name, h.value)
	}
	request = request.WithContext(httptrace.WithClientTrace(request.Context(), &httptrace.ClientTrace{
		GotConn: func(info httptrace.GotConnInfo) { got.reused = info.Reused },
	}))
	response, err := client.Do(request)
	require.NoError(t, err)
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	require.NoError(t, err)
	var body struct{ Code, Layer, Detail string }
	require.NoError(t, json.Unmarshal(text, &body), string(text))
	got.status, got.code, got.layer, got.detail = response.StatusCode, body.Code, body.Layer, body.Detail
	return got
}

// TestClientCertificates: which certificates satisfy require_mtls at a tenant with CAs of its own, over
// real connections.
func TestClientCertificates(t *testing.T) {
	p, other, none := newPool(t, 200, 0), newPool(t, 5, 0), newPool(t, 50, 0)
	root := newTestCA(t, "Acme Root", nil, nil)
	issuing := newTestCA(t, "Acme Issuing", root, nil)
	old := newTestCA(t, "Acme Old", nil, nil)
	theirs := newTestCA(t, "Other Root", nil, nil)
	session := p.trusting(root, old)
	other.trusting(theirs)
	address, cluster, roots := edgeWithTLS(t, Config{})
	host := string(p.tenant) + ".localhost"
	any, _ := p.generate(session, `,"require_mtls":true`)
	named, _ := p.generate(session, `,"require_mtls":true,"client_cert_cn":"ws-042"`)
	machine, _ := p.generate(session, `,"require_mtls":true,"client_cert_san":"WS-042.acme.com"`)
	person, _ := p.generate(session, `,"require_mtls":true,"client_cert_san":"Ann.Lee@ACME.com"`)
	workload, _ := p.generate(session, `,"require_mtls":true,"client_cert_san":"SPIFFE://Acme.com/ci/Build"`)
	free, _ := p.generate(session, "")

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
	alone := issuing.client("ws-042", nil)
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
		{"another's is no harm", free, ptr(theirs.client("ws-042", nil)), "", ""},
		{"the right one", any, ptr(root.client("ws-042", nil)), "", ""},
		{"of the second CA", any, ptr(old.client("ws-042", nil)), "", ""},
		{"without a common name", any, ptr(root.client("", sans("ws-042.acme.com"))), "", ""},
		{"of an intermediate CA", any, ptr(issuing.client("ws-042", nil)), "", ""},
		{"without the intermediate one", any, &alone, mismatch, "another CA than those that count here"},
		{"of another tenant's CA", any, ptr(theirs.client("ws-042", nil)), mismatch, "another CA than those that count here"},
		{"of the cluster's CA", any, ptr(cluster.client("ws-042", nil)), mismatch, "another CA than those that count here"},
		{"expired", any, ptr(root.client("ws-042", func(cert *x509.Certificate) { cert.NotAfter = time.Now().Add(-time.Hour) })), mismatch, "the certificate of ws-042 expired at 20"},
		{"not valid yet", any, ptr(root.client("ws-042", func(cert *x509.Certificate) { cert.NotBefore = time.Now().Add(time.Hour) })), mismatch, "the certificate of ws-042 is not valid before 20"},
		{"for servers", any, ptr(root.client("ws-042", func(cert *x509.Certificate) { cert.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth} })), mismatch, "must include clientAuth"},
		{"the name", named, ptr(root.client("ws-042", nil)), "", ""},
		{"another name", named, ptr(root.client("ws-043", sans("ws-042"))), mismatch, "another common name"},
		{"DNS name", machine, ptr(root.client("x", sans("a.acme.com", "ws-042.ACME.com"))), "", ""},
		{"another DNS name", machine, ptr(root.client("ws-042.acme.com", sans("ws-043.acme.com"))), mismatch, "client_cert_san"},
		{"a wildcard", machine, ptr(root.client("x", sans("*.acme.com"))), mismatch, "client_cert_san"},
		{"e-mail address", person, ptr(root.client("x", sans("Ann.Lee@acme.COM"))), "", ""},
		{"the local part has case", person, ptr(root.client("x", sans("ann.lee@acme.com"))), mismatch, "client_cert_san"},
		{"URI", workload, ptr(root.client("x", sans("spiffe://acme.com/ci/Build"))), "", ""},
		{"the path has case", workload, ptr(root.client("x", sans("spiffe://acme.com/ci/build"))), mismatch, "client_cert_san"},
	} {
		for _, h2 := range []bool{false, true} {
			got := checkoutBy(t, machineOf(t, host, roots, h2, c.shown), address, host, c.key)
			require.Equal(t, c.code, got.code, "%s: %s", c.name, got.detail)
			require.Contains(t, got.detail, c.detail, c.name)
			if c.code != "" {
				require.Equal(t, 403, got.status)
				require.Equal(t, "certificate", got.layer)
			}
		}
	}

	// A tenant without CAs takes those of the cluster's.
	bound, _ := none.generate(none.admin(), `,"require_mtls":true,"client_cert_san":"ws-042.acme.com"`)
	host = string(none.tenant) + ".localhost"
	require.Equal(t, 201, checkoutBy(t, machineOf(t, host, roots, true, ptr(cluster.client("ws", sans("ws-042.acme.com")))), address, host, bound).status)
	require.Equal(t, 201, checkoutBy(t, machineOf(t, host, roots, true, ptr(cluster.client("", sans("ws-042.acme.com")))), address, host, bound).status, "without a common name")
	require.Equal(t, mismatch, checkoutBy(t, machineOf(t, host, roots, true, ptr(root.client("ws", sans("ws-042.acme.com")))), address, host, bound).code)
}

func ptr[T any](v T) *T { return &v }

// TestCertificatesEndWithinConnections: a certificate that is revoked, or expires, stops counting for
// connections that are open.
func TestCertificatesEndWithinConnections(t *testing.T) {
	p := newPool(t, 500, 0)
	root := newTestCA(t, "Acme Root", nil, nil)
	issuing := newTestCA(t, "Acme Issuing", root, nil)
	session := p.trusting(root)
	address, _, roots := edgeWithTLS(t, Config{})
	host := string(p.tenant) + ".localhost"
	key, _ := p.generate(session, `,"require_mtls":true`)
	for number, h2 := range []bool{false, true} {
		lost, kept, under := root.client("lost", nil), root.client("kept", nil), issuing.client("under", nil)
		owner, colleague, third := machineOf(t, host, roots, h2, &lost), machineOf(t, host, roots, h2, &kept), machineOf(t, host, roots, h2, &under)
		for _, client := range []*http.Client{owner, colleague, third} {
			require.Equal(t, 201, checkoutBy(t, client, address, host, key).status)
		}
		revoked := tls.Certificate{Leaf: issuing.cert}
		p.as(session, "POST", pathClientCRL, member("crl", pemOf(pemCRL, root.crl(int64(10*number+1), time.Now().Add(time.Hour), lost)))).wants(t, 200, "")
		got := checkoutBy(t, owner, address, host, key)
		require.Equal(t, outcome{403, "client_certificate_mismatch", "certificate", "the client certificate is revoked", true}, got)
		require.False(t, checkoutBy(t, owner, address, host, key).reused, "the next connection can have another certificate")
		got = checkoutBy(t, colleague, address, host, key)
		require.Equal(t, outcome{status: 201, reused: true}, got)
		p.as(session, "POST", pathClientCRL, member("crl", pemOf(pemCRL, root.crl(int64(10*number+2), time.Now().Add(time.Hour), revoked)))).wants(t, 200, "")
		require.Contains(t, checkoutBy(t, third, address, host, key).detail, "an intermediate CA whose own certificate is revoked")
		got = checkoutBy(t, owner, address, host, key)
		require.Equal(t, 201, got.status, "the later list revokes it no more: %s", got.detail)

		p.as(session, "POST", pathClientCRL, member("crl", pemOf(pemCRL, root.crl(int64(10*number+3), time.Now().Add(time.Hour))))).wants(t, 200, "")
	}

	short := root.client("short", func(cert *x509.Certificate) { cert.NotAfter = time.Now().Add(3 * time.Second) })
	visitors := []*http.Client{machineOf(t, host, roots, false, &short), machineOf(t, host, roots, true, &short)}
	for _, visitor := range visitors {
		require.Equal(t, 201, checkoutBy(t, visitor, address, host, key).status)
	}
	for _, visitor := range visitors {
		var got outcome
		require.Eventually(t, func() bool {
			got = checkoutBy(t, visitor, address, host, key)
			return got.status == 403
		}, 20*time.Second, 250*time.Millisecond)
		require.True(t, got.reused)
		require.Contains(t, got.detail, "the certificate of short expired at")
	}
}

// TestClientCAsCountAtOnce: a node that has just turned a certificate down learns of its CA, and every
// node of its end.
func TestClientCAsCountAtOnce(t *testing.T) {
	p := newPool(t, 50, 0)
	first, second := newTestCA(t, "First", nil, nil), newTestCA(t, "Second", nil, nil)
	address, cluster, roots := edgeWithTLS(t, Config{})
	host := string(p.tenant) + ".localhost"
	session := p.admin()
	key, _ := p.generate(session, `,"require_mtls":true`)
	by := func(ca *testCA) int {
		return checkoutBy(t, machineOf(t, host, roots, false, ptr(ca.client("ws", nil))), address, host, key).status
	}
	require.Equal(t, []int{201, 403, 403}, []int{by(cluster), by(first), by(second)})
	p.as(session, "POST", pathClientCAs, member("certificates", first.pem())).wants(t, 201, "")
	require.Equal(t, []int{403, 201, 403}, []int{by(cluster), by(first), by(second)})
	list := p.as(session, "POST", pathClientCAs, member("certificates", second.pem())).wants(t, 201, "")
	require.Equal(t, []int{403, 201, 201}, []int{by(cluster), by(first), by(second)})
	items := list.body["items"].([]any)
	require.Len(t, items, 2)
	p.as(session, "DELETE", pathClientCAs+"/"+items[0].(map[string]any)["ca_id"].(string), "").wants(t, 204, "")
	require.Equal(t, []int{403, 403, 201}, []int{by(cluster), by(first), by(second)})
	p.as(session, "DELETE", pathClientCAs+"/"+items[1].(map[string]any)["ca_id"].(string), "").wants(t, 204, "")
	require.Equal(t, []int{201, 403, 403}, []int{by(cluster), by(first), by(second)})
}

// TestWhomHandshakesAsk: clients are asked for a certificate of the CAs that count at the host. Browsers
// show a choice of certificates only if they have one of those.
func TestWhomHandshakesAsk(t *testing.T) {
	p, none := newPool(t, 5, 0), newPool(t, 5, 0)
	root := newTestCA(t, "Acme Root", nil, nil)
	p.trusting(root)
	address, cluster, roots := edgeWithTLS(t, Config{})
	asked := func(host string) (names [][]byte) {
		conn, err := tls.Dial("tcp", address, &tls.Config{ServerName: host, RootCAs: roots, GetClientCertificate: func(info *tls.CertificateRequestInfo) (*tls.Certificate, error) {
			names = info.AcceptableCAs
			return &tls.Certificate{}, nil
		}})
		require.NoError(t, err)
		require.NoError(t, conn.Close())
		return names
	}
	require.Equal(t, [][]byte{root.cert.RawSubject}, asked(string(p.tenant)+".localhost"))
	for _, host := range []string{string(none.tenant) + ".localhost", "vendors.localhost", "nobody.localhost"} {
		require.Equal(t, [][]byte{cluster.cert.RawSubject}, asked(host), host)
	}
}

// TestClientCAFiles: what can be uploaded, and what is said of the rest.
func TestClientCAFiles(t *testing.T) {
	p := newPool(t, 5, 0)
	session := p.admin()
	root := newTestCA(t, "Acme Root", nil, nil)
	issuing := newTestCA(t, "Acme Issuing", root, nil)
	key, err := x509.MarshalPKCS8PrivateKey(root.key)
	require.NoError(t, err)
	leaf := root.client("ws-042", nil)
	dead := newTestCA(t, "Dead", nil, func(cert *x509.Certificate) { cert.NotAfter = time.Now().Add(-time.Hour) })
	idle := newTestCA(t, "Idle", nil, func(cert *x509.Certificate) { cert.KeyUsage = x509.KeyUsageCRLSign })
	crl := root.crl(1, time.Now().Add(time.Hour))
	add := func(text string) *reply { return p.as(session, "POST", pathClientCAs, member("certificates", text)) }
	for text, says := range map[string]string{
		"":                        "is neither PEM nor DER",
		"hello":                   "is neither PEM nor DER",
		pemOf("PRIVATE KEY", key): "contains a private key, which must never leave your machine",
		root.pem() + pemOf("EC PRIVATE KEY", key):               "contains a private key",
		base64.StdEncoding.EncodeToString(leaf.Certificate[0]):  "certificate 1 (ws-042) is not a CA's",
		root.pem() + pemOf(pemCertificate, leaf.Certificate[0]): "certificate 2 (ws-042) is not a CA's",
		dead.pem() + root.pem():                                 "certificate 1 (Dead) expired at 20",
		dead.pem():                                              "certificate 1 (Dead) expired at 20",
		idle.pem():                                              "certificate 1 (Idle) is of a CA that may not sign certificates",
		pemOf("PUBLIC KEY", key):                                "is neither PEM nor DER",
		pemOf(pemCRL, crl):                                      "is a revocation list: POST it to /api/v1/client-cas/crl",
		pemOf("CERTIFICATE REQUEST", key):                       "is a request for a certificate",
		pemOf("PKCS7", key):                                     "openssl pkcs7 -print_certs",
		pemOf(pemCertificate, root.cert.Raw[:100]):              "certificate 1 can't be read",
	} {
		r := add(text).wants(t, 422, "invalid_field")
		require.Contains(t, r.text("detail"), says)
		require.Equal(t, "/certificates", r.body["errors"].([]any)[0].(map[string]any)["pointer"])
	}
	require.Empty(t, p.as(session, "GET", pathClientCAs, "").wants(t, 200, "").body["items"])

	for _, text := range []string{
		root.pem(), strings.ReplaceAll(root.pem(), "\n", "\r\n"), "\ufeff" + root.pem(), strings.ReplaceAll(root.pem(), "\n", ""),
		"Certificate:\n    Data:\n" + root.pem() + "\n", base64.StdEncoding.EncodeToString(root.cert.Raw),
	} {
		items := add(text).wants(t, 201, "").body["items"].([]any)
		require.Len(t, items, 1, "the same CA again")
		require.Equal(t, "Acme Root", items[0].(map[string]any)["subject"])
	}
	live.server.trusts.tenants.Add(p.tenant, &trust{})
	p.as(session, "POST", pathClientCAs, "\n "+member("certificates", root.pem())).wants(t, 201, "")
	require.False(t, live.server.trusts.tenants.Contains(p.tenant), "what the node has turned down may count now")
	// The body may be the file itself, as curl --data-binary sends it.
	for _, file := range [][]byte{[]byte(root.pem() + issuing.pem()), issuing.cert.Raw} {
		request, err := http.NewRequest("POST", "http://"+live.edge+pathClientCAs, bytes.NewReader(file))
		require.NoError(t, err)
		request.Host = string(p.tenant) + ".localhost"
		request.Header.Set("Authorization", "Bearer "+session)
		request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		response, err := client.Do(request)
		require.NoError(t, err)
		require.NoError(t, response.Body.Close())
		require.Equal(t, 201, response.StatusCode)
	}
	var many strings.Builder
	for range core.MaxClientCAs - 1 {
		many.WriteString(newTestCA(t, "more", nil, nil).pem())
	}
	require.Contains(t, add(many.String()).wants(t, 402, "plan_limit_exceeded").text("detail"), "at most 10 CAs")
	require.Len(t, p.as(session, "GET", pathClientCAs, "").wants(t, 200, "").body["items"], 2)
}

// TestRevocationLists: what a list must be, and what is shown of it.
func TestRevocationLists(t *testing.T) {
	p := newPool(t, 5, 0)
	root, stranger := newTestCA(t, "Acme Root", nil, nil), newTestCA(t, "Stranger", nil, nil)
	session := p.trusting(root)
	revoke := func(text string) *reply { return p.as(session, "POST", pathClientCRL, member("crl", text)) }
	soon := time.Now().Add(time.Hour)
	shown := func(r *reply) map[string]any {
		return r.body["items"].([]any)[0].(map[string]any)["crl"].(map[string]any)
	}
	one := root.client("one", nil)

	first := shown(revoke(pemOf(pemCRL, root.crl(9, time.Now().Add(-time.Minute), one, one))).wants(t, 200, ""))
	require.Equal(t, []any{"9", "1", true}, []any{first["number"], first["revoked"].(json.Number).String(), first["overdue"]})
	require.Equal(t, false, shown(revoke(base64.StdEncoding.EncodeToString(root.crl(10, soon, one))).wants(t, 200, ""))["overdue"])
	require.Contains(t, revoke(pemOf(pemCRL, root.crl(9, soon))).wants(t, 422, "invalid_field").text("detail"), "is older than the list in force")
	require.Contains(t, revoke(pemOf(pemCRL, stranger.crl(11, soon))).wants(t, 422, "invalid_field").text("detail"), "is of none of the tenant's CAs: it was issued by CN=Stranger")
	forged := root.crl(12, soon)
	forged[len(forged)-1] ^= 1
	revoke(pemOf(pemCRL, forged)).wants(t, 422, "invalid_field")
	require.Contains(t, revoke(root.pem()).wants(t, 422, "invalid_field").text("detail"), "is a certificate, not a revocation list")
	require.Contains(t, revoke(pemOf(pemCRL, root.crl(13, soon))+pemOf(pemCRL, root.crl(14, soon))).wants(t, 422, "invalid_field").text("detail"), "has several revocation lists")
	delta, err := x509.CreateRevocationList(rand.Reader, &x509.RevocationList{
		Number: big.NewInt(15), ThisUpdate: time.Now(), NextUpdate: soon,
		ExtraExtensions: []pkix.Extension{{Id: []int{2, 5, 29, 27}, Critical: true, Value: []byte{2, 1, 14}}},
	}, root.cert, root.key)
	require.NoError(t, err)
	require.Contains(t, revoke(pemOf(pemCRL, delta)).wants(t, 422, "invalid_field").text("detail"), "is a part of a revocation list")
	long := tls.Certificate{Leaf: &x509.Certificate{SerialNumber: new(big.Int).Lsh(big.NewInt(1), 160)}}
	require.Contains(t, revoke(pemOf(pemCRL, root.crl(16, soon, long))).wants(t, 422, "invalid_field").text("detail"), "longer than 20 bytes")
	list := p.as(session, "GET", pathClientCAs+"?consistency=linearizable", "").wants(t, 200, "")
	require.Equal(t, "10", shown(list)["number"])

	audit := p.as(session, "GET", "/api/v1/audit?consistency=linearizable&order=desc&limit=3", "").wants(t, 200, "")
	var actions []string
	for _, item := range audit.body["items"].([]any) {
		actions = append(actions, item.(map[string]any)["action"].(string))
	}
	require.Equal(t, 2, len(slices.DeleteFunc(actions, func(a string) bool { return a != "client_ca.revocations" })))
}

// TestSerials: which serial numbers a list may have, and in which order they are kept.
func TestSerials(t *testing.T) {
	revoked := func(numbers ...*big.Int) (license.CRL, []byte, error) {
		list := &x509.RevocationList{ThisUpdate: time.UnixMilli(5)}
		for _, n := range numbers {
			list.RevokedCertificateEntries = append(list.RevokedCertificateEntries, x509.RevocationListEntry{SerialNumber: n})
		}
		return revocations(list)
	}
	longest := new(big.Int).Lsh(big.NewInt(1), 8*license.SerialLength)
	kept, serials, err := revoked(new(big.Int).Sub(longest, big.NewInt(1)), big.NewInt(0), big.NewInt(7), big.NewInt(0))
	require.NoError(t, err)
	require.Equal(t, license.CRL{ThisMillis: 5, Revoked: 3}, kept)
	zero, ones := make([]byte, license.SerialLength), bytes.Repeat([]byte{0xff}, license.SerialLength)
	require.Equal(t, slices.Concat(zero, zero[1:], []byte{7}, ones), serials)
	for _, wrong := range []*big.Int{longest, big.NewInt(-1)} {
		_, _, err = revoked(wrong)
		require.ErrorContains(t, err, "negative or longer than 20 bytes")
	}
	many := slices.Repeat([]*big.Int{big.NewInt(1)}, core.MaxRevoked)
	_, _, err = revoked(many...)
	require.NoError(t, err)
	_, _, err = revoked(append(many, big.NewInt(2))...)
	require.ErrorContains(t, err, "revokes more than")
}

// renewed returns a self-signed certificate of a CA's key under a name, for some more days.
func (ca *testCA) renewed(name string, days int) *testCA {
	ca.t.Helper()
	testSerial++
	template := &x509.Certificate{
		SerialNumber: big.NewInt(testSerial), Subject: pkix.Name{CommonName: name}, NotBefore: ca.cert.NotBefore, NotAfter: ca.cert.NotAfter.AddDate(0, 0, days),
		IsCA: true, BasicConstraintsValid: true, KeyUsage: ca.cert.KeyUsage,
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, ca.key.Public(), ca.key)
	require.NoError(ca.t, err)
	cert, err := x509.ParseCertificate(der)
	require.NoError(ca.t, err)
	return &testCA{t: ca.t, cert: cert, key: ca.key}
}

// TestRenewedCAInFile: of several certificates of a CA, the one that lasts longest counts.
func TestRenewedCAInFile(t *testing.T) {
	old := newTestCA(t, "Acme Root", nil, nil)
	renewed := old.renewed("Acme Root", 30)
	for _, file := range []string{old.pem() + renewed.pem(), renewed.pem() + old.pem()} {
		p := newPool(t, 5, 0)
		items := p.as(p.admin(), "POST", pathClientCAs, member("certificates", file)).wants(t, 201, "").body["items"].([]any)
		require.Len(t, items, 1)
		require.Equal(t, *timeText(renewed.cert.NotAfter.UnixMilli()), items[0].(map[string]any)["expires_at"])
	}
}

// TestRevocationListOfSharedKey: of two CAs with one key, a list belongs to the one whose name it has.
func TestRevocationListOfSharedKey(t *testing.T) {
	p := newPool(t, 5, 0)
	first := newTestCA(t, "Acme Old Name", nil, nil)
	second := first.renewed("Acme New Name", 0)
	session := p.trusting(first, second)
	for number, ca := range []*testCA{first, second} {
		items := p.as(session, "POST", pathClientCRL, member("crl", pemOf(pemCRL, ca.crl(int64(number+1), time.Now().Add(time.Hour))))).wants(t, 200, "").body["items"].([]any)
		require.Equal(t, strconv.Itoa(number+1), items[number].(map[string]any)["crl"].(map[string]any)["number"])
		if number == 0 {
			require.Nil(t, items[1].(map[string]any)["crl"])
		}
	}
}

func TestFormsOfFiles(t *testing.T) {
	ca := newTestCA(t, "Acme", nil, nil)
	key, err := x509.MarshalPKCS8PrivateKey(ca.key)
	require.NoError(t, err)
	for _, file := range []string{pemOf("TRUSTED CERTIFICATE", ca.cert.Raw), pemOf("X509 CERTIFICATE", ca.cert.Raw), "\ufeff" + string(ca.cert.Raw),
		"\xff\xfe" + strings.Join(strings.Split(ca.pem(), ""), "\x00") + "\x00"} {
		found, err := derOf([]byte(file), pemCertificate)
		require.NoError(t, err)
		require.Equal(t, [][]byte{ca.cert.Raw}, found)
	}
	crl := pemOf(pemCRL, ca.crl(1, time.Now().Add(time.Hour)))
	for file, want := range map[string]string{
		string(key): "contains a private key", pemOf("NEW CERTIFICATE REQUEST", key): "is a request", ca.pem(): "is a certificate, not a revocation list",
		pemOf("X509 CERTIFICATE", ca.cert.Raw): "is neither PEM nor DER", crl + crl: "has several revocation lists", pemOf(pemCRL, key): "can't be read as a revocation list",
	} {
		_, err := parseCRL([]byte(file))
		require.ErrorContains(t, err, want)
	}
	now := time.Now()
	require.NoError(t, checkCA(&x509.Certificate{BasicConstraintsValid: true, IsCA: true, NotAfter: now}, now), "one without key usages may do all")
	require.Error(t, checkCA(&x509.Certificate{IsCA: true, NotAfter: now}, now))
	require.Error(t, checkCA(&x509.Certificate{BasicConstraintsValid: true, NotAfter: now}, now))
}

func TestStatusOfACA(t *testing.T) {
	cert := newTestCA(t, "Acme", nil, nil).cert
	ca := &license.ClientCA{Certificate: cert.Raw, CRL: license.CRL{ThisMillis: 1, NextMillis: cert.NotAfter.UnixMilli()}}
	for later, want := range map[time.Duration]string{0: "active false", time.Millisecond: "expired true"} {
		shown := callAt(cert.NotAfter.Add(later)).showClientCA(ca)
		require.Equal(t, want, fmt.Sprint(shown.Status, " ", shown.CRL.Overdue))
		require.Equal(t, timeText(ca.CRL.NextMillis), shown.ExpiresAt)
		require.Nil(t, shown.CRL.Number)
	}
	ca.CRL.NextMillis = 0
	require.False(t, tenantsCall().showClientCA(ca).CRL.Overdue, "the list names no next one")
}
