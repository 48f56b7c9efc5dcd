package tenant

import (
	"cmp"
	"maps"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/audit"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// setIdle notes whether anybody uses a lease's program.
func (m *Machine) setIdle(l *lease, idle bool) {
	if idle == (l.extra != nil && l.extra.IdleMillis != 0) {
		return
	}
	l.untrack()
	if l.extras().IdleMillis = 0; idle {
		l.extra.IdleMillis = m.state.clock
		m.stir(l.pool)
	}
	l.track()
}

// reclaim releases idle leases if that serves a want, the longest idle first, and no more than it takes. It
// reports whether it did.
func (m *Machine) reclaim(lic *pool, w *want, kept *ahead) bool {
	served := func() bool { return m.quote(lic, w, kept).code == core.OK }
	var taken [][]*lease
	enough := false
	for _, leases := range m.reclaimable(lic, w) {
		setAside(leases, -1)
		taken = append(taken, leases)
		if enough = served(); enough {
			break
		}
	}
	var needed []*lease
	for _, leases := range slices.Backward(taken) {
		if setAside(leases, 1); enough && !served() {
			setAside(leases, -1)
			needed = append(leases, needed...)
		}
	}
	setAside(needed, 1)
	for _, l := range needed {
		m.unseat(l)
		l.extra.Reclaimed = true
		m.endLease(l, core.EndReleased)
		m.describeLease(audit.ActionReclaim, audit.Success, l)
		m.recordAudit(lic.tenant)
	}
	return enough
}

// setAside takes leases out of their pool's counts on trial with the sign −1, and puts them back with 1.
func setAside(leases []*lease, sign int64) {
	for _, l := range leases {
		l.pool.seating.count(l, sign)
		l.pool.seats.Commit += sign * int64(l.commit)
		l.pool.seats.Overage += sign * int64(l.overage)
	}
}

// reclaimable returns the leases that have been idle for long enough, the longest first. Those that share their
// seats go together, if all of them have.
func (m *Machine) reclaimable(lic *pool, w *want) (all [][]*lease) {
	st := lic.seating
	busy := func(l *lease) bool {
		return l.extra.IdleMillis == 0 || m.state.clock-l.extra.IdleMillis < st.rules.IdleMillis
	}
	idle := slices.DeleteFunc(slices.Collect(maps.Keys(st.idle)), busy)
	slices.SortFunc(idle, func(a, b *lease) int {
		return cmp.Or(cmp.Compare(a.extra.IdleMillis, b.extra.IdleMillis), cmp.Compare(a.id, b.id))
	})
	seen := map[string]bool{lic.shareKey(w): true}
	for _, l := range idle {
		key := l.extra.ShareKey
		if key == "" {
			all = append(all, []*lease{l})
		} else if !seen[key] {
			seen[key] = true
			if set := byID(st.shares[key].leases); !slices.ContainsFunc(set, busy) {
				all = append(all, set)
			}
		}
	}
	return all
}
