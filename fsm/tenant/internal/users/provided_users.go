package users

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/audit"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/people"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func init() {
	txn.Handle(&Part, license.OpProvideUser, (*Txn).applyProvideUser)
	txn.Answer(&Part, license.QueryProvidedUsers, queryProvidedUsers)
}

func byNumber(u *user, number uint32) int { return cmp.Compare(u.number, number) }

// indexProfile adds a user's profile to the indexes, or removes it.
func (t *Table) indexProfile(u *user, add bool) {
	p := &u.Profile
	if p.UserName == "" {
		return
	}
	if t.byUserName[core.LowerName(p.UserName)] = u; !add {
		delete(t.byUserName, core.LowerName(p.UserName))
	}
	if p.ExternalID == "" {
		return
	}
	same := t.byExternalID[p.ExternalID]
	switch at, _ := slices.BinarySearchFunc(same, u.number, byNumber); {
	case add:
		t.byExternalID[p.ExternalID] = slices.Insert(same, at, u)
	case len(same) > 1:
		t.byExternalID[p.ExternalID] = slices.Delete(same, at, at+1)
	default:
		delete(t.byExternalID, p.ExternalID)
	}
}

// withUserName finds a user by the provider's name. That of a user who is not provisioned is the address.
func (t *Table) withUserName(name string) *user {
	name = core.LowerName(name)
	if u := t.byEmail[name]; u != nil && !u.User.Provisioned && t.byUserName[name] == nil {
		return u
	}
	return t.byUserName[name]
}

func (u *user) provided() *license.ProvidedUsers {
	return &license.ProvidedUsers{Total: 1, Items: []license.ProvidedUser{{User: u.User, Profile: u.Profile}}}
}

// has reports whether a command would change nothing.
func (u *user) has(p *license.ProvideUser) bool {
	a, b := &u.Profile, &p.Profile
	return u.User.Email == p.Email && a.UserName == b.UserName && a.ExternalID == b.ExternalID && a.Inactive == b.Inactive &&
		bytes.Equal(a.Attributes, b.Attributes) && (!b.Inactive || u.User.Status == core.UserDisabled)
}

// refuseProvided decides whether p may create a user, or change u.
func (t *Txn) refuseProvided(u *user, p *license.ProvideUser) (core.Code, string) {
	named, addressed := t.Users.withUserName(p.Profile.UserName), t.Users.byEmail[p.Email]
	switch {
	case p.ID == "" || p.Email == "" || p.Profile.UserName == "":
		return core.InvalidField, core.WhyMissing.In("userName")
	case u == nil && !p.Create:
		return core.NotFound, core.WhyUserMissing.Text()
	case named != nil && (named != u || p.Create):
		return core.AlreadyExists, core.WhyNameTaken.Text(p.Profile.UserName)
	case addressed != nil && addressed != u:
		return core.AlreadyExists, core.WhyEmailTaken.Text()
	case u == nil && len(t.Users.order) >= t.MaxUsers:
		return core.PlanLimitExceeded, core.WhyUsersFull.Text()
	case u == nil:
		return core.OK, ""
	case u.Profile.Revision != p.Profile.Revision:
		return core.AlreadyExists, core.WhyChangedMeanwhile.Text()
	case u.User.Role == core.RoleOwner && p.Email != u.User.Email: // who gets an owner's mail can become one
		return core.ForbiddenRole, core.WhyOwnerProvided.Text()
	}
	return core.OK, ""
}

func (t *Txn) applyProvideUser(p *license.ProvideUser) (*license.ProvidedUsers, error) {
	actor, code := t.Authorize(&p.By, core.ActManageUsers)
	if code != core.OK {
		return &license.ProvidedUsers{Code: code}, nil
	}
	u := t.Users.byID[p.ID]
	if u != nil && p.Profile.Inactive && t.providesOwner(&p.By, u) { // providers rename leavers, which must not keep one in
		p.Email = u.User.Email
	}
	if u != nil && u.has(p) {
		return u.provided(), nil
	}
	if taken := t.Users.byEmail[p.Email]; u == nil && p.Create && taken != nil && !taken.User.Provisioned {
		u = taken
	}
	if code, detail := t.refuseProvided(u, p); code != core.OK {
		return &license.ProvidedUsers{Code: code, Detail: detail}, nil
	}
	created := u == nil
	if created {
		u = &user{number: t.Users.next()}
		u.User = license.User{ID: p.ID, Email: p.Email, Name: p.Name, Role: t.Users.firstRole(p.Email), Status: core.UserInvited, CreatedMillis: t.Now}
		t.create(u, &p.Profile, actor, p.By.Address)
	}
	login := t.Users.login(u)
	barred, successor := t.Users.Barred(login), u.isSucceededBy(p)
	if err := t.handOver(u, p, actor); err != nil {
		return nil, err
	}
	inactive := p.Profile.Inactive && (u.Profile.Inactive || u.User.Status != core.UserDisabled)
	if r, err := t.followStatus(u, p, actor); err != nil || r != nil {
		return r, err
	}
	if u.User.Email != p.Email {
		t.readdress(u, p.Email, actor, p.By.Address)
	} else if !created && u.Profile.Inactive == inactive {
		t.auditUser(actionUserUpdate, audit.Success, actor, p.By.Address, u)
	}
	t.Users.indexProfile(u, false)
	u.ClaimCounts = u.ClaimCounts || !u.User.Provisioned && t.Format() >= 4
	u.Profile, u.User.Provisioned = p.Profile, true
	u.Profile.Inactive, u.Profile.Revision, u.Profile.ModifiedMillis = inactive, p.Profile.Revision+1, t.Now
	t.Users.indexProfile(u, true)
	if !t.Users.Names.InForce() {
		t.followLogin(u, login, barred, successor)
	}
	if u.User.Role != core.RoleOwner {
		u.User.Name = p.Name
	}
	t.storeUser(u)
	return u.provided(), nil
}

// firstRole returns the role of somebody new. The default role is for those whom single sign-on would let in.
func (t *Table) firstRole(email string) core.Role {
	if t.sso.DefaultRole == "" || !allowsEmail(&t.sso, email) {
		return core.RoleViewer
	}
	return t.sso.DefaultRole
}

func (u *user) isSucceededBy(p *license.ProvideUser) bool {
	before, next := u.Profile.ExternalID, p.Profile.ExternalID
	return u.User.Status == core.UserDisabled && u.User.Role != core.RoleOwner && before != "" && next != "" && before != next
}

// handOver takes the role and all ways to log in from a disabled user who gets another ExternalID. Providers match by name, so
// that is how a leaver's successor at the same address arrives.
func (t *Txn) handOver(u *user, p *license.ProvideUser, actor string) error {
	if !u.isSucceededBy(p) {
		return t.demoteReaddressed(u, p)
	}
	t.dropPassword(u, actor, p.By.Address)
	if t.Users.Names.InForce() {
		t.rememberNames(u, t.lastGroups(u), nil)
		was := *u
		t.Users.indexProfile(u, false)
		u.Profile.UserName = ""
		t.storeUserAs(u, &people.Person{ID: u.User.ID})
		t.keepPerson(&was, u.User.ID+"-former")
	}
	u.Earlier, u.Readdressed = nil, false
	_, err := t.applyUpdateUser(&license.UpdateUser{By: p.By, ID: u.User.ID, Role: t.Users.firstRole(p.Email), DropFactor: true, DropIdentity: true})
	return err
}

// followStatus disables or enables a user as the provider has, and returns the refusal if that is not allowed. It enables only
// those whom it has disabled itself, which Profile.Inactive records, and no owner.
func (t *Txn) followStatus(u *user, p *license.ProvideUser, actor string) (*license.ProvidedUsers, error) {
	update := &license.UpdateUser{By: p.By, ID: u.User.ID, Status: core.UserDisabled}
	switch disabled, owner := u.User.Status == core.UserDisabled, t.providesOwner(&p.By, u); {
	case p.Profile.Inactive == disabled || disabled && (owner || !u.Profile.Inactive):
	case owner:
		if !t.releaseOwner(u, actionUserUpdate, actor, p.By.Address) {
			return &license.ProvidedUsers{Code: core.ForbiddenRole, Detail: core.WhyLastOwner.Text()}, nil
		}
		changed := u.User
		changed.Status = core.UserDisabled
		if _, err := t.update(u, changed, update, actor); err != nil {
			return nil, err
		}
	default:
		if disabled {
			update.Status = core.UserActive
		}
		r, err := t.applyUpdateUser(update)
		switch {
		case err != nil:
			return nil, err
		case r.Code == core.ForbiddenRole:
			return &license.ProvidedUsers{Code: r.Code, Detail: cmp.Or(r.Detail, core.WhyOwnerProvided.Text())}, nil
		case r.Code != core.OK:
			return &license.ProvidedUsers{Code: r.Code, Detail: r.Detail}, nil
		}
	}
	if p.Profile.Inactive {
		t.bar(true, t.Users.addresses(u)...)
	}
	return nil, nil
}

// providesOwner reports whether a command of SCIM is about an owner, and comes from a provider rather than a person.
func (t *Txn) providesOwner(by *license.By, u *user) bool {
	return t.Format() >= 4 && u.User.Role == core.RoleOwner && t.Users.Service(by.Session, t.Now) != nil
}

// releaseOwner reports whether the provider may disable or remove an owner. If not, it records the attempt.
func (t *Txn) releaseOwner(u *user, action, actor, address string) bool {
	if u.owns() && !t.Users.otherOwner(u) {
		u.KeptMillis = t.Now
		t.storeUser(u)
		t.auditUser(action, string(core.ForbiddenRole), actor, address, u)
		return false
	}
	u.KeptMillis = 0
	return true
}

// KeptOwner reports whether somebody is still an owner whom the provider has lately failed to take away.
func (t *Table) KeptOwner(now int64) bool {
	return slices.ContainsFunc(t.staff, func(u *user) bool {
		return u.KeptMillis != 0 && now-u.KeptMillis < core.OwnerKeptDays*calendar.Day && u.owns()
	})
}

// pageOf returns the part of a list that a query asks for.
func pageOf[T any](all []T, ask *license.FindProvided) []T {
	rest := all[min(int64(len(all)), max(0, ask.Skip)):]
	return rest[:min(int64(len(rest)), max(0, ask.Count), core.MaxProvidedPage)]
}

// narrowed returns what is left of a list, which is in order of number, if one item has to be it. That may be nil.
func narrowed[T any](all []*T, only *T, number func(*T) uint32) []*T {
	if only == nil {
		return nil
	}
	if at, found := slices.BinarySearchFunc(all, only, func(a, b *T) int { return cmp.Compare(number(a), number(b)) }); found {
		return all[at : at+1]
	}
	return nil
}

// queryProvidedUsers answers QueryProvidedUsers.
func queryProvidedUsers(read txn.Reader[View], ask *license.FindProvided) (page *license.ProvidedUsers, err error) {
	page = &license.ProvidedUsers{}
	page.Code, err = read(func(v View) error {
		t, number := v.Users, func(u *user) uint32 { return u.number }
		all := t.order
		if ask.ExternalID != "" {
			all = t.byExternalID[ask.ExternalID]
		}
		if ask.ID != "" {
			all = narrowed(all, t.byID[core.UserID(ask.ID)], number)
		}
		if ask.Name != "" {
			all = narrowed(all, t.withUserName(ask.Name), number)
		}
		if ask.Email != "" {
			all = narrowed(all, t.byEmail[ask.Email], number)
		}
		page.Total = int64(len(all))
		for _, u := range pageOf(all, ask) {
			page.Items = append(page.Items, license.ProvidedUser{User: u.User, Profile: u.Profile})
		}
		return nil
	})
	return page, err
}
