package cluster

import (
	"github.com/hashicorp/raft"
)

// sharedTransport is layer 2 of the transport (see doc.go). It sends a group's pipelines over the connections that all groups share.
type sharedTransport struct {
	*leaderTransport
	stream     *raftStream
	addresses  raft.ServerAddressProvider
	own        raft.ServerID
	ownAddress []byte
}

func newSharedTransport(t *leaderTransport, stream *raftStream, addresses raft.ServerAddressProvider, own raft.ServerID) sharedTransport {
	go stream.relay(t.Consumer())
	return sharedTransport{t, stream, addresses, own, t.EncodePeer(own, t.LocalAddr())}
}

// EncodePeer implements raft.Transport. Raft asks for its own address twice in each call.
func (t sharedTransport) EncodePeer(id raft.ServerID, address raft.ServerAddress) []byte {
	if id == t.own {
		return t.ownAddress
	}
	return t.leaderTransport.EncodePeer(id, address)
}

// Consumer implements raft.Transport.
func (t sharedTransport) Consumer() <-chan raft.RPC { return t.stream.calls }

// AppendEntriesPipeline implements raft.Transport.
func (t sharedTransport) AppendEntriesPipeline(id raft.ServerID, _ raft.ServerAddress) (raft.AppendPipeline, error) {
	address, err := t.addresses.ServerAddr(id)
	if err != nil {
		return nil, err
	}
	p, err := t.stream.openPipeline(address)
	if err != nil {
		return nil, err
	}
	return &cappedPipeline{AppendPipeline: p, trans: t.cappedTransport}, nil
}
