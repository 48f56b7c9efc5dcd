package server

import (
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/clitest"
)

var linkInMail = regexp.MustCompile(`(?m)^https?://\S+$`)

// TestSignUpByMail takes a customer from the registration to being logged in, by
// nothing but the public API, DNS and what is mailed; then it invites a
// colleague, and is told of a new license.
func TestSignUpByMail(t *testing.T) {
	dir := t.TempDir()
	dev, file := clitest.StartCommand(t, filepath.Join(dir, "ready.json"), "dev", "--data-dir", filepath.Join(dir, "data"), "--http", "127.0.0.1:0")
	defer dev.Drain(t)
	require.True(t, filepath.IsAbs(file.MailDir))
	require.Contains(t, dev.Stdout.String(), file.MailDir)
	node := func(i int) string { return file.Nodes[i].HTTP }

	status, registered := clitest.Ask(t, node(0), "localhost", "POST", "/api/v1/tenants/register", "", `{
		"company": {"name": "Globex AG", "domain": "globex.example", "country": "DE", "tax_id": "DE123456789"},
		"tenant": {"id": "globex", "region": "eu-central", "plan": "enterprise"},
		"admin": {"email": "carla@globex.example", "name": "Carla Test"}}`)
	require.Equal(t, 201, status, registered)
	verification, _ := registered["verification"].(map[string]any)
	record, ok := verification["dns_record"].(map[string]any)
	require.True(t, ok, registered)
	value := fmt.Sprint(record["value"])
	status, reply := clitest.Ask(t, file.Nodes[1].Admin, "", "PUT", "/v1/dev/dns", file.AdminToken,
		fmt.Sprintf(`{"name":%q,"type":"TXT","value":%q}`, record["name"], value))
	require.Equal(t, 200, status, reply)
	_, token, _ := strings.Cut(value, "=")
	status, verified := clitest.Ask(t, node(1), "localhost", "POST", "/api/v1/tenants/verify", "", fmt.Sprintf(`{"tenant_id":"globex","verification_token":%q}`, token))
	require.Equal(t, 200, status, verified)
	require.NotContains(t, fmt.Sprint(verified), "password", "credentials leave by mail alone")

	head, text := clitest.LetterTo(t, file.MailDir, "carla@globex.example", "is ready")
	require.Regexp(t, `^<[0-9a-f]{32}@localhost>$`, head.Get("Message-Id"))
	require.Contains(t, text, "Globex AG")
	require.Contains(t, text, "account at globex.localhost")
	require.Regexp(t, `http://globex.localhost:\d+/docs/developers/check-out-a-seat`, text)
	require.NotContains(t, text, "vendor_id")
	host, set := follow(t, text, node(2), `"a long enough password"`)
	require.True(t, strings.HasPrefix(host, "globex.localhost:"), host)
	require.Equal(t, 200, set)
	_, again := follow(t, text, node(2), `"another good password"`)
	require.Equal(t, 422, again, "a link works once")
	status, login := clitest.Ask(t, node(0), host, "POST", "/api/v1/login", "", `{"email":"carla@globex.example","password":"a long enough password"}`)
	require.Equal(t, 200, status, login)
	session, _ := login["token"].(string)

	status, reply = clitest.Ask(t, node(1), host, "POST", "/api/v1/users", session, `{"email":"dora@globex.example","name":"Dora","role":"admin"}`)
	require.Equal(t, 201, status, reply)
	_, text = clitest.LetterTo(t, file.MailDir, "dora@globex.example", "invited")
	require.Contains(t, text, "carla@globex.example has invited you")
	_, set = follow(t, text, node(0), `"one more good password"`)
	require.Equal(t, 200, set)
	status, reply = clitest.Ask(t, node(1), host, "POST", "/api/v1/password/reset", "", `{"email":"dora@globex.example"}`)
	require.Equal(t, 202, status, reply)
	_, text = clitest.LetterTo(t, file.MailDir, "dora@globex.example", "new password")
	_, set = follow(t, text, node(0), `"yet another good password"`)
	require.Equal(t, 200, set)

	info, err := os.Stat(file.MailDir)
	require.NoError(t, err)
	require.Equal(t, os.FileMode(0o700), info.Mode().Perm(), "mails hold links")
	log, err := os.ReadFile(filepath.Join(dir, "data", devLogFile))
	require.NoError(t, err)
	link, err := url.Parse(linkInMail.FindString(text))
	require.NoError(t, err)
	require.NotContains(t, string(log), link.Query().Get("token"))
	for i := range file.Nodes { // whoever leads the group has sent them
		metrics := plain(t, file.Nodes[i].Admin+"/metrics")
		require.Contains(t, metrics, "cloudlicenses_mail_configured 1")
	}
}

// follow sets a password by the link in a mail, and returns the link's host.
func follow(t *testing.T, text, node, password string) (host string, status int) {
	t.Helper()
	link, err := url.Parse(linkInMail.FindString(text))
	require.NoError(t, err)
	require.Equal(t, "/welcome", link.Path)
	status, _ = clitest.Ask(t, node, link.Host, "POST", "/api/v1/password", "", fmt.Sprintf(`{"token":%q,"password":%s}`, link.Query().Get("token"), password))
	return link.Host, status
}

func plain(t *testing.T, address string) string {
	t.Helper()
	resp, err := http.Get(address)
	require.NoError(t, err)
	defer func() { _ = resp.Body.Close() }()
	text, err := io.ReadAll(resp.Body)
	require.NoError(t, err)
	return string(text)
}
