package cluster

import (
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"
)

func TestTimeoutDoublesUpToALimit(t *testing.T) {
	for times, want := range []time.Duration{200 * ms, 400 * ms, 800 * ms, 1600 * ms, 3200 * ms, 4000 * ms, 4000 * ms} {
		require.Equal(t, want, doubled(200*ms, times))
	}
	require.Equal(t, 200*ms, doubled(200*ms, -1))
	require.Equal(t, time.Minute, doubled(time.Minute, 1000))
}

// slowVotes holds Raft's main goroutine at each term's first request for a vote, as the vote's write would.
func slowVotes(write time.Duration) *raft.Observer {
	var voted uint64
	return raft.NewObserver(nil, false, func(o *raft.Observation) bool {
		if request, ok := o.Data.(raft.RequestVoteRequest); ok && request.Term > voted {
			voted = request.Term
			time.Sleep(write)
		}
		return false
	})
}

// A vote takes longer than the timeout, and longer than a call may.
func TestElectionEndsAlthoughVotesAreSlow(t *testing.T) {
	for _, vote := range []time.Duration{600 * ms, raftTimeout + 500*ms} {
		simulate(t, func(t *testing.T, s *sim) {
			s.form(3)
			leader, others := s.leader(1)
			for _, n := range others {
				n.group(1).raft.RegisterObserver(slowVotes(vote))
			}
			leader.cutOff()
			s.pass(10 * time.Second)
			next, _ := s.leader(1)
			s.pass(time.Second)
			for _, n := range others {
				if n != next {
					rc := n.group(1).raft.ReloadableConfig()
					require.Equal(t, ElectionTimeout, rc.HeartbeatTimeout, "the next failover begins as quickly as ever")
					require.Equal(t, ElectionTimeout, rc.ElectionTimeout)
				}
			}
		})
	}
}

func TestFirstElectionWaitsForADiskThatIsKnownToBeSlow(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		s.form(3)
		leader, others := s.leader(1)
		s.writeFor(8*time.Second, func(n *simNode) time.Duration { return map[bool]time.Duration{true: 900 * ms}[n == others[0]] })
		others[0].group(1).raft.RegisterObserver(slowVotes(1800 * ms))
		others[0].cutOff()
		s.propose(leader, "a") // so that only the other can win
		term := leader.term(1)
		leader.cutOff()
		others[0].cut.Store(false)
		s.pass(4 * time.Second)
		require.True(t, others[1].Leads(1))
		require.Equal(t, term+1, others[1].term(1))
	})
}

func TestWaitingForAMajorityIsNoFailedElection(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		nodes := s.form(3)
		for _, n := range nodes {
			n.cutOff()
		}
		s.pass(time.Minute)
		for _, n := range nodes {
			require.Equal(t, ElectionTimeout, n.group(1).raft.ReloadableConfig().ElectionTimeout)
		}
	})
}

// Raft waits longer after each call that fails, up to ten seconds. A call to a follower whose disk is paused must not count.
func TestReplicationResumesAfterALongPause(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		s.form(3)
		leader, others := s.leader(1)
		const pause = 50 * time.Second
		for _, n := range others {
			n.group(1).raft.RegisterObserver(slowVotes(pause))
			go func() { _ = leader.AskForVote(1, n.name, n.name+"@"+n.name, "stranger") }() // holds its main goroutine
		}
		s.pass(0)
		began := time.Now()
		s.propose(leader, "a")
		require.InDelta(t, pause, time.Since(began), float64(unreachPause))
	})
}

// The first command of a term gives leases time for a heartbeat, counted from its stamp.
func TestTermIsOpenedAgainAfterAPause(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		s.form(3)
		leader, others := s.leader(1)
		const pause = 50 * time.Second
		for _, n := range others {
			n.group(1).raft.RegisterObserver(slowVotes(pause))
			go func() { _ = leader.AskForVote(1, n.name, n.name+"@"+n.name, "stranger") }()
		}
		s.pass(0)
		leader.resignAll()
		s.pass(pause)
		s.until("it leads", func() bool { return leader.Leads(1) })
		require.InDelta(t, time.Now().UnixMilli(), leader.journal(1).now().Stamp, 200)
	})
}
