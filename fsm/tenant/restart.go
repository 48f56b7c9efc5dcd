package tenant

import (
	"cmp"
	"encoding/binary"
	"maps"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Under a meter of time, a program that starts again while its dead lease is still there counts twice, and anybody
// may be charged for that. So each lease whose holder may have another is noted as a restart, with the meter's readings.
// When a lease turns out to have been dead, what the meters counted for it since its restart is taken back.

// restart is a restartRecord in memory.
type restart struct {
	restartRecord
	lease  uint64
	holder holder
}

// A user's restarts and open charges are dropped, the oldest first, when they are more than mostKept, or more than
// fewKept and older than any TTL of their pool. One dead lease is continued by up to fewKept restarts.
const (
	fewKept  = 1000
	mostKept = 10_000
)

// fewLooks is how many of a user's latest leases or restarts a checkout looks at.
const fewLooks = 16

// outlived reports whether the oldest of so many restarts or open charges of a user, which is of a pool and a time, is to be dropped.
func (m *Machine) outlived(count int, p *pool, at int64) bool {
	const slack = 2 // for late expiries
	return count > mostKept || count > fewKept && (!p.pooled || max(at, m.state.leadSince)+slack*int64(p.LongestTTL) < m.state.Now)
}

// read returns the reading of a pool's meter now.
func (m *Machine) read(p *pool) reading {
	r := reading{AtMillis: m.state.Now}
	if mt := p.meter(); mt != nil {
		now := *mt
		now.run(r.AtMillis)
		r.UntilMillis, r.SeatMillis, r.BusyMillis = now.UntilMillis, now.SeatMillis, now.BusyMillis
	}
	return r
}

func (m *Machine) noteRestart(l *lease) {
	if !l.pool.timed() || l.alone() || l.ownSeats() == 0 || l.borrowed() || !l.mayBeNeeded() {
		return
	}
	r := restartRecord{Seats: l.ownSeats(), Overage: l.countedSeats(), From: m.read(l.pool)}
	r.From.AtMillis = max(r.From.AtMillis, l.extra.FreeUntilMillis)
	m.addRestart(l, r)
}

// mayBeNeeded reports whether older leases of the holder have been silent since a lease began, and the latest restarts
// don't have as many seats; by use, those that have ended. It looks at few of either.
func (l *lease) mayBeNeeded() bool {
	var seats, since int64
	for n, o := 0, l.older; o != nil; n, o = n+1, o.older {
		if n == fewLooks {
			return true
		} else if o.holder() == l.holder() && o.lastSign() < l.issued {
			seats, since = seats+o.ownSeats(), max(since, o.lastSign())
		}
	}
	all := l.pool.tenant.restarts[l.user]
	for _, r := range all[max(0, len(all)-fewLooks):] {
		if r.holder == l.holder() && r.IssuedMillis > since && (l.pool.timed() || r.endedBefore(l.id)) {
			seats -= r.Seats
		}
	}
	return seats > 0
}

func (m *Machine) addRestart(l *lease, record restartRecord) {
	t := l.pool.tenant
	record.License, record.Key, record.User, record.IssuedMillis = l.supply.number, l.key.Number, l.user, l.issued
	r := &restart{record, l.id, l.holder()}
	at, _ := t.amongRestarts(l.user, l.id)
	m.effort -= changeCost + (len(t.restarts[l.user])-at)/scanShare
	container.Set(&t.restarts, l.user, slices.Insert(t.restarts[l.user], at, r))
	m.storeRestart(r)
	for range 2 { // so that a long list shrinks again
		if all := t.restarts[l.user]; m.outlived(len(all), all[0].holder.pool, all[0].IssuedMillis) {
			m.dropRestarts(t, l.user, 1)
		}
	}
}

func (m *Machine) storeRestart(r *restart) {
	m.put(layout.Key48(nil, layout.PrefixRestart, r.holder.pool.tenant.number, r.lease), &r.restartRecord)
}

// dropRestarts drops so many of a user's restarts, the oldest first.
func (m *Machine) dropRestarts(t *tenant, user string, n int) {
	for _, r := range t.restarts[user][:n] {
		m.store.Delete(layout.Key48(nil, layout.PrefixRestart, t.number, r.lease))
	}
	container.SetList(t.restarts, user, t.restarts[user][n:])
}

// dropRestartOf forgets that a lease is a restart.
func (m *Machine) dropRestartOf(l *lease) {
	t := l.pool.tenant
	if at, found := t.amongRestarts(l.user, l.id); found {
		m.effort -= len(t.restarts[l.user]) / scanShare
		m.store.Delete(layout.Key48(nil, layout.PrefixRestart, t.number, l.id))
		container.SetList(t.restarts, l.user, slices.Delete(t.restarts[l.user], at, at+1))
	}
}

func (t *tenant) amongRestarts(user string, lease uint64) (at int, found bool) {
	return slices.BinarySearchFunc(t.restarts[user], lease, func(r *restart, id uint64) int { return cmp.Compare(r.lease, id) })
}

// restartOf returns the restart that a user's lease is or was, or nil.
func (t *tenant) restartOf(user string, lease uint64) *restart {
	if at, found := t.amongRestarts(user, lease); found {
		return t.restarts[user][at]
	}
	return nil
}

func (l *lease) asRestart() *restart { return l.pool.tenant.restartOf(l.user, l.id) }

// leavesItsSeatsSilent reports whether an ending lease has shared all its seats, and leaves them to a lease of its holder that has
// been silent since it began. Such a restart has added nothing, but the use ends with it.
func (l *lease) leavesItsSeatsSilent() bool {
	if !l.pool.pooled || l.ownSeats() > 0 || l.extra == nil || l.extra.ShareKey == "" || l.asRestart() != nil {
		return false
	}
	set := l.pool.seating.shares[l.extra.ShareKey]
	if set == nil || len(set.leases) > 1 {
		return false
	}
	last := set.oldest()
	return last.holder() == l.holder() && last.lastSign() < l.issued && l.mayBeNeeded()
}

// endRestart notes that a lease ends, if it is a restart. The use has ended with it, so its dead lease counts for nobody.
func (m *Machine) endRestart(l *lease) {
	r, now := l.asRestart(), m.state.Now
	if r == nil || r.From.AtMillis <= now && (r.Overage == 0 || r.Promoted != 0) {
		return
	}
	if r.Promoted = cmp.Or(r.Promoted, now); r.From.AtMillis > now { // within its free minutes
		r.From = m.read(l.pool)
	}
	m.storeRestart(r)
}

// notePromotion notes when a restart has no overage left. From then on, others pay for the seats that its holder has twice.
func (m *Machine) notePromotion(l *lease) {
	if r := l.asRestart(); r != nil && r.Overage > 0 && r.Promoted == 0 && l.overage == 0 {
		r.Promoted = m.state.Now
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
	all := dead.pool.tenant.restarts[dead.user]
	first, _ := slices.BinarySearchFunc(all, dead.lastSign()+1, func(r *restart, at int64) int { return cmp.Compare(r.IssuedMillis, at) })
	m.effort -= (len(all) - first) / scanShare
	for _, r := range all[first:] {
		if seats == 0 || len(taken) == fewKept {
			break
		} else if r.Seats == 0 || r.holder != dead.holder() {
			continue
		}
		one := *r
		one.Seats, one.To = min(seats, r.Seats), m.read(dead.pool)
		r.Seats, m.effort = r.Seats-one.Seats, m.effort-changeCost
		m.storeRestart(r)
		taken, seats = append(taken, one), seats-one.Seats
	}
	return taken
}

// withOutage adds to the restarts of a dead lease the time for which only an outage has kept its committed seats, until
// a restart went on with them. They were free then, as if another lease's restart had had them twice.
func (m *Machine) withOutage(dead *lease, restarts []restart) ([]restart, error) {
	s, p := m.state, dead.pool
	if !p.timed() || dead.expires >= s.Now || s.expiry(dead) == dead.expires {
		return restarts, nil
	}
	seats, to := int64(dead.commit), m.read(p)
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
	// The meter was not read when the lease ran out. It has counted no more since than what is charged for that time.
	from := reading{AtMillis: dead.expires, UntilMillis: to.UntilMillis, SeatMillis: to.SeatMillis}
	if p.Metering.Unit == core.UnitSeatHour {
		search := m.searchCharges(p, nil)
		for _, o := search.next(from.AtMillis); o != nil && o.AtMillis <= to.AtMillis; _, o = search.next(from.AtMillis) {
			if p.periodEnd(o.AtMillis) == to.UntilMillis {
				from.SeatMillis -= o.left() * calendar.Hour
			}
		}
		if search.err != nil {
			return nil, search.err
		}
	}
	restarts = append(restarts, restart{restartRecord: restartRecord{Seats: seats, IssuedMillis: from.AtMillis, From: from, To: to}})
	slices.SortStableFunc(restarts, func(a, b restart) int { return cmp.Compare(a.IssuedMillis, b.IssuedMillis) })
	return restarts, nil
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
	container.Set(&t.restarts, r.User, append(t.restarts[r.User], r))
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
