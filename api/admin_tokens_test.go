package api

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/pquerna/otp/totp"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
)

// withToken makes a request on the admin address with an operator's token.
func withToken(t *testing.T, token, method, path, body string) *reply {
	t.Helper()
	return send(t, live.admin, "", method, path, body, header{"Authorization", "Bearer " + token})
}

// TestAdminSecondFactor: a token with a second factor opens nothing but sessions.
func TestAdminSecondFactor(t *testing.T) {
	name := fmt.Sprintf("two-%x", newUUID(time.Now()))
	made := adminDo(t, "POST", "/v1/tokens", fmt.Sprintf(`{"name":%q,"scope":"read","totp":true}`, name)).wants(t, 201, "")
	token, secret := made.text("token"), made.text("secret")
	require.Equal(t, true, made.body["totp"])
	require.Contains(t, made.text("otpauth_url"), secret)
	code := func(step int) string {
		text, err := totp.GenerateCode(secret, live.shard.Now().Add(time.Duration(step)*30*time.Second))
		require.NoError(t, err)
		return fmt.Sprintf(`{"totp":%q}`, text)
	}
	for _, path := range []string{"/v1/cluster", "/v1/tokens", "/debug/pprof/heap"} {
		require.Contains(t, string(withToken(t, token, "GET", path, "").wants(t, 401, "unauthenticated").raw), `"/totp"`)
	}
	require.Contains(t, string(withToken(t, token, "POST", "/v1/login", `{"totp":"abcdef"}`).wants(t, 401, "unauthenticated").raw), `"/totp"`)
	now := code(0)
	opened := withToken(t, token, "POST", "/v1/login", now).wants(t, 200, "")
	session, later := opened.text("token"), newProbe(t)
	end, err := time.Parse(time.RFC3339, opened.text("expires_at"))
	require.NoError(t, err)
	require.WithinDuration(t, time.Now().Add(12*time.Hour), end, time.Hour)
	later.now = end
	members(t, later.ask("", session, "GET", "/v1/plans", "").body, `{"status":401,"detail":"the session has expired: log in again"}`)
	require.Empty(t, (&adminCall{server: later.server}).sessionsOf(&directory.AdminToken{Sessions: []directory.AdminSession{{ExpiresMillis: end.UnixMilli()}}}))
	later.now = time.Time{}
	for later.failing = 1; later.failing <= 2; later.failing++ {
		later.ask("", token, "POST", "/v1/login", code(1)).wants(t, 503, "storage_full")
		later.ask("", session, "POST", "/v1/logout", "").wants(t, 503, "storage_full")
	}
	withToken(t, token, "POST", "/v1/login", now).wants(t, 401, "unauthenticated") // each code works once
	other := withToken(t, token, "POST", "/v1/login", code(1)).wants(t, 200, "").text("token")
	withToken(t, session, "GET", "/v1/cluster", "").wants(t, 200, "")
	withToken(t, session, "POST", "/v1/tokens", `{}`).wants(t, 403, "missing_scope")
	withToken(t, session, "POST", "/v1/login", code(1)).wants(t, 422, "invalid_field")
	require.Equal(t, 204, withToken(t, session, "POST", "/v1/logout", "").StatusCode)
	withToken(t, session, "GET", "/v1/cluster", "").wants(t, 401, "unauthenticated")
	withToken(t, other, "GET", "/v1/cluster", "").wants(t, 200, "")
	withToken(t, token, "POST", "/v1/login", `{"totp":"000000"}`).wants(t, 401, "unauthenticated")
	limited := withToken(t, token, "POST", "/v1/login", code(1)).wants(t, 429, "rate_limited")
	limited.waitsAbout(t, 15*time.Minute)
	another := adminDo(t, "POST", "/v1/tokens", fmt.Sprintf(`{"name":"%s-2","scope":"read","totp":true}`, name)).text("token")
	withToken(t, another, "POST", "/v1/login", `{"totp":"abcdef"}`).wants(t, 401, "unauthenticated")
	adminDo(t, "POST", "/v1/tokens/"+name+"/revoke", "").wants(t, 200, "")
	withToken(t, other, "GET", "/v1/cluster", "").wants(t, 401, "unauthenticated")
	withToken(t, token, "POST", "/v1/login", code(1)).wants(t, 401, "key_revoked")
}

// newOperator creates a token and returns its name and text.
func newOperator(t *testing.T, scope string) (name, token string) {
	t.Helper()
	unique := newUUID(time.Now())
	name = fmt.Sprintf("op-%x", unique[8:])
	return name, adminDo(t, "POST", "/v1/tokens", fmt.Sprintf(`{"name":%q,"scope":%q}`, name, scope)).wants(t, 201, "").text("token")
}

func TestAdminTokens(t *testing.T) {
	for body, pointer := range map[string]string{
		`{"scope":"all"}`:                                  "/name",
		`{"name":"a b","scope":"all"}`:                     "/name",
		`{"name":"ann"}`:                                   "/scope",
		`{"name":"ann","scope":"write"}`:                   "/scope",
		`{"name":"ann","scope":"all","expires_in_days":0}`: "/expires_in_days",
	} {
		require.Contains(t, string(adminDo(t, "POST", "/v1/tokens", body).wants(t, 422, "invalid_field").raw), pointer, body)
	}
	ann, all := newOperator(t, "all")
	require.Regexp(t, `^clat_[0-9A-Za-z]{43}$`, all)
	adminDo(t, "POST", "/v1/tokens", fmt.Sprintf(`{"name":%q,"scope":"all"}`, ann)).wants(t, 409, "already_exists")
	listed := func() map[string]any {
		for _, item := range adminDo(t, "GET", "/v1/tokens?limit=100", "").wants(t, 200, "").body["items"].([]any) {
			if shown := item.(map[string]any); shown["name"] == ann {
				require.NotContains(t, shown, "token")
				return shown
			}
		}
		t.Fatal("the token is not in the list")
		return nil
	}
	require.Nil(t, listed()["last_used_at"])
	withToken(t, all, "PUT", "/v1/dev/dns", `{"name":"x.example","type":"A"}`).wants(t, 422, "invalid_field")
	require.NotNil(t, listed()["last_used_at"])
	require.Equal(t, 200, withToken(t, all, "GET", "/debug/pprof/cmdline", "").StatusCode)

	_, reads := newOperator(t, "read")
	withToken(t, reads, "GET", "/v1/cluster", "").wants(t, 200, "")
	for _, row := range adminTable() {
		if method, path := methodAndPath(row); method != "GET" && !row.open && !ownSession(row.pattern) {
			withToken(t, reads, method, path, "").wants(t, 403, "missing_scope")
		}
	}
	withToken(t, reads, "GET", "/debug/pprof/heap", "").wants(t, 403, "missing_scope")

	withToken(t, all, "POST", "/v1/tokens/"+ann+"/revoke", "").wants(t, 200, "")
	require.Contains(t, withToken(t, all, "GET", "/v1/cluster", "").wants(t, 401, "key_revoked").text("detail"), ann)
	adminDo(t, "POST", "/v1/tokens/"+ann+"/revoke", "").wants(t, 200, "")
	require.NotNil(t, listed()["revoked_at"])
	adminDo(t, "POST", "/v1/tokens/nobody/revoke", "").wants(t, 404, "not_found")
	last := adminDo(t, "POST", "/v1/tokens/"+directory.FirstToken+"/revoke", "").wants(t, 403, "forbidden_role")
	require.Contains(t, last.text("detail"), "nobody might get in")
}

// TestRevokedWhileTheBodyArrives: what a token may do is decided once the request is complete. A revoked
// one leaves no trace in the directory, however often it is tried.
func TestRevokedWhileTheBodyArrives(t *testing.T) {
	name, token := newOperator(t, "all")
	body := fmt.Sprintf(`{"name":"%s-next","scope":"all"}`, name)
	conn, err := net.Dial("tcp", live.admin)
	require.NoError(t, err)
	defer func() { _ = conn.Close() }()
	_, err = fmt.Fprintf(conn, "POST /v1/tokens HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer %s\r\nContent-Length: %d\r\n\r\n", token, len(body))
	require.NoError(t, err)
	used := func() bool {
		for _, item := range adminDo(t, "GET", "/v1/tokens?limit=100", "").wants(t, 200, "").body["items"].([]any) {
			if one := item.(map[string]any); one["name"] == name {
				return one["last_used_at"] != nil
			}
		}
		return false
	}
	require.Eventually(t, used, 10*time.Second, 10*time.Millisecond, "the head has been accepted")
	adminDo(t, "POST", "/v1/tokens/"+name+"/revoke", "").wants(t, 200, "")
	_, err = io.WriteString(conn, body)
	require.NoError(t, err)
	response, err := http.ReadResponse(bufio.NewReader(conn), nil)
	require.NoError(t, err)
	defer func() { _ = response.Body.Close() }()
	require.Equal(t, 401, response.StatusCode)

	applied := func() string {
		return adminDo(t, "GET", "/v1/vendors?consistency=linearizable", "").wants(t, 200, "").Header.Get(headerApplied)
	}
	before := applied()
	for range 5 {
		withToken(t, token, "GET", "/v1/cluster", "").wants(t, 401, "key_revoked")
	}
	require.Equal(t, before, applied())
}

func TestTokenEndsWithItsLastDay(t *testing.T) {
	node, name := newProbe(t), freshID()
	made := adminDo(t, "POST", "/v1/tokens", fmt.Sprintf(`{"name":%q,"scope":"read","expires_in_days":1}`, name)).wants(t, 201, "")
	end, err := time.Parse(time.RFC3339, made.text("expires_at"))
	require.NoError(t, err)
	require.WithinDuration(t, time.Now().Add(24*time.Hour), end, time.Hour)
	node.now = end.Add(-time.Millisecond)
	node.ask("", made.text("token"), "HEAD", "/v1/plans", "").wants(t, 200, "")
	node.now = end
	node.ask("", made.text("token"), "GET", "/v1/plans", "").wants(t, 401, "key_expired")

	people, err := peopleOf(nil, new(strings.Repeat("a", 255)))
	require.NoError(t, err)
	require.Len(t, people.Group, 255)
	_, err = peopleOf(nil, new(""))
	require.Equal(t, "group", faultsOf(t, err))
}

// TestProfilesTakeATokenForAll: they show memory and cost processor time.
func TestProfilesTakeATokenForAll(t *testing.T) {
	node := newProbe(t)
	name, reader := newOperator(t, scopeRead)
	for _, profile := range []string{"", "heap", "cmdline", "mutex", "profile", "symbol", "trace"} {
		node.ask("", "", "GET", "/debug/pprof/"+profile, "").wants(t, 401, "unauthenticated")
		refused := node.ask("", reader, "GET", "/debug/pprof/"+profile, "").wants(t, 403, "missing_scope")
		members(t, refused.body, `{"layer":"scope","detail":"the admin token `+name+` may only read: this takes one with the scope all"}`)
	}
	for profile, want := range map[string]string{"cmdline": os.Args[0], "mutex?debug=1": "sampling period=20", "symbol": "num_symbols", "": "Types of profiles"} {
		require.Contains(t, string(node.ask("", live.shard.Secrets().AdminToken, "GET", "/debug/pprof/"+profile, "").wants(t, 200, "").raw), want)
	}
	require.Zero(t, runtime.SetMutexProfileFraction(-1), "only during the request")
}
