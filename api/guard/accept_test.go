package guard

import (
	"log/slog"
	"net"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// lateListener fails once.
type lateListener struct {
	net.Listener
	failed bool
}

func (l *lateListener) Accept() (net.Conn, error) {
	if !l.failed {
		l.failed = true
		return nil, &net.OpError{Op: "accept", Err: syscall.ETIMEDOUT}
	}
	return l.Listener.Accept()
}

// TestPlaceOfNoConnection: a failed Accept must not occupy a place, since its caller has no
// connection to close, and servers retry after some errors.
func TestPlaceOfNoConnection(t *testing.T) {
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	port := NewPort(&lateListener{Listener: ln}, 1, slog.New(slog.DiscardHandler))
	_, err = port.Accept()
	require.ErrorIs(t, err, syscall.ETIMEDOUT)

	stop := time.AfterFunc(10*time.Second, func() { _ = port.Close() })
	defer stop.Stop()
	client, err := net.Dial("tcp", ln.Addr().String())
	require.NoError(t, err)
	defer client.Close()
	conn, err := port.Accept()
	require.NoError(t, err, "the only place is taken by nobody")
	require.NoError(t, conn.Close())
	require.NoError(t, port.Close())
}

// failingListener fails with each of its errors, and accepts from then on.
type failingListener struct {
	errs   []error
	closes int
}

func (l *failingListener) Addr() net.Addr { return &net.TCPAddr{} }
func (l *failingListener) Close() error   { l.closes++; return nil }
func (l *failingListener) Accept() (net.Conn, error) {
	if len(l.errs) == 0 {
		return &script{}, nil
	}
	err := l.errs[0]
	l.errs = l.errs[1:]
	return nil, &net.OpError{Op: "accept", Err: err}
}

// TestPortOutlastsShortages: it tries again after pauses that double from 5 ms to a second, and warns
// once a minute.
func TestPortOutlastsShortages(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log strings.Builder
		ln := &failingListener{errs: slices.Repeat([]error{syscall.EMFILE, syscall.ENFILE, syscall.ENOBUFS, syscall.ENOMEM}, 20)}
		start := time.Now()
		_, err := NewPort(ln, 1, slog.New(slog.NewTextHandler(&log, nil))).Accept()
		require.NoError(t, err)
		require.Equal(t, 255*5*time.Millisecond+72*time.Second, time.Since(start))
		require.Equal(t, 2, strings.Count(log.String(), "level=WARN"))
	})
}

func TestFullPortWaitsForAPlaceOrItsEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ln := &failingListener{}
		var log strings.Builder
		port := NewPort(ln, 1, slog.New(slog.NewTextHandler(&log, nil)))
		results := make(chan error, 3)
		go func() {
			for range cap(results) {
				_, err := port.Accept()
				results <- err
			}
		}()
		synctest.Wait()
		require.Len(t, results, 1)
		port.Left()
		synctest.Wait()
		require.Len(t, results, 2)
		require.NoError(t, port.Close())
		require.NoError(t, port.Close())
		require.Equal(t, []error{nil, nil, net.ErrClosed}, []error{<-results, <-results, <-results})
		require.Equal(t, 1, ln.closes)
		require.Contains(t, log.String(), `new ones wait" connections=1 address=:0`)
	})
}

func TestClosedPortEndsItsPause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		port := NewPort(&failingListener{errs: []error{syscall.EMFILE}}, 1, slog.New(slog.DiscardHandler))
		time.AfterFunc(time.Millisecond, func() { _ = port.Close() })
		_, err := (&Listener{Port: port}).Accept()
		require.ErrorIs(t, err, net.ErrClosed)
	})
}

func TestAcceptedConnection(t *testing.T) {
	_, visit := receive(t, 1, 1)
	_, g := visit()
	require.Equal(t, []any{"127.0.0.1", 620 * time.Second}, []any{g.Address(), g.idle})
	require.Nil(t, Of(g.Conn))
	for want, address := range map[string]net.Addr{
		"192.0.2.1": &net.TCPAddr{IP: net.ParseIP("::ffff:192.0.2.1")}, "2001:db8::1": &net.UDPAddr{IP: net.ParseIP("2001:db8::1")}, "socket": &net.UnixAddr{Name: "socket"},
	} {
		require.Equal(t, want, addressOf(address))
	}
}
