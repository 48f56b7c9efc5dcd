package licenseclient

import (
	"sync"
	"sync/atomic"
	"time"
)

const (
	clockLook     = time.Second
	shortestSleep = 3 * time.Second
	wakingTime    = 2 * time.Minute // for the network to return
)

// sleepWatch notices that the program has not run for a while. It reads both clocks, since the monotonic one may stop while the
// machine sleeps. Setting the wall clock forward looks the same.
type sleepWatch struct {
	slept atomic.Int64 // in all, as a time.Duration

	mu             sync.Mutex
	leases         int
	timer          *time.Timer
	read, readWall time.Time
	wokeAt         time.Time
	woken          chan struct{} // closed at the next waking
}

// join watches the clocks for a lease, until it leaves.
func (w *sleepWatch) join() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.leases++; w.leases == 1 {
		w.read, w.readWall, w.woken = time.Now(), time.Now().Round(0), make(chan struct{})
		w.timer = time.AfterFunc(clockLook, func() { w.look() })
	}
}

func (w *sleepWatch) leave() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.leases--; w.leases == 0 {
		w.timer.Stop()
	}
}

// look reads the clocks. It returns when the program last woke, and what tells of the next time.
func (w *sleepWatch) look() (wokeAt time.Time, woken <-chan struct{}) {
	w.mu.Lock()
	defer w.mu.Unlock()
	now := time.Now()
	if gap := max(now.Sub(w.read), now.Sub(w.readWall)); gap > shortestSleep {
		w.slept.Add(int64(gap - clockLook))
		close(w.woken)
		w.wokeAt, w.woken = now, make(chan struct{})
	}
	if w.read, w.readWall = now, now.Round(0); w.leases > 0 {
		w.timer.Reset(clockLook)
	}
	return w.wokeAt, w.woken
}

func (w *sleepWatch) total() time.Duration { return time.Duration(w.slept.Load()) }
