package api

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

func TestOperatorsFindARefusedRequest(t *testing.T) {
	p := apitest.NewPool(t, 1, 0)
	granted := p.Checkout("ann").Wants(t, 201, "")
	refused := p.Checkout("bob").Wants(t, 409, "license_unavailable")

	found := apitest.AdminDo(t, "GET", "/v1/requests/"+refused.Header.Get(wire.HeaderRequestID), "").Wants(t, 200, "")
	require.Equal(t, []string{"n1", "checkout", "license_unavailable", "127.0.0.1"}, []string{found.Text("node"), found.Text("route"), found.Text("code"), found.Text("ip_address")})
	require.Equal(t, string(p.Tenant), found.Text("tenant_id"))
	apitest.AdminDo(t, "GET", "/v1/requests/"+granted.Header.Get(wire.HeaderRequestID), "").Wants(t, 404, "not_found")
	apitest.AdminDo(t, "GET", "/v1/requests/nonsense", "").Wants(t, 404, "not_found")

	stranger := apitest.Send(t, apitest.Live.Edge, "nobody-at-all.localhost", "POST", "/api/v1/licenses/checkout", "{}")
	require.NotContains(t, apitest.AdminDo(t, "GET", "/v1/requests/"+stranger.Header.Get(wire.HeaderRequestID), "").Wants(t, 200, "").Body, "tenant_id")
}

func TestOperatorsSeeTheLoad(t *testing.T) {
	meter := &liveAPI().Replies.Meter
	checkouts := func() (n int64) {
		meter.Collect(time.Now())
		for _, l := range meter.Since(time.Time{}, time.Hour) {
			n += l.Checkouts
		}
		return n
	}
	p, before := apitest.NewPool(t, 3, 0), checkouts()
	p.Checkout("ann").Wants(t, 201, "")
	one := `{"op":"checkout","product_id":"cad","user":"bob"}`
	p.Post("/api/v1/licenses/batch", `{"operations":[`+one+`,`+one+`,`+one+`]}`).Wants(t, 200, "")
	require.Equal(t, before+3, checkouts(), "the fourth found no seat")

	load := apitest.AdminDo(t, "GET", "/v1/load?hours=1", "").Wants(t, 200, "")
	require.Len(t, load.Body["items"], 60)
	require.Regexp(t, `"checkout_p50_ms":\d`, string(load.Raw))
	require.Len(t, apitest.AdminDo(t, "GET", "/v1/load?hours=168", "").Wants(t, 200, "").Body["items"], 180)
	for _, hours := range []string{"0", "169", "x"} {
		apitest.AdminDo(t, "GET", "/v1/load?hours="+hours, "").Wants(t, 422, "invalid_field")
	}
	machine := apitest.AdminDo(t, "GET", "/v1/machines", "").Wants(t, 200, "").Body["items"].([]any)[0].(map[string]any)
	require.Equal(t, "n1", machine["node"])
	require.NotZero(t, machine["memory_bytes"])
}

func TestIncidentsNameWhomTheyHurt(t *testing.T) {
	p := apitest.NewPool(t, 1, 0)
	for range 1000 {
		liveAPI().Replies.Meter.Fail(time.Now(), p.Tenant)
	}
	incidents := apitest.AdminDo(t, "GET", "/v1/incidents", "").Wants(t, 200, "")
	require.Regexp(t, `"hurt_most":\[\{"tenant_id":"`+string(p.Tenant)+`","company":"[^"]+","failed_requests":\d+\}`, string(incidents.Raw))
	require.Regexp(t, `\{"kind":"\w+","of":\[[^]]*\],"from":"2[^"]+","to":[^,]+,"failed_requests":\d{4,},"tenants_hurt":[1-9]`, string(incidents.Raw))
}

// TestRefusalBeforeTheRouteIsTheTenants, by its host.
func TestRefusalBeforeTheRouteIsTheTenants(t *testing.T) {
	p := apitest.NewPool(t, 1, 0)
	p.Checkout("ann").Wants(t, 201, "") // the node has looked the tenant up
	id := p.Do("GET", "/api/v1/none", "").Wants(t, 404, "not_found").Text("request_id")
	apitest.Members(t, apitest.AdminDo(t, "GET", "/v1/requests/"+id, "").Body, `{"route":"none","tenant_id":"`+string(p.Tenant)+`"}`)
}
