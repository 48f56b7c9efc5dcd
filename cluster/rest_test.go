package cluster

import (
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"
)

func TestRestingFollowerDelaysNeitherCommitsNorReads(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		s.form(3)
		leader, others := s.leader(1)
		follower, began := others[0], time.Now()
		var last, mostBehind uint64
		behind := func() uint64 {
			last = s.propose(leader, "a").Index
			s.pass(0)
			return last - follower.Applied(1)
		}
		for i := range 300 {
			if mostBehind = max(mostBehind, behind()); i < busyCommands/2 {
				require.LessOrEqual(t, mostBehind, uint64(1), "it isn't busy yet")
			}
		}
		require.InDelta(t, restEntries, mostBehind, 1)
		fallBehind := func() {
			for i := 0; behind() < 5; i++ {
				require.Less(t, i, 100)
			}
		}
		fallBehind()
		require.NoError(t, failureOf(follower.Query(t.Context(), 1, nil, ReadOptions{MinIndex: last - 1})))
		require.Zero(t, time.Since(began))
		fallBehind()
		s.pass(longestRest)
		require.GreaterOrEqual(t, follower.Applied(1), last-1)

		fallBehind()
		began = time.Now()
		require.NoError(t, leader.group(1).raft.LeadershipTransferToServer(raft.ServerID(follower.name), "any").Error())
		s.pass(0)
		require.Greater(t, follower.Applied(1), last, "it has opened its term")
		require.Less(t, time.Since(began), shortestRest)
	})
}
