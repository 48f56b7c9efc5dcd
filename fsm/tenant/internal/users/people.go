package users

import (
	"cmp"
	"regexp"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/people"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Each user is a person, who outlasts the user until they are erased. Then only the hashes of their names stay: see former.go.

// indexPerson brings the index up to date with a user's record.
func (t *Table) indexPerson(u *user) {
	stored := u.Person
	if stored == nil {
		stored = u.recorded()
	}
	t.indexInFormat4(u, stored)
	if next := u.upgraded(stored); next != u.person {
		t.Names.Place(u.person, -1)
		t.Names.Place(next, 1)
		u.person = next
	}
}

// namedByAddress reports whether a user has no login name, and so has the local part of their address.
func (u *user) namedByAddress() bool { return u.Profile.UserName == "" && !u.User.Provisioned }

// updated returns a person with the names and the status that their user has now.
func (t *Txn) updated(p *people.Person, u *user) *people.Person {
	login := core.LowerName(u.Profile.UserName)
	if !t.Users.Names.FollowsActiveUsers() {
		return p.Named(u.User.Email, login, t.Now)
	}
	if u.namedByAddress() {
		login = u.User.Email
	}
	return p.Named(u.User.Email, login, t.Now).Disabled(u.User.Status == core.UserDisabled, t.Now)
}

// newPerson returns the person of a user who is created.
func (t *Txn) newPerson(u *user, profile *license.Profile, actor string) *people.Person {
	if t.Users.rejoinsRemoved() {
		return t.comeBack(u, profile.ExternalID, actor).Named(u.User.Email, core.LowerName(profile.UserName), t.Now)
	}
	u.Profile.UserName = profile.UserName
	return t.updated(&people.Person{ID: u.User.ID}, u)
}

// keepLostLogins makes the login names and local parts that a user has just lost stay theirs. What is remembered of an earlier
// holder would otherwise apply again. readdress does that for addresses.
func (t *Txn) keepLostLogins(before, after *people.Person) {
	for _, name := range before.Names {
		if name.Kind == people.Address || name.UntilMillis != 0 {
			continue
		}
		who, current := t.Users.Names.Who(name.Text)
		if lost := who == after && !current; lost && t.Users.former(name.Text) != nil {
			t.remember(name.Text, func(f *formerRecord) { f.Barred, f.Removed, f.Entries = false, "", nil })
		}
	}
}

// SetKey stores the people.Person.Key of a user.
func (t *Txn) SetKey(id core.UserID, key string) {
	u := t.Users.byID[id]
	next := *t.Users.personOf(u)
	next.Key = key
	t.storeUserAs(u, &next)
}

// addresses returns the names that mean a user.
func (t *Table) addresses(u *user) []string {
	if !t.Names.InForce() {
		return t.listedNames(u)
	}
	return t.ownNames(t.personOf(u))
}

// ownNames leaves out a person's names that mean somebody else by now, even somebody who was erased.
func (t *Table) ownNames(p *people.Person) (names []string) {
	for _, name := range p.Names {
		f := t.former(name.Text)
		if erased := name.UntilMillis != 0 && f != nil && f.Removed != "" && f.Removed != p.ID; !erased && t.Names.Is(name.Text, p) {
			names = append(names, name.Text)
		}
	}
	return names
}

// meant returns the person whom an administrator means by an ID or an address, or nil.
func (t *Table) meant(name string) *people.Person {
	if u := t.named(name); u != nil && t.Names.InForce() {
		return t.personOf(u)
	} else if p := t.Names.Removed(name); p != nil && string(p.ID) == name {
		return p
	}
	if p, _ := t.Names.Who(name); p != nil && p.Address() == name {
		return p
	}
	return nil
}

// WithID adds a person's ID to some names, if all of them that anybody has or had are that person's alone.
func (t *Table) WithID(names []string) []string {
	var only *people.Person
	for _, name := range names {
		p, _ := t.Names.Who(name)
		if only = cmp.Or(only, p); t.meant(name) != nil || p != nil && (p != only || !t.Names.Unique(name) || !slices.Contains(t.ownNames(p), name)) {
			return names
		}
	}
	if only == nil {
		return names
	}
	return append(slices.Clip(names), string(only.ID))
}

// userID matches the IDs that users get, but not a name such as user-17.
var userID = regexp.MustCompile(`^` + core.UserIDPrefix + `[0-9a-f]{8}-[^@]*$`)

// FindsNobody reports whether some names are all IDs that no person has. Any other name may be in a checkout's records.
func (t *Table) FindsNobody(names []string) bool {
	return !t.erasesUnknownIDs() && !slices.ContainsFunc(names, func(name string) bool { return !userID.MatchString(name) || t.meant(name) != nil })
}

// PeriodsOf returns when the people among some names had those of their names that others have had too. A shared
// name is among them only if an administrator has listed it, and then counts always.
func (t *Table) PeriodsOf(names []string) (periods []license.NamePeriod) {
	dated := map[string]bool{}
	for _, id := range names {
		p := t.meant(id)
		if p == nil || string(p.ID) != id {
			continue
		}
		for _, name := range p.Names {
			if t.Names.Unique(name.Text) || t.Names.Shared(name.Text) && slices.Contains(names, name.Text) {
				continue
			}
			for _, one := range t.Names.Periods(p, &name) {
				further := dated[name.Text] && t.Names.FollowsActiveUsers()
				periods = append(periods, license.NamePeriod{Name: core.PlainName(name.Text), FromMillis: one.FromMillis, UntilMillis: one.UntilMillis, Further: further})
				dated[name.Text] = true
			}
		}
	}
	return periods
}

// rememberNames stores under the hash of each of a user's names what must outlast their erasure.
func (t *Txn) rememberNames(u *user, groups []string, entries []uint64) {
	barred := t.Users.barred(u.User.Email)
	for _, name := range t.Users.addresses(u) {
		t.remember(name, func(f *formerRecord) {
			f.Barred, f.Entries, f.Groups = barred, entries, slices.Compact(slices.Sorted(slices.Values(slices.Concat(f.Groups, groups))))
		})
	}
}

// keepPerson keeps the person of a user who is removed, or passes to a successor.
func (t *Txn) keepPerson(u *user, id core.UserID) {
	if !t.Users.Names.InForce() {
		return
	}
	p, under := *t.Users.personOf(u), string(id)
	p.ID, p.RemovedMillis, p.Called = id, t.Now, u.User.Name
	if t.Users.rejoinsRemoved() {
		p.ExternalID, under = u.Profile.ExternalID, p.Address()
	}
	t.remember(under, func(f *formerRecord) { f.Person = &p })
}

// forget deletes the names of a removed person.
func (t *Txn) forget(p *people.Person) {
	for _, under := range [...]string{string(p.ID), p.Address()} {
		if f := t.Users.former(under); f != nil && f.Person == p {
			t.remember(under, func(f *formerRecord) { f.Person = nil })
		}
	}
}

// ForgetRemoved deletes the names of the people who were removed before a time, and reports whether it has finished.
func (t *Txn) ForgetRemoved(beforeMillis int64, effort *int) (done bool) {
	for _, f := range t.Users.formers.order {
		if f.Person != nil && f.Person.RemovedMillis < beforeMillis {
			t.forget(f.Person)
			if *effort -= txn.ReadCost; *effort <= 0 {
				return false
			}
		}
	}
	return true
}
