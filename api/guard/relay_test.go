package guard

import (
	"bytes"
	"io"
	"log/slog"
	"net"
	"net/netip"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

const (
	balancer = "10.0.0.9"
	headerV1 = "PROXY TCP4 192.0.2.7 10.0.0.1 4711 443\r\n"
	startV2  = "\r\n\r\n\x00\r\nQUIT\n"
	fourV2   = "\xc0\x00\x02\x07\x0a\x00\x00\x01\x12\x67\x01\xbb" // the addresses and ports of headerV1
)

// relayRig is a relay on pipes, for a virtual clock.
type relayRig struct {
	relay  net.Listener
	dialed chan net.Conn
	closed chan struct{}
	close  func()
	log    bytes.Buffer // read after synctest.Wait
}

type peerConn struct {
	net.Conn
	peer net.Addr
}

func (c peerConn) RemoteAddr() net.Addr { return c.peer }

func newRelayRig(t *testing.T, places int) *relayRig {
	r := &relayRig{dialed: make(chan net.Conn, 100), closed: make(chan struct{})}
	r.close = sync.OnceFunc(func() { close(r.closed) })
	r.relay = NewRelay(r, []netip.Prefix{netip.MustParsePrefix(balancer + "/32")}, places, slog.New(slog.NewTextHandler(&r.log, nil)), new(Notice))
	t.Cleanup(func() { require.NoError(t, r.relay.Close()) })
	return r
}

func (r *relayRig) Addr() net.Addr { return &net.TCPAddr{} }
func (r *relayRig) Close() error   { r.close(); return nil }

func (r *relayRig) Accept() (net.Conn, error) {
	select {
	case conn := <-r.dialed:
		return conn, nil
	case <-r.closed:
		return nil, net.ErrClosed
	}
}

// dial connects from an address, and sends the parts one by one.
func (r *relayRig) dial(t *testing.T, from string, parts ...string) net.Conn {
	near, far := net.Pipe()
	t.Cleanup(func() { _ = near.Close() })
	r.dialed <- peerConn{far, &net.TCPAddr{IP: net.ParseIP(from), Port: 1}}
	go func() {
		for _, part := range parts {
			_, _ = io.WriteString(near, part) // a refusal ends it
		}
	}()
	synctest.Wait()
	return near
}

// requireNext accepts a connection, which must be from an address and begin with a text.
func (r *relayRig) requireNext(t *testing.T, address, text string) net.Conn {
	t.Helper()
	conn, err := r.relay.Accept()
	require.NoError(t, err)
	require.Equal(t, address, addressOf(conn.RemoteAddr()))
	got := make([]byte, len(text))
	_, err = io.ReadFull(conn, got)
	require.NoError(t, err)
	require.Equal(t, text, string(got))
	return conn
}

// closedAfter returns how long it takes from now until a connection is closed.
func closedAfter(t *testing.T, conn net.Conn) time.Duration {
	t.Helper()
	began := time.Now()
	_, err := conn.Read(make([]byte, 1))
	require.ErrorIs(t, err, io.EOF)
	return time.Since(began)
}

func TestRelayNamesTheClient(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, long := newRelayRig(t, 1), strings.Repeat("hello", 200)
		for header, want := range map[string]string{
			headerV1: "192.0.2.7",
			"PROXY TCP6 2001:db8::7 2001:db8::1 4711 443\r\n":          "2001:db8::7",
			"PROXY TCP6 ::ffff:192.0.2.7 ::ffff:10.0.0.1 4711 443\r\n": "192.0.2.7",
			"PROXY UNKNOWN\r\n":                   balancer,
			startV2 + "\x21\x11\x00\x0c" + fourV2: "192.0.2.7",
			startV2 + "\x21\x11\x02\x0f" + fourV2 + "\x04\x02\x00" + string(make([]byte, 512)): "192.0.2.7", // with padding
			startV2 + "\x20\x00\x00\x00":          balancer,
			startV2 + "\x20\x11\x00\x0c" + fourV2: balancer, // LOCAL's addresses mean nothing
		} {
			for _, parts := range [][]string{{header + long}, {header, long}} {
				r.dial(t, balancer, parts...)
				conn := r.requireNext(t, want, long)
				require.IsType(t, relayedAddr{}, conn.RemoteAddr())
			}
		}
		r.dial(t, balancer, headerV1+headerV1)
		r.requireNext(t, "192.0.2.7", headerV1)
		r.dial(t, "10.0.0.8", headerV1)
		require.IsType(t, peerConn{}, r.requireNext(t, "10.0.0.8", headerV1), "others' connections are left alone")

		near := r.dial(t, balancer, headerV1)
		time.AfterFunc(2*core.HeaderTimeout, func() { _, _ = io.WriteString(near, "late") })
		r.requireNext(t, "192.0.2.7", "late")

		require.NoError(t, r.dial(t, balancer).Close()) // a health check by TCP
		synctest.Wait()
		require.Empty(t, r.log.String())
	})
}

func TestRelayClosesWithoutAValidHeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRelayRig(t, 1)
		for _, sent := range []string{
			"GET /healthz HTTP/1.1\r\n\r\n",
			"\x16\x03\x01\x02\x00",
			"PROXY TCP4 192.0.2.777 10.0.0.1 4711 443\r\n",
			"PROXY TCP4 " + strings.Repeat("1", 200),
			startV2 + "\x31\x11\x00\x0c" + fourV2, // version 3
			startV2 + "\x21\x12\x00\x0c" + fourV2, // UDP
			startV2 + "\x21\x11\x00\x00",
			startV2 + "\x21\x11\xff\xff",
		} {
			require.Zero(t, closedAfter(t, r.dial(t, balancer, sent)), "%q", sent)
		}
		require.Equal(t, core.HeaderTimeout, closedAfter(t, r.dial(t, balancer, startV2)))
		synctest.Wait()
		require.Equal(t, 1, strings.Count(r.log.String(), "--proxy-protocol-from"))
		require.Contains(t, r.log.String(), "peer="+balancer)

		time.Sleep(warnEvery)
		require.Equal(t, core.HeaderTimeout, closedAfter(t, r.dial(t, balancer)))
		synctest.Wait()
		require.Equal(t, 2, strings.Count(r.log.String(), "--proxy-protocol-from"))
	})
}

func TestSlowHeadersDelayNobody(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, began := newRelayRig(t, 3), time.Now()
		oldest, second := r.dial(t, balancer), r.dial(t, balancer, startV2)
		r.dial(t, balancer, headerV1)
		r.requireNext(t, "192.0.2.7", "")
		third := r.dial(t, balancer)
		r.dial(t, "10.0.0.8")
		r.requireNext(t, "10.0.0.8", "")
		require.Zero(t, time.Since(began))

		r.dial(t, balancer, headerV1) // one more than there are places
		r.requireNext(t, "192.0.2.7", "")
		require.Zero(t, closedAfter(t, oldest))
		require.Equal(t, headerPatience, time.Since(began))

		_, err := io.WriteString(second, "\x21\x11\x00\x0c"+fourV2)
		require.NoError(t, err)
		r.requireNext(t, "192.0.2.7", "")

		ready := r.dial(t, balancer, headerV1)
		require.NoError(t, r.relay.Close())
		require.Zero(t, closedAfter(t, third))
		require.Zero(t, closedAfter(t, ready))
		_, err = r.relay.Accept()
		require.ErrorIs(t, err, net.ErrClosed)
	})
}
