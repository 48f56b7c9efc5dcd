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
	handle(license.OpSetPassword, (*Machine).applySetPassword)
	handle(license.OpLogin, (*Machine).applyLogin)
	handle(license.OpLogout, (*Machine).applyLogout)
	handle(license.OpTouchSession, (*Machine).applyTouchSession)
	handle(license.OpSecondFactor, (*Machine).applySecondFactor)
}

var (
	loginWindow = core.LoginWindow.Milliseconds()
	loginLock   = core.LoginLock.Milliseconds()
)

// The sessions of the first release, and of accounts that were made with it.
const (
	firstSessionLife = int64(24 * time.Hour / time.Millisecond)
	firstSessionIdle = int64(2 * time.Hour / time.Millisecond)
)

func (s *sessionRecord) live(now int64) bool {
	return now < s.Session.ExpiresMillis && now < s.Session.SeenMillis+cmp.Or(s.Session.IdleMillis, firstSessionIdle)
}

// session finds a live session.
func (t *userTable) session(hash [32]byte, now int64) (*user, *sessionRecord) {
	u := t.bySession[hash]
	if u == nil {
		return nil, nil
	}
	for i := range u.Sessions {
		if s := &u.Sessions[i]; s.Hash == hash && s.live(now) {
			return u, s
		}
	}
	return nil, nil
}

// token returns the user of a live token, or nil.
func (t *userTable) token(hash [32]byte, now int64) *user {
	u := t.byToken[hash]
	if u == nil || !slices.ContainsFunc(u.Tokens, func(k tokenRecord) bool { return k.Hash == hash && now < k.ExpiresMillis }) {
		return nil
	}
	return u
}

// applySetPassword sets a password in exchange for a one-time token.
func (m *Machine) applySetPassword(t *tenant, p *license.SetPassword) (*license.UserResult, error) {
	u := t.users.token(p.TokenHash, m.state.clock)
	switch {
	case len(p.PasswordHash) == 0:
		return refusedUser(core.InvalidField, core.WhyMissing.In("password")), nil
	case u == nil:
		for _, done := range t.users.order { // a repeated command
			if done.LastToken == p.TokenHash && bytes.Equal(done.PasswordHash, p.PasswordHash) {
				return done.result(), nil
			}
		}
		return refusedUser(core.InvalidField, core.WhyTokenInvalid.In("token")), nil
	}
	t.users.dropSessions(u, everySession)
	t.users.dropTokens(u, everyToken)
	if len(u.PasswordHash) > 0 {
		m.mailAccount(t, u, license.AccountPassword, p.Address, u.passkeyNames()...)
	}
	u.PasswordHash, u.LastToken = bytes.Clone(p.PasswordHash), p.TokenHash
	u.User.Status = core.UserActive // a disabled user has no tokens
	m.forgive(t, sha256.Sum256([]byte(u.User.Email)), license.Source{})
	m.auditUser(t, actionUserPassword, resultSuccess, u.User.Email, p.Address, u)
	m.storeUser(t, u)
	return u.result(), nil
}

// applyLogin decides one log-in attempt. Failures for an address without a user are counted
// and locked out like any others, but leave no trace in the audit log.
func (m *Machine) applyLogin(t *tenant, p *license.Login) (*license.UserResult, error) {
	now := m.state.clock
	sum := sha256.Sum256([]byte(p.Email))
	u := t.users.byEmail[p.Email]
	if who, s := t.users.session(p.Session, now); s != nil { // a repeated command
		return &license.UserResult{User: who.User, Session: s.Session}, nil
	}
	if g := t.users.guards.byEmail[sum]; g != nil {
		locked := g.lockedFor(p.Source)
		switch {
		case g.Last == [16]byte(p.Session[:16]):
			return refusedUser(core.Unauthenticated, ""), nil
		case locked > now:
			return &license.UserResult{Code: core.LoginLocked, LockedMillis: locked}, nil
		}
	}
	fits := u != nil && u.User.Status == core.UserActive && p.PasswordOK &&
		len(u.PasswordHash) > 0 && sha256.Sum256(u.PasswordHash) == p.PasswordSum
	if fits && t.passwordsOff(u) {
		m.auditUser(t, actionLogin, string(core.Unauthenticated), u.User.Email, p.Address, u)
		return &license.UserResult{Code: core.Unauthenticated, NeedsSSO: true}, nil
	}
	if fits && len(u.Secret) > 0 {
		if !p.CodeSent {
			return &license.UserResult{Code: core.Unauthenticated, NeedsCode: true}, nil
		}
		fits = p.Step > u.Step
	}
	if !fits {
		begins := m.guard(t, sum, u, p)
		if u != nil {
			m.auditUser(t, actionLogin, string(core.Unauthenticated), u.User.Email, p.Address, u)
		}
		if u != nil && begins && m.store.Format() >= 2 {
			m.auditUser(t, actionLockOut, resultSuccess, u.User.Email, p.Address, u)
		}
		return refusedUser(core.Unauthenticated, ""), nil
	}
	if len(u.Secret) > 0 {
		u.Step = p.Step
	}
	m.forgive(t, sum, p.Source)
	return m.logIn(t, u, actionLogin, p.Session, license.Session{Address: p.Address, Browser: p.Browser}), nil
}

// logIn opens a session with the facts in opened.
func (m *Machine) logIn(t *tenant, u *user, action string, hash [32]byte, opened license.Session) *license.UserResult {
	now := m.state.clock
	t.users.dropSessions(u, func(s *sessionRecord) bool { return !s.live(now) })
	if excess := len(u.Sessions) - core.MaxSessions + 1; excess > 0 {
		t.users.dropSessions(u, func(*sessionRecord) bool { excess--; return excess >= 0 })
	}
	address := opened.Address
	if m.store.Format() < 2 {
		opened = license.Session{ExpiresMillis: now + firstSessionLife}
	} else {
		rules := loginRules(t)
		opened.ExpiresMillis, opened.IdleMillis = now+rules.LifeMillis, rules.IdleMillis
	}
	opened.IssuedMillis, opened.SeenMillis = now, now
	s := sessionRecord{hash, opened}
	u.Sessions = append(u.Sessions, s)
	t.users.bySession[s.Hash] = u
	u.User.LastLoginMillis = now
	m.auditUser(t, action, resultSuccess, u.User.Email, address, u)
	m.storeUser(t, u)
	return &license.UserResult{User: u.User, Session: s.Session}
}

// applyLogout ends a session. It succeeds even if the session is gone.
func (m *Machine) applyLogout(t *tenant, p *license.Logout) (*license.UserResult, error) {
	if u := t.users.bySession[p.Session]; u != nil {
		t.users.dropSessions(u, func(s *sessionRecord) bool { return s.Hash == p.Session })
		m.auditUser(t, actionLogout, resultSuccess, u.User.Email, p.Address, u)
		m.storeUser(t, u)
	}
	return &license.UserResult{}, nil
}

// applyTouchSession records that a session is in use.
func (m *Machine) applyTouchSession(t *tenant, p *license.TouchSession) (*license.UserResult, error) {
	u, s := t.users.session(p.Session, m.state.clock)
	if s == nil {
		return refusedUser(core.Unauthenticated, ""), nil
	}
	s.Session.SeenMillis = m.state.clock
	m.storeUser(t, u)
	return &license.UserResult{User: u.User, Session: s.Session}, nil
}

// applySecondFactor enrolls, confirms or removes a user's own second factor.
func (m *Machine) applySecondFactor(t *tenant, p *license.SecondFactor) (*license.UserResult, error) {
	u, actor, code := m.asker(t, &p.By, core.ActOwnAccount)
	switch {
	case code != core.OK:
		return refusedUser(code, ""), nil
	case u == nil:
		return refusedUser(core.InvalidField, core.WhyUsersOnly.Text()), nil
	case p.Step == 0 && len(p.Secret) > 0: // enroll
		if len(u.Secret) > 0 {
			return refusedUser(core.AlreadyExists, core.WhySecondFactorExists.Text()), nil
		}
		if m.stale(t, &p.By) {
			return refusedUser(core.Unauthenticated, core.WhyProofMissing.Text()), nil
		}
		u.Pending = bytes.Clone(p.Secret)
		m.storeUser(t, u)
		return u.result(), nil
	// A repeated command.
	case p.Step > 0 && len(u.Secret) > 0 && u.Step == p.Step && bytes.Equal(u.Secret, p.Secret):
		return u.result(), nil
	case p.Step > 0 && (len(p.Secret) == 0 || !bytes.Equal(u.Pending, p.Secret)):
		return refusedUser(core.InvalidField, core.WhyNothingToConfirm.In("code")), nil
	case p.Step > 0: // confirm
		u.Secret, u.Pending, u.Step = u.Pending, nil, p.Step
		u.User.SecondFactor = true
		m.mailAccount(t, u, license.AccountFactorAdded, p.By.Address)
	case len(u.Secret) == 0 && len(u.Pending) == 0:
		return u.result(), nil
	default: // remove, but keep the step, so that no code is accepted twice
		if u.User.SecondFactor {
			m.mailAccount(t, u, license.AccountFactorRemoved, p.By.Address)
		}
		u.Secret, u.Pending = nil, nil
		u.User.SecondFactor = false
	}
	m.auditUser(t, actionUserFactor, resultSuccess, actor, p.By.Address, u)
	m.storeUser(t, u)
	return u.result(), nil
}
