package raftpipe

import (
	"syscall"
	"testing"
	"testing/synctest"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"
)

func TestFollowerTakesCallsWhileItsAnswersWait(t *testing.T) {
	withPair(t, func(t *testing.T, p *pair) {
		disk := make(chan error)
		p.vouch = func(*raft.AppendEntriesRequest, *raft.AppendEntriesResponse) error { return <-disk }
		pipe := p.open(0)
		for index := range uint64(windowCalls) {
			_, err := pipe.AppendEntries(sample(index), &raft.AppendEntriesResponse{})
			require.NoError(t, err)
			call := <-p.calls[0]
			call.Respond(&raft.AppendEntriesResponse{Success: true, LastLog: index}, nil)
		}
		for index := range uint64(3) {
			synctest.Wait()
			require.Empty(t, pipe.Consumer())
			disk <- nil
			require.Equal(t, index, (<-pipe.Consumer()).Response().LastLog)
		}
		disk <- syscall.EIO
		p.fails(pipe, errClosedByPeer)
	})
}
