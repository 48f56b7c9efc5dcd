package vendors

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing/invoicing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest/edgetest"
)

// TestUsageAnalytics: usage by hour, day and month matches what a vendor's customers did, and
// covers only the vendor's own licenses.
func TestUsageAnalytics(t *testing.T) {
	vendor, mercedes, id := apitest.Licensed(t, "/customer/crm_account_id", `"ACC-98765"`, "/product/id", `"ide"`)
	bmw := apitest.NewPool(t, 1, 0)
	idle := vendor.NewLicense(apitest.Generation(bmw.Tenant, "cad", "/customer/crm_account_id", `"ACC-1"`)).Wants(t, 201, "").Text("license_id")
	mercedes.Uses("ide", 3)
	var leases []string
	for i := range 23 {
		r := mercedes.Post(apitest.PathCheckout, fmt.Sprintf(`{"product_id":"ide","user":"user-%d"}`, min(i, 20)%10))
		if i >= 20 { // one person who tries again and again
			r.Wants(t, 409, "overage_max_exceeded")
			continue
		}
		leases = append(leases, r.Wants(t, 201, "").Text("lease_id"))
	}
	other, _ := apitest.NewVendor(t)
	today := time.Now().UTC().Format(time.DateOnly)
	path := "/api/v1/analytics/usage?start_date=" + today + "&end_date=" + today

	for _, resolution := range []string{"", "&resolution=hour", "&resolution=day", "&resolution=month"} {
		got := usageOf(t, apitest.VendorDo(t, vendor.Key, "GET", path+resolution, "").Wants(t, 200, ""))
		require.Len(t, got.Items, 2)
		require.Nil(t, got.Next)
		for _, u := range got.Items {
			if string(u.LicenseID) == idle {
				require.Empty(t, u.Series)
				require.Equal(t, bmw.Tenant, u.TenantID)
				continue
			}
			require.Equal(t, id, string(u.LicenseID))
			require.Equal(t, "ACC-98765", u.CRMAccount)
			require.Equal(t, "ide|Product davinci|Customer AG", fmt.Sprintf("%s|%s|%s", u.ProductID, u.ProductName, u.Customer))
			require.Equal(t, shownTotals{
				Checkouts: 24, OverageCheckouts: 18, OverageUses: 18, Refusals: 3, PeakInUse: 20, OveragePeak: u.Totals.OveragePeak, SeatHours: u.Totals.SeatHours,
				TurnedAway: 1,
			}, u.Totals)
			require.Equal(t, int64(15), u.Totals.OveragePeak)
			last := u.Series[len(u.Series)-1]
			require.Equal(t, map[core.Code]int64{"overage_max_exceeded": 3}, last.RefusalsByCode)
			require.GreaterOrEqual(t, last.UniqueUsers, int64(10), "and u, where the hour has not turned")
		}
	}
	none := usageOf(t, apitest.VendorDo(t, vendor.Key, "GET", path+"&product_id=none", "").Wants(t, 200, ""))
	require.Empty(t, none.Items)
	for _, filter := range []string{"&tenant_id=" + string(bmw.Tenant), "&license_id=" + idle, "&product_id=cad"} {
		apitest.Members(t, apitest.Only(t, apitest.VendorDo(t, vendor.Key, "GET", path+filter, ""), "items"), apitest.Member("license_id", idle))
	}
	require.Empty(t, usageOf(t, apitest.VendorDo(t, other.Key, "GET", path+"&license_id="+id, "").Wants(t, 200, "")).Items, "another vendor's")
	first := usageOf(t, apitest.VendorDo(t, vendor.Key, "GET", path+"&limit=1", "").Wants(t, 200, ""))
	require.Len(t, first.Items, 1)
	second := usageOf(t, apitest.VendorDo(t, vendor.Key, "GET", path+"&limit=1&cursor="+*first.Next, "").Wants(t, 200, ""))
	require.Len(t, second.Items, 1)
	require.Nil(t, second.Next)
	require.NotEqual(t, first.Items[0].LicenseID, second.Items[0].LicenseID)

	csv := apitest.VendorDo(t, vendor.Key, "GET", path+"&resolution=month&customer_crm_id=ACC-98765", "", apitest.Header{"Accept", "text/csv"}).Wants(t, 200, "")
	require.Equal(t, []string{"text/csv; charset=utf-8", ""}, []string{csv.Header.Get("Content-Type"), csv.Header.Get("Link")})
	lines := strings.Split(strings.TrimSpace(string(csv.Raw)), "\n")
	require.Len(t, lines, 2)
	require.Regexp(t, `^ACC-98765,.*,`+id+`,\d{4}-\d{2}-01T00:00:00Z,24,18,18,3,20,15,\d+\.\d{3},11$`, lines[1])

	listed := apitest.VendorDo(t, vendor.Key, "GET", "/api/v1/licenses?product_id=ide", "").Wants(t, 200, "")
	require.Contains(t, string(listed.Raw), `"pool":{"in_use":20,"commit_in_use":5,"overage_in_use":15,"available":0},"this_month":{"overage_checkouts":18,"overage_cost":9000.00}`)
	month := apitest.VendorDo(t, vendor.Key, "GET", "/api/v1/billing/overview", "").Wants(t, 200, "")
	require.Contains(t, string(month.Raw), `"customers":2,"licenses":2,"checkouts":24,"overage_checkouts":18,"refusals":3,"revenue":[{"currency":"EUR","commit_fee":`)
	require.Contains(t, string(month.Raw), `"overage_cost":9000.00,"total":`)
	require.Contains(t, string(apitest.VendorDo(t, other.Key, "GET", "/api/v1/billing/overview", "").Wants(t, 200, "").Raw), `"customers":0,"licenses":0,"checkouts":0,"overage_checkouts":0,"refusals":0,"revenue":[]`)
	apitest.VendorDo(t, vendor.Key, "GET", "/api/v1/billing/overview?period=2026", "").Wants(t, 422, "invalid_field")
	for _, lease := range leases {
		mercedes.Post("/api/v1/licenses/return", fmt.Sprintf(`{"lease_id":%q}`, lease)).Wants(t, 200, "")
	}

	// Refusals for other reasons are counted, but not as unmet demand for seats.
	mercedes.Post("/api/v1/licenses/heartbeat", fmt.Sprintf(`{"lease_id":%q}`, leases[0])).Wants(t, 410, "lease_released")
	got := usageOf(t, apitest.VendorDo(t, vendor.Key, "GET", path+"&resolution=month&product_id=ide&consistency=linearizable", "").Wants(t, 200, ""))
	require.Equal(t, int64(4), got.Items[0].Totals.Refusals)
	require.Equal(t, map[core.Code]int64{"overage_max_exceeded": 3, "lease_released": 1}, got.Items[0].Series[0].RefusalsByCode)
	month = apitest.VendorDo(t, vendor.Key, "GET", "/api/v1/billing/overview?consistency=linearizable", "").Wants(t, 200, "")
	require.Contains(t, string(month.Raw), `"checkouts":24,"overage_checkouts":18,"refusals":3,`)
	require.Contains(t, string(month.Raw), `"turned_away":1`)
}

// TestHeatmap: use is attributed to the hour of the week in which it happened.
func TestHeatmap(t *testing.T) {
	vendor, mercedes, _ := apitest.Licensed(t, "/product/id", `"ide"`)
	began := time.Now().UTC()
	mercedes.Uses("ide", 2)
	mercedes.Post(apitest.PathCheckout, `{"product_id":"ide","user":"u","count":21}`).Wants(t, 409, "overage_max_exceeded")
	now := time.Now().UTC()
	path := "/api/v1/analytics/heatmap?start_date=" + now.AddDate(0, 0, -1).Format(time.DateOnly) + "&end_date=" + now.Format(time.DateOnly)
	var got struct{ Cells []shownCell }
	r := apitest.VendorDo(t, vendor.Key, "GET", path, "").Wants(t, 200, "")
	require.NoError(t, json.Unmarshal(r.Raw, &got))
	require.Len(t, got.Cells, 168)
	apitest.Members(t, r.Body, fmt.Sprintf(`{"start_date":%q,"end_date":%q}`, now.AddDate(0, 0, -1).Format(time.DateOnly), now.Format(time.DateOnly)))
	for _, elsewhere := range []string{path + "&product_id=other", "/api/v1/analytics/heatmap?start_date=" + apitest.DayFromNow(1) + "&end_date=" + apitest.DayFromNow(92)} {
		require.NotRegexp(t, `"checkouts":[1-9]`, string(apitest.VendorDo(t, vendor.Key, "GET", elsewhere, "").Wants(t, 200, "").Raw))
	}
	var checkouts, overage, refusals int64
	for i, cell := range got.Cells {
		require.Equal(t, i, (cell.Weekday-1)*24+cell.Hour)
		if cell.Checkouts > 0 {
			require.Contains(t, []int{int(began.Weekday()+6)%7*24 + began.Hour(), int(now.Weekday()+6)%7*24 + now.Hour()}, i)
		}
		checkouts, overage, refusals = checkouts+cell.Checkouts, overage+cell.OverageUses, refusals+cell.Refusals
	}
	require.Equal(t, []int64{3, 2, 1}, []int64{checkouts, overage, refusals})
}

// TestLicenseUsage: a tenant sees the history of its licenses.
func TestLicenseUsage(t *testing.T) {
	_, mercedes, id := apitest.Licensed(t, "/product/id", `"ide"`)
	mercedes.Uses("ide", 2)
	viewer := mercedes.NewSession(mercedes.NewUser("viewer", core.RoleViewer))
	today := time.Now().UTC().Format(time.DateOnly)
	r := mercedes.As(viewer, "GET", "/api/v1/licenses/"+id+"/usage?resolution=hour&start_date="+today+"&end_date="+today, "").Wants(t, 200, "")
	apitest.Members(t, r.Body, `{"license_id":"`+id+`","resolution":"hour"}`)
	var got shownUsage
	require.NoError(t, json.Unmarshal(r.Raw, &got))
	require.Regexp(t, "^"+today+`T\d\d:00:00Z$`, got.Series[0].Start)
	require.Equal(t, int64(3), got.Totals.Checkouts)
	mercedes.As(viewer, "GET", "/api/v1/licenses/lic-none/usage?start_date="+today+"&end_date="+today, "").Wants(t, 404, "not_found")
}

// TestSeriesOfUsage: totals are sums, except for peaks, and CSV has the same numbers.
func TestSeriesOfUsage(t *testing.T) {
	usage := shownUsage{LicenseID: "lic-1", ProductName: "CAD", CRMAccount: "ACC", Customer: "A, B"}
	usage.Totals, usage.Series = showSeries(license.ByDay, &invoicing.LicenseUsage{TurnedAway: 77, Points: []license.SeriesPoint{
		{
			Period: 1, CommitCheckouts: 1, OverageCheckouts: 2, OverageUses: 4, PeakInUse: 9, OveragePeak: 5, SeatMillis: 5_400_000, Users: 6, TurnedAway: 7,
			Refusals: []license.Refusals{{Code: core.RateLimited, Count: 3}, {Code: core.LicenseUnavailable, Count: 5}},
		},
		{
			Period: 2, CommitCheckouts: 10, OverageCheckouts: 20, OverageUses: 40, PeakInUse: 8, OveragePeak: 6, SeatMillis: 3600, Users: 60, TurnedAway: 70,
			Refusals: []license.Refusals{{Code: core.RateLimited, Count: 80}},
		},
	}})
	require.Equal(t, shownTotals{Checkouts: 33, OverageCheckouts: 22, OverageUses: 44, Refusals: 88, PeakInUse: 9, OveragePeak: 6, SeatHours: "1.501", TurnedAway: 77}, usage.Totals)
	require.Equal(t, map[core.Code]int64{core.RateLimited: 3, core.LicenseUnavailable: 5}, usage.Series[0].RefusalsByCode)
	c := edgetest.TenantsCall()
	c.Route = &edge.Route{Path: "/usage"}
	c.HTTP.Request.SetRequestURI("/usage?limit=1&cursor=a")
	sendUsageCSV(c, wire.Page[shownUsage]{Items: []shownUsage{usage, {LicenseID: "lic-2", Series: usage.Series[:1]}}, Next: new("b")})
	require.Equal(t, `CRM_Account_ID,Customer_Name,Product,License_ID,Start,Checkouts,Overage_Checkouts,Overage_Uses,Refusals,Peak_In_Use,Overage_Peak,Seat_Hours,Unique_Users
ACC,"A, B",CAD,lic-1,1970-01-02T00:00:00Z,3,2,4,8,9,5,1.500,6
ACC,"A, B",CAD,lic-1,1970-01-03T00:00:00Z,30,20,40,80,8,6,0.001,60
,,,lic-2,1970-01-02T00:00:00Z,3,2,4,8,9,5,1.500,6
`, string(c.HTTP.Response.Body()))
	require.Equal(t, `</usage?limit=1&cursor=b>; rel="next"`, string(c.HTTP.Response.Header.Peek("Link")))
}

// TestHeatmapAverages over the weeks that have passed.
func TestHeatmapAverages(t *testing.T) {
	vendor, p, _ := apitest.Licensed(t, "/entitlement/total_licenses", "1000000", "/entitlement/commit_qty", "1000000")
	lease := p.Post(apitest.PathCheckout, `{"product_id":"davinci","user":"u","count":1000000}`).Wants(t, 201, "")
	require.Eventually(t, func() bool { return *wire.TimeText(time.Now().UnixMilli()) != lease.Text("issued_at") }, time.Minute, time.Millisecond)
	p.GiveBack(lease)
	inUse := func(first, last int) (sum float64) {
		var got struct{ Cells []shownCell }
		r := apitest.VendorDo(t, vendor.Key, "GET", "/api/v1/analytics/heatmap?start_date="+apitest.DayFromNow(first)+"&end_date="+apitest.DayFromNow(last), "").Wants(t, 200, "")
		require.NoError(t, json.Unmarshal(r.Raw, &got))
		for _, cell := range got.Cells {
			average, err := cell.AverageUse.Float64()
			require.NoError(t, err)
			sum += average
		}
		return sum
	}
	require.InEpsilon(t, inUse(-1, 0)/2, inUse(-9, 80), 0.02)
}

// TestPeriodsThatCoverDays: from the one in which the first day begins to the one in which the last ends.
func TestPeriodsThatCoverDays(t *testing.T) {
	for query, want := range map[string]invoicing.Periods{
		"start_date=1970-01-01&end_date=1970-01-01":                  {Grain: license.ByDay, To: 1},
		"start_date=1970-01-02&end_date=1970-01-03&resolution=hour":  {Grain: license.ByHour, From: 24, To: 72},
		"start_date=1970-01-31&end_date=1970-02-28&resolution=month": {Grain: license.ByMonth, From: 1970 * 12, To: 1970*12 + 2},
	} {
		c := edgetest.TenantsCall()
		c.HTTP.Request.SetRequestURI("/?" + query)
		q, ok := readUsageQuery(c)
		require.True(t, ok)
		require.Equal(t, want, q.in, query)
	}
}

type usageReply struct {
	Items []shownUsage
	Next  *string `json:"next_cursor"`
}

func usageOf(t *testing.T, r *apitest.Reply) (u usageReply) {
	t.Helper()
	require.NoError(t, json.Unmarshal(r.Raw, &u))
	return u
}
