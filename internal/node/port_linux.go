package node

import (
	"errors"
	"net"

	"golang.org/x/sys/unix"

	"github.com/cloudlicenses/cloudlicenses/api/guard"
)

// RefuseConnections stops listening, but keeps the socket bound. Without SO_REUSEADDR no other
// process can bind the port in the meantime.
func RefuseConnections(ln *net.TCPListener) error {
	return control(ln, func(fd int) error {
		return errors.Join(unix.Shutdown(fd, unix.SHUT_RD), unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_REUSEADDR, 0))
	})
}

// TakeConnections makes the socket listen again.
func TakeConnections(ln *net.TCPListener) error { return listen(ln, guard.LongestQueue) }

// listen makes the socket listen with a queue of that length. Connections that wait already stay.
func listen(ln *net.TCPListener, length int) error {
	return control(ln, func(fd int) error {
		return errors.Join(unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_REUSEADDR, 1), unix.Listen(fd, length))
	})
}

func control(ln *net.TCPListener, do func(fd int) error) error {
	raw, err := ln.SyscallConn()
	if err != nil {
		return err
	}
	var done error
	if err := raw.Control(func(fd uintptr) { done = do(int(fd)) }); err != nil {
		return err
	}
	return done
}
