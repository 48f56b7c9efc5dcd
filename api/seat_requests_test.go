package api

import (
	"encoding/json"
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/mails"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

// seatRequestRows are the rows of userRows for requests, watches and right sizes.
func seatRequestRows(p *apitest.Pool) map[string]userRow {
	if _, isVendor := p.Tenant.Vendor(); isVendor {
		return nil
	}
	v, _ := apitest.NewVendor(p.T)
	id := v.NewLicense(apitest.Generation(p.Tenant, "sized")).Wants(p.T, 201, "").Text("license_id")
	apitest.Committed(p, license.OpRequestSeats, &license.RequestSeats{By: license.By{Platform: true}, ID: "request-1", LicenseID: core.LicenseID(id), CommitQty: 7})
	at, path := "/api/v1/licenses/"+id, func(s string) func() string { return func() string { return s } }
	return map[string]userRow{
		"GET /api/v1/seat-requests":                 {path("/api/v1/seat-requests"), path(""), 200},
		"PUT /api/v1/licenses/{id}/seat-request":    {path(at + "/seat-request"), path(`{"commit_qty":8}`), 200},
		"DELETE /api/v1/licenses/{id}/seat-request": {path(at + "/seat-request"), path(""), 200},
		"GET /api/v1/right-size":                    {path("/api/v1/right-size"), path(""), 200},
		"GET /api/v1/licenses/{id}/right-size":      {path(at + "/right-size?commit_qty=3"), path(""), 200},
		"GET /api/v1/free-seats":                    {path("/api/v1/free-seats"), path(""), 200},
		"PUT /api/v1/licenses/{id}/watch":           {path(at + "/watch"), path(""), 200},
		"DELETE /api/v1/licenses/{id}/watch":        {path(at + "/watch"), path(""), 200},
	}
}

// vendorSeatRequestRows are the rows of vendorRows for requests.
func vendorSeatRequestRows(v *apitest.Pool) map[string]userRow {
	tenant := apitest.NewPool(v.T, 1, 0)
	answer := func(verb string) userRow {
		id := v.NewLicense(apitest.Generation(tenant.Tenant, verb)).Wants(v.T, 201, "").Text("license_id")
		apitest.Committed(tenant, license.OpRequestSeats, &license.RequestSeats{By: license.By{Platform: true}, ID: "request-1", LicenseID: core.LicenseID(id), CommitQty: 7})
		return userRow{func() string { return "/api/v1/licenses/" + id + "/seat-request/" + verb }, func() string { return `{"request_id":"request-1"}` }, 200}
	}
	return map[string]userRow{
		"GET /api/v1/seat-requests":                       {func() string { return "/api/v1/seat-requests" }, func() string { return "" }, 200},
		"POST /api/v1/licenses/{id}/seat-request/grant":   answer("grant"),
		"POST /api/v1/licenses/{id}/seat-request/decline": answer("decline"),
	}
}

// asking is a customer with a license of 5 committed and 15 overage seats, and its vendor.
type asking struct {
	t              *testing.T
	vendor, tenant *apitest.Pool
	session, at    string
}

func newAsking(t *testing.T, set ...string) *asking {
	vendor, tenant, id := apitest.Licensed(t, set...)
	tenant.Product = "davinci"
	vendor.NewUser("sales", core.RoleAdmin)
	vendor.InviteStranger(core.RoleAdmin)
	tenant.InviteStranger(core.RoleAdmin)
	return &asking{t, vendor, tenant, tenant.NewSession(tenant.NewUser("olga", core.RoleOwner)), "/api/v1/licenses/" + id}
}

func (a *asking) ask(seats int) *apitest.Reply {
	return a.tenant.As(a.session, "PUT", a.at+"/seat-request", fmt.Sprintf(`{"commit_qty":%d,"note":"New team"}`, seats))
}

func (a *asking) answer(verb, id, more string) *apitest.Reply {
	return apitest.VendorDo(a.t, a.vendor.Key, "POST", a.at+"/seat-request/"+verb, fmt.Sprintf(`{"request_id":%q%s}`, id, more))
}

func (a *asking) get(path string) map[string]any {
	return a.tenant.As(a.session, "GET", path+"?consistency=linearizable", "").Wants(a.t, 200, "").Body
}

func (a *asking) status() any {
	return a.get("/api/v1/seat-requests")["items"].([]any)[0].(map[string]any)["status"]
}

func vendorsRequests(v *apitest.Pool) []any {
	return apitest.VendorDo(v.T, v.Key, "GET", "/api/v1/seat-requests?status=open&consistency=linearizable", "").Wants(v.T, 200, "").Body["items"].([]any)
}

// TestSeatRequestIsGranted goes from overage to the advice, the request and the amendment, with every click twice.
func TestSeatRequestIsGranted(t *testing.T) {
	a := newAsking(t)
	for _, overage := range []int{8, 8, 8, 3} {
		held := a.tenant.Post(apitest.PathCheckout, fmt.Sprintf(`{"product_id":"davinci","user":"u","count":%d}`, 5+overage)).Wants(t, 201, "")
		a.tenant.Post("/api/v1/licenses/return", apitest.Member("lease_id", held.Text("lease_id"))).Wants(t, 200, "")
	}
	size := a.get(a.at + "/right-size")
	require.Equal(t, []any{"overage", json.Number("13"), json.Number("27"), json.Number("13500.00")}, []any{size["advice"], size["peak"], size["overage_uses"], size["overage_cost"]})
	require.Equal(t, map[string]any{
		"commit_qty": json.Number("13"), "commit_fee_monthly": json.Number("13000.00"), "commit_fee": json.Number("13000.00"), "overage_uses": json.Number("0"),
		"overage_cost": json.Number("0.00"), "total": json.Number("13000.00"), "extra_commit_fee": json.Number("8000.00"), "saving": json.Number("5500.00"),
		"accuracy": "exact", "turns_away": false,
	}, size["alternative"])

	a.ask(5).Wants(t, 422, "invalid_field")
	id := a.ask(13).Wants(t, 200, "").Text("request_id")
	require.Equal(t, id, a.ask(13).Wants(t, 200, "").Text("request_id"))
	require.Len(t, a.vendor.MailsOf(t, mails.KindSeatRequest), 1)
	listed := vendorsRequests(a.vendor)[0].(map[string]any)
	require.Equal(t, []any{"New team", json.Number("13000.00")}, []any{listed["note"], number(t, listed, "license", "proposed_commit_fee_monthly")})
	rival, _ := apitest.NewVendor(t)
	rival.NewLicense(apitest.Generation(a.tenant.Tenant, "rival")).Wants(t, 201, "")
	require.Empty(t, vendorsRequests(rival))

	var clicks sync.WaitGroup
	for range 2 {
		clicks.Go(func() { a.answer("grant", id, "") })
	}
	clicks.Wait()
	require.Equal(t, "granted", a.answer("grant", id, "").Wants(t, 200, "").Text("status"))
	a.answer("grant", id, `,"commit_qty":14`).Wants(t, 422, "invalid_field")
	a.answer("decline", id, "").Wants(t, 422, "invalid_field")
	now := a.get(a.at)
	require.Equal(t, []any{json.Number("13"), json.Number("28"), json.Number("15")}, []any{now["commit_qty"], now["total_licenses"], now["max_overage"]})
	require.Equal(t, json.Number("13000.00"), number(t, now, "pricing", "commit_fee_monthly"))
	require.Nil(t, number(t, now, "pricing", "former"), "the request is consent")
	answers := a.tenant.MailsOf(t, mails.KindSeatAnswer)
	require.Len(t, answers, 1)
	require.Contains(t, answers[0], `"commit_fee_monthly":13000.00`)
	require.Equal(t, "too_early", a.get(a.at + "/right-size")["advice"], "the overage of the smaller commitment asks for no more seats")
}

// TestSeatRequestMeetsChanges: no answer is given to a request or a license other than the vendor has seen.
func TestSeatRequestMeetsChanges(t *testing.T) {
	a := newAsking(t)
	amend := func(entitlement string) {
		apitest.VendorDo(t, a.vendor.Key, "PATCH", a.at, `{"entitlement":`+entitlement+`}`).Wants(t, 200, "")
	}
	replaced := a.ask(8).Wants(t, 200, "").Text("request_id")
	id := a.ask(9).Wants(t, 200, "").Text("request_id")
	a.answer("grant", replaced, "").Wants(t, 422, "invalid_field")
	a.answer("grant", id, `,"commit_qty":4`).Wants(t, 422, "invalid_field")
	seen := number(t, vendorsRequests(a.vendor)[0].(map[string]any), "license", "revision")
	amend(`{"pricing":{"commit_fee_monthly":4000}}`)
	stale := a.answer("grant", id, fmt.Sprintf(`,"license_revision":%v`, seen)).Wants(t, 422, "invalid_field")
	require.Contains(t, stale.Text("detail"), "the license has changed meanwhile")
	require.Equal(t, "withdrawn", a.tenant.As(a.session, "DELETE", a.at+"/seat-request", "").Wants(t, 200, "").Text("status"))
	a.answer("grant", id, "").Wants(t, 422, "invalid_field")
	require.Empty(t, vendorsRequests(a.vendor))
	for status, want := range map[string]int{"withdrawn": 1, "declined": 0, "closed": 0} {
		require.Len(t, a.tenant.As(a.session, "GET", "/api/v1/seat-requests?status="+status, "").Wants(t, 200, "").Items(), want)
	}

	id = a.ask(9).Wants(t, 200, "").Text("request_id")
	for range 2 {
		require.Equal(t, "Next year", a.answer("decline", id, `,"answer":"Next year"`).Wants(t, 200, "").Text("answer"))
	}
	require.Len(t, a.tenant.MailsOf(t, mails.KindSeatAnswer), 1)

	fewer := a.answer("grant", a.ask(2).Wants(t, 200, "").Text("request_id"), `,"commit_qty":3`).Wants(t, 200, "")
	require.Equal(t, json.Number("3"), fewer.Body["granted_commit_qty"])
	require.Equal(t, map[string]any{"commit_fee_monthly": json.Number("2400.00"), "overage_per_use": json.Number("500.00"), "currency": "EUR"}, a.get(a.at)["pricing"])

	for commit, status := range []string{"closed", "granted"} { // amendments by hand: from 3 seats to 2, which wait, and to 4
		a.ask(9).Wants(t, 200, "")
		amend(fmt.Sprintf(`{"commit_qty":%d,"total_licenses":17}`, 2*commit+2))
		require.Equal(t, status, a.status())
	}
	for seats := range core.MaxSeatRequestsADay - 6 {
		a.ask(20+seats).Wants(t, 200, "")
	}
	require.Contains(t, a.ask(50).Wants(t, 422, "invalid_field").Text("detail"), "ask again tomorrow")
	apitest.VendorDo(t, a.vendor.Key, "POST", a.at+"/revoke", "").Wants(t, 200, "")
	require.Equal(t, "closed", a.status())
	a.ask(9).Wants(t, 409, "license_not_active")
}

// TestWatchedSeat: who watches a full license gets one mail, when a seat can be had.
func TestWatchedSeat(t *testing.T) {
	a := newAsking(t, "/entitlement/commit_qty", "1", "/entitlement/total_licenses", "2")
	p := a.tenant
	vera, ben := p.NewSession(p.NewUser("vera", core.RoleViewer)), p.NewSession(p.NewUser("ben", core.RoleViewer))
	watch := func(session, method string) any {
		return p.As(session, method, a.at+"/watch", "").Wants(t, 200, "").Body["watched_until"]
	}
	take := func() string { return p.Checkout("alice").Wants(t, 201, "").Text("lease_id") }
	give := func(lease string) {
		p.Post("/api/v1/licenses/return", apitest.Member("lease_id", lease)).Wants(t, 200, "")
	}
	commit := take()
	require.Nil(t, watch(vera, "PUT"), "an overage seat is free")
	p.As(vera, "PUT", a.at+"/watch?product_id=solver", "").Wants(t, 409, "license_not_active")
	overage := take()
	p.As(a.session, "PATCH", "/api/v1/settings", `{"overage":{"deny":true}}`).Wants(t, 200, "")
	for _, session := range []string{vera, vera, ben} {
		require.NotNil(t, watch(session, "PUT"))
	}
	require.Nil(t, watch(ben, "DELETE"))
	for session, watches := range map[string]bool{vera: true, ben: false} {
		all := p.As(session, "GET", "/api/v1/free-seats?consistency=linearizable", "").Wants(t, 200, "")
		require.Equal(t, watches, strings.Contains(string(all.Raw), `"watched_until":"`))
	}
	give(overage)
	require.Empty(t, p.MailsOf(t, mails.KindSeatFree), "overage is denied")
	give(commit)
	give(take())
	sent := p.MailsOf(t, mails.KindSeatFree)
	require.Len(t, sent, 1)
	require.Contains(t, sent[0], `"email":"vera@acme.example"`)

	take()
	watch(ben, "PUT")
	p.As(a.session, "PATCH", "/api/v1/settings", `{"overage":{"deny":false}}`).Wants(t, 200, "")
	require.Contains(t, strings.Join(p.MailsOf(t, mails.KindSeatFree), ""), `"overage":true`)
}
