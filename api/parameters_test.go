package api

import (
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/params"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

// TestParametersAreTheSpec: openapi.yaml has exactly the query parameters that a route takes on any of its hosts.
func TestParametersAreTheSpec(t *testing.T) {
	taken := map[string][]string{}
	for _, r := range liveAPI().Routes() {
		route := r.Method + " " + r.Path
		taken[route] = append(taken[route], r.Parameters().Names()...)
	}
	for _, r := range liveAPI().Admin.Routes() {
		taken[r.Pattern] = params.Of(r.Pattern).Names()
	}
	set := func(names []string) []string {
		return slices.Compact(slices.Sorted(slices.Values(append(names, "consistency"))))
	}
	for route, names := range taken {
		method, path, _ := strings.Cut(route, " ")
		described, err := apitest.FindSpecOperation(httptest.NewRequest(method, path, nil))
		require.NoError(t, err, route)
		if params.Of(route) != params.Any {
			assert.Equal(t, set(described.QueryNames()), set(names), "%s in internal/params/routes.go", route)
		}
	}
}

func TestParametersAreUnderstoodOrRefused(t *testing.T) {
	vendor, p, _ := apitest.Licensed(t)
	owner := p.Admin()
	for request, want := range map[string]string{
		"GET leases?product=cad":             "is unknown; did you mean product_id?",
		"GET leases?hots_name=a":             "is unknown; did you mean hostname?",
		"GET costs?month=2026-11":            "is unknown; did you mean period?",
		"GET licenses?status=revoked":        "is unknown; this operation takes product_id, limit, cursor",
		"POST leavers/y/offboard?also=login": "is unknown; this operation takes no query parameters",
		"GET leases?user=a&user=b":           "may be given only once",
	} {
		method, path, _ := strings.Cut(request, " ")
		assert.Contains(t, string(p.As(owner, method, "/api/v1/"+path, "").Wants(t, 422, "invalid_field").Raw), want)
		assert.NotContains(t, string(p.As(owner, method, "/api/v1/"+path, "", apitest.Header{wire.HeaderLanguage, "de"}).Raw), want)
	}
	for _, path := range []string{
		"/api/v1/leases?cursor=&_=1&utm_source=a&", "/api/v1/licenses?product_id=", "/api/v1/leavers/y?also=a&also=b",
		"/api/v1/plans?consistency=linearizable", "/healthz?probe=1",
	} {
		p.As(owner, "GET", path, "").Wants(t, 200, "")
	}
	assert.Nil(t, params.Of("GET /v1/audit").Check(url.Values{"from": {""}, "to": {""}}), "a released command sends these")
	apitest.AdminDo(t, "GET", "/readyz?verbose", "").Wants(t, 200, "")
	apitest.AdminDo(t, "GET", "/v1/tenants?region=eu", "").Wants(t, 422, "invalid_field")
	apitest.AdminDo(t, "GET", "/v1/audit?user=a;b", "").Wants(t, 400, "malformed_request")
	apitest.VendorDo(t, vendor.Key, "GET", "/api/v1/licenses?customer=A&crm_account_id=B", "").Wants(t, 422, "invalid_field")
	apitest.VendorDo(t, vendor.Key, "GET", "/api/v1/licenses?customer=", "").Wants(t, 422, "invalid_field")
}

func TestOneSpellingOfACustomer(t *testing.T) {
	vendor, p, _ := apitest.Licensed(t, onlyOverage()...)
	p.Post(apitest.PathCheckout, `{"user":"anna","product_id":"davinci"}`).Wants(t, 201, "")
	get := func(path string) *apitest.Reply {
		return apitest.VendorDo(t, vendor.Key, "GET", "/api/v1/"+path+"&consistency=linearizable", "").Wants(t, 200, "")
	}
	account, _ := get("customers?").Items()[0]["crm_account_id"].(string)
	now := apitest.Live.Shard.Now().UTC()
	days := "start_date=" + now.AddDate(0, 0, -1).Format("2006-01-02") + "&end_date=" + now.Format("2006-01-02")
	for _, path := range []string{"licenses?", "customers/search?", "billing/overage?" + days, "analytics/usage?" + days} {
		assert.Contains(t, string(get(path+"&customer="+account).Raw), string(p.Tenant), path)
		assert.NotContains(t, string(get(path+"&customer=ACC-OTHER").Raw), string(p.Tenant), path)
	}
}

func TestFiltersOfSeats(t *testing.T) {
	_, p, id := apitest.Licensed(t, endlessWith(10, 0, "/entitlement/weights", solverAndMesher, "/entitlement/seat_terms", `{"linger_seconds":600}`)...)
	owner, viewer := p.NewSession(p.NewUser("owner", core.RoleOwner)), p.NewSession(p.NewUser("vera", core.RoleViewer))
	on := func(host string) apitest.Header { return apitest.Header{"X-Hostname", host} }
	p.Post(apitest.PathCheckout, `{"user":"anna","product_id":"solver"}`, on("WS-a")).Wants(t, 201, "")
	p.Post(apitest.PathCheckout, `{"user":"ben","product_id":"mesher"}`, on("ws-b")).Wants(t, 201, "")
	left := p.Post(apitest.PathCheckout, `{"user":"cy","product_id":"mesher"}`, on("ws-c")).Wants(t, 201, "").Text("lease_id")
	p.Post(apitest.PathReturn, `{"lease_id":"`+left+`"}`).Wants(t, 200, "")
	for user, product := range map[string]string{"dee": "solver", "eve": "mesher"} {
		p.Post("/api/v1/licenses/batch", `{"operations":[{"op":"checkout","user":"`+user+`","product_id":"`+product+`","wait_seconds":600}]}`, on("ws-"+user))
	}
	p.As(owner, "PATCH", "/api/v1/privacy", `{"names":"administrators"}`).Wants(t, 200, "")
	lingering := "licenses/" + id + "/lingering"
	for path, users := range map[string]string{
		"leases?product_id=SOLVER": "[anna]", "leases?product_id=davinci": "[anna] [ben]", "leases?hostname=ws-A": "[anna]",
		"leases?hostname=ws-a&product_id=mesher": "", "queue?product_id=mesher": "[eve]", "queue?product_id=davinci": "[dee] [eve]",
		"queue?user=dee": "[dee]", "queue?hostname=WS-eve": "[eve]", lingering + "?user=cy": "[cy]", lingering + "?hostname=ws-a": "",
		"free-seats?product_id=solver": "[<nil>]", "free-seats?product_id=other": "",
	} {
		path, want := "/api/v1/"+path+"&", strings.Fields(users)
		assert.ElementsMatch(t, want, p.Listed(owner, path, "user"), path)
		if !strings.Contains(path, "?product_id") {
			want = nil // names are hidden
		}
		assert.Len(t, p.Listed(viewer, path, "user"), len(want), path)
	}
	for _, filter := range []string{"product_id=solver", "hostname=ws-b"} {
		assert.Len(t, apitest.AdminDo(t, "GET", "/v1/tenants/"+string(p.Tenant)+"/leases?"+filter, "").Items(), 1)
	}
	assert.Empty(t, p.As(owner, "GET", "/api/v1/licenses?product_id=other", "").Wants(t, 200, "").Items())
}
