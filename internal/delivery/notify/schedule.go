package notify

import "time"

// delays[i] is the maximum wait after attempt i+1. The first ones are short, for problems
// that resolve themselves; later ones stretch across a weekend, for problems that
// somebody has to fix (Standard Webhooks, "Retries"). They add up to less than three
// days, and so does every schedule, since jitter only shortens the waits.
var delays = []time.Duration{
	5 * time.Second, time.Minute, 5 * time.Minute, 30 * time.Minute, 2 * time.Hour,
	5 * time.Hour, 10 * time.Hour, 14 * time.Hour, 20 * time.Hour, 20 * time.Hour,
}

const (
	// MaxAttempts is the maximum number of attempts per record.
	MaxAttempts = 11
	// jitter is the maximum fraction by which a delay is randomly shortened, so that
	// deliveries that failed together are not retried together.
	jitter = 0.2
	// maxRetryAfter bounds the wait that a receiver may ask for.
	maxRetryAfter = 24 * time.Hour
)

// NextAttempt returns when to retry after attempt number attempt (from 1) failed at now;
// random is in [0,1). It returns false if there are no more attempts. It is a pure
// function.
func NextAttempt(attempt int, now time.Time, random float64) (time.Time, bool) {
	if attempt < 1 {
		attempt = 1
	}
	if attempt > len(delays) {
		return time.Time{}, false
	}
	delay := delays[attempt-1]
	return now.Add(delay - time.Duration(jitter*min(max(random, 0), 1)*float64(delay))), true
}
