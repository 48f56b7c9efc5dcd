package edge

import (
	"bytes"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// An overloaded node keeps answering as many requests as it can with an acceptable latency,
// and refuses the rest within a second. Its capacity is measured, not configured: by Little's
// law, requests take OverloadWait on average if as many are in flight as the cluster decides
// in that time. That number becomes the bound once requests take more than twice as long.
// While they are faster, the bound grows until it has no effect. It thus adapts to processors,
// disks and network alike.
//
// If requests stay slow although few are admitted, they are not queuing: a disk is slow, for
// example, and admitting fewer would only reduce throughput. Each Raft group has its own load,
// so that a group without a leader does not block the others.

const (
	// unbounded is a bound that is never reached.
	unbounded = math.MaxInt32
	// leastInFlight is the lowest bound, so that a node that decides hardly anything keeps
	// trying.
	leastInFlight = 256
	// judgeEvery is how often the bound is adjusted. Short elections and disk stalls are over
	// by then and have no effect.
	judgeEvery = time.Second
	// slowest is the highest latency that is attributed to slow writes; anything above it
	// counts as queuing.
	slowest = time.Second
	// overloadPause is the Retry-After of refused requests.
	overloadPause = 2 * time.Second
	// A refusal costs a good part of what an answer does, so many of them would take up the
	// time needed for answers. Beyond leastRefusals per second, there is only one refusal per
	// answersPerRefusal answers; further ones are delayed by up to longestRefusal.
	answersPerRefusal = 2
	leastRefusals     = 200
	longestRefusal    = time.Second
)

// The share of the bound, in halves, up to which requests are admitted. Requests that keep or
// free seats are still admitted when checkouts are not, and checkouts when people's reads are
// not.
const (
	halvesOfReads     = 1
	halvesOfCheckouts = 2
	halvesOfLeases    = 6
)

var problemOverloaded = &problem.Problem{Code: core.Overloaded, RetryIn: int(overloadPause / time.Second)}

// Started is the origin of the times in atomics. It is monotonic, so setting the clock does
// not affect them.
var Started = time.Now()

// load is what a node has in flight for a group, in operations: a batch counts as all of those
// in it.
type load struct {
	inFlight atomic.Int64
	writing  atomic.Int64 // those of them that the cluster has to decide
	bound    atomic.Int64
	judgeAt  atomic.Int64 // nanoseconds since started

	pace     atomic.Int64 // nanoseconds between two refusals
	refuseAt atomic.Int64 // when the next one is due, in nanoseconds since started

	decided atomic.Int64 // writes decided since l.since
	took    atomic.Int64 // their total duration, in nanoseconds

	cutAt    atomic.Int64 // when the bound was lowered; 0: not, or it helped
	late     atomic.Int64 // checkouts that entered after cutAt, counted since l.since
	lateTook atomic.Int64

	mu      sync.Mutex
	since   time.Time     // mu
	waiting int64         // writing at l.since; mu
	target  time.Duration // for average write latency; mu
}

func newLoad() *load {
	l := new(load)
	l.bound.Store(unbounded)
	l.target = core.OverloadWait
	return l
}

// loadOf returns the load of a tenant's group. Tenants that the node has not looked up yet
// share one.
func (s *Server) loadOf(tenant core.TenantID) *load {
	group := s.shard.Group(tenant)
	l, ok := s.loads.Load(group)
	if !ok {
		l, _ = s.loads.LoadOrStore(group, newLoad())
	}
	return l.(*load)
}

// halves returns the share of the bound up to which a route is admitted. 0 means always: the
// route looks nothing up or, like logins, has a queue of its own.
func halves(r *Route) int64 {
	switch r.Name {
	case "heartbeat", "return":
		return halvesOfLeases
	case "checkout", "batch":
		return halvesOfCheckouts
	}
	switch r.On {
	case Everywhere, OnAnywhere, OnTenantOpen, OnVendorsOpen:
		return 0
	case OnTenant, ForUsers, OnVendors, ForVendorUsers, OnApex:
	}
	return halvesOfReads
}

// enter reports whether a request is admitted.
func (c *Call) enter() bool {
	part := halves(c.Route)
	if part == 0 {
		return true
	}
	weight := int64(1)
	if c.Route.Name == "batch" {
		weight = int64(bytes.Count(c.HTTP.Request.Body(), []byte{'{'})) - 1
		weight = min(max(1, weight), core.MaxBatchOperations)
	}
	l := c.server.loadOf(c.Tenant)
	now := time.Now()
	if !l.room(part, now) {
		if early := l.refusal(now); early > 0 {
			select {
			case <-time.After(early):
			case <-c.Context().Done():
			}
		}
		return false
	}
	l.take(c, weight, now)
	return true
}

// refusal returns how long a refusal has to wait for its turn. A negative result is credit
// from a time without refusals.
func (l *load) refusal(now time.Time) time.Duration {
	pace, at := l.pace.Load(), int64(now.Sub(Started))
	for {
		next := l.refuseAt.Load()
		due := min(max(next, at-int64(judgeEvery/10)), at+int64(longestRefusal))
		if l.refuseAt.CompareAndSwap(next, due+pace) {
			return time.Duration(due - at)
		}
	}
}

// take counts a call as in flight.
func (l *load) take(c *Call, weight int64, now time.Time) {
	c.load, c.weight, c.entered = l, weight, now
	l.inFlight.Add(weight)
	if halves(c.Route) >= halvesOfCheckouts {
		l.writing.Add(weight)
	}
}

// room reports whether fewer operations are in flight than the given share of the bound.
func (l *load) room(halves int64, now time.Time) bool {
	if int64(now.Sub(Started)) >= l.judgeAt.Load() {
		l.judge(now)
	}
	return l.inFlight.Load() < l.bound.Load()*halves/2
}

// leave removes an answered call from what is in flight.
func (c *Call) leave(now time.Time) {
	l := c.load
	if l == nil {
		return
	}
	l.inFlight.Add(-c.weight)
	if halves(c.Route) < halvesOfCheckouts {
		return
	}
	l.writing.Add(-c.weight)
	if !c.decided {
		return
	}
	l.decided.Add(c.weight)
	took := c.weight * int64(now.Sub(c.entered))
	l.took.Add(took)
	if cut := l.cutAt.Load(); cut != 0 && halves(c.Route) == halvesOfCheckouts && int64(c.entered.Sub(Started)) > cut {
		l.late.Add(c.weight)
		l.lateTook.Add(took)
	}
}

// judge adjusts the bound according to what happened since the last time.
func (l *load) judge(now time.Time) {
	if !l.mu.TryLock() {
		return // another call is doing it
	}
	defer l.mu.Unlock()
	passed := now.Sub(l.since)
	if passed < judgeEvery {
		return
	}
	decided, took := l.decided.Swap(0), time.Duration(l.took.Swap(0))
	late, lateTook := l.late.Swap(0), time.Duration(l.lateTook.Swap(0))
	bound := l.bound.Load()
	inTime := int64(float64(decided) * l.target.Seconds() / passed.Seconds())
	switch {
	case passed >= 2*judgeEvery: // there were no requests for a while
		bound, l.target = unbounded, core.OverloadWait
		l.cutAt.Store(0)
	case late > 0 && lateTook > 2*time.Duration(late)*l.target && l.target < slowest: // lower bound did not help
		bound, l.target = min(4*bound, unbounded), min(lateTook/time.Duration(late), slowest)
		l.cutAt.Store(0)
	case took > 2*time.Duration(decided)*l.target, decided == 0 && l.waiting > 0:
		bound = max(inTime, leastInFlight)
		if l.cutAt.Load() == 0 {
			l.cutAt.Store(int64(now.Sub(Started)))
		}
	default:
		bound = min(max(inTime, bound*5/4), unbounded)
		if decided > 0 {
			l.target = max(min(l.target, took/time.Duration(decided)), core.OverloadWait)
		}
		l.cutAt.Store(0)
	}
	l.bound.Store(bound)
	perSecond := int64(float64(decided) / passed.Seconds())
	l.pace.Store(int64(time.Second) / max(perSecond/answersPerRefusal, leastRefusals))
	l.since, l.waiting = now, l.writing.Load()
	l.judgeAt.Store(int64(now.Add(judgeEvery).Sub(Started)))
}

// Pause takes a call out of its group's load for good, since it begins to wait.
func (c *Call) Pause(now time.Time) {
	c.leave(now)
	c.load = nil
}
