package edge

import (
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/valyala/fasthttp"
)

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
