package tenant

import (
	"iter"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// recount takes the time that counted twice off a meter of hours.
func (f *forgiveness) recount(mt *meter) {
	if mt.run(f.m.state.Now); !mt.byHours() {
		return
	}
	for _, r := range f.restarts {
		if r.From.UntilMillis != mt.UntilMillis {
			r.From.SeatMillis, r.From.BusyMillis = 0, 0
		}
		if r.To.UntilMillis != mt.UntilMillis {
			continue
		}
		floor := r.From.SeatMillis
		if r.From.AtMillis <= mt.TakenOffMillis { // its reading may have time in it that is taken off by now
			floor = min(floor, mt.Floor)
		}
		twice := r.Seats * min(r.To.BusyMillis-r.From.BusyMillis, r.To.AtMillis-r.From.AtMillis)
		if twice = min(twice, min(r.To.SeatMillis, mt.SeatMillis)-max(0, floor)); twice > 0 {
			mt.SeatMillis, mt.TakenOffMillis, mt.Floor = mt.SeatMillis-twice, f.m.state.Now, floor
		}
	}
	f.hours = max(0, mt.Paid-mt.needs(nil, mt.pool.countedSeats("") > 0))
}

// mostPutOff limits how many included uses ofHours passes in search of priced ones.
const mostPutOff = 500

// ofHours yields those for hours, the dearest first. Of the same price the oldest comes first, as later ones may be of later crashes.
func (f *forgiveness) ofHours(search *chargeSearch) iter.Seq[*standing] {
	return func(yield func(*standing) bool) {
		since := f.from
		var included []*standing
		for _, list := range search.dearestFirst(f.m.state.Now) {
			for o := list.peek(f.twiceFrom(since)); o != nil; o = list.peek(f.twiceFrom(o.AtMillis)) {
				if list.pass(); o.PriceMinor == 0 && len(included) < mostPutOff {
					included = append(included, o)
				} else if !yield(o) {
					return
				}
			}
		}
		for _, o := range included {
			if search.over() || !yield(o) {
				return
			}
		}
		if f.hours == 0 {
			return
		}
		for o := range search.before(since) { // what counted twice may have fitted into hours that were paid before
			if f.dead.pool.periodEnd(o.AtMillis) != f.dead.pool.meter().UntilMillis || !yield(o) || f.hours == 0 {
				return
			}
		}
	}
}

// recountPast finds the seat time that counted twice in a month that has ended, less what earlier crashes got beyond theirs.
func (f *forgiveness) recountPast() {
	p := f.dead.pool
	end := p.periodEnd(f.restarts[0].From.AtMillis)
	if p.Metering.Unit != core.UnitSeatHour || end > f.m.state.Now {
		return
	}
	if p.RoundedUntil == end {
		f.owed = -p.Rounded
	}
	for _, r := range f.restarts {
		f.owed += r.Seats * max(0, min(end, r.To.AtMillis)-r.From.AtMillis)
	}
	p.RoundedUntil = end
	f.settlePast(0)
}

// pastHours returns how many hours of a month that has ended are to be taken back, if a charge is of the time that counted twice.
func (f *forgiveness) pastHours(o *license.Overage) int64 {
	if !slices.ContainsFunc(f.restarts, func(r restart) bool { return r.From.AtMillis <= o.AtMillis && o.AtMillis <= r.To.AtMillis }) {
		return 0
	}
	return (f.owed + calendar.Hour - 1) / calendar.Hour
}

// settlePast notes that so many hours of that month are taken back.
func (f *forgiveness) settlePast(hours int64) {
	f.owed -= hours * calendar.Hour
	f.dead.pool.Rounded = max(0, -f.owed)
	f.m.keepPool(f.dead.pool)
}
