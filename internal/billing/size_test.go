package billing

import (
	"cmp"
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// quarter returns the history of January to March 2026, which are 90 days, of a license with 5 committed seats
// at €1,000 a month each, and 15 overage seats at €500 a use. Each of the days had the same use.
func quarter(unit core.OverageUnit, days int, use DayUse) *History {
	first := NewDay(2026, time.January, 1)
	price := Price{From: first, CommitFeeMonthly: 500_000, OveragePerUse: 50_000, CommitQty: 5}
	h := &History{Unit: unit, Today: price, Prices: []Price{price}, OverageSeats: 15, Within: Range{first, first + 89}}
	for i := range days {
		use.Day = first + Day(i)
		h.Days, h.NetUses = append(h.Days, use), h.NetUses+use.OverageUses
	}
	return h
}

func changed(h *History, change func(*History)) *History {
	change(h)
	return h
}

// nearlyFull returns the history of 100 committed seats without overage.
func nearlyFull(peak int64, lingers bool) *History {
	return changed(quarter(core.UnitUse, 60, DayUse{Peak: peak, CommitCheckouts: peak}), func(h *History) {
		h.Today.CommitQty, h.Today.CommitFeeMonthly, h.OverageSeats, h.Lingers = 100, 10_000_000, 0, lingers
		h.Prices[0] = h.Today
	})
}

func TestRightSize(t *testing.T) {
	const hour = 3_600_000
	busy := DayUse{Peak: 13, OveragePeak: 8, CommitCheckouts: 5, Users: 13, OverageUses: 8}
	quiet := DayUse{Peak: 2, CommitCheckouts: 2, Users: 2, SeatMillis: 16 * hour}
	full := DayUse{Peak: 5, CommitCheckouts: 5, TurnedAway: 3}
	for name, c := range map[string]struct {
		history *History
		advice  Advice
		current int64 // total
		want    *Commitment
	}{
		"overage costs more than the seats": {
			quarter(core.UnitUse, 10, busy), AdviceOverage, 5_500_000, &Commitment{13, 1_300_000, 3_900_000, 0, 0, 3_900_000, Exact, false},
		},
		"overage is cheaper": {quarter(core.UnitUse, 2, DayUse{Peak: 13, OveragePeak: 8, CommitCheckouts: 25, OverageUses: 8}), AdviceNone, 2_300_000, nil},
		"one spike is left to overage": {
			changed(quarter(core.UnitPeakDay, 30, DayUse{Peak: 8, OveragePeak: 3, OverageUses: 3}), func(h *History) {
				h.Days[0].Peak, h.Days[0].OverageUses, h.NetUses = 15, 10, 97
			}), AdviceOverage, 6_350_000, &Commitment{8, 800_000, 2_400_000, 7, 350_000, 2_750_000, Estimate, false},
		},
		"seats are never used": {
			quarter(core.UnitSeatHour, 60, quiet), AdviceUnused, 1_500_000, &Commitment{2, 200_000, 600_000, 0, 0, 600_000, Exact, false},
		},
		"the peak is the least, since not everybody can have overage": {
			quarter(core.UnitPersonDay, 1, quiet), AdviceUnused, 1_500_000, &Commitment{2, 200_000, 600_000, 0, 0, 600_000, Exact, false},
		},
		"reserved seats are kept free": {
			changed(quarter(core.UnitUse, 60, quiet), func(h *History) { h.Reserved = 2 }),
			AdviceUnused, 1_500_000, &Commitment{4, 400_000, 1_200_000, 0, 0, 1_200_000, Estimate, false},
		},
		"a short history lets go of no seat": {
			changed(quarter(core.UnitUse, 5, quiet), func(h *History) { h.Within.End = h.Within.Start + 28 }), AdviceTooEarly, 500_000, nil,
		},
		"a short history pays for a month": {
			changed(quarter(core.UnitUse, 3, busy), func(h *History) { h.Within.End = h.Within.Start + 2 }),
			AdviceOverage, 1_700_000, &Commitment{13, 1_300_000, 1_300_000, 0, 0, 1_300_000, Exact, false},
		},
		"people were turned away": {
			quarter(core.UnitUse, 4, full), AdviceTurnedAway, 1_500_000, &Commitment{8, 800_000, 2_400_000, 0, 0, 2_400_000, AtLeast, false},
		},
		"included uses are free": {
			changed(quarter(core.UnitUse, 40, busy), func(h *History) { h.IncludedUses, h.OverageSeats = 240, 0 }),
			AdviceOverage, 1_900_000, &Commitment{6, 600_000, 1_800_000, 280, 0, 1_800_000, Estimate, false},
		},
		"uses were taken back": {
			changed(quarter(core.UnitUse, 10, busy), func(h *History) { h.NetUses = 40 }), AdviceNone, 3_500_000, nil,
		},
		"a monthly peak is charged once": {
			changed(quarter(core.UnitPeakMonth, 90, DayUse{Peak: 13, OveragePeak: 8}), func(h *History) {
				h.Days[0].OverageUses, h.Days[31].OverageUses, h.Days[59].OverageUses, h.NetUses, h.Today.OveragePerUse = 8, 8, 8, 24, 150_000
			}), AdviceOverage, 5_100_000, &Commitment{13, 1_300_000, 3_900_000, 0, 0, 3_900_000, Exact, false},
		},
		"the seats have been bought since": {
			changed(quarter(core.UnitUse, 10, busy), func(h *History) {
				h.Today = Price{h.Within.End, 1_300_000, 50_000, 13}
				h.Prices = append(h.Prices, h.Today)
			}), AdviceNone, 3_900_000, nil,
		},
		"a month of history is enough": {
			changed(quarter(core.UnitSeatHour, 30, quiet), func(h *History) { h.Within.End = h.Within.Start + 29 }),
			AdviceUnused, 500_000, &Commitment{2, 200_000, 200_000, 0, 0, 200_000, Exact, false},
		},
		"a small saving that is sure":        {nearlyFull(98, false), AdviceUnused, 30_000_000, &Commitment{98, 9_800_000, 29_400_000, 0, 0, 29_400_000, Exact, false}},
		"a small saving that is not":         {nearlyFull(96, true), AdviceNone, 30_000_000, nil},
		"an estimate that saves a twentieth": {nearlyFull(95, true), AdviceUnused, 30_000_000, &Commitment{95, 9_500_000, 28_500_000, 0, 0, 28_500_000, Estimate, false}},
		"the usual peak is tried": {
			changed(quarter(core.UnitPeakDay, 30, DayUse{Peak: 310, OveragePeak: 305, OverageUses: 305}), func(h *History) {
				h.Days[0].Peak, h.Days[0].OverageUses, h.NetUses = 1000, 995, 29*305+995
			}), AdviceOverage, 493_500_000, &Commitment{310, 31_000_000, 93_000_000, 690, 34_500_000, 127_500_000, Estimate, false},
		},
		"of equal ones the largest": { // a seat costs as much as six days of overage
			changed(quarter(core.UnitPeakDay, 30, DayUse{Peak: 8, OveragePeak: 3, OverageUses: 3}), func(h *History) {
				for i := range 6 {
					h.Days[i].Peak, h.Days[i].OverageUses, h.NetUses = 10, 5, h.NetUses+2
				}
			}), AdviceOverage, 6_600_000, &Commitment{10, 1_000_000, 3_000_000, 0, 0, 3_000_000, Exact, false},
		},
		"seats were added for some who were turned away": {
			changed(quarter(core.UnitUse, 4, full), func(h *History) {
				h.Today = Price{h.Within.End, 700_000, 50_000, 7}
				h.Prices = append(h.Prices, h.Today)
			}), AdviceTurnedAway, 2_100_000, &Commitment{8, 800_000, 2_400_000, 0, 0, 2_400_000, AtLeast, false},
		},
		"never used": {quarter(core.UnitUse, 0, quiet), AdviceUnused, 1_500_000, &Commitment{1, 100_000, 300_000, 0, 0, 300_000, Exact, false}},
		"never used, but reserved": {
			changed(quarter(core.UnitUse, 0, quiet), func(h *History) { h.Reserved = 3 }),
			AdviceUnused, 1_500_000, &Commitment{3, 300_000, 900_000, 0, 0, 900_000, Estimate, false},
		},
		"the worst day counts": {
			changed(quarter(core.UnitUse, 3, DayUse{Peak: 5, TurnedAway: 1}), func(h *History) { h.Days[1].TurnedAway = 3 }),
			AdviceTurnedAway, 1_500_000, &Commitment{8, 800_000, 2_400_000, 0, 0, 2_400_000, AtLeast, false},
		},
		"seats were given up since": {
			changed(quarter(core.UnitUse, 1, DayUse{Peak: 9, TurnedAway: 1}), func(h *History) { h.Prices[0].CommitQty = 9 }),
			AdviceTurnedAway, 1_500_000, &Commitment{6, 600_000, 1_800_000, 0, 0, 1_800_000, Estimate, false},
		},
		"no license has more seats": {
			changed(quarter(core.UnitUse, 1, DayUse{Peak: core.MaxSeats, TurnedAway: 3}), func(h *History) {
				h.Today.CommitQty, h.Prices[0].CommitQty = core.MaxSeats, core.MaxSeats
			}),
			AdviceNone, 1_500_000, nil,
		},
		"more seats would cost the same": {
			quarter(core.UnitPeakDay, 6, DayUse{Peak: 6, OveragePeak: 1, OverageUses: 1}), AdviceNone, 1_800_000, nil,
		},
		"a fee without seats": {changed(quarter(core.UnitUse, 0, quiet), func(h *History) { h.Today.CommitQty = 0 }), AdviceNoPrice, 1_500_000, nil},
		"seats without a price": {
			changed(quarter(core.UnitUse, 10, busy), func(h *History) { h.Today.CommitFeeMonthly = 0 }), AdviceNoPrice, 4_000_000, nil,
		},
	} {
		size, err := RightSize(c.history)
		require.NoError(t, err, name)
		require.Equal(t, []any{c.advice, c.current, c.want}, []any{size.Advice, size.Current.Total, size.Suggested}, name)
	}
}

// TestAdviceDoesNoHarm has 64 committed seats, and one day of use.
func TestAdviceDoesNoHarm(t *testing.T) {
	for name, c := range map[string]struct {
		day   DayUse
		terms History
		seats int64 // 0: no change
	}{
		"named users":                         {DayUse{Peak: 16}, History{ForNames: 40}, 40},
		"all places are taken":                {DayUse{Peak: 16}, History{ForNames: 64}, 0},
		"reserved seats beside the peak":      {DayUse{Peak: 16}, History{Reserved: 10}, 26},
		"seats that can't be borrowed":        {DayUse{Peak: 16}, History{Online: 10}, 26},
		"each person's seats may linger":      {DayUse{Peak: 8, Users: 3}, History{Lingers: true}, 24},
		"a mistyped count":                    {DayUse{Peak: 16, TurnedAway: 1}, History{}, 16},
		"there was just room":                 {DayUse{Peak: 62, TurnedAway: 2}, History{}, 62},
		"there was not":                       {DayUse{Peak: 63, TurnedAway: 2}, History{}, 66},
		"there was room elsewhere":            {DayUse{Peak: 64, TurnedAway: 1, Spare: 1}, History{}, 0},
		"the free seats were reserved":        {DayUse{Peak: 60, TurnedAway: 1}, History{Reserved: 4}, 65},
		"the free seats lingered":             {DayUse{Peak: 16, Users: 70, TurnedAway: 1}, History{Lingers: true}, 65},
		"only a heavy product had no room":    {DayUse{Peak: 50, TurnedAway: 1}, History{Weights: []int64{1, 25, 40}}, 75},
		"a mistyped count where seats linger": {DayUse{Peak: 16, Users: 20, TurnedAway: 1}, History{Lingers: true}, 0},
	} {
		h := quarter(core.UnitUse, 1, c.day)
		h.Today.CommitQty, h.Prices[0].CommitQty, h.Today.OveragePerUse = 64, 64, 1
		h.ForNames, h.Reserved, h.Online, h.Lingers, h.Weights = c.terms.ForNames, c.terms.Reserved, c.terms.Online, c.terms.Lingers, c.terms.Weights
		size, err := RightSize(h)
		require.NoError(t, err, name)
		require.Equal(t, c.seats, cmp.Or(size.Suggested, &Commitment{}).Seats, name)
	}
}

// TestSeatGivenUp: by each unit, what one of two seats that were used for a day would have been as overage.
func TestSeatGivenUp(t *testing.T) {
	day := DayUse{Peak: 2, CommitCheckouts: 12, Users: 6, SeatMillis: 16 * 3_600_000}
	for unit, uses := range map[core.OverageUnit]int64{
		core.UnitUse: 6, core.UnitPersonHour: 8, core.UnitPersonDay: 3, core.UnitPersonMonth: 3,
		core.UnitPeakDay: 1, core.UnitPeakMonth: 1, core.UnitSeatHour: 8,
	} {
		h := quarter(unit, 1, day)
		h.OverageSeats = 0
		c, err := h.Try(1)
		require.NoError(t, err)
		require.Equal(t, Commitment{1, 100_000, 300_000, uses, uses * 50_000, 300_000 + uses*50_000, Estimate, true}, c, unit.Noun())
	}
	h := quarter(core.UnitUse, 1, day)
	h.Today.CommitFeeMonthly = math.MaxInt64 / 4
	_, err := h.Try(100)
	require.ErrorIs(t, err, ErrOverflow)
	for _, price := range []Price{{0, math.MaxInt64 / 2, 0, 5}, {0, 1, math.MaxInt64/2 + 1, 5}, {0, 1, math.MaxInt64 / 2, 5}} {
		h.Today, h.NetUses = price, 2
		_, err = RightSize(h)
		require.ErrorIs(t, err, ErrOverflow, price)
	}
}

// TestOtherCommitments checks the overage that a history is taken to have had with another number of seats.
func TestOtherCommitments(t *testing.T) {
	const use = core.UnitUse
	first := NewDay(2026, time.January, 1)
	busy := func(change func(*History)) *History { // 80 uses of the seats 6 to 13
		return changed(quarter(use, 10, DayUse{Peak: 13, OveragePeak: 8, CommitCheckouts: 5, OverageUses: 8}), change)
	}
	of := func(unit core.OverageUnit, days ...DayUse) *History {
		h := quarter(unit, 0, DayUse{})
		for _, d := range days {
			d.Day += first
			h.Days, h.NetUses = append(h.Days, d), h.NetUses+d.OverageUses
		}
		return h
	}
	lingers := func(h *History) { h.Lingers = true }
	for name, c := range map[string]struct {
		history           *History
		seats, uses, paid int64
		accuracy          Accuracy
	}{
		"as it was":                    {busy(func(h *History) { h.OverageSeats = 0 }), 5, 80, 80, Exact},
		"half taken back":              {busy(func(h *History) { h.NetUses = 40 }), 5, 40, 40, Exact},
		"and half covered":             {busy(func(h *History) { h.NetUses = 40 }), 9, 20, 20, Estimate},
		"more than all taken back":     {busy(func(h *History) { h.NetUses = -3 }), 5, 0, 0, Exact},
		"some included":                {busy(func(h *History) { h.IncludedUses = 30 }), 5, 80, 50, Exact},
		"included and taken back":      {busy(func(h *History) { h.IncludedUses, h.NetUses = 30, 40 }), 5, 40, 10, Estimate},
		"seats added on the sixth day": {busy(func(h *History) { h.Today = Price{first + 5, 800_000, 50_000, 8}; h.Prices = append(h.Prices, h.Today) }), 8, 6*5 + 4*8, 62, Estimate},
		"the least of a day counts": {
			changed(of(use, DayUse{Peak: 13, OverageUses: 8}), func(h *History) {
				h.Prices = append(h.Prices, Price{From: first, CommitQty: 3}, h.Today, Price{From: first + 2, CommitQty: 1})
			}), 8, 4, 4, Estimate,
		},
		"half a use in each of two months": {changed(of(use, DayUse{Peak: 6, OverageUses: 1}, DayUse{Day: 31, Peak: 6, OverageUses: 1}), func(h *History) { h.NetUses = 1 }), 5, 1, 1, Exact},
		"a month counts as a whole": {
			of(core.UnitPersonMonth, DayUse{Peak: 6, OverageUses: 3}, DayUse{Day: 1, Peak: 9, OverageUses: 5}, DayUse{Day: 31, Peak: 7, OverageUses: 2}), 7, 4, 4, Estimate,
		},
		"the month's peak": {of(core.UnitPersonMonth, DayUse{Peak: 9, OverageUses: 8}, DayUse{Day: 1, Peak: 6}), 7, 4, 4, Estimate},
		"the month's users": {
			of(core.UnitPersonMonth, DayUse{Peak: 2, Users: 4}, DayUse{Day: 1, Peak: 2, Users: 10}, DayUse{Day: 2, Peak: 2, Users: 6}), 1, 10, 10, Estimate,
		},
		"the month's overage seats": {
			changed(of(core.UnitPersonMonth, DayUse{Peak: 6, OveragePeak: 1, OverageUses: 8}, DayUse{Day: 1, OveragePeak: 4}, DayUse{Day: 2, OveragePeak: 2}), lingers),
			6, 6, 6, Estimate,
		},
		"the month's least commitment": {
			changed(of(core.UnitPersonMonth, DayUse{Peak: 7, OverageUses: 8}, DayUse{Day: 2}, DayUse{Day: 5}), func(h *History) {
				h.Prices = append(h.Prices, Price{From: first + 1, CommitQty: 3}, Price{From: first + 3, CommitQty: 5})
			}), 5, 4, 4, Estimate,
		},
		"a seat less beside overage": {of(use, DayUse{Peak: 8, CommitCheckouts: 20, OverageUses: 3}), 4, 7, 7, Estimate},
		"a seat is one use at least": {of(use, DayUse{Peak: 4, CommitCheckouts: 1}), 2, 2, 2, Estimate},
		"and one person":             {of(core.UnitPersonDay, DayUse{Peak: 4, Users: 1}), 2, 2, 2, Estimate},
		"and one hour":               {of(core.UnitPersonHour, DayUse{Peak: 4, Users: 1, SeatMillis: 1}), 2, 2, 2, Estimate},
		"each person begins an hour": {of(core.UnitPersonHour, DayUse{Peak: 2, Users: 6, SeatMillis: 1}), 1, 3, 3, Estimate},
		"each month includes its own": {
			changed(of(use, DayUse{Peak: 6, OverageUses: 9}, DayUse{Day: 31, Peak: 6, OverageUses: 2}, DayUse{Day: 59, Peak: 6, OverageUses: 5}), func(h *History) { h.IncludedUses = 3 }),
			5, 16, 8, Exact,
		},
		"overage below the peak":        {of(use, DayUse{Peak: 7, OveragePeak: 3, OverageUses: 6}), 6, 3, 3, Estimate},
		"beside seats that linger":      {changed(of(use, DayUse{Peak: 6, OveragePeak: 3, OverageUses: 6}), lingers), 6, 4, 4, Estimate},
		"the peak is covered":           {of(use, DayUse{Peak: 4, OverageUses: 2}), 4, 0, 0, Exact},
		"a quiet day makes up for none": {of(use, DayUse{Peak: 2, CommitCheckouts: 2}, DayUse{Day: 1, Peak: 5, CommitCheckouts: 5}), 4, 1, 1, Estimate},
		"reserved and never used":       {changed(of(core.UnitPeakDay, DayUse{}), func(h *History) { h.Reserved = 3 }), 1, 0, 0, Estimate},
		"held since an earlier day":     {changed(of(use, DayUse{Peak: 2}), func(h *History) { h.OverageSeats = 1 }), 1, 0, 0, Estimate},
		"turned away, as it was":        {of(use, DayUse{Peak: 5, TurnedAway: 3}), 5, 0, 0, Exact},
		"turned away, a seat more":      {of(use, DayUse{Peak: 5, TurnedAway: 3}), 6, 0, 0, AtLeast},
		"turned away, estimated":        {changed(of(use, DayUse{Peak: 5, TurnedAway: 3}), lingers), 6, 0, 0, Estimate},
	} {
		got, err := c.history.Try(c.seats)
		require.NoError(t, err, name)
		fee, overage := c.seats*300_000, c.paid*50_000
		require.Equal(t, Commitment{c.seats, c.seats * 100_000, fee, c.uses, overage, fee + overage, c.accuracy, false}, got, name)
	}
}

// office plays 90 days on which some of 30 people come in any order, under a meter by person and month.
func office(seed uint64, seats int64) (h *History, cost int64) {
	r, charged := rand.New(rand.NewPCG(seed, 1)), make(map[[2]int]bool)
	h = quarter(core.UnitPersonMonth, 0, DayUse{})
	h.Today = Price{From: h.Within.Start, CommitFeeMonthly: seats * 100_00, OveragePerUse: 60_00, CommitQty: seats}
	h.Prices, h.MonthUsers = []Price{h.Today}, make(map[Month]int64)
	for day := h.Within.Start; day <= h.Within.End; day++ {
		here := r.Perm(30)[:4+r.IntN(6)+r.IntN(4)+r.IntN(4)]
		n := int64(len(here))
		use := DayUse{Day: day, Peak: n, Users: n, CommitCheckouts: min(n, seats), OveragePeak: max(0, n-seats)}
		for _, person := range here[min(n, seats):] {
			if who := [2]int{int(day.Month()), person}; !charged[who] {
				charged[who] = true
				use.OverageUses++
			}
		}
		h.Days, h.NetUses, h.MonthUsers[day.Month()] = append(h.Days, use), h.NetUses+use.OverageUses, 30
	}
	return h, 3*h.Today.CommitFeeMonthly + h.NetUses*h.Today.OveragePerUse
}

// TestAdviceByPersonAndMonthSaves plays the same days again with the seats that are suggested.
func TestAdviceByPersonAndMonthSaves(t *testing.T) {
	suggestions := 0
	for seed := range uint64(20) {
		for seats := int64(5); seats <= 20; seats++ {
			h, cost := office(seed, seats)
			size, err := RightSize(h)
			require.NoError(t, err)
			if size.Suggested != nil {
				_, then := office(seed, size.Suggested.Seats)
				require.Less(t, then, cost, "seed %d: from %d seats to %d", seed, seats, size.Suggested.Seats)
				suggestions++
			}
		}
	}
	require.Greater(t, suggestions, 200)
}

func TestBegunMonthIsPaidAsItIsCharged(t *testing.T) {
	for unit, fee := range map[core.OverageUnit]int64{core.UnitUse: 750_000, core.UnitPeakMonth: 1_000_000} {
		h := quarter(unit, 4, DayUse{Peak: 5, TurnedAway: 3})
		h.Within.End = NewDay(2026, time.February, 14)
		size, err := RightSize(h)
		require.NoError(t, err)
		require.Equal(t, []int64{fee, 5, 4 * 3}, []int64{size.Current.Fee, size.Peak, size.TurnedAway}, unit.Noun())
	}
}

func TestFeeFor(t *testing.T) {
	for _, c := range []struct {
		committed, seats, fee int64
		ok                    bool
	}{{3, 3, 100, true}, {3, 2, 67, true}, {3, 0, 0, true}, {3, -1, 0, false}, {0, 0, 100, true}, {0, 1, 0, false}, {1, math.MaxInt64, 0, false}} {
		fee, ok := Price{CommitFeeMonthly: 100, CommitQty: c.committed}.FeeFor(c.seats)
		require.Equal(t, []any{c.fee, c.ok}, []any{fee, ok}, c)
	}
}

func TestSizingRange(t *testing.T) {
	today, long := NewDay(2026, time.May, 20), NewDay(2020, time.May, 1)
	require.Equal(t, Range{NewDay(2026, time.February, 20), today}, SizingRange(long, today, core.UnitUse, 0))
	require.Equal(t, NewDay(2026, time.March, 1), SizingRange(long, today, core.UnitPeakMonth, 0).Start)
	require.Equal(t, NewDay(2026, time.March, 1), SizingRange(long, today, core.UnitUse, 10).Start)
	require.Equal(t, NewDay(2026, time.March, 1), SizingRange(long, today, core.UnitPersonMonth, 0).Start)
	require.Equal(t, NewDay(2026, time.March, 1), SizingRange(long, today+9, core.UnitPeakMonth, 0).Start, "no month is cut")
	require.Equal(t, today-89, SizingRange(today-89, today, core.UnitPeakMonth, 0).Start, "it began then")
	require.Equal(t, Range{today, today}, SizingRange(today+1, today, core.UnitUse, 0))
	require.Equal(t, today-3, SizingRange(today-3, today, core.UnitPeakMonth, 0).Start)
}

// BenchmarkRightSize is a license whose peak differs on each of its days.
func BenchmarkRightSize(b *testing.B) {
	h := quarter(core.UnitUse, SizingDays, DayUse{CommitCheckouts: 20})
	for i := range h.Days {
		h.Days[i].Peak, h.Days[i].OverageUses = int64(5+3*i), int64(4*i)
		h.NetUses += h.Days[i].OverageUses
	}
	for b.Loop() {
		if _, err := RightSize(h); err != nil {
			b.Fatal(err)
		}
	}
}
