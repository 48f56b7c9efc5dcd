package cluster

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// A second is slow if the log's writes took at least slowWrite, and slowFactor times as long as other nodes' did,
	// or if they took crawlingWrite.
	slowWrite     = 25 * time.Millisecond
	slowFactor    = 4
	crawlingWrite = 500 * time.Millisecond
	// A disk is slow after slowSeconds such seconds in a row, and until slowFor has passed without that.
	slowSeconds = 5
	slowFor     = 10 * time.Second
	// stallShare of a second's longest write counts if that is more than the mean: a throttled volume
	// lets many writes through at once, and then none.
	stallShare = 10
	// writeTurns is how often a write may wait for a processor: after it has written, and after it has synced.
	writeTurns = 2
	// overdueWrite is the least time after which a write that has not returned is overdue.
	overdueWrite = time.Second
	// overdueEcho is how long such a write still counts once it has returned. A pause of all disks doesn't end
	// everywhere at one moment, and the last node must not seem stuck.
	overdueEcho = time.Second
	// stuckLimit is how long a node lives on with a stuck disk.
	stuckLimit = time.Minute
)

// diskGuard compares the speed of this node's log with that of the others. Only a difference is a reason to
// change leaders: if all disks are slow or paused, nobody would do better.
type diskGuard struct {
	overdue time.Duration
	waiting func() time.Duration // for the write in progress; 0: there is none

	stuckSince atomic.Pointer[time.Time] // nil: it was not stuck at the last comparison

	mu             sync.Mutex
	count          int           // of this second's writes
	total, longest time.Duration // of this second's writes
	write          time.Duration // what a write took in the last second that had one
	suspect        bool          // the last second's writes seemed slow
	samples        int           // of this second's waits for a processor
	sampled        time.Duration // their sum
	turn           time.Duration // the mean wait in the last second that had a sample
	streak         int           // slow seconds in a row
	slowUntil      time.Time
	slowAs         time.Duration // the write that slowUntil is for
	echoUntil      time.Time
	echo           time.Duration // the last overdue write
}

// wrote notes a write of the log.
func (d *diskGuard) wrote(took time.Duration) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.count++
	d.total, d.longest = d.total+took, max(d.longest, took)
	if took >= d.overdue {
		d.echoUntil, d.echo = time.Now().Add(overdueEcho), took
	}
}

// suspected reports whether the coming second needs sampleProcessor.
func (d *diskGuard) suspected() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.suspect
}

// sampleProcessor measures for a second how late a goroutine goes on after a wait that involves no disk. The
// pulse can't tell: it keeps step with a container's quota, which is renewed every 100 ms too.
func (d *diskGuard) sampleProcessor() {
	for began := time.Now(); time.Since(began) < time.Second; {
		due := time.Now().Add(slowWrite)
		time.Sleep(slowWrite)
		d.queued(queuedSince(due))
	}
}

// queued notes a wait for a processor.
func (d *diskGuard) queued(took time.Duration) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.samples++
	d.sampled += took
}

// endSecond judges the writes since the last call against the other nodes' speeds. It reports whether the disk
// is under suspicion and was idle, so that it needs a write to be judged by.
func (d *diskGuard) endSecond(others []time.Duration) (probe bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.samples > 0 {
		d.turn, d.sampled, d.samples = d.sampled/time.Duration(d.samples), 0, 0
	} else if !d.suspect {
		d.turn = 0
	}
	if d.count == 0 {
		d.suspect = d.streak > 0
		return d.suspect
	}
	took := max(d.total/time.Duration(d.count), d.longest/stallShare)
	d.write, d.suspect = max(0, took-writeTurns*d.turn), took >= slowWrite
	d.count, d.total, d.longest = 0, 0, 0
	slices.Sort(others)
	halfAreFaster := len(others) > 0 && slowFactor*others[(len(others)-1)/2] <= d.write
	if d.write < crawlingWrite && (d.write < slowWrite || !halfAreFaster) {
		d.streak = 0
		return false
	}
	if d.streak++; d.streak >= slowSeconds {
		d.slowUntil, d.slowAs = time.Now().Add(slowFor), d.write
	}
	return false
}

// compare decides whether the disk is stuck: a write is overdue, and most other nodes' writes are not. others
// must have been measured since that write has waited so long.
func (d *diskGuard) compare(waited time.Duration, others []time.Duration) {
	waited = min(waited, d.waiting())
	slices.Sort(others)
	if waited < d.overdue || len(others) == 0 || slowFactor*others[len(others)/2] > waited {
		d.stuckSince.Store(nil)
		return
	}
	now := time.Now()
	d.stuckSince.CompareAndSwap(nil, &now)
	d.mu.Lock()
	defer d.mu.Unlock()
	d.slowUntil, d.slowAs = now.Add(slowFor), waited
}

// stuck reports whether the write that compare has found stuck is still waiting.
func (d *diskGuard) stuck() bool { return d.stuckSince.Load() != nil && d.waiting() >= d.overdue }

// stuckFor returns for how long the disk has been found stuck.
func (d *diskGuard) stuckFor() time.Duration {
	if since := d.stuckSince.Load(); since != nil {
		return time.Since(*since)
	}
	return 0
}

// lastSlowWrite returns how long a write took when the disk was last found slow.
func (d *diskGuard) lastSlowWrite() time.Duration {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.slowAs
}

// speed returns how long a write takes at present, and whether that makes the disk slow.
func (d *diskGuard) speed() (write time.Duration, slow bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	now := time.Now()
	if write = max(d.write, d.waiting()); now.Before(d.echoUntil) {
		write = max(write, d.echo)
	}
	return write, now.Before(d.slowUntil)
}
