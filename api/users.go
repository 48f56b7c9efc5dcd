package api

import (
	"slices"
	"strconv"
	"time"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/body"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/notify"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/accounts"
)

// userRoutes returns the routes for a tenant's users.
func userRoutes() []route {
	return slices.Concat(accountRoutes(), passkeyRoutes(), []route{
		{method: "POST", path: "/api/v1/password", name: "password", on: onTenantOpen, handle: (*call).servePassword},
		{method: "POST", path: "/api/v1/password/reset", name: "password_reset", on: onTenantOpen, handle: (*call).serveReset},
		{method: "GET", path: "/api/v1/login", name: "login_ways", on: onTenantOpen, handle: (*call).serveLoginWays},
		{method: "POST", path: "/api/v1/login", name: "login", on: onTenantOpen, handle: (*call).serveLogin},
		{method: "POST", path: "/api/v1/logout", name: "logout", on: forUsers, action: core.ActOwnAccount, handle: (*call).serveLogout},
		{method: "GET", path: "/api/v1/me", name: "me", on: forUsers, action: core.ActOwnAccount, handle: (*call).serveMe},
		{method: "GET", path: "/api/v1/users", name: "users", on: forUsers, action: core.ActViewUsers, handle: (*call).serveUsers},
		{method: "POST", path: "/api/v1/users", name: "user_invite", on: forUsers, action: core.ActManageUsers, handle: (*call).serveInvite},
		{method: "PATCH", path: "/api/v1/users/{id}", name: "user_update", on: forUsers, action: core.ActManageUsers, handle: (*call).serveUpdateUser},
		{method: "DELETE", path: "/api/v1/users/{id}", name: "user_remove", on: forUsers, action: core.ActManageUsers, handle: (*call).serveRemoveUser},
		{method: "POST", path: "/api/v1/leases/{id}/release", name: "release", on: forUsers, action: core.ActReleaseLease, handle: (*call).serveRelease},
	})
}

// shownUser is a user in replies.
type shownUser struct {
	ID        core.UserID     `json:"id"`
	Email     string          `json:"email"`
	Name      string          `json:"name"`
	Role      core.Role       `json:"role"`
	Status    core.UserStatus `json:"status"`
	TOTP      bool            `json:"totp"`
	CreatedAt *string         `json:"created_at"`
	LastLogin *string         `json:"last_login_at"`
	SSO       bool            `json:"sso"`
	Passkeys  int64           `json:"passkeys"`
	Language  core.Language   `json:"language,omitempty"`
	Weekly    bool            `json:"weekly_mail"`
}

func showUser(u *license.User) shownUser {
	return shownUser{u.ID, u.Email, u.Name, u.Role, u.Status, u.SecondFactor, timeText(u.CreatedMillis), timeText(u.LastLoginMillis), u.SSO, u.Passkeys, u.Language, !u.NoWeeklyMail}
}

// send replies with v as JSON that must not be cached.
func (c *call) send(status int, v any) {
	var err error
	if c.out, err = appendJSON(c.out[:0], v); err != nil {
		c.fail(err)
		return
	}
	c.ctx.Response.Header.Set("Cache-Control", "no-store")
	c.reply(status)
}

// done sends a successful reply without a body.
func (c *call) done() {
	c.ctx.Response.Header.SetBytesV(headerRequestID, c.id.text[:])
	c.ctx.SetStatusCode(fasthttp.StatusNoContent)
}

// decode reads the body. If it returns false, the refusal has been sent.
func (c *call) decode(v any) bool {
	if p := strictly(c.ctx.Request.Body(), v); p != nil {
		c.refuse(p)
		return false
	}
	return true
}

// fieldErrors collects the errors in the members of a body.
type fieldErrors []body.FieldError

func (w *fieldErrors) check(bad bool, member, detail string) {
	if bad {
		*w = append(*w, body.FieldError{Pointer: "/" + member, Detail: detail})
	}
}

func (w *fieldErrors) email(text *string) (email string) {
	if text == nil {
		w.check(true, "email", "is missing")
		return ""
	}
	email, err := notify.NormalizeEmail(*text)
	w.check(err != nil, "email", core.ErrEmail.Error())
	return email
}

// valid returns true if there are no errors; otherwise it sends the refusal.
func (c *call) valid(w fieldErrors) bool {
	if len(w) > 0 {
		c.refuse(&problem{code: core.InvalidField, detail: "the body has invalid fields", invalid: w})
	}
	return len(w) == 0
}

// serveUsers handles GET /api/v1/users.
func (c *call) serveUsers() {
	o, ok := c.options()
	if !ok {
		return
	}
	if list, ok := read(c, license.QueryUsers, &license.ListUsers{Cursor: o.cursor, Limit: o.limit}, o); ok {
		c.send(fasthttp.StatusOK, newPage(list.Items, list.Next, showUser))
	}
}

// serveInvite handles POST /api/v1/users: it mails an invitation. If the user was invited
// before but has not joined yet, it sends a new one (200).
func (c *call) serveInvite() {
	var in struct {
		Email *string   `json:"email"`
		Name  *string   `json:"name"`
		Role  core.Role `json:"role"`
	}
	if !c.decode(&in) {
		return
	}
	var w fieldErrors
	email := w.email(in.Email)
	w.check(in.Name == nil || core.ValidatePersonName(*in.Name) != nil, "name", core.ErrPersonName.Error())
	w.check(!in.Role.Valid(), "role", "must be owner, admin, billing or viewer")
	if !c.valid(w) {
		return
	}
	id, err := accounts.NewUserID()
	if err != nil {
		c.fail(err)
		return
	}
	result, ok := do(c, license.OpPutUser, &license.PutUser{
		By: c.by(), ID: id, Email: email, Name: *in.Name, Role: in.Role, Language: c.newUsersLanguage(),
		Mail: accounts.NewMail(c.server.shard, core.TokenInvite),
	})
	switch {
	case !ok:
	case result.User.ID == id:
		c.send(fasthttp.StatusCreated, showUser(&result.User))
	default:
		c.send(fasthttp.StatusOK, showUser(&result.User))
	}
}

// serveUpdateUser handles PATCH /api/v1/users/{id}.
func (c *call) serveUpdateUser() {
	var in struct {
		Name   *string          `json:"name"`
		Role   *core.Role       `json:"role"`
		Status *core.UserStatus `json:"status"`
		TOTP   *bool            `json:"totp"`
		SSO    *bool            `json:"sso"`
	}
	if !c.decode(&in) {
		return
	}
	update := &license.UpdateUser{By: c.by(), ID: core.UserID(c.pathID)}
	var w fieldErrors
	if in.Name != nil {
		update.Name = *in.Name
		w.check(core.ValidatePersonName(update.Name) != nil, "name", core.ErrPersonName.Error())
	}
	if in.Role != nil {
		update.Role = *in.Role
		w.check(!update.Role.Valid(), "role", "must be owner, admin, billing or viewer")
	}
	if in.Status != nil {
		update.Status = *in.Status
		w.check(update.Status != core.UserActive && update.Status != core.UserDisabled, "status", "must be active or disabled")
	}
	if in.TOTP != nil {
		update.DropFactor = !*in.TOTP
		w.check(*in.TOTP, "totp", "may only be false: people set up a second factor themselves")
	}
	if in.SSO != nil {
		update.DropIdentity = !*in.SSO
		w.check(*in.SSO, "sso", "may only be false: people are bound by their first single sign-on")
	}
	if !c.valid(w) {
		return
	}
	if result, ok := do(c, license.OpUpdateUser, update); ok {
		c.send(fasthttp.StatusOK, showUser(&result.User))
	}
}

// serveRemoveUser handles DELETE /api/v1/users/{id}.
func (c *call) serveRemoveUser() {
	if _, ok := do(c, license.OpRemoveUser, &license.RemoveUser{By: c.by(), ID: core.UserID(c.pathID)}); ok {
		c.done()
	}
}

// serveRelease handles POST /api/v1/leases/{id}/release.
func (c *call) serveRelease() {
	id, err := core.ParseLeaseID(string(c.pathID))
	if err != nil {
		c.refuse(&problem{code: core.LeaseNotFound, detail: "the tenant has no such lease"})
		return
	}
	if !commit(c, license.OpRelease, &license.Release{Actor: c.user.User.Email, LeaseID: id}) {
		return
	}
	l := &c.lease.Lease
	c.out = appendLeaseID(append(c.out[:0], `{"lease_id":`...), l.ID)
	c.out = appendMember(c.out, `,"license_id":`, string(l.LicenseID))
	c.out = appendMember(c.out, `,"type":`, string(l.Type()))
	c.out = appendTime(append(c.out, `,"released_at":`...), l.EndedMillis)
	c.out = append(c.out, `,"reason":"released"}`...)
	c.reply(fasthttp.StatusOK)
}

// secondsUntil returns the value for Retry-After.
func secondsUntil(millis int64) int {
	return max(1, int((time.Until(time.UnixMilli(millis))+time.Second-1)/time.Second))
}

var invalidPassword = "must be at most " + strconv.Itoa(core.MaxPasswordBytes) + " bytes"
