package usage

import (
	"slices"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Counters has the usage of a license in the current periods.
type Counters struct {
	Month   Record      // for the current month
	Taken   TakenRecord // charges reversed in a month
	Charges uint64      // length of the license's list of charges
	Recent  *Recent     // nil: never used
}

// Series combines a license's counters with the clock and the license fields needed to update them.
type Series struct {
	*Counters
	At             *Clock
	Tenant, Number uint32
	StartMillis    int64
	Seats          core.Pool // in use
}

// Accrue brings the counters up to the clock, and stores the periods that have ended.
func (l *Series) Accrue(store txn.Records) {
	l.roll(store, Month, &l.Month)
	if r := l.Recent; r != nil {
		l.roll(store, Day, &r.day)
		l.roll(store, Hour, &r.Hour)
	}
}

// CountCharge counts overage uses and their cost.
func (l *Series) CountCharge(uses, minor int64) {
	r := l.recentOf()
	l.Month.charged(uses, minor)
	r.day.charged(uses, minor)
	r.Hour.charged(uses, minor)
}

// CountRefusal counts a refusal.
func (l *Series) CountRefusal(code core.Code) {
	r := l.recentOf()
	l.Month.refused(code)
	r.day.refused(code)
	r.Hour.refused(code)
}

// CountTurnedAway counts a user who found no seat. Call CountRefusal first.
func (l *Counters) CountTurnedAway(user string) { l.Recent.of(turnedAway).count(user) }

// CountPeaks raises all peaks to the seats in use, except the month's overage peak.
func (l *Series) CountPeaks() {
	r := l.recentOf()
	l.Month.PeakInUse = max(l.Month.PeakInUse, l.Seats.InUse())
	for _, u := range []*Record{&r.day, &r.Hour} {
		u.PeakInUse, u.OveragePeak = max(u.PeakInUse, l.Seats.InUse()), max(u.OveragePeak, l.Seats.Overage)
	}
}

// ResetPeaks resets the peaks to the seats in use, for the current periods that began at the given time.
func (l *Series) ResetPeaks(began int64) {
	for g := range Grains {
		if u := l.Current(g); l.At.Periods[g].start == began {
			now := l.held(g, u.Period, 0)
			u.PeakInUse, u.OveragePeak, u.OverageHeld = now.PeakInUse, now.OveragePeak, now.OverageHeld
		}
	}
}

// Load restores the counters from an encoded LatestRecord.
func (l *Counters) Load(value []byte) error {
	var r LatestRecord
	if err := txn.Decode(&r, value); err != nil {
		return err
	}
	l.Month, l.Taken, l.Charges = r.Month, r.Taken, r.Charges
	if r.Hour.Period != 0 {
		l.Recent = &Recent{Hour: r.Hour, day: r.Day}
	}
	return nil
}

// roll brings the counters of one grain up to the clock.
func (l *Series) roll(store txn.Records, g Grain, u *Record) {
	now, inUse := &l.At.Periods[g], l.Seats.InUse()
	if g == Hour {
		forgetHours(store, l, u.Period, now.Number)
	}
	for u.Period < now.Number {
		_, end := g.Bounds(u.Period)
		closed := u.upTo(inUse, end)
		closed.Runs = RunsUpTo(u.Runs, end)
		closed.Users = l.closeUsers(store, Served, g, u.Period)
		closed.TurnedAway = l.closeUsers(store, turnedAway, g, u.Period)
		if closed.Used() {
			store.Set(SeriesKey(g, l, u.Period), txn.Append(nil, &closed, store.Format()))
		}
		if inUse == 0 && runsFrom(u.Runs, end) == nil {
			*u = Record{Period: now.Number, ChangedMillis: now.start}
			break
		}
		*u = l.held(g, u.Period+1, end)
		if store.Format() < 2 {
			u.OverageHeld = 0
		}
	}
	u.SeatMillis += inUse * (l.At.Now - u.ChangedMillis)
	u.ChangedMillis = l.At.Now
}

// held returns a new record for a period that begins while seats of l are in use.
func (l *Series) held(g Grain, number uint32, start int64) Record {
	u := Record{Period: number, ChangedMillis: start, PeakInUse: l.Seats.InUse()}
	if g == Month { // only grants raise a month's overage peak, see fsm/tenant/warning.go
		u.OverageHeld, u.Runs = l.Seats.Overage, runsFrom(l.Month.Runs, start)
	} else {
		u.OveragePeak = l.Seats.Overage
	}
	return u
}

// upTo returns the record with seat time added up to a moment within its period.
func (u *Record) upTo(inUse, millis int64) Record {
	r := *u
	r.SeatMillis += inUse * (millis - u.ChangedMillis)
	r.ChangedMillis = millis
	return r
}

// Used reports whether there was any activity in the period.
func (u *Record) Used() bool {
	return u.CommitCheckouts+u.OverageCheckouts+u.PeakInUse+u.SeatMillis > 0 || len(u.Refusals)+len(u.Runs) > 0
}

// granted counts a checkout, after which inUse seats are in use.
func (u *Record) granted(overage bool, inUse int64) {
	if overage {
		u.OverageCheckouts++
	} else {
		u.CommitCheckouts++
	}
	u.PeakInUse = max(u.PeakInUse, inUse)
}

// charged counts overage uses and their cost.
func (u *Record) charged(uses, minor int64) {
	u.OverageUses += uses
	u.OverageMinor = txn.AddUp(u.OverageMinor, minor)
}

// refused counts a refusal with the given code.
func (u *Record) refused(code core.Code) {
	i, found := slices.BinarySearchFunc(u.Refusals, code, func(r license.Refusals, code core.Code) int {
		return strings.Compare(string(r.Code), string(code))
	})
	if !found {
		u.Refusals = slices.Insert(u.Refusals, i, license.Refusals{Code: code})
	}
	u.Refusals[i].Count++
}

// Public returns the public view of a month's record.
func (u *Record) Public(id core.LicenseID) license.Usage {
	return license.Usage{
		LicenseID: id, Month: calendar.FormatMonth(u.Period),
		CommitCheckouts: u.CommitCheckouts, OverageCheckouts: u.OverageCheckouts, OverageUses: u.OverageUses,
		Refusals: slices.Clone(u.Refusals), PeakInUse: u.PeakInUse, SeatMillis: u.SeatMillis,
	}
}

// In returns the usage of l in a period without changing l: if the counters are not up to
// date, the result is computed up to the clock. inMemory is false if the record is only on
// disk.
func (l *Series) In(g Grain, number uint32) (u Record, inMemory bool) {
	from := l.Current(g)
	switch {
	case from == nil || number > l.At.Periods[g].Number:
		return Record{Period: number}, true
	case number < from.Period:
		return Record{}, false
	}
	start, end := g.Bounds(number)
	open := *from
	if number > from.Period {
		open = l.held(g, number, start)
	} else {
		open.Users, open.TurnedAway = l.countUsers(Served, g), l.countUsers(turnedAway, g)
	}
	return open.upTo(l.Seats.InUse(), min(l.At.Now, end)), true
}

// TakenIn returns the month's record of reversed charges for updating. It resets a record of another month.
func (l *Counters) TakenIn(month uint32) *TakenRecord {
	if l.Taken.Month != month {
		l.Taken = TakenRecord{Month: month}
	}
	return &l.Taken
}

// Point returns the record as a point of a usage series.
func (u *Record) Point() license.SeriesPoint {
	return license.SeriesPoint{
		Period: u.Period, CommitCheckouts: u.CommitCheckouts, OverageCheckouts: u.OverageCheckouts, OverageUses: u.OverageUses,
		Refusals: u.Refusals, PeakInUse: u.PeakInUse, OveragePeak: max(u.OveragePeak, u.OverageHeld), SeatMillis: u.SeatMillis, Users: u.Users,
		TurnedAway: u.PeopleTurnedAway(),
	}
}

// PeopleTurnedAway returns how many users found no seat. Format 1 counted only refusals, so a period
// with such refusals counts at least one user.
func (u *Record) PeopleTurnedAway() int64 {
	if u.TurnedAway == 0 && slices.ContainsFunc(u.Refusals, func(r license.Refusals) bool { return r.Code.NoSeat() }) {
		return 1
	}
	return u.TurnedAway
}

func (r *TakenRecord) find(product core.ProductID) (int, bool) {
	return slices.BinarySearchFunc(r.Products, string(product), func(c ProductCharges, id string) int { return strings.Compare(c.Product, id) })
}

// ChargedFor returns a month's charges for a product with a weight.
func (l *Counters) ChargedFor(month uint32, product core.ProductID) (sum ProductCharges) {
	if at, found := l.Taken.find(product); found && l.Taken.Month == month {
		return l.Taken.Products[at]
	}
	return sum
}

// ChargeFor adds to a month's charges for a product with a weight.
func (l *Counters) ChargeFor(month uint32, product core.ProductID, uses, minor int64) {
	r := l.TakenIn(month)
	at, found := r.find(product)
	if !found {
		r.Products = slices.Insert(r.Products, at, ProductCharges{Product: string(product)})
	}
	sum := &r.Products[at]
	sum.Uses, sum.Minor = max(0, sum.Uses+uses), max(0, txn.AddUp(sum.Minor, minor))
}
