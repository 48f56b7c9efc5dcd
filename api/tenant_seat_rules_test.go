package api

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

// seatRows are the rows of userRows for the queue, seat rules, groups and named users.
func seatRows(p *apitest.Pool) map[string]userRow {
	path := func(text string) func() string { return func() string { return text } }
	group := func() string {
		apitest.Committed(p, license.OpGroup, &license.PutGroup{By: license.By{Platform: true}, Group: license.Group{Name: "adas"}})
		return "/api/v1/groups/adas"
	}
	named := sync.OnceValue(func() string {
		vendor, _ := apitest.NewVendor(p.T)
		made := vendor.NewLicense(apitest.Generation(p.Tenant, "named", "/entitlement/seat_terms", `{"named_users":2}`)).Wants(p.T, 201, "")
		return "/api/v1/licenses/" + made.Text("license_id") + "/named-users"
	})
	return map[string]userRow{
		"GET /api/v1/queue":                                     {path(apitest.PathQueue), path(""), 200},
		"GET /api/v1/licenses/{id}/lingering":                   {path("/api/v1/licenses/" + string(p.License) + "/lingering"), path(""), 200},
		"DELETE /api/v1/queue/{id}":                             {path(apitest.PathQueue + "/ticket-" + strings.Repeat("0a", 16)), path(""), 204},
		"DELETE /api/v1/licenses/{id}/lingering/{lingering_id}": {path("/api/v1/licenses/" + string(p.License) + "/lingering/1"), path(""), 204},
		"GET /api/v1/seat-rules":                                {path("/api/v1/seat-rules"), path(""), 200},
		"GET /api/v1/seat-rules/{id}":                           {path("/api/v1/seat-rules/sim"), path(""), 200},
		"PUT /api/v1/seat-rules/{id}":                           {path("/api/v1/seat-rules/sim"), path(`{"borrow_lowwater":1}`), 200},
		"DELETE /api/v1/seat-rules/{id}":                        {path("/api/v1/seat-rules/sim"), path(""), 204},
		"GET /api/v1/groups":                                    {path("/api/v1/groups"), path(""), 200},
		"GET /api/v1/groups/{id}":                               {group, path(""), 200},
		"PUT /api/v1/groups/{id}":                               {group, path(`{"users":["anna"]}`), 200},
		"PATCH /api/v1/groups/{id}":                             {group, path(`{"add":{"users":["anna"]}}`), 204},
		"GET /api/v1/groups/{id}/entries":                       {func() string { return group() + "/entries" }, path(""), 200},
		"GET /api/v1/group-summaries":                           {path("/api/v1/group-summaries"), path(""), 200},
		"PATCH /api/v1/licenses/{id}/named-users":               {named, path(`{"add":["anna"]}`), 204},
		"DELETE /api/v1/groups/{id}":                            {group, path(""), 204},
		"GET /api/v1/licenses/{id}/named-users":                 {named, path(""), 200},
		"PUT /api/v1/licenses/{id}/named-users":                 {named, path(`{"users":["anna"]}`), 200},
	}
}

func TestSeatRulesThatCannotApply(t *testing.T) {
	p := apitest.NewPool(t, 3, 0)
	admin := p.Admin()
	put := func(product, body string, headers ...apitest.Header) *apitest.Reply {
		return p.As(admin, "PUT", "/api/v1/seat-rules/"+product, body, headers...)
	}
	const exclude = `{"exclude":[{"user":"eve"}]}`
	put("SOLVER", exclude).Wants(t, 200, "") // not licensed yet
	vendor, _ := apitest.NewVendor(t)
	id := vendor.NewLicense(apitest.Generation(p.Tenant, "Tokens", "/entitlement/weights", `[{"product_id":"Solver","units":2}]`)).Wants(t, 201, "").Text("license_id")
	keep := `{"include":[{"user":"ann","license_id":"to-come"},{"user":"ann","license_id":"` + id + `"}]}`
	for _, c := range [][3]string{
		{"tokens", exclude, "is spelled Tokens"}, {"solver", exclude, "is spelled Solver"}, {"CAD", exclude, "product_id: is spelled cad"},
		{"cad", keep, "/include/1/license_id"}, {"Solver", keep, "is a license of Tokens"},
	} {
		require.Contains(t, string(put(c[0], c[1]).Wants(t, 422, "invalid_field").Raw), c[2])
	}
	require.Contains(t, string(put("tokens", exclude, apitest.Header{Name: wire.HeaderLanguage, Value: "de"}).Raw), "heißt in Ihren Lizenzen Tokens")
	put("tokens", "{}").Wants(t, 200, "")
	put("Tokens", keep).Wants(t, 200, "")
	put("Solver", exclude).Wants(t, 200, "")

	// What is stored can be sent again.
	put("SOLVER", exclude).Wants(t, 200, "")
	apitest.Committed(p, license.OpSeatRules, &license.PutSeatRules{By: license.By{Platform: true}, Rules: license.SeatRules{
		ProductID: "cad", Rules: []license.SeatRule{{Kind: license.RuleInclude, By: license.TraitUser, Name: "ann", LicenseID: core.LicenseID(id)}},
	}})
	put("cad", keep).Wants(t, 200, "")
}

func TestSeatRules(t *testing.T) {
	p, other := apitest.NewPool(t, 3, 0), apitest.NewPool(t, 1, 0)
	admin, stranger := p.Admin(), other.Admin()
	put := func(path, body string) *apitest.Reply { return p.As(admin, "PUT", "/api/v1/"+path, body) }
	group := put("groups/ADAS", `{"users":["Jürgen","jürgen"],"hosts":["HIL-*."],"email_domains":["@RD.Acme.example"]}`).Wants(t, 200, "")
	require.JSONEq(t, `{"name":"adas","users":["jürgen"],"hosts":["hil-*"],"email_domains":["rd.acme.example"],"sso_groups":[]}`, string(group.Raw))
	rules := put("seat-rules/cad", `{"reserve":[{"group":"Adas","seats":1}],"max":[{"user":"*","seats":1}],"exclude":[{"project":"Side*"}]}`).Wants(t, 200, "")
	require.JSONEq(t, `{"product_id":"cad","reserve":[{"group":"adas","seats":1}],"max":[{"per":"user","seats":1}],"include":[],
		"exclude":[{"project":"side*"}],"priority":[],"borrow_lowwater":0,"idle_timeout_seconds":0}`, string(rules.Raw))
	require.Equal(t, rules.Raw, put("seat-rules/cad", string(rules.Raw)).Wants(t, 200, "").Raw, "what was read can be sent again")
	require.Equal(t, rules.Raw, p.As(admin, "GET", "/api/v1/seat-rules/cad?consistency=linearizable", "").Raw)
	for _, list := range []string{"seat-rules", "groups"} {
		require.Len(t, p.As(admin, "GET", "/api/v1/"+list+"?consistency=linearizable", "").Items(), 1)
		require.Empty(t, other.As(stranger, "GET", "/api/v1/"+list+"?consistency=linearizable", "").Items())
	}

	require.Contains(t, p.Post(apitest.PathCheckout, `{"product_id":"cad","user":"a","project":"sideline"}`).Wants(t, 403, "seat_not_allowed").Text("detail"), "exclude the project side*")
	p.Checkout("a").Wants(t, 201, "")
	require.Contains(t, p.Checkout("A").Wants(t, 409, "seat_limit_reached").Text("detail"), "maximum of 1 for user a")
	require.Len(t, p.Do("GET", "/api/v1/licenses?product_id=cad", "").Items(), 1)
	require.Empty(t, p.Do("GET", "/api/v1/licenses?product_id=cam", "").Wants(t, 200, "").Items())
	preview := func(members string) *apitest.Reply {
		return p.Post("/api/v1/licenses/preview", `{"product_id":"cad",`+members+"}")
	}
	require.Equal(t, "seat_limit_reached", preview(`"user":"a"`).Wants(t, 200, "").Text("reason"))
	require.JSONEq(t, `{"granted":true,"product_id":"cad","count":1,"overage_count":0}`, string(preview(`"user":"b"`).Wants(t, 200, "").Raw))
	preview(`"user":"b","wait_seconds":5`).Wants(t, 422, "invalid_field")
	p.Checkout("b").Wants(t, 201, "")
	require.Contains(t, p.Checkout("c").Wants(t, 409, "license_unavailable").Text("detail"), "reserved for others")
	shown := p.Do("GET", "/api/v1/licenses/"+string(p.License)+"?consistency=linearizable", "")
	require.Equal(t, "2 1 0", fmt.Sprint(shown.Body["in_use"], " ", shown.Body["reserved"], " ", shown.Body["available"]))
	p.Checkout("JÜRGEN").Wants(t, 201, "")
	require.Contains(t, p.As(admin, "DELETE", "/api/v1/groups/adas", "").Wants(t, 422, "invalid_field").Text("detail"), "cad")

	patterns := make([]string, 5000)
	for i := range patterns {
		patterns[i] = fmt.Sprintf(`"ws%d-*"`, i)
	}
	require.Contains(t, put("groups/many", `{"hosts":[`+strings.Join(patterns, ",")+`]}`).Wants(t, 422, "invalid_field").Text("detail"), "at most 5000")
	for body, pointer := range map[string]string{
		`{"reserve":[{"seats":1}]}`:                                               "/reserve/0",
		`{"reserve":[{"user":"a"}]}`:                                              "/reserve/0/seats",
		`{"reserve":[{"user":"a","seats":4}]}`:                                    "/reserve",
		`{"max":[{"user":"a","host":"b","seats":1}]}`:                             "/max/0",
		`{"max":[{"per":"group","seats":1}]}`:                                     "/max/0/per",
		`{"include":[{"user":"a"},{"group":"none"}]}`:                             "/include/1/group",
		`{"exclude":[{"key_id":"key-none"}]}`:                                     "/exclude/0/key_id",
		`{"exclude":[{"user":"a","seats":1}]}`:                                    "/exclude/0/seats",
		`{"exclude":[{"user":"a","overrides":true}]}`:                             "/exclude/0/overrides",
		`{"priority":[{"user":"a","level":101}]}`:                                 "/priority/0/level",
		`{"idle_timeout_seconds":-1}`:                                             "/idle_timeout_seconds",
		`{"product_id":"other"}`:                                                  "/product_id",
		`{"include":[` + strings.Repeat(`{"user":"a"},`, 1000) + `{"user":"a"}]}`: "/include",
	} {
		require.Contains(t, string(put("seat-rules/cad", body).Wants(t, 422, "invalid_field").Raw), `"`+pointer+`"`)
	}
}

// TestSeatTerms follows a vendor's terms to the tenant's seats.
func TestSeatTerms(t *testing.T) {
	const terms = `{"share":"user_host","linger_seconds":0,"max_borrow_days":7,"named_users":2,"named_user_change_days":30}`
	vendor, p, id := apitest.Licensed(t, "/entitlement/seat_terms", terms, "/contract/end_date", `"2099-12-31"`) // a borrowing ends with the contract
	p.Product = "davinci"
	path, ws := "/api/v1/licenses/"+id, apitest.Header{wire.HeaderHostname, "ws-1"}
	termsAt := func() string {
		text, err := json.Marshal(p.Do("GET", path+"?consistency=linearizable", "").Wants(t, 200, "").Body["seat_terms"])
		require.NoError(t, err)
		return string(text)
	}
	require.JSONEq(t, terms, termsAt())
	vendor.NewLicense(apitest.Generation(p.Tenant, "davinci")).Wants(t, 409, "opportunity_conflict")
	first := p.Checkout("anna", ws).Wants(t, 201, "")
	require.Equal(t, json.Number("1"), p.Checkout("anna", ws).Wants(t, 201, "").Body["shared_count"])
	p.Post("/api/v1/licenses/heartbeat", `{"idle":true,"lease_id":"`+first.Text("lease_id")+`"}`).Wants(t, 200, "")
	require.NotEmpty(t, p.Do("GET", "/api/v1/leases?consistency=linearizable", "").Items()[0]["idle_since"])

	machine := apitest.Header{wire.HeaderFingerprint, "sha256:ab"}
	borrowed := p.Post(apitest.PathCheckout, `{"product_id":"davinci","user":"ben","borrow_seconds":3600}`, machine).Wants(t, 201, "")
	require.Equal(t, true, borrowed.Body["borrowed"])
	claims := func(r *apitest.Reply) (c struct {
		Brw      bool
		Fpr      string
		Iat, Exp int64
	}) {
		text, err := base64.RawURLEncoding.DecodeString(strings.Split(r.Text("token"), ".")[1])
		require.NoError(t, err)
		require.NoError(t, json.Unmarshal(text, &c))
		return c
	}
	c := claims(borrowed)
	require.Equal(t, "true sha256:ab 3600", fmt.Sprint(c.Brw, " ", c.Fpr, " ", c.Exp-c.Iat))
	extend := `{"borrow_seconds":7200,"lease_id":"` + borrowed.Text("lease_id") + `"}`
	p.Post("/api/v1/licenses/heartbeat", extend).Wants(t, 409, "borrow_not_allowed")
	require.InDelta(t, time.Now().Unix()+7200, claims(p.Post("/api/v1/licenses/heartbeat", extend, machine).Wants(t, 200, "")).Exp, 60)
	admin := p.Admin()
	p.As(admin, "POST", "/api/v1/leases/"+borrowed.Text("lease_id")+"/release", "").Wants(t, 403, "lease_borrowed")

	p.Checkout("carl").Wants(t, 403, "seat_not_allowed")
	require.Contains(t, p.As(admin, "PUT", path+"/named-users", `{"users":["Anna","carl"]}`).Wants(t, 422, "invalid_field").Text("detail"), "must keep ben until")
	apitest.VendorDo(t, vendor.Key, "PATCH", path, `{"entitlement":{"seat_terms":{"named_user_change_days":0}}}`).Wants(t, 200, "")
	require.JSONEq(t, strings.Replace(terms, "30", "0", 1), termsAt())
	p.As(admin, "PUT", path+"/named-users", `{"users":["Anna","carl"]}`).Wants(t, 200, "")
	p.Checkout("carl").Wants(t, 201, "")

	for change, pointer := range map[string]string{
		`"seat_terms":{"share":"display"}`:                  "/entitlement/seat_terms/share",
		`"seat_terms":{"max_borrow_days":31}`:               "/entitlement/seat_terms/max_borrow_days",
		`"seat_terms":{"linger_seconds":4294967297}`:        "/entitlement/seat_terms/linger_seconds",
		`"seat_terms":{"expiry_grace_seconds":-1}`:          "/entitlement/seat_terms/expiry_grace_seconds",
		`"seat_terms":{"revocation_grace_seconds":7776001}`: "/entitlement/seat_terms/revocation_grace_seconds",
		`"metering":{"by":"peak"}`:                          "/entitlement/metering/period",
		`"metering":{"by":"tokens"}`:                        "/entitlement/metering/by",
		`"metering":{"by":"hours"}`:                         "/entitlement/metering", // the contract has begun
	} {
		require.Contains(t, string(apitest.VendorDo(t, vendor.Key, "PATCH", path, `{"entitlement":{`+change+`}}`).Wants(t, 422, "invalid_field").Raw), `"`+pointer+`"`)
	}
}

// TestLingeringSeatsAreListed checks that they are listed apart from the queue, until a shorter term ends them.
func TestLingeringSeatsAreListed(t *testing.T) {
	vendor, p, id := apitest.Licensed(t, "/entitlement/commit_qty", "1", "/entitlement/total_licenses", "1", "/entitlement/seat_terms", `{"linger_seconds":600}`)
	p.Product = "davinci"
	p.GiveBack(p.Checkout("Anna", apitest.Header{wire.HeaderHostname, "ws-1"}).Wants(t, 201, ""))
	require.Contains(t, p.Checkout("ben").Wants(t, 409, "license_unavailable").Text("detail"), "are kept for their last users, for 600 seconds")
	p.Queued("ben")
	p.AwaitQueue("ben:1")
	admin := p.Admin()
	lingering := func() []map[string]any {
		return p.As(admin, "GET", "/api/v1/licenses/"+id+"/lingering?consistency=linearizable", "").Wants(t, 200, "").Items()
	}
	seats := lingering()
	require.Len(t, seats, 1)
	require.Equal(t, "Anna ws-1 1", fmt.Sprint(seats[0]["user"], " ", seats[0]["hostname"], " ", seats[0]["count"]))
	until, err := time.Parse(time.RFC3339, seats[0]["until"].(string))
	require.NoError(t, err)
	require.WithinDuration(t, time.Now().Add(10*time.Minute), until, time.Minute)
	apitest.VendorDo(t, vendor.Key, "PATCH", "/api/v1/licenses/"+id, `{"entitlement":{"seat_terms":{"linger_seconds":0}}}`).Wants(t, 200, "")
	require.Empty(t, lingering())
	p.AwaitQueue("ben:0")
}

// TestMeteredOverageIsBilled checks that costs and exports count what the license's metering says.
func TestMeteredOverageIsBilled(t *testing.T) {
	vendor, p, _ := apitest.Licensed(t, "/entitlement/commit_qty", "0", "/entitlement/total_licenses", "15", "/entitlement/metering", `{"by":"person","period":"24h","included_uses":1}`)
	p.Product = "davinci"
	for _, user := range []string{"anna", "ben", "anna", "carl", "ben"} {
		p.GiveBack(p.Checkout(user).Wants(t, 201, ""))
	}
	const want = `"overage_checkouts":3,"overage_unit":"person-day","overage_cost":1000.00`
	require.Contains(t, string(p.As(p.Admin(), "GET", "/api/v1/costs?consistency=linearizable&period="+apitest.ThisMonth().String(), "").Wants(t, 200, "").Raw), want)
	days := apitest.ThisMonth().Days()
	export := apitest.VendorDo(t, vendor.Key, "GET", fmt.Sprintf("/api/v1/billing/overage?consistency=linearizable&start_date=%s&end_date=%s", days.Start, days.End), "")
	require.Contains(t, string(export.Wants(t, 200, "").Raw), want)
}

// TestGroupsOfTheProvider checks that the provider is asked for groups once they matter, and that its word counts.
func TestGroupsOfTheProvider(t *testing.T) {
	i, p := apitest.NewIssuer(t), apitest.NewPool(t, 5, 0)
	const ida = "ida@acme.example"
	i.Set(func(i *apitest.Issuer) {
		i.Config = map[string]any{"scopes_supported": []string{"openid", "groups"}}
		i.Claims = map[string]any{"sub": "s", "email": ida, "email_verified": true, "groups": []string{"Staff", "CAE-Engineers"}}
	})
	p.SetSSO(i)
	asked := func() string {
		return apitest.Send(t, apitest.Live.Edge, string(p.Tenant)+".localhost", "GET", problem.PathSSOLogin, "").Header.Get("Location")
	}
	require.Contains(t, asked(), "openid")
	require.NotContains(t, asked(), "groups")
	admin := p.Admin()
	p.As(admin, "PUT", "/api/v1/groups/cae", `{"sso_groups":["cae-engineers"]}`).Wants(t, 200, "")
	p.As(admin, "PUT", "/api/v1/seat-rules/cad", `{"include":[{"group":"cae"}]}`).Wants(t, 200, "")
	require.Contains(t, asked(), "groups")
	p.Checkout(ida).Wants(t, 403, "seat_not_allowed")
	require.Equal(t, 302, p.Browser().Login().StatusCode)
	p.Checkout(ida).Wants(t, 201, "")
}
