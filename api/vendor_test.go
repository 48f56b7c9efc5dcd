package api

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/accounts"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// TestVendorUserStory: a vendor's owner logs in with the vendor's id, invites
// somebody, who sets a password by the mailed link and logs in.
func TestVendorUserStory(t *testing.T) {
	v, id := apitest.NewVendor(t)
	_, otherID := apitest.NewVendor(t)
	v.NewUser("ann", core.RoleOwner)
	login := func(vendor, email, password string) *apitest.Reply {
		return apitest.VendorDo(t, "", "POST", "/api/v1/login", fmt.Sprintf(`{"vendor_id":%q,"email":%q,"password":%q}`, vendor, email, password))
	}
	in := login(string(id), "Ann@acme.example", apitest.TestPassword).Wants(t, 200, "")
	session := in.Text("token")
	require.Contains(t, session, "clvs_"+string(id)+"_")
	require.Contains(t, in.Header.Get("Set-Cookie"), apitest.SessionCookie+"="+session)
	me := apitest.VendorDo(t, session, "GET", "/api/v1/me", "").Wants(t, 200, "")
	require.Equal(t, string(id), me.Text("vendor_id"))
	require.Equal(t, in.Body["user"], me.Body["user"])

	invited := apitest.VendorDo(t, session, "POST", "/api/v1/users", `{"email":"bob@acme.example","name":"Bob","role":"viewer"}`).Wants(t, 201, "")
	v.AgeInvitation(invited.Text("id"))
	apitest.VendorDo(t, session, "POST", "/api/v1/users", `{"email":"bob@acme.example","name":"Bob","role":"viewer"}`).Wants(t, 200, "")
	mail := mailed(t, v.Tenant, "mail.invite", "bob@acme.example")
	require.Equal(t, string(id), mail["vendor_id"])
	require.Empty(t, mail["tenant_id"])
	require.Equal(t, "https://vendors.localhost", mail["tenant_url"])
	set := func(vendor string, status int, code string) {
		t.Helper()
		apitest.VendorDo(t, "", "POST", "/api/v1/password", fmt.Sprintf(`{"vendor_id":%q,"token":%q,"password":"another good one"}`, vendor, mail["token"])).Wants(t, status, code)
	}
	set(string(otherID), 422, "invalid_field")
	set("no-such-vendor", 422, "invalid_field")
	set(string(id), 200, "")
	bob := login(string(id), "bob@acme.example", "another good one").Wants(t, 200, "").Text("token")
	apitest.VendorDo(t, bob, "GET", "/api/v1/users", "").Wants(t, 403, "forbidden_role")
	apitest.VendorDo(t, bob, "POST", "/api/v1/logout", "").Wants(t, 204, "")
	apitest.VendorDo(t, bob, "GET", "/api/v1/me", "").Wants(t, 401, "unauthenticated")

	// The reply is the same whether the vendor, the user or the password is wrong.
	wrong := login(string(id), "ann@acme.example", "not the one it is").Wants(t, 401, "unauthenticated")
	for _, r := range []*apitest.Reply{
		login("no-such-vendor", "ann@acme.example", apitest.TestPassword), login(string(otherID), "ann@acme.example", apitest.TestPassword),
		login(string(id), "nobody@acme.example", apitest.TestPassword),
	} {
		require.Equal(t, wrong.Text("detail"), r.Wants(t, 401, "unauthenticated").Text("detail"))
	}
	for _, vendor := range []string{string(id), "no-such-vendor"} {
		apitest.VendorDo(t, "", "POST", "/api/v1/password/reset", fmt.Sprintf(`{"vendor_id":%q,"email":"ann@acme.example"}`, vendor)).Wants(t, 202, "")
	}
	require.NotEmpty(t, mailed(t, v.Tenant, "mail.reset", "ann@acme.example")["token"])
}

// TestVendorIDOfABody: vendor_id is required on the vendors' host and not allowed on a
// tenant's.
func TestVendorIDOfABody(t *testing.T) {
	v, _ := apitest.NewVendor(t)
	tenant := apitest.NewPool(t, 1, 0)
	token := secrets.NewOneTimeToken()
	for path, members := range map[string]string{
		"/api/v1/login":          `"email":"ann@acme.example","password":"correct horse battery"`,
		"/api/v1/password":       fmt.Sprintf(`"token":%q,"password":"correct horse battery"`, token),
		"/api/v1/password/reset": `"email":"ann@acme.example"`,
	} {
		for _, r := range []*apitest.Reply{
			apitest.VendorDo(t, "", "POST", path, "{"+members+"}"),
			apitest.VendorDo(t, "", "POST", path, `{"vendor_id":"@x",`+members+"}"),
			apitest.VendorDo(t, "", "POST", path, `{"vendor_id":"",`+members+"}"),
			tenant.As("", "POST", path, fmt.Sprintf(`{"vendor_id":%q,%s}`, v.Tenant[1:], members)),
		} {
			r.Wants(t, 422, "invalid_field")
			require.Equal(t, "/vendor_id", r.Body["errors"].([]any)[0].(map[string]any)["pointer"])
		}
		apitest.VendorDo(t, "", "POST", path, "{"+members+"}", apitest.Header{"Origin", "http://evil.example"}).Wants(t, 401, "unauthenticated")
	}
}

// TestVendorKeys: a vendor's key makes, rotates with an overlap, restricts and
// revokes keys of its own vendor.
func TestVendorKeys(t *testing.T) {
	v, id := apitest.NewVendor(t)
	other, _ := apitest.NewVendor(t)
	ask := func(key, method, path, body string, headers ...apitest.Header) *apitest.Reply {
		return apitest.VendorDo(t, key, method, path, body, headers...)
	}
	works := func(key string, status int, code string) {
		t.Helper()
		ask(key, "GET", "/api/v1/me", "").Wants(t, status, code)
	}
	made := ask(v.Key, "POST", "/api/v1/keys", `{"app_name":"Salesforce","app_type":"cloud_service","expires_in_days":90}`, apitest.Header{wire.HeaderIdempotency, "once"}).Wants(t, 201, "")
	crm, crmID := made.Text("api_key"), made.Text("key_id")
	require.Equal(t, string(id), made.Text("vendor_id"))
	require.Equal(t, "no-store", made.Header.Get("Cache-Control"))
	vendor, err := secrets.ParseVendorKey(crm)
	require.NoError(t, err)
	require.Equal(t, id, vendor)
	ask(v.Key, "POST", "/api/v1/keys", `{"app_name":"Salesforce"}`, apitest.Header{wire.HeaderIdempotency, "once"}).Wants(t, 409, "already_exists")
	works(crm, 200, "")
	require.Equal(t, made.Text("expires_at"), ask(crm, "GET", "/api/v1/me", "").Text("expires_at"))

	// It rotates itself: both texts work, then the new one alone.
	rotated := ask(crm, "POST", "/api/v1/keys/rotate", "").Wants(t, 200, "")
	require.Equal(t, crmID, rotated.Text("key_id"))
	works(crm, 200, "")
	works(rotated.Text("api_key"), 200, "")
	require.Contains(t, ask(crm, "GET", "/api/v1/users", "").Wants(t, 401, "unauthenticated").Text("detail"), "an API key was sent")
	ask(crm, "PATCH", "/api/v1/settings", `{"auto_provision":false}`).Wants(t, 200, "")
	last := ask(rotated.Text("api_key"), "POST", "/api/v1/keys/"+crmID+"/rotate", `{"overlap_seconds":0}`).Wants(t, 200, "")
	works(crm, 401, "key_expired")
	works(rotated.Text("api_key"), 401, "key_expired")
	refused := ask(crm, "PATCH", "/api/v1/settings", `{"auto_provision":true}`).Wants(t, 401, "key_expired")
	require.Contains(t, refused.Text("detail"), "was rotated at 20")
	works(last.Text("api_key"), 200, "")

	ask(v.Key, "POST", "/api/v1/keys/"+crmID+"/restrictions", `{"allowed_ip_ranges":["10.0.0.0/8"]}`).Wants(t, 200, "")
	works(last.Text("api_key"), 403, "ip_not_allowed")
	ask(v.Key, "POST", "/api/v1/keys/"+crmID+"/restrictions", `{"allowed_ip_ranges":[]}`).Wants(t, 200, "")
	works(last.Text("api_key"), 200, "")
	ask(other.Key, "POST", "/api/v1/keys/"+crmID+"/revoke", "").Wants(t, 404, "not_found")
	ask(other.Key, "POST", "/api/v1/keys/rotate", fmt.Sprintf(`{"key_id":%q}`, crmID)).Wants(t, 404, "not_found")
	list := ask(v.Key, "GET", "/api/v1/keys?consistency=linearizable", "").Wants(t, 200, "")
	require.Len(t, list.Body["items"], 2)
	require.NotContains(t, string(list.Raw), "clvk_")
	for _, item := range list.Body["items"].([]any) {
		require.NotNil(t, item.(map[string]any)["last_used_at"], "both have changed something")
	}
	ask(v.Key, "POST", "/api/v1/keys/"+crmID+"/revoke", "").Wants(t, 200, "")
	works(last.Text("api_key"), 401, "key_revoked")

	session := v.NewSession(v.NewUser("ann", core.RoleAdmin))
	ask(session, "POST", "/api/v1/keys/rotate", "").Wants(t, 422, "invalid_field")
	byUser := ask(session, "POST", "/api/v1/keys/generate", `{"app_name":"SAP"}`).Wants(t, 201, "")
	works(byUser.Text("api_key"), 200, "")
	for _, body := range []string{`{"app_name":"A","scopes":["license:checkout"]}`, `{"app_name":"A","checkouts_per_minute":5}`, `{"app_name":"A","requests_per_hour":5}`, `{}`} {
		require.Len(t, apitest.ErrorPointers(ask(v.Key, "POST", "/api/v1/keys", body).Wants(t, 422, "invalid_field")), 1)
	}
	ask(v.Key, "POST", "/api/v1/keys/"+byUser.Text("key_id")+"/restrictions", `{"requests_per_hour":5}`).Wants(t, 422, "invalid_field")
	ask(v.Key, "POST", "/api/v1/keys/rotate", `{"overlap_seconds":2592001}`).Wants(t, 422, "invalid_field")
	ask(v.Key, "POST", "/api/v1/keys/rotate", `{"overlap_seconds":2592000}`).Wants(t, 200, "")

	audit := ask(v.Key, "GET", "/api/v1/audit?consistency=linearizable&limit=100", "").Wants(t, 200, "")
	for _, action := range []string{"key.generate", "key.rotate", "key.restrict", "key.revoke"} {
		require.Contains(t, string(audit.Raw), action)
	}
	require.Equal(t, true, ask(v.Key, "GET", "/api/v1/audit/verify?consistency=linearizable", "").Wants(t, 200, "").Body["valid"])
}

// TestVendorKeyRevokedMeanwhile: a key that is revoked between authentication and the
// application of its command changes nothing.
func TestVendorKeyRevokedMeanwhile(t *testing.T) {
	v, id := apitest.NewVendor(t)
	key, keyID := v.NewKey(0, time.Time{})
	v.Revoke(keyID)
	by := license.By{Session: secrets.HashAPIKey(apitest.Live.Shard.Secrets().KeyHMAC, key)}
	_, err := platform.ChangeVendor(t.Context(), apitest.Live.Shard, id, platform.VendorChange{Account: license.VendorSettings{By: by}})
	require.ErrorContains(t, err, "key_revoked")
	_, _, err = accounts.GenerateKey(t.Context(), apitest.Live.Shard, v.Tenant, by, secrets.NewAPIKey(v.Tenant), license.Key{AppName: "x"})
	require.True(t, shard.RefusedWith(err, core.KeyRevoked), err)

	scraper, _ := v.NewKey(core.ScopeMetrics, time.Time{}) // the machine does not rely on the API's check
	by.Session = secrets.HashAPIKey(apitest.Live.Shard.Secrets().KeyHMAC, scraper)
	_, _, err = accounts.GenerateKey(t.Context(), apitest.Live.Shard, v.Tenant, by, secrets.NewAPIKey(v.Tenant), license.Key{AppName: "x"})
	require.True(t, shard.RefusedWith(err, core.MissingScope), err)
}

// TestVendorKeyKeepsItsLimits: a restricted key can't create, extend or rotate keys with fewer
// restrictions than its own.
func TestVendorKeyKeepsItsLimits(t *testing.T) {
	v, _ := apitest.NewVendor(t)
	made := apitest.VendorDo(t, v.Key, "POST", "/api/v1/keys", `{"app_name":"ci","expires_in_days":1,"allowed_ip_ranges":["127.0.0.0/8"]}`).Wants(t, 201, "")
	key, id := made.Text("api_key"), made.Text("key_id")
	mine := apitest.VendorDo(t, key, "POST", "/api/v1/keys", `{"app_name":"mine"}`).Wants(t, 201, "")
	require.Equal(t, made.Text("expires_at"), mine.Text("expires_at"))
	for body, pointer := range map[string]string{
		`{"app_name":"x","expires_in_days":2}`:                 "/expires_in_days",
		`{"app_name":"x","allowed_ip_ranges":["0.0.0.0/0"]}`:   "/allowed_ip_ranges",
		`{"app_name":"x","allowed_ip_ranges":["10.0.0.0/24"]}`: "/allowed_ip_ranges",
	} {
		require.Equal(t, []string{pointer}, apitest.ErrorPointers(apitest.VendorDo(t, key, "POST", "/api/v1/keys", body).Wants(t, 422, "invalid_field")), body)
	}
	apitest.VendorDo(t, key, "POST", "/api/v1/keys", `{"app_name":"x","allowed_ip_ranges":["127.0.0.1/32"]}`).Wants(t, 201, "")
	apitest.VendorDo(t, key, "POST", "/api/v1/keys/"+id+"/restrictions", `{"allowed_ip_ranges":[]}`).Wants(t, 422, "invalid_field")
	_, free := v.NewKey(0, time.Time{})
	apitest.VendorDo(t, key, "POST", "/api/v1/keys/"+string(free)+"/rotate", "").Wants(t, 403, "missing_scope")
	apitest.VendorDo(t, key, "POST", "/api/v1/keys/rotate", "").Wants(t, 200, "")
	apitest.VendorDo(t, v.Key, "POST", "/api/v1/keys/"+id+"/restrictions", `{"allowed_ip_ranges":[]}`).Wants(t, 200, "")
}

// TestVendorsAuditLog: the log contains the vendor's id, not its account name.
func TestVendorsAuditLog(t *testing.T) {
	v, id := apitest.NewVendor(t)
	const path = "/api/v1/audit?consistency=linearizable"
	log := apitest.VendorDo(t, v.Key, "GET", path, "").Wants(t, 200, "")
	record := log.Body["items"].([]any)[0].(map[string]any)
	require.Equal(t, string(id), record["vendor_id"])
	require.NotContains(t, record, "tenant_id")
	csv := apitest.VendorDo(t, v.Key, "GET", path, "", apitest.Header{"Accept", "text/csv"})
	require.Equal(t, 200, csv.StatusCode)
	require.Regexp(t, `^timestamp,vendor_id,`, string(csv.Raw))
	require.Equal(t, `attachment; filename="audit-`+string(id)+`.csv"`, csv.Header.Get("Content-Disposition"))
	require.NotContains(t, string(log.Raw)+string(csv.Raw), string(v.Tenant))
}
