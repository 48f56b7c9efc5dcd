package api

import (
	"crypto/tls"
	"crypto/x509"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

// TestRevokedIssuer: a tenant has uploaded its root and its issuing CA, which the root has revoked. Nothing
// that the issuing CA's key signs counts, even where no valid chain leads to the root.
func TestRevokedIssuer(t *testing.T) {
	address, _, roots := edgeWithTLS(t, apitest.Config{})
	for name, change := range map[string]func(*x509.Certificate){
		"the root allows one CA below it": func(cert *x509.Certificate) { cert.MaxPathLen = 1 },
		"the root has expired":            func(cert *x509.Certificate) { cert.NotAfter = time.Now().Add(-time.Minute) },
	} {
		p := apitest.NewPool(t, 50, 0)
		host := string(p.Tenant) + ".localhost"
		root := apitest.NewTestCA(t, "Acme Root", nil, change)
		issuing := apitest.NewTestCA(t, "Acme Issuing", root, nil)
		session := p.Trusting(issuing)
		p.PutCA(root)
		key, _ := p.Generate(session, `,"require_mtls":true`)
		direct, below := issuing.Client("ws", nil), apitest.NewTestCA(t, "One more", issuing, nil).Client("ws", nil)
		for _, shown := range []*tls.Certificate{&direct, &below} {
			require.Equal(t, 201, apitest.CheckoutBy(t, apitest.MachineOf(t, host, roots, false, shown), address, host, key).Status, name)
		}
		p.As(session, "POST", apitest.PathCRL, apitest.Member("crl", apitest.PEMOf(edge.PEMCRL, root.CRL(1, time.Now().Add(time.Hour), tls.Certificate{Leaf: issuing.Cert})))).Wants(t, 200, "")
		for _, shown := range []*tls.Certificate{&direct, &below} {
			require.Contains(t, apitest.CheckoutBy(t, apitest.MachineOf(t, host, roots, false, shown), address, host, key).Detail, "an intermediate CA that is revoked", name)
		}
	}
}

// TestRootAddedAtAnotherNode: a node that has verified a certificate soon learns of a CA above its issuer.
func TestRootAddedAtAnotherNode(t *testing.T) {
	p := apitest.NewPool(t, 500, 0)
	root := apitest.NewTestCA(t, "Acme Root", nil, nil)
	issuing := apitest.NewTestCA(t, "Acme Issuing", root, nil)
	session := p.Trusting(issuing)
	address, _, roots := edgeWithTLS(t, apitest.Config{}) // has its own view of the CAs
	host := string(p.Tenant) + ".localhost"
	key, _ := p.Generate(session, `,"require_mtls":true`)
	client := apitest.MachineOf(t, host, roots, false, new(issuing.Client("ws", nil)))
	require.Equal(t, 201, apitest.CheckoutBy(t, client, address, host, key).Status)
	p.As(session, "POST", apitest.PathCAs, apitest.Member("certificates", root.PEM())).Wants(t, 201, "")
	p.As(session, "POST", apitest.PathCRL, apitest.Member("crl", apitest.PEMOf(edge.PEMCRL, root.CRL(1, time.Now().Add(time.Hour), tls.Certificate{Leaf: issuing.Cert})))).Wants(t, 200, "")
	require.Eventually(t, func() bool { return apitest.CheckoutBy(t, client, address, host, key).Status == 403 }, 15*time.Second, 100*time.Millisecond)
}
