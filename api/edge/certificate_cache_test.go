package edge

import (
	"cmp"
	"crypto/sha256"
	"crypto/x509"
	"io"
	"math/big"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
)

// knownCAs is a node's view of the tenant acme, whose leader and replica have CAs that a test chooses.
type knownCAs struct {
	*shardtest.Script
	t               *testing.T
	server          *Server
	leader, replica []*apitest.TestCA
	slow            time.Duration // how long a read takes
	code            core.Code
	events          []string
}

func newKnownCAs(t *testing.T, node *apitest.Probe, cas ...*apitest.TestCA) *knownCAs {
	k := &knownCAs{Script: shardtest.NewScript(t), t: t, server: edgeOf(node.Server), leader: cas, replica: cas}
	node.Engine = k.Script
	shardtest.Query(k.Script, license.QueryClientCAs, func(core.TenantID, *license.ListClientCAs) license.ClientCAs {
		from, cas := "replica", k.replica
		if k.AtLeader {
			from, cas = "leader", k.leader
		}
		k.events = append(k.events, from)
		time.Sleep(k.slow)
		list := license.ClientCAs{Code: k.code, Items: []license.ClientCA{{Certificate: []byte("no longer readable")}}}
		for _, ca := range cas {
			list.Items = append(list.Items, license.ClientCA{Certificate: ca.Cert.Raw})
		}
		return list
	})
	return k
}

// check returns, after a pause, what the node does to check a certificate, and what comes of it. nil can't be read.
func (k *knownCAs) check(pause time.Duration, cert *x509.Certificate) string {
	time.Sleep(pause)
	k.events = nil
	found, err := k.server.trusts.check("acme", sha256.Sum256(cmp.Or(cert, &x509.Certificate{}).Raw), func() ([]*x509.Certificate, error) {
		if k.events = append(k.events, "parse"); cert == nil {
			return nil, io.EOF
		}
		return []*x509.Certificate{cert}, nil
	})
	require.NoError(k.t, err)
	return strings.Join(append(k.events, cmp.Or(found.certificate.Problem, "valid")), " ")
}

// TestWhatANodeRemembersOfCertificates: CAs for a second, and a verdict while they stay the same. Only the leader's
// CAs turn a certificate down.
func TestWhatANodeRemembersOfCertificates(t *testing.T) {
	node := apitest.NewProbe(t)
	synctest.Test(t, func(t *testing.T) {
		first, second, added := apitest.NewTestCA(t, "First", nil, nil), apitest.NewTestCA(t, "Second", nil, nil), apitest.NewTestCA(t, "Added", nil, nil)
		k := newKnownCAs(t, node, first, second)
		ws, newcomer := first.Client("ws", nil).Leaf, added.Client("ws", nil).Leaf
		require.Equal(t, "replica parse valid", k.check(0, ws))
		require.Equal(t, "parse valid", k.check(0, second.Client("ws", nil).Leaf))
		require.Equal(t, "valid", k.check(time.Second, ws))
		require.Equal(t, "replica valid", k.check(time.Millisecond, ws))
		require.Equal(t, "replica parse valid", k.check(time.Minute-1001*time.Millisecond, ws))

		require.Equal(t, "parse leader cert_other_ca", k.check(0, newcomer))
		k.leader = append(k.leader, added)
		require.Equal(t, "cert_other_ca", k.check(999*time.Millisecond, newcomer))
		require.Equal(t, "parse leader valid", k.check(time.Millisecond, newcomer))
		require.Equal(t, "valid", k.check(0, newcomer))
		require.Equal(t, "parse valid", k.check(0, ws), "the CAs are others now")

		unreadable := core.WhyCertUnreadable.Text(io.EOF)
		k.replica = k.leader
		require.Equal(t, "parse "+unreadable, k.check(0, nil))
		require.Equal(t, "replica "+unreadable, k.check(59*time.Second, nil))
		require.Equal(t, "parse "+unreadable, k.check(time.Second, nil))

		node.Down = true
		time.Sleep(2 * time.Second)
		_, err := k.server.trusts.check("acme", [32]byte{}, nil)
		require.ErrorIs(t, err, cluster.ErrStorageFull)
	})
}

// TestHandshakeWaitsASecondForCAs, and then takes those that it has.
func TestHandshakeWaitsASecondForCAs(t *testing.T) {
	node := apitest.NewProbe(t)
	synctest.Test(t, func(t *testing.T) {
		first, second := apitest.NewTestCA(t, "First", nil, nil), apitest.NewTestCA(t, "Second", nil, nil)
		k := newKnownCAs(t, node, first)
		asksFor := func(pause time.Duration, ca *apitest.TestCA, took time.Duration) {
			t.Helper()
			time.Sleep(pause)
			began, want := time.Now(), x509.NewCertPool()
			want.AddCert(ca.Cert)
			require.True(t, want.Equal(k.server.clientCAsOf("acme.localhost")))
			require.Equal(t, took, time.Since(began))
			time.Sleep(k.slow)
			synctest.Wait()
		}
		asksFor(0, first, 0)
		k.replica = []*apitest.TestCA{second}
		asksFor(999*time.Millisecond, first, 0)
		asksFor(2*time.Millisecond, second, 0)
		k.replica, k.slow = []*apitest.TestCA{first}, 1500*time.Millisecond
		asksFor(2*time.Second, second, time.Second)
		k.slow, k.code = 0, core.NotFound
		asksFor(2*time.Second, first, 0)

		k.Tenants["nobody"] = directory.Tenant{}
		require.Nil(t, k.server.clientCAsOf("nobody.localhost"))
		require.Equal(t, []core.TenantID{"acme"}, k.server.trusts.tenants.Keys(), "strangers must not fill the cache")
	})
}

// TestChainThatTheLeaderIsTold has each certificate's serial number and issuer, up to the tenant's topmost CA.
func TestChainThatTheLeaderIsTold(t *testing.T) {
	now := time.Now().Truncate(time.Second)
	root := apitest.NewTestCA(t, "Root", nil, func(c *x509.Certificate) { c.NotAfter = now.Add(-time.Hour) })
	namesake := apitest.NewTestCA(t, "Root", nil, nil)
	issuing := apitest.NewTestCA(t, "Issuing", root, func(c *x509.Certificate) { c.NotAfter = now.Add(9 * time.Second) })
	tenant := &trust{cas: []*x509.Certificate{namesake.Cert, issuing.Cert, root.Cert}, roots: x509.NewCertPool()}
	for _, ca := range tenant.cas {
		tenant.roots.AddCert(ca)
	}
	leaf := issuing.Client("ws", nil).Leaf
	issuing.Cert.SerialNumber = big.NewInt(0x0102)
	leaf.SerialNumber = new(big.Int).Lsh(big.NewInt(1), 159)
	found := tenant.verify([]*x509.Certificate{leaf}, nil, now)
	require.Equal(t, license.Certificate{Name: "ws", Chain: []license.Issued{
		{By: ClientCAID(issuing.Cert), Serial: [20]byte{0: 0x80}}, {By: ClientCAID(root.Cert), Serial: [20]byte{18: 1, 19: 2}},
	}}, found.certificate)
	require.Equal(t, 9*time.Second, found.until.Sub(now))
	leaf.SerialNumber.Lsh(leaf.SerialNumber, 1)
	require.Contains(t, tenant.verify([]*x509.Certificate{leaf}, nil, now).certificate.Problem, "longer than 20 bytes")

	// The SHA-256 of "abc" (FIPS 180-2, B.1). Revocation lists are stored by this id.
	require.EqualValues(t, "ca-ba7816bf8f01cfea414140de5dae2223", ClientCAID(&x509.Certificate{RawSubject: []byte("a"), RawSubjectPublicKeyInfo: []byte("bc")}))
}

// TestLongestOfSeveralChains: the more issuers are known, the more revocation lists count.
func TestLongestOfSeveralChains(t *testing.T) {
	root := apitest.NewTestCA(t, "Root", nil, nil)
	issuing, roots := apitest.NewTestCA(t, "Issuing", root, nil), x509.NewCertPool()
	roots.AddCert(issuing.Cert)
	roots.AddCert(root.Cert)
	leaf := issuing.Client("ws", nil).Leaf
	chain, err := chainOf([]*x509.Certificate{leaf}, roots, time.Now())
	require.NoError(t, err)
	require.Equal(t, []*x509.Certificate{leaf, issuing.Cert, root.Cert}, chain)
}

// TestVerdictIsOfTheWholeChain: what a proxy has passed on with an intermediate certificate doesn't count without it.
func TestVerdictIsOfTheWholeChain(t *testing.T) {
	node := apitest.NewProbe(t, func(cfg *apitest.Config) {
		cfg.ProxyClientCerts, cfg.TrustedProxies = true, []netip.Prefix{netip.MustParsePrefix("0.0.0.0/32")}
	})
	root := apitest.NewTestCA(t, "Root", nil, nil)
	issuing := apitest.NewTestCA(t, "Issuing", root, nil)
	newKnownCAs(t, node, root)
	c := edgeOf(node.Server).Acquire(&fasthttp.RequestCtx{})
	c.Tenant = "acme"
	c.HTTP.Request.Header.Set(apitest.ClientCertField, apitest.ByteSequence(issuing.Client("ws", nil).Leaf))
	for chain, want := range map[*apitest.TestCA]string{issuing: "", root: "cert_other_ca"} {
		c.HTTP.Request.Header.Set(apitest.ClientChainField, apitest.ByteSequence(chain.Cert))
		require.Nil(t, c.certificate())
		require.Equal(t, want, c.Caller.Certificate.Problem)
	}
	c.Tenant, node.Down = "other", true
	c.HTTP.Request.Header.Set("Authorization", "Bearer "+secrets.NewAPIKey("other"))
	require.Equal(t, &problem.Problem{Code: core.StorageFull}, c.authenticate())
}
