package licenseclient

import (
	"context"
	"errors"
	"os"
	"testing"
	"time"
)

func mustCheckout(t *testing.T, c *Client, request CheckoutRequest) *Lease {
	t.Helper()
	lease, err := c.Checkout(t.Context(), request)
	if err != nil {
		t.Fatal(err)
	}
	return lease
}

func (s *testServer) heartbeats() (n int) {
	for _, r := range s.seen() {
		if r.Path == pathHeartbeat {
			n++
		}
	}
	return n
}

func isLost(l *Lease) bool {
	select {
	case <-l.Lost():
		return true
	default:
		return false
	}
}

func TestKeepAliveOutlivesTheTTL(t *testing.T) {
	inMemory(t, func(t *testing.T, s *testServer) {
		s.ttl = 300 * time.Millisecond
		request := ask("alice")
		request.Token = true
		lease := mustCheckout(t, s.client(), request)
		first, token := lease.ExpiresAt(), lease.Token()
		lease.KeepAlive(t.Context())
		lease.KeepAlive(t.Context()) // does nothing
		waitFor(t, "three times the TTL", func() bool { return time.Since(lease.IssuedAt) > 3*s.ttl })
		if isLost(lease) || !lease.ExpiresAt().After(first) || lease.Err() != nil {
			t.Fatalf("lost: %v", lease.Err())
		}
		if n := s.heartbeats(); n < 6 || n > 20 {
			t.Errorf("%d heartbeats in three times the TTL", n)
		}
		if lease.Token() == "" || token == "" {
			t.Error("no token")
		}
		if err := lease.Return(t.Context()); err != nil {
			t.Fatal(err)
		}
		after := s.heartbeats()
		lease.KeepAlive(t.Context()) // a returned lease is not kept alive
		<-time.After(s.ttl)
		if n := s.heartbeats(); n != after {
			t.Errorf("%d heartbeats after the return", n-after)
		}
		if isLost(lease) {
			t.Error("a returned lease is not lost")
		}
	})
}

func TestKeepAliveSurvivesAnOutage(t *testing.T) {
	inMemory(t, func(t *testing.T, s *testServer) {
		s.ttl = time.Second
		lease := mustCheckout(t, s.client(), ask("alice"))
		began := time.Now()
		s.setFault(func(n testRequest, _ bool) testFault {
			if n.Path != pathHeartbeat || time.Since(began) > 600*time.Millisecond {
				return pass
			}
			if n.Number%2 == 0 {
				return refuse
			}
			return cut
		})
		lease.KeepAlive(t.Context())
		waitFor(t, "an extension", func() bool { return lease.ExpiresAt().After(lease.IssuedAt.Add(s.ttl)) })
		if err := lease.Return(t.Context()); err != nil {
			t.Fatal(err)
		}
	})
}

func TestLostWhenTheServerSaysSo(t *testing.T) {
	const end = ErrLeaseReleased
	inMemory(t, func(t *testing.T, s *testServer) {
		s.ttl = 300 * time.Millisecond
		dir := t.TempDir()
		lease := mustCheckout(t, s.client(func(o *Options) { o.LeaseDir = dir }), ask("alice"))
		s.mu.Lock()
		s.leases[lease.ID].end = string(end)
		s.mu.Unlock()
		lease.KeepAlive(t.Context())
		select {
		case <-lease.Lost():
		case <-time.After(5 * time.Second):
			t.Fatal("not lost")
		}
		if !errors.Is(lease.Err(), end) || time.Now().After(lease.ExpiresAt()) {
			t.Errorf("%v at %v", lease.Err(), time.Since(lease.IssuedAt))
		}
		if err := lease.Return(t.Context()); !errors.Is(err, end) {
			t.Errorf("return: %v", err)
		}
		if files, err := os.ReadDir(dir); err != nil || len(files) > 0 {
			t.Errorf("%v, %v: a lease that has ended is no longer noted", files, err)
		}
	})
}

// If the heartbeats fail, for whatever reason, the lease counts as lost when its TTL is over,
// and not before.
func TestLostWhenItsTimeIsUp(t *testing.T) {
	for name, fault := range map[string]testFault{
		"down": cut, "hanging": hang, "without a leader": refuse, "behind a broken gateway": gateway,
	} {
		t.Run(name, func(t *testing.T) {
			inMemory(t, func(t *testing.T, s *testServer) {
				s.ttl = 500 * time.Millisecond
				c := s.client()
				asked := time.Now()
				lease := mustCheckout(t, c, ask("alice"))
				s.setFault(func(testRequest, bool) testFault { return fault })
				lease.KeepAlive(t.Context())
				select {
				case <-lease.Lost():
				case <-time.After(5 * time.Second):
					t.Fatal("not lost")
				}
				if after := time.Since(asked); after < s.ttl || after > s.ttl+400*time.Millisecond {
					t.Errorf("lost after %v", after)
				}
				if !errors.Is(lease.Err(), ErrLeaseLapsed) {
					t.Errorf("%v", lease.Err())
				}
			})
		})
	}
}

func TestKeepAliveEndsWithItsContext(t *testing.T) {
	inMemory(t, func(t *testing.T, s *testServer) {
		s.ttl = 300 * time.Millisecond
		lease := mustCheckout(t, s.client(), ask("alice"))
		ctx, cancel := context.WithCancel(t.Context())
		lease.KeepAlive(ctx)
		waitFor(t, "a heartbeat", func() bool { return s.heartbeats() > 0 })
		cancel()
		waitFor(t, "its end", func() bool {
			lease.mu.Lock()
			defer lease.mu.Unlock()
			return lease.stop == nil
		})
		if isLost(lease) {
			t.Error("lost by the end of a context")
		}
		lease.KeepAlive(t.Context()) // again
		waitFor(t, "twice the TTL", func() bool { return time.Since(lease.IssuedAt) > 2*s.ttl })
		if isLost(lease) {
			t.Errorf("lost: %v", lease.Err())
		}
		if err := lease.Return(t.Context()); err != nil {
			t.Error(err)
		}
	})
}

func TestReturnEndsAHeartbeatThatHangs(t *testing.T) {
	inMemory(t, func(t *testing.T, s *testServer) {
		s.ttl = time.Second
		s.setFault(func(n testRequest, _ bool) testFault {
			if n.Path == pathHeartbeat {
				return hang
			}
			return pass
		})
		lease := mustCheckout(t, s.client(), ask("alice"))
		lease.KeepAlive(t.Context())
		waitFor(t, "a heartbeat", func() bool { return s.heartbeats() > 0 })
		if err := lease.Return(t.Context()); err != nil {
			t.Fatal(err)
		}
		if isLost(lease) {
			t.Error("lost")
		}
		if seats, _ := s.live(); seats != 0 {
			t.Errorf("%d seats taken", seats)
		}
	})
}

func TestReplayedLeaseBeatsAtOnce(t *testing.T) {
	s := newTestServer(t, 1)
	c := s.client()
	request := ask("alice")
	request.IdempotencyKey = NewIdempotencyKey()
	mustCheckout(t, c, request)
	lease := mustCheckout(t, c, request)
	if !lease.Replayed {
		t.Fatal("not replayed")
	}
	lease.KeepAlive(t.Context())
	waitFor(t, "a heartbeat", func() bool { return s.heartbeats() == 1 })
	if err := lease.Return(t.Context()); err != nil {
		t.Fatal(err)
	}
	if over := mustCheckout(t, c, request); !isLost(over) || !errors.Is(over.Err(), ErrLeaseReleased) {
		t.Errorf("a lease that has been returned: %v", over.Err())
	}
}

// fallAsleep makes it look as if the machine had been asleep for d: the wall clock advanced,
// while the monotonic clock stood still.
func fallAsleep(l *Lease, d time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	w := &l.client.sleep
	w.mu.Lock()
	defer w.mu.Unlock()
	l.lapsesWall, w.readWall = l.lapsesWall.Add(-d), w.readWall.Add(-d)
}

// After a sleep a heartbeat is sent at once. If the server can't be reached, the lease is lost
// according to the wall clock.
func TestSleepIsNoticed(t *testing.T) {
	for name, test := range map[string]struct {
		fault testFault
		slept time.Duration
		lost  error
	}{
		"it still lives, or the clock was set": {pass, time.Hour, nil},
		"it has lapsed, and nobody answers":    {cut, time.Hour, ErrLeaseLapsed},
	} {
		t.Run(name, func(t *testing.T) {
			inMemory(t, func(t *testing.T, s *testServer) {
				c := s.client()
				c.options.Timeout = 500 * time.Millisecond
				lease := mustCheckout(t, c, ask("alice"))
				s.setFault(func(testRequest, bool) testFault { return test.fault })
				lease.KeepAlive(t.Context())
				fallAsleep(lease, test.slept)
				waitFor(t, "a heartbeat", func() bool { return s.heartbeats() > 0 })
				if test.lost == nil {
					waitFor(t, "a whole TTL", func() bool { return lease.left() > s.ttl/2 })
					if isLost(lease) {
						t.Errorf("lost: %v", lease.Err())
					}
					if err := lease.Return(t.Context()); err != nil {
						t.Error(err)
					}
					return
				}
				<-lease.Lost()
				if !errors.Is(lease.Err(), test.lost) {
					t.Errorf("%v", lease.Err())
				}
			})
		})
	}
}

// A request that did not arrive in time is retried, even if the refusal is not called retryable.
func TestLateRequestIsSentAgain(t *testing.T) {
	s := newTestServer(t, 1)
	s.setFault(func(r testRequest, _ bool) testFault {
		if r.Number == 1 {
			return late
		}
		return pass
	})
	mustCheckout(t, s.client(), ask("alice"))
}

// TestLateHeartbeat: the lease's time counts from when a heartbeat was sent, since the server
// may have extended the lease long before its reply arrived.
func TestLateHeartbeat(t *testing.T) {
	inMemory(t, func(t *testing.T, s *testServer) {
		lease := mustCheckout(t, s.client(), ask("alice"))
		const delay = 200 * time.Millisecond
		var arrived time.Time
		s.mu.Lock()
		s.fault = func(r testRequest, done bool) testFault {
			if r.Path == pathHeartbeat && done {
				arrived = time.Now()
				time.Sleep(delay)
			}
			return pass
		}
		s.mu.Unlock()
		if err := lease.Heartbeat(t.Context()); err != nil {
			t.Fatal(err)
		}
		lease.mu.Lock()
		defer lease.mu.Unlock()
		if latest := arrived.Add(s.ttl); lease.lapsesAt.After(latest) {
			t.Errorf("the lease lapses %v after the server let go of it", lease.lapsesAt.Sub(latest))
		}
	})
}

// A heartbeat renews the lease's token, too.
func TestHeartbeatRenewsTheToken(t *testing.T) {
	s := newTestServer(t, 1)
	request := ask("alice")
	request.Token = true
	lease := mustCheckout(t, s.client(), request)
	first := lease.Token()
	s.mu.Lock()
	s.ttl *= 2
	s.mu.Unlock()
	if err := lease.Heartbeat(t.Context()); err != nil {
		t.Fatal(err)
	}
	if now := lease.Token(); now == "" || now == first {
		t.Errorf("%q after %q", now, first)
	}
}

// Clients that failed together, and leases that were taken together, go different ways.
func TestPausesAreSpread(t *testing.T) {
	for name, c := range map[string]struct {
		pause func(time.Duration) time.Duration
		least time.Duration
	}{"between attempts": {jitter, 500 * time.Millisecond}, "between heartbeats": {spread, 800 * time.Millisecond}} {
		shortest, longest := time.Hour, time.Duration(0)
		for range 1000 {
			pause := c.pause(time.Second)
			shortest, longest = min(shortest, pause), max(longest, pause)
		}
		if shortest < c.least || longest > time.Second || longest-shortest < (time.Second-c.least)/2 {
			t.Errorf("%s: %v to %v", name, shortest, longest)
		}
	}
}

func TestWhenHeartbeatsAreSent(t *testing.T) {
	// A fifth of the interval early at most, and a 64th more in order to go with others.
	const earliest, interval = 16*time.Second - 20*time.Second/64, 20 * time.Second
	for _, age := range []time.Duration{0, 10 * time.Second} {
		onStage(t, "kept alive after "+age.String(), func(t *testing.T, s *stage) {
			lease := s.lease(annsCAD)
			time.Sleep(age)
			s.script(extended(time.Now(), ""))
			lease.KeepAlive(t.Context())
			lease.KeepAlive(t.Context())
			time.Sleep(10 * time.Minute)
			var last time.Duration
			for _, r := range s.requests() {
				wantBetween(t, r.at-last, earliest, interval)
				last = r.at
			}
			wantBetween(t, s.elapsed()-last, 0, interval)
			wantError(t, lease.Err(), nil)
		})
	}
}

func TestFailedHeartbeatsAreRepeatedUntilTheLeaseLapses(t *testing.T) {
	for name, c := range map[string]struct {
		interval, grace, longest time.Duration
	}{
		"after half an interval": {20 * time.Second, 0, 10 * time.Second},
		"after 15 s at most":     {50 * time.Second, time.Minute, 15 * time.Second},
	} {
		onStage(t, name, func(t *testing.T, s *stage) {
			s.options.Grace = c.grace
			s.script(granted("lease-1", "").after(3*time.Second), refused(403, ErrIPNotAllowed))
			lease := mustCheckout(t, s.Client, annsCAD)
			lease.HeartbeatInterval = c.interval
			lease.KeepAlive(t.Context())
			wantEqual(t, s.noted(), "lease-1")
			<-lease.Lost()
			wantBetween(t, s.elapsed(), time.Minute, time.Minute+2*time.Millisecond) // a refusal is no outage
			wantError(t, lease.Err(), ErrLeaseLapsed)
			beats := s.requests()[1:]
			wantBetween(t, beats[1].at-beats[0].at, min(c.longest, time.Minute-beats[0].at)/2, c.longest)
			wantEqual(t, s.noted(), "")
			lease.KeepAlive(t.Context())
			wantEqual(t, s.noted(), "")
		})
	}
}

// Replies may overtake each other, and a heartbeat has a token only if one was asked for.
func TestHeartbeatTakesNothingAway(t *testing.T) {
	onStage(t, "", func(t *testing.T, s *stage) {
		lease := s.lease(annsCAD)
		wantEqual(t, lease.ExpiresAt().Sub(s.began), time.Minute)
		s.script(extended(s.began.Add(70*time.Second), "").after(5*time.Second), extended(s.began.Add(72*time.Second), ""))
		go func() { _ = lease.Heartbeat(t.Context()) }()
		time.Sleep(2 * time.Second)
		wantError(t, lease.Heartbeat(t.Context()), nil)
		time.Sleep(4 * time.Second)
		wantEqual(t, lease.ExpiresAt().Sub(s.began), 72*time.Second)
		wantEqual(t, lease.lapses().Sub(s.began), 62*time.Second)
		wantEqual(t, lease.Token(), "first")
	}, func(o *Options) { o.Separate = true })
}

func TestOneHeartbeatForEachSleep(t *testing.T) {
	onStage(t, "", func(t *testing.T, s *stage) {
		lease := s.lease(annsCAD)
		s.script(refused(403, ErrIPNotAllowed))
		lease.KeepAlive(t.Context())
		fallAsleep(lease, time.Second) // clocks are corrected by so much
		time.Sleep(2 * time.Second)
		s.heard()
		fallAsleep(lease, 4*time.Second)
		time.Sleep(4 * time.Second)
		wantBetween(t, s.heard(beatOfFirst)[0].at, 2*time.Second, 3*time.Second)

		s.script(extended(time.Now(), ""))
		fallAsleep(lease, 5*time.Second)
		time.Sleep(2 * time.Second)
		s.heard(beatOfFirst)

	})
}

func TestEndOfALease(t *testing.T) {
	const returns = `return {"lease_id":"lease-1"}`
	onStage(t, "returned", func(t *testing.T, s *stage) {
		lease := s.lease(annsCAD)
		lease.KeepAlive(t.Context())
		s.script(refused(403, ErrIPNotAllowed), receipt, refused(410, ErrLeaseReleased))
		wantError(t, lease.Return(t.Context()), ErrIPNotAllowed)
		wantEqual(t, s.noted(), "lease-1")
		wantError(t, lease.Return(t.Context()), nil)
		wantError(t, lease.Return(t.Context()), nil)
		wantError(t, lease.SetIdle(t.Context(), true), nil)
		lease.KeepAlive(t.Context())
		time.Sleep(time.Hour)
		s.heard(returns, returns)
		wantEqual(t, s.noted(), "")
		wantError(t, lease.Heartbeat(t.Context()), ErrLeaseReleased)
		wantEqual(t, isLost(lease), false)
	})
	onStage(t, "found to be over by its return", func(t *testing.T, s *stage) {
		lease := s.lease(annsCAD)
		s.script(refused(410, ErrLeaseExpired), refused(404, ErrLeaseNotFound))
		wantError(t, lease.Return(t.Context()), ErrLeaseExpired)
		wantEqual(t, isLost(lease), true)
		wantError(t, lease.Return(t.Context()), ErrLeaseNotFound)
		wantError(t, lease.SetIdle(t.Context(), true), ErrLeaseExpired) // the first cause stays
		s.heard(returns, returns)
	})
	onStage(t, "its heartbeats are stopped too late", func(t *testing.T, s *stage) {
		lease := s.lease(annsCAD)
		time.Sleep(59 * time.Second)
		s.script(silent)
		ctx, cancel := context.WithCancel(t.Context())
		lease.KeepAlive(ctx)
		s.heard(beatOfFirst)
		fallAsleep(lease, time.Hour)
		cancel()
		s.heard()
		wantEqual(t, isLost(lease), false)
	})
}

func TestIdleIsToldUntilItIsHeard(t *testing.T) {
	onStage(t, "", func(t *testing.T, s *stage) {
		const idle = `heartbeat {"lease_id":"lease-1","idle":true}`
		lease := s.lease(annsCAD)
		s.script(refused(403, ErrIPNotAllowed), extended(time.Now(), ""))
		wantError(t, lease.SetIdle(t.Context(), false), nil)
		wantError(t, lease.SetIdle(t.Context(), true), ErrIPNotAllowed)
		wantError(t, lease.SetIdle(t.Context(), true), nil)
		wantError(t, lease.SetIdle(t.Context(), true), nil)
		s.heard(idle, idle)
		wantError(t, lease.Heartbeat(t.Context()), nil)
		wantError(t, lease.SetIdle(t.Context(), false), nil)
		s.heard(idle, beatOfFirst)
	})
}
