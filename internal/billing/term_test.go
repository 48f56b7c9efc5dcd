package billing

import (
	"cmp"
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// runs invoices month after month, and keeps the books.
type runs struct{ Books }

func newRuns(from Month, inAdvance bool) *runs {
	return &runs{Books{
		From: from, Through: from - 1, InAdvance: inAdvance, Fees: map[Term]map[Month]Mark{}, Amounts: map[Term]map[Month]Amount{},
		Terms: map[core.LicenseID][]Day{}, Sources: map[Supply]Source{},
	}}
}

// next returns the lines of the next month's run. Its invoice is named after the month.
func (r *runs) next(t require.TestingT, contracts ...ContractLine) (lines []LineItem) {
	period := r.Through + 1
	list, err := Invoices(period, contracts, nil, &r.Books)
	require.NoError(t, err)
	for i := range list {
		lines = append(lines, list[i].Lines...)
	}
	for _, l := range lines {
		term, supply := Term{l.License, l.Term}, Supply{License: l.License, Term: l.Term, Month: l.Fee}
		if r.Fees[term] == nil {
			r.Fees[term], r.Amounts[term] = map[Month]Mark{}, map[Month]Amount{}
			if l.Term != 0 {
				r.Terms[l.License] = append(r.Terms[l.License], l.Term)
			}
		}
		r.Fees[term][l.Fee], r.Amounts[term][l.Fee] = MarkBilled, Amount{Minor: r.Amounts[term][l.Fee].Minor + l.Amount}
		r.Sources[supply] = Source{Invoice: cmp.Or(r.Sources[supply].Invoice, InvoiceID(period.String()))}
	}
	r.Through = period
	return lines
}

// renewing is a contract that renews once, to a day.
type renewing struct {
	*ContractLine
	until Day
}

// playTerms returns the totals of the runs from January 2027 to February 2030, none of which may correct anything.
// The months must cost what is invoiced for them, already before the renewal.
func playTerms(t *testing.T, inAdvance bool, all ...renewing) map[string]int64 {
	r, totals := newRuns(month(t, "2027-01"), inAdvance), map[string]int64{}
	var contracts []ContractLine
	for _, c := range all {
		c.WholeMonths, c.Renews, c.RenewsUntil = true, true, c.until
		if c.Cycle = CycleMonthly; inAdvance {
			c.Cycle = CycleYearly
		}
		contracts = append(contracts, *c.ContractLine)
	}
	sold := slices.Clone(contracts)
	for period := r.From; period <= month(t, "2030-02"); period++ {
		for i := range contracts {
			if c := &contracts[i]; c.Renews && c.End <= period.Last() {
				c.Cycles, c.End, c.Renews = append(slices.Clip(c.Cycles), startOn(c, c.End+1)), c.RenewsUntil, false
			}
		}
		known := slices.DeleteFunc(slices.Clone(contracts), func(c ContractLine) bool { return DayAt(c.MadeMillis) > period.Last() })
		for _, l := range r.next(t, known...) {
			require.Empty(t, l.Corrects, period)
			require.Zero(t, l.Before, period)
			totals[period.String()] += l.Amount
		}
	}
	for m := r.From; m <= r.Through+1; m++ {
		for _, then := range [][]ContractLine{sold, contracts} {
			open, err := r.NotInvoiced(m, then, nil)
			require.NoError(t, err)
			require.Empty(t, open, m)
		}
	}
	return totals
}

func startOn(c *ContractLine, d Day) CycleStart {
	if !c.CycleFromDay {
		return CycleStart{d, 1}
	}
	return CycleStart{d, int(d-d.Month().First()) + 1}
}

func priced(t *testing.T, id core.LicenseID, fee int64, start, end string) *ContractLine {
	c := mercedes(t)
	c.License, c.Start, c.End, c.CycleFromDay = id, day(t, start), day(t, end), true
	c.Prices, c.MadeMillis = []Price{{From: c.Start, CommitFeeMonthly: fee, CommitQty: 5}}, (c.Start - 1).UnixMillis()
	return c
}

// every returns an amount for each of some months.
func every(t *testing.T, first, last string, minor int64) map[string]int64 {
	all := map[string]int64{}
	for m := month(t, first); m <= month(t, last); m++ {
		all[m.String()] = minor
	}
	return all
}

func TestCoTermedAddOnIsOnItsLicensesInvoice(t *testing.T) {
	until := day(t, "2029-01-31")
	license, addOn := renewing{priced(t, "lic", 1000_00, "2027-02-01", "2028-01-31"), until}, renewing{priced(t, "add", 333_33, "2027-07-15", "2028-01-31"), until}
	require.Equal(t, map[string]int64{"2027-01": 12000_00, "2027-07": 2182_77, "2028-01": 12000_00 + 3999_96}, playTerms(t, true, license, addOn))

	want := every(t, "2027-02", "2029-01", 1333_33)
	for m := range every(t, "2027-02", "2027-07", 0) {
		want[m] = 1000_00
	}
	want["2028-01"] += 182_79
	require.Equal(t, want, playTerms(t, false, license, addOn))
}

func TestRenewalInTheMiddleOfACalendarMonth(t *testing.T) {
	c := renewing{priced(t, "lic", 900_00, "2027-04-16", "2028-04-15"), day(t, "2029-04-15")}
	c.CycleFromDay = false
	require.Equal(t, map[string]int64{"2027-04": 10350_00, "2028-03": 450_00, "2028-04": 10350_00, "2029-03": 450_00}, playTerms(t, true, c))

	want := every(t, "2027-04", "2029-04", 900_00)
	want["2027-04"], want["2029-04"] = 450_00, 450_00
	require.Equal(t, want, playTerms(t, false, c))
}

func TestFirstPriceBeginsACycle(t *testing.T) {
	c, first := renewing{priced(t, "lic", 0, "2027-02-01", "2028-02-19"), day(t, "2029-02-19")}, day(t, "2027-02-20")
	c.Prices, c.Cycles, c.MadeMillis = append(c.Prices, Price{From: first, CommitFeeMonthly: 333_33}), []CycleStart{{first, 20}}, first.UnixMillis()
	require.Equal(t, map[string]int64{"2027-02": 3999_96, "2028-02": 3999_96}, playTerms(t, true, c))
	require.Equal(t, every(t, "2027-03", "2029-02", 333_33), playTerms(t, false, c))
}

func TestYearFromTheLeapDay(t *testing.T) {
	c := renewing{priced(t, "lic", 1000_00, "2028-02-29", "2029-02-28"), day(t, "2030-02-28")}
	require.Equal(t, map[string]int64{"2028-02": 12000_00, "2029-02": 12000_00}, playTerms(t, true, c))
	require.Equal(t, every(t, "2028-03", "2030-02", 1000_00), playTerms(t, false, c))
}

func TestTermsKeepToAMonthsEnd(t *testing.T) {
	for name, c := range map[string]struct {
		end    string
		whole  bool
		cycles []CycleStart
		want   int64
	}{
		"a short month's last day":  {"2028-02-29", true, nil, 930_00},
		"the day before":            {"2028-02-28", true, nil, 930_00},
		"sold before format 6":      {"2028-02-29", false, nil, 960_00},
		"a long month's last day":   {"2028-03-31", true, nil, 1891_00},
		"a renewal on the old grid": {"2028-03-30", true, []CycleStart{{day(t, "2028-02-29"), 31}}, 1860_00},
		"a renewal after the end":   {"2028-02-14", true, []CycleStart{{day(t, "2028-02-20"), 20}}, 481_03},
	} {
		line := priced(t, "lic", 930_00, "2028-01-31", c.end)
		line.WholeMonths, line.Cycles = c.whole, c.cycles
		total, err := CommitFeeTotal(line, Range{line.Start, LastDay})
		require.NoError(t, err)
		require.Equal(t, c.want, total, name)
	}
}

// TestRefusedRenewalIsCreditedOnItsOwnInvoice has a month with days of two terms, which two invoices have billed.
func TestRefusedRenewalIsCreditedOnItsOwnInvoice(t *testing.T) {
	for _, forgotten := range []bool{false, true} {
		c, r := priced(t, "lic", 900_00, "2028-01-16", "2028-04-15"), newRuns(month(t, "2028-01"), true)
		c.CycleFromDay, c.Cycle = false, CycleQuarterly
		for range 3 {
			r.next(t, *c)
		}
		end := c.End
		c.Cycles, c.End = []CycleStart{{end + 1, 1}}, day(t, "2028-07-15")
		require.Len(t, r.next(t, *c), 3)
		if c.End = end; forgotten {
			c.Cycles = nil
		}
		var got []string
		for _, l := range r.next(t, *c) {
			got = append(got, fmt.Sprint(l.Days, " ", l.Amount, " ", l.Corrects))
		}
		require.Equal(t, []string{
			"2028-04-16 to 2028-04-30 -45000 2028-04", "2028-05-01 to 2028-05-31 -90000 2028-04", "2028-06-01 to 2028-06-30 -90000 2028-04",
		}, got)
	}
}

// TestRenewalOnACyclesFirstDayMayBeForgotten lists only the latest renewal of a monthly contract.
func TestRenewalOnACyclesFirstDayMayBeForgotten(t *testing.T) {
	c, r := priced(t, "lic", 900_00, "2028-01-31", "2028-02-28"), newRuns(month(t, "2028-01"), true)
	r.next(t, *c)
	for _, end := range []string{"2028-03-30", "2028-04-29", "2028-05-30"} {
		days := Range{c.End + 1, day(t, end)}
		c.Cycles, c.End = []CycleStart{{days.Start, 31}}, days.End
		lines := r.next(t, *c)
		require.Len(t, lines, 1, end)
		require.Equal(t, []any{days, int64(900_00)}, []any{lines[0].Days, lines[0].Amount})
	}
}

// TestAnotherBillingCycleCorrectsNothing makes a contract monthly whose renewal was billed for a year.
func TestAnotherBillingCycleCorrectsNothing(t *testing.T) {
	c, r := priced(t, "lic", 900_00, "2028-01-01", "2029-01-31"), newRuns(month(t, "2027-12"), true)
	c.Cycle, c.Cycles = CycleYearly, []CycleStart{{day(t, "2028-02-01"), 1}}
	require.Len(t, r.next(t, *c), 1)
	require.Len(t, r.next(t, *c), 12)
	c.Cycle = CycleMonthly
	require.Empty(t, r.next(t, *c))
}

// apart returns a license for each term.
func apart(c *ContractLine) (all []ContractLine) {
	starts := append([]CycleStart{{From: c.Start}}, c.Cycles...)
	for i, s := range starts {
		one := *c
		one.License, one.Start, one.Cycles = core.LicenseID(fmt.Sprintf("lic-%03d", i)), s.From, nil
		if i+1 < len(starts) {
			one.End = min(one.End, starts[i+1].From-1)
		}
		if one.End < one.Start {
			one.End, one.Annulled = one.Start, true
		}
		all = append(all, one)
	}
	return all
}

// TestTermsBillWhatSeparateLicensesDo changes the price and the end of a contract between its runs.
func TestTermsBillWhatSeparateLicensesDo(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		c := anyContract(t)
		anyDay := rapid.Map(rapid.Int32Range(int32(c.Start), int32(c.End)), func(d int32) Day { return Day(d) })
		c.CycleFromDay, c.WholeMonths = rapid.Bool().Draw(t, "from its day"), rapid.Bool().Draw(t, "whole")
		if rapid.Bool().Draw(t, "billed") {
			c.BilledUntil = anyDay.Draw(t, "until")
		}
		for at := c.Start; at < c.End && len(c.Cycles) < 6; {
			if at += Day(rapid.Int32Range(1, 400).Draw(t, "term")); rapid.Bool().Draw(t, "on the first") {
				at = (at.Month() + 1).First()
			}
			if at != at.Month().Last() { // whose MonthDay may be one that no license begins on
				c.Cycles = append(c.Cycles, startOn(c, at))
			}
		}
		inAdvance, first, last := rapid.Bool().Draw(t, "in advance"), c.Start.Month()-1, c.End.Month()+1
		whole, cut, changes := newRuns(first, inAdvance), newRuns(first, inAdvance), anyDay.Draw(t, "changes").Month()
		shown := func(lines []LineItem) (all []string) {
			for _, l := range lines {
				if l.Before != 0 { // ByDays names them
					l.Days = Range{}
				}
				all = append(all, fmt.Sprint(l.Fee, l.Days, l.Amount, l.Before, l.Corrects))
			}
			slices.Sort(all)
			return all
		}
		for period := first; period <= last; period++ {
			if period == changes {
				c.End, c.Prices[0].CommitFeeMonthly = anyDay.Draw(t, "end"), rapid.Int64Range(0, 1e6).Draw(t, "new fee")
			}
			require.Equal(t, shown(cut.next(t, apart(c)...)), shown(whole.next(t, *c)), period)
		}
		for m := first; m <= last; m++ {
			open, err := whole.NotInvoiced(m, []ContractLine{*c}, nil)
			require.NoError(t, err)
			require.Empty(t, open, m)
		}
	})
}

func TestRenewedAfter(t *testing.T) {
	c := ContractLine{Start: 100, RenewedOn: 190, Prices: []Price{{From: 100}, {From: 110, CommitFeeMonthly: 1}}, Cycles: []CycleStart{{From: 110}, {From: 130}, {From: 160}, {From: 190}}}
	require.Equal(t, []Day{130, 160, 190, 0}, []Day{c.RenewedAfter(105), c.RenewedAfter(130), c.RenewedAfter(189), c.RenewedAfter(190)}, "a first fee is no renewal")
	c.Cycles, c.ShortTermDays = nil, 10
	require.Equal(t, []Day{110, 160, 170}, []Day{c.RenewedAfter(50), c.RenewedAfter(159), c.RenewedAfter(160)})
}
