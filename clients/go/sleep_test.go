package licenseclient

import (
	"testing"
	"time"
)

func TestNetworkHasTwoMinutesAfterANight(t *testing.T) {
	for away, lost := range map[time.Duration]bool{12 * time.Second: false, 110 * time.Second: false, 125 * time.Second: true} {
		inMemory(t, func(t *testing.T, s *testServer) {
			s.ttl = time.Hour
			lease := mustCheckout(t, s.client(), ask("alice"))
			lease.KeepAlive(t.Context())
			s.setFault(func(testRequest, bool) testFault { return cut })
			for range 3 { // the lid is opened on the way
				fallAsleep(lease, 4*time.Hour)
				time.Sleep(away)
			}
			s.setFault(func(testRequest, bool) testFault { return pass })
			time.Sleep(3 * time.Minute)
			if isLost(lease) != lost {
				t.Errorf("after %s without a network: %v", away, lease.Err())
			}
		})
	}
}

func TestSleepsAddNoTimeAwake(t *testing.T) {
	inMemory(t, func(t *testing.T, s *testServer) {
		const grace = 5 * time.Minute
		lease, began := mustCheckout(t, s.client(func(o *Options) { o.Grace = grace }), ask("alice")), time.Now()
		lease.KeepAlive(t.Context())
		s.setFault(func(testRequest, bool) testFault { return cut })
		for time.Since(began) <= s.ttl+grace {
			fallAsleep(lease, time.Hour)
			time.Sleep(10 * time.Second)
		}
		if !isLost(lease) {
			t.Error("it is still held")
		}
	})
}
