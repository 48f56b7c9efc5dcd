package account

import (
	"slices"
	"time"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/accounts"
)

// userRoutes returns the routes for a tenant's users.
func (s *Service) userRoutes() []edge.Route {
	return slices.Concat(s.accountRoutes(), passkeyRoutes(), []edge.Route{
		{Method: "POST", Path: "/api/v1/password", Name: "password", On: edge.OnTenantOpen, Handle: servePassword},
		{Method: "POST", Path: "/api/v1/password/reset", Name: "password_reset", On: edge.OnTenantOpen, Handle: serveReset},
		{Method: "GET", Path: "/api/v1/login", Name: "login_ways", On: edge.OnTenantOpen, Handle: serveLoginWays},
		{Method: "POST", Path: "/api/v1/login", Name: "login", On: edge.OnTenantOpen, Handle: serveLogin},
		{Method: "POST", Path: "/api/v1/logout", Name: "logout", On: edge.ForUsers, Action: core.ActOwnAccount, ForServices: true, Handle: serveLogout},
		{Method: "GET", Path: "/api/v1/me", Name: "me", On: edge.ForUsers, Action: core.ActOwnAccount, ForServices: true, Handle: serveMe},
		{Method: "GET", Path: "/api/v1/users", Name: "users", On: edge.ForUsers, Action: core.ActViewUsers, Handle: serveUsers},
		{Method: "POST", Path: "/api/v1/users", Name: "user_invite", On: edge.ForUsers, Action: core.ActManageUsers, Handle: s.serveInvite},
		{Method: "PATCH", Path: "/api/v1/users/{id}", Name: "user_update", On: edge.ForUsers, Action: core.ActManageUsers, Handle: serveUpdateUser},
		{Method: "DELETE", Path: "/api/v1/users/{id}", Name: "user_remove", On: edge.ForUsers, Action: core.ActManageUsers, Handle: serveRemoveUser},
	})
}

// serveUsers handles GET /api/v1/users.
func serveUsers(c *edge.Call) {
	o, ok := c.Options()
	if !ok {
		return
	}
	search, ok := c.Search()
	if !ok {
		return
	}
	role := core.Role(c.HTTP.QueryArgs().Peek("role"))
	if role != "" && !role.Valid() {
		c.RefuseQuery("role", "must be one of %s", "owner, admin, billing, viewer")
		return
	}
	status := core.UserStatus(c.HTTP.QueryArgs().Peek("status"))
	if status != "" && status != core.UserInvited && status != core.UserActive && status != core.UserDisabled {
		c.RefuseQuery("status", "must be one of %s", "invited, active, disabled")
		return
	}
	ask := &license.ListUsers{Cursor: o.Cursor, Limit: o.Limit, Search: search, Role: role, Status: status}
	if list, ok := edge.Read(c, license.QueryUsers, ask, o); ok {
		c.Send(fasthttp.StatusOK, wire.NewPage(list.Items, list.Next, wire.ShowUser))
	}
}

// serveInvite handles POST /api/v1/users: it mails an invitation. If the user was invited
// before but has not joined yet, it sends a new one (200).
func (s *Service) serveInvite(c *edge.Call) {
	var in struct {
		Email *string   `json:"email"`
		Name  *string   `json:"name"`
		Role  core.Role `json:"role"`
	}
	if !c.Decode(&in) {
		return
	}
	var w problem.Fields
	email := w.Email(in.Email)
	w.Check(in.Name == nil || core.ValidatePersonName(*in.Name) != nil, "name", core.ErrPersonName.Error())
	w.Check(!in.Role.Valid(), "role", "must be owner, admin, billing or viewer")
	if !c.Valid(w) {
		return
	}
	id := accounts.NewUserID()
	if !s.countInvitation(c) {
		return
	}
	result, ok := edge.Do(c, license.OpPutUser, &license.PutUser{
		By: c.By(), ID: id, Email: email, Name: *in.Name, Role: in.Role, Language: c.NewUsersLanguage(),
		Mail: accounts.NewMail(c.Shard, core.TokenInvite),
	})
	switch {
	case !ok:
		s.invitations.Refund(c.Tenant)
	case result.User.ID == id:
		c.Send(fasthttp.StatusCreated, wire.ShowUser(&result.User))
	default:
		c.Send(fasthttp.StatusOK, wire.ShowUser(&result.User))
	}
}

// countInvitation counts one against the account's daily limit. If it returns false, the refusal has been sent.
func (s *Service) countInvitation(c *edge.Call) bool {
	take := func(users int64) time.Duration {
		return s.invitations.Take(c.Tenant, core.InvitesPerUser*int(users), core.InviteWindow, c.Shard.Now())
	}
	wait := take(core.MaxUsers)
	if wait > 0 { // it may have room for more users
		limits, ok := edge.Read(c, license.QueryLimits, &license.GetLimits{}, edge.ListOptions{})
		if !ok {
			return false
		}
		wait = take(max(core.MaxUsers, limits.Sizes[core.SizeUsers].Max))
	}
	if wait > 0 {
		c.Refuse(&problem.Problem{Code: core.RateLimited, Detail: "too many invitations in one day", RetryIn: problem.WholeSeconds(wait)})
	}
	return wait == 0
}

// serveUpdateUser handles PATCH /api/v1/users/{id}.
func serveUpdateUser(c *edge.Call) {
	var in struct {
		Name   *string          `json:"name"`
		Role   *core.Role       `json:"role"`
		Status *core.UserStatus `json:"status"`
		TOTP   *bool            `json:"totp"`
		SSO    *bool            `json:"sso"`
	}
	if !c.Decode(&in) {
		return
	}
	update := &license.UpdateUser{By: c.By(), ID: core.UserID(c.PathID)}
	var w problem.Fields
	if in.Name != nil {
		update.Name = *in.Name
		w.Check(core.ValidatePersonName(update.Name) != nil, "name", core.ErrPersonName.Error())
	}
	if in.Role != nil {
		update.Role = *in.Role
		w.Check(!update.Role.Valid(), "role", "must be owner, admin, billing or viewer")
	}
	if in.Status != nil {
		update.Status = *in.Status
		w.Check(update.Status != core.UserActive && update.Status != core.UserDisabled, "status", "must be active or disabled")
	}
	if in.TOTP != nil {
		update.DropFactor = !*in.TOTP
		w.Check(*in.TOTP, "totp", "may only be false: people set up a second factor themselves")
	}
	if in.SSO != nil {
		update.DropIdentity = !*in.SSO
		w.Check(*in.SSO, "sso", "may only be false: people are bound by their first single sign-on")
	}
	if !c.Valid(w) {
		return
	}
	if result, ok := edge.Do(c, license.OpUpdateUser, update); ok {
		c.Send(fasthttp.StatusOK, wire.ShowUser(&result.User))
	}
}

// serveRemoveUser handles DELETE /api/v1/users/{id}.
func serveRemoveUser(c *edge.Call) {
	if _, ok := edge.Do(c, license.OpRemoveUser, &license.RemoveUser{By: c.By(), ID: core.UserID(c.PathID)}); ok {
		c.Done()
	}
}
