//go:build linux

package peer

import (
	"sync"
	"sync/atomic"
)

// mostGathered is how many calls go together at most, as in a batch of cloudlicenses.
const mostGathered = 1000

// Send performs calls in one request, and answers each. Its error is that of all of them.
type Send[Call, Answer any] func(calls []Call) ([]Answer, error)

// Gatherer sends what concurrent callers want together, as the Go client of cloudlicenses does.
// A call that finds a way free goes at once and by itself. Those that come meanwhile wait, and are
// the next request, which leaves when the callers of the one before have taken their answers. Nothing
// waits for a timer.
type Gatherer[Call, Answer any] struct {
	mu      sync.Mutex
	free    []Send[Call, Answer] // guarded by mu; the ways without a request
	waiting []*gathered[Call, Answer]
}

// gathered is a call that goes with others.
type gathered[Call, Answer any] struct {
	call   Call
	answer Answer
	err    error
	taken  func()        // to be called once the caller has them
	done   chan struct{} // closed once there is an answer or an error
}

// Gather returns a gatherer with one request at a time on each of ways.
func Gather[Call, Answer any](ways ...Send[Call, Answer]) *Gatherer[Call, Answer] {
	return &Gatherer[Call, Answer]{free: ways}
}

// Do performs a call, together with others unless there are none.
func (g *Gatherer[Call, Answer]) Do(call Call) (Answer, error) {
	own := &gathered[Call, Answer]{call: call, done: make(chan struct{})}
	g.mu.Lock()
	g.waiting = append(g.waiting, own)
	g.mu.Unlock()
	g.depart()
	<-own.done
	own.taken()
	return own.answer, own.err
}

// depart sends those that wait, if a way is free.
func (g *Gatherer[Call, Answer]) depart() {
	g.mu.Lock()
	if len(g.free) == 0 || len(g.waiting) == 0 {
		g.mu.Unlock()
		return
	}
	send := g.free[0]
	g.free = g.free[1:]
	n := min(len(g.waiting), mostGathered)
	together := g.waiting[:n:n]
	g.waiting = g.waiting[n:]
	g.mu.Unlock()

	calls := make([]Call, n)
	for i, one := range together {
		calls[i] = one.call
	}
	answers, err := send(calls)
	var left atomic.Int64
	left.Store(int64(n))
	taken := func() {
		if left.Add(-1) == 0 {
			g.release(send)
		}
	}
	for i, one := range together {
		if one.err, one.taken = err, taken; err == nil {
			one.answer = answers[i]
		}
		close(one.done)
	}
}

// release frees a way, and sends those that wait.
func (g *Gatherer[Call, Answer]) release(send Send[Call, Answer]) {
	g.mu.Lock()
	g.free = append(g.free, send)
	g.mu.Unlock()
	go g.depart()
}
