package core

import (
	"cmp"
	"math"
	"slices"
)

// NoEnd is the end of a term that is open-ended or renews by itself.
const NoEnd int64 = math.MaxInt64

// Term is the time in which a license serves a product, as its own or by a weight.
type Term struct {
	StartMillis, EndMillis int64 // the end is exclusive
	OtherPool              bool
}

// LicensedUntil returns when the seats that a pool has for a product end, or 0 if none have begun. It sorts the terms.
//
// The pool's own licenses count as long as they leave no gap. One of another pool counts only as a successor, which begins when
// an earlier one ends: seats that the tenant has anyway replace nothing.
func LicensedUntil(terms []Term, nowMillis int64) (endMillis int64) {
	slices.SortFunc(terms, func(a, b Term) int { return cmp.Compare(a.StartMillis, b.StartMillis) })
	ends := map[int64]bool{}
	for _, t := range terms {
		if ends[t.StartMillis] || !t.OtherPool && t.StartMillis <= max(endMillis, nowMillis) {
			endMillis, ends[t.EndMillis] = max(endMillis, t.EndMillis), true
		}
	}
	return endMillis
}
