package api

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

// privacyRows are the rows of userRows for personal data.
func privacyRows() map[string]userRow {
	path := func(text string) func() string { return func() string { return text } }
	return map[string]userRow{
		"GET /api/v1/privacy":           {path("/api/v1/privacy"), path(""), 200},
		"PATCH /api/v1/privacy":         {path("/api/v1/privacy"), path(`{"names":"everyone"}`), 200},
		"GET /api/v1/privacy/export":    {path("/api/v1/privacy/export?name=nobody"), path(""), 200},
		"GET /api/v1/privacy/erasures":  {path("/api/v1/privacy/erasures"), path(""), 200},
		"POST /api/v1/privacy/erasures": {path("/api/v1/privacy/erasures"), path(`{"names":["nobody"]}`), 202},
	}
}

// everyReply returns what each GET route of users, and of operators about the tenant, says, by its path.
func everyReply(t *testing.T, p *apitest.Pool, session, id string) map[string]string {
	replies := map[string]string{}
	for _, route := range liveAPI().Routes() {
		if route.Method == "GET" && (route.On == edge.ForUsers || route.On == edge.OnTenant) && route.Name != "events" {
			path := strings.Replace(route.Path, "{id}", id, 1) + "?consistency=linearizable"
			if route.Path == "/api/v1/costs/breakdown" {
				path += "&by=person"
			}
			replies[route.Path] = string(p.As(session, "GET", path, "").Raw)
		}
	}
	for list := range strings.FieldsSeq("keys leases overage audit erasures") {
		replies[list] = string(apitest.AdminDo(t, "GET", "/v1/tenants/"+string(p.Tenant)+"/"+list+"?consistency=linearizable", "").Wants(t, 200, "").Raw)
	}
	return replies
}

func TestExportAndErasureOfAPerson(t *testing.T) {
	_, p, id := apitest.Licensed(t, onlyOverage("/entitlement/seat_terms", `{"named_users":5,"linger_seconds":600}`)...)
	p.Product = "davinci"
	owner := p.Admin()
	p.NewEndpoint()
	zelda := p.NewSession(p.NewUser("zelda", core.RoleAdmin))
	p.Generate(zelda, `,"metadata":{"owner":"Zelda"}`)
	p.Generate(owner, `,"metadata":{"machine":"WS-zelda-01"}`)
	script := p.As(zelda, "POST", "/api/v1/service-accounts", `{"name":"zelda-script","role":"admin"}`).Wants(t, 201, "").Text("token")
	p.As(zelda, "POST", "/api/v1/service-accounts", `{"name":"Zelda-Script","role":"admin"}`).Wants(t, 409, "already_exists")
	p.As(script, "PUT", "/api/v1/groups/other", `{"users":["bo"]}`).Wants(t, 200, "")
	p.As(zelda, "POST", "/api/v1/webhooks", `{"url":"https://acme.example/other"}`).Wants(t, 201, "")
	p.As(zelda, "PUT", "/api/v1/groups/cae", `{"users":["zelda","bo"]}`).Wants(t, 200, "")
	p.As(zelda, "PUT", "/api/v1/seat-rules/davinci", `{"max":[{"user":"zelda","seats":9}]}`).Wants(t, 200, "")
	p.As(zelda, "PUT", "/api/v1/budgets", `{"by":"person","id":"Zelda","currency":"EUR","amount":5}`).Wants(t, 200, "")
	p.As(zelda, "PUT", "/api/v1/licenses/"+id+"/seat-request", `{"commit_qty":2}`)
	at := []apitest.Header{{Name: "X-Hostname", Value: "hyrule-7"}, {Name: "X-App-Fingerprint", Value: "f1"}}
	first, second := p.Checkout("Zelda", at...).Wants(t, 201, ""), p.Checkout("zelda", at...).Wants(t, 201, "")
	p.GiveBack(first)
	p.As(zelda, "POST", "/api/v1/leases/"+p.Checkout("bo").Wants(t, 201, "").Text("lease_id")+"/ask-back", "")
	p.As(owner, "POST", "/api/v1/leases/"+second.Text("lease_id")+"/ask-back", "")
	p.Review()
	before, head := everyReply(t, p, owner, id), p.As(owner, "GET", "/api/v1/audit/head", "").Wants(t, 200, "")

	export := func() (kinds map[string]bool, text string) {
		kinds, text = map[string]bool{}, string(p.As(owner, "GET", "/api/v1/privacy/export?name=zelda&name=Zelda@acme.example&consistency=linearizable", "").Wants(t, 200, "").Raw)
		for line := range strings.Lines(text) {
			var item struct{ Kind string }
			require.NoError(t, json.Unmarshal([]byte(line), &item))
			kinds[item.Kind] = true
		}
		return kinds, text
	}
	kinds, text := export()
	for kind := range strings.FieldsSeq("person user provider_groups key lease belonging seat_rules budget seat_request cost alert webhook_delivery audit fingerprint end") {
		require.True(t, kinds[kind], "%s in %s", kind, text)
	}
	require.NotContains(t, text, `"bo"`)
	require.NotContains(t, text, "ann@")
	require.True(t, kinds["session"])
	exports := func() (rows []string) {
		for _, row := range p.Listed(owner, "/api/v1/audit?limit=100", "action", "actor", "user") {
			if rest, found := strings.CutPrefix(row, "[person.export "); found {
				rows = append(rows, "["+rest)
			}
		}
		return rows
	}
	require.ElementsMatch(t, []string{"[ann@acme.example zelda]", "[ann@acme.example zelda@acme.example]"}, exports())

	const names = `"names":["zelda@acme.example","zelda"]`
	require.Contains(t, string(p.As(owner, "POST", "/api/v1/privacy/erasures", "{"+names+"}").Wants(t, 422, "invalid_field").Raw), "seat rules of davinci")
	p.As(owner, "POST", "/api/v1/privacy/erasures", "{"+names+`,"lift_rules":true}`).Wants(t, 202, "")
	require.Eventually(t, func() bool {
		p.Review()
		return p.Listed(owner, "/api/v1/privacy/erasures?", "status")[0] == "[done]"
	}, time.Minute, 20*time.Millisecond)

	after := everyReply(t, p, owner, id)
	for path, reply := range after {
		require.NotRegexp(t, "(?i)zelda|hyrule", reply, path)
	}
	require.Contains(t, after["/api/v1/leases"], `"user":"bo"`)
	require.Equal(t, before["/api/v1/costs/months"], after["/api/v1/costs/months"])
	require.Equal(t, []string{"[named bo 500.00]", "[unassigned  1000.00]"}, p.Listed(owner, "/api/v1/costs/breakdown?by=person", "kind", "name", "overage_cost"))
	require.Equal(t, true, p.As(owner, "GET", "/api/v1/audit/verify?signed="+head.Text("signed"), "").Wants(t, 200, "").Body["valid"])
	kinds, _ = export()
	require.Equal(t, map[string]bool{"person": true, "webhook_delivery": true, "end": true}, kinds, "events keep a user's id")
	events := after["/api/v1/webhooks/deliveries"]
	require.Contains(t, events, "user.removed", "the erasure itself has made one")
	require.Contains(t, exports(), "[ann@acme.example erased]")
	require.NotContains(t, fmt.Sprint(exports()), "zelda")
	require.Equal(t, []string{"[user-erased]"}, p.Listed(script, "/api/v1/leavers?", "name"))

	for _, bad := range []string{`{}`, `{"names":[" "]}`, `{"names":["a*"]}`, `{"names":["a"],"hostnames":[""]}`, `{"names":["ann@acme.example"]}`} {
		p.As(owner, "POST", "/api/v1/privacy/erasures", bad).Wants(t, 422, "invalid_field")
	}
	require.Contains(t, string(p.As(owner, "GET", "/api/v1/privacy/export", "").Wants(t, 422, "invalid_field").Raw), `"parameter":"name"`)
}

func TestExportHasTheProvidersProfile(t *testing.T) {
	d := newDirectory(t)
	d.send(201, "POST", "/Users", scimUser(`"userName":"zelda@acme.example","externalId":"e-7","name":{"familyName":"Hyrule"},"emails":[{"value":"zelda@acme.example"},{"value":"z@home.example"}]`))
	text := string(d.As(d.token, "GET", "/api/v1/privacy/export?name=zelda@acme.example&consistency=linearizable", "").Wants(t, 200, "").Raw)
	require.Regexp(t, `"provider_profile".*"z@home.example".*"familyName":"Hyrule".*"external_id":"e-7","user_name":"zelda@acme.example"`, text)
}

func TestWhoSeesNamesInRules(t *testing.T) {
	_, p, id := apitest.Licensed(t, onlyOverage("/entitlement/seat_terms", `{"named_users":5}`)...)
	owner, viewer, named := p.Admin(), p.NewSession(p.NewUser("vic", core.RoleViewer)), "licenses/"+id+"/named-users"
	p.As(owner, "PUT", "/api/v1/"+named, `{"users":["zelda","zelda2"]}`).Wants(t, 200, "")
	p.As(owner, "PUT", "/api/v1/groups/cae", `{"users":["zelda"],"hosts":["zelda-pc"],"email_domains":["acme.example"]}`).Wants(t, 200, "")
	p.As(owner, "PUT", "/api/v1/seat-rules/davinci", `{"exclude":[{"user":"zelda"},{"host":"zelda-pc"}]}`).Wants(t, 200, "")
	const numbers, lists, rules = `"total":2,"users":[],"next_cursor":null`, `"users":[],"hosts":[],"email_domains":["acme.example"]`, `[{"user":"(hidden)"},{"host":"(hidden)"}]`
	for _, circle := range []string{"users", "administrators"} {
		p.As(owner, "PATCH", "/api/v1/privacy", `{"names":"`+circle+`"}`).Wants(t, 200, "")
		for path, left := range map[string]string{
			named + "?": numbers, named + "?q=zel&limit=1&": numbers, "groups?": lists, "groups/cae?": lists, "seat-rules?": rules, "seat-rules/davinci?": rules,
			"groups/cae/entries?limit=1&": `"acme.example"`, "groups/cae/entries?q=zel&": "[]",
		} {
			get := func(token string) string {
				return string(p.As(token, "GET", "/api/v1/"+path+"consistency=linearizable", "").Wants(t, 200, "").Raw)
			}
			require.Contains(t, get(owner), "zelda", path)
			require.Equal(t, circle == "users", strings.Contains(get(viewer), "zelda"), path)
			require.True(t, circle == "users" || strings.Contains(get(viewer), left), get(viewer))
		}
	}
}

func TestWhoSeesNames(t *testing.T) {
	p := apitest.NewPool(t, 2, 0)
	owner, viewer := p.Admin(), p.NewSession(p.NewUser("vic", core.RoleViewer))
	set := func(body string) { p.As(owner, "PATCH", "/api/v1/privacy", body).Wants(t, 200, "") }
	leases := func(token, query string) (rows []string) {
		for _, l := range p.As(token, "GET", "/api/v1/leases?consistency=linearizable"+query, "").Wants(t, 200, "").Items() {
			rows = append(rows, fmt.Sprint(l["user"], "/", l["hostname"], "/", l["idle_since"] != nil))
		}
		return rows
	}
	var held []string
	for _, user := range []string{"Vic@acme.example", "zelda"} {
		held = append(held, p.Checkout(user, apitest.Header{Name: "X-Hostname", Value: "ws"}).Wants(t, 201, "").Text("lease_id"))
	}
	beat := func(idle bool) {
		for _, id := range held {
			p.Post("/api/v1/licenses/heartbeat", fmt.Sprintf(`{"idle":%v,"lease_id":%q}`, idle, id)).Wants(t, 200, "")
		}
	}
	beat(true)
	all := []string{"Vic@acme.example/ws/true", "zelda/ws/true"}
	require.Equal(t, `{"names":"everyone","idle_times":"everyone"}`, string(p.As(viewer, "GET", "/api/v1/privacy", "").Raw))
	require.Equal(t, all, leases(p.Key, ""))

	set(`{"names":"users","idle_times":"administrators"}`)
	p.As(owner, "PATCH", "/api/v1/settings", `{"overage":{"deny":true}}`).Wants(t, 200, "")
	require.Equal(t, []string{"//false", "//false"}, leases(p.Key, ""))
	require.Empty(t, leases(p.Key, "&user=zelda"))
	require.Equal(t, []string{all[0], "zelda/ws/false"}, leases(viewer, ""))
	require.Equal(t, all, leases(owner, ""))

	set(`{"names":"administrators","idle_times":"nobody"}`)
	require.Equal(t, []string{all[0], "//false"}, leases(viewer, ""))
	require.Equal(t, all[:1], leases(viewer, "&q=ws"))
	require.Equal(t, []string{"Vic@acme.example/ws/false", "zelda/ws/false"}, leases(owner, ""))
	service, _ := p.Generate(owner, `,"app_type":"cloud_service"`)

	streams := map[string]*apitest.SSE{"zelda": p.Listen(t, owner, ""), "": p.Listen(t, viewer, "")}
	beat(false)
	p.Queued("zelda")
	p.As(viewer, "POST", "/api/v1/leases/"+held[1]+"/ask-back", "")
	p.Review()
	for want, stream := range streams {
		for _, name := range []string{"queue.joined", "alert.raised"} {
			e := stream.Next()
			for i := 0; e.Name != name && i < 20; i++ {
				e = stream.Next()
			}
			require.Equal(t, want, e.Data["user"], name)
		}
	}
	for path, reply := range everyReply(t, p, viewer, string(p.License)) {
		require.False(t, strings.HasPrefix(path, "/") && strings.Contains(reply, "zelda"), "%s: %s", path, reply)
	}
	require.Equal(t, []string{"[]"}, p.Listed(p.Key, "/api/v1/queue?", "user"))
	p.Key = service
	p.Queued("pod")
	require.Equal(t, []string{"[pod]"}, p.Listed(service, "/api/v1/queue?", "user"))

	for _, bad := range []string{`{"names":"nobody"}`, `{"idle_times":""}`} {
		p.As(owner, "PATCH", "/api/v1/privacy", bad).Wants(t, 422, "invalid_field")
	}
}

func TestPersonWithMoreThanOneListHolds(t *testing.T) {
	const leases = core.MaxBelongings + core.MaxBatchOperations
	p := apitest.NewPool(t, leases, 0)
	checkout := `{"op":"checkout","product_id":"` + p.Product + `","user":"farm"}`
	for range leases / core.MaxBatchOperations {
		p.Post("/api/v1/licenses/batch", `{"operations":[`+strings.Repeat(checkout+",", core.MaxBatchOperations-1)+checkout+`]}`).Wants(t, 200, "")
	}
	owner := p.Admin()
	export := p.As(owner, "GET", "/api/v1/privacy/export?name=farm&consistency=linearizable", "").Wants(t, 200, "")
	require.Equal(t, leases, strings.Count(string(export.Raw), `{"kind":"belonging"`))
	done := p.As(owner, "POST", "/api/v1/leavers/farm/offboard", "").Wants(t, 200, "")
	require.Equal(t, leases, strings.Count(string(done.Raw), `"lease-`))
	require.Empty(t, done.Body["remaining"])
}

func TestPreviewsAreRecordedWhileNamesAreHidden(t *testing.T) {
	p := apitest.NewPool(t, 1, 0)
	owner := p.Admin()
	product := fmt.Sprint(p.As(owner, "GET", "/api/v1/licenses", "").Items()[0]["product_id"])
	granted := func(user string) any {
		return p.Post("/api/v1/licenses/preview", `{"product_id":"`+product+`","user":"`+user+`"}`).Wants(t, 200, "").Body["granted"]
	}
	require.Equal(t, true, granted("early"))
	p.As(owner, "PATCH", "/api/v1/privacy", `{"names":"users"}`).Wants(t, 200, "")
	p.As(owner, "POST", "/api/v1/leavers/zwirn@acme.example/offboard", `{}`).Wants(t, 200, "")
	require.Equal(t, []any{true, false}, []any{granted("newcomer"), granted("zwirn@acme.example")})
	require.ElementsMatch(t, []string{"[newcomer success]", "[zwirn@acme.example seat_not_allowed]"}, p.Listed(owner, "/api/v1/audit?action=preview", "user", "result"))
}
