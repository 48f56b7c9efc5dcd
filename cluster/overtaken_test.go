package cluster

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestFollowerThatCompactedUnheardCatchesUp(t *testing.T) {
	for name, c := range map[string]struct {
		leaderCompacts bool
		keeps          uint64
	}{
		"the leader has its log":                       {false, 1},
		"the leader has an older snapshot":             {true, 1},
		"the follower still has that snapshot's entry": {true, 6},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(t *testing.T, s *sim) {
				s.form(3)
				leader, others := s.leader(1)
				follower := others[0]
				follower.mute.Store(true)
				const unheard = 8
				for i := range unheard {
					s.propose(leader, "a")
					s.pass(time.Millisecond)
					if c.leaderCompacts && i == 2 {
						require.NoError(t, leader.group(1).store(0))
					}
				}
				require.NoError(t, follower.group(1).store(c.keeps))
				first, _ := follower.group(1).log.FirstIndex()
				require.Greater(t, first, leader.group(1).raft.LastIndex()-c.keeps-2, "it has compacted what the leader will send again")
				follower.cutOff()
				follower.mute.Store(false)
				follower.cut.Store(false)

				term := leader.term(1)
				index := s.propose(leader, "a").Index
				s.until("it has caught up", func() bool { return follower.journal(1).AppliedIndex() >= index })
				require.Equal(t, term, leader.term(1))
				s.restart(follower)
				s.allHave(strings.Repeat("a ", unheard+1) + "b")
			})
		})
	}
}

func TestFormerLeaderWithOnlyUncommittedEntriesCatchesUp(t *testing.T) {
	for name, restarts := range map[string]bool{"running": false, "restarted": true} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(t *testing.T, s *sim) {
				s.form(3)
				former, others := s.leader(1)
				s.propose(former, "a")
				s.pass(time.Second)
				former.cutOff()
				ctx, cancel := context.WithTimeout(t.Context(), TickInterval)
				defer cancel()
				require.ErrorIs(t, failureOf(former.Propose(ctx, 1, []byte("lost"))), ErrOutcomeUnknown)
				require.NoError(t, former.group(1).store(0))
				s.until("another one leads", func() bool { return others[0].Leads(1) || others[1].Leads(1) })
				s.pass(2 * time.Second)
				if restarts {
					s.restart(former)
				} else {
					former.cut.Store(false)
				}
				s.allHave("a b")
			})
		})
	}
}
