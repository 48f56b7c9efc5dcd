package api

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

const pathServices = "/api/v1/service-accounts"

func serviceAccountRows(p *apitest.Pool) map[string]userRow {
	text := func(s string) func() string { return func() string { return s } }
	one := func(suffix string) func() string {
		return func() string {
			_, id := p.NewService(core.RoleViewer)
			return pathServices + "/" + string(id) + suffix
		}
	}
	n := 0
	return map[string]userRow{
		"POST /api/v1/login/screen":             {text("/api/v1/login/screen"), text(""), 403},
		"GET " + pathServices:                   {text(pathServices), text(""), 200},
		"POST " + pathServices:                  {text(pathServices), func() string { n++; return fmt.Sprintf(`{"name":"s%d","role":"viewer"}`, n) }, 201},
		"PATCH " + pathServices + "/{id}":       {one(""), text(`{"role":"admin"}`), 200},
		"DELETE " + pathServices + "/{id}":      {one(""), text(""), 204},
		"POST " + pathServices + "/{id}/rotate": {one("/rotate"), text(""), 200},
	}
}

// forPeople reports whether a route refuses service accounts of any role.
func forPeople(r *edge.Route) bool {
	return r.Action == core.ActOwnAccount && r.Name != "me" || strings.HasSuffix(r.Path, "/watch") ||
		slices.Contains([]string{"service_account_create", "service_account_update", "service_account_rotate"}, r.Name)
}

func TestServiceAccount(t *testing.T) {
	p := apitest.NewPool(t, 1, 0)
	owner := p.Admin()
	made := p.As(owner, "POST", pathServices, `{"name":"terraform","role":"admin"}`).Wants(t, 201, "")
	token, path := made.Text("token"), pathServices+"/"+made.Text("id")
	require.Regexp(t, `^clsa_[0-9A-Za-z]{43}$`, token)
	p.As(owner, "POST", pathServices, `{"name":"terraform","role":"viewer"}`).Wants(t, 409, "already_exists")
	for _, body := range []string{`{"name":"a b","role":"admin"}`, `{"name":"a"}`, `{"name":"a","role":"owner"}`, `{"name":"a","role":"admin","expires_in_days":0}`,
		`{"name":"a","role":"admin","allowed_ip_ranges":["office"]}`} {
		p.As(owner, "POST", pathServices, body).Wants(t, 422, "invalid_field")
	}

	p.As(owner, "PUT", "/api/v1/sso", apitest.NewIssuer(t).Settings(`,"enforce":true`)).Wants(t, 200, "")
	p.As(token, "PATCH", "/api/v1/settings/login", `{"require_totp":true}`).Wants(t, 200, "")
	require.Len(t, p.As(token, "GET", "/api/v1/users", "").Wants(t, 200, "").Items(), 1, "it is no user")
	require.Equal(t, "service:terraform", p.As(token, "GET", "/api/v1/audit?action=login.rules", "").Wants(t, 200, "").Items()[0]["actor"])
	p.As(token, "POST", "/api/v1/licenses/checkout", "{}").Wants(t, 401, "unauthenticated")
	listed := p.As(token, "GET", pathServices, "").Wants(t, 200, "").Items()[0]
	require.Equal(t, "ann@acme.example", listed["created_by"].(map[string]any)["email"])
	require.NotNil(t, listed["last_used_at"])
	require.NotContains(t, listed, "token")

	p.As(owner, "PATCH", path, `{"allowed_ip_ranges":["192.0.2.0/24"]}`).Wants(t, 200, "")
	p.As(token, "GET", "/api/v1/me", "").Wants(t, 403, "ip_not_allowed")
	p.As(owner, "PATCH", path, `{"allowed_ip_ranges":["192.0.2.0/24","127.0.0.1"],"role":"billing"}`).Wants(t, 200, "")
	p.As(token, "GET", "/api/v1/users", "").Wants(t, 403, "forbidden_role")

	second := p.As(owner, "POST", path+"/rotate", "").Wants(t, 200, "").Text("token")
	p.As(token, "GET", "/api/v1/me", "").Wants(t, 200, "")
	third := p.As(owner, "POST", path+"/rotate", `{"overlap_seconds":0}`).Wants(t, 200, "").Text("token")
	p.As(token, "GET", "/api/v1/me", "").Wants(t, 401, "key_expired")
	p.As(second, "GET", "/api/v1/me", "").Wants(t, 401, "key_expired")
	p.As(third, "GET", "/api/v1/me", "").Wants(t, 200, "")
	p.As(owner, "DELETE", path, "").Wants(t, 204, "")
	p.As(third, "GET", "/api/v1/me", "").Wants(t, 401, "unauthenticated")
}

func TestTodayAnnouncesServiceAccountsExpiry(t *testing.T) {
	p := apitest.NewPool(t, 1, 0)
	owner, now := p.Admin(), apitest.Live.Shard.Now()
	for _, days := range []int{-40, -2, 3, 20, 40} {
		apitest.Committed(p, license.OpPutServiceAccount, &license.PutServiceAccount{
			By: license.By{Platform: true}, ID: core.KeyID(fmt.Sprint("s", days)), Name: fmt.Sprint("in", days), Role: core.RoleViewer,
			ExpiresMillis: now.Add(time.Duration(days) * 24 * time.Hour).UnixMilli(),
		})
	}
	var told []string
	for _, it := range p.As(owner, "GET", "/api/v1/today", "").Wants(t, 200, "").Items() {
		if it["what"] == "service_account" {
			told = append(told, fmt.Sprint(it["kind"], " ", it["name"], " ", it["severity"]))
		}
	}
	require.Equal(t, []string{"expired in-2 warning", "expires in3 warning", "expires in20 info"}, told)
}

func TestScreen(t *testing.T) {
	p := apitest.NewPool(t, 1, 0)
	admin, _ := p.NewService(core.RoleAdmin)
	for _, token := range []string{admin, p.NewSession(p.NewUser("vic", core.RoleViewer))} {
		p.As(token, "POST", "/api/v1/login/screen", "").Wants(t, 403, "forbidden_role")
	}
	wall, _ := p.NewService(core.RoleViewer)
	set, _, _ := strings.Cut(p.As(wall, "POST", "/api/v1/login/screen", "").Wants(t, 204, "").Header.Get("Set-Cookie"), ";")
	cookie, origin := apitest.Header{"Cookie", set}, apitest.Header{"Sec-Fetch-Site", "same-origin"}
	p.As("", "GET", "/api/v1/leases", "", cookie).Wants(t, 200, "")
	require.Contains(t, p.As("", "POST", "/api/v1/logout", "", cookie, origin).Wants(t, 204, "").Header.Get("Set-Cookie"), apitest.SessionCookie+"=;")
	p.As(wall, "GET", "/api/v1/leases", "").Wants(t, 200, "")
}
