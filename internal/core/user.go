package core

import (
	"errors"
	"strings"
	"unicode"
	"unicode/utf8"
)

// UserID identifies a user of a tenant, such as "user-0192f…".
type UserID string

// UserIDPrefix is how the ids of users begin.
const UserIDPrefix = "user-"

// UserStatus is a user's state in its life cycle.
type UserStatus string

// The states of a user. Only active users may log in.
const (
	UserInvited  UserStatus = "invited"
	UserActive   UserStatus = "active"
	UserDisabled UserStatus = "disabled"
)

// TokenPurpose says why a one-time token was mailed. Every such token lets its owner set a
// password.
type TokenPurpose string

// The purposes of a one-time token.
const (
	TokenWelcome TokenPurpose = "welcome" // a new tenant's first owner
	TokenInvite  TokenPurpose = "invite"
	TokenReset   TokenPurpose = "reset"
)

// Valid reports whether p is one of the purposes.
func (p TokenPurpose) Valid() bool {
	return p == TokenWelcome || p == TokenInvite || p == TokenReset
}

// Errors in what a person typed.
var (
	// ErrEmail: the text is not an e-mail address.
	ErrEmail = errors.New("must be an e-mail address of at most 254 bytes, in ASCII before the @")
	// ErrPersonName: the text is not a valid name.
	ErrPersonName = errors.New("must be 1 to 100 characters without control characters, which can be invisible")
	// ErrPassword: the password is too short, too long, or equal to the e-mail address.
	ErrPassword = errors.New("must be at least 12 characters and at most 256 bytes, and not the e-mail address")
)

// NormalizeEmail returns the canonical form of an address: in lower case, without surrounding
// white space. It accepts addresses that mail can be sent to: a dot-atom of up to 64
// characters, "@" and a host name in ASCII (RFC 5321, 4.1.2 and 4.5.3.1, without rarely used
// forms). Only following a mailed link proves that the address belongs to the user.
func NormalizeEmail(text string) (string, error) {
	email := strings.TrimSpace(text)
	local, host, _ := strings.Cut(email, "@")
	if len(local) > 64 || len(email) > MaxEmailLength || !ValidHost(host) {
		return "", ErrEmail
	}
	for atom := range strings.SplitSeq(local, ".") {
		if atom == "" || strings.ContainsFunc(atom, func(r rune) bool {
			return !alphanumeric(r) && !strings.ContainsRune("!#$%&'*+-/=?^_`{|}~", r)
		}) {
			return "", ErrEmail
		}
	}
	return ToLower(email), nil
}

// ValidHost reports whether host consists of labels of letters, digits and inner "-" (RFC
// 1123, 2.1). The last label must not be all digits: that would be an IP address.
func ValidHost(host string) bool {
	if len(host) > 253 {
		return false
	}
	last := ""
	for label := range strings.SplitSeq(host, ".") {
		if label == "" || len(label) > 63 || label[0] == '-' || label[len(label)-1] == '-' ||
			strings.ContainsFunc(label, func(r rune) bool { return !alphanumeric(r) && r != '-' }) {
			return false
		}
		last = label
	}
	return strings.Trim(last, "0123456789") != ""
}

func alphanumeric(r rune) bool {
	return r >= '0' && r <= '9' || r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z'
}

// ValidName reports whether s is UTF-8 without characters that have no place in a name: control
// characters, line separators, and those that change the direction of the text around them.
func ValidName(s string) bool {
	return utf8.ValidString(s) && !strings.ContainsFunc(s, NotOfName)
}

// NotOfName reports whether ValidName refuses a character.
func NotOfName(r rune) bool {
	return unicode.IsControl(r) || r == '\u2028' || r == '\u2029' || r == '\u061c' || r == '\u200e' || r == '\u200f' ||
		r >= '\u202a' && r <= '\u202e' || r >= '\u2066' && r <= '\u2069'
}

// ValidatePersonName returns an error unless name may be the name of a person.
func ValidatePersonName(name string) error {
	if n := utf8.RuneCountInString(name); n < 1 || n > MaxPersonNameLength || strings.TrimSpace(name) == "" || !ValidName(name) {
		return ErrPersonName
	}
	return nil
}

// ValidatePassword returns an error unless the password is acceptable for a user.
func ValidatePassword(password, email string) error {
	if utf8.RuneCountInString(password) < MinPasswordLength || len(password) > MaxPasswordBytes ||
		!utf8.ValidString(password) || strings.EqualFold(strings.TrimSpace(password), email) {
		return ErrPassword
	}
	return nil
}
