// Package socket reads and writes TCP connections with less work for Go's scheduler.
//
// Go treats each system call as one that may block. On a node that is often idle, each call then wakes the runtime's monitor
// thread, which polls for a while and hands processors to other threads. Calls on Go's sockets never block, so here they are made
// directly. Waiting for a socket, deadlines and closing remain those of package net.
package socket

import "net"

// Listener returns a listener whose connections are those of Direct.
func Listener(l net.Listener) net.Listener { return listener{l} }

type listener struct{ net.Listener }

// Accept implements net.Listener.
func (l listener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return Direct(conn), nil
}
