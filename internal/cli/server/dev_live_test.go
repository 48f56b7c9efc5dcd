package server

import (
	"encoding/json"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/clitest"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/files"
)

// TestLiveDemo follows the links that `make run` prints, and starts again on the same folder.
func TestLiveDemo(t *testing.T) {
	data := t.TempDir()
	var file cmdutil.ReadyFile
	start := func(flags ...string) (printed string, stop func(*testing.T)) {
		ready := filepath.Join(data, "ready.json")
		dev := clitest.Start(t, append([]string{"dev", "--nodes", "1", "--data-dir", data, "--http", "127.0.0.1:0", "--ready-file", ready}, flags...)...)
		require.Eventually(t, func() bool { return files.Exists(ready) || len(dev.Done) > 0 }, 10*time.Minute, 10*time.Millisecond)
		require.NoError(t, files.ReadJSON(ready, &file), dev.Stderr.String())
		return dev.Stdout.String(), dev.Drain
	}
	link := func(printed, who string) string {
		return regexp.MustCompile(`(?m)^  ` + who + ` +(\S+)$`).FindStringSubmatch(printed)[1]
	}
	// enter follows a link, and returns how to read lists as that browser.
	enter := func(link string) func(path string) []map[string]any {
		entered, _ := browse(t, link, nil)
		require.Equal(t, http.StatusSeeOther, entered.StatusCode)
		return func(path string) []map[string]any {
			reply, text := browse(t, entered.Header.Get("Location")+"api/v1/"+path+"?consistency=linearizable", entered.Cookies())
			require.Equal(t, http.StatusOK, reply.StatusCode, "%s: %s", path, text)
			var page struct{ Items []map[string]any }
			require.NoError(t, json.Unmarshal([]byte(text), &page))
			return page.Items
		}
	}

	printed, stop := start("--live-demo")
	require.Contains(t, printed, "\n"+curlLine(file.Demo)+"\n")
	require.Contains(t, clitest.ReadText(t, filepath.Join(data, accessFile)), file.Demo.AdminPassword)
	clitest.RequireMode(t, 0o600, filepath.Join(data, accessFile), filepath.Join(data, liveDemoFile))
	customer, vendor := enter(link(printed, "customer")), enter(link(printed, "vendor"))
	for _, path := range []string{"leases", "queue", "invoices", "seat-rules", "budgets", "webhooks"} {
		require.NotEmpty(t, customer(path), path)
	}
	for _, lease := range customer("leases") {
		require.NotEqual(t, file.Demo.LicenseID, lease["license_id"], "its 20 seats are free")
	}
	require.Len(t, vendor("customers"), 3)
	require.Len(t, vendor("customers/waiting"), 1)
	require.Len(t, vendor("seat-requests"), 1)
	invoices := vendor("billing/invoices")
	require.GreaterOrEqual(t, len(invoices), 6)
	for _, invoice := range invoices {
		require.Empty(t, invoice["gaps"])
	}

	operator := link(printed, "operator")
	_, page := browse(t, operator, nil)
	require.Contains(t, page, file.AdminToken)
	key := regexp.MustCompile(`setItem\(('.+'),`).FindStringSubmatch(page)[1]
	require.Contains(t, clitest.ReadText(t, "../../../portal/web/src/api/client.ts"), key, "where the portal looks for it")
	for _, wrong := range []string{
		operator + "A", link(printed, "customer") + "A", strings.Replace(operator, "127.0.0.1", "rebound.example", 1),
		strings.Replace(operator[:strings.Index(operator, "/enter")], "127.0.0.1", "rebound.example", 1) + "/metrics",
	} {
		reply, _ := browse(t, wrong, nil)
		require.Equal(t, http.StatusNotFound, reply.StatusCode, wrong)
		require.Empty(t, reply.Cookies(), wrong)
	}
	stop(t)

	const later = "--clock-offset=768h" // more than a month
	apiKey := file.Demo.APIKey
	printed, stop = start("--live-demo", later)
	require.Equal(t, apiKey, file.Demo.APIKey)
	require.Greater(t, len(enter(link(printed, "vendor"))("billing/invoices")), len(invoices))
	require.NotEmpty(t, enter(link(printed, "customer"))("queue"))
	stop(t)

	require.NoError(t, os.Remove(filepath.Join(data, liveDemoFile))) // as in a folder of plain dev
	printed, stop = start("--live-demo", later)
	require.Contains(t, printed, "was made without the demo's history")
	customer = enter(link(printed, "customer"))
	require.Empty(t, customer("leases"), "a stop returns the seats")
	require.Empty(t, customer("queue"))
	stop(t)
}

// browse gets a URL from loopback, whatever its host, and follows no redirect.
func browse(t *testing.T, address string, cookies []*http.Cookie) (*http.Response, string) {
	t.Helper()
	u, err := url.Parse(address)
	require.NoError(t, err)
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://127.0.0.1:"+u.Port()+u.RequestURI(), nil)
	require.NoError(t, err)
	req.Host, req.Close = u.Host, true
	for _, cookie := range cookies {
		req.AddCookie(cookie)
	}
	reply, err := new(http.Transport).RoundTrip(req)
	require.NoError(t, err)
	defer reply.Body.Close()
	text, err := io.ReadAll(reply.Body)
	require.NoError(t, err)
	return reply, string(text)
}
