package edge

import (
	"context"
	"log/slog"
	"math"
	"net"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

// queue simulates a cluster that decides a fixed number of writes per second, as seen by a
// node's load. The test controls the time.
type queue struct {
	load    *load
	now     time.Time
	waiting []*Call
	spare   []*Call // answered ones, which are large
	decided int
	longest time.Duration
}

func newQueue() *queue {
	return &queue{load: newLoad(), now: time.Unix(1_800_000_000, 0)}
}

// ask reports whether a request is admitted.
func (q *queue) ask(name string) bool {
	if !q.load.room(halves(&Route{Name: name}), q.now) {
		return false
	}
	if len(q.spare) == 0 {
		q.spare = append(q.spare, &Call{Route: &Route{}})
	}
	c := q.spare[len(q.spare)-1]
	q.spare, c.Route.Name = q.spare[:len(q.spare)-1], name
	q.load.take(c, 1, q.now)
	q.waiting = append(q.waiting, c)
	return true
}

// pass advances the time by a millisecond, in which up to n requests are decided.
func (q *queue) pass(n int) {
	q.now = q.now.Add(time.Millisecond)
	n = min(n, len(q.waiting))
	for _, c := range q.waiting[:n] {
		c.decided = true
		q.longest = max(q.longest, q.now.Sub(c.entered))
		c.leave(q.now)
	}
	q.spare, q.waiting = append(q.spare, q.waiting[:n]...), q.waiting[n:]
	q.decided += n
}

// TestOverload: at three times its capacity the cluster stays fully used, latency is limited,
// and heartbeats are not refused. A second after the overload ends, nothing is refused.
func TestOverload(t *testing.T) {
	const settled = 8000 // by then the initial backlog has been worked off
	for _, perMilli := range []int{1, 5} {
		q := newQueue()
		refused := 0
		for milli := range 24_000 {
			if milli == settled {
				q.decided, q.longest, refused = 0, 0, 0
			}
			for i := range 3 * perMilli {
				name := "checkout"
				if i%10 == milli%10 {
					name = "heartbeat"
				}
				if !q.ask(name) {
					require.True(t, name == "checkout" || milli < settled, "a heartbeat is refused")
					refused++
				}
			}
			q.pass(perMilli)
		}
		require.Equal(t, 16_000*perMilli, q.decided, "time is lost")
		require.InDelta(t, 2*16_000*perMilli, refused, float64(1000*perMilli))
		require.Less(t, q.longest, 3*core.OverloadWait)
		require.InEpsilon(t, 2*time.Millisecond/time.Duration(perMilli), q.load.pace.Load(), 0.1, "there is a refusal for every second answer")
		for range 2000 {
			q.pass(perMilli)
		}
		for range 10_000 {
			require.True(t, q.ask("checkout"))
		}
	}
}

// TestFullSpeedIsNoOverload: a thousand callers that send their next request as soon as they
// get an answer are never refused, not even when an election delays them.
func TestFullSpeedIsNoOverload(t *testing.T) {
	q := newQueue()
	for range 1000 {
		require.True(t, q.ask("checkout"))
	}
	for milli := range 20_000 {
		before := q.decided
		if milli%5000 > 400 {
			q.pass(5)
		} else {
			q.pass(0)
		}
		for range q.decided - before {
			require.True(t, q.ask("checkout"), "after %d ms", milli)
		}
	}
}

// TestAfterAnOutage: after its group had no leader, a node soon admits all requests again.
func TestAfterAnOutage(t *testing.T) {
	q := newQueue()
	for milli := range 8000 {
		for len(q.waiting) < 1000 && q.ask("checkout") {
		}
		if milli < 1000 || milli > 4500 {
			q.pass(5)
		} else {
			q.pass(0)
		}
	}
	for len(q.waiting) < 1000 {
		require.True(t, q.ask("checkout"))
	}
}

// TestSlowIsNoOverload: where each request takes long, whatever else there is, as behind a
// slow disk, fewer of them would be no quicker, and none is refused.
func TestSlowIsNoOverload(t *testing.T) {
	for _, takes := range []time.Duration{450 * time.Millisecond, 700 * time.Millisecond, time.Second, 1500 * time.Millisecond} {
		q, refused := newQueue(), 0
		for milli := range 60_000 {
			for range 3 {
				if !q.ask("checkout") {
					refused++
					require.Less(t, milli, 10_000, "refused where writes take %s", takes)
				}
			}
			due := 0
			for due < len(q.waiting) && q.now.Sub(q.waiting[due].entered) >= takes {
				due++
			}
			q.pass(due)
		}
		t.Logf("writes that take %s: %d refused", takes, refused)
	}
}

// TestRefusalsArePaced: those that take no time from answers are sent at once, and none
// waits for more than a second.
func TestRefusalsArePaced(t *testing.T) {
	var l load
	now := time.Unix(1_800_000_000, 0)
	l.pace.Store(int64(5 * time.Millisecond)) // 200 a second
	for i := range 20 {
		require.LessOrEqual(t, l.refusal(now), time.Duration(0), "refusal %d waits", i)
	}
	require.LessOrEqual(t, l.refusal(now), 5*time.Millisecond)
	for range 1000 {
		require.LessOrEqual(t, l.refusal(now), longestRefusal)
	}
	require.Equal(t, longestRefusal, l.refusal(now))
	require.LessOrEqual(t, l.refusal(now.Add(2*time.Second)), time.Duration(0))
}

// TestOverloadedNode: what is refused says when to come back, what keeps and frees
// seats goes before checkouts and those before reads.
func TestOverloadedNode(t *testing.T) {
	t.Parallel()
	p := apitest.NewPool(t, 5, 0)
	s := withAllRoutes(slog.New(slog.DiscardHandler))
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	served := make(chan error, 1)
	go func() { served <- s.Serve(ln) }()
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
		defer cancel()
		require.NoError(t, s.Shutdown(ctx))
		require.NoError(t, <-served)
	})
	ask := func(method, path, body string) *apitest.Reply {
		return apitest.Send(t, ln.Addr().String(), string(p.Tenant)+".localhost", method, path, body, apitest.Header{"Authorization", "Bearer " + p.Key}, apitest.Header{"Connection", "close"})
	}
	const checkout = `{"product_id":"cad","user":"u"}`
	lease := ask("POST", apitest.PathCheckout, checkout).Wants(t, 201, "").Text("lease_id")
	own := s.loadOf(p.Tenant)
	require.Same(t, own, s.loadOf(p.Tenant))
	inFlight := func(n int64) {
		own.bound.Store(100)
		own.judgeAt.Store(math.MaxInt64)
		own.inFlight.Store(n)
	}
	inFlight(50)
	ask("GET", "/api/v1/leases", "").Wants(t, 503, "overloaded")
	ask("POST", apitest.PathCheckout, checkout).Wants(t, 201, "")
	inFlight(100)
	refused := ask("POST", apitest.PathCheckout, checkout).Wants(t, 503, "overloaded")
	require.Equal(t, "2", refused.Header.Get("Retry-After"))
	require.Equal(t, true, refused.Body["retryable"])
	ask("POST", "/api/v1/licenses/batch", `{"operations":[{"op":"return","lease_id":"`+lease+`"}]}`).Wants(t, 503, "overloaded")
	ask("POST", "/api/v1/licenses/heartbeat", `{"lease_id":"`+lease+`"}`).Wants(t, 200, "")
	inFlight(299)
	require.True(t, own.room(halves(&Route{Name: "heartbeat"}), time.Now()))
	inFlight(300)
	require.False(t, own.room(halves(&Route{Name: "heartbeat"}), time.Now()))
	inFlight(100)
	require.NotSame(t, own, s.loadOf("not-looked-up"))
	ask("POST", "/api/v1/licenses/return", `{"lease_id":"`+lease+`"}`).Wants(t, 200, "")
	require.EqualValues(t, 100, own.inFlight.Load(), "what was answered is out of flight")
	rows := s.refused.rows(time.Now())
	require.NotEmpty(t, rows)
	var count int64
	for _, row := range rows {
		require.Equal(t, p.Tenant, row.Tenant)
		require.Equal(t, core.Overloaded, row.Code)
		count += row.Count
	}
	require.EqualValues(t, 3, count)
}

// TestJudgingASecond: what the bound and the target for latency become after a second with such answers.
func TestJudgingASecond(t *testing.T) {
	const ms = time.Millisecond
	type state struct {
		bound  int64
		target time.Duration
		cut    bool
	}
	for name, c := range map[string]struct {
		before                 state
		passed, each, eachLate time.Duration
		decided, late, waiting int64
		want                   state
	}{
		"too early":          {state{1000, 300 * ms, true}, 999 * ms, time.Second, 0, 10, 0, 0, state{1000, 300 * ms, true}},
		"twice the target":   {state{1000, 300 * ms, true}, time.Second, 600 * ms, 600 * ms, 2000, 1, 0, state{1250, 300 * ms, false}},
		"much gets done":     {state{1000, 500 * ms, false}, time.Second, 400 * ms, 0, 10_000, 0, 1, state{5000, 400 * ms, false}},
		"quick again":        {state{unbounded, 500 * ms, false}, time.Second, ms, 0, 1, 0, 0, state{unbounded, 300 * ms, false}},
		"queuing":            {state{9000, 500 * ms, false}, time.Second, 1001 * ms, 0, 2000, 0, 0, state{1000, 500 * ms, true}},
		"stuck":              {state{9000, 300 * ms, false}, time.Second, 0, 0, 0, 0, 1, state{256, 300 * ms, true}},
		"idle":               {state{1000, 400 * ms, false}, time.Second, 0, 0, 0, 0, 0, state{1250, 400 * ms, false}},
		"the cut is no help": {state{1000, 300 * ms, true}, time.Second, 700 * ms, 601 * ms, 10, 5, 0, state{4000, 601 * ms, false}},
		"very slow":          {state{1000, 300 * ms, true}, time.Second, 3000 * ms, 3000 * ms, 10, 5, 0, state{4000, time.Second, false}},
		"slower than disks":  {state{1000, time.Second, true}, time.Second, 3000 * ms, 3000 * ms, 10, 5, 0, state{256, time.Second, true}},
		"after a pause":      {state{256, time.Second, true}, 2 * time.Second, 3000 * ms, 0, 10, 0, 0, state{unbounded, 300 * ms, false}},
	} {
		l := &load{since: Started, target: c.before.target, waiting: c.waiting}
		l.bound.Store(c.before.bound)
		if c.before.cut {
			l.cutAt.Store(1)
		}
		l.decided.Store(c.decided)
		l.took.Store(c.decided * int64(c.each))
		l.late.Store(c.late)
		l.lateTook.Store(c.late * int64(c.eachLate))
		l.judge(Started.Add(c.passed))
		require.Equal(t, c.want, state{l.bound.Load(), l.target, l.cutAt.Load() != 0}, name)
	}
}

// TestWhatCountsAsLoad: a batch weighs as much as its operations, and only writes that were decided tell how quick
// the cluster is.
func TestWhatCountsAsLoad(t *testing.T) {
	for _, row := range []struct {
		route   Route
		objects int
		decided bool
		want    [4]int64 // in flight, writing; afterwards decided, and decided after the cut
	}{
		{Route{Name: "checkout"}, 5, true, [4]int64{1, 1, 1, 1}},
		{Route{Name: "checkout"}, 1, false, [4]int64{1, 1, 0, 0}},
		{Route{Name: "return"}, 1, true, [4]int64{1, 1, 1, 0}},
		{Route{Name: "batch"}, 0, true, [4]int64{1, 1, 1, 1}},
		{Route{Name: "batch"}, 4, true, [4]int64{3, 3, 3, 3}},
		{Route{Name: "batch"}, 5000, true, [4]int64{1000, 1000, 1000, 1000}},
		{Route{On: ForUsers}, 1, true, [4]int64{1, 0, 0, 0}},
		{Route{On: OnApex}, 1, true, [4]int64{1, 0, 0, 0}},
		{Route{On: OnTenantOpen}, 1, true, [4]int64{}},
		{Route{On: OnVendorsOpen}, 1, true, [4]int64{}},
		{Route{On: OnAnywhere}, 1, true, [4]int64{}},
		{Route{On: Everywhere}, 1, true, [4]int64{}},
	} {
		c := &Call{server: &Server{shard: apitest.Live.Shard}, Shard: apitest.Live.Shard, HTTP: &fasthttp.RequestCtx{}, Route: &row.route, decided: row.decided}
		c.HTTP.Request.SetBodyString(strings.Repeat("{", row.objects))
		l := c.server.loadOf("")
		require.True(t, c.enter())
		inFlight, writing := l.inFlight.Load(), l.writing.Load()
		l.cutAt.Store(1)
		c.leave(c.entered.Add(time.Second))
		require.Equal(t, row.want, [4]int64{inFlight, writing, l.decided.Load(), l.late.Load()}, row)
		require.Equal(t, [4]int64{0, 0, row.want[2] * 1e9, row.want[3] * 1e9}, [4]int64{l.inFlight.Load(), l.writing.Load(), l.took.Load(), l.lateTook.Load()}, row)
	}
}

// TestJudgingBeginsAnotherSecond, which counts only its own answers. The time of a cut stays while it lasts.
func TestJudgingBeginsAnotherSecond(t *testing.T) {
	l := newLoad()
	require.Equal(t, []any{int64(unbounded), 300 * time.Millisecond}, []any{l.bound.Load(), l.target})
	l.since = Started
	l.writing.Store(7)
	for second := range 2 {
		l.decided.Store(3000)
		l.took.Store(3000 * int64(time.Second))
		l.late.Store(1)
		l.lateTook.Store(1)
		now := Started.Add(time.Duration(second+1) * 1500 * time.Millisecond)
		l.judge(now)
		require.Equal(t, []int64{0, 0, 0, 0, 7, 600, 1.5e9, 1e6, int64(now.Sub(Started) + time.Second)},
			[]int64{l.decided.Load(), l.took.Load(), l.late.Load(), l.lateTook.Load(), l.waiting, l.bound.Load(), l.cutAt.Load(), l.pace.Load(), l.judgeAt.Load()})
	}
	for entered, late := range []int64{0, 0, 1} { // after so many seconds
		c := &Call{Route: &Route{Name: "checkout"}, decided: true}
		l.take(c, 1, Started.Add(time.Duration(entered)*time.Second))
		c.leave(Started.Add(3 * time.Second))
		require.Equal(t, late, l.late.Load(), "only what came after the cut tells whether it helped")
	}
	l.judge(Started.Add(4 * time.Second))
	require.EqualValues(t, 5*time.Millisecond, l.pace.Load(), "200 refusals a second cost little")
}

// TestRefusalWaitsForItsTurn unless the node stops.
func TestRefusalWaitsForItsTurn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := tenantsCall()
		c.Route = &Route{Name: "checkout"}
		l := c.server.loadOf(c.Tenant)
		l.bound.Store(0)
		l.judgeAt.Store(math.MaxInt64)
		l.pace.Store(int64(300 * time.Millisecond))
		l.refuseAt.Store(math.MinInt64)
		began := time.Now()
		for _, want := range []time.Duration{0, 200 * time.Millisecond, 500 * time.Millisecond} {
			require.False(t, c.enter())
			require.Equal(t, want, time.Since(began))
		}
		c.server.cancel()
		require.False(t, c.enter())
		require.Equal(t, 500*time.Millisecond, time.Since(began))
	})
}

func TestWaitingForASeatIsNoLoad(t *testing.T) {
	p := apitest.NewPool(t, 1, 0)
	held := p.Checkout("ann").Wants(t, 201, "")
	waiting := make(chan *apitest.Reply, 1)
	go func() { waiting <- p.Post(apitest.PathCheckout, `{"product_id":"cad","user":"bob","wait_seconds":15}`) }()
	p.AwaitQueue("bob:1")
	idle := func() bool {
		return liveEdge().loadOf(p.Tenant).inFlight.Load()+liveEdge().loadOf("").inFlight.Load() == 0
	}
	require.Eventually(t, idle, 10*time.Second, time.Millisecond)
	require.Empty(t, waiting)
	p.GiveBack(held)
	(<-waiting).Wants(t, 201, "")
	require.Eventually(t, idle, 10*time.Second, time.Millisecond, "it leaves the load once")
}
