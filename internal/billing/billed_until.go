package billing

import "slices"

// A vendor may have billed the days up to BilledUntil by other means. Invoices then have only what those days have come to cost more.

// priceOn returns the price of a day. The first one counts before its day, too.
func priceOn(prices []Price, d Day) Price {
	i := len(prices) - 1
	for i > 0 && prices[i].From > d {
		i--
	}
	return prices[i]
}

// split divides the contract's fees, without renewals to come, into those that its vendor has billed and those that invoices bill.
func (c *ContractLine) split() (elsewhere, invoiced *ContractLine) {
	elsewhere = c.after(0)
	elsewhere.Paid = append(slices.Clip(c.Paid), Range{c.BilledUntil + 1, lastDay})
	if len(c.Billed) == 0 {
		return elsewhere, c.after(c.BilledUntil)
	}
	days := []Day{c.BilledUntil + 1}
	for _, p := range slices.Concat(c.Prices, c.Billed) {
		days = append(days, p.From)
	}
	slices.Sort(days)
	invoiced = c.after(0)
	elsewhere.Prices, invoiced.Prices = nil, nil
	for _, day := range slices.Compact(days) {
		rest, billed := priceOn(c.Prices, day), Price{}
		if day <= c.BilledUntil {
			billed = priceOn(c.Billed, day)
		}
		rest.From, billed.From = day, day
		billed.CommitFeeMonthly = min(billed.CommitFeeMonthly, rest.CommitFeeMonthly)
		rest.CommitFeeMonthly -= billed.CommitFeeMonthly
		if rest.CommitQty > billed.CommitQty {
			rest.CommitQty -= billed.CommitQty
		}
		elsewhere.Prices, invoiced.Prices = append(elsewhere.Prices, billed), append(invoiced.Prices, rest)
	}
	return elsewhere, invoiced
}

// invoiced returns the contract with only the fees that invoices bill.
func (c *ContractLine) invoiced() *ContractLine {
	_, rest := c.split()
	return rest
}

// BilledElsewhere returns the commit fees that are on no invoice because the vendor has billed them. Errors: ErrContract, ErrOverflow.
func BilledElsewhere(c *ContractLine) (int64, error) {
	elsewhere, _ := c.split()
	return CommitFeeTotal(elsewhere, Range{c.Start, c.BilledUntil.Month().Last()})
}
