package tenant

import (
	"slices"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/rules"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// The leases of a set that shares own, between them, as many seats as the largest of them counts. What a lease
// counts beyond its own seats is Shared.

// ShareKey returns what the leases of a license have in common whose seats a want can share; empty: none. That includes
// the reservations that name them, or a reserved seat could pass to somebody whom it is not for.
func (l *supply) shareKey(w *want) string {
	sharers := l.sharers(w)
	if sharers == "" {
		return ""
	}
	key := l.pool.withReservations(sharers, w)
	if set := l.pool.seating.shares[key]; set != nil && len(set.leases) >= core.MaxSharing {
		return ""
	}
	return key
}

// mayShare reports whether a pool may have leases whose seats a want can share.
func (p *pool) mayShare(w *want) bool {
	if w.ticket != nil && w.ticket.placeIn(p) != nil && !p.Recounting { // it knows its reservations
		w = &want{Requester: w.Requester, fitted: p, fit: rules.Match{Reserves: w.ticket.placeIn(p).Reserves}}
	}
	return slices.ContainsFunc(p.force, func(l *supply) bool { return p.seating.shares[l.shareKey(w)] != nil })
}

// joinShare adds to a quote the seats that it shares with other leases, and returns how many. Those must be of
// licenses that could serve it.
func (p *pool) joinShare(w *want, q *quote) int64 {
	for _, l := range q.licenses {
		key := l.shareKey(w)
		if set := p.seating.shares[key]; set != nil && (len(p.supplies) == 1 || set.allOf(q.licenses)) {
			q.shareKey, q.shared, q.stakes = key, min(w.seatsIn(p), set.seats), []stake{{License: l.number}}
			break
		}
	}
	return q.shared
}

func (s *leaseSet) allOf(licenses []*supply) bool {
	for l := range s.leases { // in any order: the result is the same
		for _, one := range l.stakes() {
			if !slices.Contains(licenses, l.pool.tenant.supply(one.License)) {
				return false
			}
		}
	}
	return true
}

// beginShare lets later leases share the seats of a quote that shares none, if all of their licenses say so.
func (p *pool) beginShare(w *want, q *quote) {
	first := p.tenant.supply(q.stakes[0].License)
	if q.shareKey == "" && !slices.ContainsFunc(q.stakes, func(s stake) bool { return p.tenant.supply(s.License).Seats.Share != first.Seats.Share }) {
		if key := first.shareKey(w); p.seating.shares[key] == nil {
			q.shareKey = key
		}
	}
}

// beforeReservations divides a share key. No name has a control character.
const beforeReservations = "\x01"

func (p *pool) withReservations(sharers string, w *want) string {
	key, set := sharers, p.rules()
	if len(set.Reserves) > 0 {
		for _, i := range w.fitIn(p).Reserves {
			if i < rules.PerComponent { // the products of a suite share, whichever of them has a reservation
				key += beforeReservations + string(set.Rules[i].By) + " " + set.Rules[i].Name
			}
		}
	}
	return key
}

// shareKeyNow returns the key that a lease that shares would have under its pool's present rules.
func (l *lease) shareKeyNow() string {
	return l.pool.withReservations(sharersOf(l.extra.ShareKey), &want{Requester: l.asker()})
}

// rekeyShare lets the set of a lease go on sharing with later ones under new rules. It keeps its key if the rules
// divide it, or another has the new one.
func (m *Machine) rekeyShare(l *lease) {
	st, key := l.pool.seating, l.shareKeyNow()
	if set := st.shares[l.extra.ShareKey]; st.shares[key] == nil && set.oldest() == l {
		leases := byID(set.leases)
		m.effort -= len(leases) * (changeCost + l.pool.ruleCost())
		if slices.ContainsFunc(leases, func(one *lease) bool { return one.shareKeyNow() != key }) {
			return
		}
		for _, one := range leases {
			m.changeLease(one, func(x *leaseExtra) { x.ShareKey = key })
		}
	}
}

func sharersOf(shareKey string) string {
	sharers, _, _ := strings.Cut(shareKey, beforeReservations)
	return sharers
}

// sharers names those who share with a want by the license's terms.
func (l *supply) sharers(w *want) string {
	share := l.Seats.Share
	switch {
	case share == core.ShareNone, w.borrows(), share&core.ShareHost != 0 && w.Host == "":
		return ""
	case share == core.ShareUser:
		return "u" + w.User
	case share == core.ShareHost:
		return "h" + w.Host
	}
	return "b" + w.User + "\x00" + w.Host
}

// passSeats gives the seats of a withdrawn lease to the largest of those that shared them,
// as far as that needs them, committed ones first. counted says whether the overage's free minutes are over.
func (m *Machine) passSeats(l *lease, counted bool) {
	x := l.extra
	set := l.pool.seating.shares[x.ShareKey]
	if set == nil || l.ownSeats() == 0 {
		return
	}
	var heir *lease
	for other := range set.leases { // in any order: the result is the same
		if heir == nil || other.seats() > heir.seats() || other.seats() == heir.seats() && other.id < heir.id {
			heir = other
		}
	}
	lacks := max(0, heir.seats()-set.seats)
	commit := min(lacks, int64(l.commit))
	overage := min(lacks-commit, int64(l.overage))
	if commit+overage == 0 {
		return
	}
	passed, uncounted := m.giveAway(l, commit, overage)

	m.stopCounting(heir, m.state.Now)
	freeUntil := heir.extra.FreeUntilMillis
	if overage > 0 && !counted && (heir.overage == 0 || freeUntil != 0) {
		freeUntil = x.FreeUntilMillis
	} else if overage > 0 && l.pool.Metering.Unit != core.UnitUse {
		freeUntil = 0
	}
	m.receiveSeats(heir, passed, uncounted, freeUntil)
	m.meterLease(heir, m.state.Now)
}

// shares reports whether a lease is in a set of sharers, by the rules since format 3.
func (l *lease) shares() bool { return l.extra != nil && l.extra.ShareKey != "" && l.pool.pooled }
