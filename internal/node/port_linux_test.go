package node

import (
	"log/slog"
	"net"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/cloudlicenses/cloudlicenses/internal/testing/freeport"
)

func TestResizingTheQueueOpensNoClosedPort(t *testing.T) {
	first, err := freeport.Ports(1) // the system takes back a port that it has chosen itself
	require.NoError(t, err)
	opened, err := net.Listen("tcp", freeport.Loopback(first))
	require.NoError(t, err)
	defer opened.Close()
	ln := opened.(*net.TCPListener)
	n := &Node{cfg: Config{Edge: ln, Logger: slog.New(slog.DiscardHandler)}}

	n.resizeQueue(9)
	require.NoError(t, control(ln, func(fd int) error {
		info, err := unix.GetsockoptTCPInfo(fd, unix.IPPROTO_TCP, unix.TCP_INFO)
		require.EqualValues(t, 9, info.Sacked, "of a listener, this is the length of its queue")
		return err
	}))

	n.draining.Store(true)
	n.closeEdge()
	n.resizeQueue(18)
	_, err = net.Dial("tcp", ln.Addr().String())
	require.ErrorIs(t, err, syscall.ECONNREFUSED)
}
