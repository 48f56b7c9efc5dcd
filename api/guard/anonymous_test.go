package guard

import (
	"io"
	"log/slog"
	"net"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// receive opens a port with bounds for anonymous connections, and returns a function that visits it.
func receive(t *testing.T, perClient, all int) (bounds *Anonymous, visit func() (client net.Conn, server *Conn)) {
	t.Helper()
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	bounds = &Anonymous{PerClient: perClient, All: all, ClientOf: netip.MustParseAddr, Refused: func(string) {}}
	l := &Listener{Port: NewPort(ln, 100, slog.New(slog.DiscardHandler)), Anonymous: bounds}
	t.Cleanup(func() { _ = l.Close() })
	return bounds, func() (client net.Conn, server *Conn) {
		client, err := net.Dial("tcp", ln.Addr().String())
		require.NoError(t, err)
		t.Cleanup(func() { _ = client.Close() })
		require.NoError(t, client.SetDeadline(time.Now().Add(10*time.Second)))
		accepted, err := l.Accept()
		require.NoError(t, err)
		return client, Of(accepted)
	}
}

// TestNewcomers: while there is room in all, a client's connections have time to show their keys.
func TestNewcomers(t *testing.T) {
	bounds, visit := receive(t, 1, 3)
	_, first := visit()
	_, second := visit()
	require.True(t, first.Anonymous())
	first.visit.Load().since = time.Now().Add(-core.HeaderTimeout)
	_, third := visit()
	require.False(t, first.Anonymous())
	require.True(t, second.Anonymous())
	visit()
	require.True(t, second.Anonymous())
	visit()
	require.False(t, second.Anonymous())
	require.True(t, third.Anonymous())
	require.Equal(t, bounds.All, bounds.all.Len())
}

// TestAllClientsTogether: clients with few connections each have no more than there may be in all, and
// those that count for nobody are no part of that.
func TestAllClientsTogether(t *testing.T) {
	bounds, visit := receive(t, 2, 2)
	var refused []string
	bounds.Refused = func(address string) { refused = append(refused, address) }
	client := netip.Addr{}
	bounds.ClientOf = func(string) netip.Addr { return client }
	_, proxied := visit()
	require.False(t, proxied.Anonymous())
	var visits []*Conn
	for client = netip.MustParseAddr("10.0.0.1"); len(visits) < 3; client = client.Next() {
		_, one := visit()
		visits = append(visits, one)
	}
	require.Equal(t, []bool{false, true, true}, []bool{visits[0].Anonymous(), visits[1].Anonymous(), visits[2].Anonymous()})
	require.Equal(t, []string{"127.0.0.1"}, refused)
	require.Len(t, bounds.clients, 2, "who has no connection is forgotten")
	visits[1].Known()
	require.False(t, visits[1].Anonymous())
	client = netip.MustParseAddr("10.0.0.2")
	visits[1].Unknown()
	require.True(t, visits[1].Anonymous(), "its key was refused")
	require.NoError(t, visits[1].Close())
	visits[1].Unknown()
	require.False(t, visits[1].Anonymous(), "it is closed")
	require.Equal(t, 1, bounds.all.Len())
}

// TestAnswering: a connection stays while its request is being answered, however many come after it.
func TestAnswering(t *testing.T) {
	_, visit := receive(t, 2, 2)
	ends := func(client net.Conn) {
		t.Helper()
		_, err := client.Read(make([]byte, 1))
		require.ErrorIs(t, err, io.EOF)
	}
	asking, answering := visit()
	_, err := io.WriteString(asking, goodGet)
	require.NoError(t, err)
	buffer := make([]byte, 1000)
	n, err := answering.Read(buffer)
	require.NoError(t, err)
	require.Equal(t, goodGet, string(buffer[:n]))
	last, _ := visit()
	for range 5 {
		next, _ := visit()
		ends(last)
		last = next
	}
	_, err = io.WriteString(answering, "answer")
	require.NoError(t, err)
	_, err = io.ReadFull(asking, buffer[:len("answer")])
	require.NoError(t, err)

	over := make(chan error)
	go func() { _, err := answering.Read(buffer); over <- err }()
	require.Eventually(t, func() bool { return answering.Answering.Load() == 0 }, time.Minute, time.Millisecond)
	visit()
	visit()
	require.Error(t, <-over)
}

// TestClientAtItsBound: old connections stay while they are no more than a client may have.
func TestClientAtItsBound(t *testing.T) {
	bounds, visit := receive(t, 2, 10)
	_, first := visit()
	first.visit.Load().since = time.Now().Add(-time.Hour)
	bounds.enter(first)
	visit()
	require.True(t, first.Anonymous())
	require.Equal(t, 2, bounds.all.Len(), "nobody is counted twice")
	visit()
	require.False(t, first.Anonymous())
}

// TestAllAreBeingAnswered: then the newcomer is the one too many, and the others keep their order.
func TestAllAreBeingAnswered(t *testing.T) {
	_, visit := receive(t, 9, 2)
	_, first := visit()
	_, second := visit()
	first.Answering.Store(1)
	second.Answering.Store(1)
	_, third := visit()
	require.Equal(t, []bool{true, true, false}, []bool{first.Anonymous(), second.Anonymous(), third.Anonymous()})
	first.Answering.Store(0)
	second.Answering.Store(0)
	visit()
	require.Equal(t, []bool{false, true}, []bool{first.Anonymous(), second.Anonymous()})
	(&Conn{}).Unknown() // of a port without bounds
}

// TestMakingWay runs on a clock that stands still.
func TestMakingWay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := &Anonymous{PerClient: 9, All: 9, ClientOf: netip.MustParseAddr, Refused: func(string) {}}
		answered, silent := &Conn{Conn: &script{}, address: "192.0.2.1"}, &Conn{Conn: &script{}, address: "192.0.2.1"}
		answered.Answering.Store(1)
		a.enter(answered)
		a.enter(silent)
		time.Sleep(arrivalTime - time.Millisecond)
		a.makeWay()
		require.True(t, silent.Anonymous(), "its handshake may be under way")
		time.Sleep(time.Millisecond)
		a.makeWay()
		a.makeWay()
		require.False(t, silent.Anonymous())
		require.True(t, answered.Anonymous())
	})
}
