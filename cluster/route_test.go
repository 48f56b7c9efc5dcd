package cluster

import (
	"context"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func TestWhoAnswers(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		outsider := s.form(4)[3]
		leader, followers := s.leader(1)
		follower, url, ctx := followers[0], "http://"+leader.name, t.Context()
		require.False(t, outsider.Holds(1))

		index := s.propose(leader, "a").Index
		require.Equal(t, Reply{Value: []byte("b"), Index: index + 1, LeaderURL: url}, s.propose(follower, "b"))
		require.Equal(t, Reply{Value: []byte("refused"), Index: index + 1, LeaderURL: url}, s.propose(outsider, "stranger"))
		replies, err := outsider.ProposeAll(ctx, 1, [][]byte{[]byte("stranger"), []byte("c")})
		require.NoError(t, err)
		require.Equal(t, []Reply{{Value: []byte("refused"), Index: index + 1, LeaderURL: url}, {Value: []byte("c"), Index: index + 2, LeaderURL: url}}, replies)

		for _, c := range []struct {
			at                     *simNode
			linearizable, arriving bool
			url                    string
		}{{leader, true, false, ""}, {leader, false, true, ""}, {follower, false, false, ""}, {follower, true, false, url}, {follower, false, true, url}, {outsider, false, false, url}} {
			if g := c.at.group(1); g != nil {
				g.arriving.Store(c.arriving)
			}
			reply, err := c.at.Query(ctx, 1, []byte("? "), ReadOptions{Linearizable: c.linearizable, MinIndex: index + 2})
			require.NoError(t, err)
			require.Equal(t, Reply{Value: []byte("? a b c"), Index: index + 2, LeaderURL: c.url, StalenessMillis: reply.StalenessMillis}, reply, c)
		}
		began := time.Now()
		require.ErrorIs(t, failureOf(outsider.Query(ctx, 1, nil, ReadOptions{MinIndex: index + 3})), ErrNotCaughtUp)
		require.Equal(t, core.MinIndexWait, time.Since(began))

		longest := strings.Repeat("x", core.MaxCommandBytes)
		s.propose(outsider, longest)
		require.ErrorContains(t, failureOf(outsider.Propose(ctx, 1, []byte(longest+"x"))), "at most")
		require.ErrorContains(t, failureOf(outsider.ProposeAll(ctx, 1, [][]byte{nil, []byte(longest + "x")})), "at most")
		require.ErrorIs(t, failureOf(leader.answer(ctx, methodProposeAll, 1, []byte{0})), errShortFrame)

		// Nothing is forwarded twice, and what a node can't have begun with may be tried again.
		for id, told := range map[GroupID]string{7: follower.name, 8: outsider.name, 9: "n9"} {
			outsider.heard(encodeAnnouncement(told, []announced{{group: id, term: 1, at: time.Now()}}, time.Now()), 0)
			require.ErrorIs(t, failureOf(outsider.Propose(ctx, id, nil)), ErrNoLeader)
		}
		require.ErrorIs(t, failureOf(outsider.peerByID(follower.name).call(ctx, methodPropose, 1, []byte("d"))), ErrNoLeader)
		require.ErrorIs(t, failureOf(outsider.peerByID(follower.name).call(ctx, methodQuery, 1, []byte{1, 0, 0, 0, 0, 0, 0, 0, 0})), ErrNoLeader)
		require.ErrorContains(t, failureOf(outsider.peerByID(follower.name).call(ctx, methodQuery, 1, make([]byte, 8))), "cut short")
		outsider.peerByID(leader.name).close()
		require.ErrorIs(t, failureOf(outsider.Propose(ctx, 1, nil)), ErrNoLeader)
		s.stop(outsider)
		require.NoError(t, outsider.Shutdown(ctx), "once more")
		require.ErrorIs(t, failureOf(outsider.Propose(ctx, 1, nil)), ErrClosed)
	})
}

func TestStalenessOfAnIdleGroup(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		s.form(3)
		for id, unchallenged := range map[GroupID]int64{0: 400, 1: 200} { // the shortest election timeout
			leader, followers := s.leader(id)
			var most int64
			for range 10 {
				s.pass(TickInterval)
				led, err := leader.Query(t.Context(), id, nil, ReadOptions{})
				require.NoError(t, err)
				followed, err := followers[0].Query(t.Context(), id, nil, ReadOptions{})
				require.NoError(t, err)
				require.Equal(t, max(0, followed.StalenessMillis-unchallenged), led.StalenessMillis)
				most = max(most, followed.StalenessMillis)
			}
			require.InDelta(t, 450, most, 50, "it is announced twice a second")
		}
	})
}

func TestLeaderThatIsCutOff(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		s.form(3)
		old, others := s.leader(1)
		ctx, strict := t.Context(), ReadOptions{Linearizable: true}
		old.journal(1).asked = old.group(1).resign
		require.ErrorIs(t, failureOf(old.Query(ctx, 1, nil, strict)), ErrNoLeader, "it has lost its office while it read")
		s.leader(1)

		old.journal(1).asked = old.cutOff
		require.ErrorIs(t, failureOf(others[0].Query(ctx, 1, nil, strict)), ErrNoLeader, "a read has no outcome that could be unknown")
		s.pass(0) // until all of its connections are closed
		old.journal(1).asked = nil
		require.True(t, old.Leads(1))
		require.ErrorIs(t, failureOf(old.Query(ctx, 1, nil, strict)), ErrNoLeader)
		require.ErrorIs(t, failureOf(old.Propose(ctx, 1, []byte("stranger"))), ErrNoLeader, "a refusal is a read")
		require.Empty(t, old.confirmed(old.localGroups()), "nor does it announce anything")
		require.ErrorIs(t, failureOf(old.Propose(ctx, 1, []byte("lost"))), ErrOutcomeUnknown)

		next, _ := s.leader(1)
		index := s.propose(next, "kept").Index
		s.pass(time.Second)
		require.Empty(t, old.LeaderOf(1))
		require.Zero(t, testutil.ToFloat64(old.group(1).metrics.leads))
		old.cut.Store(false)
		s.until("it has caught up", func() bool { return old.journal(1).AppliedIndex() >= index })
		require.Equal(t, []string{"kept"}, old.journal(1).now().Commands)
	})
}

func TestWhatIsDueIsProposedOnce(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		n := s.form(1)[0]
		j := n.journal(1)
		j.mu.Lock()
		j.due = "expire"
		j.mu.Unlock()
		s.pass(TickInterval)
		require.Equal(t, []string{"expire"}, j.now().Commands)
		s.pass(time.Second)
		require.Equal(t, journalState{Applied: 4, Stamp: j.now().Stamp, Leads: 1, Commands: []string{"expire"}}, j.now())
	})
}

func TestNodesAskEachOther(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		n1, n2, n3, n4 := s.open("n1"), s.open("n2"), s.open("n3"), s.open("n4")
		for _, n := range []*simNode{n1, n2} {
			n.AnswerWith(func(question []byte) ([]byte, error) { return append([]byte(n.name), question...), nil })
		}
		n4.AnswerWith(func([]byte) ([]byte, error) { time.Sleep(time.Second); return nil, nil })
		for _, asks := range []*simNode{n1, n3} {
			began := time.Now()
			require.Equal(t, map[string][]byte{"n1": []byte("n1?"), "n2": []byte("n2?")}, asks.Ask(t.Context(), []byte("?")))
			require.Equal(t, 500*time.Millisecond, time.Since(began))
		}

		a, b, c, first := Subject{"disk", "n2"}, Subject{"node", "n1"}, Subject{"node", "n2"}, time.Now().Round(0)
		n2.Observe(map[Subject]string{c: "up", b: "up", a: "full"})
		s.pass(time.Second)
		then := time.Now().Round(0)
		n2.Observe(map[Subject]string{c: "up", b: "up", a: "fine"})
		require.Equal(t, []time.Time{first.UTC(), then.UTC(), {}}, []time.Time{n2.Since(b, "up"), n2.Since(a, "fine"), n2.Since(a, "full")})
		require.Equal(t, map[string][]Span{
			"n1": nil, "n2": {{a, "full", first, then}, {b, "up", first, time.Time{}}, {c, "up", first, time.Time{}}, {a, "fine", then, time.Time{}}}, "n3": nil, "n4": nil,
		}, n1.Past(t.Context()))
	})
}

func TestWhatOperatorsSeeOfAGroup(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		s.form(3)
		leader, followers := s.leader(1)
		index := s.propose(leader, "a").Index + 1
		require.NoError(t, leader.group(1).raft.Barrier(0).Error()) // no command, but it counts
		s.pass(time.Second)
		want := GroupStatus{ID: 1, Leader: leader.name, Term: leader.term(1), CommitIndex: index}
		for _, n := range s.all() {
			want.Replicas = append(want.Replicas, ReplicaStatus{Node: n.name, Role: map[bool]string{true: "leader", false: "follower"}[n == leader], AppliedIndex: index})
		}
		require.Equal(t, want, followers[0].Groups(t.Context())[1])
		g := followers[0].group(1)
		state := followers[0].scraped()
		require.Equal(t, []float64{3, float64(index - 1)}, []float64{state["members alive"], state["replica_applied_index 1"]})
		require.InDelta(t, float64(g.fresh.stalenessMillis(time.Now(), index))/1000, state["replica_lag_seconds 1"], 1e-9)

		s.stop(followers[0])
		s.stop(followers[1])
		s.stop(leader)
		alone := s.start(leader.name)
		s.pass(3 * time.Second)
		require.Equal(t, "candidate", alone.ownStatus()[1].Role)
		require.NoError(t, testutil.CollectAndCompare(alone.StateMetrics(), strings.NewReader(`
# HELP cloudlicenses_members Nodes by their state (alive, suspect, dead, left), as this node sees them.
# TYPE cloudlicenses_members gauge
cloudlicenses_members{state="alive"} 1
cloudlicenses_members{state="dead"} 0
cloudlicenses_members{state="left"} 0
cloudlicenses_members{state="suspect"} 0
# HELP cloudlicenses_replica_lag_seconds How long ago this node's replica was known to be up to date; it grows while the group has no leader.
# TYPE cloudlicenses_replica_lag_seconds gauge
cloudlicenses_replica_lag_seconds{group="0"} 3
cloudlicenses_replica_lag_seconds{group="1"} 3
# HELP cloudlicenses_replica_applied_index The last log entry that this node's replica has applied.
# TYPE cloudlicenses_replica_applied_index gauge
cloudlicenses_replica_applied_index{group="0"} 0
cloudlicenses_replica_applied_index{group="1"} 0
# HELP cloudlicenses_replica_halted 1 while this node's replica is stopped after a panic of its state machine.
# TYPE cloudlicenses_replica_halted gauge
cloudlicenses_replica_halted{group="0"} 0
cloudlicenses_replica_halted{group="1"} 0
# HELP cloudlicenses_clock_offset_seconds How far this node's clock is ahead of the median of all nodes; negative: behind.
# TYPE cloudlicenses_clock_offset_seconds gauge
cloudlicenses_clock_offset_seconds 0
# HELP cloudlicenses_disk_awaited_bytes The most disk space that background work of this node is waiting for.
# TYPE cloudlicenses_disk_awaited_bytes gauge
cloudlicenses_disk_awaited_bytes 0
# HELP cloudlicenses_replica_damaged 1 while this node's replica has a damaged file.
# TYPE cloudlicenses_replica_damaged gauge
cloudlicenses_replica_damaged{group="0"} 0
cloudlicenses_replica_damaged{group="1"} 0
# HELP cloudlicenses_disk_slow 1 while this node's log writes are much slower than other nodes', take half a second, or don't return.
# TYPE cloudlicenses_disk_slow gauge
cloudlicenses_disk_slow 0
# HELP cloudlicenses_log_segments Files of this node's Raft log.
# TYPE cloudlicenses_log_segments gauge
cloudlicenses_log_segments 1
`)))
	})
}

// Nodes of different releases understand each other by these numbers.
func TestStatusesOfReplies(t *testing.T) {
	for status, err := range []error{nil, ErrNoLeader, ErrOutcomeUnknown, ErrOverloaded, ErrNotCaughtUp, ErrNoGroup, ErrClosed, ErrStorageFull} {
		require.EqualValues(t, status, statusOf(errors.Join(err)))
		require.Equal(t, err, errorOf(byte(status), nil))
	}
	require.EqualValues(t, 255, statusOf(io.EOF))
	require.Equal(t, []method{1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 16, 17, 20, 21}, []method{
		methodPropose, methodProposeAll, methodQuery, methodAnnounce, methodClock, methodStatus, methodPlacement, methodPromise, methodForm,
		methodRejoin, methodGoodbye, methodReleased, methodVoid, methodPast, methodAsk, methodHistory, methodTraced,
	})
}

// A request that waited in the buffers of a link that was cut must not be carried out long after its caller gave up.
func TestRequestsOnTheWire(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		n := s.open("n1")
		var answered atomic.Int32
		n.AnswerWith(func([]byte) ([]byte, error) { answered.Add(1); return []byte("yes"), nil })
		for _, c := range []struct {
			size  uint32
			onWay time.Duration
			reply string // empty: the connection is closed
		}{
			{17, 10 * time.Second, "\x00\x00\x00\x0c\x00\x00\x00\x00\x00\x00\x00\x07\x00yes"},
			{17, 10*time.Second + 1, "\x00\x00\x00\x09\x00\x00\x00\x00\x00\x00\x00\x07\x01"},
			{16, 0, ""},
			{64<<20 + 1, 0, ""},
		} {
			near, far := net.Pipe()
			go n.serveForward(far, time.Now().Add(-c.onWay-2*time.Millisecond))
			_, err := near.Write(append(binary.BigEndian.AppendUint32(nil, c.size), "\x00\x00\x00\x00\x00\x00\x00\x07\x11\x00\x00\x00\x00\x00\x00\x00\x02"...))
			require.NoError(t, err)
			reply := make([]byte, 100)
			size, err := near.Read(reply)
			require.Equal(t, c.reply, string(reply[:size]))
			require.Equal(t, c.reply == "", errors.Is(err, io.EOF))
			require.NoError(t, near.Close())
		}
		s.pass(0)
		require.EqualValues(t, 1, answered.Load())

		// Of requests that want no reply, only announcements are taken. They are as old as their way was long.
		near, far := net.Pipe()
		go n.serveForward(far, time.Now().Add(-3*time.Second))
		for id, m := range []method{methodAnnounce, methodAsk} {
			head := "\x00\x00\x00\x00\x00\x00\x00\x00" + string(rune(m)) + "\x00\x00\x00\x00" + "\x00\x00\x03\xe8"
			require.NoError(t, failureOf(near.Write(appendFrame(nil, append([]byte(head), encodeAnnouncement("n2", []announced{{group: GroupID(id), term: 1}}, time.Time{})...)))))
		}
		s.pass(0)
		require.NoError(t, failureOf(io.WriteString(near, "\x00\x00\x00\x12"+"\x00\x00\x00\x00\x00\x00\x00\x07\x11\x00\x00\x00\x00\x00\x00\x03\xe8")))
		require.NoError(t, near.Close()) // before the payload of that one
		s.pass(0)
		require.Equal(t, []any{1, 2 * time.Second, int32(1)}, []any{len(n.leaders), time.Since(n.leaders[0].at), answered.Load()})
	})
}

func TestRepliesThatMakeNoSense(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		n1, n2 := s.open("n1"), s.open("n2")
		for head, want := range map[string]error{
			"\x00\x00\x00\x08\x00\x00\x00\x00\x00\x00\x00\x01\x00":                 ErrOutcomeUnknown,
			"\x04\x00\x00\x01\x00\x00\x00\x00\x00\x00\x00\x01\x00":                 ErrOutcomeUnknown,
			"\x00\x00\x00\x09\x00\x00\x00\x00\x00\x00\x00\x01\x00":                 errShortFrame, // no result for the command
			"\x00\x00\x00\x0d\x00\x00\x00\x00\x00\x00\x00\x01\x00\x00\x00\x00\x00": errShortFrame, // an empty one
		} {
			n2.port.forward = func(conn net.Conn, _ time.Time) {
				_, _ = conn.Read(make([]byte, 100))
				_, _ = io.WriteString(conn, head)
			}
			n1.heard(encodeAnnouncement("n2", []announced{{group: 1, term: 1, at: time.Now()}}, time.Now()), 0)
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			require.ErrorIs(t, failureOf(n1.ProposeAll(ctx, 1, [][]byte{{1}})), want)
			require.NoError(t, ctx.Err())
			cancel()
			n2.cutOff()
			s.pass(time.Millisecond)
			n2.cut.Store(false)
		}
	})
}

func TestNodeKeepsOneConnectionToAPeer(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		n1, n2 := s.open("n1"), s.open("n2")
		open := func() (counts []int) {
			s.pass(0)
			for _, p := range []*port{n1.port, n2.port} {
				p.mu.Lock()
				counts = append(counts, len(p.conns))
				p.mu.Unlock()
			}
			return counts
		}
		for range 3 {
			require.NoError(t, failureOf(n1.peerByID("n2").call(t.Context(), methodClock, 0)))
			s.pass(2 * handshakeTimeout)
		}
		require.ErrorIs(t, failureOf(n1.port.dial("n2", connNamed, 0, "n3", time.Second)), errOtherNode)
		require.Equal(t, []int{1, 1}, open())
		n1.peerByID("n2").close()
		require.Equal(t, []int{0, 0}, open())

		silent, err := s.dial(n1, "n2")
		require.NoError(t, err)
		began := time.Now()
		require.ErrorIs(t, failureOf(silent.Read(make([]byte, 1))), io.EOF)
		require.Equal(t, 5*time.Second, time.Since(began), "a stranger who says nothing")
	})
}

// A leader that hangs must not keep its callers until their time is over.
func TestForwardedCommandEndsWithItsLeader(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		n1, n2 := s.open("n1"), s.open("n2")
		n2.port.forward = func(conn net.Conn, _ time.Time) { _, _ = io.Copy(io.Discard, conn) }
		leads := func(node string, term uint64) {
			n1.heard(encodeAnnouncement(node, []announced{{group: 1, term: term, at: time.Now()}}, time.Now()), 0)
		}
		leads("n2", 1)
		time.AfterFunc(time.Second, func() { leads("n3", 2) })
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		require.ErrorIs(t, failureOf(n1.Propose(ctx, 1, nil)), ErrOutcomeUnknown)
		require.NoError(t, ctx.Err())
	})
}

func TestWhatALeaderAnnounces(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		s.form(3)
		leader, followers := s.leader(1)
		f, leads := followers[0], leader.journal(1).now().Leads
		for range 6 {
			s.propose(leader, "a")
			s.pass(TickInterval)
			f.mu.Lock()
			at := f.leaders[1].at
			f.mu.Unlock()
			require.Less(t, time.Since(at), TickInterval, "with every pulse while its index grows")
		}
		s.pass(longPause)
		require.Equal(t, leads, leader.journal(1).now().Leads, "nothing has given leases a fresh start")
		require.True(t, f.caughtUp())

		g := f.group(1)
		g.fresh.mu.Lock()
		g.fresh.upTo, g.fresh.heard = announcement{}, nil
		g.fresh.mu.Unlock()
		f.heard(encodeAnnouncement("n9", []announced{{group: 1, term: leader.term(1) - 1, at: time.Now()}}, time.Now()), 0)
		require.False(t, f.caughtUp(), "the word of an earlier leader says nothing")
	})
}

func TestSettingsOfRaft(t *testing.T) {
	n := &Node{cfg: Config{NodeID: "n1", Tuning: Tuning{ElectionTimeout: time.Second}}}
	for id, timeout := range map[GroupID]time.Duration{0: 2 * time.Second, 1: time.Second} {
		c := n.raftConfig(id)
		require.Equal(t, []time.Duration{timeout, timeout, timeout, 200 * time.Millisecond}, []time.Duration{c.HeartbeatTimeout, c.ElectionTimeout, c.LeaderLeaseTimeout, c.CommitTimeout})
		require.Equal(t, []any{32, true, true, 24 * time.Hour}, []any{c.MaxAppendEntries, c.BatchApplyCh, c.NoLegacyTelemetry, c.SnapshotInterval})
		require.False(t, c.ShutdownOnRemove, "a replica may be added again")
		require.True(t, c.NoSnapshotRestoreOnStart, "the machine may be further than its snapshot")
		require.Greater(t, c.SnapshotThreshold, uint64(1<<40), "only compact takes snapshots")
	}
}
