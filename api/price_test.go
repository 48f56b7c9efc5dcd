package api

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// TestRaisedPrice: a vendor's raise is announced with both prices, and counts from the next month on,
// or once the tenant accepts it.
func TestRaisedPrice(t *testing.T) {
	vendor, tenant, id := licensed(t, "/entitlement/commit_qty", "0", "/entitlement/total_licenses", "15")
	tenant.product = "davinci"
	owner := tenant.newUser("olga", core.RoleOwner)
	session := tenant.newSession(owner)
	charged := func() any {
		tenant.checkout("alice").wants(t, 201, "")
		records := adminDo(t, "GET", "/v1/tenants/"+string(tenant.tenant)+"/overage?consistency=linearizable&limit=100&period="+time.Now().UTC().Format("2006-01"), "").body["items"].([]any)
		return records[len(records)-1].(map[string]any)["unit_price"]
	}
	require.Equal(t, json.Number("500.00"), charged())

	raised := vendorDo(t, vendor.key, "PATCH", "/api/v1/licenses/"+id, `{"entitlement":{"pricing":{"overage_per_use":5000.00}}}`).wants(t, 200, "")
	now := time.Now().UTC()
	until := time.Date(now.Year(), now.Month()+1, 0, 0, 0, 0, 0, time.UTC).Format(time.DateOnly)
	both := map[string]any{
		"commit_fee_monthly": json.Number("5000.00"), "overage_per_use": json.Number("5000.00"), "currency": "EUR",
		"former": map[string]any{"commit_fee_monthly": json.Number("5000.00"), "overage_per_use": json.Number("500.00"), "until": until},
	}
	require.Equal(t, both, number(t, raised.body, "entitlement", "pricing"))
	require.Equal(t, json.Number("500.00"), charged())
	at := "/api/v1/licenses/" + id
	require.Equal(t, both, tenant.as(session, "GET", at+"?consistency=linearizable", "").wants(t, 200, "").body["pricing"])
	told := 0
	for _, o := range outgoing(t) {
		if o.Kind == license.MailPriceRaise && o.TenantID == tenant.tenant && strings.Contains(string(o.Payload), owner.Email) {
			told++
			require.Contains(t, string(o.Payload), `"overage_per_use":5000.00,"overage_before":500.00`)
		}
	}
	require.Equal(t, 1, told)
	audit := tenant.as(session, "GET", "/api/v1/audit?consistency=linearizable&order=desc", "").wants(t, 200, "").body["items"].([]any)
	logged := 0
	for _, item := range audit {
		if one := item.(map[string]any); one["action"] == "license.amended" {
			logged++
			require.Equal(t, both, one["pricing"])
		}
	}
	require.Equal(t, 1, logged)

	price := `{"commit_fee_monthly":5000,"overage_per_use":5000.00}`
	viewer := tenant.newSession(tenant.newUser("vera", core.RoleViewer))
	tenant.as(viewer, "POST", at+"/accept-price", price).wants(t, 403, "forbidden_role")
	stranger := newPool(t, 1, 0)
	stranger.as(stranger.admin(), "POST", at+"/accept-price", price).wants(t, 404, "not_found")
	changed := tenant.as(session, "POST", at+"/accept-price", `{"commit_fee_monthly":5000,"overage_per_use":499}`).wants(t, 422, "invalid_field")
	require.Equal(t, "/overage_per_use", changed.body["errors"].([]any)[0].(map[string]any)["pointer"], "the vendor may have raised it again")
	accepted := tenant.as(session, "POST", at+"/accept-price", price).wants(t, 200, "")
	require.Nil(t, accepted.body["pricing"].(map[string]any)["former"])
	require.Equal(t, json.Number("5000.00"), charged())
	tenant.as(session, "POST", at+"/accept-price", price).wants(t, 200, "")
	again := tenant.as(session, "GET", "/api/v1/audit?consistency=linearizable&order=desc", "").wants(t, 200, "")
	require.Equal(t, 1, strings.Count(string(again.raw), `"license.accept_price"`), "once is enough")
	members(t, tenant.as(session, "GET", "/api/v1/audit?action=license.accept_price", "").items()[0], `{"license_id":"`+id+`","product":"davinci"}`)

	lowered := vendorDo(t, vendor.key, "PATCH", at, `{"entitlement":{"pricing":{"overage_per_use":400}}}`).wants(t, 200, "")
	require.Nil(t, number(t, lowered.body, "entitlement", "pricing", "former"))
	require.Equal(t, json.Number("400.00"), charged())
}
