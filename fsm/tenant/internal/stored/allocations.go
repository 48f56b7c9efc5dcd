package stored

import (
	"slices"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func Several(allocations []Allocation) []Allocation {
	if len(allocations) < 2 {
		return nil
	}
	return allocations
}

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

// Divided takes so many seats off the end of allocations.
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

// Without takes seats off both lists, of which it changes wanted in place: seats of the same license or of any, and of
// the same type or, if crossed, of the other.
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

func ReservedIn(ruleUses []RuleUse) (seats int64) {
	for _, t := range ruleUses {
		if t.Reserved {
			seats += t.Seats
		}
	}
	return seats
}
