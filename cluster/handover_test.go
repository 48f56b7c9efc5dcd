package cluster

import (
	"context"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster/raftlog"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/logtest"
)

func TestDrainedNodeLeadsNothing(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		nodes := s.form(3)
		leader, others := s.leader(1)
		others[0].cutOff() // which gossip has not noticed: the next one is tried
		leader.Fitness().Drain(true)
		s.until("the other one leads", func() bool { return others[1].Leads(1) })
		others[0].cut.Store(false)
		for i, m := range others[1].Members() {
			require.Equal(t, nodes[i] == leader, m.Drained)
		}
		s.pass(2 * time.Second)

		others[0].Fitness().Drain(true)
		others[1].Fitness().Drain(true)
		s.pass(3 * time.Second)
		term := leader.term(1)
		s.pass(10 * time.Second)
		require.Equal(t, term, leader.term(1), "drained nodes don't hand it to each other")

		s.stop(leader)
		for _, m := range others[0].Members() {
			require.Equal(t, m.ID != leader.name, m.Drained, "one that has stopped is no longer waiting for that")
		}
	})
}

func TestHandoverWaitsForASuccessorThatHasCaughtUp(t *testing.T) {
	for name, begin := range map[string]func(*simNode){
		"drained":  func(n *simNode) { n.Fitness().Drain(true) },
		"low disk": func(n *simNode) { n.free.Store(999); n.lookAtSpace() },
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(t *testing.T, s *sim) {
				s.form(3)
				leader, others := s.leader(1)
				for _, n := range others {
					defer n.journal(1).slowDown()()
				}
				for range 200 {
					s.propose(leader, "a")
				}
				term, began := leader.term(1), time.Now()
				begin(leader)
				s.pass(3 * time.Second)
				require.True(t, leader.Leads(1), "the others have 17 s of entries left")
				others[1].journal(1).slow.Store(false)
				s.until("the one that has caught up leads", func() bool { return others[1].Leads(1) })
				require.Equal(t, term+1, leader.term(1))
				require.Less(t, time.Since(began), roomPause)
			})
		})
	}
}

func TestLeaderThatCannotHandOverGoesOnWorking(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		s.change = func(c *Config) { c.Tuning.ClockPatience = -1 }
		s.form(3)
		leader, others := s.leader(1)
		for _, n := range others {
			n.damage.Note(1, ErrDamaged)
		}
		leader.Fitness().Drain(true)
		s.pass(3 * time.Second)
		j := leader.journal(1)
		j.mu.Lock()
		j.due = "expire"
		j.mu.Unlock()
		s.until("it proposes what is due", func() bool { return len(j.now().Commands) > 0 })
		require.True(t, leader.Leads(1))

		leader.skew.Store(int64(time.Second))
		s.until("a damaged replica is better than a wrong clock", func() bool { return others[0].Leads(1) || others[1].Leads(1) })
	})
}

func TestHaltedReplicaIsNoSuccessor(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		s.fragileAt("n3")
		halted, _ := s.poison()
		require.Len(t, halted, 1)
		leader, _ := s.leader(1)
		require.ErrorIs(t, leader.group(1).handOver([]raft.Server{{ID: "n3"}}, damaged, "a test"), errUnfit)
		s.propose(leader, "b")
	})
}

func TestLeaderWithLittleRoom(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		s.form(3)
		leader, others := s.leader(1)
		for _, n := range others {
			n.free.Store(999)
			n.lookAtSpace()
		}
		term := leader.term(1)
		for _, c := range []struct {
			free         uint64
			grows, small error
		}{{1000, nil, nil}, {999, ErrStorageFull, nil}, {250, ErrStorageFull, nil}, {249, ErrStorageFull, ErrStorageFull}} {
			leader.free.Store(c.free)
			s.pass(spaceInterval)
			free, reserve, low := leader.Space()
			require.Equal(t, []any{c.free, uint64(1000), c.grows != nil}, []any{free, reserve, low})
			require.Equal(t, low, testutil.ToFloat64(leader.metrics.storageFull) == 1)
			require.ErrorIs(t, failureOf(leader.ProposeAll(t.Context(), 1, [][]byte{[]byte("new"), []byte("small")})), c.grows)
			require.ErrorIs(t, failureOf(leader.ProposeAll(t.Context(), 1, [][]byte{[]byte("small"), []byte("stranger")})), c.small)
			s.propose(leader, "stranger")
		}
		require.Equal(t, term, leader.term(1), "nobody has more")
		others[1].free.Store(1000)
		s.pass(5 * time.Second)
		require.Equal(t, term, leader.term(1), "it looks for a successor every ten seconds")
		s.until("the one with room leads", func() bool { return others[1].Leads(1) })
		require.Equal(t, term+1, leader.term(1))
	})
}

func TestLeaderWhoseClockGoesWrong(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		s.change = func(c *Config) { c.Tuning.ClockPatience = -1 }
		nodes := s.form(3)
		leader, _ := s.leader(1)
		term := leader.term(1)
		leader.skew.Store(int64(500 * time.Millisecond))
		s.pass(clockInterval)
		require.Equal(t, time.Now().UnixMilli()+500, func() int64 { s.propose(leader, "a"); return leader.journal(1).now().Stamp }())

		leader.skew.Store(int64(501 * time.Millisecond))
		s.pass(clockInterval + TickInterval)
		require.InDelta(t, 0.501, leader.scraped()["clock_offset_seconds"], 1e-9)
		require.Equal(t, ClockState{Ahead: 501 * time.Millisecond, Off: true}, leader.fit.Clock())
		require.False(t, leader.Leads(1))
		next, _ := s.leader(1)
		require.Equal(t, term+1, next.term(1))

		require.Positive(t, leader.said(`why="this clock is off"`))

		// If no clock is right, the group keeps its leader, who does nothing.
		for _, n := range nodes {
			if n != next && n != leader {
				s.stop(n)
			}
		}
		next.fit.clock.forget()
		leader.fit.clock.forget()
		s.pass(2 * clockInterval)
		require.Equal(t, []any{raft.Leader, false, term + 1}, []any{next.group(1).raft.State(), next.Leads(1), next.term(1)})
		require.ErrorIs(t, next.group(1).admit(), ErrNoLeader)
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		require.ErrorIs(t, failureOf(next.Propose(ctx, 1, nil)), ErrNoLeader)
		require.ErrorIs(t, next.group(1).confirm(), ErrNoLeader)
		leader.skew.Store(0)
		s.until("it leads again", func() bool { return next.Leads(1) })
	})
}

func TestWhenAJumpOfTheClockIsBelieved(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		s.change = func(c *Config) { c.Tuning.ClockPatience = 5 * time.Second }
		nodes := s.form(3)
		leader, others := s.leader(1)
		leads := leader.journal(1).now().Leads
		leader.skew.Store(int64(time.Hour))
		others[0].skew.Store(int64(time.Hour))
		s.pass(5 * time.Second)
		for _, n := range nodes {
			require.True(t, time.Now().Equal(n.clock.now()))
		}
		s.pass(2*clockInterval + time.Second)
		require.Equal(t, time.Hour, time.Until(leader.clock.now()), "it has lasted")
		next, _ := s.leader(1)
		require.Greater(t, next.journal(1).now().Leads, leads, "leases begin anew")

		others[1].skew.Store(int64(time.Hour))
		s.pass(clockInterval + TickInterval)
		require.Equal(t, time.Hour, time.Until(others[1].clock.now()), "most others have that time already")
	})
}

func TestWorkIsSpreadOnlyToNodesThatAreFit(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		s.change = func(c *Config) { c.Groups, c.Tuning.LeaderRest, c.Tuning.ClockPatience = 2, time.Second, -1 }
		nodes := s.form(3)
		n1, n2 := nodes[0], nodes[1]
		n2.Fitness().Drain(true)
		nodes[2].Fitness().Drain(true)
		s.until("n1 leads both", func() bool { return n1.Leads(1) && n1.Leads(2) })
		terms := n1.term(1) + n1.term(2)
		stays := func(why string) {
			s.pass(2500 * time.Millisecond)
			require.Equal(t, terms, n1.term(1)+n1.term(2), why)
		}
		stays("drained")
		n2.free.Store(999)
		n2.lookAtSpace()
		n2.Fitness().Drain(false)
		n2.skew.Store(int64(time.Second))
		s.pass(clockInterval)
		n2.free.Store(1000)
		stays("its clock is off")
		n2.free.Store(999)
		n2.lookAtSpace()
		n2.skew.Store(0)
		s.pass(clockInterval)
		stays("little room")
		n1.mu.Lock()
		n1.members["n2"].meta.Low, n1.members["n2"].meta.Ready = false, false
		n1.mu.Unlock()
		stays("not ready")
		for _, id := range []GroupID{1, 2} {
			defer n2.journal(id).slowDown()()
			for range 60 {
				require.NoError(t, failureOf(n1.Propose(t.Context(), id, []byte("a"))))
			}
		}
		n2.free.Store(1000)
		stays("it has much left to apply")
		n2.journal(1).slow.Store(false)
		n2.journal(2).slow.Store(false)
		s.until("n2 leads one", func() bool { return n2.Leads(1) || n2.Leads(2) })
		terms++
		stays("a difference of one is none")
	})
}

func TestSuccessorsAreVotersThatAreThere(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		s.form(3)
		s.until("n4 is ready", s.start("n4").isReady) // a learner of the directory
		leader, others := s.leader(0)
		successors := func() (names []string) {
			for _, server := range leader.group(0).successors(stoppingNode) {
				names = append(names, string(server.ID))
			}
			return names
		}
		require.Equal(t, []string{others[0].name, others[1].name}, successors())
		others[0].Fitness().Drain(true)
		require.Equal(t, []string{others[1].name, others[0].name}, successors(), "the fittest first")
		require.Equal(t, "learner", leader.Groups(t.Context())[0].Replicas[3].Role)
		s.stop(others[0])
		require.Equal(t, []string{others[1].name}, successors())
	})
}

func TestMoveWaitsForItsNodes(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		nodes := s.form(4)
		n1, n2 := nodes[0], nodes[1]
		s.propose(n1, "a")
		roles := func(id GroupID) (all string) {
			for _, r := range n2.Groups(t.Context())[id].Replicas {
				all += r.Node + map[bool]string{true: "? ", false: " "}[r.Role == "learner"]
			}
			return all
		}
		s.stop(nodes[3])
		to := Placement{Revision: 1, Groups: map[GroupID][]string{0: {"n2", "n3", "n4"}, 1: {"n2", "n3", "n4"}}}
		for _, n := range s.all() {
			require.NoError(t, n.Place(to))
		}
		s.pass(3 * time.Second)
		require.Equal(t, "n1 n2 n3 ", roles(1), "no replica goes before the new one votes")

		n4 := s.start("n4")
		require.NoError(t, n4.Place(to))
		s.until("it has moved", func() bool {
			return roles(1) == "n2 n3 n4 " && !n1.Stores(1) && n4.Holds(1) && !n4.group(1).arriving.Load()
		})
		require.Equal(t, "n1? n2 n3 n4 ", roles(0))
		require.Equal(t, []string{"a"}, n4.journal(1).now().Commands)
		require.NoDirExists(t, n1.cfg.DataDir+"/snapshots/1")
		logtest.RequireLog(t, n1.logs.Group(1), 0, 0, 0)

		to.Revision, to.Folders = 2, map[string]Folder{"n1": {Gone: true}}
		for _, n := range s.all()[1:] {
			require.NoError(t, n.Place(to))
		}
		require.ErrorIs(t, n1.ended(), ErrRemoved, "the others tell it")
		s.until("the directory is without it", func() bool { return roles(0) == "n2 n3 n4 " })
	})
}

// A damaged leader sends no snapshots, so the move would never end.
func TestUnfitLeaderHandsOverDuringAMove(t *testing.T) {
	for name, begin := range map[string]func(*simNode){
		"damaged": func(n *simNode) { n.damage.Note(1, ErrDamaged) },
		"drained": func(n *simNode) { n.Fitness().Drain(true) },
	} {
		simulate(t, func(t *testing.T, s *sim) {
			s.form(3)
			leader, others := s.leader(1)
			term := leader.term(1)
			for _, n := range s.all() {
				require.NoError(t, n.Place(Placement{Revision: 1, Groups: map[GroupID][]string{1: {leader.name, "n8", "n9"}}}))
			}
			begin(leader)
			s.pass(10 * time.Second)
			require.True(t, others[0].Leads(1) || others[1].Leads(1), name)
			require.Equal(t, term+1, leader.term(1), name)
		})
	}
}

func TestLeadersRestBeforeWorkIsSpread(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var o lastLeaders
		for _, step := range []struct {
			leader string
			lasts  time.Duration
		}{{"n1", 0}, {"n1", time.Second}, {"n2", 0}, {"n2", time.Second}} {
			require.Equal(t, step.lasts, o.lasts(map[GroupID]string{1: "n1", 2: step.leader}))
			time.Sleep(time.Second)
		}
	})
}

func TestReplicaGoesOnlyIfTheOthersAreAMajority(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		s.form(3)
		leader, others := s.leader(1)
		g, stays, goes := leader.group(1), others[0].name, others[1].name
		applied := g.apply.applied.Load()
		require.Equal(t, []bool{true, false, false}, []bool{g.caughtUp(t.Context(), stays, applied), g.caughtUp(t.Context(), stays, applied+1), g.caughtUp(t.Context(), "n9", 0)})
		for _, c := range []struct {
			revision      uint64
			away, removed bool
		}{{0, false, false}, {1, true, false}, {1, false, true}} {
			leader.mu.Lock()
			leader.members[stays].gone = c.away
			leader.mu.Unlock()
			more, err := g.settle(t.Context(), &placement{Revision: c.revision, Groups: []placedGroup{{ID: 1, Nodes: []string{leader.name, stays}}}})
			require.NoError(t, err)
			require.Equal(t, []bool{c.removed, c.removed}, []bool{more, g.release(goes) == nil}, c)
		}
		require.ErrorIs(t, others[0].group(1).release("n9"), ErrNoLeader)
	})
}

func TestRemovalOfAReplicaIsFinishedAfterACrash(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		n := s.open("n1")
		n.placed = &placement{Revision: 1, Groups: []placedGroup{{ID: 1, Nodes: []string{"n2"}, Founders: []string{"n1"}}, {ID: 2, Founders: []string{"n1"}}}}
		require.NoError(t, os.MkdirAll(n.cfg.DataDir+"/groups/1", 0o700))
		require.NoError(t, n.logs.Group(1).StoreLogs(logtest.Entries(1, 3, 1)))
		require.NoError(t, n.dropping(1, true))
		require.NotContains(t, string(failureless(n.placementJSON())), "dropping")
		s.stop(n)

		n = s.open("n1")
		require.NoError(t, n.form(t.Context()))
		require.Equal(t, []bool{false, false}, []bool{n.Holds(1), n.Stores(1)})
		logtest.RequireLog(t, n.logs.Group(1), 0, 0, 0)
		require.Empty(t, n.placed.Dropping)
		require.Equal(t, []placedGroup{{ID: 1, Nodes: []string{"n2"}}, {ID: 2, Founders: []string{"n1"}}}, n.placed.Groups, "it must not found the group a second time")
	})
}

// Raft refuses every command at once while a handover lasts.
func TestLeaderDoesNotSpinDuringAHandover(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		s.form(3)
		leader, others := s.leader(1)
		others[0].cutOff()
		s.propose(leader, "a") // which the successor has to get first
		s.pass(0)              // if the pipeline breaks during the handover, Raft ends that at once
		leader.group(1).raft.LeadershipTransferToServer(raft.ServerID(others[0].name), "")
		s.pass(0)
		j := leader.journal(1)
		j.mu.Lock()
		j.due = "expire"
		j.mu.Unlock()
		s.pass(5 * TickInterval)
		require.EqualValues(t, 5, j.offers.Load())
		s.until("it is proposed after all", func() bool { return len(j.now().Commands) == 2 })
	})
}

func TestNodeThatStopsHandsOver(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		s.change = func(c *Config) { c.Groups = 2 }
		nodes := s.form(3)
		for _, n := range nodes[1:] {
			n.Fitness().Drain(true)
		}
		n1 := nodes[0]
		s.until("n1 leads all", func() bool { return n1.Leads(0) && n1.Leads(1) && n1.Leads(2) })
		for _, n := range nodes[1:] {
			n.Fitness().Drain(false)
		}
		s.pass(time.Second)
		groups, connection, began := n1.localGroups(), n1.peerByID("n2"), time.Now()
		s.stop(n1)
		s.pass(0)
		for _, g := range groups {
			require.True(t, nodes[1].Leads(g.id) || nodes[2].Leads(g.id), g.id)
			// Not by State: a message that Raft handles while it shuts down sets that back to Follower.
			require.ErrorIs(t, g.raft.Snapshot().Error(), raft.ErrRaftShutdown)
			require.EqualValues(t, 1, g.machine.(*journal).closes.Load())
		}
		require.Less(t, time.Since(began), TickInterval, "nobody waits for a timeout")
		require.True(t, connection.closed)
		require.ErrorIs(t, n1.logs.Group(9).StoreLogs(logtest.Entries(1, 1, 1)), raftlog.ErrClosed)
		require.ErrorIs(t, n1.group(1).batch.propose(t.Context(), [][]byte{nil}, make([]Reply, 1)), ErrClosed)
	})
}

func TestNodeThatStopsChoosesLikeADrain(t *testing.T) {
	for lags := range 2 {
		simulate(t, func(t *testing.T, s *sim) {
			s.form(3)
			leader, others := s.leader(1)
			defer others[lags].journal(1).slowDown()()
			for range 200 {
				s.propose(leader, "a")
			}
			// The slow replica may have made each quorum. In an idle group, Raft sends the other one batch per commitTimeout.
			s.until("the fast replica has caught up", func() bool { return len(others[1-lags].journal(1).now().Commands) == 200 })
			term := leader.term(1)
			s.stop(leader)
			s.pass(0)
			// Not by Leads: the successor's first entry may have to wait for the slow replica.
			require.Equal(t, raft.Leader, others[1-lags].group(1).raft.State())
			require.Equal(t, term+1, others[1-lags].term(1))
		})
	}
}

func TestWorkIsSpreadOneGroupAtATime(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		s.change = func(c *Config) { c.Groups, c.Tuning.LeaderRest = 4, 4*time.Second }
		nodes := s.form(2)
		n1, n2 := nodes[0], nodes[1]
		led := func() (ids []GroupID) {
			for id := range GroupID(5) {
				if n1.Leads(id) {
					ids = append(ids, id)
				}
			}
			return ids
		}
		n2.Fitness().Drain(true)
		s.until("n1 leads all", func() bool { return len(led()) == 5 })
		n2.Fitness().Drain(false)
		s.pass(time.Second)
		require.Len(t, led(), 5, "the leaders rest first")
		s.until("one has moved", func() bool { return len(led()) < 5 })
		s.pass(3 * time.Second)
		require.Equal(t, []GroupID{0, 2, 3, 4}, led())
		require.NoError(t, n1.Place(Placement{Revision: 1, Groups: map[GroupID][]string{5: {"n9"}}}))
		s.pass(6 * time.Second)
		require.Len(t, led(), 4, "nothing moves while a group has no leader")
	})
}
