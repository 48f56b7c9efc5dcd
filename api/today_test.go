package api

import (
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

const pathToday = "/api/v1/today?consistency=linearizable"

// todayOf returns the items of a reply, without their times.
func todayOf(t *testing.T, r *apitest.Reply) []core.TodayItem {
	t.Helper()
	var all core.Today
	require.NoError(t, json.Unmarshal(r.Wants(t, 200, "").Raw, &all))
	for i := range all.Items {
		all.Items[i].Since = time.Time{}
	}
	return all.Items
}

func kindsOf(items []core.TodayItem) (kinds []core.TodayKind) {
	for _, it := range items {
		kinds = append(kinds, it.Kind)
	}
	return kinds
}

// TestTodayOfSeats: who is turned away is the customer's first item, and the vendor's lead until the
// license is large enough.
func TestTodayOfSeats(t *testing.T) {
	vendor, tenant, id := apitest.Licensed(t, "/entitlement/total_licenses", "2", "/entitlement/commit_qty", "2", "/entitlement/max_overage", "0", "/contract/end_date", `"2099-12-31"`)
	stranger, _ := apitest.NewVendor(t)
	vendorID, _ := vendor.Tenant.Vendor()
	tenant.Product = "davinci"
	owner := tenant.Admin()
	mine := func() []core.TodayItem { return todayOf(t, tenant.As(owner, "GET", pathToday, "")) }
	leads := func(v *apitest.Pool) []core.TodayItem {
		return todayOf(t, apitest.VendorDo(t, v.Key, "GET", pathToday, ""))
	}
	require.Empty(t, mine())

	tenant.Checkout("alice").Wants(t, 201, "")
	tenant.Checkout("bea").Wants(t, 201, "")
	want := core.TodayItem{
		Kind: "seats_full", Severity: "info", LicenseID: core.LicenseID(id), Product: "Product davinci",
		VendorID: vendorID, Vendor: apitest.VendorName(vendorID), Seats: 2, Full: true,
	}
	require.Equal(t, []core.TodayItem{want}, mine())
	require.Equal(t, []core.TodayKind{"invoicing_setup"}, kindsOf(leads(vendor)))
	apitest.VendorDo(t, vendor.Key, "PUT", "/api/v1/billing/settings", `{"issuer":"vendor"}`).Wants(t, 200, "")
	require.Empty(t, leads(vendor))

	for _, user := range []string{"chen", "dario", "chen", "elif"} {
		tenant.Checkout(user).Wants(t, 409, "license_unavailable")
	}
	want.Kind, want.Severity, want.People = "seats_short", "urgent", 3
	require.Equal(t, []core.TodayItem{want}, mine())
	require.Equal(t, []core.TodayItem{{
		Kind: "demand_lost", Severity: "warning", LicenseID: want.LicenseID, Product: "Product davinci",
		CRMAccount: "ACC-" + string(tenant.Tenant), Customer: "Customer AG", Seats: 3, People: 3, Days: 1,
	}}, leads(vendor))
	require.Empty(t, leads(stranger))

	hours := tenant.As(owner, "GET", "/api/v1/today/seats?consistency=linearizable", "").Wants(t, 200, "").Body["items"].([]any)
	require.Len(t, hours, 24)
	require.Equal(t, json.Number("0"), hours[0].(map[string]any)["peak_in_use"])
	require.Equal(t, json.Number("2"), hours[23].(map[string]any)["peak_in_use"])

	apitest.VendorDo(t, vendor.Key, "PATCH", "/api/v1/licenses/"+id, `{"entitlement":{"total_licenses":5,"commit_qty":5}}`).Wants(t, 200, "")
	require.Empty(t, leads(vendor))
	want.Severity, want.Seats, want.Full = "warning", 5, false
	require.Equal(t, []core.TodayItem{want}, mine())
}

// TestTodayOfContracts: contracts that end together share an item, and each role sees its own.
func TestTodayOfContracts(t *testing.T) {
	ends := func(days int, renews string) []string {
		return []string{"/contract/start_date", `"2025-01-01"`, "/contract/end_date", fmt.Sprintf("%q", apitest.DayFromNow(days)), "/contract/auto_renew", renews}
	}
	vendor, tenant, id := apitest.Licensed(t, append(ends(10, "false"), "/entitlement/commit_qty", "0", "/entitlement/total_licenses", "15")...)
	vendor.NewLicense(apitest.Generation(tenant.Tenant, "together", ends(10, "false")...)).Wants(t, 201, "")
	vendor.NewLicense(apitest.Generation(tenant.Tenant, "renews", append(ends(3, "true"), "/contract/start_date", fmt.Sprintf("%q", apitest.DayFromNow(-20)))...)).Wants(t, 201, "")
	vendor.NewLicense(apitest.Generation(tenant.Tenant, "later", ends(40, "false")...)).Wants(t, 201, "")
	vendor.NewLicense(apitest.Generation(core.TenantID(apitest.FreshID()), "waits", ends(400, "false")...)).Wants(t, 201, "")
	apitest.VendorDo(t, vendor.Key, "PATCH", "/api/v1/licenses/"+id, `{"entitlement":{"pricing":{"overage_per_use":600}},"effective_date":"`+apitest.DayFromNow(5)+`"}`).Wants(t, 200, "")
	stranger, _ := newStranger(t)
	stranger.NewLicense(apitest.Generation(tenant.Tenant, "offer")).Wants(t, 201, "")

	owner := tenant.Admin()
	tenant.As(owner, "PATCH", "/api/v1/settings", fmt.Sprintf(`{"overage":{"caps":[{"license_id":%q,"max_cost":1200}]}}`, id)).Wants(t, 200, "")
	tenant.Product = "davinci"
	tenant.Checkout("alice").Wants(t, 201, "")
	tenant.Checkout("bea").Wants(t, 201, "")
	tenant.As(owner, "PATCH", "/api/v1/settings", `{"overage":{"deny":true}}`).Wants(t, 200, "")
	tenant.Checkout("chen").Wants(t, 409, "overage_declined")

	all := todayOf(t, tenant.As(owner, "GET", pathToday, ""))
	require.Equal(t, []core.TodayKind{"overage_denied", "contract_ends", "cap_near", "vendor_waits", "price_raised", "refusable"}, kindsOf(all))
	require.Equal(t, []any{int64(2), int64(10), apitest.DayFromNow(10)}, []any{all[1].Count, all[1].Days, all[1].Date})
	require.Equal(t, []any{int64(83), json.Number("1000.00"), json.Number("1200.00"), core.Currency("EUR")}, []any{all[2].Percent, all[2].Used, all[2].Limit, all[2].Currency})
	as := func(role core.Role) []core.TodayKind {
		return kindsOf(todayOf(t, tenant.As(tenant.NewSession(tenant.NewUser(string(role), role)), "GET", pathToday, "")))
	}
	require.Equal(t, []core.TodayKind{"overage_denied", "contract_ends", "cap_near", "price_raised", "refusable"}, as(core.RoleBilling))
	require.Equal(t, []core.TodayKind{"overage_denied", "contract_ends"}, as(core.RoleViewer))

	require.Equal(t, []core.TodayKind{"earlier_months", "contract_ends", "change_scheduled", "invoicing_setup", "not_signed_up", "contract_renews"}, kindsOf(todayOf(t, apitest.VendorDo(t, vendor.Key, "GET", pathToday, ""))))
	require.Equal(t, []core.TodayKind{"invoicing_setup", "not_accepted"}, kindsOf(todayOf(t, apitest.VendorDo(t, stranger.Key, "GET", pathToday, ""))))
}

// TestTodayOfRequests: the vendor sees a request until it answers, and the customer then sees the answer.
func TestTodayOfRequests(t *testing.T) {
	a := newAsking(t, "/contract/end_date", `"2099-12-31"`)
	apitest.VendorDo(t, a.vendor.Key, "PUT", "/api/v1/billing/settings", `{"issuer":"vendor"}`).Wants(t, 200, "")
	leads := func() []core.TodayItem { return todayOf(t, apitest.VendorDo(t, a.vendor.Key, "GET", pathToday, "")) }
	facts := func(items []core.TodayItem) []any {
		require.Len(t, items, 1)
		return []any{string(items[0].Kind), int(items[0].Seats), int(items[0].Wanted)}
	}
	id := a.ask(8).Wants(t, 200, "").Text("request_id")
	require.Equal(t, []any{"seats_requested", 5, 8}, facts(leads()))
	require.Empty(t, todayOf(t, a.tenant.As(a.session, "GET", pathToday, "")))
	a.answer("decline", id, "").Wants(t, 200, "")
	require.Empty(t, leads())
	require.Equal(t, []any{"seats_declined", 5, 8}, facts(todayOf(t, a.tenant.As(a.session, "GET", pathToday, ""))))

	a.ask(9).Wants(t, 200, "")
	apitest.VendorDo(t, a.vendor.Key, "PATCH", a.at, `{"entitlement":{"commit_qty":9}}`).Wants(t, 200, "")
	require.Equal(t, []any{"seats_granted", 9, 9}, facts(todayOf(t, a.tenant.As(a.session, "GET", pathToday, ""))))
	require.Empty(t, todayOf(t, a.tenant.As(a.tenant.NewSession(a.tenant.NewUser("vera", core.RoleViewer)), "GET", pathToday, "")))
}
