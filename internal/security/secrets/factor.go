package secrets

import (
	"crypto/rand"
	"crypto/subtle"
	"errors"
	"fmt"
	"time"

	"github.com/pquerna/otp"
	"github.com/pquerna/otp/totp"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// The second factor is TOTP (RFC 6238) with the parameters that authenticator apps expect:
// SHA-1, six digits, 30 seconds. Codes may be off by one time step in either direction.
const (
	factorPeriod = 30
	factorSkew   = 1
	factorSecret = 20 // bytes
)

var factorOptions = totp.ValidateOpts{Period: factorPeriod, Digits: otp.DigitsSix, Algorithm: otp.AlgorithmSHA1}

// NewFactor generates a secret, in base32, and the URL for an authenticator app to scan.
func NewFactor(tenant core.TenantID, email string) (secret, url string, err error) {
	name := string(tenant)
	if vendor, ok := tenant.Vendor(); ok {
		name = string(vendor)
	}
	key, err := totp.Generate(totp.GenerateOpts{
		Issuer: "cloudlicenses " + name, AccountName: email, SecretSize: factorSecret, Rand: rand.Reader,
		Period: factorPeriod, Digits: otp.DigitsSix, Algorithm: otp.AlgorithmSHA1,
	})
	if err != nil {
		return "", "", fmt.Errorf("make a second factor: %w", err)
	}
	return key.Secret(), key.URL(), nil
}

// CodeStep returns the time step for which a code is valid, or 0.
func CodeStep(secret, code string, now time.Time) int64 {
	found := int64(0)
	for skew := int64(-factorSkew); skew <= factorSkew; skew++ {
		step := now.Unix()/factorPeriod + skew
		want, err := totp.GenerateCodeCustom(secret, time.Unix(step*factorPeriod, 0), factorOptions)
		if err == nil && subtle.ConstantTimeCompare([]byte(want), []byte(code)) == 1 {
			found = step
		}
	}
	return found
}

// The secret of a second factor is encrypted with a key derived from the cluster's secret, and
// bound to its user:
//
//	0         1..12      13..
//	+---------+----------+----------------------------------+
//	| format  | nonce    | AES-256-GCM of the base32 text   |
//	| 1       | 12 bytes | and its 16-byte tag              |
//	+---------+----------+----------------------------------+
const factorFormat = 1

var errSealed = errors.New("a second factor's secret can't be opened")

func factorOwner(tenant core.TenantID, user core.UserID) []byte {
	return []byte(string(tenant) + "/" + string(user))
}

// SealFactor encrypts the secret of a user's second factor.
func (s *Cluster) SealFactor(tenant core.TenantID, user core.UserID, secret string) ([]byte, error) {
	sealer, err := s.Sealer("second factor")
	if err != nil {
		return nil, fmt.Errorf("seal a second factor: %w", err)
	}
	b := make([]byte, 1+sealer.NonceSize(), 64+len(secret))
	b[0] = factorFormat
	_, _ = rand.Read(b[1:])
	return sealer.Seal(b, b[1:], []byte(secret), factorOwner(tenant, user)), nil
}

// OpenFactor is the inverse of SealFactor.
func (s *Cluster) OpenFactor(tenant core.TenantID, user core.UserID, sealed []byte) (string, error) {
	sealer, err := s.Sealer("second factor")
	if err != nil {
		return "", fmt.Errorf("open a second factor: %w", err)
	}
	if len(sealed) < 1+sealer.NonceSize() || sealed[0] != factorFormat {
		return "", errSealed
	}
	secret, err := sealer.Open(nil, sealed[1:1+sealer.NonceSize()], sealed[1+sealer.NonceSize():], factorOwner(tenant, user))
	if err != nil {
		return "", errSealed
	}
	return string(secret), nil
}
