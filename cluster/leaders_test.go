package cluster

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/memberlist"
	"github.com/stretchr/testify/require"
)

// onlooker returns a node without replicas, which knows the leaders of groups from what they announce.
func onlooker(t *testing.T, leaders map[GroupID]string) *Node {
	n := &Node{cfg: Config{NodeID: "n1", Format: 2}, ctx: t.Context(), log: slog.Default(), members: map[string]*member{}, leaders: map[GroupID]heardLeader{}}
	n.meetings.node = n
	for id, node := range leaders {
		n.members[node] = &member{id: node}
		n.heard(encodeAnnouncement(node, []announced{{group: id, term: 3, at: time.Now()}}, time.Now()), 0)
	}
	return n
}

// TestReaches checks that a node serves with the directory and one license group, once it has waited for
// the others.
func TestReaches(t *testing.T) {
	for _, c := range []struct {
		groups        int
		leaders       map[GroupID]string
		every, enough bool
	}{
		{3, map[GroupID]string{0: "n2", 1: "n2", 2: "n3"}, true, true},
		{3, map[GroupID]string{0: "n2", 2: "n3"}, false, true},
		{3, map[GroupID]string{0: "n2"}, false, false},
		{3, map[GroupID]string{1: "n2", 2: "n3"}, false, false},
		{1, map[GroupID]string{0: "n2"}, true, true},
	} {
		n := onlooker(t, c.leaders)
		n.placed = &placement{}
		for id := range c.groups {
			n.placed.Groups = append(n.placed.Groups, placedGroup{ID: GroupID(id)})
		}
		require.Equal(t, c.every, n.reaches(true), c)
		require.Equal(t, c.enough, n.reaches(false), c)
	}
}

// TestLeadersAreHeardOf checks that the latest term counts, and that a leader that is gone or silent is
// none.
func TestLeadersAreHeardOf(t *testing.T) {
	n := onlooker(t, map[GroupID]string{1: "n2"})
	n.members["n3"] = &member{id: "n3"}
	first := n.leaders[1]
	says := func(node string, term uint64, onWay time.Duration) {
		n.heard(encodeAnnouncement(node, []announced{{group: 1, term: term, at: time.Now()}}, time.Now()), onWay)
	}
	says("n3", 2, 0)
	require.Equal(t, "n2", n.LeaderOf(1), "of an earlier term")
	select {
	case <-first.succeeded:
		t.Fatal("it still leads")
	default:
	}
	says("n2", 3, 0)
	require.True(t, n.leaders[1].at.After(first.at))
	says("n3", 4, 0)
	require.Equal(t, "n3", n.LeaderOf(1))
	<-first.succeeded
	n.members["n3"].gone = true
	require.Empty(t, n.LeaderOf(1))
	says("n2", 5, leaderSilence+time.Second)
	require.Empty(t, n.LeaderOf(1), "an old announcement")
	says("n2", 5, 0)
	require.Equal(t, "n2", n.LeaderOf(1))
	whole := encodeAnnouncement("n3", []announced{{group: 1, term: 9}}, time.Now())
	for cut := range len(whole) {
		n.heard(whole[:cut], 0)
		require.Equal(t, "n2", n.LeaderOf(1), "a part of an announcement says nothing")
	}
}

// TestCallsToALostLeaderEnd checks what callers learn of a request to a leader that is cut off, and that
// they learn it as soon as there is another one.
func TestCallsToALostLeaderEnd(t *testing.T) {
	got := make(chan struct{}, 100)
	far, near := testPort(t, "", "", hush(got)), testPort(t, "", "", hush(got))
	for m, want := range map[method]error{methodPropose: ErrOutcomeUnknown, methodQuery: ErrNoLeader} {
		n := onlooker(t, map[GroupID]string{1: "n2"})
		n.port, n.members["n2"].meta.Raft = near, far.listener.Addr().String()
		ended := make(chan error, 1)
		go func() { _, _, err := n.toLeader(context.Background(), 1, m); ended <- err }()
		<-got
		n.heard(encodeAnnouncement("n3", []announced{{group: 1, term: 4, at: time.Now()}}, time.Now()), 0)
		require.ErrorIs(t, <-ended, want)
	}
	closed, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	require.NoError(t, closed.Close())
	n := onlooker(t, map[GroupID]string{1: "n2"})
	n.port, n.members["n2"].meta.Raft = near, closed.Addr().String()
	_, _, err = n.toLeader(t.Context(), 1, methodPropose)
	require.ErrorIs(t, err, ErrNoLeader, "it never left this node")
	_, _, err = n.toLeader(t.Context(), 2, methodPropose)
	require.ErrorIs(t, err, ErrNoLeader, "nobody leads")
	n.ending.Store(true)
	_, _, err = n.toLeader(t.Context(), 1, methodPropose)
	require.ErrorIs(t, err, ErrClosed)
}

// TestMembers checks what gossip tells of nodes, and whom a node looks for.
func TestMembers(t *testing.T) {
	n := onlooker(t, nil)
	n.cfg.Join = []string{"a:1", "b:1"}
	require.Equal(t, n.cfg.Join, n.missing(), "it is alone")
	require.False(t, n.expectsCompany())
	n.cfg.BootstrapExpect = 2
	require.True(t, n.expectsCompany())
	n.cfg.BootstrapExpect, n.placed = 0, &placement{Nodes: map[string]string{"n1": "", "n2": ""}}
	require.True(t, n.expectsCompany())
	n.placed = &placement{Nodes: map[string]string{"n1": ""}}
	require.False(t, n.expectsCompany())

	says := func(name, text, what string) {
		n.noteMember(&memberlist.Node{Name: name, Addr: net.IPv4(10, 0, 0, name[1]-'0'), Port: 7001, Meta: []byte(text)}, what)
	}
	says("n3", `{"r":"c:1","k":1}`, "joined")
	says("n2", `{"r":"b:1","h":"http","a":"admin","g":"eu","z":"a","v":"1.2","k":2,"o":1}`, "joined")
	says("n4", `{"h":"a stranger"}`, "joined")
	two := Member{ID: "n2", State: "alive", RaftAddr: "b:1", HTTPURL: "http", AdminURL: "admin", Region: "eu", Zone: "a", Version: "1.2", Format: 2, HoldsFormat: true}
	three := Member{ID: "n3", State: "alive", RaftAddr: "c:1", Format: 1}
	there := n.Members()
	two.Since, three.Since = there[0].Since, there[1].Since
	require.WithinRange(t, two.Since, three.Since, time.Now(), "n3 came first")
	require.Equal(t, []Member{two, three}, there)
	require.Equal(t, n.cfg.Join, n.missing(), "until it is ready, the others may not have heard of its address")
	n.ready = make(chan struct{})
	close(n.ready)
	require.Empty(t, n.missing(), "as many as it was told of")
	require.Len(t, n.alivePeers(), 2)

	n.saidGoodbye("n2")
	says("n2", `{"r":"b:1"}`, "left")
	says("n3", `{"r":"c:1"}`, "left")
	members := n.Members()
	require.Equal(t, []string{"left", "dead"}, []string{members[0].State, members[1].State})
	require.Equal(t, []string{"10.0.0.3:7001", "a:1", "b:1"}, n.missing(), "n2 left on purpose")
	require.Empty(t, n.alivePeers())
	says("n2", `{"r":"b:1"}`, "joined")
	says("n2", `{"r":"b:1"}`, "left")
	require.Equal(t, "dead", n.Members()[0].State, "this time it did not say goodbye")
}

// TestFreshness checks that a replica is as fresh as the newest announcement that it has caught up with.
func TestFreshness(t *testing.T) {
	var f freshness
	begin := time.Unix(1000, 0)
	at := func(millis int) time.Time { return begin.Add(time.Duration(millis) * time.Millisecond) }
	require.EqualValues(t, -1, f.stalenessMillis(at(0), 9), "never heard of")
	f.hear(5, at(0))
	require.EqualValues(t, -1, f.stalenessMillis(at(10), 4))
	require.EqualValues(t, 10, f.stalenessMillis(at(10), 5))
	f.hear(7, at(20))
	f.hear(8, at(30))
	require.EqualValues(t, 40, f.stalenessMillis(at(40), 6))
	require.EqualValues(t, 20, f.stalenessMillis(at(40), 7))
	f.hear(8, at(50))
	require.EqualValues(t, 10, f.stalenessMillis(at(60), 8), "nothing new was written")
	require.EqualValues(t, 0, f.stalenessMillis(at(40), 8))
	require.EqualValues(t, -1, f.stalenessMillis(at(60), 6), "restored from an older snapshot")
	for i := range 2 * maxAnnouncements {
		f.hear(uint64(10+i), at(100+i))
	}
	require.Len(t, f.heard, 256)
	require.EqualValues(t, 10+256, f.heard[0].index, "the oldest are forgotten")
	require.EqualValues(t, 0, f.stalenessMillis(at(100+2*maxAnnouncements-1), uint64(10+2*maxAnnouncements-1)))
}

func TestAnnouncementOfSeveralGroups(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := onlooker(t, nil)
		n.members["n2"], n.groups = new(member), map[GroupID]*group{1: {}, 2: {}}
		now := time.Now()
		n.heard(encodeAnnouncement("n2", []announced{{1, 3, 7, now.Add(-time.Millisecond)}, {2, 4, 9, now.Add(-2 * time.Millisecond)}, {3, 5, 0, now}}, now), time.Second)
		for id, want := range map[GroupID]announcement{1: {7, now.Add(-1001 * time.Millisecond)}, 2: {9, now.Add(-1002 * time.Millisecond)}} {
			require.Equal(t, []announcement{want}, n.groups[id].fresh.heard)
		}
		time.Sleep(4 * time.Second)
		require.Equal(t, "n2", n.LeaderOf(3))
		time.Sleep(time.Nanosecond)
		require.Empty(t, n.LeaderOf(3), "silent for more than five seconds")
	})
}

func TestWhomANodeThatIsReadyLooksFor(t *testing.T) {
	n := &Node{ready: make(chan struct{}), placed: &placement{Gossip: map[string]string{"n9": "known"}}}
	close(n.ready)
	for _, c := range []struct {
		join, there, dead int
		want              string
	}{{2, 2, 0, ""}, {3, 2, 0, "join join join"}, {1, 1, 0, "known join"}, {1, 2, 2, "dead dead join"}} {
		n.cfg.Join, n.members = slices.Repeat([]string{"join"}, c.join), map[string]*member{"left": {gone: true, left: true}}
		for i := range c.there + c.dead {
			n.members[fmt.Sprint(i)] = &member{gone: i < c.dead, gossip: "dead"}
		}
		require.Equal(t, c.want, strings.Join(n.missing(), " "), c)
	}
}
