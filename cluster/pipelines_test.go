package cluster

import (
	"testing"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster/raftlog"
	"github.com/cloudlicenses/cloudlicenses/cluster/raftpipe"
)

func TestPipelineReachesOnlyTheReplicaThatIsMeant(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		s.form(3)
		leader, others := s.leader(1)
		s.propose(leader, "a")
		stream, to := leader.port.streamOf(1), others[0]
		require.NoError(t, failureless(stream.openPipeline(nodeAddress(to.name, to.RaftAddr()))).Close())
		require.ErrorIs(t, failureOf(stream.openPipeline(nodeAddress(others[1].name, to.RaftAddr()))), errOtherNode)
		require.ErrorIs(t, failureOf(stream.openPipeline(nodeAddress(to.name, ""))), errNoAddress)

		of := func(origin uint64) *comparer {
			w := &comparer{own: &chronicle{}, metric: stream.comparer.metric, warn: func(string) {}, differing: map[string]bool{}}
			w.own.note(0, &raft.Log{Index: 1, Term: 2, Data: appendEntry(nil, entryVersion, origin, 0, nil)})
			return w
		}
		to.port.stream(9, of(1), onDisk)
		require.ErrorIs(t, failureOf(leader.port.stream(9, of(2), onDisk).openPipeline(nodeAddress(to.name, to.RaftAddr()))), errOtherTime)
	})
}

func TestSharedPipelineCapsTheCommitIndex(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		nodes := s.form(3)
		near, far, log := nodes[0].port.stream(9, nil, onDisk), nodes[1].port.stream(9, nil, onDisk), &raftlog.Log{}
		trans := sharedTransport{leaderTransport: &leaderTransport{log: log, doubts: &near.doubts}, stream: near, addresses: nodes[0].Node}
		p := failureless(trans.AppendEntriesPipeline(raft.ServerID(nodes[1].name), "the address in a configuration"))
		defer p.Close()
		require.IsType(t, &raftpipe.Pipeline{}, p.(*cappedPipeline).AppendPipeline)
		log.Durable.Store(5)
		for last, want := range map[uint64]uint64{0: 0, 3: 3, 8: 5} { // the first looks like a heartbeat, and goes to the main goroutine too
			near.doubts.Add(1)
			failureless(p.AppendEntries(&raft.AppendEntriesRequest{Term: 2, PrevLogEntry: last, LeaderCommitIndex: 9}, &raft.AppendEntriesResponse{}))
			call := <-far.calls
			require.Equal(t, want, call.Command.(*raft.AppendEntriesRequest).LeaderCommitIndex)
			call.Respond(&raft.AppendEntriesResponse{}, nil)
		}
		require.ErrorIs(t, failureOf(p.AppendEntries(&raft.AppendEntriesRequest{Entries: []*raft.Log{{Type: noEntry}}}, nil)), raft.ErrLogNotFound)
	})
}
