package api

import (
	"context"
	"crypto/tls"
	"fmt"
	"maps"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"
)

const vendorsHost = "vendors.localhost"

// newVendor makes a vendor for one test. Its account is a pool without a
// license, whose key is one of the vendor's.
func newVendor(t testing.TB) (*pool, core.VendorID) {
	t.Helper()
	unique := newUUID(time.Now())
	prefix := fmt.Sprintf("v%x", unique[8:])
	id := core.VendorID(prefix + "-de")
	_, _, err := platform.CreateVendor(context.Background(), live.shard, platform.CreateVendorRequest{ID: id, Name: prefix, LicensePrefix: prefix})
	require.NoError(t, err)
	p := &pool{t: t, tenant: id.Account()}
	p.key, _ = p.newKey(0, time.Time{})
	return p, id
}

// vendorName is what newVendor calls a vendor.
func vendorName(id core.VendorID) string { return strings.TrimSuffix(string(id), "-de") }

// verifyHost gives a vendor a white-label host.
func (p *pool) verifyHost(id core.VendorID) string {
	p.t.Helper()
	host := "licenses." + string(id) + ".example.com"
	set := vendorDo(p.t, p.key, "PATCH", "/api/v1/settings", fmt.Sprintf(`{"white_label":{"host":%q}}`, host)).wants(p.t, 200, "")
	record := set.body["white_label"].(map[string]any)["dns_record"].(map[string]any)
	require.NoError(p.t, live.dns.Set(record["name"].(string), record["value"].(string)))
	vendorDo(p.t, p.key, "POST", "/api/v1/settings/white-label/verify", "").wants(p.t, 200, "")
	return host
}

// vendorDo sends a request to the vendors' host.
func vendorDo(t testing.TB, token, method, path, body string, headers ...header) *reply {
	t.Helper()
	if token != "" {
		headers = append([]header{{"Authorization", "Bearer " + token}}, headers...)
	}
	return send(t, live.edge, vendorsHost, method, path, body, headers...)
}

// vendorRows has a row for every route of the vendors' host that needs a key or
// a session; one without fails the test.
func vendorRows(v *pool, fresh func() license.User) map[string]userRow {
	path := func(s string) func() string { return func() string { return s } }
	rows := userRows(v, fresh)
	n := 0
	other := func() core.KeyID { _, id := v.newKey(0, time.Time{}); return id }
	vendorDo(v.t, v.key, "POST", "/api/v1/products", `{"product_id":"cad","name":"CAD"}`).wants(v.t, 201, "")
	maps.Copy(rows, map[string]userRow{
		"POST /api/v1/keys":                        {path("/api/v1/keys"), path(`{"app_name":"CRM"}`), 201},
		"POST /api/v1/keys/rotate":                 {path("/api/v1/keys/rotate"), func() string { return fmt.Sprintf(`{"key_id":%q}`, other()) }, 200},
		"POST /api/v1/keys/{id}/restrictions":      {func() string { return "/api/v1/keys/" + string(other()) + "/restrictions" }, path(`{"allowed_hostnames":["crm-1"]}`), 200},
		"GET /api/v1/metrics":                      {path("/api/v1/metrics"), path(""), 200},
		"GET /api/v1/me":                           {path("/api/v1/me"), path(""), 200},
		"GET /api/v1/settings":                     {path("/api/v1/settings"), path(""), 200},
		"GET /api/v1/billing/invoices":             {path("/api/v1/billing/invoices"), path(""), 200},
		"GET /api/v1/billing/invoices/{id}":        {func() string { return "/api/v1/billing/invoices/" + v.newInvoice() }, path(""), 200},
		"POST /api/v1/billing/invoices/{id}/void":  {func() string { return "/api/v1/billing/invoices/" + v.newInvoice() + "/void" }, path(""), 200},
		"POST /api/v1/billing/invoices/run":        {path("/api/v1/billing/invoices/run?period=2026-09"), path(""), 200},
		"GET /api/v1/billing/overage":              {path("/api/v1/billing/overage?start_date=2026-11-01&end_date=2026-11-30"), path(""), 200},
		"GET /api/v1/billing/overview":             {path("/api/v1/billing/overview"), path(""), 200},
		"GET /api/v1/analytics/usage":              {path("/api/v1/analytics/usage?start_date=2026-11-01&end_date=2026-11-30"), path(""), 200},
		"GET /api/v1/analytics/heatmap":            {path("/api/v1/analytics/heatmap?start_date=2026-11-01&end_date=2026-11-30"), path(""), 200},
		"PATCH /api/v1/settings":                   {path("/api/v1/settings"), path(`{"display_name":"Another name"}`), 200},
		"POST /api/v1/settings/white-label/verify": {path("/api/v1/settings/white-label/verify"), path(""), 404},
		"GET /api/v1/products":                     {path("/api/v1/products"), path(""), 200},
		"POST /api/v1/products":                    {path("/api/v1/products"), func() string { n++; return fmt.Sprintf(`{"product_id":"p%d","name":"P"}`, n) }, 201},
		"GET /api/v1/products/{id}":                {path("/api/v1/products/cad"), path(""), 200},
		"PATCH /api/v1/products/{id}":              {path("/api/v1/products/cad"), path(`{"name":"CAD"}`), 200},
		"GET /api/v1/products/{id}/releases":       {path("/api/v1/products/cad/releases"), path(""), 200},
		"POST /api/v1/products/{id}/releases":      {path("/api/v1/products/cad/releases"), path(`{"version":"8.2.0","hashes":["` + testBinary + `"]}`), 201},
	})
	maps.Copy(rows, vendorLicenseRows(v))
	maps.Copy(rows, salesRows(v))
	maps.Copy(rows, vendorSeatRequestRows(v))
	maps.Copy(rows, sellerRows(v))
	return rows
}

// TestVendorAccess asks every route of the vendors' host with every kind of key
// and session.
func TestVendorAccess(t *testing.T) {
	v, id := newVendor(t)
	other, otherID := newVendor(t)
	tenant := newPool(t, 1, 0)
	n := 0
	rows := vendorRows(v, func() license.User {
		n++
		return v.newUser(fmt.Sprint("fresh", n), core.RoleViewer)
	})
	expired, _ := v.newKey(0, time.Now().Add(-time.Hour))
	revoked, revokedID := v.newKey(0, time.Time{})
	v.revoke(revokedID)
	scraper, _ := v.newKey(core.ScopeMetrics, time.Time{})
	unknown, stranger := secrets.NewAPIKey(v.tenant), secrets.NewAPIKey("@no-such-vendor")
	people := map[core.Role]license.User{}
	for _, role := range core.Roles {
		people[role] = v.newUser(string(role), role)
	}
	ended := v.newSession(people[core.RoleOwner])
	committed(v, license.OpLogout, &license.Logout{Session: secrets.HashToken(ended)})
	theirs := tenant.newSession(tenant.newUser("owner", core.RoleOwner))
	forged := secrets.NewSessionToken(otherID.Account())[:len("clvs_")+len(otherID)+1] + v.newSession(people[core.RoleOwner])[len("clvs_")+len(id)+1:]

	for _, route := range routeTable() {
		if route.on != onVendors && route.on != forVendorUsers {
			continue
		}
		name := route.method + " " + route.path
		row, ok := rows[name]
		require.True(t, ok, "route %s has no row in vendorRows", name)
		t.Run(name, func(t *testing.T) {
			path, refused, keyed := row.path(), row.body(), route.on == onVendors // what is refused needs nothing new
			code := map[int]string{404: "not_found", 422: "invalid_field"}[row.ok]
			for token, refusal := range map[string]string{
				"": "unauthenticated", "x": "unauthenticated", v.key[:len(v.key)-1] + "!": "unauthenticated",
				unknown: "unauthenticated", stranger: "unauthenticated", tenant.key: "unauthenticated",
				expired: "key_expired", revoked: "key_revoked",
				"clvs_": "unauthenticated", secrets.NewSessionToken(v.tenant): "unauthenticated",
				secrets.NewSessionToken("@no-such-vendor"): "unauthenticated",
				secrets.NewSessionToken(tenant.tenant):     "unauthenticated",
				ended:                                      "unauthenticated", theirs: "unauthenticated", forged: "unauthenticated",
			} {
				if !keyed {
					refusal = "unauthenticated"
				}
				r := vendorDo(t, token, route.method, path, refused).wants(t, 401, refusal)
				require.Equal(t, "key", r.text("layer"), token)
			}
			keyCookie := header{"Cookie", cookiePlain + "=" + v.key} // browsers send cookies by themselves
			vendorDo(t, "", route.method, path, refused, keyCookie).wants(t, 401, "unauthenticated")
			if keyed {
				if r := vendorDo(t, scraper, route.method, path, refused); route.scope == core.ScopeMetrics {
					r.wants(t, 200, "")
				} else {
					r.wants(t, 403, "missing_scope")
				}
				for _, named := range []string{string(otherID), "no-such-vendor", string(tenant.tenant)} {
					r := vendorDo(t, v.key, route.method, path, refused, header{headerVendorID, named}).wants(t, 403, "vendor_mismatch")
					require.Equal(t, "host", r.text("layer"))
				}
				vendorDo(t, other.key, route.method, path, refused, header{headerVendorID, string(id)}).wants(t, 403, "vendor_mismatch")
				vendorDo(t, v.key, route.method, row.path(), row.body()).wants(t, row.ok, code)
				vendorDo(t, v.key, route.method, row.path(), row.body(), header{headerVendorID, string(id)}).wants(t, row.ok, code)
			}
			for _, role := range core.Roles {
				session := v.newSession(people[role])
				vendorDo(t, session, route.method, path, refused, header{headerVendorID, string(otherID)}).wants(t, 403, "vendor_mismatch")
				if !role.May(route.action) {
					vendorDo(t, session, route.method, path, refused).wants(t, 403, "forbidden_role")
					continue
				}
				vendorDo(t, session, route.method, row.path(), row.body()).wants(t, row.ok, code)
				byCookie := header{"Cookie", cookiePlain + "=" + v.newSession(people[role])}
				if route.method != http.MethodGet {
					for _, foreign := range []header{{"Origin", "http://evil.example"}, {"Sec-Fetch-Site", "cross-site"}, {}} {
						headers := []header{byCookie}
						if foreign.name != "" {
							headers = append(headers, foreign)
						}
						vendorDo(t, "", route.method, path, refused, headers...).wants(t, 401, "unauthenticated")
					}
				}
				vendorDo(t, "", route.method, row.path(), row.body(), byCookie, header{"Origin", "http://" + vendorsHost}).wants(t, row.ok, code)
			}
			for _, host := range []string{"localhost", string(tenant.tenant) + ".localhost"} {
				r := send(t, live.edge, host, route.method, path, refused, header{"Authorization", "Bearer " + v.key})
				require.Contains(t, []int{401, 404, 405}, r.StatusCode, "a vendor's key opens nothing on %s", host)
			}
			send(t, live.edge, "example.com", route.method, path, refused, header{"Authorization", "Bearer " + v.key}).wants(t, 404, "tenant_not_found")
		})
	}
}

// TestVendorHostsAreApart: what is served on tenants' hosts alone is not on the
// vendors', and an account's name is no host.
func TestVendorHostsAreApart(t *testing.T) {
	v, id := newVendor(t)
	tenant := newPool(t, 1, 0)
	for _, path := range []string{pathCheckout, "/api/v1/leases"} {
		method := http.MethodPost
		if path == "/api/v1/leases" {
			method = http.MethodGet
		}
		for _, key := range []string{v.key, tenant.key} {
			r := vendorDo(t, key, method, path, "{}")
			require.Contains(t, []int{404, 405}, r.StatusCode, "%s", r.raw)
		}
		send(t, live.edge, string(tenant.tenant)+".localhost", method, path, "{}", header{"Authorization", "Bearer " + v.key}).wants(t, 401, "unauthenticated")
		send(t, live.edge, string(v.tenant)+".localhost", method, path, "{}", header{"Authorization", "Bearer " + tenant.key}).wants(t, 400, "malformed_request")
	}
	adminDo(t, "GET", "/v1/tenants/"+string(v.tenant), "").wants(t, 404, "tenant_not_found")
	me := vendorDo(t, v.key, "GET", "/api/v1/me", "").wants(t, 200, "")
	require.Equal(t, string(id), me.text("vendor_id"))
	require.Equal(t, "test", me.text("app_name"))
}

// TestRevokedVendorKey: once a revocation is acknowledged, the key opens nothing.
func TestRevokedVendorKey(t *testing.T) {
	v, _ := newVendor(t)
	key, id := v.newKey(0, time.Time{})
	vendorDo(t, key, "GET", "/api/v1/me", "").wants(t, 200, "")
	for _, item := range vendorDo(t, v.key, "GET", "/api/v1/keys?consistency=linearizable", "").wants(t, 200, "").body["items"].([]any) {
		if shown := item.(map[string]any); shown["key_id"] == string(id) {
			require.Nil(t, shown["last_used_at"], "reading costs no write")
		}
	}
	v.revoke(id)
	vendorDo(t, key, "GET", "/api/v1/me", "").wants(t, 401, "key_revoked")
}

func TestWhoseLoginItIs(t *testing.T) {
	shared, own := site{vendors: true}, site{vendors: true, vendor: "own"}
	for _, row := range []struct {
		at      site
		id      *string
		account core.TenantID // empty: refused
	}{
		{site{}, new("v"), ""}, {shared, nil, ""}, {shared, new("a b"), ""}, {shared, new("v"), "@v"},
		{own, nil, "@own"}, {own, new("own"), "@own"}, {own, new("v"), ""},
	} {
		var w fieldErrors
		c := &call{site: row.at}
		c.whose(&w, row.id)
		require.Equal(t, []any{row.account, row.account == ""}, []any{c.tenant, faultsAt(w) == "vendor_id"}, row)
	}
}

func TestEveryVendorIDHeaderCounts(t *testing.T) {
	for _, named := range [][]string{{"vector", "other"}, {"other", "vector"}} {
		c := tenantsCall()
		for _, id := range named {
			c.ctx.Request.Header.Add(headerVendorID, id)
		}
		require.Same(t, problemVendorMismatch, c.ofVendor("vector"), named)
	}
}

// TestVendorsRoutesHaveTheirOwnNames, by which metrics tell them from those of tenants.
func TestVendorsRoutesHaveTheirOwnNames(t *testing.T) {
	for _, r := range append(vendorUserRoutes(), vendorWebhookRoutes()...) {
		require.Regexp(t, `^vendor_.`, r.name)
	}
}

func TestVendorKeyBoundToACertificate(t *testing.T) {
	v, _ := newVendor(t)
	key := vendorDo(t, v.key, "POST", "/api/v1/keys", `{"app_name":"CRM","require_mtls":true}`).wants(t, 201, "").text("api_key")
	address, ca, roots := edgeWithTLS(t, Config{})
	for shown, want := range map[*tls.Certificate]int{nil: 403, ptr(ca.client("crm", nil)): 200} {
		request, err := http.NewRequest("GET", "https://"+address+"/api/v1/me", nil)
		require.NoError(t, err)
		request.Host, request.Header = vendorsHost, http.Header{"Authorization": {"Bearer " + key}}
		response, err := machineOf(t, vendorsHost, roots, false, shown).Do(request)
		require.NoError(t, err)
		require.NoError(t, response.Body.Close())
		require.Equal(t, want, response.StatusCode)
	}
}
