package api

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

const solverAndMesher = `[{"product_id":"solver","units":5,"version":"*"},{"product_id":"mesher","units":2}]`

func TestUsageAndCostsSayWhatRan(t *testing.T) {
	vendor, p, id := apitest.Licensed(t, endlessWith(0, 30, "/entitlement/weights", solverAndMesher)...)
	owner := p.NewSession(p.NewUser("owner", core.RoleOwner))
	read := func(path string, names ...string) []string { return p.Listed(owner, "/api/v1/"+path, names...) }
	for _, what := range []string{`"solver","version":"2026.1"`, `"solver","version":"2027.1","count":2`, `"mesher"`, `"davinci"`} {
		p.Post(apitest.PathCheckout, `{"user":"anna","project":"eq","product_id":`+what+`}`).Wants(t, 201, "")
	}
	runs := "licenses/" + id + "/runs?"
	ran := []string{"[mesher <nil> 1]", "[solver 2026.1 1]", "[solver 2027.1 1]"}
	require.Equal(t, ran, read(runs, "product_id", "version", "checkouts"))
	sold := apitest.VendorDo(t, vendor.Key, "GET", "/api/v1/"+runs+"consistency=linearizable", "").Wants(t, 200, "")
	require.Len(t, sold.Items(), len(ran))
	apitest.Members(t, sold.Items()[2], `{"product_id":"solver","version":"2027.1","checkouts":1}`)
	require.Empty(t, read(runs+"period=2020-01&"))
	stranger, _ := apitest.NewVendor(t)
	apitest.VendorDo(t, stranger.Key, "GET", "/api/v1/"+runs, "").Wants(t, 404, "not_found")

	const budget = `{"by":%q,"id":"anna","currency":"EUR","amount":100000}`
	p.As(owner, "PUT", "/api/v1/budgets", fmt.Sprintf(budget, "product")).Wants(t, 422, "invalid_field")
	p.As(owner, "PUT", "/api/v1/budgets", fmt.Sprintf(budget, "person")).Wants(t, 200, "")
	require.Equal(t, []string{"[9000.00]"}, read("budgets?", "spent"))
	costs := map[string][]string{
		"person":  {"[anna 9000.00]"},
		"project": {"[eq 9000.00]"},
		"product": {"[solver 7500.00]", "[mesher 1000.00]", "[davinci 500.00]"},
		"version": {"[solver 2027.1 5000.00]", "[solver 2026.1 2500.00]", "[mesher 1000.00]", "[davinci 500.00]"},
	}
	for by, want := range costs {
		require.Equal(t, want, read("costs/breakdown?by="+by+"&", "name", "overage_cost"), by)
	}

	p.As(owner, "POST", "/api/v1/privacy/erasures", `{"names":["anna"]}`).Wants(t, 202, "")
	require.Eventually(t, func() bool {
		p.Review()
		return p.Listed(owner, "/api/v1/privacy/erasures?", "status")[0] == "[done]"
	}, time.Minute, 20*time.Millisecond)
	require.Equal(t, []string{"[unassigned 9000.00]"}, read("costs/breakdown?by=person&", "kind", "overage_cost"))
	require.Equal(t, costs["version"], read("costs/breakdown?by=version&", "name", "overage_cost"))
}

func TestProductsOfAPoolInItsQueueAndAlert(t *testing.T) {
	_, p, id := apitest.Licensed(t, endlessWith(10, 0, "/entitlement/weights", solverAndMesher)...)
	owner := p.NewSession(p.NewUser("owner", core.RoleOwner))
	read := func(path string, names ...string) []string { return p.Listed(owner, "/api/v1/"+path, names...) }
	take := func(what string) *apitest.Reply {
		return p.Post(apitest.PathCheckout, `{"user":"anna","product_id":`+what+`}`)
	}
	lease := take(`"solver","count":2`).Wants(t, 201, "").Text("lease_id")
	take(`"solver"`).Wants(t, 409, "license_unavailable")
	take(`"mesher"`).Wants(t, 409, "license_unavailable")
	p.Alert(func(a *license.Alert) bool { return a.Count == 2 })
	require.Equal(t, []string{"[open davinci " + id + "]"}, read("alerts?", "status", "product_id", "license_id"))

	ticket := p.Post("/api/v1/licenses/batch", `{"operations":[{"op":"checkout","user":"anna","product_id":"solver","version":"2027.1","wait_seconds":600}]}`)
	require.Contains(t, string(ticket.Raw), `"count":1,"version":"2027.1","pool_product_id":"davinci","units":5`)
	require.ElementsMatch(t, []string{"[lease solver 2]", "[ticket solver 1]"}, read("leavers/anna?", "kind", "name", "count"))

	p.As(owner, "POST", "/api/v1/leavers/anna/offboard", `{}`).Wants(t, 200, "")
	p.Review()
	require.Equal(t, []string{"[resolved]"}, read("alerts?", "status"))
	p.Post(apitest.PathHeartbeat, `{"lease_id":"`+lease+`"}`)
	require.Equal(t, []string{"[solver]"}, read("audit?action=heartbeat", "product"))
}
