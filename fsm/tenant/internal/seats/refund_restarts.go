package seats

import (
	"cmp"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Under a meter of time, a program that starts again while its dead lease is still there counts twice, and anybody
// may be charged for that. So each lease whose holder may have another is noted as a restart, with the meter's readings.
// When a lease turns out to have been dead, what the meters counted for it since its restart is taken back.

// restart is a stored.Restart in memory.
type restart struct {
	stored.Restart
	lease  uint64
	holder holder
}

// A user's restarts and open charges are dropped, the oldest first, when they are more than mostRemembered, or more than
// fewRemembered and older than any TTL of their pool. One dead lease is continued by up to fewRemembered restarts.
const (
	fewRemembered  = 1000
	mostRemembered = 10_000
)

// fewLooks is how many of a user's latest leases or restarts a checkout looks at.
const fewLooks = 16

// outlived reports whether to drop the oldest of a user's count restarts or open charges. p and at are its pool and time.
func (rf *refunds) outlived(count int, p *Pool, at int64) bool {
	const slack = 2 // for late expiries
	return count > mostRemembered || count > fewRemembered && (!p.Merged() || max(at, rf.LeadSince)+slack*int64(p.LongestTTL) < rf.Now)
}

// read returns the reading of a pool's meter now.
func (rf *refunds) read(p *Pool) stored.Reading {
	r := stored.Reading{AtMillis: rf.Now}
	if mt := p.meter(); mt != nil {
		now := *mt
		now.run(r.AtMillis)
		r.UntilMillis, r.SeatMillis, r.BusyMillis = now.UntilMillis, now.SeatMillis, now.BusyMillis
	}
	return r
}

func (rf *refunds) noteRestart(l *Lease) {
	metered := l.pool.Timed() && l.ownSeats() > 0 && !l.Borrowed()
	if !metered || l.alone() || !l.mayBeNeeded() {
		return
	}
	r := stored.Restart{Seats: l.ownSeats(), Overage: l.countedSeats(), From: rf.read(l.pool)}
	r.From.AtMillis = max(r.From.AtMillis, l.extra.FreeUntilMillis)
	rf.addRestart(l, r)
}

// mayBeNeeded reports whether the holder's older leases that have been silent since l began have more seats than its latest restarts. If the pool charges
// by use, only ended restarts count. It looks at up to fewLooks of each, and reports true if there are more leases.
func (l *Lease) mayBeNeeded() bool {
	var seats, since int64
	for n, o := 0, l.older; o != nil; n, o = n+1, o.older {
		if n == fewLooks || l.mayBeMeteredFor(o) {
			return true
		} else if o.holder() == l.holder() && o.lastSign() < l.issued {
			seats, since = seats+o.ownSeats(), max(since, o.lastSign())
		}
	}
	all := l.pool.tenant.restarts[l.user]
	for _, r := range all[max(0, len(all)-fewLooks):] {
		if r.holder == l.holder() && r.IssuedMillis > since && (l.pool.Timed() || r.endedBefore(l.id)) {
			seats -= r.Seats
		}
	}
	return seats > 0
}

// mayBeMeteredFor reports whether a lease may have metered overage only because an older one has died in another pool.
func (l *Lease) mayBeMeteredFor(dead *Lease) bool {
	metered := l.overage > 0 && l.pool.Timed()
	elsewhere := dead.pool != l.pool && l.pool.tenant.has(oneSupply)
	restarts := dead.lastSign() < l.issued && dead.runsLike(l)
	return metered && elsewhere && restarts
}

func (rf *refunds) addRestart(l *Lease, record stored.Restart) {
	t := l.pool.tenant
	record.License, record.Key, record.User, record.IssuedMillis = l.license.Number(), l.key.Number, l.user, l.issued
	r := &restart{record, l.id, l.holder()}
	at, _ := t.amongRestarts(l.user, l.id)
	rf.Budget -= ChangeCost + (len(t.restarts[l.user])-at)/ScanShare
	container.Set(&t.restarts, l.user, slices.Insert(t.restarts[l.user], at, r))
	rf.storeRestart(r)
	for range 2 { // so that a long list shrinks again
		if all := t.restarts[l.user]; rf.outlived(len(all), all[0].holder.pool, all[0].IssuedMillis) {
			rf.dropRestarts(t, l.user, 1)
		}
	}
}

func (rf *refunds) storeRestart(r *restart) {
	rf.put(layout.Key48(nil, layout.PrefixRestart, r.holder.pool.tenant.Number, r.lease), &r.Restart)
}

// dropRestarts drops so many of a user's restarts, the oldest first.
func (rf *refunds) dropRestarts(t *Tenant, user string, n int) {
	for _, r := range t.restarts[user][:n] {
		rf.Store.Delete(layout.Key48(nil, layout.PrefixRestart, t.Number, r.lease))
	}
	container.SetList(t.restarts, user, t.restarts[user][n:])
}

// dropRestartOf forgets that a lease is a restart.
func (rf *refunds) dropRestartOf(l *Lease) {
	t := l.pool.tenant
	if at, found := t.amongRestarts(l.user, l.id); found {
		rf.Budget -= len(t.restarts[l.user]) / ScanShare
		rf.Store.Delete(layout.Key48(nil, layout.PrefixRestart, t.Number, l.id))
		container.SetList(t.restarts, l.user, slices.Delete(t.restarts[l.user], at, at+1))
	}
}

func (t *Tenant) amongRestarts(user string, lease uint64) (at int, found bool) {
	return slices.BinarySearchFunc(t.restarts[user], lease, func(r *restart, id uint64) int { return cmp.Compare(r.lease, id) })
}

// restartOf returns the restart that a user's lease is or was, or nil.
func (t *Tenant) restartOf(user string, lease uint64) *restart {
	if at, found := t.amongRestarts(user, lease); found {
		return t.restarts[user][at]
	}
	return nil
}

func (l *Lease) asRestart() *restart { return l.pool.tenant.restartOf(l.user, l.id) }

// leavesItsSeatsSilent reports whether an ending lease has shared all its seats, and leaves them to a lease of its holder that has
// been silent since it began. Such a restart has added nothing, but the use ends with it.
func (l *Lease) leavesItsSeatsSilent() bool {
	if !l.shares() || l.ownSeats() > 0 || l.asRestart() != nil {
		return false
	}
	set := l.pool.index.shares[l.extra.ShareKey]
	if set == nil || len(set.leases) > 1 {
		return false
	}
	last := set.oldest()
	return last.holder() == l.holder() && last.lastSign() < l.issued && l.mayBeNeeded()
}

// endRestart notes that a lease ends, if it is a restart. The use has ended with it, so its dead lease counts for nobody.
func (rf *refunds) endRestart(l *Lease) {
	r, now := l.asRestart(), rf.Now
	if r == nil || r.From.AtMillis <= now && (r.Overage == 0 || r.Promoted != 0) {
		return
	}
	r.Promoted = cmp.Or(r.Promoted, now)
	if r.From.AtMillis > now { // within its free minutes
		r.From = rf.read(l.pool)
	}
	rf.storeRestart(r)
}

// notePromotion notes when a restart has no overage left. From then on, others pay for the seats that its holder has twice.
func (rf *refunds) notePromotion(l *Lease) {
	if r := l.asRestart(); r != nil && r.Overage > 0 && r.Promoted == 0 && l.overage == 0 {
		r.Promoted = rf.Now
		rf.storeRestart(r)
	}
}

// takeRestarts returns the restarts of a dead lease, each with the seats that it continued, and deducts those so that they continue
// no other lease. counted says whether the dead lease's overage was past its free minutes.
func (rf *refunds) takeRestarts(dead *Lease, counted bool) (taken []restart) {
	seats := int64(dead.commit)
	if counted {
		seats = dead.ownSeats()
	}
	if !dead.pool.Timed() || dead.Borrowed() {
		return nil
	}
	all := dead.pool.tenant.restarts[dead.user]
	first, _ := slices.BinarySearchFunc(all, dead.lastSign()+1, func(r *restart, at int64) int { return cmp.Compare(r.IssuedMillis, at) })
	rf.Budget -= (len(all) - first) / ScanShare
	for _, r := range all[first:] {
		if seats == 0 || len(taken) == fewRemembered {
			break
		} else if r.Seats == 0 || r.holder != dead.holder() {
			continue
		}
		one := *r
		one.Seats, one.To = min(seats, r.Seats), rf.read(dead.pool)
		r.Seats, rf.Budget = r.Seats-one.Seats, rf.Budget-ChangeCost
		rf.storeRestart(r)
		taken, seats = append(taken, one), seats-one.Seats
	}
	return taken
}

// withOutage adds a synthetic restart for the time in which a dead lease kept its committed seats only because an outage delayed its expiry. That time ends
// when a real restart continues them. The seats should have been free, so they are refunded like seats that counted twice.
func (rf *refunds) withOutage(dead *Lease, restarts []restart) ([]restart, error) {
	p := dead.pool
	if !p.Timed() || dead.expires >= rf.Now || rf.decider.expiry(dead) == dead.expires {
		return restarts, nil
	}
	seats, to := int64(dead.commit), rf.read(p)
	for _, r := range restarts {
		if r.From.AtMillis <= dead.expires {
			seats -= r.Seats
		} else if r.From.AtMillis < to.AtMillis {
			to = r.From
		}
	}
	if seats <= 0 {
		return restarts, nil
	}
	// The meter was not read when the lease ran out. The charges since then are an upper bound of what it has counted.
	from := stored.Reading{AtMillis: dead.expires, UntilMillis: to.UntilMillis, SeatMillis: to.SeatMillis}
	if p.Metering.Unit == core.UnitSeatHour {
		search := rf.charges.searchCharges(p, nil)
		for _, o := search.next(from.AtMillis); o != nil && o.AtMillis <= to.AtMillis; _, o = search.next(from.AtMillis) {
			if p.PeriodEnd(o.AtMillis) == to.UntilMillis {
				from.SeatMillis -= o.Left() * calendar.Hour
			}
		}
		if search.Err != nil {
			return nil, search.Err
		}
	}
	restarts = append(restarts, restart{Seats: seats, IssuedMillis: from.AtMillis, From: from, To: to})
	slices.SortStableFunc(restarts, func(a, b restart) int { return cmp.Compare(a.IssuedMillis, b.IssuedMillis) })
	return restarts, nil
}

// While other leases share the seats of a dead one, those are in use, and the crash has cost nobody anything.

// beginSharing starts the shared interval of a new lease, and of the lease that had the seats alone.
func (rf *refunds) beginSharing(l *Lease) {
	set, now := l.pool.index.shares[l.extra.ShareKey], rf.read(l.pool)
	rf.ledger.annotate(l, func(x *stored.Extra) { x.SharedInterval = &stored.SharedInterval{From: now} })
	if len(set.leases) > 2 {
		return
	}
	first, c := l, stored.SharedInterval{Seats: l.extra.Shared, From: now}
	for other := range set.leases { // a lease from another pool may be the older one
		if other != l {
			first = other
		}
	}
	if was := first.extra.SharedInterval; was != nil && first.restartedBefore(was.To.AtMillis) {
		c.Seats, c.From = max(c.Seats, was.Seats), was.From
	}
	rf.ledger.annotate(first, func(x *stored.Extra) { x.SharedInterval = &c })
}

// restartedBefore reports whether the holder of a lease may have started it again before a time.
func (l *Lease) restartedBefore(at int64) bool {
	all := l.pool.tenant.restarts[l.user]
	return slices.ContainsFunc(all[max(0, len(all)-fewLooks):], func(r *restart) bool {
		return r.holder == l.holder() && r.IssuedMillis > l.lastSign() && r.From.AtMillis < at
	})
}

// endSharing notes when an ending lease leaves another alone with their seats.
func (rf *refunds) endSharing(l *Lease) {
	set := l.pool.index.shares[l.extra.ShareKey]
	if set == nil || len(set.leases) > 1 {
		return
	}
	last := set.oldest()
	c := *cmp.Or(last.extra.SharedInterval, &stored.SharedInterval{})
	c.Seats, c.To = max(c.Seats, min(l.seats(), last.seats())), rf.read(l.pool)
	rf.ledger.annotate(last, func(x *stored.Extra) { x.SharedInterval = &c })
}

// sharedInterval returns when others shared the seats of an unseated lease, and how many. had is its number of seats before it was unseated.
func (l *Lease) sharedInterval(had int64) (c stored.SharedInterval) {
	if l.extra != nil && l.extra.SharedInterval != nil {
		c = *l.extra.SharedInterval
	}
	if l.pool.Merged() {
		c.Seats = max(c.Seats, had-l.ownSeats())
	}
	return c
}

// withoutShared returns the restarts of a dead lease of a given number of seats, without the time in which those were shared.
func withoutShared(c *stored.SharedInterval, restarts []restart, seats int64) (left []restart) {
	if c.Seats == 0 {
		return restarts
	}
	unshared := max(0, seats-c.Seats)
	for _, r := range restarts {
		before := r
		r.Seats = min(r.Seats, unshared)
		if r.Seats > 0 {
			left, unshared = append(left, r), unshared-r.Seats
		}
		before.Seats -= r.Seats
		if before.Seats == 0 {
			continue
		}
		after := before
		before.To, before.Cut = c.From, true
		before.To.AtMillis--
		left = append(left, before)
		if c.To != (stored.Reading{}) {
			if after.From.AtMillis < c.To.AtMillis {
				after.From = c.To
			}
			left = append(left, after)
		}
	}
	return left
}
