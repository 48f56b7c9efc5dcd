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
	f.recountPast()
	search, suspects := m.searchCharges(p, nil), f.ofSeats
	if p.Metering.Unit.ByPerson() {
		search.open = f.ownOf(open)
	} else if p.Metering.Unit == core.UnitSeatHour {
		suspects = f.ofHours
	}
	f.dearer = displacement{dead: dead, search: search}
	for o := range suspects(search) {
		span, err := f.spanOf(o.Overage)
		if err != nil {
			return err
		}
		if uses := f.share(o.Overage, span); uses > 0 {
			if span.uses, err = f.takeBack(o, span, uses); err != nil {
				return err
			}
			f.gave(o.Overage, span)
		}
	}
	f.finish()
	return search.err
}

// takeBack takes back so many uses of a charge, or of dearer ones that came on top of it while a restart lived.
func (f *forgiveness) takeBack(o *standing, s span, uses int64) (int64, error) {
	p := f.dead.pool
	if p.Metering.Unit == core.UnitSeatHour {
		return f.m.takeBack(f.dead, o.AtMillis, o.Sequence, uses)
	}
	last := slices.MaxFunc(f.restarts, func(a, b restart) int { return cmp.Compare(a.To.AtMillis, b.To.AtMillis) })
	c := &openCharge{sequence: o.Sequence, lease: uint64(o.LeaseID), at: o.AtMillis}
	return f.m.takeDearest(&f.dearer, c, min(s.to, last.To.AtMillis+1), uses, func(of core.LeaseID, uses int64, cheaper *supply) {
		if cheaper != nil && p.Metering.Unit.ByPerson() {
			f.cheaper = append(f.cheaper, cheaperSeats{uint64(of), cheaper, uses})
		}
	})
}

// cheaperSeats is overage of a license that a person's lease now pays for, in the place of dearer.
type cheaperSeats struct {
	lease uint64
	of    *supply
	seats int64
}

// ownOf returns those of a user's open charges that are to the dead lease or its restarts.
func (f *forgiveness) ownOf(open []*openCharge) (own []*openCharge) {
	leases := map[uint64]bool{f.dead.id: true}
	for _, r := range f.restarts {
		leases[r.lease] = true
	}
	f.m.effort -= len(open) / 4
	for _, c := range open {
		if c.at >= f.restarts[0].IssuedMillis && leases[c.lease] {
			own = append(own, c)
		}
	}
	return own
}

// ofSeats yields the charges to persons or for peaks that may be for a seat that counted twice, oldest first: it is the first who would
// have had a committed seat.
func (f *forgiveness) ofSeats(search *chargeSearch) iter.Seq[*standing] {
	return func(yield func(*standing) bool) {
		for at := f.restarts[0].IssuedMillis; ; {
			f.given = slices.DeleteFunc(f.given, func(g span) bool { return g.to <= at && g.from < at })
			open, o := search.next(f.twiceFrom(at))
			if open != nil {
				o = search.read(open.at, open.sequence)
			}
			if o == nil || o.left() > 0 && !yield(o) {
				return
			}
			at = max(at, o.AtMillis)
		}
	}
}

// mostPutOff limits how many included uses ofHours passes in search of priced ones.
const mostPutOff = 500

// ofHours yields those for hours, the dearest first. Of the same price the oldest comes first, as later ones may be of later crashes.
func (f *forgiveness) ofHours(search *chargeSearch) iter.Seq[*standing] {
	return func(yield func(*standing) bool) {
		since := f.restarts[0].IssuedMillis
		var included []*standing
		for _, list := range search.dearestFirst(f.m.state.clock) {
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
	f.m.effort -= (len(f.restarts) + len(f.given)) / 2
	return first
}

// forgiveness is a forgive under way.
type forgiveness struct {
	m        *Machine
	dead     *lease
	restarts []restart

	hours   int64        // of the running month, that are paid and were not used
	owed    int64        // seat time of the month before that counted twice, and is not taken back
	given   []span       // what has been taken back
	others  []*lease     // whose persons' charges were taken back
	dearer  displacement // for dearerThan
	cheaper []cheaperSeats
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
	} else if p.Metering.Unit == core.UnitSeatHour {
		return f.pastHours(o)
	}
	for _, r := range f.restarts {
		seats := r.Seats
		if r.Promoted != 0 && r.Promoted <= o.AtMillis {
			r.Overage = 0
		}
		switch {
		case o.AtMillis < r.From.AtMillis || o.AtMillis > r.To.AtMillis:
			continue
		case !p.Metering.Unit.ByPerson():
		case uint64(o.LeaseID) == f.dead.id: // it went on counting, while the holder had committed seats
			seats = max(seats-r.Overage, min(int64(f.dead.commit), seats))
		case uint64(o.LeaseID) != r.lease: // somebody else's, for the committed seats that the holder had twice
			seats = min(int64(f.dead.commit), seats-r.Overage)
		case o.AtMillis > r.From.AtMillis: // a further period, which the holder would have begun with the dead lease's overage too
			seats = min(int64(f.dead.commit), seats)
		}
		uses = max(uses, min(seats, r.Seats-given))
	}
	if running {
		uses = min(uses, mt.Paid-p.countedSeats(""))
	}
	return uses
}

// pastHours returns how many hours of a month that has ended are to be taken back, if a charge is of the time that counted twice.
func (f *forgiveness) pastHours(o *license.Overage) int64 {
	if !slices.ContainsFunc(f.restarts, func(r restart) bool { return r.From.AtMillis <= o.AtMillis && o.AtMillis <= r.To.AtMillis }) {
		return 0
	}
	return (f.owed + millisPerHour - 1) / millisPerHour
}

// recountPast finds the seat time that counted twice in a month that has ended, less what earlier crashes got beyond theirs.
func (f *forgiveness) recountPast() {
	p := f.dead.pool
	end := p.periodEnd(f.restarts[0].From.AtMillis)
	if p.Metering.Unit != core.UnitSeatHour || end > f.m.state.clock {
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

// settlePast notes that so many hours of that month are taken back.
func (f *forgiveness) settlePast(hours int64) {
	f.owed -= hours * millisPerHour
	f.dead.pool.Rounded = max(0, -f.owed)
	f.m.keepPool(f.dead.pool)
}

// span is the time for which uses of a charge stood for seats: until the end of its period or, for a person, of its lease.
type span struct {
	from, to, uses int64
	user           string // of a person's lease
}

func (f *forgiveness) spanOf(o *license.Overage) (span, error) {
	p := f.dead.pool
	s := span{from: o.AtMillis, to: p.periodEnd(o.AtMillis)}
	if !p.Metering.Unit.ByPerson() {
		return s, nil
	}
	until, user, err := f.m.heldUntil(p.tenant, uint64(o.LeaseID))
	s.to, s.user = min(s.to, until), user
	return s, err
}

// gave notes that uses of a charge are taken back, and so are no longer paid.
func (f *forgiveness) gave(o *license.Overage, s span) {
	p := f.dead.pool
	f.given = append(f.given, s)
	switch mt := p.meter(); {
	case mt != nil && s.to == mt.UntilMillis:
		mt.Paid, f.hours = max(0, mt.Paid-s.uses), max(0, f.hours-s.uses)
	case p.Metering.Unit == core.UnitSeatHour:
		f.settlePast(s.uses)
	case p.Metering.Unit.ByPerson() && f.dead.commit > 0: // else its person goes on with the dead lease's period
		f.unpay(o, s)
		// If it is another program's restart, that holder had committed seats twice.
		if r := p.tenant.restartOf(s.user, uint64(o.LeaseID)); r != nil && r.Seats > 0 && o.AtMillis <= r.From.AtMillis {
			r.Overage = max(0, r.Overage-s.uses)
			f.m.storeRestart(r)
		}
	}
}

// unpay takes uses off the running period of a live lease's person, who then gets better seats or is charged again.
func (f *forgiveness) unpay(o *license.Overage, s span) {
	p := f.dead.pool
	l := p.tenant.leases.get(uint64(o.LeaseID))
	if l == nil {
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
	for _, c := range f.cheaper {
		if l := f.dead.pool.tenant.leases.get(c.lease); l != nil {
			f.m.takeRoomOf(c.of, l, c.seats)
		}
	}
}
