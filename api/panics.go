package api

import (
	"bufio"
	"io"
	"net/http"
	"sync/atomic"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/telemetry/panics"
)

// A panic ends only its request. The client gets a 500 or, if the reply has begun, a broken
// connection or stream, so that it can't take a part for the whole.

// recoverRoute is deferred around a route's handler. The call is then counted and logged as usual.
func (c *call) recoverRoute() {
	if recovered := recover(); recovered != nil {
		c.answerPanic(recovered)
	}
}

// recoverRequest is deferred around all that fasthttp calls, since fasthttp recovers nothing.
func (s *Server) recoverRequest(ctx *fasthttp.RequestCtx) {
	if recovered := recover(); recovered != nil {
		s.acquire(ctx).answerPanic(recovered)
	}
}

// answerPanic reports a panic, and replaces the reply so far with a 500.
func (c *call) answerPanic(recovered any) {
	c.panicked = true
	c.err = panics.Report(c.server.logger, panics.Handler, recovered, "request_id", string(c.id.text[:]), "tenant", string(c.tenant))
	c.ctx.Response.Reset()
	c.refuse(&problem{code: core.Internal})
}

// recovering answers the panics of a handler on net/http.
func (s *Server) recovering(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		defer func() {
			recovered := recover()
			if recovered == nil {
				return
			}
			if recovered == any(http.ErrAbortHandler) {
				panic(recovered)
			}
			begun := w.Header().Get("Content-Type") != "" // handlers set it just before they write
			c := s.netCall(w, r)
			_ = panics.Report(s.logger, panics.Handler, recovered, "request_id", string(c.id.text[:]), "path", r.URL.Path)
			if begun {
				panic(http.ErrAbortHandler)
			}
			c.refuse(&problem{code: core.Internal})
		}()
		next.ServeHTTP(w, r)
	})
}

// streamBody has write produce the reply's body in a goroutine of its own, which outlives the call.
func (c *call) streamBody(write func(*bufio.Writer)) {
	body, logger, id := &streamedBody{}, c.server.logger, string(c.id.text[:])
	body.ReadCloser = fasthttp.NewStreamReader(func(w *bufio.Writer) {
		err := panics.Catch(logger, panics.Handler, func() error { write(w); return nil }, "request_id", id)
		body.panicked.Store(err != nil)
	})
	c.ctx.SetBodyStream(body, -1)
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
