package stored

// Note adds a number in a period, and returns the highest of that period and the one before.
func (r *RecentPeak) Note(period, n int64) int64 {
	switch period {
	case r.Period:
	case r.Period + 1:
		*r = RecentPeak{Period: period, Before: r.Peak}
	default:
		*r = RecentPeak{Period: period}
	}
	r.Peak = max(r.Peak, n)
	return max(r.Peak, r.Before)
}
