package api

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"strings"
	"time"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/guard"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/accounts"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// A user's session is sent as a bearer token or in a cookie. Browsers also send the cookie
// with requests from other sites' pages, so changes authenticated by cookie must come from a
// page of the same host.

var (
	problemNoSession = &problem{
		code: core.Unauthenticated, layer: core.LayerKey,
		detail: "there is no session, or it has ended: log in with POST /api/v1/login",
	}
	problemKeyForUser = &problem{
		code: core.Unauthenticated, layer: core.LayerKey,
		detail: "this requires a user's session, but an API key was sent: log in with POST /api/v1/login, and send the token from its reply",
	}
	problemCrossSite = &problem{
		code: core.Unauthenticated, layer: core.LayerKey,
		detail: "the cookie counts only for pages of the tenant's own host: send Origin or Sec-Fetch-Site",
	}
	problemFactor = &problem{
		code: core.ForbiddenRole, layer: core.LayerScope, remedy: pathFactor,
		detail: "this account demands a second factor, and you have none: set it up with POST " + pathFactor,
	}
	problemRole = &problem{
		code: core.ForbiddenRole, layer: core.LayerScope,
		detail: "the role of the session's user does not allow this",
	}
)

// Names of the session cookie. The __Host- prefix makes browsers restrict it to exactly this
// host.
const (
	cookieSecure = "__Host-cloudlicenses"
	cookiePlain  = "cloudlicenses"
)

func (s *Server) secure() bool { return s.cfg.Scheme == "https" }

func (s *Server) cookieName() string {
	if s.secure() {
		return cookieSecure
	}
	return cookiePlain
}

// bearer returns the bearer token, and whether there is an Authorization header.
func (c *call) bearer() (string, bool) {
	header := c.ctx.Request.Header.Peek("Authorization")
	const scheme = "bearer "
	if len(header) <= len(scheme) || !guard.EqualFold(header[:len(scheme)], scheme) {
		return "", len(header) > 0
	}
	return strings.Trim(string(header[len(scheme):]), " "), true
}

// sessionToken returns the session token as sent. If there is an Authorization header, the
// cookie is ignored.
func (c *call) sessionToken() (token string, byCookie bool) {
	if text, sent := c.bearer(); sent {
		return text, false
	}
	return string(c.ctx.Request.Header.Cookie(c.server.cookieName())), true
}

// hasSession reports whether the request has a token with the form of a session's.
func (c *call) hasSession() bool {
	token, _ := c.sessionToken()
	return secrets.IsSessionToken(token)
}

// authenticateUser looks up the session's user and checks the role.
func (c *call) authenticateUser() *problem {
	token, byCookie := c.sessionToken()
	if !secrets.IsSessionToken(token) {
		return noSession(token)
	}
	return c.authenticateSession(token, byCookie)
}

// noSession returns the problem for a token that is not a session's.
func noSession(token string) *problem {
	_, notKey := secrets.ParseAPIKey(token)
	_, notVendorKey := secrets.ParseVendorKey(token)
	if notKey == nil || notVendorKey == nil {
		return problemKeyForUser
	}
	return problemNoSession
}

// authenticateSession is the rest of authenticateUser, for a token of the right form.
func (c *call) authenticateSession(token string, byCookie bool) *problem {
	if byCookie && !c.ctx.IsGet() && !c.ctx.IsHead() && !c.sameOrigin() {
		return problemCrossSite
	}
	hash := secrets.HashToken(token)
	session := accounts.Session
	if c.ctx.IsGet() || c.ctx.IsHead() {
		session = accounts.ReadSession
	}
	facts, err := session(c.context(), c.server.shard, c.tenant, hash)
	switch {
	case errors.Is(err, shard.ErrTenantNotFound) && c.vendor != "", shard.IsRefusal(err):
		return problemNoSession
	case err != nil:
		return c.broken(err)
	case !facts.User.Role.May(c.route.action):
		return problemRole
	case facts.NeedsFactor && c.route.action != core.ActOwnAccount:
		return problemFactor
	}
	c.user, c.session = facts, hash
	c.caller.Address = c.address()
	return nil
}

// broken returns the problem for an error of the system.
func (c *call) broken(err error) *problem {
	c.err = err
	return &problem{code: codeOf(err)}
}

// by identifies the caller in commands.
func (c *call) by() license.By { return license.By{Session: c.session, Address: c.address()} }

// sameOrigin reports whether the request comes from a page of the same host.
func (c *call) sameOrigin() bool {
	h := &c.ctx.Request.Header
	if site := h.Peek("Sec-Fetch-Site"); len(site) > 0 {
		return string(site) == "same-origin"
	}
	return c.ownOrigin(h.Peek("Origin"))
}

func (c *call) ownOrigin(origin []byte) bool {
	return len(origin) > 0 && strings.EqualFold(string(origin), c.server.cfg.Scheme+"://"+string(c.ctx.Host()))
}

// sameSite refuses requests from other sites' pages, which could otherwise log a user in to an
// account of their choice. Clients other than browsers don't send the headers and are
// accepted.
func (c *call) sameSite() *problem {
	h := &c.ctx.Request.Header
	site, origin := string(h.Peek("Sec-Fetch-Site")), h.Peek("Origin")
	if site == "same-origin" || site == "none" || site == "" && (len(origin) == 0 || c.ownOrigin(origin)) {
		return nil
	}
	return problemCrossSite
}

// openTo checks a request to a route without key or session. GET requests may come from links on
// other sites: that is how an OpenID provider sends the browser back. None of them does anything
// that would be unsafe then.
func (c *call) openTo() *problem {
	if c.ctx.IsGet() {
		return nil
	}
	return c.sameSite()
}

// opened stores a new session in the browser's cookie.
func (c *call) opened(in *accounts.LoggedIn) {
	c.setCookie(c.server.cookieName(), in.Token, time.Duration(in.Session.ExpiresMillis-in.Session.IssuedMillis)*time.Millisecond)
}

// remember makes the browser known to a user whose password or second factor was changed in it. If
// that fails, it is known after the next log-in.
func (c *call) remember(user *license.User) {
	if known, err := accounts.KnownBrowser(c.context(), c.server.shard, c.tenant, user); err == nil {
		c.setCookie(c.knownCookie(user.Email), known, core.KnownBrowserLife)
	}
}

// browser returns the name of the program that sent the request.
func (c *call) browser() string {
	return accounts.BrowserName(string(c.ctx.Request.Header.UserAgent()))
}

// knownCookie returns the name of the cookie by which a browser is known to a user. Each user of a
// shared browser has one.
func (c *call) knownCookie(email string) string {
	sum := sha256.Sum256([]byte(string(c.tenant) + "/" + email))
	return c.server.cookieName() + "-known-" + hex.EncodeToString(sum[:6])
}

// setCookie sets a cookie for this host, or deletes it (empty).
func (c *call) setCookie(name, value string, life time.Duration) {
	var cookie fasthttp.Cookie
	cookie.SetKey(name)
	cookie.SetValue(value)
	cookie.SetPath("/")
	cookie.SetHTTPOnly(true)
	cookie.SetSameSite(fasthttp.CookieSameSiteLaxMode)
	cookie.SetSecure(c.server.secure())
	if value == "" {
		cookie.SetExpire(fasthttp.CookieExpireDelete)
	} else {
		cookie.SetMaxAge(int(life.Seconds()))
	}
	c.ctx.Response.Header.SetCookie(&cookie)
}
