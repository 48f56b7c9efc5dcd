package cluster

import (
	"bytes"
	"errors"
	"net"
	"strings"

	"github.com/hashicorp/raft"

	"github.com/cloudlicenses/cloudlicenses/cluster/raftpipe"
)

// sharedTransport sends a group's pipelines over the connections that all groups share.
type sharedTransport struct {
	*patientTransport
	stream     *raftStream
	addresses  raft.ServerAddressProvider
	own        raft.ServerID
	ownAddress []byte
}

func newSharedTransport(t *patientTransport, stream *raftStream, addresses raft.ServerAddressProvider, own raft.ServerID) sharedTransport {
	go stream.relay(t.Consumer())
	return sharedTransport{t, stream, addresses, own, t.EncodePeer(own, t.LocalAddr())}
}

// EncodePeer implements raft.Transport. Raft asks for its own address twice in each call.
func (t sharedTransport) EncodePeer(id raft.ServerID, address raft.ServerAddress) []byte {
	if id == t.own {
		return t.ownAddress
	}
	return t.patientTransport.EncodePeer(id, address)
}

// Consumer implements raft.Transport.
func (t sharedTransport) Consumer() <-chan raft.RPC { return t.stream.calls }

// AppendEntriesPipeline implements raft.Transport.
func (t sharedTransport) AppendEntriesPipeline(id raft.ServerID, target raft.ServerAddress) (raft.AppendPipeline, error) {
	address, err := t.addresses.ServerAddr(id)
	if err != nil {
		return nil, err
	}
	switch p, err := t.stream.openPipeline(address); {
	case errors.Is(err, errKind): // a release before 0.4
		return t.patientTransport.AppendEntriesPipeline(id, target)
	case err != nil:
		return nil, err
	default:
		return &cappedPipeline{AppendPipeline: p, trans: t.cappedTransport}, nil
	}
}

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
		return &raftpipe.Replica{Greeting: appendHistory(nil, s.witness.history()), Calls: s.calls, Closed: s.open.Done(), Vouch: s.vouch}
	})
	p.logger.Debug("a leader's connection has ended", "from", conn.RemoteAddr(), "err", err)
}
