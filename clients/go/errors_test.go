package licenseclient

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"testing"
	"time"
)

func TestErrorsReadWell(t *testing.T) {
	down := errors.New("connection refused")
	for want, err := range map[string]error{
		"license server: not done after 1 attempt: connection refused":         &UnfinishedError{Attempts: 1, Err: down},
		"license server: outcome unknown after 2 attempts: connection refused": &UnfinishedError{Attempts: 2, Unknown: true, Err: down},
		"license server: Not Found (HTTP 404)":                                 &Error{Status: 404},
		"license server: No seats (license_unavailable, HTTP 409, request r1)": &Error{Status: 409, Code: "license_unavailable", Title: "No seats", RequestID: "r1"},
		"license server: invalid; /count: too many (invalid_field, HTTP 422)": &Error{
			Status: 422, Code: "invalid_field", Title: "Invalid", Detail: "invalid", Fields: []FieldError{{Pointer: "/count", Detail: "too many"}},
		},
	} {
		if got := err.Error(); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
	met := &UnfinishedError{}
	for _, want := range []string{"context canceled", "context canceled: context canceled"} {
		if met.met(canceled(), context.Canceled); met.Err.Error() != want {
			t.Errorf("%q, want %q", met.Err, want)
		}
	}
	wantEqual(t, (&UnfinishedError{Err: context.Canceled}).endedBy(context.Canceled).Error(), "license server: not done after 0 attempts: context canceled")
	met.met(canceled(), down)
	wantEqual(t, met.Err, down)
	met.met(t.Context(), context.DeadlineExceeded) // of one attempt
	wantEqual(t, met.Err, context.DeadlineExceeded)
	wantEqual(t, ErrNoLeader.Error(), "no_leader")
	wantEqual(t, errors.Is(&UnfinishedError{Unknown: true}, ErrNoLeader), false)
	if errors.Is(&Error{Status: 502}, Code("")) {
		t.Error("an error without a code has none")
	}
}

// What is not from the license server is from something in front of it.
func TestGatewaysAreAskedAgain(t *testing.T) {
	for status, retryable := range map[int]bool{400: false, 404: false, 408: true, 500: false, 501: false, 502: true, 503: true, 504: true} {
		if e := parseError(status, http.Header{}, []byte("<html>")); e.Retryable != retryable || e.Detail != "<html>" {
			t.Errorf("%d: %+v", status, e)
		}
	}
}

func TestRetryAfterForms(t *testing.T) {
	now := time.Date(2026, time.January, 2, 3, 4, 5, 0, time.UTC)
	for value, want := range map[string]time.Duration{
		"": 0, "0": 0, "7": 7 * time.Second, "-7": 0, "soon": 0, "Fri, 02 Jan 2026 03:04:15 GMT": 10 * time.Second, "Fri, 02 Jan 2026 03:04:05 GMT": 0, "Thu, 01 Jan 2026 03:04:05 GMT": 0,
	} {
		if got := retryAfter(value, now); got != want {
			t.Errorf("%q: %v, want %v", value, got, want)
		}
	}
}

// Of a stranger's page only the beginning is shown, on one line.
func TestExcerpt(t *testing.T) {
	for body, want := range map[string]string{
		" a\r\n\tb\x1b ": "a b", strings.Repeat("a", 200): strings.Repeat("a", 200), strings.Repeat("a", 201): strings.Repeat("a", 200),
		strings.Repeat("a", 199) + "ü": strings.Repeat("a", 199),
	} {
		if got := excerpt([]byte(body)); got != want {
			t.Errorf("%q: %q, want %q", body, got, want)
		}
	}
}

// A refusal hides no outcome that is unknown, unless the server knows by now that nothing was done.
func TestRefusalAfterADoubt(t *testing.T) {
	for _, c := range []struct {
		unknown, final bool
		code           Code
		refusal        bool
	}{
		{false, true, ErrNotFound, true}, {false, false, ErrNoLeader, true}, {false, true, "", true},
		{true, true, ErrNotFound, true}, {true, false, ErrNoLeader, false}, {true, true, "", false},
	} {
		err := (&UnfinishedError{Unknown: c.unknown}).orRefusal(verdict{refusal: &Error{Code: c.code}, final: c.final})
		var unfinished *UnfinishedError
		if errors.As(err, &unfinished) == c.refusal {
			t.Errorf("%+v: %T", c, err)
		}
	}
	if _, ok := errors.AsType[*UnfinishedError]((&UnfinishedError{}).orRefusal(verdict{final: true})); !ok {
		t.Error("nobody refused anything")
	}
}
