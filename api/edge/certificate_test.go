package edge

import (
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

// proxyTo ends TLS in front of an edge, asks clients for a certificate and passes it on as told.
func proxyTo(t *testing.T, edge string, pass func(http.Header, []*x509.Certificate)) (address string, roots *x509.CertPool) {
	t.Helper()
	certificate, roots := apitest.SelfSigned(t, "*.localhost")
	proxy := httptest.NewUnstartedServer(&httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) {
		r.SetURL(&url.URL{Scheme: "http", Host: edge})
		r.Out.Host = r.In.Host
		r.SetXForwarded()
		r.Out.Header.Del(apitest.ClientCertField)
		r.Out.Header.Del(apitest.ClientChainField)
		if certs := r.In.TLS.PeerCertificates; len(certs) > 0 {
			pass(r.Out.Header, certs)
		}
	}})
	proxy.TLS = &tls.Config{Certificates: []tls.Certificate{certificate}, ClientAuth: tls.RequestClientCert, MinVersion: tls.VersionTLS12}
	proxy.StartTLS()
	t.Cleanup(proxy.Close)
	return proxy.Listener.Addr().String(), roots
}

// likeRFC9440 passes certificates on as RFC 9440 says.
func likeRFC9440(to http.Header, certs []*x509.Certificate) {
	to.Set(apitest.ClientCertField, apitest.ByteSequence(certs[0]))
	var chain []string
	for _, cert := range certs[1:] {
		chain = append(chain, apitest.ByteSequence(cert))
	}
	if len(chain) > 0 {
		to.Set(apitest.ClientChainField, strings.Join(chain, ", "))
	}
}

// likeNginx passes the client's own certificate on as nginx's $ssl_client_escaped_cert.
func likeNginx(to http.Header, certs []*x509.Certificate) {
	to.Set(apitest.ClientCertField, url.PathEscape(apitest.PEMOf(PEMCertificate, certs[0].Raw)))
}

// TestCertificatesThroughProxies: a trusted proxy ends TLS, and one of its connections carries the
// requests of many clients.
func TestCertificatesThroughProxies(t *testing.T) {
	p := apitest.NewPool(t, 100, 0)
	root, stranger := apitest.NewTestCA(t, "Acme Root", nil, nil), apitest.NewTestCA(t, "Stranger", nil, nil)
	issuing := apitest.NewTestCA(t, "Acme Issuing", root, nil)
	session := p.Trusting(root)
	key, _ := p.Generate(session, `,"require_mtls":true,"client_cert_cn":"ws-042"`)
	host := string(p.Tenant) + ".localhost"
	edge := apitest.ServeAlso(t, apitest.Config{ProxyClientCerts: true, TrustedProxies: []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")}}, nil)
	right, under, revoked := root.Client("ws-042", nil), issuing.Client("ws-042", nil), root.Client("ws-042", nil)
	for number, c := range []struct {
		name  string
		pass  func(http.Header, []*x509.Certificate)
		under string // what comes of a certificate of the intermediate CA
	}{{"RFC 9440", likeRFC9440, ""}, {"nginx", likeNginx, "client_certificate_mismatch"}} {
		address, roots := proxyTo(t, edge, c.pass)
		ask := func(shown *tls.Certificate, headers ...apitest.Header) apitest.Outcome {
			return apitest.CheckoutBy(t, apitest.MachineOf(t, host, roots, false, shown), address, host, key, headers...)
		}
		require.Equal(t, 201, ask(&right).Status, c.name)
		got := ask(&under)
		require.Equal(t, c.under, got.Code, "%s: %s", c.name, got.Detail)
		require.Equal(t, 201, ask(&revoked).Status, c.name)
		require.Equal(t, "client_certificate_required", ask(nil).Code, "%s: the proxy's connection has seen others", c.name)
		require.Equal(t, "client_certificate_required", ask(nil, apitest.Header{apitest.ClientCertField, apitest.ByteSequence(right.Leaf)}).Code, "%s: the client made it up", c.name)
		require.Equal(t, "client_certificate_mismatch", ask(new(stranger.Client("ws-042", nil))).Code, c.name)
		require.Contains(t, ask(new(root.Client("ws-043", nil))).Detail, "another common name", c.name)
		late := root.Client("ws-042", func(cert *x509.Certificate) { cert.NotAfter = time.Now().Add(-time.Minute) })
		require.Contains(t, ask(&late).Detail, "expired at", c.name)
		p.As(session, "POST", apitest.PathCRL, apitest.Member("crl", apitest.PEMOf(PEMCRL, root.CRL(int64(2*number+1), time.Now().Add(time.Hour), revoked)))).Wants(t, 200, "")
		require.Contains(t, ask(&revoked).Detail, "is revoked", c.name)
		p.As(session, "POST", apitest.PathCRL, apitest.Member("crl", apitest.PEMOf(PEMCRL, root.CRL(int64(2*number+2), time.Now().Add(time.Hour))))).Wants(t, 200, "")
	}

	// The fields of anybody else are ignored, and those of a proxy that may only pass on what clients send.
	unaware := apitest.ServeAlso(t, apitest.Config{TrustedProxies: []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")}}, nil)
	distant := apitest.ServeAlso(t, apitest.Config{ProxyClientCerts: true, TrustedProxies: []netip.Prefix{netip.MustParsePrefix("10.0.0.0/8")}}, nil)
	body, authorization := `{"product_id":"cad","user":"u"}`, apitest.Header{"Authorization", "Bearer " + key}
	for _, address := range []string{unaware, distant, apitest.Live.Edge} {
		apitest.Send(t, address, host, "POST", apitest.PathCheckout, body, authorization, apitest.Header{apitest.ClientCertField, apitest.ByteSequence(right.Leaf)}).Wants(t, 403, "client_certificate_required")
	}
	// What a trusted proxy sends wrongly is said, and harms no key that needs no certificate.
	for sent, says := range map[string]string{
		"nonsense": "neither as RFC 9440 says", ":AAAA:": "neither as RFC 9440 says", ":not base64:": "neither as RFC 9440 says", "%zz": "neither as RFC 9440 says",
	} {
		r := apitest.Send(t, edge, host, "POST", apitest.PathCheckout, body, authorization, apitest.Header{apitest.ClientCertField, sent}).Wants(t, 403, "client_certificate_mismatch")
		require.Contains(t, r.Text("detail"), says)
		apitest.Send(t, edge, host, "POST", apitest.PathCheckout, body, apitest.Header{"Authorization", "Bearer " + p.Key}, apitest.Header{apitest.ClientCertField, sent}).Wants(t, 201, "")
	}
	_, err := forwardedCertificates([][]byte{[]byte(apitest.ByteSequence(right.Leaf)), []byte(apitest.ByteSequence(right.Leaf))}, nil)
	require.ErrorIs(t, err, errForwardedTwice)
}

// TestSANs: which texts a key can demand, and as what they are compared.
func TestSANs(t *testing.T) {
	for text, want := range map[string]struct {
		san  string
		kind sanKind
	}{
		"WS-042.Acme.com": {"ws-042.acme.com", sanDNS}, "ws_1": {"ws_1", sanDNS}, "*.acme.com": {"*.acme.com", sanDNS},
		"Ann@ACME.com": {"Ann@acme.com", sanEmail}, "SPIFFE://Acme.com/A": {"spiffe://acme.com/A", sanURI}, "urn:uuid:0A": {"urn:uuid:0A", sanURI},
		"": {}, "ws 1": {}, "@acme.com": {}, "ann@": {}, "müller.de": {}, "a/b": {}, strings.Repeat("a", 513): {},
	} {
		san, kind := ParseSAN(text)
		require.Equal(t, want.san, san, text)
		require.Equal(t, want.kind, kind, text)
	}
}

func TestWhatIsKeptOfACertificate(t *testing.T) {
	uri, err := url.Parse("spiffe://Acme.com/A")
	require.NoError(t, err)
	got, err := describe(&x509.Certificate{
		Subject:  pkix.Name{CommonName: strings.Repeat("n", 70)},
		DNSNames: []string{"AZ09.az", "posing@acme.com"}, EmailAddresses: []string{"a~!@Acme.com", "posing.acme.com"}, URIs: []*url.URL{uri},
	})
	require.NoError(t, err)
	require.Equal(t, license.Certificate{Name: strings.Repeat("n", 65), SANs: []string{"az09.az", "a~!@acme.com", "spiffe://acme.com/A"}}, got)

	many, long := slices.Repeat([]string{"a"}, 99), slices.Repeat([]string{strings.Repeat("a", 512)}, 8)
	for cert, fits := range map[*x509.Certificate]bool{
		{DNSNames: many, URIs: []*url.URL{uri}}: true, {DNSNames: many, URIs: []*url.URL{uri}, EmailAddresses: many[:1]}: false,
		{DNSNames: long}: true, {DNSNames: append(long, "a")}: false,
	} {
		_, err := describe(cert)
		require.Equal(t, fits, err == nil, err)
	}
	for _, text := range []string{"a b@acme.com", "ä@acme.com", "a@acme/com", "a`", "a{", "a;"} {
		_, kind := ParseSAN(text)
		require.Equal(t, SANNone, kind, text)
	}
	for want, name := range map[string]pkix.Name{
		"O=Acme": {Organization: []string{"Acme"}}, "a?b": {CommonName: "a\xff\nb"}, strings.Repeat("ä", 200): {CommonName: strings.Repeat("ä", 201)},
	} {
		require.Equal(t, want, SubjectOf(&x509.Certificate{Subject: name}))
	}
}

func TestChainsOfProxies(t *testing.T) {
	ca := apitest.NewTestCA(t, "Acme", nil, nil)
	one := apitest.ByteSequence(ca.Cert)
	forwarded := func(own string, chain int) error {
		certs, err := forwardedCertificates([][]byte{[]byte(own)}, slices.Repeat([][]byte{[]byte(one + ";a=1, " + one + "," + one)}, chain))
		require.True(t, err != nil || len(certs) == 1+3*chain)
		return err
	}
	require.NoError(t, forwarded(one, 3))
	require.ErrorIs(t, forwarded(one, 4), errTooManyCerts)
	for _, wrong := range []string{":!:", ":AAAA:", "%", "text", url.PathEscape(ca.PEM() + ca.PEM()), url.PathEscape(apitest.PEMOf(PEMCRL, ca.Cert.Raw))} {
		require.ErrorIs(t, forwarded(wrong, 0), errForwarded, wrong)
	}
}
