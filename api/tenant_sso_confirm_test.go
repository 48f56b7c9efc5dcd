package api

import (
	"net/url"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// TestSSOConfirms: a log-in that the provider answers from its own session is no new proof of who
// somebody is; one for which it has asked again is, if the provider says so.
func TestSSOConfirms(t *testing.T) {
	p, i := newPool(t, 1, 0), newIssuer(t)
	owner := p.newSession(p.newUser("ann", core.RoleOwner))
	p.as(owner, "PUT", "/api/v1/sso", i.settings("")).wants(t, 200, "")
	i.is("ann@acme.example", "Ann")
	i.set(func(i *issuer) { i.entered = time.Now().Add(-time.Hour) })
	invites := func(b *browser, name string) *reply {
		return p.as(b.cookies[cookiePlain], "POST", "/api/v1/users", `{"email":"`+name+`@acme.example","name":"N","role":"owner"}`)
	}
	b := p.browser()
	b.login().wants(t, 302, "")
	refused := invites(b, "eve").wants(t, 401, "unauthenticated")
	require.Contains(t, refused.text("detail"), pathSSOLogin+"?confirm=true")
	require.Equal(t, pathConfirm, refused.text("remedy"))

	confirm := func() *reply {
		to := b.get(pathSSOLogin+"?confirm=true").wants(t, 302, "").Header.Get("Location")
		asks, err := url.Parse(to)
		require.NoError(t, err)
		require.Equal(t, []string{"0", "login", "ann@acme.example"}, []string{asks.Query().Get("max_age"), asks.Query().Get("prompt"), asks.Query().Get("login_hint")})
		return b.get(b.authorize(to))
	}
	before := b.cookies[cookiePlain]
	for name, said := range map[string]any{
		"nothing": nil, "long ago": time.Now().Add(-2 * core.SSOClockSkew).Unix(), "in the future": time.Now().Add(time.Hour).Unix(),
		"no time": "now", "no such time": 1e300, "below zero": -1,
	} {
		i.set(func(i *issuer) {
			i.change = func(out *issued) {
				if out.claims["auth_time"] = said; said == nil {
					delete(out.claims, "auth_time")
				}
			}
		})
		require.Contains(t, confirm().wants(t, 401, "unauthenticated").text("detail"), "auth_time", name)
	}
	require.Equal(t, before, b.cookies[cookiePlain], "the session stays as it was")
	b.me().wants(t, 200, "")
	i.set(func(i *issuer) { i.change = nil })
	confirm().wants(t, 302, "")
	invites(b, "eve").wants(t, 201, "")

	// An ordinary log-in counts as of when the provider asked, if it says so.
	for _, ago := range []time.Duration{time.Minute, time.Hour} {
		i.set(func(i *issuer) { i.claims["auth_time"] = time.Now().Add(-ago).Unix() })
		other := p.browser()
		other.login().wants(t, 302, "")
		if ago < core.FreshLogin {
			invites(other, "fay").wants(t, 201, "")
		} else {
			invites(other, "gus").wants(t, 401, "unauthenticated")
		}
	}
}
