package edge

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/guard"
	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/telemetry/panics"
)

// fasthttp speaks only HTTP/1.1. TLS connections that negotiated h2 are therefore handed to a
// net/http server. It does its own framing, so the guard no longer filters the connection, but
// requests go through the same handler as all others.

// maxStreams bounds the concurrent requests on one HTTP/2 connection.
const maxStreams = 250

// h2 is the HTTP/2 server and the listener that it accepts from. Connections come from
// fasthttp, which has already done the TLS handshake.
type h2 struct {
	server *http.Server
	start  sync.Once
	handed chan net.Conn
	closed chan struct{}
	close  sync.Once
	conns  sync.Map // net.Conn → *h2Conn
}

// h2Conn is a connection handed over by fasthttp.
type h2Conn struct {
	guard *guard.TLSConn
	done  chan struct{} // closed when net/http is done with it
	quiet *time.Timer   // closes it; runs while it is an idle guest
	body  sync.Mutex    // held while one is read from a client that nobody knows
}

type h2Key struct{}

func (s *Server) newH2() *h2 {
	h := &h2{handed: make(chan net.Conn), closed: make(chan struct{})}
	protocols := new(http.Protocols)
	protocols.SetHTTP2(true)
	h.server = &http.Server{
		Handler:           s.Recovering(http.HandlerFunc(s.handleH2)),
		Protocols:         protocols,
		ReadHeaderTimeout: core.HeaderTimeout,
		IdleTimeout:       s.cfg.IdleTimeout,
		MaxHeaderBytes:    core.MaxHeaderBytes,
		HTTP2: &http.HTTP2Config{
			MaxConcurrentStreams: maxStreams,
			SendPingTimeout:      core.BodyTimeout,
			WriteByteTimeout:     guard.WriteTimeout,
		},
		ErrorLog: discardLog,
		ConnContext: func(ctx context.Context, conn net.Conn) context.Context {
			known, _ := h.conns.Load(conn)
			return context.WithValue(ctx, h2Key{}, known)
		},
		ConnState: h.changed,
	}
	return h
}

// changed is told when a connection's first request begins or its last one ends, and when it is closed. net/http has
// one idle timeout for all connections, so that of guests is kept here.
func (h *h2) changed(conn net.Conn, state http.ConnState) {
	known, ok := h.conns.Load(conn)
	if !ok {
		return
	}
	c := known.(*h2Conn)
	if state == http.StateIdle && !c.guard.Anonymous() {
		c.guard.MayStay(false) // a request that fails in its body has shown its key, and never reaches recognize
	}
	if state == http.StateIdle && c.guard.Guest() {
		c.quiet.Reset(core.GuestIdleTimeout)
		return
	}
	c.quiet.Stop()
	if state == http.StateClosed {
		h.conns.Delete(conn)
		close(c.done)
	}
}

// serve serves one connection until it is closed.
func (h *h2) serve(conn net.Conn) error {
	g, ok := conn.(*guard.TLSConn)
	if !ok {
		return conn.Close()
	}
	g.Client() // caches it: from here on all streams read it
	guard.Of(g).Shared = true
	bare := g.Bare()
	if err := bare.SetDeadline(time.Time{}); err != nil {
		return err
	}
	h.start.Do(func() { go func() { _ = h.server.Serve(h) }() })
	known := &h2Conn{guard: g, done: make(chan struct{}), quiet: time.AfterFunc(core.HeaderTimeout, func() { _ = bare.Close() })}
	known.quiet.Stop()
	h.conns.Store(bare, known)
	select {
	case h.handed <- bare:
		<-known.done
		return nil
	case <-h.closed:
		h.conns.Delete(bare)
		return bare.Close()
	}
}

// Accept implements net.Listener.
func (h *h2) Accept() (net.Conn, error) {
	select {
	case conn := <-h.handed:
		return conn, nil
	case <-h.closed:
		return nil, net.ErrClosed
	}
}

// Close implements net.Listener.
func (h *h2) Close() error {
	h.close.Do(func() { close(h.closed) })
	return nil
}

// Addr implements net.Listener.
func (h *h2) Addr() net.Addr { return &net.TCPAddr{} }

// shutdown closes every connection after its requests have been answered.
func (h *h2) shutdown(ctx context.Context) error {
	_ = h.Close()
	return h.server.Shutdown(ctx)
}

// handleH2 passes an HTTP/2 request to the common handler.
func (s *Server) handleH2(w http.ResponseWriter, r *http.Request) {
	// The body must arrive in time; the connection stays open for other streams.
	_ = http.NewResponseController(w).SetReadDeadline(time.Now().Add(core.BodyTimeout))
	refusal := guard.CheckTarget([]byte(r.RequestURI), []byte(r.Host))
	switch {
	case refusal != nil:
		s.NewNetCall(w, r).Refuse(&problem.Problem{Code: refusal.Code, Status: refusal.Status, Detail: refusal.Detail})
		return
	case len(r.Header["Authorization"]) > 1 || len(r.Header[wire.HeaderIdempotency]) > 1:
		s.NewNetCall(w, r).Refuse(&problem.Problem{Code: core.MalformedRequest, Detail: "Authorization and Idempotency-Key may be given once"})
		return
	case slices.ContainsFunc(r.Header[fasthttp.HeaderHost], func(host string) bool { return host != r.Host }): // RFC 9113, 8.3.1
		s.NewNetCall(w, r).Refuse(&problem.Problem{Code: core.MalformedRequest, Detail: "the host field is not the :authority"})
		return
	}
	r.Header.Del(fasthttp.HeaderHost)
	conn := r.Context().Value(h2Key{}).(*h2Conn)
	var ctx fasthttp.RequestCtx
	ctx.Init2(conn.guard, quiet{}, false)
	request := &ctx.Request
	request.Header.SetMethod(r.Method)
	request.SetRequestURI(r.RequestURI)
	request.Header.SetHost(r.Host)
	for name, values := range r.Header {
		for _, value := range values {
			request.Header.Add(name, value)
		}
	}
	if r.ContentLength != 0 {
		maxBody := s.admitBody(&ctx)
		if maxBody == 0 {
			copyH2(w, r, &ctx.Response)
			dropBody(w, r)
			return
		}
		body, unread := conn.readBody(r, maxBody)
		if unread != nil {
			s.NewNetCall(w, r).Refuse(unread)
			return
		}
		request.SetBodyRaw(body)
	}
	ctx.SetUserValue(StreamKey{}, r.Context())
	conn.guard.Answering.Add(1)
	s.Handle(&ctx)
	conn.guard.Answering.Add(-1) // before the reply, which a client could hold up for ever by not reading it
	copyH2(w, r, &ctx.Response)
}

// ReadBody reads the body of a request. While nobody knows the client, one may arrive at a time: a
// connection with many requests must not take up more memory than others.
func (c *h2Conn) readBody(r *http.Request, maxBody int64) ([]byte, *problem.Problem) {
	if c.guard.Anonymous() {
		c.body.Lock() // for BodyTimeout at most, since that has begun for whoever holds it
		defer c.body.Unlock()
	}
	return ReadBody(r, maxBody)
}

// dropBody reads what a client still sends after its answer, for a limited time: some clients don't
// read an answer before they have sent all. Those begin at once; one that has sent nothing waits for the
// answer, which is complete only when this returns.
func dropBody(w http.ResponseWriter, r *http.Request) {
	control := http.NewResponseController(w)
	if control.Flush() != nil || control.SetReadDeadline(time.Now().Add(guard.DrainTime/10)) != nil {
		return
	}
	if _, err := r.Body.Read(make([]byte, 1)); err == nil && control.SetReadDeadline(time.Now().Add(guard.DrainTime)) == nil {
		_, _ = io.CopyN(io.Discard, r.Body, guard.DrainBytes)
	}
}

// copyH2 sends the handler's response.
func copyH2(w http.ResponseWriter, r *http.Request, response *fasthttp.Response) {
	header := w.Header()
	for name, value := range response.Header.All() {
		if string(name) != fasthttp.HeaderConnection && string(name) != fasthttp.HeaderContentLength {
			header.Add(string(name), string(value))
		}
	}
	if response.ConnectionClose() {
		header.Set(fasthttp.HeaderConnection, "close") // net/http ends the connection, and sends no such field
	}
	w.WriteHeader(response.StatusCode())
	if response.IsBodyStream() {
		copyStream(w, r, response)
		return
	}
	if r.Method != http.MethodHead {
		_, _ = w.Write(response.Body())
	}
}

// copyStream forwards a streamed response as it is produced.
func copyStream(w http.ResponseWriter, r *http.Request, response *fasthttp.Response) {
	stop := context.AfterFunc(r.Context(), func() { _ = response.CloseBodyStream() })
	defer func() {
		if stop() {
			_ = response.CloseBodyStream()
		}
	}()
	control, stream, b := http.NewResponseController(w), response.BodyStream(), make([]byte, 16<<10)
	for {
		n, err := stream.Read(b)
		if n > 0 {
			if _, failed := w.Write(b[:n]); failed != nil || control.Flush() != nil {
				return
			}
		}
		if errors.Is(err, panics.ErrPanic) {
			panic(http.ErrAbortHandler) // resets the stream
		}
		if err != nil {
			return
		}
	}
}

// StreamKey is where a request that came by HTTP/2 has the context of its stream.
type StreamKey struct{}
