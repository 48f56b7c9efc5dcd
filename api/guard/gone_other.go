//go:build !linux

package guard

import (
	"net"
	"time"
)

// Gone reports whether the client is known to have closed the connection, which only Linux tells.
func (g *Conn) Gone() bool { return g.closed.Load() }

// unread reports whether a read is known to return at once.
func unread(net.Conn) bool { return false }

// queued knows of no wait, so the system's queue is never shortened.
func queued(net.Conn) (waited time.Duration, gone bool) { return 0, false }
