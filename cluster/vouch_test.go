package cluster

import (
	"syscall"
	"testing"
	"testing/synctest"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/testing/logtest"
)

func TestSuccessOnAnOwnConnectionWaitsForTheDisk(t *testing.T) {
	for name, c := range map[string]struct {
		call    raft.AppendEntriesRequest
		success bool
		awaits  uint64
		disk    error
	}{
		"entries":                {raft.AppendEntriesRequest{PrevLogEntry: 4, Entries: logtest.Entries(5, 7, 1)}, true, 7, nil},
		"only a previous entry":  {raft.AppendEntriesRequest{PrevLogEntry: 4}, true, 4, nil},
		"a disk that fails":      {raft.AppendEntriesRequest{PrevLogEntry: 4}, true, 4, syscall.EIO},
		"a refusal doesn't wait": {raft.AppendEntriesRequest{PrevLogEntry: 4}, false, 0, nil},
	} {
		synctest.Test(t, func(t *testing.T) {
			awaited, own, sent := make(chan uint64), make(chan raft.RPC), make(chan raft.RPCResponse, 1)
			s := &raftStream{open: t.Context(), calls: make(chan raft.RPC), durable: func(index uint64) error { awaited <- index; return c.disk }}
			go s.relay(own)
			own <- raft.RPC{Command: &c.call, RespChan: sent}
			want := raft.RPCResponse{Response: &raft.AppendEntriesResponse{Success: c.success}}
			(<-s.calls).RespChan <- want
			if synctest.Wait(); c.awaits > 0 {
				require.Empty(t, sent, name)
				require.Equal(t, c.awaits, <-awaited, name)
			}
			if c.disk != nil {
				want = raft.RPCResponse{Error: c.disk}
			}
			require.Equal(t, want, <-sent, name)
		})
	}
}
