package guard

import (
	"net"
	"syscall"

	"golang.org/x/sys/unix"
)

// Gone reports whether the client has closed its side of the connection. It reads nothing.
func (g *Conn) Gone() bool {
	conn := g.Conn
	if secure, ok := conn.(interface{ NetConn() net.Conn }); ok {
		conn = secure.NetConn()
	}
	return polls(conn, unix.POLLRDHUP)
}

// unread reports whether a read would return at once.
func unread(conn net.Conn) bool { return polls(conn, unix.POLLIN) }

// polls reports whether a socket has one of these events, or is closed.
func polls(conn net.Conn, events int16) (found bool) {
	socket, ok := conn.(syscall.Conn)
	if !ok {
		return false
	}
	raw, err := socket.SyscallConn()
	if err != nil {
		return true
	}
	err = raw.Control(func(fd uintptr) {
		n, _ := unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: events}}, 0)
		found = n > 0
	})
	return found || err != nil
}
