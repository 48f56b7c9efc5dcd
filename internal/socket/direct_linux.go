//go:build !race

package socket

import (
	"errors"
	"io"
	"net"
	"os"
	"sync"
	"syscall"
	"unsafe"
)

// mostDirect limits the bytes of one system call, since nothing else runs on its processor meanwhile.
const mostDirect = 256 << 10

// Direct returns a connection that makes its system calls directly, or conn if it is no TCP connection.
func Direct(conn net.Conn) net.Conn {
	tcp, ok := conn.(*net.TCPConn)
	if !ok {
		return conn
	}
	raw, err := tcp.SyscallConn()
	if err != nil {
		return conn
	}
	c := &direct{TCPConn: tcp, raw: raw}
	c.in.try, c.out.try = c.in.read, c.out.write
	return c
}

type direct struct {
	*net.TCPConn
	raw     syscall.RawConn
	in, out transfer
}

// transfer is a Read or a Write under way.
type transfer struct {
	sync.Mutex
	try   func(fd uintptr) (done bool) // made once, so that a call allocates nothing
	bytes []byte
	n     int
	errno syscall.Errno
}

func (t *transfer) call(trap, fd uintptr) (wait bool) {
	for {
		rest := t.bytes[t.n:]
		n, _, errno := syscall.RawSyscall(trap, fd, uintptr(unsafe.Pointer(&rest[0])), uintptr(min(len(rest), mostDirect)))
		switch errno {
		case syscall.EINTR:
			continue
		case syscall.EAGAIN:
			return true
		case 0:
			t.n += int(n)
		default:
			t.errno = errno
		}
		return false
	}
}

func (t *transfer) read(fd uintptr) bool { return !t.call(syscall.SYS_READ, fd) }

func (t *transfer) write(fd uintptr) bool {
	for t.n < len(t.bytes) && t.errno == 0 {
		if t.call(syscall.SYS_WRITE, fd) {
			return false
		}
	}
	return true
}

// end returns the outcome of a transfer, with an error like that of package net.
func (c *direct) end(t *transfer, op string, err error) (int, error) {
	if t.bytes = nil; err == nil && t.errno == 0 {
		return t.n, nil
	}
	var failed *net.OpError
	if !errors.As(err, &failed) {
		failed = &net.OpError{Net: "tcp", Source: c.LocalAddr(), Addr: c.RemoteAddr(), Err: os.NewSyscallError(op, t.errno)}
	}
	failed.Op = op
	return t.n, failed
}

// Read implements net.Conn.
func (c *direct) Read(b []byte) (int, error) {
	if len(b) == 0 {
		return c.TCPConn.Read(b)
	}
	t := &c.in
	t.Lock()
	defer t.Unlock()
	t.bytes, t.n, t.errno = b, 0, 0
	n, err := c.end(t, "read", c.raw.Read(t.try))
	if n == 0 && err == nil {
		return 0, io.EOF
	}
	return n, err
}

// Write implements net.Conn.
func (c *direct) Write(b []byte) (int, error) {
	t := &c.out
	t.Lock()
	defer t.Unlock()
	t.bytes, t.n, t.errno = b, 0, 0
	return c.end(t, "write", c.raw.Write(t.try))
}
