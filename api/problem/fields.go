package problem

import (
	"context"
	"encoding/json"
	"errors"
	"unicode/utf8"

	"github.com/cloudlicenses/cloudlicenses/api/body"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/notify"
)

// InvalidMember returns a 422 about one member of the body.
func InvalidMember(pointer, detail string, args ...any) *Problem {
	return &Problem{
		Code: core.InvalidField, Detail: "the body has invalid fields",
		Invalid: []body.FieldError{{Pointer: pointer, Detail: detail, Args: args}},
	}
}

// BadParameter returns a 422 about one parameter of the query.
func BadParameter(name, detail string, args ...any) *Problem {
	return &Problem{
		Code: core.InvalidField, Detail: "the query has invalid parameters",
		Invalid: []body.FieldError{{Parameter: name, Detail: detail, Args: args}},
	}
}

// Err returns the problem of a body with these errors, or nil.
func (w Fields) Err() error {
	if len(w) == 0 {
		return nil
	}
	return &Problem{Code: core.InvalidField, Detail: "the body has invalid fields", Invalid: w}
}

// Text checks a plain-text field.
func (w *Fields) Text(member, value string, limit int) {
	w.Check(value == "" || utf8.RuneCountInString(value) > limit || !core.ValidName(value),
		member, "must be 1–%d characters without control characters, which can be invisible", limit)
}

// Within checks a number that is required.
func (w *Fields) Within(sent *int64, member string, least, most int64) int64 {
	if sent == nil {
		w.Check(true, member, "is missing")
		return 0
	}
	w.Check(*sent < least || *sent > most, member, "must be %d to %d", least, most)
	return *sent
}

// Fields collects the errors in the members of a body.
type Fields []body.FieldError

// Check adds an error about a member if it is bad.
func (w *Fields) Check(bad bool, member, detail string, args ...any) {
	if bad {
		*w = append(*w, body.FieldError{Pointer: "/" + member, Detail: detail, Args: args})
	}
}

// Email checks the member "email", and returns its normal form.
func (w *Fields) Email(text *string) (email string) {
	if text == nil {
		w.Check(true, "email", "is missing")
		return ""
	}
	email, err := notify.NormalizeEmail(*text)
	w.Check(err != nil, "email", core.ErrEmail.Error())
	return email
}

// Contact checks an optional e-mail address.
func (w *Fields) Contact(text, member string) string {
	if text == "" {
		return ""
	}
	email, err := notify.NormalizeEmail(text)
	w.Check(err != nil, member, core.ErrEmail.Error())
	return email
}

// ValidMessage reports whether a text may be the message of a notification.
func ValidMessage(text string) bool {
	for _, r := range text {
		if r < ' ' && r != '\n' && r != '\t' || r == 0x7f {
			return false
		}
	}
	return utf8.RuneCountInString(text) <= core.MaxNoticeMessage
}

// Money parses an amount from its JSON text. It reports no error for an unknown currency,
// which has already been reported.
func (w *Fields) Money(sent *json.RawMessage, currency core.Currency, member string) int64 {
	if sent == nil {
		w.Check(true, member, "is missing")
		return 0
	}
	if _, err := currency.Decimals(); err != nil {
		return 0
	}
	m, err := core.ParseMoney(string(*sent), currency)
	if err != nil {
		w.Check(true, member, err.Error())
	}
	return m.Minor
}

// Reachable refuses a webhook URL that deliveries could not reach.
func (w *Fields) Reachable(ctx context.Context, network notify.WebhookConfig, member, url string) {
	err := network.CheckHost(ctx, url)
	switch {
	case err == nil:
	case errors.Unwrap(err) == nil: // a name that resolves to a private address
		w.Check(true, member, "can't be used: its host has a private address")
	default:
		w.Check(true, member, "can't be used: its host is %s", err.Error())
	}
}
