package tenant

import (
	"cmp"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/usage"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// accrue brings a license's counters up to the clock. It must run before the license changes:
// it adds up seat time, and if a month, day or hour has ended, closes its record exactly at
// the boundary.
func (s *state) accrue(store *fsm.Store, l *supply) {
	if u := &l.usage.Month; u.Period == s.Month() && u.ChangedMillis == s.Now {
		return
	}
	s.touchLicense(l)
	s.seriesOf(l).Accrue(store)
}

// CountPeaks counts the seats that a lease has just been given in the peaks of their licenses. Only a grant warns of them.
func (m *Machine) countPeaks(l *lease, granted bool) {
	for _, s := range l.stakes() {
		lic := l.pool.tenant.supply(s.License)
		m.state.seriesOf(lic).CountPeaks()
		if s.Overage > 0 && granted {
			m.warnSeats(lic.tenant, lic)
		} else if s.Overage > 0 {
			lic.usage.Month.OveragePeak = max(lic.usage.Month.OveragePeak, lic.seats.Overage)
		}
	}
}

// handOverTime is how long after the end of a license its leases may take to pass on, without counting for its peaks.
const handOverTime = 60_000

// uncountHandedOver takes the seats that a license has just handed over off the peaks of the periods that began with its end.
func (s *state) uncountHandedOver(l *supply) {
	if l.serving || l.usage.Recent == nil || s.Now-l.EndMillis >= handOverTime {
		return
	}
	s.seriesOf(l).ResetPeaks(l.EndMillis)
}

// CountRefusal counts a refusal of a known key. lic is nil if no license was involved.
func (m *Machine) countRefusal(lic *supply, code core.Code) {
	if lic == nil {
		return
	}
	m.state.accrue(m.store, lic)
	m.state.seriesOf(lic).CountRefusal(code)
	m.state.touchLicense(lic)
}

// countRun counts a lease as running under its license, or with the sign −1 as no longer.
func (s *state) countRun(store *fsm.Store, l *lease, sign int64) {
	if w := l.weighed(); w != nil {
		s.accrue(store, l.supply)
		s.touchLicense(l.supply)
		if sign > 0 {
			w.Unversioned = false
		}
		r := l.run()
		r.RunTo(s.Now)
		r.Seats, r.Units = r.Seats+sign*l.count(), r.Units+sign*l.seats()
	}
}

// run returns the counters that a lease with a weight counts in.
func (l *lease) run() *usage.RunRecord {
	u, w := &l.supply.usage.Month, l.weighed()
	want := usage.RunRecord{Product: w.Product, Version: l.version(), ChangedMillis: u.ChangedMillis}
	if w.Unversioned {
		want.Version = ""
	}
	at, found := slices.BinarySearchFunc(u.Runs, want, func(a, b usage.RunRecord) int {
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

// seriesOf returns the usage of a license as of now.
func (s *state) seriesOf(l *supply) *usage.Series {
	return &usage.Series{Counters: &l.usage, At: &s.Clock, Tenant: l.tenant.number, Number: l.number, StartMillis: l.StartMillis, Seats: l.seats}
}
