package billing

// CommitFee is one line of commit fees: a single price for some days of a month.
type CommitFee struct {
	Month     Month
	Days      Range // those of Month's feeDays that are covered at this price
	CommitQty int64
	Minor     int64 // minor units of the contract's currency
}

// Whole reports whether the line is a whole month's fee rather than a prorated one.
func (f CommitFee) Whole() bool { return f.Days.whole() }

// appendCommitFees appends a term's commit fees of a calendar month, in order of days: the whole fee
// if one price covers the whole month, otherwise fee × days / days of the month for each
// price, rounded once, half away from zero. Price versions that change neither fee nor
// quantity share a line. Adjacent lines at the same fee are rounded together, so a change of
// the quantity alone costs nothing. Days in Paid have no fee, nor does a month outside the
// contract.
// Errors: ErrOverflow.
func appendCommitFees(fees []CommitFee, c *ContractLine, m Month) ([]CommitFee, error) {
	whole := c.feeDays(m)
	covered := c.expected().intersect(whole)
	var same struct{ fee, days, minor int64 } // the lines before at the same fee
	for i := 0; i < len(c.Prices); {
		price := c.Prices[i]
		days := Range{price.From, lastDay}
		for i++; i < len(c.Prices); i++ {
			if next := c.Prices[i]; next.CommitFeeMonthly != price.CommitFeeMonthly || next.CommitQty != price.CommitQty {
				days.End = next.From - 1
				break
			}
		}
		days = days.intersect(covered)
		if days.Count() == 0 {
			continue
		}
		if same.fee != price.CommitFeeMonthly {
			same.fee, same.days, same.minor = price.CommitFeeMonthly, 0, 0
		}
		var room [1]Range
		for _, days := range c.unpaid(days, room[:0]) {
			same.days += days.Count()
			minor, err := portion(same.fee, uint64(same.days), uint64(whole.Count()))
			if err != nil {
				return nil, err
			}
			fees = append(fees, CommitFee{Month: m, Days: days, CommitQty: price.CommitQty, Minor: minor - same.minor})
			same.minor = minor
		}
	}
	return fees, nil
}

// billable returns a term's commit fees of a month that invoices bill.
func (c *ContractLine) billable(m Month) ([]CommitFee, error) {
	return appendCommitFees(nil, c.invoiced(), m)
}

// CommitFeeTotal returns the commit fees of the months whose last day is in a range, in
// minor units. A month belongs to the range that contains its last day, since that is
// when its fee is known; so splitting a range in two never changes the total. Errors:
// ErrContract, ErrOverflow.
func CommitFeeTotal(c *ContractLine, within Range) (int64, error) {
	if err := c.Validate(); err != nil {
		return 0, err
	}
	return commitFeeTotal(c, within)
}

func commitFeeTotal(c *ContractLine, within Range) (total int64, err error) {
	const longestMonth = 31
	if c = c.inTerms().renewed(within.End + longestMonth); len(c.Cycles) == 0 {
		return addTermFees(0, c, within)
	}
	for t := range c.terms(Range{within.Start - longestMonth, within.End}) {
		if total, err = addTermFees(total, t, within); err != nil {
			return 0, err
		}
	}
	return total, nil
}

// addTermFees adds one term's part of CommitFeeTotal to a total.
func addTermFees(total int64, c *ContractLine, within Range) (int64, error) {
	covered := c.expected()
	first := max(covered.Start.Month(), within.Start.Month())
	last := min(covered.End.Month(), within.End.Month())
	var room [4]CommitFee
	for m := first; m <= last; m++ {
		if !within.Holds(m.Last()) {
			continue
		}
		fees, err := appendCommitFees(room[:0], c, m)
		if err != nil {
			return 0, err
		}
		for _, f := range fees {
			if total, err = add(total, f.Minor); err != nil {
				return 0, err
			}
		}
	}
	return total, nil
}

// FeesAfter returns the commit fees of the days after one, up to the contract's end. Errors: ErrContract, ErrOverflow.
func FeesAfter(c *ContractLine, d Day) (int64, error) {
	return CommitFeeTotal(c.after(d), Range{max(firstMonth, d.Month()-1).First(), lastDay})
}

// In reports whether a report on whole days lists the license even without overage: its contract
// covers one of them, or a day of a month whose commit fee CommitFeeTotal counts among them.
func (c *ContractLine) In(within Range) bool {
	if m := within.Start.Month(); within.Holds(m.Last()) {
		within.Start = m.First()
	}
	return c.expected().intersect(within).Count() > 0
}

// closing returns the month whose invoice bills the fee of a covered month. Cycles are
// counted from the month in which the contract or one of its Cycles begins, and each is billed in the month
// of its last day. The next of those, the end or a revocation closes the current cycle early, so that no
// fee stays unbilled. Quarters are therefore the contract's, not the calendar's: a
// contract that starts on 15 February is billed for February to April in April.
func (c *ContractLine) closing(m Month) Month {
	return min(c.feeDays(c.opening(m)+c.Cycle.months()-1).End, c.cyclesAround(m).End, c.covered().End).Month()
}

// Due returns a term's months whose commit fee is billed with the invoice of period, in order.
// These are the months of the cycle that closes with it, and unbilled months of earlier
// cycles whose invoices have already been run, which happens when the contract was
// changed afterwards.
func Due(c *ContractLine, period Month, books *Books) (months []Month) {
	covered := c.covered()
	if covered.Count() == 0 || c.Cycle.months() == 0 {
		return nil
	}
	marks := books.Fees[c.key()]
	from := max(covered.Start.Month(), min(books.From, period)-CycleYearly.months())
	for m := from; m <= min(period, c.feeMonth(covered.End)); m++ {
		closing := c.closing(m)
		due := closing == period || closing < period && closing >= books.From && closing <= books.Through
		switch marks[m] {
		case MarkBilled:
		case MarkAgain:
			months = append(months, m)
		default:
			if due {
				months = append(months, m)
			}
		}
	}
	return months
}
