package api

import (
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

// endlessWith returns the changes to a generation that give it no end, and so many committed and overage seats.
func endlessWith(commit, overage int, more ...string) []string {
	return append([]string{
		"/contract/end_date", "null", "/contract/auto_renew", "false", "/entitlement/commit_qty", fmt.Sprint(commit),
		"/entitlement/max_overage", fmt.Sprint(overage), "/entitlement/total_licenses", fmt.Sprint(commit + overage),
	}, more...)
}

func TestAddOnAddsSeats(t *testing.T) {
	vendor, p, base := apitest.Licensed(t, endlessWith(2, 0)...)
	p.Product = "davinci"
	second := func(set ...string) string {
		return apitest.Generation(p.Tenant, "davinci", endlessWith(1, 1, append(set, "/crm_opportunity_id", `"more"`, "/entitlement/pricing/commit_fee_monthly", "700")...)...)
	}
	require.Equal(t, base, vendor.NewLicense(second()).Wants(t, 409, "already_exists").Text("license_id"))
	for pointer, value := range map[string]string{"/entitlement/pricing/currency": `"USD"`, "/entitlement/metering": `{"by":"hours"}`} {
		other := second("/add_on", "true", pointer, value)
		require.Contains(t, string(vendor.NewLicense(other).Wants(t, 422, "invalid_field").Raw), `"`+pointer+`"`)
		checked := apitest.VendorDo(t, vendor.Key, "POST", "/api/v1/licenses/check", `{"licenses":[`+other+`]}`).Wants(t, 200, "")
		require.Contains(t, string(checked.Raw), `"`+pointer+`"`)
	}
	id := vendor.NewLicense(second("/add_on", "true")).Wants(t, 201, "").Text("license_id")
	vendor.NewLicense(second("/add_on", "true")).Wants(t, 200, "")
	vendor.NewLicense(second()).Wants(t, 409, "opportunity_conflict")
	apitest.VendorDo(t, vendor.Key, "PATCH", "/api/v1/licenses/"+id, `{"add_on":false}`).Wants(t, 422, "invalid_field")
	for license, want := range map[string]any{base: nil, id: true} {
		path := "/api/v1/licenses/" + license + "?consistency=linearizable"
		require.Equal(t, want, p.Do("GET", path, "").Wants(t, 200, "").Body["add_on"])
		require.Equal(t, want, apitest.VendorDo(t, vendor.Key, "GET", path, "").Wants(t, 200, "").Body["add_on"])
	}

	granted := p.Post(apitest.PathCheckout, `{"product_id":"davinci","user":"farm","count":4}`).Wants(t, 201, "")
	parts := fmt.Sprintf(`{"parts":[{"license_id":%q,"count":2,"overage_count":0},{"license_id":%q,"count":2,"overage_count":1}]}`, base, id)
	apitest.Members(t, granted.Body, parts)
	apitest.Members(t, p.Do("GET", "/api/v1/leases?consistency=linearizable", "").Items()[0], parts)
	p.Checkout("anna").Wants(t, 409, "overage_max_exceeded")
	costs := p.As(p.Admin(), "GET", "/api/v1/costs?consistency=linearizable&period="+apitest.ThisMonth().String(), "").Wants(t, 200, "")
	require.Contains(t, string(costs.Raw), `"license_id":"`+base+`","commit_qty":2,"commit_fee":5000.00,"overage_checkouts":0,`)
	require.Contains(t, string(costs.Raw), `"license_id":"`+id+`","commit_qty":1,"commit_fee":700.00,"overage_checkouts":1,"overage_cost":500.00`)
}

func TestGraceOfARevokedLicense(t *testing.T) {
	vendor, p, id := apitest.Licensed(t, endlessWith(1, 0)...)
	p.Product = "davinci"
	path, lease := "/api/v1/licenses/"+id, apitest.Member("lease_id", p.Checkout("anna").Wants(t, 201, "").Text("lease_id"))
	require.NotContains(t, p.Post(apitest.PathHeartbeat, lease).Wants(t, 200, "").Body, "license_ends_at")
	apitest.VendorDo(t, vendor.Key, "POST", path+"/revoke", "").Wants(t, 200, "")
	beat := p.Post(apitest.PathHeartbeat, lease).Wants(t, 200, "")
	ended, err := time.Parse(time.RFC3339, beat.Text("license_ends_at"))
	require.NoError(t, err)
	require.WithinDuration(t, time.Now(), ended, time.Minute)
	over, err := time.Parse(time.RFC3339, beat.Text("grace_ends_at"))
	require.NoError(t, err)
	require.Equal(t, 24*time.Hour, over.Sub(ended))
	batch := p.Post("/api/v1/licenses/batch", `{"operations":[{"op":"heartbeat",`+lease[1:]+`]}`).Wants(t, 200, "")
	require.Contains(t, string(batch.Raw), `"grace_ends_at":"`+beat.Text("grace_ends_at")+`"`)
}

func TestTokenEndsWithTheGrace(t *testing.T) {
	vendor, p, id := apitest.Licensed(t, endlessWith(1, 0, "/entitlement/seat_terms", `{"revocation_grace_seconds":60}`)...)
	p.Product = "davinci"
	lease := p.Checkout("anna").Wants(t, 201, "").Text("lease_id")
	apitest.VendorDo(t, vendor.Key, "POST", "/api/v1/licenses/"+id+"/revoke", "").Wants(t, 200, "")
	beat := p.Post(apitest.PathHeartbeat, `{"lease_id":"`+lease+`","token":true}`).Wants(t, 200, "")
	var claims jwt.RegisteredClaims
	_, _, err := jwt.NewParser().ParseUnverified(beat.Text("token"), &claims)
	require.NoError(t, err)
	over, err := time.Parse(time.RFC3339, beat.Text("grace_ends_at"))
	require.NoError(t, err)
	require.Equal(t, over.Unix(), claims.ExpiresAt.Unix())
}

func TestRevocationWithoutGrace(t *testing.T) {
	vendor, p, id := apitest.Licensed(t, endlessWith(1, 0, "/entitlement/seat_terms", `{"expiry_grace_seconds":3600}`)...)
	p.Product = "davinci"
	path, granted := "/api/v1/licenses/"+id, p.Checkout("anna").Wants(t, 201, "")
	apitest.VendorDo(t, vendor.Key, "PATCH", path, `{"entitlement":{"seat_terms":{"revocation_grace_seconds":0}}}`).Wants(t, 200, "")
	apitest.Members(t, p.Do("GET", path+"?consistency=linearizable", "").Body["seat_terms"], `{"expiry_grace_seconds":3600,"revocation_grace_seconds":0}`)
	apitest.VendorDo(t, vendor.Key, "POST", path+"/revoke", "").Wants(t, 200, "")
	p.Post(apitest.PathHeartbeat, apitest.Member("lease_id", granted.Text("lease_id"))).Wants(t, 409, "license_not_active")
	p.GiveBack(granted)
}

func TestAdministratorEndsHolds(t *testing.T) {
	t.Parallel()
	_, p, id := apitest.Licensed(t, endlessWith(1, 0, "/entitlement/seat_terms", `{"linger_seconds":600}`)...)
	p.Product = "davinci"
	p.GiveBack(p.Checkout("anna").Wants(t, 201, ""))
	admin, ticket := p.Admin(), p.Queued("ben")
	p.Queued("carl")
	for range 2 {
		p.As(admin, "DELETE", apitest.PathQueue+"/"+ticket, "").Wants(t, 204, "")
		p.AwaitQueue("carl:1")
	}
	p.As(admin, "DELETE", apitest.PathQueue+"/none", "").Wants(t, 404, "not_found")

	path := "/api/v1/licenses/" + id + "/lingering"
	lingering := func() []map[string]any { return p.As(admin, "GET", path+"?consistency=linearizable", "").Items() }
	seats := "/" + lingering()[0]["lingering_id"].(string)
	p.As(admin, "DELETE", path+"/none", "").Wants(t, 404, "not_found")
	p.As(admin, "DELETE", "/api/v1/licenses/"+string(p.License)+"/lingering"+seats, "").Wants(t, 204, "")
	require.Len(t, lingering(), 1, "they are another license's")
	for range 2 {
		p.As(admin, "DELETE", path+seats, "").Wants(t, 204, "")
		require.Empty(t, lingering())
	}
	p.AwaitQueue("carl:0")
	for action, user := range map[string]string{"queue.remove": "ben", "linger.release": "anna"} {
		require.Equal(t, []string{"[" + user + "]"}, p.Listed(admin, "/api/v1/audit?action="+action+"&", "user"))
	}
}

// TestOverageThatRulesWouldDecline follows two charges to Today, and the rules that it offers to the next checkouts.
func TestOverageThatRulesWouldDecline(t *testing.T) {
	t.Parallel()
	vendor, p, id := apitest.Licensed(t, endlessWith(1, 5)...)
	p.Product = "davinci"
	admin := p.Admin()
	p.As(admin, "PUT", "/api/v1/seat-rules/davinci", `{"reserve":[{"user":"boss","seats":1}]}`).Wants(t, 200, "")
	p.Checkout("anna").Wants(t, 201, "")
	boss := p.Checkout("boss").Wants(t, 201, "")
	p.Post(apitest.PathCheckout, `{"product_id":"davinci","user":"farm","count":2,"wait_seconds":1,"allow_overage":true}`).Wants(t, 201, "")
	records := apitest.VendorDo(t, vendor.Key, "GET", "/api/v1/billing/overage/records?consistency=linearizable&license_id="+id+"&period="+apitest.ThisMonth().String(), "").Items()
	require.Equal(t, []any{json.Number("1"), nil}, []any{records[0]["kept_uses"], records[1]["kept_uses"]})
	today := func() []string { return p.Listed(admin, "/api/v1/today?", "kind", "amount", "currency") }
	require.Subset(t, today(), []string{"[overage_while_waiting 1000.00 EUR]", "[overage_while_kept 500.00 EUR]"})

	p.As(admin, "PATCH", "/api/v1/settings", `{"overage":{"deny_waiting":true}}`).Wants(t, 200, "")
	settings := p.As(admin, "PATCH", "/api/v1/settings", `{"overage":{"deny_while_kept":true}}`).Wants(t, 200, "")
	apitest.Members(t, settings.Body["overage"], `{"deny":false,"deny_waiting":true,"deny_while_kept":true}`)
	require.NotContains(t, fmt.Sprint(today()), "overage_while")
	ticket := p.Post(apitest.PathCheckout, `{"product_id":"davinci","user":"boss","wait_seconds":1,"allow_overage":true}`).Wants(t, 202, "").Text("ticket_id")
	p.Do("DELETE", apitest.PathQueue+"/"+ticket, "").Wants(t, 204, "")
	p.GiveBack(boss)
	require.Contains(t, p.Checkout("ben").Wants(t, 409, "overage_declined").Text("detail"), "kept for others")
}

func TestLimitThatOverridesAnother(t *testing.T) {
	p := apitest.NewPool(t, 9, 0)
	const limits = `[{"per":"user","seats":1},{"user":"site","seats":5,"overrides":true}]`
	apitest.Members(t, p.As(p.Admin(), "PUT", "/api/v1/seat-rules/cad", `{"max":`+limits+`}`).Wants(t, 200, "").Body, `{"max":`+limits+`}`)
	p.Post(apitest.PathCheckout, `{"product_id":"cad","user":"anna","count":2}`).Wants(t, 409, "seat_limit_reached")
	p.Post(apitest.PathCheckout, `{"product_id":"cad","user":"site","count":5}`).Wants(t, 201, "")
	p.Checkout("site").Wants(t, 409, "seat_limit_reached")
}
