package seats

import (
	"cmp"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/audit"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/keys"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/supply"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/plant"
)

// changeLease changes a live lease's extras. The lease is untracked while change runs.
func (lg *Ledger) changeLease(l *Lease, change func(x *stored.Extra)) {
	l.untrack()
	change(l.extras())
	l.track()
	lg.touchLease(l)
}

// annotate is changeLease for fields that the pool index does not count. The lease may be about to end.
func (lg *Ledger) annotate(l *Lease, change func(x *stored.Extra)) {
	change(l.extra)
	lg.touchLease(l)
}

// extendTo lets a lease last at least until a time.
func (lg *Ledger) extendTo(l *Lease, at int64) {
	l.expires = max(l.expires, at)
	lg.touchLease(l)
}

// placeLease counts a lease in the pool that has just granted its seats.
func (lg *Ledger) placeLease(l *Lease) {
	l.track()
	lg.schedule(l)
	lg.touchLease(l)
	lg.occupy(l, 1)
}

// changePool moves a lease whose seats have been freed to another pool.
func (lg *Ledger) changePool(l *Lease, p *Pool, x *stored.Extra, allocations []stored.Allocation) {
	lg.unschedule(l)
	for _, s := range l.allocations() {
		lg.uncountHandedOver(l.pool.tenant.License(s.License))
	}
	l.pool, l.extra, l.takenOver = p, x, 0
	l.assign(allocations)
	lg.placeLease(l)
	lg.countPeaks(l, false)
}

// reallocate replaces a live lease's allocations within its pool, keeping its number of seats.
func (lg *Ledger) reallocate(l *Lease, allocations []stored.Allocation) {
	commit := l.commit
	l.untrack()
	lg.replaceAllocations(l, allocations)
	l.takenOver = max(0, l.takenOver+l.commit-commit)
	if l.pool.Merged() {
		lg.markDirty(l.pool)
	}
	if l.pool.Timed() && l.commit < commit {
		x := l.extras()
		x.Demoted, x.DemotedMillis = l.demoted()+int64(commit-l.commit), lg.Now
	}
	if x := l.extra; x != nil && l.pool.Timed() {
		x.Uncounted = min(x.Uncounted, int64(l.overage))
	}
	if l.extra != nil || l.pool.index != nil {
		lg.retrack(l)
	}
}

// recountLeases recomputes the rule usage of leases. They take reserved seats in the order given.
func (lg *Ledger) recountLeases(leases ...*Lease) {
	for _, l := range leases {
		l.untrack()
	}
	for _, l := range leases {
		lg.retrack(l)
	}
}

// withdrawLease is the first of three steps that end a lease. It removes the lease from rule usage, meters and its set of sharers.
func (lg *Ledger) withdrawLease(l *Lease) {
	l.untrack()
	lg.Timers.Set(l.timerID(), calendar.Never)
	lg.freeRoom(l.pool, l.extra.RuleUses, l.extra.Generation)
}

// vacateSeats is the second step in ending a lease. It frees the seats.
func (lg *Ledger) vacateSeats(l *Lease) {
	lg.occupy(l, -1)
	lg.markDirty(l.pool)
}

// closeLease is the last step in ending a lease. It moves the record to the ended leases.
func (lg *Ledger) closeLease(l *Lease, reason core.EndReason) {
	t, now := l.pool.tenant, lg.Now
	t.leases.remove(l)
	t.unlink(l)
	lg.unschedule(l)
	if l.byClient {
		lg.Intents.Ended(l.key, l.intent, l.id, now)
	}
	l.ended = true
	if l.stored {
		lg.keyBytes = layout.Key48(lg.keyBytes, layout.PrefixLease, t.Number, l.id)
		lg.Store.Delete(lg.keyBytes)
	}
	r := &lg.record
	l.record(r)
	r.EndedMillis, r.End = now, reason
	lg.keyBytes = stored.EndedKey(lg.keyBytes, now/calendar.Hour, t.Number, l.id)
	lg.bytes = r.Encode(lg.bytes, lg.Format)
	lg.Store.Add(lg.keyBytes, lg.bytes)
}

// giveAway takes seats from a withdrawn lease for one that has shared them, and returns them. Seats that are paid for go first.
func (lg *Ledger) giveAway(l *Lease, commit, overage int64) (passed []stored.Allocation, uncounted int64) {
	uncounted = max(0, overage-(int64(l.overage)-l.extra.Uncounted))
	rest, passed := stored.Divided(l.allocations(), commit, overage)
	lg.resplit(l, rest)
	l.extra.Uncounted -= uncounted
	l.takenOver = min(l.takenOver, l.commit)
	return passed, uncounted
}

// receiveSeats adds seats from giveAway to a live lease, whose overage is then free until freeUntil.
func (lg *Ledger) receiveSeats(l *Lease, passed []stored.Allocation, uncounted, freeUntil int64) {
	l.untrack()
	lg.resplit(l, stored.Joined(l.allocations(), passed...))
	l.extra.Uncounted, l.extra.FreeUntilMillis = l.extra.Uncounted+uncounted, freeUntil
	lg.retrack(l)
}

// unlink is the reverse of link.
func (t *Tenant) unlink(l *Lease) {
	if l.older != nil {
		l.older.newer = l.newer
	}
	switch {
	case l.newer != nil:
		l.newer.older = l.older
	case l.older != nil:
		t.held[l.user] = l.older
	default:
		delete(t.held, l.user)
	}
	l.older, l.newer = nil, nil
}

// link lists a live lease as its user's newest.
func (t *Tenant) link(l *Lease) {
	l.older = t.held[l.user]
	if l.older != nil {
		l.older.newer = l
	}
	container.Set(&t.held, l.user, l)
}

// grant creates the lease. x may be nil.
func (lg *Ledger) grant(t *Tenant, k *keys.Key, lic *supply.License, c *license.Checkout, commit, overage int64, x *stored.Extra) *Lease {
	t.LeaseSequence++
	t.Keys.Usual = k
	t.Use(lic)
	if k.InRuns {
		lg.Host.Granted(t, k, c)
	}
	l := &Lease{
		id: t.LeaseSequence, pool: PoolOf(lic), license: lic, key: k,
		user: c.User, hostname: c.Caller.Hostname, fingerprint: c.Caller.Fingerprint, notes: notesOf(string(c.Metadata), lg.decider.versionOf(c), lg.person),
		issued: lg.Now, expires: firstExpiry(lg.Now, c.TTLMillis), ttl: int32(c.TTLMillis),
		intent: c.Intent, byClient: c.IntentByClient, bodyHash: c.BodyHash,
		commit: int32(commit), overage: int32(overage), extra: x,
	}
	if l.Borrowed() {
		l.expires = 0
		lg.lend(l, c.Options.BorrowMillis)
	}
	if p := l.pool; l.ttl > p.LongestTTL && p.Merged() && !l.Borrowed() {
		p.LongestTTL = l.ttl
		lg.storePool(p)
	}
	t.leases.add(l)
	t.link(l)
	lg.placeLease(l)
	lg.Intents.Granted(k, l.intent, l.byClient, l.id, l.issued)
	lg.Host.TouchTenant(t)
	lg.decider.SeriesOf(lic).CountGrant(cmp.Or(lg.person, c.User), overage > 0)
	if l.weighed() != nil {
		l.run().Checkouts++
	}
	if overage > 0 || x != nil && x.Allocations != nil {
		lg.countPeaks(l, true)
	}

	lg.describeLease(audit.ActionCheckout, audit.Success, l)
	lg.entry.Address, lg.entry.LibVersion, lg.entry.Binary = c.Caller.Address, c.Caller.LibVersion, c.Caller.Binary
	lg.recordAudit(t)
	if plant.On(plant.MachinePanic) && c.User == plant.MachinePanic {
		panic("planted")
	}
	return l
}

// lend extends a borrowed lease to millis past the clock, as far as its pool's licenses will cover its seats, including later licenses and those
// that renew automatically. It never shortens a lease, because the earlier token stays valid.
func (lg *Ledger) lend(l *Lease, millis int64) {
	p, now := l.pool, lg.Now
	until := now + millis
	if !p.Merged() && l.license.EndMillis > now {
		until = min(until, l.license.EndMillis)
	}
	lg.extendTo(l, lg.decider.lendable(l, until))
	l.extra.Shortened = p.Merged() && l.expires < now+millis
}

// replaceAllocations replaces an untracked lease's allocations and updates the counters of its licenses.
func (lg *Ledger) replaceAllocations(l *Lease, allocations []stored.Allocation) {
	before := l.allocations()
	lg.occupy(l, -1)
	l.assign(allocations)
	lg.occupy(l, 1)
	lg.touchLease(l)
	if l.pool.Merged() {
		lg.countPeaks(l, false)
		for _, s := range before {
			lg.uncountHandedOver(l.pool.tenant.License(s.License))
		}
	}
}

// passToSuccessors lets the seats of a live lease pass to the successors of their licenses.
func (lg *Ledger) passToSuccessors(l *Lease) {
	allocations, changed := l.pool.tenant.Inherited(l.allocations())
	if !changed {
		return
	}
	l.untrack()
	lg.replaceAllocations(l, allocations)
	l.track()
}

// resplit changes which seats of its sharing set an untracked lease owns. The rest of its seats count as shared.
func (lg *Ledger) resplit(l *Lease, allocations []stored.Allocation) {
	seats := l.seats()
	lg.countRun(l, -1)
	l.assign(allocations)
	l.extra.Shared = seats - l.ownSeats()
	lg.countRun(l, 1)
}

// retrack recomputes the rule usage of an untracked lease, and tracks it.
func (lg *Ledger) retrack(l *Lease) {
	p := l.pool
	p.indexed()
	f := p.match(l.requester())
	if l.extra != nil || len(f.Limits)+len(f.Reserves) > 0 {
		x := l.extras()
		before, generation := x.RuleUses, x.Generation
		f.Count, f.ShareKey = l.Count(), x.ShareKey
		countRules(x, p, &f, int64(l.commit), int64(l.overage))
		if !slices.Equal(before, x.RuleUses) {
			lg.freeRoom(p, before, generation)
		}
	}
	l.track()
	lg.touchLease(l)
}

// occupy calls Pool.add for the seats of a lease, and updates the usage counters of its licenses.
func (lg *Ledger) occupy(l *Lease, sign int64) {
	allocations := l.allocations()
	for _, s := range allocations {
		lic := l.pool.tenant.License(s.License)
		lg.accrue(lic)
		lg.touchLicense(lic)
	}
	l.pool.add(allocations, sign)
	lg.countRun(l, sign)
}
