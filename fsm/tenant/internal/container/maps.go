package container

import (
	"cmp"
	"slices"
)

// Set stores a value in a map, and allocates the map if it is nil.
func Set[K comparable, V any](to *map[K]V, key K, value V) {
	if *to == nil {
		*to = make(map[K]V)
	}
	(*to)[key] = value
}

// Count adds n to a count, and deletes a count that becomes 0.
func Count[K comparable](counts map[K]int64, key K, n int64) {
	counts[key] += n
	if counts[key] == 0 {
		delete(counts, key)
	}
}

// SetList replaces a list, and removes an empty one.
func SetList[K comparable, T any](all map[K][]T, of K, list []T) {
	if len(list) == 0 {
		delete(all, of)
		return
	}
	all[of] = list
}

// Reuse empties a list but keeps its memory, unless it is large.
func Reuse[T any](list []*T) []*T {
	if cap(list) > 1<<16 {
		return nil
	}
	clear(list)
	return list[:0]
}

// Changes returns the items that a list actually gains and loses, each sorted. An item in both add and remove counts as added.
func Changes[T cmp.Ordered](add, remove []T, has func(T) bool) (added, removed []T) {
	added, removed = slices.Compact(slices.Sorted(slices.Values(add))), slices.Compact(slices.Sorted(slices.Values(remove)))
	removed = slices.DeleteFunc(removed, func(name T) bool {
		_, stays := slices.BinarySearch(added, name)
		return stays || !has(name)
	})
	return slices.DeleteFunc(added, has), removed
}
