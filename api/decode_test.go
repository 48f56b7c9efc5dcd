package api

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

// Programs write numbers and bodies in every way that JSON has; a refusal names the member, and
// what it must be in words.
func TestBodiesAsProgramsWriteThem(t *testing.T) {
	type inner struct {
		Uses *int64 `json:"max_uses"`
	}
	var v struct {
		Total *int64   `json:"total"`
		Name  *string  `json:"name"`
		On    *bool    `json:"on"`
		Caps  []inner  `json:"caps"`
		Tags  []string `json:"tags"`
		inner
	}
	for text, want := range map[string]int64{
		`{"total":10}`: 10, `{"total":10.0}`: 10, `{"total":1.2E+3}`: 1200, "\ufeff{\"total\": 7}": 7, `{"total":-0}`: 0, `{"Total":3}`: 3,
	} {
		v.Total = nil
		require.Nil(t, edge.Strictly([]byte(text), &v), text)
		require.Equal(t, want, *v.Total, text)
	}
	require.Nil(t, edge.Strictly([]byte(`{"total":null,"name":null,"caps":null}`), &v))
	require.Nil(t, v.Total, "null is the same as left out")
	for text, want := range map[string][2]string{
		`{"total":10.5}`: {"/total", "must be a whole number"},
		`{"total":"10"}`: {"/total", "must be a whole number"},
		`{"total":1e99}`: {"/total", "must be a whole number"},
		`{"name":7}`:     {"/name", "must be a string"},
		`{"on":"yes"}`:   {"/on", "must be true or false"},
		`{"tags":"a"}`:   {"/tags", "must be a list"},
		`{"tags":[1]}`:   {"/tags/0", "must be a string"},
		`{"caps":[{"max_uses":1},{"max_uses":""}]}`: {"/caps/1/max_uses", "must be a whole number"},
		`{"max_uses":true}`:                         {"/max_uses", "must be a whole number"},
		`[]`:                                        {"", "must be an object"},
	} {
		p := edge.Strictly([]byte(text), &v)
		require.NotNil(t, p, text)
		require.Equal(t, core.InvalidField, p.Code, text)
		require.Equal(t, want, [2]string{p.Invalid[0].Pointer, p.Invalid[0].Detail}, text)
	}
	apitest.NewPool(t, 1, 0).Post(apitest.PathCheckout, "\ufeff"+`{"product_id":"cad","user":"u","count":1.0}`).Wants(t, 201, "")
	for text, want := range map[string]string{
		`{"more":1}`: `unknown member "more"`, `{"total":1,"total":2}`: `duplicate member "total"`, `{`: "expected a member name at byte 1",
	} {
		p := edge.Strictly([]byte(text), &v)
		require.Equal(t, core.MalformedRequest, p.Code, text)
		require.Equal(t, want, p.Message().Error())
	}
}

func TestNullIsLeftOutOfOtherBodies(t *testing.T) {
	vendor, tenant, _ := apitest.Licensed(t)
	vendor.NewLicense(apitest.Generation(tenant.Tenant, "canoe", "/customer/contact_email", "null", "/product/name", "null", "/product/version", "null",
		"/contract/auto_renew", "null", "/contract/billing_cycle", "null", "/auto_provision", "null")).Wants(t, 201, "")
	session := tenant.Admin()
	post := func(path, body string) *apitest.Reply { return tenant.As(session, "POST", path, body) }
	made := post("/api/v1/keys/generate", `{"app_name":"a","app_type":null,"scopes":null,"expires_in_days":null,"metadata":null,"allowed_hostnames":null,`+
		`"allowed_ip_ranges":null,"require_mtls":null,"client_cert_cn":null,"client_cert_san":null,"checkouts_per_minute":null,"requests_per_hour":null}`).Wants(t, 201, "")
	post("/api/v1/keys/"+made.Text("key_id")+"/rotate", `{"overlap_seconds":null}`).Wants(t, 200, "")
	post("/api/v1/keys/"+made.Text("key_id")+"/restrictions", `{"requests_per_hour":null}`).Wants(t, 200, "")
	post("/api/v1/keys/"+made.Text("key_id")+"/revoke", `{"release_leases":null}`).Wants(t, 200, "")
	user := post("/api/v1/users", `{"email":"none@acme.example","name":"N","role":"viewer"}`).Wants(t, 201, "").Text("id")
	change := func(path, body string) *apitest.Reply { return tenant.As(session, "PATCH", path, body) }
	require.Equal(t, "N", change("/api/v1/users/"+user, `{"name":null,"role":null,"status":null,"totp":null,"sso":null}`).Wants(t, 200, "").Text("name"))
	change("/api/v1/settings", `{"overage":{"deny":null,"caps":null}}`).Wants(t, 200, "")
	change("/api/v1/settings", `{"overage":{"caps":[{"license_id":null,"key_id":"`+made.Text("key_id")+`","max_uses":5,"max_cost":null,"currency":null}]}}`).Wants(t, 200, "")
	change("/api/v1/settings", `{"overage":null}`).Wants(t, 200, "")
	hook := post("/api/v1/webhooks", `{"url":"https://acme.example/hook","events":null,"enabled":null}`).Wants(t, 201, "").Text("id")
	change("/api/v1/webhooks/"+hook, `{"url":null,"events":null,"enabled":null}`).Wants(t, 200, "")
}

func TestNullIsLeftOutOfVendorsBodies(t *testing.T) {
	vendor, _, id := apitest.Licensed(t)
	ask := func(method, path, body string) *apitest.Reply {
		return apitest.VendorDo(t, vendor.Key, method, path, body)
	}
	before := ask("GET", "/api/v1/licenses/"+id, "").Wants(t, 200, "")
	for _, body := range []string{
		`{"product":null,"entitlement":null,"contract":null}`,
		`{"product":{"version":null},"entitlement":{"pricing":null},"contract":{"start_date":null,"auto_renew":null,"billing_cycle":null}}`,
		`{"entitlement":{"total_licenses":null,"commit_qty":null,"max_overage":null,"pricing":{"commit_fee_monthly":null,"overage_per_use":null,"currency":null}}}`,
	} {
		after := ask("PATCH", "/api/v1/licenses/"+id, body).Wants(t, 200, "")
		for _, part := range []string{"product", "entitlement", "contract"} {
			require.Equal(t, before.Body[part], after.Body[part], body)
		}
	}
	ask("PATCH", "/api/v1/settings", `{"display_name":null,"auto_provision":null,"branding":null,"invoice_webhook":null,"white_label":null}`).Wants(t, 200, "")
	ask("PATCH", "/api/v1/settings", `{"branding":{"name":null,"color":null,"logo_url":null},"invoice_webhook":{"url":null,"bearer_token":null},"white_label":{"host":null}}`).Wants(t, 200, "")
	ask("POST", "/api/v1/products", `{"product_id":"cad","name":"CAD","version":null,"min_lib_version":null,"archived":null}`).Wants(t, 201, "")
	ask("PATCH", "/api/v1/products/cad", `{"name":null,"version":null,"min_lib_version":null,"archived":null}`).Wants(t, 200, "")
	ask("POST", "/api/v1/licenses/provision", `{"license_id":"`+id+`","customer":{"crm_account_id":"`+before.Body["customer"].(map[string]any)["crm_account_id"].(string)+`"},"notification":null}`).Wants(t, 200, "")
}

func TestNullIsLeftOutOfOperatorsBodies(t *testing.T) {
	name := apitest.FreshID()
	apitest.AdminDo(t, "POST", "/v1/vendors", `{"id":"`+name+`","with_key":null,"name":null,"license_prefix":null,"region":null}`).Wants(t, 201, "")
	apitest.AdminDo(t, "PATCH", "/v1/vendors/"+name, `{"name":null,"status":null}`).Wants(t, 200, "")
	apitest.AdminDo(t, "POST", "/v1/tenants", `{"id":"`+name+`","company":null,"region":null,"plan":null,"owner_email":null,"licenses":null}`).Wants(t, 201, "")
	apitest.AdminDo(t, "POST", "/v1/tenants", `{"id":"`+name+`-2","licenses":{"product":"cad","commit":null,"max_overage":null,"count":null}}`).Wants(t, 201, "")
	apitest.AdminDo(t, "PATCH", "/v1/tenants/"+name, `{"plan":null,"status":null}`).Wants(t, 200, "")
	apitest.AdminDo(t, "POST", "/v1/tenants/"+name+"/deletion", `{"grace_seconds":null}`).Wants(t, 202, "")
}
