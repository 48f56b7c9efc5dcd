package api

import (
	"encoding/json"
	"math"
	"time"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/accounts"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

const (
	pathFactor  = "/api/v1/me/totp"
	pathConfirm = "/api/v1/me/confirm"
)

// accountRoutes returns the routes for a user's own account, and for how an account's users log in.
func accountRoutes() []route {
	const own, view, manage = core.ActOwnAccount, core.ActViewSettings, core.ActManageSettings
	return []route{
		{method: "PATCH", path: "/api/v1/me", name: "preferences", on: forUsers, action: own, handle: (*call).servePreferences},
		{method: "POST", path: pathFactor, name: "totp_begin", on: forUsers, action: own, handle: (*call).serveBeginFactor},
		{method: "DELETE", path: pathFactor, name: "totp_remove", on: forUsers, action: own, handle: (*call).serveRemoveFactor},
		{method: "POST", path: "/api/v1/me/totp/confirm", name: "totp_confirm", on: forUsers, action: own, handle: (*call).serveConfirmFactor},
		{method: "POST", path: "/api/v1/me/password", name: "password_change", on: forUsers, action: own, handle: (*call).serveChangePassword},
		{method: "POST", path: pathConfirm, name: "confirm", on: forUsers, action: own, handle: (*call).serveConfirm},
		{method: "GET", path: "/api/v1/me/sessions", name: "sessions", on: forUsers, action: own, handle: (*call).serveSessions},
		{method: "DELETE", path: "/api/v1/me/sessions", name: "sessions_end", on: forUsers, action: own, handle: (*call).serveEndSessions},
		{method: "DELETE", path: "/api/v1/me/sessions/{id}", name: "session_end", on: forUsers, action: own, handle: (*call).serveEndSessions},
		{method: "GET", path: "/api/v1/settings/login", name: "login_rules", on: forUsers, action: view, handle: (*call).serveLoginRules},
		{method: "PATCH", path: "/api/v1/settings/login", name: "login_rules_change", on: forUsers, action: manage, handle: (*call).serveChangeLoginRules},
	}
}

// serveBeginFactor handles POST /api/v1/me/totp.
func (c *call) serveBeginFactor() {
	secret, url, written, err := accounts.BeginFactor(c.context(), c.server.shard, c.tenant, c.by(), &c.user.User)
	if c.changed(written, err) {
		c.send(fasthttp.StatusOK, struct {
			Secret string `json:"secret"`
			URL    string `json:"otpauth_url"`
		}{secret, url})
	}
}

// serveConfirmFactor handles POST /api/v1/me/totp/confirm.
func (c *call) serveConfirmFactor() {
	var in struct {
		Code *string `json:"code"`
	}
	if !c.decode(&in) {
		return
	}
	var w fieldErrors
	w.check(in.Code == nil || len(*in.Code) != 6, "code", "must be a code of six digits")
	if !c.valid(w) {
		return
	}
	result, written, err := accounts.ConfirmFactor(c.context(), c.server.shard, c.tenant, c.by(), c.user, *in.Code)
	if c.changed(written, err) {
		c.remember(&c.user.User)
		c.send(fasthttp.StatusOK, showUser(&result.User))
	}
}

// serveRemoveFactor handles DELETE /api/v1/me/totp. A second factor that has not been
// confirmed yet can be removed without proof of identity.
func (c *call) serveRemoveFactor() {
	active := c.user.User.SecondFactor
	if active && !c.proved() {
		return
	}
	if _, ok := do(c, license.OpSecondFactor, &license.SecondFactor{By: c.by()}); ok {
		if active {
			c.remember(&c.user.User)
		}
		c.done()
	}
}

// proved checks the proof of identity in the body, in addition to the session. If it returns
// false, the refusal has been sent.
func (c *call) proved() bool {
	var in struct {
		Code     string   `json:"code"`
		Password password `json:"password"`
	}
	if !c.decodeOptional(&in) {
		return false
	}
	var w fieldErrors
	w.check((in.Code == "") == (in.Password == ""), "code", "is wanted, or password in its place")
	w.check(len(in.Password) > core.MaxPasswordBytes, "password", words[core.WhyOtherPassword])
	if !c.valid(w) || !c.mayProve() {
		return false
	}
	_, ok, err := accounts.Proves(c.context(), c.server.shard, c.tenant, &c.user.User, accounts.Credentials{Code: in.Code, Password: string(in.Password), Address: c.address()})
	if err != nil {
		c.fail(err)
		return false
	}
	w.check(!ok && in.Code != "", "code", words[core.WhyOtherCode])
	w.check(!ok && in.Code == "", "password", words[core.WhyOtherPassword])
	return c.valid(w)
}

// mayProve limits attempts to prove one's identity within a session. If it returns false, the
// refusal has been sent.
func (c *call) mayProve() bool {
	wait := c.server.proofs.take(c.tenant, c.user.User.ID, time.Now())
	if wait > 0 {
		c.refuse(&problem{code: core.RateLimited, detail: "too many attempts; wait", retryIn: wholeSeconds(wait)})
	}
	return wait <= 0
}

// serveConfirm handles POST /api/v1/me/confirm: for a while the session may do what a session alone
// is not enough for.
func (c *call) serveConfirm() {
	var in struct {
		Password *password        `json:"password"`
		Passkey  *json.RawMessage `json:"passkey"`
	}
	if !c.decode(&in) {
		return
	}
	var w fieldErrors
	w.check((in.Password == nil) == (in.Passkey == nil), "password", "is wanted, or passkey in its place")
	w.check(in.Password != nil && len(*in.Password) > core.MaxPasswordBytes, "password", words[core.WhyOtherPassword])
	if !c.valid(w) || in.Password != nil && !c.mayProve() {
		return
	}
	var r *license.UserResult
	var written shard.Written
	var err error
	if in.Password != nil {
		r, written, err = accounts.Confirm(c.context(), c.server.shard, c.tenant, c.by(), &c.user.User, string(*in.Password))
	} else {
		r, written, err = accounts.ConfirmByPasskey(c.context(), c.server.shard, c.tenant, c.by(), c.browserAt(), *in.Passkey)
	}
	if c.changed(written, err) {
		c.send(fasthttp.StatusOK, struct {
			Until *string `json:"confirmed_until"`
		}{timeText(r.Session.ConfirmedMillis + core.FreshLogin.Milliseconds())})
	}
}

// serveChangePassword handles POST /api/v1/me/password.
func (c *call) serveChangePassword() {
	var in struct {
		Old      *password `json:"old_password"`
		Password *password `json:"password"`
	}
	if !c.decode(&in) {
		return
	}
	var w fieldErrors
	w.check(in.Old == nil, "old_password", "is missing")
	w.check(in.Old != nil && len(*in.Old) > core.MaxPasswordBytes, "old_password", words[core.WhyOtherPassword])
	w.check(in.Password == nil || core.ValidatePassword(string(*in.Password), c.user.User.Email) != nil, "password", core.ErrPassword.Error())
	if !c.valid(w) || !c.mayProve() {
		return
	}
	result, written, err := accounts.ChangePassword(c.context(), c.server.shard, c.tenant, c.by(), &c.user.User, string(*in.Old), string(*in.Password))
	if c.changed(written, err) {
		c.remember(&c.user.User)
		c.send(fasthttp.StatusOK, showUser(&result.User))
	}
}

// shownSession is one of a user's sessions.
type shownSession struct {
	ID        string  `json:"id"`
	Current   bool    `json:"current"`
	Address   string  `json:"address"`
	Browser   string  `json:"browser"`
	SSO       bool    `json:"sso"`
	CreatedAt *string `json:"created_at"`
	SeenAt    *string `json:"last_seen_at"`
	ExpiresAt *string `json:"expires_at"`
}

func showSession(s *license.ListedSession) shownSession {
	return shownSession{
		s.ID, s.Current, s.Session.Address, s.Session.Browser, s.Session.SSO,
		timeText(s.Session.IssuedMillis), timeText(s.Session.SeenMillis), timeText(s.Session.ExpiresMillis),
	}
}

// serveSessions handles GET /api/v1/me/sessions.
func (c *call) serveSessions() {
	o, ok := c.options()
	if !ok {
		return
	}
	if list, ok := read(c, license.QuerySessions, &license.ListSessions{Session: c.session, NowMillis: c.server.shard.Now().UnixMilli()}, o); ok {
		c.send(fasthttp.StatusOK, newPage(list.Items, "", showSession))
	}
}

// serveEndSessions handles DELETE /api/v1/me/sessions/{id}, and without an id for all others.
func (c *call) serveEndSessions() {
	if _, ok := do(c, license.OpEndSessions, &license.EndSessions{By: c.by(), ID: string(c.pathID)}); ok {
		c.done()
	}
}

// shownLoginRules say how an account's users log in.
type shownLoginRules struct {
	SessionMinutes int64 `json:"session_minutes"`
	IdleMinutes    int64 `json:"idle_minutes"`
	RequireTOTP    bool  `json:"require_totp"`
}

func showLoginRules(r *license.LoginRules) shownLoginRules {
	return shownLoginRules{r.LifeMillis / 60_000, r.IdleMillis / 60_000, r.FactorSinceMillis > 0}
}

// serveLoginRules handles GET /api/v1/settings/login.
func (c *call) serveLoginRules() {
	o, ok := c.options()
	if !ok {
		return
	}
	if r, ok := read(c, license.QueryLoginRules, &license.GetLoginRules{}, o); ok {
		c.send(fasthttp.StatusOK, showLoginRules(&r.Rules))
	}
}

// serveChangeLoginRules handles PATCH /api/v1/settings/login. Omitted members remain unchanged.
func (c *call) serveChangeLoginRules() {
	var in struct {
		SessionMinutes *int64 `json:"session_minutes"`
		IdleMinutes    *int64 `json:"idle_minutes"`
		RequireTOTP    *bool  `json:"require_totp"`
	}
	if !c.decode(&in) {
		return
	}
	minutes := func(n *int64) int64 {
		if n == nil {
			return 0
		}
		return max(1, max(0, min(*n, math.MaxInt32))*60_000) // the machine refuses what is out of bounds
	}
	set := &license.SetLoginRules{By: c.by(), LifeMillis: minutes(in.SessionMinutes), IdleMillis: minutes(in.IdleMinutes), KeepFactor: in.RequireTOTP == nil}
	set.NeedsFactor = in.RequireTOTP != nil && *in.RequireTOTP
	if _, ok := do(c, license.OpLoginRules, set); !ok {
		return
	}
	if r, ok := read(c, license.QueryLoginRules, &license.GetLoginRules{}, listOptions{read: shard.ReadOptions{Linearizable: true}}); ok {
		c.send(fasthttp.StatusOK, showLoginRules(&r.Rules))
	}
}
