package api

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"testing"
	"time"

	"github.com/pquerna/otp/totp"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// office is an admin address whose operators log in at an OpenID provider.
type office struct {
	t     *testing.T
	i     *issuer
	admin string // host:port
	name  string // of a token, unique in the shared cluster
}

func newOffice(t *testing.T) *office {
	t.Helper()
	i := newIssuer(t)
	admin, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	server := New(Config{
		Shard: live.shard, Node: live.node, NodeID: "n1", Domain: "localhost", Scheme: "http",
		Logger: slog.New(slog.DiscardHandler), Metrics: prometheus.NewRegistry(),
		Operators: OperatorsOpenID{Issuer: i.url, ClientID: testClientID, ClientSecret: testClientSecret, Network: testProviders()},
	})
	go func() { _ = server.ServeAdmin(admin) }()
	t.Cleanup(func() { require.NoError(t, server.Shutdown(context.Background())) })
	unique := newUUID(time.Now())
	return &office{t, i, admin.Addr().String(), fmt.Sprintf("of-%x", unique[8:])}
}

func (o *office) ask(token, method, path, body string) *reply {
	o.t.Helper()
	if token == "" {
		return send(o.t, o.admin, "", method, path, body)
	}
	return send(o.t, o.admin, "", method, path, body, header{"Authorization", "Bearer " + token})
}

// letIn creates a token for people.
func (o *office) letIn(name, who string) *reply {
	o.t.Helper()
	return adminDo(o.t, "POST", "/v1/tokens", fmt.Sprintf(`{"name":%q,%s}`, name, who)).wants(o.t, 201, "")
}

// begin goes to the provider and back, and returns what the portal then sends.
func (o *office) begin() map[string]string {
	o.t.Helper()
	begun := o.ask("", "POST", "/v1/login/openid", "").wants(o.t, 200, "")
	transport := testRoots()
	defer transport.CloseIdleConnections()
	response, err := (&http.Client{Transport: transport, CheckRedirect: client.CheckRedirect, Timeout: client.Timeout}).Get(begun.text("url"))
	require.NoError(o.t, err)
	require.NoError(o.t, response.Body.Close())
	back, err := response.Location()
	require.NoError(o.t, err)
	require.Equal(o.t, "http://"+o.admin+"/login", back.Scheme+"://"+back.Host+back.Path)
	return map[string]string{
		"pending": begun.text("pending"), "state": back.Query().Get("state"), "code": back.Query().Get("code"), "iss": back.Query().Get("iss"),
	}
}

func (o *office) finish(in map[string]string) *reply {
	o.t.Helper()
	body, err := json.Marshal(in)
	require.NoError(o.t, err)
	return o.ask("", "POST", "/v1/login/openid/finish", string(body))
}

func (o *office) logIn() string {
	o.t.Helper()
	return o.finish(o.begin()).wants(o.t, 200, "").text("token")
}

// TestOperatorsOpenID: a person whom the provider names gets in with the scope that they were given, is
// in the audit log by name, and is out at once.
func TestOperatorsOpenID(t *testing.T) {
	o := newOffice(t)
	require.Equal(t, map[string]any{"name": "127.0.0.1"}, o.ask("", "GET", "/v1/login", "").wants(t, 200, "").body["openid"])
	require.Nil(t, send(t, live.admin, "", "GET", "/v1/login", "").wants(t, 200, "").body["openid"])

	for origin, want := range map[string]string{"https://" + o.admin: "https://" + o.admin, "https://evil.example": "http://" + o.admin} {
		begun := send(t, o.admin, "", "POST", "/v1/login/openid", "", header{"Origin", origin}).wants(t, 200, "")
		require.Contains(t, begun.text("url"), "redirect_uri="+url.QueryEscape(want+"/login")+"&")
	}

	ann := o.name + "@acme.example"
	o.i.is(ann, "Ann")
	require.Contains(t, o.finish(o.begin()).wants(t, 401, "unauthenticated").text("detail"), ann+" is no operator")
	made := o.letIn(o.name, `"scope":"all","email":"`+ann+`"`)
	require.NotContains(t, made.body, "token")
	require.Equal(t, ann, made.text("email"))

	session := o.logIn()
	opened := o.finish(o.begin()).wants(t, 200, "")
	other := opened.text("token")
	require.NotEqual(t, session, other)
	key := o.ask(session, "PUT", "/v1/tenants/nobody/limits", `{"checkouts_per_minute":7}`)
	require.Equal(t, 404, key.StatusCode, string(key.raw))
	last := adminDo(t, "GET", "/v1/audit?order=desc&limit=2&consistency=linearizable", "").wants(t, 200, "").body["items"].([]any)
	for i, action := range []string{"tenant.limits", "login.openid"} {
		record := last[i].(map[string]any)
		require.Equal(t, []any{ann, action, "127.0.0.1"}, []any{record["actor"], record["action"], record["ip_address"]})
	}

	sessions := o.shown(o.name)["sessions"].([]any)
	require.Len(t, sessions, 2)
	require.Equal(t, ann, sessions[0].(map[string]any)["email"])
	require.Equal(t, sessions[1].(map[string]any)["expires_at"], opened.text("expires_at"))
	members(t, last[1], member("user", o.name))
	adminDo(t, "DELETE", "/v1/tokens/"+o.name+"/sessions/"+sessions[0].(map[string]any)["id"].(string), "").wants(t, 204, "")
	o.ask(session, "GET", "/v1/cluster", "").wants(t, 401, "unauthenticated")
	o.ask(other, "GET", "/v1/cluster", "").wants(t, 200, "")
	require.Len(t, o.shown(o.name)["sessions"], 1)

	adminDo(t, "POST", "/v1/tokens/"+o.name+"/revoke", "").wants(t, 200, "")
	o.ask(other, "GET", "/v1/cluster", "").wants(t, 401, "unauthenticated")
	o.finish(o.begin()).wants(t, 401, "unauthenticated")

	stored, _, err := shard.ReadDirectory(t.Context(), live.shard, directory.QueryTokens, &directory.List{Limit: 100}, shard.ReadOptions{})
	require.NoError(t, err)
	text, err := stored.MarshalMsg(nil)
	require.NoError(t, err)
	require.NotContains(t, string(text), "@acme.example", "the directory's records are readable on disk")
}

func (o *office) shown(name string) map[string]any {
	o.t.Helper()
	for cursor := ""; ; {
		r := adminDo(o.t, "GET", "/v1/tokens?limit=100&consistency=linearizable&cursor="+url.QueryEscape(cursor), "").wants(o.t, 200, "")
		for _, item := range r.body["items"].([]any) {
			if token := item.(map[string]any); token["name"] == name {
				return token
			}
		}
		if cursor = r.text("next_cursor"); cursor == "" {
			o.t.Fatal("there is no token " + name)
		}
	}
}

// TestOperatorsOpenIDRefusals: only who has begun a log-in can finish it, once, and only by an address
// that the provider has verified.
func TestOperatorsOpenIDRefusals(t *testing.T) {
	o := newOffice(t)
	ann := o.name + "@acme.example"
	o.i.is(ann, "Ann")
	o.letIn(o.name, `"scope":"all","email":"`+ann+`"`)
	defer adminDo(t, "POST", "/v1/tokens/"+o.name+"/revoke", "")

	for name, c := range map[string]struct {
		change func(in map[string]string)
		says   string
	}{
		"another state":     {func(in map[string]string) { in["state"] = o.begin()["state"] }, "has not started such a login"},
		"nothing pending":   {func(in map[string]string) { in["pending"] = "" }, "has not started such a login"},
		"another's pending": {func(in map[string]string) { in["pending"], in["state"] = o.begin()["pending"], "" }, "has not started such a login"},
		"another log-in": {func(in map[string]string) {
			mine := o.begin()
			in["pending"], in["state"] = mine["pending"], mine["state"]
		}, "invalid_grant"},
		"another issuer": {func(in map[string]string) { in["iss"] = "https://id.evil.example" }, "another issuer"},
		"no code":        {func(in map[string]string) { in["code"], in["error"] = "", "access_denied" }, "access_denied"},
	} {
		in := o.begin()
		c.change(in)
		require.Contains(t, o.finish(in).wants(t, 401, "unauthenticated").text("detail"), c.says, name)
	}
	for claim, c := range map[string]struct {
		value any
		says  string
	}{
		"nonce": {"n", "another log-in"}, "email_verified": {false, "not verified"}, "aud": {"somebody", "audience"}, "email": {"eve@evil.example", "is no operator"},
	} {
		o.i.set(func(i *issuer) { i.change = func(out *issued) { out.claims[claim] = c.value } })
		require.Contains(t, o.finish(o.begin()).wants(t, 401, "unauthenticated").text("detail"), c.says, claim)
	}
	o.i.set(func(i *issuer) { i.change = func(out *issued) { delete(out.claims, "email_verified") } })
	require.Contains(t, o.finish(o.begin()).wants(t, 401, "unauthenticated").text("detail"), "--openid-trust-email")

	o.i.set(func(i *issuer) { i.change, i.forgives = nil, true })
	in := o.begin()
	token := o.finish(in).wants(t, 200, "").text("token")
	o.finish(in).wants(t, 401, "unauthenticated")
	require.Equal(t, 204, o.ask(token, "POST", "/v1/logout", "").StatusCode)
	o.finish(in).wants(t, 401, "unauthenticated")
	o.ask(token, "GET", "/v1/cluster", "").wants(t, 401, "unauthenticated")
	o.i.set(func(i *issuer) { i.down = true })
	o.finish(in).wants(t, 503, "overloaded")
	o = newOffice(t)
	o.i.set(func(i *issuer) { i.down = true })
	o.ask("", "POST", "/v1/login/openid", "").wants(t, 503, "overloaded")
	o.ask("", "POST", "/v1/login/openid/finish", "{").wants(t, 400, "malformed_request")
}

// TestOperatorsOpenIDGroups: a group lets its people in, with its scope; a person's own entry counts
// before it.
func TestOperatorsOpenIDGroups(t *testing.T) {
	o := newOffice(t)
	support, platform, ann := o.name+"-support", o.name+"-platform", o.name+"-ann"
	o.letIn(support, `"scope":"read","group":"/Büro/`+support+`"`)
	require.Equal(t, platform, o.letIn(platform, `"scope":"all","group":"`+platform+`"`).text("group"))
	members(t, adminDo(t, "GET", "/v1/audit?order=desc&limit=1", "").items()[0], member("user", platform+" scope=all group="+platform))
	o.letIn(ann, `"scope":"read","email":"`+ann+`@acme.example"`)
	members(t, adminDo(t, "GET", "/v1/audit?order=desc&limit=1", "").items()[0], member("user", ann+" scope=read email="+ann+"@acme.example"))
	o.i.set(func(i *issuer) { i.info = map[string]any{"sub": "uma@acme.example", "groups": platform} })
	defer func() {
		for _, name := range []string{support, platform, ann} {
			adminDo(t, "POST", "/v1/tokens/"+name+"/revoke", "").wants(t, 200, "")
		}
	}()
	for _, c := range []struct {
		name   string
		groups any
		status int // of a change; 0: not let in
	}{
		{"eve", nil, 0},
		{"eve", []string{"others"}, 0},
		{"sam", []string{"others", "/Büro/" + support}, 403},
		{"sam", "/Büro/" + support, 403},
		{"pia", []string{"/Büro/" + support, platform}, 404},
		{ann, []string{platform}, 403},
		{"uma", nil, 404},              // by the UserInfo endpoint
		{"uma", []string{"others"}, 0}, // which only adds
	} {
		o.i.is(c.name+"@acme.example", c.name)
		o.i.set(func(i *issuer) { i.claims["groups"] = c.groups })
		r := o.finish(o.begin())
		if c.status == 0 {
			r.wants(t, 401, "unauthenticated")
			continue
		}
		session := r.wants(t, 200, "").text("token")
		o.ask(session, "GET", "/v1/cluster", "").wants(t, 200, "")
		require.Equal(t, c.status, o.ask(session, "PUT", "/v1/tenants/nobody/limits", `{"checkouts_per_minute":7}`).StatusCode, c.name)
	}
	o.i.set(func(i *issuer) { require.Equal(t, 2, i.asked["/userinfo"], "only where the ID token has no groups") })
	for body, pointer := range map[string]string{
		`"email":"ann@acme.example","group":"g"`: "/group", `"group":"g","totp":true`: "/totp", `"email":"ann"`: "/email", `"group":"\n"`: "/group",
	} {
		r := adminDo(t, "POST", "/v1/tokens", `{"name":"x","scope":"read",`+body+`}`).wants(t, 422, "invalid_field")
		require.Contains(t, string(r.raw), `"`+pointer+`"`)
	}
}

// TestOperatorsOpenIDSecondFactor: the provider's log-in doesn't replace the second factor that an
// operator has here.
func TestOperatorsOpenIDSecondFactor(t *testing.T) {
	o := newOffice(t)
	ann := o.name + "@acme.example"
	o.i.is(ann, "Ann")
	secret := o.letIn(o.name, `"scope":"all","totp":true,"email":"`+ann+`"`).text("secret")
	defer adminDo(t, "POST", "/v1/tokens/"+o.name+"/revoke", "")
	begun := o.logIn()
	require.Contains(t, string(o.ask(begun, "GET", "/v1/cluster", "").wants(t, 401, "unauthenticated").raw), `"/totp"`)
	require.Empty(t, o.shown(o.name)["sessions"])
	code, err := totp.GenerateCode(secret, live.shard.Now())
	require.NoError(t, err)
	session := o.ask(begun, "POST", "/v1/login", `{"totp":"`+code+`"}`).wants(t, 200, "").text("token")
	o.ask(session, "PUT", "/v1/tenants/nobody/limits", `{"checkouts_per_minute":7}`).wants(t, 404, "tenant_not_found")
	last := adminDo(t, "GET", "/v1/audit?order=desc&limit=1&consistency=linearizable", "").wants(t, 200, "").body["items"].([]any)
	require.Equal(t, ann, last[0].(map[string]any)["actor"])
	require.Len(t, o.shown(o.name)["sessions"], 1)
}

func TestWhereOperatorsComeBackTo(t *testing.T) {
	s := newProbe(t, func(cfg *Config) {
		cfg.Operators = OperatorsOpenID{Issuer: "https://id.example", ClientID: "id", ClientSecret: "secret", TrustEmail: true}
	}).server
	for _, c := range [][3]string{
		{"http://n1:8081", "", "http://n1:8081"}, {"https://n1:8081", "", "https://n1:8081"},
		{"http://n1:8081", "https://n1:8081", "https://n1:8081"}, {"http://n1:8081", "https://other", "http://n1:8081"},
	} {
		r := httptest.NewRequest("POST", c[0], nil)
		r.Header.Set("Origin", c[1])
		client, _, err := (&adminCall{server: s, r: r}).openID()
		require.NoError(t, err)
		require.Equal(t, &openIDClient{
			issuer: "https://id.example", id: "id", secret: "secret", redirect: c[2] + "/login", groups: true, trustEmail: true, trusts: "set --openid-trust-email",
		}, client)
	}
}
