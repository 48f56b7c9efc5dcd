package api

import (
	"context"
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// number is a number within a reply, by the names on the way to it.
func number(t *testing.T, body map[string]any, names ...string) any {
	t.Helper()
	for _, name := range names[:len(names)-1] {
		inner, ok := body[name].(map[string]any)
		require.True(t, ok, name)
		body = inner
	}
	return body[names[len(names)-1]]
}

// TestPlanStory: a tenant's administrator goes up and down between plans, and
// an operator does.
func TestPlanStory(t *testing.T) {
	p := apitest.NewPool(t, 15, 0)
	admin := p.NewSession(p.NewUser("ann", core.RoleAdmin))
	plan := p.As(admin, "GET", "/api/v1/plan", "").Wants(t, 200, "")
	require.Equal(t, "enterprise", plan.Text("plan"))
	require.Nil(t, plan.Body["price_monthly"])
	require.Nil(t, number(t, plan.Body, "seats", "limit"))
	require.Equal(t, json.Number("15"), number(t, plan.Body, "seats", "in_use"))
	require.NotEmpty(t, plan.Header.Get(wire.HeaderStaleness))

	down := p.As(admin, "PATCH", "/api/v1/plan", `{"plan":"startup"}`).Wants(t, 200, "")
	require.Equal(t, json.Number("49.00"), down.Body["price_monthly"])
	require.Equal(t, json.Number("100"), number(t, down.Body, "seats", "limit"))
	require.Equal(t, "startup", p.As(admin, "GET", "/api/v1/plan", "", apitest.Header{wire.HeaderMinIndex, down.Header.Get(wire.HeaderApplied)}).Text("plan"))

	refused := p.As(admin, "PATCH", "/api/v1/plan", `{"plan":"free"}`).Wants(t, 402, "plan_limit_exceeded")
	require.Equal(t, json.Number("10"), number(t, refused.Body, "limits", "seats", "limit"))
	require.Equal(t, json.Number("15"), number(t, refused.Body, "limits", "seats", "in_use"))
	require.Equal(t, "startup", p.As(admin, "GET", "/api/v1/plan", "").Text("plan"))
	for _, bad := range []string{`{}`, `{"plan":"gold"}`, `{"plan":""}`} {
		p.As(admin, "PATCH", "/api/v1/plan", bad).Wants(t, 422, "invalid_field")
	}

	at := "/v1/tenants/" + string(p.Tenant)
	apitest.AdminDo(t, "PATCH", at, `{"plan":"free"}`).Wants(t, 402, "plan_limit_exceeded")
	require.Equal(t, "professional", apitest.AdminDo(t, "PATCH", at, `{"plan":"professional"}`).Wants(t, 200, "").Text("plan"))
	apitest.AdminDo(t, "PATCH", at, `{"plan":"gold"}`).Wants(t, 422, "invalid_field")
	apitest.AdminDo(t, "PATCH", "/v1/tenants/nobody-here", `{"plan":"free"}`).Wants(t, 404, "tenant_not_found")
	require.Len(t, apitest.AdminDo(t, "GET", "/v1/plans", "").Wants(t, 200, "").Body["items"], 4)
}

// TestVendorsLicensesFitThePlan: what a vendor generates past the tenant's plan waits. What it provisions or amends
// is refused. It learns nothing of other vendors' seats, and each goes through by the same request once the plan has grown.
func TestVendorsLicensesFitThePlan(t *testing.T) {
	vendor, _ := apitest.NewVendor(t)
	p := apitest.NewPool(t, 1, 0)
	at := "/v1/tenants/" + string(p.Tenant)
	apitest.AdminDo(t, "PATCH", at, `{"plan":"startup"}`).Wants(t, 200, "")
	over := func(r *apitest.Reply) {
		t.Helper()
		r.Wants(t, 402, "plan_limit_exceeded")
		require.Nil(t, r.Body["limits"], "the plan, and the seats of other vendors, are the customer's business")
		require.Equal(t, "the customer's plan has no room for this: the customer needs a larger one", r.Text("detail"))
	}
	large := []string{"/entitlement/total_licenses", "100", "/entitlement/commit_qty", "100", "/entitlement/max_overage", "0"}
	generate := apitest.Generation(p.Tenant, "davinci", large...)
	for _, status := range []int{201, 200} {
		apitest.Members(t, vendor.NewLicense(generate).Wants(t, status, "").Body, `{"status":"generated","waits_for_plan":{"seats_needed":100,"max_seats":100,"max_vendors":3}}`)
	}

	manual := vendor.NewLicense(apitest.Generation(p.Tenant, "canoe", append(large, "/auto_provision", "false")...)).Wants(t, 201, "").Text("license_id")
	provision := fmt.Sprintf(`{"license_id":%q,"customer":{"crm_account_id":"ACC-%s"}}`, manual, p.Tenant)
	over(apitest.VendorDo(t, vendor.Key, "POST", "/api/v1/licenses/provision", provision))
	require.Equal(t, "generated", apitest.VendorDo(t, vendor.Key, "GET", "/api/v1/licenses/"+manual, "").Wants(t, 200, "").Text("status"))

	small := vendor.NewLicense(apitest.Generation(p.Tenant, "canape")).Wants(t, 201, "").Text("license_id")
	amend := `{"entitlement":{"total_licenses":100,"commit_qty":100,"max_overage":0}}`
	for method, path := range map[string]string{"PATCH": small, "POST": small + "/quote"} {
		r := apitest.VendorDo(t, vendor.Key, method, "/api/v1/licenses/"+path, amend).Wants(t, 402, "plan_limit_exceeded")
		require.Equal(t, "your licenses would need 300 seats, and the customer's plan has 100 for all its vendors: the customer needs a larger one", r.Text("detail"))
	}
	require.Equal(t, json.Number("20"), number(t, apitest.VendorDo(t, vendor.Key, "GET", "/api/v1/licenses/"+small, "").Wants(t, 200, "").Body, "entitlement", "total_licenses"))

	apitest.AdminDo(t, "PATCH", at, `{"plan":"professional"}`).Wants(t, 200, "")
	require.Equal(t, "provisioned", vendor.NewLicense(generate).Wants(t, 200, "").Text("status"))
	require.Equal(t, "provisioned", apitest.VendorDo(t, vendor.Key, "POST", "/api/v1/licenses/provision", provision).Wants(t, 200, "").Text("status"))
	apitest.VendorDo(t, vendor.Key, "PATCH", "/api/v1/licenses/"+small, amend).Wants(t, 200, "")
	owner := p.NewSession(p.NewUser("ann", core.RoleOwner))
	require.Equal(t, json.Number("301"), number(t, p.As(owner, "GET", "/api/v1/plan", "").Wants(t, 200, "").Body, "seats", "in_use"))
}

// TestSuspension: nothing is checked out, what is out is returned, and people
// may log in.
func TestSuspension(t *testing.T) {
	p := apitest.NewPool(t, 5, 0)
	lease := p.Checkout("alice").Wants(t, 201, "").Text("lease_id")
	owner := p.NewSession(p.NewUser("ann", core.RoleOwner))
	at := "/v1/tenants/" + string(p.Tenant)
	require.Equal(t, "suspended", apitest.AdminDo(t, "PATCH", at, `{"status":"suspended"}`).Wants(t, 200, "").Text("status"))
	require.Contains(t, p.Checkout("bob").Wants(t, 409, "license_not_active").Text("detail"), "suspended")
	p.Post("/api/v1/licenses/heartbeat", fmt.Sprintf(`{"lease_id":%q}`, lease)).Wants(t, 200, "")
	p.Post("/api/v1/licenses/return", fmt.Sprintf(`{"lease_id":%q}`, lease)).Wants(t, 200, "")
	require.Equal(t, "suspended", p.As(owner, "GET", "/api/v1/plan", "").Wants(t, 200, "").Text("status"))
	p.Login("ann@acme.example", apitest.TestPassword, "").Wants(t, 200, "")
	p.As(owner, "DELETE", "/api/v1/deletion", "").Wants(t, 200, "")
	p.Checkout("bob").Wants(t, 409, "license_not_active") // taking back what is not under way resumes nothing
	apitest.AdminDo(t, "PATCH", at, `{"status":"active"}`).Wants(t, 200, "")
	p.Checkout("bob").Wants(t, 201, "")
	apitest.AdminDo(t, "PATCH", at, `{"status":"deleting"}`).Wants(t, 422, "invalid_field")
}

// TestDeletionStory: an owner deletes the tenant by its id, takes that back,
// and in the end it is gone for good, and its domain free.
func TestDeletionStory(t *testing.T) {
	id := apitest.FreshID()
	r := apitest.AskApex(t, "register", apitest.SignUp(id)).Wants(t, 201, "")
	name, token := apitest.RecordOf(t, r)
	require.NoError(t, apitest.Live.DNS.Set(name, "cloudlicenses-verify="+token))
	apitest.AskApex(t, "verify", apitest.Verification(id, token)).Wants(t, 200, "")
	p := &apitest.Pool{T: t, Tenant: core.TenantID(id)}
	owner := p.NewSession(p.NewUser("ann", core.RoleOwner))

	p.As(owner, "POST", "/api/v1/deletion", `{}`).Wants(t, 422, "invalid_field")
	p.As(owner, "POST", "/api/v1/deletion", `{"tenant_id":"another"}`).Wants(t, 422, "invalid_field")
	begun := p.As(owner, "POST", "/api/v1/deletion", fmt.Sprintf(`{"tenant_id":%q}`, id)).Wants(t, 202, "")
	require.Equal(t, "deleting", begun.Text("status"))
	deletesAt, err := time.Parse(time.RFC3339, begun.Text("deletes_at"))
	require.NoError(t, err)
	require.InDelta(t, float64(30*24), time.Until(deletesAt).Hours(), 1)
	require.Equal(t, begun.Text("deletes_at"), p.As(owner, "POST", "/api/v1/deletion", fmt.Sprintf(`{"tenant_id":%q}`, id)).Wants(t, 202, "").Text("deletes_at"), "the same again")
	require.Equal(t, begun.Raw, p.As(owner, "GET", "/api/v1/deletion", "").Wants(t, 200, "").Raw)
	kept := p.As(owner, "DELETE", "/api/v1/deletion", "").Wants(t, 200, "")
	require.Equal(t, "active", kept.Text("status"))
	require.Nil(t, kept.Body["deletes_at"])

	at := "/v1/tenants/" + id
	apitest.AdminDo(t, "POST", at+"/deletion", `{"grace_seconds":-1}`).Wants(t, 422, "invalid_field")
	require.NotEmpty(t, apitest.AdminDo(t, "POST", at+"/deletion", "").Wants(t, 202, "").Text("deletes_at"))
	require.Equal(t, "active", apitest.AdminDo(t, "DELETE", at+"/deletion", "").Wants(t, 200, "").Text("status"))
	apitest.AdminDo(t, "POST", at+"/deletion", `{"grace_seconds":0}`).Wants(t, 202, "")

	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	go platform.ResumeLives(ctx, apitest.Live.Shard)
	require.Eventually(t, func() bool {
		_, _, err := platform.Life(ctx, apitest.Live.Shard, p.Tenant)
		return shard.RefusedWith(err, core.TenantNotFound)
	}, 20*time.Second, 20*time.Millisecond)
	apitest.AdminDo(t, "GET", at, "").Wants(t, 404, "tenant_not_found")
	apitest.AdminDo(t, "DELETE", at+"/deletion", "").Wants(t, 404, "tenant_not_found")
	p.As(owner, "GET", "/api/v1/plan", "").Wants(t, 404, "tenant_not_found")
	_, err = platform.CreateTenant(ctx, apitest.Live.Shard, platform.CreateTenantRequest{ID: p.Tenant})
	require.ErrorContains(t, err, string(core.WhyTenantDeleted))
	apitest.AskApex(t, "register", apitest.SignUp(id, "company.domain", apitest.FreshID()+".com")).Wants(t, 409, "already_exists")
	apitest.AskApex(t, "register", apitest.SignUp(apitest.FreshID(), "company.domain", id+".com")).Wants(t, 201, "")
}
