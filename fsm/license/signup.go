package license

import "github.com/cloudlicenses/cloudlicenses/internal/core"

// The commands about sign-ups; numbers 30–39 are reserved for them. Append only. They name a
// tenant that need not exist yet.
var (
	OpPutSignUp = Command[PutSignUp, Ack]{Op: 30}
	OpTrySignUp = Command[TrySignUp, Ack]{Op: 31}
	OpOwnSignUp = Command[OwnSignUp, Ack]{Op: 32} // the tenant must exist
)

// PutSignUp stores the personal data of a sign-up, in its region, until the token expires. It
// replaces any other sign-up for the same tenant: the directory decides who gets the id.
//
//msgp:vartuple PutSignUp
type PutSignUp struct {
	TokenHash     [32]byte // keyed
	Country       string
	TaxID         string
	Email         string
	Name          string
	ExpiresMillis int64
	Language      core.Language `since:"2"`
}

// TrySignUp verifies a token. It is refused with verification_failed, also if there is no
// sign-up, or with rate_limited.
//
//msgp:tuple TrySignUp
type TrySignUp struct {
	TokenHash []byte
}

// OwnSignUp makes the person who signed up the tenant's owner, sends the welcome mail and
// deletes the personal data of the sign-up. If repeated, or without a sign-up, it changes
// nothing.
//
//msgp:tuple OwnSignUp
type OwnSignUp struct {
	UserID        string
	Token         string // one-time
	ExpiresMillis int64
	Company       string
}
