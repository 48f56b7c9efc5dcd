package edge

import (
	"bufio"
	"io"
	"sync/atomic"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/telemetry/panics"
)

// A panic ends only its request. The client gets a 500 or, if the reply has begun, a broken
// connection or stream, so that it can't take a part for the whole.

// recoverRoute is deferred around a route's handler. The call is then counted and logged as usual.
func (c *Call) recoverRoute() {
	if recovered := recover(); recovered != nil {
		c.answerPanic(recovered)
	}
}

// recoverRequest is deferred around all that fasthttp calls, since fasthttp recovers nothing.
func (s *Server) recoverRequest(ctx *fasthttp.RequestCtx) {
	if recovered := recover(); recovered != nil {
		s.Acquire(ctx).answerPanic(recovered)
	}
}

// answerPanic reports a panic, and replaces the reply so far with a 500.
func (c *Call) answerPanic(recovered any) {
	c.panicked = true
	c.Err = panics.Report(c.server.logger, panics.Handler, recovered, "request_id", string(c.ID.Text[:]), "tenant", string(c.Tenant))
	c.HTTP.Response.Reset()
	c.Refuse(&problem.Problem{Code: core.Internal})
}

// StreamBody has write produce the reply's body in a goroutine of its own, which outlives the call.
func (c *Call) StreamBody(write func(*bufio.Writer)) {
	body, logger, id := &streamedBody{}, c.server.logger, string(c.ID.Text[:])
	body.ReadCloser = fasthttp.NewStreamReader(func(w *bufio.Writer) {
		err := panics.Catch(logger, panics.Handler, func() error { write(w); return nil }, "request_id", id)
		body.panicked.Store(err != nil)
	})
	c.HTTP.SetBodyStream(body, -1)
}

// streamedBody ends with an error in place of io.EOF if its writer has panicked.
type streamedBody struct {
	io.ReadCloser
	panicked atomic.Bool
}

// Read implements io.Reader.
func (b *streamedBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	if err != nil && b.panicked.Load() {
		err = panics.ErrPanic
	}
	return n, err
}
