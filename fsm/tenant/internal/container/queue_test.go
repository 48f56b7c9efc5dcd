package container

import (
	"cmp"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestFifoAcrossChunks compares a queue with a slice while it grows and shrinks by more than a chunk.
func TestFifoAcrossChunks(t *testing.T) {
	var f Queue[int]
	var want []int
	next := 0
	for _, step := range []int{3, -2, 2*fifoChunk + 5, -fifoChunk, -fifoChunk - 6, fifoChunk, -fifoChunk, 2} {
		for range step {
			next++
			f.Push(next)
			want = append(want, next)
		}
		for range -step {
			front, ok := f.Front()
			require.True(t, ok && front == want[0])
			f.Pop()
			want = want[1:]
		}
		require.True(t, slices.Equal(want, slices.Collect(f.All())), "after %d", step)
		_, ok := f.Front()
		require.Equal(t, len(want) > 0, ok)
	}
}

// TestFifoMerge: of equal entries, those that were there come first.
func TestFifoMerge(t *testing.T) {
	var f Queue[string]
	byLetter := func(a, b string) int { return cmp.Compare(a[0], b[0]) }
	f.Merge([]string{"b1", "d1", "f1"}, byLetter)
	f.Merge([]string{"a2", "b2", "c2"}, byLetter)
	f.Merge([]string{"g3"}, byLetter)
	require.Equal(t, []string{"a2", "b1", "b2", "c2", "d1", "f1", "g3"}, slices.Collect(f.All()))
}
