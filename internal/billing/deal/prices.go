package deal

import (
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
)

// pricesIn returns the prices that count between two times.
func pricesIn(prices []directory.Price, from, until int64) (all []directory.Price) {
	for i, p := range prices {
		if (i == 0 || p.FromMillis < until) && (i+1 == len(prices) || prices[i+1].FromMillis > from) {
			all = append(all, p)
		}
	}
	return all
}

func priceAt(prices []directory.Price, at int64) directory.Price {
	return pricesIn(prices, at, at+1)[0]
}

// dearerDays reports whether a day between two times has a higher commit fee in one list than in another.
func dearerDays(prices, than []directory.Price, from, until int64) bool {
	return slices.ContainsFunc(slices.Concat(prices, than), func(change directory.Price) bool {
		at := max(from, change.FromMillis)
		return at < until && priceAt(prices, at).CommitFeeMinor > priceAt(than, at).CommitFeeMinor
	})
}

// correct gives the days from a time on those of a contract's prices and committed seats that are among some fields.
func correct(l *directory.License, from int64, fields license.AmendFields, to *license.Contract) {
	l.ChangePrices(from, func(p directory.Price) directory.Price {
		fees := license.Contract{CommitFeeMinor: p.CommitFeeMinor, OverageFeeMinor: p.OverageFeeMinor, CommitQty: p.CommitQty}
		return directory.PriceOf(new(fees.Amended(fields, to).Terms))
	})
}

// overlaid returns prices with those of another list between two times.
func overlaid(prices []directory.Price, from, until int64, with []directory.Price) []directory.Price {
	if until <= from {
		return prices
	}
	return spliced(spliced(prices, from, with), until, prices)
}

// spliced returns the prices of one list before a time, and those of another from then on.
func spliced(head []directory.Price, at int64, tail []directory.Price) []directory.Price {
	l := directory.License{Prices: head}
	for _, p := range tail {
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
	case was.Terms.BilledMillis == 0 || !delivered(was), len(billed) == 0 && (corrected || d.neverPriced(was)):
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
