package cluster

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/hashicorp/memberlist"
	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/testing/freeport"
)

func TestPromiseBindsANode(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		n := s.open("n1")
		formation := func(id, addr string) []byte {
			return failureless(json.Marshal(place(id, map[string]string{"n1": addr}, 1, 1)))
		}
		a, b := formation("a", "n1"), formation("b", "n1")
		require.EqualError(t, n.promise(formation("a", "elsewhere")), "known by another address")
		require.NoError(t, n.promise(a))
		require.NoError(t, n.promise(a))
		s.pass(5*time.Second - 1)
		require.EqualError(t, n.promise(b), "promised to another coordinator")
		require.EqualError(t, n.formed(b), "formed without this node's promise")
		s.pass(1)
		require.NoError(t, n.promise(b))

		s.stop(n)
		n = s.open("n1")
		require.Equal(t, []any{map[GroupID][]string(nil), []string(nil), uint64(0), []byte(nil)}, []any{n.Placement(), n.Voters(1), n.Revision(), failureless(n.placementJSON())})
		require.NoError(t, n.Place(Placement{Revision: 1}))
		require.Error(t, n.formed(a))
		require.NoError(t, n.formed(b))
		require.NoError(t, n.formed(b))
		require.EqualError(t, n.promise(b), "already in a cluster")
		require.EqualError(t, n.keepPlacement(&placement{ID: "a"}), "already in a cluster")
		require.True(t, n.members["n1"].meta.Formed)
	})
}

func TestWhoFormsACluster(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		waiting := s.open("a") // to be added later
		s.expect = 3
		s.stop(s.open("b"))
		n1, n2 := s.open("n1"), s.open("n2")
		s.stop(s.open("n4"))
		for _, n := range s.all() {
			require.NoError(t, n.coordinate(t.Context()))
			require.Empty(t, n.promised, "too few")
		}
		n3 := s.open("n3")
		for range 20 { // members come in any order
			require.NoError(t, errors.Join(n2.coordinate(t.Context()), waiting.coordinate(t.Context())))
		}
		require.Empty(t, n2.promised+waiting.promised, "the lowest id coordinates")

		n3.cut.Store(true)
		require.ErrorContains(t, n1.coordinate(t.Context()), "node n3")
		require.Nil(t, n1.placed)
		n3.cut.Store(false)
		s.pass(formPromise)
		require.NoError(t, n1.coordinate(t.Context()))
		all := []string{"n1", "n2", "n3"}
		for _, n := range []*simNode{n1, n2, n3} {
			require.Equal(t, &placement{
				ID: fmt.Sprint("n1-", time.Now().UnixMilli()), Nodes: map[string]string{"n1": "n1", "n2": "n2", "n3": "n3"}, Groups: []placedGroup{{ID: 0, Nodes: all}, {ID: 1, Nodes: all}},
				Format: 2,
			}, n.placed)
		}
		s.expect = 1
		late := s.open("m")
		require.NoError(t, late.coordinate(t.Context()))
		require.Empty(t, late.promised, "there is a cluster already")
	})
}

// A node that is added with a copy of the first node's settings must not found a second cluster.
func TestNoFormationBeforeTheFirstRoundOfJoins(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		s.expect, s.change = 1, func(c *Config) { c.Join = []string{"127.0.0.1:9"} }
		n := s.open("n2")
		require.NoError(t, n.coordinate(t.Context()))
		require.Empty(t, n.promised)
		n.begin(n.keepJoining)
		s.pass(0)
		require.NoError(t, n.coordinate(t.Context()))
		require.NotNil(t, n.placed, "nobody is there, as when a single node joins its own name")
	})
}

func TestNewcomerIsChecked(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		n1 := s.form(1)[0]
		require.NoError(t, n1.AdoptClusterID("one"))
		require.ErrorContains(t, n1.AdoptClusterID("two"), "belongs to cluster one, this cluster is two")
		require.NoError(t, failureOf(n1.Propose(t.Context(), 0, []byte("format 2"))))
		s.pass(time.Second)

		unfit := errors.New("another key")
		for want, change := range map[error]func(*Config){
			unfit:        func(c *Config) { c.BeforeJoin = func(context.Context) error { return &UnfitError{unfit} } },
			errJoinToken: func(c *Config) { c.Keys.JoinTokens = []string{"other"} },
			errOtherCluster: func(c *Config) {
				require.NoError(t, os.WriteFile(c.DataDir+"/node.json", []byte(`{"node_id":"n3","cluster_id":"two"}`), 0o600))
			},
		} {
			require.NoError(t, errors.Join(os.RemoveAll(s.dir+"/n3"), os.Mkdir(s.dir+"/n3", 0o700)))
			s.change = change
			n := s.start("n3")
			require.ErrorIs(t, n.ended(), want)
			require.ErrorContains(t, n.ended(), want.Error())
			s.stop(n)
		}

		var calls []string
		s.change = func(c *Config) {
			c.BeforeJoin = func(context.Context) error {
				if calls = append(calls, "check"); len(calls) == 1 {
					return errors.New("not yet")
				}
				return nil
			}
			c.Admit = func(context.Context) (uint32, error) {
				calls = append(calls, "admit")
				return 4, nil
			}
		}
		n2 := s.start("n2")
		s.until("n2 is ready", n2.isReady)
		require.Equal(t, []string{"check", "check", "admit"}, calls[:3])
		require.NoError(t, n2.admitted(t.Context(), &placement{}))
		require.NotContains(t, calls[3:], calls[2], "a folder is admitted once")
		require.Equal(t, []any{true, uint32(4)}, []any{n2.placed.Late, n1.members["n2"].meta.Incarnation})
		require.NotContains(t, string(failureless(n2.placementJSON())), "late")
		require.JSONEq(t, `{"node_id":"n2","incarnation":4}`, string(failureless(os.ReadFile(s.dir+"/n2/node.json"))))

		require.ErrorIs(t, n2.group(0).takeIn([]byte(`{"node":"n1"}`)), ErrNoLeader)
		require.ErrorIs(t, n1.group(0).takeIn([]byte(`{}`)), errShortFrame)
		for _, warnings := range []int{1, 1, 1, 2} { // it asks again and again
			require.ErrorContains(t, n1.group(0).takeIn([]byte(`{"node":"n9"}`)), "node n9 knows formats up to 1, and group 0 uses 2")
			require.Equal(t, warnings, n1.said("a node can't learn a group"))
			s.pass(5 * time.Second)
		}
		require.Equal(t, map[string]string{"n2": n2.GossipAddr(), "n3": n2.GossipAddr()}, n1.placed.Gossip)
		require.NotContains(t, string(failureless(n1.placementJSON())), "gossip")
	})
}

// gossipOf is what a node says about itself.
func gossipOf(name string, m meta) *memberlist.Node {
	return &memberlist.Node{Name: name, Meta: failureless(json.Marshal(m))}
}

func TestWhatANodeSaysAboutItself(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		s.change = func(c *Config) { c.AdminURL, c.Region, c.Zone, c.Version = "admin", "eu", "a", "v1" }
		born := time.Now().UnixMilli()
		n := s.form(1)[0]
		require.NoError(t, errors.Join(n.AdoptClusterID("one"), n.HoldFormat(true)))
		n.Fitness().Drain(true)
		n.free.Store(0)
		n.lookAtSpace()
		delegate := (*gossipDelegate)(n.Node)
		said := delegate.NodeMeta(maxMetaBytes)
		require.JSONEq(t, fmt.Sprintf(`{"r":"n1","h":"http://n1","a":"admin","g":"eu","z":"a","v":"v1","c":"one","b":%d,"e":1,"n":1,"f":true,"l":true,"k":2,"u":1,"o":1,"y":true,"d":true,"s":1}`, born), string(said))
		require.Equal(t, said, delegate.NodeMeta(len(said)))
		short := delegate.NodeMeta(len(said) - 1)
		require.Len(t, short, len(said)-len(`,"s":1`))
		require.Nil(t, delegate.NodeMeta(len(short)-1))
		require.NoError(t, n.Place(Placement{Revision: 1, Folders: map[string]Folder{"n1": {Leaves: true}}}))
		require.Equal(t, []Member{{
			ID: "n1", State: "alive", RaftAddr: "n1", HTTPURL: "http://n1", AdminURL: "admin", Region: "eu", Zone: "a", Version: "v1", Format: 2,
			HoldsFormat: true, Since: time.UnixMilli(born).UTC(), Ready: true, Leaves: true, Drained: true, FoundsAlone: true,
		}}, n.Members())
	})
}

func TestWhomANodeMergesWith(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		s.apart = true
		n, now := s.open("n1"), time.Now().UnixMilli()
		s.open("n2")
		s.change = func(c *Config) { c.NodeID = "n1" }
		s.open("twin")
		dead := gossipOf("n1", meta{Raft: "twin"})
		deadStranger := gossipOf("n2", meta{Raft: "n2", Cluster: "b"})
		dead.State, deadStranger.State = memberlist.StateDead, memberlist.StateDead
		const taken, apart, groups = "is taken", "belongs to cluster", "--groups"
		for name, c := range map[string]struct {
			peer            *memberlist.Node
			own             string
			formed, company bool
			refusal         string
		}{
			"another program":              {peer: gossipOf("n2", meta{Groups: 5})},
			"itself":                       {peer: gossipOf("n1", meta{Raft: "n1", Groups: 5})},
			"an older node of its name":    {peer: gossipOf("n1", meta{Raft: "twin", Born: now - 1}), refusal: taken},
			"one that is no older":         {peer: gossipOf("n1", meta{Raft: "twin", Born: now})},
			"one that is dead":             {peer: dead},
			"its former self":              {peer: gossipOf("n1", meta{Raft: "gone"})},
			"whose address another has":    {peer: gossipOf("n1", meta{Raft: "n2"})},
			"of the same cluster":          {peer: gossipOf("n2", meta{Raft: "n2", Cluster: "a"}), own: "a"},
			"of no cluster yet":            {peer: gossipOf("n2", meta{Raft: "n2"}), own: "a"},
			"of the one that it will join": {peer: gossipOf("n2", meta{Raft: "n2", Cluster: "a", Groups: 1})},
			"of another cluster":           {peer: gossipOf("n2", meta{Raft: "n2", Cluster: "b"}), own: "a", refusal: apart},
			"that was of another":          {peer: deadStranger, own: "a"},
			"while it has company":         {peer: gossipOf("n2", meta{Raft: "n2", Groups: 2}), company: true, refusal: groups},
			"with more groups":             {peer: gossipOf("n2", meta{Raft: "n2", Groups: 2}), refusal: groups},
			"which it has already":         {peer: gossipOf("n2", meta{Raft: "n2", Groups: 2, Formed: true})},
			"than a cluster that exists":   {peer: gossipOf("n2", meta{Raft: "n2", Groups: 2}), formed: true},
		} {
			n.identity.ClusterID, n.placed, n.refused, n.members["n3"] = c.own, nil, nil, &member{gone: !c.company}
			if c.formed {
				n.placed = new(placement)
			}
			err := (*gossipDelegate)(n.Node).NotifyMerge([]*memberlist.Node{{Name: "stranger"}, gossipOf("n1", meta{Raft: "n1"}), c.peer})
			if c.refusal == "" {
				require.NoError(t, err, name)
			} else {
				require.ErrorContains(t, err, c.refusal, name)
			}
			require.Equal(t, c.refusal != "" && c.refusal != apart && !c.company, n.refused != nil, "%s: the one that is alone yields", name)
		}

		conflict := func(name string, m meta) error {
			(*gossipDelegate)(n.Node).NotifyConflict(gossipOf(name, meta{}), gossipOf(name, m))
			return n.ended()
		}
		require.NoError(t, conflict("n2", meta{Raft: "twin"}))
		require.NoError(t, conflict("n1", meta{Raft: "twin", Born: now}))
		require.NoError(t, conflict("n1", meta{Raft: "gone"}))
		require.Equal(t, 1, n.said("another node has this node's id and should end"))
		require.ErrorContains(t, conflict("n1", meta{Raft: "twin", Born: now - 1}), taken)
	})
}

func TestNodeEndsInAClusterOfALaterFormat(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		s.apart = true
		n := s.open("n1")
		require.NoError(t, n.AdoptClusterID("a"))
		n.noteMember(gossipOf("n2", meta{Raft: "n2", Cluster: "a", Used: 2}), "joined")
		n.noteMember(gossipOf("n3", meta{Raft: "n3", Cluster: "b", Used: 3}), "joined")
		require.NoError(t, n.ended())
		n.noteMember(gossipOf("n2", meta{Raft: "n2", Cluster: "a", Used: 3, Version: "v3"}), "")
		require.ErrorContains(t, n.ended(), `uses format 3, and this release knows formats up to 2: start the release of node "n2" (v3)`)
		n.fail(errors.New("a later failure"))
		require.ErrorContains(t, n.ended(), "uses format 3")

		newcomer := s.open("n4")
		newcomer.noteMember(gossipOf("n3", meta{Raft: "n3", Cluster: "b", Used: 3}), "joined")
		require.ErrorContains(t, newcomer.ended(), "uses format 3")
	})
}

func TestFormatThatAllNodesKnow(t *testing.T) {
	for name, c := range map[string]struct {
		other           *member
		common, present uint8
	}{
		"the same":            {&member{meta: meta{Format: 3, Ready: true}}, 3, 3},
		"a later one":         {&member{meta: meta{Format: 4, Ready: true}}, 3, 3},
		"an earlier one":      {&member{meta: meta{Format: 2, Ready: true}}, 2, 2},
		"starting":            {&member{meta: meta{Format: 3}}, 1, 3},
		"holding":             {&member{meta: meta{Format: 3, Ready: true, Hold: 1}}, 1, 3},
		"away":                {&member{meta: meta{Format: 2, Ready: true}, gone: true}, 1, 3},
		"not heard of at all": {nil, 1, 3},
	} {
		n := &Node{cfg: Config{NodeID: "n1", Format: 3}, placed: &placement{Nodes: map[string]string{"n1": "", "n2": ""}}, members: map[string]*member{}}
		if c.other != nil {
			n.members["n2"] = c.other
		}
		require.Equal(t, []uint8{c.common, c.present}, []uint8{n.CommonFormat(), n.PresentFormat()}, name)
		n.members["n1"] = &member{} // what it has said about itself may be out of date
		require.Equal(t, []uint8{c.common, c.present}, []uint8{n.CommonFormat(), n.PresentFormat()}, name)
		for i := range 20 { // members come in any order
			n.members[fmt.Sprint("m", i)] = &member{meta: meta{Format: 3, Ready: true}}
			require.Equal(t, []uint8{c.common, c.present}, []uint8{n.CommonFormat(), n.PresentFormat()}, name)
		}
		n.identity.HoldFormat = 1
		require.EqualValues(t, 1, n.CommonFormat(), name)
	}
}

func TestAddressesOfNodes(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		n := s.open("n1")
		address := func(id raft.ServerID) string { return string(failureless(n.ServerAddr(id))) }
		require.Equal(t, []string{"n1@n1", "n2@"}, []string{address("n1"), address("n2")})
		require.NoError(t, n.keepPlacement(place("f", map[string]string{"n1": "first", "n2": "first"}, 1, 1)))
		n.rememberAddresses()
		require.Equal(t, []string{"n1@n1", "n2@first"}, []string{address("n1"), address("n2")})
		require.Nil(t, n.peerByID("n1"))
		require.Nil(t, n.peerByID("n2"))

		var peers []*peer
		for _, addr := range []string{"second", "second", "third"} {
			n.noteMember(gossipOf("n2", meta{Raft: addr}), "")
			require.Equal(t, []string{"n2@" + addr, addr}, []string{address("n2"), n.peerByID("n2").addr})
			peers = append(peers, n.peerByID("n2"))
		}
		require.Same(t, peers[0], peers[1])
		s.pass(0)
		require.Equal(t, []bool{true, false}, []bool{peers[0].closed, peers[2].closed})

		n.members["n2"].gossip = "n2:7946"
		n.rememberAddresses()
		s.stop(n)
		n = s.open("n1")
		n.rememberAddresses()
		require.Equal(t, []string{"n2:7946"}, n.missing(), "those in Join may all have been replaced")

		n.members["n2"] = &member{gossip: "n2:7946"}
		require.NoError(t, os.Remove(n.placementPath()))
		n.rememberAddresses()
		require.NoFileExists(t, n.placementPath(), "nothing has changed")
	})
}

func TestLaterPlacements(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		n := s.open("n1")
		n.identity.Incarnation = 2
		require.NoError(t, n.keepPlacement(place("f", map[string]string{"n1": "a", "n2": "b", "n3": "c"}, 1, 2)))
		maps.Copy(n.members, map[string]*member{
			"n2": {meta: meta{Formed: true, Incarnation: 3}}, "n3": {meta: meta{Formed: true}}, "n4": {gone: true}, "n5": {}, "n6": {gone: true},
		})
		here, there := []string{"n1", "n2"}, []string{"n2", "n3"}
		to := Placement{
			Revision: 2, Groups: map[GroupID][]string{1: there, 2: here, 3: here, 4: here, 5: there},
			Founders: map[GroupID]map[string]uint32{2: {"n1": 2, "n2": 3}, 3: {"n1": 1}, 4: {"n2": 3}, 5: {"n1": 2}},
			Folders:  map[string]Folder{"n1": {Incarnation: 2}, "n2": {Incarnation: 3}, "n3": {Gone: true}, "n4": {Gone: true}, "n5": {Incarnation: 1}},
		}
		require.NoError(t, n.Place(to))
		want := &placement{ID: "f", Revision: 2, Nodes: map[string]string{"n1": "a", "n2": "b"}, Folders: to.Folders, Groups: []placedGroup{
			{ID: 0, Nodes: []string{"n1", "n2", "n3"}}, {ID: 1, Nodes: there}, {ID: 2, Nodes: here, Founders: here}, {ID: 3, Nodes: here}, {ID: 4, Nodes: here}, {ID: 5, Nodes: there},
		}}
		require.Equal(t, want, n.placed)
		require.Equal(t, []any{uint64(2), 3, there, []string(nil)}, []any{n.Revision(), n.Replicas(), n.Voters(5), n.Voters(6)})
		require.Equal(t, []string{"n1", "n2", "n5", "n6"}, slices.Sorted(maps.Keys(n.members)), "n5 is about to be admitted")
		require.NotContains(t, string(failureless(n.placementJSON())), "founders")
		require.NoError(t, n.Place(Placement{Revision: 2, Groups: map[GroupID][]string{1: here}}))
		require.NoError(t, n.loadPlacement())
		require.Equal(t, want, n.placed)

		for revision, nodes := range [][]string{here, there, there} {
			if revision == 1 {
				n.groups[2] = new(group) // while it has a replica, the group may need it
			}
			require.NoError(t, n.Place(Placement{Revision: uint64(3 + revision), Groups: map[GroupID][]string{2: nodes}}))
			delete(n.groups, 2)
			require.Equal(t, revision < 2, n.placed.Groups[2].Founders != nil, "it founds no group that has gone on without it")
		}
		n.isVoid("1")
		require.NoError(t, n.ended())
		require.NoError(t, n.Place(Placement{Revision: 6, Folders: map[string]Folder{"n1": {Incarnation: 3}}}))
		require.ErrorIs(t, n.ended(), ErrRemoved)
	})
}

// Gossip about a removed node can arrive after its machine has started again.
func TestEmptyFolderIsNotTakenForTheRemovedOne(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		n := s.open("n1")
		n.isVoid("0")
		require.NoError(t, n.ended())
		n.placed = &placement{}
		n.isVoid("0")
		require.ErrorIs(t, n.ended(), ErrRemoved)
	})
}

func TestWhichFoldersAreVoid(t *testing.T) {
	p := placement{Folders: map[string]Folder{"replaced": {Incarnation: 2}, "removed": {Incarnation: 2, Gone: true}}}
	for node, want := range map[string][]bool{"replaced": {true, false, false}, "removed": {true, true, false}, "other": {false, false, false}} {
		require.Equal(t, want, []bool{p.void(node, 1), p.void(node, 2), p.void(node, 3)}, node)
	}
}

func TestFoldersThatNoNodeStartsOn(t *testing.T) {
	for _, c := range []struct{ file, content, want string }{
		{"node.json", `{}`, "node.json is damaged"},
		{"node.json", `{"node_id":"n2"}`, `belongs to node "n2"`},
		{"promise", "", "the folder has been in use"},
		{"log", "", "the folder has been in use"},
		{"placement.json", "", "the folder has been in use"},
	} {
		n := &Node{cfg: Config{NodeID: "n1", DataDir: t.TempDir()}}
		require.NoError(t, os.WriteFile(n.cfg.DataDir+"/"+c.file, []byte(c.content), 0o600))
		require.ErrorContains(t, n.loadIdentity(), c.want)
		require.NoError(t, os.WriteFile(n.placementPath(), []byte(`{"id":"f"}`), 0o600))
		require.ErrorContains(t, n.loadPlacement(), "placement.json is damaged")
	}
	n := &Node{cfg: Config{NodeID: "n1", DataDir: t.TempDir()}}
	require.NoError(t, errors.Join(os.Mkdir(n.cfg.DataDir+"/node.json", 0o700), os.Mkdir(n.placementPath(), 0o700)))
	require.ErrorIs(t, n.loadIdentity(), syscall.EISDIR, "what can't be read may be sound")
	require.ErrorIs(t, n.loadPlacement(), syscall.EISDIR)
}

// A description that gossip can't carry would make the node invisible later, when it has more to say.
func TestWhatKeepsANodeFromStarting(t *testing.T) {
	const room = 512 - len(`{"r":"127.0.0.1:12345","g":"","b":1700000000000,"f":true,"l":true,"k":1,"u":1,"o":1,"y":true,"d":true,"i":9999}`)
	cfg := Config{
		NodeID: "n1", DataDir: t.TempDir(), RaftAddr: failureless(freeport.Addr()), GossipAddr: "none", Region: strings.Repeat("x", room+1),
		Logger: slog.New(slog.DiscardHandler), Tuning: Tuning{SegmentBytes: testSegmentBytes},
	}
	require.ErrorContains(t, failureOf(Start(cfg)), "take 513 bytes together, 512 at most")
	cfg.Region, cfg.Logger = strings.Repeat("x", room), nil
	require.ErrorContains(t, failureOf(Start(cfg)), `gossip address "none"`)
	cfg.GossipAddr = "127.0.0.1:none"
	require.ErrorContains(t, failureOf(Start(cfg)), `gossip address "127.0.0.1:none"`)
	cfg.GossipAddr, cfg.Keys.Gossip = "127.0.0.1:0", [][]byte{{1}}
	require.ErrorContains(t, failureOf(Start(cfg)), "gossip key")
	require.NoError(t, os.WriteFile(cfg.DataDir+"/log/notes", nil, 0o600))
	require.ErrorContains(t, failureOf(Start(cfg)), "keep the data folder "+cfg.DataDir)
	require.NoError(t, os.WriteFile(cfg.DataDir+"/placement.json", nil, 0o600))
	require.ErrorContains(t, failureOf(Start(cfg)), "placement.json is damaged")
}

func TestDefaultTuning(t *testing.T) {
	var got Tuning
	got.defaults()
	got.FS, got.Dial = nil, nil
	require.Equal(t, Tuning{
		ElectionTimeout: 200 * time.Millisecond, SnapshotBytes: 64 << 20, SegmentBytes: 16 << 20, SnapshotEntries: 1 << 20,
		MaxClockOffset: 500 * time.Millisecond, ClockPatience: 2 * time.Minute, LogWriteLimit: time.Minute, LeaderRest: time.Minute,
		LogPeriod: 6 * time.Hour,
	}, got)
}

func TestGossipKeysAreNotBegunOrEndedWhileItRuns(t *testing.T) {
	n := new(Node)
	require.NoError(t, n.useGossipKeys(nil))
	require.ErrorIs(t, n.useGossipKeys([][]byte{make([]byte, 32)}), errGossipKeyInUse)
	n.keyring = failureless(memberlist.NewKeyring(nil, make([]byte, 32)))
	require.ErrorIs(t, n.useGossipKeys(nil), errGossipKeyInUse)
}

func TestFirstKeyIsUsed(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		keys := func(names ...string) (k Keys) {
			for _, name := range names {
				k.JoinTokens, k.Gossip = append(k.JoinTokens, name), append(k.Gossip, bytes.Repeat([]byte(name), 32))
			}
			return k
		}
		s.change = func(c *Config) { c.Keys = keys("a", "b", "c") }
		n := s.open("n1")
		has := func(want Keys) {
			t.Helper()
			require.Equal(t, []any{want.Gossip[0], joinProof(want.JoinTokens[0])}, []any{n.keyring.GetPrimaryKey(), (*n.port.proofs.Load())[0]})
			require.ElementsMatch(t, want.Gossip, n.keyring.GetKeys())
			for _, token := range []string{"a", "b", "c", "d"} {
				proof := joinProof(token)
				require.Equal(t, slices.Contains(want.JoinTokens, token), n.port.accepts(proof[:]), token)
			}
		}
		require.Error(t, n.UseKeys(keys("b", "c")))
		has(keys("a", "b", "c"))
		require.NoError(t, n.UseKeys(keys("d", "a")))
		has(keys("d", "a"))
		require.ErrorContains(t, n.UseKeys(keys("d", "too long")), "gossip key: ")
	})
}

func TestWhatOthersHearOfANode(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		n1, n2 := s.open("n1"), s.open("n2")
		require.NoError(t, n2.HoldFormat(true))
		require.True(t, n1.Members()[1].HoldsFormat)
		s.pass(time.Second)
		require.NoError(t, n2.AdoptClusterID("one"))
		require.JSONEq(t, `{"node_id":"n2","cluster_id":"one","hold_format":1}`, string(failureless(os.ReadFile(s.dir+"/n2/node.json"))))
		require.Equal(t, []any{"one", time.Second}, []any{n1.members["n2"].meta.Cluster, time.Since(n1.Members()[1].Since)})
		s.stop(n2)
		require.Equal(t, []any{"left", time.Duration(0)}, []any{n1.Members()[1].State, time.Since(n1.Members()[1].Since)})

		require.Equal(t, []int{1, 1, 2}, []int{n1.said(`"member joined" member=n2 raft=n2`), n1.said(`"member left" member=n2`), n1.said(`msg="member `)})

		n1.placed = &placement{Folders: map[string]Folder{"n3": {Incarnation: 2}}}
		for _, incarnation := range []uint32{1, 2, 1} {
			n1.noteMember(gossipOf("n3", meta{Raft: fmt.Sprint("at ", incarnation), Formed: true, Incarnation: incarnation}), "joined")
		}
		require.Equal(t, "at 2", n1.Members()[2].RaftAddr, "its earlier folder is not heard")
	})
}

// Whoever adds machines must not be able to outvote the cluster's time.
func TestWhoseClocksCount(t *testing.T) {
	n := new(Node)
	require.False(t, n.foundedWith("founder"))
	n.placed = &placement{Nodes: map[string]string{"founder": ""}, Groups: []placedGroup{{ID: 1, Nodes: []string{"voter"}}}}
	require.Equal(t, []bool{true, true, false}, []bool{n.foundedWith("founder"), n.foundedWith("voter"), n.foundedWith("learner")})
}
