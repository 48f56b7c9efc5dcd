package api

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/mails"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

// TestRaisedPrice: a vendor's raise is announced with both prices, and counts from the next month on,
// or once the tenant accepts it.
func TestRaisedPrice(t *testing.T) {
	vendor, tenant, id := apitest.Licensed(t, "/entitlement/commit_qty", "0", "/entitlement/total_licenses", "15")
	tenant.Product = "davinci"
	owner := tenant.NewUser("olga", core.RoleOwner)
	session := tenant.NewSession(owner)
	charged := func() any {
		tenant.Checkout("alice").Wants(t, 201, "")
		records := apitest.AdminDo(t, "GET", "/v1/tenants/"+string(tenant.Tenant)+"/overage?consistency=linearizable&limit=100&month="+time.Now().UTC().Format("2006-01"), "").Body["items"].([]any)
		return records[len(records)-1].(map[string]any)["unit_price"]
	}
	require.Equal(t, json.Number("500.00"), charged())

	raised := apitest.VendorDo(t, vendor.Key, "PATCH", "/api/v1/licenses/"+id, `{"entitlement":{"pricing":{"overage_per_use":5000.00}},`+fromNextMonth()+`}`).Wants(t, 200, "")
	until := apitest.ThisMonth().Last().String()
	both := map[string]any{
		"commit_fee_monthly": json.Number("5000.00"), "overage_per_use": json.Number("5000.00"), "currency": "EUR",
		"former": map[string]any{"commit_fee_monthly": json.Number("5000.00"), "overage_per_use": json.Number("500.00"), "until": until},
	}
	require.Equal(t, both, number(t, raised.Body, "entitlement", "pricing"))
	require.Equal(t, json.Number("500.00"), charged())
	at := "/api/v1/licenses/" + id
	require.Equal(t, both, tenant.As(session, "GET", at+"?consistency=linearizable", "").Wants(t, 200, "").Body["pricing"])
	told := 0
	for _, o := range apitest.Outgoing(t) {
		if o.Kind == mails.KindChange && o.TenantID == tenant.Tenant && strings.Contains(string(o.Payload), owner.Email) {
			told++
			require.Contains(t, string(o.Payload), `{"term":"overage_per_use","value":"5000.00","before":"500.00","waits":true}`)
		}
	}
	require.Equal(t, 1, told)
	audit := tenant.As(session, "GET", "/api/v1/audit?consistency=linearizable&order=desc", "").Wants(t, 200, "").Body["items"].([]any)
	logged := 0
	for _, item := range audit {
		if one := item.(map[string]any); one["action"] == "license.amended" {
			logged++
			require.Equal(t, both, one["pricing"])
		}
	}
	require.Equal(t, 1, logged)

	price := `{"commit_fee_monthly":5000,"overage_per_use":5000.00}`
	viewer := tenant.NewSession(tenant.NewUser("vera", core.RoleViewer))
	tenant.As(viewer, "POST", at+"/accept-price", price).Wants(t, 403, "forbidden_role")
	stranger := apitest.NewPool(t, 1, 0)
	stranger.As(stranger.Admin(), "POST", at+"/accept-price", price).Wants(t, 404, "not_found")
	changed := tenant.As(session, "POST", at+"/accept-price", `{"commit_fee_monthly":5000,"overage_per_use":499}`).Wants(t, 422, "invalid_field")
	require.Equal(t, "/overage_per_use", changed.Body["errors"].([]any)[0].(map[string]any)["pointer"], "the vendor may have raised it again")
	accepted := tenant.As(session, "POST", at+"/accept-price", price).Wants(t, 200, "")
	require.Nil(t, accepted.Body["pricing"].(map[string]any)["former"])
	require.Equal(t, json.Number("5000.00"), charged())
	tenant.As(session, "POST", at+"/accept-price", price).Wants(t, 200, "")
	again := tenant.As(session, "GET", "/api/v1/audit?consistency=linearizable&order=desc", "").Wants(t, 200, "")
	require.Equal(t, 1, strings.Count(string(again.Raw), `"license.accept_price"`), "once is enough")
	apitest.Members(t, tenant.As(session, "GET", "/api/v1/audit?action=license.accept_price", "").Items()[0], `{"license_id":"`+id+`","product":"davinci"}`)

	lowered := apitest.VendorDo(t, vendor.Key, "PATCH", at, `{"entitlement":{"pricing":{"overage_per_use":400}}}`).Wants(t, 200, "")
	require.Nil(t, number(t, lowered.Body, "entitlement", "pricing", "former"))
	require.Equal(t, json.Number("400.00"), charged())
}
