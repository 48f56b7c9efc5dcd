package api

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/body"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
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
		require.Nil(t, strictly([]byte(text), &v), text)
		require.Equal(t, want, *v.Total, text)
	}
	require.Nil(t, strictly([]byte(`{"total":null,"name":null,"caps":null}`), &v))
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
		p := strictly([]byte(text), &v)
		require.NotNil(t, p, text)
		require.Equal(t, core.InvalidField, p.code, text)
		require.Equal(t, want, [2]string{p.invalid[0].Pointer, p.invalid[0].Detail}, text)
	}
	newPool(t, 1, 0).post(pathCheckout, "\ufeff"+`{"product_id":"cad","user":"u","count":1.0}`).wants(t, 201, "")
	for text, want := range map[string]string{
		`{"more":1}`: `unknown member "more"`, `{"total":1,"total":2}`: `duplicate member "total"`, `{`: "expected a member name at byte 1",
	} {
		p := strictly([]byte(text), &v)
		require.Equal(t, core.MalformedRequest, p.code, text)
		require.Equal(t, want, p.detail)
	}
}

func TestNullIsLeftOutOfOtherBodies(t *testing.T) {
	vendor, tenant, _ := licensed(t)
	vendor.newLicense(generation(tenant.tenant, "canoe", "/customer/contact_email", "null", "/product/name", "null", "/product/version", "null",
		"/contract/auto_renew", "null", "/contract/billing_cycle", "null", "/auto_provision", "null")).wants(t, 201, "")
	session := tenant.admin()
	post := func(path, body string) *reply { return tenant.as(session, "POST", path, body) }
	made := post("/api/v1/keys/generate", `{"app_name":"a","app_type":null,"scopes":null,"expires_in_days":null,"metadata":null,"allowed_hostnames":null,`+
		`"allowed_ip_ranges":null,"require_mtls":null,"client_cert_cn":null,"client_cert_san":null,"checkouts_per_minute":null,"requests_per_hour":null}`).wants(t, 201, "")
	post("/api/v1/keys/"+made.text("key_id")+"/rotate", `{"overlap_seconds":null}`).wants(t, 200, "")
	post("/api/v1/keys/"+made.text("key_id")+"/restrictions", `{"requests_per_hour":null}`).wants(t, 200, "")
	post("/api/v1/keys/"+made.text("key_id")+"/revoke", `{"release_leases":null}`).wants(t, 200, "")
	user := post("/api/v1/users", `{"email":"none@acme.example","name":"N","role":"viewer"}`).wants(t, 201, "").text("id")
	change := func(path, body string) *reply { return tenant.as(session, "PATCH", path, body) }
	require.Equal(t, "N", change("/api/v1/users/"+user, `{"name":null,"role":null,"status":null,"totp":null,"sso":null}`).wants(t, 200, "").text("name"))
	change("/api/v1/settings", `{"overage":{"deny":null,"caps":null}}`).wants(t, 200, "")
	change("/api/v1/settings", `{"overage":{"caps":[{"license_id":null,"key_id":"`+made.text("key_id")+`","max_uses":5,"max_cost":null,"currency":null}]}}`).wants(t, 200, "")
	change("/api/v1/settings", `{"overage":null}`).wants(t, 200, "")
	hook := post("/api/v1/webhooks", `{"url":"https://acme.example/hook","events":null,"enabled":null}`).wants(t, 201, "").text("id")
	change("/api/v1/webhooks/"+hook, `{"url":null,"events":null,"enabled":null}`).wants(t, 200, "")
}

func TestNullIsLeftOutOfVendorsBodies(t *testing.T) {
	vendor, _, id := licensed(t)
	ask := func(method, path, body string) *reply { return vendorDo(t, vendor.key, method, path, body) }
	before := ask("GET", "/api/v1/licenses/"+id, "").wants(t, 200, "")
	for _, body := range []string{
		`{"product":null,"entitlement":null,"contract":null}`,
		`{"product":{"version":null},"entitlement":{"pricing":null},"contract":{"start_date":null,"auto_renew":null,"billing_cycle":null}}`,
		`{"entitlement":{"total_licenses":null,"commit_qty":null,"max_overage":null,"pricing":{"commit_fee_monthly":null,"overage_per_use":null,"currency":null}}}`,
	} {
		after := ask("PATCH", "/api/v1/licenses/"+id, body).wants(t, 200, "")
		for _, part := range []string{"product", "entitlement", "contract"} {
			require.Equal(t, before.body[part], after.body[part], body)
		}
	}
	ask("PATCH", "/api/v1/settings", `{"display_name":null,"auto_provision":null,"branding":null,"invoice_webhook":null,"white_label":null}`).wants(t, 200, "")
	ask("PATCH", "/api/v1/settings", `{"branding":{"name":null,"color":null,"logo_url":null},"invoice_webhook":{"url":null,"bearer_token":null},"white_label":{"host":null}}`).wants(t, 200, "")
	ask("POST", "/api/v1/products", `{"product_id":"cad","name":"CAD","version":null,"min_lib_version":null,"archived":null}`).wants(t, 201, "")
	ask("PATCH", "/api/v1/products/cad", `{"name":null,"version":null,"min_lib_version":null,"archived":null}`).wants(t, 200, "")
	ask("POST", "/api/v1/licenses/provision", `{"license_id":"`+id+`","customer":{"crm_account_id":"`+before.body["customer"].(map[string]any)["crm_account_id"].(string)+`"},"notification":null}`).wants(t, 200, "")
}

func TestNullIsLeftOutOfOperatorsBodies(t *testing.T) {
	name := freshID()
	adminDo(t, "POST", "/v1/vendors", `{"id":"`+name+`","with_key":null,"name":null,"license_prefix":null,"region":null}`).wants(t, 201, "")
	adminDo(t, "PATCH", "/v1/vendors/"+name, `{"name":null,"status":null}`).wants(t, 200, "")
	adminDo(t, "POST", "/v1/tenants", `{"id":"`+name+`","company":null,"region":null,"plan":null,"owner_email":null,"licenses":null}`).wants(t, 201, "")
	adminDo(t, "POST", "/v1/tenants", `{"id":"`+name+`-2","licenses":{"product":"cad","commit":null,"max_overage":null,"count":null}}`).wants(t, 201, "")
	adminDo(t, "PATCH", "/v1/tenants/"+name, `{"plan":null,"status":null}`).wants(t, 200, "")
	adminDo(t, "POST", "/v1/tenants/"+name+"/deletion", `{"grace_seconds":null}`).wants(t, 202, "")
}

// decodedAs returns a body as a handler has it.
func decodedAs[T any](t *testing.T, text string) *T {
	t.Helper()
	in := new(T)
	require.Nil(t, strictly([]byte(text), in), text)
	return in
}

// faultsAt returns the members that errors are about, in order, without the leading slash.
func faultsAt(errs []body.FieldError) string {
	var all []string
	for _, e := range errs {
		all = append(all, strings.TrimPrefix(e.Pointer, "/")+e.Parameter+e.Header)
	}
	return strings.Join(all, " ")
}

// faultsOf is faultsAt for a problem, or for none.
func faultsOf(t *testing.T, err error) string {
	t.Helper()
	if err == nil {
		return ""
	}
	var p *problem
	require.ErrorAs(t, err, &p)
	return faultsAt(p.invalid)
}

// expanded writes out what is repeated in a text, as in sessions: {x*3} is xxx.
func expanded(t *testing.T, text string) string { return (&session{t: t}).fill(text) }

func TestMembersOfAnotherType(t *testing.T) {
	var in struct {
		Text   **string        `json:"text"`
		Flag   bool            `json:"flag"`
		Number int             `json:"number"`
		List   []int64         `json:"list"`
		Object struct{ A int } `json:"object"`
	}
	for text, want := range map[string]body.FieldError{
		`{"text":1}`: {Pointer: "/text", Detail: "must be a string"}, `{"flag":"true"}`: {Pointer: "/flag", Detail: "must be true or false"},
		`{"number":1.5}`: {Pointer: "/number", Detail: "must be a whole number"}, `{"list":[1,"2"]}`: {Pointer: "/list/1", Detail: "must be a whole number"},
		`{"list":1}`: {Pointer: "/list", Detail: "must be a list"}, `{"object":[]}`: {Pointer: "/object", Detail: "must be an object"},
	} {
		require.Equal(t, []body.FieldError{want}, strictly([]byte(text), &in).invalid)
	}
	require.Nil(t, strictly([]byte(`{"number":2e1,"text":" u\u0308 "}`), &in))
	require.Equal(t, []any{20, "ü"}, []any{in.Number, **in.Text})
	require.Equal(t, &problem{code: core.MalformedRequest, detail: `unknown member "b"`}, strictly([]byte(`{"object":{"b":1}}`), &in))
	require.Equal(t, &problem{code: core.MalformedRequest, detail: "unexpected data after the value at byte 2"}, strictly([]byte(`{}{}`), &in))
}
