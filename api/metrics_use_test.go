package api

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

// TestMetricsOfProducts: a tenant, its vendor and the operators see the same use, and nobody sees another's.
func TestMetricsOfProducts(t *testing.T) {
	v, vendor := apitest.NewVendor(t)
	rival, _ := apitest.NewVendor(t)
	apitest.NewPool(t, 1, 0).Checkout("u").Wants(t, 201, "")
	p := apitest.NewPool(t, 1, 0)
	p.Product = "cam"
	v.NewLicense(apitest.Generation(p.Tenant, "cam", "/entitlement", `{"total_licenses":5,"commit_qty":2,"max_overage":3,
		"pricing":{"commit_fee_monthly":100,"overage_per_use":50.25,"currency":"EUR"}}`)).Wants(t, 201, "")
	for i := range 5 {
		p.Checkout(fmt.Sprint("user", i)).Wants(t, 201, "")
	}
	p.Checkout("late").Wants(t, 409, "overage_max_exceeded")
	p.Queued("patient")

	want := strings.Split(strings.NewReplacer("$T", `tenant="`+string(p.Tenant)+`"`, "$V", `vendor="`+string(vendor)+`"`).Replace(
		`cloudlicenses_checkouts_total{product="cam",$T,type="commit",$V} 2
cloudlicenses_checkouts_total{product="cam",$T,type="overage",$V} 3
cloudlicenses_checkouts_waiting{product="cam",$T,$V} 1
cloudlicenses_licenses_end_timestamp_seconds{product="cam",$T,$V} +Inf
cloudlicenses_month_overage_cost{currency="EUR",product="cam",$T,$V} 150.75
cloudlicenses_month_overage_uses{product="cam",$T,$V} 3
cloudlicenses_refusals_total{product="cam",reason="no_seat",$T,$V} 1
cloudlicenses_refusals_total{product="cam",reason="other",$T,$V} 0
cloudlicenses_seats{product="cam",$T,$V} 5
cloudlicenses_seats_committed{product="cam",$T,$V} 2
cloudlicenses_seats_in_use{product="cam",$T,type="commit",$V} 2
cloudlicenses_seats_in_use{product="cam",$T,type="overage",$V} 3`), "\n")
	key, _ := p.NewKey(core.ScopeMetrics, time.Time{})
	own := p.Do("GET", "/api/v1/metrics", "", apitest.Header{"Authorization", "Bearer " + key}).Wants(t, 200, "")
	require.Equal(t, "text/plain; version=0.0.4; charset=utf-8", own.Header.Get("Content-Type"))
	require.Equal(t, want, apitest.Samples(own, `"cam"`))
	require.Len(t, apitest.Samples(own, `"cad"`), len(want), "a product that nobody has asked for has its zeros")
	require.Equal(t, apitest.Samples(own, "tenant="), apitest.Samples(own, string(p.Tenant)))

	made := apitest.VendorDo(t, v.Key, "POST", "/api/v1/keys", `{"app_name":"Prometheus","scopes":["metrics:read"]}`).Wants(t, 201, "")
	require.Equal(t, want, apitest.Samples(apitest.VendorDo(t, made.Text("api_key"), "GET", "/api/v1/metrics", "").Wants(t, 200, ""), "tenant="))
	require.Equal(t, []string{"cloudlicenses_products_omitted 0"}, apitest.Samples(apitest.VendorDo(t, rival.Key, "GET", "/api/v1/metrics", "").Wants(t, 200, ""), ""))
	apitest.VendorDo(t, v.Key, "POST", "/api/v1/keys", `{"app_name":"x","scopes":["metrics:read","license:return"]}`).Wants(t, 422, "invalid_field")

	node := apitest.AdminDo(t, "GET", "/metrics", "")
	require.Empty(t, apitest.Samples(node, "overage_cost"), "no token is needed here")
	require.Contains(t, string(node.Raw), `product="`)
	if slices.Contains(apitest.Samples(node, ""), "cloudlicenses_products_omitted 0") { // else other tests' products may have been asked for more
		require.Equal(t, append(want[:4:4], want[5:]...), apitest.Samples(node, `tenant="`+string(p.Tenant)+`"`))
	}
	require.Len(t, apitest.Samples(node, "cloudlicenses_replica_lag_seconds{"), 3)
	require.Contains(t, apitest.Samples(node, "cloudlicenses_members{"), `cloudlicenses_members{state="alive"} 1`)
}
