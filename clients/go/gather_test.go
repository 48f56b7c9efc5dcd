package licenseclient

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// gate holds back requests, by their number: a fault function that waits.
type gate struct {
	held  map[int]chan struct{}
	ended <-chan struct{} // the test has, perhaps early: its server can't close while it holds a request
}

func newGate(t *testing.T, numbers ...int) *gate {
	g := &gate{held: map[int]chan struct{}{}, ended: t.Context().Done()}
	for _, n := range numbers {
		g.held[n] = make(chan struct{})
	}
	return g
}

func (g *gate) open(number int) { close(g.held[number]) }

func (g *gate) then(fault func(testRequest, bool) testFault) func(testRequest, bool) testFault {
	return func(n testRequest, done bool) testFault {
		if held := g.held[n.Number]; held != nil && !done {
			select {
			case <-held:
			case <-g.ended:
			}
		}
		if fault == nil {
			return pass
		}
		return fault(n, done)
	}
}

// waits waits until so many calls of the client wait for their turn.
func waits(t *testing.T, c *Client, calls int) {
	t.Helper()
	waitFor(t, fmt.Sprint(calls, " waiting calls"), func() bool {
		c.gather.mu.Lock()
		defer c.gather.mu.Unlock()
		waiting := 0
		for _, t := range c.gather.waiting {
			waiting += len(t.calls)
		}
		return waiting == calls
	})
}

// together starts calls while a first request is held back, so that they are the next one. They wait
// for it a second at most, so this needs the clock of inMemory.
func together(t *testing.T, s *testServer, c *Client, fault func(testRequest, bool) testFault, calls ...func()) {
	t.Helper()
	first := len(s.seen()) + 1
	g := newGate(t, first)
	s.setFault(g.then(fault))
	var done sync.WaitGroup
	done.Go(func() { _, _ = c.Return(t.Context(), "lease-99") })
	waitFor(t, "the first request", func() bool { return len(s.seen()) == first })
	for i, call := range calls {
		done.Go(call)
		waits(t, c, i+1)
	}
	g.open(first)
	done.Wait()
}

func TestConcurrentCallsGoTogether(t *testing.T) {
	inMemory(t, func(t *testing.T, s *testServer) {
		c := s.client()
		var alice *Lease
		var errs [4]error
		withToken := ask("alice")
		withToken.Token, withToken.IdempotencyKey = true, `my "key"`
		together(t, s, c, nil,
			func() { alice, errs[0] = c.Checkout(t.Context(), withToken) },
			func() { _, errs[1] = c.Checkout(t.Context(), CheckoutRequest{ProductID: "unknown", User: "bob"}) },
			func() { _, errs[2] = c.Checkout(t.Context(), ask("")) },
			func() { _, errs[3] = c.Heartbeat(t.Context(), "lease-98", false) },
		)
		if errs[0] != nil || alice.User != "alice" || alice.Token() == "" || alice.Replayed {
			t.Errorf("%+v, %v", alice, errs[0])
		}
		var refusal *Error
		if !errors.Is(errs[1], ErrProductNotFound) || !errors.Is(errs[3], ErrLeaseNotFound) || !errors.As(errs[2], &refusal) {
			t.Fatal(errs)
		}
		if refusal.RequestID != "req-2" || len(refusal.Fields) != 1 || refusal.Fields[0].Pointer != "/user" {
			t.Errorf("%+v", refusal)
		}
		seen := s.seen()
		if len(seen) != 2 || seen[1].Path != pathBatch {
			t.Errorf("%d requests", len(seen))
		}
		if err := alice.Return(t.Context()); err != nil {
			t.Error(err)
		}
		if last := s.seen()[2]; last.Path != pathReturn {
			t.Errorf("a lone call went to %s", last.Path)
		}
		again, err := c.Checkout(t.Context(), withToken)
		if err != nil || !again.Replayed || again.ID != alice.ID {
			t.Errorf("the same checkout by itself: %+v, %v", again, err)
		}
	})
}

func TestSeparateCalls(t *testing.T) {
	inMemory(t, func(t *testing.T, s *testServer) {
		g := newGate(t, 1)
		s.setFault(g.then(nil))
		c := s.client(func(o *Options) { o.Separate = true })
		var first sync.WaitGroup
		first.Go(func() { mustCheckout(t, c, ask("alice")) })
		waitFor(t, "the first request", func() bool { return len(s.seen()) == 1 })
		mustCheckout(t, c, ask("bob"))
		g.open(1)
		first.Wait()
	})
}

// TestCancelledCallHoldsUpNoOther cancels one call before it is sent, and another one after.
func TestCancelledCallHoldsUpNoOther(t *testing.T) {
	inMemory(t, func(t *testing.T, s *testServer) {
		g := newGate(t, 1, 2)
		s.setFault(g.then(nil))
		c := s.client()
		var done sync.WaitGroup
		checkout := func(ctx context.Context, user string) <-chan error {
			err := make(chan error, 1)
			done.Go(func() {
				lease, failure := c.Checkout(ctx, ask(user))
				if failure == nil && lease.User != user {
					t.Errorf("%s has the lease of %s", user, lease.User)
				}
				err <- failure
			})
			return err
		}
		first := checkout(t.Context(), "first")
		waitFor(t, "the first request", func() bool { return len(s.seen()) == 1 })
		early, cancelEarly := context.WithCancel(t.Context())
		late, cancelLate := context.WithCancel(t.Context())
		unsent := checkout(early, "unsent")
		waits(t, c, 1)
		sent := checkout(late, "sent")
		waits(t, c, 2)
		stays := checkout(t.Context(), "stays")
		waits(t, c, 3)

		cancelEarly()
		if err := <-unsent; !errors.Is(err, context.Canceled) || errors.Is(err, ErrOutcomeUnknown) {
			t.Error(err)
		}
		g.open(1)
		waitFor(t, "the batch", func() bool { return len(s.seen()) == 2 })
		cancelLate()
		if err := <-sent; !errors.Is(err, context.Canceled) || !errors.Is(err, ErrOutcomeUnknown) {
			t.Error(err)
		}
		g.open(2)
		if err := errors.Join(<-first, <-stays); err != nil {
			t.Error(err)
		}
		done.Wait()
		if body := s.seen()[1].Body; strings.Contains(body, "unsent") || !strings.Contains(body, "stays") {
			t.Error(body)
		}
	})
}

// TestNobodyWaitsForABatch cancels all calls of a batch that hangs: the next one goes at once.
func TestNobodyWaitsForABatch(t *testing.T) {
	inMemory(t, func(t *testing.T, s *testServer) {
		c := s.client()
		ctx, cancel := context.WithCancel(t.Context())
		together(t, s, c, func(n testRequest, _ bool) testFault {
			if n.Number == 2 {
				cancel()
				return hang
			}
			return pass
		}, func() {
			if _, err := c.Checkout(ctx, ask("alice")); !errors.Is(err, ErrOutcomeUnknown) {
				t.Error(err)
			}
		})
		began := time.Now()
		mustCheckout(t, c, ask("bob"))
		if took := time.Since(began); took > time.Second {
			t.Errorf("it took %s", took)
		}
	})
}

// TestBrokenBatchIsSettledCallByCall: whatever happens to a batch, each of its calls gets its answer,
// and takes one seat.
func TestBrokenBatchIsSettledCallByCall(t *testing.T) {
	for name, c := range map[string]struct {
		fault testFault
		done  bool // after the batch was carried out
	}{
		"cut": {cut, false}, "cut after it was done": {cutReply, true}, "no leader": {refuse, false}, "unknown outcome": {unknown, true},
		"a proxy's error": {gateway, false}, "refused as a whole": {late, false}, "something else answers": {html, false},
	} {
		t.Run(name, func(t *testing.T) {
			inMemory(t, func(t *testing.T, s *testServer) {
				client := s.client()
				checkout := func(user string) func() {
					return func() {
						if lease, err := client.Checkout(t.Context(), ask(user)); err != nil || lease.User != user {
							t.Errorf("%s: %+v, %v", user, lease, err)
						}
					}
				}
				together(t, s, client, func(n testRequest, done bool) testFault {
					if n.Path == pathBatch && done == c.done {
						return c.fault
					}
					return pass
				}, checkout("alice"), checkout("bob"), checkout("carol"))
				if seats, charges := s.live(); seats != 3 || charges != 1 {
					t.Errorf("%d seats, %d charges", seats, charges)
				}
			})
		})
	}
}

// TestKeyWithoutBatches: a key that may only return leases can't use batches. After the first refusal the
// client sends none.
func TestKeyWithoutBatches(t *testing.T) {
	inMemory(t, func(t *testing.T, s *testServer) {
		c := s.client()
		lease := mustCheckout(t, c, ask("alice"))
		s.noBatches = true
		giveBack := func() {
			if _, err := c.Return(t.Context(), lease.ID); err != nil {
				t.Error(err)
			}
		}
		together(t, s, c, nil, giveBack, giveBack)
		c.gather.mu.Lock()
		off := c.gather.off
		c.gather.mu.Unlock()
		if !off {
			t.Error("it goes on sending batches")
		}
	})
}

// TestHeartbeatsGoTogether keeps leases alive that were checked out one after the other.
func TestHeartbeatsGoTogether(t *testing.T) {
	inMemory(t, func(t *testing.T, s *testServer) {
		const leases = 300
		s.commit, s.total, s.ttl = leases, leases, 6*time.Second
		c := s.client()
		kept := make([]*Lease, leases)
		for i := range kept {
			kept[i] = mustCheckout(t, c, ask("alice"))
			kept[i].KeepAlive(t.Context())
		}
		before := len(s.seen())
		beats := func() (beats int) {
			for _, r := range s.seen()[before:] {
				beats += max(strings.Count(r.Body, `"op":"heartbeat"`), 1)
			}
			return beats
		}
		waitFor(t, "heartbeats", func() bool { return beats() >= leases })
		if requests := len(s.seen()) - before; requests > leases*2/3 { // each by itself, there would be as many as heartbeats
			t.Errorf("%d requests for %d heartbeats", requests, beats())
		}
		var done sync.WaitGroup
		for _, lease := range kept {
			done.Go(func() {
				if err := lease.Return(t.Context()); err != nil {
					t.Error(err)
				}
			})
		}
		done.Wait()
	})
}

// TestRefusedBatchIsNoHerd: calls of a batch that is refused for a while wait as a single call does.
func TestRefusedBatchIsNoHerd(t *testing.T) {
	inMemory(t, func(t *testing.T, s *testServer) {
		s.commit, s.total = 100, 100
		c := s.client()
		var mu sync.Mutex
		var batchAt time.Time
		var after []time.Duration
		calls := make([]func(), 40)
		for i := range calls {
			calls[i] = func() {
				if _, err := c.Checkout(t.Context(), ask(fmt.Sprint("u", i))); err != nil {
					t.Error(err)
				}
			}
		}
		together(t, s, c, func(n testRequest, done bool) testFault {
			if done {
				return pass
			}
			mu.Lock()
			defer mu.Unlock()
			if n.Path == pathBatch && batchAt.IsZero() {
				batchAt = time.Now()
				return busy
			}
			if !batchAt.IsZero() {
				after = append(after, time.Since(batchAt))
			}
			return pass
		}, calls...)
		if after[0] < time.Second {
			t.Error("Retry-After was ignored", after[0])
		}
	})
}

// TestHangingCallHoldsUpNoOther: others wait a second for it at most.
func TestHangingCallHoldsUpNoOther(t *testing.T) {
	inMemory(t, func(t *testing.T, s *testServer) {
		c := s.client(func(o *Options) { o.Timeout = 30 * time.Second })
		s.setFault(func(n testRequest, done bool) testFault {
			if n.Number == 1 {
				return hang
			}
			return pass
		})
		first, cancel := context.WithCancel(t.Context())
		var done sync.WaitGroup
		done.Go(func() { _, _ = c.Checkout(first, ask("alice")) })
		waitFor(t, "first", func() bool { return len(s.seen()) == 1 })
		ctx, stop := context.WithTimeout(t.Context(), 2*time.Second)
		if _, err := c.Checkout(ctx, ask("bob")); err != nil {
			t.Error(err)
		}
		stop()
		cancel()
		done.Wait()
	})
}

// TestKeyWithSpaceAroundIt is the same key in a batch and by itself, where HTTP trims it.
func TestKeyWithSpaceAroundIt(t *testing.T) {
	inMemory(t, func(t *testing.T, s *testServer) {
		c := s.client()
		r := ask("alice")
		r.IdempotencyKey = "nightly job "
		together(t, s, c, nil, func() { _, _ = c.Checkout(t.Context(), r) })
		_, _ = c.Checkout(t.Context(), r)
		if seats, _ := s.live(); seats != 1 {
			t.Error("seats for one key:", seats)
		}
	})
}

// TestBatchRefusedForLong: a caller who has less time than a refused batch asks for learns of it at once.
func TestBatchRefusedForLong(t *testing.T) {
	s := newTestServer(t, 1)
	c := s.client()
	busyFor := func(wait time.Duration) error { return &Error{Code: ErrOverloaded, Retryable: true, RetryAfter: wait} }
	ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
	if _, err := c.goOn(ctx, 0, &operation{}, busyFor(2*time.Hour), &Beat{}); !errors.Is(err, ErrOverloaded) {
		t.Error(err)
	}
	cancel()
	var unfinished *UnfinishedError
	if _, err := c.goOn(ctx, 0, &operation{key: "k"}, busyFor(time.Minute), &Beat{}); !errors.As(err, &unfinished) || !errors.Is(err, context.Canceled) || unfinished.IdempotencyKey != "k" || unfinished.Attempts != 1 {
		t.Error(err)
	}
	if seen := s.seen(); len(seen) > 0 {
		t.Errorf("%d requests", len(seen))
	}
}

// TestBeatMoments: heartbeats come a little early, at moments that all leases of a client share.
func TestBeatMoments(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := gatherer{born: time.Now()}
		time.Sleep(30 * time.Millisecond)
		for _, c := range []struct{ pause, interval, want time.Duration }{
			{time.Second, 64 * time.Second, 970 * time.Millisecond}, {970 * time.Millisecond, 64 * time.Second, 970 * time.Millisecond},
			{969 * time.Millisecond, 64 * time.Second, 0}, {0, 64 * time.Second, 0}, {time.Second, beatMoments - 1, time.Second},
		} {
			if got := g.untilBeat(c.pause, c.interval); got != c.want {
				t.Errorf("%v of %v: %v, want %v", c.pause, c.interval, got, c.want)
			}
		}
	})
}

// join makes a return wait for the next batch, without a caller who takes its result.
func join(c *Client) (*trip, int) {
	c.gather.mu.Lock()
	defer c.gather.mu.Unlock()
	c.gather.busy = true
	return c.gather.join(context.Background(), &operation{path: pathReturn, lease: "lease-98"}, c.options.Timeout)
}

// stillClock runs a test with a client whose requests all fail, while no time passes.
func stillClock(t *testing.T, test func(t *testing.T, c *Client, cut chan<- struct{})) {
	synctest.Test(t, func(t *testing.T) {
		cut := make(chan struct{})
		c, err := New(Options{ServerURL: "http://" + testHost, APIKey: testKey, LeaseDir: t.TempDir(), HTTPClient: &http.Client{Transport: cutOn(cut)}})
		if err != nil {
			t.Fatal(err)
		}
		test(t, c, cut)
		close(cut)
	})
}

// cutOn is a transport that fails a request whenever it is told to.
type cutOn chan struct{}

func (cut cutOn) RoundTrip(r *http.Request) (*http.Response, error) {
	select {
	case <-cut:
	case <-r.Context().Done():
	}
	return nil, io.ErrUnexpectedEOF
}

// TestNextBatchWaitsForCallers: a caller who is back before the others have their results goes with the next batch.
func TestNextBatchWaitsForCallers(t *testing.T) {
	stillClock(t, func(t *testing.T, c *Client, cut chan<- struct{}) {
		first, quick := join(c)
		_, slow := join(c)
		c.departNow()
		next, waiting := join(c)
		cut <- struct{}{}
		<-first.back
		c.gather.leave(first, quick)
		same, again := join(c)
		synctest.Wait()
		if next.end != nil {
			t.Fatal("the next batch has left")
		}
		c.gather.leave(first, slow)
		if next.end == nil || next != same {
			t.Fatal("they don't go together")
		}
		c.gather.leave(next, waiting)
		c.gather.leave(next, again)
		if c.gather.busy {
			t.Error("a lone call would not go at once")
		}
	})
}

// TestFullBatchWaitsForNoCaller: nobody could join it.
func TestFullBatchWaitsForNoCaller(t *testing.T) {
	stillClock(t, func(t *testing.T, c *Client, cut chan<- struct{}) {
		first, _ := join(c)
		c.departNow()
		var next *trip
		for range MaxBatch {
			next, _ = join(c)
		}
		if beyond, _ := join(c); beyond == next {
			t.Error("a batch has more calls than a server takes")
		}
		cut <- struct{}{}
		if <-first.back; next.end == nil {
			t.Error("the next batch has not left")
		}
	})
}

// TestTimeoutOfAGatheredCall: Options.Timeout counts from when a call began, whatever becomes of its batch.
func TestTimeoutOfAGatheredCall(t *testing.T) {
	stillClock(t, func(t *testing.T, c *Client, cut chan<- struct{}) {
		c.options.Timeout = hintedAttemptTimeout / 2
		for _, fate := range []string{"fails", "hangs", "stays"} {
			c.gather.busy = true
			began, result := time.Now(), make(chan error)
			go func() {
				_, err := c.Return(context.Background(), "lease-1")
				result <- err
			}()
			time.Sleep(c.options.Timeout / 2)
			if fate != "stays" {
				c.departNow()
			}
			if fate == "fails" {
				cut <- struct{}{}
			}
			err := <-result
			if took := time.Since(began); took != c.options.Timeout || !errors.Is(err, context.DeadlineExceeded) {
				t.Errorf("a batch that %s: after %s: %v", fate, took, err)
			}
			synctest.Wait()
		}
	})
}

// TestCallsOfABatchHaveTheirOwnTimeouts: that of its first call ends neither a later one nor one with a deadline.
func TestCallsOfABatchHaveTheirOwnTimeouts(t *testing.T) {
	stillClock(t, func(t *testing.T, c *Client, _ chan<- struct{}) {
		c.options.Timeout, c.gather.busy = time.Minute, true
		var done sync.WaitGroup
		call := func(ctx context.Context, want time.Duration) {
			done.Go(func() {
				began := time.Now()
				if _, err := c.Return(ctx, "lease-1"); time.Since(began) != want || !errors.Is(err, context.DeadlineExceeded) {
					t.Errorf("after %s, want %s: %v", time.Since(began), want, err)
				}
			})
		}
		call(t.Context(), time.Minute)
		time.Sleep(time.Second)
		call(t.Context(), time.Minute)
		patient, cancel := context.WithTimeout(t.Context(), time.Hour)
		defer cancel()
		call(patient, time.Hour)
		done.Wait()
		if c.departNow(); c.gather.busy {
			t.Error("a batch has left without calls")
		}
	})
}

// Batches reuse the memory of earlier ones, also while some callers give up.
func TestBusyCallersGetTheirOwnResults(t *testing.T) {
	inMemory(t, func(t *testing.T, s *testServer) {
		s.commit, s.total = 32, 32
		c := s.client()
		var callers sync.WaitGroup
		for caller := range 32 {
			callers.Go(func() {
				for round := range 20 {
					ctx, cancel := context.WithCancel(t.Context())
					request := ask(fmt.Sprint("user-", caller, "-", round))
					if caller%2 == 0 {
						request.ProductID = "unknown"
					}
					if caller%4 == 0 {
						go cancel()
					}
					lease, err := c.Checkout(ctx, request)
					cancel()
					switch {
					case caller%4 == 0 && errors.Is(err, context.Canceled):
					case caller%2 == 0 && errors.Is(err, ErrProductNotFound):
					case caller%2 == 0 || err != nil || lease.User != request.User || lease.Return(t.Context()) != nil:
						t.Errorf("%s: %+v, %v", request.User, lease, err)
					}
				}
			})
		}
		callers.Wait()
	})
}
