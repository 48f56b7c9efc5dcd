package billing

import (
	"math"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses"
)

// quarter returns the history of January to March 2026, which are 90 days, of a license with 5 committed seats
// at €1,000 a month each, and 15 overage seats at €500 a use. Each of the days had the same use.
func quarter(unit cloudlicenses.OverageUnit, days int, use DayUse) *History {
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
			quarter(cloudlicenses.UnitUse, 10, busy), AdviceOverage, 5_500_000, &Commitment{13, 1_300_000, 3_900_000, 0, 0, 3_900_000, Exact, false},
		},
		"overage is cheaper": {quarter(cloudlicenses.UnitUse, 2, DayUse{Peak: 13, OveragePeak: 8, CommitCheckouts: 25, OverageUses: 8}), AdviceNone, 2_300_000, nil},
		"one spike is left to overage": {
			changed(quarter(cloudlicenses.UnitPeakDay, 30, DayUse{Peak: 8, OveragePeak: 3, OverageUses: 3}), func(h *History) {
				h.Days[0].Peak, h.Days[0].OverageUses, h.NetUses = 15, 10, 97
			}), AdviceOverage, 6_350_000, &Commitment{8, 800_000, 2_400_000, 7, 350_000, 2_750_000, Estimate, false},
		},
		"seats are never used": {
			quarter(cloudlicenses.UnitSeatHour, 60, quiet), AdviceUnused, 1_500_000, &Commitment{2, 200_000, 600_000, 0, 0, 600_000, Exact, false},
		},
		"seats are seldom used": {
			quarter(cloudlicenses.UnitPersonDay, 1, quiet), AdviceUnused, 1_500_000, &Commitment{1, 100_000, 300_000, 1, 50_000, 350_000, Estimate, false},
		},
		"without overage the peak is the least": {
			changed(quarter(cloudlicenses.UnitUse, 1, quiet), func(h *History) { h.OverageSeats = 0 }),
			AdviceUnused, 1_500_000, &Commitment{2, 200_000, 600_000, 0, 0, 600_000, Exact, false},
		},
		"reserved seats are kept free": {
			changed(quarter(cloudlicenses.UnitUse, 60, quiet), func(h *History) { h.Reserved = 2 }),
			AdviceUnused, 1_500_000, &Commitment{4, 400_000, 1_200_000, 0, 0, 1_200_000, Estimate, false},
		},
		"a short history lets go of no seat": {
			changed(quarter(cloudlicenses.UnitUse, 5, quiet), func(h *History) { h.Within.End = h.Within.Start + 28 }), AdviceTooEarly, 500_000, nil,
		},
		"a short history pays for a month": {
			changed(quarter(cloudlicenses.UnitUse, 3, busy), func(h *History) { h.Within.End = h.Within.Start + 2 }),
			AdviceOverage, 1_700_000, &Commitment{13, 1_300_000, 1_300_000, 0, 0, 1_300_000, Exact, false},
		},
		"people were turned away": {
			quarter(cloudlicenses.UnitUse, 4, full), AdviceTurnedAway, 1_500_000, &Commitment{8, 800_000, 2_400_000, 0, 0, 2_400_000, AtLeast, false},
		},
		"included uses are free": {
			changed(quarter(cloudlicenses.UnitUse, 40, busy), func(h *History) { h.IncludedUses, h.OverageSeats = 240, 0 }),
			AdviceOverage, 1_900_000, &Commitment{6, 600_000, 1_800_000, 280, 0, 1_800_000, Estimate, false},
		},
		"uses were taken back": {
			changed(quarter(cloudlicenses.UnitUse, 10, busy), func(h *History) { h.NetUses = 40 }), AdviceNone, 3_500_000, nil,
		},
		"a monthly peak is charged once": {
			changed(quarter(cloudlicenses.UnitPeakMonth, 90, DayUse{Peak: 13, OveragePeak: 8}), func(h *History) {
				h.Days[0].OverageUses, h.Days[31].OverageUses, h.Days[59].OverageUses, h.NetUses, h.Today.OveragePerUse = 8, 8, 8, 24, 150_000
			}), AdviceOverage, 5_100_000, &Commitment{13, 1_300_000, 3_900_000, 0, 0, 3_900_000, Exact, false},
		},
		"the seats have been bought since": {
			changed(quarter(cloudlicenses.UnitUse, 10, busy), func(h *History) {
				h.Today = Price{h.Within.End, 1_300_000, 50_000, 13}
				h.Prices = append(h.Prices, h.Today)
			}), AdviceNone, 3_900_000, nil,
		},
		"seats without a price": {
			changed(quarter(cloudlicenses.UnitUse, 10, busy), func(h *History) { h.Today.CommitFeeMonthly = 0 }), AdviceNoPrice, 4_000_000, nil,
		},
	} {
		size, err := RightSize(c.history)
		require.NoError(t, err, name)
		require.Equal(t, []any{c.advice, c.current, c.want}, []any{size.Advice, size.Current.Total, size.Suggested}, name)
	}
}

// TestSeatGivenUp: by each unit, what one of two seats that were used for a day would have been as overage.
func TestSeatGivenUp(t *testing.T) {
	day := DayUse{Peak: 2, CommitCheckouts: 12, Users: 6, SeatMillis: 16 * 3_600_000}
	for unit, uses := range map[cloudlicenses.OverageUnit]int64{
		cloudlicenses.UnitUse: 6, cloudlicenses.UnitPersonHour: 8, cloudlicenses.UnitPersonDay: 3, cloudlicenses.UnitPersonMonth: 3,
		cloudlicenses.UnitPeakDay: 1, cloudlicenses.UnitPeakMonth: 1, cloudlicenses.UnitSeatHour: 8,
	} {
		h := quarter(unit, 1, day)
		h.OverageSeats = 0
		c, err := h.Try(1)
		require.NoError(t, err)
		require.Equal(t, Commitment{1, 100_000, 300_000, uses, uses * 50_000, 300_000 + uses*50_000, Estimate, true}, c, unit.Noun())
	}
	h := quarter(cloudlicenses.UnitUse, 1, day)
	h.Today.CommitFeeMonthly = math.MaxInt64 / 4
	_, err := h.Try(100)
	require.ErrorIs(t, err, ErrOverflow)
}

func TestSizingRange(t *testing.T) {
	today, long := NewDay(2026, time.May, 20), NewDay(2020, time.May, 1)
	require.Equal(t, Range{NewDay(2026, time.February, 20), today}, SizingRange(long, today, cloudlicenses.UnitUse, 0))
	require.Equal(t, NewDay(2026, time.March, 1), SizingRange(long, today, cloudlicenses.UnitPeakMonth, 0).Start)
	require.Equal(t, NewDay(2026, time.March, 1), SizingRange(long, today, cloudlicenses.UnitUse, 10).Start)
	require.Equal(t, today-3, SizingRange(today-3, today, cloudlicenses.UnitPeakMonth, 0).Start)
}

// BenchmarkRightSize is a license whose peak differs on each of its days.
func BenchmarkRightSize(b *testing.B) {
	h := quarter(cloudlicenses.UnitUse, SizingDays, DayUse{CommitCheckouts: 20})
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
