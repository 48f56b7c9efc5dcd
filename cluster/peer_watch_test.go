package cluster

import (
	"context"
	"net"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// shift moves the start of a peer's connection, as its caller sees it.
func (p *peer) shift(t *testing.T, by time.Duration) *peerConn {
	c := failureless(p.connect(t.Context()))
	c.mu.Lock()
	defer c.mu.Unlock()
	c.began = c.began.Add(by)
	return c
}

// A connection's counters wrap.
func TestAgeOfAConnectionMakesNoDifference(t *testing.T) {
	for _, age := range []time.Duration{sentWraps/2 - time.Second, sentWraps - time.Second, 50 * 24 * time.Hour, 74*sentWraps - time.Second} {
		simulate(t, func(t *testing.T, s *sim) {
			n1, n2 := s.open("n1"), s.open("n2")
			n2.port.forward = func(conn net.Conn, began time.Time) { n2.serveForward(conn, began.Add(-age)) }
			p := n1.peerByID("n2")
			first := p.shift(t, -age)
			for range 10 {
				require.NoError(t, failureOf(p.call(t.Context(), methodClock, 0)), age)
				s.pass(300 * time.Millisecond)
			}
			require.Same(t, first, p.shift(t, 0))
		})
	}
}

func TestConnectionIsReplacedAfterASuspend(t *testing.T) {
	for _, stood := range []time.Duration{30 * time.Second, 6 * time.Second, -6 * time.Second, -30 * time.Second, 30 * 24 * time.Hour} {
		simulate(t, func(t *testing.T, s *sim) {
			s.form(3)
			leader, others := s.leader(1)
			p := others[0].peerByID(leader.name)
			first := p.shift(t, stood)
			_, _ = p.call(t.Context(), methodClock, 0) // it shows the callee that the clocks differ
			s.pass(0)
			s.propose(others[0], "a")
			s.pass(2 * probeInterval)
			require.NotSame(t, first, p.shift(t, 0), stood)
		})
	}
}

func TestCallerLeavesAConnectionWhoseProbeIsRefused(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		n1 := s.open("n1")
		s.scripted("n2", methodProbe, func(GroupID, []byte) ([]byte, error) { return nil, ErrNoLeader })
		p := n1.peerByID("n2")
		first := p.shift(t, 0)
		for range 30 { // refusals are traffic, too
			_, _ = p.call(t.Context(), methodClock, 0)
			s.pass(100 * time.Millisecond)
		}
		require.NotSame(t, first, p.shift(t, 0))
	})
}

func TestReplacingAConnectionLosesNoCall(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		n1, n2 := s.open("n1"), s.open("n2")
		n2.AnswerWith(func([]byte) ([]byte, error) { time.Sleep(time.Minute); return nil, nil })
		p := n1.peerByID("n2")
		first := p.shift(t, 0)
		s.pass(connectionLife - 30*time.Second)
		require.NoError(t, failureOf(p.call(t.Context(), methodAsk, 0)), "slow, but the peer answers probes")
		require.NotSame(t, first, p.shift(t, 0))
		<-first.ended
	})
}

func TestCallToASilentPeerEnds(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		n1, n2 := s.open("n1"), s.open("n2")
		n2.port.forward = func(net.Conn, time.Time) {}
		began := time.Now()
		require.ErrorIs(t, failureOf(n1.peerByID("n2").call(context.Background(), methodClock, 0)), ErrOutcomeUnknown)
		require.Equal(t, stallLimit, time.Since(began))
	})
}

// Gossip gives up on a node that is only slow. Dialing it again may time out.
func TestConnectionThatAnswersOutlivesAFalseAlarm(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		n1, _ := s.open("n1"), s.open("n2")
		before := failureless(n1.peerByID("n2").connect(t.Context()))
		(*gossipDelegate)(n1.Node).NotifyLeave(gossipOf("n2", n1.metaOf("n2")))
		s.pass(2 * stallLimit)
		require.NoError(t, failureOf(n1.peerByID("n2").call(t.Context(), methodClock, 0)))
		require.Same(t, before, failureless(n1.peerByID("n2").connect(t.Context())))
	})
}

// A call to a leader that hangs ends as soon as there is another one, also at the node that takes over.
func TestCallToAReplacedLeaderEnds(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		s.form(3)
		leader, others := s.leader(1)
		ended := make(chan error, len(others))
		for _, n := range others {
			p := n.peerByID(leader.name)
			unread, _ := net.Pipe()
			p.mu.Lock()
			p.use(unread)
			p.mu.Unlock()
			go func() { ended <- failureOf(n.Propose(context.Background(), 1, []byte("a"))) }()
		}
		s.pass(0)
		leader.cutOff()
		s.leader(1)
		s.pass(2 * TickInterval)
		require.Len(t, ended, 2)
		require.ErrorIs(t, <-ended, ErrOutcomeUnknown)
	})
}

// slowLink carries 64 KiB a second.
type slowLink struct{ net.Conn }

func (c slowLink) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	time.Sleep(time.Duration(n) * time.Second >> 16)
	return n, err
}

func TestLargeRequestCrossesASlowLink(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		n1, n2 := s.open("n1"), s.open("n2")
		n2.port.forward = func(conn net.Conn, began time.Time) { n2.serveForward(slowLink{conn}, began) }
		p := n1.peerByID("n2")
		first := p.shift(t, 0)
		require.NoError(t, failureOf(p.call(t.Context(), methodClock, 0, make([]byte, 8<<16))))
		s.pass(time.Minute)
		require.Same(t, first, p.shift(t, 0), "a backlog is no drift")
	})
}
