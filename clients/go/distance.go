package licenseclient

import (
	"sync"
	"time"
)

const (
	// A server is distant if even quick answers take farRoundTrip. With a nearer one, smaller batches cost more than they save.
	farRoundTrip = 10 * time.Millisecond
	// A distant server gets requestsPerRoundTrip requests within a round trip. mostInFlight stops that when it doesn't answer.
	requestsPerRoundTrip = 4
	mostInFlight         = 2 * requestsPerRoundTrip
)

// distance decides how long calls wait for the request before them.
type distance struct {
	mu sync.Mutex
	// roundTrip follows a quicker answer at once and slower ones gradually, so that a busy server doesn't seem distant.
	roundTrip time.Duration
	inFlight  int
}

// begin notes that a request leaves. It returns how long later calls wait for it at most, and a function to call
// once when it is answered or has failed.
func (d *distance) begin() (wait time.Duration, end func()) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.inFlight++
	wait = hintedAttemptTimeout
	if d.roundTrip >= farRoundTrip && d.inFlight < mostInFlight {
		wait = min(wait, d.roundTrip/requestsPerRoundTrip)
	}
	left := time.Now()
	return wait, func() {
		took := time.Since(left)
		d.mu.Lock()
		defer d.mu.Unlock()
		d.inFlight--
		d.roundTrip = min(took, d.roundTrip+(took-d.roundTrip)/8)
	}
}
