package cluster

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// startAgain stops nodes of format 2, and starts the first of them with a release that serves from format 3 on.
func (s *sim) startAgain(nodes []*simNode, count int) (started []*simNode) {
	for _, n := range nodes {
		s.stop(n)
	}
	s.change = func(c *Config) { c.Format, c.OldestFormat = 4, 3 }
	for _, n := range nodes[:count] {
		started = append(started, s.start(n.name))
	}
	return started
}

func TestSwitchNamesTheMissingNodes(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		old := s.form(3)
		require.NoError(t, old[0].HoldFormat(true))
		n := s.startAgain(old, 2)[0]
		s.until("the directory has a leader", func() bool { return n.LeaderOf(0) != "" })
		require.Equal(t, &Switch{From: 2, To: 3, Missing: []string{"n3"}}, n.AwaitedSwitch())
		require.False(t, n.Members()[0].HoldsFormat, "a hold of a format that isn't served")

		s.start("n3")
		s.until("nobody is missing", func() bool { return len(n.AwaitedSwitch().Missing) == 0 })

		n.mu.Lock()
		n.members["n3"].meta.Used = 3
		n.mu.Unlock()
		require.Nil(t, n.AwaitedSwitch(), "another node has applied the switch")
	})
}

func TestNodeOfAnOlderReleaseIsNoMember(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		old := s.form(3)
		n := s.startAgain(old, 1)[0]
		upgraded := s.change
		s.change = func(c *Config) { c.Version = "0.4.0" }
		n2 := s.start("n2")
		s.until("it has met the other", func() bool { return len(n.Strangers()) > 0 })
		const says = `node "n2" at n2 runs an older release (0.4.0), which doesn't know format 3, so this node can't work with it: stop all nodes, then start all with this release`
		require.Equal(t, []string{says}, n.Strangers())
		s.pass(time.Minute)
		require.Equal(t, []string{"n2", "n3"}, n.AwaitedSwitch().Missing)
		require.Equal(t, nodeAddress("n2", ""), failureless(n.ServerAddr("n2")), "Raft doesn't call it")
		require.Nil(t, n.peerByID("n2"))

		s.stop(n2)
		s.change = upgraded
		s.start("n2")
		s.until("it is a member", func() bool { return n.peerByID("n2") != nil })
		require.Empty(t, n.Strangers())
	})
}

func TestNewFolderWaitsForTheSwitch(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		s.change = func(c *Config) { c.Format, c.OldestFormat, c.BootstrapExpect = 4, 3, 1 }
		n := s.open("n1")
		n.meetings.older["n2"] = meta{}
		require.NoError(t, n.coordinate(t.Context()))
		require.Nil(t, n.placed, "it founds no second cluster beside an older node")

		n.cfg.Admit = func(context.Context) (uint32, error) { return 7, nil }
		require.ErrorContains(t, n.admitted(t.Context(), &placement{}), "has not switched")
		n.members["n2"] = &member{meta: meta{Used: 3}}
		require.NoError(t, n.admitted(t.Context(), &placement{}))
		require.EqualValues(t, 7, n.identity.Incarnation)
	})
}
