package tenant

import (
	"slices"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// accrue brings a license's counters up to the clock. It must run before the license changes:
// it adds up seat time, and if a month, day or hour has ended, closes its record exactly at
// the boundary.
func (s *state) accrue(store *fsm.Store, l *supply) {
	if u := &l.usage; u.Period == s.now[grainMonth].number && u.ChangedMillis == s.clock {
		return
	}
	s.touchLicense(l)
	s.roll(store, l, grainMonth, &l.usage)
	if r := l.recent; r != nil {
		s.roll(store, l, grainDay, &r.day)
		s.roll(store, l, grainHour, &r.hour)
	}
}

// roll brings the counters of one grain up to the clock.
func (s *state) roll(store *fsm.Store, l *supply, g grain, u *usageRecord) {
	now, inUse := &s.now[g], l.seats.InUse()
	if g == grainHour {
		forgetHours(store, l, u.Period, now.number)
	}
	for u.Period < now.number {
		_, end := g.bounds(u.Period)
		closed := u.upTo(inUse, end)
		closed.Runs = runsUpTo(u.Runs, end)
		closed.Users = l.closeUsers(store, served, g, u.Period)
		closed.TurnedAway = l.closeUsers(store, turnedAway, g, u.Period)
		if closed.used() {
			store.Set(seriesKey(g, l, u.Period), txn.Append(nil, &closed, store.Format()))
		}
		if inUse == 0 && runsFrom(u.Runs, end) == nil {
			*u = usageRecord{Period: now.number, ChangedMillis: now.start}
			break
		}
		*u = l.held(g, u.Period+1, end)
		if store.Format() < 2 {
			u.OverageHeld = 0
		}
	}
	u.SeatMillis += inUse * (s.clock - u.ChangedMillis)
	u.ChangedMillis = s.clock
}

// held returns a new record for a period that begins while seats of l are in use.
func (l *supply) held(g grain, number uint32, start int64) usageRecord {
	u := usageRecord{Period: number, ChangedMillis: start, PeakInUse: l.seats.InUse()}
	if g == grainMonth { // its peak is that after grants, see warning.go
		u.OverageHeld, u.Runs = l.seats.Overage, runsFrom(l.usage.Runs, start)
	} else {
		u.OveragePeak = l.seats.Overage
	}
	return u
}

// upTo returns the record with seat time added up to a moment within its period.
func (u *usageRecord) upTo(inUse, millis int64) usageRecord {
	r := *u
	r.SeatMillis += inUse * (millis - u.ChangedMillis)
	r.ChangedMillis = millis
	return r
}

// used reports whether there was any activity in the period.
func (u *usageRecord) used() bool {
	return u.CommitCheckouts+u.OverageCheckouts+u.PeakInUse+u.SeatMillis > 0 || len(u.Refusals)+len(u.Runs) > 0
}

// granted counts a checkout, after which inUse seats are in use.
func (u *usageRecord) granted(overage bool, inUse int64) {
	if overage {
		u.OverageCheckouts++
	} else {
		u.CommitCheckouts++
	}
	u.PeakInUse = max(u.PeakInUse, inUse)
}

// charged counts overage uses and their cost.
func (u *usageRecord) charged(uses, minor int64) {
	u.OverageUses += uses
	u.OverageMinor = txn.AddUp(u.OverageMinor, minor)
}

// refused counts a refusal with the given code.
func (u *usageRecord) refused(code core.Code) {
	i, found := slices.BinarySearchFunc(u.Refusals, code, func(r license.Refusals, code core.Code) int {
		return strings.Compare(string(r.Code), string(code))
	})
	if !found {
		u.Refusals = slices.Insert(u.Refusals, i, license.Refusals{Code: code})
	}
	u.Refusals[i].Count++
}

// countRefusal counts a refusal of a known key. lic is nil if no license was involved.
func (m *Machine) countRefusal(lic *supply, code core.Code) {
	if lic == nil {
		return
	}
	m.state.accrue(m.store, lic)
	r := m.state.recentOf(lic)
	lic.usage.refused(code)
	r.day.refused(code)
	r.hour.refused(code)
	m.state.touchLicense(lic)
}

// public returns the public view of a month's record.
func (u *usageRecord) public(id core.LicenseID) license.Usage {
	return license.Usage{
		LicenseID: id, Month: calendar.FormatMonth(u.Period),
		CommitCheckouts: u.CommitCheckouts, OverageCheckouts: u.OverageCheckouts, OverageUses: u.OverageUses,
		Refusals: slices.Clone(u.Refusals), PeakInUse: u.PeakInUse, SeatMillis: u.SeatMillis,
	}
}

// usageIn returns the usage of l in a period without changing l: if the counters are not up to
// date, the result is computed up to the clock. inMemory is false if the record is only on
// disk.
func (s *state) usageIn(l *supply, g grain, number uint32) (u usageRecord, inMemory bool) {
	from := l.counters(g)
	switch {
	case from == nil || number > s.now[g].number:
		return usageRecord{Period: number}, true
	case number < from.Period:
		return usageRecord{}, false
	}
	start, end := g.bounds(number)
	open := *from
	if number > from.Period {
		open = l.held(g, number, start)
	} else {
		open.Users, open.TurnedAway = l.countUsers(served, g), l.countUsers(turnedAway, g)
	}
	return open.upTo(l.seats.InUse(), min(s.clock, end)), true
}
