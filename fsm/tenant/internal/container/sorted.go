package container

import (
	"iter"
	"slices"
)

// Sorted is a sorted list that may hold an item for every seat of a pool. It is split into runs so that a change moves few items:
// moving a pointer is many times slower while the garbage collector is marking.
type Sorted[T any] struct {
	Runs [][]T // none is empty
	Size int
}

// longestRun is the length above which a run is split in two. A changed run is merged into the previous one if together they have at most half this length.
const longestRun = 256

// Place adds an item if sign is 1, and removes it if sign is −1. An item to be removed must be in the list.
func (o *Sorted[T]) Place(item T, sign int64, order func(a, b T) int) {
	if o.Size == 0 {
		o.Runs = append(o.Runs, nil)
	}
	at, _ := slices.BinarySearchFunc(o.Runs[:len(o.Runs)-1], item, func(run []T, item T) int { return order(run[len(run)-1], item) })
	run := Placed(o.Runs[at], item, sign, order)
	o.Runs[at], o.Size = run, o.Size+int(sign)
	switch {
	case len(run) == 0:
		o.Runs = slices.Delete(o.Runs, at, at+1)
	case at > 0 && len(o.Runs[at-1])+len(run) <= longestRun/2:
		o.Runs[at-1] = append(o.Runs[at-1], run...)
		o.Runs = slices.Delete(o.Runs, at, at+1)
	case len(run) > longestRun:
		half := len(run) / 2
		o.Runs = slices.Insert(o.Runs, at+1, slices.Clone(run[half:]))
		o.Runs[at] = slices.Delete(run, half, len(run))
	}
}

// Find returns the stored item that compares equal to item.
func (o Sorted[T]) Find(item T, order func(a, b T) int) (found T, ok bool) {
	run, _ := slices.BinarySearchFunc(o.Runs, item, func(run []T, item T) int { return order(run[len(run)-1], item) })
	if run == len(o.Runs) {
		return found, false
	}
	at, ok := slices.BinarySearchFunc(o.Runs[run], item, order)
	return o.Runs[run][at], ok
}

// PlaceUnder calls Place on the list under a key, and deletes the list if it becomes empty.
func PlaceUnder[K comparable, T any](lists map[K]Sorted[T], key K, item T, sign int64, order func(a, b T) int) {
	list := lists[key]
	list.Place(item, sign, order)
	if list.Size == 0 {
		delete(lists, key)
	} else {
		lists[key] = list
	}
}

// At returns the item at an index.
func (o Sorted[T]) At(before int) T {
	run := 0
	for ; before >= len(o.Runs[run]); run++ {
		before -= len(o.Runs[run])
	}
	return o.Runs[run][before]
}

// Search returns how many items come before the first for which compare is not negative.
func (o Sorted[T]) Search(compare func(T) int) (before int) {
	for _, run := range o.Runs {
		if compare(run[len(run)-1]) >= 0 {
			at, _ := slices.BinarySearchFunc(run, 0, func(item T, _ int) int { return compare(item) })
			return before + at
		}
		before += len(run)
	}
	return before
}

// All iterates over the items in order. The list must not change during the iteration.
func (o Sorted[T]) All() iter.Seq[T] {
	return func(yield func(T) bool) {
		for _, run := range o.Runs {
			for _, item := range run {
				if !yield(item) {
					return
				}
			}
		}
	}
}

// From is like All, but skips the given number of items.
func (o Sorted[T]) From(skipped int) iter.Seq[T] {
	return func(yield func(T) bool) {
		skip := skipped
		for _, run := range o.Runs {
			for _, item := range run[min(skip, len(run)):] {
				if !yield(item) {
					return
				}
			}
			skip = max(0, skip-len(run))
		}
	}
}

// Copied returns a copy of the items, for a caller that changes the list while iterating.
func (o Sorted[T]) Copied() []T { return slices.Concat(o.Runs...) }

// Placed is like Sorted.Place for a short sorted slice, and returns the updated slice.
func Placed[T any](list []T, item T, sign int64, order func(a, b T) int) []T {
	at, _ := slices.BinarySearchFunc(list, item, order)
	if sign < 0 {
		return slices.Delete(list, at, at+1)
	}
	return slices.Insert(list, at, item)
}

// TrueFirst compares two booleans so that true sorts before false.
func TrueFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return -1
	}
	return 1
}
