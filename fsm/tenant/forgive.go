package tenant

import (
	"cmp"
	"iter"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// forgive takes back what a pool's meters have charged because a lease that has now ended stood beside its restarts.
func (m *Machine) forgive(dead *lease, restarts []restart, open []*openCharge) error {
	p := dead.pool
	for i := range restarts {
		if restarts[i].To == (reading{}) {
			restarts[i].To = m.read(p)
		}
	}
	restarts = slices.DeleteFunc(restarts, func(r restart) bool { return r.From.AtMillis > r.To.AtMillis })
	if len(restarts) == 0 {
		return nil
	}
	f := forgiveness{m: m, dead: dead, restarts: restarts}
	if mt := p.meter(); mt != nil {
		f.recount(mt)
	}
	search := m.searchCharges(p, open)
	suspects := f.ofPool
	if p.Metering.Unit.ByPerson() {
		suspects = f.ofPersons
	}
	for o := range suspects(search) {
		span, err := f.spanOf(o.Overage)
		if err != nil {
			return err
		}
		if uses := f.share(o.Overage, span); uses > 0 {
			if span.uses, err = m.takeBack(dead, o.AtMillis, o.Sequence, uses); err != nil {
				return err
			}
			f.gave(o.Overage, span)
		}
	}
	f.finish()
	return search.err
}

// ofPersons yields the charges to persons that may be for a seat that counted twice, oldest first: it is the first who would
// have had a committed seat.
func (f *forgiveness) ofPersons(search *chargeSearch) iter.Seq[*standing] {
	return func(yield func(*standing) bool) {
		for at := f.restarts[0].IssuedMillis; ; {
			f.given = slices.DeleteFunc(f.given, func(g span) bool { return g.to <= at && g.from < at })
			open, o := search.next(f.twiceFrom(at))
			if open != nil {
				if open.holder.pool != f.dead.pool || open.at < f.restarts[0].IssuedMillis {
					continue
				}
				o = search.read(open.at, open.sequence)
			}
			if o == nil || o.left() > 0 && !yield(o) {
				return
			}
			at = max(at, o.AtMillis)
		}
	}
}

// ofPool yields those of a pool's meter, the dearest first. Of the same price the oldest comes first, as later ones may be of later crashes.
func (f *forgiveness) ofPool(search *chargeSearch) iter.Seq[*standing] {
	return func(yield func(*standing) bool) {
		since := f.restarts[0].IssuedMillis
		for _, list := range search.dearestFirst(f.m.state.clock) {
			for o := list.peek(f.twiceFrom(since)); o != nil; o = list.peek(f.twiceFrom(o.AtMillis)) {
				if list.pass(); !yield(o) {
					return
				}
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

// twiceFrom returns the first time from one on whose charges may be for a seat that counted twice, and is not taken back
// yet. By person, that is a committed seat; the holder's own charges are open ones.
func (f *forgiveness) twiceFrom(at int64) int64 {
	p := f.dead.pool
	unit, mt, end := p.Metering.Unit, p.meter(), p.periodEnd(at)
	running := mt != nil && end == mt.UntilMillis
	switch {
	case unit.ByPerson() && f.dead.commit == 0, running && mt.byHours() && f.hours == 0, running && !mt.byHours() && mt.Paid <= p.countedSeats(""):
		return never
	case unit == core.UnitSeatHour:
		return at
	}
	given, freed := int64(0), int64(never)
	for _, g := range f.given {
		if g.to > at && (unit.ByPerson() || g.to == end) {
			given, freed = given+g.uses, min(freed, g.to)
		}
	}
	first := int64(never)
	for _, r := range f.restarts {
		from := max(at, r.From.AtMillis)
		if unit.ByPerson() && r.Seats <= r.Overage {
			from = max(from, cmp.Or(r.Promoted, never))
		}
		if given >= r.Seats {
			from = max(from, freed)
		}
		if from <= r.To.AtMillis {
			first = min(first, from)
		}
	}
	f.m.effort -= (len(f.restarts) + len(f.given)) / 10
	return first
}

// forgiveness is a forgive under way.
type forgiveness struct {
	m        *Machine
	dead     *lease
	restarts []restart

	hours  int64    // of the running month, that are paid and were not used
	given  []span   // what has been taken back
	others []*lease // whose persons' charges were taken back
}

// recount takes the time that counted twice off a meter of hours.
func (f *forgiveness) recount(mt *meter) {
	if mt.run(f.m.state.clock); !mt.byHours() {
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
			mt.SeatMillis, mt.TakenOffMillis, mt.Floor = mt.SeatMillis-twice, f.m.state.clock, floor
		}
	}
	f.hours = max(0, mt.Paid-mt.needs(nil, mt.pool.countedSeats("") > 0))
}

// share returns how many uses of a charge are to be taken back.
func (f *forgiveness) share(o *license.Overage, s span) (uses int64) {
	p, given := f.dead.pool, int64(0)
	for _, g := range f.given {
		if g.from < s.to && s.from < g.to || g.from == s.from {
			given += g.uses
		}
	}
	mt := p.meter()
	running := mt != nil && s.to == mt.UntilMillis
	if running && mt.byHours() {
		return f.hours
	}
	for _, r := range f.restarts {
		seats, most := r.Seats, r.Seats
		if r.Promoted != 0 && r.Promoted <= o.AtMillis {
			r.Overage = 0
		}
		switch {
		case o.AtMillis < r.From.AtMillis || o.AtMillis > r.To.AtMillis:
			continue
		case p.Metering.Unit == core.UnitSeatHour:
			seats *= (min(s.to, r.To.AtMillis) - r.From.AtMillis + millisPerHour - 1) / millisPerHour
			most = seats
		case !p.Metering.Unit.ByPerson():
		case uint64(o.LeaseID) == f.dead.id: // it went on counting, while the holder had committed seats
			seats -= r.Overage
		case uint64(o.LeaseID) != r.lease: // somebody else's, for the committed seats that the holder had twice
			seats = min(int64(f.dead.commit), seats-r.Overage)
		case o.AtMillis > r.From.AtMillis: // a further period, which the holder would have begun with the dead lease's overage too
			seats = min(int64(f.dead.commit), seats)
		}
		uses = max(uses, min(seats, most-given))
	}
	if running {
		uses = min(uses, mt.Paid-p.countedSeats(""))
	}
	return uses
}

// span is the time for which uses of a charge stood for seats: until the end of its period or, for a person, of its lease.
type span struct{ from, to, uses int64 }

func (f *forgiveness) spanOf(o *license.Overage) (span, error) {
	p := f.dead.pool
	s := span{from: o.AtMillis, to: p.periodEnd(o.AtMillis)}
	if !p.Metering.Unit.ByPerson() {
		return s, nil
	}
	until, err := f.m.heldUntil(p.tenant, uint64(o.LeaseID))
	s.to = min(s.to, until)
	return s, err
}

// gave notes that uses of a charge are taken back, and so are no longer paid.
func (f *forgiveness) gave(o *license.Overage, s span) {
	p := f.dead.pool
	f.given = append(f.given, s)
	if mt := p.meter(); mt != nil && s.to == mt.UntilMillis {
		mt.Paid, f.hours = max(0, mt.Paid-s.uses), max(0, f.hours-s.uses)
	}
	l := p.tenant.leases.get(uint64(o.LeaseID))
	if l == nil || !p.Metering.Unit.ByPerson() || f.dead.commit == 0 { // in the last case its person goes on with the dead lease's period
		return
	}
	if mt := p.seating.meters[p.personOf(l.asker(), l.extras().ShareKey)]; mt != nil && s.to >= mt.UntilMillis {
		mt.Paid = max(0, mt.Paid-s.uses)
		f.m.storeMeter(mt)
		f.others = append(f.others, l)
	}
}

func (f *forgiveness) finish() {
	if mt := f.dead.pool.meter(); mt != nil {
		mt.Seats = mt.pool.countedSeats("")
		f.m.storeMeter(mt)
	}
	f.m.reconsider(f.others, f.m.state.clock)
}
