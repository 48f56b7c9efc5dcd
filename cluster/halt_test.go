package cluster

import (
	"os"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// fragile is a journal that panics at the command or query "poison".
type fragile struct{ *journal }

func (f fragile) Apply(e Entry) ([][]byte, error) {
	if string(e.Commands[0]) == "poison" {
		panic("poisoned")
	}
	return f.journal.Apply(e)
}

func (f fragile) Query(q []byte) ([]byte, error) {
	if string(q) == "poison" {
		panic("poisoned")
	}
	return f.journal.Query(q)
}

// fragileAt gives two groups to the nodes that are opened from now on, and fragile machines to some.
func (s *sim) fragileAt(nodes ...string) {
	s.change = func(c *Config) {
		if c.Groups = 2; slices.Contains(nodes, c.NodeID) {
			c.NewMachine = func(GroupID, string) (Machine, error) { return fragile{new(journal)}, nil }
		}
	}
}

func (s *sim) restart(n *simNode) *simNode {
	s.stop(n)
	n = s.start(n.name)
	s.pass(5 * time.Second)
	return n
}

// poison forms a cluster, proposes "a" and "poison" in group 1, and returns the nodes that have halted.
func (s *sim) poison() (halted []*simNode, entry uint64) {
	s.form(3)
	leader, _ := s.leader(1)
	entry = s.propose(leader, "a").Index + 1
	_, _ = leader.Propose(s.t.Context(), 1, []byte("poison")) // the outcome depends on who leads
	s.pass(10 * time.Second)
	return slices.DeleteFunc(s.all(), func(n *simNode) bool { return n.group(1).halted() == nil }), entry
}

// allHave proposes "b", and checks what every node then reads in group 1.
func (s *sim) allHave(commands string) {
	s.t.Helper()
	leader, _ := s.leader(1)
	index := s.propose(leader, "b").Index
	for _, n := range s.all() {
		reply, err := n.Query(s.t.Context(), 1, nil, ReadOptions{MinIndex: index})
		require.NoError(s.t, err, n.name)
		require.Equal(s.t, commands, string(reply.Value), n.name)
	}
}

func TestPanicStopsOneGroupUntilItsEntryIsSkipped(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		s.fragileAt("n1", "n2", "n3")
		halted, entry := s.poison()
		require.GreaterOrEqual(t, len(halted), 2)
		require.Equal(t, entry, halted[0].group(1).halted().Entry)
		for _, n := range s.all() {
			require.NoError(t, n.ended())
			require.NoError(t, n.CheckRoutes())
			require.NoError(t, failureOf(n.Propose(t.Context(), 2, []byte("other"))))
			require.ErrorIs(t, failureOf(n.Propose(t.Context(), 1, []byte("x"))), ErrNoLeader)
		}
		require.ErrorContains(t, ApproveSkip(halted[0].cfg.DataDir, 1, entry+1, false), "has not halted")
		last := slices.DeleteFunc(s.all(), func(n *simNode) bool { return slices.Contains(halted[:2], n) })[0]
		require.NoError(t, ApproveSkip(halted[0].cfg.DataDir, 1, entry, false))
		require.Zero(t, s.restart(halted[0]).said("skipping"), "one approval is no majority")
		require.NoError(t, ApproveSkip(halted[1].cfg.DataDir, 1, entry, false))
		s.restart(halted[1])
		s.allHave("a b")

		s.fragileAt() // a release with a fix must not apply what the others have skipped
		last = s.restart(last)
		require.Nil(t, last.group(1).halted())
		s.allHave("a b b")

		s.stop(last)
		delete(s.logs, last.name)
		require.NoError(t, os.RemoveAll(last.cfg.DataDir))
		s.until("it is rebuilt", s.start(last.name).isReady)
		s.allHave("a b b b")
	})
}

// hasty is a fragile journal that answers "poison" before it panics.
type hasty struct{ fragile }

func (h hasty) Apply(e Entry) ([][]byte, error) {
	if string(e.Commands[0]) == "poison" && e.Answer != nil {
		e.Answer([][]byte{nil})
	}
	return h.fragile.Apply(e)
}

func TestEntryThatWasAnsweredIsNeverSkipped(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		s.change = func(c *Config) {
			c.Groups, c.NewMachine = 2, func(GroupID, string) (Machine, error) { return hasty{fragile{new(journal)}}, nil }
		}
		s.form(3)
		leader, others := s.leader(1)
		entry := s.propose(leader, "poison").Index
		s.pass(10 * time.Second)
		require.ErrorContains(t, ApproveSkip(s.restart(leader).cfg.DataDir, 1, entry, true), "was acknowledged")
		for _, n := range others {
			require.NoError(t, n.group(1).marks.set(entry, markForced))
			s.restart(n)
		}
		s.fragileAt()
		for _, n := range s.all() {
			s.restart(n)
		}
		s.allHave("poison b")
	})
}

func TestFixedReleaseAppliesTheEntry(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		s.fragileAt("n1", "n2", "n3")
		s.poison()
		s.fragileAt()
		for _, n := range s.all() {
			s.restart(n)
		}
		s.allHave("a poison b")
	})
}

func TestEntryThatOthersAppliedIsNeverSkipped(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		s.fragileAt("n2")
		halted, entry := s.poison()
		require.Len(t, halted, 1)
		s.propose(halted[0], "forwarded")
		require.ErrorContains(t, halted[0].CheckReplicas(), "group 1 has halted", "a rolling upgrade must stop here")
		require.NoError(t, ApproveSkip(halted[0].cfg.DataDir, 1, entry, false))
		require.NotNil(t, s.restart(halted[0]).group(1).halted())
		s.allHave("a poison forwarded b")
	})
}

func TestPanicOfAQueryFailsOnlyTheQuery(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		s.fragileAt("n1", "n2", "n3")
		for _, n := range s.form(3) {
			require.ErrorContains(t, failureOf(n.Query(t.Context(), 1, []byte("poison"), ReadOptions{Linearizable: true})), "poisoned")
		}
		s.allHave("b")
	})
}

func TestSkipWaitsForAReplicaThatIsDown(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		s.fragileAt("n1", "n2", "n3")
		halted, entry := s.poison()
		s.stop(slices.DeleteFunc(s.all(), func(n *simNode) bool { return slices.Contains(halted[:2], n) })[0])
		for _, force := range []bool{false, true} {
			s.pass(2 * maxApply)
			for _, n := range s.all() {
				require.Zero(t, n.said("skipping"), "the third may have acknowledged the entry")
				require.Equal(t, entry, n.ownStatus()[1].Halt.Entry, "halted, or waiting")
				require.NoError(t, n.CheckReplicas(), "the runbook waits for /readyz before the next node")
			}
			for _, n := range s.all() {
				require.NoError(t, ApproveSkip(n.cfg.DataDir, 1, entry, force))
				s.restart(n)
			}
		}
		s.allHave("a b")
	})
}

func TestReplicaDoesNotApplyWhatAnAbsentOneMayHaveSkipped(t *testing.T) {
	for other, want := range map[mark]bool{markApproved: false, markHalted: true} {
		skip, decided := decideSkip("n3", 7, map[string]ownStatus{
			"n2": {Marks: map[uint64]mark{7: other}},
			"n3": {Marks: map[uint64]mark{7: markHalted}, Servers: map[string]bool{"n1": true, "n2": true, "n3": true}},
		})
		require.False(t, skip)
		require.Equal(t, want, decided, other)
	}
}

// unfit is a journal that panics when its node begins to lead.
type unfit struct{ *journal }

func (unfit) Lead(string) []byte { panic("unfit") }

func TestPanicOfANewLeaderHaltsItsReplica(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		s.change = func(c *Config) {
			c.NewMachine = func(id GroupID, _ string) (Machine, error) {
				if id == 1 {
					return unfit{new(journal)}, nil
				}
				return new(journal), nil
			}
		}
		s.expect = 1
		n := s.start("n1")
		s.until("it halts", func() bool { return n.group(1) != nil && n.group(1).halted() != nil })
		require.Contains(t, n.group(1).halted().Reason, "unfit")
		s.until("it leads the directory", func() bool { return n.Leads(0) })
		require.NoError(t, failureOf(n.Propose(t.Context(), 0, []byte("other"))))
	})
}
