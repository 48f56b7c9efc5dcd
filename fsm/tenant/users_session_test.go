package tenant_test

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"strings"

	"github.com/tinylib/msgp/msgp"
	"pgregory.net/rapid"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// sum is the hash that a session or token of this name is known by.
func sum(text string) [32]byte { return sha256.Sum256([]byte(text)) }

func (a arguments) by() license.By {
	by := license.By{Address: "10.0.0.1", Platform: !a.has("by")}
	if !by.Platform {
		by.Session = sum(a.text("by", ""))
	}
	if a.has("by-key") {
		by.Platform, by.Session = false, keyHash(a.text("by-key", ""))
	}
	return by
}

func (s *session) mail(a arguments) license.Mail {
	if !a.has("token") {
		return license.Mail{}
	}
	return license.Mail{
		Token: a.text("token", ""), Purpose: core.TokenPurpose(a.text("purpose", "invite")),
		ExpiresMillis: s.r.now + a.duration("life", hour), Company: a.text("company", ""),
	}
}

// source is the client that logs in, or a browser that is known.
func (a arguments) source() license.Source {
	if !a.has("from") {
		return license.Source{Known: a.has("known")}
	}
	hash := sum(a.text("from", ""))
	return license.Source{Client: [16]byte(hash[:16])}
}

// userCommand builds the body of a command line about users.
func (s *session) userCommand(name string, a arguments) (op fsm.Op, body msgp.Marshaler, known bool) {
	id := core.UserID("user-" + a.text("id", "1"))
	email := a.text("email", "ann@acme")
	switch name {
	case "put-user":
		put := &license.PutUser{
			By: a.by(), ID: id, Email: email, Name: a.text("name", "Ann"), Role: core.Role(a.text("role", "owner")), Mail: s.mail(a),
		}
		if a.has("password") {
			put.PasswordHash = []byte(a.text("password", ""))
		}
		return license.OpPutUser.Op, put, true
	case "update-user":
		return license.OpUpdateUser.Op, &license.UpdateUser{
			By: a.by(), ID: id, Name: a.text("name", ""), Role: core.Role(a.text("role", "")), Status: core.UserStatus(a.text("status", "")), DropIdentity: a.has("unbind"), DropFactor: a.has("lost"),
		}, true
	case "remove-user":
		return license.OpRemoveUser.Op, &license.RemoveUser{By: a.by(), ID: id}, true
	case "mail-token":
		mail := &license.MailToken{By: a.by(), Mail: s.mail(a)}
		if a.has("email") {
			mail.Email = email
		} else {
			mail.ID = id
		}
		return license.OpMailToken.Op, mail, true
	case "set-password":
		return license.OpSetPassword.Op, &license.SetPassword{TokenHash: sum(a.text("token", "")), PasswordHash: []byte(a.text("password", ""))}, true
	case "login":
		password := a.text("password", "secret")
		return license.OpLogin.Op, &license.Login{
			Email: email, PasswordOK: password != "wrong", PasswordSum: sum(password), Step: a.number("step", 0), CodeSent: a.has("step"),
			Session: sum(a.text("session", "")), Address: "10.0.0.1", Source: a.source(), Browser: a.text("browser", ""),
		}, true
	case "change-password":
		return license.OpChangePassword.Op, &license.ChangePassword{By: a.by(), PasswordSum: sum(a.text("old", "")), PasswordHash: []byte(a.text("password", ""))}, true
	case "confirm":
		return license.OpConfirmSession.Op, &license.ConfirmSession{By: a.by(), PasswordSum: sum(a.text("password", ""))}, true
	case "login-rules":
		return license.OpLoginRules.Op, &license.SetLoginRules{By: a.by(), LifeMillis: a.duration("life", 12*hour), IdleMillis: a.duration("idle", hour/2), NeedsFactor: a.has("factor")}, true
	case "end-sessions":
		end := &license.EndSessions{By: a.by()}
		if a.has("session") {
			end.ID = license.SessionID(sum(a.text("session", "")))
		}
		return license.OpEndSessions.Op, end, true
	case "logout":
		return license.OpLogout.Op, &license.Logout{Session: sum(a.text("session", ""))}, true
	case "touch":
		return license.OpTouchSession.Op, &license.TouchSession{Session: sum(a.text("session", ""))}, true
	case "second-factor":
		return license.OpSecondFactor.Op, &license.SecondFactor{By: a.by(), Step: a.number("step", 0), Secret: []byte(a.text("secret", ""))}, true
	}
	return 0, nil, false
}

func isUserOp(op fsm.Op) bool {
	return op >= license.OpPutUser.Op && op <= license.OpEndSessions.Op || op == license.OpSetPreferences.Op || op == license.OpSSOLogin.Op || isPasskeyOp(op)
}

func decodeUser(t rapid.TB, b []byte) license.UserResult {
	t.Helper()
	var u license.UserResult
	if bytes.Equal(b, mustMarshal(&license.Ack{Code: core.StalePlacement})) {
		return license.UserResult{Code: core.StalePlacement}
	}
	decode(t, b, &u)
	return u
}

func mustMarshal(m msgp.Marshaler) []byte {
	b, err := m.MarshalMsg(nil)
	if err != nil {
		panic(err)
	}
	return b
}

func (s *session) showUser(out *strings.Builder, u license.UserResult) {
	switch {
	case u.Code == core.LoginLocked || u.Code == core.RateLimited && u.LockedMillis > 0:
		fmt.Fprintf(out, "%s until %s\n", u.Code, clock(u.LockedMillis))
	case u.Code != core.OK && u.NeedsSSO:
		fmt.Fprintf(out, "%s: single sign-on wanted\n", u.Code)
	case u.Code != core.OK && u.NeedsCode:
		fmt.Fprintf(out, "%s: code wanted\n", u.Code)
	case u.Code != core.OK && u.Detail != "":
		fmt.Fprintf(out, "%s: %s\n", u.Code, u.Detail)
	case u.Code != core.OK:
		fmt.Fprintln(out, u.Code)
	case u.User.ID == "":
		fmt.Fprintln(out, "ok")
	default:
		fmt.Fprintln(out, userLine(&u.User))
		if u.Session.ExpiresMillis != 0 {
			fmt.Fprintf(out, "session from %s to %s, seen %s\n", clock(u.Session.IssuedMillis), clock(u.Session.ExpiresMillis), clock(u.Session.SeenMillis))
		}
	}
}

func userLine(u *license.User) string {
	line := fmt.Sprintf("%s %s %q %s %s", u.ID, u.Email, u.Name, u.Role, u.Status)
	if u.SecondFactor {
		line += " second-factor"
	}
	if u.SSO {
		line += " bound"
	}
	if u.Passkeys > 0 {
		line += fmt.Sprint(" passkeys=", u.Passkeys)
	}
	if u.LastLoginMillis != 0 {
		line += " last " + clock(u.LastLoginMillis)
	}
	return line
}

func init() {
	shows["users"] = (*session).users
	shows["who"] = (*session).who
	shows["token"] = (*session).tokenOf
	shows["login-facts"] = (*session).loginFacts
	shows["sessions"] = (*session).sessions
}

func (s *session) sessions(a arguments) string {
	var list license.SessionList
	ask(s.r.t, s.r.m, s.tenant, license.QuerySessions.Op, &license.ListSessions{Session: sum(a.text("session", "")), NowMillis: s.r.now}, &list)
	if list.Code != core.OK {
		return fmt.Sprintln(list.Code)
	}
	var out strings.Builder
	for _, one := range list.Items {
		fmt.Fprintf(&out, "%s from %s to %s, %q at %s current=%v\n", one.ID, clock(one.Session.IssuedMillis), clock(one.Session.ExpiresMillis),
			one.Session.Browser, one.Session.Address, one.Current)
	}
	return out.String()
}

func (s *session) users(a arguments) string {
	var out strings.Builder
	var page license.UserPage
	ask(s.r.t, s.r.m, s.tenant, license.QueryUsers.Op, &license.ListUsers{ID: core.UserID(a.text("id", "")), Cursor: a.text("cursor", ""), Limit: a.number("limit", 0)}, &page)
	if page.Code != core.OK {
		return fmt.Sprintln(page.Code)
	}
	for i := range page.Items {
		fmt.Fprintln(&out, userLine(&page.Items[i]))
	}
	if page.Next != "" {
		fmt.Fprintln(&out, "next", page.Next)
	}
	return out.String()
}

func (s *session) who(a arguments) string {
	var facts license.SessionFacts
	ask(s.r.t, s.r.m, s.tenant, license.QuerySession.Op, &license.FindSession{Session: sum(a.text("session", "")), NowMillis: s.r.now}, &facts)
	if facts.Code != core.OK {
		return fmt.Sprintln(facts.Code)
	}
	if facts.NeedsFactor {
		return userLine(&facts.User) + " has to set up a second factor\n"
	}
	return fmt.Sprintf("%s pending=%q\n", userLine(&facts.User), facts.Pending)
}

func (s *session) tokenOf(a arguments) string {
	var facts license.TokenFacts
	ask(s.r.t, s.r.m, s.tenant, license.QueryToken.Op, &license.FindToken{TokenHash: sum(a.text("token", "")), NowMillis: s.r.now}, &facts)
	return fmt.Sprintln(facts.Code, facts.Email)
}

func (s *session) loginFacts(a arguments) string {
	var facts license.LoginFacts
	ask(s.r.t, s.r.m, s.tenant, license.QueryLogin.Op, &license.FindLogin{Email: a.text("email", ""), Source: a.source()}, &facts)
	locked := "no"
	if facts.LockedMillis > 0 {
		locked = clock(facts.LockedMillis)
	}
	return fmt.Sprintf("user=%q password=%q secret=%q locked=%s\n", facts.UserID, facts.PasswordHash, facts.Secret, locked)
}
