package tenant

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"slices"
	"time"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func init() {
	handle(license.OpChangePassword, (*Machine).applyChangePassword)
	handle(license.OpConfirmSession, (*Machine).applyConfirmSession)
	handle(license.OpEndSessions, (*Machine).applyEndSessions)
	handle(license.OpLoginRules, (*Machine).applyLoginRules)
	answer(license.QuerySessions, (*question).sessions)
	answer(license.QueryLoginRules, (*question).loginRules)
}

const (
	actionSessionsEnd = "session.end"
	actionLoginRules  = "login.rules"
)

// Bounds of sessions, and the rules of new accounts, in milliseconds.
const (
	sessionLife    = int64(core.SessionLife / time.Millisecond)
	sessionIdle    = int64(core.SessionIdle / time.Millisecond)
	minSessionLife = int64(core.MinSessionLife / time.Millisecond)
	minSessionIdle = int64(core.MinSessionIdle / time.Millisecond)
	maxSessionLife = int64(core.MaxSessionLife / time.Millisecond)
)

// applyChangePassword replaces the password of the user who asks.
func (m *Machine) applyChangePassword(t *tenant, p *license.ChangePassword) (*license.UserResult, error) {
	u, s := t.users.session(p.By.Session, m.state.clock)
	switch {
	case s == nil:
		return refusedUser(core.Unauthenticated, ""), nil
	case len(p.PasswordHash) == 0:
		return refusedUser(core.InvalidField, core.WhyMissing.In("password")), nil
	case bytes.Equal(u.PasswordHash, p.PasswordHash): // a repeated command
		return u.result(), nil
	case len(u.PasswordHash) == 0 || sha256.Sum256(u.PasswordHash) != p.PasswordSum:
		return refusedUser(core.InvalidField, core.WhyOtherPassword.In("old_password")), nil
	}
	s.Session.ConfirmedMillis = m.state.clock
	t.users.dropSessions(u, func(s *sessionRecord) bool { return s.Hash != p.By.Session })
	t.users.dropTokens(u, everyToken)
	u.PasswordHash = bytes.Clone(p.PasswordHash)
	m.forgive(t, sha256.Sum256([]byte(u.User.Email)), license.Source{})
	m.mailAccount(t, u, license.AccountPassword, p.By.Address, u.passkeyNames()...)
	m.auditUser(t, actionUserPassword, resultSuccess, u.User.Email, p.By.Address, u)
	m.storeUser(t, u)
	return u.result(), nil
}

// applyConfirmSession records a new proof of identity.
func (m *Machine) applyConfirmSession(t *tenant, p *license.ConfirmSession) (*license.UserResult, error) {
	u, s := t.users.session(p.By.Session, m.state.clock)
	switch {
	case s == nil:
		return refusedUser(core.Unauthenticated, ""), nil
	case len(u.PasswordHash) == 0 || sha256.Sum256(u.PasswordHash) != p.PasswordSum:
		return refusedUser(core.InvalidField, core.WhyOtherPassword.In("password")), nil
	}
	s.Session.ConfirmedMillis = m.state.clock
	m.storeUser(t, u)
	return &license.UserResult{User: u.User, Session: s.Session}, nil
}

// stale reports whether a session's user has to prove their identity again before what would let a
// thief of the session keep the account.
func (m *Machine) stale(t *tenant, by *license.By) bool {
	if m.store.Format() < 2 {
		return false
	}
	_, s := t.users.session(by.Session, m.state.clock)
	return s != nil && !s.Session.Fresh(m.state.clock)
}

// mustProve reports whether who asks has to do so before a change of users with these roles.
func (m *Machine) mustProve(t *tenant, by *license.By, roles ...core.Role) bool {
	return slices.Contains(roles, core.RoleOwner) && m.stale(t, by)
}

// applyEndSessions ends one session of the user who asks, or all others.
func (m *Machine) applyEndSessions(t *tenant, p *license.EndSessions) (*license.UserResult, error) {
	u, s := t.users.session(p.By.Session, m.state.clock)
	if s == nil {
		return refusedUser(core.Unauthenticated, ""), nil
	}
	before := len(u.Sessions)
	t.users.dropSessions(u, func(s *sessionRecord) bool {
		if p.ID == "" {
			return s.Hash != p.By.Session
		}
		return license.SessionID(s.Hash) == p.ID
	})
	switch {
	case len(u.Sessions) < before:
		m.auditUser(t, actionSessionsEnd, resultSuccess, u.User.Email, p.By.Address, u)
		m.storeUser(t, u)
	case p.ID != "":
		return refusedUser(core.NotFound, core.WhySessionMissing.Text()), nil
	}
	return u.result(), nil
}

// sessions answers QuerySessions.
func (q *question) sessions(ask *license.ListSessions) (*license.SessionList, error) {
	list := &license.SessionList{}
	code, err := q.read(func(v view) error {
		now := max(v.state.clock, ask.NowMillis)
		u, s := v.tenant.users.session(ask.Session, now)
		if s == nil {
			list.Code = core.Unauthenticated
			return nil
		}
		for i := range u.Sessions {
			if s := &u.Sessions[i]; s.live(now) {
				list.Items = append(list.Items, license.ListedSession{ID: license.SessionID(s.Hash), Session: s.Session, Current: s.Hash == ask.Session})
			}
		}
		slices.Reverse(list.Items)
		return nil
	})
	if code != core.OK {
		list.Code = code
	}
	return list, err
}

// loginRules returns an account's rules without zero values.
func loginRules(t *tenant) license.LoginRules {
	r := t.logins
	r.LifeMillis, r.IdleMillis = cmp.Or(r.LifeMillis, firstSessionLife), cmp.Or(r.IdleMillis, firstSessionIdle)
	return r
}

// needsFactor reports whether a user has to set up the second factor that the account demands. For
// single sign-on it is the provider's job.
func (t *tenant) needsFactor(u *user, s *license.Session) bool {
	since := t.logins.FactorSinceMillis
	return since > 0 && s.IssuedMillis >= since && !s.SSO && !s.Passkey && !u.User.SecondFactor
}

// applyLoginRules changes the account's rules for logging in.
func (m *Machine) applyLoginRules(t *tenant, p *license.SetLoginRules) (*license.Ack, error) {
	_, actor, code := m.asker(t, &p.By, core.ActManageSettings)
	next := loginRules(t)
	next.LifeMillis, next.IdleMillis = cmp.Or(p.LifeMillis, next.LifeMillis), cmp.Or(p.IdleMillis, next.IdleMillis)
	switch {
	case code != core.OK:
		return m.acked(code, ""), nil
	case next.LifeMillis < minSessionLife || next.LifeMillis > maxSessionLife:
		return m.acked(core.InvalidField, core.WhyOutOfRange.In("session_minutes", minSessionLife/60_000, maxSessionLife/60_000)), nil
	case next.IdleMillis < minSessionIdle || next.IdleMillis > next.LifeMillis:
		return m.acked(core.InvalidField, core.WhyOutOfRange.In("idle_minutes", minSessionIdle/60_000, next.LifeMillis/60_000)), nil
	case p.KeepFactor:
	case p.NeedsFactor:
		next.FactorSinceMillis = cmp.Or(next.FactorSinceMillis, m.state.clock)
	default:
		next.FactorSinceMillis = 0
	}
	if next == loginRules(t) {
		return m.acked(core.OK, ""), nil
	}
	t.logins = next
	m.state.touchTenant(t)
	m.entry = license.Audit{Action: actionLoginRules, Result: resultSuccess, Actor: actor, Address: p.By.Address}
	m.recordAudit(t)
	return m.acked(core.OK, ""), nil
}

// loginRules answers QueryLoginRules.
func (q *question) loginRules(*license.GetLoginRules) (*license.LoginRulesResult, error) {
	r := &license.LoginRulesResult{}
	code, err := q.read(func(v view) error {
		r.Rules = loginRules(v.tenant)
		return nil
	})
	r.Code = code
	return r, err
}

// accountMail is the JSON payload of mail.account.
type accountMail struct {
	TenantID  core.TenantID        `json:"tenant_id,omitempty"`
	VendorID  core.VendorID        `json:"vendor_id,omitempty"` // for vendors' users
	TenantURL string               `json:"tenant_url"`          // or the vendors' host
	UserID    core.UserID          `json:"user_id"`
	Email     string               `json:"email"`
	Name      string               `json:"name"`
	Event     license.AccountEvent `json:"event"`
	Address   string               `json:"address,omitempty"` // of the client that caused it
	At        string               `json:"at"`
	Passkeys  []string             `json:"passkeys,omitempty"` // names of those that it is about
}

// mailAccount tells a user what has happened to their account. A new password leaves the passkeys as
// they are: the mail names them, so that the user misses no stranger's.
func (m *Machine) mailAccount(t *tenant, u *user, event license.AccountEvent, address string, passkeys ...string) {
	if m.store.Format() < 2 || u.User.Status != core.UserActive {
		return
	}
	letter := accountMail{
		TenantID: t.name, TenantURL: t.url, UserID: u.User.ID, Email: u.User.Email, Name: u.User.Name,
		Event: event, Address: address, At: time.UnixMilli(m.state.clock).UTC().Format(time.RFC3339), Passkeys: passkeys,
	}
	if vendor, ok := t.name.Vendor(); ok {
		letter.TenantID, letter.VendorID = "", vendor
	}
	m.send(t, license.MailAccount, mustJSON(&letter))
}
