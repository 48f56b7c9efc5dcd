// Package calendar converts between the machine's clock, in Unix milliseconds, and days and months in UTC.
// A month is year × 12 + month, with January as 0.
package calendar

import (
	"math"
	"time"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
)

// Durations in milliseconds.
const (
	Hour = int64(time.Hour / time.Millisecond)
	Day  = 24 * Hour
)

// End is the first moment of the year 10000.
var End = time.Date(10000, 1, 1, 0, 0, 0, 0, time.UTC).UnixMilli()

// Month returns the month of a time.
func Month(millis int64) uint32 { return license.PeriodAt(license.ByMonth, millis) }

// FormatMonth formats a month, such as "2025-11".
func FormatMonth(month uint32) string {
	return time.Date(int(month/12), time.Month(month%12+1), 1, 0, 0, 0, 0, time.UTC).Format("2006-01")
}

// ParseMonth is the reverse of FormatMonth.
func ParseMonth(text string) (uint32, bool) {
	t, err := time.Parse("2006-01", text)
	if err != nil || FormatMonth(Month(t.UnixMilli())) != text {
		return 0, false
	}
	return Month(t.UnixMilli()), true
}

// FormatDay formats the day of a time, such as "2025-11-30".
func FormatDay(millis int64) string { return time.UnixMilli(millis).UTC().Format(time.DateOnly) }

// Never is later than any time.
const Never = int64(math.MaxInt64)

// FormatTime writes a time as RFC 3339 does.
func FormatTime(millis int64) string { return time.UnixMilli(millis).UTC().Format(time.RFC3339) }
