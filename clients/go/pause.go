package licenseclient

import (
	"context"
	"math/rand/v2"
	"time"
)

// jitter returns a random duration between half of most and most, so that clients that failed
// together do not all retry together.
func jitter(most time.Duration) time.Duration {
	return most/2 + rand.N(most/2+1)
}

// timeLeft returns how long ctx, which has a deadline, still lasts.
func timeLeft(ctx context.Context) time.Duration {
	deadline, _ := ctx.Deadline()
	return time.Until(deadline)
}

// sleep waits for d. It reports false if ctx ended first.
func sleep(ctx context.Context, d time.Duration) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-ctx.Done():
		return false
	case <-timer.C:
		return true
	}
}
