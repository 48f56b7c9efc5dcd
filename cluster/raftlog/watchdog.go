package raftlog

import (
	"fmt"
	"runtime"
	"time"
)

// A disk that hangs does not fail a write; the write just never returns. The log's watchdog
// then ends the process, since its heartbeats would keep a leader in office that can't write.

// watchTicks is how many times per limit the watchdog checks.
const watchTicks = 4

// watchTurns is how many times the watchdog lets other goroutines run before it ends the
// process, and watchTurn for how long each time.
const (
	watchTurns = 20
	watchTurn  = 10 * time.Millisecond
)

// watch ends the process when something is waiting to become durable and no system call of the
// log has returned within limit. The limit is per call, however many a write takes. since is
// when the last call returned, or when the wait began, as returned by moment; 0: nothing is
// waiting.
func (s *Store) watch(limit time.Duration) {
	defer s.stopped.Done()
	ticker := time.NewTicker(limit / watchTicks)
	defer ticker.Stop()
	var w watchdog
	for {
		select {
		case <-s.stop:
			return
		case tick := <-ticker.C:
			since := s.since.Load()
			if w.hangs(since, s.moment(tick), limit) && !s.returns(since) {
				_ = s.failed(fmt.Errorf("a write has not returned for %s, while this process ran: the disk is stuck", limit))
				return
			}
		}
	}
}

// returns reports whether the call in progress since then has returned after all. Its
// goroutine may be waiting for a processor, which takes seconds if the process gets almost no
// CPU time, so the watchdog queues up behind it a few times.
func (s *Store) returns(since int64) bool {
	for range watchTurns {
		time.Sleep(watchTurn)
		runtime.Gosched()
		if s.since.Load() != since {
			return true
		}
	}
	return false
}

// watchdog tracks a system call over several ticks.
type watchdog struct {
	since int64
	ticks int // how many ticks have seen it
}

// hangs reports at a tick whether the call in progress since then hangs. A process that is
// paused, or gets no CPU time, has no ticks. A long call is then not the disk's fault alone,
// and gets more time to return.
func (w *watchdog) hangs(since, now int64, limit time.Duration) bool {
	if since != w.since {
		*w = watchdog{since: since}
	}
	w.ticks++
	return since != 0 && w.ticks > watchTicks && now-since > int64(limit)
}

// moment converts a time to nanoseconds since the store was opened, by the monotonic clock, so
// that setting the wall clock does not make a write look old.
func (s *Store) moment(at time.Time) int64 { return max(1, int64(at.Sub(s.opened))) }

// begun notes that something is waiting to become durable.
func (s *Store) begun() { s.since.CompareAndSwap(0, s.moment(time.Now())) }

// gotOn notes that a system call has returned; the next one gets the whole limit.
func (s *Store) gotOn() {
	if s.since.Load() != 0 {
		s.since.Store(s.moment(time.Now()))
	}
}
