package api

import (
	"encoding/json"
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/pquerna/otp/totp"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/accounts"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest/edgetest"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// mailed returns the latest mail of a kind to an address.
func mailed(t *testing.T, tenant core.TenantID, kind, email string) map[string]string {
	t.Helper()
	var found map[string]string
	for _, o := range apitest.Outgoing(t) {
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
	p := apitest.NewPool(t, 5, 0)
	owner := p.NewUser("ann", core.RoleOwner)
	in := p.Login(" ANN@acme.example", apitest.TestPassword, "").Wants(t, 200, "")
	session := in.Text("token")
	cookie := in.Header.Get("Set-Cookie")
	for _, part := range []string{apitest.SessionCookie + "=" + session, "HttpOnly", "SameSite=Lax", "path=/", "max-age="} {
		require.Contains(t, cookie, part)
	}
	require.NotContains(t, strings.ToLower(cookie), "secure")
	require.Equal(t, "no-store", in.Header.Get("Cache-Control"))
	me := p.As(session, "GET", "/api/v1/me", "").Wants(t, 200, "")
	require.Equal(t, string(p.Tenant), me.Text("tenant_id"))
	require.Equal(t, in.Body["user"], me.Body["user"])

	bob := p.As(session, "POST", "/api/v1/users", `{"email":"Bob@acme.example","name":"Bob","role":"viewer"}`).Wants(t, 201, "")
	require.Equal(t, "bob@acme.example", bob.Text("email"))
	require.Equal(t, "invited", bob.Text("status"))
	lost := mailed(t, p.Tenant, "mail.invite", "bob@acme.example")
	soon := p.As(session, "POST", "/api/v1/users", `{"email":"bob@acme.example","name":"Bob","role":"billing"}`).Wants(t, 429, "rate_limited")
	require.Regexp(t, `^(59\d|600)$`, soon.Header.Get("Retry-After"))
	require.Equal(t, lost["token"], mailed(t, p.Tenant, "mail.invite", "bob@acme.example")["token"], "nothing was mailed")
	p.AgeInvitation(bob.Text("id"))
	again := p.As(session, "POST", "/api/v1/users", `{"email":"bob@acme.example","name":"Bob","role":"billing"}`).Wants(t, 200, "")
	require.Equal(t, []string{bob.Text("id"), "billing", "invited"}, []string{again.Text("id"), again.Text("role"), again.Text("status")})
	p.AgeInvitation(bob.Text("id"))
	p.As(session, "POST", "/api/v1/users", `{"email":"bob@acme.example","name":"Bob","role":"viewer"}`).Wants(t, 200, "")
	mail := mailed(t, p.Tenant, "mail.invite", "bob@acme.example")
	require.NotEqual(t, lost["token"], mail["token"])
	require.Equal(t, "ann@acme.example", mail["invited_by"])
	require.Equal(t, "Bob", mail["name"])
	require.NotEmpty(t, mail["tenant_url"])
	require.NotEmpty(t, p.Login("bob@acme.example", apitest.TestPassword, "").Wants(t, 401, "unauthenticated").Header.Get(wire.HeaderApplied))

	set := func(token, password string) *apitest.Reply {
		return p.As("", "POST", "/api/v1/password", fmt.Sprintf(`{"token":%q,"password":%q}`, token, password))
	}
	for _, bad := range []string{"short", "Bob@acme.example", strings.Repeat("x", 257)} {
		set(mail["token"], bad).Wants(t, 422, "invalid_field")
	}
	set(secrets.NewOneTimeToken(), apitest.TestPassword).Wants(t, 422, "invalid_field")
	set(lost["token"], apitest.TestPassword).Wants(t, 422, "invalid_field")
	set(mail["token"], "another good one").Wants(t, 200, "")
	set(mail["token"], "yet another one").Wants(t, 422, "invalid_field")
	p.As(session, "POST", "/api/v1/users", `{"email":"bob@acme.example","name":"Bob","role":"viewer"}`).Wants(t, 409, "already_exists")
	bobs := p.Login("bob@acme.example", "another good one", "").Wants(t, 200, "").Text("token")
	p.As(bobs, "GET", "/api/v1/licenses", "").Wants(t, 200, "")
	p.Checkout("u").Wants(t, 201, "")
	leases := p.As(bobs, "GET", "/api/v1/leases", "").Wants(t, 200, "")
	require.Len(t, leases.Body["items"], 1, "a user sees the leases of every key")
	p.As(bobs, "POST", "/api/v1/licenses/checkout", `{"product_id":"cad","user":"u"}`).Wants(t, 401, "unauthenticated")

	at := "/api/v1/users/" + bob.Text("id")
	p.As(session, "PATCH", at, `{"role":"admin"}`).Wants(t, 200, "")
	p.As(bobs, "GET", "/api/v1/me", "").Wants(t, 401, "unauthenticated")
	bobs = p.Login("bob@acme.example", "another good one", "").Wants(t, 200, "").Text("token")
	p.As(bobs, "PATCH", "/api/v1/users/"+string(owner.ID), `{"role":"viewer"}`).Wants(t, 403, "forbidden_role")
	p.As(session, "PATCH", "/api/v1/users/"+string(owner.ID), `{"role":"viewer"}`).Wants(t, 403, "forbidden_role")
	p.As(session, "DELETE", "/api/v1/users/"+string(owner.ID), "").Wants(t, 403, "forbidden_role")
	released := p.As(bobs, "POST", "/api/v1/leases/lease-1/release", "").Wants(t, 200, "")
	require.Equal(t, "released", released.Text("reason"))
	p.As(session, "PATCH", at, `{"status":"disabled"}`).Wants(t, 200, "")
	p.As(bobs, "GET", "/api/v1/me", "").Wants(t, 401, "unauthenticated")
	p.Login("bob@acme.example", "another good one", "").Wants(t, 401, "unauthenticated")
	p.As(session, "DELETE", at, "").Wants(t, 204, "")
	p.As(session, "DELETE", at, "").Wants(t, 404, "not_found")
	page := p.As(session, "GET", "/api/v1/users?limit=1&consistency=linearizable", "").Wants(t, 200, "")
	require.Len(t, page.Body["items"], 1)
	require.Nil(t, page.Body["next_cursor"])

	out := p.As(session, "POST", "/api/v1/logout", "").Wants(t, 204, "")
	require.Contains(t, out.Header.Get("Set-Cookie"), apitest.SessionCookie+"=;")
	p.As(session, "GET", "/api/v1/me", "").Wants(t, 401, "unauthenticated")
}

// TestReset: a mailed link ends the old password and sessions, and the reply to a reset
// request reveals nothing.
func TestReset(t *testing.T) {
	p := apitest.NewPool(t, 1, 0)
	session := p.NewSession(p.NewUser("ann", core.RoleOwner))
	ask := func(email string) *apitest.Reply {
		return p.As("", "POST", "/api/v1/password/reset", fmt.Sprintf(`{"email":%q}`, email)).Wants(t, 202, "")
	}
	require.Equal(t, ask("Ann@acme.example").Raw, ask("eve@acme.example").Raw)
	token := mailed(t, p.Tenant, "mail.reset", "ann@acme.example")["token"]
	ask("ann@acme.example")
	require.Equal(t, token, mailed(t, p.Tenant, "mail.reset", "ann@acme.example")["token"], "one mail a minute")
	p.As("", "POST", "/api/v1/password/reset", `{"email":"nonsense"}`).Wants(t, 422, "invalid_field")
	p.As(session, "GET", "/api/v1/me", "").Wants(t, 200, "")
	set := p.As("", "POST", "/api/v1/password", fmt.Sprintf(`{"token":%q,"password":"a fresh password"}`, token)).Wants(t, 200, "")
	require.Equal(t, "ann@acme.example", set.Text("email"))
	apitest.Members(t, apitest.Only(t, apitest.AdminDo(t, "GET", "/v1/tenants/"+string(p.Tenant)+"/audit?order=desc&limit=1", ""), "items"), `{"ip_address":"127.0.0.1"}`)
	p.As(session, "GET", "/api/v1/me", "").Wants(t, 401, "unauthenticated")
	p.Login("ann@acme.example", apitest.TestPassword, "").Wants(t, 401, "unauthenticated")
	p.Login("ann@acme.example", "a fresh password", "").Wants(t, 200, "")
}

// TestLoginTellsNothing: failed logins look the same whether or not the user exists, including
// the lockout.
func TestLoginTellsNothing(t *testing.T) {
	p := apitest.NewPool(t, 1, 0)
	p.NewUser("ann", core.RoleOwner)
	for i := range core.LoginFailures + 1 {
		known := p.Login("ann@acme.example", "wrong password", "")
		nobody := p.Login("eve@acme.example", "wrong password", "")
		if i < core.LoginFailures {
			known.Wants(t, 401, "unauthenticated")
		} else {
			known.Wants(t, 429, "login_locked")
			require.NotEmpty(t, known.Header.Get("Retry-After"))
			require.Greater(t, len(known.Header.Get("Retry-After")), 2, "about 900 seconds")
		}
		delete(known.Body, "request_id")
		delete(nobody.Body, "request_id")
		require.Equal(t, known.Body, nobody.Body)
	}
	p.Login("ann@acme.example", apitest.TestPassword, "").Wants(t, 429, "login_locked")
}

func TestLoginBodies(t *testing.T) {
	p := apitest.NewPool(t, 1, 0)
	p.NewUser("ann", core.RoleOwner)
	for body, status := range map[string]int{
		``: 400, `{`: 400, `[]`: 422, `{"email":"a@b","password":"p","x":1}`: 400, `{"email":"a@b","email":"a@b","password":"p"}`: 400,
		`{"email":"a@b"}`: 422, `{"password":"p"}`: 422, `{"email":"nonsense","password":"p"}`: 422, `{"email":1,"password":"p"}`: 422,
		`{"email":"a@b","password":"` + strings.Repeat("p", 257) + `"}`: 422,
	} {
		r := p.As("", "POST", "/api/v1/login", body)
		require.Equal(t, status, r.StatusCode, "%s → %s", body, r.Raw)
	}
	for _, foreign := range []apitest.Header{{"Origin", "http://evil.example"}, {"Sec-Fetch-Site", "cross-site"}} {
		p.Login("ann@acme.example", apitest.TestPassword, "", foreign).Wants(t, 401, "unauthenticated")
	}
	p.Login("ann@acme.example", apitest.TestPassword, "", apitest.Header{"Sec-Fetch-Site", "same-origin"}).Wants(t, 200, "")
	secure := apitest.New(apitest.Config{Shard: apitest.Live.Shard, Node: apitest.Live.Node, NodeID: "n1", Domain: "localhost"})
	require.Equal(t, "__Host-cloudlicenses", whole(secure).CookieName())
}

func TestSecondFactor(t *testing.T) {
	p := apitest.NewPool(t, 1, 0)
	session := p.NewSession(p.NewUser("ann", core.RoleOwner))
	begun := p.As(session, "POST", "/api/v1/me/totp", "").Wants(t, 200, "")
	require.True(t, strings.HasPrefix(begun.Text("otpauth_url"), "otpauth://totp/"))
	code := func(at time.Time) string {
		c, err := totp.GenerateCode(begun.Text("secret"), at)
		require.NoError(t, err)
		return c
	}
	p.Login("ann@acme.example", apitest.TestPassword, "").Wants(t, 200, "")
	used := code(time.Now())
	p.As(session, "POST", "/api/v1/me/totp/confirm", `{"code":"`+used+`"}`).Wants(t, 200, "")
	p.As(session, "POST", "/api/v1/me/totp", "").Wants(t, 409, "already_exists")

	r := p.Login("ann@acme.example", apitest.TestPassword, "").Wants(t, 401, "unauthenticated")
	require.Equal(t, "/totp", r.Body["errors"].([]any)[0].(map[string]any)["pointer"])
	require.NotContains(t, p.Login("ann@acme.example", "wrong password", "").Wants(t, 401, "unauthenticated").Body, "errors")
	p.Login("ann@acme.example", apitest.TestPassword, `,"totp":"`+used+`"`).Wants(t, 401, "unauthenticated") // replayed
	next := code(time.Now().Add(30 * time.Second))
	p.Login("ann@acme.example", apitest.TestPassword, `,"totp":"`+next+`"`).Wants(t, 200, "")
	p.Login("ann@acme.example", apitest.TestPassword, `,"totp":"`+next+`"`).Wants(t, 401, "unauthenticated")
	// A lost second factor can be reset by another user who may manage that role.
	ann := p.As(session, "GET", "/api/v1/me", "").Wants(t, 200, "").Body["user"].(map[string]any)["id"].(string)
	admin := p.NewSession(p.NewUser("adam", core.RoleAdmin))
	other := p.NewSession(p.NewUser("olga", core.RoleOwner))
	p.As(session, "PATCH", "/api/v1/users/"+ann, `{"totp":false}`).Wants(t, 422, "invalid_field")
	p.As(other, "PATCH", "/api/v1/users/"+ann, `{"totp":true}`).Wants(t, 422, "invalid_field")
	p.As(admin, "PATCH", "/api/v1/users/"+ann, `{"totp":false}`).Wants(t, 403, "forbidden_role")
	require.Equal(t, false, p.As(other, "PATCH", "/api/v1/users/"+ann, `{"totp":false}`).Wants(t, 200, "").Body["totp"])
	p.As(session, "GET", "/api/v1/me", "").Wants(t, 401, "unauthenticated")
	session = p.Login("ann@acme.example", apitest.TestPassword, "").Wants(t, 200, "").Text("token")
	begun = p.As(session, "POST", "/api/v1/me/totp", "").Wants(t, 200, "")
	p.As(session, "POST", "/api/v1/me/totp/confirm", `{"code":"`+code(time.Now().Add(30*time.Second))+`"}`).Wants(t, 200, "")
	remove := func(body string) *apitest.Reply { return p.As(session, http.MethodDelete, "/api/v1/me/totp", body) }
	for _, body := range []string{"", `{}`, `{"code":"","password":""}`, `{"code":"1","password":"p"}`} { // a session alone is not enough
		require.Equal(t, "/code", remove(body).Wants(t, 422, "invalid_field").Body["errors"].([]any)[0].(map[string]any)["pointer"])
	}
	remove(`{"code":"12345x"}`).Wants(t, 422, "invalid_field")
	remove(`{"password":"wrong password"}`).Wants(t, 422, "invalid_field")
	require.Equal(t, true, p.As(session, "GET", "/api/v1/me", "").Wants(t, 200, "").Body["user"].(map[string]any)["totp"])
	remove(`{"password":"`+apitest.TestPassword+`"}`).Wants(t, 204, "")
	p.Login("ann@acme.example", apitest.TestPassword, "").Wants(t, 200, "")

	begun = p.As(session, "POST", "/api/v1/me/totp", "").Wants(t, 200, "")
	p.As(session, "POST", "/api/v1/me/totp/confirm", `{"code":"`+code(time.Now())+`"}`).Wants(t, 200, "")
	remove(`{"code":"`+code(time.Now().Add(30*time.Second))+`"}`).Wants(t, 204, "")
	begun = p.As(session, "POST", "/api/v1/me/totp", "").Wants(t, 200, "")
	used = code(time.Now())
	p.As(session, "POST", "/api/v1/me/totp/confirm", `{"code":"`+used+`"}`).Wants(t, 200, "")
	remove(`{"code":"`+used+`"}`).Wants(t, 422, "invalid_field") // replayed
	require.NotEmpty(t, remove(`{"code":"`+code(time.Now())+`"}`).Wants(t, 429, "rate_limited").Header.Get("Retry-After"))
}

// TestInvitedAnew: a user who is removed and immediately invited again gets no second mail.
func TestInvitedAnew(t *testing.T) {
	p := apitest.NewPool(t, 1, 0)
	owner := p.NewSession(p.NewUser("owner", core.RoleOwner))
	const victim = `{"email":"victim@loop.example","name":"V","role":"viewer"}`
	id := p.As(owner, "POST", "/api/v1/users", victim).Wants(t, 201, "").Text("id")
	p.As(owner, "DELETE", "/api/v1/users/"+id, "").Wants(t, 204, "")
	require.NotEmpty(t, p.As(owner, "POST", "/api/v1/users", victim).Wants(t, 429, "rate_limited").Header.Get("Retry-After"))
}

func TestChangesOfAUser(t *testing.T) {
	node, p := apitest.NewProbe(t), apitest.NewPool(t, 1, 0)
	session, bob := p.Admin(), p.NewUser("bob", core.RoleViewer).ID
	by := license.By{Session: secrets.HashToken(session), Address: "192.0.2.7"}
	for text, want := range map[string]license.UpdateUser{
		`{"name":"Bob","role":"admin"}`: {Name: "Bob", Role: core.RoleAdmin}, `{"status":"active"}`: {Status: core.UserActive},
		`{"totp":false}`: {DropFactor: true}, `{"sso":false}`: {DropIdentity: true},
	} {
		node.Ask(p.Host(), session, "PATCH", "/api/v1/users/"+string(bob), text).Wants(t, 200, "")
		want.By, want.ID = by, bob
		require.Equal(t, &want, apitest.Proposed[license.UpdateUser](node, "OpUpdateUser"))
	}
	node.Ask(p.Host(), "", "POST", "/api/v1/password/reset", `{"email":"bob@acme.example"}`).Wants(t, 202, "")
	require.Equal(t, by.Address, apitest.Proposed[license.MailToken](node, "OpMailToken").By.Address)
	out := node.Ask(p.Host(), session, "POST", "/api/v1/logout", "").Wants(t, 204, "")
	require.Equal(t, &license.Logout{Session: by.Session, Address: by.Address}, apitest.Proposed[license.Logout](node, "OpLogout"))
	require.Contains(t, out.Header.Get("Set-Cookie"), apitest.SessionCookie+"=; expires=")
}

// TestLoginRemembersWhereItCameFrom, and the browser is known for 400 days.
func TestLoginRemembersWhereItCameFrom(t *testing.T) {
	node, p := apitest.NewProbe(t), apitest.NewPool(t, 1, 0)
	p.NewUser("ann", core.RoleOwner)
	const agent = "Mozilla/5.0 (X11; Linux x86_64; rv:130.0) Gecko/20100101 Firefox/130.0"
	in := node.Ask(p.Host(), "", "POST", "/api/v1/login", fmt.Sprintf(`{"email":"ann@acme.example","password":%q}`, apitest.TestPassword), apitest.Header{"User-Agent", agent}).Wants(t, 200, "")
	require.Regexp(t, `^cloudlicenses=`+regexp.QuoteMeta(in.Text("token"))+`; max-age=43200; path=/; HttpOnly; SameSite=Lax\ncloudlicenses-known-[0-9a-f]{12}=[^;]+; max-age=34560000;`,
		strings.Join(in.Header.Values("Set-Cookie"), "\n"))
	sessions := node.Ask(p.Host(), in.Text("token"), "GET", "/api/v1/me/sessions", "").Wants(t, 200, "").Items()
	apitest.Members(t, sessions[0], fmt.Sprintf(`{"address":"192.0.2.7","browser":%q,"expires_at":%q}`, accounts.BrowserName(agent), in.Text("expires_at")))
	c := edgetest.TenantsCall()
	ann := c.KnownCookie("ann@acme.example")
	require.NotEqual(t, ann, c.KnownCookie("bob@acme.example"))
	c.Tenant = "other"
	require.NotEqual(t, ann, c.KnownCookie("ann@acme.example"), "vendors share a host")
}

func TestLoginsFailWithTheCluster(t *testing.T) {
	node, p := apitest.NewProbe(t), apitest.NewPool(t, 1, 0)
	p.NewUser("ann", core.RoleOwner)
	login := userRow{always("/api/v1/login"), always(fmt.Sprintf(`{"email":"ann@acme.example","password":%q}`, apitest.TestPassword)), 200}
	require.Empty(t, failSteps(t, node, &routeCall{p.Host(), "POST", "", always(""), login}))

	s := edgetest.NewHandlerScript(t) // whose node has not joined its cluster
	for _, route := range []string{"me", "login_ways", "passkey_ask"} {
		c := s.OfTenant("", "", "")
		handlerOf(s, route)(c)
		require.ErrorIs(t, c.Err, shard.ErrNoSecrets)
		require.Regexp(t, `^5\d\d `, edgetest.RefusalOf(c))
	}
	shardtest.DirectoryQuery(s.Script, directory.QueryVendor, nil)
	s.FailsWithEachStep(handlerOf(s, "vendor_login_ways"), func() *edge.Call {
		c := s.OfVendor("", "", "")
		c.Site.Vendors, c.Site.Vendor = true, "vector"
		return c
	})
}
