package api

import (
	"cmp"
	"net/url"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/body"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/accounts"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// shownLogin is the reply to a login.
type shownLogin struct {
	Token     string    `json:"token"`
	ExpiresAt *string   `json:"expires_at"`
	User      shownUser `json:"user"`
}

// shownMe describes the caller: a user or, on the vendors' host, possibly a key.
type shownMe struct {
	TenantID  core.TenantID  `json:"tenant_id,omitempty"`
	VendorID  core.VendorID  `json:"vendor_id,omitempty"`
	ExpiresAt *string        `json:"expires_at"` // of the session or key
	Status    string         `json:"tenant_status,omitempty"`
	NeedsTOTP bool           `json:"totp_required,omitempty"`
	User      *shownUser     `json:"user,omitempty"`
	KeyID     core.KeyID     `json:"key_id,omitempty"`
	AppName   string         `json:"app_name,omitempty"`
	Company   string         `json:"company_name"` // or the vendor's name
	Role      core.Role      `json:"role,omitempty"`
	May       []string       `json:"permissions"`        // actions that the role or key allows
	Branding  *shownBranding `json:"branding,omitempty"` // if the vendor has set any
}

// permissions lists the permitted actions, so that pages offer no others.
func permissions(may func(core.Action) bool) []string {
	names := make([]string, 0, len(core.Actions))
	for _, action := range core.Actions {
		if may(action) {
			names = append(names, action.String())
		}
	}
	return names
}

// companyOf returns a tenant's name, or its id if an operator gave it none.
func companyOf(t *directory.Tenant) string { return cmp.Or(t.Company, string(t.ID)) }

// shownLoginWays is what a login page needs to know, limited to what strangers may see.
type shownLoginWays struct {
	TenantID core.TenantID  `json:"tenant_id,omitempty"`
	VendorID core.VendorID  `json:"vendor_id,omitempty"` // of a white-label host
	Company  string         `json:"company_name,omitempty"`
	Password bool           `json:"password"`
	SSO      *shownSSOWay   `json:"sso"`                // null: none
	Branding *shownBranding `json:"branding,omitempty"` // of a white-label host
}

type shownSSOWay struct {
	Name     string `json:"name"` // the provider's host
	LoginURL string `json:"login_url"`
	Enforced bool   `json:"enforced"` // only owners can use passwords
}

// serveLoginWays handles GET /api/v1/login.
func (c *call) serveLoginWays() {
	if c.site.vendors {
		c.serveVendorLoginWays()
		return
	}
	// Anyone can send this request, so it has no options that wait for an index or involve the
	// leaders.
	tenant, err := c.server.shard.Tenant(c.context(), c.tenant)
	if err != nil {
		c.fail(err)
		return
	}
	r, fresh, err := shard.Read(c.context(), c.server.shard, c.tenant, license.QuerySSO, &license.GetSSO{}, shard.ReadOptions{})
	if err != nil && !shard.IsRefusal(err) {
		c.fail(err)
		return
	}
	c.fresh(&fresh)
	ways := shownLoginWays{TenantID: c.tenant, Company: companyOf(&tenant), Password: true}
	if err == nil && accounts.HasSSO(&tenant) {
		ways.SSO = c.showSSOWay(&r.SSO)
	}
	c.send(fasthttp.StatusOK, ways)
}

func (c *call) showSSOWay(s *license.SSO) *shownSSOWay {
	way := &shownSSOWay{Name: s.Issuer, LoginURL: c.server.TenantURL(c.tenant) + pathSSOLogin, Enforced: s.Enforce}
	if issuer, err := url.Parse(s.Issuer); err == nil && issuer.Host != "" {
		way.Name = issuer.Hostname()
	}
	return way
}

// serveLogin handles POST /api/v1/login.
func (c *call) serveLogin() {
	var in struct {
		VendorID *string   `json:"vendor_id"`
		Email    *string   `json:"email"`
		Password *password `json:"password"`
		TOTP     string    `json:"totp"`
	}
	if !c.decode(&in) {
		return
	}
	var w fieldErrors
	c.whose(&w, in.VendorID)
	email := w.email(in.Email)
	w.check(in.Password == nil, "password", "is missing")
	w.check(in.Password != nil && len(*in.Password) > core.MaxPasswordBytes, "password", invalidPassword)
	w.check(len(in.TOTP) > 16, "totp", "must be a code of six digits")
	if !c.valid(w) {
		return
	}
	opened, written, err := accounts.LogIn(c.context(), c.server.shard, c.tenant, accounts.Credentials{
		Email: email, Password: string(*in.Password), Code: in.TOTP,
		Address: c.address(), Browser: c.browser(), Known: string(c.ctx.Request.Header.Cookie(c.knownCookie(email))),
	})
	if opened.UserResult != nil && opened.Code != core.OK {
		if written.Applied != "" {
			c.written(written)
		}
		c.refuse(refusedLogin(opened.UserResult))
		return
	}
	if !c.changed(written, err) {
		return
	}
	c.opened(&opened)
	c.setCookie(c.knownCookie(email), opened.Known, core.KnownBrowserLife)
	c.send(fasthttp.StatusOK, shownLogin{Token: opened.Token, ExpiresAt: timeText(opened.Session.ExpiresMillis), User: showUser(&opened.User)})
}

// refusedLogin never reveals whether a user exists. That a code or single sign-on is required
// is only said to those who know the password.
func refusedLogin(r *license.UserResult) *problem {
	p := &problem{code: r.Code}
	switch {
	case r.Code == core.LoginLocked:
		p.detail, p.retryIn = "too many attempts failed: wait, or ask for a new password", secondsUntil(r.LockedMillis)
	case r.Code == core.Unauthenticated && r.NeedsSSO:
		p.detail = "passwords are turned off: log in by GET " + pathSSOLogin
	case r.Code == core.Unauthenticated && r.NeedsCode:
		p.detail = "the account has a second factor: send its code as totp"
		p.invalid = []body.FieldError{{Pointer: "/totp", Detail: "is missing"}}
	case r.Code == core.Unauthenticated:
		p.detail = "e-mail address, password or code is wrong"
	}
	return p
}

// serveLogout handles POST /api/v1/logout.
func (c *call) serveLogout() {
	if _, ok := do(c, license.OpLogout, &license.Logout{Session: c.session, Address: c.address()}); ok {
		c.setCookie(c.server.cookieName(), "", 0)
		c.done()
	}
}

// servePassword handles POST /api/v1/password, which sets the password for a mailed link.
func (c *call) servePassword() {
	var in struct {
		VendorID *string   `json:"vendor_id"`
		Token    *string   `json:"token"`
		Password *password `json:"password"`
	}
	if !c.decode(&in) {
		return
	}
	var w fieldErrors
	c.whose(&w, in.VendorID)
	w.check(in.Token == nil || !secrets.IsOneTimeToken(*in.Token), "token", "is not valid, or no longer valid")
	w.check(in.Password == nil || core.ValidatePassword(string(*in.Password), "") != nil, "password", core.ErrPassword.Error())
	if !c.valid(w) {
		return
	}
	result, written, err := accounts.SetPassword(c.context(), c.server.shard, c.tenant, *in.Token, string(*in.Password), c.address())
	if c.changed(written, err) {
		c.remember(&result.User)
		c.send(fasthttp.StatusOK, showUser(&result.User))
	}
}

// serveReset handles POST /api/v1/password/reset. The reply is the same whether or not a link
// is mailed.
func (c *call) serveReset() {
	var in struct {
		VendorID *string `json:"vendor_id"`
		Email    *string `json:"email"`
	}
	if !c.decode(&in) {
		return
	}
	var w fieldErrors
	c.whose(&w, in.VendorID)
	email := w.email(in.Email)
	if !c.valid(w) {
		return
	}
	if err := accounts.MailReset(c.context(), c.server.shard, c.tenant, email, c.address()); err != nil {
		c.fail(err)
		return
	}
	c.send(fasthttp.StatusAccepted, struct{}{})
}

// serveMe handles GET /api/v1/me.
func (c *call) serveMe() {
	tenant, err := c.server.shard.Tenant(c.context(), c.tenant)
	if err != nil {
		c.fail(err)
		return
	}
	user := showUser(&c.user.User)
	c.send(fasthttp.StatusOK, shownMe{
		TenantID: c.tenant, ExpiresAt: timeText(c.user.Session.ExpiresMillis), User: &user,
		NeedsTOTP: c.user.NeedsFactor,
		Status:    string(tenant.Status), Company: companyOf(&tenant), Role: user.Role, May: permissions(user.Role.May),
	})
}
