package tenant

import (
	"strings"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Unless overage is counted by use, a meter charges it. It knows until when its period runs and how many uses of
// that are paid; whenever its leases need more, the difference is charged. A license has one meter, or one for
// each person.
//
// A lease counts from the end of its free minutes until it ends or is overdue. So nobody pays for a time in
// which the group was away and could expire nothing.

// meter is a meterRecord in memory.
type meter struct {
	meterRecord
	number uint64
	pool   *pool
}

// meterPause is the least time between two charges that time alone causes in a meter of hours.
const meterPause = 60_000

// personOf returns whose meter a lease counts in; empty: the license's.
func (l *pool) personOf(a *asker, shareKey string) string {
	switch {
	case !l.Seats.Metering.Unit.ByPerson():
		return ""
	case shareKey != "":
		return sharersOf(shareKey)
	}
	return alone + a.user + "\x00" + a.host
}

// alone begins the name of a person who doesn't share. Their leases count as the largest of them, so that a
// program that has died costs nothing; those that share own no more between them anyway.
const alone = "p"

// countedSeats returns how many seats a person's leases, or all of a license, count for.
func (st *seating) countedSeats(person string) (seats int64) {
	set := st.counting[person]
	switch {
	case set == nil:
		return 0
	case !strings.HasPrefix(person, alone):
		return set.seats
	}
	for l := range set.leases {
		seats = max(seats, int64(l.overage))
	}
	return seats
}

// usesFor returns how many uses the caps take a quote's overage for.
func (l *pool) usesFor(w *want, q *quote) int64 {
	unit := l.Seats.Metering.Unit
	if unit == core.UnitUse || q.overage == 0 {
		return q.overage - q.paid - q.credited
	}
	person := l.personOf(w.asker, l.shareKey(w))
	mt, seats := l.seating.meters[person], q.overage
	if unit == core.UnitSeatHour { // an hour for each seat, of which one has been charged if any counts
		return seats + max(0, l.seating.countedSeats(person)-1)
	}
	if !strings.HasPrefix(person, alone) {
		seats += l.seating.countedSeats(person)
	}
	if mt == nil {
		return seats
	}
	return seats - mt.Paid
}

// beginUse charges a new lease, now or after its free minutes. By use, that is so many seats.
func (m *Machine) beginUse(l *lease, uses int64) {
	terms := &l.pool.Seats.Metering
	if terms.Unit != core.UnitUse {
		uses = int64(l.overage)
	}
	if uses == 0 {
		return
	}
	l.untrack()
	if l.extra.Uncounted = uses; terms.FreeMinutes > 0 {
		l.extra.FreeUntilMillis = m.state.clock + int64(terms.FreeMinutes)*60_000
	}
	l.track()
	m.meterLease(l, m.state.clock)
}

// meterLease brings a lease up to a time: it begins to count, or goes on, unless it is still free or
// overdue.
func (m *Machine) meterLease(l *lease, at int64) {
	x, lic := l.extras(), l.pool
	l.track()
	switch {
	case at >= l.expires:
		m.stopCounting(l, at)
	case at < x.FreeUntilMillis || x.Counting:
	default:
		uses := x.Uncounted
		l.untrack()
		x.FreeUntilMillis, x.Uncounted = 0, 0
		l.track()
		m.state.touchLease(l)
		if lic.Seats.Metering.Unit != core.UnitUse {
			m.startCounting(l, at)
		} else if uses > 0 {
			m.charge(lic.tenant, l.key, lic, l, l.cause(), uses)
		}
	}
	m.state.timers.set(l.timerID(), l.meterDue())
}

// meterDue returns when a lease begins or ceases to count unless something else happens.
func (l *lease) meterDue() int64 {
	switch x := l.extra; {
	case x.Counting:
		return l.expires
	case x.FreeUntilMillis != 0 && x.FreeUntilMillis < l.expires:
		return x.FreeUntilMillis
	}
	return never
}

func (m *Machine) startCounting(l *lease, at int64) {
	if l.overage == 0 {
		return
	}
	lic, x := l.pool, l.extra
	person := lic.personOf(l.asker(), x.ShareKey)
	mt := lic.seating.meters[person]
	if mt == nil {
		mt = &meter{meterRecord{License: lic.number, Person: person, UntilMillis: lic.periodEnd(at), ChangedMillis: at}, m.nextNumber(lic.tenant), lic}
		mt.admit()
	}
	mt.run(at)
	l.untrack()
	x.Counting, x.Person = true, person
	l.track()
	m.topUp(mt, l, at, true)
}

func (m *Machine) stopCounting(l *lease, at int64) {
	x := l.extra
	if !x.Counting {
		return
	}
	mt := l.pool.seating.meters[x.Person]
	mt.run(at)
	l.untrack()
	x.Counting, x.Person = false, ""
	l.track()
	m.state.touchLease(l)
	m.topUp(mt, l, at, false)
}

func (mt *meter) admit() {
	mt.pool.seated().meters[mt.Person] = mt
	setIn(&mt.pool.tenant.seats.meters, mt.number, mt)
}

func (mt *meter) byHours() bool { return mt.pool.Seats.Metering.Unit == core.UnitSeatHour }

// periodEnd returns when a meter's period ends that begins at a time.
func (l *pool) periodEnd(at int64) int64 {
	g := grainMonth
	switch l.Seats.Metering.Unit {
	case core.UnitPersonHour:
		return at + millisPerHour
	case core.UnitPersonDay:
		return at + millisPerDay
	case core.UnitPeakDay:
		g = grainDay
	default:
	}
	_, end := g.bounds(g.number(at))
	return end
}

// run adds up seat time. It comes before any change of the leases that count.
func (mt *meter) run(at int64) {
	if mt.byHours() && at > mt.ChangedMillis {
		mt.SeatMillis += mt.pool.seating.countedSeats(mt.Person) * (at - mt.ChangedMillis)
		mt.ChangedMillis = at
	}
}

// topUp charges what a meter's period needs beyond what is paid, to a lease, or with nil to the oldest that counts.
// If the seats go on, an hour that is just complete begins the next. Leases outlive their license, but nothing is
// charged while that is not in force.
func (m *Machine) topUp(mt *meter, l *lease, at int64, goesOn bool) {
	lic, needs := mt.pool, int64(0)
	switch {
	case mt.byHours() && goesOn:
		needs = mt.SeatMillis/millisPerHour + 1
	case mt.byHours():
		needs = (mt.SeatMillis + millisPerHour - 1) / millisPerHour
	case !goesOn:
	case l != nil && strings.HasPrefix(mt.Person, alone): // the person's other leases are paid for
		needs = int64(l.overage)
	default:
		needs = lic.seating.countedSeats(mt.Person)
	}
	if needs > mt.Paid && lic.inForce(at) {
		cause := license.Cause{Shared: true}
		shared := mt.isShared(l, goesOn)
		if l == nil {
			l = lic.seating.counting[mt.Person].oldest()
		}
		if !shared {
			cause = l.cause()
		}
		m.charge(lic.tenant, l.key, lic, l, cause, needs-mt.Paid)
	}
	mt.Paid = max(mt.Paid, needs)
	m.put(layout.Key48(nil, layout.PrefixMeter, lic.tenant.number, mt.number), &mt.meterRecord)
	m.state.timers.set(mt.timerID(), mt.due())
}

// isShared reports whether what topUp charges is for several leases at once. Who raises a peak causes that charge alone.
func (mt *meter) isShared(l *lease, goesOn bool) bool {
	set := mt.pool.seating.counting[mt.Person]
	if mt.Person != "" || set == nil || l != nil && !mt.byHours() {
		return false
	}
	return len(set.leases) > 1 || l != nil && !goesOn // l has just left the others
}

func (s *leaseSet) oldest() (first *lease) {
	for l := range s.leases {
		if first == nil || l.id < first.id {
			first = l
		}
	}
	return first
}

// due returns when a meter's period ends, or its paid hours are used up.
func (mt *meter) due() int64 {
	if !mt.byHours() || mt.pool.seating.counting[mt.Person] == nil {
		return mt.UntilMillis
	}
	seats := mt.pool.seating.countedSeats(mt.Person)
	left := (mt.Paid*millisPerHour - mt.SeatMillis + seats - 1) / seats
	return min(mt.UntilMillis, mt.ChangedMillis+max(left, meterPause))
}

// turnMeter brings a meter up to the time at which it is due.
func (m *Machine) turnMeter(mt *meter, at int64) {
	lic := mt.pool
	mt.run(at)
	if at < mt.UntilMillis {
		m.topUp(mt, nil, at, true)
		return
	}
	if lic.seating.countedSeats(mt.Person) > 0 {
		m.topUp(mt, nil, at, false)
		mt.UntilMillis, mt.Paid, mt.SeatMillis = lic.periodEnd(at), 0, 0
		m.topUp(mt, nil, at, true)
		return
	}
	delete(lic.seating.meters, mt.Person)
	delete(lic.tenant.seats.meters, mt.number)
	m.state.timers.set(mt.timerID(), never)
	m.store.Delete(layout.Key48(nil, layout.PrefixMeter, lic.tenant.number, mt.number))
}

// continueMetered lets leases that count, or will, go on with a dead lease of their holder that was still there when
// they began: they take over its committed seats, and by use its paid overage. It returns what is left of both.
func (m *Machine) continueMetered(l *lease, commit, overage int64) (commitLeft, overageLeft int64) {
	if l.pool.seating == nil || l.pool.tenant.held[l.user] < 2 {
		return commit, overage
	}
	for _, later := range byID(l.pool.seating.metered[l.holder()]) {
		if later.issued <= l.expires-int64(l.ttl) || !l.leavesTo(later) {
			continue
		}
		seats := int64(later.overage)
		if l.pool.Seats.Metering.Unit == core.UnitUse {
			seats = later.extra.Uncounted
		}
		taken := min(commit, seats)
		paid := min(overage, max(0, later.extra.Uncounted-taken))
		later.untrack()
		later.extra.Uncounted = max(0, later.extra.Uncounted-taken-paid)
		later.track()
		m.commitSeats(later, taken)
		commit, overage = commit-taken, overage-paid
	}
	return commit, overage
}

// leavesTo reports whether the seats of a dead lease can go to a later one of its holder: they may be reserved for
// its host or its project.
func (l *lease) leavesTo(later *lease) bool {
	if later == nil || l.extra == nil || len(l.extra.Tallies) == 0 {
		return true
	}
	a, b := l.asker(), later.asker()
	return a.host == b.host && a.project == b.project
}

// paidOverage returns the overage seats of a lease whose use has been charged, and can go on. A meter needs none.
func (l *lease) paidOverage() int64 {
	switch {
	case l.pool.Seats.Metering.Unit != core.UnitUse:
		return 0
	case l.extra != nil:
		return int64(l.overage) - l.extra.Uncounted
	}
	return int64(l.overage)
}

// includedLeft returns how many uses of a month are still free.
func (l *pool) includedLeft(month uint32) int64 {
	left := int64(l.Seats.Metering.IncludedUses)
	if l.taken.Month == month {
		left -= l.taken.Included
	}
	return max(0, left)
}
