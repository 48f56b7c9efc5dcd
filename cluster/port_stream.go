package cluster

import (
	"context"
	"fmt"
	"io"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/cloudlicenses/cloudlicenses/internal/testing/plant"
)

// raftStream is a group's raft.StreamLayer over the shared port.
type raftStream struct {
	port     *port
	group    GroupID
	comparer *comparer
	durable  func(index uint64) error // returns once this node's own disk holds the log up to an index
	accepted chan net.Conn
	calls    chan raft.RPC   // for Raft's main goroutine
	open     context.Context // until Close
	end      context.CancelFunc
	once     sync.Once
	doubts   atomic.Uint64 // see sentIndexes: every new connection is one
}

var _ raft.StreamLayer = (*raftStream)(nil)

// Accept implements net.Listener.
func (s *raftStream) Accept() (net.Conn, error) {
	select {
	case c := <-s.accepted:
		return &calleeConn{newRaftConn(s.open, c), requestReader{conn: c}}, nil
	case <-s.open.Done():
		return nil, net.ErrClosed
	}
}

// Close implements net.Listener.
func (s *raftStream) Close() error {
	s.once.Do(func() {
		s.end()
		s.port.mu.Lock()
		delete(s.port.groups, s.group)
		s.port.mu.Unlock()
	})
	return nil
}

// Addr implements net.Listener.
func (s *raftStream) Addr() net.Addr { return s.port.listener.Addr() }

// Dial implements raft.StreamLayer. The address comes from nodeAddress.
func (s *raftStream) Dial(address raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	s.doubts.Add(1)
	conn, err := s.dial(address, min(timeout, dialTimeout))
	if err != nil {
		return nil, err
	}
	return &callerConn{raftConn: newRaftConn(s.open, conn)}, nil
}

// dial connects to the node that an address names, unless its replica is from another time than this one.
func (s *raftStream) dial(address raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	node, addr, _ := strings.Cut(string(address), "@")
	if addr == "" {
		return nil, errNoAddress
	}
	if plant.On(plant.WrongNode) {
		return s.port.dial(addr, connNamed, s.group, node, timeout)
	}
	conn, err := s.port.dial(addr, connCompared, s.group, node, timeout)
	if err != nil {
		return nil, err
	}
	_ = conn.SetDeadline(time.Now().Add(s.port.handshakeTime(timeout)))
	if err := s.compareWith(node, conn); err != nil {
		conn.Close()
		return nil, fmt.Errorf("greet %s: %w", addr, err)
	}
	_ = conn.SetDeadline(time.Time{})
	return conn, nil
}

// compareWith reads the history of a node's replica, and refuses one from another time.
func (s *raftStream) compareWith(node string, history io.Reader) error {
	theirs, err := readHistory(history)
	if err == nil && s.comparer.compare(node, theirs) {
		return errOtherTime
	}
	return err
}

// nodeAddress is a node's address for Raft. It includes the id, so that no other node at addr
// is reached.
func nodeAddress(node, addr string) raft.ServerAddress { return raft.ServerAddress(node + "@" + addr) }
