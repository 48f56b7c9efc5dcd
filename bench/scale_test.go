//go:build linux

package bench

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestSimulate(t *testing.T) {
	one := Simulate(1, 2, 10, 1)
	require.InEpsilon(t, (2*usable-aloneShare)*1e6/leaderMicros, one.Even, 1e-9, "a node alone only leads")
	require.InEpsilon(t, one.Even, one.Skewed, 1e-9, "whoever has the load")
	require.Equal(t, "the busiest node", one.Full)

	three := Simulate(3, 2, 300, 1)
	require.InEpsilon(t, 3*(2*usable-aloneShare-2*peerShare)*1e6/(leaderMicros+2*followerMicros), three.Even, 1e-9)
	require.Less(t, three.Skewed, three.Even)
	require.Equal(t, three, Simulate(3, 2, 300, 1))

	// With many processors the group is the limit, and the largest tenant's share of the load.
	large := Simulate(100, 64, 100, 1)
	harmonic := 0.0
	for i := range 100 {
		harmonic += 1 / float64(i+1)
	}
	require.Equal(t, "the largest group", large.Full)
	require.InEpsilon(t, groupRate*harmonic, large.Skewed, 1e-9)
	require.InEpsilon(t, 100*groupRate, large.Even, 1e-9)
}
