package api

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
)

// seatRows are the rows of userRows for the queue, seat rules, groups and named users.
func seatRows(p *pool) map[string]userRow {
	path := func(text string) func() string { return func() string { return text } }
	group := func() string {
		committed(p, license.OpGroup, &license.PutGroup{By: license.By{Platform: true}, Group: license.Group{Name: "adas"}})
		return "/api/v1/groups/adas"
	}
	named := sync.OnceValue(func() string {
		vendor, _ := newVendor(p.t)
		made := vendor.newLicense(generation(p.tenant, "named", "/entitlement/seat_terms", `{"named_users":2}`)).wants(p.t, 201, "")
		return "/api/v1/licenses/" + made.text("license_id") + "/named-users"
	})
	return map[string]userRow{
		"GET /api/v1/queue":                     {path(pathQueue), path(""), 200},
		"GET /api/v1/licenses/{id}/lingering":   {path("/api/v1/licenses/" + string(p.license) + "/lingering"), path(""), 200},
		"GET /api/v1/seat-rules":                {path("/api/v1/seat-rules"), path(""), 200},
		"GET /api/v1/seat-rules/{id}":           {path("/api/v1/seat-rules/sim"), path(""), 200},
		"PUT /api/v1/seat-rules/{id}":           {path("/api/v1/seat-rules/sim"), path(`{"borrow_lowwater":1}`), 200},
		"DELETE /api/v1/seat-rules/{id}":        {path("/api/v1/seat-rules/sim"), path(""), 204},
		"GET /api/v1/groups":                    {path("/api/v1/groups"), path(""), 200},
		"GET /api/v1/groups/{id}":               {group, path(""), 200},
		"PUT /api/v1/groups/{id}":               {group, path(`{"users":["anna"]}`), 200},
		"DELETE /api/v1/groups/{id}":            {group, path(""), 204},
		"GET /api/v1/licenses/{id}/named-users": {named, path(""), 200},
		"PUT /api/v1/licenses/{id}/named-users": {named, path(`{"users":["anna"]}`), 200},
	}
}

func TestSeatRules(t *testing.T) {
	p, other := newPool(t, 3, 0), newPool(t, 1, 0)
	admin, stranger := p.admin(), other.admin()
	put := func(path, body string) *reply { return p.as(admin, "PUT", "/api/v1/"+path, body) }
	group := put("groups/ADAS", `{"users":["Jürgen","jürgen"],"hosts":["HIL-*."],"email_domains":["@RD.Acme.example"]}`).wants(t, 200, "")
	require.JSONEq(t, `{"name":"adas","users":["jürgen"],"hosts":["hil-*"],"email_domains":["rd.acme.example"],"sso_groups":[]}`, string(group.raw))
	rules := put("seat-rules/cad", `{"reserve":[{"group":"Adas","seats":1}],"max":[{"user":"*","seats":1}],"exclude":[{"project":"Side*"}]}`).wants(t, 200, "")
	require.JSONEq(t, `{"product_id":"cad","reserve":[{"group":"adas","seats":1}],"max":[{"per":"user","seats":1}],"include":[],
		"exclude":[{"project":"side*"}],"priority":[],"borrow_lowwater":0,"idle_timeout_seconds":0}`, string(rules.raw))
	require.Equal(t, rules.raw, put("seat-rules/cad", string(rules.raw)).wants(t, 200, "").raw, "what was read can be sent again")
	require.Equal(t, rules.raw, p.as(admin, "GET", "/api/v1/seat-rules/cad?consistency=linearizable", "").raw)
	for _, list := range []string{"seat-rules", "groups"} {
		require.Len(t, p.as(admin, "GET", "/api/v1/"+list+"?consistency=linearizable", "").items(), 1)
		require.Empty(t, other.as(stranger, "GET", "/api/v1/"+list+"?consistency=linearizable", "").items())
	}

	require.Contains(t, p.post(pathCheckout, `{"product_id":"cad","user":"a","project":"sideline"}`).wants(t, 403, "seat_not_allowed").text("detail"), "exclude the project side*")
	p.checkout("a").wants(t, 201, "")
	require.Contains(t, p.checkout("A").wants(t, 409, "seat_limit_reached").text("detail"), "maximum of 1 for user a")
	p.checkout("b").wants(t, 201, "")
	require.Contains(t, p.checkout("c").wants(t, 409, "license_unavailable").text("detail"), "reserved for others")
	shown := p.do("GET", "/api/v1/licenses/"+string(p.license)+"?consistency=linearizable", "")
	require.Equal(t, "2 1 0", fmt.Sprint(shown.body["in_use"], " ", shown.body["reserved"], " ", shown.body["available"]))
	p.checkout("JÜRGEN").wants(t, 201, "")
	require.Contains(t, p.as(admin, "DELETE", "/api/v1/groups/adas", "").wants(t, 422, "invalid_field").text("detail"), "cad")

	patterns := make([]string, 5000)
	for i := range patterns {
		patterns[i] = fmt.Sprintf(`"ws%d-*"`, i)
	}
	require.Contains(t, put("groups/many", `{"hosts":[`+strings.Join(patterns, ",")+`]}`).wants(t, 422, "invalid_field").text("detail"), "at most 5000")
	for body, pointer := range map[string]string{
		`{"reserve":[{"seats":1}]}`:                                               "/reserve/0",
		`{"reserve":[{"user":"a"}]}`:                                              "/reserve/0/seats",
		`{"reserve":[{"user":"a","seats":4}]}`:                                    "/reserve",
		`{"max":[{"user":"a","host":"b","seats":1}]}`:                             "/max/0",
		`{"max":[{"per":"group","seats":1}]}`:                                     "/max/0/per",
		`{"include":[{"user":"a"},{"group":"none"}]}`:                             "/include/1/group",
		`{"exclude":[{"key_id":"key-none"}]}`:                                     "/exclude/0/key_id",
		`{"exclude":[{"user":"a","seats":1}]}`:                                    "/exclude/0/seats",
		`{"priority":[{"user":"a","level":101}]}`:                                 "/priority/0/level",
		`{"idle_timeout_seconds":-1}`:                                             "/idle_timeout_seconds",
		`{"product_id":"other"}`:                                                  "/product_id",
		`{"include":[` + strings.Repeat(`{"user":"a"},`, 1000) + `{"user":"a"}]}`: "/include",
	} {
		require.Contains(t, string(put("seat-rules/cad", body).wants(t, 422, "invalid_field").raw), `"`+pointer+`"`)
	}
}

// TestSeatTerms follows a vendor's terms to the tenant's seats.
func TestSeatTerms(t *testing.T) {
	const terms = `{"share":"user_host","linger_seconds":0,"max_borrow_days":7,"named_users":2,"named_user_change_days":30}`
	vendor, p, id := licensed(t, "/entitlement/seat_terms", terms)
	p.product = "davinci"
	path, ws := "/api/v1/licenses/"+id, header{headerHostname, "ws-1"}
	termsAt := func() string {
		text, err := json.Marshal(p.do("GET", path+"?consistency=linearizable", "").wants(t, 200, "").body["seat_terms"])
		require.NoError(t, err)
		return string(text)
	}
	require.JSONEq(t, terms, termsAt())
	vendor.newLicense(generation(p.tenant, "davinci")).wants(t, 409, "opportunity_conflict")
	first := p.checkout("anna", ws).wants(t, 201, "")
	require.Equal(t, json.Number("1"), p.checkout("anna", ws).wants(t, 201, "").body["shared_count"])
	p.post("/api/v1/licenses/heartbeat", `{"idle":true,"lease_id":"`+first.text("lease_id")+`"}`).wants(t, 200, "")
	require.NotEmpty(t, p.do("GET", "/api/v1/leases?consistency=linearizable", "").items()[0]["idle_since"])

	machine := header{headerFingerprint, "sha256:ab"}
	borrowed := p.post(pathCheckout, `{"product_id":"davinci","user":"ben","borrow_seconds":3600}`, machine).wants(t, 201, "")
	require.Equal(t, true, borrowed.body["borrowed"])
	claims := func(r *reply) (c struct {
		Brw      bool
		Fpr      string
		Iat, Exp int64
	}) {
		text, err := base64.RawURLEncoding.DecodeString(strings.Split(r.text("token"), ".")[1])
		require.NoError(t, err)
		require.NoError(t, json.Unmarshal(text, &c))
		return c
	}
	c := claims(borrowed)
	require.Equal(t, "true sha256:ab 3600", fmt.Sprint(c.Brw, " ", c.Fpr, " ", c.Exp-c.Iat))
	extend := `{"borrow_seconds":7200,"lease_id":"` + borrowed.text("lease_id") + `"}`
	p.post("/api/v1/licenses/heartbeat", extend).wants(t, 409, "borrow_not_allowed")
	require.InDelta(t, time.Now().Unix()+7200, claims(p.post("/api/v1/licenses/heartbeat", extend, machine).wants(t, 200, "")).Exp, 60)
	admin := p.admin()
	p.as(admin, "POST", "/api/v1/leases/"+borrowed.text("lease_id")+"/release", "").wants(t, 403, "lease_borrowed")

	p.checkout("carl").wants(t, 403, "seat_not_allowed")
	require.Contains(t, p.as(admin, "PUT", path+"/named-users", `{"users":["Anna","carl"]}`).wants(t, 422, "invalid_field").text("detail"), "must keep ben until")
	vendorDo(t, vendor.key, "PATCH", path, `{"entitlement":{"seat_terms":{"named_user_change_days":0}}}`).wants(t, 200, "")
	require.JSONEq(t, strings.Replace(terms, "30", "0", 1), termsAt())
	p.as(admin, "PUT", path+"/named-users", `{"users":["Anna","carl"]}`).wants(t, 200, "")
	p.checkout("carl").wants(t, 201, "")

	for change, pointer := range map[string]string{
		`"seat_terms":{"share":"display"}`:           "/entitlement/seat_terms/share",
		`"seat_terms":{"max_borrow_days":31}`:        "/entitlement/seat_terms/max_borrow_days",
		`"seat_terms":{"linger_seconds":4294967297}`: "/entitlement/seat_terms/linger_seconds",
		`"metering":{"by":"peak"}`:                   "/entitlement/metering/period",
		`"metering":{"by":"tokens"}`:                 "/entitlement/metering/by",
		`"metering":{"by":"hours"}`:                  "/entitlement/metering", // the contract has begun
	} {
		require.Contains(t, string(vendorDo(t, vendor.key, "PATCH", path, `{"entitlement":{`+change+`}}`).wants(t, 422, "invalid_field").raw), `"`+pointer+`"`)
	}
}

// TestLingeringSeatsAreListed checks that they are listed apart from the queue, until a shorter term ends them.
func TestLingeringSeatsAreListed(t *testing.T) {
	vendor, p, id := licensed(t, "/entitlement/commit_qty", "1", "/entitlement/total_licenses", "1", "/entitlement/seat_terms", `{"linger_seconds":600}`)
	p.product = "davinci"
	p.giveBack(p.checkout("Anna", header{headerHostname, "ws-1"}).wants(t, 201, ""))
	require.Contains(t, p.checkout("ben").wants(t, 409, "license_unavailable").text("detail"), "linger for their last users, for 600 seconds")
	p.queued("ben")
	p.awaitQueue("ben:1")
	admin := p.admin()
	lingering := func() []map[string]any {
		return p.as(admin, "GET", "/api/v1/licenses/"+id+"/lingering?consistency=linearizable", "").wants(t, 200, "").items()
	}
	seats := lingering()
	require.Len(t, seats, 1)
	require.Equal(t, "Anna ws-1 1", fmt.Sprint(seats[0]["user"], " ", seats[0]["hostname"], " ", seats[0]["count"]))
	until, err := time.Parse(time.RFC3339, seats[0]["until"].(string))
	require.NoError(t, err)
	require.WithinDuration(t, time.Now().Add(10*time.Minute), until, time.Minute)
	vendorDo(t, vendor.key, "PATCH", "/api/v1/licenses/"+id, `{"entitlement":{"seat_terms":{"linger_seconds":0}}}`).wants(t, 200, "")
	require.Empty(t, lingering())
	p.awaitQueue("ben:0")
}

// TestMeteredOverageIsBilled checks that costs and exports count what the license's metering says.
func TestMeteredOverageIsBilled(t *testing.T) {
	vendor, p, _ := licensed(t, "/entitlement/commit_qty", "0", "/entitlement/total_licenses", "15", "/entitlement/metering", `{"by":"person","period":"24h","included_uses":1}`)
	p.product = "davinci"
	for _, user := range []string{"anna", "ben", "anna", "carl", "ben"} {
		p.giveBack(p.checkout(user).wants(t, 201, ""))
	}
	const want = `"overage_checkouts":3,"overage_unit":"person-day","overage_cost":1000.00`
	require.Contains(t, string(p.as(p.admin(), "GET", "/api/v1/costs?consistency=linearizable&period="+thisMonth().String(), "").wants(t, 200, "").raw), want)
	days := thisMonth().Days()
	export := vendorDo(t, vendor.key, "GET", fmt.Sprintf("/api/v1/billing/overage?consistency=linearizable&start_date=%s&end_date=%s", days.Start, days.End), "")
	require.Contains(t, string(export.wants(t, 200, "").raw), want)
}

// TestGroupsOfTheProvider checks that the provider is asked for groups once they matter, and that its word counts.
func TestGroupsOfTheProvider(t *testing.T) {
	i, p := newIssuer(t), newPool(t, 5, 0)
	const ida = "ida@acme.example"
	i.set(func(i *issuer) {
		i.config = map[string]any{"scopes_supported": []string{"openid", "groups"}}
		i.claims = map[string]any{"sub": "s", "email": ida, "email_verified": true, "groups": []string{"Staff", "CAE-Engineers"}}
	})
	p.setSSO(i)
	asked := func() string {
		return send(t, live.edge, string(p.tenant)+".localhost", "GET", pathSSOLogin, "").Header.Get("Location")
	}
	require.Contains(t, asked(), "openid")
	require.NotContains(t, asked(), "groups")
	admin := p.admin()
	p.as(admin, "PUT", "/api/v1/groups/cae", `{"sso_groups":["cae-engineers"]}`).wants(t, 200, "")
	p.as(admin, "PUT", "/api/v1/seat-rules/cad", `{"include":[{"group":"cae"}]}`).wants(t, 200, "")
	require.Contains(t, asked(), "groups")
	p.checkout(ida).wants(t, 403, "seat_not_allowed")
	require.Equal(t, 302, p.browser().login().StatusCode)
	p.checkout(ida).wants(t, 201, "")
}

func TestRulesAsTheyAreCompared(t *testing.T) {
	rules, w := decodedAs[shownSeatRules](t, `{"product_id":"cad","borrow_lowwater":100000000,"idle_timeout_seconds":86400,
		"reserve":[{"user":"*","seats":0}], "include":[{"key_id":"key-A"}], "exclude":[{"user":"Ann."}], "priority":[{"host":"WS.","level":-100},{"group":"g","level":100}],
		"max":[{"host":"*","seats":1},{"user":"*","per":"host","seats":2},{"group":"*","seats":3},{"user":"a","seats":4},{"per":"project","seats":5},
			{"project":"*","seats":100000000},{"key_id":"*","seats":6}]}`).check("cad")
	require.Empty(t, w)
	const user, host, most = license.TraitUser, license.TraitHost, license.RuleMax
	require.Equal(t, license.SeatRules{ProductID: "cad", BorrowLowWater: 100_000_000, IdleMillis: 86_400_000, Rules: []license.SeatRule{
		{Kind: license.RuleReserve, By: user, Name: "*"},
		{Kind: most, Per: host, Number: 1}, {Kind: most, By: user, Name: "*", Per: host, Number: 2}, {Kind: most, By: license.TraitGroup, Name: "*", Number: 3},
		{Kind: most, By: user, Name: "a", Number: 4}, {Kind: most, Per: license.TraitProject, Number: 5},
		{Kind: most, Per: license.TraitProject, Number: 100_000_000}, {Kind: most, By: license.TraitKey, Name: "*", Number: 6},
		{Kind: license.RuleInclude, By: license.TraitKey, Name: "key-A"}, {Kind: license.RuleExclude, By: user, Name: "ann."},
		{Kind: license.RulePriority, By: host, Name: "ws", Number: -100}, {Kind: license.RulePriority, By: license.TraitGroup, Name: "g", Number: 100},
	}}, rules)
	shown := showSeatRules(&rules)
	again, _ := shown.check("cad")
	require.Equal(t, rules, again, "what was read can be sent again")

	for text, want := range map[string]string{
		`{"borrow_lowwater":-1,"idle_timeout_seconds":86401}`:             "borrow_lowwater idle_timeout_seconds",
		`{"include":[{"user":"{a*256}"},{"user":"{a*257}"},{}]}`:          "include/1/user include/2",
		`{"reserve":[{"user":"a","per":"host","seats":-1,"level":1}]}`:    "reserve/0/per reserve/0/level reserve/0/seats",
		`{"max":[{"per":"key_id","seats":100000001}]}`:                    "max/0/per max/0/seats",
		`{"priority":[{"user":"a"},{"user":"a","level":-101,"seats":1}]}`: "priority/0/level priority/1/seats priority/1/level",
	} {
		_, w := decodedAs[shownSeatRules](t, expanded(t, text)).check("cad")
		require.Equal(t, want, faultsAt(w), text)
	}
	full := shownSeatRules{Include: slices.Repeat([]shownSeatRule{{User: "a"}}, 1000)}
	_, w = full.check("cad")
	require.Empty(t, w)
	full.Exclude = full.Include[:2]
	_, w = full.check("cad")
	require.Equal(t, "exclude", faultsAt(w))
}

func TestMembersOfGroups(t *testing.T) {
	in := shownGroup{Name: "LAB", Users: []string{"b", "A", "a"}, Hosts: []string{"WS."}, EmailDomains: []string{"b.example", " @A.example ", "a.example"}, SSOGroups: []string{"Devs"}}
	group, w := in.check("Lab")
	require.Empty(t, w)
	require.Equal(t, license.Group{Name: "lab", Users: []string{"a", "b"}, Hosts: []string{"ws"}, EmailDomains: []string{"a.example", "b.example"}, SSOGroups: []string{"devs"}}, group)
	in.Users = slices.Repeat([]string{"a"}, 10_000-5)
	_, w = in.check("lab")
	require.Empty(t, w)
	in.Users = append(in.Users, "")
	_, w = in.check("other")
	require.Equal(t, "name users", faultsAt(w))
	_, w = (&shownGroup{Users: []string{""}, Hosts: []string{"a", "\n"}, EmailDomains: []string{"a b"}, SSOGroups: []string{strings.Repeat("a", 257)}}).check("lab")
	require.Equal(t, "email_domains/0 users/0 hosts/1 sso_groups/0", faultsAt(w))
}
