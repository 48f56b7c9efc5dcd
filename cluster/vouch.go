package cluster

import (
	"github.com/hashicorp/raft"

	"github.com/cloudlicenses/cloudlicenses/internal/testing/plant"
)

// Raft accepts a leader's commands before they are on this node's disk, and takes the next call meanwhile. So its answers
// are held back here, on pipelines and on a group's own connections alike. See docs/adr/0010.

// vouch returns once an answer may be sent. A success tells the leader that this node has all entries up to the call's
// last, also those that the call only refers to.
func (s *raftStream) vouch(call *raft.AppendEntriesRequest, answer *raft.AppendEntriesResponse) error {
	if !answer.Success || plant.On(plant.AckAhead) {
		return nil
	}
	return s.durable(call.PrevLogEntry + uint64(len(call.Entries)))
}

// vouched returns a call whose answer waits for vouch.
func (s *raftStream) vouched(call raft.RPC) raft.RPC {
	request, appends := call.Command.(*raft.AppendEntriesRequest)
	if !appends {
		return call
	}
	answers := make(chan raft.RPCResponse, 1)
	go func() {
		select {
		case answer := <-answers:
			if response, ok := answer.Response.(*raft.AppendEntriesResponse); ok {
				if err := s.vouch(request, response); err != nil {
					answer = raft.RPCResponse{Error: err}
				}
			}
			call.RespChan <- answer // it has room for one
		case <-s.open.Done():
		}
	}()
	return raft.RPC{Command: request, RespChan: answers}
}
