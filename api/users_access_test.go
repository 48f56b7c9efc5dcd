package api

import (
	"fmt"
	"maps"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

// userRow is what a route for users needs in the access test. Routes whose
// success ends something make it anew for each call.
type userRow struct {
	path func() string
	body func() string
	ok   int
}

func userRows(p *apitest.Pool, fresh func() license.User) map[string]userRow {
	path := func(s string) func() string { return func() string { return s } }
	one := func(format string) func() string { return func() string { return fmt.Sprintf(format, fresh().ID) } }
	key := func(format string) func() string {
		return func() string {
			_, id := p.NewKey(core.ScopeCheckout, time.Time{})
			return fmt.Sprintf(format, id)
		}
	}
	n := 0
	hooked := func(format string) func() string {
		return func() string { return fmt.Sprintf(format, p.NewEndpoint()) }
	}
	ca := apitest.NewTestCA(p.T, "Acme", nil, nil)
	rows := map[string]userRow{
		"POST /api/v1/logout":                {path("/api/v1/logout"), path(""), 204},
		"GET /api/v1/me":                     {path("/api/v1/me"), path(""), 200},
		"POST /api/v1/me/totp":               {path("/api/v1/me/totp"), path(""), 200},
		"DELETE /api/v1/me/totp":             {path("/api/v1/me/totp"), path(""), 204},
		"POST /api/v1/me/totp/confirm":       {path("/api/v1/me/totp/confirm"), path(`{"code":"000000"}`), 422},
		"POST /api/v1/me/password":           {path("/api/v1/me/password"), path(`{"old_password":"wrong password","password":"a fresh password"}`), 422},
		"POST /api/v1/me/confirm":            {path("/api/v1/me/confirm"), path(`{}`), 422},
		"PATCH /api/v1/me":                   {path("/api/v1/me"), path(`{"language":"en"}`), 200},
		"GET /api/v1/me/sessions":            {path("/api/v1/me/sessions"), path(""), 200},
		"DELETE /api/v1/me/sessions":         {path("/api/v1/me/sessions"), path(""), 204},
		"DELETE /api/v1/me/sessions/{id}":    {path("/api/v1/me/sessions/session-0011223344556677"), path(""), 404},
		"GET /api/v1/me/passkeys":            {path("/api/v1/me/passkeys"), path(""), 200},
		"POST /api/v1/me/passkeys/options":   {path("/api/v1/me/passkeys/options"), path(""), 200},
		"POST /api/v1/me/passkeys":           {path("/api/v1/me/passkeys"), path(`{}`), 422},
		"DELETE /api/v1/me/passkeys/{id}":    {path("/api/v1/me/passkeys/passkey-0011223344556677"), path(""), 404},
		"GET /api/v1/settings/login":         {path("/api/v1/settings/login"), path(""), 200},
		"PATCH /api/v1/settings/login":       {path("/api/v1/settings/login"), path(`{"idle_minutes":60}`), 200},
		"GET /api/v1/users":                  {path("/api/v1/users"), path(""), 200},
		"POST /api/v1/users":                 {path("/api/v1/users"), func() string { n++; return fmt.Sprintf(`{"email":"i%d@acme.example","name":"I","role":"viewer"}`, n) }, 201},
		"PATCH /api/v1/users/{id}":           {one("/api/v1/users/%s"), path(`{"name":"New"}`), 200},
		"DELETE /api/v1/users/{id}":          {one("/api/v1/users/%s"), path(""), 204},
		"GET /api/v1/users/{id}/groups":      {one("/api/v1/users/%s/groups"), path(""), 200},
		"GET /api/v1/leavers":                {path("/api/v1/leavers"), path(""), 200},
		"GET /api/v1/leavers/{id}":           {one("/api/v1/leavers/%s"), path(""), 200},
		"POST /api/v1/leavers/{id}/offboard": {one("/api/v1/leavers/%s/offboard"), path(""), 200},
		"POST /api/v1/leases/{id}/ask-back": {func() string {
			return "/api/v1/leases/" + p.Checkout("asked").Wants(p.T, 201, "").Text("lease_id") + "/ask-back"
		}, path(""), 204},
		"POST /api/v1/leases/{id}/release": {func() string {
			return "/api/v1/leases/" + p.Checkout("held").Wants(p.T, 201, "").Text("lease_id") + "/release"
		}, path(""), 200},
		"GET /api/v1/keys":                    {path("/api/v1/keys"), path(""), 200},
		"GET /api/v1/today":                   {path("/api/v1/today"), path(""), 200},
		"GET /api/v1/today/seats":             {path("/api/v1/today/seats"), path(""), 200},
		"GET /api/v1/keys/limited":            {path("/api/v1/keys/limited"), path(""), 200},
		"POST /api/v1/keys/generate":          {path("/api/v1/keys/generate"), path(`{"app_name":"CI"}`), 201},
		"POST /api/v1/keys/{id}/restrictions": {key("/api/v1/keys/%s/restrictions"), path(`{"allowed_hostnames":["ws-1"]}`), 200},
		"POST /api/v1/keys/{id}/rotate":       {key("/api/v1/keys/%s/rotate"), path(""), 200},
		"POST /api/v1/keys/{id}/revoke":       {key("/api/v1/keys/%s/revoke"), path(`{"release_leases":true}`), 200},
		"GET /api/v1/client-cas":              {path(apitest.PathCAs), path(""), 200},
		"POST /api/v1/client-cas":             {path(apitest.PathCAs), func() string { return apitest.Member("certificates", ca.PEM()) }, 201},
		"POST /api/v1/client-cas/crl": {func() string { p.PutCA(ca); return apitest.PathCRL }, func() string {
			return apitest.Member("crl", apitest.PEMOf(edge.PEMCRL, ca.CRL(1, time.Now().Add(time.Hour))))
		}, 200},
		"DELETE /api/v1/client-cas/{id}":    {func() string { return apitest.PathCAs + "/" + string(p.PutCA(ca)) }, path(""), 204},
		"GET /api/v1/audit":                 {path("/api/v1/audit"), path(""), 200},
		"GET /api/v1/requests/{id}":         {func() string { return "/api/v1/requests/" + p.RefusedRequest() }, path(""), 200},
		"GET /api/v1/audit/head":            {path("/api/v1/audit/head"), path(""), 200},
		"GET /api/v1/audit/archive":         {path("/api/v1/audit/archive"), path(""), 200},
		"GET /api/v1/audit/retention":       {path("/api/v1/audit/retention"), path(""), 200},
		"PUT /api/v1/audit/retention":       {path("/api/v1/audit/retention"), path(`{"days":90}`), 200},
		"GET /api/v1/audit/verify":          {path("/api/v1/audit/verify"), path(""), 200},
		"GET /api/v1/licenses":              {path("/api/v1/licenses"), path(""), 200},
		"GET /api/v1/licenses/{id}":         {path("/api/v1/licenses/" + string(p.License)), path(""), 200},
		"GET /api/v1/licenses/{id}/runs":    {path("/api/v1/licenses/" + string(p.License) + "/runs"), path(""), 200},
		"GET /api/v1/licenses/{id}/usage":   {path("/api/v1/licenses/" + string(p.License) + "/usage?start_date=2026-11-01&end_date=2026-11-30"), path(""), 200},
		"GET /api/v1/leases":                {path("/api/v1/leases"), path(""), 200},
		"GET /api/v1/webhooks":              {path("/api/v1/webhooks"), path(""), 200},
		"POST /api/v1/webhooks":             {path("/api/v1/webhooks"), func() string { p.PruneEndpoints(); return `{"url":"https://acme.example/hook"}` }, 201},
		"GET /api/v1/webhooks/{id}":         {hooked("/api/v1/webhooks/%s"), path(""), 200},
		"PATCH /api/v1/webhooks/{id}":       {hooked("/api/v1/webhooks/%s"), path(`{"enabled":false}`), 200},
		"DELETE /api/v1/webhooks/{id}":      {hooked("/api/v1/webhooks/%s"), path(""), 204},
		"POST /api/v1/webhooks/{id}/rotate": {hooked("/api/v1/webhooks/%s/rotate"), path(""), 200},
		"POST /api/v1/webhooks/{id}/test":   {hooked("/api/v1/webhooks/%s/test"), path(""), 202},
		"GET /api/v1/webhooks/deliveries":   {path("/api/v1/webhooks/deliveries"), path(""), 200},
		"GET /api/v1/sso":                   {func() string { p.SetSSO(nil); return "/api/v1/sso" }, path(""), 200},
		"PUT /api/v1/sso":                   {path("/api/v1/sso"), func() string { return apitest.NewIssuer(p.T).Settings("") }, 200},
		"DELETE /api/v1/sso":                {func() string { p.SetSSO(nil); return "/api/v1/sso" }, path(""), 204},
		"POST /api/v1/webhooks/deliveries/{id}/replay": {func() string {
			return "/api/v1/webhooks/deliveries/" + p.NewDelivery() + "/replay"
		}, path(""), 202},
		"GET /api/v1/fingerprints":             {path("/api/v1/fingerprints"), path(""), 200},
		"POST /api/v1/fingerprints/{id}/allow": {func() string { return "/api/v1/fingerprints/" + p.NewFingerprint() + "/allow" }, path(`{"name":"Lab"}`), 200},
		"POST /api/v1/fingerprints/{id}/block": {func() string { return "/api/v1/fingerprints/" + p.NewFingerprint() + "/block" }, path(""), 200},
		"GET /api/v1/alerts":                   {path("/api/v1/alerts"), path(""), 200},
		"POST /api/v1/alerts/{id}/acknowledge": {func() string { return "/api/v1/alerts/" + p.NewAlert() + "/acknowledge" }, path(""), 200},
		"POST /api/v1/alerts/{id}/resolve":     {func() string { return "/api/v1/alerts/" + p.NewAlert() + "/resolve" }, path(""), 200},
		"GET /api/v1/events":                   {path("/api/v1/events"), path(""), 200},
		"GET /api/v1/costs":                    {path("/api/v1/costs?period=2026-11"), path(""), 200},
		"GET /api/v1/settings":                 {path("/api/v1/settings"), path(""), 200},
		"PATCH /api/v1/settings":               {path("/api/v1/settings"), path(`{"overage":{"deny":false}}`), 200},
		"GET /api/v1/plan":                     {path("/api/v1/plan"), path(""), 200},
		"PATCH /api/v1/plan":                   {path("/api/v1/plan"), path(`{"plan":"enterprise"}`), 200},
		"GET /api/v1/commitments":              {path("/api/v1/commitments"), path(""), 200},
		"GET /api/v1/deletion":                 {path("/api/v1/deletion"), path(""), 200},
		"POST /api/v1/deletion":                {path("/api/v1/deletion"), path(`{"tenant_id":"` + string(p.Tenant) + `"}`), 202},
		"DELETE /api/v1/deletion":              {path("/api/v1/deletion"), path(""), 200},
	}
	maps.Copy(rows, buyerRows())
	maps.Copy(rows, serviceAccountRows(p))
	maps.Copy(rows, linkedVendorRows(p))
	maps.Copy(rows, budgetRows())
	maps.Copy(rows, privacyRows())
	maps.Copy(rows, seatRows(p))
	maps.Copy(rows, seatRequestRows(p))
	return rows
}

// TestUserAccess asks every route of users with no session, one that has
// ended, another tenant's, an API key, each role, and a service account of each.
func TestUserAccess(t *testing.T) {
	p, other := apitest.NewPool(t, 500, 0), apitest.NewPool(t, 1, 0)
	n := 0
	fresh := func() license.User {
		n++
		return p.NewUser(fmt.Sprint("fresh", n), core.RoleViewer)
	}
	rows := userRows(p, fresh)
	theirs := other.NewSession(other.NewUser("owner", core.RoleOwner))
	people := map[core.Role]license.User{}
	for _, role := range core.Roles {
		people[role] = p.NewUser(string(role), role)
	}
	services := map[core.Role]string{}
	for _, role := range core.Roles[1:] {
		services[role], _ = p.NewService(role)
	}
	theirService, _ := other.NewService(core.RoleAdmin)
	ended := p.NewSession(people[core.RoleOwner])
	apitest.Committed(p, license.OpLogout, &license.Logout{Session: secrets.HashToken(ended)})
	for _, route := range liveAPI().Routes() {
		if route.Action == 0 || route.On.OfVendors() {
			continue
		}
		name := route.Method + " " + route.Path
		row, ok := rows[name]
		require.True(t, ok, "route %s has no row in userRows", name)
		t.Run(name, func(t *testing.T) {
			path, refused := row.path(), row.body() // what is refused needs nothing new
			for _, token := range []string{"", "x", "clus_", secrets.NewSessionToken(p.Tenant), secrets.NewSessionToken("@acme"), ended, theirs, theirService} {
				p.As(token, route.Method, path, refused).Wants(t, 401, "unauthenticated")
			}
			for _, token := range []string{ended, p.Key} { // browsers send cookies by themselves, so a key is not taken from one
				p.As("", route.Method, path, refused, apitest.Header{"Cookie", apitest.SessionCookie + "=" + token}).Wants(t, 401, "unauthenticated")
			}
			if route.On == edge.ForUsers {
				p.As(p.Key, route.Method, path, refused).Wants(t, 401, "unauthenticated")
			}
			code := map[int]string{403: "forbidden_role", 404: "not_found", 422: "invalid_field"}[row.ok]
			for role, token := range services {
				switch {
				case route.Name == "login_screen": // see TestScreen
				case role.May(route.Action) && !forPeople(&route):
					p.As(token, route.Method, row.path(), row.body()).Wants(t, row.ok, code)
				default:
					p.As(token, route.Method, path, refused).Wants(t, 403, "forbidden_role")
				}
			}
			for _, role := range core.Roles {
				session := p.NewSession(people[role])
				if !role.May(route.Action) {
					p.As(session, route.Method, path, refused).Wants(t, 403, "forbidden_role")
					continue
				}
				p.As(session, route.Method, row.path(), row.body()).Wants(t, row.ok, code)
				byCookie := apitest.Header{"Cookie", apitest.SessionCookie + "=" + p.NewSession(people[role])}
				origin := apitest.Header{"Origin", "http://" + string(p.Tenant) + ".localhost"}
				if route.Method != http.MethodGet {
					for _, foreign := range []apitest.Header{{"Origin", "http://evil.example"}, {"Origin", "null"}, {"Sec-Fetch-Site", "cross-site"}, {"Sec-Fetch-Site", "same-site"}, {}} {
						headers := []apitest.Header{byCookie}
						if foreign.Name != "" {
							headers = append(headers, foreign)
						}
						p.As("", route.Method, path, refused, headers...).Wants(t, 401, "unauthenticated")
					}
					p.As("", route.Method, path, refused, byCookie, origin, apitest.Header{"Sec-Fetch-Site", "cross-site"}).Wants(t, 401, "unauthenticated")
				}
				p.As("", route.Method, row.path(), row.body(), byCookie, origin).Wants(t, row.ok, code)
			}
		})
	}
	owner := p.NewSession(people[core.RoleOwner])
	for _, id := range []string{"fp-999999", "x", "fp-01"} {
		p.As(owner, "POST", "/api/v1/fingerprints/"+id+"/allow", "").Wants(t, 404, "not_found")
	}
	for _, id := range []string{"alert-999999", "x", "alert-01"} {
		p.As(owner, "POST", "/api/v1/alerts/"+id+"/acknowledge", "").Wants(t, 404, "not_found")
	}
	for _, id := range []string{"lease-999999", "x", "lease-01"} {
		p.As(owner, "POST", "/api/v1/leases/"+id+"/release", "").Wants(t, 404, "lease_not_found")
	}
	for _, route := range liveAPI().Routes() {
		if route.On != edge.ForUsers && route.On != edge.OnTenantOpen {
			continue
		}
		apitest.Send(t, apitest.Live.Edge, "localhost", route.Method, strings.ReplaceAll(route.Path, "{id}", "x"), "{}").Wants(t, 404, "not_found")
		apitest.Send(t, apitest.Live.Edge, "example.com", route.Method, strings.ReplaceAll(route.Path, "{id}", "x"), "{}").Wants(t, 404, "tenant_not_found")
	}
}

func TestHeadIsARead(t *testing.T) {
	node, p := apitest.NewProbe(t), apitest.NewPool(t, 1, 0)
	v, _ := apitest.NewVendor(t)
	cookie := apitest.Header{"Cookie", apitest.SessionCookie + "=" + p.Admin()}
	for _, method := range []string{"GET", "HEAD"} {
		node.Ask(p.Host(), "", method, "/api/v1/me", "", cookie).Wants(t, 200, "")
		node.Ask(apitest.VendorsHost, v.Key, method, "/api/v1/keys", "").Wants(t, 200, "")
	}
	require.Nil(t, apitest.VendorDo(t, v.Key, "GET", "/api/v1/keys", "").Items()[0]["last_used_at"])
}
