package licenseclient

import (
	"errors"
	"testing"
	"time"
)

// The conformance suite has the outages; it cannot put a machine to sleep.
func TestSleepWithGrace(t *testing.T) {
	start := func(t *testing.T, s *testServer) *Lease {
		request := ask("alice")
		request.Token = true
		lease := mustCheckout(t, s.client(func(o *Options) { o.Grace, o.Timeout = 2*time.Hour, 300*time.Millisecond }), request)
		lease.KeepAlive(t.Context())
		return lease
	}
	// An expired lease is replaced, however long ago.
	inMemory(t, func(t *testing.T, s *testServer) {
		lease := start(t, s)
		first := lease.Token()
		s.mu.Lock()
		s.leases[lease.ID].ExpiresAt = time.Now().Add(-time.Second)
		s.mu.Unlock()
		if err := lease.Heartbeat(t.Context()); !errors.Is(err, ErrLeaseExpired) || isLost(lease) {
			t.Fatalf("a heartbeat of the caller's own: %v, lost: %v", err, lease.Err())
		}
		fallAsleep(lease, 24*time.Hour)
		waitFor(t, "a new lease", func() bool { return lease.CurrentID() != lease.ID })
		if token := lease.Token(); token == "" || token == first {
			t.Errorf("the new lease has the token %q", token)
		}
		if isLost(lease) || lease.left() < time.Hour {
			t.Errorf("lost: %v, %s left", lease.Err(), lease.left())
		}
		if err := lease.Return(t.Context()); err != nil {
			t.Error(err)
		}
		if seats, _ := s.live(); seats != 0 {
			t.Errorf("%d seats after the return", seats)
		}
	})

}

// unanswered returns a lease that has expired, and whose replacement was granted unnoticed. Checkouts are
// answered again after heal.
func unanswered(t *testing.T, s *testServer) (lease *Lease, heal func()) {
	t.Helper()
	lease = mustCheckout(t, s.client(func(o *Options) { o.Grace, o.Timeout = 2*time.Hour, time.Second }), ask("alice"))
	lease.KeepAlive(t.Context())
	s.mu.Lock()
	s.leases[lease.ID].ExpiresAt = time.Now().Add(-time.Second)
	s.mu.Unlock()
	s.setFault(func(r testRequest, done bool) testFault {
		if done && r.Path == pathCheckout {
			return unknown
		}
		return pass
	})
	fallAsleep(lease, time.Hour)
	waitFor(t, "a new seat", func() bool { seats, _ := s.live(); return seats == 1 })
	return lease, func() { s.setFault(nil) }
}

func TestReturnFindsAnUnansweredReplacement(t *testing.T) {
	inMemory(t, func(t *testing.T, s *testServer) {
		lease, heal := unanswered(t, s)
		lease.mu.Lock()
		stop, stopped := lease.stop, lease.stopped
		lease.mu.Unlock()
		stop()
		<-stopped
		heal()
		if err := lease.Return(t.Context()); err != nil || isLost(lease) {
			t.Errorf("the return: %v, lost: %v", err, lease.Err())
		}
		if seats, _ := s.live(); seats != 0 {
			t.Errorf("%d seats after the return", seats)
		}
	})
}

func TestAReleasedReplacementIsNotReplaced(t *testing.T) {
	inMemory(t, func(t *testing.T, s *testServer) {
		lease, heal := unanswered(t, s)
		s.mu.Lock()
		s.leases["lease-2"].end, s.leases["lease-2"].endedAt = string(ErrLeaseReleased), time.Now()
		s.mu.Unlock()
		heal()
		fallAsleep(lease, time.Minute)
		waitFor(t, "its loss", func() bool { return isLost(lease) })
		if seats, _ := s.live(); seats != 0 || !errors.Is(lease.Err(), ErrLeaseReleased) {
			t.Errorf("%d seats, lost: %v", seats, lease.Err())
		}
	})
}

func withGrace(o *Options) { o.Grace = 10 * time.Minute }

const (
	beatOfFirst = `heartbeat {"lease_id":"lease-1"}`
	annAsks     = `checkout {"product_id":"cad","user":"ann"}`
	annRegains  = `checkout {"product_id":"cad","user":"ann","regain":true}`
)

// An application that shows its token must have that of the lease which the server knows.
func TestReplacementTakesOver(t *testing.T) {
	for name, token := range map[string]string{"with a token": "second", "without one": ""} {
		onStage(t, name, func(t *testing.T, s *stage) {
			lease := s.lease(CheckoutRequest{ProductID: "cad", User: "ann", Token: true, IdempotencyKey: "mine"})
			time.Sleep(5 * time.Minute)
			s.script(refused(410, ErrLeaseExpired), granted("lease-2", token).after(3*time.Second), away)
			lease.KeepAlive(t.Context())
			time.Sleep(3 * time.Second)
			asked := s.heard(`heartbeat {"lease_id":"lease-1","token":true}`, `checkout {"product_id":"cad","user":"ann","regain":true,"token":true}`)
			if key := asked[1].header.Get("Idempotency-Key"); key == "" || key == "mine" {
				t.Errorf("the replacement has the key %q", key)
			}
			wantEqual(t, []string{lease.ID, lease.CurrentID(), lease.Token(), s.noted()}, []string{"lease-1", "lease-2", token, "lease-2"})
			wantEqual(t, lease.ExpiresAt().Sub(s.began), 6*time.Minute)

			<-lease.Lost()
			wantError(t, lease.Err(), ErrLeaseLapsed)
			wantBetween(t, s.elapsed(), 16*time.Minute, 16*time.Minute+2*time.Millisecond) // TTL and grace, from when it was asked for
			wantEqual(t, s.requests()[0].line, `heartbeat {"lease_id":"lease-2","token":true}`)
		}, withGrace)
	}
}

func TestWhatIsReplaced(t *testing.T) {
	for _, c := range []struct {
		name          string
		beat, again   cue
		lost          error
		asksForASeat  bool
		neverKeptUp   bool
		withoutAGrace bool
	}{
		{name: "expired", beat: refused(410, ErrLeaseExpired), again: away, asksForASeat: true},
		{name: "forgotten", beat: refused(404, ErrLeaseNotFound), again: away, asksForASeat: true},
		{name: "released", beat: refused(410, ErrLeaseReleased), lost: ErrLeaseReleased},
		{name: "the key is refused", beat: refused(403, ErrIPNotAllowed)},
		{name: "no seat is free", beat: refused(410, ErrLeaseExpired), again: refused(409, ErrLicenseUnavailable), asksForASeat: true, lost: ErrLicenseUnavailable},
		{name: "a proxy refuses", beat: refused(410, ErrLeaseExpired), again: cue{status: 403, body: "no"}, asksForASeat: true},
		{name: "refused for now", beat: refused(410, ErrLeaseExpired), again: refused(503, ErrOverloaded).with("Retry-After", "60"), asksForASeat: true},
		{name: "not kept alive", beat: refused(410, ErrLeaseExpired), neverKeptUp: true, lost: ErrLeaseExpired},
		{name: "no grace period", beat: refused(410, ErrLeaseExpired), again: away, withoutAGrace: true, asksForASeat: true},
		{name: "no overage without it", beat: refused(410, ErrLeaseExpired), again: refused(409, ErrOverageDeclined), withoutAGrace: true, asksForASeat: true, lost: ErrOverageDeclined},
	} {
		onStage(t, c.name, func(t *testing.T, s *stage) {
			if c.withoutAGrace {
				s.options.Grace = 0
			}
			lease := s.lease(annsCAD)
			time.Sleep(30 * time.Second)
			s.script(c.beat, c.again)
			if c.neverKeptUp {
				wantError(t, lease.Heartbeat(t.Context()), c.lost)
			}
			lease.KeepAlive(t.Context())
			if c.asksForASeat {
				s.heard(beatOfFirst, annRegains)
			} else {
				s.heard(beatOfFirst)
			}
			wantError(t, lease.Err(), c.lost)
		}, withGrace)
	}
}

// One replacement is charged once: its key stays until it is answered, and no longer.
func TestKeyOfAReplacement(t *testing.T) {
	onStage(t, "", func(t *testing.T, s *stage) {
		lease := s.lease(annsCAD)
		expired, doubt := refused(410, ErrLeaseExpired), refused(503, ErrOutcomeUnknown).with("Retry-After", "60")
		s.script(expired, doubt, expired, granted("lease-2", "").ended("expired"),
			expired, granted("lease-3", "").with("Idempotency-Replayed", "true"), extended(time.Now().Add(time.Hour), "third"))
		lease.KeepAlive(t.Context())
		for tick := 0; lease.Token() != "third" && tick < 120; tick++ {
			time.Sleep(time.Second)
		}
		asked := s.heard(beatOfFirst, annRegains, beatOfFirst, annRegains, beatOfFirst, annRegains, `heartbeat {"lease_id":"lease-3"}`)
		key := func(i int) string { return asked[i].header.Get("Idempotency-Key") }
		if key(1) != key(3) || key(3) == key(5) {
			t.Errorf("keys %s, %s and %s", key(1), key(3), key(5))
		}
		wantBetween(t, asked[2].at-asked[1].at, time.Minute, 70*time.Second) // as the server asked
		wantEqual(t, asked[6].at, asked[5].at)                               // the age of a replayed grant is unknown
		s.script(receipt)
		wantError(t, lease.Return(t.Context()), nil)
		s.heard(`return {"lease_id":"lease-3"}`)
	}, withGrace)
}

func TestReturnSettlesAReplacement(t *testing.T) {
	doubt := refused(503, ErrOutcomeUnknown).with("Retry-After", "60")
	full := refused(503, ErrOverloaded).with("Retry-After", "60")
	const returnsFirst, returnsSecond = `return {"lease_id":"lease-1"}`, `return {"lease_id":"lease-2"}`
	for name, test := range map[string]func(t *testing.T, s *stage, lease *Lease){
		"that was granted": func(t *testing.T, s *stage, lease *Lease) {
			s.script(full)
			wantError(t, lease.Return(t.Context()), ErrOverloaded)
			s.script(granted("lease-2", ""), receipt)
			wantError(t, lease.Return(t.Context()), nil)
			s.heard(annRegains, annRegains, returnsSecond)
			wantEqual(t, s.noted(), "")
		},
		"that has expired": func(t *testing.T, s *stage, lease *Lease) {
			s.script(granted("lease-2", "").ended("expired"), refused(410, ErrLeaseExpired))
			wantError(t, lease.Return(t.Context()), ErrLeaseExpired)
			s.heard(annRegains, returnsFirst)
		},
		"once": func(t *testing.T, s *stage, lease *Lease) {
			s.script(granted("lease-2", ""), full)
			wantError(t, lease.Return(t.Context()), ErrOverloaded)
			wantError(t, lease.Return(t.Context()), ErrOverloaded)
			s.heard(annRegains, returnsSecond, returnsSecond)
		},
		"unless the lease is lost": func(t *testing.T, s *stage, lease *Lease) {
			s.script(refused(409, ErrLicenseUnavailable), refused(410, ErrLeaseExpired))
			wantError(t, lease.Return(t.Context()), ErrLicenseUnavailable)
			wantError(t, lease.Return(t.Context()), ErrLeaseExpired)
			s.heard(annRegains, returnsFirst)
		},
	} {
		onStage(t, name, func(t *testing.T, s *stage) {
			lease := s.lease(annsCAD)
			time.Sleep(time.Minute)
			s.script(refused(410, ErrLeaseExpired), doubt)
			lease.KeepAlive(t.Context())
			s.heard(beatOfFirst, annRegains)
			test(t, s, lease)
		}, withGrace)
	}
	for name, again := range map[string]func() (cue, string){
		"not one that was turned away":   func() (cue, string) { return full, returnsFirst },
		"one that is on its way by then": func() (cue, string) { return granted("lease-2", "").after(time.Second), returnsSecond },
	} {
		onStage(t, name, func(t *testing.T, s *stage) {
			lease := s.lease(annsCAD)
			time.Sleep(time.Minute)
			answer, returns := again()
			s.script(refused(410, ErrLeaseExpired), answer, receipt)
			lease.KeepAlive(t.Context())
			s.heard(beatOfFirst, annRegains)
			wantError(t, lease.Return(t.Context()), nil)
			s.heard(returns)
		}, withGrace)
	}
}

func TestReturnWaitsForAReplacementNoLongerThanItMay(t *testing.T) {
	onStage(t, "", func(t *testing.T, s *stage) {
		lease := s.lease(annsCAD)
		time.Sleep(time.Minute)
		s.script(refused(410, ErrLeaseExpired), silent)
		lease.KeepAlive(t.Context())
		s.heard(beatOfFirst, annRegains)
		wantError(t, lease.Return(canceled()), canceled().Err())
		wantEqual(t, s.elapsed(), time.Minute)
	}, withGrace)
}

// A replacement can't wait, so it declines the overage that a waiting checkout would not have taken.
func TestOverageOfAReplacement(t *testing.T) {
	for _, c := range []struct {
		request CheckoutRequest
		want    string
	}{
		{CheckoutRequest{}, ``},
		{CheckoutRequest{NoOverage: true}, `,"allow_overage":false`},
		{CheckoutRequest{Wait: time.Hour}, `,"allow_overage":false`},
		{CheckoutRequest{Wait: time.Hour, AllowOverage: true}, `,"allow_overage":true`},
	} {
		c.request.ProductID = "cad"
		wantEqual(t, replacementBody(c.request, "cam"), `{"product_id":"cad","user":""`+c.want+`,"regain":true}`)
	}
}

func replacementBody(request CheckoutRequest, granted string) string {
	again := replacementOf(&asked{CheckoutRequest: request}, &grant{ProductID: granted})
	return string(again.next("lease-1").call("").body)
}

func TestALapseNamesTheRateLimit(t *testing.T) {
	onStage(t, "", func(t *testing.T, s *stage) {
		lease := s.lease(annsCAD)
		s.script(refused(410, ErrLeaseExpired), refused(429, ErrRateLimited).with("Retry-After", "3600"))
		lease.KeepAlive(t.Context())
		<-lease.Lost()
		wantError(t, lease.Err(), ErrLeaseLapsed)
		wantError(t, lease.Err(), ErrRateLimited)
	})
}

func TestAPaidReplacement(t *testing.T) {
	expired, declined := refused(410, ErrLeaseExpired), refused(409, ErrOverageDeclined)
	start := func(t *testing.T, s *stage, cues ...cue) *Lease {
		lease := s.lease(annsCAD)
		time.Sleep(time.Minute)
		s.script(cues...)
		lease.KeepAlive(t.Context())
		return lease
	}
	onStage(t, "has a key of its own, and keeps that", func(t *testing.T, s *stage) {
		lease := start(t, s, expired, declined, refused(500, ErrInternal), expired, granted("lease-2", ""))
		time.Sleep(10 * time.Second)
		asked := s.heard(beatOfFirst, annRegains, annAsks, beatOfFirst, annAsks)
		key := func(i int) string { return asked[i].header.Get("Idempotency-Key") }
		wantEqual(t, []any{key(1) == key(2), key(2) == key(4), lease.CurrentID()}, []any{false, true, "lease-2"})
	}, withGrace)
	onStage(t, "is tried once", func(t *testing.T, s *stage) {
		lease := start(t, s, expired, declined)
		s.heard(beatOfFirst, annRegains, annAsks)
		wantError(t, lease.Err(), ErrOverageDeclined)
	}, withGrace)
	onStage(t, "is not for a lease that is being returned", func(t *testing.T, s *stage) {
		lease := start(t, s, expired, declined.after(time.Second), expired)
		s.heard(beatOfFirst, annRegains)
		wantError(t, lease.Return(t.Context()), ErrLeaseExpired)
		s.heard(`return {"lease_id":"lease-1"}`)
	}, withGrace)
}
