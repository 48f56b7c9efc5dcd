package guard

import (
	"io"
	"log/slog"
	"net"
	"net/netip"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func loopback(t *testing.T) (ln net.Listener, dial func(says string) net.Conn) {
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { _ = ln.Close() })
	return ln, func(says string) net.Conn {
		conn, err := net.Dial("tcp", ln.Addr().String())
		require.NoError(t, err)
		t.Cleanup(func() { _ = conn.Close() })
		_, err = io.WriteString(conn, says)
		require.NoError(t, err)
		return conn
	}
}

// TestAWaitCountsFromTheConnect: whatever the client sends meanwhile.
func TestAWaitCountsFromTheConnect(t *testing.T) {
	ln, dial := loopback(t)
	begin := time.Now()
	client := dial("")
	conn, err := ln.Accept()
	require.NoError(t, err)
	defer conn.Close()
	const tick = 10 * time.Millisecond // of the system's clock, at most
	require.Eventually(t, func() bool {
		_, err := io.WriteString(client, "x")
		waited, gone := queued(conn)
		return err == nil && !gone && waited >= 20*tick && waited <= time.Since(begin)+tick
	}, time.Minute, time.Millisecond)
	require.NoError(t, client.Close())
	require.Eventually(t, func() bool { _, gone := queued(conn); return gone }, time.Minute, time.Millisecond)
}

// TestSlowClientsDelayNobody: they send nothing, half a PROXY header, or a header and half a ClientHello.
func TestSlowClientsDelayNobody(t *testing.T) {
	const header = "PROXY TCP4 192.0.2.7 192.0.2.1 4711 443\r\n"
	ln, dial := loopback(t)
	var pace Pace
	relay := NewRelay(pace.Listener(ln, func(int) {}), []netip.Prefix{netip.MustParsePrefix("127.0.0.1/32")}, 100, slog.New(slog.DiscardHandler), new(Notice))
	defer relay.Close()
	for range 20 {
		dial("")
		dial(header[:9])
		dial(header + "\x16\x03\x01\x06")
	}
	dial("PROXY TCP4 192.0.2.8 192.0.2.1 4711 443\r\n")
	accepted := map[string]int{}
	for range 21 {
		conn, err := relay.Accept()
		require.NoError(t, err)
		defer conn.Close()
		accepted[addressOf(conn.RemoteAddr())]++
	}
	require.Equal(t, map[string]int{"192.0.2.7": 20, "192.0.2.8": 1}, accepted)
}
