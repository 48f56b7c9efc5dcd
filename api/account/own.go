package account

import (
	"encoding/json"
	"math"
	"time"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/accounts"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// servePreferences handles PATCH /api/v1/me. Omitted members remain unchanged.
func servePreferences(c *edge.Call) {
	var in struct {
		Language   *core.Language `json:"language"`
		WeeklyMail *bool          `json:"weekly_mail"`
	}
	if !c.Decode(&in) {
		return
	}
	set := &license.SetPreferences{By: c.By()}
	var w problem.Fields
	if in.Language != nil {
		set.Language = *in.Language
		w.Check(!set.Language.Valid(), "language", "must be en or de")
	}
	if in.WeeklyMail != nil {
		set.SetWeeklyMail, set.WeeklyMail = true, *in.WeeklyMail
	}
	if !c.Valid(w) {
		return
	}
	if result, ok := edge.Do(c, license.OpSetPreferences, set); ok {
		c.Send(fasthttp.StatusOK, wire.ShowUser(&result.User))
	}
}

// accountRoutes returns the routes for a user's own account, and for how an account's users log in.
func (s *Service) accountRoutes() []edge.Route {
	const own, view, manage = core.ActOwnAccount, core.ActViewSettings, core.ActManageSettings
	return []edge.Route{
		{Method: "PATCH", Path: "/api/v1/me", Name: "preferences", On: edge.ForUsers, Action: own, Handle: servePreferences},
		{Method: "POST", Path: problem.PathFactor, Name: "totp_begin", On: edge.ForUsers, Action: own, Handle: serveBeginFactor},
		{Method: "DELETE", Path: problem.PathFactor, Name: "totp_remove", On: edge.ForUsers, Action: own, Handle: s.serveRemoveFactor},
		{Method: "POST", Path: "/api/v1/me/totp/confirm", Name: "totp_confirm", On: edge.ForUsers, Action: own, Handle: serveConfirmFactor},
		{Method: "POST", Path: "/api/v1/me/password", Name: "password_change", On: edge.ForUsers, Action: own, Handle: s.serveChangePassword},
		{Method: "POST", Path: problem.PathConfirm, Name: "confirm", On: edge.ForUsers, Action: own, Handle: s.serveConfirm},
		{Method: "GET", Path: "/api/v1/me/sessions", Name: "sessions", On: edge.ForUsers, Action: own, Handle: serveSessions},
		{Method: "DELETE", Path: "/api/v1/me/sessions", Name: "sessions_end", On: edge.ForUsers, Action: own, Handle: serveEndSessions},
		{Method: "DELETE", Path: "/api/v1/me/sessions/{id}", Name: "session_end", On: edge.ForUsers, Action: own, Handle: serveEndSessions},
		{Method: "GET", Path: "/api/v1/settings/login", Name: "login_rules", On: edge.ForUsers, Action: view, Handle: serveLoginRules},
		{Method: "PATCH", Path: "/api/v1/settings/login", Name: "login_rules_change", On: edge.ForUsers, Action: manage, Handle: serveChangeLoginRules},
	}
}

// serveBeginFactor handles POST /api/v1/me/totp.
func serveBeginFactor(c *edge.Call) {
	secret, url, written, err := accounts.BeginFactor(c.Context(), c.Shard, c.Tenant, c.By(), &c.User.User)
	if c.Changed(written, err) {
		c.Send(fasthttp.StatusOK, struct {
			Secret string `json:"secret"`
			URL    string `json:"otpauth_url"`
		}{secret, url})
	}
}

// serveConfirmFactor handles POST /api/v1/me/totp/confirm.
func serveConfirmFactor(c *edge.Call) {
	var in struct {
		Code *string `json:"code"`
	}
	if !c.Decode(&in) {
		return
	}
	var w problem.Fields
	w.Check(in.Code == nil || len(*in.Code) != 6, "code", "must be a code of six digits")
	if !c.Valid(w) {
		return
	}
	result, written, err := accounts.ConfirmFactor(c.Context(), c.Shard, c.Tenant, c.By(), c.User, *in.Code)
	if c.Changed(written, err) {
		c.Remember(&c.User.User)
		c.Send(fasthttp.StatusOK, wire.ShowUser(&result.User))
	}
}

// serveRemoveFactor handles DELETE /api/v1/me/totp. A second factor that has not been
// confirmed yet can be removed without proof of identity.
func (s *Service) serveRemoveFactor(c *edge.Call) {
	active := c.User.User.SecondFactor
	if active && !s.proved(c) {
		return
	}
	if _, ok := edge.Do(c, license.OpSecondFactor, &license.SecondFactor{By: c.By()}); ok {
		if active {
			c.Remember(&c.User.User)
		}
		c.Done()
	}
}

// proved checks the proof of identity in the body, in addition to the session. If it returns
// false, the refusal has been sent.
func (s *Service) proved(c *edge.Call) bool {
	var in struct {
		Code     string        `json:"code"`
		Password edge.Password `json:"password"`
	}
	if !c.DecodeOptional(&in) {
		return false
	}
	var w problem.Fields
	w.Check((in.Code == "") == (in.Password == ""), "code", "is wanted, or password in its place")
	w.Check(len(in.Password) > core.MaxPasswordBytes, "password", problem.Words[core.WhyOtherPassword])
	if !c.Valid(w) || !s.mayProve(c) {
		return false
	}
	_, ok, err := accounts.Proves(c.Context(), c.Shard, c.Tenant, &c.User.User, accounts.Credentials{Code: in.Code, Password: string(in.Password), Address: c.Address()})
	if err != nil {
		c.Fail(err)
		return false
	}
	w.Check(!ok && in.Code != "", "code", problem.Words[core.WhyOtherCode])
	w.Check(!ok && in.Code == "", "password", problem.Words[core.WhyOtherPassword])
	return c.Valid(w)
}

// mayProve limits attempts to prove one's identity within a session. If it returns false, the
// refusal has been sent.
func (s *Service) mayProve(c *edge.Call) bool {
	wait := s.proofs.Take(c.Tenant, c.User.User.ID, time.Now())
	if wait > 0 {
		c.Refuse(&problem.Problem{Code: core.RateLimited, Detail: "too many attempts; wait", RetryIn: problem.WholeSeconds(wait)})
	}
	return wait <= 0
}

// serveConfirm handles POST /api/v1/me/confirm: for a while the session may do what a session alone
// is not enough for.
func (s *Service) serveConfirm(c *edge.Call) {
	var in struct {
		Password *edge.Password   `json:"password"`
		Passkey  *json.RawMessage `json:"passkey"`
	}
	if !c.Decode(&in) {
		return
	}
	var w problem.Fields
	w.Check((in.Password == nil) == (in.Passkey == nil), "password", "is wanted, or passkey in its place")
	w.Check(in.Password != nil && len(*in.Password) > core.MaxPasswordBytes, "password", problem.Words[core.WhyOtherPassword])
	if !c.Valid(w) || in.Password != nil && !s.mayProve(c) {
		return
	}
	var r *license.UserResult
	var written shard.Written
	var err error
	if in.Password != nil {
		r, written, err = accounts.Confirm(c.Context(), c.Shard, c.Tenant, c.By(), &c.User.User, string(*in.Password))
	} else {
		r, written, err = accounts.ConfirmByPasskey(c.Context(), c.Shard, c.Tenant, c.By(), browserAt(c), *in.Passkey)
	}
	if c.Changed(written, err) {
		c.Send(fasthttp.StatusOK, struct {
			Until *string `json:"confirmed_until"`
		}{wire.TimeText(r.Session.ConfirmedMillis + core.FreshLogin.Milliseconds())})
	}
}

// serveChangePassword handles POST /api/v1/me/password.
func (s *Service) serveChangePassword(c *edge.Call) {
	var in struct {
		Old      *edge.Password `json:"old_password"`
		Password *edge.Password `json:"password"`
	}
	if !c.Decode(&in) {
		return
	}
	var w problem.Fields
	w.Check(in.Old == nil, "old_password", "is missing")
	w.Check(in.Old != nil && len(*in.Old) > core.MaxPasswordBytes, "old_password", problem.Words[core.WhyOtherPassword])
	w.Check(in.Password == nil || core.ValidatePassword(string(*in.Password), c.User.User.Email) != nil, "password", core.ErrPassword.Error())
	if !c.Valid(w) || !s.mayProve(c) {
		return
	}
	result, written, err := accounts.ChangePassword(c.Context(), c.Shard, c.Tenant, c.By(), &c.User.User, string(*in.Old), string(*in.Password))
	if c.Changed(written, err) {
		c.Remember(&c.User.User)
		c.Send(fasthttp.StatusOK, wire.ShowUser(&result.User))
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
		wire.TimeText(s.Session.IssuedMillis), wire.TimeText(s.Session.SeenMillis), wire.TimeText(s.Session.ExpiresMillis),
	}
}

// serveSessions handles GET /api/v1/me/sessions.
func serveSessions(c *edge.Call) {
	o, ok := c.Options()
	if !ok {
		return
	}
	if list, ok := edge.Read(c, license.QuerySessions, &license.ListSessions{Session: c.Session, NowMillis: c.Shard.Now().UnixMilli()}, o); ok {
		c.Send(fasthttp.StatusOK, wire.NewPage(list.Items, "", showSession))
	}
}

// serveEndSessions handles DELETE /api/v1/me/sessions/{id}, and without an id for all others.
func serveEndSessions(c *edge.Call) {
	if _, ok := edge.Do(c, license.OpEndSessions, &license.EndSessions{By: c.By(), ID: string(c.PathID)}); ok {
		c.Done()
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
func serveLoginRules(c *edge.Call) {
	o, ok := c.Options()
	if !ok {
		return
	}
	if r, ok := edge.Read(c, license.QueryLoginRules, &license.GetLoginRules{}, o); ok {
		c.Send(fasthttp.StatusOK, showLoginRules(&r.Rules))
	}
}

// serveChangeLoginRules handles PATCH /api/v1/settings/login. Omitted members remain unchanged.
func serveChangeLoginRules(c *edge.Call) {
	var in struct {
		SessionMinutes *int64 `json:"session_minutes"`
		IdleMinutes    *int64 `json:"idle_minutes"`
		RequireTOTP    *bool  `json:"require_totp"`
	}
	if !c.Decode(&in) {
		return
	}
	minutes := func(n *int64) int64 {
		if n == nil {
			return 0
		}
		return max(1, max(0, min(*n, math.MaxInt32))*60_000) // the machine refuses what is out of bounds
	}
	set := &license.SetLoginRules{By: c.By(), LifeMillis: minutes(in.SessionMinutes), IdleMillis: minutes(in.IdleMinutes), KeepFactor: in.RequireTOTP == nil}
	set.NeedsFactor = in.RequireTOTP != nil && *in.RequireTOTP
	if _, ok := edge.Do(c, license.OpLoginRules, set); !ok {
		return
	}
	if r, ok := edge.Read(c, license.QueryLoginRules, &license.GetLoginRules{}, edge.ListOptions{Read: shard.ReadOptions{Linearizable: true}}); ok {
		c.Send(fasthttp.StatusOK, showLoginRules(&r.Rules))
	}
}
