package account

import (
	"cmp"
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/body"
	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/openid"
	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/notify"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/accounts"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// ssoRoutes returns the routes for single sign-on.
func (s *Service) ssoRoutes() []edge.Route {
	const view, manage = core.ActViewSettings, core.ActManageSettings
	return []edge.Route{
		{Method: "GET", Path: "/api/v1/sso", Name: "sso", On: edge.ForUsers, Action: view, Handle: serveSSO},
		{Method: "PUT", Path: "/api/v1/sso", Name: "sso_set", On: edge.ForUsers, Action: manage, Handle: s.serveSetSSO},
		{Method: "DELETE", Path: "/api/v1/sso", Name: "sso_remove", On: edge.ForUsers, Action: manage, Handle: serveRemoveSSO},
		{Method: "GET", Path: problem.PathSSOLogin, Name: "sso_login", On: edge.OnTenantOpen, Handle: s.serveSSOLogin},
		{Method: "GET", Path: problem.PathSSOCallback, Name: "sso_callback", On: edge.OnTenantOpen, Handle: s.serveSSOCallback},
	}
}

// shownSSO are the settings in replies.
type shownSSO struct {
	Issuer       string          `json:"issuer"`
	ClientID     string          `json:"client_id"`
	RedirectURI  string          `json:"redirect_uri"` // for the provider's settings
	LoginURL     string          `json:"login_url"`
	EmailDomains []string        `json:"email_domains"`
	DefaultRole  *core.Role      `json:"default_role"` // null: invited users only
	Enforce      bool            `json:"enforce"`
	Owners       bool            `json:"owners"` // owners can log in with it, too
	TrustEmail   bool            `json:"trust_email"`
	Unknown      license.Unknown `json:"unknown_groups"`
	OmitsEmpty   bool            `json:"omits_empty_groups"`
	UpdatedAt    *string         `json:"updated_at"`
	UpdatedBy    string          `json:"updated_by"`
}

func showSSO(c *edge.Call, s *license.SSO) shownSSO {
	shown := shownSSO{
		Issuer: s.Issuer, ClientID: s.ClientID, RedirectURI: redirectURI(c), LoginURL: c.URLs.TenantURL(c.Tenant) + problem.PathSSOLogin,
		EmailDomains: s.EmailDomains, Enforce: s.Enforce, Owners: s.ByOwner, TrustEmail: s.TrustEmail,
		Unknown: cmp.Or(s.Unknown, license.UnknownAllow), OmitsEmpty: s.OmitsEmpty,
		UpdatedAt: wire.TimeText(s.UpdatedMillis), UpdatedBy: s.UpdatedBy,
	}
	if s.DefaultRole != "" {
		shown.DefaultRole = &s.DefaultRole
	}
	return shown
}

func redirectURI(c *edge.Call) string { return c.URLs.TenantURL(c.Tenant) + problem.PathSSOCallback }

// client returns what the tenant is to its provider.
func client(c *edge.Call, s *license.SSO) *openid.Client {
	return &openid.Client{
		Issuer: s.Issuer, ID: s.ClientID, Secret: s.ClientSecret, Redirect: redirectURI(c), Groups: s.UsesGroups,
		TrustEmail: s.TrustEmail, Trusts: "an owner can set trust_email in the single sign-on settings", Asker: asker(c),
	}
}

func asker(c *edge.Call) secrets.Asker {
	return secrets.Asker{Account: c.Tenant, Client: secrets.ClientOf(c.Address())}
}

// serveSSO handles GET /api/v1/sso.
func serveSSO(c *edge.Call) {
	o, ok := c.Options()
	if !ok {
		return
	}
	r, fresh, err := shard.Read(c.Context(), c.Shard, c.Tenant, license.QuerySSO, &license.GetSSO{}, o.Read)
	if shard.RefusedWith(err, core.NotFound) {
		c.Fresh(&fresh)
		_, what := problem.Reworded(r.Detail)
		c.Refuse(&problem.Problem{Code: r.Code, Detail: "%s: PUT it here; the redirect_uri to register at the provider is %s", Args: []any{what.Error(), redirectURI(c)}})
	} else if c.Answered(&fresh, err) {
		c.Send(fasthttp.StatusOK, showSSO(c, &r.SSO))
	}
}

// ssoBody is the body of PUT /api/v1/sso.
type ssoBody struct {
	Issuer       *string         `json:"issuer"`
	ClientID     *string         `json:"client_id"`
	ClientSecret string          `json:"client_secret"`
	EmailDomains []string        `json:"email_domains"`
	DefaultRole  core.Role       `json:"default_role"`
	Enforce      bool            `json:"enforce"`
	TrustEmail   bool            `json:"trust_email"`
	Unknown      license.Unknown `json:"unknown_groups"`
	OmitsEmpty   bool            `json:"omits_empty_groups"`
}

// check validates the members and returns the command.
func (b *ssoBody) check(w *problem.Fields, allowHTTP bool) *license.PutSSO {
	put := &license.PutSSO{ClientSecret: b.ClientSecret, DefaultRole: b.DefaultRole, Enforce: b.Enforce, TrustEmail: b.TrustEmail}
	put.Unknown, put.OmitsEmpty = b.Unknown, b.OmitsEmpty
	if w.Check(b.Issuer == nil, "issuer", "is missing"); b.Issuer != nil {
		put.Issuer = *b.Issuer
		err := notify.CheckURL(put.Issuer, allowHTTP)
		switch {
		case err != nil:
			w.Check(true, "issuer", detailOfURL(err))
		case strings.Contains(put.Issuer, "?"): // OpenID Connect Discovery 1.0, 2
			w.Check(true, "issuer", "can't be used: it has a query")
		}
	}
	if w.Check(b.ClientID == nil, "client_id", "is missing"); b.ClientID != nil {
		put.ClientID = *b.ClientID
		w.Check(!wire.Visible(put.ClientID) || put.ClientID == "" || len(put.ClientID) > core.MaxClientIDLength, "client_id",
			"must be 1 to %d characters of ASCII", core.MaxClientIDLength)
	}
	w.Check(!wire.Visible(b.ClientSecret) || len(b.ClientSecret) > core.MaxClientSecretLength, "client_secret",
		"must be at most %d characters of ASCII", core.MaxClientSecretLength)
	w.Check(len(b.EmailDomains) < 1 || len(b.EmailDomains) > core.MaxSSODomains, "email_domains",
		"must be 1 to %d domains", core.MaxSSODomains)
	if len(b.EmailDomains) <= core.MaxSSODomains {
		for i, text := range b.EmailDomains {
			email, err := notify.NormalizeEmail("x@" + text)
			domain := strings.TrimPrefix(email, "x@")
			w.Check(err != nil, "email_domains/"+strconv.Itoa(i), "must be what stands behind the @ of an e-mail address")
			put.EmailDomains = append(put.EmailDomains, domain)
		}
	}
	slices.Sort(put.EmailDomains)
	put.EmailDomains = slices.Compact(put.EmailDomains)
	w.Check(b.DefaultRole == core.RoleOwner || b.DefaultRole != "" && !b.DefaultRole.Valid(), "default_role",
		"must be admin, billing or viewer, or left out where people have to be invited")
	return put
}

// serveSetSSO handles PUT /api/v1/sso.
func (s *Service) serveSetSSO(c *edge.Call) {
	var in ssoBody
	if !c.Decode(&in) {
		return
	}
	var w problem.Fields
	put := in.check(&w, s.cfg.Providers.AllowHTTP)
	if !c.Valid(w) {
		return
	}
	if err := accounts.PlanHasSSO(c.Context(), c.Shard, c.Tenant); err != nil {
		c.RefuseVendor(err)
		return
	}
	if err := s.cfg.OpenID.Of(put.Issuer).Check(c.Context(), asker(c)); err != nil {
		refuseIssuer(c, err)
		return
	}
	put.By = c.By()
	if r, ok := edge.Do(c, license.OpPutSSO, put); ok {
		c.Send(fasthttp.StatusOK, showSSO(c, &r.SSO))
	}
}

// refuseIssuer says what is wrong with an issuer. It does not reveal more than that there was
// no valid answer, or what the outbound proxy said, so that callers can't use it to probe the network.
func refuseIssuer(c *edge.Call, err error) {
	detail := "is no OpenID provider that can be reached: its /.well-known/openid-configuration must name this very issuer, and endpoints of https"
	switch proxy, _ := errors.AsType[*notify.ProxyError](err); {
	case proxy != nil:
		var w problem.Fields
		w.Check(true, "issuer", "can't be reached: %s", proxy.Error())
		c.Valid(w)
		return
	case errors.Is(err, openid.ErrProviderBusy):
		refuseProvider(c, err)
		return
	case errors.Is(err, notify.ErrAddress):
		detail = "is not at a public address"
	}
	c.Valid(problem.Fields{body.FieldError{Pointer: "/issuer", Detail: detail}})
}

// serveRemoveSSO handles DELETE /api/v1/sso.
func serveRemoveSSO(c *edge.Call) {
	if _, ok := edge.Do(c, license.OpRemoveSSO, &license.RemoveSSO{By: c.By()}); ok {
		c.Done()
	}
}

// refuseProvider sends the refusal for an error of a provider.
func refuseProvider(c *edge.Call, err error) {
	p := openid.ProblemOf(err)
	if p == nil {
		c.RefuseVendor(err)
		return
	}
	if errors.Is(err, openid.ErrProvider) {
		c.Err = err
	}
	c.Refuse(p)
}

// serveSSOLogin handles GET /api/v1/sso/login: it redirects the browser to the tenant's OpenID
// provider.
func (s *Service) serveSSOLogin(c *edge.Call) {
	defer tellPerson(c)
	settings, err := accounts.SSO(c.Context(), c.Shard, c.Tenant)
	if err != nil {
		c.RefuseVendor(err)
		return
	}
	pending := accounts.NewPendingSSO(c.Shard, settings.Revision)
	who := ""
	if pending.Confirms = string(c.HTTP.QueryArgs().Peek(problem.ParamConfirm)) == "true"; pending.Confirms {
		who = loggedIn(c)
	}
	to, err := s.cfg.OpenID.Of(settings.Issuer).Begin(c.Context(), client(c, &settings), &pending, who)
	if err != nil {
		refuseProvider(c, err)
		return
	}
	sealed, err := accounts.SealSSO(c.Shard, c.Tenant, pending)
	if err != nil {
		c.Fail(err)
		return
	}
	trimPending(c)
	setPending(c, pending.State, sealed)
	redirect(c, to)
}

// serveSSOCallback handles GET /api/v1/sso/callback, to which the provider redirects the
// browser.
func (s *Service) serveSSOCallback(c *edge.Call) {
	defer tellPerson(c)
	args := c.HTTP.QueryArgs()
	pending, ok, err := pending(c, string(args.Peek("state")))
	switch {
	case err != nil:
		c.Fail(err)
		return
	case !ok && isPerson(c) && loggedIn(c) != "": // reloads the page, or goes back to it
		redirect(c, "/")
		return
	case !ok:
		c.Refuse(&problem.Problem{
			Code: core.Unauthenticated, Layer: core.LayerKey,
			Detail: detailStartOver, Args: []any{problem.Message{Key: openid.DetailNotBegun}, problem.PathSSOLogin},
		})
		return
	}
	setPending(c, pending.State, "")
	settings, err := accounts.SSO(c.Context(), c.Shard, c.Tenant)
	if err != nil {
		c.RefuseVendor(err)
		return
	}
	code, err := client(c, &settings).CodeOf(func(name string) string { return string(args.Peek(name)) })
	if settings.Revision != pending.Revision {
		err = openid.IdentityError("the single sign-on settings have changed in the meantime: log in again")
	}
	if err != nil {
		refuseProvider(c, err)
		return
	}
	s.finishSSO(c, &settings, pending, code)
}

// finishSSO opens the session, like POST /api/v1/login.
func (s *Service) finishSSO(c *edge.Call, settings *license.SSO, pending accounts.PendingSSO, code string) {
	who, err := s.cfg.OpenID.Of(settings.Issuer).Identify(c.Context(), client(c, settings), &pending, code)
	if err != nil {
		refuseProvider(c, err)
		return
	}
	who.Address, who.Browser = c.Address(), c.Browser()
	opened, written, err := accounts.FinishSSO(c.Context(), c.Shard, c.Tenant, pending, who)
	if !c.Changed(written, err) {
		return
	}
	c.Opened(&opened)
	redirect(c, "/")
}

// redirect redirects the browser. The response must not be cached, and the next page must not
// learn the current URL.
func redirect(c *edge.Call, to string) {
	h := &c.HTTP.Response.Header
	h.Set("Location", to)
	h.Set("Cache-Control", "no-store")
	h.Set("Referrer-Policy", "no-referrer")
	h.SetBytesV(wire.HeaderRequestID, c.ID.Text[:])
	c.HTTP.SetStatusCode(fasthttp.StatusFound)
}
