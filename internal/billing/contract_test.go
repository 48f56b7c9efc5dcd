package billing

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// invoiced returns the commit fees that the runs of 2027 and 2028 bill, by the month that is run. renew is
// called before each.
func invoiced(t *testing.T, c *ContractLine, inAdvance bool, renew func(Month)) map[string]int64 {
	marks, totals := map[Month]Mark{}, map[string]int64{}
	books := &Books{From: month(t, "2027-01"), InAdvance: inAdvance, Fees: map[Term]map[Month]Mark{c.key(): marks}}
	for period := books.From; period <= month(t, "2028-12"); period++ {
		renew(period)
		books.Through = period - 1
		for _, m := range append(Due(c, period, books), dueInAdvance(c, period, books)...) {
			fees, err := c.billable(m)
			require.NoError(t, err)
			for _, f := range fees {
				marks[m] = MarkBilled
				totals[period.String()] += f.Minor
			}
		}
	}
	return totals
}

// yearly returns a contract at 1000 a month.
func yearly(t *testing.T, start, end string) *ContractLine {
	c := mercedes(t)
	c.Start, c.End, c.Cycle = day(t, start), day(t, end), CycleYearly
	c.Prices = []Price{{From: c.Start, CommitFeeMonthly: 1000_00}}
	return c
}

func costOf(t *testing.T, c *ContractLine, m string) int64 {
	fee, err := CommitFeeTotal(c, month(t, m).Days())
	require.NoError(t, err)
	return fee
}

func TestCyclesFromTheContractsDay(t *testing.T) {
	for inAdvance, want := range map[bool]map[string]int64{
		true:  {"2027-01": 12_000_00, "2028-02": 12_000_00},
		false: {"2028-02": 12_000_00},
	} {
		c := yearly(t, "2027-02-15", "2028-02-14")
		c.CycleFromDay, c.Renews = true, true
		require.Equal(t, want, invoiced(t, c, inAdvance, func(period Month) {
			if period == month(t, "2028-02") {
				c.End = day(t, "2029-02-14")
			}
		}))
	}
	c := yearly(t, "2027-01-31", "2027-03-15")
	c.CycleFromDay = true
	require.Equal(t, period(t, "2027-02-28", "2027-03-30"), c.feeDays(month(t, "2027-02")))
	require.Equal(t, []int64{1000_00, 516_13, 0}, []int64{costOf(t, c, "2027-01"), costOf(t, c, "2027-02"), costOf(t, c, "2027-03")})
}

func TestDaysBilledElsewhereCostButAreNotInvoiced(t *testing.T) {
	c := yearly(t, "2026-03-01", "2027-02-28")
	c.BilledUntil = day(t, "2027-02-14")
	require.Equal(t, map[string]int64{"2027-01": 500_00}, invoiced(t, c, true, func(Month) {}))
	require.Equal(t, map[string]int64{"2027-02": 500_00}, invoiced(t, c, false, func(Month) {}))
	require.EqualValues(t, 1000_00, costOf(t, c, "2027-02"))

	c.End, c.BilledUntil = day(t, "2028-02-29"), day(t, "2027-02-28")
	q, err := QuoteOf(c, day(t, "2026-12-10"), 0, true)
	require.NoError(t, err)
	require.Equal(t, []any{"2027-03-01", int64(12_000_00)}, []any{q.FirstInvoice.String(), q.FirstFee})
}

func TestRenewalCostsBeforeItIsInvoiced(t *testing.T) {
	c := yearly(t, "2027-01-01", "2027-01-25")
	c.Renews = true
	require.Equal(t, []int64{1000_00, 1000_00}, []int64{costOf(t, c, "2027-01"), costOf(t, c, "2027-02")})
	require.Equal(t, map[string]int64{"2027-01": 806_45}, invoiced(t, c, true, func(Month) {}))
}

func TestDebtIsBilledOnce(t *testing.T) {
	ended, next := yearly(t, "2027-01-01", "2027-12-31"), yearly(t, "2027-07-01", "2028-06-30")
	ended.RevokedOn, ended.OwedUntil = day(t, "2027-02-14"), ended.End
	MarkPaid([]*ContractLine{ended, next})
	require.Equal(t, map[string]int64{"2027-12": 12_000_00}, invoiced(t, ended, false, func(Month) {}))
	require.Equal(t, map[string]int64{"2028-06": 6000_00}, invoiced(t, next, false, func(Month) {}))
	rest, err := FeesAfter(ended, ended.RevokedOn)
	require.NoError(t, err)
	require.EqualValues(t, 10_500_00, rest)

	ended.Annulled, next.Paid = true, nil
	MarkPaid([]*ContractLine{ended, next})
	require.Empty(t, invoiced(t, ended, false, func(Month) {}))
	require.Equal(t, map[string]int64{"2028-06": 12_000_00}, invoiced(t, next, false, func(Month) {}))
}

// TestDayIsBilledAtTheHigherFee: a customer that owes 1,000 a month returns on 1 March, with a license that is dated back.
func TestDayIsBilledAtTheHigherFee(t *testing.T) {
	for fee, want := range map[int64][]int64{10_000_00: {1000_00, 0, 0, 10_000_00}, 1000_00: {1000_00, 0, 1000_00, 0}, 0: {1000_00, 0, 1000_00, 0}} {
		ended, next := yearly(t, "2027-01-01", "2027-12-31"), yearly(t, "2027-02-01", "2027-12-31")
		ended.RevokedOn, ended.OwedUntil = day(t, "2027-02-14"), ended.End
		next.Prices[0].CommitFeeMonthly, next.Outbids, next.MadeMillis = fee, true, day(t, "2027-03-01").UnixMillis()
		MarkPaid([]*ContractLine{ended, next})
		require.Equal(t, want, []int64{costOf(t, ended, "2027-02"), costOf(t, next, "2027-02"), costOf(t, ended, "2027-03"), costOf(t, next, "2027-03")})
	}
}
