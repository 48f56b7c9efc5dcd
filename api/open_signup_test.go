package api

import (
	"context"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

func TestSignUp(t *testing.T) {
	id := apitest.FreshID()
	r := apitest.AskApex(t, "register", apitest.SignUp(id)).Wants(t, 201, "")
	require.Equal(t, apitest.Live.Server.TenantURL(core.TenantID(id)), r.Text("tenant_url"))
	name, token := apitest.RecordOf(t, r)
	require.Equal(t, "_cloudlicenses."+id+".com", name)

	apitest.AskApex(t, "register", apitest.SignUp(id)).Wants(t, 409, "already_exists")
	apitest.AskApex(t, "verify", apitest.Verification(id, token)).Wants(t, 409, "verification_pending")
	require.NoError(t, apitest.Live.DNS.Set(name, "something else"))
	apitest.AskApex(t, "verify", apitest.Verification(id, token)).Wants(t, 409, "verification_pending")
	require.NoError(t, apitest.Live.DNS.Set(name, "something else", "cloudlicenses-verify="+token))
	apitest.AskApex(t, "verify", apitest.Verification(id, token[1:]+"-")).Wants(t, 403, "verification_failed")
	apitest.AskApex(t, "verify", apitest.Verification("nobody-at-all", token)).Wants(t, 404, "tenant_not_found")

	verified := apitest.AskApex(t, "verify", apitest.Verification(id, token)).Wants(t, 200, "")
	require.Equal(t, "verified", verified.Text("status"))
	require.Equal(t, r.Text("tenant_url")+"/login", verified.Text("admin_login"))
	require.Equal(t, string(verified.Raw), string(apitest.AskApex(t, "verify", apitest.Verification(id, token)).Wants(t, 200, "").Raw), "the same again")
	require.NoError(t, apitest.Live.DNS.Set(name))
	apitest.AskApex(t, "verify", apitest.Verification(id, token)).Wants(t, 200, "")
	apitest.AskApex(t, "verify", apitest.Verification(id, "-"+token[1:])).Wants(t, 403, "verification_failed")

	shown := apitest.AdminDo(t, "GET", "/v1/tenants/"+id, "").Wants(t, 200, "")
	require.Equal(t, "active", shown.Text("status"))
	require.Equal(t, verified.Text("crm_id"), shown.Text("customer_id"))
	apitest.Members(t, shown.Body, `{"company":"Mercedes-Benz AG","domain":"`+id+`.com","plan":"enterprise","created_at":"`+verified.Text("created_at")+`"}`)
	apitest.Send(t, apitest.Live.Edge, id+".localhost", "GET", "/api/v1/licenses", "", apitest.Header{"Authorization", "Bearer " + secrets.NewAPIKey(core.TenantID(id))}).
		Wants(t, 401, "unauthenticated") // the tenant is there, and has no key
	users, _, err := shard.Read(t.Context(), apitest.Live.Shard, core.TenantID(id), license.QueryUsers, &license.ListUsers{Limit: 10}, shard.ReadOptions{Linearizable: true})
	require.NoError(t, err)
	require.Len(t, users.Items, 1)
	require.Equal(t, core.RoleOwner, users.Items[0].Role)
	require.Equal(t, "admin@"+id+".com", users.Items[0].Email)
	_, err = platform.CreateTenant(context.Background(), apitest.Live.Shard, platform.CreateTenantRequest{ID: core.TenantID(id)})
	require.ErrorContains(t, err, "already_exists")
}

// TestDomainBelongsToWhoProvesIt: a stranger's sign-up with a company's domain doesn't keep the
// company from signing up.
func TestDomainBelongsToWhoProvesIt(t *testing.T) {
	stranger, company := apitest.FreshID(), apitest.FreshID()
	domain := company + ".com"
	_, strangers := apitest.RecordOf(t, apitest.AskApex(t, "register", apitest.SignUp(stranger, "company.domain", domain)).Wants(t, 201, ""))
	name, token := apitest.RecordOf(t, apitest.AskApex(t, "register", apitest.SignUp(company, "company.domain", strings.ToUpper(company)+".COM.")).Wants(t, 201, ""))
	require.NoError(t, apitest.Live.DNS.Set(name, "cloudlicenses-verify="+token))
	apitest.AskApex(t, "verify", apitest.Verification(stranger, strangers)).Wants(t, 409, "verification_pending")
	apitest.AskApex(t, "verify", apitest.Verification(company, token)).Wants(t, 200, "")

	require.NoError(t, apitest.Live.DNS.Set(name, "cloudlicenses-verify="+token, "cloudlicenses-verify="+strangers))
	late := apitest.AskApex(t, "verify", apitest.Verification(stranger, strangers)).Wants(t, 409, "already_exists")
	require.Contains(t, late.Text("detail"), "has proved before")
	taken := apitest.AskApex(t, "register", apitest.SignUp(apitest.FreshID(), "company.domain", domain)).Wants(t, 409, "already_exists")
	require.Equal(t, "/company/domain", taken.Body["errors"].([]any)[0].(map[string]any)["pointer"])
	apitest.AskApex(t, "verify", apitest.Verification(company, token)).Wants(t, 200, "")
}

func TestSignUpSaysWhichFieldIsWrong(t *testing.T) {
	for _, wrong := range [][3]string{
		{"company.name", ""}, {"company.name", strings.Repeat("x", 301)}, {"company.name", "a\u0000b"},
		{"company.domain", ""}, {"company.domain", "co.uk"}, {"company.domain", "com"}, {"company.domain", "192.0.2.1"},
		{"company.domain", "a b.com"}, {"company.domain", "localhost"}, {"company.domain", strings.Repeat("a.", 130) + "com"},
		{"company.country", "de"}, {"company.country", "XX"}, {"company.tax_id", strings.Repeat("1", 51)},
		{"tenant.id", ""}, {"tenant.id", "www"}, {"tenant.id", "vendors"}, {"tenant.id", "rnail"}, {"tenant.id", "adm1n"}, {"tenant.id", "A"},
		{"tenant.region", ""}, {"tenant.plan", "gold"},
		{"admin.email", "nobody"}, {"admin.email", "A <a@b.com>"}, {"admin.email", strings.Repeat("a", 250) + "@b.com"},
		{"admin.email", "jörg@mercedes.com"}, {"admin.email", "a@mün chen.de"}, {"admin.name", ""},
	} {
		r := apitest.AskApex(t, "register", apitest.SignUp(apitest.FreshID(), wrong[0], wrong[1])).Wants(t, 422, "invalid_field")
		require.Len(t, r.Body["errors"], 1, wrong)
		require.Equal(t, "/"+strings.ReplaceAll(wrong[0], ".", "/"), r.Body["errors"].([]any)[0].(map[string]any)["pointer"])
	}
	apitest.AskApex(t, "register", apitest.SignUp(apitest.FreshID(), "company.name", strings.Repeat("ü", core.MaxNameLength), "company.tax_id", strings.Repeat("1", core.MaxTaxIDLength),
		"admin.name", strings.Repeat("ü", core.MaxPersonNameLength))).Wants(t, 201, "") // as long as they may be
	pasted := apitest.AskApex(t, "register", apitest.SignUp(apitest.FreshID(), "company.domain", "https://www.mercedes.com")).Wants(t, 422, "invalid_field")
	require.Contains(t, pasted.Body["errors"].([]any)[0].(map[string]any)["detail"], "without https:// and www.")
	apitest.AskApex(t, "register", `{"company":{"nam":"x"}}`).Wants(t, 400, "malformed_request")
	require.Len(t, apitest.AskApex(t, "register", `{}`).Wants(t, 422, "invalid_field").Body["errors"], 8)
	require.Len(t, apitest.AskApex(t, "verify", `{}`).Wants(t, 422, "invalid_field").Body["errors"], 2)
	apitest.AskApex(t, "register", apitest.SignUp(apitest.FreshID(), "tenant.region", "us-east")).Wants(t, 409, "region_unavailable")

	id := apitest.FreshID()
	apitest.AskApex(t, "register", apitest.SignUp(id+"rn", "company.domain", "bücher-"+id+".de")).Wants(t, 201, "")
	apitest.AskApex(t, "register", apitest.SignUp(id+"m")).Wants(t, 409, "already_exists")
}

func TestVerifyIsLimited(t *testing.T) {
	id := apitest.FreshID()
	name, token := apitest.RecordOf(t, apitest.AskApex(t, "register", apitest.SignUp(id)).Wants(t, 201, ""))
	for range 20 {
		apitest.AskApex(t, "verify", apitest.Verification(id, "wrong")).Wants(t, 403, "verification_failed")
	}
	limited := apitest.AskApex(t, "verify", apitest.Verification(id, "wrong")).Wants(t, 429, "rate_limited")
	require.Equal(t, "3600", limited.Header.Get("Retry-After"))
	require.NoError(t, apitest.Live.DNS.Set(name, "cloudlicenses-verify="+token))

	apitest.AskApex(t, "verify", apitest.Verification(id, token)).Wants(t, 200, "") // whatever strangers tried

	result, _, err := shard.ReadDirectory(t.Context(), apitest.Live.Shard, directory.QueryRegistration, &directory.GetTenant{ID: core.TenantID(id)}, shard.ReadOptions{})
	require.NoError(t, err)
	require.Equal(t, directory.RegistrationDone, result.Registration.Status)
}
