package admin

import (
	"fmt"
	"os"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/pquerna/otp/totp"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

// TestAdminSecondFactor: a token with a second factor opens nothing but sessions.
func TestAdminSecondFactor(t *testing.T) {
	name := fmt.Sprintf("two-%x", edge.NewUUID(time.Now()))
	made := apitest.AdminDo(t, "POST", "/v1/tokens", fmt.Sprintf(`{"name":%q,"scope":"read","totp":true}`, name)).Wants(t, 201, "")
	token, secret := made.Text("token"), made.Text("secret")
	require.Equal(t, true, made.Body["totp"])
	require.Contains(t, made.Text("otpauth_url"), secret)
	code := func(step int) string {
		text, err := totp.GenerateCode(secret, apitest.Live.Shard.Now().Add(time.Duration(step)*30*time.Second))
		require.NoError(t, err)
		return fmt.Sprintf(`{"totp":%q}`, text)
	}
	for _, path := range []string{"/v1/cluster", "/v1/tokens", "/debug/pprof/heap"} {
		require.Contains(t, string(apitest.WithToken(t, token, "GET", path, "").Wants(t, 401, "unauthenticated").Raw), `"/totp"`)
	}
	require.Contains(t, string(apitest.WithToken(t, token, "POST", "/v1/login", `{"totp":"abcdef"}`).Wants(t, 401, "unauthenticated").Raw), `"/totp"`)
	now := code(0)
	opened := apitest.WithToken(t, token, "POST", "/v1/login", now).Wants(t, 200, "")
	session, later := opened.Text("token"), apitest.NewProbe(t)
	end, err := time.Parse(time.RFC3339, opened.Text("expires_at"))
	require.NoError(t, err)
	require.WithinDuration(t, time.Now().Add(12*time.Hour), end, time.Hour)
	later.Now = end
	apitest.Members(t, later.Ask("", session, "GET", "/v1/plans", "").Body, `{"status":401,"detail":"the session has expired: log in again"}`)
	require.Empty(t, (&Call{server: adminOf(later.Server)}).sessionsOf(&directory.AdminToken{Sessions: []directory.AdminSession{{ExpiresMillis: end.UnixMilli()}}}))
	later.Now = time.Time{}
	for later.Failing = 1; later.Failing <= 2; later.Failing++ {
		later.Ask("", token, "POST", "/v1/login", code(1)).Wants(t, 503, "storage_full")
		later.Ask("", session, "POST", "/v1/logout", "").Wants(t, 503, "storage_full")
	}
	apitest.WithToken(t, token, "POST", "/v1/login", now).Wants(t, 401, "unauthenticated") // each code works once
	other := apitest.WithToken(t, token, "POST", "/v1/login", code(1)).Wants(t, 200, "").Text("token")
	apitest.WithToken(t, session, "GET", "/v1/cluster", "").Wants(t, 200, "")
	apitest.WithToken(t, session, "POST", "/v1/tokens", `{}`).Wants(t, 403, "missing_scope")
	apitest.WithToken(t, session, "POST", "/v1/login", code(1)).Wants(t, 422, "invalid_field")
	require.Equal(t, 204, apitest.WithToken(t, session, "POST", "/v1/logout", "").StatusCode)
	apitest.WithToken(t, session, "GET", "/v1/cluster", "").Wants(t, 401, "unauthenticated")
	apitest.WithToken(t, other, "GET", "/v1/cluster", "").Wants(t, 200, "")
	apitest.WithToken(t, token, "POST", "/v1/login", `{"totp":"000000"}`).Wants(t, 401, "unauthenticated")
	limited := apitest.WithToken(t, token, "POST", "/v1/login", code(1)).Wants(t, 429, "rate_limited")
	limited.WaitsAbout(t, 15*time.Minute)
	another := apitest.AdminDo(t, "POST", "/v1/tokens", fmt.Sprintf(`{"name":"%s-2","scope":"read","totp":true}`, name)).Text("token")
	apitest.WithToken(t, another, "POST", "/v1/login", `{"totp":"abcdef"}`).Wants(t, 401, "unauthenticated")
	apitest.AdminDo(t, "POST", "/v1/tokens/"+name+"/revoke", "").Wants(t, 200, "")
	apitest.WithToken(t, other, "GET", "/v1/cluster", "").Wants(t, 401, "unauthenticated")
	apitest.WithToken(t, token, "POST", "/v1/login", code(1)).Wants(t, 401, "key_revoked")
}

func TestAdminTokens(t *testing.T) {
	for body, pointer := range map[string]string{
		`{"scope":"all"}`:                                  "/name",
		`{"name":"a b","scope":"all"}`:                     "/name",
		`{"name":"ann"}`:                                   "/scope",
		`{"name":"ann","scope":"write"}`:                   "/scope",
		`{"name":"ann","scope":"all","expires_in_days":0}`: "/expires_in_days",
	} {
		require.Contains(t, string(apitest.AdminDo(t, "POST", "/v1/tokens", body).Wants(t, 422, "invalid_field").Raw), pointer, body)
	}
	ann, all := apitest.NewOperator(t, "all")
	require.Regexp(t, `^clat_[0-9A-Za-z]{43}$`, all)
	apitest.AdminDo(t, "POST", "/v1/tokens", fmt.Sprintf(`{"name":%q,"scope":"all"}`, ann)).Wants(t, 409, "already_exists")
	listed := func() map[string]any {
		for _, item := range apitest.AdminDo(t, "GET", "/v1/tokens?limit=100", "").Wants(t, 200, "").Body["items"].([]any) {
			if shown := item.(map[string]any); shown["name"] == ann {
				require.NotContains(t, shown, "token")
				return shown
			}
		}
		t.Fatal("the token is not in the list")
		return nil
	}
	require.Nil(t, listed()["last_used_at"])
	apitest.WithToken(t, all, "PUT", "/v1/dev/dns", `{"name":"x.example","type":"A"}`).Wants(t, 422, "invalid_field")
	require.NotNil(t, listed()["last_used_at"])
	require.Equal(t, 200, apitest.WithToken(t, all, "GET", "/debug/pprof/cmdline", "").StatusCode)

	_, reads := apitest.NewOperator(t, "read")
	apitest.WithToken(t, reads, "GET", "/v1/cluster", "").Wants(t, 200, "")
	for _, row := range liveAdmin().Routes() {
		if method, path := methodAndPath(row); method != "GET" && !row.Open && !ownSession(row.Pattern) {
			apitest.WithToken(t, reads, method, path, "").Wants(t, 403, "missing_scope")
		}
	}
	apitest.WithToken(t, reads, "GET", "/debug/pprof/heap", "").Wants(t, 403, "missing_scope")

	apitest.WithToken(t, all, "POST", "/v1/tokens/"+ann+"/revoke", "").Wants(t, 200, "")
	require.Contains(t, apitest.WithToken(t, all, "GET", "/v1/cluster", "").Wants(t, 401, "key_revoked").Text("detail"), ann)
	apitest.AdminDo(t, "POST", "/v1/tokens/"+ann+"/revoke", "").Wants(t, 200, "")
	require.NotNil(t, listed()["revoked_at"])
	apitest.AdminDo(t, "POST", "/v1/tokens/nobody/revoke", "").Wants(t, 404, "not_found")
	last := apitest.AdminDo(t, "POST", "/v1/tokens/"+directory.FirstToken+"/revoke", "").Wants(t, 403, "forbidden_role")
	require.Contains(t, last.Text("detail"), "could lock all operators out")
}

func TestTokenEndsWithItsLastDay(t *testing.T) {
	node, name := apitest.NewProbe(t), apitest.FreshID()
	made := apitest.AdminDo(t, "POST", "/v1/tokens", fmt.Sprintf(`{"name":%q,"scope":"read","expires_in_days":1}`, name)).Wants(t, 201, "")
	end, err := time.Parse(time.RFC3339, made.Text("expires_at"))
	require.NoError(t, err)
	require.WithinDuration(t, time.Now().Add(24*time.Hour), end, time.Hour)
	node.Now = end.Add(-time.Millisecond)
	node.Ask("", made.Text("token"), "HEAD", "/v1/plans", "").Wants(t, 200, "")
	node.Now = end
	node.Ask("", made.Text("token"), "GET", "/v1/plans", "").Wants(t, 401, "key_expired")

	people, err := peopleOf(nil, new(strings.Repeat("a", 255)))
	require.NoError(t, err)
	require.Len(t, people.Group, 255)
	_, err = peopleOf(nil, new(""))
	require.Equal(t, "group", apitest.FaultsOf(t, err))
}

// TestProfilesTakeATokenForAll: they show memory and cost processor time.
func TestProfilesTakeATokenForAll(t *testing.T) {
	node := apitest.NewProbe(t)
	name, reader := apitest.NewOperator(t, directory.ScopeRead)
	for _, profile := range []string{"", "heap", "cmdline", "mutex", "profile", "symbol", "trace"} {
		node.Ask("", "", "GET", "/debug/pprof/"+profile, "").Wants(t, 401, "unauthenticated")
		refused := node.Ask("", reader, "GET", "/debug/pprof/"+profile, "").Wants(t, 403, "missing_scope")
		apitest.Members(t, refused.Body, `{"layer":"scope","detail":"the admin token `+name+` has the scope read: this takes one with the scope all"}`)
	}
	for profile, want := range map[string]string{"cmdline": os.Args[0], "mutex?debug=1": "sampling period=20", "symbol": "num_symbols", "": "Types of profiles"} {
		require.Contains(t, string(node.Ask("", apitest.Live.Shard.Secrets().AdminToken, "GET", "/debug/pprof/"+profile, "").Wants(t, 200, "").Raw), want)
	}
	require.Zero(t, runtime.SetMutexProfileFraction(-1), "only during the request")
}
