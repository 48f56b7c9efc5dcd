package tenants

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest/edgetest"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
)

// TestVendorsOfATenant: only one that has asked and is not blocked has licenses that wait.
func TestVendorsOfATenant(t *testing.T) {
	s := edgetest.NewHandlerScript(t)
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
	request := func() *edge.Call { return s.OfTenant("", "cursor=c&limit=3", "") }
	const offered = `{"license_id":"lic-1","product":{"id":"cad","name":"CAD","version":null},
		"entitlement":{"total_licenses":5,"commit_qty":0,"max_overage":0,"pricing":{"commit_fee_monthly":0,"overage_per_use":0,"currency":"EUR"}},
		"contract":{"start_date":null,"end_date":null,"auto_renew":false,"billing_cycle":"yearly"}}`
	require.JSONEq(t, `{"next_cursor":"n","items":[
		{"vendor_id":"asks","name":"Asks","domain":"asks.example","status":"waiting","licenses":0,"linked_at":null,"asked_at":"1970-01-01T00:00:01Z",
			"blocked":false,"blocked_at":null,"waiting_seats":10,"waiting_licenses":[`+offered+","+offered+`]},
		{"vendor_id":"blocked","name":"","domain":null,"status":"blocked","licenses":0,"linked_at":null,"asked_at":"1970-01-01T00:00:02Z",
			"blocked":true,"blocked_at":"1970-01-01T00:00:03Z","waiting_licenses":[]},
		{"vendor_id":"known","name":"","domain":null,"status":"accepted","licenses":2,"linked_at":"1970-01-01T00:00:04Z","asked_at":null,
			"blocked":false,"blocked_at":null,"waiting_licenses":[]}]}`, string(edgetest.AnswerOf[json.RawMessage](t, serveVendors, request())))
	s.FailsWithEachStep(serveVendors, request)
	s.FailsWithEachStep(func(c *edge.Call) {
		sendLink(c, &directory.LinkedVendor{Link: directory.Link{TenantID: "acme", VendorID: "asks", AskedMillis: 1000}}, edge.ListOptions{})
	}, request)
}
