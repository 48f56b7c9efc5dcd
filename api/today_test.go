package api

import (
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

const pathToday = "/api/v1/today?consistency=linearizable"

// todayOf returns the items of a reply, without their times.
func todayOf(t *testing.T, r *reply) []core.TodayItem {
	t.Helper()
	var all core.Today
	require.NoError(t, json.Unmarshal(r.wants(t, 200, "").raw, &all))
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

func dayFromNow(days int) string { return time.Now().UTC().AddDate(0, 0, days).Format(time.DateOnly) }

// TestTodayOfSeats: who is turned away is the customer's first item, and the vendor's lead until the
// license is large enough.
func TestTodayOfSeats(t *testing.T) {
	vendor, tenant, id := licensed(t, "/entitlement/total_licenses", "2", "/entitlement/commit_qty", "2", "/entitlement/max_overage", "0", "/contract/end_date", `"2099-12-31"`)
	stranger, _ := newVendor(t)
	vendorID, _ := vendor.tenant.Vendor()
	tenant.product = "davinci"
	owner := tenant.admin()
	mine := func() []core.TodayItem { return todayOf(t, tenant.as(owner, "GET", pathToday, "")) }
	leads := func(v *pool) []core.TodayItem { return todayOf(t, vendorDo(t, v.key, "GET", pathToday, "")) }
	require.Empty(t, mine())

	tenant.checkout("alice").wants(t, 201, "")
	tenant.checkout("bea").wants(t, 201, "")
	want := core.TodayItem{
		Kind: "seats_full", Severity: "info", LicenseID: core.LicenseID(id), Product: "Product davinci",
		VendorID: vendorID, Vendor: vendorName(vendorID), Seats: 2, Full: true,
	}
	require.Equal(t, []core.TodayItem{want}, mine())
	require.Empty(t, leads(vendor))

	for _, user := range []string{"chen", "dario", "chen", "elif"} {
		tenant.checkout(user).wants(t, 409, "license_unavailable")
	}
	want.Kind, want.Severity, want.People = "seats_short", "urgent", 3
	require.Equal(t, []core.TodayItem{want}, mine())
	require.Equal(t, []core.TodayItem{{
		Kind: "demand_lost", Severity: "warning", LicenseID: want.LicenseID, Product: "Product davinci",
		CRMAccount: "ACC-" + string(tenant.tenant), Customer: "Customer AG", Seats: 3, People: 3, Days: 1,
	}}, leads(vendor))
	require.Empty(t, leads(stranger))

	hours := tenant.as(owner, "GET", "/api/v1/today/seats?consistency=linearizable", "").wants(t, 200, "").body["items"].([]any)
	require.Len(t, hours, 24)
	require.Equal(t, json.Number("0"), hours[0].(map[string]any)["peak_in_use"])
	require.Equal(t, json.Number("2"), hours[23].(map[string]any)["peak_in_use"])

	vendorDo(t, vendor.key, "PATCH", "/api/v1/licenses/"+id, `{"entitlement":{"total_licenses":5,"commit_qty":5}}`).wants(t, 200, "")
	require.Empty(t, leads(vendor))
	want.Severity, want.Seats, want.Full = "warning", 5, false
	require.Equal(t, []core.TodayItem{want}, mine())
}

// TestTodayOfContracts: contracts that end together share an item, and each role sees its own.
func TestTodayOfContracts(t *testing.T) {
	ends := func(days int, renews string) []string {
		return []string{"/contract/start_date", `"2025-01-01"`, "/contract/end_date", fmt.Sprintf("%q", dayFromNow(days)), "/contract/auto_renew", renews}
	}
	vendor, tenant, id := licensed(t, append(ends(10, "false"), "/entitlement/commit_qty", "0", "/entitlement/total_licenses", "15")...)
	vendor.newLicense(generation(tenant.tenant, "together", ends(10, "false")...)).wants(t, 201, "")
	vendor.newLicense(generation(tenant.tenant, "renews", ends(3, "true")...)).wants(t, 201, "")
	vendor.newLicense(generation(tenant.tenant, "later", ends(40, "false")...)).wants(t, 201, "")
	vendor.newLicense(generation(core.TenantID(freshID()), "waits", ends(400, "false")...)).wants(t, 201, "")
	vendorDo(t, vendor.key, "PATCH", "/api/v1/licenses/"+id, `{"entitlement":{"pricing":{"overage_per_use":600}}}`).wants(t, 200, "")
	stranger, _ := newStranger(t)
	stranger.newLicense(generation(tenant.tenant, "offer")).wants(t, 201, "")

	owner := tenant.admin()
	tenant.as(owner, "PATCH", "/api/v1/settings", fmt.Sprintf(`{"overage":{"caps":[{"license_id":%q,"max_cost":1200}]}}`, id)).wants(t, 200, "")
	tenant.product = "davinci"
	tenant.checkout("alice").wants(t, 201, "")
	tenant.checkout("bea").wants(t, 201, "")
	tenant.as(owner, "PATCH", "/api/v1/settings", `{"overage":{"deny":true}}`).wants(t, 200, "")
	tenant.checkout("chen").wants(t, 409, "overage_declined")

	all := todayOf(t, tenant.as(owner, "GET", pathToday, ""))
	require.Equal(t, []core.TodayKind{"overage_denied", "contract_ends", "cap_near", "vendor_waits", "price_raised"}, kindsOf(all))
	require.Equal(t, []any{int64(2), int64(10), dayFromNow(10)}, []any{all[1].Count, all[1].Days, all[1].Date})
	require.Equal(t, []any{int64(83), json.Number("1000.00"), json.Number("1200.00"), core.Currency("EUR")}, []any{all[2].Percent, all[2].Used, all[2].Limit, all[2].Currency})
	as := func(role core.Role) []core.TodayKind {
		return kindsOf(todayOf(t, tenant.as(tenant.newSession(tenant.newUser(string(role), role)), "GET", pathToday, "")))
	}
	require.Equal(t, []core.TodayKind{"overage_denied", "contract_ends", "cap_near", "price_raised"}, as(core.RoleBilling))
	require.Equal(t, []core.TodayKind{"overage_denied", "contract_ends"}, as(core.RoleViewer))

	require.Equal(t, []core.TodayKind{"contract_ends", "not_signed_up", "contract_renews"}, kindsOf(todayOf(t, vendorDo(t, vendor.key, "GET", pathToday, ""))))
	require.Equal(t, []core.TodayKind{"not_accepted"}, kindsOf(todayOf(t, vendorDo(t, stranger.key, "GET", pathToday, ""))))
}

// TestTodayOfRequests: the vendor sees a request until it answers, and the customer then sees the answer.
func TestTodayOfRequests(t *testing.T) {
	a := newAsking(t, "/contract/end_date", `"2099-12-31"`)
	leads := func() []core.TodayItem { return todayOf(t, vendorDo(t, a.vendor.key, "GET", pathToday, "")) }
	facts := func(items []core.TodayItem) []any {
		require.Len(t, items, 1)
		return []any{string(items[0].Kind), int(items[0].Seats), int(items[0].Wanted)}
	}
	id := a.ask(8).wants(t, 200, "").text("request_id")
	require.Equal(t, []any{"seats_requested", 5, 8}, facts(leads()))
	require.Empty(t, todayOf(t, a.tenant.as(a.session, "GET", pathToday, "")))
	a.answer("decline", id, "").wants(t, 200, "")
	require.Empty(t, leads())
	require.Equal(t, []any{"seats_declined", 5, 8}, facts(todayOf(t, a.tenant.as(a.session, "GET", pathToday, ""))))

	a.ask(9).wants(t, 200, "")
	vendorDo(t, a.vendor.key, "PATCH", a.at, `{"entitlement":{"commit_qty":9}}`).wants(t, 200, "")
	require.Equal(t, []any{"seats_granted", 9, 9}, facts(todayOf(t, a.tenant.as(a.session, "GET", pathToday, ""))))
	require.Empty(t, todayOf(t, a.tenant.as(a.tenant.newSession(a.tenant.newUser("vera", core.RoleViewer)), "GET", pathToday, "")))
}

func TestSeatsOfTheLastDay(t *testing.T) {
	s := newHandlerScript(t)
	asked := noteQuery(s, license.QueryLastDay, license.Series{Points: []license.SeriesPoint{{Period: 1, PeakInUse: 5, OveragePeak: 2, TurnedAway: 3}, {Period: 2}}})
	require.Equal(t, []seatsInHour{{new("1970-01-01T01:00:00Z"), 5, 2, 3}, {Start: new("1970-01-01T02:00:00Z")}},
		answerOf[answeredPage[seatsInHour]](t, (*call).serveTodaySeats, s.ofTenant("", "", "")).Items)
	require.Equal(t, s.Now.UnixMilli(), asked.NowMillis)
}
