package api

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

func TestOptionsOfLists(t *testing.T) {
	s, longest := newHandlerScript(t), strings.Repeat("c", 100)
	for query, want := range map[string]listOptions{
		"":                                 {limit: 50},
		"limit=1&consistency=linearizable": {limit: 1, read: shard.ReadOptions{Linearizable: true}},
		"limit=100&cursor=" + longest:      {limit: 100, cursor: longest},
	} {
		got, ok := s.ofTenant("", query, "").options()
		require.True(t, ok, query)
		require.Equal(t, want, got, query)
	}
	require.False(t, s.ofVendor("", "", "").may(core.ActManageUsers), "a key manages no people")
}

// TestWhatListsAskFor: who asks, and the node's time, since a machine's clock stands still without writes.
func TestWhatListsAskFor(t *testing.T) {
	s := newHandlerScript(t)
	now, caller := s.Now.UnixMilli(), license.Caller{Hostname: "ws"}
	serve := func(handle func(*call), user *license.SessionFacts) *call {
		c := s.ofTenant("lic-2", "license_id=lic-1&user=ann&limit=7&cursor=c", "{}")
		c.caller, c.user, c.session = caller, user, [32]byte{1}
		handle(c)
		return c
	}
	ann := &license.SessionFacts{User: license.User{ID: "user-1"}}
	byKey, byUser := license.Access{Caller: caller, ByKey: true, NowMillis: now}, license.Access{Caller: caller, NowMillis: now}

	licenses := noteQuery(s, license.QueryLicenses, license.LicensePage{})
	serve((*call).serveLicenses, nil)
	require.Equal(t, license.ListLicenses{Access: byKey, Cursor: "c", Limit: 7}, *licenses)
	require.Regexp(t, `^404 `, serve((*call).serveAcceptPrice, ann).refusal())
	require.Equal(t, license.ListLicenses{Access: byUser, ID: "lic-2", Limit: 1}, *licenses)
	require.Regexp(t, `^404 `, serve((*call).serveLicense, ann).refusal())
	require.Equal(t, license.ListLicenses{Access: byUser, ID: "lic-2", Limit: 1}, *licenses)
	serve(func(c *call) { require.True(t, c.mayBatch()) }, nil)
	require.Equal(t, license.ListLicenses{Access: license.Access{Caller: caller, ByKey: true, NowMillis: now, Uncounted: true}, Limit: 1}, *licenses)

	queue := noteQuery(s, license.QueryQueue, license.TicketPage{})
	serve((*call).serveQueue, nil)
	require.Equal(t, license.ListQueue{Access: byKey, LicenseID: "lic-1", Cursor: "c", Limit: 7}, *queue)
	serve((*call).serveLingering, ann)
	require.Equal(t, license.ListQueue{LicenseID: "lic-2", Lingering: true, Cursor: "c", Limit: 7}, *queue)

	free := noteQuery(s, license.QueryFreeSeats, license.FreeSeatsPage{})
	serve((*call).serveFreeSeats, ann)
	require.Equal(t, license.ListFreeSeats{UserID: "user-1", ID: "lic-1", Cursor: "c", Limit: 7}, *free)
	uses := noteQuery(s, license.QueryNextUses, license.NextUses{})
	serve((*call).serveNextUses, ann)
	require.Equal(t, license.ListNextUses{LicenseID: "lic-1", Cursor: "c", Limit: 7, NowMillis: now}, *uses)
	sessions := noteQuery(s, license.QuerySessions, license.SessionList{})
	serve((*call).serveSessions, ann)
	require.Equal(t, license.ListSessions{Session: [32]byte{1}, NowMillis: now}, *sessions)
	passkeys := noteQuery(s, license.QueryPasskeys, license.PasskeyList{})
	serve((*call).servePasskeys, ann)
	require.Equal(t, license.ListPasskeys{Session: [32]byte{1}, NowMillis: now}, *passkeys)
}

// TestListsThatAKeyHasReadTooOften are refused with the limit, and with how long to wait.
func TestListsThatAKeyHasReadTooOften(t *testing.T) {
	s := newHandlerScript(t)
	const code, layer = core.RateLimited, core.LayerRate
	rate := license.Rate{Policy: license.RateKeyHour, Limit: 9, AfterMillis: 7000}
	noteQuery(s, license.QueryLicenses, license.LicensePage{Code: code, Layer: layer, Rate: rate})
	noteQuery(s, license.QueryLeases, license.LeasePage{Code: code, Layer: layer, Rate: rate})
	noteQuery(s, license.QueryQueue, license.TicketPage{Code: code, Layer: layer, Rate: rate})
	for _, handle := range []func(*call){(*call).serveLicenses, (*call).serveLicense, (*call).serveLeases, (*call).serveQueue} {
		c := s.ofTenant("lic-1", "", "")
		handle(c)
		require.Equal(t, `"key-hour";r=0;t=7`, string(c.ctx.Response.Header.Peek("RateLimit")))
		require.Regexp(t, `^429 .*"layer":"rate".* Retry-After: 7 X-Applied-Index: g1:7$`, c.refusal())
	}
}

// TestSettingsAreAsStaleAsTheirOlderPart: a vendor's are in its account and in the directory.
func TestSettingsAreAsStaleAsTheirOlderPart(t *testing.T) {
	s := newHandlerScript(t)
	shardtest.DirectoryQuery(s.Script, directory.QueryVendor, nil)
	shardtest.Query(s.Script, license.QueryInvoiceHook, nil)
	for parts, want := range map[[2]int64]string{{3, 5}: "5", {5, 3}: "5", {0, 0}: "0", {-1, 3}: "-1", {3, -1}: "-1"} {
		s.staleness = map[cluster.GroupID]int64{0: parts[0], 1: parts[1]}
		c := s.ofVendor("", "", "")
		c.serveSettings()
		h := &c.ctx.Response.Header
		require.Equal(t, "g1:7,d:7 "+want+" https://leader1", fmt.Sprintf("%s %s %s", h.Peek(headerApplied), h.Peek(headerStaleness), h.Peek(headerLeader)))
	}
}

// TestReadsSayHowFreshTheyAre, also of what is not there.
func TestReadsSayHowFreshTheyAre(t *testing.T) {
	v, p, id := licensed(t, "/contract/start_date", `"2025-11-01"`)
	node, session, label := newProbe(t), p.admin(), v.verifyHost(vendorOf(v))
	run := node.ask(vendorsHost, v.key, "POST", "/api/v1/billing/invoices/run?period=2025-11", "")
	invoice := "invoices/" + only(t, run, "issued")["invoice_id"].(string)
	draft := "billing/drafts/" + only(t, node.ask(vendorsHost, v.key, "GET", "/api/v1/billing/drafts?period=2025-12", ""), "items")["invoice_id"].(string)
	for _, at := range []struct{ host, token, paths string }{
		{p.host(), session, "login sso costs costs/months costs/breakdown?by=key budgets deletion today right-size invoices " + invoice},
		{vendorsHost, v.key, "me products/none today billing/overview billing/revenue analytics/demand customers/search?name=x " +
			"billing/quote?currency=EUR&commit_fee_monthly=1&start_date=2100-01-01 billing/overage/records?license_id=" + id +
			" billing/invoices billing/invoices/sums billing/drafts billing/drafts?period=2025-12 billing/" + invoice + " " + draft},
		{label, "", "login"},
	} {
		for path := range strings.FieldsSeq(at.paths) {
			r := node.ask(at.host, at.token, "GET", "/api/v1/"+path, "")
			require.Regexp(t, `^[\w:,]+ \d+$`, r.Header.Get(headerApplied)+" "+r.Header.Get(headerStaleness), "%s: %s", path, r.raw)
		}
	}
	for _, write := range []*reply{
		run, node.ask(vendorsHost, v.key, "PUT", "/api/v1/"+draft+"/corrections", `{"items":[]}`),
		node.ask(vendorsHost, v.key, "POST", "/api/v1/billing/"+invoice+"/void", ""), node.ask(vendorsHost, v.key, "PATCH", "/api/v1/settings", `{"display_name":"V"}`),
	} {
		require.NotEmpty(t, write.wants(t, 200, "").Header.Get(headerApplied), "%s", write.raw)
		require.Empty(t, write.Header.Get(headerStaleness), "%s", write.raw)
	}
}
