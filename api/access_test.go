package api

import (
	"bufio"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

// accessRow describes a valid call of a route for the access test.
type accessRow struct {
	path    string // with an {id} of the tenant's own filled in
	missing string // with an id that is not there
	body    func(lease string) string
	ok      int
}

// accessRows has a row for every route; a missing one fails the test.
func accessRows(p *apitest.Pool) map[string]accessRow {
	lease := func(id string) string { return fmt.Sprintf(`{"lease_id":%q}`, id) }
	none := func(string) string { return "" }
	return map[string]accessRow{
		"POST /api/v1/licenses/checkout":  {ok: 201, body: func(string) string { return `{"product_id":"cad","user":"u"}` }},
		"POST /api/v1/licenses/preview":   {ok: 200, body: func(string) string { return `{"product_id":"cad","user":"u"}` }},
		"POST /api/v1/licenses/heartbeat": {ok: 200, body: lease},
		"POST /api/v1/licenses/return":    {ok: 200, body: lease},
		"POST /api/v1/licenses/batch": {ok: 200, body: func(id string) string {
			return fmt.Sprintf(`{"operations":[{"op":"heartbeat","lease_id":%q}]}`, id)
		}},
		"GET /api/v1/licenses":          {ok: 200, body: none},
		"GET /api/v1/licenses/{id}":     {ok: 200, body: none, path: "/api/v1/licenses/" + string(p.License), missing: "/api/v1/licenses/lic-none"},
		"GET /api/v1/leases":            {ok: 200, body: none},
		"GET /api/v1/queue":             {ok: 200, body: none},
		"DELETE /api/v1/queue/{id}":     {ok: 204, body: none, path: apitest.PathQueue + "/ticket-" + strings.Repeat("0a", 16), missing: apitest.PathQueue + "/none"},
		"GET /api/v1/metrics":           {ok: 200, body: none},
		"POST /api/v1/tenants/register": {ok: 422, body: none},
		"POST /api/v1/tenants/verify":   {ok: 422, body: none},
		"POST /api/v1/vendors/register": {ok: 422, body: none},
		"POST /api/v1/vendors/verify":   {ok: 422, body: none},
		"POST /api/v1/login/find":       {ok: 422, body: none},
		"GET /.well-known/jwks.json":    {ok: 200, body: none},
		"GET /openapi.yaml":             {ok: 200, body: none},
		"GET /healthz":                  {ok: 200, body: none},
		"GET /api/v1/regions":           {ok: 200, body: none},
		"GET /api/v1/plans":             {ok: 200, body: none},
		"GET /problems/{id}":            {ok: 200, body: none, path: "/problems/overage_cap_reached", missing: "/problems/none"},
		"GET /":                         {ok: 200, body: none},
	}
}

// TestAccess calls every route with every kind of key.
func TestAccess(t *testing.T) {
	p, other := apitest.NewPool(t, 50, 0), apitest.NewPool(t, 1, 0)
	rows := accessRows(p)
	all := core.ScopeCheckout | core.ScopeReturn
	expired, _ := p.NewKey(all, time.Now().Add(-time.Hour))
	revoked, revokedID := p.NewKey(all, time.Time{})
	p.Revoke(revokedID)
	returnOnly, _ := p.NewKey(core.ScopeReturn, time.Time{})
	checkoutOnly, _ := p.NewKey(core.ScopeCheckout, time.Time{})
	metricsOnly, _ := p.NewKey(core.ScopeMetrics, time.Time{})
	unknown := secrets.NewAPIKey(p.Tenant)
	stranger := secrets.NewAPIKey("no-such-tenant")

	for _, route := range liveAPI().Routes() {
		if route.On == edge.ForUsers || route.On == edge.OnTenantOpen || route.On.OfVendors() {
			continue // TestUserAccess, TestVendorAccess
		}
		name := route.Method + " " + route.Path
		row, ok := rows[name]
		require.True(t, ok, "route %s has no row in accessRows", name)
		path := row.path
		if path == "" {
			path = route.Path
		}
		held := p.Checkout("holder").Wants(t, 201, "").Text("lease_id")
		ask := func(tenant core.TenantID, path, authorization string) *apitest.Reply {
			return apitest.Send(t, apitest.Live.Edge, string(tenant)+".localhost", route.Method, path, row.body(held), apitest.Header{"Authorization", authorization})
		}
		if route.On == edge.OnApex {
			for _, authorization := range []string{"", "Bearer " + p.Key, "Bearer x"} { // a key makes no difference
				apitest.Send(t, apitest.Live.Edge, "localhost", route.Method, path, "{}", apitest.Header{"Authorization", authorization}).Wants(t, row.ok, "invalid_field")
			}
			hosts := []string{string(p.Tenant) + ".localhost", "nobody.localhost"}
			if strings.HasPrefix(path, "/api/v1/vendors/") || path == "/api/v1/login/find" {
				apitest.Send(t, apitest.Live.Edge, apitest.VendorsHost, route.Method, path, "{}").Wants(t, row.ok, "invalid_field")
			} else {
				hosts = append(hosts, apitest.VendorsHost)
			}
			for _, host := range hosts {
				apitest.Send(t, apitest.Live.Edge, host, route.Method, path, "{}").Wants(t, 404, "not_found")
			}
			apitest.Send(t, apitest.Live.Edge, "example.com", route.Method, path, "{}").Wants(t, 404, "tenant_not_found")
			continue
		}
		if route.On != edge.OnTenant {
			for _, host := range []string{"localhost", "vendors.localhost", string(p.Tenant) + ".localhost", "nobody.localhost"} {
				apitest.Send(t, apitest.Live.Edge, host, route.Method, path, "").Wants(t, row.ok, "")
			}
			if route.On == edge.Everywhere {
				for _, host := range []string{"example.com", "127.0.0.1", "[::1]:8080", "a.b.localhost"} {
					apitest.Send(t, apitest.Live.Edge, host, route.Method, path, "").Wants(t, row.ok, "")
					apitest.Send(t, apitest.Live.Edge, host, "POST", path, "").Wants(t, 404, "tenant_not_found")
				}
				continue
			}
			if row.missing != "" {
				apitest.Send(t, apitest.Live.Edge, "localhost", route.Method, row.missing, "").Wants(t, 404, "not_found")
			}
			r := apitest.Send(t, apitest.Live.Edge, "example.com", route.Method, path, "").Wants(t, 404, "tenant_not_found")
			require.Equal(t, "no tenant of this host: use "+apitest.Live.Server.TenantURL("{tenant}"), r.Text("detail"))
			continue
		}
		t.Run(name, func(t *testing.T) {
			for _, refused := range []struct {
				authorization string
				status        int
				code, layer   string
			}{
				{"", 401, "unauthenticated", "key"},
				{"Basic dTpw", 401, "unauthenticated", "key"},
				{"Bearer", 401, "unauthenticated", "key"},
				{"Bearer x", 401, "unauthenticated", "key"},
				{"Bearer " + p.Key[:len(p.Key)-1] + "!", 401, "unauthenticated", "key"},
				{"Bearer " + unknown, 401, "unauthenticated", "key"},
				{"Bearer " + expired, 401, "key_expired", "key"},
				{"Bearer " + revoked, 401, "key_revoked", "key"},
				{"Bearer " + secrets.NewAPIKey("@vector-de"), 401, "unauthenticated", "key"},
				{"Bearer " + other.Key, 403, "wrong_tenant", "host"},
				{"Bearer " + stranger, 403, "wrong_tenant", "host"},
			} {
				r := ask(p.Tenant, path, refused.authorization).Wants(t, refused.status, refused.code)
				require.Equal(t, refused.layer, r.Text("layer"))
				if refused.status == 401 {
					require.True(t, strings.HasPrefix(r.Header.Get("WWW-Authenticate"), "Bearer "))
				}
			}
			lacking, having := returnOnly, checkoutOnly
			if route.Scope == core.ScopeReturn {
				lacking, having = checkoutOnly, returnOnly
			}
			if route.Scope == core.ScopeMetrics {
				lacking, having = p.Key, metricsOnly
			} else {
				ask(p.Tenant, path, "Bearer "+metricsOnly).Wants(t, 403, "missing_scope")
			}
			r := ask(p.Tenant, path, "Bearer "+lacking).Wants(t, 403, "missing_scope")
			require.Equal(t, "scope", r.Text("layer"))
			if r := ask(p.Tenant, path, "Bearer "+having); r.StatusCode != row.ok {
				r.Wants(t, 404, "lease_not_found") // another key's lease is nobody's
			}
			// The answers for another tenant and for one that does not exist are the same.
			theirs := ask(other.Tenant, path, "Bearer "+p.Key).Wants(t, 403, "wrong_tenant")
			nobodys := ask("nobody-here", path, "Bearer "+p.Key).Wants(t, 403, "wrong_tenant")
			for _, r := range []*apitest.Reply{theirs, nobodys} {
				delete(r.Body, "request_id")
			}
			require.Equal(t, theirs.Body, nobodys.Body)
			ask("no-such-tenant", path, "Bearer "+stranger).Wants(t, 404, "tenant_not_found")
			apitest.Send(t, apitest.Live.Edge, "localhost", route.Method, path, row.body(held), apitest.Header{"Authorization", "Bearer " + p.Key}).Wants(t, 404, "not_found")
			r = apitest.Send(t, apitest.Live.Edge, "vendors.localhost", route.Method, path, row.body(held), apitest.Header{"Authorization", "Bearer " + p.Key})
			require.Contains(t, []int{401, 404, 405}, r.StatusCode, "a tenant's key opens nothing on the vendors' host: %s", r.Raw)
			for _, host := range []string{"example.com", "a.b.localhost", "notlocalhost", "-x.localhost", "www.localhost"} {
				apitest.Send(t, apitest.Live.Edge, host, route.Method, path, row.body(held), apitest.Header{"Authorization", "Bearer " + p.Key}).Wants(t, 404, "tenant_not_found")
			}
			if row.missing != "" {
				ask(p.Tenant, row.missing, "Bearer "+p.Key).Wants(t, 404, "not_found")
				ask(p.Tenant, row.missing, "Bearer "+unknown).Wants(t, 401, "unauthenticated")
			}
			key := p.Key
			if route.Scope == core.ScopeMetrics {
				key = metricsOnly
			}
			ask(p.Tenant, path, "bearer  "+key+" ").Wants(t, row.ok, "")
			for _, method := range []string{"PUT", "DELETE", "PATCH", "OPTIONS"} {
				if method == route.Method {
					continue
				}
				r := apitest.Send(t, apitest.Live.Edge, string(p.Tenant)+".localhost", method, path, "", apitest.Header{"Authorization", "Bearer " + p.Key})
				require.NotEmpty(t, r.Wants(t, 405, "method_not_allowed").Header.Get("Allow"))
			}
		})
	}
}

// TestBatchScopes: a batch needs license:checkout even if it only has returns, and each return
// also needs license:return.
func TestBatchScopes(t *testing.T) {
	p := apitest.NewPool(t, 5, 0)
	returnOnly, _ := p.NewKey(core.ScopeReturn, time.Time{})
	checkoutOnly, _ := p.NewKey(core.ScopeCheckout, time.Time{})
	returns := `{"operations":[{"op":"return","lease_id":"lease-1"}]}`
	p.Post(apitest.PathBatch, returns, apitest.Header{"Authorization", "Bearer " + returnOnly}).Wants(t, 403, "missing_scope")
	p.Post(apitest.PathBatch, `{"operations":[{"op":"fly"}]}`, apitest.Header{"Authorization", "Bearer " + returnOnly}).Wants(t, 403, "missing_scope")
	r := p.Post(apitest.PathBatch, `{"operations":[{"op":"checkout","product_id":"cad","user":"u"},{"op":"return","lease_id":"lease-1"}]}`,
		apitest.Header{"Authorization", "Bearer " + checkoutOnly}).Wants(t, 200, "")
	results := r.Body["results"].([]any)
	require.EqualValues(t, "201", results[0].(map[string]any)["status"])
	require.Equal(t, "missing_scope", results[1].(map[string]any)["code"])
	require.Equal(t, "scope", results[1].(map[string]any)["layer"])
}

// TestTLS: a client certificate counts for the host that it was presented to, unless a trusted
// proxy presents it.
func TestTLS(t *testing.T) {
	certificate, roots := apitest.SelfSigned(t, "acme.localhost", "other.localhost")
	serve := func(change func(*apitest.Config)) (plain, secured string) {
		s, plain := apitest.NewEdge(t, change)
		ln, err := net.Listen("tcp", "127.0.0.1:0")
		require.NoError(t, err)
		go func() {
			_ = s.Serve(tls.NewListener(ln, &tls.Config{
				Certificates: []tls.Certificate{certificate}, MinVersion: tls.VersionTLS13,
				ClientAuth: tls.RequestClientCert, ClientCAs: roots, NextProtos: []string{"http/1.1"},
			}))
		}()
		return plain, ln.Addr().String()
	}
	plain, address := serve(nil)
	get := func(server, host string, certificates ...tls.Certificate) int {
		client := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{
			ServerName: server, InsecureSkipVerify: server == "", RootCAs: roots, Certificates: certificates,
		}, DisableKeepAlives: true}}
		request, err := http.NewRequest(http.MethodGet, "https://"+address+"/openapi.yaml", nil)
		require.NoError(t, err)
		request.Host = host
		response, err := client.Do(request)
		require.NoError(t, err)
		defer response.Body.Close()
		return response.StatusCode
	}
	require.Equal(t, 200, get("acme.localhost", "acme.localhost", certificate))
	require.Equal(t, 200, get("acme.localhost", "ACME.localhost.:443", certificate))
	require.Equal(t, 200, get("other.localhost", "acme.localhost"))
	require.Equal(t, 200, get("ACME.localhost", "acme.localhost", certificate))
	require.Equal(t, 200, get("", "acme.localhost", certificate))
	require.Equal(t, 421, get("other.localhost", "acme.localhost", certificate))
	_, address = serve(func(cfg *apitest.Config) { cfg.TrustedProxies = []netip.Prefix{netip.MustParsePrefix("127.0.0.1/32")} })
	require.Equal(t, 200, get("other.localhost", "acme.localhost", certificate))
	require.Equal(t, 200, apitest.Send(t, plain, "acme.localhost", "GET", "/openapi.yaml", "").StatusCode)
}

// TestH2: the same answers over HTTP/2, on the same port.
func TestH2(t *testing.T) {
	addr, roots, stop := serveH2(t)
	p := apitest.NewPool(t, 1, 0)
	host := string(p.Tenant) + ".localhost"
	transport := &http.Transport{ForceAttemptHTTP2: true, TLSClientConfig: &tls.Config{ServerName: host, RootCAs: roots}}
	ask := func(method, host, path, body string, headers ...string) (int, string, http.Header) {
		request, err := http.NewRequest(method, "https://"+addr+path, strings.NewReader(body))
		require.NoError(t, err)
		request.Host = host
		request.Header.Set("Authorization", "Bearer "+p.Key)
		for i := 0; i < len(headers); i += 2 {
			request.Header.Add(headers[i], headers[i+1])
		}
		response, err := transport.RoundTrip(request)
		require.NoError(t, err)
		defer response.Body.Close()
		require.Equal(t, 2, response.ProtoMajor)
		text, err := io.ReadAll(response.Body)
		require.NoError(t, err)
		require.Len(t, response.Header.Get(wire.HeaderRequestID), 36)
		return response.StatusCode, string(text), response.Header
	}
	status, body, headers := ask("POST", host, apitest.PathCheckout, `{"product_id":"cad","user":"u"}`)
	require.Equal(t, 201, status, body)
	require.Contains(t, body, `"lease_id":"lease-1"`)
	require.Equal(t, wire.TypeJSON, headers.Get("Content-Type"))
	require.NotEmpty(t, headers.Get(wire.HeaderApplied))
	status, body, _ = ask("POST", host, apitest.PathCheckout, `{"product_id":"cad","user":"u"}`)
	require.Equal(t, 409, status)
	require.Contains(t, body, "license_unavailable")
	status, _, _ = ask("GET", host, "/api/v1/leases", "")
	require.Equal(t, 200, status)
	status, _, _ = ask("GET", "acme.localhost", "/openapi.yaml", "")
	require.Equal(t, 200, status, "a connection may be used for several hosts")
	for path, want := range map[string]int{"/api//v1/leases": 400, "/api%2fv1/leases": 400, "/nope": 404} {
		status, _, _ = ask("GET", host, path, "")
		require.Equal(t, want, status, path)
	}
	status, _, _ = ask("POST", host, apitest.PathCheckout, strings.Repeat(" ", 1<<20+1))
	require.Equal(t, 413, status)
	status, body, _ = ask("POST", host, apitest.PathCheckout, apitest.Packed(t, `{"product_id":"cad","user":"u"}`), "Content-Encoding", "gzip")
	require.Equal(t, 409, status)
	require.Contains(t, body, "license_unavailable")
	status, _, _ = ask("GET", host, "/api/v1/leases", "", "Authorization", "Bearer x")
	require.Equal(t, 400, status)

	stop() // with an idle connection
}

// TestOneConnectionManyAskers: data cached from one request of a connection never affects the
// answer to another, even with different callers, as behind a proxy.
func TestOneConnectionManyAskers(t *testing.T) {
	p, other := apitest.NewPool(t, 50, 0), apitest.NewPool(t, 1, 0)
	all := core.ScopeCheckout | core.ScopeReturn
	revoked, id := p.NewKey(all, time.Time{})
	p.Revoke(id)
	second, _ := p.NewKey(all, time.Time{})
	asks := []struct {
		tenant        core.TenantID
		authorization string
		status        int
	}{
		{p.Tenant, "Bearer " + p.Key, 200},
		{other.Tenant, "Bearer " + p.Key, 403},
		{p.Tenant, "Bearer " + other.Key, 403},
		{other.Tenant, "Bearer " + other.Key, 200},
		{p.Tenant, "Bearer " + revoked, 401},
		{p.Tenant, "Bearer " + second, 200},
		{p.Tenant, "Bearer " + p.Key + "x", 401},
		{p.Tenant, "Bearer", 401},
		{p.Tenant, "", 401},
		{"nobody-here", "Bearer " + p.Key, 403},
	}
	conn, err := net.Dial("tcp", apitest.Live.Edge)
	require.NoError(t, err)
	defer conn.Close()
	answers := bufio.NewReader(conn)
	ask := func(at int) {
		a := asks[at]
		head := "GET /api/v1/leases HTTP/1.1\r\nHost: " + string(a.tenant) + ".localhost\r\n"
		if a.authorization != "" {
			head += "Authorization: " + a.authorization + "\r\n"
		}
		_, err := io.WriteString(conn, head+"\r\n")
		require.NoError(t, err)
		response, err := http.ReadResponse(answers, nil)
		require.NoError(t, err)
		_, err = io.Copy(io.Discard, response.Body)
		require.NoError(t, err)
		require.NoError(t, response.Body.Close())
		require.Equal(t, a.status, response.StatusCode, "%d: %+v", at, a)
	}
	for i := range asks { // every one after every other
		for j := range asks {
			ask(i)
			ask(j)
		}
	}
}
