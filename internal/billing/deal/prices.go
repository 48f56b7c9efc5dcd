package deal

import (
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
)

// pricesIn returns the prices that count between two times.
func pricesIn(l *directory.License, from, until int64) (all []directory.Price) {
	for i, p := range l.Prices {
		if (i == 0 || p.FromMillis < until) && (i+1 == len(l.Prices) || l.Prices[i+1].FromMillis > from) {
			all = append(all, p)
		}
	}
	return all
}

// spliced returns the prices of one list before a time, and those of another from then on.
func spliced(before []directory.Price, at int64, after []directory.Price) []directory.Price {
	l := directory.License{Prices: before}
	for _, p := range after {
		l.SetPrice(max(at, p.FromMillis), p)
	}
	return l.Prices
}

// cheaper returns for each day the price with the lower commit fee.
func cheaper(a, b []directory.Price) []directory.Price {
	var all []directory.Price
	for _, limit := range b {
		l := directory.License{Prices: a}
		l.ChangePrices(0, func(p directory.Price) directory.Price {
			if p.CommitFeeMinor > limit.CommitFeeMinor {
				return limit
			}
			return p
		})
		if all == nil {
			all = l.Prices
		}
		all = spliced(all, limit.FromMillis, l.Prices)
	}
	return all
}

// billedPrices returns Deal.Billed after a change. A day counts as billed at the price that it had when billed_until reached it, less
// the cuts of earlier days, which the vendor has refunded. A first price and a correction of the first day say what was billed.
func (d *Draft) billedPrices(was, next *directory.License) []directory.Price {
	billed, from, to := was.Deal.Billed, was.Prices[0], next.Prices[0]
	corrected := to.CommitFeeMinor != from.CommitFeeMinor && (to.CommitQty == from.CommitQty || was.Terms.StartMillis < midnight(d.Now))
	switch {
	case was.Terms.BilledMillis == 0 || !delivered(was), len(billed) == 0 && (corrected || d.neverPriced(was, new(d.morning(was)))):
		return nil
	case len(billed) == 0:
		billed = was.Prices
	case was.Deal.MorningMillis != midnight(d.Now):
		billed = cheaper(billed, was.Prices)
	}
	billed = spliced(billed, min(was.Terms.BilledMillis, next.Terms.BilledMillis), next.Prices)
	if slices.Equal(billed, next.Prices) {
		return nil
	}
	return billed
}
