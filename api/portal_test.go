package api

import (
	"bytes"
	"compress/gzip"
	"io"
	"net"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
	"github.com/cloudlicenses/cloudlicenses/portal"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

var asBrowser = apitest.Header{"Accept", "text/html,application/xhtml+xml,application/xml;q=0.9,*/*;q=0.8"}

// newPortal serves an edge and an admin address with a small application, on
// the cluster of all tests.
func newPortal(t *testing.T, change func(*apitest.Config)) (edge, admin string) {
	t.Helper()
	app, err := portal.New(fstest.MapFS{
		"index.html":         {Data: []byte(`<html lang="en" data-site="" data-tenant="" data-domain="">the portal</html>`)},
		"assets/main-1a2.js": {Data: []byte(strings.Repeat("export {};\n", 100))},
		"favicon.svg":        {Data: []byte("<svg/>")},
	})
	require.NoError(t, err)
	s, edge := apitest.NewEdge(t, func(cfg *apitest.Config) {
		cfg.Shard, cfg.Node, cfg.Portal, cfg.Metrics = apitest.Live.Shard, apitest.Live.Node, app, prometheus.NewRegistry()
		if change != nil {
			change(cfg)
		}
	})
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	go func() { _ = s.ServeAdmin(ln) }() // apitest.NewEdge shuts it down
	return edge, ln.Addr().String()
}

func TestPortalSites(t *testing.T) {
	p := apitest.NewPool(t, 1, 0)
	edge, _ := newPortal(t, nil)
	tenantHost := string(p.Tenant) + ".localhost"
	for _, c := range []struct {
		host, path, want string
		status           int
	}{
		{"localhost", "/", `data-site="apex" data-tenant=""`, 200},
		{"LOCALHOST.:8080", "/signup", `data-site="apex" data-tenant=""`, 200},
		{apitest.VendorsHost, "/", `data-site="vendors" data-tenant=""`, 200},
		{apitest.VendorsHost, "/licenses/x", `data-site="vendors" data-tenant=""`, 200},
		{tenantHost, "/", `data-site="tenant" data-tenant="` + string(p.Tenant) + `"`, 200},
		{tenantHost, "/welcome?token=x", `data-site="tenant" data-tenant="` + string(p.Tenant) + `"`, 200},
		{tenantHost, "/problems/not_found", `data-site="tenant"`, 200},
		{"nobody-here.localhost", "/", `data-site="unknown" data-tenant=""`, 404},
		{"nobody-here.localhost", "/users", `data-site="unknown" data-tenant=""`, 404},
		{"-x.localhost", "/", `data-site="unknown"`, 404},
		{"example.com", "/", `data-site="unknown" data-tenant=""`, 404},
		{"example.com", "/users", `data-site="unknown"`, 404},
		{"127.0.0.1", "/", `data-site="unknown"`, 404},
	} {
		r := apitest.Send(t, edge, c.host, "GET", c.path, "", asBrowser).Wants(t, c.status, "")
		require.Equal(t, "text/html; charset=utf-8", r.Header.Get("Content-Type"), c.host+c.path)
		require.Contains(t, string(r.Raw), c.want, c.host+c.path)
		require.Contains(t, string(r.Raw), `data-domain="localhost"`)
		require.Contains(t, r.Header.Get("Content-Security-Policy"), "script-src 'self';")
		head := apitest.Send(t, edge, c.host, "HEAD", c.path, "", asBrowser).Wants(t, c.status, "")
		require.Equal(t, r.Header.Get("Etag"), head.Header.Get("Etag"))
		require.Empty(t, head.Raw)
	}
	page := apitest.Send(t, edge, tenantHost, "GET", "/", "", asBrowser)
	require.Equal(t, "no-cache", page.Header.Get("Cache-Control"))
	require.Empty(t, page.Header.Get("Strict-Transport-Security"))
	again := apitest.Send(t, edge, tenantHost, "GET", "/users", "", asBrowser, apitest.Header{"If-None-Match", page.Header.Get("Etag")}).Wants(t, 304, "")
	require.Empty(t, again.Raw)
	file := apitest.Send(t, edge, tenantHost, "GET", "/assets/main-1a2.js", "")
	packed := apitest.Send(t, edge, tenantHost, "GET", "/assets/main-1a2.js", "", apitest.Header{"Accept-Encoding", "gzip"}).Wants(t, 200, "")
	require.Equal(t, "gzip", packed.Header.Get("Content-Encoding"))
	unpacked, err := gzip.NewReader(bytes.NewReader(packed.Raw))
	require.NoError(t, err)
	plain, err := io.ReadAll(unpacked)
	require.NoError(t, err)
	require.Equal(t, file.Raw, plain)
}

// TestPortalIsForBrowsers: who does not ask for a page gets what the API says.
func TestPortalIsForBrowsers(t *testing.T) {
	p := apitest.NewPool(t, 1, 0)
	edge, admin := newPortal(t, nil)
	tenantHost := string(p.Tenant) + ".localhost"
	for _, host := range []string{"localhost", apitest.VendorsHost, tenantHost, "example.com"} {
		r := apitest.Send(t, edge, host, "GET", "/", "", apitest.Header{"Accept", "*/*"}).Wants(t, 200, "")
		require.Equal(t, "cloudlicenses", r.Text("service"))
		require.Equal(t, "Accept", r.Header.Get("Vary"), "a cache keeps page and JSON apart")
		apitest.Send(t, edge, host, "GET", "/openapi.yaml", "", asBrowser).Wants(t, 200, "")
	}
	for _, path := range []string{"/api/v1/none", "/.well-known/none", "/packages/none/none", "/assets/none.js", "/v1/none"} {
		apitest.Send(t, edge, tenantHost, "GET", path, "", asBrowser).Wants(t, 404, "not_found")
		apitest.Send(t, edge, "example.com", "GET", path, "", asBrowser).Wants(t, 404, "tenant_not_found")
	}
	apitest.Send(t, edge, tenantHost, "GET", "/users", "").Wants(t, 404, "not_found")
	apitest.Send(t, edge, tenantHost, "POST", "/users", "", asBrowser).Wants(t, 404, "not_found")
	apitest.Send(t, edge, "example.com", "GET", "/users", "").Wants(t, 404, "tenant_not_found")
	apitest.Send(t, edge, tenantHost, "GET", "/api/v1/users", "", asBrowser).Wants(t, 401, "unauthenticated")

	for _, host := range []string{tenantHost, "example.com"} { // a page that says "unknown" needs its files as well
		r := apitest.Send(t, edge, host, "GET", "/assets/main-1a2.js", "").Wants(t, 200, "")
		require.Equal(t, "public, max-age=31536000, immutable", r.Header.Get("Cache-Control"))
		require.Equal(t, "text/javascript; charset=utf-8", r.Header.Get("Content-Type"))
		apitest.Send(t, edge, host, "GET", "/favicon.svg", "", apitest.Header{"If-None-Match", "*"}).Wants(t, 304, "")
	}
	counted := apitest.Send(t, admin, "", "GET", "/metrics", "")
	require.Contains(t, string(counted.Raw), `cloudlicenses_http_requests_total{code="ok",route="portal"} 4`+"\n")
}

// TestPortalOfWhiteLabelHost: it stands for the vendors' host.
func TestPortalOfWhiteLabelHost(t *testing.T) {
	v, id := apitest.NewVendor(t)
	host := v.VerifyHost(id)
	edge, _ := newPortal(t, nil)
	r := apitest.Send(t, edge, host, "GET", "/licenses", "", asBrowser).Wants(t, 200, "")
	require.Contains(t, string(r.Raw), `data-site="vendors" data-tenant=""`)
}

// TestManual: every host has the same pages, under the portal's policy.
func TestManual(t *testing.T) {
	v, id := apitest.NewVendor(t)
	edge, admin := newPortal(t, nil)
	start := apitest.Send(t, edge, "localhost", "GET", "/docs", "").Wants(t, 200, "")
	require.Empty(t, start.Header.Get("X-Robots-Tag"))
	policy := apitest.Send(t, edge, "localhost", "GET", "/", "", asBrowser).Header.Get("Content-Security-Policy")
	for host, addr := range map[string]string{"nobody-here.localhost": edge, apitest.VendorsHost: edge, v.VerifyHost(id): edge, "": admin} {
		r := apitest.Send(t, addr, host, "GET", "/docs/", "", asBrowser).Wants(t, 200, "")
		require.Equal(t, start.Raw, r.Raw, host)
		require.Equal(t, "text/html; charset=utf-8", r.Header.Get("Content-Type"))
		require.Equal(t, policy, r.Header.Get("Content-Security-Policy"))
		require.Equal(t, "noindex", r.Header.Get("X-Robots-Tag"))
		apitest.Send(t, addr, host, "GET", "/docs", "", apitest.Header{"If-None-Match", r.Header.Get("Etag")}).Wants(t, 304, "")
		require.Contains(t, string(apitest.Send(t, addr, host, "GET", "/docs/adr", "").Wants(t, 404, "").Raw), "Page not found")
	}
	apitest.Send(t, edge, "localhost", "POST", "/docs", "").Wants(t, 404, "not_found")

	for route, want := range map[[2]string][]string{
		{"leases", "POST /api/v1/licenses/checkout"}:   {"developers"},
		{"licenses", "POST /api/v1/licenses/generate"}: {"vendors"},
		{"billing", "GET /api/v1/costs"}:               {"administrators"},
		{"users", "GET /api/v1/users"}:                 {"administrators", "vendors"},
		{"operators", "GET /v1/cluster"}:               {"operators"},
	} {
		var readers []string
		for _, reader := range []string{"developers", "administrators", "vendors", "operators"} {
			if page := apitest.Send(t, edge, "localhost", "GET", "/docs/api/"+reader+"/"+route[0], ""); bytes.Contains(page.Raw, []byte(route[1]+"\n")) {
				readers = append(readers, reader)
			}
		}
		require.Equal(t, want, readers, route)
	}
}

func TestPortalOfOperators(t *testing.T) {
	_, admin := newPortal(t, nil)
	for _, path := range []string{"/", "/tenants/x", "/problems/no_leader"} {
		r := apitest.Send(t, admin, "", "GET", path, "", asBrowser).Wants(t, 200, "")
		require.Contains(t, string(r.Raw), `data-site="admin" data-tenant="" data-domain="localhost"`)
		require.Equal(t, "DENY", r.Header.Get("X-Frame-Options"))
		apitest.Send(t, admin, "", "GET", path, "", asBrowser, apitest.Header{"If-None-Match", r.Header.Get("Etag")}).Wants(t, 304, "")
	}
	apitest.Send(t, admin, "", "GET", "/assets/main-1a2.js", "").Wants(t, 200, "")
	r := apitest.Send(t, admin, "", "GET", "/", "").Wants(t, 200, "")
	require.Contains(t, string(r.Raw), "/healthz")
	apitest.Send(t, admin, "", "GET", "/tenants/x", "").Wants(t, 404, "not_found")
	apitest.Send(t, admin, "", "GET", "/v1/none", "", asBrowser).Wants(t, 404, "not_found")
	apitest.Send(t, admin, "", "POST", "/tenants/x", "", asBrowser).Wants(t, 404, "not_found")
	apitest.Send(t, admin, "", "GET", "/v1/tenants", "", asBrowser).Wants(t, 401, "unauthenticated")
}

// TestPortalOverHTTPS: browsers are told to stay there.
func TestPortalOverHTTPS(t *testing.T) {
	edge, _ := newPortal(t, func(cfg *apitest.Config) { cfg.Scheme = "https" })
	r := apitest.Send(t, edge, "localhost", "GET", "/", "", asBrowser).Wants(t, 200, "")
	require.Equal(t, "max-age=31536000", r.Header.Get("Strict-Transport-Security"))
}

// TestPortalBeforeTheCluster: a node that can't say yet whether there is such a
// tenant does not call it unknown.
func TestPortalBeforeTheCluster(t *testing.T) {
	edge, _ := newPortal(t, func(cfg *apitest.Config) { cfg.Shard = shard.New(shard.Config{Domain: "localhost"}) })
	r := apitest.Send(t, edge, "acme.localhost", "GET", "/", "", asBrowser).Wants(t, 200, "")
	require.Contains(t, string(r.Raw), `data-site="tenant" data-tenant="acme"`)
}
