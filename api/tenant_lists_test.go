package api

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest/edgetest"
)

// TestWhatListsAskFor: who asks, and the node's time, since a machine's clock stands still without writes.
func TestWhatListsAskFor(t *testing.T) {
	s := edgetest.NewHandlerScript(t)
	now, caller := s.Now.UnixMilli(), license.Caller{Hostname: "ws"}
	serve := func(route string, user *license.SessionFacts) *edge.Call {
		c := s.OfTenant("lic-2", "license_id=lic-1&user=ann&limit=7&cursor=c", "{}")
		c.Caller, c.User, c.Session = caller, user, [32]byte{1}
		handlerOf(s, route)(c)
		return c
	}
	ann := &license.SessionFacts{User: license.User{ID: "user-1"}}
	byKey, byUser := license.Access{Caller: caller, ByKey: true, NowMillis: now}, license.Access{Caller: caller, NowMillis: now}

	licenses := edgetest.NoteQuery(s, license.QueryLicenses, license.LicensePage{})
	serve("licenses", nil)
	require.Equal(t, license.ListLicenses{Access: byKey, Cursor: "c", Limit: 7}, *licenses)
	require.Regexp(t, `^404 `, edgetest.RefusalOf(serve("accept_price", ann)))
	require.Equal(t, license.ListLicenses{Access: byUser, ID: "lic-2", Limit: 1}, *licenses)
	require.Regexp(t, `^404 `, edgetest.RefusalOf(serve("license", ann)))
	require.Equal(t, license.ListLicenses{Access: byUser, ID: "lic-2", Limit: 1}, *licenses)

	queue := edgetest.NoteQuery(s, license.QueryQueue, license.TicketPage{})
	serve("queue", nil)
	require.Equal(t, license.ListQueue{Access: byKey, LicenseID: "lic-1", Cursor: "c", Limit: 7}, *queue)
	serve("lingering", ann)
	require.Equal(t, license.ListQueue{LicenseID: "lic-2", Lingering: true, Cursor: "c", Limit: 7}, *queue)

	free := edgetest.NoteQuery(s, license.QueryFreeSeats, license.FreeSeatsPage{})
	serve("free_seats", ann)
	require.Equal(t, license.ListFreeSeats{UserID: "user-1", ID: "lic-1", Cursor: "c", Limit: 7}, *free)
	uses := edgetest.NoteQuery(s, license.QueryNextUses, license.NextUses{})
	serve("next_uses", ann)
	require.Equal(t, license.ListNextUses{LicenseID: "lic-1", Cursor: "c", Limit: 7, NowMillis: now}, *uses)
	sessions := edgetest.NoteQuery(s, license.QuerySessions, license.SessionList{})
	serve("sessions", ann)
	require.Equal(t, license.ListSessions{Session: [32]byte{1}, NowMillis: now}, *sessions)
	passkeys := edgetest.NoteQuery(s, license.QueryPasskeys, license.PasskeyList{})
	serve("passkeys", ann)
	require.Equal(t, license.ListPasskeys{Session: [32]byte{1}, NowMillis: now}, *passkeys)
}

// TestReadsSayHowFreshTheyAre, also of what is not there.
func TestReadsSayHowFreshTheyAre(t *testing.T) {
	v, p, id := apitest.Licensed(t, "/contract/start_date", `"2025-11-01"`)
	node, session, label := apitest.NewProbe(t), p.Admin(), v.VerifyHost(apitest.VendorOf(v))
	run := node.Ask(apitest.VendorsHost, v.Key, "POST", "/api/v1/billing/invoices/run?period=2025-11", "")
	invoice := "invoices/" + apitest.Only(t, run, "issued")["invoice_id"].(string)
	draft := "billing/drafts/" + apitest.Only(t, node.Ask(apitest.VendorsHost, v.Key, "GET", "/api/v1/billing/drafts?period=2025-12", ""), "items")["invoice_id"].(string)
	for _, at := range []struct{ host, token, paths string }{
		{p.Host(), session, "login sso costs costs/months costs/breakdown?by=key budgets deletion today right-size invoices " + invoice},
		{apitest.VendorsHost, v.Key, "me products/none today billing/overview billing/revenue analytics/demand customers/search?name=x " +
			"billing/quote?currency=EUR&commit_fee_monthly=1&start_date=2100-01-01 billing/overage/records?license_id=" + id +
			" billing/invoices billing/invoices/sums billing/drafts billing/drafts?period=2025-12 billing/" + invoice + " " + draft},
		{label, "", "login"},
	} {
		for path := range strings.FieldsSeq(at.paths) {
			r := node.Ask(at.host, at.token, "GET", "/api/v1/"+path, "")
			require.Regexp(t, `^[\w:,]+ \d+$`, r.Header.Get(wire.HeaderApplied)+" "+r.Header.Get(wire.HeaderStaleness), "%s: %s", path, r.Raw)
		}
	}
	for _, write := range []*apitest.Reply{
		run, node.Ask(apitest.VendorsHost, v.Key, "PUT", "/api/v1/"+draft+"/corrections", `{"items":[]}`),
		node.Ask(apitest.VendorsHost, v.Key, "POST", "/api/v1/billing/"+invoice+"/void", ""), node.Ask(apitest.VendorsHost, v.Key, "PATCH", "/api/v1/settings", `{"display_name":"V"}`),
	} {
		require.NotEmpty(t, write.Wants(t, 200, "").Header.Get(wire.HeaderApplied), "%s", write.Raw)
		require.Empty(t, write.Header.Get(wire.HeaderStaleness), "%s", write.Raw)
	}
}
