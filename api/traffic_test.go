package api

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

// TestTraffic: operators see who asks how much, and who is refused for what.
func TestTraffic(t *testing.T) {
	p := apitest.NewPool(t, 1, 0)
	p.Checkout("u").Wants(t, 201, "")
	p.Checkout("v").Wants(t, 409, "license_unavailable")
	p.With(secrets.NewAPIKey(p.Tenant)).Wants(t, 401, "unauthenticated")
	p.Do("GET", "/nothing", "").Wants(t, 404, "not_found")
	made := "made-up-" + string(p.Tenant)
	apitest.Send(t, apitest.Live.Edge, made+".localhost", "GET", "/api/v1/licenses", "").Wants(t, 401, "unauthenticated")
	rows := map[string]map[string]any{}
	r := apitest.AdminDo(t, "GET", "/v1/traffic", "").Wants(t, 200, "")
	for _, item := range r.Body["items"].([]any) {
		row := item.(map[string]any)
		tenant, _ := row["tenant_id"].(string)
		rows[tenant] = row
	}
	row := rows[string(p.Tenant)]
	require.EqualValues(t, "4", row["requests"], r.Raw)
	require.Equal(t, map[string]any{"license_unavailable": json.Number("1"), "unauthenticated": json.Number("1"), "not_found": json.Number("1")}, row["refused"])
	require.Equal(t, "127.0.0.1", row["refused_ip_address"])
	require.NotContains(t, rows, made)
	require.Contains(t, rows[""]["refused"], "unauthenticated")
}
