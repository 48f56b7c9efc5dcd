package client

import (
	"errors"
	"fmt"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/internal/mgmt"
)

// ErrGone means that the object that was looked for does not exist, or has ended for good.
var ErrGone = errors.New("it does not exist")

// Problem is a refusal, in the words of the provider.
type Problem mgmt.Refusal

func (p *Problem) Error() string {
	var text strings.Builder
	if p.Code == "" { // A stranger's page may repeat the request, secrets included, so it is not shown.
		text.WriteString("the reply is not from a cloudlicenses server: check the provider's url")
	}
	text.WriteString(p.Detail)
	for _, e := range p.Errors {
		fmt.Fprintf(&text, "\n  %s%s: %s", strings.TrimPrefix(e.Pointer, "/"), e.Parameter, e.Detail)
	}
	if p.LicenseID != "" {
		fmt.Fprintf(&text, "\n  license: %s", p.LicenseID)
	}
	if p.RetryAfter > 0 {
		fmt.Fprintf(&text, "\n  try again in %s", p.RetryAfter)
	}
	if p.Code == "" {
		return fmt.Sprintf("%s (HTTP %d)", &text, p.Status)
	}
	return fmt.Sprintf("%s\n(HTTP %d %s, request %s)", &text, p.Status, p.Code, p.RequestID)
}

// Refused returns the problem in err if it has this code, otherwise nil.
func Refused(err error, code string) *Problem {
	if p, ok := errors.AsType[*Problem](err); ok && p.Code == code {
		return p
	}
	return nil
}

// Gone reports whether err says that an object does not exist. A mere 404 does not: a proxy or
// a mistyped host must not empty the state.
func Gone(err error) bool {
	return errors.Is(err, ErrGone) || Refused(err, "not_found") != nil || Refused(err, "product_not_found") != nil
}
