package billing

import (
	"io"
	"math"
	"math/big"
	"regexp"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

// TestSumsAreExactOrRefused checks with the largest amounts that every sum is exact, or ErrOverflow.
func TestSumsAreExactOrRefused(t *testing.T) {
	amount := rapid.SampledFrom([]int64{0, 1, 2, math.MaxInt64 / 2, math.MaxInt64/2 + 1, math.MaxInt64 - 1, math.MaxInt64})
	november := month(t, "2025-11")
	one, other := mercedes(t), bmw(t)
	rapid.Check(t, func(t *rapid.T) {
		demand := func(what string, got int64, err error, parts ...int64) {
			sum := new(big.Int)
			for _, p := range parts {
				sum.Add(sum, big.NewInt(p))
			}
			if !sum.IsInt64() {
				require.ErrorIs(t, err, ErrOverflow, what)
				return
			}
			require.NoError(t, err, what)
			require.Equal(t, sum.Int64(), got, what)
		}
		contracts := []ContractLine{*one, *other}
		var sums []OverageSum
		var fees, costs []int64
		for i := range contracts {
			c := &contracts[i]
			c.Tenant, c.CRMAccount = "mercedes", "ACC-1"
			fees, costs = append(fees, amount.Draw(t, "fee")), append(costs, amount.Draw(t, "cost"))
			c.Prices = []Price{{From: c.Start, CommitFeeMonthly: fees[i]}}
			sums = append(sums, OverageSum{License: c.License, Month: november, Currency: c.Currency, UnitPrice: costs[i], Uses: 1, Minor: costs[i]})
		}
		all := []int64{fees[0], fees[1], costs[0], costs[1]}

		tenant, err := TenantCosts("mercedes", november, contracts, sums)
		demand("a tenant's costs", totalOf(tenant.Totals), err, all...)
		vendor, err := VendorTotals(november, []Charge{{&contracts[0], sums[0]}, {&contracts[1], sums[1]}})
		demand("a vendor's totals", totalOf(vendor), err, all...)
		invoices, err := Invoices(november, contracts, sums, &Books{From: november})
		total := int64(0)
		for i := range invoices {
			total += invoices[i].Total
		}
		demand("invoices", total, err, all...)
		twoMonths, err := CommitFeeTotal(&contracts[0], Range{november.First(), (november + 1).Last()})
		demand("two months' fees", twoMonths, err, fees[0], fees[0])
	})
}

func totalOf(totals []CostTotal) int64 {
	if len(totals) == 0 {
		return 0
	}
	return totals[0].Total
}

// TestExportsRefuseLargeTotals checks that no export has a total that overflowed.
func TestExportsRefuseLargeTotals(t *testing.T) {
	one, other := mercedes(t), bmw(t)
	charge := func(c *ContractLine, uses, price int64) Charge {
		return Charge{c, OverageSum{License: c.License, Month: month(t, "2025-11"), Currency: c.Currency, UnitPrice: price, Uses: uses, Minor: uses * price}}
	}
	cost := each(charge(one, 1, math.MaxInt64), charge(other, 1, 1))
	require.ErrorIs(t, november(t).WriteJSON(io.Discard, cost), ErrOverflow)
	require.ErrorIs(t, november(t).WritePDF(io.Discard, cost), ErrOverflow)
	require.ErrorIs(t, november(t).WritePDF(io.Discard, each(charge(one, math.MaxInt64, 0), charge(other, 1, 0))), ErrOverflow)
	require.ErrorIs(t, november(t).WriteJSON(io.Discard, each(charge(one, 1, math.MaxInt64))), ErrOverflow, "with the commit fee")
}

// TestPDFLayout checks that the title is the largest text, that the table's columns and rows do not
// touch, and that the page's number stands below them.
func TestPDFLayout(t *testing.T) {
	m, b := mercedes(t), bmw(t)
	document := string(pdfOf(t, november(t), false, Charge{m, uses(t, m, "2025-11", 44)}, Charge{b, uses(t, b, "2025-11", 12)}))
	require.Regexp(t, `(?s)BT /F\w+ 16\.00 Tf ET.*?Td .*?BT /F\w+ 9\.00 Tf ET`, document)
	type place struct{ x, y float64 }
	var places []place
	for _, at := range regexp.MustCompile(`BT ([-0-9.]+) ([-0-9.]+) Td `).FindAllStringSubmatch(document, -1) {
		x, err := strconv.ParseFloat(at[1], 64)
		require.NoError(t, err)
		y, err := strconv.ParseFloat(at[2], 64)
		require.NoError(t, err)
		places = append(places, place{x, y})
	}
	const heading, columns = 3, len(pdfColumns)
	for i, p := range places {
		switch {
		case i == 0:
		case i < heading, (i-heading)%columns == 0, i == len(places)-1:
			require.Less(t, p.y, places[i-1].y-10, "text %d is on the next line", i)
		default:
			require.InDelta(t, places[i-1].y, p.y, 0.01, "text %d is on the same line", i)
			require.Greater(t, p.x, places[i-1].x)
		}
	}
	require.Less(t, places[len(places)-1].y, 60.0, "at the foot")
}
