package container

import "iter"

// Queue is a queue made of chunks, so that it grows without copying its entries, of which there
// may be millions.
type Queue[T any] struct {
	chunks [][]T
	head   int // in chunks[0]
	Length int
}

const fifoChunk = 1024

// Push appends an entry.
func (f *Queue[T]) Push(v T) {
	last := len(f.chunks) - 1
	if last < 0 || len(f.chunks[last]) == fifoChunk {
		capacity := fifoChunk
		if last < 0 {
			capacity = 16 // most queues stay short
		}
		f.chunks = append(f.chunks, make([]T, 0, capacity))
		last++
	}
	f.chunks[last] = append(f.chunks[last], v)
	f.Length++
}

// Front returns the oldest entry; ok is false if the queue is empty.
func (f *Queue[T]) Front() (v T, ok bool) {
	if f.Length == 0 {
		return v, false
	}
	return f.chunks[0][f.head], true
}

// Pop removes the oldest entry. The queue must not be empty.
func (f *Queue[T]) Pop() {
	var zero T
	f.chunks[0][f.head] = zero
	f.head++
	f.Length--
	if f.head == len(f.chunks[0]) {
		f.head = 0
		if len(f.chunks) == 1 {
			f.chunks[0] = f.chunks[0][:0]
		} else {
			f.chunks[0] = nil
			f.chunks = f.chunks[1:]
		}
	}
}

// All iterates over the entries, oldest first.
func (f *Queue[T]) All() iter.Seq[T] {
	return func(yield func(T) bool) {
		for i, chunk := range f.chunks {
			if i == 0 {
				chunk = chunk[f.head:]
			}
			for _, v := range chunk {
				if !yield(v) {
					return
				}
			}
		}
	}
}

// Merge adds sorted entries to a sorted queue.
func (f *Queue[T]) Merge(sorted []T, compare func(a, b T) int) {
	if len(sorted) == 0 {
		return
	}
	var merged Queue[T]
	for v := range f.All() {
		for ; len(sorted) > 0 && compare(sorted[0], v) < 0; sorted = sorted[1:] {
			merged.Push(sorted[0])
		}
		merged.Push(v)
	}
	for _, v := range sorted {
		merged.Push(v)
	}
	*f = merged
}
