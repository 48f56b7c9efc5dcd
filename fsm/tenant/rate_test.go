package tenant_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func TestTenantsLimitIsBounded(t *testing.T) {
	d := newDesk(t, "acme")
	for _, limit := range []int64{-1, core.MaxRateLimit + 1} {
		turnDown(d, license.OpLimitTenant, &license.LimitTenant{By: platform, CheckoutsPerMinute: limit}, core.InvalidField, core.WhyOutOfRange.In("checkouts_per_minute", 0, 1_000_000))
	}
	carryOut(d, license.OpLimitTenant, &license.LimitTenant{By: platform, CheckoutsPerMinute: core.MaxRateLimit})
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
				require.Equal(t, core.OK, read().Code)
			} else {
				d.seat("ann", 1)
			}
			d.now += 10 * minute
		}
		require.Equal(t, license.LicensePage{ // the first counts until an hour after the end of its minute
			Code: core.RateLimited, Layer: core.LayerRate, Rate: license.Rate{Policy: license.RateKeyHour, Limit: 2, AfterMillis: 41 * minute},
		}, read(), requests)
	}
}

// TestNewLimitForgetsWhatTheOldOneRefused, be it the tenant's or a key's. The same limit again is no change.
func TestNewLimitForgetsWhatTheOldOneRefused(t *testing.T) {
	d := newDesk(t, "acme")
	d.key("k2", core.ScopeCheckout)
	limited := func() int { return len(inquire(d, license.QueryLimited, &license.ListLimited{}).Items) }
	limit := &license.LimitTenant{By: operator, CheckoutsPerMinute: 1}
	d.skip()
	carryOut(d, license.OpLimitTenant, limit)
	require.Equal(t, []license.Audit{{Action: "tenant.limit", Result: succeeded, Actor: "platform", Address: "10.0.0.9"}}, d.records())
	turnDown(d, license.OpCheckout, d.wish("ann", 1), core.ProductNotFound, "")
	refuseBoth := func() {
		for _, key := range []string{"k1", "k2"} {
			c := d.wish("ann", 1)
			c.Caller.KeyHash = keyHash(key)
			turnDown(d, license.OpCheckout, c, core.RateLimited, "")
		}
	}
	refuseBoth()
	carryOut(d, license.OpLimitTenant, limit)
	require.Equal(t, 2, limited())
	carryOut(d, license.OpRestrictKey, &license.RestrictKey{By: platform, ID: "k1", Set: license.RestrictMinute})
	require.Equal(t, 1, limited())
	refuseBoth()
	limit.CheckoutsPerMinute++
	carryOut(d, license.OpLimitTenant, limit)
	require.Zero(t, limited())
}

// TestEveryListCountsAsARead of its key, and says when there may be more.
func TestEveryListCountsAsARead(t *testing.T) {
	d := newDesk(t, "acme")
	carryOut(d, license.OpKey, &license.PutKey{By: platform, Key: license.Key{
		ID: "k2", Hash: keyHash("k2"), Scopes: core.ScopeCheckout | core.ScopeMetrics, Restrictions: license.Restrictions{RequestsPerHour: 3},
	}})
	for _, want := range []license.Rate{{}, {Policy: license.RateKeyHour, Limit: 3, AfterMillis: 61 * minute}} {
		require.Equal(t, want, inquire(d, license.QueryLeases, &license.ListLeases{Access: d.asKey("k2")}).Rate)
		require.Equal(t, want, inquire(d, license.QueryQueue, &license.ListQueue{Access: d.asKey("k2")}).Rate)
		require.Equal(t, want, inquire(d, license.QueryUse, &license.SumUse{Access: d.asKey("k2")}).Rate)
	}
}

// TestLimitOfASignUpFollowsItsPlan, from the upgrade on, until an operator sets one.
func TestLimitOfASignUpFollowsItsPlan(t *testing.T) {
	d := memoryDeskIn(t, 2, "acme")
	open := func(name core.TenantID, country string) *desk {
		n := &desk{rig: d.rig, name: name, format: 2}
		if country != "" {
			carryOut(n, license.OpPutSignUp, &license.PutSignUp{Country: country, Email: "ann@acme.example", Name: "Ann", ExpiresMillis: 1 << 50})
		}
		carryOut(n, license.OpTenant, &license.PutTenant{Epoch: 1, Plan: core.PlanEnterprise, CheckoutsPerMinute: core.TenantCheckoutsPerMinute})
		carryOut(n, license.OpOwnSignUp, &license.OwnSignUp{UserID: "user-1"})
		n.restrictedKey("k1", license.Restrictions{})
		n.provideAll(floating("cad", 100, 100))
		return n
	}
	limit := func(n *desk) int64 { return carryOut(n, license.OpCheckout, n.wanted("cad", "ann", 1)).Rate.Limit }
	signedUp, throttled := open("mercedes", "DE"), open("bmw", "")
	require.EqualValues(t, 6000, limit(signedUp))
	signedUp.format, throttled.format = 3, 3
	require.EqualValues(t, 120_000, limit(signedUp))
	require.EqualValues(t, 6000, limit(throttled), "only an operator can have given it a limit")
	carryOut(signedUp, license.OpTerms, &license.SetTerms{Revision: 1, Plan: core.PlanProfessional, Status: core.TenantActive})
	require.EqualValues(t, 6000, limit(signedUp))
	carryOut(signedUp, license.OpTerms, &license.SetTerms{Revision: 2, Plan: core.PlanEnterprise, Status: core.TenantActive})
	require.EqualValues(t, 120_000, limit(signedUp))
	carryOut(signedUp, license.OpTerms, &license.SetTerms{Revision: 3, Plan: core.PlanProfessional, Status: core.TenantActive})
	carryOut(signedUp, license.OpLimitTenant, &license.LimitTenant{By: platform, CheckoutsPerMinute: 6000}) // as the plan's is now
	carryOut(signedUp, license.OpTerms, &license.SetTerms{Revision: 4, Plan: core.PlanEnterprise, Status: core.TenantActive})
	d.reopen()
	require.EqualValues(t, 6000, limit(signedUp))
}
