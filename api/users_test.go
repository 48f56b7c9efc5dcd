package api

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pquerna/otp/totp"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/accounts"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

func sha(b []byte) [32]byte { return sha256.Sum256(b) }

func (p *pool) login(email, password, more string, headers ...header) *reply {
	p.t.Helper()
	return p.as("", "POST", "/api/v1/login", fmt.Sprintf(`{"email":%q,"password":%q%s}`, email, password, more), headers...)
}

// mailed returns the latest mail of a kind to an address.
func mailed(t *testing.T, tenant core.TenantID, kind, email string) map[string]string {
	t.Helper()
	var found map[string]string
	for _, o := range outgoing(t) {
		mail := map[string]string{}
		if o.Kind == kind && o.TenantID == tenant && json.Unmarshal(o.Payload, &mail) == nil && mail["email"] == email {
			found = mail
		}
	}
	require.NotNil(t, found, "no %s to %s", kind, email)
	return found
}

// TestUserStory: an owner invites somebody, who sets a password, logs in, and
// is promoted, disabled and removed.
func TestUserStory(t *testing.T) {
	p := newPool(t, 5, 0)
	owner := p.newUser("ann", core.RoleOwner)
	in := p.login(" ANN@acme.example", testPassword, "").wants(t, 200, "")
	session := in.text("token")
	cookie := in.Header.Get("Set-Cookie")
	for _, part := range []string{cookiePlain + "=" + session, "HttpOnly", "SameSite=Lax", "path=/", "max-age="} {
		require.Contains(t, cookie, part)
	}
	require.NotContains(t, strings.ToLower(cookie), "secure")
	require.Equal(t, "no-store", in.Header.Get("Cache-Control"))
	me := p.as(session, "GET", "/api/v1/me", "").wants(t, 200, "")
	require.Equal(t, string(p.tenant), me.text("tenant_id"))
	require.Equal(t, in.body["user"], me.body["user"])

	bob := p.as(session, "POST", "/api/v1/users", `{"email":"Bob@acme.example","name":"Bob","role":"viewer"}`).wants(t, 201, "")
	require.Equal(t, "bob@acme.example", bob.text("email"))
	require.Equal(t, "invited", bob.text("status"))
	lost := mailed(t, p.tenant, "mail.invite", "bob@acme.example")
	soon := p.as(session, "POST", "/api/v1/users", `{"email":"bob@acme.example","name":"Bob","role":"billing"}`).wants(t, 429, "rate_limited")
	require.Regexp(t, `^(59\d|600)$`, soon.Header.Get("Retry-After"))
	require.Equal(t, lost["token"], mailed(t, p.tenant, "mail.invite", "bob@acme.example")["token"], "nothing was mailed")
	p.ageInvitation(bob.text("id"))
	again := p.as(session, "POST", "/api/v1/users", `{"email":"bob@acme.example","name":"Bob","role":"billing"}`).wants(t, 200, "")
	require.Equal(t, []string{bob.text("id"), "billing", "invited"}, []string{again.text("id"), again.text("role"), again.text("status")})
	p.ageInvitation(bob.text("id"))
	p.as(session, "POST", "/api/v1/users", `{"email":"bob@acme.example","name":"Bob","role":"viewer"}`).wants(t, 200, "")
	mail := mailed(t, p.tenant, "mail.invite", "bob@acme.example")
	require.NotEqual(t, lost["token"], mail["token"])
	require.Equal(t, "ann@acme.example", mail["invited_by"])
	require.Equal(t, "Bob", mail["name"])
	require.NotEmpty(t, mail["tenant_url"])
	require.NotEmpty(t, p.login("bob@acme.example", testPassword, "").wants(t, 401, "unauthenticated").Header.Get(headerApplied))

	set := func(token, password string) *reply {
		return p.as("", "POST", "/api/v1/password", fmt.Sprintf(`{"token":%q,"password":%q}`, token, password))
	}
	for _, bad := range []string{"short", "Bob@acme.example", strings.Repeat("x", 257)} {
		set(mail["token"], bad).wants(t, 422, "invalid_field")
	}
	set(secrets.NewOneTimeToken(), testPassword).wants(t, 422, "invalid_field")
	set(lost["token"], testPassword).wants(t, 422, "invalid_field")
	set(mail["token"], "another good one").wants(t, 200, "")
	set(mail["token"], "yet another one").wants(t, 422, "invalid_field")
	p.as(session, "POST", "/api/v1/users", `{"email":"bob@acme.example","name":"Bob","role":"viewer"}`).wants(t, 409, "already_exists")
	bobs := p.login("bob@acme.example", "another good one", "").wants(t, 200, "").text("token")
	p.as(bobs, "GET", "/api/v1/licenses", "").wants(t, 200, "")
	p.checkout("u").wants(t, 201, "")
	leases := p.as(bobs, "GET", "/api/v1/leases", "").wants(t, 200, "")
	require.Len(t, leases.body["items"], 1, "a user sees the leases of every key")
	p.as(bobs, "POST", "/api/v1/licenses/checkout", `{"product_id":"cad","user":"u"}`).wants(t, 401, "unauthenticated")

	at := "/api/v1/users/" + bob.text("id")
	p.as(session, "PATCH", at, `{"role":"admin"}`).wants(t, 200, "")
	p.as(bobs, "GET", "/api/v1/me", "").wants(t, 401, "unauthenticated")
	bobs = p.login("bob@acme.example", "another good one", "").wants(t, 200, "").text("token")
	p.as(bobs, "PATCH", "/api/v1/users/"+string(owner.ID), `{"role":"viewer"}`).wants(t, 403, "forbidden_role")
	p.as(session, "PATCH", "/api/v1/users/"+string(owner.ID), `{"role":"viewer"}`).wants(t, 403, "forbidden_role")
	p.as(session, "DELETE", "/api/v1/users/"+string(owner.ID), "").wants(t, 403, "forbidden_role")
	released := p.as(bobs, "POST", "/api/v1/leases/lease-1/release", "").wants(t, 200, "")
	require.Equal(t, "released", released.text("reason"))
	p.as(session, "PATCH", at, `{"status":"disabled"}`).wants(t, 200, "")
	p.as(bobs, "GET", "/api/v1/me", "").wants(t, 401, "unauthenticated")
	p.login("bob@acme.example", "another good one", "").wants(t, 401, "unauthenticated")
	p.as(session, "DELETE", at, "").wants(t, 204, "")
	p.as(session, "DELETE", at, "").wants(t, 404, "not_found")
	page := p.as(session, "GET", "/api/v1/users?limit=1&consistency=linearizable", "").wants(t, 200, "")
	require.Len(t, page.body["items"], 1)
	require.Nil(t, page.body["next_cursor"])

	out := p.as(session, "POST", "/api/v1/logout", "").wants(t, 204, "")
	require.Contains(t, out.Header.Get("Set-Cookie"), cookiePlain+"=;")
	p.as(session, "GET", "/api/v1/me", "").wants(t, 401, "unauthenticated")
}

// TestReset: a mailed link ends the old password and sessions, and the reply to a reset
// request reveals nothing.
func TestReset(t *testing.T) {
	p := newPool(t, 1, 0)
	session := p.newSession(p.newUser("ann", core.RoleOwner))
	ask := func(email string) *reply {
		return p.as("", "POST", "/api/v1/password/reset", fmt.Sprintf(`{"email":%q}`, email)).wants(t, 202, "")
	}
	require.Equal(t, ask("Ann@acme.example").raw, ask("eve@acme.example").raw)
	token := mailed(t, p.tenant, "mail.reset", "ann@acme.example")["token"]
	ask("ann@acme.example")
	require.Equal(t, token, mailed(t, p.tenant, "mail.reset", "ann@acme.example")["token"], "one mail a minute")
	p.as("", "POST", "/api/v1/password/reset", `{"email":"nonsense"}`).wants(t, 422, "invalid_field")
	p.as(session, "GET", "/api/v1/me", "").wants(t, 200, "")
	set := p.as("", "POST", "/api/v1/password", fmt.Sprintf(`{"token":%q,"password":"a fresh password"}`, token)).wants(t, 200, "")
	require.Equal(t, "ann@acme.example", set.text("email"))
	members(t, only(t, adminDo(t, "GET", "/v1/tenants/"+string(p.tenant)+"/audit?order=desc&limit=1", ""), "items"), `{"ip_address":"127.0.0.1"}`)
	p.as(session, "GET", "/api/v1/me", "").wants(t, 401, "unauthenticated")
	p.login("ann@acme.example", testPassword, "").wants(t, 401, "unauthenticated")
	p.login("ann@acme.example", "a fresh password", "").wants(t, 200, "")
}

// TestLoginTellsNothing: failed logins look the same whether or not the user exists, including
// the lockout.
func TestLoginTellsNothing(t *testing.T) {
	p := newPool(t, 1, 0)
	p.newUser("ann", core.RoleOwner)
	for i := range core.LoginFailures + 1 {
		known := p.login("ann@acme.example", "wrong password", "")
		nobody := p.login("eve@acme.example", "wrong password", "")
		if i < core.LoginFailures {
			known.wants(t, 401, "unauthenticated")
		} else {
			known.wants(t, 429, "login_locked")
			require.NotEmpty(t, known.Header.Get("Retry-After"))
			require.Greater(t, len(known.Header.Get("Retry-After")), 2, "about 900 seconds")
		}
		delete(known.body, "request_id")
		delete(nobody.body, "request_id")
		require.Equal(t, known.body, nobody.body)
	}
	p.login("ann@acme.example", testPassword, "").wants(t, 429, "login_locked")
}

func TestLoginBodies(t *testing.T) {
	p := newPool(t, 1, 0)
	p.newUser("ann", core.RoleOwner)
	for body, status := range map[string]int{
		``: 400, `{`: 400, `[]`: 422, `{"email":"a@b","password":"p","x":1}`: 400, `{"email":"a@b","email":"a@b","password":"p"}`: 400,
		`{"email":"a@b"}`: 422, `{"password":"p"}`: 422, `{"email":"nonsense","password":"p"}`: 422, `{"email":1,"password":"p"}`: 422,
		`{"email":"a@b","password":"` + strings.Repeat("p", 257) + `"}`: 422,
	} {
		r := p.as("", "POST", "/api/v1/login", body)
		require.Equal(t, status, r.StatusCode, "%s → %s", body, r.raw)
	}
	for _, foreign := range []header{{"Origin", "http://evil.example"}, {"Sec-Fetch-Site", "cross-site"}} {
		p.login("ann@acme.example", testPassword, "", foreign).wants(t, 401, "unauthenticated")
	}
	p.login("ann@acme.example", testPassword, "", header{"Sec-Fetch-Site", "same-origin"}).wants(t, 200, "")
	secure := New(Config{Shard: live.shard, Node: live.node, NodeID: "n1", Domain: "localhost"})
	require.Equal(t, "__Host-cloudlicenses", secure.cookieName())
}

func TestSecondFactor(t *testing.T) {
	p := newPool(t, 1, 0)
	session := p.newSession(p.newUser("ann", core.RoleOwner))
	begun := p.as(session, "POST", "/api/v1/me/totp", "").wants(t, 200, "")
	require.True(t, strings.HasPrefix(begun.text("otpauth_url"), "otpauth://totp/"))
	code := func(at time.Time) string {
		c, err := totp.GenerateCode(begun.text("secret"), at)
		require.NoError(t, err)
		return c
	}
	p.login("ann@acme.example", testPassword, "").wants(t, 200, "")
	used := code(time.Now())
	p.as(session, "POST", "/api/v1/me/totp/confirm", `{"code":"`+used+`"}`).wants(t, 200, "")
	p.as(session, "POST", "/api/v1/me/totp", "").wants(t, 409, "already_exists")

	r := p.login("ann@acme.example", testPassword, "").wants(t, 401, "unauthenticated")
	require.Equal(t, "/totp", r.body["errors"].([]any)[0].(map[string]any)["pointer"])
	require.NotContains(t, p.login("ann@acme.example", "wrong password", "").wants(t, 401, "unauthenticated").body, "errors")
	p.login("ann@acme.example", testPassword, `,"totp":"`+used+`"`).wants(t, 401, "unauthenticated") // replayed
	next := code(time.Now().Add(30 * time.Second))
	p.login("ann@acme.example", testPassword, `,"totp":"`+next+`"`).wants(t, 200, "")
	p.login("ann@acme.example", testPassword, `,"totp":"`+next+`"`).wants(t, 401, "unauthenticated")
	// A lost second factor can be reset by another user who may manage that role.
	ann := p.as(session, "GET", "/api/v1/me", "").wants(t, 200, "").body["user"].(map[string]any)["id"].(string)
	admin := p.newSession(p.newUser("adam", core.RoleAdmin))
	other := p.newSession(p.newUser("olga", core.RoleOwner))
	p.as(session, "PATCH", "/api/v1/users/"+ann, `{"totp":false}`).wants(t, 422, "invalid_field")
	p.as(other, "PATCH", "/api/v1/users/"+ann, `{"totp":true}`).wants(t, 422, "invalid_field")
	p.as(admin, "PATCH", "/api/v1/users/"+ann, `{"totp":false}`).wants(t, 403, "forbidden_role")
	require.Equal(t, false, p.as(other, "PATCH", "/api/v1/users/"+ann, `{"totp":false}`).wants(t, 200, "").body["totp"])
	p.as(session, "GET", "/api/v1/me", "").wants(t, 401, "unauthenticated")
	session = p.login("ann@acme.example", testPassword, "").wants(t, 200, "").text("token")
	begun = p.as(session, "POST", "/api/v1/me/totp", "").wants(t, 200, "")
	p.as(session, "POST", "/api/v1/me/totp/confirm", `{"code":"`+code(time.Now().Add(30*time.Second))+`"}`).wants(t, 200, "")
	remove := func(body string) *reply { return p.as(session, http.MethodDelete, "/api/v1/me/totp", body) }
	for _, body := range []string{"", `{}`, `{"code":"","password":""}`, `{"code":"1","password":"p"}`} { // a session alone is not enough
		require.Equal(t, "/code", remove(body).wants(t, 422, "invalid_field").body["errors"].([]any)[0].(map[string]any)["pointer"])
	}
	remove(`{"code":"12345x"}`).wants(t, 422, "invalid_field")
	remove(`{"password":"wrong password"}`).wants(t, 422, "invalid_field")
	require.Equal(t, true, p.as(session, "GET", "/api/v1/me", "").wants(t, 200, "").body["user"].(map[string]any)["totp"])
	remove(`{"password":"`+testPassword+`"}`).wants(t, 204, "")
	p.login("ann@acme.example", testPassword, "").wants(t, 200, "")

	begun = p.as(session, "POST", "/api/v1/me/totp", "").wants(t, 200, "")
	p.as(session, "POST", "/api/v1/me/totp/confirm", `{"code":"`+code(time.Now())+`"}`).wants(t, 200, "")
	remove(`{"code":"`+code(time.Now().Add(30*time.Second))+`"}`).wants(t, 204, "")
	begun = p.as(session, "POST", "/api/v1/me/totp", "").wants(t, 200, "")
	p.as(session, "POST", "/api/v1/me/totp/confirm", `{"code":"`+code(time.Now())+`"}`).wants(t, 200, "")
	remove(`{"code":"`+code(time.Now())+`"}`).wants(t, 422, "invalid_field") // replayed
	require.NotEmpty(t, remove(`{"code":"`+code(time.Now())+`"}`).wants(t, 429, "rate_limited").Header.Get("Retry-After"))
}

// TestInvitedAnew: a user who is removed and immediately invited again gets no second mail.
func TestInvitedAnew(t *testing.T) {
	p := newPool(t, 1, 0)
	owner := p.newSession(p.newUser("owner", core.RoleOwner))
	const victim = `{"email":"victim@loop.example","name":"V","role":"viewer"}`
	id := p.as(owner, "POST", "/api/v1/users", victim).wants(t, 201, "").text("id")
	p.as(owner, "DELETE", "/api/v1/users/"+id, "").wants(t, 204, "")
	require.NotEmpty(t, p.as(owner, "POST", "/api/v1/users", victim).wants(t, 429, "rate_limited").Header.Get("Retry-After"))
}

func TestChangesOfAUser(t *testing.T) {
	node, p := newProbe(t), newPool(t, 1, 0)
	session, bob := p.admin(), p.newUser("bob", core.RoleViewer).ID
	by := license.By{Session: secrets.HashToken(session), Address: "192.0.2.7"}
	for text, want := range map[string]license.UpdateUser{
		`{"name":"Bob","role":"admin"}`: {Name: "Bob", Role: core.RoleAdmin}, `{"status":"active"}`: {Status: core.UserActive},
		`{"totp":false}`: {DropFactor: true}, `{"sso":false}`: {DropIdentity: true},
	} {
		node.ask(p.host(), session, "PATCH", "/api/v1/users/"+string(bob), text).wants(t, 200, "")
		want.By, want.ID = by, bob
		require.Equal(t, &want, proposed[license.UpdateUser](node, "OpUpdateUser"))
	}
	node.ask(p.host(), "", "POST", "/api/v1/password/reset", `{"email":"bob@acme.example"}`).wants(t, 202, "")
	require.Equal(t, by.Address, proposed[license.MailToken](node, "OpMailToken").By.Address)
	out := node.ask(p.host(), session, "POST", "/api/v1/logout", "").wants(t, 204, "")
	require.Equal(t, &license.Logout{Session: by.Session, Address: by.Address}, proposed[license.Logout](node, "OpLogout"))
	require.Contains(t, out.Header.Get("Set-Cookie"), cookiePlain+"=; expires=")
}

// TestLoginRemembersWhereItCameFrom, and the browser is known for 400 days.
func TestLoginRemembersWhereItCameFrom(t *testing.T) {
	node, p := newProbe(t), newPool(t, 1, 0)
	p.newUser("ann", core.RoleOwner)
	const agent = "Mozilla/5.0 (X11; Linux x86_64; rv:130.0) Gecko/20100101 Firefox/130.0"
	in := node.ask(p.host(), "", "POST", "/api/v1/login", fmt.Sprintf(`{"email":"ann@acme.example","password":%q}`, testPassword), header{"User-Agent", agent}).wants(t, 200, "")
	require.Regexp(t, `^cloudlicenses=`+regexp.QuoteMeta(in.text("token"))+`; max-age=43200; path=/; HttpOnly; SameSite=Lax\ncloudlicenses-known-[0-9a-f]{12}=[^;]+; max-age=34560000;`,
		strings.Join(in.Header.Values("Set-Cookie"), "\n"))
	sessions := node.ask(p.host(), in.text("token"), "GET", "/api/v1/me/sessions", "").wants(t, 200, "").items()
	members(t, sessions[0], fmt.Sprintf(`{"address":"192.0.2.7","browser":%q,"expires_at":%q}`, accounts.BrowserName(agent), in.text("expires_at")))
	c := tenantsCall()
	ann := c.knownCookie("ann@acme.example")
	require.NotEqual(t, ann, c.knownCookie("bob@acme.example"))
	c.tenant = "other"
	require.NotEqual(t, ann, c.knownCookie("ann@acme.example"), "vendors share a host")
}

func TestRetryAfterIsRoundedUpToASecond(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for millis, want := range map[int64]int{-5000: 1, 0: 1, 2000: 2, 2001: 3} {
			require.Equal(t, want, secondsUntil(time.Now().UnixMilli()+millis), millis)
		}
	})
}

func TestCompanyWithoutANameHasItsID(t *testing.T) {
	require.Equal(t, []string{"Acme AG", "acme"}, []string{companyOf(&directory.Tenant{ID: "acme", Company: "Acme AG"}), companyOf(&directory.Tenant{ID: "acme"})})
}

func TestLoginsFailWithTheCluster(t *testing.T) {
	node, p := newProbe(t), newPool(t, 1, 0)
	p.newUser("ann", core.RoleOwner)
	login := userRow{always("/api/v1/login"), always(fmt.Sprintf(`{"email":"ann@acme.example","password":%q}`, testPassword)), 200}
	require.Empty(t, failSteps(t, node, &routeCall{p.host(), "POST", "", always(""), login}))

	s := newHandlerScript(t) // whose node has not joined its cluster
	for _, handle := range []func(*call){(*call).serveMe, (*call).serveLoginWays, (*call).serveAskPasskey} {
		c := s.ofTenant("", "", "")
		handle(c)
		require.ErrorIs(t, c.err, shard.ErrNoSecrets)
		require.Regexp(t, `^5\d\d `, c.refusal())
	}
	shardtest.DirectoryQuery(s.Script, directory.QueryVendor, nil)
	s.failsWithEachStep((*call).serveLoginWays, func() *call {
		c := s.ofVendor("", "", "")
		c.site = site{vendors: true, vendor: "vector"}
		return c
	})
}
