package cluster

import (
	"net"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestOftenLate(t *testing.T) {
	var l lateness
	now := time.Now()
	warned := 0
	for i := range 3 * 60 * 60 * 10 { // three hours of pulses, every 20th late
		if l.often(now, i%20 == 0) {
			warned++
		}
		now = now.Add(100 * time.Millisecond)
	}
	require.Equal(t, 3, warned, "once an hour")
	l = lateness{}
	for i := range 10 * 60 * 10 {
		require.False(t, l.often(now, i%100 == 0), "a few pulses are always late")
		now = now.Add(100 * time.Millisecond)
	}
}

func TestHowManyLatePulsesAreOften(t *testing.T) {
	for last, want := range map[time.Duration]bool{time.Minute: true, time.Minute + 1: false} {
		var l lateness
		began := time.Now()
		for range 9 {
			require.False(t, l.often(began, true))
		}
		require.Equal(t, want, l.often(began.Add(last), true))
	}
}

func TestPulseThatComesLate(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		n := s.lone()
		n.begin(n.pulse)
		s.pass(0)
		lateBy := func(d time.Duration, pulses int) {
			for range pulses {
				n.ticked.Add(-int64(d))
				s.pass(TickInterval)
			}
		}
		const often, paused = "often gets CPU time too late", "did not run for a while"
		lateBy(100*time.Millisecond, 10)
		require.Zero(t, n.said(often))
		count, seconds := observed(n.metrics.lateSeconds)
		require.InDeltaSlice(t, []float64{10, 1}, []float64{count, seconds}, 1e-6)
		lateBy(101*time.Millisecond, 10)
		require.Equal(t, 1, n.said(often))

		lateBy(4900*time.Millisecond, 1)
		require.Equal(t, []int{0, 1}, []int{n.said(paused), n.journal(1).now().Leads})
		lateBy(4901*time.Millisecond, 1)
		require.Equal(t, []int{1, 2, 2}, []int{n.said(paused + `" pause=5.001s`), n.journal(0).now().Leads, n.journal(1).now().Leads})
		require.Equal(t, []int{1, 1}, []int{n.said(`"leads group" group=1 term=2 applied=3`), n.said(`"leads group on after a pause" group=1 term=2 applied=4`)})
	})
}

func TestPulseKeepsUpWithAShortElectionTimeout(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		s.change = func(c *Config) { c.Tuning.ElectionTimeout = 100 * time.Millisecond }
		n := s.open("n1")
		s.pass(time.Minute) // a slow start is no pause
		n.begin(n.pulse)
		s.pass(time.Second)
		count, seconds := observed(n.metrics.lateSeconds)
		require.Equal(t, []float64{20, 0}, []float64{count, seconds})
	})
}

// Idle followers hear the pulse, those of the directory every other one. From Raft's own timers they would
// hear only every few seconds here.
func TestPulseIsHeard(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		s.change = func(c *Config) { c.Tuning.ElectionTimeout = 2 * time.Second }
		s.form(2)
		for id, want := range map[GroupID]int{0: 6, 1: 10} { // with an announcement between two of the directory's
			_, followers := s.leader(id)
			heard := map[time.Time]bool{}
			for range 10 {
				s.pass(TickInterval)
				heard[followers[0].group(id).raft.LastContact()] = true
			}
			require.InDelta(t, want, len(heard), float64(2-2*id))
		}
	})
}

// A leader's own timers are slow, since the pulse sends its heartbeats; those of a follower
// decide how soon a lost leader is replaced.
func TestOnlyLeadersArePatient(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		s.change = func(c *Config) { c.Tuning.ElectionTimeout = 300 * time.Millisecond }
		s.form(2)
		leader, others := s.leader(1)
		for range 2 {
			for n, want := range map[*simNode]time.Duration{leader: 1500 * time.Millisecond, others[0]: 300 * time.Millisecond} {
				rc := n.group(1).raft.ReloadableConfig()
				require.Equal(t, []time.Duration{want, want}, []time.Duration{rc.HeartbeatTimeout, rc.ElectionTimeout})
			}
			require.NoError(t, leader.HandOver(1))
			s.pass(time.Second)
			leader, others[0] = others[0], leader
		}
	})
}

func TestAnnouncementsDoNotPileUp(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		n := s.lone()
		var heard atomic.Int32
		s.scripted("n2", methodAnnounce, func(GroupID, []byte) ([]byte, error) { heard.Add(1); return nil, nil })
		connect := n.port.connect
		n.port.connect = func(addr string, timeout time.Duration) (net.Conn, error) {
			time.Sleep(timeout)
			return connect(addr, timeout)
		}
		for want := range int32(2) {
			n.announce(n.localGroups())
			n.announce(nil)
			if want == 0 {
				n.announce(n.localGroups()) // while the first one waits for its connection
			}
			s.pass(time.Second)
			require.Equal(t, want+1, heard.Load())
		}
	})
}
