package outbox

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/mail"
	"net/netip"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tinylib/msgp/msgp"
	"go.uber.org/goleak"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/notify"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/mailbox"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

const testGroup cluster.GroupID = 7

// group is a license group without Raft: a real state machine on a real disk that applies
// commands immediately.
type group struct {
	t       *testing.T
	machine *tenant.Machine

	mu       sync.Mutex
	index    uint64
	revision uint64 // of the license in events
}

func newGroup(t *testing.T) *group {
	machine, err := tenant.Open(tenant.Config{Dir: t.TempDir(), Group: uint32(testGroup)})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, machine.Close()) })
	g := &group{t: t, machine: machine}
	do(g, "acme", license.OpTenant, &license.PutTenant{Epoch: 1, URL: "https://acme.example.test"})
	return g
}

func (g *group) apply(command []byte) ([]byte, error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.index++
	results, err := g.machine.Apply(g.index, time.Now().UnixMilli(), [][]byte{command}, true)
	if err != nil {
		return nil, err
	}
	return bytes.Clone(results[0]), nil
}

func encode(header fsm.Header, payload msgp.Marshaler) []byte {
	b := header.Append(nil)
	b, err := payload.MarshalMsg(b)
	if err != nil {
		panic(err)
	}
	return b
}

// do commits a tenant's command, which must succeed.
func do[P, R any, PM fsm.Message[P], RM fsm.Result[R]](g *group, tenant core.TenantID, c license.Command[P, R], payload PM) RM {
	g.t.Helper()
	result := RM(new(R))
	require.NoError(g.t, g.commit(fsm.Header{Op: c.Op, Format: fsm.LatestFormat, Epoch: 1, Tenant: tenant}, payload, result))
	code, detail := result.Refusal()
	require.Equal(g.t, core.OK, code, detail)
	return result
}

func (g *group) commit(header fsm.Header, payload msgp.Marshaler, result msgp.Unmarshaler) error {
	b, err := g.apply(encode(header, payload))
	if err == nil {
		_, err = result.UnmarshalMsg(b)
	}
	return err
}

// ask queries a tenant, or the whole group.
func ask[P, R any, PM fsm.Message[P], RM fsm.Message[R]](g *group, tenant core.TenantID, q license.Query[P, R], query PM) (RM, error) {
	header := fsm.Header{Op: q.Op, Format: fsm.LatestFormat, Tenant: tenant}
	if tenant != "" {
		header.Epoch = 1
	}
	answer := RM(new(R))
	b, err := g.machine.Query(encode(header, query))
	if err == nil {
		_, err = answer.UnmarshalMsg(b)
	}
	return answer, err
}

func (g *group) state() *license.OutboxState {
	g.t.Helper()
	state, err := ask(g, "", license.QueryOutboxState, &fsm.Nothing{})
	require.NoError(g.t, err)
	return state
}

// settled waits until no deliveries are pending.
func (g *group) settled() *license.OutboxState {
	g.t.Helper()
	require.Eventually(g.t, func() bool { s := g.state(); return s.Mails == 0 && s.Webhooks == 0 }, 10*time.Second, time.Millisecond)
	return g.state()
}

func (g *group) deliveries() []license.Outgoing {
	g.t.Helper()
	page, err := ask(g, "acme", license.QueryDeliveries, &license.ListDeliveries{Limit: 1000})
	require.NoError(g.t, err)
	return page.Items
}

// invite mails an invitation.
func (g *group) invite(n int, expires time.Time) {
	g.t.Helper()
	g.inviteTo("acme", n, expires)
}

func (g *group) inviteTo(tenant core.TenantID, n int, expires time.Time) {
	g.t.Helper()
	do(g, tenant, license.OpPutUser, &license.PutUser{
		By: license.By{Platform: true}, ID: core.UserID(fmt.Sprint("user-", n)), Email: fmt.Sprintf("u%d@acme.example", n), Name: "U", Role: core.RoleViewer,
		Mail: license.Mail{Token: fmt.Sprint("canary-token-", n), Purpose: core.TokenInvite, ExpiresMillis: expires.UnixMilli()},
	})
}

// endpoint creates a webhook endpoint for the group's tenant.
func (g *group) endpoint(id, url string) notify.Secret {
	g.t.Helper()
	secret := notify.NewSecret()
	do(g, "acme", license.OpPutEndpoint, &license.PutEndpoint{
		By: license.By{Platform: true}, ID: core.EndpointID(id), URL: url, Secret: secret.Reveal(),
		Kinds: []core.EventKind{core.EventLicenseAmended},
	})
	return secret
}

// events sends n events about an amended license to every endpoint; the license's total
// counts up from 1.
func (g *group) events(n int) {
	g.t.Helper()
	l := license.License{ID: "lic-1", VendorID: "vector", ProductID: "cad", ProductName: "CAD", MaxOverage: 1000, Total: 1, Currency: "EUR"}
	do(g, "acme", license.OpLicenses, &license.PutLicenses{Licenses: []license.License{l}})
	for i := range n {
		g.revision++
		l.Revision, l.OverageFeeMinor, l.Total = g.revision, int64(g.revision), int64(i+1)
		do(g, "acme", license.OpProvision, &license.Provision{License: l})
	}
}

// node is a replica's access to the group.
type node struct {
	*group
	leads  atomic.Bool
	reads  atomic.Int64
	refuse atomic.Bool // commands are lost

	sealed atomic.Bool  // the cluster's secrets are not open yet
	later  atomic.Bool  // the next record read is of a later release
	broken atomic.Int64 // what fails next: 2 the list of what is due, 1 a record, 0 nothing
	asked  atomic.Int64 // mail ids requested
}

var errBroken = errors.New("the disk is broken")

func (n *node) Leads(id cluster.GroupID) bool { return id == testGroup && n.leads.Load() }

func (n *node) OutboxState(context.Context, cluster.GroupID) (*license.OutboxState, error) {
	n.reads.Add(1)
	return ask(n.group, "", license.QueryOutboxState, &fsm.Nothing{})
}

func (n *node) Due(_ context.Context, _ cluster.GroupID, query *license.ListDue) (*license.DuePage, error) {
	n.reads.Add(1)
	if n.broken.Load() == 2 {
		n.broken.Add(-1)
		return nil, errBroken
	}
	return ask(n.group, "", license.QueryDue, query)
}

func (n *node) Delivery(_ context.Context, _ cluster.GroupID, sequence uint64) (*license.Delivery, error) {
	n.reads.Add(1)
	if n.broken.Load() == 1 {
		n.broken.Add(-1)
		return nil, errBroken
	}
	it, err := ask(n.group, "", license.QueryDelivery, &license.GetDelivery{Sequence: sequence})
	if err == nil && it.Code != core.OK {
		err = &shard.Refusal{Code: it.Code}
	}
	if n.later.Swap(false) {
		it.Outgoing.Kind = "mail.later"
	}
	return it, err
}

func (n *node) Tried(_ context.Context, _ cluster.GroupID, attempt *license.OutboxTried) error {
	if n.refuse.Load() {
		return errors.New("no leader")
	}
	return n.commit(fsm.Header{Op: license.OpOutboxTried.Op, Format: fsm.LatestFormat}, attempt, &license.Ack{})
}

func (n *node) MailID(id cluster.GroupID, sequence uint64, email string) (string, error) {
	n.asked.Add(1)
	if n.sealed.Load() {
		return "", cluster.ErrNoLeader
	}
	return string(notify.ID(fmt.Sprintf("g%d-%d", id, sequence)).For(email)), nil
}

// leader is a drainer on a leading node, with a leader's pulse.
type leader struct {
	*Drainer
	node *node
	log  *bytes.Buffer // only read after stop
	stop func()        // like a crash: does not wait for or record anything
}

func (g *group) leader(change func(*Config)) *leader {
	g.t.Helper()
	n := &node{group: g}
	n.leads.Store(true)
	log := &bytes.Buffer{}
	cfg := Config{
		From:   notify.Address{Email: "no-reply@example.test"},
		Logger: slog.New(slog.NewTextHandler(log, &slog.HandlerOptions{Level: slog.LevelDebug})),
		Sender: &notify.Sender{
			Webhooks: notify.NewWebhookClient(notify.WebhookConfig{AllowHTTP: true, AllowNetworks: []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")}}),
			// The clock is ten seconds behind, so the first retry is due immediately.
			Now: func() time.Time { return time.Now().Add(-10 * time.Second) },
		},
	}
	if change != nil {
		change(&cfg)
	}
	l := &leader{Drainer: New(cfg), node: n, log: log}
	l.Start(n)
	ended, pulsed := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(pulsed)
		ticker := time.NewTicker(time.Millisecond)
		defer ticker.Stop()
		for {
			select {
			case <-ended:
				return
			case <-ticker.C:
				if n.leads.Load() {
					l.Pulse(testGroup, g.machine.OutboxHead(), time.Now().UnixMilli())
				}
			}
		}
	}()
	l.stop = sync.OnceFunc(func() {
		n.leads.Store(false)
		n.refuse.Store(true)
		ctx, cancel := context.WithCancel(context.Background())
		cancel()
		l.Close(ctx)
		close(ended)
		<-pulsed
	})
	g.t.Cleanup(l.stop)
	return l
}

func smtpTo(t *testing.T, box *mailbox.Server) notify.Mailer {
	t.Helper()
	mailer, err := notify.NewSMTP(notify.SMTPConfig{Host: "127.0.0.1", Port: box.Port(), TLS: notify.StartTLSOptional, Hello: "node.test", Timeout: 10 * time.Second})
	require.NoError(t, err)
	return mailer
}

func newBox(t *testing.T, taken func(*mail.Message) error) *mailbox.Server {
	t.Helper()
	box, err := mailbox.Start()
	require.NoError(t, err)
	box.Taken = taken
	t.Cleanup(box.Close)
	return box
}

// hook is a webhook receiver that records what it gets.
type hook struct {
	*httptest.Server
	mu    sync.Mutex
	got   []string // webhook-id: the license's total
	heads []http.Header
	body  [][]byte
}

func newHook(t *testing.T, answer func(n int, w http.ResponseWriter)) *hook {
	t.Helper()
	h := &hook{}
	h.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		_, total, _ := strings.Cut(string(body), `"total_licenses":`)
		total, _, _ = strings.Cut(total, ",")
		h.mu.Lock()
		h.got = append(h.got, r.Header.Get("Webhook-Id")+": "+total)
		h.heads, h.body = append(h.heads, r.Header.Clone()), append(h.body, body)
		n := len(h.got)
		h.mu.Unlock()
		if answer != nil {
			answer(n, w)
		}
	}))
	t.Cleanup(h.Close)
	return h
}

func (h *hook) received() []string {
	h.mu.Lock()
	defer h.mu.Unlock()
	return append([]string(nil), h.got...)
}
