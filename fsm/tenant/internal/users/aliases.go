package users

import (
	"cmp"
	"slices"
)

// Aliases are the names of one person. A rule that restricts one of them restricts all.
type Aliases struct {
	Current []string // the address and the login name
	Earlier []string
	Entries []uint64 // all that is left of a removed user's names, see Txn.Entries
}

// Aliases returns the other names of the user who has a name, or was the last to have it.
func (t *Table) Aliases(name string) Aliases {
	u := cmp.Or(t.byEmail[name], t.byUserName[name])
	if u == nil {
		f := t.former(name)
		if f == nil {
			return Aliases{}
		}
		if u = t.byID[f.Renamed]; u == nil || f.Removed != "" || !slices.Contains(u.Earlier, name) {
			return Aliases{Entries: f.Entries}
		}
	}
	return t.aliasesOf(u, name)
}

func (t *Table) aliasesOf(u *user, except string) (a Aliases) {
	if f := t.former(u.User.Email); f != nil { // the person may have been removed, and added again
		a.Entries = f.Entries
	}
	current := []string{u.User.Email, t.login(u)}
	for _, name := range current {
		if name != except && name != "" {
			a.Current = append(a.Current, name)
		}
	}
	for _, name := range u.Earlier {
		if name != except && !slices.Contains(current, name) {
			a.Earlier = append(a.Earlier, name)
		}
	}
	return a
}

// rememberAliases keeps what restricts one name of a removed user in force for the others.
func (t *Txn) rememberAliases(u *user, groups []string) {
	for _, name := range t.Users.addresses(u) {
		entries := t.Entries(t.Users.aliasesOf(u, name))
		t.remember(name, func(f *formerRecord) {
			f.Entries, f.Groups = entries, slices.Compact(slices.Sorted(slices.Values(slices.Concat(f.Groups, groups))))
		})
	}
}
