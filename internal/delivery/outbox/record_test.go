package outbox

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/mails"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/notify"
)

// TestRecords checks what is sent for a record: to an endpoint in its format, or else by mail.
func TestRecords(t *testing.T) {
	d := New(Config{Sender: &notify.Sender{}})
	defer d.Close(t.Context())
	g := newDrain(d, &node{}, testGroup)
	const alert = `{"tenant_id":"acme","tenant_url":"https://acme.example","alert_id":"alert-1","rule":"lock_out","user":"ann"}`
	to := func(format core.EndpointFormat, kind, payload string, secrets ...string) *license.Delivery {
		return &license.Delivery{Format: format, URL: "https://hook.example", Secrets: secrets, Outgoing: license.Outgoing{EndpointID: "wh-1", Number: 3, AtMillis: 60_000, Kind: kind, Payload: []byte(payload)}}
	}
	mail := func(kind, payload string) *license.Delivery {
		return &license.Delivery{Outgoing: license.Outgoing{Sequence: 7, Kind: kind, Payload: []byte(payload)}}
	}
	gone, disabled := to("", "", "{}"), to("", "", "{}")
	gone.Gone, disabled.Disabled = true, "by_receiver"
	invoice := to("", "", "no JSON")
	invoice.Outgoing.EndpointID = license.InvoiceEndpoint
	for name, c := range map[string]struct {
		of   *license.Delivery
		want string // in the body, or in the error
	}{
		"event":                     {to(core.FormatStandard, "user.created", `{"a":1}`, notify.NewSecret().Reveal()), `{"type":"user.created","timestamp":"1970-01-01T00:01:00Z","data":{"a":1}}`},
		"event with two secrets":    {to(core.FormatStandard, "user.created", `{}`, notify.NewSecret().Reveal(), notify.NewSecret().Reveal()), `"data":{}`},
		"event with a bad secret":   {to(core.FormatStandard, "user.created", `{}`, "secret"), "error: not a webhook secret"},
		"event that is no JSON":     {to(core.FormatStandard, "user.created", `{`), "error: an event's body"},
		"Slack":                     {to(core.FormatSlack, "alert.raised", alert), `{"text":"ann is locked out`},
		"PagerDuty":                 {to(core.FormatPagerDuty, "alert.resolved", alert, "key", "older"), `{"routing_key":"key","event_action":"resolve"`},
		"PagerDuty without a key":   {to(core.FormatPagerDuty, "alert.resolved", alert), "error: an alert's body: " + errUnknown.Error()},
		"PagerDuty, no alert":       {to(core.FormatPagerDuty, "user.created", alert, "key"), "error: an alert's body: not a webhook"},
		"format of a later release": {to("teams", "alert.raised", alert, "key"), "error: an alert's body: " + errUnknown.Error()},
		"alert that is no JSON":     {to(core.FormatSlack, "alert.raised", "{"), "error: an alert's data can't be read"},
		"invoice that is no JSON":   {invoice, "error: an invoice's body"},
		"removed endpoint":          {gone, "error: " + errGone.Error()},
		"disabled endpoint":         {disabled, "error: " + errDisabled.Error()},
		"mail of an alert":          {mail(mails.KindAlert, alert), "ann is locked out"},
		"mail without a token":      {mail("mail.vendor_asks", `{"tenant_url":"https://acme.example","vendor_name":"Vector"}`), "Vector"},
		"mail that is no JSON":      {mail("mail.vendor_asks", "canary"), "error: a mail's payload can't be read"},
	} {
		r, err := g.record(c.of)
		var got string
		switch {
		case err != nil:
			got = "error: " + err.Error()
		case r.Mail != nil:
			got = r.Mail.Text
		default:
			got = string(r.Webhook.Body)
			require.Equal(t, "https://hook.example", r.Webhook.URL)
			require.Equal(t, notify.ID("wh-1-3"), r.Webhook.ID)
			require.Equal(t, c.of.Format, r.Webhook.Format, name)
			require.True(t, c.of.Format != core.FormatStandard || len(r.Webhook.Secrets) == len(c.of.Secrets), name)
		}
		require.Contains(t, got, c.want, name)
	}
}

// counted is a node whose group's outbox has this state, or can't be read.
type counted struct {
	*node
	state license.OutboxState
	err   error
}

func (c *counted) OutboxState(context.Context, cluster.GroupID) (*license.OutboxState, error) {
	return &c.state, c.err
}

// TestMetrics checks that each figure is where operators look for it.
func TestMetrics(t *testing.T) {
	registry := prometheus.NewRegistry()
	d := New(Config{Sender: &notify.Sender{}, Metrics: registry})
	defer d.Close(t.Context())
	// The oldest is from a node whose clock is ahead.
	n := &counted{&node{}, license.OutboxState{Mails: 1, Webhooks: 2, DeadMails: 3, DeadWebhooks: 4, OldestMillis: time.Now().Add(time.Hour).UnixMilli()}, nil}
	n.leads.Store(true)
	d.groups[testGroup] = newDrain(d, n, testGroup)
	require.NoError(t, testutil.GatherAndCompare(registry, strings.NewReader(`
# HELP cloudlicenses_outbox_dead Deliveries that failed for good and are still remembered, told by the group's leader.
# TYPE cloudlicenses_outbox_dead gauge
cloudlicenses_outbox_dead{group="7",type="mail"} 3
cloudlicenses_outbox_dead{group="7",type="webhook"} 4
# HELP cloudlicenses_outbox_oldest_seconds How long the oldest pending delivery waits, told by the group's leader.
# TYPE cloudlicenses_outbox_oldest_seconds gauge
cloudlicenses_outbox_oldest_seconds{group="7"} 0
# HELP cloudlicenses_outbox_pending Deliveries that have not arrived yet, told by the group's leader.
# TYPE cloudlicenses_outbox_pending gauge
cloudlicenses_outbox_pending{group="7",type="mail"} 1
cloudlicenses_outbox_pending{group="7",type="webhook"} 2
# HELP cloudlicenses_mail_configured 1 where this node can send mail.
# TYPE cloudlicenses_mail_configured gauge
cloudlicenses_mail_configured 0
`), "cloudlicenses_outbox_dead", "cloudlicenses_outbox_oldest_seconds", "cloudlicenses_outbox_pending", "cloudlicenses_mail_configured"))
	n.state.OldestMillis = time.Now().Add(-time.Hour).UnixMilli()
	families, err := registry.Gather()
	require.NoError(t, err)
	for _, f := range families {
		if f.GetName() == "cloudlicenses_outbox_oldest_seconds" {
			require.InDelta(t, 1.5*3600, f.GetMetric()[0].GetGauge().GetValue(), 1800)
		}
	}
	pending := func() int {
		count, err := testutil.GatherAndCount(registry, "cloudlicenses_outbox_pending")
		require.NoError(t, err)
		return count
	}
	require.Equal(t, 2, pending())
	n.err = errBroken
	require.Zero(t, pending(), "others are still told")
	n.err = nil
	n.leads.Store(false)
	require.Zero(t, pending(), "the leader tells")
	n.leads.Store(true)
	for id := range cluster.GroupID(4) { // that it has led
		d.groups[id] = newDrain(d, n, id)
	}
	for range 10 { // in any order
		require.Equal(t, 2, pending())
	}
}

func TestMailsWithoutSignUps(t *testing.T) {
	const leads = `(?i)sign(ed)?.?up|registr|DNS|plan=|upgrade|wechseln|another one|anderen wählen`
	for _, c := range []struct{ account, kind, members, english string }{
		{"@v", mails.KindSignUpInvitation, `"vendor_name":"V","plan":"startup","token":"t","expires_at":"2999-01-01T00:00:00Z"`, "ask V for one, and then open the link again"},
		{"@v", mails.KindSignUpInvitation, `"vendor_name":"V","customer_tenant_id":"acme"`, "ask V for an account with the customer ID “acme”"},
		{"@v", mails.KindWeekly, `"today":{"items":[{"kind":"not_signed_up","customer_name":"Acme","count":1}]}`, "has no account yet"},
		{"acme", mails.KindAttention, `"today":{"items":[{"kind":"license_unusable","cause":"plan"}]}`, "View plan"},
		{"acme", mails.KindPlanFee, `"currency":"USD","price_monthly":9.00,"from":"2027-01-01"`, "Plans are charged by the day."},
	} {
		text := func(closed bool, lang core.Language) string {
			d := New(Config{Sender: &notify.Sender{}, NoSignUps: closed})
			defer d.Close(t.Context())
			r, err := newDrain(d, &node{}, testGroup).record(&license.Delivery{Language: lang, Outgoing: license.Outgoing{
				TenantID: core.TenantID(c.account), Kind: c.kind, Payload: []byte(`{"tenant_url":"https://acme.example","base_url":"https://example.test",` + c.members + `}`),
			}})
			require.NoError(t, err)
			return r.Mail.Text
		}
		require.Contains(t, text(true, core.English), c.english)
		for _, lang := range []core.Language{core.English, core.German} {
			require.Regexp(t, leads, text(false, lang))
			require.NotRegexp(t, leads, text(true, lang))
		}
	}
}

// TestEnvelopesOfMails checks where a mail goes, and until when. The wording is notify's.
func TestEnvelopesOfMails(t *testing.T) {
	const url, de = "https://acme.example", core.German
	d := New(Config{Sender: &notify.Sender{Now: func() time.Time { return time.Unix(60, 0) }}, From: notify.Address{Email: "from@example.test"}})
	defer d.Close(t.Context())
	g := newDrain(d, &node{}, testGroup)
	mailOf := func(kind, members string) (*notify.Message, error) {
		r, err := g.record(&license.Delivery{Language: de, Outgoing: license.Outgoing{
			Sequence: 3, TenantID: "@vector", Kind: kind, AtMillis: 5, Payload: []byte(`{"tenant_url":"` + url + `","email":"ann@acme.example","name":"Ann\nLee",` + members + `}`),
		}})
		return r.Mail, err
	}
	got, err := mailOf("mail.weekly", `"today":{"omitted":3}`)
	require.NoError(t, err)
	want, err := notify.Compose("mail.weekly", []byte(`{"tenant_url":"`+url+`","today":{"omitted":3}}`), "vector", de)
	require.NoError(t, err)
	require.Equal(t, &notify.Message{
		ID: notify.ID("g7-3").For("ann@acme.example"), From: d.cfg.From, To: notify.Address{Name: "Ann Lee", Email: "ann@acme.example"},
		Subject: want.Subject, Text: want.Text, HTML: want.HTML, Date: time.UnixMilli(5),
	}, got)
	_, err = mailOf("mail.reset", `"token":"t","expires_at":"1970-01-01T00:01:01Z"`)
	require.NoError(t, err)
	_, err = mailOf("mail.reset", `"token":"t","expires_at":"1970-01-01T00:01:00Z"`)
	require.ErrorIs(t, err, errExpired)
}

// TestRecordsGetTodaysURLs: whatever a record is sent as, it has no URL from the time when its tenant was created.
func TestRecordsGetTodaysURLs(t *testing.T) {
	d := New(Config{Sender: &notify.Sender{}, URLs: func(account core.TenantID) (own, base string) {
		return "https://" + string(account) + ".example", "https://example"
	}})
	defer d.Close(t.Context())
	g := newDrain(d, &node{}, testGroup)
	sent := func(it license.Delivery, kind, payload string) string {
		it.Outgoing.TenantID, it.Outgoing.Kind, it.Outgoing.Payload = "acme", kind, []byte(payload)
		r, err := g.record(&it)
		require.NoError(t, err)
		require.Equal(t, payload, string(it.Outgoing.Payload))
		if r.Mail != nil {
			return r.Mail.Text + r.Mail.HTML
		}
		return string(r.Webhook.Body)
	}
	hook := func(format core.EndpointFormat, secrets ...string) license.Delivery {
		return license.Delivery{Format: format, Secrets: secrets, Outgoing: license.Outgoing{EndpointID: "wh-1"}}
	}
	const alert = `{"tenant_id":"acme","tenant_url":"http://acme.example:8444","alert_id":"alert-1","rule":"lock_out","user":"ann"}`
	for want, got := range map[string]string{
		"\nhttps://acme.example/alerts":       sent(license.Delivery{}, mails.KindAlert, alert),
		"https://example/":                    sent(license.Delivery{}, mails.KindSignUpInvitation, `{"base_url":"http://example:8444","customer_tenant_id":"globex","count":1}`),
		"https://acme.example/alerts":         sent(hook(core.FormatSlack), "alert.raised", alert),
		`"client_url":"https://acme.example"`: sent(hook(core.FormatPagerDuty, "key"), "alert.raised", alert),
		`"data":{"tenant_id":"acme","tenant_url":"https://acme.example","alert_id"`: sent(hook(core.FormatStandard), "alert.raised", alert),
	} {
		require.Contains(t, got, want)
		require.NotContains(t, got, "8444")
	}
	const quoted = `{"user":"\"tenant_url\":\"\""}`
	require.Contains(t, sent(hook(core.FormatStandard), "user.created", quoted), quoted)
}

func TestOverageMailsNameTheAmountIfItCanBeRead(t *testing.T) {
	const warning = `{"tenant_url":"https://acme.example.test","user_id":"u","license_id":"l","percent":50,"used":1,"limit":2,"meter":`
	const alert = `{"tenant_url":"https://acme.example.test","user_id":"u","license_id":"l","rule":"seats_refused","value":`
	for _, c := range []struct {
		kind, payload string
		err           error
		named         bool
	}{
		{mails.KindOverage, warning + `"seats"}`, nil, true},
		{mails.KindOverage, warning + `"uses"}`, nil, true},
		{mails.KindOverage, warning + `"cost"}`, nil, false},
		{mails.KindOverage, warning + `"seats"}`, context.DeadlineExceeded, false},
		{mails.KindAlert, alert + `100}`, nil, true},
		{mails.KindAlert, alert + `0}`, nil, false},
	} {
		g := drain{d: &Drainer{ctx: t.Context(), cfg: Config{Spent: func(context.Context, core.TenantID, core.UserID, core.LicenseID) (core.Money, error) {
			return core.Money{Minor: 7500_00, Currency: "EUR"}, c.err
		}}}}
		m, err := g.worded(&license.Outgoing{Kind: c.kind, Payload: []byte(c.payload)}, "", core.English)
		require.NoError(t, err)
		require.Equal(t, c.named, strings.Contains(m.Text, "€7,500.00"), "%s: %s", c.payload, m.Text)
	}
}
