package api

import (
	"crypto/subtle"
	"slices"
	"strings"

	"github.com/valyala/fasthttp"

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
func (c *call) pendingName(state string) string {
	return c.server.cookieName() + ssoCookie + state[:min(len(state), ssoCookieChar)]
}

// pending returns the sign-on that this browser has begun with this state. It returns false if
// there is none, or no longer.
func (c *call) pending(state string) (accounts.PendingSSO, bool, error) {
	sealed := string(c.ctx.Request.Header.Cookie(c.pendingName(state)))
	p, ok, err := accounts.OpenSSO(c.server.shard, c.tenant, sealed)
	return p, ok && subtle.ConstantTimeCompare([]byte(p.State), []byte(state)) == 1, err
}

// trimPending makes room for one more sign-on: the browser sends all their cookies with every
// request, whose head has a maximum length.
func (c *call) trimPending() {
	var begun []accounts.PendingSSO
	prefix := c.server.cookieName() + ssoCookie
	for name, sealed := range c.ctx.Request.Header.Cookies() {
		if !strings.HasPrefix(string(name), prefix) {
			continue
		}
		if p, ok, _ := accounts.OpenSSO(c.server.shard, c.tenant, string(sealed)); ok {
			begun = append(begun, p)
		}
	}
	slices.SortFunc(begun, func(a, b accounts.PendingSSO) int { return int(a.UntilMillis - b.UntilMillis) })
	for len(begun) >= core.MaxSSOTabs {
		c.setPending(begun[0].State, "")
		begun = begun[1:]
	}
}

// setPending stores a sign-on in progress in the browser, or deletes it (empty). SameSite=Lax
// lets the cookie through when the provider redirects back.
func (c *call) setPending(state, sealed string) {
	var cookie fasthttp.Cookie
	cookie.SetKey(c.pendingName(state))
	cookie.SetValue(sealed)
	cookie.SetPath("/")
	cookie.SetHTTPOnly(true)
	cookie.SetSameSite(fasthttp.CookieSameSiteLaxMode)
	cookie.SetSecure(c.server.secure())
	if sealed == "" {
		cookie.SetExpire(fasthttp.CookieExpireDelete)
	} else {
		cookie.SetMaxAge(int(core.SSOLoginLife.Seconds()))
	}
	c.ctx.Response.Header.SetCookie(&cookie)
}
