package outbox

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/mail"
	"os"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"
	standardwebhooks "github.com/standard-webhooks/standard-webhooks/libraries/go"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/notify"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/mailbox"
)

// TestArrives covers a mail over SMTP, and webhooks that arrive in order with signatures
// that the specification's own library accepts.
func TestArrives(t *testing.T) {
	g, box, receiver := newGroup(t), newBox(t, nil), newHook(t, nil)
	secret := g.endpoint("wh-1", receiver.URL)
	registry := prometheus.NewRegistry()
	l := g.leader(func(c *Config) { c.Sender.Mail, c.Metrics, c.Sender.Now = smtpTo(t, box), registry, nil })
	g.invite(1, time.Now().Add(time.Hour))
	g.events(100)
	state := g.settled()
	require.Zero(t, state.DeadMails+state.DeadWebhooks)

	mails := box.To("u1@acme.example")
	require.Len(t, mails, 1)
	require.Contains(t, string(mails[0].Data), "canary-token-1")
	require.Contains(t, string(mails[0].Data), "You are invited to acme.example.test")
	var want []string
	for i := range 100 {
		want = append(want, fmt.Sprintf("wh-1-%d: %d", i+1, i+1))
	}
	require.Equal(t, want, receiver.received(), "each once, and in order")
	verifier, err := standardwebhooks.NewWebhook(secret.Reveal())
	require.NoError(t, err)
	require.NoError(t, verifier.Verify(receiver.body[0], receiver.heads[0]))
	require.Contains(t, string(receiver.body[0]), `{"type":"license.amended","timestamp":"`)
	for _, o := range g.deliveries() {
		require.Equal(t, core.DeliveryDelivered, o.State)
		require.EqualValues(t, 1, o.Attempts)
		require.EqualValues(t, 200, o.Status)
	}
	require.NoError(t, testutil.GatherAndCompare(registry, strings.NewReader(`
# HELP cloudlicenses_outbox_attempts_total Attempts to deliver mails and webhooks, by result (delivered, retry, disabled, failed).
# TYPE cloudlicenses_outbox_attempts_total counter
cloudlicenses_outbox_attempts_total{result="delivered",type="mail"} 1
cloudlicenses_outbox_attempts_total{result="delivered",type="webhook"} 100
cloudlicenses_outbox_attempts_total{result="disabled",type="mail"} 0
cloudlicenses_outbox_attempts_total{result="disabled",type="webhook"} 0
cloudlicenses_outbox_attempts_total{result="failed",type="mail"} 0
cloudlicenses_outbox_attempts_total{result="failed",type="webhook"} 0
cloudlicenses_outbox_attempts_total{result="retry",type="mail"} 0
cloudlicenses_outbox_attempts_total{result="retry",type="webhook"} 0
# HELP cloudlicenses_outbox_dead Deliveries that failed for good and are still remembered, told by the group's leader.
# TYPE cloudlicenses_outbox_dead gauge
cloudlicenses_outbox_dead{group="7",type="mail"} 0
cloudlicenses_outbox_dead{group="7",type="webhook"} 0
# HELP cloudlicenses_outbox_oldest_seconds How long the oldest pending delivery waits, told by the group's leader.
# TYPE cloudlicenses_outbox_oldest_seconds gauge
cloudlicenses_outbox_oldest_seconds{group="7"} 0
# HELP cloudlicenses_outbox_pending Deliveries that have not arrived yet, told by the group's leader.
# TYPE cloudlicenses_outbox_pending gauge
cloudlicenses_outbox_pending{group="7",type="mail"} 0
cloudlicenses_outbox_pending{group="7",type="webhook"} 0
# HELP cloudlicenses_mail_configured 1 where this node can send mail.
# TYPE cloudlicenses_mail_configured gauge
cloudlicenses_mail_configured 1
`)))
	l.stop()
	require.NotContains(t, l.log.String(), "canary")
	require.NotContains(t, l.log.String(), secret.Reveal())
}

// boundary is the only difference between two copies of a mail.
var boundary = regexp.MustCompile(`[0-9a-f]{60}`)

// TestLeaderDies covers a leader that dies between sending and recording: the next one
// sends the same again with the same ids, and nothing is lost.
func TestLeaderDies(t *testing.T) {
	g := newGroup(t)
	taken, posted := make(chan struct{}, 10), make(chan struct{}, 10)
	held, release := context.WithCancel(t.Context())
	box := newBox(t, func(*mail.Message) error {
		taken <- struct{}{}
		<-held.Done()
		return nil
	})
	receiver := newHook(t, func(int, http.ResponseWriter) {
		posted <- struct{}{}
		<-held.Done()
	})
	g.endpoint("wh-1", receiver.URL)
	withMail := func(c *Config) { c.Sender.Mail = smtpTo(t, box) }
	first := g.leader(withMail)
	g.invite(1, time.Now().Add(time.Hour))
	g.events(1)
	<-taken
	<-posted
	first.stop()
	require.EqualValues(t, 1, g.state().Mails, "nobody knows whether it arrived")
	require.EqualValues(t, 1, g.state().Webhooks)
	release()
	g.leader(withMail)
	g.settled()
	mails := box.To("u1@acme.example")
	require.Len(t, mails, 2)
	require.Equal(t, mails[0].ID, mails[1].ID)
	plain := func(m mailbox.Message) string { return boundary.ReplaceAllString(string(m.Data), "") }
	require.True(t, plain(mails[0]) == plain(mails[1]), "a repetition says the same")
	require.Equal(t, []string{"wh-1-1: 1", "wh-1-1: 1"}, receiver.received())
}

// TestNextLeaderGoesOnWithTheSchedule checks that attempts are counted by the group, not
// by a node.
func TestNextLeaderGoesOnWithTheSchedule(t *testing.T) {
	g := newGroup(t)
	var down atomic.Bool
	down.Store(true)
	receiver := newHook(t, func(_ int, w http.ResponseWriter) {
		if down.Load() {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	})
	g.endpoint("wh-1", receiver.URL)
	first := g.leader(nil)
	g.events(1)
	attempts := func() int64 { return g.deliveries()[0].Attempts }
	require.Eventually(t, func() bool { return attempts() == 2 }, 10*time.Second, time.Millisecond, "5 s later, as it counts time, and then after a minute")
	o := g.deliveries()[0]
	require.EqualValues(t, 503, o.Status)
	require.Equal(t, "the receiver answered 503", o.Error)
	require.InDelta(t, float64(time.Now().Add(44*time.Second).UnixMilli()), float64(o.NextMillis), 15_000)
	first.stop()
	down.Store(false)
	second := g.leader(nil)
	do(g, "acme", license.OpReplay, &license.Replay{By: license.By{Platform: true}, EndpointID: "wh-1", Sequence: o.Sequence})
	g.settled()
	require.EqualValues(t, 3, attempts())
	require.Equal(t, []string{"wh-1-1: 1", "wh-1-1: 1", "wh-1-1: 1"}, receiver.received())
	require.True(t, second.node.leads.Load())
}

// TestLeadershipComesBack checks that what a node left undone when it lost its leadership is
// delivered once it leads again, although nothing new has come up.
func TestLeadershipComesBack(t *testing.T) {
	g := newGroup(t)
	var deposed atomic.Pointer[node]
	receiver := newHook(t, func(int, http.ResponseWriter) { deposed.Load().leads.Store(false) })
	g.endpoint("wh-1", receiver.URL)
	l := g.leader(nil)
	deposed.Store(l.node)
	l.node.leads.Store(false)
	g.events(3)
	l.node.leads.Store(true)
	noticed := func() bool {
		l.mu.Lock()
		defer l.mu.Unlock()
		return l.groups[testGroup].seen.Load() == unseen
	}
	for i := range 3 {
		require.Eventually(t, func() bool { return len(receiver.received()) == i+1 && noticed() }, 10*time.Second, time.Millisecond)
		l.node.leads.Store(true)
	}
	g.settled()
}

// TestSlowReceiversHoldUpNobody covers as many slow receivers as fit in their lane, each
// of which gets one delivery at a time.
func TestSlowReceiversHoldUpNobody(t *testing.T) {
	g := newGroup(t)
	held, release := context.WithCancel(t.Context())
	var open, most atomic.Int64
	slow := newHook(t, func(int, http.ResponseWriter) {
		most.Store(max(most.Load(), open.Add(1)))
		<-held.Done()
		open.Add(-1)
	})
	fast := newHook(t, nil)
	g.endpoint("wh-slow", slow.URL)
	g.endpoint("wh-fast", fast.URL)
	g.leader(nil)
	g.events(200)
	require.Eventually(t, func() bool { return len(fast.received()) == 200 }, 10*time.Second, time.Millisecond)
	require.Len(t, slow.received(), 1)
	release()
	g.settled()
	require.Len(t, slow.received(), 200)
	require.EqualValues(t, 1, most.Load())
	require.Equal(t, "wh-slow-200: 200", slow.received()[199])
}

// TestFailingReceiversHaveALaneOfTheirOwn checks that receivers that have failed take no
// slots from working ones, however many there are.
func TestFailingReceiversHaveALaneOfTheirOwn(t *testing.T) {
	g := newGroup(t)
	held, release := context.WithCancel(t.Context())
	failing := make([]*hook, core.MaxWebhookEndpoints-1)
	for i := range failing {
		failing[i] = newHook(t, func(n int, w http.ResponseWriter) {
			if n > 1 {
				<-held.Done()
			}
			w.WriteHeader(http.StatusInternalServerError)
		})
		g.endpoint(fmt.Sprint("wh-bad", i), failing[i].URL)
	}
	l := g.leader(nil)
	g.events(1)
	// until each has failed, and second attempts fill the lane
	require.Eventually(t, func() bool {
		seconds := 0
		for _, f := range failing {
			if len(f.received()) == 0 {
				return false
			}
			seconds += len(f.received()) - 1
		}
		return seconds == slots[license.LaneFailing]
	}, 10*time.Second, time.Millisecond)
	fast := newHook(t, nil)
	g.endpoint("wh-good", fast.URL)
	g.events(50)
	require.Eventually(t, func() bool { return len(fast.received()) == 50 }, 10*time.Second, time.Millisecond)
	l.stop()
	release()
}

// TestGone checks that a 410 disables the endpoint, and that its pending deliveries are
// abandoned unsent but kept for a replay.
func TestGone(t *testing.T) {
	g := newGroup(t)
	receiver := newHook(t, func(_ int, w http.ResponseWriter) { w.WriteHeader(http.StatusGone) })
	g.endpoint("wh-1", receiver.URL)
	g.events(20)
	l := g.leader(nil)
	require.EqualValues(t, 20, g.settled().DeadWebhooks)
	require.Len(t, receiver.received(), 1)
	l.stop()
	require.NotContains(t, l.log.String(), "mails are kept", "there are none")
	all := g.deliveries()
	require.Len(t, all, 20)
	require.EqualValues(t, 410, all[19].Status)
	require.Equal(t, "the endpoint is disabled", all[0].Error)
	require.Zero(t, all[0].Attempts)
}

// TestPrivateAddress checks that no webhook can reach the platform's own network.
func TestPrivateAddress(t *testing.T) {
	g, receiver := newGroup(t), newHook(t, nil)
	g.endpoint("wh-1", receiver.URL)
	g.events(1)
	g.leader(func(c *Config) { c.Sender.Webhooks = notify.NewWebhookClient(notify.WebhookConfig{AllowHTTP: true}) })
	require.EqualValues(t, 1, g.settled().DeadWebhooks)
	require.Empty(t, receiver.received())
	require.Equal(t, "the URL's host has no public address", g.deliveries()[0].Error, "and not which one it has")
}

// TestMailThatIsNotSetUp checks that without a mailer, mails are kept and one warning is
// logged, while webhooks are still sent.
func TestMailThatIsNotSetUp(t *testing.T) {
	g, receiver := newGroup(t), newHook(t, nil)
	g.endpoint("wh-1", receiver.URL)
	l := g.leader(nil)
	for n := range 3 {
		g.invite(n, time.Now().Add(time.Hour))
	}
	g.events(1)
	require.Eventually(t, func() bool { return g.state().Webhooks == 0 }, 10*time.Second, time.Millisecond)
	require.EqualValues(t, 3, g.state().Mails)
	l.stop()
	require.Equal(t, 1, strings.Count(l.log.String(), "mails are kept, and not sent"))

	box := newBox(t, nil)
	g.leader(func(c *Config) { c.Sender.Mail = smtpTo(t, box) })
	g.settled()
	require.Len(t, box.Messages(), 3)
}

// TestMailThatFails checks that a mail that fails for good is remembered without its
// link, and so is one whose link had expired.
func TestMailThatFails(t *testing.T) {
	g := newGroup(t)
	box := newBox(t, func(*mail.Message) error { return fmt.Errorf("<u2@acme.example>: User unknown") })
	refusing := newBox(t, nil)
	refusing.Close()
	g.invite(1, time.Now().Add(-time.Minute))
	l := g.leader(func(c *Config) { c.Sender.Mail, c.Sender.Now = smtpTo(t, box), nil })
	require.EqualValues(t, 1, g.settled().DeadMails)
	require.Empty(t, box.Messages())
	g.invite(2, time.Now().Add(time.Hour))
	require.EqualValues(t, 2, g.settled().DeadMails)
	dead, err := ask(g, "", license.QueryDeadMails, &license.ListDeadMails{})
	require.NoError(t, err)
	require.Equal(t, errExpired.Error(), dead.Items[0].Error)
	require.EqualValues(t, 554, dead.Items[1].Status)
	for _, o := range dead.Items {
		require.NotContains(t, string(o.Payload), "canary")
	}
	l.stop()
	require.Contains(t, dead.Items[1].Error, "<u2@acme.example>", "kept where it is sealed")
	require.NotContains(t, l.log.String(), "canary")
	require.NotContains(t, l.log.String(), "@acme.example")
	require.Contains(t, l.log.String(), "refuses it for good")
}

// TestMailThatTheSetupHoldsUp checks that a relay which accepts nothing from this node loses no
// mail, and that the log says why at the first attempt, once for all mails.
func TestMailThatTheSetupHoldsUp(t *testing.T) {
	g := newGroup(t)
	do(g, "other", license.OpTenant, &license.PutTenant{Epoch: 1, URL: "https://other.example.test"})
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	var all sync.WaitGroup
	all.Go(func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			// To EHLO, and to the HELO that follows it.
			_, _ = io.WriteString(conn, "220 mail.test\r\n"+strings.Repeat("504 5.5.2 <vm1>: Helo command rejected: need fully-qualified hostname\r\n", 2))
			all.Go(func() {
				_, _ = io.Copy(io.Discard, conn)
				_ = conn.Close()
			})
		}
	})
	defer all.Wait()
	defer listener.Close()
	mailer, err := notify.NewSMTP(notify.SMTPConfig{Host: "127.0.0.1", Port: listener.Addr().(*net.TCPAddr).Port, TLS: notify.StartTLSOptional, Hello: "vm1"})
	require.NoError(t, err)
	l := g.leader(func(c *Config) { c.Sender.Mail = mailer })
	for n, tenant := range []core.TenantID{"acme", "acme", "other"} {
		g.inviteTo(tenant, n, time.Now().Add(time.Hour))
	}
	const failed = 6 // each mail's first attempt, and the one that is due at once
	require.Eventually(t, func() bool { return l.node.asked.Load() >= failed }, 10*time.Second, time.Millisecond)
	require.EqualValues(t, 3, g.state().Mails)
	require.Zero(t, g.state().DeadMails)
	l.stop()
	var warned []string
	for line := range strings.Lines(l.log.String()) {
		if strings.Contains(line, "level=WARN") {
			warned = append(warned, line)
		}
	}
	require.Len(t, warned, 1)
	require.Contains(t, warned[0], "attempt=1 ")
	require.Contains(t, warned[0], "need fully-qualified hostname")
}

// TestMailWhileANodeStarts checks that a mail waits for the cluster's secrets, which a
// node may not have opened yet when it is elected.
func TestMailWhileANodeStarts(t *testing.T) {
	g, box := newGroup(t), newBox(t, nil)
	l := g.leader(func(c *Config) { c.Sender.Mail = smtpTo(t, box) })
	l.node.sealed.Store(true)
	g.invite(1, time.Now().Add(time.Hour))
	require.Eventually(t, func() bool { return l.node.asked.Load() > 1 }, 10*time.Second, time.Millisecond)
	require.EqualValues(t, 1, g.state().Mails)
	l.node.sealed.Store(false)
	require.Zero(t, g.settled().DeadMails)
	require.Len(t, box.Messages(), 1)
}

// TestLetters checks the letter for every kind of mail that a state machine creates; a kind from
// a newer version waits for that version.
func TestLetters(t *testing.T) {
	datadriven.RunTest(t, "testdata/letters", func(t *testing.T, d *datadriven.TestData) string {
		var account string
		d.MaybeScanArgs(t, "account", &account)
		words, err := notify.Compose(d.Cmd, []byte(d.Input), core.VendorID(account), core.English)
		if errors.Is(err, errUnknown) {
			return "unknown\n"
		}
		require.NoError(t, err)
		german, err := notify.Compose(d.Cmd, []byte(d.Input), core.VendorID(account), core.German)
		require.NoError(t, err)
		require.Contains(t, german.HTML, `lang="de"`)
		return words.Subject + "\n" + strings.ReplaceAll(words.Text, "\n\n", "\n")
	})
}

// TestErrorsTellNothingOfTheNetwork checks that errors shown to accounts reveal nothing
// about the node's network.
func TestErrorsTellNothingOfTheNetwork(t *testing.T) {
	lookup := &net.OpError{Op: "dial", Net: "tcp", Err: &net.DNSError{Err: "no such host", Name: "hooks.acme.example", Server: "10.1.2.3:53"}}
	require.Equal(t, "the URL's host: no such host", textOf(fmt.Errorf("webhook: %w", lookup)))
	require.Equal(t, "the receiver answered 500", textOf(errors.New("the receiver answered 500")))
}

// TestDocumentation checks that docs/reference/webhooks.md lists the events and the retry schedule
// for receivers, and docs/operators/send-email.md for operators.
func TestDocumentation(t *testing.T) {
	read := func(path string) string {
		text, err := os.ReadFile(path)
		require.NoError(t, err)
		return strings.Join(strings.Fields(string(text)), " ")
	}
	webhooks := read("../../../docs/reference/webhooks.md")
	for _, kind := range core.EventKinds {
		require.Contains(t, webhooks, "`"+string(kind)+"`")
	}
	var waits []string
	for attempt := 1; attempt < notify.MaxAttempts; attempt++ {
		var failed time.Time
		next, _ := notify.NextAttempt(attempt, failed, 0) // without jitter
		wait := next.Sub(failed)
		text := strings.NewReplacer("m0s", " min", "h0m0s", " h", "s", " s").Replace(wait.String())
		waits = append(waits, text)
	}
	require.Contains(t, read("../../../docs/operators/send-email.md"), "(after "+strings.Join(waits, ", ")+")")
	last := len(waits) - 1
	require.Contains(t, webhooks, "after "+strings.Join(waits[:last], ", ")+" and "+waits[last])
}

// TestOutcomeIsKeptUntilRecorded checks that a leader sends nothing twice while the group
// accepts no commands.
func TestOutcomeIsKeptUntilRecorded(t *testing.T) {
	g, receiver := newGroup(t), newHook(t, nil)
	g.endpoint("wh-1", receiver.URL)
	l := g.leader(nil)
	l.node.refuse.Store(true)
	g.events(3)
	require.Eventually(t, func() bool { return len(receiver.received()) == 1 }, 10*time.Second, time.Millisecond)
	for range 3 {
		l.Pulse(testGroup, g.machine.OutboxHead()+1, time.Now().UnixMilli())
	}
	l.node.refuse.Store(false)
	g.settled()
	require.Equal(t, []string{"wh-1-1: 1", "wh-1-2: 2", "wh-1-3: 3"}, receiver.received())
}

// TestIdleCostsNothing checks that a pulse without new or due records reads nothing and
// wakes no goroutine.
func TestIdleCostsNothing(t *testing.T) {
	n := &node{group: newGroup(t)}
	n.leads.Store(true)
	d := New(Config{Sender: &notify.Sender{Mail: noMailer{}}})
	defer d.Close(t.Context())
	d.Start(n)
	g := newDrain(d, n, testGroup) // without its loop
	n.invite(0, time.Now().Add(time.Hour))
	require.NoError(t, n.Tried(t.Context(), testGroup, &license.OutboxTried{Sequence: 1, Attempt: 1, Result: license.TriedDelivered}))
	require.NotZero(t, n.machine.OutboxHead())
	now := time.Now().UnixMilli()
	g.pulse(n.machine.OutboxHead(), now)
	require.Len(t, g.wake, 1)
	<-g.wake
	require.NoError(t, g.pass())
	reads := n.reads.Load()
	for i := range int64(1000) {
		g.pulse(n.machine.OutboxHead(), now+i*60_000)
	}
	require.Empty(t, g.wake)
	require.Equal(t, reads, n.reads.Load())
	n.invite(1, time.Now().Add(time.Hour))
	g.pulse(n.machine.OutboxHead(), now)
	require.Len(t, g.wake, 1)

	later := time.Now().Add(time.Hour).UnixMilli()
	require.NoError(t, n.Tried(t.Context(), testGroup, &license.OutboxTried{Sequence: 2, Attempt: 1, Result: license.TriedRetry, NextMillis: later}))
	g.pulse(n.machine.OutboxHead(), now)
	<-g.wake
	require.NoError(t, g.pass())
	g.pulse(n.machine.OutboxHead(), later-1)
	require.Empty(t, g.wake)
	g.pulse(n.machine.OutboxHead(), later)
	require.Len(t, g.wake, 1, "the next attempt is due")
}

type noMailer struct{}

func (noMailer) Send(context.Context, *notify.Message) error { return errors.New("not now") }

// TestDescribedError checks that the error text shown to an account does not contain the
// node's addresses.
func TestDescribedError(t *testing.T) {
	err := fmt.Errorf("webhook: %w", &net.OpError{
		Op: "read", Net: "tcp", Source: &net.TCPAddr{IP: net.IPv4(10, 1, 2, 3), Port: 40_000},
		Addr: &net.TCPAddr{IP: net.IPv4(93, 184, 216, 34), Port: 443}, Err: errors.New("connection reset by peer"),
	})
	var tried license.OutboxTried
	describe(&tried, notify.Outcome{Result: notify.Retry, Err: err})
	require.Equal(t, "read: connection reset by peer", tried.Error)
	describe(&tried, notify.Outcome{Result: notify.Retry, Err: errors.New(" two\r\n lines\xff " + strings.Repeat("ü", maxErrorText))})
	require.Equal(t, "two lines "+strings.Repeat("ü", 145), tried.Error)
	require.Equal(t, "x"+strings.Repeat("ü", 149), shorten("x"+strings.Repeat("ü", 150)), "no letter is cut in two")
}
