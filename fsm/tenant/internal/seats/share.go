package seats

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/rules"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/supply"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Leases that share seats together own as many as the largest of them counts. The seats that a lease counts but doesn't own are its Shared seats.
// Borrowed leases own theirs first, so that what is offline always rests on committed seats that count as borrowed.

// shareKey returns the key of the leases whose seats a want can share under a license, or "" if it can't share. The key includes
// their reservations, so that a reserved seat can't pass to somebody whom it is not for.
func shareKey(l *supply.License, w *want) string {
	sharers := sharersUnder(l, w)
	if sharers == "" {
		return ""
	}
	key := PoolOf(l).withReservations(sharers, w)
	if set := PoolOf(l).index.shares[key]; set != nil && len(set.leases) >= core.MaxSharing {
		return ""
	}
	return key
}

// mayShare reports whether a pool may have leases whose seats a want can share.
func (p *Pool) mayShare(w *want) bool {
	if w.ticket != nil && w.ticket.placeIn(p) != nil && !p.Recounting { // the ticket's place caches its reservations
		w = &want{Requester: w.Requester, matched: p, match: rules.Match{Reserves: w.ticket.placeIn(p).Reserves}}
	}
	return slices.ContainsFunc(p.InForce(), func(l *supply.License) bool { return p.index.shares[shareKey(l, w)] != nil })
}

// joinShare adds to a quote the seats that it shares with other leases, and returns how many. Those must be of
// licenses that could serve it.
func (p *Pool) joinShare(w *want, q *quote) int64 {
	for _, l := range q.licenses {
		key := shareKey(l, w)
		if set := p.index.shares[key]; set != nil && (len(p.Licenses()) == 1 || set.allOf(q.licenses)) {
			q.shareKey, q.shared, q.allocations = key, min(w.seatsIn(p), set.seats), []stored.Allocation{{License: l.Number()}}
			if w.borrows() {
				q.shared = min(q.shared, set.committed())
				q.allocations[0].License = set.oldest().license.Succeeded().Number()
			}
			break
		}
	}
	return q.shared
}

func (s *leaseSet) allOf(licenses []*supply.License) bool {
	for l := range s.leases { // in any order: the result is the same
		for _, one := range l.allocations() {
			lic := l.pool.tenant.License(one.License)
			if l.pool.Unified { // a lease without seats of its own may not have passed to the successor
				lic = lic.Succeeded()
			}
			if !slices.Contains(licenses, lic) {
				return false
			}
		}
	}
	return true
}

// beginShare lets later leases share the seats of a quote that shares none, if all of their licenses say so.
func (p *Pool) beginShare(w *want, q *quote) {
	first := p.tenant.License(q.allocations[0].License)
	if q.shareKey == "" && !slices.ContainsFunc(q.allocations, func(s stored.Allocation) bool { return p.tenant.License(s.License).Seats.Share != first.Seats.Share }) {
		if key := shareKey(first, w); p.index.shares[key] == nil {
			q.shareKey = key
		}
	}
}

// beforeReservations separates the parts of a share key. No name contains a control character.
const beforeReservations = "\x01"

func (p *Pool) withReservations(sharers string, w *want) string {
	key, set := sharers, p.rules()
	if len(set.Reserves) > 0 {
		for _, i := range w.matchIn(p).Reserves {
			if i < rules.PerComponent { // the products of a suite share, whichever of them has a reservation
				key += beforeReservations + string(set.Rules[i].By) + " " + set.Rules[i].Name
			}
		}
	}
	return key
}

// shareKeyNow returns the key that a lease that shares would have under its pool's present rules.
func (l *Lease) shareKeyNow() string {
	return l.pool.withReservations(sharersOf(l.extra.ShareKey), &want{Requester: l.requester()})
}

// rekeyShare updates the key of a lease's set after a change of rules, so that later leases can join it. The set keeps its key if
// the rules split it, or another set has the new key.
func (lg *Ledger) rekeyShare(l *Lease) {
	ix, key := l.pool.index, l.shareKeyNow()
	if set := ix.shares[l.extra.ShareKey]; ix.shares[key] == nil && set.oldest() == l {
		leases := byID(set.leases)
		lg.Budget -= len(leases) * (ChangeCost + l.pool.ruleCost())
		if slices.ContainsFunc(leases, func(one *Lease) bool { return one.shareKeyNow() != key }) {
			return
		}
		for _, one := range leases {
			lg.changeLease(one, func(x *stored.Extra) { x.ShareKey = key })
		}
	}
}

func sharersOf(shareKey string) string {
	sharers, _, _ := strings.Cut(shareKey, beforeReservations)
	return sharers
}

// sharersUnder names those who share with a want by the license's terms.
func sharersUnder(l *supply.License, w *want) string {
	share := l.Seats.Share
	switch {
	case share == core.ShareNone, w.borrows() && (w.site || !TenantOf(l).has(borrowedShare)), share&core.ShareHost != 0 && w.Host == "":
		return ""
	case share == core.ShareUser:
		return "u" + w.Person
	case share == core.ShareHost:
		return "h" + w.Host
	}
	return "b" + w.Person + "\x00" + w.Host
}

// passSeats gives the seats of a withdrawn lease to the largest of those that shared them,
// as far as that needs them, committed ones first. counted says whether the overage's free minutes are over.
// With borrowed, it considers only borrowed leases.
func (ls *Leases) passSeats(l *Lease, counted, borrowed bool) {
	x := l.extra
	set := l.pool.index.shares[x.ShareKey]
	if set == nil || l.ownSeats() == 0 {
		return
	}
	var successor *Lease
	for other := range set.leases { // in any order: the result is the same
		if borrowed && !other.Borrowed() {
			continue
		}
		if successor == nil || other.seats() > successor.seats() || other.seats() == successor.seats() && other.id < successor.id {
			successor = other
		}
	}
	if successor == nil {
		return
	}
	lacks := max(0, successor.seats()-set.seats)
	if borrowed {
		lacks = max(0, successor.seats()-set.borrowed())
	}
	commit := min(lacks, int64(l.commit))
	overage := min(lacks-commit, int64(l.overage))
	if commit+overage == 0 {
		return
	}
	passed, uncounted := ls.ledger.giveAway(l, commit, overage)

	ls.meters.stopCounting(successor, ls.Now)
	freeUntil := successor.extra.FreeUntilMillis
	if overage > 0 && !counted && (successor.overage == 0 || freeUntil != 0) {
		freeUntil = x.FreeUntilMillis
	} else if overage > 0 && l.pool.Metering.Unit != core.UnitUse {
		freeUntil = 0
	}
	ls.ledger.receiveSeats(successor, passed, uncounted, freeUntil)
	ls.meters.meterLease(successor, ls.Now)
}

// shares reports whether a lease is in a set of sharers, by the rules since format 3.
func (l *Lease) shares() bool { return l.extra != nil && l.extra.ShareKey != "" && l.pool.Merged() }

// sharers returns a lease and those that share with it: the borrowed ones first, and otherwise the oldest.
func (l *Lease) sharers() []*Lease {
	if !l.shares() {
		return []*Lease{l}
	}
	return slices.SortedFunc(maps.Keys(l.pool.index.shares[l.extra.ShareKey].leases), func(a, b *Lease) int {
		return cmp.Or(container.TrueFirst(a.Borrowed(), b.Borrowed()), oldestFirst(a, b))
	})
}

// committed returns the committed seats of a set, which may be nil, and borrowed those that its borrowed leases own.
func (s *leaseSet) committed() int64 { return cmp.Or(s, &leaseSet{}).commit }
func (s *leaseSet) borrowed() int64  { return cmp.Or(s, &leaseSet{}).lent }

// takeShared makes the seats that a borrowing would share with online leases its own. They then share them in turn.
func (lg *Ledger) takeShared(p *Pool, w *want, q *quote) {
	if !w.borrows() || q.shared == 0 {
		return
	}
	set := p.index.shares[q.shareKey]
	for _, l := range byID(set.leases) {
		if seats := min(int64(l.commit), q.shared-set.borrowed()); seats > 0 && !l.Borrowed() {
			l.untrack()
			lg.occupy(l, -1)
			rest, taken := stored.Divided(l.allocations(), seats, 0)
			l.assign(rest)
			l.extra.Shared, l.takenOver = l.extra.Shared+seats, min(l.takenOver, l.commit)
			lg.occupy(l, 1)
			lg.retrack(l)
			q.allocations, q.commit, q.shared = stored.Joined(q.allocations, taken...), q.commit+seats, q.shared-seats
		}
	}
}
