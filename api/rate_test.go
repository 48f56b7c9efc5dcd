package api

import (
	"fmt"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/body"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func TestRateHeaders(t *testing.T) {
	c := tenantsCall()
	for want, r := range map[string]license.Rate{
		`  0`: {},
		`"key-minute";q=100;w=60 "key-minute";r=7;t=2 0`:       {Policy: license.RateKeyMinute, Limit: 100, Remaining: 7, AfterMillis: 1001},
		`"tenant-minute";q=5;w=60 "tenant-minute";r=0;t=30 30`: {Policy: license.RateTenantMinute, Limit: 5, AfterMillis: 30_000},
		`"key-hour";q=9;w=3600 "key-hour";r=0;t=0 1`:           {Policy: license.RateKeyHour, Limit: 9},
	} {
		c.ctx.Response.Reset()
		c.rate(&r)
		h := &c.ctx.Response.Header
		require.Equal(t, want, fmt.Sprintf("%s %s %d", h.Peek("RateLimit-Policy"), h.Peek("RateLimit"), (&problem{code: core.RateLimited}).after(&r).retryIn))
		require.Zero(t, (&problem{code: core.LicenseUnavailable}).after(&r).retryIn, "waiting for the quota would not help")
	}
}

// waitsAbout requires a refusal by a limit whose window has begun during the test.
func (r *reply) waitsAbout(t *testing.T, window time.Duration) {
	t.Helper()
	wait, err := strconv.Atoi(r.wants(t, 429, "rate_limited").Header.Get("Retry-After"))
	require.NoError(t, err)
	require.InDelta(t, window.Seconds(), wait, 600)
}

func TestMailsToContactsWaitForTheirWindow(t *testing.T) {
	node := newProbe(t)
	v, p, id := licensed(t)
	for range core.MaxContactMails {
		node.server.contactMails.take(vendorOf(v), time.Now())
	}
	provision := fmt.Sprintf(`{"license_id":%q,"customer":{"crm_account_id":"ACC-%s"}`, id, p.tenant)
	node.ask(vendorsHost, v.key, "POST", "/api/v1/licenses/provision", provision+`}`).wants(t, 200, "")
	node.ask(vendorsHost, v.key, "POST", "/api/v1/licenses/provision", provision+`,"notification":{"email":"it@acme.example"}}`).waitsAbout(t, time.Hour)
	node.ask(vendorsHost, v.key, "POST", "/api/v1/licenses/generate", generation(p.tenant, "other")).waitsAbout(t, time.Hour)
}

func TestRefusalsInABatch(t *testing.T) {
	c := tenantsCall()
	c.batch = &batch{ops: make([]body.Operation, 2), results: []license.LeaseResult{
		{Code: core.RateLimited, Layer: core.LayerRate, Rate: license.Rate{Policy: license.RateKeyMinute, AfterMillis: 7000}},
		{Code: core.InvalidField, Detail: core.WhyMissing.In("version")},
	}}
	c.appendOutcomes()
	require.JSONEq(t, `{"results":[{"status":429,"code":"rate_limited","title":"Rate limited","retryable":true,"layer":"rate","retry_after_seconds":7},
		{"status":422,"code":"invalid_field","title":"Invalid field","detail":"version: is missing","retryable":false,
			"errors":[{"pointer":"/operations/1/version","detail":"is missing"}]}]}`, string(c.out))
	require.Len(t, c.server.refused.rows(time.Now()), 1)
}
