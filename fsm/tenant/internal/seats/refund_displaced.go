package seats

import (
	"cmp"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/charges"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/supply"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// In a pool that charges by use, a program that restarts on committed seats pays nothing, but together with its dead lease it may push another checkout
// into overage. When the first lease turns out to be dead, that displaced lease continues its seats as the holder would.
//
// Once the restart has ended, so has the use, and all the dead lease's committed seats that it continued are free for others.
//
// This adds no work to a checkout. A lease is noted as a restart when it ends, or when an earlier lease of its holder does.

// noteOverage notes that a lease is charged, or will be after its free minutes.
func (rf *refunds) noteOverage(l *Lease) {
	if p := l.pool; p.Merged() && !p.Timed() && l.id > p.LastOverage {
		p.LastOverage = l.id
		rf.ledger.storePool(p)
	}
}

// noteCommittedRestart notes a lease as a restart if its committed seats may have sent somebody to overage.
func (rf *refunds) noteCommittedRestart(l *Lease) {
	if l.pool.LastOverage > l.id && l.commit > l.takenOver && l.mayContinueAUse() && l.asRestart() == nil {
		rf.addRestart(l, l.committedRestart())
	}
}

// mayContinueAUse reports whether a lease that is counted by use may be the restart of a live one.
func (l *Lease) mayContinueAUse() bool {
	return l.older != nil && l.pool.Merged() && !l.pool.Timed() && !l.Borrowed()
}

// noteEndedUse notes that a lease ends which may be a restart.
func (rf *refunds) noteEndedUse(l *Lease) {
	p := l.pool
	r, noted := l.committedRestart(), l.asRestart()
	if noted != nil {
		r = noted.Restart
	} else if !l.mayBeNeeded() {
		return
	}
	r.Seats, r.Overage = r.Seats+int64(l.overage), int64(l.overage)
	r.To, r.LastLease = rf.read(p), p.tenant.LeaseSequence
	if noted != nil {
		noted.Restart = r
		rf.storeRestart(noted)
	} else if r.Seats > 0 {
		rf.addRestart(l, r)
	}
}

func (l *Lease) committedRestart() stored.Restart {
	r := stored.Restart{Seats: int64(l.commit - l.takenOver), From: stored.Reading{AtMillis: l.issued}}
	if l.extra != nil {
		for _, t := range l.extra.RuleUses {
			if t.Reserved {
				r.Reserved += t.Seats
			}
		}
	}
	return r
}

// noteRelief notes that a displaced lease is about to take over committed seats. If it is itself a restart, its holder held them twice.
func (rf *refunds) noteRelief(l *Lease, seats int64) {
	rf.noteCommittedRestart(l)
	if l.older == nil {
		return
	}
	if r := l.asRestart(); r != nil {
		r.Seats += seats
		rf.storeRestart(r)
		return
	}
	rf.addRestart(l, stored.Restart{Seats: seats, From: stored.Reading{AtMillis: l.issued}})
}

const (
	mostDisplacing = 32  // live restarts of one dead lease, and ended ones
	mostRelieved   = 256 // displaced leases of one dead lease that are within their free minutes
)

// displacement is what the committed restarts of a dead lease have cost others.
type displacement struct {
	dead      *Lease
	shared    stored.SharedInterval
	passed    int64    // committed seats that it has passed to those who share them
	reserves  []uint32 // the reservations that name it
	strangers bool     // some displaced lease matches none of those reservations
	restarts  []*restart
	covers    map[*restart][]cover // covers that had not ended at the latest displaced lease's checkout
	spent     map[*restart]int64   // the most seats that were used at once

	search  *chargeSearch
	last    Lease          // id and issue time of the latest displaced lease found
	pricier []charges.List // for pricierThan
}

// cover is the seats of a restart that a displaced lease would have had until a time. beside counts the seats that were already used.
type cover struct {
	of                   *restart
	seats, beside, until int64
}

// displacementBy finds the restarts of a dead lease in a pool that counts by use.
func (rf *refunds) displacementBy(dead *Lease) (displacement, error) {
	d, p := displacement{dead: dead}, dead.pool
	if p.LastOverage <= dead.id || p.Timed() || dead.ending(rf.Now) != nil {
		return d, nil
	}
	for l, found := dead.newer, 0; l != nil && found < mostDisplacing; l = l.newer {
		rf.Budget--
		if l.issued > dead.lastSign() && l.commit > 0 && l.holder() == dead.holder() {
			rf.noteCommittedRestart(l)
			if r := l.asRestart(); r != nil && r.Seats > 0 {
				found++
			}
			rf.Budget -= 2
		}
	}
	rf.Budget -= len(p.tenant.restarts[dead.user]) / ScanShare
	looked := map[bool]int{}
	for _, r := range p.tenant.restarts[dead.user] {
		ended := r.To != stored.Reading{}
		if !r.follows(dead) || r.Seats == 0 || looked[ended] == mostDisplacing {
			continue
		}
		l, err := rf.liveOrEnded(p, core.LeaseID(r.lease))
		if err != nil {
			return d, err
		}
		looked[ended]++
		if l != nil && dead.leavesTo(l) {
			d.restarts = append(d.restarts, r)
		}
	}
	if len(d.restarts) > 0 {
		d.reserves = p.match(dead.requester()).Reserves
	}
	return d, nil
}

// room returns how many of the dead lease's committed seats its pool has had for a checkout at a time; the commitment may have shrunk.
func (d *displacement) room(at int64) int64 {
	p, seats := d.dead.pool, int64(d.dead.commit)+d.passed
	if at < p.ShrunkMillis {
		return seats
	}
	return max(0, p.Limit().CommitQty-p.seats.Commit+seats)
}

// nextToContinue returns the next open charge of a dead lease's user, or the next charge to a displaced lease who may have had one of
// its seats; nil: there is none. free says since when each of its committed seats is free, ascending.
func (rf *refunds) nextToContinue(d *displacement, free []int64, overage int64) *openCharge {
	for {
		since := d.coversFrom()
		if overage == 0 {
			since = max(since, free[0])
			if d.room(since) == 0 {
				since = calendar.Never
			}
		}
		own, o := d.search.next(since)
		if o == nil {
			if own == nil || own.holder == d.dead.holder() {
				return own
			}
			if len(d.restarts) == 0 || own.holder.pool != d.dead.pool {
				continue
			}
			o = d.search.Read(own.at, own.sequence) // the same user with another key
		}
		if o.Left() == 0 || uint64(o.LeaseID) < d.restarts[0].lease {
			continue
		}
		l, err := rf.liveOrEnded(d.dead.pool, o.LeaseID)
		if err != nil {
			d.search.Err = err
		} else if l != nil && l.holder() != d.dead.holder() {
			d.last.id, d.last.issued = l.id, l.issued
			return &openCharge{sequence: o.Sequence, holder: l.holder(), lease: l.id, at: o.AtMillis, issued: l.issued, uses: o.Left(), displaced: l}
		}
	}
}

// coversFrom returns the first time after the latest displaced lease's checkout at which a restart has a seat that is not used.
func (d *displacement) coversFrom() int64 {
	first := calendar.Never
	for _, r := range d.restarts {
		used, returned := int64(0), calendar.Never
		container.SetList(d.covers, r, slices.DeleteFunc(d.covers[r], func(one cover) bool { return one.until <= d.last.issued }))
		d.search.cs.Budget -= len(d.covers[r]) / ScanShare
		for _, one := range d.covers[r] {
			used, returned = used+one.seats, min(returned, one.until)
		}
		if ended := r.endedBefore(d.last.id); used < d.seatsOf(r, ended) {
			first = min(first, r.IssuedMillis)
		} else if !ended && r.To != (stored.Reading{}) && used < d.seatsOf(r, true) {
			first = min(first, r.To.AtMillis)
		}
		first = min(first, returned)
	}
	return first
}

// endedBefore reports whether a restart had ended at the checkout of a lease.
func (r *restart) endedBefore(lease uint64) bool {
	return r.To != stored.Reading{} && lease > r.LastLease
}

// follows reports whether the holder of a dead lease began a restart after that lease's last sign of life.
func (r *restart) follows(dead *Lease) bool {
	return r.holder == dead.holder() && r.lease >= dead.id && r.IssuedMillis > dead.lastSign()
}

// seatsOf returns how many seats a restart keeps from others: those that it has, or after its end those of the dead lease.
func (d *displacement) seatsOf(r *restart, ended bool) int64 {
	if ended {
		return min(r.Seats, int64(d.dead.commit)+d.passed)
	}
	return r.Seats - r.Overage
}

// coversFor returns how many of its committed seats each restart has kept from a displaced lease, up to so many in all.
func (rf *refunds) coversFor(d *displacement, l *Lease, most int64) (covers []cover, seats int64) {
	p := d.dead.pool
	rf.Budget -= quoteCost + len(d.restarts)
	stranger := false // l matches none of the dead lease's reservations
	if len(d.reserves) > 0 {
		rf.Budget -= p.ruleCost()
		stranger = !slices.ContainsFunc(p.match(l.requester()).Reserves, func(rule uint32) bool { return slices.Contains(d.reserves, rule) })
	}
	d.strangers = d.strangers || stranger
	for _, r := range d.restarts {
		one := cover{of: r}
		if seats == most || r.lease >= l.id || r.To != (stored.Reading{}) && stranger { // no restart is left to fill the reservation
			continue
		}
		for _, earlier := range d.covers[r] {
			if earlier.until > l.issued {
				one.beside += earlier.seats
			}
		}
		one.seats = d.seatsOf(r, r.endedBefore(l.id)) - one.beside
		if stranger {
			one.seats -= r.Reserved
		}
		one.seats = min(one.seats, most-seats)
		if one.seats > 0 && suits(p.tenant.License(r.License).Succeeded(), l) {
			covers, seats = append(covers, one), seats+one.seats
		}
	}
	return covers, seats
}

// renoteRestart keeps a lease of the holder noted as a restart when it gets committed seats that an earlier restart kept from it.
// The earlier restart may have died too.
func (rf *refunds) renoteRestart(d *displacement, id uint64, most, until int64) {
	if len(d.restarts) == 0 || d.restarts[0].lease >= id {
		return
	}
	l, err := rf.liveOrEnded(d.dead.pool, core.LeaseID(id))
	d.search.Err = cmp.Or(d.search.Err, err)
	if l == nil {
		return
	}
	covers, seats := rf.coversFor(d, l, most)
	d.useCovers(covers, seats, until)
	if until != stillHeld {
		rf.relieve(l.asRestart(), seats)
	} else if seats > 0 {
		rf.noteRelief(l, seats)
	}
}

// useCovers notes that a displaced lease has taken a given number of seats of some covers until a time.
func (d *displacement) useCovers(covers []cover, seats, until int64) {
	for _, one := range covers {
		one.seats, one.until = min(one.seats, seats), until
		if one.seats > 0 {
			container.Set(&d.covers, one.of, append(d.covers[one.of], one))
			container.Set(&d.spent, one.of, max(d.spent[one.of], one.beside+one.seats))
			seats -= one.seats
		}
	}
}

// suits reports whether a license is for the version and the user of a lease.
func suits(lic *supply.License, l *Lease) bool {
	return lic.Covers(l.licensedVersion()) && isOpenTo(lic, l)
}

// relieveUncharged lets displaced leases that are within their free minutes go on with what is left of a dead lease's seats.
// It returns the overage seats that are left then.
func (rf *refunds) relieveUncharged(d *displacement, commit, overage int64) int64 {
	ix := d.dead.pool.index
	if len(d.restarts) == 0 || ix == nil || ix.uncounted == 0 || commit+overage == 0 {
		return overage
	}
	var others []*Lease
	for h, leases := range ix.metered {
		for l := range leases {
			rf.Budget--
			if h != d.dead.holder() && l.id > d.restarts[0].lease && l.extra.Uncounted > 0 {
				others = append(others, l)
			}
		}
	}
	slices.SortFunc(others, oldestFirst)
	for _, l := range others[:min(len(others), mostRelieved)] {
		covers, seats := rf.coversFor(d, l, l.extra.Uncounted)
		taken := min(commit, seats, d.room(l.issued))
		paid := min(overage, seats-taken)
		if taken+paid > 0 {
			rf.continueUncounted(l, d.dead, taken, paid)
			d.useCovers(covers, taken+paid, stillHeld)
			commit, overage = commit-taken, overage-paid
		}
	}
	return overage
}

// spendRestarts deducts from each restart the seats that displaced leases took, so that they don't count for another dead lease.
func (rf *refunds) spendRestarts(d *displacement) {
	for _, r := range d.restarts {
		if d.spent[r] > 0 {
			r.Seats -= d.spent[r]
			r.Overage = min(r.Overage, r.Seats)
			rf.storeRestart(r)
		}
	}
}
