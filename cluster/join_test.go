package cluster

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/memberlist"
	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"
)

// Only a node that has promised to found a cluster can't have acknowledged anything under its id before.
func TestFounderThatMissedTheFormation(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		s.change = func(c *Config) { c.BeforeJoin = func(context.Context) error { return errors.New("checked") } }
		n1, n2, n3 := s.open("n1"), s.open("n2"), s.open("n3")
		want := place("f", map[string]string{"n1": "n1", "n2": "n2"}, 1, 2)
		b := failureless(json.Marshal(want))
		require.NoError(t, errors.Join(n1.promise(b), n2.promise(b), n1.formed(b)))
		require.Equal(t, [][]*peer{nil, {n2.peerByID("n1")}}, [][]*peer{n1.formedPeers(), n2.formedPeers()})

		n1.identity.Succeeds = "old"
		require.NoError(t, n2.learnPlacement(t.Context()))
		require.Nil(t, n2.placed, "nobody may join yet")
		require.NoError(t, errors.Join(n1.Succeeded(), n2.learnPlacement(t.Context())))
		require.Equal(t, want, n2.placed)
		require.EqualError(t, n3.learnPlacement(t.Context()), "checked")
		n3.cfg.BeforeJoin, n3.cfg.Admit = nil, func(context.Context) (uint32, error) { return 7, errors.New("refused") }
		require.EqualError(t, n3.learnPlacement(t.Context()), "refused")
		n3.cfg.Admit = nil
		require.ErrorIs(t, n3.learnPlacement(t.Context()), ErrNoLeader)
		require.Equal(t, []any{identity{NodeID: "n3"}, (*placement)(nil)}, []any{n3.identity, n3.placed})
		s.stop(n1)
		require.Empty(t, n2.formedPeers())
	})
}

func TestNewcomerAsksTheLeadersOfItsGroups(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		n := s.open("n1")
		var asked []GroupID
		s.scripted("n2", methodRejoin, func(id GroupID, payload []byte) ([]byte, error) {
			require.JSONEq(t, `{"node":"n1","addr":"n1"}`, string(payload))
			asked = append(asked, id)
			return nil, map[GroupID]error{3: ErrOverloaded}[id]
		})
		own := []string{"n1"}
		p := &placement{Groups: []placedGroup{{ID: 0}, {ID: 1}, {ID: 2, Nodes: own}, {ID: 3, Nodes: own}}}
		for _, g := range p.Groups {
			n.hears("n2", g.ID, 0)
		}
		require.EqualError(t, n.rejoin(t.Context(), p), "group 3: too many commands are waiting")
		require.ElementsMatch(t, []GroupID{0, 2, 3}, asked)
	})
}

func TestNoFormationWithALapsedPromise(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		s.expect = 2
		n := s.open("n1")
		var meanwhile func()
		s.scripted("n2", methodPromise, func(GroupID, []byte) ([]byte, error) { meanwhile(); return nil, nil })
		for _, meanwhile = range []func(){func() { n.promisedUntil = time.Now() }, func() { n.promised = "another" }} {
			require.EqualError(t, n.coordinate(t.Context()), "the promises have lapsed")
		}
		require.EqualError(t, n.coordinate(t.Context()), "promised to another coordinator")
		s.pass(formPromise)
		meanwhile = func() {}
		require.NoError(t, n.coordinate(t.Context()))
		require.Equal(t, []any{[]string{"n1", "n2"}, 1}, []any{n.Voters(1), n.said("tell a node that the cluster is formed")})
	})
}

func TestWhichGroupsANodeFounds(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		s.noElections()
		for name, want := range map[string][]string{"first": {"", "first x", "first y"}, "late": {"", "", "late z"}, "revised": {"", "", "revised z"}} {
			n := s.open(name)
			require.NoError(t, n.openGroups(&placement{
				Nodes: map[string]string{name: name, "x": "x", "y": "y"}, Late: name == "late", Revision: map[string]uint64{"revised": 1}[name],
				Groups: []placedGroup{{ID: 0, Nodes: []string{"x"}}, {ID: 1, Nodes: []string{name, "x"}}, {ID: 2, Nodes: []string{name, "y"}, Founders: []string{name, "z"}}, {ID: 3}},
			}))
			require.Equal(t, want, []string{n.servers(0), n.servers(1), n.servers(2)})
			require.False(t, n.Holds(3))
		}
	})
}

func TestVoterThatHasLostItsFolderLearnsFirst(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		s.form(3)
		leader, others := s.leader(1)
		g, lost := leader.group(1), others[0]
		learning := strings.Replace("n1 n2 n3", lost.name, lost.name+"?", 1)
		lost.cutOff()
		require.NoError(t, failureOf(others[1].peerByID(leader.name).call(t.Context(), methodRejoin, 1, fmt.Appendf(nil, `{"node":%q}`, lost.name))))
		require.Equal(t, learning, leader.servers(1))
		s.propose(leader, "a")
		_, before := leader.LogRange(1)
		learner := raft.Server{ID: raft.ServerID(lost.name)}
		require.False(t, g.promote(t.Context(), learner))
		require.False(t, g.promote(t.Context(), raft.Server{ID: "n9"}))
		_, after := leader.LogRange(1)
		require.Equal(t, []any{learning, before + 1}, []any{leader.servers(1), after}, "a barrier for the one that is there")
		lost.cut.Store(false)
		s.until("it votes again", func() bool { return leader.servers(1) == "n1 n2 n3" })
	})
}

func TestWhichNodesGetAReplica(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		n := s.lone()
		for id := range GroupID(2) {
			require.NoError(t, failureOf(n.Propose(t.Context(), id, []byte("format 2"))))
		}
		const old = "node n2 knows formats up to 1"
		for i, c := range []struct {
			revision         uint64
			n2               member
			directory, other string
		}{
			{0, member{meta: meta{Format: 2}}, "n1", "n1"},
			{1, member{meta: meta{Format: 2, Formed: true}, gone: true}, "n1", "n1"},
			{1, member{meta: meta{Format: 1, Formed: true}}, "n1", "n1"},
			{1, member{meta: meta{Format: 2}}, "n1", "n1 n2?"},
			{1, member{meta: meta{Format: 2, Formed: true}}, "n1 n2?", "n1 n2?"},
		} {
			n.mu.Lock()
			n.members["n2"], n.placed.Revision, n.placed.Groups[1].Nodes = &c.n2, c.revision, []string{"n1", "n2"}
			n.mu.Unlock()
			require.Equal(t, i >= 3, n.tend(t.Context()), "%d: there is more to do soon", i)
			require.Equal(t, []string{c.directory, c.other}, []string{n.servers(0), n.servers(1)}, i)
		}
		require.Equal(t, 2, n.said(old))

		// The directory keeps a node that was removed until it is gone.
		g, learner := n.group(0), raft.Server{ID: "n2", Suffrage: raft.Nonvoter}
		removed := &placement{Folders: map[string]Folder{"n2": {Gone: true}}}
		require.False(t, failureless(g.takeFrom(learner, removed)))
		n.mu.Lock()
		delete(n.members, "n2")
		n.cfg.Format = 3
		n.mu.Unlock()
		require.EqualValues(t, 2, n.CommonFormat(), "it may come back with an earlier release")
		require.False(t, failureless(g.takeFrom(learner, new(placement))))
		require.True(t, failureless(g.takeFrom(learner, removed)))
		require.EqualValues(t, 3, n.CommonFormat())
		require.ErrorIs(t, failureOf(g.takeFrom(raft.Server{ID: "n1"}, removed)), ErrNoLeader, "nobody can take over")
	})
}

func TestReplicaComesAndGoes(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		s.noElections()
		n := s.open("n1")
		var releases []error
		s.scripted("n2", methodReleased, func(id GroupID, payload []byte) (_ []byte, err error) {
			require.Equal(t, []any{GroupID(2), "n1"}, []any{id, string(payload)})
			err, releases = releases[0], releases[1:]
			return nil, err
		})
		n.cfg.NewMachine = func(id GroupID, _ string) (Machine, error) {
			return new(journal), map[GroupID]error{1: io.EOF}[id]
		}
		n.placed = &placement{Groups: []placedGroup{{ID: 1, Nodes: []string{"n1"}}, {ID: 2, Nodes: []string{"n1"}}}}
		n.followPlacement(t.Context())
		require.False(t, n.Holds(2), "nothing has been changed")

		n.placed.Revision = 1
		n.hears("n2", 2, 9)
		for range 2 {
			n.followPlacement(t.Context())
			require.Equal(t, []any{false, true, "n2"}, []any{n.Holds(1), n.group(2).arriving.Load(), n.LeaderOf(2)})
		}
		require.Equal(t, 2, n.said(`group=1 err="open group 1: EOF"`))
		n.hears("n2", 2, 0)
		n.followPlacement(t.Context())
		require.Equal(t, []any{false, ""}, []any{n.group(2).arriving.Load(), n.LeaderOf(2)}, "now its own Raft says who leads")

		require.NoError(t, n.Place(Placement{Revision: 2, Groups: map[GroupID][]string{2: {"n2"}}}))
		require.Equal(t, "n2", n.LeaderOf(2))
		j := n.journal(2)
		for _, step := range []struct {
			releases      []error
			holds, stores bool
		}{{[]error{ErrNoLeader}, true, true}, {[]error{nil, ErrNoLeader}, false, true}, {nil, true, true}, {[]error{nil, nil}, false, false}} {
			releases = step.releases
			n.followPlacement(t.Context())
			require.Equal(t, []any{step.holds, step.stores, 0}, []any{n.Holds(2), n.Stores(2), len(releases)}, step)
		}
		require.Equal(t, []any{int32(1), nil}, []any{j.closes.Load(), n.ended()})

		require.NoError(t, errors.Join(n.dropping(3, true), n.dropping(4, true), n.dropping(5, true), n.dropping(4, false), n.loadPlacement()))
		require.Equal(t, []GroupID{3, 5}, n.placed.Dropping)

		require.NoError(t, os.Mkdir(n.cfg.DataDir+"/groups/2", 0o700))
		n.followPlacement(t.Context())
		n.journal(2).broken, releases = io.EOF, []error{nil}
		n.followPlacement(t.Context())
		require.EqualError(t, n.ended(), "drop the replica of group 2: EOF")
	})
}

// What a node can't store, it does not act on.
func TestNodeWhoseFolderTakesNothing(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		n := s.open("n1")
		n.cfg.Admit = func(context.Context) (uint32, error) { return 1, nil }
		n.identity.Succeeds, n.members["n2"] = "old", &member{gossip: "there", gone: true}
		before, p := n.identity, place("f", map[string]string{"n1": "n1"}, 1, 1)
		n.cfg.DataDir += "/missing"
		for i, err := range []error{n.AdoptClusterID("one"), n.Succeeded(), n.HoldFormat(true), n.admitted(t.Context(), p), n.promise(failureless(json.Marshal(p))), n.keepPlacement(p)} {
			require.ErrorIs(t, err, os.ErrNotExist, i)
		}
		require.Equal(t, []any{before, "", (*placement)(nil)}, []any{n.identity, n.promised, n.placed})
		n.placed = p
		n.rememberAddresses()
		require.ErrorIs(t, n.Place(Placement{Revision: 1, Groups: map[GroupID][]string{1: {"n2"}}}), os.ErrNotExist)
		require.ErrorIs(t, n.dropping(1, true), os.ErrNotExist)
		require.Equal(t, place("f", map[string]string{"n1": "n1"}, 1, 1), n.placed)
	})
}

// deafGossip counts a node's attempts to reach others, which all fail.
type deafGossip struct {
	*memberlist.MockTransport
	dials *atomic.Int32
}

func (d deafGossip) DialAddressTimeout(memberlist.Address, time.Duration) (net.Conn, error) {
	d.dials.Add(1)
	return nil, errors.New("no route")
}

func TestHowOftenMissingNodesAreSought(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		s.apart = true
		for i, c := range []struct {
			expect          int
			company, ready  bool
			tries, warnings int
		}{{2, false, true, 13, 1}, {1, false, true, 13, 0}, {2, true, false, 13, 0}, {2, true, true, 2, 0}} {
			var network memberlist.MockNetwork
			var dials atomic.Int32
			s.expect, s.change = c.expect, func(cfg *Config) {
				own := cfg.Tuning.Gossip
				cfg.Join, cfg.Tuning.Gossip = []string{"127.0.0.1:9"}, func(c *memberlist.Config) {
					own(c)
					c.Transport = deafGossip{network.NewTransport(c.Name), &dials}
				}
			}
			n := s.open(fmt.Sprint("n", i))
			if c.company {
				other := failureless(memberlist.Create(&memberlist.Config{
					Name: "other", Transport: network.NewTransport("other"), ProtocolVersion: memberlist.ProtocolVersion2Compatible, TCPTimeout: time.Second, LogOutput: io.Discard,
				}))
				require.NoError(t, errors.Join(failureOf(other.Join([]string{n.GossipAddr()})), other.Shutdown()))
			}
			if c.ready {
				close(n.ready)
			}
			s.pass(0)
			n.begin(n.keepJoining)
			s.pass(10 * time.Second)
			require.Zero(t, n.said("no other node answers"))
			s.pass(2 * time.Second)
			require.Equal(t, []int{c.tries, c.warnings}, []int{int(dials.Load()), n.said("no other node answers")}, c)

			refusal := n.refuse("it is not wanted")
			require.Equal(t, []error{refusal, refusal}, []error{failureOf(n.JoinPeers(nil)), n.ended()})
			s.stop(n)
		}
	})
}

func TestNextStepOfAChangeComesSoon(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		n := s.open("n1")
		require.NoError(t, n.keepPlacement(place("f", map[string]string{"n1": "n1"}, 0, 1)))
		n.begin(n.run)
		s.until("it is ready", n.isReady)
		joins := func(name string) { n.noteMember(gossipOf(name, meta{Raft: name, Format: 2, Formed: true}), "joined") }
		joins("n2")
		s.until("n2 learns", func() bool { return n.servers(0) == "n1 n2?" })
		joins("n3")
		s.pass(TickInterval)
		require.Equal(t, "n1 n2? n3?", n.servers(0))
		s.pass(TickInterval)
		joins("n4")
		s.pass(900 * time.Millisecond)
		require.Equal(t, "n1 n2? n3?", n.servers(0), "at rest it looks once a second")
		s.pass(TickInterval)
		require.Equal(t, "n1 n2? n3? n4?", n.servers(0))
	})
}

func TestNodeIsToldThatItsFolderIsVoid(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		n1, n2 := s.open("n1"), s.open("n2")
		n2.identity.Incarnation = 11
		p := place("f", map[string]string{"n1": "n1", "n2": "n2"}, 1, 1)
		require.NoError(t, errors.Join(n1.keepPlacement(p), n2.keepPlacement(p)))
		connection := n1.peerByID("n2")
		require.NoError(t, n1.Place(Placement{Revision: 1, Folders: map[string]Folder{"n2": {Incarnation: 12}}}))
		require.ErrorContains(t, n2.ended(), "node n2 does not belong to the cluster any more")
		require.ErrorContains(t, n2.ended(), "empty the data folder "+n2.cfg.DataDir)
		require.Equal(t, []any{true, 0}, []any{connection.closed, len(n1.port.conns)})
	})
}
