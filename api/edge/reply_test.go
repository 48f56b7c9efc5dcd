package edge

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/guard"
	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// TestCodesOfErrors: an action counts as not done only where the error proves that.
func TestCodesOfErrors(t *testing.T) {
	for want, errs := range map[string][]error{
		"tenant_not_found true": {shard.ErrTenantNotFound},
		"tenant_moving true":    {shard.ErrTenantMoving},
		"overloaded true":       {cluster.ErrOverloaded, secrets.ErrHashing},
		"storage_full true":     {cluster.ErrStorageFull},
		"not_caught_up true":    {cluster.ErrNotCaughtUp, shard.ErrUpgrading},
		"no_leader true":        {cluster.ErrNoLeader, cluster.ErrNoGroup, cluster.ErrClosed},
		"invalid_field false":   {shard.ErrAppliedIndex},
		"outcome_unknown false": {errors.Join(shard.ErrTenantMoving, cluster.ErrOutcomeUnknown), context.DeadlineExceeded, context.Canceled},
		"internal false":        {io.EOF},
	} {
		for _, err := range errs {
			err = fmt.Errorf("wrapped: %w", err)
			require.Equal(t, want, fmt.Sprintf("%s %t", problem.CodeOf(err), nothingDone(err)), err)
		}
	}
}

func TestWhatRefusalsTell(t *testing.T) {
	const realm = ` Www-Authenticate: Bearer realm="example.com"`
	const noSession = `401 "detail":"there is no session, or it has ended: log in with POST /api/v1/login","code":"unauthenticated","layer":"key"` + realm
	const noDNS = `503 "detail":"DNS does not answer at the moment; nothing was done, try again","code":"overloaded" Retry-After: 1`
	changed := func(r shard.Refusal) func(*Call) { return func(c *Call) { c.Changed(shard.Written{}, &r) } }
	answered := func(r shard.Refusal) func(*Call) { return func(c *Call) { c.Answered(&shard.Freshness{}, &r) } }
	failed := func(err error) func(*Call) { return func(c *Call) { c.Fail(err) } }
	refused := func(p *problem.Problem) func(*Call) { return func(c *Call) { c.Refuse(p) } }
	full := shard.Refusal{Code: core.PlanLimitExceeded, Detail: "full", Use: license.PlanUse{Plan: "free", MaxVendors: 1, MaxSeats: 2}}
	c := tenantsCall()
	for i, row := range []struct {
		vendor core.VendorID
		send   func(*Call)
		want   string
	}{
		{"", changed(shard.Refusal{Code: core.Unauthenticated}), noSession},
		{"", changed(shard.Refusal{Code: core.Unauthenticated, Detail: "why"}), `401 "detail":"why","code":"unauthenticated"` + realm},
		{"", changed(shard.Refusal{Code: core.ForbiddenRole}), `403 "detail":"the role of the session's user does not allow this","code":"forbidden_role","layer":"scope"`},
		{"", changed(shard.Refusal{Code: core.ForbiddenRole, Detail: "why"}), `403 "detail":"why","code":"forbidden_role"`},
		{"", changed(shard.Refusal{Code: core.AlreadyExists, LicenseID: "lic-1"}), `409 "detail":"Already exists","code":"already_exists","license_id":"lic-1"`},
		{"", changed(shard.Refusal{Code: core.LoginLocked, RetryAt: time.UnixMilli(1)}), `429 "detail":"Login locked","code":"login_locked" Retry-After: 1`},
		{"", changed(full), `402 "detail":"full","code":"plan_limit_exceeded","limits":{"plan":"free","vendors":{"limit":1,"in_use":0},"seats":{"limit":2,"in_use":0}}`},
		{"v", changed(full), `402 "detail":"the customer's plan has no room for this: the customer needs a larger one","code":"plan_limit_exceeded"`},
		{"", func(c *Call) { c.Changed(shard.Written{Applied: "g1:5"}, &shard.Refusal{Code: core.NotFound}) }, `404 "detail":"Not found","code":"not_found" X-Applied-Index: g1:5`},
		{"", answered(shard.Refusal{Code: core.InvalidField}),
			`422 "detail":"the query has invalid parameters","code":"invalid_field","errors":[{"parameter":"cursor","detail":"is not a cursor of this list"}]`},
		{"", answered(shard.Refusal{Code: core.InvalidField, Detail: core.WhyMissing.In("month")}),
			`422 "detail":"month: is missing","code":"invalid_field","errors":[{"parameter":"month","detail":"is missing"}]`},
		{"", answered(shard.Refusal{Code: core.NotFound}), `404 "detail":"Not found","code":"not_found"`},
		{"", changed(shard.Refusal{Code: core.InvalidField, Detail: core.WhyMissing.In("month")}),
			`422 "detail":"month: is missing","code":"invalid_field","errors":[{"pointer":"/month","detail":"is missing"}]`},
		{"", refused(&problem.Problem{Code: core.MissingScope, Detail: "why"}), `403 "detail":"why","code":"missing_scope"`},
		{"", failed(shard.ErrTenantNotFound), `404 "detail":"no tenant of this host: use https://{tenant}.example.com","code":"tenant_not_found","layer":"host"`},
		{"v", failed(shard.ErrTenantNotFound), `401 "detail":"the API key is not valid for a vendor","code":"unauthenticated","layer":"key"` + realm},
		{"v", failed(io.EOF), `500 "detail":"the request failed; the log has its request_id","code":"internal"`},
		{"", refused(&problem.Problem{Code: core.TenantNotFound}), `404 "detail":"there is no such tenant","code":"tenant_not_found"`},
		{"", refused(&problem.Problem{Code: core.HostnameNotAllowed}), `403 "detail":"the API key is restricted to certain hostnames, and the request has no X-Hostname","code":"hostname_not_allowed"`},
		{"", refused(&problem.Problem{Code: core.HostnameNotAllowed, Detail: "why"}), `403 "detail":"why","code":"hostname_not_allowed"`},
		{"", refused(&problem.Problem{Code: core.ClientCertificateMismatch, Layer: core.LayerCertificate, Detail: "why"}),
			`403 "detail":"why","code":"client_certificate_mismatch","layer":"` + string(core.LayerCertificate) + `" Connection: close`},
		{"", func(c *Call) { c.RefuseVendor(platform.ErrResolver) }, noDNS},
	} {
		c.Vendor = row.vendor
		row.send(c)
		assert.Equal(t, row.want, refusalOf(c), "row %d", i)
	}

	c.HTTP.Request.Header.Set("Authorization", "Bearer x")
	c.Route, c.Key = &Route{}, &license.Key{}
	c.Changed(shard.Written{}, &shard.Refusal{Code: core.Unauthenticated})
	require.Equal(t, `401 "detail":"the API key is not known to the tenant: check LICENSE_API_KEY, or generate a new key","code":"unauthenticated"`+realm+`, error="invalid_token"`, refusalOf(c))
	c.Refuse(problemMetricsKey)
	require.Equal(t, "no-store", string(c.HTTP.Response.Header.Peek("Cache-Control")))
	require.Equal(t, `403 "detail":"this key is only for GET /api/v1/metrics","code":"missing_scope","layer":"scope"`+realm+`, error="insufficient_scope"`, refusalOf(c))
}

func TestRequestsThatCannotBeRead(t *testing.T) {
	c := tenantsCall()
	for err, want := range map[error]string{
		fasthttp.ErrBodyTooLarge: `413 "detail":"the body is larger than 1 MiB","code":"body_too_large"`,
		os.ErrDeadlineExceeded:   `408 "detail":"the request did not arrive in time","code":"malformed_request"`,
		io.ErrUnexpectedEOF:      `400 "detail":"the connection ended before the body did","code":"malformed_request"`,
		net.ErrClosed:            `400 "detail":"the request could not be read","code":"malformed_request"`,
	} {
		c.server.handleError(c.HTTP, err)
		require.Equal(t, want, refusalOf(c))
	}
	raw := c.server.refuseRaw(&guard.Refusal{Status: 431, Code: core.MalformedRequest, Detail: "why"})
	require.Regexp(t, `^HTTP/1.1 431 Request Header Fields Too Large\r\nDate: \w+, [\w :]+ GMT\r\nContent-Type: application/problem\+json\r\n`+
		`Connection: close\r\nX-Request-Id: [-0-9a-f]{36}\r\nContent-Length: \d+\r\n\r\n\{.*"status":431,"detail":"why","code":"malformed_request".*\}$`, string(raw))
	rows, _ := c.server.traffic.rows(c.server.traffic.current.began)
	require.Equal(t, []*TrafficRow{{Requests: 5, Refused: map[core.Code]int64{core.MalformedRequest: 4, core.BodyTooLarge: 1}}}, rows)
}
