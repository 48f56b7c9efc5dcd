package seats

import (
	"cmp"
	"iter"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/charges"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/supply"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// meterRefund is a refund of metered charges in progress.
type meterRefund struct {
	rf       *refunds
	dead     *Lease
	restarts []restart
	from     int64 // the time of the first charge to look at
	seats    int64 // the most that counted twice at once

	hours   int64                // hours of the running month that are paid and were not used
	owed    int64                // seat time of the month before that counted twice, and is not taken back
	given   []span               // what has been taken back
	latest  int64                // the time of the latest charge among them
	periods map[userOnHost]int64 // the end of each person's charged period
	ahead   []*Lease             // see nextInLine
	others  map[*Lease]int64     // the uses that were taken back of their persons' running periods
	pricier displacement         // for pricierThan
	cheaper []cheaperSeats
}

// refundMetered takes back what a pool's meters have charged because a lease that has now ended stayed after its restarts had begun.
func (rf *refunds) refundMetered(dead *Lease, restarts []restart, open []*openCharge) error {
	p := dead.pool
	restarts = slices.DeleteFunc(restarts, func(r restart) bool { return r.From.AtMillis > r.To.AtMillis })
	f := meterRefund{rf: rf, dead: dead, restarts: restarts}
	if p.Timed() && p.Metering.Unit.ByPerson() {
		f.ahead = f.nextInLine(open)
	}
	if len(restarts) == 0 {
		f.reseat()
		return nil
	}
	f.from = restarts[0].IssuedMillis
	f.recountPast()
	return f.run(open)
}

// run takes charges back until there are no more, or leaves a backlog.
func (f *meterRefund) run(open []*openCharge) error {
	p := f.dead.pool
	f.seats = mostTwice(f.restarts)
	if mt := p.meter(); mt != nil {
		f.recount(mt)
	}
	search, suspects := f.rf.charges.searchCharges(p, nil), f.ofSeats
	if p.Metering.Unit.ByPerson() {
		search.open = f.ownOf(open)
	} else if f.byHours() {
		suspects = f.ofHours
	}
	f.pricier = displacement{dead: f.dead, search: search}
	for o := range suspects(search) {
		span, err := f.spanOf(o.Overage)
		if err != nil {
			return err
		}
		uses := f.refundable(o.Overage, span)
		if uses > 0 {
			if span.uses, err = f.takeBack(o, span, uses); err != nil {
				return err
			}
			f.gave(o.Overage, span)
		}
	}
	if search.Over() && f.latest != 0 {
		f.rf.leaveBacklog(f.dead, f.backlog())
	}
	f.finish()
	return search.Err
}

func (f *meterRefund) byHours() bool { return f.dead.pool.Metering.Unit == core.UnitSeatHour }

// byLease reports whether a charge stands for a seat only while its lease lives.
func (f *meterRefund) byLease() bool {
	unit := f.dead.pool.Metering.Unit
	return unit.ByPerson() || unit == core.UnitUse
}

// mostTwice returns the most seats that counted twice at once. Restarts end at few different times, most of them with the dead lease.
func mostTwice(restarts []restart) (most int64) {
	var ends []int64
	for _, r := range restarts {
		if !slices.Contains(ends, r.To.AtMillis) {
			ends = append(ends, r.To.AtMillis)
		}
	}
	for _, end := range ends {
		var seats int64
		for _, r := range restarts {
			if r.To.AtMillis == end || r.From.AtMillis < end && end < r.To.AtMillis {
				seats += r.Seats
			}
		}
		most = max(most, seats)
	}
	return most
}

// takeBack takes back a given number of uses of a charge, or of pricier ones that came on top of it.
func (f *meterRefund) takeBack(o *charges.Standing, s span, uses int64) (int64, error) {
	p := f.dead.pool
	if f.byHours() {
		return f.rf.takeBack(f.dead, o.AtMillis, o.Sequence, uses)
	}
	c := &openCharge{sequence: o.Sequence, lease: uint64(o.LeaseID), at: o.AtMillis}
	return f.rf.takePriciest(&f.pricier, c, s.to, uses, func(of core.LeaseID, uses int64, cheaper *supply.License) {
		if cheaper != nil && p.Metering.Unit.ByPerson() {
			f.cheaper = append(f.cheaper, cheaperSeats{uint64(of), cheaper, uses})
		}
	})
}

// ofSeats yields the charges, except for hours, that may be for a seat that counted twice. The oldest comes first, since its lease
// would have had the committed seat.
func (f *meterRefund) ofSeats(search *chargeSearch) iter.Seq[*charges.Standing] {
	return func(yield func(*charges.Standing) bool) {
		for at := f.from; ; {
			f.given = slices.DeleteFunc(f.given, func(g span) bool { return g.to <= at })
			open, o := search.next(f.twiceFrom(at))
			if open != nil {
				o = search.Read(open.at, open.sequence)
			}
			if o == nil || o.Left() > 0 && !yield(o) {
				return
			}
			at = max(at, o.AtMillis)
		}
	}
}

// twiceFrom returns the first time, not before at, whose charges may be for a seat that counted twice and is not refunded yet.
// Meters by person consider only committed seats here, since the holder's own charges are found among the open charges.
func (f *meterRefund) twiceFrom(at int64) int64 {
	p := f.dead.pool
	unit, mt, end := p.Metering.Unit, p.meter(), p.PeriodEnd(at)
	running := mt != nil && end == mt.UntilMillis
	switch {
	case unit.ByPerson() && f.dead.commit == 0, running && !f.isOverpaid(mt):
		return calendar.Never
	case unit == core.UnitSeatHour:
		return at
	}
	given, freed := int64(0), calendar.Never
	for _, g := range f.given {
		if g.to > at && (f.byLease() || g.to == end) {
			given, freed = given+g.uses, min(freed, g.to)
		}
	}
	first := calendar.Never
	for _, r := range f.restarts {
		from := max(at, r.From.AtMillis)
		if unit.ByPerson() && r.Seats <= r.Overage {
			from = max(from, cmp.Or(r.Promoted, calendar.Never))
		}
		if given >= f.seats {
			from = max(from, freed)
		}
		if from <= r.To.AtMillis {
			first = min(first, from)
		}
	}
	f.rf.Budget -= (len(f.restarts) + len(f.given)) / 2
	return first
}

// isOverpaid reports whether more is paid for the running period of a pool's meter than is in use.
func (f *meterRefund) isOverpaid(mt *meter) bool {
	if mt.byHours() {
		return f.hours != 0
	}
	return mt.Paid > mt.pool.chargeableSeats(f.rf.Now)
}

// refundable returns how many uses of a charge are to be taken back.
func (f *meterRefund) refundable(o *license.Overage, s span) (uses int64) {
	p, given := f.dead.pool, int64(0)
	// A restart that is charged as a person comes before all others, also if it was charged after them.
	own := p.Metering.Unit.ByPerson() && f.isRestart(uint64(o.LeaseID))
	for _, g := range f.given {
		if s.overlaps(g) && (!own || g.user == s.user) {
			given += g.uses
		}
	}
	if !own {
		given += f.seatsAhead(uint64(o.LeaseID))
	}
	mt := p.meter()
	running := mt != nil && s.to == mt.UntilMillis
	if running && mt.byHours() {
		return f.hours
	} else if f.byHours() {
		return f.pastHours(o)
	}
	var twice int64
	for _, r := range f.restarts {
		seats := r.Seats
		if r.Promoted != 0 && r.Promoted <= o.AtMillis {
			r.Overage = 0
		}
		switch {
		case o.AtMillis < r.From.AtMillis || o.AtMillis > r.To.AtMillis, r.Cut && s.used > r.To.AtMillis+1:
			continue
		case !p.Metering.Unit.ByPerson():
		case uint64(o.LeaseID) == f.dead.id: // it went on counting, while the holder had committed seats
			seats = max(seats-r.Overage, min(int64(f.dead.commit), seats))
		case uint64(o.LeaseID) != r.lease: // somebody else's, for the committed seats that the holder had twice
			seats = min(int64(f.dead.commit), seats-r.Overage)
		case o.AtMillis > r.From.AtMillis: // a further period, which the holder would have begun with the dead lease's overage too
			seats = min(int64(f.dead.commit), seats)
		}
		uses, twice = uses+max(0, seats), twice+r.Seats
	}
	uses = min(uses, min(twice, f.seats, f.dead.ownSeats())-given)
	if running {
		uses = min(uses, mt.Paid-p.chargeableSeats(f.rf.Now))
	}
	return uses
}

// span is the time for which uses of a charge stood for seats: until the end of its period or, for a person, of its lease.
type span struct {
	from, to, uses int64
	used           int64 // until when its lease had the seats, if that is of interest
	userOnHost
}

func (s span) overlaps(other span) bool {
	return s.from < other.to && (other.from < s.to || other.from == s.from)
}

func (f *meterRefund) spanOf(o *license.Overage) (span, error) {
	p := f.dead.pool
	s := span{from: o.AtMillis, to: p.PeriodEnd(o.AtMillis)}
	if !f.byLease() && (f.byHours() || !slices.ContainsFunc(f.restarts, func(r restart) bool { return r.Cut })) {
		return s, nil
	}
	until, who, err := f.rf.heldUntil(p.tenant, uint64(o.LeaseID))
	s.used = min(s.to, until)
	if !f.byLease() {
		return s, err
	}
	if end := f.periods[who]; !p.Timed() {
		s.to = until
	} else if o.AtMillis < end { // more seats within a period
		s.to = end
	}
	container.Set(&f.periods, who, s.to)
	s.to, s.userOnHost = min(s.to, until), who
	return s, err
}

// gave notes that uses of a charge are taken back, and so are no longer paid.
func (f *meterRefund) gave(o *license.Overage, s span) {
	p := f.dead.pool
	f.given = append(f.given, s)
	if s.uses > 0 {
		f.latest = max(f.latest, o.AtMillis)
	}
	switch mt := p.meter(); {
	case !p.Timed():
		if l := p.lease(uint64(o.LeaseID)); l != nil && l.overage > 0 {
			p.indexed()
			f.rf.Budget -= ChangeCost
			f.rf.pools.improveAfterTickets(l, s.uses)
		}
	case mt != nil && s.to == mt.UntilMillis:
		mt.Paid, f.hours = max(0, mt.Paid-s.uses), max(0, f.hours-s.uses)
	case f.byHours():
		f.deductPast(s.uses)
	case p.Metering.Unit.ByPerson() && (f.dead.commit > 0 || uint64(o.LeaseID) == f.dead.id): // else its person goes on with the dead lease's period
		f.unpay(o, s)
		if r := p.tenant.restartOf(s.user, uint64(o.LeaseID)); r != nil && o.AtMillis <= r.From.AtMillis {
			f.rf.relieve(r, s.uses)
		}
	}
}

func (f *meterRefund) finish() {
	if mt := f.dead.pool.meter(); mt != nil {
		mt.Seats = mt.pool.countedSeats("")
		f.rf.meters.storeMeter(mt)
	}
	f.reseat()
}
