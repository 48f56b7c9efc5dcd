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
	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/accounts"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
)

// knownBy returns the cookie by which a browser is known after a login.
func knownBy(t *testing.T, in *reply) header {
	t.Helper()
	for _, cookie := range in.Header.Values("Set-Cookie") {
		if pair, _, _ := strings.Cut(cookie, ";"); strings.Contains(pair, "-known-") {
			require.Contains(t, cookie, "; max-age=34560000; path=/; HttpOnly")
			return header{"Cookie", pair}
		}
	}
	require.Fail(t, "no cookie for the browser")
	return header{}
}

// TestLongestPassword: who has the longest password there may be can use it everywhere.
func TestLongestPassword(t *testing.T) {
	p := newPool(t, 1, 0)
	session := p.newSession(p.newUser("ann", core.RoleOwner))
	longest := fmt.Sprintf("%x%x", sha512.Sum512([]byte("a")), sha512.Sum512([]byte("b")))
	require.Len(t, longest, core.MaxPasswordBytes)
	change := func(session, old, password string) {
		p.as(session, "POST", "/api/v1/me/password", fmt.Sprintf(`{"old_password":%q,"password":%q}`, old, password)).wants(t, 200, "")
	}
	change(session, testPassword, longest)
	p.login("ann@acme.example", longest, `,"totp":"`+strings.Repeat("0", 17)+`"`).wants(t, 422, "invalid_field")
	session = p.login("ann@acme.example", longest, `,"totp":"`+strings.Repeat("0", 16)+`"`).wants(t, 200, "").text("token")
	confirmed := p.as(session, "POST", "/api/v1/me/confirm", fmt.Sprintf(`{"password":%q}`, longest)).wants(t, 200, "")
	until, err := time.Parse(time.RFC3339, confirmed.text("confirmed_until"))
	require.NoError(t, err)
	require.WithinDuration(t, time.Now().Add(10*time.Minute), until, time.Minute)
	code, err := totp.GenerateCode(p.as(session, "POST", "/api/v1/me/totp", "").wants(t, 200, "").text("secret"), live.shard.Now())
	require.NoError(t, err)
	p.as(session, "POST", "/api/v1/me/totp/confirm", fmt.Sprintf(`{"code":%q}`, code)).wants(t, 200, "")
	knownBy(t, p.as(session, "DELETE", "/api/v1/me/totp", fmt.Sprintf(`{"password":%q}`, longest)).wants(t, 204, ""))
	change(session, longest, testPassword)
}

// TestStrangersLockNobodyOut: a browser that has logged in before gets through while others fail for
// the same address, and the user is told once.
func TestStrangersLockNobodyOut(t *testing.T) {
	p := newPool(t, 1, 0)
	p.newUser("ann", core.RoleOwner)
	p.newUser("bob", core.RoleOwner)
	known := knownBy(t, p.login("ann@acme.example", testPassword, "").wants(t, 200, ""))
	bobs := knownBy(t, p.login("bob@acme.example", testPassword, "", known).wants(t, 200, ""))
	require.NotEqual(t, strings.Split(known.value, "=")[0], strings.Split(bobs.value, "=")[0], "each user of a browser is known")
	for range core.LoginFailures {
		p.login("ann@acme.example", "wrong password", "").wants(t, 401, "unauthenticated")
	}
	for range 2 {
		p.login("ann@acme.example", testPassword, "").wants(t, 429, "login_locked")
	}
	forged := header{known.name, strings.Split(known.value, "=")[0] + "=" + strings.Split(bobs.value, "=")[1]}
	p.login("ann@acme.example", testPassword, "", forged).wants(t, 429, "login_locked")
	p.login("ann@acme.example", testPassword, "", known).wants(t, 200, "")
	require.Equal(t, []string{"login_locked"}, told(t, p, "ann@acme.example"))

	for range core.LoginFailures {
		p.login("ann@acme.example", "wrong password", "", known).wants(t, 401, "unauthenticated")
	}
	p.login("ann@acme.example", testPassword, "", known).wants(t, 429, "login_locked")
}

// TestKnownBrowsersAreForgotten: the browsers of a user have one count of failures together, and
// those from before a new password or second factor are strangers.
func TestKnownBrowsersAreForgotten(t *testing.T) {
	p := newPool(t, 1, 0)
	p.newUser("ann", core.RoleOwner)
	old := p.login("ann@acme.example", testPassword, "").wants(t, 200, "")
	session := old.text("token")
	changed := p.as(session, "POST", "/api/v1/me/password", fmt.Sprintf(`{"old_password":%q,"password":"a fresh password"}`, testPassword)).wants(t, 200, "")
	secret := p.as(session, "POST", "/api/v1/me/totp", "").wants(t, 200, "").text("secret")
	code, err := totp.GenerateCode(secret, time.Now())
	require.NoError(t, err)
	known := knownBy(t, p.as(session, "POST", "/api/v1/me/totp/confirm", `{"code":"`+code+`"}`).wants(t, 200, ""))
	for range core.LoginFailures {
		p.login("ann@acme.example", "wrong password", "").wants(t, 401, "unauthenticated")
	}
	for _, in := range []*reply{old, changed} {
		p.login("ann@acme.example", "wrong password", "", knownBy(t, in)).wants(t, 429, "login_locked")
	}
	for range core.LoginFailures {
		p.login("ann@acme.example", "wrong password", "", known).wants(t, 401, "unauthenticated")
	}
	p.login("ann@acme.example", "wrong password", "", known).wants(t, 429, "login_locked")
}

// TestMailedLinkMakesTheBrowserKnown: who sets a new password after a lock-out, as the mail advises,
// is not locked out again in that browser.
func TestMailedLinkMakesTheBrowserKnown(t *testing.T) {
	p := newPool(t, 1, 0)
	p.newUser("ann", core.RoleOwner)
	p.as("", "POST", "/api/v1/password/reset", `{"email":"ann@acme.example"}`).wants(t, 202, "")
	token := mailed(t, p.tenant, "mail.reset", "ann@acme.example")["token"]
	known := knownBy(t, p.as("", "POST", "/api/v1/password", fmt.Sprintf(`{"token":%q,"password":"a fresh password"}`, token)).wants(t, 200, ""))
	for range core.LoginFailures {
		p.login("ann@acme.example", "wrong password", "").wants(t, 401, "unauthenticated")
	}
	p.login("ann@acme.example", "a fresh password", "").wants(t, 429, "login_locked")
	p.login("ann@acme.example", "a fresh password", "", known).wants(t, 200, "")
}

// TestSessionAloneMakesNoBrowserKnown: whoever has found a session open can't use up the attempts of
// the user's own browsers.
func TestSessionAloneMakesNoBrowserKnown(t *testing.T) {
	p := newPool(t, 1, 0)
	session := p.newSession(p.newUser("ann", core.RoleOwner))
	removed := p.as(session, "DELETE", "/api/v1/me/totp", "").wants(t, 204, "")
	require.Empty(t, removed.Header.Values("Set-Cookie"))
}

// TestResetFactorEndsLockOuts: who has lost the second factor has often used up the attempts, too.
func TestResetFactorEndsLockOuts(t *testing.T) {
	p := newPool(t, 1, 0)
	session := p.newSession(p.newUser("ann", core.RoleOwner))
	secret := p.as(session, "POST", "/api/v1/me/totp", "").wants(t, 200, "").text("secret")
	code, err := totp.GenerateCode(secret, time.Now())
	require.NoError(t, err)
	p.as(session, "POST", "/api/v1/me/totp/confirm", `{"code":"`+code+`"}`).wants(t, 200, "")
	for range core.LoginFailures {
		p.login("ann@acme.example", testPassword, `,"totp":"000000"`).wants(t, 401, "unauthenticated")
	}
	p.login("ann@acme.example", testPassword, "").wants(t, 429, "login_locked")
	adminDo(t, "DELETE", "/v1/tenants/"+string(p.tenant)+"/totp", `{"email":"ann@acme.example"}`).wants(t, 200, "")
	p.login("ann@acme.example", testPassword, "").wants(t, 200, "")
}

// TestLoginRulesAreMerged: people who change different rules at once don't undo one another's change.
func TestLoginRulesAreMerged(t *testing.T) {
	p := newPool(t, 1, 0)
	owner := p.newSession(p.newUser("ann", core.RoleOwner))
	patch := func(body string) *reply { return p.as(owner, "PATCH", "/api/v1/settings/login", body) }
	for i := range 20 {
		patch(`{"require_totp":false}`).wants(t, 200, "")
		other := make(chan *reply)
		go func() { other <- patch(`{"require_totp":true}`) }()
		patch(fmt.Sprintf(`{"session_minutes":%d}`, 100+i)).wants(t, 200, "")
		(<-other).wants(t, 200, "")
		rules := p.as(owner, "GET", "/api/v1/settings/login?consistency=linearizable", "").wants(t, 200, "").body
		require.Equal(t, fmt.Sprint("true ", 100+i), fmt.Sprintf("%v %v", rules["require_totp"], rules["session_minutes"]))
	}
	patch(`{"session_minutes":0}`).wants(t, 422, "invalid_field")
}

// told returns what mails have told a user about their account.
func told(t *testing.T, p *pool, email string) (events []string) {
	t.Helper()
	for _, o := range outgoing(t) {
		if o.Kind == license.MailAccount && o.TenantID == p.tenant && strings.Contains(string(o.Payload), `"`+email+`"`) {
			_, event, _ := strings.Cut(string(o.Payload), `"event":"`)
			event, _, _ = strings.Cut(event, `"`)
			events = append(events, event)
		}
	}
	return events
}

// TestCommonPasswordsAreRefused, by a link and within a session, with words that help.
func TestCommonPasswordsAreRefused(t *testing.T) {
	p := newPool(t, 1, 0)
	session := p.newSession(p.newUser("ann", core.RoleOwner))
	p.as("", "POST", "/api/v1/password/reset", `{"email":"ann@acme.example"}`).wants(t, 202, "")
	token := mailed(t, p.tenant, "mail.reset", "ann@acme.example")["token"]
	for _, bad := range []string{"password1234", "ann@acme.example1", string(p.tenant) + "1234"} {
		for _, r := range []*reply{
			p.as("", "POST", "/api/v1/password", fmt.Sprintf(`{"token":%q,"password":%q}`, token, bad)),
			p.as(session, "POST", "/api/v1/me/password", fmt.Sprintf(`{"old_password":%q,"password":%q}`, testPassword, bad)),
		} {
			invalid := r.wants(t, 422, "invalid_field").body["errors"].([]any)[0].(map[string]any)
			require.Equal(t, "/password", invalid["pointer"], r.raw)
			require.Contains(t, invalid["detail"], "three unrelated words", bad)
		}
	}
	p.as("", "POST", "/api/v1/password", fmt.Sprintf(`{"token":%q,"password":"a fresh password"}`, token)).wants(t, 200, "")
}

// TestPasswordWithinASession needs the old one, ends the other sessions and is told by mail.
func TestPasswordWithinASession(t *testing.T) {
	p := newPool(t, 1, 0)
	ann := p.newUser("ann", core.RoleViewer)
	session, other := p.newSession(ann), p.newSession(ann)
	change := func(old string) *reply {
		return p.as(session, "POST", "/api/v1/me/password", fmt.Sprintf(`{"old_password":%q,"password":"a fresh password"}`, old))
	}
	wrong := change("wrong password").wants(t, 422, "invalid_field")
	require.Equal(t, "/old_password", wrong.body["errors"].([]any)[0].(map[string]any)["pointer"])
	require.Equal(t, ann.Email, change(testPassword).wants(t, 200, "").text("email"))
	p.as(session, "GET", "/api/v1/me", "").wants(t, 200, "")
	p.as(other, "GET", "/api/v1/me", "").wants(t, 401, "unauthenticated")
	require.Equal(t, []string{"password_changed"}, told(t, p, "ann@acme.example"))
	p.login("ann@acme.example", testPassword, "").wants(t, 401, "unauthenticated")
	p.login("ann@acme.example", "a fresh password", "").wants(t, 200, "")
	for range core.LoginFailures - 2 {
		change("wrong password").wants(t, 422, "invalid_field")
	}
	change("a fresh password").wants(t, 429, "rate_limited")
}

// TestSessionsAreListed and ended, one by one or all others.
func TestSessionsAreListed(t *testing.T) {
	p := newPool(t, 1, 0)
	p.newUser("ann", core.RoleViewer)
	const firefox = "Mozilla/5.0 (Windows NT 10.0; Win64; x64; rv:140.0) Gecko/20100101 Firefox/140.0"
	in := p.login("ann@acme.example", testPassword, "", header{"User-Agent", firefox}).wants(t, 200, "")
	mine := in.text("token")
	expires, err := time.Parse(time.RFC3339, in.text("expires_at"))
	require.NoError(t, err)
	require.WithinDuration(t, time.Now().Add(core.SessionLife), expires, time.Minute)
	second := p.login("ann@acme.example", testPassword, "", header{"User-Agent", "curl/8.5.0"}).wants(t, 200, "").text("token")
	third := p.login("ann@acme.example", testPassword, "").wants(t, 200, "").text("token")
	list := func() (items []map[string]any) {
		for _, item := range p.as(mine, "GET", "/api/v1/me/sessions?consistency=linearizable", "").wants(t, 200, "").body["items"].([]any) {
			items = append(items, item.(map[string]any))
		}
		return items
	}
	items := list()
	require.Len(t, items, 3)
	require.Equal(t, []any{"Firefox on Windows", true, "curl", false}, []any{items[2]["browser"], items[2]["current"], items[1]["browser"], items[1]["current"]})
	require.NotEmpty(t, items[2]["address"])
	p.as(mine, "DELETE", "/api/v1/me/sessions/"+items[1]["id"].(string), "").wants(t, 204, "")
	p.as(second, "GET", "/api/v1/me", "").wants(t, 401, "unauthenticated")
	p.as(third, "GET", "/api/v1/me", "").wants(t, 200, "")
	p.as(mine, "DELETE", "/api/v1/me/sessions", "").wants(t, 204, "")
	p.as(third, "GET", "/api/v1/me", "").wants(t, 401, "unauthenticated")
	require.Len(t, list(), 1)
}

// served is the tenant acme with its owner Ann, on servers whose clocks can be put forward.
type served struct {
	t       *testing.T
	cluster *shardtest.Trio
	edge    string // of the first
	ahead   atomic.Int64
}

func newServed(t *testing.T, f fsm.Format) *served {
	c := shardtest.New(t)
	s := &served{t: t, cluster: c}
	c.Format = f
	c.Now = func() time.Time { return time.Now().Add(time.Duration(s.ahead.Load())) }
	c.Start(0, 1, 2)
	_, err := platform.CreateTenant(t.Context(), c.Shards[0], platform.CreateTenantRequest{ID: "acme"})
	require.NoError(t, err)
	require.NoError(t, accounts.PutOwner(t.Context(), c.Shards[0], "acme", "user-1", "ann@acme.example", "Ann", testPassword))
	s.edge = s.serve(0)
	return s
}

// serve starts the server of a node, and returns its address.
func (s *served) serve(node int) string {
	edge, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(s.t, err)
	server := New(Config{
		Shard: s.cluster.Shards[node], Node: s.cluster.Nodes[node], NodeID: fmt.Sprint("n", node+1), Domain: "localhost", Scheme: "http",
		Logger: slog.New(slog.DiscardHandler), Metrics: prometheus.NewRegistry(),
	})
	go func() { _ = server.Serve(edge) }()
	s.t.Cleanup(func() { require.NoError(s.t, server.Shutdown(context.Background())) })
	return edge.Addr().String()
}

func (s *served) ask(token, method, path, body string) *reply {
	return s.askAt(s.edge, token, method, path, body)
}

func (s *served) askAt(edge, token, method, path, body string) *reply {
	return send(s.t, edge, "acme.localhost", method, path, body, header{"Authorization", "Bearer " + token})
}

func (s *served) logIn() string {
	return s.ask("", "POST", "/api/v1/login", `{"email":"ann@acme.example","password":"`+testPassword+`"}`).wants(s.t, 200, "").text("token")
}

// TestOwnershipNeedsConfirmation: long after logging in, a session alone neither deletes a tenant nor
// changes who owns it; logging in again or the password is enough, with the request as it always was.
func TestOwnershipNeedsConfirmation(t *testing.T) {
	s := newServed(t, fsm.LatestFormat)
	session := s.logIn()
	invite := func(name, role string) *reply {
		return s.ask(session, "POST", "/api/v1/users", fmt.Sprintf(`{"email":"%s@acme.example","name":"N","role":%q}`, name, role))
	}
	bob := "/api/v1/users/" + invite("bob", "owner").wants(t, 201, "").text("id")
	s.ahead.Add(int64(core.FreshLogin))

	require.Equal(t, "/api/v1/me/confirm", invite("eve", "owner").wants(t, 401, "unauthenticated").text("remedy"))
	invite("eve", "viewer").wants(t, 201, "")
	s.ask(session, "PATCH", bob, `{"role":"admin"}`).wants(t, 401, "unauthenticated")
	s.ask(session, "PATCH", bob, `{"name":"Robert"}`).wants(t, 200, "")
	s.ask(session, "DELETE", bob, "").wants(t, 401, "unauthenticated")
	members(t, s.ask(session, "POST", "/api/v1/deletion", `{"tenant_id":"acme"}`).wants(t, 401, "unauthenticated").body, `{"remedy":"/api/v1/me/confirm","layer":"key"}`)
	require.Equal(t, "/api/v1/me/confirm", s.ask(session, "POST", "/api/v1/me/totp", "").wants(t, 401, "unauthenticated").text("remedy"))

	s.ask(session, "POST", "/api/v1/me/confirm", `{"password":"wrong password"}`).wants(t, 422, "invalid_field")
	s.ask(session, "POST", "/api/v1/me/confirm", `{"password":"`+testPassword+`"}`).wants(t, 200, "")
	s.ask(session, "DELETE", bob, "").wants(t, 204, "")
	s.ask(session, "POST", "/api/v1/me/totp", "").wants(t, 200, "")
	s.ahead.Add(int64(core.FreshLogin))
	s.ask(session, "POST", "/api/v1/deletion", `{"tenant_id":"acme"}`).wants(t, 401, "unauthenticated")
	s.ask(s.logIn(), "POST", "/api/v1/deletion", `{"tenant_id":"acme"}`).wants(t, 202, "")
}

// TestNoConfirmationDuringUpgrade: nothing needs a proof that older nodes could not record.
func TestNoConfirmationDuringUpgrade(t *testing.T) {
	s := newServed(t, fsm.FirstFormat)
	session := s.logIn()
	s.ahead.Add(int64(core.FreshLogin))
	s.ask(session, "POST", "/api/v1/users", `{"email":"bob@acme.example","name":"N","role":"owner"}`).wants(t, 201, "")
	s.ask(session, "POST", "/api/v1/deletion", `{"tenant_id":"acme"}`).wants(t, 202, "")
}

// TestSecondFactorDemanded: without one, a new session can only set it up.
func TestSecondFactorDemanded(t *testing.T) {
	p := newPool(t, 1, 0)
	owner := p.newSession(p.newUser("ann", core.RoleOwner))
	bob := p.newUser("bob", core.RoleViewer)
	before := p.newSession(bob)
	require.JSONEq(t, `{"session_minutes":720,"idle_minutes":30,"require_totp":false}`, string(p.as(owner, "GET", "/api/v1/settings/login", "").wants(t, 200, "").raw))
	for _, bad := range []string{
		`{"session_minutes":59}`, `{"session_minutes":1441}`, `{"idle_minutes":14}`, `{"session_minutes":60,"idle_minutes":61}`, `{"idle_minutes":-9223372036854775808}`,
		`{"session_minutes":576460752303423608}`, `{"session_minutes":-576460752303423368}`, // in ms they would overflow to two hours
	} {
		p.as(owner, "PATCH", "/api/v1/settings/login", bad).wants(t, 422, "invalid_field")
	}
	p.as(owner, "PATCH", "/api/v1/settings/login", `{"session_minutes":60,"require_totp":true}`).wants(t, 200, "")
	p.as(before, "GET", "/api/v1/licenses", "").wants(t, 200, "")

	session := p.login("bob@acme.example", testPassword, "").wants(t, 200, "").text("token")
	require.Equal(t, true, p.as(session, "GET", "/api/v1/me", "").wants(t, 200, "").body["totp_required"])
	require.Equal(t, "/api/v1/me/totp", p.as(session, "GET", "/api/v1/licenses", "").wants(t, 403, "forbidden_role").text("remedy"))
	secret := p.as(session, "POST", "/api/v1/me/totp", "").wants(t, 200, "").text("secret")
	code, err := totp.GenerateCode(secret, time.Now())
	require.NoError(t, err)
	p.as(session, "POST", "/api/v1/me/totp/confirm", `{"code":"`+code+`"}`).wants(t, 200, "")
	p.as(session, "GET", "/api/v1/licenses", "").wants(t, 200, "")
	require.NotContains(t, p.as(session, "GET", "/api/v1/me", "").wants(t, 200, "").body, "totp_required")
	require.Equal(t, []string{"second_factor_added"}, told(t, p, "bob@acme.example"))
}

// TestOperatorResetsAFactor of a sole owner who has lost it.
func TestOperatorResetsAFactor(t *testing.T) {
	p := newPool(t, 1, 0)
	ann := p.newSession(p.newUser("ann", core.RoleOwner))
	secret := p.as(ann, "POST", "/api/v1/me/totp", "").wants(t, 200, "").text("secret")
	code, err := totp.GenerateCode(secret, time.Now())
	require.NoError(t, err)
	p.as(ann, "POST", "/api/v1/me/totp/confirm", `{"code":"`+code+`"}`).wants(t, 200, "")
	p.login("ann@acme.example", testPassword, "").wants(t, 401, "unauthenticated")

	at := "/v1/tenants/" + string(p.tenant) + "/totp"
	adminDo(t, "DELETE", at, `{"email":"ann"}`).wants(t, 422, "invalid_field")
	adminDo(t, "DELETE", at, `{"email":"eve@acme.example"}`).wants(t, 404, "not_found")
	adminDo(t, "DELETE", "/v1/tenants/nobody/totp", `{"email":"ann@acme.example"}`).wants(t, 404, "tenant_not_found")
	adminDo(t, "DELETE", "/v1/vendors/nobody/totp", `{"email":"ann@acme.example"}`).wants(t, 404, "not_found")
	require.Equal(t, false, adminDo(t, "DELETE", at, `{"email":"Ann@acme.example"}`).wants(t, 200, "").body["totp"])
	p.as(ann, "GET", "/api/v1/me", "").wants(t, 401, "unauthenticated")
	ann = p.login("ann@acme.example", testPassword, "").wants(t, 200, "").text("token")
	require.Equal(t, []string{"second_factor_added", "second_factor_removed"}, told(t, p, "ann@acme.example"))
	records := string(p.as(ann, "GET", "/api/v1/audit?consistency=linearizable&order=desc&limit=5", "").wants(t, 200, "").raw)
	require.Regexp(t, `"action":"user.second_factor"[^}]*"actor":"platform"`, records)
}

// TestProofsWithinASession: a wrong body costs no attempt, and once the attempts are used up nothing is compared.
func TestProofsWithinASession(t *testing.T) {
	node, p := newProbe(t), newPool(t, 1, 0)
	user := p.newUser("ann", core.RoleOwner)
	session := p.newSession(user)
	for range core.LoginFailures {
		node.server.proofs.take(p.tenant, user.ID, time.Now())
	}
	for request, wrong := range map[string]string{
		`confirm {"passkey":{}}`: "/passkey", `password {"old_password":"a","password":"ann@acme.example"}`: "/password",
		`confirm {"password":"{a*256}"}`: "", `confirm {"password":"{a*257}"}`: "/password",
		`password {"old_password":"{a*256}","password":"three unrelated words"}`: "", `password {"old_password":"{a*257}","password":"three unrelated words"}`: "/old_password",
	} {
		path, text, _ := strings.Cut(expanded(t, request), " ")
		if r := node.ask(p.host(), session, "POST", "/api/v1/me/"+path, text); wrong == "" {
			r.waitsAbout(t, core.LoginWindow)
		} else {
			require.Equal(t, []string{wrong}, errorPointers(r.wants(t, 422, "invalid_field")))
		}
	}
	proof := func(text string) string {
		c := node.server.acquire(&fasthttp.RequestCtx{})
		c.tenant, c.user = p.tenant, &license.SessionFacts{User: user}
		c.ctx.Request.SetBodyString(expanded(t, text))
		require.False(t, c.proved(), text)
		return c.refusal()
	}
	for text, want := range map[string]string{
		`{"password":"{a*256}"}`: `^429`, `{"code":"123456"}`: `^429`, `{x`: `^400`, `{"password":"{a*257}"}`: `^422.*"/password"`,
		``: `^422.*"/code","detail":"is wanted`, `{"code":"123456","password":"a"}`: `^422.*"/code","detail":"is wanted`,
	} {
		require.Regexp(t, want, proof(text), text)
	}
	node.server.proofs.at, node.steps, node.failing = nil, nil, 1
	require.Regexp(t, `^503 .*"storage_full"`, proof(`{"code":"123456"}`))
	node.failing = 0
	require.Contains(t, proof(`{"code":"123456"}`), `[{"pointer":"/code","detail":"is not the current code"}]`)
	require.Contains(t, proof(`{"password":"wrong"}`), `[{"pointer":"/password","detail":"is not the one of this account"}]`)
}
