package licenseclient

import (
	"errors"
	"testing"
	"time"
)

// The conformance suite has the outages; it cannot put a machine to sleep.
func TestSleepWithGrace(t *testing.T) {
	start := func(t *testing.T) (*testServer, *Lease) {
		s := newTestServer(t, 1)
		request := ask("alice")
		request.Token = true
		lease := mustCheckout(t, s.client(func(o *Options) { o.Grace, o.Timeout = 2*time.Hour, 300*time.Millisecond }), request)
		lease.KeepAlive(t.Context())
		return s, lease
	}
	t.Run("an expired lease is replaced, however long ago", func(t *testing.T) {
		s, lease := start(t)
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
		if isLost(lease) || lease.slept() > clockSlack {
			t.Errorf("lost: %v, asleep for %s", lease.Err(), lease.slept())
		}
		if err := lease.Return(t.Context()); err != nil {
			t.Error(err)
		}
		if seats, _ := s.live(); seats != 0 {
			t.Errorf("%d seats after the return", seats)
		}
	})
	t.Run("sleep counts against the grace period", func(t *testing.T) {
		s, lease := start(t)
		s.setFault(func(testRequest, bool) testFault { return cut })
		fallAsleep(lease, 3*time.Hour)
		waitFor(t, "its loss", func() bool { return isLost(lease) })
		if !errors.Is(lease.Err(), ErrLeaseLapsed) {
			t.Error(lease.Err())
		}
	})
}

// unanswered returns a lease that has expired, and whose replacement was granted unnoticed. Checkouts are
// answered again after heal.
func unanswered(t *testing.T) (s *testServer, lease *Lease, heal func()) {
	t.Helper()
	s = newTestServer(t, 1)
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
	return s, lease, func() { s.setFault(nil) }
}

func TestReturnFindsAnUnansweredReplacement(t *testing.T) {
	s, lease, heal := unanswered(t)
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
}

func TestAReleasedReplacementIsNotReplaced(t *testing.T) {
	s, lease, heal := unanswered(t)
	s.mu.Lock()
	s.leases["lease-2"].end, s.leases["lease-2"].endedAt = string(ErrLeaseReleased), time.Now()
	s.mu.Unlock()
	heal()
	fallAsleep(lease, time.Minute)
	waitFor(t, "its loss", func() bool { return isLost(lease) })
	if seats, _ := s.live(); seats != 0 || !errors.Is(lease.Err(), ErrLeaseReleased) {
		t.Errorf("%d seats, lost: %v", seats, lease.Err())
	}
}
