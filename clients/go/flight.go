package licenseclient

import "time"

const (
	// A server is distant if its quickest answer took farRoundTrip or longer. After distanceMemory, the next answer takes that one's
	// place. So a burst of load doesn't make a near server seem distant, when smaller batches would cost more than they save.
	farRoundTrip   = 10 * time.Millisecond
	distanceMemory = time.Minute
	// Calls to a distant server wait at most 1/waitShare of a round trip.
	waitShare = 4
	// mostInFlight limits the requests that leave early, for when the server stalls.
	mostInFlight = 2 * waitShare
)

// flights are a gatherer's requests, guarded by its mu.
type flights struct {
	latest    *flight // the one that calls wait for; nil: none
	inFlight  int
	roundTrip time.Duration // of the quickest answer; 0: there has been none
	measured  time.Time     // when that came
}

// mayOverlap reports whether a request may leave before the one ahead of it is back.
func (s *flights) mayOverlap() bool { return s.roundTrip >= farRoundTrip && s.inFlight < mostInFlight }

// flight is a request, alone or a batch. Later calls wait until it is over or overdue.
type flight struct {
	client       *Client
	left         time.Time
	overdue      *time.Timer
	landed, over bool // guarded by the gatherer's mu
}

// takeOff notes that a request leaves. The caller holds the gatherer's mu.
func (c *Client) takeOff() *flight {
	g, f := &c.gather, &flight{client: c, left: time.Now()}
	g.busy, g.latest = true, f
	g.inFlight++
	wait := hintedAttemptTimeout
	if g.mayOverlap() {
		wait = min(wait, g.roundTrip/waitShare)
	}
	f.overdue = time.AfterFunc(wait, func() {
		g.mu.Lock()
		defer g.mu.Unlock()
		if g.latest == f {
			c.depart()
		}
	})
	return f
}

// land notes that the request is answered or has failed. Only its first call counts.
func (f *flight) land(answered bool) {
	g, now := &f.client.gather, time.Now()
	g.mu.Lock()
	defer g.mu.Unlock()
	if f.landed {
		return
	}
	f.landed = true
	g.inFlight--
	if took := now.Sub(f.left); answered && (took <= g.roundTrip || now.Sub(g.measured) > distanceMemory) {
		g.roundTrip, g.measured = took, now
	}
}

// end lets the next batch leave. With a distant server the end of any request does, so that callers who call again at once
// don't wait. Only its first call counts.
func (f *flight) end() {
	g := &f.client.gather
	f.overdue.Stop()
	g.mu.Lock()
	defer g.mu.Unlock()
	if !f.over && (g.latest == f || g.mayOverlap()) {
		f.client.depart()
	}
	f.over = true
}
