package cluster

import (
	"bytes"
	"io"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// inLogFiles reports whether any file of a node's log has some text.
func (s *sim) inLogFiles(n *simNode, text string) bool {
	fs := s.logs[n.name]
	for _, name := range failureless(fs.List("log")) {
		file := failureless(fs.Open(fs.PathJoin("log", name)))
		content := failureless(io.ReadAll(file))
		require.NoError(s.t, file.Close())
		if bytes.Contains(content, []byte(text)) {
			return true
		}
	}
	return false
}

func TestOldEntriesLeaveTheDisk(t *testing.T) {
	const period = 10 * time.Second
	for name, bulk := range map[string]int{"in a quiet group": 0, "in files that were reused": 400} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(t *testing.T, s *sim) {
				s.change = func(c *Config) { c.Tuning.LogPeriod, c.Tuning.SnapshotBytes = period, 128<<10 }
				nodes := s.form(3)
				leader, followers := s.leader(1)
				for range bulk {
					s.propose(leader, string(bytes.Repeat([]byte("ann@acme "), 100)))
				}
				last := s.propose(leader, "ann@acme").Index
				s.pass(time.Second)
				for _, n := range nodes {
					require.True(t, s.inLogFiles(n, "ann@acme"), n.name)
					n.begin(n.ageLogs)
				}
				s.pass(period + time.Second)
				require.LessOrEqual(t, failureless(leader.group(1).log.FirstIndex()), last, "a follower that was away for a while needs no snapshot")
				s.pass(2 * period)
				for _, n := range nodes {
					require.False(t, s.inLogFiles(n, "ann@acme"), n.name)
				}

				// With empty logs, nodes restart and elect a leader.
				before := string(failureless(leader.Query(t.Context(), 1, nil, ReadOptions{})).Value)
				s.restart(followers[0])
				s.restart(leader)
				s.allHave(before + " b")
			})
		})
	}
}

func TestOldEntriesLeaveAFollowerThatHasAppliedNothingSinceItsStart(t *testing.T) {
	const period = 10 * time.Second
	simulate(t, func(t *testing.T, s *sim) {
		s.change = func(c *Config) { c.Tuning.LogPeriod = period }
		s.form(3)
		leader, followers := s.leader(1)
		s.propose(leader, "ann@acme")
		s.pass(time.Second)
		require.NoError(t, followers[0].group(1).store(16))
		follower := s.restart(followers[0])
		require.True(t, s.inLogFiles(follower, "ann@acme"))
		follower.begin(follower.ageLogs)
		s.pass(3 * period)
		require.False(t, s.inLogFiles(follower, "ann@acme"))
		s.allHave("ann@acme b")
	})
}
