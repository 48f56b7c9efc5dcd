package tenant

import (
	"cmp"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestFifoAcrossChunks compares a queue with a slice while it grows and shrinks by more than a chunk.
func TestFifoAcrossChunks(t *testing.T) {
	var f fifo[int]
	var want []int
	next := 0
	for _, step := range []int{3, -2, 2*fifoChunk + 5, -fifoChunk, -fifoChunk - 6, fifoChunk, -fifoChunk, 2} {
		for range step {
			next++
			f.push(next)
			want = append(want, next)
		}
		for range -step {
			front, ok := f.front()
			require.True(t, ok && front == want[0])
			f.pop()
			want = want[1:]
		}
		require.True(t, slices.Equal(want, slices.Collect(f.all())), "after %d", step)
		_, ok := f.front()
		require.Equal(t, len(want) > 0, ok)
	}
}

// TestFifoMerge: of equal entries, those that were there come first.
func TestFifoMerge(t *testing.T) {
	var f fifo[string]
	byLetter := func(a, b string) int { return cmp.Compare(a[0], b[0]) }
	f.merge([]string{"b1", "d1", "f1"}, byLetter)
	f.merge([]string{"a2", "b2", "c2"}, byLetter)
	f.merge([]string{"g3"}, byLetter)
	require.Equal(t, []string{"a2", "b1", "b2", "c2", "d1", "f1", "g3"}, slices.Collect(f.all()))
}
