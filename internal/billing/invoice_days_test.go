package billing

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

// rebill adds to billed what a month has come to cost more or less, and returns those lines.
func rebill(t require.TestingT, c *ContractLine, m Month, billed *[]LineItem) []LineItem {
	var all drafts
	before, err := feeOn(*billed, c.feeDays(m))
	require.NoError(t, err)
	books := &Books{Amounts: map[Term]map[Month]Amount{c.key(): {m: {Minor: before.minor}}}}
	require.NoError(t, all.addDifferences(m, c, books))
	var lines []LineItem
	for i := range all {
		some := []LineItem{all[i].item}
		if before.minor != 0 {
			some, err = c.ByDays(&all[i].item, *billed)
			require.NoError(t, err)
		}
		lines = append(lines, some...)
	}
	*billed = append(*billed, lines...)
	return lines
}

// TestByDays bills March of 5 seats at 3,100.00, and again after each change. A seat costs 20.00 a day.
func TestByDays(t *testing.T) {
	march := month(t, "2025-03")
	type change func(*ContractLine)
	from := func(day Day, seats, fee int64) change {
		return func(c *ContractLine) {
			p := Price{From: march.First() + day - 1, CommitQty: seats, CommitFeeMonthly: fee * 100}
			c.Prices = append(slices.DeleteFunc(c.Prices, func(o Price) bool { return o.From >= p.From }), p)
		}
	}
	both := func(a, b change) change { return func(c *ContractLine) { a(c); b(c) } }
	until := func(day Day) change { return func(c *ContractLine) { c.End = march.First() + day - 1 } }
	upsell := from(15, 12, 7440)
	for name, story := range map[string]struct {
		changes []change
		want    string // days: seats, added seats, amount, billed before
	}{
		"an upsell":              {[]change{upsell}, "[15-31: 12 +7 238000 170000]"},
		"with a volume discount": {[]change{from(15, 12, 6200)}, "[15-31: 12 +7 170000 170000]"},
		"at a higher price":      {[]change{from(15, 10, 9300)}, "[15-31: 10 +5 340000 170000]"},
		"for the whole month":    {[]change{from(1, 12, 7440)}, "[1-31: 12 +7 434000 310000]"},
		"a second one":           {[]change{upsell, from(22, 15, 9300)}, "[22-31: 15 +3 60000 240000]"},
		"two before a run":       {[]change{both(upsell, from(22, 15, 9300))}, "[15-21: 12 +7 98000 70000 22-31: 15 +10 200000 100000]"},
		"more from the same day": {[]change{upsell, from(15, 15, 9300)}, "[15-31: 15 +3 102000 408000]"},
		"from an earlier day":    {[]change{upsell, from(10, 12, 7440)}, "[10-14: 12 +7 70000 50000]"},
		"it is refused":          {[]change{upsell, from(1, 5, 3100)}, "[15-31: 5 +0 -238000 408000]"},
		"a price rise":           {[]change{from(15, 5, 6200)}, "[15-31: 5 +0 170000 170000]"},
		"a downsell":             {[]change{from(15, 3, 1860)}, "[15-31: 3 +0 -68000 170000]"},
		"more seats for less":    {[]change{from(15, 6, 1860)}, "[15-31: 6 +0 -68000 170000]"},
		"an early end":           {[]change{until(20)}, "[21-31: 5 +0 -110000 110000]"},
		"a later end":            {[]change{until(20), until(25)}, "[21-25: 5 +0 50000 0]"},
		"more and less":          {[]change{both(upsell, until(20))}, "[1-31: 12 +0 -26000 310000]"},
		"rounded amounts":        {[]change{from(1, 3, 1000), from(9, 6, 2000), from(20, 9, 3000)}, "[20-31: 9 +3 38710 77419]"},
	} {
		c := mercedes(t)
		c.Prices[0].CommitFeeMonthly = 3100_00
		var billed []LineItem
		lines := rebill(t, c, march, &billed)
		for _, change := range story.changes {
			change(c)
			lines = rebill(t, c, march, &billed)
		}
		var got []string
		for _, l := range lines {
			got = append(got, fmt.Sprintf("%d-%d: %d +%d %d %d", l.Days.Start-march.First()+1, l.Days.End-march.First()+1, l.Seats, l.Added, l.Amount, l.Before-l.OtherDays))
		}
		require.Equal(t, story.want, fmt.Sprint(got), name)
	}
}

func TestByDaysNeedsAllThatWasBilled(t *testing.T) {
	c, march := mercedes(t), month(t, "2025-03")
	whole := LineItem{Fee: march, Days: march.Days(), Before: 3000_00, Amount: 2000_00}
	lines, err := c.ByDays(&whole, []LineItem{{Days: march.Days(), Seats: 1, Amount: 1000_00}})
	require.NoError(t, err)
	require.Equal(t, []LineItem{whole}, lines)
}

func TestByDaysAddsUp(t *testing.T) {
	march := month(t, "2025-03")
	start := mercedes(t)
	rapid.Check(t, func(t *rapid.T) {
		c := *start
		c.Start, c.CycleFromDay = start.Start+Day(rapid.IntRange(0, 30).Draw(t, "start")), rapid.Bool().Draw(t, "from its day")
		var billed []LineItem
		for range 6 {
			p := Price{
				From:      march.First() + Day(rapid.IntRange(0, 40).Draw(t, "from")),
				CommitQty: rapid.Int64Range(0, 9).Draw(t, "seats"), CommitFeeMonthly: rapid.Int64Range(0, 1e6).Draw(t, "fee"),
			}
			c.Prices = append(slices.DeleteFunc(slices.Clone(c.Prices), func(o Price) bool { return o.From >= p.From }), p)
			c.End = march.First() + Day(rapid.IntRange(0, 90).Draw(t, "end"))
			for _, l := range rebill(t, &c, march, &billed) {
				require.Equal(t, l.Days, l.Days.intersect(c.feeDays(march)))
			}
			owed, err := CommitFeeTotal(&c, march.Days())
			require.NoError(t, err)
			sum, err := feeOn(billed, c.feeDays(march))
			require.NoError(t, err)
			require.Equal(t, owed, sum.minor)
		}
	})
}
