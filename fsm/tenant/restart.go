package tenant

import (
	"cmp"
	"encoding/binary"
	"maps"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Under a meter of time, a program that starts again while its dead lease is still there counts twice, and anybody
// may be charged for that. So each lease whose holder may have another is noted as a restart, with the meter's readings.
// When a lease turns out to have been dead, what the meters counted for both is taken back.

// restart is a restartRecord in memory.
type restart struct {
	restartRecord
	lease  uint64
	holder holder
}

const (
	// mostRestarts limits the restarts of one user; the oldest are dropped.
	mostRestarts = 1000
	// mostForgiven limits how many charges are looked at for one dead lease.
	mostForgiven = 256
)

// read returns the reading of a pool's meter now.
func (m *Machine) read(p *pool) reading {
	r := reading{AtMillis: m.state.clock}
	if mt := p.meter(); mt != nil {
		now := *mt
		now.run(r.AtMillis)
		r.UntilMillis, r.SeatMillis, r.BusyMillis = now.UntilMillis, now.SeatMillis, now.BusyMillis
	}
	return r
}

func (m *Machine) noteRestart(l *lease) {
	if !l.pool.timed() || l.alone() || l.ownSeats() == 0 || l.borrowed() {
		return
	}
	r := restartRecord{Seats: l.ownSeats(), Overage: l.countedSeats(), From: m.read(l.pool)}
	r.From.AtMillis = max(r.From.AtMillis, l.extra.FreeUntilMillis)
	m.addRestart(l, r)
}

func (m *Machine) addRestart(l *lease, record restartRecord) {
	t := l.pool.tenant
	record.License, record.Key, record.User, record.IssuedMillis = l.supply.number, l.key.number, l.user, l.issued
	r := &restart{record, l.id, l.holder()}
	at, _ := l.amongRestarts()
	setIn(&t.restarts, l.user, slices.Insert(t.restarts[l.user], at, r))
	m.storeRestart(r)
	m.dropRestarts(t, l.user, len(t.restarts[l.user])-mostRestarts)
}

func (m *Machine) storeRestart(r *restart) {
	m.put(layout.Key48(nil, layout.PrefixRestart, r.holder.pool.tenant.number, r.lease), &r.restartRecord)
}

// dropRestarts drops so many of a user's restarts, the oldest first.
func (m *Machine) dropRestarts(t *tenant, user string, n int) {
	if n <= 0 {
		return
	}
	for _, r := range t.restarts[user][:n] {
		m.store.Delete(layout.Key48(nil, layout.PrefixRestart, t.number, r.lease))
	}
	setList(t.restarts, user, t.restarts[user][n:])
}

func (l *lease) amongRestarts() (at int, found bool) {
	return slices.BinarySearchFunc(l.pool.tenant.restarts[l.user], l.id, func(r *restart, id uint64) int { return cmp.Compare(r.lease, id) })
}

// asRestart returns the restart that a lease is, or nil.
func (l *lease) asRestart() *restart {
	if at, found := l.amongRestarts(); found {
		return l.pool.tenant.restarts[l.user][at]
	}
	return nil
}

// endRestart notes that a lease ends, if it is a restart.
func (m *Machine) endRestart(l *lease) {
	if r := l.asRestart(); r != nil {
		r.To, r.LastLease = m.read(l.pool), l.pool.tenant.leaseSequence
		m.storeRestart(r)
	}
}

// notePromotion notes when a restart has no overage left. From then on, others pay for the seats that its holder has twice.
func (m *Machine) notePromotion(l *lease) {
	if r := l.asRestart(); r != nil && r.Overage > 0 && r.Promoted == 0 && l.overage == 0 {
		r.Promoted = m.state.clock
		m.storeRestart(r)
	}
}

// takeRestarts returns the leases that have continued a dead one, each with the seats that it continued. They continue
// no other with those. counted says whether the dead lease's overage was past its free minutes.
func (m *Machine) takeRestarts(dead *lease, counted bool) (taken []restart) {
	seats := int64(dead.commit)
	if counted {
		seats = dead.ownSeats()
	}
	if !dead.pool.timed() || dead.borrowed() {
		return nil
	}
	for _, r := range dead.pool.tenant.restarts[dead.user] {
		if r.holder != dead.holder() || r.IssuedMillis <= dead.lastSign() || r.Seats == 0 {
			continue
		}
		one := *r
		one.Seats = seats
		for i := range taken { // the seats of those that have ended before are free again
			if taken[i].To.AtMillis > r.IssuedMillis || taken[i].To == (reading{}) {
				one.Seats -= taken[i].Seats
			}
		}
		if one.Seats = min(one.Seats, r.Seats); one.Seats > 0 {
			r.Seats -= one.Seats
			m.storeRestart(r)
			taken = append(taken, one)
		}
	}
	return taken
}

// withOutage adds to the restarts of a dead lease the time for which only an outage has kept its committed seats, until
// a restart went on with them. They were free then, as if another lease's restart had had them twice.
func (m *Machine) withOutage(dead *lease, restarts []restart) ([]restart, error) {
	s, p := m.state, dead.pool
	if !p.timed() || dead.expires >= s.clock || s.expiry(dead) == dead.expires {
		return restarts, nil
	}
	seats, to := int64(dead.commit), m.read(p)
	for i := range restarts {
		switch r := &restarts[i]; {
		case r.From.AtMillis > dead.expires:
			if r.From.AtMillis < to.AtMillis {
				to = r.From
			}
		case r.To == (reading{}) || r.To.AtMillis > dead.expires:
			seats -= r.Seats
		}
	}
	if seats <= 0 {
		return restarts, nil
	}
	// The meter was not read when the lease ran out. It has counted no more since than what is charged for that time.
	from := reading{AtMillis: dead.expires, UntilMillis: to.UntilMillis, SeatMillis: to.SeatMillis}
	if p.Metering.Unit == core.UnitSeatHour {
		charges, left, err := m.chargesSince(p, from.AtMillis, 0, mostForgiven)
		if err != nil {
			return nil, err
		}
		for i, o := range charges {
			if o.AtMillis <= to.AtMillis && p.periodEnd(o.AtMillis) == to.UntilMillis {
				from.SeatMillis -= left[i] * millisPerHour
			}
		}
	}
	restarts = append(restarts, restart{restartRecord: restartRecord{Seats: seats, IssuedMillis: from.AtMillis, From: from, To: to}})
	slices.SortStableFunc(restarts, func(a, b restart) int { return cmp.Compare(a.IssuedMillis, b.IssuedMillis) })
	return restarts, nil
}

// forgive takes back what a pool's meters have charged because a lease that has now ended stood beside its restarts.
func (m *Machine) forgive(dead *lease, restarts []restart) error {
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
	charges, _, err := m.chargesSince(p, restarts[0].IssuedMillis, f.hours, mostForgiven)
	if err != nil {
		return err
	}
	switch unit := p.Metering.Unit; {
	case unit.ByPerson(): // it is the first who would have had a committed seat
		slices.Reverse(charges)
	case unit != core.UnitSeatHour: // the dearest seat of a peak, and of those the first: later ones may be of later crashes
		fee := func(o *license.Overage) int64 { return p.tenant.licenses[o.LicenseID].overageFee(o.AtMillis) }
		slices.SortFunc(charges, func(a, b *license.Overage) int {
			return cmp.Or(cmp.Compare(fee(b), fee(a)), cmp.Compare(a.Sequence, b.Sequence))
		})
	}
	for _, o := range charges {
		at := license.ChargeRef{Month: grainMonth.number(o.AtMillis), Sequence: o.Sequence}
		span, err := f.spanOf(o)
		if err != nil {
			return err
		}
		if uses := f.share(o, span); uses > 0 {
			m.effort -= readCost
			if span.uses, err = m.takeBack(dead, at, uses); err != nil {
				return err
			}
			f.gave(o, span)
		}
	}
	f.finish()
	return nil
}

// chargesSince returns at most so many charges of a pool, from the latest back to a time, and further until they have so many uses.
// left has the uses of each that are not taken back.
func (m *Machine) chargesSince(p *pool, since, uses int64, most int) (charges []*license.Overage, left []int64, err error) {
	for at := p.LastCharge; at.Sequence != 0 && len(charges) < most; {
		o, taken, err := m.chargeOf(p.tenant, at.Month, at.Sequence)
		if err != nil {
			return nil, nil, err
		}
		if o.AtMillis < since && uses <= 0 {
			break
		}
		m.effort -= readCost
		charges, left = append(charges, o), append(left, o.Uses-taken.Uses)
		uses, at = uses-(o.Uses-taken.Uses), o.Previous
	}
	return charges, left, nil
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

func (l *loader) restart(key, value []byte) error {
	t, _, err := l.keyNumbers(key, 13)
	if err != nil {
		return err
	}
	r := &restart{lease: binary.BigEndian.Uint64(key[5:])}
	if err := txn.Decode(&r.restartRecord, value); err != nil {
		return err
	}
	lic, k, err := t.parts(r.License, r.Key)
	if err != nil {
		return err
	}
	r.holder = holder{lic.pool, k, r.User}
	setIn(&t.restarts, r.User, append(t.restarts[r.User], r))
	return nil
}

func (h *stateHasher) restarts(t *tenant) {
	for _, user := range slices.Sorted(maps.Keys(t.restarts)) {
		for _, r := range t.restarts[user] {
			h.Number(r.lease)
			h.Add(&r.restartRecord)
		}
	}
}
