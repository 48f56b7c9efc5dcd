package usage

import (
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
)

// A license's monthly usage says which products have drawn on it by their weights, and in which versions.

// RunTo accrues seat time and unit time up to millis.
func (r *RunRecord) RunTo(millis int64) {
	passed := millis - r.ChangedMillis
	r.SeatMillis, r.UnitMillis = txn.AddUp(r.SeatMillis, license.Price(r.Seats, passed)), txn.AddUp(r.UnitMillis, license.Price(r.Units, passed))
	r.ChangedMillis = millis
}

// RunsUpTo returns a copy of runs with their time added up to a moment.
func RunsUpTo(runs []RunRecord, millis int64) []RunRecord {
	runs = slices.Clone(runs)
	for i := range runs {
		runs[i].RunTo(millis)
	}
	return runs
}

// runsFrom returns new records for the runs that continue into a period that begins at millis.
func runsFrom(runs []RunRecord, millis int64) (going []RunRecord) {
	for _, r := range runs {
		if r.Seats > 0 {
			going = append(going, RunRecord{Product: r.Product, Version: r.Version, Seats: r.Seats, Units: r.Units, ChangedMillis: millis})
		}
	}
	return going
}
