package cluster

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// checked has nodes take a file for damaged if it doesn't begin like a journal's state.
func checked(c *Config) {
	c.CheckFile = func(path string) error {
		b, err := os.ReadFile(path)
		if err == nil && b[0] != '{' {
			return fmt.Errorf("%w: %s", ErrDamaged, path)
		}
		return err
	}
}

// compacted forms a cluster in which a new replica of group 1 needs a snapshot.
func (s *sim) compacted() (leader *simNode, others []*simNode) {
	s.change = checked
	s.form(3)
	leader, others = s.leader(1)
	s.propose(leader, "kept")
	s.pass(time.Second)
	for _, n := range s.all() {
		require.NoError(s.t, n.group(1).store(0))
	}
	return leader, others
}

// spoil damages a node's snapshot of group 1.
func (s *sim) spoil(n *simNode) {
	snaps := n.group(1).snaps
	path := filepath.Join(snaps.dataDir(failureless(snaps.List())[0].ID), "state")
	content := failureless(os.ReadFile(path))
	content[0] ^= 1
	require.NoError(s.t, os.WriteFile(path, content, 0o600))
}

// rebuild makes attempts until one is decided, and returns the refusal.
func (s *sim) rebuild(at, n *simNode, id GroupID) string {
	var r Rebuild
	s.until("the rebuild is decided", func() bool { r = failureless(at.Rebuild(s.t.Context(), n.name, id)); return r.WaitsFor == "" })
	return r.Refused
}

func (s *sim) untilWhole(n *simNode) {
	s.until("it votes again", func() bool {
		leader, _ := s.leader(1)
		return n.Applied(1) > 0 && leader.servers(1) == "n1 n2 n3"
	})
	require.Contains(s.t, n.journal(1).now().Commands, "kept")
	require.Empty(s.t, n.damage.All())
	require.NoError(s.t, n.ended())
}

// replace starts a node with an empty folder.
func (s *sim) replace(n *simNode) *simNode {
	s.stop(n)
	delete(s.logs, n.name)
	require.NoError(s.t, os.RemoveAll(n.cfg.DataDir))
	return s.start(n.name)
}

func TestDamagedLeaderSendsNothingAndYields(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		leader, others := s.compacted()
		s.spoil(leader)
		s.untilWhole(s.replace(others[0]))
		require.Contains(t, leader.damage.All()[1], leader.cfg.DataDir)
		require.False(t, leader.Leads(1))
		require.Empty(t, s.rebuild(others[1], leader, 1))
		s.untilWhole(leader)
	})
}

func TestDamageIsFoundInTheBackground(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		leader, others := s.compacted()
		s.spoil(others[0])
		s.pass(leastRoundRest)
		for _, r := range leader.Groups(t.Context())[1].Replicas {
			require.Equal(t, r.Node == others[0].name, r.Damage != "", r.Node)
		}

		// It can't be opened now, and its node goes on without it.
		s.stop(others[0])
		s.change = func(c *Config) {
			c.NewMachine = func(id GroupID, _ string) (Machine, error) {
				if _, err := os.Stat(filepath.Join(c.DataDir, "damaged", "1")); id == 1 && err == nil {
					return nil, ErrDamaged
				}
				return new(journal), nil
			}
		}
		n := s.start(others[0].name)
		s.until("it is ready", n.isReady)
		s.propose(n, "forwarded")
		require.ErrorContains(t, n.CheckReplicas(), "group 1 has halted")
		require.Empty(t, s.rebuild(n, n, 1))
		s.untilWhole(n)
	})
}

func TestRebuildKeepsAReplicaThatIsNeeded(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		leader, others := s.compacted()
		n := others[0]
		s.stop(others[1])
		require.Contains(t, s.rebuild(leader, n, 1), "would lose its majority")
		require.Contains(t, s.rebuild(leader, others[1], 1), "doesn't run")
		back := s.start(others[1].name)
		s.untilWhole(back)

		s.spoil(leader) // which nobody knows yet
		s.spoil(back)
		require.Contains(t, s.rebuild(leader, n, 1), "no other replica is there and healthy")
		require.Zero(t, n.said("deleting a replica"))
		for _, damaged := range []*simNode{leader, back} {
			require.Empty(t, s.rebuild(n, damaged, 1))
			require.Equal(t, 1, strings.Count(n.servers(1), "?"), "one at a time")
		}
		s.untilWhole(leader)
		s.untilWhole(back)
	})
}

func TestRebuildWaitsForALearnerThatIsAway(t *testing.T) {
	servers := map[string]bool{"n1": true, "n2": true, "n3": false, "n4": false}
	replicas := map[string]ownStatus{"n1": {Role: "leader", Servers: servers}, "n2": {Servers: servers}}
	require.Equal(t, Rebuild{WaitsFor: "n3 to catch up"}, spares("n2", []string{"n1", "n2", "n3"}, replicas))
	require.Zero(t, spares("n2", []string{"n1", "n2"}, replicas), "the directory's other learners never vote")
}

func TestRebuildOfTheDirectorysLeaderKeepsTheFormat(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		for _, n := range s.form(3) {
			require.NoError(t, n.AdoptClusterID("c"))
		}
		leader, others := s.leader(0)
		require.NoError(t, failureOf(leader.Propose(t.Context(), 0, []byte("format 2"))))
		s.pass(2 * time.Second)
		require.Empty(t, s.rebuild(leader, leader, 0))
		require.EqualValues(t, 2, leader.Format())

		s.stop(leader) // while it is empty
		n := s.start(leader.name)
		s.until("it votes again", func() bool { return others[0].servers(0) == "n1 n2 n3" && n.Format() == 2 })
	})
}

func TestSnapshotWaitsForSpace(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		leader, others := s.compacted()
		n, size := others[0], uint64(failureless(leader.group(1).snaps.List())[0].Size)
		n.free.Store(n.space.reserve + size - 7)
		require.Empty(t, s.rebuild(n, n, 1))
		s.until("it waits", func() bool { return len(n.space.Waits()) > 0 })
		require.Equal(t, "copying the leader's state in group 1 waits for 7 B more free disk space on "+n.name, n.space.Waits()[0].String())
		n.free.Add(7)
		s.untilWhole(n)
		require.Empty(t, n.space.Waits())
	})
}

func TestBackgroundWorkStaysAboveTheReserve(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		nodes := s.form(3)
		n, claimed := nodes[0], make(chan error, 1)
		n.free.Store(n.space.reserve + claimMargin + 100)
		done := failureless(n.space.Claim(t.Context(), 1, "first", 60, false))
		go func() {
			done, err := n.space.Claim(t.Context(), 1, "second", 60, false)
			done()
			claimed <- err
		}()
		s.pass(2 * spaceInterval)
		require.Equal(t, "second in group 1 waits for 20 B more free disk space on n1", n.space.Waits()[0].String())
		done()
		require.NoError(t, <-claimed)

		require.True(t, nodes[1].HasSpace(1, "erasing", claimMargin))
		require.False(t, nodes[1].HasSpace(1, "erasing", claimMargin+1<<20))
		require.Equal(t, "erasing in group 1 waits for 8.0 MiB more free disk space on n1", nodes[1].space.Waits()[0].String())

		for _, other := range nodes {
			other.free.Store(other.space.reserve + 100<<30)
		}
		n.free.Store(n.space.reserve + 10<<30 + 100<<20)
		s.pass(2 * spaceInterval)
		require.True(t, nodes[1].HasSpace(1, "erasing", 10<<30))
		require.False(t, nodes[1].HasSpace(1, "erasing", 12<<30-1))
		require.Equal(t, "erasing in group 1 waits for 2.0 GiB more free disk space on n1", nodes[1].space.Waits()[0].String())

		n.free.Store(n.space.reserve - 1)
		s.pass(2 * spaceInterval)
		require.NoError(t, errors.Join(failureOf(n.space.Claim(t.Context(), 1, "deleting", 60, true)), n.ended()))
	})
}

func TestNodeOnAFullDiskWaits(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		_, others := s.compacted()
		s.stop(others[0])
		n := s.open(others[0].name)
		n.free.Store(0)
		n.begin(n.pulse, n.run)
		s.pass(2 * spaceInterval)
		require.False(t, n.Holds(1))
		require.Equal(t, "starting waits for 250 B more free disk space on "+n.name, n.space.Waits()[0].String())
		n.free.Store(250)
		s.untilWhole(n)
	})
}
