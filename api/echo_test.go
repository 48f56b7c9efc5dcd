package api

import (
	"net"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/valyala/fasthttp"
)

// TestEcho: the baseline of the benchmarks answers like the API.
func TestEcho(t *testing.T) {
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer ln.Close()
	go func() { _ = Echo(ln, time.Millisecond) }()
	ask := func(path, body string) *reply {
		return send(t, ln.Addr().String(), "acme.localhost", "POST", path, body, header{"Authorization", "Bearer x"})
	}
	for _, id := range []string{"lease-1", "lease-2"} {
		granted := ask(pathCheckout, `{"product_id":"cad","user":"alice","count":2,"ttl_seconds":600}`).wants(t, 201, "")
		require.Equal(t, id, granted.text("lease_id"))
		require.Equal(t, "cad alice", granted.text("product_id")+" "+granted.text("user"))
		require.EqualValues(t, "2", granted.body["count"])
		require.EqualValues(t, "200", granted.body["heartbeat_seconds"])
	}
	require.Equal(t, "lease-7", ask("/api/v1/licenses/return", `{"lease_id":"lease-7"}`).wants(t, 200, "").text("lease_id"))
	require.Equal(t, 400, firstStatus(t, ln.Addr().String(), "POST "+pathCheckout+" HTTP/1.1\r\nHost: x\r\nContent-Length: 2\r\n\r\n{}"))
	require.Equal(t, 400, firstStatus(t, ln.Addr().String(), "POST x HTTP/1.1\r\n\r\n"))
}

// TestEchoWaitsAsIfForACommit, and its replies are as long as real ones.
func TestEchoWaitsAsIfForACommit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e := &echo{wait: 2 * time.Second, replies: sync.Pool{New: func() any { return &echoReply{} }}}
		var ctx fasthttp.RequestCtx
		ctx.Request.SetBodyString(`{"product_id":"cad","user":"u","ttl_seconds":60}`)
		e.handle(&ctx)
		require.JSONEq(t, `{"lease_id":"lease-1","license_id":"lic-echo-bench-2026-001","product_id":"cad","user":"u","type":"commit","count":1,"overage_count":0,
			"issued_at":"2000-01-01T00:00:02Z","expires_at":"2000-01-01T00:01:02Z","heartbeat_seconds":20}`, string(ctx.Response.Body()))
		ctx.Request.SetRequestURI("/return")
		ctx.Request.SetBodyString(`{"lease_id":"lease-7"}`)
		e.handle(&ctx)
		require.JSONEq(t, `{"lease_id":"lease-7","license_id":"lic-echo-bench-2026-001","type":"commit","returned_at":"2000-01-01T00:00:04Z","reason":"returned"}`, string(ctx.Response.Body()))
		ctx.Request.SetBodyString(`{`)
		e.handle(&ctx)
		require.Equal(t, 400, ctx.Response.StatusCode())
	})
}
