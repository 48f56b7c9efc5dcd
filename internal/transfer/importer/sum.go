package importer

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Earlier releases made no license for each line, but one for each period in which the same lines were in force. This file
// recognizes lines in such licenses, and in those that a vendor has made by hand.

// Sum returns licenses that follow each other, each with the seats of all lines in force, their highest version and their
// stricter terms.
func Sum(lines []License) (sums []License) {
	days := turningDays(lines, "")
	for i, day := range days {
		l, ok := sumOn(lines, day)
		if !ok {
			continue
		}
		if l.Start, l.End = day, Forever; i+1 < len(days) {
			l.End = addDays(days[i+1], -1)
		}
		if last := len(sums) - 1; last >= 0 && sums[last].End == addDays(day, -1) && sums[last].Former().Describe() == l.Former().Describe() {
			sums[last].End = l.End
			continue
		}
		sums = append(sums, l)
	}
	return sums
}

// turningDays returns the days, from a first one on, on which a license begins or has just ended.
func turningDays(licenses []License, first string) (days []string) {
	for _, l := range licenses {
		if days = append(days, max(l.Start, first)); l.End != Forever {
			days = append(days, max(addDays(l.End, 1), first))
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(days)))
}

func sumOn(lines []License, day string) (sum License, ok bool) {
	for _, l := range lines {
		switch {
		case l.Start > day || l.End < day:
			continue
		case !ok:
			sum, ok = l, true
			continue
		case decimal(l.version) > decimal(sum.version):
			sum.Version, sum.version = l.Version, l.version
		}
		sum.Seats = min(sum.Seats+l.Seats, core.MaxSeats)
		sum.Overage, sum.Terms = min(sum.Overage+l.Overage, core.MaxSeats-sum.Seats), mergeTerms(sum.Terms, l.Terms)
		if !maps.Equal(sum.Attributes, l.Attributes) {
			sum.Attributes = nil
		}
		for _, w := range l.Weights {
			if !slices.ContainsFunc(sum.Weights, func(o Weight) bool { return o.ProductID == w.ProductID }) {
				sum.Weights = append(slices.Clip(sum.Weights), w)
			}
		}
	}
	return sum, ok
}

// mergeTerms returns the terms of one license for several lines: the stricter of each.
func mergeTerms(a, b Terms) Terms {
	if a.Share != b.Share && a.Share != "none" {
		a.Share = "user_host"
	}
	if b.Share == "none" {
		a.Share = b.Share
	}
	a.LingerSeconds, a.BorrowDays = max(a.LingerSeconds, b.LingerSeconds), min(a.BorrowDays, b.BorrowDays)
	// A limit on users would shut out those who have the other line's seats.
	if a.NamedUsers == 0 || b.NamedUsers == 0 {
		a.NamedUsers, a.NamedChangeDays = 0, 0
		return a
	}
	a.NamedUsers, a.NamedChangeDays = min(a.NamedUsers+b.NamedUsers, core.MaxLicensedNames), max(a.NamedChangeDays, b.NamedChangeDays)
	return a
}

// Former returns a planned license as earlier releases made it: without weights and attributes, and with a version
// that compares part by part.
func (l License) Former() License {
	if l.Weights, l.Attributes = nil, nil; l.version == "" {
		return l
	}
	parts := strings.Split(strings.TrimRight(l.version, "."), ".")
	// The zeros of 2.500 were taken for padding, but not those of the month in 2027.10.
	if len(parts) == 2 && len(parts[0]) != 4 {
		parts[1] = strings.TrimRight(parts[1], "0")
	}
	for i, part := range parts {
		n, _ := strconv.Atoi(part) // none is 0
		parts[i] = strconv.Itoa(n)
	}
	l.Version = "<=" + strings.Join(parts[:min(3, len(parts))], ".")
	return l
}

// Among divides lines into those whose committed seats add up to exactly those of some licenses, on each day from today
// on, and the rest. Of several such choices it prefers one that fits. If there is none, all lines are the rest.
func Among(lines, licenses []License, today string, fits func(chosen []License) bool) (chosen, rest []License) {
	days := turningDays(slices.Concat(lines, licenses), today)
	open := make([]int64, len(days))
	for i, day := range days {
		open[i] = SeatsOn(licenses, day)
	}
	rest = lines
	steps, barren := 100_000, map[string]bool{}
	// search decides the lines from the i-th on. It reports whether they can make up the open seats, and is done once they fit.
	var search func(i int, open []int64, in, out []License) (possible bool)
	search = func(i int, open []int64, in, out []License) (possible bool) {
		if steps--; steps < 0 || slices.Min(open) < 0 {
			return false
		}
		if slices.Max(open) == 0 {
			if fit := fits(in); fit || chosen == nil {
				if chosen, rest = slices.Clone(in), slices.Concat(out, lines[i:]); fit {
					steps = 0
				}
			}
			steps -= 100
			return true
		}
		state := fmt.Sprint(i, open)
		if i == len(lines) || barren[state] {
			return false
		}
		less := slices.Clone(open)
		for d, day := range days {
			less[d] -= SeatsOn(lines[i:i+1], day)
		}
		possible = search(i+1, less, append(in, lines[i]), out)
		possible = search(i+1, open, in, append(out, lines[i])) || possible
		barren[state] = !possible
		return possible
	}
	search(0, open, nil, nil)
	return chosen, rest
}

// MostSeats returns the most committed seats that licenses have on a day from today on.
func MostSeats(licenses []License, today string) (seats int64) {
	for _, l := range licenses {
		seats = max(seats, SeatsOn(licenses, max(l.Start, today)))
	}
	return seats
}
