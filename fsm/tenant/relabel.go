package tenant

import (
	"math"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// A live lease passes to another license when its own ends. Under a meter of time its seats also change their type,
// so that those beyond the commitment are overage. By use they keep it: the use has been paid for.

// restake gives a live lease other seats, as many as it had.
func (m *Machine) restake(l *lease, stakes []stake) {
	if retyped := sumOfStakes(stakes).Commit != int64(l.commit); l.tracked && (retyped || !l.pool.pooled) {
		m.stopCounting(l, m.state.Now)
	}
	m.reallocate(l, stakes)
	if l.pool.seating != nil {
		m.meterLease(l, m.state.Now)
		m.changed(l, leaseChange{kind: reallocated})
	}
}

// demoted returns how many committed seats of a lease have become overage since its last sign of life.
func (l *lease) demoted() int64 {
	if l.extra.DemotedMillis <= l.lastSign() {
		return 0
	}
	return l.extra.Demoted
}

// stranded reports whether a lease has seats of a license that is not in force.
func (l *lease) stranded() bool {
	return slices.ContainsFunc(l.stakes(), func(s stake) bool { return !l.pool.tenant.supply(s.License).serving })
}

// hasStranded reports whether some of a pool's seats in use are of licenses that are not in force.
func (p *pool) hasStranded() bool {
	return slices.ContainsFunc(p.supplies, func(l *supply) bool { return !l.serving && l.seats.InUse() > 0 })
}

// homes returns the licenses in force that can serve a lease. One with the terms of its own always can. Nobody becomes a
// named user by this, since a name may have to stay for months.
func (m *Machine) homes(l *lease) (homes []*supply) {
	user := l.asker().User
	for _, lic := range l.pool.force {
		code, _ := lic.acceptsVersion(l.licensedVersion(), m.store.Format())
		named := l.supply.namesPassTo(lic) || !lic.wouldName(user) && lic.admits(user)
		shares := l.extra == nil || l.extra.Shared == 0 || lic.Seats.Share == l.supply.Seats.Share
		alike := !l.supply.serving || lic.attributes() == l.supply.attributes() // a program runs as what it was told
		if (code == core.OK || lic.Constraint == l.supply.Constraint) && named && shares && alike {
			homes = append(homes, lic)
		}
	}
	return homes
}

// declinesOverage reports whether a lease's checkout or its tenant rules out that its seats become overage.
func (l *lease) declinesOverage() bool {
	return l.borrowed() || l.extra != nil && l.extra.Declines || l.pool.tenant.settings.DenyOverage
}

// mayPay reports whether so many committed seats of a lease may become overage of a license, which a meter of time then counts.
func (m *Machine) mayPay(l *lease, lic *supply, seats int64) bool {
	p := l.pool
	paid := func(lic *supply) bool { return lic.PaidMillis > m.state.Now }
	if !p.timed() || l.declinesOverage() || slices.ContainsFunc(p.supplies, paid) {
		return false
	}
	q := quote{overage: seats}
	if l.extra != nil {
		q.shareKey = l.extra.ShareKey
	}
	uses := p.usesFor(l.asker(), &q, m.state.Now)
	return uses <= 0 || !m.state.capPassed(l.key, p, []stake{{License: lic.number, Overage: seats}}, uses)
}

// rehome lets a lease pass from licenses that have ended to those in force, if these have room for it; its seats
// count against the pool either way. Then its seats get the types that their licenses have.
func (m *Machine) rehome(l *lease) {
	p := l.pool
	if !l.supply.serving || l.extra != nil && (l.extra.Stakes != nil || l.extra.Stranded) {
		m.passToHeirs(l)
		stranded := l.stranded()
		if stranded {
			stranded = !m.passOn(l)
		}
		if stranded != l.orPlain().Stranded {
			m.changeLease(l, func(x *leaseExtra) {
				if x.Stranded, x.StrandedMillis = stranded, 0; stranded {
					x.StrandedMillis = m.state.Now
				}
			})
		}
	}
	if p.timed() {
		m.retype(l)
		if len(p.force) > 1 {
			m.spill(l)
		}
	}
}

// spill moves the seats that a lease has beyond a license's commitment, and that could not become its overage, to other
// licenses that have room.
func (m *Machine) spill(l *lease) {
	for i, s := range l.stakes() {
		from := l.pool.tenant.supply(s.License)
		beyond := min(s.Commit, from.seats.Commit-from.CommitQty)
		if beyond <= 0 || !from.serving || l.borrowed() {
			continue
		}
		homes := slices.DeleteFunc(m.homes(l), func(lic *supply) bool { return lic == from })
		moved, left := m.state.spread(homes, core.Pool{Commit: beyond}, func(lic *supply) core.Pool {
			room := lic.room(nil)
			if !m.mayPay(l, lic, max(1, beyond-room.Commit)) {
				room.Overage = 0
			}
			return room
		})
		if left.Commit < beyond {
			stakes := slices.Clone(l.stakes())
			stakes[i].Commit -= beyond - left.Commit
			m.restake(l, joined(stakes, moved...))
			m.retype(l)
			return
		}
	}
}

// passOn gives a stranded lease seats of licenses in force, and reports whether they had room. Committed
// seats take overage ones only to be metered, or by use under a successor, which is like an amendment.
func (m *Machine) passOn(l *lease) bool {
	t := l.pool.tenant
	if len(l.pool.force) == 0 {
		return false
	}
	homes := m.homes(l)
	kept := slices.DeleteFunc(slices.Clone(l.stakes()), func(s stake) bool { return !t.supply(s.License).serving })
	moving := plus(sumOfStakes(l.stakes()), sumOfStakes(kept), -1)
	stakes, left := m.state.spread(homes, moving, func(lic *supply) core.Pool {
		room := lic.roomBeside(lic.seats)
		succeeds := !lic.AddOn && !l.supply.AddOn && !l.borrowed() && !l.pool.timed()
		if !succeeds && (!l.supply.over(m.state.Now) || !m.mayPay(l, lic, max(1, moving.Commit-room.Commit))) {
			room.Overage = min(room.Overage, moving.Overage)
		}
		return room
	})
	if len(homes) == 0 || left.InUse() > 0 {
		return false
	}
	if stakes = joined(kept, stakes...); len(stakes) == 0 {
		stakes = []stake{{License: homes[0].number}}
	}
	m.restake(l, stakes)
	if p := l.pool; slices.ContainsFunc(homes, (*supply).overbooked) { // offers and lingering seats yield to those at work
		if p.HeirsOnly = false; p.Work == workNone || p.Work >= workHolds {
			p.Work, p.Cursor = workHolds, 0
		}
		m.stir(p)
	}
	return true
}

// overbooked reports whether a license has more seats set aside than are left beside those in use.
func (l *supply) overbooked() bool {
	room := l.roomBeside(l.seats)
	return l.aside.Commit > room.Commit || l.aside.InUse() > room.InUse()
}

// rehomeStranded gives seats that have come free to the oldest stranded leases, and reports whether it is done. Those that
// it leaves out try at their heartbeats.
func (m *Machine) rehomeStranded(p *pool) (done bool) {
	st := p.seating
	room := func(l *supply) bool { return l.seats.InUse() < l.Total }
	for missed := 0; missed < min(mostMisses, st.stranded.Size) && slices.ContainsFunc(p.force, room); {
		if m.effort <= 0 {
			return false
		}
		l := st.stranded.At(missed)
		if m.rehome(l); l.extra.Stranded {
			missed++
			continue
		}
		m.effort -= changeCost + p.ruleCost()
		if p.timed() && l.supply.seats.Commit > l.supply.CommitQty { // another may pay for it
			m.unsettle(p)
		}
	}
	return true
}

// retype changes the type of the seats that a lease has beyond what their license has of it, as far as the license has room
// for the other.
func (m *Machine) retype(l *lease) {
	p, changed := l.pool, false
	stakes := slices.Clone(l.stakes())
	for i := range stakes {
		s, lic := &stakes[i], p.tenant.supply(stakes[i].License)
		commit, overage := lic.CommitQty-lic.seats.Commit, lic.entitlement().OverageCapacity()-lic.seats.Overage // room
		n := -max(0, min(s.Overage, -overage, commit))
		if beyond := min(s.Commit, -commit, overage); beyond > 0 && m.mayPay(l, lic, beyond) {
			n = beyond
		}
		if n != 0 && lic.serving {
			s.Commit, s.Overage, changed = s.Commit-n, s.Overage+n, true
		}
	}
	if changed {
		m.retypeAs(l, stakes)
	}
}

// retypeAs is restake for a lease that may get its first overage, which is free until it is as old as the free minutes.
func (m *Machine) retypeAs(l *lease, stakes []stake) {
	if until := l.issued + int64(l.pool.Metering.FreeMinutes)*60_000; l.overage == 0 && until > m.state.Now {
		m.changeLease(l, func(x *leaseExtra) { x.FreeUntilMillis = until })
	}
	m.restake(l, stakes)
}

// mostMisses is after how many leases of a license that can't have better seats the others are left as they are. Meters
// leave unused committed seats out in any case.
const mostMisses = 16

// promote gives free committed seats, and cheaper overage, to leases that have overage: the dearest first, and of those
// the oldest. It reports whether it is done.
func (m *Machine) promote(p *pool) (done bool) {
	st := p.seating
	if !p.timed() || len(st.overage) == 0 {
		return true
	}
	var kept *ahead
	for _, lic := range slices.Backward(m.state.cheapestFirst(p.force)) {
		for missed := 0; missed < min(mostMisses, st.overage[lic.number].Size); {
			l := st.overage[lic.number].At(missed)
			if !m.mayImprove(l, lic) {
				missed++
				continue
			}
			if m.effort <= 0 {
				return false
			}
			if kept == nil {
				kept = m.aheadOf(p, math.MinInt64)
			}
			if !m.improve(l, kept, int64(l.overage)) {
				missed++
			} else {
				m.effort -= 2*changeCost + p.ruleCost()
			}
		}
	}
	return true
}

// mayImprove reports whether there is a seat that may be better than the overage that a lease has of a license.
func (m *Machine) mayImprove(l *lease, of *supply) bool {
	p, st, now := l.pool, l.pool.seating, m.state.Now
	free := p.limit.CommitQty - p.seats.Commit - st.aside.Commit
	return free > st.unusedInAll() || free > 0 && len(l.extra.Standby) > 0 ||
		slices.ContainsFunc(p.force, func(lic *supply) bool { return lic.overageFee(now) < of.overageFee(now) && lic.room(nil).Overage > 0 })
}

// improve gives a lease better seats for its overage if it can have any, up to so many committed ones, and reports whether it did.
func (m *Machine) improve(l *lease, kept *ahead, most int64) bool {
	p, s, homes := l.pool, m.state, m.homes(l)
	if len(homes) == 0 || p.Recounting || l.stranded() {
		return false
	}
	f := p.fit(l.asker())
	committed, overage := divided(l.stakes(), 0, int64(l.overage))
	var scope trial
	scope.addSeats(p, overage, -1)
	taken, e := p.open(homes, &f, nil, kept)
	seats := core.Pool{Commit: min(most, int64(l.overage), max(0, e.CommitQty-taken.Commit))}
	seats.Overage = int64(l.overage) - seats.Commit
	better, left := s.spread(homes, seats, func(lic *supply) core.Pool { return kept.leaves(lic, nil) })
	scope.rollback()
	if seats.Commit == 0 && (left.InUse() > 0 || s.price(s.tiersOf(p.tenant, better)) >= s.price(s.tiersOf(p.tenant, overage))) {
		return false
	}
	m.restake(l, joined(committed, append(better, stake{overage[0].License, left.Commit, left.Overage})...))
	return true
}
