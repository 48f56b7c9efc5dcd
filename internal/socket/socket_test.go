package socket

import (
	"bytes"
	"io"
	"net"
	"os"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// pair returns a connection of this package, and its other end.
func pair(t *testing.T) (own net.Conn, other *net.TCPConn) {
	l, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	require.NoError(t, err)
	address, _ := l.Addr().(*net.TCPAddr)
	other, err = net.DialTCP("tcp", nil, address)
	require.NoError(t, err)
	own, err = Listener(l).Accept()
	require.NoError(t, err)
	t.Cleanup(func() { _, _, _ = own.Close(), other.Close(), l.Close() })
	return own, other
}

func TestMoreThanTheBuffersHold(t *testing.T) {
	own, other := pair(t)
	sent := bytes.Repeat([]byte("0123456789abcdefg"), 1<<20)
	go func() { _, _ = io.CopyN(other, other, int64(len(sent))); _ = other.Close() }()
	written := make(chan error, 1)
	go func() { _, err := own.Write(sent); written <- err }()
	echoed, err := io.ReadAll(own)
	require.NoError(t, err)
	require.NoError(t, <-written)
	require.True(t, bytes.Equal(sent, echoed))
}

func TestErrorsAreThoseOfPackageNet(t *testing.T) {
	own, other := pair(t)
	require.NoError(t, own.SetDeadline(time.Now().Add(10*time.Millisecond)))
	n, err := own.Write(make([]byte, 64<<20))
	require.ErrorIs(t, err, os.ErrDeadlineExceeded)
	require.Less(t, n, 64<<20)
	_, err = own.Read(make([]byte, 1))
	var failed *net.OpError
	require.ErrorAs(t, err, &failed)
	require.True(t, failed.Timeout())
	require.Equal(t, "read", failed.Op)

	require.NoError(t, own.SetDeadline(time.Time{}))
	require.NoError(t, other.SetLinger(0))
	require.NoError(t, other.Close())
	_, err = own.Read(make([]byte, 1))
	require.ErrorIs(t, err, syscall.ECONNRESET)
	_, err = own.Write([]byte("x"))
	require.ErrorIs(t, err, syscall.EPIPE)

	own, _ = pair(t)
	time.AfterFunc(time.Millisecond, func() { _ = own.Close() })
	_, err = own.Read(make([]byte, 1))
	require.ErrorIs(t, err, net.ErrClosed)
}
