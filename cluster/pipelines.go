package cluster

import (
	"bytes"
	"net"
	"strings"

	"github.com/hashicorp/raft"

	"github.com/cloudlicenses/cloudlicenses/cluster/raftpipe"
)

// relay adds the calls on a group's own connections to those of its pipelines, since Raft reads one channel.
func (s *raftStream) relay(own <-chan raft.RPC) {
	for {
		select {
		case call := <-own:
			select {
			case s.calls <- s.vouched(call):
			case <-s.open.Done():
			}
		case <-s.open.Done():
			return
		}
	}
}

// openPipeline opens one to a node, unless its replica is from another time than this one.
func (s *raftStream) openPipeline(address raft.ServerAddress) (*raftpipe.Pipeline, error) {
	node, addr, _ := strings.Cut(string(address), "@")
	if addr == "" {
		return nil, errNoAddress
	}
	return s.port.links.Open(s.open, raftpipe.Target{
		Peer: string(address), Group: uint32(s.group), Timeout: raftTimeout,
		Dial: func() (net.Conn, error) {
			conn, err := s.port.dial(addr, connPipelines, 0, node, dialTimeout)
			return steadyConn{conn}, err
		},
		Check: func(history []byte) error { return s.compareWith(node, bytes.NewReader(history)) },
	})
}

// servePipelines answers a connection of connPipelines until it ends.
func (p *port) servePipelines(conn net.Conn) {
	err := raftpipe.Serve(steadyConn{conn}, func(group uint32) *raftpipe.Replica {
		s := p.streamOf(GroupID(group))
		if s == nil {
			return nil
		}
		return &raftpipe.Replica{Greeting: appendHistory(nil, s.comparer.history()), Calls: s.calls, Closed: s.open.Done(), Vouch: s.vouch}
	})
	p.logger.Debug("a leader's connection has ended", "from", conn.RemoteAddr(), "err", err)
}
