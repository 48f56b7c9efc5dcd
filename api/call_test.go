package api

import (
	"log/slog"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// TestWaitingForASeatIsNotSlowness: it is left out of the time that a request took.
func TestWaitingForASeatIsNotSlowness(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log apitest.LockedBuffer
		s := apitest.New(apitest.Config{Domain: "localhost", Shard: shard.New(shard.Config{}), Logger: slog.New(slog.NewTextHandler(&log, nil))})
		scrape := func(with string) []string {
			answer := httptest.NewRecorder()
			s.Admin.ServeHTTP(answer, httptest.NewRequest("GET", "/metrics", nil))
			return apitest.Samples(&apitest.Reply{Raw: answer.Body.Bytes()}, with)
		}
		routes := whole(s).Routes()
		routes[slices.IndexFunc(routes, func(r edge.Route) bool { return r.Name == "plans" })].Handle = func(c *edge.Call) {
			require.Equal(t, []string{"cloudlicenses_http_in_flight 1"}, scrape("in_flight"))
			time.Sleep(5 * time.Second)
			c.Waited = 3 * time.Second
		}
		for range 4 {
			var ctx fasthttp.RequestCtx
			ctx.Init(&fasthttp.Request{}, nil, nil)
			ctx.Request.SetRequestURI("http://localhost/api/v1/plans")
			s.Handle(&ctx)
		}
		require.Equal(t, 3, strings.Count(log.String(), "took_ms=2000\n"))
		require.Equal(t, []string{`cloudlicenses_http_request_seconds_sum{route="plans"} 8`}, scrape("seconds_sum"))
		require.Len(t, scrape("access_refused_total"), 8)
		require.Equal(t, []string{"cloudlicenses_event_streams 0", "cloudlicenses_event_streams_slow_total 0"}, scrape("event_streams"))
		require.NoError(t, s.Shutdown(t.Context()))
		require.Contains(t, log.String(), "and 1 more like it", "what is left is summed up at the end")
	})
}
