package manage

import (
	"archive/tar"
	"compress/gzip"
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/clitest"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/security/pki"
)

// unpack returns the files of the doctor's archive, without its folder.
func unpack(t *testing.T, path string) map[string]string {
	t.Helper()
	compressed, err := gzip.NewReader(strings.NewReader(clitest.ReadText(t, path)))
	require.NoError(t, err)
	files := map[string]string{}
	for archive := tar.NewReader(compressed); ; {
		head, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return files
		}
		require.NoError(t, err)
		text, err := io.ReadAll(archive)
		require.NoError(t, err)
		_, name, _ := strings.Cut(head.Name, "/")
		files[name] = string(text)
	}
}

// TestDoctorKeepsSecrets: the archive of a node that has all kinds of secrets, and has used them, has
// none of them.
func TestDoctorKeepsSecrets(t *testing.T) {
	certs, dir := clitest.NewCerts(t), t.TempDir()
	secrets := map[string]string{"join token": "canary-of-the-join-token"}
	secretFile := func(name string) string {
		path := filepath.Join(dir, name)
		secrets[name] = "canary-of-" + name
		require.NoError(t, os.WriteFile(path, []byte(secrets[name]+"\n"), 0o600))
		return path
	}
	caFile, data := filepath.Join(certs, pki.CACertFile), filepath.Join(dir, "n1")
	server, file := clitest.StartCommand(t, filepath.Join(dir, "ready.json"), "server", "--node-id", "n1", "--data-dir", data, "--bootstrap-expect", "1", "--groups", "1",
		"--http", "127.0.0.1:0", "--admin", "127.0.0.1:0", "--raft", "127.0.0.1:0", "--gossip", "127.0.0.1:0", "--log-level", "debug",
		"--cert-dir", filepath.Join(certs, "n1"), "--kek-file", filepath.Join(certs, pki.KEKFile), "--join-token", secrets["join token"],
		"--smtp-addr", "127.0.0.1:1", "--smtp-user", "mailer", "--smtp-password-file", secretFile("smtp-password"),
		"--openid-issuer", "https://me:canary-of-a-url@127.0.0.1:1", "--openid-client-id", "licenses", "--openid-secret-file", secretFile("openid-secret"))
	secrets["url"], secrets["admin token"] = "canary-of-a-url", file.AdminToken
	for _, path := range []string{filepath.Join(certs, pki.KEKFile), filepath.Join(certs, "gossip.key"), filepath.Join(certs, "n1", "node.key")} {
		text := strings.Split(strings.TrimSpace(clitest.ReadText(t, path)), "\n")
		secrets[path] = text[len(text)/2] // of a PEM file a line from its middle
	}
	t.Setenv(cmdutil.AdminTokenEnv, file.AdminToken)
	t.Setenv(cmdutil.AdminURLEnv, file.Nodes[0].Admin)
	var made createdTenant
	out := clitest.MustRun(t, "tenant", "create", "--ca-file", caFile, "--id", "acme", "--owner-email", "ann@acme.com", "--license", "cad", "--commit", "1", "--max-overage", "0", "-o", "json")
	require.NoError(t, json.Unmarshal([]byte(out), &made))
	secrets["API key"] = made.APIKey
	t.Setenv("LICENSE_SERVER_URL", "https://acme.localhost:"+file.Nodes[0].HTTP[strings.LastIndexByte(file.Nodes[0].HTTP, ':')+1:])
	t.Setenv("LICENSE_API_KEY", made.APIKey)
	clitest.MustRun(t, "checkout", "--ca-file", caFile, "--product", "cad")

	archive := filepath.Join(dir, "doctor.tar.gz")
	out = clitest.MustRun(t, "cluster", "doctor", "--ca-file", caFile, "--to", archive)
	require.Contains(t, out, "On one disk only: groups 0, 1.")
	require.NotContains(t, out, "Not in the archive")
	files := unpack(t, archive)
	require.Len(t, files, len(doctorFiles)+1)
	for name, text := range files {
		require.NotEmpty(t, text, name)
		for what, secret := range secrets {
			require.NotContains(t, text, secret, "%s in %s", what, name)
		}
	}
	require.Contains(t, files["n1/log.jsonl"], `"msg":"cluster is open"`)
	require.Contains(t, files["n1/goroutines.txt"], "goroutine profile:")
	require.Contains(t, files["n1/node.json"], `"smtp_user":"mailer"`)
	require.Contains(t, files["n1/node.json"], filepath.Join(certs, "n1", "node.crt"))
	require.Contains(t, files["n1/traffic.json"], `"tenant_id":"acme"`)
	code, _, errs := clitest.RunCommand(t, "cluster", "doctor", "--ca-file", caFile, "--to", archive)
	require.Equal(t, cmdutil.ExitFailed, code)
	require.Contains(t, errs, "file exists")

	code, out, errs = clitest.RunCommand(t, "cluster", "doctor", "--ca-file", caFile, "--to", "-")
	require.Zero(t, code, errs)
	require.Contains(t, errs, "On one disk only: groups 0, 1.")
	require.NoFileExists(t, "-")
	clitest.WriteText(t, archive, out)
	require.Len(t, unpack(t, archive), len(files))
	require.NotContains(t, out, "On one disk only")
	server.Drain(t)
}

// TestDoctorCollectsWhatItCan: a refusal leaves one file out, and a node that is away all of its own.
func TestDoctorCollectsWhatItCan(t *testing.T) {
	t.Chdir(t.TempDir())
	status := statusOf("n1 n2=dead", "")
	status.Nodes[1].Admin = "http://" + clitest.FreeAddress(t)
	s := playAdmin(t, clitest.Script{
		"GET /v1/cluster": statuses(t, status), "GET /v1/node": {`{"troubles":[{"text":"the disk is full"}]}`}, "GET /readyz": {"ready"}, "GET /v1/history": {"history"},
		"GET /v1/traffic": {"traffic"}, "GET /v1/refusals": {"refusals"}, "GET /v1/outbox": {"outbox"}, "GET /metrics": {"metrics"}, "GET /v1/log": {"log"},
		"GET /debug/pprof/goroutine?debug=1": {"goroutines"},
	})
	whole := clitest.MustRun(t, "cluster", "doctor")
	report, name, _ := strings.Cut(strings.TrimSpace(whole), "\nWritten: ")
	require.Regexp(t, `^n1: the disk is full.\n\nNot in the archive:\n  n2: admin address .*\n$`, report)
	require.Regexp(t, `^cloudlicenses-20\d{6}T\d{6}Z\.tar\.gz$`, name)
	clitest.RequireMode(t, 0o600, name)
	require.Equal(t, map[string]string{
		"report.txt": report, "n1/node.json": `{"troubles":[{"text":"the disk is full"}]}`, "n1/cluster.json": strings.ReplaceAll(statuses(t, status)[0], "$URL", s.URL),
		"n1/readyz.json": "ready", "n1/history.json": "history", "n1/traffic.json": "traffic", "n1/refusals.json": "refusals", "n1/outbox.json": "outbox",
		"n1/metrics.txt": "metrics", "n1/log.jsonl": "log", "n1/goroutines.txt": "goroutines",
	}, unpack(t, name))

	playAdmin(t, clitest.Script{"GET /v1/cluster": append(statuses(t, statusOf("n1", "")), "{}", "500 broken")})
	var found doctorReport
	require.NoError(t, json.Unmarshal([]byte(clitest.MustRun(t, "cluster", "doctor", "--to", "a.tar.gz", "-o", "json")), &found))
	require.Equal(t, doctorReport{File: "a.tar.gz", Findings: []string{"All is well: nodes 1, groups 0."}, Missing: found.Missing}, found)
	require.Len(t, found.Missing, 8)
	require.Regexp(t, "^n1/goroutines.txt: .*not in the script", found.Missing[0])
	require.Equal(t, "1 cloudlicenses: broken (500)\n", clitest.Said(t, "cluster doctor --to b.tar.gz"))
}
