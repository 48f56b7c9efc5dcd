package directory

import (
	"math"
	"math/big"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
)

// PriceOf returns the price that terms have.
func PriceOf(t *license.Terms) Price {
	return Price{CommitFeeMinor: t.CommitFeeMinor, OverageFeeMinor: t.OverageFeeMinor, CommitQty: t.CommitQty}
}

// FeeFor returns the commit fee in proportion to a number of seats, rounded up.
func (p Price) FeeFor(seats int64) int64 {
	if p.CommitQty <= 0 {
		return p.CommitFeeMinor
	}
	fee := new(big.Int).Mul(big.NewInt(p.CommitFeeMinor), big.NewInt(seats))
	if fee.Add(fee, big.NewInt(p.CommitQty-1)).Quo(fee, big.NewInt(p.CommitQty)); !fee.IsInt64() {
		return math.MaxInt64
	}
	return fee.Int64()
}

// priceIndex returns which price counts at a time. The first one does before its time, too.
func priceIndex(prices []Price, at int64) int {
	i := len(prices) - 1
	for i > 0 && prices[i].FromMillis > at {
		i--
	}
	return i
}

// withPrice returns the prices before a time, and p from then on. It reuses the slice.
func withPrice(prices []Price, from int64, p Price) []Price {
	prices = slices.DeleteFunc(prices, func(o Price) bool { return o.FromMillis >= from })
	if n := len(prices); n > 0 {
		if p.FromMillis = prices[n-1].FromMillis; p == prices[n-1] {
			return prices
		}
	}
	p.FromMillis = from
	return append(prices, p)
}

// rewritten returns prices of which change has changed those from a time on.
func rewritten(prices []Price, from int64, change func(Price) Price) []Price {
	all := slices.Clone(prices)
	for _, p := range prices[priceIndex(prices, from):] {
		all = withPrice(all, max(from, p.FromMillis), change(p))
	}
	return all
}

// SetPrice gives the license one price from a time on.
func (l *License) SetPrice(from int64, p Price) {
	l.Prices = withPrice(slices.Clone(l.Prices), from, p)
}

// ChangePrices changes each price that the license has from a time on.
func (l *License) ChangePrices(from int64, change func(Price) Price) {
	l.Prices = rewritten(l.Prices, max(from, l.Prices[0].FromMillis), change)
}
