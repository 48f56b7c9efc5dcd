package tenant

import (
	"slices"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// A free seat may be of a license that a caller can't use, for its versions or its named users, while a lease that
// could have it is on a license that the caller can use. That lease then moves over.

const (
	// mostShifted is up to how many leases a pool has for one to be looked for.
	mostShifted = 2048
	// mostSearches is for how many tickets of a queue that is done at a time.
	mostSearches = 4
)

// shift is a lease's move to another license.
type shift struct {
	lease *lease
	to    []stake
}

// requoteAfterShifting moves leases out of the way of a want, the oldest first, if that serves it or serves it with less overage.
func (m *Machine) requoteAfterShifting(p *pool, w *want, q *quote, kept *ahead) {
	lacks := q.code == core.OK && q.overage > 0 || noSeat(q.code) && !q.limited()
	if !lacks || kept.commit || len(q.licenses) == len(p.force) || len(p.leases) > mostShifted || kept.searches >= mostSearches {
		return
	}
	if slices.ContainsFunc(w.earlier, func(one placing) bool { return one.pool == p }) { // some of its seats are taken on trial
		return
	}
	var scope trial
	var shifts []shift
	best, needed := *q, 0
	for _, to := range p.force {
		if slices.Contains(q.licenses, to) || kept.leaves(to, nil).Commit == 0 || to.placeEnds() <= m.state.Now+core.EndWarning.Milliseconds() {
			continue
		}
		kept.searches++
		for _, l := range m.movable(q.licenses, to) {
			if p.shortfall(&best) == 0 || len(shifts) == int(w.seatsIn(p)) {
				break
			}
			moved := slices.ContainsFunc(shifts, func(s shift) bool { return s.lease == l })
			if seats := int64(l.commit); !moved && seats <= kept.leaves(to, nil).Commit {
				shifts = append(shifts, shift{l, []stake{{License: to.number, Commit: seats}}})
				scope.shift(shifts[len(shifts)-1])
				m.effort -= quoteCost
				if now := m.quote(p, w, kept); p.shortfall(&now) < p.shortfall(&best) {
					best, needed = now, len(shifts)
				}
			}
		}
	}
	scope.rollback()
	if w.preview {
		*q = best
		return
	}
	for _, s := range shifts[:needed] {
		m.restake(s.lease, s.to)
		m.effort -= changeCost
	}
	if needed > 0 {
		*q = m.quote(p, w, kept)
	}
}

// movable returns the leases with only committed seats of one of some licenses that another could serve, the oldest first.
// Nobody becomes a named user by this, and a token that is out of reach keeps its license.
func (m *Machine) movable(from []*supply, to *supply) (leases []*lease) {
	covered := map[string]bool{}
	for _, l := range to.pool.leases {
		if x := l.extra; l.overage > 0 || !slices.Contains(from, l.supply) || x != nil && (x.Borrowed || x.ShareKey != "" || x.Stakes != nil) {
			continue
		}
		version := l.licensedVersion()
		if _, known := covered[version]; !known {
			covered[version] = to.covers(version)
		}
		if user := core.LowerName(l.user); covered[version] && !to.wouldName(user) && to.admits(user) && to.attributes() == l.supply.attributes() {
			leases = append(leases, l)
		}
	}
	m.effort -= len(to.pool.leases)
	slices.SortFunc(leases, oldestFirst)
	return leases
}
