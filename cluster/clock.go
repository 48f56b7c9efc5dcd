package cluster

import (
	"context"
	"encoding/binary"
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

// settle adopts the wall clock's time after a jump that others confirm or that has lasted for
// patience. It reports whether it did.
func (c *clock) settle(confirmed bool) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.doubt == 0 || (!confirmed && time.Since(c.since) < c.patience) {
		return false
	}
	c.doubt, c.looked, c.showed = 0, time.Now(), c.wall()
	return true
}

// clockGuard compares this node's clock with those of the others. A node neither stamps
// entries nor leads if its clock is further than limit from the median, or has not been
// compared yet: a single fast leader would expire leases early, and then the machines' time
// would stand still until the others caught up. If half of the clocks disagree with the other
// half, nobody knows which are right, and all abstain.
type clockGuard struct {
	limit time.Duration
	// alone is true if this node is the only founder of its cluster: it may have nothing to compare with.
	alone atomic.Bool

	off, compared atomic.Bool

	mu sync.Mutex
	// offsets is how far each peer's clock is ahead of ours, as last measured, and middle how
	// far their median is, ours included.
	offsets map[string]time.Duration
	middle  time.Duration
	split   bool // half of the clocks disagree with the other half
}

// ok reports whether this node may stamp entries.
func (c *clockGuard) ok() bool {
	return !c.off.Load() && (c.compared.Load() || c.alone.Load())
}

// right reports whether a peer's clock was correct when last measured.
func (c *clockGuard) right(peer string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	offset, measured := c.offsets[peer]
	return measured && !c.split && (offset-c.middle).Abs() <= c.limit
}

// undecided reports whether half of the clocks disagree with the other half, so that no node leads.
func (c *clockGuard) undecided() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.split
}

// ahead returns how far this node's clock is ahead of the median.
func (c *clockGuard) ahead() time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	return -c.middle
}

// update evaluates a round of measurements. If nobody answered, the previous result stands: a
// leader without peers commits nothing anyway.
func (c *clockGuard) update(offsets map[string]time.Duration) {
	if len(offsets) == 0 {
		return
	}
	all := []time.Duration{0} // our own
	for _, offset := range offsets {
		all = append(all, offset)
	}
	slices.Sort(all)
	lower, middle := all[(len(all)-1)/2], all[len(all)/2]
	split := middle-lower > c.limit
	if lower.Abs() > middle.Abs() {
		middle = lower
	}
	c.mu.Lock()
	c.offsets, c.middle, c.split = offsets, middle, split
	c.mu.Unlock()
	c.off.Store(middle.Abs() > c.limit)
	c.compared.Store(true)
}

// ClockOffset returns how far this node's clock is ahead of the median, and whether that is
// too far for it to lead.
func (n *Node) ClockOffset() (ahead time.Duration, off bool) {
	return n.guard.ahead(), n.guard.off.Load()
}

// watchClocks queries the peers' clocks until the node stops.
func (n *Node) watchClocks() {
	defer n.background.Done()
	ticker := time.NewTicker(firstClockInterval)
	defer ticker.Stop()
	for {
		offsets := n.measureClocks()
		n.guard.update(offsets)
		// From the wall clock's point of view: do most others agree with it?
		n.settleClock(n.guard.off.Load() && (n.guard.ahead()+n.clock.doubted()).Abs() <= n.guard.limit)
		if n.guard.compared.Load() {
			ticker.Reset(clockInterval)
		}
		select {
		case <-n.ctx.Done():
			return
		case <-ticker.C:
		}
	}
}

// settleClock adopts a clock jump that is confirmed or has lasted long enough.
func (n *Node) settleClock(confirmed bool) {
	if jump := n.clock.doubted(); jump != 0 && n.clock.settle(confirmed) {
		n.log.Warn("this machine's clock has jumped, and its new time is taken over", "by", jump.Round(time.Millisecond).String())
		n.resignAll() // leases get a fresh start: no time has passed for them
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

func (n *Node) measureClocks() map[string]time.Duration {
	ctx, cancel := context.WithTimeout(n.ctx, clockInterval)
	defer cancel()
	var mu sync.Mutex
	var wg sync.WaitGroup
	offsets := map[string]time.Duration{}
	for id, p := range n.alivePeers() {
		if !n.foundedWith(id) {
			continue
		}
		wg.Add(1)
		go func() {
			defer wg.Done()
			sent := n.clock.now()
			start := time.Now()
			b, err := p.call(ctx, methodClock, 0)
			if err != nil || len(b) != 8 {
				return
			}
			trip := time.Since(start)
			if trip > n.guard.limit {
				return // in transit for too long to be meaningful
			}
			theirs := time.UnixMicro(int64(binary.BigEndian.Uint64(b)))
			mu.Lock()
			offsets[id] = theirs.Sub(sent.Add(trip / 2))
			mu.Unlock()
		}()
	}
	wg.Wait()
	return offsets
}
