package tenant_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	cl "github.com/cloudlicenses/cloudlicenses"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
)

func TestTenantsLimitIsBounded(t *testing.T) {
	d := newDesk(t, "acme")
	for _, limit := range []int64{-1, cl.MaxRateLimit + 1} {
		turnDown(d, license.OpLimitTenant, &license.LimitTenant{By: platform, CheckoutsPerMinute: limit}, cl.InvalidField, cl.WhyOutOfRange.In("checkouts_per_minute", 0, 1_000_000))
	}
	carryOut(d, license.OpLimitTenant, &license.LimitTenant{By: platform, CheckoutsPerMinute: cl.MaxRateLimit})
}

// TestRefusedReadWaitsForTheOldestRequest, be that a read or a checkout.
func TestRefusedReadWaitsForTheOldestRequest(t *testing.T) {
	for _, requests := range [][2]string{{"read", "read"}, {"read", "checkout"}, {"checkout", "read"}, {"checkout", "checkout"}} {
		d := newDesk(t, "acme")
		d.provide("lic-1", 2, 0)
		carryOut(d, license.OpRestrictKey, &license.RestrictKey{By: platform, ID: "k1", Set: license.RestrictHour, Restrictions: license.Restrictions{RequestsPerHour: 2}})
		read := func() license.LicensePage {
			return inquire(d, license.QueryLicenses, &license.ListLicenses{Access: d.asKey("k1")})
		}
		for _, request := range requests {
			if request == "read" {
				require.Equal(t, cl.OK, read().Code)
			} else {
				d.seat("ann", 1)
			}
			d.now += 10 * minute
		}
		require.Equal(t, license.LicensePage{ // the first counts until an hour after the end of its minute
			Code: cl.RateLimited, Layer: cl.LayerRate, Rate: license.Rate{Policy: license.RateKeyHour, Limit: 2, AfterMillis: 41 * minute},
		}, read(), requests)
	}
}
