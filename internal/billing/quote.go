package billing

import "slices"

// Quote is what the commit fee of a contract that is about to be made comes to, in minor units.
type Quote struct {
	Year int64 // twelve whole months
	Term int64 // from its first day to its last; 0 if it has no end
	// FirstInvoice is the day on which the first invoice with a commit fee is made, if that is
	// still to come; else zero. FirstFee is that fee.
	FirstInvoice Day
	FirstFee     int64
}

// QuoteOf returns the quote for a contract with one price. A month's invoices are made draftDays after
// it, and may have fees in advance. Errors: ErrContract, ErrOverflow.
func QuoteOf(c *ContractLine, today, draftDays Day, inAdvance bool) (q Quote, err error) {
	if err := c.Validate(); err != nil {
		return q, err
	}
	if q.Year, err = multiply(c.Prices[0].CommitFeeMonthly, int64(CycleYearly.months())); err != nil {
		return q, err
	}
	if c.End != LastDay {
		if q.Term, err = commitFeeTotal(c, Range{c.Start, c.End.Month().Last()}); err != nil {
			return q, err
		}
	}
	next := (today - draftDays).Month() // the month that is invoiced next
	books := &Books{From: next, InAdvance: inAdvance}
	from := max(next, c.Start.Month()-1, c.BilledUntil.Month()-CycleYearly.months())
	for period := from; period <= from+2*CycleYearly.months()+1 && period < LastDay.Month(); period++ {
		due := append(Due(c, period, books), dueInAdvance(c, period, books)...)
		due = slices.DeleteFunc(due, func(m Month) bool { return min(c.feeDays(m).End, c.End) <= c.BilledUntil })
		if len(due) > 0 {
			q.FirstInvoice = period.Last() + 1 + draftDays
			q.FirstFee, err = commitFeeTotal(c.invoiced(), Range{slices.Min(due).First(), slices.Max(due).Last()})
			break
		}
	}
	return q, err
}

// InvoicedBefore returns the commit fees that invoices bill for the days before one. Errors: ErrContract, ErrOverflow.
func InvoicedBefore(c *ContractLine, d Day) (int64, error) {
	past := *c.invoiced()
	past.Paid = append(slices.Clip(past.Paid), Range{d, LastDay})
	return CommitFeeTotal(&past, Range{c.Start, d.Month().Last()})
}
