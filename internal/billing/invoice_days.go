package billing

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
)

// The books have one amount for a month's fee, and a contract only what is agreed by now. So the days and seats that a
// difference is for follow from the lines that have billed the month.

// ByDays takes a line with the difference of a month's fee, and returns one for each stretch of days that has changed, with
// the same sum. billed has the license's commit fees on valid documents, in the order of issue; their Days, Seats and Amount
// count. The line stays whole unless these explain it, and all stretches have its sign. Error: ErrOverflow.
func (c *ContractLine) ByDays(whole *LineItem, billed []LineItem) ([]LineItem, error) {
	fees, err := c.term(whole.Term).billable(whole.Fee)
	if err != nil {
		return nil, err
	}
	var owed []LineItem
	for _, f := range fees {
		owed = append(owed, LineItem{Days: f.Days, Seats: f.CommitQty, Amount: f.Minor})
	}
	billed = slices.DeleteFunc(slices.Clone(billed), func(l LineItem) bool { return !whole.Days.Holds(l.Days.Start) })
	if known, err := feeOn(billed, whole.Days); err != nil || known.minor != whole.Before {
		return []LineItem{*whole}, err
	}
	var lines []LineItem
	rest, rounding := whole.Amount, int64(len(billed)+1)
	for _, days := range stretches(slices.Concat(billed, owed)) {
		was, err1 := feeOn(billed, days)
		is, err2 := feeOn(owed, days)
		if err := errors.Join(err1, err2); err != nil {
			return nil, err
		}
		if was.minor <= rounding {
			was = fee{}
		}
		if amount := is.minor - was.minor; amount > rounding || amount < -rounding {
			lines, rest = append(lines, c.changed(whole, days, was, is)), rest-amount
		}
	}
	if len(lines) > 0 {
		last := &lines[len(lines)-1]
		if last.Amount += rest; last.OtherDays != last.Before {
			last.OtherDays += rest
		}
	}
	if len(lines) == 0 || slices.ContainsFunc(lines, func(l LineItem) bool { return cmp.Compare(l.Amount, 0) != cmp.Compare(whole.Amount, 0) }) {
		return []LineItem{*whole}, nil
	}
	return lines, nil
}

// fee is what some days cost, and for how many seats.
type fee struct{ minor, seats int64 }

// feeOn returns the part of some lines that falls on some days, with the seats of the last that has any of them.
func feeOn(lines []LineItem, days Range) (f fee, err error) {
	for i := range lines {
		l := &lines[i]
		if count := l.Days.intersect(days).Count(); count > 0 {
			part, err := portion(l.Amount, uint64(count), uint64(l.Days.Count()))
			if err != nil {
				return f, err
			}
			if f.minor, err = add(f.minor, part); err != nil {
				return f, err
			}
			f.seats = l.Seats
		}
	}
	return f, nil
}

// stretches cuts the days of some lines wherever one begins or ends.
func stretches(lines []LineItem) (all []Range) {
	var cuts []Day
	for i := range lines {
		cuts = append(cuts, lines[i].Days.Start, lines[i].Days.End+1)
	}
	slices.Sort(cuts)
	for cuts = slices.Compact(cuts); len(cuts) > 1; cuts = cuts[1:] {
		all = append(all, Range{cuts[0], cuts[1] - 1})
	}
	return all
}

// changed returns the part of a difference that is for some days. More seats for more money are added seats.
func (c *ContractLine) changed(whole *LineItem, days Range, was, is fee) LineItem {
	l := *whole
	l.Days, l.Seats, l.Amount, l.OtherDays = days, cmp.Or(is.seats, was.seats), is.minor-was.minor, whole.Before-was.minor
	when := days.String()
	if days.whole() {
		when = l.Fee.String()
	}
	l.Description = c.ProductName + " - Commit adjustment, " + when
	if l.Amount > 0 && was.minor > 0 && is.seats > was.seats {
		l.Added = is.seats - was.seats
		l.Description = fmt.Sprintf("%s - Commit (%s added), %s", c.ProductName, counted(l.Added, c.seatNoun()), when)
	}
	return l
}
