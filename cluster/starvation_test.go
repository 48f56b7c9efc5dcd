package cluster

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"
)

// starve makes a node's next pulses seem late.
func (s *sim) starve(n *simNode, by time.Duration) {
	for range starvedOften {
		n.ticked.Add(-int64(by))
		s.pass(TickInterval)
	}
}

// withoutPulse returns group 1's leader and followers in a cluster of three that have no pulse.
func (s *sim) withoutPulse() (leader *simNode, others []*simNode) {
	s.expect = 3
	for i := range s.expect {
		n := s.open(fmt.Sprint("n", i+1))
		n.lookAtSpace()
		n.begin(n.fit.watch, n.run)
	}
	s.until("Raft has a leader", func() bool {
		leader, others = nil, nil
		for _, n := range s.all() {
			if g := n.group(1); g != nil && g.raft.State() == raft.Leader {
				leader = n
			} else if g != nil && g.raft.Leader() != "" {
				others = append(others, n)
			}
		}
		return leader != nil && len(others) == 2
	})
	return leader, others
}

func TestWhenANodeIsStarved(t *testing.T) {
	for name, c := range map[string]struct {
		waits   []time.Duration
		timeout time.Duration
	}{
		"busy":          {[]time.Duration{49 * ms, 49 * ms, 49 * ms, 49 * ms, 49 * ms}, 0},
		"paused":        {[]time.Duration{time.Minute, time.Minute, 60 * ms}, 0},
		"throttled":     {[]time.Duration{90 * ms, time.Minute, 70 * ms, 80 * ms, 50 * ms}, 700 * ms},
		"hardly at all": {[]time.Duration{time.Second, time.Second, time.Second, time.Second}, starvedTimeout},
	} {
		synctest.Test(t, func(t *testing.T) {
			var own, other starvation
			for _, wait := range c.waits {
				own.waited(wait)
			}
			beat := func() []byte { defer synctest.Wait(); return own.beat(time.Now(), 0, TickInterval) }
			other.hear(beat())
			require.Equal(t, []time.Duration{c.timeout, c.timeout, 0}, []time.Duration{own.timeout(), other.timeout(), other.delay()}, name)
			require.Nil(t, beat(), "%s: it has just said so", name)
			time.Sleep(starvedMemory)
			require.Equal(t, c.timeout > 0, beat() != nil, name)
			time.Sleep(time.Nanosecond)
			require.Nil(t, beat(), name)
			require.Zero(t, own.timeout(), name)
		})
	}
}

func TestFollowersWaitForAStarvedLeader(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		s.form(3)
		leader, others := s.leader(1)
		term := leader.term(1)
		s.starve(leader, 300*ms)
		s.pass(TickInterval)
		for _, n := range others {
			require.Equal(t, starvedTimeout, n.group(1).raft.ReloadableConfig().HeartbeatTimeout)
			n.mute.Store(true)
		}
		s.pass(1500 * ms) // longer than a leader waits otherwise
		require.True(t, leader.Leads(1))
		for _, n := range others {
			n.mute.Store(false)
		}

		s.pass(starvedMemory + starvedEcho)
		require.Equal(t, term, leader.term(1))
		leader.cutOff()
		for _, n := range others {
			require.Equal(t, ElectionTimeout, n.group(1).raft.ReloadableConfig().HeartbeatTimeout, "failovers are quick again")
			require.Zero(t, n.starved.excuse())
		}
	})
}

func TestLeadersAreSpreadLaterWhileANodeIsStarved(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		s.change = func(c *Config) { c.Groups, c.Tuning.LeaderRest = 3, 5*time.Second }
		nodes := s.form(3)
		drain := func(on bool) {
			nodes[1].Fitness().Drain(on)
			nodes[2].Fitness().Drain(on)
		}
		leadsAll := func() bool { return nodes[0].Leads(1) && nodes[0].Leads(2) && nodes[0].Leads(3) }
		drain(true)
		s.until("one leads all groups", leadsAll)
		s.starve(nodes[1], 300*ms)
		drain(false)
		s.pass(starvedMemory)
		require.True(t, leadsAll())
		for range 4 {
			s.starve(nodes[1], 300*ms)
			s.pass(starvedMemory / 2)
		}
		require.False(t, leadsAll())
	})
}

func TestStarvedLeaderIsReplacedWhenItDies(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		s.form(3)
		leader, others := s.leader(1)
		term := leader.term(1)
		s.starve(leader, 300*ms)
		leader.cutOff()
		s.pass(starvedTimeout - 2*TickInterval)
		require.Equal(t, term, others[0].term(1))
		next, _ := s.leader(1)
		require.Contains(t, others, next)
	})
}

// This also shows that Raft still logs what leaseGuard waits for.
func TestLeaderOutlastsItsOwnLateHeartbeats(t *testing.T) {
	for _, starved := range []bool{false, true} {
		simulate(t, func(t *testing.T, s *sim) {
			leader, others := s.withoutPulse()
			for _, n := range others {
				n.group(1).tune(func(rc *raft.ReloadableConfig) { rc.HeartbeatTimeout, rc.ElectionTimeout = time.Hour, time.Hour })
			}
			if starved {
				leader.starved.worst.Store(int64(time.Second))
			}
			g := leader.group(1)
			g.tune(func(rc *raft.ReloadableConfig) {
				rc.HeartbeatTimeout, rc.ElectionTimeout = 7*time.Second, 7*time.Second
			}) // a tenth lies between heartbeats
			term := leader.term(1)
			s.pass(10 * time.Second)
			require.Equal(t, starved, g.raft.State() == raft.Leader && leader.term(1) == term)
		})
	}
}

// One follower is down, and the leader's heartbeats are late, as after a pause.
// This also shows that Raft still logs what makes it stand again.
func TestLeaderWithNoVoterToSpareStandsAgainAtOnce(t *testing.T) {
	for name, before := range map[string]func(s *sim, leader, voter, down *simNode){
		"starved":     nil,
		"not starved": func(_ *sim, leader, _, _ *simNode) { leader.starved.worst.Store(0) },
		"its disk hangs": func(s *sim, leader, _, down *simNode) { // with two followers, leaseGuard would outwait both
			require.NoError(s.t, leader.group(1).raft.RemoveServer(raft.ServerID(down.name), 0, 0).Error())
			s.pass(leaderStretch * starvedTimeout)
			leader.fit.disk.waiting = func() time.Duration { return time.Hour }
			leader.fit.disk.stuckSince.Store(new(time.Now()))
		},
		"cut off": func(s *sim, _, voter, _ *simNode) {
			voter.cutOff()
			s.pass(ElectionTimeout / 2)
		},
		"it has begun a handover": func(s *sim, leader, _, down *simNode) {
			require.Error(s.t, leader.group(1).handOver([]raft.Server{{ID: raft.ServerID(down.name)}}, ending, "a test"))
		},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(t *testing.T, s *sim) {
				leader, others := s.withoutPulse()
				g, term, voter := leader.group(1), leader.term(1), others[0]
				pace := func(n *simNode, timeout time.Duration) {
					n.group(1).tune(func(rc *raft.ReloadableConfig) { rc.HeartbeatTimeout, rc.ElectionTimeout = timeout, timeout })
				}
				others[1].cutOff()
				pace(voter, time.Hour)
				pace(leader, ElectionTimeout) // in place of the pulse
				s.pass(time.Second)
				leader.starved.worst.Store(int64(time.Second))
				if before != nil {
					before(s, leader, voter, others[1])
				}
				require.Equal(t, raft.Leader, g.raft.State())

				pace(leader, 3*time.Second) // a tenth lies between heartbeats
				s.until("it has stepped down", func() bool { return g.raft.State() != raft.Leader || leader.term(1) > term })
				s.pass(ElectionTimeout / 2)
				require.Equal(t, before == nil, leader.term(1) > term)
				require.Equal(t, before == nil, g.raft.State() == raft.Leader)
			})
		})
	}
}

func TestFollowersDoNotBlameTheLeaderForTheirOwnPause(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		leader, others := s.withoutPulse()
		term := leader.term(1)
		for _, n := range others {
			n.starved.beat(time.Now(), 0, TickInterval) // the next one doesn't come
		}
		leader.cutOff()
		s.pass(starvedTimeout - 3*TickInterval)
		require.Equal(t, []uint64{term, term}, []uint64{others[0].term(1), others[1].term(1)})
		s.until("they elect another", func() bool { return others[0].term(1) > term })
	})
}

func TestStarvedMemberHasTimeToComeBack(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		nodes := s.form(3)
		n, slow := nodes[0], s.heard["n2"]
		s.starve(nodes[1], 300*ms)
		const patience = leaderStretch * starvedTimeout

		n.noteMember(&slow, "left")
		s.pass(patience - 1)
		require.True(t, n.present("n2"))
		require.Contains(t, n.missing(), slow.Address(), "gossip doesn't call the dead")
		n.noteMember(&slow, "joined")
		s.pass(time.Second)
		require.True(t, n.present("n2"))
		require.Zero(t, n.said("member left"))

		n.noteMember(&slow, "left")
		s.pass(patience)
		require.False(t, n.present("n2"))

		s.stop(nodes[2])
		require.False(t, n.present("n3"), "it has said goodbye")
	})
}

func TestStarvedPeerHasTimeForItsHandshake(t *testing.T) {
	p := port{starved: new(starvation)}
	require.Equal(t, dialTimeout, p.handshakeTime(dialTimeout))
	p.starved.worst.Store(int64(150 * ms))
	require.Equal(t, 3*time.Second, p.handshakeTime(dialTimeout))
}

func TestWaitForAProcessorIsNotTheDisks(t *testing.T) {
	for write, want := range map[time.Duration]bool{95 * ms: false, 170 * ms: false, 175 * ms: true} {
		d := diskGuard{waiting: func() time.Duration { return 0 }}
		for range slowSeconds + 1 {
			if d.suspected() {
				d.queued(70 * ms)
				d.queued(80 * ms)
			}
			d.wrote(write)
			d.endSecond([]time.Duration{ms, ms})
		}
		_, slow := d.speed()
		require.Equal(t, want, slow, write)
	}
}

func TestProcessorIsSampledOnlyWhileWritesSeemSlow(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		n := s.form(1)[0]
		samples := func() int {
			n.fit.disk.mu.Lock()
			defer n.fit.disk.mu.Unlock()
			return n.fit.disk.samples
		}
		for _, write := range []time.Duration{ms, slowWrite, ms} {
			s.writeFor(3500*ms, func(*simNode) time.Duration { return write })
			first := samples()
			s.pass(TickInterval)
			require.Equal(t, write == slowWrite, first+samples() > 0)
		}
	})
}
