package directory

import (
	"cmp"
	"slices"
	"time"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
)

// Cycle is a midnight from which a contract's billing cycles are counted, and the day on which its months begin from then on.
//
//msgp:tuple Cycle
type Cycle struct {
	FromMillis int64
	MonthDay   int64 // in a shorter month, the last day
}

func monthDay(millis int64) int64 { return int64(time.UnixMilli(millis).UTC().Day()) }

// firstCycle returns how a contract counts from its first day.
func firstCycle(c *license.Contract) Cycle {
	if c.CycleFromDay {
		return Cycle{c.StartMillis, monthDay(c.StartMillis)}
	}
	return Cycle{c.StartMillis, 1}
}

// plus returns when a month begins that is so many after the first.
func (c Cycle) plus(months int64) int64 {
	month := addMonths(monthOf(c.FromMillis), months)
	return min(month+c.MonthDay*millisPerDay, addMonths(month, 1)) - millisPerDay
}

// periodEnd returns the first moment after the period of so many months that a time is in.
func (c Cycle) periodEnd(months, at int64) int64 {
	done, _ := term(monthOf(c.FromMillis), monthOf(at))
	if done -= done % months; done == 0 || c.plus(done) <= at {
		done += months
	}
	return c.plus(done)
}

// begins reports whether a period of so many months begins at a later midnight.
func (c Cycle) begins(months, at int64) bool { return c.periodEnd(months, at-1) == at }

// cycleAt returns how a license counts at a time, and the index of the next of its Cycles.
func (l *License) cycleAt(at int64) (Cycle, int) {
	next, _ := slices.BinarySearchFunc(l.Deal.Cycles, at+1, func(c Cycle, at int64) int { return cmp.Compare(c.FromMillis, at) })
	if next == 0 {
		return firstCycle(&l.Terms), 0
	}
	return l.Deal.Cycles[next-1], next
}

// CycleEnd returns the first moment after the billing cycle that a time is in, if no renewal comes first.
func (l *License) CycleEnd(at int64) int64 {
	c, next := l.cycleAt(at)
	end := c.periodEnd(l.Terms.Cycle.Months(), at)
	if l.Deal.WholeMonths && monthDay(end) < c.MonthDay && end+millisPerDay == l.Terms.EndMillis {
		end = l.Terms.EndMillis
	}
	if next < len(l.Deal.Cycles) {
		return min(end, l.Deal.Cycles[next].FromMillis)
	}
	return end
}

// BeginCycle counts billing cycles anew from a midnight. It forgets those days of more than a year ago on which one began
// anyway: only held drafts and restores ask when a license has renewed.
func (l *License) BeginCycle(at int64) {
	running, next := l.cycleAt(at)
	if at <= running.FromMillis {
		return
	}
	fresh := Cycle{at, running.MonthDay}
	if l.Terms.CycleFromDay && !running.begins(1, at) {
		fresh.MonthDay = monthDay(at)
	}
	var kept []Cycle
	before, yearAgo := firstCycle(&l.Terms), addMonths(at, -12)
	for _, c := range l.Deal.Cycles[:next] {
		if c.FromMillis >= yearAgo || !before.begins(l.Terms.Cycle.Months(), c.FromMillis) {
			kept, before = append(kept, c), c
		}
	}
	l.Deal.Cycles = slices.Concat(kept, []Cycle{fresh}, l.Deal.Cycles[next:])
}
