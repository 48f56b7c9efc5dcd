package api

import (
	"crypto/tls"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

// vendorRows has a row for every route of the vendors' host that needs a key or
// a session; one without fails the test.
func vendorRows(v *apitest.Pool, fresh func() license.User) map[string]userRow {
	path := func(s string) func() string { return func() string { return s } }
	rows := userRows(v, fresh)
	n := 0
	other := func() core.KeyID { _, id := v.NewKey(0, time.Time{}); return id }
	apitest.VendorDo(v.T, v.Key, "POST", "/api/v1/products", `{"product_id":"cad","name":"CAD"}`).Wants(v.T, 201, "")
	maps.Copy(rows, map[string]userRow{
		"POST /api/v1/keys":                        {path("/api/v1/keys"), path(`{"app_name":"CRM"}`), 201},
		"POST /api/v1/keys/rotate":                 {path("/api/v1/keys/rotate"), func() string { return fmt.Sprintf(`{"key_id":%q}`, other()) }, 200},
		"POST /api/v1/keys/{id}/restrictions":      {func() string { return "/api/v1/keys/" + string(other()) + "/restrictions" }, path(`{"allowed_hostnames":["crm-1"]}`), 200},
		"GET /api/v1/metrics":                      {path("/api/v1/metrics"), path(""), 200},
		"GET /api/v1/me":                           {path("/api/v1/me"), path(""), 200},
		"GET /api/v1/settings":                     {path("/api/v1/settings"), path(""), 200},
		"GET /api/v1/billing/invoices":             {path("/api/v1/billing/invoices"), path(""), 200},
		"GET /api/v1/billing/invoices/{id}":        {func() string { return "/api/v1/billing/invoices/" + v.NewInvoice() }, path(""), 200},
		"POST /api/v1/billing/invoices/{id}/void":  {func() string { return "/api/v1/billing/invoices/" + v.NewInvoice() + "/void" }, path(""), 200},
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
	v, id := apitest.NewVendor(t)
	other, otherID := apitest.NewVendor(t)
	tenant := apitest.NewPool(t, 1, 0)
	n := 0
	rows := vendorRows(v, func() license.User {
		n++
		return v.NewUser(fmt.Sprint("fresh", n), core.RoleViewer)
	})
	expired, _ := v.NewKey(0, time.Now().Add(-time.Hour))
	revoked, revokedID := v.NewKey(0, time.Time{})
	v.Revoke(revokedID)
	scraper, _ := v.NewKey(core.ScopeMetrics, time.Time{})
	narrow := map[string][]string{} // by key, the actions of the routes that it may call
	for scope, actions := range map[core.Scope][]string{
		core.ScopeReadLicenses: {"view_licenses"}, core.ScopeWriteLicenses: {"view_licenses", "manage_licenses"},
		core.ScopeReadInvoices: {"view_costs"}, core.ScopeWriteInvoices: {"view_licenses", "view_costs", "manage_billing"},
	} {
		key, _ := v.NewKey(scope, time.Time{})
		narrow[key] = append(actions, "own_account")
	}
	unknown, stranger := secrets.NewAPIKey(v.Tenant), secrets.NewAPIKey("@no-such-vendor")
	people := map[core.Role]license.User{}
	for _, role := range core.Roles {
		people[role] = v.NewUser(string(role), role)
	}
	ended := v.NewSession(people[core.RoleOwner])
	apitest.Committed(v, license.OpLogout, &license.Logout{Session: secrets.HashToken(ended)})
	theirs := tenant.NewSession(tenant.NewUser("owner", core.RoleOwner))
	forged := secrets.NewSessionToken(otherID.Account())[:len("clvs_")+len(otherID)+1] + v.NewSession(people[core.RoleOwner])[len("clvs_")+len(id)+1:]

	for _, route := range liveAPI().Routes() {
		if route.On != edge.OnVendors && route.On != edge.ForVendorUsers {
			continue
		}
		name := route.Method + " " + route.Path
		row, ok := rows[name]
		require.True(t, ok, "route %s has no row in vendorRows", name)
		t.Run(name, func(t *testing.T) {
			path, refused, keyed := row.path(), row.body(), route.On == edge.OnVendors // what is refused needs nothing new
			code := map[int]string{404: "not_found", 422: "invalid_field"}[row.ok]
			for token, refusal := range map[string]string{
				"": "unauthenticated", "x": "unauthenticated", v.Key[:len(v.Key)-1] + "!": "unauthenticated",
				unknown: "unauthenticated", stranger: "unauthenticated", tenant.Key: "unauthenticated",
				expired: "key_expired", revoked: "key_revoked",
				"clvs_": "unauthenticated", secrets.NewSessionToken(v.Tenant): "unauthenticated",
				secrets.NewSessionToken("@no-such-vendor"): "unauthenticated",
				secrets.NewSessionToken(tenant.Tenant):     "unauthenticated",
				ended:                                      "unauthenticated", theirs: "unauthenticated", forged: "unauthenticated",
			} {
				if !keyed {
					refusal = "unauthenticated"
				}
				r := apitest.VendorDo(t, token, route.Method, path, refused).Wants(t, 401, refusal)
				require.Equal(t, "key", r.Text("layer"), token)
			}
			keyCookie := apitest.Header{"Cookie", apitest.SessionCookie + "=" + v.Key} // browsers send cookies by themselves
			apitest.VendorDo(t, "", route.Method, path, refused, keyCookie).Wants(t, 401, "unauthenticated")
			if keyed {
				if r := apitest.VendorDo(t, scraper, route.Method, path, refused); route.Scope == core.ScopeMetrics {
					r.Wants(t, 200, "")
				} else {
					r.Wants(t, 403, "missing_scope")
				}
				for key, actions := range narrow {
					if slices.Contains(actions, route.Action.String()) && route.Scope == 0 && name != "PUT /api/v1/billing/settings" && name != "POST /api/v1/billing/resume" {
						apitest.VendorDo(t, key, route.Method, row.path(), row.body()).Wants(t, row.ok, code)
					} else {
						apitest.VendorDo(t, key, route.Method, path, refused).Wants(t, 403, "missing_scope")
					}
				}
				for _, named := range []string{string(otherID), "no-such-vendor", string(tenant.Tenant)} {
					r := apitest.VendorDo(t, v.Key, route.Method, path, refused, apitest.Header{wire.HeaderVendorID, named}).Wants(t, 403, "vendor_mismatch")
					require.Equal(t, "host", r.Text("layer"))
				}
				apitest.VendorDo(t, other.Key, route.Method, path, refused, apitest.Header{wire.HeaderVendorID, string(id)}).Wants(t, 403, "vendor_mismatch")
				apitest.VendorDo(t, v.Key, route.Method, row.path(), row.body()).Wants(t, row.ok, code)
				apitest.VendorDo(t, v.Key, route.Method, row.path(), row.body(), apitest.Header{wire.HeaderVendorID, string(id)}).Wants(t, row.ok, code)
			}
			for _, role := range core.Roles {
				session := v.NewSession(people[role])
				apitest.VendorDo(t, session, route.Method, path, refused, apitest.Header{wire.HeaderVendorID, string(otherID)}).Wants(t, 403, "vendor_mismatch")
				if !role.May(route.Action) {
					apitest.VendorDo(t, session, route.Method, path, refused).Wants(t, 403, "forbidden_role")
					continue
				}
				apitest.VendorDo(t, session, route.Method, row.path(), row.body()).Wants(t, row.ok, code)
				byCookie := apitest.Header{"Cookie", apitest.SessionCookie + "=" + v.NewSession(people[role])}
				if route.Method != http.MethodGet {
					for _, foreign := range []apitest.Header{{"Origin", "http://evil.example"}, {"Sec-Fetch-Site", "cross-site"}, {}} {
						headers := []apitest.Header{byCookie}
						if foreign.Name != "" {
							headers = append(headers, foreign)
						}
						apitest.VendorDo(t, "", route.Method, path, refused, headers...).Wants(t, 401, "unauthenticated")
					}
				}
				apitest.VendorDo(t, "", route.Method, row.path(), row.body(), byCookie, apitest.Header{"Origin", "http://" + apitest.VendorsHost}).Wants(t, row.ok, code)
			}
			for _, host := range []string{"localhost", string(tenant.Tenant) + ".localhost"} {
				r := apitest.Send(t, apitest.Live.Edge, host, route.Method, path, refused, apitest.Header{"Authorization", "Bearer " + v.Key})
				require.Contains(t, []int{401, 404, 405}, r.StatusCode, "a vendor's key opens nothing on %s", host)
			}
			apitest.Send(t, apitest.Live.Edge, "example.com", route.Method, path, refused, apitest.Header{"Authorization", "Bearer " + v.Key}).Wants(t, 404, "tenant_not_found")
		})
	}
}

// TestVendorHostsAreApart: what is served on tenants' hosts alone is not on the
// vendors', and an account's name is no host.
func TestVendorHostsAreApart(t *testing.T) {
	v, id := apitest.NewVendor(t)
	tenant := apitest.NewPool(t, 1, 0)
	for _, path := range []string{apitest.PathCheckout, "/api/v1/leases"} {
		method := http.MethodPost
		if path == "/api/v1/leases" {
			method = http.MethodGet
		}
		for _, key := range []string{v.Key, tenant.Key} {
			r := apitest.VendorDo(t, key, method, path, "{}")
			require.Contains(t, []int{404, 405}, r.StatusCode, "%s", r.Raw)
		}
		apitest.Send(t, apitest.Live.Edge, string(tenant.Tenant)+".localhost", method, path, "{}", apitest.Header{"Authorization", "Bearer " + v.Key}).Wants(t, 401, "unauthenticated")
		apitest.Send(t, apitest.Live.Edge, string(v.Tenant)+".localhost", method, path, "{}", apitest.Header{"Authorization", "Bearer " + tenant.Key}).Wants(t, 400, "malformed_request")
	}
	apitest.AdminDo(t, "GET", "/v1/tenants/"+string(v.Tenant), "").Wants(t, 404, "tenant_not_found")
	me := apitest.VendorDo(t, v.Key, "GET", "/api/v1/me", "").Wants(t, 200, "")
	require.Equal(t, string(id), me.Text("vendor_id"))
	require.Equal(t, "test", me.Text("app_name"))
}

// TestRevokedVendorKey: once a revocation is acknowledged, the key opens nothing.
func TestRevokedVendorKey(t *testing.T) {
	v, _ := apitest.NewVendor(t)
	key, id := v.NewKey(0, time.Time{})
	apitest.VendorDo(t, key, "GET", "/api/v1/me", "").Wants(t, 200, "")
	for _, item := range apitest.VendorDo(t, v.Key, "GET", "/api/v1/keys?consistency=linearizable", "").Wants(t, 200, "").Body["items"].([]any) {
		if shown := item.(map[string]any); shown["key_id"] == string(id) {
			require.Nil(t, shown["last_used_at"], "reading costs no write")
		}
	}
	v.Revoke(id)
	apitest.VendorDo(t, key, "GET", "/api/v1/me", "").Wants(t, 401, "key_revoked")
}

func TestVendorKeyBoundToACertificate(t *testing.T) {
	v, _ := apitest.NewVendor(t)
	key := apitest.VendorDo(t, v.Key, "POST", "/api/v1/keys", `{"app_name":"CRM","require_mtls":true}`).Wants(t, 201, "").Text("api_key")
	address, ca, roots := edgeWithTLS(t, apitest.Config{})
	for shown, want := range map[*tls.Certificate]int{nil: 403, new(ca.Client("crm", nil)): 200} {
		request, err := http.NewRequest("GET", "https://"+address+"/api/v1/me", nil)
		require.NoError(t, err)
		request.Host, request.Header = apitest.VendorsHost, http.Header{"Authorization": {"Bearer " + key}}
		response, err := apitest.MachineOf(t, apitest.VendorsHost, roots, false, shown).Do(request)
		require.NoError(t, err)
		require.NoError(t, response.Body.Close())
		require.Equal(t, want, response.StatusCode)
	}
}

func TestVendorKeyWithScopes(t *testing.T) {
	v, _ := apitest.NewVendor(t)
	key := apitest.VendorDo(t, v.Key, "POST", "/api/v1/keys", `{"app_name":"SAP","scopes":["license:write","invoice:read","metrics:read"]}`).Wants(t, 201, "").Text("api_key")
	apitest.Members(t, apitest.VendorDo(t, key, "GET", "/api/v1/me", "").Wants(t, 200, "").Body, `{"permissions":["view_licenses","view_costs","manage_licenses"]}`)
	apitest.VendorDo(t, key, "GET", "/api/v1/metrics", "").Wants(t, 200, "")
	require.Contains(t, apitest.VendorDo(t, key, "GET", "/api/v1/keys", "").Wants(t, 403, "missing_scope").Text("detail"), "license:write, invoice:read, metrics:read")

	tenant := apitest.NewPool(t, 1, 0)
	tenant.As(tenant.Admin(), "POST", "/api/v1/keys/generate", `{"app_name":"A","scopes":["license:write"]}`).Wants(t, 422, "invalid_field")
}
