package guard

import (
	"net"
	"syscall"
	"time"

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
	err := control(conn, func(fd uintptr) {
		n, _ := unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: events}}, 0)
		found = n > 0
	})
	return found || err != nil
}

// queued returns how long a connection that was just accepted has been in the system's queue, and whether its
// client has closed it. Linux counts the time since data was last sent from the end of TCP's handshake, so nothing
// that the client does or omits changes it.
func queued(conn net.Conn) (waited time.Duration, gone bool) {
	_ = control(conn, func(fd uintptr) { // if it fails, so does serving the connection
		if info, err := unix.GetsockoptTCPInfo(int(fd), unix.IPPROTO_TCP, unix.TCP_INFO); err == nil {
			waited, gone = time.Duration(info.Last_data_sent)*time.Millisecond, info.State != unix.BPF_TCP_ESTABLISHED
		}
	})
	return waited, gone
}

// control calls do with a connection's socket, if it has one.
func control(conn net.Conn, do func(fd uintptr)) error {
	socket, ok := conn.(syscall.Conn)
	if !ok {
		return nil
	}
	raw, err := socket.SyscallConn()
	if err != nil {
		return err
	}
	return raw.Control(do)
}
