package users

import (
	"cmp"
	"slices"
)

// Aliases are the names of one person. A rule that restricts one of them restricts all.
type Aliases struct {
	Current []string // the address and the login name
	Earlier []string
}

// Aliases returns the other names of the user who has a name, or was the last to have it.
func (t *Table) Aliases(name string) Aliases {
	u := cmp.Or(t.byEmail[name], t.byUserName[name])
	if u == nil {
		f := t.former(name)
		if f == nil || f.Removed != "" {
			return Aliases{}
		}
		if u = t.byID[f.Renamed]; u == nil || !slices.Contains(u.Earlier, name) {
			return Aliases{}
		}
	}
	return t.aliasesOf(u, name)
}

func (t *Table) aliasesOf(u *user, except string) (a Aliases) {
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

// FormerEntries returns the Entries of the other names of the removed user who was the last to have a name.
func (t *Table) FormerEntries(name string) []uint64 {
	if len(t.formers.order) == 0 || t.byEmail[name] != nil || t.byUserName[name] != nil {
		return nil
	}
	if f := t.former(name); f != nil {
		return f.Entries
	}
	return nil
}
