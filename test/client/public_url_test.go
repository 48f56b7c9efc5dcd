package client

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/testing/mailbox"
)

// issuerOf returns the iss of the token in a reply.
func issuerOf(t *testing.T, reply map[string]any) string {
	t.Helper()
	parts := strings.Split(fmt.Sprint(reply["token"]), ".")
	require.Len(t, parts, 3, reply)
	text, err := base64.RawURLEncoding.DecodeString(parts[1])
	require.NoError(t, err)
	var claims struct{ Iss string }
	require.NoError(t, json.Unmarshal(text, &claims))
	return claims.Iss
}

// TestPublicURLOnARunningCluster: three nodes on three ports get one public URL, that of a proxy which ends TLS.
// Their tenant is older than the setting, and so are its lease and a mail that waits in the outbox.
func TestPublicURLOnARunningCluster(t *testing.T) {
	const host, public, password = "acme.localhost", "https://acme.localhost", "a long enough password"
	box, err := mailbox.Start()
	require.NoError(t, err)
	defer box.Close()
	flags := []string{"--insecure", "--groups", "1", "--public-url", ""}
	s := startServers(t, func(int) []string { return flags })
	at := func(i int) string { return "http://" + s.address(i, 0) }
	key := s.tenant("acme", 10, 0, "--owner-email", "ann@acme.example")
	checkout := func(i int) map[string]any {
		return ask(t, at(i), host, "POST", "/api/v1/licenses/checkout", key, `{"product_id":"cad","user":"ann","ttl_seconds":3600,"token":true}`, 201)
	}
	var older map[string]any
	for i := range nodes {
		older = checkout(i)
		require.Equal(t, strings.Replace(at(i), "127.0.0.1", host, 1), issuerOf(t, older))
	}

	flags = []string{"--insecure", "--public-url", "https://localhost:443", "--smtp-addr", box.Addr(), "--smtp-tls", "optional"}
	for i := range nodes {
		s.processes[i].stop()
		s.start(i)
		s.ready[i] = s.processes[i].await()
	}
	for i := range nodes {
		require.Equal(t, public, issuerOf(t, checkout(i)))
		require.Equal(t, public, ask(t, s.ready[i].Nodes[0].Admin, "", "GET", "/v1/tenants/acme", s.ready[0].AdminToken, "", 200)["url"])
		require.Equal(t, "https://localhost/problems/unauthenticated", ask(t, at(i), host, "GET", "/api/v1/leases", "", "", 401)["type"])
	}
	renewed := ask(t, at(0), host, "POST", "/api/v1/licenses/heartbeat", key, fmt.Sprintf(`{"lease_id":%q,"token":true}`, older["lease_id"]), 200)
	require.Equal(t, public, issuerOf(t, renewed))

	tokenFor := func(email string) string {
		waitFor(t, time.Minute, "a mail to "+email, func() bool { return len(box.To(email)) > 0 })
		link := linkOf(t, box.To(email)[0].Data)
		require.Equal(t, public, link.Scheme+"://"+link.Host)
		return link.Query().Get("token")
	}
	ask(t, at(0), host, "POST", "/api/v1/password", "", fmt.Sprintf(`{"token":%q,"password":%q}`, tokenFor("ann@acme.example"), password), 200)
	login := fmt.Sprintf(`{"email":"ann@acme.example","password":%q}`, password)
	session := fmt.Sprint(ask(t, at(1), host, "POST", "/api/v1/login", "", login, 200)["token"])
	ask(t, at(2), host, "POST", "/api/v1/users", session, `{"email":"bob@acme.example","name":"Bob","role":"viewer"}`, 201)
	tokenFor("bob@acme.example")
	require.Contains(t, ask(t, at(2), host, "GET", "/api/v1/sso", session, "", 404)["detail"], "redirect_uri to register at the provider is "+public+"/api/v1/sso/callback")

	fromPage := func(node int, origin string) *http.Response {
		request, err := http.NewRequestWithContext(t.Context(), "POST", at(node)+"/api/v1/login", strings.NewReader(login))
		require.NoError(t, err)
		request.Host = host
		request.Header.Set("Origin", origin)
		response, err := http.DefaultClient.Do(request)
		require.NoError(t, err)
		require.NoError(t, response.Body.Close())
		return response
	}
	require.Equal(t, http.StatusUnauthorized, fromPage(0, "http://"+host).StatusCode)
	entered := fromPage(0, public)
	require.Equal(t, http.StatusOK, entered.StatusCode)
	require.NotEmpty(t, entered.Cookies())
	for _, cookie := range entered.Cookies() {
		require.True(t, cookie.Secure, cookie.Name)
	}
	leader := cmp.Or(entered.Header.Get("X-Leader"), fromPage(1, public).Header.Get("X-Leader")) // the leader itself sends none
	require.Contains(t, []string{at(0), at(1), at(2)}, leader)
}
