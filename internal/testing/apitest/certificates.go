package apitest

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"encoding/pem"
	"io"
	"math/big"
	"net/http"
	"net/http/httptrace"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// TestCA is a CA of a customer.
type TestCA struct {
	t    testing.TB
	Cert *x509.Certificate
	Key  *ecdsa.PrivateKey
	over *TestCA // nil: a root
}

var testSerial int64

// NewTestCA makes a CA; change adapts its certificate.
func NewTestCA(t testing.TB, name string, over *TestCA, change func(*x509.Certificate)) *TestCA {
	t.Helper()
	ca := &TestCA{t: t, over: over}
	template := &x509.Certificate{
		Subject: pkix.Name{CommonName: name}, NotBefore: time.Now().Add(-48 * time.Hour), NotAfter: time.Now().Add(48 * time.Hour),
		IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign | x509.KeyUsageCRLSign,
	}
	if change != nil {
		change(template)
	}
	ca.Cert, ca.Key = over.sign(t, template)
	return ca
}

func (ca *TestCA) sign(t testing.TB, template *x509.Certificate) (*x509.Certificate, *ecdsa.PrivateKey) {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	require.NoError(t, err)
	testSerial++
	template.SerialNumber = big.NewInt(testSerial)
	parent, signer := template, key
	if ca != nil {
		parent, signer = ca.Cert, ca.Key
	}
	der, err := x509.CreateCertificate(rand.Reader, template, parent, key.Public(), signer)
	require.NoError(t, err)
	cert, err := x509.ParseCertificate(der)
	require.NoError(t, err)
	return cert, key
}

// Client issues a client certificate, with the intermediate ones up to the root.
func (ca *TestCA) Client(name string, change func(*x509.Certificate)) tls.Certificate {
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
		shown.Certificate = append(shown.Certificate, above.Cert.Raw)
	}
	return shown
}

func (ca *TestCA) PEM() string { return PEMOf("CERTIFICATE", ca.Cert.Raw) }

func PEMOf(kind string, der []byte) string {
	return string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}))
}

// CRL revokes certificates.
func (ca *TestCA) CRL(number int64, next time.Time, revoked ...tls.Certificate) []byte {
	ca.t.Helper()
	template := &x509.RevocationList{Number: big.NewInt(number), ThisUpdate: time.Now().Add(-time.Hour), NextUpdate: next}
	for _, cert := range revoked {
		template.RevokedCertificateEntries = append(template.RevokedCertificateEntries, x509.RevocationListEntry{SerialNumber: cert.Leaf.SerialNumber, RevocationTime: time.Now()})
	}
	der, err := x509.CreateRevocationList(rand.Reader, template, ca.Cert, ca.Key)
	require.NoError(ca.t, err)
	return der
}

// Member returns a JSON object with one text.
func Member(name, text string) string {
	b, err := json.Marshal(map[string]string{name: text})
	if err != nil {
		panic(err)
	}
	return string(b)
}

// MachineOf is a customer's computer, which presents a certificate whoever asks; nil: none.
func MachineOf(t *testing.T, host string, roots *x509.CertPool, h2 bool, shown *tls.Certificate) *http.Client {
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

// Outcome is what came of a checkout.
type Outcome struct {
	Status              int
	Code, Layer, Detail string
	Reused              bool // the connection
}

// CheckoutBy checks a seat out at an address of https.
func CheckoutBy(t *testing.T, client *http.Client, address, host, key string, headers ...Header) (got Outcome) {
	t.Helper()
	request, err := http.NewRequest(http.MethodPost, "https://"+address+PathCheckout, strings.NewReader(`{"product_id":"cad","user":"u"}`))
	require.NoError(t, err)
	request.Host = host
	request.Header.Set("Authorization", "Bearer "+key)
	for _, h := range headers {
		request.Header.Add(h.Name, h.Value)
	}
	request = request.WithContext(httptrace.WithClientTrace(request.Context(), &httptrace.ClientTrace{
		GotConn: func(info httptrace.GotConnInfo) { got.Reused = info.Reused },
	}))
	response, err := client.Do(request)
	require.NoError(t, err)
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	require.NoError(t, err)
	var body struct{ Code, Layer, Detail string }
	require.NoError(t, json.Unmarshal(text, &body), string(text))
	got.Status, got.Code, got.Layer, got.Detail = response.StatusCode, body.Code, body.Layer, body.Detail
	return got
}

// Renewed returns a self-signed certificate of a CA's key under a name, for some more days.
func (ca *TestCA) Renewed(name string, days int) *TestCA {
	ca.t.Helper()
	testSerial++
	template := &x509.Certificate{
		SerialNumber: big.NewInt(testSerial), Subject: pkix.Name{CommonName: name}, NotBefore: ca.Cert.NotBefore, NotAfter: ca.Cert.NotAfter.AddDate(0, 0, days),
		IsCA: true, BasicConstraintsValid: true, KeyUsage: ca.Cert.KeyUsage,
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, ca.Key.Public(), ca.Key)
	require.NoError(ca.t, err)
	cert, err := x509.ParseCertificate(der)
	require.NoError(ca.t, err)
	return &TestCA{t: ca.t, Cert: cert, Key: ca.Key}
}

// Committed runs a command of the tenant and returns its result.
func Committed[P, R any, PM fsm.Message[P], RM fsm.Result[R]](p *Pool, c license.Command[P, R], payload PM) RM {
	p.T.Helper()
	result, _, err := shard.Do[P, R, PM, RM](context.Background(), Live.Shard, p.Tenant, c, payload)
	require.NoError(p.T, err)
	return result
}

// SelfSigned returns a certificate for server and client, and a pool that
// trusts it.
func SelfSigned(t *testing.T, names ...string) (tls.Certificate, *x509.CertPool) {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	require.NoError(t, err)
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "ws-042"}, DNSNames: names,
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour),
		IsCA: true, BasicConstraintsValid: true,
		KeyUsage:    x509.KeyUsageDigitalSignature | x509.KeyUsageCertSign,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	require.NoError(t, err)
	parsed, err := x509.ParseCertificate(der)
	require.NoError(t, err)
	roots := x509.NewCertPool()
	roots.AddCert(parsed)
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}, roots
}

func ByteSequence(cert *x509.Certificate) string {
	return ":" + base64.StdEncoding.EncodeToString(cert.Raw) + ":"
}

// OverH2 returns a function that sends requests over an HTTP/2 connection of their own, and returns
// the status, or 0 if there was no answer.
func (p *Pool) OverH2(address string, roots *x509.CertPool) (post func(path, key string, body io.Reader) int) {
	host := string(p.Tenant) + ".localhost"
	transport := &http.Transport{ForceAttemptHTTP2: true, TLSClientConfig: &tls.Config{ServerName: host, RootCAs: roots}}
	transport.ExpectContinueTimeout = time.Minute
	p.T.Cleanup(transport.CloseIdleConnections)
	return func(path, key string, body io.Reader) int {
		request, err := http.NewRequest(http.MethodPost, "https://"+address+path, body)
		if err != nil {
			return 0
		}
		request.Host = host
		request.Header.Set("Authorization", "Bearer "+key)
		if _, piped := body.(*io.PipeReader); piped { // a write to the pipe then waits until the server reads the body
			request.Header.Set("Expect", "100-continue")
		}
		response, err := transport.RoundTrip(request)
		if err != nil {
			return 0
		}
		_, _ = io.Copy(io.Discard, response.Body)
		_ = response.Body.Close()
		return response.StatusCode
	}
}

// Trusting gives a tenant the CAs, and returns the session of its owner.
func (p *Pool) Trusting(cas ...*TestCA) (session string) {
	p.T.Helper()
	session = p.Admin()
	for _, ca := range cas {
		p.As(session, "POST", PathCAs, Member("certificates", ca.PEM())).Wants(p.T, 201, "")
	}
	return session
}

// PutCA adds a CA without a user.
func (p *Pool) PutCA(ca *TestCA) core.ClientCAID {
	p.T.Helper()
	sum := sha256.Sum256(slices.Concat(ca.Cert.RawSubject, ca.Cert.RawSubjectPublicKeyInfo))
	id := core.ClientCAID("ca-" + hex.EncodeToString(sum[:16]))
	Committed(p, license.OpPutClientCAs, &license.PutClientCAs{By: license.By{Platform: true}, CAs: []license.ClientCA{{ID: id, Subject: "CA", Certificate: ca.Cert.Raw}}})
	return id
}
