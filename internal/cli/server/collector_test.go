package server

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestLargeHeapsGrowLess(t *testing.T) {
	for live, want := range map[uint64]int{0: 100, 160 << 20: 100, 320 << 20: 50, 400 << 20: 40, 8 << 30: 30} {
		require.Equal(t, want, gcPercent(live), live)
	}
}
