// Package freeport finds free ports for the processes of tests and benchmarks.
package freeport

import (
	"errors"
	"math/rand/v2"
	"net"
	"strconv"
	"sync"
)

// Ports are chosen below the range that the system uses for outgoing connections (from 32768
// on Linux). A restarted node must find its port free again, and no listener's port may be in
// use as a source port. `dev`, the tour and the browser tests use ports from last on. The
// monitoring's and the operator's tests, in modules of their own, use the 2,000 before first.
//
// Test binaries run at the same time, and a node that is down for a moment must not lose its
// port to another one's. So each process takes whole blocks of ports, and keeps others out by
// listening on a block's first port until it ends.
const (
	first, last = 12_000, 18_000
	block       = 100
)

var (
	mu         sync.Mutex
	locks      []net.Listener // on the first port of each of this process's blocks
	next, left int            // the latest block's next port, and how many it still has
)

// Addr returns an address on 127.0.0.1 with a port that is free for TCP and UDP.
func Addr() (string, error) {
	port, err := Ports(1)
	return Loopback(port), err
}

// Loopback returns the address of a port on 127.0.0.1.
func Loopback(port int) string { return net.JoinHostPort("127.0.0.1", strconv.Itoa(port)) }

// Ports returns the first of n consecutive ports that are free for TCP and UDP on 127.0.0.1.
// It never returns a port twice.
func Ports(n int) (int, error) {
	mu.Lock()
	defer mu.Unlock()
	for n < block {
		if left < n && !takeBlock() {
			break
		}
		port := next
		if busy := lastBusy(port, n); busy >= 0 {
			next, left = busy+1, left-(busy+1-port)
			continue
		}
		next, left = port+n, left-n
		return port, nil
	}
	return 0, errors.New("no " + strconv.Itoa(n) + " free ports in a row between " + strconv.Itoa(first) + " and " + strconv.Itoa(last))
}

// takeBlock takes a block that no process has.
func takeBlock() bool {
	for _, i := range rand.Perm((last - first) / block) {
		lock, err := net.Listen("tcp", Loopback(first+i*block))
		if err != nil {
			continue
		}
		locks = append(locks, lock)
		next, left = first+i*block+1, block-1
		return true
	}
	return false
}

// lastBusy returns the last of n ports from base on that is in use; -1: none is.
func lastBusy(base, n int) int {
	for port := base + n - 1; port >= base; port-- {
		tcp, err := net.Listen("tcp", Loopback(port))
		if err != nil {
			return port
		}
		udp, err := net.ListenPacket("udp", Loopback(port))
		_ = tcp.Close()
		if err != nil {
			return port
		}
		_ = udp.Close()
	}
	return -1
}
