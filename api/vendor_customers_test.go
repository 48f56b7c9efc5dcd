package api

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
)

// TestSearchForCustomers goes through the directory's pages up to a hundred matches, and believes only the leader
// that there is none.
func TestSearchForCustomers(t *testing.T) {
	s := newHandlerScript(t)
	var pages [][]directory.FoundCustomer
	var asked []bool // at the leader
	want := directory.ListCustomers{VendorID: "vector", CRMAccount: "ACC", TenantID: "acme", Name: "ac", Limit: 100}
	shardtest.DirectoryQuery(s.Script, directory.QueryCustomers, func(q *directory.ListCustomers) directory.CustomerPage {
		want.Cursor, asked = q.Cursor, append(asked, s.AtLeader)
		assert.Equal(t, want, *q)
		page, next := shardtest.Page(pages, q.Cursor)
		return directory.CustomerPage{Items: page[0], Next: next}
	})
	some := func(account string, n int) []directory.FoundCustomer {
		return slices.Repeat([]directory.FoundCustomer{{Customer: directory.Customer{CRMAccount: account}}}, n)
	}
	type result struct {
		Found     bool
		Customer  foundCustomer
		Customers []foundCustomer
	}
	for want, sent := range map[string][][]directory.FoundCustomer{
		`false "" 0 [false true]`:          {nil},
		`true "a" 3 [false false false]`:   {nil, some("a", 1), some("b", 2)},
		`true "a" 100 [false false]`:       {some("a", 60), some("b", 40), some("c", 1)},
		`true "a" 100 [false false false]`: {some("a", 60), some("b", 39), some("c", 9), some("d", 1)},
	} {
		pages, asked = sent, nil
		got := answerOf[result](t, (*call).serveCustomerSearch, s.ofVendor("", "crm_account_id=ACC&tenant_id=acme&name=ac", ""))
		require.Equal(t, want, fmt.Sprintf("%t %q %d %v", got.Found, got.Customer.CRMAccount, len(got.Customers), asked))
	}
}

// scriptWaitingLicenses gives the vendor vector licenses that wait: three for the tenant c to sign up, one for a to
// accept the vendor, and one for b, which comes just then.
func scriptWaitingLicenses(s *handlerScript) {
	const waiting = core.LicenseWaitingForTenant
	all := []directory.License{
		{ID: "c-1", TenantID: "c", CRMAccount: "ACC-C", Company: "C AG", ProductName: "CAD", CreatedMillis: 3000},
		{ID: "a-1", TenantID: "a", CRMAccount: "ACC-A", Company: "A AG", ProductName: "CAE", CreatedMillis: 1000},
		{ID: "c-2", TenantID: "c", ProductName: "CAM", CreatedMillis: 2000}, {ID: "b-1", TenantID: "b"},
		{ID: "c-3", TenantID: "c", ProductName: "CAT", CreatedMillis: 4000},
	}
	shardtest.DirectoryQuery(s.Script, directory.QueryLicenses, func(q *directory.ListLicenses) (page directory.LicensePage) {
		assert.Equal(s.t, directory.ListLicenses{VendorID: "vector", TenantID: q.TenantID, Status: waiting, Cursor: q.Cursor, Limit: 100}, *q)
		page.Items, page.Next = shardtest.Page(slices.DeleteFunc(slices.Clone(all), func(l directory.License) bool { return q.TenantID != "" && q.TenantID != l.TenantID }), q.Cursor)
		return page
	})
	shardtest.DirectoryQuery(s.Script, directory.QueryLicense, func(q *directory.GetLicense) directory.LicenseResult {
		assert.EqualValues(s.t, "vector", q.VendorID)
		if q.ID == "b-1" {
			return directory.LicenseResult{License: directory.License{Status: core.LicenseProvisioned}}
		}
		return directory.LicenseResult{License: directory.License{Status: waiting}, Asked: q.ID == "a-1", VendorName: "Vector", VendorDomain: "vector.example"}
	})
}

func TestCustomersThatLicensesWaitFor(t *testing.T) {
	s := newHandlerScript(t)
	scriptWaitingLicenses(s)
	a := waitingCustomer{
		TenantID: "a", CRMAccount: "ACC-A", Name: "A AG", Reason: "vendor_not_accepted", Since: new("1970-01-01T00:00:01Z"),
		Licenses: []core.LicenseID{"a-1"}, Products: []string{"CAE"},
	}
	c := waitingCustomer{
		TenantID: "c", CRMAccount: "ACC-C", Name: "C AG", Reason: "tenant_missing", Since: new("1970-01-01T00:00:02Z"),
		Licenses: []core.LicenseID{"c-1", "c-2", "c-3"}, Products: []string{"CAD", "CAM", "CAT"},
	}
	for query, want := range map[string]answeredPage[waitingCustomer]{
		"limit=3": {Items: []waitingCustomer{a, c}}, "limit=2": {Items: []waitingCustomer{a}, Next: "b"}, "limit=1&cursor=b": {Items: []waitingCustomer{c}},
	} {
		require.Equal(t, want, answerOf[answeredPage[waitingCustomer]](t, (*call).serveWaitingCustomers, s.ofVendor("", query, "")), query)
	}
	s.failsWithEachStep((*call).serveWaitingCustomers, func() *call { return s.ofVendor("", "", "") })
}

func TestOnlyWhoHasNotSignedUpIsInvited(t *testing.T) {
	s := newHandlerScript(t)
	scriptWaitingLicenses(s)
	shardtest.Command(s.Script, license.OpInviteContact, nil)
	for _, tenant := range []string{"a", "b"} {
		c := s.ofVendor(tenant, "", "{}")
		c.serveInviteContact()
		require.Regexp(t, `^404 .*no license of the vendor waits for this tenant to sign up`, c.refusal())
	}
	c := s.ofVendor("c", "", "{}")
	answerOf[shownContact](t, (*call).serveInviteContact, c)
	require.Equal(t, []any{shardtest.To("@vector", &license.InviteContact{
		By: c.by(), TenantID: "c", VendorName: "Vector (vector.example)", Company: "C AG", BaseURL: "https://example.com", Licenses: 3,
	})}, s.Commands())
}

// TestContactThatIsNotKept is worth a line in the log, unless the cluster's format has no contacts yet.
func TestContactThatIsNotKept(t *testing.T) {
	s := newHandlerScript(t)
	var log lockedBuffer
	s.server.logger = slog.New(slog.NewTextHandler(&log, nil))
	shardtest.Command(s.Script, license.OpPutContact, nil)
	c, l := s.ofVendor("", "", ""), &directory.License{TenantID: "acme"}
	c.keepContact(l, "")
	c.keepContact(l, "it@acme.example")
	s.Uses = fsm.FirstFormat
	c.keepContact(l, "it@acme.example")
	require.Equal(t, []any{shardtest.To("@vector", &license.PutContact{By: c.by(), TenantID: "acme", Email: "it@acme.example", IfMissing: true})}, s.Commands())
	require.Empty(t, log.String())
	s.Uses, s.full = fsm.LatestFormat, 1
	c.keepContact(l, "it@acme.example")
	require.Contains(t, log.String(), "a license's contact was not kept")
}

// TestVendorsOfATenant: only one that has asked and is not blocked has licenses that wait.
func TestVendorsOfATenant(t *testing.T) {
	s := newHandlerScript(t)
	shardtest.DirectoryQuery(s.Script, directory.QueryLinks, func(q *directory.ListLinks) directory.LinkPage {
		assert.Equal(t, directory.ListLinks{TenantID: "acme", Cursor: "c", Limit: 3}, *q)
		return directory.LinkPage{Next: "n", Items: []directory.LinkedVendor{
			{Link: directory.Link{TenantID: "acme", VendorID: "asks", AskedMillis: 1000}, Name: "Asks", Domain: "asks.example"},
			{Link: directory.Link{VendorID: "blocked", AskedMillis: 2000, BlockedMillis: 3000}},
			{Link: directory.Link{VendorID: "known", LinkedMillis: 4000}, Licenses: 2},
		}}
	})
	offer := directory.License{ID: "lic-1", ProductID: "cad", ProductName: "CAD", Terms: license.Contract{Cycle: "yearly", Terms: license.Terms{Total: 5, Currency: "EUR"}}}
	shardtest.DirectoryQuery(s.Script, directory.QueryLicenses, func(q *directory.ListLicenses) directory.LicensePage {
		assert.Equal(t, directory.ListLicenses{VendorID: "asks", TenantID: "acme", Status: core.LicenseWaitingForTenant, Limit: 20}, *q)
		return directory.LicensePage{Items: []directory.License{offer, offer}}
	})
	request := func() *call { return s.ofTenant("", "cursor=c&limit=3", "") }
	const offered = `{"license_id":"lic-1","product":{"id":"cad","name":"CAD","version":null},
		"entitlement":{"total_licenses":5,"commit_qty":0,"max_overage":0,"pricing":{"commit_fee_monthly":0,"overage_per_use":0,"currency":"EUR"}},
		"contract":{"start_date":null,"end_date":null,"auto_renew":false,"billing_cycle":"yearly"}}`
	require.JSONEq(t, `{"next_cursor":"n","items":[
		{"vendor_id":"asks","name":"Asks","domain":"asks.example","status":"waiting","licenses":0,"linked_at":null,"asked_at":"1970-01-01T00:00:01Z",
			"blocked":false,"blocked_at":null,"waiting_licenses":[`+offered+","+offered+`]},
		{"vendor_id":"blocked","name":"","domain":null,"status":"blocked","licenses":0,"linked_at":null,"asked_at":"1970-01-01T00:00:02Z",
			"blocked":true,"blocked_at":"1970-01-01T00:00:03Z","waiting_licenses":[]},
		{"vendor_id":"known","name":"","domain":null,"status":"accepted","licenses":2,"linked_at":"1970-01-01T00:00:04Z","asked_at":null,
			"blocked":false,"blocked_at":null,"waiting_licenses":[]}]}`, string(answerOf[json.RawMessage](t, (*call).serveVendors, request())))
	s.failsWithEachStep((*call).serveVendors, request)
	s.failsWithEachStep(func(c *call) {
		c.sendLink(&directory.LinkedVendor{Link: directory.Link{TenantID: "acme", VendorID: "asks", AskedMillis: 1000}}, listOptions{})
	}, request)
}

// TestLicensesWithoutAPool: a license is shown without its use where the tenant's group has none to tell.
func TestLicensesWithoutAPool(t *testing.T) {
	s := newHandlerScript(t)
	s.Tenants["gone"] = directory.Tenant{}
	shardtest.DirectoryQuery(s.Script, directory.QueryLicenses, func(*directory.ListLicenses) directory.LicensePage {
		return directory.LicensePage{Items: []directory.License{
			{ID: "used", TenantID: "acme"}, {ID: "used", TenantID: "gone", Synced: 1}, {ID: "refused", TenantID: "acme", Synced: 1},
			{ID: "unknown", TenantID: "acme", Synced: 1}, {ID: "used", TenantID: "acme", Synced: 1},
		}}
	})
	shardtest.Query(s.Script, license.QueryLicenses, func(_ core.TenantID, q *license.ListLicenses) license.LicensePage {
		return map[core.LicenseID]license.LicensePage{"refused": {Code: core.NotFound}, "used": {Items: []license.LicenseState{{CommitInUse: 1}}}}[q.ID]
	})
	var pools []bool
	for _, l := range answerOf[answeredPage[shownLicense]](t, (*call).serveVendorLicenses, s.ofVendor("", "", "")).Items {
		pools = append(pools, l.Pool != nil)
	}
	require.Equal(t, []bool{false, false, false, false, true}, pools)
}

// TestWhatTheLogIsToldBeforeAnAction is all that it has if the node fails. It is told nothing of an id that is none.
func TestWhatTheLogIsToldBeforeAnAction(t *testing.T) {
	node := newProbe(t)
	v, p, id := licensed(t, "/customer/crm_account_id", `"ACC"`)
	p.uses("davinci", 1)
	session, vendor, record := p.admin(), string(vendorOf(v)), thisMonth().String()+"-1"
	for _, row := range [][3]string{
		{"POST licenses/generate", generation(p.tenant, "cam", "/customer/crm_account_id", `"ACC"`), "license.generate  cam ACC"},
		{"POST licenses/provision", `{"license_id":"` + id + `","customer":{"crm_account_id":"ACC"}}`, "license.provision " + id + "  ACC"},
		{"PATCH licenses/" + id, "{}", "license.amend " + id + " davinci ACC"},
		{"POST billing/overage/records/" + record + "/adjust", `{"license_id":"` + id + `","uses":1,"reason":"a"}`, "overage.adjust " + id + " davinci " + record},
		{"POST licenses/" + id + "/suspend", "", "license.suspend " + id + "  "},
		{"POST vendors/" + vendor + "/accept", "", "vendor.accept   " + vendor},
		{"POST vendors/" + vendor + "/refuse", "", "vendor.refuse   " + vendor},
		{"POST vendors/a%20b/block", "", ""},
		{"PATCH customers/a%01b", `{"auto_provision":true}`, ""},
		{"POST billing/overage/records/x/adjust", `{"license_id":"` + id + `","uses":1,"reason":"a"}`, ""},
	} {
		method, path, _ := strings.Cut(row[0], " ")
		host, token := vendorsHost, v.key
		if strings.HasPrefix(path, "vendors/") {
			host, token = p.host(), session
		}
		if r := node.ask(host, token, method, "/api/v1/"+path, row[1]); row[2] == "" {
			r.wants(t, 404, "not_found")
			require.NotContains(t, node.steps, step{"license.OpLogIntent", false}, path)
			continue
		}
		a := proposed[license.ExternalAction](node, "OpLogIntent")
		require.Equal(t, row[2], fmt.Sprintf("%s %s %s %s", a.Action, a.LicenseID, a.ProductID, a.Subject))
	}

	adminDo(t, "PATCH", "/v1/vendors/"+vendor, `{"status":"suspended"}`).wants(t, 200, "")
	require.Equal(t, "the vendor has been suspended meanwhile", (&call{server: live.server, tenant: v.tenant}).whoIsGone())
}
