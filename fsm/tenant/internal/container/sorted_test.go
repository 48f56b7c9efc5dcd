package container

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestOrderedAgreesWithASlice(t *testing.T) {
	const items = 6 * longestRun
	random := rand.New(rand.NewPCG(1, 2))
	var list Sorted[int]
	var want []int
	for _, sign := range []int64{1, -1, 1} {
		for _, item := range random.Perm(items) {
			list.Place(item, sign, cmp.Compare)
			want = Placed(want, item, sign, cmp.Compare)
			require.Len(t, want, list.Size)

			sought := random.IntN(items + 1)
			before, _ := slices.BinarySearch(want, sought)
			require.Equal(t, before, list.Search(func(other int) int { return cmp.Compare(other, sought) }))
			if before < len(want) {
				require.Equal(t, want[before], list.At(before))
			}
			require.True(t, slices.Equal(want, slices.Collect(list.All())))
		}
		require.True(t, slices.Equal(want, list.Copied()))
		require.False(t, slices.ContainsFunc(list.Runs, func(run []int) bool { return len(run) > longestRun }))
	}
}
