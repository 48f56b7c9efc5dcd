package api

import (
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"
	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

func TestRequestIDsAreUUIDsOfTheirTime(t *testing.T) {
	var id requestID
	id.next()
	require.Equal(t, uuid.UUID(id.raw).String(), string(id.text[:]))
	var ones [16]byte
	for range 100 {
		made := newUUID(time.UnixMilli(0x0102_0304_0506))
		for i, b := range made {
			ones[i] |= b
		}
	}
	require.Equal(t, "01020304-0506-7fff-bfff-ffffffffffff", uuid.UUID(ones).String(), "74 bits are random")
}

// TestCallsForgetTheirRequests: the next request gets the same call, and may be another tenant's.
func TestCallsForgetTheirRequests(t *testing.T) {
	c := callAt(time.Now())
	c.route, c.pathID, c.code, c.err, c.user, c.key = &route{}, []byte("id"), core.NotFound, io.EOF, &license.SessionFacts{}, &license.Key{}
	c.site, c.load, c.weight, c.decided, c.traced, c.waited, c.granted = site{vendors: true}, newLoad(), 1, true, t.Context(), 1, 1
	c.op.Count, c.caller.Address, c.session[0], c.out = 1, "address", 1, make([]byte, maxPooledReply+1)
	c.dec.Reset([]byte("\xff"))
	c.server.release(c)
	require.Equal(t, &call{server: c.server, id: c.id}, c)
}

// TestFreshnessOfSeveralGroups: a reply is as stale as its stalest part, and -1 is stalest.
func TestFreshnessOfSeveralGroups(t *testing.T) {
	c := tenantsCall()
	for _, row := range [][3]int64{{5, 7, 7}, {7, 5, 7}, {0, 5, 5}, {5, 0, 5}, {-1, 5, -1}, {5, -1, -1}} {
		c.ctx.Response.Reset()
		c.fresh(&shard.Freshness{Applied: "g1:4", StalenessMillis: row[0], LeaderURL: "https://n1"})
		c.fresh(&shard.Freshness{Applied: "d:9", StalenessMillis: row[1]})
		h := &c.ctx.Response.Header
		require.ElementsMatch(t, []string{"g1:4", "d:9"}, strings.Split(string(h.Peek(headerApplied)), ","))
		require.Equal(t, fmt.Sprint(row[2], " https://n1"), fmt.Sprintf("%s %s", h.Peek(headerStaleness), h.Peek(headerLeader)), row)
	}
	c.written(shard.Written{Applied: "g1:5", LeaderURL: "https://n2"})
	require.Equal(t, "https://n2", string(c.ctx.Response.Header.Peek(headerLeader)))
}

func TestQueryStringsAreUTF8(t *testing.T) {
	for query, want := range map[string]bool{"": true, "a=%C3%A4": true, "a=ä": true, "a=%": false, "a=%C3": false, "a=\x80": false, "\xff=a": false} {
		require.Equal(t, want, validQuery([]byte(query)), "%q", query)
	}
}

func TestServerDefaults(t *testing.T) {
	s := tenantsCall().server
	require.Equal(t, []string{"https://example.com", "https://acme.example.com", "https://vendors.example.com"}, []string{s.BaseURL(), s.TenantURL("acme"), s.VendorsURL()})
	require.Equal(t, 30*24*time.Hour, s.cfg.DeletionGrace)
	for _, server := range []*http.Server{s.admin, s.h2.server} {
		require.Equal(t, []any{10 * time.Second, 620 * time.Second, 16 << 10}, []any{server.ReadHeaderTimeout, server.IdleTimeout, server.MaxHeaderBytes})
	}
	require.Equal(t, 40*time.Second, s.admin.ReadTimeout)
	require.Equal(t, &http.HTTP2Config{MaxConcurrentStreams: 250, SendPingTimeout: 30 * time.Second, WriteByteTimeout: 30 * time.Second}, s.h2.server.HTTP2)
	bounds := s.anonymous(1 << 20)
	require.Equal(t, []int{32768, 8192, 75, 1}, []int{bounds.All, bounds.PerClient, s.anonymous(100).All, s.anonymous(1).All})
	h := s.http
	require.Equal(t, []int{16<<10 + 512, 1 << 20}, []int{h.ReadBufferSize, h.MaxRequestBodySize})
	require.NotContains(t, []bool{h.DisablePreParseMultipartForm, h.NoDefaultServerHeader, h.NoDefaultContentType, h.CloseOnShutdown, h.SecureErrorLogMessage, h.TCPKeepalive}, false)
	require.NotNil(t, h.ErrorHandler)
}

// TestWaitingForASeatIsNotSlowness: it is left out of the time that a request took.
func TestWaitingForASeatIsNotSlowness(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log lockedBuffer
		s := New(Config{Domain: "localhost", Shard: shard.New(shard.Config{}), Logger: slog.New(slog.NewTextHandler(&log, nil))})
		scrape := func(with string) []string {
			answer := httptest.NewRecorder()
			s.admin.Handler.ServeHTTP(answer, httptest.NewRequest("GET", "/metrics", nil))
			return samples(&reply{raw: answer.Body.Bytes()}, with)
		}
		s.router.exact["/api/v1/plans"][0].handle = func(c *call) {
			require.Equal(t, []string{"cloudlicenses_http_in_flight 1"}, scrape("in_flight"))
			time.Sleep(5 * time.Second)
			c.waited = 3 * time.Second
		}
		for range 4 {
			var ctx fasthttp.RequestCtx
			ctx.Init(&fasthttp.Request{}, nil, nil)
			ctx.Request.SetRequestURI("http://localhost/api/v1/plans")
			s.handle(&ctx)
		}
		require.Equal(t, 3, strings.Count(log.String(), "took_ms=2000\n"))
		require.Equal(t, []string{`cloudlicenses_http_request_seconds_sum{route="plans"} 8`}, scrape("seconds_sum"))
		require.Len(t, scrape("access_refused_total"), 8)
		s.events.open, s.events.slow = 2, 3
		require.Equal(t, []string{"cloudlicenses_event_streams 2", "cloudlicenses_event_streams_slow_total 3"}, scrape("event_streams"))
		require.NoError(t, s.Shutdown(t.Context()))
		require.Contains(t, log.String(), "and 1 more like it", "what is left is summed up at the end")
	})
}
