package billing

// opening returns the first month of the cycle that a covered month belongs to.
func (c *ContractLine) opening(m Month) Month {
	return m - (m-c.cyclesAround(m).Start.Month())%c.Cycle.months()
}

// current reports whether a run is of the latest month, and not an earlier one that is run again.
func (b *Books) current(period Month) bool { return period >= b.Through && period+1 >= b.From }

// dueInAdvance returns the unbilled months of a term's cycles that have begun when period is invoiced, which is
// in the month after it, and that Due leaves for later.
func dueInAdvance(c *ContractLine, period Month, books *Books) (months []Month) {
	covered := c.covered()
	if !books.InAdvance || !books.current(period) || covered.Count() == 0 {
		return nil
	}
	year := CycleYearly.months()
	for m := max(covered.Start.Month(), period-year); m <= min(c.feeMonth(covered.End), period+year); m++ {
		if books.Fees[c.key()][m] == 0 && c.opening(m) <= period+1 && c.closing(m) > period {
			months = append(months, m)
		}
	}
	return months
}
