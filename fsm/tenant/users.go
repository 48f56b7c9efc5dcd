package tenant

import (
	"bytes"
	"crypto/sha256"
	"slices"
	"time"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func init() {
	handle(license.OpPutUser, (*Machine).applyPutUser)
	handle(license.OpUpdateUser, (*Machine).applyUpdateUser)
	handle(license.OpRemoveUser, (*Machine).applyRemoveUser)
	handle(license.OpMailToken, (*Machine).applyMailToken)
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
	actionLogin        = "login"
	actionLogout       = "logout"
	actionLockOut      = "user.lock"

	actorPlatform = "platform"
)

// user is a user of a tenant.
type user struct {
	userRecord
	number uint32
}

func (u *user) owns() bool {
	return u.User.Role == core.RoleOwner && u.User.Status != core.UserDisabled
}

// leads reports whether a user is told about new vendors and licenses.
func (u *user) leads() bool {
	return (u.User.Role == core.RoleOwner || u.User.Role == core.RoleAdmin) && u.User.Status != core.UserDisabled
}

// userTable holds the users of a tenant. Its maps are nil until there is a user.
type userTable struct {
	order   []*user // by number, which is in order of creation
	byID    map[core.UserID]*user
	byEmail map[string]*user
	// Keyed by the hashes of sessions and tokens that are live or have recently expired.
	bySession map[[32]byte]*user
	byToken   map[[32]byte]*user

	guards      guardTable
	invitations invitationTable
}

func (t *userTable) next() uint32 {
	if n := len(t.order); n > 0 {
		return t.order[n-1].number + 1
	}
	return 1
}

// admit adds a user to the tables. Its number must be the highest.
func (t *userTable) admit(u *user) {
	if t.byID == nil {
		t.byID = make(map[core.UserID]*user)
		t.byEmail = make(map[string]*user)
		t.bySession = make(map[[32]byte]*user)
		t.byToken = make(map[[32]byte]*user)
	}
	t.order = append(t.order, u)
	t.byID[u.User.ID], t.byEmail[u.User.Email] = u, u
	for i := range u.Sessions {
		t.bySession[u.Sessions[i].Hash] = u
	}
	for i := range u.Tokens {
		t.byToken[u.Tokens[i].Hash] = u
	}
}

// dropSessions removes the sessions for which ends returns true.
func (t *userTable) dropSessions(u *user, ends func(*sessionRecord) bool) {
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
func (t *userTable) dropTokens(u *user, ends func(*tokenRecord) bool) {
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
func (t *userTable) otherOwner(than *user) bool {
	return slices.ContainsFunc(t.order, func(u *user) bool {
		return u != than && u.owns() && u.User.Status == core.UserActive
	})
}

func (m *Machine) storeUser(t *tenant, u *user) {
	m.keyBytes = key44(m.keyBytes, prefixUser, t.number, u.number)
	m.put(m.keyBytes, &u.userRecord)
}

// wrongRole is the Reason for refusing a role.
var wrongRole = core.WhyNotOneOf.In("role", core.RoleOwner, core.RoleAdmin, core.RoleBilling, core.RoleViewer)

func refusedUser(code core.Code, detail string) *license.UserResult {
	return &license.UserResult{Code: code, Detail: detail}
}

func (u *user) result() *license.UserResult { return &license.UserResult{User: u.User} }

// auditUser records an action on a user in the audit log.
func (m *Machine) auditUser(t *tenant, action, result, actor, address string, u *user) {
	m.entry = license.Audit{Action: action, Result: result, User: u.User.Email, Actor: actor, Address: address}
	m.recordAudit(t)
}

// asker identifies who made the request and checks that their role allows the action. The user
// is nil for the platform itself and for a vendor's key.
func (m *Machine) asker(t *tenant, by *license.By, action core.Action) (u *user, name string, code core.Code) {
	if by.Platform {
		return nil, actorPlatform, core.OK
	}
	u, s := t.users.session(by.Session, m.state.clock)
	switch {
	case s == nil:
		k, code := m.vendorKey(t, by.Session, action)
		if code != core.OK {
			return nil, "", code
		}
		return nil, string(k.ID), core.OK
	case !u.User.Role.May(action):
		return nil, "", core.ForbiddenRole
	}
	return u, u.User.Email, core.OK
}

// manageRoles returns the action required to manage users with these roles.
func manageRoles(roles ...core.Role) core.Action {
	if slices.Contains(roles, core.RoleOwner) {
		return core.ActManageOwners
	}
	return core.ActManageUsers
}

// applyPutUser creates a user. An existing one is left unchanged, or invited again.
func (m *Machine) applyPutUser(t *tenant, p *license.PutUser) (*license.UserResult, error) {
	_, actor, code := m.asker(t, &p.By, manageRoles(p.Role))
	same, taken := t.users.byID[p.ID], t.users.byEmail[p.Email]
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
		return m.inviteAgain(t, taken, p)
	case m.mustProve(t, &p.By, p.Role):
		return refusedUser(core.Unauthenticated, core.WhyProofMissing.Text()), nil
	case len(t.users.order) >= core.MaxUsers:
		return refusedUser(core.PlanLimitExceeded, core.WhyUsersFull.Text()), nil
	}
	if wait := m.invitedLately(t, p.Email, &p.Mail); wait > 0 {
		return m.refusedInvitation(wait), nil
	}
	u := &user{number: t.users.next()}
	u.User = license.User{
		ID: p.ID, Email: p.Email, Name: p.Name, Role: p.Role,
		Status: core.UserInvited, CreatedMillis: m.state.clock, Language: p.Language,
	}
	if len(p.PasswordHash) > 0 {
		u.PasswordHash, u.User.Status = bytes.Clone(p.PasswordHash), core.UserActive
	}
	t.users.admit(u)
	m.auditUser(t, actionUserCreate, resultSuccess, actor, p.By.Address, u)
	m.userEvent(t, core.EventUserCreated, u)
	if p.Mail.Token != "" {
		m.mail(t, u, &p.Mail, actor)
	}
	m.storeUser(t, u)
	return u.result(), nil
}

// applyUpdateUser changes a user's name, role or status, or drops the second factor or
// identity.
func (m *Machine) applyUpdateUser(t *tenant, p *license.UpdateUser) (*license.UserResult, error) {
	asker, actor, code := m.asker(t, &p.By, core.ActManageUsers)
	if code != core.OK {
		return refusedUser(code, ""), nil
	}
	u := t.users.byID[p.ID]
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
	case p.Status == core.UserActive && (len(u.PasswordHash) > 0 || changed.Passkeys > 0):
		changed.Status = p.Status
	case p.Status == core.UserActive:
		changed.Status = core.UserInvited // becomes active once there is a password
	case p.Status != "":
		return refusedUser(core.InvalidField, core.WhyNotOneOf.In("status", core.UserActive, core.UserDisabled)), nil
	}
	_, _, code = m.asker(t, &p.By, manageRoles(u.User.Role, changed.Role))
	after := user{userRecord: userRecord{User: changed}}
	switch {
	case code != core.OK:
		return refusedUser(code, ""), nil
	case !changed.Role.Valid():
		return refusedUser(core.InvalidField, wrongRole), nil
	case u.owns() && !after.owns() && !t.users.otherOwner(u):
		return refusedUser(core.ForbiddenRole, core.WhyLastOwner.Text()), nil
	case changed == u.User:
		return u.result(), nil
	case !onlyRenamed(changed, u.User) && m.mustProve(t, &p.By, u.User.Role, changed.Role):
		return refusedUser(core.Unauthenticated, core.WhyProofMissing.Text()), nil
	}
	lost := m.dropFactors(t, u, &changed, actor, p.By.Address)
	unbound := changed.SSO != u.User.SSO
	if changed.Role != u.User.Role || changed.Status == core.UserDisabled || lost || unbound {
		t.users.dropSessions(u, everySession)
	}
	if p.DropFactor { // keep the step, so that no code is accepted twice
		u.Secret = nil
	}
	if changed.Status == core.UserDisabled {
		t.users.dropTokens(u, everyToken)
	}
	if unbound {
		u.Identity = identityRecord{}
		m.auditUser(t, actionUserUnbind, resultSuccess, actor, p.By.Address, u)
	}
	u.User = changed
	if !u.leads() {
		if err := m.withdrawProvisioned(t, u); err != nil {
			return nil, err
		}
	}
	m.auditUser(t, actionUserUpdate, resultSuccess, actor, p.By.Address, u)
	m.storeUser(t, u)
	return u.result(), nil
}

// dropFactors tells a user, and the audit log, which factors the change takes away. It reports whether
// there are any.
func (m *Machine) dropFactors(t *tenant, u *user, changed *license.User, actor, address string) bool {
	factor, passkeys := u.User.SecondFactor && !changed.SecondFactor, u.User.Passkeys > changed.Passkeys
	if factor && m.store.Format() >= 2 {
		m.auditUser(t, actionUserFactor, resultSuccess, actor, address, u)
		m.mailAccount(t, u, license.AccountFactorRemoved, address)
		m.forgive(t, sha256.Sum256([]byte(u.User.Email)), license.Source{})
	}
	if passkeys {
		m.auditUser(t, actionPasskeyRemove, resultSuccess, actor, address, u)
		m.mailAccount(t, u, license.AccountPasskeyGone, address, u.passkeyNames()...)
		u.setPasskeys(nil)
	}
	return factor || passkeys
}

func onlyRenamed(changed, from license.User) bool {
	changed.Name = from.Name
	return changed == from
}

// applyRemoveUser removes a user with all sessions and tokens.
func (m *Machine) applyRemoveUser(t *tenant, p *license.RemoveUser) (*license.UserResult, error) {
	_, actor, code := m.asker(t, &p.By, core.ActManageUsers)
	if code != core.OK {
		return refusedUser(code, ""), nil
	}
	u := t.users.byID[p.ID]
	if u == nil {
		return refusedUser(core.NotFound, core.WhyUserMissing.Text()), nil
	}
	_, _, code = m.asker(t, &p.By, manageRoles(u.User.Role))
	switch {
	case code != core.OK:
		return refusedUser(code, ""), nil
	case u.owns() && !t.users.otherOwner(u):
		return refusedUser(core.ForbiddenRole, core.WhyLastOwner.Text()), nil
	case m.mustProve(t, &p.By, u.User.Role):
		return refusedUser(core.Unauthenticated, core.WhyProofMissing.Text()), nil
	}
	t.users.dropSessions(u, everySession)
	t.users.dropTokens(u, everyToken)
	t.users.order = slices.DeleteFunc(t.users.order, func(other *user) bool { return other == u })
	delete(t.users.byID, u.User.ID)
	delete(t.users.byEmail, u.User.Email)
	m.store.Delete(key44(nil, prefixUser, t.number, u.number))
	m.auditUser(t, actionUserRemove, resultSuccess, actor, p.By.Address, u)
	m.userEvent(t, core.EventUserRemoved, u)
	return u.result(), m.withdrawProvisioned(t, u)
}

// again is the minimum time, in ms, between two mails requested by address alone.
const again = int64(time.Minute / time.Millisecond)

// applyMailToken mails a one-time token. If requested by address alone, the reply reveals
// neither whether there is such a user nor whether a mail was sent recently.
func (m *Machine) applyMailToken(t *tenant, p *license.MailToken) (*license.UserResult, error) {
	_, actor, code := m.asker(t, &p.By, core.ActManageUsers)
	switch {
	case code != core.OK:
		return refusedUser(code, ""), nil
	case p.Mail.Token == "":
		return refusedUser(core.InvalidField, core.WhyMissing.In("token")), nil
	case !p.Mail.Purpose.Valid():
		return refusedUser(core.InvalidField, core.WhyUnknown.In("purpose")), nil
	case p.ID == "":
		u := t.users.byEmail[p.Email]
		if u != nil && u.User.Status != core.UserDisabled && u.tooSoon(&p.Mail, again) == 0 {
			m.mail(t, u, &p.Mail, actor)
			m.storeUser(t, u)
		}
		return &license.UserResult{}, nil
	}
	u := t.users.byID[p.ID]
	if u == nil {
		return refusedUser(core.NotFound, core.WhyUserMissing.Text()), nil
	}
	_, _, code = m.asker(t, &p.By, manageRoles(u.User.Role))
	switch {
	case code != core.OK:
		return refusedUser(code, ""), nil
	case u.User.Status == core.UserDisabled:
		return refusedUser(core.InvalidField, core.WhyUserDisabled.In("status")), nil
	}
	if t.users.byToken[sha256.Sum256([]byte(p.Mail.Token))] != u { // not a repeated command
		m.mail(t, u, &p.Mail, actor)
		m.storeUser(t, u)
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

// tokenMail is the JSON payload of mail.welcome, mail.invite and mail.reset.
type tokenMail struct {
	TenantID  core.TenantID `json:"tenant_id,omitempty"`
	VendorID  core.VendorID `json:"vendor_id,omitempty"` // for vendors' users
	TenantURL string        `json:"tenant_url"`          // or the vendors' host
	Company   string        `json:"company,omitempty"`
	UserID    core.UserID   `json:"user_id"`
	Email     string        `json:"email"`
	Name      string        `json:"name"`
	Role      core.Role     `json:"role"`
	InvitedBy string        `json:"invited_by,omitempty"`
	Token     string        `json:"token"`
	ExpiresAt string        `json:"expires_at"`
}

// mail adds a token to the outbox and stores its hash. It replaces an earlier token of the
// same kind.
func (m *Machine) mail(t *tenant, u *user, mail *license.Mail, actor string) {
	t.users.dropTokens(u, func(k *tokenRecord) bool {
		return k.Purpose == mail.Purpose || k.ExpiresMillis <= m.state.clock
	})
	if mail.Purpose == core.TokenInvite {
		m.invited(t, u.User.Email, mail.ExpiresMillis)
	}
	token := tokenRecord{sha256.Sum256([]byte(mail.Token)), mail.Purpose, mail.ExpiresMillis}
	u.Tokens = append(u.Tokens, token)
	t.users.byToken[token.Hash] = u
	letter := tokenMail{
		TenantID: t.name, TenantURL: t.url, Company: mail.Company, UserID: u.User.ID, Email: u.User.Email, Name: u.User.Name,
		Role: u.User.Role, Token: mail.Token, ExpiresAt: time.UnixMilli(mail.ExpiresMillis).UTC().Format(time.RFC3339),
	}
	if vendor, ok := t.name.Vendor(); ok {
		letter.TenantID, letter.VendorID = "", vendor
	}
	if actor != actorPlatform {
		letter.InvitedBy = actor
	}
	m.auditUser(t, actionUserMail, resultSuccess, actor, "", u)
	m.send(t, license.MailPrefix+string(mail.Purpose), mustJSON(&letter))
}
