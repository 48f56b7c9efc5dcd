package api

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

// TestAnalyticsQueries: every parameter has its limits.
func TestAnalyticsQueries(t *testing.T) {
	vendor, _ := apitest.NewVendor(t)
	for query, parameter := range map[string]string{
		"":                       "start_date",
		"?start_date=2026-11-01": "end_date",
		"?start_date=2026-02-29&end_date=2026-03-01":                     "start_date",
		"?start_date=2026-03-02&end_date=2026-03-01":                     "end_date",
		"?start_date=1969-12-31&end_date=1970-01-02":                     "start_date",
		"?start_date=2025-01-01&end_date=2026-01-02":                     "end_date",
		"?start_date=2026-10-01&end_date=2026-11-01&resolution=hour":     "end_date",
		"?start_date=2020-01-01&end_date=2025-01-01&resolution=month":    "end_date",
		"?start_date=2026-10-01&end_date=2026-11-01&resolution=minute":   "resolution",
		"?start_date=2026-10-01&end_date=2026-10-01&customer_crm_id=%00": "customer_crm_id",
	} {
		r := apitest.VendorDo(t, vendor.Key, "GET", "/api/v1/analytics/usage"+query, "").Wants(t, 422, "invalid_field")
		require.Contains(t, string(r.Raw), `"parameter":"`+parameter+`"`, query)
	}
	apitest.VendorDo(t, vendor.Key, "GET", "/api/v1/analytics/usage?start_date=2024-02-29&end_date=2024-02-29&resolution=hour", "").Wants(t, 200, "")
	apitest.VendorDo(t, vendor.Key, "GET", "/api/v1/analytics/usage?start_date=2024-02-29&end_date=2024-02-29", "", apitest.Header{"X-Min-Index", "g1"}).Wants(t, 422, "invalid_field")
	apitest.VendorDo(t, vendor.Key, "GET", "/api/v1/analytics/heatmap?start_date=2026-01-01&end_date=2026-04-03", "").Wants(t, 422, "invalid_field")
}
