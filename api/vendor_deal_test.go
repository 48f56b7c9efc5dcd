package api

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/mails"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

// deal is a license of 5 seats at 5000 a month, for a year that began with the month before last.
type deal struct {
	*testing.T
	vendor, tenant *apitest.Pool
	at, session    string
	first          billing.Month
}

func newDeal(t *testing.T, set ...string) *deal {
	d := &deal{T: t, first: apitest.ThisMonth() - 2}
	d.vendor, d.tenant, d.at = apitest.Licensed(t, append([]string{
		"/contract/start_date", fmt.Sprintf("%q", d.first.First()), "/contract/end_date", fmt.Sprintf("%q", (d.first + 11).Last()),
	}, set...)...)
	d.at, d.session = "/api/v1/licenses/"+d.at, d.tenant.NewSession(d.tenant.NewUser("olga", core.RoleOwner))
	return d
}

func (d *deal) sell(method, path, body string, args ...any) *apitest.Reply {
	return apitest.VendorDo(d.T, d.vendor.Key, method, path, fmt.Sprintf(body, args...))
}

func (d *deal) get(path string) *apitest.Reply {
	return d.tenant.As(d.session, "GET", path+"consistency=linearizable", "").Wants(d.T, 200, "")
}

// cost returns the commit fees of the contract's nth month, from 0.
func (d *deal) cost(n billing.Month) string {
	totals := d.get("/api/v1/costs?period=" + (d.first + n).String() + "&").Body["totals"].([]any)
	if len(totals) == 0 {
		return "0.00"
	}
	return fmt.Sprint(totals[0].(map[string]any)["commit_fee"])
}

func (d *deal) checkOut(seats int) *apitest.Reply {
	return d.tenant.Post(apitest.PathCheckout, fmt.Sprintf(`{"product_id":"davinci","user":"u","count":%d}`, seats)).Wants(d.T, 201, "")
}

// open returns what the customer can accept or refuse of a license, or nil.
func (d *deal) open(at string) map[string]any {
	for _, one := range d.get("/api/v1/changes?license_id=" + strings.TrimPrefix(at, "/api/v1/licenses/") + "&").Items() {
		return one
	}
	return nil
}

// TestQuoteIsWhatHappens: the same figures before a change, in its reply, in the mail, for the customer, and in the costs.
func TestQuoteIsWhatHappens(t *testing.T) {
	d := newDeal(t)
	const more = `{"entitlement":{"commit_qty":50,"total_licenses":65,"pricing":{"commit_fee_monthly":50000}}}`
	asked := d.get(d.at + "/quote?commit_qty=50&").Body
	quote := d.sell("POST", d.at+"/quote", more).Wants(t, 200, "").Body
	require.Equal(t, "5000.00", d.cost(2))
	apitest.Members(t, quote, `{"waits":false,"commit_fee_monthly":50000.00,"this_month_before":5000.00,"total_before":60000.00}`)
	require.Equal(t, quote["total"], asked["total"])
	require.Nil(t, asked["refusable_until"])

	require.Equal(t, quote, d.sell("PATCH", d.at, more).Wants(t, 200, "").Body["quote"])
	var mail struct{ Quote json.RawMessage }
	require.NoError(t, json.Unmarshal([]byte(d.tenant.MailsOf(t, mails.KindChange)[0]), &mail))
	text, err := json.Marshal(quote)
	require.NoError(t, err)
	require.JSONEq(t, string(text), string(mail.Quote))
	require.Equal(t, quote["total"], number(t, d.open(d.at), "quote", "total"))
	require.Equal(t, fmt.Sprint(quote["this_month"]), d.cost(2))
	require.Equal(t, "50000.00", d.cost(3))

	d.checkOut(5)
	seats := d.open(d.at)["refusable"].([]any)[1].(map[string]any)
	apitest.Members(t, seats, fmt.Sprintf(`{"kind":"seats","needed":false,"until":%q}`, quote["refusable_until"]))
	d.tenant.As(d.session, "POST", d.at+"/refuse", `{"item":"seats-2020-01-01"}`).Wants(t, 422, "invalid_field")
	refuse := fmt.Sprintf(`{"item":%q}`, seats["item"])
	require.Equal(t, seats["quote"], d.tenant.As(d.session, "POST", d.at+"/refuse", refuse).Wants(t, 200, "").Body)
	d.tenant.As(d.session, "POST", d.at+"/refuse", refuse).Wants(t, 200, "")
	require.Len(t, d.get("/api/v1/audit?action=license.refuse&").Items(), 1)
	require.Equal(t, json.Number("5"), d.get(d.at + "?").Body["commit_qty"])
	require.Equal(t, "5000.00", d.cost(2))
	require.Contains(t, string(d.sell("GET", d.at+"?consistency=linearizable", "").Raw), `"refusals":[{"kind":"seats"`)
	require.Contains(t, string(d.sell("GET", "/api/v1/today?consistency=linearizable", "").Raw), `"kind":"refused"`)
}

func TestQuoteSaysWhatTheVendorBillsItself(t *testing.T) {
	d := newDeal(t, "/contract/billed_until", fmt.Sprintf("%q", (apitest.ThisMonth()+9).Last()))
	const more = `{"entitlement":{"commit_qty":50,"total_licenses":65,"pricing":{"commit_fee_monthly":50000}}}`
	require.NotContains(t, d.sell("PATCH", d.at, more).Wants(t, 200, "").Body["quote"], "vendor_bills")
	shorter := d.sell("POST", d.at+"/quote", `{"contract":{"end_date":%q}}`, (d.first+9).Last()).Wants(t, 200, "").Body
	require.Equal(t, json.Number("-10000.00"), shorter["vendor_bills"])
}

func TestEndingsAreMailedWithTheirQuotes(t *testing.T) {
	d := newDeal(t)
	for i, step := range []string{"/revoke", "/annul"} {
		quote, err := json.Marshal(d.sell("POST", d.at+step, "").Wants(t, 200, "").Body["quote"])
		require.NoError(t, err)
		d.sell("POST", d.at+step, "").Wants(t, 200, "")
		sent := d.tenant.MailsOf(t, mails.KindChange)
		require.Len(t, sent, i+1, "a repeated request sends none")
		var mail mails.Quoted
		require.NoError(t, json.Unmarshal([]byte(sent[i]), &mail))
		require.True(t, mail.Ended)
		require.JSONEq(t, string(quote), string(mail.Quote))
	}
}

// fromNextMonth is the member of an amendment that schedules it.
func fromNextMonth() string {
	return fmt.Sprintf(`"effective_date":%q`, (apitest.ThisMonth() + 1).First())
}

func TestChangeIsScheduledWhole(t *testing.T) {
	d := newDeal(t, "/entitlement/seat_terms", `{"share":"user","named_users":9}`)
	const worse = `{"entitlement":{"commit_qty":10,"total_licenses":25,"pricing":{"commit_fee_monthly":6000},"seat_terms":{"share":"none"}},%s}`
	written := d.sell("PATCH", d.at, worse, fromNextMonth()).Wants(t, 200, "").Body
	require.Equal(t, json.Number("10"), number(t, written, "entitlement", "commit_qty"))
	apitest.Members(t, number(t, written, "in_force", "entitlement"), `{"commit_qty":5,"total_licenses":20}`)
	apitest.Members(t, d.get(d.at + "?").Body["seat_terms"], `{"share":"user"}`)
	require.Equal(t, json.Number("1"), d.checkOut(6).Body["overage_count"])
	line := fmt.Sprintf(`"count":1,"seats":10,"date":%q,"amount":6000.00,"currency":"EUR"`, (d.first + 3).First())
	require.Regexp(t, `"kind":"price_raised"[^}]*`+line, string(d.get("/api/v1/today?").Raw))
	require.Regexp(t, `"kind":"change_scheduled"[^}]*`+line, string(d.sell("GET", "/api/v1/today?consistency=linearizable", "").Raw))

	accept := fmt.Sprintf(`{"commit_fee_monthly":6000,"overage_per_use":500,"change_id":%q}`, number(t, d.open(d.at), "acceptable", "change_id"))
	d.sell("PATCH", d.at, `{"entitlement":{"seat_terms":{"named_users":1}}}`).Wants(t, 200, "")
	d.tenant.As(d.session, "POST", d.at+"/accept-price", accept).Wants(t, 422, "invalid_field")
	d.sell("PATCH", d.at, `{"entitlement":{"seat_terms":{"named_users":18}}}`).Wants(t, 200, "")
	accepted := d.tenant.As(d.session, "POST", d.at+"/accept-price", accept).Wants(t, 200, "").Body
	require.Equal(t, json.Number("10"), accepted["commit_qty"])
	apitest.Members(t, accepted["seat_terms"], `{"share":"none"}`)
}

func TestAnnulledLicenseFreesItsOpportunity(t *testing.T) {
	d := newDeal(t)
	sale := func(fee string) string {
		return apitest.Generation(d.tenant.Tenant, "davinci", "/entitlement/pricing/commit_fee_monthly", fee,
			"/contract/start_date", fmt.Sprintf("%q", d.first.First()), "/contract/end_date", fmt.Sprintf("%q", (d.first+11).Last()))
	}
	d.vendor.NewLicense(sale("9000")).Wants(t, 409, "opportunity_conflict")
	d.sell("POST", d.at+"/annul", "").Wants(t, 200, "")
	made := d.vendor.NewLicense(sale("9000")).Wants(t, 201, "")
	require.Equal(t, "provisioned", made.Text("status"))
	require.Equal(t, []string{"9000.00", "9000.00"}, []string{d.cost(0), d.cost(3)})
	require.Equal(t, made.Text("license_id"), d.vendor.NewLicense(sale("9000")).Wants(t, 200, "").Text("license_id"))
	require.Equal(t, "revoked", d.vendor.NewLicense(sale("5000")).Wants(t, 200, "").Text("status"), "a late repetition sells nothing")
	d.vendor.NewLicense(sale("7000")).Wants(t, 409, "opportunity_conflict")
}

func TestQuoteOfABackdatedLicenseHasItsPastDays(t *testing.T) {
	d := newDeal(t)
	quote := d.open(d.at)["quote"].(map[string]any)
	apitest.Members(t, quote, fmt.Sprintf(`{"from":%q,"past_days_before":0.00}`, d.first.First()))
	past, err := quote["past_days"].(json.Number).Float64()
	require.NoError(t, err)
	require.True(t, 10000 <= past && past < 15000, "two months and the start of this one cost %v", past)
	require.NotContains(t, d.sell("POST", d.at+"/quote", `{"entitlement":{"pricing":{"commit_fee_monthly":1}}}`).Wants(t, 200, "").Body, "past_days")
}

// TestConcurrentChangesAreAllMade: a decision that another has overtaken is made again.
func TestConcurrentChangesAreAllMade(t *testing.T) {
	d := newDeal(t)
	var all sync.WaitGroup
	status := make([]int, 8)
	for i := range status {
		all.Go(func() {
			status[i] = d.vendor.NewLicense(apitest.Generation(d.tenant.Tenant, "davinci", "/crm_opportunity_id", fmt.Sprintf(`"add-%d"`, i), "/add_on", "true")).StatusCode
		})
	}
	all.Wait()
	require.Equal(t, slices.Repeat([]int{201}, 8), status)
}

func TestCustomerEndsAccessButNotTheDebt(t *testing.T) {
	d := newDeal(t)
	last := (d.first + 11).Last().String()
	d.sell("POST", d.at+"/waive", "").Wants(t, 422, "invalid_field")
	d.sell("PATCH", d.at, `{"contract":{"end_date":"2099-12-31"}}`).Wants(t, 200, "")
	require.Contains(t, d.tenant.MailsOf(t, mails.KindChange)[0], `{"term":"end_date","value":"2099-12-31","before":"`+last)
	require.Empty(t, d.get("/api/v1/commitments?").Items(), "nobody has used it")
	d.checkOut(1)
	apitest.Members(t, d.get("/api/v1/commitments?").Items()[0], `{"owed_until":"`+last+`","ended":false,"currency":"EUR"}`)
	require.Empty(t, d.get("/api/v1/commitments?vendor_id=other&").Items())

	d.tenant.As(d.session, "POST", "/api/v1/vendors/"+string(apitest.VendorOf(d.vendor))+"/block", `{"end_licenses":true}`).Wants(t, 200, "")
	apitest.Members(t, d.get("/api/v1/commitments?").Items()[0], `{"owed_until":"`+last+`","ended":true}`)
	apitest.Members(t, d.sell("POST", d.at+"/revoke", "").Wants(t, 200, "").Body, `{"status":"revoked","owed_until":"`+last+`"}`)
	require.Equal(t, []string{"5000.00", "0.00"}, []string{d.cost(11), d.cost(12)})

	d.sell("POST", d.at+"/waive", `{"owed_until":%q}`, (d.first+5).Last()).Wants(t, 200, "")
	require.Equal(t, []string{"5000.00", "0.00"}, []string{d.cost(5), d.cost(6)})
	require.Nil(t, d.sell("POST", d.at+"/waive", "").Wants(t, 200, "").Body["owed_until"])
	require.Equal(t, []string{"5000.00", "0.00"}, []string{d.cost(0), d.cost(3)})
	require.Equal(t, true, d.sell("POST", d.at+"/annul", "").Wants(t, 200, "").Body["annulled"])
	require.Equal(t, "0.00", d.cost(0))
}

func TestMistakeIsCorrectedFromItsStart(t *testing.T) {
	d := newDeal(t)
	const correct = `{"entitlement":{"pricing":{"commit_fee_monthly":%d}},"correct_from":%q}`
	d.sell("PATCH", d.at, correct, 500, "2999-01-01").Wants(t, 422, "invalid_field")
	d.sell("PATCH", d.at, correct, 500, d.first.First()).Wants(t, 200, "")
	require.Equal(t, "500.00", d.cost(0))

	d.sell("PATCH", d.at, `{"entitlement":{"commit_qty":6},"correct_from":%q,%s}`, d.first.First(), fromNextMonth()).Wants(t, 422, "invalid_field")
	d.sell("PATCH", d.at, correct, 800, d.first.First()).Wants(t, 200, "")
	require.Equal(t, "800.00", d.cost(0))
}

func TestWrongOveragePriceIsCorrected(t *testing.T) {
	d := newDeal(t)
	d.tenant.Post(apitest.PathCheckout, `{"product_id":"davinci","user":"u","count":8}`).Wants(t, 201, "")
	charged := func(uses, cost string) {
		t.Helper()
		apitest.Members(t, d.sell("GET", d.at+"?consistency=linearizable", "").Body["this_month"].(map[string]any), `{"overage_checkouts":`+uses+`,"overage_cost":`+cost+`}`)
		totals := d.get("/api/v1/costs?period=" + apitest.ThisMonth().String() + "&").Body["totals"].([]any)
		require.Equal(t, json.Number(cost), totals[0].(map[string]any)["overage_cost"])
	}
	for _, step := range [][2]string{{"50", "150.00"}, {"50", "150.00"}, {"900", "150.00"}, {"40", "120.00"}} {
		d.sell("PATCH", d.at, `{"entitlement":{"pricing":{"overage_per_use":%s}},"correct_from":%q}`, step[0], d.first.First()).Wants(t, 200, "")
		charged("3", step[1])
	}
	id := strings.TrimPrefix(d.at, "/api/v1/licenses/")
	record := d.sell("GET", "/api/v1/billing/overage/records?license_id="+id, "").Items()[0]["record_id"].(string)
	d.sell("POST", "/api/v1/billing/overage/records/"+record+"/adjust", `{"license_id":%q,"uses":1,"reason":"a test"}`, id).Wants(t, 201, "")
	charged("2", "80.00")
}

func TestFewerSeatsAreAccepted(t *testing.T) {
	d := newDeal(t)
	cut := d.sell("PATCH", d.at, `{"entitlement":{"commit_qty":0,"total_licenses":15},%s}`, fromNextMonth()).Wants(t, 200, "")
	require.Equal(t, json.Number("0"), number(t, cut.Body, "entitlement", "commit_qty"))
	seen := d.get(d.at + "?").Body
	require.Equal(t, []any{json.Number("5"), json.Number("0")}, []any{seen["commit_qty"], number(t, seen, "pricing", "former", "next_commit_qty")})
	require.Contains(t, d.tenant.MailsOf(t, mails.KindChange)[0], `{"term":"commit_qty","value":"0","before":"5","waits":true}`)
	const accept = `{"commit_fee_monthly":5000,"overage_per_use":500,"commit_qty":%d}`
	d.tenant.As(d.session, "POST", d.at+"/accept-price", fmt.Sprintf(accept, 3)).Wants(t, 422, "invalid_field")
	require.Equal(t, json.Number("0"), d.tenant.As(d.session, "POST", d.at+"/accept-price", fmt.Sprintf(accept, 0)).Wants(t, 200, "").Body["commit_qty"])
}

// TestVendorMovesIn with a yearly contract of which it has billed two months.
func TestVendorMovesIn(t *testing.T) {
	billed := (apitest.ThisMonth() - 1).Last()
	d := newDeal(t, "/contract/billing_cycle", `"yearly"`, "/contract/billed_until", fmt.Sprintf("%q", billed), "/contract/cycle_start", `"start_date"`)
	d.sell("PUT", "/api/v1/billing/settings", `{"fees_in_advance":true}`).Wants(t, 200, "")
	issued := d.sell("POST", "/api/v1/billing/invoices/run?period="+billed.Month().String(), "").Wants(t, 200, "").Body["issued"].([]any)
	require.Len(t, issued, 1)
	require.Equal(t, []any{json.Number("50000.00"), "5000.00"}, []any{issued[0].(map[string]any)["total"], d.cost(0)})

	d.sell("PATCH", d.at, `{"contract":{"cycle_start":"month"}}`).Wants(t, 422, "invalid_field")
	raised := d.sell("PATCH", d.at, `{"entitlement":{"pricing":{"commit_fee_monthly":9000}},"effective_date":%q}`, (d.first+12).First()).Wants(t, 200, "").Body
	require.Equal(t, (d.first + 11).Last().String(), number(t, raised, "entitlement", "pricing", "former", "until"))
	require.Equal(t, billed.String(), number(t, raised, "contract", "billed_until"))
	require.Equal(t, []string{"5000.00", "9000.00"}, []string{d.cost(11), d.cost(12)})
}
