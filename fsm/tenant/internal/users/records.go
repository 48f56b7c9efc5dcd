package users

import (
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/people"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

//go:generate go run github.com/cloudlicenses/cloudlicenses/internal/codecgen records_gen.go -file=records.go -unexported
//msgp:shim core.TokenPurpose as:string using:string/core.TokenPurpose mode:cast
//msgp:shim core.UserID as:string using:string/core.UserID mode:cast

// userRecord is a user with all sessions, tokens and credentials.
//
//msgp:vartuple userRecord
type userRecord struct {
	User         license.User
	PasswordHash []byte
	Secret       []byte // of the second factor, encrypted by the sender
	Pending      []byte // secret of a second factor that hasn't been confirmed yet
	Step         int64  // time step of the last code accepted
	LastToken    [32]byte
	Tokens       []tokenRecord   // oldest first
	Sessions     []sessionRecord // oldest first
	Logins       []loginRecord   // oldest first
	Identity     identityRecord
	Passkeys     []license.Passkey `since:"2"` // oldest first
	Groups       []string          `since:"2"` // as in the latest license.SSOLogin that stated them
	GroupsMillis int64             `since:"3"` // when that was
	Dropped      []uint32          `since:"3"` // the checksums of those that it stated beyond the limit, sorted
	Member       []uint32          `since:"3"` // the numbers of the provider's groups that the user is in, sorted
	Profile      license.Profile   `since:"3"`
	Earlier      []string          `since:"3"` // addresses and login names that were lost in format 3, oldest first
	InvitedBy    core.UserID       `since:"3"`
	Before       []string          `since:"3"` // the groups of the removed user who had the address, until the provider says otherwise, sorted

	Person      *people.Person `since:"4"` // nil: see user.recorded
	Readdressed bool           `since:"4"` // the user has had another address
	ClaimCounts bool           `since:"4"` // Groups has no group that SCIM has removed the user from since; format 3 left those in
	KeptMillis  int64          `since:"4"` // when the provider last failed to take the user away, who was the last owner
}

// formerRecord is what is remembered of an address that a user has lost, or that is barred. Only Person has names in plain text.
//
//msgp:vartuple formerRecord
type formerRecord struct {
	Email    [32]byte    // SHA-256 of the name, or of Person's ID
	Groups   []string    // of the provider, that the user was last in, sorted
	Removed  core.UserID // who had it when they were removed; empty: nobody
	Issuer   string      // that the removed user was bound to; empty: none
	Identity [32]byte    // SHA-256 of issuer and subject
	Barred   bool        // checkouts under it are refused
	Renamed  core.UserID // who last had it, and has another now
	Entries  []uint64    // see Txn.Entries, of a removed user's other names

	Person *people.Person `since:"4"` // who was removed with this ID, or in format 4 with this address, until they are erased
}

// identityRecord is the user's identity at an OpenID provider, recorded at the first single
// sign-on. The provider may reassign an e-mail address to another person, but never a subject
// (OpenID Connect Core 1.0, 5.7). Empty: none yet.
//
//msgp:tuple identityRecord
type identityRecord struct {
	Issuer  string
	Subject string
}

// loginRecord is a completed single sign-on, or an answer of a passkey, stored so that its state or
// challenge can't be used again.
//
//msgp:tuple loginRecord
type loginRecord struct {
	State       [32]byte
	UntilMillis int64 // after this time it would be refused as too old anyway
}

// tokenRecord is a one-time token that was sent by mail.
//
//msgp:tuple tokenRecord
type tokenRecord struct {
	Hash          [32]byte // SHA-256
	Purpose       core.TokenPurpose
	ExpiresMillis int64
}

// sessionRecord is a live session.
//
//msgp:tuple sessionRecord
type sessionRecord struct {
	Hash    [32]byte // SHA-256 of the session's token
	Session license.Session
}

// guardRecord counts failed log-ins for one address, whether or not it belongs to a user.
//
//msgp:vartuple guardRecord
type guardRecord struct {
	Email        [32]byte // SHA-256 of the address
	Last         [16]byte // the latest attempt, so that it isn't counted twice
	Known        bool     // the address belongs, or belonged, to a user
	Failures     int64    // since SinceMillis, of all sources but known browsers
	SinceMillis  int64
	LockedMillis int64          // end of the lock-out of them all; 0: not locked
	Sources      []sourceRecord `since:"2"` // oldest first
}

// sourceRecord counts the failed log-ins of one source for an address.
//
//msgp:tuple sourceRecord
type sourceRecord struct {
	Source       license.Source
	Failures     int64 // since SinceMillis
	SinceMillis  int64
	LockedMillis int64 // end of the lock-out; 0: not locked
}

// invitationRecord is the last invitation mailed to an address, whether or not the address
// still belongs to a user.
//
//msgp:tuple invitationRecord
type invitationRecord struct {
	Email         [32]byte // SHA-256 of the address
	ExpiresMillis int64    // expiry of its token
}
