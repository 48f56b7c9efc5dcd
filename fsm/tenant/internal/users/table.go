package users

import (
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/people"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// user is a user of a tenant.
type user struct {
	userRecord
	number uint32
	// The user as the index has them. Read them with Table.personOf.
	person, inFormat4 *people.Person
}

func (u *user) owns() bool {
	return u.User.Role == core.RoleOwner && u.User.Status != core.UserDisabled
}

// Table holds the users of a tenant, and how they log in. Its maps are nil until there is a user.
type Table struct {
	Names people.Index

	order   []*user // by number, which is in order of creation
	staff   []*user // of those, the ones who are more than viewers
	byID    map[core.UserID]*user
	byEmail map[string]*user
	// Keyed by the hashes of sessions and tokens that are live or have recently expired.
	bySession map[[32]byte]*user
	byToken   map[[32]byte]*user

	byIdentity   map[identityRecord]*user
	byUserName   map[string]*user   // in lower case
	byExternalID map[string][]*user // each by number

	groups      groupTable
	formers     formerTable
	services    []*service // by number
	guards      guardTable
	invitations invitationTable
	sso         license.SSO
	rules       license.LoginRules // stored in the tenant's own record
}

func (t *Table) next() uint32 {
	if n := len(t.order); n > 0 {
		return t.order[n-1].number + 1
	}
	return 1
}

// admit adds a user to the tables. Its number must be the highest.
func (t *Table) admit(u *user) {
	if t.byID == nil {
		t.byID = make(map[core.UserID]*user)
		t.byEmail = make(map[string]*user)
		t.bySession = make(map[[32]byte]*user)
		t.byToken = make(map[[32]byte]*user)
		t.byIdentity = make(map[identityRecord]*user)
		t.byUserName = make(map[string]*user)
		t.byExternalID = make(map[string][]*user)
	}
	t.order = append(t.order, u)
	t.staff = withUser(t.staff, u, u.User.Role != core.RoleViewer)
	t.byID[u.User.ID], t.byEmail[u.User.Email] = u, u
	for i := range u.Sessions {
		t.bySession[u.Sessions[i].Hash] = u
	}
	for i := range u.Tokens {
		t.byToken[u.Tokens[i].Hash] = u
	}
	if u.User.SSO {
		t.byIdentity[u.Identity] = u
	}
	t.indexProfile(u, true)
	t.indexPerson(u)
	for _, number := range u.Member {
		g := t.groups.numbered(number)
		g.members = append(g.members, u.number)
	}
}

// dismiss is the reverse of admit.
func (t *Table) dismiss(u *user) {
	t.dropSessions(u, everySession)
	t.dropTokens(u, everyToken)
	at := t.place(u.number)
	t.order, t.staff = slices.Delete(t.order, at, at+1), withUser(t.staff, u, false)
	delete(t.byID, u.User.ID)
	delete(t.byEmail, u.User.Email)
	delete(t.byIdentity, u.Identity)
	t.indexProfile(u, false)
	t.Names.Place(u.person, -1)
	t.Names.PlaceInFormat4(u.inFormat4, -1)
	for _, number := range u.Member {
		setIn(&t.groups.numbered(number).members, u.number, false)
	}
}

// withUser puts a user into a list that is in the order of numbers, or takes them out.
func withUser(list []*user, u *user, in bool) []*user {
	switch at, found := slices.BinarySearchFunc(list, u.number, byNumber); {
	case in && !found:
		return slices.Insert(list, at, u)
	case found && !in:
		return slices.Delete(list, at, at+1)
	}
	return list
}

// place returns the index in order of the first user from a number on.
func (t *Table) place(number uint32) int {
	at, _ := slices.BinarySearchFunc(t.order, number, byNumber)
	return at
}

// dropSessions removes the sessions for which ends returns true.
func (t *Table) dropSessions(u *user, ends func(*sessionRecord) bool) {
	u.Sessions = slices.DeleteFunc(u.Sessions, func(s sessionRecord) bool {
		if !ends(&s) {
			return false
		}
		delete(t.bySession, s.Hash)
		return true
	})
}

func everySession(*sessionRecord) bool { return true }

// dropTokens removes the tokens for which ends returns true.
func (t *Table) dropTokens(u *user, ends func(*tokenRecord) bool) {
	u.Tokens = slices.DeleteFunc(u.Tokens, func(k tokenRecord) bool {
		if !ends(&k) {
			return false
		}
		delete(t.byToken, k.Hash)
		return true
	})
}

func everyToken(*tokenRecord) bool { return true }

// otherOwner reports whether there is another active owner.
func (t *Table) otherOwner(than *user) bool {
	return slices.ContainsFunc(t.staff, func(u *user) bool {
		return u != than && u.owns() && u.User.Status == core.UserActive
	})
}

// Len returns the number of users.
func (t *Table) Len() int { return len(t.order) }

// ByID returns a user, or nil.
func (t *Table) ByID(id core.UserID) *license.User {
	if u := t.byID[id]; u != nil {
		return &u.User
	}
	return nil
}

// BySession returns the user of a live session, or nil.
func (t *Table) BySession(hash [32]byte, now int64) *license.User {
	if u, s := t.session(hash, now); s != nil {
		return &u.User
	}
	return nil
}

// Stale reports whether a session is live, and its user has not proved their identity lately. A service
// account never has.
func (t *Table) Stale(hash [32]byte, now int64) bool {
	_, s := t.session(hash, now)
	return s != nil && !s.Session.Fresh(now) || t.Service(hash, now) != nil
}

// All yields the users in order of creation.
func (t *Table) All(yield func(*license.User) bool) {
	for _, u := range t.order {
		if !yield(&u.User) {
			return
		}
	}
}

// Recipients returns the users who get a mail that is for such ones, at most MaxNotified. Of viewers, only those with
// some addresses are considered.
func (t *Table) Recipients(wanted func(*license.User) bool, viewers ...string) (all []*license.User) {
	considered := t.staff
	for _, email := range viewers {
		if u := t.byEmail[email]; u != nil {
			considered = withUser(slices.Clone(considered), u, true)
		}
	}
	for i := 0; i < len(considered) && len(all) < core.MaxNotified; i++ {
		if u := &considered[i].User; wanted(u) {
			all = append(all, u)
		}
	}
	return all
}

// InSSOGroup reports whether the provider named one of some groups at a user's latest single sign-on. From format 3
// on, Membership counts.
func (t *Table) InSSOGroup(email string, groups []string) bool {
	u := t.byEmail[email]
	return u != nil && u.User.SSO && u.User.Status != core.UserDisabled && slices.ContainsFunc(groups, func(name string) bool {
		_, found := slices.BinarySearch(u.Groups, name)
		return found
	})
}
