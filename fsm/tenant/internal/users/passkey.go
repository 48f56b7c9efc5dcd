package users

import (
	"bytes"
	"crypto/sha256"
	"math"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/audit"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func init() {
	txn.Handle(&Part, license.OpAddPasskey, (*Txn).applyAddPasskey)
	txn.Handle(&Part, license.OpRemovePasskey, (*Txn).applyRemovePasskey)
	txn.Handle(&Part, license.OpPasskeyLogin, (*Txn).applyPasskeyLogin)
	txn.Handle(&Part, license.OpPasskeyConfirm, (*Txn).applyPasskeyConfirm)
	txn.Answer(&Part, license.QueryPasskeys, queryPasskeys)
	txn.Answer(&Part, license.QueryPasskey, queryPasskey)
}

// Actions in audit records about passkeys.
const (
	actionPasskeyAdd    = "user.passkey_add"
	actionPasskeyRemove = "user.passkey_remove"
	actionPasskeyCopied = "user.passkey_copied" // its counter went back
)

// passkey returns a user's passkey, or nil.
func (u *user) passkey(credential []byte) *license.Passkey {
	for i := range u.Passkeys {
		if bytes.Equal(u.Passkeys[i].Credential, credential) {
			return &u.Passkeys[i]
		}
	}
	return nil
}

// passkey finds a passkey and its user.
func (t *Table) passkey(credential []byte) (*user, *license.Passkey) {
	for _, u := range t.order {
		if k := u.passkey(credential); k != nil {
			return u, k
		}
	}
	return nil, nil
}

func (u *user) passkeyNames() []string {
	var names []string
	for i := range u.Passkeys {
		names = append(names, u.Passkeys[i].Name)
	}
	return names
}

// setPasskeys replaces a user's passkeys.
func (u *user) setPasskeys(all []license.Passkey) {
	u.Passkeys, u.User.Passkeys = all, int64(len(all))
}

// answered reports whether a user has answered a challenge already.
func (u *user) answered(c *license.Challenge) bool {
	return slices.ContainsFunc(u.Logins, func(l loginRecord) bool { return l.State == c.Hash })
}

// refuseAnswer returns the refusal of an answer to a challenge that does not count, and nil if it does.
// Wrong answers count as well. Those that don't leave no audit record, so that nobody can fill the log.
func (u *user) refuseAnswer(c *license.Challenge, now int64) *license.UserResult {
	lately := 0
	for _, l := range u.Logins {
		if l.UntilMillis > now {
			lately++
		}
	}
	switch {
	case now >= c.UntilMillis || u.answered(c):
		return refusedUser(core.InvalidField, core.WhyPasskeyWrong.In("passkey"))
	case lately >= core.MaxSSOLogins:
		return refusedUser(core.RateLimited, core.WhyTooManyLogins.Text())
	}
	return nil
}

// answer remembers that a user has answered a challenge, until it would be too late anyway.
func (u *user) answer(c *license.Challenge, now int64) {
	u.Logins = slices.DeleteFunc(u.Logins, func(l loginRecord) bool { return l.UntilMillis <= now })
	u.Logins = append(u.Logins, loginRecord{State: c.Hash, UntilMillis: c.UntilMillis})
}

// applyAddPasskey adds a passkey of the user who asks.
func (t *Txn) applyAddPasskey(p *license.AddPasskey) (*license.UserResult, error) {
	now := t.Now
	u, s := t.Users.session(p.By.Session, now)
	if s == nil {
		return refusedUser(core.Unauthenticated, ""), nil
	}
	if who, _ := t.Users.passkey(p.Passkey.Credential); who == u && u.answered(&p.Challenge) { // a repeated command
		return u.result(), nil
	} else if who != nil {
		return refusedUser(core.AlreadyExists, core.WhyPasskeyExists.Text()), nil
	}
	refused := u.refuseAnswer(&p.Challenge, now)
	switch {
	case t.stale(&p.By):
		return refusedUser(core.Unauthenticated, core.WhyProofMissing.Text()), nil
	case refused != nil:
		return refused, nil
	case len(u.Passkeys) >= core.MaxPasskeys:
		return refusedUser(core.PlanLimitExceeded, core.WhyPasskeysFull.Text()), nil
	}
	added := p.Passkey
	added.AddedMillis, added.UsedMillis = now, 0
	u.setPasskeys(append(u.Passkeys, added))
	u.answer(&p.Challenge, now)
	t.mailAccount(u, license.AccountPasskeyAdded, p.By.Address, added.Name)
	t.auditUser(actionPasskeyAdd, audit.Success, u.User.Email, p.By.Address, u)
	t.storeUser(u)
	return u.result(), nil
}

// applyRemovePasskey removes a passkey of the user who asks.
func (t *Txn) applyRemovePasskey(p *license.RemovePasskey) (*license.UserResult, error) {
	u, s := t.Users.session(p.By.Session, t.Now)
	if s == nil {
		return refusedUser(core.Unauthenticated, ""), nil
	}
	at := slices.IndexFunc(u.Passkeys, func(k license.Passkey) bool { return license.PasskeyID(k.Credential) == p.ID })
	switch {
	case at < 0:
		return refusedUser(core.NotFound, core.WhyPasskeyMissing.Text()), nil
	case t.stale(&p.By):
		return refusedUser(core.Unauthenticated, core.WhyProofMissing.Text()), nil
	}
	t.mailAccount(u, license.AccountPasskeyGone, p.By.Address, u.Passkeys[at].Name)
	u.setPasskeys(slices.Delete(u.Passkeys, at, at+1))
	t.auditUser(actionPasskeyRemove, audit.Success, u.User.Email, p.By.Address, u)
	t.storeUser(u)
	return u.result(), nil
}

// refusePasskey returns the refusal of an answer that does not prove who u is, and nil if it does.
//
// An authenticator that counts its signatures never repeats a number: if one isn't higher than the last,
// somebody may have copied its key (Web Authentication Level 3, 6.1.1). Nobody knows who has the copy, so
// neither gets in until the user has removed the passkey.
func (t *Txn) refusePasskey(u *user, p *license.PasskeyProof, address string) *license.UserResult {
	k := u.passkey(p.Credential)
	switch {
	case k == nil || u.User.ID != p.UserID:
		return refusedUser(core.InvalidField, core.WhyPasskeyUnknown.In("passkey"))
	case u.User.Status != core.UserActive:
		return refusedUser(core.Unauthenticated, core.WhyUserDisabled.Text())
	case p.Count <= k.Count && (p.Count > 0 || k.Count > 0):
		if k.Count != math.MaxUint32 {
			k.Count = math.MaxUint32 // no number is higher
			t.mailAccount(u, license.AccountPasskeyCopied, address, k.Name)
			t.auditUser(actionPasskeyCopied, audit.Success, u.User.Email, address, u)
		}
		return refusedUser(core.InvalidField, core.WhyPasskeyCopied.In("passkey"))
	}
	return nil
}

// usePasskey records a right answer.
func (u *user) usePasskey(p *license.PasskeyProof, now int64) {
	k := u.passkey(p.Credential)
	k.Count, k.BackedUp, k.UsedMillis = p.Count, p.BackedUp, now
}

// applyPasskeyLogin decides one log-in. Lock-outs are against guesses, and nobody guesses a passkey: it
// ends the one of where it comes from, as the right password would after it.
func (t *Txn) applyPasskeyLogin(p *license.PasskeyLogin) (*license.UserResult, error) {
	now := t.Now
	if who, s := t.Users.session(p.Session, now); s != nil { // a repeated command
		return &license.UserResult{User: who.User, Session: s.Session}, nil
	}
	u := t.Users.byID[p.Proof.UserID]
	if u == nil {
		return refusedUser(core.InvalidField, core.WhyPasskeyUnknown.In("passkey")), nil
	}
	if refused := u.refuseAnswer(&p.Proof.Challenge, now); refused != nil {
		return refused, nil
	}
	u.answer(&p.Proof.Challenge, now)
	refused := t.refusePasskey(u, &p.Proof, p.Address)
	if refused == nil && t.Users.passwordsOff(u) {
		refused = refusedUser(core.Unauthenticated, core.WhyOnlySSO.Text())
	}
	if refused != nil {
		t.auditUser(audit.ActionPasskeyLogin, string(core.Unauthenticated), u.User.Email, p.Address, u)
		t.storeUser(u)
		return refused, nil
	}
	u.usePasskey(&p.Proof, now)
	t.forgive(sha256.Sum256([]byte(u.User.Email)), p.Source)
	return t.logIn(u, audit.ActionPasskeyLogin, p.Session, license.Session{Address: p.Address, Browser: p.Browser, Passkey: true}), nil
}

// applyPasskeyConfirm records a new proof of identity.
func (t *Txn) applyPasskeyConfirm(p *license.PasskeyConfirm) (*license.UserResult, error) {
	now := t.Now
	u, s := t.Users.session(p.By.Session, now)
	if s == nil {
		return refusedUser(core.Unauthenticated, ""), nil
	}
	if u.answered(&p.Proof.Challenge) && s.Session.ConfirmedMillis > 0 && s.Session.Fresh(now) { // a repeated command
		return &license.UserResult{User: u.User, Session: s.Session}, nil
	}
	if refused := u.refuseAnswer(&p.Proof.Challenge, now); refused != nil {
		return refused, nil
	}
	u.answer(&p.Proof.Challenge, now)
	if refused := t.refusePasskey(u, &p.Proof, p.By.Address); refused != nil {
		t.storeUser(u)
		return refused, nil
	}
	u.usePasskey(&p.Proof, now)
	s.Session.ConfirmedMillis = now
	t.storeUser(u)
	return &license.UserResult{User: u.User, Session: s.Session}, nil
}

// queryPasskeys answers QueryPasskeys.
func queryPasskeys(read txn.Reader[View], ask *license.ListPasskeys) (*license.PasskeyList, error) {
	list := &license.PasskeyList{}
	code, err := read(func(v View) error {
		u, s := v.Users.session(ask.Session, max(v.Now, ask.NowMillis))
		if s == nil {
			list.Code = core.Unauthenticated
			return nil
		}
		list.Items = slices.Clone(u.Passkeys)
		return nil
	})
	if code != core.OK {
		list.Code = code
	}
	return list, err
}

// queryPasskey answers QueryPasskey.
func queryPasskey(read txn.Reader[View], ask *license.FindPasskey) (*license.PasskeyFacts, error) {
	facts := &license.PasskeyFacts{}
	code, err := read(func(v View) error {
		u, k := v.Users.passkey(ask.Credential)
		if u == nil {
			facts.Code = core.NotFound
			return nil
		}
		facts.User, facts.Passkey = u.User, *k
		return nil
	})
	if code != core.OK {
		facts.Code = code
	}
	return facts, err
}
