package edge

import (
	"bufio"
	"context"
	"io"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/guard"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// TestConnectionsHavePlaces: beyond a port's limit, new connections wait until another is
// closed. Open ones are not affected, and every place is released.
func TestConnectionsHavePlaces(t *testing.T) {
	s, _ := apitest.NewEdge(t, nil)
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	log := &apitest.LockedBuffer{}
	port := guard.NewPort(ln, 2, slog.New(slog.NewJSONHandler(log, nil)))
	done := make(chan error, 1)
	go func() { done <- edgeOf(s).http.Serve(&guard.Listener{Port: port, Refuse: edgeOf(s).refuseRaw}) }()
	t.Cleanup(func() { require.NoError(t, port.Close()); require.NoError(t, <-done) })
	dial := func() (net.Conn, *bufio.Reader) {
		conn, err := net.Dial("tcp", ln.Addr().String())
		require.NoError(t, err)
		require.NoError(t, conn.SetDeadline(time.Now().Add(10*time.Second)))
		return conn, bufio.NewReader(conn)
	}
	ask := func(conn net.Conn, r *bufio.Reader) {
		_, err := io.WriteString(conn, apitest.GoodGet)
		require.NoError(t, err)
		response, err := http.ReadResponse(r, nil)
		require.NoError(t, err)
		_, err = io.Copy(io.Discard, response.Body)
		require.NoError(t, err)
		require.Equal(t, 200, response.StatusCode)
	}
	for range 3 {
		one, oneReader := dial()
		two, twoReader := dial()
		ask(one, oneReader)
		ask(two, twoReader)
		three, threeReader := dial()
		_, err := io.WriteString(three, apitest.GoodGet)
		require.NoError(t, err)
		ask(one, oneReader)
		ask(two, twoReader)
		require.Zero(t, threeReader.Buffered())
		require.NoError(t, one.Close())
		response, err := http.ReadResponse(threeReader, nil)
		require.NoError(t, err)
		require.Equal(t, 200, response.StatusCode)
		require.NoError(t, two.Close())
		require.NoError(t, three.Close())
	}
	require.Equal(t, 1, strings.Count(log.String(), "new ones wait"), "at most once a minute")
}

// TestShutdownGivesUp: what requests wait for in the cluster is canceled when its time is over, and not before.
func TestShutdownGivesUp(t *testing.T) {
	s := New(Config{Domain: "localhost", Shard: shard.New(shard.Config{})})
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	entered, served := make(chan struct{}), make(chan error, 1)
	s.Route([]Route{{Method: "GET", Path: "/wait", On: Everywhere, Handle: func(*Call) { close(entered); <-t.Context().Done() }}})
	go func() { served <- s.Serve(ln) }()
	_, err = io.WriteString(apitest.Visit(t, "127.0.0.1", ln.Addr().String()), "GET /wait HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n")
	require.NoError(t, err)
	<-entered
	ctx, cancel := context.WithCancel(t.Context())
	down := make(chan error, 1)
	go func() { down <- s.Shutdown(ctx) }()
	require.NoError(t, <-served)
	require.NoError(t, s.ctx.Err())
	cancel()
	require.ErrorIs(t, <-down, context.Canceled)
	require.Error(t, s.ctx.Err())
}

// TestShutdownAnswersWhatIsInFlight: a request whose body is still arriving
// when Shutdown begins is answered, with Connection: close, and idle
// connections end.
func TestShutdownAnswersWhatIsInFlight(t *testing.T) {
	s := apitest.New(apitest.Config{Domain: "localhost", Scheme: "http", Shard: shard.New(shard.Config{Domain: "localhost"})})
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	served := make(chan error, 1)
	go func() { served <- s.Serve(ln) }()

	idle, err := net.Dial("tcp", ln.Addr().String())
	require.NoError(t, err)
	defer idle.Close()
	_, err = io.WriteString(idle, apitest.GoodGet)
	require.NoError(t, err)
	response, err := http.ReadResponse(bufio.NewReader(idle), nil)
	require.NoError(t, err)
	require.Equal(t, 200, response.StatusCode)
	_, err = io.Copy(io.Discard, response.Body)
	require.NoError(t, err)

	busy, err := net.Dial("tcp", ln.Addr().String())
	require.NoError(t, err)
	defer busy.Close()
	_, err = io.WriteString(busy, "POST /api/v1/login HTTP/1.1\r\nHost: acme.localhost\r\nContent-Length: 4\r\n\r\n12")
	require.NoError(t, err)
	require.Eventually(t, func() bool { return edgeOf(s).http.GetOpenConnectionsCount() == 2 }, time.Minute, time.Millisecond)

	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	down := make(chan error, 1)
	go func() { down <- s.Shutdown(ctx) }()
	require.NoError(t, <-served)
	_, err = io.WriteString(busy, "34")
	require.NoError(t, err)
	response, err = http.ReadResponse(bufio.NewReader(busy), nil)
	require.NoError(t, err)
	require.Equal(t, 422, response.StatusCode)
	require.True(t, response.Close)
	require.NoError(t, <-down)
	_, err = net.Dial("tcp", ln.Addr().String())
	require.Error(t, err)
}
