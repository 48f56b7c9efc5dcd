package agentcmd

import (
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/require"

	licenseclient "github.com/cloudlicenses/cloudlicenses/clients/go"
	"github.com/cloudlicenses/cloudlicenses/internal/agent"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/clitest"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/files"
)

func TestAgentFlags(t *testing.T) {
	const (
		offline = "--offline --data-dir d --jwks j "
		valid   = "--log-level" // which is looked at after all others
	)
	server := clitest.Play(t, nil).URL
	for flags, want := range map[string]string{
		"": valid, "--outage 0": valid, "--outage 23h": valid, "--ca-file c": valid, "--tls-cert c --tls-key k": valid, offline: valid, offline + "--api-keys k": valid,
		"--server acme": "--server: ", "--outage -1ns": "not negative", "--outage 23h1ns": "want 0 to 23h", "--listen=": "--listen is empty",
		"--offline --jwks j": "--offline requires", "--offline --data-dir d": "--offline requires",
		offline + "--outage 15m": "no use with --offline", offline + "--ca-file c": "no use with --offline",
		"--data-dir d": "require --offline", "--jwks j": "require --offline", "--api-keys k": "require --offline",
		"--tls-cert c": "go together", "--tls-key k": "go together",
	} {
		clitest.Misused(t, "agent --log-level loud --server "+server+" "+flags, want)
	}
}

func TestAgentKeepsKeysOffTheNetwork(t *testing.T) {
	// There is no such port, so an address that is allowed fails later, and none is opened.
	for _, c := range []struct {
		host     string
		insecure bool
		want     int
	}{
		{"127.0.0.1", false, cmdutil.ExitFailed}, {"[::1]", false, cmdutil.ExitFailed}, {"localhost", false, cmdutil.ExitFailed}, {"0.0.0.0", true, cmdutil.ExitFailed},
		{"0.0.0.0", false, cmdutil.ExitUsage}, {"", false, cmdutil.ExitUsage},
	} {
		_, _, err := (&agentConfig{insecure: c.insecure}).listenOn(c.host + ":99999")
		require.Equal(t, c.want, clitest.ProcessExitCode(err), c)
	}
	_, _, err := new(agentConfig).listenOn("unix:")
	require.Equal(t, cmdutil.ExitUsage, clitest.ProcessExitCode(err))
}

func TestAgentRefusesAFileWithoutKeys(t *testing.T) {
	cfg := agentConfig{
		dataDir: t.TempDir(), apiKeys: clitest.FileWith(t, "# clsk_acme_old\n\n"),
		jwks: clitest.FileWith(t, siteKeys),
	}
	_, err := cfg.openSite(&url.URL{Scheme: "https", Host: "acme.localhost"}, slog.New(slog.DiscardHandler))
	require.EqualError(t, err, "--api-keys "+cfg.apiKeys+" has no key")
	cfg.apiKeys = clitest.FileWith(t, "clsk_acme_new # of the lab\n")
	site, err := cfg.openSite(&url.URL{Scheme: "https", Host: "acme.localhost"}, slog.New(slog.DiscardHandler))
	require.NoError(t, err)
	require.NoError(t, site.Close())
}

func TestAllotmentFlags(t *testing.T) {
	t.Chdir(t.TempDir())
	const request = "agent request --data-dir . --product cad --name s "
	for line, want := range map[string]string{
		"agent request --product cad": "--data-dir is missing", "agent settle --data-dir .": `--product ""`, "agent request --data-dir . --product a/b": `--product "a/b"`,
		request + "--seats -1": "--seats -1", request + "--seats 1000001": "want 1 to 1000000", request + "--days 0": "--days 0", request + "--days 31": "want 1 to 30",
		request + "--name=": "--name: want 1 to 256", request + "--name " + strings.Repeat("s", 257): "--name: want 1 to 256",
	} {
		clitest.Misused(t, line, want)
	}
	for _, flags := range []string{"--days 1", "--seats 1000000 --days 30 --name " + strings.Repeat("s", 256)} {
		require.Regexp(t, "^1 ", clitest.Said(t, request+flags), "valid, but no agent runs")
	}
	t.Setenv(licenseclient.EnvServerURL, clitest.Play(t, nil).URL)
	t.Setenv(licenseclient.EnvAPIKey, "")
	clitest.Misused(t, "agent submit request.json", "LICENSE_API_KEY is not set")
}

func TestSubmitExitCodes(t *testing.T) {
	require.Equal(t, cmdutil.ExitFailed, submitExitCode(errors.New("a bad signature")))
	for refusal, want := range map[agent.Refusal]int{
		{Status: 409, Code: core.LicenseUnavailable}: 75, {Status: 429, Code: core.RateLimited}: 75, {Status: 500}: 69, {Status: 403}: 77,
	} {
		require.Equal(t, want, submitExitCode(fmt.Errorf("submit: %w", &refusal)), refusal)
	}
}

func TestSubmittedIsPrinted(t *testing.T) {
	file, day := filepath.Join(t.TempDir(), "allotment.json"), time.Date(2026, 6, 1, 0, 0, 0, 0, time.UTC)
	printed := func(done agent.Submitted) string {
		var out strings.Builder
		var cmd cobra.Command
		cmd.SetOut(&out)
		require.NoError(t, printSubmitted(&cmd, done, file))
		return clitest.Columns(out.String())
	}
	const rows = "LEASE|PRODUCT|SEATS|ENDS\nlease-1|cad|5|2026-06-01T00:00:00Z\n"
	held := []*agent.Allotment{{ID: "lease-1", ProductID: "cad", Seats: 5, EndsAt: day}}
	require.Empty(t, printed(agent.Submitted{}))
	require.Equal(t, rows+"Returned. From 2026-06-01T00:00:00Z to 2026-06-01T01:00:00Z: checkouts 7, most seats at once 3, seat hours 2.5\n", printed(agent.Submitted{
		Allotments: held, Settlement: &agent.Settlement{SettledAt: day.Add(time.Hour), Usage: agent.Usage{Since: day, Checkouts: 7, PeakSeats: 3, SeatSeconds: 9000}},
	}))
	require.NoFileExists(t, file)
	require.Contains(t, printed(agent.Submitted{Allotments: held, File: []byte("signed")}), rows+"Wrote "+file+". At the site, run: ")
	content, err := os.ReadFile(file)
	require.NoError(t, err)
	require.Equal(t, "signed", string(content))
}

const siteKeys = `{"keys":[{"kty":"OKP","crv":"Ed25519","kid":"k","x":"11qYAYKxCrfVS_7TyWQHOg7hcvPapiMlrwIaaPcHURo"}]}`

// TestAgentOfASite: it answers on all of its addresses to all keys of its file, and says so in its ready file.
func TestAgentOfASite(t *testing.T) {
	t.Chdir(t.TempDir())
	clitest.WriteText(t, "jwks", siteKeys)
	clitest.WriteText(t, "keys", "clsk_acme_a\nclsk_acme_b\n")
	clitest.WriteText(t, "ready.json", "{}")
	const line = "agent --offline --server https://acme.localhost --data-dir site --jwks jwks --api-keys keys --ready-file ready.json --listen 127.0.0.1:0 --listen unix:s "
	for flags, want := range map[string]string{
		"--jwks none": "--jwks: open none", "--jwks keys": "--jwks keys: ", "--api-keys none": "--api-keys: open none", "--tls-cert c --tls-key k": "--tls-cert and --tls-key: open c",
		"--listen 7272": `--listen "7272": want an address`,
	} {
		clitest.Misused(t, line+flags, want)
		require.NoFileExists(t, "ready.json", "it was that of an earlier start")
	}
	require.Regexp(t, "^1 .*--ready-file: ", clitest.Said(t, line+"--data-dir other --ready-file none/ready.json"))

	r := clitest.Start(t, strings.Fields(line)...)
	var ready agentReady
	require.Eventually(t, func() bool { return files.ReadJSON("ready.json", &ready) == nil || len(r.Done) > 0 }, time.Minute, 10*time.Millisecond)
	require.Regexp(t, `^\[http://127.0.0.1:\d+ unix:s\] \S+$`, fmt.Sprint(ready.URLs, " ", ready.Fingerprint), r.Stderr)
	clitest.RequireMode(t, 0o666, "s")
	clitest.RequireMode(t, 0o644, "ready.json")
	for key, want := range map[string]int{"clsk_acme_a": 200, "clsk_acme_b": 200, "clsk_acme_c": 401} {
		status, reply := clitest.Ask(t, ready.URLs[0], "", "GET", "/api/v1/leases", key, "")
		require.Equal(t, want, status, reply)
	}
	r.Drain(t)
	require.Contains(t, r.Stderr.String(), `"msg":"the agent answers"`)
}

// TestCommandsToASite checks what each sends to the agent that runs, and does with its answer.
func TestCommandsToASite(t *testing.T) {
	t.Chdir(t.TempDir())
	s := clitest.NewScripted(clitest.Script{
		"POST /request": {"asked", "asked", "409 no"}, "POST /settle": {"settled", "409 no"}, "POST /load": {`[{"lease_id":"lease-1"},{"lease_id":"lease-2"}]`, "409 no"},
	})
	socket, err := agent.ListenUnix("control.sock", 0o600)
	require.NoError(t, err)
	server := &httptest.Server{Listener: socket, Config: &http.Server{Handler: s}}
	server.Start()
	defer server.Close()
	const request, settle, load = "agent request --data-dir . --name lab --product cad ", "agent settle --data-dir . --product cad ", "agent load --data-dir . "
	const next = ". Where the server can be reached, run: cloudlicenses agent submit "

	require.Equal(t, "0 Wrote request.json"+next+"request.json\n", clitest.Said(t, request+"--vendor vector-de --seats 3 --days 2"))
	require.Equal(t, "0 Wrote s.json"+next+"s.json\n", clitest.Said(t, settle+"--force --out s.json"))
	require.Equal(t, "asked settled", clitest.ReadText(t, "request.json")+" "+clitest.ReadText(t, "s.json"))
	require.Regexp(t, `^0 LEASE.*\nlease-1\|.*\nlease-2\|.*\n$`, clitest.Said(t, load+"s.json"))
	require.Equal(t, []string{
		`POST /request {"site":"lab","product_id":"cad","vendor_id":"vector-de","seats":3,"seconds":172800}`,
		`POST /settle {"product_id":"cad","force":true}`, "POST /load settled",
	}, s.Changed())

	require.Regexp(t, "^1 .*; repeat the command to get the file", clitest.Said(t, request+"--out none/request.json"))
	for line, want := range map[string]string{request: "no", settle: "no", load + "s.json": "s.json: no"} {
		require.Equal(t, "1 cloudlicenses: "+want+"\n", clitest.Said(t, line))
	}
	clitest.Misused(t, load+"none", "FILE: open none")
}

func TestSubmitterIsOfTheEnvironment(t *testing.T) {
	s := clitest.PlayLicenses(t, nil)
	hostname, err := os.Hostname()
	require.NoError(t, err)
	submitter, err := newSubmitter("")
	require.NoError(t, err)
	require.Equal(t, []string{s.URL, "clsk_acme_x", hostname}, []string{submitter.Server.String(), submitter.APIKey, submitter.Hostname})
	clitest.Misused(t, "agent submit none", "FILE: open none")
	clitest.Misused(t, "agent submit none --ca-file none", "--ca-file")
	t.Setenv(cmdutil.EnvClientCert, "none.crt")
	clitest.Misused(t, "agent submit none", "open none.crt")
	clitest.Misused(t, "agent --listen 127.0.0.1:0 --server "+s.URL, "open none.crt")
	t.Setenv(licenseclient.EnvServerURL, "acme")
	clitest.Misused(t, "agent submit none", "LICENSE_SERVER_URL: ")
}

func TestCarriedFileSavedOnWindows(t *testing.T) {
	for _, save := range clitest.SavedOnWindows(t) {
		carried, err := readCarried(clitest.FileWith(t, save("secret\n")))
		require.NoError(t, err)
		require.Equal(t, "secret\n", string(carried))
	}
}
