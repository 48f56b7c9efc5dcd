package tenant_test

import (
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// modelAsker is what rules know of a checkout, as it was sent.
type modelAsker struct {
	key                 core.KeyID
	user, host, project string
}

func (a modelAsker) trait(t license.Trait) string {
	switch t {
	case license.TraitKey:
		return string(a.key)
	case license.TraitUser:
		return strings.ToLower(a.user)
	case license.TraitHost:
		return strings.ToLower(a.host)
	case license.TraitProject:
		return strings.ToLower(a.project)
	default:
		return ""
	}
}

func (a modelAsker) same(b modelAsker, t license.Trait) bool { return a.trait(t) == b.trait(t) }

// fitsAny reports whether a name that was sent fits one of the patterns.
func fitsAny(name string, patterns ...string) bool {
	return name != "" && slices.ContainsFunc(patterns, func(pattern string) bool {
		fits, err := path.Match(pattern, name)
		return fits && err == nil
	})
}

// names reports whether a rule is about an asker.
func (m *model) names(t *modelTenant, r license.SeatRule, a modelAsker) bool {
	if r.By != license.TraitGroup {
		return r.By == "" || fitsAny(a.trait(r.By), r.Name)
	}
	g, user := t.groups[r.Name], a.trait(license.TraitUser)
	return m.reach(fitsAny(user, g.Users...), "group by user") ||
		m.reach(fitsAny(a.trait(license.TraitHost), g.Hosts...), "group by host") ||
		m.reach(slices.ContainsFunc(g.EmailDomains, func(d string) bool { return fitsAny(user, "*@"+d, "*@*."+d) }), "group by domain") ||
		m.reach(slices.ContainsFunc(g.SSOGroups, func(name string) bool { return slices.Contains(t.ssoGroups[user], name) }), "group by claim")
}

func (t *modelTenant) rulesOf(l *modelLicense) []license.SeatRule {
	return t.seatRules[l.ProductID].Rules
}

// fitting returns the indexes of the rules of a kind that are about an asker.
func (m *model) fitting(t *modelTenant, l *modelLicense, kind license.RuleKind, a modelAsker) (found []int) {
	for i, r := range t.rulesOf(l) {
		inNoProject := r.Per == license.TraitProject && a.project == ""
		if r.Kind == kind && !inNoProject && m.names(t, r, a) {
			found = append(found, i)
		}
	}
	return found
}

// allowed reports whether somebody may use a license at all.
func (m *model) allowed(t *modelTenant, l *modelLicense, a modelAsker) bool {
	_, named := l.named[a.trait(license.TraitUser)]
	return !m.shutOut(t, l, a) && !m.reach(l.Seats.NamedUsers > 0 && !named && len(l.named) >= int(l.Seats.NamedUsers), "not named")
}

func (m *model) shutOut(t *modelTenant, l *modelLicense, a modelAsker) bool {
	closed := slices.ContainsFunc(t.rulesOf(l), func(r license.SeatRule) bool { return r.Kind == license.RuleInclude })
	return m.reach(m.fitting(t, l, license.RuleExclude, a) != nil, "excluded") ||
		m.reach(closed && m.fitting(t, l, license.RuleInclude, a) == nil, "not included")
}

func (m *model) priority(t *modelTenant, l *modelLicense, a modelAsker) int64 {
	if rules := m.fitting(t, l, license.RulePriority, a); rules != nil {
		return t.rulesOf(l)[rules[0]].Number
	}
	return 0
}

// overLimit reports whether so many more seats would be too many, beside those of some takers.
func (m *model) overLimit(t *modelTenant, l *modelLicense, a modelAsker, takers []modelTaker, more int64) bool {
	return m.limitPassed(t, l, a, takers, more, nil) >= 0
}

// limitPassed returns the first such limit, or −1. It also counts the room that is kept for tickets.
func (m *model) limitPassed(t *modelTenant, l *modelLicense, a modelAsker, takers []modelTaker, more int64, room []modelRoom) int {
	for _, i := range m.fitting(t, l, license.RuleMax, a) {
		r, seats := t.rulesOf(l)[i], more
		for _, o := range takers {
			if o.same(a, r.Per) && m.names(t, r, o.modelAsker) {
				seats += o.InUse()
			}
		}
		for _, o := range room {
			if m.reach(o.rule == i && o.ticket.same(a, r.Per), "room kept under a limit") {
				seats += o.ticket.count
			}
		}
		if seats > r.Number {
			return i
		}
	}
	return -1
}

// unused returns the seats of each reservation that nobody has, by the index of its rule.
func (t *modelTenant) unused(l *modelLicense) map[int]int64 {
	unused, takers := map[int]int64{}, t.takers(l)
	for i, r := range t.rulesOf(l) {
		if r.Kind == license.RuleReserve {
			unused[i] = r.Number
			for _, o := range takers {
				unused[i] -= o.reserved[i]
			}
		}
	}
	return unused
}

func seatsIn(reserved map[int]int64) (seats int64) {
	for _, n := range reserved {
		seats += n
	}
	return seats
}

// useReserved says which of somebody's committed seats are reserved ones, from now on: as many as can be.
func (m *model) useReserved(t *modelTenant, l *modelLicense, a modelAsker, commit int64, reserved *map[int]int64) {
	*reserved = map[int]int64{}
	unused := t.unused(l)
	for _, i := range m.fitting(t, l, license.RuleReserve, a) {
		(*reserved)[i] = min(commit, unused[i])
		commit -= (*reserved)[i]
	}
}

func reservedBy(rules []license.SeatRule) (seats int64) {
	for _, r := range rules {
		if r.Kind == license.RuleReserve {
			seats += r.Number
		}
	}
	return seats
}

func (m *model) putSeatRules(t *modelTenant, next license.SeatRules) license.Ack {
	for _, r := range next.Rules {
		if _, known := t.groups[r.Name]; r.By == license.TraitGroup && !known || r.By == license.TraitKey && t.key(core.KeyID(r.Name)) == nil {
			return license.Ack{Code: core.InvalidField}
		}
	}
	old := t.seatRules[next.ProductID]
	l, code := m.licenseFor(t, &license.Checkout{ProductID: next.ProductID})
	if code == core.OK && reservedBy(next.Rules) > max(l.CommitQty, reservedBy(old.Rules)) {
		return license.Ack{Code: core.InvalidField}
	}
	if t.seatRules[next.ProductID] = next; !old.Empty() || !next.Empty() {
		m.applyRules(t, next.ProductID)
	}
	return license.Ack{}
}

// applyRules lets leases, and then holds, use a product's reservations, the oldest first, and ranks its tickets anew.
func (m *model) applyRules(t *modelTenant, product core.ProductID) {
	for _, l := range t.licenses {
		if l.ProductID != product {
			continue
		}
		for _, o := range t.takers(l) {
			clear(o.reserved)
		}
		m.rekey(t, l)
		for _, lease := range t.live(l) {
			m.useReserved(t, l, lease.asker(), lease.commit(), &lease.reserved)
		}
		for _, h := range t.holds {
			if h.at == l {
				m.useReserved(t, l, h.modelAsker, h.Commit, &h.reserved)
			} else if h.at == nil && h.queues[0] == l {
				h.priority = m.priority(t, l, h.modelAsker)
			}
		}
		m.limitLingering(t, l)
		t.stir(l)
	}
}

// limitLingering keeps lingering seats within the license's term, and to those whom the rules let in.
func (m *model) limitLingering(t *modelTenant, l *modelLicense) {
	for _, h := range slices.Clone(t.holds) {
		if h.count > 0 || h.at != l {
			continue
		}
		h.until = min(h.until, h.since+int64(l.Seats.LingerSeconds)*second)
		if m.reach(h.until <= m.clock || m.shutOut(t, l, h.modelAsker), "lingering cut short") {
			t.drop(h)
		}
	}
}

func (m *model) putGroup(t *modelTenant, b *license.PutGroup) license.Ack {
	var naming []core.ProductID
	for _, product := range slices.Sorted(maps.Keys(t.seatRules)) {
		if slices.ContainsFunc(t.seatRules[product].Rules, func(r license.SeatRule) bool { return r.By == license.TraitGroup && r.Name == b.Group.Name }) {
			naming = append(naming, product)
		}
	}
	if m.reach(b.Delete && naming != nil, "group in use") {
		return license.Ack{Code: core.InvalidField}
	}
	if t.groups[b.Group.Name] = b.Group; b.Delete {
		delete(t.groups, b.Group.Name)
	}
	for _, product := range naming {
		m.applyRules(t, product)
	}
	return license.Ack{}
}

// name puts a user on the list of a license that has one.
func (m *model) name(l *modelLicense, user string) {
	if _, named := l.named[strings.ToLower(user)]; !named && l.Seats.NamedUsers > 0 {
		l.named[strings.ToLower(user)] = m.clock
	}
}

func (m *model) putNamedUsers(t *modelTenant, b *license.PutNamedUsers) license.NamedUsers {
	l := t.license(b.LicenseID)
	switch {
	case l == nil:
		return license.NamedUsers{Code: core.NotFound}
	case l.Seats.NamedUsers == 0 || len(b.Users) > int(l.Seats.NamedUsers):
		return license.NamedUsers{Code: core.InvalidField}
	}
	for user, since := range l.named {
		if m.reach(!slices.Contains(b.Users, user) && m.clock < since+int64(l.Seats.NamedChangeDays)*24*hour, "named too lately") {
			return license.NamedUsers{Code: core.InvalidField}
		}
	}
	maps.DeleteFunc(l.named, func(user string, _ int64) bool { return m.reach(!slices.Contains(b.Users, user), "name taken off") })
	for _, user := range b.Users {
		m.name(l, user)
	}
	t.stir(l)
	return l.namedUsers()
}

func (l *modelLicense) namedUsers() license.NamedUsers {
	shown := license.NamedUsers{Max: int64(l.Seats.NamedUsers), ChangeDays: int64(l.Seats.NamedChangeDays)}
	for _, user := range slices.Sorted(maps.Keys(l.named)) {
		if shown.Max > 0 {
			shown.Users = append(shown.Users, license.NamedUser{User: user, SinceMillis: l.named[user]})
		}
	}
	return shown
}
