package cluster

import (
	"os"
	"testing"
	"time"

	"github.com/hashicorp/memberlist"
	"github.com/stretchr/testify/require"
)

func TestWhoEndsWhenTwoClustersMeet(t *testing.T) {
	const (
		yields    = "which never had an account and has yielded to cluster b"
		succeeded = "which was restored or recovered from it: if that cluster replaces this one"
		wrong     = "keep both data folders"
	)
	inService, starting, empty := meta{Ready: true}, meta{}, meta{Ready: true, Empty: true}
	successor := meta{Predecessor: "a"}
	for name, c := range map[string]struct {
		size     int
		empty    bool
		restored bool
		lonely   bool // the other nodes of its cluster have stopped
		others   []meta
		ends     string
	}{
		"an empty one meets a real one":              {size: 1, empty: true, others: []meta{inService}, ends: yields},
		"or one that doesn't know":                   {size: 1, empty: true, others: []meta{starting}, ends: yields},
		"also with company":                          {size: 3, empty: true, others: []meta{starting}, ends: yields},
		"both are empty":                             {size: 1, empty: true, others: []meta{empty}},
		"as one of the others knows":                 {size: 1, empty: true, others: []meta{starting, empty}},
		"it was restored from an empty one":          {size: 1, empty: true, restored: true, others: []meta{inService}},
		"without a leader it can't know":             {size: 3, empty: true, lonely: true, others: []meta{starting}},
		"a real node meets an empty cluster":         {size: 3, lonely: true, others: []meta{empty}},
		"or one that may yet turn out to be":         {size: 3, lonely: true, others: []meta{starting}},
		"or a real one":                              {size: 3, lonely: true, others: []meta{inService}, ends: wrong},
		"or its successor":                           {size: 3, lonely: true, others: []meta{successor}, ends: succeeded},
		"or another's":                               {size: 3, lonely: true, others: []meta{{Ready: true, Predecessor: "c"}}, ends: wrong},
		"a cluster in service meets a trial restore": {size: 3, others: []meta{successor}},
		"and so does a cluster of one":               {size: 1, others: []meta{successor}},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(t *testing.T, s *sim) {
				nodes := s.form(c.size)
				n := nodes[0]
				require.NoError(t, n.AdoptClusterID("a"))
				n.journal(0).empty.Store(c.empty)
				if c.restored {
					n.mu.Lock()
					n.placed.Predecessor = "z"
					n.mu.Unlock()
				}
				for _, other := range nodes[1:] {
					if c.lonely {
						s.stop(other)
					}
				}
				s.pass(5 * time.Second)
				require.Equal(t, c.empty && !c.restored && !c.lonely, n.metaOf("n1").Empty, "what it tells others")
				var peers []*memberlist.Node
				for i, m := range c.others {
					m.Raft, m.Cluster = "elsewhere", "b"
					peers = append(peers, gossipOf(string(rune('x'+i)), m))
				}
				require.ErrorContains(t, (*gossipDelegate)(n.Node).NotifyMerge(peers), "they stay apart")
				err := n.meetings.weigh()
				if c.ends == "" {
					require.NoError(t, err)
				} else {
					require.ErrorContains(t, err, c.ends)
				}
				if restart := CheckFolder(n.cfg.DataDir, "n1", ""); c.ends == yields {
					require.EqualError(t, restart, err.Error())
				} else {
					require.NoError(t, restart)
				}
			})
		})
	}
}

func TestStrangersAreToldOfAndForgotten(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		n := s.form(1)[0]
		n.noteMember(gossipOf("n2", meta{Raft: "n2", Cluster: "b", Empty: true}), "joined") // before this node has an id
		require.Empty(t, n.Strangers())
		require.NoError(t, n.AdoptClusterID("a"))
		const told = `node "n2" at n2 belongs to cluster b, and this one to a: they stay apart; that cluster never had an account`
		require.Equal(t, []string{told}, n.Strangers())
		for range 12 {
			n.meetings.watch()
			s.pass(time.Second)
		}
		require.Equal(t, 2, n.said("they stay apart"))

		n.noteMember(gossipOf("n2", meta{Raft: "n2", Cluster: "a"}), "")
		require.Empty(t, n.Strangers(), "it was replaced")

		require.Error(t, n.meetings.meet("n2", meta{Raft: "elsewhere", Cluster: "b"}))
		require.Contains(t, n.Strangers()[0], "keep both data folders")
		s.pass(strangerMemory + time.Second)
		require.Empty(t, n.Strangers())
		require.NoError(t, n.ended())
	})
}

// The node has the settings with which it once founded the cluster alone, and gossip hasn't found it yet.
func TestNodeThatAClusterCallsFoundsNothing(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		nodes := s.form(3)
		for _, n := range nodes {
			require.NoError(t, n.AdoptClusterID("a"))
		}
		s.stop(nodes[0])
		require.NoError(t, os.RemoveAll(nodes[0].cfg.DataDir))
		delete(s.logs, "n1")
		s.pass(time.Minute)

		s.expect, s.apart = 1, true
		n := s.start("n1")
		s.pass(time.Minute)
		require.Nil(t, n.Placement())

		s.stop(nodes[1])
		s.stop(nodes[2])
		s.until("nobody calls any more, and it founds a cluster", n.isReady)
		caller := s.open("n2")
		require.NoError(t, caller.AdoptClusterID("a"))
		_, err := caller.port.dial("n1", connForward, 0, "", time.Second)
		require.ErrorIs(t, err, errOtherCluster, "a leader would overwrite its log, and count its vote")
	})
}
