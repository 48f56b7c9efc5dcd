package tenant

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func init() {
	handle(license.OpPutSSO, (*Machine).applyPutSSO)
	handle(license.OpRemoveSSO, (*Machine).applyRemoveSSO)
	handle(license.OpSSOLogin, (*Machine).applySSOLogin)
	answer(license.QuerySSO, (*question).sso)
}

// Actions in audit records about single sign-on. User is the issuer, or the person who logs
// in.
const (
	actionSSOUpdate = "sso.update"
	actionSSORemove = "sso.remove"
	actionSSOLogin  = "login.sso"

	actorSSO = "sso"
)

func refusedSSO(code core.Code, detail string) *license.SSOResult {
	return &license.SSOResult{Code: code, Detail: detail}
}

// storeSSO stores new settings with the next revision.
func (m *Machine) storeSSO(t *tenant, s license.SSO, action, issuer, actor, address string) *license.SSOResult {
	s.Revision = t.sso.Revision + 1
	s.UpdatedMillis, s.UpdatedBy = m.state.clock, actor
	t.sso = s
	m.entry = license.Audit{Action: action, Result: resultSuccess, User: issuer, Actor: actor, Address: address}
	m.recordAudit(t)
	m.put(key4(prefixSSO, t.number), &t.sso)
	return &license.SSOResult{SSO: t.sso}
}

func (m *Machine) applyPutSSO(t *tenant, p *license.PutSSO) (*license.SSOResult, error) {
	who, actor, code := m.asker(t, &p.By, core.ActManageSettings)
	if code != core.OK {
		return refusedSSO(code, ""), nil
	}
	known := t.sso.Issuer == p.Issuer && t.sso.ClientID == p.ClientID
	if p.ClientSecret == "" && known {
		p.ClientSecret = t.sso.ClientSecret
	}
	switch {
	case p.Issuer == "":
		return refusedSSO(core.InvalidField, core.WhyMissing.In("issuer")), nil
	case p.ClientID == "":
		return refusedSSO(core.InvalidField, core.WhyMissing.In("client_id")), nil
	case p.ClientSecret == "":
		return refusedSSO(core.InvalidField, core.WhySecretNeeded.In("client_secret")), nil
	case len(p.EmailDomains) == 0:
		return refusedSSO(core.InvalidField, core.WhyMissing.In("email_domains")), nil
	case p.DefaultRole == core.RoleOwner || p.DefaultRole != "" && !p.DefaultRole.Valid():
		return refusedSSO(core.InvalidField, core.WhyNotOneOf.In("default_role", core.RoleAdmin, core.RoleBilling, core.RoleViewer)), nil
	}
	byOwner := who == nil || who.User.Role == core.RoleOwner
	if p.TrustEmail && !byOwner && !(t.sso.TrustEmail && t.sso.Issuer == p.Issuer) {
		return refusedSSO(core.ForbiddenRole, core.WhyOwnerTrusts.Text()), nil
	}
	vouched := t.sso.Issuer == p.Issuer && t.sso.ByOwner && (t.sso.TrustEmail || !p.TrustEmail)
	if byOwner && !vouched && m.stale(t, &p.By) { // the issuer could let anybody in as an owner
		return refusedSSO(core.Unauthenticated, core.WhyProofMissing.Text()), nil
	}
	next := license.SSO{
		Revision: t.sso.Revision, Issuer: p.Issuer, ClientID: p.ClientID, ClientSecret: p.ClientSecret,
		EmailDomains: slices.Clone(p.EmailDomains), DefaultRole: p.DefaultRole, Enforce: p.Enforce,
		TrustEmail:    p.TrustEmail,
		ByOwner:       byOwner || t.sso.Issuer == p.Issuer && t.sso.ByOwner,
		UpdatedMillis: t.sso.UpdatedMillis, UpdatedBy: t.sso.UpdatedBy,
	}
	if sameSSO(&next, &t.sso) {
		return &license.SSOResult{SSO: t.sso}, nil
	}
	return m.storeSSO(t, next, actionSSOUpdate, p.Issuer, actor, p.By.Address), nil
}

// sameSSO reports whether two settings are equal, apart from when and by whom they were made.
func sameSSO(s, other *license.SSO) bool {
	return s.Issuer == other.Issuer && s.ClientID == other.ClientID && s.ClientSecret == other.ClientSecret &&
		slices.Equal(s.EmailDomains, other.EmailDomains) && s.DefaultRole == other.DefaultRole &&
		s.Enforce == other.Enforce && s.ByOwner == other.ByOwner && s.TrustEmail == other.TrustEmail
}

func (m *Machine) applyRemoveSSO(t *tenant, p *license.RemoveSSO) (*license.SSOResult, error) {
	_, actor, code := m.asker(t, &p.By, core.ActManageSettings)
	switch {
	case code != core.OK:
		return refusedSSO(code, ""), nil
	case t.sso.Issuer == "":
		return &license.SSOResult{SSO: t.sso}, nil
	}
	return m.storeSSO(t, license.SSO{}, actionSSORemove, t.sso.Issuer, actor, p.By.Address), nil
}

// allowsEmail reports whether an address is in one of the allowed domains.
func allowsEmail(s *license.SSO, email string) bool {
	_, domain, _ := strings.Cut(email, "@")
	return slices.Contains(s.EmailDomains, domain)
}

// passwordsOff reports whether a user can only log in with single sign-on.
func (t *tenant) passwordsOff(u *user) bool {
	return t.sso.Issuer != "" && t.sso.Enforce && u.User.Role != core.RoleOwner
}

// refuseSSO decides whether p may log in as u. u is nil if there is no such user yet.
func (m *Machine) refuseSSO(t *tenant, u *user, p *license.SSOLogin) (core.Code, string) {
	const no = core.Unauthenticated
	switch {
	case t.sso.Issuer == "":
		return core.NotFound, core.WhySSOMissing.Text()
	case t.sso.Revision != p.Revision:
		return no, core.WhySSOChanged.Text()
	case m.state.clock >= p.UntilMillis:
		return no, core.WhyLoginTooLate.Text()
	case p.Subject == "":
		return no, core.WhySubjectMissing.Text()
	case !allowsEmail(&t.sso, p.Email):
		return no, core.WhyDomainNotAllowed.Text()
	case u == nil && t.sso.DefaultRole == "":
		return no, core.WhyNotInvited.Text()
	case u == nil && len(t.users.order) >= core.MaxUsers:
		return core.PlanLimitExceeded, core.WhyUsersFull.Text()
	case u == nil:
		return core.OK, ""
	case u.User.Status == core.UserDisabled:
		return no, core.WhyUserDisabled.Text()
	case u.User.Role == core.RoleOwner && !t.sso.ByOwner:
		return no, core.WhyOwnerByPassword.Text()
	case u.User.SSO && u.Identity != (identityRecord{t.sso.Issuer, p.Subject}):
		return no, core.WhyOtherSubject.Text()
	case slices.ContainsFunc(u.Logins, func(l loginRecord) bool { return l.State == p.State }):
		return no, core.WhyLoginRepeated.Text()
	case len(u.Logins) >= core.MaxSSOLogins:
		return core.RateLimited, core.WhyTooManyLogins.Text()
	}
	return core.OK, ""
}

// known finds the user bound to an identity.
func (t *userTable) known(identity identityRecord) *user {
	for _, u := range t.order {
		if u.User.SSO && u.Identity == identity {
			return u
		}
	}
	return nil
}

// applySSOLogin decides one log-in. A bound user is found by identity alone, even if the
// e-mail address has changed; an unbound one is found by address. As with passwords, refused
// log-ins for an address without a user leave no trace in the audit log.
func (m *Machine) applySSOLogin(t *tenant, p *license.SSOLogin) (*license.UserResult, error) {
	now := m.state.clock
	if who, s := t.users.session(p.Session, now); s != nil { // a repeated command
		return &license.UserResult{User: who.User, Session: s.Session}, nil
	}
	u := t.users.known(identityRecord{t.sso.Issuer, p.Subject})
	if u == nil {
		u = t.users.byEmail[p.Email]
	}
	if u != nil {
		u.Logins = slices.DeleteFunc(u.Logins, func(l loginRecord) bool { return l.UntilMillis <= now })
	}
	if code, detail := m.refuseSSO(t, u, p); code != core.OK {
		if u != nil {
			m.auditUser(t, actionSSOLogin, string(code), u.User.Email, p.Address, u)
			m.storeUser(t, u)
		}
		return refusedUser(code, detail), nil
	}
	if u == nil {
		if t.users.byID[p.UserID] != nil || p.UserID == "" {
			return refusedUser(core.AlreadyExists, core.WhyIDTaken.Text()), nil
		}
		u = &user{number: t.users.next()}
		u.User = license.User{ID: p.UserID, Email: p.Email, Name: p.Name, Role: t.sso.DefaultRole, CreatedMillis: now}
		t.users.admit(u)
		m.auditUser(t, actionUserCreate, resultSuccess, actorSSO, p.Address, u)
		m.userEvent(t, core.EventUserCreated, u)
	}
	if !u.User.SSO {
		u.Identity, u.User.SSO = identityRecord{t.sso.Issuer, p.Subject}, true
		m.auditUser(t, actionUserBind, resultSuccess, actorSSO, p.Address, u)
	}
	u.User.Status, u.Groups = core.UserActive, p.Groups
	u.Logins = append(u.Logins, loginRecord{State: p.State, UntilMillis: p.UntilMillis})
	m.forgive(t, sha256.Sum256([]byte(u.User.Email)), license.Source{})
	return m.logIn(t, u, actionSSOLogin, p.Session, license.Session{
		Address: p.Address, Browser: p.Browser, SSO: true, ConfirmedMillis: confirmedAt(p.AuthMillis, now),
	}), nil
}

// confirmedAt returns when a person has proved who they are by the provider's clock, but no time that
// is still to come.
func confirmedAt(authMillis, now int64) int64 {
	if authMillis < 0 || authMillis > now+core.SSOClockSkew.Milliseconds() {
		return 0
	}
	return min(authMillis, now)
}

// sso answers QuerySSO.
func (q *question) sso(*license.GetSSO) (*license.SSOResult, error) {
	r := &license.SSOResult{}
	code, err := q.read(func(v view) error {
		r.SSO = v.tenant.sso
		r.SSO.EmailDomains = slices.Clone(r.SSO.EmailDomains)
		for _, g := range v.tenant.seats.groups {
			r.SSO.UsesGroups = r.SSO.UsesGroups || len(g.SSOGroups) > 0
		}
		return nil
	})
	if r.Code = code; code == core.OK && r.SSO.Issuer == "" {
		r.Code, r.Detail = core.NotFound, core.WhySSOMissing.Text()
	}
	return r, err
}

func (l *loader) sso(key, value []byte) error {
	t, _, err := l.keyNumbers(key, 5)
	if err != nil {
		return err
	}
	if err := decode(&t.sso, value); err != nil {
		return err
	}
	if t.sso.Revision < 1 {
		return fmt.Errorf("settings of revision %d make no sense", t.sso.Revision)
	}
	return nil
}
