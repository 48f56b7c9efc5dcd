package billing

import (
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
