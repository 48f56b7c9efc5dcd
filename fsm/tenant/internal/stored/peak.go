package stored

import "github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"

// at returns the peaks as they stand at a later time, in Unix ms.
func (d DailyPeak) at(now int64) DailyPeak {
	switch day := now / calendar.Day; day {
	case d.Day:
		return d
	case d.Day + 1:
		return DailyPeak{Day: day, Before: d.Peak}
	default:
		return DailyPeak{Day: day}
	}
}

// Note adds a number at a time.
func (d *DailyPeak) Note(now, n int64) {
	*d = d.at(now)
	d.Peak = max(d.Peak, n)
}

// Most returns the highest number of the day of a time, and of the day before.
func (d DailyPeak) Most(now int64) int64 {
	d = d.at(now)
	return max(d.Peak, d.Before)
}
