package tenant

import (
	"cmp"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// A license's monthly usage says which products have drawn on it by their weights, and in which versions.

func init() { answer(license.QueryRuns, (*question).runs) }

// countRun counts a lease as running under its license, or with the sign −1 as no longer.
func (s *state) countRun(store *fsm.Store, l *lease, sign int64) {
	if w := l.weighed(); w != nil {
		s.accrue(store, l.supply)
		s.touchLicense(l.supply)
		if sign > 0 {
			w.Unversioned = false
		}
		r := l.run()
		r.runTo(s.clock)
		r.Seats, r.Units = r.Seats+sign*l.count(), r.Units+sign*l.seats()
	}
}

// run returns the counters that a lease with a weight counts in.
func (l *lease) run() *runRecord {
	u, w := &l.supply.usage, l.weighed()
	want := runRecord{Product: w.Product, Version: l.version(), ChangedMillis: u.ChangedMillis}
	if w.Unversioned {
		want.Version = ""
	}
	at, found := slices.BinarySearchFunc(u.Runs, want, func(a, b runRecord) int {
		return cmp.Or(cmp.Compare(a.Product, b.Product), cmp.Compare(a.Version, b.Version))
	})
	if !found && len(u.Runs) >= core.MaxRuns && want.Version != "" {
		w.Unversioned = true
		return l.run()
	} else if !found {
		u.Runs = slices.Insert(u.Runs, at, want)
	}
	return &u.Runs[at]
}

func (r *runRecord) runTo(millis int64) {
	passed := millis - r.ChangedMillis
	r.SeatMillis, r.UnitMillis = txn.AddUp(r.SeatMillis, license.Price(r.Seats, passed)), txn.AddUp(r.UnitMillis, license.Price(r.Units, passed))
	r.ChangedMillis = millis
}

// runsUpTo returns a copy of runs with their time added up to a moment.
func runsUpTo(runs []runRecord, millis int64) []runRecord {
	runs = slices.Clone(runs)
	for i := range runs {
		runs[i].runTo(millis)
	}
	return runs
}

// runsFrom returns the runs that go on in a period that begins at a time.
func runsFrom(runs []runRecord, millis int64) (going []runRecord) {
	for _, r := range runs {
		if r.Seats > 0 {
			going = append(going, runRecord{Product: r.Product, Version: r.Version, Seats: r.Seats, Units: r.Units, ChangedMillis: millis})
		}
	}
	return going
}

// runs answers QueryRuns.
func (q *question) runs(ask *license.ListRuns) (*license.RunsPage, error) {
	page := &license.RunsPage{}
	code, err := q.read(func(v view) error {
		l := v.tenant.licenses[ask.LicenseID]
		if l == nil {
			page.Code = core.NotFound
			return nil
		}
		u, err := v.usageOf(l, grainMonth, ask.Month) // its runs are the license's own while the month lasts
		for _, r := range runsUpTo(u.Runs, u.ChangedMillis) {
			page.Items = append(page.Items, license.Run{
				ProductID: core.ProductID(r.Product), Version: r.Version, Checkouts: r.Checkouts, SeatMillis: r.SeatMillis, UnitMillis: r.UnitMillis,
			})
		}
		return err
	})
	if code != core.OK {
		page.Code = code
	}
	return page, err
}
