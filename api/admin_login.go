package api

import (
	"context"
	"crypto/subtle"
	"net/http"
	"net/url"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/notify"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/accounts"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// Operators can log in to their portal at an OpenID provider. The portal keeps the log-in in progress,
// sealed, while the browser is there, and exchanges what it brings back for a session's token. No
// cookie is set and the token is in no URL, so another site can neither use nor begin a session.

// OperatorsOpenID is the OpenID provider of the operators.
type OperatorsOpenID struct {
	Issuer       string // empty: there is none
	ClientID     string
	ClientSecret string
	// TrustEmail has addresses count although the provider doesn't say that it has verified them.
	TrustEmail bool
	// Network says where the provider may be; its Timeout is ignored.
	Network notify.WebhookConfig
}

// pathOperatorsLogin is the page of the operators' portal to which the provider sends browsers back.
const pathOperatorsLogin = "/login"

// openID returns what the operators' portal is to their provider, or a problem if there is none.
func (c *adminCall) openID() (*openIDClient, *provider, error) {
	cfg := &c.server.cfg.Operators
	if cfg.Issuer == "" {
		return nil, nil, &problem{code: core.NotFound, detail: "operators have no OpenID provider: set --openid-issuer"}
	}
	return &openIDClient{
		issuer: cfg.Issuer, id: cfg.ClientID, secret: cfg.ClientSecret, groups: true,
		redirect:   c.origin() + pathOperatorsLogin,
		trustEmail: cfg.TrustEmail, trusts: "set --openid-trust-email",
	}, c.server.operatorsID.of(cfg.Issuer), nil
}

// origin returns scheme and host of the portal that the browser shows. A proxy may have ended its TLS. The
// provider sends people to none but those that are registered there.
func (c *adminCall) origin() string {
	said := c.r.Header.Get("Origin")
	_, host, _ := strings.Cut(said, "://")
	switch {
	case host == c.r.Host:
		return said
	case c.r.TLS != nil:
		return "https://" + c.r.Host
	}
	return "http://" + c.r.Host
}

// loginWays handles GET /v1/login.
func (c *adminCall) loginWays() error {
	type way struct {
		Name string `json:"name"` // the provider's host
	}
	var ways struct {
		OpenID *way `json:"openid"` // null: there is none
	}
	if issuer, err := url.Parse(c.server.cfg.Operators.Issuer); err == nil && issuer.Host != "" {
		ways.OpenID = &way{issuer.Hostname()}
	}
	return c.reply(http.StatusOK, ways)
}

// beginOpenID handles POST /v1/login/openid.
func (c *adminCall) beginOpenID() error {
	client, provider, err := c.openID()
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(c.r.Context(), core.SSOTimeout)
	defer cancel()
	pending := accounts.NewPendingSSO(c.server.shard, 0)
	to, err := provider.begin(ctx, client, &pending, "")
	if err != nil {
		return ofProvider(err)
	}
	sealed, err := accounts.SealSSO(c.server.shard, core.OperatorsAccount, pending)
	if err != nil {
		return err
	}
	return c.reply(http.StatusOK, struct {
		URL     string `json:"url"`
		Pending string `json:"pending"`
	}{to, sealed})
}

// ofProvider returns the problem for an error of a provider, or any other error as it is.
func ofProvider(err error) error {
	if p := providerProblem(err); p != nil {
		return p
	}
	return err
}

// finishOpenID handles POST /v1/login/openid/finish.
func (c *adminCall) finishOpenID() error {
	var in struct {
		Pending string `json:"pending"`
		State   string `json:"state"`
		Code    string `json:"code"`
		Issuer  string `json:"iss"`
		Error   string `json:"error"`
	}
	if err := c.decode(&in); err != nil {
		return err
	}
	client, provider, err := c.openID()
	if err != nil {
		return err
	}
	pending, ok, err := accounts.OpenSSO(c.server.shard, core.OperatorsAccount, in.Pending)
	if err != nil {
		return err
	}
	if !ok || subtle.ConstantTimeCompare([]byte(pending.State), []byte(in.State)) != 1 {
		return tokenProblem(core.Unauthenticated, detailNotBegun)
	}
	args := map[string]string{"code": in.Code, "iss": in.Issuer, "error": in.Error}
	code, err := client.codeOf(func(name string) string { return args[name] })
	if err != nil {
		return ofProvider(err)
	}
	ctx, cancel := context.WithTimeout(c.r.Context(), 2*core.SSOTimeout)
	defer cancel()
	person, err := provider.identify(ctx, client, &pending, code)
	if err != nil {
		return ofProvider(err)
	}
	return c.enter(pending, &person)
}

// enter opens a session for a person whom the provider has named.
func (c *adminCall) enter(pending accounts.PendingSSO, person *accounts.Person) error {
	t, err := accounts.OperatorFor(c.r.Context(), c.server.shard, person)
	if err != nil {
		return err
	}
	if t == nil {
		return tokenProblem(core.Unauthenticated, person.Email+" is no operator: another one can change that, by 'cloudlicenses cluster token create'")
	}
	c.operator, c.person = t, person.Email
	var text string
	var session *directory.AdminSession
	var w shard.Written
	err = c.logged("login.openid", t.Name, func() (err error) {
		text, session, w, err = accounts.LogInByOpenID(c.r.Context(), c.server.shard, t, pending, person)
		return err
	})
	if err != nil {
		return err
	}
	c.w.Header().Set(headerApplied, w.Applied)
	return c.reply(http.StatusOK, openedSession{text, timeText(session.ExpiresMillis)})
}

// openedSession is the reply to who has logged in.
type openedSession struct {
	Token     string  `json:"token"`
	ExpiresAt *string `json:"expires_at"`
}

// shownOperatorSession is one of the sessions of a token.
type shownOperatorSession struct {
	ID        string  `json:"id"`
	Email     string  `json:"email,omitempty"` // of who has logged in by OpenID
	CreatedAt *string `json:"created_at"`
	ExpiresAt *string `json:"expires_at"`
}

// sessionsOf returns a token's open sessions.
func (c *adminCall) sessionsOf(t *directory.AdminToken) []shownOperatorSession {
	shown := []shownOperatorSession{}
	for i := range t.Sessions {
		if s := &t.Sessions[i]; s.Open(c.server.shard.Now().UnixMilli()) && !s.NeedsCode {
			email, _ := accounts.PersonOf(c.server.shard, t, s) // there are secrets, or nobody could ask
			shown = append(shown, shownOperatorSession{license.SessionID(s.TokenHash), email, timeText(s.OpenedMillis), timeText(s.ExpiresMillis)})
		}
	}
	return shown
}

// endSession handles DELETE /v1/tokens/{token}/sessions/{id}.
func (c *adminCall) endSession() error {
	name, id := c.r.PathValue("token"), c.r.PathValue("id")
	return c.logged("token.end_session", changed(name, "session", id), func() error {
		w, err := accounts.EndOperatorSession(c.r.Context(), c.server.shard, name, id)
		if err == nil {
			c.w.Header().Set(headerApplied, w.Applied)
			c.w.WriteHeader(http.StatusNoContent)
		}
		return err
	})
}
