package billing

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// TestDifferencesReachAYearAhead runs November again after December's draft, which bills the next year, was issued.
func TestDifferencesReachAYearAhead(t *testing.T) {
	c, november := mercedes(t), month(t, "2024-11")
	c.Cycle, c.End = CycleYearly, day(t, "2025-10-31")
	books := &Books{
		From: november, Through: november, InAdvance: true,
		Fees: map[Term]map[Month]Mark{c.key(): {}}, Amounts: map[Term]map[Month]Amount{c.key(): {}},
	}
	for m := c.Start.Month(); m <= month(t, "2025-12"); m++ {
		books.Fees[c.key()][m], books.Amounts[c.key()][m] = MarkBilled, Amount{Minor: 5000_00}
	}
	for period, want := range map[Month]int64{november: -5000_00, november + 1: -10_000_00} {
		list, err := Invoices(period, []ContractLine{*c}, nil, books)
		require.NoError(t, err)
		require.Len(t, list, 1)
		require.Equal(t, want, list[0].Total, period)
		require.Len(t, list[0].Lines, int(period-november)+1, "one for each month")
	}
}

// TestCycleIsBilledWhenItBegins runs the months of a quarterly contract that starts in January.
func TestCycleIsBilledWhenItBegins(t *testing.T) {
	january := month(t, "2025-01")
	for name, c := range map[string]struct {
		period, from, through Month // after January
		billed                Month // that many months are
		revoked               Day
		ahead, due            []Month
	}{
		"not two months before":          {period: -2, from: -9},
		"the month before":               {period: -1, from: -9, through: -2, ahead: []Month{0, 1, 2}},
		"before the first automatic run": {period: -1, from: 0, through: -9, ahead: []Month{0, 1, 2}},
		"long before that":               {period: -1, from: 1, through: -9},
		"the latest month again":         {period: -1, from: -9, through: -1, ahead: []Month{0, 1, 2}},
		"an earlier month again":         {period: -1, from: -9, through: 0},
		"in the middle":                  {period: 1, from: -9, ahead: []Month{2}, due: []Month{0, 1}},
		"billed already":                 {period: 1, from: -9, billed: 3},
		"the next one":                   {period: 2, from: -9, billed: 2, ahead: []Month{3, 4, 5}, due: []Month{2}},
		"up to a revocation":             {period: -1, from: -9, through: -2, revoked: day(t, "2025-02-28"), ahead: []Month{0, 1}},
	} {
		contract := mercedes(t)
		contract.Cycle, contract.RevokedOn = CycleQuarterly, c.revoked
		fees := map[Month]Mark{}
		for m := range c.billed {
			fees[january+m] = MarkBilled
		}
		books := &Books{From: january + c.from, Through: january + c.through, InAdvance: true, Fees: map[Term]map[Month]Mark{contract.key(): fees}}
		list, err := Invoices(january+c.period, []ContractLine{*contract}, nil, books)
		require.NoError(t, err, name)
		months := map[bool][]Month{}
		for _, v := range list {
			for _, l := range v.Lines {
				require.EqualValues(t, 5000_00, l.Amount, name)
				months[l.Fee > january+c.period] = append(months[l.Fee > january+c.period], l.Fee-january)
			}
		}
		require.Equal(t, [][]Month{c.ahead, c.due}, [][]Month{months[true], months[false]}, name)
	}
}

// TestPrepaidMonthIsSettled checks what January's run bills for a March that was billed in advance.
func TestPrepaidMonthIsSettled(t *testing.T) {
	january, march := month(t, "2025-01"), month(t, "2025-03")
	line := func(text string, amount, before int64) []LineItem {
		return []LineItem{{
			License: "lic-vector-mercedes-2025-001", Description: "DaVinci Configurator SE - Commit " + text + ", 2025-03", Amount: amount, Quantity: 1,
			Fee: march, Before: before, Kind: LineCommit, Product: "davinci-configurator-se", Name: "DaVinci Configurator SE", Seats: 5, Days: march.Days(),
		}}
	}
	for name, c := range map[string]struct {
		paid  Amount
		fee   int64
		rerun bool // February has been run
		want  []LineItem
	}{
		"as it costs":            {Amount{Minor: 5000_00}, 5000_00, false, nil},
		"free, as it was":        {Amount{Minor: 0}, 0, false, nil},
		"dearer":                 {Amount{Minor: 5000_00}, 6000_00, false, line("adjustment", 1000_00, 5000_00)},
		"free by now":            {Amount{Minor: 5000_00}, 0, false, line("adjustment", -5000_00, 5000_00)},
		"credited before":        {Amount{Minor: 0}, 5000_00, false, line("(5 licenses)", 5000_00, 0)},
		"left to the latest run": {Amount{Minor: 5000_00}, 6000_00, true, nil},
		"void":                   {Amount{Minor: 0, Mark: MarkBilled}, 5000_00, false, nil},
		"void and replaced":      {Amount{Minor: 0, Mark: MarkAgain}, 5000_00, true, line("(5 licenses)", 5000_00, 0)},
		"replaced by nothing":    {Amount{Minor: 0, Mark: MarkAgain}, 0, true, line("adjustment", 0, 0)},
	} {
		contract := mercedes(t)
		contract.Prices[0].CommitFeeMonthly = c.fee
		books := &Books{
			From: january, Fees: map[Term]map[Month]Mark{contract.key(): {january: MarkBilled, march: MarkBilled}},
			Amounts: map[Term]map[Month]Amount{contract.key(): {march: c.paid}},
		}
		if c.rerun {
			books.Through = january + 1
		}
		list, err := Invoices(january, []ContractLine{*contract}, nil, books)
		require.NoError(t, err, name)
		var got []LineItem
		for _, v := range list {
			require.EqualValues(t, "EUR", v.Currency, name)
			got = append(got, v.Lines...)
		}
		require.Equal(t, c.want, got, name)
	}
}
