package tenant

import (
	"slices"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// The leases of a set that shares own, between them, as many seats as the largest of them counts. What a lease
// counts beyond its own seats is Shared.

// shareKey returns what the leases have in common whose seats a want can share; empty: none. That includes the
// reservations that name them, or a reserved seat could pass to somebody whom it is not for.
func (l *pool) shareKey(w *want) string {
	sharers := l.sharers(w)
	if sharers == "" {
		return ""
	}
	key := l.withReservations(sharers, w.asker)
	if set := l.seating.shares[key]; set != nil && len(set.leases) >= core.MaxSharing {
		return ""
	}
	return key
}

// beforeReservations divides a share key. No name has a control character.
const beforeReservations = "\x01"

func (l *pool) withReservations(sharers string, a *asker) string {
	key, rules := sharers, l.seating.rules
	if len(rules.reserves) > 0 {
		for _, i := range rules.fit(l.tenant, a).reserves {
			key += beforeReservations + string(rules.Rules[i].By) + " " + rules.Rules[i].Name
		}
	}
	return key
}

func sharersOf(shareKey string) string {
	sharers, _, _ := strings.Cut(shareKey, beforeReservations)
	return sharers
}

// rekeyShares lets untracked leases go on sharing with later ones under new rules. A set keeps its key if the rules
// divide it, or another has the new one.
func (l *pool) rekeyShares(leases []*lease) {
	var keys []string
	sets := make(map[string][]*lease)
	for _, one := range leases {
		if x := one.extra; x != nil && x.ShareKey != "" {
			if sets[x.ShareKey] == nil {
				keys = append(keys, x.ShareKey)
			}
			sets[x.ShareKey] = append(sets[x.ShareKey], one)
		}
	}
	for _, old := range keys {
		keyOf := func(one *lease) string { return l.withReservations(sharersOf(old), one.asker()) }
		set := sets[old]
		key := keyOf(set[0])
		if sets[key] != nil || slices.ContainsFunc(set, func(one *lease) bool { return keyOf(one) != key }) {
			continue
		}
		sets[key], sets[old] = set, nil
		for _, one := range set {
			one.extra.ShareKey = key
		}
	}
}

// sharers names those who share with a want by the license's terms.
func (l *pool) sharers(w *want) string {
	share := l.Seats.Share
	switch {
	case share == core.ShareNone, w.borrows, share&core.ShareHost != 0 && w.host == "":
		return ""
	case share == core.ShareUser:
		return "u" + w.user
	case share == core.ShareHost:
		return "h" + w.host
	}
	return "b" + w.user + "\x00" + w.host
}

// passSeats gives the seats of an untracked lease that is about to end to the largest of those that shared them,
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
	uncounted := max(0, overage-(int64(l.overage)-x.Uncounted)) // seats that are paid for pass first
	l.commit, l.overage, x.Shared, x.Uncounted = l.commit-int32(commit), l.overage-int32(overage), x.Shared+commit+overage, x.Uncounted-uncounted
	l.takenOver = min(l.takenOver, l.commit)

	m.stopCounting(heir, m.state.clock)
	heir.untrack()
	to := heir.extra
	if overage > 0 && !counted && (heir.overage == 0 || to.FreeUntilMillis != 0) {
		to.FreeUntilMillis = x.FreeUntilMillis
	} else if overage > 0 && l.pool.Seats.Metering.Unit != core.UnitUse {
		to.FreeUntilMillis = 0
	}
	heir.commit, heir.overage = heir.commit+int32(commit), heir.overage+int32(overage)
	to.Shared, to.Uncounted = to.Shared-commit-overage, to.Uncounted+uncounted
	m.retrack(heir)
	m.meterLease(heir, m.state.clock)
}
