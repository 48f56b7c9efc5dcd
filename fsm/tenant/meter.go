package tenant

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/rules"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/usage"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Unless overage is counted by use, a meter charges it. It knows until when its period runs and how many uses of
// that are paid; whenever its leases need more, the difference is charged. A pool has one meter, or one for
// each person.
//
// Meters count use above the commitment: overage seats, less the committed ones that are not in use. A pool's meter
// subtracts those, and the meters of persons leave as many seats out as Spared.

// meter is a meterRecord in memory.
type meter struct {
	meterRecord
	number uint64
	pool   *pool
}

// meterPause is the least time between two charges that time alone causes in a meter of hours.
const meterPause = 60_000

// meter returns the one that is no person's, or nil.
func (p *pool) meter() *meter {
	if p.seating == nil {
		return nil
	}
	return p.seating.meters[""]
}

// personOf returns whose meter a lease counts in; empty: the pool's.
func (p *pool) personOf(a *rules.Requester, shareKey string) string {
	switch {
	case !p.Metering.Unit.ByPerson():
		return ""
	case shareKey != "":
		return sharersOf(shareKey)
	}
	return alone + a.User + "\x00" + a.Host
}

// alone begins the name of a person who doesn't share. Their leases count as the largest of them, so that a
// program that has died costs nothing; those that share own no more between them anyway.
const alone = "p"

// countingSeats returns how many overage seats a person's leases, or all of a pool, count for.
func (st *seating) countingSeats(person string) (seats int64) {
	set := st.counting[person]
	switch {
	case set == nil:
		return 0
	case !strings.HasPrefix(person, alone):
		return set.seats
	}
	for size := range set.sizes {
		seats = max(seats, size)
	}
	return seats
}

// countedSeats returns how many of those a meter counts.
func (p *pool) countedSeats(person string) int64 {
	if person != "" || !p.pooled {
		return p.seating.countingSeats(person)
	}
	seats := p.seating.countingSeats("") - p.unusedCommitted()
	for _, l := range p.supplies {
		if l.stopsTheClock() {
			seats -= l.counting
		}
	}
	return max(0, seats)
}

// chargeableSeats returns how many seats a pool's meter counts under licenses that charge for them at a time.
func (p *pool) chargeableSeats(at int64) (seats int64) {
	for _, l := range p.supplies {
		if l.meters(at) {
			seats += l.seats.Overage
		}
	}
	return min(seats, p.countedSeats(""))
}

// stopsTheClock reports whether a meter of hours leaves a license's seats out, as it charges nothing for them.
func (l *supply) stopsTheClock() bool {
	return l.pool.pooled && l.pool.Metering.Unit == core.UnitSeatHour && !l.meters(l.pool.SettledMillis)
}

// usesFor returns how many uses the caps take a quote's overage for.
func (p *pool) usesFor(a *rules.Requester, q *quote, at int64) int64 {
	unit := p.Metering.Unit
	if unit == core.UnitUse || q.overage == 0 {
		return q.overage - q.paid - q.credited
	}
	person := p.personOf(a, q.shareKey)
	mt, seats := p.seating.meters[person], q.overage
	if unit == core.UnitSeatHour { // an hour for each seat, of which one has been charged if any counts
		return seats + max(0, p.seating.countingSeats(person)-1)
	}
	if !strings.HasPrefix(person, alone) {
		seats += p.seating.countingSeats(person)
	}
	if mt == nil || p.pooled && mt.UntilMillis <= at { // the next period is about to be charged
		return seats
	}
	return seats - mt.Paid
}

func (mt *meter) admit() {
	mt.pool.seated().meters[mt.Person] = mt
	container.Set(&mt.pool.tenant.seats.meters, mt.number, mt)
}

func (mt *meter) byHours() bool { return mt.pool.Metering.Unit == core.UnitSeatHour }

// periodEnd returns when a meter's period ends that begins at a time.
func (p *pool) periodEnd(at int64) int64 {
	g := usage.Month
	switch p.Metering.Unit {
	case core.UnitPersonHour:
		return at + calendar.Hour
	case core.UnitPersonDay:
		return at + calendar.Day
	case core.UnitPeakDay:
		g = usage.Day
	default:
	}
	_, end := g.Bounds(g.Number(at))
	return end
}

// running returns how many seats a pool's meter has counted since it last changed.
func (mt *meter) running() int64 {
	if mt.pool.pooled {
		return mt.Seats
	}
	return mt.pool.countedSeats(mt.Person)
}

// run adds up seat time. It comes before any change of the leases that count.
func (mt *meter) run(at int64) {
	if mt.byHours() && at > mt.ChangedMillis {
		if mt.SeatMillis += mt.running() * (at - mt.ChangedMillis); mt.Seats > 0 {
			mt.BusyMillis += at - mt.ChangedMillis
		}
		mt.ChangedMillis = at
	}
}

// needs returns how many uses a meter's period has come to. If the seats go on, an hour that is just complete begins the
// next. l is the lease that has begun to count, or nil.
func (mt *meter) needs(l *lease, goesOn bool) int64 {
	switch {
	case mt.byHours() && goesOn:
		return mt.SeatMillis/calendar.Hour + 1
	case mt.byHours():
		return (mt.SeatMillis + calendar.Hour - 1) / calendar.Hour
	case !goesOn:
		return 0
	case l != nil && strings.HasPrefix(mt.Person, alone): // the person's other leases are paid for
		return l.countedSeats()
	}
	return mt.pool.countedSeats(mt.Person)
}

// topUp charges what a meter's period needs beyond what is paid, to a lease, or with nil to the oldest that counts.
func (m *Machine) topUp(mt *meter, l *lease, at int64, goesOn bool) {
	p, seats := mt.pool, mt.Seats
	if p.pooled && mt.Person == "" {
		if mt.Seats = p.countedSeats(""); goesOn {
			seats, goesOn = mt.Seats, mt.Seats > 0 && (p.Work == workNone || p.Work >= workHoldHeirs) // until then their licenses are not settled
		}
	}
	if needs := mt.needs(l, goesOn); needs > mt.Paid {
		mt.Paid = m.chargeMeter(mt, l, at, goesOn, max(1, seats), needs)
	}
	m.storeMeter(mt)
}

// chargeMeter charges the uses that a meter needs beyond those paid. Each is of a seat, and has the price of that seat's license:
// the seats of a peak in their order, and hours in turn. It returns how many are paid then. Nothing is charged while a license
// is suspended: a period is charged once its seats are of a license in force.
func (m *Machine) chargeMeter(mt *meter, l *lease, at int64, goesOn bool, seats, needs int64) (paid int64) {
	p, cause := mt.pool, license.Cause{Shared: true}
	shared := mt.isShared(l, goesOn)
	if l == nil {
		l = p.seating.counting[mt.Person].oldest()
	}
	if !shared {
		cause = l.cause()
	}
	stakes, _ := p.tenant.inherited(l.stakes()) // in a large pool it may not have passed on yet
	if mt.Person == "" {
		stakes = nil
		for _, lic := range p.supplies {
			if !lic.stopsTheClock() {
				stakes = append(stakes, stake{License: lic.number, Overage: lic.seats.Overage})
			}
		}
	}
	if !mt.byHours() && p.pooled {
		stakes = slices.DeleteFunc(slices.Clone(stakes), func(s stake) bool { return !p.tenant.supply(s.License).meters(at) })
		if chargeable := sumOfStakes(stakes).Overage; mt.Person == "" || chargeable == 0 {
			needs = max(mt.Paid, min(needs, chargeable))
		}
	}
	if !mt.byHours() || !p.pooled {
		seats = needs
	}
	for _, part := range m.state.deal(l, stakes, seats, mt.Paid, needs) {
		if part.license.meters(at) {
			m.charge(part.license, l, cause, part.seats)
		}
	}
	return needs
}

// chargeHoursBegun charges what meterPause has put off, before the terms change under which it was used.
func (m *Machine) chargeHoursBegun(p *pool) {
	if mt, now := p.meter(), m.state.Now; mt != nil && mt.byHours() && mt.Seats > 0 && now < mt.UntilMillis {
		mt.run(now)
		m.topUp(mt, nil, now, false)
	}
}

func (m *Machine) storeMeter(mt *meter) {
	m.put(layout.Key48(nil, layout.PrefixMeter, mt.pool.tenant.number, mt.number), &mt.meterRecord)
	m.state.timers.Set(mt.timerID(), mt.due())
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

// due returns when a meter's period ends, or its paid hours are used up. Hours are charged within their period, and
// before a license begins or ends.
func (mt *meter) due() int64 {
	if !mt.byHours() || mt.running() == 0 {
		return mt.UntilMillis
	}
	left := (mt.Paid*calendar.Hour - mt.SeatMillis + mt.running() - 1) / mt.running()
	due := min(mt.UntilMillis, mt.ChangedMillis+max(left, meterPause))
	for _, end := range [...]int64{mt.UntilMillis, mt.pool.boundary} {
		if mt.pool.pooled && mt.ChangedMillis+max(0, left) < end && mt.ChangedMillis < end-1 {
			due = min(due, end-1)
		}
	}
	return due
}

// turnMeter brings a meter up to the time at which it is due.
func (m *Machine) turnMeter(mt *meter, at int64) {
	p := mt.pool
	mt.run(at)
	set := p.seating.counting[mt.Person]
	switch {
	case at < mt.UntilMillis:
		m.topUp(mt, nil, at, true)
		return
	case set == nil:
		m.dropMeter(mt)
		return
	}
	m.topUp(mt, nil, at, false)
	mt.UntilMillis, mt.Paid, mt.SeatMillis, mt.BusyMillis, mt.Floor = p.periodEnd(at), 0, 0, 0, 0
	if p.pooled && mt.Person != "" {
		m.reconsider(byID(set.leases), at, nil)
		m.storeMeter(mt)
		return
	}
	m.topUp(mt, nil, at, true)
}

func (m *Machine) dropMeter(mt *meter) {
	p := mt.pool
	delete(p.seating.meters, mt.Person)
	delete(p.tenant.seats.meters, mt.number)
	m.state.timers.Set(mt.timerID(), calendar.Never)
	m.store.Delete(layout.Key48(nil, layout.PrefixMeter, p.tenant.number, mt.number))
}

// closeMeters ends the periods of a pool's meters, and returns them. Its leases begin to count anew when they are reviewed.
func (m *Machine) closeMeters(p *pool) []*meter {
	if p.seating == nil {
		return nil
	}
	meters := slices.SortedFunc(maps.Values(p.seating.meters), func(a, b *meter) int { return cmp.Compare(a.number, b.number) })
	for _, mt := range meters {
		if set := p.seating.counting[mt.Person]; set != nil {
			for _, l := range byID(set.leases) {
				m.stopCounting(l, m.state.Now)
				m.state.timers.Set(l.timerID(), calendar.Never)
			}
		}
		m.dropMeter(mt)
	}
	return meters
}

// balanceMeters has a pool's meters count what is in use above the commitment.
func (m *Machine) balanceMeters(p *pool) {
	st, now := p.seating, m.state.Now
	for st.spared > 0 && st.spared > p.unusedCommitted() {
		l := st.sparing.At(st.sparing.Size - 1)
		seats := min(l.extra.Spared, st.spared-p.unusedCommitted())
		m.changeLease(l, func(x *leaseExtra) { x.Spared -= seats })
		m.topUpPerson(st.meters[l.extra.Person], l, now)
	}
	raiser := st.raiser
	if st.raiser = nil; raiser != nil && (raiser.pool != p || !raiser.extra.Counting) {
		raiser = nil
	}
	if mt := p.meter(); mt != nil && now < mt.UntilMillis {
		if seats := p.countedSeats(""); seats != mt.Seats || seats > 0 && mt.needs(nil, true) > mt.Paid && (raiser != nil || !mt.byHours() || mt.Paid == 0) {
			mt.run(now)
			m.topUp(mt, raiser, now, true)
		}
	}
}

// includedLeft returns how many uses of a month are still free.
func (p *pool) includedLeft(month uint32) int64 {
	left := int64(p.Metering.IncludedUses)
	for _, l := range p.supplies {
		if left > 0 && l.usage.Taken.Month == month {
			left -= l.usage.Taken.Included
		}
	}
	return max(0, left)
}
