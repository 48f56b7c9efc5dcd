package tenant

import (
	"slices"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// When a commitment shrinks under a meter of time, the leases that may pay become overage. If a license shrinks or ends whose
// own leases decline that, those of the pool's other licenses do, and leave their committed seats to them.

// findPayers gives a lease that would lose its committed seats those of other leases, which become overage. It changes nothing
// unless it finds enough.
func (m *Machine) findPayers(l *lease) {
	p := l.pool
	if !p.timed() || len(p.supplies) == 1 || p.Work != workNone || l.extra == nil || !l.extra.Declines || l.borrowed() || p.tenant.settings.DenyOverage {
		return
	}
	losing := l.losing(m.state.Now)
	if len(losing) == 0 {
		return
	}
	homes := slices.DeleteFunc(m.homes(l), func(lic *supply) bool {
		return slices.ContainsFunc(losing, func(s stake) bool { return s.License == lic.number })
	})
	lacks := sumOfStakes(losing).Commit
	for _, lic := range homes {
		lacks -= lic.room(nil).Commit
	}
	var scope trial
	scope.addSeats(p, losing, -1) // a payer may take their place
	shifts, found := m.shiftsToOverage(p, homes, lacks)
	if scope.rollback(); found == 0 || found < lacks {
		return
	}
	for _, s := range shifts {
		m.retypeAs(s.lease, s.to)
		m.effort -= changeCost
	}
	m.rehome(l)
}

// losing returns the committed seats of a lease that are beyond their license's commitment, or of one that has ended.
func (l *lease) losing(clock int64) (stakes []stake) {
	for _, s := range l.stakes() {
		lic, seats := l.pool.tenant.supply(s.License), s.Commit
		if lic.serving {
			seats = min(seats, lic.seats.Commit-lic.CommitQty)
		}
		if seats > 0 && (lic.serving || lic.over(clock)) {
			stakes = append(stakes, stake{License: s.License, Commit: seats})
		}
	}
	return stakes
}

// shiftsToOverage looks for up to so many committed seats of some licenses whose leases may pay for overage in their place. In a large
// pool it gives up early, and the next search goes on from there.
func (m *Machine) shiftsToOverage(p *pool, of []*supply, seats int64) (shifts []shift, found int64) {
	hasPayers := func(lic *supply) bool { return lic.seats.Commit > lic.declining+lic.borrowed }
	hasOverage := func(lic *supply) bool { return lic.room(nil).Overage > 0 }
	if seats <= 0 || !slices.ContainsFunc(of, hasPayers) || !slices.ContainsFunc(p.force, hasOverage) {
		return nil, 0
	}
	from, looked, missed := p.LastPayer, 0, 0
	if len(p.leases) <= mostShifted {
		from = 0
	}
	var scope trial
	p.LastPayer = 0
	for l := range m.leasesAfter(p, from) {
		if l.pool == p && l.commit > 0 && !l.declinesOverage() && len(l.stakes()) == 1 && slices.Contains(of, l.supply) {
			if to, n := m.asOverage(l, seats-found); n > 0 {
				shifts, found = append(shifts, shift{l, to}), found+n
				scope.shift(shifts[len(shifts)-1])
			} else {
				missed++
			}
			m.effort -= quoteCost
		}
		if looked++; found == seats || missed == mostMisses || looked > mostShifted {
			p.LastPayer = l.id
			break
		}
	}
	scope.rollback()
	m.effort -= looked / scanShare
	m.stir(p)
	return shifts, found
}

// asOverage returns the stakes of a lease if as many of its committed seats as may, up to so many, were overage, and how many those are.
func (m *Machine) asOverage(l *lease, most int64) (stakes []stake, seats int64) {
	seats = min(most, int64(l.commit))
	overage, left := m.state.spread(m.homes(l), core.Pool{Overage: seats}, func(lic *supply) core.Pool {
		if !m.mayPay(l, lic, seats) {
			return core.Pool{}
		}
		return core.Pool{Overage: lic.room(nil).Overage}
	})
	seats -= left.InUse()
	rest, _ := divided(l.stakes(), seats, 0)
	return joined(rest, overage...), seats
}
