package admin

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"
	"uuid"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/mails"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/notify"
	"github.com/cloudlicenses/cloudlicenses/internal/node/engine"
	"github.com/cloudlicenses/cloudlicenses/internal/telemetry/monitor"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// weeksMailed gives each run of the test a week of its own.
var weeksMailed int

func TestOperatorsGetOneMailAWeek(t *testing.T) {
	ctx, address := t.Context(), fmt.Sprintf("ops-%x@example.com", edge.NewUUID(time.Now()))
	liveAdmin().edge.Replies.Meter.Count(1, time.Millisecond)
	liveAdmin().edge.Replies.Meter.Fail(time.Now(), "acme")
	liveAdmin().observe()
	weeksMailed++
	due := time.Now().AddDate(0, 0, 7*weeksMailed)
	for range 2 {
		require.NoError(t, liveAdmin().mailWeek(ctx, due, address, "http://127.0.0.1:8081"))
	}
	group, sent := apitest.Live.Shard.Group(core.OperatorsAccount), 0
	ask := license.ListDue{Lane: license.LaneMail, NowMillis: due.UnixMilli(), Limit: 100}
	for more := true; more; more = len(ask.Cursor) > 0 {
		page, err := apitest.Live.Shard.Due(ctx, group, &ask)
		require.NoError(t, err)
		for _, item := range page.Items {
			found, err := apitest.Live.Shard.Delivery(ctx, group, item.Sequence)
			if err == nil && strings.Contains(string(found.Outgoing.Payload), address) {
				require.Equal(t, mails.KindOperatorsWeek, found.Outgoing.Kind)
				require.Contains(t, string(found.Outgoing.Payload), `"week":{"portal_url":"http://127.0.0.1:8081"`)
				var mail struct{ Week notify.OperatorsWeek }
				require.NoError(t, json.Unmarshal(found.Outgoing.Payload, &mail))
				week, worst := &mail.Week, slices.MaxFunc(mail.Week.Incidents, func(a, b notify.Incident) int { return cmp.Compare(a.Failures, b.Failures) })
				require.True(t, week.Since.After(edge.Started), "nothing is known of the time before")
				require.Positive(t, min(week.Checkouts, week.Failures, worst.Failures))
				require.True(t, worst.Kind != "" && len(worst.Hurt) > 0 && worst.From.After(edge.Started.Add(-time.Minute)), worst)
				sent++
			}
		}
		ask.Cursor = page.Cursor
	}
	require.Equal(t, 1, sent)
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
	node, p := apitest.NewProbe(t), apitest.NewPool(t, 1, 0)
	refused := node.Ask(p.Host(), p.Key, "GET", "/api/v1/licenses/none", "").Wants(t, 404, "not_found")
	node.Failing = 1
	failed := node.Ask(p.Host(), p.Key, "GET", "/api/v1/leases", "").Wants(t, 503, "storage_full")
	for r, want := range map[*apitest.Reply]string{refused: "license 404 not_found", failed: "leases 503 storage_full"} {
		id := uuid.MustParse(r.Header.Get(wire.HeaderRequestID))
		require.Equal(t, r == failed, adminOf(node.Server).edge.Replies.Failures.Find(id) != nil)
		question, err := json.Marshal(&nodeQuestion{Request: id, FailuresFrom: time.Unix(1, 0)})
		require.NoError(t, err)
		text, err := node.Server.AnswerNode(question)
		require.NoError(t, err)
		var a nodeAnswer
		require.NoError(t, cluster.Unmarshal(text, &a))
		shown := wire.ShowRefused(a.Request)
		require.Equal(t, fmt.Sprint(id, " 192.0.2.7 ", want), fmt.Sprintf("%s %s %s %d %s", shown.ID, shown.Address, shown.Route, shown.Status, shown.Code))
		require.WithinDuration(t, time.Now(), a.Request.At, time.Hour)
		require.Positive(t, a.Request.Took)
		require.Equal(t, map[core.TenantID]int64{p.Tenant: 1}, a.Failures[0].Failed)
		require.Equal(t, nodeAnswer{Request: a.Request, Failures: a.Failures}, a, "nothing else was asked for")
	}
}

func TestFiveWhoWereHurtMost(t *testing.T) {
	id := core.TenantID(apitest.FreshID())
	apitest.AdminDo(t, "POST", "/v1/tenants", fmt.Sprintf(`{"id":%q,"company":"Acme AG"}`, id)).Wants(t, 201, "")
	hurt := liveAdmin().hurtMost(t.Context(), &monitor.Load{Failed: map[core.TenantID]int64{"a": 1, "b": 2, "c": 3, "d": 4, "gone": 5, id: 6}})
	require.Len(t, hurt, 5)
	require.Equal(t, []hurtTenant{{namedTenant{id, "Acme AG"}, 6}, {namedTenant{"gone", "gone"}, 5}}, hurt[:2])
}

// TestNodeKeepsObserving each second, also before its cluster is formed.
func TestNodeKeepsObserving(t *testing.T) {
	cfg := apitest.NodeConfig("n1", t.TempDir())
	cfg.BootstrapExpect = 3
	started, err := engine.Start(cfg)
	require.NoError(t, err)
	node := started.Node
	defer func() { require.NoError(t, node.Shutdown(context.Background())) }()
	var looks int
	s := adminOf(apitest.New(apitest.Config{Shard: shard.New(shard.Config{Node: node}), Node: node, NodeID: "n1", Warnings: func() []string { looks++; return nil }}))
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 3500*time.Millisecond)
		defer cancel()
		s.Observe(ctx)
	})
	require.Equal(t, 4, looks)
	require.NotContains(t, fmt.Sprint(node.Past(t.Context())), monitor.Leader, "there are no groups yet")
	c := s.newCall(httptest.NewRecorder(), httptest.NewRequest("GET", "/", nil))
	require.NoError(t, c.cluster())
	require.Contains(t, c.W.(*httptest.ResponseRecorder).Body.String(), `"groups":[]`)
}

func TestTrafficSaysHowLongItCovers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, recorded := adminOf(apitest.New(apitest.Config{})), httptest.NewRecorder()
		s.edge.Traffic()
		time.Sleep(250 * time.Millisecond)
		c := s.newCall(recorded, httptest.NewRequest("GET", "/v1/traffic", nil))
		c.operator = &directory.AdminToken{}
		require.NoError(t, c.listTraffic())
		require.JSONEq(t, `{"seconds":5.25,"items":[]}`, recorded.Body.String())
	})
}

// Nodes of every release read the id of a request as 16 bytes.
func TestRequestIsAskedForInBinary(t *testing.T) {
	id := uuid.New()
	question, err := cluster.Marshal(&nodeQuestion{Request: id})
	require.NoError(t, err)
	require.Contains(t, string(question), "Request\xc4\x10"+string(id[:]))
}
