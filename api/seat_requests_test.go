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
)

// seatRequestRows are the rows of userRows for requests, watches and right sizes.
func seatRequestRows(p *pool) map[string]userRow {
	if _, isVendor := p.tenant.Vendor(); isVendor {
		return nil
	}
	v, _ := newVendor(p.t)
	id := v.newLicense(generation(p.tenant, "sized")).wants(p.t, 201, "").text("license_id")
	committed(p, license.OpRequestSeats, &license.RequestSeats{By: license.By{Platform: true}, ID: "request-1", LicenseID: core.LicenseID(id), CommitQty: 7})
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
func vendorSeatRequestRows(v *pool) map[string]userRow {
	tenant := newPool(v.t, 1, 0)
	answer := func(verb string) userRow {
		id := v.newLicense(generation(tenant.tenant, verb)).wants(v.t, 201, "").text("license_id")
		committed(tenant, license.OpRequestSeats, &license.RequestSeats{By: license.By{Platform: true}, ID: "request-1", LicenseID: core.LicenseID(id), CommitQty: 7})
		return userRow{func() string { return "/api/v1/licenses/" + id + "/seat-request/" + verb }, func() string { return `{"request_id":"request-1"}` }, 200}
	}
	return map[string]userRow{
		"GET /api/v1/seat-requests":                       {func() string { return "/api/v1/seat-requests" }, func() string { return "" }, 200},
		"POST /api/v1/licenses/{id}/seat-request/grant":   answer("grant"),
		"POST /api/v1/licenses/{id}/seat-request/decline": answer("decline"),
	}
}

// mailsOf returns the payloads of an account's mails of a kind.
func (p *pool) mailsOf(t *testing.T, kind string) (payloads []string) {
	t.Helper()
	for _, o := range outgoing(t) {
		if o.Kind == kind && o.TenantID == p.tenant {
			payloads = append(payloads, string(o.Payload))
		}
	}
	return payloads
}

// inviteStranger adds a user who has not accepted the invitation, and so gets no mail that another user words.
func (p *pool) inviteStranger(role core.Role) {
	p.t.Helper()
	committed(p, license.OpPutUser, &license.PutUser{By: license.By{Platform: true}, ID: "user-stranger", Email: "stranger@other.example", Name: "Stranger", Role: role})
}

// asking is a customer with a license of 5 committed and 15 overage seats, and its vendor.
type asking struct {
	t              *testing.T
	vendor, tenant *pool
	session, at    string
}

func newAsking(t *testing.T, set ...string) *asking {
	vendor, tenant, id := licensed(t, set...)
	tenant.product = "davinci"
	vendor.newUser("sales", core.RoleAdmin)
	vendor.inviteStranger(core.RoleAdmin)
	tenant.inviteStranger(core.RoleAdmin)
	return &asking{t, vendor, tenant, tenant.newSession(tenant.newUser("olga", core.RoleOwner)), "/api/v1/licenses/" + id}
}

func (a *asking) ask(seats int) *reply {
	return a.tenant.as(a.session, "PUT", a.at+"/seat-request", fmt.Sprintf(`{"commit_qty":%d,"note":"New team"}`, seats))
}

func (a *asking) answer(verb, id, more string) *reply {
	return vendorDo(a.t, a.vendor.key, "POST", a.at+"/seat-request/"+verb, fmt.Sprintf(`{"request_id":%q%s}`, id, more))
}

func (a *asking) get(path string) map[string]any {
	return a.tenant.as(a.session, "GET", path+"?consistency=linearizable", "").wants(a.t, 200, "").body
}

func (a *asking) status() any {
	return a.get("/api/v1/seat-requests")["items"].([]any)[0].(map[string]any)["status"]
}

func vendorsRequests(v *pool) []any {
	return vendorDo(v.t, v.key, "GET", "/api/v1/seat-requests?status=open&consistency=linearizable", "").wants(v.t, 200, "").body["items"].([]any)
}

// TestSeatRequestIsGranted goes from overage to the advice, the request and the amendment, with every click twice.
func TestSeatRequestIsGranted(t *testing.T) {
	a := newAsking(t)
	for _, overage := range []int{8, 8, 8, 3} {
		held := a.tenant.post(pathCheckout, fmt.Sprintf(`{"product_id":"davinci","user":"u","count":%d}`, 5+overage)).wants(t, 201, "")
		a.tenant.post("/api/v1/licenses/return", member("lease_id", held.text("lease_id"))).wants(t, 200, "")
	}
	size := a.get(a.at + "/right-size")
	require.Equal(t, []any{"overage", json.Number("13"), json.Number("27"), json.Number("13500.00")}, []any{size["advice"], size["peak"], size["overage_uses"], size["overage_cost"]})
	require.Equal(t, map[string]any{
		"commit_qty": json.Number("13"), "commit_fee_monthly": json.Number("13000.00"), "commit_fee": json.Number("13000.00"), "overage_uses": json.Number("0"),
		"overage_cost": json.Number("0.00"), "total": json.Number("13000.00"), "extra_commit_fee": json.Number("8000.00"), "saving": json.Number("5500.00"),
		"accuracy": "exact", "turns_away": false,
	}, size["alternative"])

	a.ask(5).wants(t, 422, "invalid_field")
	id := a.ask(13).wants(t, 200, "").text("request_id")
	require.Equal(t, id, a.ask(13).wants(t, 200, "").text("request_id"))
	require.Len(t, a.vendor.mailsOf(t, license.MailSeatRequest), 1)
	listed := vendorsRequests(a.vendor)[0].(map[string]any)
	require.Equal(t, []any{"New team", json.Number("13000.00")}, []any{listed["note"], number(t, listed, "license", "proposed_commit_fee_monthly")})
	rival, _ := newVendor(t)
	rival.newLicense(generation(a.tenant.tenant, "rival")).wants(t, 201, "")
	require.Empty(t, vendorsRequests(rival))

	var clicks sync.WaitGroup
	for range 2 {
		clicks.Go(func() { a.answer("grant", id, "") })
	}
	clicks.Wait()
	require.Equal(t, "granted", a.answer("grant", id, "").wants(t, 200, "").text("status"))
	a.answer("grant", id, `,"commit_qty":14`).wants(t, 422, "invalid_field")
	a.answer("decline", id, "").wants(t, 422, "invalid_field")
	now := a.get(a.at)
	require.Equal(t, []any{json.Number("13"), json.Number("28"), json.Number("15")}, []any{now["commit_qty"], now["total_licenses"], now["max_overage"]})
	require.Equal(t, json.Number("13000.00"), number(t, now, "pricing", "commit_fee_monthly"))
	require.Equal(t, json.Number("5000.00"), number(t, now, "pricing", "former", "commit_fee_monthly"), "until the month ends")
	answers := a.tenant.mailsOf(t, license.MailSeatAnswer)
	require.Len(t, answers, 1)
	require.Contains(t, answers[0], `"commit_fee_monthly":13000.00,"from":"`)
	require.Equal(t, "too_early", a.get(a.at + "/right-size")["advice"], "the overage of the smaller commitment asks for no more seats")
}

// TestSeatRequestMeetsChanges: no answer is given to a request or a license other than the vendor has seen.
func TestSeatRequestMeetsChanges(t *testing.T) {
	a := newAsking(t)
	amend := func(entitlement string) {
		vendorDo(t, a.vendor.key, "PATCH", a.at, `{"entitlement":`+entitlement+`}`).wants(t, 200, "")
	}
	replaced := a.ask(8).wants(t, 200, "").text("request_id")
	id := a.ask(9).wants(t, 200, "").text("request_id")
	a.answer("grant", replaced, "").wants(t, 422, "invalid_field")
	a.answer("grant", id, `,"commit_qty":4`).wants(t, 422, "invalid_field")
	seen := number(t, vendorsRequests(a.vendor)[0].(map[string]any), "license", "revision")
	amend(`{"pricing":{"commit_fee_monthly":4000}}`)
	stale := a.answer("grant", id, fmt.Sprintf(`,"license_revision":%v`, seen)).wants(t, 422, "invalid_field")
	require.Contains(t, stale.text("detail"), "the license has changed meanwhile")
	require.Equal(t, "withdrawn", a.tenant.as(a.session, "DELETE", a.at+"/seat-request", "").wants(t, 200, "").text("status"))
	a.answer("grant", id, "").wants(t, 422, "invalid_field")
	require.Empty(t, vendorsRequests(a.vendor))
	for status, want := range map[string]int{"withdrawn": 1, "declined": 0, "closed": 0} {
		require.Len(t, a.tenant.as(a.session, "GET", "/api/v1/seat-requests?status="+status, "").wants(t, 200, "").items(), want)
	}

	id = a.ask(9).wants(t, 200, "").text("request_id")
	for range 2 {
		require.Equal(t, "Next year", a.answer("decline", id, `,"answer":"Next year"`).wants(t, 200, "").text("answer"))
	}
	require.Len(t, a.tenant.mailsOf(t, license.MailSeatAnswer), 1)

	fewer := a.answer("grant", a.ask(2).wants(t, 200, "").text("request_id"), `,"commit_qty":3`).wants(t, 200, "")
	require.Equal(t, json.Number("3"), fewer.body["granted_commit_qty"])
	require.Equal(t, map[string]any{"commit_fee_monthly": json.Number("2400.00"), "overage_per_use": json.Number("500.00"), "currency": "EUR"}, a.get(a.at)["pricing"])

	for commit, status := range []string{"closed", "granted"} { // amendments by hand: from 3 seats to 2, and back
		a.ask(9).wants(t, 200, "")
		amend(fmt.Sprintf(`{"commit_qty":%d,"total_licenses":17}`, commit+2))
		require.Equal(t, status, a.status())
	}
	for seats := range core.MaxSeatRequestsADay - 6 {
		a.ask(20+seats).wants(t, 200, "")
	}
	require.Contains(t, a.ask(50).wants(t, 422, "invalid_field").text("detail"), "ask again tomorrow")
	vendorDo(t, a.vendor.key, "POST", a.at+"/revoke", "").wants(t, 200, "")
	require.Equal(t, "closed", a.status())
	a.ask(9).wants(t, 409, "license_not_active")
}

// TestWatchedSeat: who watches a full license gets one mail, when a seat can be had.
func TestWatchedSeat(t *testing.T) {
	a := newAsking(t, "/entitlement/commit_qty", "1", "/entitlement/total_licenses", "2")
	p := a.tenant
	vera, ben := p.newSession(p.newUser("vera", core.RoleViewer)), p.newSession(p.newUser("ben", core.RoleViewer))
	watch := func(session, method string) any {
		return p.as(session, method, a.at+"/watch", "").wants(t, 200, "").body["watched_until"]
	}
	take := func() string { return p.checkout("alice").wants(t, 201, "").text("lease_id") }
	give := func(lease string) { p.post("/api/v1/licenses/return", member("lease_id", lease)).wants(t, 200, "") }
	commit := take()
	require.Nil(t, watch(vera, "PUT"), "an overage seat is free")
	overage := take()
	p.as(a.session, "PATCH", "/api/v1/settings", `{"overage":{"deny":true}}`).wants(t, 200, "")
	for _, session := range []string{vera, vera, ben} {
		require.NotNil(t, watch(session, "PUT"))
	}
	require.Nil(t, watch(ben, "DELETE"))
	for session, watches := range map[string]bool{vera: true, ben: false} {
		all := p.as(session, "GET", "/api/v1/free-seats?consistency=linearizable", "").wants(t, 200, "")
		require.Equal(t, watches, strings.Contains(string(all.raw), `"watched_until":"`))
	}
	give(overage)
	require.Empty(t, p.mailsOf(t, license.MailSeatFree), "overage is denied")
	give(commit)
	give(take())
	mails := p.mailsOf(t, license.MailSeatFree)
	require.Len(t, mails, 1)
	require.Contains(t, mails[0], `"email":"vera@acme.example"`)

	take()
	watch(ben, "PUT")
	p.as(a.session, "PATCH", "/api/v1/settings", `{"overage":{"deny":false}}`).wants(t, 200, "")
	require.Contains(t, strings.Join(p.mailsOf(t, license.MailSeatFree), ""), `"overage":true`)
}
