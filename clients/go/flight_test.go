package licenseclient

import (
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// answerAfter makes a server's answers take a time, which may change.
func answerAfter(s *testServer, roundTrip time.Duration) *atomic.Int64 {
	var takes atomic.Int64
	takes.Store(int64(roundTrip))
	s.setFault(func(_ testRequest, done bool) testFault {
		if !done {
			time.Sleep(time.Duration(takes.Load()) - time.Millisecond) // inMemory adds that
		}
		return pass
	})
	return &takes
}

// callSteadily starts a call every half millisecond for a time. It returns how long the slowest took, and how many requests they made.
func callSteadily(t *testing.T, s *testServer, c *Client, d time.Duration) (slowest time.Duration, requests int) {
	var mu sync.Mutex
	var calls sync.WaitGroup
	before := len(s.seen())
	for end := time.Now().Add(d); time.Now().Before(end); time.Sleep(time.Millisecond / 2) {
		calls.Go(func() {
			began := time.Now()
			_, _ = c.Return(t.Context(), "lease-99")
			mu.Lock()
			defer mu.Unlock()
			slowest = max(slowest, time.Since(began))
		})
	}
	calls.Wait()
	return slowest, len(s.seen()) - before
}

func TestOnlyDistantCallsLeaveEarly(t *testing.T) {
	inMemory(t, func(t *testing.T, s *testServer) {
		const far, near, run = 20 * time.Millisecond, 8 * time.Millisecond, 400 * time.Millisecond
		c, takes := s.client(), answerAfter(s, far)
		callSteadily(t, s, c, run) // it learns the distance
		if slowest, requests := callSteadily(t, s, c, run); slowest > far+far/4 || requests > int(mostInFlight*run/far) {
			t.Errorf("far away, a call took %s, with %d requests", slowest, requests)
		}
		takes.Store(int64(near))
		callSteadily(t, s, c, near)
		if _, requests := callSteadily(t, s, c, run); requests > int(run/near)+2 {
			t.Errorf("%d requests to a near server overlap", requests)
		}
		takes.Store(int64(far))
		if _, requests := callSteadily(t, s, c, run); requests > int(run/far)+2 {
			t.Errorf("%d requests to a near and busy server overlap", requests)
		}
		time.Sleep(distanceMemory)
		callSteadily(t, s, c, 2*far)
		if slowest, _ := callSteadily(t, s, c, run); slowest > far+far/4 {
			t.Errorf("after a move, a call took %s", slowest)
		}
	})
}

func TestDistantCallersWhoCallAgainDontWait(t *testing.T) {
	inMemory(t, func(t *testing.T, s *testServer) {
		const far, callers, calls = 20 * time.Millisecond, 30, 50
		c, takes := s.client(), answerAfter(s, far)
		_, _ = c.Return(t.Context(), "lease-99")
		takes.Store(int64(far + time.Millisecond)) // most answers take longer than the quickest
		var done sync.WaitGroup
		var spent atomic.Int64
		for range callers {
			time.Sleep(time.Millisecond)
			done.Go(func() {
				began := time.Now()
				for range calls {
					_, _ = c.Return(t.Context(), "lease-99")
				}
				spent.Add(int64(time.Since(began)))
			})
		}
		done.Wait()
		// Which caller just misses a batch is up to the scheduler, so this is the mean of all.
		if each := time.Duration(spent.Load()) / (callers * calls); each > far*115/100 {
			t.Errorf("a call took %s", each)
		}
	})
}

func TestDistantServerThatStallsGetsFewRequests(t *testing.T) {
	inMemory(t, func(t *testing.T, s *testServer) {
		const far, stall = 20 * time.Millisecond, 500 * time.Millisecond
		c, takes := s.client(), answerAfter(s, far)
		callSteadily(t, s, c, 10*far)
		takes.Store(int64(stall))
		if _, requests := callSteadily(t, s, c, stall/2); requests != mostInFlight+1 {
			t.Errorf("%d requests, want %d and one for the rest", requests, mostInFlight)
		}
		wantEqual(t, c.gather.inFlight, 0)
	})
}

// departNow is depart for a test that doesn't hold the lock.
func (c *Client) departNow() {
	c.gather.mu.Lock()
	defer c.gather.mu.Unlock()
	c.depart()
}
