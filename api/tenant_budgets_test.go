package api

import (
	"context"
	"encoding/json"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing/invoicing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// budgetRows are the rows of userRows for budgets and the reports on costs.
func budgetRows() map[string]userRow {
	path := func(text string) func() string { return func() string { return text } }
	return map[string]userRow{
		"GET /api/v1/costs/breakdown": {path("/api/v1/costs/breakdown?by=person"), path(""), 200},
		"GET /api/v1/costs/months":    {path("/api/v1/costs/months"), path(""), 200},
		"GET /api/v1/costs/next-use":  {path("/api/v1/costs/next-use"), path(""), 200},
		"GET /api/v1/budgets":         {path("/api/v1/budgets"), path(""), 200},
		"PUT /api/v1/budgets":         {path("/api/v1/budgets"), path(`{"by":"person","id":"anna","currency":"EUR","amount":5}`), 200},
		"DELETE /api/v1/budgets/{id}": {path("/api/v1/budgets/999"), path(""), 204},
	}
}

// onlyOverage are the settings of a license whose every seat is overage, at EUR 500.00.
func onlyOverage(more ...string) []string {
	return append([]string{"/entitlement/commit_qty", "0", "/entitlement/total_licenses", "15"}, more...)
}

// listed returns some members of each item of a list, as text.
func (p *pool) listed(session, path string, members ...string) (rows []string) {
	p.t.Helper()
	for _, item := range p.as(session, "GET", path+"&consistency=linearizable", "").wants(p.t, 200, "").items() {
		values := make([]any, len(members))
		for i, member := range members {
			values[i] = item[member]
		}
		rows = append(rows, fmt.Sprint(values))
	}
	return rows
}

func TestCostBreakdown(t *testing.T) {
	vendor, p, id := licensed(t, onlyOverage()...)
	vendor.newLicense(generation(p.tenant, "hours", onlyOverage("/entitlement/metering", `{"by":"hours"}`,
		"/entitlement/pricing/currency", `"JPY"`, "/entitlement/pricing/overage_per_use", "1200", "/entitlement/pricing/commit_fee_monthly", "0")...)).wants(t, 201, "")
	admin := p.admin()
	plain := p.key
	adas, _ := p.generate(admin, `,"metadata":{"department":"ADAS"}`)
	numbered, _ := p.generate(admin, `,"metadata":{"department":4711}`)
	take := func(key, members string) {
		p.key = key
		p.post(pathCheckout, "{"+members+"}").wants(t, 201, "")
	}
	take(adas, `"product_id":"davinci","user":"Anna","project":"Door","count":3`)
	take(adas, `"product_id":"davinci","user":"anna","project":"door"`)
	take(numbered, `"product_id":"davinci","user":"ben","count":2`)
	take(plain, `"product_id":"davinci","user":"carl","project":"roof"`)
	take(adas, `"product_id":"hours","user":"anna"`)
	take(adas, `"product_id":"hours","user":"ben"`) // within the hour that is paid
	vendorDo(t, vendor.key, "POST", "/api/v1/billing/overage/records/"+thisMonth().String()+"-1/adjust",
		fmt.Sprintf(`{"license_id":%q,"uses":1,"reason":"goodwill"}`, id), header{"Idempotency-Key", "a"}).wants(t, 201, "")

	by := func(axis string) []string {
		return p.listed(admin, "/api/v1/costs/breakdown?by="+axis, "kind", "name", "overage_cost", "currency")
	}
	require.Equal(t, []string{"[named Anna 1500.00 EUR]", "[named ben 1000.00 EUR]", "[named carl 500.00 EUR]", "[named anna 1200 JPY]"}, by("person"))
	require.Equal(t, []string{"[named Door 1500.00 EUR]", "[named roof 500.00 EUR]", "[unassigned  1000.00 EUR]", "[unassigned  1200 JPY]"}, by("project"))
	require.Equal(t, []string{"[named ADAS 1500.00 EUR]", "[named 4711 1000.00 EUR]", "[unassigned  500.00 EUR]", "[named ADAS 1200 JPY]"}, by("department"))
	require.Equal(t, "[named app 1500.00 EUR]", by("key")[0])

	costs := p.as(admin, "GET", "/api/v1/costs?consistency=linearizable", "").wants(t, 200, "").body["totals"].([]any)
	for _, axis := range core.CostAxes {
		totals := p.as(admin, "GET", "/api/v1/costs/breakdown?consistency=linearizable&by="+string(axis), "").wants(t, 200, "").body["totals"].([]any)
		require.Len(t, totals, 2)
		for i, total := range totals {
			require.Subset(t, costs[i], total)
		}
	}
	months := p.as(admin, "GET", "/api/v1/costs/months?consistency=linearizable&months=2", "").wants(t, 200, "").items()
	require.Len(t, months, 2)
	require.Equal(t, map[string]any{"period": thisMonth().String(), "totals": costs}, months[1])
	require.Equal(t, p.as(admin, "GET", "/api/v1/costs?period="+(thisMonth()-1).String(), "").body["totals"], months[0]["totals"])

	require.Empty(t, p.listed(admin, "/api/v1/costs/breakdown?by=person&period="+(thisMonth()-1).String()))
	p.as(admin, "GET", "/api/v1/costs/months?period=0001-01", "").wants(t, 200, "")
	for _, bad := range []string{"breakdown", "breakdown?by=host", "months?months=0", "months?months=25", "months?months=x"} {
		p.as(admin, "GET", "/api/v1/costs/"+bad, "").wants(t, 422, "invalid_field")
	}
}

func TestNextUse(t *testing.T) {
	_, p, id := licensed(t, "/entitlement/commit_qty", "1", "/entitlement/total_licenses", "4", "/entitlement/metering", `{"by":"peak","period":"month","included_uses":1}`)
	p.product = "davinci"
	admin := p.admin()
	next := func(want string) {
		t.Helper()
		require.Equal(t, []string{want}, p.listed(admin, "/api/v1/costs/next-use?license_id="+id, "outcome", "included_uses_left", "overage_per_use"))
	}
	next("[committed 1 500.00]")
	p.checkout("anna").wants(t, 201, "")
	next("[included 1 500.00]")
	p.checkout("ben").wants(t, 201, "")
	next("[charged 0 500.00]")
	p.giveBack(p.checkout("carl").wants(t, 201, ""))
	next("[paid 0 500.00]")
	p.checkout("dora").wants(t, 201, "")
	for _, rules := range []string{`{"deny":true}`, fmt.Sprintf(`{"deny":false,"caps":[{"license_id":%q,"max_cost":999}]}`, id)} {
		p.as(admin, "PATCH", "/api/v1/settings", `{"overage":`+rules+`}`).wants(t, 200, "")
		next("[refused 0 500.00]")
		require.NotEqual(t, 201, p.checkout("emil").StatusCode)
	}
	first := p.as(admin, "GET", "/api/v1/costs/next-use?limit=1", "").wants(t, 200, "")
	rest := p.listed(admin, "/api/v1/costs/next-use?cursor="+first.text("next_cursor"), "license_id")
	require.ElementsMatch(t, []string{"[" + id + "]", "[" + string(p.license) + "]"}, append(rest, fmt.Sprint([]any{first.items()[0]["license_id"]})))
}

func TestBudgets(t *testing.T) {
	_, p, _ := licensed(t, onlyOverage()...)
	p.product = "davinci"
	payer := p.newUser("payer", core.RoleBilling)
	session := p.newSession(payer)
	p.inviteStranger(core.RoleBilling)
	ctx, stop := context.WithCancel(t.Context())
	var watching sync.WaitGroup
	watching.Go(func() { invoicing.WatchBudgets(ctx, live.server.shard) })
	defer watching.Wait()
	defer stop()
	mails := func() (all []string) {
		for _, o := range outgoing(t) {
			var mail struct {
				Email   string
				Budgets json.RawMessage
			}
			if o.TenantID == p.tenant && o.Kind == license.MailBudget && json.Unmarshal(o.Payload, &mail) == nil && mail.Email == payer.Email {
				all = append(all, string(mail.Budgets))
			}
		}
		return all
	}
	spend := func(uses, wantMails int) {
		for range uses {
			p.giveBack(p.checkout("ANNA").wants(t, 201, ""))
		}
		require.Eventually(t, func() bool { return len(mails()) == wantMails }, time.Minute, 250*time.Millisecond)
	}
	put := func(body string) *reply { return p.as(session, "PUT", "/api/v1/budgets", body) }

	id := put(`{"by":"person","id":" Anna ","currency":"EUR","amount":9000}`).wants(t, 200, "").text("budget_id")
	require.Equal(t, id, put(`{"by":"person","id":"anna","currency":"EUR","amount":2500}`).wants(t, 200, "").text("budget_id"))
	put(`{"by":"person","id":"anna","currency":"USD","amount":1}`).wants(t, 200, "")
	spend(4, 1)
	spend(2, 2) // beyond the budget: nothing is refused
	require.Contains(t, mails()[0], `[{"by":"person","name":"Anna","percent":80,"spent":2000.00,"amount":2500.00,"currency":"EUR"}]`)
	require.Contains(t, mails()[1], `"percent":100`)
	require.Len(t, p.mailsOf(t, license.MailBudget), 2, "none to who is only invited")
	require.Contains(t, todayOf(t, p.as(session, "GET", pathToday, "")), core.TodayItem{
		Kind: "budget_near", Severity: "warning", Budget: "Anna", Percent: 120, Used: "3000.00", Limit: "2500.00", Currency: "EUR",
	})
	budgets := func() []string {
		return p.listed(session, "/api/v1/budgets?", "id", "name", "spent", "amount", "percent")
	}
	require.Equal(t, []string{"[anna Anna 3000.00 2500.00 120]", "[anna anna 0.00 1.00 0]"}, budgets())

	// Another leader reports the same.
	committed(p, license.OpBudgetsSpent, &license.BudgetsSpent{Month: uint32(thisMonth()), Items: []license.BudgetSpent{{Number: 1, Minor: 300_000}}})
	require.Len(t, mails(), 2)

	for body, pointer := range map[string]string{
		`{"by":"host","id":"a","currency":"EUR","amount":1}`:       "/by",
		`{"by":"person","id":" ","currency":"EUR","amount":1}`:     "/id",
		`{"by":"key","id":"key-none","currency":"EUR","amount":1}`: "/id",
		`{"by":"person","id":"a","currency":"EURO","amount":1}`:    "/currency",
		`{"by":"person","id":"a","currency":"EUR","amount":0}`:     "/amount",
		`{"by":"person","id":"a","currency":"JPY","amount":1.5}`:   "/amount",
	} {
		require.Contains(t, string(put(body).wants(t, 422, "invalid_field").raw), `"pointer":"`+pointer+`"`)
	}
	stranger := newPool(t, 1, 0)
	stranger.as(stranger.admin(), "DELETE", "/api/v1/budgets/"+id, "").wants(t, 204, "")
	require.Len(t, budgets(), 2)
	p.as(session, "DELETE", "/api/v1/budgets/"+id, "").wants(t, 204, "")
	require.Len(t, budgets(), 1)
}

// TestBudgetAfterCredits: where more was credited than charged in a month, nothing of the budget is used.
func TestBudgetAfterCredits(t *testing.T) {
	var use invoicing.BudgetUse
	use.Budget, use.Spent = license.Budget{Minor: 100, Currency: "EUR"}, -250
	shown := showBudget(&use)
	require.Equal(t, []json.Number{"-2.50", "0"}, []json.Number{shown.Spent, shown.Percent})
}
