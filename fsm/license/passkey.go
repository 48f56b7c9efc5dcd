package license

import (
	"crypto/sha256"
	"encoding/hex"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// The commands and queries about passkeys; numbers 150–159 are reserved for them. Append only.
var (
	OpAddPasskey     = Command[AddPasskey, UserResult]{Op: 150, Since: 2}
	OpRemovePasskey  = Command[RemovePasskey, UserResult]{Op: 151, Since: 2}
	OpPasskeyLogin   = Command[PasskeyLogin, UserResult]{Op: 152, Since: 2}
	OpPasskeyConfirm = Command[PasskeyConfirm, UserResult]{Op: 153, Since: 2}

	QueryPasskeys = Query[ListPasskeys, PasskeyList]{Op: 150, Since: 2}
	QueryPasskey  = Query[FindPasskey, PasskeyFacts]{Op: 151, Since: 2}
)

// Passkey is a discoverable credential of a user (Web Authentication Level 3, 4). It is also what is
// on disk. Times are Unix milliseconds.
//
//msgp:tuple Passkey
type Passkey struct {
	Credential  []byte // its id, chosen by the authenticator
	PublicKey   []byte // COSE_Key (RFC 9052, 7)
	Host        string // the relying party's id: it works on this host alone
	Name        string // given by the user
	Transports  []string
	Count       uint32 // the signature counter as of the last use; 0: the authenticator has none
	Synced      bool   // the authenticator may copy it to other devices ("backup eligible")
	BackedUp    bool   // it has, as of the last use
	AddedMillis int64
	UsedMillis  int64 // 0: never
}

// PasskeyID returns the public id of a passkey, from the id that its authenticator chose.
func PasskeyID(credential []byte) string {
	sum := sha256.Sum256(credential)
	return "passkey-" + hex.EncodeToString(sum[:8])
}

// Challenge is what an authenticator has signed an answer to. It counts once, before UntilMillis.
//
//msgp:tuple Challenge
type Challenge struct {
	Hash        [32]byte // SHA-256
	UntilMillis int64
}

// AddPasskey adds a passkey of the user who asks. The sender has verified the authenticator's answer.
//
//msgp:tuple AddPasskey
type AddPasskey struct {
	By        By
	Passkey   Passkey // without times
	Challenge Challenge
}

// RemovePasskey removes a passkey of the user who asks.
//
//msgp:tuple RemovePasskey
type RemovePasskey struct {
	By By
	ID string // as PasskeyID returns it
}

// PasskeyProof is an answer whose signature the sender has verified with the passkey's public key.
//
//msgp:tuple PasskeyProof
type PasskeyProof struct {
	UserID     core.UserID
	Credential []byte
	Count      uint32 // the signature counter
	BackedUp   bool
	Challenge  Challenge
}

// PasskeyLogin opens a session. Idempotent by Session.
//
//msgp:tuple PasskeyLogin
type PasskeyLogin struct {
	Proof   PasskeyProof
	Session [32]byte // SHA-256 of the session's token
	Address string
	Source  Source
	Browser string // in plain words, for the list of sessions
}

// PasskeyConfirm records that a session's user has proved their identity again.
//
//msgp:tuple PasskeyConfirm
type PasskeyConfirm struct {
	Proof PasskeyProof
	By    By
}

// ListPasskeys asks for the passkeys of a session's user.
//
//msgp:tuple ListPasskeys
type ListPasskeys struct {
	Session   [32]byte
	NowMillis int64 // the querying node's clock
}

// PasskeyList has a user's passkeys, the oldest first.
//
//msgp:tuple PasskeyList
type PasskeyList struct {
	Code  core.Code
	Items []Passkey
}

// FindPasskey asks for a passkey by the id that its authenticator chose.
//
//msgp:tuple FindPasskey
type FindPasskey struct {
	Credential []byte
}

// PasskeyFacts holds a passkey and its user. The Code is not_found if the account has no such one.
//
//msgp:tuple PasskeyFacts
type PasskeyFacts struct {
	Code    core.Code
	User    User
	Passkey Passkey
}
