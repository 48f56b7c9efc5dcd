package edge

import (
	"bufio"
	"context"
	"crypto/tls"
	"io"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/guard"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

// TestPanicEndsOnlyItsRequest plants panics in a handler, in a body's writer and in the handshake.
func TestPanicEndsOnlyItsRequest(t *testing.T) {
	var log apitest.LockedBuffer
	s := withAllRoutes(slog.New(slog.NewTextHandler(&log, nil)))
	row := s.router.exact[apitest.PathCheckout][0]
	checkout := row.Handle
	row.Handle = func(c *Call) {
		switch string(c.HTTP.Request.Header.Peek("Plant")) {
		case "handler":
			c.HTTP.Response.Header.Set("Location", "/half")
			panic("in-handler")
		case "stream":
			c.StreamBody(func(w *bufio.Writer) {
				_, _ = w.WriteString("half")
				_ = w.Flush()
				panic("in-stream")
			})
		default:
			checkout(c)
		}
	}
	certificate, roots := apitest.SelfSigned(t, "*.localhost")
	ln, err := tls.Listen("tcp", "127.0.0.1:0", &tls.Config{
		NextProtos: []string{"h2", "http/1.1"},
		GetCertificate: func(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
			if hello.ServerName == "plant.localhost" {
				panic("in-handshake")
			}
			return &certificate, nil
		},
	})
	require.NoError(t, err)
	go func() { _ = s.Serve(ln) }()
	defer func() { require.NoError(t, s.Shutdown(context.Background())) }()

	_, err = tls.Dial("tcp", ln.Addr().String(), &tls.Config{ServerName: "plant.localhost", RootCAs: roots})
	require.Error(t, err)
	require.Contains(t, log.String(), "panic=in-handshake")

	p := apitest.NewPool(t, 10, 0)
	host := string(p.Tenant) + ".localhost"
	for _, version := range []int{1, 2} {
		transport := &http.Transport{ForceAttemptHTTP2: version == 2, TLSClientConfig: &tls.Config{ServerName: host, RootCAs: roots}}
		defer transport.CloseIdleConnections()
		post := func(plant string) (*http.Response, string, error) {
			request, err := http.NewRequest("POST", "https://"+ln.Addr().String()+apitest.PathCheckout, strings.NewReader(`{"product_id":"cad","user":"ann"}`))
			require.NoError(t, err)
			request.Host, request.Header = host, http.Header{"Authorization": {"Bearer " + p.Key}, "Content-Type": {wire.TypeJSON}, "Plant": {plant}}
			response, err := transport.RoundTrip(request)
			if err != nil {
				return nil, "", err
			}
			defer response.Body.Close()
			require.Equal(t, version, response.ProtoMajor)
			body, err := io.ReadAll(response.Body)
			return response, string(body), err
		}
		response, body, err := post("handler")
		require.NoError(t, err)
		require.Equal(t, 500, response.StatusCode)
		require.Contains(t, body, `"code":"internal"`)
		require.NotContains(t, body, "in-handler")
		require.Empty(t, response.Header.Get("Location"))
		require.Regexp(t, response.Header.Get(wire.HeaderRequestID)+`.*panic=in-handler stack=.*panics_test\.go`, log.String())

		_, _, err = post("stream")
		require.Error(t, err, "half a body must not look complete")
		require.Equal(t, version, strings.Count(log.String(), "panic=in-stream"))

		response, body, err = post("")
		require.NoError(t, err)
		require.Equal(t, 201, response.StatusCode, body)
	}
	for _, l := range s.loads.Range {
		require.Zero(t, l.(*load).inFlight.Load())
	}
}

func TestPanicInTheGuard(t *testing.T) {
	var log apitest.LockedBuffer
	s := withAllRoutes(slog.New(slog.NewTextHandler(&log, nil)))
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	byHead := func(net.Conn, []byte) (int64, []byte, bool) { panic("in-guard") }
	go func() {
		_ = s.http.Serve(&guard.Listener{Port: guard.NewPort(ln, 1, s.logger), Refuse: s.refuseRaw, ByHead: byHead})
	}()
	defer func() { require.NoError(t, s.Shutdown(context.Background())) }()
	for range 2 { // the port's only place is given back
		conn, err := net.Dial("tcp", ln.Addr().String())
		require.NoError(t, err)
		_, err = io.WriteString(conn, "POST / HTTP/1.1\r\nHost: localhost\r\nContent-Length: 9\r\n\r\n")
		require.NoError(t, err)
		answer, err := io.ReadAll(conn)
		require.NoError(t, err)
		require.Regexp(t, `(?s)^HTTP/1.1 500 .*"code":"internal"`, string(answer))
		require.NoError(t, conn.Close())
	}
	require.Equal(t, 2, strings.Count(log.String(), "panic=in-guard"))
}
