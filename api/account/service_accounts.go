package account

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"
	"uuid"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
)

// serviceAccountRoutes returns the routes for a tenant's service accounts.
func serviceAccountRoutes() []edge.Route {
	const all, one, manage = "/api/v1/service-accounts", "/api/v1/service-accounts/{id}", core.ActManageUsers
	return []edge.Route{
		{Method: "GET", Path: all, Name: "service_accounts", On: edge.ForUsers, Action: core.ActViewUsers, Handle: serveServiceAccounts},
		{Method: "POST", Path: all, Name: "service_account_create", On: edge.ForUsers, Action: manage, Handle: serveCreateService},
		{Method: "PATCH", Path: one, Name: "service_account_update", On: edge.ForUsers, Action: manage, Handle: serveChangeService},
		{Method: "DELETE", Path: one, Name: "service_account_revoke", On: edge.ForUsers, Action: manage, Handle: serveRevokeService},
		{Method: "POST", Path: one + "/rotate", Name: "service_account_rotate", On: edge.ForUsers, Action: manage, Handle: serveRotateService},
		{Method: "POST", Path: "/api/v1/login/screen", Name: "login_screen", On: edge.ForUsers, Action: core.ActViewEvents, Handle: serveScreenLogin},
	}
}

// shownService is a service account in replies.
type shownService struct {
	ID         core.KeyID  `json:"id"`
	Name       string      `json:"name"`
	Role       core.Role   `json:"role"`
	Scopes     []string    `json:"scopes"`
	Status     string      `json:"status"`
	Networks   []string    `json:"allowed_ip_ranges"`
	CreatedAt  *string     `json:"created_at"`
	CreatedBy  *shownMaker `json:"created_by"`
	RotatedAt  *string     `json:"rotated_at"`
	RotatedBy  *shownMaker `json:"rotated_by"`
	Previous   *string     `json:"previous_valid_until"`
	ExpiresAt  *string     `json:"expires_at"`
	LastUsedAt *string     `json:"last_used_at"`
	Token      string      `json:"token,omitempty"` // only when it is new
}

// shownMaker is a user who was shown a token. One who has been removed has no address.
type shownMaker struct {
	ID    core.UserID `json:"id"`
	Email string      `json:"email,omitempty"`
}

func showMaker(id core.UserID, email string) *shownMaker {
	if id == "" {
		return nil
	}
	return &shownMaker{id, email}
}

func showService(c *edge.Call, l *license.ListedServiceAccount, token string) shownService {
	a := &l.Account
	k := wire.ShowKey(&license.KeyState{Key: a.Key, LastUsedMillis: a.UsedMillis}, c.Shard.Now().UnixMilli())
	return shownService{
		ID: k.ID, Name: k.AppName, Role: a.Role, Status: k.Status, Networks: k.Networks, ExpiresAt: k.ExpiresAt, LastUsedAt: k.LastUsedAt,
		CreatedAt: k.CreatedAt, CreatedBy: showMaker(a.CreatedBy, l.Creator),
		RotatedAt: k.RotatedAt, RotatedBy: showMaker(a.RotatedBy, l.Rotator), Previous: k.Previous, Token: token, Scopes: append([]string{}, a.Scopes...),
	}
}

// serveServiceAccounts handles GET /api/v1/service-accounts. They all fit on one page.
func serveServiceAccounts(c *edge.Call) {
	o, ok := c.Options()
	if !ok {
		return
	}
	list, ok := edge.Read(c, license.QueryServiceAccounts, &license.ListServiceAccounts{}, o)
	if !ok {
		return
	}
	c.Send(fasthttp.StatusOK, wire.NewPage(list.Items, "", func(l *license.ListedServiceAccount) shownService { return showService(c, l, "") }))
}

// serviceRequest is the body of PATCH /api/v1/service-accounts/{id}, and part of that of a new one.
type serviceRequest struct {
	Role     *core.Role `json:"role"`
	Scopes   *[]string  `json:"scopes"`
	Days     *int64     `json:"expires_in_days"`
	Networks *[]string  `json:"allowed_ip_ranges"`
}

// change returns what is requested. Errors are added to w.
func (r *serviceRequest) change(c *edge.Call, w *problem.Fields) *license.ChangeServiceAccount {
	restrictions, _ := (&restrictionsRequest{Networks: r.Networks}).restrictions(w)
	change := &license.ChangeServiceAccount{By: c.By(), ID: core.KeyID(c.PathID), Networks: restrictions.Networks, SetNetworks: r.Networks != nil}
	if r.Role != nil {
		change.Role = *r.Role
		w.Check(!r.Role.Valid() || *r.Role == core.RoleOwner, "role", "must be admin, billing or viewer")
	}
	if r.Scopes != nil {
		change.Scopes = slices.Compact(slices.Sorted(slices.Values(*r.Scopes)))
		names := strings.Join(slices.Sorted(maps.Keys(core.ServiceScopes)), ", ")
		unknown := slices.ContainsFunc(change.Scopes, func(s string) bool { return core.ServiceScopes[s] == nil })
		w.Check(len(change.Scopes) == 0 || unknown, "scopes", "must name a scope: %s", names)
	}
	if r.Days != nil {
		w.Check(*r.Days < 1 || *r.Days > core.MaxKeyDays, "expires_in_days", "must be 1 to %d", core.MaxKeyDays)
		change.ExpiresMillis = c.Shard.Now().Truncate(time.Second).Add(time.Duration(*r.Days) * 24 * time.Hour).UnixMilli()
	}
	return change
}

// serveCreateService handles POST /api/v1/service-accounts.
func serveCreateService(c *edge.Call) {
	var in struct {
		Name string `json:"name"`
		serviceRequest
	}
	if !c.Decode(&in) {
		return
	}
	var w problem.Fields
	w.Check(core.ValidateID(in.Name) != nil, "name", core.ErrID.Error())
	w.Check(in.Role == nil, "role", "is missing")
	in.Days = cmp.Or(in.Days, new(int64(core.DefaultServiceDays)))
	asked := in.change(c, &w)
	if !c.Valid(w) {
		return
	}
	token := secrets.NewServiceToken()
	result, ok := edge.Do(c, license.OpPutServiceAccount, &license.PutServiceAccount{
		By: c.By(), ID: core.KeyID("service-" + uuid.UUID(edge.NewUUID(c.Shard.Now())).String()), Hash: secrets.HashToken(token),
		Name: in.Name, Role: asked.Role, Scopes: asked.Scopes, Networks: asked.Networks, ExpiresMillis: asked.ExpiresMillis,
	})
	if ok {
		c.Send(fasthttp.StatusCreated, showService(c, &result.Listed, token))
	}
}

// serveChangeService handles PATCH /api/v1/service-accounts/{id}.
func serveChangeService(c *edge.Call) {
	var in serviceRequest
	if !c.Decode(&in) {
		return
	}
	var w problem.Fields
	change := in.change(c, &w)
	if !c.Valid(w) {
		return
	}
	if result, ok := edge.Do(c, license.OpChangeServiceAccount, change); ok {
		c.Send(fasthttp.StatusOK, showService(c, &result.Listed, ""))
	}
}

// serveRotateService handles POST /api/v1/service-accounts/{id}/rotate.
func serveRotateService(c *edge.Call) {
	overlap, ok := overlapOf(c)
	if !ok {
		return
	}
	token := secrets.NewServiceToken()
	rotate := &license.RotateKey{By: c.By(), ID: core.KeyID(c.PathID), Hash: secrets.HashToken(token), OverlapMillis: overlap.Milliseconds()}
	if result, ok := edge.Do(c, license.OpRotateServiceAccount, rotate); ok {
		c.Send(fasthttp.StatusOK, showService(c, &result.Listed, token))
	}
}

// serveRevokeService handles DELETE /api/v1/service-accounts/{id}.
func serveRevokeService(c *edge.Call) {
	if _, ok := edge.Do(c, license.OpRevokeServiceAccount, &license.RevokeServiceAccount{By: c.By(), ID: core.KeyID(c.PathID)}); ok {
		c.Done()
	}
}

// screenLife is the longest that browsers keep a cookie (RFC 6265bis, 5.5).
const screenLife = 400 * 24 * time.Hour

// serveScreenLogin handles POST /api/v1/login/screen: it puts a service account's token into the browser's cookie, so that
// a screen on a wall stays logged in. Who may do more than a viewer logs in by the tenant's rules.
func serveScreenLogin(c *edge.Call) {
	if !c.ByService() || c.User.User.Role != core.RoleViewer {
		c.Refuse(&problem.Problem{Code: core.ForbiddenRole, Layer: core.LayerScope, Detail: "a screen takes the token of a service account with the role viewer"})
		return
	}
	token, _ := c.SessionToken()
	c.SetCookie(c.URLs.CookieName(), token, screenLife)
	c.Done()
}
