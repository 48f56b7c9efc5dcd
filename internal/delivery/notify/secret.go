package notify

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"
)

const (
	secretPrefix = "whsec_"
	// A secret has 24 to 64 bytes (Standard Webhooks, "Symmetric"); generated ones have
	// 32.
	minSecret, newSecret, maxSecret = 24, 32, 64
)

// ErrSecret means that the text is not a valid secret.
var ErrSecret = errors.New("not a webhook secret: " + secretPrefix + " and 24 to 64 bytes in base64")

// Secret signs webhooks. Printing it does not reveal it: see [Secret.Reveal].
type Secret struct{ key []byte }

// NewSecret generates a secret of 32 random bytes.
func NewSecret() Secret {
	key := make([]byte, newSecret)
	_, _ = rand.Read(key) // never fails: crypto/rand crashes the process instead
	return Secret{key: key}
}

// ParseSecret parses "whsec_<base64>". Error: [ErrSecret].
func ParseSecret(text string) (Secret, error) {
	key, err := base64.StdEncoding.Strict().DecodeString(strings.TrimPrefix(text, secretPrefix))
	s := Secret{key: key}
	// The decoder ignores line breaks, so compare with the canonical form.
	if err != nil || len(key) < minSecret || len(key) > maxSecret || s.Reveal() != text {
		return Secret{}, ErrSecret
	}
	return s, nil
}

// Reveal returns the secret's text, "whsec_<base64>".
func (s Secret) Reveal() string { return secretPrefix + base64.StdEncoding.EncodeToString(s.key) }

// Format prints a placeholder instead of the secret, whatever the verb.
func (s Secret) Format(f fmt.State, _ rune) { _, _ = f.Write([]byte(secretPrefix + "…")) }

// MarshalText keeps the secret out of logs and JSON: it returns a placeholder.
func (s Secret) MarshalText() ([]byte, error) { return []byte(secretPrefix + "…"), nil }

// Sign returns a webhook's signature as an entry of the webhook-signature header: "v1,"
// and the base64 of HMAC-SHA256(secret, "<id>.<seconds>.<body>"). A receiver can verify a
// signature by computing it the same way and comparing in constant time.
func (s Secret) Sign(id ID, at time.Time, body []byte) string {
	mac := hmac.New(sha256.New, s.key)
	mac.Write([]byte(string(id) + "." + strconv.FormatInt(at.Unix(), 10) + "."))
	mac.Write(body)
	return "v1," + base64.StdEncoding.EncodeToString(mac.Sum(nil))
}
