package accounts

import (
	"context"
	"crypto/sha256"
	"crypto/subtle"
	"errors"
	"fmt"
	"uuid"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// NewUserID generates a user id.
func NewUserID() core.UserID { return core.UserID(core.UserIDPrefix + uuid.NewV7().String()) }

// Credentials are what a person enters to log in.
type Credentials struct {
	Email    string // normalized
	Password string
	Code     string // second factor; empty: none
	Address  string // the client's address
	Browser  string // in plain words, see BrowserName
	Known    string // what KnownBrowser has returned for the browser; empty: nothing
}

// LoggedIn is the result of an attempt to log in. If that was refused, Token is empty.
type LoggedIn struct {
	*license.UserResult
	Token string
	Known string // see KnownBrowser; empty after single sign-on
}

// refusedLogin returns the result of an attempt that was refused without a command.
func refusedLogin(r *license.UserResult) (LoggedIn, shard.Written, error) {
	code, detail := r.Refusal()
	return LoggedIn{UserResult: r}, shard.Written{}, &shard.Refusal{Code: code, Detail: detail}
}

// LogIn opens a session. A refusal takes the same time and reads the same whether or not
// the user exists; only the result has the details.
func LogIn(ctx context.Context, s *shard.Shard, tenant core.TenantID, c Credentials) (LoggedIn, shard.Written, error) {
	own := s.Secrets()
	if own == nil {
		return LoggedIn{}, shard.Written{}, shard.ErrNoSecrets
	}
	// Each step has a deadline of its own, since a password may wait for longer than a request takes.
	who := secrets.Asker{Account: tenant, Client: secrets.ClientOf(c.Address)}
	var source license.Source
	if who.Client.IsValid() {
		source.Client = who.Client.As16()
	}
	facts, err := shard.ReadNow(ctx, s, tenant, license.QueryLogin, &license.FindLogin{Email: c.Email, Source: source})
	// same response and timing as for a vendor without such a user
	if noSuchVendor(tenant, err) {
		if _, err := secrets.PasswordFits(ctx, who, c.Password, nil); err != nil {
			return LoggedIn{}, shard.Written{}, err
		}
		return refusedLogin(&license.UserResult{Code: core.Unauthenticated})
	}
	if err != nil {
		return LoggedIn{}, shard.Written{}, err
	}
	known, locked := knownBrowser(own, tenant, facts), facts.LockedMillis
	if subtle.ConstantTimeCompare([]byte(c.Known), []byte(known)) == 1 {
		source, locked = license.Source{Known: true}, facts.KnownLockedMillis
	}
	if locked > s.Now().UnixMilli() {
		return refusedLogin(&license.UserResult{Code: core.LoginLocked, LockedMillis: locked})
	}
	fits, err := secrets.PasswordFits(ctx, who, c.Password, facts.PasswordHash)
	if err != nil {
		return LoggedIn{}, shard.Written{}, err
	}
	attempt := &license.Login{
		Email: c.Email, PasswordOK: fits, PasswordSum: sha256.Sum256(facts.PasswordHash), CodeSent: c.Code != "",
		Address: c.Address, Source: source, Browser: c.Browser,
	}
	if c.Code != "" && len(facts.Secret) > 0 {
		secret, err := own.OpenFactor(tenant, facts.UserID, facts.Secret)
		if err != nil {
			return LoggedIn{}, shard.Written{}, err
		}
		attempt.Step = secrets.CodeStep(secret, c.Code, s.Now())
	}
	token := secrets.NewSessionToken(tenant)
	attempt.Session = secrets.HashToken(token)
	result, w, err := shard.Do(ctx, s, tenant, license.OpLogin, attempt)
	if err != nil {
		return LoggedIn{UserResult: result}, w, err
	}
	return LoggedIn{result, token, known}, w, nil
}

// Session returns the facts about a session. It asks the leader, so that a session that
// was ended is refused by every node at once.
func Session(ctx context.Context, s *shard.Shard, tenant core.TenantID, hash [32]byte) (*license.SessionFacts, error) {
	return session(ctx, s, tenant, hash, true)
}

// LookSession is Session for automatic requests: these don't count as use of the session,
// so it can still expire from inactivity.
func LookSession(ctx context.Context, s *shard.Shard, tenant core.TenantID, hash [32]byte) (*license.SessionFacts, error) {
	return session(ctx, s, tenant, hash, false)
}

func session(ctx context.Context, s *shard.Shard, tenant core.TenantID, hash [32]byte, use bool) (*license.SessionFacts, error) {
	now := s.Now().UnixMilli()
	facts, err := shard.ReadNow(ctx, s, tenant, license.QuerySession, &license.FindSession{Session: hash, NowMillis: now})
	if err != nil || !use || now-facts.Session.SeenMillis < core.SessionTouch.Milliseconds() {
		return facts, err
	}
	_, _, err = shard.Do(ctx, s, tenant, license.OpTouchSession, &license.TouchSession{Session: hash})
	if errors.Is(err, cluster.ErrStorageFull) {
		return facts, nil // reads keep working
	}
	return facts, err
}

// SetPassword exchanges a one-time token for a new password, if the password is
// acceptable.
func SetPassword(ctx context.Context, s *shard.Shard, tenant core.TenantID, token, password, address string) (*license.UserResult, shard.Written, error) {
	hash := secrets.HashToken(token)
	facts, err := shard.ReadNow(ctx, s, tenant, license.QueryToken, &license.FindToken{TokenHash: hash, NowMillis: s.Now().UnixMilli()})
	switch {
	case noSuchVendor(tenant, err) || shard.IsRefusal(err):
		return nil, shard.Written{}, &shard.Refusal{Code: core.InvalidField, Detail: core.WhyTokenInvalid.In("token")}
	case err != nil:
		return nil, shard.Written{}, err
	}
	kept, err := newPassword(ctx, s, tenant, &license.User{Email: facts.Email, Name: facts.Name}, password, address)
	if err != nil {
		return nil, shard.Written{}, err
	}
	return shard.Do(ctx, s, tenant, license.OpSetPassword, &license.SetPassword{TokenHash: hash, PasswordHash: kept, Address: address})
}

// MailReset mails a password reset link, if the user exists. It costs as much as a login,
// so that nobody can make the cluster write at will.
func MailReset(ctx context.Context, s *shard.Shard, tenant core.TenantID, email, address string) error {
	if _, err := secrets.PasswordFits(ctx, secrets.Asker{Account: tenant, Client: secrets.ClientOf(address)}, "", nil); err != nil {
		return err
	}
	_, _, err := shard.Do(ctx, s, tenant, license.OpMailToken, &license.MailToken{
		By: license.By{Platform: true, Address: address}, Email: email, Mail: NewMail(s, core.TokenReset),
	})
	if noSuchVendor(tenant, err) {
		return nil
	}
	return err
}

// noSuchVendor reports whether err means that a vendor's account does not exist. All
// vendors share one host, and strangers must not learn which vendors there are.
func noSuchVendor(account core.TenantID, err error) bool {
	_, isAccount := account.Vendor()
	return isAccount && errors.Is(err, shard.ErrTenantNotFound)
}

// NewMail generates a one-time token to be mailed.
func NewMail(s *shard.Shard, purpose core.TokenPurpose) license.Mail {
	life := core.InviteLife
	if purpose == core.TokenReset {
		life = core.ResetLife
	}
	return license.Mail{Token: secrets.NewOneTimeToken(), Purpose: purpose, ExpiresMillis: s.Now().Add(life).UnixMilli()}
}

// BeginFactor gives a session's user a second factor, which is not in force until
// ConfirmFactor.
func BeginFactor(ctx context.Context, s *shard.Shard, tenant core.TenantID, by license.By, user *license.User) (secret, url string, w shard.Written, err error) {
	own := s.Secrets()
	if own == nil {
		return "", "", w, shard.ErrNoSecrets
	}
	if secret, url, err = secrets.NewFactor(tenant, user.Email); err != nil {
		return "", "", w, err
	}
	sealed, err := own.SealFactor(tenant, user.ID, secret)
	if err != nil {
		return "", "", w, err
	}
	_, w, err = shard.Do(ctx, s, tenant, license.OpSecondFactor, &license.SecondFactor{By: by, Secret: sealed})
	return secret, url, w, err
}

// ConfirmFactor activates a pending second factor after checking one of its codes.
func ConfirmFactor(ctx context.Context, s *shard.Shard, tenant core.TenantID, by license.By, facts *license.SessionFacts, code string) (*license.UserResult, shard.Written, error) {
	own := s.Secrets()
	if own == nil {
		return nil, shard.Written{}, shard.ErrNoSecrets
	}
	if len(facts.Pending) == 0 {
		return nil, shard.Written{}, &shard.Refusal{Code: core.InvalidField, Detail: core.WhyNothingToConfirm.In("code")}
	}
	secret, err := own.OpenFactor(tenant, facts.User.ID, facts.Pending)
	if err != nil {
		return nil, shard.Written{}, err
	}
	step := secrets.CodeStep(secret, code, s.Now())
	if step == 0 {
		return nil, shard.Written{}, &shard.Refusal{Code: core.InvalidField, Detail: core.WhyOtherCode.In("code")}
	}
	return shard.Do(ctx, s, tenant, license.OpSecondFactor, &license.SecondFactor{By: by, Step: step, Secret: facts.Pending})
}

// Proves reports whether a session's user has proved their identity again, by a code of
// the active second factor or by the password: a session alone is not enough to remove
// the factor. The facts are those that the proof was checked against.
func Proves(ctx context.Context, s *shard.Shard, tenant core.TenantID, user *license.User, c Credentials) (*license.LoginFacts, bool, error) {
	own := s.Secrets()
	if own == nil {
		return nil, false, shard.ErrNoSecrets
	}
	facts, err := shard.ReadNow(ctx, s, tenant, license.QueryLogin, &license.FindLogin{Email: user.Email})
	switch {
	case err != nil || facts.UserID != user.ID:
		return facts, false, err
	case c.Code == "":
		fits, err := secrets.PasswordFits(ctx, secrets.Asker{Account: tenant, Client: secrets.ClientOf(c.Address)}, c.Password, facts.PasswordHash)
		return facts, fits, err
	case len(facts.Secret) == 0:
		return facts, false, nil
	}
	secret, err := own.OpenFactor(tenant, user.ID, facts.Secret)
	// each code is accepted only once
	return facts, err == nil && secrets.CodeStep(secret, c.Code, s.Now()) > facts.Step, err
}

// ResetFactor removes the second factor of the active user with an address, for the operator.
func ResetFactor(ctx context.Context, s *shard.Shard, tenant core.TenantID, email string) (*license.UserResult, shard.Written, error) {
	ctx, cancel := shard.WithDeadline(ctx)
	defer cancel()
	facts, err := shard.ReadNow(ctx, s, tenant, license.QueryLogin, &license.FindLogin{Email: email})
	if err != nil {
		return nil, shard.Written{}, err
	}
	return shard.Do(ctx, s, tenant, license.OpUpdateUser, &license.UpdateUser{By: license.By{Platform: true}, ID: facts.UserID, DropFactor: true})
}

// PutOwner creates an owner who can log in with a password right away, or sets the
// password of the existing owner with that id.
func PutOwner(ctx context.Context, s *shard.Shard, tenant core.TenantID, id core.UserID, email, name, password string) error {
	kept, err := secrets.HashPassword(ctx, secrets.Asker{Account: tenant}, password)
	if err != nil {
		return err
	}
	platform := license.By{Platform: true}
	_, _, err = shard.Do(ctx, s, tenant, license.OpPutUser, &license.PutUser{
		By: platform, ID: id, Email: email, Name: name, Role: core.RoleOwner, PasswordHash: kept,
	})
	if err != nil {
		return fmt.Errorf("create the owner of %s: %w", tenant, err)
	}
	facts, err := shard.ReadNow(ctx, s, tenant, license.QueryLogin, &license.FindLogin{Email: email})
	if err != nil {
		return err
	}
	if fits, err := secrets.PasswordFits(ctx, secrets.Asker{Account: tenant}, password, facts.PasswordHash); err != nil || fits {
		return err
	}
	mail := NewMail(s, core.TokenReset)
	_, _, err = shard.Do(ctx, s, tenant, license.OpMailToken, &license.MailToken{By: platform, ID: id, Mail: mail})
	if err == nil {
		_, _, err = shard.Do(ctx, s, tenant, license.OpSetPassword, &license.SetPassword{TokenHash: secrets.HashToken(mail.Token), PasswordHash: kept})
	}
	return err
}
