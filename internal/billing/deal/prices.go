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

// billedPrices returns Deal.Billed after a change: a day counts as billed at the price that it had when billed_until reached it.
func billedPrices(was, next *directory.License) []directory.Price {
	if len(next.Deal.Billed) == 0 {
		return nil
	}
	billed := spliced(next.Deal.Billed, min(was.Terms.BilledMillis, next.Terms.BilledMillis), next.Prices)
	if slices.Equal(billed, next.Prices) {
		return nil
	}
	return billed
}
