package tenant

import (
	"cmp"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/audit"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func init() {
	handle(license.OpNamedUsers, (*Machine).applyNamedUsers)
	handle(license.OpChangeNamedUsers, (*Machine).applyChangeNamedUsers)
	answer(license.QueryNamedUsers, (*question).namedUsers)
}

const actionNamedUsers = "named_users.set"

// namedUser is somebody who may use a license with named users.
type namedUser struct {
	namedRecord
	number uint64
}

// admits reports whether a license is for anybody, or a user is among its pool's named users or can become one. Of a
// list that is longer than the licenses allow, those count who were named first.
func (l *supply) admits(user string) bool {
	if l.Seats.NamedUsers == 0 {
		return true
	}
	p, st := l.pool, l.pool.seated()
	u := st.named[user]
	if u == nil {
		free := p.places() - len(st.named)
		return free > 0 && (!p.pooled || st.offers < free || p.promisedNames(user) < free)
	}
	return len(st.named) <= p.named || !p.pooled || p.named > 0 && u.number <= st.namedNumbers.At(p.named-1)
}

// places returns up to how many named users new ones are taken.
func (p *pool) places() int { return min(p.named, p.tenant.limit(core.SizeNamedUsers)) }

// namedLicense returns a license in force that has named users. The pool must have one.
func (p *pool) namedLicense() *supply { return p.force[0] }

// promisedNames returns how many others will be named when they take the seats that are offered to them.
func (p *pool) promisedNames(user string) int {
	others := map[string]bool{}
	for h := range p.seating.holds.All() {
		if h.isTicket() && !h.waits() && h.asker.User != user &&
			slices.ContainsFunc(h.stakes(), func(s stake) bool { return p.tenant.supply(s.License).wouldName(h.asker.User) }) {
			others[h.asker.User] = true
		}
	}
	return len(others)
}

// wouldName reports whether a seat of a license would take a place among the named users for somebody.
func (l *supply) wouldName(user string) bool {
	return l.Seats.NamedUsers > 0 && (l.pool.seating == nil || l.pool.seating.named[user] == nil)
}

// namesPassTo reports whether another license has places for all named users of l.
func (l *supply) namesPassTo(next *supply) bool {
	return l.Seats.NamedUsers > 0 && l.Seats.NamedUsers <= next.Seats.NamedUsers
}

// sparingNames puts the licenses for named users last, unless a user is named already.
func (p *pool) sparingNames(licenses []*supply, user string) []*supply {
	if len(licenses) > 1 && p.named > 0 && p.seating.named[user] == nil {
		slices.SortStableFunc(licenses, func(a, b *supply) int { return container.TrueFirst(a.Seats.NamedUsers == 0, b.Seats.NamedUsers == 0) })
	}
	return licenses
}

// nameFor names the user of a lease that has seats of a license for named users, if there is room.
func (m *Machine) nameFor(l *lease) {
	p := l.pool
	if p.named > 0 && len(p.seating.named) < p.places() &&
		slices.ContainsFunc(l.stakes(), func(s stake) bool { return p.tenant.supply(s.License).Seats.NamedUsers > 0 }) {
		m.name(p, l.asker().User, m.state.Now)
	}
}

// name adds a user to a pool's named users.
func (m *Machine) name(p *pool, user string, since int64) {
	if st := p.seated(); st.named[user] == nil {
		u := &namedUser{namedRecord{p.number, user, since}, m.nextNumber(p.tenant)}
		st.placeName(u, 1)
		m.put(layout.Key48(nil, layout.PrefixNamed, p.tenant.number, u.number), &u.namedRecord)
	}
}

func (m *Machine) unname(p *pool, u *namedUser) {
	p.seating.placeName(u, -1)
	m.store.Delete(layout.Key48(nil, layout.PrefixNamed, p.tenant.number, u.number))
}

// mostNamed returns how many names the list of a license's pool can have, and for how many days each must stay. The licenses in
// force say so, if any of them has named users.
func (l *supply) mostNamed() (names int, days int64) {
	if l.pool.named == 0 || l.Seats.NamedUsers == 0 {
		return int(l.Seats.NamedUsers), int64(l.Seats.NamedChangeDays)
	}
	for _, one := range l.pool.force {
		if one.Seats.NamedUsers > 0 {
			days = max(days, int64(one.Seats.NamedChangeDays))
		}
	}
	return l.pool.named, days
}

// placeName adds a named user, or with the sign −1 removes one.
func (st *seating) placeName(u *namedUser, sign int64) {
	if st.named[u.User] = u; sign < 0 {
		delete(st.named, u.User)
	}
	st.namedOrder.Place(u, sign, func(a, b *namedUser) int { return cmp.Compare(a.User, b.User) })
	st.namedNumbers.Place(u.number, sign, cmp.Compare)
}

// namedUsers returns a license's list without its users, and those.
func (l *supply) namedUsers() (shown *license.NamedUsers, users container.Sorted[*namedUser]) {
	most, days := l.mostNamed()
	if most > 0 && l.pool.seating != nil {
		users = l.pool.seating.namedOrder
	}
	return &license.NamedUsers{Max: int64(most), ChangeDays: days, Total: int64(users.Size)}, users
}

func (u *namedUser) shown() license.NamedUser {
	return license.NamedUser{User: u.User, SinceMillis: u.SinceMillis}
}

// applyNamedUsers replaces the named users of a license's pool. Those who stay keep the time since when they are named.
func (m *Machine) applyNamedUsers(t *tenant, p *license.PutNamedUsers) (*license.NamedUsers, error) {
	l, actor, code, detail := m.namedBy(t, &p.By, p.LicenseID)
	if code != core.OK {
		return &license.NamedUsers{Code: code, Detail: detail}, nil
	}
	users := slices.Compact(slices.Sorted(slices.Values(p.Users)))
	if detail := l.refuseNames(len(users)); detail != "" {
		return &license.NamedUsers{Code: core.InvalidField, Detail: detail}, nil
	}
	leaving := slices.DeleteFunc(l.pool.seated().namedOrder.Copied(), func(u *namedUser) bool {
		_, stays := slices.BinarySearch(users, u.User)
		return stays
	})
	if detail := l.refuseLeaving(leaving, m.state.Now); detail != "" {
		return &license.NamedUsers{Code: core.InvalidField, Detail: detail}, nil
	}
	m.rename(l, users, leaving, actor, &p.By)
	shown, named := l.namedUsers()
	for u := range named.All() {
		shown.Users = append(shown.Users, u.shown())
	}
	return shown, nil
}

// applyChangeNamedUsers adds named users to a license's pool and removes others.
func (m *Machine) applyChangeNamedUsers(t *tenant, p *license.ChangeNamedUsers) (*license.Ack, error) {
	l, actor, code, detail := m.namedBy(t, &p.By, p.LicenseID)
	switch {
	case code != core.OK:
		return m.acked(code, detail), nil
	case max(len(p.Add), len(p.Remove)) > core.MaxListChange:
		return m.acked(core.InvalidField, core.WhyTooMany.In("add", core.MaxListChange)), nil
	}
	named := l.pool.seated().named
	add, remove := container.Changes(p.Add, p.Remove, func(user string) bool { return named[user] != nil })
	leaving := make([]*namedUser, len(remove))
	for i, user := range remove {
		leaving[i] = named[user]
	}
	if p.Final > 0 {
		detail = l.refuseNames(int(p.Final))
	}
	if len(add) > len(remove) || len(add) > 0 && p.Final == 0 { // a list that is too long can only be shortened
		detail = cmp.Or(detail, l.refuseNames(len(named)+len(add)-len(remove)))
	}
	if detail = cmp.Or(detail, l.refuseLeaving(leaving, m.state.Now)); detail != "" {
		return m.acked(core.InvalidField, detail), nil
	}
	if len(add)+len(remove) > 0 {
		m.rename(l, add, leaving, actor, &p.By)
	}
	return m.acked(core.OK, ""), nil
}

// namedBy returns the license whose named users somebody wants to change, up to date, or why they can't.
func (m *Machine) namedBy(t *tenant, by *license.By, id core.LicenseID) (l *supply, actor string, code core.Code, detail string) {
	_, actor, code = m.asker(t, by, core.ActManageSettings)
	switch l = t.licenses[id]; {
	case code != core.OK:
		return nil, "", code, ""
	case l == nil:
		return nil, "", core.NotFound, core.WhyLicenseMissing.Text()
	case l.Seats.NamedUsers == 0:
		return nil, "", core.InvalidField, core.WhyNoNamedUsers.Text()
	}
	m.catchUp(l)
	return l, actor, core.OK, ""
}

// refuseNames returns the Reason why the list of a license's pool can't have so many names, or "".
func (l *supply) refuseNames(count int) string {
	most, _ := l.mostNamed()
	if most = min(most, max(l.tenant.limit(core.SizeNamedUsers), len(l.pool.seated().named))); count > most {
		return core.WhyTooMany.In("users", most)
	}
	return ""
}

// refuseLeaving returns the Reason why some users can't be taken off that list yet, or "".
func (l *supply) refuseLeaving(leaving []*namedUser, now int64) string {
	most, days := l.mostNamed()
	beyond := 0 // so many can go at any time
	if l.pool.pooled {
		beyond = len(l.pool.seating.named) - most
	}
	for _, u := range leaving {
		if until := u.SinceMillis + days*calendar.Day; until > now {
			if beyond--; beyond < 0 {
				return core.WhyNamedLately.In("users", u.User, calendar.FormatTime(until))
			}
		}
	}
	return ""
}

// rename changes that list.
func (m *Machine) rename(l *supply, add []string, leaving []*namedUser, actor string, by *license.By) {
	p := l.pool
	for _, u := range leaving {
		m.unname(p, u)
	}
	for _, user := range add {
		m.name(p, user, m.state.Now)
	}
	m.entry = license.Audit{
		Action: actionNamedUsers, Result: audit.Success, LicenseID: l.ID, ProductID: l.ProductID, Count: int64(len(p.seating.named)), Actor: actor, Address: by.Address,
	}
	m.recordAudit(p.tenant)
	if m.stir(p); p.pooled {
		m.unsettle(p)
	}
}

// namedUsers answers QueryNamedUsers; the name is a license's id.
func (q *question) namedUsers(ask *license.ListByName) (*license.NamedUsers, error) {
	var users []license.NamedUser
	search, shown := fsm.ParseSearch(ask.Search), &license.NamedUsers{Code: core.NotFound, Detail: core.WhyLicenseMissing.Text()}
	list := sortedList[*namedUser]{
		name:  func(u *namedUser) string { return u.User },
		finds: func(u *namedUser) bool { return search.Finds(u.User) },
		take:  func(u *namedUser) { users = append(users, u.shown()) },
	}
	next, code, err := list.page(q, ask.Cursor, cmp.Or(ask.Limit, core.MaxNamedUsers), func(v view) (named container.Sorted[*namedUser]) {
		if l := v.tenant.licenses[core.LicenseID(ask.Name)]; l != nil {
			shown, named = l.namedUsers()
		}
		return named
	})
	if shown.Users, shown.Next = users, next; code != core.OK {
		shown = &license.NamedUsers{Code: code}
	}
	return shown, err
}
