package books

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/manage"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/notify"
	"github.com/cloudlicenses/cloudlicenses/internal/node"
	"github.com/cloudlicenses/cloudlicenses/internal/node/engine"
	"github.com/cloudlicenses/cloudlicenses/internal/security/dnstxt"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
)

// site is a node with what surrounds it: a clock, DNS, mail and the vendor's billing system.
type site struct {
	t      *testing.T
	dir    string
	kek    []byte
	node   *node.Node
	starts int
	ahead  atomic.Int64 // of the machine's clock
	client http.Client
	dns    *dnstxt.Server
	system *httptest.Server
	mu     sync.Mutex
	mails  map[string][]string // by recipient
	posted []post
}

// post is a request to the vendor's billing system.
type post struct {
	id, body string
}

func newWorld(t *testing.T) *world {
	w := &world{t: t, dir: t.TempDir(), kek: bytes.Repeat([]byte{7}, 32)}
	w.mails, w.given, w.issued, w.named = map[string][]string{}, map[string]string{}, map[string]document{}, map[day]bool{}
	var err error
	w.dns, err = dnstxt.Listen("127.0.0.1:0")
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(w.path("kek.key"), fmt.Appendf(nil, "%x\n", w.kek), 0o600))
	w.client.Transport = &http.Transport{}
	w.system = httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if body, err := io.ReadAll(r.Body); err == nil {
			w.mu.Lock()
			defer w.mu.Unlock()
			w.posted = append(w.posted, post{r.Header.Get("Webhook-Id"), string(body)})
		}
	}))
	return w
}

func (s *site) path(name string) string { return filepath.Join(s.dir, name) }

func (s *site) dataDir() string { return s.path(fmt.Sprint("node-", s.starts)) }

func (s *site) now() time.Time { return time.Now().Add(time.Duration(s.ahead.Load())) }

func (s *site) setClock(to time.Time) { s.ahead.Store(int64(time.Until(to))) }

// Send implements notify.Mailer.
func (s *site) Send(_ context.Context, m *notify.Message) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.mails[m.To.Email] = append(s.mails[m.To.Email], m.Text)
	return nil
}

func (s *site) start() {
	listen := func() *net.TCPListener {
		ln, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
		require.NoError(s.t, err)
		return ln
	}
	edge, admin := listen(), listen()
	var err error
	s.node, err = node.Start(node.Config{
		ID: "n1", Version: "test", DataDir: s.dataDir(), KEKs: [][]byte{s.kek}, Domain: "localhost", Region: "eu-central", Zone: "a",
		Edge: edge, Admin: admin, EdgeURL: "http://" + edge.Addr().String(), AdminURL: "http://" + admin.Addr().String(),
		RaftAddr: "127.0.0.1:0", GossipAddr: "127.0.0.1:0", BootstrapExpect: 1, Groups: 2, Replicas: 1,
		Resolver: s.dns.Addr(), Mailer: s, MailFrom: notify.Address{Email: "noreply@example.com"},
		Webhooks: notify.WebhookConfig{AllowHTTP: true, AllowNetworks: []netip.Prefix{netip.MustParsePrefix("127.0.0.1/32")}},
		Now:      s.now,
		Tuning:   cluster.Tuning{ClockPatience: -1}, Logger: slog.New(slog.DiscardHandler),
	})
	require.NoError(s.t, err)
	require.NoError(s.t, s.node.Open(s.t.Context()))
}

// foundInFormat5 leaves the folder of a new cluster that holds the format of release 1.1.0.
func (s *site) foundInFormat5() {
	keys, err := secrets.NewKeys(s.kek)
	require.NoError(s.t, err)
	e, err := engine.Start(engine.Config{
		Format: 5, NodeID: "n1", Version: "test", DataDir: s.dataDir(), KEKs: keys, Domain: "localhost", Region: "eu-central", Zone: "a",
		RaftAddr: "127.0.0.1:0", GossipAddr: "127.0.0.1:0", BootstrapExpect: 1, Groups: 2, Replicas: 1,
		Now: s.now, Tuning: cluster.Tuning{ClockPatience: -1}, Logger: slog.New(slog.DiscardHandler),
	})
	require.NoError(s.t, err)
	require.NoError(s.t, e.Boot(s.t.Context()))
	require.NoError(s.t, e.Node.HoldFormat(true))
	require.NoError(s.t, e.Node.Shutdown(s.t.Context()))
}

func (s *site) stop() {
	if n := s.node; n != nil {
		s.node = nil
		s.client.CloseIdleConnections()
		require.NoError(s.t, n.Drain())
	}
}

func (s *site) close() {
	s.stop()
	s.system.Close()
	require.NoError(s.t, s.dns.Close())
	require.NoError(s.t, os.RemoveAll(s.dir))
}

// cluster runs a command of `cloudlicenses cluster`.
func (s *site) cluster(args ...string) {
	cmd := manage.NewClusterCommand()
	cmd.SetArgs(args)
	cmd.SetOut(io.Discard)
	require.NoError(s.t, cmd.ExecuteContext(s.t.Context()))
}

func (s *site) finishUpgrade() {
	s.cluster("upgrade", "--finish", "--admin", s.node.Config().AdminURL, "--admin-token-file", s.dataDir()+"/admin.token")
}

// caller is somebody with a token at a host. Operators have no host.
type caller struct{ host, token string }

func (s *site) operator() caller { return caller{token: s.node.Shard.Secrets().AdminToken} }

type object = map[string]any

// try sends a request such as "GET /costs", and reports whether it was granted. An error of the server ends the history.
func (w *world) try(by caller, request string, body, reply any) bool {
	method, path, _ := strings.Cut(request, " ")
	url := w.node.Config().EdgeURL + "/api/v1" + path
	if by.host == "" {
		url = w.node.Config().AdminURL + "/v1" + path
	}
	var sent, text []byte
	var err error
	if body != nil {
		sent, err = json.Marshal(body)
		require.NoError(w.t, err)
	}
	status := 0
	w.await(request+" is answered", func() bool {
		r, err := http.NewRequest(method, url, bytes.NewReader(sent))
		require.NoError(w.t, err)
		if r.Host = by.host; by.token != "" {
			r.Header.Set("Authorization", "Bearer "+by.token)
		}
		response, err := w.client.Do(r)
		require.NoError(w.t, err)
		defer response.Body.Close()
		text, err = io.ReadAll(response.Body)
		require.NoError(w.t, err)
		status = response.StatusCode
		return !bytes.Contains(text, []byte(`"tenant_moving"`)) // "ask again", in the moment in which a tenant is removed
	})
	if status >= 300 {
		var problem struct{ Detail, Errors any }
		require.NoError(w.t, json.Unmarshal(text, &problem))
		if w.refusal = fmt.Sprint(request, ": ", status, " ", problem); status >= 500 {
			w.giveUp("C3, a request fails", "%s", w.refusal)
		}
		if method != "GET" {
			w.say("refused: %s", w.refusal)
		}
		return false
	}
	if reply != nil {
		require.NoError(w.t, json.Unmarshal(text, reply), "%s: %s", request, text)
	}
	return true
}

// must is try for a request that nothing speaks against.
func (w *world) must(by caller, request string, body, reply any) {
	if !w.try(by, request, body, reply) {
		w.giveUp("C4, a request is refused", "%s", w.refusal)
	}
}

// list reads all pages of a path that has a query.
func list[T any](w *world, by caller, path string) (all []T) {
	for cursor := ""; ; {
		var page struct {
			Items []T
			Next  string `json:"next_cursor"`
		}
		w.must(by, "GET "+path+"&limit=100"+cursor, nil, &page)
		if all, cursor = append(all, page.Items...), "&cursor="+page.Next; page.Next == "" {
			return all
		}
	}
}

// await waits for what the node does in the background.
func (w *world) await(what string, done func() bool) {
	tick := time.NewTicker(25 * time.Millisecond)
	defer tick.Stop()
	for deadline := time.Now().Add(time.Minute); !done(); <-tick.C {
		if time.Now().After(deadline) {
			w.giveUp("C4, the node doesn't get on", "waiting until %s", what)
		}
	}
}
