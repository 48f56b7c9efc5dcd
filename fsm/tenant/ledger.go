package tenant

import (
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/audit"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/keys"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/plant"
)

// changeLease changes what a live lease has beyond a plain one. The lease is not counted meanwhile.
func (m *Machine) changeLease(l *lease, change func(x *leaseExtra)) {
	l.untrack()
	change(l.extras())
	l.track()
	m.state.touchLease(l)
}

// annotate is changeLease for fields that nothing counts. The lease may be about to end.
func (m *Machine) annotate(l *lease, change func(x *leaseExtra)) {
	change(l.extra)
	m.state.touchLease(l)
}

// extendTo lets a lease last at least until a time.
func (m *Machine) extendTo(l *lease, at int64) {
	l.expires = max(l.expires, at)
	m.state.touchLease(l)
}

// placeLease counts a lease in the pool that it has just got its seats from.
func (m *Machine) placeLease(l *lease) {
	l.track()
	m.state.schedule(l)
	m.state.touchLease(l)
	m.occupy(l, 1)
}

// changePool gives a lease whose seats have been freed some of another pool.
func (m *Machine) changePool(l *lease, p *pool, x *leaseExtra, stakes []stake) {
	m.state.unschedule(l)
	for _, s := range l.stakes() {
		m.state.uncountHandedOver(l.pool.tenant.supply(s.License))
	}
	l.pool, l.extra, l.takenOver = p, x, 0
	l.assign(stakes)
	m.placeLease(l)
	m.countPeaks(l, false)
}

// reallocate gives a live lease other seats of its pool, as many as it had.
func (m *Machine) reallocate(l *lease, stakes []stake) {
	commit := l.commit
	l.untrack()
	m.move(l, stakes)
	l.takenOver = max(0, l.takenOver+l.commit-commit)
	if l.pool.pooled {
		m.stir(l.pool)
	}
	if l.pool.timed() && l.commit < commit {
		x := l.extras()
		x.Demoted, x.DemotedMillis = l.demoted()+int64(commit-l.commit), m.state.Now
	}
	if x := l.extra; x != nil && l.pool.timed() {
		x.Uncounted = min(x.Uncounted, int64(l.overage))
	}
	if l.extra != nil || l.pool.seating != nil {
		m.retrack(l)
	}
}

// recountLeases works out anew which rules the seats of some leases count for. The first has the first choice of reservations.
func (m *Machine) recountLeases(leases ...*lease) {
	for _, l := range leases {
		l.untrack()
	}
	for _, l := range leases {
		m.retrack(l)
	}
}

// withdrawLease is the first of a lease's three last steps: it counts for no rule, meter or set of sharers any more.
func (m *Machine) withdrawLease(l *lease) {
	l.untrack()
	m.state.timers.Set(l.timerID(), calendar.Never)
	m.free(l.pool, l.extra.Tallies, l.extra.Generation)
}

// vacateSeats is the second: its seats are free.
func (m *Machine) vacateSeats(l *lease) {
	m.occupy(l, -1)
	m.stir(l.pool)
}

// closeLease is the third: its record goes to the ended leases.
func (m *Machine) closeLease(l *lease, reason core.EndReason) {
	t, now := l.pool.tenant, m.state.Now
	t.leases.remove(l)
	t.letGo(l)
	m.state.unschedule(l)
	if l.byClient {
		m.state.intents.Ended(l.key, l.intent, l.id, now)
	}
	l.ended = true
	if l.stored {
		m.keyBytes = layout.Key48(m.keyBytes, layout.PrefixLease, t.number, l.id)
		m.store.Delete(m.keyBytes)
	}
	r := &m.record
	l.record(r)
	r.EndedMillis, r.End = now, reason
	m.keyBytes = endedKey(m.keyBytes, now/calendar.Hour, t.number, l.id)
	m.bytes = r.encode(m.bytes, m.store.Format())
	m.store.Add(m.keyBytes, m.bytes)
}

// giveAway takes seats from a withdrawn lease for one that has shared them, and returns them. Seats that are paid for go first.
func (m *Machine) giveAway(l *lease, commit, overage int64) (passed []stake, uncounted int64) {
	uncounted = max(0, overage-(int64(l.overage)-l.extra.Uncounted))
	rest, passed := divided(l.stakes(), commit, overage)
	m.reassign(l, rest)
	l.extra.Uncounted -= uncounted
	l.takenOver = min(l.takenOver, l.commit)
	return passed, uncounted
}

// receiveSeats gives such seats to a live lease, whose overage is then free until a time.
func (m *Machine) receiveSeats(l *lease, passed []stake, uncounted, freeUntil int64) {
	l.untrack()
	m.reassign(l, joined(l.stakes(), passed...))
	l.extra.Uncounted, l.extra.FreeUntilMillis = l.extra.Uncounted+uncounted, freeUntil
	m.retrack(l)
}

// letGo is the reverse of hold.
func (t *tenant) letGo(l *lease) {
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

// hold lists a live lease as its user's newest.
func (t *tenant) hold(l *lease) {
	if l.older = t.held[l.user]; l.older != nil {
		l.older.newer = l
	}
	container.Set(&t.held, l.user, l)
}

// grant creates the lease. x may be nil.
func (m *Machine) grant(t *tenant, k *keys.Key, lic *supply, c *license.Checkout, commit, overage int64, x *leaseExtra) *lease {
	s := m.state
	t.leaseSequence++
	t.use(k, lic)
	if k.InRuns {
		t.endRuns(k, c, m.state.Now)
	}
	l := &lease{
		id: t.leaseSequence, pool: lic.pool, supply: lic, key: k,
		user: c.User, hostname: c.Caller.Hostname, fingerprint: c.Caller.Fingerprint, notes: notesOf(string(c.Metadata), m.versionOf(c)),
		issued: s.Now, expires: firstExpiry(s.Now, c.TTLMillis), ttl: int32(c.TTLMillis),
		intent: c.Intent, byClient: c.IntentByClient, bodyHash: c.BodyHash,
		commit: int32(commit), overage: int32(overage), extra: x,
	}
	if l.borrowed() {
		l.expires = 0
		m.lend(l, c.Options.BorrowMillis)
	}
	if p := l.pool; l.ttl > p.LongestTTL && p.pooled && !l.borrowed() {
		p.LongestTTL = l.ttl
		m.keepPool(p)
	}
	t.leases.add(l)
	t.hold(l)
	m.placeLease(l)
	s.intents.Granted(k, l.intent, l.byClient, l.id, l.issued)
	s.touchTenant(t)
	if s.seriesOf(lic).CountGrant(c.User, overage > 0); l.weighed() != nil {
		l.run().Checkouts++
	}
	if overage > 0 || x != nil && x.Stakes != nil {
		m.countPeaks(l, true)
	}

	m.describeLease(audit.ActionCheckout, audit.Success, l)
	m.entry.Address, m.entry.LibVersion, m.entry.Binary = c.Caller.Address, c.Caller.LibVersion, c.Caller.Binary
	m.recordAudit(t)
	if plant.On(plant.MachinePanic) && c.User == plant.MachinePanic {
		panic("planted")
	}
	return l
}

// lend lets a borrowed lease last for so long from now, as far as its pool's licenses will have its seats: those that
// follow, and those that renew themselves. It never shortens a lease, as the earlier token stays valid.
func (m *Machine) lend(l *lease, millis int64) {
	p, now := l.pool, m.state.Now
	until := now + millis
	if !p.pooled && l.supply.EndMillis > now {
		until = min(until, l.supply.EndMillis)
	}
	for at := p.boundary; at < until; at = p.boundaryAfter(at) {
		until = min(until, at+m.daysLentAt(l, at)*calendar.Day)
	}
	m.extendTo(l, until)
	l.extra.Shortened = p.pooled && l.expires < now+millis
}

// move gives an untracked lease other seats, in the counters of its licenses too.
func (m *Machine) move(l *lease, stakes []stake) {
	before := l.stakes()
	m.occupy(l, -1)
	l.assign(stakes)
	m.occupy(l, 1)
	if m.state.touchLease(l); l.pool.pooled {
		m.countPeaks(l, false)
		for _, s := range before {
			m.state.uncountHandedOver(l.pool.tenant.supply(s.License))
		}
	}
}

// passToHeirs lets the seats of a live lease pass to the heirs of their licenses.
func (m *Machine) passToHeirs(l *lease) {
	stakes, changed := l.pool.tenant.inherited(l.stakes())
	if !changed {
		return
	}
	l.untrack()
	m.move(l, stakes)
	l.track()
}

// reassign gives an untracked lease other seats of its set as its own. It shares the rest of what it counts.
func (m *Machine) reassign(l *lease, stakes []stake) {
	seats := l.seats()
	m.state.countRun(m.store, l, -1)
	l.assign(stakes)
	l.extra.Shared = seats - l.ownSeats()
	m.state.countRun(m.store, l, 1)
}

// retrack tallies an untracked lease anew, and tracks it.
func (m *Machine) retrack(l *lease) {
	p := l.pool
	p.seated()
	f := p.fit(l.asker())
	if l.extra != nil || len(f.Limits)+len(f.Reserves) > 0 {
		x := l.extras()
		before, generation := x.Tallies, x.Generation
		f.Count, f.ShareKey = l.count(), x.ShareKey
		if x.tally(p, &f, int64(l.commit), int64(l.overage)); !slices.Equal(before, x.Tallies) {
			m.free(p, before, generation)
		}
	}
	l.track()
	m.state.touchLease(l)
}

// occupy is add for the seats of a lease, and keeps the usage counters of its licenses.
func (m *Machine) occupy(l *lease, sign int64) {
	stakes := l.stakes()
	for _, s := range stakes {
		lic := l.pool.tenant.supply(s.License)
		m.state.accrue(m.store, lic)
		m.state.touchLicense(lic)
	}
	l.pool.add(stakes, sign)
	m.state.countRun(m.store, l, sign)
}

func (s *state) touchLease(l *lease) {
	if l.dirty {
		return
	}
	const fewest = 1024
	if len(s.dirtyLeases) >= max(fewest, 2*s.liveAndDirty) { // most leases end before they are written
		s.dirtyLeases = slices.DeleteFunc(s.dirtyLeases, func(l *lease) bool { return l.ended })
		s.liveAndDirty = len(s.dirtyLeases)
	}
	l.dirty = true
	s.dirtyLeases = append(s.dirtyLeases, l)
}

// restoreLease adds a stored lease, after those with lower ids. Its usage has been counted.
func (s *state) restoreLease(l *lease) {
	l.pool.tenant.leases.add(l)
	l.pool.tenant.hold(l)
	l.track()
	s.schedule(l)
	l.pool.add(l.stakes(), 1)
}
