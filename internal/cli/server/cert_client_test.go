package server

import (
	"crypto/x509"
	"encoding/pem"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/clitest"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/security/pki"
)

// TestClientCA takes a tenant without a PKI from nothing to keys that work only with its own
// certificates, and to the revocation of one, against a secured node.
func TestClientCA(t *testing.T) {
	certs, dir := clitest.NewCerts(t), t.TempDir()
	mails, caFile := filepath.Join(dir, "mails"), filepath.Join(certs, pki.CACertFile)
	server, file := clitest.StartCommand(t, filepath.Join(dir, "ready.json"), "server", "--node-id", "n1", "--data-dir", filepath.Join(dir, "n1"), "--bootstrap-expect", "1", "--groups", "1",
		"--http", "127.0.0.1:0", "--admin", "127.0.0.1:0", "--raft", "127.0.0.1:0", "--gossip", "127.0.0.1:0", "--mail-dir", mails,
		"--cert-dir", filepath.Join(certs, "n1"), "--kek-file", filepath.Join(certs, pki.KEKFile))
	defer server.Drain(t)
	transport, err := cmdutil.NewHTTPTransport(caFile)
	require.NoError(t, err)
	defer func(before http.RoundTripper) {
		http.DefaultClient.Transport = before
		transport.CloseIdleConnections()
	}(http.DefaultClient.Transport)
	http.DefaultClient.Transport = transport

	node := file.Nodes[0].HTTP
	t.Setenv(cmdutil.AdminTokenEnv, file.AdminToken)
	t.Setenv(cmdutil.AdminURLEnv, file.Nodes[0].Admin)
	clitest.MustRun(t, "tenant", "create", "--ca-file", caFile, "--id", "acme", "--license", "cad", "--commit", "20", "--max-overage", "0", "--owner-email", "ann@acme.example")
	_, text := clitest.LetterTo(t, mails, "ann@acme.example", "")
	host, set := follow(t, text, node, `"a long enough password"`)
	require.Equal(t, 200, set)
	status, login := clitest.Ask(t, node, host, "POST", "/api/v1/login", "", `{"email":"ann@acme.example","password":"a long enough password"}`)
	require.Equal(t, 200, status, login)
	session, _ := login["token"].(string)
	status, key := clitest.Ask(t, node, host, "POST", "/api/v1/keys/generate", session, `{"app_name":"CAD","require_mtls":true}`)
	require.Equal(t, 201, status, key)
	_, port, err := net.SplitHostPort(strings.TrimPrefix(node, "https://"))
	require.NoError(t, err)
	t.Setenv("LICENSE_SERVER_URL", "https://acme.localhost:"+port)
	t.Setenv("LICENSE_API_KEY", key["api_key"].(string))
	checkout := func(certificate string) (int, string) {
		t.Setenv(cmdutil.EnvClientCert, certificate)
		t.Setenv(cmdutil.EnvClientKey, strings.TrimSuffix(certificate, ".crt")+strings.Repeat(".key", min(1, len(certificate))))
		code, _, errs := clitest.RunCommand(t, "checkout", "--ca-file", caFile, "--product", "cad")
		return code, errs
	}
	upload := func(path, name string) {
		body, err := os.ReadFile(name)
		require.NoError(t, err)
		status, reply := clitest.Ask(t, node, host, "POST", path, session, string(body))
		require.Less(t, status, 300, reply)
	}

	// The cluster's CA counts until there is one of the tenant's own.
	shared := filepath.Join(certs, "ws-042.example.com.crt")
	code, errs := checkout(shared)
	require.Equal(t, cmdutil.ExitOK, code, errs)
	ca := filepath.Join(dir, "client-ca")
	clitest.MustRun(t, "cert", "create-client-ca", "--cert-dir", ca, "--name", "Acme clients")
	clitest.MustRun(t, "cert", "create-client", "--cert-dir", ca, "--name", "ws-1", "--san", "ws-1.acme.example,ann@acme.example,spiffe://acme.example/ci")
	clitest.MustRun(t, "cert", "create-client", "--cert-dir", ca, "--name", "ws-2")
	first, second := filepath.Join(ca, "ws-1.crt"), filepath.Join(ca, "ws-2.crt")
	code, errs = checkout(first)
	require.Equal(t, cmdutil.ExitForbidden, code)
	require.Contains(t, errs, "not from a trusted CA")
	upload("/api/v1/client-cas", filepath.Join(ca, pki.CACertFile))
	for certificate, want := range map[string]int{first: cmdutil.ExitOK, second: cmdutil.ExitOK, shared: cmdutil.ExitForbidden, "": cmdutil.ExitForbidden} {
		code, errs = checkout(certificate)
		require.Equal(t, want, code, errs)
	}

	// The name is revoked with all its certificates, also the one before a renewal.
	old := filepath.Join(dir, "old.crt")
	require.NoError(t, os.Rename(first, old))
	require.NoError(t, os.Rename(filepath.Join(ca, "ws-1.key"), filepath.Join(dir, "old.key")))
	clitest.MustRun(t, "cert", "create-client", "--cert-dir", ca, "--name", "ws-1")
	require.Contains(t, clitest.MustRun(t, "cert", "revoke-client", "--cert-dir", ca, "--name", "ws-1"), "revokes the certificates of ws-1 (2), 2 in all")
	upload("/api/v1/client-cas/crl", filepath.Join(ca, pki.CRLFile))
	for certificate, want := range map[string]int{old: cmdutil.ExitForbidden, first: cmdutil.ExitForbidden, second: cmdutil.ExitOK} {
		code, errs = checkout(certificate)
		require.Equal(t, want, code, errs)
	}
	require.Contains(t, clitest.MustRun(t, "cert", "revoke-client", "--cert-dir", ca, "--name", "ws-2"), "3 in all")
	data, err := os.ReadFile(filepath.Join(ca, pki.CRLFile))
	require.NoError(t, err)
	block, _ := pem.Decode(data)
	list, err := x509.ParseRevocationList(block.Bytes)
	require.NoError(t, err)
	require.EqualValues(t, 2, list.Number.Int64())
}

// TestClientCAFaults: nothing is overwritten, and errors say what to do.
func TestClientCAFaults(t *testing.T) {
	dir, cluster := filepath.Join(t.TempDir(), "ca"), clitest.NewCerts(t)
	clitest.MustRun(t, "cert", "create-client-ca", "--cert-dir", dir)
	for _, c := range []struct {
		args []string
		code int
		says string
	}{
		{[]string{"create-client-ca", "--cert-dir", dir}, cmdutil.ExitFailed, "exists already and is kept"},
		{[]string{"create-client-ca", "--cert-dir", "none", "--days", "0"}, cmdutil.ExitUsage, "--days 0: want 1–36500"},
		{[]string{"create-client-ca", "--cert-dir", "none", "--days", "36501"}, cmdutil.ExitUsage, "--days 36501: want 1–36500"},
		{[]string{"create-client", "--cert-dir", dir, "--name", "a", "--days", "0"}, cmdutil.ExitUsage, "--days 0"},
		{[]string{"create-client", "--cert-dir", dir}, cmdutil.ExitUsage, "want the client's name"},
		{[]string{"create-client", "--cert-dir", dir, "--name", ".a"}, cmdutil.ExitUsage, "want the client's name"},
		{[]string{"create-client", "--cert-dir", dir, "--name", "ca"}, cmdutil.ExitUsage, "would overwrite another certificate"},
		{[]string{"create-client", "--cert-dir", dir, "--name", "node"}, cmdutil.ExitUsage, "would overwrite another certificate"},
		{[]string{"create-client", "--cert-dir", "none", "--name", "a"}, cmdutil.ExitFailed, "no CA in none"},
		{[]string{"create-node", "--cert-dir", cluster, "--node-id", "a/b"}, cmdutil.ExitUsage, "--node-id"},
		{[]string{"create-node", "--cert-dir", cluster, "--node-id", "n1", "--days", "0"}, cmdutil.ExitUsage, "--days 0"},
		{[]string{"create-node", "--cert-dir", dir, "--node-id", "n1"}, cmdutil.ExitFailed, "gossip.key is missing in"},
		{[]string{"revoke-client", "--cert-dir", dir}, cmdutil.ExitUsage, "--name is missing"},
		{[]string{"revoke-client", "--cert-dir", dir, "--name", "ws-1"}, cmdutil.ExitFailed, `has issued no certificate for "ws-1"`},
		{[]string{"revoke-client", "--cert-dir", cluster, "--name", "ws-042.example.com"}, cmdutil.ExitFailed, "only CAs of 'cloudlicenses cert create-client-ca'"},
	} {
		code, _, errs := clitest.RunCommand(t, append([]string{"cert"}, c.args...)...)
		require.Equal(t, c.code, code, errs)
		require.Contains(t, errs, c.says)
	}
	t.Setenv("LICENSE_SERVER_URL", "https://acme.localhost:1")
	t.Setenv("LICENSE_API_KEY", "clsk_acme_x")
	t.Setenv(cmdutil.EnvClientCert, "none.crt")
	code, _, errs := clitest.RunCommand(t, "checkout", "--product", "cad")
	require.Equal(t, cmdutil.ExitUsage, code)
	require.Contains(t, errs, "LICENSE_CLIENT_CERT and LICENSE_CLIENT_KEY: open none.crt")
}
