package billing

import (
	"math"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestQuoteNamesTheFirstInvoice(t *testing.T) {
	january := func(day int) Day { return NewDay(2027, time.January, day) }
	for name, c := range map[string]struct {
		today, start, draftDays Day
		cycle                   Cycle
		inAdvance               bool
		on                      string
		fee                     int64
	}{
		"in arrears":                 {january(10), january(22), 0, CycleMonthly, false, "2027-02-01", 1000},
		"a year in arrears":          {january(10), january(1), 0, CycleYearly, false, "2028-01-01", 12 * 3100},
		"after the days of drafts":   {january(10), january(1), 5, CycleMonthly, false, "2027-02-06", 3100},
		"while last month is drafts": {january(3), january(1) - 31, 5, CycleMonthly, false, "2027-01-06", 3100},
		"a quarter in advance":       {january(1) - 40, january(1), 0, CycleQuarterly, true, "2027-01-01", 3 * 3100},
		"a year in advance":          {january(1) - 40, january(1), 0, CycleYearly, true, "2027-01-01", 12 * 3100},
		"quarters from February":     {january(1) - 400, january(32), 0, CycleQuarterly, true, "2027-02-01", 3 * 3100},
		"a year that is far away":    {january(1) - 400, january(1), 0, CycleYearly, false, "2028-01-01", 12 * 3100},
		"in advance, once begun":     {january(10), january(1), 0, CycleMonthly, true, "2027-02-01", 2 * 3100},
	} {
		line := &ContractLine{
			License: "l", Vendor: "v", Tenant: "t", Product: "p", Currency: "EUR", Start: c.start, End: LastDay, Cycle: c.cycle,
			Prices: []Price{{From: c.start, CommitFeeMonthly: 3100}},
		}
		q, err := QuoteOf(line, c.today, c.draftDays, c.inAdvance)
		require.NoError(t, err, name)
		require.Equal(t, c.on, q.FirstInvoice.String(), name)
		require.Equal(t, c.fee, q.FirstFee, name)
	}
}

func TestQuoteOfATerm(t *testing.T) {
	c := mercedes(t)
	c.End = day(t, "2025-04-15")
	q, err := QuoteOf(c, c.Start, 0, false)
	require.NoError(t, err)
	require.Equal(t, Quote{Year: 60_000_00, Term: 17_500_00, FirstInvoice: day(t, "2025-02-01"), FirstFee: 5000_00}, q)

	q, err = QuoteOf(c, day(t, "2025-03-10"), 0, false)
	require.NoError(t, err)
	require.Equal(t, Quote{Year: 60_000_00, Term: 17_500_00, FirstInvoice: day(t, "2025-04-01"), FirstFee: 5000_00}, q, "earlier months are run by hand")

	q, err = QuoteOf(c, day(t, "2025-05-01"), 0, false)
	require.NoError(t, err)
	require.Equal(t, Quote{Year: 60_000_00, Term: 17_500_00}, q, "no invoice is to come")

	c.End = LastDay
	q, err = QuoteOf(c, c.Start, 0, false)
	require.NoError(t, err)
	require.Zero(t, q.Term)

	c.Prices[0].CommitFeeMonthly = math.MaxInt64 / 11
	_, err = QuoteOf(c, c.Start, 0, false)
	require.ErrorIs(t, err, ErrOverflow)
	c.Prices = nil
	_, err = QuoteOf(c, c.Start, 0, false)
	require.ErrorIs(t, err, ErrContract)
}
