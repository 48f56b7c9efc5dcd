package raftpipe

import (
	"testing"
	"testing/synctest"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"
)

func TestJoinedCallsAreEachAnswered(t *testing.T) {
	withPair(t, func(t *testing.T, p *pair) {
		pipe := p.open(0)
		for index := range uint64(4) {
			_, err := pipe.AppendEntries(&raft.AppendEntriesRequest{PrevLogEntry: index, Entries: []*raft.Log{{Index: index + 1}}}, &raft.AppendEntriesResponse{})
			require.NoError(t, err)
			synctest.Wait() // the follower takes the first alone, and the others wait for its answer
		}
		for _, entries := range []int{1, 3} {
			call := <-p.calls[0]
			require.Len(t, call.Command.(*raft.AppendEntriesRequest).Entries, entries)
			call.Respond(&raft.AppendEntriesResponse{Success: true}, nil)
			for range entries {
				done := <-pipe.Consumer()
				require.NoError(t, done.Error())
				require.True(t, done.Response().Success)
			}
		}
		p.works(pipe, 0) // no answer is left over
	})
}

func TestFollowerJoinsCallsThatContinueEachOther(t *testing.T) {
	call := func(term, after, through, committed uint64) *raft.AppendEntriesRequest {
		c := &raft.AppendEntriesRequest{Term: term, PrevLogEntry: after, LeaderCommitIndex: committed}
		for index := after + 1; index <= through; index++ {
			c.Entries = append(c.Entries, &raft.Log{Index: index})
		}
		return c
	}
	for name, other := range map[string]*raft.AppendEntriesRequest{"none": nil, "a gap": call(2, 10, 11, 9), "a repeat": call(2, 8, 9, 7), "another term": call(3, 9, 10, 9)} {
		r := receiver{requests: make(chan *raft.AppendEntriesRequest, windowCalls)}
		r.requests <- call(2, 6, 6, 5)
		r.requests <- call(2, 6, 9, 6)
		if other != nil {
			r.requests <- other
		}
		first := call(2, 4, 6, 3)
		calls, next := r.join(first)
		require.Equal(t, 3, calls, name)
		require.Equal(t, call(2, 4, 9, 6), first, name)
		require.Equal(t, other, next, name)
	}
}
