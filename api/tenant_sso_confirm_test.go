package api

import (
	"net/url"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

// TestSSOConfirms: a log-in that the provider answers from its own session is no new proof of who
// somebody is; one for which it has asked again is, if the provider says so.
func TestSSOConfirms(t *testing.T) {
	p, i := apitest.NewPool(t, 1, 0), apitest.NewIssuer(t)
	owner := p.NewSession(p.NewUser("ann", core.RoleOwner))
	p.As(owner, "PUT", "/api/v1/sso", i.Settings("")).Wants(t, 200, "")
	i.Is("ann@acme.example", "Ann")
	i.Set(func(i *apitest.Issuer) { i.Entered = time.Now().Add(-time.Hour) })
	invites := func(b *apitest.Browser, name string) *apitest.Reply {
		return p.As(b.Cookies[apitest.SessionCookie], "POST", "/api/v1/users", `{"email":"`+name+`@acme.example","name":"N","role":"owner"}`)
	}
	b := p.Browser()
	b.Login().Wants(t, 302, "")
	refused := invites(b, "eve").Wants(t, 401, "unauthenticated")
	require.Contains(t, refused.Text("detail"), problem.PathSSOLogin+"?confirm=true")
	require.Equal(t, problem.PathConfirm, refused.Text("remedy"))

	confirm := func() *apitest.Reply {
		to := b.Get(problem.PathSSOLogin+"?confirm=true").Wants(t, 302, "").Header.Get("Location")
		asks, err := url.Parse(to)
		require.NoError(t, err)
		require.Equal(t, []string{"0", "login", "ann@acme.example"}, []string{asks.Query().Get("max_age"), asks.Query().Get("prompt"), asks.Query().Get("login_hint")})
		return b.Get(b.Authorize(to))
	}
	before := b.Cookies[apitest.SessionCookie]
	for name, said := range map[string]any{
		"nothing": nil, "long ago": time.Now().Add(-2 * core.SSOClockSkew).Unix(), "in the future": time.Now().Add(time.Hour).Unix(),
		"no time": "now", "no such time": 1e300, "below zero": -1,
	} {
		i.Set(func(i *apitest.Issuer) {
			i.Change = func(out *apitest.Issued) {
				if out.Claims["auth_time"] = said; said == nil {
					delete(out.Claims, "auth_time")
				}
			}
		})
		require.Contains(t, confirm().Wants(t, 401, "unauthenticated").Text("detail"), "auth_time", name)
	}
	require.Equal(t, before, b.Cookies[apitest.SessionCookie], "the session stays as it was")
	b.Me().Wants(t, 200, "")
	i.Set(func(i *apitest.Issuer) { i.Change = nil })
	confirm().Wants(t, 302, "")
	invites(b, "eve").Wants(t, 201, "")

	// An ordinary log-in counts as of when the provider asked, if it says so.
	for _, ago := range []time.Duration{time.Minute, time.Hour} {
		i.Set(func(i *apitest.Issuer) { i.Claims["auth_time"] = time.Now().Add(-ago).Unix() })
		other := p.Browser()
		other.Login().Wants(t, 302, "")
		if ago < core.FreshLogin {
			invites(other, "fay").Wants(t, 201, "")
		} else {
			invites(other, "gus").Wants(t, 401, "unauthenticated")
		}
	}
}
