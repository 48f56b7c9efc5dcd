package users

import (
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/people"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// rejoinsRemoved reports whether a user who is created can be a person who was removed.
func (t *Table) rejoinsRemoved() bool { return !t.Names.FollowsActiveUsers() }

// endsRightsWithNames reports whether a name that a user has lost counts only for restrictions.
func (t *Table) endsRightsWithNames() bool { return !t.Names.FollowsActiveUsers() }

// erasesUnknownIDs reports whether an erasure begins even if it finds nobody.
func (t *Table) erasesUnknownIDs() bool { return !t.Names.FollowsActiveUsers() }

// personOf returns a user's person as the index has them in the format in force.
func (t *Table) personOf(u *user) *people.Person {
	if t.Names.FollowsActiveUsers() {
		return u.person
	}
	return u.inFormat4
}

// indexInFormat4 replaces the person that format 4 sees for a user.
func (t *Table) indexInFormat4(u *user, next *people.Person) {
	if next != u.inFormat4 {
		t.Names.PlaceInFormat4(u.inFormat4, -1)
		t.Names.PlaceInFormat4(next, 1)
		u.inFormat4 = next
	}
}

// upgraded adds to a user's stored person what format 4 has left out: since when they are disabled, and the local part of their
// address. It depends only on the record, so a replica that has restarted agrees with one that hasn't.
func (u *user) upgraded(stored *people.Person) *people.Person {
	since := max(stored.Names[0].SinceMillis, u.User.CreatedMillis) // they have had their address
	p := stored.Disabled(u.User.Status == core.UserDisabled, max(u.Profile.ModifiedMillis, since, people.Undated))
	if !u.namedByAddress() {
		return p
	}
	named := p.Named(u.User.Email, u.User.Email, since)
	if named != p && named.Key == u.User.Email {
		named.Key = "" // Their seats may count under the local part, so their next checkout chooses the name that is in use.
	}
	return named
}

// comeBack returns the person of a new user. That is the removed one with the same ID at the provider, or else with the same
// address, unless the provider's IDs differ. Single sign-on adds only new people.
func (t *Txn) comeBack(u *user, externalID, actor string) *people.Person {
	p, was := &people.Person{ID: u.User.ID}, t.Users.Names.Removed(externalID)
	if f := t.Users.former(u.User.Email); was == nil && actor != actorSSO && f != nil && f.Person != nil && (externalID == "" || f.Person.ExternalID == "") {
		was = f.Person
	}
	if was != nil {
		p.Names, p.Key, u.Before = was.Names, was.Key, slices.Clone(t.Users.former(was.Address()).Groups)
		for _, name := range t.Users.ownNames(was) {
			t.remember(name, func(f *formerRecord) {
				if f.Barred = f.Barred && externalID == ""; f.Removed == was.ID { // an invitation says nothing of login names
					f.Removed = p.ID
				}
			})
		}
		t.forget(was)
	}

	return p
}
