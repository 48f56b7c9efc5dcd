package api

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// operationNames has the names of the machines' commands and queries by package, kind and number.
var operationNames = sync.OnceValue(func() map[string]string {
	names, definition := map[string]string{}, regexp.MustCompile(`(\w+) += (Query|Command)\[.*\]\{Op: (\d+)`)
	for _, machine := range []string{"license", "directory"} {
		files, _ := filepath.Glob("../fsm/" + machine + "/*.go")
		for _, file := range slices.DeleteFunc(files, func(name string) bool { return strings.HasSuffix(name, "_gen.go") }) {
			text, _ := os.ReadFile(file)
			for _, found := range definition.FindAllStringSubmatch(string(text), -1) {
				names[machine+found[2]+found[3]] = machine + "." + found[1]
			}
		}
	}
	return names
})

// occasional are the steps that a request takes or not, depending on what its node remembers.
var occasional = []string{
	"directory.QueryCluster", "directory.QueryTenant", "directory.QueryVendorHosts", "directory.OpTokenUse", "license.OpTouchKey", "license.OpTouchSession",
}

// step is a command or a query that a request has sent to the cluster.
type step struct {
	name    string
	replica bool
}

// probe is another server of the live node, which is asked without a connection. It notes the steps of a
// request, and can fail one of them.
type probe struct {
	shard.Engine
	t      *testing.T
	server *Server
	format fsm.Format
	now    time.Time // zero: the real time

	mu       sync.Mutex
	steps    []step
	last     string            // the last step's message: on a slow machine it may be sent again
	payloads map[string][]byte // the last one of each command
	down     bool              // every step fails, also an occasional one
	failing  int               // the number of a step, from 1; 0: none
}

func newProbe(t *testing.T, change ...func(*Config)) *probe {
	p, quiet := &probe{Engine: live.node, t: t, format: fsm.LatestFormat, payloads: map[string][]byte{}}, slog.New(slog.DiscardHandler)
	cfg := live.server.cfg
	clock := func() time.Time { return cmp.Or(p.now, time.Now()) }
	cfg.Shard, cfg.Logger, cfg.Metrics = shard.New(shard.Config{Node: live.node, Engine: p, Domain: "localhost", Logger: quiet, Now: clock}), quiet, nil
	require.NoError(t, cfg.Shard.Boot(t.Context(), shard.BootConfig{Keys: testKeys, Region: "eu-central", Domain: "localhost", DataDir: t.TempDir()}))
	for _, c := range change {
		c(&cfg)
	}
	p.server = New(cfg)
	return p
}

func (p *probe) note(group cluster.GroupID, kind string, message []byte, replica bool) error {
	if p.down {
		return cluster.ErrStorageFull
	}
	header, _, payload, err := fsm.SplitHeader(message)
	machine := "license"
	if group == shard.DirectoryGroup {
		machine = "directory"
	}
	name := operationNames()[fmt.Sprintf("%s%s%d", machine, kind, header.Op)]
	if err != nil || slices.Contains(occasional, name) {
		return err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	sent := fmt.Sprintf("%d %t %s", group, replica, message)
	if sent == p.last && len(p.steps) > 0 && len(p.steps) != p.failing {
		return nil
	}
	p.last, p.payloads[name] = sent, slices.Clone(payload)
	if p.steps = append(p.steps, step{name, replica}); len(p.steps) == p.failing {
		return cluster.ErrStorageFull // which is not tried again
	}
	return nil
}

// proposed returns the last command of a name that the probe has sent to a license group.
func proposed[P any, PM fsm.Message[P]](p *probe, name string) *P {
	p.t.Helper()
	command := new(P)
	_, err := PM(command).UnmarshalMsg(p.payloads["license."+name])
	require.NoError(p.t, err, name)
	return command
}

func (p *probe) Format() uint8 { return uint8(p.format) }

func (p *probe) Propose(ctx context.Context, group cluster.GroupID, command []byte) (cluster.Reply, error) {
	if err := p.note(group, "Command", command, false); err != nil {
		return cluster.Reply{}, err
	}
	return p.Engine.Propose(ctx, group, command)
}

func (p *probe) ProposeAll(ctx context.Context, group cluster.GroupID, commands [][]byte) ([]cluster.Reply, error) {
	if err := p.note(group, "Command", commands[0], false); err != nil {
		return nil, err
	}
	return p.Engine.ProposeAll(ctx, group, commands)
}

func (p *probe) Query(ctx context.Context, group cluster.GroupID, query []byte, opt cluster.ReadOptions) (cluster.Reply, error) {
	if err := p.note(group, "Query", query, !opt.Linearizable); err != nil {
		return cluster.Reply{}, err
	}
	return p.Engine.Query(ctx, group, query, opt)
}

// ask sends a request from 192.0.2.7 to a host, or without one to the admin address.
func (p *probe) ask(host, token, method, path, body string, headers ...header) *reply {
	p.t.Helper()
	p.steps = nil
	if token != "" {
		headers = append(headers, header{"Authorization", "Bearer " + token})
	}
	recorded := httptest.NewRecorder()
	request := httptest.NewRequest(method, path, strings.NewReader(body))
	request.RemoteAddr = "192.0.2.7:1"
	var public fasthttp.Request
	for _, h := range headers {
		request.Header.Add(h.name, h.value)
		public.Header.Add(h.name, h.value)
	}
	if host == "" {
		p.server.admin.Handler.ServeHTTP(recorded, request)
	} else {
		public.Header.SetMethod(method)
		public.SetRequestURI(path)
		public.Header.SetHost(host)
		public.SetBodyString(body)
		var ctx fasthttp.RequestCtx
		ctx.Init(&public, &net.TCPAddr{IP: net.IPv4(192, 0, 2, 7)}, quiet{})
		p.server.front(&ctx)
		copyH2(recorded, request, &ctx.Response)
	}
	r := &reply{Response: recorded.Result(), raw: recorded.Body.Bytes()}
	if kind := r.Header.Get("Content-Type"); (kind == typeJSON || kind == typeProblem) && method != http.MethodHead {
		require.True(p.t, json.Valid(r.raw), "%s %s: %s", method, path, r.raw)
		decoder := json.NewDecoder(bytes.NewReader(r.raw))
		decoder.UseNumber()
		require.NoError(p.t, decoder.Decode(&r.body))
	}
	return r
}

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
	case vendorsHost:
		kind = "vendors"
	}
	return kind + " " + c.method + " " + c.pattern
}

// ask sends such a request, with more parameters.
func (c *routeCall) ask(p *probe, parameters string, headers ...header) *reply {
	return p.ask(c.host, c.token(), c.method, withParameters(c.path(), parameters), c.body(), headers...)
}

func withParameters(path, parameters string) string {
	if strings.Contains(path, "?") {
		return path + "&" + parameters
	}
	return path + "?" + parameters
}

// routeCalls returns calls of the routes for users, keys and operators.
func routeCalls(t *testing.T) (calls []routeCall) {
	p := newPool(t, 500, 0)
	v, vendor := newVendor(t)
	n := 0
	next := func(format string) func() string { return func() string { n++; return fmt.Sprintf(format, n) } }
	for _, account := range []*pool{p, v} {
		fresh := func() license.User { return account.newUser(next("fresh%d")(), core.RoleViewer) }
		host, rowsOf := p.host(), userRows
		if account == v {
			host, rowsOf = vendorsHost, vendorRows
		}
		rows, owner := rowsOf(account, fresh), account.newUser("owner", core.RoleOwner)
		session := account.newSession(owner)
		for _, r := range routeTable() {
			row, token := rows[r.method+" "+r.path], always(session)
			if r.action == 0 || r.on.ofVendors() != (account == v) || row.ok >= 400 || r.name == "events" {
				continue
			}
			if strings.HasSuffix(r.name, "logout") {
				token = func() string { return account.newSession(owner) }
			}
			calls = append(calls, routeCall{host, r.method, r.path, token, row})
		}
	}
	fill := strings.NewReplacer("{tenant}", string(p.tenant), "{vendor}", string(vendor), "{group}", "1")
	add := func(host, token string, body func() string, ok int, requests ...string) {
		for _, request := range requests {
			method, path, _ := strings.Cut(request, " ")
			calls = append(calls, routeCall{host, method, path, always(token), userRow{always(fill.Replace(path)), body, ok}})
		}
	}
	lease := func() string { return member("lease_id", p.checkout("u").text("lease_id")) }
	none, admin := always(""), live.shard.Secrets().AdminToken
	add(p.host(), p.key, always(`{"product_id":"cad","user":"u"}`), 201, "POST "+pathCheckout)
	add(p.host(), p.key, lease, 200, "POST /api/v1/licenses/heartbeat", "POST /api/v1/licenses/return")
	add(p.host(), p.key, always(`{"operations":[{"op":"checkout","product_id":"cad","user":"u"}]}`), 200, "POST /api/v1/licenses/batch")
	scraper, _ := p.newKey(core.ScopeMetrics, time.Time{})
	add(p.host(), scraper, none, 200, "GET /api/v1/metrics")
	add(p.host(), "", none, 200, "GET /api/v1/login")
	add(p.host(), "", always(`{"email":"nobody@acme.example"}`), 202, "POST /api/v1/password/reset")
	add(vendorsHost, v.key, none, 200, "GET /api/v1/me?by=key")
	add("", admin, next(`{"id":"`+string(p.tenant)+`-%d"}`), 201, "POST /v1/tenants")
	add("", admin, next(`{"id":"`+vendorName(vendor)+`x%d","with_key":true}`), 201, "POST /v1/vendors")
	add("", admin, next(`{"name":"`+string(p.tenant)+`-%d","scope":"read"}`), 201, "POST /v1/tokens")
	add("", admin, always(`{"name":"Vector"}`), 200, "PATCH /v1/vendors/{vendor}")
	add("", admin, always(`{"basis_points":300}`), 200, "PUT /v1/vendors/{vendor}/revenue-share")
	add("", admin, always(`{"plan":"enterprise"}`), 200, "PATCH /v1/tenants/{tenant}")
	add("", admin, always(`{"checkouts_per_minute":0}`), 200, "PUT /v1/tenants/{tenant}/limits")
	add("", admin, always(`{"email":"owner@acme.example"}`), 200, "DELETE /v1/tenants/{tenant}/totp")
	add("", admin, none, 204, "POST /v1/vendors/{vendor}/data-keys")
	add("", admin, always(`{}`), 200, "POST /v1/cluster/rebalance")
	add("", admin, always(`{"cancel":true}`), 200, "POST /v1/cluster/drain")
	add("", admin, always(`{"id":1}`), 202, "POST /v1/groups")
	add("", admin, none, 200, "DELETE /v1/tenants/{tenant}/move")
	add("", admin, none, 200, "GET /v1/cluster/placement", "GET /v1/groups/{group}/tenants", "GET /v1/groups/{group}/dead-mails",
		"GET /v1/vendors", "GET /v1/vendors/{vendor}", "GET /v1/tenants", "GET /v1/tenants/{tenant}", "GET /v1/tokens", "GET /v1/audit",
		"GET /v1/billing/plans", "GET /v1/billing/settings", "GET /v1/groups/{group}/hash", "GET /v1/audit/verify")
	for _, list := range strings.Fields("licenses contracts keys leases usage overage audit audit/verify") {
		add("", admin, none, 200, "GET /v1/tenants/{tenant}/"+list)
	}
	return calls
}

// failSteps fails each step of a request in turn, and returns those that the request does without.
func failSteps(t *testing.T, p *probe, c *routeCall) (spared []string) {
	defer func() { p.failing = 0 }()
	for p.failing = 1; p.failing < 100; p.failing++ {
		r := c.ask(p, "")
		if len(p.steps) < p.failing {
			assert.Equal(t, c.ok, r.StatusCode, "%s: %s", c, r.raw)
			break
		}
		if name := p.steps[p.failing-1].name; r.StatusCode == c.ok {
			spared = append(spared, name)
		} else {
			assert.Equal(t, "503 storage_full 10", fmt.Sprint(r.StatusCode, " ", r.text("code"), " ", r.Header.Get("Retry-After")), "%s without %s: %s", c, name, r.raw)
		}
	}
	return spared
}

// replicaReads returns what a write, or a read that asks for the leaders, reads from a replica.
func replicaReads(t *testing.T, p *probe, c *routeCall) (names []string) {
	r := c.ask(p, map[string]string{http.MethodGet: "consistency=linearizable"}[c.method])
	assert.Equal(t, c.ok, r.StatusCode, "%s: %s", c, r.raw)
	assert.Len(t, r.Header.Get(headerRequestID), 36, c)
	if c.method == http.MethodGet {
		assert.Equal(t, "no-store", r.Header.Get("Cache-Control"), c)
	}
	for i, s := range p.steps {
		if identifies := i == 0 && c.token() != ""; s.replica && (c.method != http.MethodGet || !identifies) {
			names = append(names, s.name)
		}
	}
	return names
}

// ignoredFaults returns the faults of a request that it is granted with. Other faults must be all that the
// reply is about, and end the request.
func ignoredFaults(t *testing.T, p *probe, c *routeCall) (ignored []string) {
	check := func(fault string, r *reply, status int) {
		if r.StatusCode == c.ok {
			ignored = append(ignored, fault)
			return
		}
		assert.Equal(t, status, r.StatusCode, "%s with a wrong %s: %s", c, fault, r.raw)
		if fault != headerMinIndex {
			assert.LessOrEqual(t, len(p.steps), 2, "%s goes on with a wrong %s", c, fault)
		}
		if status == 422 {
			assert.Regexp(t, `"errors":\[\{"\w+":"`+fault+`","detail":"[^{}]+"\}\]`, string(r.raw), c)
		}
	}
	if c.method != http.MethodGet {
		check("body", p.ask(c.host, c.token(), c.method, c.path(), "{"), 400)
		return ignored
	}
	check("limit", c.ask(p, "limit=101"), 422)
	check(headerMinIndex, c.ask(p, "", header{headerMinIndex, "x"}), 422)
	return ignored
}

// turnPages requires that a list's first pages of one item are its first items, unless it has no pages.
func turnPages(t *testing.T, p *probe, c *routeCall) []string {
	if c.method != http.MethodGet {
		return nil
	}
	path := c.path()
	page := func(parameters string) ([]any, *reply) {
		r := p.ask(c.host, c.token(), c.method, withParameters(path, parameters), "")
		items, _ := filled(asList(r.body["items"]))
		return asList(items), r
	}
	whole, r := page("limit=100")
	if _, isList := r.body["next_cursor"]; !isList || slices.Contains(listsWithoutPages, c.pattern) {
		return nil
	}
	whole = whole[:min(len(whole), 3)]
	var paged []any
	for cursor, pages := "", 0; len(paged) < len(whole) && pages < 100; pages++ { // a page may be empty
		items, r := page("limit=1&cursor=" + url.QueryEscape(cursor))
		assert.LessOrEqual(t, len(items), 1, c)
		paged, cursor = append(paged, items...), r.text("next_cursor")
	}
	assert.Equal(t, fmt.Sprint(whole), fmt.Sprint(paged), c)
	return nil
}

var listsWithoutPages = []string{"/api/v1/me/sessions", "/api/v1/webhooks", "/api/v1/client-cas", "/api/v1/products/{id}/releases"}

// TestEveryRoute holds each route to the rules that all have in common. testdata/routes has the exceptions.
func TestEveryRoute(t *testing.T) {
	p, calls := newProbe(t), routeCalls(t)
	datadriven.RunTest(t, "testdata/routes", func(t *testing.T, d *datadriven.TestData) string {
		var out strings.Builder
		try := map[string]func(*testing.T, *probe, *routeCall) []string{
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
	audiences := map[audience]string{
		onTenant: "tenant, key", forUsers: "tenant, user", onTenantOpen: "tenant, anybody", onApex: "platform, anybody",
		onVendors: "vendors, key or user", forVendorUsers: "vendors, user", onVendorsOpen: "vendors, anybody",
		onAnywhere: "known hosts, anybody", everywhere: "any host, anybody",
	}
	datadriven.RunTest(t, "testdata/permissions", func(*testing.T, *datadriven.TestData) string {
		needs := map[string][]string{}
		for _, r := range routeTable() {
			who := strings.Join(append([]string{audiences[r.on]}, r.scope.Names()...), ", ")
			if r.action != 0 {
				who += ", " + r.action.String()
			}
			needs[who] = append(needs[who], r.method+" "+r.path)
		}
		for _, r := range adminTable() {
			if r.open {
				needs["admin, anybody"] = append(needs["admin, anybody"], r.pattern)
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

func TestPathsWithIDs(t *testing.T) {
	r := newRouter([]route{{method: "GET", path: "/a/{id}"}, {method: "PUT", path: "/a/{id}"}, {method: "POST", path: "/a/{id}/b"}, {method: "DELETE", path: "/a/c"}},
		func(audience) bool { return true })
	for path, want := range map[string]string{
		"/a/x": "GET, HEAD, PUT x", "/a/x/b": "POST x", "/a/c": "DELETE ", "/a/": " ", "/a//b": " ", "/b/x": " ", "/a/x/c": " ", "/a/x/y/b": " ",
	} {
		rows, id := r.find([]byte(path))
		require.Equal(t, want, allowed(rows)+" "+string(id), path)
	}
}
