package api

import (
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
)

// absentCustomer generates a license for a tenant that has not signed up.
func (p *pool) absentCustomer(name string, set ...string) core.TenantID {
	p.t.Helper()
	tenant := core.TenantID(name + "-" + vendorName(vendorOf(p)))
	p.newLicense(generation(tenant, name, set...)).wants(p.t, 201, "")
	return tenant
}

// salesRows are the rows of vendorRows for salesRoutes.
func salesRows(v *pool) map[string]userRow {
	path := func(s string) func() string { return func() string { return s } }
	contact := "/api/v1/contacts/" + string(v.absentCustomer("absent"))
	return map[string]userRow{
		"GET /api/v1/billing/revenue":       {path("/api/v1/billing/revenue"), path(""), 200},
		"GET /api/v1/billing/quote":         {path("/api/v1/billing/quote?commit_fee_monthly=10&currency=EUR&start_date=2030-01-01"), path(""), 200},
		"GET /api/v1/analytics/demand":      {path("/api/v1/analytics/demand"), path(""), 200},
		"POST /api/v1/licenses/check":       {path("/api/v1/licenses/check"), path(`{"licenses":[` + generation("somebody", "cad") + `]}`), 200},
		"GET /api/v1/customers/waiting":     {path("/api/v1/customers/waiting"), path(""), 200},
		"GET /api/v1/contacts":              {path("/api/v1/contacts"), path(""), 200},
		"PUT /api/v1/contacts/{id}":         {path(contact), path(`{"email":"ann@customer.com"}`), 200},
		"POST /api/v1/contacts/{id}/invite": {path(contact + "/invite"), path("{}"), 200},
	}
}

// sales reads a path of the vendors' host at the leaders.
func (p *pool) sales(path string) *reply {
	p.t.Helper()
	if !strings.Contains(path, "?") {
		path += "?"
	}
	return vendorDo(p.t, p.key, "GET", path+"&consistency=linearizable", "").wants(p.t, 200, "")
}

// member returns a member of a reply as JSON, by its names and indexes.
func (r *reply) member(t testing.TB, path ...any) string {
	t.Helper()
	var at any = r.body
	for _, step := range path {
		if name, ok := step.(string); ok {
			at = at.(map[string]any)[name]
		} else {
			at = at.([]any)[step.(int)]
		}
	}
	text, err := json.Marshal(at)
	require.NoError(t, err)
	return string(text)
}

func TestRevenueAndDemand(t *testing.T) {
	vendor, _ := newVendor(t)
	small, large := newPool(t, 1, 0), newPool(t, 1, 0)
	since := func(months int32) []string {
		first := thisMonth()
		for range months {
			first--
		}
		return []string{"/contract/start_date", fmt.Sprintf("%q", first.First()), "/contract/end_date", "null", "/contract/auto_renew", "false"}
	}
	full := vendor.newLicense(generation(small.tenant, "sim", append(since(1), "/entitlement/total_licenses", "6")...)).wants(t, 201, "").text("license_id")
	vendor.newLicense(generation(large.tenant, "cam", since(20)...)).wants(t, 201, "")
	vendor.newLicense(generation(large.tenant, "cae", append(since(0), "/entitlement/pricing/currency", `"CHF"`)...)).wants(t, 201, "")
	small.post(pathCheckout, `{"product_id":"sim","user":"u","count":6}`).wants(t, 201, "")
	for _, user := range []string{"ann", "bob", "ann"} {
		small.post(pathCheckout, fmt.Sprintf(`{"product_id":"sim","user":%q}`, user)).wants(t, 409, "overage_max_exceeded")
	}

	r := vendor.sales("/api/v1/billing/revenue")
	month := `{"period":"%s","commit_fee":%d,"overage_cost":%d,"total":%d}`
	require.JSONEq(t, fmt.Sprintf(month, thisMonth()-11, 5000, 0, 5000), r.member(t, "currencies", 0, "months", 0))
	require.JSONEq(t, fmt.Sprintf(month, thisMonth()-1, 10000, 0, 10000), r.member(t, "currencies", 0, "months", 10))
	require.JSONEq(t, fmt.Sprintf(month, thisMonth(), 10000, 500, 10500), r.member(t, "currencies", 0, "months", 11))
	require.Equal(t, "60000.00", r.member(t, "currencies", 0, "customers", 0, "total"))
	require.JSONEq(t, fmt.Sprintf(`[{"license_id":%q,"commit_fee":10000,"overage_cost":500,"total":10500}]`, full), r.member(t, "currencies", 0, "customers", 1, "licenses"))
	require.Equal(t, `"CHF"`, r.member(t, "currencies", 1, "currency"))

	r = vendor.sales("/api/v1/analytics/demand")
	require.Len(t, r.body["licenses"], 1)
	for name, want := range map[string]string{"turned_away": "2", "peak_in_use": "6", "commit_fee": "5000.00", "overage_cost": "500.00"} {
		require.Equal(t, want, r.member(t, "licenses", 0, name), name)
	}
	require.Equal(t, "8", r.member(t, "licenses", 0, "seats_needed"))
	require.Equal(t, "1", r.member(t, "licenses", 0, "days_turned_away"))
	viewer := vendor.newSession(vendor.newUser("vera", core.RoleViewer))
	r = vendorDo(t, viewer, "GET", "/api/v1/analytics/demand?consistency=linearizable", "").wants(t, 200, "")
	for name, want := range map[string]string{"seats_needed": "8", "commit_fee": "null", "overage_cost": "null"} {
		require.Equal(t, want, r.member(t, "licenses", 0, name), "a viewer's %s", name)
	}
	require.Empty(t, vendor.sales("/api/v1/analytics/demand?period=" + (thisMonth() - 1).String()).body["licenses"])

	for range 5 {
		large.post(pathCheckout, `{"product_id":"cam","user":"u","count":4}`).wants(t, 201, "")
	}
	for _, user := range []string{"cy", "di", "cy", "di"} {
		large.post(pathCheckout, fmt.Sprintf(`{"product_id":"cam","user":%q}`, user)).wants(t, 409, "overage_max_exceeded")
	}
	require.JSONEq(t, fmt.Sprintf(`{"period":%q,"customers":2,"licenses":3,"checkouts":6,"overage_checkouts":5,"refusals":7,"turned_away":4,"revenue":[
		{"currency":"CHF","commit_fee":5000,"overage_cost":0,"total":5000},{"currency":"EUR","commit_fee":10000,"overage_cost":8000,"total":18000}]}`, thisMonth()),
		string(vendor.sales("/api/v1/billing/overview").raw))
	r = vendor.sales("/api/v1/analytics/demand")
	require.ElementsMatch(t, []string{"6", "20"}, []string{r.member(t, "licenses", 0, "peak_in_use"), r.member(t, "licenses", 1, "peak_in_use")})
}

func TestQuote(t *testing.T) {
	vendor, _ := newVendor(t)
	const ask = "/api/v1/billing/quote?currency=EUR&commit_fee_monthly="
	for query, want := range map[string]string{
		"1200&start_date=2100-04-16&end_date=2101-04-15":     `{"per_year":14400,"per_term":14400,"first_invoice_date":"2100-05-01","first_invoice_fee":600}`,
		"0.10&start_date=2100-02-01&billing_cycle=quarterly": `{"per_year":1.2,"per_term":null,"first_invoice_date":"2100-05-01","first_invoice_fee":0.3}`,
		"1200&start_date=2020-01-01&end_date=2020-06-30":     `{"per_year":14400,"per_term":7200,"first_invoice_date":null,"first_invoice_fee":0}`,
	} {
		require.JSONEq(t, want, string(vendor.sales(ask+query).raw), query)
	}
	vendorDo(t, vendor.key, "GET", ask+"1.234&start_date=2100-01-01", "").wants(t, 422, "invalid_field")
	vendorDo(t, vendor.key, "GET", ask+"1&start_date=2100-01-01&end_date=2099-01-01", "").wants(t, 422, "invalid_field")
}

func TestCheckLicensesChangesNothing(t *testing.T) {
	vendor, tenant, id := licensed(t)
	r := vendorDo(t, vendor.key, "POST", "/api/v1/licenses/check", `{"licenses":[`+strings.Join([]string{
		generation(tenant.tenant, "new"),
		generation(tenant.tenant, "davinci"),
		generation(tenant.tenant, "davinci", "/entitlement/commit_qty", "6"),
		generation(tenant.tenant, "davinci", "/crm_opportunity_id", `"another"`),
		generation(tenant.tenant, "new", "/product/version", `"not a range"`),
	}, ",")+`]}`).wants(t, 200, "")
	require.Equal(t, "{}", r.member(t, "results", 0))
	require.JSONEq(t, fmt.Sprintf(`{"license_id":%q}`, id), r.member(t, "results", 1))
	for i, code := range []string{`"opportunity_conflict"`, `"already_exists"`, `"invalid_field"`} {
		require.Equal(t, code, r.member(t, "results", i+2, "problem", "code"))
	}
	require.Equal(t, fmt.Sprintf("%q", id), r.member(t, "results", 3, "problem", "license_id"))
	require.Len(t, vendor.sales("/api/v1/licenses").body["items"], 1)
}

func TestCustomersAreInvited(t *testing.T) {
	vendor, linked, _ := licensed(t)
	first, second := vendor.absentCustomer("a"), vendor.absentCustomer("b", "/customer/contact_email", "")
	page := vendor.sales("/api/v1/customers/waiting?limit=1")
	require.Equal(t, `["Product a"]`, page.member(t, "items", 0, "product_names"))
	require.Equal(t, `"tenant_missing"`, page.member(t, "items", 0, "reason"))
	require.Equal(t, fmt.Sprintf("%q", second), vendor.sales("/api/v1/customers/waiting?cursor="+page.text("next_cursor")).member(t, "items", 0, "tenant_id"))

	invite := func(tenant core.TenantID) *reply {
		return vendorDo(t, vendor.key, "POST", "/api/v1/contacts/"+string(tenant)+"/invite", "{}")
	}
	put := func(body string) *reply {
		return vendorDo(t, vendor.key, "PUT", "/api/v1/contacts/"+string(first), body)
	}
	invite(linked.tenant).wants(t, 404, "not_found")
	invite(second).wants(t, 422, "invalid_field")
	require.NotEmpty(t, invite(first).wants(t, 200, "").text("invited_at"))
	invite(first).wants(t, 200, "") // too soon for another mail
	put(`{"phone":"call me"}`).wants(t, 422, "invalid_field")
	require.Empty(t, put(`{"name":"Ann","email":"ann@customer.com","phone":"+49 711 17-0"}`).wants(t, 200, "").text("invited_at"))
	vendor.newLicense(generation(first, "more")).wants(t, 201, "") // its contact doesn't replace Ann
	invite(first).wants(t, 200, "")
	var mailed []string
	for group := cluster.GroupID(1); group <= 2; group++ {
		for _, o := range shardtest.Outbox(t, live.shard, group) {
			var to struct{ Email string }
			if o.TenantID == vendor.tenant && o.Kind == license.MailSignUpInvitation && json.Unmarshal(o.Payload, &to) == nil {
				mailed = append(mailed, to.Email)
			}
		}
	}
	require.Equal(t, []string{"licenses@customer.com", "ann@customer.com"}, mailed)

	page = vendor.sales("/api/v1/contacts?limit=1")
	require.Equal(t, `"Ann"`, page.member(t, "items", 0, "name"))
	require.Len(t, vendor.sales("/api/v1/contacts?cursor=" + page.text("next_cursor")).body["items"], 1)
	put(expanded(t, `{"name":"{ä*100}","phone":"{1*40}"}`)).wants(t, 200, "")
	put(expanded(t, `{"phone":"{1*41}"}`)).wants(t, 422, "invalid_field")
	rival, _ := newVendor(t)
	vendorDo(t, rival.key, "PUT", "/api/v1/contacts/"+string(first), "{}").wants(t, 404, "not_found")
	put("{}").wants(t, 200, "")
	vendor.newLicense(generation(first, "more")).wants(t, 200, "")                                                   // repeated, it brings no contact back
	committed(vendor, license.OpKeepOverage, &license.KeepOverage{Items: []license.Kept{{TenantID: linked.tenant}}}) // the tenant is removed
	require.Empty(t, vendor.sales("/api/v1/contacts").body["items"])
}

func TestWebhookTestEvent(t *testing.T) {
	vendor, _ := newVendor(t)
	path := "/api/v1/webhooks/" + string(vendor.newEndpoint())
	vendorDo(t, vendor.key, "PATCH", path, `{"events":["invoice.issued"]}`).wants(t, 200, "")
	sent := vendorDo(t, vendor.key, "POST", path+"/test", "").wants(t, 202, "")
	require.Equal(t, "webhook.test", sent.text("event"))
	require.JSONEq(t, string(sent.raw), vendor.sales("/api/v1/webhooks/deliveries").member(t, "items", 0))
	require.Equal(t, `["invoice.issued"]`, vendorDo(t, vendor.key, "PATCH", path, `{"enabled":false}`).wants(t, 200, "").member(t, "events"))
	vendorDo(t, vendor.key, "POST", path+"/test", "").wants(t, 422, "invalid_field")
}

func TestInvitationsAreLimited(t *testing.T) {
	node := newProbe(t)
	v, id := newVendor(t)
	path := "/api/v1/contacts/" + string(v.absentCustomer("absent")) + "/invite"
	for range 199 {
		node.server.invitations.take(id, 200, 24*time.Hour, time.Now())
	}
	node.ask(vendorsHost, v.key, "POST", path, `{"language":"de"}`).wants(t, 200, "")
	invite := proposed[license.InviteContact](node, "OpInviteContact")
	require.Equal(t, &license.InviteContact{
		By: invite.By, TenantID: core.TenantID("absent-" + vendorName(id)), VendorName: vendorName(id), Company: "Customer AG",
		BaseURL: live.server.BaseURL(), Language: "de", Licenses: 1,
	}, invite)
	node.ask(vendorsHost, v.key, "POST", path, "{}").waitsAbout(t, 24*time.Hour)
}

func TestAHundredLicensesAreChecked(t *testing.T) {
	const short = "006A0000004Cxyz"
	v, p, id := licensed(t, "/crm_opportunity_id", strconv.Quote(short))
	again := generation(p.tenant, "davinci", "/crm_opportunity_id", strconv.Quote(core.OtherCRMForm(short)))
	other := generation(p.tenant, "davinci", "/crm_opportunity_id", strconv.Quote(short), "/auto_provision", "false")
	r := newProbe(t).ask(vendorsHost, v.key, "POST", "/api/v1/licenses/check", `{"licenses":[`+again+","+other+strings.Repeat(",{}", 98)+`]}`).wants(t, 200, "")
	results := asList(r.body["results"])
	require.Equal(t, map[string]any{"license_id": id}, results[0])
	members(t, results[1].(map[string]any)["problem"], `{"code":"opportunity_conflict","license_id":"`+id+`"}`)
	members(t, results[99].(map[string]any)["problem"], `{"code":"invalid_field","detail":"the license has invalid fields"}`)

	r = vendorDo(t, v.key, "POST", "/api/v1/licenses/check", `{"licenses":[`+other+`]}`, header{"X-Language", "de"}).wants(t, 200, "")
	require.Contains(t, r.member(t, "results", 0, "problem", "detail"), "Lizenz")
}

// TestBestCustomersComeFirst, by the names of their latest licenses.
func TestBestCustomersComeFirst(t *testing.T) {
	customer := func(total int64, contracts ...billing.ContractLine) (c billing.CustomerRevenue) {
		for c.Total = total; len(contracts) > 0; contracts = contracts[1:] {
			c.Licenses = append(c.Licenses, billing.LicenseRevenue{Contract: &contracts[0]})
		}
		return c
	}
	shown := showCurrencyEarned(&billing.Revenue{Currency: "EUR", Months: make([]billing.CostTotal, 2), Customers: []billing.CustomerRevenue{
		customer(1, billing.ContractLine{Tenant: "small"}), customer(2, billing.ContractLine{CRMAccount: "old"}, billing.ContractLine{CRMAccount: "large"}),
	}}, billing.NewMonth(2025, 12))
	require.Equal(t, []string{"large", "small", "2026-01"}, []string{shown.Customers[0].CRMAccount, shown.Customers[1].CRMAccount, shown.Months[1].Period})
	require.Len(t, shown.Customers[0].Licenses, 2)
}
