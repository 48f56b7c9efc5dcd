package api

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

// TestRefusalsHaveTheNumbers fills a license of 3 committed seats and 2 of overage.
func TestRefusalsHaveTheNumbers(t *testing.T) {
	p := apitest.NewPool(t, 3, 2)
	r := refusing{p, t, p.Admin()}
	says := func(members, code, want string, headers ...apitest.Header) {
		t.Helper()
		require.Equal(t, want, r.asks(members, headers...)().Wants(t, 409, code).Text("detail"))
	}
	const tooMany = "6 seats were asked for, and the license has 5, so waiting would not help"
	says(`,"count":6`, "overage_max_exceeded", tooMany)
	says(`,"count":6,"wait_seconds":1`, "license_unavailable", tooMany)
	says(`,"count":4,"wait_seconds":1,"allow_overage":false`, "license_unavailable", "4 seats were asked for, and the license has 3 committed, so waiting would not help. "+
		"Overage counts only with allow_overage, and within your company's overage rules")

	r.set("PUT", "/api/v1/seat-rules/cad", `{"reserve":[{"user":"ben","seats":2}]}`)
	says(`,"count":4`, "overage_max_exceeded", "4 seats were asked for, and the license has 5, with 0 in use (2 reserved for others)")
	says(`,"count":2,"allow_overage":false`, "overage_declined", "the free seats are reserved for others (committed seats in use: 0 of 3)")
	says(`,"count":4,"wait_seconds":1,"allow_overage":true`, "license_unavailable", "4 seats were asked for, and the license has 5, with 0 in use (2 reserved for others)")
	r.set("PUT", "/api/v1/seat-rules/cad", `{}`)

	r.asks(`,"count":3`)().Wants(t, 201, "")
	says(`,"allow_overage":false`, "overage_declined", "All 3 committed seats are in use, and overage is declined by allow_overage")
	says(`,"count":3`, "overage_max_exceeded", "3 seats were asked for, and the license has 5, with 3 in use")

	r.asks(`,"count":2`)().Wants(t, 201, "")
	says(``, "overage_max_exceeded", "All 5 seats are in use")
	says(`,"project":"a"`, "overage_max_exceeded", "Alle 5 Plätze sind belegt", apitest.Header{"X-Language", "de"})
	batch := p.Post("/api/v1/licenses/batch", `{"operations":[{"op":"checkout","product_id":"cad","user":"ann"}]}`).Wants(t, 200, "")
	require.Contains(t, string(batch.Raw), `"detail":"All 5 seats are in use"`)
	require.Regexp(t, `"seats_url":"[^"]+/products/lic-[^"]+"`, string(batch.Raw))
}
