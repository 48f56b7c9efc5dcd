package seats

import (
	"iter"
	"maps"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/charges"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/supply"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// recount takes the time that counted twice off a meter of hours.
func (f *meterRefund) recount(mt *meter) {
	mt.run(f.rf.Now)
	if !mt.byHours() {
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
		if r.From.AtMillis <= mt.TakenOffMillis { // its reading may include time that has since been deducted
			floor = min(floor, mt.Floor)
		}
		twice := r.Seats * min(r.To.BusyMillis-r.From.BusyMillis, r.To.AtMillis-r.From.AtMillis)
		twice = min(twice, min(r.To.SeatMillis, mt.SeatMillis)-max(0, floor))
		if twice > 0 {
			mt.SeatMillis, mt.TakenOffMillis, mt.Floor = mt.SeatMillis-twice, f.rf.Now, floor
		}
	}
	f.hours = max(0, mt.Paid-mt.needs(nil, mt.pool.countedSeats("") > 0))
}

// mostPutOff limits how many included uses ofHours passes in search of priced ones.
const mostPutOff = 500

// ofHours yields the charges for hours, the priciest first. At the same price the oldest comes first, as later ones may be due to later crashes.
func (f *meterRefund) ofHours(search *chargeSearch) iter.Seq[*charges.Standing] {
	return func(yield func(*charges.Standing) bool) {
		since := f.from
		var included []*charges.Standing
		for _, list := range search.PriciestFirst(f.rf.Now) {
			for o := list.Peek(f.twiceFrom(since)); o != nil; o = list.Peek(f.twiceFrom(o.AtMillis)) {
				list.Pass()
				if o.PriceMinor == 0 && len(included) < mostPutOff {
					included = append(included, o)
				} else if !yield(o) {
					return
				}
			}
		}
		for _, o := range included {
			if search.Over() || !yield(o) {
				return
			}
		}
		if f.hours == 0 {
			return
		}
		for o := range search.Before(since) { // what counted twice may have fitted into hours that were paid before
			if f.dead.pool.PeriodEnd(o.AtMillis) != f.dead.pool.meter().UntilMillis || !yield(o) || f.hours == 0 {
				return
			}
		}
	}
}

// recountPast finds the seat time that counted twice in a month that has ended, less the time by which earlier refunds were rounded up.
func (f *meterRefund) recountPast() {
	p := f.dead.pool
	end := p.PeriodEnd(f.restarts[0].From.AtMillis)
	if p.Metering.Unit != core.UnitSeatHour || end > f.rf.Now {
		return
	}
	if p.RoundedUntil == end {
		f.owed = -p.Rounded
	}
	for _, r := range f.restarts {
		f.owed += r.Seats * max(0, min(end, r.To.AtMillis)-r.From.AtMillis)
	}
	p.RoundedUntil = end
	f.deductPast(0)
}

// pastHours returns how many hours of a month that has ended are to be taken back, if a charge is of the time that counted twice.
func (f *meterRefund) pastHours(o *license.Overage) int64 {
	if !slices.ContainsFunc(f.restarts, func(r restart) bool { return r.From.AtMillis <= o.AtMillis && o.AtMillis <= r.To.AtMillis }) {
		return 0
	}
	return (f.owed + calendar.Hour - 1) / calendar.Hour
}

// deductPast notes that a given number of hours of that month are taken back.
func (f *meterRefund) deductPast(hours int64) {
	f.owed -= hours * calendar.Hour
	f.dead.pool.Rounded = max(0, -f.owed)
	f.rf.ledger.storePool(f.dead.pool)
}

// ownOf returns those of a user's open charges that are to the dead lease or its restarts.
func (f *meterRefund) ownOf(open []*openCharge) (own []*openCharge) {
	leases := map[uint64]bool{f.dead.id: true}
	for _, r := range f.restarts {
		leases[r.lease] = true
	}
	f.rf.Budget -= len(open) / 4
	for _, c := range open {
		if c.at >= f.restarts[0].IssuedMillis && leases[c.lease] {
			own = append(own, c)
		}
	}
	return own
}

// nextInLine returns the holder's oldest leases that have overage because it held committed seats twice. They caused no extra
// charge, but they get the freed seats before leases that were charged later.
func (f *meterRefund) nextInLine(open []*openCharge) []*Lease {
	seats := min(int64(f.dead.commit), f.dead.pool.unusedCommitted())
	if seats == 0 || f.dead.pool.index == nil || len(f.dead.pool.index.metered[f.dead.holder()]) == 0 {
		return nil
	}
	var line []*Lease
	clear(f.rf.charged)
	for _, c := range open {
		container.Set(&f.rf.charged, c.lease, true)
	}
	all := f.dead.pool.index.metered[f.dead.holder()]
	f.rf.Budget -= len(all) + len(open)
	for l := range all {
		uncharged := l.overage > 0 && l.extra.Counting && !f.rf.charged[l.id]
		amongOldest := int64(len(line)) < seats || l.id < line[len(line)-1].id
		if uncharged && l.issued > f.dead.lastSign() && amongOldest {
			line = container.Placed(line, l, 1, oldestFirst)
			line = line[:min(int64(len(line)), seats)]
		}
	}
	return line
}

func (f *meterRefund) isRestart(lease uint64) bool {
	return slices.ContainsFunc(f.restarts, func(r restart) bool { return r.lease == lease })
}

// seatsAhead returns the overage seats of the leases in f.ahead that are older than the given lease and are not restarts.
func (f *meterRefund) seatsAhead(lease uint64) (seats int64) {
	f.rf.Budget -= len(f.ahead) * len(f.restarts) / ScanShare
	for _, l := range f.ahead {
		if l.id < lease && !f.isRestart(l.id) {
			seats += int64(l.overage)
		}
	}
	return seats
}

// relieve notes that a given number of overage seats of a lease would have been committed ones. If it is the restart of another dead lease, its
// holder had those twice.
func (rf *refunds) relieve(r *restart, seats int64) {
	if r != nil && r.Seats > 0 && seats > 0 {
		r.Overage = max(0, r.Overage-seats)
		rf.storeRestart(r)
	}
}

// unpay takes uses off the running period of the person of a live lease or of the dead one, who then gets better seats or is charged again.
func (f *meterRefund) unpay(o *license.Overage, s span) {
	p := f.dead.pool
	l := p.lease(uint64(o.LeaseID))
	if uint64(o.LeaseID) == f.dead.id {
		l, s.to = f.dead, p.PeriodEnd(o.AtMillis)
	} else if l == nil {
		return
	}
	mt := p.index.meters[p.personOf(l.requester(), l.orPlain().ShareKey)]
	if mt == nil || s.to < mt.UntilMillis {
		return
	}
	mt.Paid = max(0, mt.Paid-s.uses)
	f.rf.meters.storeMeter(mt)
	if l != f.dead {
		container.Set(&f.others, l, f.others[l]+s.uses)
	} else if set := p.index.counting[mt.Person]; set != nil {
		container.Set(&f.others, set.oldest(), f.others[set.oldest()]+s.uses)
	}
}

// cheaperSeats is the overage of a license that a person's lease pays for after its higher-priced charge is refunded.
type cheaperSeats struct {
	lease uint64
	of    *supply.License
	seats int64
}

// reseat gives the seats that have come free to the persons whose charges were taken back, and then to the holder.
func (f *meterRefund) reseat() {
	f.rf.meters.reconsider(slices.SortedFunc(maps.Keys(f.others), oldestFirst), f.rf.Now, f.others)
	for _, l := range f.ahead {
		had := l.overage
		f.rf.meters.reconsider([]*Lease{l}, f.rf.Now, nil)
		f.rf.relieve(l.asRestart(), int64(had-l.overage))
	}
	for _, c := range f.cheaper {
		if l := f.dead.pool.lease(c.lease); l != nil {
			f.rf.takeRoomOf(c.of, l, c.seats)
		}
	}
}
