package acme

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/testing/acmetest"
)

// TestHostVisitedWithoutALeader: a tenant's host, which gets a certificate of its own without DNS, is
// first visited while the directory has no leader.
func TestHostVisitedWithoutALeader(t *testing.T) {
	t.Parallel()
	addr := freeAddr(t)
	server := acmetest.New(t, acmetest.NewDNS(t, "example.test", "127.0.0.1"), addr.Port, 24*time.Hour)
	trio := startTrio(t)
	hosts := &served{}
	hosts.set("mercedes.example.test", true)
	p := open(t, addr, Config{Shard: trio.Shards[0], Keys: kek(t, 1), Serves: hosts.has, Directory: server.URL, CAs: certs(t, server.CAFile)})
	p.certs.Start()
	trio.LoseQuorum(0)
	_, err := p.shows("mercedes.example.test")
	require.NoError(t, err)
	trio.Start(1, 2)
	p.awaits("mercedes.example.test", server)
}

// TestVisitorsDontWaitForFailedOrders: a host whose order fails is visited at a node that does not order.
func TestVisitorsDontWaitForFailedOrders(t *testing.T) {
	t.Parallel()
	addr := freeAddr(t)
	server := acmetest.New(t, acmetest.NewDNS(t, "example.test"), addr.Port, 24*time.Hour)
	hosts := &served{}
	hosts.set("failing.vector.test", true)
	trio := startTrio(t)
	cfg := Config{Keys: kek(t, 1), Serves: hosts.has, Directory: server.URL, CAs: certs(t, server.CAFile), Shard: trio.Shards[0]}
	one := open(t, addr, cfg)
	cfg.Shard = trio.Shards[1]
	other := open(t, freeAddr(t), cfg)
	_, err := one.shows("failing.vector.test")
	require.NoError(t, err)
	require.Eventually(t, func() bool { return len(one.certs.Troubles()) == 1 }, within, 10*time.Millisecond)
	_, err = other.shows("failing.vector.test") // the first may wait
	require.NoError(t, err)
	began := time.Now()
	_, err = other.shows("failing.vector.test")
	require.NoError(t, err)
	require.Less(t, time.Since(began), orderPatience/2)
}
