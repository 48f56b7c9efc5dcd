//go:build !linux

package node

import "net"

// RefuseConnections does nothing: only Linux lets a bound socket stop listening. Connections
// wait until the node takes them.
func RefuseConnections(*net.TCPListener) error { return nil }

// TakeConnections does nothing, since the socket has never stopped listening.
func TakeConnections(*net.TCPListener) error { return nil }

func listen(*net.TCPListener, int) error { return nil }
