package api

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/accounts"
)

const testPassword = "correct horse battery"

// testHash is of testPassword: a hash costs some time.
var testHash = sync.OnceValue(func() []byte {
	hash, err := secrets.HashPassword(context.Background(), secrets.Asker{}, testPassword)
	if err != nil {
		panic(err)
	}
	return hash
})

// newUser gives the tenant a user with testPassword.
func (p *pool) newUser(name string, role core.Role) license.User {
	p.t.Helper()
	id, err := accounts.NewUserID()
	require.NoError(p.t, err)
	return committed(p, license.OpPutUser, &license.PutUser{
		By: license.By{Platform: true}, ID: id, Email: name + "@acme.example", Name: name, Role: role, PasswordHash: testHash(),
	}).User
}

// ageInvitation mails a user an invitation of so long ago that another may follow.
func (p *pool) ageInvitation(id string) {
	p.t.Helper()
	mail := accounts.NewMail(live.shard, core.TokenInvite)
	mail.ExpiresMillis -= core.InviteAgain.Milliseconds()
	committed(p, license.OpMailToken, &license.MailToken{By: license.By{Platform: true}, ID: core.UserID(id), Mail: mail})
}

// newSession opens a session without the work of a password.
func (p *pool) newSession(u license.User) string {
	p.t.Helper()
	token := secrets.NewSessionToken(p.tenant)
	committed(p, license.OpLogin, &license.Login{Email: u.Email, PasswordOK: true, PasswordSum: sha(testHash()), Session: secrets.HashToken(token)})
	return token
}

func (p *pool) as(token, method, path, body string, headers ...header) *reply {
	p.t.Helper()
	if token != "" {
		headers = append([]header{{"Authorization", "Bearer " + token}}, headers...)
	}
	return send(p.t, live.edge, string(p.tenant)+".localhost", method, path, body, headers...)
}

// userRow is what a route for users needs in the access test. Routes whose
// success ends something make it anew for each call.
type userRow struct {
	path func() string
	body func() string
	ok   int
}

func userRows(p *pool, fresh func() license.User) map[string]userRow {
	path := func(s string) func() string { return func() string { return s } }
	one := func(format string) func() string { return func() string { return fmt.Sprintf(format, fresh().ID) } }
	key := func(format string) func() string {
		return func() string {
			_, id := p.newKey(core.ScopeCheckout, time.Time{})
			return fmt.Sprintf(format, id)
		}
	}
	n := 0
	hooked := func(format string) func() string {
		return func() string { return fmt.Sprintf(format, p.newEndpoint()) }
	}
	ca := newTestCA(p.t, "Acme", nil, nil)
	rows := map[string]userRow{
		"POST /api/v1/logout":              {path("/api/v1/logout"), path(""), 204},
		"GET /api/v1/me":                   {path("/api/v1/me"), path(""), 200},
		"POST /api/v1/me/totp":             {path("/api/v1/me/totp"), path(""), 200},
		"DELETE /api/v1/me/totp":           {path("/api/v1/me/totp"), path(""), 204},
		"POST /api/v1/me/totp/confirm":     {path("/api/v1/me/totp/confirm"), path(`{"code":"000000"}`), 422},
		"POST /api/v1/me/password":         {path("/api/v1/me/password"), path(`{"old_password":"wrong password","password":"a fresh password"}`), 422},
		"POST /api/v1/me/confirm":          {path("/api/v1/me/confirm"), path(`{}`), 422},
		"PATCH /api/v1/me":                 {path("/api/v1/me"), path(`{"language":"en"}`), 200},
		"GET /api/v1/me/sessions":          {path("/api/v1/me/sessions"), path(""), 200},
		"DELETE /api/v1/me/sessions":       {path("/api/v1/me/sessions"), path(""), 204},
		"DELETE /api/v1/me/sessions/{id}":  {path("/api/v1/me/sessions/session-0011223344556677"), path(""), 404},
		"GET /api/v1/me/passkeys":          {path("/api/v1/me/passkeys"), path(""), 200},
		"POST /api/v1/me/passkeys/options": {path("/api/v1/me/passkeys/options"), path(""), 200},
		"POST /api/v1/me/passkeys":         {path("/api/v1/me/passkeys"), path(`{}`), 422},
		"DELETE /api/v1/me/passkeys/{id}":  {path("/api/v1/me/passkeys/passkey-0011223344556677"), path(""), 404},
		"GET /api/v1/settings/login":       {path("/api/v1/settings/login"), path(""), 200},
		"PATCH /api/v1/settings/login":     {path("/api/v1/settings/login"), path(`{"idle_minutes":60}`), 200},
		"GET /api/v1/users":                {path("/api/v1/users"), path(""), 200},
		"POST /api/v1/users":               {path("/api/v1/users"), func() string { n++; return fmt.Sprintf(`{"email":"i%d@acme.example","name":"I","role":"viewer"}`, n) }, 201},
		"PATCH /api/v1/users/{id}":         {one("/api/v1/users/%s"), path(`{"name":"New"}`), 200},
		"DELETE /api/v1/users/{id}":        {one("/api/v1/users/%s"), path(""), 204},
		"POST /api/v1/leases/{id}/ask-back": {func() string {
			return "/api/v1/leases/" + p.checkout("asked").wants(p.t, 201, "").text("lease_id") + "/ask-back"
		}, path(""), 204},
		"POST /api/v1/leases/{id}/release": {func() string {
			return "/api/v1/leases/" + p.checkout("held").wants(p.t, 201, "").text("lease_id") + "/release"
		}, path(""), 200},
		"GET /api/v1/keys":                    {path("/api/v1/keys"), path(""), 200},
		"GET /api/v1/today":                   {path("/api/v1/today"), path(""), 200},
		"GET /api/v1/today/seats":             {path("/api/v1/today/seats"), path(""), 200},
		"GET /api/v1/keys/limited":            {path("/api/v1/keys/limited"), path(""), 200},
		"POST /api/v1/keys/generate":          {path("/api/v1/keys/generate"), path(`{"app_name":"CI"}`), 201},
		"POST /api/v1/keys/{id}/restrictions": {key("/api/v1/keys/%s/restrictions"), path(`{"allowed_hostnames":["ws-1"]}`), 200},
		"POST /api/v1/keys/{id}/rotate":       {key("/api/v1/keys/%s/rotate"), path(""), 200},
		"POST /api/v1/keys/{id}/revoke":       {key("/api/v1/keys/%s/revoke"), path(`{"release_leases":true}`), 200},
		"GET /api/v1/client-cas":              {path(pathClientCAs), path(""), 200},
		"POST /api/v1/client-cas":             {path(pathClientCAs), func() string { return member("certificates", ca.pem()) }, 201},
		"POST /api/v1/client-cas/crl": {func() string { p.putCA(ca); return pathClientCRL }, func() string {
			return member("crl", pemOf(pemCRL, ca.crl(1, time.Now().Add(time.Hour))))
		}, 200},
		"DELETE /api/v1/client-cas/{id}":    {func() string { return pathClientCAs + "/" + string(p.putCA(ca)) }, path(""), 204},
		"GET /api/v1/audit":                 {path("/api/v1/audit"), path(""), 200},
		"GET /api/v1/requests/{id}":         {func() string { return "/api/v1/requests/" + p.refusedRequest() }, path(""), 200},
		"GET /api/v1/audit/head":            {path("/api/v1/audit/head"), path(""), 200},
		"GET /api/v1/audit/verify":          {path("/api/v1/audit/verify"), path(""), 200},
		"GET /api/v1/licenses":              {path("/api/v1/licenses"), path(""), 200},
		"GET /api/v1/licenses/{id}":         {path("/api/v1/licenses/" + string(p.license)), path(""), 200},
		"GET /api/v1/licenses/{id}/usage":   {path("/api/v1/licenses/" + string(p.license) + "/usage?start_date=2026-11-01&end_date=2026-11-30"), path(""), 200},
		"GET /api/v1/leases":                {path("/api/v1/leases"), path(""), 200},
		"GET /api/v1/webhooks":              {path("/api/v1/webhooks"), path(""), 200},
		"POST /api/v1/webhooks":             {path("/api/v1/webhooks"), func() string { p.pruneEndpoints(); return `{"url":"https://acme.example/hook"}` }, 201},
		"GET /api/v1/webhooks/{id}":         {hooked("/api/v1/webhooks/%s"), path(""), 200},
		"PATCH /api/v1/webhooks/{id}":       {hooked("/api/v1/webhooks/%s"), path(`{"enabled":false}`), 200},
		"DELETE /api/v1/webhooks/{id}":      {hooked("/api/v1/webhooks/%s"), path(""), 204},
		"POST /api/v1/webhooks/{id}/rotate": {hooked("/api/v1/webhooks/%s/rotate"), path(""), 200},
		"POST /api/v1/webhooks/{id}/test":   {hooked("/api/v1/webhooks/%s/test"), path(""), 202},
		"GET /api/v1/webhooks/deliveries":   {path("/api/v1/webhooks/deliveries"), path(""), 200},
		"GET /api/v1/sso":                   {func() string { p.setSSO(nil); return "/api/v1/sso" }, path(""), 200},
		"PUT /api/v1/sso":                   {path("/api/v1/sso"), func() string { return newIssuer(p.t).settings("") }, 200},
		"DELETE /api/v1/sso":                {func() string { p.setSSO(nil); return "/api/v1/sso" }, path(""), 204},
		"POST /api/v1/webhooks/deliveries/{id}/replay": {func() string {
			return "/api/v1/webhooks/deliveries/" + p.newDelivery() + "/replay"
		}, path(""), 202},
		"GET /api/v1/fingerprints":             {path("/api/v1/fingerprints"), path(""), 200},
		"POST /api/v1/fingerprints/{id}/allow": {func() string { return "/api/v1/fingerprints/" + p.newFingerprint() + "/allow" }, path(`{"name":"Lab"}`), 200},
		"POST /api/v1/fingerprints/{id}/block": {func() string { return "/api/v1/fingerprints/" + p.newFingerprint() + "/block" }, path(""), 200},
		"GET /api/v1/alerts":                   {path("/api/v1/alerts"), path(""), 200},
		"POST /api/v1/alerts/{id}/acknowledge": {func() string { return "/api/v1/alerts/" + p.newAlert() + "/acknowledge" }, path(""), 200},
		"POST /api/v1/alerts/{id}/resolve":     {func() string { return "/api/v1/alerts/" + p.newAlert() + "/resolve" }, path(""), 200},
		"GET /api/v1/events":                   {path("/api/v1/events"), path(""), 200},
		"GET /api/v1/costs":                    {path("/api/v1/costs?period=2026-11"), path(""), 200},
		"GET /api/v1/settings":                 {path("/api/v1/settings"), path(""), 200},
		"PATCH /api/v1/settings":               {path("/api/v1/settings"), path(`{"overage":{"deny":false}}`), 200},
		"GET /api/v1/plan":                     {path("/api/v1/plan"), path(""), 200},
		"PATCH /api/v1/plan":                   {path("/api/v1/plan"), path(`{"plan":"enterprise"}`), 200},
		"GET /api/v1/deletion":                 {path("/api/v1/deletion"), path(""), 200},
		"POST /api/v1/deletion":                {path("/api/v1/deletion"), path(`{"tenant_id":"` + string(p.tenant) + `"}`), 202},
		"DELETE /api/v1/deletion":              {path("/api/v1/deletion"), path(""), 200},
	}
	maps.Copy(rows, buyerRows())
	maps.Copy(rows, linkedVendorRows(p))
	maps.Copy(rows, budgetRows())
	maps.Copy(rows, seatRows(p))
	maps.Copy(rows, seatRequestRows(p))
	return rows
}

// TestUserAccess asks every route of users with no session, one that has
// ended, another tenant's, an API key, and each role.
func TestUserAccess(t *testing.T) {
	p, other := newPool(t, 500, 0), newPool(t, 1, 0)
	n := 0
	fresh := func() license.User {
		n++
		return p.newUser(fmt.Sprint("fresh", n), core.RoleViewer)
	}
	rows := userRows(p, fresh)
	theirs := other.newSession(other.newUser("owner", core.RoleOwner))
	people := map[core.Role]license.User{}
	for _, role := range core.Roles {
		people[role] = p.newUser(string(role), role)
	}
	ended := p.newSession(people[core.RoleOwner])
	committed(p, license.OpLogout, &license.Logout{Session: secrets.HashToken(ended)})
	for _, route := range routeTable() {
		if route.action == 0 || route.on.ofVendors() {
			continue
		}
		name := route.method + " " + route.path
		row, ok := rows[name]
		require.True(t, ok, "route %s has no row in userRows", name)
		t.Run(name, func(t *testing.T) {
			path, refused := row.path(), row.body() // what is refused needs nothing new
			for _, token := range []string{"", "x", "clus_", secrets.NewSessionToken(p.tenant), secrets.NewSessionToken("@acme"), ended, theirs} {
				p.as(token, route.method, path, refused).wants(t, 401, "unauthenticated")
			}
			for _, token := range []string{ended, p.key} { // browsers send cookies by themselves, so a key is not taken from one
				p.as("", route.method, path, refused, header{"Cookie", cookiePlain + "=" + token}).wants(t, 401, "unauthenticated")
			}
			if route.on == forUsers {
				p.as(p.key, route.method, path, refused).wants(t, 401, "unauthenticated")
			}
			for _, role := range core.Roles {
				session := p.newSession(people[role])
				if !role.May(route.action) {
					p.as(session, route.method, path, refused).wants(t, 403, "forbidden_role")
					continue
				}
				code := map[int]string{404: "not_found", 422: "invalid_field"}[row.ok]
				p.as(session, route.method, row.path(), row.body()).wants(t, row.ok, code)
				byCookie := header{"Cookie", cookiePlain + "=" + p.newSession(people[role])}
				origin := header{"Origin", "http://" + string(p.tenant) + ".localhost"}
				if route.method != http.MethodGet {
					for _, foreign := range []header{{"Origin", "http://evil.example"}, {"Origin", "null"}, {"Sec-Fetch-Site", "cross-site"}, {"Sec-Fetch-Site", "same-site"}, {}} {
						headers := []header{byCookie}
						if foreign.name != "" {
							headers = append(headers, foreign)
						}
						p.as("", route.method, path, refused, headers...).wants(t, 401, "unauthenticated")
					}
					p.as("", route.method, path, refused, byCookie, origin, header{"Sec-Fetch-Site", "cross-site"}).wants(t, 401, "unauthenticated")
				}
				p.as("", route.method, row.path(), row.body(), byCookie, origin).wants(t, row.ok, code)
			}
		})
	}
	owner := p.newSession(people[core.RoleOwner])
	for _, id := range []string{"fp-999999", "x", "fp-01"} {
		p.as(owner, "POST", "/api/v1/fingerprints/"+id+"/allow", "").wants(t, 404, "not_found")
	}
	for _, id := range []string{"alert-999999", "x", "alert-01"} {
		p.as(owner, "POST", "/api/v1/alerts/"+id+"/acknowledge", "").wants(t, 404, "not_found")
	}
	for _, id := range []string{"lease-999999", "x", "lease-01"} {
		p.as(owner, "POST", "/api/v1/leases/"+id+"/release", "").wants(t, 404, "lease_not_found")
	}
	for _, route := range routeTable() {
		if route.on != forUsers && route.on != onTenantOpen {
			continue
		}
		send(t, live.edge, "localhost", route.method, strings.ReplaceAll(route.path, "{id}", "x"), "{}").wants(t, 404, "not_found")
		send(t, live.edge, "example.com", route.method, strings.ReplaceAll(route.path, "{id}", "x"), "{}").wants(t, 404, "tenant_not_found")
	}
}

func TestWhichPagesMayAsk(t *testing.T) {
	c := tenantsCall()
	for _, row := range []struct {
		site, origin    string
		byCookie, logIn bool
	}{
		{"same-origin", "", true, true}, {"none", "", false, true}, {"same-site", "https://acme.example.com", false, false}, {"cross-site", "", false, false},
		{"", "", false, true}, {"", "https://ACME.example.com", true, true}, {"", "http://acme.example.com", false, false}, {"", "https://other.example.com", false, false},
	} {
		c.ctx.Request.Reset()
		c.ctx.Request.Header.SetMethod("POST")
		c.ctx.Request.SetRequestURI("https://acme.example.com/")
		c.ctx.Request.Header.Set("Sec-Fetch-Site", row.site)
		c.ctx.Request.Header.Set("Origin", row.origin)
		require.Equal(t, []bool{row.byCookie, row.logIn}, []bool{c.sameOrigin(), c.openTo() == nil}, row)
		c.ctx.Request.Header.SetMethod("GET")
		require.Nil(t, c.openTo(), "links lead here from anywhere")
	}
}

func TestCookiesOverHTTPS(t *testing.T) {
	c := tenantsCall()
	c.opened(&accounts.LoggedIn{Token: "token", UserResult: &license.UserResult{Session: license.Session{IssuedMillis: 1000, ExpiresMillis: 61_000}}})
	c.setCookie("ended", "", 0)
	c.setPending("123456789", "sealed")
	c.setPending("ended", "")
	var set []string
	for _, cookie := range c.ctx.Response.Header.Cookies() {
		set = append(set, string(cookie))
	}
	const flags, past = "; path=/; HttpOnly; secure; SameSite=Lax", "=; expires=Tue, 10 Nov 2009 23:00:00 GMT"
	require.Equal(t, []string{
		"__Host-cloudlicenses=token; max-age=60" + flags, "ended" + past + flags,
		"__Host-cloudlicenses-sso-12345678=sealed; max-age=600" + flags, "__Host-cloudlicenses-sso-ended" + past + flags,
	}, set)

	c.ctx.Request.Header.SetCookie(cookieSecure, "cookie")
	for sent, want := range map[string]string{"": "cookie true", "Basic x": " false", "Bearer ": " false", "bearer  x ": "x false"} {
		c.ctx.Request.Header.Set("Authorization", sent)
		token, byCookie := c.sessionToken()
		require.Equal(t, want, fmt.Sprint(token, " ", byCookie), sent)
	}
}

func TestHeadIsARead(t *testing.T) {
	node, p := newProbe(t), newPool(t, 1, 0)
	v, _ := newVendor(t)
	cookie := header{"Cookie", cookiePlain + "=" + p.admin()}
	for _, method := range []string{"GET", "HEAD"} {
		node.ask(p.host(), "", method, "/api/v1/me", "", cookie).wants(t, 200, "")
		node.ask(vendorsHost, v.key, method, "/api/v1/keys", "").wants(t, 200, "")
	}
	require.Nil(t, vendorDo(t, v.key, "GET", "/api/v1/keys", "").items()[0]["last_used_at"])
}

func TestWhatCallersWithoutASessionAreTold(t *testing.T) {
	const tenants, vendors = "acme", "@vector"
	for _, row := range []struct {
		on           audience
		bearer, kept string // kept: in a cookie
		want         *problem
	}{
		{forUsers, secrets.NewAPIKey(tenants), "", problemKeyForUser}, {forUsers, secrets.NewAPIKey(vendors), "", problemKeyForUser}, {forUsers, "x", "", problemNoSession},
		{forVendorUsers, secrets.NewAPIKey(vendors), "", problemKeyForUser}, {onVendors, "x", "", problemBadVendorKey},
		{onVendors, " ", "", problemNoVendorKey}, {onVendors, "", secrets.NewAPIKey(vendors), problemNoVendorKey},
		{onVendors, secrets.NewAPIKey(vendors), "", problemNotReady},
	} {
		c := tenantsCall()
		c.route = &route{on: row.on}
		if c.ctx.Request.Header.SetCookie(cookieSecure, row.kept); row.bearer != "" {
			c.ctx.Request.Header.Set("Authorization", "Bearer "+row.bearer)
		}
		require.Same(t, row.want, c.identify(), row)
	}
}

// TestSessionsReadWithoutALeader, but change nothing; the log then gets the cause.
func TestSessionsReadWithoutALeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, token := newHandlerScript(t), secrets.NewSessionToken("acme")
		s.leaderless = true
		noteQuery(s, license.QuerySession, license.SessionFacts{User: license.User{ID: "user-1", Role: core.RoleViewer}})
		authenticate := func(method string) (*call, *problem) {
			c := s.ofTenant("", "", "")
			c.route = &route{action: core.ActOwnAccount}
			c.ctx.Request.Header.SetMethod(method)
			return c, c.authenticateSession(token, false)
		}
		for _, method := range []string{"GET", "HEAD"} {
			c, p := authenticate(method)
			require.Nil(t, p, method)
			require.Equal(t, []any{core.UserID("user-1"), secrets.HashToken(token), "0.0.0.0"}, []any{c.asker(), c.session, c.caller.Address})
		}
		c, p := authenticate("POST")
		require.Equal(t, &problem{code: core.NoLeader}, p)
		require.ErrorIs(t, c.err, cluster.ErrNoLeader)
	})
}
