package billing

// ClosedFee is a term's month that has a commit fee to invoice, and the month in which its cycle closes.
type ClosedFee struct {
	Term           Day
	Month, Closing Month
	Minor          int64
}

// ClosedBefore returns the fees of the cycles that have closed before a month, in order. Errors: ErrContract, ErrOverflow.
func (c *ContractLine) ClosedBefore(month Month) (all []ClosedFee, err error) {
	if err := c.Validate(); err != nil {
		return nil, err
	}
	for t := range c.terms(Range{c.Start, month.First()}) {
		covered, invoiced := t.covered(), t.invoiced()
		for m := t.Start.Month(); covered.Count() > 0 && m <= t.feeMonth(covered.End) && t.closing(m) < month; m++ {
			fee, err := addTermFees(0, invoiced, m.Days())
			if err != nil {
				return nil, err
			}
			if fee != 0 {
				all = append(all, ClosedFee{t.from, m, t.closing(m), fee})
			}
		}
	}
	return all, nil
}

// Closing returns the month in which the cycle of a line with a commit fee closes.
func (c *ContractLine) Closing(l *LineItem) Month { return c.term(l.Term).closing(l.Fee) }
