package cluster

import (
	"context"
	"io"
	"net"
	"time"
)

// A peer that hangs neither answers nor closes its connections. So reads and writes between nodes
// have deadlines that move on with every step of progress: a long transfer over a slow link
// completes, and one that stalls ends.

// progressStep is how much must be written within one deadline.
const progressStep = 64 << 10

// writeSteadily writes b, and closes the connection if the peer stops reading for writeStallLimit.
func writeSteadily(conn net.Conn, b []byte) (written int, err error) {
	for written < len(b) {
		_ = conn.SetWriteDeadline(time.Now().Add(writeStallLimit))
		n, err := conn.Write(b[written:min(len(b), written+progressStep)])
		if written += n; err != nil {
			conn.Close()
			return written, err
		}
	}
	return written, nil
}

// steadyConn is a connection that writes steadily.
type steadyConn struct{ net.Conn }

// Write implements net.Conn.
func (c steadyConn) Write(b []byte) (int, error) { return writeSteadily(c.Conn, b) }

// requestReader reads requests. A caller may be idle between two, but not in the middle of one.
type requestReader struct {
	conn  net.Conn
	begun bool // a part of a request has arrived; the owner clears it once it has all of it
}

var _ io.Reader = (*requestReader)(nil)

// Read implements io.Reader.
func (r *requestReader) Read(b []byte) (int, error) {
	if r.begun {
		_ = r.conn.SetReadDeadline(time.Now().Add(stallLimit))
		defer func() { _ = r.conn.SetReadDeadline(time.Time{}) }()
	}
	r.begun = true
	n, err := r.conn.Read(b)
	if err != nil {
		r.conn.Close() // Raft would wait once more, to discard the rest of a snapshot
	}
	return n, err
}

// raftConn is a connection that is closed with its replica, since Raft's shutdown waits for its calls.
type raftConn struct {
	net.Conn
	detach func() bool
}

func newRaftConn(replica context.Context, conn net.Conn) raftConn {
	return raftConn{conn, context.AfterFunc(replica, func() { conn.Close() })}
}

// Close implements net.Conn.
func (c raftConn) Close() error {
	c.detach()
	return c.Conn.Close()
}

// calleeConn is a connection that Raft has accepted. Raft sets no deadlines on it, and reads a
// snapshot in its main goroutine, which can't vote meanwhile. It reads and writes in turns.
type calleeConn struct {
	raftConn
	requests requestReader
}

// Read implements net.Conn.
func (c *calleeConn) Read(b []byte) (int, error) { return c.requests.Read(b) }

// Write implements net.Conn.
func (c *calleeConn) Write(b []byte) (int, error) {
	c.requests.begun = false
	return writeSteadily(c.Conn, b)
}

// callerConn is a connection that Raft has dialed. Raft gives each call raftTimeout, but a snapshot
// a single deadline that is hours away. It closes the connection after a snapshot.
type callerConn struct {
	raftConn
	snapshot bool
	sent     int64 // bytes of the snapshot
}

// SetDeadline implements net.Conn.
func (c *callerConn) SetDeadline(t time.Time) error {
	c.snapshot = time.Until(t) > writeStallLimit
	return c.Conn.SetDeadline(t)
}

// Write implements net.Conn.
func (c *callerConn) Write(b []byte) (int, error) {
	if !c.snapshot {
		return c.Conn.Write(b)
	}
	c.sent += int64(len(b))
	return writeSteadily(c.Conn, b)
}

// Read implements net.Conn. The receiver of a snapshot is silent while it installs it.
func (c *callerConn) Read(b []byte) (int, error) {
	if c.snapshot {
		_ = c.SetReadDeadline(time.Now().Add(installPatience + time.Duration(c.sent/installRate)*time.Second))
	}
	return c.Conn.Read(b)
}
