package api

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/body"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/notify"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/accounts"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

const (
	pathSSOLogin    = "/api/v1/sso/login"
	pathSSOCallback = "/api/v1/sso/callback"

	// paramConfirm has the provider ask the person to log in, even if it knows them already.
	paramConfirm = "confirm"

	// detailNotBegun refuses an answer of a provider that nobody here waits for.
	detailNotBegun = "this browser has not started such a login, or too long ago"
)

// ssoRoutes returns the routes for single sign-on.
func ssoRoutes() []route {
	const view, manage = core.ActViewSettings, core.ActManageSettings
	return []route{
		{method: "GET", path: "/api/v1/sso", name: "sso", on: forUsers, action: view, handle: (*call).serveSSO},
		{method: "PUT", path: "/api/v1/sso", name: "sso_set", on: forUsers, action: manage, handle: (*call).serveSetSSO},
		{method: "DELETE", path: "/api/v1/sso", name: "sso_remove", on: forUsers, action: manage, handle: (*call).serveRemoveSSO},
		{method: "GET", path: pathSSOLogin, name: "sso_login", on: onTenantOpen, handle: (*call).serveSSOLogin},
		{method: "GET", path: pathSSOCallback, name: "sso_callback", on: onTenantOpen, handle: (*call).serveSSOCallback},
	}
}

// shownSSO are the settings in replies.
type shownSSO struct {
	Issuer       string     `json:"issuer"`
	ClientID     string     `json:"client_id"`
	RedirectURI  string     `json:"redirect_uri"` // for the provider's settings
	LoginURL     string     `json:"login_url"`
	EmailDomains []string   `json:"email_domains"`
	DefaultRole  *core.Role `json:"default_role"` // null: invited users only
	Enforce      bool       `json:"enforce"`
	Owners       bool       `json:"owners"` // owners can log in with it, too
	TrustEmail   bool       `json:"trust_email"`
	UpdatedAt    *string    `json:"updated_at"`
	UpdatedBy    string     `json:"updated_by"`
}

func (c *call) showSSO(s *license.SSO) shownSSO {
	shown := shownSSO{
		Issuer: s.Issuer, ClientID: s.ClientID, RedirectURI: c.redirectURI(), LoginURL: c.server.TenantURL(c.tenant) + pathSSOLogin,
		EmailDomains: s.EmailDomains, Enforce: s.Enforce, Owners: s.ByOwner, TrustEmail: s.TrustEmail,
		UpdatedAt: timeText(s.UpdatedMillis), UpdatedBy: s.UpdatedBy,
	}
	if s.DefaultRole != "" {
		shown.DefaultRole = &s.DefaultRole
	}
	return shown
}

func (c *call) redirectURI() string { return c.server.TenantURL(c.tenant) + pathSSOCallback }

// client returns what the tenant is to its provider.
func (c *call) client(s *license.SSO) *openIDClient {
	return &openIDClient{
		issuer: s.Issuer, id: s.ClientID, secret: s.ClientSecret, redirect: c.redirectURI(), groups: s.UsesGroups,
		trustEmail: s.TrustEmail, trusts: "an owner can set trust_email in the single sign-on settings",
	}
}

// serveSSO handles GET /api/v1/sso.
func (c *call) serveSSO() {
	o, ok := c.options()
	if !ok {
		return
	}
	r, fresh, err := shard.Read(c.context(), c.server.shard, c.tenant, license.QuerySSO, &license.GetSSO{}, o.read)
	if shard.RefusedWith(err, core.NotFound) {
		c.fresh(&fresh)
		_, what := reworded(r.Detail)
		c.refuse(&problem{code: r.Code, detail: what + ": PUT it here; the redirect_uri to register at the provider is " + c.redirectURI()})
	} else if c.answered(&fresh, err) {
		c.send(fasthttp.StatusOK, c.showSSO(&r.SSO))
	}
}

// ssoBody is the body of PUT /api/v1/sso.
type ssoBody struct {
	Issuer       *string   `json:"issuer"`
	ClientID     *string   `json:"client_id"`
	ClientSecret string    `json:"client_secret"`
	EmailDomains []string  `json:"email_domains"`
	DefaultRole  core.Role `json:"default_role"`
	Enforce      bool      `json:"enforce"`
	TrustEmail   bool      `json:"trust_email"`
}

// check validates the members and returns the command.
func (b *ssoBody) check(w *fieldErrors, allowHTTP bool) *license.PutSSO {
	put := &license.PutSSO{ClientSecret: b.ClientSecret, DefaultRole: b.DefaultRole, Enforce: b.Enforce, TrustEmail: b.TrustEmail}
	if w.check(b.Issuer == nil, "issuer", "is missing"); b.Issuer != nil {
		put.Issuer = *b.Issuer
		err := notify.CheckURL(put.Issuer, allowHTTP)
		switch {
		case err != nil:
			w.check(true, "issuer", detailOfURL(err))
		case strings.Contains(put.Issuer, "?"): // OpenID Connect Discovery 1.0, 2
			w.check(true, "issuer", "can't be used: it has a query")
		}
	}
	if w.check(b.ClientID == nil, "client_id", "is missing"); b.ClientID != nil {
		put.ClientID = *b.ClientID
		w.check(!visible(put.ClientID) || put.ClientID == "" || len(put.ClientID) > core.MaxClientIDLength, "client_id",
			"must be 1 to "+strconv.Itoa(core.MaxClientIDLength)+" characters of ASCII")
	}
	w.check(!visible(b.ClientSecret) || len(b.ClientSecret) > core.MaxClientSecretLength, "client_secret",
		"must be at most "+strconv.Itoa(core.MaxClientSecretLength)+" characters of ASCII")
	w.check(len(b.EmailDomains) < 1 || len(b.EmailDomains) > core.MaxSSODomains, "email_domains",
		"must be 1 to "+strconv.Itoa(core.MaxSSODomains)+" domains")
	if len(b.EmailDomains) <= core.MaxSSODomains {
		for i, text := range b.EmailDomains {
			email, err := notify.NormalizeEmail("x@" + text)
			domain := strings.TrimPrefix(email, "x@")
			w.check(err != nil, "email_domains/"+strconv.Itoa(i), "must be what stands behind the @ of an e-mail address")
			put.EmailDomains = append(put.EmailDomains, domain)
		}
	}
	slices.Sort(put.EmailDomains)
	put.EmailDomains = slices.Compact(put.EmailDomains)
	w.check(b.DefaultRole == core.RoleOwner || b.DefaultRole != "" && !b.DefaultRole.Valid(), "default_role",
		"must be admin, billing or viewer, or left out where people have to be invited")
	return put
}

// visible reports whether a text consists of characters that RFC 6749 permits in client ids
// and secrets.
func visible(text string) bool {
	return !strings.ContainsFunc(text, func(r rune) bool { return r < ' ' || r > '~' })
}

// serveSetSSO handles PUT /api/v1/sso.
func (c *call) serveSetSSO() {
	var in ssoBody
	if !c.decode(&in) {
		return
	}
	var w fieldErrors
	put := in.check(&w, c.server.cfg.Providers.AllowHTTP)
	if !c.valid(w) {
		return
	}
	if err := accounts.PlanHasSSO(c.context(), c.server.shard, c.tenant); err != nil {
		c.refuseVendor(err)
		return
	}
	ctx, cancel := context.WithTimeout(c.context(), core.SSOTimeout)
	defer cancel()
	if err := c.server.openID.of(put.Issuer).check(ctx); err != nil {
		c.refuseIssuer(err)
		return
	}
	put.By = c.by()
	if r, ok := do(c, license.OpPutSSO, put); ok {
		c.send(fasthttp.StatusOK, c.showSSO(&r.SSO))
	}
}

// refuseIssuer says what is wrong with an issuer. It does not reveal more than that there was
// no valid answer, so that callers can't use it to probe the network.
func (c *call) refuseIssuer(err error) {
	detail := "is no OpenID provider that can be reached: its /.well-known/openid-configuration must name this very issuer, and endpoints of https"
	switch {
	case errors.Is(err, errProviderBusy):
		c.refuseProvider(err)
		return
	case errors.Is(err, notify.ErrAddress):
		detail = "is not at a public address"
	}
	c.valid(fieldErrors{body.FieldError{Pointer: "/issuer", Detail: detail}})
}

// serveRemoveSSO handles DELETE /api/v1/sso.
func (c *call) serveRemoveSSO() {
	if _, ok := do(c, license.OpRemoveSSO, &license.RemoveSSO{By: c.by()}); ok {
		c.done()
	}
}

// refuseProvider sends the refusal for an error of a provider.
func (c *call) refuseProvider(err error) {
	p := providerProblem(err)
	if p == nil {
		c.refuseVendor(err)
		return
	}
	if errors.Is(err, errProvider) {
		c.err = err
	}
	c.refuse(p)
}

// serveSSOLogin handles GET /api/v1/sso/login: it redirects the browser to the tenant's OpenID
// provider.
func (c *call) serveSSOLogin() {
	defer c.tellPerson()
	settings, err := accounts.SSO(c.context(), c.server.shard, c.tenant)
	if err != nil {
		c.refuseVendor(err)
		return
	}
	ctx, cancel := context.WithTimeout(c.context(), core.SSOTimeout)
	defer cancel()
	pending := accounts.NewPendingSSO(c.server.shard, settings.Revision)
	who := ""
	if pending.Confirms = string(c.ctx.QueryArgs().Peek(paramConfirm)) == "true"; pending.Confirms {
		who = c.loggedIn()
	}
	to, err := c.server.openID.of(settings.Issuer).begin(ctx, c.client(&settings), &pending, who)
	if err != nil {
		c.refuseProvider(err)
		return
	}
	sealed, err := accounts.SealSSO(c.server.shard, c.tenant, pending)
	if err != nil {
		c.fail(err)
		return
	}
	c.trimPending()
	c.setPending(pending.State, sealed)
	c.redirect(to)
}

// serveSSOCallback handles GET /api/v1/sso/callback, to which the provider redirects the
// browser.
func (c *call) serveSSOCallback() {
	defer c.tellPerson()
	args := c.ctx.QueryArgs()
	pending, ok, err := c.pending(string(args.Peek("state")))
	switch {
	case err != nil:
		c.fail(err)
		return
	case !ok && c.isPerson() && c.loggedIn() != "": // reloads the page, or goes back to it
		c.redirect("/")
		return
	case !ok:
		c.refuse(&problem{
			code: core.Unauthenticated, layer: core.LayerKey,
			detail: detailNotBegun + ": start with GET " + pathSSOLogin,
		})
		return
	}
	c.setPending(pending.State, "")
	settings, err := accounts.SSO(c.context(), c.server.shard, c.tenant)
	if err != nil {
		c.refuseVendor(err)
		return
	}
	code, err := c.client(&settings).codeOf(func(name string) string { return string(args.Peek(name)) })
	if settings.Revision != pending.Revision {
		err = identityError("the single sign-on settings have changed in the meantime: log in again")
	}
	if err != nil {
		c.refuseProvider(err)
		return
	}
	c.finishSSO(&settings, pending, code)
}

// finishSSO opens the session, like POST /api/v1/login.
func (c *call) finishSSO(settings *license.SSO, pending accounts.PendingSSO, code string) {
	ctx, cancel := context.WithTimeout(c.context(), 2*core.SSOTimeout)
	defer cancel()
	who, err := c.server.openID.of(settings.Issuer).identify(ctx, c.client(settings), &pending, code)
	if err != nil {
		c.refuseProvider(err)
		return
	}
	who.Address, who.Browser = c.address(), c.browser()
	opened, written, err := accounts.FinishSSO(c.context(), c.server.shard, c.tenant, pending, who)
	if !c.changed(written, err) {
		return
	}
	c.opened(&opened)
	c.redirect("/")
}

// redirect redirects the browser. The response must not be cached, and the next page must not
// learn the current URL.
func (c *call) redirect(to string) {
	h := &c.ctx.Response.Header
	h.Set("Location", to)
	h.Set("Cache-Control", "no-store")
	h.Set("Referrer-Policy", "no-referrer")
	h.SetBytesV(headerRequestID, c.id.text[:])
	c.ctx.SetStatusCode(fasthttp.StatusFound)
}
