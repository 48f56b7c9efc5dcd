package licenseclient

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/http/httptrace"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// failureMemory is how long an address that has failed goes last.
const failureMemory = 10 * time.Minute

// Reconnecting returns a copy of a transport that treats failures as a Client does, for a program that sends requests
// of its own. It closes a connection on which a request got no answer, and tries the other addresses of a name first.
func Reconnecting(t *http.Transport) http.RoundTripper {
	t = newTransport(t, "")
	return &reconnector{send: t.RoundTrip, closeIdle: t.CloseIdleConnections}
}

// reconnector keeps requests away from connections and addresses that have failed. At a timeout net/http cancels only
// the stream of HTTP/2, and it always dials a name's addresses in the same order.
type reconnector struct {
	send      func(*http.Request) (*http.Response, error)
	closeIdle func()

	answers atomic.Uint64
	// turns has a lock, as a channel, for each host whose shared connection was closed. Its requests would all dial at once.
	turns sync.Map

	mu     sync.Mutex
	failed map[string]time.Time // by IP address and port
}

// exchange is one request, and the body of its reply.
type exchange struct {
	io.ReadCloser
	of      *reconnector
	request *http.Request
	answers uint64 // when it began

	mu      sync.Mutex
	conn    net.Conn // nil until it has one
	address string   // that it dials
}

type exchangeKey struct{}

func (r *reconnector) RoundTrip(req *http.Request) (*http.Response, error) {
	return r.do(req, &httptrace.ClientTrace{})
}

// do is RoundTrip with a trace, whose GotConn it sets.
func (r *reconnector) do(req *http.Request, trace *httptrace.ClientTrace) (*http.Response, error) {
	connected := func() {}
	if found, redialing := r.turns.Load(req.URL.Host); redialing {
		turn, _ := found.(chan struct{}) // the map holds nothing else
		select {
		case turn <- struct{}{}:
		case <-req.Context().Done():
			return nil, req.Context().Err()
		}
		pass := sync.OnceFunc(func() { <-turn })
		defer pass()
		connected = func() {
			r.turns.CompareAndDelete(req.URL.Host, found)
			pass()
		}
	}
	e := &exchange{of: r, request: req, answers: r.answers.Load()}
	trace.GotConn = func(got httptrace.GotConnInfo) {
		e.mu.Lock()
		defer e.mu.Unlock()
		e.conn = got.Conn
		connected()
	}
	res, err := r.send(req.WithContext(httptrace.WithClientTrace(context.WithValue(req.Context(), exchangeKey{}, e), trace)))
	if err != nil {
		e.fail()
		return nil, err
	}
	e.answers = r.answers.Add(1)
	e.ReadCloser, res.Body = res.Body, e
	return res, nil
}

func (e *exchange) Read(p []byte) (int, error) {
	n, err := e.ReadCloser.Read(p)
	if err != nil && !errors.Is(err, io.EOF) {
		e.fail()
	}
	return n, err
}

// fail gives up the connection and the address of a request that got no answer, unless its caller has canceled it.
func (e *exchange) fail() {
	e.mu.Lock()
	conn, address := e.conn, e.address
	e.mu.Unlock()
	r, ended := e.of, e.request.Context().Err()
	if errors.Is(ended, context.Canceled) {
		return
	}
	if conn == nil {
		r.noteFailure(address)
		return
	}
	r.noteFailure(conn.RemoteAddr().String())
	if secure, ok := conn.(*tls.Conn); ok {
		if secure.ConnectionState().NegotiatedProtocol == "h2" {
			r.turns.LoadOrStore(e.request.URL.Host, make(chan struct{}, 1))
		}
		conn = secure.NetConn() // its own Close waits to say goodbye
	}
	_ = conn.Close() // it may be closed already
	if ended != nil && r.answers.Load() == e.answers {
		r.closeIdle() // a NAT has dropped them too
	}
}

func (r *reconnector) noteFailure(address string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.failed == nil {
		r.failed = map[string]time.Time{}
	}
	if address != "" {
		r.failed[address] = time.Now()
	}
}

// targets returns what to dial for a host and port: its addresses, of which those that failed last come last. Until one has
// failed that is the name itself, which the program's own dialer may resolve in another way.
func (r *reconnector) targets(ctx context.Context, address string) []string {
	r.mu.Lock()
	maps.DeleteFunc(r.failed, func(_ string, at time.Time) bool { return time.Since(at) > failureMemory })
	failed := maps.Clone(r.failed)
	r.mu.Unlock()
	host, port, err := net.SplitHostPort(address)
	if _, notIP := netip.ParseAddr(host); err != nil || notIP == nil || len(failed) == 0 {
		return []string{address}
	}
	all, _ := net.DefaultResolver.LookupHost(ctx, host) // the dialer reports a failure
	for i, ip := range all {
		all[i] = net.JoinHostPort(ip, port)
	}
	slices.SortStableFunc(all, func(a, b string) int { return failed[a].Compare(failed[b]) })
	if len(all) == 0 || failed[all[len(all)-1]].IsZero() {
		return []string{address}
	}
	return all
}

// dialInTurn wraps dial so that a reconnector's requests try each address of a name, for dialTimeout at most.
func dialInTurn(dial dialFunc) dialFunc {
	return func(ctx context.Context, network, address string) (conn net.Conn, err error) {
		e, ok := ctx.Value(exchangeKey{}).(*exchange)
		if !ok {
			return dial(ctx, network, address)
		}
		for _, target := range e.of.targets(ctx, address) {
			if conn, err = e.dial(ctx, dial, network, target); err == nil || ctx.Err() != nil {
				break
			}
		}
		return conn, err
	}
}

// dial notes the addresses that a dialer tries. Its time counts from the first, since a lookup may take longer.
func (e *exchange) dial(ctx context.Context, dial dialFunc, network, target string) (net.Conn, error) {
	limited, cancel := context.WithCancel(ctx)
	defer cancel()
	dials := func(address string) {
		e.mu.Lock()
		defer e.mu.Unlock()
		e.address = address
	}
	limit := sync.OnceFunc(func() { time.AfterFunc(dialTimeout, cancel) })
	conn, err := dial(httptrace.WithClientTrace(limited, &httptrace.ClientTrace{
		ConnectStart: func(_, address string) {
			dials(address)
			limit()
		},
		ConnectDone: func(_, address string, err error) {
			if err == nil {
				dials(address)
			} else if limited.Err() != nil || !errors.Is(err, context.Canceled) { // or another address was faster
				e.of.noteFailure(address)
			}
		},
	}), network, target)
	if err != nil && limited.Err() != nil && ctx.Err() == nil {
		err = fmt.Errorf("dial %s %s: no answer within %s", network, target, dialTimeout)
	}
	return conn, err
}
