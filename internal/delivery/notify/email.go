package notify

import (
	"strings"
	"unicode/utf8"

	"golang.org/x/net/idna"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// NormalizeEmail is [core.NormalizeEmail] for addresses as people write them: an
// internationalized domain is converted to the form in which mail servers know it (RFC 5891), so
// info@müller.example is info@xn--mller-kva.example.
func NormalizeEmail(text string) (string, error) {
	return core.NormalizeEmail(asciiDomain(strings.TrimSpace(text)))
}

// asciiDomain converts the domain of an address to A-labels. What can't be converted stays as it
// is.
func asciiDomain(email string) string {
	local, domain, _ := strings.Cut(email, "@")
	if !utf8.ValidString(domain) || !strings.ContainsFunc(domain, func(r rune) bool { return r >= utf8.RuneSelf }) {
		return email
	}
	ascii, err := idna.Lookup.ToASCII(domain)
	if err != nil {
		return email
	}
	return local + "@" + ascii
}
