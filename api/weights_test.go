package api

import (
	"fmt"
	"strings"
	"testing"

	"github.com/golang-jwt/jwt/v5"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

func TestWeightsAttributesAndJobs(t *testing.T) {
	const weights = `[{"product_id":"hpc","units":1},{"product_id":"solver","units":5,"version":"<=2027"}]`
	const attributes = `{"edition":"<pro> \"x\"","nodes":""}`
	_, p, id := apitest.Licensed(t, endlessWith(14, 0,
		"/entitlement/weights", `[{"product_id":"solver","units":5,"version":"<=2027"},{"product_id":"hpc"}]`, "/entitlement/attributes", attributes)...)
	apitest.Members(t, p.Do("GET", "/api/v1/licenses/"+id+"?consistency=linearizable", "").Body, `{"weights":`+weights+`,"attributes":`+attributes+`}`)

	job := `{"product_id":"solver","version":"2027.1","user":"anna","token":true,"with":[{"product_id":"hpc","count":%d}]%s}`
	refused := p.Post(apitest.PathCheckout, fmt.Sprintf(job, 10, "")).Wants(t, 409, "license_unavailable")
	require.Equal(t, "hpc", refused.Text("product_id"))
	require.Equal(t, "product hpc: 15 units were asked for, and the license has 14", refused.Text("detail"))
	granted := p.Post(apitest.PathCheckout, fmt.Sprintf(job, 8, "")).Wants(t, 201, "")
	apitest.Members(t, granted.Body, `{"product_id":"solver","count":1,"pool_product_id":"davinci","units":5,"attributes":`+attributes+`}`)
	beat := p.Post(apitest.PathHeartbeat, `{"lease_id":"`+granted.Text("lease_id")+`","token":true}`).Wants(t, 200, "")
	leases := p.Do("GET", "/api/v1/leases?consistency=linearizable", "").Items()
	apitest.Members(t, leases[0], `{"version":"2027.1","job_id":"`+granted.Text("lease_id")+`"}`)
	for _, token := range []string{granted.Text("token"), beat.Text("token")} {
		claims := jwt.MapClaims{}
		_, _, err := jwt.NewParser(jwt.WithJSONNumber()).ParseUnverified(token, claims)
		require.NoError(t, err)
		apitest.Members(t, map[string]any(claims), fmt.Sprintf(`{"prd":"solver","cnt":1,"atr":%s,"with":[{"jti":%q,"lic":%q,"vnd":%q,"prd":"hpc","cnt":8,"atr":%[1]s}]}`,
			attributes, leases[1]["lease_id"], id, claims["vnd"]))
	}
	batch := p.Post("/api/v1/licenses/batch", `{"operations":[{"op":"checkout",`+fmt.Sprintf(job, 2, `,"wait_seconds":5`)[1:]+`]}`).Wants(t, 200, "")
	require.Contains(t, string(batch.Raw), `"with":[{"product_id":"hpc","count":2}],"place":`)

	for with, pointer := range map[string]string{
		`[{"product_id":"Solver"}]`: "/with/0/product_id", `[{"count":2}]`: "/with/0/product_id", `[{"product_id":"hpc","count":0}]`: "/with/0/count", `["hpc"]`: "/with/0",
	} {
		reply := p.Post(apitest.PathCheckout, `{"product_id":"solver","user":"anna","with":`+with+`}`).Wants(t, 422, "invalid_field")
		require.Contains(t, string(reply.Raw), `"`+pointer+`"`)
	}
}

func TestHigherWeightIsScheduled(t *testing.T) {
	weights := func(units int) string { return fmt.Sprintf(`[{"product_id":"solver","units":%d}]`, units) }
	vendor, p, id := apitest.Licensed(t, endlessWith(10, 0, "/entitlement/weights", weights(5))...)
	amend := func(list string, status int, code string) *apitest.Reply {
		return apitest.VendorDo(t, vendor.Key, "PATCH", "/api/v1/licenses/"+id, `{"entitlement":{"weights":`+list+`},`+fromNextMonth()+`}`).Wants(t, status, code)
	}
	for _, list := range []string{weights(0), `[{"product_id":"solver"},{"product_id":"solver"}]`, `[{"product_id":"solver"},{"product_id":"davinci"}]`} {
		amend(list, 422, "invalid_field")
	}
	p.GiveBack(p.Post(apitest.PathCheckout, `{"product_id":"solver","user":"anna"}`).Wants(t, 201, ""))
	for _, list := range []string{weights(6), `[]`} {
		require.JSONEq(t, weights(5), amend(list, 200, "").Member(t, "in_force", "entitlement", "weights"))
	}
	p.Post(apitest.PathCheckout, `{"product_id":"solver","user":"anna","count":2}`).Wants(t, 201, "")
	require.Nil(t, amend(weights(5), 200, "").Body["in_force"])
}

// TestAddOnHasTheWeightsOfTheLicenseBesideIt, and keeps them once it is alone.
func TestAddOnHasTheWeightsOfTheLicenseBesideIt(t *testing.T) {
	vendor, p, id := apitest.Licensed(t, endlessWith(10, 0, "/entitlement/weights", `[{"product_id":"solver","units":5}]`)...)
	generate := func(opportunity string, more ...string) string {
		request := apitest.Generation(p.Tenant, "davinci", endlessWith(10, 0, append(more, "/crm_opportunity_id", opportunity)...)...)
		return vendor.NewLicense(request).Wants(t, 201, "").Text("license_id")
	}
	solvers := func(count, status int, code string) {
		t.Helper()
		r := p.Post(apitest.PathCheckout, fmt.Sprintf(`{"product_id":"solver","user":"anna","count":%d}`, count)).Wants(t, status, code)
		if status == 201 {
			p.GiveBack(r)
		}
	}
	generate(`"more"`, "/add_on", "true")
	apitest.VendorDo(t, vendor.Key, "POST", "/api/v1/licenses/"+id+"/annul", "").Wants(t, 200, "")
	solvers(2, 201, "")
	generate(`"heavier"`, "/entitlement/weights", `[{"product_id":"solver","units":10}]`)
	solvers(2, 201, "")
	solvers(3, 409, "license_unavailable")
}

// TestSuccessorInheritsWhatItsRequestOmits, as those of the CRMs do.
func TestSuccessorInheritsWhatItsRequestOmits(t *testing.T) {
	const weights, attributes = `[{"product_id":"solver","units":5}]`, `{"edition":"pro"}`
	vendor, p, _ := apitest.Licensed(t, "/contract/end_date", `"2090-12-31"`, "/contract/auto_renew", "false",
		"/entitlement/weights", weights, "/entitlement/attributes", attributes, "/entitlement/seat_terms", `{"share":"user"}`)
	request := func(year int, more ...string) string {
		return apitest.Generation(p.Tenant, "davinci", append([]string{
			"/crm_opportunity_id", fmt.Sprintf(`"renewal-%d"`, year), "/contract/auto_renew", "false",
			"/contract/start_date", fmt.Sprintf(`"%d-01-01"`, year), "/contract/end_date", fmt.Sprintf(`"%d-12-31"`, year),
		}, more...)...)
	}
	for i, c := range []struct {
		sent                       []string
		weights, attributes, share bool
		annulled                   bool
	}{
		{weights: true, attributes: true, share: true},
		{sent: []string{"/add_on", "true", "/contract/start_date", `"2091-06-01"`, "/contract/end_date", `"2091-12-31"`}, weights: true, attributes: true, share: true},
		{sent: []string{"/add_on", "true", "/contract/start_date", `"2091-06-01"`}, weights: true, attributes: true, share: true},
		{sent: []string{"/entitlement/weights", weights}, weights: true, attributes: true, share: true},
		{sent: []string{"/entitlement/weights", "[]"}, attributes: true, share: true, annulled: true},
		{sent: []string{"/entitlement/attributes", "{}"}, weights: true, share: true},
		{sent: []string{"/entitlement/seat_terms", `{"share":"none"}`}, weights: true},
		{sent: []string{"/entitlement/weights", "[]"}},
		{},
	} {
		path := "/api/v1/licenses/" + vendor.NewLicense(request(2091+i, c.sent...)).Wants(t, 201, "").Text("license_id")
		shown := string(apitest.VendorDo(t, vendor.Key, "GET", path+"?consistency=linearizable", "").Wants(t, 200, "").Raw)
		for term, has := range map[string]bool{weights: c.weights, attributes: c.attributes, `"share":"user"`: c.share} {
			require.Equal(t, has, strings.Contains(shown, term), "year %d, %s: %s", i, term, shown)
		}
		if c.annulled {
			apitest.VendorDo(t, vendor.Key, "POST", path+"/annul", "").Wants(t, 200, "")
		}
	}
	vendor.NewLicense(request(2091)).Wants(t, 200, "")
	vendor.NewLicense(request(2091, "/entitlement/weights", "[]")).Wants(t, 409, "opportunity_conflict")
}

func TestOverageRecordsSayWhatRan(t *testing.T) {
	vendor, p, id := apitest.Licensed(t, endlessWith(0, 10, "/entitlement/weights", `[{"product_id":"solver","units":5}]`)...)
	p.Post(apitest.PathCheckout, `{"product_id":"solver","version":"9.1.0","user":"anna"}`).Wants(t, 201, "")
	p.Post(apitest.PathCheckout, `{"product_id":"davinci","user":"ben"}`).Wants(t, 201, "")
	page := apitest.VendorDo(t, vendor.Key, "GET", "/api/v1/billing/overage/records?consistency=linearizable&license_id="+id, "").Wants(t, 200, "")
	require.Len(t, page.Items(), 2, string(page.Raw))
	apitest.Members(t, page.Items()[0], `{"product_id":"solver","version":"9.1.0","uses":5}`)
	require.NotContains(t, page.Items()[1], "product_id")
	require.NotContains(t, string(page.Raw), "anna")
}
