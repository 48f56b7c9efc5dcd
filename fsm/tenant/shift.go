package tenant

import (
	"slices"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// A free seat may be of a license that a caller can't use, for its versions or its named users, while a lease that
// could have it is on a license that the caller can use. That lease then moves over.

// mostShifted is up to how many leases a pool has for one to be looked for.
const mostShifted = 2048

// requoteAfterShifting moves leases out of the way of a want whose quote lacks committed seats, the oldest first.
func (m *Machine) requoteAfterShifting(p *pool, w *want, q *quote, kept *ahead) {
	lacks := q.code == core.OK && q.overage > 0 || noSeat(q.code) && !q.limited()
	if !lacks || kept.commit || len(q.licenses) == len(p.force) || len(p.leases) > mostShifted {
		return
	}
	wanted := w.count - q.shared - q.commit
	missing := wanted
	for _, to := range p.force {
		if slices.Contains(q.licenses, to) || kept.leaves(to, nil).Commit == 0 || to.placeEnds() <= m.state.clock+core.EndWarning.Milliseconds() {
			continue
		}
		for _, l := range m.movable(q.licenses, to) {
			if seats := int64(l.commit); missing > 0 && seats <= kept.leaves(to, nil).Commit && to.admits(l.asker().user) {
				m.restake(l, []stake{{License: to.number, Commit: seats}})
				missing, m.effort = missing-seats, m.effort-changeCost
			}
		}
	}
	if missing < wanted {
		*q = m.quote(p, w, kept)
	}
}

// movable returns the leases with only committed seats of one of some licenses that another could serve, the oldest first.
// Nobody becomes a named user by this, and a token that is out of reach keeps its license.
func (m *Machine) movable(from []*supply, to *supply) (leases []*lease) {
	for _, l := range to.pool.leases {
		if x := l.extra; l.overage > 0 || !slices.Contains(from, l.supply) || x != nil && (x.Borrowed || x.ShareKey != "" || x.Stakes != nil) {
			continue
		}
		if code, _ := to.acceptsVersion(l.version, m.store.Format()); code == core.OK && !to.wouldName(core.LowerName(l.user)) {
			leases = append(leases, l)
		}
	}
	m.effort -= len(to.pool.leases)
	slices.SortFunc(leases, oldestFirst)
	return leases
}
