package api

import (
	"context"
	"crypto/sha512"
	"fmt"
	"log/slog"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pquerna/otp/totp"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/mails"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/accounts"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
)

// knownBy returns the cookie by which a browser is known after a login.
func knownBy(t *testing.T, in *apitest.Reply) apitest.Header {
	t.Helper()
	for _, cookie := range in.Header.Values("Set-Cookie") {
		if pair, _, _ := strings.Cut(cookie, ";"); strings.Contains(pair, "-known-") {
			require.Contains(t, cookie, "; max-age=34560000; path=/; HttpOnly")
			return apitest.Header{"Cookie", pair}
		}
	}
	require.Fail(t, "no cookie for the browser")
	return apitest.Header{}
}

// TestLongestPassword: who has the longest password there may be can use it everywhere.
func TestLongestPassword(t *testing.T) {
	p := apitest.NewPool(t, 1, 0)
	session := p.NewSession(p.NewUser("ann", core.RoleOwner))
	longest := fmt.Sprintf("%x%x", sha512.Sum512([]byte("a")), sha512.Sum512([]byte("b")))
	require.Len(t, longest, core.MaxPasswordBytes)
	change := func(session, old, password string) {
		p.As(session, "POST", "/api/v1/me/password", fmt.Sprintf(`{"old_password":%q,"password":%q}`, old, password)).Wants(t, 200, "")
	}
	change(session, apitest.TestPassword, longest)
	p.Login("ann@acme.example", longest, `,"totp":"`+strings.Repeat("0", 17)+`"`).Wants(t, 422, "invalid_field")
	session = p.Login("ann@acme.example", longest, `,"totp":"`+strings.Repeat("0", 16)+`"`).Wants(t, 200, "").Text("token")
	confirmed := p.As(session, "POST", "/api/v1/me/confirm", fmt.Sprintf(`{"password":%q}`, longest)).Wants(t, 200, "")
	until, err := time.Parse(time.RFC3339, confirmed.Text("confirmed_until"))
	require.NoError(t, err)
	require.WithinDuration(t, time.Now().Add(10*time.Minute), until, time.Minute)
	code, err := totp.GenerateCode(p.As(session, "POST", "/api/v1/me/totp", "").Wants(t, 200, "").Text("secret"), apitest.Live.Shard.Now())
	require.NoError(t, err)
	p.As(session, "POST", "/api/v1/me/totp/confirm", fmt.Sprintf(`{"code":%q}`, code)).Wants(t, 200, "")
	knownBy(t, p.As(session, "DELETE", "/api/v1/me/totp", fmt.Sprintf(`{"password":%q}`, longest)).Wants(t, 204, ""))
	change(session, longest, apitest.TestPassword)
}

// TestStrangersLockNobodyOut: a browser that has logged in before gets through while others fail for
// the same address, and the user is told once.
func TestStrangersLockNobodyOut(t *testing.T) {
	p := apitest.NewPool(t, 1, 0)
	p.NewUser("ann", core.RoleOwner)
	p.NewUser("bob", core.RoleOwner)
	known := knownBy(t, p.Login("ann@acme.example", apitest.TestPassword, "").Wants(t, 200, ""))
	bobs := knownBy(t, p.Login("bob@acme.example", apitest.TestPassword, "", known).Wants(t, 200, ""))
	require.NotEqual(t, strings.Split(known.Value, "=")[0], strings.Split(bobs.Value, "=")[0], "each user of a browser is known")
	for range core.LoginFailures {
		p.Login("ann@acme.example", "wrong password", "").Wants(t, 401, "unauthenticated")
	}
	for range 2 {
		p.Login("ann@acme.example", apitest.TestPassword, "").Wants(t, 429, "login_locked")
	}
	forged := apitest.Header{known.Name, strings.Split(known.Value, "=")[0] + "=" + strings.Split(bobs.Value, "=")[1]}
	p.Login("ann@acme.example", apitest.TestPassword, "", forged).Wants(t, 429, "login_locked")
	p.Login("ann@acme.example", apitest.TestPassword, "", known).Wants(t, 200, "")
	require.Equal(t, []string{"login_locked"}, told(t, p, "ann@acme.example"))

	for range core.LoginFailures {
		p.Login("ann@acme.example", "wrong password", "", known).Wants(t, 401, "unauthenticated")
	}
	p.Login("ann@acme.example", apitest.TestPassword, "", known).Wants(t, 429, "login_locked")
}

// TestKnownBrowsersAreForgotten: the browsers of a user have one count of failures together, and
// those from before a new password or second factor are strangers.
func TestKnownBrowsersAreForgotten(t *testing.T) {
	p := apitest.NewPool(t, 1, 0)
	p.NewUser("ann", core.RoleOwner)
	old := p.Login("ann@acme.example", apitest.TestPassword, "").Wants(t, 200, "")
	session := old.Text("token")
	changed := p.As(session, "POST", "/api/v1/me/password", fmt.Sprintf(`{"old_password":%q,"password":"a fresh password"}`, apitest.TestPassword)).Wants(t, 200, "")
	secret := p.As(session, "POST", "/api/v1/me/totp", "").Wants(t, 200, "").Text("secret")
	code, err := totp.GenerateCode(secret, time.Now())
	require.NoError(t, err)
	known := knownBy(t, p.As(session, "POST", "/api/v1/me/totp/confirm", `{"code":"`+code+`"}`).Wants(t, 200, ""))
	for range core.LoginFailures {
		p.Login("ann@acme.example", "wrong password", "").Wants(t, 401, "unauthenticated")
	}
	for _, in := range []*apitest.Reply{old, changed} {
		p.Login("ann@acme.example", "wrong password", "", knownBy(t, in)).Wants(t, 429, "login_locked")
	}
	for range core.LoginFailures {
		p.Login("ann@acme.example", "wrong password", "", known).Wants(t, 401, "unauthenticated")
	}
	p.Login("ann@acme.example", "wrong password", "", known).Wants(t, 429, "login_locked")
}

// TestMailedLinkMakesTheBrowserKnown: who sets a new password after a lock-out, as the mail advises,
// is not locked out again in that browser.
func TestMailedLinkMakesTheBrowserKnown(t *testing.T) {
	p := apitest.NewPool(t, 1, 0)
	p.NewUser("ann", core.RoleOwner)
	p.As("", "POST", "/api/v1/password/reset", `{"email":"ann@acme.example"}`).Wants(t, 202, "")
	token := mailed(t, p.Tenant, "mail.reset", "ann@acme.example")["token"]
	known := knownBy(t, p.As("", "POST", "/api/v1/password", fmt.Sprintf(`{"token":%q,"password":"a fresh password"}`, token)).Wants(t, 200, ""))
	for range core.LoginFailures {
		p.Login("ann@acme.example", "wrong password", "").Wants(t, 401, "unauthenticated")
	}
	p.Login("ann@acme.example", "a fresh password", "").Wants(t, 429, "login_locked")
	p.Login("ann@acme.example", "a fresh password", "", known).Wants(t, 200, "")
}

// TestSessionAloneMakesNoBrowserKnown: whoever has found a session open can't use up the attempts of
// the user's own browsers.
func TestSessionAloneMakesNoBrowserKnown(t *testing.T) {
	p := apitest.NewPool(t, 1, 0)
	session := p.NewSession(p.NewUser("ann", core.RoleOwner))
	removed := p.As(session, "DELETE", "/api/v1/me/totp", "").Wants(t, 204, "")
	require.Empty(t, removed.Header.Values("Set-Cookie"))
}

// TestResetFactorEndsLockOuts: who has lost the second factor has often used up the attempts, too.
func TestResetFactorEndsLockOuts(t *testing.T) {
	p := apitest.NewPool(t, 1, 0)
	session := p.NewSession(p.NewUser("ann", core.RoleOwner))
	secret := p.As(session, "POST", "/api/v1/me/totp", "").Wants(t, 200, "").Text("secret")
	code, err := totp.GenerateCode(secret, time.Now())
	require.NoError(t, err)
	p.As(session, "POST", "/api/v1/me/totp/confirm", `{"code":"`+code+`"}`).Wants(t, 200, "")
	for range core.LoginFailures {
		p.Login("ann@acme.example", apitest.TestPassword, `,"totp":"000000"`).Wants(t, 401, "unauthenticated")
	}
	p.Login("ann@acme.example", apitest.TestPassword, "").Wants(t, 429, "login_locked")
	apitest.AdminDo(t, "DELETE", "/v1/tenants/"+string(p.Tenant)+"/totp", `{"email":"ann@acme.example"}`).Wants(t, 200, "")
	p.Login("ann@acme.example", apitest.TestPassword, "").Wants(t, 200, "")
}

// TestLoginRulesAreMerged: people who change different rules at once don't undo one another's change.
func TestLoginRulesAreMerged(t *testing.T) {
	p := apitest.NewPool(t, 1, 0)
	owner := p.NewSession(p.NewUser("ann", core.RoleOwner))
	patch := func(body string) *apitest.Reply { return p.As(owner, "PATCH", "/api/v1/settings/login", body) }
	for i := range 20 {
		patch(`{"require_totp":false}`).Wants(t, 200, "")
		other := make(chan *apitest.Reply)
		go func() { other <- patch(`{"require_totp":true}`) }()
		patch(fmt.Sprintf(`{"session_minutes":%d}`, 100+i)).Wants(t, 200, "")
		(<-other).Wants(t, 200, "")
		rules := p.As(owner, "GET", "/api/v1/settings/login?consistency=linearizable", "").Wants(t, 200, "").Body
		require.Equal(t, fmt.Sprint("true ", 100+i), fmt.Sprintf("%v %v", rules["require_totp"], rules["session_minutes"]))
	}
	patch(`{"session_minutes":0}`).Wants(t, 422, "invalid_field")
}

// told returns what mails have told a user about their account.
func told(t *testing.T, p *apitest.Pool, email string) (events []string) {
	t.Helper()
	for _, o := range apitest.Outgoing(t) {
		if o.Kind == mails.KindAccount && o.TenantID == p.Tenant && strings.Contains(string(o.Payload), `"`+email+`"`) {
			_, event, _ := strings.Cut(string(o.Payload), `"event":"`)
			event, _, _ = strings.Cut(event, `"`)
			events = append(events, event)
		}
	}
	return events
}

// TestCommonPasswordsAreRefused, by a link and within a session, with words that help.
func TestCommonPasswordsAreRefused(t *testing.T) {
	p := apitest.NewPool(t, 1, 0)
	session := p.NewSession(p.NewUser("ann", core.RoleOwner))
	p.As("", "POST", "/api/v1/password/reset", `{"email":"ann@acme.example"}`).Wants(t, 202, "")
	token := mailed(t, p.Tenant, "mail.reset", "ann@acme.example")["token"]
	for _, bad := range []string{"password1234", "ann@acme.example1", string(p.Tenant) + "1234"} {
		for _, r := range []*apitest.Reply{
			p.As("", "POST", "/api/v1/password", fmt.Sprintf(`{"token":%q,"password":%q}`, token, bad)),
			p.As(session, "POST", "/api/v1/me/password", fmt.Sprintf(`{"old_password":%q,"password":%q}`, apitest.TestPassword, bad)),
		} {
			invalid := r.Wants(t, 422, "invalid_field").Body["errors"].([]any)[0].(map[string]any)
			require.Equal(t, "/password", invalid["pointer"], r.Raw)
			require.Contains(t, invalid["detail"], "three unrelated words", bad)
		}
	}
	p.As("", "POST", "/api/v1/password", fmt.Sprintf(`{"token":%q,"password":"a fresh password"}`, token)).Wants(t, 200, "")
}

// TestPasswordWithinASession needs the old one, ends the other sessions and is told by mail.
func TestPasswordWithinASession(t *testing.T) {
	p := apitest.NewPool(t, 1, 0)
	ann := p.NewUser("ann", core.RoleViewer)
	session, other := p.NewSession(ann), p.NewSession(ann)
	change := func(old string) *apitest.Reply {
		return p.As(session, "POST", "/api/v1/me/password", fmt.Sprintf(`{"old_password":%q,"password":"a fresh password"}`, old))
	}
	wrong := change("wrong password").Wants(t, 422, "invalid_field")
	require.Equal(t, "/old_password", wrong.Body["errors"].([]any)[0].(map[string]any)["pointer"])
	require.Equal(t, ann.Email, change(apitest.TestPassword).Wants(t, 200, "").Text("email"))
	p.As(session, "GET", "/api/v1/me", "").Wants(t, 200, "")
	p.As(other, "GET", "/api/v1/me", "").Wants(t, 401, "unauthenticated")
	require.Equal(t, []string{"password_changed"}, told(t, p, "ann@acme.example"))
	p.Login("ann@acme.example", apitest.TestPassword, "").Wants(t, 401, "unauthenticated")
	p.Login("ann@acme.example", "a fresh password", "").Wants(t, 200, "")
	for range core.LoginFailures - 2 {
		change("wrong password").Wants(t, 422, "invalid_field")
	}
	change("a fresh password").Wants(t, 429, "rate_limited")
}

// TestSessionsAreListed and ended, one by one or all others.
func TestSessionsAreListed(t *testing.T) {
	p := apitest.NewPool(t, 1, 0)
	p.NewUser("ann", core.RoleViewer)
	const firefox = "Mozilla/5.0 (Windows NT 10.0; Win64; x64; rv:140.0) Gecko/20100101 Firefox/140.0"
	in := p.Login("ann@acme.example", apitest.TestPassword, "", apitest.Header{"User-Agent", firefox}).Wants(t, 200, "")
	mine := in.Text("token")
	expires, err := time.Parse(time.RFC3339, in.Text("expires_at"))
	require.NoError(t, err)
	require.WithinDuration(t, time.Now().Add(core.SessionLife), expires, time.Minute)
	second := p.Login("ann@acme.example", apitest.TestPassword, "", apitest.Header{"User-Agent", "curl/8.5.0"}).Wants(t, 200, "").Text("token")
	third := p.Login("ann@acme.example", apitest.TestPassword, "").Wants(t, 200, "").Text("token")
	list := func() (items []map[string]any) {
		for _, item := range p.As(mine, "GET", "/api/v1/me/sessions?consistency=linearizable", "").Wants(t, 200, "").Body["items"].([]any) {
			items = append(items, item.(map[string]any))
		}
		return items
	}
	items := list()
	require.Len(t, items, 3)
	require.Equal(t, []any{"Firefox on Windows", true, "curl", false}, []any{items[2]["browser"], items[2]["current"], items[1]["browser"], items[1]["current"]})
	require.NotEmpty(t, items[2]["address"])
	p.As(mine, "DELETE", "/api/v1/me/sessions/"+items[1]["id"].(string), "").Wants(t, 204, "")
	p.As(second, "GET", "/api/v1/me", "").Wants(t, 401, "unauthenticated")
	p.As(third, "GET", "/api/v1/me", "").Wants(t, 200, "")
	p.As(mine, "DELETE", "/api/v1/me/sessions", "").Wants(t, 204, "")
	p.As(third, "GET", "/api/v1/me", "").Wants(t, 401, "unauthenticated")
	require.Len(t, list(), 1)
}

// served is the tenant acme with its owner Ann, on servers whose clocks can be put forward.
type served struct {
	t       *testing.T
	cluster *shardtest.Trio
	edge    string // of the first
	ahead   atomic.Int64
}

func newServed(t *testing.T) *served {
	c := shardtest.New(t)
	s := &served{t: t, cluster: c}
	c.Now = func() time.Time { return time.Now().Add(time.Duration(s.ahead.Load())) }
	c.Start(0, 1, 2)
	_, err := platform.CreateTenant(t.Context(), c.Shards[0], platform.CreateTenantRequest{ID: "acme"})
	require.NoError(t, err)
	require.NoError(t, accounts.PutOwner(t.Context(), c.Shards[0], "acme", "user-1", "ann@acme.example", "Ann", apitest.TestPassword))
	s.edge = s.serve(0)
	return s
}

// serve starts the server of a node, and returns its address.
func (s *served) serve(node int) string {
	edge, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(s.t, err)
	server := apitest.New(apitest.Config{
		Shard: s.cluster.Shards[node], Node: s.cluster.Nodes[node], NodeID: fmt.Sprint("n", node+1), Domain: "localhost", Scheme: "http",
		Logger: slog.New(slog.DiscardHandler), Metrics: prometheus.NewRegistry(),
	})
	go func() { _ = server.Serve(edge) }()
	s.t.Cleanup(func() { require.NoError(s.t, server.Shutdown(context.Background())) })
	return edge.Addr().String()
}

func (s *served) ask(token, method, path, body string) *apitest.Reply {
	return s.askAt(s.edge, token, method, path, body)
}

func (s *served) askAt(edge, token, method, path, body string) *apitest.Reply {
	return apitest.Send(s.t, edge, "acme.localhost", method, path, body, apitest.Header{"Authorization", "Bearer " + token})
}

func (s *served) logIn() string {
	return s.ask("", "POST", "/api/v1/login", `{"email":"ann@acme.example","password":"`+apitest.TestPassword+`"}`).Wants(s.t, 200, "").Text("token")
}

// TestOwnershipNeedsConfirmation: long after logging in, a session alone neither deletes a tenant nor
// changes who owns it; logging in again or the password is enough, with the request as it always was.
func TestOwnershipNeedsConfirmation(t *testing.T) {
	s := newServed(t)
	session := s.logIn()
	invite := func(name, role string) *apitest.Reply {
		return s.ask(session, "POST", "/api/v1/users", fmt.Sprintf(`{"email":"%s@acme.example","name":"N","role":%q}`, name, role))
	}
	bob := "/api/v1/users/" + invite("bob", "owner").Wants(t, 201, "").Text("id")
	s.ahead.Add(int64(core.FreshLogin))

	require.Equal(t, "/api/v1/me/confirm", invite("eve", "owner").Wants(t, 401, "unauthenticated").Text("remedy"))
	invite("eve", "viewer").Wants(t, 201, "")
	s.ask(session, "PATCH", bob, `{"role":"admin"}`).Wants(t, 401, "unauthenticated")
	s.ask(session, "PATCH", bob, `{"name":"Robert"}`).Wants(t, 200, "")
	s.ask(session, "DELETE", bob, "").Wants(t, 401, "unauthenticated")
	apitest.Members(t, s.ask(session, "POST", "/api/v1/deletion", `{"tenant_id":"acme"}`).Wants(t, 401, "unauthenticated").Body, `{"remedy":"/api/v1/me/confirm","layer":"key"}`)
	require.Equal(t, "/api/v1/me/confirm", s.ask(session, "POST", "/api/v1/me/totp", "").Wants(t, 401, "unauthenticated").Text("remedy"))

	s.ask(session, "POST", "/api/v1/me/confirm", `{"password":"wrong password"}`).Wants(t, 422, "invalid_field")
	s.ask(session, "POST", "/api/v1/me/confirm", `{"password":"`+apitest.TestPassword+`"}`).Wants(t, 200, "")
	s.ask(session, "DELETE", bob, "").Wants(t, 204, "")
	s.ask(session, "POST", "/api/v1/me/totp", "").Wants(t, 200, "")
	s.ahead.Add(int64(core.FreshLogin))
	s.ask(session, "POST", "/api/v1/deletion", `{"tenant_id":"acme"}`).Wants(t, 401, "unauthenticated")
	s.ask(s.logIn(), "POST", "/api/v1/deletion", `{"tenant_id":"acme"}`).Wants(t, 202, "")
}

// TestSecondFactorDemanded: without one, a new session can only set it up.
func TestSecondFactorDemanded(t *testing.T) {
	p := apitest.NewPool(t, 1, 0)
	owner := p.NewSession(p.NewUser("ann", core.RoleOwner))
	bob := p.NewUser("bob", core.RoleViewer)
	before := p.NewSession(bob)
	require.JSONEq(t, `{"session_minutes":720,"idle_minutes":30,"require_totp":false}`, string(p.As(owner, "GET", "/api/v1/settings/login", "").Wants(t, 200, "").Raw))
	for _, bad := range []string{
		`{"session_minutes":59}`, `{"session_minutes":1441}`, `{"idle_minutes":14}`, `{"session_minutes":60,"idle_minutes":61}`, `{"idle_minutes":-9223372036854775808}`,
		`{"session_minutes":576460752303423608}`, `{"session_minutes":-576460752303423368}`, // in ms they would overflow to two hours
	} {
		p.As(owner, "PATCH", "/api/v1/settings/login", bad).Wants(t, 422, "invalid_field")
	}
	p.As(owner, "PATCH", "/api/v1/settings/login", `{"session_minutes":60,"require_totp":true}`).Wants(t, 200, "")
	p.As(before, "GET", "/api/v1/licenses", "").Wants(t, 200, "")

	session := p.Login("bob@acme.example", apitest.TestPassword, "").Wants(t, 200, "").Text("token")
	require.Equal(t, true, p.As(session, "GET", "/api/v1/me", "").Wants(t, 200, "").Body["totp_required"])
	require.Equal(t, "/api/v1/me/totp", p.As(session, "GET", "/api/v1/licenses", "").Wants(t, 403, "forbidden_role").Text("remedy"))
	secret := p.As(session, "POST", "/api/v1/me/totp", "").Wants(t, 200, "").Text("secret")
	code, err := totp.GenerateCode(secret, time.Now())
	require.NoError(t, err)
	p.As(session, "POST", "/api/v1/me/totp/confirm", `{"code":"`+code+`"}`).Wants(t, 200, "")
	p.As(session, "GET", "/api/v1/licenses", "").Wants(t, 200, "")
	require.NotContains(t, p.As(session, "GET", "/api/v1/me", "").Wants(t, 200, "").Body, "totp_required")
	require.Equal(t, []string{"second_factor_added"}, told(t, p, "bob@acme.example"))
}

// TestOperatorResetsAFactor of a sole owner who has lost it.
func TestOperatorResetsAFactor(t *testing.T) {
	p := apitest.NewPool(t, 1, 0)
	ann := p.NewSession(p.NewUser("ann", core.RoleOwner))
	secret := p.As(ann, "POST", "/api/v1/me/totp", "").Wants(t, 200, "").Text("secret")
	code, err := totp.GenerateCode(secret, time.Now())
	require.NoError(t, err)
	p.As(ann, "POST", "/api/v1/me/totp/confirm", `{"code":"`+code+`"}`).Wants(t, 200, "")
	p.Login("ann@acme.example", apitest.TestPassword, "").Wants(t, 401, "unauthenticated")

	at := "/v1/tenants/" + string(p.Tenant) + "/totp"
	apitest.AdminDo(t, "DELETE", at, `{"email":"ann"}`).Wants(t, 422, "invalid_field")
	apitest.AdminDo(t, "DELETE", at, `{"email":"eve@acme.example"}`).Wants(t, 404, "not_found")
	apitest.AdminDo(t, "DELETE", "/v1/tenants/nobody/totp", `{"email":"ann@acme.example"}`).Wants(t, 404, "tenant_not_found")
	apitest.AdminDo(t, "DELETE", "/v1/vendors/nobody/totp", `{"email":"ann@acme.example"}`).Wants(t, 404, "not_found")
	require.Equal(t, false, apitest.AdminDo(t, "DELETE", at, `{"email":"Ann@acme.example"}`).Wants(t, 200, "").Body["totp"])
	p.As(ann, "GET", "/api/v1/me", "").Wants(t, 401, "unauthenticated")
	ann = p.Login("ann@acme.example", apitest.TestPassword, "").Wants(t, 200, "").Text("token")
	require.Equal(t, []string{"second_factor_added", "second_factor_removed"}, told(t, p, "ann@acme.example"))
	records := string(p.As(ann, "GET", "/api/v1/audit?consistency=linearizable&order=desc&limit=5", "").Wants(t, 200, "").Raw)
	require.Regexp(t, `"action":"user.second_factor"[^}]*"actor":"platform"`, records)
}
