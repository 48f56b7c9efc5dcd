package examples

import (
	"crypto/rand"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"log/slog"
	"math"
	"math/big"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"regexp"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/mails"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/notify"
	"github.com/cloudlicenses/cloudlicenses/internal/node"
	"github.com/cloudlicenses/cloudlicenses/internal/security/dnstxt"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/proxytest"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
)

const patience = 30 * time.Second

// world is a node with its clock.
type world struct {
	t      *testing.T
	node   *node.Node
	millis atomic.Int64
}

func newWorld(t *testing.T, now string) *world {
	w := &world{t: t}
	w.setClock(now)
	dns, err := dnstxt.Listen("127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { _ = dns.Close() })
	edge, admin := listen(t), listen(t)
	w.node, err = node.Start(node.Config{
		ID: "n1", DataDir: t.TempDir(), KEKs: [][]byte{make([]byte, secrets.KEKBytes)}, Logger: slog.New(slog.DiscardHandler),
		Edge: edge, EdgeURL: "http://" + edge.Addr().String(), Admin: admin, AdminURL: "http://" + admin.Addr().String(),
		RaftAddr: "127.0.0.1:0", GossipAddr: "127.0.0.1:0", BootstrapExpect: 1, Groups: 1, Replicas: 1,
		Region: "eu-central", Domain: "example.com", PublicURL: "https://example.com",
		Resolver: dns.Addr(), DNS: dns, Webhooks: internet(t, dns),
		Now:    w.now,
		Tuning: cluster.Tuning{ClockPatience: -1, MaxClockOffset: math.MaxInt64, SegmentBytes: shardtest.SegmentBytes},
	})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, w.node.Drain()) })
	require.NoError(t, w.node.Open(t.Context()))
	return w
}

func listen(t *testing.T) *net.TCPListener {
	ln, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	require.NoError(t, err)
	return ln
}

// internet is all that the node can reach: an OpenID provider and a receiver of webhooks, behind a proxy on loopback.
func internet(t *testing.T, dns *dnstxt.Server) notify.WebhookConfig {
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/.well-known/openid-configuration":
			fmt.Fprintf(w, `{"issuer": %q, "authorization_endpoint": %[1]q, "token_endpoint": %[1]q, "jwks_uri": %[1]q}`, "https://"+r.Host)
		case "/licenses":
			w.WriteHeader(http.StatusGone) // so that a delivery fails
		}
	}))
	t.Cleanup(server.Close)
	address := server.Listener.Addr().String()
	proxy := proxytest.New(t, map[string]string{"login.example.com:443": address, "hooks.example.com:443": address})
	proxy.Start()
	cfg := apitest.TestWebhooks(dns.Addr())
	cfg.RootCAs = apitest.TestProviders().RootCAs
	cfg.Proxy = &notify.Proxy{
		URL:      &url.URL{Scheme: "http", Host: proxy.Listener.Addr().String(), User: url.UserPassword(proxytest.User, proxytest.Password)},
		Resolves: func(string) bool { return true },
	}
	return cfg
}

func (w *world) setClock(to string) {
	now, err := time.Parse("2006-01-02 15:04", to)
	require.NoError(w.t, err)
	w.millis.Store(now.UnixMilli())
}

func (w *world) now() time.Time { return time.UnixMilli(w.millis.Load()).UTC() }

var timestamp = regexp.MustCompile(`\d{4}-\d\d-\d\dT[\d:.]+Z`)

// inStoryTime replaces the times in a reply to an operator, which the node takes from the system's clock.
func (w *world) inStoryTime(reply string) string {
	return timestamp.ReplaceAllLiteralString(reply, w.now().Format(time.RFC3339))
}

// publish sets the DNS record that a member of a reply asks for.
func (w *world) publish(r *apitest.Reply, member string) {
	record := r.Body[member].(map[string]any)["dns_record"].(map[string]any)
	require.NoError(w.t, w.node.Config().DNS.Set(record["name"].(string), record["value"].(string)))
}

// clientCA returns the certificate of a customer's CA, and its revocation list.
func (w *world) clientCA() (certificate, revocations string) {
	ca := apitest.NewTestCA(w.t, "Mercedes clients", nil, func(c *x509.Certificate) {
		c.NotBefore, c.NotAfter = w.now(), w.now().AddDate(10, 0, 0)
	})
	list, err := x509.CreateRevocationList(rand.Reader, &x509.RevocationList{
		Number: big.NewInt(1), ThisUpdate: w.now(), NextUpdate: w.now().AddDate(1, 0, 0),
		RevokedCertificateEntries: []x509.RevocationListEntry{{SerialNumber: big.NewInt(42), RevocationTime: w.now()}},
	}, ca.Cert, ca.Key)
	require.NoError(w.t, err)
	return ca.PEM(), apitest.PEMOf("X509 CRL", list)
}

// mailedTo returns the token in a mail. The node has no mail server, so its mails stay in the outbox.
func (w *world) mailedTo(address string) string {
	for _, outgoing := range shardtest.Outbox(w.t, w.node.Shard, 1) {
		var mail mails.Envelope
		if json.Unmarshal(outgoing.Payload, &mail) == nil && mail.Email == address && mail.Token != "" {
			return mail.Token
		}
	}
	w.t.Fatalf("no mail to %s has a token", address)
	return ""
}
