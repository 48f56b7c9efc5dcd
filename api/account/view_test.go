package account

import (
	"testing"
	"time"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest/edgetest"
)

func TestViews(t *testing.T) {
	c := edgetest.CallAt(time.UnixMilli(1000))
	scopes := func(k *license.KeyState) { k.Key.Scopes = core.ScopeReturn }
	apitest.Views(t, map[string]func(*testing.T) string{
		"seat-request":    apitest.ViewOf(showSeatRequest, func(r *license.SeatRequest) { r.Status = license.RequestGranted }),
		"new-key":         apitest.ViewOf(func(k *license.KeyState) handedOut { return handOut(c, k, "secret") }, scopes),
		"new-vendors-key": apitest.ViewOf(func(k *license.KeyState) handedOutToVendor { return handOutToVendor(c, k, "secret") }),
		"limited-key":     apitest.ViewOf(showLimitedKey, func(k *license.LimitedKey) { k.Policy = license.RateKeyHour }),
		"session":         apitest.ViewOf(showSession),
		"passkey":         apitest.ViewOf(showPasskey),
		"sso":             apitest.ViewOf(edge.For(c, showSSO)),
		"sso-way":         apitest.ViewOf(edge.For(c, showSSOWay), func(s *license.SSO) { s.Issuer = "https://id.example:8443/a" }),
		"endpoint":        apitest.ViewOf(showEndpoint),
		"delivery":        apitest.ViewOf(showDelivery),
		"vendors-request": apitest.ViewOf(showVendorSeatRequest, func(r *platform.SeatRequest) {
			r.Status, r.CommitQty, r.License.Terms.CommitQty, r.License.Terms.CommitFeeMinor = license.RequestOpen, 6, 4, 100_00
		}),
	})
}
