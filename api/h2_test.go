package api

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/valyala/fasthttp"
	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"
	"golang.org/x/sync/errgroup"

	"github.com/cloudlicenses/cloudlicenses/api/guard"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// serveH2 starts a TLS port that supports HTTP/2. It runs until stop is called or the test
// ends, neither of which waits for open or idle connections.
func serveH2(t *testing.T, changes ...func(*Config)) (addr string, roots *x509.CertPool, stop func()) {
	t.Helper()
	certificate, roots := selfSigned(t, "*.localhost")
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	cfg := Config{Shard: live.shard, Node: live.node, NodeID: "n1", Domain: "localhost"}
	for _, change := range changes {
		change(&cfg)
	}
	s := New(cfg)
	served := make(chan error, 1)
	go func() {
		served <- s.Serve(tls.NewListener(ln, &tls.Config{
			Certificates: []tls.Certificate{certificate}, MinVersion: tls.VersionTLS13, NextProtos: []string{"h2", "http/1.1"},
		}))
	}()
	stop = sync.OnceFunc(func() {
		ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
		defer cancel()
		require.NoError(t, s.Shutdown(ctx))
		require.NoError(t, <-served)
	})
	t.Cleanup(stop)
	return ln.Addr().String(), roots, stop
}

// TestStreamsSideBySide: concurrent requests on one connection are each authenticated with
// their own key.
func TestStreamsSideBySide(t *testing.T) {
	addr, roots, _ := serveH2(t)
	p := newPool(t, 10, 0)
	host := string(p.tenant) + ".localhost"
	transport := &http.Transport{ForceAttemptHTTP2: true, TLSClientConfig: &tls.Config{ServerName: host, RootCAs: roots}}
	defer transport.CloseIdleConnections()
	var group errgroup.Group
	for i := range 8 {
		key, _ := p.newKey(core.ScopeCheckout|core.ScopeReturn, time.Time{})
		user := fmt.Sprintf(`"user-%d"`, i)
		send(t, live.edge, host, "POST", pathCheckout, `{"product_id":"cad","user":`+user+`}`, header{"Authorization", "Bearer " + key}).wants(t, 201, "")
		group.Go(func() error {
			for range 500 {
				request, err := http.NewRequest("GET", "https://"+addr+"/api/v1/leases", nil)
				if err != nil {
					return err
				}
				request.Host = host
				request.Header.Set("Authorization", "Bearer "+key)
				response, err := transport.RoundTrip(request)
				if err != nil {
					return err
				}
				leases, err := io.ReadAll(response.Body)
				_ = response.Body.Close()
				if err != nil || response.StatusCode != 200 || !bytes.Contains(leases, []byte(user)) || bytes.Count(leases, []byte(`"lease_id"`)) != 1 {
					return fmt.Errorf("asked for the lease of %s: %d %s %w", user, response.StatusCode, leases, err)
				}
			}
			return nil
		})
	}
	require.NoError(t, group.Wait())
}

// TestH2HasOneHost: a Host field that differs from :authority can't select another tenant.
func TestH2HasOneHost(t *testing.T) {
	addr, _, _ := serveH2(t)
	one, other := newPool(t, 5, 0), newPool(t, 5, 0)
	for _, c := range []struct {
		host   string
		key    string
		status string
	}{
		{string(other.tenant) + ".localhost", other.key, "400"},
		{string(other.tenant) + ".localhost", one.key, "400"},
		{string(one.tenant) + ".localhost", one.key, "200"},
	} {
		require.Equal(t, c.status, askH2(t, addr, [][2]string{
			{":method", "GET"}, {":scheme", "https"}, {":authority", string(one.tenant) + ".localhost"}, {":path", "/api/v1/leases"},
			{"host", c.host}, {"authorization", "Bearer " + c.key},
		}))
	}
}

// askH2 sends a head of its own over a connection that names no server, and returns
// the status.
func askH2(t *testing.T, addr string, head [][2]string) string {
	t.Helper()
	conn, err := tls.Dial("tcp", addr, &tls.Config{InsecureSkipVerify: true, NextProtos: []string{"h2"}})
	require.NoError(t, err)
	defer conn.Close()
	require.NoError(t, conn.SetDeadline(time.Now().Add(10*time.Second)))
	_, err = io.WriteString(conn, http2.ClientPreface)
	require.NoError(t, err)
	framer := http2.NewFramer(conn, conn)
	framer.ReadMetaHeaders = hpack.NewDecoder(4096, nil)
	require.NoError(t, framer.WriteSettings())
	var block bytes.Buffer
	encoder := hpack.NewEncoder(&block)
	for _, h := range head {
		require.NoError(t, encoder.WriteField(hpack.HeaderField{Name: h[0], Value: h[1]}))
	}
	require.NoError(t, framer.WriteHeaders(http2.HeadersFrameParam{StreamID: 1, BlockFragment: block.Bytes(), EndStream: true, EndHeaders: true}))
	for {
		frame, err := framer.ReadFrame()
		require.NoError(t, err)
		if answer, ok := frame.(*http2.MetaHeadersFrame); ok {
			return answer.PseudoValue("status")
		}
	}
}

// TestH2ReadsWhatIsTooLarge: a client that reads the answer only after it has sent everything gets
// it, since flow control lets it send.
func TestH2ReadsWhatIsTooLarge(t *testing.T) {
	addr, roots, _ := serveH2(t)
	p := newPool(t, 5, 0)
	host := string(p.tenant) + ".localhost"
	transport := &http.Transport{ForceAttemptHTTP2: true, TLSClientConfig: &tls.Config{ServerName: host, RootCAs: roots}}
	defer transport.CloseIdleConnections()
	body := &countingReader{Reader: bytes.NewReader(make([]byte, 3_000_000))}
	request, err := http.NewRequest("POST", "https://"+addr+pathCheckout, body)
	require.NoError(t, err)
	request.Host = host
	request.Header.Set("Authorization", "Bearer "+p.key)
	response, err := transport.RoundTrip(request)
	require.NoError(t, err)
	defer response.Body.Close()
	require.Equal(t, 413, response.StatusCode)
	require.EqualValues(t, 3_000_000, body.read.Load())
}

type countingReader struct {
	io.Reader
	read atomic.Int64
}

func (r *countingReader) Read(b []byte) (int, error) {
	n, err := r.Reader.Read(b)
	r.read.Add(int64(n))
	return n, err
}

func TestH2HasOneIntentAndOneKey(t *testing.T) {
	addr, _, _ := serveH2(t)
	p := newPool(t, 1, 0)
	head := [][2]string{
		{":method", "GET"}, {":scheme", "https"}, {":authority", p.host()}, {":path", "/api/v1/leases"}, {"authorization", "Bearer " + p.key}, {"idempotency-key", "a"},
	}
	require.Equal(t, "200", askH2(t, addr, head))
	for _, again := range head[4:] {
		require.Equal(t, "400", askH2(t, addr, append(slices.Clone(head), again)), again[0])
	}
}

// acceptedH2 returns a connection for requests that a test hands to handleH2 itself.
func acceptedH2(t *testing.T, s *Server) *h2Conn {
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	return &h2Conn{guard: acceptFrom(t, s, tls.NewListener(ln, &tls.Config{MinVersion: tls.VersionTLS13})).(*guard.TLSConn)}
}

// TestH2RequestIsPassedOnWhole, and counts as being answered meanwhile.
func TestH2RequestIsPassedOnWhole(t *testing.T) {
	s := tenantsCall().server
	conn := acceptedH2(t, s)
	g := conn.guard
	s.everywhere[0].handle = func(c *call) {
		require.Equal(t, "[a b] text 1", fmt.Sprintf("%s %s %d", c.ctx.Request.Header.PeekAll("X-Twice"), c.ctx.Request.Body(), g.Answering.Load()))
		c.ctx.Response.Header.Add("X-Twice", "c")
		c.ctx.Response.Header.Add("X-Twice", "d")
		c.ctx.SetConnectionClose()
		c.out = []byte("answer")
		c.reply(http.StatusAccepted)
	}
	r := httptest.NewRequestWithContext(context.WithValue(t.Context(), h2Key{}, conn), "GET", s.everywhere[0].path, strings.NewReader("text"))
	r.Host, r.Header["X-Twice"] = "192.0.2.1", []string{"a", "b"}
	answer := &timedRecorder{ResponseRecorder: httptest.NewRecorder()}
	synctest.Test(t, func(*testing.T) { s.handleH2(answer, r) })
	require.Equal(t, "202 [c d] [close] answer [30s]", fmt.Sprint(answer.Code, " ", answer.Header()["X-Twice"], " ", answer.Header()["Connection"], " ", answer.Body, " ", answer.deadlines))
	require.Zero(t, g.Answering.Load())
}

// timedRecorder also notes how long each read deadline is away.
type timedRecorder struct {
	*httptest.ResponseRecorder
	deadlines []time.Duration
}

func (r *timedRecorder) SetReadDeadline(at time.Time) error {
	r.deadlines = append(r.deadlines, time.Until(at))
	return nil
}

// TestH2DropsARefusedBody if the client has begun to send it.
func TestH2DropsARefusedBody(t *testing.T) {
	s := tenantsCall().server
	conn := acceptedH2(t, s)
	for sent, want := range map[string]string{"": "[30s 100ms]", "text": "[30s 100ms 1s]"} {
		text, answer := strings.NewReader(sent), &timedRecorder{ResponseRecorder: httptest.NewRecorder()}
		r := httptest.NewRequestWithContext(context.WithValue(t.Context(), h2Key{}, conn), "POST", "/none", text)
		r.Host, r.ContentLength = "example.com", -1
		synctest.Test(t, func(*testing.T) { s.handleH2(answer, r) })
		require.Equal(t, []any{404, true, 0, want}, []any{answer.Code, answer.Flushed, text.Len(), fmt.Sprint(answer.deadlines)})
	}
}

// TestH2StreamEndsWithItsClient, and is closed if it ends first.
func TestH2StreamEndsWithItsClient(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		events, writer := io.Pipe()
		var response fasthttp.Response
		response.SetBodyStream(events, -1)
		ctx, leave := context.WithCancel(t.Context())
		answer := httptest.NewRecorder()
		go copyH2(answer, httptest.NewRequestWithContext(ctx, "GET", "/", nil), &response)
		_, err := io.WriteString(writer, "a")
		require.NoError(t, err)
		synctest.Wait()
		require.Equal(t, "a true", fmt.Sprint(answer.Body, " ", answer.Flushed))
		leave()
		synctest.Wait()
		_, err = io.WriteString(writer, "b")
		require.ErrorIs(t, err, io.ErrClosedPipe)
	})
	var response fasthttp.Response
	response.SetBodyStream(strings.NewReader("all"), -1)
	copyH2(httptest.NewRecorder(), httptest.NewRequest("GET", "/", nil), &response)
	require.False(t, response.IsBodyStream())
}
