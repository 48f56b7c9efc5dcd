package account

import (
	"crypto/subtle"
	"slices"
	"strings"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/accounts"
)

// A browser has a cookie for each single sign-on in progress, so that those of several tabs
// don't disturb each other. Its name is the session cookie's, ssoCookie, and the beginning of
// the state parameter.
const (
	ssoCookie     = "-sso-"
	ssoCookieChar = 8 // characters of the state
)

// pendingName returns the name of the cookie for the sign-on with this state.
func pendingName(c *edge.Call, state string) string {
	return c.URLs.CookieName() + ssoCookie + state[:min(len(state), ssoCookieChar)]
}

// pending returns the sign-on that this browser has begun with this state. It returns false if
// there is none, or no longer.
func pending(c *edge.Call, state string) (accounts.PendingSSO, bool, error) {
	sealed := string(c.HTTP.Request.Header.Cookie(pendingName(c, state)))
	p, ok, err := accounts.OpenSSO(c.Shard, c.Tenant, sealed)
	return p, ok && subtle.ConstantTimeCompare([]byte(p.State), []byte(state)) == 1, err
}

// trimPending makes room for one more sign-on: the browser sends all their cookies with every
// request, whose head has a maximum length.
func trimPending(c *edge.Call) {
	var begun []accounts.PendingSSO
	prefix := c.URLs.CookieName() + ssoCookie
	for name, sealed := range c.HTTP.Request.Header.Cookies() {
		if !strings.HasPrefix(string(name), prefix) {
			continue
		}
		if p, ok, _ := accounts.OpenSSO(c.Shard, c.Tenant, string(sealed)); ok {
			begun = append(begun, p)
		}
	}
	slices.SortFunc(begun, func(a, b accounts.PendingSSO) int { return int(a.UntilMillis - b.UntilMillis) })
	for len(begun) >= core.MaxSSOTabs {
		setPending(c, begun[0].State, "")
		begun = begun[1:]
	}
}

// setPending stores a sign-on in progress in the browser, or deletes it (empty). SameSite=Lax
// lets the cookie through when the provider redirects back.
func setPending(c *edge.Call, state, sealed string) {
	var cookie fasthttp.Cookie
	cookie.SetKey(pendingName(c, state))
	cookie.SetValue(sealed)
	cookie.SetPath("/")
	cookie.SetHTTPOnly(true)
	cookie.SetSameSite(fasthttp.CookieSameSiteLaxMode)
	cookie.SetSecure(c.URLs.Secure())
	if sealed == "" {
		cookie.SetExpire(fasthttp.CookieExpireDelete)
	} else {
		cookie.SetMaxAge(int(core.SSOLoginLife.Seconds()))
	}
	c.HTTP.Response.Header.SetCookie(&cookie)
}
