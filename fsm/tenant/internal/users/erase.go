package users

import (
	"cmp"
	"crypto/sha256"
	"slices"
	"strconv"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/people"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Owns reports whether an address is an owner's.
func (t *Table) Owns(email string) bool {
	u := t.byEmail[email]
	return u != nil && u.User.Role == core.RoleOwner
}

// Called returns the display names of the people with some addresses or IDs.
func (t *Table) Called(emails []string) (names []string) {
	for _, email := range emails {
		if u := t.byEmail[email]; u != nil {
			names = append(names, u.User.Name)
		} else if p := t.removedAs(email); p != nil {
			names = append(names, p.Called)
		}
	}
	return names
}

// removedAs returns the removed person whom an address or an ID means, or nil.
func (t *Table) removedAs(name string) *people.Person {
	if t.rejoinsRemoved() {
		return cmp.Or(t.former(name), &former{}).Person
	}
	if p := t.meant(name); p != nil && p.RemovedMillis != 0 {
		return p
	}
	return nil
}

// WithRemovedHolders adds the IDs of all removed people who had one of some addresses, unless the names choose a person by ID.
// Somebody who was hired twice is two such people.
func (t *Table) WithRemovedHolders(names []string) []string {
	if t.rejoinsRemoved() {
		return names
	}
	all := slices.Clone(names)
	for _, name := range names {
		name = core.PlainName(name)
		p := t.meant(name)
		switch {
		case p == nil:
		case string(p.ID) == name:
			return names
		case p.RemovedMillis != 0:
			all = append(all, t.Names.RemovedWith(name)...)
		}
	}
	return all
}

// EraseMakers takes a person out of the invitations and service accounts that they have made, and renames the service accounts
// that are named after them. The erasure goes on with the earlier names of those as the person's.
func (t *Txn) EraseMakers(e *license.Erasure) {
	erase := func(id *core.UserID) bool { return e.EraseMaker((*string)(id)) }
	for u, by, next := t.Users.From(0); u != nil; u, by, next = t.Users.From(next) {
		if erase(&by) {
			invited := t.Users.byID[u.ID]
			invited.InvitedBy = by
			t.storeUser(invited)
		}
	}
	for _, s := range t.Users.services {
		made, rotated := erase(&s.CreatedBy), erase(&s.RotatedBy)
		named := e.Person.Redact(s.Key.AppName, "") != s.Key.AppName
		if named {
			e.Person.Names = slices.Compact(slices.Sorted(slices.Values(append(e.Person.Names, core.PlainName(s.Actor())))))
			s.Key.AppName = e.Pseudonym() + "-" + strconv.FormatUint(uint64(s.number), 10)
		}
		if made || rotated || named {
			t.Put(t.serviceKey(s), &s.ServiceAccount)
		}
	}
}

// Erase removes a person's user, and forgets their failed log-ins and their invitations. What is remembered of a former user, by the hash
// of the address, stays: exclusions depend on it.
func (t *Txn) Erase(p *license.Person) error {
	if p.Did(t.Users.sso.UpdatedBy) {
		t.Users.sso.UpdatedBy = license.Erased
		t.Put(layout.Key4(layout.PrefixSSO, t.Number), &t.Users.sso)
	}
	for _, name := range p.Names {
		if u := t.Users.byEmail[name]; u != nil {
			if _, err := t.applyRemoveUser(&license.RemoveUser{By: license.By{Platform: true}, ID: u.User.ID}); err != nil {
				return err
			}
		}
		sum := sha256.Sum256([]byte(name))
		t.forgive(sum, license.Source{})
		if table := &t.Users.invitations; table.byEmail[sum] != nil {
			theirs := table.byEmail[sum]
			t.forgetInvitation(theirs)
			table.order = slices.DeleteFunc(table.order, func(i *invitation) bool { return i == theirs })
		}
	}
	for _, id := range p.Names {
		if gone := t.Users.Names.Removed(id); gone != nil && string(gone.ID) == id {
			t.forget(gone)
		}
	}
	return nil
}
