package cluster_test

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster"
)

// skewed is a rig whose nodes' wall clocks can be set.
type skewed struct {
	*rig
	by map[string]*atomic.Int64
}

func newSkewed(t *testing.T) *skewed {
	s := &skewed{newRig(t, 3), map[string]*atomic.Int64{}}
	for _, name := range s.names {
		s.by[name] = new(atomic.Int64)
	}
	s.change = func(c *cluster.Config) {
		by := s.by[c.NodeID]
		c.Now = func() time.Time { return time.Now().Add(time.Duration(by.Load())) }
	}
	return s
}

// rightTime requires that every entry's time is one that a correct clock has shown.
func (s *skewed) rightTime() {
	s.t.Helper()
	before := time.Now()
	s.propose("n2", 1, add("now", 0))
	stamp := time.UnixMilli(s.state("n2", 1).Clock)
	require.WithinRange(s.t, stamp, before.Add(-time.Second), time.Now().Add(time.Second))
}

func TestNodeWithAWrongClockNeitherStampsNorLeads(t *testing.T) {
	t.Parallel()
	r := newSkewed(t)
	r.start(r.names...)
	r.ready(r.names...)
	r.propose("n1", 1, add("a", 1))
	r.stop("n1")
	r.by["n1"].Store(int64(10 * time.Second))
	r.start("n1")
	require.Eventually(t, func() bool {
		clock := r.nodes["n1"].Fitness().Clock()
		return clock.Off && (clock.Ahead-10*time.Second).Abs() < time.Second
	}, 20*time.Second, 20*time.Millisecond)
	for i := range 20 {
		r.propose(r.names[i%3], 1, add(fmt.Sprint("b", i), 1))
		require.False(t, r.nodes["n1"].Leads(1))
	}
	r.rightTime()
	r.by["n1"].Store(0) // others confirm that it is correct again
	require.Eventually(t, func() bool { return !r.nodes["n1"].Fitness().Clock().Off }, 20*time.Second, 20*time.Millisecond)
	require.Equal(t, int64(21), r.sum("n1", 1))
}

// With one clock ahead and one behind, the node with the median clock can still lead.
func TestClocksOnBothSidesDoNotStopService(t *testing.T) {
	r := newSkewed(t)
	r.tuning.ElectionTimeout = steadyTimeout
	r.by["n1"].Store(int64(2 * time.Second))
	r.by["n2"].Store(int64(-2 * time.Second))
	r.start(r.names...)
	r.ready(r.names...)
	term := func() (sum uint64) {
		for _, g := range r.nodes["n1"].Groups(context.Background()) {
			sum += g.Term
		}
		return sum
	}
	require.Eventually(t, func() bool { return r.nodes["n3"].Leads(0) && r.nodes["n3"].Leads(1) && r.nodes["n3"].Leads(2) }, 20*time.Second, 20*time.Millisecond)
	before := term()
	for i := range 30 {
		r.propose(r.names[i%3], 1, add(fmt.Sprint(i), 1))
		time.Sleep(50 * time.Millisecond) // so that clocks are compared during the loop
	}
	r.rightTime()
	require.LessOrEqual(t, term(), before+2, "leadership rests")
}
