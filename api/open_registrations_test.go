package api

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func TestRegistrationsSlide(t *testing.T) {
	var r registrations
	now := time.Unix(1_800_000_000, 0)
	for range core.MaxRegistrations {
		require.Zero(t, r.take("192.0.2.1", now))
		now = now.Add(time.Minute)
	}
	wait := r.take("192.0.2.1", now)
	require.Equal(t, core.RegistrationWindow-core.MaxRegistrations*time.Minute, wait)
	require.Equal(t, wait, r.take("::ffff:192.0.2.1", now), "a mapped address is the same client")
	require.Zero(t, r.take("192.0.2.2", now))
	require.Zero(t, r.take("192.0.2.1", now.Add(wait)))
	require.NotZero(t, r.take("192.0.2.1", now.Add(wait)), "one has left the window, and one came")

	for range core.MaxRegistrations {
		require.Zero(t, r.take("2001:db8::1", now))
	}
	require.NotZero(t, r.take("2001:db8::ffff:1", now), "the same /64")
	require.Zero(t, r.take("2001:db8:0:1::1", now))
	require.Zero(t, r.take("192.0.2.3", now.Add(3*core.RegistrationWindow)))
	require.Len(t, r.at, 1, "who did not come again is forgotten")
}

// TestWaitsAreRoundedUp checks that nobody is told to come back too early, or a second too late.
func TestWaitsAreRoundedUp(t *testing.T) {
	for wait, seconds := range map[time.Duration]int{0: 0, 1: 1, time.Second: 1, time.Second + 1: 2, time.Hour: 3600} {
		require.Equal(t, seconds, wholeSeconds(wait), wait)
	}
}

// TestLimitsOfWindows: each kind has its own number and time, and one caller uses up nothing of another's.
func TestLimitsOfWindows(t *testing.T) {
	var mails contactMails
	var tries proofs
	now := time.Unix(1_800_000_000, 0)
	for range 3000 {
		require.Zero(t, mails.take("vector", now))
	}
	for range 5 {
		require.Zero(t, tries.take("acme", "ann", now))
	}
	require.Equal(t, []time.Duration{time.Hour, 0, 15 * time.Minute, 0, 0},
		[]time.Duration{mails.take("vector", now), mails.take("other", now), tries.take("acme", "ann", now), tries.take("acme", "bob", now), tries.take("other", "ann", now)})
}

func TestWindowIsBounded(t *testing.T) {
	var w window[int]
	now := time.Unix(1_800_000_000, 0)
	for i := range maxInWindow {
		w.take(i, 2, time.Hour, now)
	}
	require.Zero(t, w.take(0, 2, time.Hour, now))
	require.Equal(t, time.Hour, w.take(0, 2, time.Hour, now), "who is known needs no room")
	require.Zero(t, w.take(-1, 2, time.Hour, now))
	require.Len(t, w.at, 1)
}
