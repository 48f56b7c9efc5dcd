package billing

import (
	"cmp"
	"iter"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Cycles that begin within a month of the fee cut a contract into terms. Each is a contract line without Cycles, which is
// computed and kept in the books like a license of its own. So two terms can bill one month, and neither corrects the other.
// The other Cycles only move the day of an invoice. The books don't know them, so they can be forgotten.

// Term names one of a license's terms.
type Term struct {
	License core.LicenseID
	From    Day // that of its CycleStart; zero: the first term
}

// key returns the name under which the books keep a term.
func (c *ContractLine) key() Term { return Term{c.License, c.from} }

// supply returns a term's fee of a month.
func (c *ContractLine) supply(m Month) Supply {
	return Supply{License: c.License, Term: c.from, Month: m}
}

// inTerms returns the contract with only those Cycles that begin a term.
func (c *ContractLine) inTerms() *ContractLine {
	if len(c.Cycles) == 0 || c.allCycles != nil {
		return c
	}
	kept, running := *c, ContractLine{Start: c.Start, CycleFromDay: c.CycleFromDay}
	kept.Cycles, kept.allCycles = nil, c.Cycles
	for _, s := range c.Cycles[len(upTo(c.Cycles, c.Start)):] {
		if running.feeDays(s.From.Month()).Start != s.From {
			kept.Cycles, running.Start, running.monthDay = append(kept.Cycles, s), s.From, s.MonthDay
		}
	}
	return &kept
}

// upTo returns the cycles that begin on a day or before.
func upTo(cycles []CycleStart, d Day) []CycleStart {
	n, _ := slices.BinarySearchFunc(cycles, d+1, func(s CycleStart, d Day) int { return cmp.Compare(s.From, d) })
	return cycles[:n:n]
}

// begins reports whether a later term of a contract inTerms begins on a day.
func (c *ContractLine) begins(d Day) bool {
	past := upTo(c.Cycles, d)
	return d <= c.End && len(past) > 0 && past[len(past)-1].From == d
}

// term returns the term with a From. One that the contract no longer has covers no day.
func (c *ContractLine) term(from Day) *ContractLine {
	if c = c.inTerms(); from == 0 && len(c.Cycles) == 0 {
		return c
	}
	t := *c
	t.Cycles, t.from, t.Start = nil, from, cmp.Or(from, c.Start)
	past := upTo(c.Cycles, t.Start)
	if len(past) < len(c.Cycles) {
		if t.next = c.Cycles[len(past)].From; t.next <= c.End {
			t.End, t.Renews = t.next-1, false
		}
	}
	if n := len(past); n > 0 && past[n-1].From == from {
		t.monthDay = past[n-1].MonthDay
	}
	if from != 0 && !c.begins(from) {
		t.Annulled, t.Renews = true, false
	}
	return &t
}

// terms returns the terms that have any of some days, and maybe the one before, in order.
func (c *ContractLine) terms(days Range) iter.Seq[*ContractLine] {
	c = c.inTerms()
	return func(yield func(*ContractLine) bool) {
		later := upTo(c.Cycles, min(c.End, days.End))
		begun := min(len(upTo(c.Cycles, days.Start)), len(later))
		if begun == 0 && !yield(c.term(0)) {
			return
		}
		for i := max(0, begun-1); i < len(later); i++ {
			if !yield(c.term(later[i].From)) {
				return
			}
		}
	}
}

// renewed returns a contract inTerms as its renewals will leave it, if the next one begins a term by some day.
// That tells what the month of its end costs.
func (c *ContractLine) renewed(by Day) *ContractLine {
	if !c.Renews || c.End >= by || !c.WholeMonths && len(c.allCycles) == 0 {
		return c
	}
	then, last := *c, Day(0)
	if then.Cycles = upTo(c.Cycles, c.End); len(then.Cycles) > 0 {
		last = then.Cycles[len(then.Cycles)-1].From
	}
	then.Cycles = append(then.Cycles, CycleStart{c.End + 1, int(c.term(last).firstOfMonths())})
	then.End, then.Renews, then.allCycles = c.expected().End, false, nil
	return then.inTerms()
}

// RenewedAfter returns the first day after one on which the contract has renewed, or zero.
func (c *ContractLine) RenewedAfter(d Day) Day {
	cycles := c.Cycles
	if c.allCycles != nil {
		cycles = c.allCycles
	}
	for _, s := range upTo(cycles, c.RenewedOn)[len(upTo(cycles, min(d, c.RenewedOn))):] {
		if firstFee := priceOn(c.Prices, s.From-1).CommitFeeMonthly == 0; !firstFee {
			return s.From
		}
	}
	if c.RenewedOn <= d {
		return 0
	}
	if n := c.ShortTermDays; n > 0 {
		return c.RenewedOn - (c.RenewedOn-max(d, c.Start)-1)/n*n
	}
	return c.RenewedOn
}

// firstOfMonths returns the day of the month on which a term's months begin with CycleFromDay.
func (c *ContractLine) firstOfMonths() Day {
	m := c.Start.Month()
	day := c.Start - m.First() + 1
	if Day(c.monthDay) > day && c.Start == m.Last() {
		return Day(c.monthDay)
	}
	return day
}

// cyclesAround returns the days around a term's month in which billing cycles are counted from one day.
func (c *ContractLine) cyclesAround(m Month) Range {
	r := Range{c.Start, lastDay}
	if len(c.allCycles) == 0 {
		return r
	}
	n := len(upTo(c.allCycles, max(c.Start, c.feeDays(m).Start)))
	if n > 0 {
		r.Start = max(r.Start, c.allCycles[n-1].From)
	}
	if n < len(c.allCycles) {
		r.End = c.allCycles[n].From - 1
	}
	return r
}

// feeDays returns the days that a term's fee of a month is for.
func (c *ContractLine) feeDays(m Month) Range {
	if !c.CycleFromDay {
		return m.Days()
	}
	day := c.firstOfMonths()
	first := func(m Month) Day {
		d, last := m.First()+day-1, m.Last()
		if c.WholeMonths && d > last && c.End == last && c.Start < last {
			return last + 1
		}
		return min(d, last)
	}
	return Range{first(m), first(m+1) - 1}
}

// feeMonth returns the month whose fee is for a day of a term.
func (c *ContractLine) feeMonth(d Day) Month {
	if d < c.feeDays(d.Month()).Start {
		return d.Month() - 1
	}
	return d.Month()
}

// ownDays returns the feeDays of a month without those that it shares with other terms.
func (c *ContractLine) ownDays(m Month) Range {
	all := c.feeDays(m)
	if own := all.intersect(Range{c.from, cmp.Or(c.next, lastDay+1) - 1}); own.Count() > 0 {
		return own
	}
	return all
}
