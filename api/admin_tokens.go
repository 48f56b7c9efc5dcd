package api

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/cloudlicenses/cloudlicenses/api/body"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/notify"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/accounts"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// Scopes of admin tokens.
const (
	scopeRead = "read" // GET requests
	scopeAll  = "all"
)

// Routes that take tokens, or write the audit log, in their own way.
const (
	patternJoin    = "POST /v1/cluster/join"
	patternUpgrade = "POST /v1/cluster/upgrade"
	patternRemove  = "POST /v1/cluster/remove"
	patternRevoke  = "POST /v1/tokens/{token}/revoke"
	patternLogIn   = "POST /v1/login"
	patternLogOut  = "POST /v1/logout"

	patternOpenID       = "POST /v1/login/openid"
	patternOpenIDFinish = "POST /v1/login/openid/finish"
)

// mends reports whether the route is one that a cluster without a leader needs.
func (c *adminCall) mends() bool {
	return c.r.Pattern == patternJoin || c.r.Pattern == patternUpgrade || c.r.Pattern == patternRemove
}

// ownSession reports whether a route takes every token that is in force.
func ownSession(pattern string) bool { return pattern == patternLogIn || pattern == patternLogOut }

// forOperators requires a token with the scope all for a third-party handler.
func (s *Server) forOperators(h http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		c := s.netCall(w, r)
		p := c.identified()
		if p == nil {
			p = c.authorized(true)
		}
		if p != nil {
			c.refuse(p)
			return
		}
		h.ServeHTTP(w, r)
	})
}

// identified finds out which operator calls.
func (c *adminCall) identified() *problem {
	scheme, text, _ := strings.Cut(c.r.Header.Get("Authorization"), " ")
	if !strings.EqualFold(scheme, "bearer") || text == "" {
		return tokenProblem(core.Unauthenticated, "send Authorization: Bearer <admin token>")
	}
	reads := c.r.Method == http.MethodGet || c.r.Method == http.MethodHead
	t, err := accounts.Operator(c.r.Context(), c.server.shard, text, reads || c.mends())
	switch {
	case errors.Is(err, shard.ErrNoSecrets):
		return problemNotReady
	case err != nil:
		return c.problemOf(err)
	}
	session, now := t.Session(secrets.HashToken(text)), c.server.shard.Now().UnixMilli()
	switch {
	case t.Name == "":
		return tokenProblem(core.Unauthenticated, "the admin token is wrong")
	case t.RevokedMillis != 0:
		return tokenProblem(core.KeyRevoked, fmt.Sprintf("the admin token %s was revoked: ask another operator for a new one", t.Name))
	case t.ExpiresMillis != 0 && now >= t.ExpiresMillis:
		return tokenProblem(core.KeyExpired, fmt.Sprintf("the admin token %s has expired: ask another operator for a new one", t.Name))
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

// name returns who calls: a person who has logged in by OpenID, or else the token's name.
func (c *adminCall) name() string { return cmp.Or(c.person, c.operator.Name) }

// authorized checks the operator's second factor and scope.
func (c *adminCall) authorized(all bool) *problem {
	switch {
	case len(c.operator.Factor) > 0 && (c.session == nil || c.session.NeedsCode):
		p := tokenProblem(core.Unauthenticated, "the token has a second factor: send a code of it to POST /v1/login, and use the session's token")
		p.invalid = []body.FieldError{{Pointer: "/totp", Detail: "is missing"}}
		return p
	case c.operator.ReadOnly && all:
		return &problem{
			code: core.MissingScope, layer: core.LayerScope,
			detail: fmt.Sprintf("the admin token %s may only read: this takes one with the scope %s", c.operator.Name, scopeAll),
		}
	}
	return nil
}

// logIn handles POST /v1/login: it opens a session of a token with a second factor.
func (c *adminCall) logIn() error {
	var in struct {
		Code string `json:"totp"`
	}
	if err := c.decode(&in); err != nil {
		return err
	}
	if len(c.operator.Factor) == 0 || c.session != nil && !c.session.NeedsCode {
		return &problem{code: core.InvalidField, detail: "the token needs no code: use it as it is"}
	}
	if wait := c.server.proofs.take(core.OperatorsAccount, core.UserID(c.operator.Name), time.Now()); wait > 0 {
		return &problem{code: core.RateLimited, retryIn: wholeSeconds(wait), detail: "too many codes were tried: wait"}
	}
	text, session, w, err := accounts.LogInOperator(c.r.Context(), c.server.shard, c.operator, c.session, in.Code)
	if shard.RefusedWith(err, core.Unauthenticated) {
		p := tokenProblem(core.Unauthenticated, "the code is wrong, or was used before")
		p.invalid = []body.FieldError{{Pointer: "/totp", Detail: "is not the current code"}}
		return p
	}
	if err != nil {
		return err
	}
	c.w.Header().Set(headerApplied, w.Applied)
	return c.reply(http.StatusOK, openedSession{text, timeText(session.ExpiresMillis)})
}

// logOut handles POST /v1/logout, which ends the session that it comes with, if any.
func (c *adminCall) logOut() error {
	if c.session != nil {
		end := &directory.LogOutToken{Name: c.operator.Name, SessionHash: c.session.TokenHash}
		_, w, err := shard.DoDirectory(c.r.Context(), c.server.shard, directory.OpTokenLogOut, end)
		if err != nil {
			return err
		}
		c.w.Header().Set(headerApplied, w.Applied)
	}
	c.w.WriteHeader(http.StatusNoContent)
	return nil
}

func tokenProblem(code core.Code, detail string) *problem {
	return &problem{code: code, layer: core.LayerKey, detail: detail}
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

func (c *adminCall) showToken(t *directory.AdminToken) tokenView {
	scope := scopeAll
	if t.ReadOnly {
		scope = scopeRead
	}
	people, _ := accounts.PeopleOf(c.server.shard, t) // there are secrets, or nobody could ask
	return tokenView{
		t.Name, scope, len(t.Factor) > 0, people.Email, people.Group, timeText(t.CreatedMillis), timeText(t.ExpiresMillis),
		timeText(t.RevokedMillis), timeText(t.UsedMillis), c.sessionsOf(t),
	}
}

// listTokens handles GET /v1/tokens.
func (c *adminCall) listTokens() error {
	limit, cursor, err := c.listed()
	if err != nil {
		return err
	}
	result, fresh, err := shard.ReadDirectory(c.r.Context(), c.server.shard, directory.QueryTokens, &directory.List{Cursor: cursor, Limit: limit}, c.readOptions())
	if err != nil {
		return err
	}
	c.fresh(fresh)
	return c.reply(http.StatusOK, newPage(result.Items, result.Next, c.showToken))
}

// peopleOf returns who is to log in by OpenID in place of a new token, if anybody.
func peopleOf(email, group *string) (accounts.People, error) {
	var people accounts.People
	switch {
	case email != nil && group != nil:
		return people, invalid("/group", "can't be set together with email")
	case email != nil:
		var err error
		if people.Email, err = notify.NormalizeEmail(*email); err != nil {
			return people, invalid("/email", "must be an e-mail address")
		}
	case group != nil:
		if people.Group = *group; *group == "" || len(*group) > core.MaxSubjectLength || strings.ContainsFunc(*group, unicode.IsControl) {
			return people, invalid("/group", "must be 1 to "+strconv.Itoa(core.MaxSubjectLength)+" bytes without control characters")
		}
	}
	return people, nil
}

// createToken handles POST /v1/tokens. Only its reply has the token's text.
func (c *adminCall) createToken() error {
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
		return invalid("/name", core.ErrID.Error())
	case in.Scope != scopeRead && in.Scope != scopeAll:
		return invalid("/scope", "must be read or all")
	case in.Days != nil && (*in.Days < 1 || *in.Days > core.MaxKeyDays):
		return invalid("/expires_in_days", "must be 1 to "+strconv.Itoa(core.MaxKeyDays))
	case in.Group != nil && in.TOTP:
		return invalid("/totp", "is for one person, not for a group")
	}
	people, err := peopleOf(in.Email, in.Group)
	if err != nil {
		return err
	}
	request := accounts.NewToken{Name: in.Name, ReadOnly: in.Scope == scopeRead, Factor: in.TOTP, People: people}
	if in.Days != nil {
		request.Life = time.Duration(*in.Days) * 24 * time.Hour
	}
	var created *accounts.CreatedToken
	var w shard.Written
	err = c.logged("token.create", changed(in.Name, "scope", in.Scope, "email", people.Email, "group", people.Group), func() (err error) {
		created, w, err = accounts.CreateToken(c.r.Context(), c.server.shard, request)
		return err
	})
	if err != nil {
		return err
	}
	c.w.Header().Set(headerApplied, w.Applied)
	return c.reply(http.StatusCreated, struct {
		tokenView
		Token     string `json:"token,omitempty"`  // nobody needs that of people who log in by OpenID
		Secret    string `json:"secret,omitempty"` // of the second factor
		SecretURL string `json:"otpauth_url,omitempty"`
	}{c.showToken(&created.AdminToken), created.Text, created.Secret, created.SecretURL})
}

// revokeToken handles POST /v1/tokens/{token}/revoke.
func (c *adminCall) revokeToken() error {
	revoke := &directory.RevokeToken{Name: c.r.PathValue("token"), AtMillis: c.server.shard.Now().UnixMilli()}
	var revoked *directory.TokenResult
	var w shard.Written
	err := c.logged("token.revoke", revoke.Name, func() (err error) {
		revoked, w, err = shard.DoDirectory(c.r.Context(), c.server.shard, directory.OpTokenRevoke, revoke)
		return err
	})
	if err != nil {
		return err
	}
	c.w.Header().Set(headerApplied, w.Applied)
	return c.reply(http.StatusOK, c.showToken(&revoked.Token))
}
