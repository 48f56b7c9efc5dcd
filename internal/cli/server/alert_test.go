package server

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/clitest"
)

// receiver keeps the bodies that are posted to it, and answers as the real service does.
type receiver struct {
	*httptest.Server
	mu     sync.Mutex
	bodies []map[string]any
}

func newReceiver(t *testing.T, status int, answer string) *receiver {
	r := &receiver{}
	r.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
		text, err := io.ReadAll(q.Body)
		var body map[string]any
		if err != nil || json.Unmarshal(text, &body) != nil || q.Header.Get("Content-Type") != "application/json" {
			http.Error(w, "invalid_payload", http.StatusBadRequest)
			return
		}
		r.mu.Lock()
		r.bodies = append(r.bodies, body)
		r.mu.Unlock()
		w.WriteHeader(status)
		_, _ = io.WriteString(w, answer)
	}))
	t.Cleanup(r.Close)
	return r
}

func (r *receiver) got() []map[string]any {
	r.mu.Lock()
	defer r.mu.Unlock()
	return append([]map[string]any{}, r.bodies...)
}

// TestStolenKey checks that a key that is used from a new machine raises one alert everywhere, and that
// revoking the key ends it.
func TestStolenKey(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	ready, data := filepath.Join(dir, "ready.json"), filepath.Join(dir, "data")
	dev, file := clitest.StartCommand(t, ready, "dev", "--data-dir", data, "--http", "127.0.0.1:0", "--nodes", "1")
	host := file.Demo.TenantID + ".localhost"
	logIn := func() string {
		status, login := clitest.Ask(t, file.Nodes[0].HTTP, host, "POST", "/api/v1/login", "", fmt.Sprintf(`{"email":%q,"password":%q}`, file.Demo.AdminEmail, file.Demo.AdminPassword))
		require.Equal(t, 200, status, login)
		return login["token"].(string)
	}
	checkout := func(from string) int {
		req, err := http.NewRequestWithContext(t.Context(), "POST", file.Nodes[0].HTTP+"/api/v1/licenses/checkout", strings.NewReader(`{"product_id":"`+file.Demo.ProductID+`","user":"alice"}`))
		require.NoError(t, err)
		req.Host = host
		req.Header.Set("Authorization", "Bearer "+file.Demo.APIKey)
		req.Header.Set("X-Hostname", from)
		req.Header.Set("X-App-Fingerprint", "sha256:"+from)
		resp, err := http.DefaultClient.Do(req)
		require.NoError(t, err)
		require.NoError(t, resp.Body.Close())
		return resp.StatusCode
	}

	// The first day teaches.
	require.Equal(t, 201, checkout("ws-1"))
	session := logIn()
	require.Eventually(t, func() bool {
		_, list := clitest.Ask(t, file.Nodes[0].HTTP, host, "GET", "/api/v1/fingerprints", session, "")
		return len(list["items"].([]any)) == 1
	}, time.Minute, 50*time.Millisecond)
	dev.Drain(t)

	_, file = clitest.StartCommand(t, ready, "dev", "--data-dir", data, "--http", "127.0.0.1:0", "--nodes", "1", "--clock-offset", "25h")
	session = logIn()
	hook, slack, pager := newReceiver(t, 204, ""), newReceiver(t, 200, "ok"), newReceiver(t, 202, `{"status":"success","message":"Event processed"}`)
	routingKey := strings.Repeat("e1", 16)
	for _, endpoint := range []string{
		fmt.Sprintf(`{"url":%q,"events":["alert.raised"]}`, hook.URL), fmt.Sprintf(`{"format":"slack","url":%q}`, slack.URL),
		fmt.Sprintf(`{"format":"pagerduty","url":%q,"routing_key":%q}`, pager.URL, routingKey),
	} {
		status, reply := clitest.Ask(t, file.Nodes[0].HTTP, host, "POST", "/api/v1/webhooks", session, endpoint)
		require.Equal(t, 201, status, reply)
	}
	alerts := func() []any {
		_, list := clitest.Ask(t, file.Nodes[0].HTTP, host, "GET", "/api/v1/alerts?rule=new_source", session, "")
		return list["items"].([]any)
	}
	require.Equal(t, 201, checkout("ws-1"))
	require.Equal(t, 201, checkout("thief"))
	require.Eventually(t, func() bool { return len(alerts()) == 1 }, time.Minute, 50*time.Millisecond)
	require.Equal(t, 201, checkout("thief"))
	require.Equal(t, 201, checkout("thief-2"))
	require.Eventually(t, func() bool { return alerts()[0].(map[string]any)["count"] == 2.0 }, time.Minute, 50*time.Millisecond)
	require.Eventually(t, func() bool { return len(hook.got()) > 0 && len(slack.got()) > 0 && len(pager.got()) > 0 }, time.Minute, 50*time.Millisecond)

	keyID := alerts()[0].(map[string]any)["api_key_id"].(string)
	revoke := "/alerts?revoke=" + keyID // at the port of the first start
	_, text := clitest.LetterTo(t, file.MailDir, file.Demo.AdminEmail, "Unusual license activity detected")
	require.Contains(t, text, revoke)
	require.Contains(t, text, "Hostname: thief")
	event := hook.got()[0]
	require.Equal(t, "alert.raised", event["type"])
	require.Equal(t, []any{"hostname"}, event["data"].(map[string]any)["new"])
	section := slack.got()[0]["blocks"].([]any)[0].(map[string]any)
	require.Contains(t, section["text"].(map[string]any)["text"], revoke+"|Revoke the API key>")
	trigger := pager.got()[0]
	require.Equal(t, "trigger", trigger["event_action"])
	require.Equal(t, routingKey, trigger["routing_key"])
	require.Equal(t, "critical", trigger["payload"].(map[string]any)["severity"])

	status, reply := clitest.Ask(t, file.Nodes[0].HTTP, host, "POST", "/api/v1/keys/"+keyID+"/revoke", session, "")
	require.Equal(t, 200, status, reply)
	require.Equal(t, 401, checkout("thief"))
	require.Equal(t, "resolved", alerts()[0].(map[string]any)["status"])
	require.Eventually(t, func() bool { return len(pager.got()) == 2 }, time.Minute, 50*time.Millisecond)
	require.Equal(t, "resolve", pager.got()[1]["event_action"])
	require.Equal(t, trigger["dedup_key"], pager.got()[1]["dedup_key"])
	require.Len(t, hook.got(), 1, "the same again is counted, and no new message")
	require.Len(t, slack.got(), 1)
	letters, err := filepath.Glob(filepath.Join(file.MailDir, "*.eml"))
	require.NoError(t, err)
	// The clock has moved on a day, so scheduled mails may be there too.
	letters = slices.DeleteFunc(letters, func(path string) bool {
		return !strings.Contains(clitest.ReadText(t, path), "Unusual license activity")
	})
	require.Len(t, letters, 1, "to the only user")
}
