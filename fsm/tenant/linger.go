package tenant

import (
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/rules"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Actions in audit records.
const (
	actionLingerEnd     = "linger.end"
	actionLingerRelease = "linger.release"
)

// lingers reports whether any license of a lease lets seats linger.
func (l *lease) lingers() bool {
	return slices.ContainsFunc(l.stakes(), func(s stake) bool { return l.pool.tenant.supply(s.License).Seats.LingerSeconds > 0 })
}

// linger sets the seats of a lease that has just ended aside for its user, as far as they are free and up to
// so many. Those of each license linger for that license's time.
func (m *Machine) linger(l *lease, most core.Pool) {
	p := l.pool
	if !l.lingers() || l.borrowed() {
		return
	}
	p.seated()
	w, lingered := &want{Requester: l.asker()}, false
	for _, s := range l.stakes() {
		seats := core.Pool{Commit: min(most.Commit, s.Commit), Overage: min(most.Overage, s.Overage)}
		most = plus(most, seats, -1)
		if stakes := m.lingerable(p, w, seats, []stake{s}); len(stakes) > 0 {
			h := m.newHold(p.tenant, w.Requester)
			m.changeHold(h, func() {
				h.assign(stakes)
				if p.pooled {
					h.IssuedMillis = l.issued
				}
				h.UntilMillis, h.Paid, lingered = h.lingersUntil(), h.Overage, true
				f := w.fitIn(p)
				h.tally(p, &f)
			})
		}
	}
	if lingered {
		m.wakeLike(p, w.Requester, false)
	}
}

// continuedSeats returns how many seats the restarts of a dead lease have, or have left to linger. As many of its own don't linger.
func (m *Machine) continuedSeats(dead *lease) (seats int64) {
	if !dead.pool.pooled || !dead.lingers() {
		return 0
	}
	for n, l := 0, dead.newer; l != nil && n < fewKept && seats < int64(dead.commit); n, l = n+1, l.newer {
		if m.effort--; l.holder() == dead.holder() && l.issued > dead.lastSign() {
			seats += l.ownSeats()
		}
	}
	for _, h := range slices.Backward(dead.pool.seated().lingering[dead.asker().User]) {
		if h.SinceMillis <= dead.lastSign() || seats >= int64(dead.commit) {
			break
		} else if m.effort--; h.asker.Key == dead.key && h.IssuedMillis > dead.lastSign() {
			seats += h.seats()
		}
	}
	return seats
}

func (h *hold) lingersUntil() int64 {
	return h.SinceMillis + int64(h.tenant.supply(h.License).Seats.LingerSeconds)*1000
}

// lingerable returns how many of some seats can linger for somebody: no more than they could check out. The seats stay
// of the licenses that they were of, while those are in force.
func (m *Machine) lingerable(p *pool, w *want, seats core.Pool, were []stake) []stake {
	f, licenses := w.fitIn(p), p.force
	if p.pooled {
		licenses, _, _ = m.serving(p, w)
		stays := !slices.ContainsFunc(were, func(s stake) bool { return !p.tenant.supply(s.License).serving })
		licenses = slices.DeleteFunc(slices.Clone(licenses), func(l *supply) bool {
			return l.Seats.LingerSeconds == 0 || l.wouldName(w.User) ||
				stays && !slices.ContainsFunc(were, func(s stake) bool { return s.License == l.number })
		})
		if len(licenses) == 0 || f.Refusal != "" {
			return nil
		}
	}
	taken, e := p.open(licenses, &f, nil, &ahead{})
	seats.Commit = min(seats.Commit, max(0, e.CommitQty-taken.Commit))
	seats.Overage = min(seats.Overage, max(0, e.OverageCapacity()-taken.Overage))
	if p.pooled {
		most := taken.Available(e)
		for _, limit := range f.Limits {
			room := max(0, p.seating.roomUnder(limit))
			if limit.OfComponent() {
				room *= f.Units
			}
			most = min(most, room)
		}
		seats.Commit = min(seats.Commit, most)
		seats.Overage = min(seats.Overage, most-seats.Commit)
	}
	if seats.InUse() == 0 {
		return nil
	}
	return m.state.stakesFor(licenses, seats, nil, &ahead{})
}

// trimLingering ends what lingers beyond a pool's licenses and rules as they are now. Without a license in force nobody
// else could have the seats, and the license may only be suspended.
func (m *Machine) trimLingering(p *pool, h *hold) {
	w, stakes := &want{Requester: h.asker}, h.stakes()
	if len(p.force) > 0 {
		var scope trial
		scope.dropHold(h)
		stakes = m.lingerable(p, w, core.Pool{Commit: h.Commit, Overage: h.Overage}, stakes)
		scope.rollback()
	}
	if len(stakes) == 0 {
		m.endLingering(h)
		return
	}
	m.changeHold(h, func() {
		h.assign(stakes)
		m.free(p, h.Tallies, h.Generation)
		f := w.fitIn(p)
		h.tally(p, &f)
		h.Paid, h.UntilMillis = h.Overage, min(h.UntilMillis, h.lingersUntil())
	})
	if h.UntilMillis <= m.state.Now {
		m.endLingering(h)
	}
}

// lingeringFor returns the lingering seats that a user can come back to. Reserved ones are there only for a checkout
// that the reservation names: it may be for a host, a project or a key.
func (st *seating) lingeringFor(user string, f *rules.Match) []*hold {
	return slices.DeleteFunc(slices.Clone(st.lingering[user]), func(h *hold) bool {
		return slices.ContainsFunc(h.Tallies, func(t tally) bool {
			return t.Reserved && !slices.Contains(f.Reserves, t.Rule)
		})
	})
}

// endLingering ends a hold of lingering seats.
func (m *Machine) endLingering(h *hold) {
	m.auditHold(actionLingerEnd, h)
	m.dropHold(h)
}
