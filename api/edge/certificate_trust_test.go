package edge

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/node/engine"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

// TestLongNames: what a node keeps of a certificate, and sends with each operation, is small.
func TestLongNames(t *testing.T) {
	p := apitest.NewPool(t, 5, 0)
	root := apitest.NewTestCA(t, "Acme Root", nil, nil)
	limited := apitest.NewTestCA(t, "Limited", root, func(cert *x509.Certificate) { cert.PermittedDNSDomains = []string{"acme.com"} })
	p.Trusting(root)
	long := strings.Repeat("a", 100_000)
	many := func(cert *x509.Certificate) {
		for range 50 {
			cert.DNSNames = append(cert.DNSNames, long[:100])
		}
	}
	v := newTrusts(apitest.Live.Shard, nil)
	for i, c := range []struct {
		shown   tls.Certificate
		problem string
	}{
		{apitest.NewTestCA(t, "Stranger", nil, nil).Client(long, many), "cert_other_ca"},
		{root.Client(long, nil), ""},
		{root.Client("ws", many), "its alternative names have more than 4096 bytes"},
		{limited.Client("ws", func(cert *x509.Certificate) { cert.DNSNames = []string{long} }), "cert_invalid"},
	} {
		found, err := v.check(p.Tenant, [32]byte{byte(i)}, func() ([]*x509.Certificate, error) {
			return []*x509.Certificate{c.shown.Leaf, limited.Cert}, nil
		})
		require.NoError(t, err)
		require.Contains(t, found.certificate.Problem, c.problem)
		require.Equal(t, c.problem == "", found.certificate.Problem == "")
		require.Less(t, found.certificate.Msgsize(), 1000)
		require.False(t, len(found.certificate.Name) > 0 && len(found.certificate.Name) <= MaxCertName, "a key could demand what is left")
	}
	longest, err := describe(root.Client(long[:MaxCertName], nil).Leaf)
	require.NoError(t, err)
	require.Equal(t, long[:MaxCertName], longest.Name)
}

// TestUntrustedWithoutLeader: a certificate that doesn't count is no reason to refuse a request that needs
// none while the tenant's leader can't be asked.
func TestUntrustedWithoutLeader(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	node, err := engine.Start(apitest.NodeConfig("alone", t.TempDir()))
	require.NoError(t, err)
	v := newTrusts(node.Shard, nil)
	require.NoError(t, node.Boot(ctx))
	require.NoError(t, node.Node.Shutdown(ctx))
	known := &trust{readAt: time.Now().Add(time.Hour), checked: newCache[[32]byte, *checked](1)}
	v.tenants.Add("acme", known)
	shown := apitest.NewTestCA(t, "Stranger", nil, nil).Client("ws", nil)
	found, err := v.check("acme", [32]byte{}, func() ([]*x509.Certificate, error) { return []*x509.Certificate{shown.Leaf}, nil })
	require.NoError(t, err)
	require.Equal(t, "cert_other_ca", found.certificate.Problem)
	require.Zero(t, known.checked.Len(), "the leader may know its CA")
}

// TestHowLongAVerdictHolds: a minute, or until the chain expires; one that is negative a second.
func TestHowLongAVerdictHolds(t *testing.T) {
	own, clusters := apitest.NewTestCA(t, "Acme", nil, nil), apitest.NewTestCA(t, "Cluster", nil, nil)
	poolOf := func(ca *apitest.TestCA) *x509.CertPool {
		roots := x509.NewCertPool()
		roots.AddCert(ca.Cert)
		return roots
	}
	tenant, leaf := &trust{cas: []*x509.Certificate{own.Cert}, roots: poolOf(own)}, own.Client("ws", nil).Leaf
	at := func(when time.Time) string { return when.UTC().Format(time.RFC3339) }
	server := own.Client("ws", func(c *x509.Certificate) { c.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth} }).Leaf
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
		{clusters.Client("ws", nil).Leaf, time.Now(), time.Minute, "", true},
		{apitest.NewTestCA(t, "Other", nil, nil).Client("ws", nil).Leaf, time.Now(), time.Second, core.WhyCertOtherCA.Text(), false},
	} {
		found := tenant.verify([]*x509.Certificate{c.cert}, poolOf(clusters), c.now)
		require.Equal(t, []any{c.holds, c.problem, c.byCluster}, []any{found.until.Sub(c.now), found.certificate.Problem, found.certificate.ByCluster})
	}
}

// TestHandshakesGetTheCurrentConfiguration, in which certificates may have been replaced.
func TestHandshakesGetTheCurrentConfiguration(t *testing.T) {
	require.Nil(t, liveEdge().TLS(nil))
	p, ca := apitest.NewPool(t, 1, 0), apitest.NewTestCA(t, "Acme", nil, nil)
	p.PutCA(ca)
	current := &tls.Config{MinVersion: tls.VersionTLS13}
	secured := liveEdge().TLS(&tls.Config{MinVersion: tls.VersionTLS12, GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) { return current, nil }})
	for name, asksForOwn := range map[string]bool{strings.ToUpper(p.Host()): true, string(p.Tenant): false, "localhost": false} {
		if asksForOwn {
			_, err := liveEdge().trusts.read(p.Tenant, time.Now(), false) // a handshake waits for a second only
			require.NoError(t, err)
		}
		got, err := secured.GetConfigForClient(&tls.ClientHelloInfo{ServerName: name})
		require.NoError(t, err)
		require.Equal(t, []any{current.MinVersion, asksForOwn}, []any{got.MinVersion, got.ClientCAs != nil}, name)
	}
	require.Nil(t, current.ClientCAs)
	for _, failure := range []error{nil, io.EOF} {
		first := &tls.Config{MinVersion: tls.VersionTLS12, GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) { return nil, failure }}
		got, err := liveEdge().TLS(first).GetConfigForClient(&tls.ClientHelloInfo{})
		require.Equal(t, []any{failure, failure == nil}, []any{err, got == first})
	}
}

func TestLongestChain(t *testing.T) {
	p, cert := apitest.NewPool(t, 1, 0), apitest.NewTestCA(t, "Acme", nil, nil).Client("ws", nil).Leaf
	for n, want := range map[int]string{10: core.WhyCertOtherCA.Text(), 11: core.WhyCertUnreadable.Text(errTooManyCerts)} {
		found, err := liveEdge().trusts.check(p.Tenant, [32]byte{byte(n)}, func() ([]*x509.Certificate, error) { return slices.Repeat([]*x509.Certificate{cert}, n), nil })
		require.NoError(t, err)
		require.Equal(t, want, found.certificate.Problem)
	}
}

// TestClientCAFiles: what can be uploaded, and what is said of the rest.
func TestClientCAFiles(t *testing.T) {
	p := apitest.NewPool(t, 5, 0)
	session := p.Admin()
	root := apitest.NewTestCA(t, "Acme Root", nil, nil)
	issuing := apitest.NewTestCA(t, "Acme Issuing", root, nil)
	key, err := x509.MarshalPKCS8PrivateKey(root.Key)
	require.NoError(t, err)
	leaf := root.Client("ws-042", nil)
	dead := apitest.NewTestCA(t, "Dead", nil, func(cert *x509.Certificate) { cert.NotAfter = time.Now().Add(-time.Hour) })
	idle := apitest.NewTestCA(t, "Idle", nil, func(cert *x509.Certificate) { cert.KeyUsage = x509.KeyUsageCRLSign })
	crl := root.CRL(1, time.Now().Add(time.Hour))
	add := func(text string) *apitest.Reply {
		return p.As(session, "POST", apitest.PathCAs, apitest.Member("certificates", text))
	}
	for text, says := range map[string]string{
		"":                                "is neither PEM nor DER",
		"hello":                           "is neither PEM nor DER",
		apitest.PEMOf("PRIVATE KEY", key): "contains a private key, which must never leave your machine",
		root.PEM() + apitest.PEMOf("EC PRIVATE KEY", key):               "contains a private key",
		base64.StdEncoding.EncodeToString(leaf.Certificate[0]):          "certificate 1 (ws-042) is not a CA's",
		root.PEM() + apitest.PEMOf(PEMCertificate, leaf.Certificate[0]): "certificate 2 (ws-042) is not a CA's",
		dead.PEM() + root.PEM():                                         "certificate 1 (Dead) expired at 20",
		dead.PEM():                                                      "certificate 1 (Dead) expired at 20",
		idle.PEM():                                                      "certificate 1 (Idle) is of a CA that may not sign certificates",
		apitest.PEMOf("PUBLIC KEY", key):                                "is neither PEM nor DER",
		apitest.PEMOf(PEMCRL, crl):                                      "is a revocation list: POST it to /api/v1/client-cas/crl",
		apitest.PEMOf("CERTIFICATE REQUEST", key):                       "is a request for a certificate",
		apitest.PEMOf("PKCS7", key):                                     "openssl pkcs7 -print_certs",
		apitest.PEMOf(PEMCertificate, root.Cert.Raw[:100]):              "certificate 1 can't be read",
	} {
		r := add(text).Wants(t, 422, "invalid_field")
		require.Contains(t, r.Text("detail"), says)
		require.Equal(t, "/certificates", r.Body["errors"].([]any)[0].(map[string]any)["pointer"])
	}
	require.Empty(t, p.As(session, "GET", apitest.PathCAs, "").Wants(t, 200, "").Body["items"])

	for _, text := range []string{
		root.PEM(), strings.ReplaceAll(root.PEM(), "\n", "\r\n"), "\ufeff" + root.PEM(), strings.ReplaceAll(root.PEM(), "\n", ""),
		"Certificate:\n    Data:\n" + root.PEM() + "\n", base64.StdEncoding.EncodeToString(root.Cert.Raw),
	} {
		items := add(text).Wants(t, 201, "").Body["items"].([]any)
		require.Len(t, items, 1, "the same CA again")
		require.Equal(t, "Acme Root", items[0].(map[string]any)["subject"])
	}
	liveEdge().trusts.tenants.Add(p.Tenant, &trust{})
	p.As(session, "POST", apitest.PathCAs, "\n "+apitest.Member("certificates", root.PEM())).Wants(t, 201, "")
	require.False(t, liveEdge().trusts.tenants.Contains(p.Tenant), "what the node has turned down may count now")
	// The body may be the file itself, as curl --data-binary sends it.
	for _, file := range [][]byte{[]byte(root.PEM() + issuing.PEM()), issuing.Cert.Raw} {
		request, err := http.NewRequest("POST", "http://"+apitest.Live.Edge+apitest.PathCAs, bytes.NewReader(file))
		require.NoError(t, err)
		request.Host = string(p.Tenant) + ".localhost"
		request.Header.Set("Authorization", "Bearer "+session)
		request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		response, err := apitest.Client.Do(request)
		require.NoError(t, err)
		require.NoError(t, response.Body.Close())
		require.Equal(t, 201, response.StatusCode)
	}
	var many strings.Builder
	for range core.MaxClientCAs - 1 {
		many.WriteString(apitest.NewTestCA(t, "more", nil, nil).PEM())
	}
	require.Contains(t, add(many.String()).Wants(t, 402, "plan_limit_exceeded").Text("detail"), "at most 10 CAs")
	require.Len(t, p.As(session, "GET", apitest.PathCAs, "").Wants(t, 200, "").Body["items"], 2)
}
