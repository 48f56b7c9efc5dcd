package agentcmd

import (
	"crypto/tls"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/clitest"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/files"
	"github.com/cloudlicenses/cloudlicenses/internal/security/pki"
)

func TestCertificatesEndWithTheirCA(t *testing.T) {
	t.Chdir(t.TempDir())
	made := time.Now().UTC().Add(-10 * cmdutil.Day)
	require.NoError(t, pki.CreateCA("old", "old", 100*cmdutil.Day, made))
	require.NoError(t, pki.CreateCA("over", "over", cmdutil.Day, made))
	for _, command := range []string{"cert create-node --node-id n1", "cert create-client --name c"} {
		require.Regexp(t, "(?s)^0 .*expires with its CA on "+made.Add(100*cmdutil.Day).Format(time.DateOnly), clitest.Said(t, command+" --cert-dir old"))
		require.NotContains(t, clitest.Said(t, command+" --cert-dir old --days 89"), "expires")
		require.Regexp(t, "^1 .*the CA expired on ", clitest.Said(t, command+" --cert-dir over"))
	}
}

func TestAgentAnnouncesAndReloadsCertificates(t *testing.T) {
	ca, err := pki.LoadCA(clitest.NewCerts(t))
	require.NoError(t, err)
	t.Chdir(t.TempDir())
	issue := func(file, name string, age time.Duration) {
		require.NoError(t, ca.Issue(pki.LeafNode, pki.NewSerial(), name, nil, 825*cmdutil.Day, time.Now().Add(-age), file+".crt", file+".key"))
	}
	issue("site", "old", 800*cmdutil.Day)
	issue("client", "old", 800*cmdutil.Day)
	t.Setenv(cmdutil.EnvClientCert, "client.crt")
	t.Setenv(cmdutil.EnvClientKey, "client.key")
	t.Setenv("LICENSE_SERVER_URL", "https://acme.localhost")
	t.Setenv("LICENSE_API_KEY", "clsk_acme_a")
	require.Contains(t, clitest.Said(t, "borrow list"), "certificate client.crt expires on ")

	clitest.WriteText(t, "jwks", "\ufeff"+siteKeys)
	self, err := os.Executable()
	require.NoError(t, err)
	agent := exec.CommandContext(t.Context(), self, strings.Fields(`agent --offline --server https://acme.localhost --data-dir site --jwks jwks
		--ready-file ready.json --listen 127.0.0.1:0 --tls-cert site.crt --tls-key site.key`)...)
	log := &clitest.LockedBuffer{}
	agent.Stderr = log
	require.NoError(t, agent.Start())
	var ready agentReady
	require.Eventually(t, func() bool {
		return files.ReadJSON("ready.json", &ready) == nil && strings.Contains(log.String(), "site.crt expires on ") && strings.Contains(log.String(), "client.crt expires on ")
	}, time.Minute, 10*time.Millisecond, "%s", log)
	served := func() string {
		conn, err := tls.Dial("tcp", strings.TrimPrefix(ready.URLs[0], "https://"), &tls.Config{InsecureSkipVerify: true})
		require.NoError(t, err)
		defer conn.Close()
		return conn.ConnectionState().PeerCertificates[0].Subject.CommonName
	}
	clitest.WriteText(t, "site.key", "half written")
	require.Equal(t, "old", served())
	issue("site", "new", 0)
	require.Equal(t, "new", served())

	require.NoError(t, agent.Process.Signal(syscall.SIGTERM))
	require.NoError(t, agent.Wait())
	require.Contains(t, log.String(), `"signal":"SIGTERM"`)
}
