package api

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/notify"
	"github.com/cloudlicenses/cloudlicenses/internal/node/engine"
	"github.com/cloudlicenses/cloudlicenses/internal/telemetry/monitor"
)

func TestOperatorsFindARefusedRequest(t *testing.T) {
	p := newPool(t, 1, 0)
	granted := p.checkout("ann").wants(t, 201, "")
	refused := p.checkout("bob").wants(t, 409, "license_unavailable")

	found := adminDo(t, "GET", "/v1/requests/"+refused.Header.Get(headerRequestID), "").wants(t, 200, "")
	require.Equal(t, []string{"n1", "checkout", "license_unavailable", "127.0.0.1"}, []string{found.text("node"), found.text("route"), found.text("code"), found.text("ip_address")})
	require.Equal(t, string(p.tenant), found.text("tenant_id"))
	adminDo(t, "GET", "/v1/requests/"+granted.Header.Get(headerRequestID), "").wants(t, 404, "not_found")
	adminDo(t, "GET", "/v1/requests/nonsense", "").wants(t, 404, "not_found")

	stranger := send(t, live.edge, "nobody-at-all.localhost", "POST", "/api/v1/licenses/checkout", "{}")
	require.NotContains(t, adminDo(t, "GET", "/v1/requests/"+stranger.Header.Get(headerRequestID), "").wants(t, 200, "").body, "tenant_id")
}

func TestOperatorsSeeTheLoad(t *testing.T) {
	meter := &live.server.replies.meter
	checkouts := func() (n int64) {
		meter.Collect(time.Now())
		for _, l := range meter.Since(time.Time{}, time.Hour) {
			n += l.Checkouts
		}
		return n
	}
	p, before := newPool(t, 3, 0), checkouts()
	p.checkout("ann").wants(t, 201, "")
	one := `{"op":"checkout","product_id":"cad","user":"bob"}`
	p.post("/api/v1/licenses/batch", `{"operations":[`+one+`,`+one+`,`+one+`]}`).wants(t, 200, "")
	require.Equal(t, before+3, checkouts(), "the fourth found no seat")

	load := adminDo(t, "GET", "/v1/load?hours=1", "").wants(t, 200, "")
	require.Len(t, load.body["items"], 60)
	require.Regexp(t, `"checkout_p50_ms":\d`, string(load.raw))
	require.Len(t, adminDo(t, "GET", "/v1/load?hours=168", "").wants(t, 200, "").body["items"], 180)
	for _, hours := range []string{"0", "169", "x"} {
		adminDo(t, "GET", "/v1/load?hours="+hours, "").wants(t, 422, "invalid_field")
	}
	machine := adminDo(t, "GET", "/v1/machines", "").wants(t, 200, "").body["items"].([]any)[0].(map[string]any)
	require.Equal(t, "n1", machine["node"])
	require.NotZero(t, machine["memory_bytes"])
}

func TestIncidentsNameWhomTheyHurt(t *testing.T) {
	p := newPool(t, 1, 0)
	for range 1000 {
		live.server.replies.meter.Fail(time.Now(), p.tenant)
	}
	incidents := adminDo(t, "GET", "/v1/incidents", "").wants(t, 200, "")
	require.Regexp(t, `"hurt_most":\[\{"tenant_id":"`+string(p.tenant)+`","company":"[^"]+","failed_requests":\d+\}`, string(incidents.raw))
	require.Regexp(t, `\{"kind":"\w+","of":\[[^]]*\],"from":"2[^"]+","to":[^,]+,"failed_requests":\d{4,},"tenants_hurt":[1-9]`, string(incidents.raw))
}

// weeksMailed gives each run of the test a week of its own.
var weeksMailed int

func TestOperatorsGetOneMailAWeek(t *testing.T) {
	ctx, address := t.Context(), fmt.Sprintf("ops-%x@example.com", newUUID(time.Now()))
	live.server.replies.meter.Count(1, time.Millisecond)
	live.server.replies.meter.Fail(time.Now(), "acme")
	live.server.observe()
	weeksMailed++
	due := time.Now().AddDate(0, 0, 7*weeksMailed)
	for range 2 {
		require.NoError(t, live.server.mailWeek(ctx, due, address, "http://127.0.0.1:8081"))
	}
	group, mails := live.shard.Group(core.OperatorsAccount), 0
	ask := license.ListDue{Lane: license.LaneMail, NowMillis: due.UnixMilli(), Limit: 100}
	for more := true; more; more = len(ask.Cursor) > 0 {
		page, err := live.shard.Due(ctx, group, &ask)
		require.NoError(t, err)
		for _, item := range page.Items {
			found, err := live.shard.Delivery(ctx, group, item.Sequence)
			if err == nil && strings.Contains(string(found.Outgoing.Payload), address) {
				require.Equal(t, license.MailOperatorsWeek, found.Outgoing.Kind)
				require.Contains(t, string(found.Outgoing.Payload), `"week":{"portal_url":"http://127.0.0.1:8081"`)
				var mail struct{ Week notify.OperatorsWeek }
				require.NoError(t, json.Unmarshal(found.Outgoing.Payload, &mail))
				week, worst := &mail.Week, slices.MaxFunc(mail.Week.Incidents, func(a, b notify.Incident) int { return cmp.Compare(a.Failures, b.Failures) })
				require.True(t, week.Since.After(started), "nothing is known of the time before")
				require.Positive(t, min(week.Checkouts, week.Failures, worst.Failures))
				require.True(t, worst.Kind != "" && len(worst.Hurt) > 0 && worst.From.After(started.Add(-time.Minute)), worst)
				mails++
			}
		}
		ask.Cursor = page.Cursor
	}
	require.Equal(t, 1, mails)
}

func TestRatesOfALoad(t *testing.T) {
	var meter monitor.Meter
	for range 98 {
		meter.Count(2, time.Millisecond)
	}
	meter.Count(2, time.Second)
	meter.Count(2, time.Second)
	at := time.Unix(60, 0)
	meter.Fail(at, "acme")
	meter.Collect(at)
	l := &meter.Since(at, time.Minute)[0]
	shown := showLoad(l, 10*time.Second)
	require.Equal(t, []any{"1970-01-01T00:01:00Z", 10.0, 20.0, 0.1}, []any{*shown.From, shown.Requests, shown.Checkouts, shown.Failures})
	require.InEpsilon(t, 1, *shown.Median, 0.5)
	require.InEpsilon(t, 1000, *shown.Slow, 0.5)
	require.Equal(t, loadView{From: shown.From, Requests: 3}, showLoad(&monitor.Load{From: at, Requests: 3}, 0))
}

// TestFailuresAreRememberedApart from refusals, of which anybody can cause many.
func TestFailuresAreRememberedApart(t *testing.T) {
	node, p := newProbe(t), newPool(t, 1, 0)
	refused := node.ask(p.host(), p.key, "GET", "/api/v1/licenses/none", "").wants(t, 404, "not_found")
	node.failing = 1
	failed := node.ask(p.host(), p.key, "GET", "/api/v1/leases", "").wants(t, 503, "storage_full")
	for r, want := range map[*reply]string{refused: "license 404 not_found", failed: "leases 503 storage_full"} {
		id := uuid.MustParse(r.Header.Get(headerRequestID))
		require.Equal(t, r == failed, node.server.replies.failures.Find(id) != nil)
		question, err := json.Marshal(&nodeQuestion{Request: id, FailuresFrom: time.Unix(1, 0)})
		require.NoError(t, err)
		text, err := node.server.answerNode(question)
		require.NoError(t, err)
		var a nodeAnswer
		require.NoError(t, json.Unmarshal(text, &a))
		shown := showRefused(a.Request)
		require.Equal(t, fmt.Sprint(id, " 192.0.2.7 ", want), fmt.Sprintf("%s %s %s %d %s", shown.ID, shown.Address, shown.Route, shown.Status, shown.Code))
		require.WithinDuration(t, time.Now(), a.Request.At, time.Hour)
		require.Positive(t, a.Request.Took)
		require.Equal(t, map[core.TenantID]int64{p.tenant: 1}, a.Failures[0].Failed)
		require.Equal(t, nodeAnswer{Request: a.Request, Failures: a.Failures}, a, "nothing else was asked for")
	}
}

func TestFiveWhoWereHurtMost(t *testing.T) {
	id := core.TenantID(freshID())
	adminDo(t, "POST", "/v1/tenants", fmt.Sprintf(`{"id":%q,"company":"Acme AG"}`, id)).wants(t, 201, "")
	hurt := live.server.hurtMost(t.Context(), &monitor.Load{Failed: map[core.TenantID]int64{"a": 1, "b": 2, "c": 3, "d": 4, "gone": 5, id: 6}})
	require.Len(t, hurt, 5)
	require.Equal(t, []hurtTenant{{namedTenant{id, "Acme AG"}, 6}, {namedTenant{"gone", "gone"}, 5}}, hurt[:2])
}

// TestFailuresBeginWithStatus500, in a node's memory and in its log.
func TestFailuresBeginWithStatus500(t *testing.T) {
	for status, failure := range map[int]bool{499: false, 500: true} {
		var log lockedBuffer
		c, now := tenantsCall(), time.Now()
		c.server.logger = slog.New(slog.NewTextHandler(&log, nil))
		c.ctx.SetStatusCode(status)
		c.rememberProblem(now, time.Millisecond, "192.0.2.7")
		c.log(time.Millisecond)
		r := &c.server.replies
		require.Equal(t, []bool{failure, !failure, failure, failure},
			[]bool{r.failures.Find(c.id.raw) != nil, r.refusals.Find(c.id.raw) != nil, len(r.meter.Failures(now)) == 1, log.String() != ""}, status)
	}
}

// TestRefusalBeforeTheRouteIsTheTenants, by its host.
func TestRefusalBeforeTheRouteIsTheTenants(t *testing.T) {
	p := newPool(t, 1, 0)
	p.checkout("ann").wants(t, 201, "") // the node has looked the tenant up
	id := p.do("GET", "/api/v1/none", "").wants(t, 404, "not_found").text("request_id")
	members(t, adminDo(t, "GET", "/v1/requests/"+id, "").body, `{"route":"none","tenant_id":"`+string(p.tenant)+`"}`)
}

// TestNodeKeepsObserving each second, also before its cluster is formed.
func TestNodeKeepsObserving(t *testing.T) {
	cfg := nodeConfig("n1", t.TempDir())
	cfg.BootstrapExpect = 3
	started, err := engine.Start(cfg)
	require.NoError(t, err)
	node := started.Node
	defer func() { require.NoError(t, node.Shutdown(context.Background())) }()
	var looks int
	s := New(Config{Node: node, NodeID: "n1", Warnings: func() []string { looks++; return nil }})
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 3500*time.Millisecond)
		defer cancel()
		s.Observe(ctx)
	})
	require.Equal(t, 4, looks)
	require.NotContains(t, fmt.Sprint(node.Past(t.Context())), monitor.Leader, "there are no groups yet")
	c := s.netCall(httptest.NewRecorder(), httptest.NewRequest("GET", "/", nil))
	require.NoError(t, c.cluster())
	require.Contains(t, c.w.(*httptest.ResponseRecorder).Body.String(), `"groups":[]`)
}
