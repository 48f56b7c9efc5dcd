package api

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// samples returns the lines of a scrape that contain a text.
func samples(r *reply, with string) (lines []string) {
	for line := range strings.Lines(string(r.raw)) {
		if !strings.HasPrefix(line, "#") && strings.Contains(line, with) {
			lines = append(lines, strings.TrimSuffix(line, "\n"))
		}
	}
	return lines
}

// TestMetricsOfProducts: a tenant, its vendor and the operators see the same use, and nobody sees another's.
func TestMetricsOfProducts(t *testing.T) {
	v, vendor := newVendor(t)
	rival, _ := newVendor(t)
	newPool(t, 1, 0).checkout("u").wants(t, 201, "")
	p := newPool(t, 1, 0)
	p.product = "cam"
	v.newLicense(generation(p.tenant, "cam", "/entitlement", `{"total_licenses":5,"commit_qty":2,"max_overage":3,
		"pricing":{"commit_fee_monthly":100,"overage_per_use":50.25,"currency":"EUR"}}`)).wants(t, 201, "")
	for i := range 5 {
		p.checkout(fmt.Sprint("user", i)).wants(t, 201, "")
	}
	p.checkout("late").wants(t, 409, "overage_max_exceeded")
	p.queued("patient")

	want := strings.Split(strings.NewReplacer("$T", `tenant="`+string(p.tenant)+`"`, "$V", `vendor="`+string(vendor)+`"`).Replace(
		`cloudlicenses_checkouts_total{product="cam",$T,type="commit",$V} 2
cloudlicenses_checkouts_total{product="cam",$T,type="overage",$V} 3
cloudlicenses_checkouts_waiting{product="cam",$T,$V} 1
cloudlicenses_month_overage_cost{currency="EUR",product="cam",$T,$V} 150.75
cloudlicenses_month_overage_uses{product="cam",$T,$V} 3
cloudlicenses_refusals_total{product="cam",reason="no_seat",$T,$V} 1
cloudlicenses_refusals_total{product="cam",reason="other",$T,$V} 0
cloudlicenses_seats{product="cam",$T,$V} 5
cloudlicenses_seats_committed{product="cam",$T,$V} 2
cloudlicenses_seats_in_use{product="cam",$T,type="commit",$V} 2
cloudlicenses_seats_in_use{product="cam",$T,type="overage",$V} 3`), "\n")
	key, _ := p.newKey(core.ScopeMetrics, time.Time{})
	own := p.do("GET", "/api/v1/metrics", "", header{"Authorization", "Bearer " + key}).wants(t, 200, "")
	require.Equal(t, "text/plain; version=0.0.4; charset=utf-8", own.Header.Get("Content-Type"))
	require.Equal(t, want, samples(own, `"cam"`))
	require.Len(t, samples(own, `"cad"`), len(want), "a product that nobody has asked for has its zeros")
	require.Equal(t, samples(own, "tenant="), samples(own, string(p.tenant)))

	made := vendorDo(t, v.key, "POST", "/api/v1/keys", `{"app_name":"Prometheus","scopes":["metrics:read"]}`).wants(t, 201, "")
	require.Equal(t, want, samples(vendorDo(t, made.text("api_key"), "GET", "/api/v1/metrics", "").wants(t, 200, ""), "tenant="))
	require.Equal(t, []string{"cloudlicenses_products_omitted 0"}, samples(vendorDo(t, rival.key, "GET", "/api/v1/metrics", "").wants(t, 200, ""), ""))
	vendorDo(t, v.key, "POST", "/api/v1/keys", `{"app_name":"x","scopes":["metrics:read","license:return"]}`).wants(t, 422, "invalid_field")

	page := live.server.useOfLedGroups()
	require.NotEmpty(t, page.Items)
	node := adminDo(t, "GET", "/metrics", "")
	require.Empty(t, samples(node, "overage_cost"), "no token is needed here")
	if page.Omitted == 0 { // else other tests' products may have been asked for more
		require.Equal(t, append(want[:3:3], want[4:]...), samples(node, `tenant="`+string(p.tenant)+`"`))
	}
	require.Len(t, samples(node, "cloudlicenses_replica_lag_seconds{"), 3)
	require.Contains(t, samples(node, "cloudlicenses_members{"), `cloudlicenses_members{state="alive"} 1`)
}

// TestProductOfAMovingTenant is counted once, although two groups report it.
func TestProductOfAMovingTenant(t *testing.T) {
	use := license.ProductUse{TenantID: "acme", VendorID: "v", ProductID: "cad", Total: 1, CommitQty: 2, CommitInUse: 3, OverageInUse: 4, Waiting: 5,
		CommitCheckouts: 6, OverageCheckouts: 7, NoSeat: 8, OtherRefusals: 9, OverageUses: 10}
	c := tenantsCall()
	c.sendMetrics(&license.UsePage{Items: []license.ProductUse{use, use}, Omitted: 11})
	var values []string
	for _, line := range samples(&reply{raw: c.ctx.Response.Body()}, "") {
		values = append(values, strings.NewReplacer("cloudlicenses_", "", `product="cad",`, "", `tenant="acme",`, "", `vendor="v"`, "").Replace(line))
	}
	require.Equal(t, []string{
		`checkouts_total{type="commit",} 6`, `checkouts_total{type="overage",} 7`, `checkouts_waiting{} 5`, `month_overage_uses{} 10`, `products_omitted 11`,
		`refusals_total{reason="no_seat",} 8`, `refusals_total{reason="other",} 9`, `seats{} 1`, `seats_committed{} 2`,
		`seats_in_use{type="commit",} 3`, `seats_in_use{type="overage",} 4`,
	}, values)
}

// TestEveryProductAndCurrencyIsScraped, and only what grows is a counter.
func TestEveryProductAndCurrencyIsScraped(t *testing.T) {
	c := tenantsCall()
	c.sendMetrics(&license.UsePage{Items: []license.ProductUse{
		{}, {}, {TenantID: "t"}, {VendorID: "v"}, {ProductID: "p", OverageCosts: []license.Cost{{Currency: "EUR", Minor: 150}, {Currency: "JPY", Minor: 7}}},
	}})
	page := &reply{raw: c.ctx.Response.Body()}
	require.Len(t, samples(page, "seats_committed"), 4)
	require.Equal(t, []string{
		`cloudlicenses_month_overage_cost{currency="EUR",product="p",tenant="",vendor=""} 1.5`, `cloudlicenses_month_overage_cost{currency="JPY",product="p",tenant="",vendor=""} 7`,
	}, samples(page, "overage_cost"))
	for _, kind := range regexp.MustCompile(`# TYPE (\w+) (\w+)`).FindAllStringSubmatch(string(page.raw), -1) {
		require.Equal(t, map[bool]string{true: "counter", false: "gauge"}[strings.HasSuffix(kind[1], "_total")], kind[2], kind[1])
	}
}
