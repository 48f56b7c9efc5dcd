package secrets

import (
	"context"
	"crypto/rand"
	"crypto/subtle"
	"encoding/base64"
	"errors"
	"fmt"
	"net/netip"
	"runtime"
	"strings"

	"golang.org/x/crypto/argon2"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Passwords are stored as argon2id hashes (RFC 9106) with 19 MiB, two passes and one lane, in
// the form
//
//	$argon2id$v=19$m=19456,t=2,p=1$<salt>$<hash>
//
// where the 16-byte salt and the 32-byte hash are in base64 without padding.
const (
	argonMemory = 19 << 10 // KiB
	argonPasses = 2
	argonLanes  = 1
	argonSalt   = 16
	argonHash   = 32
	argonForm   = "$argon2id$v=19$m=19456,t=2,p=1$"
)

// ErrHashing means that too many passwords are waiting to be hashed, so this one was not.
var ErrHashing = errors.New("too many passwords wait to be hashed")

// hashing is the queue for hashing, which takes some 50 ms of CPU time and 19 MiB per password.
// Only a few are hashed at a time.
var hashing = NewTurns(max(1, runtime.GOMAXPROCS(0)/2), core.MaxPasswordsWaiting, core.PasswordWait)

// Asker identifies on whose behalf a request waits for its turn: the user's account, and the client
// that sent it, as returned by ClientOf. A zero Client is this process.
type Asker struct {
	Account core.TenantID
	Client  netip.Addr
}

// ClientOf returns the address that identifies a client: for IPv6 its /64 network, since a
// client usually controls all of it.
func ClientOf(address string) netip.Addr {
	a, err := netip.ParseAddr(address)
	if err != nil {
		return netip.Addr{}
	}
	if a = a.Unmap().WithZone(""); a.Is6() {
		if prefix, err := a.Prefix(64); err == nil {
			return prefix.Addr()
		}
	}
	return a
}

// derive waits for its turn and computes argon2id.
func derive(ctx context.Context, who Asker, password string, salt []byte) ([]byte, error) {
	if !hashing.Take(ctx, who) {
		return nil, ErrHashing
	}
	defer hashing.Leave()
	return argon2.IDKey([]byte(password), salt, argonPasses, argonMemory, argonLanes, argonHash), nil
}

// HashPassword returns the hash of a password in the form in which it is stored.
func HashPassword(ctx context.Context, who Asker, password string) ([]byte, error) {
	salt := make([]byte, argonSalt)
	_, _ = rand.Read(salt) // never fails: crypto/rand would crash the process
	hash, err := derive(ctx, who, password, salt)
	if err != nil {
		return nil, err
	}
	return []byte(argonForm + base64.RawStdEncoding.EncodeToString(salt) + "$" + base64.RawStdEncoding.EncodeToString(hash)), nil
}

// nobody is the hash to check against if an address has no user, so that the refusal takes as
// long as any other.
var nobody = argonForm + base64.RawStdEncoding.EncodeToString(make([]byte, argonSalt)) + "$" + base64.RawStdEncoding.EncodeToString(make([]byte, argonHash))

// NoPassword returns a hash that no password fits.
func NoPassword() []byte { return []byte(nobody) }

// PasswordFits reports whether a password matches its stored hash. With an empty hash, for an
// address without a user, it takes just as long and returns false.
func PasswordFits(ctx context.Context, who Asker, password string, kept []byte) (bool, error) {
	text := string(kept)
	if text == "" {
		text = nobody
	}
	rest, ok := strings.CutPrefix(text, argonForm)
	saltText, hashText, _ := strings.Cut(rest, "$")
	salt, saltErr := base64.RawStdEncoding.DecodeString(saltText)
	want, hashErr := base64.RawStdEncoding.DecodeString(hashText)
	if !ok || len(want) != argonHash || errors.Join(saltErr, hashErr) != nil {
		return false, fmt.Errorf("a password's hash of %d bytes is not of the form %s…", len(kept), argonForm)
	}
	got, err := derive(ctx, who, password, salt)
	if err != nil {
		return false, err
	}
	return subtle.ConstantTimeCompare(got, want) == 1 && len(kept) > 0, nil
}
