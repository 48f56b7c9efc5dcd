package api

import (
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/mails"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
)

// salesRows are the rows of vendorRows for salesRoutes.
func salesRows(v *apitest.Pool) map[string]userRow {
	path := func(s string) func() string { return func() string { return s } }
	contact := "/api/v1/contacts/" + string(v.AbsentCustomer("absent"))
	return map[string]userRow{
		"GET /api/v1/billing/revenue":       {path("/api/v1/billing/revenue"), path(""), 200},
		"GET /api/v1/billing/quote":         {path("/api/v1/billing/quote?commit_fee_monthly=10&currency=EUR&start_date=2030-01-01"), path(""), 200},
		"GET /api/v1/analytics/demand":      {path("/api/v1/analytics/demand"), path(""), 200},
		"POST /api/v1/licenses/check":       {path("/api/v1/licenses/check"), path(`{"licenses":[` + apitest.Generation("somebody", "cad") + `]}`), 200},
		"GET /api/v1/customers/waiting":     {path("/api/v1/customers/waiting"), path(""), 200},
		"GET /api/v1/contacts":              {path("/api/v1/contacts"), path(""), 200},
		"PUT /api/v1/contacts/{id}":         {path(contact), path(`{"email":"ann@customer.com"}`), 200},
		"POST /api/v1/contacts/{id}/invite": {path(contact + "/invite"), path("{}"), 200},
	}
}

func TestRevenueAndDemand(t *testing.T) {
	vendor, _ := apitest.NewVendor(t)
	small, large := apitest.NewPool(t, 1, 0), apitest.NewPool(t, 1, 0)
	since := func(months int32) []string {
		first := apitest.ThisMonth()
		for range months {
			first--
		}
		return []string{"/contract/start_date", fmt.Sprintf("%q", first.First()), "/contract/end_date", "null", "/contract/auto_renew", "false"}
	}
	full := vendor.NewLicense(apitest.Generation(small.Tenant, "sim", append(since(1), "/entitlement/total_licenses", "6")...)).Wants(t, 201, "").Text("license_id")
	vendor.NewLicense(apitest.Generation(large.Tenant, "cam", since(20)...)).Wants(t, 201, "")
	vendor.NewLicense(apitest.Generation(large.Tenant, "cae", append(since(0), "/entitlement/pricing/currency", `"CHF"`)...)).Wants(t, 201, "")
	small.Post(apitest.PathCheckout, `{"product_id":"sim","user":"u","count":6}`).Wants(t, 201, "")
	for _, user := range []string{"ann", "bob", "ann"} {
		small.Post(apitest.PathCheckout, fmt.Sprintf(`{"product_id":"sim","user":%q}`, user)).Wants(t, 409, "overage_max_exceeded")
	}

	r := vendor.Sales("/api/v1/billing/revenue")
	month := `{"period":"%s","commit_fee":%d,"overage_cost":%d,"total":%d}`
	require.JSONEq(t, fmt.Sprintf(month, apitest.ThisMonth()-11, 5000, 0, 5000), r.Member(t, "currencies", 0, "months", 0))
	require.JSONEq(t, fmt.Sprintf(month, apitest.ThisMonth()-1, 10000, 0, 10000), r.Member(t, "currencies", 0, "months", 10))
	require.JSONEq(t, fmt.Sprintf(month, apitest.ThisMonth(), 10000, 500, 10500), r.Member(t, "currencies", 0, "months", 11))
	require.Equal(t, "60000.00", r.Member(t, "currencies", 0, "customers", 0, "total"))
	require.JSONEq(t, fmt.Sprintf(`[{"license_id":%q,"commit_fee":10000,"overage_cost":500,"total":10500}]`, full), r.Member(t, "currencies", 0, "customers", 1, "licenses"))
	require.Equal(t, `"CHF"`, r.Member(t, "currencies", 1, "currency"))

	r = vendor.Sales("/api/v1/analytics/demand")
	require.Len(t, r.Body["licenses"], 1)
	for name, want := range map[string]string{"turned_away": "2", "peak_in_use": "6", "commit_fee": "5000.00", "overage_cost": "500.00"} {
		require.Equal(t, want, r.Member(t, "licenses", 0, name), name)
	}
	require.Equal(t, "8", r.Member(t, "licenses", 0, "seats_needed"))
	require.Equal(t, "1", r.Member(t, "licenses", 0, "days_turned_away"))
	viewer := vendor.NewSession(vendor.NewUser("vera", core.RoleViewer))
	r = apitest.VendorDo(t, viewer, "GET", "/api/v1/analytics/demand?consistency=linearizable", "").Wants(t, 200, "")
	for name, want := range map[string]string{"seats_needed": "8", "commit_fee": "null", "overage_cost": "null"} {
		require.Equal(t, want, r.Member(t, "licenses", 0, name), "a viewer's %s", name)
	}
	require.Empty(t, vendor.Sales("/api/v1/analytics/demand?period=" + (apitest.ThisMonth() - 1).String()).Body["licenses"])

	for range 5 {
		large.Post(apitest.PathCheckout, `{"product_id":"cam","user":"u","count":4}`).Wants(t, 201, "")
	}
	for _, user := range []string{"cy", "di", "cy", "di"} {
		large.Post(apitest.PathCheckout, fmt.Sprintf(`{"product_id":"cam","user":%q}`, user)).Wants(t, 409, "overage_max_exceeded")
	}
	require.JSONEq(t, fmt.Sprintf(`{"period":%q,"customers":2,"licenses":3,"checkouts":6,"overage_checkouts":5,"refusals":7,"turned_away":4,"revenue":[
		{"currency":"CHF","commit_fee":5000,"overage_cost":0,"total":5000,"not_invoiced":5000,"corrections":0},
		{"currency":"EUR","commit_fee":10000,"overage_cost":8000,"total":18000,"not_invoiced":18000,"corrections":0}]}`, apitest.ThisMonth()),
		string(vendor.Sales("/api/v1/billing/overview").Raw))
	r = vendor.Sales("/api/v1/analytics/demand")
	require.ElementsMatch(t, []string{"6", "20"}, []string{r.Member(t, "licenses", 0, "peak_in_use"), r.Member(t, "licenses", 1, "peak_in_use")})
}

func TestQuote(t *testing.T) {
	vendor, _ := apitest.NewVendor(t)
	const ask = "/api/v1/billing/quote?currency=EUR&commit_fee_monthly="
	for query, want := range map[string]string{
		"1200&start_date=2100-04-16&end_date=2101-04-15":     `{"per_year":14400,"per_term":14400,"first_invoice_date":"2100-05-01","first_invoice_fee":600}`,
		"0.10&start_date=2100-02-01&billing_cycle=quarterly": `{"per_year":1.2,"per_term":null,"first_invoice_date":"2100-05-01","first_invoice_fee":0.3}`,
		"1200&start_date=2020-01-01&end_date=2020-06-30":     `{"per_year":14400,"per_term":7200,"first_invoice_date":null,"first_invoice_fee":0}`,
	} {
		require.JSONEq(t, want, string(vendor.Sales(ask+query).Raw), query)
	}
	apitest.VendorDo(t, vendor.Key, "GET", ask+"1.234&start_date=2100-01-01", "").Wants(t, 422, "invalid_field")
	apitest.VendorDo(t, vendor.Key, "GET", ask+"1&start_date=2100-01-01&end_date=2099-01-01", "").Wants(t, 422, "invalid_field")
}

func TestCheckLicensesChangesNothing(t *testing.T) {
	vendor, tenant, id := apitest.Licensed(t)
	r := apitest.VendorDo(t, vendor.Key, "POST", "/api/v1/licenses/check", `{"licenses":[`+strings.Join([]string{
		apitest.Generation(tenant.Tenant, "new"),
		apitest.Generation(tenant.Tenant, "davinci"),
		apitest.Generation(tenant.Tenant, "davinci", "/entitlement/commit_qty", "6"),
		apitest.Generation(tenant.Tenant, "davinci", "/crm_opportunity_id", `"another"`),
		apitest.Generation(tenant.Tenant, "new", "/product/version", `"not a range"`),
	}, ",")+`]}`).Wants(t, 200, "")
	require.Equal(t, "60000.00", r.Member(t, "results", 0, "quote", "total"))
	require.JSONEq(t, fmt.Sprintf(`{"license_id":%q}`, id), r.Member(t, "results", 1))
	for i, code := range []string{`"opportunity_conflict"`, `"already_exists"`, `"invalid_field"`} {
		require.Equal(t, code, r.Member(t, "results", i+2, "problem", "code"))
	}
	require.Equal(t, fmt.Sprintf("%q", id), r.Member(t, "results", 3, "problem", "license_id"))
	require.Len(t, vendor.Sales("/api/v1/licenses").Body["items"], 1)
}

func TestCustomersAreInvited(t *testing.T) {
	vendor, linked, _ := apitest.Licensed(t)
	first, second := vendor.AbsentCustomer("a"), vendor.AbsentCustomer("b", "/customer/contact_email", "")
	page := vendor.Sales("/api/v1/customers/waiting?limit=1")
	require.Equal(t, `["Product a"]`, page.Member(t, "items", 0, "product_names"))
	require.Equal(t, `"tenant_missing"`, page.Member(t, "items", 0, "reason"))
	require.Equal(t, fmt.Sprintf("%q", second), vendor.Sales("/api/v1/customers/waiting?cursor="+page.Text("next_cursor")).Member(t, "items", 0, "tenant_id"))

	invite := func(tenant core.TenantID) *apitest.Reply {
		return apitest.VendorDo(t, vendor.Key, "POST", "/api/v1/contacts/"+string(tenant)+"/invite", "{}")
	}
	put := func(body string) *apitest.Reply {
		return apitest.VendorDo(t, vendor.Key, "PUT", "/api/v1/contacts/"+string(first), body)
	}
	invite(linked.Tenant).Wants(t, 404, "not_found")
	invite(second).Wants(t, 422, "invalid_field")
	require.NotEmpty(t, invite(first).Wants(t, 200, "").Text("invited_at"))
	invite(first).Wants(t, 200, "") // too soon for another mail
	put(`{"phone":"call me"}`).Wants(t, 422, "invalid_field")
	require.Empty(t, put(`{"name":"Ann","email":"ann@customer.com","phone":"+49 711 17-0"}`).Wants(t, 200, "").Text("invited_at"))
	vendor.NewLicense(apitest.Generation(first, "more")).Wants(t, 201, "") // its contact doesn't replace Ann
	invite(first).Wants(t, 200, "")
	var mailed []string
	for group := cluster.GroupID(1); group <= 2; group++ {
		for _, o := range shardtest.Outbox(t, apitest.Live.Shard, group) {
			var to struct{ Email string }
			if o.TenantID == vendor.Tenant && o.Kind == mails.KindSignUpInvitation && json.Unmarshal(o.Payload, &to) == nil {
				mailed = append(mailed, to.Email)
			}
		}
	}
	require.Equal(t, []string{"licenses@customer.com", "ann@customer.com"}, mailed)

	page = vendor.Sales("/api/v1/contacts?limit=1")
	require.Equal(t, `"Ann"`, page.Member(t, "items", 0, "name"))
	require.Len(t, vendor.Sales("/api/v1/contacts?cursor=" + page.Text("next_cursor")).Body["items"], 1)
	put(apitest.Expanded(t, `{"name":"{ä*100}","phone":"{1*40}"}`)).Wants(t, 200, "")
	put(apitest.Expanded(t, `{"phone":"{1*41}"}`)).Wants(t, 422, "invalid_field")
	rival, _ := apitest.NewVendor(t)
	apitest.VendorDo(t, rival.Key, "PUT", "/api/v1/contacts/"+string(first), "{}").Wants(t, 404, "not_found")
	put("{}").Wants(t, 200, "")
	vendor.NewLicense(apitest.Generation(first, "more")).Wants(t, 200, "")                                                   // repeated, it brings no contact back
	apitest.Committed(vendor, license.OpKeepOverage, &license.KeepOverage{Items: []license.Kept{{TenantID: linked.Tenant}}}) // the tenant is removed
	require.Empty(t, vendor.Sales("/api/v1/contacts").Body["items"])
}

func TestWebhookTestEvent(t *testing.T) {
	vendor, _ := apitest.NewVendor(t)
	path := "/api/v1/webhooks/" + string(vendor.NewEndpoint())
	apitest.VendorDo(t, vendor.Key, "PATCH", path, `{"events":["invoice.issued"]}`).Wants(t, 200, "")
	sent := apitest.VendorDo(t, vendor.Key, "POST", path+"/test", "").Wants(t, 202, "")
	require.Equal(t, "webhook.test", sent.Text("event"))
	require.JSONEq(t, string(sent.Raw), vendor.Sales("/api/v1/webhooks/deliveries").Member(t, "items", 0))
	require.Equal(t, `["invoice.issued"]`, apitest.VendorDo(t, vendor.Key, "PATCH", path, `{"enabled":false}`).Wants(t, 200, "").Member(t, "events"))
	apitest.VendorDo(t, vendor.Key, "POST", path+"/test", "").Wants(t, 422, "invalid_field")
}

func TestAHundredLicensesAreChecked(t *testing.T) {
	const short = "006A0000004Cxyz"
	v, p, id := apitest.Licensed(t, "/crm_opportunity_id", strconv.Quote(short))
	again := apitest.Generation(p.Tenant, "davinci", "/crm_opportunity_id", strconv.Quote(core.OtherCRMForm(short)))
	other := apitest.Generation(p.Tenant, "davinci", "/crm_opportunity_id", strconv.Quote(short), "/auto_provision", "false")
	r := apitest.NewProbe(t).Ask(apitest.VendorsHost, v.Key, "POST", "/api/v1/licenses/check", `{"licenses":[`+again+","+other+strings.Repeat(",{}", 98)+`]}`).Wants(t, 200, "")
	results := apitest.AsList(r.Body["results"])
	require.Equal(t, map[string]any{"license_id": id}, results[0])
	apitest.Members(t, results[1].(map[string]any)["problem"], `{"code":"opportunity_conflict","license_id":"`+id+`"}`)
	apitest.Members(t, results[99].(map[string]any)["problem"], `{"code":"invalid_field","detail":"the license has invalid fields"}`)

	r = apitest.VendorDo(t, v.Key, "POST", "/api/v1/licenses/check", `{"licenses":[`+other+`]}`, apitest.Header{"X-Language", "de"}).Wants(t, 200, "")
	require.Contains(t, r.Member(t, "results", 0, "problem", "detail"), "Lizenz")
}
