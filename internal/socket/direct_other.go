//go:build !linux || race

package socket

import "net"

// Direct returns conn as it is. The race detector needs the usual system calls to see which goroutine has waited for which.
func Direct(conn net.Conn) net.Conn { return conn }
