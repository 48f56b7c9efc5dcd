package api

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// TestVendorSettings: each setting is changed alone, kept, cleared, and the
// token of the invoice webhook never shown.
func TestVendorSettings(t *testing.T) {
	v, id := apitest.NewVendor(t)
	change := func(body string) *apitest.Reply { return apitest.VendorDo(t, v.Key, "PATCH", "/api/v1/settings", body) }
	first := apitest.VendorDo(t, v.Key, "GET", "/api/v1/settings", "").Wants(t, 200, "")
	require.Equal(t, true, first.Body["auto_provision"])
	require.Nil(t, first.Body["white_label"])
	require.Equal(t, string(id), first.Text("vendor_id"))
	require.Regexp(t, `^g\d+:\d+,d:\d+$`, first.Header.Get(wire.HeaderApplied))

	r := change(`{"display_name":"Vector Informatik GmbH","auto_provision":false,"branding":{"name":"Vector","color":"#b70032"}}`).Wants(t, 200, "")
	require.Equal(t, "Vector Informatik GmbH", r.Text("display_name"))
	require.Equal(t, false, r.Body["auto_provision"])
	require.Equal(t, map[string]any{"name": "Vector", "color": "#b70032", "logo_url": ""}, r.Body["branding"])
	r = change(`{"branding":{"color":"","logo_url":"https://vector.com/logo.svg"}}`).Wants(t, 200, "")
	require.Equal(t, map[string]any{"name": "Vector", "color": "", "logo_url": "https://vector.com/logo.svg"}, r.Body["branding"])
	require.Equal(t, false, r.Body["auto_provision"])
	later := apitest.VendorDo(t, v.Key, "GET", "/api/v1/settings", "", apitest.Header{wire.HeaderMinIndex, r.Header.Get(wire.HeaderApplied)}).Wants(t, 200, "")
	require.Equal(t, string(r.Raw), string(later.Raw), "a reader sees its own writes")

	const secret = "s3cr3t-token-of-the-billing-system"
	hook := func(r *apitest.Reply) map[string]any { return r.Body["invoice_webhook"].(map[string]any) }
	r = change(fmt.Sprintf(`{"invoice_webhook":{"url":"https://vector.com/api/billing/invoices","bearer_token":%q}}`, secret)).Wants(t, 200, "")
	require.Equal(t, map[string]any{"url": "https://vector.com/api/billing/invoices", "bearer_token_set": true}, hook(r))
	require.NotContains(t, string(r.Raw), secret)
	require.NotContains(t, string(apitest.VendorDo(t, v.Key, "GET", "/api/v1/settings", "").Raw), secret)
	kept, _, err := platform.InvoiceHook(t.Context(), apitest.Live.Shard, id, shard.ReadOptions{Linearizable: true})
	require.NoError(t, err)
	require.Equal(t, license.InvoiceHook{URL: "https://vector.com/api/billing/invoices", Token: secret}, kept)
	r = change(`{"invoice_webhook":{"url":"https://elsewhere.com/invoices"}}`).Wants(t, 200, "")
	require.Equal(t, map[string]any{"url": "https://elsewhere.com/invoices", "bearer_token_set": false}, hook(r), "a token is for the URL it came with")
	r = change(`{"invoice_webhook":{"url":""}}`).Wants(t, 200, "")
	require.Equal(t, map[string]any{"url": "", "bearer_token_set": false}, hook(r))
	require.Equal(t, []string{"/invoice_webhook/bearer_token"}, apitest.ErrorPointers(change(`{"invoice_webhook":{"bearer_token":"t"}}`).Wants(t, 422, "invalid_field")))
	require.NotContains(t, apitest.Live.Log.String(), secret)

	for body, pointer := range map[string]string{
		`{"display_name":""}`:                                      "/display_name",
		`{"display_name":" "}`:                                     "/display_name",
		`{"branding":{"name":"a\u0000"}}`:                          "/branding/name",
		`{"branding":{"name":"` + strings.Repeat("ä", 101) + `"}}`: "/branding/name",
		`{"branding":{"color":"red"}}`:                             "/branding/color",
		`{"branding":{"color":"#b7003"}}`:                          "/branding/color",
		`{"branding":{"logo_url":"javascript:alert(1)"}}`:          "/branding/logo_url",
		`{"branding":{"logo_url":"http://vector.com/logo.svg"}}`:   "/branding/logo_url",
		`{"invoice_webhook":{"url":"ftp://vector.com"}}`:           "/invoice_webhook/url",
		`{"invoice_webhook":{"url":"https://u:p@vector.com"}}`:     "/invoice_webhook/url",
		`{"invoice_webhook":{"bearer_token":"a b"}}`:               "/invoice_webhook/bearer_token",
		`{"white_label":{"host":"localhost"}}`:                     "/white_label/host",
		`{"white_label":{"host":"acme.localhost"}}`:                "/white_label/host",
		`{"white_label":{"host":"10.0.0.1"}}`:                      "/white_label/host",
		`{"white_label":{"host":"co.uk"}}`:                         "/white_label/host",
		`{"auto_provision":1}`:                                     "/auto_provision",
	} {
		require.Equal(t, []string{pointer}, apitest.ErrorPointers(change(body).Wants(t, 422, "invalid_field")), body)
	}
	change(`{"region":"us-east"}`).Wants(t, 400, "malformed_request")
	audit := apitest.AdminDo(t, "GET", "/v1/tenants/"+string(v.Tenant)+"/audit?consistency=linearizable&limit=100", "").Wants(t, 200, "")
	require.Contains(t, string(audit.Raw), "settings.update")
	require.NotContains(t, string(audit.Raw), secret)
}

// TestWhiteLabelHost: once its record is there, a host is the vendors' host of
// one vendor alone.
func TestWhiteLabelHost(t *testing.T) {
	v, id := apitest.NewVendor(t)
	other, otherID := apitest.NewVendor(t)
	host := "licenses." + string(id) + ".com"
	at := func(token, method, path, body string, headers ...apitest.Header) *apitest.Reply {
		return apitest.Send(t, apitest.Live.Edge, host, method, path, body, append([]apitest.Header{{"Authorization", "Bearer " + token}}, headers...)...)
	}
	verify := func(token string) *apitest.Reply {
		return apitest.VendorDo(t, token, "POST", "/api/v1/settings/white-label/verify", "")
	}
	at(v.Key, "GET", "/api/v1/me", "").Wants(t, 404, "tenant_not_found")
	verify(v.Key).Wants(t, 404, "not_found")

	set := apitest.VendorDo(t, v.Key, "PATCH", "/api/v1/settings", fmt.Sprintf(`{"white_label":{"host":%q}}`, strings.ToUpper(host))).Wants(t, 200, "")
	label := set.Body["white_label"].(map[string]any)
	require.Equal(t, host, label["host"])
	require.Equal(t, "pending_verification", label["status"])
	record := label["dns_record"].(map[string]any)
	require.Equal(t, "_cloudlicenses."+host, record["name"])
	verify(v.Key).Wants(t, 409, "verification_pending")

	// Another vendor's claim has another record, and does not stand in the way.
	theirs := apitest.VendorDo(t, other.Key, "PATCH", "/api/v1/settings", fmt.Sprintf(`{"white_label":{"host":%q}}`, host)).Wants(t, 200, "")
	require.NotEqual(t, record["value"], theirs.Body["white_label"].(map[string]any)["dns_record"].(map[string]any)["value"])
	require.NoError(t, apitest.Live.DNS.Set(record["name"].(string), record["value"].(string)))
	verify(other.Key).Wants(t, 409, "verification_pending")
	at(v.Key, "GET", "/api/v1/me", "").Wants(t, 404, "tenant_not_found")
	verified := verify(v.Key).Wants(t, 200, "")
	require.Equal(t, map[string]any{"host": host, "status": "active"}, verified.Body["white_label"])
	verify(v.Key).Wants(t, 200, "")

	require.Equal(t, string(id), at("", "GET", "/api/v1/login", "", apitest.Header{"Authorization", ""}).Wants(t, 200, "").Text("vendor_id"))
	for name, served := range map[string]bool{
		host: true, "localhost": true, apitest.VendorsHost: true, string(apitest.NewPool(t, 1, 0).Tenant) + ".localhost": true,
		"x." + host: false, "nobody-here.localhost": false, "a.b.localhost": false, "example.com": false,
	} {
		require.Equal(t, served, liveAPI().Serves(t.Context(), name), name)
	}

	me := at(v.Key, "GET", "/api/v1/me", "").Wants(t, 200, "")
	require.Equal(t, string(id), me.Text("vendor_id"))
	at(other.Key, "GET", "/api/v1/me", "").Wants(t, 403, "vendor_mismatch")
	at(secrets.NewAPIKey("@no-such-vendor"), "GET", "/api/v1/me", "").Wants(t, 403, "vendor_mismatch")
	at(v.Key, "GET", "/api/v1/leases", "").Wants(t, 404, "not_found")
	apitest.VendorDo(t, other.Key, "GET", "/api/v1/me", "").Wants(t, 200, "")
	apitest.VendorDo(t, other.Key, "PATCH", "/api/v1/settings", `{"auto_provision":false}`).Wants(t, 200, "") // whatever it once claimed

	// There, a log-in need not say which vendor.
	v.NewUser("ann", core.RoleOwner)
	login := func(more string) *apitest.Reply {
		return at("", "POST", "/api/v1/login", fmt.Sprintf(`{%s"email":"ann@acme.example","password":%q}`, more, apitest.TestPassword), apitest.Header{"Authorization", ""})
	}
	session := login("").Wants(t, 200, "").Text("token")
	login(fmt.Sprintf(`"vendor_id":%q,`, id)).Wants(t, 200, "")
	require.Equal(t, []string{"/vendor_id"}, apitest.ErrorPointers(login(fmt.Sprintf(`"vendor_id":%q,`, otherID)).Wants(t, 422, "invalid_field")))
	at(session, "GET", "/api/v1/me", "").Wants(t, 200, "")
	at("", "POST", "/api/v1/logout", "", apitest.Header{"Authorization", ""}, apitest.Header{"Cookie", apitest.SessionCookie + "=" + session}, apitest.Header{"Origin", "http://" + apitest.VendorsHost}).Wants(t, 401, "unauthenticated")
	at("", "POST", "/api/v1/logout", "", apitest.Header{"Authorization", ""}, apitest.Header{"Cookie", apitest.SessionCookie + "=" + session}, apitest.Header{"Origin", "http://" + host}).Wants(t, 204, "")

	taken := apitest.VendorDo(t, other.Key, "PATCH", "/api/v1/settings", `{"white_label":{"host":""}}`).Wants(t, 200, "")
	require.Nil(t, taken.Body["white_label"])
	apitest.VendorDo(t, other.Key, "PATCH", "/api/v1/settings", fmt.Sprintf(`{"white_label":{"host":%q}}`, host)).Wants(t, 409, "already_exists")
	apitest.VendorDo(t, v.Key, "PATCH", "/api/v1/settings", `{"white_label":{"host":""}}`).Wants(t, 200, "")
	at(v.Key, "GET", "/api/v1/me", "").Wants(t, 404, "tenant_not_found")
}

// TestProducts: a catalog is its vendor's alone.
func TestProducts(t *testing.T) {
	v, _ := apitest.NewVendor(t)
	other, _ := apitest.NewVendor(t)
	const path = "/api/v1/products"
	made := apitest.VendorDo(t, v.Key, "POST", path, `{"product_id":"davinci-configurator-se","name":"DaVinci Configurator SE","version":">=8.0.0","min_lib_version":"1.2.0"}`).Wants(t, 201, "")
	require.Equal(t, ">=8.0.0", made.Text("version"))
	again := apitest.VendorDo(t, v.Key, "POST", path, `{"product_id":"davinci-configurator-se","name":"DaVinci Configurator SE","version":">=8.0.0","min_lib_version":"1.2.0"}`).Wants(t, 201, "")
	require.Equal(t, string(made.Raw), string(again.Raw))
	apitest.VendorDo(t, v.Key, "POST", path, `{"product_id":"davinci-configurator-se","name":"Other"}`).Wants(t, 409, "already_exists")
	apitest.VendorDo(t, v.Key, "POST", path, `{"product_id":"davinci-ide","name":"DaVinci IDE"}`).Wants(t, 201, "")
	at := path + "/davinci-configurator-se"
	changed := apitest.VendorDo(t, v.Key, "PATCH", at, `{"archived":true,"min_lib_version":""}`).Wants(t, 200, "")
	require.Equal(t, true, changed.Body["archived"])
	require.Equal(t, "DaVinci Configurator SE", changed.Text("name"))
	require.Equal(t, string(changed.Raw), string(apitest.VendorDo(t, v.Key, "GET", at+"?consistency=linearizable", "").Wants(t, 200, "").Raw))
	page := apitest.VendorDo(t, v.Key, "GET", path+"?limit=1&consistency=linearizable", "").Wants(t, 200, "")
	require.Len(t, page.Body["items"], 1)
	page = apitest.VendorDo(t, v.Key, "GET", path+"?consistency=linearizable&cursor="+page.Text("next_cursor"), "").Wants(t, 200, "")
	require.Len(t, page.Body["items"], 1)
	require.Nil(t, page.Body["next_cursor"])
	require.Empty(t, apitest.VendorDo(t, other.Key, "GET", path+"?consistency=linearizable", "").Wants(t, 200, "").Body["items"])
	for _, path := range []string{at, path + "/none"} {
		apitest.VendorDo(t, other.Key, "GET", path, "").Wants(t, 404, "product_not_found")
		apitest.VendorDo(t, other.Key, "PATCH", path, `{"name":"N"}`).Wants(t, 404, "product_not_found")
	}
	for body, pointer := range map[string]string{
		`{"name":"N"}`:                                                 "/product_id",
		`{"product_id":"x"}`:                                           "/name",
		`{"product_id":"-x","name":"N"}`:                               "/product_id",
		`{"product_id":"x","name":""}`:                                 "/name",
		`{"product_id":"x","name":"a\u0007"}`:                          "/name",
		`{"product_id":"x","name":"N","version":"eight"}`:              "/version",
		`{"product_id":"x","name":"N","min_lib_version":">=1"}`:        "/min_lib_version",
		`{"product_id":"` + strings.Repeat("x", 101) + `","name":"N"}`: "/product_id",
	} {
		require.Equal(t, []string{pointer}, apitest.ErrorPointers(apitest.VendorDo(t, v.Key, "POST", path, body).Wants(t, 422, "invalid_field")), body)
	}
}

// TestOperatorsVendors: an operator shows, renames and suspends a vendor.
func TestOperatorsVendors(t *testing.T) {
	v, id := apitest.NewVendor(t)
	at := "/v1/vendors/" + string(id)
	shown := apitest.AdminDo(t, "GET", at, "").Wants(t, 200, "")
	require.Equal(t, "active", shown.Text("status"))
	require.Equal(t, "Renamed GmbH", apitest.AdminDo(t, "PATCH", at, `{"name":"Renamed GmbH"}`).Wants(t, 200, "").Text("name"))
	session := v.NewSession(v.NewUser("ann", core.RoleOwner))
	require.Equal(t, "suspended", apitest.AdminDo(t, "PATCH", at, `{"status":"suspended"}`).Wants(t, 200, "").Text("status"))
	for _, token := range []string{v.Key, session} {
		require.Eventually(t, func() bool { return apitest.VendorDo(t, token, "GET", "/api/v1/me", "").StatusCode == 401 }, 5*time.Second, 10*time.Millisecond)
	}
	require.Equal(t, "active", apitest.AdminDo(t, "PATCH", at, `{"status":"active"}`).Wants(t, 200, "").Text("status"))
	apitest.VendorDo(t, v.Key, "GET", "/api/v1/me", "").Wants(t, 200, "")
	for _, body := range []string{`{"status":"deleting"}`, `{"status":""}`, `{"name":""}`} {
		apitest.AdminDo(t, "PATCH", at, body).Wants(t, 422, "invalid_field")
	}
	apitest.AdminDo(t, "GET", "/v1/vendors/none", "").Wants(t, 404, "not_found")
	apitest.AdminDo(t, "PATCH", "/v1/vendors/none", `{"name":"N"}`).Wants(t, 404, "not_found")
}

// TestRefusedSettingsChangeNothing: a change that the directory refuses leaves
// the vendor's account as it was, and nothing in its audit log.
func TestRefusedSettingsChangeNothing(t *testing.T) {
	one, id := apitest.NewVendor(t)
	host := one.VerifyHost(id)

	v, _ := apitest.NewVendor(t)
	apitest.VendorDo(t, v.Key, "PATCH", "/api/v1/settings", `{"invoice_webhook":{"url":"https://erp.example.com/in","bearer_token":"sesame"}}`).Wants(t, 200, "")
	updates := func() int {
		return strings.Count(string(apitest.VendorDo(t, v.Key, "GET", "/api/v1/audit?consistency=linearizable", "").Wants(t, 200, "").Raw), "settings.update")
	}
	before := updates()
	require.Positive(t, before)
	apitest.VendorDo(t, v.Key, "PATCH", "/api/v1/settings", fmt.Sprintf(`{"white_label":{"host":%q},"invoice_webhook":{"url":"https://other.example.com/in"}}`, host)).Wants(t, 409, "already_exists")
	now := apitest.VendorDo(t, v.Key, "GET", "/api/v1/settings?consistency=linearizable", "").Wants(t, 200, "")
	require.Equal(t, map[string]any{"url": "https://erp.example.com/in", "bearer_token_set": true}, now.Body["invoice_webhook"])
	require.Equal(t, before, updates())
}

// TestHostIsVerifiedWithTheCluster: no step is done without.
func TestHostIsVerifiedWithTheCluster(t *testing.T) {
	v, id := apitest.NewVendor(t)
	v.VerifyHost(id)
	verify := userRow{always("/api/v1/settings/white-label/verify"), always(""), 200}
	require.Empty(t, failSteps(t, apitest.NewProbe(t), &routeCall{apitest.VendorsHost, "POST", "", always(v.Key), verify}))
}
