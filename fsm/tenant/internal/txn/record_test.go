package txn

import (
	"math"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestSumsSaturate at the largest amount and its negative, instead of changing their sign.
func TestSumsSaturate(t *testing.T) {
	const most = math.MaxInt64
	for _, c := range [][3]int64{{2, 3, 5}, {2, -3, -1}, {most - 2, 1, most - 1}, {most - 1, 2, most}, {most, -1, most - 1}, {most, most, most}, {most, 0, most}} {
		require.Equal(t, c[2], AddUp(c[0], c[1]))
		require.Equal(t, -c[2], AddUp(-c[0], -c[1]))
	}
}
