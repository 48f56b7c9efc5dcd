package api

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/body"
	"github.com/cloudlicenses/cloudlicenses/api/guard"
	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/notify"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// TestStatusOfEachCode has the statuses, and the seconds of Retry-After, that clients rely on.
func TestStatusOfEachCode(t *testing.T) {
	got := map[string]string{}
	for _, p := range problemTypes {
		key := fmt.Sprint(p.status, " ", p.retryAfter)
		got[key] = strings.TrimSpace(got[key] + " " + string(p.code))
	}
	require.Equal(t, map[string]string{
		"400 0": "malformed_request", "401 0": "unauthenticated key_expired key_revoked", "402 0": "plan_limit_exceeded",
		"403 0": "wrong_tenant missing_scope hostname_not_allowed ip_not_allowed client_certificate_required client_certificate_mismatch " +
			"fingerprint_blocked forbidden_role vendor_mismatch seat_not_allowed verification_failed lease_borrowed",
		"404 0": "not_found product_not_found lease_not_found tenant_not_found",
		"405 0": "method_not_allowed", "415 0": "unsupported_media_type", "421 0": "misdirected_request",
		"409 0": "opportunity_conflict license_unavailable overage_max_exceeded overage_declined overage_cap_reached already_exists " +
			"verification_pending license_not_active region_unavailable seat_limit_reached borrow_not_allowed",
		"410 0": "ticket_expired lease_expired lease_released", "413 0": "body_too_large",
		"422 0": "invalid_field invalid_entitlement version_not_allowed idempotency_key_reused",
		"429 1": "rate_limited", "429 60": "login_locked", "500 0": "internal",
		"503 1": "no_leader overloaded tenant_moving not_caught_up outcome_unknown", "503 10": "storage_full",
	}, got)
}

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
			require.Equal(t, want, fmt.Sprintf("%s %t", codeOf(err), nothingDone(err)), err)
		}
	}
}

// tenantsCall is callAt for a tenant's host, now.
func tenantsCall() *call {
	c := callAt(time.Now())
	c.vendor = ""
	return c
}

var commonMembers = regexp.MustCompile(`^\{"type":"[^"]*","title":"[^"]*","status":\d+,|"request_id":"[^"]*","retryable":\w+,?|\}$`)

// refusal returns what tells a call's problem from others, and makes the call ready for another.
func (c *call) refusal() string {
	defer c.ctx.Response.Reset()
	text := fmt.Sprint(c.ctx.Response.StatusCode(), " ", strings.TrimSuffix(commonMembers.ReplaceAllString(string(c.ctx.Response.Body()), ""), ","))
	for _, name := range []string{"Retry-After", "Www-Authenticate", "Connection", headerApplied} {
		if value := c.ctx.Response.Header.Peek(name); len(value) > 0 {
			text += fmt.Sprintf(" %s: %s", name, value)
		}
	}
	return text
}

func TestWholeProblem(t *testing.T) {
	p := &problem{
		code: core.SeatLimitReached, status: 408, layer: core.LayerRate, detail: "<why>", licenseID: "lic-1", remedy: "/here",
		use:     &license.PlanUse{Plan: "free", Vendors: 1, MaxVendors: 2, Seats: 3, MaxSeats: core.Unlimited},
		invalid: []body.FieldError{{Pointer: "/a", Detail: "A"}, {Parameter: "b", Detail: "B"}, {Header: "c", Detail: "C"}},
	}
	general, _ := p.code.Public()
	require.JSONEq(t, `{"type":"https://example.com/problems/seat_limit_reached","title":"Seat limit reached","status":408,"detail":"<why>",
		"code":"`+string(general)+`","subcode":"seat_limit_reached","request_id":"id","retryable":true,"layer":"rate","license_id":"lic-1","remedy":"/here",
		"limits":{"plan":"free","vendors":{"limit":2,"in_use":1},"seats":{"limit":null,"in_use":3}},
		"errors":[{"pointer":"/a","detail":"A"},{"parameter":"b","detail":"B"},{"header":"c","detail":"C"}]}`,
		string(appendProblem(nil, tenantsCall().server.problemType, p, []byte("id"), "")))
	require.Contains(t, string(appendProblem(nil, problemURLs{}, problemNoTenant, nil, core.German)), `"detail":"zu diesem Host gehört kein Mandant",`)
}

func TestWhatRefusalsTell(t *testing.T) {
	const realm = ` Www-Authenticate: Bearer realm="example.com"`
	const noSession = `401 "detail":"there is no session, or it has ended: log in with POST /api/v1/login","code":"unauthenticated","layer":"key"` + realm
	const noDNS = `503 "detail":"DNS does not answer at the moment; nothing was done, try again","code":"overloaded" Retry-After: 1`
	changed := func(r shard.Refusal) func(*call) { return func(c *call) { c.changed(shard.Written{}, &r) } }
	answered := func(r shard.Refusal) func(*call) { return func(c *call) { c.answered(&shard.Freshness{}, &r) } }
	signUp := func(err error) func(*call) { return func(c *call) { c.refuseSignUp(err, "/vendor") } }
	failed := func(err error) func(*call) { return func(c *call) { c.fail(err) } }
	refused := func(p *problem) func(*call) { return func(c *call) { c.refuse(p) } }
	full := shard.Refusal{Code: core.PlanLimitExceeded, Detail: "full", Use: license.PlanUse{Plan: "free", MaxVendors: 1, MaxSeats: 2}}
	c := tenantsCall()
	for i, row := range []struct {
		vendor core.VendorID
		send   func(*call)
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
		{"", func(c *call) { c.changed(shard.Written{Applied: "g1:5"}, &shard.Refusal{Code: core.NotFound}) }, `404 "detail":"Not found","code":"not_found" X-Applied-Index: g1:5`},
		{"", answered(shard.Refusal{Code: core.InvalidField}),
			`422 "detail":"the query has invalid parameters","code":"invalid_field","errors":[{"parameter":"cursor","detail":"is not a cursor of this list"}]`},
		{"", answered(shard.Refusal{Code: core.InvalidField, Detail: core.WhyMissing.In("month")}),
			`422 "detail":"month: is missing","code":"invalid_field","errors":[{"parameter":"month","detail":"is missing"}]`},
		{"", answered(shard.Refusal{Code: core.NotFound}), `404 "detail":"Not found","code":"not_found"`},
		{"", changed(shard.Refusal{Code: core.InvalidField, Detail: core.WhyMissing.In("month")}),
			`422 "detail":"month: is missing","code":"invalid_field","errors":[{"pointer":"/month","detail":"is missing"}]`},
		{"", refused(&problem{code: core.MissingScope, detail: "why"}), `403 "detail":"why","code":"missing_scope"`},
		{"", failed(shard.ErrTenantNotFound), `404 "detail":"no tenant of this host: use https://{tenant}.example.com","code":"tenant_not_found","layer":"host"`},
		{"v", failed(shard.ErrTenantNotFound), `401 "detail":"the API key is not valid for a vendor","code":"unauthenticated","layer":"key"` + realm},
		{"v", failed(io.EOF), `500 "detail":"the request failed; the log has its request_id","code":"internal"`},
		{"", refused(&problem{code: core.TenantNotFound}), `404 "detail":"there is no such tenant","code":"tenant_not_found"`},
		{"", refused(&problem{code: core.HostnameNotAllowed}), `403 "detail":"the API key is bound to hostnames, and the request has no X-Hostname","code":"hostname_not_allowed"`},
		{"", refused(&problem{code: core.HostnameNotAllowed, detail: "why"}), `403 "detail":"why","code":"hostname_not_allowed"`},
		{"", refused(&problem{code: core.ClientCertificateMismatch, layer: core.LayerCertificate, detail: "why"}),
			`403 "detail":"why","code":"client_certificate_mismatch","layer":"` + string(core.LayerCertificate) + `" Connection: close`},
		{"", signUp(platform.ErrResolver), noDNS},
		{"", func(c *call) { c.refuseVendor(platform.ErrResolver) }, noDNS},
		{"", signUp(cluster.ErrNoLeader), `503 "detail":"no leader is reachable; nothing was done","code":"no_leader" Retry-After: 1`},
		{"", signUp(&shard.Refusal{Code: core.RateLimited, Detail: "why"}), `429 "detail":"why","code":"rate_limited" Retry-After: 3600`},
		{"", signUp(&shard.Refusal{Code: core.RegionUnavailable, Detail: core.WhyUnknown.In("region")}),
			`409 "detail":"region: is unknown","code":"region_unavailable","errors":[{"pointer":"/vendor/region","detail":"is unknown"}]`},
		{"", signUp(&shard.Refusal{Code: core.AlreadyExists, Detail: directory.DomainProved}),
			`409 "detail":"another sign-up has proved before that the domain is its own: it belongs to that vendor","code":"already_exists"`},
		{"", signUp(&shard.Refusal{Code: core.AlreadyExists, Detail: "domain"}),
			`409 "detail":"the domain belongs to another vendor","code":"already_exists","errors":[{"pointer":"/company/domain","detail":"has a vendor already"}]`},
		{"", signUp(&shard.Refusal{Code: core.AlreadyExists, Detail: "license_prefix"}),
			`409 "detail":"another vendor uses this license prefix","code":"already_exists","errors":[{"pointer":"/vendor/license_prefix","detail":"is taken: choose another one"}]`},
		{"", signUp(&shard.Refusal{Code: core.AlreadyExists}),
			`409 "detail":"the vendor id is taken, or looks like one that is","code":"already_exists","errors":[{"pointer":"/vendor/id","detail":"is taken, or looks like one that is"}]`},
		{"", func(c *call) { c.refuseIssuer(errProviderBusy) }, `503 "detail":"too many log-ins wait for the OpenID provider","code":"overloaded" Retry-After: 1`},
		{"", func(c *call) { c.refuseIssuer(providerError(notify.ErrAddress)) },
			`422 "detail":"the body has invalid fields","code":"invalid_field","errors":[{"pointer":"/issuer","detail":"is not at a public address"}]`},
		{"", func(c *call) { c.refuseProvider(&shard.Refusal{Code: core.NotFound}) }, `404 "detail":"Not found","code":"not_found"`},
		{"", refused(refusedLogin(&license.UserResult{Code: core.LoginLocked, LockedMillis: 1})),
			`429 "detail":"too many attempts failed: wait, or ask for a new password","code":"login_locked" Retry-After: 1`},
		{"", refused(refusedLogin(&license.UserResult{Code: core.Unauthenticated, NeedsCode: true})),
			`401 "detail":"the account has a second factor: send its code as totp","code":"unauthenticated","errors":[{"pointer":"/totp","detail":"is missing"}]` + realm},
		{"", refused(refusedLogin(&license.UserResult{Code: core.NotFound, NeedsCode: true, NeedsSSO: true})), `404 "detail":"Not found","code":"not_found"`},
	} {
		c.vendor = row.vendor
		row.send(c)
		assert.Equal(t, row.want, c.refusal(), "row %d", i)
	}

	c.refuseSignUp(platform.ErrResolver, "/tenant")
	require.Equal(t, []any{noDNS, platform.ErrResolver}, []any{c.refusal(), c.err}, "the log has the cause")
	c.ctx.Request.Header.Set("Authorization", "Bearer x")
	c.route, c.key = &route{}, &license.Key{}
	c.changed(shard.Written{}, &shard.Refusal{Code: core.Unauthenticated})
	require.Equal(t, `401 "detail":"the API key is not known to the tenant: check LICENSE_API_KEY, or generate a new key","code":"unauthenticated"`+realm+`, error="invalid_token"`, c.refusal())
	c.refuse(problemMetricsKey)
	require.Equal(t, "no-store", string(c.ctx.Response.Header.Peek("Cache-Control")))
	require.Equal(t, `403 "detail":"this key is only for GET /api/v1/metrics","code":"missing_scope","layer":"scope"`+realm+`, error="insufficient_scope"`, c.refusal())
}

func TestRequestsThatCannotBeRead(t *testing.T) {
	c := tenantsCall()
	for err, want := range map[error]string{
		fasthttp.ErrBodyTooLarge: `413 "detail":"the body is larger than 1 MiB","code":"body_too_large"`,
		os.ErrDeadlineExceeded:   `408 "detail":"the request did not arrive in time","code":"malformed_request"`,
		io.ErrUnexpectedEOF:      `400 "detail":"the connection ended before the body did","code":"malformed_request"`,
		net.ErrClosed:            `400 "detail":"the request could not be read","code":"malformed_request"`,
	} {
		c.server.handleError(c.ctx, err)
		require.Equal(t, want, c.refusal())
	}
	raw := c.server.refuseRaw(&guard.Refusal{Status: 431, Code: core.MalformedRequest, Detail: "why"})
	require.Regexp(t, `^HTTP/1.1 431 Request Header Fields Too Large\r\nDate: \w+, [\w :]+ GMT\r\nContent-Type: application/problem\+json\r\n`+
		`Connection: close\r\nX-Request-Id: [-0-9a-f]{36}\r\nContent-Length: \d+\r\n\r\n\{.*"status":431,"detail":"why","code":"malformed_request".*\}$`, string(raw))
	rows, _ := c.server.traffic.rows(c.server.traffic.latest.Load().current.began)
	require.Equal(t, []*trafficRow{{Requests: 5, Refused: map[core.Code]int64{core.MalformedRequest: 4, core.BodyTooLarge: 1}}}, rows)
}
