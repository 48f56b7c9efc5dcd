package tenant_test

import (
	"cmp"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// modelShareKey is what leases that share have in common; the zero value shares with none.
type modelShareKey struct{ user, host, reservations string }

func (m *model) shareKey(t *modelTenant, l *modelLicense, w modelWant) (key modelShareKey) {
	user, host := w.trait(license.TraitUser), w.trait(license.TraitHost)
	switch share := l.Seats.Share; {
	case w.borrows:
	case share == core.ShareUser:
		key.user = user
	case share == core.ShareHost:
		key.host = host
	case share == core.ShareUserHost && host != "":
		key = modelShareKey{user: user, host: host}
	}
	if key != (modelShareKey{}) {
		key.reservations = m.reservations(t, l, w.modelAsker)
	}
	return key
}

// reservations says whom the reservations are for that name an asker.
func (m *model) reservations(t *modelTenant, l *modelLicense, a modelAsker) (names string) {
	for _, i := range m.fitting(t, l, license.RuleReserve, a) {
		names += string(t.rulesOf(l)[i].By) + " " + t.rulesOf(l)[i].Name + ";"
	}
	return names
}

// rekey gives those who share the key that new rules would, if that is the same for all of them and nobody else has it.
func (m *model) rekey(t *modelTenant, l *modelLicense) {
	for _, first := range t.live(l) {
		set, key := t.sharing(l, first.shareKey), first.shareKey
		key.reservations = m.reservations(t, l, first.asker())
		divided := slices.ContainsFunc(set, func(o *modelLease) bool { return m.reservations(t, l, o.asker()) != key.reservations })
		if m.reach(len(set) > 0 && set[0] == first && !divided && len(t.sharing(l, key)) == 0, "sharing goes on under new rules") {
			for _, o := range set {
				o.shareKey = key
			}
		}
	}
}

func (t *modelTenant) sharing(of *modelLicense, key modelShareKey) []*modelLease {
	return slices.DeleteFunc(t.live(of), func(l *modelLease) bool { return key == modelShareKey{} || l.shareKey != key })
}

// passSeats gives the largest of the leases that shared with one that has ended the seats that they lack now:
// committed ones first, then overage that is paid for.
func (m *model) passSeats(t *modelTenant, l *modelLease) {
	others := t.sharing(l.license, l.shareKey)
	if len(others) == 0 {
		return
	}
	heir := slices.MaxFunc(others, func(a, b *modelLease) int { return cmp.Compare(a.Count, b.Count) })
	lack := heir.Count
	for _, o := range others {
		lack -= o.Count - o.extra.SharedCount
	}
	if !m.reach(lack > 0, "shared seats pass on") {
		return
	}
	overage := max(0, lack-l.commit())
	uncounted := max(0, overage-(l.OverageCount-l.uncounted))
	m.stopCounting(t, heir, m.clock)
	switch {
	case overage == 0:
	case l.freeUntil != 0 && (heir.OverageCount == 0 || heir.freeUntil != 0):
		heir.freeUntil = l.freeUntil
	case l.license.Seats.Metering.Unit != core.UnitUse:
		heir.freeUntil = 0
	}
	m.reach(m.reservations(t, l.license, l.asker()) != m.reservations(t, l.license, heir.asker()), passedUnderNewRules)
	l.extra.SharedCount, l.OverageCount, l.uncounted = l.extra.SharedCount+lack, l.OverageCount-overage, l.uncounted-uncounted
	heir.extra.SharedCount, heir.OverageCount, heir.uncounted = heir.extra.SharedCount-lack, heir.OverageCount+overage, heir.uncounted+uncounted
	m.useReserved(t, l.license, heir.asker(), heir.commit(), &heir.reserved)
	m.meter(t, heir, m.clock)
}
