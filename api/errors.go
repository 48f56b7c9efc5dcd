package api

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"strconv"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/body"
	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// problem is a refusal to be sent to a client (RFC 9457).
type problem struct {
	code      core.Code
	status    int // 0: the default of the code
	layer     core.Layer
	detail    string
	invalid   []body.FieldError
	licenseID core.LicenseID
	use       *license.PlanUse // with plan_limit_exceeded; nil: unknown
	retryIn   int              // seconds for Retry-After; 0: the default of the code
	remedy    string           // path to POST to before the same request succeeds; empty: none
}

// bodyTooLarge is the detail of body_too_large.
const bodyTooLarge = "the body is larger than 1 MiB"

// inQuery tells decided that the invalid field is a query parameter.
const inQuery = "?"

// decided converts a refusal by a state machine. where is the JSON pointer of the object that
// contains the field that its Reason names, or inQuery.
func decided(code core.Code, layer core.Layer, detail, where string) *problem {
	field, what := reworded(detail)
	p := &problem{code: code, layer: layer, detail: what}
	if detail == core.WhyProofMissing.Text() {
		p.remedy = pathConfirm
	}
	switch {
	case field == "":
		return p
	case where == inQuery:
		p.invalid = []body.FieldError{{Parameter: field, Detail: what}}
	default:
		p.invalid = []body.FieldError{{Pointer: where + "/" + field, Detail: what}}
	}
	p.detail = field + ": " + what
	return p
}

// appendCode appends the members that name a code.
func appendCode(b []byte, c core.Code) []byte {
	code, subcode := c.Public()
	if b = appendMember(b, `,"code":`, string(code)); subcode != "" {
		b = appendMember(b, `,"subcode":`, string(subcode))
	}
	return b
}

// codeOf maps an error of the system to a code. Only errors that are not expected in a running
// cluster are internal, and worth logging. Clients don't see the errors themselves, which contain
// names and addresses of nodes.
func codeOf(err error) core.Code {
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
	case errors.Is(err, cluster.ErrNoLeader), errors.Is(err, cluster.ErrNoGroup), errors.Is(err, cluster.ErrClosed):
		return core.NoLeader
	case errors.Is(err, shard.ErrAppliedIndex):
		return core.InvalidField
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, context.Canceled):
		return core.OutcomeUnknown
	}
	return core.Internal
}

// problemURLs are the URL parts shared by all problems of a node.
type problemURLs struct {
	prefix string // of the type's URL: https://<domain>/problems/
	tenant string // pattern of a tenant's URL: https://{tenant}.<domain>
}

// appendProblem appends the JSON of a problem, for a request that asked for a language or for none.
func appendProblem(b []byte, urls problemURLs, p *problem, requestID []byte, asked core.Language) []byte {
	m, book := &problemTypes[problemTypeOf(p.code)], phrasebookOf(asked)
	status := p.status
	if status == 0 {
		status = m.status
	}
	b = append(b, `{"type":"`...)
	b = append(b, urls.prefix...)
	b = append(b, m.code...)
	b = append(b, `","title":"`...)
	b = append(b, book.say(m.title)...)
	b = append(b, `","status":`...)
	b = strconv.AppendInt(b, int64(status), 10)
	b = append(b, `,"detail":`...)
	detail, invalid := book.reword(p, cmp.Or(p.detail, m.detail, m.title))
	if p.code == core.TenantNotFound && p.layer == core.LayerHost && asked != core.German {
		detail += ": use " + urls.tenant
	}
	b = appendString(b, detail)
	b = append(appendCode(b, m.code), `,"request_id":"`...)
	b = append(b, requestID...)
	b = append(b, `","retryable":`...)
	b = strconv.AppendBool(b, m.retryable() || status == fasthttp.StatusRequestTimeout) // RFC 9110, 15.5.9
	if p.layer != core.LayerNone {
		b = append(b, `,"layer":`...)
		b = appendString(b, string(p.layer))
	}
	if p.licenseID != "" {
		b = append(b, `,"license_id":`...)
		b = appendString(b, string(p.licenseID))
	}
	if p.use != nil {
		if limits, err := json.Marshal(showLimits(p.use)); err == nil { // strings and numbers always encode
			b = append(append(b, `,"limits":`...), limits...)
		}
	}
	if p.remedy != "" {
		b = append(b, `,"remedy":`...)
		b = appendString(b, p.remedy)
	}
	b = appendFieldErrors(b, invalid)
	return append(b, '}')
}

// appendFieldErrors appends the "errors" member if there are any.
func appendFieldErrors(b []byte, invalid []body.FieldError) []byte {
	for i := range invalid {
		if i == 0 {
			b = append(b, `,"errors":[`...)
		} else {
			b = append(b, ',')
		}
		e := &invalid[i]
		switch {
		case e.Parameter != "":
			b = appendString(append(b, `{"parameter":`...), e.Parameter)
		case e.Header != "":
			b = appendString(append(b, `{"header":`...), e.Header)
		default:
			b = appendString(append(b, `{"pointer":`...), e.Pointer)
		}
		b = appendString(append(b, `,"detail":`...), e.Detail)
		b = append(b, '}')
	}
	if len(invalid) > 0 {
		b = append(b, ']')
	}
	return b
}
