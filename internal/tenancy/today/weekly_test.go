package today

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"io"
	"log/slog"
	"mime"
	"mime/multipart"
	"net/mail"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/notify"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/outbox"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/mailbox"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// addUser adds a user who has logged in and chosen preferences.
func addUser(t *testing.T, s *shard.Shard, account core.TenantID, name string, role core.Role, chosen license.SetPreferences) {
	t.Helper()
	email, hash, session := name+"@example.com", []byte("$argon2id$"), sha256.Sum256([]byte(name))
	_, _, err := shard.Do(t.Context(), s, account, license.OpPutUser, &license.PutUser{
		By: license.By{Platform: true}, ID: core.UserID("user-" + name), Email: email, Name: name, Role: role, PasswordHash: hash,
	})
	require.NoError(t, err)
	_, _, err = shard.Do(t.Context(), s, account, license.OpLogin, &license.Login{Email: email, PasswordOK: true, PasswordSum: sha256.Sum256(hash), Session: session})
	require.NoError(t, err)
	chosen.By.Session = session
	_, _, err = shard.Do(t.Context(), s, account, license.OpSetPreferences, &chosen)
	require.NoError(t, err)
}

// deliver sends what the outboxes hold by SMTP, and returns subject and text of the weekly mails by recipient.
func deliver(t *testing.T, c *shardtest.Trio, groups []cluster.GroupID) map[string][]string {
	t.Helper()
	box, err := mailbox.Start()
	require.NoError(t, err)
	defer box.Close()
	mailer, err := notify.NewSMTP(notify.SMTPConfig{Host: "127.0.0.1", Port: box.Port(), TLS: notify.StartTLSOptional, Hello: "node.test", Timeout: 10 * time.Second})
	require.NoError(t, err)
	for _, group := range groups {
		s, head := c.Shards[c.Leader(group)], uint64(0)
		d := outbox.New(outbox.Config{Sender: &notify.Sender{Mail: mailer}, From: notify.Address{Email: "licenses@example.test"}, Logger: slog.New(slog.DiscardHandler)})
		d.Start(s)
		require.Eventually(t, func() bool {
			head++
			d.Pulse(group, head, s.Now().UnixMilli())
			state, err := s.OutboxState(t.Context(), group)
			return err == nil && state.Mails == 0
		}, 20*time.Second, 20*time.Millisecond)
		d.Close(context.Background())
	}
	got := make(map[string][]string)
	for _, sent := range box.Messages() {
		m, err := mail.ReadMessage(bytes.NewReader(sent.Data))
		require.NoError(t, err)
		subject, err := new(mime.WordDecoder).DecodeHeader(m.Header.Get("Subject"))
		require.NoError(t, err)
		_, params, err := mime.ParseMediaType(m.Header.Get("Content-Type"))
		require.NoError(t, err)
		part, err := multipart.NewReader(m.Body, params["boundary"]).NextPart()
		require.NoError(t, err)
		text, err := io.ReadAll(part)
		require.NoError(t, err)
		if bytes.Contains(text, []byte("/account")) {
			got[sent.To] = append(got[sent.To], subject+"\n"+string(text))
		}
	}
	return got
}

// TestWeeklyMail: owners and administrators get it once a week, in their language, although the
// leader changes; nobody does where there is nothing to say.
func TestWeeklyMail(t *testing.T) {
	t.Parallel()
	c := shardtest.New(t)
	c.Start(0, 1, 2)
	ctx, s := t.Context(), c.Shards[0]
	_, _, err := platform.CreateVendor(ctx, s, platform.CreateVendorRequest{ID: "vector-de", Name: "Vector", LicensePrefix: "vector"})
	require.NoError(t, err)
	for _, id := range []core.TenantID{"mercedes", "calm"} {
		_, err = platform.CreateTenant(ctx, s, platform.CreateTenantRequest{ID: id})
		require.NoError(t, err)
	}
	wish, notice := shardtest.Wish("mercedes", "canoe")
	end := time.Now().UTC().Truncate(day).Add(11 * day)
	wish.Company, wish.Terms.EndMillis, wish.Terms.AutoRenew = "Mercedes-Benz AG", end.UnixMilli(), false
	_, _, err = platform.GenerateLicense(ctx, s, wish, notice)
	require.NoError(t, err)
	addUser(t, s, "mercedes", "olga", core.RoleOwner, license.SetPreferences{})
	addUser(t, s, "mercedes", "anke", core.RoleAdmin, license.SetPreferences{Language: core.German})
	addUser(t, s, "mercedes", "otto", core.RoleAdmin, license.SetPreferences{SetWeeklyMail: true})
	addUser(t, s, "mercedes", "bill", core.RoleBilling, license.SetPreferences{})
	addUser(t, s, "calm", "carl", core.RoleOwner, license.SetPreferences{})
	addUser(t, s, core.VendorID("vector-de").Account(), "vera", core.RoleOwner, license.SetPreferences{})
	groups := s.LicenseGroups()
	for _, group := range append(slices.Clone(groups), shard.DirectoryGroup) {
		c.SameState(group)
	}

	monday := time.Now().UTC().Truncate(7 * day).Add(7*day + 7*time.Hour) // weeks since the year 1 begin on Monday
	pass := func(now time.Time) {
		for _, group := range groups {
			require.NoError(t, mailDue(ctx, c.Shards[c.Leader(group)], now))
		}
	}
	group := cluster.GroupID(c.Tenant("mercedes").Group)
	first := c.Leader(group)
	stale, _, err := shard.ReadGroup(ctx, c.Shards[first], group, license.QueryDueWeeks, &license.ListDueWeeks{NowMillis: monday.UnixMilli()}, shard.ReadOptions{})
	require.NoError(t, err)
	pass(monday)
	c.Stop(first)
	pass(monday.Add(time.Minute))
	for i := range stale.Items { // as a leader that has not noticed yet that it is none
		require.NoError(t, mailWeek(ctx, c.Shards[c.Leader(group)], &stale.Items[i]))
	}

	got := deliver(t, c, groups)
	require.Len(t, got, 3)
	last := end.Add(-day)
	for to, parts := range map[string][]string{
		"olga": {"1 thing needs your attention", "canoe ends on " + last.Format("Jan 2, 2006") + ", without renewal", "https://mercedes.example.test/products/lic-vector-mercedes-"},
		"anke": {"1 Punkt braucht Ihre Aufmerksamkeit", "canoe endet am " + last.Format("02.01.2006") + ", ohne Verlängerung"},
		"vera": {"Mercedes-Benz AG: the contract for canoe ends on", "https://vendors.example.test/licenses/lic-vector-mercedes-"},
	} {
		require.Len(t, got[to+"@example.com"], 1, to)
		for _, part := range parts {
			require.Contains(t, got[to+"@example.com"][0], part)
		}
	}

	pass(monday.Add(7 * day))
	require.Len(t, deliver(t, c, groups), 3, "a week later")
}

// TestWhatIsMailed: 20 items at most, none that is over soon, and whatever becomes of other accounts' mails.
func TestWhatIsMailed(t *testing.T) {
	t.Parallel()
	s := shardtest.NewScript(t).Join()
	accounts := []core.TenantID{"gone", "full", "busy"}
	s.Tenants["gone"] = directory.Tenant{}
	withAddress(s)
	shardtest.Query(s, license.QueryDueWeeks, func(_ core.TenantID, q *license.ListDueWeeks) license.DueWeeks {
		return license.DueWeeks{Items: []license.DueWeek{{TenantID: accounts[q.From], Monday: 3, DueMillis: q.NowMillis}}, Next: (q.From + 1) % 3}
	})
	shardtest.Query(s, license.QueryConcerns, func(account core.TenantID, _ *license.ListConcerns) license.Concerns {
		found := license.Concerns{Licenses: []license.Concern{{Full: true}}}
		if account == "busy" {
			found.Alerts, found.Licenses = 1, append(found.Licenses, slices.Repeat([]license.Concern{{Denied: 1}}, 22)...)
		}
		return found
	})
	shardtest.DirectoryQuery(s, directory.QueryLinks, nil)
	shardtest.Query(s, license.QueryLimited, nil)
	shardtest.Query(s, license.QueryEndpoints, nil)
	shardtest.Query(s, license.QueryServiceAccounts, nil)
	shardtest.Query(s, license.QueryExpiring, nil)
	shardtest.Query(s, license.QueryClientCAs, nil)
	shardtest.DirectoryQuery(s, directory.QueryLicenses, nil)
	shardtest.Query(s, license.QueryLeavers, nil)
	shardtest.Query(s, license.QueryBudgets, nil)
	shardtest.Command(s, license.OpMailWeek, nil)
	busy, err := json.Marshal(core.Today{Items: slices.Repeat([]item{{Kind: "overage_denied", Severity: "warning", Count: 1}}, 20), Omitted: 3})
	require.NoError(t, err)
	mails := []any{
		shardtest.To("full", &license.MailWeek{Monday: 3, DueMillis: 5000}), shardtest.To("busy", &license.MailWeek{Monday: 3, DueMillis: 5000, Today: busy}),
	}
	s.Now = time.Unix(5, 0)
	s.Run(119*time.Second, func(ctx context.Context) { MailWeekly(ctx, s.Shard) })
	require.Equal(t, slices.Repeat(mails, 2), s.Commands(), "once a minute, and both groups list them")
	const failed = "the weekly mail of gone: what needs gone: no such tenant"
	require.Equal(t, []string{`WARN msg="weekly mails can't be queued yet" error="` + failed + `\n` + failed + `"`}, s.Logged())

	accounts[0] = "full"
	s.EachFailure(func() error {
		return mailGroup(t.Context(), s.Shard, 1, license.ListDueWeeks{NowMillis: s.Now.UnixMilli()}, "weekly mail", mailWeek)
	})
	require.NoError(t, mailGroup(t.Context(), s.Shard, 3, license.ListDueWeeks{NowMillis: s.Now.UnixMilli()}, "weekly mail", mailWeek))
	over, cancel := context.WithCancel(t.Context())
	cancel()
	require.NoError(t, mailGroup(over, s.Shard, 1, license.ListDueWeeks{NowMillis: s.Now.UnixMilli()}, "weekly mail", mailWeek))
	require.Empty(t, s.Commands(), "another node leads that group, or this one stops")
}
