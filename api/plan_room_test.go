package api

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

// onStartup returns a tenant with one of its plan's 100 seats in use, and the request for a sale to it.
func onStartup(t *testing.T) (*apitest.Pool, func(opportunity string, seats int, more ...string) string) {
	p := apitest.NewPool(t, 1, 0)
	apitest.AdminDo(t, "PATCH", "/v1/tenants/"+string(p.Tenant), `{"plan":"startup"}`).Wants(t, 200, "")
	return p, func(opportunity string, seats int, more ...string) string {
		n := fmt.Sprint(seats)
		return apitest.Generation(p.Tenant, "fem", append(more, "/crm_opportunity_id", fmt.Sprintf("%q", opportunity),
			"/entitlement/total_licenses", n, "/entitlement/commit_qty", n, "/entitlement/max_overage", "0")...)
	}
}

func inDays(days int) string { return time.Now().UTC().AddDate(0, 0, days).Format(`"2006-01-02"`) }

func TestPlanCountsALicenseOrItsSuccessor(t *testing.T) {
	vendor, _ := apitest.NewVendor(t)
	_, sale := onStartup(t)
	old := vendor.NewLicense(sale("old", 60, "/contract/start_date", inDays(0), "/contract/end_date", inDays(90), "/contract/auto_renew", "true")).Wants(t, 201, "")
	next := []string{"/contract/start_date", inDays(91), "/contract/end_date", inDays(400)}

	large := vendor.NewLicense(sale("too large", 120, next...)).Wants(t, 201, "")
	apitest.Members(t, large.Body, `{"status":"generated","waits_for_plan":{"seats_needed":120,"max_seats":100,"max_vendors":3}}`)
	require.Equal(t, "true", apitest.VendorDo(t, vendor.Key, "GET", "/api/v1/licenses/"+old.Text("license_id")+"?consistency=linearizable", "").Member(t, "contract", "auto_renew"))
	apitest.VendorDo(t, vendor.Key, "POST", "/api/v1/licenses/"+large.Text("license_id")+"/annul", "").Wants(t, 200, "")

	require.Equal(t, "provisioned", vendor.NewLicense(sale("fits", 62, next...)).Wants(t, 201, "").Text("status"))
}

func TestTrialIsKeptForASaleThatWouldWait(t *testing.T) {
	vendor, _ := apitest.NewVendor(t)
	_, sale := onStartup(t)
	vendor.NewLicense(sale("trial", 5, "/entitlement/pricing/commit_fee_monthly", "0")).Wants(t, 201, "")
	require.Contains(t, vendor.NewLicense(sale("fits", 99)).Wants(t, 409, "already_exists").Text("detail"), "revoke the trial")
	// The other vendor's seat counts, and is not named.
	require.Contains(t, vendor.NewLicense(sale("waits", 100)).Wants(t, 409, "already_exists").Text("detail"), "need 100 seats, and the plan has 100 for all its vendors. Keep the trial")
}
