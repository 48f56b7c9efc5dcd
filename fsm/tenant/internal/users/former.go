package users

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/audit"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

const (
	actionUserAddress  = "user.address"
	actionUserOffboard = "user.offboard"
)

// former is an address or a login name that a user has lost, or whose checkouts are barred.
type former struct {
	formerRecord
	sequence uint64
}

// formerTable holds the latest MaxFormerNames of them.
type formerTable struct {
	order      []*former // by sequence
	byEmail    map[[32]byte]*former
	byIdentity map[[32]byte]int // how many removed users had it
	barred     int
}

func (i identityRecord) sum() [32]byte { return sha256.Sum256([]byte(i.Issuer + " " + i.Subject)) }

// count adds an address to the indexes, or with the sign −1 removes it.
func (t *Table) count(f *former, sign int) {
	t.Names.Place(f.Person, int64(sign))
	t.Names.PlaceInFormat4(f.Person, int64(sign))
	table := &t.formers
	if table.byEmail == nil {
		table.byEmail, table.byIdentity = make(map[[32]byte]*former), make(map[[32]byte]int)
	}
	if table.byEmail[f.Email] = f; sign < 0 {
		delete(table.byEmail, f.Email)
	}
	if f.Issuer != "" {
		if table.byIdentity[f.Identity] += sign; table.byIdentity[f.Identity] == 0 {
			delete(table.byIdentity, f.Identity)
		}
	}
	if f.Barred {
		table.barred += sign
	}
}

// former returns nil for an address of which nothing is remembered.
func (t *Table) former(email string) *former {
	if len(t.formers.order) == 0 {
		return nil
	}
	return t.formers.byEmail[sha256.Sum256([]byte(email))]
}

// remember changes what is remembered of an address.
func (t *Txn) remember(email string, change func(*formerRecord)) {
	table := &t.Users.formers
	key := func(f *former) []byte { return layout.Key48(nil, layout.PrefixFormer, t.Number, f.sequence) }
	f := t.Users.former(email)
	if f != nil {
		t.Users.count(f, -1)
	} else {
		f = &former{formerRecord{Email: sha256.Sum256([]byte(email))}, 1}
		if n := len(table.order); n > 0 {
			f.sequence = table.order[n-1].sequence + 1
		}
		table.order = append(table.order, f)
	}
	change(&f.formerRecord)
	t.Users.count(f, 1)
	t.Put(key(f), &f.formerRecord)
	if n := len(table.order); n > core.MaxFormerNames || n > core.MaxFormerUsers && t.Format() < 4 {
		t.Users.count(table.order[0], -1)
		t.Store.Delete(key(table.order[0]))
		table.order[0], table.order = nil, table.order[1:]
	}
}

// rememberRemoved keeps a removed user's exclusions in force, and the user from coming back by the default role.
func (t *Txn) rememberRemoved(u *user) {
	groups := t.lastGroups(u)
	if t.Users.Names.InForce() {
		t.rememberNames(u, groups, t.Entries(t.Users.addAliases(Aliases{}, t.Users.personOf(u), "", false)))
	} else {
		t.rememberAliases(u, groups)
	}
	t.remember(u.User.Email, func(f *formerRecord) {
		f.Groups, f.Removed, f.Issuer, f.Identity = groups, u.User.ID, u.Identity.Issuer, u.Identity.sum()
	})
	if name := t.Users.login(u); name != "" {
		t.remember(name, func(f *formerRecord) { f.Groups, f.Removed = groups, u.User.ID })
	}
}

// login returns the provider's name for a user, if it is nobody's address; else "". Checkouts under it are that user's.
func (t *Table) login(u *user) string {
	if name := core.LowerName(u.Profile.UserName); t.byEmail[name] == nil {
		return name
	}
	return ""
}

func isAddress(name string) bool { return strings.Contains(name, "@") }

// Address returns the address of the user with a login name, or else the name.
func (t *Table) Address(name string) string {
	if p, current := t.Names.Who(name); current && name == strings.TrimSpace(name) {
		return p.Address()
	} else if u := t.byUserName[name]; u != nil && t.byEmail[name] == nil {
		return u.User.Email
	}
	return name
}

// removed reports whether a person without a user had one, or has left. Somebody else at the same provider may have the address by now.
func (t *Table) removed(email string, identity identityRecord) bool {
	f := t.former(email)
	return t.formers.byIdentity[identity.sum()] > 0 || f != nil && (f.Removed != "" || f.Barred) && f.Issuer != identity.Issuer
}

// bar bars or allows checkouts under some addresses, and reports whether that is a change.
func (t *Txn) bar(barred bool, emails ...string) (changed bool) {
	for _, email := range emails {
		if t.Users.barred(email) != barred {
			t.remember(email, func(f *formerRecord) { f.Barred = barred })
			changed = true
		}
	}
	return changed
}

// Bars reports whether any address is barred.
func (t *Table) Bars() bool { return t.formers.barred > 0 }

// Barred reports whether checkouts under a name are refused, because that person has left.
func (t *Table) Barred(name string) bool {
	if !t.Bars() {
		return false
	}

	for p := range t.Names.MayBe(name) {
		if p.RemovedMillis == 0 && t.barred(p.Address()) {
			return true
		}
	}
	_, current := t.Names.Who(name)
	return !current && !t.Names.Shared(name) && t.barred(name) // or it is of somebody who had the name before
}

// barred reads the bar of one name. A user's is that of their address.
func (t *Table) barred(name string) bool {
	f := t.former(strings.TrimSpace(name))
	return f != nil && f.Barred
}

// Knows reports whether an address or id is, or was, a user's, and whether that user has left.
func (t *Table) Knows(name string) (known, left bool) {
	if u := t.named(name); u != nil {
		return true, u.User.Status == core.UserDisabled
	}
	left = t.Left(name) ||
		strings.HasPrefix(name, core.UserIDPrefix) && slices.ContainsFunc(t.formers.order, func(f *former) bool { return string(f.Removed) == name })
	return left, left
}

// readdress gives a user an address that no user has. What excluded the earlier one goes on doing so.
func (t *Txn) readdress(u *user, email, actor, address string) {
	old, groups := u.User.Email, t.lastGroups(u)
	t.remember(old, func(f *formerRecord) { f.Groups, f.Removed, f.Renamed, f.Entries = groups, "", u.User.ID, nil })
	if _, known := t.Users.stated(u, ""); !known && len(groups) > 0 {
		t.remember(email, func(f *formerRecord) {
			f.Groups = slices.Compact(slices.Sorted(slices.Values(slices.Concat(f.Groups, groups))))
		})
	}
	t.Users.dropTokens(u, everyToken)
	t.Report(actor, address, roleChange(old, u.User.Role, ""), roleChange(email, "", u.User.Role))
	t.auditUser(actionUserAddress, audit.Success, actor, address, u)
	delete(t.Users.byEmail, old)
	u.User.Email, t.Users.byEmail[email] = email, u
	if u.Readdressed = t.Users.Names.InForce(); !u.Readdressed {
		u.Earlier = append(slices.DeleteFunc(u.Earlier, func(other string) bool { return other == email || other == old }), old)
		u.Earlier = u.Earlier[max(0, len(u.Earlier)-core.MaxEarlierNames):]
	}
	t.bar(t.Users.barred(old), email)
	t.auditUser(actionUserUpdate, audit.Success, actor, address, u)
}

// named returns the user with an address or id, or nil. A login name finds nobody: it may have gone to somebody else than is meant.
func (t *Table) named(name string) *user { return cmp.Or(t.byEmail[name], t.byID[core.UserID(name)]) }

// NamesOf returns some names of a person, and with them the id and all addresses of their user, sorted.
func (t *Table) NamesOf(names []string) []string {
	all := slices.Clone(names)
	for _, name := range names {
		if p := t.meant(name); p != nil {
			all = append(append(all, t.ownNames(p)...), string(p.ID))
		} else if u := t.named(name); u != nil {
			all = append(append(all, t.addresses(u)...), string(u.User.ID))
		} else if f := t.former(name); f != nil && f.Removed != "" && !t.hasNewHolder(name) {
			all = append(all, string(f.Removed))
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// hasNewHolder reports whether a removed user's name has gone to a user who is another person.
func (t *Table) hasNewHolder(name string) bool {
	_, current := t.Names.Who(name)
	return current && !t.rejoinsRemoved()
}

// Left reports whether an address is that of a disabled or removed user.
func (t *Table) Left(email string) bool {
	if u := t.byEmail[email]; u != nil {
		return u.User.Status == core.UserDisabled
	}
	f := t.former(email)
	return f != nil && (f.Removed != "" || f.Barred)
}

// Sessions counts the live sessions of the user with an address.
func (t *Table) Sessions(email string, now int64) (count int64) {
	if u := t.byEmail[email]; u != nil {
		for i := range u.Sessions {
			if u.Sessions[i].live(now) {
				count++
			}
		}
	}
	return count
}

// From returns the first user from a number on, who answers for its open invitation, and the number to go on from; nil: there is none.
func (t *Table) From(number uint32) (u *license.User, invitedBy core.UserID, next uint32) {
	at := t.place(number)
	if at == len(t.order) {
		return nil, "", 0
	}
	one := t.order[at]
	return &one.User, one.inviter(), one.number + 1
}

// inviter returns who answers for an invitation that was not accepted yet, or "".
func (u *user) inviter() core.UserID {
	if u.User.Status != core.UserInvited || u.User.LastLoginMillis != 0 || u.User.Provisioned {
		return ""
	}
	return u.InvitedBy
}

// askerID returns the id of the user who has sent a command, or "".
func (t *Txn) askerID(by *license.By) core.UserID {
	if u := t.Users.BySession(by.Session, t.Now); u != nil && !by.Platform && t.Format() >= 3 {
		return u.ID
	}
	return ""
}

// Offboard disables the users among a person's names, and bars the addresses.
func (t *Txn) Offboard(by *license.By, actor string, names []string) (code core.Code, detail string, err error) {
	if slices.Contains(names, actor) {
		return core.InvalidField, core.WhyOwnLeave.Text(), nil
	}
	for _, name := range names { // a login name alone would leave its user at work
		if email := t.Users.Address(name); email != name && !t.Users.Barred(email) && (len(names) == 1 || !slices.ContainsFunc(names, isAddress)) {
			return core.InvalidField, core.WhyLoginName.Text(name, email), nil
		}
	}
	var theirs []string
	for _, name := range names {
		if u := t.Users.byEmail[name]; u != nil {
			theirs = append(theirs, t.Users.addresses(u)...)
			r, err := t.applyUpdateUser(&license.UpdateUser{By: *by, ID: u.User.ID, Status: core.UserDisabled})
			if err != nil {
				return "", "", err
			} else if r.Code != core.OK {
				return r.Code, r.Detail, nil
			}
			if u.Profile.Inactive { // the provider may no longer enable them
				u.Profile.Inactive = false
				t.storeUser(u)
			}
		} else if p := t.Users.meant(name); p != nil {
			theirs = append(theirs, t.Users.ownNames(p)...)
		}
	}
	for _, name := range names {
		if (slices.Contains(theirs, name) || isAddress(name) && t.Users.Address(name) == name) && t.bar(true, name) {
			t.Audit(&license.Audit{Action: actionUserOffboard, Result: audit.Success, User: name, Actor: actor, Address: by.Address})
		}
	}
	return core.OK, "", nil
}

// EndInvitation removes a user whom a person has invited, or has who asks answer for the invitation.
func (t *Txn) EndInvitation(by *license.By, b *license.Belonging) (err error) {
	switch u := t.Users.byID[core.UserID(b.ID)]; {
	case u == nil || string(u.inviter()) != b.Person:
	case b.Keep:
		u.InvitedBy = t.askerID(by)
		t.storeUser(u)
	default: // that of an owner stays, unless an owner asks
		_, err = t.applyRemoveUser(&license.RemoveUser{By: *by, ID: u.User.ID})
	}
	return err
}

// LoadFormer loads a record of layout.PrefixFormer.
func (v View) LoadFormer(key, value []byte) error {
	f, table := &former{sequence: binary.BigEndian.Uint64(key[5:])}, &v.Users.formers
	if err := txn.Decode(&f.formerRecord, value); err != nil {
		return err
	}
	if n := len(table.order); n > 0 && f.sequence <= table.order[n-1].sequence || table.byEmail[f.Email] != nil {
		return fmt.Errorf("former user %d makes no sense", f.sequence)
	}
	table.order = append(table.order, f)
	v.Users.count(f, 1)
	return nil
}
