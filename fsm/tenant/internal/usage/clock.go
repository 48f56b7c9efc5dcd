package usage

import (
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Clock is a time, with the hour, day and month that it is in.
type Clock struct {
	Now     int64          // Unix ms, never goes back
	Periods [Grains]Period // the periods that the clock is in
}

// Month returns the number of the current month.
func (s *Clock) Month() uint32 { return s.Periods[Month].Number }

// Advance advances the clock to now. It never moves it back.
func (s *Clock) Advance(now int64) {
	s.Now = max(s.Now, now)
	if s.Now >= s.Periods[Hour].End { // days and months end on an hour boundary
		s.turn()
	}
}

// turn updates the current periods to the clock.
func (s *Clock) turn() {
	for g := range Grains {
		n := g.Number(s.Now)
		start, end := g.Bounds(n)
		s.Periods[g] = Period{n, start, end}
	}
}

// Period is the current period of a grain.
type Period struct {
	Number     uint32
	start, End int64 // Unix ms
}

// Grain is the length of a series' periods.
type Grain uint8

// The grains, from shortest to longest. Grains is their number.
const (
	Hour   = Grain(license.ByHour)
	Day    = Grain(license.ByDay)
	Month  = Grain(license.ByMonth)
	Grains = Month + 1
)

// Number returns the period that contains a time in Unix milliseconds.
func (g Grain) Number(millis int64) uint32 { return license.PeriodAt(uint8(g), millis) }

// Bounds returns the start of a period and the start of the next one.
func (g Grain) Bounds(number uint32) (start, end int64) {
	return license.PeriodBounds(uint8(g), number)
}

// Most is how many periods a single query may cover.
func (g Grain) Most() uint32 {
	switch g {
	case Hour:
		return max(core.MaxAnalyticsHours, core.MaxHeatmapDays*24)
	case Day:
		return core.MaxAnalyticsDays
	default:
		return core.MaxAnalyticsMonths
	}
}
