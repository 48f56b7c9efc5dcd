package acme

import (
	"net"
	"net/http"
	"net/url"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/testing/acmetest"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/proxytest"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// TestHosts: a host gets a certificate at its first handshake, and a new one before that expires. A
// stranger's name gets what the files have, and is never ordered.
func TestHosts(t *testing.T) {
	t.Parallel()
	addr := freeAddr(t)
	server := acmetest.New(t, acmetest.NewDNS(t, "example.test", "127.0.0.1"), addr.Port, 20*time.Second)
	trio := startTrio(t)
	hosts := &served{}
	hosts.set("licenses.vector.test", true)
	hosts.set("n1.example.test", true)
	p := open(t, addr, Config{
		Shard: trio.Shards[0], Keys: kek(t, 1), Serves: hosts.has, Directory: server.URL, CAs: certs(t, server.CAFile), CheckEvery: 200 * time.Millisecond,
	})
	p.certs.Start()

	for _, name := range []string{"stranger.test", "other.example.test", "", "n1.example.test"} {
		shown, err := p.shows(name)
		require.NoError(t, err)
		require.Equal(t, p.file.Raw, shown.Raw, name)
	}
	_, err := p.shows("stranger.test", "acme-tls/1")
	require.Error(t, err)
	require.Empty(t, server.Ordered())

	first := p.awaits("licenses.vector.test", server)
	require.Equal(t, []string{"licenses.vector.test"}, server.Ordered())
	_, err = p.shows("licenses.vector.test", "acme-tls/1")
	require.Error(t, err, "the challenge is over")
	require.Equal(t, float64(first.NotAfter.Unix()), p.certs.Expiry())
	require.Empty(t, p.certs.Troubles())

	require.Eventually(t, func() bool { return !p.awaits("licenses.vector.test", server).Equal(first) }, within, 20*time.Millisecond)
	require.True(t, time.Now().Before(first.NotAfter), "renewed too late")

	// Once nobody is served there, the renewals end.
	hosts.set("licenses.vector.test", false)
	require.Eventually(t, func() bool {
		shown, err := p.shows("licenses.vector.test")
		return err == nil && shown.Equal(p.file)
	}, within, 50*time.Millisecond)
}

// TestWildcard: one node orders the domain and its wildcard by DNS-01, all serve them, and one that
// starts again has them at once. The loss of the directory's leader on the way does not matter. Other
// hosts get their own certificates.
func TestWildcard(t *testing.T) {
	t.Parallel()
	dns, addr := acmetest.NewDNS(t, "example.test", "127.0.0.1"), freeAddr(t)
	server := acmetest.New(t, dns, addr.Port, 24*time.Hour)
	hosts := &served{}
	hosts.set("licenses.vector.test", true)
	trio := startTrio(t)
	key, err := ParseTSIGKey(acmetest.TSIGKey)
	require.NoError(t, err)
	leader := trio.Leader(shard.DirectoryGroup)
	node := func(i int, addr *net.TCPAddr) *port {
		p := open(t, addr, Config{
			Shard: trio.Shards[i], Keys: kek(t, 1), Serves: hosts.has, Directory: server.URL, CAs: certs(t, server.CAFile),
			DNS: &DNS{Server: dns.Addr, Key: key}, KeyID: acmetest.KeyID, MACKey: acmetest.MACKey,
		})
		p.certs.Start()
		return p
	}
	one, other := node((leader+1)%3, addr), node((leader+2)%3, freeAddr(t))
	require.Eventually(t, func() bool { _, ever := dns.Texts(); return ever > 0 }, within, time.Millisecond)
	trio.Stop(leader)

	for _, name := range []string{"example.test", "mercedes.example.test"} {
		require.Equal(t, one.awaits(name, server).Raw, other.awaits(name, server).Raw, name)
	}
	ordered := []string{"example.test", "*.example.test"}
	require.ElementsMatch(t, ordered, server.Ordered())
	require.Eventually(t, func() bool { now, _ := dns.Texts(); return now == 0 }, within, 10*time.Millisecond, "records stay behind")

	again := node((leader+1)%3, freeAddr(t))
	require.Equal(t, one.awaits("bmw.example.test", server).Raw, again.awaits("bmw.example.test", server).Raw)
	require.ElementsMatch(t, ordered, server.Ordered(), "ordered again")

	one.awaits("licenses.vector.test", server)
	require.ElementsMatch(t, append(ordered, "licenses.vector.test"), server.Ordered())
}

// TestDelegatedChallengeBehindAProxy: the name server takes no updates of the domain itself.
func TestDelegatedChallengeBehindAProxy(t *testing.T) {
	t.Parallel()
	dns, addr := acmetest.NewDNS(t, "challenges.test"), freeAddr(t)
	dns.SetAlias("_acme-challenge.example.test", "licenses.challenges.test")
	server := acmetest.New(t, dns, addr.Port, 24*time.Hour)
	directory, err := url.Parse(server.URL)
	require.NoError(t, err)
	proxy := proxytest.New(t, map[string]string{directory.Host: directory.Host})
	proxy.Start()
	key, err := ParseTSIGKey(acmetest.TSIGKey)
	require.NoError(t, err)
	p := open(t, addr, Config{
		Shard: startTrio(t).Shards[0], Keys: kek(t, 1), Serves: new(served).has, Directory: server.URL, CAs: certs(t, server.CAFile),
		DNS:   &DNS{Server: dns.Addr, Key: key, Alias: "Licenses.challenges.test."},
		Proxy: http.ProxyURL(&url.URL{Scheme: "http", Host: proxy.Listener.Addr().String(), User: url.UserPassword(proxytest.User, proxytest.Password)}),
	})
	p.certs.Start()
	p.awaits("example.test", server)
	p.awaits("mercedes.example.test", server)
	require.Contains(t, proxy.Asked(), directory.Host)
	require.Eventually(t, func() bool { now, _ := dns.Texts(); return now == 0 }, within, 10*time.Millisecond, "records stay behind")
}

// TestFailuresAreTold: a host that can't get a certificate keeps what the files have, and is named. A
// visit an hour later repeats the order. A renewal that fails is told before the certificate expires.
func TestFailuresAreTold(t *testing.T) {
	t.Parallel()
	addr := freeAddr(t)
	dns := acmetest.NewDNS(t, "example.test") // it knows no address
	server := acmetest.New(t, dns, addr.Port, 20*time.Second)
	hosts := &served{}
	hosts.set("failing.vector.test", true)
	p := open(t, addr, Config{
		Shard: startTrio(t).Shards[0], Keys: kek(t, 1), Serves: hosts.has, Directory: server.URL, CAs: certs(t, server.CAFile),
		CheckEvery: 200 * time.Millisecond,
	})
	shown, err := p.shows("failing.vector.test")
	require.NoError(t, err)
	require.Equal(t, p.file.Raw, shown.Raw)
	require.Eventually(t, func() bool { return len(p.certs.Troubles()) == 1 }, within, 10*time.Millisecond)
	require.Contains(t, p.certs.Troubles()[0], "failing.vector.test has no certificate: ")
	ordered := server.Ordered()
	for range 20 {
		_, err = p.shows("failing.vector.test")
		require.NoError(t, err)
	}
	require.Equal(t, ordered, server.Ordered(), "a visit makes no further order")

	dns.Move("127.0.0.1")
	p.certs.mu.Lock()
	p.certs.names["failing.vector.test"].began = time.Now().Add(-visitRetry)
	p.certs.mu.Unlock()
	p.awaits("failing.vector.test", server)
	require.Empty(t, p.certs.Troubles())

	dns.Move()
	require.Eventually(t, func() bool { return len(p.certs.Troubles()) == 1 }, within, 10*time.Millisecond)
	require.Regexp(t, `^the certificate of failing.vector.test expires on \d{4}-\d\d-\d\d and is not renewed: `, p.certs.Troubles()[0])
	require.Greater(t, p.certs.Expiry(), float64(time.Now().Unix()), "told before it is too late")
}
