package cluster

import (
	"encoding/binary"
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
	"unsafe"

	"github.com/stretchr/testify/require"
)

func TestClockGuardGoesByTheMiddle(t *testing.T) {
	const s = time.Second
	for _, c := range []struct {
		offsets []time.Duration
		ok      bool
	}{
		{nil, false},                     // not compared yet
		{[]time.Duration{10 * s}, false}, // two clocks: nobody knows which is off
		{[]time.Duration{-10 * s}, false},
		{[]time.Duration{-10 * s, -10 * s, 0}, false},
		{[]time.Duration{0}, true},
		{[]time.Duration{10 * s, 10 * s}, false},
		{[]time.Duration{10 * s, 0}, true},
		{[]time.Duration{-2 * s, 2 * s}, true}, // ours is in between
		{[]time.Duration{2 * s, 4 * s}, false},
		{[]time.Duration{10 * s, 10 * s, 0, 0}, true},
		{[]time.Duration{10 * s, 10 * s, 10 * s, 0}, false},
		{[]time.Duration{10 * s, 10 * s, 0}, false},
		{[]time.Duration{s / 3, s / 3}, true},
		{[]time.Duration{s / 2}, true}, // as far as is allowed
		{[]time.Duration{s / 2, s / 2}, true},
		{[]time.Duration{s/2 + 1}, false},
		{[]time.Duration{s/2 + 1, s/2 + 1}, false},
	} {
		g := clockGuard{limit: s / 2}
		offsets := map[string]time.Duration{}
		for i, o := range c.offsets {
			offsets[fmt.Sprint(i)] = o
		}
		g.update(clocksAt(offsets))
		require.Equal(t, c.ok, g.ok(), "%v", c.offsets)
		g.update(nil)
		require.Equal(t, c.ok, g.ok(), "the last comparison stands where nobody answers")
	}
	var alone clockGuard
	alone.alone.Store(true)
	require.True(t, alone.ok())

	g := clockGuard{limit: s / 2}
	g.update(clocksAt(map[string]time.Duration{"right": -2 * s, "behind": -4 * s}))
	require.Equal(t, 2*s, g.state().Ahead)
	require.True(t, g.right("right"))
	require.False(t, g.right("behind"))
	require.False(t, g.right("silent"))
	g.update(clocksAt(map[string]time.Duration{"same": 0, "as far as is allowed": s / 2, "farther": -s/2 - 1}))
	require.True(t, g.right("as far as is allowed"))
	require.False(t, g.right("farther"))
}

// The clock continues steadily while the wall clock jumps.
func TestClockDoubtsAJump(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var jump time.Duration
		wall := func() time.Time { return time.Now().Add(jump) }
		c := newClock(wall, time.Second/2, time.Minute)
		right := func() { t.Helper(); require.WithinDuration(t, time.Now(), c.now(), time.Second/2) }
		right()
		jump = time.Second / 3
		require.Equal(t, wall(), c.now(), "what is no jump is followed")
		for _, jump = range []time.Duration{time.Hour, -time.Hour} {
			for range 50 {
				time.Sleep(time.Second)
				right()
				require.False(t, c.lasted())
			}
			jump = 0
			right()
			require.Zero(t, c.doubted(), "it is undone")
		}
		jump = time.Hour
		right()
		time.Sleep(time.Second)
		c.settle() // others confirm it
		require.Equal(t, wall(), c.now())
		jump = 0
		require.WithinDuration(t, time.Now().Add(time.Hour), c.now(), time.Second/2)
		time.Sleep(time.Minute)
		require.True(t, c.lasted())
		c.settle()
		require.Equal(t, wall(), c.now())
	})
}

// Setting the system's clock changes only the wall time in Go's times; their monotonic
// reading, by which two times are compared, continues.
func TestClockDoubtsAClockThatIsSet(t *testing.T) {
	var set uint64 // seconds
	c := newClock(func() time.Time {
		now := time.Now()
		*(*uint64)(unsafe.Pointer(&now)) += set << 30 // only the wall clock's seconds
		return now
	}, time.Second/2, time.Minute)
	before := c.now()
	set = 3600
	require.WithinDuration(t, before, c.now(), time.Second/2)
	require.InDelta(t, time.Hour, c.doubted(), float64(time.Second))
}

// clocksAt returns peers that know nothing about their clocks, which are so far ahead.
func clocksAt(offsets map[string]time.Duration) map[string]condition {
	peers := map[string]condition{}
	for id, offset := range offsets {
		peers[id] = condition{offset: offset}
	}
	return peers
}

func TestWhoWinsATieOfClocks(t *testing.T) {
	const s = time.Second
	type verdict struct {
		own       ClockState
		peerRight bool
	}
	for name, c := range map[string]struct {
		own, peers *time.Duration // how far ahead each was when three clocks were compared; nil: it doesn't know
		want       verdict
	}{
		"this one was right":           {new(0 * s), new(2 * s), verdict{}},
		"this one was wrong":           {new(-2 * s), new(0 * s), verdict{ClockState{Ahead: -2 * s, Off: true}, true}},
		"the other has restarted":      {new(0 * s), nil, verdict{}},
		"restarted beside a wrong one": {nil, new(2 * s), verdict{}},
		"restarted beside a right one": {nil, new(0 * s), verdict{ClockState{Ahead: -2 * s, Off: true}, true}},
		"restarted, and also wrong":    {nil, new(5 * s), verdict{ClockState{Ahead: 3 * s, Off: true}, false}},
		"both have restarted":          {nil, nil, verdict{ClockState{Ahead: -2 * s, Off: true, Tied: true}, false}},
		"they have drifted apart":      {new(0 * s), new(0 * s), verdict{ClockState{Tied: true}, false}},
	} {
		g := clockGuard{limit: s / 2}
		if c.own != nil {
			g.update(clocksAt(map[string]time.Duration{"n1": -*c.own, "n2": -*c.own}))
		}
		for range 2 {
			g.update(map[string]condition{"n2": {offset: 2 * s, Ahead: c.peers}})
			require.Equal(t, c.want, verdict{g.state(), g.right("n2")}, name)
			require.Equal(t, !c.want.own.Off, g.ok(), name)
		}
		g.forget()
		require.False(t, g.ok(), "%s: a clock that jumps is compared first", name)
		g.update(map[string]condition{"n2": {offset: time.Hour}})
		require.False(t, g.ok(), "%s: the verdict was about its old time", name)
	}
}

func TestJumpAfterASuspendIsConfirmedInATie(t *testing.T) {
	g := clockGuard{limit: time.Second / 2}
	g.update(clocksAt(map[string]time.Duration{"n1": 0, "n2": 0}))
	require.False(t, g.confirms(time.Minute))
	g.update(map[string]condition{"n2": {offset: time.Minute, Ahead: new(time.Duration)}})
	require.True(t, g.confirms(time.Minute))
	require.False(t, g.confirms(time.Hour))
}

// One clock is wrong, and one node stops. The two that remain may restart, one at a time.
func TestWrongClockAndStoppedNode(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		s.change = func(c *Config) {
			if c.NodeID == "n3" {
				c.Now = func() time.Time { return time.Now().Add(time.Second) }
			}
		}
		nodes := s.form(3)
		s.pass(clockInterval)
		s.stop(nodes[0])
		for _, restarts := range []int{2, 1, -1} {
			s.pass(2 * clockInterval)
			s.until("the right clock leads", func() bool { return nodes[1].Leads(0) && nodes[1].Leads(1) })
			s.propose(nodes[1], "a")
			require.Equal(t, time.Now().UnixMilli(), nodes[1].journal(1).now().Stamp)
			require.Equal(t, ClockState{}, nodes[1].fit.Clock())
			require.Equal(t, ClockState{Ahead: time.Second, Off: true}, nodes[2].fit.Clock())
			require.NoError(t, nodes[2].CheckRoutes())
			if restarts >= 0 {
				s.stop(nodes[restarts])
				nodes[restarts] = s.start(nodes[restarts].name)
			}
		}

		s.stop(nodes[1])
		s.stop(nodes[2])
		n2, n3 := s.start("n2"), s.start("n3")
		s.until("one is elected", func() bool { return n2.group(1) != nil && n2.group(1).raft.Leader() != "" })
		s.pass(2 * clockInterval)
		for _, n := range []*simNode{n2, n3} {
			require.Empty(t, n.Groups(t.Context())[1].Leader, "nobody knows which clock is right, and the status says so")
			require.Error(t, n.CheckRoutes())
		}
	})
}

func TestSmallestJumpThatIsDoubted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var set time.Duration
		c := newClock(func() time.Time { return time.Now().Add(set) }, time.Second, time.Minute)
		require.False(t, c.lasted(), "there is nothing to settle")
		for _, step := range []struct{ set, doubted time.Duration }{{time.Second, 0}, {2*time.Second + 1, time.Second + 1}, {0, 0}, {time.Hour, time.Hour}, {time.Second, 0}} {
			set = step.set
			c.now()
			require.Equal(t, step.doubted, c.doubted(), step.set)
		}
	})
}

// clockShows is a node's answer to the question for its time.
func clockShows(ahead time.Duration) []byte {
	return append(binary.BigEndian.AppendUint64(nil, uint64(time.Now().Add(ahead).UnixMicro())), failureless(Marshal(condition{}))...)
}

func TestHowClocksAreMeasured(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		n := s.open("n1")
		n.placed = &placement{Nodes: map[string]string{"near": "", "far": "", "too far": "", "odd": ""}}
		for name, oneWay := range map[string]time.Duration{"near": 0, "far": 250 * time.Millisecond, "too far": 251 * time.Millisecond, "learner": 0} {
			s.scripted(name, methodClock, func(GroupID, []byte) ([]byte, error) {
				time.Sleep(oneWay)
				defer time.Sleep(oneWay)
				return clockShows(time.Second), nil
			})
		}
		s.scripted("odd", methodClock, func(GroupID, []byte) ([]byte, error) { return make([]byte, 9), nil })
		require.Equal(t, map[string]condition{"near": {offset: time.Second}, "far": {offset: time.Second}}, n.fit.ask())
	})
}

func TestHowOftenClocksAreMeasured(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		n := s.open("n1")
		n.placed = &placement{Nodes: map[string]string{"n2": ""}}
		var asked atomic.Int32
		s.scripted("n2", methodClock, func(GroupID, []byte) ([]byte, error) {
			if asked.Add(1) <= 10 {
				return nil, ErrClosed
			}
			return clockShows(0), nil
		})
		n.begin(n.fit.watch)
		s.pass(499 * time.Millisecond)
		require.Equal(t, []any{int32(10), false}, []any{asked.Load(), n.fit.clock.ok()})
		s.pass(4001 * time.Millisecond)
		require.Equal(t, []any{int32(13), true}, []any{asked.Load(), n.fit.clock.ok()})
	})
}

// A time source sets all clocks an hour ahead, and back again.
func TestClocksThatJumpTogetherMoveNoTime(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		nodes := s.form(3)
		leader, _ := s.leader(1)
		for _, jump := range []time.Duration{time.Hour, 0, -time.Hour, 0} {
			for _, n := range nodes {
				n.skew.Store(int64(jump))
			}
			for range 10 { // for longer than between two comparisons of the clocks
				s.propose(nodes[2], "a")
				require.Equal(t, time.Now().UnixMilli(), leader.journal(1).now().Stamp)
				s.pass(250 * time.Millisecond)
			}
		}
	})
}

func TestLoneNodeBelievesAJumpThatLasts(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		s.change = func(c *Config) { c.Tuning.ClockPatience = time.Second }
		n := s.lone()
		n.begin(n.pulse, n.fit.watch)
		s.pass(0)
		n.skew.Store(int64(time.Hour))
		n.clock.now()
		s.pass(time.Second - 1)
		require.Equal(t, 1, n.journal(1).now().Leads)
		s.pass(1 + TickInterval)
		require.Equal(t, []int{2, 1}, []int{n.journal(1).now().Leads, n.said(`its new time is taken over" by=1h0m0s`)})
	})
}
