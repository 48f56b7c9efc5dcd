package api

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/node/engine"
)

// TestRevokedIssuer: a tenant has uploaded its root and its issuing CA, which the root has revoked. Nothing
// that the issuing CA's key signs counts, even where no valid chain leads to the root.
func TestRevokedIssuer(t *testing.T) {
	address, _, roots := edgeWithTLS(t, Config{})
	for name, change := range map[string]func(*x509.Certificate){
		"the root allows one CA below it": func(cert *x509.Certificate) { cert.MaxPathLen = 1 },
		"the root has expired":            func(cert *x509.Certificate) { cert.NotAfter = time.Now().Add(-time.Minute) },
	} {
		p := newPool(t, 50, 0)
		host := string(p.tenant) + ".localhost"
		root := newTestCA(t, "Acme Root", nil, change)
		issuing := newTestCA(t, "Acme Issuing", root, nil)
		session := p.trusting(issuing)
		p.putCA(root)
		key, _ := p.generate(session, `,"require_mtls":true`)
		direct, below := issuing.client("ws", nil), newTestCA(t, "One more", issuing, nil).client("ws", nil)
		for _, shown := range []*tls.Certificate{&direct, &below} {
			require.Equal(t, 201, checkoutBy(t, machineOf(t, host, roots, false, shown), address, host, key).status, name)
		}
		p.as(session, "POST", pathClientCRL, member("crl", pemOf(pemCRL, root.crl(1, time.Now().Add(time.Hour), tls.Certificate{Leaf: issuing.cert})))).wants(t, 200, "")
		for _, shown := range []*tls.Certificate{&direct, &below} {
			require.Contains(t, checkoutBy(t, machineOf(t, host, roots, false, shown), address, host, key).detail, "an intermediate CA whose own certificate is revoked", name)
		}
	}
}

// TestRootAddedAtAnotherNode: a node that has verified a certificate soon learns of a CA above its issuer.
func TestRootAddedAtAnotherNode(t *testing.T) {
	p := newPool(t, 500, 0)
	root := newTestCA(t, "Acme Root", nil, nil)
	issuing := newTestCA(t, "Acme Issuing", root, nil)
	session := p.trusting(issuing)
	address, _, roots := edgeWithTLS(t, Config{}) // has its own view of the CAs
	host := string(p.tenant) + ".localhost"
	key, _ := p.generate(session, `,"require_mtls":true`)
	client := machineOf(t, host, roots, false, ptr(issuing.client("ws", nil)))
	require.Equal(t, 201, checkoutBy(t, client, address, host, key).status)
	p.as(session, "POST", pathClientCAs, member("certificates", root.pem())).wants(t, 201, "")
	p.as(session, "POST", pathClientCRL, member("crl", pemOf(pemCRL, root.crl(1, time.Now().Add(time.Hour), tls.Certificate{Leaf: issuing.cert})))).wants(t, 200, "")
	require.Eventually(t, func() bool { return checkoutBy(t, client, address, host, key).status == 403 }, 15*time.Second, 100*time.Millisecond)
}

// TestLongNames: what a node keeps of a certificate, and sends with each operation, is small.
func TestLongNames(t *testing.T) {
	p := newPool(t, 5, 0)
	root := newTestCA(t, "Acme Root", nil, nil)
	limited := newTestCA(t, "Limited", root, func(cert *x509.Certificate) { cert.PermittedDNSDomains = []string{"acme.com"} })
	p.trusting(root)
	long := strings.Repeat("a", 100_000)
	many := func(cert *x509.Certificate) {
		for range 50 {
			cert.DNSNames = append(cert.DNSNames, long[:100])
		}
	}
	v := newTrusts(live.shard, nil)
	for i, c := range []struct {
		shown   tls.Certificate
		problem string
	}{
		{newTestCA(t, "Stranger", nil, nil).client(long, many), "cert_other_ca"},
		{root.client(long, nil), ""},
		{root.client("ws", many), "its alternative names have more than 4096 bytes"},
		{limited.client("ws", func(cert *x509.Certificate) { cert.DNSNames = []string{long} }), "cert_invalid"},
	} {
		found, err := v.check(p.tenant, [32]byte{byte(i)}, func() ([]*x509.Certificate, error) {
			return []*x509.Certificate{c.shown.Leaf, limited.cert}, nil
		})
		require.NoError(t, err)
		require.Contains(t, found.certificate.Problem, c.problem)
		require.Equal(t, c.problem == "", found.certificate.Problem == "")
		require.Less(t, found.certificate.Msgsize(), 1000)
		require.False(t, len(found.certificate.Name) > 0 && len(found.certificate.Name) <= maxCertName, "a key could demand what is left")
	}
	longest, err := describe(root.client(long[:maxCertName], nil).Leaf)
	require.NoError(t, err)
	require.Equal(t, long[:maxCertName], longest.Name)
}

// TestUntrustedWithoutLeader: a certificate that doesn't count is no reason to refuse a request that needs
// none while the tenant's leader can't be asked.
func TestUntrustedWithoutLeader(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	node, err := engine.Start(nodeConfig("alone", t.TempDir()))
	require.NoError(t, err)
	v := newTrusts(node.Shard, nil)
	require.NoError(t, node.Boot(ctx))
	require.GreaterOrEqual(t, v.shard.Format(), ownCAsFormat)
	require.NoError(t, node.Node.Shutdown(ctx))
	known := &trust{readAt: time.Now().Add(time.Hour), checked: newCache[[32]byte, *checked](1)}
	v.tenants.Add("acme", known)
	shown := newTestCA(t, "Stranger", nil, nil).client("ws", nil)
	found, err := v.check("acme", [32]byte{}, func() ([]*x509.Certificate, error) { return []*x509.Certificate{shown.Leaf}, nil })
	require.NoError(t, err)
	require.Equal(t, "cert_other_ca", found.certificate.Problem)
	require.Zero(t, known.checked.Len(), "the leader may know its CA")
}

// TestHowLongAVerdictHolds: a minute, or until the chain expires; one that is negative a second.
func TestHowLongAVerdictHolds(t *testing.T) {
	own, clusters := newTestCA(t, "Acme", nil, nil), newTestCA(t, "Cluster", nil, nil)
	poolOf := func(ca *testCA) *x509.CertPool {
		roots := x509.NewCertPool()
		roots.AddCert(ca.cert)
		return roots
	}
	tenant, leaf := &trust{cas: []*x509.Certificate{own.cert}, roots: poolOf(own)}, own.client("ws", nil).Leaf
	at := func(when time.Time) string { return when.UTC().Format(time.RFC3339) }
	server := own.client("ws", func(c *x509.Certificate) { c.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth} }).Leaf
	for _, c := range []struct {
		cert      *x509.Certificate
		now       time.Time
		holds     time.Duration
		problem   string
		byCluster bool
	}{
		{leaf, leaf.NotBefore, time.Minute, "", false},
		{leaf, leaf.NotAfter.Add(-5 * time.Second), 5 * time.Second, "", false},
		{leaf, leaf.NotAfter.Add(time.Second), time.Second, core.WhyCertExpired.Text("ws", at(leaf.NotAfter)), false},
		{leaf, leaf.NotBefore.Add(-time.Second), time.Second, core.WhyCertNotYet.Text("ws", at(leaf.NotBefore)), false},
		{server, time.Now(), time.Second, core.WhyCertPurpose.Text(), false},
		{clusters.client("ws", nil).Leaf, time.Now(), time.Minute, "", true},
		{newTestCA(t, "Other", nil, nil).client("ws", nil).Leaf, time.Now(), time.Second, core.WhyCertOtherCA.Text(), false},
	} {
		found := tenant.verify([]*x509.Certificate{c.cert}, poolOf(clusters), c.now)
		require.Equal(t, []any{c.holds, c.problem, c.byCluster}, []any{found.until.Sub(c.now), found.certificate.Problem, found.certificate.ByCluster})
	}
}

// TestHandshakesGetTheCurrentConfiguration, in which certificates may have been replaced.
func TestHandshakesGetTheCurrentConfiguration(t *testing.T) {
	require.Nil(t, live.server.TLS(nil))
	p, ca := newPool(t, 1, 0), newTestCA(t, "Acme", nil, nil)
	p.putCA(ca)
	current := &tls.Config{MinVersion: tls.VersionTLS13}
	secured := live.server.TLS(&tls.Config{MinVersion: tls.VersionTLS12, GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) { return current, nil }})
	for name, asksForOwn := range map[string]bool{strings.ToUpper(p.host()): true, string(p.tenant): false, "localhost": false} {
		if asksForOwn {
			_, err := live.server.trusts.read(p.tenant, time.Now(), false) // a handshake waits for a second only
			require.NoError(t, err)
		}
		got, err := secured.GetConfigForClient(&tls.ClientHelloInfo{ServerName: name})
		require.NoError(t, err)
		require.Equal(t, []any{current.MinVersion, asksForOwn}, []any{got.MinVersion, got.ClientCAs != nil}, name)
	}
	require.Nil(t, current.ClientCAs)
	for _, failure := range []error{nil, io.EOF} {
		first := &tls.Config{MinVersion: tls.VersionTLS12, GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) { return nil, failure }}
		got, err := live.server.TLS(first).GetConfigForClient(&tls.ClientHelloInfo{})
		require.Equal(t, []any{failure, failure == nil}, []any{err, got == first})
	}
}

func TestLongestChain(t *testing.T) {
	p, cert := newPool(t, 1, 0), newTestCA(t, "Acme", nil, nil).client("ws", nil).Leaf
	for n, want := range map[int]string{10: core.WhyCertOtherCA.Text(), 11: core.WhyCertUnreadable.Text(errTooManyCerts)} {
		found, err := live.server.trusts.check(p.tenant, [32]byte{byte(n)}, func() ([]*x509.Certificate, error) { return slices.Repeat([]*x509.Certificate{cert}, n), nil })
		require.NoError(t, err)
		require.Equal(t, want, found.certificate.Problem)
	}
}
