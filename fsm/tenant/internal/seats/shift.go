package seats

import (
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/supply"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// A license may have a free seat that a requester can't use, because of its versions or named users. A lease that can use that seat
// is then shifted to it, if that frees a seat for the requester.

const (
	// mostShifted is the most leases that a pool may have to be searched for one to shift.
	mostShifted = 2048
	// mostSearches bounds those searches in one pass through a queue.
	mostSearches = 4
)

// shift is a lease's move to another license.
type shift struct {
	lease *Lease
	to    []stored.Allocation
}

// requoteAfterShifting moves leases out of the way of a want, the oldest first, if that serves it or serves it with less overage.
func (qu *queue) requoteAfterShifting(p *Pool, w *want, q *quote, kept *ahead) {
	lacks := q.grantsOverage() || q.lacksSeats()
	if !lacks || !p.mayShiftFor(q, kept) {
		return
	}
	if slices.ContainsFunc(w.earlier, func(one placing) bool { return one.pool == p }) { // some of its seats are taken on trial
		return
	}
	var scope trial
	var shifts []shift
	best, needed := *q, 0
	for _, to := range p.InForce() {
		if slices.Contains(q.licenses, to) || kept.leaves(to, nil).Commit == 0 || to.PlaceEnds() <= qu.Now+core.EndWarning.Milliseconds() {
			continue
		}
		kept.searches++
		for _, l := range qu.shiftable(q.licenses, to) {
			if p.shortfall(&best) == 0 || len(shifts) == int(w.seatsIn(p)) {
				break
			}
			moved := slices.ContainsFunc(shifts, func(s shift) bool { return s.lease == l })
			if seats := int64(l.commit); !moved && seats <= kept.leaves(to, nil).Commit {
				shifts = append(shifts, shift{l, []stored.Allocation{{License: to.Number(), Commit: seats}}})
				scope.shift(shifts[len(shifts)-1])
				qu.Budget -= quoteCost
				if now := qu.decider.quote(p, w, kept); p.shortfall(&now) < p.shortfall(&best) {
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
		qu.leases.reallocate(s.lease, s.to)
		qu.Budget -= ChangeCost
	}
	if needed > 0 {
		*q = qu.decider.quote(p, w, kept)
	}
}

// mayShiftFor reports whether a search for leases to shift may help a quote, and is cheap enough.
func (p *Pool) mayShiftFor(q *quote, kept *ahead) bool {
	someClosed := len(q.licenses) != len(p.InForce())
	cheap := len(p.leases) <= mostShifted && kept.searches < mostSearches
	return someClosed && !kept.allCommit && cheap
}

// shiftable returns the leases that can be shifted between the given licenses, oldest first.
func (qu *queue) shiftable(from []*supply.License, to *supply.License) (leases []*Lease) {
	covered := map[string]bool{}
	for _, l := range PoolOf(to).leases {
		if !l.canShift() || !slices.Contains(from, l.license) {
			continue
		}
		version := l.licensedVersion()
		if _, known := covered[version]; !known {
			covered[version] = to.Covers(version)
		}
		if covered[version] && isOpenTo(to, l) && to.Attributes() == l.license.Attributes() {
			leases = append(leases, l)
		}
	}
	qu.Budget -= len(PoolOf(to).leases)
	slices.SortFunc(leases, oldestFirst)
	return leases
}

// canShift reports whether a lease has only committed seats of one license, and shares none. A borrowed lease keeps its license, because its token is offline.
func (l *Lease) canShift() bool {
	x := l.orPlain()
	simple := l.overage == 0 && x.Allocations == nil && x.ShareKey == ""
	return simple && !x.Borrowed
}

// isOpenTo reports whether the user of a lease may use a license without taking a new named place.
func isOpenTo(lic *supply.License, l *Lease) bool {
	who := l.requester()
	return !wouldName(lic, who.Person) && hasPlaceFor(lic, who.Person) && includes(lic, who)
}
