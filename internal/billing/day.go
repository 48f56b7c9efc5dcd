package billing

import (
	"errors"
	"time"
)

// Day is a whole UTC day, as in all contract dates. It counts the days of the Gregorian
// calendar, with 0001-01-01 as day 1. Zero means no day.
type Day int32

// Month is a calendar month in UTC, stored as year × 12 + month − 1, as in usage records.
// Zero means no month.
type Month int32

const (
	unixEpoch    Day   = 719163  // 1970-01-01
	lastDay      Day   = 3652059 // 9999-12-31
	firstMonth   Month = 12      // 0001-01
	lastMonth    Month = 9999*12 + 11
	millisPerDay       = 24 * 60 * 60 * 1000
)

// Errors of parsing days and ranges.
var (
	// ErrDay means that the text is not a day of the years 1 to 9999 as YYYY-MM-DD.
	ErrDay = errors.New("not a day: want YYYY-MM-DD")
	// ErrMonth means that the text is not a month of the years 1 to 9999 as YYYY-MM.
	ErrMonth = errors.New("not a month: want YYYY-MM")
	// ErrRange means that the first day is after the last one, or that one is missing.
	ErrRange = errors.New("not a range of days: it ends before it begins")
)

// NewDay returns the day of a date in the years 1 to 9999. Days past the end of the month
// run over into the next one, as with time.Date.
func NewDay(year int, month time.Month, day int) Day {
	return Day(time.Date(year, month, day, 0, 0, 0, 0, time.UTC).Unix()/(24*60*60)) + unixEpoch
}

// DayAt returns the UTC day of a Unix time in milliseconds, or zero if it is outside the
// years 1 to 9999.
func DayAt(unixMillis int64) Day {
	days := unixMillis / millisPerDay
	if unixMillis%millisPerDay < 0 {
		days--
	}
	if days <= -int64(unixEpoch) || days > int64(lastDay-unixEpoch) {
		return 0
	}
	return Day(days) + unixEpoch
}

// ParseDay parses YYYY-MM-DD; the error is ErrDay.
func ParseDay(text string) (Day, error) {
	t, err := time.Parse(time.DateOnly, text)
	if err != nil || t.Year() < 1 {
		return 0, ErrDay
	}
	return NewDay(t.Date()), nil
}

func (d Day) date() time.Time { return time.Unix(int64(d-unixEpoch)*24*60*60, 0).UTC() }

// UnixMillis returns the start of d as a Unix time in milliseconds.
func (d Day) UnixMillis() int64 { return int64(d-unixEpoch) * millisPerDay }

// LastDay is the last representable day, 9999-12-31; it stands for an open end.
const LastDay = lastDay

// String returns d as YYYY-MM-DD, or "" if d is zero.
func (d Day) String() string {
	if d == 0 {
		return ""
	}
	return d.date().Format(time.DateOnly)
}

// Month returns the month that contains d, or zero if d is zero.
func (d Day) Month() Month {
	if d == 0 {
		return 0
	}
	year, month, _ := d.date().Date()
	return NewMonth(year, month)
}

// NewMonth returns a month of the years 1 to 9999.
func NewMonth(year int, month time.Month) Month {
	return Month(year*12 + int(month) - 1)
}

// ParseMonth parses YYYY-MM; the error is ErrMonth.
func ParseMonth(text string) (Month, error) {
	t, err := time.Parse("2006-01", text)
	if err != nil || t.Year() < 1 {
		return 0, ErrMonth
	}
	return NewMonth(t.Year(), t.Month()), nil
}

func (m Month) split() (year int, month time.Month) { return int(m / 12), time.Month(m%12 + 1) }

// First returns the month's first day.
func (m Month) First() Day {
	year, month := m.split()
	return NewDay(year, month, 1)
}

// Last returns the month's last day.
func (m Month) Last() Day { return (m + 1).First() - 1 }

// Days returns the whole month as a range.
func (m Month) Days() Range { return Range{m.First(), m.Last()} }

// String returns YYYY-MM.
func (m Month) String() string { return string(m.append(nil)) }

func (m Month) append(b []byte) []byte {
	year, month := m.split()
	return append(b, byte('0'+year/1000%10), byte('0'+year/100%10), byte('0'+year/10%10), byte('0'+year%10),
		'-', byte('0'+month/10), byte('0'+month%10))
}

// Range is a range of whole UTC days, both ends included. A range that ends before it
// begins is empty.
type Range struct {
	Start, End Day
}

// Validate returns ErrRange if r is empty or not within the years 1 to 9999.
func (r Range) Validate() error {
	if r.Start <= 0 || r.End < r.Start || r.End > lastDay {
		return ErrRange
	}
	return nil
}

// Count returns the number of days in r.
func (r Range) Count() int64 { return max(0, int64(r.End)-int64(r.Start)+1) }

// Holds reports whether d is in r.
func (r Range) Holds(d Day) bool { return r.Start <= d && d <= r.End }

func (r Range) intersect(o Range) Range {
	return Range{max(r.Start, o.Start), min(r.End, o.End)}
}

// touches reports whether r includes any day of m.
func (r Range) touches(m Month) bool { return r.intersect(m.Days()).Count() > 0 }

// whole reports whether r is exactly one calendar month.
func (r Range) whole() bool { return r == r.Start.Month().Days() }

// String returns "start to end", or the day itself if there is only one.
func (r Range) String() string {
	if r.Start == r.End {
		return r.Start.String()
	}
	return r.Start.String() + " to " + r.End.String()
}
