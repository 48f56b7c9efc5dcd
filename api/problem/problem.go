package problem

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strconv"
	"time"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/body"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// Error lets admin handlers return a problem as an error.
func (p *Problem) Error() string { return string(p.Code) + ": " + Message{p.Detail, p.Args}.Error() }

// Message returns the detail, or else that of its code.
func (p *Problem) Message() Message {
	t := &Types[TypeOf(p.Code)]
	return Message{cmp.Or(p.Detail, t.detail, t.Title), p.Args}
}

// OfQuery converts the refusal of a query. A field that a machine refuses without naming it is taken for the
// cursor, so handlers must check all other parameters themselves.
func OfQuery(r *shard.Refusal) *Problem {
	if r.Code == core.InvalidField && r.Detail == "" {
		return BadParameter("cursor", Words[core.WhyNotACursor])
	}
	return OfRefusal(r, InQuery)
}

// OfRefusal converts a refusal by a state machine; for where see decided.
func OfRefusal(r *shard.Refusal, where string) *Problem {
	p := OfDecision(r.Code, core.LayerNone, r.Detail, where)
	p.LicenseID = r.LicenseID
	if r.Use.Plan != "" {
		p.Use = &r.Use
	}
	if !r.RetryAt.IsZero() {
		p.RetryIn = SecondsUntil(r.RetryAt.UnixMilli())
	}
	return p
}

// Problem is a refusal to be sent to a client (RFC 9457).
type Problem struct {
	Code      core.Code
	Cause     core.Why // one of Causes, or empty
	Status    int      // 0: the default of the code
	Layer     core.Layer
	Detail    string // the key of a Message
	Args      []any  // and its arguments
	Invalid   []body.FieldError
	LicenseID core.LicenseID
	KeyID     core.KeyID       // with already_exists
	ProductID core.ProductID   // of a job, the one that it is refused for
	Use       *license.PlanUse // with plan_limit_exceeded; nil: unknown
	RetryIn   int              // seconds for Retry-After; 0: the default of the code
	Remedy    string           // path to POST to before the same request succeeds; empty: none
	SeatsOf   core.LicenseID   // a license of the pool that lacks seats; empty: unknown
	SeatsURL  string           // the page that shows who has the seats; empty: they are not the matter
}

// Causes are the reasons that replies name in the member "cause", so that programs can tell them from others with the same code.
var Causes = []core.Why{core.WhyNeverEnough, core.WhyLicenseOverlaps}

// BodyTooLarge is the detail of body_too_large.
const BodyTooLarge = "the body is larger than 1 MiB"

// InQuery tells decided that the invalid field is a query parameter.
const InQuery = "?"

// OfDecision converts a refusal by a state machine. where is the JSON pointer of the object that
// contains the field that its Reason names, or InQuery.
func OfDecision(code core.Code, layer core.Layer, detail, where string) *Problem {
	field, what := Reworded(detail)
	p := &Problem{Code: code, Layer: layer, Detail: what.Key, Args: what.Args}
	switch reason, _ := core.ParseReason(detail); {
	case slices.Contains(Causes, reason.Why):
		p.Cause = reason.Why
	case reason.Why == core.WhyKeyExists && len(reason.Args) == 1:
		p.KeyID = core.KeyID(reason.Args[0])
	case detail == core.WhyProofMissing.Text():
		p.Remedy = PathConfirm
	}
	switch {
	case field == "":
		return p
	case where == InQuery:
		p.Invalid = []body.FieldError{{Parameter: field, Detail: what.Key, Args: what.Args}}
	default:
		p.Invalid = []body.FieldError{{Pointer: where + "/" + field, Detail: what.Key, Args: what.Args}}
	}
	return p.Naming(field)
}

// namedField is the detail that repeats a problem's one invalid field for programs.
const namedField = "%s: %s"

// Naming has the detail of a problem with one invalid field say what is wrong with it.
func (p *Problem) Naming(field string) *Problem {
	p.Detail, p.Args = namedField, []any{field, Message{p.Invalid[0].Detail, p.Invalid[0].Args}}
	return p
}

// AppendCode appends the members that name a code and its cause, if it has one.
func AppendCode(b []byte, c core.Code, cause core.Why) []byte {
	code, subcode := c.Public()
	if b = wire.AppendMember(b, `,"code":`, string(code)); subcode != "" {
		b = wire.AppendMember(b, `,"subcode":`, string(subcode))
	}
	if cause != "" {
		b = wire.AppendMember(b, `,"cause":`, string(cause))
	}
	return b
}

// CodeOf maps an error of the system to a code. Only errors that are not expected in a running
// cluster are internal, and worth logging. Clients don't see the errors themselves, which contain
// names and addresses of nodes.
func CodeOf(err error) core.Code {
	switch {
	case errors.Is(err, shard.ErrTenantNotFound):
		return core.TenantNotFound
	case errors.Is(err, cluster.ErrOutcomeUnknown): // also if a later try found the tenant moving
		return core.OutcomeUnknown
	case errors.Is(err, shard.ErrTenantMoving):
		return core.TenantMoving
	case errors.Is(err, cluster.ErrOverloaded), errors.Is(err, secrets.ErrHashing):
		return core.Overloaded
	case errors.Is(err, cluster.ErrStorageFull):
		return core.StorageFull
	case errors.Is(err, cluster.ErrNotCaughtUp), errors.Is(err, shard.ErrUpgrading):
		return core.NotCaughtUp
	case errors.Is(err, shard.ErrNoSecrets), errors.Is(err, cluster.ErrNoLeader), errors.Is(err, cluster.ErrNoGroup), errors.Is(err, cluster.ErrClosed):
		return core.NoLeader
	case errors.Is(err, shard.ErrAppliedIndex):
		return core.InvalidField
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, context.Canceled):
		return core.OutcomeUnknown
	}
	return core.Internal
}

// URLs are the URL parts shared by all problems of a node.
type URLs struct {
	Prefix string // of the type's URL: https://<domain>/problems/
	Tenant string // pattern of a tenant's URL: https://{tenant}.<domain>
}

// Append appends the JSON of a problem, for a request that asked for a language or for none.
func Append(b []byte, urls URLs, p *Problem, requestID []byte, asked core.Language) []byte {
	m, texts := &Types[TypeOf(p.Code)], catalogOf(asked)
	status := p.Status
	if status == 0 {
		status = m.Status
	}
	b = append(b, `{"type":"`...)
	b = append(b, urls.Prefix...)
	b = append(b, m.Code...)
	b = append(b, `","title":"`...)
	b = append(b, texts.say(m.Title, nil)...)
	b = append(b, `","status":`...)
	b = strconv.AppendInt(b, int64(status), 10)
	b = append(b, `,"detail":`...)
	detail := p.Message().In(asked)
	if p.Detail == namedField && texts != forPrograms { // people see the error at its field
		detail = texts.say("the body has invalid fields", nil)
	}
	if p.Code == core.TenantNotFound && p.Layer == core.LayerHost && asked != core.German {
		detail += ": use " + urls.Tenant
	}
	b = wire.AppendString(b, detail)
	b = append(AppendCode(b, m.Code, p.Cause), `,"request_id":"`...)
	b = append(b, requestID...)
	b = append(b, `","retryable":`...)
	b = strconv.AppendBool(b, m.Retryable() || status == fasthttp.StatusRequestTimeout) // RFC 9110, 15.5.9
	if p.Layer != core.LayerNone {
		b = append(b, `,"layer":`...)
		b = wire.AppendString(b, string(p.Layer))
	}
	if p.LicenseID != "" {
		b = append(b, `,"license_id":`...)
		b = wire.AppendString(b, string(p.LicenseID))
	}
	if p.KeyID != "" {
		b = wire.AppendMember(b, `,"key_id":`, string(p.KeyID))
	}
	if p.ProductID != "" {
		b = wire.AppendMember(b, `,"product_id":`, string(p.ProductID))
	}
	if p.Use != nil {
		if limits, err := json.Marshal(wire.ShowLimits(p.Use)); err == nil { // strings and numbers always encode
			b = append(append(b, `,"limits":`...), limits...)
		}
	}
	if p.SeatsURL != "" {
		b = wire.AppendMember(b, `,"seats_url":`, p.SeatsURL)
	}
	if p.Remedy != "" {
		b = append(b, `,"remedy":`...)
		b = wire.AppendString(b, p.Remedy)
	}
	b = AppendFieldErrors(b, p.Invalid, asked)
	return append(b, '}')
}

// AppendFieldErrors appends the "errors" member if there are any.
func AppendFieldErrors(b []byte, invalid []body.FieldError, asked core.Language) []byte {
	for i := range invalid {
		if i == 0 {
			b = append(b, `,"errors":[`...)
		} else {
			b = append(b, ',')
		}
		e := &invalid[i]
		switch {
		case e.Parameter != "":
			b = wire.AppendString(append(b, `{"parameter":`...), e.Parameter)
		case e.Header != "":
			b = wire.AppendString(append(b, `{"header":`...), e.Header)
		default:
			b = wire.AppendString(append(b, `{"pointer":`...), e.Pointer)
		}
		b = wire.AppendString(append(b, `,"detail":`...), Message{e.Detail, e.Args}.In(asked))
		b = append(b, '}')
	}
	if len(invalid) > 0 {
		b = append(b, ']')
	}
	return b
}

// Paths that problems name as the way out.
const (
	PathFactor      = "/api/v1/me/totp"
	PathConfirm     = "/api/v1/me/confirm"
	PathSSOCallback = "/api/v1/sso/callback"
	PathSSOLogin    = "/api/v1/sso/login"
)

// WholeSeconds converts a wait to seconds for Retry-After, rounded up.
func WholeSeconds(wait time.Duration) int { return int((wait + time.Second - 1) / time.Second) }

// SecondsOf returns in how many seconds quota becomes available.
func SecondsOf(r *license.Rate) int { return int((r.AfterMillis + 999) / 1000) }

// rateDetails name each limit, and who can raise it.
var rateDetails = map[license.RatePolicy]string{
	license.RateKeyMinute:    "the API key has used its %d checkouts a minute: an administrator can raise its checkouts_per_minute",
	license.RateKeyHour:      "the API key has used its %d requests an hour: an administrator can raise its requests_per_hour",
	license.RateTenantMinute: "the tenant has used its %d checkouts a minute: the operators can raise its checkouts_per_minute",
}

// OfLease converts the refusal of a command about a lease. where is as for OfDecision. If the refusal has numbers of one pool,
// several says whether others could have served it too, and then they are left out.
func OfLease(r *license.LeaseResult, where string, several func(core.Why) bool) *Problem {
	p := OfDecision(r.Code, r.Layer, r.Detail, where).After(&r.Rate)
	reason, _ := core.ParseReason(r.Detail)
	switch general := withoutFigures(r.Code, reason.Why); {
	case general.Key != "" && several(reason.Why):
		p.Detail, p.Args = general.Key, nil
	case r.Shortage != nil && (general.Key != "" || !several(reason.Why)):
		m := shortage{r.Shortage}.explain(r.Code, reason.Why, p.Message())
		p.Detail, p.Args = m.Key, m.Args
	}
	if r.Shortage != nil {
		p.SeatsOf = r.Shortage.LicenseID
	}
	if product := r.Lease.ProductID; product != "" && r.Lease.ID == 0 {
		p.ProductID, p.Detail, p.Args = product, "product %s: %s", []any{string(product), p.Message()}
	}
	return p
}

// SentBy adds a checkout's user and host to a refusal by a rule. Both come from the request, so no hidden name is shown.
// Other operations have no user.
func (p *Problem) SentBy(user []byte, host string) *Problem {
	switch {
	case len(user) == 0, p.Code != core.SeatNotAllowed && p.Code != core.SeatLimitReached:
	case host == "":
		p.Detail, p.Args = "%s (sent: user %s, no host)", []any{p.Message(), string(user)}
	default:
		p.Detail, p.Args = "%s (sent: user %s, host %s)", []any{p.Message(), string(user), host}
	}
	return p
}

// After sets Retry-After and names the limit if the quota is exhausted.
func (p *Problem) After(r *license.Rate) *Problem {
	if r.Remaining == 0 && r.Policy != license.RateNone && p.Code == core.RateLimited {
		p.RetryIn, p.Detail, p.Args = max(1, SecondsOf(r)), rateDetails[r.Policy], []any{r.Limit}
	}
	return p
}

// SecondsUntil returns the value for Retry-After.
func SecondsUntil(millis int64) int {
	return max(1, int((time.Until(time.UnixMilli(millis))+time.Second-1)/time.Second))
}

// ParamConfirm at PathSSOLogin has the provider ask the person to log in, even if it knows them already.
const ParamConfirm = "confirm"
