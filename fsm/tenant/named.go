package tenant

import (
	"maps"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/audit"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func init() {
	handle(license.OpNamedUsers, (*Machine).applyNamedUsers)
	answer(license.QueryNamedUsers, (*question).namedUsers)
}

const actionNamedUsers = "named_users.set"

// namedUser is somebody who may use a license with named users.
type namedUser struct {
	namedRecord
	number uint64
}

// hasRoomFor reports whether a user is among a license's named users, or can become one.
func (l *pool) hasRoomFor(user string) bool {
	return l.Seats.NamedUsers == 0 || l.seating.named[user] != nil || len(l.seating.named) < int(l.Seats.NamedUsers)
}

// name adds a user to a license's named users, if it has such.
func (m *Machine) name(l *pool, user string) {
	if l.Seats.NamedUsers == 0 || l.seating.named[user] != nil {
		return
	}
	u := &namedUser{namedRecord{l.number, user, m.state.clock}, m.nextNumber(l.tenant)}
	l.seating.named[user] = u
	m.put(layout.Key48(nil, layout.PrefixNamed, l.tenant.number, u.number), &u.namedRecord)
}

func (st *seating) sortedNamed() (all []*namedUser) {
	for _, user := range slices.Sorted(maps.Keys(st.named)) {
		all = append(all, st.named[user])
	}
	return all
}

func (l *pool) namedUsers() *license.NamedUsers {
	shown := &license.NamedUsers{Max: int64(l.Seats.NamedUsers), ChangeDays: int64(l.Seats.NamedChangeDays)}
	if shown.Max > 0 {
		for _, u := range l.seating.sortedNamed() {
			shown.Users = append(shown.Users, license.NamedUser{User: u.User, SinceMillis: u.SinceMillis})
		}
	}
	return shown
}

// applyNamedUsers replaces a license's named users. Those who stay keep the time since when they are named.
func (m *Machine) applyNamedUsers(t *tenant, p *license.PutNamedUsers) (*license.NamedUsers, error) {
	_, actor, code := m.asker(t, &p.By, core.ActManageSettings)
	l, users := t.licenses[p.LicenseID], slices.Compact(slices.Sorted(slices.Values(p.Users)))
	switch {
	case code != core.OK:
		return &license.NamedUsers{Code: code}, nil
	case l == nil:
		return &license.NamedUsers{Code: core.NotFound, Detail: core.WhyLicenseMissing.Text()}, nil
	case l.Seats.NamedUsers == 0:
		return &license.NamedUsers{Code: core.InvalidField, Detail: core.WhyNoNamedUsers.Text()}, nil
	case len(users) > int(l.Seats.NamedUsers):
		return &license.NamedUsers{Code: core.InvalidField, Detail: core.WhyTooMany.In("users", l.Seats.NamedUsers)}, nil
	}
	leaving := slices.DeleteFunc(l.seating.sortedNamed(), func(u *namedUser) bool {
		_, stays := slices.BinarySearch(users, u.User)
		return stays
	})
	for _, u := range leaving {
		if until := u.SinceMillis + int64(l.Seats.NamedChangeDays)*millisPerDay; until > m.state.clock {
			return &license.NamedUsers{Code: core.InvalidField, Detail: core.WhyNamedLately.In("users", u.User, rfc3339(until))}, nil
		}
	}
	for _, u := range leaving {
		delete(l.seating.named, u.User)
		m.store.Delete(layout.Key48(nil, layout.PrefixNamed, t.number, u.number))
	}
	for _, user := range users {
		m.name(l, user)
	}
	m.entry = license.Audit{
		Action: actionNamedUsers, Result: audit.Success, LicenseID: l.ID, ProductID: l.ProductID, Count: int64(len(users)), Actor: actor, Address: p.By.Address,
	}
	m.recordAudit(t)
	m.stir(l)
	return l.namedUsers(), nil
}

// namedUsers answers QueryNamedUsers; the name is a license's id.
func (q *question) namedUsers(ask *license.ListByName) (*license.NamedUsers, error) {
	shown := &license.NamedUsers{Code: core.NotFound, Detail: core.WhyLicenseMissing.Text()}
	code, err := q.read(func(v view) error {
		if l := v.tenant.licenses[core.LicenseID(ask.Name)]; l != nil {
			shown = l.namedUsers()
		}
		return nil
	})
	if code != core.OK {
		shown = &license.NamedUsers{Code: code}
	}
	return shown, err
}
