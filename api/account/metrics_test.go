package account

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest/edgetest"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
)

// TestUseIsSummedOverGroups: a node has the 200 products that were asked for most, and a vendor 10,000.
func TestUseIsSummedOverGroups(t *testing.T) {
	node, script, _ := apitest.OperatorsScript(t)
	node.Now = time.UnixMilli(5000)
	var asked []license.SumUse
	shardtest.Query(script, license.QueryUse, func(_ core.TenantID, q *license.SumUse) license.UsePage {
		asked = append(asked, *q)
		return license.UsePage{Items: make([]license.ProductUse, q.Limit-1), Omitted: 10}
	})
	all := serviceOf(node.Server).useOfLedGroups(t.Context())
	require.Equal(t, []int64{200, 218}, []int64{int64(len(all.Items)), all.Omitted})
	node.Steps, node.Failing = nil, 1
	require.Len(t, serviceOf(node.Server).useOfLedGroups(t.Context()).Items, 199, "a group that can't answer is left out")
	node.Failing = 0
	c := edgetest.NewCall(node.Server)
	c.Vendor = "vector"
	serviceOf(node.Server).serveVendorMetrics(c)
	require.Contains(t, string(c.HTTP.Response.Body()), "cloudlicenses_products_omitted 10018\n")
	c.Tenant = "acme"
	serveMetrics(c)
	now := license.Access{NowMillis: 5000}
	require.Equal(t, []license.SumUse{{Access: now, UsedOnly: true, Limit: 200}, {Access: now, VendorID: "vector", Limit: 10_000}}, []license.SumUse{asked[0], asked[3]})
	require.EqualValues(t, 10_000, asked[5].Limit)
}

// TestProductOfAMovingTenant is counted once, although two groups report it.
func TestProductOfAMovingTenant(t *testing.T) {
	use := license.ProductUse{TenantID: "acme", VendorID: "v", ProductID: "cad", Total: 1, CommitQty: 2, CommitInUse: 3, OverageInUse: 4, Waiting: 5,
		CommitCheckouts: 6, OverageCheckouts: 7, NoSeat: 8, OtherRefusals: 9, OverageUses: 10, EndMillis: 12_000}
	c := edgetest.TenantsCall()
	sendMetrics(c, &license.UsePage{Items: []license.ProductUse{use, use}, Omitted: 11})
	var values []string
	for _, line := range apitest.Samples(&apitest.Reply{Raw: c.HTTP.Response.Body()}, "") {
		values = append(values, strings.NewReplacer("cloudlicenses_", "", `product="cad",`, "", `tenant="acme",`, "", `vendor="v"`, "").Replace(line))
	}
	require.Equal(t, []string{
		`products_omitted 11`, `checkouts_total{type="commit",} 6`, `checkouts_total{type="overage",} 7`, `checkouts_waiting{} 5`,
		`licenses_end_timestamp_seconds{} 12`, `month_overage_uses{} 10`,
		`refusals_total{reason="no_seat",} 8`, `refusals_total{reason="other",} 9`, `seats{} 1`, `seats_committed{} 2`,
		`seats_in_use{type="commit",} 3`, `seats_in_use{type="overage",} 4`,
	}, values)
}

// TestEveryProductAndCurrencyIsScraped, and only what grows is a counter.
func TestEveryProductAndCurrencyIsScraped(t *testing.T) {
	c := edgetest.TenantsCall()
	sendMetrics(c, &license.UsePage{Items: []license.ProductUse{
		{}, {}, {TenantID: "t"}, {VendorID: "v"}, {ProductID: "p", OverageCosts: []license.Cost{{Currency: "EUR", Minor: 150}, {Currency: "JPY", Minor: 7}}},
	}})
	page := &apitest.Reply{Raw: c.HTTP.Response.Body()}
	require.Len(t, apitest.Samples(page, "seats_committed"), 4)
	require.Empty(t, apitest.Samples(page, "licenses_end"), "an unknown end is not 1970")
	require.Equal(t, []string{
		`cloudlicenses_month_overage_cost{currency="EUR",product="p",tenant="",vendor=""} 1.5`, `cloudlicenses_month_overage_cost{currency="JPY",product="p",tenant="",vendor=""} 7`,
	}, apitest.Samples(page, "overage_cost"))
	for _, kind := range regexp.MustCompile(`# TYPE (\w+) (\w+)`).FindAllStringSubmatch(string(page.Raw), -1) {
		require.Equal(t, map[bool]string{true: "counter", false: "gauge"}[strings.HasSuffix(kind[1], "_total")], kind[2], kind[1])
	}
}
