package tenant

import (
	"cmp"
	"math"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/audit"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/rules"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// setIdle notes whether anybody uses a lease's program.
func (m *Machine) setIdle(l *lease, idle bool) {
	if idle == (l.extra != nil && l.extra.IdleMillis != 0) {
		return
	}
	m.changeLease(l, func(x *leaseExtra) {
		if x.IdleMillis = 0; idle {
			x.IdleMillis = m.state.Now
			m.free(l.pool, x.Tallies, x.Generation)
			m.stir(l.pool)
		}
	})
}

// requoteFromIdle serves a want that waits from idle leases, if its quote has no seats or has overage that would be charged.
func (m *Machine) requoteFromIdle(p *pool, w *want, q *quote, kept *ahead) {
	if kept.commit || p.seating.idle.Size == 0 || q.overhung != "" && kept.overhung != nil {
		return
	}
	lacks := noSeat(q.code) && (p.pooled || !q.limited())
	if (lacks || p.pooled && q.code == core.OK && p.shortfall(q) > 0) && m.reclaim(p, w, q, kept) {
		*q = m.quote(p, w, kept)
	}
}

// shortfall says how far a quote is from seats that cost nothing.
func (p *pool) shortfall(q *quote) int64 {
	switch {
	case q.code != core.OK:
		return math.MaxInt64
	case !p.pooled:
		return 0
	}
	return q.overage - q.paid - q.credited
}

// reclaim releases idle leases if that serves a want, or serves it with less overage: the longest idle first, and no more
// than it takes. It reports whether it did.
func (m *Machine) reclaim(p *pool, w *want, q *quote, kept *ahead) bool {
	overage := p.seats.Overage
	shortfall := func() int64 {
		m.effort -= quoteCost
		now := m.quote(p, w, kept)
		if now.code == core.OK && p.timed() && !p.Metering.Unit.ByPerson() { // the meter counts no more if other overage ends
			now.overage = max(0, now.overage-(overage-p.seats.Overage))
		}
		return max(0, p.shortfall(&now))
	}
	var scope trial
	var taken [][]*lease
	least := p.shortfall(q)
	for _, leases := range m.shedReservations(m.reclaimable(p, w, q)) {
		scope.addLeases(leases, -1)
		taken = append(taken, leases)
		if least = min(least, shortfall()); least == 0 {
			break
		}
	}
	var needed []*lease
	helps := least < p.shortfall(q)
	for _, leases := range slices.Backward(taken) {
		if scope.addLeases(leases, 1); helps && shortfall() > least {
			scope.addLeases(leases, -1)
			needed = append(leases, needed...)
		}
	}
	scope.rollback()
	for _, l := range needed {
		m.reclaimLease(l)
	}
	return helps
}

// reclaimLease ends a lease because it is idle.
func (m *Machine) reclaimLease(l *lease) {
	m.unseat(l)
	m.annotate(l, func(x *leaseExtra) { x.Reclaimed = true })
	m.endLease(l, core.EndReleased)
	m.describeLease(audit.ActionReclaim, audit.Success, l)
	m.recordAudit(l.pool.tenant)
}

func firstBusy(leases container.Sorted[*lease]) *lease {
	for l := range leases.All() {
		if l.extra.IdleMillis == 0 {
			return l
		}
	}
	return nil
}

// shedReservations lets busy leases fill reservations in place of idle ones, whose seats can then go to anybody.
func (m *Machine) shedReservations(idle [][]*lease) [][]*lease {
	for _, leases := range idle {
		for _, l := range leases {
			for _, t := range l.extra.Tallies {
				if busy := firstBusy(l.pool.seating.standby[t.Rule]); t.Reserved && busy != nil {
					m.recountLeases(busy, l)
				}
			}
		}
	}
	return idle
}

func longestIdleFirst(a, b *lease) int {
	return cmp.Or(cmp.Compare(a.extra.IdleMillis, b.extra.IdleMillis), cmp.Compare(a.id, b.id))
}

// mostReclaimed bounds the idle leases that are considered for one ticket.
const mostReclaimed = 1024

// reclaimable returns the leases that have been idle for long enough, the longest first, and that count for the limit
// that refuses a quote, if one does. Those that share their seats go together, if all of them have.
func (m *Machine) reclaimable(p *pool, w *want, q *quote) (all [][]*lease) {
	st := p.seating
	busy := func(l *lease) bool {
		return l.extra.IdleMillis == 0 || m.state.Now-l.extra.IdleMillis < st.rules.IdleMillisOf(l.product())
	}
	seen := map[string]bool{}
	for _, l := range q.licenses {
		seen[l.shareKey(w)] = true
	}
	for l := range st.idle.All() {
		if m.state.Now-l.extra.IdleMillis < st.rules.IdleMillis || p.pooled && len(all) == mostReclaimed {
			break
		}
		switch key := l.extra.ShareKey; {
		case busy(l), q.limited() && !slices.ContainsFunc(l.extra.Tallies, func(t tally) bool { return rules.Limit{Rule: t.Rule, Name: t.Name} == q.over }):
		case key == "":
			all = append(all, []*lease{l})
		case !seen[key]:
			seen[key] = true
			if set := byID(st.shares[key].leases); !slices.ContainsFunc(set, busy) {
				all = append(all, set)
			}
		}
	}
	return all
}
