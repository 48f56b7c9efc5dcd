package api

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

func TestNoSignUps(t *testing.T) {
	closed := apitest.ServeAlso(t, apitest.Config{NoSignUps: true, Resolver: apitest.Live.DNS.Addr()}, nil)
	begun := apitest.FreshID()
	_, token := apitest.RecordOf(t, apitest.AskApex(t, "register", apitest.SignUp(begun)).Wants(t, 201, ""))
	for _, step := range [][3]string{
		{"localhost", "tenants/register", apitest.SignUp(apitest.FreshID())},
		{"localhost", "tenants/verify", apitest.Verification(begun, token)},
		{"localhost", "vendors/register", apitest.VendorSignUp(apitest.FreshID())},
		{"localhost", "vendors/verify", "{}"},
		{"vendors.localhost", "vendors/register", apitest.VendorSignUp(apitest.FreshID())},
		{"vendors.localhost", "vendors/verify", "{}"},
	} {
		r := apitest.Send(t, closed, step[0], "POST", "/api/v1/"+step[1], step[2]).Wants(t, 404, "not_found")
		require.Contains(t, r.Text("detail"), "ask its operator for an account")
	}
	require.Equal(t, []any{}, apitest.Send(t, closed, "localhost", "GET", "/api/v1/plans", "").Wants(t, 200, "").Body["items"])
	for _, code := range []string{"plan_limit_exceeded", "tenant_not_found", "verification_failed"} {
		require.Contains(t, apitest.Send(t, closed, "localhost", "GET", "/problems/"+code, "").Text("to_do"), "the operator")
		require.NotContains(t, apitest.Send(t, apitest.Live.Edge, "localhost", "GET", "/problems/"+code, "").Text("to_do"), "the operator")
	}
}

func TestOnlyOperatorsChangePlansWithoutSignUps(t *testing.T) {
	closed, p := apitest.ServeAlso(t, apitest.Config{NoSignUps: true}, nil), apitest.NewPool(t, 1, 0)
	owner := p.Admin()
	ask := func(method, body string) *apitest.Reply {
		return apitest.Send(t, closed, string(p.Tenant)+".localhost", method, "/api/v1/plan", body, apitest.Header{Name: "Authorization", Value: "Bearer " + owner})
	}
	ask("PATCH", `{"plan":"startup"}`).Wants(t, 403, "forbidden_role")
	require.Contains(t, ask("GET", "").Wants(t, 200, "").Body, "enterprise_fee")
	require.Contains(t, p.As(owner, "PATCH", "/api/v1/plan", `{"plan":"startup"}`).Wants(t, 200, "").Body, "enterprise_fee")
	require.NotContains(t, ask("GET", "").Wants(t, 200, "").Body, "enterprise_fee", "what another plan would cost is an offer")
}
