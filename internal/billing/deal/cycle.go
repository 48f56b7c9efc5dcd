package deal

import (
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
)

// nextCycle returns when a license's next billing cycle begins, as one does with each renewal.
func (d *Draft) nextCycle(l *directory.License) int64 {
	if l.Renews() && !d.byFlag() {
		return min(l.CycleEnd(d.Now), l.Terms.EndMillis)
	}
	return l.CycleEnd(d.Now)
}

// beginPaidCycle lets a trial's first fee begin a billing cycle, which follows if a later change moves that day.
func (d *Draft) beginPaidCycle(was, next *directory.License) {
	had, gets := firstFee(was), firstFee(next)
	others := slices.DeleteFunc(slices.Clone(next.Deal.Cycles), func(c directory.Cycle) bool { return c.FromMillis == had })
	if begun := len(others) < len(next.Deal.Cycles); had != gets && (begun || IsTrial(was)) && !d.byFlag() {
		next.Deal.Cycles = others
		next.BeginCycle(gets)
	}
}

// firstFee returns the first day with a commit fee, or 0.
func firstFee(l *directory.License) int64 {
	if at := slices.IndexFunc(l.Prices, func(p directory.Price) bool { return p.CommitFeeMinor > 0 }); at >= 0 {
		return midnight(l.Prices[at].FromMillis)
	}
	return 0
}
