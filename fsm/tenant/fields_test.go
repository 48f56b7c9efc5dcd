package tenant_test

import (
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tinylib/msgp/msgp"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// TestRefusalNamesTheField checks that a command with several required fields is refused with the name
// of the one that is wrong, as api/openapi.yaml has it.
func TestRefusalNamesTheField(t *testing.T) {
	r := newRig(t, fastStore())
	r.apply(
		encode(license.OpTenant.Op, "acme", 1, &license.PutTenant{Epoch: 1}),
		encode(license.OpPutEndpoint.Op, "acme", 1, &license.PutEndpoint{By: platform, ID: "wh-1", URL: "https://a.example", Secret: "s"}),
		encode(license.OpKey.Op, "acme", 1, &license.PutKey{By: platform, Key: license.Key{ID: "key-1", Hash: keyHash("k1"), Scopes: core.ScopeCheckout}}),
	)
	checkout := func(count, ttlMillis int64) *license.Checkout {
		return &license.Checkout{Caller: license.Caller{KeyHash: keyHash("k1")}, ProductID: "cad", User: "alice", Count: count, TTLMillis: ttlMillis, Intent: serial(1)}
	}
	longest := core.MaxTTL.Milliseconds()
	seats, seconds := core.WhyOutOfRange.In("count", 1, core.MaxSeatsPerCheckout), core.WhyOutOfRange.In("ttl_seconds", 1, longest/1000)
	for _, c := range []struct {
		op     fsm.Op
		body   msgp.Marshaler
		result interface {
			msgp.Unmarshaler
			Refusal() (core.Code, string)
		}
		want string
	}{
		{license.OpPutEndpoint.Op, &license.PutEndpoint{By: platform, ID: "wh-2", URL: "https://a.example"}, &license.EndpointResult{}, "secret: missing"},
		{license.OpRotateEndpoint.Op, &license.RotateEndpoint{By: platform, ID: "wh-1", Secret: "t", OverlapMillis: -1}, &license.EndpointResult{}, "overlap_seconds: negative"},
		{license.OpPutSSO.Op, &license.PutSSO{By: platform, Issuer: "https://id.example", ClientSecret: "s"}, &license.SSOResult{}, "client_id: missing"},
		{license.OpPutUser.Op, &license.PutUser{By: platform, Email: "a@acme.example", Role: core.RoleAdmin}, &license.UserResult{}, "id: missing"},
		{license.OpMailToken.Op, &license.MailToken{By: platform, ID: "u-1", Mail: license.Mail{Purpose: core.TokenReset}}, &license.UserResult{}, "token: missing"},
		{license.OpCheckout.Op, checkout(0, 1), &license.LeaseResult{}, seats},
		{license.OpCheckout.Op, checkout(core.MaxSeatsPerCheckout+1, 1), &license.LeaseResult{}, seats},
		{license.OpCheckout.Op, checkout(1, 0), &license.LeaseResult{}, seconds},
		{license.OpCheckout.Op, checkout(1, longest+1), &license.LeaseResult{}, seconds},
	} {
		decode(t, r.apply(encode(c.op, "acme", 1, c.body))[0], c.result)
		code, detail := c.result.Refusal()
		require.Equal(t, core.InvalidField, code, c.want)
		require.Equal(t, c.want, detail)
	}
}
