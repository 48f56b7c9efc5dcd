package licenseclient

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"
)

// Code is the stable name of a refusal, as the server gives it in "subcode" or else "code". A Code is itself an
// error, so that it can be matched with errors.Is:
//
//	if errors.Is(err, licenseclient.ErrLicenseUnavailable) { … }
type Code string

// Error returns the code as text.
func (c Code) Error() string { return string(c) }

// The codes of the public contract, by HTTP status. A newer server may send others; compare
// Error.Code with a Code of your own for those.
const (
	// 400 and 401.
	ErrMalformedRequest Code = "malformed_request"
	ErrUnauthenticated  Code = "unauthenticated"
	ErrKeyExpired       Code = "key_expired"
	ErrKeyRevoked       Code = "key_revoked"
	// 402.
	ErrPlanLimitExceeded Code = "plan_limit_exceeded"
	// 403.
	ErrWrongTenant               Code = "wrong_tenant"
	ErrMissingScope              Code = "missing_scope"
	ErrHostnameNotAllowed        Code = "hostname_not_allowed"
	ErrIPNotAllowed              Code = "ip_not_allowed"
	ErrClientCertificateRequired Code = "client_certificate_required"
	ErrClientCertificateMismatch Code = "client_certificate_mismatch"
	ErrFingerprintBlocked        Code = "fingerprint_blocked"
	ErrForbiddenRole             Code = "forbidden_role"
	ErrVendorMismatch            Code = "vendor_mismatch"
	ErrVerificationFailed        Code = "verification_failed"
	ErrSeatNotAllowed            Code = "seat_not_allowed"
	ErrLeaseBorrowed             Code = "lease_borrowed"
	// 404.
	ErrNotFound        Code = "not_found"
	ErrProductNotFound Code = "product_not_found"
	ErrLeaseNotFound   Code = "lease_not_found"
	ErrTenantNotFound  Code = "tenant_not_found"
	// 405, 415 and 421.
	ErrMethodNotAllowed     Code = "method_not_allowed"
	ErrUnsupportedMediaType Code = "unsupported_media_type"
	ErrMisdirectedRequest   Code = "misdirected_request"
	// 409.
	ErrOpportunityConflict Code = "opportunity_conflict"
	ErrLicenseUnavailable  Code = "license_unavailable"
	ErrOverageMaxExceeded  Code = "overage_max_exceeded"
	ErrOverageDeclined     Code = "overage_declined"
	ErrOverageCapReached   Code = "overage_cap_reached"
	ErrAlreadyExists       Code = "already_exists"
	ErrVerificationPending Code = "verification_pending"
	ErrLicenseNotActive    Code = "license_not_active"
	ErrRegionUnavailable   Code = "region_unavailable"
	ErrSeatLimitReached    Code = "seat_limit_reached"
	ErrBorrowNotAllowed    Code = "borrow_not_allowed"
	// 410.
	ErrTicketExpired Code = "ticket_expired"
	ErrLeaseExpired  Code = "lease_expired"
	ErrLeaseReleased Code = "lease_released"
	// 413 and 422.
	ErrBodyTooLarge         Code = "body_too_large"
	ErrInvalidField         Code = "invalid_field"
	ErrInvalidEntitlement   Code = "invalid_entitlement"
	ErrVersionNotAllowed    Code = "version_not_allowed"
	ErrIdempotencyKeyReused Code = "idempotency_key_reused"
	// 429.
	ErrRateLimited Code = "rate_limited"
	ErrLoginLocked Code = "login_locked"
	// 500 and 503.
	ErrInternal     Code = "internal"
	ErrNoLeader     Code = "no_leader"
	ErrOverloaded   Code = "overloaded"
	ErrTenantMoving Code = "tenant_moving"
	ErrStorageFull  Code = "storage_full"
	ErrNotCaughtUp  Code = "not_caught_up"
	// ErrOutcomeUnknown also matches an UnfinishedError if a write was sent but never
	// answered.
	ErrOutcomeUnknown Code = "outcome_unknown"
)

// CauseNeverEnough is the Cause of a refused checkout for which the license is too small, so that waiting would not help.
const CauseNeverEnough = "never_enough"

// Errors of the client itself.
var (
	// ErrConfig: an option or environment variable is missing or unusable.
	ErrConfig = errors.New("license client configuration")
	// ErrLeaseLapsed is what Lease.Err wraps if no heartbeat succeeded before the lease ran
	// out.
	ErrLeaseLapsed = errors.New("no heartbeat came through before the lease expired")
	// ErrReply: a successful response that is not the JSON of the API, such as one from a
	// proxy or captive portal.
	ErrReply = errors.New("reply is not one of a license server")
)

// Error is a refusal by the server: an RFC 9457 problem.
type Error struct {
	Status     int           // HTTP status
	Code       Code          // empty if something in between answered, such as a proxy
	Cause      string        // tells some refusals with one code apart, such as CauseNeverEnough; mostly empty
	Title      string        // fixed text for the code
	Detail     string        // what happened in this case, for a human reader
	RequestID  string        // the server's id of the request, found in its logs
	Retryable  bool          // whether the same request may succeed later
	Layer      string        // the layer of access control that refused, if any
	LicenseID  string        // the existing license, with ErrAlreadyExists
	ProductID  string        // the product that a job is refused for
	SeatsURL   string        // the page that shows who has the seats, if none is free
	Fields     []FieldError  // the invalid parts of the request
	RetryAfter time.Duration // from the Retry-After header; 0 if absent

	note string
}

// FieldError describes one invalid part of a request, named by exactly one of Pointer,
// Parameter and Header.
type FieldError struct {
	Pointer   string `json:"pointer"`   // JSON pointer (RFC 6901) into the body
	Parameter string `json:"parameter"` // query parameter
	Header    string `json:"header"`    // request header
	Detail    string `json:"detail"`    // for a human reader
}

func (f *FieldError) part() string { return f.Pointer + f.Parameter + f.Header }

// Error returns one line: what was refused and why, with the code and the request's id.
func (e *Error) Error() string {
	var b strings.Builder
	b.WriteString("license server: ")
	switch {
	case e.Detail != "":
		b.WriteString(e.Detail)
	case e.Title != "":
		b.WriteString(e.Title)
	default:
		b.WriteString(http.StatusText(e.Status))
	}
	for i := range e.Fields {
		fmt.Fprintf(&b, "; %s: %s", e.Fields[i].part(), e.Fields[i].Detail)
	}
	b.WriteString(" (")
	if e.Code != "" {
		b.WriteString(string(e.Code) + ", ")
	}
	b.WriteString("HTTP " + strconv.Itoa(e.Status))
	if e.RequestID != "" {
		b.WriteString(", request " + e.RequestID)
	}
	b.WriteString(")" + e.note)
	return b.String()
}

// Is reports whether target is this refusal's Code.
func (e *Error) Is(target error) bool {
	code, ok := target.(Code)
	return ok && code != "" && code == e.Code
}

// UnfinishedError is returned when a call ended without a definite answer: its context or
// deadline expired, or no node could be reached.
type UnfinishedError struct {
	Attempts int
	// Unknown reports whether the server may have carried out the write; errors.Is(err,
	// ErrOutcomeUnknown) is then true. Call again with the same IdempotencyKey to learn the
	// outcome. Otherwise, a lease that was granted unnoticed expires after its TTL.
	Unknown bool
	// IdempotencyKey is the checkout's key, empty for other calls.
	IdempotencyKey string
	// Err is the error of the last attempt.
	Err error

	note string
}

// Error says whether the write may have happened, and how the last attempt failed.
func (e *UnfinishedError) Error() string {
	outcome := "not done"
	if e.Unknown {
		outcome = "outcome unknown"
	}
	attempts := "attempt"
	if e.Attempts != 1 {
		attempts = "attempts"
	}
	return fmt.Sprintf("license server: %s after %d %s: %v", outcome, e.Attempts, attempts, e.Err) + e.note
}

// Unwrap returns the error of the last attempt, so that errors.Is finds
// context.DeadlineExceeded and the like.
func (e *UnfinishedError) Unwrap() error { return e.Err }

// Is reports whether target is ErrOutcomeUnknown and the outcome is unknown.
func (e *UnfinishedError) Is(target error) bool {
	return e.Unknown && target == ErrOutcomeUnknown
}

// withNote adds to an error's message, and keeps its type. The calls of a batch may share one error.
func withNote(err error, note string) error {
	if note == "" {
		return err
	}
	switch e := err.(type) { //nolint:errorlint // the outermost type is to stay
	case *Error:
		noted := *e
		noted.note = "; " + note
		return &noted
	case *UnfinishedError:
		noted := *e
		noted.note = "; " + note
		return &noted
	}
	return fmt.Errorf("%w; %s", err, note)
}

// problem is the wire form of a refusal.
type problem struct {
	Title     string       `json:"title"`
	Detail    string       `json:"detail"`
	Code      Code         `json:"code"`
	Subcode   Code         `json:"subcode"`
	Cause     string       `json:"cause"`
	RequestID string       `json:"request_id"`
	Retryable bool         `json:"retryable"`
	Layer     string       `json:"layer"`
	LicenseID string       `json:"license_id"`
	ProductID string       `json:"product_id"`
	SeatsURL  string       `json:"seats_url"`
	Errors    []FieldError `json:"errors"`
}

// parseError makes an Error from an unsuccessful response. If the body is not one of our
// problems, something in between answered: a gateway's 502, 503 or 504 is worth retrying. So
// is a 408 from anyone (RFC 9110, 15.5.9): the request did not arrive in time, as can happen
// on a connection that had been idle.
func parseError(status int, header http.Header, body []byte) *Error {
	e := &Error{Status: status, RetryAfter: retryAfter(header.Get("Retry-After"), time.Now())}
	var p problem
	if err := json.Unmarshal(body, &p); err == nil && p.Code != "" {
		e.Code, e.Cause, e.Title, e.Detail, e.RequestID = cmp.Or(p.Subcode, p.Code), p.Cause, p.Title, p.Detail, p.RequestID
		e.Retryable = p.Retryable || status == http.StatusRequestTimeout
		e.Layer, e.LicenseID, e.ProductID, e.SeatsURL, e.Fields = p.Layer, p.LicenseID, p.ProductID, p.SeatsURL, p.Errors
		return e
	}
	e.Title = http.StatusText(status)
	e.Detail = excerpt(body)
	e.Retryable = status == http.StatusBadGateway || status == http.StatusServiceUnavailable ||
		status == http.StatusGatewayTimeout || status == http.StatusRequestTimeout
	return e
}

// excerpt returns the start of a foreign body, made fit for one line.
func excerpt(body []byte) string {
	const most = 200
	if len(body) > most {
		body = body[:most]
	}
	if !utf8.Valid(body) {
		body = []byte(strings.ToValidUTF8(string(body), ""))
	}
	line := strings.Map(func(r rune) rune {
		if unicode.IsSpace(r) || unicode.IsControl(r) {
			return ' '
		}
		return r
	}, string(body))
	return strings.Join(strings.Fields(line), " ")
}

// retryAfter parses Retry-After: seconds or a date (RFC 9110, 10.2.3).
func retryAfter(value string, now time.Time) time.Duration {
	if seconds, err := strconv.ParseUint(value, 10, 31); err == nil {
		return time.Duration(seconds) * time.Second
	}
	if at, err := http.ParseTime(value); err == nil && at.After(now) {
		return at.Sub(now)
	}
	return 0
}
