package api

import (
	"bufio"
	"crypto/tls"
	"io"
	"net"
	"net/http"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

// TestConnectedAhead: a connection that was idle for longer than the header timeout still
// answers its first request.
func TestConnectedAhead(t *testing.T) {
	t.Parallel()
	secure, _, _ := serveH2(t)
	for name, at := range map[string]struct{ scheme, address string }{
		"HTTP/1.1": {"http", apitest.Live.Edge}, "HTTP/1.1 over TLS": {"https", secure}, "HTTP/2.0": {"https", secure},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			protocols := new(http.Protocols)
			protocols.SetHTTP1(name != "HTTP/2.0")
			protocols.SetHTTP2(name == "HTTP/2.0")
			transport := &http.Transport{Protocols: protocols, TLSClientConfig: &tls.Config{InsecureSkipVerify: true, ServerName: "localhost"}}
			ahead, err := transport.NewClientConn(t.Context(), at.scheme, at.address)
			require.NoError(t, err)
			defer ahead.Close()
			require.Never(t, func() bool { return ahead.Err() != nil }, core.HeaderTimeout+500*time.Millisecond, 100*time.Millisecond,
				"written to unasked, or closed")
			request, err := http.NewRequest(http.MethodGet, at.scheme+"://localhost/openapi.yaml", nil)
			require.NoError(t, err)
			response, err := ahead.RoundTrip(request)
			require.NoError(t, err)
			require.Equal(t, 200, response.StatusCode)
			require.Equal(t, name[:8], response.Proto)
			require.NoError(t, response.Body.Close())
		})
	}
}

// TestPlainOnTLS: clients that speak plain HTTP to the HTTPS port are told so.
func TestPlainOnTLS(t *testing.T) {
	t.Parallel()
	secure, _, _ := serveH2(t)
	for _, request := range []string{apitest.GoodGet, post("Content-Length: 60000\r\n", strings.Repeat(" ", 60_000))} {
		responses := exchange(t, secure, request)
		require.Len(t, responses, 1)
		require.Equal(t, 400, responses[0].StatusCode)
		body, err := io.ReadAll(responses[0].Body)
		require.NoError(t, err)
		require.Contains(t, string(body), "this port speaks HTTPS")
	}
	require.Empty(t, exchange(t, secure, "\x80\x80\x80\x80\x80\x80"), "no HTTP, and no answer in it")
}

// TestSlowHead: once a header has begun, it must be complete within HeaderTimeout, also for
// later requests of a connection. The refusal is marked as retryable.
func TestSlowHead(t *testing.T) {
	t.Parallel()
	for _, before := range []string{"", apitest.GoodGet} {
		t.Run("", func(t *testing.T) {
			t.Parallel()
			conn, err := net.Dial("tcp", apitest.Live.Edge)
			require.NoError(t, err)
			defer conn.Close()
			require.NoError(t, conn.SetDeadline(time.Now().Add(2*core.HeaderTimeout)))
			r := bufio.NewReader(conn)
			if before != "" {
				_, err = io.WriteString(conn, before)
				require.NoError(t, err)
				response, err := http.ReadResponse(r, nil)
				require.NoError(t, err)
				_, err = io.Copy(io.Discard, response.Body)
				require.NoError(t, err)
			}
			_, err = io.WriteString(conn, apitest.GoodGet[:20])
			require.NoError(t, err)
			response, err := http.ReadResponse(r, nil)
			require.NoError(t, err)
			require.Equal(t, 408, response.StatusCode)
			body, err := io.ReadAll(response.Body)
			require.NoError(t, err)
			require.Contains(t, string(body), `"retryable":true`)
		})
	}
}

// TestAdminConnectionsLeave checks that closed connections make room on the admin address, whose
// places are a share of the files that may be open.
func TestAdminConnectionsLeave(t *testing.T) {
	s, _ := apitest.NewEdge(t, nil)
	var files syscall.Rlimit
	require.NoError(t, syscall.Getrlimit(syscall.RLIMIT_NOFILE, &files))
	few := files
	few.Cur = min(few.Cur, 2048)
	require.NoError(t, syscall.Setrlimit(syscall.RLIMIT_NOFILE, &few))
	t.Cleanup(func() { require.NoError(t, syscall.Setrlimit(syscall.RLIMIT_NOFILE, &files)) })
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	go func() { _ = s.ServeAdmin(ln) }() // apitest.NewEdge shuts it down
	once := &http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: 10 * time.Second}
	require.EqualValues(t, few.Cur/2, edge.Connections())
	require.Less(t, edge.Connections(), fasthttp.DefaultConcurrency, "or it refuses before the guard does")
	for i := range edge.Connections()/8 + 1 { // the admin address has an eighth
		response, err := once.Get("http://" + ln.Addr().String() + "/problems/overloaded")
		require.NoError(t, err, "connection %d", i)
		require.NoError(t, response.Body.Close())
	}
}

// fullListener fails for the first connections, as if the system were out of resources.
type fullListener struct {
	net.Listener
	errs []error
}

func (l *fullListener) Accept() (net.Conn, error) {
	if len(l.errs) > 0 {
		err := l.errs[0]
		l.errs = l.errs[1:]
		return nil, &net.OpError{Op: "accept", Err: err}
	}
	return l.Listener.Accept()
}

// TestTooManyOpenFiles: if the system is out of resources, the port retries until it can
// accept connections.
func TestTooManyOpenFiles(t *testing.T) {
	s, _ := apitest.NewEdge(t, nil)
	for name, serve := range map[string]func(net.Listener) error{"public": s.Serve, "admin": s.ServeAdmin} {
		ln, err := net.Listen("tcp", "127.0.0.1:0")
		require.NoError(t, err)
		go func() {
			_ = serve(&fullListener{ln, []error{syscall.EMFILE, syscall.ENFILE, syscall.ENOBUFS, syscall.ENOMEM, syscall.EMFILE}})
		}()
		response, err := apitest.Client.Get("http://" + ln.Addr().String() + "/problems/overloaded")
		require.NoError(t, err, name)
		require.NoError(t, response.Body.Close())
	}
}

// TestIdleConnectionsEnd: after the time that is set, which is longer than that of load balancers
// unless somebody sets it.
func TestIdleConnectionsEnd(t *testing.T) {
	require.Greater(t, core.IdleTimeout, 600*time.Second)
	_, address := apitest.NewEdge(t, func(cfg *apitest.Config) { cfg.IdleTimeout = 50 * time.Millisecond })
	conn, err := net.Dial("tcp", address)
	require.NoError(t, err)
	defer conn.Close()
	require.NoError(t, conn.SetDeadline(time.Now().Add(10*time.Second)))
	_, err = io.WriteString(conn, apitest.GoodGet)
	require.NoError(t, err)
	_, err = io.Copy(io.Discard, conn) // until the server closes it
	require.NoError(t, err)
}
