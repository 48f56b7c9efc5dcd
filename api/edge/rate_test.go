package edge

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/problem"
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
		c.HTTP.Response.Reset()
		c.Rate(&r)
		h := &c.HTTP.Response.Header
		require.Equal(t, want, fmt.Sprintf("%s %s %d", h.Peek("RateLimit-Policy"), h.Peek("RateLimit"), (&problem.Problem{Code: core.RateLimited}).After(&r).RetryIn))
		require.Zero(t, (&problem.Problem{Code: core.LicenseUnavailable}).After(&r).RetryIn, "waiting for the quota would not help")
	}
}
