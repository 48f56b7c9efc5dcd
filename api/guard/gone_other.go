//go:build !linux

package guard

// Gone reports whether the client is known to have closed the connection, which only Linux tells.
func (g *Conn) Gone() bool { return g.closed.Load() }
