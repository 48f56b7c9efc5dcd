package edge

import (
	"bytes"
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"errors"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/api/guard"
	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// A client presents its certificate in the TLS handshake. Where a trusted proxy ends TLS, the proxy
// passes it on in the fields of RFC 9440.
const (
	headerClientCert  = "Client-Cert"
	headerClientChain = "Client-Cert-Chain"
)

// certificate adds to the caller what is known about its client certificate.
func (c *Call) certificate() *problem.Problem {
	var sum [32]byte
	var parse func() ([]*x509.Certificate, error)
	if header := &c.HTTP.Request.Header; c.server.cfg.ProxyClientCerts && c.byProxy() {
		if len(header.Peek(headerClientCert)) == 0 {
			return nil // a certificate of the connection is the proxy's own
		}
		own := slices.Clone(header.PeekAll(headerClientCert)) // the next PeekAll reuses its slice
		chain := header.PeekAll(headerClientChain)
		sum = sha256.Sum256(bytes.Join(slices.Concat(own, [][]byte{nil}, chain), []byte{'\n'}))
		parse = func() ([]*x509.Certificate, error) { return forwardedCertificates(own, chain) }
	} else if g, isTLS := c.HTTP.Conn().(*guard.TLSConn); isTLS && len(g.Client().Certificates) > 0 {
		sum = g.Client().Sum
		parse = func() ([]*x509.Certificate, error) { return g.Client().Certificates, nil }
	} else {
		return nil
	}
	found, err := c.server.trusts.check(c.Tenant, sum, parse)
	if err != nil {
		return c.broken(err)
	}
	c.Caller.Certificate = &found.certificate
	return nil
}

var (
	errForwardedTwice = errors.New("a proxy has sent " + headerClientCert + " twice")
	errForwarded      = errors.New("a proxy has sent it neither as RFC 9440 says nor as URL-encoded PEM")
	errTooManyCerts   = errors.New("its chain is too long")
)

// maxChain bounds the certificates that a client may present.
const maxChain = 10

// forwardedCertificates parses what a proxy has passed on: byte sequences (RFC 9440), or the PEM of
// nginx's $ssl_client_escaped_cert.
func forwardedCertificates(own, chain [][]byte) ([]*x509.Certificate, error) {
	if len(own) != 1 {
		return nil, errForwardedTwice
	}
	items := []string{string(own[0])}
	for _, line := range chain {
		items = append(items, strings.Split(string(line), ",")...)
	}
	if len(items) > maxChain {
		return nil, errTooManyCerts
	}
	var certs []*x509.Certificate
	for _, item := range items {
		der, err := forwardedCertificate(strings.TrimSpace(item))
		if err != nil {
			return nil, err
		}
		cert, err := x509.ParseCertificate(der)
		if err != nil {
			return nil, errForwarded
		}
		certs = append(certs, cert)
	}
	return certs, nil
}

func forwardedCertificate(item string) ([]byte, error) {
	if text, ok := strings.CutPrefix(item, ":"); ok {
		text, _, _ = strings.Cut(text, ":") // parameters may follow
		der, err := base64.StdEncoding.DecodeString(text)
		if err != nil {
			return nil, errForwarded
		}
		return der, nil
	}
	text, err := url.PathUnescape(item)
	if err != nil {
		return nil, errForwarded
	}
	blocks := PEMBlocks([]byte(text))
	if len(blocks) != 1 || blocks[0].Type != PEMCertificate {
		return nil, errForwarded
	}
	return blocks[0].Bytes, nil
}

// maxCertNames bounds the alternative names of a certificate together, in bytes: they are in the log once
// for each operation of a batch.
const maxCertNames = 4 << 10

// describe returns the facts about a client certificate that don't depend on who trusts it.
func describe(cert *x509.Certificate) (license.Certificate, error) {
	name := cert.Subject.CommonName
	if len(name) > MaxCertName {
		name = strings.Clone(name[:MaxCertName+1]) // longer than any that a key can demand
	}
	d := license.Certificate{Name: name}
	if len(cert.DNSNames)+len(cert.EmailAddresses)+len(cert.URIs) > core.MaxCertSANs {
		return d, errors.New("it has too many alternative names")
	}
	size := 0
	add := func(text string, kind sanKind) {
		// What looks like a name of another kind must not pass for one.
		if san, is := ParseSAN(text); is == kind {
			d.SANs = append(d.SANs, san)
			size += len(san)
		}
	}
	for _, name := range cert.DNSNames {
		add(name, sanDNS)
	}
	for _, address := range cert.EmailAddresses {
		add(address, sanEmail)
	}
	for _, uri := range cert.URIs {
		add(uri.String(), sanURI)
	}
	if size > maxCertNames {
		return d, errors.New("its alternative names have more than " + strconv.Itoa(maxCertNames) + " bytes")
	}
	return d, nil
}

// sanKind is a kind of subject alternative name (RFC 5280, 4.2.1.6).
type sanKind uint8

// The kinds of subject alternative names.
const (
	SANNone sanKind = iota // not one of those that a key can demand
	sanDNS
	sanEmail
	sanURI
)

// ParseSAN returns a subject alternative name as it is compared: DNS names and the hosts of e-mail
// addresses and URIs are in lower case, and so is a URI's scheme (RFC 5280, 7.2, 7.4 and 7.5).
// Wildcards match only themselves.
func ParseSAN(text string) (string, sanKind) {
	if text == "" || len(text) > core.MaxCertSANLength || strings.ContainsFunc(text, func(r rune) bool { return r <= ' ' || r > '~' }) {
		return "", SANNone
	}
	if uri, err := url.Parse(text); err == nil && uri.Scheme != "" {
		uri.Host = strings.ToLower(uri.Host)
		return uri.String(), sanURI
	}
	if local, host, ok := strings.CutLast(text, "@"); ok {
		host = strings.ToLower(host)
		if local == "" || !isDNSName(host) {
			return "", SANNone
		}
		return local + "@" + host, sanEmail
	}
	if name := strings.ToLower(text); isDNSName(name) {
		return name, sanDNS
	}
	return "", SANNone
}

func isDNSName(lower string) bool {
	return lower != "" && !strings.ContainsFunc(lower, func(r rune) bool {
		return (r < 'a' || r > 'z') && (r < '0' || r > '9') && r != '-' && r != '.' && r != '_' && r != '*'
	})
}

// Limits of names.
const (
	MaxHostnameLength = 253 // RFC 1123
	MaxCertName       = 64  // ub-common-name of RFC 5280
)
