package cluster

import (
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// clock is the node's time, with which it stamps its proposals as a leader. It follows the
// wall clock but distrusts a jump: a bad time source or a hypervisor may set the clocks of all
// machines wrong for a few seconds, and the state machines' time never goes back. Until the
// jump is undone, most other nodes agree with it, or patience has passed, the clock continues
// at a steady rate.
type clock struct {
	wall            func() time.Time
	limit, patience time.Duration

	mu     sync.Mutex
	looked time.Time     // last reading, by the monotonic clock
	showed time.Time     // what this clock showed at that moment
	doubt  time.Duration // how far the wall clock is ahead of it
	since  time.Time     // when the wall clock jumped, by the monotonic clock
}

func newClock(system func() time.Time, limit, patience time.Duration) *clock {
	// Strip the monotonic reading: Go would use it to compare times.
	wall := func() time.Time { return system().Round(0) }
	return &clock{wall: wall, limit: limit, patience: patience, looked: time.Now(), showed: wall()}
}

// now returns the node's time.
func (c *clock) now() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	now, wall := time.Now(), c.wall()
	steady := c.showed.Add(now.Sub(c.looked))
	if off := wall.Add(-c.doubt).Sub(steady); off.Abs() > c.limit && c.patience > 0 {
		c.doubt, c.since = wall.Sub(steady), now
		if c.doubt.Abs() <= c.limit {
			c.doubt = 0
		}
	}
	c.looked, c.showed = now, wall.Add(-c.doubt)
	return c.showed
}

// doubted returns how far the wall clock has jumped ahead; 0: no jump is in doubt.
func (c *clock) doubted() time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.doubt
}

// lasted reports whether the jump in doubt has lasted for patience.
func (c *clock) lasted() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.doubt != 0 && time.Since(c.since) >= c.patience
}

// settle adopts the wall clock's time.
func (c *clock) settle() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.doubt, c.looked, c.showed = 0, time.Now(), c.wall()
}

// clockGuard compares this node's clock with those of the others. A node neither stamps
// entries nor leads if its clock is further than limit from the median, or has not been
// compared yet: a single fast leader would expire leases early, and then the machines' time
// would stand still until the others caught up.
//
// If half of the clocks disagree with the other half, as after one of three nodes has stopped, the previous verdict
// stands. A node that has none, because it has restarted or its clock has jumped, goes by that of a peer. If
// nobody has one, all abstain.
type clockGuard struct {
	limit time.Duration
	// alone is true if this node is the only founder of its cluster: it may have nothing to compare with.
	alone atomic.Bool

	off, compared atomic.Bool
	jumped        atomic.Bool // since the last comparison

	mu sync.Mutex
	// peers has each peer's clock as last measured, and middle is how far the right time is ahead of ours.
	peers   map[string]condition
	middle  time.Duration
	decided bool // middle is from a majority of clocks, now or earlier
	tied    bool // see ClockState
}

// ok reports whether this node may stamp entries.
func (c *clockGuard) ok() bool {
	return !c.off.Load() && !c.jumped.Load() && (c.compared.Load() || c.alone.Load())
}

// right reports whether a peer's clock was correct when last measured.
func (c *clockGuard) right(id string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	peer, measured := c.peers[id]
	return measured && c.decided && (peer.offset-c.middle).Abs() <= c.limit
}

// state returns the verdict on this node's clock.
func (c *clockGuard) state() ClockState {
	c.mu.Lock()
	defer c.mu.Unlock()
	return ClockState{Ahead: -c.middle, Off: c.off.Load(), Tied: c.tied}
}

// known returns how far this node's clock is ahead of the right time; nil: that has not been decided.
func (c *clockGuard) known() *time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.decided {
		return nil
	}
	return new(-c.middle)
}

// confirms reports whether the others agree with this node's wall clock, which has jumped. In a tie a peer's verdict is
// enough: after a suspend, this node's own is about a clock that has stood still since.
func (c *clockGuard) confirms(jump time.Duration) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.off.Load() && (c.middle-jump).Abs() <= c.limit {
		return true
	}
	for _, peer := range c.peers {
		if c.tied && peer.Ahead != nil && (peer.offset-*peer.Ahead-jump).Abs() <= c.limit {
			return true
		}
	}
	return false
}

// forget drops the verdict, before the clock jumps.
func (c *clockGuard) forget() {
	c.jumped.Store(true)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.decided = false
}

// update evaluates a round of measurements. If nobody answered, the previous result stands: a
// leader without peers commits nothing anyway.
func (c *clockGuard) update(peers map[string]condition) {
	defer c.jumped.Store(false)
	if len(peers) == 0 {
		return
	}
	all := []time.Duration{0} // our own
	for _, peer := range peers {
		all = append(all, peer.offset)
	}
	slices.Sort(all)
	lower, middle := all[(len(all)-1)/2], all[len(all)/2]
	split := middle-lower > c.limit
	if lower.Abs() > middle.Abs() {
		middle = lower
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.peers = peers
	if split {
		c.breakTie(middle)
	} else {
		c.middle, c.decided, c.tied = middle, true, false
	}
	c.off.Store(!c.decided || c.middle.Abs() > c.limit)
	c.compared.Store(true)
}

// breakTie keeps this node's verdict, or adopts a peer's. Verdicts contradict each other if a clock has
// drifted away during the tie. Each then stands, since the difference grows slowly. The caller holds mu.
func (c *clockGuard) breakTie(otherHalf time.Duration) {
	c.tied = false
	for _, id := range slices.Sorted(maps.Keys(c.peers)) {
		peer := c.peers[id]
		if peer.Ahead == nil {
			continue
		}
		theirs := peer.offset - *peer.Ahead
		if !c.decided {
			c.middle, c.decided = theirs, true
		}
		c.tied = c.tied || (theirs-c.middle).Abs() > c.limit
	}
	if !c.decided {
		c.middle, c.tied = otherHalf, true
	}
}

// foundedWith reports whether a node is one of those the cluster was formed with, or may vote. The clocks
// of other nodes, which are only learners, do not count.
func (n *Node) foundedWith(id string) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.placed == nil {
		return false
	}
	_, ok := n.placed.Nodes[id]
	return ok || slices.ContainsFunc(n.placed.Groups, func(g placedGroup) bool { return slices.Contains(g.Nodes, id) })
}
