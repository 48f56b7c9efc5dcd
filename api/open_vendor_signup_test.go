package api

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

// TestVendorSignUp: a vendor registers, proves its domain, and its administrator
// sets a password by the mailed link and logs in.
func TestVendorSignUp(t *testing.T) {
	id := apitest.FreshID()
	ask := func(path, body string) *apitest.Reply {
		return apitest.VendorDo(t, "", "POST", "/api/v1/vendors/"+path, body)
	}
	r := ask("register", apitest.VendorSignUp(id)).Wants(t, 201, "")
	require.Equal(t, liveAPI().VendorsURL(), r.Text("vendor_url"))
	require.Equal(t, id, r.Text("license_prefix"))
	name, token := apitest.RecordOf(t, r)
	require.Equal(t, "_cloudlicenses."+id+".com", name)

	ask("register", apitest.VendorSignUp(id)).Wants(t, 409, "already_exists")
	pointer := func(r *apitest.Reply) any { return r.Body["errors"].([]any)[0].(map[string]any)["pointer"] }
	other := apitest.FreshID()
	taken := apitest.Send(t, apitest.Live.Edge, "localhost", "POST", "/api/v1/vendors/register",
		apitest.VendorSignUp(other, fmt.Sprintf(`"id":%q`, other), `"region":"eu-central"`, fmt.Sprintf(`"license_prefix":%q`, id)))
	require.Equal(t, "/vendor/license_prefix", pointer(taken.Wants(t, 409, "already_exists")))
	apitest.AskApex(t, "register", apitest.SignUp(id)).Wants(t, 201, "") // the same company as a tenant

	ask("verify", apitest.VendorVerification(id, token)).Wants(t, 409, "verification_pending")
	require.NoError(t, apitest.Live.DNS.Set(name, "cloudlicenses-verify="+token))
	ask("verify", apitest.VendorVerification(id, "x"+token[1:]+"-")).Wants(t, 403, "verification_failed")
	ask("verify", apitest.VendorVerification("nobody-at-all", token)).Wants(t, 404, "not_found")
	apitest.AskApex(t, "verify", apitest.Verification(id, token)).Wants(t, 403, "verification_failed")          // the tenant's token is another
	verified := ask("verify", apitest.VendorVerification(id, " cloudlicenses-verify="+token)).Wants(t, 200, "") // the record's whole value
	require.Equal(t, "verified", verified.Text("status"))
	require.Equal(t, string(verified.Raw), string(ask("verify", apitest.VendorVerification(id, token)).Wants(t, 200, "").Raw), "the same again")
	taken = ask("register", strings.Replace(apitest.VendorSignUp(other), other+".com", id+".com", 1)).Wants(t, 409, "already_exists")
	require.Equal(t, "/company/domain", pointer(taken))

	mail := mailed(t, core.VendorID(id).Account(), "mail.welcome", "admin@"+id+".com")
	require.Equal(t, id, mail["vendor_id"])
	apitest.VendorDo(t, "", "POST", "/api/v1/password", fmt.Sprintf(`{"vendor_id":%q,"token":%q,"password":%q}`, id, mail["token"], apitest.TestPassword)).Wants(t, 200, "")
	in := apitest.VendorDo(t, "", "POST", "/api/v1/login", fmt.Sprintf(`{"vendor_id":%q,"email":%q,"password":%q}`, id, "admin@"+id+".com", apitest.TestPassword)).Wants(t, 200, "")
	require.Equal(t, "owner", in.Body["user"].(map[string]any)["role"])

	_, _, err := platform.CreateVendor(t.Context(), apitest.Live.Shard, platform.CreateVendorRequest{ID: core.VendorID(id), Name: "another", LicensePrefix: "another"})
	require.ErrorContains(t, err, "already_exists")
}

func TestVendorSignUpSaysWhichFieldIsWrong(t *testing.T) {
	ask := func(body string) *apitest.Reply {
		return apitest.VendorDo(t, "", "POST", "/api/v1/vendors/register", body)
	}
	for _, wrong := range [][2]string{
		{`"id":"operator"`, "id"}, {`"id":"0perator"`, "id"}, {`"id":"Vector"`, "id"}, {`"id":"@x"`, "id"}, {`"id":""`, "id"},
		{`"id":"vector_de"`, "id"}, {`"license_prefix":"a-b"`, "license_prefix"}, {`"license_prefix":"A"`, "license_prefix"},
		{`"license_prefix":"` + strings.Repeat("a", 31) + `"`, "license_prefix"}, {`"region":""`, "region"},
	} {
		id := apitest.FreshID()
		members := map[string]string{"id": fmt.Sprintf(`"id":%q`, id), "region": `"region":"eu-central"`}
		members[wrong[1]] = wrong[0]
		var all []string
		for _, name := range []string{"id", "region", "license_prefix"} {
			if members[name] != "" {
				all = append(all, members[name])
			}
		}
		r := ask(apitest.VendorSignUp(id, all...)).Wants(t, 422, "invalid_field")
		require.Equal(t, "/vendor/"+wrong[1], r.Body["errors"].([]any)[0].(map[string]any)["pointer"], wrong)
	}
	ask(`{"vendor":{"idd":"x"}}`).Wants(t, 400, "malformed_request")
	require.Len(t, ask(`{}`).Wants(t, 422, "invalid_field").Body["errors"], 7)
	ask(apitest.VendorSignUp(apitest.FreshID(), `"id":"farvendor"`, `"region":"us-east"`)).Wants(t, 409, "region_unavailable")
	require.Len(t, apitest.VendorDo(t, "", "POST", "/api/v1/vendors/verify", `{}`).Wants(t, 422, "invalid_field").Body["errors"], 2)
}
