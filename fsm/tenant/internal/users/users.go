package users

import (
	"bytes"
	"crypto/sha256"
	"slices"
	"time"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/audit"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/people"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/mails"
)

func init() {
	txn.Handle(&Part, license.OpPutUser, (*Txn).applyPutUser)
	txn.Handle(&Part, license.OpUpdateUser, (*Txn).applyUpdateUser)
	txn.Handle(&Part, license.OpRemoveUser, (*Txn).applyRemoveUser)
	txn.Handle(&Part, license.OpMailToken, (*Txn).applyMailToken)
}

// Actions in audit records about users. User is the user affected, Actor the one who did it.
const (
	actionUserCreate   = "user.create"
	actionUserUpdate   = "user.update"
	actionUserRemove   = "user.remove"
	actionUserMail     = "user.mail"
	actionUserPassword = "user.password"
	actionUserFactor   = "user.second_factor"
	actionUserBind     = "user.sso_bind"
	actionUserUnbind   = "user.sso_unbind"
	actionLogout       = "logout"
)

func (t *Txn) storeUser(u *user) { t.storeUserAs(u, t.Users.personOf(u)) }

// storeUserAs stores a user, who is a certain person from now on.
func (t *Txn) storeUserAs(u *user, p *people.Person) {
	t.Users.staff = withUser(t.Users.staff, u, u.User.Role != core.RoleViewer)
	if t.Users.Names.InForce() {
		u.Person = t.updated(p, u)
	}
	t.Users.indexPerson(u)
	if u.Person != p && !t.Users.endsRightsWithNames() {
		t.keepLostLogins(p, u.Person)
	}
	t.Put(layout.Key44(nil, layout.PrefixUser, t.Number, u.number), &u.userRecord)
}

// wrongRole is the Reason for refusing a role.
var wrongRole = core.WhyNotOneOf.In("role", core.RoleOwner, core.RoleAdmin, core.RoleBilling, core.RoleViewer)

func refusedUser(code core.Code, detail string) *license.UserResult {
	return &license.UserResult{Code: code, Detail: detail}
}

func (u *user) result() *license.UserResult { return &license.UserResult{User: u.User} }

// auditUser records an action on a user in the audit log.
func (t *Txn) auditUser(action, result, actor, address string, u *user) {
	t.Audit(&license.Audit{Action: action, Result: result, User: u.User.Email, Actor: actor, Address: address})
}

// manageRoles returns the action required to manage users with these roles.
func manageRoles(roles ...core.Role) core.Action {
	if slices.Contains(roles, core.RoleOwner) {
		return core.ActManageOwners
	}
	return core.ActManageUsers
}

// applyPutUser creates a user. An existing one is left unchanged, or invited again.
func (t *Txn) applyPutUser(p *license.PutUser) (*license.UserResult, error) {
	actor, code := t.Authorize(&p.By, manageRoles(p.Role))
	same, taken := t.Users.byID[p.ID], t.Users.byEmail[p.Email]
	switch {
	case code != core.OK:
		return refusedUser(code, ""), nil
	case same != nil && same.User.Email == p.Email:
		return same.result(), nil
	case same != nil:
		return refusedUser(core.AlreadyExists, core.WhyIDTaken.Text()), nil
	case p.ID == "":
		return refusedUser(core.InvalidField, core.WhyMissing.In("id")), nil
	case p.Email == "":
		return refusedUser(core.InvalidField, core.WhyMissing.In("email")), nil
	case taken != nil && (taken.User.Status != core.UserInvited || p.Mail.Token == ""):
		return refusedUser(core.AlreadyExists, core.WhyEmailTaken.Text()), nil
	case !p.Role.Valid():
		return refusedUser(core.InvalidField, wrongRole), nil
	case p.Mail.Token != "" && !p.Mail.Purpose.Valid():
		return refusedUser(core.InvalidField, core.WhyUnknown.In("purpose")), nil
	case taken != nil:
		return t.inviteAgain(taken, p)
	case t.mustProve(&p.By, p.Role):
		return refusedUser(core.Unauthenticated, core.WhyProofMissing.Text()), nil
	case len(t.Users.order) >= t.MaxUsers:
		return refusedUser(core.PlanLimitExceeded, core.WhyUsersFull.Text()), nil
	}
	if wait := t.invitedLately(p.Email, &p.Mail); wait > 0 {
		return t.refusedInvitation(wait), nil
	}
	u := &user{number: t.Users.next()}
	u.User = license.User{
		ID: p.ID, Email: p.Email, Name: p.Name, Role: p.Role,
		Status: core.UserInvited, CreatedMillis: t.Now, Language: p.Language,
	}
	if len(p.PasswordHash) > 0 {
		u.PasswordHash, u.User.Status = bytes.Clone(p.PasswordHash), core.UserActive
	}
	t.create(u, &u.Profile, actor, p.By.Address)
	if p.Mail.Token != "" {
		u.InvitedBy = t.askerID(&p.By)
		t.mail(u, &p.Mail, actor)
	}
	t.storeUser(u)
	return u.result(), nil
}

// create adds a new user, under whose names checkouts are allowed again, though not those that a leaver's groups
// had ruled out. The caller stores it.
func (t *Txn) create(u *user, profile *license.Profile, actor, address string) {
	if f := t.Users.former(u.User.Email); f != nil && (f.Removed != "" || f.Barred) {
		u.Before = slices.Clone(f.Groups)
	}
	if t.Users.Names.InForce() {
		u.Person = t.newPerson(u, profile, actor)
	}
	t.Users.admit(u)
	t.bar(false, u.User.Email)
	t.auditUser(actionUserCreate, audit.Success, actor, address, u)
	t.Report(actor, address, roleChange(u.User.Email, "", u.User.Role))
	t.userEvent(core.EventUserCreated, u)
}

// applyUpdateUser changes a user's name, role or status, or drops the second factor or
// identity.
func (t *Txn) applyUpdateUser(p *license.UpdateUser) (*license.UserResult, error) {
	asker, actor, code := t.asker(&p.By, core.ActManageUsers)
	if code != core.OK {
		return refusedUser(code, ""), nil
	}
	u := t.Users.byID[p.ID]
	switch {
	case u == nil:
		return refusedUser(core.NotFound, core.WhyUserMissing.Text()), nil
	case p.DropFactor && u == asker:
		return refusedUser(core.InvalidField, core.WhyOwnSecondFactor.In("totp")), nil
	}
	changed := u.User
	changed.SSO = u.User.SSO && !p.DropIdentity
	if p.DropFactor {
		changed.SecondFactor, changed.Passkeys = false, 0
	}
	if p.Name != "" {
		changed.Name = p.Name
	}
	if p.Role != "" {
		changed.Role = p.Role
	}
	if changed.Role == core.RoleOwner && u.User.Role != changed.Role {
		changed.Passkeys = 0 // an administrator's own OpenID provider may have let somebody else add them
	}
	switch {
	case p.Status == core.UserDisabled:
		changed.Status = p.Status
	case p.Status == core.UserActive && (len(u.PasswordHash) > 0 || changed.Passkeys > 0 || changed.SSO && t.Format() >= 3):
		changed.Status = p.Status
	case p.Status == core.UserActive:
		changed.Status = core.UserInvited // becomes active once there is a password
	case p.Status != "":
		return refusedUser(core.InvalidField, core.WhyNotOneOf.In("status", core.UserActive, core.UserDisabled)), nil
	}
	_, code = t.Authorize(&p.By, manageRoles(u.User.Role, changed.Role))
	after := user{User: changed}
	switch {
	case code != core.OK:
		return refusedUser(code, ""), nil
	case !changed.Role.Valid():
		return refusedUser(core.InvalidField, wrongRole), nil
	case u.owns() && !after.owns() && !t.Users.otherOwner(u):
		return refusedUser(core.ForbiddenRole, core.WhyLastOwner.Text()), nil
	case changed == u.User:
		return u.result(), nil
	case !onlyRenamed(changed, u.User) && t.mustProve(&p.By, u.User.Role, changed.Role):
		return refusedUser(core.Unauthenticated, core.WhyProofMissing.Text()), nil
	}
	return t.update(u, changed, p, actor)
}

// update has the effects of a change that is allowed.
func (t *Txn) update(u *user, changed license.User, p *license.UpdateUser, actor string) (*license.UserResult, error) {
	t.Report(actor, p.By.Address, userChanges(&u.User, &changed)...)
	lost := t.dropFactors(u, &changed, actor, p.By.Address)
	unbound := changed.SSO != u.User.SSO
	if changed.Role != u.User.Role || changed.Status == core.UserDisabled || lost || unbound {
		t.Users.dropSessions(u, everySession)
	}
	if p.DropFactor { // keep the step, so that no code is accepted twice
		u.Secret = nil
	}
	if changed.Status == core.UserDisabled {
		t.Users.dropTokens(u, everyToken)
	} else if u.User.Status == core.UserDisabled {
		t.bar(false, t.Users.addresses(u)...)
	}
	if unbound {
		t.unbind(u, actor, p.By.Address)
	}
	role := u.User.Role
	u.User = changed
	t.checkPromoted(u, role, actor, p.By.Address)
	if !u.User.Leads() {
		if err := t.Demoted(&u.User); err != nil {
			return nil, err
		}
	}
	t.auditUser(actionUserUpdate, audit.Success, actor, p.By.Address, u)
	t.storeUser(u)
	return u.result(), nil
}

func (t *Txn) unbind(u *user, actor, address string) {
	delete(t.Users.byIdentity, u.Identity)
	u.Identity, u.User.SSO = identityRecord{}, false
	t.auditUser(actionUserUnbind, audit.Success, actor, address, u)
}

// checkPromoted has a new owner whose address has ever changed start from that address: an administrator may have put it on a
// user of their own, or have borrowed this one to set a password.
func (t *Txn) checkPromoted(u *user, before core.Role, actor, address string) {
	if u.User.Role != core.RoleOwner || before == core.RoleOwner || !u.Readdressed && !slices.ContainsFunc(u.Earlier, isAddress) {
		return
	}
	if u.User.SSO {
		t.unbind(u, actor, address)
	}
	t.dropPassword(u, actor, address)
}

func (t *Txn) dropPassword(u *user, actor, address string) {
	if len(u.PasswordHash) > 0 {
		u.PasswordHash = nil
		t.auditUser(actionUserPassword, audit.Success, actor, address, u)
	}
}

// dropFactors tells a user, and the audit log, which factors the change takes away. It reports whether
// there are any.
func (t *Txn) dropFactors(u *user, changed *license.User, actor, address string) bool {
	factor, passkeys := u.User.SecondFactor && !changed.SecondFactor, u.User.Passkeys > changed.Passkeys
	if factor && t.Format() >= 2 {
		t.auditUser(actionUserFactor, audit.Success, actor, address, u)
		t.mailAccount(u, license.AccountFactorRemoved, address)
		t.forgive(sha256.Sum256([]byte(u.User.Email)), license.Source{})
	}
	if passkeys {
		t.auditUser(actionPasskeyRemove, audit.Success, actor, address, u)
		t.mailAccount(u, license.AccountPasskeyGone, address, u.passkeyNames()...)
		u.setPasskeys(nil)
	}
	return factor || passkeys
}

func onlyRenamed(changed, from license.User) bool {
	changed.Name = from.Name
	return changed == from
}

// applyRemoveUser removes a user with all sessions and tokens.
func (t *Txn) applyRemoveUser(p *license.RemoveUser) (*license.UserResult, error) {
	actor, code := t.Authorize(&p.By, core.ActManageUsers)
	if code != core.OK {
		return refusedUser(code, ""), nil
	}
	u := t.Users.byID[p.ID]
	if u == nil {
		return refusedUser(core.NotFound, core.WhyUserMissing.Text()), nil
	}
	_, code = t.Authorize(&p.By, manageRoles(u.User.Role))
	switch {
	case p.Bar && t.providesOwner(&p.By, u):
		if !t.releaseOwner(u, actionUserRemove, actor, p.By.Address) {
			return refusedUser(core.ForbiddenRole, core.WhyLastOwner.Text()), nil
		}
	case code != core.OK:
		return refusedUser(code, ""), nil
	case u.owns() && !t.Users.otherOwner(u):
		return refusedUser(core.ForbiddenRole, core.WhyLastOwner.Text()), nil
	case t.mustProve(&p.By, u.User.Role):
		return refusedUser(core.Unauthenticated, core.WhyProofMissing.Text()), nil
	}
	if t.Format() >= 3 {
		t.rememberRemoved(u)
	}
	if p.Bar {
		t.bar(true, t.Users.addresses(u)...)
	}
	t.Users.dismiss(u)
	t.keepPerson(u, u.User.ID)
	t.Store.Delete(layout.Key44(nil, layout.PrefixUser, t.Number, u.number))
	t.auditUser(actionUserRemove, audit.Success, actor, p.By.Address, u)
	t.Report(actor, p.By.Address, roleChange(u.User.Email, u.User.Role, ""))
	t.userEvent(core.EventUserRemoved, u)
	return u.result(), t.Demoted(&u.User)
}

// again is the minimum time, in ms, between two mails requested by address alone.
const again = int64(time.Minute / time.Millisecond)

// applyMailToken mails a one-time token. If requested by address alone, the reply reveals
// neither whether there is such a user nor whether a mail was sent recently.
func (t *Txn) applyMailToken(p *license.MailToken) (*license.UserResult, error) {
	actor, code := t.Authorize(&p.By, core.ActManageUsers)
	switch {
	case code != core.OK:
		return refusedUser(code, ""), nil
	case p.Mail.Token == "":
		return refusedUser(core.InvalidField, core.WhyMissing.In("token")), nil
	case !p.Mail.Purpose.Valid():
		return refusedUser(core.InvalidField, core.WhyUnknown.In("purpose")), nil
	case p.ID == "":
		u := t.Users.byEmail[p.Email]
		if u != nil && u.User.Status != core.UserDisabled && u.tooSoon(&p.Mail, again) == 0 {
			t.mail(u, &p.Mail, actor)
			t.storeUser(u)
		}
		return &license.UserResult{}, nil
	}
	u := t.Users.byID[p.ID]
	if u == nil {
		return refusedUser(core.NotFound, core.WhyUserMissing.Text()), nil
	}
	_, code = t.Authorize(&p.By, manageRoles(u.User.Role))
	switch {
	case code != core.OK:
		return refusedUser(code, ""), nil
	case u.User.Status == core.UserDisabled:
		return refusedUser(core.InvalidField, core.WhyUserDisabled.In("status")), nil
	}
	if t.Users.byToken[sha256.Sum256([]byte(p.Mail.Token))] != u { // not a repeated command
		t.mail(u, &p.Mail, actor)
		t.storeUser(u)
	}
	return u.result(), nil
}

// tooSoon returns how many ms must pass before mail may be sent, given a minimum pause after
// the last mail of its kind, or 0 if it may be sent now. It compares expiry times, as all
// tokens of a kind have the same lifetime.
func (u *user) tooSoon(mail *license.Mail, pause int64) (wait int64) {
	for i := range u.Tokens {
		if k := &u.Tokens[i]; k.Purpose == mail.Purpose {
			wait = max(wait, k.ExpiresMillis+pause-mail.ExpiresMillis)
		}
	}
	return wait
}

// mail adds a token to the outbox and stores its hash. It replaces an earlier token of the
// same kind.
func (t *Txn) mail(u *user, mail *license.Mail, actor string) {
	t.Users.dropTokens(u, func(k *tokenRecord) bool {
		return k.Purpose == mail.Purpose || k.ExpiresMillis <= t.Now
	})
	if mail.Purpose == core.TokenInvite {
		t.invited(u.User.Email, mail.ExpiresMillis)
	}
	token := tokenRecord{sha256.Sum256([]byte(mail.Token)), mail.Purpose, mail.ExpiresMillis}
	u.Tokens = append(u.Tokens, token)
	t.Users.byToken[token.Hash] = u
	letter := mails.Token{
		TenantID: t.Name, TenantURL: t.URL, Company: mail.Company, UserID: u.User.ID, Email: u.User.Email, Name: u.User.Name,
		Role: u.User.Role, Token: mail.Token, ExpiresAt: mails.Time(mail.ExpiresMillis),
	}
	if vendor, ok := t.Name.Vendor(); ok {
		letter.TenantID, letter.VendorID = "", vendor
	}
	if actor != audit.ActorPlatform {
		letter.InvitedBy = actor
	}
	t.auditUser(actionUserMail, audit.Success, actor, "", u)
	t.Mail(mails.KindPrefix+string(mail.Purpose), &letter, 0)
}

// userData is the payload of events about a user.
type userData struct {
	TenantID core.TenantID `json:"tenant_id"`
	UserID   core.UserID   `json:"user_id"`
	Email    string        `json:"email"`
	Name     string        `json:"name"`
	Role     core.Role     `json:"role"`
}

// userEvent notifies the account's endpoints of an event about a user.
func (t *Txn) userEvent(kind core.EventKind, u *user) {
	t.Emit(kind, &userData{TenantID: t.Name, UserID: u.User.ID, Email: u.User.Email, Name: u.User.Name, Role: u.User.Role}, 0)
}
