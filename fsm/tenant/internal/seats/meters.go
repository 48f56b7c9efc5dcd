package seats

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
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Unless overage is counted by use, a meter charges it. A meter records when its period ends and how many uses of the period are paid.
// Whenever its leases need more, the difference is charged. A pool has one meter, or one for each person.
//
// Meters count use above the commitment: overage seats, less the committed ones that are not in use. A pool's meter
// subtracts the unused committed seats, and per-person meters mark the same number of seats as Exempt.

// meter is a stored.Meter in memory.
type meter struct {
	stored.Meter
	number uint64
	pool   *Pool
}

// meterPause is the minimum interval, in ms, between two charges that elapsed time alone causes in a meter of hours.
const meterPause = 60_000

// meter returns the pool-wide meter, or nil.
func (p *Pool) meter() *meter {
	if p.index == nil {
		return nil
	}
	return p.index.meters[""]
}

// personOf returns the person whose meter counts a lease, or "" for the pool-wide meter.
func (p *Pool) personOf(a *rules.Requester, shareKey string) string {
	switch {
	case !p.Metering.Unit.ByPerson():
		return ""
	case shareKey != "":
		return sharersOf(shareKey)
	}
	return unshared + a.Person + "\x00" + a.Host
}

// unshared prefixes the name of a person who does not share seats. Only that person's largest lease counts, so that a crashed
// program costs nothing. Leases that share seats together own no more than the largest anyway.
const unshared = "p"

// countingSeats returns how many overage seats a person's leases, or all of a pool, count for.
func (ix *poolIndex) countingSeats(person string) (seats int64) {
	set := ix.counting[person]
	switch {
	case set == nil:
		return 0
	case !strings.HasPrefix(person, unshared):
		return set.seats
	}
	for size := range set.sizes {
		seats = max(seats, size)
	}
	return seats
}

// countedSeats returns how many of the seats from countingSeats a meter counts.
func (p *Pool) countedSeats(person string) int64 {
	if person != "" || !p.Merged() {
		return p.index.countingSeats(person)
	}
	seats := p.index.countingSeats("") - p.unusedCommitted()
	for _, l := range p.Licenses() {
		if l.StopsTheClock() {
			seats -= l.Counting
		}
	}
	return max(0, seats)
}

// chargeableSeats returns how many seats a pool's meter counts under licenses that charge for them at a time.
func (p *Pool) chargeableSeats(at int64) (seats int64) {
	for _, l := range p.Licenses() {
		if l.Meters(at) {
			seats += l.InUse.Overage
		}
	}
	return min(seats, p.countedSeats(""))
}

// usesFor returns how many uses a quote's overage counts against the caps.
func (p *Pool) usesFor(a *rules.Requester, q *quote, at int64) int64 {
	unit := p.Metering.Unit
	if unit == core.UnitUse || q.overage == 0 {
		return q.bought()
	}
	person := p.personOf(a, q.shareKey)
	mt, seats := p.index.meters[person], q.overage
	if unit == core.UnitSeatHour { // an hour for each seat, of which one has been charged if any counts
		return seats + max(0, p.index.countingSeats(person)-1)
	}
	if !strings.HasPrefix(person, unshared) {
		seats += p.index.countingSeats(person)
	}
	if mt == nil || p.Merged() && mt.UntilMillis <= at { // the next period is about to be charged
		return seats
	}
	return seats - mt.Paid
}

func (mt *meter) register() {
	mt.pool.indexed().meters[mt.Person] = mt
	container.Set(&mt.pool.tenant.seats.meters, mt.number, mt)
}

func (mt *meter) byHours() bool { return mt.pool.Metering.Unit == core.UnitSeatHour }

// running returns how many seats a pool's meter has counted since it last changed.
func (mt *meter) running() int64 {
	if mt.pool.Merged() {
		return mt.Seats
	}
	return mt.pool.countedSeats(mt.Person)
}

// run accumulates seat time. It must be called before any change to the counted leases.
func (mt *meter) run(at int64) {
	if mt.byHours() && at > mt.ChangedMillis {
		mt.SeatMillis += mt.running() * (at - mt.ChangedMillis)
		if mt.Seats > 0 {
			mt.BusyMillis += at - mt.ChangedMillis
		}
		mt.ChangedMillis = at
	}
}

// needs returns the total uses of the meter's period. If goesOn is set, the seats stay in use, so a completed hour starts
// the next one. l is the lease that has begun to count, or nil.
func (mt *meter) needs(l *Lease, goesOn bool) int64 {
	switch {
	case mt.byHours() && goesOn:
		return mt.SeatMillis/calendar.Hour + 1
	case mt.byHours():
		return (mt.SeatMillis + calendar.Hour - 1) / calendar.Hour
	case !goesOn:
		return 0
	case l != nil && strings.HasPrefix(mt.Person, unshared): // the person's other leases are paid for
		return l.countedSeats()
	}
	return mt.pool.countedSeats(mt.Person)
}

// topUp charges the unpaid uses of a meter's period to l, or to the oldest counted lease if l is nil.
func (ms *meters) topUp(mt *meter, l *Lease, at int64, goesOn bool) {
	p, seats := mt.pool, mt.Seats
	if p.Merged() && mt.Person == "" {
		mt.Seats = p.countedSeats("")
		if goesOn {
			seats, goesOn = mt.Seats, mt.Seats > 0 && (p.Work == stored.WorkNone || p.Work >= stored.WorkHoldSuccessors) // until then their licenses are not settled
		}
	}
	if needs := mt.needs(l, goesOn); needs > mt.Paid {
		mt.Paid = ms.chargeMeter(mt, l, at, goesOn, max(1, seats), needs)
	}
	ms.storeMeter(mt)
}

// chargeMeter charges a meter's unpaid uses and returns the new number of paid uses. Each use belongs to a seat and has the price of that seat's
// license: a peak takes the seats in order, and hours take them round-robin. Nothing is charged while a license is suspended;
// the period is charged once its seats belong to a license in force.
func (ms *meters) chargeMeter(mt *meter, l *Lease, at int64, goesOn bool, seats, needs int64) (paid int64) {
	p, cause := mt.pool, license.Cause{Shared: true}
	shared := mt.isShared(l, goesOn)
	if l == nil {
		l = p.index.counting[mt.Person].oldest()
	}
	if !shared {
		cause = l.cause()
	}
	allocations, _ := p.tenant.Inherited(l.allocations()) // in a large pool its seats may not have passed to the successors yet
	if mt.Person == "" {
		allocations = nil
		for _, lic := range p.Licenses() {
			if !lic.StopsTheClock() {
				allocations = append(allocations, stored.Allocation{License: lic.Number(), Overage: lic.InUse.Overage})
			}
		}
	}
	if !mt.byHours() && p.Merged() {
		allocations = slices.DeleteFunc(slices.Clone(allocations), func(s stored.Allocation) bool { return !p.tenant.License(s.License).Meters(at) })
		if chargeable := stored.Sum(allocations).Overage; mt.Person == "" || chargeable == 0 {
			needs = max(mt.Paid, min(needs, chargeable))
		}
	}
	if !mt.byHours() || !p.Merged() {
		seats = needs
	}
	for _, part := range ms.decider.assignUses(l, allocations, seats, mt.Paid, needs) {
		if part.License.Meters(at) {
			ms.charges.charge(part.License, l, cause, part.Seats)
		}
	}
	return needs
}

// chargeHoursBegun charges the hours that meterPause has delayed, before their terms change.
func (ms *meters) chargeHoursBegun(p *Pool) {
	if mt, now := p.meter(), ms.Now; mt != nil && mt.byHours() && mt.Seats > 0 && now < mt.UntilMillis {
		mt.run(now)
		ms.topUp(mt, nil, now, false)
	}
}

func (ms *meters) storeMeter(mt *meter) {
	ms.put(layout.Key48(nil, layout.PrefixMeter, mt.pool.tenant.Number, mt.number), &mt.Meter)
	ms.Timers.Set(mt.timerID(), mt.due())
}

// isShared reports whether a charge by topUp is for several leases at once. A lease that raises a peak is the sole cause of that charge.
func (mt *meter) isShared(l *Lease, goesOn bool) bool {
	set := mt.pool.index.counting[mt.Person]
	if mt.Person != "" || set == nil || l != nil && !mt.byHours() {
		return false
	}
	return len(set.leases) > 1 || l != nil && !goesOn // l has just left the others
}

func (s *leaseSet) oldest() (first *Lease) {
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
	for _, end := range [...]int64{mt.UntilMillis, mt.pool.Boundary} {
		if mt.pool.Merged() && mt.ChangedMillis+max(0, left) < end && mt.ChangedMillis < end-1 {
			due = min(due, end-1)
		}
	}
	return due
}

// turnMeter brings a meter up to the time at which it is due.
func (ms *meters) turnMeter(mt *meter, at int64) {
	p := mt.pool
	mt.run(at)
	if set := p.index.counting[mt.Person]; set != nil && at >= mt.UntilMillis && mt.Person != "" && p.tenant.spansPools() {
		for _, l := range byID(set.leases) {
			if l.pool == p {
				ms.pools.avoidOverage(l)
			}
		}
	}
	set := p.index.counting[mt.Person]
	switch {
	case at < mt.UntilMillis:
		ms.topUp(mt, nil, at, true)
		return
	case set == nil:
		ms.dropMeter(mt)
		return
	}
	ms.topUp(mt, nil, at, false)
	mt.UntilMillis, mt.Paid, mt.SeatMillis, mt.BusyMillis, mt.Floor = p.PeriodEnd(at), 0, 0, 0, 0
	if p.Merged() && mt.Person != "" {
		ms.reconsider(byID(set.leases), at, nil)
		ms.storeMeter(mt)
		return
	}
	ms.topUp(mt, nil, at, true)
}

func (ms *meters) dropMeter(mt *meter) {
	p := mt.pool
	delete(p.index.meters, mt.Person)
	delete(p.tenant.seats.meters, mt.number)
	ms.Timers.Set(mt.timerID(), calendar.Never)
	ms.Store.Delete(layout.Key48(nil, layout.PrefixMeter, p.tenant.Number, mt.number))
}

// closeMeters ends the periods of a pool's meters, and returns them. Its leases begin to count anew when they are reviewed.
func (ms *meters) closeMeters(p *Pool) []*meter {
	if p.index == nil {
		return nil
	}
	meters := slices.SortedFunc(maps.Values(p.index.meters), func(a, b *meter) int { return cmp.Compare(a.number, b.number) })
	for _, mt := range meters {
		if set := p.index.counting[mt.Person]; set != nil {
			for _, l := range byID(set.leases) {
				ms.stopCounting(l, ms.Now)
				ms.Timers.Set(l.timerID(), calendar.Never)
			}
		}
		ms.dropMeter(mt)
	}
	return meters
}

// balanceMeters updates a pool's meters to count the seats in use above the commitment.
func (ms *meters) balanceMeters(p *Pool) {
	ix, now := p.index, ms.Now
	for ix.exempt > 0 && ix.exempt > p.unusedCommitted() {
		l := ix.exempted.At(ix.exempted.Size - 1)
		seats := min(l.extra.Exempt, ix.exempt-p.unusedCommitted())
		ms.ledger.changeLease(l, func(x *stored.Extra) { x.Exempt -= seats })
		ms.topUpPerson(ix.meters[l.extra.Person], l, now)
	}
	raiser := ix.raiser
	ix.raiser = nil
	if raiser != nil && (raiser.pool != p || !raiser.extra.Counting) {
		raiser = nil
	}
	if mt := p.meter(); mt != nil && now < mt.UntilMillis && mt.isBehind(raiser != nil) {
		mt.run(now)
		ms.topUp(mt, raiser, now, true)
	}
}

// isBehind reports whether a pool's meter counts the wrong number of seats, or has uses to charge now. raised says that a lease has just begun to count.
func (mt *meter) isBehind(raised bool) bool {
	seats := mt.pool.countedSeats("")
	if seats != mt.Seats {
		return true
	}
	leftToTimer := mt.byHours() && mt.Paid != 0 && !raised // see meterPause
	return seats > 0 && mt.needs(nil, true) > mt.Paid && !leftToTimer
}
