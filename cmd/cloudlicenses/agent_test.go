package main

import (
	"errors"
	"fmt"
	"log/slog"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses"
	"github.com/cloudlicenses/cloudlicenses/agent"
	licenseclient "github.com/cloudlicenses/cloudlicenses/clients/go"
)

func TestAgentFlags(t *testing.T) {
	const (
		offline = "--offline --data-dir d --jwks j "
		valid   = "--log-level" // which is looked at after all others
	)
	server := play(t, nil).url
	for flags, want := range map[string]string{
		"": valid, "--outage 0": valid, "--outage 23h": valid, "--ca-file c": valid, "--tls-cert c --tls-key k": valid, offline: valid, offline + "--api-keys k": valid,
		"--server acme": "--server: ", "--outage -1ns": "want 0 to 23h", "--outage 23h1ns": "want 0 to 23h", "--listen=": "--listen is empty",
		"--offline --jwks j": "--offline requires", "--offline --data-dir d": "--offline requires",
		offline + "--outage 15m": "no use with --offline", offline + "--ca-file c": "no use with --offline",
		"--data-dir d": "require --offline", "--jwks j": "require --offline", "--api-keys k": "require --offline",
		"--tls-cert c": "go together", "--tls-key k": "go together",
	} {
		misused(t, "agent --log-level loud --server "+server+" "+flags, want)
	}
}

func TestAgentKeepsKeysOffTheNetwork(t *testing.T) {
	// There is no such port, so an address that is allowed fails later, and none is opened.
	for _, c := range []struct {
		host     string
		insecure bool
		want     int
	}{
		{"127.0.0.1", false, exitFailed}, {"[::1]", false, exitFailed}, {"localhost", false, exitFailed}, {"0.0.0.0", true, exitFailed},
		{"0.0.0.0", false, exitUsage}, {"", false, exitUsage},
	} {
		_, _, err := (&agentConfig{insecure: c.insecure}).listenOn(c.host + ":99999")
		require.Equal(t, c.want, processExitCode(err), c)
	}
	_, _, err := new(agentConfig).listenOn("unix:")
	require.Equal(t, exitUsage, processExitCode(err))
}

func TestAgentRefusesAFileWithoutKeys(t *testing.T) {
	cfg := agentConfig{
		dataDir: t.TempDir(), apiKeys: fileWith(t, "# clsk_acme_old\n\n"),
		jwks: fileWith(t, `{"keys":[{"kty":"OKP","crv":"Ed25519","kid":"k","x":"11qYAYKxCrfVS_7TyWQHOg7hcvPapiMlrwIaaPcHURo"}]}`),
	}
	_, err := cfg.openSite(&url.URL{Scheme: "https", Host: "acme.localhost"}, slog.New(slog.DiscardHandler))
	require.EqualError(t, err, "--api-keys "+cfg.apiKeys+" has no key")
	cfg.apiKeys = fileWith(t, "clsk_acme_new # of the lab\n")
	site, err := cfg.openSite(&url.URL{Scheme: "https", Host: "acme.localhost"}, slog.New(slog.DiscardHandler))
	require.NoError(t, err)
	require.NoError(t, site.Close())
}

func TestAllotmentFlags(t *testing.T) {
	t.Chdir(t.TempDir())
	const request = "agent request --data-dir . --product cad --name s "
	for line, want := range map[string]string{
		"agent request --product cad": "--data-dir is missing", "agent settle --data-dir .": `--product ""`, request + "--product a/b": `--product "a/b"`,
		request + "--seats -1": "--seats -1", request + "--seats 1000001": "want 1 to 1000000", request + "--days 0": "--days 0", request + "--days 31": "want 1 to 30",
		request + "--name=": "--name: want 1 to 256", request + "--name " + strings.Repeat("s", 257): "--name: want 1 to 256",
	} {
		misused(t, line, want)
	}
	for _, flags := range []string{"--days 1", "--seats 1000000 --days 30 --name " + strings.Repeat("s", 256)} {
		require.Regexp(t, "^1 ", said(t, request+flags), "valid, but no agent runs")
	}
	t.Setenv(licenseclient.EnvServerURL, play(t, nil).url)
	t.Setenv(licenseclient.EnvAPIKey, "")
	misused(t, "agent submit request.json", "LICENSE_API_KEY is not set")
}

func TestSubmitExitCodes(t *testing.T) {
	require.Equal(t, exitFailed, submitExitCode(errors.New("a bad signature")))
	for refusal, want := range map[agent.Refusal]int{
		{Status: 409, Code: cloudlicenses.LicenseUnavailable}: 75, {Status: 429, Code: cloudlicenses.RateLimited}: 75, {Status: 500}: 69, {Status: 403}: 77,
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
		return columns(out.String())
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
