package api

import (
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/base64"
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
)

// proxyTo ends TLS in front of an edge, asks clients for a certificate and passes it on as told.
func proxyTo(t *testing.T, edge string, pass func(http.Header, []*x509.Certificate)) (address string, roots *x509.CertPool) {
	t.Helper()
	certificate, roots := selfSigned(t, "*.localhost")
	proxy := httptest.NewUnstartedServer(&httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) {
		r.SetURL(&url.URL{Scheme: "http", Host: edge})
		r.Out.Host = r.In.Host
		r.SetXForwarded()
		r.Out.Header.Del(headerClientCert)
		r.Out.Header.Del(headerClientChain)
		if certs := r.In.TLS.PeerCertificates; len(certs) > 0 {
			pass(r.Out.Header, certs)
		}
	}})
	proxy.TLS = &tls.Config{Certificates: []tls.Certificate{certificate}, ClientAuth: tls.RequestClientCert, MinVersion: tls.VersionTLS12}
	proxy.StartTLS()
	t.Cleanup(proxy.Close)
	return proxy.Listener.Addr().String(), roots
}

func byteSequence(cert *x509.Certificate) string {
	return ":" + base64.StdEncoding.EncodeToString(cert.Raw) + ":"
}

// likeRFC9440 passes certificates on as RFC 9440 says.
func likeRFC9440(to http.Header, certs []*x509.Certificate) {
	to.Set(headerClientCert, byteSequence(certs[0]))
	var chain []string
	for _, cert := range certs[1:] {
		chain = append(chain, byteSequence(cert))
	}
	if len(chain) > 0 {
		to.Set(headerClientChain, strings.Join(chain, ", "))
	}
}

// likeNginx passes the client's own certificate on as nginx's $ssl_client_escaped_cert.
func likeNginx(to http.Header, certs []*x509.Certificate) {
	to.Set(headerClientCert, url.PathEscape(pemOf(pemCertificate, certs[0].Raw)))
}

// TestCertificatesThroughProxies: a trusted proxy ends TLS, and one of its connections carries the
// requests of many clients.
func TestCertificatesThroughProxies(t *testing.T) {
	p := newPool(t, 100, 0)
	root, stranger := newTestCA(t, "Acme Root", nil, nil), newTestCA(t, "Stranger", nil, nil)
	issuing := newTestCA(t, "Acme Issuing", root, nil)
	session := p.trusting(root)
	key, _ := p.generate(session, `,"require_mtls":true,"client_cert_cn":"ws-042"`)
	host := string(p.tenant) + ".localhost"
	edge := serveAlso(t, Config{ProxyClientCerts: true, TrustedProxies: []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")}}, nil)
	right, under, revoked := root.client("ws-042", nil), issuing.client("ws-042", nil), root.client("ws-042", nil)
	for number, c := range []struct {
		name  string
		pass  func(http.Header, []*x509.Certificate)
		under string // what comes of a certificate of the intermediate CA
	}{{"RFC 9440", likeRFC9440, ""}, {"nginx", likeNginx, "client_certificate_mismatch"}} {
		address, roots := proxyTo(t, edge, c.pass)
		ask := func(shown *tls.Certificate, headers ...header) outcome {
			return checkoutBy(t, machineOf(t, host, roots, false, shown), address, host, key, headers...)
		}
		require.Equal(t, 201, ask(&right).status, c.name)
		got := ask(&under)
		require.Equal(t, c.under, got.code, "%s: %s", c.name, got.detail)
		require.Equal(t, 201, ask(&revoked).status, c.name)
		require.Equal(t, "client_certificate_required", ask(nil).code, "%s: the proxy's connection has seen others", c.name)
		require.Equal(t, "client_certificate_required", ask(nil, header{headerClientCert, byteSequence(right.Leaf)}).code, "%s: the client made it up", c.name)
		require.Equal(t, "client_certificate_mismatch", ask(ptr(stranger.client("ws-042", nil))).code, c.name)
		require.Contains(t, ask(ptr(root.client("ws-043", nil))).detail, "another common name", c.name)
		late := root.client("ws-042", func(cert *x509.Certificate) { cert.NotAfter = time.Now().Add(-time.Minute) })
		require.Contains(t, ask(&late).detail, "expired at", c.name)
		p.as(session, "POST", pathClientCRL, member("crl", pemOf(pemCRL, root.crl(int64(2*number+1), time.Now().Add(time.Hour), revoked)))).wants(t, 200, "")
		require.Contains(t, ask(&revoked).detail, "is revoked", c.name)
		p.as(session, "POST", pathClientCRL, member("crl", pemOf(pemCRL, root.crl(int64(2*number+2), time.Now().Add(time.Hour))))).wants(t, 200, "")
	}

	// The fields of anybody else are ignored, and those of a proxy that may only pass on what clients send.
	unaware := serveAlso(t, Config{TrustedProxies: []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")}}, nil)
	distant := serveAlso(t, Config{ProxyClientCerts: true, TrustedProxies: []netip.Prefix{netip.MustParsePrefix("10.0.0.0/8")}}, nil)
	body, authorization := `{"product_id":"cad","user":"u"}`, header{"Authorization", "Bearer " + key}
	for _, address := range []string{unaware, distant, live.edge} {
		send(t, address, host, "POST", pathCheckout, body, authorization, header{headerClientCert, byteSequence(right.Leaf)}).wants(t, 403, "client_certificate_required")
	}
	// What a trusted proxy sends wrongly is said, and harms no key that needs no certificate.
	for sent, says := range map[string]string{
		"nonsense": "neither as RFC 9440 says", ":AAAA:": "neither as RFC 9440 says", ":not base64:": "neither as RFC 9440 says", "%zz": "neither as RFC 9440 says",
	} {
		r := send(t, edge, host, "POST", pathCheckout, body, authorization, header{headerClientCert, sent}).wants(t, 403, "client_certificate_mismatch")
		require.Contains(t, r.text("detail"), says)
		send(t, edge, host, "POST", pathCheckout, body, header{"Authorization", "Bearer " + p.key}, header{headerClientCert, sent}).wants(t, 201, "")
	}
	_, err := forwardedCertificates([][]byte{[]byte(byteSequence(right.Leaf)), []byte(byteSequence(right.Leaf))}, nil)
	require.ErrorIs(t, err, errForwardedTwice)
}

// TestCertificatesOfProxies: a certificate that a proxy itself presents is no client's where proxies pass
// those on.
func TestCertificatesOfProxies(t *testing.T) {
	p := newPool(t, 50, 0)
	root := newTestCA(t, "Acme Root", nil, nil)
	key, _ := p.generate(p.trusting(root), `,"require_mtls":true`)
	host, own, client := string(p.tenant)+".localhost", root.client("proxy", nil), root.client("ws-042", nil)
	for passed, want := range map[bool]string{true: "client_certificate_required", false: ""} {
		address, _, roots := edgeWithTLS(t, Config{ProxyClientCerts: passed, TrustedProxies: []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")}})
		proxy := machineOf(t, host, roots, false, &own)
		require.Equal(t, want, checkoutBy(t, proxy, address, host, key).code)
		require.Equal(t, 201, checkoutBy(t, proxy, address, host, key, header{headerClientCert, byteSequence(client.Leaf)}).status)
	}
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
		san, kind := parseSAN(text)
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
		_, kind := parseSAN(text)
		require.Equal(t, sanNone, kind, text)
	}
	for want, name := range map[string]pkix.Name{
		"O=Acme": {Organization: []string{"Acme"}}, "a?b": {CommonName: "a\xff\nb"}, strings.Repeat("ä", 200): {CommonName: strings.Repeat("ä", 201)},
	} {
		require.Equal(t, want, subjectOf(&x509.Certificate{Subject: name}))
	}
}

func TestChainsOfProxies(t *testing.T) {
	ca := newTestCA(t, "Acme", nil, nil)
	one := byteSequence(ca.cert)
	forwarded := func(own string, chain int) error {
		certs, err := forwardedCertificates([][]byte{[]byte(own)}, slices.Repeat([][]byte{[]byte(one + ";a=1, " + one + "," + one)}, chain))
		require.True(t, err != nil || len(certs) == 1+3*chain)
		return err
	}
	require.NoError(t, forwarded(one, 3))
	require.ErrorIs(t, forwarded(one, 4), errTooManyCerts)
	for _, wrong := range []string{":!:", ":AAAA:", "%", "text", url.PathEscape(ca.pem() + ca.pem()), url.PathEscape(pemOf(pemCRL, ca.cert.Raw))} {
		require.ErrorIs(t, forwarded(wrong, 0), errForwarded, wrong)
	}
}
