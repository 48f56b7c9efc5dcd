package stored

import (
	"slices"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Several returns allocations if there are at least two, and nil otherwise. Records do not list a single allocation.
func Several(allocations []Allocation) []Allocation {
	if len(allocations) < 2 {
		return nil
	}
	return allocations
}

// Sum returns the total committed and overage seats of allocations.
func Sum(allocations []Allocation) (sum core.Pool) {
	for _, s := range allocations {
		sum.Commit, sum.Overage = sum.Commit+s.Commit, sum.Overage+s.Overage
	}
	return sum
}

// Joined adds allocations up by license, and leaves out the empty ones.
func Joined(allocations []Allocation, more ...Allocation) (all []Allocation) {
	for _, s := range slices.Concat(allocations, more) {
		switch at := slices.IndexFunc(all, func(o Allocation) bool { return o.License == s.License }); {
		case at >= 0:
			all[at].Commit, all[at].Overage = all[at].Commit+s.Commit, all[at].Overage+s.Overage
		case s.Commit+s.Overage > 0:
			all = append(all, s)
		}
	}
	return all
}

// Divided splits the given numbers of seats off the end of allocations, without modifying the slice.
func Divided(allocations []Allocation, commit, overage int64) (rest, taken []Allocation) {
	rest = slices.Clone(allocations)
	for i := len(rest) - 1; i >= 0; i-- {
		s := &rest[i]
		part := Allocation{s.License, min(commit, s.Commit), min(overage, s.Overage)}
		s.Commit, s.Overage, commit, overage = s.Commit-part.Commit, s.Overage-part.Overage, commit-part.Commit, overage-part.Overage
		taken = append(taken, part)
	}
	return Joined(rest), Joined(taken)
}

// Without subtracts matching seats from a copy of allocations, and from wanted in place. Seats match if they have the same license
// (any license if anywhere is set) and the same type (the opposite type if crossed is set). It returns nil if wanted has no seats.
func Without(allocations, wanted []Allocation, crossed, anywhere bool) (rest []Allocation, changed bool) {
	if Sum(wanted).InUse() == 0 {
		return nil, false
	}
	rest = slices.Clone(allocations)
	take := func(from, wanted *int64) {
		seats := min(*from, *wanted)
		*from, *wanted, changed = *from-seats, *wanted-seats, changed || seats > 0
	}
	for i := range rest {
		for j := range wanted {
			switch s, w := &rest[i], &wanted[j]; {
			case s.License != w.License && !anywhere:
			case crossed:
				take(&s.Commit, &w.Overage)
				take(&s.Overage, &w.Commit)
			default:
				take(&s.Commit, &w.Commit)
				take(&s.Overage, &w.Overage)
			}
		}
	}
	return Joined(rest), changed
}

// ReservedIn returns the number of seats that count toward reservations.
func ReservedIn(ruleUses []RuleUse) (seats int64) {
	for _, t := range ruleUses {
		if t.Reserved {
			seats += t.Seats
		}
	}
	return seats
}

// Scaled returns allocations of a given number of seats, in the same proportions. Rounding favors committed seats.
func Scaled(allocations []Allocation, seats int64) []Allocation {
	allocations = slices.Clone(allocations)
	left := Sum(allocations).InUse()
	scale := func(n *int64) {
		scaled := *n * seats / max(1, left)
		*n, seats, left = scaled, seats-scaled, left-*n
	}
	for i := range allocations {
		scale(&allocations[i].Overage)
	}
	for i := range allocations {
		scale(&allocations[i].Commit)
	}
	return Joined(allocations)
}
