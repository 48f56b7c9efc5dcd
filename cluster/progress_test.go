package cluster

import (
	"bytes"
	"io"
	"net"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"
)

// trickle is a snapshot that arrives a little at a time, and not at all once hangs is set.
type trickle struct {
	hangs atomic.Bool
	ended <-chan struct{}
}

func (r *trickle) Read(b []byte) (int, error) {
	if time.Sleep(stallLimit / 2); r.hangs.Load() {
		<-r.ended
		return 0, io.ErrUnexpectedEOF
	}
	return len(b), nil
}

// sendSnapshot sends data to a node as a snapshot of 50 MB, from a past term: Raft reads and discards it.
func (n *simNode) sendSnapshot(to *simNode, data io.Reader) error {
	request := &raft.InstallSnapshotRequest{ProtocolVersion: raft.ProtocolVersionMax, SnapshotVersion: 1, Size: 50 << 20}
	return n.group(1).capped.InstallSnapshot(raft.ServerID(to.name), "", request, new(raft.InstallSnapshotResponse), data)
}

func TestLeaderThatHangsInATransferIsReplaced(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		s.form(3)
		leader, others := s.leader(1)
		data := &trickle{ended: t.Context().Done()}
		// Another node sends it, so that its connection stays open when the leader is cut off.
		go func() { _ = others[1].sendSnapshot(others[0], data) }()
		s.pass(stallLimit)
		s.propose(leader, "a")
		s.pass(time.Minute)
		require.True(t, others[0].group(1).behind(), "a slow transfer goes on")

		data.hangs.Store(true)
		leader.cutOff()
		s.pass(1200 * time.Millisecond)
		require.NotEqual(t, leader.name, others[0].Groups(t.Context())[1].Leader)
		s.pass(stallLimit + raftTimeout)
		s.propose(others[0], "b")
	})
}

func TestTransferToAPeerThatHangsEnds(t *testing.T) {
	for reads, limit := range map[int64]time.Duration{1 << 20: writeStallLimit, 50 << 20: installPatience + 50*time.Second} {
		simulate(t, func(t *testing.T, _ *sim) {
			near, far := net.Pipe()
			go func() { _, _ = io.CopyN(io.Discard, far, reads) }()
			conn, began := &callerConn{raftConn: newRaftConn(t.Context(), near)}, time.Now()
			require.NoError(t, conn.SetDeadline(began.Add(28*time.Hour)))
			_, err := conn.Write(make([]byte, 50<<20))
			if err == nil {
				_, err = conn.Read(make([]byte, 1))
			}
			require.ErrorIs(t, err, os.ErrDeadlineExceeded)
			require.Equal(t, limit, time.Since(began))
		})
	}
}

// noForwarding loses everything on forwarding connections, and lets Raft's through.
type noForwarding struct {
	net.Conn
	on *atomic.Bool
}

func (c noForwarding) Write(b []byte) (int, error) {
	if c.on.Load() && bytes.HasPrefix(b, append([]byte(portMagic), connForward)) {
		return len(b), nil
	}
	return c.Conn.Write(b)
}

func TestNodeThatCannotForwardIsUnhealthy(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		s.change = func(c *Config) { c.Groups = 4 }
		s.form(3)
		leader, others := s.leader(1)
		n, on := others[0], &others[0].noForwarding
		require.NoError(t, n.CheckRoutes())
		if second, _ := s.leader(2); second != n {
			require.NoError(t, second.group(2).handOver([]raft.Server{{ID: raft.ServerID(n.name)}}, current, "test"))
		}
		s.pass(time.Second)
		on.Store(true)
		require.NoError(t, n.peerByID(leader.name).shift(t, 0).conn.Close())
		s.pass(5 * time.Second)
		require.True(t, n.Leads(2))
		require.EqualError(t, n.CheckRoutes(), "this node can't forward requests to "+leader.name+", which leads group 1")
		require.NoError(t, others[1].CheckRoutes())
		on.Store(false)
		s.until("it is healthy again", func() bool { return n.CheckRoutes() == nil })

		require.NoError(t, n.group(1).capped.Close()) // it reaches the leader, but does not hear from it
		s.pass(2 * time.Second)
		require.ErrorContains(t, n.CheckRoutes(), "which leads group 1")
		n = s.restart(n)

		for _, each := range s.all() {
			each.free.Store(500)
		}
		s.pass(2 * spaceInterval)
		require.ErrorIs(t, n.CheckRoutes(), ErrStorageFull)
	})
}

// slowJournal takes a minute for a command that begins with "slow".
type slowJournal struct{ *journal }

func (j slowJournal) Apply(e Entry) ([][]byte, error) {
	if strings.HasPrefix(string(e.Commands[0]), "slow") {
		time.Sleep(time.Minute)
	}
	return j.journal.Apply(e)
}

func TestRestartedNodeSaysThatItCatchesUp(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		s.form(3)
		leader, others := s.leader(1)
		s.stop(others[0])
		s.propose(leader, "slow")
		s.change = func(c *Config) {
			c.NewMachine = func(GroupID, string) (Machine, error) { return slowJournal{new(journal)}, nil }
		}
		n := s.start(others[0].name)
		s.pass(2 * catchUpPatience)
		require.True(t, n.isReady(), "it forwards meanwhile")
		require.ErrorContains(t, n.CheckReplicas(), "group 1 has not caught up")
		require.NoError(t, n.CheckRoutes())
		s.pass(time.Minute)
		require.NoError(t, n.CheckReplicas())
	})
}

// slowLeader is slow only where a caller waits.
type slowLeader struct{ *journal }

func (j slowLeader) Apply(e Entry) ([][]byte, error) {
	if e.WantResults {
		return slowJournal(j).Apply(e)
	}
	return j.journal.Apply(e)
}

func TestStalledLeaderMakesEveryNodeUnhealthy(t *testing.T) {
	for name, open := range map[string]func(GroupID, string) (Machine, error){
		"all replicas": func(GroupID, string) (Machine, error) { return slowJournal{new(journal)}, nil },
		"the leader":   func(GroupID, string) (Machine, error) { return slowLeader{new(journal)}, nil },
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(t *testing.T, s *sim) {
				s.change = func(c *Config) { c.NewMachine = open }
				s.form(3)
				leader, _ := s.leader(1)
				go func() { _, _ = leader.Propose(t.Context(), 1, []byte("slow")) }()
				s.pass(2 * maxApply)
				for _, n := range s.all() {
					require.ErrorContains(t, n.CheckRoutes(), "group 1 has been applying one log entry", n.name)
				}
				s.pass(time.Minute)
				for _, n := range s.all() {
					require.NoError(t, n.CheckRoutes(), n.name)
				}
			})
		})
	}
}
