package edge

import (
	"log/slog"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/body"
	"github.com/cloudlicenses/cloudlicenses/api/guard"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Echo answers the requests on ln until it is closed, as if each had been granted. It runs the
// guard, HTTP server, decoder and encoder of the public API without authentication or a
// cluster behind them. The benchmarks use it as the baseline for the cluster.
//
// A path that ends in /return is a return, any other a checkout. A body that does not decode
// gets a 400. Each reply is sent after a wait, as if for a commit.
func Echo(ln net.Listener, wait time.Duration) error {
	refuse := func(*guard.Refusal) []byte {
		return []byte("HTTP/1.1 400 Bad Request\r\nConnection: close\r\nContent-Length: 0\r\n\r\n")
	}
	e := &echo{wait: wait}
	e.replies.New = func() any { return &echoReply{} }
	return newHTTP(e.handle).Serve(&guard.Listener{Port: guard.NewPort(ln, Connections(), slog.Default()), Refuse: refuse})
}

// echo grants fictitious leases.
type echo struct {
	wait    time.Duration
	leases  atomic.Uint64
	replies sync.Pool
}

// echoReply holds the buffers for one reply.
type echoReply struct {
	dec    body.Decoder
	op     body.Operation
	result license.LeaseResult
	out    []byte
}

func (e *echo) handle(ctx *fasthttp.RequestCtx) {
	r, _ := e.replies.Get().(*echoReply) // the pool holds only these
	defer e.replies.Put(r)
	kind := body.Checkout
	if strings.HasSuffix(string(ctx.Path()), "/return") {
		kind = body.Return
	}
	r.dec.DecodeOperation(ctx.Request.Body(), kind, &r.op)
	if r.dec.Failed() || len(r.dec.Invalid) > 0 {
		ctx.SetStatusCode(fasthttp.StatusBadRequest)
		return
	}
	time.Sleep(e.wait)
	now := time.Now().UnixMilli()
	if kind == body.Return {
		r.result.Lease = license.Lease{ID: r.op.Lease, LicenseID: "lic-echo-bench-2026-001", EndedMillis: now}
		r.out = append(wire.AppendReturned(append(r.out[:0], '{'), &r.result.Lease), '}')
		ctx.SetStatusCode(fasthttp.StatusOK)
	} else {
		r.result.Lease = license.Lease{
			ID: core.LeaseID(e.leases.Add(1)), LicenseID: "lic-echo-bench-2026-001",
			ProductID: core.ProductID(r.op.Product), User: string(r.op.User), Count: r.op.Count,
			TTLMillis: r.op.TTLSeconds * 1000, IssuedMillis: now, ExpiresMillis: now + r.op.TTLSeconds*1000,
		}
		r.out = append(wire.AppendGrant(append(r.out[:0], '{'), &r.result), '}')
		ctx.SetStatusCode(fasthttp.StatusCreated)
	}
	// Headers of the same length as in a real reply.
	h := &ctx.Response.Header
	h.SetContentType(wire.TypeJSON)
	h.Set(wire.HeaderRequestID, "00000000-0000-7000-8000-000000000000")
	h.Set(wire.HeaderApplied, "g1:1000000")
	ctx.Response.SetBody(r.out)
}
