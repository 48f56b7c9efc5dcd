package api

import (
	"encoding/json"
	"fmt"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/mails"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/notify"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

// invited invites a customer at a new address, and returns the link's token and the mail's text.
func invited(t *testing.T, vendor *apitest.Pool, customer core.TenantID, email string, lang core.Language) (token, text string) {
	t.Helper()
	apitest.VendorDo(t, vendor.Key, "PUT", "/api/v1/contacts/"+string(customer), apitest.Member("email", email)).Wants(t, 200, "")
	apitest.VendorDo(t, vendor.Key, "POST", "/api/v1/contacts/"+string(customer)+"/invite", "{}").Wants(t, 200, "")
	sent := vendor.MailsOf(t, mails.KindSignUpInvitation)
	letter, err := notify.Compose(mails.KindSignUpInvitation, []byte(sent[len(sent)-1]), "", lang)
	require.NoError(t, err)
	_, query, _ := strings.Cut(letter.Text, "/invitation?")
	values, err := url.ParseQuery(strings.Fields(query)[0])
	require.NoError(t, err)
	return values.Get("token"), letter.Text
}

func answerInvitation(p *apitest.Pool, session, verb, token string) *apitest.Reply {
	return p.As(session, "POST", "/api/v1/invitations/"+verb, apitest.Member("token", token))
}

func TestInvitationReachesATenantOfAnyID(t *testing.T) {
	vendor, _ := newStranger(t)
	buyer, thief := apitest.NewPool(t, 1, 0), apitest.NewPool(t, 1, 0)
	owner, thiefs := buyer.Admin(), thief.Admin()
	sale := func(product string) string {
		return apitest.Generation("birke", product, "/customer/tenant_id", "", "/customer/new_tenant", "true", "/entitlement/seat_terms", `{"share":"user"}`)
	}
	first := vendor.NewLicense(sale("sim")).Wants(t, 201, "")
	require.Equal(t, "tenant_missing", first.Text("reason"))
	vendor.NewLicense(sale("cam")).Wants(t, 201, "")
	placeholder := core.Placeholder(apitest.VendorOf(vendor), "ACC-birke")
	signUp := apitest.Send(t, apitest.ServeAlso(t, apitest.Config{}, nil), "localhost", "POST", "/api/v1/tenants/register", apitest.SignUp(string(placeholder)))
	require.Equal(t, []string{"/tenant/id"}, apitest.ErrorPointers(signUp.Wants(t, 422, "invalid_field")))

	mistaken, german := invited(t, vendor, placeholder, "wrong@birke.example", core.German)
	require.Contains(t, german, "5 Plätze für 5.000,00 € pro Monat, dazu bis zu 15 weitere für 500,00 € je Belegung.")
	token, text := invited(t, vendor, placeholder, "it@birke.example", core.English)
	require.Contains(t, text, fmt.Sprintf("- Product sim, versions >=8.0.0: 5 seats for €5,000.00 a month, and up to 15 more at €500.00 per checkout. From Jan 1, %d to Dec 31, %[1]d, "+
		"which makes €60,000.00 in commit fees. Renews automatically for the same term. Billed monthly. Checkouts of the same user share their seats.\n", time.Now().UTC().Year()))
	require.NotContains(t, text, "tenant=")
	for _, wrong := range []string{mistaken, first.Text("license_id"), token[:len(token)-1], "."} {
		answerInvitation(thief, thiefs, "accept", wrong).Wants(t, 404, "not_found")
	}

	offer := answerInvitation(buyer, owner, "preview", token).Wants(t, 200, "")
	apitest.Members(t, offer.Body, `{"status":"waiting","waiting_seats":40}`)
	require.NotEmpty(t, offer.Text("domain"))
	apitest.Members(t, answerInvitation(buyer, owner, "accept", token).Wants(t, 200, "").Body, `{"status":"accepted","licenses":2}`)
	buyer.Post(apitest.PathCheckout, `{"product_id":"sim","user":"ann"}`).Wants(t, 201, "")
	answerInvitation(thief, thiefs, "accept", token).Wants(t, 404, "not_found")

	theirs := fmt.Sprintf("%q", buyer.Tenant)
	require.Equal(t, theirs, vendor.Sales("/api/v1/customers/search?crm_account_id=ACC-birke").Member(t, "customer", "tenant_id"))
	require.JSONEq(t, `[{"tenant_id":`+theirs+`,"name":"","email":"it@birke.example","phone":"","invited_at":null}]`, vendor.Sales("/api/v1/contacts").Member(t, "items"))
	require.Empty(t, vendor.Sales("/api/v1/customers/waiting").Body["items"])
	require.Equal(t, "provisioned", vendor.NewLicense(sale("sim")).Wants(t, 200, "").Text("status"))
	vendor.NewLicense(sale("namesake")).Wants(t, 409, "already_exists") // a new customer never is one that has a tenant
}

func TestInvitationOfAGuessedID(t *testing.T) {
	vendor, has, _ := apitest.Licensed(t)
	buyer := apitest.NewPool(t, 1, 0)
	guess := vendor.AbsentCustomer("davinci", "/crm_opportunity_id", `"second"`)
	token, text := invited(t, vendor, guess, "it@birke.example", core.English)
	require.Contains(t, text, "tenant="+string(guess))
	answerInvitation(has, has.Admin(), "accept", token).Wants(t, 409, "already_exists")
	answerInvitation(buyer, buyer.Admin(), "accept", token).Wants(t, 200, "")
	next := vendor.NewLicense(apitest.Generation(guess, "davinci", "/add_on", "true", "/crm_opportunity_id", `"third"`)).Wants(t, 201, "") // the CRM goes on with its ID
	require.Equal(t, "provisioned", next.Text("status"))
	require.Contains(t, next.Text("customer_tenant"), buyer.Host())
}

func TestLicenseThatWaitsForThePlan(t *testing.T) {
	vendor, _ := apitest.NewVendor(t)
	p := apitest.NewPool(t, 1, 0)
	owner, at := p.Admin(), "/v1/tenants/"+string(p.Tenant)
	apitest.AdminDo(t, "PATCH", at, `{"plan":"startup"}`).Wants(t, 200, "")
	now := time.Now().UTC()
	sell := func(product, seats string) string {
		return vendor.NewLicense(apitest.Generation(p.Tenant, product, "/contract/start_date", now.AddDate(0, -2, 0).Format(`"2006-01-02"`),
			"/entitlement/total_licenses", seats, "/entitlement/commit_qty", seats, "/entitlement/max_overage", "0")).Wants(t, 201, "").Text("license_id")
	}
	small := sell("cad", "5")
	apitest.VendorDo(t, vendor.Key, "PATCH", "/api/v1/licenses/"+small, `{"entitlement":{"total_licenses":150,"commit_qty":150}}`).Wants(t, 402, "plan_limit_exceeded")
	told, err := notify.Compose(mails.KindAttention, []byte(p.MailsOf(t, mails.KindAttention)[0]), "", core.English)
	require.NoError(t, err)
	require.Contains(t, told.Subject, "can’t add seats to Product cad: 151 seats are needed, and the plan has 100")
	require.Contains(t, p.As(owner, "GET", "/api/v1/licenses/"+small+"/quote?commit_qty=150", "").Wants(t, 402, "plan_limit_exceeded").Text("detail"), "would be 151")

	wanted, unwanted := sell("fem", "150"), sell("cfd", "150")
	open := p.As(owner, "GET", "/api/v1/changes?consistency=linearizable&license_id="+unwanted, "").Wants(t, 200, "")
	require.Equal(t, `"license"`, open.Member(t, "items", 0, "refusable", 0, "item"))
	p.As(owner, "POST", "/api/v1/licenses/"+unwanted+"/refuse", `{"item":"license"}`).Wants(t, 200, "")
	apitest.AdminDo(t, "PATCH", at, `{"plan":"professional"}`).Wants(t, 200, "")
	provision := fmt.Sprintf(`{"license_id":%q,"customer":{"crm_account_id":"ACC-%s"}}`, wanted, p.Tenant)
	apitest.VendorDo(t, vendor.Key, "POST", "/api/v1/licenses/provision", provision).Wants(t, 200, "")
	require.Equal(t, "revoked", apitest.VendorDo(t, vendor.Key, "GET", "/api/v1/licenses/"+unwanted+"?consistency=linearizable", "").Text("status"))
	open = p.As(owner, "GET", "/api/v1/changes?consistency=linearizable&license_id="+wanted, "").Wants(t, 200, "")
	before := p.As(owner, "GET", "/api/v1/costs?consistency=linearizable&period="+now.AddDate(0, 0, -now.Day()).Format("2006-01"), "").Wants(t, 200, "")
	require.Equal(t, "5000.00", before.Member(t, "totals", 0, "commit_fee"), "only the small one: days without room cost nothing")
	require.Equal(t, `"license"`, open.Member(t, "items", 0, "refusable", 0, "item"))
}

func TestPlansCountWhatCanRunAtOnce(t *testing.T) {
	vendor, _ := apitest.NewVendor(t)
	p := apitest.NewPool(t, 1, 0)
	owner := p.Admin()
	apitest.AdminDo(t, "PATCH", "/v1/tenants/"+string(p.Tenant), `{"plan":"startup"}`).Wants(t, 200, "")
	sell := func(opportunity string, units int, more ...string) *apitest.Reply {
		n := fmt.Sprint(units)
		return vendor.NewLicense(apitest.Generation(p.Tenant, "tokens", append(more, "/crm_opportunity_id", fmt.Sprintf("%q", opportunity),
			"/entitlement/total_licenses", n, "/entitlement/commit_qty", n, "/entitlement/max_overage", "0")...)).Wants(t, 201, "")
	}
	main := sell("main", 1200, "/entitlement/weights", `[{"product_id":"solver","units":100},{"product_id":"big","units":300}]`).Text("license_id")
	require.Equal(t, "provisioned", sell("more", 250, "/add_on", "true").Text("status"))
	require.Equal(t, json.Number("15"), number(t, p.As(owner, "GET", "/api/v1/plan", "").Body, "seats", "in_use"))
	p.Post(apitest.PathCheckout, `{"product_id":"solver","user":"ann"}`).Wants(t, 201, "")
	require.Equal(t, "0", p.As(owner, "GET", "/api/v1/today/seats?consistency=linearizable", "").Member(t, "items", 23, "peak_in_use"))
	today := time.Now().UTC().Format(time.DateOnly)
	usage := vendor.Sales("/api/v1/analytics/usage?start_date=" + today + "&end_date=" + today)
	require.Equal(t, "true true", usage.Member(t, "items", 0, "units")+" "+usage.Member(t, "items", 1, "units"), "the add-on has no weights of its own")
	told, err := notify.Compose(mails.KindProvisioned, []byte(p.MailsOf(t, mails.KindProvisioned)[0]), "", core.English)
	require.NoError(t, err)
	require.Contains(t, told.Text, "1,200 units")

	apitest.Members(t, sell("too many", 10_000, "/add_on", "true").Body, `{"status":"generated","waits_for_plan":{"seats_needed":114,"max_seats":100,"max_vendors":3}}`)
	told, err = notify.Compose(mails.KindAttention, []byte(p.MailsOf(t, mails.KindAttention)[0]), "", core.English)
	require.NoError(t, err)
	require.Equal(t, "Product tokens can’t be used: 115 seats are needed, and the plan has 100", told.Subject)
	for needed, reply := range map[int64]*apitest.Reply{115: p.As(owner, "GET", pathToday, ""), 114: apitest.VendorDo(t, vendor.Key, "GET", pathToday, "")} {
		it := todayOf(t, reply)[0]
		require.Equal(t, []any{core.CausePlan, needed, json.Number("100"), int64(3)}, []any{it.Cause, it.Seats, it.Limit, it.Vendors})
	}
	apitest.VendorDo(t, vendor.Key, "POST", "/api/v1/licenses/"+main+"/revoke", "").Wants(t, 200, "") // although it leaves 250 plain seats
}
