package cluster

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"
)

const ms = time.Millisecond

func TestWhenADiskIsSlow(t *testing.T) {
	for name, c := range map[string]struct {
		writes, others []time.Duration // in each second
		slow           bool
	}{
		"quick enough":                {[]time.Duration{24 * ms}, []time.Duration{0, 0}, false},
		"much slower than the others": {[]time.Duration{25 * ms}, []time.Duration{ms, ms}, true},
		"slower than one of two":      {[]time.Duration{40 * ms}, []time.Duration{40 * ms, 10 * ms}, true},
		"a little slower":             {[]time.Duration{40 * ms}, []time.Duration{11 * ms, 11 * ms}, false},
		"only an idle one is faster":  {[]time.Duration{100 * ms}, []time.Duration{100 * ms, 0, 100 * ms}, false},
		"alone":                       {[]time.Duration{499 * ms}, nil, false},
		"all crawl":                   {[]time.Duration{500 * ms}, []time.Duration{500 * ms, 500 * ms}, true},
		"throttled after a burst":     {append(make([]time.Duration, 999), 800*ms), []time.Duration{ms, ms}, true},
		"one late write":              {append(make([]time.Duration, 999), 200*ms), []time.Duration{ms, ms}, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			d := diskGuard{waiting: func() time.Duration { return 0 }}
			slow := func() bool { _, is := d.speed(); return is }
			for range slowSeconds {
				require.False(t, slow(), name)
				for _, took := range c.writes {
					d.wrote(took)
				}
				require.False(t, d.endSecond(c.others))
			}
			require.Equal(t, c.slow, slow(), name)
			require.Equal(t, c.slow, d.endSecond(c.others), "%s: only a suspect is probed", name)
			d.wrote(0)
			d.endSecond(c.others)
			time.Sleep(slowFor - 1)
			require.Equal(t, c.slow, slow(), name)
			time.Sleep(time.Nanosecond)
			require.False(t, slow(), name)
		})
	}
}

func TestWhenADiskIsStuck(t *testing.T) {
	const s = time.Second
	for name, c := range map[string]struct {
		before, after time.Duration // its wait when the others were asked, and when they had answered
		others        []time.Duration
		stuck         bool
	}{
		"overdue":                 {s, s, []time.Duration{ms, 250 * ms}, true},
		"not yet":                 {s - 1, s, []time.Duration{ms, ms}, false},
		"it has returned":         {9 * s, 0, []time.Duration{ms, ms}, false},
		"all are paused":          {9 * s, 9 * s, []time.Duration{8 * s, 9 * s}, false},
		"all but an idle one are": {9 * s, 9 * s, []time.Duration{ms, 9 * s}, false},
		"nobody answers":          {9 * s, 9 * s, nil, false},
	} {
		waiting := c.after
		d := diskGuard{overdue: s, waiting: func() time.Duration { return waiting }}
		d.compare(c.before, c.others)
		require.Equal(t, c.stuck, d.stuck(), name)
		waiting = 0
		require.False(t, d.stuck(), name)
	}
}

func TestLastDiskToLeaveAPauseIsNotSlow(t *testing.T) {
	const pause = 10 * time.Second
	for later, want := range map[time.Duration]bool{50 * ms: false, 2 * overdueEcho: true} {
		synctest.Test(t, func(t *testing.T) {
			first := diskGuard{overdue: overdueWrite, waiting: func() time.Duration { return 0 }}
			last := diskGuard{overdue: overdueWrite, waiting: func() time.Duration { return pause + later }}
			first.wrote(pause)
			time.Sleep(later)
			write, _ := first.speed()
			last.compare(pause+later, []time.Duration{write, write})
			_, slow := last.speed()
			require.Equal(t, want, slow, later)
		})
	}
}

// writeFor reports a write of each node's log a few times a second, for a while.
func (s *sim) writeFor(d time.Duration, took func(*simNode) time.Duration) {
	for range d / (250 * ms) {
		for _, n := range s.all() {
			n.fit.disk.wrote(took(n))
		}
		s.pass(250 * ms)
	}
}

// A slow successor must not hand a group back to a replica that is being rebuilt or moved.
func TestSlowNodeKeepsWhatItHasToTakeOver(t *testing.T) {
	for name, leave := range map[string]func(old *simNode, s *sim){
		"rebuild": func(old *simNode, _ *sim) { old.group(1).yielded.Store(new(time.Now())) },
		"move": func(old *simNode, s *sim) {
			for _, n := range s.all() { // it can't be finished while n9 is missing
				require.NoError(t, n.Place(Placement{Revision: 1, Groups: map[GroupID][]string{1: append(slices.DeleteFunc(n.Voters(1), func(id string) bool { return id == old.name }), "n9")}}))
			}
			require.NoError(t, old.group(1).makeWay(old.group(1).successors(drainedNode), drainedNode))
		},
	} {
		simulate(t, func(t *testing.T, s *sim) {
			s.form(3)
			old, others := s.leader(1)
			others[1].Fitness().Drain(true)
			speeds := func(n *simNode) time.Duration { return map[bool]time.Duration{true: 100 * ms}[n == others[0]] }
			s.writeFor(8*time.Second, speeds)
			term := old.term(1)
			leave(old, s)
			s.writeFor(8*time.Second, speeds)
			require.True(t, others[0].Leads(1), name)
			require.Equal(t, term+1, old.term(1), name)
		})
	}
}

func TestSlowNodeLeadsOnlyIfNoOtherCan(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		s.change = func(c *Config) { c.Groups, c.Tuning.LeaderRest = 3, 30*time.Second }
		s.form(3)
		slow, others := s.leader(1)
		leads := func() (count int) {
			for id := range GroupID(4) {
				if slow.Leads(id) {
					count++
				}
			}
			return count
		}
		terms := func() uint64 { return slow.term(0) + slow.term(1) + slow.term(2) + slow.term(3) }
		onlyOne := func(n *simNode) time.Duration { return map[bool]time.Duration{true: 900 * ms, false: ms}[n == slow] }
		none := func(*simNode) time.Duration { return ms }

		before := terms()
		s.writeFor(15*time.Second, func(*simNode) time.Duration { return 900 * ms })
		require.Equal(t, before, terms(), "all are slow")

		s.writeFor(slowFor+4*time.Second, onlyOne)
		require.Zero(t, leads())
		require.EqualValues(t, 1, slow.scraped()["disk_slow"])
		for range 3 {
			s.writeFor(25*time.Second, none)
			require.Zero(t, slow.scraped()["disk_slow"])
			require.Zero(t, leads(), "a disk that is slow now and then gets nothing back")
			s.writeFor(8*time.Second, onlyOne)
		}

		for _, n := range others {
			n.Fitness().Drain(true)
		}
		s.writeFor(3*time.Second, onlyOne)
		require.Equal(t, 4, leads())
		before = terms()
		s.writeFor(10*time.Second, onlyOne)
		require.Equal(t, before, terms())

		for _, n := range others {
			n.Fitness().Drain(false)
		}
		s.writeFor(3*time.Second, onlyOne)
		require.Zero(t, leads())
		s.writeFor(50*time.Second, none)
		require.Equal(t, 1, leads(), "it has its share again")
	})
}

// Under a steady load, a learner with a slow disk never has the latest entry.
func TestSlowLearnerGetsItsVote(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		s.form(3)
		leader, others := s.leader(1)
		slow := others[0]
		s.writeFor(3*time.Second, func(n *simNode) time.Duration { return map[bool]time.Duration{true: 240 * ms}[n == slow] })
		g, learner := leader.group(1), raft.Server{ID: raft.ServerID(slow.name), Address: raft.ServerAddress(slow.name)}
		defer slow.journal(1).slowDown()()
		for range 10 { // a second's worth
			s.propose(leader, "a")
		}
		require.True(t, g.promote(t.Context(), learner))
		for range 50 {
			s.propose(leader, "a")
		}
		require.False(t, g.promote(t.Context(), learner))
	})
}
