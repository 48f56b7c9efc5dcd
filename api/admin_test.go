package api

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/dnstxt"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// methodAndPath returns a request for a route.
func methodAndPath(row adminRoute) (method, path string) {
	method, path, _ = strings.Cut(row.pattern, " ")
	return method, strings.NewReplacer("{tenant}", "nobody", "{group}", "0", "{id}", "not_found", "{vendor}", "nobody", "{token}", "nobody").Replace(path)
}

// TestAdminAccess: every route requires the token, except for the open ones.
func TestAdminAccess(t *testing.T) {
	for _, row := range adminTable() {
		method, path := methodAndPath(row)
		if row.pattern == patternOpenID || row.pattern == patternOpenIDFinish {
			send(t, live.admin, "", method, path, "{}").wants(t, 404, "not_found") // there is no provider
			continue
		}
		if row.open {
			send(t, live.admin, "", method, path, "").wants(t, 200, "")
			continue
		}
		for _, authorization := range []string{"", "Bearer", "Bearer wrong", "Basic " + live.shard.Secrets().AdminToken, live.shard.Secrets().AdminToken} {
			r := send(t, live.admin, "", method, path, "", header{"Authorization", authorization}).wants(t, 401, "unauthenticated")
			require.NotEmpty(t, r.Header.Get("WWW-Authenticate"))
		}
	}
	require.Equal(t, 401, send(t, live.admin, "", "GET", "/debug/pprof/heap", "").StatusCode)
	require.Equal(t, 200, adminDo(t, "GET", "/debug/pprof/heap", "").StatusCode)
	require.Equal(t, 200, send(t, live.admin, "", "GET", "/", "").StatusCode)
	adminDo(t, "GET", "/v1/nope", "").wants(t, 404, "not_found")
	r := adminDo(t, "POST", "/v1/cluster", "").wants(t, 405, "method_not_allowed")
	require.Equal(t, "GET", r.Header.Get("Allow"))
	require.Equal(t, "this path takes GET", r.text("detail"))
	require.Equal(t, "GET, PATCH", adminDo(t, "PUT", "/v1/tenants/nobody", "").wants(t, 405, "method_not_allowed").Header.Get("Allow"))
	for path, want := range map[string]string{"/v1/tenants/nobody/move": "POST, DELETE", "/v1/dev/dns": "PUT"} {
		require.Equal(t, want, adminDo(t, "GET", path, "").wants(t, 405, "method_not_allowed").Header.Get("Allow"))
	}
	send(t, live.admin, "", "GET", "/v1/plans", "", header{"Authorization", "bEARER " + live.shard.Secrets().AdminToken}).wants(t, 200, "")
	for sent, want := range map[string]string{"Bearer": "send Authorization: Bearer <admin token>", "Bearer x": "the admin token is wrong"} {
		r = send(t, live.admin, "", "GET", "/v1/plans", "", header{"Authorization", sent})
		require.Equal(t, []string{want, "key", `Bearer realm="admin"`}, []string{r.text("detail"), r.text("layer"), r.Header.Get("WWW-Authenticate")})
	}
}

func TestAdminCluster(t *testing.T) {
	send(t, live.admin, "", "GET", "/healthz", "").wants(t, 200, "")
	require.Equal(t, "ready", send(t, live.admin, "", "GET", "/readyz", "").wants(t, 200, "").text("status"))
	r := adminDo(t, "GET", "/v1/cluster", "").wants(t, 200, "")
	node := r.body["nodes"].([]any)[0].(map[string]any)
	for name, want := range map[string]string{"id": "n1", "state": "alive", "http": "http://127.0.0.1:1", "region": "eu-central", "zone": "a", "version": "test"} {
		require.Equal(t, want, node[name], name)
	}
	groups := r.body["groups"].([]any)
	require.Len(t, groups, 3)
	members(t, r.body, fmt.Sprintf(`{"format":%d}`, fsm.LatestFormat))
	for i, kind := range []string{"directory", "license", "license"} {
		group := groups[i].(map[string]any)
		require.EqualValues(t, fmt.Sprint(i), group["id"])
		require.Equal(t, kind, group["kind"])
		require.Equal(t, "n1", group["leader"])
		status := live.node.Groups(t.Context())[i]
		commit, err := group["commit_index"].(json.Number).Int64()
		require.NoError(t, err)
		require.Equal(t, json.Number(fmt.Sprint(status.Term)), group["term"])
		require.True(t, uint64(commit) >= status.Term && uint64(commit) <= status.CommitIndex, commit)
		replica := group["replicas"].([]any)[0].(map[string]any)
		require.Equal(t, "n1", replica["node"])
		require.Equal(t, "leader", replica["role"])
		hash := adminDo(t, "GET", fmt.Sprintf("/v1/groups/%d/hash", i), "").wants(t, 200, "")
		require.Len(t, hash.text("hash"), 64)
		require.NotZero(t, hash.body["applied_index"])
		require.Contains(t, hash.Header.Get(headerApplied), []string{"d:", "g1:", "g2:"}[i], "of that group and no other")
	}
	own := adminDo(t, "GET", "/v1/node", "").wants(t, 200, "")
	require.Equal(t, "n1", own.body["node"])
	require.Equal(t, false, own.body["clock"].(map[string]any)["off"])
	require.Equal(t, 200, adminDo(t, "GET", "/v1/log", "").StatusCode)
	live.server.observe()
	live.server.backedUp(errors.New("disk on fire"))
	live.server.observe()
	own = adminDo(t, "GET", "/v1/node", "").wants(t, 200, "")
	require.Regexp(t, `"troubles":\[\{"what":"backups","text":"a backup failed here at [^ ]+Z, and none has worked here since: disk on fire","since":"20`, string(own.raw))
	live.server.backedUp(nil)
	live.server.observe()
	var states []string
	for _, item := range adminDo(t, "GET", "/v1/history", "").wants(t, 200, "").body["items"].([]any) {
		span := item.(map[string]any)
		states = append(states, fmt.Sprint(span["what"], " ", span["of"], ": ", span["state"], " ", span["to"] == nil))
	}
	require.Equal(t, []string{
		"backups n1: ok false", "backups n1: trouble false", "backups n1: ok true", "certificates n1: ok true", "clock n1: ok true", "disk n1: ok true",
		"leader 0: n1 true", "leader 1: n1 true", "leader 2: n1 true", "node n1: alive true",
	}, states)
	adminDo(t, "POST", "/v1/cluster/join", `{"addresses":[]}`).wants(t, 422, "invalid_field")
	r = adminDo(t, "POST", "/v1/cluster/join", `{"addresses":["127.0.0.1:x","127.0.0.1:y"]}`).wants(t, 422, "invalid_field")
	require.Regexp(t, `^none of the addresses answered: failed to resolve 127.0.0.1:x: [^;\n]+; failed to resolve 127.0.0.1:y: [^;\n]+$`, r.text("detail"))
	members(t, adminDo(t, "GET", "/v1/audit?order=desc&limit=1", "").items()[0], `{"user":"127.0.0.1:x 127.0.0.1:y"}`)
	r = adminDo(t, "POST", "/v1/cluster/join", expanded(t, `{"addresses":["127.0.0.1:x"{,"127.0.0.1:x"*99}]}`))
	require.Contains(t, r.text("detail"), "none of the addresses answered", "as many as there may be")
	adminDo(t, "POST", "/v1/cluster/join", `{"addresses":["x"],"more":1}`).wants(t, 400, "malformed_request")
	adminDo(t, "POST", "/v1/cluster/join", `{"addresses":["x"],"addresses":["y"]}`).wants(t, 400, "malformed_request")
	adminDo(t, "POST", "/v1/cluster/join", `{"addresses":"x"}`).wants(t, 422, "invalid_field")
	adminDo(t, "GET", "/v1/groups/x/hash", "").wants(t, 404, "not_found")
}

func TestAdminTenantsAndVendors(t *testing.T) {
	unique := newUUID(time.Now())
	id := fmt.Sprintf("adm%x", unique[8:])
	body := fmt.Sprintf(`{"id":%q,"company":"ACME","licenses":{"product":"cad","commit":2,"max_overage":1,"count":3}}`, id)
	created := adminDo(t, "POST", "/v1/tenants", body).wants(t, 201, "")
	require.Equal(t, id, created.text("tenant_id"))
	require.True(t, strings.HasPrefix(created.text("api_key"), "clsk_"+id+"_"))
	require.True(t, strings.HasPrefix(created.text("license_id"), "lic-operator-"+id+"-"))
	require.Equal(t, live.server.TenantURL(core.TenantID(id)), created.text("tenant_url"))
	operator := adminDo(t, "POST", "/v1/vendors", `{"id":"operator","with_key":true}`).wants(t, 200, "").text("api_key")
	vendorDo(t, operator, "PATCH", "/api/v1/licenses/"+created.text("license_id"), `{"contract":{"billing_cycle":"yearly"}}`).wants(t, 200, "")
	adminDo(t, "POST", "/v1/tenants", body).wants(t, 409, "already_exists")
	reserved := adminDo(t, "POST", "/v1/tenants", `{"id":"www"}`).wants(t, 422, "invalid_field")
	require.Contains(t, string(reserved.raw), "www is reserved")
	for invalid, code := range map[string]string{
		`{"id":"UPPER"}`: "invalid_field", `{}`: "invalid_field", `{"id":"www"}`: "invalid_field",
		`{"id":"fine-one","licenses":{}}`:                                          "invalid_field",
		`{"id":"fine-one","licenses":{"product":"p","commit":-1}}`:                 "invalid_entitlement",
		`{"id":"fine-one","region":"mars"}`:                                        "region_unavailable",
		`{"id":"fine-one","licenses":{"product":"p","commit":"1"}}`:                "invalid_field",
		`{"id":"fine-one","plan":"gold"}`:                                          "invalid_field",
		`{"id":"fine-one","owner_email":"ann"}`:                                    "invalid_field",
		`{"id":"fine-one","unknown":1}`:                                            "malformed_request",
		`{"id":"fine-one"}x`:                                                       "malformed_request",
		`{"id":"fine-one","licenses":{"product":"p","commit":1,"count":99999999}}`: "invalid_field",
	} {
		r := adminDo(t, "POST", "/v1/tenants", invalid)
		require.Equal(t, code, r.text("code"), "%s → %s", invalid, r.raw)
	}
	shown := adminDo(t, "GET", "/v1/tenants/"+id, "").wants(t, 200, "")
	require.Equal(t, "active", shown.text("status"))
	require.Equal(t, "ACME", shown.text("company"))
	require.Equal(t, "enterprise", shown.text("plan"))
	require.Equal(t, "eu-central", shown.text("region"))
	require.Equal(t, live.server.TenantURL("x")[len("http://x"):], shown.text("url")[len("http://")+len(id):])
	adminDo(t, "GET", "/v1/tenants/nobody-here", "").wants(t, 404, "tenant_not_found")
	adminDo(t, "GET", "/v1/tenants/nobody-here/leases", "").wants(t, 404, "tenant_not_found")
	require.Len(t, adminDo(t, "GET", "/v1/tenants/"+id+"/licenses", "").wants(t, 200, "").body["items"], 3)

	owned := core.TenantID(id + "-owned")
	adminDo(t, "POST", "/v1/tenants", fmt.Sprintf(`{"id":%q,"owner_email":"Ann@Acme.example"}`, owned)).wants(t, 201, "")
	users, _, err := shard.Read(t.Context(), live.shard, owned, license.QueryUsers, &license.ListUsers{Limit: 10}, shard.ReadOptions{Linearizable: true})
	require.NoError(t, err)
	require.Len(t, users.Items, 1)
	require.Equal(t, []any{"ann@acme.example", core.RoleOwner, core.UserInvited},
		[]any{users.Items[0].Email, users.Items[0].Role, users.Items[0].Status})

	require.NotEmpty(t, adminDo(t, "GET", "/v1/tenants?limit=1", "").wants(t, 200, "").text("next_cursor"))

	vendor := fmt.Sprintf(`{"id":"v%x-de","name":"Vector"}`, unique[8:])
	made := adminDo(t, "POST", "/v1/vendors", vendor).wants(t, 201, "")
	require.Equal(t, made.text("id"), made.text("license_prefix")+"-de")
	again := adminDo(t, "POST", "/v1/vendors", vendor).wants(t, 200, "")
	require.Equal(t, made.body, again.body, "what is stored")
	require.NotContains(t, string(again.raw), "api_key")
	withKey := adminDo(t, "POST", "/v1/vendors", strings.Replace(vendor, "{", `{"with_key":true,`, 1)).wants(t, 200, "").text("api_key")
	vendorDo(t, withKey, "GET", "/api/v1/settings", "").wants(t, 200, "")
	adminDo(t, "POST", "/v1/vendors", strings.Replace(vendor, "Vector", "Other", 1)).wants(t, 409, "already_exists")
	adminDo(t, "POST", "/v1/vendors", fmt.Sprintf(`{"id":%q}`, made.text("id"))).wants(t, 200, "")
	adminDo(t, "POST", "/v1/vendors", `{"id":"a b"}`).wants(t, 422, "invalid_field")
	adminDo(t, "POST", "/v1/vendors", `{"id":"`+id+`","region":"mars"}`).wants(t, 409, "region_unavailable")
	members(t, adminDo(t, "POST", "/v1/vendors", `{"id":"`+id+`-de"}`).wants(t, 201, "").body, `{"name":"`+id+`-de"}`)
	require.NotContains(t, made.body, "api_key")
	require.NotEmpty(t, adminDo(t, "GET", "/v1/vendors", "").wants(t, 200, "").body["items"])
}

func TestAdminReads(t *testing.T) {
	p := newPool(t, 1, 2)
	p.post(pathCheckout, `{"product_id":"cad","user":"alice","count":3}`).wants(t, 201, "")
	p.checkout("bob").wants(t, 409, "overage_max_exceeded")
	get := func(what string) *reply {
		return adminDo(t, "GET", "/v1/tenants/"+string(p.tenant)+"/"+what, "").wants(t, 200, "")
	}
	items := func(what string) []any { return get(what).body["items"].([]any) }
	lease := items("leases")[0].(map[string]any)
	require.Equal(t, "alice", lease["user"])
	require.Equal(t, "lease-1", lease["lease_id"])
	require.NotEmpty(t, lease["key_id"])
	require.Empty(t, items("leases?user=bob"))
	require.EqualValues(t, "3", items("licenses")[0].(map[string]any)["in_use"])
	usage := items("usage")[0].(map[string]any)
	require.EqualValues(t, "2", usage["overage_uses"])
	require.EqualValues(t, "1", usage["refusals"].(map[string]any)["overage_max_exceeded"])
	overage := items("overage")
	require.Len(t, overage, 1)
	require.EqualValues(t, "2", overage[0].(map[string]any)["uses"])
	require.EqualValues(t, "0.00", overage[0].(map[string]any)["unit_price"])
	require.Equal(t, "EUR", overage[0].(map[string]any)["currency"])
	require.Empty(t, items("overage?month=2001-01"))
	audit := items("audit")
	require.Len(t, audit, 4)
	require.Equal(t, "license.provisioned", audit[0].(map[string]any)["action"])
	require.Equal(t, "key.generate", audit[1].(map[string]any)["action"])
	require.Equal(t, "success", audit[2].(map[string]any)["result"])
	require.Equal(t, "overage_max_exceeded", audit[3].(map[string]any)["result"])
	require.Len(t, items("audit?user=bob&from=2020-01-01T00:00:00Z"), 1)
	require.Equal(t, true, get("audit/verify").body["valid"])
	for _, query := range []string{"usage?month=x", "overage?month=2025-13", "audit?from=x", "leases?limit=0"} {
		adminDo(t, "GET", "/v1/tenants/"+string(p.tenant)+"/"+query, "").wants(t, 422, "invalid_field")
	}
	adminDo(t, "GET", "/v1/tenants/"+string(p.tenant)+"/leases", "", header{headerMinIndex, "x"}).wants(t, 422, "invalid_field")
}

func TestMetrics(t *testing.T) {
	p := newPool(t, 1, 0)
	p.checkout("u").wants(t, 201, "")
	p.checkout("u").wants(t, 409, "license_unavailable")
	text := string(send(t, live.admin, "", http.MethodGet, "/metrics", "").raw)
	for _, want := range []string{
		`cloudlicenses_http_requests_total{code="ok",route="checkout"}`,
		`cloudlicenses_http_requests_total{code="license_unavailable",route="checkout"}`,
		`cloudlicenses_http_request_seconds_count{route="checkout"}`,
		`cloudlicenses_http_in_flight 0`,
		`cloudlicenses_event_streams `,
	} {
		require.Contains(t, text, want)
	}
}

// TestReadiness: a node says why it does not serve yet, or no longer.
func TestReadiness(t *testing.T) {
	s := New(Config{Shard: live.shard, Node: live.node, NodeID: "n1", Domain: "localhost"})
	ready := func() string {
		answer := httptest.NewRecorder()
		s.admin.Handler.ServeHTTP(answer, httptest.NewRequest(http.MethodGet, "/readyz", http.NoBody))
		require.Equal(t, 503, answer.Code)
		return answer.Body.String()
	}
	require.Contains(t, ready(), "the public port is not open yet")
	require.NoError(t, s.Shutdown(t.Context()))
	require.Contains(t, ready(), "the node is stopping")
}

// TestWhatOperatorsAreToldOfAnError: what is the node's fault is in its log, too.
func TestWhatOperatorsAreToldOfAnError(t *testing.T) {
	const failed = `level=WARN msg="admin request failed" path=/a request_id=ID code=`
	month := &shard.Refusal{Code: core.InvalidField, Detail: core.WhyMissing.In("month")}
	for _, c := range []struct {
		method       string
		err          error // nil: a panic
		want, logged string
	}{
		{"GET", month, `422  "detail":"month: is missing","code":"invalid_field","errors":[{"parameter":"month","detail":"is missing"}]`, ""},
		{"PUT", month, `422  "detail":"month: is missing","code":"invalid_field","errors":[{"pointer":"/month","detail":"is missing"}]`, ""},
		{"PUT", &shard.Refusal{Code: core.InvalidField}, `422  "detail":"Invalid field","code":"invalid_field"`, ""},
		{"GET", &problem{code: core.RateLimited, status: 408, retryIn: 7, detail: "why"}, `408 7 "detail":"why","code":"rate_limited"`, ""},
		{"GET", io.EOF, `500  "detail":"the request failed; the log has its request_id","code":"internal"`, failed + "internal took_ms=2000 error=EOF\n"},
		{"GET", &problem{code: core.NoLeader, detail: "why"}, `503 1 "detail":"why","code":"no_leader"`, failed + `no_leader took_ms=2000 error="no_leader: why"`},
		{"GET", nil, `500  "detail":"the request failed; the log has its request_id","code":"internal"`, `level=ERROR msg="recovered from a panic" request_id=ID path=/a where=handler panic=broken stack="goroutine`},
	} {
		synctest.Test(t, func(t *testing.T) {
			var log lockedBuffer
			s := &Server{logger: slog.New(slog.NewTextHandler(&log, nil))}
			s.lines = newLines(s.logger)
			handler := s.adminHandler(adminRoute{open: true, handle: func(*adminCall) error {
				if time.Sleep(2 * time.Second); c.err == nil {
					panic("broken")
				}
				return c.err
			}})
			handler = s.recovering(handler)
			answer := httptest.NewRecorder()
			handler.ServeHTTP(answer, httptest.NewRequest(c.method, "/a", nil))
			told := strings.TrimSuffix(commonMembers.ReplaceAllString(answer.Body.String(), ""), ",")
			require.Equal(t, c.want, fmt.Sprint(answer.Code, " ", answer.Header().Get("Retry-After"), " ", told))
			require.Contains(t, strings.Replace(log.String(), answer.Header().Get(headerRequestID), "ID", 1), c.logged)
			require.Equal(t, c.logged == "", log.String() == "")
			for range 5 {
				handler.ServeHTTP(httptest.NewRecorder(), httptest.NewRequest(c.method, "/a", nil))
			}
			require.LessOrEqual(t, strings.Count(log.String(), "admin request failed"), 3)
		})
	}
	require.Equal(t, "Nicht gefunden", adminDo(t, "GET", "/v1/none", "", header{headerLanguage, "de"}).text("title"))
}

// TestNotReady: without a cluster, requests are refused as retryable.
func TestNotReady(t *testing.T) {
	_, address := newEdge(t, nil)
	r := send(t, address, "mercedes.localhost", "POST", pathCheckout, `{"product_id":"cad","user":"u"}`,
		header{"Authorization", "Bearer " + secrets.NewAPIKey("mercedes")})
	r.wants(t, 503, "no_leader")
	require.Equal(t, "1", r.Header.Get("Retry-After"))
	require.Equal(t, true, r.body["retryable"])
	send(t, address, "localhost", "GET", "/.well-known/jwks.json", "").wants(t, 503, "no_leader")
}

// TestMoveIsShownUntilItIsCanceled: nobody carries moves out here, so this one waits.
func TestMoveIsShownUntilItIsCanceled(t *testing.T) {
	p := newPool(t, 1, 0)
	path := "/v1/tenants/" + string(p.tenant)
	from, err := adminDo(t, "GET", path, "").body["group"].(json.Number).Int64()
	require.NoError(t, err)
	moving := adminDo(t, "POST", path+"/move", fmt.Sprintf(`{"group":%d}`, 3-from)).wants(t, 202, "")
	members(t, moving.body["move"], fmt.Sprintf(`{"from":%d,"to":%d,"stage":"waiting","canceled":false}`, from, 3-from))
	placement := adminDo(t, "GET", "/v1/cluster/placement", "").wants(t, 200, "")
	require.Contains(t, placement.body["moving"], moving.body)
	for i, group := range asList(placement.body["groups"]) {
		members(t, group, fmt.Sprintf(`{"id":%d,"region":"eu-central","nodes":["n1"]}`, i+1))
	}
	require.Len(t, placement.body["groups"], 2)
	members(t, adminDo(t, "DELETE", path+"/move", "").wants(t, 200, "").body, fmt.Sprintf(`{"group":%d,"move":null}`, from))
}

func TestWhatOnlyDevHas(t *testing.T) {
	token := live.shard.Secrets().AdminToken
	node := newProbe(t, func(cfg *Config) { cfg.DevDNS, cfg.OneProcess = nil, true })
	node.ask("", token, "PUT", "/v1/dev/dns", `{"name":"a.example","type":"TXT"}`).wants(t, 404, "not_found")
	require.Equal(t, []string{"/node"}, errorPointers(node.ask("", token, "POST", "/v1/cluster/remove", `{"node":"nobody"}`).wants(t, 422, "invalid_field")))
}

func TestRecordsOfDevsNameServer(t *testing.T) {
	name := freshID() + ".example"
	for _, want := range [][]string{{"text"}, nil} {
		adminDo(t, "PUT", "/v1/dev/dns", fmt.Sprintf(`{"name":%q,"type":"TXT","value":%q}`, name, strings.Join(want, ""))).wants(t, 200, "")
		got, err := dnstxt.Lookup(t.Context(), live.dns.Addr(), name)
		require.Equal(t, want == nil, errors.Is(err, dnstxt.ErrNoRecord), err)
		require.ElementsMatch(t, want, got)
	}
	require.Equal(t, []string{"/name"}, errorPointers(adminDo(t, "PUT", "/v1/dev/dns", expanded(t, `{"name":"","type":"TXT","value":"{x*4096}"}`))))
}

// TestOperatorsBodiesAreRead: one that is no JSON is refused before anything is done.
func TestOperatorsBodiesAreRead(t *testing.T) {
	_, script, ask := operatorsScript(t)
	for _, request := range []string{
		"POST /v1/cluster/upgrade", "POST /v1/cluster/remove", "POST /v1/cluster/backup", "POST /v1/cluster/keks", "PUT /v1/dev/dns",
		"POST /v1/tenants/acme/deletion", "POST /v1/tenants/acme/move", "POST /v1/login",
	} {
		ask(request+" {").wants(t, 400, "malformed_request")
	}
	require.Empty(t, script.Commands())
	status, _ := sendPacked(t, live.admin, "", live.shard.Secrets().AdminToken, "/v1/billing/invoices/run", "br", "{}")
	require.Equal(t, 415, status)
}
