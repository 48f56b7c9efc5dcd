package directory

import "time"

// A contract is renewed for its original length: in whole months if it starts and ends on the
// same day of the month, else in days. Renewals are counted from the contract's start, so that
// one that began on January 31 does not get stuck on the 28th.

const millisPerDay = 24 * 60 * 60 * 1000

// maxTermMonths bounds contract lengths in months, by the range of years in dates.
const maxTermMonths = 12 * 9999

// midnightOf returns when the day of a time began.
func midnightOf(millis int64) int64 { return millis - millis%millisPerDay }

// monthOf returns when the month of a time began.
func monthOf(millis int64) int64 {
	year, month, _ := time.UnixMilli(millis).UTC().Date()
	return time.Date(year, month, 1, 0, 0, 0, 0, time.UTC).UnixMilli()
}

// addMonths returns the same day of the month n months later, or the last day if that month
// is shorter.
func addMonths(millis, n int64) int64 {
	t := time.UnixMilli(millis).UTC()
	year, month, day := t.Date()
	first := time.Date(year, month+time.Month(n), 1, 0, 0, 0, 0, time.UTC)
	last := first.AddDate(0, 1, -1).Day()
	return first.AddDate(0, 0, min(day, last)-1).UnixMilli()
}

// term returns the length of a contract from start to end, which is the first moment after it;
// both are UTC midnights. An open-ended contract has no length.
func term(start, end int64) (months, days int64) {
	if end <= start {
		return 0, 0
	}
	from, to := time.UnixMilli(start).UTC(), time.UnixMilli(end).UTC()
	months = int64(to.Year()-from.Year())*12 + int64(to.Month()) - int64(from.Month())
	if months > 0 && months <= maxTermMonths && addMonths(start, months) == end {
		return months, 0
	}
	return 0, (end - start) / millisPerDay
}

// monthsToShortEnd returns the months of a contract that ends on the last day of a month too short for its first day, such as one
// from 31 January to 29 February, or else 0.
func monthsToShortEnd(start, end int64) int64 {
	months, _ := term(start, end-millisPerDay)
	if monthDay(end) != 1 || monthDay(end-millisPerDay) >= monthDay(start) {
		return 0
	}
	return months
}

// renewed returns the first end after now of a contract that began at start, ended at end and
// is renewed repeatedly for its original length.
func renewed(start, end, months, days, now int64) int64 {
	switch {
	case months > 0:
		done, _ := term(start, end)
		if done == 0 { // the end was moved to another day of the month
			start = end
		}
		for end <= now {
			done += months
			end = addMonths(start, done)
		}
	case days > 0:
		length := days * millisPerDay
		if end <= now {
			end += ((now-end)/length + 1) * length
		}
	}
	return end
}
