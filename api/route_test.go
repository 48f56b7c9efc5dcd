package api

import (
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/assert"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

// routeCall makes requests that a route grants.
type routeCall struct {
	host, method, pattern string
	token                 func() string
	userRow
}

func (c *routeCall) String() string {
	kind := "tenant"
	switch c.host {
	case "":
		kind = "admin"
	case apitest.VendorsHost:
		kind = "vendors"
	}
	return kind + " " + c.method + " " + c.pattern
}

// ask sends such a request, with more parameters.
func (c *routeCall) ask(p *apitest.Probe, parameters string, headers ...apitest.Header) *apitest.Reply {
	return p.Ask(c.host, c.token(), c.method, withParameters(c.path(), parameters), c.body(), headers...)
}

func withParameters(path, parameters string) string {
	if strings.Contains(path, "?") {
		return path + "&" + parameters
	}
	return path + "?" + parameters
}

// routeCalls returns calls of the routes for users, keys and operators.
func routeCalls(t *testing.T) (calls []routeCall) {
	p := apitest.NewPool(t, 500, 0)
	v, vendor := apitest.NewVendor(t)
	n := 0
	next := func(format string) func() string { return func() string { n++; return fmt.Sprintf(format, n) } }
	for _, account := range []*apitest.Pool{p, v} {
		fresh := func() license.User { return account.NewUser(next("fresh%d")(), core.RoleViewer) }
		host, rowsOf := p.Host(), userRows
		if account == v {
			host, rowsOf = apitest.VendorsHost, vendorRows
		}
		rows, owner := rowsOf(account, fresh), account.NewUser("owner", core.RoleOwner)
		session := account.NewSession(owner)
		for _, r := range liveAPI().Routes() {
			row, token := rows[r.Method+" "+r.Path], always(session)
			if r.Action == 0 || r.On.OfVendors() != (account == v) || row.ok >= 400 || r.Name == "events" {
				continue
			}
			if strings.HasSuffix(r.Name, "logout") {
				token = func() string { return account.NewSession(owner) }
			}
			calls = append(calls, routeCall{host, r.Method, r.Path, token, row})
		}
	}
	fill := strings.NewReplacer("{tenant}", string(p.Tenant), "{vendor}", string(vendor), "{group}", "1")
	add := func(host, token string, body func() string, ok int, requests ...string) {
		for _, request := range requests {
			method, path, _ := strings.Cut(request, " ")
			calls = append(calls, routeCall{host, method, path, always(token), userRow{always(fill.Replace(path)), body, ok}})
		}
	}
	lease := func() string { return apitest.Member("lease_id", p.Checkout("u").Text("lease_id")) }
	none, admin := always(""), apitest.Live.Shard.Secrets().AdminToken
	add(p.Host(), p.Key, always(`{"product_id":"cad","user":"u"}`), 201, "POST "+apitest.PathCheckout)
	add(p.Host(), p.Key, always(`{"product_id":"cad","user":"u"}`), 200, "POST /api/v1/licenses/preview")
	add(p.Host(), p.Key, lease, 200, "POST /api/v1/licenses/heartbeat", "POST /api/v1/licenses/return")
	add(p.Host(), p.Key, always(`{"operations":[{"op":"checkout","product_id":"cad","user":"u"}]}`), 200, "POST /api/v1/licenses/batch")
	scraper, _ := p.NewKey(core.ScopeMetrics, time.Time{})
	add(p.Host(), scraper, none, 200, "GET /api/v1/metrics")
	add(p.Host(), "", none, 200, "GET /api/v1/login")
	add(p.Host(), "", always(`{"email":"nobody@acme.example"}`), 202, "POST /api/v1/password/reset")
	add(apitest.VendorsHost, v.Key, none, 200, "GET /api/v1/me?_=key")
	add("", admin, next(`{"id":"`+string(p.Tenant)+`-%d"}`), 201, "POST /v1/tenants")
	add("", admin, next(`{"id":"`+apitest.VendorName(vendor)+`x%d","with_key":true}`), 201, "POST /v1/vendors")
	add("", admin, next(`{"name":"`+string(p.Tenant)+`-%d","scope":"read"}`), 201, "POST /v1/tokens")
	add("", admin, always(`{"name":"Vector"}`), 200, "PATCH /v1/vendors/{vendor}")
	add("", admin, always(`{"basis_points":300}`), 200, "PUT /v1/vendors/{vendor}/revenue-share")
	add("", admin, always(`{"plan":"enterprise"}`), 200, "PATCH /v1/tenants/{tenant}")
	add("", admin, always(`{"price_monthly":0}`), 200, "PUT /v1/tenants/{tenant}/enterprise-fee")
	add("", admin, none, 200, "GET /v1/tenants/{tenant}/enterprise-fee", "GET /v1/billing/unpriced", "GET /v1/billing/ledgers",
		"GET /v1/tenants/{tenant}/invoices", "GET /v1/tenants/{tenant}/not-invoiced")
	add("", admin, always(`{"checkouts_per_minute":0}`), 200, "PUT /v1/tenants/{tenant}/limits")
	add("", admin, none, 200, "GET /v1/tenants/{tenant}/limits")
	add("", admin, always(`{"email":"owner@acme.example"}`), 200, "DELETE /v1/tenants/{tenant}/totp")
	add("", admin, none, 204, "POST /v1/vendors/{vendor}/data-keys")
	add("", admin, always(`{}`), 200, "POST /v1/cluster/rebalance")
	add("", admin, always(`{"cancel":true}`), 200, "POST /v1/cluster/drain")
	add("", admin, always(`{"id":1}`), 202, "POST /v1/groups")
	add("", admin, always(`{"from":"eu-central","to":"eu-central"}`), 200, "POST /v1/cluster/rename-region")
	add("", admin, none, 200, "DELETE /v1/tenants/{tenant}/move")
	add("", admin, none, 200, "GET /v1/cluster/placement", "GET /v1/groups/{group}/tenants", "GET /v1/groups/{group}/dead-mails",
		"GET /v1/vendors", "GET /v1/vendors/{vendor}", "GET /v1/tenants", "GET /v1/tenants/{tenant}", "GET /v1/tokens", "GET /v1/audit",
		"GET /v1/billing/plans", "GET /v1/billing/settings", "GET /v1/groups/{group}/hash", "GET /v1/audit/verify")
	for list := range strings.FieldsSeq("licenses contracts keys leases usage overage erasures audit audit/verify") {
		add("", admin, none, 200, "GET /v1/tenants/{tenant}/"+list)
	}
	return calls
}

// failSteps fails each step of a request in turn, and returns those that the request does without.
func failSteps(t *testing.T, p *apitest.Probe, c *routeCall) (spared []string) {
	defer func() { p.Failing = 0 }()
	for p.Failing = 1; p.Failing < 100; p.Failing++ {
		r := c.ask(p, "")
		if len(p.Steps) < p.Failing {
			assert.Equal(t, c.ok, r.StatusCode, "%s: %s", c, r.Raw)
			break
		}
		if name := p.Steps[p.Failing-1].Name; r.StatusCode == c.ok {
			spared = append(spared, name)
		} else {
			assert.Equal(t, "503 storage_full 10", fmt.Sprint(r.StatusCode, " ", r.Text("code"), " ", r.Header.Get("Retry-After")), "%s without %s: %s", c, name, r.Raw)
		}
	}
	return spared
}

// replicaReads returns what a write, or a read that asks for the leaders, reads from a replica.
func replicaReads(t *testing.T, p *apitest.Probe, c *routeCall) (names []string) {
	r := c.ask(p, map[string]string{http.MethodGet: "consistency=linearizable"}[c.method])
	assert.Equal(t, c.ok, r.StatusCode, "%s: %s", c, r.Raw)
	assert.Len(t, r.Header.Get(wire.HeaderRequestID), 36, c)
	if c.method == http.MethodGet {
		assert.Equal(t, "no-store", r.Header.Get("Cache-Control"), c)
	}
	for i, s := range p.Steps {
		if identifies := i == 0 && c.token() != ""; s.Replica && (c.method != http.MethodGet || !identifies) {
			names = append(names, s.Name)
		}
	}
	return names
}

// ignoredFaults returns the faults of a request that it is granted with. Other faults must be all that the
// reply is about, and end the request.
func ignoredFaults(t *testing.T, p *apitest.Probe, c *routeCall) (ignored []string) {
	check := func(fault string, r *apitest.Reply, status int) {
		if r.StatusCode == c.ok {
			ignored = append(ignored, fault)
			return
		}
		assert.Equal(t, status, r.StatusCode, "%s with a wrong %s: %s", c, fault, r.Raw)
		if fault != wire.HeaderMinIndex {
			assert.LessOrEqual(t, len(p.Steps), 2, "%s goes on with a wrong %s", c, fault)
		}
		if status == 422 {
			assert.Regexp(t, `"errors":\[\{"\w+":"`+fault+`","detail":"[^{}]+"\}\]`, string(r.Raw), c)
		}
	}
	if c.method != http.MethodGet {
		check("body", p.Ask(c.host, c.token(), c.method, c.path(), "{"), 400)
		return ignored
	}
	check("limit", c.ask(p, "limit=101"), 422)
	check(wire.HeaderMinIndex, c.ask(p, "", apitest.Header{wire.HeaderMinIndex, "x"}), 422)
	return ignored
}

// turnPages requires that a list's first pages of one item are its first items, unless it has no pages.
func turnPages(t *testing.T, p *apitest.Probe, c *routeCall) []string {
	if c.method != http.MethodGet {
		return nil
	}
	path := c.path()
	page := func(parameters string) ([]any, *apitest.Reply) {
		r := p.Ask(c.host, c.token(), c.method, withParameters(path, parameters), "")
		items, _ := apitest.Filled(apitest.AsList(r.Body["items"]))
		return apitest.AsList(items), r
	}
	whole, r := page("")
	if _, isList := r.Body["next_cursor"]; !isList || slices.Contains(listsWithoutPages, c.pattern) {
		return nil
	}
	whole = whole[:min(len(whole), 3)]
	var paged []any
	for cursor, pages := "", 0; len(paged) < len(whole) && pages < 100; pages++ { // a page may be empty
		items, r := page("limit=1&cursor=" + url.QueryEscape(cursor))
		assert.LessOrEqual(t, len(items), 1, c)
		paged, cursor = append(paged, items...), r.Text("next_cursor")
	}
	assert.Equal(t, fmt.Sprint(whole), fmt.Sprint(paged), c)
	return nil
}

var listsWithoutPages = []string{pathServices, "/api/v1/commitments", "/api/v1/me/sessions", "/api/v1/webhooks", "/api/v1/client-cas", "/api/v1/products/{id}/releases"}

// TestEveryRoute holds each route to the rules that all have in common. testdata/routes has the exceptions.
func TestEveryRoute(t *testing.T) {
	p, calls := apitest.NewProbe(t), routeCalls(t)
	datadriven.RunTest(t, "testdata/routes", func(t *testing.T, d *datadriven.TestData) string {
		var out strings.Builder
		try := map[string]func(*testing.T, *apitest.Probe, *routeCall) []string{
			"fail-steps": failSteps, "replica-reads": replicaReads, "faults": ignoredFaults, "pages": turnPages,
		}[d.Cmd]
		for i := range calls {
			if found := try(t, p, &calls[i]); len(found) > 0 {
				fmt.Fprintf(&out, "%s: %s\n", &calls[i], strings.Join(slices.Compact(slices.Sorted(slices.Values(found))), ", "))
			}
		}
		return out.String()
	})
}

// TestWhoMayCallWhat compares the routes with the list in testdata/permissions. The tests of access take a route's
// permission from the route, so they can't tell a wrong one.
func TestWhoMayCallWhat(t *testing.T) {
	audiences := map[edge.Audience]string{
		edge.OnTenant: "tenant, key", edge.ForUsers: "tenant, user", edge.OnTenantOpen: "tenant, anybody", edge.OnApex: "platform, anybody",
		edge.OnVendors: "vendors, key or user", edge.ForVendorUsers: "vendors, user", edge.OnVendorsOpen: "vendors, anybody",
		edge.OnAnywhere: "known hosts, anybody", edge.Everywhere: "any host, anybody",
	}
	datadriven.RunTest(t, "testdata/permissions", func(*testing.T, *datadriven.TestData) string {
		needs := map[string][]string{}
		for _, r := range liveAPI().Routes() {
			who := strings.Join(append([]string{audiences[r.On]}, r.Scope.Names()...), ", ")
			if r.Action != 0 {
				who += ", " + r.Action.String()
			}
			needs[who] = append(needs[who], r.Method+" "+r.Path)
		}
		for _, r := range liveAPI().Admin.Routes() {
			if r.Open {
				needs["admin, anybody"] = append(needs["admin, anybody"], r.Pattern)
			}
		}
		var lines []string
		for who, routes := range needs {
			slices.Sort(routes)
			lines = append(lines, who+"\n  "+strings.Join(routes, "\n  ")+"\n")
		}
		slices.Sort(lines)
		return strings.Join(lines, "")
	})
}
