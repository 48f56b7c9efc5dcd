package admin

import (
	"cmp"
	"errors"
	"net/http"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/cloudlicenses/cloudlicenses/api/body"
	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/notify"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/accounts"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// Routes that take tokens, or write the audit log, in their own way.
const (
	patternJoin    = "POST /v1/cluster/join"
	patternUpgrade = "POST /v1/cluster/upgrade"
	patternRemove  = "POST /v1/cluster/remove"
	patternRevoke  = "POST /v1/tokens/{token}/revoke"
	PatternLogIn   = "POST /v1/login"
	PatternLogOut  = "POST /v1/logout"

	PatternOpenID       = "POST /v1/login/openid"
	PatternOpenIDFinish = "POST /v1/login/openid/finish"
)

// mends reports whether the route is one that a cluster without a leader needs.
func (c *Call) mends() bool {
	return c.R.Pattern == patternJoin || c.R.Pattern == patternUpgrade || c.R.Pattern == patternRemove
}

// ownSession reports whether a route takes every token that is in force.
func ownSession(pattern string) bool { return pattern == PatternLogIn || pattern == PatternLogOut }

// forOperators requires a token with the scope all for a third-party handler.
func (s *Server) forOperators(h http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		c := s.newCall(w, r)
		p := c.identified()
		if p == nil {
			p = c.authorized([]string{directory.ScopeAll})
		}
		if p != nil {
			c.Refuse(p)
			return
		}
		h.ServeHTTP(w, r)
	})
}

// identified finds out which operator calls.
func (c *Call) identified() *problem.Problem {
	scheme, text, _ := strings.Cut(c.R.Header.Get("Authorization"), " ")
	if !strings.EqualFold(scheme, "bearer") || text == "" {
		return tokenProblem(core.Unauthenticated, "send Authorization: Bearer <admin token>")
	}
	reads := c.R.Method == http.MethodGet || c.R.Method == http.MethodHead
	switches := c.R.Pattern == patternUpgrade && c.server.cfg.Node.AwaitedSwitch() != nil
	unjoined := reads || c.R.Pattern == patternJoin || switches // all that works before the node has joined its cluster
	if unjoined {
		c.awaitStart()
	}
	t, err := accounts.Operator(c.R.Context(), c.server.shard, text, unjoined || c.mends() && c.server.shard.Secrets() != nil)
	switch {
	case errors.Is(err, shard.ErrNoSecrets):
		return edge.ErrNotReady
	case err != nil:
		return c.problemOf(err)
	}
	session, now := t.Session(secrets.HashToken(text)), c.server.shard.Now().UnixMilli()
	switch {
	case t.Name == "":
		return tokenProblem(core.Unauthenticated, "the admin token is wrong")
	case t.RevokedMillis != 0:
		return tokenProblem(core.KeyRevoked, "the admin token %s was revoked: ask another operator for a new one", t.Name)
	case t.ExpiresMillis != 0 && now >= t.ExpiresMillis:
		return tokenProblem(core.KeyExpired, "the admin token %s has expired: ask another operator for a new one", t.Name)
	case session != nil && !session.Open(now):
		return tokenProblem(core.Unauthenticated, "the session has expired: log in again")
	}
	c.operator, c.session = t, session
	if session != nil {
		c.person, err = accounts.PersonOf(c.server.shard, t, session)
	}
	if err != nil {
		return c.problemOf(err)
	}
	return nil
}

const (
	// startPatience is for how long after its start a node that hasn't joined its cluster lets requests wait.
	startPatience = 2 * time.Second
	startPoll     = 20 * time.Millisecond
)

// awaitStart keeps a request right after an ordinary restart from seeing what looks like an outage.
func (c *Call) awaitStart() {
	for c.server.shard.Secrets() == nil && time.Since(c.server.started) < startPatience && c.R.Context().Err() == nil {
		time.Sleep(startPoll)
	}
}

// name returns who calls: a person who has logged in by OpenID, or else the token's name.
func (c *Call) name() string { return cmp.Or(c.person, c.operator.Name) }

// authorized checks the operator's second factor, and that the token has one of some scopes, the narrowest first.
func (c *Call) authorized(scopes []string) *problem.Problem {
	switch {
	case len(c.operator.Factor) > 0 && (c.session == nil || c.session.NeedsCode):
		p := tokenProblem(core.Unauthenticated, "the token has a second factor: send a code of it to POST /v1/login, and use the session's token")
		p.Invalid = []body.FieldError{{Pointer: "/totp", Detail: "is missing"}}
		return p
	case !slices.Contains(scopes, c.operator.Scope()):
		return &problem.Problem{
			Code: core.MissingScope, Layer: core.LayerScope,
			Detail: "the admin token %s has the scope %s: this takes one with the scope %s", Args: []any{c.operator.Name, c.operator.Scope(), scopes[0]},
		}
	}
	return nil
}

// logIn handles POST /v1/login: it opens a session of a token with a second factor.
func (c *Call) logIn() error {
	var in struct {
		Code string `json:"totp"`
	}
	if err := c.decode(&in); err != nil {
		return err
	}
	if len(c.operator.Factor) == 0 || c.session != nil && !c.session.NeedsCode {
		return &problem.Problem{Code: core.InvalidField, Detail: "the token needs no code: use it as it is"}
	}
	if wait := c.server.proofs.Take(core.OperatorsAccount, core.UserID(c.operator.Name), time.Now()); wait > 0 {
		return &problem.Problem{Code: core.RateLimited, RetryIn: problem.WholeSeconds(wait), Detail: "too many codes were tried: wait"}
	}
	text, session, w, err := accounts.LogInOperator(c.R.Context(), c.server.shard, c.operator, c.session, in.Code)
	if shard.RefusedWith(err, core.Unauthenticated) {
		p := tokenProblem(core.Unauthenticated, "the code is wrong, or was used before")
		p.Invalid = []body.FieldError{{Pointer: "/totp", Detail: "is not the current code"}}
		return p
	}
	if err != nil {
		return err
	}
	c.W.Header().Set(wire.HeaderApplied, w.Applied)
	return c.Reply(http.StatusOK, openedSession{text, wire.TimeText(session.ExpiresMillis)})
}

// logOut handles POST /v1/logout, which ends the session that it comes with, if any.
func (c *Call) logOut() error {
	if c.session != nil {
		end := &directory.LogOutToken{Name: c.operator.Name, SessionHash: c.session.TokenHash}
		_, w, err := shard.DoDirectory(c.R.Context(), c.server.shard, directory.OpTokenLogOut, end)
		if err != nil {
			return err
		}
		c.W.Header().Set(wire.HeaderApplied, w.Applied)
	}
	c.W.WriteHeader(http.StatusNoContent)
	return nil
}

func tokenProblem(code core.Code, detail string, args ...any) *problem.Problem {
	return &problem.Problem{Code: code, Layer: core.LayerKey, Detail: detail, Args: args}
}

type tokenView struct {
	Name       string                 `json:"name"`
	Scope      string                 `json:"scope"`
	TOTP       bool                   `json:"totp"`
	Email      string                 `json:"email,omitempty"` // of who logs in by OpenID in its place
	Group      string                 `json:"group,omitempty"` // whose people do
	CreatedAt  *string                `json:"created_at"`
	ExpiresAt  *string                `json:"expires_at"`
	RevokedAt  *string                `json:"revoked_at"`
	LastUsedAt *string                `json:"last_used_at"`
	Sessions   []shownOperatorSession `json:"sessions"`
}

func (c *Call) showToken(t *directory.AdminToken) tokenView {
	people, _ := accounts.PeopleOf(c.server.shard, t) // there are secrets, or nobody could ask
	return tokenView{
		t.Name, t.Scope(), len(t.Factor) > 0, people.Email, people.Group, wire.TimeText(t.CreatedMillis), wire.TimeText(t.ExpiresMillis),
		wire.TimeText(t.RevokedMillis), wire.TimeText(t.UsedMillis), c.sessionsOf(t),
	}
}

// listTokens handles GET /v1/tokens.
func (c *Call) listTokens() error {
	limit, cursor, err := c.Listed()
	if err != nil {
		return err
	}
	result, fresh, err := shard.ReadDirectory(c.R.Context(), c.server.shard, directory.QueryTokens, &directory.List{Cursor: cursor, Limit: limit}, c.ReadOptions())
	if err != nil {
		return err
	}
	c.Fresh(fresh)
	return c.Reply(http.StatusOK, wire.NewPage(result.Items, result.Next, c.showToken))
}

// peopleOf returns who is to log in by OpenID in place of a new token, if anybody.
func peopleOf(email, group *string) (accounts.People, error) {
	var people accounts.People
	switch {
	case email != nil && group != nil:
		return people, problem.InvalidMember("/group", "can't be set together with email")
	case email != nil:
		var err error
		if people.Email, err = notify.NormalizeEmail(*email); err != nil {
			return people, problem.InvalidMember("/email", "must be an e-mail address")
		}
	case group != nil:
		if people.Group = *group; *group == "" || len(*group) > core.MaxSubjectLength || strings.ContainsFunc(*group, unicode.IsControl) {
			return people, problem.InvalidMember("/group", "must be 1 to %d bytes without control characters", core.MaxSubjectLength)
		}
	}
	return people, nil
}

// createToken handles POST /v1/tokens. Only its reply has the token's text.
func (c *Call) createToken() error {
	var in struct {
		Name  string  `json:"name"`
		Scope string  `json:"scope"`
		Days  *int64  `json:"expires_in_days"`
		TOTP  bool    `json:"totp"`
		Email *string `json:"email"`
		Group *string `json:"group"`
	}
	if err := c.decode(&in); err != nil {
		return err
	}
	switch {
	case core.ValidateID(in.Name) != nil:
		return problem.InvalidMember("/name", core.ErrID.Error())
	case !slices.Contains(directory.Scopes, in.Scope):
		return problem.InvalidMember("/scope", "must be monitor, backup, read or all")
	case in.Days != nil && (*in.Days < 1 || *in.Days > core.MaxKeyDays):
		return problem.InvalidMember("/expires_in_days", "must be 1 to %d", core.MaxKeyDays)
	case in.Group != nil && in.TOTP:
		return problem.InvalidMember("/totp", "is for one person, not for a group")
	}
	people, err := peopleOf(in.Email, in.Group)
	if err != nil {
		return err
	}
	request := accounts.NewToken{Name: in.Name, ReadOnly: in.Scope != directory.ScopeAll, Factor: in.TOTP, People: people}
	if narrowRoutes[in.Scope] != nil {
		request.Only = in.Scope
	}
	if in.Days != nil {
		request.Life = time.Duration(*in.Days) * 24 * time.Hour
	}
	var created *accounts.CreatedToken
	var w shard.Written
	err = c.Logged("token.create", changed(in.Name, "scope", in.Scope, "email", people.Email, "group", people.Group), func() (err error) {
		created, w, err = accounts.CreateToken(c.R.Context(), c.server.shard, request)
		return err
	})
	if err != nil {
		return err
	}
	c.W.Header().Set(wire.HeaderApplied, w.Applied)
	return c.Reply(http.StatusCreated, struct {
		tokenView
		Token     string `json:"token,omitempty"`  // nobody needs that of people who log in by OpenID
		Secret    string `json:"secret,omitempty"` // of the second factor
		SecretURL string `json:"otpauth_url,omitempty"`
	}{c.showToken(&created.AdminToken), created.Text, created.Secret, created.SecretURL})
}

// revokeToken handles POST /v1/tokens/{token}/revoke.
func (c *Call) revokeToken() error {
	revoke := &directory.RevokeToken{Name: c.R.PathValue("token"), AtMillis: c.server.shard.Now().UnixMilli()}
	var revoked *directory.TokenResult
	var w shard.Written
	err := c.Logged("token.revoke", revoke.Name, func() (err error) {
		revoked, w, err = shard.DoDirectory(c.R.Context(), c.server.shard, directory.OpTokenRevoke, revoke)
		return err
	})
	if err != nil {
		return err
	}
	c.W.Header().Set(wire.HeaderApplied, w.Applied)
	return c.Reply(http.StatusOK, c.showToken(&revoked.Token))
}
