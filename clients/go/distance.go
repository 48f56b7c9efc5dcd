package licenseclient

import (
	"sync"
	"time"
)

const (
	// A server is distant if its quickest answer within distanceMemory took farRoundTrip or longer. So a near one doesn't seem
	// distant while it is busy, when smaller batches would cost more than they save.
	farRoundTrip   = 10 * time.Millisecond
	distanceMemory = time.Minute
	// requestsPerRoundTrip is how many requests a distant server gets within one round trip.
	requestsPerRoundTrip = 4
	// mostInFlight limits the requests that leave early, for when the server stalls.
	mostInFlight = 2 * requestsPerRoundTrip
)

// distance decides how long calls wait for the request before them.
type distance struct {
	mu        sync.Mutex
	roundTrip time.Duration // of the quickest answer; 0: there has been none
	measured  time.Time     // when that came
	inFlight  int
}

// begin notes that a request leaves. It returns how long later calls wait for it at most, and a function to call
// once when it is over.
func (d *distance) begin() (wait time.Duration, end func(answered bool)) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.inFlight++
	wait = hintedAttemptTimeout
	if d.roundTrip >= farRoundTrip && d.inFlight < mostInFlight {
		wait = min(wait, d.roundTrip/requestsPerRoundTrip)
	}
	left := time.Now()
	return wait, func(answered bool) {
		now := time.Now()
		d.mu.Lock()
		defer d.mu.Unlock()
		d.inFlight--
		if took := now.Sub(left); answered && (took <= d.roundTrip || now.Sub(d.measured) > distanceMemory) {
			d.roundTrip, d.measured = took, now
		}
	}
}
