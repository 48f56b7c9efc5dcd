package api

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/internal/socket"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

// relayedNode reads PROXY headers from relayBalancer. It also trusts that address as a proxy, and all of 10.0.0.0/8.
type relayedNode struct {
	*apitest.Pool
	t       *testing.T
	edge    *edge.Server
	address string
	roots   *x509.CertPool
	log     apitest.LockedBuffer
	metrics *prometheus.Registry
}

const relayBalancer, relayProxy = "127.0.0.9", "127.0.0.8"

func newRelayedNode(t *testing.T, secured bool, seats int64) *relayedNode {
	n := &relayedNode{Pool: apitest.NewPool(t, seats, 0), t: t, metrics: prometheus.NewRegistry()}
	balancers := []netip.Prefix{netip.MustParsePrefix(relayBalancer + "/32")}
	s := apitest.New(apitest.Config{
		Shard: apitest.Live.Shard, Node: apitest.Live.Node, NodeID: "n1", Domain: "localhost", MaxAnonymous: 2, Metrics: n.metrics,
		TrustedProxies:   []netip.Prefix{balancers[0], netip.MustParsePrefix(relayProxy + "/32"), netip.MustParsePrefix("10.0.0.0/8")},
		ProxyClientCerts: true, Logger: slog.New(slog.NewTextHandler(&n.log, nil)),
	})
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	n.edge, n.address = apitest.Part[*edge.Server](s), ln.Addr().String()
	require.Equal(t, ln, n.edge.Relay(ln, nil), "without the setting, nothing is in the way")
	ln = n.edge.Relay(socket.Listener(ln), balancers)
	if secured {
		var certificate tls.Certificate
		certificate, n.roots = apitest.SelfSigned(t, "*.localhost")
		ln = tls.NewListener(ln, s.TLS(&tls.Config{
			Certificates: []tls.Certificate{certificate}, ClientAuth: tls.RequestClientCert, NextProtos: []string{"h2", "http/1.1"},
		}))
	}
	served := make(chan error, 1)
	go func() { served <- s.Serve(ln) }()
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
		defer cancel()
		require.NoError(t, s.Shutdown(ctx))
		require.NoError(t, <-served)
	})
	return n
}

func proxyHeader(client string) string { return "PROXY TCP4 " + client + " 10.0.0.1 4711 443\r\n" }

// visit connects from an address, and sends a header.
func (n *relayedNode) visit(from, header string) *apitest.Visitor {
	v := apitest.Visit(n.t, from, n.address)
	_, err := io.WriteString(v, header)
	require.NoError(n.t, err)
	return v
}

// machine is a client of HTTPS whose connections begin with a header.
func (n *relayedNode) machine(from, header string, h2 bool, shown *tls.Certificate) *http.Client {
	client := apitest.MachineOf(n.t, string(n.Tenant)+".localhost", n.roots, h2, shown)
	client.Transport.(*http.Transport).DialContext = func(context.Context, string, string) (net.Conn, error) {
		return n.visit(from, header).Conn, nil
	}
	return client
}

func (n *relayedNode) checkout(client *http.Client, key string, headers ...apitest.Header) string {
	return apitest.CheckoutBy(n.t, client, n.address, string(n.Tenant)+".localhost", key, headers...).Code
}

// TestOnlyTheProxyHeaderNamesAClient: neither a balancer nor its client is believed as a proxy, though both addresses are trusted.
func TestOnlyTheProxyHeaderNamesAClient(t *testing.T) {
	n := newRelayedNode(t, true, 50)
	root := apitest.NewTestCA(t, "Acme Root", nil, nil)
	session, own := n.Trusting(root), root.Client("ws-042", nil)
	office, _ := n.Generate(session, `,"allowed_ip_ranges":["192.0.2.0/24"]`)
	certified, _ := n.Generate(session, `,"require_mtls":true`)
	address, certificate := apitest.Header{"X-Forwarded-For", "192.0.2.99"}, apitest.Header{apitest.ClientCertField, apitest.ByteSequence(own.Leaf)}
	for _, h2 := range []bool{false, true} {
		for _, header := range []string{proxyHeader("198.51.100.1"), proxyHeader("10.1.1.1"), proxyHeader(relayBalancer), "PROXY UNKNOWN\r\n"} {
			stranger := n.machine(relayBalancer, header, h2, nil)
			require.Equal(t, "ip_not_allowed", n.checkout(stranger, office, address), header)
			require.Equal(t, "client_certificate_required", n.checkout(stranger, certified, certificate), header)
			require.Empty(t, n.checkout(n.machine(relayBalancer, header, h2, &own), certified), header)
		}
		proxy := n.machine(relayProxy, "", h2, nil)
		require.Empty(t, n.checkout(proxy, office, address))
		require.Empty(t, n.checkout(proxy, certified, address, certificate))

		require.Empty(t, n.checkout(n.machine(relayBalancer, proxyHeader("192.0.2.7"), h2, nil), office, address))
		audit := apitest.AdminDo(t, http.MethodGet, "/v1/tenants/"+string(n.Tenant)+"/audit?consistency=linearizable", "").Wants(t, 200, "")
		records := audit.Body["items"].([]any)
		require.Equal(t, "192.0.2.7", records[len(records)-1].(map[string]any)["ip_address"])
	}
	require.Empty(t, n.edge.ProxyNotes())
	require.NotContains(t, n.log.String(), "prox")
}

// TestRelayedConnectionsAreCounted: each has one client, so no limit is left to the balancer.
func TestRelayedConnectionsAreCounted(t *testing.T) {
	n := newRelayedNode(t, false, 1)
	require.Equal(t, 200, n.visit(relayBalancer, proxyHeader("10.1.1.1")).Ask(n.List(n.Key)))
	// Headers are read concurrently, so any of the three may count as the oldest.
	ended := make(chan error, 3)
	for range cap(ended) {
		v := n.visit(relayBalancer, proxyHeader("10.1.1.1"))
		go func() {
			_, err := v.Answers.ReadByte()
			ended <- err
		}()
	}
	require.ErrorIs(t, <-ended, io.EOF)
	families, err := n.metrics.Gather()
	require.NoError(t, err)
	gauges := map[string]float64{}
	for _, family := range families {
		gauges[family.GetName()] = family.GetMetric()[0].GetGauge().GetValue()
	}
	require.EqualValues(t, 1, gauges["cloudlicenses_http_connections_kept"])
}

func TestMisplacedProxyHeaders(t *testing.T) {
	const health = "GET /healthz HTTP/1.1\r\nHost: localhost\r\n\r\n"
	plain := newRelayedNode(t, false, 1)
	require.Equal(t, 400, plain.visit("127.0.0.1", proxyHeader("192.0.2.7")).Ask(health))
	plain.visit(relayBalancer, health).Closed()
	require.Contains(t, plain.log.String(), "closed a connection without a valid PROXY header")
	require.Regexp(t, "^closed a connection without a valid PROXY header.*peer "+relayBalancer, strings.Join(plain.edge.ProxyNotes(), ""))

	for _, header := range []string{proxyHeader("192.0.2.7"), "\r\n\r\n\x00\r\nQUIT\n\x20\x00\x00\x00"} {
		n := newRelayedNode(t, true, 1)
		for range 2 {
			v := n.visit("127.0.0.1", header)
			require.NoError(t, v.Conn.(*net.TCPConn).CloseWrite())
			_, _ = io.Copy(io.Discard, v) // until it is closed or reset
		}
		require.Equal(t, 1, strings.Count(n.log.String(), `add that to --proxy-protocol-from" peer=127.0.0.1`), "%q", header)
		require.Regexp(t, "^refused a connection with a PROXY header.*peer 127.0.0.1", strings.Join(n.edge.ProxyNotes(), ""))
	}
}

func TestProxyThatNamesNoClient(t *testing.T) {
	n := newRelayedNode(t, false, 1)
	proxy := n.visit(relayProxy, "")
	for _, check := range []string{"GET /healthz HTTP/1.1\r\nHost: localhost", "GET / HTTP/1.1\r\nHost: localhost", "OPTIONS / HTTP/1.1\r\nHost: 127.0.0.1"} {
		require.Less(t, proxy.Ask(check+"\r\n\r\n"), 300)
	}
	require.Equal(t, 200, proxy.Ask(strings.Replace(n.List(n.Key), "\r\n", "\r\nX-Forwarded-For: 192.0.2.7\r\n", 1)))
	require.Equal(t, 200, n.visit("127.0.0.1", "").Ask(n.List(n.Key)))
	require.Empty(t, n.edge.ProxyNotes())

	for range 2 {
		require.Equal(t, 200, proxy.Ask(n.List(n.Key)))
	}
	require.Len(t, n.edge.ProxyNotes(), 1)
	require.Regexp(t, "^a trusted proxy sends requests without X-Forwarded-For.*peer "+relayProxy, n.edge.ProxyNotes()[0])
	require.Equal(t, 1, strings.Count(n.log.String(), "without X-Forwarded-For"))
}
