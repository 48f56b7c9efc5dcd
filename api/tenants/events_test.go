package tenants

import (
	"bufio"
	"context"
	"fmt"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest/edgetest"
)

// TestEvents: a stream reports granted, denied and returned seats, and the pool. When it is
// resumed, no event is missing or repeated. It never contains another tenant's events.
func TestEvents(t *testing.T) {
	p, other := apitest.NewPool(t, 2, 0), apitest.NewPool(t, 5, 0)
	session := p.NewSession(p.NewUser("viewer", core.RoleViewer))
	s := p.Listen(t, session, "")
	require.Equal(t, "ready", s.Next().Name)
	other.Checkout("stranger").Wants(t, 201, "")
	first := p.Checkout("alice").Wants(t, 201, "")
	group, led := serviceOf(apitest.Live.Server).events.group(p.Tenant)
	require.Equal(t, []any{apitest.Live.Shard.Group(p.Tenant), true}, []any{group, led})
	e := s.Next()
	require.Equal(t, "lease.granted", e.Name)
	require.Equal(t, first.Text("lease_id"), e.Data["lease_id"])
	require.Equal(t, "alice", e.Data["user"])
	require.Equal(t, "commit", e.Data["type"])
	require.Equal(t, first.Text("issued_at"), e.Data["at"])
	e = s.Next()
	require.Equal(t, "pool.changed", e.Name)
	require.EqualValues(t, 1, e.Data["in_use"])
	require.EqualValues(t, 1, e.Data["available"])
	last := s.Last
	s.Cancel()

	p.Checkout("bob").Wants(t, 201, "")
	p.Checkout("carol").Wants(t, 409, "license_unavailable")
	p.Post("/api/v1/licenses/return", fmt.Sprintf(`{"lease_id":%q}`, first.Text("lease_id"))).Wants(t, 200, "")
	again := p.Listen(t, session, last)
	var names []string
	for len(names) == 0 || names[len(names)-1] != "lease.returned" {
		if e := again.Next(); e.Name != "ready" && e.Name != "pool.changed" {
			names = append(names, e.Name)
		}
	}
	require.Equal(t, []string{"lease.granted", "checkout.denied", "lease.returned"}, names)

	for _, id := range []string{"7", "7-", "-7", "7-0", "-7-7", "x-7", "7-x", "07-7", "7-7-7"} {
		apitest.Send(t, apitest.Live.Edge, string(p.Tenant)+".localhost", "GET", "/api/v1/events", "", apitest.Header{"Authorization", "Bearer " + session}, apitest.Header{"Last-Event-ID", id}).Wants(t, 422, "invalid_field")
	}
}

// TestPace: a thousand streams of a tenant are served within a second, with fewer events each.
func TestPace(t *testing.T) {
	every, most := pace(1)
	require.Equal(t, core.EventLook, every)
	require.Equal(t, core.MaxEventsAtOnce, most)
	every, most = pace(core.MaxTenantStreams)
	require.Less(t, every+every/2, time.Second)
	require.Equal(t, 5, most)
}

// TestChunkAfter: a stream that is ahead of this replica gets no event twice, even if the
// newest records are not events.
func TestChunkAfter(t *testing.T) {
	records := []license.Audit{{Sequence: 7, AtMillis: 1, Action: "checkout", Result: "success", User: "a"}, {Sequence: 8, AtMillis: 1, Action: "return", Result: "success", User: "b"}, {Sequence: 9, AtMillis: 1, Action: "key.generate", Result: "success"}}
	c := encodeTail(&license.Tail{Head: 9, Items: records, Pools: []license.LicenseState{{License: license.License{ID: "lic-1"}}}}, position{1, 6}, 10)
	for seen, want := range map[uint64][]string{
		6: {"lease.granted", "lease.returned", "pool.changed"}, 7: {"lease.returned", "pool.changed"}, 8: {"pool.changed"}, 9: nil,
	} {
		var names []string
		for line := range strings.Lines(string(c.after(seen))) {
			if name, ok := strings.CutPrefix(line, "event: "); ok {
				names = append(names, strings.TrimSpace(name))
			}
		}
		require.Equal(t, want, names, "after %d", seen)
	}
}

// TestEventsOfAnInterruption: streams report that checkouts are impossible, except during an
// election.
func TestEventsOfAnInterruption(t *testing.T) {
	led := true
	h := &hub{outages: map[cluster.GroupID]outage{}, group: func(core.TenantID) (cluster.GroupID, bool) { return 1, led }}
	f, now := &feed{}, time.Now()
	told := func(after time.Duration) string {
		now = now.Add(after)
		if c := h.checkLeader(f, now); c != nil {
			return string(c.after(7))
		}
		return ""
	}
	require.Empty(t, told(0))
	led = false
	require.Empty(t, told(0))
	led = true
	require.Empty(t, told(leaderPatience))
	led = false
	require.Empty(t, told(0))
	require.Empty(t, told(999*time.Millisecond))
	require.Equal(t, "event: checkouts.interrupted\ndata: {}\n\n", told(time.Millisecond))
	require.Empty(t, told(30*time.Second))
	require.True(t, h.interrupted("another", now), "a stream that comes later, of any tenant of the group")
	require.False(t, h.interrupted("another", now.Add(30001*time.Millisecond)), "nobody knows what was in between")
	require.True(t, h.interrupted("another", now.Add(31001*time.Millisecond)))
	led = true
	require.Equal(t, "event: checkouts.resumed\ndata: {}\n\n", told(0))
	require.Empty(t, told(0))
}

// TestEventsOfRecords: which records of the audit log are events, and what these say.
func TestEventsOfRecords(t *testing.T) {
	record := license.Audit{
		Sequence: 8, AtMillis: 1000, LicenseID: "lic-1", ProductID: "cad", LeaseID: 5, KeyID: "key-1", User: "alice", Hostname: "ws", Count: 2, Actor: "alert-3",
	}
	const lease = `"license_id":"lic-1","product_id":"cad","lease_id":"lease-5","api_key_id":"key-1","user":"alice","hostname":"ws",`
	for _, c := range []struct {
		action, result string
		overage        int64
		name, data     string
	}{
		{"checkout", "success", 0, "lease.granted", lease + `"type":"commit","count":2,"overage_count":0`},
		{"checkout", "success", 1, "lease.granted", lease + `"type":"overage","count":2,"overage_count":1`},
		{"checkout", "rate_limited", 0, "checkout.denied", lease + `"type":"commit","count":2,"overage_count":0,"reason":"rate_limited"`},
		{"return", "success", 0, "lease.returned", lease + `"type":"commit","count":2,"overage_count":0,"reason":"returned"`},
		{"release", "success", 0, "lease.returned", lease + `"type":"commit","count":2,"overage_count":0,"reason":"released"`},
		{"expire", "success", 0, "lease.expired", lease + `"type":"commit","count":2,"overage_count":0`},
		{"alert.overage", "success", 0, "alert.raised", `"alert_id":"alert-3","rule":"overage","api_key_id":"key-1","license_id":"lic-1","user":"alice","hostname":"ws"`},
		{"return", "lease_not_found", 0, "", ""},
		{"alert.other", "success", 0, "", ""},
		{"login", "success", 0, "", ""},
	} {
		record.Action, record.Result, record.OverageCount = c.action, c.result, c.overage
		want := ""
		if c.name != "" {
			want = "id: 1000-8\nevent: " + c.name + "\ndata: {\"at\":\"1970-01-01T00:00:01Z\"," + c.data + "}\n\n"
		}
		require.Equal(t, want, string(encodeTail(&license.Tail{Head: 8, Items: []license.Audit{record}}, position{1, 7}, 10).bytes))
	}

	record.Action = "expire"
	later := record
	later.Sequence = 9
	tail := &license.Tail{Head: 9, HeadMillis: 2000, Skipped: true, Items: []license.Audit{record, later}}
	newest := string(encodeTail(tail, position{1, 3}, 1).bytes)
	require.True(t, strings.HasPrefix(newest, "id: 1000-7\nevent: resync\ndata: {\"skipped\":6}\n\nid: 1000-9\nevent: lease.expired\n"), newest)
	tail.Items = nil
	require.Equal(t, "id: 2000-9\nevent: resync\ndata: {\"skipped\":6}\n\n", string(encodeTail(tail, position{1, 3}, 1).bytes))
}

// TestStreamsAreBounded: for a tenant and in all. One whose client does not keep up ends.
func TestStreamsAreBounded(t *testing.T) {
	h := &hub{
		feeds: map[core.TenantID]*feed{}, outages: map[cluster.GroupID]outage{},
		group: func(core.TenantID) (cluster.GroupID, bool) { return 1, true },
		tail: func(context.Context, core.TenantID, position, int64) (*license.Tail, error) {
			return &license.Tail{HeadMillis: 5, Head: 7}, nil
		},
	}
	join := func(tenant core.TenantID, want core.Code) *watcher {
		w, at, code, err := h.join(t.Context(), tenant)
		require.NoError(t, err)
		require.Equal(t, want, code)
		if code == core.OK {
			require.Equal(t, position{5, 7}, at)
		}
		return w
	}
	first := join("acme", core.OK)
	h.leave("acme", &watcher{}) // one that has left already
	for range core.MaxTenantStreams - 1 {
		join("acme", core.OK)
	}
	join("acme", core.RateLimited)
	h.open += core.MaxEventStreams - core.MaxTenantStreams - 1 // of others
	slow := join("other", core.OK)
	join("third", core.Overloaded)

	f := h.feeds["other"]
	for range 8 {
		h.give(f, []*watcher{slow}, &chunk{})
	}
	require.Zero(t, h.tooSlow())
	for range 2 { // the second time it is gone
		h.give(f, []*watcher{slow}, &chunk{})
		h.leave("other", slow)
		require.EqualValues(t, 1, h.tooSlow())
		require.EqualValues(t, core.MaxEventStreams-1, h.streams())
	}
	for range 8 {
		<-slow.chunks
	}
	select {
	case _, more := <-slow.chunks:
		require.False(t, more)
	default:
		require.Fail(t, "the stream is not told that it was given up")
	}
	h.close()
	<-first.ended
	require.EqualValues(t, core.MaxEventStreams-1-core.MaxTenantStreams, h.streams())
	join("other", core.Overloaded)
}

func TestNamesOfQueueEvents(t *testing.T) {
	for action, want := range map[string][2]string{
		"reclaim": {"lease.returned", "idle"}, "queue.join": {"queue.joined"}, "queue.offer": {"queue.offered"},
		"queue.leave": {"queue.left", "left"}, "queue.expire": {"queue.left", "expired"}, "queue.remove": {"queue.left", "removed"}, "overage": {},
	} {
		name, reason := eventOf(&license.Audit{Action: action, Result: "success"})
		require.Equal(t, want, [2]string{name, reason})
	}
	for streams, want := range map[int][2]int64{100: {400, 25}, 101: {600, 24}, 250: {600, 10}} {
		every, most := pace(streams)
		require.Equal(t, want, [2]int64{every.Milliseconds(), int64(most)})
	}
}

var eventData = regexp.MustCompile(`(?m)^data: \{"at".*\n`)

// TestHowAStreamBegins: with what its client has missed up to where the feed begins, and with the later of the two
// positions.
func TestHowAStreamBegins(t *testing.T) {
	p, at := apitest.NewPool(t, 100, 0), []position{}
	checkouts := func(n int) {
		one := `{"op":"checkout","product_id":"cad","user":"u"}`
		p.Post("/api/v1/licenses/batch", `{"operations":[`+strings.Repeat(one+",", n-1)+one+`]}`).Wants(t, 200, "")
		head, err := serviceOf(apitest.Live.Server).tail(t.Context(), p.Tenant, position{}, 0)
		require.NoError(t, err)
		at = append(at, position{head.HeadMillis, head.Head})
	}
	for _, n := range []int{1, 1, 24, 1} {
		checkouts(n)
	}
	begin := func(resumed, joined position, interrupted bool) string {
		var out strings.Builder
		s := &stream{service: serviceOf(apitest.Live.Server), tenant: p.Tenant, watcher: &watcher{interrupted: interrupted}, resumed: resumed, joined: joined}
		require.NoError(t, s.begin(bufio.NewWriter(&out)))
		return eventData.ReplaceAllString(out.String(), "")
	}
	const retry, ready = "retry: 1000\n", "event: ready\ndata: {}\n\n"
	require.Equal(t, retry+ready+"event: checkouts.interrupted\ndata: {}\n\n", begin(position{}, position{}, true))
	for _, pair := range [][2]position{{{}, at[1]}, {at[1], at[1]}, {at[1], at[0]}} {
		require.Equal(t, retry+"id: "+at[1].String()+"\n"+ready, begin(pair[0], pair[1], false))
	}
	require.Regexp(t, fmt.Sprintf("^%sid: %s\nevent: lease.granted\n\nevent: pool.changed\n.*\n\nid: %[2]s\nevent: ready", retry, at[1]), begin(at[0], at[1], false))
	require.NotContains(t, begin(at[0], at[2], false), "resync")
	require.Contains(t, begin(at[0], at[3], false), `{"skipped":26}`)
}

// TestFeedTellsEveryStream of many, once, and also that the leader is gone.
func TestFeedTellsEveryStream(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var head atomic.Uint64
		head.Store(7)
		h := &hub{
			feeds: map[core.TenantID]*feed{}, outages: map[cluster.GroupID]outage{},
			group: func(core.TenantID) (cluster.GroupID, bool) { return 1, false },
			tail: func(context.Context, core.TenantID, position, int64) (*license.Tail, error) {
				return &license.Tail{HeadMillis: 5, Head: head.Load()}, nil
			},
		}
		defer h.close()
		join := func(tenant core.TenantID) (*watcher, position) {
			w, at, _, err := h.join(t.Context(), tenant)
			require.NoError(t, err)
			return w, at
		}
		all := make([]*watcher, 400)
		for i := range all {
			all[i], _ = join("acme")
		}
		head.Store(8)
		time.Sleep(5 * time.Second)
		for _, w := range all {
			require.Len(t, w.chunks, 2)
			require.EqualValues(t, 8, (<-w.chunks).to)
			require.Equal(t, "event: checkouts.interrupted\ndata: {}\n\n", string((<-w.chunks).bytes))
		}
		for _, tenant := range []core.TenantID{"acme", "other"} {
			late, at := join(tenant)
			require.Equal(t, []any{true, position{5, 8}}, []any{late.interrupted, at})
			h.leave(tenant, late)
		}
		require.Len(t, h.feeds, 1, "a feed ends with its last stream")
	})
}

func TestStreamsThatDoNotBegin(t *testing.T) {
	node, p := apitest.NewProbe(t), apitest.NewPool(t, 1, 0)
	session := p.Admin()
	head := node.Ask(p.Host(), session, "HEAD", "/api/v1/events", "").Wants(t, 200, "")
	require.Equal(t, "text/event-stream no-store no", head.Header.Get("Content-Type")+" "+head.Header.Get("Cache-Control")+" "+head.Header.Get("X-Accel-Buffering"))
	require.Zero(t, serviceOf(node.Server).events.streams())
	serviceOf(node.Server).events.close()
	node.Ask(p.Host(), session, "GET", "/api/v1/events", "").Wants(t, 503, "overloaded")
	node.Failing = 2
	node.Ask(p.Host(), session, "GET", "/api/v1/events", "").Wants(t, 503, "storage_full")
}

// TestStreamSendsEachEventOnce, and ends if the feed gives it up.
func TestStreamSendsEachEventOnce(t *testing.T) {
	w := &watcher{chunks: make(chan *chunk, 3)}
	for _, last := range []uint64{5, 6, 6} {
		c := &chunk{to: last}
		for sequence := uint64(4); sequence <= last; sequence++ {
			c.event("e", position{1, sequence}, sequence)
		}
		w.chunks <- c
	}
	close(w.chunks)
	var out strings.Builder
	(&stream{service: serviceOn(edgetest.NewHandlerScript(t)), watcher: w, joined: position{1, 3}, resumed: position{1, 4}}).run(bufio.NewWriter(&out))
	require.Equal(t, "retry: 1000\nid: 1-4\nevent: ready\ndata: {}\n\nid: 1-5\nevent: e\ndata: 5\n\nid: 1-6\nevent: e\ndata: 6\n\n", out.String())
}

func TestStreamOutlastsAnOutage(t *testing.T) {
	node, p := apitest.NewProbe(t), apitest.NewPool(t, 1, 0)
	s := &stream{service: serviceOf(node.Server), tenant: p.Tenant, session: secrets.HashToken(p.Admin())}
	require.True(t, s.allowed())
	apitest.Committed(p, license.OpLogout, &license.Logout{Session: s.session})
	require.False(t, s.allowed())
	node.Steps, node.Failing = nil, 1
	require.True(t, s.allowed(), "nobody can tell")
}
