package license

import (
	"encoding/hex"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// The commands and queries about a user's own account and how an account's users log in. Their
// numbers are of those in user.go. Append only.
var (
	OpChangePassword = Command[ChangePassword, UserResult]{Op: 24, Since: 2}
	OpConfirmSession = Command[ConfirmSession, UserResult]{Op: 25, Since: 2}
	OpEndSessions    = Command[EndSessions, UserResult]{Op: 26, Since: 2}
	OpLoginRules     = Command[SetLoginRules, Ack]{Op: 27, Since: 2}

	QuerySessions   = Query[ListSessions, SessionList]{Op: 19, Since: 2}
	QueryLoginRules = Query[GetLoginRules, LoginRulesResult]{Op: 20, Since: 2}
)

// ChangePassword replaces the password of a session's user and ends the user's other sessions.
//
//msgp:tuple ChangePassword
type ChangePassword struct {
	By           By
	PasswordSum  [32]byte // SHA-256 of the hash that the old password was checked against
	PasswordHash []byte
}

// ConfirmSession records that a session's user has proved their identity again, by the password.
//
//msgp:tuple ConfirmSession
type ConfirmSession struct {
	PasswordSum [32]byte // SHA-256 of the hash that the password was checked against
	By          By       // last, since the decoder doesn't notice if a sum at the end is cut off
}

// EndSessions ends one session of the user who asks, or all but the one that asks.
//
//msgp:tuple EndSessions
type EndSessions struct {
	By By
	ID string // as SessionID returns it; empty: all others
}

// LoginRules say how the users of an account log in. Zero values are those of the first release.
//
//msgp:tuple LoginRules
type LoginRules struct {
	LifeMillis int64 // how long a session lasts
	IdleMillis int64 // how long it lasts without use
	// FactorSinceMillis is since when the account demands a second factor; 0: it doesn't. Sessions
	// that are older go on without one.
	FactorSinceMillis int64
}

// SetLoginRules changes the rules, for sessions that begin from then on.
//
//msgp:tuple SetLoginRules
type SetLoginRules struct {
	By          By
	LifeMillis  int64 // 0: unchanged
	IdleMillis  int64 // 0: unchanged
	NeedsFactor bool
	KeepFactor  bool // leave unchanged whether a second factor is needed
}

// GetLoginRules asks for the rules.
//
//msgp:tuple GetLoginRules
type GetLoginRules struct{}

// LoginRulesResult holds the rules in force, without zero values.
//
//msgp:tuple LoginRulesResult
type LoginRulesResult struct {
	Code  core.Code
	Rules LoginRules
}

// ListSessions asks for the live sessions of a session's user.
//
//msgp:tuple ListSessions
type ListSessions struct {
	Session   [32]byte
	NowMillis int64 // the querying node's clock
}

// SessionList has a user's live sessions, the newest first.
//
//msgp:tuple SessionList
type SessionList struct {
	Code  core.Code
	Items []ListedSession
}

// ListedSession is one of a user's sessions.
//
//msgp:tuple ListedSession
type ListedSession struct {
	ID      string
	Session Session
	Current bool // the one that asks
}

// SessionID returns the public id of a session, from the hash of its token.
func SessionID(hash [32]byte) string { return "session-" + hex.EncodeToString(hash[:8]) }

// AccountEvent is something that a user is told about their own account.
type AccountEvent string

// What mails of the kind mails.KindAccount are about.
const (
	AccountLocked        AccountEvent = "login_locked"
	AccountPassword      AccountEvent = "password_changed"
	AccountFactorAdded   AccountEvent = "second_factor_added"
	AccountFactorRemoved AccountEvent = "second_factor_removed"
	AccountPasskeyAdded  AccountEvent = "passkey_added"
	AccountPasskeyGone   AccountEvent = "passkey_removed"
	AccountPasskeyCopied AccountEvent = "passkey_copied"
)
