package api

import (
	"encoding/json"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

// TestStrangersAreCounted: refusals before a key is known are counted by layer, and leave no
// trace in the tenant's log.
func TestStrangersAreCounted(t *testing.T) {
	p, other := apitest.NewPool(t, 1, 0), apitest.NewPool(t, 1, 0)
	count := func(layer string) (sum int64) {
		for _, row := range apitest.AdminDo(t, "GET", "/v1/refusals", "").Wants(t, 200, "").Body["items"].([]any) {
			if row := row.(map[string]any); row["layer"] == layer {
				n, err := row["count"].(json.Number).Int64()
				require.NoError(t, err)
				sum += n
			}
		}
		return sum
	}
	host, key := count("host"), count("key")
	p.With(other.Key).Wants(t, 403, "wrong_tenant")
	p.With(secrets.NewAPIKey(p.Tenant)).Wants(t, 401, "unauthenticated")
	p.With("x").Wants(t, 401, "unauthenticated")
	revoked, id := p.NewKey(core.ScopeCheckout, time.Time{})
	p.Revoke(id)
	p.With(revoked).Wants(t, 401, "key_revoked") // known: in the log
	require.Equal(t, host+1, count("host"))
	require.Equal(t, key+2, count("key"))
	audit := apitest.AdminDo(t, http.MethodGet, "/v1/tenants/"+string(p.Tenant)+"/audit?consistency=linearizable", "").Wants(t, 200, "")
	var results []string
	for _, item := range audit.Body["items"].([]any) {
		results = append(results, item.(map[string]any)["action"].(string)+" "+item.(map[string]any)["result"].(string))
	}
	require.Equal(t, []string{"license.provisioned success", "key.generate success", "key.generate success", "key.revoke success", "checkout key_revoked"}, results)
}
