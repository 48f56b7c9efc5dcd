package api

import (
	"encoding/json"
	"fmt"
	"reflect"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// What pages need of the API besides what their users work with.

// TestLoginWays: a page for logging in learns whose it is and how to.
func TestLoginWays(t *testing.T) {
	p := apitest.NewPool(t, 1, 0)
	ways := func() map[string]any { return p.As("", "GET", "/api/v1/login", "").Wants(t, 200, "").Body }
	require.Equal(t, map[string]any{"tenant_id": string(p.Tenant), "company_name": string(p.Tenant), "password": true, "sso": nil}, ways())
	p.SetSSO(nil)
	sso := map[string]any{
		"name": "id.acme.example", "login_url": apitest.Live.Server.TenantURL(p.Tenant) + "/api/v1/sso/login", "enforced": false,
	}
	require.Equal(t, sso, ways()["sso"])
	_, _, err := shard.Do(t.Context(), apitest.Live.Shard, p.Tenant, license.OpPutSSO, &license.PutSSO{
		By: license.By{Platform: true}, Issuer: "https://id.acme.example", ClientID: apitest.TestClientID, ClientSecret: apitest.TestClientSecret,
		EmailDomains: []string{"acme.example"}, Enforce: true,
	})
	require.NoError(t, err)
	sso["enforced"] = true
	require.Equal(t, sso, ways()["sso"])

	_, _, err = platform.ChangeTenant(t.Context(), apitest.Live.Shard, p.Tenant, platform.TenantChange{Plan: core.PlanStartup, Actor: "operator"})
	require.NoError(t, err)
	require.Nil(t, ways()["sso"], "the plan has none")

	// A stranger's read waits for no index.
	p.As("", "GET", "/api/v1/login", "", apitest.Header{"X-Min-Index", "g1:99999999"}).Wants(t, 200, "")
	nobody := apitest.Send(t, apitest.Live.Edge, "nobody-here.localhost", "GET", "/api/v1/login", "").Wants(t, 404, "tenant_not_found")
	require.Equal(t, "no-store", nobody.Header.Get("Cache-Control"), "the tenant may be there a minute from now")
	apitest.Send(t, apitest.Live.Edge, "localhost", "GET", "/api/v1/login", "").Wants(t, 404, "not_found")
}

// TestVendorLoginWays: the vendors' host knows nobody before they say who they
// are, a white-label host knows its vendor.
func TestVendorLoginWays(t *testing.T) {
	v, id := apitest.NewVendor(t)
	require.Equal(t, map[string]any{"password": true, "sso": nil},
		apitest.VendorDo(t, "", "GET", "/api/v1/login", "").Wants(t, 200, "").Body)
	host := v.VerifyHost(id)
	require.Equal(t, map[string]any{"vendor_id": string(id), "company_name": apitest.VendorName(id), "password": true, "sso": nil},
		apitest.Send(t, apitest.Live.Edge, host, "GET", "/api/v1/login", "").Wants(t, 200, "").Body)
	apitest.VendorDo(t, v.Key, "PATCH", "/api/v1/settings", `{"branding":{"name":"Vector","color":"#b70032"}}`).Wants(t, 200, "")
	branding := map[string]any{"name": "Vector", "color": "#b70032", "logo_url": ""}
	require.Eventually(t, func() bool { // replicas answer
		me := apitest.VendorDo(t, v.Key, "GET", "/api/v1/me", "").Body["branding"]
		ways := apitest.Send(t, apitest.Live.Edge, host, "GET", "/api/v1/login", "").Body["branding"]
		return reflect.DeepEqual(me, any(branding)) && reflect.DeepEqual(ways, any(branding))
	}, time.Minute, 20*time.Millisecond)
	require.NotContains(t, apitest.VendorDo(t, "", "GET", "/api/v1/login", "").Wants(t, 200, "").Body, "branding")
}

// TestPermissions: who asks who it is learns what it may do, and that is what
// routes let it do.
func TestPermissions(t *testing.T) {
	p := apitest.NewPool(t, 1, 0)
	v, id := apitest.NewVendor(t)
	for _, role := range core.Roles {
		me := p.As(p.NewSession(p.NewUser(string(role), role)), "GET", "/api/v1/me", "").Wants(t, 200, "")
		require.Equal(t, string(p.Tenant), me.Text("company_name"))
		require.Equal(t, string(role), me.Text("role"))
		require.Equal(t, role.May(core.ActManageUsers), permits(me, "manage_users"))
		require.Equal(t, role.May(core.ActViewCosts), permits(me, "view_costs"))
		require.True(t, permits(me, "own_account"))

		me = apitest.VendorDo(t, v.NewSession(v.NewUser(string(role), role)), "GET", "/api/v1/me", "").Wants(t, 200, "")
		require.Equal(t, apitest.VendorName(id), me.Text("company_name"))
		require.Equal(t, string(role), me.Text("role"))
		require.Equal(t, role.May(core.ActManageLicenses), permits(me, "manage_licenses"))
	}
	me := apitest.VendorDo(t, v.Key, "GET", "/api/v1/me", "").Wants(t, 200, "")
	require.NotContains(t, me.Body, "role", "a key has none")
	require.True(t, permits(me, "manage_licenses"))
	require.False(t, permits(me, "manage_users"))
}

func permits(me *apitest.Reply, name string) bool {
	list, _ := me.Body["permissions"].([]any)
	for _, permitted := range list {
		if permitted == name {
			return true
		}
	}
	return false
}

// TestPlansAreForEverybody: the same table that operators see.
func TestPlansAreForEverybody(t *testing.T) {
	r := apitest.Send(t, apitest.Live.Edge, "localhost", "GET", "/api/v1/plans", "").Wants(t, 200, "")
	require.Equal(t, "public, max-age=300", r.Header.Get("Cache-Control"))
	require.Equal(t, apitest.AdminDo(t, "GET", "/v1/plans", "").Body, r.Body)
	apitest.Members(t, apitest.Send(t, apitest.Live.Edge, "localhost", "GET", "/api/v1/regions", "").Body, `{"items":["eu-central"]}`)
	plans := r.Body["items"].([]any)
	require.Len(t, plans, len(core.Plans()))
	startup := plans[1].(map[string]any)
	require.Equal(t, "startup", startup["plan"])
	require.Equal(t, json.Number("49.00"), startup["price_monthly"])
	require.Equal(t, json.Number("3"), startup["max_vendors"])
}

// TestProblemsAreExplained: every problem's type leads to what it means.
func TestProblemsAreExplained(t *testing.T) {
	for i := range problem.Types {
		code := string(problem.Types[i].Code)
		r := apitest.Send(t, apitest.Live.Edge, "localhost", "GET", "/problems/"+code, "").Wants(t, 200, "")
		general, subcode := problem.Types[i].Code.Public()
		require.Equal(t, string(general)+" "+string(subcode), r.Text("code")+" "+r.Text("subcode"))
		require.Equal(t, json.Number(fmt.Sprint(problem.Types[i].Status)), r.Body["status"])
		require.Equal(t, problem.Types[i].Retryable(), r.Body["retryable"])
		require.NotEmpty(t, r.Text("meaning"))
		require.NotEmpty(t, r.Text("to_do"))
	}
	refused := apitest.Send(t, apitest.Live.Edge, "localhost", "GET", "/api/v1/none", "").Wants(t, 404, "not_found")
	prefix := liveAPI().BaseURL()
	require.Equal(t, prefix+"/problems/not_found", refused.Text("type"))
	apitest.Send(t, apitest.Live.Edge, "localhost", "GET", "/problems/none", "").Wants(t, 404, "not_found")
	told := apitest.Send(t, apitest.Live.Admin, "", "GET", "/problems/no_leader", "").Wants(t, 200, "")
	apitest.Members(t, told.Body, `{"title":"No leader at the moment","meaning":"No leader of the tenant's group is reachable at the moment; nothing was done.",
		"to_do":"Try again after a second: a new leader is elected by itself."}`)
	require.Equal(t, "no_leader Accept", told.Text("code")+" "+told.Header.Get("Vary"))
	apitest.Send(t, apitest.Live.Admin, "", "GET", "/problems/none", "").Wants(t, 404, "not_found")
}
