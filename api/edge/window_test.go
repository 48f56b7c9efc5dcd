package edge

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestWindowForgetsWhoDoesNotComeAgain(t *testing.T) {
	var w Window[string]
	now := time.Unix(1_800_000_000, 0)
	require.Zero(t, w.Take("a", 1, time.Hour, now))
	require.Zero(t, w.Take("b", 1, time.Hour, now.Add(3*time.Hour)))
	require.Len(t, w.at, 1)
}

func TestWindowIsBounded(t *testing.T) {
	var w Window[int]
	now := time.Unix(1_800_000_000, 0)
	for i := range maxInWindow {
		w.Take(i, 2, time.Hour, now)
	}
	require.Zero(t, w.Take(0, 2, time.Hour, now))
	require.Equal(t, time.Hour, w.Take(0, 2, time.Hour, now), "who is known needs no room")
	require.Zero(t, w.Take(-1, 2, time.Hour, now))
	require.Len(t, w.at, 1)
}
