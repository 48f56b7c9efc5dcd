package cluster

import (
	"context"
	"encoding/binary"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// A node that is short of processor time answers late, and hears late. If that counted as a failure, elections and new
// connections would take the rest of its time. So it tells the others, and all wait longer for each other.

const (
	// A node is starved while it has waited at least starvedDelay for a processor, starvedOften times within
	// starvedMemory. A single pause is noted twice at most.
	starvedDelay  = 50 * time.Millisecond
	starvedOften  = 4
	starvedMemory = 20 * time.Second
	// starvedRests stretches Tuning.LeaderRest.
	starvedRests = 10
	// Timeouts are then starvedFactor times that wait, up to starvedTimeout: a call and its answer pass several goroutines.
	starvedFactor  = 10
	starvedTimeout = 2 * time.Second
	// A starved node says so every starvedRepeat, and the others believe it for starvedEcho.
	starvedRepeat = time.Second
	starvedEcho   = 10 * time.Second
)

// starvation knows how long this node and its peers wait for a processor.
type starvation struct {
	own   atomic.Int64 // this node's wait; 0: it is not starved
	worst atomic.Int64 // the longest of any node

	mu      sync.Mutex
	waits   delays    // this node's
	heard   delays    // the others'
	due     time.Time // of the next pulse
	resumed time.Time // when the last long wait ended
	told    delay     // to the others
}

type delay struct {
	by time.Duration
	at time.Time
}

type delays []delay

// longest forgets the delays before a time, and returns the nth longest of the rest; 0: there are fewer.
func (d *delays) longest(nth int, since time.Time) time.Duration {
	*d = slices.DeleteFunc(*d, func(one delay) bool { return one.at.Before(since) })
	if len(*d) < nth {
		return 0
	}
	slices.SortFunc(*d, func(a, b delay) int { return int((b.by - a.by).Milliseconds()) })
	return (*d)[nth-1].by
}

// beat notes how late the pulse is, and when the next is due. It also measures the queue of the goroutines that are
// ready to run, which a timer can jump. It returns what to tell the other nodes; nil: nothing.
func (s *starvation) beat(now time.Time, late, every time.Duration) (news []byte) {
	s.waited(late)
	go func() { s.waited(queuedSince(now)) }()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.due = now.Add(every)
	s.judge()
	own := s.delay()
	if own == 0 || own <= s.told.by && now.Sub(s.told.at) < starvedRepeat {
		return nil
	}
	s.told = delay{own, now}
	return binary.BigEndian.AppendUint32(nil, uint32(own.Milliseconds()))
}

// queuedSince lets the goroutines go first that are ready to run, and returns how long ago a time is then.
func queuedSince(t time.Time) time.Duration {
	runtime.Gosched()
	return time.Since(t)
}

// waited notes that this node has just waited for a processor.
func (s *starvation) waited(d time.Duration) {
	if d < starvedDelay {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	now := time.Now()
	if s.waits = append(s.waits, delay{min(d, starvedTimeout), now}); d >= TickInterval {
		s.resumed = now
	}
}

// hear notes what a starved node has said.
func (s *starvation) hear(news []byte) {
	if len(news) < 4 {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.heard = append(s.heard, delay{time.Duration(binary.BigEndian.Uint32(news)) * time.Millisecond, time.Now()})
	s.judge()
}

// judge brings own and worst up to date. The caller holds mu.
func (s *starvation) judge() {
	now := time.Now()
	own := s.waits.longest(starvedOften, now.Add(-starvedMemory))
	s.own.Store(int64(own))
	s.worst.Store(int64(max(own, s.heard.longest(1, now.Add(-starvedEcho)))))
}

// delay returns how long this node waits for a processor; 0: it is not starved.
func (s *starvation) delay() time.Duration { return time.Duration(s.own.Load()) }

// timeout returns the shortest election timeout that suits all nodes; 0: none is starved.
func (s *starvation) timeout() time.Duration {
	return min(starvedFactor*time.Duration(s.worst.Load()), starvedTimeout)
}

// excuse returns how long a silence of others may be due to a lack of processor time. That is more than timeout
// right after a pause, when their messages may lie unread, and before the pulse has noticed it.
func (s *starvation) excuse() time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.due.IsZero() && time.Since(s.due) >= starvedDelay || time.Since(s.resumed) < ElectionTimeout {
		return starvedTimeout
	}
	return s.timeout()
}

// tellStarvation sends what beat has returned. It doesn't wait.
func tellStarvation(ctx context.Context, peers map[string]*peer, news []byte) {
	for _, p := range peers {
		go p.tell(ctx, methodStarved, func() []byte { return news })
	}
}
